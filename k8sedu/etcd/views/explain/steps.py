"""Steps of a cluster as entries of an explanation."""

from collections.abc import Iterable

from k8sedu.etcd.run_frames import cluster_frame_of, get_decisions
from k8sedu.etcd.views.member import record_captions
from k8sedu.etcd.views.member.captions import sentence
from k8sedu.language import Words, sentences
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step


def describe_steps(servers: Servers, steps: Iterable[Step]) -> list[Entry]:
    """Return etcd's caption for each step that has one, and otherwise Raft's."""
    entries = []
    for step in steps:
        text = describe_record(servers.question, step) or sentence([step])
        entries += [Entry.of(step, text)] if text else servers.describe_steps([step])
    return list(dict.fromkeys(entries))


def describe_record(question: Question, step: Step) -> Words | None:
    """Return a restart or a snapshot in the words of the member's record, if it has one."""
    node = cluster_frame_of(step)["nodes"].get(step.actor)
    if node is None:
        return None
    decisions = get_decisions(node)
    if step.kind == "restart" and "start" in decisions:
        count = question.run.parameters["snapshot_count"]
        return record_captions.describe_start(
            step.actor, decisions["start"], decisions["crash"], snapshot_count=count
        )
    if step.kind == "snapshot" and "snapshot" in decisions:
        return record_captions.describe_snapshot(decisions["snapshot"])
    if step.kind == "snapshot_installed" and "install" in decisions:
        lead = sentence([step])
        reason = record_captions.explain_install(step.actor, decisions["install"])
        return lead and sentences(lead, reason)
    return None


def list_commits(question: Question, *kinds: str) -> list[Step]:
    """Return the step that first applies each entry of these kinds."""
    firsts: dict[tuple[int, int], Step] = {}
    for step in question.list_steps(*kinds):
        firsts.setdefault((step.detail["term"], step.detail["index"]), step)
    return list(firsts.values())


def list_alarm_steps(question: Question, until_us: int) -> list[Step]:
    """Return the refusal and the entry with which the alarm that is active at a time has begun."""
    raised = None
    for step in list_commits(question, "alarm"):
        if step.time_us <= until_us and step.detail["action"] == "DEACTIVATE":
            raised = None
        elif step.time_us <= until_us and step.detail["action"] == "ACTIVATE":
            raised = raised or step
    if raised is None:
        return []
    requests = question.list_steps("receive_client_request", "client_request")
    refusals = [step for step in requests if step.detail.get("request") == raised.detail["request"]]
    return [*refusals, raised]
