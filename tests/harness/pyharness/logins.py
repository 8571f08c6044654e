"""Device links and TOTP codes, for tests that log in with the command line."""

import base64
import contextlib
import hashlib
import hmac
import json
import os
import re
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from . import processes
from .deployment import Deployment


def totp_code(output: str, steps_ahead: int = 0) -> str:
    """The RFC 6238 code for the otpauth link in `output`."""
    [secret] = re.findall(r"secret=(\w+)", output)
    digest = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30 + steps_ahead).to_bytes(8), "sha1")
    offset = digest[-1] & 15
    return f"{(int.from_bytes(digest[offset:offset + 4]) & 0x7FFFFFFF) % 1_000_000:06}"


@contextlib.contextmanager
def shown_link(site: Deployment, home: str) -> Iterator[tuple[subprocess.Popen[bytes], Any]]:
    """Runs `devices --link`, and yields the process and the object that it has printed."""
    command = [site.programs / "chasqui", "--home", site.root / home, "--json", "devices", "--link"]
    with processes.running(command, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None, "it was opened with a pipe"
        yield process, json.loads(process.stdout.readline())


def link_number(link: str) -> int:
    return int(link.split("#device=")[1].split(".")[1])


def expired_link(site: Deployment, home: str) -> str:
    """Returns a link that the server has accepted, and whose lifetime is over."""
    secret = os.urandom(32)
    digest = base64.b64encode(hashlib.blake2b(secret, digest_size=32).digest()).decode()
    added = site.cli(home, "api", json.dumps({"add_device": {"secret_hash": digest, "link_s": 1}})).stdout
    [number] = re.findall(r'"device": ?(\d+)', added)
    login = json.loads((site.root / home / "credentials.json").read_text())
    time.sleep(1.5)
    return f"{site.url()}/#device={login['user']}.{number}.{secret.hex()}.{login['handle']}"
