"""Run a protocol as a scenario file describes it.

    system protocol
    example lock
    options.fencing false
    duration 1.5s
    at 20ms pause c1 until 900ms

A scenario names one of the examples, and never a file with code, so it is safe to open. To run your
own protocol with a scenario, pass its system to `run_scenario`.
"""

import os

from k8sedu.protocol.examples.catalog import EXAMPLES, system_of
from k8sedu.protocol.sim.timed import simulate
from k8sedu.protocol.system import System
from k8sedu.sim.network import Network
from k8sedu.sim.scenario import Scenario, SimulationError, parse, read
from k8sedu.trace import Trace

NETWORK = ("delay_ms", "loss", "duplication", "reordering")
SETTINGS = ("example", "options", "seed", "duration_ms", *NETWORK, "slow_links")


def run_scenario(
    scenario: Scenario | str | os.PathLike[str], system: System | None = None
) -> Trace:
    r"""Run a scenario, given as a value, as text or as the name of a file.

    >>> run_scenario("system protocol\nexample bully\nat 500 crash n4").where("crash")[0].time_ms
    500.0

    Raises:
        ScenarioError, SimulationError: a line or a setting is not valid.
    """
    if isinstance(scenario, str) and "\n" in scenario:
        scenario = parse(scenario)
    plan = scenario if isinstance(scenario, Scenario) else read(scenario)
    _check_scenario(plan, has_system=system is not None)
    parameters = plan.parameters
    try:
        slow_links = {
            _parse_link(link): delay_ms
            for link, delay_ms in dict(parameters.get("slow_links", {})).items()
        }
        network = Network(
            **{name: parameters[name] for name in NETWORK if name in parameters},
            slow_links=slow_links,
        )
        system = system or system_of(parameters.example, **parameters.get("options", {}))
    except (TypeError, ValueError) as error:
        raise SimulationError(f"the scenario {plan.name!r} has a wrong setting: {error}") from None
    settings = {name: parameters[name] for name in ("seed", "duration_ms") if name in parameters}
    return simulate(system, faults=plan.faults, network=network, title=plan.title, **settings)


def _parse_link(text: str) -> tuple[str, str]:
    sender, _, receiver = text.partition("-")
    return sender, receiver


def _check_scenario(plan: Scenario, *, has_system: bool) -> None:
    unknown = next((name for name in plan.parameters if name not in SETTINGS), None)
    if plan.system != "protocol":
        problem = f"is for the system {plan.system!r}, expected 'protocol'"
    elif unknown is not None:
        problem = f"sets {unknown!r}, expected one of {', '.join(SETTINGS)}"
    elif not has_system and "example" not in plan.parameters:
        problem = f"has no line 'example NAME', where NAME is one of {', '.join(EXAMPLES)}"
    else:
        return
    raise SimulationError(f"the scenario {plan.name!r} {problem}.")
