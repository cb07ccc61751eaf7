"""In questions 2 and 6 of `core`, a nearly right script earns more than one that misses the point.

Which family a script belongs to is model-labelled.
"""

import re
from typing import Any

import pytest
from support.seeds import seeds

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.checking import Earned
from k8sedu.homework.submissions.sources import find
from k8sedu.language import using_language

CORE = load(find("core"))
SEEDS = seeds(6, daily=1)


def run_checks(question: str, script: list[str], seed: int) -> Earned:
    """Run a question's test cell, as a notebook does."""
    names = CORE.namespace(student="ada", seed=seed) | {"history": script, "replacement": script}
    (cell,) = (cell for cell in CORE.notebook.cells if cell.grade_id == f"{question}-tests")
    return eval(cell.source, names)


def write_history(
    seed: int,
    *,
    election: str = "at 1s isolate {stale} until 12s",
    ending: str = "at 24s isolate {stale}",
    extra_before: int = 0,
    extra_after: int = 0,
    first_puts_s: int = 2,
) -> list[str]:
    """Return an answer to question 2, which is right by default."""
    given = CORE.namespace(student="ada", seed=seed)["given"]
    other = "n3" if given["stale"] == "n2" else "n2"
    before = [f"at {first_puts_s}s put a 1"] * (given["behind"] - 1 + extra_before)
    after = ["at 25s put b 1"] * (given["revision"] - given["behind"] + extra_after)
    return [line.format(other=other, **given) for line in (election, *before, ending, *after)]


def write_replacement(seed: int, *, steps: str = "", second: str = "", **times: Any) -> list[str]:
    """Return an answer to question 6, which is right by default. In a step such as `kill R+2`, R is
    the time at which the new Pod is ready. `second` has other steps for the second Pod.
    """
    given = CORE.namespace(student="ada", seed=seed)["given"]
    steps = steps or "start 0, unready R+1, kill R+2"
    first_s = times.get("first_s", given["window"]) + times.get("delay_s", 0)
    second_s = first_s + times.get("gap_s", given["startup"] + 2)
    lines = []
    for number, start_s, text in ((1, first_s, steps), (2, second_s, second or steps)):
        for verb, time in map(str.split, text.split(",")):
            time_s = start_s + eval(time, {"R": given["startup"]})
            lines.append(f"at {time_s}s {verb} web-{number + 2 if verb == 'start' else number}")
    return lines


WRITERS = {"q2": write_history, "q6": write_replacement}
RIGHT = {
    "q2": [{}, {"ending": "at 24s isolate {stale} until 99s"}],
    "q6": [{}, {"delay_s": 4}],  # the last kill comes as the window closes
}
NEARLY_RIGHT = {
    "q2": [
        {"extra_before": 1},
        {"extra_before": -1},
        {"extra_after": 1},
        {"extra_before": 5, "extra_after": 5},
        {"first_puts_s": 22},
        {"election": "at 1s isolate {stale} until 4s"},
        {"ending": "at 24s isolate {other}"},
        {"ending": "at 24s isolate {stale} until 28s"},
        {"ending": "at 26s isolate {stale}"},
        {"ending": "at 24s isolate {stale}; at 31s put b 1", "extra_after": -1},
    ],
    "q6": [
        {"delay_s": 4.5},
        {"delay_s": -1},
        {"first_s": 0},
        {"gap_s": 0},
        {"gap_s": 0, "delay_s": -1},
        {"steps": "start 0, unready R+5, kill R+10", "gap_s": 20},
        {"steps": "start 0, unready R-1, kill R+2"},
        {"steps": "start 0, unready R+1, kill R+1"},
        {"second": "start 0, unready R+1"},
        {"second": "start 0, kill R+2"},
        {"second": "start 0, unready R+1, kill 5000"},
    ],
}
BESIDE_THE_POINT = {
    "q2": [
        {"election": ""},
        {"election": "at 5s transfer {other}"},
        {"ending": ""},
        {"ending": "at 24s crash {stale}"},
        {"election": "", "ending": ""},
    ],
    "q6": [
        {"steps": "start 0, kill R+2"},
        {"steps": "start 0, kill R+1, unready R+2"},
        {"steps": "kill 0, start 0"},
        {"steps": "unready 0, kill 1, start 1"},
        {"steps": "start 0, delete R+1"},
        {"steps": "start 0"},
        {"steps": "unready 0, kill 1"},
    ],
}


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("question", "most"), [("q2", 8), ("q6", 6)])
def test_every_near_miss_beats_every_miss(question: str, most: int, seed: int) -> None:
    """Right scripts earn all points, and an empty one none."""
    right, near, beside = (
        [run_checks(question, WRITERS[question](seed, **gaps), seed) for gaps in family[question]]
        for family in (RIGHT, NEARLY_RIGHT, BESIDE_THE_POINT)
    )
    assert set(right) == {most}
    assert min(near) > max(beside), (near, beside)
    assert run_checks(question, [], seed) == 0
    faults = [finding.fault for points in beside for finding in points.report.wrong]
    assert not [fault for fault in faults if "cannot run" in fault]


def test_a_pod_that_starts_long_before_the_window_costs_only_the_window() -> None:
    """A classmate's script for an earlier window still earns nothing."""
    assert (
        run_checks(
            "q6",
            write_replacement(
                0, steps="start -10, unready R+1, kill R+2", second="start 0, unready R+1, kill R+2"
            ),
            0,
        )
        == 5.5
    )
    assert run_checks("q6", write_replacement(0, delay_s=-10), 0) == 0


def test_a_lucky_split_vote_does_not_unlock_the_numbers() -> None:
    """With some seeds, an ordinary change of leader skips one term."""
    election = "at 5s isolate n1 until 10s"
    points = {run_checks("q2", write_history(seed, election=election), seed) for seed in range(20)}
    assert points == {1, 2}


@pytest.mark.parametrize("question", ["q2", "q6"])
def test_a_late_line_gets_advice_that_a_student_can_follow(question: str) -> None:
    """The student cannot lengthen the run, and may not read English."""
    script = WRITERS[question](0, **NEARLY_RIGHT[question][-1])
    assert "move it" in run_checks(question, script, 0).report.wrong[0].fault
    with using_language("zh"):
        report = run_checks(question, script, 0).report
        assert "请把它" in report.wrong[0].fault
        assert not re.search("[a-z]{4}", repr(report))
    assert "<img" in report._repr_html_()
