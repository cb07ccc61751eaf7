"""The last step of the lease picture, which says how a period has turned out."""

from collections.abc import Sequence
from itertools import takewhile

from k8sedu.etcd.views.lease.captions import STALE_EXPIRY, Title, caption, fit_title, list_titles
from k8sedu.etcd.views.lease.headlines import make_end_headline
from k8sedu.etcd.views.lease.moments import SECOND_US, Moment
from k8sedu.etcd.views.lease.statements import make_statement
from k8sedu.language import Words
from k8sedu.stage.scenes.axis import duration


def _find_overdue(moments: Sequence[Moment]) -> Moment | None:
    """Return an expiry whose revocation was proposed a while ago, and is still not committed."""
    last = moments[-1]
    if last.kind == "violation":
        return None
    expiries = {moment.lease: moment for moment in moments if moment.kind == "lease_expired"}
    for lease, lease_state in last.leases.items():
        # `endings` has the proposed revocations. Once a new leader has restarted the countdown, the
        # lease is no longer stuck.
        is_stuck = lease_state.endings and (lease_state.has_expired or not last.leader)
        if is_stuck and lease in expiries and last.time_us - expiries[lease].time_us > SECOND_US:
            return expiries[lease]
    return None


def _explain_overdue(expiry: Moment) -> tuple[Title, Words]:
    lease = expiry.lease
    title = Words(
        f"Lease {lease} expired, but its revocation is not committed",
        f"租约 {lease} 已到期，但撤销尚未提交",
    )
    explanation = make_statement(
        (f"Lease {lease} still exists", f"租约 {lease} 仍然存在"),
        ("deleting it and its keys needs a quorum", "删除它和它的键需要法定人数"),
    )
    return fit_title(Title(title, lease), expiry), explanation.full


def explain_end(shown: Sequence[Moment]) -> tuple[Title, Words]:
    """Return the headline and the caption that say how a period has ended, and why."""
    last = shown[-1]
    ends = [moment for moment in shown if moment.kind == "lease_revoke"]
    if overdue := _find_overdue(shown):
        return _explain_overdue(overdue)
    if not ends or last.kind == "violation" or (last.leases and not last.leader):
        # A headline about a grant would not say what became of the lease.
        return list_titles(shown, has_grants=False)[-1], caption(last)
    end = ends[-1]
    lease = end.lease
    title = make_end_headline(end)
    time = duration(end.time_us)
    why = "a client revoked it", "客户端撤销了它"
    if end.is_stale_expiry:
        why = STALE_EXPIRY
    elif end.is_expiry:
        why = "no KeepAlive reached the leader in time", "没有 KeepAlive 及时到达领导者"
        if end.changes and _was_written_in_vain(end, shown):
            title = Words(
                f"Lease {lease} expired: writing a key does not renew it",
                f"租约 {lease} 已到期：写入键不会续约",
            )
    if end.lease in last.leases:
        # A new lease has been granted with the same ID.
        title = Words(
            f"Lease {lease} was removed at {time}; only then was its ID free",
            f"租约 {lease} 在 {time} 被移除，此后它的 ID 才能再用",
        )
    bold = f"Lease {lease} ended at {time}", f"租约 {lease} 在 {time} 结束"
    return fit_title(Title(title, lease), end), make_statement(bold, why).full


def _was_written_in_vain(end: Moment, shown: Sequence[Moment]) -> bool:
    """Return whether a key of a lease was written again after the last renewal before its end."""
    if end.before[end.lease].renewal != "unwanted" or end.before[end.lease].is_failing:
        return False  # the client has tried to send KeepAlives, too
    earlier = (moment for moment in reversed(shown) if moment.step < end.step)
    kinds = (moment.kind for moment in earlier if moment.lease == end.lease)
    return "rewrite" in takewhile(lambda kind: kind not in ("keep_alive", "lease_grant"), kinds)
