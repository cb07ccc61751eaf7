"""Reads and writes runs as scenario files, which tests, notebooks and laboratories share. Each line
of the plan is a request in the scenario.

    system kube.proxy
    mode ipvs
    at 1000 request "kill web-1"

The settings of `simulate` come before the lines.
"""

from __future__ import annotations

from pathlib import Path

from k8sedu.kube.proxy.sim.plan import read_plan
from k8sedu.kube.proxy.sim.settings import ProxyRunError, RunSettings
from k8sedu.sim.faults import Fault, request
from k8sedu.sim.scenario import Scenario, read
from k8sedu.trace import Frozen, Trace

SYSTEM = "kube.proxy"


def told(scenario: Scenario | str | Path) -> tuple[tuple[str, ...], dict[str, object]]:
    """Return the plan and the settings of a scenario.

    Raises:
        ScenarioError: the file is not a scenario.
        ProxyRunError: the scenario is for a different system, a setting does not exist, or a fault
            is not a request.
    """
    given = scenario if isinstance(scenario, Scenario) else read(scenario)
    settings = {
        name: tuple(value) if isinstance(value, list) else value
        for name, value in dict(given.parameters).items()
    }
    unknown = next((name for name in settings if name not in {*RunSettings._fields, "seed"}), None)
    if given.system != SYSTEM:
        raise ProxyRunError(
            f"scenario {given.name!r} is for the system {given.system!r}, expected {SYSTEM}"
        )
    if unknown is not None:
        raise ProxyRunError(
            f"scenario {given.name!r} has the setting {unknown!r}, expected one of"
            f" {', '.join(RunSettings._fields)}, seed"
        )
    return tuple(_line(fault) for fault in given.faults), settings


def _line(fault: Fault) -> str:
    if fault.kind != "request":
        raise ProxyRunError(
            f"got {fault.format()!r}, expected a request such as 'at 1000 request \"kill web-1\"'"
        )
    return f"at {fault.at_us // 1_000} {fault.arguments.data}"


def scenario_of(trace: Trace, *, name: str = "scenario") -> Scenario:
    """Return the scenario of a trace.

    >>> from k8sedu.kube.proxy.sim import simulate
    >>> print(
    ...     scenario_of(simulate(["at 500 kill web-2"], duration_ms=600)).format().splitlines()[-1]
    ... )
    at 500 request "kill web-2"
    """
    faults = tuple(
        request(" ".join(str(event).split()[2:]), at_ms=event.at_us // 1_000)
        for event in read_plan(trace.parameters.plan)
    )
    settings = {name: value for name, value in trace.parameters.items() if name != "plan"}
    return Scenario(SYSTEM, Frozen({**settings, "seed": trace.seed}), faults, name)
