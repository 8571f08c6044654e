"""Runs programs. A background process is killed when this process exits, even if it exits through SIGKILL."""

import contextlib
import functools
import pathlib
import subprocess
import threading
from collections.abc import Iterable, Iterator
from typing import Any

COMMAND_S_MAX = 180

_starting = threading.Lock()


@functools.cache
def _watchdog() -> subprocess.Popen[bytes]:
    """Leads the process group of all background processes, and kills that group when its input closes.

    PR_SET_PDEATHSIG would not do: it fires when the starting thread exits, and it does not cover grandchildren. The
    watchdog ignores SIGHUP, which the kernel sends to an orphaned group that contains a paused process.
    """
    return subprocess.Popen(["/bin/sh", "-c", "trap '' HUP; read line; kill -KILL -$$"], stdin=subprocess.PIPE,
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0)


def spawn(command: Iterable[object], log: pathlib.Path | None = None, **options: Any) -> subprocess.Popen[bytes]:
    """Starts a background process, and appends its output to `log` if one is given. The options are those of Popen."""
    with _starting, contextlib.ExitStack() as files:
        output = files.enter_context(log.open("ab")) if log else None
        options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, **options}
        process = subprocess.Popen(list(map(str, command)), process_group=_watchdog().pid, **options)
    return process


@contextlib.contextmanager
def running(command: Iterable[object], log: pathlib.Path | None = None, **options: Any) -> Iterator[subprocess.Popen[bytes]]:
    """Starts a program like `spawn`, and kills it at the end of the block."""
    with spawn(command, log, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def run(*command: object, code: int | None = 0, text: str = "", seconds: float = COMMAND_S_MAX) -> subprocess.CompletedProcess[str]:
    """Runs a program with `text` as its input, and checks its exit code unless `code` is None."""
    words = list(map(str, command))
    # Without a session of its own, a client would prompt on the terminal that runs the tests.
    ran = subprocess.run(words, input=text, capture_output=True, text=True, errors="replace", timeout=seconds, start_new_session=True)
    assert code in (None, ran.returncode), f"{words} exited with {ran.returncode}, not {code}: {ran.stdout}{ran.stderr}"
    return ran


def log_tail(log: pathlib.Path) -> str:
    lines = log.read_text(errors="replace").splitlines()[-15:] if log.exists() else ["The program was not started."]
    return "\n".join([f"--- {log.name}", *lines])


def attach_logs(error: BaseException, folder: pathlib.Path) -> None:
    """Adds the end of each *.log file in `folder` to the error's traceback."""
    for log in sorted(folder.glob("*.log")):
        error.add_note(log_tail(log))
