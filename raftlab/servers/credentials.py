"""Find a server's credentials, and mask them in the files of a bug report.

A credential is recognized where it is defined, and masked wherever it occurs. Its mask has the same length in every
file, so a client and a server that share a credential still agree.
"""

import base64
import binascii
import contextlib
import html
import json
import os
import re
import shlex
import zipfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from urllib.parse import quote, quote_plus, unquote

import msgspec

from raftlab.servers.server_yaml.server_format import HttpClient, ServerDescription

WORD_MIN = 4  # a shorter credential is masked only where it is defined
DISTINCT_MIN = 8  # from this length, it is also masked inside other words
PREFIX = 16  # this much identifies a credential that a log has truncated
FILE_BYTES_MAX = 10_000  # of a file that holds nothing but a credential

_NAME = (
    r"(?:(?<![a-z])(?:pass|auth|sig)|requirepass|masterauth|passw(?:or)?d|passphrase|[_-]pwd?|secret|token|credentials?"
    r"|authorization|signature|cookie|(?:api|access|secret|private|master|auth)[_-]?key)"
)
_SCHEME = r"(?:(?:bearer|basic|token|apikey) )?"
_QUOTED = rf"""(?P<quote>["']){_SCHEME}(?P<value>[^\n]+?)(?P=quote)"""
_BARE = rf"""{_SCHEME}(?P<value>[^\s"'-][^\s"']*?)(?=[\s"']|[,;}}\]]+(?:\s|$)|&\w+=|$)"""
_RANDOM = r"(?P<value>(?=[\w+=-]*\d)(?=[\w+=-]*[a-z])[\w+=-]{16,})(?![\w./{])"


def _patterns(*sources: str) -> list[re.Pattern[str]]:
    return [re.compile(source, re.IGNORECASE | re.MULTILINE) for source in sources]


IN_CODE = _patterns(
    r"://[^\s/:@]*:(?P<value>[^\s/]+)@",
    r"://(?P<value>[^\s/:@]{16,})@",
    rf"""{_NAME}["']?[ \t]*(?::=|[:=])[ \t]*{_QUOTED}""",
    rf"""(?:bearer |basic |key["']?[ \t]*[:=][ \t]*["']?){_RANDOM}""",
)
IN_SETTINGS = IN_CODE + _patterns(
    rf"""{_NAME}["']?[ \t]*[:=][ \t]*{_BARE}""",
    rf"(?:^|\s)-[\w.-]*?{_NAME}[ \t]+{_QUOTED}",
    rf"(?:^|\s)-[\w.-]*?{_NAME}[ \t]+{_BARE}",
    rf"""^[ \t]*[\w.-]*?{_NAME}[ \t]+["']?(?P<value>[^\s"']+)["']?\s*$""",
    rf"""\s(?:-u|--user)[ =]["']?[^\s:]*:{_BARE}""",
    rf"""-cli\b.*\s-a ["']?{_BARE}""",
    rf"""(?:^|[\s?&])\w+=["']?{_RANDOM}""",
)
SETTINGS = ("", ".yaml", ".yml", ".json", ".toml", ".ini", ".conf", ".cfg", ".env", ".properties", ".sh", ".txt")
CREDENTIAL_FILE = re.compile(rf"{_NAME}s?(\.txt)?$|\.key$|^key_?file$", re.IGNORECASE)
NAMES_FILE = re.compile(rf"(?:{_NAME}|key)[_-]?(?:file|path)[ =:]+(?P<path>\S+)", re.IGNORECASE)
NO_CREDENTIAL = re.compile(r"true|false|yes|no|on|off|none|null|[01|>]|\$[{(]?[A-Z_]+[)}]?|%s|[{\[]\W*")
PLACEHOLDER = re.compile(r"\{\w+(?:\}|$)")
PUBLIC_HEADER = re.compile(r"accept.*|content-.*|cache-control|connection|host|user-agent", re.IGNORECASE)


class Credentials:
    """The credentials of one server."""

    def __init__(self, server: ServerDescription, home: Path) -> None:
        """Look in the description, in this process's environment, and in the .env files of the server's directory."""
        self._masks: dict[str, str] = {}
        self._home = home
        for text in _strings(msgspec.to_builtins(server)):
            self._find(text, IN_SETTINGS)
            for found in NAMES_FILE.finditer(text):
                self._add_content(home / found["path"].removeprefix("{folder}/"))
        for name, value in server.client.headers.items() if isinstance(server.client, HttpClient) else ():
            self._add_header(name, value)

        for name, value in os.environ.items():  # the nodes inherit them, and may print them
            self._find(f"{name}={shlex.quote(value)}", IN_SETTINGS, length_min=DISTINCT_MIN)
        for file in filter(Path.is_file, home.glob(".env*")):
            self._find(_read(file), IN_SETTINGS)

    def find_in_server(self, file: Path) -> None:
        """Add the credentials that one of the server's files defines."""
        if CREDENTIAL_FILE.search(file.name):
            self._add_content(file)
        text = _read(file)
        is_code = file.suffix not in SETTINGS or re.match(r"#!(?!.*sh\b)", text)  # where `token = x` names a variable
        if "\0" not in text:
            self._find(text, IN_CODE if is_code else IN_SETTINGS)

    def find_in_output(self, file: Path) -> None:
        """Add the credentials that a node has generated and printed. Words, as in "token: invalid", are not."""
        text = _read(file)
        for pattern in IN_SETTINGS[:-1]:  # the last one would match every ID
            for found in pattern.finditer(text):
                if len(found["value"]) >= DISTINCT_MIN and re.search(r"\d", found["value"]):
                    self._add(found["value"], found[0])

    def masked(self, text: str) -> str:
        for replace in (_replace_whole, _replace_truncated):
            for credential in sorted(self._masks, key=len, reverse=True):
                text = replace(text, credential, self._masks[credential])
        return text

    def mask_file(self, file: Path) -> bool:
        """Mask the credentials in a file, or delete an archive that contains one. Returns whether it had any."""
        if zipfile.is_zipfile(file):
            with zipfile.ZipFile(file) as archive:
                members = (os.fsdecode(archive.read(name)) for name in archive.namelist())
                has_credential = any(self.masked(text) != text for text in members)
            if has_credential:
                file.unlink()
            return has_credential

        text = _read(file)
        if (masked := self.masked(text)) != text:
            mode = file.stat().st_mode
            file.unlink()  # it may be read-only
            file.write_bytes(os.fsencode(masked))
            file.chmod(mode)
        return masked != text

    def _find(self, text: str, patterns: Iterable[re.Pattern[str]], length_min: int = 1) -> None:
        for found in (found for pattern in patterns for found in pattern.finditer(text)):
            value = found["value"]
            if len(value) < length_min or NO_CREDENTIAL.fullmatch(value):
                continue
            if PLACEHOLDER.search(value):
                for part in PLACEHOLDER.split(value):
                    if len(part) >= DISTINCT_MIN:
                        self._add(part, found[0])
            elif os.path.isfile(self._home / value):  # noqa: PTH113 - Path.is_file raises an error for a long value
                self._add_content(self._home / value)
            else:
                self._add(value, found[0])

    def _add_content(self, file: Path) -> None:
        if file.is_file() and file.stat().st_size <= FILE_BYTES_MAX and not _read(file).startswith("#!"):
            for line in map(str.strip, _read(file).splitlines()):
                if len(line) >= WORD_MIN:
                    self._add(line, line)

    def _add_header(self, name: str, value: str) -> None:
        """Any header can be a credential, whatever its name, except for the standard ones."""
        if PUBLIC_HEADER.fullmatch(name) or NO_CREDENTIAL.fullmatch(value):
            return
        if name.lower() == "cookie":
            parts = [cookie.partition("=")[2] for cookie in value.split(";")]
        else:
            parts = [value.split(" ", 1)[-1] if name.lower().endswith("authorization") else value]
        for part in filter(None, parts):
            self._add(part, f"{name}: {value}")

    def _add(self, value: str, definition: str) -> None:
        """Mask a credential in each of its encodings."""
        if len(value) < WORD_MIN:
            before, _, after = definition.rpartition(value)
            self._masks.setdefault(definition, before + _mask(value) + after)
            return

        with contextlib.suppress(binascii.Error, ValueError):  # HTTP's basic authentication
            user, colon, password = base64.b64decode(value, validate=True).decode().partition(":")
            if colon and password and (user + password).isprintable():
                self._masks[value] = _base64(f"{user}:{_mask(password)}")
                self._add(password, f"{user}:{password}")
        if user_before := re.search(rf"([\w.-]+):{re.escape(value)}", definition):
            self._masks[_base64(user_before[0])] = _base64(f"{user_before[1]}:{_mask(value)}")

        raw = os.fsencode(value)
        escaped = (json.dumps(value)[1:-1], html.escape(value), value.replace("'", "''"), _base64(value))
        for spelling in (value, unquote(value), quote(raw, safe=""), quote_plus(raw), *escaped):
            self._masks.setdefault(spelling, _mask(spelling))


def _replace_whole(text: str, credential: str, mask: str) -> str:
    """Replace a credential, even if YAML has folded it."""
    words = credential.split()
    if not words or words[0] not in text:
        return text
    pattern = r"\s+".join(map(re.escape, words))
    if len(credential) < DISTINCT_MIN:
        pattern = rf'(?<![A-Za-z0-9]){pattern}(?![A-Za-z0-9]|":)'  # neither part of a word nor a key in JSON
    return re.sub(pattern, lambda _: mask, text)


def _replace_truncated(text: str, credential: str, mask: str) -> str:
    prefix = credential[:PREFIX]
    if len(credential) <= PREFIX or prefix in mask or prefix not in text:
        return text
    return re.sub(f"{re.escape(prefix)}[{re.escape(credential)}]*", lambda found: _mask(found[0]), text)


def _mask(value: str) -> str:
    return "X" * len(os.fsencode(value))


def _base64(text: str) -> str:
    return base64.b64encode(os.fsencode(text)).decode()


def _read(file: Path) -> str:
    return os.fsdecode(file.read_bytes())


def _strings(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        for each in value.values():
            yield from _strings(each)
