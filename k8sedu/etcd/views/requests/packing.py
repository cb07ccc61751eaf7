"""Place a row of labels side by side, each over its own point in time.

`k8sedu.stage.layout.notes` drops a label that has no room. Here all requests matter, so neighbors
move apart. All labels are pushed as far left as they can go. If a run of touching labels (a crowd)
still does not fit, its widest takes a narrower wording, and this repeats until all fit. The label
of the current request loses words last.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.etcd.views.requests.wording import Clause
from k8sedu.language import Words, join_with_commas
from k8sedu.stage.scenes.text_metrics import widest

GAP = 10.0
OVERHANG = 4.0
"""How far a label reaches past its point on both sides, at least."""
CLOSE = 24.0
"""A label whose point is this close to the previous one may begin just after its point."""
WRAP_WIDTHS = (330, 200, 130, 95, 70, 50, 30)
SPACE = Words(" ", " ")


class Block(NamedTuple):
    """One wording of a label, wrapped into lines. `Block()` is a label that is left out."""

    lines: tuple[Words, ...] = ()
    width: float = 0.0
    is_whole: bool = False
    """Whether it is the full wording, with nothing omitted."""


def wrap_wordings(wordings: Iterable[Sequence[Clause]], most_lines: int) -> Iterator[Block]:
    """Yield ever narrower blocks. All ways to wrap a wording come before the next wording."""
    narrowest = float("inf")
    for number, clauses in enumerate(wordings):
        for width in WRAP_WIDTHS:
            if width >= narrowest:
                continue
            lines = [line for clause in clauses for line in _wrap_clause(clause, width)]
            if len(lines) > most_lines:
                # Save lines by running the clauses together.
                lines = _wrap_clause(tuple(word for clause in clauses for word in clause), width)
            block = Block(tuple(lines), max(map(widest, lines)), is_whole=number == 0)
            if len(lines) <= most_lines and block.width < narrowest:
                narrowest = block.width
                yield block


def _wrap_clause(clause: Clause, width: float) -> list[Words]:
    lines: list[list[str | Words]] = []
    line_width = width  # as if a line were full, so that the first word starts a new one
    for word in clause:
        line_width += widest(word) + widest(" ")
        if line_width > width:
            lines.append([])
            line_width = widest(word)
        lines[-1].append(word)
    return [join_with_commas(line, SPACE) for line in lines]


def pack_blocks(
    points: Sequence[float],
    choices: Sequence[Iterator[Block]],
    *,
    left: float,
    right: float,
    current: int | None = None,
) -> list[tuple[float, Block]]:
    """Return the left edge and the wording of each label. One without any room has no lines.

    >>> choices = [wrap_wordings([[("put", "stock", "10")]], 2) for _ in range(2)]
    >>> [len(block.lines) for _, block in pack_blocks([40, 100], choices, left=0, right=160)]
    [2, 1]
    """
    blocks = [next(wordings, Block()) for wordings in choices]
    # Each label's next wording, once it has been taken from `choices` to rank the label.
    narrower: dict[int, Block] = {}

    def rank_for_narrowing(index: int) -> tuple[bool, bool, float]:
        """Prefer a label that stays visible, then one that may lose words, then the widest."""
        if index not in narrower:
            narrower[index] = next(choices[index], Block())
        is_harmless = index != current or narrower[index].is_whole
        return bool(narrower[index].lines), is_harmless, blocks[index].width

    while crowd := _find_crowd(points, blocks, left=left, right=right):
        index = max(crowd, key=rank_for_narrowing)
        neighbors = [
            neighbor for neighbor, block in enumerate(blocks) if block.lines and neighbor != index
        ]
        if index == current and neighbors and not narrower[index].lines:
            # The current label must not vanish, so its nearest neighbor does.
            _, nearest = min(
                (abs(points[neighbor] - points[index]), neighbor) for neighbor in neighbors
            )
            blocks[nearest] = Block()
        else:
            blocks[index] = narrower.pop(index)
    # From right to left, center each label on its point as far as its neighbor allows.
    edges = dict(_push_left(points, blocks, left))
    for index in reversed(edges):
        width = blocks[index].width
        edges[index] = max(edges[index], min(points[index] - width / 2, right - width))
        right = edges[index] - GAP
    return [(edges.get(index, left), block) for index, block in enumerate(blocks)]


def _push_left(
    points: Sequence[float], blocks: Sequence[Block], left: float
) -> Iterator[tuple[int, float]]:
    """Yield the index of each visible label, and its leftmost possible edge."""
    for index, block in enumerate(blocks):
        if block.lines:
            edge = max(left, points[index] + OVERHANG - block.width)
            yield index, edge
            left = edge + block.width + GAP


def _find_crowd(
    points: Sequence[float], blocks: Sequence[Block], *, left: float, right: float
) -> list[int]:
    """Return the first touching labels that push one of them off its point or off the picture."""
    crowd: list[int] = []
    free_x = left
    for index, edge in _push_left(points, blocks, left):
        if edge > free_x:
            # This label ends at its own point, so a narrower one would not help its neighbors.
            crowd = []
        else:
            crowd.append(index)
        is_close = index > 0 and points[index] - points[index - 1] < CLOSE
        if edge > points[index] + OVERHANG + (GAP if is_close else 0):
            # This label is pushed past its point, which only narrower labels before it can fix.
            return crowd[:-1] or [index]
        free_x = edge + blocks[index].width + GAP
        if free_x - GAP > right + OVERHANG:
            # This label sticks out of the picture.
            return crowd or [index]
    return []
