"""The steps that only a story can use, because they prepare an archive and cannot be repeated with the same result.

archive$ continue PATH FOLDER[:NEW_NAME]...
    Continues from these folders of an earlier archive, and takes over its names.
load$ HOME:CHAT... --kill VICTIM...
    Each home sends numbered lines to its chat, while the victims are killed with -9 in that order. A victim is `server`,
    the number of a node, or one of the homes. Prints the last line that each home saw accepted, with its sequence number.
"""

import contextlib
import dataclasses
import json
import pathlib
import subprocess
import tempfile
import time

import kept
import transcript
import world
from pyharness.processes import running

LINES_IN_FLIGHT = 3
LINES_PER_KILL = 5  # that each home sees accepted before the next kill, while a majority runs
QUEUE_S = 0.2  # for a line to reach the home's journal, and the log of a leader that cannot commit it


class World(world.World):
    def answer(self, step: transcript.Step) -> list[str]:
        if step.who != "load" and not (step.who == "archive" and step.line.startswith("continue ")):
            return super().answer(step)
        words, _ = transcript.words(self.names.put_in(step.line))
        if step.who == "archive":
            self._continue_from(pathlib.Path(words[1]), words[2:])
            return []
        return self._kill_under_load(*transcript.split_members(words, "--kill"))

    def _continue_from(self, archive: pathlib.Path, folders: list[str]) -> None:
        with tempfile.TemporaryDirectory(dir=self.folder) as unpacked:
            kept.unpack(archive, self, pathlib.Path(unpacked))
            for name, _, new_name in (folder.partition(":") for folder in folders):
                pathlib.Path(unpacked, name).rename(self.folder / (new_name or name))

    def _kill_under_load(self, chats: list[str], victims: list[str]) -> list[str]:
        servers = {str(number): node for number, node in self.cluster.nodes.items()} or {"server": self.server}
        with contextlib.ExitStack() as processes:
            senders: dict[str, _Sender] = {}
            for home, chat in (one.split(":") for one in chats):
                command, environment = self.command(home, ["chasqui", "send", chat, "-", "--json"])
                process = running(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
                senders[home] = _Sender(processes.enter_context(process))
                senders[home].send(LINES_IN_FLIGHT)
            for victim in victims:
                has_majority = 2 * sum(one.is_running() for one in servers.values()) > len(servers)
                _send_lines([sender for sender in senders.values() if sender.process.poll() is None], has_majority)
                (senders[victim] if victim in senders else servers[victim]).kill()
        return [f"{home}: line {sender.accepted} was accepted as seq {sender.last_seq}" for home, sender in senders.items()]


@dataclasses.dataclass
class _Sender:
    """A `chasqui send CHAT -`, which prints one result for each line, in order."""

    process: subprocess.Popen[bytes]
    sent: int = 0
    accepted: int = 0
    last_seq: int = 0

    def send(self, lines: int) -> None:
        assert self.process.stdin is not None, "it was opened with a pipe"
        for _ in range(lines):
            self.sent += 1
            self.process.stdin.write(f"line {self.sent}\n".encode())

    def read_result(self) -> bool:
        """Returns false once the process has exited, which it does by itself if the server stops responding."""
        assert self.process.stdout is not None, "it was opened with a pipe"
        if result := self.process.stdout.readline():
            self.accepted += 1
            self.last_seq = json.loads(result)["seq"]
        return bool(result)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
        while self.read_result():
            pass


def _send_lines(senders: list[_Sender], has_majority: bool) -> None:
    """Returns while each sender has lines that it has not seen accepted."""
    if not has_majority:
        for sender in senders:
            sender.send(LINES_IN_FLIGHT)
        time.sleep(QUEUE_S)
        return
    for sender in senders * LINES_PER_KILL:
        if not sender.read_result():
            raise SystemExit(f"{sender.process.args!r} exited after {sender.accepted} accepted lines, before it was killed")
        sender.send(1)
