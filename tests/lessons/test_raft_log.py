"""The tasks of the lesson on log replication reject wrong answers and accept other right ones."""

from __future__ import annotations

import pytest


def clicks(lab: str, *actions: str) -> str:
    """Return code for "SERVER ACTION" or "BUTTON" in a lab, with a pause of 500 ms for "wait"."""
    lines = []
    for action in actions:
        server, _, item = action.partition(" ")
        if item:
            lines.append(f'{lab}.click("node/{server}", "{item}")')
        elif action == "wait":
            lines.append(f"{lab}.stand_at({lab}.now_us + 500_000)")
        else:
            lines.append(f'{lab}.press("{action}")')
    return "\n".join(lines)


@pytest.mark.parametrize(
    ("actions", "is_done", "case"),
    [
        (("n1 stop", "request"), False, "some"),
        (("n1 learn",), False, ""),
        (("n5 stop", "wait", "n5 restart", "wait", "request"), True, ""),
    ],
    ids=["a follower is down", "an entry without a command", "under another leader"],
)
def test_every_server_must_store_the_command(attempt, actions, is_done, case):
    """A membership change is an entry, but not a client's command."""
    outcome = attempt("send", clicks("servers", *actions))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("actions", "is_done", "case"),
    [
        (("n1 stop", "n2 stop", "request"), False, ""),
        (("n5 stop", "request"), False, "none"),
        (("n5 isolate", "wait", "request"), False, "two"),
        (("request", "wait", "n5 isolate", "n5 request"), True, ""),
    ],
    ids=["a quorum remains", "no leader", "the new leader commits it", "the second command waits"],
)
def test_a_command_waits_only_at_a_leader_without_a_quorum(attempt, actions, is_done, case):
    """An earlier command that was committed does not spoil the task."""
    outcome = attempt("stuck", clicks("few", *actions))
    assert (outcome.is_done, outcome.case) == (is_done, case)
    assert ("x=2" in outcome.reply) == is_done


SNAPSHOTS = tuple(f"n{number} snapshot" for number in range(1, 6))


@pytest.mark.parametrize(
    ("actions", "is_done", "case"),
    [
        (("n5 isolate", "n5 request"), False, "left"),
        (("request", "wait", *SNAPSHOTS), False, "committed"),
        (("n5 isolate", "n5 request", "wait", "n5 stop", "heal", "n5 restart", "wait"), True, ""),
    ],
    ids=["never heal", "compact every log", "restart the old leader"],
)
def test_only_an_overwritten_command_has_disappeared(attempt, actions, is_done, case):
    """A command in a snapshot is in no log, but it is not lost."""
    outcome = attempt("vanish", clicks("last", *actions, "longer"))
    assert (outcome.is_done, outcome.case) == (is_done, case)
