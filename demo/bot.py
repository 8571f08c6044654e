"""The demo's bot. It receives messages by outgoing webhook and answers through the HTTP API (docs/using/bots.md)."""

import base64
import hmac
import http.server
import json
import re
import sched
import sys
from typing import Any

from server import DemoError, Server

HANDLE = "demo_bot"
DELAY_S = 30
DELAY_S_MAX = 3_600
DELAYED_ANSWERS_MAX = 100
ECHO_CHARACTERS_MAX = 1_000
BODY_BYTES_MAX = 1 << 20

HELP = f"""Hello! I repeat what you write, and I know three commands:
- *later* answers in {DELAY_S} seconds, and *later 60* in a minute. Use it to try push notifications.
- *format* shows how to format text.
- *help* shows this message."""

FORMATTING = """Type `*bold*` for *bold*, `_italic_` for _italic_ and `~strikethrough~` for ~strikethrough~.
> A quote starts with > and a space.
- A list item starts with a dash,
1. or with a number.
```
Three backticks surround a code block.
```"""


class WebhookHandler(http.server.BaseHTTPRequestHandler):
    server: "Bot"
    timeout = 5

    def do_POST(self) -> None:
        length = self.headers.get("Content-Length", "")
        body = self.rfile.read(min(int(length), BODY_BYTES_MAX)) if length.isdecimal() else b""
        signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode() + body
        signature = b"v1," + base64.b64encode(hmac.digest(self.server.secret, signed, "sha256"))
        is_authentic = hmac.compare_digest(signature, self.headers.get("webhook-signature", "").encode())
        if is_authentic:
            self.server.receive(json.loads(body)["data"])
        self.send_response_only(204 if is_authentic else 401)
        self.end_headers()


class Bot(http.server.HTTPServer):
    timeout = 0.25  # How often run() checks for due answers and for the server's exit.

    def __init__(self, chasquid: Server) -> None:
        super().__init__(("127.0.0.1", 0), WebhookHandler)
        self.origin = f"http://127.0.0.1:{self.server_port}"
        self.chasquid = chasquid
        self.token = ""
        self.secret = b""
        self.delayed = sched.scheduler()

    def subscribe(self, token: str) -> None:
        self.token = token
        self.secret = base64.b64decode(self.chasquid.admin("bot", "set-webhook", HANDLE, self.origin).removeprefix("whsec_"))

    def run(self) -> None:
        """Returns when the server has exited."""
        while self.chasquid.pid():
            self.handle_request()
            self.delayed.run(blocking=False)

    def receive(self, event: dict[str, Any]) -> None:
        if event["type"] != "message" or event["is_erased"] or event["sender"].get("is_bot"):
            return
        text = event.get("text", "").replace(f"@{HANDLE}", "").strip()
        command = text.lower().strip("*/.!?")
        if later := re.fullmatch(r"later(?:\s+(\S+))?", command):
            answer = self.schedule(event, later[1] or str(DELAY_S))
        elif command in ("help", "hello", "hi"):
            answer = HELP
        elif command == "format":
            answer = FORMATTING
        else:
            answer = f"You wrote:\n{text[:ECHO_CHARACTERS_MAX]}" if text else "Thanks, it has arrived."
        self.reply(event, "immediate", answer)

    def schedule(self, event: dict[str, Any], seconds: str) -> str:
        """Schedules a delayed answer, and returns the immediate one."""
        number = re.fullmatch(r"(\d{1,9})s?", seconds)
        delay_s = int(number[1]) if number else 0
        if not 1 <= delay_s <= DELAY_S_MAX:
            return f"I can wait from 1 to {DELAY_S_MAX} seconds. Try *later 60*."
        if len(self.delayed.queue) >= DELAYED_ANSWERS_MAX:
            return f"{DELAYED_ANSWERS_MAX} answers are already waiting. Try again when one has arrived."
        self.delayed.enter(delay_s, 0, self.reply, (event, "delayed", "⏰ Here is your delayed answer."))
        return f"I will answer in {delay_s} s. Turn on notifications in Settings, then close this tab and leave the browser running."

    def reply(self, event: dict[str, Any], kind: str, text: str) -> None:
        conversation, seq = event["conversation"], event["seq"]
        try:
            self.chasquid.call(self.token, "POST", f"/v1/conversations/{conversation}/read", {"seq": seq})
            self.chasquid.call(self.token, "POST", "/v1/messages", {"to": conversation, "text": text}, key=f"{kind}-{seq}")
        except (DemoError, OSError) as error:
            print(f"cannot answer message {seq} of {conversation}: {error}", file=sys.stderr)
