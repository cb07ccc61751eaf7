"""The writes to a WAL that have held up an election or a request."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from k8sedu.etcd.member_decisions import WriteRecord
from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.run_frames import cluster_frame_of, get_decisions
from k8sedu.etcd.views.explain.obstacles import HEARTBEATS, REPLICATION, QuorumWait
from k8sedu.etcd.views.member.record_captions import describe_write
from k8sedu.language import Words, duration, say, sentences
from k8sedu.raft.frames import frame_of
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.raft.views.moment import reaches_quorum
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Step

MAX_WRITES = 2
MIN_SHARE = 0.25
"""A write is a cause of a wait if it lasts for this share of it, or half an election timeout."""
NO_REPLIES = Words(
    "A member answers no Raft message until its write is on disk.",
    "写入落盘之前，成员不回复任何 Raft 消息。",
)


class DiskWrite(NamedTuple):
    """A write of one member."""

    member: str
    record: WriteRecord
    end_us: int
    """When it is on disk, or when the member has crashed."""

    def measure_overlap_us(self, start_us: int, end_us: int) -> int:
        """Return how much of a period it takes up."""
        return min(self.end_us, end_us) - max(self.record["start_us"], start_us)


class Disks:
    """The writes that take time, up to the moment of a question."""

    def __init__(self, servers: Servers) -> None:
        self._servers = servers
        question = servers.question
        parameters = Parameters.thaw(question.run.parameters)
        self._min_election_us = parameters.config.election_ticks_min * parameters.tick_us
        self._max_election_us = parameters.config.election_ticks_max * parameters.tick_us
        self._writes: dict[tuple[str, int], DiskWrite] = {}
        for step in question.list_steps("disk_written", "crash"):
            self._add_write(step.actor, step, end_us=step.time_us)
        for name in servers.frame["nodes"]:
            self._add_write(name, question.step, end_us=question.time_us)

    def explain_current_write(self, name: str, *, min_us: int = 0) -> list[Entry]:
        """Return the write in which a member is now, if it takes at least this long."""
        if not self._servers.frame["nodes"][name]["disk_busy_until_us"]:
            return []
        writes = [write for write in self._writes.values() if write.member == name]
        slow_writes = [
            write
            for write in writes[-1:]
            if write.record["end_us"] - write.record["start_us"] >= min_us
        ]
        return self._describe_writes(slow_writes, NO_REPLIES)

    def explain_wait(
        self, needed: Collection[str], leader: str, period: range, kinds: Collection[str]
    ) -> list[Entry]:
        """Return the writes that have held up a request: those of the members that it needs, and
        those of others if the leader has no quorum without them. Then return the other faults
        that have cost that quorum; `kinds` are those of the messages that the leader needs.
        """
        writes = self._list_long_writes(period)
        wait = QuorumWait(self._servers, leader, period)
        writers = {write.member for write in writes}
        # Without its own disk, a leader waits whatever happens to the others.
        others = wait.explain(writers - {leader}, kinds)
        if not (others or wait.is_short_without(writers)):
            writes = [write for write in writes if write.member in needed]
        return [*self._describe_writes(writes, NO_REPLIES), *others]

    def explain_own_wait(self, name: str, period: range) -> list[Entry]:
        """Return the write of one member that has held up a request."""
        writes = [write for write in self._list_long_writes(period) if write.member == name]
        return self._describe_writes(writes, NO_REPLIES)

    def explain_step_down(self, leader: str, time_us: int) -> list[Entry]:
        """Return all faults in the last election timeout before a leader has lost its office."""
        period = range(max(time_us - self._min_election_us, 0), time_us + 1)
        return self.explain_wait([leader], leader, period, (*REPLICATION, *HEARTBEATS))

    def explain_silent_leader(self, candidacy: Step) -> list[Entry]:
        """Return the write of a leader that has lasted until another member's timer ran out."""
        now_us = candidacy.time_us
        writes = [
            write
            for write in self._writes.values()
            if write.record["is_leader"]
            and write.end_us >= now_us
            and 2 * write.measure_overlap_us(0, now_us) >= self._min_election_us
        ]
        rule = say(
            "A leader sends no heartbeats while it writes, and an election timeout is {a} to {b}.",
            "领导者在写盘期间不发送心跳，而选举超时是 {a}到 {b}。",
            a=duration(self._min_election_us),
            b=duration(self._max_election_us),
        )
        return self._describe_writes(writes, rule)

    def explain_missing_replies(self, step: Step, *, is_candidacy: bool) -> list[Entry]:
        """Return the writes because of which a candidate, or a leader that steps down, has not
        heard from a quorum within an election timeout.
        """
        start_us = step.time_us if is_candidacy else step.time_us - self._max_election_us
        end_us = start_us + self._max_election_us
        # An election needs two writes in a row: the candidate's term, and then a vote.
        writes = [
            write
            for write in self._writes.values()
            if 2 * write.measure_overlap_us(start_us, end_us) >= self._min_election_us
        ]
        period = range(max(start_us, 0), min(end_us, self._servers.question.time_us) + 1)
        wait = QuorumWait(self._servers, step.actor, period)
        # If outages alone leave no quorum, a faster disk would not have helped.
        if not reaches_quorum(frame_of(step), step.actor):
            return []
        if not wait.is_short_without({write.member for write in writes}):
            return []
        rule = say(
            "A vote or an acknowledgment waits for this write, and an election timeout is {a} to"
            " {b}.",
            "投票和确认都要等这次写入完成，而选举超时是 {a}到 {b}。",
            a=duration(self._min_election_us),
            b=duration(self._max_election_us),
        )
        return self._describe_writes(writes, rule)

    def _list_long_writes(self, period: range) -> list[DiskWrite]:
        min_us = min(MIN_SHARE * len(period), self._min_election_us / 2)
        return [
            write
            for write in self._writes.values()
            if write.measure_overlap_us(period.start, period.stop) >= min_us
        ]

    def _add_write(self, name: str, step: Step, *, end_us: int) -> None:
        record = get_decisions(cluster_frame_of(step)["nodes"][name]).get("write")
        if record is not None:
            write = DiskWrite(name, record, min(record["end_us"], end_us))
            self._writes.setdefault((name, record["start_us"]), write)

    def _describe_writes(self, writes: Iterable[DiskWrite], rule: Words) -> list[Entry]:
        """Return the first write of a few members, with the lines that have slowed their disks."""
        firsts: dict[str, WriteRecord] = {}
        for write in sorted(writes, key=lambda write: write.record["start_us"]):
            firsts.setdefault(write.member, write.record)
        entries: list[Entry] = []
        for name, record in list(firsts.items())[:MAX_WRITES]:
            text = describe_write(name, record)
            entries.append(Entry(record["start_us"], text if entries else sentences(text, rule)))
            if record["fault"] is not None:
                entries += self._describe_fault(record["fault"])
        return entries

    def _describe_fault(self, index: int) -> list[Entry]:
        """A line that repeats an earlier one has no effect, so the earlier one is the cause."""
        fault = self._servers.question.run[index]
        steps = self._servers.question.list_steps("slow_disk")
        earlier = [step for step in steps if step.actor == fault.actor and step.index <= index]
        return self._servers.describe_steps(earlier[-1:])
