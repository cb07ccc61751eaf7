"""A whole Raft server with a key-value store, written to be read beside Figure 2 of the paper.

This is the reference solution of the task that `raft.check_server` checks. It belongs to the
course, not to `k8sedu.raft`, because a student's code in the homework sandbox can import the
models, but not the course.

>>> from k8sedu import raft
>>> raft.check_server(Server, "election", steps=500).ok
True

Source: Ongaro and Ousterhout 2014, Figure 2 and section 8.
Left out: snapshots and membership changes.
"""

from k8sedu.protocol.node import Node
from k8sedu.protocol.wording import Caption

type Command = tuple[str, int, str, str, int]
"""A request: the client and the number, which identify a retry, then the key, verb and value."""
type Entry = tuple[int, Command | None]
"""The term in which a leader received a command, and the command. A search copies plain tuples
several times faster than objects.
"""


class Server(Node):
    """One server of a Raft group."""

    durable: tuple[str, ...] = ("current_term", "voted_for", "log")

    def __init__(self, peers: list[str]) -> None:
        self.peers = peers
        self.majority = (len(peers) + 1) // 2 + 1
        # Persistent state on all servers
        self.current_term = 0
        self.voted_for: str | None = None
        self.log: list[Entry] = [(0, None)]  # a placeholder, so that indexes begin at 1
        # Volatile state on all servers
        self.role = "follower"
        self.commit_index = 0
        self.last_applied = 0
        # Volatile state on candidates and leaders
        self.votes: set[str] = set()
        self.next_index: dict[str, int] = {}
        self.match_index: dict[str, int] = {}
        # The state machine, which the log rebuilds after a crash
        self.store: dict[str, int] = {}
        self.answers: dict[str, tuple[int, int]] = {}

    # -- rules for all servers ---------------------------------------------------------------------

    def start(self) -> None:
        """Start as a follower."""
        self.reset_election_timer()

    def reset_election_timer(self) -> None:
        """Wait for a random time, so that split votes are rare (section 5.2)."""
        self.set_timer("election_timeout", 150, 300)

    def observe_term(self, term: int) -> None:
        """Become a follower if a message has a later term (section 5.1)."""
        if term > self.current_term:
            if self.role == "leader":
                self.cancel_timer("heartbeat")
                self.reset_election_timer()
            self.current_term = term
            self.voted_for = None
            self.role = "follower"

    def term_at(self, index: int) -> int:
        """Return the term of an entry."""
        return self.log[index][0]

    def last_entry(self) -> tuple[int, int]:
        """Return the last term and index. The larger pair is more up to date (section 5.4.1)."""
        return self.term_at(-1), len(self.log) - 1

    # -- leader election ---------------------------------------------------------------------------

    def on_election_timeout(self) -> None:
        """Start an election."""
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.name
        self.votes = {self.name}
        self.send(self.peers, "request_vote", self.current_term, self.last_entry())
        self.reset_election_timer()

    def on_request_vote(self, candidate: str, term: int, last: tuple[int, int]) -> None:
        """Handle the RequestVote RPC."""
        self.observe_term(term)
        is_free = self.voted_for in (None, candidate)
        granted = term == self.current_term and is_free and last >= self.last_entry()
        if granted:
            self.voted_for = candidate
            self.reset_election_timer()
        self.send(candidate, "vote", self.current_term, granted)

    def on_vote(self, voter: str, term: int, granted: bool) -> None:
        """Count a vote of this term."""
        self.observe_term(term)
        if self.role == "candidate" and term == self.current_term and granted:
            self.votes.add(voter)
            if len(self.votes) >= self.majority:
                self.become_leader()

    def become_leader(self) -> None:
        """Reinitialize the leader's state, and announce the result."""
        self.role = "leader"
        self.next_index = dict.fromkeys(self.peers, len(self.log))
        self.match_index = dict.fromkeys(self.peers, 0)
        self.cancel_timer("election_timeout")
        self.on_heartbeat()

    # -- log replication ---------------------------------------------------------------------------

    def on_heartbeat(self) -> None:
        """Send AppendEntries to every follower, even if there are no new entries."""
        for peer in self.peers:
            self.replicate(peer)
        self.set_timer("heartbeat", 50)

    def replicate(self, peer: str) -> None:
        """Send a follower all entries from its `next_index` on."""
        prev_index = self.next_index[peer] - 1
        prev = prev_index, self.term_at(prev_index)
        entries = self.log[prev_index + 1 :]
        self.send(peer, "append_entries", self.current_term, prev, entries, self.commit_index)

    def on_append_entries(
        self,
        leader: str,
        term: int,
        prev: tuple[int, int],
        entries: list[Entry],
        leader_commit: int,
    ) -> None:
        """Handle the AppendEntries RPC. The numbers are the steps of Figure 2."""
        self.observe_term(term)
        prev_index, prev_term = prev
        if term < self.current_term:  # 1
            self.send(leader, "appended", self.current_term, False, prev_index)
            return
        self.role = "follower"
        self.reset_election_timer()
        if prev_index >= len(self.log) or self.term_at(prev_index) != prev_term:  # 2
            self.send(leader, "appended", self.current_term, False, prev_index)
            return
        self.store_entries(prev_index, entries)  # 3 and 4
        last_new = prev_index + len(entries)
        self.commit(min(leader_commit, last_new))  # 5
        self.send(leader, "appended", self.current_term, True, last_new)

    def store_entries(self, prev_index: int, entries: list[Entry]) -> None:
        """Truncate the log only at a conflict, because the message may be an old one."""
        for index, entry in enumerate(entries, prev_index + 1):
            if index < len(self.log) and self.term_at(index) != entry[0]:
                del self.log[index:]
            if index == len(self.log):
                self.log.append(entry)

    def on_appended(self, follower: str, term: int, success: bool, index: int) -> None:
        """Handle a reply, which has the last index that matches, or the one that did not."""
        self.observe_term(term)
        if self.role != "leader" or term != self.current_term:
            return
        if success:
            self.match_index[follower] = max(self.match_index[follower], index)
            self.next_index[follower] = self.match_index[follower] + 1
            self.advance_commit_index()
        elif index == self.next_index[follower] - 1 > 0:
            self.next_index[follower] -= 1
            self.replicate(follower)

    def advance_commit_index(self) -> None:
        """Commit what a majority stores, but only an entry of this term (section 5.4.2)."""
        stored = sorted([len(self.log) - 1, *self.match_index.values()])[-self.majority]
        if self.term_at(stored) == self.current_term:
            self.commit(stored)

    # -- the key-value store -----------------------------------------------------------------------

    def on_request(self, client: str, number: int, key: str, verb: str, value: int) -> None:
        """Append every request, even a read: this leader may already have been replaced."""
        if self.role == "leader":
            self.log.append((self.current_term, (client, number, key, verb, value)))
            self.on_heartbeat()

    def commit(self, index: int) -> None:
        """Raise the commit index, and apply the entries up to it in order."""
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            _, command = self.log[self.last_applied]
            if command is not None:
                self.apply(*command)

    def apply(self, client: str, number: int, key: str, verb: str, value: int) -> None:
        """Execute a request only once, although a retry may be in the log, too (section 8)."""
        if client not in self.answers or number > self.answers[client][0]:
            if verb == "+=":
                self.store[key] = self.store.get(key, 0) + value
            self.answers[client] = number, self.store.get(key, 0)
        if self.role == "leader":
            self.send(client, "answer", *self.answers[client])

    CAPTIONS = (
        Caption(
            "{name} gets a no from {sender}",
            "{name} 被 {sender} 拒绝",
            on="vote",
            when=lambda step: not step.got.granted and step.old == step.new,
        ),
        Caption(
            "{name} starts an election for term {current_term}",
            "{name} 发起任期 {current_term} 的选举",
            sends="request_vote",
        ),
        Caption(
            "{name} votes for {voted_for} in term {current_term}",
            "{name} 在任期 {current_term} 投票给 {voted_for}",
            on="request_vote",
            when=lambda step: (
                step.new.voted_for
                and (step.old.voted_for, step.old.current_term)
                != (step.new.voted_for, step.new.current_term)
            ),
        ),
        Caption(
            "{name} rejects {sender}, whose log is behind",
            "{name} 拒绝了日志落后的 {sender}",
            on="request_vote",
            when=lambda step: (
                not step.new.voted_for
                and step.got.last < (step.new.log[-1][0], len(step.new.log) - 1)
            ),
        ),
        Caption(
            "{name} counts a vote from term {got.term}",
            "{name} 计入了任期 {got.term} 的选票",
            on="vote",
            sets="votes",
            when=lambda step: step.got.term < step.new.current_term,
            mark="mistake",
        ),
        Caption(
            "{name} wins term {current_term} with the votes of {votes}",
            "{name} 凭 {votes} 的选票赢得任期 {current_term}",
            on="vote",
            sends="append_entries",
        ),
        Caption(
            "{name} commits up to entry {commit_index}",
            "{name} 提交到条目 {commit_index}",
            sets="commit_index",
        ),
        Caption(
            "{name} appends request {got.number} from {sender}",
            "{name} 追加 {sender} 的请求 {got.number}",
            on="request",
            sets="log",
        ),
        Caption(
            "{name} stores entries from {sender}", "{name} 存储 {sender} 发来的条目", sets="log"
        ),
        Caption(
            "{name} crashes and forgets its vote",
            "{name} 崩溃，忘记了投票",
            on="crash",
            sets="voted_for",
            mark="mistake",
        ),
    )
