#!/usr/bin/env python3
"""An operator finds each of eight faults from any of three nodes, in the dashboard and by an alert. Limits are the defaults."""

import concurrent.futures
import contextlib
import dataclasses
import functools
import itertools
import json
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from monitoring import PANELS, Labels, Prometheus, prometheus
from pyharness import processes
from pyharness.deployment import PASSWORD, Deployment
from pyharness.faulty_disk import FaultyDisk
from pyharness.http_client import fetch
from pyharness.object_store import minio
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

PEOPLE = [f"person{number}" for number in range(8)]
WAIT_S = 180


@contextlib.contextmanager
def repeating(step: Callable[[], object], pause_s: float) -> Iterator[None]:
    has_ended = threading.Event()

    def repeat() -> None:
        while not has_ended.wait(pause_s):
            step()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            has_ended.set()
            result.result()


class Site(Deployment):
    """Node 3 gets the faults. Its links, the bucket and a bot's endpoint are behind proxies."""

    def _peer_entry(self, node: int, peer: int) -> str:
        if node != peer and 3 in (node, peer):
            return f'{{node = {peer}, address = "{self.links[peer].address}"}}'
        return super()._peer_entry(node, peer)

    def config(self, node: int) -> str:
        return super().config(node).replace('profile = "bench"', "")

    def prepare(self, stack: contextlib.ExitStack) -> None:
        self.links = {node: stack.enter_context(Proxy(self.peer_address(node))) for node in self.nodes}
        self.bucket = stack.enter_context(Proxy(stack.enter_context(minio(self)).removeprefix("http://")))
        self.endpoint = stack.enter_context(Proxy(self.bucket.address, http=True))  # It responds by itself.
        self.endpoint.inject = lambda method, url: (200, "")
        (self.root / "backups").mkdir()
        self.disk = FaultyDisk(self, 3)
        self.extra_config = f"""
            [metrics]
            listen = "{self.host}:760{{node}}"
            [backup]
            destination = "{self.root}/backups"
            [media]
            object_store = "http://{self.bucket.address}/media"
            object_store_keys = "{self.root}/s3.keys"
            [outbound]
            allow = ["http://{self.endpoint.address}"]
            """

    def start_traffic(self, stack: contextlib.ExitStack) -> None:
        for name in [*PEOPLE, "flooder"]:
            self.cli(name, "register", name, *PASSWORD)
        for bot in ("stuckbot", "goodbot"):
            self.operate(1, "admin", "bot", "create", bot)
            self.operate(1, "admin", "bot", "set-webhook", bot, f"http://{self.endpoint.address}/{bot}")
        tokens = [self.cli(name, "token").stdout.strip() for name in PEOPLE[3:]]
        pairs = itertools.cycle(itertools.product([*PEOPLE, "stuckbot", "goodbot"], tokens))

        def send(node: int, chat: subprocess.Popen[bytes]) -> None:
            to, token = next(pairs)
            fetch(f"{self.host}:{7400 + node}", "POST", "/v1/messages", {"to": to, "text": "hola"}, token)
            chat.stdin.write(b"hola\n")

        for node in self.nodes:
            chat = stack.enter_context(self.client(PEOPLE[node - 1], node, "chat", PEOPLE[node % 3]))
            stack.enter_context(repeating(functools.partial(send, node, chat), 0.3))

    def client(self, name: str, node: int, *words: str) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
        command = [self.programs / "chasqui", "--home", self.root / name, "--server", self.url(node), "--timeout", 600, *words]
        return processes.running(command, self.root / f"{name}.screen", stdin=subprocess.PIPE, bufsize=0)

    def operate(self, node: int, *words: str) -> str:
        return self.run("chasqui", *words, "--data-dir", self.data(node)).stdout

    def warnings(self, node: int) -> list[Any]:
        status = json.loads(self.operate(node, "cluster", "status", "--json"))
        own_clock = {"code": "clock_unconfirmed", "subject": "", "nodes": [node], "message": "this node's clock is unconfirmed"}
        return status["warnings"] + ([own_clock] if status["clock_unconfirmed"] else [])


@contextlib.contextmanager
def faulty(*parts: Proxy | FaultyDisk, **faults: object) -> Iterator[None]:
    for part in parts:
        part.set_faults(**faults)
    yield
    for part in parts:
        part.set_faults()


def starved_cpu(site: Site) -> contextlib.AbstractContextManager[None]:
    def freeze() -> None:
        site.servers[3].process.send_signal(signal.SIGSTOP)
        time.sleep(0.4)
        site.servers[3].process.send_signal(signal.SIGCONT)

    return repeating(freeze, 0.04)


@contextlib.contextmanager
def wrong_clock(site: Site) -> Iterator[None]:
    site.stop(3)
    site.start(3, clock_shift=40)
    site.servers[3].wait_until_listening()
    yield
    site.restart(3)


@contextlib.contextmanager
def missing_folder(site: Site) -> Iterator[None]:
    moved = (site.data(3) / "uploads").rename(site.root / "uploads")
    yield
    moved.rename(site.data(3) / "uploads")


@contextlib.contextmanager
def stuck_webhook(site: Site) -> Iterator[None]:
    site.endpoint.inject = lambda method, url: (500 if url == "/stuckbot" else 200, "")
    yield
    site.endpoint.inject = lambda method, url: (200, "")


@contextlib.contextmanager
def flooding_user(site: Site) -> Iterator[None]:
    with site.client("flooder", 3, "send", PEOPLE[0], "-") as client:
        client.stdin.write(b"spam\n" * 2_000)
        client.stdin.close()
        yield


@dataclasses.dataclass
class Fault:
    inject: Callable[[Site], contextlib.AbstractContextManager[None]]
    warning: str  # a pattern for "CODE SUBJECT NODES"
    alert: str
    labels: Labels  # of the alert
    panel: str
    shows: Callable[[float], bool]  # holds for a series of the panel; if the alert is about an instance, for one of that instance
    lookup: str = ""  # a pattern for the output of the command that the warning recommends


NODE_3 = {"instance": "node3"}
FAULTS = {
    "slow_disk": Fault(lambda site: faulty(site.disk, sync_delay_ms=300), r"node_degraded disk \[3]",
                       "ChasquiNodeDegraded", NODE_3 | {"resource": "disk"}, "Disk sync time", lambda seconds: seconds > 0.25),
    "slow_link": Fault(lambda site: faulty(*site.links.values(), delayMs=150), r"node_degraded network \[3]",
                       "ChasquiNodeDegraded", NODE_3 | {"resource": "network"}, "Peer round-trip time", lambda seconds: seconds > 0.25),
    "starved_cpu": Fault(starved_cpu, r"node_degraded cpu \[3]",
                         "ChasquiNodeDegraded", NODE_3 | {"resource": "cpu"}, "Event loop lag", lambda seconds: seconds > 0.05),
    "full_disk": Fault(lambda site: faulty(site.disk, free_bytes_max=80_000_000), r"disk_filling  \[3]",
                       "ChasquiDiskFilling", NODE_3, "Free disk space", lambda share: share < 0.1),
    "missing_folder": Fault(missing_folder, r"dependency_failing attachments \[3]",
                            "ChasquiDependencyFailing", NODE_3 | {"dependency": "attachments"}, "Faults", bool),
    "stuck_webhook": Fault(stuck_webhook, r"webhook_stuck id:\d+ .*", "ChasquiWebhookStuck", {}, "Faults", bool, "stuckbot.*HTTP 500"),
    "flooding_user": Fault(flooding_user, r"user_flooding id:\d+ \[3]", "ChasquiUserFlooding", {}, "Faults", bool, "flooder"),
    "unreachable_bucket": Fault(lambda site: faulty(site.bucket, isHeld=True), r"object_store_failing .*",
                                "ChasquiBucketUnusable", NODE_3, "Faults", bool),
    "wrong_clock": Fault(wrong_clock, r"clock_unconfirmed  \[3]", "ChasquiClockUnconfirmed", NODE_3, "Faults", bool),
}


def wait_until(description: str, observe: Callable[[], Any], holds: Callable[[Any], object]) -> Any:
    """Returns the first observation for which `holds` is true. A timeout shows the last observation."""
    seen = None

    def check() -> object:
        nonlocal seen
        return holds(seen := observe())

    try:
        wait_for(description, check, WAIT_S, pause_s_max=1)
    except AssertionError as error:
        error.add_note(f"last seen: {seen}")
        raise
    return seen


def wait_until_healthy(site: Site, monitor: Prometheus) -> None:
    wait_until("no node warns", lambda: [site.warnings(node) for node in site.nodes], lambda warnings: not any(warnings))
    titles = ("Nodes not serving", "Shards without a leader", "Lagging replicas", "Faults")
    wait_until("the dashboard is green", lambda: [value for title in titles for _, value in monitor.panel(title)], [0, 0, 0].__eq__)


def find_from_node(site: Site, node: int, fault: Fault) -> None:
    def causes() -> list[Any]:
        return [warning for warning in site.warnings(node) if warning["code"] != "backup_problem"]  # which can be an effect

    def is_expected(warning: Any) -> bool:
        return bool(re.fullmatch(fault.warning, "{code} {subject} {nodes}".format(**warning)))

    for warning in wait_until(f"node {node} names only the cause", causes, lambda found: found and all(map(is_expected, found))):
        if fault.lookup:
            output = site.operate(node, *re.search("`chasqui (.*?)`", warning["message"])[1].split())
            assert re.search(fault.lookup, output, re.DOTALL), output
            logs_and_metrics = site.log(node) + fetch(f"{site.host}:{7600 + node}", "GET", "/metrics")[1]
            assert not re.search(f"flooder|stuckbot|{warning['subject'][3:]}", logs_and_metrics)


def play(site: Site, monitor: Prometheus, name: str) -> None:
    fault, began = FAULTS[name], time.monotonic()
    expected, instance = {"alertname": fault.alert} | fault.labels, fault.labels.get("instance")
    with fault.inject(site):
        for node in site.nodes:
            find_from_node(site, node, fault)
        print(f"{name}: found after {time.monotonic() - began:.0f} s:", site.cluster(1, "status").stderr.strip(), flush=True)
        wait_until(f"{fault.alert} is active", monitor.alerts, lambda alerts: any(expected.items() <= one.items() for one in alerts))
        wait_until(f"the panel {fault.panel} shows the fault", lambda: monitor.panel(fault.panel),
                   lambda series: any(fault.shows(value) and instance in (None, labels["instance"]) for labels, value in series))
    wait_until_healthy(site, monitor)
    wait_until(f"{fault.alert} has ended", monitor.alerts, lambda alerts: all(one["alertname"] != fault.alert for one in alerts))


@scenario
def drill(deploy: Callable[..., Site], only: str = "") -> None:
    """`only` is a comma-separated list of faults. The default is all of them."""
    os.umask(0o077)
    with deploy(3, shards=6) as site, contextlib.ExitStack() as stack:
        site.prepare(stack)
        monitor = stack.enter_context(prometheus(site))
        site.start_all()
        site.start_traffic(stack)
        for node in site.nodes:
            wait_until_healthy(site, monitor)
            site.restart(node)
        wait_until("Prometheus has seen the restarts", lambda: monitor.query("changes(process_start_time_seconds[1h]) == 1"),
                   lambda restarted: len(restarted) == 3)
        wait_until_healthy(site, monitor)
        wait_until("no alert is pending after a start and a rolling restart", monitor.alerts, [].__eq__)
        assert not (fired := monitor.query('count_over_time(ALERTS{alertstate="firing"}[1h])')), fired

        for name in only.split(",") if only else FAULTS:
            play(site, monitor, name)
        empty = [query for queries in PANELS.values() for query in queries if not monitor.has_had_data(query)]
        print("dashboard queries without data:", empty)
        assert only or not empty


if __name__ == "__main__":
    main(Site.factory)
