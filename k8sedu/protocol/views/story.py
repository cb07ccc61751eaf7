"""Choose the steps of a run that its animation shows, each as one row of the sequence diagram.

A short run is shown whole. A long one consists mostly of heartbeats and retries, so a step that
changes no variable is shown only the first few times. If a stretch between two faults is still
long, its middle becomes one row that says how many steps are left out. In a counterexample, the
ticks of a timer share one row, up to the tick that sends something.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.sim.grammar import format_ms
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.script import NO_EFFECT, LineRecord

ROUTINE = ("deliver", "timer", "message_lost")
"""The kinds of steps that may be left out."""
MESSAGES = ("deliver", "message_lost", "message_dropped")
"""The kinds of steps in which a message's flight ends."""
SHORT_RUN = 60
"""A run of at most this many steps is shown whole."""
REPEATS = 3
"""How often a step that changes no variable is shown in one stretch."""
HEAD = 60
"""The number of rows that are kept at the beginning of a long stretch."""
TAIL = 14
"""The last steps of a stretch are all shown, because they are the loop in which a run is stuck."""


class Row(NamedTuple):
    """One row of the diagram: a step, and the step before it in the run.

    `quiet` counts the steps since the last row that change no variable and are left out. A row
    with `skipped` stands for that many steps, and `step` is the last of them. In a row whose timer
    fires several `times`, `step` is the last firing, and `before` precedes the first.
    """

    step: Step
    before: Step
    quiet: int = 0
    skipped: int = 0
    times: int = 1
    is_line: bool = False
    """Whether a line of the user's script has caused the step."""

    @property
    def wording(self) -> Words | None:
        """The protocol's own sentence, if the row is one step that has one."""
        caption = self.step.expect_frame().get("caption")
        is_single = self.step.actor and self.times == 1 and not self.skipped
        return Words(*caption.words) if caption and is_single else None

    @property
    def mark(self) -> str:
        """Whether the protocol calls the step an "outcome" or a "mistake"."""
        return str(self.step.expect_frame().caption.mark) if self.wording else ""


def apply_formats(trace: Trace) -> Trace:
    """Return a trace whose messages have their values in the protocol's own formats."""
    # The number of a message → its formatted values.
    texts = dict(pair for step in trace for pair in step.expect_frame().get("arguments", ()))

    def rewrite(part: Frozen) -> Frozen:
        changes = {
            key: tuple(map(rewrite, part[key])) for key in ("sent", "in_flight") if key in part
        }
        if part.get("message") in texts:
            changes["arguments"] = texts[part.message]
        return part.evolve(**changes)

    steps = (
        step._replace(detail=rewrite(step.detail), frame=rewrite(step.expect_frame()))
        for step in trace
    )
    return replace(trace, steps=tuple(steps)) if texts else trace


def find_flight_ends(trace: Trace) -> tuple[dict[int, int], dict[int, int]]:
    """Return the step at which each message first arrives or is recorded as lost, and the step at
    which a calm phase loses each of the others. Both map a message's number to a step's index.
    """
    # Reversed, so that the first arrival of a duplicated message wins.
    ends = {
        step.detail.message: step.index for step in reversed(trace.steps) if step.kind in MESSAGES
    }
    losses = {}
    for calm in (step for step in trace if step.kind == "calm"):
        for message in (sent for step in trace for sent in step.detail.get("sent", ())):
            # When the faults end, an unreliable network loses all messages in flight.
            is_erased = message.sent_in < calm.index and not calm.detail.keeps_messages
            if message.message not in ends and (is_erased or message.to in calm.detail.down):
                losses[message.message] = max(calm.index, message.sent_in)
    return ends, losses


def rows_of(
    trace: Trace,
    steps: Sequence[Step],
    *,
    every_step: bool = False,
    keeps: Callable[[Row], bool] = lambda _: False,
) -> list[Row]:
    """Return the rows for consecutive steps of a run. No gap hides a row that `keeps` accepts."""
    rows = [Row(step, trace[max(step.index - 1, 0)]) for step in steps]
    for line in trace.script:
        if rows and line.has_run and steps[0].time_us <= line.time_us <= steps[-1].time_us:
            _mark_script_line(rows, line)
    if not every_step and not trace.parameters.is_lab:
        rows = _merge_timer_ticks(trace, rows)
    if every_step or len(rows) <= SHORT_RUN:
        return rows
    visible_rows: list[Row] = []
    for is_routine, group in groupby(rows, key=lambda row: _is_routine(trace, row)):
        stretch = list(group)
        visible_rows += _shorten_stretch(stretch, keeps) if is_routine else stretch
    return visible_rows


def clock_us(trace: Trace, step: Step) -> int | None:
    """Return the time of a step. In a search, only the steps of a calm phase have one."""
    return step.time_us if trace.parameters.is_timed else step.detail.get("clock_us")


def _mark_script_line(rows: list[Row], line: LineRecord) -> None:
    """Mark the row that a line of the script has caused, and add one if it has none at its time."""
    detail = line.arguments.evolve(line=f"at {format_ms(line.time_us)} {line.text}")
    for index, row in enumerate(rows):
        if row.step.index in line.steps[:1] and not row.is_line:
            step = row.step
            if line.outcome == NO_EFFECT:
                step = step._replace(kind="no_effect", actor="", detail=detail)
            rows[index] = row._replace(step=step, is_line=True)
    if line.kind == "drop_next" or (line.outcome == NO_EFFECT and not line.steps):
        # Insert a made-up step at the line's time, but before the last row.
        index = bisect_right(rows, line.time_us, hi=len(rows) - 1, key=lambda row: row.step.time_us)
        before = rows[index].before
        kind = "drop_next" if line.kind == "drop_next" else "no_effect"
        step = before._replace(time_us=line.time_us, kind=kind, actor="", detail=detail)
        rows.insert(index, Row(step, before, is_line=True))


def _merge_timer_ticks(trace: Trace, rows: list[Row]) -> list[Row]:
    merged = rows[:1]
    for row in rows[1:]:
        last = merged[-1]
        if clock_us(trace, row.step) is None and _is_next_tick(last.step, row.step):
            merged[-1] = last._replace(step=row.step, times=last.times + 1)
        else:
            merged.append(row)
    return merged


def _is_next_tick(last: Step, step: Step) -> bool:
    if not last.kind == step.kind == "timer" or last.actor != step.actor:
        return False
    is_silent = not any(map(last.detail.get, ("sent", "calls", "printed")))
    return is_silent and last.detail.timer == step.detail.timer


def _is_routine(trace: Trace, row: Row) -> bool:
    # The events of a counterexample have no time, and every one of them is needed.
    return row.step.kind in ROUTINE and not row.is_line and clock_us(trace, row.step) is not None


def _shorten_stretch(stretch: list[Row], must_keep: Callable[[Row], bool]) -> list[Row]:
    """Keep the first rows, the last ones and those that must stay, with one row for each gap."""
    rows = list(_drop_repeats(stretch))
    if len(rows) <= HEAD + 2 * TAIL:
        return rows
    visible_rows = rows[:HEAD]
    for row in (*filter(must_keep, rows[HEAD:-TAIL]), *stretch[-TAIL:]):
        if skipped := row.before.index - visible_rows[-1].step.index:
            visible_rows.append(Row(row.before, row.before, skipped=skipped))
        visible_rows.append(row._replace(quiet=0))
    return visible_rows


def _drop_repeats(rows: Sequence[Row]) -> Iterator[Row]:
    counts: Counter[tuple[object, ...]] = Counter()
    dropped_count = 0
    for number, row in enumerate(rows):
        if _is_quiet(row) and number < len(rows) - TAIL:
            signature = (
                row.step.kind,
                *map(row.step.detail.get, ("message_kind", "arguments", "timer")),
            )
            counts[signature] += 1
            if counts[signature] > REPEATS:
                dropped_count += 1
                continue
        yield row._replace(quiet=dropped_count)
        dropped_count = 0


def _is_quiet(row: Row) -> bool:
    old = row.before.expect_frame().nodes[row.step.actor]
    new = row.step.expect_frame().nodes[row.step.actor]
    is_same = old.variables == new.variables and old.texts == new.texts
    return is_same and not row.step.detail.get("calls") and not row.step.detail.get("printed")
