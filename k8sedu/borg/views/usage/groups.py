"""The blocks of a machine: one for each task that has room for its name, and groups for the rest.

Small tasks of one job form a group. If many groups are still too small, those of one priority band
form a group. A block that has no room for its name is named below the bars.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from k8sedu.borg.views.usage.state import Share
from k8sedu.language import Words, as_bilingual, join_with_commas, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.text_metrics import widest

PADDING = 5
MAX_UNNAMED = 4
MAX_NAMES_IN_TOOLTIP = 12


class Block(NamedTuple):
    """One task or several. `total` has the name of the first, and the sums of all."""

    total: Share
    tasks: tuple[str, ...]
    name: Words
    has_room: bool
    """Whether the name fits on the promise."""


def form_blocks(shares: Sequence[Share], scale: float, labels: Labels) -> list[Block]:
    """Return the blocks from left to right; `scale` is in pixels per unit."""
    groups = list(_group_small_tasks(shares, scale, labels))
    blocks = [_build_block(group, scale, labels) for group in groups]
    if sum(not block.has_room for block in blocks) <= MAX_UNNAMED:
        return blocks
    merged: dict[Hashable, list[Share]] = {}
    for group, block in zip(groups, blocks, strict=True):
        key = block.tasks if block.has_room else (block.total.band, _read_condition(block.total))
        merged.setdefault(key, []).extend(group)
    return [_build_block(group, scale, labels) for group in merged.values()]


def _group_small_tasks(
    shares: Sequence[Share], scale: float, labels: Labels
) -> Iterator[list[Share]]:
    for _, job_shares in groupby(shares, lambda share: share.job):
        for alike in _partition(job_shares, _read_condition):
            if all(_build_block([share], scale, labels).has_room for share in alike):
                yield from ([share] for share in alike)
            else:
                yield alike


def _partition(shares: Iterable[Share], key: Callable[[Share], Hashable]) -> Iterable[list[Share]]:
    parts: dict[Hashable, list[Share]] = {}
    for share in shares:
        parts.setdefault(key(share), []).append(share)
    return parts.values()


def _read_condition(share: Share) -> Hashable:
    """Return what the tasks of a group must have in common, because their block shows it."""
    return share.state, share.needs > share.usage


def _build_block(shares: Sequence[Share], scale: float, labels: Labels) -> Block:
    first = shares[0]
    tasks = tuple(share.task for share in shares)
    total = first
    names = [as_bilingual(first.task), as_bilingual(labels[first.task])]
    if len(shares) > 1:
        listed = [*tasks[:MAX_NAMES_IN_TOOLTIP], *(["…"] if tasks[MAX_NAMES_IN_TOOLTIP:] else [])]
        total = first._replace(
            limit=sum(share.limit for share in shares),
            usage=sum(share.usage for share in shares),
            margin=sum(share.margin for share in shares),
            needs=sum(share.needs for share in shares),
            about=join_with_commas(listed),
        )
        names = [as_bilingual(f"{job} ×{len(shares)}") for job in (first.job, labels[first.job])]
    if any(share.job != first.job for share in shares):
        total = total._replace(role="grey", job="")
        names = [say("{band} ×{n}", "{band} ×{n}", n=len(shares), band=first.band)]
    room = total.limit * scale - PADDING
    name = next((name for name in names if widest(name) <= room), None)
    return Block(total, tasks, name or names[-1], has_room=name is not None)
