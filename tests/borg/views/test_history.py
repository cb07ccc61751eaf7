"""The last picture of a Borg run says why the tasks are where they are."""

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import borg
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.workload import Job, Machine, Resources, Workload

SIZE = Resources.of(cpu="8", memory="32Gi")
LARGE = Resources.of(cpu="6", memory="8Gi")
SMALL = Resources.of(cpu="2", memory="8Gi")


def read_history(frame) -> str:
    """Return the drawn lines of the history, without their times."""
    texts = said(frame).items()
    return " ".join(text for own, text in texts if own.startswith("history") and "/text" in own)


def test_a_cascade_names_each_victim_and_its_cause() -> None:
    """The prod task needs the machine of the batch task, which then displaces another."""
    machines = [Machine("m1", SIZE, {"disk": "flash"}), Machine("m2", SIZE, {"disk": "hdd"})]
    jobs = [
        Job("test", "ann", LARGE, 1, 0, constraints={"disk": "hdd"}),
        Job("index", "bob", LARGE, 1, 100, 1_000),
        Job("db", "eve", LARGE, 1, 200, 2_000, constraints={"disk": "flash"}),
    ]
    film = borg_film(borg.simulate(Workload.of(machines, jobs), duration="3s"))
    for frames in (film.frames, film.phone, film.lecture.frames):
        history = read_history(frames[-1])
        assert "db/0 preempts index/0 on m1: needs disk=flash; priority 200 > 100" in history
        assert "index/0, preempted on m1, preempts test/0 on m2: priority 100 > 0" in history


def test_a_task_moves_after_a_crash() -> None:
    """The third rack has one machine, so the replacement can only avoid the job's machines."""
    machines = [Machine(f"m{n}", SIZE, {"rack": rack}) for n, rack in enumerate("aabbc")]
    workload = Workload.of(machines, [Job("web", "ann", SMALL, 3, 200)])
    run = borg.simulate(workload, script="at 1s crash m4", duration="8s")
    last = borg_film(run).frames[-1]
    moved = run.where("place")[-1].detail
    assert said(last)["machine/m4/verdict"] == "crashed"
    assert read_history(last).startswith(
        "web ×3 go to 3 machines: spread over racks m4 crashes"
        f" {moved.task}, lost on m4, goes to {moved.machine}: spread over machines"
    )


@pytest.mark.parametrize(
    ("scorer", "cause"), [("best_fit", "ends up fullest"), ("epvm", "ends up emptiest")]
)
def test_the_scorer_is_named_where_it_decides(scorer: str, cause: str) -> None:
    """E-PVM separates the two tasks by itself, so spreading is not the cause."""
    machines = [Machine("m1", SIZE), Machine("m2", SIZE)]
    workload = Workload.of(machines, [Job("logs", "ann", SMALL, 2, 100)])
    last = borg_film(borg.simulate(workload, scorer=scorer, duration="1s")).frames[-1]
    assert read_history(last).endswith(cause)
    assert last.scene.caption.en == "Decided by the packing score."


def test_many_faults_are_grouped() -> None:
    """Each form has the count of each kind."""
    machines = [Machine(f"worker-{n}", SIZE) for n in range(20)]
    script = "\n".join(f"at 1s crash worker-{n} until 1500ms" for n in range(15))
    workload = Workload.of(machines, [Job("web", "ann", SMALL)])
    film = borg_film(borg.simulate(workload, script=script, duration="2s"))
    for frames in (film.frames, film.phone, film.lecture.frames):
        assert "a machine crashes (15×); a machine is back (15×)" in read_history(frames[-1])
    assert broken(film, most=1, lines=2) == []


def test_hybrid_scoring_may_choose_the_looser_fit() -> None:
    """The smaller machine would be left with memory, but without cores."""
    machines = [
        Machine("small", Resources.of(cpu="6", memory="32Gi")),
        Machine("large", Resources.of(cpu="24", memory="32Gi")),
    ]
    run = borg.simulate(Workload.of(machines, [Job("logs", "ann", LARGE, 1, 100)]), duration="1s")
    history = read_history(borg_film(run).frames[-1])
    assert "goes to large" in history
    assert "avoids stranding" in history


def test_a_cause_counts_the_tasks_for_which_it_holds() -> None:
    """Only the last of three tasks has no choice."""
    machines = [Machine(f"m{n}", SIZE) for n in range(3)]
    run = borg.simulate(Workload.of(machines, [Job("logs", "ann", LARGE, 3, 100)]), duration="1s")
    assert read_history(borg_film(run).frames[-1]).endswith("no room elsewhere (1 task)")


def test_a_rejected_request_does_not_frame_a_running_task() -> None:
    """The batch task would look like a victim, although its room would not suffice."""
    jobs = [
        Job("web", "ann", LARGE, 1, 200),
        Job("db", "eve", Resources.of(cpu="2100m"), 1, 200, 1_000),
        Job("logs", "bob", SMALL, 1, 100),
    ]
    run = borg.simulate(Workload.of([Machine("m1", SIZE)], jobs), duration="2s")
    shapes = shown(borg_film(run).frames[-1])
    assert shapes["machine/m1/request/cpu"].h < shapes["machine/m1/cpu/logs/0"].h / 2
