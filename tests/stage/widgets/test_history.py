"""Tests for the history of a laboratory: a change creates a fork, undo reverses it, and a rejected
change does not count.
"""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu import K8sEduError
from k8sedu.sim.faults import Fault, crash
from k8sedu.stage.widgets.history import History, fork


@given(st.lists(st.none() | st.integers()))
def test_undo_leads_back_change_by_change(wishes: list[int | None]) -> None:
    """After random changes and undos, the history has the same state as a plain list."""
    history = History[tuple[int, ...], int]((), sum)
    states: list[tuple[int, ...]] = [()]
    for wish in wishes:
        if wish is None:
            assert history.undo() is (len(states) > 1)
            states = states[:-1] or states
        else:
            history.change((*history.done, wish))
            states.append((*states[-1], wish))
        assert (history.done, history.run) == (states[-1], sum(states[-1]))


def test_a_refused_change_changes_nothing() -> None:
    """The original error is raised, and there is nothing to undo."""

    def live(lines: tuple[str, ...]) -> int:
        if "nonsense" in lines:
            raise K8sEduError("met 'nonsense', expected a command.")
        return len(lines)

    history = History[tuple[str, ...], int](("get pods",), live)
    with pytest.raises(K8sEduError, match="nonsense"):
        history.change(("get pods", "nonsense"))
    assert (history.done, history.run, history.undo()) == (("get pods",), 1, False)


@given(st.lists(st.integers(0, 9)), st.integers(0, 9))
def test_a_fork_keeps_the_past_and_drops_the_future(times_ms: list[int], now_ms: int) -> None:
    """Lines at the current time are kept, and the new line comes last."""
    lines = [crash(f"n{number}", at_ms=at_ms) for number, at_ms in enumerate(sorted(times_ms))]
    added = crash("now", at_ms=now_ms)
    expected: list[Fault] = [
        line for line, at_ms in zip(lines, sorted(times_ms), strict=True) if at_ms <= now_ms
    ]
    assert fork(lines, now_ms * 1000, added) == (*expected, added)
