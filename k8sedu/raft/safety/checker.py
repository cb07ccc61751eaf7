"""Check the invariants of a group after every event, in a live run or a saved trace.

A `Checker` keeps a `History`, finds out what an event changed, and evaluates only the `invariants`
that such a change can violate. Inactive servers cost nothing.

Left out: the cause of a violation; `search` finds a short run that shows it.
"""

import re
from collections.abc import Iterable, Sequence
from functools import cache

from k8sedu.raft.safety.frame_server import FrameServer, changed_servers
from k8sedu.raft.safety.history import Change, History, ObservedState, Server
from k8sedu.raft.safety.invariants import (
    COMMIT,
    INVARIANTS,
    LEADING,
    LOG,
    OFFICE,
    ROLE,
    Invariant,
    Violation,
    known_names,
)
from k8sedu.trace import Trace


class Checker:
    """A checker that follows a group event by event, and stores the first violation.

    >>> from k8sedu.raft.algorithm.node import Node
    >>> nodes = {name: Node(name, voters=("n1", "n2")) for name in ("n1", "n2")}
    >>> checker = Checker(nodes.values(), invariants=("election_safety",))
    >>> for node in nodes.values():  # both at once: something is very wrong here
    ...     node.role, node.term = "leader", 1
    ...     violation = checker.observe(node)
    >>> print(violation)
    election_safety: n2 leads term 1, but n1 was leader of that term already.
    """

    def __init__(
        self, servers: Iterable[Server] = (), *, invariants: Sequence[str] | None = None
    ) -> None:
        self.history = History()
        self.violation: Violation | None = None
        self._invariants_by_flags = _group_by_flags(known_names(invariants))
        for server in servers:
            self.adopt(server)

    def restrict(self, invariants: Sequence[str]) -> None:
        """Check only these invariants from now on."""
        self._invariants_by_flags = _group_by_flags(known_names(invariants))

    def adopt(self, server: Server) -> None:
        """Start to follow a server from its current state, without checking its history."""
        blank = ObservedState(
            role="follower",
            term=0,
            voted_for=None,
            last_index=0,
            truncations=-1,  # matches no real log, so all entries count as new
            commit_index=0,
            last_applied=0,
            membership=server.membership,
        )
        self.history.servers[server.id] = server
        self.history.record(Change.between(blank, server), ObservedState.of(server))

    def observe(self, server: Server) -> Violation | None:
        """Check the latest event at this server, and return the violated invariant, if any."""
        before = self.history.seen.get(server.id)
        if before is None:
            self.adopt(server)
            return None
        now = ObservedState.of(server)
        # `ObservedState` has neither a candidate's tally nor a leader's view of its followers, so
        # these two roles are checked even if nothing seems to have changed.
        if before == now and now.role != "candidate":
            return self._check_leader_progress(server, before) if now.role == "leader" else None
        return self._check_change(server, before, now)

    def _check_leader_progress(self, server: Server, now: ObservedState) -> Violation | None:
        """Check a leader after an event that changed only its view of the followers."""
        if not self._invariants_by_flags[LEADING]:
            return None
        change = Change(server, before=now, new_entries=(), newly_committed=(), newly_applied=())
        for invariant in self._invariants_by_flags[LEADING]:
            message = invariant.predicate(self.history, change)
            if message:
                return self._record_violation(invariant.name, message, change, now)
        return None

    def record_crash(self, name: str) -> None:
        """Record that a server lost its memory; its term, vote and log are compared after the
        restart.
        """
        # As in `adopt`, -1 makes the whole log count as new.
        self.history.seen[name] = self.history.seen[name]._replace(
            role="follower", truncations=-1, commit_index=0, last_applied=0
        )

    def observe_restart(self, server: Server) -> Violation | None:
        """Check a crashed server after its restart, which is a new object read from disk."""
        self.history.servers[server.id] = server
        return self.observe(server)

    def _check_change(
        self, server: Server, before: ObservedState, now: ObservedState
    ) -> Violation | None:
        flags = _compute_change_flags(before, now)
        history = self.history
        if flags & ROLE or now.truncations != before.truncations:
            # This cache of `leader_peers_consistent` relies on unchanged roles and entries.
            history.proven.clear()
        invariants = self._invariants_by_flags[flags]
        if not (invariants or flags & (LOG | COMMIT | OFFICE)):
            # Nothing to check, and no entry or leader to record: skip building a `Change`.
            history.record_state(server.id, before, now)
            return None
        change = Change.between(before, server)
        for invariant in invariants:
            message = invariant.predicate(history, change)
            if message:
                return self._record_violation(invariant.name, message, change, now)
        history.record(change, now)
        return None

    def _record_violation(
        self, name: str, message: str, change: Change, now: ObservedState
    ) -> Violation:
        """Record a violation that involves the acting server and those that its message names."""
        words = frozenset(re.findall(r"\w+", message))
        actor = change.server.id
        others = tuple(other for other in self.history.servers if other in words and other != actor)
        violation = Violation(name, message, (actor, *others))
        self.violation = self.violation or violation
        self.history.record(change, now)
        return violation


def check(trace: Trace, *, invariants: Sequence[str] | None = None) -> list[Violation]:
    """Check a saved run frame by frame, and return every violation with the index of its step.

    The same invariant is reported only once per server.
    """
    checker = Checker(invariants=invariants)
    violations: dict[tuple[str, str], Violation] = {}
    before: dict[str, FrameServer] = {}
    for step in trace:
        for server in changed_servers(step, before):
            violation = _observe_frame(checker, server)
            if violation:
                violations.setdefault(
                    (violation.name, server.id), violation._replace(step=step.index)
                )
    return list(violations.values())


def _observe_frame(checker: Checker, server: FrameServer) -> Violation | None:
    if server.status == "stopped":
        if server.id in checker.history.seen:
            checker.record_crash(server.id)
        return None
    if server.id not in checker.history.seen:
        checker.adopt(server)
        return None
    # Each frame gives a new object for the server, just as a restart does.
    return checker.observe_restart(server)


@cache
def _group_by_flags(names: tuple[str, ...]) -> tuple[tuple[Invariant, ...], ...]:
    """Return, for each combination of change flags, the invariants that such a change can
    violate.
    """
    invariants = [INVARIANTS[name] for name in names]
    # OFFICE is the highest bit, so every combination is an index into the result.
    all_combinations = range(2 * OFFICE)
    return tuple(
        tuple(invariant for invariant in invariants if _can_violate(flags, invariant))
        for flags in all_combinations
    )


def _can_violate(flags: int, invariant: Invariant) -> bool:
    if invariant.of_leaders and not flags & LEADING:
        return False
    return bool(invariant.watches & flags)


def _compute_change_flags(before: ObservedState, now: ObservedState) -> int:
    role, term, voted_for, last_index, truncations, commit_index, last_applied, _ = now
    flags = 0
    if role == "leader":
        became_leader = before.role != "leader" or term != before.term
        flags = LEADING | OFFICE if became_leader else LEADING
    # A candidate's tally is not in `ObservedState`, so any event may have changed it.
    if (
        role == "candidate"
        or role != before.role
        or term != before.term
        or voted_for != before.voted_for
    ):
        flags |= ROLE
    if last_index != before.last_index or truncations != before.truncations:
        flags |= LOG
    if commit_index != before.commit_index or last_applied != before.last_applied:
        flags |= COMMIT
    return flags
