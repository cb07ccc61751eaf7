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

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from k8sedu.workload.packing.columns import GPU, Bools, Ints, Kinds, Machines
from k8sedu.workload.packing.policies import OUT, FirstBest, room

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
    first: dict[tuple[int, int, int, bytes], int] = {}
    per_kind = np.bincount(kind_of, minlength=len(kinds.cpu))
    for kind, count in enumerate(per_kind):
        key = (
            int(kinds.cpu[kind]),
            int(kinds.each[kind]),
            int(kinds.gpus[kind]),
            kinds.may_run[kind].tobytes(),
        )
        counts[key] = counts.get(key, 0) + int(count)
        first.setdefault(key, kind)
    ranked = sorted(counts, key=lambda key: (counts[key], key), reverse=True)
    chosen = []
    so_far = 0
    wanted = threshold * len(kind_of)
    for key in ranked:
        if so_far >= wanted:
            break
        chosen.append(key)
        so_far += counts[key]
    places = [first[key] for key in chosen]
    return TypicalPods(
        cpu=kinds.cpu[places],
        gpus=kinds.gpus[places],
        each=kinds.each[places],
        pods=np.array([counts[key] for key in chosen]),
        may_run=kinds.may_run[places],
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


def state(cpu: int, gpu: Ints, usual: TypicalPods) -> States:
    """Build one state from the free millicores and the free part of each GPU."""
    usable = gpu >= usual.each[:, None]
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


def ratio(machines: Machines, usual: TypicalPods) -> float:
    """Return the fragmentation of all machines as a share of the free GPU capacity: 0 means nothing
    is wasted, 1 nothing is usable.
    """
    amount = 0
    for place in range(len(machines.names)):
        current = state(int(machines.cpu[place]), machines.gpu[place], usual)
        amount += int(fragmentation(current, usual, usual.may_run[:, place])[0])
    free = int(machines.gpu.sum()) * int(usual.pods.sum())
    return amount / free if free else 0.0


class GradientDescent(FirstBest):
    """FGD: choose the machine and the GPU where a Pod adds the least fragmentation."""

    def __init__(self, usual: TypicalPods) -> None:
        self.usual = usual
        self.known: dict[tuple[object, ...], tuple[Ints, Ints]] = {}
        """The state of a machine → its score and its best GPU, for each kind of Pod."""

    def points(self, machines: Machines, kinds: Kinds, place: int) -> Ints:
        """Return 50 if fragmentation does not change, more if it falls, less if it grows."""
        scores, _ = self._judge(machines, kinds, place)
        return scores

    def gpu(self, machines: Machines, kinds: Kinds, place: int, kind: int) -> int:
        """Return the GPU on which the machine's score is based."""
        _, best_gpus = self._judge(machines, kinds, place)
        return int(best_gpus[kind])

    def _judge(self, machines: Machines, kinds: Kinds, place: int) -> tuple[Ints, Ints]:
        """Return score and GPU for every kind that fits; machines in the same state are scored
        once.
        """
        may_run = kinds.may_run[:, place]
        key = (
            int(machines.cpu[place]),
            int(machines.memory[place]),
            machines.gpu[place].tobytes(),
            may_run.tobytes(),
        )
        if key not in self.known:
            self.known[key] = self._judged(machines, kinds, place)
        return self.known[key]

    def _judged(self, machines: Machines, kinds: Kinds, place: int) -> tuple[Ints, Ints]:
        now = state(int(machines.cpu[place]), machines.gpu[place], self.usual)
        may_run = self.usual.may_run[:, place]
        ways = _ways(machines.gpu[place], kinds, room(machines, kinds, place))
        before = fragmentation(now, self.usual, may_run)
        next_states = _after(now, machines.gpu[place], kinds, ways, self.usual)
        after = fragmentation(next_states, self.usual, may_run)
        gained = (before - after) / int(self.usual.pods.sum()) / GPU
        scores = (100 / (1 + np.exp(-gained))).astype(np.int64)  # a sigmoid, from 0 to 100
        points = np.full(len(kinds.cpu), OUT, dtype=np.int64)
        gpus = np.zeros(len(kinds.cpu), dtype=np.int64)
        # The last write wins: the highest score, and among equals the first GPU.
        order = np.lexsort((-ways.gpu, scores))
        points[ways.kind[order]] = scores[order]
        gpus[ways.kind[order]] = ways.gpu[order]
        return points, gpus


class _Ways(NamedTuple):
    """Every way to place one Pod on a machine: its kind, and the GPU that it shares (0 if it takes
    whole ones or none).
    """

    kind: Ints
    gpu: Ints


def _ways(free: Ints, kinds: Kinds, has_room: Bools) -> _Ways:
    """Return all placements; among GPUs with the same free capacity, only the first is
    considered.
    """
    first_gpu_by_amount = {int(amount): place for place, amount in reversed(list(enumerate(free)))}
    firsts = np.array(sorted(first_gpu_by_amount.values()))
    part = (kinds.each > 0) & (kinds.each < GPU)
    whole = np.flatnonzero(has_room & ~part)
    sharing = np.flatnonzero(has_room & part)
    row, column = np.nonzero(free[firsts] >= kinds.each[sharing][:, None])
    return _Ways(
        np.concatenate((whole, sharing[row])),
        np.concatenate((np.zeros_like(whole), firsts[column])),
    )


def _after(now: States, free: Ints, kinds: Kinds, ways: _Ways, usual: TypicalPods) -> States:
    """Return the states after these placements. No other Pod can use the whole GPUs that were
    taken; a shared GPU stays usable for Pods that need no more than the rest.
    """
    per_gpu = kinds.each[ways.kind]
    part = ((per_gpu > 0) & (per_gpu < GPU))[:, None]
    had = free[ways.gpu][:, None]
    has = (free[ways.gpu] - per_gpu)[:, None]
    was_able = had >= usual.each
    is_able = has >= usual.each
    becomes_unusable = (was_able & ~is_able).astype(np.int64)
    gone = np.where(part, becomes_unusable, kinds.gpus[ways.kind][:, None])
    newly_lost = np.where(part, np.where(is_able, 0, has) - np.where(was_able, 0, had), 0)
    return States(
        now.cpu - kinds.cpu[ways.kind],
        now.gpu - kinds.gpu[ways.kind],
        now.able - gone,
        now.lost + newly_lost,
    )
