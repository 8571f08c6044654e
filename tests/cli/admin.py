#!/usr/bin/env python3
"""Tests of `chasqui admin`."""

import csv
import io
import json
import pathlib
import re
import shlex
import subprocess

from organization import Organization, organization
from pyharness import REPOSITORY
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def wait_for_handles(site: Organization, expected: list[str], *command: str) -> None:
    wait_for(f"{command} lists {expected}", lambda: [user["handle"] for user in site.admin_objects(*command)] == expected)


@scenario
def users(site: Organization) -> None:
    site.open("beto")
    assert "PERMISSION_DENIED" in site.cli("beto", "admin", "user", "list", code=1).stderr
    site.as_operator("user", "promote", " @beto\n")
    wait_for_handles(site, ["ana", "beto"], "user", "list", "--filter", "admins")
    [beto] = site.objects("beto", "admin", "user", "show", "beto")
    site.as_admin("user", "demote", f"id:{beto['id']}")
    assert re.search(r"Role: +user\n(.*\n)+1 .*chasqui on", site.as_admin("user", "show", "beto").stdout)
    wait_for_handles(site, ["beto"], "user", "find", "be")
    assert "NOT_FOUND" in site.as_admin("user", "show", "nobody", code=1).stderr
    assert "oidc" in site.as_admin("user", "link-sso", "beto", "7f3a91", "--yes", code=1).stderr
    assert "No single sign-on" in site.cli("beto", "sso").stdout
    site.as_admin("user", "set-name", "beto", "Alberto Ruiz")
    assert site.objects("ana", "admin", "user", "show", "beto")[0]["name"] == "Alberto Ruiz"
    assert "not a bot" in site.as_admin("user", "assign-scim", "beto", "ana", "7f3a91", "--yes", code=1).stderr

    assert "--yes" in site.as_admin("user", "suspend", "beto", text="y\n", code=2).stderr
    site.on_terminal("ana", "admin", "user", "delete", "beto", prompt="[y/N]", answer=lambda _: "", code=1)
    site.as_operator("user", "delete", "beto/devices/1", "--yes", code=1)
    site.as_admin("user", "delete", "", "--yes", code=2)
    site.cli("beto", "inbox")

    site.as_admin("user", "revoke-device", "beto", 1, "-y")
    assert "logged out" in site.cli("beto", "inbox", code=1).stderr
    site.on_terminal("ana", "admin", "user", "suspend", "beto", "--reason", "[spam, ads]", prompt="[y/N]", answer=lambda _: "y")
    assert "suspended" in site.cli("laptop", "login", "beto", *PASSWORD, code=1).stderr
    site.as_admin("user", "restore", "beto")
    site.cli("laptop", "login", "beto", *PASSWORD)
    site.as_admin("user", "delete", "beto", "--yes")
    wait_for_handles(site, ["ana"], "user", "list")
    for entry in (r" ana .*user.suspend .*beto .*\[spam, ads\]", r"\(admin socket\) .*user.create .*ana"):
        wait_for(f"the audit log has {entry}", lambda: re.search(entry, site.as_admin("audit").stdout))


@scenario
def scim_assignment(site: Organization) -> None:
    site.open("beto")
    site.as_admin("bot", "create", "directory")
    assert "--yes" in site.as_admin("user", "assign-scim", "beto", "directory", "7f3a91", code=2).stderr
    site.as_admin("user", "assign-scim", "beto", "directory", "7f3a91", "--yes")
    assert re.search(r"SCIM client: +directory\nSCIM externalId: +7f3a91\n", site.as_admin("user", "show", "beto").stdout)
    site.as_admin("user", "unassign-scim", "beto", "--yes")
    assert "SCIM" not in site.as_admin("user", "show", "beto").stdout


@scenario
def paging(site: Organization) -> None:
    site.open()
    handles = ["ana"] + [f"bot{number:03}" for number in range(204)]
    for handle in handles[1:]:
        assert site.admin(1, f"api POST /v1/admin/bots {json.dumps({'handle': handle})}")["status"] == 201
    wait_for_handles(site, handles, "user", "list", "--all")
    first = site.as_admin("user", "list")
    header, *rows = first.stdout.splitlines()
    assert [row.split()[0] for row in rows] == handles[:50]
    assert {row.index("active") for row in rows} == {header.index("STATUS")}
    wait_for_handles(site, handles[50:53], "user", "list", "--limit", "3", "--cursor", first.stderr.split()[-1])
    assert len(site.as_operator("user", "list", "--limit", 203).stdout.splitlines()) == 1 + 203
    assert site.as_admin("user", "find", "z&limit=0").stderr == "No results.\n"


@scenario
def invitations(site: Organization) -> None:
    site.open(config='[accounts]\nregistration = "invite"')
    assert "--invitation" in site.cli("beto", "register", "beto", *PASSWORD, code=1).stderr
    link = site.as_admin("invitation", "create", "--uses", 3, "--expires", "2d", "--note", "Sales team").stdout.strip()
    assert link.startswith(site.url() + "/#invite=")
    mailed = link.replace("#", "?utm_source=mail#")
    site.run("chasqui", "--home", "beto", "register", "beto", "--invitation", f" “<{mailed[:-9]}\r\n {mailed[-9:]}>”\u200b", *PASSWORD)
    site.cli("carla", "register", "carla", "--invitation", link.split("=")[1], *PASSWORD)
    assert re.search("2/3 .* ana +Sales team", site.as_admin("invitation", "list").stdout)
    [invitation] = site.admin_objects("invitation", "list")
    assert round((invitation["expires_ms"] - invitation["created_ms"]) / 3_600_000) == 48
    site.as_admin("invitation", "revoke", invitation["id"], "--yes")
    site.cli("dora", "register", "dora", "--invitation", link, *PASSWORD, code=1)
    assert "#reset=" in site.cli("dora", "reset-password", link, *PASSWORD, code=2).stderr
    for arguments in (("--uses", "-1"), ("--expires", "7"), ("--note", "\udcff")):
        site.as_admin("invitation", "create", *arguments, code=2)


@scenario
def bots(site: Organization) -> None:
    site.open(config=f'[outbound]\nallow = ["{site.url()}"]')
    site.as_admin("bot", "create", "alerts", "--name", "Alerts")
    wait_for_handles(site, ["alerts"], "bot", "list")
    assert "(alerts) [bot]" in site.cli("ana", "profile", "alerts").stdout
    assert "is_bot" not in site.objects("ana", "profile")[0]
    token = site.as_admin("bot", "token", "--scope", "messages:write", "alerts", "--scope", "files,groups").stdout
    assert site.http("/v1/messages", token, {"to": "ana", "text": "by token"})[0] == 201
    hook = site.as_admin("bot", "hook", "alerts", "ana").stdout.strip()
    assert site.http(hook.removeprefix(site.url()), body={"text": "by hook"}) == (200, b"ok")
    assert [event["text"] for event in site.objects("ana", "history", "alerts")] == ["by token", "by hook"]

    assert site.as_admin("bot", "set-webhook", "alerts", site.url() + "/v1/missing").stdout.startswith("whsec_")
    site.cli("ana", "send", "alerts", "hello")
    wait_for("the failed delivery is shown", lambda: re.search("Last error:.*404", site.as_admin("bot", "show", "alerts").stdout))
    [waiting] = site.admin_objects("bot", "backlog", "alerts")
    assert re.search(waiting["conversation"] + " +ana .*404", site.as_admin("bot", "backlog", "alerts").stdout)
    site.as_admin("bot", "skip", "alerts", waiting["conversation"], waiting["last_seq"], "--yes")
    assert "is waiting" in site.as_operator("bot", "retry", "alerts", waiting["conversation"], code=1).stderr
    site.as_admin("bot", "delete-webhook", "alerts", "--yes")
    [bot] = site.admin_objects("bot", "show", "alerts")
    assert "webhook" not in bot and sorted(bot["devices"][0]["scopes"]) == ["files", "groups", "messages:write"]
    site.as_admin("bot", "revoke", "alerts", bot["devices"][0]["id"], "--yes")
    wait_for("the token is refused", lambda: site.http("/v1/me", token)[0] == 401)
    assert "not a bot" in site.as_operator("bot", "delete", "ana", "--yes", code=1).stderr
    site.as_admin("bot", "delete", "alerts", "--yes")
    wait_for_handles(site, [], "bot", "list")


@scenario
def group_deletion(site: Organization) -> None:
    site.open("beto")
    groups = {title: site.cli("beto", "group", "create", title, "ana").stdout.strip() for title in ("Sales", "Export", "Legal", "Board")}
    site.cli("beto", "send", "Sales", "prices")
    for command in ("group delete Sa", "group leave Sa", "group remove Sa ana", "group role Sa ana owner", "delete Sa 2",
                    "timer Sa 30s", "group description Sa", "group picture Sa"):
        site.on_terminal("beto", *command.split(), prompt='the group "Sales"?', answer=lambda _: "n", code=1)
    site.cli("ana", "group", "delete", "Sales", code=1)
    assert site.admin_objects("audit", "--action", "group.delete") == []

    site.on_terminal("beto", "group", "delete", "Sa", prompt='the group "Sales"?', answer=lambda _: "y")
    site.on_terminal("beto", "group", "delete", "export", prompt="✓", answer=lambda _: "")
    site.cli("beto", "group", "delete", "Le")
    assert site.http(f"/v1/groups/{groups['Board']}", site.cli("beto", "token").stdout, method="DELETE")[0] == 200
    entries = site.admin_objects("audit", "--action", "group.delete", "--actor", "beto")
    assert [(entry["detail"], entry["target"]) for entry in reversed(entries)] == list(groups.items())


@scenario
def reports(site: Organization) -> None:
    site.open("beto", "carla")
    pathlib.Path("ad.txt").write_text("buy now")
    site.cli("beto", "group", "create", "Sunday football", "carla")
    [sent] = site.objects("beto", "send", "sunday", "--file", "ad.txt", "spam\x1b[2J\nAbout: ana")
    wait_for("carla has the message", lambda: "spam" in site.cli("carla", "inbox").stdout)
    [report] = site.objects("carla", "report", "sunday", sent["seq"], "--reason", "advertising")
    listed = wait_for("the report is listed", lambda: site.as_admin("report", "list").stdout)
    assert re.findall(r"^About: +(\w+)", listed, re.M) == ["beto"] and "\x1b" not in listed
    assert re.search("by carla.*advertising.*spam.*ad.txt", listed, re.S)
    [path], token = re.findall(r"/v1/files/\S+", listed), site.cli("ana", "token").stdout
    assert site.http(path, token)[0] in (403, 404)
    site.as_admin("report", "file-access", report["id"])
    assert site.http(path, token) == (200, b"buy now")

    site.as_admin("report", "delete-message", report["id"], "--yes")
    for user in ("beto", "carla"):
        for command in ("history", "chat"):
            wait_for(f"{user}'s {command} shows the deletion",
                     lambda: f"[a moderator deleted message {sent['seq']}]" in site.cli(user, command, "sunday").stdout)
    assert site.objects("carla", "history", "sunday")[-1]["by_moderator"]
    for action, code in (("dismiss", 0), ("suspend-user", 1)):
        [report] = site.objects("carla", "report", "@beto")
        review = site.as_admin("report", action, report["id"], "--yes").stderr
        assert ("names beto as its issuer" in review) == (action == "suspend-user")
        site.cli("beto", "inbox", code=code)
    resolved = site.as_admin("report", "list", "--resolved").stdout
    assert sorted(re.findall(r"Resolved: +(\w+) by ana", resolved)) == ["deleted", "dismissed", "suspended"]


@scenario
def retention(site: Organization) -> None:
    site.open("beto")
    site.cli("ana", "send", "beto", "-", text="one\ntwo\n")
    site.cli("ana", "send", "ana", "--file", "password")
    preview = "3 messages and 1 file (29 bytes) are older than 1 second."
    wait_for("the preview counts all messages", lambda: preview in site.as_admin("retention", "preview", "1s").stdout)
    asked = site.on_terminal("ana", "admin", "retention", "set", "1s", prompt="[y/N]", answer=lambda _: "n", code=1)
    assert asked.index(preview) < asked.index("[y/N]")
    assert "6 minutes" in site.as_admin("retention", "set", "6m", code=2).stderr
    assert "is off" in site.as_admin("retention", "show").stdout
    assert "after 2555 days" in site.as_admin("retention", "set", "2555d", "--yes").stdout
    site.as_operator("retention", "set", "1s", "--yes")
    wait_for("the messages are erased", lambda: not any(event["text"] for event in site.objects("beto", "history", "ana")))
    assert site.admin_objects("retention", "set", "off") == [{"period_s": 0}]


@scenario
def retention_on_clients(site: Organization) -> None:
    site.open("beto")
    site.cli("ana", "send", "beto", "a secret")
    journal = site.root / "ana" / "journal"
    assert b"a secret" in journal.read_bytes()
    result = site.as_operator("retention", "set", "1s", "--erase-on-clients", "--yes")
    assert "devices will erase" in result.stderr and "and from clients" in result.stdout
    wait_for("the home has erased it", lambda: site.cli("ana", "inbox") and b"a secret" not in journal.read_bytes())


@scenario
def leavers(site: Organization) -> None:
    site.open("beto")
    site.cli("ana", "send", "beto", "hello")
    group = site.cli("ana", "group", "create", "team", "beto").stdout.strip()
    site.as_operator("user", "suspend", "beto", "--yes")
    wait_for("the sender is warned", lambda: "suspended" in site.cli("ana", "send", "beto", "hello?").stderr)
    assert "[suspended]" in site.cli("ana", "profile", "beto").stdout
    assert "account suspended" in site.cli("ana", "chats").stdout
    assert re.search(r"beto +member +user +suspended", site.as_admin("group", "show", group).stdout)
    assert "cannot own a group" in site.cli("ana", "group", "role", group, "beto", "owner", code=None).stderr
    site.as_operator("user", "delete", "beto", "--yes")
    assert "deleted" in [chat.get("account_status") for chat in site.objects("ana", "chats")]
    assert "is deleted" in site.cli("ana", "group", "create", "another", "beto", code=None).stderr
    for command in (("send", "beto", "hello?"), ("reply", "beto", "1", "hello?"), ("profile", "beto")):
        assert "has been deleted" in site.cli("ana", *command, code=1).stderr


@scenario
def audit_export(site: Organization) -> None:
    site.open("beto")
    site.as_admin("user", "suspend", "beto", "--reason", '=HYPERLINK("x", "y")', "--yes")

    def actions(*filters: str) -> list[str]:
        return [entry["action"] for entry in site.admin_objects("audit", "--all", *filters)]

    assert actions("--target", "@Beto") == ["user.suspend", "account.register"]
    assert actions("--actor", "ana", "--action", "login", "--since", "1h", "--until", "today") == ["login.password"]
    assert actions("--target", "beto", "--category", "access", "--since", "1970-01-01") == ["account.register"]
    assert actions("--until", "1 Jan 2020") == []
    assert "year first" in site.as_admin("audit", "--since", "01/02/2027", code=2).stderr
    assert "display name" in site.as_admin("audit", "--actor", "Ana Ruiz", code=None).stderr

    [row] = csv.DictReader(io.StringIO(site.as_admin("audit", "--action", "user.suspend", "--csv").stdout))
    assert (row["actor"], row["network"], row["detail"]) == ("ana", "127.0.0.0/24", '\'=HYPERLINK("x", "y")')
    assert site.as_admin("audit", "--actor", "nobody", "--csv").stdout.splitlines() == [",".join(row)]
    assert site.as_admin("audit", "--csv", "--json", code=2).stdout == ""


@scenario
def connections(site: Organization) -> None:
    site.open()
    assert site.as_admin("health").stdout == site.cluster(1, "status").stdout
    assert "not logged in" in site.cli("empty", "admin", "audit", code=2).stderr
    assert "admin.sock" in site.run("chasqui", "admin", "--data-dir", "empty", "audit", code=3).stderr
    site.run("chasqui", "--home", "ana", "--server", f"{site.url(2)},{site.url()}", "admin", "invitation", "create")
    assert len(site.admin_objects("invitation", "list")) == 1
    site.stop(1)
    site.as_admin("audit", code=3)


@scenario
def help_and_completion(site: Organization) -> None:
    # The cluster operations belong to `chasqui cluster` and `chasquid`.
    table = "".join(path.read_text() for path in REPOSITORY.glob("core/api/*/routes.h"))
    routes = re.findall(r'"(\w+)",[\s\\]+"(\S+)",[\s\\]+(?:Admin|Operator),', table)
    actions = re.findall(r'(?:\.method = "(\w+)",\s+)?\.path = "(\S+)"', (REPOSITORY / "cli/args/admin_actions.cc").read_text())
    assert routes and set(routes) == {(method or "GET", path) for method, path in actions}, "each admin route needs an action"

    script = site.run("chasqui", "completion", "bash").stdout

    def complete(line: str) -> list[str]:
        words = ["chasqui", *line.split(" ")]
        call = f'COMP_WORDS=({shlex.join(words)}); COMP_CWORD={len(words) - 1}; _chasqui; echo "${{COMPREPLY[@]}}"'
        return subprocess.check_output(["bash"], input=script + call, text=True).split()

    def subcommands(line: str) -> list[str]:
        return [word for word in complete(line + " ") if not word.startswith("-")]

    assert subcommands("backup") == ["create", "list", "verify", "prune", "restore"]
    assert complete("--home admin --json admin --data-dir bot user res") == ["restore", "reset-password"]
    assert complete("admin bot token alerts --sc") == ["--scope"]
    assert complete("pin") == ["pin", "pin-chat"] and complete("mute beto --ex") == ["--except-mentions"]
    assert subcommands("admin") == ["user", "group", "invitation", "bot", "grant", "report", "retention", "audit", "health"]
    for topic in subcommands("admin"):
        for action in subcommands(f"admin {topic}") or [""]:
            example = site.run("chasqui", "help", "admin", topic, action).stdout.split("Example:")[1].split("--data-dir")[0]
            # Exit code 3 shows that the example was accepted, and only the server is missing.
            site.run(*shlex.split(example), "--yes", "--data-dir", site.root, code=3)
    for incomplete in ((), ("user",), ("user", "show"), ("bot", "token", "alerts")):
        assert "required" in site.as_operator(*incomplete, code=2).stderr


if __name__ == "__main__":
    main(organization)
