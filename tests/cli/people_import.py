#!/usr/bin/env python3
"""Tests of `chasqui admin user import`."""

import csv
import json
import pathlib
import resource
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
        (b"carla paz,Carla", '"carla paz" is not valid'),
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
def a_crash_loses_no_link(site: Organization) -> None:
    site.open()
    FILE.write_text(staff(1_000))
    arguments = ["user", "import", FILE, "--json"]
    command = [site.programs / "chasqui", "--home", "importer", "admin", *arguments, "--data-dir", site.data(1)]
    lines = []
    for ending in (signal.SIGHUP, signal.SIGKILL, signal.SIGQUIT):
        with subprocess.Popen(command, stdout=subprocess.PIPE) as run:
            while b'"created"' not in (line := run.stdout.readline()):
                lines.append(line)
            run.send_signal(ending)
            lines += [line, *run.stdout]
    with open("/dev/full", "wb") as full:
        assert subprocess.run(command, stdout=full, check=False).returncode != 0
    lines += subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout.splitlines()
    links = {row["username"]: row for row in map(json.loads, lines) if "link" in row}
    replaced = [row for row in links.values() if row["status"] == "no_password"]
    assert len(links) == 1_000 and 1 <= len(replaced) <= 12
    for row in (replaced[0], links["staff0"]):
        site.cli(row["username"], "reset-password", row["link"], *PASSWORD)
    assert b"link" not in subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout


@scenario
def a_lost_file_of_links_is_replaced(site: Organization) -> None:
    site.open()
    first, _ = run_import(site, staff(2))
    site.cli("staff0", "reset-password", first[0]["link"], *PASSWORD)
    assert column(run_import(site, staff(2), "--new-links", "--dry-run")[0], "link") == ["", ""]
    second, _ = run_import(site, staff(2), "--new-links")
    assert second[0]["link"] == ""
    site.cli("staff1", "reset-password", first[1]["link"], *PASSWORD, code=1)
    site.cli("staff1", "reset-password", second[1]["link"], *PASSWORD)


ENTRA = """userPrincipalName,displayName,surname,mail,givenName,id,userType,accountEnabled
cpaz@example.org,Carla Paz,Paz,carla@example.org,Carla,a-1,Member,True
dora@example.org,Dora Gone,Gone,,Dora,a-2,Member,FALSCH
eva_example.com#EXT#@example.org,Eva Outside,,eva@example.com,,a-3,Member,True
hugo@example.com,Hugo Outside,,,,a-4,Guest,True
"""


@scenario
def exports_are_read_as_they_are(site: Organization) -> None:
    site.open()
    google = """First Name [Required],Last Name [Required],Email Address [Required],Password [Required],Status [READ ONLY],Recovery Email
José,Muñoz,Jose.Munoz@example.org,****,Active,jose@example.com
Jo,Øst,jo@example.org,****,Active,
Beto,Gone,beto@example.org,****,Suspended,
"""
    slack = """username,email,status,billing-active,has-2fa,has-sso,userid,fullname,displayname,expiration-timestamp
ines-b,ines@example.org,Primary Owner,1,0,0,U1,Inés Bravo,ines,
invited,invited@example.org,Member,0,0,0,U2,,,
deploy,botuser@example.com,Bot,0,0,0,U3,???,,
luis,luis@example.com,Single-Channel Guest,0,0,0,U4,Luis,,
olga,olga@example.org,On leave,0,0,0,U5,Olga,,
"""
    for content, people, notices in [
        (google, [("jose.munoz", "José Muñoz", "Jose.Munoz@example.org"), ("jo_ost", "Jo Øst", "jo@example.org")],
         ["deactivated people: 1 (row 4)"]),
        (ENTRA, [("cpaz", "Carla Paz", "carla@example.org")], ["deactivated people: 1", "external guests: 2 (rows 4, 5)"]),
        (slack, [("ines_b", "Inés Bravo", "ines@example.org"), ("invited", "invited", "invited@example.org"),
                 ("olga", "Olga", "olga@example.org")],
         ["bots: 1", "external guests: 1", '"On leave" (1)']),
        ("Email,Name,Surname\nPia <pia@example.org>,Pia,Rey", [("pia", "Pia Rey", "pia@example.org")], []),
    ]:
        rows, errors = run_import(site, content)
        assert [(row["username"], row["name"], row["email"]) for row in rows if row["link"]] == people
        assert all(notice in errors for notice in notices), errors
        assert set(column(run_import(site, content)[0], "status")) == {"no_password"}
    assert len(site.admin_objects("user", "list")) == 8


@scenario
def a_directorys_ids_serve_for_single_sign_on(site: Organization) -> None:
    site.open()
    create_token(site)
    assert column(run_import(site, ENTRA, *SCIM)[0], "status") == ["created"]
    assert site.admin_objects("user", "show", "cpaz")[0]["scim"]["external_id"] == "a-1"


@scenario
def derived_usernames_collide_visibly(site: Organization) -> None:
    site.open()
    people = "email,name,username\nsam@example.org,Sam,\nsam@example.com,Sam,{}\nana@example.org,Another Ana,\n"
    rows, errors = run_import(site, people.format(""), code=1)
    assert column(rows, "status") == ["created", "failed", "failed"] and "sam@example.com, belongs to row 2" in errors
    assert column(run_import(site, people.format("sam2"), code=1)[0], "status") == ["no_password", "created", "failed"]
    assert "also in row 2" in run_import(site, "email,name\na1b@example.org,A\nA1B@example.org,B", code=2)[1]
    assert "not valid" in run_import(site, "email,name\nnone,A", code=2)[1]


@scenario
def a_later_export_tells_a_namesake_from_the_same_person(site: Organization) -> None:
    site.open()
    run_import(site, "email,name\nkim.wu@example.org,Kim Wu\nal@example.org,Al Roy")
    rows, errors = run_import(site, "email,name\nkim.wu@example.com,Kim Wu\nAL@example.org,Al Diaz", "--new-links", code=1)
    outcomes = [(row["status"], row["username"], bool(row["link"])) for row in rows]
    assert outcomes == [("failed", "kim.wu", False), ("no_password", "al_roy", True)]
    assert "another address" in errors
    rows, _ = run_import(site, "email,name\nkim.wu@example.com,Kim Wu\nkim.wu@example.org,Kim Wu", code=1)
    assert column(rows, "status") == ["failed", "no_password"]
    rows, _ = run_import(site, "username,email,status,fullname\nkwu,kim.wu@example.org,Member,Kim Wu\njoker,j@example.org,Member,=1+1")
    outcomes = [(row["status"], row["username"], row["name"]) for row in rows]
    assert outcomes == [("no_password", "kim.wu", "Kim Wu"), ("created", "joker", "joker")]


def absurd_files() -> list[tuple[str, str]]:
    header, size = "username,name\n", 15 << 20
    return [
        (header + "beto," + "é" * (size // 2), "a cell of more than"),
        (header + "," * size, "more than 16384 cells"),
        (header + ",\n" * 1_000_000, "nobody is listed"),
        ("\n" * size, "the limit is"),
        (header + "x,Bad Row\n" * 500_000, "the rest was not checked"),
        ("a,b;c\td|e\n" * 1_000_000, "no header"),
        ((",;\t|" * 4_000 + "\n") * 900, "no header"),
        (staff(500_000) + "x,Last Row", "row 500002"),
    ]


@scenario
def absurd_files_are_refused_briefly(site: Organization) -> None:
    site.open()
    for content, cause in absurd_files()[:5]:
        errors = run_import(site, content, code=2)[1]
        assert cause in errors and len(errors) < 20_000, errors[:200]


@manual_scenario
def cost_of_absurd_files(site: Organization) -> None:
    site.open()
    for content, cause in absurd_files():
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        assert cause in run_import(site, content, code=2)[1]
        print(f"{cause}: {sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before:.2f} CPU seconds")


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
