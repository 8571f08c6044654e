"""A deployment that adds up what its processes read, write and hold in memory, across their restarts."""

import collections
import contextlib
import os
import pathlib
import shutil
import signal
import threading
from collections.abc import Iterator

from .backup_site import BackupSite
from .waiting import wait_for

STATISTICS = ("peer_received_bytes", "log_payload_bytes", "store_stalled_ms", "store_behind_ms")

Counters = collections.Counter[str]


def file_io(pid: int) -> Counters:
    """Counts the bytes of read() and write(), also from the page cache. The server's sockets use other calls."""
    fields = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
    return collections.Counter(read_bytes=int(fields["rchar"]), written_bytes=int(fields["wchar"]))


def anonymous_memory(pid: int) -> int:
    with contextlib.suppress(OSError):
        for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
            if line.startswith("RssAnon"):
                return 1024 * int(line.split()[1])
    return 0


def copy_store(store: pathlib.Path, folder: pathlib.Path) -> None:
    """Table files never change, so they are linked."""

    def copy(source: str, target: str) -> None:
        if source.endswith(".sst"):
            os.link(source, target)
        else:
            shutil.copy2(source, target)

    shutil.copytree(store, folder, copy_function=copy, ignore=shutil.ignore_patterns("*.sock"), dirs_exist_ok=True)


class MeteredSite(BackupSite):
    _ended: dict[int, Counters] | None = None  # of stopped processes, while a meter runs

    def address(self, node: int) -> str:
        return self.url(node).removeprefix("http://")

    def table_bytes(self, node: int) -> int:
        total = 0
        for table in self.data(node).glob("store*/db/*.sst"):
            with contextlib.suppress(FileNotFoundError):  # A compaction may delete it meanwhile.
                total += table.stat().st_size
        return total

    def counters(self, node: int) -> Counters:
        """Those of the node's current process, including its number of installed snapshots."""
        if node not in self.servers or not self.servers[node].is_running():
            return collections.Counter()
        stats = self.admin(node, "stats")
        counters = file_io(self.servers[node].process.pid)
        counters.update({name: stats.get(name, 0) for name in STATISTICS}, snapshots=stats.get("notes", {}).get("snapshot_taken", 0))
        return counters

    def stop(self, *nodes: int, how: signal.Signals = signal.SIGTERM) -> None:
        for node in nodes:
            if self._ended is not None:
                self._ended[node].update(self.counters(node))
        super().stop(*nodes, how=how)

    @contextlib.contextmanager
    def meter(self) -> Iterator[dict[int, Counters]]:
        """Yields each node's costs, which are complete after the block. `memory_bytes` is a peak."""
        costs: dict[int, Counters] = collections.defaultdict(collections.Counter)
        for node in self.servers:
            costs[node].subtract(self.counters(node))
        peaks: dict[int, int] = collections.defaultdict(int)
        is_over = threading.Event()

        def sample_memory() -> None:
            while not is_over.wait(0.05):
                for node, server in list(self.servers.items()):
                    peaks[node] = max(peaks[node], anonymous_memory(server.process.pid) if server.is_running() else 0)

        sampler = threading.Thread(target=sample_memory, daemon=True)
        sampler.start()
        self._ended = costs
        try:
            yield costs
        finally:
            self._ended = None
            is_over.set()
            sampler.join()
        for node in self.servers:
            costs[node].update(self.counters(node), memory_bytes=peaks[node])

    def wait_until_replicated(self, seconds: float = 90) -> None:
        """Only a shard's leader knows whether its followers keep up, so every node is asked."""

        def is_whole(node: int) -> bool:
            assert self.servers[node].is_running(), f"node {node} has exited with {self.servers[node].process.returncode}"
            return self.has_three_replicas(node) and self.is_ready(node)

        wait_for("all shards have three replicas that keep up", lambda: all(map(is_whole, self.servers)), seconds)

    def purge(self, node: int, seconds: float = 90) -> None:
        """Restarts the node with a purge that is due at once, and again with its usual limits when that has finished."""
        before, usual = self.log(node).count("was purged"), self.limits
        self.limits = usual | {"purge_interval_ms": 2_000}
        self.restart(node)
        wait_for(f"node {node} has purged", lambda: self.log(node).count("was purged") > before, seconds)
        self.limits = usual
        self.restart(node)
