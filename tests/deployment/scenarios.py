#!/usr/bin/env python3
"""Tests of servers behind proxies, and of their addresses, readiness and environment variables."""

import base64
import contextlib
import hashlib
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import time

from pyharness.deployment import DAY, PASSWORD_TEXT, Deployment
from pyharness.processes import running
from pyharness.scenarios import main, scenario, slow_scenario
from pyharness.waiting import wait_for

PROXY = "127.0.0.2"  # the source address of the requests that play a proxy
PASS_UPGRADE = "proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;"
UPGRADE = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}


def request(site, node, method, path, headers=(), body=None, source=PROXY, prefix=()):
    with contextlib.closing(http.client.HTTPConnection(site.host, 7400 + node, 60, (source, 0))) as connection:
        for part in prefix:
            connection.send(part)
            time.sleep(0.05)
        connection.request(method, path, body, dict(headers))
        response = connection.getresponse()
        response.body = response.read()
        return response


def account_call(site, path, client, handle="ana", password=PASSWORD_TEXT, secret=None):
    digest = hashlib.blake2b(secret or os.urandom(32), digest_size=32).hexdigest()
    body = json.dumps({"handle": handle, "password": password, "device_name": "desk", "secret_hash": digest})
    return request(site, 1, "POST", path, {"Content-Type": "application/json", "X-Forwarded-For": client}, body)


def seen_address(site, **options):
    """None if the server closes the connection."""
    with contextlib.suppress(ConnectionError):
        return json.loads(request(site, 1, "GET", "/v1/diagnostics", **options).body)["client_address"]


@scenario
def forwarded_for(deploy):
    slow = 3_600_000
    with deploy(login_failure_burst=2, login_failure_refill_ms=slow,
                registration_address_burst=1, registration_address_refill_ms=slow) as site:
        site.environment = {"CHASQUID_HTTP_TRUSTED_PROXIES": PROXY, "CHASQUID_METRICS_LISTEN": f"{site.host}:7409"}
        site.start_and_register()
        guesses = [account_call(site, "/v1/login", f"10.9.9.{n}, 192.0.2.5", password="a wrong guess") for n in range(4)]
        assert [guess.status for guess in guesses] == [401, 401, 429, 429]
        assert account_call(site, "/v1/login", "192.0.2.6").status == 200
        assert [account_call(site, "/v1/accounts", "127.0.0.1", name).status for name in ("beto", "carla")] == [201, 429]
        for _ in range(3):
            assert seen_address(site, source="127.0.0.3", headers={"X-Forwarded-For": "192.0.2.7"}) == "127.0.0.3"
        assert b'chasqui_limit_rejections_total{node="1",limit="login_failure_burst"} 2' in request(site, 9, "GET", "/metrics").body
        site.stop(1)
        for name in ("http.trusted_proxies", "login_failure_burst", "registration_address_burst"):
            assert site.log(1).count(name) == 1, name


@scenario
def proxy_protocol(deploy):
    header = b"PROXY TCP4 192.0.2.7 10.0.0.1 4711 443\r\n"
    with deploy() as site:
        site.environment = {"CHASQUID_HTTP_TRUSTED_PROXIES": PROXY, "CHASQUID_HTTP_PROXY_PROTOCOL": "true"}
        site.start_and_register()
        assert seen_address(site, prefix=[header[:3], header[3:-1], header[-1:]]) == "192.0.2.7"
        assert seen_address(site, prefix=[header], headers={"X-Forwarded-For": "192.0.2.8"}) == "192.0.2.7"
        assert seen_address(site, prefix=[b"PROXY UNKNOWN\r\n"]) == PROXY
        for _ in range(2):
            assert seen_address(site) is None
            assert seen_address(site, prefix=[header], source="127.0.0.3") is None
        site.stop(1)
        assert site.log(1).count("rejecting a PROXY header") == site.log(1).count("no valid PROXY header") == 1


@slow_scenario
def office(deploy):
    """500 people behind one address sign up, log in on a second device and connect both, with the default limits.

    It is slow because it hashes 1,000 passwords.
    """
    with deploy() as site:
        site.environment = {"CHASQUID_HTTP_TRUSTED_PROXIES": PROXY, "CHASQUID_LIMITS_PROFILE": "default"}
        site.start_and_register()
        for person in range(500):
            for path in ("/v1/accounts", "/v1/login"):
                assert account_call(site, path, "192.0.2.7", f"clerk{person}").status in (200, 201), person
        for _ in range(1000):
            assert request(site, 1, "GET", "/v1/connect", {**UPGRADE, "X-Forwarded-For": "192.0.2.7"}).status == 101
        stats = site.admin(1, "stats")
        assert stats["limits"] == "default" and not any(stats["limit_rejections"].values()), stats


def token(site, path, handle):
    secret = os.urandom(32)
    login = json.loads(account_call(site, path, "", handle, secret=secret).body)
    return {"Authorization": f"Bearer {login['user']}.{login['device']}.{secret.hex()}"}


@scenario
def relayed_upload(deploy):
    content = os.urandom(4_000_000)
    with deploy(3, shards=4, nodes_per_process=2) as site:
        site.start_and_register()
        ana, beto = token(site, "/v1/login", "ana"), token(site, "/v1/accounts", "beto")
        conversation = json.loads(site.user(1, "send", "ana", "hello", "--json").stdout)["conversation"]
        metadata = {"Upload-Length": len(content), "Upload-Metadata": b"conversation " + base64.b64encode(conversation.encode())}
        upload, deleted, orphan = (request(site, 1, "POST", "/v1/uploads", ana | metadata).headers["Location"] for _ in range(3))

        def chunk_headers(offset):
            return ana | {"Upload-Offset": offset, "Content-Type": "application/offset+octet-stream"}

        def patch(node, offset, **more):
            return request(site, node, "PATCH", upload, chunk_headers(offset) | more, content[offset:offset + 1_000_000])

        assert patch(2, 0).headers["Upload-Offset"] == "1000000"
        assert patch(3, 1_000_000, **{"Upload-Checksum": "sha1 " + "A" * 27 + "="}).status == 460
        assert request(site, 3, "HEAD", upload, beto).status == 404
        assert request(site, 3, "HEAD", upload, {"Authorization": ana["Authorization"][:-64] + "0" * 64}).status == 401
        assert request(site, 2, "DELETE", deleted, ana).status == 204
        assert request(site, 3, "HEAD", deleted, ana).status == 404

        for node, offset, first_status in ((3, 0, b"409"), (3, 1_000_000, b"100"), (1, 2_000_000, b"100")):
            headers = chunk_headers(offset) | {"Host": "chat", "Content-Length": 1_000_000, "Expect": "100-continue"}
            with socket.create_connection((site.host, 7400 + node), 60) as raw, raw.makefile("rb") as response:
                raw.sendall("\r\n".join([f"PATCH {upload} HTTP/1.1", *(f"{k}: {v}" for k, v in headers.items()), "\r\n"]).encode())
                assert first_status in response.readline()
                if first_status == b"100":
                    raw.sendall(content[offset:offset + 1_000_000])
                    assert response.readline() == b"\r\n" and b"204" in response.readline()

        site.restart(1)
        wait_for("the upload is found", lambda: request(site, 2, "HEAD", upload, ana).headers["Upload-Offset"] == "3000000")
        assert patch(2, 3_000_000).headers["Chasqui-Blob"] == hashlib.blake2b(content, digest_size=32).hexdigest()
        site.stop(1, how=signal.SIGKILL)
        assert request(site, 2, "HEAD", orphan, ana).status == 404


@contextlib.contextmanager
def nginx(site, directives, upstreams=""):
    """Runs nginx in front of node 1, on the port of node 9."""
    folders = " ".join(f"{kind}_temp_path {site.root}/nginx;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (site.root / "access").write_text("")
    (site.root / "nginx.conf").write_text(f"""daemon off; master_process off; pid {site.root}/nginx.pid; events {{}}
        http {{ access_log {site.root}/access; {folders} {upstreams}
          server {{ listen {site.host}:7409; proxy_http_version 1.1; proxy_bind {PROXY}; {directives}
            location / {{ proxy_pass http://{site.host}:7401; }} }} }}""")

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex((site.host, 7409)) == 0

    with running(["/usr/sbin/nginx", "-e", site.root / "nginx.log", "-c", site.root / "nginx.conf"]):
        wait_for("nginx listens", listens)
        yield (site.root / "access").read_text


def failed_checks(site, node):
    ran = site.run("chasqui", "doctor", site.url(node), "--json", code=None)
    failed = {check["name"] for check in json.loads(ran.stdout)["checks"] if not check["ok"] and check["fix"]}
    assert ran.returncode == (1 if failed else 0)
    return failed


@scenario
def faulty_proxy(deploy):
    with deploy() as site:
        site.start_and_register()
        report = site.root / "report"
        report.write_bytes(os.urandom(5_000_000))
        assert failed_checks(site, 1) == set() and failed_checks(site, 9) == {"connection"}
        with nginx(site, ""):
            assert failed_checks(site, 9) == {"websocket", "body_limit", "forwarded_address"}
            assert "Upgrade" in site.user(9, "conversations", "--timeout", 3, code=3).stderr
        with nginx(site, PASS_UPGRADE + "proxy_set_header X-Forwarded-For $remote_addr;") as access:
            assert failed_checks(site, 9) == {"origin", "body_limit", "forwarded_address"}
            for _ in range(2):
                site.user(9, "send", "ana", "--file", report)
            assert access().count('" 413 ') == 4, "one for the doctor, and three until the first file's chunks fit"
        with nginx(site, PASS_UPGRADE + "client_max_body_size 1k;"):
            assert "body size limit" in site.user(9, "send", "ana", "--file", report, code=1).stderr
        with nginx(site, PASS_UPGRADE + f"location = /v1/uploads {{ proxy_pass http://{site.host}:7401; }}"
                   "location /v1/uploads/ { return 404; }") as access:
            assert "keeps losing" in site.user(9, "send", "ana", "--file", report, code=1).stderr
            assert access().count("POST /v1/uploads") <= 6
            site.user(9, "send", "ana", "text is not blocked")
        with nginx(site, PASS_UPGRADE + "location /v1/uploads { return 502; } location /v1/files { return 502; }") as access:
            site.user(9, "save", "ana", 1, "-o", site.root, "--timeout", 2, code=3)
            site.user(9, "send", "ana", "--file", report, "--timeout", 2, code=3)
            assert access().count('" 502 ') < 20
        site.restart(1, clock_shift=DAY)
        assert failed_checks(site, 1) == {"clock"}


@scenario
def hung_node(deploy):
    """The proxy gives the first upload and download request to a node that accepts connections but never responds."""
    with deploy() as site, socket.create_server((site.host, 7408)):
        site.start_and_register()
        servers = f"{{ server {site.host}:7408; server {site.host}:7401; }}"
        routes = "location = /v1/uploads { proxy_pass http://up; } location /v1/files { proxy_pass http://down; }"
        directives = f"{PASS_UPGRADE} proxy_set_header Host $http_host; {routes}"
        with nginx(site, directives, f"upstream up {servers} upstream down {servers}") as access:
            site.user(9, "send", "ana", "--file", __file__)
            site.user(9, "save", "ana", 1, "-o", site.root)
            assert (site.root / "scenarios.py").read_bytes() == pathlib.Path(__file__).read_bytes()
            assert access().count('" 499 ') == 2, "the client abandons one request of each kind"


@scenario
def readiness(deploy):
    with deploy(5, shards=10) as site, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        def statuses():
            return [request(site, 1, "GET", path).status for path in ("/readyz", "/readyz/node")]

        systemd.bind(str(site.root / "notify"))
        systemd.settimeout(60)
        site.environment = {"NOTIFY_SOCKET": str(site.root / "notify")}
        site.start(1)
        assert {systemd.recv(100), systemd.recv(100)} == {b"READY=1", b"STATUS=0 of 10 shards have a leader"}
        systemd.close()
        assert statuses() == [503, 503]
        site.start(2, 3, 4)
        wait_for("all shards have a leader", lambda: site.admin(1, "stats")["shards_without_leader"] == 0)
        assert statuses() == [503, 503], "a new cluster accepts no files until all nodes have started"
        site.start(5)
        wait_for("the cluster is ready", lambda: statuses() == [200, 200])
        site.user(1, "register", "ana", "--password-file", "-", text=PASSWORD_TEXT)
        site.user(1, "send", "ana", "--file", __file__)
        site.stop(4, 5, how=signal.SIGKILL)
        wait_for("only the cluster-wide check fails", lambda: statuses() == [503, 200])


@scenario
def new_addresses(deploy):
    with deploy(shards=2) as site:
        def configure(*ports):
            peers = ", ".join(f'{{node = {node}, address = "{site.host}:{port}"}}' for node, port in enumerate(ports, 1))
            site.environment = {"CHASQUID_CLUSTER_ID": "office", "CHASQUID_CLUSTER_PEERS": f"[{peers}]"}

        def is_published(node, times):
            return site.log(node).count("has this node's new address") == times

        def ports_seen_by(node):
            processes = sorted(site.admin(node, "cluster")["processes"], key=lambda process: process["process"])
            return [int(process["address"].split(":")[1]) for process in processes if process["state"] != "away"]

        site.start_and_register()
        site.user(1, "send", "ana", "before the move")
        site.grow(2, 3)
        wait_for("the cluster has grown", lambda: all(map(site.has_three_replicas, (1, 2, 3))))
        configure(7501, 7502, 7603)
        site.restart(3)
        wait_for("the others learn the address of one node", lambda: ports_seen_by(1) == [7501, 7502, 7603] and is_published(3, 1))

        configure(7702, 7701, 7501)
        site.restart(1, 2, 3)
        wait_for("all addresses are published", lambda: is_published(1, 1) and is_published(2, 1) and is_published(3, 2))
        site.environment = {}
        site.restart(1, 2, 3)
        wait_for("the addresses outlive the configuration", lambda: ports_seen_by(2) == [7702, 7701, 7501])
        assert json.loads(site.cluster(1, "invite", "--json").stdout)["address"] == f"{site.host}:7702"
        assert site.texts(3) == ["before the move"]

        remote = ", ".join(f'{{node = {node}, address = "192.0.2.{node}:7400"}}' for node in (1, 2, 3))
        (site.root / "remote.toml").write_text(f'[cluster]\nid = "office"\npeers = [{remote}]\n')
        for folder, code in ((site.data(1), 0), (site.root / "empty", 2)):  # only a member has a key of its own for TLS
            site.run("chasquid", "--check-config", "--config", site.root / "remote.toml", "--data-dir", folder, code=code)


@scenario
def environment(deploy):
    with deploy() as site:
        (site.root / "public").write_text("\ufeffhttps://Chat.Example.org:443/\r\n", encoding="utf-8")
        site.environment = {"CHASQUID_HTTP_PUBLIC_FILE": str(site.root / "public"), "CHASQUID_NODE_SHARDS": "3",
                            "CHASQUID_LISTEN": "overridden by the flag", "CHASQUID_LISTEM": "1"}
        site.start_and_register()
        assert site.admin(1, "cluster")["shards"] == 3 and "CHASQUID_LISTEM" in site.log(1)
        assert request(site, 1, "GET", "/v1/connect", {**UPGRADE, "Origin": "https://chat.example.org"}).status == 101
        assert request(site, 1, "GET", "/", {"Host": "CHAT.example.org:443"}).status == 200

        (site.root / "~/old").mkdir(parents=True)
        (site.root / "me").mkdir()
        for path, folder in (("~/new", "me/new"), ("~/old", "~/old")):
            variables = {"HOME": str(site.root / "me"), "CHASQUID_DATA_DIR": path, "CHASQUID_LISTEN": "127.0.0.1:0"}
            with running([site.programs / "chasquid"], env=variables):  # Flags would override the variables.
                wait_for(f"{path} is {folder}", (site.root / folder / "listen").exists)


@scenario
def certificate_days(deploy):
    with deploy() as site:
        site.run("chasqui", "cluster", "init-certs", "--cluster", "home", "--node", 1, "--out", site.root, "--days", 400)
        check = ["openssl", "x509", "-in", site.root / "node-1.pem", "-checkend"]
        assert [subprocess.call([*check, str(days * DAY)]) for days in (399, 401)] == [0, 1]


if __name__ == "__main__":
    main(Deployment.factory)
