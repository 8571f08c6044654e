#!/usr/bin/env python3
"""Compares Chasqui with ejabberd on PostgreSQL, mosquitto and a minimal durable broker (the floor), under the same loads.

docs/reference/benchmarks.md describes the method. Exits with 1 if a run fails or falls behind its load.
"""

import argparse
import json
import os
import pathlib
import resource
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

import chart
import table
from products import GROUP_PERCENT, Chasqui, EjabberdOnPostgres, Floor, Mosquitto, Peer, Product, package_version
from subprocesses import Failure, Figures
from pyharness import REPOSITORY

PEERS: dict[str, type[Peer]] = {"ejabberd": EjabberdOnPostgres, "mosquitto": Mosquitto, "floor": Floor}
PARTS = ("realistic", "throughput", "group")
GROUP_LOAD_PERCENT = 30


def number(minimum: int) -> Callable[[str], int]:
    def integer(text: str) -> int:
        if int(text) < minimum:
            raise argparse.ArgumentTypeError(f"{text} is too small: pass {minimum} or more")
        return int(text)
    return integer


def path(text: str) -> pathlib.Path:
    return pathlib.Path(text).absolute()


def parse_settings() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS), help="the loads to run (all)")
    parser.add_argument("--peers", nargs="+", choices=PEERS, default=list(PEERS), help="the products to compare with (all)")
    parser.add_argument("--other-server", type=path, metavar="CHASQUID", help="a second Chasqui server to measure")
    parser.add_argument("--rounds", type=number(1), default=3, help="runs of each product in each part (3)")
    parser.add_argument("--json", action="store_true", help="print one JSON object instead of the tables")
    parser.add_argument("--chart", type=path, metavar="FILE", help="draw the results of the realistic load into this SVG file")
    parser.add_argument("--replay", type=path, metavar="FILE", help="show the saved output of --json instead of measuring")
    parser.add_argument("--ignore-pace", action="store_true", help="succeed even if a server or the load generator fell behind")
    parser.add_argument("--no-archived-markers", action="store_true", help="let ejabberd forward read markers without storing them")
    parser.add_argument("--folder", type=path, help="directory for temporary server data, on the disk to measure")
    parser.add_argument("--stores", type=path, help="keep Chasqui's filled stores in this directory, or reuse those there")
    parser.add_argument("--programs", type=path, default=REPOSITORY / "build/release/bin", help="directory of chasquid and the benchmarks")
    for flag, minimum, default, meaning in [
        ("--devices", 10, 15_000, "realistic: connected devices; a quarter as many are offline"),
        ("--conversations", 1, 100_000, "realistic: direct conversations"),
        ("--rate", 10, 200, "realistic: messages per second"),
        ("--ramp", 0, 30, "realistic: seconds over which Chasqui's devices connect"),
        ("--warm-up", 0, 5, "realistic: seconds of traffic before the measurement"),
        ("--seconds", 1, 30, "realistic: measured seconds"),
        ("--pairs", 1, 500, "throughput: pairs of devices"),
        ("--groups", 1, 4, "group: groups"),
        ("--members", 3, 100, "group: members of each group"),
        ("--burst", 1, 5, "throughput and group: measured seconds"),
    ]:
        parser.add_argument(flag, type=number(minimum), default=default, metavar="N", help=f"{meaning} ({default})")
    parser.add_argument("--group-rate", type=number(1), metavar="N",
                        help=f"group: messages per second ({GROUP_LOAD_PERCENT} %% of mosquitto's highest rate)")
    settings = parser.parse_args()
    if "group" in settings.parts and "mosquitto" not in settings.peers and not settings.group_rate:
        parser.error("the part `group` takes its rate from mosquitto: add it to --peers, pass --group-rate, or choose other --parts")
    if settings.chart and "realistic" not in settings.parts:
        parser.error("--chart draws the realistic load: add it to --parts")
    if settings.chart and not settings.chart.parent.is_dir():
        parser.error(f"the directory {settings.chart.parent} does not exist: create it, or pass another --chart")
    return settings


def choose_products(settings: argparse.Namespace) -> list[Product]:
    products: list[Product] = [Chasqui(settings, "chasqui", settings.programs / "chasquid")]
    if settings.other_server:
        products.append(Chasqui(settings, "other", settings.other_server))
    products += [peer(settings) for name, peer in PEERS.items() if name in settings.peers and set(peer.parts) & set(settings.parts)]
    if missing := [package for product in products for package in product.packages if not package_version(package)]:
        raise Failure(f"packages are missing: run `sudo apt-get install --no-install-recommends {' '.join(missing)}`, or choose other "
                      "--peers. The benchmark starts its own servers, so you can stop the services that Debian starts.")
    return products


def progress(text: str) -> None:
    print(f"== {text}", file=sys.stderr, flush=True)


def alternate(part: str, products: Sequence[Product], rounds: int, measure: Callable[[Product], Figures]) -> Figures:
    """Runs one product at a time, and reverses the order after each round. Returns the results by product."""
    runs: dict[str, list[Figures]] = {product.name: [] for product in products}
    for index in range(rounds):
        for product in reversed(products) if index % 2 else products:
            progress(f"{part}, round {index + 1} of {rounds}: {product.name}")
            runs[product.name].append(measure(product))
    medians = {name: {figure: statistics.median(run[figure] for run in own) for figure in table.COLUMNS if figure in own[0]}
               for name, own in runs.items()}
    return {name: {"median": median,
                   "chasqui_ratio": {figure: medians["chasqui"][figure] / value for figure, value in median.items()
                                     if value > 0 and name != "chasqui"},
                   "valid": all(run["valid"] for run in runs[name]),
                   "runs": runs[name]}
            for name, median in medians.items()}


def measure_part(part: str, products: Sequence[Product], settings: argparse.Namespace) -> Figures:
    started = time.monotonic()
    rounds = settings.rounds
    if part == "realistic":
        load = (f"{settings.devices:,} devices send {settings.rate:,} messages/s, {GROUP_PERCENT} % of them to groups, "
                "with typing notices, delivery receipts, read markers and keep-alives")
        results = alternate(part, products, rounds, lambda product: product.realistic())
    elif part == "throughput":
        load = f"{settings.pairs:,} pairs of devices, with one message in flight per device"
        results = alternate(part, products, rounds, lambda product: product.throughput())
    else:
        rate, origin = settings.group_rate, ""
        if not rate:
            progress("group: mosquitto's highest rate")
            highest = statistics.median(Mosquitto(settings).group(0)["messages_per_s"] for _ in range(rounds))
            rate, origin = max(1, round(highest * GROUP_LOAD_PERCENT / 100)), f", {GROUP_LOAD_PERCENT} % of mosquitto's highest rate"
        load = f"Groups of {settings.members:,} receive {rate:,} messages/s in total{origin}"
        results = alternate(part, products, rounds, lambda product: product.group(rate))
    return {"load": load, "rounds": rounds, "duration_s": round(time.monotonic() - started), "results": results}


def measure_all(settings: argparse.Namespace) -> Figures:
    products = choose_products(settings)
    report: Figures = {"bench": "peers", "parts": {},
                       "products": {product.name: {"title": product.title(), "stores": product.stores} for product in products}}
    _, descriptors_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors_max, descriptors_max))  # The servers and the generator inherit it.
    with tempfile.TemporaryDirectory(prefix="chasqui-peers-", dir=settings.folder) as scratch:
        os.chmod(scratch, 0o711)  # PostgreSQL may run as another user.
        settings.scratch = pathlib.Path(scratch)
        settings.stores = settings.stores or settings.scratch / "stores"
        for name in dict.fromkeys(settings.parts):
            try:
                part = measure_part(name, [product for product in products if name in product.parts], settings)
            except Failure:
                for finished in report["parts"].values():
                    progress(table.format_part(finished, report["products"]))
                raise
            report["parts"][name] = part
            report["machine"] = part["results"]["chasqui"]["runs"][0]["details"]["machine"]
    return report


def show(report: Figures, settings: argparse.Namespace) -> None:
    if settings.json:
        print(json.dumps(report))
    else:
        print(f"{report['machine']}\nEach figure is the median of the rounds. In parentheses is Chasqui's figure divided by it.")
        for part in report["parts"].values():
            print(f"\n{table.format_part(part, report['products'])}")
    if settings.chart:
        if "realistic" not in report["parts"]:
            raise Failure(f"{settings.replay} has no results of the realistic load, which --chart draws")
        settings.chart.write_text(chart.draw(report))
    if not settings.ignore_pace and not all(result["valid"] for part in report["parts"].values() for result in part["results"].values()):
        raise Failure("a server or the load generator fell behind: use an idle machine or a lower --rate")


def main() -> None:
    settings = parse_settings()
    for stop in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, signal.default_int_handler)  # Unwinding stops the servers and deletes their data.
    try:
        show(json.loads(settings.replay.read_text()) if settings.replay else measure_all(settings), settings)
    except (Failure, OSError, json.JSONDecodeError) as error:
        sys.exit(f"peers: {error}")
    except KeyboardInterrupt:
        sys.exit("peers: interrupted")


if __name__ == "__main__":
    main()
