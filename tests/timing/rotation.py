"""Which seeds and repetitions run before a change lands. The sample moves with the commit, so that
no case is left to `make nightly` for good.
"""

import os
import subprocess
from contextlib import suppress
from pathlib import Path

VARIABLE = "K8SEDU_SAMPLE"


def read_sample_number() -> int:
    """Return the number of the sample: the one that was asked for, or else that of the commit."""
    if VARIABLE in os.environ:
        return int(os.environ[VARIABLE])
    with suppress(OSError, subprocess.CalledProcessError):
        command = ["git", "rev-parse", "HEAD"]
        commit = subprocess.run(command, cwd=Path(__file__).parent, capture_output=True, check=True)
        return int(commit.stdout[:4], 16)
    return 0


SAMPLE_NUMBER = read_sample_number()
# The workers of pytest-xdist must collect the same tests, even if a commit is made in between.
os.environ[VARIABLE] = str(SAMPLE_NUMBER)


def is_in_sample(place: int, total: int, size: int = 1) -> bool:
    """Return whether the case at a place is among the `size` of `total` cases that run now."""
    return (place - SAMPLE_NUMBER * size) % total < size
