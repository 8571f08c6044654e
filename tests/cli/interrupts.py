#!/usr/bin/env python3
"""What Ctrl-C does while a command that has ended still sends what others have queued."""

import pathlib
import signal

from pyharness import processes
from pyharness.deployment import PASSWORD, Deployment
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


@scenario
def pending_upload_is_left_for_later(deploy):
    with deploy() as site, Proxy(site.url().removeprefix("http://"), http=True) as proxy:
        site.start_all()
        client = [site.programs / "chasqui", "--home", site.root / "ana", "--server", f"http://{proxy.address}"]
        processes.run(*client, "register", "ana", *PASSWORD)
        site.cli("beto", "register", "beto", *PASSWORD)
        proxy.inject = lambda method, url: (503, "") if url.startswith(("/v1/uploads", "/v1/files")) else None
        pathlib.Path("plan.txt").write_text("the plan")
        processes.run(*client, "--timeout", 2, "send", "beto", "--file", "plan.txt", code=3)

        log = site.root / "follower.log"
        with processes.running([*client, "--timeout", 200, "inbox", "--follow"], log) as follower:
            site.cli("beto", "send", "ana", "are you there")
            wait_for("the follower is connected", lambda: "are you there" in log.read_text())
            follower.send_signal(signal.SIGINT)
            wait_for("it turns to the upload", lambda: "press Ctrl-C to leave it for later" in log.read_text())
            follower.send_signal(signal.SIGINT)
            assert follower.wait(20) == -signal.SIGINT

        proxy.inject = lambda method, url: None
        processes.run(*client, "send", "beto", "next")
        assert site.cli("beto", "history", "ana").stdout.count("plan.txt") == 1


if __name__ == "__main__":
    main(Deployment.factory)
