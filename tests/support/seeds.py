"""Seeds for tests of random runs: a few for CI, all of them in `make nightly`."""

from typing import Any

import pytest
from timing.rotation import is_in_sample


def seeds(number: int, *, daily: int) -> list[Any]:
    """Return the seeds 0 to `number` - 1 as parameters. All but `daily` of them run at night."""
    return [
        pytest.param(seed, marks=() if is_in_sample(seed, number, daily) else pytest.mark.nightly)
        for seed in range(number)
    ]
