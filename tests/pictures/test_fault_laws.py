"""Every subject's chart names each fault of its script, however long the names are."""

import random
import re
from collections.abc import Callable
from typing import NamedTuple

import matplotlib.pyplot as plt
import pytest
from support.picture_laws import broken, said
from support.run_laws import list_chart_texts
from support.seeds import seeds
from support.user_scripts import NODES, SERVERS

from k8sedu import borg, etcd, raft, scheduler, service
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.stage.plots.alternative_text import read_description

SEEDS = seeds(8, daily=1)
MEMBERS = ["n1", "n2", "n3", "n4", "n5"]
MACHINES = NODES[1][:5]
OF_GROUPS = {
    "crash {0}": "crash|down|stopped",
    "pause {1}": "pause",
    "partition {2}": "partition|cut off",
    "block {3} to {4}": r"\S+ → \S+ (blocked|cut)",
    "loss 0.3": r"30% message loss|loss 0\.3",
    "duplication 0.1": "duplication",
    "slow_disk {3} takes 20": "disk",
}


class Subject(NamedTuple):
    """A simulation with the faults to try on it."""

    simulate: Callable
    names: list[str]
    faults: dict[str, str]
    """A line with places for names → the pattern of its label."""


def simulate_raft(script):
    situation = "; ".join(f"{name}: 1" for name in SERVERS[5][:5])
    return raft.simulate(script, situation=situation, duration="2s")


def simulate_etcd(script):
    setup = "at 0 timeout n1; at 100 grant 7 2; at 150 put a 1 lease 7"
    return etcd.simulate(f"{setup}; {script}", size=5, duration="3s")


def list_objects():
    return [*map(node, MACHINES), pod("web", cpu="1")]


SUBJECTS = {
    "raft election": Subject(simulate_raft, SERVERS[5][:5], OF_GROUPS),
    "etcd terms": Subject(simulate_etcd, MEMBERS, OF_GROUPS | {"crash c1": "c1 crashes"}),
    "etcd leases": Subject(simulate_etcd, MEMBERS, OF_GROUPS | {"crash c1": "c1 crashes"}),
    "borg scheduling": Subject(
        lambda script: borg.simulate(script, objects=list_objects(), duration="3s"),
        MACHINES,
        {"crash {0}": "crashes", "crash {1} until 2s": "is back"},
    ),
    "kube scheduling": Subject(
        lambda script: scheduler.simulate(script, objects=list_objects(), duration="3s"),
        MACHINES,
        {"crash {0}": "crashes", "drain {1}": "drain", "cordon {2}": "cordon"},
    ),
    "service routing": Subject(
        lambda script: service.simulate(script, pods=3, duration="2s"),
        ["web-1", "web-2", "web-3"],
        {"kill {0}": "kill", "delete {1}": "delete", "unready {2}": "unready", "scale 5": "scale"},
    ),
}


def generate_run(subject: Subject, seed: int):
    """Return a run with all faults of a subject, at times that often coincide."""
    rng = random.Random(seed)
    names = rng.sample(subject.names, len(subject.names))
    lines = [
        f"at {rng.randrange(600, 1400, 100)}ms {line.format(*names)}" for line in subject.faults
    ]
    return subject.simulate("; ".join(lines))


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", SUBJECTS)
def test_a_chart_names_each_fault(name: str, seed: int) -> None:
    """Each fault is in the chart's labels, and in its description."""
    subject = SUBJECTS[name]
    ax = generate_run(subject, seed).plot(name.split()[1], language="en")
    labels = "\n".join(list_chart_texts(ax))
    for line, pattern in subject.faults.items():
        assert re.search(pattern, labels), line
        assert re.search(pattern, read_description(ax)), line
    plt.close(ax.figure)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("view", ["terms", "leases"])
def test_every_form_of_etcd_names_each_fault(view: str, seed: int) -> None:
    """A slide or a phone may have room only for the script's verb."""
    subject = SUBJECTS[f"etcd {view}"]
    film = generate_run(subject, seed).play(view).film
    for frames in (film.frames, film.phone, film.lecture.frames):
        labels = list(said(frames[-1]).values())
        for line, pattern in subject.faults.items():
            assert line.split()[0] in labels or re.search(pattern, "\n".join(labels)), line
    assert broken(film, most=1, lines=2) == []


def test_a_brief_fault_of_raft_is_in_the_legend() -> None:
    """Its lane has room only for the icon."""
    run = raft.simulate("at 500 crash n1 until 520; at 700 pause n2 until 720", duration="1s")
    assert {"stopped", "paused"} <= set(list_chart_texts(run.plot(language="en")))
