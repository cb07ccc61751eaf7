"""The words in the head of a row, and in the band of a Deployment, a CronJob or an autoscaler."""

from collections.abc import Sequence
from typing import NamedTuple

from k8sedu.kube.views.cluster.decisions.autoscalers import describe_outdated_check, write_formula
from k8sedu.kube.views.cluster.decisions.reason import NO_WORDS, count_pods
from k8sedu.kube.views.cluster.decisions.recorded import describe_decision, is_blocked, name_owner
from k8sedu.kube.views.cluster.decisions.validity import has_same_spec
from k8sedu.kube.views.cluster.names import label_image, label_object
from k8sedu.kube.views.cluster.picture.moments import CONTROLLERS
from k8sedu.kube.views.cluster.picture.owners import (
    NO_OWNER,
    NOTHING,
    STATIC,
    kind_of_owner,
    read_owner,
)
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.trace import Frozen

MANAGER = "kube-controller-manager"
STOPPED = Words("its controller is stopped", "它的控制器已停止")
DELETED = POD_LOOKS["Gone"].words
ABSENT = Words("does not exist", "不存在")
TITLES = {
    NO_OWNER: Words("No owner", "没有属主"),
    STATIC: Words("Static Pods", "静态 Pod"),
}
FIXED_COUNTS = {
    NO_OWNER: Words("not recreated if deleted", "删除后不会重建"),
    STATIC: Words("run by their kubelets", "由各自的 kubelet 运行"),
}
VERBS = {
    "acts": Words("acts", "行动"),
    "waits": Words("waits", "等待"),
    "rests": Words("idle", "空闲"),
    "stopped": Words("stopped", "已停止"),
}
OPERATORS = {"In": "in", "NotIn": "notin"}
type Counts = tuple[Words, ...]
"""The second line of a head, and shorter forms of it."""


class Block(NamedTuple):
    """Two lines in a band. The second explains the first."""

    topic: str
    text: Words
    remark: Words = NO_WORDS
    is_at_limit: bool = False


class Band(NamedTuple):
    """An object that acts on other owners, and not on Pods."""

    name: str
    title: Words
    counts: Words
    stance: str = ""
    """That of its controller's decision, "stopped", or nothing if it is unknown."""
    note: Block | None = None
    bounds: tuple[Block, ...] = ()
    """The two bounds of a rolling update."""
    effect: Words = NO_WORDS
    """What an autoscaler does to its target."""
    short_counts: Words | None = None
    """The counts without the image, which would look like another one if it were cut off."""


def is_manager_stopped(frame: Frozen) -> bool:
    """Return whether the process that runs the built-in controllers is down."""
    return not frame.components.get(MANAGER, NOTHING).get("works", True)


# -- heads -----------------------------------------------------------------------------------------


def write_title(frame: Frozen, name: str) -> Words:
    """Return the first line of a head."""
    return TITLES.get(name) or name_owner(frame, name)


def count_wanted_pods(name: str, state: Frozen | None, decision: Frozen | None) -> int | None:
    """Return the desired number of Pods, or None if this owner has none or it is unknown."""
    wanted: int | None = (state or NOTHING).get("replicas")
    if kind_of_owner(name) == "DaemonSet":
        # Its number is not in its spec. Until its controller has counted, its status says 0.
        return int(decision.wanted) if decision is not None else wanted or None
    return wanted


def write_counts(
    name: str, state: Frozen | None, wanted: int | None, counted: int, *, is_member: bool
) -> Counts:
    """Return the second line of a head."""
    if name in FIXED_COUNTS:
        return FIXED_COUNTS[name], count_pods(counted)
    if state is None:
        return (ABSENT,)
    if "completions" in state:
        return _write_job_counts(state), as_bilingual(f"{state.succeeded}/{state.completions}")
    if "schedule" in state:
        return (as_bilingual(state.schedule),)
    if wanted is None:
        has = say("has {n}", "现有 {n}", n=counted)
        fields = [" ".join(field) for field in state.get("fields", ())[:1]]
        return (DELETED,) if state.get("is_leaving") else (join_with_commas([*fields, has]), has)
    short_forms = ("{b} of {a}", "{b} / {a}") if counted <= wanted else ("has {b}", "现有 {b}")
    counts = (
        say("wants {a}, has {b}", "期望 {a}，现有 {b}", a=wanted, b=counted),
        say(*short_forms, a=wanted, b=counted),
    )
    if is_member and state.get("revision"):
        forms = ("{x} · rev. {n}", "{x} · 修订 {n}"), ("{x}, rev. {n}", "{x}，修订 {n}")
        with_revision = (say(*form, x=text, n=state.revision) for text in counts for form in forms)
        return *with_revision, counts[-1]
    return counts


def write_fields(state: Frozen) -> Counts:
    """Return the second line of a custom resource that never has a Pod."""
    fields = [" ".join(field) for field in state.fields]
    if state.get("is_leaving") or not fields:
        return (DELETED if state.get("is_leaving") else Words("exists", "存在"),)
    return join_with_commas(fields), as_bilingual(fields[0])


def _write_job_counts(job: Frozen) -> Words:
    done = say("{succeeded} of {completions} done", "已完成 {succeeded} / {completions}", **job)
    if job.end == "Failed":
        return say("failed: {reason}", "失败：{reason}", **job)
    if job.failed:
        return say("{x}, {n} failed", "{x}，失败 {n}", x=done, n=job.failed)
    return done


def write_selector(state: Frozen | None) -> Words | None:
    """Return the line with an owner's selector."""
    requirements = (state or NOTHING).get("selector")
    if not requirements:
        return None
    text = ", ".join(_format_requirement(*requirement) for requirement in requirements)
    return say("selects {x}", "选择 {x}", x=text)


def _format_requirement(key: str, operator: str, values: tuple[str, ...]) -> str:
    key = _shorten_key(key)
    if operator not in OPERATORS:
        return key if operator == "Exists" else f"!{key}"
    if len(values) == 1:
        return f"{key}={values[0]}" if operator == "In" else f"{key}!={values[0]}"
    return f"{key} {OPERATORS[operator]} ({','.join(values)})"


def write_label(key: str, value: str | None) -> Words:
    """Return a label, or that an object lacks it.

    >>> write_label("app.kubernetes.io/name", "web").en, write_label("app", None).en
    ('name=web', 'no app label')
    """
    if value is None:
        return say("no {x} label", "没有 {x} 标签", x=_shorten_key(key))
    return as_bilingual(f"{_shorten_key(key)}={value}")


def _shorten_key(key: str) -> str:
    return key.rpartition("/")[2]


def write_template(state: Frozen | None) -> Words | None:
    """Return the line with the image that an owner gives its new Pods."""
    images = (state or NOTHING).get("images")
    return say("template: {x}", "模板：{x}", x=label_image(images[0])) if images else None


def write_node_rule(state: Frozen | None) -> Words | None:
    """Return the line with the nodes that a DaemonSet asks for."""
    rule = (state or NOTHING).get("node_rule")
    if rule is None:
        return None
    if not rule:
        return Words("one per eligible node", "每个符合条件的节点一个")
    return say("one per node with {x}", "每个 {x} 节点一个", x=rule)


def write_note(frame: Frozen, decisions: Frozen, name: str) -> Words | None:
    """Return why an owner's controller waits, according to the current decisions."""
    if kind_of_owner(name) in CONTROLLERS and is_manager_stopped(frame):
        return STOPPED
    if name not in decisions:
        return None
    note = describe_decision(name, decisions[name], frame).note
    return note if note.en else None


# -- bands -----------------------------------------------------------------------------------------


def read_band(
    frame: Frozen, name: str, pods: Sequence[Frozen], decision: Frozen | None, note: Words | None
) -> Band:
    """Return the band of a Deployment or a CronJob, which has these Pods that count. The latest
    decision may be out of date, unlike the note.
    """
    state = read_owner(frame, name)
    title = name_owner(frame, name)
    if not state:
        return Band(name, title, ABSENT if state is None else NO_WORDS)
    if "schedule" in state:
        policy = say("concurrencyPolicy {policy}", "concurrencyPolicy {policy}", **state)
        text = Words("suspended", "已挂起") if state.is_suspended else policy
        return Band(name, title, as_bilingual(state.schedule), note=Block("note", text))
    counts = say(
        "wants {pods} of {image}",
        "期望 {n} 个 {image} Pod",
        pods=count_pods(state.replicas),
        n=state.replicas,
        image=label_image(state.images[0]),
    )
    short_counts = say("wants {x}", "期望 {x}", x=count_pods(state.replicas))
    band = Band(name, title, counts, short_counts=short_counts)
    if decision is None:
        return _add_missing_decision(band, frame)
    if not has_same_spec(name, decision, frame):
        decision = _update_limits(decision, state)
    # The limits are the controller's. The counts beside them follow the Pods, as a reader does.
    ready = sum(pod["ready"] for pod in pods)
    available = min(decision.available, ready) if decision.min_ready_s else ready
    note = note or say("{n} available", "{n} 个可用", n=available)
    is_overdue = state.condition == "ProgressDeadlineExceeded"
    block = Block("note", note, as_bilingual(state.condition) if is_overdue else NO_WORDS)
    has_bounds = decision.is_rolling and decision.reason != "paused"
    bounds = _list_bounds(decision.evolve(available=available), len(pods)) if has_bounds else ()
    return band._replace(stance=decision.stance, note=block, bounds=bounds)


def _update_limits(decision: Frozen, state: Frozen) -> Frozen:
    """Return a decision with the limits of a spec that its controller has not acted on yet."""
    if (decision.max_pods, decision.min_available) == (state.most, state.least):
        return decision
    return decision.evolve(
        wanted=state.replicas,
        max_pods=state.most,
        min_available=state.least,
        surge=state.most - state.replicas,
        unavailable=state.replicas - state.least,
        surge_percent="",
        unavailable_percent="",
    )


def _add_missing_decision(band: Band, frame: Frozen) -> Band:
    if is_manager_stopped(frame):
        return band._replace(stance="stopped", note=Block("note", STOPPED))
    return band


def _list_bounds(decision: Frozen, pod_count: int) -> tuple[Block, Block]:
    upper = Block(
        "bound/upper",
        say(
            "{x}, at most {max_pods}",
            "{x}，最多 {max_pods}",
            x=count_pods(pod_count),
            **decision,
        ),
        _write_sum(f"{decision.wanted} + maxSurge {decision.surge}", decision.surge_percent),
        is_at_limit=is_blocked(decision) and pod_count >= decision.max_pods,
    )
    lower = Block(
        "bound/lower",
        say(
            "{available} available, at least {min_available}",
            "{available} 个可用，至少 {min_available}",
            **decision,
        ),
        _write_sum(
            f"{decision.wanted} − maxUnavailable {decision.unavailable}",
            decision.unavailable_percent,
        ),
        is_at_limit=is_blocked(decision) and decision.available <= decision.min_available,
    )
    return upper, lower


def _write_sum(terms: str, percent: str) -> Words:
    return as_bilingual(f"{terms} ({percent})" if percent else terms)


def read_autoscaler(frame: Frozen, name: str, decision: Frozen | None, *, is_current: bool) -> Band:
    """Return the band of an autoscaler, with its latest decision."""
    state = read_owner(frame, name)
    title = say("Autoscaler {x}", "自动扩缩器 {x}", x=label_object(name.partition("/")[2]))
    counts = NO_WORDS
    if state:
        forms = "{min_replicas} to {max_replicas} Pods", "{min_replicas} 到 {max_replicas} 个 Pod"
        counts = say(*forms, **state)
    if decision is None:
        return _add_missing_decision(Band(name, title, counts), frame)
    if not is_current:
        is_same = has_same_spec(name, decision, frame)
        past = describe_outdated_check(decision, has_same_spec=is_same)
        return Band(name, title, counts, "waits", Block("note", past.headline, past.note))
    reason = describe_decision(name, decision, frame)
    formula = write_formula(decision)
    has_failed = "message" in decision or decision.reason == "disabled"
    text = reason.headline if has_failed else formula
    block = Block("note", text, reason.note) if text.en else Block("note", reason.note)
    forms = "leaves replicas at {wanted}", "副本数保持 {wanted}"
    if decision.stance == "acts":
        forms = "sets replicas to {wanted}", "把副本数设为 {wanted}"
    has_no_effect = decision.reason == "no_target" or "refusal" in decision
    effect = NO_WORDS if has_no_effect else say(*forms, **decision)
    return Band(name, title, counts, decision.stance, block, effect=effect)
