"""Three ways in which a leader steps down: transfer of leadership, loss of its majority, and
removal from the group.

For a transfer, the leader brings one follower up to date and then asks it to start an election
immediately. Meanwhile it accepts no new commands, and after an election timeout it cancels the
transfer. With CheckQuorum, a leader also steps down if a majority has not responded for that long:
it could not commit anything, and clients should try another server. A leader that was removed from
the group stays, without a vote, until a quorum of the others knows that its removal is committed;
if it left earlier, they might wait for its vote.

Source: thesis §3.10 (transfer), §6.2 (stepping down); etcd-io/raft raft.go (MsgTransferLeader,
MsgTimeoutNow, MsgCheckQuorum).
"""

from k8sedu.raft.algorithm import election
from k8sedu.raft.algorithm.messages import Message
from k8sedu.raft.algorithm.quorum import VoteResult, joint_vote_result
from k8sedu.raft.algorithm.replication import FAREWELL, send_append
from k8sedu.raft.algorithm.state import State


def transfer_leadership(state: State, target: str) -> None:
    """Start a transfer to `target`; a follower forwards the request to its leader."""
    if state.role != "leader":
        if state.leader is not None:
            state.send("transfer_leadership", state.leader, context=target)
        return
    if state.config.etcd_rules and target == state.id and state.transferee is not None:
        # In etcd, each new request ends the pending transfer, even one that names the leader.
        state.note("transfer_abandoned", to=state.transferee, is_canceled=True)
        state.transferee = None
    if target in (state.id, state.transferee) or not state.membership.votes(target):
        return
    state.transferee = target
    state.transfer_due_ticks = state.now_ticks + state.config.election_ticks_min
    if state.config.etcd_rules:
        # etcd times the transfer and CheckQuorum with one counter, which restarts here.
        state.quorum_due_ticks = state.transfer_due_ticks
    state.note("transfer_leadership", to=target)
    # A successor with a shorter log could lose the election (§5.4.1), so it catches up first.
    if state.progress[target].match_index == state.last_index:
        state.send("timeout_now", target)
    else:
        send_append(state, target)


def finish_if_ready(state: State, follower: str) -> None:
    """Ask the successor to start its election, if it has caught up."""
    if follower == state.transferee and state.progress[follower].match_index == state.last_index:
        state.send("timeout_now", follower)


def receive_timeout_now(state: State, message: Message) -> None:
    """Start an election at the leader's request: without waiting, without PreVote, and despite the
    leader's lease.
    """
    if state.config.etcd_rules and state.role != "follower":
        # In etcd, a candidate or pre-candidate continues its own campaign.
        return
    if election.may_campaign(state):
        state.restart_election_timer()
        state.note("timeout_now", to=state.id, leader=message.sender)
        # A pre-vote would fail, because the other servers still hear from the leader.
        election.campaign(state, pre=False, context=election.TRANSFER)


def check_quorum(state: State) -> None:
    """Step down if no majority has responded since the last election interval."""
    state.quorum_due_ticks = state.now_ticks + state.config.election_ticks_min
    if not state.config.check_quorum:
        return
    is_active = {
        name: progress.recent_active or name == state.id
        for name, progress in state.progress.items()
    }
    for progress in state.progress.values():
        progress.recent_active = False
    membership = state.membership
    result = joint_vote_result(
        membership.voters, membership.outgoing, is_active, quorum_of=state.quorum_of
    )
    if result is not VoteResult.WON:
        state.become_follower(state.term, None, why="no majority was heard for an election timeout")


def receive_farewell(state: State, message: Message) -> None:
    """Record that a server knows about this leader's removal; step down once a quorum knows."""
    # Like a read, a farewell is confirmed by heartbeat replies, so both use the same table.
    acks = state.read_acks.setdefault(FAREWELL, {})
    acks[message.sender] = True
    membership = state.membership
    result = joint_vote_result(
        membership.voters, membership.outgoing, acks, quorum_of=state.quorum_of
    )
    if result is VoteResult.WON:
        state.become_follower(state.term, None, why="removed from the group")
