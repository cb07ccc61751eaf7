"""The moments of a running lab: one for each change, and one at every *tick* for the traffic.

So the number of frames does not depend on the number of connections. As in the animation, a dot
leaves early and arrives at the instant of its connection, so that every count agrees with the run.
"""

from collections.abc import Iterator, Sequence
from copy import copy
from typing import NamedTuple

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.proxy.frames import frame_of, list_routed_endpoints
from k8sedu.kube.proxy.views.live.strip import BAR_COUNT, BAR_US, Bar
from k8sedu.kube.proxy.views.runs.captions import caption, describe_stale_rules
from k8sedu.kube.proxy.views.runs.film import is_routine
from k8sedu.kube.proxy.views.runs.lines import describe_line, find_own_step, rewind_to_start
from k8sedu.kube.proxy.views.runs.routing import RunReader, connection_in
from k8sedu.kube.proxy.views.service.moment import Flight, PodFacts, Routing, address_of
from k8sedu.kube.proxy.views.service.traffic import LANDING_US
from k8sedu.kube.proxy.views.service.words import explanation
from k8sedu.language import Words, say
from k8sedu.trace import LineRecord, Step, Trace

TICK_US = 100_000
FLIGHT_US = 700_000
MAX_DOTS_PER_TICK = 7
CAPTION_US = 1_500_000
HIGHLIGHT_US = 400_000
DEAD_POD_US = 6_000_000
"""How long a caption, a highlight and a dead Pod stay in the picture."""
REMINDER_US = 8_000_000
"""How long after a crash or a deletion the captions say that the Pod will not be replaced."""
SYMPTOMS = ("request", "endpoints_changed")
SYMPTOM_US = 700_000
"""How long the caption of a symptom stays while the rules are stale."""
QUIET_KINDS = ("request", "sync_started", REPORT, "end")
"""The kinds of steps that get no moment of their own."""


class News(NamedTuple):
    """The latest thing that was worth a caption."""

    time_us: int
    kind: str
    caption: Words
    acting: str = ""


class LiveMoment(NamedTuple):
    """Everything that one frame shows."""

    time_us: int
    reached: int
    """The number of steps so far."""
    routing: Routing
    bars: tuple[Bar, ...]
    caption: Words
    news_kind: str
    """What has just happened; empty at an ordinary tick."""
    landed: tuple[Flight, ...]
    """The dots that have just arrived."""


class MomentReader:
    """Follows a run through time. A copy can continue with any run that has the same past."""

    def __init__(self, trace: Trace, node: str) -> None:
        self.reader = RunReader(trace, node)
        self.next_us = 0
        """The earliest time that has not been read."""
        self._routing = self.reader.read(trace[0])
        self._reached = 0
        self._bars: tuple[Bar, ...] = ()
        self._news: News | None = None
        self._removal: LineRecord | None = None
        """The latest line, if it has crashed or deleted a Pod."""
        self._alive_us: dict[str, int] = {}
        """Endpoint → the last time at which its Pod was alive, listed or in the rules."""

    def copy_for(self, trace: Trace) -> MomentReader:
        """Return an independent reader at the same time of a run."""
        twin = copy(self)
        twin.reader = self.reader.copy_for(trace)
        twin._alive_us = self._alive_us.copy()
        return twin

    def read_until(self, trace: Trace, end_us: int) -> Iterator[LiveMoment]:
        """Yield the moments before a tick, or up to the end of the run."""
        period = range(self.next_us, min(end_us, trace.duration_us + 1))
        lines = {line.time_us: line for line in trace.script if line.time_us in period}
        steps = trace.between(period.start, period.stop)
        changes_us = (step.time_us for step in steps if step.kind not in QUIET_KINDS)
        ticks_us = range(period.start + -period.start % TICK_US, period.stop, TICK_US)
        flights = list(self._list_flights(trace, period))
        for time_us in sorted({*ticks_us, *changes_us, *lines, trace.duration_us}):
            if time_us in period:
                yield self._read_moment(trace, time_us, lines.get(time_us), flights)

    def _read_moment(
        self,
        trace: Trace,
        time_us: int,
        line: LineRecord | None,
        flights: Sequence[tuple[Step, Flight]],
    ) -> LiveMoment:
        failure = None
        for step in trace.between(self.next_us, time_us + 1):
            self._read_step(trace, step)
            ended = self._routing.ended
            if ended and ended.outcome != "answered" and ended.origin != "others":
                failure = ended
        self.next_us = time_us + 1
        if line is not None:
            self._report_line(trace, rewind_to_start(line))
        routing = self._routing._replace(
            pods=tuple(self._list_recent_pods(time_us)),
            flights=tuple(self._choose_flights(flights, time_us)),
            ended=failure,
            acting="",
            customers=self.reader.find_customers(time_us),
        )
        news = self._find_news(time_us)
        if news and time_us < news.time_us + HIGHLIGHT_US:
            routing = routing._replace(acting=news.acting)
        text = news.caption if news else explanation(routing)
        # Once a failure or an update has been seen, the reason for stale rules matters more.
        if news is None or (news.kind in SYMPTOMS and time_us >= news.time_us + SYMPTOM_US):
            last_step = trace[self._reached - 1]
            text = describe_stale_rules(trace, last_step, routing, time_us) or text
        if self._removal and time_us < self._removal.time_us + REMINDER_US:
            text = say(
                "{text} Nothing replaces {pod} in this lab.",
                "{text}本实验不会为 {pod} 补建 Pod。",
                text=text,
                pod=self._removal.targets[0],
            )
        kind = news.kind if news and news.time_us == time_us else ""
        landed = tuple(
            flight for _, flight in flights if 0 <= time_us - flight.until_us < LANDING_US
        )
        return LiveMoment(time_us, self._reached, routing, self._bars, text, kind, landed)

    def _read_step(self, trace: Trace, step: Step) -> None:
        self._routing = self.reader.read(step)
        self._reached = step.index + 1
        is_news = step.kind not in QUIET_KINDS and step.time_us > 0
        if step.kind == "request":
            self._count_request(step)
            # A failure must not replace the caption that gives its cause.
            is_news = not is_routine(step) and not self._find_news(step.time_us)
        if is_news:
            self._news = News(
                step.time_us, step.kind, self._describe(trace, step), self._routing.acting
            )

    def _find_news(self, time_us: int) -> News | None:
        return self._news if self._news and time_us < self._news.time_us + CAPTION_US else None

    def _describe(self, trace: Trace, step: Step) -> Words:
        pods = {address_of(pod.endpoint): pod.name for pod in self._routing.pods}
        return caption(step, pods, trace)

    def _report_line(self, trace: Trace, line: LineRecord) -> None:
        self._removal = line if line.kind in ("kill", "delete") and not line.is_futile else None
        step = find_own_step(trace, line)
        if step is not None and step.time_us == line.time_us:
            self._news = News(
                line.time_us, step.kind, self._describe(trace, step), self._routing.acting
            )
        else:
            self._news = News(line.time_us, "line", describe_line(trace, line))

    def _count_request(self, step: Step) -> None:
        number = step.time_us // BAR_US
        bars = list(self._bars[-BAR_COUNT:])
        bar = bars.pop() if bars and bars[-1].number == number else Bar(number, 0, 0)
        is_answered = step.detail.outcome == "answered"
        bar = bar._replace(
            answered=bar.answered + is_answered,
            lost=bar.lost + (not is_answered),
            has_refusals=bar.has_refusals or step.detail.outcome not in {"answered", "lost"},
        )
        self._bars = (*bars, bar)

    def _list_recent_pods(self, time_us: int) -> Iterator[PodFacts]:
        routing = self._routing
        for pod in routing.pods:
            is_known = pod.endpoint in routing.listed or pod.endpoint in routing.rules.endpoints
            if is_known or pod.state != "dead":
                self._alive_us[pod.endpoint] = time_us
            if time_us < self._alive_us.get(pod.endpoint, 0) + DEAD_POD_US:
                yield pod

    def _list_flights(self, trace: Trace, period: range) -> Iterator[tuple[Step, Flight]]:
        """Yield the node's connections whose dots move during a period."""
        node = self.reader.node
        first_us = max(period.start - period.start % TICK_US - LANDING_US, 0)
        for tick_us in range(first_us, period.stop + FLIGHT_US + TICK_US, TICK_US):
            steps = trace.between(tick_us, tick_us + TICK_US)
            own = [step for step in steps if step.kind == "request" and step.detail.node == node]
            for step in own[:: 1 + len(own) // (MAX_DOTS_PER_TICK + 1)]:
                # Unlike the step's index, this number keeps a dot's identity after an action.
                number = sum(frame_of(step).counts.values())
                connection = connection_in(step, node, self.reader.objects)._replace(number=number)
                yield step, Flight(connection, step.time_us - FLIGHT_US, step.time_us)

    def _choose_flights(
        self, flights: Sequence[tuple[Step, Flight]], time_us: int
    ) -> Iterator[Flight]:
        in_rules = self._routing.rules.endpoints
        for step, flight in flights:
            endpoint = flight.connection.endpoint
            later_rules = list_routed_endpoints(frame_of(step).nodes[self.reader.node])
            needs_new_rule = endpoint in later_rules and endpoint not in in_rules
            if flight.from_us - TICK_US < time_us < flight.until_us and not needs_new_rule:
                yield flight
