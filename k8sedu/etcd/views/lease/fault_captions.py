"""The captions of the lease picture for faults and changes of the leader."""

from typing import cast

from k8sedu.etcd.views.leadership import read_incident
from k8sedu.etcd.views.lease.headlines import explain_missing_renewal
from k8sedu.etcd.views.lease.moments import Moment
from k8sedu.etcd.views.lease.statements import Statement, make_statement
from k8sedu.language import Words, say
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.moment import reaches_quorum
from k8sedu.trace import Frozen, Step

NO_LEASE = Words("there is no lease to count down", "没有需要倒计时的租约")
PAUSE = Words(
    "it keeps its deadlines, but cannot renew or revoke a lease",
    "它仍记得到期时间，但无法续约或撤销租约",
)


def describe_new_leader(moment: Moment) -> Statement:
    """Say from where a new leader counts down."""
    leader = moment.actor
    if not moment.has_reset:
        return make_statement(
            (f"{leader} becomes the leader", f"{leader} 成为领导者"),
            ("only the leader counts leases down", "只有领导者为租约倒计时"),
        )
    lead = f"The new leader {leader} resets every TTL", f"新领导者 {leader} 重置所有 TTL"
    if any(lease_state.checkpoint_s for lease_state in moment.leases.values()):
        return make_statement(
            lead, ("it starts from a checkpoint where there is one", "有检查点的从检查点算起")
        )
    return make_statement(
        lead, ("it does not know how much time was left", "它不知道原来还剩多少时间")
    )


def describe_lost_leader(moment: Moment) -> Statement:
    """Say how the leader stops, and what becomes of its deadlines."""
    leader = moment.former
    if moment.kind == "pause":
        lead = say("The leader {n} is paused", "领导者 {n} 已暂停", n=leader)
        reason = PAUSE
    elif moment.kind == "crash":
        lead = say("The leader {n} crashes", "领导者 {n} 崩溃", n=leader)
        reason = Words(
            "the deadlines were only in its memory, so the countdown stops",
            "到期时间只在它的内存里，倒计时随之停止",
        )
    else:
        lead = say("The leader {n} steps down", "领导者 {n} 退位", n=leader)
        reason = Words("without a leader, no lease can expire", "没有领导者，租约就不会到期")
    return Statement(lead, reason if moment.leases else NO_LEASE)


def describe_checkpoint(moment: Moment) -> Statement:
    """Say what a checkpoint stores."""
    lease = moment.lease
    remaining_s = moment.detail["remaining_s"]
    return make_statement(
        (
            f"A checkpoint logs {remaining_s} s for lease {lease}",
            f"检查点记下租约 {lease} 还剩 {remaining_s} 秒",
        ),
        ("a new leader starts from the last checkpoint", "新领导者从最近的检查点算起"),
    )


def describe_fault(moment: Moment) -> Statement:
    """Say what a fault means for leases, if it does not end the leadership."""
    step = Step(
        moment.step, moment.time_us, moment.kind, moment.actor, moment.detail, Frozen(moment.frame)
    )
    lead = read_incident(step).text
    if moment.kind == "partition" and (lease_state := moment.leases.get(moment.lease)):
        lead = explain_missing_renewal(lease_state)
    elif not lead.en.startswith((*moment.frame["nodes"], *moment.frame["clients"])):
        # Capitalize the sentence, unless it begins with a name such as n1.
        lead = lead._replace(en=lead.en[:1].upper() + lead.en[1:])
    return Statement(lead, _explain_fault_effect(moment))


def _explain_fault_effect(moment: Moment) -> Words:
    if moment.lease:
        return say(
            "etcd only sees that KeepAlives for lease {n} no longer arrive",
            "etcd 只能发现租约 {n} 的 KeepAlive 不再到来",
            n=moment.lease,
        )
    if moment.kind == "client_restart":
        return Words("a restarted client remembers no lease", "重启的客户端不记得任何租约")
    if not moment.leases:
        return NO_LEASE
    if paused := moment.paused_leader:
        return say("the leader {n} is still paused", "领导者 {n} 仍处于暂停状态", n=paused)
    if not moment.leader:
        return Words("there is no leader, so no lease counts down", "没有领导者，租约不倒计时")
    if not moment.former:
        # The gap has ended without an election, so a paused leader has resumed.
        return Words("it still has its old deadlines", "它仍然记得原来的到期时间")
    if not reaches_quorum(cast("GroupFrame", moment.frame), moment.leader):
        return say(
            "{n} still counts down, but has no quorum to revoke a lease",
            "{n} 仍在倒计时，但没有撤销租约所需的法定人数",
            n=moment.leader,
        )
    return say("the leader {n} still counts down", "领导者 {n} 仍在倒计时", n=moment.leader)
