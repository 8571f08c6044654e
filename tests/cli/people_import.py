#!/usr/bin/env python3
"""Tests of `chasqui admin user import`."""

import csv
import json
import pathlib
import signal
import subprocess
import time
import urllib.request

from organization import Organization, organization
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, manual_scenario, scenario

FILE = pathlib.Path("people.csv")
SCIM = ("--scim-token-file", "token")


def run_import(site: Organization, content: str | bytes, *flags: str, code: int = 0):
    FILE.write_bytes(content.encode() if isinstance(content, str) else content)
    ran = site.as_admin("user", "import", FILE, *flags, code=code)
    return sorted(csv.DictReader(ran.stdout.splitlines()), key=lambda row: int(row["row"])), ran.stderr


def column(rows, name: str) -> list[str]:
    return [row[name] for row in rows]


def create_token(site: Organization, scope: str = "scim") -> str:
    site.as_operator("bot", "create", "bot_" + scope)
    token = site.as_operator("bot", "token", "bot_" + scope, "--scope", scope).stdout
    pathlib.Path("token").write_text(token)
    return token.strip()


def staff(count: int) -> str:
    return "username,name\n" + "".join(f"staff{i},Person {i}\n" for i in range(count))


@scenario
def saved_forms_give_the_same_people(site: Organization) -> None:
    site.open()
    clean = 'username|name\njose|José Muñoz\nbeto|"Ruiz, ""Beto"""\n'
    forms = [
        (title + clean + "|\n\n").replace("|", separator).replace("\n", end).encode(encoding)
        for title in ("", "sep=|\n", "Staff, 2027; all|\n\n")
        for separator in ",;\t"
        for end in ("\n", "\r\n", "\r")
        for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "cp1252")
    ]
    forms.append('Surname, First Name,Team,Login\nMuñoz,Jose\u0301\u00a0,"a\nb", @Jose\n"""Beto""", "Ruiz," ,,beto'.encode())
    for form in forms:
        FILE.write_bytes(form)
        rows = csv.DictReader(site.as_operator("user", "import", FILE, "--dry-run").stdout.splitlines())
        assert [(row["username"], row["name"]) for row in rows] == [("jose", "José Muñoz"), ("beto", 'Ruiz, "Beto"')], form
    rows, _ = run_import(site, "login,name\nivan,Иван".encode("cp1251"), "--dry-run", "--encoding", "windows-1251")
    assert column(rows, "name") == ["Иван"]
    _, notices = run_import(site, "Staff\nlogin,name,team\njose,José,x".encode("cp1252"), "--dry-run")
    assert all(part in notices for part in ("above the header in row 2", 'ignored: "team"', '"José" in row 3')), notices
    assert len(site.admin_objects("user", "list")) == 1


@scenario
def an_invalid_file_imports_nobody(site: Organization) -> None:
    site.open()
    for row, cause in [
        (b"carla,Paz, Carla", "this row has 3"),
        (b'carla,"Carla\ndora,Dora', "quote"),
        (b'carla,"Carla\nPaz"', "line break"),
        (b"carla@example.org,Carla", '"carla@example.org" is not valid'),
        (b"BETO,Other", "also in row 2"),
        (b"carla,", "name is empty"),
        (b"Total,2", "no letters"),
        (b"carla,#N/A", "formula"),
        (b"carla," + b"x" * 65, "64 characters"),
        (b"lukasz,?ukasz", "damaged"),
        ("jose,JosÃ©".encode(), "damaged"),
        ("ivan,Иван".encode("cp1251"), "--encoding"),
        ("jose,José".encode("mac_roman"), "--encoding"),
        (b"jose,Jos\xe9\n" + "ines,Inés".encode(), "another encoding"),
        (b"name,username\nCarla,cpaz", "other columns"),
    ]:
        _, errors = run_import(site, b"username,name\nbeto,Beto\n\n" + row, code=2)
        assert "row 4" in errors and cause in errors, errors
    for content, cause in [
        ("", "no header"),
        ("s1\tbeto\tBeto", "no header"),
        ("username,name", "nobody is listed"),
        ("PK\3\4\0\0", "workbook"),
        ("login,username,name\na,b,c", "mean the same"),
        ("external_id,username,name\ns1,beto,Beto", "--scim-token-file"),
    ]:
        assert cause in run_import(site, content, code=2)[1]
    for number in ("1.08234E+20", "108234567890123000000"):
        assert "rounded" in run_import(site, f"subject,login,name\n{number},beto,Beto", *SCIM, code=2)[1]
    assert len(site.admin_objects("user", "list")) == 1


@scenario
def existing_accounts_stay_unchanged(site: Organization) -> None:
    site.open()
    rows, _ = run_import(site, staff(4))
    site.cli("staff0", "reset-password", rows[0]["link"], *PASSWORD)
    site.as_admin("user", "suspend", "staff1", "--yes")
    site.as_admin("user", "delete", "staff2", "--yes")
    before = site.admin_objects("user", "list")
    again, errors = run_import(site, staff(4) + "ana,Another Ana\nzoe,Zoe", code=1)
    assert column(again, "status") == ["exists", "suspended", "failed", "no_password", "failed", "created"]
    assert [row["username"] for row in again if row["link"]] == ["zoe"] and "row 4: " in errors and "row 6: " in errors
    assert site.admin_objects("user", "list")[:-1] == before
    site.cli("staff3", "reset-password", rows[3]["link"], *PASSWORD)
    site.cli("staff0", "login", "staff0", *PASSWORD)
    assert "administrator" in site.cli("staff0", "admin", "user", "import", FILE, code=1).stderr


@scenario
def scim_leavers_are_not_reactivated(site: Organization) -> None:
    site.open("dora")
    people = "external_id,username,name\n" + "".join(f"id-{name},{name}@example.org,{name}\n" for name in ("ana", "beto", "carla", "dora"))
    create_token(site, "files")
    assert "scope" in run_import(site, people, *SCIM, code=1)[1]
    token = create_token(site)
    site.as_admin("user", "assign-scim", "dora", "bot_scim", "id-dora", "--yes")
    rows, _ = run_import(site, people, *SCIM)
    assert column(rows, "username") == ["ana2", "beto", "carla", "dora"] and column(rows, "status") == ["created"] * 3 + ["exists"]
    deactivation = json.dumps({"Operations": [{"op": "replace", "path": "active", "value": False}]}).encode()
    for handle, method, body in (("beto", "DELETE", None), ("carla", "PATCH", deactivation)):
        url = f"{site.url()}/v1/scim/v2/Users/{site.admin_objects('user', 'show', handle)[0]['id']}"
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(urllib.request.Request(url, body, headers, method=method)).close()
    before = site.admin_objects("user", "list")
    assert column(run_import(site, people, *SCIM)[0], "status") == ["exists", "suspended", "suspended", "exists"]
    rows, _ = run_import(site, "subject,login,name\nnew,carla@example.org,Successor\nid-ana,eva@example.org,Eva", *SCIM, code=1)
    assert column(rows, "status") == ["failed", "failed"] and site.admin_objects("user", "list") == before


@scenario
def an_interruption_loses_no_link(site: Organization) -> None:
    site.open()
    FILE.write_text(staff(1_000))  # The output exceeds a pipe's buffer, so the import cannot finish early.
    arguments = ["user", "import", FILE, "--json"]
    with subprocess.Popen([site.programs / "chasqui", "admin", *arguments, "--data-dir", site.data(1)], stdout=subprocess.PIPE) as first:
        lines = [first.stdout.readline()]
        first.send_signal(signal.SIGINT)
        lines += first.stdout
    assert first.returncode == 3
    lines += site.as_operator(*arguments).stdout.splitlines()
    assert sorted(row["row"] for row in map(json.loads, lines) if "link" in row) == list(range(2, 1_002))


@scenario
def a_rate_limit_only_slows_the_import(site: Organization) -> None:
    site.limits.update(api_token_burst=5, api_token_refill_ms=50, scim_token_burst=5, scim_token_refill_ms=50)
    site.open()
    create_token(site)
    assert column(run_import(site, staff(20))[0], "status") == ["created"] * 20
    namesakes = "subject,login,name\n" + "".join(f"s{i},info@shop{i}.example,Shop {i}\n" for i in range(20))
    assert len(set(column(run_import(site, namesakes, *SCIM)[0], "username"))) == 20


@manual_scenario
def five_thousand_people(site: Organization) -> None:
    site.config = lambda node: ""  # the default settings and limits
    site.open()
    create_token(site)
    site.as_admin("group", "set-default", site.cli("ana", "group", "create", "Everyone").stdout.strip())
    subjects = "subject,login,name\n" + "".join(f"s{i},sso{i}@example.org,Person {i}\n" for i in range(5_000))
    others = "login,name\n" + "".join(f"other{i},Person {i}\n" for i in range(5_000))
    for label, content, run, flags in (("SCIM", subjects, site.as_admin, SCIM), ("admin socket", staff(5_000), site.as_operator, ()),
                                       ("administrator's login", others, site.as_admin, ())):
        FILE.write_text(content)
        start = time.monotonic()
        assert run("user", "import", FILE, *flags).stdout.count(",created,") == 5_000
        seconds = time.monotonic() - start
        print(f"{label}: {seconds:.1f} s")
        assert seconds < 60


if __name__ == "__main__":
    main(organization)
