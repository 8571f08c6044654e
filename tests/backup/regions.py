#!/usr/bin/env python3
"""Two regions of three nodes, with a proxy on every connection between them."""

import contextlib
import http.client
import json
import pathlib
import statistics
import time

from cells import PASSWORD, cell, register
from pyharness.backup_site import backup_site
from pyharness.proxy import Proxy
from pyharness.scenarios import main, manual_scenario, scenario
from pyharness.waiting import wait_for
from survivors import destroy, recover, stop_for_recovery

NODE_OF = {"ana": 1, "beto": 2, "wanda": 4, "walter": 5}


@contextlib.contextmanager
def two_regions(site):
    """Yields a function that sets the faults between the regions."""
    site.founders = 6
    site.regions = {node: "east" if node <= 3 else "west" for node in site.nodes}
    site.archive_continuously()
    with contextlib.ExitStack() as stack:
        proxies = {node: stack.enter_context(Proxy(site.peer_address(node))) for node in site.nodes}
        site.remote_addresses = {node: proxy.address for node, proxy in proxies.items()}

        def set_faults(**faults):
            for proxy in proxies.values():
                proxy.set_faults(**faults)

        site.start_all()
        assert "pass --region" in cell(site, "add", code=1)
        assert cell(site, "add", "--shards", 4, "--region", "west", node=4)["cell"]["nodes"] == [4, 5, 6]
        wait_for("node 5 knows the cell", lambda: cell(site, "list", node=5)["cells"][-1]["state"] == "open")
        assert [register(site, user, node) for user, node in NODE_OF.items()] == [0, 0, 1, 1]
        yield set_faults


def partition(site, length_s, client_of_walter="chasqui"):
    def run(user, *arguments, **options):
        return site.cli(user, *arguments, node=NODE_OF[user], program=client_of_walter if user == "walter" else "chasqui", **options)

    def texts(user, other):
        events = map(json.loads, run(user, "--json", "history", other, "--limit", 5_000).stdout.splitlines())
        return [event["text"] for event in events if event.get("text")]

    local = [("ana", "beto"), ("wanda", "walter"), ("walter", "wanda")]
    if client_of_walter != "chasqui":  # A released client cannot open the current one's folder.
        run("walter", "login", "walter", "--password-file", "password")
    for sender, recipient in [*local, ("ana", "wanda"), ("wanda", "ana"), ("beto", "ana")]:
        run(sender, "send", recipient, "before")
    yield
    sent = []
    end = time.monotonic() + length_s
    run("wanda", "send", "ana", "from the west")  # Their conversation is in the west.
    run("ana", "send", "wanda", "from the east", "--timeout", 1, code=None)
    while time.monotonic() < end:
        sent.append(f"local {len(sent)}")
        for sender, recipient in local:
            begun = time.monotonic()
            run(sender, "send", recipient, f"{sent[-1]} of {sender}")
            assert texts(recipient, sender)[-1] == f"{sent[-1]} of {sender}" and time.monotonic() < begun + 10
        assert all(map(site.is_ready, site.nodes))
        time.sleep(1)
    yield

    def check():
        for sender, recipient in local:
            assert [text for text in texts(recipient, sender) if text.endswith(sender)] == [f"{text} of {sender}" for text in sent]
        assert texts("wanda", "ana") == texts("ana", "wanda") == ["before", "before", "from the west", "from the east"]

    wait_for("the queued message is sent", lambda: run("ana", "inbox", code=None) and len(texts("wanda", "ana")) == 4)
    check()
    yield check


def survive_partition(site, length_s, client_of_walter="chasqui"):
    with two_regions(site) as set_faults:
        if client_of_walter != "chasqui":
            (site.root / "walter").rename(site.root / "walter-current")
        steps = partition(site, length_s, client_of_walter)
        set_faults(delayMs=40)
        next(steps)
        set_faults(isHeld=True)
        next(steps)
        if length_s > 60:
            begun = time.monotonic()
            site.cluster(4, "cell", "close", 0, code=3)
            assert time.monotonic() < begun + 75, "a change of the cluster gives up after a minute"
        set_faults(delayMs=40)
        check = next(steps)
        site.wait_for_archive()
        site.extra_config = ""
        assert all("warnings" not in result for result in site.restore_in_parallel(nodes=6).values())
        assert [one["nodes"] for one in cell(site, "list")["cells"]] == [[1, 2, 3], [4, 5, 6]]
        check()


@scenario
def partition_between_regions(site):
    survive_partition(site, 25)


@scenario
def recovery_from_a_lost_region(site):
    with two_regions(site):
        site.cli("wanda", "send", "walter", "in the west", node=4)
        site.wait_for_archive()
        destroy(site, (4, 5, 6))
        site.remote_addresses = {}  # A proxy accepts connections, which the recovery takes for a running node.
        for node in site.servers:
            site.write_config(node)
        commands = stop_for_recovery(site)
        for result in recover(site, commands).values():
            assert result["warnings"] == ["cell 1 was in the region west, and is now in the region east"]
        site.start(*commands)
        site.wait_until_ready(*commands)
        assert site.read("walter", "wanda") == ["in the west"]
        wait_for("every shard has three replicas", lambda: site.has_three_replicas(1))
        site.cluster(1, "verify")


@manual_scenario
def long_partition(site, released_client: pathlib.Path):
    """Five minutes, while one of the users runs a released `chasqui`."""
    survive_partition(site, 300, released_client)


@manual_scenario
def local_latency(site, rounds: int = 5):
    """Prints the median time of a send within the west, without a delay between the regions and with 80 ms each way."""
    with two_regions(site) as set_faults:
        wendy = site.objects("wendy", "register", "wendy", *PASSWORD, node=5)[0]["user"]
        headers = {"Authorization": "Bearer " + site.cli("wanda", "token", node=4).stdout.strip()}
        connection = http.client.HTTPConnection(site.host, 7404, timeout=10)
        times = {0: [], 80: []}
        for delay_ms in [0, 80] * rounds:
            set_faults(delayMs=delay_ms)
            time.sleep(2)
            for _ in range(100):
                begun = time.monotonic()
                connection.request("POST", "/v1/messages", json.dumps({"to": f"id:{wendy}", "text": "hola"}), headers)
                response = connection.getresponse()
                assert response.read() and response.status == 201
                times[delay_ms].append(1_000 * (time.monotonic() - begun))
                time.sleep(0.02)
        near, far = map(statistics.median, times.values())
        print(f"p50 without the delay {near:.2f} ms, with it {far:.2f} ms, ratio {far / near:.2f}")


if __name__ == "__main__":
    main(backup_site)
