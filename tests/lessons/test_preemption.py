"""The tasks of the lesson on preemption reject wrong answers and accept other right ones."""

import pytest

URGENT = "full.press('priority', value='1000')"


@pytest.mark.parametrize(
    ("code", "result"),
    [
        (URGENT, (False, "victim")),
        ("full.type('delete report'); full.press('place')", (False, "other")),
        (f"{URGENT}; full.press('place')", (True, "")),
        (f"{URGENT}; full.type('cordon n1'); full.press('place')", (False, "db")),
    ],
)
def test_the_shop_has_to_preempt(attempt, code, result):
    """Emptying a node by hand is not preemption."""
    assert attempt("room", code)[:2] == result


@pytest.mark.parametrize(
    ("old", "new", "result"),
    [
        ("1000", "2000", (False, "")),
        ('"3"', '"1"', (False, "fits")),
        ("  priority: 1000\n  preemptionPolicy: Never\n", "", (False, "priority")),
        ("Never", "PreemptLowerPriority", (True, "")),
    ],
)
def test_the_pod_has_to_find_a_victim(attempt, old, new, result):
    """The default policy may be written out."""
    code = f"waiting.press('manifest', value=manifest.replace({old!r}, {new!r}))"
    assert attempt("polite-task", code)[:2] == result


@pytest.mark.parametrize(
    ("fields", "name", "result"),
    [
        ("value: 0", "nightly", (False, "")),
        ("value: -10\nglobalDefault: true", "nightly", (False, "")),
        ("value: -10", "nighty", (False, "missing")),
        ("value: -1\npreemptionPolicy: Never", "nightly", (True, "")),
    ],
)
def test_an_ordinary_pod_preempts_the_backup(attempt, fields, name, result):
    """A default class lowers the priority of the ordinary Pod, too."""
    code = attempt.edited("classes", "---", f"{fields}\n---")
    code = code.replace("spec:", f"spec:\n  priorityClassName: {name}")
    assert attempt("classes-task", code)[:2] == result


def test_the_shop_waits_for_the_grace_period_of_the_report(attempt):
    """The walkthrough names the node and the wait of its run."""
    assert attempt.find_missing("preempting", {"grace period": "report · 0; db · 500"}) == []
    (placed,) = attempt.names["preempting"].where("place", pod="default/shop")
    assert (placed.detail.machine, placed.time_ms // 1_000) == ("n1", 31)
