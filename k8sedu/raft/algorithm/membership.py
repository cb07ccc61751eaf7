"""The members of a group, and how to change them without ever having two separate majorities.

If a group of 3 became a group of 5 in one step, the servers would switch one after another, and for
a while 2 of the old 3 and 3 of the new 5 could each elect a leader. So Raft uses an intermediate
*joint* configuration, in which every decision needs a majority of the old voters and a majority of
the new ones. Adding or removing a single voter is safe without a joint configuration, because any
two majorities then still overlap.

Learners receive the log but do not vote or count towards a majority: a new server first catches up
as a learner.

Source: raft.pdf §6, thesis ch. 4; etcd-io/raft confchange/confchange.go and tracker/tracker.go
(error texts equal).
"""

from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.raft.algorithm.messages import Entry, Snapshot


class MembershipError(K8sEduError, ValueError):
    """The membership change is not allowed."""


class Change(NamedTuple):
    """A membership change, as stored in the log.

    >>> Change.parse("add n4, remove n1").operations
    (('add', 'n4'), ('remove', 'n1'))
    """

    operations: tuple[tuple[str, str], ...] = ()
    """Pairs of `add`, `learner` or `remove` and a server's name; an empty tuple leaves the joint
    configuration.
    """
    joint: bool = False
    """Use a joint configuration even for a single voter."""

    @classmethod
    def parse(cls, text: str) -> Change:
        """Parse a change such as `add n4, learner n5, remove n1`, `joint: add n4` or `leave joint`.

        Raises:
            MembershipError: a word is not an operation, or an operation has no name.
        """
        return _parse_change(text)

    def __str__(self) -> str:
        if not self.operations:
            return "leave joint"
        text = ", ".join(f"{verb} {name}" for verb, name in self.operations)
        return f"joint: {text}" if self.joint else text

    @property
    def leaves_joint(self) -> bool:
        """Whether the change is the second half of a joint change."""
        return not self.operations

    @property
    def needs_joint(self) -> bool:
        """Whether the change needs a joint configuration, as every change with several operations
        does.
        """
        return self.joint or len(self.operations) > 1


class Membership(NamedTuple):
    """The voters, the outgoing voters (joint only), and the learners.

    >>> group = Membership(("n1", "n2", "n3")).apply(Change.parse("add n4, remove n1"))
    >>> group.voters, group.outgoing, group.auto_leave
    (('n2', 'n3', 'n4'), ('n1', 'n2', 'n3'), True)
    >>> group.apply(Change()).members
    ('n2', 'n3', 'n4')
    """

    voters: tuple[str, ...]
    outgoing: tuple[str, ...] = ()
    learners: tuple[str, ...] = ()
    learners_next: tuple[str, ...] = ()
    """Old voters that become learners when the joint configuration ends, since a server cannot be a
    voter and a learner at once.
    """
    auto_leave: bool = False
    """Whether the leader ends the joint configuration automatically once it is in effect."""

    @property
    def is_joint(self) -> bool:
        """Whether two majorities are needed."""
        return bool(self.outgoing)

    @property
    def members(self) -> tuple[str, ...]:
        """All servers that receive the log, in a fixed order."""
        others = self.outgoing + self.learners
        return tuple(dict.fromkeys(self.voters + others)) if others else self.voters

    def votes(self, name: str) -> bool:
        """Return whether this server's vote counts."""
        return name in self.voters or name in self.outgoing

    def apply(self, change: Change) -> Membership:
        """Return the configuration after a change.

        Raises:
            MembershipError: the change is not allowed now; the message is the same as in etcd.
        """
        if change.leaves_joint:
            return self._leave_joint()
        if change.needs_joint:
            return self._enter_joint(change)
        if self.is_joint:
            raise MembershipError("can't apply simple config change in joint config")
        return self._apply_operations(change)

    @classmethod
    def from_snapshot(cls, snapshot: Snapshot) -> Membership:
        """Return the configuration of a snapshot."""
        return cls(
            snapshot.voters,
            snapshot.outgoing,
            snapshot.learners,
            snapshot.learners_next,
            snapshot.auto_leave,
        )

    @classmethod
    def replay(cls, snapshot: Snapshot, entries: Iterable[Entry]) -> Membership:
        """Return the configuration after a snapshot and the committed `entries` that follow it;
        rejected changes have no effect.
        """
        membership = cls.from_snapshot(snapshot)
        for entry in entries:
            if entry.kind == "change" and membership.voters:
                with suppress(MembershipError):
                    membership = membership.apply(Change.parse(entry.data))
        return membership

    def _enter_joint(self, change: Change) -> Membership:
        if self.is_joint:
            raise MembershipError("config is already joint")
        if not self.voters:
            raise MembershipError("can't make a zero-voter config joint")
        # A user who asks for a joint configuration explicitly also decides when to leave it.
        joint = self._replace(outgoing=self.voters, auto_leave=not change.joint)
        return joint._apply_operations(change)

    def _leave_joint(self) -> Membership:
        if not self.is_joint:
            raise MembershipError("can't leave a non-joint config")
        return Membership(voters=self.voters, learners=self.learners + self.learners_next)

    def _apply_operations(self, change: Change) -> Membership:
        operations = {
            "add": Membership._add_voter,
            "learner": Membership._add_learner,
            "remove": Membership._remove,
        }
        result = self
        for verb, name in change.operations:
            result = operations[verb](result, name)
        if not result.voters:
            raise MembershipError("removed all voters")
        return result

    def _add_voter(self, name: str) -> Membership:
        if name in self.voters:
            return self
        return self._remove(name)._replace(voters=(*self.voters, name))

    def _add_learner(self, name: str) -> Membership:
        if name in self.learners:
            return self
        rest = self._remove(name)
        if name in self.outgoing:
            # The server still votes in the old configuration, so its demotion has to wait.
            return rest._replace(learners_next=(*rest.learners_next, name))
        return rest._replace(learners=(*rest.learners, name))

    def _remove(self, name: str) -> Membership:
        # `outgoing` stays as it is: the old majority is needed until the joint phase ends (§6).
        return self._replace(
            voters=self._without(self.voters, name),
            learners=self._without(self.learners, name),
            learners_next=self._without(self.learners_next, name),
        )

    @staticmethod
    def _without(names: tuple[str, ...], name: str) -> tuple[str, ...]:
        return tuple(other for other in names if other != name)


@cache
def _parse_change(text: str) -> Change:
    """Parse a change; cached, because a search proposes the same few changes again and again."""
    joint = text.startswith("joint:")
    body = text.removeprefix("joint:").strip()
    if body in ("", "leave joint"):
        return Change((), joint)
    operations = []
    for part in body.split(","):
        words = part.split()
        if len(words) != 2 or words[0] not in ("add", "learner", "remove"):
            raise MembershipError(
                f"got {part.strip()!r} in a membership change, expected 'add NAME', 'learner"
                " NAME' or 'remove NAME'."
            )
        verb, name = words
        operations.append((verb, name))
    return Change(tuple(operations), joint)
