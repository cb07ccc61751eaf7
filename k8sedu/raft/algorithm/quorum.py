"""Quorums: how many servers must agree on a decision.

A majority is any set of more than half of the voters. Two majorities of the same group always share
at least one server. That is why Raft works: every new majority contains a server that took part in
each earlier majority. The smallest majority of n voters has `floor(n / 2) + 1` members. The often
quoted `(n + 1) / 2` is right only for odd n: for 4 servers it would require 2, and two halves of 4
need not share a server.

While a group changes its members, it needs a *joint* quorum: both a majority of the old voters and
a majority of the new ones.

An empty quorum is always satisfied, so the joint rule without a second half is the same as the
simple rule.

Source: raft.pdf §5.1 and §6; etcd-io/raft quorum/majority.go and quorum/joint.go (answers equal,
tests/conformance/raft/quorum.json).
"""

from collections.abc import Callable, Mapping, Sequence
from enum import StrEnum

INFINITE_INDEX = (1 << 64) - 1
"""The index that an empty quorum commits, since there are no voters to limit it."""


class VoteResult(StrEnum):
    """The result of counting votes: pending, won or lost."""

    PENDING = "VotePending"
    WON = "VoteWon"
    LOST = "VoteLost"


def majority(size: int) -> int:
    """Return the smallest majority of `size` voters.

    >>> [majority(size) for size in (1, 2, 3, 4, 5)]
    [1, 2, 2, 3, 3]
    """
    return size // 2 + 1


def tolerated_failures(size: int) -> int:
    """Return the number of voters, out of `size`, that can fail while a majority remains.

    >>> [tolerated_failures(size) for size in (3, 4, 5)]
    [1, 1, 2]
    """
    return size - majority(size)


def committed_index(
    voters: Sequence[str],
    match_index: Mapping[str, int],
    *,
    quorum_of: Callable[[int], int] = majority,
) -> int:
    """Return the highest log index that a quorum of `voters` has stored; an unknown voter counts as
    0.

    >>> committed_index(("1", "2", "3"), {"1": 12, "2": 5, "3": 6})
    6

    Complexity: O(n log n) for n voters.
    """
    if not voters:
        return INFINITE_INDEX
    indexes = sorted([match_index.get(voter, 0) for voter in voters])
    # At least q voters have reached the q-th largest index.
    return indexes[len(voters) - quorum_of(len(voters))]


def joint_committed_index(
    voters: Sequence[str],
    outgoing: Sequence[str],
    match_index: Mapping[str, int],
    *,
    quorum_of: Callable[[int], int] = majority,
) -> int:
    """Return the highest index that quorums of both halves of a joint configuration have stored.

    >>> joint_committed_index(("1", "2"), ("2", "3", "4"), {"1": 9, "2": 7, "3": 8, "4": 2})
    7
    """
    incoming_index = committed_index(voters, match_index, quorum_of=quorum_of)
    if not outgoing:
        return incoming_index
    return min(incoming_index, committed_index(outgoing, match_index, quorum_of=quorum_of))


def vote_result(
    voters: Sequence[str],
    votes: Mapping[str, bool],
    *,
    quorum_of: Callable[[int], int] = majority,
) -> VoteResult:
    """Count the votes of one majority; a voter absent from `votes` has not answered.

    >>> vote_result(("1", "2", "3"), {"1": True, "2": False}).value
    'VotePending'
    """
    if not voters:
        return VoteResult.WON
    needed = quorum_of(len(voters))
    answers = [votes.get(voter) for voter in voters]
    granted = answers.count(True)
    if granted >= needed:
        return VoteResult.WON
    unanswered = answers.count(None)
    return VoteResult.PENDING if granted + unanswered >= needed else VoteResult.LOST


def joint_vote_result(
    voters: Sequence[str],
    outgoing: Sequence[str],
    votes: Mapping[str, bool],
    *,
    quorum_of: Callable[[int], int] = majority,
) -> VoteResult:
    """Count the votes of a joint configuration: both halves must be won, and one lost half loses
    the election.

    >>> joint_vote_result(("1",), ("2", "3"), {"1": True, "2": True}).value
    'VotePending'
    """
    incoming = vote_result(voters, votes, quorum_of=quorum_of)
    if not outgoing:
        return incoming
    results = (incoming, vote_result(outgoing, votes, quorum_of=quorum_of))
    if VoteResult.LOST in results:
        return VoteResult.LOST
    return VoteResult.PENDING if VoteResult.PENDING in results else VoteResult.WON
