"""The tasks of the lesson on Swarm reject wrong answers and accept other right ones."""

import pytest

THREE = 'hosts.do("small"); hosts.do("small"); hosts.do("small")'


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        (THREE, (False, "")),
        (f'hosts.do("host", "m4"); {THREE}', (False, "stopped")),
        ('hosts.do("strategy", "binpack")', (False, "few")),
        (f'{THREE}; hosts.do("strategy", "binpack")', (True, "")),
    ],
    ids=["spread", "a stopped host", "no containers", "the strategy last"],
)
def test_the_strategy_must_leave_a_host_empty(attempt, code, expected):
    """The order of the clicks does not matter."""
    outcome = attempt("free", code)
    assert (outcome.is_done, outcome.case) == expected


@pytest.mark.parametrize(("setting", "fewest"), [('"delay_ms", 500', 5), ('"parallelism", 0', 0)])
def test_stopping_first_always_costs_capacity(attempt, setting, fewest):
    """The reply gives the lowest count of this run."""
    outcome = attempt("six", f"rollout.set({setting})")
    assert not outcome.is_done
    assert f"drops to {fewest}" in outcome.reply


def test_starting_first_counts_only_once_the_update_is_complete(attempt):
    """Six tasks also run before the update, and the reply gives the peak of this run."""
    outcome = attempt("six", 'rollout.set("parallelism", 0); rollout.set("order", "start-first")')
    assert outcome.is_done
    assert "up to 12 tasks" in outcome.reply
    assert not outcome.names["keeps_six"](outcome.names["rollout"].on_screen(1)).is_done


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ('bad.set("failure_action", "continue")', (False, "")),
        ('bad.set("bad", False)', (False, "good")),
        ('bad.set("order", "start-first"); bad.set("failure_action", "rollback")', (True, "")),
    ],
)
def test_the_service_must_return_to_the_old_image(attempt, code, expected):
    """A rollback counts in either order of stopping and starting."""
    outcome = attempt("back", code)
    assert (outcome.is_done, outcome.case) == expected
