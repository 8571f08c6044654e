"""The other end of the server's outgoing requests: a webhook, a push service and a web page.

A store keeps the URLs of its webhooks and push subscriptions, so every run must use the recorded address. No other test binds
it, and concurrent runs wait for each other.
"""

import base64
import collections
import hmac
import http.server
import json
import queue
import socket
import threading

from pyharness.addresses import bind_when_free

ADDRESS = ("127.77.9.1", 7479)
BIND_S_MAX = 200
REQUEST_S_MAX = 30
PAGE = b'<html><head><title>Tide table</title><meta name="description" content="High water at noon"></head></html>'

Request = tuple[dict[str, str], bytes]  # the headers, with lower-case names, and the body


class Receiver(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        self.status = 204  # of responses to POST
        self.accepted: dict[str, queue.Queue[Request]] = collections.defaultdict(queue.Queue)  # by path
        self.lock = threading.Lock()  # protects `accepted`
        self._event_ids: set[str] = set()
        super().__init__(ADDRESS, _Handler)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def server_bind(self) -> None:
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        bind_when_free(self.socket, ADDRESS, BIND_S_MAX)

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def answer(self, action: str, *arguments: str) -> list[str]:
        if action == "respond":
            self.status = int(arguments[0])
            return []
        try:
            return {"webhook": self._webhook, "push": self._push}[action](*arguments)
        except queue.Empty:
            return [f"no request within {REQUEST_S_MAX} s"]

    def _webhook(self, path: str, secret: str) -> list[str]:
        """Returns the next event that is not a duplicate, after checking its Standard Webhooks signature."""
        headers, body = self._next(path)
        while headers["webhook-id"] in self._event_ids:
            headers, body = self._next(path)
        self._event_ids.add(headers["webhook-id"])
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        signature = base64.b64encode(hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), signed, "sha256"))
        is_valid = f"v1,{signature.decode()}" in headers["webhook-signature"].split()
        return ["valid signature" if is_valid else "wrong signature", body.decode()]

    def _push(self, path: str) -> list[str]:
        """Describes the next push, without decrypting it."""
        headers, _ = self._next(path)
        return [json.dumps({"encoding": headers["content-encoding"], "key": headers["authorization"].partition("k=")[2]})]

    def _next(self, path: str) -> Request:
        with self.lock:
            requests = self.accepted[path]
        return requests.get(timeout=REQUEST_S_MAX)


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Receiver

    def do_GET(self) -> None:
        self._respond(200, PAGE)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status = self.server.status
        self._respond(status, b"")
        if status < 300:
            with self.server.lock:
                self.server.accepted[self.path].put(({name.lower(): value for name, value in self.headers.items()}, body))

    def log_message(self, *_: object) -> None:
        pass

    def _respond(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
