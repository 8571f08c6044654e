#!/usr/bin/env python3
"""Starts or stops a loopback server with sample conversations and a bot. Run it through `./dev demo`."""

import argparse
import fcntl
import os
import pathlib
import shlex
import signal
import sys

import samples
from bot import Bot
from server import DemoError, Server, wait_until


def try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


class Demo:
    """A command locks the folder while it runs. The bot's process holds the lock file until it exits with the server."""

    def __init__(self, server: Server) -> None:
        self.server = server
        server.create_folder()
        self.command_lock = os.open(server.folder, os.O_RDONLY)
        wait_until(f"another demo command in {server.folder} has finished", lambda: try_lock(self.command_lock))
        self.bot_lock = os.open(server.lock_file, os.O_RDWR)

    def is_running(self) -> bool:
        return self.server.pid() is not None and not try_lock(self.bot_lock)

    def stop(self) -> None:
        self.server.stop()
        wait_until("the bot has exited", lambda: try_lock(self.bot_lock))

    def start(self, port: int | None, reset: bool) -> None:
        self.stop()
        token_file = self.server.folder / "bot_token"  # It is written last, so an interrupted setup starts again.
        port = self.server.choose_port(port)
        if reset or not token_file.exists():
            self.server.erase()
        try:
            with Bot(self.server) as bot:
                self.server.start(port, bot.origin)
                if not token_file.exists():
                    print("Creating the sample conversations...", flush=True)
                    token_file.write_text(samples.create(self.server))
                bot.subscribe(token_file.read_text())
                is_bot_process = os.fork() == 0
                if is_bot_process:
                    self.detach()
                    bot.run()
        except BaseException:
            self.server.stop()
            raise
        if is_bot_process:
            sys.exit()

    def detach(self) -> None:
        os.setsid()
        os.close(self.command_lock)
        with open(os.devnull) as nothing, (self.server.folder / "bot.log").open("w") as log:
            for descriptor, file in enumerate((nothing, log, log)):
                os.dup2(file.fileno(), descriptor)


def print_login(server: Server) -> None:
    program, home = os.path.relpath(server.programs / "chasqui"), os.path.relpath(server.home(samples.VISITOR))
    has_relay = server.relay("status").returncode == 0
    calls = "\nThe two windows can also call each other (see docs/using/demo.md#try-a-call)." if has_relay else ""
    print(f"""The demo is running at {server.url}

  Username: {samples.VISITOR}
  Password: {server.password_file.read_text()}

Write to Demo bot, and it answers. To chat with yourself, log in as sample_ana with the same password in a private window.{calls}
From the command line: {shlex.join([program, "--home", home, "--server", server.url, "chats"])}
Stop the demo with ./dev demo --stop, or restore the sample data with ./dev demo --reset.""")


def port_number(text: str) -> int:
    if not text.strip().isdecimal() or int(text) > 65_535:
        raise argparse.ArgumentTypeError(f"invalid port {text!r}: use a number from 0 to 65535")
    return int(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="folder that contains chasquid and chasqui")
    parser.add_argument("folder", type=pathlib.Path, help="folder for the demo's data and logs")
    parser.add_argument("--port", type=port_number, help="preferred port, or 0 for any (default: the previous one)")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--stop", action="store_true", help="stop the demo and keep its data")
    action.add_argument("--reset", action="store_true", help="erase the demo's data before starting")
    arguments = parser.parse_args()

    server = Server(arguments.programs.resolve(), arguments.folder.resolve())
    demo = Demo(server)
    if arguments.stop:
        was_running = server.pid() is not None
        demo.stop()
        print("The demo has stopped." if was_running else "The demo is not running.")
        return
    if arguments.reset or not demo.is_running():
        demo.start(arguments.port, arguments.reset)
    print_login(server)


if __name__ == "__main__":
    os.umask(0o077)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        main()
    except (DemoError, OSError) as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit("demo: interrupted")
