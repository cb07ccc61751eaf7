"""The messages and signs of a period in their order, divided into the animation's steps.

A *beat* is one step. A round of polls happens in one instant, but takes three beats: the polls, the
reports, and what the link shards forward. *Routine* messages bring no news, and are only counted.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import groupby
from operator import attrgetter
from typing import NamedTuple

from k8sedu.borg.frames import frame_of
from k8sedu.borg.messages import Instant, Message
from k8sedu.borg.views.sequence import arrows
from k8sedu.borg.views.sequence.lifelines import MASTER, SHARDS, choose_lanes, name_borglet
from k8sedu.borg.views.sequence.signs import find_sign, narrate_step
from k8sedu.language import Words, say
from k8sedu.stage.scenes.forms import Period
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.sequence.film import Caption
from k8sedu.stage.sequence.marks import Arrow, Banner, Sign
from k8sedu.trace import Step, Trace

ROUTINE = "routine"
PARTS_OF_MESSAGES = {
    "submit": "requests",
    "cancel": "requests",
    "update": "updates",
    "assign": "assignments",
    "start": "orders",
    "stop": "orders",
    "poll": "polls",
    "report": "polls",
    "forward": "polls",
}
ROUND = ("poll", "report")


class Item(NamedTuple):
    """A sign, the sending of a message, or its end."""

    mark: Arrow | Sign | Banner
    time_us: int
    is_end: bool = False

    @property
    def part(self) -> str:
        """The part of the picture to which it belongs."""
        return self.mark.id.partition("/")[0]

    @property
    def lanes(self) -> tuple[str, ...]:
        """The lifelines that it needs."""
        if isinstance(self.mark, Arrow):
            return self.mark.sender, self.mark.receiver
        return (self.mark.lane,) if isinstance(self.mark, Sign) else ()


class Beat(NamedTuple):
    """One step of the animation. A walkthrough can name its kind and its actor."""

    instant: Instant
    kind: str
    actor: str
    items: list[Item]
    narrate: Callable[[], Caption]


class Traffic:
    """All that the diagram of a period could show."""

    def __init__(
        self, run: Trace, messages: Sequence[Message], period: Period, only: Names | None
    ) -> None:
        """Read the period.

        Raises:
            K8sEduError: the run has no frames, or `only` has an unknown name.
        """
        start_us, end_us = period
        first = bisect_left(run.steps, start_us, key=attrgetter("time_us"))
        last = bisect_right(run.steps, end_us, key=attrgetter("time_us"))
        machines = frame_of(run[0]).more.borglets
        self.run = run
        self.opening = Instant(start_us, max(first, 1), 0)
        self.ending = Instant(end_us, max(last, 1), 0)
        self.messages = {
            number: message
            for number, message in enumerate(messages)
            if message.sent.time_us <= end_us
            and (message.ended is None or message.ended.time_us >= start_us)
        }
        """By their numbers in the whole run."""
        signs = {step.index: sign for step in run[first:last] if (sign := find_sign(step))}
        self.lanes = choose_lanes(only, machines, self._list_active_lanes(signs))
        self._poller = SHARDS if SHARDS in self.lanes else MASTER
        self.inherited: list[Item] = []
        """The orders that are in flight at the start."""
        self._beats_of_steps = {
            index: self._make_step_beat(run[index], sign) for index, sign in signs.items()
        }
        beats = [*self._beats_of_steps.values(), *self._list_message_beats()]
        self.beats = sorted(beats, key=attrgetter("instant"))

    def find_step(self, instant: Instant) -> Step:
        """Return the last step before an instant."""
        return self.run[max(instant.step_count - 1, 0)]

    def _list_active_lanes(self, signs: dict[int, Sign | Banner]) -> Iterator[str]:
        """Yield the lifelines with a fault, then those with an order, and then the others."""
        marks = [mark for mark in signs.values() if isinstance(mark, Sign)]
        yield from (mark.lane for mark in marks if mark.id.startswith("faults/"))
        for message in self.messages.values():
            if PARTS_OF_MESSAGES[message.kind] == "orders":
                yield name_borglet(message.machine)
        yield from (mark.lane for mark in marks)

    def _make_step_beat(self, step: Step, sign: Sign | Banner) -> Beat:
        instant = Instant(step.time_us, step.index + 1, 0)
        items = [Item(sign, step.time_us)]
        return Beat(instant, step.kind, step.actor, items, partial(narrate_step, step))

    def _list_message_beats(self) -> Iterator[Beat]:
        def find_round(number: int) -> int | None:
            """A round's messages come just before its step, and are not interrupted."""
            message = self.messages[number]
            return message.sent.step_count if message.kind in ROUND else None

        has_round = False
        last_losses: dict[object, bool] = {}
        for step_index, numbers in groupby(self.messages, find_round):
            if step_index is None:
                for number in numbers:
                    yield from self._read_message(number, last_losses)
                continue
            poll = self.run[step_index]
            is_routine = has_round and not poll.detail["lines"] and not poll.detail.missed
            has_round = True
            yield from self._read_round(poll, list(numbers), ROUTINE if is_routine else "polls")

    def _read_message(self, number: int, last_losses: dict[object, bool]) -> Iterator[Beat]:
        """Yield the beat of a message outside the polls and reports of a round."""
        message = self.messages[number]
        content = message.content
        part = PARTS_OF_MESSAGES[message.kind]
        step = self.find_step(message.sent)
        narrate: Callable[[], Caption] = partial(narrate_step, step)
        if part == "requests":
            request = message.kind, content["jobs"]
            if message.is_retry and last_losses.get(request) == message.is_lost:
                part = ROUTINE  # it fares like the try before it
            last_losses[request] = message.is_lost
            kind = "request"
            actor = content["jobs"][0]
            narrate = partial(arrows.narrate_request, message)
        elif message.kind == "assign":
            kind = "assign"
            actor = content["task"]
            narrate = partial(arrows.narrate_request, message)
        elif message.kind == "forward":
            if self._poller == MASTER:
                return  # it is a sign of its round
            kind = "forward"
            actor = step.actor
            narrate = partial(arrows.narrate_changes, step)
        elif message.ended != message.sent:
            yield from self._read_order(number)
            return
        else:
            if message.kind == "update" and not content["pending"]:
                part = ROUTINE
            kind = step.kind
            actor = step.actor
        yield Beat(message.sent, kind, actor, self._draw_at_once(part, [number]), narrate)

    def _read_order(self, number: int) -> Iterator[Beat]:
        """Add the sending of an order to the commit that has caused it, and yield its end."""
        order = self.messages[number]
        arrow = arrows.make_arrow(f"orders/{number}", order, self._poller)
        cause = self._beats_of_steps.get(order.sent.step_count - 1)
        (cause.items if cause else self.inherited).append(Item(arrow, order.sent.time_us))
        if order.ended is None or order.ended.time_us > self.ending.time_us:
            return
        task = order.content["task"]
        items = [Item(arrow, order.ended.time_us, is_end=True)]
        if order.kind == "start" and not order.is_lost:
            words = say("{task} starts", "{task} 启动", task=task)
            sign = Sign(f"tasks/order-{number}/sign", arrow.receiver, "play", "green", words)
            items.append(Item(sign, order.ended.time_us))
        yield Beat(order.ended, "order", task, items, partial(arrows.narrate_order, order))

    def _read_round(self, poll: Step, numbers: Sequence[int], part: str) -> Iterator[Beat]:
        for kind, narrate in (("poll", arrows.narrate_polls), ("report", arrows.narrate_reports)):
            if chosen := [number for number in numbers if self.messages[number].kind == kind]:
                messages = [self.messages[number] for number in chosen]
                items = self._draw_at_once(part, chosen)
                yield Beat(messages[0].sent, kind, poll.actor, items, partial(narrate, messages))
        lines = poll.detail["lines"]
        has_reports = any(self.messages[number].kind == "report" for number in numbers)
        if has_reports and (self._poller == MASTER or not lines):
            words = say("changes: {x}", "变化：{x}", x=arrows.count_lines(lines))
            words = words if lines else Words("no changes", "没有变化")
            sign = Sign(f"{part}/round-{poll.index}/sign", self._poller, "eye", "orange", words)
            instant = Instant(poll.time_us, poll.index + 1, 0)
            items = [Item(sign, poll.time_us)]
            yield Beat(instant, "forward", poll.actor, items, partial(arrows.narrate_changes, poll))

    def _draw_at_once(self, part: str, numbers: Sequence[int]) -> list[Item]:
        """Return the sendings and then the ends of messages that take no time."""
        sendings = [
            Item(
                arrows.make_arrow(f"{part}/{number}", self.messages[number], self._poller),
                self.messages[number].sent.time_us,
            )
            for number in numbers
        ]
        return [*sendings, *(item._replace(is_end=True) for item in sendings)]
