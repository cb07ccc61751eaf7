"""Causes that lie further back than an election: changed members, lost writes, and settings of one
server.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.language import say
from k8sedu.raft.frames import NodeFrame, frame_of
from k8sedu.raft.views.explain.outages import Outages, list_steps
from k8sedu.raft.views.moment import configuration, is_voter, last_log_index, leader_of
from k8sedu.sim.network import Link
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step

CARRIERS = ("append_entries", "install_snapshot")


class Backgrounds:
    """The earlier faults that still matter at the moment of a question."""

    def __init__(self, question: Question, outages: Outages) -> None:
        self._question = question
        self._outages = outages
        self._frame = frame_of(question.step)

    def list_changes(self, name: str) -> list[Step]:
        """Return the last proposal that names a server."""
        changes = self._outages.changes
        return [
            step for step in changes if name in step.detail["change"].replace(",", " ").split()
        ][-1:]

    def list_forced_restarts(self, name: str, since: Step | None = None) -> list[Step]:
        """Return the last `force_new_cluster` if it has left a server out, or if no leader was
        elected between it and another step.
        """
        forces = self._question.list_steps("force_new_cluster")[-1:]
        for force in forces:
            founder = self._frame["nodes"][force.actor]
            is_left_out = not is_voter(founder, name) and name not in founder["learners"]
            wins = self._question.list_steps("become_leader")
            if is_left_out or not any(force < win < (since or force) for win in wins):
                return forces
        return []

    def explain_stray(self, rounds: Sequence[Step]) -> list[Entry | Step]:
        """Return why the last of these candidates that had lost its vote has asked for votes."""
        explanations = (list(self._explain_stray(candidacy)) for candidacy in reversed(rounds))
        return next(filter(None, explanations), [])

    def _explain_stray(self, candidacy: Step) -> Iterator[Entry | Step]:
        name = candidacy.actor
        changes = [change for change in self.list_changes(name) if change < candidacy]
        if not changes or is_voter(configuration(frame_of(candidacy)), name):
            return
        if f"add {name}" in changes[0].detail["change"].split(", "):
            return  # it is joining, not leaving
        text = say(
            "{n} is no longer a voter, but has not learned that: it still asks for votes.",
            "{n} 已不再是投票成员，但它自己不知道，仍在请求投票。",
            n=name,
        )
        yield Entry(candidacy.time_us - 1, text)
        yield changes[0]
        change_us = changes[0].time_us
        yield from list_steps(
            self._outages.find_at([name, (changes[0].actor, name)], change_us, candidacy.time_us)
        )

    def list_refusal_causes(self, rounds: Sequence[Step]) -> Iterator[Step]:
        """Yield the lost writes and the priorities for which these candidates were refused."""
        candidates = {step.actor for step in rounds}
        for refusal in self._question.list_steps("refuse_vote"):
            candidate = refusal.detail["to"]
            if candidate not in candidates or refusal < rounds[0]:
                continue
            if refusal.detail["why"] == "log is behind":
                yield from self.list_lost_writes(candidate, refusal)
            elif refusal.detail["why"] == "lower priority":
                lines = [
                    step for step in self._question.list_steps("set_priority") if step < refusal
                ]
                last_lines = {line.actor: line for line in lines}
                yield from filter(None, map(last_lines.get, (refusal.actor, candidate)))

    def list_lost_writes(self, name: str, until: Step) -> list[Step]:
        """Return a server's last loss of writes and its fault, unless its log has grown since."""
        losses = self._question.list_steps("writes_lost")
        loss = max((step for step in losses if step.actor == name and step <= until), default=None)
        last_index = last_log_index(frame_of(until)["nodes"][name])
        if loss is None or last_index > loss.detail["last_index"]:
            return []
        faults = self._question.list_steps("unsafe_disk")
        return [loss, *[step for step in faults if step.actor == name and step < loss][-1:]]

    def list_long_timeouts(self) -> Iterator[Step]:
        """Yield the lines because of which a running voter's timer is overdue, without a leader."""
        if leader_of(self._frame):
            return
        lines = {step.actor: step for step in self._question.list_steps("set_timeout")}
        for name, line in lines.items():
            node = self._frame["nodes"][name]
            parameters: Any = self._question.run.parameters
            usual_us = parameters["config"]["election_ticks_max"] * parameters["tick_us"]
            if node["timer_due_us"] is not None and node["timer_total_us"] > usual_us:
                yield line

    def list_lag_causes(self, node: NodeFrame) -> Iterator[Step]:
        """Yield why a running server lacks entries that the leader has committed."""
        leader = leader_of(self._frame)
        name = node["id"]
        if leader is None or last_log_index(node) >= leader["commit_index"]:
            return
        yield from self.list_lost_writes(name, self._question.step)
        losses = self._question.list_steps("message_lost", "message_dropped")
        drops = [
            step
            for step in losses
            if (step.actor, step.detail.get("why")) == (name, "dropped on purpose")
            and step.detail.get("message_kind") in CARRIERS
            and last_log_index(frame_of(step)["nodes"][name]) == last_log_index(node)
        ]
        yield from drops[-1:]
        places: list[str | Link] = [name, (leader["id"], name)]
        for outage in self._outages.find_at(places, 0, self._question.time_us):
            if last_log_index(frame_of(outage.start)["nodes"][name]) == last_log_index(node):
                yield outage.start
