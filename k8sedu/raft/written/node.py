"""A server that calls a student's functions to answer requests; the model does the rest of Raft.

The model keeps timers, counts votes, leads and commits. When a message has a newer term, the server
enters it before the function is called ("Rules for Servers" in Figure 2). As in the paper, and
unlike etcd, a heartbeat is an AppendEntries without entries, so it is the student's function that
answers it.
"""

from typing import Any

from k8sedu.raft.algorithm.log import Log
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.node import Node
from k8sedu.raft.algorithm.ready import Ready
from k8sedu.raft.algorithm.storage import Storage
from k8sedu.raft.drivers.host import Answer, Host
from k8sedu.raft.written import figure_2
from k8sedu.raft.written.calling import Functions
from k8sedu.raft.written.failed_call import FailedCall
from k8sedu.raft.written.server import (
    AppendRequest,
    Decision,
    State,
    count_common_entries,
    request_of,
)


class Review:
    """A review of the answers in one run: the review counts wrong answers, and can correct one of
    them.
    """

    def __init__(self, corrected: int | None = None) -> None:
        self.corrected = corrected
        """The number of a wrong answer to replace with the correct one, to see what follows."""
        self.count = 0
        self.calls: list[FailedCall] = []
        """The calls with a wrong answer, in their order."""

    def review_decision(
        self, state: State, request: Any, decision: Decision
    ) -> tuple[Decision, Any]:
        """Return the answer to use, and the mistake in it, if any."""
        mistake = figure_2.mistake(state, request, decision)
        if mistake is None:
            return decision, None
        self.count += 1
        self.calls.append(FailedCall(state, request, decision))
        if self.corrected == self.count:
            return figure_2.decide(state, request), None
        return decision, mistake


class WrittenNode(Node):
    """A server that uses two functions written by a student."""

    __slots__ = ("functions", "review")

    functions: Functions
    review: Review | None

    def step(self, message: Message) -> Ready:
        """Process a message; the two requests of Figure 2 go to the student's functions."""
        if message.kind not in ("request_vote", "append_entries"):
            return super().step(message)
        is_append = message.kind == "append_entries"
        if message.term > self.term:
            leader = message.sender if is_append else None
            self.become_follower(message.term, leader, why="a higher term")
        if is_append and message.term == self.term:
            if self.role == "candidate":
                self.become_follower(self.term, message.sender, why="a leader of this term")
            if self.role == "follower":
                self.on_leader_message(message.sender)
        self._answer_request(message)
        return self.output()

    def output(self) -> Ready:
        """Collect the results of the last call, with heartbeats as in the paper."""
        if self.role == "leader" and self.outbox:
            self.outbox = [
                self._as_append(message)
                if message.kind == "heartbeat" and not message.context
                else message
                for message in self.outbox
            ]
        return super().output()

    def _as_append(self, heartbeat: Message) -> Message:
        index = self.progress[heartbeat.receiver].next_index - 1
        return heartbeat._replace(
            kind="append_entries",
            index=index,
            log_term=self.log.term_at(index) or 0,
            commit=self.commit_index,
        )

    def _answer_request(self, message: Message) -> None:
        log = tuple(self.log.entries)
        state = State(
            name=self.id,
            current_term=self.term,
            voted_for=self.voted_for,
            log=log,
            commit_index=self.commit_index,
        )
        request = request_of(message)
        decision = self.functions.decide(state, request)
        if self.review is not None:
            decision, mistake = self.review.review_decision(state, request, decision)
            if mistake is not None:
                self.note("mistake", en=mistake.en, zh=mistake.zh)
        self.voted_for = decision.voted_for
        self._apply_decision(log, decision)
        if isinstance(request, AppendRequest):
            self._reply_to_append(request, accepts=decision.accepts)
        elif decision.accepts:
            self.note("grant_vote", to=message.sender, pre=False)
            self.send("request_vote_reply", message.sender)
            self.restart_election_timer()
        else:
            self.note("refuse_vote", to=message.sender, why=figure_2.refusal(state, request))
            self.send("request_vote_reply", message.sender, reject=True)

    def _apply_decision(self, old_log: tuple[Any, ...], decision: Decision) -> None:
        new_log = decision.log
        if new_log != old_log:
            common_length = count_common_entries(old_log, new_log)
            if common_length == len(old_log):
                self.log.extend(new_log[common_length:])
            else:
                truncations = self.log.truncations + 1
                self.log = Log(new_log)
                self.log.truncations = truncations
                self.note("truncate", entries=len(old_log) - common_length)
        index = min(decision.commit_index, self.log.last_index)
        if index > self.commit_index:
            self.note("commit", index=index, by="leader", term=self.log.term_at(index))
            self.commit_index = index

    def _reply_to_append(self, request: AppendRequest, *, accepts: bool) -> None:
        index = request.prev_log_index
        if accepts:
            last_index = index + len(request.entries)
            self.send("append_entries_reply", request.leader_id, index=last_index)
            return
        hint = max(index - 1, 0)
        if request.term < self.term:
            self.note("refuse_stale", to=request.leader_id, term=request.term)
        else:
            self.note("refuse_entries", index=index, hint=hint)
        self.send(
            "append_entries_reply", request.leader_id, index=index, reject=True, reject_hint=hint
        )


class WrittenHost(Host):
    """The host of a `WrittenNode`. Its disk always has the whole log."""

    __slots__ = ("functions", "review")

    def __init__(
        self,
        name: str,
        storage: Storage,
        *,
        functions: Functions,
        review: Review | None = None,
        **settings: Any,
    ) -> None:
        self.functions = functions
        self.review = review
        super().__init__(name, storage, **settings)

    def make_node(self) -> Node:
        """Create the server from the disk."""
        node = WrittenNode(
            self.name,
            storage=self.storage,
            config=self.config,
            rules=self.rules,
            generator=self.generator,
        )
        node.functions = self.functions
        node.review = self.review
        return node

    def carry_out(self, ready: Ready) -> list[Answer]:
        """Write everything first, as Figure 2 demands ("updated on stable storage")."""
        answers = super().carry_out(ready)
        self.storage.entries[:] = self.node.log.entries
        return answers
