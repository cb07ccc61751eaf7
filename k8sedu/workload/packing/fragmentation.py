"""Fragmentation: free GPU capacity that future Pods cannot use.

A half-free GPU is worthless if all Pods request whole ones. So the measure takes the typical Pods
of the workload, and computes how much of a machine's free capacity each of them could *not* use.
The mean, weighted by how frequent the Pods are, is the machine's fragmentation. The policy places a
Pod where fragmentation grows least: fragmentation gradient descent (FGD).

The sum is a whole number, in thousandths of a GPU times the number of Pods, so that equal
fragmentations compare as equal. Scores are truncated to whole numbers, so a rounding error of
0.0000001 could change the result.

Source: Weng et al., "Beware of Fragmentation", USENIX ATC 2023, sections 4 and 5; rounding, ties
and the list of typical Pods as in hkust-adsl/kubernetes-scheduler-simulator (FGDScore,
GetTypicalPods with a threshold of 95 %).
Left out: memory, which the measure ignores; the filter checks it.
"""

from typing import NamedTuple

import numpy as np

from k8sedu.workload.packing.columns import GPU, Bools, Ints, Kinds, Machines
from k8sedu.workload.packing.policies import NO_ROOM, FirstBest, find_fitting_kinds

THRESHOLD = 0.95
"""The typical kinds of Pods together make up this share of all Pods."""


class TypicalPods(NamedTuple):
    """The typical Pods: columns with one element per kind; `pods` is the number of Pods of this
    kind in the trace, `may_run` is (typical × machines).
    """

    cpu: Ints
    gpus: Ints
    each: Ints
    """The thousandths that a Pod requests of each of its GPUs."""
    pods: Ints
    may_run: Bools


def typical_pods(kinds: Kinds, kind_of: Ints, *, threshold: float = THRESHOLD) -> TypicalPods:
    """Return the most frequent kinds of Pods, which together cover 95 % of all Pods. Kinds that
    differ only in memory are merged.

    Among equally frequent kinds, the larger one comes first.
    """
    counts: dict[tuple[int, int, int, bytes], int] = {}
    first_kinds: dict[tuple[int, int, int, bytes], int] = {}
    per_kind = np.bincount(kind_of, minlength=len(kinds.cpu))
    for kind, count in enumerate(per_kind):
        key = (
            int(kinds.cpu[kind]),
            int(kinds.each[kind]),
            int(kinds.gpus[kind]),
            kinds.may_run[kind].tobytes(),
        )
        counts[key] = counts.get(key, 0) + int(count)
        first_kinds.setdefault(key, kind)
    ranked = sorted(counts, key=lambda key: (counts[key], key), reverse=True)
    typical_keys = []
    covered = 0
    pods_to_cover = threshold * len(kind_of)
    for key in ranked:
        if covered >= pods_to_cover:
            break
        typical_keys.append(key)
        covered += counts[key]
    indexes = [first_kinds[key] for key in typical_keys]
    return TypicalPods(
        cpu=kinds.cpu[indexes],
        gpus=kinds.gpus[indexes],
        each=kinds.each[indexes],
        pods=np.array([counts[key] for key in typical_keys]),
        may_run=kinds.may_run[indexes],
    )


class States(NamedTuple):
    """Possible states of one machine: a row per state, and in the last two arrays a column per
    typical Pod.

    `cpu` and `gpu` are the total free resources; `able` is the number of GPUs with enough room for
    the typical Pod; `lost` is the free capacity of the others.
    """

    cpu: Ints
    gpu: Ints
    able: Ints
    lost: Ints


def build_machine_state(cpu: int, gpu: Ints, typical: TypicalPods) -> States:
    """Build one state from the free millicores and the free part of each GPU."""
    usable = gpu >= typical.each[:, None]
    lost = np.where(usable, 0, gpu).sum(axis=1)
    return States(np.array([cpu]), gpu.sum(keepdims=True), usable.sum(axis=1)[None], lost[None])


def fragmentation(states: States, usual: TypicalPods, may_run: Bools) -> Ints:
    """Compute the fragmentation of each state, in thousandths of a GPU times the sum of
    `usual.pods`.

    For a typical Pod that cannot run here, or that requests no GPU, all free capacity counts as
    fragmented; for one that can run, only the part that it cannot use.
    """
    fits = (
        (states.able >= usual.gpus)
        & (states.cpu[:, None] >= usual.cpu)
        & may_run
        & (usual.gpus > 0)
    )
    useless = np.where(fits, states.lost, states.gpu[:, None])
    summed: Ints = useless @ usual.pods
    return summed


def fragmentation_ratio(machines: Machines, typical: TypicalPods) -> float:
    """Return the fragmentation of all machines as a share of the free GPU capacity: 0 means nothing
    is wasted, 1 nothing is usable.
    """
    amount = 0
    for machine in range(len(machines.names)):
        current = build_machine_state(int(machines.cpu[machine]), machines.gpu[machine], typical)
        amount += int(fragmentation(current, typical, typical.may_run[:, machine])[0])
    free = int(machines.gpu.sum()) * int(typical.pods.sum())
    return amount / free if free else 0.0


class GradientDescent(FirstBest):
    """FGD: choose the machine and the GPU where a Pod adds the least fragmentation."""

    def __init__(self, usual: TypicalPods) -> None:
        self.usual = usual
        self.known: dict[tuple[object, ...], tuple[Ints, Ints]] = {}
        """The state of a machine → its score and its best GPU, for each kind of Pod."""

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return 50 if fragmentation does not change, more if it falls, less if it grows."""
        scores, _ = self._look_up_scores(machines, kinds, place)
        return scores

    def gpu(self, machines: Machines, kinds: Kinds, place: int, kind: int) -> int:
        """Return the GPU on which the machine's score is based."""
        _, best_gpus = self._look_up_scores(machines, kinds, place)
        return int(best_gpus[kind])

    def _look_up_scores(self, machines: Machines, kinds: Kinds, machine: int) -> tuple[Ints, Ints]:
        """Return score and GPU for every kind that fits; machines in the same state are scored
        once.
        """
        may_run = kinds.may_run[:, machine]
        key = (
            int(machines.cpu[machine]),
            int(machines.memory[machine]),
            machines.gpu[machine].tobytes(),
            may_run.tobytes(),
        )
        if key not in self.known:
            self.known[key] = self._compute_scores(machines, kinds, machine)
        return self.known[key]

    def _compute_scores(self, machines: Machines, kinds: Kinds, machine: int) -> tuple[Ints, Ints]:
        current = build_machine_state(int(machines.cpu[machine]), machines.gpu[machine], self.usual)
        may_run = self.usual.may_run[:, machine]
        placements = _list_placements(
            machines.gpu[machine], kinds, find_fitting_kinds(machines, kinds, machine)
        )
        before = fragmentation(current, self.usual, may_run)
        next_states = _apply_placements(
            current, machines.gpu[machine], kinds, placements, self.usual
        )
        after = fragmentation(next_states, self.usual, may_run)
        reduction = (before - after) / int(self.usual.pods.sum()) / GPU
        scores = (100 / (1 + np.exp(-reduction))).astype(np.int64)  # a sigmoid, from 0 to 100
        best_scores = np.full(len(kinds.cpu), NO_ROOM, dtype=np.int64)
        best_gpus = np.zeros(len(kinds.cpu), dtype=np.int64)
        # The last write wins: the highest score, and among equals the first GPU.
        order = np.lexsort((-placements.gpu, scores))
        best_scores[placements.kind[order]] = scores[order]
        best_gpus[placements.kind[order]] = placements.gpu[order]
        return best_scores, best_gpus


class _Placements(NamedTuple):
    """Every way to place one Pod on a machine: its kind, and the GPU that it shares (0 if it takes
    whole ones or none).
    """

    kind: Ints
    gpu: Ints


def _list_placements(free: Ints, kinds: Kinds, has_room: Bools) -> _Placements:
    """Return all placements; among GPUs with the same free capacity, only the first is
    considered.
    """
    first_gpu_by_amount = {int(amount): gpu for gpu, amount in reversed(list(enumerate(free)))}
    distinct_gpus = np.array(sorted(first_gpu_by_amount.values()))
    is_partial = (kinds.each > 0) & (kinds.each < GPU)
    exclusive_kinds = np.flatnonzero(has_room & ~is_partial)
    sharing_kinds = np.flatnonzero(has_room & is_partial)
    row, column = np.nonzero(free[distinct_gpus] >= kinds.each[sharing_kinds][:, None])
    return _Placements(
        np.concatenate((exclusive_kinds, sharing_kinds[row])),
        np.concatenate((np.zeros_like(exclusive_kinds), distinct_gpus[column])),
    )


def _apply_placements(
    current: States, free: Ints, kinds: Kinds, placements: _Placements, typical: TypicalPods
) -> States:
    """Return the states after these placements. No other Pod can use the whole GPUs that were
    taken; a shared GPU stays usable for Pods that need no more than the rest.
    """
    per_gpu = kinds.each[placements.kind]
    is_partial = ((per_gpu > 0) & (per_gpu < GPU))[:, None]
    free_before = free[placements.gpu][:, None]
    free_after = (free[placements.gpu] - per_gpu)[:, None]
    was_usable = free_before >= typical.each
    is_usable = free_after >= typical.each
    becomes_unusable = (was_usable & ~is_usable).astype(np.int64)
    gpus_taken = np.where(is_partial, becomes_unusable, kinds.gpus[placements.kind][:, None])
    newly_lost = np.where(
        is_partial, np.where(is_usable, 0, free_after) - np.where(was_usable, 0, free_before), 0
    )
    return States(
        current.cpu - kinds.cpu[placements.kind],
        current.gpu - kinds.gpu[placements.kind],
        current.able - gpus_taken,
        current.lost + newly_lost,
    )
