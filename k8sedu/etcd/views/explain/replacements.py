"""The faults after which a cluster continues from other data: a forced cluster, and a disk that
loses confirmed writes. They can undo a committed write, and can leave two clusters running.
"""

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.explain.steps import describe_steps
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step


def explain_replacements(servers: Servers, write: Step, until: Step) -> list[Entry]:
    """Return the lines that have replaced data up to a step, and why the members whose data remains
    lacked an earlier write.
    """
    question = servers.question
    forced = [step for step in question.list_steps("force_new_cluster") if step <= until]
    losses = [step for step in question.list_steps("writes_lost") if write < step <= until]
    if not (forced or losses):
        return []
    steps = [*forced, *losses]
    time_us = write.time_us
    for name in sorted({step.actor for step in forced} or {until.actor}):
        steps += list_steps(servers.outages.find_between(name, write.actor, time_us, time_us))
    faults = question.list_steps("unsafe_disk")
    for loss in losses:
        steps += [step for step in faults if step.actor == loss.actor and step < loss][-1:]
    return describe_steps(servers, steps)


def list_forced_members(question: Question) -> frozenset[str]:
    """Return the members of the cluster that was forced last; none if no line has forced one."""
    forced = question.list_steps("force_new_cluster")
    if not forced:
        return frozenset()
    name = forced[-1].actor
    changes = [step for step in question.list_steps("member_change") if step > forced[-1]]
    node = cluster_frame_of(question.step)["nodes"][name]
    # Until it has applied its own changes, the forced member still lists the old members.
    has_applied = any(step.actor == name for step in changes)
    return frozenset([name, *((*node["voters"], *node["learners"]) if has_applied else ())])
