"""Why a server has waited in vain although nothing was down or cut: the settings of the run.

A server waits for votes, for a heartbeat, or for the messages that commit an entry. The run has
recorded the fate of each such message, and when each disk was busy. A setting is named only if
these records show that it has cost a message, or a large share of the time, and only if the wait
could have succeeded without it.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.language import Words, plural, say
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.explain.outages import Outage, Outages
from k8sedu.raft.views.messages.flights import Flight, list_flights
from k8sedu.raft.views.moment import last_entry
from k8sedu.raft.views.narration.vote_captions import is_log_behind
from k8sedu.sim.grammar import format_ms
from k8sedu.sim.network import Network
from k8sedu.stage.explanation import Entry, Question
from k8sedu.stage.scenes.axis import duration
from k8sedu.trace import Step

SHORTEST_SHOWN_US = 100
LARGE_SHARE = 1 / 3
"""A wait has up to three parts: a request, a disk write, and a reply."""
LATE_REQUESTS = ("voted for another", "stale term")
"""Refusals that a faster request might have avoided."""


class Awaited(NamedTuple):
    """What a server can wait for, and the kinds of messages that bring it."""

    name: Words
    kinds: tuple[str, ...]
    has_timeout: bool = True


VOTES = Awaited(
    Words("votes", "选票"), ("request_vote", "request_vote_reply", "pre_vote", "pre_vote_reply")
)
HEARTBEAT = Awaited(Words("a heartbeat", "心跳"), ("heartbeat", "append_entries"))
REPLIES = Awaited(
    Words("replies from a majority", "多数派的回复"),
    ("heartbeat", "heartbeat_reply", "append_entries", "append_entries_reply"),
)
ACKNOWLEDGMENTS = Awaited(
    Words("acknowledgments", "确认"), ("append_entries", "append_entries_reply"), has_timeout=False
)
COMMIT = Awaited(
    Words("news of the commit", "提交的消息"), ("heartbeat", "append_entries"), has_timeout=False
)


class Wait(NamedTuple):
    """A time in which a server has not got what it needed from some peers."""

    server: str
    peers: tuple[str, ...]
    awaited: Awaited
    first: Step
    last: Step
    end_us: int

    @property
    def length_us(self) -> int:
        """How long the server has waited."""
        return self.end_us - self.first.time_us


class Finding(NamedTuple):
    """A setting or a line that has prolonged a wait."""

    topic: str
    """Of several findings with one topic, an explanation needs only one."""
    cause: Entry | Step


class Settings:
    """The settings of a run, as causes of the waits up to the moment of a question."""

    def __init__(
        self, question: Question, outages: Outages, describe: Callable[[list[Step]], list[Entry]]
    ) -> None:
        """`describe` returns the captions of steps."""
        self._outages = outages
        self._question = question
        self._describe = describe
        # A schedule of actions has no network and no times.
        self._parameters: Any = question.run.parameters
        self.has_clock = "schedule" not in self._parameters and "network" in self._parameters

    def explain_waits(self, waits: Iterable[Wait]) -> list[Entry]:
        """Return each setting and line that has prolonged one of these waits, at the last one."""
        causes: dict[str, Entry | Step] = {}
        for wait in waits if self.has_clock else ():
            causes |= self._examine_wait(wait)
        entries = [cause for cause in causes.values() if isinstance(cause, Entry)]
        steps = [cause for cause in causes.values() if isinstance(cause, Step)]
        return [*entries, *self._describe(steps)]

    def explain_tie(self, candidacies: Sequence[Step]) -> Iterator[Entry]:
        """Yield why the timers of two rivals have run out together, if the settings favor that."""
        first, second, *_ = candidacies
        if not self.has_clock or any(self._find_own_timeouts(step) for step in (first, second)):
            return
        low_us, high_us = self._read_timeouts(first)
        _, longest_delay_us = self._read_network().delay_us()
        if "randomized_timeouts" in self._parameters.get("rules_off", ()):
            reason = Words("all election timeouts are equal", "所有服务器的选举超时都一样")
            setting = "rules, without randomized_timeouts"
        elif high_us - low_us <= 2 * longest_delay_us:
            reason = say(
                "every election timeout is {timeouts}, and a message takes {delays}",
                "选举超时都是 {timeouts}，而一条消息需要 {delays}",
                timeouts=_write_range(low_us, high_us),
                delays=_write_range(*self._read_network().delay_us()),
            )
            setting = "election_timeout_ms"
        else:
            return
        text = say(
            "{a} and {b} stand for term {t} within {gap} of each other: {reason}.",
            "{a} 和 {b} 在 {gap} 之内相继竞选任期 {t}：{reason}。",
            a=first.actor,
            b=second.actor,
            t=first.detail["term"],
            gap=duration(max(second.time_us - first.time_us, SHORTEST_SHOWN_US)),
            reason=reason,
        )
        yield cite_setting(second.time_us, text, setting)

    def explain_lone_leader(self, name: str, since_us: int) -> Iterator[Entry]:
        """Yield why a leader has not stepped down, although it has reached no quorum for long."""
        if not self.has_clock or self._parameters["config"]["check_quorum"]:
            return
        shortest_us, _ = self._read_timeouts(self._question.step._replace(actor=name))
        # CheckQuorum needs one whole interval without replies, which can begin an interval later.
        if self._question.time_us - since_us >= 2 * shortest_us:
            text = say(
                "{n} still acts as leader: without CheckQuorum, a leader does not notice that it"
                " has no quorum.",
                "{n} 仍以领导者自居：没有 CheckQuorum，领导者不会察觉自己已不足法定人数。",
                n=name,
            )
            yield cite_setting(self._question.time_us, text, "check_quorum")

    def _examine_wait(self, wait: Wait) -> Iterator[Finding]:
        if wait.awaited.has_timeout:
            shortest_us, _ = self._read_timeouts(wait.last._replace(actor=wait.server))
            if 2 * wait.length_us < shortest_us:
                return  # a rival or a line has cut the wait short
        if wait.awaited in (HEARTBEAT, COMMIT):
            yield from self._find_hindrances(wait)
            return
        helpers, outages = self._list_helpers(wait)
        if not self._outages.is_quorum(wait.server, wait.first, helpers):
            return
        peers = tuple(peer for peer in wait.peers if peer in helpers)
        if findings := list(self._find_hindrances(wait._replace(peers=peers))):
            yield from findings
            # A slow or unlucky peer matters only because these are missing.
            yield from (Finding(f"outage {outage.start.index}", outage.start) for outage in outages)

    def _list_helpers(self, wait: Wait) -> tuple[frozenset[str], list[Outage]]:
        """Return the servers that would have agreed over a perfect network with instant disks, and
        the outages of the other voters.
        """
        nodes = frame_of(wait.first)["nodes"]
        own_node = nodes[wait.server]
        steps = self._question.run[wait.first.index : wait.last.index + 1]
        refusals = (step for step in steps if step.kind in ("refuse_vote", "ignore_vote"))
        refusers = {
            step.actor
            for step in refusals
            if step.detail.get("to") == wait.server and step.detail.get("why") not in LATE_REQUESTS
        }
        helpers = {wait.server}
        outages: list[Outage] = []
        for name in sorted({*own_node["voters"], *own_node["outgoing"]} - helpers):
            gaps = self._outages.find_between(wait.server, name, wait.first.time_us, wait.end_us)
            outages += gaps
            is_ahead = is_log_behind(last_entry(own_node), last_entry(nodes[name]))
            would_refuse = wait.awaited is VOTES and (is_ahead or name in refusers)
            has_answered = wait.awaited is ACKNOWLEDGMENTS and name not in wait.peers
            if has_answered or not (gaps or would_refuse):
                helpers.add(name)
        return frozenset(helpers), outages

    def _find_hindrances(self, wait: Wait) -> Iterator[Finding]:
        flights = self._list_flights(wait)
        yield from self._find_losses(wait, flights)
        yield from self._find_delays(wait, flights)
        yield from self._find_slow_disk(wait)
        interval_us = self._parameters["config"]["heartbeat_ticks"] * self._parameters["tick_us"]
        if wait.awaited is HEARTBEAT and 2 * interval_us > wait.length_us:
            reason = say(
                "its leader sends one only every {interval}",
                "领导者每 {interval} 才发送一次心跳",
                interval=_write_range(interval_us, interval_us),
            )
            yield self._blame_setting(wait, reason, "heartbeat_ms")

    def _list_flights(self, wait: Wait) -> list[Flight]:
        """Return the messages between the server and its peers that the wait is about."""
        run = self._question.run
        steps = run[wait.first.index : wait.last.index + 1]
        # A follower waits for its leader's messages; others, for the replies to their own.
        is_asking = wait.awaited not in (HEARTBEAT, COMMIT)
        flights = []
        for flight in list_flights(run, kinds=wait.awaited.kinds, steps=steps):
            link = flight.receiver, flight.sender
            own_end, other_end = link[::-1] if is_asking and not flight.is_reply else link
            is_new = flight.sent_us >= wait.first.time_us or not is_asking
            if own_end == wait.server and other_end in wait.peers and is_new:
                flights.append(flight)
        return flights

    def _find_losses(self, wait: Wait, flights: Sequence[Flight]) -> Iterator[Finding]:
        # Only the step of a loss tells whether a link was cut.
        losses = [(flight, flight.end_step) for flight in flights if flight.end_step]
        for flight, step in losses:
            if flight.why_lost == "dropped on purpose":
                yield Finding("drop", step)
        lost_steps = [step for flight, step in losses if flight.why_lost == "lost by the network"]
        if not lost_steps:
            return
        changes = (step for step in self._question.list_steps("network") if step < lost_steps[-1])
        lines = [step for step in changes if step.detail.get("loss")]
        share = self._read_network().loss
        if lines and (not share or lines[-1].detail["loss"] != share):
            yield Finding("lost message", lost_steps[-1])
            yield Finding("loss line", lines[-1])
            return
        reason = say(
            "the network has lost {count}, as it does with {p:g} % of all messages",
            "网络丢失了 {k} 条消息；全部消息中有 {p:g}% 会丢失",
            count=plural(len(lost_steps), "message"),
            k=len(lost_steps),
            p=100 * share,
        )
        yield self._blame_setting(wait, reason, "loss")

    def _find_delays(self, wait: Wait, flights: Sequence[Flight]) -> Iterator[Finding]:
        late = [flight for flight in flights if not flight.is_lost and flight.end_us > wait.end_us]
        slowest = max(late, key=lambda flight: flight.end_us - flight.sent_us, default=None)
        if slowest is None or slowest.end_us - slowest.sent_us < LARGE_SHARE * wait.length_us:
            return
        for step in self._question.list_steps("delay_message"):
            if step.detail["message"] == slowest.number:
                yield Finding("delay line", step)
                return
        network = self._read_network()
        link = slowest.sender, slowest.receiver
        reason = say(
            "a message from {a} to {b} is still in flight, and takes {delays}",
            "{a} 发给 {b} 的消息还在途中，它需要 {delays}",
            a=slowest.sender,
            b=slowest.receiver,
            delays=_write_range(*network.delay_us(link)),
        )
        setting = "slow_links" if link in network.slow_links else "delay_ms"
        yield self._blame_setting(wait, reason, setting)

    def _find_slow_disk(self, wait: Wait) -> Iterator[Finding]:
        steps = self._question.run[wait.first.index : wait.last.index + 1]
        for name in (wait.server, *wait.peers):
            busy_steps = [
                step for step in steps if frame_of(step)["nodes"][name]["disk_busy_until_us"]
            ]
            busy_us = _measure_writes(steps, name, wait.end_us) if busy_steps else 0
            if not busy_steps or busy_us < LARGE_SHARE * wait.length_us:
                continue
            if line := find_slowdown(self._question, name, busy_steps[-1].time_us):
                yield Finding(f"disk line {name}", line)
            elif self._parameters["disk_us"][1]:
                reason = say(
                    "{n} has spent {busy} of that on its disk, where a write takes {writes}",
                    "其中 {busy}，{n} 都在写盘，每次写入需要 {writes}",
                    n=name,
                    busy=duration(busy_us),
                    writes=_write_range(*self._parameters["disk_us"]),
                )
                yield self._blame_setting(wait, reason, "disk_ms")
                return

    def _blame_setting(self, wait: Wait, reason: Words, setting: str) -> Finding:
        text = say(
            "{n} has waited about {length} for {what}: {reason}.",
            "{n} 等待{what}已有约 {length}：{reason}。",
            n=wait.server,
            length=duration(wait.length_us),
            what=wait.awaited.name,
            reason=reason,
        )
        if wait.awaited.has_timeout and setting != "loss":
            timeouts = self._read_timeouts(wait.last._replace(actor=wait.server))
            text = say(
                "{text} Its election timeout is {timeouts}.",
                "{text}它的选举超时是 {timeouts}。",
                text=text,
                timeouts=_write_range(*timeouts),
            )
        # The wait comes before the step that ends it.
        return Finding(setting, cite_setting(max(wait.end_us - 1, 0), text, setting))

    def _read_network(self) -> Network:
        values = dict(self._parameters["network"])
        links = {(sender, receiver): ms for sender, receiver, ms in values.pop("slow_links", ())}
        return Network(**values, slow_links=links)

    def _find_own_timeouts(self, step: Step) -> Step | None:
        """Return the last line that has given the actor of a step its own election timeout."""
        lines = self._question.list_steps("set_timeout")
        return max(
            (line for line in lines if line.actor == step.actor and line < step), default=None
        )

    def _read_timeouts(self, step: Step) -> tuple[int, int]:
        """Return the shortest and the longest election timeout of the actor of a step."""
        config = self._parameters["config"]
        low_us = config["election_ticks_min"] * self._parameters["tick_us"]
        high_us = config["election_ticks_max"] * self._parameters["tick_us"]
        if line := self._find_own_timeouts(step):
            low_us = line.detail["min_us"]
            high_us = line.detail["max_us"]
        is_random = "randomized_timeouts" not in self._parameters.get("rules_off", ())
        return low_us, high_us if is_random else low_us


def find_slowdown(question: Question, server: str, time_us: int) -> Step | None:
    """Return the line that has slowed the write which a server is busy with at some time."""
    for step in reversed(question.list_steps("slow_disk")):
        line = question.script.find_line(step.index)
        until_us = line.arguments.get("until_us") if line else None
        # A write that has begun before the end of the line still takes the whole time.
        is_over = until_us is not None and time_us > until_us + step.detail["write_us"]
        if step.actor == server and step.time_us <= time_us and not is_over:
            return step
    return None


def cite_setting(time_us: int, text: Words, setting: str) -> Entry:
    """Return an entry that names its setting, as others name their line of the script."""
    templates = "{text} (setting: {setting})", "{text}（设置：{setting}）"
    return Entry(time_us, say(*templates, text=text, setting=setting))


def _measure_writes(steps: Sequence[Step], server: str, end_us: int) -> int:
    """Return how long a server writes to its disk, from the first of these steps to a time."""
    times_us = [*(step.time_us for step in steps), end_us]
    busy_us = 0
    for step, (start_us, next_us) in zip(steps, pairwise(times_us), strict=True):
        until_us = frame_of(step)["nodes"][server]["disk_busy_until_us"] or start_us
        busy_us += max(min(until_us, next_us) - start_us, 0)
    return busy_us


def _write_range(low_us: int, high_us: int) -> Words:
    if low_us >= high_us:
        return say("{a} ms", "{a} 毫秒", a=format_ms(low_us))
    return say("{a} to {b} ms", "{a} 到 {b} 毫秒", a=format_ms(low_us), b=format_ms(high_us))
