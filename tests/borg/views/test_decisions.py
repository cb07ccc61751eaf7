"""Laws of Borg's decisions: every number, name and highlight agrees with the run."""

import re
from random import Random

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import borg
from k8sedu.borg.cluster_state.bands import may_preempt
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.stage.animation.document import Frame
from k8sedu.trace import Step, Trace
from k8sedu.workload import Job, Machine, Resources, Workload


def random_run(seed: int, *, machines: int = 4, name: str = "", **settings: object) -> Trace:
    """Return a crowded cell in which the more important jobs come later."""
    rng = Random(seed)
    sizes = [rng.choice(["4", "6", "8"]) for _ in range(machines)]
    fleet = [
        Machine(f"{name}m{number}", Resources.of(cpu=cpu, memory="64Gi"))
        for number, cpu in enumerate(sizes)
    ]
    jobs = [
        Job(
            f"{name}j{number}",
            rng.choice(["ann", "bob"]),
            Resources.of(cpu=str(rng.randint(2, 4)), memory="1Gi"),
            rng.randint(1, machines),
            priority,
            1_000 * number,
        )
        for number, priority in enumerate((0, 110, 110, 200, 250, 400))
    ]
    return borg.simulate(Workload.of(fleet, jobs), seed=seed, duration_ms=7_000, **settings)


def number(text: str) -> float:
    """Return the value of a score as it is written."""
    return float(text.replace("−", "-"))


def check_rows(run: Trace, step: Step, frame: Frame) -> None:
    """Compare the rows of an outcome with the frame before its first preemption."""
    first = step.index
    while run[first - 1].kind == "preempt":
        first -= 1
    before, texts = run[first - 1].frame, said(frame)
    mine = before.tasks[step.detail.task]
    for name, (reason, score) in step.frame.verdicts.machines.items():
        machine, verdict = before.machines[name], texts[f"machine/{name}/verdict"]
        others = [before.tasks[task] for task in machine.tasks]
        held = [each for each in others if not may_preempt(mine.priority, each.priority)]
        room = machine.capacity.cpu - sum(each.request.cpu for each in held)
        if reason:
            assert verdict.startswith(
                f"needs {mine.request.cpu // 1000} cores, {room // 1000} free"
            )
            assert f"score/{name}/total" not in texts
            continue
        victims = int((re.findall(r"\d+", verdict) or [0])[0])
        assert (victims == 0) == (
            machine.capacity.cpu - machine.used.get("cpu", 0) >= mine.request.cpu
        )
        rounding = 1e-6 if abs(score) < 100 else 1  # large scores have no decimals
        assert number(texts[f"score/{name}/total"]) == pytest.approx(score, abs=0.005 + rounding)
        terms = [
            number(text)
            for own, text in texts.items()
            if re.fullmatch(rf"score/{name}/term/\d", own)
        ]
        if victims or terms:
            assert sum(terms) == pytest.approx(number(texts[f"score/{name}/total"]), abs=rounding)
            assert abs(terms[0]) < 2


@pytest.mark.parametrize("seed", range(3))
def test_every_decision_agrees_with_its_run(seed: int) -> None:
    """Reasons have the true room, terms add up, the winner is lit, and the victims are queued."""
    run = random_run(seed, think_ms=20)
    film = borg_film(run)
    assert broken(film, most=3, lines=2) == []
    steps = [step for step in run if step.kind in {"place", "refuse"}]
    frames = [frame for frame in film.frames if frame.kind in {"place", "refuse"}]
    assert run.where("preempt")
    for step, frame in zip(steps, frames, strict=True):
        check_rows(run, step, frame)
        if step.kind == "refuse":
            continue
        shapes, task, machine = shown(frame), step.detail.task, step.detail.machine
        victims = [
            each.detail.task
            for each in run.where("preempt", by=task)
            if each.time_us == step.time_us
        ]
        assert shapes["chosen"].y == shapes[f"machine/{machine}"].y
        assert frame.scene.title.en.startswith(f"{task} gets machine {machine}")
        assert frame.scene.stages[frame.scene.stage].en == (
            "preemption" if victims else "placement"
        )
        assert shapes[f"landing/cpu/{task}"].stroke == "orange"
        assert not any(f"landing/cpu/{victim}" in shapes for victim in victims)
        assert not victims or any(f"return/{victim}" in shapes for victim in victims)


def test_the_stages_come_in_order_and_tell_no_more_than_has_happened() -> None:
    """Verdicts appear row by row, then scores; the victim leaves before the task lands."""
    run = borg.simulate(borg.small_cell.workload(web_priority=200), duration_ms=5_000)
    frames = [frame for frame in borg_film(run).frames if frame.actor == "web/0"]
    seen = [
        (
            frame.scene.stage,
            sum(name.endswith("/verdict") for name in said(frame)),
            sum(name.endswith("/total") for name in said(frame)),
            "landing/cpu/web/0" in shown(frame),
        )
        for frame in frames
    ]
    checks = [(1, count, 0, False) for count in range(1, 6)]
    assert seen == [(0, 0, 0, False), *checks, (2, 5, 2, False), (3, 5, 2, False), (3, 5, 2, True)]
    assert frames[5].scene.title.en == "2 of 5 machines are feasible for web/0"


@pytest.mark.parametrize(
    ("machines", "name", "settings"),
    [
        (1, "", {"preemption": False}),
        (7, "一个很长的名字-with-a-long-tail-", {"scorer": "epvm"}),
        (10, "", {"fetch_every_ms": 3_000, "faults": ["at 1500 crash m1", "at 2500 pause m2"]}),
        (16, "", {"reclamation": True, "faults": ["at 5500 crash masters"]}),
    ],
)
@pytest.mark.filterwarnings("ignore:reclamation= has no effect")
def test_an_awkward_cell_is_legible_and_whole(machines: int, name: str, settings: dict) -> None:
    """In every form, the rows and the count of the others are all machines, with the winner."""
    film = borg_film(random_run(1, machines=machines, name=name, **settings))
    assert broken(film, most=3, lines=2) == []
    last = max(place for place, frame in enumerate(film.frames) if frame.kind == "place")
    for frame in (film.frames[last], film.phone[last], film.lecture.frames[-1]):
        texts = said(frame)
        rows = sum(bool(re.fullmatch(r"machine/[^/]+/name", own)) for own in texts)
        assert rows + int(texts.get("rest", "+0").split()[0]) == machines
    assert "chosen" in shown(film.phone[last])


def test_a_cell_without_jobs_is_drawn() -> None:
    """An empty queue says so."""
    fleet = [Machine("m1", Resources.of(cpu="4"))]
    film = borg_film(borg.simulate(Workload.of(fleet, []), duration_ms=1_000))
    assert said(film.frames[-1])["queue/empty"] == "nothing is pending"
