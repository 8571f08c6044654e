"""Scenarios for the image, the Compose file and the Helm chart. Run them with `check`."""

import contextlib
import json
import os
import pathlib
import re

import kubernetes_scenarios  # noqa: F401 (the import registers its scenarios)
import public_cas
import recovery_scenarios  # noqa: F401
from chart import CHART, Pod, Release, helm
from chat import Chat
from compose_project import ComposeProject, render
from pyharness import REPOSITORY, turn
from pyharness.processes import attach_logs
from pyharness.scenarios import main, scenario, slow_scenario
from sandbox import CLIENT_ADDRESS, Sandbox, responds, run, start, succeeds, wait_for

INGRESS = {"host": "chat.example.org", "trustedProxies": [CLIENT_ADDRESS, "10.1.0.0/16"], "ingress": {"enabled": True}}


def block_cache_bytes(server: str) -> int:
    """Returns the size that the server logged at its latest start."""
    return int(re.findall(r"block_cache_bytes\W+(\d+)", pathlib.Path(f"{server}.log").read_text())[-1])


@slow_scenario
def image(bin_dir):
    print(run(REPOSITORY / "packaging/container/build_image", bin_dir, "image.tar"))
    assert os.path.getsize("image.tar") < 48 << 20
    buildah = ["buildah", "--root", os.path.abspath("storage"), "--runroot", os.path.abspath("run"), "--storage-driver", "vfs"]
    container = run(*buildah, "from", "--quiet", "oci-archive:image.tar").strip()
    entrypoint = json.loads(run(*buildah, "inspect", container))["OCIv1"]["config"]["Entrypoint"]
    execute = [*buildah, "run", "--isolation", "chroot", container, "--"]
    assert run(*execute, "grep", "^Uid", "/proc/self/status").split()[1:] == ["65532"] * 4
    assert "Permission denied" in run(*execute, "rm", "/usr/bin/chasquid", fails=True)
    assert "--insecure" in run(*execute, *entrypoint, fails=True)
    start("server", *execute, *entrypoint, "--insecure")
    wait_for("the server", lambda: responds("http://127.0.0.1:8080/readyz"))
    Chat("http://127.0.0.1:8080").exchange()
    run(*execute, "chasqui", "cluster", "verify")


@slow_scenario
def image_public_cas(bin_dir: str) -> None:
    public_cas.check(bin_dir)


@slow_scenario
def compose(bin_dir):
    # Caddy uses its internal CA for this name. Unlike "localhost", curl does not resolve it to the loopback address.
    url, ca = "https://chat.local", "proxy/caddy/pki/authorities/local/root.crt"
    project = ComposeProject(Sandbox(bin_dir), "chat.local")
    project.up()
    assert [block_cache_bytes(f"node{node}") for node in (1, 2, 3)] == [512 << 20] * 3
    run("openssl", "x509", "-checkend", 9 * 365 * 86400, "-in", "tls1/node.pem")
    wait_for("the proxy", lambda: succeeds("curl", "--fail", "--cacert", ca, f"{url}/readyz"))
    assert f"sees this client as {CLIENT_ADDRESS}." in run("chasqui", "--ca-file", ca, "doctor", url)
    chat = Chat(url, "--ca-file", ca)
    chat.exchange()
    project.processes["node1"].kill()
    chat.exchange()
    project.processes["node2"].kill()
    wait_for("the last node to fail its health check", lambda: not project.is_healthy("node3"))
    project.down()
    project.up()
    chat.exchange()


@scenario
def compose_calls(_: str) -> None:
    """Runs the scripts of two services with local paths. Debian's coturn replaces the coturn image."""
    plain = render()
    assert "relay" not in plain
    assert plain["node1"]["environment"]["CHASQUID_CALLS_TURN_URLS"] == ""
    assert plain["node1"]["environment"]["CHASQUID_CALLS_TURN_SECRET_FILE"] == ""

    def command(service: dict) -> list[str]:
        paths = {volume["target"]: os.path.abspath(volume["source"]) for volume in service["volumes"]}
        paths |= {"/tmp": os.getcwd(), "/tls/$node": os.path.abspath("tls$node")}
        *shell, script = service["entrypoint"]
        script = re.sub(f"(?<=[ >])({'|'.join(map(re.escape, paths))})", lambda match: paths[match[0]], script)
        return ["env", *map("=".join, service.get("environment", {}).items()), *shell, script]

    # An existing installation already has its certificates.
    run("mkdir", "ca", "tls1", "tls2", "tls3", "turn")
    run("touch", "ca/ca.pem", *(f"ca/node-{node}.{kind}" for node in (1, 2, 3) for kind in ("pem", "key")))
    run(*command(plain["certificates"]))
    secret = pathlib.Path("turn/secret").read_text().strip()
    assert len(secret) >= 16
    run(*command(plain["certificates"]))
    assert "set CHASQUI_RELAY_ADDRESS" in run(*command(render(COMPOSE_PROFILES="calls")["relay"]), fails=True)

    public, private = "203.0.113.5", "10.0.0.5"
    run("ip", "link", "add", "lan", "up", "type", "bridge")  # coturn does not start if it finds only a loopback interface.
    for address, local in [(f"{public}/{private}", private), (public, public)]:
        services = render(COMPOSE_PROFILES="calls", CHASQUI_HOST="chat.local", CHASQUI_RELAY_ADDRESS=address)
        for node in (services[f"node{number}"] for number in (1, 2, 3)):
            assert node["environment"]["CHASQUID_CALLS_TURN_URLS"] == "turn:chat.local:3478,turn:chat.local:3478?transport=tcp"
            assert node["environment"]["CHASQUID_CALLS_TURN_SECRET_FILE"] == "/turn/secret"
            assert ("turn", "/turn") in [(volume["source"], volume["target"]) for volume in node["volumes"]]
        run("ip", "address", "add", f"{local}/32", "dev", "lan")
        relay = start("relay", *command(services["relay"]))
        wait_for("the relay", lambda: turn.is_listening(("127.0.0.1", 3478)), seconds=30)
        with turn.TurnClient(("127.0.0.1", 3478), turn.credential(secret)) as client:
            assert client.allocate() == turn.OK
            assert client.relayed_address()[0] == public
            assert client.create_permission(public) == turn.OK
            assert client.create_permission("10.0.0.6") == turn.FORBIDDEN
        relay.kill()
        relay.wait()


def install_chart(bin_dir):
    sandbox, release = Sandbox(bin_dir), Release(**INGRESS, env={"CHASQUID_STORAGE_BLOCK_CACHE_BYTES": 33554432})
    pods = [Pod(sandbox, release, ordinal) for ordinal in range(release.spec["replicas"])]
    # The first pod must stay alive although its peers' names do not resolve, and Kubernetes must not wait for it.
    pods[0].start()
    assert pods[0].probe("livenessProbe") and not pods[0].probe("readinessProbe")
    assert release.spec["podManagementPolicy"] == "Parallel"
    assert release.objects["Service", release.spec["serviceName"]]["spec"]["publishNotReadyAddresses"]
    for pod in pods[1:]:
        pod.start()
    wait_for("ready pods", lambda: all(pod.probe("readinessProbe") for pod in pods))
    invitation = pods[0].execute("chasqui", "admin", "invitation", "create", "--uses", 2)
    chat = Chat(",".join(pod.url() for pod in pods), invitation=invitation)
    chat.exchange(pods[0].url(), pods[2].url())
    return pods, chat


@slow_scenario
def helm_first_start(bin_dir):
    [pod, *_], _ = install_chart(bin_dir)
    assert responds(pod.url("metrics") + "/metrics")
    assert "192.0.2.7" in run("curl", "--header", "X-Forwarded-For: 192.0.2.7", pod.url() + "/v1/diagnostics")
    run("openssl", "x509", "-checkend", 9 * 365 * 86400, stdin=pod.execute("cat", "/tls/node-1.pem"))
    assert not succeeds(*pod.prefix, "cat", "/tls/ca.key"), "the server can read the CA's key"

    carla, password = ["chasqui", "--home", "carla", "--server", pod.url()], ["--password-file", "password"]
    assert "--invitation" in run(*carla, "register", "carla", *password, fails=True)
    link = pod.execute(*(word.replace("USERNAME", "carla") for word in pod.release.command_in_notes("--admin")))
    assert link.startswith("https://chat.example.org/#reset=")
    run(*carla, "reset-password", link, *password)
    run(*carla, "login", "carla", *password)
    assert "beto" in run(*carla, "admin", "user", "show", "beto")


@slow_scenario
def helm_restarts(bin_dir):
    """Every start gives the pod a new IP address and a new certificate."""
    pods, chat = install_chart(bin_dir)
    for pod in reversed(pods):
        pod.delete()
        chat.exchange(*(other.url() for other in pods if other is not pod))
        pod.start()
        wait_for(f"{pod.name} to be ready", pod.is_ready)
    for pod in pods:
        pod.process.kill()
        pod.process.wait()
    with_new_ca = Release()
    for pod in pods:
        pod.release = with_new_ca
        pod.start()
    wait_for("ready pods", lambda: all(pod.probe("readinessProbe") for pod in pods))
    chat.exchange()


@slow_scenario
def helm_lost_volume(bin_dir):
    [first, _, last], chat = install_chart(bin_dir)
    last.delete()
    run("rm", "-r", f"{last.name}/data")
    last.start()
    wait_for("the new disk to be noticed", lambda: succeeds(*first.prefix, "chasqui", "cluster", "replace", "3", "--dry-run"))
    assert last.probe("livenessProbe") and not last.probe("readinessProbe")
    first.execute("chasqui", "cluster", "replace", 3)
    wait_for("the replaced pod to be ready", last.is_ready)
    chat.exchange(last.url(), last.url())


@slow_scenario
def helm_scaling(bin_dir):
    [first, *_], chat = install_chart(bin_dir)
    scaled = Release(replicas=4)
    assert scaled.spec["template"] == Release().spec["template"], "scaling would restart the pods"
    added = Pod(first.sandbox, first.release, 3)
    added.create()
    wait_for("the instructions", lambda: "waiting to join" in pathlib.Path(f"{added.name}.log").read_text())
    token = json.loads(first.execute(*scaled.command_in_notes("invite"), "--json"))["token"]
    added.execute(*(word.replace("TOKEN", token) for word in scaled.command_in_notes("cluster join")))
    added.start_server()
    status = scaled.command_in_notes("cluster status")
    wait_for("node 4 to hold shards", lambda: re.search(r"node 4 .*holds [1-9]", first.execute(*status)))
    added.delete()
    added.start()
    wait_for("the added pod to be ready", added.is_ready)
    chat.exchange(added.url(), first.url())
    first.execute("chasqui", "cluster", "drain", 4)
    wait_for("the drain", lambda: "it can be removed" in first.execute(*status))
    added.delete()
    first.execute("chasqui", "cluster", "remove", 4)
    chat.exchange()


@slow_scenario
def helm_memory(bin_dir: str) -> None:
    sandbox = Sandbox(bin_dir)

    def cache_with(**values: object) -> int:
        pod = Pod(sandbox, Release(**values), 0)
        pod.start()
        pod.process.terminate()
        pod.process.wait(60)
        return block_cache_bytes(pod.name)

    assert cache_with() == 256 << 20
    assert cache_with(resources={"requests": {"memory": "32Gi"}}) == 8 << 30
    assert cache_with(env={"CHASQUID_STORAGE_BLOCK_CACHE_BYTES": 700 << 20}) == 700 << 20
    (sandbox.root / "cache_size").write_text(str(600 << 20))
    assert cache_with(env={"CHASQUID_STORAGE_BLOCK_CACHE_BYTES_FILE": "/cache_size"}) == 600 << 20
    assert cache_with(resources={"requests": {"memory": None}}) == cache_with(env={"CHASQUID_STORAGE_BLOCK_CACHE_BYTES": 0})


@scenario
def helm_values(_):
    run("helm", "lint", "--strict", CHART, "--set", "image=localhost/chasqui:1")
    for values, error in [({"image": ""}, "image is not set"), ({"replicas": 2}, "set it to 3 or more"),
                          ({"cluster": {"initialNodes": 2}}, "initialNodes"), ({"replicaCount": 5}, "replicaCount"),
                          ({"host": "https://chat.example.org"}, "/host"), ({**INGRESS, "host": ""}, "set host"),
                          ({**INGRESS, "trustedProxies": []}, "trustedProxies is empty")]:
        assert error in helm("template", fails=True, **values), values
    assert Release(replicas=0).spec["replicas"] == 0
    # After `helm upgrade --reuse-values` from an older chart, the newer keys are absent.
    assert Release(updateStrategy=None, allowUnreadyUpgrade=None, maintenance=None).spec == Release().spec
    assert "/maintenance" in helm("template", fails=True, maintenance="false")
    maintenance = Release(maintenance=True, env={"PATH": "/opt:/bin"})
    assert maintenance.notes.startswith("Warning: maintenance is set")
    assert maintenance.spec["updateStrategy"] == {"type": "OnDelete"}
    assert maintenance.environment() == Release().environment() | {"PATH": "/tmp/bin:/opt:/bin"}
    assert [key for key in maintenance.spec["template"]["spec"]["containers"][0] if "Probe" in key] == ["readinessProbe"]
    assert Release(cluster={"initialNodes": 5}, peerCaSecret="own").spec["replicas"] == 5
    assert helm("template", peerCaSecret="own") == helm("template", peerCaSecret="own")


@scenario
def helm_accounts(_: str) -> None:
    assert Release().environment()["CHASQUID_ACCOUNTS_REGISTRATION"] == "invite"
    assert Release(env={"CHASQUID_ACCOUNTS_REGISTRATION": "open"}).environment()["CHASQUID_ACCOUNTS_REGISTRATION"] == "open"
    # `helm upgrade --reuse-values` from an older chart has no value for the key.
    for trust, expected in [({}, "public"), ({"trust": None}, "public"), ({"trust": "organization"}, "organization")]:
        assert Release(accounts=trust).environment()["CHASQUID_ACCOUNTS_TRUST"] == expected
    oidc = {"issuer": "https://id.example.org", "clientId": "0123", "clientSecret": {"name": "sso"}, "name": 'Ana\'s: "ID" #1',
            "requiredClaim": "groups=staff", "createAccounts": False}
    for values, error in [({"accounts": {"registration": "invited"}}, "registration"), ({"oidc": oidc}, "set host"),
                          ({"accounts": {"passwordLogin": False}}, "nobody could log in"),
                          ({**INGRESS, "oidc": {**oidc, "clientId": ""}}, "clientId is empty")]:
        assert error in helm("template", fails=True, **values), values

    release = Release(**INGRESS, oidc=oidc, accounts={"passwordLogin": False, "directory": True, "maxLoginAgeSeconds": 2_592_000})
    pod, environment = release.spec["template"]["spec"], release.environment()
    assert {"name": "oidc", "secret": {"secretName": "sso", "defaultMode": 0o440}} in pod["volumes"]
    assert {"name": "oidc", "mountPath": "/oidc", "readOnly": True} in pod["containers"][0]["volumeMounts"]
    assert environment["CHASQUID_OIDC_CLIENT_SECRET_FILE"] == "/oidc/client-secret"
    assert "promote" in release.command_in_notes("chasqui admin")

    # A real server must understand every variable.
    secret = pathlib.Path("client-secret")
    secret.write_text("a client secret")
    secret.chmod(0o440)
    environment["CHASQUID_OIDC_CLIENT_SECRET_FILE"] = str(secret)
    start("server", "env", *map("=".join, environment.items()), "chasquid", "--data-dir", "data", "--listen", "127.0.0.1:8080")
    wait_for("the server", lambda: responds("http://127.0.0.1:8080/readyz"))
    assert "CHASQUID_" not in pathlib.Path("server.log").read_text()
    settings = json.loads(run("curl", "http://127.0.0.1:8080/v1/settings"))
    assert settings == {"registration": "invite", "password_login": False, "directory": True, "sso_name": oidc["name"],
                        "push": True, "link_previews": False}


@scenario
def helm_calls(_: str) -> None:
    urls = ["turn:turn.example.org:3478", "turns:turn.example.org:443?transport=tcp"]
    calls = {"turnUrls": urls, "turnSecret": {"name": "relay"}}
    for values, error in [({"turnUrls": urls}, "turnSecret.name is empty"), ({**calls, "turnUrls": urls * 5}, "turnUrls"),
                          ({**calls, "turnUrls": ["turn://turn.example.org"]}, "turnUrls")]:
        assert error in helm("template", fails=True, calls=values), values
    without_calls = Release()
    assert not any("CALLS" in name for name in without_calls.environment())
    assert Release(calls=None).spec == Release(calls={**calls, "turnUrls": []}).spec == without_calls.spec

    release = Release(calls=calls)
    pod, environment = release.spec["template"]["spec"], release.environment()
    assert json.loads(environment["CHASQUID_CALLS_TURN_URLS"]) == urls
    assert environment["CHASQUID_CALLS_TURN_SECRET_FILE"] == "/turn/turn-secret"
    assert {"name": "turn", "secret": {"secretName": "relay", "defaultMode": 0o440}} in pod["volumes"]
    assert {"name": "turn", "mountPath": "/turn", "readOnly": True} in pod["containers"][0]["volumeMounts"]


@contextlib.contextmanager
def prepared_namespaces(programs):
    assert os.getpid() == 1, "this program changes mounts and network interfaces: run it with tests/deployment/container/check"
    os.umask(0o022)
    run("ip", "link", "set", "lo", "up")
    try:
        yield str(programs)
    except Exception as error:
        attach_logs(error, pathlib.Path())
        raise


if __name__ == "__main__":
    main(prepared_namespaces)
