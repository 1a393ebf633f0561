"""The sentences that people read, in their language.

The code has them in English: `Text(t"{leader} leads term {term}.")`. The gettext catalog es.po has the Spanish
translation of each one, as "{0} leads term {1}.", for the commands and for the page of `raftlab site`. A test names
those that are missing.
"""

import os
import re
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from string.templatelib import Interpolation, Template, convert
from typing import Any

from raft_zmq.text_file import NOT_TEXT, NotTextError

FOLDER = Path(__file__).parent
LANGUAGES = ("en", *sorted(file.stem for file in FOLDER.glob("*.po")))
PART = re.compile(r"{(\w+)}")


class Text(str):
    """An English sentence. It keeps its template and its parts, so that `translate` can say it in another language.

    The parts are texts themselves, names or numbers. A sentence from a table is no t-string, so its parts are `named`.
    """

    template: str
    parts: dict[str, str]

    def __new__(cls, sentence: str | Template, /, **named: object) -> Text:
        template, parts = _numbered(sentence) if isinstance(sentence, Template) else (sentence, named)
        texts = {name: _as_text(part) for name, part in parts.items()}
        text = super().__new__(cls, _fill(template, texts))
        text.template, text.parts = template, texts
        return text


def _numbered(sentence: Template) -> tuple[str, Mapping[str, object]]:
    """The template and parts of a t-string. With numbers in place of expressions, renaming needs no new translation."""
    template = ""
    numbers: dict[tuple[str | None, ...], int] = {}
    parts = {}
    for piece in sentence:
        if isinstance(piece, str):
            template += piece
        else:
            number = numbers.setdefault((piece.expression, piece.conversion, piece.format_spec), len(numbers))
            template += f"{{{number}}}"
            parts[str(number)] = _formatted(piece)
    return template, parts


def _formatted(part: Interpolation[object]) -> object:
    value = convert(part.value, part.conversion)
    return format(value, part.format_spec) if part.format_spec else value


def _as_text(part: object) -> str:
    if isinstance(part, str):
        return part
    return f"{part:g}" if isinstance(part, float) else str(part)


def _fill(template: str, parts: Mapping[str, str]) -> str:
    return PART.sub(lambda found: parts[found[1]], template) if parts else template


def translate(text: str, language: str) -> str:
    """The text in this language. What has no translation, such as the name of a server, stays as it is."""
    if language == "en":
        return str(text)
    if not isinstance(text, Text):
        return _translated(text, language)
    parts = {name: translate(part, language) for name, part in text.parts.items()}
    return _fill(_translated(text.template, language), parts)


def _translated(template: str, language: str) -> str:
    """The translation. A sentence can also begin with a small letter, as a part of another one."""
    found = translations(language)
    if template in found:
        return found[template]
    sentence = found.get(template[:1].upper() + template[1:])
    return sentence[:1].lower() + sentence[1:] if sentence else template


@cache
def translations(language: str) -> dict[str, str]:
    """The finished translations, by the English template."""
    import polib  # missing in a browser, where the page translates

    catalogue = polib.pofile(str(FOLDER / f"{language}.po"))
    return {entry.msgid: entry.msgstr for entry in catalogue.translated_entries()}


def said(error: BaseException) -> Text:
    """What an error says. It can have been raised with a text."""
    if isinstance(error, NotTextError):
        return Text(NOT_TEXT, **error.parts)
    return error.args[0] if error.args and isinstance(error.args[0], Text) else Text(str(error))


def changed(text: str, change: Callable[[str], str]) -> str:
    """Apply `change` to each part of a text, keeping its template, or to the whole text if it has no parts."""
    if not isinstance(text, Text) or not text.parts:
        return change(text)
    return Text(text.template, **{name: changed(part, change) for name, part in text.parts.items()})


# -- in JSON, by hooks of msgspec --------------------------------------------------------------------------------------
# `str` is the `enc_hook` for those who read English.


def to_json(value: object) -> object:
    """Encode a text for another process, or for `translated` in texts.js."""
    if isinstance(value, Text):
        return {"text": value.template, "parts": value.parts}
    raise NotImplementedError(f"{type(value)} has no form in JSON")


def from_json(_kind: type, value: Any) -> Text:
    """Decode a field with the type `Text`."""
    if isinstance(value, str):
        return Text(value)
    return Text(value["text"], **{name: from_json(Text, part) for name, part in value["parts"].items()})


def for_terminal(text: str) -> str:
    """The text in the language of the user."""
    return translate(text, language_of_terminal())


def language_of_terminal() -> str:
    """The language that the user has chosen for programs, in the same variables as for gettext."""
    variables = ("LC_ALL", "LC_MESSAGES", "LANG")
    locale = next(filter(None, map(os.environ.get, variables)), "C")
    if locale.partition(".")[0] in ("C", "POSIX"):
        return "en"
    wanted = [*os.environ.get("LANGUAGE", "").split(":"), locale]
    return next((each[:2] for each in wanted if each[:2] in LANGUAGES), "en")
