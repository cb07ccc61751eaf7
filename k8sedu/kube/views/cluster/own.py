"""What a film says about controllers that you write yourself: what triggered a call, what the
function saw, and which changes were still missing in its cache.

A wrong action is often correct from the controller's point of view. For example, it created a third
Pod because its cache contained only one. So the caption of a call describes both: what the function
saw, and what had already happened.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from k8sedu.kube.views.cluster.names import (
    any_write,
    before_and_after,
    does,
    label_object,
    label_objects,
    object_of,
)
from k8sedu.language import Words, duration, separated
from k8sedu.stage.layout.labels import Labels
from k8sedu.trace import Frozen, Step, Trace

CALLS = ("call", "read", "failed", "notified")
"""The kinds of steps that only these controllers have."""
BOXES = ("own", "own-2", "own-3", "own-4")
"""The IDs of the boxes that a picture has room for."""
SHOWN = 2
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
LOOP = 5
"""The number of consecutive writes without a visible change that count as an endless loop."""
NO_EFFECT = ("status", "refused", "conflict")


def own_controllers(frame: Frozen) -> tuple[str, ...]:
    """Return the names of the custom controllers in a frame."""
    parts = frame.get("components", Frozen())
    return tuple(name for name, part in parts.items() if part.get("is_custom"))


def by_box(names: Sequence[str]) -> dict[str, Sequence[str]]:
    """Return the ID of each box for custom controllers, with the controllers that it shows. If
    there are too many, the remaining ones share the last box.

    >>> by_box(["a", "b"]), by_box("abcde")["own-4"]
    ({'own': ['a'], 'own-2': ['b']}, 'de')
    """
    return {
        box: names[place:] if box == BOXES[-1] else names[place : place + 1]
        for place, box in enumerate(BOXES[: len(names)])
    }


def box_of(name: str, frame: Frozen) -> str:
    """Return the ID of the box that shows a custom controller, or "" for any other component."""
    return next((box for box, names in by_box(own_controllers(frame)).items() if name in names), "")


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


def view_of(step: Step | None, *, is_narrow: bool = False) -> Words:
    """Describe in a few words what the function saw during a call."""
    if step is None or not step.detail.saw:
        return Words("your function", "你的函数")
    words = what_was_read(*step.detail.saw[0])
    if is_narrow:
        return Words(words.en, words.zh.strip())
    return Words(f"sees {words.en}", f"看到{words.zh}")


def own_news(trace: Trace, step: Step) -> str:
    """Return the kind of beat for a step of a custom controller or a write of a custom resource. It
    is "" if the film leaves out the step: a call that changes nothing, an error that the API server
    has just named, or a write that does not change the picture.
    """
    if step.kind not in CALLS:
        before, after = before_and_after(trace, step)
        verb = "end" if step.detail.get("gone") else step.kind
        if before == after and step.kind != "delete":
            return "loop" if _repeats(trace, step) == LOOP else ""
        return f"{verb} {object_of(step)[0]}"
    if step.kind == "failed":
        earlier = reversed(trace.steps[: step.index])
        refused = next((each for each in earlier if each.actor == step.actor), None)
        is_named = refused is not None and refused.detail.get("message", "\n") in step.detail.error
        return "" if is_named else "failed"
    if step.kind == "notified":
        return "notified"
    has_effect = any(effect.kind not in NO_EFFECT for effect in _effects(trace, step))
    return "call" if has_effect else ""


def _repeats(trace: Trace, step: Step) -> int:
    """Return how many earlier writes of the same controller led to this one, because each write
    notified the controller itself.
    """
    count = 0
    last = step
    while count <= LOOP and (cause := last.detail.get("because", -1)) >= 0:
        last = trace[cause]
        if last.actor != step.actor:
            break
        if last.kind == step.kind:
            count += 1
    return count


def loops(trace: Trace, step: Step) -> Words:
    """Describe a controller that reacts to its own writes."""
    kind, key = object_of(step)
    since = [each for each in trace.where(step.kind, actor=step.actor) if each.index <= step.index]
    total = len(trace.where(step.kind, actor=step.actor))
    took = _duration(step.time_us - since[-LOOP].time_us)
    subject = f"{kind} {label_object(key)}"
    return does(
        step.actor,
        f"writes the {subject} again and again, {LOOP} times in {took.en}. Each write"
        f" notifies it, and it writes again: {total} times in this run.",
        f"反复写入 {subject}，{took.zh}内写了 {LOOP} 次。每次写入都会通知它自己，"
        f"于是它又写一次：这次运行中共 {total} 次。",
    )


def is_own(trace: Trace, step: Step) -> bool:
    """Return whether a step writes a custom resource."""
    before, after = before_and_after(trace, step)
    return (before or after).get("fields") is not None


def written(trace: Trace, step: Step) -> Words:
    """Describe a write of a custom resource, with the fields that change."""
    before, after = before_and_after(trace, step)
    kind, key = object_of(step)
    if own_news(trace, step) == "loop":
        return loops(trace, step)
    if not after or step.kind == "delete":
        return any_write(trace, step)
    old = dict(before.get("fields", ()))
    new = [(name, value) for name, value in after.fields if old.get(name) != value]
    if not new:
        return any_write(trace, step)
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
    return does(step.actor, f"{verb.en} the {subject}: {en}.", f"{verb.zh} {subject}：{zh}。")


def _effects(trace: Trace, step: Step) -> Iterator[Step]:
    """Yield the requests that follow a read at the same moment."""
    for later in trace.steps[step.index + 1 :]:
        if later.time_us > step.time_us:
            return
        if later.detail.get("because") == step.index:
            yield later


def called(trace: Trace, step: Step) -> Words:
    """Describe a call: the object, what the function sees, and which changes are missing in its
    cache.
    """
    kind, key = object_of(step)
    name = label_object(key)
    saw = _saw(step)
    lacks = _lacks(trace, step)
    if step.kind == "read" and own_news(trace, trace[step.detail.because]):
        start = does(step.actor, "reads its cache again.", "再次读取缓存。")
    else:
        start = does(step.actor, f"is called for the {kind} {name}.", f"因 {kind} {name} 被调用。")
    return Words(
        " ".join(filter(None, (start.en, saw.en, lacks.en))),
        start.zh + saw.zh + lacks.zh,
    )


def in_short(trace: Trace, step: Step) -> Words:
    """Describe a call in one sentence for a list of causes: what the function saw, and which
    changes were missing in its cache.
    """
    seen = _reads(step) or Words("its object", "这个对象")
    lacks = _changes(trace, step)
    en = "; ".join((f"It saw {seen.en}", *(words.en for words in lacks)))
    zh = "；".join((f"它看到{seen.zh}", *(words.zh for words in lacks)))
    return Words(en.replace("arrives", "arrived"), zh)


def _saw(step: Step) -> Words:
    """Describe what the function has read from its cache."""
    seen = _reads(step)
    return Words("", "") if seen is None else Words(f"It sees {seen.en}.", f"它看到{seen.zh}。")


def _reads(step: Step) -> Words | None:
    """Join everything that a call has read, or return None if it has read nothing."""
    reads = [what_was_read(*read) for read in step.detail.saw]
    if not reads:
        return None
    return separated(reads, Words(" and ", "，"))


def what_was_read(kind: str, name: str, number: int) -> Words:
    """Describe one read: a list, or a single object.

    >>> what_was_read("Pod", "", 0), what_was_read("Secret", "default/web", 1)
    (Words(en='no Pods', zh=' 0 个 Pod'), Words(en='the Secret web', zh=' Secret web'))
    """
    if name:
        shown = f"{kind} {label_object(name)}"
        if number:
            return Words(f"the {shown}", f" {shown}")
        return Words(f"no {shown}", f"没有 {shown}")
    noun = kind if number == 1 else plural(kind)
    return Words(f"{number or 'no'} {noun}", f" {number} 个 {kind}")


def plural(kind: str) -> str:
    """Return the plural of a kind in a sentence.

    >>> plural("Pod"), plural("Ingress"), plural("NetworkPolicy"), plural("Gateway")
    ('Pods', 'Ingresses', 'NetworkPolicies', 'Gateways')
    """
    if kind.endswith("y") and kind[-2:-1] not in "aeiou":
        return f"{kind[:-1]}ies"
    return f"{kind}es" if kind.endswith("s") else f"{kind}s"


def _lacks(trace: Trace, step: Step) -> Words:
    """Describe what was missing in the cache during a call, if the cache was outdated."""
    changes = _changes(trace, step)
    if not changes:
        return Words("", "")
    return Words(
        f"**But its cache is old:** {'; '.join(words.en for words in changes)}.",
        f"**但它的缓存是旧的：**{'；'.join(words.zh for words in changes)}。",
    )


def _changes(trace: Trace, step: Step) -> list[Words]:
    """Say which objects had been created, changed or deleted by then, and when the notification
    arrived.
    """
    changes: dict[str, list[Step]] = {}
    for name, index in step.detail.newer:
        since = trace[max(index, 0)]
        kind = since.kind if since.kind in CHANGES else "update"
        if index >= 0 and (kind != "update" or name == step.detail.object):
            changes.setdefault(kind, []).append(since)
    return [_changed(trace, step, kind, steps) for kind, steps in changes.items()]


def _changed(trace: Trace, step: Step, kind: str, steps: list[Step]) -> Words:
    """Describe the changes of one kind that were missing in the cache, and when the
    notification arrived.
    """
    names = [label_object(object_of(since)[1]) for since in steps]
    if len(names) > SHOWN:
        en = f"{len(names)} objects"
        zh = f"{len(names)} 个对象"
    else:
        en = " and ".join(names)
        zh = "、".join(names)
    earlier = _duration(step.time_us - steps[0].time_us)
    verb = CHANGES[kind]
    verb_en = verb.en if len(names) == 1 else verb.en.replace("was", "were")
    words = Words(f"{en} {verb_en} {earlier.en} earlier", f"{zh} 在 {earlier.zh}前已{verb.zh}")
    arrival = next(iter(trace.where("notified", because=steps[0].index)), None)
    if arrival is None or arrival.time_us < step.time_us:
        return words
    later = _duration(arrival.time_us - step.time_us)
    return Words(
        f"{words.en}, and the notification arrives {later.en} later",
        f"{words.zh}，通知 {later.zh}后才到",
    )


def failed(_: Trace, step: Step) -> Words:
    """Describe an error of the function, with its line."""
    error = step.detail.error
    line = step.detail.line
    code = step.detail.code
    code = code if len(code) <= LONGEST_CODE else f"{code[:LONGEST_CODE]}…"
    # An invisible word joiner keeps Python's `**` from being read as the markup for bold.
    error, code = (text.replace("**", "*\u2060*") for text in (error, code))
    place = Words(f" in line {line}", f"在第 {line} 行") if line else Words("", "")
    quote = Words(f" ({code})", f"（{code}）") if code else Words("", "")
    return does(
        step.actor,
        f"fails{place.en}{quote.en}: {error}. It will be called again.",
        f"{place.zh}出错{quote.zh}：{error}。稍后会再次调用。",
    )


def notified(trace: Trace, step: Step) -> Words:
    """Describe a notification that arrived too late for an earlier call."""
    kind, key = object_of(step)
    name = label_object(key)
    since = trace[max(step.detail.because, 0)]
    late = _duration(step.time_us - since.time_us)
    return does(
        step.actor,
        f"is notified of the {kind} {name}, {late.en} after its change.",
        f"收到 {kind} {name} 的通知，距离变化已有 {late.zh}。",
    )


def _duration(time_us: int) -> Words:
    """Return a duration that is not broken across two lines."""
    return Words(*(text.replace(" ", SPACE) for text in duration(time_us)))
