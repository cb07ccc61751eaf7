"""What a puzzle shows beside its lab: the meter, the trials, and outside a lesson its card.

These are plain values for `js/puzzle.js`. A meter has a sample for each moment at which it changes,
so that the browser can follow the playhead without asking Python.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from html import escape
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.language import Words, as_bilingual, language_tag, localize, say
from k8sedu.puzzles.measures import Cost, Goal, Period
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.puzzles.trials import SECOND_US, TrialResult
from k8sedu.puzzles.verdicts import NOT_YET, SOLVED, PuzzleVerdict
from k8sedu.trace import Trace

WINDOW_S = 10
"""Outside a trial, the meter measures this many seconds before the playhead."""
MAX_NEW_SAMPLES = 60
MAX_SAMPLES = 300
UPPER_MARK = 0.25
"""Where an upper limit stands on the meter, which leaves room to show by how much it is missed."""
SCALE_OF_ZERO = 10
"""The value that fills the meter if the limit is 0."""
TRIAL_SO_FAR = Words("this trial so far", "本项考验截至此时")
HEADING = Words("Puzzle", "谜题")
HINT = Words("Hint", "提示")


class Sample(NamedTuple):
    """What the meter and the cost show from a time on."""

    time_us: int
    share: float
    """How much of the meter is filled."""
    is_met: bool
    value: Words
    cost: Words | None


class LiveMeter(NamedTuple):
    """The samples of a lab's own run, with what is needed to keep them when the run changes."""

    lines: frozenset[tuple[int, str]] = frozenset()
    end_us: int = 0
    samples: tuple[Sample, ...] = ()

    def follow(self, puzzle: Puzzle, run: Trace, end_us: int) -> LiveMeter:
        """Return the meter of a run that has changed. Only its new part is measured."""
        lines = frozenset((line.time_us, line.text) for line in run.script)
        valid_us = min([self.end_us, end_us, *(time_us for time_us, _ in lines ^ self.lines)])
        valid_us -= valid_us % SECOND_US
        kept = [sample for sample in self.samples if sample.time_us < valid_us]
        times_us = range(valid_us, end_us + 1, SECOND_US)
        if len(times_us) > MAX_NEW_SAMPLES:
            times_us = times_us[-MAX_NEW_SAMPLES:]
            kept = []  # the last of these would otherwise hold throughout the gap
        line_times_us = (time_us for time_us, _ in lines if times_us[0] <= time_us <= end_us)
        fixed_us = sorted({*times_us, *line_times_us, end_us})
        changes_us = _find_changes_us(puzzle, run, fixed_us)
        new = (_sample_lab(puzzle, run, time_us) for time_us in sorted({*times_us, *changes_us}))
        return LiveMeter(lines, end_us, _drop_repeats([*kept, *new])[-MAX_SAMPLES:])


def describe_live_meter(puzzle: Puzzle, meter: LiveMeter) -> dict[str, Any]:
    """Return the meter for the lab's own run."""
    period = "" if puzzle.is_timed else say("last {n} s", "最近 {n} 秒", n=WINDOW_S)
    return _describe_meter(puzzle.goal, meter.samples, period)


def describe_trial(result: TrialResult, cost: Cost | None) -> dict[str, Any]:
    """Return the meter of a trial, the times between which it plays, and its result."""
    goal = result.readings[0][0]
    _, begin_us, end_us = period = result.period
    stop_us = result.failure.time_us if result.failure else end_us
    gap_us = -(-(end_us - begin_us) // (MAX_NEW_SAMPLES * SECOND_US)) * SECOND_US
    samples = []
    for time_us in sorted({*range(begin_us, end_us, gap_us), stop_us, end_us}):
        so_far = period._replace(end_us=time_us)
        samples.append(_take_sample(goal, so_far, cost, cost and cost.measure.read(so_far).value))
    # The playback slows down just before the value first gets worse.
    direction = 1 if goal.is_upper else -1
    trouble_us = next(
        (
            before.time_us
            for before, after in pairwise(samples)
            if direction * (after.share - before.share) > 0 and not after.is_met
        ),
        stop_us,
    )
    return {
        "meter": _describe_meter(goal, _drop_repeats(samples), TRIAL_SO_FAR),
        "begin_us": begin_us,
        "trouble_us": min(trouble_us, stop_us) if result.failure else stop_us,
        "stop_us": stop_us,
        "is_passed": result.is_passed,
    }


def describe_cost(cost: Cost | None, verdict: PuzzleVerdict | None) -> dict[str, Any] | None:
    """Return the name and the par of the cost, and its value in a test that has been passed."""
    if cost is None:
        return None
    name = as_bilingual(cost.measure.name)
    if cost.measure.remark:
        name = say("{name} ({x})", "{name}（{x}）", name=name, x=cost.measure.remark)
    return {
        "name": name,
        "par": say("par {x}", "标准成本 {x}", x=cost.format(cost.par)),
        "tested": cost.format(verdict.cost if verdict else None),
    }


def build_plain_card(heading: Words, markup: str) -> dict[str, Any]:
    """Return a card that has only a heading and some HTML; see `js/task.js`."""
    return {
        "kind": "task",
        "keys": [],
        "heading": heading.in_(),
        "progress": [],
        "lang": language_tag(),
        "text": markup,
        "controls": None,
        "choices": [],
        "verdict": None,
        "notes": [],
        "buttons": [],
    }


def build_card(puzzle: Puzzle, verdict: PuzzleVerdict | None, hint_count: int) -> dict[str, Any]:
    """Return the card of a puzzle that is not a lesson's task."""
    box = None
    if verdict is not None:
        kind, word = ("right", SOLVED) if verdict.is_solved else ("open", NOT_YET)
        text = verdict.describe(has_picture=True).in_()
        box = {"kind": kind, "word": word.in_(), "text": escape(text)}
    has_more_hints = hint_count < len(puzzle.hints)
    return build_plain_card(HEADING, f"<b>{escape(localize(puzzle.title))}</b>") | {
        "verdict": box,
        "notes": [escape(localize(hint)) for hint in puzzle.hints[:hint_count]],
        "buttons": [{"id": "hint", "label": HINT.in_(), "is_main": False}] * has_more_hints,
    }


def _find_changes_us(puzzle: Puzzle, run: Trace, times_us: Sequence[int]) -> Iterator[int]:
    """Yield the times of the steps between these times at which a count changes.

    A lab slows down after a line, so the reader can spend minutes within one simulated second.
    """

    @cache
    def read_counts(time_us: int) -> tuple[float | None, float | None]:
        measure = puzzle.goal.measure
        # A number about the latest customers changes all the time, and must stay readable.
        is_count = measure.needs_frames or puzzle.is_timed
        value = measure.read(_choose_period(puzzle, run, time_us)).value if is_count else None
        return value, _read_cost(puzzle, run, time_us)

    for start_us, end_us in pairwise(times_us):
        counts = read_counts(start_us)
        if counts == read_counts(end_us):
            continue
        steps_us = sorted({step.time_us for step in run.between(start_us + 1, end_us + 1)})
        while steps_us:
            place = bisect_right(steps_us, 0, key=lambda at_us: read_counts(at_us) != counts)
            if place < len(steps_us):
                counts = read_counts(steps_us[place])
                yield steps_us[place]
            steps_us = steps_us[place + 1 :]


def _choose_period(puzzle: Puzzle, run: Trace, time_us: int) -> Period:
    return Period(run, 0 if puzzle.is_timed else max(time_us - WINDOW_S * SECOND_US, 0), time_us)


def _read_cost(puzzle: Puzzle, run: Trace, time_us: int) -> float | None:
    if puzzle.cost is None:
        return None
    # A period includes the state just before it, which is no longer on screen.
    period = Period(run, 0, time_us) if puzzle.is_timed else Period(run, time_us + 1, time_us + 1)
    # A cost that adds up over time, such as Pod-minutes, has no value at a single moment.
    return puzzle.cost.measure.read(period).value or None


def _sample_lab(puzzle: Puzzle, run: Trace, time_us: int) -> Sample:
    period = _choose_period(puzzle, run, time_us)
    return _take_sample(puzzle.goal, period, puzzle.cost, _read_cost(puzzle, run, time_us))


def _take_sample(goal: Goal, period: Period, cost: Cost | None, cost_value: Any) -> Sample:
    reading = goal.measure.read(period)
    share = min(max((reading.value or 0) / _find_scale(goal), 0), 1)
    cost_text = None if cost is None or cost_value is None else cost.format(cost_value)
    is_met = reading.value is None or goal.is_met(reading)
    return Sample(period.end_us, round(share, 3), is_met, goal.format(reading.value), cost_text)


def _find_scale(goal: Goal) -> float:
    """Return the value that fills the meter."""
    if goal.limit <= 0:
        return SCALE_OF_ZERO
    return goal.limit / UPPER_MARK if goal.is_upper else goal.limit


def _describe_meter(goal: Goal, samples: Sequence[Sample], period: str | Words) -> dict[str, Any]:
    return {
        "name": as_bilingual(goal.measure.name),
        "limit": goal.describe_limit(),
        "mark": max(goal.limit / _find_scale(goal), 0),
        "period": as_bilingual(period),
        "samples": samples,
    }


def _drop_repeats(samples: Iterable[Sample]) -> tuple[Sample, ...]:
    changes: list[Sample] = []
    for sample in samples:
        if not changes or sample[1:] != changes[-1][1:]:
            changes.append(sample)
    return tuple(changes)
