"""Runs the commands and servers of the comparison. Nothing that is started here outlives this process."""

import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator, Sequence
from typing import Any

from pyharness.processes import log_tail, running
from pyharness.waiting import wait_for

Figures = dict[str, Any]

STOP_S_MAX = 20


class Failure(Exception):
    """The measurement cannot continue. The message is meant for the user."""


def find_program(name: str) -> str | None:
    return shutil.which(name, path=f"{os.environ.get('PATH', os.defpath)}:/usr/sbin")


def output_of(command: Sequence[object], text: str = "", **options: Any) -> str:
    """Runs a program with `text` as its input. Its stderr goes to the user. The options are those of Popen."""
    with running(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options) as process:
        output, _ = process.communicate(text.encode())
    if process.returncode != 0:
        raise Failure(f"`{' '.join(map(str, command))}` exited with {process.returncode}")
    return output.decode()


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def serving(command: Sequence[object], port: int, log: pathlib.Path, stop: signal.Signals = signal.SIGKILL,
            **options: Any) -> Iterator[int]:
    """Starts a server, waits until it listens on `port`, and yields its process ID. A failure gets the end of its log."""
    with running(command, log, cwd=log.parent, **options) as process:
        try:
            wait_for(f"{command[0]} listens on port {port}", lambda: process.poll() is not None or is_listening(port))
            if process.poll() is not None:
                raise Failure(f"{command[0]} exited with {process.returncode} while starting")
            yield process.pid
        except (Failure, AssertionError) as failure:  # `wait_for` raises the latter.
            raise Failure(f"{failure}\n{log_tail(log)}") from None
        finally:
            process.send_signal(stop)
            with contextlib.suppress(subprocess.TimeoutExpired):  # `running` then kills the process.
                process.wait(STOP_S_MAX)
