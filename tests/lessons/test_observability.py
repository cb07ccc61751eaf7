"""The tasks of the lesson on observability accept any answer that has the right effect."""

import pytest

FIX = "set image deployment/search search=search:1"


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (("rollout restart deployment/search",), False, ""),
        (("scale deployment/search --replicas=0",), False, ""),
        (("set image deployment/cart cart=cart:1", FIX), False, "healthy"),
        (("set image deployment/search *=search:1",), True, ""),
    ],
    ids=["restart", "switch off", "too much", "all containers"],
)
def test_only_the_leaking_component_is_rolled_back(attempt, lines, is_done, case):
    """A restart only postpones the problem, and healthy components keep their version."""
    outcome = attempt("leak", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, case)


def test_two_readings_show_the_leak(attempt):
    """`top pods` works at once, and only `search` grows within the 20 seconds of the hint."""
    code = """
        cluster.type("top pods")
        first = cluster.printed.lines[1:]
        cluster.press("on")
        cluster.press("on")
        cluster.type("top pods")
        second = cluster.printed.lines[1:]
    """
    names = attempt("leak", code).names
    pairs = zip(names["first"], names["second"], strict=True)
    grown = [old.split("-")[0] for old, new in pairs if old.split()[-1] != new.split()[-1]]
    assert grown == ["search", "search"]


@pytest.mark.parametrize(
    ("rule", "is_done", "case"),
    [
        ("now.lost / (now.lost + now.answered) > 0.001", False, ""),
        ("now.lost - before.lost > 50", False, "night"),
        ("now.lost > before.lost", False, "noisy"),
        ("now.answered == before.answered", False, "missed"),
        ("now.lost - before.lost > 0.1 * (now.answered - before.answered)", False, "lenient"),
        ("now.lost - before.lost > 0.001 * now.answered", False, "lenient"),
        ("999 * (now.lost - before.lost) > now.answered - before.answered", True, ""),
    ],
    ids=["totals", "fixed count", "any failure", "outage only", "10%", "all history", "odds"],
)
def test_an_alert_follows_the_current_error_ratio(attempt, rule, is_done, case):
    """It fires during the crash at any level of traffic, and at no other time."""
    outcome = attempt("alert", f"def should_page(before, now):\n    return {rule}")
    assert (outcome.is_done, outcome.case) == (is_done, case)
