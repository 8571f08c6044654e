"""Follows a page of the manual: runs its unmarked commands in order, against a deployment in a temporary directory."""

import contextlib
import pathlib
import re
import shutil
from collections.abc import Iterator
from typing import Any

from pyharness.deployment import PASSWORD
from pyharness.manual import Page
from pyharness.team import Team
from terminal import Terminal

PROGRAMS = ("chasqui", "chasquid", "chasqui-sim")
TOOLS = ("cat", "cp", "curl", "env", "grep", "head", "install", "jq", "mkdir", "mv", "openssl", "sed", "tail")  # PATH has no others.
PRELUDE = pathlib.Path(__file__).resolve().with_name("prelude.sh")


def substitute(text: str, values: dict[str, str]) -> str:
    """Replaces whole words in one pass, and prefers the longest example."""
    examples = "|".join(map(re.escape, sorted(values, key=len, reverse=True)))
    return re.sub(rf"(?<!\w)(?:{examples})(?!\w)", lambda found: values[found[0]], text)


def unadapted(command: str, values: dict[str, str]) -> list[str]:
    """Returns the absolute paths and the addresses that `values` does not replace. This catches mistakes, and is not a sandbox."""
    rest = substitute(command, dict.fromkeys([*values, "/dev/null", "/dev/stdin"], "adapted"))
    return re.findall(r"(?<![\w./*-])/\S*|\S*\.\./\S*|\b\d+(?:\.\d+){3}\S*|\b[a-z][\w.-]*:\d{2,5}\b|\S+\.(?:org|com|net|internal)\b", rest)


class Reader(Team):
    """A scenario opens a page, prepares what the page assumes, and pauses between commands to check their effects.

    The commands that a scenario does not reach run after it, so it cannot skip any.
    """

    def open(self, path: str) -> None:
        self.page = Page(path)
        self.pending = self.page.unmarked_commands()
        self.home = "ana"  # the device on which the commands run
        self.node = 1  # the machine on which the commands run
        self.values: dict[str, str] = {}  # replacements for the page's examples, in addition to the usual paths and URLs
        self.variables: dict[str, str] = {}

    def prepare(self, cleanup: contextlib.ExitStack) -> None:
        self._cleanup, self.pending = cleanup, []
        for folder in ("bin", "etc"):
            (self.root / folder).mkdir()
        for name in PROGRAMS:
            (self.root / "bin" / name).symlink_to(self.programs / name)
        for name in TOOLS:
            tool = shutil.which(name)
            assert tool, f"{name} is not installed: run ci/install-deps tests"
            (self.root / "bin" / name).symlink_to(tool)
        (self.root / "variables").touch()

    def start_with_admin(self, *users: str) -> None:
        """Starts the founders, and registers the administrator ana and the given users."""
        self.start_all()
        self.register("ana", *users)
        self.operator("user", "promote", "ana")

    def register(self, *users: str) -> None:
        for user in users:
            self.cli(user, "register", user, *PASSWORD)

    def operator(self, *arguments: object) -> list[Any]:
        """Runs `chasqui admin` through the admin socket, and returns the objects that it prints."""
        return self.objects("root", "admin", "--yes", *arguments, "--data-dir", self.data(1))

    def account(self, handle: str) -> Any:
        return self.operator("user", "show", handle)[0]

    def until(self, part: str) -> None:
        """Runs the commands before the next one that contains `part`."""
        assert any(part in command for _, command in self.pending), f"{self.page.path} has no further `{part}`: update its scenario"
        while part not in self.pending[0][1]:
            self._run_next()

    def begin(self, part: str, values: dict[str, str] | None = None, home: str = "") -> Terminal:
        """Continues to the command that contains `part`, and starts it. `values` and `home` apply only to that command."""
        self.until(part)
        location, command = self.pending.pop(0)
        command = re.sub(r"\s+# .*", "", command)
        values = self._usual_values() | self.values | (values or {})
        foreign = unadapted(command, values)
        assert not foreign, f"{location}: `{command}` refers to {foreign}: replace that in the page's scenario, or mark the command"
        print(f"{location}: {command}", flush=True)
        command = substitute(command, values)
        fixed = {"PATH": str(self.root / "bin"), "HOME": str(self.root), "LANG": "C.UTF-8", "TERM": "xterm", "NO_COLOR": "1",
                 "CHASQUI_HOME": home or self.home, "CHASQUI_SERVER": self.url(self.node), "SITE_HOST": self.host,
                 "CHASQUID_DATA_DIR": str(self.data(self.node))}
        # The page's own variables last from one command to the next.
        script = f"source '{PRELUDE}'; source ~/variables; set -a\ntrap 'export -n {' '.join(fixed)}; export -p >~/variables' EXIT\n"
        terminal = Terminal(f"{location}: {command}", script + command, fixed | self.variables)
        self._cleanup.callback(terminal.close)
        return terminal

    def through(self, part: str, values: dict[str, str] | None = None, home: str = "", code: int = 0, shows: str = "") -> str:
        """Like `begin`, but waits for the command and returns its output, which must match the pattern `shows`."""
        terminal = self.begin(part, values, home)
        output = terminal.finish(code)
        terminal.expect(shows)
        return output

    def repeat(self, part: str, count: int) -> None:
        """Continues to a command that the page asks you to run on several nodes, and queues it `count` times."""
        self.until(part)
        self.pending[:1] *= count

    def finish(self) -> None:
        while self.pending:
            self._run_next()

    def _usual_values(self) -> dict[str, str]:
        return {"https://chat.example.org": self.url(self.node), "http://127.0.0.1:8080": self.url(self.node),
                "/var/lib/chasqui": str(self.data(self.node)), "/etc/chasqui/chasquid.toml": str(self.write_config(self.node)),
                "/etc/chasqui": str(self.root / "etc"), "-o chasqui": "", "./dev sim": "chasqui-sim"}

    def _run_next(self) -> None:
        """The harness takes the place of systemd."""
        service = re.fullmatch(r"(?:sudo )?systemctl (start|stop|restart) chasquid", self.pending[0][1])
        if not service:
            self.through("")
            return
        del self.pending[0]
        if service[1] != "start":
            self.stop(self.node)
        if service[1] != "stop":
            self.start(self.node)
            self.wait_until_ready(self.node)


@contextlib.contextmanager
def reading(programs: pathlib.Path) -> Iterator[Reader]:
    with Reader.factory(programs) as deploy, deploy(shards=4) as reader, contextlib.ExitStack() as cleanup:
        reader.prepare(cleanup)
        yield reader
        reader.finish()
