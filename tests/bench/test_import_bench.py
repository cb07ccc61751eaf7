"""Measure the time before a user's first line runs."""

import subprocess
import sys
from functools import partial
from typing import Any

import pytest
from timing.clocks import wall_s
from timing.goals import Expect, Target

pytestmark = pytest.mark.bench

IN_SMALL: dict[str, Any] = {}


def python(*words: str) -> bytes:
    """Return what a new Python process prints."""
    return subprocess.run([sys.executable, *words], capture_output=True, check=True).stdout


def seconds_to_import(module: str) -> float:
    """Return the time of an import in a new process, without the start of Python."""
    script = f"from time import perf_counter as now; t = now(); import {module}; print(now() - t)"
    return float(python("-c", script))


def test_importing_is_faster_than_importing_simpy(expect: Expect) -> None:
    """`import k8sedu` takes less time than `import simpy`."""
    expect(
        lambda: seconds_to_import("k8sedu") / seconds_to_import("simpy"),
        {"import k8sedu / import simpy": Target(goal=2, bound=0.6)},
        turns=9,
    )


def test_help_is_nearly_as_fast_as_the_version(expect: Expect) -> None:
    """`k8sedu --help` takes at most twice as long as `k8sedu --version`."""
    seconds = partial(wall_s, python, "-m", "k8sedu")
    expect(
        lambda: seconds("--help") / seconds("--version"),
        {"k8sedu --help / k8sedu --version": Target(goal=2, bound=2)},
        turns=9,
    )
