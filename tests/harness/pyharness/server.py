"""The launcher of chasquid. It passes only flags that the latest release accepts too."""

import json
import os
import pathlib
import signal
import socket
import subprocess
from collections.abc import Callable
from typing import Any

from .processes import log_tail, spawn
from .waiting import wait_for

STOP_S_MAX = 60


class Server:
    """A standalone server or one node of a cluster. It can be started repeatedly, and never outlives this process.

    `data` is the absolute path of the data directory. DATA.toml receives the text `config`, and DATA.log receives the
    output of all runs. Relative paths in the configuration start at the folder that contains these files.
    """

    def __init__(self, programs: pathlib.Path, data: pathlib.Path, config: str = "", listen: str = "127.0.0.1:0") -> None:
        self.programs, self.data, self.config, self.listen = programs, data, config, listen
        self.log = data.with_suffix(".log")
        self.environment: dict[str, str] = {}  # in addition to the variables of this process
        self.wrapper: list[str] = []  # a command that executes the server in its own process, such as prlimit
        self.address = ""  # HOST:PORT, which `wait_until_listening` sets
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def process(self) -> subprocess.Popen[bytes]:
        """The process of the latest run."""
        assert self._process, f"the server of {self.data} has no process: call launch() first"
        return self._process

    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def write_config(self) -> pathlib.Path:
        path = self.data.with_suffix(".toml")
        path.write_text(self.config)
        return path

    def launch(self) -> None:
        """Starts the process without waiting, because a node of a cluster becomes ready only together with its peers."""
        (self.data / "listen").unlink(missing_ok=True)  # A killed server leaves this file behind.
        command = [self.programs / "chasquid", "--config", self.write_config(), "--data-dir", self.data, "--listen", self.listen]
        self._process = spawn([*self.wrapper, *command], self.log, cwd=self.data.parent, env=os.environ | self.environment)

    def start(self) -> None:
        self.launch()
        self.wait_until_listening()

    def wait_until_listening(self) -> None:
        """Waits until the server has published its address."""
        path = self.data / "listen"
        self._wait_for("publishes its address", lambda: path.exists() and path.read_text().endswith("\n"))
        self.address = path.read_text().strip()

    def is_ready(self) -> bool:
        return bool(self.admin("stats").get("ready"))

    def wait_until_ready(self) -> None:
        self._wait_for("is ready", self.is_ready)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        """Returns the exit code. The server may have exited already."""
        self.process.send_signal(how)
        return self.process.wait(STOP_S_MAX)

    def kill(self) -> None:
        if self.is_running():
            self.stop(signal.SIGKILL)

    def admin_lines(self, command: str, count: int) -> list[str]:
        """Sends a command to the admin socket, and returns `count` lines of its response, or fewer if the server exits."""
        with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as response:
            connection.settimeout(20)
            connection.connect(str(self.data / "admin.sock"))
            connection.sendall(command.encode() + b"\n")
            return [line for _, line in zip(range(count), response)]

    def admin(self, command: str) -> Any:
        """Returns the JSON response of the admin socket, or {} if the server does not respond."""
        try:
            return json.loads("".join(self.admin_lines(command, 1)) or "{}")
        except OSError:
            return {}

    def _wait_for(self, event: str, condition: Callable[[], bool]) -> None:
        def has_happened() -> bool:
            assert self.is_running(), f"chasquid exited with {self.process.returncode} while starting:\n{log_tail(self.log)}"
            return condition()

        wait_for(f"the server of {self.data} {event}", has_happened)
