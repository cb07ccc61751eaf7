"""Measure a submission in the sandbox in units that are comparable between machines: a fork, and
the start of Python.
"""

import subprocess
import sys
from collections.abc import Callable
from functools import partial
from statistics import median

import pytest
from timing.clocks import wall_s
from timing.goals import Expect

from k8sedu.homework.sandbox import Cage, Call, Cell, Job, Limits
from k8sedu.homework.sandbox.landlock import Landlock

pytestmark = [
    pytest.mark.bench,
    pytest.mark.timeout(300),
    pytest.mark.needs("bubblewrap"),
]

ROUNDS = 9
FORKS = """import os, time
start = time.perf_counter()
for _ in range(30):
    os.waitpid(os.fork() or os._exit(0), 0)
print((time.perf_counter() - start) / 30)"""
JOB = Job(
    (Cell("q1", "def majority(n):\n    return n // 2 + 1\n"),),
    tuple(Call("majority", (size,)) for size in range(1, 10)),
)


IN_SMALL = None
"""`tests/homework/sandbox/test_sandbox.py` runs the same jobs, so there is no small version."""


def bare_fork_s() -> float:
    """Return the time of a child that does nothing. It is forked in a new Python, because the cost
    of a fork grows with the process.
    """
    done = subprocess.run([sys.executable, "-c", FORKS], capture_output=True, check=True)
    return float(done.stdout)


def bare_start() -> None:
    """Start a Python that only imports the modules for a submission of the Raft homework."""
    subprocess.run([sys.executable, "-c", "import k8sedu.raft.sim, k8sedu.etcd.sim"], check=True)


def median_s(action: Callable[[], object]) -> float:
    """Return the usual time of a short action."""
    return median(wall_s(action) for _ in range(ROUNDS))


def test_a_submission_costs_a_few_forks_and_no_start(expect: Expect) -> None:
    """Namespaces, limits, filter, nine calls and nine checked values take a few forks, and a small
    part of a start of Python.
    """
    cage = Cage()

    def measure() -> tuple[float, float]:
        mine_s = median_s(partial(cage.run, JOB, Limits()))
        return mine_s / bare_fork_s(), mine_s / wall_s(bare_start)

    bounds = {
        "a submission in the sandbox / fork": 14,
        "a submission in the sandbox / start of Python with the models": 0.045,
    }
    try:
        expect(measure, bounds, turns=5)
    finally:
        cage.close()


@pytest.mark.needs("landlock")
def test_landlock_is_about_as_fast_as_bubblewrap(expect: Expect) -> None:
    """Both run the same job in turns."""
    cages = Landlock(), Cage()

    def measure() -> tuple[float]:
        mine_s, other_s = (median_s(partial(cage.run, JOB, Limits())) for cage in cages)
        return (mine_s / other_s,)

    try:
        expect(measure, {"a submission in Landlock / in bubblewrap": 1.5}, turns=5)
    finally:
        for cage in cages:
            cage.close()
