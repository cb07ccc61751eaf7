"""Draw a network partition: a background for each side of the ring and walls between them, or a box
around each side of a row.

The frame lists only blocked links. Servers that reach each other form a side. A link that is cut
although both ends are on one side, for example in one direction only, gets an arrow with a cross.

A *wall* is a dashed line from the inside of the ring outward through a *gap*, which is the space
between two neighbors that are on different sides.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations, groupby, pairwise, permutations, product

from k8sedu.language import Words, say
from k8sedu.raft.frames import GroupFrame, NodeFrame
from k8sedu.raft.views.election.arrangement import TIMER_GAP, Point, Ring, interpolate_point, is_in
from k8sedu.raft.views.election.servers import text_box
from k8sedu.raft.views.moment import configuration, quorums
from k8sedu.sim.network import Link, Sides, find_sides
from k8sedu.stage.scenes.outlines import arrow_head
from k8sedu.stage.scenes.shapes import Icon, Line, Path, Rect, Shape

MAX_SORTING_PARTITIONS = 3
"""How many partitions decide the order of the lanes."""
MAX_LINKED_SERVERS = 9
"""In a larger group, the links between servers would only be a tangle."""

WALL_REACH = 1.35
"""Where a wall ends, as a multiple of the distance from the ring's center to its gap."""
PAIR_WALL_REACH = 60
WALL_SAMPLES = 20
"""How many points of a wall are checked for text."""
SHORT_WALL_SHARE = 0.4
"""How far toward the center a wall goes if the sides alternate around the ring."""
JUNCTION_SHARE_FOR_ONE = 0.42
JUNCTION_SHARE_FOR_SEVERAL = 0.2
"""Where the walls meet, as a share of the way from the center to the smaller side's servers."""
BACKGROUND_MARGIN = 8
BLOCKED_LINK_OFFSET = 5
SIDE_MARGIN_X = 5
SIDE_MARGIN_Y = 3
BOW_SHIFT = 22
BOW_HEIGHTS = (12, 26)
"""How far a blocked link rises above a row of servers: at least, and at most."""


def cut_links(frame: GroupFrame) -> frozenset[Link]:
    """Return the blocked links between servers."""
    nodes = frame["nodes"]
    return frozenset((a, b) for a, b in frame["blocked"] if a in nodes and b in nodes)


def sides_of(frame: GroupFrame) -> Sides:
    """Return the sides of the partition in a frame; one side if there is none."""
    names = tuple(frame["nodes"])
    return find_sides(names, cut_links(frame)) if frame["blocked"] else (names,)


def order_by_sides(names: tuple[str, ...], partitions: Sequence[Sides]) -> tuple[str, ...]:
    """Return an order in which the servers of each side stand together. If no order suits all
    partitions, the first ones count most.

    >>> order_by_sides(("a", "b", "c"), [(("a", "c"), ("b",)), (("a",), ("b", "c"))])
    ('a', 'c', 'b')
    """
    # For each partition: server → the number of its side.
    side_maps = [
        {name: number for number, side in enumerate(sides) for name in side}
        for sides in dict.fromkeys(partitions)
        if sides
    ][:MAX_SORTING_PARTITIONS]

    def sort_names(keys: Sequence[dict[str, int]], signs: Sequence[int]) -> tuple[str, ...]:
        pairs = list(zip(keys, signs, strict=True))
        return tuple(sorted(names, key=lambda name: [sign * key[name] for key, sign in pairs]))

    def count_walls(order: tuple[str, ...]) -> list[int]:
        return [sum(side_of[a] != side_of[b] for a, b in pairwise(order)) for side_of in side_maps]

    # Sort by the partitions in every order and direction, and keep the one with the fewest walls.
    choices = product(permutations(side_maps), product((1, -1), repeat=len(side_maps)))
    return min((sort_names(*choice) for choice in choices), key=count_walls)


def majority_of(frame: GroupFrame, group: NodeFrame | None = None) -> tuple[str, ...]:
    """Return the side that has a majority of the voters, running or not; () if no side has.

    In a joint configuration, it needs a majority of both the old and the new voters. `group` is
    the server whose configuration counts; by default, the current one.
    """
    voter_sets = quorums(group or configuration(frame))
    for side in sides_of(frame):
        if all(2 * len({*voters} & {*side}) > len(voters) for voters in voter_sets):
            return side
    return ()


def read_cut(frame: GroupFrame) -> tuple[tuple[Link, ...], frozenset[str]]:
    """Return the blocked links, and the voters if there are any such links."""
    voter_sets = quorums(configuration(frame)) if frame["blocked"] else ()
    return frame["blocked"], frozenset(name for voters in voter_sets for name in voters)


def reaches_quorum(frame: GroupFrame, leader: str) -> bool:
    """Return whether most voters run, and can exchange messages with a leader in both
    directions.
    """
    voters = configuration(frame)["voters"]
    cut = cut_links(frame)
    linked = {name for name in voters if cut.isdisjoint([(leader, name), (name, leader)])}
    running = {name for name, node in frame["nodes"].items() if node["status"] == "up"}
    return 2 * len(linked & running) > len(voters)


def cut_off(frame: GroupFrame) -> frozenset[str]:
    """Return the servers that can be reconnected: all but the largest side, or without sides, the
    ends of the blocked links.
    """
    sides = sides_of(frame)
    if len(sides) == 1:
        return frozenset(name for link in cut_links(frame) for name in link)
    # Of equally large sides, the last one counts as the largest.
    largest = max(reversed(sides), key=len)
    return frozenset(frame["nodes"]) - frozenset(largest)


def draw_walls(frame: GroupFrame, ring: Ring) -> Iterator[Shape]:
    """Draw the partition between the servers of a ring."""
    names = tuple(ring.places)
    cut = cut_links(frame)
    sides = sides_of(frame)
    side_of = {name: side for side in sides for name in side}
    if len(sides) > 1:
        neighbors = zip(names, (*names[1:], names[0]), strict=True)
        gaps = [(a, b) for a, b in neighbors if side_of[a] != side_of[b]]
        tooltip = say(
            "partition: {s}", "网络分区：{s}", s=" | ".join(" ".join(side) for side in sides)
        )
        # With one gap per side, the servers of each side are neighbors on the ring.
        are_sides_contiguous = len(gaps) == len(sides)
        if are_sides_contiguous:
            yield from _draw_backgrounds(sides, majority_of(frame), ring)
        yield from _draw_wall(
            gaps,
            _locate_wall_junction(sides, ring),
            ring,
            tooltip,
            is_whole=are_sides_contiguous,
        )
    if len(names) > MAX_LINKED_SERVERS:
        return
    for a, b in combinations(names, 2):
        if len(sides) > 1 and not {(a, b), (b, a)} & cut:
            start, end = ring.way(a, b)
            yield Line(f"link/{a}/{b}", *start, *end, width=1.2)
    for a, b in sorted(link for link in cut if side_of[link[0]] == side_of[link[1]]):
        yield from _draw_blocked_link(a, b, ring)


def _draw_backgrounds(sides: Sides, majority: tuple[str, ...], ring: Ring) -> Iterator[Shape]:
    """Draw a green background for the majority, and a peach one for each other side."""
    for number, side in enumerate(sides):
        corners = [f"{x},{y}" for x, y in map(ring.place, (*side, side[0]))]
        # Each edge is a line of its own, so that its round ends make the corners.
        outline = "M" + "L".join(corners) + "".join(f"M{a}L{b}" for a, b in pairwise(corners))
        color = "wash:green" if side == majority else "wash:vermillion"
        width = 2 * (ring.radius + TIMER_GAP + BACKGROUND_MARGIN)
        yield Path(f"side/{number}", outline, fill=color, stroke=color, width=width, layer=-2)


def _locate_wall_junction(sides: Sides, ring: Ring) -> Point:
    """Return where the walls meet: close to the smaller of two sides, so that they do not cross the
    links of the larger one.
    """
    small = min(sides, key=len)
    if len(sides) > 2 or 2 * len(small) == len(ring.places):
        return ring.center
    xs, ys = zip(*(ring.places[name] for name in small), strict=True)
    share = JUNCTION_SHARE_FOR_ONE if len(small) == 1 else JUNCTION_SHARE_FOR_SEVERAL
    return interpolate_point(ring.center, (sum(xs) / len(xs), sum(ys) / len(ys)), share)


def _draw_wall(
    gaps: list[Link], center: Point, ring: Ring, tooltip: Words, *, is_whole: bool
) -> Iterator[Shape]:
    """Draw a wall through each gap. If the sides alternate, a wall up to the middle would also
    separate servers that reach each other.
    """
    ends = [
        _wall_end(interpolate_point(ring.places[a], ring.places[b], 0.5), ring) for a, b in gaps
    ]
    if len(ring.places) == 2:
        # The gap between two servers is the center itself, which gives the wall no direction.
        x, y = center
        ends = [(x, y - PAIR_WALL_REACH), (x, y + PAIR_WALL_REACH)]
    starts = (interpolate_point(end, center, 1.0 if is_whole else SHORT_WALL_SHARE) for end in ends)
    pieces = [
        (start, _stop_before_text(start, end, ring))
        for start, end in zip(starts, ends, strict=True)
    ]
    outline = "".join(f"M{x1},{y1}L{x2},{y2}" for (x1, y1), (x2, y2) in pieces)
    yield Path("wall", outline, stroke="bad", width=2.5, dashed=True, label=tooltip)
    yield Icon(
        "wall/cross", *interpolate_point(*pieces[0], 0.0 if is_whole else 0.5), "cross", fill="bad"
    )


def _stop_before_text(start: Point, end: Point, ring: Ring) -> Point:
    """Return how far a wall goes before it would cross the text of a server."""
    texts = [text_box(name, ring) for name in ring.places] if ring.labels else []
    for sample in range(1, WALL_SAMPLES + 1):
        if any(is_in(interpolate_point(start, end, sample / WALL_SAMPLES), text) for text in texts):
            return interpolate_point(start, end, (sample - 1) / WALL_SAMPLES)
    return end


def _wall_end(gap: Point, ring: Ring) -> Point:
    return interpolate_point(ring.center, gap, WALL_REACH)


def _draw_blocked_link(sender: str, receiver: str, ring: Ring) -> Iterator[Shape]:
    start, end = ring.way(sender, receiver, aside=BLOCKED_LINK_OFFSET)
    shape_id = f"cut/{sender}/{receiver}"
    stop = interpolate_point(start, end, 0.5)
    tooltip = _name_cut(sender, receiver)
    yield Line(shape_id, *start, *stop, stroke="bad", dashed=True, label=tooltip)
    yield Icon(f"{shape_id}/cross", *stop, "cross", size=13, fill="bad")


def _name_cut(sender: str, receiver: str) -> Words:
    return say("{a} cannot reach {b}", "{a} 无法到达 {b}", a=sender, b=receiver)


def draw_blocked_arcs(frame: GroupFrame, ring: Ring) -> Iterator[Shape]:
    """Draw each blocked link within a side as a crossed arrow above a row of servers."""
    side_of = {name: side for side in sides_of(frame) for name in side}
    min_rise, max_rise = BOW_HEIGHTS
    y = ring.box.level - ring.radius
    for sender, receiver in sorted(cut_links(frame)):
        if side_of[sender] != side_of[receiver]:
            continue
        sender_x, _ = ring.places[sender]
        receiver_x, _ = ring.places[receiver]
        distance = receiver_x - sender_x
        shift = BOW_SHIFT if distance > 0 else -BOW_SHIFT
        start = round(sender_x + shift)
        end = round(receiver_x - shift)
        middle = (start + end) / 2
        rise = round(min_rise + (max_rise - min_rise) * abs(distance) / ring.box.w)
        shape_id = f"cut/{sender}/{receiver}"
        # A quadratic Bézier curve rises only halfway to its control point.
        arc = f"M{start},{y}Q{middle},{y - 2 * rise} {end},{y}"
        yield Path(shape_id, arc, stroke="bad", dashed=True, label=_name_cut(sender, receiver))
        yield Path(
            f"{shape_id}/head", arrow_head(middle, y - 2 * rise, end, y), stroke="bad", width=2
        )
        yield Icon(f"{shape_id}/cross", middle, y - rise, "cross", size=15, fill="bad")


def draw_side_boxes(
    frame: GroupFrame, ring: Ring, voters: tuple[str, ...], height: float
) -> Iterator[Shape]:
    """Draw a box around each side of a row. The side with a majority has the strong frame."""
    sides = sides_of(frame)
    if len(sides) < 2:
        return
    side_of = {name: side for side in sides for name in side}
    column = ring.box.w / len(ring.places)
    for number, (side, run) in enumerate(groupby(ring.places, side_of.__getitem__)):
        names = list(run)
        first_x, _ = ring.places[names[0]]
        left = round(first_x - column / 2, 1)
        has_majority = 2 * sum(name in voters for name in side) > len(voters)
        width = round(column * len(names) - 2 * SIDE_MARGIN_X, 1)
        area = left + SIDE_MARGIN_X, SIDE_MARGIN_Y, width, height - 2 * SIDE_MARGIN_Y
        yield Rect(
            f"side/{number}",
            *area,
            r=14,
            fill="card",
            stroke="good" if has_majority else "muted",
            width=3 if has_majority else 1.3,
            dashed=not has_majority,
            layer=-2,
        )
        if number:
            yield Icon(f"side/{number}/cut", left, ring.box.level, "cross", size=20, fill="bad")
