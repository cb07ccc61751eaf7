"""Open the scheduler's lab on your own objects, or on an example."""

from collections.abc import Iterable
from functools import partial
from typing import cast

from k8sedu.corrections import Correction
from k8sedu.defaults import get_defaults
from k8sedu.errors import K8sEduError, warn_user
from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects import ApiObject, OwnerReference, Pod
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.lab.older import laboratory as older
from k8sedu.kube.scheduler.lab.older.lab_state import EXAMPLE_POD, LabState, example
from k8sedu.kube.scheduler.lab.run_lab import RunLab
from k8sedu.kube.scheduler.sim import simulate
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.releases import KUBERNETES
from k8sedu.sim.settings import SettingWarning
from k8sedu.stage.widgets.explore import opens
from k8sedu.stage.widgets.later_parts import hides_at_first

EXAMPLE_SCRIPT = "at 0s jobs 10 per minute"


@suggests_keywords
@hides_at_first("filter, scores, queue, caption")
@opens("kube.scheduler.lab", older.as_manifest)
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
        LabError: there is no node among the objects, or two profiles have the same name.
    """
    if objects is not None:
        objects = manifest.load(objects) if isinstance(objects, str) else tuple(objects)
    profiles = tuple(profiles)
    open_older = partial(
        older.lab, objects, pod=pod, profiles=profiles, release=release, language=language
    )
    if not get_defaults().has(Correction.RUNNING_LABS):
        return cast("RunLab", open_older())
    cluster = _build_example() if objects is None else list(objects)
    pending = [item for item in cluster if isinstance(item, Pod) and not item.spec.node_name]
    pod = older.parse_pod(pod) if isinstance(pod, str) else pod
    pod = pod or next(iter(pending), Pod.of(EXAMPLE_POD))
    LabState.of(cluster, pod, own=profiles)  # both labs reject the same arguments
    if pod in pending:
        cluster.remove(pod)
    try:
        run = simulate(
            EXAMPLE_SCRIPT if objects is None else (),
            objects=cluster,
            profile=profiles[0]._replace(release=release) if profiles else None,
            release=release,
            duration_ms=RunLab.future_us // 1_000,
        )
    except K8sEduError as error:
        # The older lab has no API server, so programs could give it incomplete objects.
        older_lab = open_older()
        warn_user(f"This lab has no clock and no script, because {error}.", SettingWarning)
        return cast("RunLab", older_lab)
    running_lab = RunLab(run, language=language, pod=pod, profiles=profiles)
    running_lab.open_older = open_older
    running_lab.stored_name = older.Laboratory.__name__
    return running_lab


def _build_example() -> list[ApiObject]:
    """Return six nodes with running Pods. These have owners, so a lost Pod is replaced."""
    objects, _ = example()
    nodes = [item for item in objects if item.KIND == "Node"]
    pods = [item for item in objects if isinstance(item, Pod)]
    if get_defaults().has(Correction.DISTINCT_NAMES):
        pods = [_rename_twin(pod) for pod in pods]
    return [*nodes, *map(_add_owner, pods)]


def _rename_twin(pod: Pod) -> Pod:
    """`web-00` looks like `web-0`, and the reader's own Pods take the numbers from 1 upward."""
    if pod.name != "web-00":
        return pod
    return pod.evolve(metadata=pod.metadata.evolve(name="web-9", uid="web-9"))


def _add_owner(pod: Pod) -> Pod:
    app = pod.labels["app"]
    owner = OwnerReference(
        api_version="apps/v1", kind="ReplicaSet", name=app, uid=app, controller=True
    )
    return pod.evolve(metadata=pod.metadata.evolve(owner_references=(owner,)))
