"""Draw Pods as chips: small rounded labels such as "web ×3 · 100" (owner, count, priority). A chip
has the size of its text, whatever its Pods request.
"""

from collections.abc import Sequence
from functools import lru_cache
from typing import Any, Literal, NamedTuple

from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.board import Task

HEIGHT = 19.0
PITCH = 22.0
"""The distance from one line of chips to the next."""
GAP = 4.0
PADDING = 10.0
SLACK = 1.06
"""Digits and round letters are this much wider than their estimate in a wide font."""
KEY_WIDTH = 17.0
"""The room for the key icon, which marks Pods that a PodDisruptionBudget protects."""
KEY_SIZE = 12
KEY_CENTER_X = 12
LONGEST_NAME = 14
MAX_SUFFIX_LENGTH = len("-10-2")
"""A longer name with a longer suffix is usually generated, so the Pod goes by its owner's name."""
DASHED = {"exposed": "vermillion", "victim": "vermillion", "planned": "orange", "lifted": "grey"}
"""State of a Pod → the color of its dashed outline."""

type Detail = Literal["names", "priorities", "owners"]
DETAILS: tuple[Detail, ...] = ("names", "priorities", "owners")
"""The levels of detail of a chip without a state, highest first. Crowded nodes get less."""


class Chip(NamedTuple):
    """Pods of one owner in one state, or else the Pods that have no room (`is_rest`)."""

    pods: tuple[Task, ...]
    text: str | Words
    is_rest: bool = False

    @property
    def state(self) -> str:
        """The state that the Pods share."""
        return "" if self.is_rest else self.pods[0].state

    @property
    def has_key(self) -> bool:
        """Whether a PodDisruptionBudget protects the Pods."""
        return self.pods[0].is_protected and not self.is_rest

    @property
    def width(self) -> float:
        """The width with the padding."""
        width = _measure_text(self.text, 600 if self.state == "acting" else 400)
        return width + KEY_WIDTH if self.has_key else width


class PlacedChip(NamedTuple):
    """A chip with its distance from the left, and the number of its line."""

    chip: Chip
    x: float
    line: int


@lru_cache(maxsize=1024)
def _measure_text(text: str | Words, weight: int) -> float:
    return round(SLACK * widest(text, weight=weight) + PADDING)


@lru_cache(maxsize=1024)
def group_pods(
    pods: tuple[Task, ...], labels: Labels, detail: Detail = "names"
) -> tuple[Chip, ...]:
    """Return the chips of some Pods. Those that are just arriving come last."""
    groups: dict[tuple[object, ...], list[Task]] = {}
    for pod in sorted(pods, key=lambda pod: pod.state in {"acting", "planned"}):
        key = pod.owner or pod.name, pod.state, pod.tag, pod.is_protected
        groups.setdefault(key, []).append(pod)
    return tuple(Chip(tuple(group), _name_chip(group, labels, detail)) for group in groups.values())


def _name_chip(pods: Sequence[Task], labels: Labels, detail: Detail) -> str | Words:
    first = pods[0]
    text = labels[first.owner or first.name]
    if len(pods) > 1:
        text = f"{text} ×{len(pods)}"
    # A Pod with a state takes part in the decision, so it keeps its name and priority (`tag`).
    elif first.state or (detail == "names" and _has_plain_name(first)):
        text = labels[first.name]
    has_priority = first.tag and (first.state or detail != "owners")
    if not has_priority:
        return text
    if isinstance(first.tag, Words):
        return say("{name} · {priority}", "{name} · {priority}", name=text, priority=first.tag)
    return f"{text} · {first.tag}"


def _has_plain_name(pod: Task) -> bool:
    return len(pod.name) <= max(LONGEST_NAME, len(pod.owner) + MAX_SUFFIX_LENGTH)


def flow_chips(chips: Sequence[Chip], room: float) -> list[PlacedChip]:
    """Lay out chips like the words of a paragraph."""
    placements = []
    x = 0.0
    line = 0
    for chip in chips:
        if x and x + chip.width > room:
            x = 0
            line += 1
        placements.append(PlacedChip(chip, x, line))
        x += chip.width + GAP
    return placements


@lru_cache(maxsize=1024)
def fit_pods(
    pods: tuple[Task, ...], labels: Labels, room: float, lines: int
) -> tuple[PlacedChip, ...]:
    """Lay out Pods in a number of lines, with as much detail as fits."""
    # Try the full names first, and then the shortened `labels` with less and less detail.
    placements = flow_chips(group_pods(pods, NO_LABELS), room)
    if _has_room(placements, room, lines):
        return tuple(placements)
    for detail in DETAILS:
        chips = [_narrow_chip(chip, room) for chip in group_pods(pods, labels, detail)]
        placements = flow_chips(chips, room)
        if _has_room(placements, room, lines):
            return tuple(placements)
    return _collapse_overflow(chips, room, lines)


def _narrow_chip(chip: Chip, room: float) -> Chip:
    """A chip that is wider than a whole line loses its priority."""
    name = as_bilingual(chip.text).en.partition(" · ")[0]
    return chip if chip.width <= room else chip._replace(text=name)


def _has_room(placements: Sequence[PlacedChip], room: float, lines: int) -> bool:
    return all(line < lines and x + chip.width <= room for chip, x, line in placements)


def _collapse_overflow(chips: Sequence[Chip], room: float, lines: int) -> tuple[PlacedChip, ...]:
    """Replace the chips that do not fit with a count such as "+5". The acting Pod is kept longest,
    then the other Pods with a state, and then the largest groups.
    """
    ranking = sorted(
        range(len(chips)),
        key=lambda index: (
            chips[index].state != "acting",
            not chips[index].state,
            -len(chips[index].pods),
        ),
    )
    # Start from a generous estimate of how many chips fit, and drop one at a time.
    max_chips = min(len(chips), lines * max(int(room // (2 * PADDING)), 0))
    for count in range(max_chips, -1, -1):
        visible_chips = [chips[index] for index in sorted(ranking[:count])]
        if hidden_pods := tuple(pod for index in ranking[count:] for pod in chips[index].pods):
            visible_chips.append(Chip(hidden_pods, f"+{len(hidden_pods)}", is_rest=True))
        placements = flow_chips(visible_chips, room)
        if _has_room(placements, room, lines):
            break
    return tuple(placements)


@lru_cache(maxsize=1024)
def draw_chip(own: str, chip: Chip, x: float, y: float) -> Group:
    """Draw a chip with the shape ID `own`, which begins at `x` and has its middle at `y`. Pointing
    at it lists its Pods.
    """
    first = chip.pods[0]
    role = "grey" if chip.is_rest else first.role
    box_style: dict[str, Any] = {"fill": f"tint:{role}", "stroke": role, "width": 1}
    text_style: dict[str, Any] = {}
    if chip.state == "acting":
        box_style = {"fill": role, "stroke": "orange", "width": 2}
        text_style = {"fill": f"on:{role}", "weight": 600}
    elif chip.state:
        box_style = {"fill": f"wash:{role}", "stroke": DASHED[chip.state], "dashed": True}
    names = ", ".join(pod.name for pod in chip.pods)
    if len(chip.pods) > 1 and not chip.is_rest:
        names = f"{first.owner}: {names}"
    indent = KEY_WIDTH if chip.has_key else 0
    middle = (chip.width + indent) / 2
    outline = Rect(f"{own}/box", 0, -HEIGHT / 2, chip.width, HEIGHT, r=HEIGHT / 2, **box_style)
    text = Label(f"{own}/name", middle, 0, chip.text, label=names, **text_style)
    parts: list[Shape] = [outline, text]
    if chip.has_key:
        parts.append(Icon(f"{own}/key", KEY_CENTER_X, 0, "key", size=KEY_SIZE))
    tooltip = first.about if len(chip.pods) == 1 else ""
    return Group(
        own, x, y, tuple(parts), label=tooltip or names, menu=None if chip.is_rest else first.menu
    )
