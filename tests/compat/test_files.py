"""Tests for users' files and programs from earlier releases: each one opens, runs and gives the
same result.
"""

import base64
import contextlib
import gzip
import io
import json
import os
import re
import runpy
import shutil
import subprocess
import sys
import urllib.request
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from compat.stored import HERE, RELEASES, Answers, name_of, stored
from k8sedu import K8sEduError, etcd
from k8sedu.cli import main
from k8sedu.course import managers
from k8sedu.kube.apiserver.handling.requests import Place
from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.sim.pins import PINS
from k8sedu.trace import Trace
from k8sedu.trace.verbs import VerbError, verbs_of
from k8sedu.workload import readers

MARKS = {
    "0.9.0/programs/10_copied_programs.py": pytest.mark.filterwarnings(
        "ignore:The scenario .* sets 'defaults'"
    ),
    "0.9.0/programs/12_graded_labs.py": pytest.mark.needs("sandbox"),
    "0.9.0/programs/13_refused_files.py": pytest.mark.needs("sandbox"),
    "0.9.0/programs/14_shipped_labs.py": pytest.mark.needs("sandbox"),
}
"""A stored file → what its tests need."""
RERUN = ".*; fork it before that step, or call .*rerun"
AGAIN = ".*; simulate it again, and fork the new run"
REFUSALS = {
    "0.1.0/traces/etcd.jsonl": f"step 2 {RERUN}",
    "0.1.0/traces/kube-proxy.jsonl": f"step 40 {RERUN}",
    "0.1.0/traces/kube-scheduler.jsonl": f"its inputs{AGAIN}",
    "0.1.0/traces/raft-violation.jsonl": "a search",
    "0.2.0/traces/kube-served.jsonl": f"step 1 {AGAIN}",
    "0.3.0/traces/kube-autoscale.jsonl": f"its inputs{AGAIN}",
    "0.3.0/traces/kube-controller-violation.jsonl": f"step 2 {AGAIN}",
    "0.3.0/traces/kube-own-controller.jsonl": f"step 2 {AGAIN}",
    "0.3.0/traces/raft-written.jsonl": "a search",
    "0.6.0/traces/etcd-outage.jsonl.gz": f"step 115 {RERUN}",
    "0.6.0/traces/scheduler-drain.jsonl.gz": f"step 23 {AGAIN}",
    "0.9.0/traces/own-balancer.jsonl.gz": "pass that function to service.simulate again",
    "0.9.0/traces/own-scorer.jsonl.gz": "pass that function to borg.simulate again",
}
"""A saved run that cannot be forked → what its refusal says."""


def each(pattern: str) -> pytest.MarkDecorator:
    """Run a test once for each stored file, whose name is in the test's ID."""
    cases = [pytest.param(file, marks=MARKS.get(name_of(file), ())) for file in stored(pattern)]
    return pytest.mark.parametrize("file", cases, ids=name_of)


def list_saved_runs() -> list[Any]:
    """Return all saved runs. Those of earlier releases that fork are left to the night."""
    return [
        pytest.param(
            file,
            id=name_of(file),
            marks=()
            if file.is_relative_to(RELEASES[-1]) or name_of(file) in REFUSALS
            else pytest.mark.nightly,
        )
        for file in stored("traces/*")
    ]


@each("traces/*")
def test_a_saved_run_plays(file: Path, answers: Answers) -> None:
    """`k8sedu play` reads a run that `trace.save` wrote, and its system, number of steps and digest
    are the same.
    """
    answers.compare(file, played(file))


@pytest.mark.filterwarnings("ignore::k8sedu.sim.settings.SettingWarning")
@pytest.mark.parametrize("file", list_saved_runs())
def test_a_saved_run_forks_or_says_what_to_do(file: Path) -> None:
    """A fork has every stored step. Only the runs in `REFUSALS` refuse."""
    run = Trace.load(file)
    if sentence := REFUSALS.get(name_of(file)):
        with pytest.raises(K8sEduError, match=sentence):
            run.fork()
    elif verbs_of(run.system).fork:
        fork = run.fork()
        assert list_events(fork) == list_events(run)
        assert not set(PINS) & fork.parameters.keys()
    else:
        with pytest.raises(VerbError):
            run.fork()


def list_events(run: Trace) -> list[tuple[int, str, str]]:
    """Return the steps without their details, to which a release may add."""
    return [(step.time_us, step.kind, step.actor) for step in run]


@each("traces/etcd-outage*")
def test_a_changed_run_forks_before_the_change(file: Path) -> None:
    """This is what its refusal advises."""
    run = Trace.load(file)
    assert run.fork_point(run.fork(at="900ms")) > run.at_ms(899).index


@pytest.mark.parametrize(
    ("name", "is_on"),
    [
        ("0.7.0/traces/etcd-clients", True),
        ("0.8.0/traces/etcd", True),
        ("0.9.0/traces/defaults-etcd", False),
    ],
)
def test_a_fork_keeps_the_watch_options_that_a_run_lacks(name: str, is_on: bool) -> None:
    """Before they became options, both were always on."""
    clients = Trace.load(HERE / f"{name}.jsonl.gz").fork().parameters.clients
    assert (clients.requires_leader, clients.requests_progress) == (is_on, is_on)


@each("scenarios/*.scenario")
def test_a_scenario_runs(file: Path, answers: Answers) -> None:
    """`k8sedu play` runs a scenario on today's model."""
    answers.compare(file, played(file))


def played(file: Path) -> list[Any]:
    """Return system, steps and digest of a run after playing it as a film."""
    result = CliRunner().invoke(main, ["play", str(file), "--no-open", "--json", "-o", "film.html"])
    assert result.exit_code == 0, (
        f"{name_of(file)} no longer plays: {result.output.strip() or result.exception!r}"
    )
    told = json.loads(result.stdout)
    return [told["system"], told["steps"], told["digest"]]


@each("workloads/*")
def test_a_workload_runs_under_every_manager(file: Path, answers: Answers) -> None:
    """The text of a workload with its faults gives the same run for each manager of the first
    release with the comparison.
    """
    reading = readers.read(file)
    runs = managers.compare(reading.workload, seed=3, duration_ms=31_000, faults=reading.faults)
    answers.compare(file, {name: run.digest() for name, run in runs.items()})


@each("etcd-data/*")
def test_kept_etcd_data_are_served_again(file: Path, answers: Answers) -> None:
    """A folder of `k8sedu etcd serve --data` has its revision, its keys and its lease, with one
    member and with three.
    """
    shutil.copytree(file, "data")
    members = len([path for path in Path("data").iterdir() if path.name != "member"]) or 1
    with etcd.serve(folder=Path("data"), members=members) as gateway:
        everything = ask(gateway.url, "kv/range", {"key": "AA==", "range_end": "AA=="})
        lease = ask(gateway.url, "lease/timetolive", {"ID": "7", "keys": True})
    answers.compare(
        file,
        [everything["header"]["revision"], everything["kvs"], lease["grantedTTL"], lease["keys"]],
    )


@each("kube-data/*")
def test_a_served_cluster_comes_back_from_its_folder(file: Path, answers: Answers) -> None:
    """A folder of `k8sedu kube serve --data` has its token and all its objects."""
    folder = Path(shutil.copytree(file, "data"))
    store = PersistentStore(folder)
    try:
        with ServedCluster(Settings(nodes=3, system_objects=True), store=store) as cluster:
            listed = cluster.do("get deployments,services,configmaps,secrets,jobs,pvc -A -o json")
    finally:
        store.stop()
    # A stored CronJob catches up on its schedule, so its Jobs depend on today's date.
    objects = [
        found
        for found in json.loads("\n".join(listed.lines))["items"]
        if all(owner["kind"] != "CronJob" for owner in found["metadata"].get("ownerReferences", ()))
    ]
    names = [
        [found["kind"], found["metadata"]["namespace"], found["metadata"]["name"]]
        for found in objects
    ]
    uids = {found["metadata"]["uid"] for found in objects}
    answers.compare(file, [(folder / "token").read_text().strip(), names, sorted(uids)])


@each("kube-data/*/volumes")
def test_a_served_cluster_keeps_the_files_on_its_volumes(file: Path, answers: Answers) -> None:
    """The Pod `web` has a claim at `/data`, and reads the file that it wrote before the restart."""
    store = PersistentStore(Path(shutil.copytree(file.parent, "data")))
    try:
        with ServedCluster(Settings(nodes=3, system_objects=True), store=store) as cluster:
            pod = Place(cluster.live.cluster.catalog.of_kind("v1", "Pod"), "default", "web")
            output = cluster.run(pod, "", ["cat", "/data/page"])
    finally:
        store.stop()
    answers.compare(file, "".join(piece.text for piece in output.pieces))


@each("etcd-data/*/member/release.json")
def test_a_served_member_keeps_its_release(file: Path, answers: Answers) -> None:
    """A folder names the release of etcd that wrote it."""
    folder = Path(shutil.copytree(file.parents[1], "data"))
    with etcd.serve(folder=folder) as gateway:
        answers.compare(file, ask(gateway.url, "maintenance/status", {})["version"])


def ask(url: str, path: str, data: Any) -> Any:
    """Send a request to the gateway of this test."""
    with urllib.request.urlopen(
        f"{url}/v3/{path}", json.dumps(data).encode(), timeout=600
    ) as answer:
        return json.load(answer)


@each("html/*")
def test_the_films_of_an_exported_page_can_be_read(file: Path, answers: Answers) -> None:
    """Later tools may read an exported page, so each film in it can be unpacked to its frames."""
    films = re.findall(r'class="k8sedu-data">([^<]+)<', file.read_text(encoding="utf-8"))
    answers.compare(
        file, [len(json.loads(gzip.decompress(base64.b64decode(film)))["frames"]) for film in films]
    )


@each("programs/*.py")
def test_a_program_prints_what_it_printed(file: Path, answers: Answers) -> None:
    """An instructor's own program runs and prints the same lines."""
    printed = io.StringIO()
    with contextlib.redirect_stdout(printed):
        runpy.run_path(str(file), run_name="__main__")
    expected = file.with_suffix(".txt")
    if answers.accept:
        expected.write_text(printed.getvalue(), encoding="utf-8")
    assert printed.getvalue().splitlines() == expected.read_text(encoding="utf-8").splitlines(), (
        f"{name_of(file)} prints other lines"
    )


@pytest.mark.nightly
@each("programs/*.py")
def test_a_program_runs_in_a_process_of_its_own(file: Path) -> None:
    """A program loads its dependencies through its own imports, not through those of a different
    test.
    """
    environment = {
        **os.environ,
        "MPLBACKEND": "Agg",
        "PYTHONIOENCODING": "utf-8",
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    done = subprocess.run(
        [sys.executable, file], env=environment, capture_output=True, encoding="utf-8", check=False
    )
    assert done.returncode == 0, f"{name_of(file)} no longer runs: {done.stderr[-1000:]}"
    assert (
        done.stdout.splitlines()
        == file.with_suffix(".txt").read_text(encoding="utf-8").splitlines()
    )
