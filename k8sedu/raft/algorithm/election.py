"""Elections: how a group chooses a leader, and never two in the same term.

A follower that receives nothing from a leader for its whole election timeout becomes a candidate:
it increments the term, votes for itself and requests votes from all others. Each server votes at
most once per term, and only for a candidate whose log is at least as up to date as its own. Winning
takes a majority, so two candidates cannot both win a term. The timeouts are random, so one
candidate usually wins soon.

With PreVote the candidate first checks whether it *would* win, without incrementing the term. So a
server that was cut off does not disturb a healthy group when it returns.

A server can have a priority. It then votes for a candidate of lower priority only if the
candidate's log is longer. So if all others have a higher priority, a server leads only if it has
more entries than its voters.

`Node.step` compares terms before it calls a handler in this file. It drops replies from older
terms, and a higher term has already made this server a follower in that term, with no vote cast
(§5.1). Pre-vote requests and granted pre-votes are the exception: their term is only a proposal.

Each `state.rules.NAME` is true unless an experiment switches that rule off. `state.config` enables
extensions of the paper, and `state.note` only records an event for the trace.

Source: raft.pdf §5.2, §5.4.1; thesis §9.6 (PreVote), §4.2.3 (votes against a healthy leader);
etcd-io/raft raft.go (hup, campaign, Step); tikv/raft-rs raft.rs (priority).
"""

from k8sedu.raft.algorithm import replication
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.quorum import VoteResult, joint_vote_result
from k8sedu.raft.algorithm.state import State

TRANSFER = "transfer"
"""Context of a vote request during a leadership transfer; see `ignores_vote`."""
PRIORITY = "priority "
"""Prefix of the context in a vote request from a server with a priority; the priority follows."""


def handle_election_timeout(state: State) -> None:
    """Handle an expired election timer: start an election, or a pre-vote."""
    # Each attempt draws a new timeout, so that a split vote is unlikely to repeat (§5.2).
    state.restart_election_timer()
    if may_campaign(state):
        campaign(state, pre=state.config.pre_vote)


def may_campaign(state: State) -> bool:
    """Return whether the server may start an election.

    Leaders may not. Nor may removed servers and learners, which receive the log but count toward no
    majority (thesis §4.2.1).
    """
    return state.role != "leader" and state.is_voter


def campaign(state: State, *, pre: bool, context: str = "") -> None:
    """Become (pre-)candidate and request the vote of every other voter."""
    if pre:
        state.become_pre_candidate()
        kind = "pre_vote"
        # Ask about the next term without entering it, so that losing leaves all terms unchanged.
        term = state.term + 1
    else:
        state.become_candidate()
        kind = "request_vote"
        term = state.term
    role_before_count = state.role
    count_vote(state, state.id, granted=True)
    if state.role != role_before_count:
        # In a group of one, the server's own vote has already won the election.
        return
    # A transfer keeps its own context, because voters ignore priorities during a transfer.
    if state.priority and not context:
        context = f"{PRIORITY}{state.priority}"
    for name in state.membership.members:
        if name != state.id and state.membership.votes(name):
            state.send(
                kind,
                name,
                term=term,
                log_term=state.log.last_term,
                index=state.last_index,
                context=context,
            )


def count_vote(state: State, voter: str, *, granted: bool) -> None:
    """Record one vote and check whether the election is decided."""
    # The network can duplicate a reply, so only a voter's first answer counts.
    state.votes.setdefault(voter, granted)
    result = tally(state)
    if result is VoteResult.WON:
        if state.role == "pre_candidate":
            # A pre-vote binds no voter, so the real election must still follow.
            campaign(state, pre=False)
        else:
            win(state)
    elif result is VoteResult.LOST:
        # The paper's candidate waits for its timeout; etcd's gives up once a majority is out of
        # reach. The term stays the same, so the server does not get its vote back.
        state.become_follower(state.term, None, why="a majority refused")


def tally(state: State) -> VoteResult:
    """Return pending, won or lost, according to this server's configuration."""
    membership = state.membership
    # During a joint membership change, `outgoing` holds the old voters, and a candidate needs a
    # majority of them, too (§6). At other times it is empty.
    return joint_vote_result(
        membership.voters, membership.outgoing, state.votes, quorum_of=state.quorum_of
    )


def win(state: State) -> None:
    """Become leader, and announce it to the other servers."""
    state.become_leader()
    if state.rules.no_op_on_election:
        # Entries of older terms are committed only along with one of the leader's term (§5.4.2).
        # An empty entry commits them without waiting for a client's next command (§8).
        replication.append(state, [("no_op", "")])
    replication.broadcast_append(state)


def receive_vote_request(state: State, message: Message) -> None:
    """Answer a vote request or a pre-vote request."""
    # Even a learner answers: it may have been promoted by an entry that it has not received yet,
    # and the candidate may need its vote.
    reason = refusal(state, message)
    if reason:
        _refuse_vote(state, message, reason)
    else:
        _grant_vote(state, message)


def _grant_vote(state: State, message: Message) -> None:
    is_pre_vote = message.kind == "pre_vote"
    state.note("grant_vote", to=message.sender, pre=is_pre_vote)
    # The reply carries the request's term. For a real vote, that is this server's term, too. But a
    # pre-vote does not update the voter's term, which may lag behind the candidate's, and the
    # candidate would drop a reply with that term as stale.
    state.send(f"{message.kind}_reply", message.sender, term=message.term)
    # A pre-vote promises nothing, so a server can grant any number of them.
    if not is_pre_vote:
        # `send` only queues the reply; it leaves after this vote is on disk (Figure 2).
        state.voted_for = message.sender
        # Give the candidate time to win before competing with it.
        state.restart_election_timer()


def _refuse_vote(state: State, message: Message, reason: str) -> None:
    if not state.rules.selective_timer_restart and state.role != "leader":
        # A deliberate bug: Figure 2 restarts the timer only for a granted vote. This way, a
        # candidate that cannot win keeps delaying those that can. (A leader has no such timer.)
        state.restart_election_timer()
    state.note("refuse_vote", to=message.sender, why=reason)
    # As in etcd, a removal takes effect once it is known to be committed. So a candidate may still
    # count on a removed server, which refuses it but never campaigns itself. To break this
    # deadlock, a non-voter names the last committed entry that the candidate may have.
    commit_index = 0 if state.is_voter else min(state.commit_index, message.index)
    # Unlike a grant, a refusal carries this server's term, so that a stale candidate catches up.
    state.send(
        f"{message.kind}_reply",
        message.sender,
        reject=True,
        index=commit_index,
        log_term=state.log.term_at(commit_index) or 0,  # 0 if a snapshot has replaced the entry
    )


def refusal(state: State, message: Message) -> str:
    """Return the reason to refuse the vote; empty if the vote is granted."""
    if message.term < state.term:
        return "stale term"
    # A server that returns from a partition may have an up-to-date log. Only this check keeps it
    # from winning the pre-vote and deposing a healthy leader (thesis §9.6). The setting imitates
    # etcd, which leaves the check to `ignores_vote`.
    is_pre_vote = message.kind == "pre_vote"
    if is_pre_vote and not state.config.pre_vote_despite_leader and has_active_leader(state):
        return "has a leader"
    if state.rules.one_vote_per_term and not _is_vote_available(state, message):
        return "voted for another" if state.voted_for else "has a leader"
    # Every majority contains a server with any given committed entry. That server refuses here, so
    # a candidate that lacks the entry cannot win (§5.4.1).
    is_up_to_date = state.log.is_up_to_date(index=message.index, term=message.log_term)
    if state.rules.election_restriction and not is_up_to_date:
        return "log is behind"
    if _outranks_candidate(state, message):
        return "lower priority"
    return ""


def _is_vote_available(state: State, message: Message) -> bool:
    """Return whether this server can still vote for the sender in the request's term (§5.2)."""
    if state.voted_for == message.sender:
        # Repeating a vote does not cast a second one.
        return True
    if message.kind == "pre_vote" and message.term > state.term:
        # `voted_for` and `leader` belong to the current term, not to the proposed one.
        return True
    # etcd adds the second condition: if this term has a leader, its election is over.
    return state.voted_for is None and state.leader is None


def _outranks_candidate(state: State, message: Message) -> bool:
    """Return whether this server's priority is a reason to refuse the candidate."""
    # The default priority, 0, outranks no candidate. A leader's choice of successor overrides all.
    if not state.priority or message.context == TRANSFER:
        return False
    if message.index > state.last_index:
        # The candidate would refuse this server's shorter log. If each refused the other, the
        # group might never elect a leader. Only lengths are compared, so that can still happen if
        # the candidate's log ends in a newer term without being longer.
        return False
    candidate_priority = int(message.context.removeprefix(PRIORITY) or 0)
    return candidate_priority < state.priority


def ignores_vote(state: State, message: Message) -> bool:
    """Return whether to drop a vote request from a higher term, without even adopting that term.

    A removed server receives no heartbeats, so it may start one election after another, and each
    new term would depose the leader (thesis §4.2.3). `Node.step` therefore asks this first.
    """
    if message.context == TRANSFER:
        # The leader itself has asked this candidate to take over (thesis §3.10).
        return False
    # With CheckQuorum, a leader that loses its majority steps down by itself, so its followers can
    # afford to ignore challengers. etcd enables both with that one setting.
    protects_leader = state.config.check_quorum or state.config.leader_stickiness
    return protects_leader and has_active_leader(state)


def has_active_leader(state: State) -> bool:
    """Return whether this server leads, or received a message from its leader within the shortest
    election timeout.
    """
    if state.leader is None:
        return False
    if state.role == "leader":
        return True
    # Use the shortest timeout, not this server's own random one. After a leader's crash, the first
    # candidate has waited at least that long, so it is not held up (thesis §4.2.3).
    return state.now_ticks - state.contact_ticks < state.config.election_ticks_min


def receive_vote_reply(state: State, message: Message) -> None:
    """Count a reply to this candidate's or pre-candidate's request."""
    expected_kind = "pre_vote_reply" if state.role == "pre_candidate" else "request_vote_reply"
    if message.kind != expected_kind:
        # A late pre-vote carries the same term as the real election, but it is not a vote.
        return
    # Only a non-voter's refusal names a committed entry (see `_refuse_vote`). If this log has that
    # entry, all earlier ones match, too (§5.3). The candidate commits them, applies the removal,
    # and no longer needs that vote. The idea is from raft-rs (`maybe_commit_by_vote`).
    if message.index and state.log.matches(message.index, message.log_term):
        replication.learn_commit(state, message.index)
    count_vote(state, message.sender, granted=not message.reject)
