"""The S3 server of a transcript: MinIO, with the buckets `media` and `backups` and its credentials in FOLDER/s3.keys.

An archive holds each object as the plain file objects/BUCKET/KEY, so it does not depend on MinIO's version. A data directory
stores the URL of its backup destination, so every run must use the recorded address. Concurrent runs wait for each other.
"""

import contextlib
import hashlib
import hmac
import http.client
import os
import pathlib
import socket
import subprocess
import time
from xml.etree import ElementTree

from pyharness import REPOSITORY
from pyharness.addresses import bind_when_free
from pyharness.processes import running
from pyharness.waiting import wait_for

HOST, PORT = "127.0.0.1", 7476  # MinIO accepts only the address of an interface.
URL = f"http://{HOST}:{PORT}"
BUCKETS = ("media", "backups")
KEY_ID, SECRET = "chasqui", "s3-secret"
LOCK = "\0chasqui-released-bucket"
LOCK_S_MAX = 200
MOVE_S_MAX = 90
RESPONSE_S_MAX = 60


class ObjectStore:
    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self._objects = folder / "objects"
        self._resources = contextlib.ExitStack()

    def start(self) -> None:
        """Starts the server with the archive's objects. Exits with 77, which CTest reports as skipped, if there is no MinIO."""
        found = subprocess.run([REPOSITORY / "tests/media/find_minio"], stdout=subprocess.PIPE, text=True, check=False)
        if found.returncode:
            raise SystemExit(found.returncode)
        bind_when_free(self._resources.enter_context(socket.socket(socket.AF_UNIX)), LOCK, LOCK_S_MAX)
        socket.create_server((HOST, PORT)).close()  # Fails if the port belongs to another program.
        keys = self._folder / "s3.keys"
        keys.touch(0o600)
        keys.write_text(f"{KEY_ID}\n{SECRET}\n")
        command = [found.stdout.strip(), "server", "--quiet", "--address", f"{HOST}:{PORT}", "s3"]
        variables = {"MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "HOME": "."}
        self._resources.enter_context(running(command, self._folder / "minio.log", env=variables, cwd=self._folder))
        wait_for("MinIO is ready", _is_ready)
        for bucket in BUCKETS:
            _request("PUT", bucket)
            for name, content in self._saved(bucket).items():
                _request("PUT", name, content)

    def wait_for_moves(self) -> None:
        wait_for("no data directory holds an attachment", lambda: all(path.suffix for path in self._folder.glob("*/files/*/*")), MOVE_S_MAX)

    def wait_for_migration(self) -> None:
        """Before format 18, each node kept a marker file for each moved attachment."""
        wait_for("no data directory holds a marker", lambda: not any(self._folder.glob("*/files/*/*.moved")), MOVE_S_MAX)

    def save(self) -> None:
        """Copies all objects to the folder that an archive includes."""
        for bucket in BUCKETS:
            for name in _names(bucket):
                (self._objects / name).parent.mkdir(parents=True, exist_ok=True)
                (self._objects / name).write_bytes(_request("GET", name))

    def compare(self) -> list[str]:
        """Reports how many of the saved objects in `media` the server still has. Nodes rewrite claims and leases, so those do not count."""
        saved = {name: content for name, content in self._saved("media").items() if "/owner/" not in name}
        present = _names("media")
        unchanged = sum(name in present and _request("GET", name) == content for name, content in saved.items())
        return [f"{unchanged} of {len(saved)} recorded objects are unchanged"]

    def holds(self, path: pathlib.Path) -> bool:
        """Whether an attachment in the bucket has the contents of that file."""
        return any(_request("GET", name, is_optional=True) == path.read_bytes() for name in _names("media"))

    def close(self) -> None:
        self._resources.close()

    def _saved(self, bucket: str) -> dict[str, bytes]:
        return {os.path.relpath(path, self._objects): path.read_bytes() for path in (self._objects / bucket).rglob("*") if path.is_file()}


def _is_ready() -> bool:
    try:
        _request("GET", "")
    except OSError:
        return False
    return True


def _names(bucket: str) -> list[str]:
    listing = ElementTree.fromstring(_request("GET", bucket))
    assert listing.findtext("{*}IsTruncated") == "false", f"the bucket {bucket} has more than 1,000 objects: shorten the transcript"
    return [f"{bucket}/{key.text}" for key in listing.iterfind("{*}Contents/{*}Key")]


def _request(method: str, name: str, body: bytes = b"", is_optional: bool = False) -> bytes:
    """Sends a request with AWS Signature Version 4. `name` must not need escaping. An optional object may be absent."""
    now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time())), hashlib.sha256(body).hexdigest()
    headers = {"host": f"{HOST}:{PORT}", "x-amz-content-sha256": digest, "x-amz-date": now}
    signed, scope = ";".join(headers), f"{now[:8]}/us-east-1/s3/aws4_request"
    canonical = "\n".join([method, f"/{name}", "", *map(":".join, headers.items()), "", signed, digest])
    signature = f"AWS4{SECRET}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        signature = hmac.digest(signature, part.encode(), "sha256")
    headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, SignedHeaders={signed}, Signature={signature.hex()}"
    with contextlib.closing(http.client.HTTPConnection(HOST, PORT, timeout=RESPONSE_S_MAX)) as connection:
        connection.request(method, f"/{name}", body, headers)
        response = connection.getresponse()
        content = response.read()
    if response.status == 404 and is_optional:
        return b""
    if response.status != 200:
        raise OSError(f"{method} /{name} failed with {response.status}: {content!r}")
    return content
