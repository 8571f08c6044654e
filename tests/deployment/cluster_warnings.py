#!/usr/bin/env python3
"""Warnings about certificates, settings and the backup. The renewals run the commands of docs/operating/tls.md."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from pyharness import REPOSITORY
from pyharness.deployment import DAY, Deployment
from pyharness.manual import Page
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

FOUNDERS = (1, 2, 3)
RELOADED = "the certificate for peers was reloaded"
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Site(Deployment):
    """Each node has metrics, its own `settings`, and a folder that stands for /etc/chasqui."""

    def __init__(self, programs: pathlib.Path, root: pathlib.Path, founders: int = 1) -> None:
        super().__init__(programs, root, founders, shards=3, election_timeout_ms=2_000)
        self.cluster_id = "home"
        self.settings: dict[int, str] = {}

    def etc(self, node: int) -> pathlib.Path:
        return self.root / f"etc-{node}"

    def config(self, node: int) -> str:
        text = super().config(node)
        if node > self.founders:
            text = text.split("[node]")[0]
        elif self.founders > 1:
            stem = self.etc(node) / f"node-{node}"
            text += f'certificate = "{stem}.pem"\nkey = "{stem}.key"\nca = "{self.etc(node)}/ca.pem"\n'
        return f'{text}[metrics]\nlisten = "{self.host}:{7600 + node}"\n{self.settings.get(node, "")}\n'

    def days_ago(self, days: int) -> list[str]:
        """Returns the prefix for a command that issues certificates with an earlier date."""
        return ["/usr/bin/env", f"LD_PRELOAD={self.programs / 'libshifted_clock.so'}", f"CHASQUI_TIME_SHIFT_S={-days * DAY}"]

    def issue_certificates(self, days: int, out: str = "certs") -> None:
        """Issues certificates for 90 days, of which `days` remain."""
        self.run(*self.days_ago(90 - days), self.programs / "chasqui", "cluster", "init-certs", "--cluster", "home", "--node", "1,2,3",
                 "--out", out)
        for node in FOUNDERS:
            self.etc(node).mkdir(exist_ok=True)
            for name in (f"node-{node}.pem", f"node-{node}.key", "ca.pem"):
                shutil.copy(f"{out}/{name}", self.etc(node))

    def warnings(self, node: int) -> list[tuple[str, str, list[int]]]:
        """Omits the backup's warnings, which depend on timing."""
        status = json.loads(self.cluster(node, "status", "--json").stdout)
        return [(one["code"], one["subject"], one["nodes"]) for one in status["warnings"] if one["code"] != "backup_problem"]

    def metric(self, node: int, name: str) -> dict[str, float]:
        """Returns the values by their labels, without the label `node`."""
        with http.open(f"http://{self.host}:{7600 + node}/metrics", timeout=30) as response:
            series = re.findall(rf'^{name}{{node="\d+",(.*)}} (.*)$', response.read().decode(), re.M)
        return {labels: float(value) for labels, value in series}

    def expiries(self, node: int) -> dict[str, float]:
        series = self.metric(node, "chasqui_certificate_expiry_timestamp_seconds")
        return {labels.split('"')[1]: value for labels, value in series.items()}

    def check_config(self, node: int) -> str:
        ran = self.run("chasquid", "--check-config", "--config", self.write_config(node), "--data-dir", self.data(node))
        assert ran.stdout == "the configuration is good\n"
        return str(ran.stderr)

    def is_connected(self, node: int, count: int) -> bool:
        return sum(one["state"] != "away" for one in self.admin(node, "cluster").get("processes", [])) == count


Deploy = Callable[..., Site]


def openssl(*arguments: Any, prefix: Sequence[str] = ()) -> str:
    return subprocess.run([*prefix, "openssl", *map(str, arguments)], check=True, capture_output=True, text=True).stdout


def self_sign(stem: str, name: str, days: int, prefix: Sequence[str] = ()) -> None:
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", days,
            "-subj", f"/CN={name}", "-keyout", f"{stem}.key", "-out", f"{stem}.pem", prefix=prefix)


def expire(certificate: pathlib.Path, *signer: Any) -> None:
    """Signs the certificate again, with a lifetime that has ended on return."""
    openssl("x509", "-x509toreq", "-in", certificate, "-key", certificate.with_suffix(".key"), "-copy_extensions", "copy", "-out", "csr")
    openssl("x509", "-req", "-in", "csr", "-copy_extensions", "copy", "-days", 0, *signer, "-out", certificate)
    time.sleep(1)


def expiry_in(path: str) -> int:
    return int(ssl.cert_time_to_seconds(openssl("x509", "-in", path, "-noout", "-enddate").strip().split("=")[1]))


def commands_under(heading: str) -> list[str]:
    return Page("docs/operating/tls.md").texts_under(heading, "sh")


def run_commands(site: Site, commands: str) -> None:
    subprocess.run(["bash", "-euc", commands], check=True, timeout=120, env={"PATH": f"{site.programs}:{os.environ['PATH']}"})


def run_on_nodes(site: Site, commands: str, *nodes: int) -> None:
    """Runs commands that are written for node 2 and end with a reload."""
    for node in nodes:
        reloads = site.log(node).count(RELOADED)
        values = {"node-2": f"node-{node}", "/etc/chasqui": str(site.etc(node)), "-o chasqui": "",
                  "systemctl reload chasquid": f"kill -HUP {site.servers[node].process.pid}"}
        adapted = re.sub("|".join(values), lambda found: values[found[0]], commands)
        assert "systemctl" not in adapted and "/etc/" not in adapted, adapted
        run_commands(site, adapted)
        wait_for(f"node {node} has reloaded", lambda: site.log(node).count(RELOADED) > reloads)


@contextlib.contextmanager
def without_downtime(site: Site) -> Iterator[None]:
    """Sends messages through all founders without retries. None may fail or be lost, and no peer connection may break."""
    headers = {"Authorization": f"Bearer {site.user(1, 'token').stdout.strip()}", "Content-Type": "application/json"}
    site.user(1, "send", "ana", "first")
    sent = ["first"]
    outages = [site.log(node).count("cannot be reached") for node in FOUNDERS]
    is_over = threading.Event()

    def send_one() -> None:
        body = json.dumps({"to": "ana", "text": f"message {len(sent)}"}).encode()
        http.open(urllib.request.Request(f"http://{site.host}:{7401 + len(sent) % 3}/v1/messages", body, headers), timeout=30).close()
        sent.append(f"message {len(sent)}")

    def keep_sending() -> None:
        while not is_over.wait(0.02):
            send_one()
        for _ in FOUNDERS:
            send_one()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        sender = pool.submit(keep_sending)
        try:
            yield
        finally:
            is_over.set()
        sender.result()
    assert outages == [site.log(node).count("cannot be reached") for node in FOUNDERS]
    assert site.texts(2) == sent
    print(f"{len(sent)} messages were accepted")


@scenario
def certificate_renewal(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.issue_certificates(days=1)
        assert "cluster.certificate) on node 1 expires on" in site.check_config(1)
        site.start_and_register()
        wait_for("the warnings name all nodes", lambda: {node for _, _, nodes in site.warnings(1) for node in nodes} == {1, 2, 3})
        assert {warning[:2] for warning in site.warnings(1)} == {("certificate_expiring", "peer")}
        assert "warning: The peer certificate (cluster.certificate) on node" in site.cluster(2, "status").stderr
        wait_for("the log warns", lambda: "certificate_expiring" in site.log(3))
        assert site.expiries(2) == {"peer": expiry_in("certs/node-2.pem"), "peer_ca": expiry_in("certs/ca.pem")}

        issue, install = commands_under("Renew the peer certificates")
        with without_downtime(site):
            run_commands(site, issue)
            run_on_nodes(site, install, 2, 1)
            wait_for("only the forgotten node is named", lambda: site.warnings(1) == [("certificate_expiring", "peer", [3])])
            run_on_nodes(site, install, 3)
        for node in FOUNDERS:
            assert site.expiries(node)["peer"] == expiry_in(f"certs/node-{node}.pem") > time.time() + 89 * DAY
            assert site.warnings(node) == [] and "expires" not in site.check_config(node)
            assert ssl.get_server_certificate((site.host, 7500 + node)) == pathlib.Path(f"certs/node-{node}.pem").read_text()

        site.restart(3)
        site.grow(4)  # The join token names the inviting node's key, which the renewal has replaced.
        wait_for("new connections work", lambda: site.is_connected(3, 4) and site.is_connected(4, 4))
        assert site.expiries(4) == {"peer_ca": expiry_in("certs/ca.pem")}

        site.run("chasqui", "cluster", "init-certs", "--cluster", "home", "--node", 1, "--out", "foreign", "--days", 400)
        for name in ("node-1.pem", "node-1.key"):
            shutil.copy(f"foreign/{name}", site.etc(1))
        assert "not valid under cluster.ca" in site.check_config(1)
        site.servers[1].process.send_signal(signal.SIGHUP)
        wait_for("a certificate of another CA is refused", lambda: "the certificate for peers was not reloaded" in site.log(1))
        assert site.expiries(1)["peer"] == expiry_in("certs/node-1.pem")


@scenario
def expired_certificates(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.issue_certificates(days=1)
        for node in FOUNDERS:
            expire(site.etc(node) / f"node-{node}.pem", "-CA", "certs/ca.pem", "-CAkey", "certs/ca.key")
        site.start(*FOUNDERS)
        wait_for("the nodes refuse each other", lambda: all("TLS handshake failed" in site.log(node) for node in FOUNDERS))
        assert site.warnings(1) == [("certificate_expired", "peer", [1])]
        issue, install = commands_under("Renew the peer certificates")
        run_commands(site, issue)
        run_on_nodes(site, install, *FOUNDERS)
        site.wait_until_ready(*FOUNDERS)
        assert site.warnings(1) == []


@scenario
def ca_replacement(deploy: Deploy) -> None:
    with deploy(3) as site:
        os.mkdir("certs")
        self_sign("certs/ca", "chasqui cluster home", days=365, prefix=site.days_ago(345))
        site.issue_certificates(days=90)
        site.start_and_register()
        site.grow(4)
        wait_for("the joined node warns too", lambda: site.is_connected(4, 4) and 4 in site.warnings(4)[0][2])
        assert {warning[:2] for warning in site.warnings(4)} == {("certificate_expiring", "peer_ca")}
        assert "CA certificate on node 4 expires" in site.check_config(4)

        issue, trust_both, install, distrust_old = commands_under("Replace the cluster's CA")
        run_commands(site, issue)
        run_on_nodes(site, trust_both, *FOUNDERS)
        assert site.expiries(1)["peer_ca"] == expiry_in("certs/ca.pem"), "the node still depends on the old CA"
        site.grow(5)
        site.cluster(1, "drain", 4)
        wait_for("node 4 is drained", lambda: "drained" in site.cluster(1, "status").stdout and site.has_three_replicas(1))
        site.stop(4)
        site.cluster(1, "remove", 4)
        site.wait_until_ready(1, 2, 3, 5)
        with without_downtime(site):
            run_on_nodes(site, install, *FOUNDERS)
            run_on_nodes(site, distrust_old, *FOUNDERS)
        site.restart(2, 5)
        for node in (1, 2, 3, 5):
            wait_for("new connections work", lambda: site.is_connected(node, 4))
            assert site.warnings(node) == [] and site.expiries(node)["peer_ca"] == expiry_in("new-certs/ca.pem")


@scenario
def client_certificate(deploy: Deploy) -> None:
    with deploy() as site:
        self_sign("intermediate", "intermediate", days=365, prefix=site.days_ago(352))
        self_sign("server", "localhost", days=90)
        pathlib.Path("chain.pem").write_text(pathlib.Path("server.pem").read_text() + pathlib.Path("intermediate.pem").read_text())
        site.settings[1] = '[tls]\ncertificate = "chain.pem"\nkey = "server.key"'
        assert "tls.certificate) on node 1 expires on" in site.check_config(1)
        site.start(1)
        site.wait_until_ready(1)
        assert site.warnings(1) == [("certificate_expiring", "client", [1])]
        assert site.expiries(1) == {"client": expiry_in("intermediate.pem")}

        self_sign("server", "localhost", days=6)
        shutil.copy("server.pem", "chain.pem")
        site.servers[1].process.send_signal(signal.SIGHUP)
        wait_for("the metric has the new date", lambda: site.expiries(1) == {"client": expiry_in("server.pem")})
        assert site.metric(1, "chasqui_certificate_notice_seconds") == {'certificate="client"': 6 * DAY / 4}
        assert site.warnings(1) == []


@scenario
def versions(deploy: Deploy) -> None:
    with deploy() as site:
        site.start_and_register()
        site.grow(2, 3)
        printed = site.run("chasquid", "--version")
        version, commit = printed.stdout.split()[1], re.findall(r"^commit (\S+)$", printed.stderr, re.M)[0]
        assert version == (REPOSITORY / "VERSION").read_text().strip()
        client = site.run("chasqui", "--version")
        assert (client.stdout, client.stderr) == (f"chasqui {version}\n", f"commit {commit}\n")
        build = f"{version}, commit {commit}\n"
        wait_for("all versions are known", lambda: f"version of nodes 1, 2, 3: {build}" in site.cluster(1, "status").stdout)
        assert site.metric(2, "chasqui_build_info") == {f'version="{version}",commit="{commit}"': 1}
        site.stop(3)
        wait_for("a stopped node has no version", lambda: f"version of nodes 1, 2: {build}" in site.cluster(1, "status").stdout)
        assert [one.get("commit") for one in site.admin(1, "cluster")["processes"]] == [commit, commit, None]


@scenario
def grown_server(deploy: Deploy) -> None:
    with deploy() as site:
        os.mkdir("backups")
        os.symlink("backups", "mounted-elsewhere")
        shared = '[accounts]\ndirectory = true\n[backup]\nkeep_days = 30\ndestination = '
        site.settings = {1: shared + '"backups"', 2: shared + '"mounted-elsewhere"', 3: "[accounts]\ndirectory = true"}
        site.start_and_register()
        for node in (2, 3):
            token = json.loads(site.cluster(1, "invite", "--address", site.peer_address(1), "--json").stdout)["token"]
            joined = site.cluster(node, "join", site.peer_address(1), token, "--address", site.peer_address(node), "--json")
            assert json.loads(joined.stdout)["process"] == node
            assert json.loads(joined.stdout)["missing_settings"] == ["backup.destination"]
        expire(site.data(2) / "peer.pem", "-key", site.data(2) / "peer.key")  # Peers check only the key of a joined node.
        site.start(2, 3)

        for node, others in ((1, [3]), (2, [3]), (3, [1, 2])):
            wait_for(f"node {node} warns", lambda: site.warnings(node) == [("setting_differs", "backup.destination", others)])
            wait_for(f"node {node} logs it", lambda: "The setting backup.destination is" in site.log(node))
            assert site.metric(node, "chasqui_setting_differs") == {f'key="backup.destination",peer="{n}"': 1 for n in others}
            assert site.expiries(node) == {}, "a cluster that was formed with tokens has nothing that expires"
        assert "backup.destination is not set on node 3, but set on nodes 1 and 2." in site.cluster(3, "status").stderr

        site.settings[3] = site.settings[1]
        site.restart(3)
        for node in (1, 2, 3):
            wait_for("the warning has ended", lambda: site.is_connected(node, 3) and site.warnings(node) == [])
            assert site.metric(node, "chasqui_setting_differs") == {}


@scenario
def shared_secrets(deploy: Deploy) -> None:
    keys = ["backup.key_file", "calls.turn_secret_file", "oidc.client_secret_file"]
    with deploy() as site:
        os.mkdir("backups")
        for node in (1, 2, 3):
            (site.root / f"secret-{node}").write_text(f"the-secret-that-all-nodes-should-have-{node}")
            site.settings[node] = f"""
                [backup]\ndestination = "backups"\nkey_file = "secret-{node}"
                [calls]\nturn_urls = ["turn:{site.host}:3478"]\nturn_secret_file = "secret-{node}"
                [http]\npublic = ["{site.url()}"]
                [oidc]\nissuer = "https://{site.host}"\nclient_id = "chat"\nclient_secret_file = "secret-{node}"
            """
        site.start_and_register()
        site.grow(2)
        for node, other in ((1, 2), (2, 1)):
            wait_for(f"node {node} warns", lambda: site.warnings(node) == [("setting_differs", key, [other]) for key in keys])
            wait_for(f"node {node} logs it", lambda: site.log(node).count("The secret in") == len(keys))
            shown = json.dumps([site.admin(node, "cluster"), site.admin(node, "stats")]) + site.log(node)
            assert not re.findall(r"the-secret|[0-9a-f]{64}|[\w+/]{43}=", shown)

        site.settings[3] = site.settings[1].replace('client_secret_file = "secret-1"', "")
        site.grow(3)
        series = {f'key="{key}",peer="2"' for key in keys} | {'key="oidc.client_secret_file",peer="3"'}
        wait_for("the metric has both kinds of difference", lambda: set(site.metric(1, "chasqui_setting_differs")) == series)

        (site.root / "secret-2").write_text("\ufeffthe-secret-that-all-nodes-should-have-1\r\n")
        site.settings[3] = site.settings[1]
        site.restart(2, 3)
        wait_for("the warnings have ended", lambda: site.is_connected(1, 3) and site.warnings(1) == [])


@scenario
def backup_status(deploy: Deploy) -> None:
    """A stand-in for the admin socket adds each state of the backup to a real status."""
    with deploy() as site, socket.socket(socket.AF_UNIX) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
        site.start(1)
        site.wait_until_ready(1)
        plain = site.cluster(1, "status")
        assert "backup" not in plain.stdout and plain.stderr == ""
        site.data(2).mkdir()
        listener.bind(str(site.data(2) / "admin.sock"))
        listener.listen()
        listener.settimeout(60)

        def status_with(**members: Any) -> tuple[str, str]:
            command = pool.submit(site.cluster, 2, "status")
            with listener.accept()[0] as connection:
                connection.recv(100)
                connection.sendall(json.dumps(site.admin(1, "cluster") | members).encode() + b"\n")
            return command.result().stdout.removeprefix(plain.stdout), command.result().stderr

        point = "2027-03-01T14:30:00Z"
        for age_ms, age in ((21_999, "21 s"), (600_000, "10 min"), (90_000_000, "25 h"), (3_000 * DAY, "3 days")):
            backup = {"recovery_point": point, "recovery_point_age_ms": age_ms}
            assert status_with(backup=backup) == (f"backup: restorable until {point} ({age} ago)\n", "")
        late = status_with(backup={"recovery_point": None}, warnings=[{"code": "backup_problem", "message": "Shard 3 has a gap."}])
        assert late == ("backup: no recovery point is known\n", "warning: Shard 3 has a gap.\n")


if __name__ == "__main__":
    main(Site.factory)
