"""A cluster's placements and scores, with the columns of a run of kube-scheduler."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from k8sedu.kube.scheduler.explain.cluster_schedule import ScoredAttempt
from k8sedu.kube.scheduler.state.pods import amounts_of
from k8sedu.kube.views.schedule.placements import PlacedPod, name_owner, name_task
from k8sedu.trace import Frozen
from k8sedu.workload.placements import find_selected
from k8sedu.workload.views.placement_data import (
    build_placement_table,
    build_score_table,
    describe_job,
    tabulate_verdicts,
)

if TYPE_CHECKING:
    from pandas import DataFrame

type Table = DataFrame


def tabulate_placements(
    pods: Sequence[PlacedPod],
    nodes: Iterable[str],
    *,
    only: str | Iterable[str] | None,
    end_us: int,
) -> Table:
    """Return a row for each Pod, or `only` for some Pods, owners or nodes."""
    selected = find_selected([pod.placement for pod in pods], nodes, only)
    rows = (_describe_pod(pods[index]) for index in selected)
    return build_placement_table(rows, end_us, ("image", "status"))


def _describe_pod(placed: PlacedPod) -> dict[str, Any]:
    spec = placed.pod.spec
    request = amounts_of(spec).requests
    job = Frozen(user=placed.pod.namespace, priority=spec.priority or 0, request=request)
    image = ", ".join(container.image for container in spec.containers)
    return vars(placed.placement) | describe_job(job) | {"image": image, "status": placed.status}


def tabulate_scores(attempts: Iterable[ScoredAttempt]) -> Table:
    """Return a row for each attempt and examined node."""
    rows = []
    names = []
    owners: list[Any] = []
    for time_us, pod, chosen, machines, scores in attempts:
        verdicts = Frozen(task=name_task(pod.key), chosen=chosen, machines=Frozen(machines))
        rows += list(tabulate_verdicts(time_us / 1000, verdicts, scores))
        names += [pod.key.removeprefix("default/")] * len(machines)
        owners += [name_owner(pod)] * len(machines)
    return build_score_table(rows).assign(pod=names, owner=owners)
