"""Tests for the invariants: each reports the violation in a changed run, with its step."""

import pytest

from k8sedu import swarm
from k8sedu.swarm.invariants import INVARIANTS, UnknownInvariantError, violations
from k8sedu.trace import Frozen, Step, Trace

WEB = swarm.Service("web", swarm.Spec("web:1", cpu_millicores=500), replicas=2)


@pytest.fixture(scope="module")
def trace() -> Trace:
    """Return a run of swarm mode in which a manager and a node fail."""
    return swarm.simulate_services(
        [WEB], faults=["at 3000 crash manager-2", "at 4000 crash n4"], duration_ms=6_000
    )


def tampered(trace: Trace, index: int, *, frame: Frozen) -> Trace:
    """Return the same run with a different state at one step."""
    steps = list(trace)
    steps[index] = steps[index]._replace(frame=frame)
    return Trace(trace.system, trace.seed, trace.parameters, tuple(steps))


def frame(step: Step) -> Frozen:
    """Return the step's frame, which must exist."""
    assert step.frame is not None
    return step.frame


def named(trace: Trace) -> set[str]:
    """Return the invariants that a run violates."""
    return {found.name for found in violations(trace)}


def test_a_good_run_breaks_nothing(trace: Trace) -> None:
    """All invariants hold, checked together and one by one."""
    assert named(trace) == set()
    for name in INVARIANTS:
        assert not list(violations(trace, (name,)))


def test_a_container_that_dies_with_a_manager_is_found(trace: Trace) -> None:
    """The frame of the failure has one task less."""
    step = trace.where("manager_down")[0]
    machine = frame(step).machines.n1.evolve(tasks=())
    worse = frame(step).evolve(machines=frame(step).machines.evolve(n1=machine))
    found = next(violations(tampered(trace, step.index, frame=worse)))
    assert (found.name, found.step) == ("containers_outlive_managers", step.index)
    assert "manager_down changed the running tasks" in str(found)


def test_a_decision_without_a_leader_is_found(trace: Trace) -> None:
    """A task is placed after a frame without a leader."""
    step = trace.where("place")[0]
    before = frame(trace[step.index - 1])
    alone = before.evolve(more=before.more.evolve(leader=""))
    assert "no_decision_without_manager" in named(tampered(trace, step.index - 1, frame=alone))


def test_a_state_that_goes_back_and_a_slot_that_is_wanted_twice_are_found(trace: Trace) -> None:
    """The last frame contains both violations."""
    last = frame(trace[-1])
    back = last.more.tasks.evolve(t1=last.more.tasks.t1.evolve(state="pending"))
    assert named(
        tampered(trace, len(trace) - 1, frame=last.evolve(more=last.more.evolve(tasks=back)))
    ) == {"states_go_forward"}
    twice = last.more.tasks.evolve(t9=last.more.tasks.t1)
    assert named(
        tampered(trace, len(trace) - 1, frame=last.evolve(more=last.more.evolve(tasks=twice)))
    ) == {"one_wanted_task_per_slot"}


def test_ghosts_and_promises_beyond_the_machine_are_found(trace: Trace) -> None:
    """A task runs on a failed machine, and a task is placed without enough resources."""
    last = frame(trace[-1])
    ghost = last.machines.evolve(n4=last.machines.n4.evolve(tasks=("web/0",)))
    assert named(tampered(trace, len(trace) - 1, frame=last.evolve(machines=ghost))) == {
        "nothing_runs_on_a_lost_machine"
    }
    step = trace.where("place")[0]
    full = frame(step).machines[step.detail.machine].evolve(used=Frozen(cpu=99_000))
    over = frame(step).evolve(machines=frame(step).machines.evolve(**{step.detail.machine: full}))
    assert "reservations_fit" in named(tampered(trace, step.index, frame=over))


def test_a_leader_of_a_minority_is_found(trace: Trace) -> None:
    """A leader is elected in a frame without a majority."""
    step = trace.where("become_leader")[0]
    minority = frame(step).evolve(more=frame(step).more.evolve(quorum=False))
    assert "leader_has_quorum" in named(tampered(trace, step.index, frame=minority))


def test_a_name_that_is_not_there_is_refused(trace: Trace) -> None:
    """The error lists the valid names."""
    with pytest.raises(UnknownInvariantError, match="expected one of containers_outlive_managers"):
        list(violations(trace, ("peace",)))
