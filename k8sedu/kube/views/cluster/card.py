"""The card next to the picture of a cluster, which shows the desired and ready Pods of each
version, and the answered and lost requests.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from k8sedu.kube.views.cluster.layout import LETTERS, MOST_SERVICES, ROW, Layout
from k8sedu.kube.views.cluster.names import label_object, label_objects, pictured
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
COUNT = 170.0
"""The maximum width of the text to the right of an owner's name."""
_HEADING_Y = 22
BOLD = 1.06
"""The width of bold text, relative to normal text."""


def card(frame: Frozen, layout: Layout, *, is_reset: bool = False) -> Iterator[Shape]:
    """Draw the owners of Pods with their colors, and below them the Services. `is_reset` says that
    earlier requests are not counted.
    """
    owners = _owners(frame)
    yield bold_text("card/pods", LEFT, _HEADING_Y, _heading(frame, owners))
    yield muted_right("card/ready", RIGHT, _HEADING_Y, Words("reported ready", "报告就绪"))
    if not owners:
        yield muted_text("card/none", LEFT, _HEADING_Y + ROW, Words("none yet", "还没有"))
    visible_owners = list(owners.items())[: layout.owners]
    for row, (owner, (ready, wanted)) in enumerate(visible_owners, start=1):
        y = _HEADING_Y + ROW * row
        kind, _, key = owner.partition("/")
        role = layout.colour_of(owner, pictured(frame, kind, key).get("images", ()))
        yield Rect(f"owner/{owner}/colour", LEFT, y - 6, 12, 12, r=3, fill=role)
        done = Words(" done", " 完成") if owner.startswith("Job/") else Words("", "")
        words = Words(f"{ready} of {wanted}{done.en}", f"{ready} / {wanted}{done.zh}")
        if ready > wanted:  # while Pods are scaled down
            words = Words(f"{ready}, wants {wanted}", f"{ready}，期望 {wanted}")
        if owner in frame.get("custom", ()):
            words = _of_custom(frame.custom[owner], ready)
        words = fit(words, COUNT, LETTERS)
        room = RIGHT - LEFT - 24 - widest(words, LETTERS)
        name = fit(_name_owner(frame, owner, room), room, LETTERS)
        yield body_text(f"owner/{owner}", LEFT + 20, y, name, size=LETTERS)
        yield body_right(f"owner/{owner}/count", RIGHT, y, words, size=LETTERS)
    yield from _services(frame, _HEADING_Y + ROW * (layout.owners + 1), is_reset=is_reset)


def _heading(frame: Frozen, owners: Iterable[str]) -> str | Words:
    """Name the Deployment above its ReplicaSets, if the card has no other rows."""
    sets = (pictured(frame, "ReplicaSet", owner.removeprefix("ReplicaSet/")) for owner in owners)
    parents = {each.get("owner", "") for each in sets}
    if len(parents) == 1 and (parent := parents.pop()):
        kind, _, key = parent.partition("/")
        return f"{kind} {label_objects((key,), 60)[key]}"
    return Words("Pods", "Pod")


def _owners(frame: Frozen) -> dict[str, tuple[int, int]]:
    """Return the number of ready Pods and the desired number for each owner of Pods. For a Job,
    return the number of succeeded Pods instead of ready ones.
    """
    sets_by_owner: dict[str, list[Frozen]] = {}
    for pod in frame.pods.values():
        if pod["phase"] != "Completed":
            sets_by_owner.setdefault(pod["owner"], []).append(pod)
    for key, replica_set in frame.sets.items():
        if replica_set.replicas:
            sets_by_owner.setdefault(f"ReplicaSet/{key}", [])
    jobs = {
        f"Job/{key}": (job.succeeded, job.completions)
        for key, job in frame.get("jobs", Frozen()).items()
    }
    counts = {
        owner: (sum(map(_is_ready, pods)), _wanted(frame, owner, pods))
        for owner, pods in sets_by_owner.items()
    }
    custom = {owner: counts.get(owner, (0, 0)) for owner in frame.get("custom", ())}
    counts = {owner: pair for owner, pair in (counts | jobs).items() if any(pair)}
    return counts | custom


def _of_custom(found: Frozen, ready: int) -> Words:
    """Return the first field of a custom resource, and the number of its ready Pods."""
    field = " ".join(next(iter(found.fields), ()))
    start = f"{field} · " if field else ""
    if found.is_leaving:
        return POD_LOOKS["Terminating"].words
    return Words(f"{start}{ready} ready", f"{start}{ready} 个就绪")


def _is_ready(pod: Frozen) -> bool:
    return pod["phase"] == "Running" and bool(pod["ready"])


def _wanted(frame: Frozen, owner: str, pods: list[Frozen]) -> int:
    kind, _, key = owner.partition("/")
    found = pictured(frame, kind, key)
    if kind == "ReplicaSet" and _is_alone(frame, key, found):
        # the Deployment's desired number may be newer
        found = pictured(frame, *found.owner.split("/", 1))
    replicas = found.get("replicas")
    return len(pods) if replicas is None else int(replicas)


def _is_alone(frame: Frozen, key: str, found: Frozen) -> bool:
    """Return whether a ReplicaSet has all Pods of its Deployment."""
    if not found.get("owner"):
        return False
    siblings = (
        each
        for name, each in frame.sets.items()
        if name != key and each.get("owner") == found.owner
    )
    return not any(sibling.replicas for sibling in siblings)


def _name_owner(frame: Frozen, owner: str, room: float) -> str | Words:
    """Return the label of an owner. A ReplicaSet is labeled by its image, since that is what a
    rollout changes.
    """
    kind, _, key = owner.partition("/")
    images = pictured(frame, kind, key).get("images", ())
    if not kind:
        return Words("without an owner", "没有属主")
    name = label_object(key)
    if not images:
        return f"{kind} {name}"
    image = images[0].rpartition("/")[2]
    texts = (f"{kind} {name}  {image}", f"{name}  {image}")
    fitting = (text for text in texts if text_width(text, LETTERS) <= room)
    return next(fitting, "") or label_objects((image,), room)[image]


def _services(frame: Frozen, top: float, *, is_reset: bool) -> Iterator[Shape]:
    """Draw a row for each Service with the numbers of answered and lost requests."""
    services = [
        (key, service)
        for key, service in frame.services.items()
        if service.answered or service.lost or service.endpoints or service.selector
    ]
    if not services:
        return
    yield Line("card/line", LEFT, top - 6, RIGHT, top - 6)
    for row, (key, service) in enumerate(services[:MOST_SERVICES]):
        y = top + 10 + ROW * row
        answered = service.answered
        lost = service.lost
        words = Words(f"{answered} answered, {lost} lost", f"{answered} 个已响应，{lost} 个丢失")
        if is_reset and not answered + lost:
            words = Words("counting starts here", "从此刻开始计数")
        room = RIGHT - LEFT - 10 - max(text_width(text, LETTERS) for text in words) * BOLD
        name = f"Service {label_object(key)}"
        if text_width(name, LETTERS) > room:
            name = label_objects((key,), room)[key]
        yield body_text(f"service/{key}", LEFT, y, name, size=LETTERS)
        yield body_right(
            f"service/{key}/requests", RIGHT, y, words, size=LETTERS, weight=600 if lost else 400
        )
    loads = [service for _, service in services if "per_s" in service]
    if loads:
        yield from _load(loads, top + 10 + ROW * len(services[:MOST_SERVICES]))


def _load(services: list[Frozen], y: float) -> Iterator[Shape]:
    """Draw how many requests arrive from outside, and how many of them wait for a Pod."""
    rate = sum(service.per_s for service in services)
    waiting = sum(service.waiting for service in services)
    color, icon = HEALTH["waiting" if waiting else "healthy"]
    words = Words(f"{rate:,} requests/s", f"每秒 {rate:,} 个请求")
    yield body_text("load/rate", LEFT, y, words, size=LETTERS)
    words = Words(f"{waiting:,} waiting", f"{waiting:,} 个在等待")
    yield body_right(
        "load/waiting", RIGHT - 20, y, words, size=LETTERS, weight=600 if waiting else 400
    )
    yield Icon("load/icon", RIGHT - 7, y, icon, size=14, fill=color)
