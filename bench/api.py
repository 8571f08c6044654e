#!/usr/bin/env python3
"""Measures the CPU time of an HTTP send against a WebSocket send, the time of a page of the user list, and long polls.

Exits with 1 if a ratio exceeds its target.
"""

import argparse
import contextlib
import functools
import json
import os
import pathlib
import statistics
import sys
import tempfile
import time
import uuid
from collections.abc import Callable, Iterator

import api_polls
import media
from api_clients import Http, User, WebSocket
from measured_server import BIN, Server
from media import run, say

TEXT = "x" * 100
PAGE_SIZE = 50
PAGE_SAMPLES = 100
PROVISION_BATCH = 100_000


def provision(server: Server, count: int, prefix: str) -> list[User]:
    return [User(*fields) for fields in server.provision(count, prefix)]


@contextlib.contextmanager
def running_server(config: str = "") -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="chasqui-api-") as folder:
        server = Server(pathlib.Path(folder), config)
        try:
            server.wait_until_ready()
            yield server
        finally:
            server.stop()


def open_conversation(server: Server, prefix: str) -> tuple[User, User, bytes]:
    """Returns a sender, an offline recipient who has accepted the sender, and the ID of their conversation."""
    sender, recipient = provision(server, 2, prefix)
    accepted = Http(server.port(), recipient).request("POST", "/v1/messages", {"to": sender.handle, "text": TEXT})
    return sender, recipient, bytes.fromhex(json.loads(accepted)["conversation"])


def websocket_sender(server: Server, prefix: str) -> Callable[[], object]:
    sender, _, conversation = open_conversation(server, prefix)
    return functools.partial(WebSocket(server.port(), sender, conversation).send, TEXT)


def http_sender(server: Server, prefix: str, has_key: bool = False) -> Callable[[], object]:
    sender, recipient, _ = open_conversation(server, prefix)
    client = Http(server.port(), sender)
    return lambda: client.request("POST", "/v1/messages", {"to": recipient.handle, "text": TEXT}, str(uuid.uuid4()) if has_key else "")


def cpu_us_per_send(server: Server, send: Callable[[], object], count: int) -> float:
    for _ in range(count // 10):
        send()
    before = server.cpu_s()
    for _ in range(count):
        send()
    return (server.cpu_s() - before) / count * 1e6


def measure_sends(count: int, rounds: int) -> None:
    """The kinds alternate, with one send in flight. Each round has new users, so that no kind keeps a lucky shard placement."""
    kinds: dict[str, Callable[[Server, str], Callable[[], object]]] = {
        "WebSocket": websocket_sender,
        "HTTP": http_sender,
        "HTTP with Idempotency-Key": functools.partial(http_sender, has_key=True),
    }
    samples: dict[str, list[float]] = {name: [] for name in kinds}
    with running_server() as server:
        for _ in range(rounds):
            for name, connect in kinds.items():
                samples[name].append(cpu_us_per_send(server, connect(server, f"user{os.urandom(4).hex()}"), count))
    baseline = samples.pop("WebSocket")
    print(f"Server CPU per send, median of {rounds} rounds of {count:,} sends")
    say(f"  WebSocket: {statistics.median(baseline):.0f} us", "1.00 x")
    for name, costs in samples.items():
        ratios = [cost / base for cost, base in zip(costs, baseline, strict=True)]
        ratio = statistics.median(ratios)
        label = f"  {name}: {statistics.median(costs):.0f} us ({min(ratios):.2f} to {max(ratios):.2f} x)"
        say(label, f"{ratio:.2f} x", "at most 2", ratio <= 2)


def prepare_list(server: Server, accounts: int) -> tuple[User, dict[str, str]]:
    """Creates the accounts. Returns an administrator, and the query of each page to measure."""
    for start in range(0, accounts, PROVISION_BATCH):
        provision(server, min(PROVISION_BATCH, accounts - start), f"user{start // PROVISION_BATCH}_")
    [administrator] = provision(server, 1, "admin")
    run(BIN / "chasqui", "admin", "user", "promote", administrator.handle, "--yes", "--data-dir", server.data)
    client = Http(server.port(), administrator)
    middle = ""
    for _ in range(accounts // 2 // 200):
        middle = "&cursor=" + json.loads(client.request("GET", f"/v1/admin/users?limit=200{middle}"))["next_cursor"]
    return administrator, {"first page": "", "middle page": middle, "search": "&q=user0_1"}


def page_ms(client: Http, query: str) -> float:
    start = time.perf_counter()
    page = client.request("GET", f"/v1/admin/users?limit={PAGE_SIZE}{query}")
    elapsed = time.perf_counter() - start
    if (size := len(json.loads(page)["items"])) != PAGE_SIZE:
        sys.exit(f"api: the page '{query}' has {size} of {PAGE_SIZE} users, so its time is not comparable: pass larger --accounts")
    return elapsed * 1000


def measure_list(small: int, large: int) -> None:
    """Requests alternate between two servers, so that other load on the machine affects both sizes alike."""
    with running_server() as large_server, running_server() as small_server:
        large_admin, large_queries = prepare_list(large_server, large)
        small_admin, small_queries = prepare_list(small_server, small)
        lists = [(Http(large_server.port(), large_admin), large_queries), (Http(small_server.port(), small_admin), small_queries)]
        print(f"A page of {PAGE_SIZE} users among {small:,} and {large:,} accounts, median of {PAGE_SAMPLES} requests")
        for name in large_queries:
            samples = [[page_ms(client, queries[name]) for client, queries in lists] for _ in range(PAGE_SAMPLES)]
            large_ms, small_ms = (statistics.median(column) for column in zip(*samples, strict=True))
            ratio = large_ms / small_ms
            say(f"  {name}: {small_ms:.1f} ms and {large_ms:.1f} ms", f"{ratio:.2f} x", "at most 1.5", ratio <= 1.5)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=["sends", "list", "polls"], help="run only one of the measurements")
    parser.add_argument("--sends", type=int, default=2_000, help="sends of each kind per round (2000)")
    parser.add_argument("--rounds", type=int, default=9, help="rounds of sends (9)")
    parser.add_argument("--accounts", type=int, nargs=2, default=[100_000, 1_000_000], metavar=("SMALL", "LARGE"),
                        help="the two sizes of the user list (100000 and 1000000)")
    parser.add_argument("--polls", type=int, default=1_000, help="idle long polls (1000)")
    arguments = parser.parse_args()
    if (smallest := min(arguments.sends, arguments.rounds, arguments.polls, *arguments.accounts)) < 1:
        parser.error(f"invalid count {smallest}: pass 1 or more")
    if arguments.only in (None, "sends"):
        measure_sends(arguments.sends, arguments.rounds)
    if arguments.only in (None, "list"):
        measure_list(*arguments.accounts)
    if arguments.only in (None, "polls"):
        with running_server() as server:
            api_polls.measure_latency(server)
        with running_server() as server:
            api_polls.measure_idle(server, arguments.polls)
    sys.exit(1 if media.failed else 0)


if __name__ == "__main__":
    main()
