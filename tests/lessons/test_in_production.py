"""The tasks of the lesson on production reject outages and accept other ways to avoid them."""

import pytest

START = "scale deployment/green --replicas=3"
SWITCH = "set selector service web track=green"
UNDO = "rollout undo deployment/web"


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ((SWITCH, START), False, "gap"),
        ((START, "set selector service web app=web"), False, "mixed"),
        (("set image deployment/blue web=web:2",), False, "gone"),
        (("scale deployment/green --replicas=4", f"{SWITCH},app=web"), True, ""),
    ],
    ids=["switch first", "both versions", "rolling update", "more Pods"],
)
def test_a_switch_needs_both_versions_ready(attempt, lines, is_done, case):
    """The same final state fails if the Service was empty on the way."""
    outcome = attempt("switch", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("image", "commands", "is_done"),
    [
        ("web:2", ["set image deployment/web web=web:1"], False),
        ("web:3", [], False),
        ("web:1", [f"kubectl {UNDO}"], True),
    ],
    ids=["set image", "another version", "by hand and in Git"],
)
def test_a_rollback_must_survive_the_agent(attempt, image, commands, is_done):
    """The agent restores the image that Git specifies, whatever was done by hand."""
    outcome = attempt(
        "revert", f"response = {{'image in Git': {image!r}, 'kubectl commands': {commands}}}"
    )
    assert outcome.is_done == is_done
    assert is_done or f"{image}, {image}, {image}" in outcome.reply


def test_a_paused_rollout_is_not_a_rollback(attempt):
    """The old Pods keep running, but Git still specifies the broken version."""
    commands = [UNDO, "rollout pause deployment/web"]
    outcome = attempt(
        "revert", f"response = {{'image in Git': 'web:2', 'kubectl commands': {commands}}}"
    )
    assert not outcome.is_done
