"""The completion indexes of an Indexed Job. They show which parts of the work are done, and are
written as `0-2,5`.

A Job with a million indexes must remember which are done after their Pods are gone. It stores them
as ranges, so each sync costs O(ranges).

Source: kubernetes 1.35, pkg/controller/job/indexed_job_utils.go (orderedIntervals,
firstPendingIndexes).
"""

from collections.abc import Iterable, Iterator

from k8sedu.kube.api.objects.pod import Pod

INDEX = "batch.kubernetes.io/job-completion-index"
"""The annotation and label of a Pod that hold its completion index."""
type IndexRanges = tuple[range, ...]
"""Sorted ranges that neither overlap nor touch. Each is a *run* of consecutive indexes."""


def index_of(pod: Pod, completions: int) -> int | None:
    """Return the completion index of a Pod, or None if the Pod has no valid index."""
    text = pod.metadata.annotations.get(INDEX, "")
    return int(text) if text.isdecimal() and int(text) < completions else None


def merge_index_ranges(runs: Iterable[range]) -> IndexRanges:
    """Return sorted ranges with adjacent ones merged.

    >>> merge_index_ranges([range(3, 4), range(0, 2), range(2, 3), range(6, 8)])
    (range(0, 4), range(6, 8))
    """
    ranges: list[range] = []
    for run in sorted(runs, key=lambda indexes: indexes.start):
        if ranges and run.start <= ranges[-1].stop:
            ranges[-1] = range(ranges[-1].start, max(ranges[-1].stop, run.stop))
        else:
            ranges.append(run)
    return tuple(ranges)


def add_to_index_ranges(runs: IndexRanges, indexes: Iterable[int]) -> IndexRanges:
    """Return the ranges with more indexes added."""
    return merge_index_ranges((*runs, *(range(index, index + 1) for index in indexes)))


def format_index_ranges(runs: IndexRanges) -> str:
    """Return the ranges in the format of a Job's status.

    >>> format_index_ranges((range(0, 3), range(5, 7), range(9, 10)))
    '0-2,5,6,9'
    """
    return ",".join(map(_format_range, runs))


def _format_range(indexes: range) -> str:
    if len(indexes) <= 1:
        return str(indexes.start)
    separator = "-" if len(indexes) > 2 else ","
    return f"{indexes.start}{separator}{indexes.stop - 1}"


def parse_index_ranges(text: str, completions: int) -> IndexRanges:
    """Parse the ranges in a status, and drop indexes beyond the number of completions.

    >>> parse_index_ranges("0-2,5,6,9", 7)
    (range(0, 3), range(5, 7))
    """
    pairs = [part.partition("-") for part in text.split(",") if part]
    runs = [range(int(first), min(int(last or first) + 1, completions)) for first, _, last in pairs]
    return merge_index_ranges(run for run in runs if run)


def pending(taken: IndexRanges, completions: int) -> Iterator[int]:
    """Yield the indexes outside all ranges, in ascending order.

    >>> list(pending((range(0, 2), range(3, 4)), 6))
    [2, 4, 5]
    """
    start = 0
    for run in taken:
        yield from range(start, min(run.start, completions))
        start = run.stop
    yield from range(start, completions)
