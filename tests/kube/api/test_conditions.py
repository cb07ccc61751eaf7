from k8sedu.kube.api.conditions import condition_of, is_true, with_condition
from k8sedu.kube.api.objects.meta import Condition

READY = Condition(
    type="Ready", status="True", reason="Fine", last_transition_time="2026-01-01T00:00:00Z"
)
OTHER = Condition(type="Initialized", status="True")


def test_there_is_one_of_each_type() -> None:
    """A new condition replaces the one of the same type, and is appended if there is none."""
    later = READY.evolve(status="False", last_transition_time="2026-01-01T00:00:05Z")
    assert with_condition((READY, OTHER), later) == (later, OTHER)
    assert with_condition((READY,), OTHER) == (READY, OTHER)


def test_time_changes_with_the_answer_only() -> None:
    """A new reason with the same status keeps the transition time."""
    (found,) = with_condition(
        (READY,), READY.evolve(reason="Better", last_transition_time="2026-01-01T00:00:05Z")
    )
    assert (found.reason, found.last_transition_time) == ("Better", READY.last_transition_time)


def test_what_is_not_said_is_not_true() -> None:
    """An unknown or missing condition counts as not true."""
    assert not is_true((READY.evolve(status="Unknown"),), "Ready")
    assert not is_true((READY,), "Initialized")
    assert condition_of((READY,), "Initialized") is None
