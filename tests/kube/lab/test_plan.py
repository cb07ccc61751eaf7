from __future__ import annotations

import pytest

from k8sedu.kube.api.examples import WEB
from k8sedu.kube.lab.plan import Plan, Runs
from k8sedu.kube.sim import Settings
from k8sedu.sim.faults import Fault
from k8sedu.trace import Frozen


@pytest.mark.parametrize("settings", [Settings(), Settings(nodes=1), Settings(start_ms=12_000)])
def test_a_ready_deployment_is_quiet(settings: Settings) -> None:
    """Both ways of waiting give the same plan, even if the Pods start slowly."""
    plan = Plan((Fault.parse("at 0 apply web.yaml", "kube"),), Frozen({"web.yaml": WEB}))
    assert Runs(settings, seed=0).ready(plan) == Runs(settings, seed=0).quiet(plan)
