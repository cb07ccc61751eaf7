"""Finds a loop in which an object is deleted and created again, forever.

A typical one is a Job with `ttlSecondsAfterFinished`. Kubernetes deletes the finished Job, and the
controller takes it for missing. This loop has too few writes to count as a busy one.
"""

from k8sedu.kube.sim.custom.search.breaches import Breach, title
from k8sedu.kube.sim.custom.search.equivalence import group_of
from k8sedu.kube.sim.custom.search.plans import has_faults
from k8sedu.kube.sim.custom.search.runs import Outcome, Write
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.language import Words, duration

AT_ONCE_US = 100_000
"""A creation this soon after a deletion is a reaction to it, not work on a schedule."""


def find_recreation_loop(outcome: Outcome) -> Breach | None:
    """Check that the controller does not create the same object again and again, although people
    have done nothing since they created theirs.
    """
    user_writes = (write for write in outcome.writes if write.actor == PERSON)
    if has_faults(outcome.lines) or any(write.verb != "create" for write in user_writes):
        return None
    end_us = outcome.writes[-1].time_us if outcome.is_endless else outcome.end_us
    for recreations in _collect_recreations(outcome).values():
        _, last_creation = recreations[-1]
        # The loop counts as endless if it repeats, and is still going in the run's second half.
        if len(recreations) >= 2 and last_creation.time_us > end_us // 2:
            (_, first), (deletion, second) = recreations[:2]
            message = _describe_loop(outcome, deletion, first, second)
            return Breach("settles", message, second.step, has_cause=True)
    return None


def _collect_recreations(outcome: Outcome) -> dict[str, list[tuple[Write, Write]]]:
    """Return, for each group, the deletions that the controller answered with a creation."""
    deletions: dict[str, Write] = {}
    gone_us: dict[str, int] = {}
    recreations: dict[str, list[tuple[Write, Write]]] = {}
    for write in outcome.writes:
        group = group_of(write.object)
        is_by_controller = write.actor in outcome.actors
        # A controller that has planned its next call may delete objects on a schedule.
        may_be_scheduled = is_by_controller and outcome.pause_us
        if write.verb == "delete" and not may_be_scheduled:
            deletions.setdefault(group, write)
        if write.is_gone or write.verb == "delete":
            gone_us[group] = write.time_us
        elif write.verb == "create" and is_by_controller and group in deletions:
            deletion = deletions.pop(group)
            if write.time_us - gone_us[group] < AT_ONCE_US:
                recreations.setdefault(group, []).append((deletion, write))
    return recreations


def _describe_loop(outcome: Outcome, deletion: Write, first: Write, second: Write) -> Words:
    """Say who deletes the object, and how often."""
    name = title(deletion.object)
    period = duration(second.time_us - first.time_us)
    cause = Words(
        f"Kubernetes deletes {name}, and the controller creates it again.",
        f"Kubernetes 删除 {name}，控制器又重新创建它。",
    )
    if deletion.actor in outcome.actors:
        cause = Words(f"It deletes {name} and creates it again.", f"它删除 {name}，又重新创建。")
    elif deletion.actor == "ttl-after-finished-controller":
        cause = Words(
            f"The finished {name} is deleted after its TTL, and the controller creates it again.",
            f"已完成的 {name} 在 TTL 到期后被删除，控制器又重新创建它。",
        )
    return Words(
        f"**{cause.en}** This repeats every {period.en}, forever.",
        f"**{cause.zh}**这个过程每 {period.zh}重复一次，永不停止。",
    )
