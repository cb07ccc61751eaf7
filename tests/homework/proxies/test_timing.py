"""One mistake costs one question, and a busy machine costs none."""

from collections.abc import Sequence
from itertools import count
from unittest.mock import Mock, patch

import pytest

from k8sedu.homework import sandbox
from k8sedu.homework.marking import evidence
from k8sedu.homework.marking.results import CheckResult, QuestionResult, Result
from k8sedu.homework.marking.tries import Attempt, choose_attempt
from k8sedu.homework.proxies import timing
from k8sedu.homework.remarks import Kind, Remark, kind_of
from k8sedu.homework.sandbox import clock, time_left
from tests.homework.conftest import from_text, grade_answers
from tests.homework.proxies.assignments import points

SPIN = "while True: pass"
SLEEP = "__import__('time').sleep(999)"
C_LOOP = "sum(__import__('itertools').repeat(0))"
DEAF = "while True:\n        try: __import__('time').sleep(999)\n        except BaseException: pass"
CRASH = "__import__('os').abort()"
DIRECT = 'check("{x}", lambda: {f}({x}), {x})'
ON_PROXIES = 'check("{x}", lambda: max(map({f}, [{x}])), {x})'
QUESTION = """
## {number}. Question (3 points)

```python q{number}
def f{number}(x):
    ### BEGIN SOLUTION
    return x
    ### END SOLUTION
```

```python q{number}-tests 3 points
{0}
{1}
### BEGIN HIDDEN TESTS
{2}
### END HIDDEN TESTS
```
"""


def grade(
    mistakes: Sequence[str],
    test: str = ON_PROXIES,
    *,
    is_top_level: bool = False,
    limit_s: float = 0.2,
) -> Result:
    """Grade a notebook with one question for each mistake, followed by a correct answer."""
    limits = evidence.LIMITS._replace(
        cell_s=limit_s, call_s=limit_s, cpu_s=4 * limit_s, wall_s=8 * limit_s
    )
    text = "# Homework\n"
    answers = {}
    for number, mistake in enumerate([*mistakes, "pass"], 1):
        lines = [test.format(f=f"f{number}", x=x) for x in (1, 2, 3)]
        text += QUESTION.format(*lines, number=number)
        head = f"def f{number}(x):"
        start = f"if True:\n    {mistake}\n{head}" if is_top_level else f"{head}\n    {mistake}"
        answers[f"q{number}"] = f"{start}\n    return x"
    with patch.object(evidence, "LIMITS", limits):
        return grade_answers(from_text(text), answers)


def list_kinds(result: Result) -> list[set[Kind]]:
    """Return the kinds of each question's faults."""
    return [
        {kind_of(check.fault) for check in question.checks if check.fault}
        for question in result.questions
    ]


@pytest.fixture(autouse=True)
def _tolerate_real_load(monkeypatch: pytest.MonkeyPatch) -> None:
    """With limits this short, the machine's real load must not end a run."""
    monkeypatch.setattr(timing, "STRETCH_RATIO", 1_000)
    monkeypatch.setattr(time_left, "SPARE_RATIO", 1_000)


@pytest.mark.parametrize("place", ["direct", "proxies", "top level"])
def test_each_mistake_costs_one_question(place: str) -> None:
    """Together, the endless answers take several times as long as one question may."""
    test = DIRECT if place == "direct" else ON_PROXIES
    result = grade([SLEEP, SPIN, C_LOOP, DEAF, CRASH], test, is_top_level=place == "top level")
    assert points(result) == [0, 0, 0, 0, 0, 3]
    assert list_kinds(result) == [*[{Kind.TIMEOUT}] * 4, {Kind.OTHER}, set()]


def test_each_sandbox_stops_a_loop_in_c(linux_sandbox: str) -> None:
    """The grader finds the worker's processor time behind both kinds of walls."""
    with sandbox.use_only(linux_sandbox):
        assert list_kinds(grade([C_LOOP])) == [{Kind.TIMEOUT}, set()]


@pytest.mark.parametrize("is_top_level", [False, True])
def test_any_number_of_answers_may_crash(is_top_level: bool) -> None:
    """The notebook runs again as often as it has to."""
    result = grade(["__import__('os')._exit(0)"] * 7, is_top_level=is_top_level, limit_s=10)
    assert points(result) == [0] * 7 + [3]
    assert all(question.is_checked for question in result.questions)


def test_a_timeout_leaves_the_other_checks_of_its_question() -> None:
    """The answer is endless for one input only."""
    assert points(grade(["while x == 1: pass"], limit_s=0.5)) == [2, 3]


def test_many_short_calls_use_up_only_their_question(monkeypatch: pytest.MonkeyPatch) -> None:
    """No call reaches its limit, but the clock advances at each reading."""
    ticks = count(step=0.05)
    monkeypatch.setattr(clock.Clock, "read", lambda _: clock.Times(next(ticks)))
    test = "while {f}({x}) is None: pass\nassert {f}({x})"
    result = grade(["return None"], test, limit_s=30)
    assert list_kinds(result) == [{Kind.TIMEOUT}, set()]
    assert "for the whole question" in result.questions[0].checks[0].fault


@pytest.mark.parametrize(
    ("mistake", "kinds"),
    [
        ("if x == 1: __import__('time').sleep(1)", set()),
        (SPIN, {Kind.TIMEOUT}),
    ],
)
def test_a_starved_call_is_retried(
    monkeypatch: pytest.MonkeyPatch, mistake: str, kinds: set[Kind]
) -> None:
    """The clock reports all time as waiting. That excuses a delay, but not a loop that computes."""
    monkeypatch.setattr(clock.Times, "own_s", 0)
    assert list_kinds(grade([mistake])) == [kinds, set()]


def test_a_call_that_starves_twice_is_not_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    """The other question still earns its points."""
    monkeypatch.setattr(clock.Times, "own_s", 0)
    charge_to = timing.TimedLink.charge_to
    monkeypatch.setattr(  # so that the retry is as short as the first try
        timing.TimedLink,
        "charge_to",
        lambda link, budget, **_: charge_to(link, budget, is_retry=False),
    )
    result = grade([SLEEP])
    assert list_kinds(result) == [{Kind.NOT_CHECKED}, set()]
    assert f"sandbox: {time_left.BUSY}" in result.flags


@pytest.mark.parametrize(("load", "own_s"), [(1, 8), (4, 2)])
def test_other_systems_estimate_the_waiting_time(
    monkeypatch: pytest.MonkeyPatch, load: float, own_s: float
) -> None:
    """Without /proc, a job is assumed to get its share of the processors."""
    monkeypatch.setattr(clock, "monotonic", iter([0, 0, 8]).__next__)
    monkeypatch.setattr(time_left, "read_load", lambda: load)
    job_clock = clock.Clock(set)
    assert job_clock.measure_since(job_clock.read()).own_s == own_s


@pytest.mark.parametrize(("fault", "is_checked"), [("", True), ("is wrong", False)])
def test_an_unfinished_attempt_might_have_passed(fault: str, is_checked: bool) -> None:
    """Another attempt, such as one without IPython, settles the question only if it passes."""
    finished = CheckResult("", hidden=False, points=0 if fault else 1, max=1, fault=fault)
    unfinished = finished._replace(points=0, fault=Remark("?", Kind.NOT_CHECKED))
    attempts = [
        Attempt(QuestionResult("q1", "", 1, (check,)), Mock()) for check in (finished, unfinished)
    ]
    assert choose_attempt(attempts[0].result, attempts).result.is_checked == is_checked
