"""Runs MinIO as the S3 server of a scenario."""

import contextlib
import pathlib
import subprocess
import sys
from collections.abc import Iterator

from . import REPOSITORY
from .addresses import free_port
from .processes import running
from .waiting import wait_for


def has_bucket(url: str) -> bool:
    """Creates it unless it exists."""
    curl = ["curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "chasqui:s3-secret", url]
    return any(subprocess.run([*curl, *how], stdout=subprocess.DEVNULL).returncode == 0 for how in (["-X", "PUT"], ["--head"]))


@contextlib.contextmanager
def minio(_site: object) -> Iterator[str]:
    """Yields the URL of an S3 server with the buckets `media` and `backups`, whose credentials are in s3.keys."""
    found = subprocess.run([REPOSITORY / "tests/media/find_minio"], stdout=subprocess.PIPE, text=True)
    if found.returncode:
        sys.exit(found.returncode)
    pathlib.Path("s3.keys").write_text("chasqui\ns3-secret\n")
    env = {"MINIO_ROOT_USER": "chasqui", "MINIO_ROOT_PASSWORD": "s3-secret", "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "HOME": "."}
    address = f"127.0.0.1:{free_port()}"  # MinIO accepts only the addresses of interfaces, which excludes the site's own.
    with running([found.stdout.strip(), "server", "--quiet", "--address", address, "s3"], env=env):
        wait_for("MinIO is ready", lambda: has_bucket(f"http://{address}/media"))
        assert has_bucket(f"http://{address}/backups")
        yield f"http://{address}"
