"""The headlines for a lease that ends, is reset by a new leader, or is no longer renewed."""

from k8sedu.etcd.views.lease.moments import LeaseState, Moment, lease_of
from k8sedu.language import Words


def make_end_headline(moment: Moment) -> Words:
    """Say that a lease has expired or was revoked, and what became of its keys."""
    lease = moment.lease
    count = len(moment.changes)
    en, zh = ("expired", "已到期") if moment.is_expiry else ("was revoked", "已被撤销")
    before = moment.before[moment.lease]
    if moment.is_stale_expiry:
        return Words(
            f"Lease {lease} is gone: it had expired on a former leader",
            f"租约 {lease} 已不存在：它在原来的领导者上已经到期",
        )
    if moment.is_expiry and before.was_reset and before.has_expired:
        return Words(
            f"Lease {lease} expired late: a new leader had reset its TTL",
            f"租约 {lease} 推迟到期：新领导者重置过它的 TTL",
        )
    if not moment.detail["changed"]:
        return Words(f"Lease {lease} {en} with no keys attached", f"租约 {lease} {zh}，上面没有键")
    if not count:  # a run without frames does not record which keys they were
        return Words(
            f"Lease {lease} {en}, and its keys were deleted", f"租约 {lease} {zh}，它的键被删除"
        )
    if count == 1:
        return Words(
            f"Lease {lease} {en}, and its key was deleted", f"租约 {lease} {zh}，它的键被删除"
        )
    return Words(
        f"Lease {lease} {en}: one revision deleted its {count} keys",
        f"租约 {lease} {zh}：它的 {count} 个键在同一个修订版本中被删除",
    )


def make_reset_headline(moment: Moment) -> Words:
    """Say how a new leader restarts the countdowns."""
    if any(lease_state.checkpoint_s for lease_state in moment.leases.values()):
        return Words(
            f"The new leader {moment.actor} counts from the last checkpoint",
            f"新领导者 {moment.actor} 从最近的检查点开始倒计时",
        )
    return Words(
        f"The new leader {moment.actor} gave every lease its full TTL again",
        f"新领导者 {moment.actor} 为每个租约重新给足了 TTL",
    )


def find_first_unrenewed(moment: Moment) -> LeaseState | None:
    """Return the lease that expires first among those that no client renews."""
    # A client cannot renew a lease before it has the answer to its grant.
    requests = (client["request"] for client in moment.frame["clients"].values())
    pending_grants = {lease_of(request) for request in requests if request.startswith("grant ")}
    unrenewed = (
        lease_state for lease_state in moment.leases.values() if lease_state.renewal != "renewed"
    )
    candidates = (
        lease_state
        for lease_state in unrenewed
        if lease_state.lease not in pending_grants or lease_state.has_expired
    )
    return min(candidates, key=lambda lease_state: lease_state.expiry_us or 0, default=None)


def explain_missing_renewal(lease_state: LeaseState) -> Words:
    """Say why no client renews a lease."""
    lease = lease_state.lease
    client = lease_state.client
    if lease_state.renewal == "unwanted":
        return Words(f"No client is renewing lease {lease}", f"没有客户端为租约 {lease} 续约")
    en, zh = {
        "stopped": ("has crashed", "已崩溃"),
        "paused": ("is paused", "已暂停"),
        "cut": ("is cut off", "被隔离"),
    }[lease_state.renewal]
    return Words(
        f"{client} {en}, so lease {lease} is not renewed", f"{client} {zh}，租约 {lease} 无人续约"
    )
