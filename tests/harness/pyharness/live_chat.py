"""People who keep chatting while a test or a benchmark does something else."""

import contextlib
import http.client
import itertools
import json
import random
import threading
import time
from collections.abc import Sequence
from typing import Self

from .server import Server


def provision(server: Server, count: int, prefix: str) -> list[str]:
    """Creates users, and returns a line for each with the handle, the user ID, the device ID and the secret."""
    lines = server.admin_lines(f"provision {count} {prefix}", count)
    assert len(lines) == count and not any(line.startswith("error ") for line in lines), f"provisioning failed: {lines[-1:]}"
    return lines


def post_message(connection: http.client.HTTPConnection, sender: str, recipient: str, text: str) -> int:
    """Takes lines of `provision`. Returns the HTTP status, or 0 if there is no response."""
    token = ".".join(sender.split()[1:])
    body = json.dumps({"to": recipient.split()[0], "text": text})
    try:
        connection.request("POST", "/v1/messages", body, {"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        response.read()
        return response.status
    except (OSError, http.client.HTTPException):
        connection.close()
        return 0


class LiveChat:
    """During a `with` block, random users write to the next user, through the given HOST:PORT in turn.

    A message's latency counts from the time at which it was due, so a stall delays all that it holds up.
    """

    def __init__(self, addresses: Sequence[str], users: Sequence[str], per_second: float = 25, text_bytes: int = 100) -> None:
        self.latencies_s: list[float] = []
        self.refusals: list[int] = []  # their HTTP statuses
        self._addresses, self._users, self._pause_s, self._text_bytes = addresses, users, 1 / per_second, text_bytes
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()

    def p99_ms(self) -> float:
        return 1000 * sorted(self.latencies_s)[len(self.latencies_s) * 99 // 100]

    def _run(self) -> None:
        dice, due = random.Random(1), time.monotonic()
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(contextlib.closing(http.client.HTTPConnection(one, timeout=60))) for one in self._addresses]
            for connection in itertools.cycle(connections):
                sender = dice.randrange(len(self._users))
                text = dice.randbytes(self._text_bytes // 2).hex()
                status = post_message(connection, self._users[sender], self._users[(sender + 1) % len(self._users)], text)
                if status == 201:
                    self.latencies_s.append(time.monotonic() - due)
                else:
                    self.refusals.append(status)
                due += self._pause_s
                if self._is_over.wait(max(0.0, due - time.monotonic())):
                    return
