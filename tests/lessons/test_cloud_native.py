"""The tasks of the lesson on cloud native architecture check what an answer does."""

import pytest

RELEASE = "set image deployment/search search=search:2"
SCALE = "scale deployment/search --replicas=4"
LOOP = """
def fetch(send):
    for _ in range({attempts}):
        status = send()
        if {stop}:
            return status
    return {result}
"""


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ((SCALE,), False, ""),
        ((RELEASE,), False, ""),
        (("rollout restart deployment/cart", RELEASE, SCALE), False, "others"),
        ((SCALE, RELEASE), True, ""),
    ],
    ids=["old version", "two replicas", "another team", "scale first"],
)
def test_one_service_changes_alone(attempt, lines, is_done, case):
    """Four new Pods must be ready, and the other services must keep their Pods."""
    outcome = attempt("independent", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("attempts", "stop", "result", "case"),
    [
        (1, "status != 503", "status", ""),
        (1000, "status != 503", "status", "storm"),
        (3, "status == 200", "status", "pointless"),
        (3, "status != 503", "None", "hidden"),
        (3, "status == 200 or (status == 404 and _ == 0)", "status", "pointless"),
        (2, "status < 500", "status", None),
    ],
    ids=["no retry", "no limit", "any error", "no result", "404 after 503", "one retry"],
)
def test_retries_are_limited_to_temporary_failures(attempt, attempts, stop, result, case):
    """Each mistake has its own reply, and a single retry is enough."""
    outcome = attempt("retry", LOOP.format(attempts=attempts, stop=stop, result=result))
    assert (outcome.is_done, outcome.case) == (case is None, case or "")


@pytest.mark.parametrize(
    ("formula", "is_done", "case"),
    [
        ("per_second // 100 + 1", False, "idle"),
        ("round(per_second / 100)", False, ""),
        ("per_second / 100", False, "fraction"),
        ("min(per_second, 1)", False, ""),
        ("per_second", False, "wasteful"),
        ("(per_second + 79) // 80", True, ""),
    ],
    ids=["never zero", "rounded", "not rounded", "on or off", "a Pod each", "headroom"],
)
def test_the_replicas_serve_the_load(attempt, formula, is_done, case):
    """The simulated Pods must keep up with the requests, and some headroom is allowed."""
    outcome = attempt("scale", f"def replicas_for(per_second):\n    return {formula}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
