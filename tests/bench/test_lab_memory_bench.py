"""Measure the memory that each core lab adds to its process when it runs to its limit."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from support.lab_memory import CORE_LABS
from timing.goals import Expect, Target

pytestmark = [
    pytest.mark.bench,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux reports the current memory"),
]

IN_SMALL = None

GOAL_MB = 100
TESTS = Path(__file__).parents[1]


def measure_in_new_process(name: str) -> float:
    """Return the megabytes that a lab adds. An old process would reuse memory that it has freed."""
    search_path = os.pathsep.join([str(TESTS.parent), str(TESTS)])
    process = subprocess.run(
        [sys.executable, "-m", "support.lab_memory", name],
        env=os.environ | {"PYTHONPATH": search_path},
        stdout=subprocess.PIPE,
        check=True,
    )
    return float(process.stdout)


@pytest.mark.parametrize("name", CORE_LABS)
def test_a_lab_at_its_limit_adds_little_memory(expect: Expect, name: str) -> None:
    """The baseline is the process with the lab just opened."""
    expect(
        lambda: measure_in_new_process(name),
        {f"memory that {name} adds up to its limit / 1 MB": Target(goal=GOAL_MB, bound=GOAL_MB)},
    )
