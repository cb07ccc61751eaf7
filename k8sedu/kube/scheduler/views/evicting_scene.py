"""One picture of a preemption: the nodes side by side with their Pods, and the criteria on the
card.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.preemption.candidates import CRITERIA, SHIFT
from k8sedu.kube.scheduler.preemption.victims import NOT_YET_NS
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views.plugin_colors import amount
from k8sedu.language import Words
from k8sedu.stage.named_box import TextRow, named_box
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Circle, Detail, Icon, Label, Rect, Shape
from k8sedu.stage.text_metrics import fit, text_width

WIDTH, HEIGHT = 590.0, 376.0
TOP, BOX_H = 44.0, 300.0
GAP, NODES = 10.0, 6
LETTERS = 13.0
TILE = 22.0
CARD_HEIGHT = 232.0


class Stand(NamedTuple):
    """The progress of the preemption."""

    kind: str
    lifted: bool = False
    trials: int = 0
    left: tuple[str, ...] = ()
    rounds: int = 0
    node: str = ""
    evicted: bool = False
    settled: bool = False


class Tile(NamedTuple):
    """A Pod on a node: its position, and whether it is evicted."""

    name: str
    priority: int
    y: float
    h: float
    trial: int
    """The position at which the dry run tests this Pod, from 1; 0 for a Pod that cannot be
    evicted.
    """
    spared: bool
    protected: bool
    details: tuple[Detail, ...]


class Floor:
    """The nodes with their Pods and positions, which are the same in every picture."""

    def __init__(self, found: Any, cluster: Any) -> None:
        """Lay out the searched nodes. If there are too many, the chosen one comes first, then the
        candidates.
        """
        searches = sorted(
            found.searches,
            key=lambda search: (search.node != found.nominated_node, search.candidate is None),
        )
        shown = {search.node for search in searches[:NODES]}
        self.found = found
        self.searches = {search.node: search for search in found.searches if search.node in shown}
        self.hidden = len(found.searches) - len(self.searches)
        self.w = min(150.0, (WIDTH - GAP * (len(self.searches) - 1)) / len(self.searches))
        self.tiles = {
            node: tuple(_tiles(node, cluster.table, search))
            for node, search in self.searches.items()
        }
        self.trials = sum(len(search.reprieves) for search in found.searches)
        self.longest = max(len(search.reprieves) for search in found.searches)
        self.size = {
            node: _height(PodInfo(found.pod), cluster.table.node(node)) for node in self.searches
        }

    def x(self, node: str) -> float:
        """Return the left edge of a node's box."""
        return (self.w + GAP) * list(self.searches).index(node)


def _tiles(node: str, table: Any, search: Any) -> Iterator[Tile]:
    """Yield the Pods of a node from bottom to top, the most important at the bottom."""
    place = {
        reprieve.pod: (number, reprieve)
        for number, reprieve in enumerate(search.reprieves, start=1)
    }
    infos = sorted(table.infos_on(node), key=lambda info: -info.priority)
    heights = [_height(info, table.node(node)) for info in infos]
    scale = min(1.0, (BOX_H - 36) / (sum(heights) or 1.0))
    y = TOP + BOX_H - 4
    for info, h in zip(infos, heights, strict=True):
        y -= h * scale
        number, reprieve = place.get(info.pod.key, place.get(info.key, (0, None)))
        asked: tuple[Detail, ...] = tuple(
            (name, amount(name, value)) for name, value in info.requests.items() if value
        )
        details = ((Words("priority", "优先级"), str(info.priority)), *asked)
        spared, protected = (
            reprieve is None or reprieve.spared,
            reprieve is not None and reprieve.protected,
        )
        yield Tile(info.name, info.priority, y, h * scale, number, spared, protected, details)


def _height(info: PodInfo, node: Any) -> float:
    """Return the height of a Pod: the larger of its shares of cpu and memory, but at least enough
    for its name.
    """
    allocatable = dict(node.status.allocatable or {})
    shares: list[float] = [
        value / whole
        for name, value in info.requests.items()
        if name in allocatable
        for whole in [allocatable[name].milli_value if name == "cpu" else allocatable[name].value]
        if whole
    ]
    return max(TILE, (BOX_H - 36) * max([0.0, *shares]))


def evicting_scene(floor: Floor, stand: Stand, *, caption: str | Words = "") -> Scene:
    """Return one picture of the film."""
    shapes = list(_pod(floor, stand))
    for node in floor.searches:
        shapes += _node(node, floor, stand)
    if floor.hidden:
        more = Words(
            f"{floor.hidden} more nodes are not drawn", f"另有 {floor.hidden} 个节点未画出"
        )
        shapes.append(Label("hidden", WIDTH, 20, more, size=LETTERS, anchor="end", fill="muted"))
    details = ((Words("nodes tried", "试过的节点"), str(len(floor.found.searches))),)
    return Scene(
        shapes=tuple(shapes),
        card=tuple(_card(floor, stand)),
        card_height=CARD_HEIGHT,
        caption=caption,
        width=WIDTH,
        height=HEIGHT,
        details=details,
        focus=f"node/{stand.node}" if stand.node in floor.searches else None,
    )


def _pod(floor: Floor, stand: Stand) -> Iterator[Shape]:
    """Return the new Pod: above the nodes while it waits, on its node at the end."""
    pod, w = floor.found.pod, 150.0
    if stand.settled:
        x, h = floor.x(stand.node) + 6, floor.size[stand.node]
        gone = [tile for tile in floor.tiles[stand.node] if not (tile.trial and not tile.spared)]
        y = min([TOP + BOX_H - 4, *(_landed(tile, floor.tiles[stand.node]) for tile in gone)]) - h
        y, w = max(TOP + 28, y), floor.w - 12
    else:
        x, y, h = 0.0, 6.0, 26.0
    priority = str(pod.spec.priority or 0)
    box = Rect(
        "pod/new",
        x,
        y,
        w,
        h - 2,
        r=4,
        fill="tint:blue",
        stroke="blue",
        dashed=stand.settled,
        width=2,
        layer=3,
        label=pod.name,
        details=((Words("priority", "优先级"), priority),),
    )
    return named_box(
        box,
        TextRow("name", fit(pod.name, w - 54, LETTERS), left=8, weight=600),
        TextRow("priority", priority, right=8),
        size=LETTERS,
    )


def _landed(tile: Tile, tiles: tuple[Tile, ...]) -> float:
    """Return the position of a Pod after the victims below it are gone."""
    below = sum(other.h for other in tiles if other.y > tile.y and other.trial and not other.spared)
    return tile.y + below


def _node(node: str, floor: Floor, stand: Stand) -> Iterator[Shape]:
    x, own, search = floor.x(node), f"node/{node}", floor.searches[node]
    is_out, is_chosen = bool(stand.left) and node not in stand.left, node == stand.node
    ink = "muted" if is_out else "ink"
    box = Rect(
        own,
        x,
        TOP,
        floor.w,
        BOX_H,
        r=8,
        fill="card",
        stroke="ink" if is_chosen else "line",
        width=2.5 if is_chosen else 1.5,
        label=Words(f"node {node}", f"节点 {node}"),
        details=_details(search),
        opacity=0.45 if is_out else 1.0,
    )
    yield from named_box(
        box, TextRow("name", fit(node, floor.w - 30, 13), 14, left=8, weight=600, fill=ink)
    )
    if is_chosen:
        at = x + floor.w - 15, TOP + 14
        yield Icon(f"{own}/sign", *at, "flag", size=14, fill="vermillion", layer=2)
    for tile in floor.tiles[node]:
        yield from _tile(tile, node, x + 6, floor, stand, is_out=is_out)
    yield from _answer(node, x, floor, stand, ink)


def _tile(
    tile: Tile, node: str, x: float, floor: Floor, stand: Stand, *, is_out: bool
) -> Iterator[Shape]:
    """Yield a Pod in its current state: on the node, removed, added again, or a victim."""
    own, w = f"pod/{node}/{tile.name}", floor.w - 12
    is_victim = tile.trial > 0 and tile.trial <= stand.trials and not tile.spared
    is_lifted = stand.lifted and tile.trial > stand.trials
    if stand.evicted and node == stand.node and is_victim:
        return
    y = _landed(tile, floor.tiles[node]) if stand.settled and node == stand.node else tile.y
    role = "orange" if tile.trial else "grey"
    if stand.evicted and node != stand.node:  # it was only a dry run
        is_victim = is_lifted = False
    fill = "paper" if is_lifted or is_victim else f"tint:{role}"
    opacity = 0.45 if is_out else 1.0
    yield Rect(
        own,
        x,
        y + 1,
        w,
        tile.h - 2,
        r=3,
        fill=fill,
        stroke="vermillion" if is_victim else role,
        dashed=is_lifted or is_victim,
        label=tile.name,
        details=tile.details,
        opacity=opacity,
        layer=1,
    )
    sign = "cross" if is_victim else "key" if tile.protected else ""
    if sign:
        role = "vermillion" if is_victim else "purple"
        yield Icon(
            f"{own}/sign",
            x + 11,
            y + tile.h / 2,
            sign,
            size=12,
            fill=role,
            opacity=opacity,
            layer=3,
        )
    ink = "muted" if is_lifted or is_out else "ink"
    yield from _names(
        tile, own, Place(x + (22 if sign else 8), y + tile.h / 2, w - (28 if sign else 14)), ink
    )


class Place(NamedTuple):
    """The space for a label: its left edge, its vertical center, and its width."""

    left: float
    middle: float
    w: float


def _names(tile: Tile, own: str, place: Place, ink: str) -> Iterator[Shape]:
    """Yield the Pod's name and priority: side by side, one below the other, or only the name, as
    space permits.
    """
    priority = str(tile.priority)
    is_wide = text_width(tile.name, LETTERS) + text_width(priority, LETTERS) + 6 <= place.w
    is_tall = tile.h >= 36
    rise = 8 if is_tall and not is_wide else 0
    room = place.w - (text_width(priority, LETTERS) + 6 if is_wide else 0)
    more: dict[str, Any] = {"size": LETTERS, "fill": ink, "layer": 2}
    yield Label(
        f"{own}/name",
        place.left,
        place.middle - rise,
        fit(tile.name, room, LETTERS),
        anchor="start",
        **more,
    )
    if is_wide:
        yield Label(
            f"{own}/priority", place.left + place.w, place.middle, priority, anchor="end", **more
        )
    elif is_tall:
        yield Label(
            f"{own}/priority", place.left, place.middle + 8, priority, anchor="start", **more
        )


def _answer(node: str, x: float, floor: Floor, stand: Stand, ink: str) -> Iterator[Shape]:
    """Yield the text below a node: its value for the current criterion, or why it is not a
    candidate.
    """
    search, y = floor.searches[node], TOP + BOX_H + 16
    if stand.kind == "choose" and stand.rounds:
        answers = readable_costs(floor.found.rounds[stand.rounds - 1])
        if node in answers:
            shown = answers[node]
            yield Label(
                f"node/{node}/answer",
                x + floor.w / 2,
                y,
                fit(shown, floor.w, 14),
                size=14,
                weight=600,
                fill=ink,
            )
    elif (
        search.candidate is None
        and stand.trials >= floor.longest
        and stand.lifted
        and not stand.evicted
    ):
        yield Label(
            f"node/{node}/answer",
            x + floor.w / 2,
            y,
            Words("does not help", "没有帮助"),
            size=14,
            fill="muted",
        )


def readable_costs(asked: Any) -> dict[str, str]:
    """Return the value of each node for a criterion in readable form. Start times are relative to
    the earliest.

    >>> from k8sedu.kube.scheduler.preemption.candidates import Round
    >>> readable_costs(
    ...     Round("latest_start", (("n1", -5_000_000_000), ("n2", -8_500_000_000)), ("n2",))
    ... )
    {'n1': '+0 s', 'n2': '+3.5 s'}
    >>> readable_costs(Round("sum_of_priorities", (("n1", 2 * 2**31 + 150),), ("n1",)))
    {'n1': '150 + 2·2³¹'}
    """
    if asked.criterion == "latest_start":
        earliest = min(-cost for _, cost in asked.costs)
        return {
            node: f"+{(-cost - earliest) / 1e9:g} s" if -cost < NOT_YET_NS else "–"
            for node, cost in asked.costs
        }
    if asked.criterion == "sum_of_priorities":
        return {node: _sum(cost) for node, cost in asked.costs}
    return {node: str(cost) for node, cost in asked.costs}


def _sum(cost: int) -> str:
    shifts = max(1, round(cost / SHIFT))
    return f"{cost - shifts * SHIFT} + {f'{shifts}·' if shifts > 1 else ''}2³¹"


def _details(search: Any) -> tuple[Detail, ...]:
    if search.candidate is None:
        return ((Words("candidate", "候选"), Words("no", "否")),)
    victims = len(search.candidate.victims)
    return (
        (Words("victims", "牺牲者"), str(victims)),
        (Words("PDBs violated", "违反预算"), str(search.candidate.pdb_violations)),
    )


def _card(floor: Floor, stand: Stand) -> Iterator[Shape]:
    """Yield the six criteria; the current one is highlighted."""
    yield Label(
        "ask/head",
        18,
        24,
        Words("Which node is chosen?", "选择哪个节点？"),
        anchor="start",
        weight=600,
    )
    names = [round_.criterion for round_ in floor.found.rounds]
    titles = [
        *((criterion.name, criterion.title) for criterion in CRITERIA),
        ("first", Words("the first remaining one", "剩下的第一个")),
    ]
    for number, (name, title) in enumerate(titles, start=1):
        y = 30 + 29.0 * number
        is_asked = name in names[: stand.rounds]
        is_now = is_asked and names.index(name) == stand.rounds - 1 and stand.kind == "choose"
        yield Circle(
            f"ask/{number}",
            28,
            y,
            9.5,
            fill="accent" if is_now else "paper",
            stroke="accent" if is_asked else "grey",
        )
        ink = "on:accent" if is_now else "ink" if is_asked else "muted"
        yield Label(f"ask/{number}/number", 28, y, str(number), size=LETTERS, fill=ink)
        yield Label(
            f"ask/{number}/what",
            46,
            y,
            title,
            anchor="start",
            weight=600 if is_now else 400,
            fill="ink" if is_asked else "muted",
        )
