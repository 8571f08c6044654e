"""The products that are compared. Each method measures one run on new data, and returns the same figures for every product."""

import argparse
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

import ejabberd
import postgres
import usage
from subprocesses import Failure, Figures, find_program, output_of, serving
from pyharness.addresses import free_port
from pyharness.processes import running

GROUP_PERCENT = 20
GROUP_WINDOW = 8
UNIFORM_WARM_UP_S = 2  # as in bench_throughput and bench_group
LAG_MS_MAX = 20  # This limit and the next are those of bench_realistic.
ACCEPTED_SHARE_MIN = 0.95

MOSQUITTO_CONFIGURATION = """\
listener {port} 127.0.0.1
allow_anonymous true
persistence false
log_type error
set_tcp_nodelay true
max_inflight_messages 100
max_queued_messages 100000
"""


def package_version(package: str) -> str:
    """Returns the upstream version of a Debian package, or "" if it is not installed."""
    if not find_program("dpkg-query"):
        return ""
    command = ["dpkg-query", "--show", "--showformat=${db:Status-Status} ${source:Upstream-Version}", package]
    status, _, version = subprocess.run(command, capture_output=True, text=True, check=False).stdout.partition(" ")
    return version if status == "installed" else ""


class Product:
    name: str  # its key in the results
    stores: str  # a short description for the chart
    packages: tuple[str, ...] = ()  # that it needs
    parts: tuple[str, ...] = ("realistic", "throughput", "group")

    def __init__(self, settings: argparse.Namespace) -> None:
        self.settings = settings

    def title(self) -> str:
        raise NotImplementedError

    def realistic(self) -> Figures:
        raise NotImplementedError

    def throughput(self) -> Figures:
        raise NotImplementedError

    def group(self, rate: int) -> Figures:
        raise NotImplementedError

    def population_flags(self) -> list[object]:
        return ["--devices", self.settings.devices, "--conversations", self.settings.conversations]

    def realistic_flags(self) -> list[object]:
        return [*self.population_flags(), "--rate", self.settings.rate, "--group-percent", GROUP_PERCENT,
                "--warm-up", self.settings.warm_up, "--seconds", self.settings.seconds]


class Chasqui(Product):
    """Is measured by its own benchmarks."""

    stores = "syncs history, receipts, read positions"

    def __init__(self, settings: argparse.Namespace, name: str, server: pathlib.Path) -> None:
        super().__init__(settings)
        self.name, self.server = name, server

    def title(self) -> str:
        version = output_of([self.server, "--version"], stderr=subprocess.DEVNULL).split()[1]
        return f"Chasqui {version}" + ("" if self.name == "chasqui" else " (other)")

    def realistic(self) -> Figures:
        report = self._run("realistic", *self.realistic_flags(), "--ramp", self.settings.ramp, "--store", self.settings.stores / self.name,
                           "--ignore-pace")
        return {"cpu_us_per_message": report["server_cpu_us_per_message"], "memory_mib": report["server_rss_mib"],
                **{name: report[name] for name in ("delivered_p50_ms", "delivered_p99_ms", "deliveries_per_message", "valid")},
                "details": report}

    def throughput(self) -> Figures:
        report = self._run("throughput", "--pairs", self.settings.pairs, "--window", 1, "--runs", 1, "--seconds", self.settings.burst)
        return {"cpu_us_per_message": report["server_cpu_us_per_message"], "messages_per_s": report["accepted_per_s"], "valid": True,
                "details": report}

    def group(self, rate: int) -> Figures:
        report = self._run("group", "--groups", self.settings.groups, "--members", self.settings.members, "--window", GROUP_WINDOW,
                           "--rate", rate, "--seconds", self.settings.burst)
        return group_figures(report, report["calm_accepted_per_s"], rate)

    def _run(self, benchmark: str, *flags: object) -> Figures:
        command = [self.settings.programs / f"bench_{benchmark}", *flags, "--server", self.server, "--folder", self.settings.scratch]
        return dict(json.loads(output_of([*command, "--json"])))


def group_figures(report: Figures, accepted_per_s: float, rate: int) -> Figures:
    return {"last_member_p50_ms": report["last_member_p50_ms"], "last_member_p99_ms": report["last_member_p99_ms"],
            "messages_per_s": accepted_per_s, "valid": accepted_per_s >= ACCEPTED_SHARE_MIN * rate, "details": report}


class Peer(Product):
    """Is measured by bench_peers."""

    def load(self, *arguments: object) -> Figures:
        """Starts the server, and returns the result of `generate`."""
        raise NotImplementedError

    def realistic(self) -> Figures:
        report = self.load("realistic", *self.realistic_flags())
        kept_pace = report["generator_lag_p99_ms"] <= LAG_MS_MAX and report["accepted"] >= ACCEPTED_SHARE_MIN * report["scheduled"]
        return {**{name: report[name] for name in ("cpu_us_per_message", "memory_mib", "delivered_p50_ms", "delivered_p99_ms")},
                "deliveries_per_message": report["deliveries"] / report["accepted"], "valid": kept_pace, "details": report}

    def throughput(self) -> Figures:
        report = self._uniform(self.settings.pairs, members=2, window=1, rate=0)
        return {"cpu_us_per_message": report["cpu_us_per_message"], "messages_per_s": report["accepted"] / self.settings.burst,
                "valid": True, "details": report}

    def group(self, rate: int) -> Figures:
        """A rate of 0 saturates the server."""
        report = self._uniform(self.settings.groups, self.settings.members, GROUP_WINDOW, rate)
        return group_figures(report, report["accepted"] / self.settings.burst, rate)

    def _uniform(self, chats: int, members: int, window: int, rate: int) -> Figures:
        return self.load("uniform", "--chats", chats, "--members", members, "--window", window, "--rate", rate,
                         "--warm-up", min(UNIFORM_WARM_UP_S, self.settings.warm_up), "--seconds", self.settings.burst)

    @contextlib.contextmanager
    def new_folder(self) -> Iterator[pathlib.Path]:
        with tempfile.TemporaryDirectory(dir=self.settings.scratch) as folder:
            os.chmod(folder, 0o711)  # PostgreSQL may run as another user.
            yield pathlib.Path(folder)

    def generate(self, port: int, pids: dict[str, int], *arguments: object) -> Figures:
        """Runs bench_peers, and adds to its report what the programs in `pids` used during the measured period."""
        cpu_s: list[dict[str, float]] = []
        memory_mib: dict[str, float] = {}
        report: Figures = {}
        with running([self.settings.programs / "bench_peers", *arguments, "--port", port], stdout=subprocess.PIPE) as generator:
            assert generator.stdout
            for line in generator.stdout:
                if line in (b"start\n", b"stop\n"):
                    cpu_s.append({program: usage.cpu_s(pid) for program, pid in pids.items()})
                    memory_mib = {program: usage.memory_mib(pid) for program, pid in pids.items()}
                else:
                    report = json.loads(line)
            if generator.wait() != 0:
                raise Failure(f"the load generator for {self.name} exited with {generator.returncode}")
        if report["accepted"] == 0:
            raise Failure(f"{self.name} accepted no message in the measured period: lengthen the run")
        before, after = cpu_s
        cpu_us = {program: (after[program] - before[program]) * 1e6 / report["accepted"] for program in pids}
        return report | {"cpu_us_per_message": sum(cpu_us.values()), "cpu_us_per_message_by_program": cpu_us,
                         "memory_mib": sum(memory_mib.values()), "memory_mib_by_program": memory_mib}


class EjabberdOnPostgres(Peer):
    name = "ejabberd"
    packages = ("ejabberd", "erlang-p1-pgsql", "postgresql")
    parts = ("realistic",)

    def __init__(self, settings: argparse.Namespace) -> None:
        super().__init__(settings)
        self.has_read_markers = not settings.no_archived_markers
        self.stores = "syncs history and read markers" if self.has_read_markers else "syncs history"

    def title(self) -> str:
        return f"ejabberd {package_version('ejabberd')} + PostgreSQL {postgres.program_folder().parent.name}"

    def load(self, *arguments: object) -> Figures:
        server = ejabberd.Ejabberd(json.loads(output_of([self.settings.programs / "bench_peers", "population", *self.population_flags()])))
        with self.new_folder() as folder, server.serve(folder) as pids:
            report = self.generate(server.port, pids, *arguments, "--xmpp", *(["--archive-read-markers"] if self.has_read_markers else []))
            return report | {"archive_rows_verified": server.verify_archive(report, self.has_read_markers)}


class MqttBroker(Peer):
    def command(self, folder: pathlib.Path, port: int) -> list[object]:
        raise NotImplementedError

    def load(self, *arguments: object) -> Figures:
        port = free_port()
        with self.new_folder() as folder, serving(self.command(folder, port), port, folder / f"{self.name}.log") as pid:
            return self.generate(port, {self.name: pid}, *arguments)


class Mosquitto(MqttBroker):
    name = "mosquitto"
    stores = "writes nothing to disk"
    packages = ("mosquitto",)

    def title(self) -> str:
        return f"mosquitto {package_version('mosquitto')}"

    def command(self, folder: pathlib.Path, port: int) -> list[object]:
        (folder / "mosquitto.conf").write_text(MOSQUITTO_CONFIGURATION.format(port=port))
        return [find_program("mosquitto"), "--config-file", folder / "mosquitto.conf"]


class Floor(MqttBroker):
    name = "floor"
    stores = "syncs each message, keeps no history"

    def title(self) -> str:
        return "Minimal broker"

    def command(self, folder: pathlib.Path, port: int) -> list[object]:
        return [self.settings.programs / "bench_peers", "broker", "--port", port, "--log", folder / "ring"]
