"""Evenly distributed random numbers, with which fewer trials give the same precision.

Ten thousand random points in a square leave gaps and clusters. A sequence that fills the square
evenly gives a more precise average: here, the mean election time of 10,000 trials is as precise as
that of 60,000 purely random ones. Each point is still uniformly distributed, because the whole
sequence is shifted by a random amount; but the points are not independent.

The sequence adds a fixed step in each dimension, modulo 1. The steps are powers of a number that
generalizes the golden ratio to that many dimensions; its multiples cluster least. Each point can be
computed separately, so blocks of trials need not wait for each other.

Source: M. Roberts, "The unreasonable effectiveness of quasirandom sequences" (2018), after
Kronecker and Weyl; Cranley and Patterson (1976) for the shift.
Left out: Sobol sequences, which are better in many dimensions but longer than three lines.
"""

from collections.abc import Iterator, Sequence
from random import Random


class EvenStart(Random):
    """A stream of random numbers whose first values can be set for every trial.

    >>> timer = EvenStart(7)
    >>> timer.begin([0.25, 0.5])
    >>> timer.random(), timer.random(), timer.random() == Random(7).random()
    (0.25, 0.5, True)
    """

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._preset_values: list[float] = []

    def begin(self, values: Sequence[float]) -> None:
        """Return these values next, and drop unused ones of the last trial."""
        self._preset_values = list(reversed(values))

    def random(self) -> float:
        """Return the next number in [0, 1)."""
        return self._preset_values.pop() if self._preset_values else super().random()


def even_points(
    dimensions: int, shifts: Random, *, start: int, count: int
) -> Iterator[tuple[float, ...]]:
    """Return `count` points of the sequence, starting at number `start`; each is a tuple of
    `dimensions` numbers in [0, 1).

    >>> [round(x, 2) for (x,) in even_points(1, Random(7), start=0, count=5)]
    [0.32, 0.94, 0.56, 0.18, 0.8]
    """
    steps = _compute_steps(dimensions)
    offsets = [shifts.random() for _ in steps]
    for index in range(start, start + count):
        yield tuple(
            (offset + index * step) % 1 for offset, step in zip(offsets, steps, strict=True)
        )


def _compute_steps(dimensions: int) -> list[float]:
    """Return the powers of 1/x, where x solves x^(d+1) = x + 1; for one dimension, x is the golden
    ratio.
    """
    ratio = 2.0
    # Each iteration at least halves the error, so 60 exhaust the precision of a float.
    for _ in range(60):
        ratio = (1 + ratio) ** (1 / (dimensions + 1))
    return [ratio ** -(power + 1) for power in range(dimensions)]
