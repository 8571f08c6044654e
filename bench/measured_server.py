"""The server of the Python benchmarks, and measurements of a process's CPU time and memory."""

import contextlib
import pathlib
import threading

import pyharness.server
from pyharness import REPOSITORY

BIN = REPOSITORY / "build/package/bin"
# Dotted keys, so that a benchmark can add more keys to the same tables.
SETTINGS = 'storage.ballast_bytes_max = 0\nlimits.profile = "bench"\n'


def cpu_s(pid: int) -> float:
    """Includes the children. The scheduler's nanoseconds cover short work that clock ticks miss, such as sending a cached file."""
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    tasks = (task for one in (pid, *children) for task in pathlib.Path(f"/proc/{one}/task").iterdir())
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


class Server(pyharness.server.Server):
    """A server without rate limits, whose data directory is FOLDER/data. The constructor launches it."""

    def __init__(self, folder: pathlib.Path, config: str = "", programs: pathlib.Path = BIN) -> None:
        folder.mkdir(exist_ok=True)
        super().__init__(programs, folder / "data", f"{SETTINGS}{config}\n")
        self.folder = folder
        self.launch()

    def port(self) -> int:
        self.wait_until_listening()
        return int(self.address.rpartition(":")[2])

    def provision(self, count: int, prefix: str) -> list[list[str]]:
        """Creates accounts, and returns the handle, user ID, device ID and secret of each."""
        lines = self.admin_lines(f"provision {count} {prefix}", count)
        errors = [line for line in lines if line.startswith("error ")]
        assert len(lines) == count and not errors, f"only {len(lines) - len(errors)} of {count} accounts were created: {errors[:3]}"
        return [line.split() for line in lines]

    def cpu_s(self) -> float:
        return cpu_s(self.process.pid)

    def memory_mib(self) -> float:
        """Returns the resident memory without the page cache, or 0 while the server is not running."""
        with contextlib.suppress(OSError):
            for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
                if line.startswith("RssAnon"):
                    return int(line.split()[1]) / 1024
        return 0


class Peak:
    """Samples a server's memory during a `with` block, and keeps the maximum in `mib`."""

    def __init__(self, server: Server) -> None:
        self.mib = 0.0
        self._server = server
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._sample)

    def _sample(self) -> None:
        while not self._is_over.wait(0.05):
            self.mib = max(self.mib, self._server.memory_mib())

    def __enter__(self) -> "Peak":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()
