"""The transitions between follower, candidate and leader, as a table.

A server always has exactly one role, and only the events below change it. The documentation's
diagram is drawn from this table, and the state machine rejects any transition that is not in it, so
the diagram and the code always agree.

Source: raft.pdf Figure 4; thesis §9.6 (PreVote adds one role before candidate).
"""

from typing import NamedTuple

from k8sedu.language import Words

ROLES = ("follower", "pre_candidate", "candidate", "leader")

ROLE_WORDS = {
    "follower": Words("follower", "跟随者 follower"),
    "pre_candidate": Words("pre-candidate", "预候选人 pre-candidate"),
    "candidate": Words("candidate", "候选人 candidate"),
    "leader": Words("leader", "领导者 leader"),
}


class Transition(NamedTuple):
    """One arrow of the diagram: from one role to another, on an event."""

    source: str
    target: str
    event: str
    label: Words


TRANSITIONS = (
    Transition(
        "follower",
        "candidate",
        "election_timeout",
        Words("times out, starts election", "超时，发起选举"),
    ),
    Transition(
        "follower",
        "pre_candidate",
        "election_timeout",
        Words("times out, starts PreVote", "超时，先试探 (PreVote)"),
    ),
    Transition(
        "pre_candidate",
        "pre_candidate",
        "election_timeout",
        Words("times out, repeats PreVote", "超时，再次试探"),
    ),
    Transition(
        "pre_candidate",
        "candidate",
        "pre_votes_won",
        Words("wins PreVote", "多数愿意投票"),
    ),
    Transition(
        "pre_candidate",
        "follower",
        "pre_votes_lost",
        Words("refused, or discovers a leader", "被拒绝，或发现领导者"),
    ),
    Transition(
        "candidate",
        "candidate",
        "election_timeout",
        Words("times out, new election", "超时，重新选举"),
    ),
    Transition(
        "candidate",
        "pre_candidate",
        "election_timeout",
        Words("times out, starts PreVote", "超时，先试探 (PreVote)"),
    ),
    Transition(
        "candidate", "leader", "votes_won", Words("receives votes from majority", "获得多数选票")
    ),
    Transition(
        "candidate",
        "follower",
        "discovers_leader",
        Words("discovers current leader or new term", "发现当前领导者或更高任期"),
    ),
    Transition(
        "leader",
        "follower",
        "higher_term",
        Words("discovers server with higher term", "发现更高任期"),
    ),
    Transition(
        "leader",
        "follower",
        "quorum_lost",
        Words("loses its majority (CheckQuorum)", "失去多数 (CheckQuorum)"),
    ),
    Transition("leader", "follower", "removed", Words("is removed from the group", "被移出集群")),
    Transition(
        "follower", "follower", "higher_term", Words("discovers higher term", "发现更高任期")
    ),
)
"""All allowed transitions. In a group of one, the server goes from follower through candidate to
leader in one step.
"""

ALLOWED = frozenset((transition.source, transition.target) for transition in TRANSITIONS)


class RoleError(AssertionError):
    """The transition is not in the table: a bug in the state machine, never a user's mistake."""


def check_transition(source: str, target: str) -> None:
    """Check that a role change is in the table.

    Raises:
        RoleError: the table does not contain this role change.
    """
    if source != target and (source, target) not in ALLOWED:
        raise RoleError(f"{source} cannot become {target}: this transition is not in TRANSITIONS.")
