"""No file of a bug report holds a credential, wherever it is defined and wherever it is echoed."""

import base64
import json
import shutil
import zipfile
from urllib.parse import quote

import pytest

from raftlab.base.described_file import to_yaml
from raftlab.servers.bug_report import mask_credentials
from raftlab.servers.credentials import Credentials
from raftlab.servers.server_yaml.reading import read_server

SECRET = "sw0rd/fish"
BASIC = base64.b64encode(f"ana:{SECRET}".encode()).decode()
RANDOM = "9f8e7d6c5b4a39281706"


def report(tmp_path, *, node="cat", url="http://{node}/{key}", body="{value}", headers=None, files=None, log=""):
    """The contents of a report's files after masking, by name."""
    home, folder = tmp_path / "home", tmp_path / "report"
    home.mkdir()
    client = {"put": {"url": url, "body": body}, "get": {"url": url}, "headers": headers or {}}
    (home / "server.yaml").write_text(json.dumps({"node": f"{node} {{listen}} {{peers}}", "client": client}))
    for name, text in (files or {}).items():
        (home / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    server = read_server(home / "server.yaml")

    shutil.copytree(home, folder / "server", ignore=shutil.ignore_patterns(".*"))
    (folder / "server" / "server.yaml").write_text(to_yaml(server))
    (folder / "n1.out").write_text(log)
    mask_credentials(folder, Credentials(server, home))

    read_server(folder / "server" / "server.yaml")
    return {file.name: file.read_text(errors="replace") for file in folder.rglob("*") if file.is_file()}


@pytest.mark.parametrize(
    "definition",
    [
        {"headers": {"Authorization": f"Bearer {SECRET}"}},
        {"headers": {"Authorization": f"Basic {BASIC}"}},
        {"headers": {"X-Tenant": SECRET}},
        {"headers": {"Cookie": f"theme=dark; sid={SECRET}"}},
        {"url": f"http://{{node}}/{{key}}?access_token={quote(SECRET, safe='')}&sync=always"},
        {"body": f'{{"value": "{{value}}", "password": "{SECRET}"}}'},
        {"node": f"DB_PASSWORD={SECRET} cat"},
        {"node": f"cat --store=postgres://ana:{quote(SECRET, safe='')}@db/kv"},
        {"node": f"cat --requirepass {SECRET}"},
        {"node": f"cat --api-key='{SECRET}'"},
        {"node": f"cat -u ana:{SECRET}"},
        {"node": "cat --password-file=pw.txt", "files": {"pw.txt": f"{SECRET}\n"}},
        {"files": {".env": f"TOKEN={SECRET}"}},
        {"files": {"kv.conf": f"port 1\nmasterauth {SECRET}\n"}},
        {"files": {"kv.toml": f'[auth]\nsecret = "{SECRET}"\n'}},
        {"files": {"kv.go": f'adminToken := "{SECRET}"'}},
        {"files": {"start.sh": f"redis-cli -p 1 -a {SECRET} ping"}},
    ],
    ids=str,
)
def test_credential_is_in_no_file(definition, tmp_path):
    files = report(tmp_path, **definition, log=f"got {SECRET}, GET /?x={quote(SECRET, safe='')}")

    assert [name for name, text in files.items() if "sw0rd" in text or BASIC in text] == []
    assert files["n1.out"].startswith("got XXXXXXXXXX, GET")


def test_inherited_variable_is_masked_in_the_output(tmp_path, monkeypatch):
    monkeypatch.setenv("CLOUD_SECRET", SECRET)
    monkeypatch.setenv("LICENSE", RANDOM)
    assert report(tmp_path, log=f"{SECRET} {RANDOM[:18]}…")["n1.out"] == f"{'X' * 10} {'X' * 18}…"


def test_generated_credential_is_masked_in_the_output(tmp_path):
    files = report(tmp_path, log=f"root token: {RANDOM}\ntoken: invalid")
    assert files["n1.out"] == f"root token: {'X' * 20}\ntoken: invalid"


def test_client_and_server_still_agree(tmp_path):
    files = report(tmp_path, headers={"Authorization": f"Basic {BASIC}"}, files={"kv": f"\0ana{SECRET}next"})
    assert base64.b64encode(b"ana:XXXXXXXXXX").decode() in files["server.yaml"]
    assert files["kv"] == "\0anaXXXXXXXXXXnext"


def test_short_password_is_masked_only_where_it_is_defined(tmp_path):
    files = report(tmp_path, node="cat --password ok", log="result: ok")
    assert ("--password XX " in files["server.yaml"], files["n1.out"]) == (True, "result: ok")


def test_archive_with_a_credential_is_left_out(tmp_path):
    with zipfile.ZipFile(tmp_path / "kv.jar", "w", zipfile.ZIP_DEFLATED) as jar:
        jar.writestr("kv.properties", SECRET)
    files = {"kv.jar": (tmp_path / "kv.jar").read_bytes()}
    assert "kv.jar" not in report(tmp_path, node=f"TOKEN={SECRET} cat", files=files)


def test_other_settings_stay(tmp_path):
    source = 'token = request.headers["Authorization"]\nsort_key = "name"\nbypass = "cache"\n'
    files = report(
        tmp_path,
        node="PORT={port} cat --auth false --token-ttl 300 --cluster-token {i}",
        url="http://{node}/kv?key={key}&consistency=strong",
        headers={"Content-Type": "application/json"},
        files={"kv.py": source},
    )
    assert files["kv.py"] == source
    assert "XX" not in files["server.yaml"]
