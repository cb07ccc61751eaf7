"""The settings `release` and `is_corrected`, which runs of a cluster and of a Service share.

A call without them gets the current defaults. A stored run without them has the original ones,
because k8sedu did not store them before 0.8.0.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from k8sedu.defaults import CURRENT, KUBERNETES, ORIGINAL, Defaults, get_defaults
from k8sedu.kube.scheduler.releases import ReleaseError, minor
from k8sedu.sim.settings import SimulationError, expect


def to_settings(defaults: Defaults) -> dict[str, Any]:
    """Return the two settings as these defaults have them."""
    return {"release": defaults.kube_proxy, "is_corrected": defaults.is_corrected}


def find_unset_defaults(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the default for each of the two settings that is missing or None.

    >>> find_unset_defaults({"is_corrected": False})
    {'release': '1.30'}
    """
    is_corrected = settings.get("is_corrected")
    if is_corrected is None:
        is_corrected = get_defaults().is_corrected
    defaults = to_settings(CURRENT if is_corrected else ORIGINAL)
    return {name: value for name, value in defaults.items() if settings.get(name) is None}


def omit_original(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings to store. A run with the original defaults keeps its digest."""
    original = to_settings(ORIGINAL)
    is_original = original.items() <= settings.items()
    omitted = original if is_original else {}
    return {name: value for name, value in settings.items() if name not in omitted}


def restore_original(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the parameters of a stored run, including the two settings."""
    original = to_settings(ORIGINAL)
    return {**parameters, **{name: parameters.get(name, value) for name, value in original.items()}}


def read_release(name: str, value: Any) -> str:
    """The rule for a release of Kubernetes.

    >>> read_release("release", "v1.34.3")
    '1.34'
    """
    # As a number, 1.30 would equal 1.3.
    expect(isinstance(value, str), f"{name} is {value!r:.40}", f'a string such as "{KUBERNETES}"')
    try:
        return f"1.{minor(value)}"
    except ReleaseError as error:
        raise SimulationError(str(error)) from None
