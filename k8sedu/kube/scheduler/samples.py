"""The cluster between the steps of a run, which `sim.live` records for the lab."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.scheduler.frames import RunFrame


class Sample(NamedTuple):
    """The cluster before anything happens at `time_us`. It holds until the next sample."""

    time_us: int
    step_count: int
    frame: RunFrame
    objects: tuple[ApiObject, ...]


def find_sample(samples: Sequence[Sample], time_us: int, step_count: int = 0) -> Sample:
    """Return the cluster at a time, or as soon after it as this many steps have happened."""
    by_time = bisect_right(samples, time_us, key=attrgetter("time_us")) - 1
    by_steps = bisect_left(samples, step_count, key=attrgetter("step_count"))
    return samples[min(max(by_time, by_steps), len(samples) - 1)]
