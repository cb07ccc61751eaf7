"""The calm phase: the faults end, so a correct protocol must now make progress.

While a search looks for a violated invariant, any timer may fire at any moment. No protocol makes
progress under such conditions (Fischer, Lynch and Paterson 1985). In the calm phase, every new
message arrives after 5 ms and timers keep time. The progress conditions must come true within 20
simulated seconds, or longer if the timers are slow, and then stay true for one second.

With *unkind* timeouts, each node draws from its own part of a timer's range, so the same node
always times out first. That is unlikely but possible, and some bugs show only then.
"""

import heapq
from collections import Counter
from collections.abc import Iterable, Sequence
from random import Random

from k8sedu.language import Words, say
from k8sedu.protocol.errors import BrokenError, Violation
from k8sedu.protocol.events import Calm, Deliver, Message, Timeout
from k8sedu.protocol.handlers import NO_STORM
from k8sedu.protocol.node import Range

DELAY_MS = 5
WITHIN_MS = 20_000
WITHIN_TIMEOUTS = 40
"""The phase lasts at least as long as this many of the longest timeout."""
HOLD_MS = 1_000
EVENTS_MAX = 30_000
FIRST_LABEL = 1_000_000
"""The events inside the phase have labels from here on, apart from those of the run."""


class CalmPhase:
    """Decides what happens next in a calm phase, and when the phase is over."""

    def __init__(self, calm: Calm, servers: Sequence[str], events_max: int | None = None) -> None:
        self.now_ms = 0.0
        self._down = calm.down
        self._random = Random(calm.seed)
        is_unkind = calm.seed % 2 == 1
        self._ranking = [name for name in servers if name not in calm.down] if is_unkind else []
        """With unkind timeouts, the order in which the nodes time out."""
        self._random.shuffle(self._ranking)
        self._agenda: list[tuple[float, int, Message | tuple[str, str]]] = []
        """A heap of the due time, a serial number, and a message or a node with its timer."""
        self._last_serial = 0
        self._timer_serials: dict[tuple[str, str], int] = {}
        """For each running timer, the number of its valid entry in the agenda."""
        self._event_count = 0
        self._events_max = events_max or EVENTS_MAX
        self._traffic: Counter[tuple[str, str, str]] = Counter()
        self._within_ms: float = WITHIN_MS
        self._unmet: BrokenError | None = None
        self._met_since_ms = 0.0

    def send(self, messages: Iterable[Message]) -> None:
        """Schedule the arrival of messages."""
        for message in messages:
            if message.to not in self._down:
                self._add_to_agenda(DELAY_MS, message)
                self._traffic[message.sender, message.to, message.kind] += 1

    def set_timers(self, node: str, timers: Iterable[tuple[str, Range | None]]) -> None:
        """Schedule or cancel timers of a node."""
        for timer, times in timers:
            self._timer_serials.pop((node, timer), None)
            if times is None or node in self._down:
                continue
            share = self._random.random()
            if node in self._ranking:
                share = (self._ranking.index(node) + share) / len(self._ranking)
            shortest, longest = times
            self._add_to_agenda(shortest + (longest - shortest) * share, (node, timer))
            self._timer_serials[node, timer] = self._last_serial
            self._within_ms = max(self._within_ms, WITHIN_TIMEOUTS * longest)

    def note_progress(self, unmet: BrokenError | None) -> None:
        """Note the progress condition that does not hold now, or None if all hold."""
        if self._unmet is not None:
            self._met_since_ms = self.now_ms
        self._unmet = unmet

    def next_event(self) -> Deliver | Timeout | None:
        """Advance the time to the next event. Return None if the protocol has made progress.

        Raises:
            BrokenError: the time is up, nothing is left to happen, or the events never end.
        """
        while self._agenda and self._is_canceled(*self._agenda[0][1:]):
            heapq.heappop(self._agenda)
        if self._unmet is None:
            if not self._agenda or self.now_ms - self._met_since_ms >= HOLD_MS:
                return None
        elif not self._agenda or self._is_too_late():
            raise self._unmet
        if self._event_count == self._events_max:
            raise self._make_storm_error()
        self._event_count += 1
        label = FIRST_LABEL + self._event_count
        self.now_ms, _, trigger = heapq.heappop(self._agenda)
        return Deliver(trigger, label) if isinstance(trigger, Message) else Timeout(*trigger, label)

    def _add_to_agenda(self, after_ms: float, trigger: Message | tuple[str, str]) -> None:
        self._last_serial += 1
        heapq.heappush(self._agenda, (self.now_ms + after_ms, self._last_serial, trigger))

    def _is_canceled(self, serial: int, trigger: Message | tuple[str, str]) -> bool:
        return not isinstance(trigger, Message) and self._timer_serials.get(trigger) != serial

    def _is_too_late(self) -> bool:
        # Once the events are used up, slow timers no longer extend the deadline.
        deadline_ms = WITHIN_MS if self._event_count == self._events_max else self._within_ms
        return self.now_ms > deadline_ms

    def _describe_most_frequent(self) -> Words:
        if 2 * self._traffic.total() < self._event_count:
            return Words("; most of them are timers", "；其中大多数是计时器事件")
        (sender, to, kind), count = self._traffic.most_common(1)[0]
        return say(
            "; {sender} sends {kind} to {to} {count:,} times",
            "；{sender} 向 {to} 发送了 {count:,} 次 {kind}",
            sender=sender,
            to=to,
            kind=kind,
            count=count,
        )

    def _make_storm_error(self) -> BrokenError:
        detail = say(
            "The network is calm, but the nodes handle {count:,} messages and timers in {ms:,.0f} "
            "ms{most}",
            "网络已经平稳，节点却在 {ms:,.0f} 毫秒内处理了 {count:,} 条消息和计时器事件{most}",
            count=self._event_count,
            most=self._describe_most_frequent(),
            ms=self.now_ms,
        )
        return BrokenError(Violation("storm", NO_STORM, detail, "storm"))
