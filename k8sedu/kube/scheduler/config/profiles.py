"""A scheduler profile: its plugins, their order, weights and arguments.

A scheduler may have several profiles; a Pod chooses one by `spec.schedulerName`. A profile is
immutable: methods return a changed copy.

Source: kubernetes 1.35, pkg/scheduler/profile/profile.go, apis/config/types.go
(KubeSchedulerProfile, Plugins).
"""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api.fields import EMPTY, FieldError, Value, nearest
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.plugins.registry import default_plugins, plugin_class
from k8sedu.kube.scheduler.releases import minor
from k8sedu.kube.scheduler.statuses import SchedulerError
from k8sedu.loading.settings_classes import settings_class
from k8sedu.releases import KUBERNETES
from k8sedu.trace.frozen import Frozen

POINTS = (
    "pre_enqueue",
    "pre_filter",
    "filter",
    "post_filter",
    "pre_score",
    "score",
    "reserve",
    "permit",
    "pre_bind",
    "bind",
    "post_bind",
)
"""The extension points in the order in which they run. QueueSort is missing, since `PrioritySort`
always sorts the queue.
"""


class ProfileError(SchedulerError):
    """Raised for an invalid profile."""


@settings_class
class Profile(NamedTuple):
    """The plugins of a scheduler, with their weights and arguments.

    Attributes:
        name: The name that a Pod's `schedulerName` selects.
        release: The Kubernetes release to simulate, such as "1.35".
        plugins: Plugins by name, in the order in which they run.
        weights: Weights of score plugins. The default is 1.
        args: Plugin name → its arguments.
        only: Extension point → its plugins, for points that do not run all of `plugins`.
        percentage_of_nodes_to_score: None for the value of the configuration; 0 for a percentage
            that depends on the number of nodes.

    >>> profile = default_profile()
    >>> profile.at("score")
    ('TaintToleration', 'NodeAffinity', 'NodeResourcesFit', 'VolumeBinding', 'PodTopologySpread',
    'InterPodAffinity', 'DynamicResources',
    'NodeResourcesBalancedAllocation', 'ImageLocality')
    >>> profile.without("ImageLocality").with_weight("NodeAffinity", 10).weights["NodeAffinity"]
    10
    """

    name: str = "default-scheduler"
    release: str = KUBERNETES
    plugins: Mapping[str, type[Plugin]] = EMPTY
    weights: Mapping[str, int] = EMPTY
    args: Mapping[str, Value] = EMPTY
    only: Mapping[str, tuple[str, ...]] = EMPTY
    percentage_of_nodes_to_score: int | None = None

    def at(self, point: str) -> tuple[str, ...]:
        """Return the plugins of an extension point, in order."""
        if point in self.only:
            return self.only[point]
        return tuple(name for name, plugin in self.plugins.items() if plugin.has(point))

    @property
    def filters(self) -> tuple[str, ...]:
        """The filter plugins."""
        return self.at("filter")

    @property
    def scorers(self) -> tuple[str, ...]:
        """The score plugins."""
        return self.at("score")

    def weight(self, name: str) -> int:
        """Return the weight of this plugin's scores."""
        return self.weights.get(name) or 1

    # -- changed copies ----------------------------------------------------------------------------

    def named(self, name: str) -> Profile:
        """Return a copy with a different name."""
        return self._replace(name=name)

    def without(self, *names: str) -> Profile:
        """Return a copy without these plugins."""
        for name in names:
            self._require_plugin(name)
        remaining = Frozen(
            {name: plugin for name, plugin in self.plugins.items() if name not in names}
        )
        only = Frozen(
            {
                point: tuple(name for name in enabled if name not in names)
                for point, enabled in self.only.items()
            }
        )
        return self._replace(plugins=remaining, only=only)

    def with_weight(self, name: str, weight: int) -> Profile:
        """Return a copy with a different weight for a score plugin."""
        self._require_plugin(name)
        if not self.plugins[name].has("score"):
            raise ProfileError(
                f"got a weight for {name}, which is not a score plugin; expected one of"
                f" {', '.join(self.scorers)}"
            )
        if weight < 1:
            raise ProfileError(
                f"got the weight {weight} for {name}, expected 1 or more; use .without({name!r}) to"
                " remove the plugin"
            )
        return self._replace(weights=Frozen({**self.weights, name: weight}))

    def with_plugin(
        self, plugin: type[Plugin], weight: int | None = None, args: Mapping[str, Any] = EMPTY
    ) -> Profile:
        """Return a copy with an additional plugin, which runs after all others."""
        name = plugin.NAME
        if name in self.plugins:
            raise ProfileError(f"the profile already has a plugin named {name}")
        effective_weight = weight if weight is not None else getattr(plugin, "WEIGHT", 1)
        extended_profile = self._replace(
            plugins=Frozen({**self.plugins, name: plugin}),
            weights=Frozen({**self.weights, name: effective_weight}),
        )
        only = Frozen(
            {
                point: (*enabled, name) if plugin.has(point) else enabled
                for point, enabled in self.only.items()
            }
        )
        return extended_profile._replace(only=only).with_args(name, args)

    def with_args(self, name: str, args: Mapping[str, Any]) -> Profile:
        """Return a copy with different arguments for a plugin, as in the configuration file:
        `{"scoringStrategy": {"type": "MostAllocated"}}`.

        Raises:
            FieldError: an unknown argument, or an invalid value.
        """
        self._require_plugin(name)
        parsed_args = self.plugins[name].ARGS.of(args)
        if parsed_args.extra:
            raise FieldError(
                min(parsed_args.extra),
                parsed_args.extra[min(parsed_args.extra)],
                f"an argument of {name}",
            )
        return self._replace(args=Frozen({**self.args, name: parsed_args}))

    def _require_plugin(self, name: str) -> None:
        if name not in self.plugins:
            raise ProfileError(f"got the plugin {name!r}, {nearest(name, list(self.plugins))}")


def default_profile(release: str = KUBERNETES) -> Profile:
    """Return the default profile of a release."""
    minor(release)  # raises for an unsupported release
    weights = default_plugins(release)
    plugins = Frozen({name: plugin_class(name) for name in weights})
    return Profile(
        release=release,
        plugins=plugins,
        weights=Frozen({name: weight for name, weight in weights.items() if weight}),
    )


def most_allocated(release: str = KUBERNETES) -> Profile:
    """Return a profile that packs Pods: it prefers nodes with higher utilization."""
    return (
        default_profile(release)
        .with_args("NodeResourcesFit", {"scoringStrategy": {"type": "MostAllocated"}})
        .named("most-allocated")
    )


def requested_to_capacity_ratio(
    shape: Sequence[tuple[int, int]] = ((0, 0), (100, 10)),
    resources: Mapping[str, int] = EMPTY,
    release: str = KUBERNETES,
) -> Profile:
    """Return a profile that scores nodes by a function of their utilization.

    Args:
        shape: points (utilization 0 to 100, score 0 to 10).
        resources: name → weight; cpu and memory with equal weight by default.
        release: the release of Kubernetes.
    """
    points = [{"utilization": x, "score": y} for x, y in shape]
    weighted_resources = [
        {"name": name, "weight": weight}
        for name, weight in (resources or {"cpu": 1, "memory": 1}).items()
    ]
    strategy = {
        "type": "RequestedToCapacityRatio",
        "resources": weighted_resources,
        "requestedToCapacityRatio": {"shape": points},
    }
    return (
        default_profile(release)
        .with_args("NodeResourcesFit", {"scoringStrategy": strategy})
        .named("requested-to-capacity-ratio")
    )
