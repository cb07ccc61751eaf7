"""Seeds for tests of random runs: a few for CI, all of them in `make nightly`."""

from __future__ import annotations

from typing import Any

import pytest


def seeds(number: int, *, daily: int) -> list[Any]:
    """Return the seeds 0 to `number` - 1 as parameters. Those from `daily` on run at night."""
    return [
        seed if seed < daily else pytest.param(seed, marks=pytest.mark.nightly)
        for seed in range(number)
    ]
