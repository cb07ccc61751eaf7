"""Who leads an etcd cluster at which time, the gaps without a leader, and the faults of the run.

The leader is the winner of the latest term, until it crashes, is paused or steps down. A leader
that is cut off does not know it at first, so it still counts until it steps down or is replaced.

Left out: an old leader that has not heard of its successor yet. It cannot commit anything.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from operator import attrgetter
from typing import NamedTuple

from k8sedu.etcd.faults import FAULTS_BY_STEP
from k8sedu.language import Words
from k8sedu.raft.views.words import term_role
from k8sedu.sim.network_faults import name_network_fault
from k8sedu.trace import Step, Trace

KINDS = FAULTS_BY_STEP
REPAIRS = frozenset({"restart", "resume", "heal", "client_restart", "client_resume"})
ENDINGS = frozenset({"crash", "pause", "become_follower"})
"""The kinds of steps with which a leader stops leading."""

UNNAMED = "?"
"""The leader of a term that is only known from the responses of a real cluster."""

_BY_START = attrgetter("start_us")
_BY_TIME = attrgetter("time_us")


class Reign(NamedTuple):
    """A period with one leader, or a gap. It lasts until the next one begins."""

    start_us: int
    leader: str
    """The leader's name; empty in a gap."""
    term: int
    """The leader's term; in a gap, that of the last leader."""
    cause: str
    """The kind of step that began it: start, become_leader, resume, or one of `ENDINGS`. Between
    the responses of two terms of a real cluster, it is silence.
    """
    former: str = ""
    """The last leader before it."""
    elections: int = 0
    """The number of elections that have been won up to its start."""
    step: int = -1
    """The index of the step that began it."""
    leaderless_us: int = 0
    """In a gap, how long there had already been no leader, as when a paused leader crashes."""

    @property
    def is_gap(self) -> bool:
        """Whether there is no leader."""
        return not self.leader

    @property
    def role(self) -> str:
        """Its color, which is that of its term in every picture."""
        return "vermillion" if self.is_gap else term_role(self.term)


class Incident(NamedTuple):
    """A fault that took effect, or its repair."""

    time_us: int
    step: int
    """The index of its step in the trace."""
    kind: str
    """The kind of its step, such as crash, partition or client_pause."""
    actor: str
    text: Words
    icon: str
    verb: str = ""
    """The word for it in a script, such as crash, block or loss."""
    group_count: int = 0
    """The number of groups that a partition names."""

    @property
    def id(self) -> str:
        """The id of its mark on a time axis."""
        return f"fault/{self.time_us}/{self.step}"

    @property
    def is_repair(self) -> bool:
        """Whether it ends a fault."""
        return self.kind in REPAIRS


class Leadership(NamedTuple):
    """The reigns and incidents of a run, in order of time.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate(faults=["at 0 timeout n1", "at 500 crash n1"], duration_ms=4_000)
    >>> leaders = Leadership.of(run)
    >>> [reign.cause for reign in leaders.reigns], leaders.at(400_000).leader
    (['start', 'become_leader', 'crash', 'become_leader'], 'n1')
    """

    reigns: tuple[Reign, ...] = (Reign(0, "", 0, "start"),)
    incidents: tuple[Incident, ...] = ()
    end_us: int = 0

    @classmethod
    def of(cls, trace: Trace) -> Leadership:
        """Read a whole run. It needs no frames."""
        return cls()._extend_with_steps(trace, trace)

    def forked(self, trace: Trace, fork_us: int) -> Leadership:
        """Return the leadership of a run that is the same as this one before a time. Only the steps
        from that time on are read.
        """
        fork_us = min(fork_us, self.end_us)
        common_past = Leadership(
            self.reigns[: max(bisect_left(self.reigns, fork_us, key=_BY_START), 1)],
            self.incidents[: bisect_left(self.incidents, fork_us, key=_BY_TIME)],
        )
        return common_past._extend_with_steps(trace, trace.between(fork_us, trace.duration_us + 1))

    def at(self, time_us: float) -> Reign:
        """Return the reign or the gap at a time."""
        return self.reigns[self._find_reign_index(time_us)]

    def spans(self, start_us: int, end_us: int) -> list[tuple[Reign, int]]:
        """Return the reigns and gaps that touch a period, each with the time at which it ends."""
        first = self._find_reign_index(start_us - 1)
        # Take one reign more, because its start is the end of the last one.
        reigns = self.reigns[first : self._find_reign_index(end_us) + 2]
        ends = [*(reign.start_us for reign in reigns[1:]), self.end_us]
        spans = zip(reigns, ends, strict=True)
        return [(reign, until_us) for reign, until_us in spans if reign.start_us <= end_us]

    def between(self, start_us: int, end_us: int) -> tuple[Incident, ...]:
        """Return the incidents of a period, including both ends."""
        first = bisect_left(self.incidents, start_us, key=_BY_TIME)
        return self.incidents[first : bisect_right(self.incidents, end_us, key=_BY_TIME)]

    def role_of(self, term: int) -> str:
        """Return the color of a term's leader, or gray if the term has none."""
        index = bisect_left(self.reigns, term, key=attrgetter("term"))
        is_known = index < len(self.reigns) and self.reigns[index].term == term
        return self.reigns[index].role if is_known else "grey"

    def _find_reign_index(self, time_us: float) -> int:
        return max(bisect_right(self.reigns, time_us, key=_BY_START) - 1, 0)

    def _extend_with_steps(self, trace: Trace, steps: Iterable[Step]) -> Leadership:
        reigns = list(self.reigns)
        incidents = list(self.incidents)
        for step in steps:
            if step.kind in KINDS and not trace.script.is_futile(step.index):
                incidents.append(read_incident(step))
            if step.kind in _LEADER_CHANGES and (reign := _find_next_reign(reigns[-1], step)):
                reigns.append(reign)
        return Leadership(tuple(reigns), tuple(incidents), trace.duration_us)


_LEADER_CHANGES = ENDINGS | {"become_leader", "resume"}


def _find_next_reign(current: Reign, step: Step) -> Reign | None:
    """Return the reign or gap that a step begins, if any."""
    last_leader = current.leader or current.former
    following = current._replace(
        start_us=step.time_us, cause=step.kind, former=last_leader, step=step.index, leaderless_us=0
    )
    if step.kind == "become_leader":
        elected = following._replace(
            leader=step.actor, term=step.detail["term"], elections=current.elections + 1
        )
        # A late winner of an older term does not replace the newer leader.
        return elected if elected.term >= current.term else None
    if step.actor != last_leader:
        return None
    is_paused = current.cause == "pause"
    if step.kind == "resume":
        return following._replace(leader=last_leader) if is_paused else None
    # The step is one of `ENDINGS`. It begins a new gap even during a pause, after which the old
    # leader can no longer return by resuming.
    if is_paused:
        return following._replace(leaderless_us=step.time_us - current.start_us)
    return following._replace(leader="") if current.leader else None


def read_incident(step: Step) -> Incident:
    """Return the fault that a step records. Its kind must be in `KINDS`."""
    kind = KINDS[step.kind]
    text = name_network_fault(step) or Words(
        *(template.format(n=step.actor) for template in kind.caption)
    )
    verb = kind.name
    if step.kind == "network":
        # The keys of the detail are the settings that have changed, such as loss.
        verb = ", ".join(step.detail)
    elif step.kind == "partition" and "sender" in step.detail:
        # A partition with a sender cuts only one direction of a link.
        verb = "block"
    icon = kind.icon or "bolt"
    return Incident(
        step.time_us,
        step=step.index,
        kind=step.kind,
        actor=step.actor,
        text=text,
        icon=icon,
        verb=verb,
        group_count=len(step.detail.get("groups", ())),
    )
