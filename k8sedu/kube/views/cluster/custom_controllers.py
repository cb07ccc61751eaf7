"""What a film says about controllers that you write yourself: what triggered a call, what the
function saw, and which changes were still missing in its cache.

A wrong action is often correct from the controller's point of view. For example, it created a third
Pod because its cache contained only one. So the caption of a call describes both: what the function
saw, and what had already happened.

A "call" step, and each later "read" step of that call, has two lists in its detail:
- `saw`: each read of the cache, as the kind, the name ("" for a list) and the number of results.
- `newer`: each outdated object, with the index of the write that the cache lacks.
`because` is the index of the step's cause. An unknown index is -1.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.views.cluster.names import (
    before_and_after,
    caption_with_actor,
    describe_any_write,
    label_object,
    label_objects,
    object_of,
)
from k8sedu.language import Words, duration, inflect, join_with_commas
from k8sedu.stage.layout.labels import Labels
from k8sedu.trace import Frozen, Step, Trace

CALLS = ("call", "read", "failed", "notified")
"""The kinds of steps that only these controllers have."""
BOXES = ("own", "own-2", "own-3", "own-4")
"""The IDs of the boxes that a picture has room for."""
MAX_NAMED_OBJECTS = 2
"""The maximum number of objects missing in a controller's cache that a caption names."""
LONGEST_CODE = 60
SPACE = "\xa0"
"""A space that prevents a line break."""
STOPPED = Words("stopped", "已停止")
CHANGES = {
    "create": Words("was created", "创建"),
    "delete": Words("was deleted", "删除"),
    "update": Words("had changed", "修改"),
}
PLURAL_CHANGES = {"create": "were created", "delete": "were deleted", "update": "had changed"}
LOOP_THRESHOLD = 5
"""The number of consecutive writes without a visible change that count as an endless loop."""
NO_EFFECT = ("status", "refused", "conflict")
"""The kinds of steps that do not make the call that caused them worth showing."""


def list_custom_controllers(frame: Frozen) -> tuple[str, ...]:
    """Return the names of the custom controllers in a frame."""
    components = frame.get("components", Frozen())
    return tuple(name for name, component in components.items() if component.get("is_custom"))


def group_controllers_by_box(names: Sequence[str]) -> dict[str, Sequence[str]]:
    """Return the ID of each box for custom controllers, with the controllers that it shows. If
    there are too many, the remaining ones share the last box.

    >>> group_controllers_by_box(["a", "b"]), group_controllers_by_box("abcde")["own-4"]
    ({'own': ['a'], 'own-2': ['b']}, 'de')
    """
    groups = {}
    for place, box in enumerate(BOXES[: len(names)]):
        end = len(names) if box == BOXES[-1] else place + 1
        groups[box] = names[place:end]
    return groups


def box_of(name: str, frame: Frozen) -> str:
    """Return the ID of the box that shows a custom controller, or "" for any other component."""
    return next(
        (
            box
            for box, names in group_controllers_by_box(list_custom_controllers(frame)).items()
            if name in names
        ),
        "",
    )


def label_controllers(names: tuple[str, ...], width: float) -> Labels:
    """Return the labels of custom controllers. If there are several, "-controller" is dropped.

    >>> list(label_controllers(("shop-controller", "shop-controller-2"), 60).values())
    ['shop', 'shop-2']
    """
    short = tuple(name.replace("-controller", "") for name in names)
    texts = short if len(set(short)) == len(names) > 1 else names
    return Labels(zip(names, label_objects(texts, width).values(), strict=True))


def last_call(trace: Trace, last: int, names: Sequence[str]) -> Step | None:
    """Return the last call of these controllers up to a step, or None if there was no call."""
    steps = (step for step in reversed(trace.steps[: last + 1]) if step.actor in names)
    return next((step for step in steps if step.kind in {"call", "read"}), None)


def classify_custom_step(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a step of a custom controller or a write of a custom resource. It
    is "" if the film leaves out the step: a call that changes nothing, an error that the API server
    has just named, or a write that does not change the picture.
    """
    if step.kind not in CALLS:
        before, after = before_and_after(trace, step)
        verb = "end" if step.detail.get("gone") else step.kind
        if before == after and step.kind != "delete":
            # A loop gets a single beat, at the write that reaches the threshold.
            return "loop" if _count_self_triggered_writes(trace, step) == LOOP_THRESHOLD else ""
        return f"{verb} {object_of(step)[0]}"
    if step.kind == "failed":
        earlier = reversed(trace.steps[: step.index])
        previous = next(
            (earlier_step for earlier_step in earlier if earlier_step.actor == step.actor), None
        )
        # The default cannot be "", which is part of every string.
        is_reported = (
            previous is not None and previous.detail.get("message", "\n") in step.detail.error
        )
        return "" if is_reported else "failed"
    if step.kind == "notified":
        return "notified"
    has_effect = any(effect.kind not in NO_EFFECT for effect in _find_effects(trace, step))
    return "call" if has_effect else ""


def _count_self_triggered_writes(trace: Trace, step: Step) -> int:
    """Return how many earlier writes of the same controller led to this one, because each write
    notified the controller itself.
    """
    count = 0
    ancestor = step
    while count <= LOOP_THRESHOLD and (cause := ancestor.detail.get("because", -1)) >= 0:
        ancestor = trace[cause]
        if ancestor.actor != step.actor:
            break
        if ancestor.kind == step.kind:
            count += 1
    return count


def describe_write_loop(trace: Trace, step: Step) -> Words:
    """Describe a controller that reacts to its own writes."""
    kind, key = object_of(step)
    writes_so_far = [
        write for write in trace.where(step.kind, actor=step.actor) if write.index <= step.index
    ]
    elapsed = _format_duration(step.time_us - writes_so_far[-LOOP_THRESHOLD].time_us)
    subject = f"{kind} {label_object(key)}"
    return caption_with_actor(
        step.actor,
        f"writes the {subject} again and again, {LOOP_THRESHOLD} times in {elapsed.en}. Each write"
        " notifies it, and it writes again.",
        f"反复写入 {subject}，{elapsed.zh}内写了 {LOOP_THRESHOLD} 次。每次写入都会通知它自己，"
        "于是它又写一次。",
    )


def is_custom_resource_write(trace: Trace, step: Step) -> bool:
    """Return whether a step writes a custom resource."""
    before, after = before_and_after(trace, step)
    # In a frame, only custom resources have `fields`.
    return (before or after).get("fields") is not None


def describe_custom_write(trace: Trace, step: Step) -> Words:
    """Describe a write of a custom resource, with the fields that change."""
    before, after = before_and_after(trace, step)
    kind, key = object_of(step)
    if classify_custom_step(trace, step) == "loop":
        return describe_write_loop(trace, step)
    if not after or step.kind == "delete":
        return describe_any_write(trace, step)
    old = dict(before.get("fields", ()))
    new = [(name, value) for name, value in after.fields if old.get(name) != value]
    if not new:
        return describe_any_write(trace, step)
    en = ", ".join(
        f"{name} is {value} instead of {old[name]}" if name in old else f"{name} is {value}"
        for name, value in new
    )
    zh = "，".join(
        f"{name} 从 {old[name]} 改为 {value}" if name in old else f"{name} 为 {value}"
        for name, value in new
    )
    verb = {
        "create": Words("stores", "保存"),
        "status": Words("updates the status of", "更新状态："),
    }.get(step.kind, Words("changes", "修改"))
    subject = f"{kind} {label_object(key)}"
    return caption_with_actor(
        step.actor, f"{verb.en} the {subject}: {en}.", f"{verb.zh} {subject}：{zh}。"
    )


def _find_effects(trace: Trace, step: Step) -> Iterator[Step]:
    """Yield the requests that follow a read at the same moment."""
    for later in trace.steps[step.index + 1 :]:
        if later.time_us > step.time_us:
            return
        if later.detail.get("because") == step.index:
            yield later


def describe_controller_call(trace: Trace, step: Step) -> Words:
    """Describe a call: the object, what the function sees, and which changes are missing in its
    cache.
    """
    kind, key = object_of(step)
    name = label_object(key)
    reads = _describe_reads(step)
    staleness = _describe_stale_cache(trace, step)
    # A read is introduced as "again" only if the film has shown the step before it in this call.
    if step.kind == "read" and classify_custom_step(trace, trace[step.detail.because]):
        opening = caption_with_actor(step.actor, "reads its cache again.", "再次读取缓存。")
    else:
        opening = caption_with_actor(
            step.actor, f"is called for the {kind} {name}.", f"因 {kind} {name} 被调用。"
        )
    return Words(
        " ".join(filter(None, (opening.en, reads.en, staleness.en))),
        opening.zh + reads.zh + staleness.zh,
    )


def summarize_controller_call(trace: Trace, step: Step) -> Words:
    """Describe a call in one sentence for a list of causes: what the function saw, and which
    changes were missing in its cache.
    """
    reads = _join_reads(step) or Words("its object", "这个对象")
    missed_changes = _list_missed_changes(trace, step)
    en = "; ".join((f"It saw {reads.en}", *(change.en for change in missed_changes)))
    zh = "；".join((f"它看到{reads.zh}", *(change.zh for change in missed_changes)))
    return Words(en, zh)


def _describe_reads(step: Step) -> Words:
    """Describe what the function has read from its cache."""
    reads = _join_reads(step)
    return Words("", "") if reads is None else Words(f"It sees {reads.en}.", f"它看到{reads.zh}。")


def _join_reads(step: Step) -> Words | None:
    """Join everything that a call has read, or return None if it has read nothing."""
    reads = [describe_cache_read(*read) for read in step.detail.saw]
    if not reads:
        return None
    return join_with_commas(reads, Words(" and ", "，"))


def describe_cache_read(kind: str, name: str, count: int) -> Words:
    """Describe one read: a list, or a single object.

    >>> describe_cache_read("Pod", "", 0), describe_cache_read("Secret", "default/web", 1)
    (Words(en='no Pods', zh=' 0 个 Pod'), Words(en='the Secret web', zh=' Secret web'))
    """
    if name:
        subject = f"{kind} {label_object(name)}"
        if count:
            return Words(f"the {subject}", f" {subject}")
        return Words(f"no {subject}", f"没有 {subject}")
    noun = kind if count == 1 else plural(kind)
    return Words(f"{count or 'no'} {noun}", f" {count} 个 {kind}")


def plural(kind: str) -> str:
    """Return the plural of a kind in a sentence.

    >>> plural("Pod"), plural("Ingress"), plural("NetworkPolicy"), plural("Gateway")
    ('Pods', 'Ingresses', 'NetworkPolicies', 'Gateways')
    """
    if kind.endswith("y") and kind[-2:-1] not in "aeiou":
        return f"{kind[:-1]}ies"
    return f"{kind}es" if kind.endswith("s") else f"{kind}s"


def _describe_stale_cache(trace: Trace, step: Step) -> Words:
    """Describe what was missing in the cache during a call, if the cache was outdated."""
    changes = _list_missed_changes(trace, step)
    if not changes:
        return Words("", "")
    return Words(
        f"**But its cache is old:** {'; '.join(change.en for change in changes)}.",
        f"**但它的缓存是旧的：**{'；'.join(change.zh for change in changes)}。",
    )


def _list_missed_changes(trace: Trace, step: Step) -> list[Words]:
    """Say which objects had been created, changed or deleted by then."""
    changes: dict[str, list[Step]] = {}
    for name, index in step.detail.newer:
        write = trace[max(index, 0)]
        kind = write.kind if write.kind in CHANGES else "update"
        # Creations and deletions always count; an update only if it is of the reconciled object.
        if index >= 0 and (kind != "update" or name == step.detail.object):
            changes.setdefault(kind, []).append(write)
    return [_describe_missed_changes(step, kind, steps) for kind, steps in changes.items()]


def _describe_missed_changes(step: Step, kind: str, writes: list[Step]) -> Words:
    """Describe the changes of one kind that were missing in the cache."""
    names = [label_object(object_of(write)[1]) for write in writes]
    if len(names) > MAX_NAMED_OBJECTS:
        en = f"{len(names)} objects"
        zh = f"{len(names)} 个对象"
    else:
        en = " and ".join(names)
        zh = "、".join(names)
    times_us = {write.time_us for write in writes}
    age = _format_duration(step.time_us - min(times_us))
    verb = CHANGES[kind]
    verb_en = inflect(len(names), verb.en, PLURAL_CHANGES[kind])
    if len(times_us) > 1:
        return Words(f"{en} {verb_en} up to {age.en} earlier", f"过去 {age.zh}内已{verb.zh} {zh}")
    return Words(f"{en} {verb_en} {age.en} earlier", f"{zh} 在 {age.zh}前已{verb.zh}")


def describe_controller_error(_: Trace, step: Step) -> Words:
    """Describe an error of the function, with its line."""
    error = step.detail.error
    line = step.detail.line
    code = step.detail.code
    code = code if len(code) <= LONGEST_CODE else f"{code[:LONGEST_CODE]}…"
    # An invisible word joiner keeps Python's `**` from being read as the markup for bold.
    error, code = (text.replace("**", "*\u2060*") for text in (error, code))
    location = Words(f" in line {line}", f"在第 {line} 行") if line else Words("", "")
    quote = Words(f" ({code})", f"（{code}）") if code else Words("", "")
    return caption_with_actor(
        step.actor,
        f"fails{location.en}{quote.en}: {error}. A failed call is retried.",
        f"{location.zh}出错{quote.zh}：{error}。失败的调用会重试。",
    )


def describe_late_notification(trace: Trace, step: Step) -> Words:
    """Describe a notification that arrived too late for an earlier call."""
    kind, key = object_of(step)
    name = label_object(key)
    write = trace[max(step.detail.because, 0)]
    delay = _format_duration(step.time_us - write.time_us)
    return caption_with_actor(
        step.actor,
        f"is notified of the {kind} {name}, {delay.en} after its change.",
        f"收到 {kind} {name} 的通知，距离变化已有 {delay.zh}。",
    )


def _format_duration(time_us: int) -> Words:
    """Return a duration that is not broken across two lines."""
    return Words(*(text.replace(" ", SPACE) for text in duration(time_us)))
