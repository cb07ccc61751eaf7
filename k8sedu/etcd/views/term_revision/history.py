"""All that the picture of terms and revisions shows of a run, and the steps of its animation.

A `Moment` is the state after a step of the trace, and a `Beat` is a step of the animation. An
`Incident` is a fault or its repair. A `Reign` is the period of one leader, or a gap without one.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import NamedTuple

from k8sedu.etcd.views.key_labels import key_of, label_keys
from k8sedu.etcd.views.leadership import KINDS, UNNAMED, Incident, Leadership, Reign
from k8sedu.etcd.views.script_results import Result
from k8sedu.etcd.views.term_revision.moments import (
    STATUS,
    Entry,
    MemberProgress,
    Moment,
    Write,
    moments_after,
)
from k8sedu.language import Words
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.trace import Trace

NARRATED_KINDS = frozenset({"caught_up", "waits", "retry", "failed", "campaign", "new_attempt"})
"""The kinds of moments that are steps of the animation, besides entries, faults and elections."""
NETWORK = {
    "partition": ("is cut off", "are cut off", "被隔离"),
    "heal": ("is reconnected", "are reconnected", "恢复连接"),
}
"""Kind of incident → what it does to one member, to several, and in Chinese."""
SETTLE_US = 50_000
"""How long the step of an entry waits for the followers to apply it, too."""

MAX_NAMED_MEMBERS = 4

_TIME = attrgetter("time_us")
_STEP = attrgetter("step")


class Beat(NamedTuple):
    """One step of the animation, with the state after it.

    `kind` is that of a `Moment` or an `Incident`, the cause of a `Reign`, "start", "window" (a new
    window opens), "end", or "line" (a line of the script that has no other step).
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
    entries: tuple[Moment, ...] = ()
    """The entries of this step. Those of one instant share a step, as they share a place."""
    labels: Labels = NO_LABELS
    result: Result | None = None
    """The line of the script that this step answers."""
    scripted: tuple[Write, ...] = ()
    """At the end, the ended writes of the script. Those of background clients are only details."""

    @property
    def term(self) -> int:
        """The leader's term. Without a leader, it climbs with each election."""
        if not self.reign.is_gap:
            return self.reign.term
        return max(self.reign.term, self.moment.futile_term, self.moment.highest_term)

    @property
    def is_change(self) -> bool:
        """Whether the step makes a revision."""
        return any(moment.entry.is_change for moment in self.entries)


class TermHistory(NamedTuple):
    """The leaders and the moments of a run. The first moment is the state before the run."""

    leaders: Leadership
    moments: tuple[Moment, ...]
    labels: Labels = NO_LABELS
    """The labels of the keys that are written."""
    results: tuple[Result, ...] = ()
    """The lines of the script, each with its outcome."""

    @classmethod
    def of(cls, trace: Trace) -> TermHistory:
        """Read a run of `etcd.simulate`."""
        size = trace.parameters["size"] + trace.parameters.get("spares", 0)
        members = tuple(MemberProgress(f"n{number + 1}") for number in range(size))
        first = Moment(time_us=-1, members=members)
        moments = (first, *moments_after(first, trace))
        return cls(Leadership.of(trace), moments, label_keys(_find_keys(moments)))

    @classmethod
    def recorded(cls, responses: Sequence[tuple[int, int, int]]) -> TermHistory:
        """Read the time, term and revision of a real cluster's responses. They name no members,
        writes or log indexes, and show an election only as a silence before a new term.
        """
        start_us, term, revision = responses[0] if responses else (0, 0, 1)
        first_entry = Entry(start_us - 1, term, number=0, revision=revision)
        moments = [Moment(start_us - 1, entry=first_entry)]
        reigns = [Reign(start_us, UNNAMED if term else "", term, "start", elections=1)]
        for step, (time_us, term, revision) in enumerate(responses):
            last = moments[-1]
            reign = reigns[-1]
            if term > reign.term:
                reigns.append(reign._replace(start_us=last.time_us, leader="", cause="silence"))
                reigns.append(
                    Reign(
                        start_us=time_us,
                        leader=UNNAMED,
                        term=term,
                        cause="become_leader",
                        former="",
                        elections=reign.elections + 1,
                    )
                )
            entry = Entry(
                time_us,
                term,
                number=step + 1,
                revision=revision,
                is_change=revision != last.entry.revision or not step,
            )
            fell_us = time_us if revision < last.entry.revision else last.fell_us
            moments.append(Moment(time_us, step, "entry", entry=entry, fell_us=fell_us))
        return cls(Leadership(tuple(reigns), (), max(moments[-1].time_us, 0)), tuple(moments))

    def forked(self, trace: Trace, fork_us: int) -> TermHistory:
        """Return the history of a run that is the same as this one before a time. Only the steps
        from that time on are read.
        """
        fork_us = min(fork_us, self.leaders.end_us)
        shared_moments = self.moments[: bisect_left(self.moments, fork_us, key=_TIME)]
        moments = (
            *shared_moments,
            *moments_after(shared_moments[-1], trace.between(fork_us, trace.duration_us + 1)),
        )
        return TermHistory(
            self.leaders.forked(trace, fork_us), moments, label_keys(_find_keys(moments))
        )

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

    def incidents(self, start_us: int, end_us: int) -> Iterator[Incident]:
        """Yield the faults of a period. Changes to the network at one instant become one incident
        for each member that they cut off or reconnect, if there is any.
        """
        for time_us, simultaneous in groupby(self.leaders.between(start_us, end_us), key=_TIME):
            faults = list(simultaneous)
            # Forcing a new cluster includes a crash and a restart, which are not shown separately.
            forced_members = {fault.actor for fault in faults if fault.kind == "force_new_cluster"}
            faults = [
                fault
                for fault in faults
                if fault.actor not in forced_members or fault.kind not in ("crash", "restart")
            ]
            network_faults = [fault for fault in faults if fault.kind in NETWORK]
            pairs = zip(self.at(time_us - 1).members, self.at(time_us).members, strict=True)
            changed_members = [now for before, now in pairs if now.is_cut != before.is_cut]
            yield from (
                fault for fault in faults if fault.kind not in NETWORK or not changed_members
            )
            # Reconnected members come first.
            for member in sorted(changed_members, key=attrgetter("is_cut")):
                kind = "partition" if member.is_cut else "heal"
                yield _restate_for_members(network_faults[-1], kind, [member.name])

    def list_faults(self, start_us: int, end_us: int) -> list[Incident]:
        """Return the `incidents` of a period, and also the blocked links that cut a member off."""
        blocks = (
            fault for fault in self.leaders.between(start_us, end_us) if fault.verb == "block"
        )
        return list(dict.fromkeys((*self.incidents(start_us, end_us), *blocks)))

    def beats(self, start_us: int, end_us: int) -> list[Beat]:
        """Return the steps of a period, including both ends."""
        # An entry of a new term can make writes fail in the same step, so failures come last.
        beats = sorted(
            self._collect_beats(start_us, end_us),
            key=lambda beat: (beat.step, beat.kind == "failed"),
        )
        beats = self._add_results(beats, start_us, end_us)
        # A step may be delayed only until just before the next one.
        limits = [*(beat.time_us - 1 for beat in beats[1:]), end_us]
        return list(map(self._delay_for_followers, beats, limits, strict=False))

    def opening(self, kind: str, time_us: int) -> Beat:
        """Return the step that shows the state just before a time."""
        moment = self.at(time_us - 1)
        return Beat(
            time_us, moment.step, kind, actor="", moment=moment, reign=self.leaders.at(time_us - 1)
        )

    def ending(self, start_us: int, end_us: int) -> Beat:
        """Return the step that sums up a period."""
        moment = self.at(end_us)
        reigns = self.leaders.reigns
        last = self.leaders.at(end_us)
        first = self.leaders.at(start_us)
        if not first.term and last.term:
            # The period begins before the first election, so start from the first leader.
            first = reigns[1]
        script_steps = {step for result in self.results for step in result.steps}
        scripted = tuple(
            write for write in moment.ended if not write.client or write.step in script_steps
        )
        return Beat(
            time_us=end_us,
            step=moment.step,
            kind="end",
            actor="",
            moment=moment,
            reign=last,
            former=first,
            labels=self.labels,
            scripted=scripted,
        )

    def _collect_beats(self, start_us: int, end_us: int) -> Iterator[Beat]:
        for _, group in groupby(self.incidents(start_us, end_us), key=attrgetter("step", "kind")):
            incident, *others = group
            # A partition that affects several members is still a single step.
            if others:
                names = [fault.actor for fault in (incident, *others)]
                incident = _restate_for_members(incident, incident.kind, names)
            beat = self._make_beat(incident.time_us, incident.step, incident.kind, incident.actor)
            yield self._settle_instant(beat)._replace(incident=incident)
        for reign, _ in self.leaders.spans(start_us, end_us):
            if reign.cause.startswith("become_") and reign.start_us >= start_us:
                actor = reign.leader or reign.former
                yield self._make_beat(reign.start_us, reign.step, reign.cause, actor)
        moments = self.between(start_us, end_us)
        for moment in moments:
            if moment.kind in NARRATED_KINDS:
                yield self._make_moment_beat(moment)
        entry_moments = (moment for moment in moments if moment.kind == "entry")
        for _, batch in groupby(entry_moments, key=_TIME):
            entries = tuple(batch)
            yield self._make_moment_beat(entries[-1], entries)

    def _settle_instant(self, beat: Beat) -> Beat:
        """Give a fault the members' states after the other faults of its kind at that instant. The
        state between the steps of `crash n1 n2` lasts no time.
        """
        moment = beat.moment
        later = self.between(beat.time_us, beat.time_us) if beat.kind in STATUS else ()
        for other in later:
            if other.step <= beat.step or other.kind not in (*STATUS, *NETWORK):
                continue
            if other.kind != beat.kind:
                break
            members = tuple(
                own if own.name == beat.actor else member
                for own, member in zip(moment.members, other.members, strict=True)
            )
            moment = moment._replace(members=members, quorum=other.quorum)
        return beat._replace(moment=moment)

    def _make_moment_beat(self, moment: Moment, entries: tuple[Moment, ...] = ()) -> Beat:
        reign = self._find_reign(moment.step)
        return Beat(
            moment.time_us,
            moment.step,
            moment.kind,
            moment.actor,
            moment=moment,
            reign=reign,
            entries=entries,
        )

    def _add_results(self, beats: Sequence[Beat], start_us: int, end_us: int) -> list[Beat]:
        """Give each line of the script to the step that ends its write, or to a new one."""
        result_by_step = {result.steps[0]: result for result in self.results if result.steps}
        merged_beats = []
        for beat in beats:
            failures = (beat.moment,) if beat.kind == "failed" else ()
            write_steps = _find_ended_writes(beat.entries or failures)
            result = next(
                (result_by_step[step] for step in write_steps if step in result_by_step), None
            )
            merged_beats.append(beat._replace(labels=self.labels, result=result))
        results = [result for result in self.results if start_us <= result.time_us <= end_us]
        ended_writes = set(_find_ended_writes(self.moments)) if results else set()
        for result in results:
            if ended_writes.isdisjoint(result.steps):
                # `opening` shows the state before its time, and this instant must be included.
                state = self.opening("line", result.time_us + 1)
                merged_beats.append(state._replace(time_us=result.time_us, result=result))
        return sorted(merged_beats, key=_TIME)

    def _delay_for_followers(self, beat: Beat, limit_us: int) -> Beat:
        """Move an entry's step to when the followers have it, which is a few milliseconds later."""
        if beat.kind != "entry":
            return beat
        for later_moment in self.between(beat.time_us, min(beat.time_us + SETTLE_US, limit_us)):
            if later_moment.step > beat.step and later_moment.members != beat.moment.members:
                moment = beat.moment._replace(members=later_moment.members)
                beat = beat._replace(time_us=later_moment.time_us, moment=moment)
        return beat

    def _make_beat(self, time_us: int, step: int, kind: str, actor: str) -> Beat:
        moment = self.moments[bisect_right(self.moments, step, key=_STEP) - 1]
        return Beat(
            time_us,
            step,
            kind,
            actor,
            moment,
            reign=self._find_reign(step),
            incident=None,
            former=self._find_reign(step - 1),
        )

    def _find_reign(self, step: int) -> Reign:
        return self.leaders.reigns[bisect_right(self.leaders.reigns, step, key=_STEP) - 1]


def _find_keys(moments: Sequence[Moment]) -> frozenset[str]:
    commands = {moment.write.command for moment in moments if moment.write}
    return frozenset(map(key_of, commands)) - {""}


def _find_ended_writes(moments: Sequence[Moment]) -> list[int]:
    """Return the steps that sent the writes which these moments apply or give up."""
    return [
        moment.write.step
        for moment in moments
        if moment.write and moment.kind in ("entry", "failed")
    ]


def _restate_for_members(incident: Incident, kind: str, names: Sequence[str]) -> Incident:
    """Restate a change to the network as its effect on some members."""
    singular, plural, zh = NETWORK[kind]
    subject = Words(", ".join(names), "、".join(names))
    if len(names) > MAX_NAMED_MEMBERS:
        subject = Words(f"{len(names)} members", f"{len(names)} 个成员")
    en = plural if len(names) > 1 else singular
    # Chinese has a space after a Latin name, but not after a Chinese word.
    text = Words(f"{subject.en} {en}", f"{subject.zh} {zh}".replace("员 ", "员"))
    actor = "" if len(names) > 1 else names[0]
    return incident._replace(
        kind=kind, actor=actor, text=text, icon=KINDS[kind].icon or "bolt", verb=kind
    )
