"""The versions of KubeSchedulerConfiguration: which releases support each version, and its
defaults.

A scheduler does not start if its configuration file has a removed version. This is often the first
failure in an upgrade. The version also changes the defaults: in the same release, taints and
affinity have weight 1 with v1beta2, and weights 3 and 2 with later versions.

| version | Kubernetes |
|---|---|
| v1beta2 | 1.22 to 1.27 |
| v1beta3 | 1.23 to 1.28 |
| v1 | since 1.25 |

Source: kubernetes, pkg/scheduler/apis/config/v1beta2/default_plugins.go; KEP 785; pull requests
117649 and 119994 (removal).
Left out: v1beta1; Kubernetes 1.22 was the last release to read it.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api.fields import EMPTY, FieldError
from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.plugins.registry import LEGACY_WEIGHTS
from k8sedu.kube.scheduler.releases import minor
from k8sedu.trace.frozen import Frozen

GROUP = "kubescheduler.config.k8s.io"


class Version(NamedTuple):
    """The releases that support a version of the file, and how this version differs from the
    others.
    """

    since: int
    until: int
    weights: Mapping[str, int] = EMPTY
    """Default weights that differ from those of the release."""
    lacks: frozenset[str] = frozenset()
    """Fields of the file that the version does not have."""
    by_point: bool = False
    """Whether the version lists default plugins per extension point instead of in `multiPoint`."""


VERSIONS: Mapping[str, Version] = {
    "v1": Version(25, 999, lacks=frozenset({"healthzBindAddress", "metricsBindAddress"})),
    "v1beta3": Version(23, 28, lacks=frozenset({"delayCacheUntilActive"})),
    "v1beta2": Version(
        22, 27, weights=LEGACY_WEIGHTS, lacks=frozenset({"delayCacheUntilActive"}), by_point=True
    ),
}


def version_of(api_version: str, release: str) -> Version:
    """Return the version of a file, and check that the release supports this version. Without
    `apiVersion`, return the release's own version.

    >>> version_of("kubescheduler.config.k8s.io/v1beta2", "1.27").by_point
    True
    >>> version_of("kubescheduler.config.k8s.io/v1beta3", "1.35")
    Traceback (most recent call last):
    k8sedu.kube.api.fields.FieldError: apiVersion is "kubescheduler.config.k8s.io/v1beta3", expected
    kubescheduler.config.k8s.io/v1: v1beta3
    was removed in Kubernetes 1.29, so a scheduler of 1.35 does not start with this file

    Raises:
        FieldError: the version does not exist, or this release does not read it.
    """
    number = minor(release)
    newest = next(name for name, version in VERSIONS.items() if version.since <= number)
    if not api_version:
        return VERSIONS[newest]._replace(lacks=frozenset())
    group, _, name = api_version.partition("/")
    supported = VERSIONS.get(name) if group == GROUP else None
    if supported is None:
        raise FieldError("apiVersion", api_version, f"{GROUP}/{newest}")
    if not supported.since <= number <= supported.until:
        why = (
            f"was removed in Kubernetes 1.{supported.until + 1}"
            if number > supported.until
            else f"was added in Kubernetes 1.{supported.since}"
        )
        reason = (
            f"{GROUP}/{newest}: {name} {why}, so a 1.{number} scheduler does not start with this"
            " file"
        )
        raise FieldError("apiVersion", api_version, reason)
    return supported


def default_of(version: Version, release: str) -> Profile:
    """Return the default profile of a version, to which the file's changes are applied."""
    default = default_profile(release)
    return default._replace(weights=Frozen({**default.weights, **version.weights}))
