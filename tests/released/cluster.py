"""The nodes of a recorded cluster, in FOLDER/node1, FOLDER/node2 and so on.

The cluster map stores the peer addresses, so every run must use the recorded ones. The transcripts choose 127.77.7.N,
which no other test binds, and a port below the ephemeral range. A lock serializes concurrent runs.
"""

import json
import pathlib
import socket
import subprocess

import server
from pyharness.addresses import bind_when_free
from pyharness.waiting import wait_for

SHARDS = 8  # keeps the archive small
METRICS_ADDRESS = "127.77.7.{}:7478"
SETTLE_S_MAX = 60
LOCK_S_MAX = 200
# An abstract socket has the same scope as the addresses (the network namespace) and is released when its process exits.
LOCK = "\0chasqui-released-cluster"


class Cluster:
    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self.nodes: dict[int, server.Server] = {}
        self._programs = programs
        self._folder = folder
        self._lock = socket.socket(socket.AF_UNIX)

    def start(self, numbers: list[int], more_config: str) -> None:
        """Launches all nodes before waiting, because a node is ready only when it reaches a majority."""
        if not self.nodes:
            bind_when_free(self._lock, LOCK, LOCK_S_MAX)
        for number in numbers:
            config = f'[node]\nshards = {SHARDS}\n[metrics]\nlisten = "{METRICS_ADDRESS.format(number)}"\n'
            config += "[cluster]\nnodes_per_process = 1\n"  # `cluster join` prints the number of core nodes
            node = server.Server(self._programs, self._folder, f"node{number}", config + more_config)
            self.nodes.setdefault(number, node).launch()
        for number in numbers:
            self.nodes[number].wait_until_listening()

    def stop(self, numbers: list[int]) -> None:
        for number in numbers:
            self.nodes[number].stop_cleanly()

    def kill(self, numbers: list[int]) -> None:
        for number in numbers:
            self.nodes[number].kill()

    def settle(self, numbers: list[int]) -> None:
        """Waits until each of these nodes has a complete replica of every shard and knows its leader."""
        expected = {"held_here": SHARDS, "incomplete": 0, "without_leader": 0, "moving": 0}
        statuses = {}

        def has_settled(number: int) -> bool:
            command = [self._programs / "chasqui", "cluster", "status", "--json", "--data-dir", self.nodes[number].data]
            status = statuses[number] = json.loads(subprocess.run(command, capture_output=True, check=False).stdout or "{}")
            return expected.items() <= status.items() and len(status["map_at"]) >= len(numbers)

        try:
            wait_for(f"the nodes {numbers} settle", lambda: all(map(has_settled, numbers)), SETTLE_S_MAX)
        except AssertionError as error:
            error.add_note(f"the latest statuses: {statuses}")
            raise

    def close(self) -> None:
        self.kill(list(self.nodes))
        self._lock.close()
