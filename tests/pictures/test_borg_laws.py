"""Borg's picture and the chart of placements keep their facts, and say them in words."""

import re
from collections import Counter
from functools import cache
from random import Random

import matplotlib.pyplot as plt
import pytest
from support.description_laws import check_descriptions
from support.picture_laws import broken, illegible_in_chart, said
from support.seeds import seeds

from k8sedu import borg, scheduler
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.scenes.scene import walk
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.placements import placements_of

HOSTS = ("ip-10-0-7-{}.eu-west-1.compute.internal", "aks-nodepool1-31415926-vmss{:06}", "worker-{}")
APPS = ("recommendation-engine", "nginx-ingress-controller", "redis")
SEEDS = seeds(7, daily=2)
seeds = pytest.mark.parametrize("seed", SEEDS)


@cache
def simulate(seed: int, system=borg):
    """Return a run with cloud names, in which the only machine with an SSD crashes."""
    rng = Random(seed)
    names = [HOSTS[seed % 3].format(n) for n in range((3, 30, 7, 12, 2)[seed % 5])]
    size = Resources.of(cpu="4", memory="16Gi")
    machines = [Machine(name, size, {"disk": "hdd"}) for name in names[:-1]]
    machines.append(Machine(names[-1], size, {"disk": "ssd"}))
    jobs = []
    for place, app in enumerate(APPS):
        request = Resources.of(cpu=rng.choice(("100m", "1", "3")), memory="1Gi")
        jobs.append(Job(app, "ann", request, rng.randint(1, 3), 100 * place, 600 * place))
    jobs[1] = jobs[1]._replace(constraints={"disk": "ssd"})
    script = f"at 2s crash {names[-1]}"
    return system.simulate(Workload.of(machines, jobs), script=script, seed=seed, duration="8s")


def read_tasks(text: str) -> set[str]:
    """Return the tasks that a row names, also as a range."""
    tasks = set(re.findall(r"[\w-]+/\d+", text))
    for job, first, last in re.findall(r"([\w-]+)/(\d+) to \1/(\d+)", text):
        tasks.update(f"{job}/{number}" for number in range(int(first), int(last)))
    return tasks


@seeds
def test_the_description_agrees_with_the_run(seed: int) -> None:
    """After each placement, the rows have the tasks of the machines and of the queue."""
    run = simulate(seed)
    film = borg_film(run)
    # A hidden verdict still takes the room of a roster, which then counts the tasks that it named
    # before. So a roster is compared with its machine's row, and not with the other frames.
    check_descriptions(film, ignored=r"machine/[^/]+/roster/")
    for frame in film.frames:
        rows = {row.subject: row.text.en for row in frame.scene.description}
        for shape in walk(frame.scene.shapes):
            if roster := re.match(r"machine/([^/]+)/roster/", shape.id):
                assert read_tasks(shape.label) <= read_tasks(rows[roster[1]])
    frames = [frame for frame in film.frames if frame.kind == "place"]
    for step, frame in zip(run.where("place"), frames, strict=True):
        rows = {row.subject: row.text.en for row in frame.scene.description}
        assert step.detail.machine in rows
        for name in rows.keys() & set(step.frame.machines):
            assert read_tasks(rows[name]) == set(step.frame.machines[name].tasks)
        pending = " ".join(text for text in rows.values() if text.startswith("Pending"))
        assert read_tasks(pending) == set(step.frame.queue)


def test_hidden_parts_give_no_decision_away() -> None:
    """The machines alone say nothing about verdicts, scores or causes."""
    for frame in simulate(0).play(parts="nodes").film.frames:
        text = join_rows(frame.scene.description).en
        assert not re.search("feasible|rejected|chosen|preempt|displace |Pending", text)


@seeds
def test_every_form_keeps_the_fault_the_subject_and_the_rule(seed: int) -> None:
    """A title's machine has a row, a request keeps its constraint, and the end names the crash."""
    run = simulate(seed)
    film = borg_film(run)
    for frames in (film.frames, film.phone, film.lecture.frames):
        for frame in frames:
            if frame.actor in run.parameters.machines:
                assert f"machine/{frame.actor}/name" in said(frame)
            elif frame.kind == "scan" and frame.actor.startswith(APPS[1]):
                texts = said(frame)
                assert any("disk=ssd" in texts[own] for own in texts if own.startswith("pill"))
                assert "column/attribute/disk" in texts
        assert any("crashes" in text for text in said(frames[-1]).values())
    for frame in film.frames:
        if frame.kind in {"scan", "machine_crash"}:
            assert frame.scene.title.en.startswith(frame.actor)
    assert broken(film, most=2, lines=2) == []


@seeds
@pytest.mark.parametrize("system", [borg, scheduler], ids=["borg", "kube"])
def test_the_chart_keeps_its_subject_and_describes_each_lane(system, seed: int) -> None:
    """The crashed machine has a lane, each application a label, and each placement is counted."""
    run = simulate(seed, system)
    ax = run.plot()
    ax.figure.draw_without_rendering()
    number = str(len(run.parameters.machines) - 1)
    assert re.search(rf"{number}\S* crashes; ", ax.get_title("left"))
    assert any(label.get_text().endswith(number) for label in ax.get_yticklabels())
    assert all(any(app in text.get_text() for text in ax.texts) for app in APPS)
    rows = dict(row.split(": ", 1) for row in read_description(ax).split(". "))
    counts = Counter(placement.machine for placement in placements_of(run) if placement.machine)
    for machine, count in counts.items():
        bars = re.findall(r"(?: ×(\d+))? \(", rows[machine])
        assert sum(int(tasks or 1) for tasks in bars) == count
    assert list(illegible_in_chart(ax)) == []
    plt.close(ax.figure)
