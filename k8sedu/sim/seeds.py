"""One stream of random numbers per actor, all derived from one seed by name.

If all actors drew from one stream, a single extra draw by one of them would change what happens to
every other, and two runs that differ in one fault could not be compared. With separate streams, the
network draws the same numbers whatever the nodes do. Names are mixed in with SHA-256, because
`hash` differs from one Python process to the next.

Left out: NumPy generators; create one with `numpy.random.default_rng(derive(seed, "columns"))`.
"""

import hashlib
import json
from functools import lru_cache
from random import Random

from k8sedu.trace.scalars import to_plain


def stream(seed: int, *names: str | int) -> Random:
    """Return the random number generator of one actor in the run with this seed.

    >>> stream(7, "node", "n1").random() == stream(7, "node", "n1").random()
    True
    >>> stream(7, "node", "n1").random() == stream(7, "node", "n2").random()
    False
    """
    return Random(derive(seed, *names))


# `typed` keeps 1, 1.0 and True apart: they are equal, but their JSON gives different seeds.
@lru_cache(maxsize=256, typed=True)
def derive(seed: int, *names: str | int) -> int:
    """Derive a new 64-bit seed, for example for trial 12 of an experiment.

    >>> derive(0, "trial", 12)
    5981003273568423034
    """
    text = json.dumps([seed, *names], default=to_plain)
    return int.from_bytes(hashlib.sha256(text.encode()).digest()[:8], "big")
