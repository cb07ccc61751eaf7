"""Hypothesis strategies for what users write: real names, and scripts from a whole grammar."""

import os
from collections.abc import Mapping, Sequence
from contextlib import suppress

from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st

from k8sedu.sim.grammar import FaultError
from k8sedu.sim.kinds import Kind, Kinds

CITIES = "Frankfurt Virginia Singapore Amsterdam Tokyo Johannesburg Oslo Mumbai Sydney"
HASHES = "5lptw x2k9p mgmwk x2k9q 7zq4d bw8wm 94hfj c6vrn t5x7s"
SERVERS = (
    [f"n{n}" for n in range(1, 10)],
    CITIES.split(),
    [f"ip-10-0-{n}-23" for n in range(1, 10)],
    [f"etcd-{n}" for n in range(9)],
    [f"北京亦庄机房{n}号服务器" for n in "一二三四五六七八九"],
    [f"prod-{zone}-control-plane-{n}" for n in (1, 2, 3) for zone in ("east", "west", "north")],
)
"""Families of nine names."""
NODES = (
    [f"ip-10-0-1-{17 * n}.ec2.internal" for n in range(1, 10)],
    [f"gke-shop-default-pool-3f9a1c2e-{end[1:]}" for end in HASHES.split()],
    [f"192.168.{n % 2}.{100 + n // 2}" for n in range(9)],
)
PODS = (
    [f"checkout-service-7d9c8f6d54-{end}" for end in HASHES.split()],
    [f"prod-{app}-{n}" for n in range(3) for app in ("ingester", "ingress", "ingest-worker")],
)
KEYS = (
    [
        f"/registry/{kind}/default/web-{n}"
        for n in range(3)
        for kind in ("pods", "leases", "services")
    ],
)
WRITES = [
    "alice=100",
    "bob=100",
    "balance=100",
    "balance=70",
    "x+=1",
    "余额=一百",
    "feature_flag_checkout=on",
    "feature_flag_search=on",
]


def examples(count: int) -> settings:
    """Return the settings of a law over whole runs, which are too slow to shrink."""
    is_nightly = os.environ.get("HYPOTHESIS_PROFILE") == "nightly"
    return settings(
        max_examples=5 * count if is_nightly else count,
        phases=(Phase.explicit, Phase.generate),
        suppress_health_check=list(HealthCheck),
    )


def names(families: Sequence[list[str]], sizes: Sequence[int]) -> st.SearchStrategy[list[str]]:
    """Return a strategy for the names of one run."""
    return st.sampled_from([family[:size] for family in families for size in sizes])


@st.composite
def scripts(
    draw: st.DrawFn,
    kinds: Kinds,
    words: Mapping[str, Sequence[str]],
    times_ms: range,
    *,
    including: Sequence[Kind] = (),
    most: int = 6,
) -> list[str]:
    """Draw lines with `including` and up to `most` other kinds, at times that often coincide.

    `words` has the choices for each argument, by its field or else its form; a form that is missing
    raises KeyError, so a new kind of fault cannot go untested.
    """
    # Hypothesis begins with its simplest values, and a law can afford only a few runs.
    rng = draw(st.randoms(use_true_random=True))
    rng.seed(f"{rng.random()} {[kind.name for kind in including]}")
    lines = []
    for kind in (*including, *rng.choices(list(kinds), k=rng.randint(1, most))):
        for _ in range(20):
            at_ms = rng.choice(times_ms[:-1])
            choices = {"until_us": [str(each) for each in times_ms if each > at_ms], **words}
            parts = [part for part in kind.parts if not part.optional or rng.random() < 0.4]
            texts = (
                f"{part.keyword} {rng.choice(choices.get(part.field) or choices[part.form])}"
                for part in parts
            )
            with suppress(FaultError):  # such as a link from a node to itself
                lines.append(kinds.write(kinds.read(" ".join([kind.name, *texts]), 1000 * at_ms)))
                break
    return lines
