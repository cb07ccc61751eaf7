"""The tasks of the lesson on log replication reject wrong answers and accept other right ones."""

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


def test_the_leader_is_rejected_once_and_then_sends_three_entries(attempt):
    """The notes of the walkthrough name the indexes and terms of the run."""
    attempt.run("repair")
    run = attempt.names["repairing"]
    (refusal,) = run.where("refuse_entries")
    nodes = refusal.frame.nodes
    assert (refusal.actor, refusal.detail.index) == ("n3", 4)
    assert [entry.term for entry in nodes.n1.log] == [1, 1, 2, 2, 3]
    assert [entry.term for entry in nodes.n3.log] == [1, 1, 1, 1]
    arrivals = [step for step in run.where("receive_append_entries") if step.actor == "n3"]
    assert [step.detail.entries for step in arrivals[:2]] == [1, 3]
    assert run[-1].frame.nodes.n3.log == nodes.n1.log


@pytest.mark.parametrize(
    ("servers", "result"),
    [("n4 n5", (False, "")), ("n1 n2 n3", (False, "lost")), ("n2 n3 n5 n4", (True, ""))],
)
def test_only_a_leader_with_the_command_rescues_it(attempt, servers, result):
    """The old leader may return, too."""
    restarts = [f"{server} restart" for server in servers.split()]
    assert attempt("rescue", clicks("dark", *restarts, "wait", "wait"))[:2] == result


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
