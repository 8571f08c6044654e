"""Runs the instrumented simulator and unit tests, with or without a mutant, and classifies the result."""

import array
import dataclasses
import functools
import hashlib
import os
import pickle
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import zlib

from sites import ROOT, Site

BIN = "build/release/bin"
SIMULATOR = f"{BIN}/mutated_sim"
CACHE = ROOT / "build/release/mutation_results"
ONE_NODE = "--nodes 1 --devices 12 --seconds 40"
CLUSTER = "--nodes 3..5 --shards 3 --devices 8 --seconds 30"
TOPOLOGIES = [
    ONE_NODE, CLUSTER, ONE_NODE, "--cells --shards 3 --devices 8 --seconds 40",
    ONE_NODE, CLUSTER, ONE_NODE, "--changing --shards 3 --devices 8 --seconds 30",
    ONE_NODE, "--nodes 1 --devices 8 --seconds 30 --class hostile",
]
# A single node hardly reaches core/node/cluster. Without --seconds, a plan ends with lasting faults.
LASTING = "--nodes 3..7 --shards 6 --devices 8 --class single"
CLUSTER_TOPOLOGIES = [
    CLUSTER, LASTING, "--changing --shards 3 --devices 8 --seconds 30", "--nodes 10..12 --devices 8 --seconds 30",
    "--slow-nodes", "--cells --shards 3 --devices 8 --seconds 40", LASTING, "--nodes 10..12 --devices 8 --class single",
    "--changing --nodes 10..12 --shards 6 --devices 8 --seconds 30", CLUSTER,
]
SIMULATOR_KILLS = ("checker", "assertion", "crash", "hang")
KILLS = (*SIMULATOR_KILLS, "unit test")
Command = tuple[str, ...]


@dataclasses.dataclass
class Run:
    command: Command
    outcome: str  # "ok", one of KILLS, or a verdict such as "vacuous"
    detail: str
    cpu_s: float
    hits: "array.array[int]"  # only without a mutant; see runtime.cc

    def count(self, site: Site, value: bool) -> int:
        return self.hits[2 * site.index + value]


def classify(program: str, exit_code: int, output: str) -> tuple[str, str]:
    """Returns the outcome of a run, and a line that explains it."""
    if program != SIMULATOR:
        return ("ok", "") if exit_code == 0 else ("unit test", "".join(re.findall(r"\[ RUN +\] (\S+)", output)[-1:]))
    if verdict := re.search(r"^verdict +(\w+).*\n(  I.*)?", output, re.MULTILINE):
        return {"violated": "checker", "stuck": "hang"}.get(verdict[1], verdict[1]), (verdict[2] or "").strip()
    if assertion := re.search(r"^\S+:\d+: must hold: .*", output, re.MULTILINE):
        return "assertion", assertion[0]
    if -exit_code in (signal.SIGKILL, signal.SIGXCPU) or "bad_alloc" in output:
        return "hang", "it exceeded its CPU or memory limit"
    return "crash", f"exit code {exit_code}"


def limits(cpu_s_max: int) -> Command:
    return ("prlimit", f"--cpu={cpu_s_max}:{cpu_s_max + 1}", f"--as={3 << 30}", f"--fsize={1 << 26}", "--core=0")


def execute(command: Command, mutant: str, cpu_s_max: int) -> Run:
    wrapper = ("setpriv", "--pdeathsig", "TERM", *limits(cpu_s_max))
    with tempfile.TemporaryFile() as output, tempfile.NamedTemporaryFile() as hits:
        switch = {"CHASQUI_MUTANT": mutant} if mutant else {"CHASQUI_MUTATION_HITS": hits.name}
        environment = {"PATH": os.environ["PATH"], "RC_PARAMS": "seed=1 noshrink=1", **switch}
        with subprocess.Popen([*wrapper, *command], cwd=ROOT, env=environment, stdout=output, stderr=output) as process:
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        output.seek(0)
        text = output.read().decode(errors="replace")
        if process.returncode >= 125 or -process.returncode in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            raise SystemExit(f"mutants: {shlex.join(command)} was interrupted or did not start: {text[-300:]}")
        outcome, detail = classify(command[0], process.returncode, text)
        return Run(command, outcome, detail, usage.ru_utime + usage.ru_stime, array.array("Q", hits.read()))


@functools.cache
def version_of(program: str) -> str:
    """Hashes the program. Unit tests also read the case files under core/."""
    cases = [] if program == SIMULATOR else sorted(ROOT.glob("core/**/cases/*.*"))
    return hashlib.sha256(b"".join(file.read_bytes() for file in [ROOT / program, *cases])).hexdigest()[:16]


def discard_outdated_results() -> None:
    current = {version_of(program) for program in [SIMULATOR, *test_programs()]}
    for folder in CACHE.glob("*"):
        if folder.name not in current:
            shutil.rmtree(folder)


def run(command: Command, mutant: str = "", cpu_s_max: int = 120) -> Run:
    """Results are kept until the program changes, so a repeated or interrupted measurement continues where it was."""
    file = CACHE / version_of(command[0]) / hashlib.sha256(repr((command, mutant)).encode()).hexdigest()[:32]
    if not file.exists():
        file.parent.mkdir(parents=True, exist_ok=True)
        draft = file.with_suffix(f".{os.getpid()}")
        draft.write_bytes(zlib.compress(pickle.dumps(execute(command, mutant, cpu_s_max)), 1))
        draft.rename(file)
    result: Run = pickle.loads(zlib.decompress(file.read_bytes()))
    return result


def site_table(program: str) -> list[str]:
    return subprocess.check_output([program], cwd=ROOT, env={"CHASQUI_MUTATION_SITES": "1"}, text=True).splitlines()


def simulations(first_seed: int, count: int, folders: list[str]) -> list[Command]:
    topologies = CLUSTER_TOPOLOGIES if all(folder.endswith("node/cluster") for folder in folders) else TOPOLOGIES
    return [(SIMULATOR, "run", "--seed", str(first_seed + n), *topologies[n % len(topologies)].split()) for n in range(count)]


def topology_of(simulation: Command) -> Command:
    return simulation[simulation.index("--seed") + 2:]


def test_programs() -> list[str]:
    return sorted(f"{BIN}/{path.name}" for path in (ROOT / BIN).glob("mutated_*_test"))


def test_suites() -> list[Command]:
    suites: list[Command] = []
    table = site_table(SIMULATOR)
    for program in test_programs():
        if site_table(program) != table:
            raise SystemExit(f"mutants: {program} is from another version of the core: delete it")
        listed = subprocess.check_output([program, "--gtest_list_tests"], cwd=ROOT, text=True)
        suites += [(program, "--gtest_fail_fast", f"--gtest_filter={suite}*") for suite in re.findall(r"^\S+\.", listed, re.MULTILINE)]
    return suites
