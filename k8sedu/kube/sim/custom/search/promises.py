"""What every controller promises, whatever it does. Each promise is a function that reads a run and
returns how it was broken. Those that compare several runs are in `comparisons` and
`final_state`.

An `Outcome` is a finished run, and a `Breach` is a broken promise; its step is -1 if no single step
is to blame. A *call* is one run of the reconcile function, for one *subject*. A run `is_endless` if
it was cut off at the limit of writes or requests.
"""

import json
from collections.abc import Callable, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.sim.connection import format_object_name
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title, title_of
from k8sedu.kube.sim.custom.search.comparisons import NEW_US, ends_alike, undoes, works_once
from k8sedu.kube.sim.custom.search.equivalence import (
    Fields,
    extract_desired_state,
    group_of,
    is_finished,
)
from k8sedu.kube.sim.custom.search.final_state import describe_unreverted_edit, follows
from k8sedu.kube.sim.custom.search.repetitions import find_recreation_loop
from k8sedu.kube.sim.custom.search.runs import (
    MAX_CONTROLLER_REQUESTS,
    MAX_CONTROLLER_WRITES,
    Outcome,
)
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.language import Words
from k8sedu.trace import Step

SHOWN_FAILURES = 3
"""The number of identical failures after which a film ends."""
BUSY_US = 60_000_000
"""A controller that needs longer than this to use up the writes of a run is not in a busy loop."""


class Promise(NamedTuple):
    """A promise that the search can check."""

    says: Words
    judge: Callable[[Outcome, Baselines], Breach | None]
    """A function that is called with a run, and with the similar runs without faults."""


def _check_settles(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that the controller stops writing, and that its last calls succeed."""
    alive = {format_object_name(api_object): api_object for api_object in outcome.objects}
    if outcome.is_endless:
        return find_recreation_loop(outcome) or (
            None if is_periodic(outcome) else _describe_endless_loop(outcome, alive)
        )
    for name, failures in _collect_last_failures(outcome).items():
        if name in alive and outcome.end_us - failures[0].time_us > NEW_US:
            last_shown = failures[:SHOWN_FAILURES][-1]
            return Breach(
                "settles", _describe_failing_calls(alive[name], last_shown), last_shown.index
            )
    return find_recreation_loop(outcome)


def is_periodic(outcome: Outcome) -> bool:
    """Return whether a run has used up its writes only because it was long."""
    user_write_times = [write.time_us for write in outcome.writes if write.actor == PERSON]
    return (
        outcome.is_endless
        and outcome.steps[-1].time_us > max(user_write_times, default=0) + BUSY_US
    )


def _collect_last_failures(outcome: Outcome) -> dict[str, list[Step]]:
    """Return the failures of each object since its last successful call."""
    failures: dict[str, list[Step]] = {}
    last_kinds: dict[str, str] = {}
    for step in outcome.steps:
        if step.kind not in {"call", "failed"}:
            continue
        name = step.detail.object
        if step.kind == "failed":
            failures.setdefault(name, []).append(step)
        elif last_kinds.get(name) == "call":  # the call before this one did not fail
            failures.pop(name, None)
        last_kinds[name] = step.kind
    return {name: steps for name, steps in failures.items() if last_kinds[name] == "failed"}


def _describe_endless_loop(outcome: Outcome, alive: Mapping[str, ApiObject]) -> Breach | None:
    """Describe an endless loop. If the object has been deleted, the loop ends as soon as the
    controller is notified.
    """
    writes = outcome.own_writes()
    if len(writes) < MAX_CONTROLLER_WRITES:
        # So it is the limit of requests that has ended the run.
        message = Words(
            f"It does not stop: it has sent {MAX_CONTROLLER_REQUESTS:,} requests.",
            f"它停不下来：已经发送了 {MAX_CONTROLLER_REQUESTS:,} 个请求。",
        )
        return Breach("settles", message, len(outcome.steps) - 1)
    call = outcome.call_of(writes[-1].step)
    owners = {owner.uid for owner in writes[-1].object.metadata.owner_references}
    uids = {api_object.metadata.uid for api_object in alive.values()}
    if (call is not None and call.detail.object not in alive) or (owners and not owners & uids):
        return None
    # The rate is measured over the second half of the writes.
    count = len(writes) // 2
    took_s = (writes[-1].time_us - writes[-count].time_us) / 1e6
    message = Words(
        f"It does not stop: {count} writes in {took_s:.2g} s.",
        f"它停不下来：{took_s:.2g} 秒内写入了 {count} 次。",
    )
    return Breach("settles", message, writes[-1].step)


def _describe_failing_calls(api_object: ApiObject, step: Step) -> Words:
    """Say that every call for an object fails, and where."""
    line = step.detail.line
    error = step.detail.error
    location = Words(f" in line {line}", f"在第 {line} 行") if line else Words("", "")
    if api_object.metadata.deletion_timestamp:
        return Words(
            f"{title(api_object)} never goes away, because every call for it fails{location.en}: {error}.",
            f"{title(api_object)} 一直删不掉，因为每次调用都{location.zh}失败：{error}。",
        )
    return Words(
        f"Every call for {title(api_object)} fails{location.en}: {error}.",
        f"对 {title(api_object)} 的每次调用都{location.zh}失败：{error}。",
    )


def _check_spares_others(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that the controller deletes only what it has created for the same object. What a
    controller of Kubernetes creates, such as the Pod of a Deployment, counts like its owner or
    the object that caused it.
    """
    created_for: dict[str, str] = {}  # UID → the object or person for whom it was created
    uid_by_step: dict[int, str] = {}
    for write in outcome.writes:
        call = outcome.call_of(write.step)
        subject = call.detail.object if call is not None else write.actor
        uid = write.object.metadata.uid
        uid_by_step[write.step] = uid
        owner = write.object.controller
        if write.verb == "create" and (call is not None or write.actor == PERSON):
            created_for[uid] = subject
        elif write.verb == "create":
            cause = (
                owner.uid
                if owner
                else uid_by_step.get(outcome.steps[write.step].detail.because, "")
            )
            if cause in created_for:
                created_for[uid] = created_for[cause]
        elif (
            write.verb == "delete" and call is not None and created_for.get(uid, subject) != subject
        ):
            handled = title_of(subject)
            deleted = title(write.object)
            creator = creator_zh = title_of(created_for[uid])
            if created_for[uid] == PERSON:
                creator = "a person"
                creator_zh = "其他人"
            message = Words(
                f"While it handled {handled}, it deleted {deleted}, which belongs to {creator}.",
                f"它在处理 {handled} 时删除了 {deleted}，而这个对象属于 {creator_zh}。",
            )
            return Breach("spares others", message, write.step)
    return None


def _check_keeps_user_fields(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that the controller does not overwrite fields that a person has set."""
    # By UID: the fields that a person has set, and all fields after the previous write.
    user_fields: dict[str, Fields] = {}
    previous_fields: dict[str, Fields] = {}
    for write in outcome.writes:
        if not outcome.is_subject(write.object) or write.verb == "delete" or write.is_gone:
            continue
        uid = write.object.metadata.uid
        fields = extract_desired_state(write.object)
        if write.actor == PERSON:
            previous = previous_fields.get(uid, {})
            changed = {
                path: value
                for path, value in fields.items()
                if previous.get(path) != value and value != {}
            }
            still_present = {
                path: value for path, value in user_fields.get(uid, {}).items() if path in fields
            }
            user_fields[uid] = still_present | changed
        else:
            for path, value in user_fields.get(uid, {}).items():
                if fields.get(path) != value:
                    field = f"{'.'.join(path)}: {json.dumps(value, ensure_ascii=False)}"
                    message = Words(
                        f"`{field}`, which a person has set in {title(write.object)}, is lost.",
                        f"有人在 {title(write.object)} 中设置的 `{field}` 丢失了。",
                    )
                    return Breach("keeps wishes", message, write.step)
        previous_fields[uid] = fields
    return None


def _check_cleans_up(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that a deleted object disappears, together with everything that was created for it."""
    deleted = {
        write.object.metadata.uid: write.object
        for write in outcome.writes
        if write.actor == PERSON and write.verb == "delete" and outcome.is_subject(write.object)
    }
    if not deleted:
        return None
    for api_object in outcome.objects:
        if api_object.metadata.uid in deleted:
            name = title(api_object)
            finalizers = ", ".join(api_object.metadata.finalizers)
            message = Words(
                f"{name} was deleted, but it never goes away: its finalizer {finalizers} remains.",
                f"{name} 已被删除，却一直不消失：终结器（finalizer） {finalizers} 还在。",
            )
            return Breach("cleans up", message, -1)
    gone_names = set(map(format_object_name, deleted.values()))
    # A name that has been reused may rightly have children again.
    gone_names -= set(map(format_object_name, outcome.objects))
    remaining_uids = {api_object.metadata.uid for api_object in outcome.objects}
    deletion_step = max(
        write.step for write in outcome.writes if write.object.metadata.uid in deleted
    )
    for write in outcome.own_writes():
        call = outcome.call_of(write.step)
        is_leftover = write.verb == "create" and write.object.metadata.uid in remaining_uids
        if is_leftover and call is not None and call.detail.object in gone_names:
            owner = title_of(call.detail.object)
            message = Words(
                f"{title(write.object)} is left, although {owner} has been deleted.",
                f"{owner} 已经删除，{title(write.object)} 却留了下来。",
            )
            return Breach("cleans up", message, write.step if write.step > deletion_step else -1)
    return None


def _check_repairs(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that the controller restores a child that a person has deleted or edited."""
    message = _describe_lost_child(outcome, baselines) or describe_unreverted_edit(
        outcome, baselines
    )
    if message is None:
        return None
    child = [write.object for write in outcome.writes if write.actor == PERSON][-1]
    reason = _explain_missing_call(outcome, child)
    return Breach("repairs", Words(message.en + reason.en, message.zh + reason.zh), -1)


def _describe_lost_child(outcome: Outcome, baselines: Baselines) -> Words | None:
    """Check that the controller replaces an object that it has created, if a person deletes this
    object at the end of the run. A Job that would have finished or gone anyway is not missed.
    """
    child_uids = {
        write.object.metadata.uid for write in outcome.own_writes() if write.verb == "create"
    }
    user_writes = [write for write in outcome.writes if write.actor == PERSON]
    deleted = user_writes[-1].object if user_writes and user_writes[-1].verb == "delete" else None
    if deleted is None or deleted.metadata.uid not in child_uids:
        return None
    if any(write.verb != "create" for write in user_writes[:-1]):
        return None  # after an earlier change, the child may no longer be needed
    if any(group_of(api_object) == group_of(deleted) for api_object in outcome.objects):
        return None  # it has been replaced
    baseline_objects = [
        api_object
        for api_object in baselines.run_without_verb("delete").objects
        if not is_finished(api_object)
    ]
    if group_of(deleted) not in map(group_of, baseline_objects):
        return None
    name = title(deleted)
    return Words(
        f"A person deleted {name}, and it was never created again.",
        f"有人删除了 {name}，它却再也没有被创建。",
    )


def _explain_missing_call(outcome: Outcome, child: ApiObject) -> Words:
    """Say why a change of a child does not lead to a call, if that is so."""
    if type(child) not in {outcome.kind(kind) for kind in outcome.controller.watches}:
        kind = child.KIND
        return Words(f" The controller does not watch {kind}s.", f"控制器没有监视 {kind}。")
    if child.controller is None:
        return Words(
            " It has no owner, so this does not lead to a call.",
            "它没有属主，所以这不会引起调用。",
        )
    return Words("", "")


PROMISES: Mapping[str, Promise] = {
    "spares others": Promise(
        Words("It deletes only what it has created.", "它只删除自己创建的对象。"),
        _check_spares_others,
    ),
    "settles": Promise(Words("At some point it is finished.", "它总会结束工作。"), _check_settles),
    "keeps wishes": Promise(
        Words("What a person has written stays.", "人写下的内容保持不变。"),
        _check_keeps_user_fields,
    ),
    "cleans up": Promise(
        Words("After a deletion, nothing is left.", "删除之后什么也不剩。"), _check_cleans_up
    ),
    "repairs": Promise(
        Words("What is deleted or edited is restored.", "被删除或修改的对象会恢复。"),
        _check_repairs,
    ),
    "undoes": Promise(
        Words("Nothing is left of a change that was undone.", "撤销的改动不留痕迹。"), undoes
    ),
    "follows": Promise(
        Words("A changed object ends like a new one.", "修改过的对象与新建的对象结果相同。"),
        follows,
    ),
    "ends alike": Promise(
        Words("The result does not depend on faults and order.", "结果与故障和顺序无关。"),
        ends_alike,
    ),
    "works once": Promise(
        Words("It creates and deletes nothing needlessly.", "它不做多余的创建和删除。"),
        works_once,
    ),
}
"""Name → built-in promise. The first ones give the clearest explanations of a mistake."""
