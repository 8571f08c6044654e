#!/usr/bin/env python3
"""Measures a search for an absent word in 200 chats, and what ten continuous searchers do to the latency of sends."""

import argparse
import json
import multiprocessing
import os
import pathlib
import statistics
import sys
import tempfile
import time

import media
from measured_server import Server
from media import run, say
from pyharness import REPOSITORY
from pyharness.http_client import fetch
from pyharness.live_chat import LiveChat, provision

BIN = REPOSITORY / "build/release/bin"
CHATS = 200
SEARCHERS = 10


def search(server: Server, user: str) -> None:
    token, cursor = ".".join(user.split()[1:]), ""
    while True:
        status, body = fetch(server.address, "GET", f"/v1/search?q=xylophonist&cursor={cursor}", token=token)
        assert status == 200, f"the search has failed with {status}: {body}"
        page = json.loads(body)
        assert not page["items"], "the word is not absent"
        if not (cursor := page.get("next_cursor", "")):
            assert page["is_complete"], "the search is incomplete"
            return


def cost_of_search(server: Server, user: str) -> tuple[float, float]:
    """Returns the server's CPU time and the elapsed time, in seconds."""
    cpu_before, began = server.cpu_s(), time.monotonic()
    search(server, user)
    return server.cpu_s() - cpu_before, time.monotonic() - began


def restart_cold(server: Server) -> None:
    """Empties the block cache, and evicts the store's files from the page cache."""
    server.stop()
    os.sync()
    for path in filter(pathlib.Path.is_file, (server.folder / "data").rglob("*")):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    server.start()


def keep_searching(server: Server, user: str) -> None:
    os.nice(19)  # Real clients do not compete for the server's processors.
    while True:
        search(server, user)


def send_p99_ms(server: Server, users: list[str], searchers: int) -> float:
    # Threads would share the interpreter's lock with the sender, and so add to the latency that it measures.
    running = [multiprocessing.get_context("fork").Process(target=keep_searching, args=(server, users[0])) for _ in range(searchers)]
    try:
        for searcher in running:
            searcher.start()
        with LiveChat([server.address], users[1:], per_second=100) as chat:
            time.sleep(6)
        assert all(searcher.is_alive() for searcher in running), "a searcher has failed"
    finally:
        for searcher in filter(lambda one: one.is_alive(), running):
            searcher.kill()
            searcher.join()
    assert not chat.refusals, f"sends were refused: {chat.refusals[:3]}"
    return chat.p99_ms()


def measure(folder: pathlib.Path, messages: int, is_smallest: bool) -> None:
    server = Server(folder, programs=BIN)
    try:
        server.wait_until_listening()
        server.wait_until_ready()
        users = provision(server, CHATS + 1, "user")
        (folder / "users").write_text("".join(users))
        run(BIN / "bench_fill", "--server", f"http://{server.address}", "--users", folder / "users", "--messages", str(messages),
            "--conversations", str(CHATS), "--with-first-user")
        restart_cold(server)
        time.sleep(3)  # The start has work of its own.
        cold, *warm = (cost_of_search(server, users[0]) for _ in range(4))
        cpu_s, elapsed_s = (statistics.median(column) for column in zip(*warm, strict=True))
        must = "under 1 s of CPU" if is_smallest else ""
        say(f"an absent word in {messages:,} messages: CPU, elapsed", f"{cpu_s:.2f} s, {elapsed_s:.2f} s", must, not must or cpu_s < 1)
        say("  the same with a cold disk", f"{cold[0]:.2f} s, {cold[1]:.2f} s")
        if is_smallest:
            runs = [(send_p99_ms(server, users, 0), send_p99_ms(server, users, SEARCHERS)) for _ in range(5)]
            alone, beside = (statistics.median(column) for column in zip(*runs, strict=True))
            say(f"p99 of sends: {alone:.1f} ms; beside {SEARCHERS} searchers: {beside:.1f} ms", f"{beside / alone:.2f} x", "at most 2",
                beside <= 2 * alone)
    finally:
        server.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, nargs="+", default=[100_000, 1_000_000], help="sizes to measure (100000 and 1000000)")
    sizes = parser.parse_args().messages
    for messages in sizes:
        with tempfile.TemporaryDirectory(prefix="chasqui-search-") as folder:
            measure(pathlib.Path(folder), messages, messages == min(sizes))
    sys.exit(1 if media.failed else 0)


if __name__ == "__main__":
    main()
