"""Three nodes with a backup, under Helm or Compose, on which a test runs the commands of docs/operating/containers.md.

The manifests and the programs are real. This module takes the place of `kubectl` and the container engine, and rejects
any command that it does not know. A node is identified by its position: 0, 1 or 2.
"""

import abc
import itertools
import os
import pathlib
import re
import shlex
import shutil
import subprocess

import yaml

from chart import NAMESPACE, Pod, Release
from compose_project import ComposeProject
from pyharness.manual import Page
from sandbox import Sandbox, responds, run, wait_for

PAGE = Page("docs/operating/containers.md")
BACKUP = pathlib.Path("chat-backup")
NODES = range(3)
SETTINGS = {"CHASQUID_BACKUP_ARCHIVE_INTERVAL_S": "1", "CHASQUID_ACCOUNTS_REGISTRATION": "invite"}


class Installation(abc.ABC):
    BLOCK: int  # which of the two blocks under a heading describes this setup
    names: list[str]

    def __init__(self, bin_dir: str) -> None:
        self.sandbox = Sandbox(bin_dir)
        run("install", "-d", "-o", 65532, BACKUP)

    @abc.abstractmethod
    def interpret(self, words: list[str]) -> list[str] | None:
        """Performs a command of the manual. If it runs a program in a container, returns that command line instead."""

    @abc.abstractmethod
    def start(self) -> None:
        """Starts the server of each node that has none, without waiting until it is ready."""

    @abc.abstractmethod
    def process(self, node: int) -> subprocess.Popen: ...

    @abc.abstractmethod
    def url(self, node: int) -> str: ...

    @abc.abstractmethod
    def volume(self, node: int) -> pathlib.Path: ...

    @abc.abstractmethod
    def chasqui(self, node: int) -> list[str]:
        """The prefix that runs `chasqui` in the node's running container."""

    def commands(self, heading: str) -> list[str]:
        return PAGE.texts_under(heading, "sh")[self.BLOCK].replace("\\\n", "").splitlines()

    def follow(self, commands: list[str]) -> str:
        """Returns the output of the last program."""
        output = ""
        for command in commands:
            if "TOKEN" in command:
                command = command.replace("TOKEN", re.findall(r"cluster join \S+ (\S+)", output)[0])
            if program := self.interpret(shlex.split(command)):
                output = run(*program)
        return output

    def log(self, node: int) -> str:
        return pathlib.Path(f"{self.names[node]}.log").read_text()

    def is_ready(self, node: int) -> bool:
        assert self.process(node).poll() is None, f"{self.names[node]} exited"
        return responds(self.url(node) + "/readyz/node")

    def wait_until_ready(self, *nodes: int) -> None:
        wait_for("ready nodes", lambda: all(map(self.is_ready, nodes or NODES)))

    def lose(self, *nodes: int) -> None:
        """Kills the nodes, and deletes their volumes."""
        for node in nodes:
            self.process(node).kill()
        for node in nodes:
            self.process(node).wait()
            shutil.rmtree(self.volume(node))


class HelmInstallation(Installation):
    BLOCK = 1
    names = [f"chat-chasqui-{node}" for node in NODES]

    def __init__(self, bin_dir: str) -> None:
        super().__init__(bin_dir)
        self.values = yaml.safe_load(PAGE.texts_under("Back up", "yaml")[self.BLOCK]) | {"cluster": {"shards": 8}}
        self.values["env"] |= SETTINGS
        self.pods: dict[int, Pod] = {}
        self.secrets: dict = {}
        self.upgrade()

    def upgrade(self, **values: object) -> None:
        self.release = Release(**self.values, **values)
        self.secrets = self.secrets or {key: item for key, item in self.release.objects.items() if key[0] == "Secret"}
        self.release.objects |= self.secrets

    def replace_pods(self, *nodes: int) -> None:
        running = [self.process(node) for node in nodes if node in self.pods and self.process(node).poll() is None]
        for process in running:
            process.terminate()
        assert all(process.wait(60) == 0 for process in running)
        for node in nodes:
            pathlib.Path(f"{self.names[node]}.log").unlink(missing_ok=True)
            pod = self.pods[node] = Pod(self.sandbox, self.release, node)
            pod.create()
            assert pod.process.wait(120) == 0, f"the init container of {pod.name} failed"
            pod.start_container(pod.server)
            if "startupProbe" not in pod.server:
                wait_for("maintenance", lambda: "is in maintenance" in self.log(node))
                assert not pod.probe("readinessProbe")

    def interpret(self, words: list[str]) -> list[str] | None:
        match [word for word in words if word != "--install"]:
            case ["helm", "upgrade", "chasqui", "packaging/helm/chasqui", "--values", "chat.yaml"]:
                self.upgrade()
            case ["helm", "upgrade", "chasqui", "packaging/helm/chasqui", "--values", "chat.yaml", "--set", value]:
                self.upgrade(**yaml.safe_load(value.replace("=", ": ")))
            case ["kubectl", "delete", "pod", *pods]:
                self.replace_pods(*(int(pod.removeprefix("chasqui-")) for pod in pods))
            case ["kubectl", "rollout", "status", "statefulset/chasqui"]:
                self.wait_until_ready()
            case ["kubectl", "wait", "--for=condition=Ready", _, pod]:
                self.wait_until_ready(int(pod.removeprefix("pod/chasqui-")))
            case ["kubectl", "exec", pod, "--", "chasqui", *arguments]:
                renamed = [word.replace("chasqui-", "chat-chasqui-").replace(".default.", f".{NAMESPACE}.") for word in arguments]
                return self.chasqui(int(pod.removeprefix("chasqui-"))) + renamed
            case _:
                raise AssertionError(f"unknown command: {words}")
        return None

    def start(self) -> None:
        self.upgrade()
        serving = [node for node, pod in self.pods.items() if pod.process.poll() is None and "startupProbe" in pod.server]
        self.replace_pods(*(node for node in NODES if node not in serving))

    def process(self, node: int) -> subprocess.Popen:
        return self.pods[node].process

    def url(self, node: int) -> str:
        return self.pods[node].url()

    def volume(self, node: int) -> pathlib.Path:
        return pathlib.Path(self.names[node], "data")

    def chasqui(self, node: int) -> list[str]:
        return [*self.pods[node].prefix, "chasqui"]


class ComposeInstallation(Installation):
    """Clients connect to the nodes directly, so the proxy does not run."""

    BLOCK = 0
    names = [f"node{node + 1}" for node in NODES]

    def __init__(self, bin_dir: str) -> None:
        super().__init__(bin_dir)
        override = PAGE.texts_under("Back up", "yaml")[self.BLOCK].replace("/mnt/backup", os.path.abspath(BACKUP))
        pathlib.Path("compose.override.yaml").write_text(override)
        self.project = ComposeProject(self.sandbox, "chat.local", "--file", "compose.override.yaml")
        for name in self.names:
            self.project.services[name]["environment"] |= SETTINGS | {"CHASQUID_NODE_SHARDS": "8"}
        self.one_off_hosts = (f"run-{number}" for number in itertools.count())

    def up(self, *names: str) -> None:
        self.project.start("certificates")
        assert self.project.processes["certificates"].wait(120) == 0
        for name in names:
            if name not in self.project.processes or self.project.processes[name].poll() is not None:
                pathlib.Path(f"{name}.log").unlink(missing_ok=True)
                self.project.start(name)

    def interpret(self, words: list[str]) -> list[str] | None:
        match [word for word in words if word not in ("-T", "--no-deps", "--wait")]:
            case ["docker", "compose", "down"]:
                self.project.down()
            case ["docker", "compose", "up", "-d", *services]:
                names = [name for name in services or self.names if name != "proxy"]
                self.up(*names)
                if "--wait" in words:
                    self.wait_until_ready(*map(self.names.index, names))
            case ["docker", "compose", "exec", name, "chasqui", *arguments]:
                return self.chasqui(self.names.index(name)) + arguments
            case ["docker", "compose", "run", "--rm", "--entrypoint", program, name, *arguments]:
                if "--no-deps" not in words:
                    self.up()
                return [*self.project.container(name, self.sandbox.add_host(next(self.one_off_hosts))), program, *arguments]
            case _:
                raise AssertionError(f"unknown command: {words}")
        return None

    def start(self) -> None:
        self.up(*self.names)

    def process(self, node: int) -> subprocess.Popen:
        return self.project.processes[self.names[node]]

    def url(self, node: int) -> str:
        return f"http://{self.names[node]}:8080"

    def volume(self, node: int) -> pathlib.Path:
        return pathlib.Path(f"data{node + 1}")

    def chasqui(self, node: int) -> list[str]:
        return [*self.project.prefixes[self.names[node]], "chasqui"]
