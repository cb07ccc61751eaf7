"""Reads and writes runs as scenario files, which tests, notebooks and laboratories share.

    system kube.proxy
    mode ipvs
    at 1000 kill web-1

The settings of `simulate` come before the lines.
"""

from pathlib import Path
from typing import Any

from k8sedu.kube.proxy.faults import SYSTEM
from k8sedu.kube.proxy.sim.plan import read_script
from k8sedu.kube.proxy.sim.settings import ProxyRunError, RunSettings
from k8sedu.kube.sim.proxy_release import read_stored_settings
from k8sedu.sim.pins import unpin_scenario
from k8sedu.sim.scenario import Scenario, read
from k8sedu.trace import Frozen, Trace


def read_plan_and_settings(
    scenario: Scenario | str | Path,
) -> tuple[tuple[str, ...], dict[str, Any]]:
    """Return the plan and the settings of a scenario.

    Raises:
        ScenarioError: the file is not a scenario.
        ProxyRunError: the scenario is for a different system, or a setting does not exist.
    """
    parsed = scenario if isinstance(scenario, Scenario) else read(scenario)
    settings = {
        name: tuple(value) if isinstance(value, list) else value
        for name, value in unpin_scenario(parsed).parameters.items()
    }
    valid_names = {*RunSettings._fields, "seed"}
    if isinstance(settings.get("objects"), dict):
        valid_names.add("objects")
    if isinstance(settings.get("balancer"), str):  # the name of a user's function
        valid_names.add("balancer")
    unknown = next((name for name in settings if name not in valid_names), None)
    if parsed.system != SYSTEM:
        raise ProxyRunError(
            f"scenario {parsed.name!r} is for the system {parsed.system!r}, expected {SYSTEM}"
        )
    if unknown is not None:
        raise ProxyRunError(
            f"scenario {parsed.name!r} has the setting {unknown!r}, expected one of"
            f" {', '.join(RunSettings._fields)}, seed"
        )
    return tuple(fault.format(SYSTEM) for fault in read_script(parsed.faults)), settings


def scenario_of(trace: Trace, *, name: str = "scenario") -> Scenario:
    """Return the scenario of a trace.

    >>> from k8sedu.kube.proxy.sim import simulate
    >>> print(
    ...     scenario_of(simulate(["at 500 kill web-2"], duration_ms=600)).format().splitlines()[-1]
    ... )
    at 500 kill web-2
    """
    faults = read_script(trace.parameters.plan)
    parameters = read_stored_settings(trace.parameters)
    settings = {name: value for name, value in parameters.items() if name != "plan"}
    return Scenario(SYSTEM, Frozen({**settings, "seed": trace.seed}), faults, name)
