#!/usr/bin/env python3
"""Follows the pages about running one server."""

import json
import pathlib

from pyharness import REPOSITORY, processes
from pyharness.addresses import free_port
from pyharness.scenarios import main, scenario
from pyharness.server import Server
from reader import Reader, reading, substitute
from settings import create_certificate


@scenario
def calls(reader: Reader) -> None:
    reader.open("docs/operating/calls.md")
    relay = REPOSITORY / "ci/loopback_relay"
    urls = processes.run(relay, "start", "relay").stdout.strip().split(",")
    try:
        reader.extra_config = f'[calls]\nturn_urls = {json.dumps(urls)}\nturn_secret_file = "relay/secret"\n'
        reader.start_with_admin()
        reader.home = "laptop"
        reader.through("doctor", shows=r"ok .*transport=tcp")
    finally:
        processes.run(relay, "stop", "relay")


@scenario
def containers(reader: Reader) -> None:
    reader.open("docs/operating/containers.md")
    reader.finish()
    assert pathlib.Path("certs/ca.pem").exists() and pathlib.Path("certs/ca.key").exists()


@scenario
def durability(reader: Reader) -> None:
    reader.open("docs/operating/durability.md")
    reader.start_with_admin()
    reader.until("chasquid check")
    reader.stop(1)


@scenario
def install(reader: Reader) -> None:
    reader.open("docs/operating/install.md")
    pathlib.Path("etc/default").write_text("# A comment\nCHASQUID_ACCOUNTS_DIRECTORY=true\n")
    reader.values["/etc/default/chasquid"] = "etc/default"
    reader.start_all()
    reader.through("readyz", shows='"status":"ready"')
    reader.finish()
    assert reader.account("ana")["is_admin"]


@scenario
def object_storage(reader: Reader) -> None:
    """This server has no bucket. tests/media/ covers how a server repairs objects and reloads the key file."""
    reader.open("docs/operating/object_storage.md")
    reader.start_all()
    reader.variables = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_SESSION_TOKEN": "token"}
    reader.finish()
    keys = pathlib.Path("etc/object_store.keys")
    assert keys.read_text() == "id\nsecret\ntoken\n" and keys.stat().st_mode & 0o777 == 0o600


@scenario
def proxy(reader: Reader) -> None:
    """This server has no proxy. tests/deployment/proxy/ covers the shipped configurations."""
    reader.open("docs/operating/proxy.md")
    reader.start_all()
    reader.through("doctor", shows="ok +connection +A Chasqui server responds")


@scenario
def threads(reader: Reader) -> None:
    reader.open("docs/operating/threads.md")
    reader.shards = 8
    reader.start_with_admin()
    reader.send("ana", "ana", "kept")
    reader.through("set-threads", shows="the number of threads is now 6")
    reader.finish()
    assert reader.read("ana", "ana") == ["kept"]


@scenario
def tls(reader: Reader) -> None:
    reader.open("docs/operating/tls.md")
    reader.start_all()
    create_certificate("fullchain.pem", "privkey.pem", reader.host)
    reader.variables["CURL_CA_BUNDLE"] = "fullchain.pem"
    reader.values["https://chat.example.org"] = reader.url().replace("http:", "https:")
    [settings] = reader.page.texts_under("Enable TLS (HTTPS)", "toml")
    reader.extra_config = substitute(settings[settings.index("[tls]"):], reader.values | {"/etc/chasqui": "etc"})
    reader.through("readyz", shows='"status":"ready"')

    reader.through("openssl req", {name: name for name in ("/CN=localhost", "IP:127.0.0.1")})  # Neither is a path or a destination.
    port = free_port()
    settings = '[storage]\nballast_bytes_max = 0\n[tls]\ncertificate = "certificate.pem"\nkey = "certificate.key"\n'
    trial = reader.servers[2] = Server(reader.programs, reader.data(2), settings, f"127.0.0.1:{port}")
    trial.start()
    trial.wait_until_ready()
    reader.through("register ana", {"https://localhost:8443": f"https://localhost:{port}"})


@scenario
def troubleshooting(reader: Reader) -> None:
    reader.open("docs/operating/troubleshooting.md")
    reader.start_with_admin("beto", "carla")
    reader.operator("bot", "create", "alerts")
    reader.send("ana", "beto", "hola")
    reader.values["id:4711"] = f"id:{reader.account('alerts')['id']}"
    reader.through("bot show", shows="alerts")
    reader.until("user show")
    reader.values["id:4711"] = f"id:{reader.account('carla')['id']}"
    reader.through("runbook_url", {"/usr/share/chasqui": f"'{REPOSITORY}/packaging'", "/etc/prometheus": "etc",
                                   "https://git.example.org": reader.url()})
    assert reader.account("carla")["is_suspended"]
    assert f"runbook_url: {reader.url()}/chasqui/blob/main/docs/" in pathlib.Path("etc/chasqui.yml").read_text()
    reader.through("why ana/beto", shows="beto is not connected")
    reader.finish()
    assert json.loads(pathlib.Path("bundle.json").read_text())


if __name__ == "__main__":
    main(reading)
