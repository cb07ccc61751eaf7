"""Count the items of a long command, such as the submissions to grade; `k8sedu.host.progress` shows
the count.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager

from k8sedu.host.progress import counting


def progress(total: int, unit: str) -> AbstractContextManager[Callable[[], object]]:
    """Yield a function that the command calls after each item."""
    return counting("Working", total, f"{unit}s")


def iterate_with_progress[ItemT](items: Iterable[ItemT], total: int, unit: str) -> Iterator[ItemT]:
    """Yield the items, and show how many are complete."""
    with progress(total, unit) as update:
        for item in items:
            update()
            yield item
