"""The crashes, pauses and cuts that keep one node from hearing another, each with its steps."""

import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.moment import (
    Past,
    count_voters_among,
    leader_of,
    quorums,
    reachable,
    reaches_quorum,
)
from k8sedu.sim.network import Link
from k8sedu.stage.explanation import Question
from k8sedu.trace import Step

BEGINNINGS = ("crash", "pause", "client_crash", "client_pause")
ENDS = ("restart", "resume", "client_restart", "client_resume")


@dataclass
class Outage:
    """A time in which a node does not run, or a link is cut."""

    start: Step
    end: Step | None = None

    @property
    def end_us(self) -> float:
        """When it ends; infinite if it lasts."""
        return self.end.time_us if self.end else math.inf


class Outages:
    """All outages up to the moment of a question."""

    def __init__(self, question: Question, past: Past) -> None:
        self._wins = question.list_steps("become_leader")
        self._past = past
        self._start = question.run[0]
        refusals = {step.index - 1 for step in question.list_steps("refuse_change")}
        proposals = question.list_steps("propose_change")
        self.changes = [step for step in proposals if step.index not in refusals]
        """The membership changes that a leader has accepted."""
        self._by_place: dict[str | Link, list[Outage]] = {}
        for step in question.list_steps(*BEGINNINGS, *ENDS):
            self._end_outage(step.actor, step)
            if step.kind in BEGINNINGS:
                self._by_place.setdefault(step.actor, []).append(Outage(step))
        old_links: set[Link] = set()
        for step in question.list_steps("partition", "heal"):
            links = set(frame_of(step)["blocked"])
            for link in sorted(old_links - links):
                self._end_outage(link, step)
            for link in sorted(links - old_links):
                self._by_place.setdefault(link, []).append(Outage(step))
            old_links = links

    def find_at(self, places: Iterable[str | Link], start_us: int, end_us: int) -> list[Outage]:
        """Return the outages of these nodes and links that touch a period."""
        return [
            outage
            for place in places
            for outage in self._by_place.get(place, ())
            if outage.start.time_us <= end_us and outage.end_us > start_us
        ]

    def find_between(self, node: str, peer: str, start_us: int, end_us: int) -> list[Outage]:
        """Return what keeps two nodes from exchanging messages in a period."""
        return self.find_at([node, peer, (node, peer), (peer, node)], start_us, end_us)

    def find_before_quorum(self, server: str, step: Step) -> list[Outage]:
        """Return what keeps a server from a quorum at a step; nothing if it reaches one."""
        frame = frame_of(step)
        if reaches_quorum(frame, server, self._past):
            return []
        voters = (voter for voters in quorums(frame["nodes"][server]) for voter in voters)
        now_us = step.time_us
        return [
            outage
            for voter in voters
            for outage in self.find_between(server, voter, now_us, now_us)
        ]

    def is_quorum(self, server: str, step: Step, names: frozenset[str]) -> bool:
        """Return whether these servers are enough for a server at a step."""
        return all(
            count_voters_among(names, voters) >= self._past.quorum(len(voters))
            for voters in quorums(frame_of(step)["nodes"][server])
        )

    def list_fatal_changes(self, server: str, step: Step) -> list[Step]:
        """Return the last membership change, if the server reaches no quorum at a step, but would
        with the voters of the start.
        """
        names = reachable(frame_of(step), server)
        if self.is_quorum(server, step, names) or not self.is_quorum(server, self._start, names):
            return []
        return [change for change in self.changes if change < step and change.detail["change"]][-1:]

    def find_before_commit(self, server: str, step: Step) -> list[Outage]:
        """Return what keeps a server from a leader that can commit, at a step."""
        now_us = step.time_us
        if own_outages := self.find_at([server], now_us, now_us):
            return own_outages
        if leader := leader_of(frame_of(step)):
            outages = self.find_between(server, leader["id"], now_us, now_us)
            return outages or self.find_before_quorum(leader["id"], step)
        last_leaders = [win.actor for win in self._wins if win.index <= step.index][-1:]
        return self.find_before_quorum(server, step) or self.find_at(last_leaders, now_us, now_us)

    def _end_outage(self, place: str | Link, step: Step) -> None:
        outages = self._by_place.get(place)
        if outages and outages[-1].end is None:
            outages[-1].end = step


def list_steps(outages: Iterable[Outage], *, until: Step | None = None) -> Iterator[Step]:
    """Yield the steps that begin these outages, and those that end them up to a step."""
    for outage in outages:
        yield outage.start
        if until and outage.end and outage.end.index <= until.index:
            yield outage.end
