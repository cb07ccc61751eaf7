"""What every controller promises, whatever it does. Each promise is a function that reads a run and
returns how it was broken. Those that compare several runs are in `comparisons` and
`final_state`.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.sim.connection import named
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title, title_of
from k8sedu.kube.sim.custom.search.comparisons import NEW_US, ends_alike, undoes, works_once
from k8sedu.kube.sim.custom.search.final_state import follows, kept_edit
from k8sedu.kube.sim.custom.search.likeness import Fields, group_of, is_finished, wishes_in
from k8sedu.kube.sim.custom.search.repetitions import recreation
from k8sedu.kube.sim.custom.search.runs import MOST_REQUESTS, MOST_WRITES, Outcome
from k8sedu.kube.sim.people import NAME as PERSON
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


def _settles(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that the controller stops writing, and that its last calls succeed."""
    alive = {named(found): found for found in outcome.objects}
    if outcome.is_endless:
        return recreation(outcome) or (None if is_periodic(outcome) else _endless(outcome, alive))
    for name, failures in _last_failures(outcome).items():
        if name in alive and outcome.end_us - failures[0].time_us > NEW_US:
            shown = failures[:SHOWN_FAILURES][-1]
            return Breach("settles", _failing(alive[name], shown), shown.index)
    return recreation(outcome)


def is_periodic(outcome: Outcome) -> bool:
    """Return whether a run has used up its writes only because it was long."""
    typed = [write.time_us for write in outcome.writes if write.actor == PERSON]
    return outcome.is_endless and outcome.steps[-1].time_us > max(typed, default=0) + BUSY_US


def _last_failures(outcome: Outcome) -> dict[str, list[Step]]:
    """Return the failures of each object since its last successful call."""
    failures: dict[str, list[Step]] = {}
    last: dict[str, str] = {}
    for step in outcome.steps:
        if step.kind not in {"call", "failed"}:
            continue
        name = step.detail.object
        if step.kind == "failed":
            failures.setdefault(name, []).append(step)
        elif last.get(name) == "call":  # the call before this one did not fail
            failures.pop(name, None)
        last[name] = step.kind
    return {name: found for name, found in failures.items() if last[name] == "failed"}


def _endless(outcome: Outcome, alive: Mapping[str, ApiObject]) -> Breach | None:
    """Describe an endless loop. If the object has been deleted, the loop ends as soon as the
    controller is notified.
    """
    own = outcome.own_writes()
    if len(own) < MOST_WRITES:
        says = Words(
            f"It does not stop: it has sent {MOST_REQUESTS:,} requests.",
            f"它停不下来：已经发送了 {MOST_REQUESTS:,} 个请求。",
        )
        return Breach("settles", says, len(outcome.steps) - 1)
    call = outcome.call_of(own[-1].step)
    owners = {owner.uid for owner in own[-1].object.metadata.owner_references}
    uids = {found.metadata.uid for found in alive.values()}
    if (call is not None and call.detail.object not in alive) or (owners and not owners & uids):
        return None
    number = len(own) // 2
    took_s = (own[-1].time_us - own[-number].time_us) / 1e6
    says = Words(
        f"It does not stop: {number} writes in {took_s:.2g} s.",
        f"它停不下来：{took_s:.2g} 秒内写入了 {number} 次。",
    )
    return Breach("settles", says, own[-1].step)


def _failing(found: ApiObject, step: Step) -> Words:
    """Say that every call for an object fails, and where."""
    line = step.detail.line
    error = step.detail.error
    where = Words(f" in line {line}", f"在第 {line} 行") if line else Words("", "")
    if found.metadata.deletion_timestamp:
        return Words(
            f"{title(found)} never goes away, because every call for it fails{where.en}: {error}.",
            f"{title(found)} 一直删不掉，因为每次调用都{where.zh}失败：{error}。",
        )
    return Words(
        f"Every call for {title(found)} fails{where.en}: {error}.",
        f"对 {title(found)} 的每次调用都{where.zh}失败：{error}。",
    )


def _spares_others(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that the controller deletes only what it has created for the same object. What a
    controller of Kubernetes creates, such as the Pod of a Deployment, counts like its owner or
    the object that caused it.
    """
    makers: dict[str, str] = {}  # UID → the object or person for whom it was created
    uids: dict[int, str] = {}
    for write in outcome.writes:
        call = outcome.call_of(write.step)
        about = call.detail.object if call is not None else write.actor
        uid = write.object.metadata.uid
        uids[write.step] = uid
        owner = write.object.controller
        if write.verb == "create" and (call is not None or write.actor == PERSON):
            makers[uid] = about
        elif write.verb == "create":
            cause = owner.uid if owner else uids.get(outcome.steps[write.step].detail.because, "")
            if cause in makers:
                makers[uid] = makers[cause]
        elif write.verb == "delete" and call is not None and makers.get(uid, about) != about:
            handled = title_of(about)
            deleted = title(write.object)
            creator = creator_zh = title_of(makers[uid])
            if makers[uid] == PERSON:
                creator = "a person"
                creator_zh = "其他人"
            says = Words(
                f"While it handled {handled}, it deleted {deleted}, which belongs to {creator}.",
                f"它在处理 {handled} 时删除了 {deleted}，而这个对象属于 {creator_zh}。",
            )
            return Breach("spares others", says, write.step)
    return None


def _keeps_wishes(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that the controller does not overwrite fields that a person has set."""
    wishes: dict[str, Fields] = {}
    before: dict[str, Fields] = {}
    for write in outcome.writes:
        if not outcome.is_subject(write.object) or write.verb == "delete" or write.is_gone:
            continue
        uid = write.object.metadata.uid
        fields = wishes_in(write.object)
        if write.actor == PERSON:
            known = before.get(uid, {})
            changed = {
                path: value
                for path, value in fields.items()
                if known.get(path) != value and value != {}
            }
            kept = {path: value for path, value in wishes.get(uid, {}).items() if path in fields}
            wishes[uid] = kept | changed
        else:
            for path, value in wishes.get(uid, {}).items():
                if fields.get(path) != value:
                    field = f"{'.'.join(path)}: {json.dumps(value, ensure_ascii=False)}"
                    says = Words(
                        f"`{field}`, which a person has set in {title(write.object)}, is lost.",
                        f"有人在 {title(write.object)} 中设置的 `{field}` 丢失了。",
                    )
                    return Breach("keeps wishes", says, write.step)
        before[uid] = fields
    return None


def _cleans_up(outcome: Outcome, _: Baselines) -> Breach | None:
    """Check that a deleted object disappears, together with everything that was created for it."""
    deleted = {
        write.object.metadata.uid: write.object
        for write in outcome.writes
        if write.actor == PERSON and write.verb == "delete" and outcome.is_subject(write.object)
    }
    if not deleted:
        return None
    for found in outcome.objects:
        if found.metadata.uid in deleted:
            name = title(found)
            finalizers = ", ".join(found.metadata.finalizers)
            says = Words(
                f"{name} was deleted, but it never goes away: its finalizer {finalizers} remains.",
                f"{name} 已被删除，却一直不消失：终结器（finalizer） {finalizers} 还在。",
            )
            return Breach("cleans up", says, -1)
    gone = set(map(named, deleted.values()))
    gone -= set(map(named, outcome.objects))
    left = {found.metadata.uid for found in outcome.objects}
    deletion = max(write.step for write in outcome.writes if write.object.metadata.uid in deleted)
    for write in outcome.own_writes():
        call = outcome.call_of(write.step)
        is_left = write.verb == "create" and write.object.metadata.uid in left
        if is_left and call is not None and call.detail.object in gone:
            owner = title_of(call.detail.object)
            says = Words(
                f"{title(write.object)} is left, although {owner} has been deleted.",
                f"{owner} 已经删除，{title(write.object)} 却留了下来。",
            )
            return Breach("cleans up", says, write.step if write.step > deletion else -1)
    return None


def _repairs(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that the controller restores a child that a person has deleted or edited."""
    says = _lost_child(outcome, baselines) or kept_edit(outcome, baselines)
    if says is None:
        return None
    child = [write.object for write in outcome.writes if write.actor == PERSON][-1]
    why = _why_no_call(outcome, child)
    return Breach("repairs", Words(says.en + why.en, says.zh + why.zh), -1)


def _lost_child(outcome: Outcome, baselines: Baselines) -> Words | None:
    """Check that the controller replaces an object that it has created, if a person deletes this
    object at the end of the run. A Job that would have finished or gone anyway is not missed.
    """
    own = {write.object.metadata.uid for write in outcome.own_writes() if write.verb == "create"}
    typed = [write for write in outcome.writes if write.actor == PERSON]
    deleted = typed[-1].object if typed and typed[-1].verb == "delete" else None
    if deleted is None or deleted.metadata.uid not in own:
        return None
    if any(write.verb != "create" for write in typed[:-1]):
        return None  # after an earlier change, the child may no longer be needed
    if any(group_of(found) == group_of(deleted) for found in outcome.objects):
        return None  # it has been replaced
    kept = [found for found in baselines.without("delete").objects if not is_finished(found)]
    if group_of(deleted) not in map(group_of, kept):
        return None
    name = title(deleted)
    return Words(
        f"A person deleted {name}, and it was never created again.",
        f"有人删除了 {name}，它却再也没有被创建。",
    )


def _why_no_call(outcome: Outcome, child: ApiObject) -> Words:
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
        Words("It deletes only what it has created.", "它只删除自己创建的对象。"), _spares_others
    ),
    "settles": Promise(Words("At some point it is finished.", "它总会结束工作。"), _settles),
    "keeps wishes": Promise(
        Words("What a person has written stays.", "人写下的内容保持不变。"), _keeps_wishes
    ),
    "cleans up": Promise(
        Words("After a deletion, nothing is left.", "删除之后什么也不剩。"), _cleans_up
    ),
    "repairs": Promise(
        Words("What is deleted or edited is restored.", "被删除或修改的对象会恢复。"), _repairs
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
