"""Runs one command on a pseudo-terminal, and answers its prompts as a reader would."""

import contextlib
import os
import pty
import re
import select
import signal
import subprocess
import termios
import time

from pyharness.deployment import PASSWORD_TEXT
from pyharness.logins import totp_code

COMMAND_S_MAX = 600  # The longest simulation takes a few minutes.


class Terminal:
    """If this process dies, the terminal hangs up, which ends the command."""

    def __init__(self, description: str, script: str, environment: dict[str, str]) -> None:
        self.description, self.output = description, ""
        self._deadline = time.monotonic() + COMMAND_S_MAX
        self._terminal, device = pty.openpty()
        termios.tcsetwinsize(device, (50, 200))
        command = ["/usr/bin/setsid", "--ctty", "/bin/bash", "-euo", "pipefail", "-O", "inherit_errexit", "-c", script]
        self._process = subprocess.Popen(command, stdin=device, stdout=device, stderr=device, env=environment)
        os.close(device)

    def type(self, keys: str) -> None:
        os.write(self._terminal, keys.encode())

    def expect(self, pattern: str) -> str:
        """Waits until the output matches, and returns the matching text."""
        while not (found := re.search(pattern, self.output)):
            assert self._read(), f"{self.description}\nexited without printing {pattern}:\n{self.output}"
        return found[0]

    def finish(self, code: int = 0) -> str:
        """Waits for the exit code, and returns all output."""
        while self._read():
            pass
        assert self._process.wait() == code, f"{self.description}\nexited with {self._process.returncode}, not {code}:\n{self.output}"
        return self.output

    def close(self) -> None:
        if self._process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
        os.close(self._terminal)
        self._process.wait()

    def _read(self) -> bool:
        """Returns False once the command has closed the terminal."""
        is_readable = select.select([self._terminal], [], [], max(0, self._deadline - time.monotonic()))[0]
        assert is_readable, f"{self.description}\nis still running after {COMMAND_S_MAX} s:\n{self.output}"
        try:
            received = os.read(self._terminal, 65_536)
        except OSError:
            return False
        self.output += received.decode(errors="replace").replace("\r", "")
        prompt = self.output.rpartition("\n")[2]
        if prompt.endswith("[y/N] "):
            self.type("y\n")
        elif re.search(r"password.*: $", prompt, re.I):
            self.type(PASSWORD_TEXT + "\n")
        elif prompt == "Code from the app: ":
            self.type(totp_code(self.output) + "\n")
        return bool(received)
