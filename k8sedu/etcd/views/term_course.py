"""All that the picture of terms and revisions shows of a run, and the steps of its animation."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from k8sedu.etcd.views.leadership import UNNAMED, Incident, Leadership, Reign
from k8sedu.etcd.views.term_moments import Entry, Moment, Standing, moments_after
from k8sedu.trace import Trace

TOLD = frozenset({"entry", "caught_up", "waits", "retry", "failed"})
"""The kinds of moments that are steps of the animation, besides faults and elections."""

_TIME, _STEP = attrgetter("time_us"), attrgetter("step")


class Beat(NamedTuple):
    """One step of the animation, with the state after it.

    `kind` is that of a `Moment` or an `Incident`, the cause of a `Reign`, start, window or end.
    """

    time_us: int
    step: int
    kind: str
    actor: str
    moment: Moment
    reign: Reign
    incident: Incident | None = None
    former: Reign | None = None
    """The reign or gap before the step; at the end, the first reign of the animation."""


class Course(NamedTuple):
    """The leaders and the moments of a run. The first moment is the state before the run."""

    leaders: Leadership
    moments: tuple[Moment, ...]

    @classmethod
    def of(cls, trace: Trace) -> Course:
        """Read a run of `etcd.simulate`."""
        size = trace.parameters["size"] + trace.parameters.get("spares", 0)
        members = tuple(Standing(f"n{number + 1}") for number in range(size))
        first = Moment(time_us=-1, members=members)
        return cls(Leadership.of(trace), (first, *moments_after(first, trace)))

    @classmethod
    def recorded(cls, responses: Sequence[tuple[int, int, int]]) -> Course:
        """Read the time, term and revision of a real cluster's responses. They name no members,
        writes or log indexes, and show an election only as a silence before a new term.
        """
        start_us, term, revision = responses[0] if responses else (0, 0, 1)
        moments = [Moment(start_us - 1, entry=Entry(start_us - 1, term, 0, revision))]
        reigns = [Reign(start_us, UNNAMED if term else "", term, "start", elections=1)]
        for step, (time_us, term, revision) in enumerate(responses):
            last, reign = moments[-1], reigns[-1]
            if term > reign.term:
                reigns.append(reign._replace(start_us=last.time_us, leader="", cause="silence"))
                reigns.append(
                    Reign(time_us, UNNAMED, term, "become_leader", "", reign.elections + 1)
                )
            entry = Entry(
                time_us, term, step + 1, revision, revision != last.entry.revision or not step
            )
            fell_us = time_us if revision < last.entry.revision else last.fell_us
            moments.append(Moment(time_us, step, "entry", entry=entry, fell_us=fell_us))
        return cls(Leadership(tuple(reigns), (), max(moments[-1].time_us, 0)), tuple(moments))

    def forked(self, trace: Trace, fork_us: int) -> Course:
        """Return the course of a run that is the same as this one before a time. Only the steps
        from that time on are read.
        """
        fork_us = min(fork_us, self.leaders.end_us)
        kept = self.moments[: bisect_left(self.moments, fork_us, key=_TIME)]
        rest = moments_after(kept[-1], trace.between(fork_us, trace.duration_us + 1))
        return Course(self.leaders.forked(trace, fork_us), kept + tuple(rest))

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the members."""
        return tuple(member.name for member in self.moments[0].members)

    def at(self, time_us: float) -> Moment:
        """Return the last moment up to a time."""
        return self.moments[max(bisect_right(self.moments, time_us, key=_TIME) - 1, 0)]

    def between(self, start_us: int, end_us: int) -> tuple[Moment, ...]:
        """Return the moments of a period, including both ends."""
        first = bisect_left(self.moments, start_us, key=_TIME)
        return self.moments[first : bisect_right(self.moments, end_us, key=_TIME)]

    def beats(self, start_us: int, end_us: int) -> list[Beat]:
        """Return the steps of a period, including both ends."""
        return sorted(self._beats(start_us, end_us), key=_STEP)

    def opening(self, kind: str, time_us: int) -> Beat:
        """Return the step that shows the state just before a time."""
        moment = self.at(time_us - 1)
        return Beat(time_us, moment.step, kind, "", moment, self.leaders.at(time_us - 1))

    def ending(self, start_us: int, end_us: int) -> Beat:
        """Return the step that sums up a period."""
        moment, reigns = self.at(end_us), self.leaders.reigns
        last, first = self.leaders.at(end_us), self.leaders.at(start_us)
        if not first.term and last.term:
            first = reigns[1]
        return Beat(end_us, moment.step, "end", "", moment, last, former=first)

    def _beats(self, start_us: int, end_us: int) -> Iterator[Beat]:
        for incident in self.leaders.between(start_us, end_us):
            beat = self._beat(incident.time_us, incident.step, incident.kind, incident.actor)
            yield beat._replace(incident=incident)
        for reign, _ in self.leaders.spans(start_us, end_us):
            if reign.cause.startswith("become_") and reign.start_us >= start_us:
                actor = reign.leader or reign.former
                yield self._beat(reign.start_us, reign.step, reign.cause, actor)
        for moment in self.between(start_us, end_us):
            if moment.kind in TOLD:
                yield Beat(*moment[:4], moment, self._reign(moment.step))

    def _beat(self, time_us: int, step: int, kind: str, actor: str) -> Beat:
        moment = self.moments[bisect_right(self.moments, step, key=_STEP) - 1]
        return Beat(
            time_us, step, kind, actor, moment, self._reign(step), None, self._reign(step - 1)
        )

    def _reign(self, step: int) -> Reign:
        return self.leaders.reigns[bisect_right(self.leaders.reigns, step, key=_STEP) - 1]
