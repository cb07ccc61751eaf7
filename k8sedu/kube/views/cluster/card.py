"""The card next to the picture of a cluster, which shows the desired and ready Pods of each
version, and the answered and lost requests.

An owner is written as "Kind/namespace/name". For Pods without an owner, it is the empty string.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from k8sedu.kube.views.cluster.layout import FONT_SIZE, MAX_SERVICES, ROW, Layout
from k8sedu.kube.views.cluster.names import find_in_frame, label_object, label_objects
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import (
    body_right,
    body_text,
    bold_text,
    muted_right,
    muted_text,
)
from k8sedu.stage.scenes.shapes import Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width, widest
from k8sedu.stage.scenes.theme import HEALTH
from k8sedu.trace import Frozen

LEFT = 18.0
RIGHT = 284.0
MAX_COUNT_WIDTH = 170.0
"""The maximum width of the text to the right of an owner's name."""
_HEADING_Y = 22
BOLD = 1.06
"""The width of bold text, relative to normal text."""


def card(frame: Frozen, layout: Layout, *, is_reset: bool = False) -> Iterator[Shape]:
    """Draw the owners of Pods with their colors, and below them the Services. `is_reset` says that
    earlier requests are not counted.
    """
    owners = _count_pods_by_owner(frame)
    yield bold_text("card/pods", LEFT, _HEADING_Y, _choose_heading(frame, owners))
    yield muted_right("card/ready", RIGHT, _HEADING_Y, Words("reported ready", "报告就绪"))
    if not owners:
        yield muted_text("card/none", LEFT, _HEADING_Y + ROW, Words("none yet", "还没有"))
    visible_owners = list(owners.items())[: layout.owners]
    for row, (owner, (ready, desired)) in enumerate(visible_owners, start=1):
        y = _HEADING_Y + ROW * row
        kind, _, key = owner.partition("/")
        role = layout.colour_of(owner, find_in_frame(frame, kind, key).get("images", ()))
        yield Rect(f"owner/{owner}/colour", LEFT, y - 6, 12, 12, r=3, fill=role)
        suffix = Words(" done", " 完成") if owner.startswith("Job/") else Words("", "")
        count_text = Words(f"{ready} of {desired}{suffix.en}", f"{ready} / {desired}{suffix.zh}")
        if ready > desired:  # while Pods are scaled down
            count_text = Words(f"{ready}, wants {desired}", f"{ready}，期望 {desired}")
        if owner in frame.get("custom", ()):
            count_text = _summarize_custom_resource(frame.custom[owner], ready)
        count_text = fit(count_text, MAX_COUNT_WIDTH, FONT_SIZE)
        name_width = RIGHT - LEFT - 24 - widest(count_text, FONT_SIZE)
        name = fit(_name_owner(frame, owner, name_width), name_width, FONT_SIZE)
        yield body_text(f"owner/{owner}", LEFT + 20, y, name, size=FONT_SIZE)
        yield body_right(f"owner/{owner}/count", RIGHT, y, count_text, size=FONT_SIZE)
    yield from _draw_services(frame, _HEADING_Y + ROW * (layout.owners + 1), is_reset=is_reset)


def _choose_heading(frame: Frozen, owners: Iterable[str]) -> str | Words:
    """Name the Deployment above its ReplicaSets, if the card has no other rows."""
    replica_sets = (
        find_in_frame(frame, "ReplicaSet", owner.removeprefix("ReplicaSet/")) for owner in owners
    )
    parents = {replica_set.get("owner", "") for replica_set in replica_sets}
    if len(parents) == 1 and (parent := parents.pop()):
        kind, _, key = parent.partition("/")
        return f"{kind} {label_objects((key,), 60)[key]}"
    return Words("Pods", "Pod")


def _count_pods_by_owner(frame: Frozen) -> dict[str, tuple[int, int]]:
    """Return the number of ready Pods and the desired number for each owner of Pods. For a Job,
    return the number of succeeded Pods instead of ready ones.
    """
    pods_by_owner: dict[str, list[Frozen]] = {}
    for pod in frame.pods.values():
        if pod["phase"] != "Completed":
            pods_by_owner.setdefault(pod["owner"], []).append(pod)
    for key, replica_set in frame.sets.items():
        if replica_set.replicas:
            pods_by_owner.setdefault(f"ReplicaSet/{key}", [])
    jobs = {
        f"Job/{key}": (job.succeeded, job.completions)
        for key, job in frame.get("jobs", Frozen()).items()
    }
    counts = {
        owner: (sum(map(_is_ready, pods)), _count_desired_pods(frame, owner, pods))
        for owner, pods in pods_by_owner.items()
    }
    # A row with "0 of 0" is left out, except for a custom resource.
    custom = {owner: counts.get(owner, (0, 0)) for owner in frame.get("custom", ())}
    counts = {owner: pair for owner, pair in (counts | jobs).items() if any(pair)}
    return counts | custom


def _summarize_custom_resource(resource: Frozen, ready: int) -> Words:
    """Return the first field of a custom resource, and the number of its ready Pods."""
    field = " ".join(next(iter(resource.fields), ()))
    prefix = f"{field} · " if field else ""
    if resource.is_leaving:
        return POD_LOOKS["Terminating"].words
    return Words(f"{prefix}{ready} ready", f"{prefix}{ready} 个就绪")


def _is_ready(pod: Frozen) -> bool:
    return pod["phase"] == "Running" and bool(pod["ready"])


def _count_desired_pods(frame: Frozen, owner: str, pods: list[Frozen]) -> int:
    kind, _, key = owner.partition("/")
    workload = find_in_frame(frame, kind, key)
    if kind == "ReplicaSet" and _is_only_active_set(frame, key, workload):
        # the Deployment's desired number may be newer
        workload = find_in_frame(frame, *workload.owner.split("/", 1))
    replicas = workload.get("replicas")
    return len(pods) if replicas is None else int(replicas)


def _is_only_active_set(frame: Frozen, key: str, replica_set: Frozen) -> bool:
    """Return whether a ReplicaSet has all Pods of its Deployment."""
    if not replica_set.get("owner"):
        return False
    siblings = (
        other_set
        for name, other_set in frame.sets.items()
        if name != key and other_set.get("owner") == replica_set.owner
    )
    return not any(sibling.replicas for sibling in siblings)


def _name_owner(frame: Frozen, owner: str, max_width: float) -> str | Words:
    """Return the label of an owner. A ReplicaSet is labeled by its image, since that is what a
    rollout changes.
    """
    kind, _, key = owner.partition("/")
    images = find_in_frame(frame, kind, key).get("images", ())
    if not kind:
        return Words("without an owner", "没有属主")
    name = label_object(key)
    if not images:
        return f"{kind} {name}"
    image = images[0].rpartition("/")[2]
    texts = (f"{kind} {name}  {image}", f"{name}  {image}")
    fitting = (text for text in texts if text_width(text, FONT_SIZE) <= max_width)
    return next(fitting, "") or label_objects((image,), max_width)[image]


def _draw_services(frame: Frozen, top: float, *, is_reset: bool) -> Iterator[Shape]:
    """Draw a row for each Service with the numbers of answered and lost requests."""
    services = [
        (key, service)
        for key, service in frame.services.items()
        if service.answered or service.lost or service.endpoints or service.selector
    ]
    if not services:
        return
    yield Line("card/line", LEFT, top - 6, RIGHT, top - 6)
    for row, (key, service) in enumerate(services[:MAX_SERVICES]):
        y = top + 10 + ROW * row
        answered = service.answered
        lost = service.lost
        count_text = Words(
            f"{answered} answered, {lost} lost", f"{answered} 个已响应，{lost} 个丢失"
        )
        if is_reset and not answered + lost:
            count_text = Words("counting starts here", "从此刻开始计数")
        name_width = (
            RIGHT - LEFT - 10 - max(text_width(text, FONT_SIZE) for text in count_text) * BOLD
        )
        name = f"Service {label_object(key)}"
        if text_width(name, FONT_SIZE) > name_width:
            name = label_objects((key,), name_width)[key]
        yield body_text(f"service/{key}", LEFT, y, name, size=FONT_SIZE)
        yield body_right(
            f"service/{key}/requests",
            RIGHT,
            y,
            count_text,
            size=FONT_SIZE,
            weight=600 if lost else 400,
        )
    loads = [service for _, service in services if "per_s" in service]
    if loads:
        yield from _draw_load(loads, top + 10 + ROW * len(services[:MAX_SERVICES]))


def _draw_load(services: list[Frozen], y: float) -> Iterator[Shape]:
    """Draw how many requests arrive from outside, and how many of them wait for a Pod."""
    rate = sum(service.per_s for service in services)
    waiting = sum(service.waiting for service in services)
    color, icon = HEALTH["waiting" if waiting else "healthy"]
    label = Words(f"{rate:,} requests/s", f"每秒 {rate:,} 个请求")
    yield body_text("load/rate", LEFT, y, label, size=FONT_SIZE)
    label = Words(f"{waiting:,} waiting", f"{waiting:,} 个在等待")
    yield body_right(
        "load/waiting", RIGHT - 20, y, label, size=FONT_SIZE, weight=600 if waiting else 400
    )
    yield Icon("load/icon", RIGHT - 7, y, icon, size=14, fill=color)
