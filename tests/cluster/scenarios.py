#!/usr/bin/env python3
"""People who stay connected to node 1 get their receipts after a fault elsewhere in the cluster."""

import contextlib
import json
import subprocess
import time

from pyharness import processes
from pyharness.deployment import PASSWORD, Deployment
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

# The accounts' IDs are random, so it takes many pairs to make sure that some receipt crosses the fault.
PEOPLE = [f"person{number}" for number in range(24)]


class Site(Deployment):
    """Nodes 2 and 3 reach each other through `proxies`, if there are any."""

    proxies = {}

    def _peer_entry(self, node, peer):
        if self.proxies and {node, peer} == {2, 3}:
            return f'{{node = {peer}, address = "{self.proxies[peer].address}"}}'
        return super()._peer_entry(node, peer)

    def is_balanced(self):
        return all(process["leads"] >= 3 for process in json.loads(self.cluster(1, "status", "--json").stdout)["processes"])


class Chats:
    """Everyone has a chat with one partner open, and therefore reads each line when it arrives."""

    def __init__(self, site, stack):
        site.start_all()
        for name in PEOPLE:
            site.cli(name, "register", name, *PASSWORD)
        self.screens = [site.root / f"{name}.screen" for name in PEOPLE]
        self.clients = []
        for number, name in enumerate(PEOPLE):
            command = [site.programs / "chasqui", "--home", name, "--server", site.url(1), "--json", "chat", PEOPLE[number ^ 1]]
            self.clients.append(stack.enter_context(processes.running(command, self.screens[number], stdin=subprocess.PIPE)))
        wait_for("every node leads shards", site.is_balanced)
        self.write("hello")
        self.expect_receipts("hello")

    def write(self, text, pause_s=0.0):
        for client in self.clients:
            client.stdin.write(f"{text}\n".encode())
            client.stdin.flush()
            time.sleep(pause_s)

    def all_show(self, text, state):
        """A received line has no state."""
        def shows(screen):
            events = [json.loads(line) for line in screen.read_text().split("\n")[:-1] if line.startswith("{")]
            return any(event.get("text") == text and event.get("state") == state for event in events)
        return all(map(shows, self.screens))

    def expect_receipts(self, text):
        wait_for(f"everyone has received '{text}'", lambda: self.all_show(text, None))
        wait_for(f"every sender sees that '{text}' was read", lambda: self.all_show(text, "read"), seconds=10)


@scenario
def receipts_survive_a_graceful_restart(deploy):
    with deploy(3, shards=12) as site, contextlib.ExitStack() as stack:
        chats = Chats(site, stack)
        for node in (2, 3, 2):
            text = f"restart at {time.monotonic()}"
            chats.write(text, pause_s=0.005)
            site.restart(node)
            wait_for("every node leads shards", site.is_balanced)
            chats.expect_receipts(text)


@scenario
def receipts_survive_one_cut_peer_connection(deploy):
    with deploy(3, shards=12) as site, contextlib.ExitStack() as stack:
        site.proxies = {node: stack.enter_context(Proxy(site.peer_address(node))) for node in (2, 3)}
        chats = Chats(site, stack)
        for text in ("first cut", "second cut"):
            for proxy in site.proxies.values():
                proxy.set_faults(isHeld=True)
            chats.write(text)
            time.sleep(0.8)  # The duration of the fault. The reset discards the frames that the proxy has held.
            for proxy in site.proxies.values():
                proxy.reset()
                proxy.set_faults()
            chats.expect_receipts(text)


if __name__ == "__main__":
    main(Site.factory)
