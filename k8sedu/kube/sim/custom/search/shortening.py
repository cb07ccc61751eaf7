"""Shortens the lines of a run that breaks a promise.

Leaving out lines is not enough, because a fault names its place by number. Without an earlier
command, "after write 10" may have become "after write 4". So each shorter list of lines is also
tried with the fault at every earlier place.
"""

import re
from collections.abc import Callable, Iterator

from k8sedu.kube.sim.custom.search.plans import Lines, Story, faults_in
from k8sedu.sim.shrinking import shrink_by_chunks, shrink_by_pairs

COUNT = re.compile(r"(?<=at 0s )(\D+)(\d+)(?= of )")
"""Matches the number in the line of a fault, such as 3 in `at 0s fail request 3 of web`."""


def shortest(lines: Lines, breaks: Callable[[Lines], bool]) -> Lines:
    """Return the fewest of these lines that still break the promise, with each fault as early as
    possible and without needless pauses.

    >>> lines = ("at 0s fail request 2 of web", "at 1s apply a.yaml", "at 9s apply b.yaml")
    >>> shortest(lines, lambda some: "b.yaml" in str(some) and f"t {len(some) - 1} of" in str(some))
    ('at 0s fail request 1 of web', 'at 1s apply b.yaml')
    """

    def attempt(candidate: Lines) -> Lines | None:
        return candidate if breaks(candidate) else None

    def attempt_with_earlier_faults(candidate: Lines) -> Lines | None:
        return next(filter(breaks, (candidate, *_move_faults_earlier(candidate))), None)

    best = shrink_by_chunks(lines, attempt)  # this is cheap, and leaves less for the rest
    best = shrink_by_pairs(
        shrink_by_chunks(best, attempt_with_earlier_faults), attempt_with_earlier_faults
    )
    best = attempt(_remove_pauses(best)) or best
    while earlier := next(filter(breaks, _move_faults_earlier(best)), None):
        best = earlier
    return best


def _move_faults_earlier(lines: Lines) -> Iterator[Lines]:
    """Yield the lines with one fault at each earlier place, the earliest first."""
    if faults_in(lines) == lines:
        return
    for index, line in enumerate(lines):
        match = COUNT.search(line)
        if match is None:
            continue
        for number in range(1, int(match[2])):
            earlier_fault = COUNT.sub(rf"\g<1>{number}", line, count=1)
            yield (*lines[:index], earlier_fault, *lines[index + 1 :])


def _remove_pauses(lines: Lines) -> Lines:
    """Return the lines with the usual time between two commands."""
    faults = faults_in(lines)
    commands = tuple(line.split(" ", 2)[2] for line in lines if line not in faults)
    return (*faults, *Story(commands).lines())
