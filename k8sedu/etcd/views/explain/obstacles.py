"""All faults that have stood in the way during a wait, and not only those at its start or its end.

A quorum is often lost to different faults together: one voter is down, and another one has a slow
disk. Neither would have mattered alone, so an explanation names both.
"""

from collections.abc import Collection, Iterator

from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.views.explain.steps import describe_steps
from k8sedu.language import duration, say
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.explain.outages import BEGINNINGS, ENDS, Outage, list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.raft.views.moment import count_voters_among, quorums
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step

TURNS = (*BEGINNINGS, *ENDS, "partition", "heal", "become_leader", "member_change")
"""The kinds of steps after which other faults can be in the way."""
REPLICATION = ("append_entries", "append_entries_reply")
HEARTBEATS = ("heartbeat", "heartbeat_reply")


def list_obstacles(servers: Servers, member: str, period: range) -> list[Outage]:
    """Return what has kept a member from a leader that can commit, at any time of a period."""
    question = servers.question
    turns = [step for step in question.list_steps(*TURNS) if step.time_us in period]
    # One line can crash several members, and only its last step shows the result.
    times_us = dict.fromkeys([period.start, *(step.time_us for step in turns)])
    steps = (min(question.run.at(time_us), question.step) for time_us in times_us)
    return [outage for step in steps for outage in servers.outages.find_before_commit(member, step)]


class QuorumWait:
    """A period in which a leader or a candidate needs answers from a quorum."""

    def __init__(self, servers: Servers, name: str, period: range) -> None:
        self._servers = servers
        self._name = name
        self._period = period
        self._network = Parameters.thaw(servers.question.run.parameters).network
        first = servers.question.run.at(period.start)
        self._groups = list(quorums(frame_of(first)["nodes"][name]))
        self._voters = sorted({voter for voters in self._groups for voter in voters})
        self._outages = {
            voter: servers.outages.find_between(name, voter, period.start, period.stop - 1)
            for voter in self._voters
            if voter != name
        }

    def is_short_without(self, names: Collection[str]) -> bool:
        """Return whether the voters that stay in reach are no quorum without these."""
        present = frozenset(
            voter for voter in self._voters if voter not in names and not self._outages.get(voter)
        )
        return any(
            2 * count_voters_among(present, voters) <= len(voters) for voters in self._groups
        )

    def list_outages(self) -> list[Step]:
        """Return the crashes, pauses and cuts that have kept any voter away."""
        return [step for outages in self._outages.values() for step in list_steps(outages)]

    def explain(self, writers: Collection[str], kinds: Collection[str]) -> list[Entry]:
        """Return the outages, the slow links, and the losses of messages of these kinds, if they
        leave no quorum together with the members that are busy writing.
        """
        losses = self._list_losses(kinds)
        ends = {end for step in losses for end in (step.actor, step.detail["sender"])}
        links = [link for link in self._network.slow_links if self._name in link]
        hindered = ends.union(*links) - {self._name}
        if not self.is_short_without({*writers, *hindered}):
            return []
        return [
            *describe_steps(self._servers, self.list_outages()),
            *(explain_loss(self._servers, losses[0]) if losses else ()),
            *self._describe_links(links[:1]),
        ]

    def _list_losses(self, kinds: Collection[str]) -> list[Step]:
        return [
            step
            for step in self._servers.question.list_steps("message_lost")
            if step.time_us in self._period
            and step.detail["why"] == "lost by the network"
            and step.detail["message_kind"] in kinds
            and self._name in (step.actor, step.detail["sender"])
        ]

    def _describe_links(self, links: Collection[tuple[str, str]]) -> Iterator[Entry]:
        for link in links:
            text = say(
                "In this run, a message from {a} to {b} takes up to {t} (slow_links).",
                "在这次运行中，从 {a} 到 {b} 的消息最多需要 {t}（slow_links）。",
                a=link[0],
                b=link[1],
                t=duration(self._network.delay_us(link)[1]),
            )
            yield Entry(0, text)


def explain_loss(servers: Servers, loss: Step) -> list[Entry]:
    """Return the loss of a message, after the line or the setting that makes the network lossy."""
    question = servers.question
    changes = [
        step for step in question.list_steps("network") if step < loss and "loss" in step.detail
    ]
    share = Parameters.thaw(question.run.parameters).network.loss
    if changes and changes[-1].detail["loss"] not in (0, share):
        return describe_steps(servers, [changes[-1], loss])
    if not share:
        # The loss is decided when a message is sent, and the line may have ended since.
        lines = [step for step in changes if step.detail["loss"]]
        return describe_steps(servers, [*lines[-1:], loss])
    return [describe_lossy_start(share), *describe_steps(servers, [loss])]


def describe_lossy_start(share: float) -> Entry:
    """Return the setting `loss` as a cause."""
    text = say(
        "The run begins with a network that loses {p:g}% of all messages (loss).",
        "运行开始时，网络的丢包率是 {p:g}%（loss）。",
        p=100 * share,
    )
    return Entry(0, text)
