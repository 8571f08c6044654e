"""Chats through a deployment with the real command-line client."""

import os
import pathlib
import re
import tempfile

from sandbox import run, wait_for


class Chat:
    """Two users. Each exchange sends a file and checks that every message so far has arrived exactly once."""

    def __init__(self, url, *options, invitation=""):
        self.url, self.options, self.sent = url, options, []
        pathlib.Path("password").write_text("correct horse battery staple\n")
        for user in ("ana", "beto"):
            self.call(user, url, "register", user, "--password-file", "password", "--invitation", invitation)

    def call(self, user, url, *arguments):
        return run("chasqui", "--home", user, "--server", url or self.url, "--timeout", 120, *self.options, *arguments)

    def exchange(self, sender_url=None, receiver_url=None):
        content, downloads = os.urandom(200_000), tempfile.mkdtemp(dir=".")
        pathlib.Path("file.bin").write_bytes(content)
        self.sent.append(f"message-{len(self.sent)}")
        number = self.call("ana", sender_url, "send", "beto", self.sent[-1], "--file", "file.bin").split()[-1]
        wait_for("the history", lambda: re.findall(r"message-\d+", self.call("beto", receiver_url, "history", "ana")) == self.sent)
        self.call("beto", receiver_url, "save", "ana", number, "--out", downloads)
        assert pathlib.Path(downloads, "file.bin").read_bytes() == content
