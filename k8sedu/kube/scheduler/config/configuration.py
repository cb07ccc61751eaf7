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

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar, Literal, NamedTuple

from k8sedu.kube.api.fields import EMPTY, FieldError, Value, nearest, wire_name
from k8sedu.kube.api.manifest import ManifestError, explained, refuse_unknown, together, unknown_in
from k8sedu.kube.api.terminal import without_chatter
from k8sedu.kube.api.yaml.form import Document, YamlError, documents, line_of
from k8sedu.kube.scheduler.config import versions
from k8sedu.kube.scheduler.config.profiles import POINTS, Profile, ProfileError
from k8sedu.kube.scheduler.config.versions import Version, default_of, version_of
from k8sedu.kube.scheduler.plugins.plugin import Plugin
from k8sedu.kube.scheduler.plugins.registry import plugin_class
from k8sedu.loading.suggestions import suggests_keywords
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
        named = {profile.name: profile for profile in self.profiles}
        if not scheduler_name:
            return named.get("default-scheduler", self.profiles[0])
        if scheduler_name not in named:
            raise ProfileError(
                f"got the scheduler {scheduler_name!r}, {nearest(scheduler_name, list(named))}"
            )
        return named[scheduler_name]


@suggests_keywords
def load(
    text: str,
    source: str = "the configuration",
    *,
    release: str = "1.35",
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
    text = without_chatter(text)
    try:
        document_list = list(documents(text))
    except YamlError as error:
        line, problem = explained(text, error)
        raise ConfigurationError(source, line, problem) from None
    if len(document_list) != 1:
        met = f"got {len(document_list)} documents" if document_list else "the file is empty"
        raise ConfigurationError(source, 1, f"{met}, expected one {KIND}")
    try:
        form = _form(document_list[0], source, release)
        return _read(form, release, {plugin.NAME: plugin for plugin in plugins})
    except FieldError as error:
        raise ConfigurationError(
            source, line_of(document_list[0].node, error.path), str(error), path=error.path
        ) from None


def _form(document: Document, source: str, release: str) -> KubeSchedulerConfiguration:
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
    form = KubeSchedulerConfiguration.of(document.value)
    lacks = version_of(form.api_version, release).lacks
    if unknown := list(unknown_in(form, lacks)):
        raise together(
            [
                ConfigurationError(
                    source, line_of(document.node, field.path), str(field), path=field.path
                )
                for field in unknown
            ]
        )
    return form


def _read(
    form: KubeSchedulerConfiguration, release: str, own: Mapping[str, type[Plugin]]
) -> Configuration:
    _check(form)
    version = version_of(form.api_version, release)
    wanted = form.profiles or (KubeSchedulerProfile(),)
    profiles = [
        _profile(profile, f"profiles[{place}]", default_of(version, release), version, own)
        for place, profile in enumerate(wanted)
    ]
    names = [profile.name for profile in profiles]
    for place, name in enumerate(names):
        if name in names[:place]:
            raise FieldError(
                f"profiles[{place}].schedulerName", name, "a name that no other profile has"
            )
    backoff = (form.pod_initial_backoff_seconds, form.pod_max_backoff_seconds)
    return Configuration(
        tuple(profiles), form.percentage_of_nodes_to_score or 0, *backoff, form.parallelism
    )


def _check(form: KubeSchedulerConfiguration) -> None:
    if form.extenders:
        raise FieldError(
            "extenders",
            list(form.extenders),
            "none: an extender is an external program, which the model cannot call",
        )
    if form.parallelism < 1:
        raise FieldError("parallelism", form.parallelism, "1 or more")
    if form.pod_initial_backoff_seconds < 1:
        raise FieldError("podInitialBackoffSeconds", form.pod_initial_backoff_seconds, "1 or more")
    if form.pod_max_backoff_seconds < form.pod_initial_backoff_seconds:
        raise FieldError(
            "podMaxBackoffSeconds",
            form.pod_max_backoff_seconds,
            "at least podInitialBackoffSeconds",
        )
    _check_percentage(form.percentage_of_nodes_to_score, "percentageOfNodesToScore")


def _check_percentage(found: int | None, path: str) -> None:
    if found is not None and not 0 <= found <= 100:
        raise FieldError(path, found, "0 to 100; 0 chooses a percentage by the number of nodes")


# -- one profile -----------------------------------------------------------------------------------


def _profile(
    form: KubeSchedulerProfile,
    path: str,
    default: Profile,
    version: Version,
    own: Mapping[str, type[Plugin]],
) -> Profile:
    if not form.scheduler_name:
        raise FieldError(f"{path}.schedulerName", "", "a name")
    _check_percentage(form.percentage_of_nodes_to_score, f"{path}.percentageOfNodesToScore")
    _check_names(form.plugins, f"{path}.plugins", {**default.plugins, **own})
    if version.by_point:
        # v1beta2 has its default plugins in each extension point, and none in `multiPoint`.
        plugins = _listed(default, form.plugins)
        merged = _merged(default._replace(plugins=EMPTY), plugins.multi_point)
    else:
        plugins = form.plugins
        merged = _merged(default, plugins.multi_point)
    only = {point: _at(point, merged, plugins, {**default.plugins, **own}) for point in POINTS}
    named = dict.fromkeys(name for names in (merged, *only.values()) for name in names)
    classes = {name: own.get(name) or plugin_class(name) for name in named}
    listed = {point: tuple(names) for point, names in only.items()}
    profile = default._replace(
        name=form.scheduler_name,
        plugins=Frozen(classes),
        weights=Frozen(_weights(merged, plugins)),
        only=Frozen(listed),
        percentage_of_nodes_to_score=form.percentage_of_nodes_to_score,
    )
    return _configured(profile, form.plugin_config, f"{path}.pluginConfig")


def _check_names(plugins: Plugins, path: str, known: Mapping[str, type[Plugin]]) -> None:
    """Check that every enabled plugin exists and implements the extension point. A disabled plugin
    need not exist.
    """
    for point in (*POINTS, "queue_sort", "multi_point"):
        for place, ref in enumerate(getattr(plugins, point).enabled):
            where = f"{path}.{wire_name(point)}.enabled[{place}]"
            if ref.name not in known:
                raise FieldError(
                    f"{where}.name",
                    ref.name,
                    f"a plugin of the scheduler; {nearest(ref.name, list(known))}",
                )
            if point in POINTS and not known[ref.name].has(point):
                having = [name for name, plugin in known.items() if plugin.has(point)]
                raise FieldError(
                    f"{where}.name",
                    ref.name,
                    f"a plugin that implements {wire_name(point)}: {', '.join(having)}",
                )
            if ref.weight < 0:
                raise FieldError(f"{where}.weight", ref.weight, "1 or more")


def _listed(default: Profile, custom: Plugins) -> Plugins:
    """Return the plugins of each extension point as v1beta2 merges them: default plugins keep their
    order, new ones come last.
    """
    points = {}
    for point in POINTS:
        plugin_set: PluginSet = getattr(custom, point)
        disabled = {ref.name for ref in plugin_set.disabled}
        enabled = {ref.name: ref for ref in plugin_set.enabled}
        kept = (
            [] if "*" in disabled else [name for name in default.at(point) if name not in disabled]
        )
        there = [
            enabled.pop(name, PluginRef(name=name, weight=default.weight(name))) for name in kept
        ]
        points[point] = PluginSet(enabled=(*there, *enabled.values()))
    return custom.evolve(**points)


def _merged(default: Profile, custom: PluginSet) -> dict[str, int]:
    """Return the plugins of all points, name → weight: first the default plugins that are not
    disabled, then new ones.
    """
    disabled = {ref.name for ref in custom.disabled}
    enabled = {ref.name: ref.weight for ref in custom.enabled}
    kept = (
        {}
        if "*" in disabled
        else {name: default.weight(name) for name in default.plugins if name not in disabled}
    )
    return {**{name: enabled.get(name, weight) for name, weight in kept.items()}, **enabled}


def _at(
    point: str, merged: Mapping[str, int], plugins: Plugins, known: Mapping[str, type[Plugin]]
) -> list[str]:
    """Return the plugins of one point: first those that both `multiPoint` and the point enable,
    then those only in `multiPoint`, then those only in the point.
    """
    custom: PluginSet = getattr(plugins, point)
    disabled = {ref.name for ref in custom.disabled}
    here = [ref.name for ref in custom.enabled]
    everywhere = (
        []
        if "*" in disabled
        else [name for name in merged if known[name].has(point) and name not in disabled]
    )
    both = [name for name in here if name in everywhere]
    return list(dict.fromkeys([*both, *everywhere, *here]))


def _weights(merged: Mapping[str, int], plugins: Plugins) -> dict[str, int]:
    """Return the weights. Weights in `score` take precedence over weights in `multiPoint`; 0 means
    1.
    """
    own = {ref.name: ref.weight for ref in plugins.score.enabled}
    return {name: weight or 1 for name, weight in {**merged, **own}.items()}


def _configured(profile: Profile, configs: Sequence[PluginConfig], path: str) -> Profile:
    seen: set[str] = set()
    for place, config in enumerate(configs):
        where = f"{path}[{place}]"
        if config.name in seen:
            raise FieldError(f"{where}.name", config.name, "each plugin once")
        seen.add(config.name)
        if config.name not in profile.plugins:
            raise FieldError(
                f"{where}.name",
                config.name,
                f"a plugin of the profile; {nearest(config.name, list(profile.plugins))}",
            )
        profile = profile._replace(
            args=Frozen({**profile.args, config.name: _args(profile, config, f"{where}.args")})
        )
    return profile


def _args(profile: Profile, config: PluginConfig, path: str) -> Value:
    """Return the arguments of a plugin, checked by the plugin itself."""
    plugin = profile.plugins[config.name]
    args = plugin.ARGS.of(config.args, path)
    refuse_unknown(args, path)
    try:
        plugin(args, profile.release)
    except FieldError as error:
        raise FieldError(f"{path}.{error.path}", error.met, error.expected) from None
    return args
