"""Compare a sweep on two cores with a plain loop, and measure how its memory grows."""

import sys
from functools import partial
from itertools import product
from typing import Any

import pytest
from timing.clocks import wall_s
from timing.goals import Expect, Target

from k8sedu import borg, raft, sweep
from k8sedu.host.processes import processors

SIZES = [3, 5]
LOSSES = [0, 0.2]
SEEDS = 250
MEMORY_RUNS = 100

IN_SMALL: dict[str, Any] = {"SIZES": [3], "SEEDS": 1, "MEMORY_RUNS": 2}


def failover(size: int, loss: float, seed: int) -> dict[str, int]:
    run = raft.simulate("at 1s crash leader", size=size, loss=loss, seed=seed)
    return {"terms": len(run.to_dataframe("terms"))}


@pytest.mark.bench
@pytest.mark.filterwarnings("ignore:'crash leader' did nothing")
@pytest.mark.skipif(processors() < 2, reason="the goal is for two cores")
def test_a_thousand_runs(expect: Expect) -> None:
    """The time includes starting the workers and building the table."""
    failover(3, 0, 0)  # loads the modules

    def loop() -> None:
        for settings in product(SIZES, LOSSES, range(SEEDS)):
            failover(*settings)

    swept = partial(sweep, failover, size=SIZES, loss=LOSSES, seed=range(SEEDS), workers=2)
    expect(
        lambda: wall_s(swept) / wall_s(loop),
        {"a sweep of 1,000 runs on two cores / a plain loop": Target(goal=0.65, bound=0.8)},
    )


@pytest.mark.bench
def test_memory_grows_only_with_the_table(expect: Expect) -> None:
    """A row takes a few objects, and a run of Borg leaves thousands in reference cycles."""

    def count_objects(seed: int) -> int:
        borg.simulate(seed=seed, duration="2s")
        return sys.getallocatedblocks()

    def measure() -> float:
        objects = sweep(count_objects, seed=range(MEMORY_RUNS), workers=1).result
        half = MEMORY_RUNS // 2
        # The median ignores the size of each single run.
        return objects[half:].median() / objects[:half].median()

    expect(
        measure,
        {
            "objects in the second half of a sweep / in the first half": Target(
                goal=1.02, bound=1.05
            )
        },
    )
