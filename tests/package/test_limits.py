"""Every size has a limit, and a value beyond it is refused with one sentence before any work."""

import gc
import gzip
import json
import math
import os
import re
import subprocess
import sys
import tracemalloc
from collections.abc import Callable
from itertools import count, repeat
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from k8sedu import K8sEduError, borg, docker, etcd, kube, limits, mesos, raft, swarm
from k8sedu.borg.sim import experiments as borg_experiments
from k8sedu.cli.runs import run_of
from k8sedu.host import memory_guard
from k8sedu.kube import proxy, scheduler
from k8sedu.kube.kubelet import sim as kubelet
from k8sedu.kube.sim.autoscaling import autoscale
from k8sedu.limits import LimitError
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.sim import experiments, rerun
from k8sedu.sim import Network, Recorder, scenario
from k8sedu.trace import Trace
from k8sedu.workload.arrivals import make_default

ROOT = Path(__file__).parents[2]
SPECIMENS = ROOT / "k8sedu" / "workload" / "specimens"
POD = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}"
HUGE = 2_000_000_000


def test_the_documentation_lists_every_limit() -> None:
    """The table in the manual is the table in the code; on failure, paste the printed rows."""
    rows = [
        f"| {limit.what} | {limit} | `{name}` |"
        for name, limit in vars(limits).items()
        if isinstance(limit, limits.Limit)
    ]
    page = (ROOT / "docs" / "reference" / "limits.md").read_text(encoding="utf-8")
    assert re.findall(r"^\|.*\| `[A-Z_]+` \|$", page, re.MULTILINE) == rows, "\n".join(rows)


def test_the_limit_itself_is_allowed() -> None:
    """A value at the limit passes, and the next one is refused with its name and the limit."""
    limits.TRIALS.check("trials", 1_000_000)
    with pytest.raises(
        LimitError, match=r"^trials is 1,000,001, but the limit is 1,000,000 trials"
    ):
        limits.TRIALS.check("trials", 1_000_001)


# -- Python calls ----------------------------------------------------------------------------------

CALLS: dict[str, Callable[[Any], object]] = {
    **{
        f"duration of {system.__name__}": lambda n, system=system: system.simulate(duration_ms=n)
        for system in (docker, raft, etcd, mesos, swarm, borg, kube, scheduler, proxy)
    },
    "duration of a kubelet": lambda n: kubelet.simulate(POD, duration_s=n),
    "duration of an autoscaler": lambda n: autoscale(duration_s=n),
    "duration of services": lambda n: swarm.simulate_services(duration_ms=n),
    "duration of a rerun": lambda n: rerun(raft.simulate(duration_ms=1), duration_us=n * 1000),
    "time between commands": lambda n: docker.simulate(every_ms=n),
    "clients of raft": lambda n: raft.simulate(clients=raft.Clients(n)),
    "clients of etcd": lambda n: etcd.simulate(clients=etcd.Clients(watchers=n)),
    "keys": lambda n: etcd.simulate(clients=etcd.Clients(keepers=1, keys_per_lease=n)),
    "containers": lambda n: docker.simulate(containers=n),
    "managers": lambda n: swarm.simulate(mode="swarm", managers=n),
    "nodes of swarm": swarm.fleet,
    "replicas of swarm": lambda n: swarm.scale("web", n, at_ms=0),
    "servers of a group": Group,
    "trials": lambda n: experiments.fig16(trials=n),
    "servers": lambda n: experiments.split(n, n),
    "schedules": lambda n: raft.find_violation(schedules=n),
    "tries": lambda n: kube.find_violation(tries=n),
    "trials of borg": lambda n: borg_experiments.compaction(trials=n),
    "replicas of an autoscaler": lambda n: autoscale(min_replicas=n, max_replicas=n),
    "quota": lambda n: kube.simulate(replica_quota=n),
    "passes": lambda n: borg_experiments.switches(passes=n),
}


@pytest.mark.timeout(120)
@pytest.mark.parametrize("name", CALLS)
def test_a_call_refuses_what_no_machine_could_do(name: str) -> None:
    """A huge, infinite or unprintable number gives one short sentence."""
    for number in (HUGE, math.inf, math.nan, 10**5000):
        with pytest.raises(K8sEduError, match=r"^[^\n]{20,200}$"):
            CALLS[name](number)


@pytest.mark.timeout(120)
@pytest.mark.parametrize(
    ("call", "sentence"),
    [
        (lambda: mesos.simulate(offer_every_ms=0), "offer_every_ms is 0"),
        (lambda: swarm.simulate(retry_every_ms=0), "retry_every_ms is 0"),
        (lambda: kube.simulate(list_ms=0), "list_ms is 0"),
        (lambda: raft.simulate(faults=repeat("at 1 heal")), "more than 50,000 faults"),
        (lambda: raft.simulate(seed=10**5000), "the limit is 100 digits"),
        (lambda: Network(delay_ms=(1, 10**5000)), "delay_ms is about 1e.5000"),
        (lambda: raft.simulate(clients=1_000, duration_ms=600_000), "would have about"),
        (lambda: raft.simulate("at 599s heal; heal", clients=1_000), "would have about"),
        (lambda: borg.simulate(poll_every_ms=1, duration="1h"), "would have about"),
        (lambda: etcd.simulate(clients=1_000, duration_ms=600_000), "would have about"),
    ],
)
def test_other_endless_runs_are_refused(call: Callable[[], object], sentence: str) -> None:
    """An interval of 0, endless faults, and a product of allowed values never start to run."""
    with pytest.raises(K8sEduError, match=sentence):
        call()


@pytest.mark.timeout(120)
@pytest.mark.parametrize(
    ("call", "sentence"),
    [
        (lambda: raft.simulate(spares=10**6), "spares is 1000000, expected 0 to 94, "),
        (lambda: etcd.simulate(spares=7), "spares is 7, expected 0 to 6, "),
        (lambda: kube.simulate(faults="at 9000h crash node-1"), "'at .* node-1' needs a run of"),
        (lambda: kube.simulate(duration_s=100_000), "duration_s is 100,000"),
        (lambda: kube.lab(nodes=5_000), "nodes is 5,000, but the limit is 200 nodes"),
        (lambda: proxy.scaling([62_000], endpoints=250), "services times endpoints is 15,500,000"),
    ],
)
def test_a_refusal_names_what_the_user_wrote(call: Callable[[], object], sentence: str) -> None:
    """The message begins with the value to change, not with one that follows from it."""
    with pytest.raises(K8sEduError, match=f"^{sentence}"):
        call()


def test_an_autoscaler_stops_when_the_load_needs_too_many_pods(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A huge maximum is harmless as long as the load does not reach the limit."""
    monkeypatch.setattr(limits.REPLICAS, "most", 50)
    assert autoscale("50/s", max_replicas=10**6, duration_s=60).where("status")
    with pytest.raises(LimitError, match=r"the load needs at .* the limit is 50 replicas"):
        autoscale("5000000/s", max_replicas=10**6)


@pytest.mark.parametrize("system", [raft, etcd])
@pytest.mark.parametrize("settings", [{"size": 1}, {"size": 5}, {"size": 3, "clients": 20}])
def test_the_estimate_refuses_no_run_that_fits(
    system: Any, settings: dict[str, int], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A run that is a little shorter than the limit on steps is allowed, and is the same run."""
    trace = system.simulate(duration_ms=6_000, frames=False, **settings)
    monkeypatch.setattr(limits.BARE_STEPS, "most", len(trace) * 3 // 2)
    assert system.simulate(duration_ms=6_000, frames=False, **settings) == trace


DAY = {"nodes": 5_000, "duration": "24h"}
TOO_LARGE: dict[str, Callable[[], object]] = {
    "keys": lambda: etcd.run_commands([f"put k{number} 1" for number in range(15_000)]),
    "versions": lambda: etcd.run_commands(["put a 1"] * 15_000),
    "compacted": lambda: etcd.run_commands(
        "".join(f"put k{n} 1\ncompact {n + 2}\n" for n in range(15_000))
    ),
    "script": lambda: etcd.simulate([f"at {3_000 + 10 * n}ms put k{n} v" for n in range(15_000)]),
    "borg": lambda: borg.simulate(nodes=50_000),
    "borg for long": lambda: borg.simulate("at 5s crash m1", nodes=2_000, duration="6h"),
    "mesos": lambda: mesos.simulate(make_default(0, 5_000)),
    "kube": lambda: kube.simulate(**DAY),
    "kube with a fault": lambda: kube.simulate("at 5s crash node-1", frames=False, **DAY),
    "kube's fork": lambda: kube.simulate(heartbeat_ms=100, duration="1s").fork(duration="24h"),
    "scheduler": lambda: scheduler.simulate(**DAY),
}


@pytest.mark.parametrize("name", TOO_LARGE)
def test_a_run_that_cannot_finish_is_refused_before_it_starts(name: str) -> None:
    """A run that has started would say after how many simulated seconds it has stopped."""
    with pytest.raises(LimitError, match=r"^(?!after).* would (need|have) .*, but the limit is"):
        TOO_LARGE[name]()


@pytest.mark.parametrize(
    "run",
    [
        lambda: etcd.run_commands([f"put k{n} 1" for n in range(900)], order=50, page_records=50),
        lambda: etcd.run_commands(["put a 1"] * 900),
        lambda: borg.simulate(nodes=120),
        lambda: borg.simulate(make_default(0, 300)._replace(jobs=()), duration="2m"),
        lambda: mesos.simulate(make_default(0, 120), duration="2s"),
    ],
)
def test_the_estimate_of_the_memory_is_low(run, monkeypatch: pytest.MonkeyPatch) -> None:
    """A run is allowed if the limit is what it really needs."""
    monkeypatch.setattr(memory_guard, "resident_bytes", lambda: 1)
    tracemalloc.start()
    try:
        trace = run()
        needed_bytes, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    monkeypatch.setattr(limits.MEMORY, "most", needed_bytes // limits.MIB)
    assert len(run()) == len(trace)
    monkeypatch.setattr(limits.MEMORY, "most", needed_bytes // limits.MIB // 8)
    with pytest.raises(LimitError, match="would need"):
        run()


# -- runs that grow too large ----------------------------------------------------------------------

RUNS: dict[str, Callable[[], object]] = {
    "docker": lambda: docker.simulate(containers=30),
    "raft": lambda: raft.simulate(duration_ms=50, size=7, faults=["at 1 timeout n1"]),
    "etcd": lambda: etcd.simulate(duration_ms=200, faults=["at 1 timeout n1"]),
    "mesos": mesos.simulate,
    "classic swarm": swarm.simulate,
    "swarm mode": lambda: swarm.simulate(mode="swarm"),
    "borg": borg.simulate,
    "kube": lambda: kube.simulate(commands=["at 1s create deployment a --image=a --replicas=9"]),
    "scheduler": scheduler.simulate,
    "proxy": lambda: proxy.simulate("at 1s rollout", requests_per_s=0),
    "kubelet": lambda: kubelet.simulate(POD, "a: exits 1 at 1s", duration_s=3_000),
}


@pytest.mark.parametrize("system", RUNS)
def test_every_simulation_stops_at_the_limit_on_steps(
    system: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Every driver runs inside `recorder.running`, which also shows its progress."""
    monkeypatch.setattr(limits.STEPS, "most", 15)
    with pytest.raises(LimitError, match=r"simulated seconds, the run needs step .* is 15 steps"):
        RUNS[system]()


@pytest.fixture
def growing_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a process of 9,000 MiB grow by 100 MiB between any two checks."""
    monkeypatch.setattr(memory_guard, "MEASURE_EVERY_S", 0)
    monkeypatch.setattr(memory_guard, "resident_bytes", count(9_000 << 20, 100 << 20).__next__)
    monkeypatch.setattr(gc, "collect", lambda: 0)  # slow in a process that has loaded all tests
    monkeypatch.setattr(gc, "get_objects", list)


@pytest.mark.usefixtures("growing_process")
@pytest.mark.parametrize("system", RUNS)
def test_every_simulation_stops_near_a_cap(system: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """A control group would kill the process without a MemoryError."""
    monkeypatch.setattr(memory_guard, "spare_bytes", lambda: 10 << 20)
    with pytest.raises(LimitError, match="more memory than the process may use; simulate a"):
        RUNS[system]()


@pytest.mark.usefixtures("growing_process")
def test_a_run_stops_when_it_has_added_too_much_memory() -> None:
    """Only the growth counts, not what the process used before."""
    with pytest.raises(LimitError, match="uses 2,100 MiB of memory, but the limit is 2,048 MiB"):
        raft.simulate(duration_ms=5_000, clients=3)


@pytest.mark.usefixtures("growing_process")
def test_an_idle_cluster_is_watched_too(monkeypatch: pytest.MonkeyPatch) -> None:
    """Heartbeats use memory, although they are not steps."""
    monkeypatch.setattr(limits.MEMORY, "most", 100_000)
    with pytest.raises(LimitError, match="simulated seconds, the run uses 100,100 MiB of memory"):
        kube.simulate(nodes=10, heartbeat_ms=100, duration_s=60, etcd_members=0)


@pytest.mark.parametrize("is_loaded", [False, True])
@pytest.mark.parametrize("model", [raft, borg, scheduler])
def test_a_fork_without_memory_can_be_repeated(
    model: ModuleType,
    is_loaded: bool,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    request: pytest.FixtureRequest,
) -> None:
    """The error names the memory, and does not claim that the run cannot be reproduced."""
    run = model.simulate(duration="400ms")
    expected_fork = run.fork(duration="900ms")
    if is_loaded:
        run.save(tmp_path / "run.jsonl")
        run = Trace.load(tmp_path / "run.jsonl")
    request.getfixturevalue("growing_process")
    with pytest.raises(LimitError, match="MiB of memory"):
        run.fork(duration="900ms")
    monkeypatch.undo()
    assert run.fork(duration="900ms").digest() == expected_fork.digest()


def test_a_run_that_is_too_long_to_draw_is_not_played(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The refusal comes before the animation, which needs far more memory than the run."""
    monkeypatch.setattr(limits.PLAYED_STEPS, "most", 9)
    (tmp_path / "a").write_text("system raft\nduration_ms 500\n")
    with pytest.raises(LimitError, match="the limit is 9 steps; play a shorter run"):
        run_of(tmp_path / "a")


def test_a_session_has_no_limit_on_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    """A served cluster records for hours, outside `running`."""
    monkeypatch.setattr(limits.STEPS, "most", 3)
    session = Recorder("demo", seed=0, parameters={})
    with session.running(1):
        session.record(0, "start", "", {}, None)
    for time_us in range(9):
        session.record(time_us, "tick", "", {}, None)
    assert len(session) == 10


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        ("duration_ms 1e999", "duration_ms is inf"),
        ("delay_ms 1, 1e999", "delay_ms is inf"),
        (f"seed {'9' * 5_000}", "has 5,000 digits"),
        (f"at 5 pause n1 until {'9' * 5_000}", "has 5,000 digits"),
        (f"at 5 unsafe_disk n1 loses {10**30}", "does not fit into 64 bits"),
    ],
    ids=lambda text: text[:25],
)
def test_a_scenario_names_the_line_of_an_impossible_number(line: str, sentence: str) -> None:
    """The message is short, however long the number is."""
    with pytest.raises(scenario.ScenarioError, match=f"^a, line 2: .*{sentence}.{{0,80}}$"):
        scenario.parse(f"system raft\n{line}\n", where="a")


def test_a_long_manifest_is_still_recognized(tmp_path: Path) -> None:
    """A file of another kind is named as such, not as a scenario with too many lines."""
    (tmp_path / "dump.yaml").write_text("kind: Pod\n" * 60_000)
    with pytest.raises(K8sEduError, match="is a manifest"):
        run_of(tmp_path / "dump.yaml")


# -- commands, with capped memory and processor time -----------------------------------------------

HEADER = {"format": "k8sedu trace", "version": 1, "system": "raft", "seed": 0, "parameters": {}}
TRACE = json.dumps({**HEADER, "steps": 1, "digest": ""}) + "\n"
WORKLOAD = """
apiVersion: apps/v1
kind: {kind}
metadata: {{name: web{number}}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec: {{containers: [{{name: web, image: web}}]}}
---
"""
FILES = {
    "long": f"system raft\nduration_ms {HUGE}\n",
    "late": f'system docker\nat {HUGE} request "docker run nginx"\n',
    "lines": "system raft\n" + "at 1 heal\n" * 50_000,
    "machines": f"machines {HUGE} m cpu=4\njob a cpu=1\n",
    "tasks": f"machine m cpu=4\njob a cpu=1 tasks={HUGE}\n",
    "jobs": f"system kube.scheduler\njobs {HUGE}\n",
    "pods": f'system kube.proxy\nat 5 request "scale {HUGE}"\n',
    "deep.trace": f'{TRACE}[0,0,"a","",{{"a":{"[" * 600}{"]" * 600}}},null]\n{{}}\n',
    "deep.json": '{"a":' * 100_000,
    "node.yaml": "{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {capacity: {pods: 9}}}",
    "service.yaml": "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}",
    "web.yaml": WORKLOAD.format(kind="Deployment", number=0, replicas=HUGE),
    "set.yaml": WORKLOAD.format(kind="StatefulSet", number=0, replicas=HUGE),
    "many.yaml": "".join(
        WORKLOAD.format(kind="Deployment", number=number, replicas=20_000) for number in range(8)
    ),
}
COMMANDS = {
    "play long": "limit is 3,600,000 ms",
    "play late": "limit is 86,400,000 ms",
    "play lines": "has 50,001 lines",
    "play machines": "limit is 50,000 machines",
    "play tasks": "limit is 500,000 tasks",
    "play tasks --manager kube": "limit is 500,000 tasks",
    "play jobs": "limit is 500,000 tasks",
    "play pods": "limit is 100 Pods",
    "play deep.trace": "nested more than 200 deep",
    "play large.trace": "limit is 256 MiB",
    "play packed.trace": "limit is 256 MiB",
    "play endless-line.gz": "scenario.* 16 MiB",
    "page deep.json": "nested more than 200 deep",
    "etcd replay deep.json": "expected a JSON object",
    "kube schedule deep.json --nodes node.yaml": "nested more than 200 deep",
    "kube schedule web.yaml --nodes node.yaml": "limit is 20,000 replicas",
    "kube schedule set.yaml --nodes node.yaml": "limit is 20,000 replicas",
    "kube schedule many.yaml --nodes node.yaml": "limit is 150,000 Pods",
    "kube route web.yaml service.yaml --from world --to web:80": "limit is 20,000 replicas",
    f"raft experiment wan --trials {HUGE}": "limit is 1,000,000 trials",
    "raft experiment fig16 --curves 150-150 --limit-ms 1e300": "limit is 3,600,000 ms",
    f"borg experiment compaction --machines {HUGE}": "limit is 50,000 machines",
    f"schedule compare --duration-ms {HUGE}": "limit is 86,400,000 ms",
    f"schedule openb --nodes openb_nodes.csv --pods openb_pods.csv --load {HUGE}": "limit is 20,000 percent",
}
NOTE = "a Pod's QoS class is used as its user.*\n"
"""What `schedule openb` says about every input."""
CAPPED = """
import json, os, resource, sys, traceback
from k8sedu.__main__ import run
import k8sedu.cli.page, k8sedu.cli.schedule, k8sedu.kube.scheduler.dry_run.plan
import k8sedu.cli.play, k8sedu.cli.kube.schedule, k8sedu.cli.kube.route, k8sedu.kube.scheduler.sim

for number, command in enumerate(json.loads(sys.argv[1])):
    if os.fork() == 0:  # a fork, because the imports take longer than any refusal
        resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
        resource.setrlimit(resource.RLIMIT_CPU, (10, 10))
        os.dup2(os.open(f"{number}.err", os.O_WRONLY | os.O_CREAT), 2)
        sys.argv[1:] = command.split()
        run()
    print(os.waitstatus_to_exitcode(os.wait()[1]), flush=True)
"""


@pytest.fixture(scope="module")
def refusals(tmp_path_factory: pytest.TempPathFactory) -> dict[str, tuple[int, str]]:
    """Return the exit code and standard error of each command, with 1 GiB and 10 s of processor
    time. Without its limit, each would need far more of one or the other.
    """
    folder = tmp_path_factory.mktemp("limits")
    for name, text in FILES.items():
        (folder / name).write_text(text)
    for specimen in SPECIMENS.glob("openb_*.csv"):
        (folder / specimen.name).write_bytes(specimen.read_bytes())
    with (folder / "large.trace").open("w") as large:
        large.write(TRACE)
        large.truncate(2 << 30)  # a sparse file, which takes no space
    two_gib = gzip.compress(b"0" * (8 << 20)) * 256
    (folder / "packed.trace").write_bytes(gzip.compress(TRACE.encode()) + two_gib)
    (folder / "endless-line.gz").write_bytes(two_gib)
    ended = subprocess.run(
        [sys.executable, "-c", CAPPED, json.dumps([*COMMANDS])],
        cwd=folder,
        env={**os.environ, "OPENBLAS_NUM_THREADS": "1", "K8SEDU_PROGRESS": "off"},
        capture_output=True,
        text=True,
        check=True,
    )
    return {
        command: (int(code), (folder / f"{number}.err").read_text())
        for number, (command, code) in enumerate(zip(COMMANDS, ended.stdout.split(), strict=True))
    }


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces a cap on memory")
def test_commands_refuse_at_once(refusals: dict[str, tuple[int, str]]) -> None:
    """Each command ends with exit code 1 and one line that names the limit."""
    wrong = {
        command: (code, printed[-400:])
        for command, (code, printed) in refusals.items()
        if code != 1 or not re.fullmatch(f"(?:{NOTE})?Error: .*{COMMANDS[command]}.*\n", printed)
    }
    assert not wrong, json.dumps(wrong, indent=1)
