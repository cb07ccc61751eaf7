"""Measure customers and their table against the naive twin, which has no rules and no record."""

from functools import partial
from typing import Any

import pytest
from support.queue_twin import Shop
from timing.clocks import cpu_s
from timing.goals import Expect, Target

from k8sedu import kube, service

pytestmark = pytest.mark.bench

SECONDS = 40
RATE = 750
"""These make 30,000 customers."""
IN_SMALL: dict[str, Any] = {"SECONDS": 1, "RATE": 20}


def run_twin() -> None:
    """Let the twin serve the customers with ten Pods."""
    Shop(lambda _: RATE, pods=10, work_s=0.01).run(SECONDS)


def run_service(seconds: int, **settings: Any) -> None:
    """Do the same in a Service, and build the table."""
    script = f"at 0s customers to web: {RATE}/s"
    run = service.simulate(script, pods=10, duration=f"{seconds}s", **settings)
    assert len(run.to_dataframe("customers")) == pytest.approx(RATE * seconds, rel=0.03)


def run_cluster(seconds: int) -> None:
    """Do the same in a cluster."""
    script = f"""
    at 0s create deployment web --image=web:1 --replicas=10
    at 0s expose deployment web --port=80
    at 5s customers to web: {RATE}/s
    """
    run = kube.simulate(script, duration=f"{5 + seconds}s")
    assert len(run.to_dataframe("customers")) == pytest.approx(RATE * seconds, rel=0.03)


SIMULATORS = {
    "a Service": run_service,
    "a Service with IPVS": partial(run_service, mode="ipvs", scheduler="lc"),
    "a cluster": run_cluster,
}


@pytest.mark.parametrize("name", SIMULATORS)
def test_customers_cost_a_few_times_the_twin(expect: Expect, name: str) -> None:
    """Real rules, frames and the table cost at most twice what the twin costs on its own."""
    simulate = SIMULATORS[name]
    simulate(1)  # the imports are not measured
    expect(
        lambda: cpu_s(simulate, SECONDS) / cpu_s(run_twin),
        {f"30,000 customers in {name} / in the twin": Target(goal=3, bound=3)},
    )


@pytest.mark.parametrize("name", SIMULATORS)
def test_the_cost_grows_with_the_customers(expect: Expect, name: str) -> None:
    """A customer costs no more in a long run than in a short one."""
    simulate = SIMULATORS[name]
    simulate(1)
    expect(
        lambda: cpu_s(simulate, 10 * SECONDS) / cpu_s(simulate, SECONDS),
        {f"300,000 customers in {name} / 30,000": Target(goal=12, bound=14)},
    )
