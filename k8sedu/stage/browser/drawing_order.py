"""One drawing order for all shapes of a film, because the player numbers them only once.

The player sorts the shapes of a group by layer, and then by this order. So it matters only for
*siblings*: shapes with the same group and the same layer.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import compress, count
from operator import attrgetter, not_

from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Group, Shape

ID_AND_LAYER = attrgetter("id", "layer")


def merge_drawing_orders(scenes: Iterable[Scene]) -> list[str]:
    """Return all ids of a film in an order that agrees with the order of siblings in each scene.
    Where the scenes contradict each other, the first appearance decides; only layers can help then.

    >>> from k8sedu.stage import Circle, Label
    >>> dot, ring, name = Circle("dot", 0, 0, 1), Circle("ring", 0, 0, 2), Label("name", 0, 0, "n1")
    >>> merge_drawing_orders([Scene(shapes=(dot, name)), Scene(shapes=(dot, ring, name))])
    ['dot', 'ring', 'name']
    >>> merge_drawing_orders(Scene(shapes=some) for some in [(dot,), (name,), (dot, name)])
    ['dot', 'name']
    """
    # Each new id is inserted into a linked list, right after its predecessor in its scene.
    next_id: dict[str | None, str | None] = {None: None}  # it begins at None
    # `id()` of each outermost shape so far → the shape, to keep it alive, and the last id in it.
    earlier_shapes: dict[int, tuple[Shape, str]] = {}
    stacks: set[tuple[str | None, tuple[tuple[str, int], ...]]] = set()
    for scene in scenes:
        parts = (*scene.shapes, *scene.card)
        stacks.add((None, tuple(map(ID_AND_LAYER, parts))))
        # Most parts are shared with earlier scenes; `map` and `compress` skip them quickly.
        is_new = map(not_, map(earlier_shapes.__contains__, map(id, parts)))
        for index in compress(count(), is_new):
            previous_id = earlier_shapes[id(parts[index - 1])][1] if index else None
            part = parts[index]
            for shape in walk((part,)) if type(part) is Group else (part,):
                if shape.id not in next_id:
                    next_id[shape.id] = next_id[previous_id]
                    next_id[previous_id] = shape.id
                if type(shape) is Group:
                    stacks.add((shape.id, tuple(map(ID_AND_LAYER, shape.shapes))))
                previous_id = shape.id
            earlier_shapes[id(part)] = part, previous_id or ""
    order: list[str] = []
    key = next_id[None]
    while key is not None:
        order.append(key)
        key = next_id[key]
    return _correct_order(order, {pair for stack in stacks for pair in _list_neighbors(*stack)})


def _list_neighbors(
    group: str | None, shapes: Iterable[tuple[str, int]]
) -> Iterator[tuple[str, str]]:
    """Yield each shape's id behind that of the sibling below it, or else of its group."""
    top_ids: dict[int, str] = {}
    for shape_id, layer in shapes:
        if (lower := top_ids.get(layer, group)) is not None:
            yield lower, shape_id
        top_ids[layer] = shape_id


def _correct_order(order: list[str], pairs: Iterable[tuple[str, str]]) -> list[str]:
    """Repair the order of shapes that meet only after each has appeared without the other."""
    ranks = {shape_id: rank for rank, shape_id in enumerate(order)}
    rank_pairs = [(ranks[lower], ranks[upper]) for lower, upper in pairs]
    if all(lower < upper for lower, upper in rank_pairs):
        return order
    below: dict[int, list[int]] = {}
    for lower, upper in sorted(rank_pairs):
        below.setdefault(upper, []).append(lower)
    return [order[rank] for tangle in _sort_tangles(len(order), below) for rank in sorted(tangle)]


def _sort_tangles(size: int, below: Mapping[int, Sequence[int]]) -> Iterator[list[int]]:
    """Yield the ranks from the bottom up, in sets whose order is contradictory; most have one rank.

    These are the strongly connected components, found by Gabow's path-based search. It has no
    recursion, because a path can be as long as the film has shapes. networkx has such a search,
    but a live page does not have networkx.
    """
    open_ranks: list[int] = []
    places: dict[int, int] = {}  # a visited rank → its place in `open_ranks`, or -1 once yielded
    starts: list[int] = []  # the places at which the open tangles begin
    path: list[tuple[int, Iterator[int]]] = [(-1, iter(range(size)))]
    while path:
        rank, remaining = path[-1]
        lower = next(remaining, None)
        if lower is None:
            path.pop()
            if path and starts[-1] == places[rank]:
                tangle = open_ranks[starts.pop() :]
                del open_ranks[-len(tangle) :]
                places.update(dict.fromkeys(tangle, -1))
                yield tangle
        elif lower not in places:
            places[lower] = len(open_ranks)
            starts.append(len(open_ranks))
            open_ranks.append(lower)
            path.append((lower, iter(below.get(lower, ()))))
        elif places[lower] >= 0:
            while starts[-1] > places[lower]:
                starts.pop()
