"""Creates the demo's fictional accounts and conversations."""

import base64
import dataclasses
import json
import secrets
from typing import Any

import bot
from landscape import landscape
from server import Server

VISITOR = "demo"


@dataclasses.dataclass
class Account:
    server: Server
    handle: str
    token: str = ""

    def cli(self, *arguments: object, stdin: bytes = b"") -> str:
        return self.server.cli("--home", self.server.home(self.handle), "--server", self.server.url, *arguments, stdin=stdin)

    def call(self, method: str, path: str, **body: object) -> Any:
        return self.server.call(self.token, method, f"/v1/{path}", body)

    def send(self, to: str, text: str, **extras: object) -> int:
        return int(self.call("POST", "messages", to=to, text=text, **extras)["seq"])

    def send_by_cli(self, *arguments: object, stdin: bytes = b"") -> int:
        return int(json.loads(self.cli("--json", *arguments, stdin=stdin))["seq"])

    def send_file(self, to: str, name: str, content: bytes, caption: str) -> int:
        return self.send_by_cli("send", to, "--file", "-", "--name", name, caption, stdin=content)

    def react(self, chat: str, seq: int, emoji: str) -> int:
        return int(self.call("PUT", f"conversations/{chat}/messages/{seq}/reaction", text=emoji)["seq"])

    def read(self, chat: str, seq: int) -> None:
        self.call("POST", f"conversations/{chat}/read", seq=seq)

    def star(self, chat: str, seq: int) -> None:
        self.call("PUT", f"conversations/{chat}/messages/{seq}/star")

    def organize(self, chat: str, **settings: bool) -> None:
        self.call("PATCH", f"conversations/{chat}/settings", **settings)

    def create_group(self, title: str, *members: "Account") -> str:
        handles = [member.handle for member in members]
        return str(self.call("POST", "groups", title=title, description="A sample group.", members=handles)["conversation"])


def register(server: Server, handle: str, name: str) -> Account:
    account = Account(server, handle)
    account.cli("register", handle, "--password-file", server.password_file, "--invitation", server.admin("invitation", "create"))
    account.token = account.cli("token")
    account.call("PATCH", "me", name=name)
    return account


def create_archived_group(you: Account, carla: Account) -> None:
    group = carla.create_group("Moving day", you)
    you.send(group, "The last box is upstairs.")
    you.read(group, carla.send(group, "Thank you! The pizza is on me 🍕"))
    you.organize(group, is_archived=True)


def create_muted_group(you: Account, beto: Account, carla: Account) -> None:
    group = beto.create_group("Neighbours", you, carla)
    beto.send(group, "Does anyone have a ladder?")
    carla.send(group, "Mine is in the shed.")
    beto.send(group, "Found it, thanks!")
    you.organize(group, is_muted=True, allows_mentions=True)


def create_direct_chats(you: Account, ana: Account, beto: Account, carla: Account) -> None:
    you.send(carla.handle, "Where shall we have lunch?")
    you.read(carla.handle, carla.send_by_cli("location", you.handle, "-13.5167", "-71.9788", "Plaza de Armas"))
    carla.read(you.handle, you.send(carla.handle, "On my way 🚲"))

    you.send(beto.handle, "How do I send a file from a script?")
    command = beto.send(you.handle, "Pass `--file`:\n```\nchasqui send demo --file budget.csv\n```")
    you.read(beto.handle, beto.send_file(you.handle, "budget.csv", b"item,cost\nbus,40\nlunch,25\n", "Here is the budget."))
    you.star(beto.handle, command)

    question = you.send(ana.handle, "What should I pack?")
    ana.send(you.handle, "Not much:\n- Water\n- A _warm_ jacket\n- Sunscreen\n> It can be cold at the pass.", reply_to=question)
    ana.send_file(you.handle, "pass.png", landscape(720, 480, variant=2), "This is the pass.")


def create_pinned_group(you: Account, ana: Account, beto: Account, carla: Account) -> None:
    group = you.create_group("Weekend hike", ana, beto, carla)
    poll = carla.send_by_cli("poll", group, "Which day suits you?", "Saturday", "Sunday")
    for voter, option in ((ana, 1), (beto, 1), (carla, 2)):
        voter.cli("vote", group, poll, option)

    # The preview is part of the message, so nothing is fetched.
    url = "https://example.org/condor-trail"
    image = base64.b64encode(landscape(320, 168, variant=5)).decode()
    preview = {"url": url, "title": "The Condor Trail", "description": "A sample page: 12 km and three lakes.", "image": image}
    beto.send(group, f"How about this one? {url}", link_preview=preview)
    picture = ana.send_file(group, "sunrise.png", landscape(960, 576), "The view from the top")
    for account, emoji in ((you, "😍"), (beto, "😍"), (carla, "🌄")):
        account.react(group, picture, emoji)
    you.send(group, "That is worth the climb. I'm in!", reply_to=picture)
    plan = carla.send(group, "*Saturday* it is. The bus leaves at ~7:00~ 6:30.")
    beto.send(group, f"@{you.handle} can you bring the _good_ coffee?")
    last = beto.react(group, you.send(group, "Already packed ☕"), "🙌")
    for account in (you, ana, beto, carla):
        account.read(group, last)
    you.star(group, plan)
    you.organize(group, is_pinned=True)


def create_bot(server: Server, you: Account) -> Account:
    server.admin("bot", "create", bot.HANDLE, "--name", "Demo bot")
    token = server.admin("bot", "token", bot.HANDLE, "--scope", "messages:read", "--scope", "messages:write")
    account = Account(server, bot.HANDLE, token)
    you.cli("accept", bot.HANDLE)
    account.send(you.handle, bot.HELP)
    return account


def create(server: Server) -> str:
    """Fills an empty server, and returns the bot's token."""
    server.password_file.write_text("-".join(secrets.token_hex(2) for _ in range(4)))
    you = register(server, VISITOR, "Demo user")
    server.admin("user", "promote", VISITOR)
    ana, beto, carla = (register(server, f"sample_{name.lower()}", name) for name in ("Ana", "Beto", "Carla"))
    create_archived_group(you, carla)
    create_muted_group(you, beto, carla)
    create_direct_chats(you, ana, beto, carla)
    create_pinned_group(you, ana, beto, carla)
    return create_bot(server, you).token
