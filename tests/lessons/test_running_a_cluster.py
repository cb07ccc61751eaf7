"""The tasks of the lesson on running a cluster are judged by what keeps working."""

import pytest


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (("drain node-1",), False, "blocked"),
        (("delete pdb web", "drain node-1"), False, "gap"),
        (("scale deployment/web --replicas=2",), False, ""),
        (("cordon node-1", "rollout restart deployment/web"), True, ""),
    ],
    ids=["drain at once", "delete the budget", "only scale", "rolling restart"],
)
def test_a_node_is_emptied_without_an_outage(attempt, lines, is_done, case):
    """Any way counts in which another Pod is ready before the first one leaves."""
    outcome = attempt("empty", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("plan", "is_done", "case"),
    [
        (["add n4"], False, ""),
        (["remove n3"], False, "unfinished"),
        (["add n4 --learner"], False, "unfinished"),
        (["replace n3"], False, "form"),
        (["etcdctl member add n4 --learner", "member remove n3"], True, ""),
    ],
    ids=["only add", "only remove", "only a learner", "no such step", "learner first"],
)
def test_a_member_is_replaced_without_losing_the_quorum(attempt, plan, is_done, case):
    """A write must commit afterward, although the new member never starts."""
    outcome = attempt("replace", f"plan = {plan}")
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("old", "new", "is_done", "case"),
    [
        ("12", "8", False, ""),
        ("12", "2", False, "small"),
        ("namespace: lab", "namespace: default", False, ""),
        ("requests.cpu", "cores", False, "rejected"),
        ("requests.cpu: 12", "pods: 5", True, ""),
    ],
    ids=["too large", "too small", "a quota for web", "no such resource", "a number of Pods"],
)
def test_the_quota_leaves_room_for_both_teams(attempt, old, new, is_done, case):
    """Any quota counts under which both teams get their Pods."""
    outcome = attempt("share", attempt.edited("quota", old, new))
    assert (outcome.is_done, outcome.case) == (is_done, case)
