"""Numbered servers on a loopback address of their own, driven through the command line."""

import base64
import contextlib
import functools
import json
import pathlib
import random
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from typing import Any, Self

from . import processes
from .addresses import free_host
from .server import STOP_S_MAX, Server

DAY = 86_400
PASSWORD_TEXT = "correct horse battery staple"
PASSWORD = ("--password-file", "password")  # for a client whose working directory is the deployment's root

Output = subprocess.CompletedProcess[str]


def flip_bit(path: pathlib.Path, offset: int, bit: int = 0) -> None:
    with path.open("r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ (1 << bit)]))


class Deployment:
    """Node N listens for clients on port 7400 + N, and for peers on port 7500 + N.

    `founders` is the size of the configured cluster; 1 is a standalone server. `limits` are keys of the table [limits].
    A changed attribute takes effect when a node next starts. Leaving a `with` block kills the servers, and adds their
    logs to any error.
    """

    def __init__(self, programs: pathlib.Path, root: pathlib.Path, founders: int = 1, shards: int = 1,
                 nodes_per_process: int = 1, **limits: int) -> None:
        self.programs, self.root = programs.resolve(), root
        self.founders, self.shards, self.nodes_per_process, self.limits = founders, shards, nodes_per_process, limits
        self.host = free_host()
        self.cluster_id = "test"
        self.disk_bytes_max = 900_000_000  # A disk of this size gets table files of 1 MiB. 0 is the server's default.
        self.command_seconds: float = processes.COMMAND_S_MAX  # after which `run` gives up
        self.environment: dict[str, str] = {}  # additional variables for the servers
        self.wrapper: list[str] = []  # see Server
        self.extra_config = ""  # continues the last table, and may contain {node} for the node's number
        self.regions: dict[int, str] = {}  # of all founders, or of none
        self.remote_addresses: dict[int, str] = {}  # at which the nodes of other regions reach a founder
        self.servers: dict[int, Server] = {}  # those that were started and not stopped
        (root / "password").write_text(PASSWORD_TEXT + "\n")

    @classmethod
    @contextlib.contextmanager
    def factory(cls, programs: pathlib.Path) -> Iterator[Callable[..., Self]]:
        """Enters a temporary working directory, and yields a function that takes the remaining arguments of the constructor."""
        with tempfile.TemporaryDirectory() as root, contextlib.chdir(root):
            yield functools.partial(cls, programs, pathlib.Path(root))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        self.stop(*self.servers, how=signal.SIGKILL)
        if error:
            processes.attach_logs(error, self.root)

    @property
    def nodes(self) -> range:
        """The numbers of the founders."""
        return range(1, self.founders + 1)

    def data(self, node: int) -> pathlib.Path:
        return self.root / f"data-{node}"

    def url(self, node: int = 1) -> str:
        return f"http://{self.host}:{7400 + node}"

    def peer_address(self, node: int) -> str:
        return f"{self.host}:{7500 + node}"

    def _peer_entry(self, node: int, peer: int) -> str:
        if not self.regions:
            return f'{{node = {peer}, address = "{self.peer_address(peer)}"}}'
        is_remote = self.regions[peer] != self.regions[node] and peer in self.remote_addresses
        address = self.remote_addresses[peer] if is_remote else self.peer_address(peer)
        return f'{{node = {peer}, address = "{address}", region = "{self.regions[peer]}"}}'

    def config(self, node: int) -> str:
        lines = ["[storage]", f"disk_bytes_max = {self.disk_bytes_max}", "ballast_bytes_max = 0", "[limits]", 'profile = "bench"']
        lines += [f"{name} = {value}" for name, value in self.limits.items()]
        lines += ["[node]", f"shards = {self.shards}"]
        if self.founders > 1 and node in self.nodes:
            peers = [self._peer_entry(node, peer) for peer in self.nodes]
            lines += [f"id = {node}", "[cluster]", f'id = "{self.cluster_id}"', f"nodes_per_process = {self.nodes_per_process}"]
            lines += [f"peers = [{', '.join(peers)}]"]
        return "\n".join([*lines, self.extra_config.replace("{node}", str(node))])

    def _new_server(self, node: int) -> Server:
        return Server(self.programs, self.data(node), self.config(node), self.url(node).removeprefix("http://"))

    def server(self, node: int) -> Server:
        """Returns the started server, or else one without a process, which still gives access to the node's files."""
        return self.servers.get(node) or self._new_server(node)

    def write_config(self, node: int) -> pathlib.Path:
        return self._new_server(node).write_config()

    def log(self, node: int) -> str:
        return self.server(node).log.read_text(errors="replace")

    def admin(self, node: int, command: str) -> Any:
        return self.server(node).admin(command)

    def is_ready(self, node: int) -> bool:
        return self.server(node).is_ready()

    def start(self, *nodes: int, clock_shift: int = 0) -> None:
        """Does not wait. `clock_shift` sets the wall clock of these nodes that many seconds ahead."""
        for node in nodes:
            server = self.servers[node] = self._new_server(node)
            server.environment.update(self.environment)
            server.wrapper = self.wrapper
            if clock_shift:
                server.environment.update(LD_PRELOAD=str(self.programs / "libshifted_clock.so"), CHASQUI_CLOCK_SHIFT_S=str(clock_shift))
            server.launch()

    def wait_until_ready(self, *nodes: int) -> None:
        for node in nodes:
            self.server(node).wait_until_ready()

    def start_all(self) -> None:
        self.start(*self.nodes)
        self.wait_until_ready(*self.nodes)

    def stop(self, *nodes: int, how: signal.Signals = signal.SIGTERM) -> None:
        for node in nodes:
            self.servers[node].process.send_signal(how)
        for node in nodes:
            self.servers[node].process.wait(STOP_S_MAX)
            del self.servers[node]

    def restart(self, *nodes: int, clock_shift: int = 0) -> None:
        self.stop(*nodes)
        self.start(*nodes, clock_shift=clock_shift)
        self.wait_until_ready(*nodes)

    def grow(self, *nodes: int) -> None:
        for node in nodes:
            token = json.loads(self.cluster(1, "invite", "--address", self.peer_address(1), "--json").stdout)["word"]
            self.cluster(node, "join", self.peer_address(1), token, "--address", self.peer_address(node))
        self.start(*nodes)

    def has_three_replicas(self, node: int) -> bool:
        status = self.admin(node, "cluster")
        return bool(status) and status["moving"] == status["incomplete"] == 0 and all(len(p) == 3 for p in status["places"])

    def state_tables(self, node: int) -> list[pathlib.Path]:
        tables = sorted(self.data(node).glob("store*/db/*.sst"))
        return [table for table in tables if b"namestate" in table.read_bytes()[-4_096:]]

    def attachments(self, node: int) -> list[pathlib.Path]:
        return [path for path in sorted(self.data(node).glob("files/*/*")) if not path.suffix]

    def is_repaired(self, node: int) -> bool:
        return "repair_finished" in self.log(node) and not list(self.data(node).glob("store*.damaged"))

    def run(self, program: str | pathlib.Path, *arguments: object, **options: Any) -> Output:
        """Runs one of the built programs with the options of `processes.run`."""
        return processes.run(self.programs / program, *arguments, seconds=self.command_seconds, **options)

    def cluster(self, node: int, *arguments: object, **options: Any) -> Output:
        return self.run("chasqui", "cluster", *arguments, "--data-dir", self.data(node), **options)

    def check(self, node: int, code: int | None) -> Output:
        return self.run("chasquid", "check", "--data-dir", self.data(node), code=code)

    def cli(self, home: str, *arguments: object, node: int = 1, program: str | pathlib.Path = "chasqui", **options: Any) -> Output:
        """Runs the client as the device whose data is in the folder `home` of the root."""
        return self.run(program, "--home", self.root / home, "--server", self.url(node), *arguments, **options)

    def objects(self, home: str, *arguments: object, node: int = 1) -> list[Any]:
        """Runs the client with --json, and returns the objects that it prints."""
        return [json.loads(line) for line in self.cli(home, "--json", *arguments, node=node).stdout.splitlines()]

    def start_and_register(self) -> None:
        """Starts the founders, and registers ana, for whom the methods below act."""
        self.start_all()
        self.user(1, "register", "ana", "--password-file", self.root / "password")

    def user(self, node: int, *arguments: object, **options: Any) -> Output:
        return self.cli("home", *arguments, node=node, **options)

    def fill(self, count: int) -> list[str]:
        """Sends incompressible texts of 3 kB to the user's own conversation, and returns them."""
        generator = random.Random(count)
        texts = [base64.b64encode(generator.randbytes(2_199)).decode() for _ in range(count)]
        self.user(1, "send", "ana", "-", text="\n".join(texts) + "\n")
        return texts

    def history(self, node: int, conversation: str = "ana") -> list[Any]:
        return self.objects("home", "history", conversation, "--limit", 5_000, node=node)

    def texts(self, node: int, conversation: str = "ana") -> list[str]:
        return [event["text"] for event in self.history(node, conversation) if event.get("text")]
