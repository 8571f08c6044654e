"""Runs the demo's chasquid and TURN relay, and calls the server through the command line and the HTTP API."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request
import uuid
from typing import Any, Callable

DEFAULT_PORT = 8090
TIMEOUT_S = 120
ATTEMPTS_MAX = 20
LOOPBACK_RELAY = pathlib.Path(__file__).resolve().parents[1] / "ci/loopback_relay"

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# These variables could point the programs at the data, the backups or the login of a real deployment.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("CHASQUI_", "CHASQUID_"))}


class DemoError(Exception):
    """A failure that is reported without a stack trace."""


def wait_until(description: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise DemoError(f"timed out after {TIMEOUT_S} s while waiting until {description}")
        time.sleep(0.05)


def probe_port(port: int) -> int:
    with socket.create_server(("127.0.0.1", port)) as probe:
        return int(probe.getsockname()[1])


class Server:
    """The folder has the layout of a node of `./dev up`, so that `./dev status`, `logs` and `down` work with it."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self.programs = programs
        self.folder = folder
        self.lock_file = folder / "demo.lock"  # It also marks the folder as one that the demo may erase.
        self.password_file = folder / "password"
        self.pid_file = folder / "chasquid.pid"
        self.port_file = folder / "port"
        self.log_file = folder / "chasquid.log"
        self.relay_folder = folder / "relay"

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port_file.read_text()}"

    def home(self, handle: str) -> pathlib.Path:
        return self.folder / "homes" / handle

    def create_folder(self) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        if any(self.folder.iterdir()) and not self.lock_file.exists():
            raise DemoError(f"{self.folder} contains files that the demo did not create: move them elsewhere")
        self.lock_file.touch()

    def erase(self) -> None:
        for path in self.folder.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            elif path != self.lock_file:
                path.unlink()

    def pid(self) -> int | None:
        """Returns None if the server has exited, even if another process now has its ID."""
        with contextlib.suppress(OSError, ValueError):
            pid = int(self.pid_file.read_text())
            if self.folder.samefile(f"/proc/{pid}/cwd") and b"chasquid.toml" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes():
                return pid
        return None

    def choose_port(self, port: int | None) -> int:
        if port is None:  # Browsers keep their login only as long as the port stays the same.
            port = int(self.port_file.read_text()) if self.port_file.exists() else DEFAULT_PORT
        try:
            return probe_port(port)
        except OSError:
            print(f"Port {port} is not available, so the demo uses another one.", flush=True)
            return probe_port(0)

    def relay(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([LOOPBACK_RELAY, command, self.relay_folder], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              check=False)

    def start_relay(self) -> dict[str, str]:
        """Returns the server's variables for calls, or none if the relay cannot start."""
        result = self.relay("start")
        if result.returncode != 0:
            print(f"The demo starts without calls ({result.stderr.strip()}).", flush=True)
            return {}
        return {"CHASQUID_CALLS_TURN_URLS": result.stdout.strip(), "CHASQUID_CALLS_TURN_SECRET_FILE": str(self.relay_folder / "secret")}

    def start(self, port: int, bot_origin: str) -> None:
        self.port_file.write_text(str(port))
        settings = {
            "listen": f"127.0.0.1:{port}",
            "data_dir": ".",
            "http.public": [self.url],
            "node.shards": 4,
            "storage.ballast_bytes_max": 0,
            "accounts.registration": "invite",  # The page then opens with the login form.
            "accounts.directory": True,
            "link_previews.enabled": True,
            "push.contact": "mailto:demo@example.org",
            "outbound.allow": [bot_origin],
        }
        (self.folder / "chasquid.toml").write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
        (self.folder / "listen").unlink(missing_ok=True)
        environment = ENVIRONMENT | self.start_relay()
        with self.log_file.open("w") as log:
            process = subprocess.Popen([self.programs / "chasquid", "--config", "chasquid.toml"], cwd=self.folder, env=environment,
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        self.pid_file.write_text(f"{process.pid}\n")
        wait_until(f"chasquid is ready: see {self.log_file}", lambda: process.poll() is not None or self.is_ready())
        if process.returncode is not None:
            raise DemoError(f"chasquid exited with code {process.returncode}: see {self.log_file}")

    def is_ready(self) -> bool:
        if not (self.folder / "listen").exists():  # The server writes this file once it owns the port.
            return False
        with contextlib.suppress(OSError), DIRECT.open(f"{self.url}/readyz", timeout=5):
            return True
        return False

    def stop(self) -> None:
        if pid := self.pid():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)
            wait_until(f"chasquid (pid {pid}) has exited", lambda: self.pid() is None)
        self.pid_file.unlink(missing_ok=True)
        self.relay("stop")

    def cli(self, *arguments: object, stdin: bytes = b"") -> str:
        words = [str(argument) for argument in arguments]
        result = subprocess.run([str(self.programs / "chasqui"), "--timeout", str(TIMEOUT_S), *words],
                                cwd=self.folder, env=ENVIRONMENT, input=stdin, capture_output=True, check=False)
        if result.returncode != 0:
            raise DemoError(f"`chasqui {' '.join(words)}` failed ({result.stderr.decode().strip()}): run ./dev demo --reset")
        return result.stdout.decode().strip()

    def admin(self, *arguments: str) -> str:
        return self.cli("admin", *arguments, "--data-dir", ".")

    def call(self, token: str, method: str, path: str, body: dict[str, object], key: str = "") -> Any:
        """Retries while the server is busy. Requests with the same idempotency key store only one message."""
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json", "Idempotency-Key": key or str(uuid.uuid4())}
        request = urllib.request.Request(self.url + path, json.dumps(body).encode(), headers, method=method)
        for _ in range(ATTEMPTS_MAX):
            try:
                with DIRECT.open(request, timeout=TIMEOUT_S) as response:
                    return json.loads(response.read() or "{}")
            except urllib.error.HTTPError as error:
                problem = error.read().decode()
                if error.code not in (429, 503):
                    break
                time.sleep(1)
        raise DemoError(f"{method} {path} failed: {problem}")
