"""Tests for the film of a run: every step has a caption, every pending Pod is in its part of the
queue, and special states of nodes are shown.
"""

import re
from itertools import pairwise
from pathlib import Path
from random import Random
from typing import Any

import pytest
from support.picture_laws import broken, said, shown

from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.views import table
from k8sedu.kube.scheduler.views.run import film, moments
from k8sedu.kube.scheduler.views.run_words import SENTENCES, caption
from k8sedu.stage.animation.document import Document
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.arrivals import Mix, make
from k8sedu.workload.views.film import ScheduleError

OWN = {
    "permit_wait": {"pod": "default/a", "node": "n1", "plugin": "P", "until_us": 0},
    "bind_failed": {"pod": "default/a", "node": "n1", "why": "conflict", "to": "backoff"},
    "delete": {"task": "a/0", "machine": ""},
    "create": {"task": "a/0", "pod": "default/a-2", "replaces": "default/a"},
    "submit": {"job": "web", "user": "ann", "tasks": 3, "priority": 0},
    "denominate": {"pod": "default/a", "node": "n1", "by": "default/b"},
    "scheduler_up": {},
    "scheduler_down": {},
    "apiserver_down": {},
    "apiserver_up": {},
    "node_cut_off": {},
    "node_join": {},
    "node_back": {},
    "node_restart": {},
    "machine_up": {},
    "fail": {"pod": "default/a", "machine": "n1"},
    "finish": {"pod": "default/a", "machine": "n1"},
}
"""Kinds of steps that do not occur in this run, or not in this form, with details as in the
simulation.
"""


@pytest.fixture(scope="module")
def trace() -> Trace:
    """Return a run with a preemption, a scheduling gate, a cordon, a taint, a failed node and a
    deletion.
    """
    nodes = [
        builders.node(
            f"n{n}", cpu="2", zone="ab"[n % 2], taints=["gpu=yes:NoSchedule"] if n == 3 else ()
        )
        for n in (1, 2, 3)
    ]
    arrivals: list[Any] = [(100 + 300 * n, builders.pod(f"web-{n}", cpu="1200m")) for n in range(4)]
    arrivals += [
        (2_000, builders.pod("vip", cpu="1500m", priority=100)),
        (2_500, builders.pod("shy", schedulingGates=[{"name": "x"}])),
    ]
    changes = ["at 7000 delete web-0", "at 7000 delete vip", "at 9500 cordon n2"]
    return scheduler.simulate(
        objects=nodes,
        arrivals=arrivals,
        script=changes,
        faults=["at 12000 crash n1"],
        duration_ms=80_000,
    )


@pytest.fixture(scope="module")
def document(trace: Trace) -> Document:
    return film(trace)


def test_the_film_keeps_the_laws_of_pictures(document: Document) -> None:
    """Every form is legible, and no step looks like the one before it."""
    assert broken(document, most=6, lines=2) == []
    scenes = [frame.scene for frame in document.frames]
    assert all(one != other for one, other in pairwise(scenes))


@pytest.mark.parametrize("seed", range(2))
def test_cycles_agree_with_a_random_run(seed: int) -> None:
    """Each cycle shows its verdicts before its outcome, a preemption only if no node has passed,
    and every shortage with less room than the request.
    """
    workload = make(Random(seed), Mix(machines=2 + 2 * seed, jobs=5, users=2))
    run = scheduler.simulate(workload, seed=seed, duration_ms=15_000, faults=["at 9000 crash m1"])
    document = film(run)
    assert broken(document, most=3, lines=2) == []
    filters = [frame for frame in document.frames if frame.kind == "filter"]
    outcomes = [step for step in run if step.kind in {"assume", "refuse"}]
    assert len(filters) == len(outcomes) > 0
    for frame, step in zip(filters, outcomes, strict=True):
        shapes, verdicts = shown(frame), step.frame.verdicts.machines
        signs = {name: shapes[f"node/{name}/sign"].name for name in verdicts}
        assert signs == {name: "cross" if why else "check" for name, (why, _) in verdicts.items()}
        count = list(signs.values()).count("check")
        assert frame.scene.title.en.startswith(f"{count} of {len(signs)} " if count else "No node")
        assert ("PostFilter" in [stage.en for stage in frame.scene.stages]) == (count == 0)
        for asked, free in re.findall(r"needs ([\d.]+) cores?, ([\d.]+) free", str(said(frame))):
            assert float(asked) > float(free)


def test_every_step_is_told_in_both_languages(trace: Trace) -> None:
    """No caption contains a placeholder, and all have two languages, including those of steps that
    do not occur in this run.
    """
    steps = [
        *trace,
        *(Step(0, 0, kind, "n1", Frozen(detail), None) for kind, detail in OWN.items()),
    ]
    for step in steps:
        english, chinese = caption(step)
        assert english != chinese
        assert "{" not in english + chinese
        assert " :" not in english
        assert english.count("**") == chinese.count("**") == 2
    assert {step.kind for step in steps} >= SENTENCES.keys()


def test_a_waiting_pod_is_in_its_part_of_the_queue(trace: Trace) -> None:
    """Between cycles, each pending Pod stands in the section of the queue in which it waits."""
    seen = set()
    for moment in moments(trace):
        parts = {pod.name: part.title.en for part in moment.board.queue for pod in part.tasks}
        for entry in () if moment.board.task else trace[moment.step].frame.more.queue:
            queue = "gated" if entry.gated_by else entry.queue
            assert parts[entry.pod.removeprefix("default/")] == queue
            seen.add(queue)
    assert seen >= {"unschedulable", "gated"}


def test_a_node_says_what_is_special(document: Document) -> None:
    """A node shows its state: reserved for a Pod, cordoned, tainted or off."""
    texts = (text for frame in document.frames for text in said(frame).values())
    told = {part for text in texts for part in text.split("; ")}
    assert told >= {
        "reserved for vip",
        "cordoned",
        "gpu=yes:NoSchedule",
        "off",
        "1 Pod terminating",
    }


def test_why_a_node_is_out_is_said_in_the_readers_language(document: Document) -> None:
    """The row has numbers in the reader's language, and the Pod the real system's message."""
    refused = next(frame for frame in document.frames if frame.kind == "refuse")
    assert said(refused)["node/n1/verdict"] == "needs 1.2 cores, 0.8 free"
    assert said(refused, "zh")["node/n1/verdict"] == "需要 1.2 核，只剩 0.8"
    assert refused.scene.find("pill").label.startswith("0/3 nodes are available: ")


def test_start_is_a_step_of_the_run(trace: Trace) -> None:
    """The film has more frames than the run has steps, and still begins at the given step."""
    step = trace.where("nominate")[0]
    document = film(trace, start=step.index)
    assert document.frames[document.start].kind == "nominate"


def test_the_table_tells_the_run(trace: Trace) -> None:
    """Each row has the time, the kind, the actor, the Pod, the node and a sentence."""
    found = table(trace)
    assert list(found.columns) == ["time_ms", "kind", "actor", "pod", "node", "says", "owner"]
    assert len(found) == len(trace)
    assert found[found.kind == "nominate"].pod.tolist() == ["vip"]


def test_it_draws_its_own_runs_only(trace: Trace, tmp_path: Path) -> None:
    """A trace of a different system is rejected with one sentence; a run of the scheduler can be
    saved.
    """
    with pytest.raises(ScheduleError, match=r"expected a trace from kube\.scheduler\.simulate"):
        film(Trace("borg", 0, Frozen(), ()))
    assert "调度器在工作" in trace.play(language="zh").save(tmp_path / "run.html").read_text(
        encoding="utf-8"
    )
