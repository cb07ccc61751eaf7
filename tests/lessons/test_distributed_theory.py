"""The tasks of the lesson on distributed systems theory accept only answers that work."""

import pytest


@pytest.mark.parametrize(
    ("clicks", "is_done", "case"),
    [
        (("n5 isolate",), False, "elected"),
        (("n1 stop", "n2 stop", "n5 stop"), False, "crashed"),
        (("n1 isolate", "n2 isolate"), False, ""),
        (("n3 isolate", "n4 isolate", "n5 isolate"), True, ""),
    ],
    ids=["only the leader", "crashes", "only followers", "other followers"],
)
def test_only_the_network_may_stall_the_cluster(attempt, clicks, is_done, case):
    """Every follower must lose the leader, and no majority may remain."""
    lines = [f'servers.click("node/{name}", "{action}")' for name, action in map(str.split, clicks)]
    outcome = attempt("stall", "\n".join([*lines, "servers.stand_at(servers.now_us + 900_000)"]))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("servers", "quorum", "is_done", "case"),
    [
        (7, 4, False, ""),
        (6, 4, False, ""),
        (6, 5, False, "stuck"),
        (10, 7, False, "costly"),
        (8, 6, True, ""),
    ],
)
def test_quorums_must_outlast_silence_and_outnumber_liars(attempt, servers, quorum, is_done, case):
    """A plain majority is unsafe, and six servers are too few with any quorum."""
    outcome = attempt("liars", f'design = {{"servers": {servers}, "quorum": {quorum}}}')
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("rule", "is_done", "case"),
    [
        ("a < b", False, ""),
        ("all(x <= y for x, y in zip(a, b))", False, "same"),
        ("all(x < y for x, y in zip(a, b))", False, "missed"),
        ("tuple(map(max, a, b)) == b and sum(a) < sum(b)", True, ""),
    ],
    ids=["dictionary order", "never greater", "always smaller", "merging changes nothing"],
)
def test_vector_clocks_are_only_partially_ordered(attempt, rule, is_done, case):
    """The check tries the function on ordered, equal and concurrent timestamps."""
    outcome = attempt("vectors", f"def happened_before(a, b):\n    return {rule}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
