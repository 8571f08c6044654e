#!/usr/bin/env python3
"""Measures what repair and maintenance cost on three nodes with N and with 10 N messages, while people chat."""

import argparse
import collections
import contextlib
import http.client
import os
import pathlib
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from aged_store import SECONDS_MAX, Age, aged_site, fill_once, write_messages
from pyharness import REPOSITORY, processes
from pyharness.live_chat import LiveChat, post_message
from pyharness.metered_site import Counters, MeteredSite, copy_store, file_io
from pyharness.proxy import Proxy
from pyharness.waiting import wait_for

MB = 1_000_000
# Bounds allow this much more, for heartbeats, live chat and the files that every start reads.
SLACK_BYTES = MB // 2
TABLE_BYTES_MAX = 64 << 20


class Run:
    """Each operation concerns one node, usually node 3. People chat through two others."""

    def __init__(self, site: MeteredSite, bucket: Proxy, filler: pathlib.Path, age: Age) -> None:
        self.site, self.bucket, self.filler, self.age = site, bucket, filler, age
        self.users = pathlib.Path("user.users").read_text().splitlines()
        self.results: dict[str, Counters] = {}

    @contextlib.contextmanager
    def measure(self, name: str, node: int = 3) -> Iterator[Counters]:
        result = self.results[name] = collections.Counter[str]()
        self.bucket.forwarded, began = [], time.monotonic()
        addresses = [self.site.address(other) for other in self.site.nodes if other != node][:2]
        with self.site.meter() as costs, LiveChat(addresses, self.users) as chat:
            yield result
            self.site.wait_until_replicated(SECONDS_MAX)
        result.update(costs[node], bucket_requests=len(self.bucket.forwarded), p99_ms=round(chat.p99_ms()), refused=len(chat.refusals))
        result.update(ms=round(1000 * (time.monotonic() - began)))
        for other in costs.keys() - {node}:
            result.update(others_read_bytes=costs[other]["read_bytes"], others_written_bytes=costs[other]["written_bytes"])
            result.update(store_stalled_ms=costs[other]["store_stalled_ms"])
        print_row(name, result)

    def upgrade(self, new: pathlib.Path) -> None:
        """Two nodes are upgraded and rolled back, and then all three are upgraded."""
        old, before = self.site.programs, self.site.admin(1, "cluster")
        for name, self.site.programs, nodes in (("trial", new, (1, 2)), ("rollback", old, (2, 1)), ("upgrade", new, (1, 2, 3))):
            for node in nodes:
                with self.measure(f"{name} of {node}", node):
                    self.site.restart(node)
        wait_for("the upgrade is final", lambda: bool(self.site.admin(1, "cluster")["feature_level"] > before["feature_level"]))
        self.site.cluster(1, "verify")
        assert self.site.admin(1, "cluster")["places"] == before["places"], "the upgrade has moved replicas"

    def idle(self) -> None:
        with self.measure("idle"):
            time.sleep(3 if self.age.is_small else 30)

    def restart(self) -> None:
        with self.measure("restart"):
            self.site.restart(3)

    def short_outage(self) -> None:
        """Only the return is measured. Before it, both peers purge and restart, which also causes elections."""
        self.site.stop(3)
        with self.site.meter() as costs:
            write_messages(self.site, self.filler, "missed", 5_000 if self.age.is_small else 50_000, 500)
            for node in (1, 2):
                self.site.purge(node, SECONDS_MAX)
        with self.measure("short outage") as result:
            result["missed_bytes"] = costs[1]["log_payload_bytes"]
            self.site.start(3)

    def purge(self) -> None:
        with self.measure("purge"):
            self.site.purge(3, SECONDS_MAX)

    def backup(self) -> None:
        destination = ("--to", f"http://{self.bucket.address}/backups/chat", "--s3-keys", "s3.keys")
        command = [self.site.programs / "chasqui", "backup", "create", "--data-dir", self.site.data(3), *destination]
        with self.measure("backup") as result, processes.running(command, self.site.root / "backup.log") as process:
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)  # Its counters remain until it is reaped.
            result.update(file_io(process.pid))
            assert process.wait() == 0, "the backup has failed"

    def replaced_disk(self) -> None:
        self.site.stop(3)
        shutil.rmtree(self.site.data(3))
        with self.measure("replaced disk"):
            self.site.start(3)
            wait_for("the new disk is admitted", lambda: self.site.cluster(1, "replace", 3, code=None).returncode == 0)

    def added_node(self) -> None:
        with self.measure("added node", 4):
            self.site.grow(4)
            wait_for("shards move", lambda: any(4 in place for place in self.site.admin(1, "cluster")["places"]))

    def recovery(self) -> None:
        """Two of four nodes are lost. The time runs from the stop of the others to the first accepted message."""
        site, survivors = self.site, (1, 2)
        if 4 not in site.servers:
            self.added_node()
        site.stop(3, 4, how=signal.SIGKILL)
        paths = [["--config", str(site.write_config(node)), "--data-dir", str(site.data(node))] for node in survivors]
        if "--survivors" in site.run("chasquid", "recover", "--help").stdout:
            os.mkdir("shared")
            commands = [[*own, "--survivors", "1,2", "--parallel", "shared"] for own in paths]
        else:
            commands = [paths[0] + paths[1]]
        result, began = collections.Counter[str](), time.monotonic()
        site.stop(*survivors)
        recover = [site.programs / "chasqui", "cluster", "recover", "--lost-nodes-are-stopped"]
        for process in [processes.spawn([*recover, *words], site.root / "recover.log") for words in commands]:
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
            result.update(file_io(process.pid))
            assert process.wait() == 0, "the recovery has failed"
        site.start(*survivors)
        site.wait_until_ready(*survivors)
        with contextlib.closing(http.client.HTTPConnection(site.address(1), timeout=60)) as connection:
            wait_for("chat resumes", lambda: post_message(connection, self.users[0], self.users[1], "again") == 201)
        result.update(ms=round(1000 * (time.monotonic() - began)))
        self.results["recovery"] = result
        print_row("recovery", result)
        site.cluster(1, "verify")

    def operations(self) -> list[Callable[[], None]]:
        return [self.idle, self.restart, self.short_outage, self.purge, self.backup, self.replaced_disk, self.added_node, self.recovery]


COLUMNS = {"s": ("ms", 1000), "read MB": ("read_bytes", MB), "written MB": ("written_bytes", MB),
           "received MB": ("peer_received_bytes", MB), "peak MB": ("memory_bytes", MB), "copies": ("snapshots", 1),
           "peers read": ("others_read_bytes", MB), "peers wrote": ("others_written_bytes", MB),
           "bucket requests": ("bucket_requests", 1), "p99 ms": ("p99_ms", 1), "refused": ("refused", 1)}


def print_row(name: str, result: Counters) -> None:
    cells = (f"{result[key] / unit:{len(title) + 4}.{0 if unit == 1 else 1}f}" for title, (key, unit) in COLUMNS.items())
    print(f"{name:14}", *cells, flush=True)


def run_at(age: Age, arguments: argparse.Namespace, folder: pathlib.Path) -> dict[str, Counters]:
    store, filler = folder / str(age.messages), arguments.programs / "bench_fill"
    first_programs = arguments.fill_with.resolve() if arguments.fill_with else arguments.programs
    fill_once(store, first_programs, filler, age)
    with tempfile.TemporaryDirectory(dir=folder) as root:
        copy_store(store, pathlib.Path(root))
        with aged_site(first_programs, pathlib.Path(root), age) as (site, bucket):
            store_bytes = site.table_bytes(3)
            print(f"\n{age.messages:,} messages, {age.conversations:,} conversations, {age.attachments:,} attachments:",
                  f"{store_bytes / MB:.0f} MB on each node")
            print(" " * 14, *(f"{title:>{len(title) + 4}}" for title in COLUMNS))
            site.start_all()
            site.wait_until_replicated()
            run = Run(site, bucket, filler, age)
            if arguments.fill_with:
                run.upgrade(arguments.programs)
            for operation in run.operations():
                if not arguments.only or operation.__name__ in arguments.only:
                    operation()
    for result in run.results.values():
        result["store_bytes"] = store_bytes
        # The first read of a table loads its whole index and filter, and a start reads one table of each shard.
        result["metadata_bytes"] = min(store_bytes, site.shards * TABLE_BYTES_MAX) // 80
    return run.results


def bounds(young: dict[str, Counters], old: dict[str, Counters]) -> Iterator[tuple[str, int, float]]:
    """Yields what is bounded, its value and its maximum. All are counts, which a busy machine does not change."""
    for size, results in (("N", young), ("10 N", old)):
        for name, result in results.items():
            yield f"{name} at {size}: refused messages", result["refused"], 0
            yield f"{name} at {size}: ms of stalled writes", result["store_stalled_ms"], 0
        if outage := results.get("short outage"):
            yield f"short outage at {size}: copies", outage["snapshots"], 0
            yield f"short outage at {size}: bytes received", outage["peer_received_bytes"], 2 * outage["missed_bytes"] + SLACK_BYTES
        if disk := results.get("replaced disk"):
            yield f"replaced disk at {size}: bytes written", disk["written_bytes"], 1.5 * disk["store_bytes"] + 40 * SLACK_BYTES
            yield f"replaced disk at {size}: bytes received", disk["peer_received_bytes"], 1.25 * disk["written_bytes"] + 10 * SLACK_BYTES
    for name in ("restart", "short outage"):
        for key in ("read_bytes", "written_bytes", "peer_received_bytes", "bucket_requests") if name in old else ():
            slack = {"bucket_requests": 20, "read_bytes": SLACK_BYTES + old[name]["metadata_bytes"]}.get(key, SLACK_BYTES)
            yield f"{name} at 10 N: {key}", old[name][key], 1.5 * young[name][key] + slack


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, help="N (500,000, or 5,000 with --small)")
    parser.add_argument("--small", action="store_true", help="scale the shards, tables and outage down, for a test")
    parser.add_argument("--store", type=pathlib.Path, help="keep the filled stores in this folder, or reuse those there")
    parser.add_argument("--only", nargs="+", metavar="OPERATION", help="such as restart or short_outage")
    parser.add_argument("--programs", type=pathlib.Path, default=REPOSITORY / "build/release/bin", help="the folder of the programs")
    parser.add_argument("--fill-with", type=pathlib.Path, metavar="PROGRAMS",
                        help="fill with an older version, and measure the upgrade first")
    arguments = parser.parse_args()
    arguments.programs = arguments.programs.resolve()
    messages = arguments.messages or (5_000 if arguments.small else 500_000)
    with tempfile.TemporaryDirectory(prefix="chasqui-aged-") as temporary:
        folder = (arguments.store or pathlib.Path(temporary)).resolve()
        young, old = (run_at(Age(factor * messages, arguments.small), arguments, folder) for factor in (1, 10))
    print()
    missed = [(name, value, most) for name, value, most in bounds(young, old) if value > most]
    for name, value, most in missed:
        print(f"MISSED {name}: {value:,}, but at most {most:,.0f} are allowed")
    if "short outage" in old:
        ratio = old["short outage"]["peer_received_bytes"] / old["short outage"]["missed_bytes"]
        print(f"After the outage at 10 N, node 3 received {ratio:.2f} times the missed log.")
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
