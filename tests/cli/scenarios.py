#!/usr/bin/env python3
"""Tests of what the command line keeps, erases and reveals."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import tempfile
import urllib.request

from pyharness.deployment import PASSWORD, Deployment
from pyharness.scenarios import main, scenario


@contextlib.contextmanager
def registered_site(programs):
    with Deployment.factory(programs) as deploy, deploy() as site:
        site.start_and_register()
        yield site


def send_file(site, name, content, *caption):
    pathlib.Path(name).write_text(content)
    site.user(1, "send", "ana", "--file", name, *caption)


def saved(site, seq):
    return pathlib.Path(site.user(1, "save", "ana", seq, "-o", tempfile.mkdtemp(dir=".")).stdout.strip())


def stored_bytes(home):
    return b"".join(path.read_bytes() for path in pathlib.Path(home).rglob("*") if path.is_file())


@scenario
def captions(site):
    send_file(site, "agenda.txt", "item one", "frist")
    site.user(1, "edit", "ana", 1, "first")
    assert saved(site, 1).read_text() == "item one"
    for later_messages in (1, 30):  # the chat shows the target only in the first round
        site.fill(later_messages)
        site.user(1, "inbox")
        site.user(1, "chat", "ana", text=f"/edit #1 round {later_messages}\nafterwards\n")
        assert saved(site, 1).read_text() == "item one"
        assert f"round {later_messages}" in site.user(1, "history", "ana", "--after", 0, "--limit", 1).stdout
        assert site.history(1)[-1]["text"] == "afterwards"


@scenario
def pipes(site):
    site.user(1, "send", "ana", "--file", "-", "--name", "build.log", "the log", text="line\n" * 50_000)
    copy = saved(site, 1)
    assert (copy.name, copy.read_text()) == ("build.log", "line\n" * 50_000)
    assert not list(pathlib.Path("home/spool").iterdir())
    site.user(1, "send", "ana", "--file", copy, "-", text="\ufefftwo\r\nlines\r\n")
    assert '"two\\nlines"' in json.dumps(site.history(1)[-1])
    assert "only once" in site.user(1, "send", "ana", "--file", "-", "-", text="x", code=2).stderr
    assert "empty" in site.user(1, "send", "ana", "--file", "-", code=1).stderr
    assert "not attached" in site.user(1, "send", "ana", "--file", copy, "password").stderr


@scenario
def unsent_input(site):
    assert "not sent" in site.user(1, "chat", "ana", text="/usr/bin is full\nsecond\n", code=1).stderr
    assert site.texts(1) == ["second"]
    for command in ("send ana -", "chat ana"):
        for redirection in ("<&-", "</"):
            script = f'"$0" --home home {command} {redirection}'
            ran = subprocess.run(["sh", "-c", script, site.programs / "chasqui"], capture_output=True, timeout=60)
            assert ran.returncode != 0 and b"cannot read stdin" in ran.stderr, ran


@scenario
def downloads(site):
    send_file(site, "a.txt", "sent")
    target = pathlib.Path("target")
    target.mkdir()
    (target / "a.txt").symlink_to("nowhere")
    for name in ("a.txt.part", "a (2).txt.part"):
        (target / name).write_text("mine")
    site.user(1, "save", "ana", 1, "-o", target)
    assert (target / "a.txt").is_symlink()
    assert sorted(path.read_text() for path in target.iterdir() if path.exists()) == ["mine", "mine", "sent"]
    send_file(site, "é" * 125 + ".txt", "long")
    assert saved(site, 2).read_text() == "long"


@scenario
def revocation(site):
    site.user(1, "send", "ana", "a private note")
    for command in (("devices", 2, "--revoke"), ("unregister", *PASSWORD)):
        site.cli("laptop", "login", "ana", *PASSWORD)
        site.cli("laptop", "conversations")
        assert b"a private note" in stored_bytes("laptop")
        site.user(1, *command)
        for _ in range(2):
            assert "logged out" in site.cli("laptop", "inbox", code=1).stderr
            assert b"a private note" not in stored_bytes("laptop")
        site.cli("laptop", "logout")


@scenario
def unknown_device(site):
    site.user(1, "send", "ana", "first")
    site.stop(1)
    shutil.copytree(site.data(1), "copy")
    site.start(1)
    site.wait_until_ready(1)
    site.cli("laptop", "login", "ana", *PASSWORD)
    site.cli("laptop", "inbox")
    site.stop(1)
    site.cli("laptop", "--timeout", 1, "chat", "ana", text="written offline\n", code=3)
    for replacement in (None, "copy"):  # an unmounted disk, then an older copy
        shutil.rmtree(site.data(1))
        if replacement:
            shutil.move(replacement, site.data(1))
        site.start(1)
        site.wait_until_ready(1)
        assert "does not know this device" in site.cli("laptop", "inbox", code=1).stderr
        assert "--force" in site.cli("laptop", "logout", code=1).stderr
        assert b"written offline" in stored_bytes("laptop")
        if not replacement:
            site.stop(1)
    site.cli("laptop", "login", "ana", *PASSWORD)
    site.cli("laptop", "send", "ana", "last")
    assert site.texts(1) == ["first", "written offline", "last"]


@scenario
def export(site):
    for content in ("one", "two", "deleted"):
        send_file(site, "same.txt", content, "caption")
    site.user(1, "edit", "ana", 2, "edited")
    site.user(1, "delete", "ana", 3)
    lines = map(json.loads, site.user(1, "export", "--files", "out").stdout.splitlines())
    files = [(line["file"]["seq"], pathlib.Path(line["file"]["path"]).read_text()) for line in lines if "file" in line]
    assert files == [(1, "one"), (2, "two")]
    site.user(1, "export", "--files", "same.txt", code=2)


@scenario
def metadata(site):
    video, audio, tag = "-f lavfi -i color=s=32x32:d=0.2", "-f lavfi -i sine=d=0.2", "-metadata location=+51.4779-000.0015/"
    pathlib.Path("log.srt").write_text("1\n00:00:00,000 --> 00:00:00,200\n51.4779\n")
    for name, arguments, kind, warns in [
        ("a.webm", f"{video} {tag}", "video/webm", False),
        ("b.webm", f"{audio} {tag} -live 1", "audio/webm", False),
        ("c.m4a", f"{audio} {tag}", "audio/mp4", False),
        ("d.mp4", f"{audio} -metadata title=Overture", "audio/mp4", False),
        ("e.mov", f"{video} {tag}", "video/quicktime", False),
        ("f.mp4", f"{video} -i log.srt -c:s mov_text", "video/mp4", True),
        ("g.mkv", f"{video} -i log.srt", "video/webm", True),
        ("h.mp4", f"{video} -c:v mjpeg", "video/mp4", True),
        ("i.tiff", f"{video} -frames:v 1", "application/octet-stream", True),
        ("j.flac", f"{audio} {tag}", "audio/flac", True),
        ("k.mp3", f"{audio} -i i.tiff -map 0 -map 1 -c:v png", "audio/mpeg", False),
    ]:
        subprocess.check_call(["ffmpeg", "-nostdin", "-v", "error", *arguments.split(), name])
        assert ("may reveal where" in site.user(1, "send", "ana", "--file", name).stderr) == warns, name
        message = site.history(1)[-1]
        assert message["files"][0]["type"] == kind, message
        tags = subprocess.run(["ffmpeg", "-nostdin", "-xerror", "-i", saved(site, message["seq"]), "-f", "null", "-"],
                              capture_output=True, check=True).stderr
        assert warns or b"51.47" not in tags, name
        assert (b"Overture" in tags) == ("Overture" in arguments)
    assert message["files"][0].get("preview"), "the cover of a song is its preview"
    assert site.user(1, "send", "ana", "--unchanged", "--file", "i.tiff").stderr == ""


@scenario
def signed_links(site):
    send_file(site, "a.txt", "content")
    message, origin = site.history(1)[0], site.url()
    token = "{user}.{device}.{secret}".format(**json.loads(pathlib.Path("home/credentials.json").read_text()))
    url = f"{origin}/v1/files/{message['conversation']}/1/{message['files'][0]['hash']}"
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    link = json.load(opener.open(urllib.request.Request(url, b"", {"Authorization": f"Bearer {token}"})))["url"]
    with opener.open(f"{origin}{link}&name=a%C3%B1o;'%0D%0AX:1.pdf") as response:
        assert response.read() == b"content"
        assert response.headers["Content-Disposition"] == "attachment; filename*=UTF-8''a%C3%B1o%3b%27%0D%0AX%3a1.pdf"
        assert response.headers["Cross-Origin-Resource-Policy"] == "cross-origin"
        assert response.headers["Cache-Control"] == "no-store"


if __name__ == "__main__":
    main(registered_site)
