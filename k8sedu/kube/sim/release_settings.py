"""The settings `release` and `defaults`, which runs of a cluster and of a Service share.

A call without them gets the current defaults. A stored run without them has the original ones,
because k8sedu did not store them before 0.8.0.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.defaults import (
    OLDER_SETTING,
    ORIGINAL,
    read_defaults,
    read_stored_defaults,
    rename_older_setting,
    write_stored_defaults,
)
from k8sedu.kube.scheduler.releases import ReleaseError, minor
from k8sedu.releases import KUBERNETES
from k8sedu.sim.settings import SimulationError, expect


def resolve_releases(*, release: str | None, defaults: str | bool | None) -> dict[str, Any]:
    """Return the two settings without a None, so that they no longer depend on `k8sedu.defaults`.

    >>> resolve_releases(release=None, defaults="0.7.0")
    {'release': '1.30', 'defaults': '0.7.0'}
    """
    chosen = read_defaults(defaults)
    return {"release": release or chosen.kube_proxy, "defaults": chosen.version}


def write_stored_releases(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings in the form that gives a run the digest that it had in its release."""
    stored = dict(settings)
    defaults = read_defaults(stored.pop("defaults"))
    if defaults > ORIGINAL:
        return stored | write_stored_defaults(defaults)
    if stored["release"] != ORIGINAL.kube_proxy:
        return stored | {OLDER_SETTING: False}
    del stored["release"]
    return stored


def read_stored_releases(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the parameters of a stored run, including the two settings."""
    version = read_stored_defaults(parameters).version
    releases = resolve_releases(release=parameters.get("release"), defaults=version)
    return rename_older_setting(parameters) | releases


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
