"""The settings with which saved runs and scenarios of k8sedu 0.7.0 to 0.9.0 chose a model.

There is one model now, so a pin selects nothing. A saved run keeps its pins, because they are part
of its digest.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.errors import warn_user
from k8sedu.sim.scenario import Scenario
from k8sedu.sim.settings import SettingWarning
from k8sedu.trace import Frozen

PINS = ("defaults", "is_corrected", "legacy_requests")


def drop_pins(parameters: Mapping[str, Any]) -> Frozen:
    """Return the parameters of a saved run without its pins.

    >>> drop_pins({"size": 3, "is_corrected": True})
    Frozen(size=3)
    """
    return Frozen({name: value for name, value in parameters.items() if name not in PINS})


def unpin_scenario(scenario: Scenario) -> Scenario:
    """Return a scenario without its pins, and warn about each of them."""
    for pin in PINS:
        if pin in scenario.parameters:
            warn_user(
                f"The scenario {scenario.name!r} sets {pin!r}, which has no effect, so it runs on"
                " today's model; delete that line, and use 'release' for an older etcd or"
                " kube-proxy.",
                SettingWarning,
            )
    return scenario._replace(parameters=drop_pins(scenario.parameters))
