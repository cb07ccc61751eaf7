"""Five policies that score every machine for a Pod; the highest score wins, and among equals the
first machine.

A policy scores one machine for all kinds of Pods at once, since a placement changes the scores of
only one machine. Scores are whole numbers from 0 to 100, as in Kubernetes. The *truncation to whole
numbers* is part of the policy: many machines get the same score, and the first of them is chosen,
which packs better than exact scores would.

- **random**: any machine with room.
- **bestfit**: the machine with the least left over.
- **dotprod**: the machine whose free resources have the smallest dot product with the request (the
  rule of Tetris, reversed).
- **gpupacking**: first GPUs that are already shared, then free GPUs of machines in use, then unused
  machines.
- **gpuclustering**: machines that run Pods with the same form of GPU request.

Source: hkust-adsl/kubernetes-scheduler-simulator, plugins of the same names, with the settings of
its published runs; Weng et al., "Beware of Fragmentation", USENIX ATC 2023, section 6.
Left out: the scores of Kubernetes' own plugins, which the published runs disable.
"""

from random import Random
from typing import Protocol

import numpy as np

from k8sedu.workload.packing.columns import (
    GPU,
    MAX_GPUS_PER_MACHINE,
    WEIGHT,
    Bools,
    Ints,
    Kinds,
    Machines,
)

MAX_CPU = 128_000
"""Millicores of the largest machine, used to normalize CPU amounts."""
MAX_GPU = MAX_GPUS_PER_MACHINE * GPU
"""Thousandths of a GPU in the largest machine."""
NO_ROOM = -1
"""The score of a machine without room."""


class Policy(Protocol):
    """The interface of a policy. `place` is the index of a machine, and `points` are scores."""

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Score one machine for every kind of Pod, whether or not the machine has room."""

    def choose(self, points: Ints) -> int:
        """Choose a machine. If none has room, any result is accepted."""

    def gpu(self, machines: Machines, kinds: Kinds, place: int, kind: int) -> int:
        """Choose the GPU of the machine for a Pod that requests a part of one."""

    def placed(self, place: int, kinds: Kinds, kind: int) -> None:
        """Called after a Pod of this kind was placed on the machine."""


def find_fitting_kinds(machines: Machines, kinds: Kinds, machine: int) -> Bools:
    """Return for every kind whether it fits on one machine: CPU, memory, GPUs and attributes."""
    # A request for n GPUs fits if the n-th emptiest has room. Element 0 lets Pods without GPUs fit.
    nth_emptiest = [MAX_GPU, *sorted(machines.gpu[machine].tolist(), reverse=True)]
    request_fits = np.array(
        [nth_emptiest[count] >= per_gpu for count, per_gpu in kinds.gpu_requests]
    )
    fits: Bools = request_fits[kinds.wish]
    fits &= kinds.cpu <= machines.cpu[machine]
    fits &= kinds.memory <= machines.memory[machine]
    fits &= kinds.may_run[:, machine]
    return fits


class FirstBest:
    """The base class of the policies. This class chooses the first machine with the highest score
    and, on this machine, the fullest GPU that has enough room.
    """

    def choose(self, points: Ints) -> int:
        """Return the first machine with the highest score."""
        return int(points.argmax())

    def gpu(self, machines: Machines, kinds: Kinds, place: int, kind: int) -> int:
        """Return the fullest GPU with enough room."""
        per_gpu = int(kinds.each[kind])
        gpus = enumerate(machines.gpu[place].tolist())
        _, fullest = min((free, number) for number, free in gpus if free >= per_gpu)
        return fullest

    def placed(self, place: int, kinds: Kinds, kind: int) -> None:
        """Do nothing; these policies keep no state."""


class BestFit(FirstBest):
    """Prefers the machine with the least capacity left over. Half of the score is for the CPU, half
    for the GPUs.

    The score is computed in whole numbers. A millicore is 1/128,000 of the largest machine, and a
    thousandth of a GPU weighs 16 times as much. Each half of the score is 50 points, so one point
    is 2,560 units. The original divides floating-point numbers, and one in 3,000 of its scores is a
    point lower.
    """

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return 100 minus the resources left over, as a percentage of the largest machine."""
        free = int(machines.cpu[place]) + WEIGHT * sum(machines.gpu[place].tolist())
        points: Ints = (kinds.weight + (2 * MAX_CPU - free)) // (2 * MAX_CPU // 100)
        return points


class DotProduct(FirstBest):
    """Prefers the machine whose free resources have the smallest dot product with the request."""

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return 100 minus the mean product of free and requested amounts, each as a share of the
        largest machine.
        """
        cpu = machines.cpu[place] / MAX_CPU * (kinds.cpu / MAX_CPU)
        gpu = machines.gpu[place].sum() / MAX_GPU * (kinds.gpu / MAX_GPU)
        points: Ints = (100 * (1 - (cpu + gpu) / 2)).astype(np.int64)
        return points


class GpuPacking(FirstBest):
    """Prefers shared GPUs, then free GPUs of machines in use, then unused machines. For Pods
    without GPUs, all machines have the same score.
    """

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return more than 90 points for a shared GPU, less than 50 for free GPUs of a machine in
        use, and at most 33 for an unused machine.
        """
        free = machines.gpu[place]
        count = int(machines.gpus[place])
        if np.count_nonzero(free == GPU) == count:
            points = np.full(len(kinds.cpu), max(33 - count, count), dtype=np.int64)
        else:
            fullest = np.where(free[:, None] >= kinds.each, free[:, None], GPU).min(axis=0)
            shared = np.maximum(100 - fullest * 100 // GPU // 10, 50)
            points = np.where(fullest == GPU, np.maximum(50 - kinds.gpus, 33), shared)
        return np.where(kinds.gpus > 0, points, 0)


class GpuClustering(FirstBest):
    """Prefers machines that run Pods with the same GPU request: a part of one GPU, or one, two,
    four or eight GPUs.
    """

    def __init__(self) -> None:
        self.on: dict[int, set[int]] = {}
        """The index of a machine → the tags of the Pods on it."""

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return 0 to 25 points for how full the machine is, plus a bonus that depends on the tags
        of its Pods. The bonus is 0 if all tags are different from the new Pod's, 25 if there are no
        tags, 50 if the same tag is among several, and 75 if it is the only one.
        """
        tags = self.on.get(place, set())
        fullness = 25 * (MAX_GPU - int(machines.gpu[place].sum())) // MAX_GPU
        has_same_tag = (
            np.isin(tag_of(kinds), sorted(tags)) if tags else np.zeros(len(kinds.cpu), dtype=bool)
        )
        bonus = np.where(has_same_tag, 75 if len(tags) == 1 else 50, 0 if tags else 25)
        points: Ints = np.where(kinds.gpus > 0, fullness + bonus, 0)
        return points

    def placed(self, place: int, kinds: Kinds, kind: int) -> None:
        """Store the tag of this Pod."""
        if kinds.gpus[kind]:
            self.on.setdefault(place, set()).add(int(tag_of(kinds)[kind]))


class RandomFit(FirstBest):
    """Chooses a random machine with enough room and, on this machine, a random GPU with enough
    room.
    """

    def __init__(self, rng: Random) -> None:
        self.rng = rng

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:  # noqa: ARG002 (every rule is asked the same)
        """Give all machines with room the same score."""
        return np.zeros(len(kinds.cpu), dtype=np.int64)

    def choose(self, points: Ints) -> int:
        """Choose a random machine with room."""
        candidates = np.flatnonzero(points != NO_ROOM)
        return int(candidates[self.rng.randrange(len(candidates))]) if len(candidates) else 0

    def gpu(self, machines: Machines, kinds: Kinds, place: int, kind: int) -> int:
        """Choose a random GPU with room."""
        candidates = np.flatnonzero(machines.gpu[place] >= kinds.each[kind])
        return int(candidates[self.rng.randrange(len(candidates))])


def tag_of(kinds: Kinds) -> Ints:
    """Return the tag of each kind of Pod: 0 for a part of a GPU, otherwise the number of GPUs."""
    return np.where(kinds.each == GPU, kinds.gpus, 0)


POLICIES = ("random", "dotprod", "gpuclustering", "gpupacking", "bestfit", "fgd")
"""The names of the policies, from the worst packing to the best in the published results."""
