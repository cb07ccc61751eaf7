"""Draw the history of a run below the machines. Faults get their lines first."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import Labels, fit_sentence
from k8sedu.stage.layout.text_styles import body_text, muted_right, muted_text
from k8sedu.stage.scenes.shapes import Line, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.amounts import wrap_both_languages
from k8sedu.workload.views.decision.board import FAULT, Event, History

LINE = 16.0
PADDING = 6.0
TIME_GAP = 8.0
FILLED_SHARE = 0.9
"""The share of its lines that a wrapped text can fill."""


class Excerpt(NamedTuple):
    """The events that have room, each with its lines, and the number of the others."""

    entries: tuple[tuple[Event, list[Words]], ...] = ()
    omitted: int = 0
    indent: float = 0

    @property
    def lines(self) -> int:
        """The number of lines, with the one that counts the other events."""
        count = sum(len(lines) for _, lines in self.entries)
        return count + 1 if self.omitted else count

    @property
    def height(self) -> float:
        """The height with the rule above it."""
        return PADDING + LINE * self.lines


def format_time(time_us: int) -> str:
    """Return a time in seconds."""
    return f"{time_us / 1e6:.1f} s"


def count_omitted(count: int) -> Words:
    """Return the line for the events that have no room."""
    return Words(f"+{plural(count, 'more event')}", f"另有 {count} 个事件")


def choose_events(history: History, labels: Labels, width: float, max_lines: int) -> Excerpt:
    """Fill at most `max_lines` lines. Names are shortened before an event is left out."""
    events = history.events
    indent = widest(format_time(events[-1].time_us)) + TIME_GAP
    room = width - indent
    if len(events) <= max_lines:
        complete = Excerpt(
            tuple((event, wrap_both_languages(event.text, room)) for event in events), 0, indent
        )
        if complete.lines <= max_lines and all(
            _has_room(lines, room) for _, lines in complete.entries
        ):
            return complete
    non_faults = [event for event in events if event.rank != FAULT]
    entries = _group_faults(history, labels, room, max_lines, len(non_faults))
    free_lines = max_lines - sum(len(lines) for _, lines in entries)
    omitted = len(non_faults)
    for event in sorted(non_faults, key=lambda event: (event.rank, -event.time_us)):
        lines = _break_text(event.text, labels, room)
        # Unless this is the last event, one line must remain for the count.
        if len(lines) > (free_lines if omitted == 1 else free_lines - 1):
            break
        entries.append((event, lines))
        free_lines -= len(lines)
        omitted -= 1
    entries.sort(key=lambda entry: entry[0].time_us)
    return Excerpt(tuple(entries), omitted, indent)


def _group_faults(
    history: History, labels: Labels, room: float, max_lines: int, non_fault_count: int
) -> list[tuple[Event, list[Words]]]:
    """Return an entry for each fault, or one for all if they would crowd out their effects."""
    faults = [event for event in history.events if event.rank == FAULT]
    entries = [(event, _break_text(event.text, labels, room)) for event in faults]
    if sum(len(lines) for _, lines in entries) <= max(max_lines // 2, max_lines - non_fault_count):
        return entries
    for summary in history.fault_summaries:
        lines = _break_text(summary, labels, room)
        if len(lines) < max_lines:
            break
    return [(faults[0]._replace(text=summary), lines)]


def _break_text(text: Words, labels: Labels, room: float) -> list[Words]:
    """Return as few lines as the labels of the rows would need, with the longest names that fit."""
    shortest = wrap_both_languages(labels.rewrite(text), room)
    width = room + FILLED_SHARE * room * (len(shortest) - 1)
    lines = wrap_both_languages(fit_sentence(text, labels, width), room)
    return lines if len(lines) <= len(shortest) and _has_room(lines, room) else shortest


def _has_room(lines: Sequence[Words], room: float) -> bool:
    return max(map(widest, lines)) <= room


def draw_history(excerpt: Excerpt, left: float, right: float, bottom: float) -> Iterator[Shape]:
    """Yield a rule, and below it each event beside its time."""
    top = bottom - excerpt.height + PADDING / 2
    yield Line("history/rule", left, top, right, top, width=0.8)
    x = left + excerpt.indent
    y = top + PADDING / 2 + LINE / 2
    for number, (event, lines) in enumerate(excerpt.entries):
        shape_id = f"history/{number}"
        fill = "text:vermillion" if event.rank == FAULT else "ink"
        yield muted_right(f"{shape_id}/time", x - TIME_GAP, y, format_time(event.time_us))
        for index, line in enumerate(lines):
            yield body_text(f"{shape_id}/text/{index}", x, y, line, fill=fill, label=event.text)
            y += LINE
    if excerpt.omitted:
        yield muted_text("history/more", x, y, count_omitted(excerpt.omitted))
