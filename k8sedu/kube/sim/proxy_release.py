"""The setting `release`, which runs of a cluster and of a Service share."""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.scheduler.releases import ReleaseError, minor
from k8sedu.releases import KUBERNETES
from k8sedu.sim.pins import drop_pins
from k8sedu.sim.settings import SimulationError, expect

UNRECORDED_RELEASE = "1.30"
"""The release of kube-proxy in a saved run that names none."""


def read_stored_settings(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the parameters of a run, with its release and without pins."""
    return {**drop_pins(parameters), "release": parameters.get("release", UNRECORDED_RELEASE)}


def read_release(name: str, value: Any) -> str:
    """The rule for a release of Kubernetes; None means the default.

    >>> read_release("release", "v1.34.3")
    '1.34'
    """
    if value is None:
        return KUBERNETES
    # As a number, 1.30 would equal 1.3.
    expect(isinstance(value, str), f"{name} is {value!r:.40}", f'a string such as "{KUBERNETES}"')
    try:
        return f"1.{minor(value)}"
    except ReleaseError as error:
        raise SimulationError(str(error)) from None
