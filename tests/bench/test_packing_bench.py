"""Measure best fit packing in a unit that is comparable between machines: NumPy passes over the
same columns.
"""

import time
from random import Random
from typing import Any

import pytest
from timing.goals import Expect, Target

from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.packing.columns import Kinds, Machines, kinds_of
from k8sedu.workload.packing.packer import Packer
from k8sedu.workload.packing.policies import BestFit
from k8sedu.workload.resources import GIB, Resources

PODS = 1_000
SIZES = [
    (96, 384, 8),
    (104, 512, 2),
    (16, 120, 2),
    (64, 256, 2),
    (128, 768, 8),
    (32, 128, 4),
    (8, 32, 1),
]
WEIGHTS = [549, 387, 107, 22, 39, 28, 81]


IN_SMALL: dict[str, Any] = {"PODS": 10}


def cell() -> tuple[list[Machine], list[Job]]:
    """Return as many machines and types of Pods as in the trace: 1,213 and about 150."""
    rng = Random(7)
    sizes = [size for size, count in zip(SIZES, WEIGHTS, strict=True) for _ in range(count)]
    rng.shuffle(sizes)
    machines = [
        Machine(f"m{number:04}", Resources(cpu * 1000, gib * GIB, 0, gpus * 1000))
        for number, (cpu, gib, gpus) in enumerate(sizes)
    ]
    kinds = [
        Resources(
            rng.choice([4, 6, 8, 12]) * 1000,
            rng.randint(8, 48) * GIB,
            0,
            rng.choice([0, 250, 460, 500, 1000, 1000, 2000, 8000]),
        )
        for _ in range(150)
    ]
    return machines, [Job(f"j{number}", "ann", rng.choice(kinds)) for number in range(PODS)]


def passes(columns: Machines, kinds: Kinds, kind_of: list[int]) -> float:
    """Return the time of a number of passes: compare and subtract each column, and find the
    maximum.
    """
    gpu = columns.gpu.sum(axis=1)
    start = time.process_time()
    for kind in kind_of:
        for column, wanted in (
            (columns.cpu, kinds.cpu[kind]),
            (columns.memory, kinds.memory[kind]),
            (gpu, kinds.gpus[kind]),
        ):
            _ = column >= wanted
            left = column - wanted
        left.argmax()
    return time.process_time() - start


@pytest.mark.bench
def test_a_pod_costs_a_few_passes(expect: Expect) -> None:
    """The benchmark fills an empty cluster of 1,213 machines with best fit."""
    machines, jobs = cell()

    def measure() -> float:
        columns = Machines(machines)
        kinds, kind_of = kinds_of(jobs, columns)
        pods = kind_of.tolist()
        bare_s = passes(columns, kinds, pods)
        packer = Packer(columns, kinds, BestFit())
        start = time.process_time()
        placed = sum(packer.place(kind) is not None for kind in pods)
        packing_s = time.process_time() - start
        assert placed == PODS
        return packing_s / bare_s

    expect(
        measure, {"packing a Pod with best fit / NumPy pass": Target(goal=8, bound=3.8)}, turns=7
    )
