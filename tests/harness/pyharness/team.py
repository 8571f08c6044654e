"""A deployment with the users ana, beto and carla, who share the group "team". Its root must be the working directory."""

import contextlib
import functools
import http.client
import json
import pathlib
import random
import tempfile
from typing import Any

from .deployment import PASSWORD, Deployment
from .waiting import wait_for


class Team(Deployment):
    def start_with_users(self) -> None:
        self.start_all()
        for user in ("ana", "beto", "carla"):
            self.cli(user, "register", user, *PASSWORD)
        self.group = self.cli("ana", "group", "create", "team", "beto", "carla").stdout.strip()

    @functools.cached_property
    def token(self) -> str:
        return self.cli("ana", "token").stdout.strip()

    def request(self, node: int, method: str, path: str, body: object = None) -> Any:
        """Calls the HTTP API as ana. Raises OSError unless the request succeeds."""
        with contextlib.closing(http.client.HTTPConnection(self.host, 7400 + node, timeout=10)) as connection:
            connection.request(method, path, json.dumps(body) if body else None, {"Authorization": f"Bearer {self.token}"})
            response = connection.getresponse()
            content = response.read()
        if response.status >= 300:
            raise OSError(f"{path}: {response.status} {content!r}")
        return json.loads(content)

    def post(self, node: int, path: str, body: object) -> Any:
        return self.request(node, "POST", path, body)

    def send(self, home: str, conversation: str, *texts: str) -> None:
        self.cli(home, "send", conversation, "-", text="\n".join(texts) + "\n")

    def read(self, home: str, conversation: str = "team") -> list[str]:
        return [event["text"] for event in self.objects(home, "history", conversation, "--limit", 50_000) if event.get("text")]

    def inbox(self, home: str, last: str) -> tuple[list[str], str]:
        """Returns the texts that a device shows up to `last`, and its warnings."""
        texts: list[str] = []
        warnings: list[str] = []

        def has_arrived() -> bool:
            ran = self.cli(home, "--json", "inbox")
            texts.extend(event["text"] for event in map(json.loads, ran.stdout.splitlines()) if event.get("text"))
            warnings.append(ran.stderr)
            return last in texts

        wait_for(f"{home} shows {last}", has_arrived, 30)
        return texts, "".join(warnings)

    def send_file(self, name: str, size: int = 50_000) -> None:
        pathlib.Path(name).write_bytes(random.Random(name).randbytes(size))
        self.cli("ana", "send", "team", "--file", name)

    def intact_files(self) -> list[str]:
        """Downloads the group's files, compares them with the originals, and returns their names."""
        names = []
        for event in self.objects("beto", "history", "team", "--limit", 50_000):
            if event.get("files"):
                saved = pathlib.Path(self.cli("beto", "save", "team", event["seq"], "-o", tempfile.mkdtemp(dir=".")).stdout.strip())
                assert saved.read_bytes() == pathlib.Path(saved.name).read_bytes()
                names.append(saved.name)
        return names
