"""Servers on loopback and one user, driven through the command line."""

import base64
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import time

DAY = 86_400


def wait_for(description, condition, seconds=90):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out after {seconds} s waiting until {description}"
        time.sleep(0.3)
    return result


def flip_bit(path, offset, bit=0):
    with path.open("r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ (1 << bit)]))


class Deployment:
    """`founders` is the size of the configured cluster; 1 is a standalone server."""

    def __init__(self, programs, root, founders=1, shards=1, nodes_per_process=1, **limits):
        self.programs = pathlib.Path(programs).resolve()
        self.root = pathlib.Path(root)
        self.founders, self.shards, self.nodes_per_process, self.limits = founders, shards, nodes_per_process, limits
        self.processes = {}
        self.environment = {}  # additional variables for the servers
        self.extra_config = ""  # additional tables
        self.cluster_id = "test"

        # Holding a port gives this deployment a loopback address of its own, so its other ports can be fixed.
        self.claim = socket.create_server(("127.0.0.1", 0))
        port = self.claim.getsockname()[1]
        self.host = f"127.78.{port >> 8}.{port & 255}"

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        self.stop(*self.processes, how=signal.SIGKILL)
        self.claim.close()
        for log in sorted(self.root.glob("log-*")) if error else []:
            error.add_note(f"--- {log.name}\n" + "\n".join(log.read_text().splitlines()[-12:]))

    def data(self, node):
        return self.root / f"data-{node}"

    def log(self, node):
        return (self.root / f"log-{node}").read_text()

    def peer_address(self, node):
        return f"{self.host}:{7500 + node}"

    def write_config(self, node):
        # A disk of this size gets table files of 1 MiB.
        lines = ["[storage]", "disk_bytes_max = 900000000", "ballast_bytes_max = 0", "[limits]", 'profile = "bench"']
        lines += [f"{name} = {value}" for name, value in self.limits.items()]
        lines += ["[node]", f"shards = {self.shards}"]
        if self.founders > 1:
            peers = [f'{{node = {n}, address = "{self.peer_address(n)}"}}' for n in range(1, self.founders + 1)]
            lines += [f"id = {node}", "[cluster]", f'id = "{self.cluster_id}"', f"nodes_per_process = {self.nodes_per_process}"]
            lines += [f"peers = [{', '.join(peers)}]"]
        config = self.root / f"config-{node}.toml"
        config.write_text("\n".join([*lines, self.extra_config]))
        return config

    def start(self, *nodes, clock_shift=0):
        for node in nodes:
            config = self.write_config(node)
            env = dict(os.environ, **self.environment)
            if clock_shift:
                env.update(LD_PRELOAD=str(self.programs / "libshifted_clock.so"), CHASQUI_CLOCK_SHIFT_S=str(clock_shift))
            command = [self.programs / "chasquid", "--config", config, "--data-dir", self.data(node)]
            with (self.root / f"log-{node}").open("a") as log:
                self.processes[node] = subprocess.Popen(
                    [*command, "--listen", f"{self.host}:{7400 + node}"], stdout=log, stderr=log, env=env)

    def stop(self, *nodes, how=signal.SIGTERM):
        for node in nodes:
            self.processes[node].send_signal(how)
        for node in nodes:
            self.processes.pop(node).wait()

    def restart(self, *nodes, clock_shift=0):
        self.stop(*nodes)
        self.start(*nodes, clock_shift=clock_shift)
        self.wait_until_ready(*nodes)

    def admin(self, node, command):
        """The response of the admin socket, or {} if the server is not listening."""
        try:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.settimeout(20)
                connection.connect(str(self.data(node) / "admin.sock"))
                connection.sendall(command.encode() + b"\n")
                return json.loads(connection.makefile().readline() or "{}")
        except OSError:
            return {}

    def is_ready(self, node):
        return self.admin(node, "stats").get("ready", False)

    def wait_until_ready(self, *nodes):
        wait_for(f"the nodes {nodes} are ready", lambda: all(map(self.is_ready, nodes)))

    def run(self, program, *arguments, code=0, text=None):
        """Runs a program, and checks its exit code unless `code` is None."""
        ran = subprocess.run([self.programs / program, *map(str, arguments)], input=text or "", capture_output=True,
                             text=True, errors="replace", timeout=180)
        assert code in (None, ran.returncode), f"{arguments} exited with {ran.returncode}: {ran.stdout}{ran.stderr}"
        return ran

    def cluster(self, node, *arguments, **options):
        return self.run("chasqui", "cluster", *arguments, "--data-dir", self.data(node), **options)

    def check(self, node, code):
        return self.run("chasquid", "check", "--data-dir", self.data(node), code=code)

    def user(self, node, *arguments, **options):
        server = f"http://{self.host}:{7400 + node}"
        return self.run("chasqui", "--home", self.root / "home", "--server", server, *arguments, **options)

    def start_and_register(self):
        nodes = range(1, self.founders + 1)
        self.start(*nodes)
        self.wait_until_ready(*nodes)
        (self.root / "password").write_text("correct horse battery staple\n")
        self.user(1, "register", "ana", "--password-file", self.root / "password")

    def grow(self, *nodes):
        for node in nodes:
            token = json.loads(self.cluster(1, "invite", "--address", self.peer_address(1), "--json").stdout)["word"]
            self.cluster(node, "join", self.peer_address(1), token, "--address", self.peer_address(node))
        self.start(*nodes)

    def has_three_replicas(self, node):
        status = self.admin(node, "cluster")
        return status and status["moving"] == status["incomplete"] == 0 and all(len(p) == 3 for p in status["places"])

    def fill(self, count):
        """Sends incompressible texts of 3 kB to the user's own conversation, and returns them."""
        generator = random.Random(count)
        texts = [base64.b64encode(generator.randbytes(2_199)).decode() for _ in range(count)]
        self.user(1, "send", "ana", "-", text="\n".join(texts) + "\n")
        return texts

    def history(self, node, conversation="ana"):
        lines = self.user(node, "--json", "history", conversation, "--limit", 5_000).stdout.splitlines()
        return [json.loads(line) for line in lines]

    def texts(self, node, conversation="ana"):
        return [event["text"] for event in self.history(node, conversation) if event.get("text")]

    def state_tables(self, node):
        tables = sorted(self.data(node).glob("store*/db/*.sst"))
        return [table for table in tables if b"namestate" in table.read_bytes()[-4_096:]]

    def attachments(self, node):
        return [path for path in sorted(self.data(node).glob("files/*/*")) if not path.suffix]

    def is_repaired(self, node):
        return "repair_finished" in self.log(node) and not list(self.data(node).glob("store*.damaged"))
