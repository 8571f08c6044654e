"""The CPU time and memory of a program, including all of its processes."""

import contextlib
import os
import pathlib
import time

MEMORY_FIELDS = ("RssAnon", "RssFile", "RssShmem")


def process_tree(pid: int) -> list[int]:
    pids = [pid]
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                pids += process_tree(int(child))
    return pids


def cpu_s(root: int) -> float:
    """Includes children that have exited, such as PostgreSQL's autovacuum workers."""
    total = 0.0
    for pid in process_tree(root):
        with contextlib.suppress(OSError):  # The process has just exited.
            exited_ticks = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]
            clock = ~pid << 3 | 2  # Python has no clock_getcpuclockid. Linux derives the clock's ID like this.
            total += time.clock_gettime(clock) + sum(map(int, exited_ticks)) / os.sysconf("SC_CLK_TCK")
    return total


def memory_mib(root: int) -> float:
    """Returns the resident memory. Processes share files and shared memory, so only the largest user of each counts."""
    sizes_kib: dict[str, list[int]] = {field: [] for field in MEMORY_FIELDS}
    for pid in process_tree(root):
        with contextlib.suppress(OSError):
            for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
                field, _, value = line.partition(":")
                if field in sizes_kib:
                    sizes_kib[field].append(int(value.split()[0]))
    return (sum(sizes_kib["RssAnon"]) + max(sizes_kib["RssFile"]) + max(sizes_kib["RssShmem"])) / 1024
