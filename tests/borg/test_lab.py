"""Tests for the laboratory: an action only changes what follows it, and can be undone."""

from typing import Any

import pytest
from support.picture_laws import said
from support.running_labs import Reader, check_menus, check_program, check_session
from support.small_cell import open_small_cell

from k8sedu import borg
from k8sedu.borg.lab import Laboratory, lab
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.widgets.explore import Event
from k8sedu.workload import Job, Machine, Resources, Workload

NOW = 6_000_000


@pytest.fixture
def laboratory() -> Laboratory:
    """Return a small cell that is half full."""
    machines = [
        Machine(f"m{number}", Resources.of(cpu="4", memory="8Gi")) for number in range(1, 4)
    ]
    jobs = [Job("batch", "ann", Resources.of(cpu="2", memory="1Gi"), tasks=5, priority=100)]
    return lab(workload=Workload.of(machines, jobs))


def do(laboratory: Laboratory, time_us: int = NOW, **what: Any) -> None:
    """Perform a user's action."""
    laboratory.act(Event(time_us=time_us, step=0, **what))


def test_a_submitted_job_arrives_now_and_may_push_others_out(laboratory: Laboratory) -> None:
    """The job has the priority and size in the controls; everything before it stays the same."""
    before = laboratory.trace
    do(laboratory, control="priority", value="400")
    do(laboratory, control="cores", value=4)
    do(laboratory, control="tasks", value=2)
    assert laboratory.trace is before
    do(laboratory, control="submit")
    job = laboratory.trace.parameters.jobs["mine-1"]
    assert (job.priority, job.request.cpu, job.tasks, job.user) == (400, 4_000, 2, "you")
    assert before[before.fork_point(laboratory.trace) - 1].time_us <= NOW
    assert laboratory.trace[before.fork_point(laboratory.trace)].time_us > NOW
    assert laboratory.trace.where("preempt")


@pytest.mark.parametrize(
    ("action", "shape", "kind", "undone"),
    [
        ("crash", "machine/m2", "machine_crash", "restart"),
        ("pause", "machine/m2", "machine_cut_off", "resume"),
        ("crash", "replica/b1", "master_lost", "restart"),
    ],
)
def test_machines_and_replicas_fail_and_return(
    laboratory: Laboratory, action: str, shape: str, kind: str, undone: str
) -> None:
    """Each menu action happens just after the current time of the film."""
    do(laboratory, action=action, shape=shape)
    assert laboratory.trace.where(kind)[0].time_us == NOW + 100_000
    do(laboratory, NOW + 2_000_000, action=undone, shape=shape)
    assert len(laboratory.plan.faults) == 2


def test_the_master_is_killed_whoever_it_is_and_another_follows(laboratory: Laboratory) -> None:
    """The run is long enough to show the new master."""
    do(laboratory, control="kill_master")
    assert len(laboratory.trace.where("master_ready")) == 2


def test_the_scheduler_is_stopped_and_started_by_one_button(laboratory: Laboratory) -> None:
    """The action of the button depends on whether the scheduler is running."""
    do(laboratory, control="kill_scheduler")
    do(laboratory, NOW + 3_000_000, control="kill_scheduler")
    kinds = [step.kind for step in laboratory.trace if step.kind.startswith("scheduler_")]
    assert kinds == ["scheduler_down", "scheduler_up"]


def test_scoring_changes_from_now_on(laboratory: Laboratory) -> None:
    """The control shows the new scoring."""
    do(laboratory, control="scorer", value="epvm")
    assert laboratory.trace.where("scorer")[0].time_us > NOW
    shown = {control.id: control for control in laboratory.film.controls}
    assert shown["scorer"].value == "epvm"  # type: ignore[union-attr]  # it is a choice


def test_a_wish_in_the_past_takes_the_place_of_later_ones(laboratory: Laboratory) -> None:
    """An action in the past replaces everything after it."""
    do(laboratory, NOW, action="crash", shape="machine/m2")
    do(laboratory, NOW - 2_000_000, action="crash", shape="machine/m3")
    assert [fault.arguments.node for fault in laboratory.plan.faults] == ["m3"]


def test_every_wish_can_be_taken_back(laboratory: Laboratory) -> None:
    """Undo restores the previous run; without an action to undo, it changes nothing, and neither do
    unknown actions.
    """
    digests = [laboratory.trace.digest()]
    for what in (
        {"control": "submit"},
        {"control": "preemption", "value": False},
        {"action": "crash", "shape": "machine/m1"},
    ):
        do(laboratory, **what)
        digests.append(laboratory.trace.digest())
    assert len(set(digests)) == 4
    do(laboratory, control="dance")
    for digest in reversed(digests[:-1]):
        do(laboratory, control="undo")
        assert laboratory.trace.digest() == digest
    do(laboratory, control="undo")
    assert laboratory.trace.digest() == digests[0]


def test_what_can_be_touched_has_a_menu_that_fits_its_state(laboratory: Laboratory) -> None:
    """A running machine can be switched off, one that is off switched on, and a disconnected one
    connected.
    """
    do(laboratory, action="crash", shape="machine/m1")
    do(laboratory, NOW + 10, action="pause", shape="machine/m2")
    do(laboratory, NOW + 20, action="crash", shape="replica/b5")
    scene = laboratory.film.frame_at(NOW + 100_000).scene
    menus = {
        name: scene.find(name).menu
        for name in ("machine/m1", "machine/m2", "machine/m3", "replica/b1", "replica/b5")
    }
    assert list(menus.values()) == [
        "machine-down",
        "machine-cut",
        "machine-up",
        "replica-up",
        "replica-down",
    ]
    assert set(menus.values()) <= set(laboratory.film.menus)


def test_a_machine_that_is_not_there_is_told_in_the_picture(laboratory: Laboratory) -> None:
    """The error is shown to the user in the picture, and the run does not change."""
    digest = laboratory.trace.digest()
    do(laboratory, action="crash", shape="machine/m77")
    assert laboratory.trace.digest() == digest
    do(laboratory, action="crash", shape="machine/m1")
    assert laboratory.trace.where("machine_crash")


def consequence(laboratory: Laboratory) -> Frame:
    """Return the frame at which the last action pauses."""
    assert laboratory.film.plays
    return laboratory.film.frames[laboratory.film.until]


def test_the_priority_decides_whether_the_job_gets_a_machine() -> None:
    """On the five machines, web/0 stays pending as batch work and preempts as production."""
    small = open_small_cell()
    small.press("priority", value="110")
    small.press("submit")
    assert consequence(small).scene.title.en == "web/0 stays pending: no machine is feasible"
    small.press("undo")
    small.press("priority", value="200")
    small.press("submit")
    texts = said(consequence(small))
    assert [texts[f"machine/m{number}/verdict"] for number in range(1, 6)] == [
        "constraint not met: ssd=yes",
        "needs 4 cores, 2 free; production band: 200 can't preempt 200",
        "needs 8 GiB, 4 GiB free; production band: 200 can't preempt 200",
        "feasible, by preempting 2 batch tasks",
        "feasible, by preempting 1 batch task",
    ]
    assert texts["machine/m5/cpu/web/0/name"] == "web/0"
    before, after = (small.trace_until(small.film.until - back) for back in (1, 0))
    assert [run[-1].frame.tasks["web/0"].state for run in (before, after)] == ["pending", "running"]


@pytest.mark.parametrize(
    ("what", "kind"),
    [
        ({"control": "kill_master"}, "master_ready"),
        ({"action": "crash", "shape": "machine/m1"}, "summary"),
        ({"action": "crash", "shape": "replica/b5"}, "replica_down"),
        ({"control": "kill_scheduler"}, "rest"),
    ],
)
def test_an_action_plays_on_to_its_consequence(
    laboratory: Laboratory, what: dict[str, str], kind: str
) -> None:
    """The film keeps its past, equals the film drawn whole, and pauses at the consequence."""
    before = laboratory.film
    do(laboratory, **what)
    assert consequence(laboratory).kind == kind
    assert count_shared_frames(before.frames, laboratory.film.frames) == before.steps_before(
        NOW + 1
    )
    assert tuple(laboratory.film.frames) == tuple(laboratory.trace.lab().film.frames)


def test_a_waiting_task_is_followed() -> None:
    """A click shows why a task waits now, or plays on to its placement; the run stays the same."""
    small = open_small_cell()
    run = small.trace
    small.click("task/api/1", "follow")
    texts = said(consequence(small))
    assert texts["pill/text"].startswith("api/1 needs 7 cores")
    assert texts["machine/m4/verdict"] == "needs 7 cores, 6 free even with preemption"
    film = small.film
    small.click("task/db/0", "follow")  # it is running, so there is nothing to follow
    assert small.film is film
    small.stand_at(run.where("submit", job="logs")[0].time_us)
    small.click("task/logs/1", "follow")
    assert consequence(small)[1:3] == ("place", "logs/1")
    assert small.trace is run


def test_replacing_later_actions_is_announced(laboratory: Laboratory) -> None:
    """Only an action before other actions has a notice."""
    do(laboratory, NOW, action="crash", shape="machine/m2")
    assert not laboratory.film.notice
    do(laboratory, NOW - 2_000_000, control="submit")
    assert "1 later action" in laboratory.film.notice.en


def test_the_slider_shows_the_risk_of_reclamation() -> None:
    """The borrowers are first slowed down, and then killed. A drag leaves one line."""
    reader = Reader(lab())
    reader.watch(7)
    reader.send(control="usage", value=60)
    assert consequence(reader.lab).scene.title.en == "9 tasks get less CPU than needed"
    reader.send(control="usage", value=100, is_same_drag=True)
    assert consequence(reader.lab).scene.title.en.startswith("3 tasks have just been killed")
    assert said(consequence(reader.lab))["column/memory"] == "RAM: 16 GiB"
    assert len(reader.lines) == 1


def test_the_laws_of_running_labs_hold(laboratory: Laboratory) -> None:
    """Menus add lines, and a session can be repeated from its events or from its program."""
    workload = laboratory.plan.workload
    laboratory.type("submit large cpu=9")
    check_menus(laboratory)
    check_session(
        lambda: lab(workload=workload), ["usage batch 150%", "isolate m1", "cancel batch"]
    )


def test_the_program_keeps_the_settings_of_a_run() -> None:
    """It imports the classes that they need."""
    extras = {"db": {"soft": (borg.Constraint("ssd", "yes"),)}}
    cell = borg.simulate(borg.small_cell.workload(), extras=extras, duration="2s").lab()
    cell.press("reclamation", value=True)
    assert cell.trace.parameters.reclamation
    check_program(cell)


def test_a_task_that_finishes_without_a_quorum_is_counted_and_marked() -> None:
    """The master cannot record the end, so the task keeps its place."""
    size = Resources.of(cpu="1")
    cell = Workload.of([Machine("m1", size)], [Job("sum", "ann", size, duration_ms=4_000)])
    script = [f"at 3s crash {replica}" for replica in ("b2", "b3", "b4")]
    laboratory = borg.simulate(cell, script, seed=5, duration="7s").lab()
    laboratory.stand_at("7s")
    picture = str(laboratory.still())
    assert "b1 has no quorum" in picture
    assert "0 tasks running, 0 pending. So far: 1 finished" in picture
    assert "sum/0 finished, but still on record" in picture
