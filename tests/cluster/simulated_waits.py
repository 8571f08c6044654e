#!/usr/bin/env python3
"""Plays the same fault on three real nodes and in the simulator, and compares the longest waits for an acknowledgement."""

import contextlib
import itertools
import json
import pathlib
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import IO

from pyharness import processes
from pyharness.deployment import PASSWORD, Deployment
from pyharness.faulty_disk import FaultyDisk
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario, slow_scenario
from pyharness.waiting import wait_for

PEOPLE = [f"person{number}" for number in range(12)]
MESSAGES_PER_S = 12
FAULT_S = 20


class Site(Deployment):
    """Each link of node 1 passes a proxy. Limits are the defaults."""

    def _peer_entry(self, node: int, peer: int) -> str:
        if node != peer and 1 in (node, peer):
            return f'{{node = {peer}, address = "{self.links[node, peer].address}"}}'
        return super()._peer_entry(node, peer)

    def config(self, node: int) -> str:
        return super().config(node).replace('profile = "bench"', "")

    def hold_links(self, *others: int, is_held: bool) -> None:
        for ends, proxy in self.links.items():
            if set(ends) & set(others):
                proxy.set_faults(isHeld=is_held)


@contextlib.contextmanager
def running_site(programs: pathlib.Path) -> Iterator[Site]:
    with Site.factory(programs) as deploy, deploy(founders=3, shards=6) as site, contextlib.ExitStack() as stack:
        pairs = [(1, 2), (2, 1), (1, 3), (3, 1)]
        site.links = {(node, peer): stack.enter_context(Proxy(site.peer_address(peer))) for node, peer in pairs}
        site.disk = FaultyDisk(site, 1)
        site.start_all()
        for name in PEOPLE:
            site.cli(name, "register", name, *PASSWORD)
        yield site


class Chatting:
    """Each person runs the real client, which knows all nodes and begins at a different one."""

    def __init__(self, site: Site, stack: contextlib.ExitStack) -> None:
        self.sent: dict[str, float] = {}
        self.waits: dict[str, float] = {}
        self.online = 0
        self._clients = []
        for number, name in enumerate(PEOPLE):
            servers = ",".join(site.url(1 + (number + i) % 3) for i in range(3))
            command = [site.programs / "chasqui", "--home", site.root / name, "--server", servers, "--timeout", 600, "--json",
                       "chat", PEOPLE[(number + 1) % len(PEOPLE)]]
            client = stack.enter_context(processes.running(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
            threading.Thread(target=self._read, args=(name, client.stdout), daemon=True).start()
            self._clients.append(client)
        wait_for("all clients are online", lambda: self.online >= len(PEOPLE))
        self._writers = itertools.cycle(self._clients)

    def _read(self, name: str, output: IO[bytes]) -> None:
        with contextlib.suppress(ValueError):  # The pipe closes at the end.
            for line in map(json.loads, output):
                self.online += line.get("status", "").startswith("online as")
                if line.get("from") == name and line.get("state") != "waiting" and line.get("text") in self.sent:
                    self.waits.setdefault(line["text"], time.monotonic() - self.sent[line["text"]])

    def write_for(self, seconds: float) -> None:
        began = time.monotonic()
        for count in range(int(seconds * MESSAGES_PER_S)):
            time.sleep(max(0, began + count / MESSAGES_PER_S - time.monotonic()))
            text = f"message {time.time_ns()}"
            self.sent[text] = time.monotonic()
            next(self._writers).stdin.write(f"{text}\n".encode())


def real_wait(site: Site, begin: Callable[[], object], end: Callable[[], object]) -> float:
    with contextlib.ExitStack() as stack:
        chatting = Chatting(site, stack)
        chatting.write_for(3)
        begin()
        chatting.write_for(FAULT_S)
        end()
        chatting.write_for(10)
        wait_for("all messages are acknowledged", lambda: len(chatting.waits) == len(chatting.sent))
        return max(chatting.waits.values())


def compare(site: Site, step: str, begin: Callable[[], object], end: Callable[[], object], runs: int) -> None:
    file = site.root / "scenario.toml"
    load = f"people = {len(PEOPLE)}\nmessages_per_s = {MESSAGES_PER_S}\ndelay_ms = 0.1\n"
    file.write_text(f'{site.cluster(1, "status", "--scenario").stdout}{load}steps = ["20s {step} for {FAULT_S}s"]\n')
    simulated = json.loads(site.run("chasqui-sim", "run", file, "--json").stdout)["longest_wait_ms"]
    waits = []
    for _ in range(runs):
        site.cluster(1, "status", "--wait")
        wait_for("node 1 leads its shards", lambda: site.admin(1, "cluster")["processes"][0]["leads"] == 2, 300)
        waits.append(real_wait(site, begin, end))
    real, median = statistics.median(waits), simulated["median"] / 1000
    measured = ", ".join(f"{wait:.2f}" for wait in waits)
    print(f"{step}: real {measured} s; simulated {median:.2f} s, at worst {simulated['worst'] / 1000:.2f} s")
    assert abs(real - median) <= 1 or 0.5 <= real / median <= 2, "they differ by more than a factor of two and one second"


@scenario
def status_writes_a_scenario(site):
    file = site.root / "cluster.toml"
    file.write_text(site.cluster(2, "status", "--scenario").stdout.replace("# config", "config").replace("# steps", "steps"))
    assert site.host not in file.read_text()
    answer = site.run("chasqui-sim", "run", file, "--seed", 1).stdout
    assert "3 servers in 1 zone, 6 shards" in answer and "crash node-1 for 30s   done" in answer, answer


@slow_scenario
def simulated_crash(site, runs: int = 1):
    compare(site, "crash node-1", lambda: site.stop(1, how=signal.SIGKILL), lambda: site.start(1), runs)


@slow_scenario
def simulated_cut_link(site, runs: int = 1):
    compare(site, "cut node-1 from node-3", lambda: site.hold_links(3, is_held=True), lambda: site.hold_links(3, is_held=False), runs)


@slow_scenario
def simulated_slow_disk(site, runs: int = 1):
    compare(site, "slow-disk node-1 by 1s", lambda: site.disk.set_faults(sync_delay_ms=1000), site.disk.set_faults, runs)


@slow_scenario
def simulated_isolation(site, runs: int = 1):
    compare(site, "isolate node-1", lambda: site.hold_links(2, 3, is_held=True), lambda: site.hold_links(2, 3, is_held=False), runs)


@slow_scenario
def simulated_pause(site, runs: int = 1):
    process = site.servers[1].process
    compare(site, "pause node-1", lambda: process.send_signal(signal.SIGSTOP), lambda: process.send_signal(signal.SIGCONT), runs)


if __name__ == "__main__":
    main(running_site)
