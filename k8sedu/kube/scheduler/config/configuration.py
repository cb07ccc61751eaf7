"""KubeSchedulerConfiguration: the configuration file of kube-scheduler, in YAML or JSON.

    apiVersion: kubescheduler.config.k8s.io/v1
    kind: KubeSchedulerConfiguration
    profiles:
    - schedulerName: packing
      plugins:
        multiPoint: {disabled: [{name: ImageLocality}], enabled: [{name: NodeAffinity, weight: 5}]}
      pluginConfig:
      - name: NodeResourcesFit
        args: {scoringStrategy: {type: MostAllocated}}

`multiPoint` configures all extension points at once; the settings of a single point take
precedence. A plugin that is enabled again keeps its place and changes its weight; one that is
disabled and then enabled moves to the end; `*` disables all.

Source: kubernetes 1.35, staging/src/k8s.io/kube-scheduler/config/v1/types.go,
pkg/scheduler/apis/config/v1/default_plugins.go (mergePlugins), framework/runtime/framework.go
(expandMultiPointPlugins), apis/config/validation. `versions` has the differences of older versions
of the file.
Left out: extenders, which are external programs. A file with extenders is rejected, since ignoring
them would change the result.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar, Literal, NamedTuple

from k8sedu.kube.api.fields import EMPTY, FieldError, Value, nearest, wire_name
from k8sedu.kube.api.manifest import ManifestError, explained, refuse_unknown, together, unknown_in
from k8sedu.kube.api.terminal import strip_terminal_output
from k8sedu.kube.api.yaml.form import Document, YamlError, documents, line_of
from k8sedu.kube.scheduler.config import versions
from k8sedu.kube.scheduler.config.profiles import POINTS, Profile, ProfileError
from k8sedu.kube.scheduler.config.versions import Version, default_of, version_of
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.plugins.registry import plugin_class
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.releases import KUBERNETES
from k8sedu.trace.frozen import Frozen

GROUP = versions.GROUP
VERSIONS = tuple(versions.VERSIONS)
KIND = "KubeSchedulerConfiguration"


class ConfigurationError(ManifestError):
    """Raised for an invalid configuration. The message contains the file, the line, the path and
    the expected value.
    """


class PluginRef(Value):
    """The name of a plugin, and the weight of its scores."""

    name: str = ""
    weight: int = 0


class PluginSet(Value):
    """The enabled and disabled plugins of one extension point."""

    enabled: tuple[PluginRef, ...] = ()
    disabled: tuple[PluginRef, ...] = ()


NONE = PluginSet()


class Plugins(Value):
    """The enabled and disabled plugins, by extension point."""

    ALSO: ClassVar[tuple[str, ...]] = ("placementGenerate", "placementScore")

    pre_enqueue: PluginSet = NONE
    queue_sort: PluginSet = NONE
    pre_filter: PluginSet = NONE
    filter: PluginSet = NONE
    post_filter: PluginSet = NONE
    pre_score: PluginSet = NONE
    score: PluginSet = NONE
    reserve: PluginSet = NONE
    permit: PluginSet = NONE
    pre_bind: PluginSet = NONE
    bind: PluginSet = NONE
    post_bind: PluginSet = NONE
    multi_point: PluginSet = NONE


class PluginConfig(Value):
    """The arguments of a plugin."""

    name: str = ""
    args: Any = EMPTY


class KubeSchedulerProfile(Value):
    """A profile in the file."""

    scheduler_name: str = "default-scheduler"
    percentage_of_nodes_to_score: int | None = None
    plugins: Plugins = Plugins()
    plugin_config: tuple[PluginConfig, ...] = ()


class LeaderElection(Value):
    """The leader election settings, which have no effect here."""

    ALSO: ClassVar[tuple[str, ...]] = (
        "leaderElect",
        "leaseDuration",
        "renewDeadline",
        "retryPeriod",
        "resourceLock",
        "resourceName",
        "resourceNamespace",
    )


class ClientConnection(Value):
    """The settings for the connection to the API server, which have no effect here."""

    ALSO: ClassVar[tuple[str, ...]] = (
        "kubeconfig",
        "acceptContentTypes",
        "contentType",
        "qps",
        "burst",
    )


class KubeSchedulerConfiguration(Value):
    """The fields of the configuration file."""

    ALSO: ClassVar[tuple[str, ...]] = (
        "healthzBindAddress",
        "metricsBindAddress",
        "enableProfiling",
        "enableContentionProfiling",
        "delayCacheUntilActive",
    )

    api_version: str = ""
    kind: Literal["KubeSchedulerConfiguration"] = "KubeSchedulerConfiguration"
    parallelism: int = 16
    percentage_of_nodes_to_score: int | None = None
    pod_initial_backoff_seconds: int = 1
    pod_max_backoff_seconds: int = 10
    profiles: tuple[KubeSchedulerProfile, ...] = ()
    extenders: tuple[Any, ...] = ()
    leader_election: LeaderElection = LeaderElection()
    client_connection: ClientConnection = ClientConnection()


class Configuration(NamedTuple):
    """A scheduler's settings, ready for use."""

    profiles: tuple[Profile, ...]
    percentage_of_nodes_to_score: int = 0
    """0 for a percentage that depends on the number of nodes."""
    pod_initial_backoff_seconds: int = 1
    pod_max_backoff_seconds: int = 10
    parallelism: int = 16

    def profile(self, scheduler_name: str = "") -> Profile:
        """Return the profile for a Pod's `spec.schedulerName`. Without a name, return the default
        profile or the first one.

        Raises:
            ProfileError: no profile has this name. In a real cluster the Pod would stay Pending.
        """
        by_name = {profile.name: profile for profile in self.profiles}
        if not scheduler_name:
            return by_name.get("default-scheduler", self.profiles[0])
        if scheduler_name not in by_name:
            raise ProfileError(
                f"got the scheduler {scheduler_name!r}, {nearest(scheduler_name, list(by_name))}"
            )
        return by_name[scheduler_name]


@suggests_keywords
def load(
    text: str,
    source: str = "the configuration",
    *,
    release: str = KUBERNETES,
    plugins: Iterable[type[Plugin]] = (),
) -> Configuration:
    r"""Read a KubeSchedulerConfiguration.

    Args:
        text: YAML or JSON.
        source: the name of the file, for error messages.
        release: the release of Kubernetes; it determines the default plugins.
        plugins: your own plugins that the file may use.

    >>> found = load(
    ...     "kind: KubeSchedulerConfiguration\n"
    ...     "profiles:\n- schedulerName: packing\n  percentageOfNodesToScore: 70\n"
    ... )
    >>> found.profile("packing").percentage_of_nodes_to_score
    70
    >>> load(
    ...     "kind: KubeSchedulerConfiguration\n"
    ...     "profiles:\n- plugins:\n    score:\n      enabled:\n      - name: NodeAfinity\n",
    ...     "s.yaml",
    ... )
    Traceback (most recent call last):
        ...
    ConfigurationError: s.yaml, line 6: profiles[0].plugins.score.enabled[0].name is "NodeAfinity",
    expected ... 'NodeAffinity'?

    Raises:
        ConfigurationError: the text is not a configuration, or a value is invalid.
    """
    text = strip_terminal_output(text)
    try:
        document_list = list(documents(text))
    except YamlError as error:
        line, problem = explained(text, error)
        raise ConfigurationError(source, line, problem) from None
    if len(document_list) != 1:
        complaint = f"got {len(document_list)} documents" if document_list else "the file is empty"
        raise ConfigurationError(source, 1, f"{complaint}, expected one {KIND}")
    try:
        config = _decode_file(document_list[0], source, release)
        return _build_configuration(config, release, {plugin.NAME: plugin for plugin in plugins})
    except FieldError as error:
        raise ConfigurationError(
            source, line_of(document_list[0].node, error.path), str(error), path=error.path
        ) from None


def _decode_file(document: Document, source: str, release: str) -> KubeSchedulerConfiguration:
    """Decode the file strictly, as the scheduler does; one error lists all unknown fields."""
    if isinstance(document.value, Mapping) and document.value.get("kind") == "ConfigMap":
        raise FieldError(
            "kind", "ConfigMap", f"{KIND}, which is usually in the data of the ConfigMap"
        )
    if isinstance(document.value, Mapping) and document.value.get("kind") == "Policy":
        raise FieldError(
            "kind",
            "Policy",
            f"{KIND}: Kubernetes 1.23 removed policies, and plugins replace their predicates",
        )
    config = KubeSchedulerConfiguration.of(document.value)
    absent_fields = version_of(config.api_version, release).lacks
    if unknown := list(unknown_in(config, absent_fields)):
        raise together(
            [
                ConfigurationError(
                    source, line_of(document.node, field.path), str(field), path=field.path
                )
                for field in unknown
            ]
        )
    return config


def _build_configuration(
    config: KubeSchedulerConfiguration, release: str, custom_plugins: Mapping[str, type[Plugin]]
) -> Configuration:
    _check_global_settings(config)
    version = version_of(config.api_version, release)
    profile_specs = config.profiles or (KubeSchedulerProfile(),)
    profiles = [
        _build_profile(
            profile, f"profiles[{index}]", default_of(version, release), version, custom_plugins
        )
        for index, profile in enumerate(profile_specs)
    ]
    names = [profile.name for profile in profiles]
    for index, name in enumerate(names):
        if name in names[:index]:
            raise FieldError(
                f"profiles[{index}].schedulerName", name, "a name that no other profile has"
            )
    backoff = (config.pod_initial_backoff_seconds, config.pod_max_backoff_seconds)
    return Configuration(
        tuple(profiles), config.percentage_of_nodes_to_score or 0, *backoff, config.parallelism
    )


def _check_global_settings(config: KubeSchedulerConfiguration) -> None:
    if config.extenders:
        raise FieldError(
            "extenders",
            list(config.extenders),
            "none: an extender is an external program, which the model cannot call",
        )
    if config.parallelism < 1:
        raise FieldError("parallelism", config.parallelism, "1 or more")
    if config.pod_initial_backoff_seconds < 1:
        raise FieldError(
            "podInitialBackoffSeconds", config.pod_initial_backoff_seconds, "1 or more"
        )
    if config.pod_max_backoff_seconds < config.pod_initial_backoff_seconds:
        raise FieldError(
            "podMaxBackoffSeconds",
            config.pod_max_backoff_seconds,
            "at least podInitialBackoffSeconds",
        )
    _check_percentage(config.percentage_of_nodes_to_score, "percentageOfNodesToScore")


def _check_percentage(percentage: int | None, path: str) -> None:
    if percentage is not None and not 0 <= percentage <= 100:
        raise FieldError(
            path, percentage, "0 to 100; 0 chooses a percentage by the number of nodes"
        )


# -- one profile -----------------------------------------------------------------------------------


def _build_profile(
    spec: KubeSchedulerProfile,
    path: str,
    default: Profile,
    version: Version,
    custom_plugins: Mapping[str, type[Plugin]],
) -> Profile:
    if not spec.scheduler_name:
        raise FieldError(f"{path}.schedulerName", "", "a name")
    _check_percentage(spec.percentage_of_nodes_to_score, f"{path}.percentageOfNodesToScore")
    _check_names(spec.plugins, f"{path}.plugins", {**default.plugins, **custom_plugins})
    if version.by_point:
        # v1beta2 has its default plugins in each extension point, and none in `multiPoint`.
        plugins = _merge_by_point(default, spec.plugins)
        multi_point = _merge_multi_point(default._replace(plugins=EMPTY), plugins.multi_point)
    else:
        plugins = spec.plugins
        multi_point = _merge_multi_point(default, plugins.multi_point)
    enabled_by_point = {
        point: _list_plugins_at(point, multi_point, plugins, {**default.plugins, **custom_plugins})
        for point in POINTS
    }
    enabled_names = dict.fromkeys(
        name for names in (multi_point, *enabled_by_point.values()) for name in names
    )
    classes = {name: custom_plugins.get(name) or plugin_class(name) for name in enabled_names}
    names_by_point = {point: tuple(names) for point, names in enabled_by_point.items()}
    profile = default._replace(
        name=spec.scheduler_name,
        plugins=Frozen(classes),
        weights=Frozen(_merge_weights(multi_point, plugins)),
        only=Frozen(names_by_point),
        percentage_of_nodes_to_score=spec.percentage_of_nodes_to_score,
    )
    return _apply_plugin_configs(profile, spec.plugin_config, f"{path}.pluginConfig")


def _check_names(plugins: Plugins, path: str, plugin_classes: Mapping[str, type[Plugin]]) -> None:
    """Check that every enabled plugin exists and implements the extension point. A disabled plugin
    need not exist.
    """
    for point in (*POINTS, "queue_sort", "multi_point"):
        for index, ref in enumerate(getattr(plugins, point).enabled):
            ref_path = f"{path}.{wire_name(point)}.enabled[{index}]"
            if ref.name not in plugin_classes:
                raise FieldError(
                    f"{ref_path}.name",
                    ref.name,
                    f"a plugin of the scheduler; {nearest(ref.name, list(plugin_classes))}",
                )
            if point in POINTS and not plugin_classes[ref.name].has(point):
                implementers = [
                    name for name, plugin in plugin_classes.items() if plugin.has(point)
                ]
                raise FieldError(
                    f"{ref_path}.name",
                    ref.name,
                    f"a plugin that implements {wire_name(point)}: {', '.join(implementers)}",
                )
            if ref.weight < 0:
                raise FieldError(f"{ref_path}.weight", ref.weight, "1 or more")


def _merge_by_point(default: Profile, custom: Plugins) -> Plugins:
    """Return the plugins of each extension point as v1beta2 merges them: default plugins keep their
    order, new ones come last.
    """
    points = {}
    for point in POINTS:
        plugin_set: PluginSet = getattr(custom, point)
        disabled = {ref.name for ref in plugin_set.disabled}
        enabled = {ref.name: ref for ref in plugin_set.enabled}
        default_names = (
            [] if "*" in disabled else [name for name in default.at(point) if name not in disabled]
        )
        default_refs = [
            enabled.pop(name, PluginRef(name=name, weight=default.weight(name)))
            for name in default_names
        ]
        points[point] = PluginSet(enabled=(*default_refs, *enabled.values()))
    return custom.evolve(**points)


def _merge_multi_point(default: Profile, custom: PluginSet) -> dict[str, int]:
    """Return the plugins of all points, name → weight: first the default plugins that are not
    disabled, then new ones.
    """
    disabled = {ref.name for ref in custom.disabled}
    enabled = {ref.name: ref.weight for ref in custom.enabled}
    default_weights = (
        {}
        if "*" in disabled
        else {name: default.weight(name) for name in default.plugins if name not in disabled}
    )
    return {
        **{name: enabled.get(name, weight) for name, weight in default_weights.items()},
        **enabled,
    }


def _list_plugins_at(
    point: str,
    multi_point: Mapping[str, int],
    plugins: Plugins,
    plugin_classes: Mapping[str, type[Plugin]],
) -> list[str]:
    """Return the plugins of one point: first those that both `multiPoint` and the point enable,
    then those only in `multiPoint`, then those only in the point.
    """
    custom: PluginSet = getattr(plugins, point)
    disabled = {ref.name for ref in custom.disabled}
    from_point = [ref.name for ref in custom.enabled]
    from_multi_point = (
        []
        if "*" in disabled
        else [
            name for name in multi_point if plugin_classes[name].has(point) and name not in disabled
        ]
    )
    both = [name for name in from_point if name in from_multi_point]
    return list(dict.fromkeys([*both, *from_multi_point, *from_point]))


def _merge_weights(multi_point: Mapping[str, int], plugins: Plugins) -> dict[str, int]:
    """Return the weights. Weights in `score` take precedence over weights in `multiPoint`; 0 means
    1.
    """
    score_weights = {ref.name: ref.weight for ref in plugins.score.enabled}
    return {name: weight or 1 for name, weight in {**multi_point, **score_weights}.items()}


def _apply_plugin_configs(profile: Profile, configs: Sequence[PluginConfig], path: str) -> Profile:
    seen: set[str] = set()
    for index, config in enumerate(configs):
        config_path = f"{path}[{index}]"
        if config.name in seen:
            raise FieldError(f"{config_path}.name", config.name, "each plugin once")
        seen.add(config.name)
        if config.name not in profile.plugins:
            raise FieldError(
                f"{config_path}.name",
                config.name,
                f"a plugin of the profile; {nearest(config.name, list(profile.plugins))}",
            )
        profile = profile._replace(
            args=Frozen(
                {
                    **profile.args,
                    config.name: _read_plugin_args(profile, config, f"{config_path}.args"),
                }
            )
        )
    return profile


def _read_plugin_args(profile: Profile, config: PluginConfig, path: str) -> Value:
    """Return the arguments of a plugin, checked by the plugin itself."""
    plugin = profile.plugins[config.name]
    args = plugin.ARGS.of(config.args, path)
    refuse_unknown(args, path)
    try:
        plugin(args, profile.release)
    except FieldError as error:
        raise FieldError(f"{path}.{error.path}", error.met, error.expected) from None
    return args
