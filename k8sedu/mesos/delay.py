"""Delay scheduling: a job waits briefly for a machine that stores its data.

A task runs faster on a machine that stores its input. A fair scheduler that never waits uses the
machine that is free now, which rarely has the data: with 100 machines and 3 copies, in 3 of 100
cases. If the job declines a few machines instead, a machine with its data soon becomes free,
because tasks are short. So a brief wait is enough to improve locality.

Source: Zaharia et al., "Delay Scheduling", EuroSys 2010, sections 3 and 4.1 (the analysis); Hindman
et al., NSDI 2011, section 6.3, measures it in Mesos: 18 % local without waiting, more than 90 %
with 1 s, 95 % with 5 s.
Left out: racks. A machine either has the data or not.
"""

from collections.abc import Iterable


class DelayRule:
    """The rule of one job: decline machines without the data until `wait_ms` after the first
    refusal.

    >>> rule = DelayRule(wait_ms=1_000)
    >>> (
    ...     rule.takes(local=False, now_ms=0),
    ...     rule.takes(local=False, now_ms=999),
    ...     rule.takes(local=False, now_ms=1_000),
    ... )
    (False, False, True)
    >>> rule.takes(local=True, now_ms=1_001), rule.takes(local=False, now_ms=1_002)
    (True, False)
    """

    def __init__(self, *, wait_ms: int) -> None:
        """Create the rule for a job that waits at most `wait_ms`; with 0, the job accepts any
        machine.
        """
        self.wait_ms = wait_ms
        self._since_ms: int | None = None

    def takes(self, *, local: bool, now_ms: int) -> bool:
        """Return whether the job launches a task here now. A local launch resets the waiting
        time.
        """
        if local:
            self._since_ms = None
            return True
        if self._since_ms is None:
            self._since_ms = now_ms
        return now_ms - self._since_ms >= self.wait_ms


def expected_locality(*, replicas: int, machines: int, skips: int) -> float:
    """Return the expected share of local tasks if a job skips `skips` machines and each free
    machine is chosen independently at random.

    The formula is 1 - (1 - R/M)^(D+1). With `skips=0`, this is the naive scheduler; each additional
    skip helps less.

    >>> (
    ...     round(expected_locality(replicas=3, machines=100, skips=0), 3),
    ...     round(expected_locality(replicas=3, machines=100, skips=100), 2),
    ... )
    (0.03, 0.95)
    """
    return 1 - (1 - replicas / machines) ** (skips + 1)


def locality(local: Iterable[bool]) -> float:
    """Return the share of tasks that ran on a machine with their data; 0 if there are no tasks.

    >>> locality([True, False, True, True])
    0.75
    """
    flags = list(local)
    return sum(flags) / len(flags) if flags else 0.0
