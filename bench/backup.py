#!/usr/bin/env python3
"""Measures backup and restore against `tar | zstd`, the size of the archive, and chat latency during a backup."""

import argparse
import concurrent.futures
import json
import os
import pathlib
import random
import shutil
import statistics
import string
import subprocess
import sys
import tempfile
import time

import media
from measured_server import BIN, Peak, Server
from media import MIB, run, say
from pyharness.waiting import wait_for

SENDERS = 32
WORDS = ["".join(random.Random(seed).choices(string.ascii_lowercase, k=2 + seed % 9)) for seed in range(20_000)]
TEXT = " ".join(random.Random(1).choices(WORDS, k=8_000_000))  # far longer than the window of a compressor


def size_of(folder: pathlib.Path) -> int:
    return int(subprocess.run(["du", "-sb", folder], capture_output=True, check=False).stdout.split()[0])


def cli(server: Server, sender: int, *arguments: str | pathlib.Path, text: str = "") -> None:
    home = server.folder / f"home{sender}"
    command = [BIN / "chasqui", "--home", home, "--server", f"http://127.0.0.1:{server.port()}", *arguments]
    subprocess.run(list(map(str, command)), input=text, text=True, stdout=subprocess.DEVNULL, check=True)


def send(server: Server, sender: int, text_bytes: int, file_bytes: int) -> None:
    """Texts of 1 kB from a vocabulary of 20,000 words, and incompressible files of 2 MiB."""
    starts = (random.randrange(len(TEXT) - 1_000) for _ in range(text_bytes // 1_000))
    cli(server, sender, "send", f"user{sender}", "-", text="".join(TEXT[start:start + 999] + "\n" for start in starts))
    for left in range(round(file_bytes / (2 * MIB)), 0, -10):
        files = (media.write_random(server.folder / f"{sender}-{number}.bin", 2 * MIB) for number in range(min(left, 10)))
        cli(server, sender, "send", f"user{sender}", "--unchanged", *(f"--file={file}" for file in files))


def measure(folder: pathlib.Path, script: str) -> tuple[float, float]:
    """The seconds until the result is on disk, and the peak resident memory in MiB."""
    os.sync()
    start = time.monotonic()
    env = os.environ | {"PATH": f"{BIN}:{os.environ['PATH']}"}
    command = ["time", "-f", "%M", "-o", "memory", "sh", "-c", script]
    subprocess.run(command, cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
    os.sync()
    return time.monotonic() - start, int((folder / "memory").read_text()) / 1024


def compare(job: str, ours: tuple[float, float], baseline: float) -> None:
    seconds, memory = ours
    say(f"  {job}: {seconds:.1f} s; tar and zstd: {baseline:.1f} s", f"{seconds / baseline:.2f} x", "at most 3", seconds <= 3 * baseline)
    say(f"  {job}: extra memory", f"{memory:.0f} MiB", "under 256", memory < 256)


def measure_archive(folder: pathlib.Path) -> None:
    server = Server(folder, f'[backup]\ndestination = "{folder}/backups"\narchive_interval_s = 1\nbytes_per_s = {1 << 32}')
    try:
        wait_for("a verified backup", lambda: any(folder.glob("backups/*/catalog/*.verified")), 600)
        time.sleep(5)
        for megabytes in (1, 10):
            before = size_of(folder / "backups")
            send(server, 0, megabytes * 1_000_000, 0)
            time.sleep(3)
            say(f"  archived for {megabytes} MB of new text", f"{(size_of(folder / 'backups') - before) / 1e6:.2f} MB")
    finally:
        server.stop()


def measure_size(folder: pathlib.Path, gigabytes: float, file_share: float) -> None:
    # The backup's flush can start a compaction, whose verification fills the block cache. That is not the backup's memory.
    server = Server(folder, f"storage.block_cache_bytes = {32 * MIB}")
    try:
        for sender in range(SENDERS):
            cli(server, sender, "register", f"user{sender}", "--password-file", "-", text=media.PASSWORD)
        share = gigabytes * 1e9 / SENDERS
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda sender: send(server, sender, int(share * (1 - file_share)), int(share * file_share)), range(SENDERS)))
        server.stop()
        server.launch()
        cli(server, 0, "devices")
        busy = 0.0
        while server.cpu_s() - busy > 0.1:  # until its compactions have ended
            busy = server.cpu_s()
            time.sleep(1)
        idle = server.memory_mib()
        with Peak(server) as peak:
            seconds, memory = measure(folder, "chasqui backup create --data-dir data --to backups")
    finally:
        server.stop()
    say(f"{gigabytes} GB, {file_share:.0%} in files: data directory", f"{size_of(folder / 'data') / 1e9:.2f} GB")
    compare("backup", (seconds, memory + max(0, peak.mib - idle)), measure(folder, "tar -c data | zstd -q -o data.tar.zst")[0])
    restore = measure(folder, "chasqui backup restore --from backups --data-dir restored")
    shutil.rmtree(folder / "restored")
    compare("restore", restore, measure(folder, "mkdir restored && zstd -dc data.tar.zst | tar -x -C restored")[0])
    measure_archive(folder)


def measure_latency() -> None:
    def p99(*flags: str) -> float:
        result = json.loads(run(BIN / "bench_latency", "--json", "--stored", "200000", "--messages", "10000", *flags))
        return float(result["accepted"]["p99_us"])

    runs = [(p99(), p99("--backup")) for _ in range(3)]
    alone, beside = (statistics.median(column) for column in zip(*runs, strict=True))
    say(f"p99 to accepted: {alone:.0f} us; during a backup: {beside:.0f} us", f"{beside / alone:.2f} x", "at most 2", beside <= 2 * alone)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gigabytes", type=float, nargs="*", default=[0.5, 5], help="sizes to measure (0.5 and 5)")
    parser.add_argument("--file-share", type=float, default=0.8, help="the share of the bytes that is in attachments (0.8)")
    parser.add_argument("--no-latency", action="store_true", help="skip the latency measurement")
    arguments = parser.parse_args()
    for gigabytes in arguments.gigabytes:
        with tempfile.TemporaryDirectory(prefix="chasqui-backup-") as folder:
            measure_size(pathlib.Path(folder), gigabytes, arguments.file_share)
    if not arguments.no_latency:
        measure_latency()
    sys.exit(1 if media.failed else 0)


if __name__ == "__main__":
    main()
