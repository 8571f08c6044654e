"""A real server with the administrator ana, and helpers that run `chasqui` as its users."""

import contextlib
import json
import os
import pathlib
import pty
import select
import signal
import subprocess
import urllib.error
import urllib.request
from typing import Any, Callable, Iterator

from pyharness.deployment import PASSWORD, Deployment


class Organization(Deployment):
    """Each home is a folder in the working directory, usually named after its user."""

    def open(self, *users: str, config: str = "") -> None:
        self.extra_config = config
        self.start_all()
        link = self.as_operator("user", "create", "ana", "--admin").stdout
        self.cli("ana", "reset-password", link, *PASSWORD)
        assert self.cli("ana", "login", "ana", *PASSWORD).stderr == "", "a first password is not a reset"
        for user in users:
            self.cli(user, "register", user, *PASSWORD)

    def as_admin(self, *arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
        return self.cli("ana", "admin", *arguments, **options)

    def as_operator(self, *arguments: object, **options: Any) -> subprocess.CompletedProcess[str]:
        return self.run("chasqui", "admin", *arguments, "--data-dir", self.data(1), **options)

    def admin_objects(self, *arguments: object) -> list[Any]:
        return self.objects("ana", "admin", *arguments)

    def http(self, path: str, token: str = "", body: object = None, method: str | None = None) -> tuple[int, bytes]:
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token.strip()}"} if token else {})
        request = urllib.request.Request(self.url() + path, json.dumps(body).encode() if body else None, headers, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
                return response.status, response.read()
        except urllib.error.HTTPError as error:
            return error.code, error.read()

    def on_terminal(self, home: str, *arguments: str, prompt: str, answer: Callable[[str], str], code: int = 0) -> str:
        """Types the line that `answer` computes from the output up to `prompt`, and returns all output."""
        pid, terminal = pty.fork()
        if pid == 0:
            os.execv(self.programs / "chasqui", ["chasqui", "--home", home, "--server", self.url(), *arguments])
        output, is_answered = "", False
        with open(terminal, "r+b", buffering=0) as stream:
            while select.select([stream], [], [], 120)[0]:
                try:
                    output += stream.read(65_536).decode(errors="replace")
                except OSError:  # the program has exited
                    break
                if prompt in output and not is_answered:
                    stream.write(answer(output).encode() + b"\n")
                    is_answered = True
            else:
                os.kill(pid, signal.SIGKILL)
            assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == code and is_answered, output
        return output


@contextlib.contextmanager
def organization(programs: pathlib.Path) -> Iterator[Organization]:
    with Organization.factory(programs) as deploy, deploy(shards=4) as site:
        yield site
