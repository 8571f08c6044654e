"""A client of the fault-injecting proxy in tests/harness/proxy, which needs Node.js."""

import collections
import concurrent.futures
import contextlib
import json
import subprocess
import threading
from collections.abc import Callable
from typing import Any, Self

from . import REPOSITORY
from .processes import spawn

CALL_S_MAX = 60

# Maps a request's method and URL to the status and body of an injected response, or to None to forward the request.
Inject = Callable[[str, str], tuple[int, str] | None]


class Proxy:
    """Forwards connections from `address` to `target`, both HOST:PORT, until the end of a `with` block.

    With `reset_every_bytes`, the proxy resets all connections whenever that many bytes have passed. With `http`, it
    calls `inject` for each request on a background thread, and appends the requests that it forwards to `forwarded`.
    """

    def __init__(self, target: str, http: bool = False, reset_every_bytes: int = 0) -> None:
        self.inject: Inject = lambda method, url: None
        self.forwarded: list[tuple[str, str]] = []
        self._pending: collections.deque[concurrent.futures.Future[Any]] = collections.deque()  # in the order of the calls
        self._sending = threading.Lock()
        self._process = spawn(["node", REPOSITORY / "tests/harness/proxy/main.mjs"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()
        options = {"http": http, "resetEveryBytes": reset_every_bytes}
        port = self._call("open", target=target, **{name: value for name, value in options.items() if value})["port"]
        self.address = f"127.0.0.1:{port}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._reader.join()
        with contextlib.suppress(BrokenPipeError):
            self._process.communicate()

    def set_faults(self, **faults: object) -> None:
        """Replaces the faults of both directions. tests/harness/proxy/faults.mjs lists them."""
        self._call("set", proxy=0, direction="both", faults=faults)

    def reset(self) -> None:
        """Resets all open connections."""
        self._call("reset", proxy=0)

    def counts(self) -> dict[str, int]:
        """Returns the proxy's counters, including `bytes` and `resets`."""
        return dict(self._call("counts"))

    def _call(self, call: str, **arguments: object) -> Any:
        response = self._send(call, **arguments).result(CALL_S_MAX)
        assert "error" not in response, f"the proxy call {call} {arguments} failed: {response['error']}"
        return response

    def _send(self, call: str, **arguments: object) -> concurrent.futures.Future[Any]:
        assert self._process.stdin
        response: concurrent.futures.Future[Any] = concurrent.futures.Future()
        with self._sending, contextlib.suppress(BrokenPipeError):  # The reader reports that the proxy has exited.
            self._pending.append(response)
            self._process.stdin.write(json.dumps({"call": call, **arguments}).encode() + b"\n")
            self._process.stdin.flush()
        return response

    def _read(self) -> None:
        assert self._process.stdout
        for message in map(json.loads, self._process.stdout):
            if "event" not in message:
                self._pending.popleft().set_result(message)
            elif injected := self.inject(message["method"], message["url"]):
                self._send("decide", id=message["id"], status=injected[0], body=injected[1])
            else:
                self.forwarded.append((message["method"], message["url"]))
                self._send("decide", id=message["id"])
        while self._pending:
            self._pending.popleft().set_result({"error": "the proxy has exited: see its output above"})
