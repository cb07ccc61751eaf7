"""Tests for Borg beside kube-scheduler: the same machines show where the two differ."""

import re
from random import Random

import pytest
from support.description_laws import check_descriptions
from support.picture_laws import broken, said, shown

from k8sedu import borg
from k8sedu.kube import scheduler
from k8sedu.kube.scheduler.views import beside_borg_film
from k8sedu.stage.animation.document import Document
from k8sedu.trace import Frozen, Trace
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.views.film import ScheduleError

SYSTEMS = ("Borg", "kube-scheduler")


@pytest.fixture(scope="module")
def runs() -> tuple[Trace, Trace]:
    """Return the runs of one workload in which web/0 needs the room of a batch task."""
    three = Resources.of(cpu="3")
    machines = [Machine(name, Resources.of(cpu="4", memory="8Gi")) for name in ("m1", "m2")]
    jobs = [Job("batch", "eve", three, 2, 110), Job("web", "ann", three, 1, 200, 2_000)]
    workload = Workload.of(machines, jobs)
    return borg.simulate(workload, duration_ms=4_000), scheduler.simulate(
        workload, duration_ms=4_000
    )


def compared(workload: Workload, task: str | None = None) -> Document:
    """Return the comparison of both schedulers on a workload."""
    both = [system.simulate(workload, duration_ms=6_000) for system in (borg, scheduler)]
    return beside_borg_film(*both, task=task)


def test_what_is_feasible_in_borg_fails_the_filter(runs: tuple[Trace, Trace]) -> None:
    """From the same state, the sentences name the rules that make the difference."""
    film = beside_borg_film(*runs)
    assert broken(film) == []
    start, checked, chosen, end = (frame.scene for frame in film.frames)
    assert start.caption.en.startswith("Both start from the same machines")
    assert checked.title.en == "Borg finds 2 feasible machines, kube-scheduler none"
    assert "may preempt as free" in checked.caption.en
    assert chosen.caption.en.startswith("m1 and m2 have the same score")
    assert end.title.en == "Both preempt, but only Borg places web/0 at once"
    texts = said(film.frames[1])
    assert texts["Borg/machine/m1/verdict"] == "feasible, by preempting 1 batch task"
    assert texts["kube-scheduler/node/m1/verdict"] == "needs 3 cores, 1 free"
    nominated = runs[1].where("nominate")[0].detail.node
    assert read_jobs(end, f"kube-scheduler, {nominated}") == ["batch", "web"]
    assert said(film.frames[-1])[f"kube-scheduler/node/{nominated}/pod/web-0/name"] == "web-0 · 200"


def test_an_earlier_difference_is_named_as_the_cause() -> None:
    """The machines with other jobs are marked, and no request lies on a nominated Pod."""
    last = compared(borg.small_cell.workload(web_priority=200), "web/0").frames[-1]
    texts = said(last)
    # Only in Kubernetes is the replacement of an earlier victim already on m1.
    assert [name for name in texts if texts[name] == "differ"] == ["jobs/m1", "jobs/m2", "jobs/m3"]
    assert last.scene.caption.en.startswith("Earlier decisions differed: only in Borg does m3")
    assert texts["kube-scheduler/node/m3/verdict"] == "no room: reserved for api"
    assert "kube-scheduler/node/m3/request/cpu" not in shown(last)


def test_only_kubernetes_preempts_within_production() -> None:
    """The sentence gives Borg's rule."""
    whole = Resources.of(cpu="4")
    jobs = [Job("db", "bob", whole, 1, 200), Job("web", "ann", whole, 1, 300, 2_000)]
    end = compared(Workload.of([Machine("m1", whole)], jobs)).frames[-1].scene
    assert end.title.en == "Borg finds no machine; kube-scheduler preempts on m1"
    assert end.caption.en.startswith("Borg never preempts within the production band")


@pytest.mark.parametrize("seed", range(8))
def test_the_comparison_agrees_with_both_runs(seed: int) -> None:
    """Both halves have the same machines, and the outcome and the likeness of the runs."""
    rng = Random(seed)
    size = Resources.of(cpu="8", memory="16Gi")
    machines = [Machine(f"m{number}", size) for number in range(rng.choice((1, 3, 6, 15)))]
    jobs = []
    for number in range(4):
        request = Resources.of(cpu=str(rng.randint(2, 7)), memory=f"{rng.randint(1, 9)}Gi")
        tasks, priority = rng.randint(1, len(machines)), rng.choice((0, 110, 200, 300))
        jobs.append(Job(f"job{number}", "ann", request, tasks, priority, 1_000 * number))
    workload = Workload.of(machines, jobs)
    both = [system.simulate(workload, duration_ms=5_000) for system in (borg, scheduler)]
    film = beside_borg_film(*both, task="job3/0")
    assert broken(film) == []
    check_descriptions(film)
    end = said(film.frames[-1])
    names = [key[5:] for key in end if key.startswith("jobs/")]
    for name in names:
        blocks = [read_jobs(film.frames[0].scene, f"{system}, {name}") for system in SYSTEMS]
        assert end[f"jobs/{name}"] == "differ" or blocks[0] == blocks[1]
        assert end[f"Borg/machine/{name}/name"] == end[f"kube-scheduler/node/{name}/name"]
    placed = first(both[0], {"place", "refuse"}, "task", "job3/0")
    assert find_chosen(film, "Borg/machine", names) == placed.get("machine")
    taken = first(both[1], {"assume", "nominate", "refuse"}, "pod", "job3-0")
    assert find_chosen(film, "kube-scheduler/node", names) == taken.get("node")
    for frames in (film.frames, film.phone, film.lecture.frames):
        rules = [text for key, text in said(frames[-1]).items() if "/stage/" in key]
        assert not any(text.endswith("…") for text in rules)


def read_jobs(scene, subject: str) -> list[str]:
    """Return the jobs that the description of a machine names."""
    row = next(row.text.en for row in scene.description if row.text.en.startswith(f"{subject}:"))
    return sorted(set(re.findall(r"(job\d|batch|web)[-/]", row)))


def find_chosen(film: Document, prefix: str, names: list[str]) -> str | None:
    """Return the machine that is outlined in the last picture."""
    shapes = shown(film.frames[-1])
    outline = shapes.get(f"{prefix.partition('/')[0]}/chosen")
    return outline and next(name for name in names if shapes[f"{prefix}/{name}"].y == outline.y)


def first(trace: Trace, kinds: set[str], field: str, name: str) -> Frozen:
    """Return the detail of the first step of these kinds that is about a task or Pod."""
    details = (step.detail for step in trace if step.kind in kinds)
    return next(detail for detail in details if detail[field].endswith(name))


def test_runs_that_cannot_be_compared_are_refused(runs: tuple[Trace, Trace]) -> None:
    """Each mistake gives one sentence."""
    with pytest.raises(ScheduleError, match=r"expected a trace from borg\.simulate"):
        beside_borg_film(*reversed(runs))
    with pytest.raises(ScheduleError, match="two different workloads"):
        beside_borg_film(borg.simulate(duration_ms=100), runs[1])
    with pytest.raises(ScheduleError, match="got the task 'db/0'"):
        beside_borg_film(*runs, task="db/0")
