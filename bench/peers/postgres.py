"""A private PostgreSQL server on loopback, whose commits are synchronous."""

import contextlib
import os
import pathlib
import pwd
import secrets
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

from subprocesses import output_of, serving
from pyharness.addresses import free_port
from pyharness.waiting import wait_for

USER = "bench"
DATABASE = "postgres"

SETTINGS = {
    "listen_addresses": "127.0.0.1",
    "unix_socket_directories": "",
    "dynamic_shared_memory_type": "mmap",  # keeps the segments in the data directory
    "fsync": "on",
    "synchronous_commit": "on",
    # After a checkpoint, the first change of each page logs the whole page. That would dominate a short run.
    "checkpoint_timeout": "1h",
    "max_wal_size": "16GB",
}


def program_folder() -> pathlib.Path:
    """Returns the programs of the newest installed version."""
    folders = [server.parent for server in pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres")]
    return max(folders, key=lambda folder: float(folder.parent.name))


class Postgres:
    def __init__(self) -> None:
        self.programs = program_folder()
        self.port = free_port()
        self.password = secrets.token_hex(16)
        # The user's own PG* variables could name another server, so they are not passed on.
        self._environment = {"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGUSER": USER, "PGPASSWORD": self.password,
                             "PGDATABASE": DATABASE, "LC_ALL": "C"}

    @contextlib.contextmanager
    def serve(self, folder: pathlib.Path) -> Iterator[int]:
        """Creates `folder` with an empty database, and yields the server's process ID."""
        folder.mkdir(mode=0o700)
        (folder / "password").write_text(self.password)
        options: dict[str, Any] = {"env": self._environment}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            account = pwd.getpwnam("postgres")
            options |= {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": []}
            for path in (folder, folder / "password"):
                os.chown(path, account.pw_uid, account.pw_gid)
        output_of([self.programs / "initdb", "--pgdata=data", f"--username={USER}", "--pwfile=password", "--auth=scram-sha-256",
                   "--encoding=UTF8", "--locale=C", "--no-sync"], cwd=folder, **options)
        settings = [f"--{name}={value}" for name, value in SETTINGS.items()]
        command = [self.programs / "postgres", "-D", "data", "-p", self.port, *settings]
        with serving(command, self.port, folder / "postgres.log", signal.SIGQUIT, **options) as pid:
            probe = [str(self.programs / "pg_isready"), "--quiet"]
            wait_for("PostgreSQL accepts connections", lambda: subprocess.call(probe, env=self._environment) == 0)
            yield pid

    def run(self, script: str) -> str:
        """Returns the result rows, with "|" between the columns."""
        command = [self.programs / "psql", "--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1"]
        return output_of(command, script, env=self._environment).strip()
