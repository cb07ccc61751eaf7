"""Open the scheduler's lab on your own objects, or on an example."""

from collections.abc import Iterable, Sequence

from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects import ApiObject, Node, Pod
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.lab.example import EXAMPLE_POD, EXAMPLE_SCRIPT, build_example
from k8sedu.kube.scheduler.lab.run_lab import RunLab
from k8sedu.kube.scheduler.lab.settings import PROFILES
from k8sedu.kube.scheduler.sim import simulate
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.releases import KUBERNETES
from k8sedu.sim.settings import SimulationError
from k8sedu.stage.widgets.explore import opens
from k8sedu.stage.widgets.later_parts import hides_at_first


def _encode_argument(argument: object) -> object:
    """Return objects as text, for a page or a URL."""
    items = tuple(argument) if isinstance(argument, list | tuple) else (argument,)
    are_objects = items and all(isinstance(item, ApiObject) for item in items)
    return manifest.to_json(*items) if are_objects else argument


@suggests_keywords
@hides_at_first("filter, scores, queue, caption")
@opens("kube.scheduler.lab", _encode_argument)
def lab(
    objects: Iterable[ApiObject] | str | None = None,
    *,
    pod: Pod | str | None = None,
    profiles: Iterable[Profile] = (),
    release: str = KUBERNETES,
    language: str | None = None,
) -> RunLab:
    """Open the scheduler's lab: a running cluster, and the preview of a new Pod.

    Args:
        objects: nodes, Pods and other objects, or a manifest with them; by default six nodes in
            three zones, at which short jobs keep arriving.
        pod: the new Pod, or its manifest; by default the first pending Pod of the objects, or a
            small Pod if there is none.
        profiles: your own profiles, in addition to the built-in ones; the first one is active at
            the start.
        release: the release of Kubernetes.
        language: "en" or "zh".

    Raises:
        K8sEduError: the API server rejects an object, there is no node among the objects, or two
            profiles have the same name.
    """
    if isinstance(objects, str):
        objects = manifest.load(objects)
    cluster = build_example() if objects is None else list(objects)
    if not any(isinstance(item, Node) for item in cluster):
        raise SimulationError("got no node among the objects, expected at least one")
    profiles = tuple(profiles)
    _check_profile_names(profiles)
    pending = [item for item in cluster if isinstance(item, Pod) and not item.spec.node_name]
    pod = _parse_pod(pod) if isinstance(pod, str) else pod
    pod = pod or next(iter(pending), Pod.of(EXAMPLE_POD))
    if pod in pending:
        cluster.remove(pod)
    run = simulate(
        EXAMPLE_SCRIPT if objects is None else (),
        objects=cluster,
        profile=profiles[0]._replace(release=release) if profiles else None,
        release=release,
        duration_ms=RunLab.future_us // 1_000,
    )
    running_lab = RunLab(run, language=language, pod=pod, profiles=profiles)
    running_lab.stored_name = "Laboratory"  # the name in the files of saved labs
    return running_lab


def _check_profile_names(profiles: Sequence[Profile]) -> None:
    names = [*PROFILES, *(profile.name for profile in profiles)]
    for name in names:
        if names.count(name) > 1:
            raise SimulationError(
                f"two profiles are named {name!r}; rename one with .named('mine')"
            )


def _parse_pod(text: str) -> Pod:
    items = manifest.load(text)
    if len(items) != 1 or not isinstance(items[0], Pod):
        kinds = ", ".join(item.kind for item in items) or "nothing"
        raise SimulationError(f"got {kinds}, expected one Pod to schedule")
    return items[0]
