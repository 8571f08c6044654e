"""The measurements of long polls for api.py."""

import json
import resource
import selectors
import statistics
import sys
import time
import uuid
from typing import Any

from api_clients import Http, User, WebSocket
from measured_server import Server
from media import say

WAIT_S = 50  # as docs/using/bots.md recommends
PAIRS = 9
SAMPLES_PER_PAIR = 30
PAUSE_S = 0.05  # lets the previous message's index update and confirmation commit


def administer(server: Server, path: str, body: object) -> Any:
    response = server.admin(f"api POST /v1/admin/{path} {json.dumps(body)}")
    if response.get("status") != 201:
        sys.exit(f"api: POST /v1/admin/{path} failed: {response}")
    return response["body"]


def new_bot(server: Server, handle: str) -> User:
    administer(server, "bots", {"handle": handle})
    token = administer(server, f"bots/{handle}/tokens", {"scopes": ["messages:read", "messages:write"]})["token"]
    return User(handle, *token.split("."))


def begin_poll(client: Http, cursor: str = "", wait_s: int = WAIT_S) -> None:
    client.write("GET", f"/v1/events?wait_s={wait_s}&cursor={cursor}", {})


def measure_idle(server: Server, count: int) -> None:
    """The first polls end at different times, as those of independent bots do. Each is then renewed once while the CPU is measured."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    bots = [new_bot(server, f"idle{i}") for i in range(count)]
    with selectors.DefaultSelector() as selector:
        for i, bot in enumerate(bots):
            client = Http(server.port(), bot)
            time.sleep(1 / 200)  # spreads the ends within a second
            begin_poll(client, wait_s=1 + i % WAIT_S)
            selector.register(client.socket, selectors.EVENT_READ, client)
            renew_polls(selector, 0)
        renew_polls(selector, 2)
        start, before = time.monotonic(), server.cpu_s()
        renewed = renew_polls(selector, WAIT_S)
        percent = (server.cpu_s() - before) / (time.monotonic() - start) * 100
    print(f"Server CPU with {count:,} idle long polls of {WAIT_S} s")
    say(f"  {renewed:,} renewals in {WAIT_S} s", f"{percent:.2f} % of a core", "at most 1", percent <= 1)


def renew_polls(selector: selectors.BaseSelector, seconds: float) -> int:
    """Polls again on each connection that gets its response within that time. Returns their number."""
    end = time.monotonic() + seconds
    renewed = 0
    while ready := selector.select(end - time.monotonic()):
        for key, _ in ready:
            begin_poll(key.data, json.loads(key.data.read())["next_cursor"])
            renewed += 1
    return renewed


def arrival_ms(sender: Http, to: User, receiver: Http | WebSocket, text: str) -> float:
    """Returns the time from writing a send until the receiver's socket is readable, which leaves out the parsing on both sides."""
    body = json.dumps({"to": to.handle, "text": text})
    time.sleep(PAUSE_S)
    with selectors.DefaultSelector() as selector:
        selector.register(receiver.socket, selectors.EVENT_READ)
        if isinstance(receiver, WebSocket) and selector.select(0):
            receiver.socket.recv(1 << 20)  # whole frames about earlier messages
        start = time.perf_counter()
        sender.write("POST", "/v1/messages", {"Content-Length": str(len(body))}, body)
        if not selector.select(10):
            sys.exit(f"api: a message did not reach {to.handle} within 10 s")
        elapsed = time.perf_counter() - start
    sender.read()
    return elapsed * 1000


def measure_latency(server: Server) -> None:
    """Sends alternate between a session and a bot. Each pair is new, so that neither kind keeps a lucky shard placement."""
    sessions: list[float] = []
    polls: list[float] = []
    for pair in range(PAIRS):
        writer, person = (User(*fields) for fields in server.provision(2, f"pair{pair}_"))
        bot = new_bot(server, f"bot{pair}")
        sender, poller = Http(server.port(), writer), Http(server.port(), bot)
        for client in (Http(server.port(), person), poller):  # both have accepted the writer
            client.request("POST", "/v1/messages", {"to": writer.handle, "text": "hello"})
        session = WebSocket(server.port(), person, b"")
        cursor = ""
        for _ in range(SAMPLES_PER_PAIR):
            text = str(uuid.uuid4())
            begin_poll(poller, cursor)
            sessions.append(arrival_ms(sender, person, session, text))
            session.read_until(text)
            polls.append(arrival_ms(sender, bot, poller, text))
            page = json.loads(poller.read())
            if [item["data"]["text"] for item in page["items"]] != [text]:
                sys.exit(f"api: a poll returned {page} instead of the message {text}")
            cursor = page["next_cursor"]
    session_ms, poll_ms = statistics.median(sessions), statistics.median(polls)
    print(f"Time from an HTTP send to its arrival, median of {len(polls)} messages")
    say(f"  WebSocket: {session_ms:.2f} ms", "1.00 x")
    say(f"  Waiting poll: {poll_ms:.2f} ms", f"{poll_ms / session_ms:.2f} x", "at most 2", poll_ms <= 2 * session_ms)
