"""A server and people with homes of their own, all in one folder and on loopback; and what they do, step by step."""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tarfile
import time

import backups
import bucket
import chat
import clock
import cluster
import receiver
import routes
import sdk
import server
import transcript
from pyharness.processes import attach_logs, log_tail

COMMAND_S_MAX = 60
_FLAG = re.compile(r"^  (?:-\w,)?(--[\w,-]+|(?!chasqui )[A-Za-z][\w-]*)", re.MULTILINE)
_REFUSAL = re.compile(r"^chasqui: ([A-Z_]+): ", re.MULTILINE)


class World:
    """`programs` of the server, and of everybody who is not in `clients`."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path, clients: dict[str, pathlib.Path] | None = None):
        self.programs = programs.resolve()
        self.folder = folder
        self.clients = {who: path.resolve() for who, path in (clients or {}).items()}
        self.names = transcript.Names(homes=str(folder))  # and `address`, once there is a server
        self.server = server.Server(self.programs, folder)
        self.cluster = cluster.Cluster(self.programs, folder)
        self.object_store = bucket.ObjectStore(folder)
        self.sdk = sdk.CURRENT  # the package that `sdk$` steps import
        self.address = ""  # what the people are told; empty: the server's own
        self.kept_ms = 0  # when the unpacked archive was recorded
        self._config = ""  # for the servers that start from now on
        self._receiver: receiver.Receiver | None = None
        self._closed = socket.socket()  # bound, and never listening: an address at which nobody answers
        self._closed.bind(("127.0.0.1", 0))
        self._nobody = f"127.0.0.1:{self._closed.getsockname()[1]}"

    def __enter__(self) -> "World":
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        self.server.kill()
        self.cluster.close()
        self.object_store.close()
        self._closed.close()
        if self._receiver:
            self._receiver.close()
        if error:
            attach_logs(error, self.folder)

    def answer(self, step: transcript.Step) -> list[str]:
        """Does it, and returns what was printed, with {NAME} for what has a name."""
        words, stdin = transcript.words(clock.put_in_codes(self.names.put_in(step.line)))
        words, varying = transcript.split_members(words, "|varying")
        words, only = transcript.split_members(words, "|only")
        words, without = transcript.split_members(words, "|without")
        match step.who:
            case "server":
                lines = self._serve(*words)
            case "config":
                self._config, lines = "".join(pathlib.Path(path).read_text() for path in words[1:]), []
            case "receiver":
                self._receiver = self._receiver or receiver.Receiver()
                lines = self._receiver.answer(*words)
            case "backup":
                lines = backups.wait(self.programs, self.folder, words[1:])
            case "bucket":
                lines = self._bucket(*words)
            case "archive":
                lines = self._unpack(*words[1:])
            case "clock" if words[0] == "wait":
                lines = []
                time.sleep(float(words[1]))
            case "clock":
                lines = [json.dumps({"time": clock.mark()})]
            case "home":
                lines = self._copy(*words[1:])
            case "http":
                lines = routes.request(self.address or self.server.address, self.folder, words)
            case "nodes" if words[0] == "configure":
                lines = []
                self.cluster.configure(words[1], [int(number) for number in words[2:]], self._config)
            case "each":
                lines = self._run_on_each(words[0].split(","), words[1:])
            case "nodes":
                lines = self._nodes(words[0], [int(number) for number in words[1:]])
            case "file":
                lines = self._file(*words)
            case "sdk":
                lines = sdk.run(self.sdk, self.folder, self.server.address or self._nobody, words)
            case "chat":
                lines = self._talk(words[0], words[1], words[2:])
            case "link":
                lines = self._link(*words)
            case "flags":
                lines = self._flags(words)
            case _:
                lines = self._run(step.who, words, stdin)
        for name in step.name.split():
            name, _, member = name.removesuffix(")").partition("(")
            self.names[name] = _member(lines, member) if member else _named(lines)
        return [self.names.take_out(transcript.mask(transcript.select(line, only, without), varying)) for line in lines]

    def command(self, who: str, words: list[str]) -> tuple[list[str], dict[str, str]]:
        """Words and environment of a program in somebody's home."""
        program = self.clients.get(who, self.programs) / words[0]
        address = self.address or self.server.address or self._nobody
        environment = os.environ | {
            "CHASQUI_HOME": str(self.folder / who),
            "CHASQUI_SERVER": f"http://{address}",
            "LC_ALL": "C.UTF-8",
            "TZ": "UTC",
        }
        return [str(program), *words[1:]], environment

    def _run(self, who: str, words: list[str], stdin: str) -> list[str]:
        is_discarded = words[-1] == ">/dev/null"
        command, environment = self.command(who, words[:-1] if is_discarded else words)
        ran = subprocess.run(
            command, env=environment, input=stdin.encode(), capture_output=True, timeout=COMMAND_S_MAX,
            cwd=self.folder, start_new_session=True, check=False,
        )
        lines = [line for line in re.split("\r\n" if "--csv" in words else "\n", ran.stdout.decode()) if line and not is_discarded]
        if words[1:] == ["--version"]:
            lines = lines[:1]  # The details below the first line depend on the build.
        if ran.returncode:
            codes = _REFUSAL.findall(ran.stderr.decode(errors="replace"))
            lines.append(" ".join(["exit", str(ran.returncode), *codes]))
        return lines

    def _run_on_each(self, nodes: list[str], words: list[str]) -> list[str]:
        """Runs a command concurrently for each of the nodes, whose number replaces {node}."""
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            outputs = pool.map(lambda node: self._run("operator", [word.replace("{node}", node) for word in words], ""), nodes)
            return [line for output in outputs for line in output]

    def _bucket(self, action: str, name: str = "") -> list[str]:
        store = self.object_store
        if action == "find":
            return ["in the bucket" if store.holds(self.folder / name) else "not in the bucket"]
        if action == "compare":
            return store.compare()
        {"start": store.start, "wait": store.wait_for_moves, "migrate": store.wait_for_migration, "save": store.save}[action]()
        return []

    def _talk(self, one: str, other: str, lines: list[str]) -> list[str]:
        sides = {}
        for who, whom in ((one, other), (other, one)):
            sides[who] = chat.Side(*self.command(who, ["chasqui", "chat", whom, "--json"]))
        return chat.talk(sides, lines)

    def _link(self, existing: str, new: str) -> list[str]:
        """Logs in a new home with a device link, which is valid only while the existing home displays it."""
        command, environment = self.command(existing, ["chasqui", "devices", "--link", "--json"])
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as display:
            assert display.stdout is not None, "it was opened with a pipe"
            try:
                link = json.loads(display.stdout.readline())["link"]
                lines = self._run(new, ["chasqui", "login", link, "--json"], "")
                return [*lines, f"devices --link exits with {display.wait(COMMAND_S_MAX)}"]
            finally:
                display.kill()

    def _flags(self, words: list[str]) -> list[str]:
        """What the help of a command names: flags, arguments, commands; as an object, since more may come."""
        command, environment = self.command("nobody", [*words, "--help"])
        said = subprocess.run(command, env=environment, capture_output=True, timeout=COMMAND_S_MAX, check=True).stdout
        names = {name for aliases in _FLAG.findall(said.decode()) for name in aliases.split(",")}
        return [json.dumps({name: True for name in sorted(names)})]

    def _serve(self, action: str, *arguments: str) -> list[str]:
        if action == "metrics":
            port = int((self.server.data / "metrics").read_text())
            return [json.dumps(routes.metric_types(f"127.0.0.1:{port}"))]
        if action == "start":
            name = next((word for word in arguments if word != "--recorded-time"), "data")
            self.server = server.Server(self.programs, self.folder, name, self._config)
            if "--recorded-time" in arguments:
                self.server.environment = clock.environment_at(self.kept_ms, self.programs, self.folder)
        {"start": self.server.start, "stop": self.server.stop_cleanly}[action]()
        self.address = ""
        self.names["address"] = self.server.address
        return []

    def _unpack(self, archive: str) -> list[str]:
        """Replaces all data directories and homes with those of the archive."""
        assert not self.server.is_running(), "stop the server before you unpack an archive"
        for path in self.folder.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
        with tarfile.open(archive) as tar:
            tar.extractall(self.folder)
        return []

    def _copy(self, source: str, target: str) -> list[str]:
        shutil.rmtree(self.folder / target, ignore_errors=True)
        shutil.copytree(self.folder / source, self.folder / target)
        return []

    def _nodes(self, action: str, numbers: list[int]) -> list[str]:
        if action == "metrics":
            return [json.dumps(routes.metric_types(cluster.METRICS_ADDRESS.format(numbers[0])))]
        if action == "use":
            self.address = self.names["address"] = self.cluster.nodes[numbers[0]].address
        elif action == "launch":
            self.cluster.launch(numbers, self._config)
        elif action == "start":
            self.cluster.start(numbers, self._config)
        else:
            nodes = self.cluster
            {"stop": nodes.stop, "kill": nodes.kill, "settle": nodes.settle, "finalize": nodes.finalize}[action](numbers)
        return []

    def _file(self, action: str, name: str, size: str = "0") -> list[str]:
        path = self.folder / name
        if action == "mkdir":
            path.mkdir()
            return []
        if action == "remove":
            for folder in list(self.folder.glob(name)):
                shutil.rmtree(folder)
            return []
        if action == "fill":  # compresses well, and its period does not divide the size of a chunk
            path.write_bytes((bytes(range(251)) * (int(size) // 251 + 1))[: int(size)])
            return []
        if action == "copy":
            os.chmod(shutil.copy(path, self.folder), 0o600)  # The server refuses a key that others can read.
            return []
        assert action == "consume", f"unknown file action: {action}"
        if not path.exists():
            return ["no such file"]
        data = path.read_bytes()
        path.unlink()
        return [f"{len(data)} bytes, BLAKE2b-256 {hashlib.blake2b(data, digest_size=32).hexdigest()}"]

    def log_tails(self) -> list[str]:
        servers = [*self.cluster.nodes.values(), self.server]
        return [log_tail(one.log) for one in servers]


def _member(lines: list[str], path: str) -> str:
    """The member at a path such as link.token or codes.0. The path `line` means the first line of plain output."""
    if path == "line":
        return lines[0]
    value = json.loads(next((line for line in lines if line.startswith("{")), "{}"))
    try:
        for key in path.split("."):
            value = value[int(key) if isinstance(value, list) else key]
    except LookupError:
        raise ValueError(f"{lines} has no member {path}") from None
    return str(value)


def _named(lines: list[str]) -> str:
    answer = json.loads(next(line for line in lines if line.startswith("{")))
    for member in ("link", "conversation", "user", "word", "url", "Location"):
        if member in answer:
            return str(answer[member])
    raise ValueError(f"nothing in {lines} could be given a name")
