"""Passes the chasquid.toml blocks of a page through `chasquid --check-config`."""

import json
import os
import pathlib
import re
import tomllib
from typing import Any

from pyharness import processes
from pyharness.manual import Page
from reader import Reader, substitute

# The tables that a block assumes if it has a table [oidc] or [cluster].
ASSUMED = {
    "oidc": '[http]\npublic = ["https://chat.example.org"]\n[oidc]\nissuer = "https://id.example.org"\nclient_id = "chasqui"',
    "cluster": '[cluster]\ncertificate = "/etc/chasqui/node-3.pem"\nkey = "/etc/chasqui/node-3.key"\nca = "/etc/chasqui/ca.pem"',
}


def write_secret(path: str, lines: int = 1) -> None:
    pathlib.Path(path).write_text(f"{os.urandom(32).hex()}\n" * lines)
    os.chmod(path, 0o600)


def create_certificate(certificate: str, key: str, host: str) -> None:
    processes.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 90,
                  "-subj", "/CN=test", "-addext", f"subjectAltName=IP:{host}", "-keyout", key, "-out", certificate)


def create_example_files(reader: Reader) -> None:
    reader.run("chasqui", "cluster", "init-certs", "--cluster", "home", "--node", "2,3", "--out", "etc")
    for name in ("certificate", "object_store"):
        create_certificate(f"etc/{name}.pem", f"etc/{name}.key", reader.host)
    for name, lines in (("turn-secret", 1), ("oidc_secret", 1), ("object_store.keys", 2)):
        write_secret(f"etc/{name}", lines)
    processes.run("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", "etc/AuthKey_KEY1234567.p8")
    processes.run("openssl", "genpkey", "-algorithm", "RSA", "-out", "etc/google.key")
    account = {"project_id": "chat", "client_email": "push@example.org", "token_uri": "https://oauth.example.org/token"}
    account["private_key"] = pathlib.Path("etc/google.key").read_text()
    pathlib.Path("etc/service-account.json").write_text(json.dumps(account))
    os.mkdir("backups")


def _merge(old: Any, new: Any) -> Any:
    if isinstance(old, dict) and isinstance(new, dict):
        return old | {key: _merge(old.get(key), value) for key, value in new.items()}
    return new


def _toml(value: object) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key} = {_toml(member)}" for key, member in value.items()) + "}"
    return "[" + ", ".join(map(_toml, value)) + "]" if isinstance(value, list) else json.dumps(value)


def check_settings(reader: Reader, page: Page) -> None:
    """Each block adds to the page's earlier ones, and a block without a table continues the last table.

    A block that begins with another file's name, such as `# cluster.toml`, is left to the page's scenario.
    """
    settings: dict[str, Any] = {}
    table = ""
    for block in page.blocks:
        if block.language != "toml" or block.markers or re.match(r"# (?!chasquid)\w+\.toml\n", block.text):
            continue
        tables = re.findall(r"^\[\w+\]", block.text, re.M)
        settings = _merge(settings, tomllib.loads(block.text if tables else f"{table}\n{block.text}"))
        table = tables[-1] if tables else table
        for name in ASSUMED.keys() & settings.keys():
            settings = _merge(tomllib.loads(ASSUMED[name]), settings)
        text = "".join(f"{key} = {_toml(value)}\n" for key, value in settings.items())
        text = substitute(text, {"/etc/chasqui": f"{reader.root}/etc", "/var/backups/chasqui": f"{reader.root}/backups"})
        text = re.sub(r'(?<=://)[^/"]+', f"{reader.host}:9000", text)  # The check connects to object stores.
        foreign = [path for path in re.findall(r'"([/~][^"]*)', text) if not path.startswith(f"{reader.root}/")]
        assert not foreign, f"{block.location}: the block refers to {foreign}: replace that in tests/manual/settings.py"
        pathlib.Path("page.toml").write_text(text)
        print(block.location, flush=True)
        checked = reader.run("chasquid", "--config", "page.toml", "--data-dir", "data", "--allow-root", "--check-config", code=None)
        assert checked.returncode == 0, f"{block.location}: chasquid rejects this block: {checked.stderr}"
