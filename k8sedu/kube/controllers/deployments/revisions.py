"""The rollout history of a Deployment: its new ReplicaSet, the revision of each one, and rollbacks.

A revision is not a copy of the Deployment. It is an old ReplicaSet, which has no Pods but still has
its template, with the revision number in an annotation. A rollback writes the old template into the
Deployment. The controller finds the ReplicaSet with that template and makes it the newest revision.
So after a rollback from revision 3 to revision 1, that ReplicaSet is revision 4, and revision 1
disappears from the list.

Source: kubernetes 1.35, pkg/controller/deployment/util/deployment_util.go (FindNewReplicaSet,
SetNewReplicaSetAnnotations), staging/src/k8s.io/kubectl/pkg/polymorphichelpers/rollback.go,
history.go.
"""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.api.objects.meta import LAST_APPLIED, REVISION
from k8sedu.kube.api.objects.workloads import Deployment, ReplicaSet
from k8sedu.kube.controllers.runtime.template_hash import is_same_template, strip_hash_label
from k8sedu.language import plural

HISTORY = "deployment.kubernetes.io/revision-history"
DESIRED_REPLICAS_ANNOTATION = "deployment.kubernetes.io/desired-replicas"
MAX_REPLICAS_ANNOTATION = "deployment.kubernetes.io/max-replicas"
CHANGE_CAUSE = "kubernetes.io/change-cause"
NOT_COPIED = {
    LAST_APPLIED,
    REVISION,
    HISTORY,
    DESIRED_REPLICAS_ANNOTATION,
    MAX_REPLICAS_ANNOTATION,
    "deprecated.deployment.rollback.to",
}
LONGEST_HISTORY = 2000


class RevisionError(K8sEduError, ValueError):
    """Raised when a rollback to a revision is not possible."""


class ReplicaSetHistory(NamedTuple):
    """The ReplicaSets of a Deployment."""

    new: ReplicaSet | None
    """The ReplicaSet with the Deployment's current template."""
    old: tuple[ReplicaSet, ...]
    """All other ReplicaSets, the oldest first."""

    @property
    def all(self) -> tuple[ReplicaSet, ...]:
        """Return all ReplicaSets, the old ones first."""
        return self.old if self.new is None else (*self.old, self.new)

    @property
    def active(self) -> tuple[ReplicaSet, ...]:
        """Return the ReplicaSets with at least one desired replica."""
        return tuple(replica_set for replica_set in self.all if size_of(replica_set))


def size_of(replica_set: ReplicaSet) -> int:
    """Return the desired number of Pods of a ReplicaSet."""
    return replica_set.spec.replicas


def creation_order_key(replica_set: ReplicaSet) -> tuple[str, str]:
    """Return the sort key that puts the oldest ReplicaSet first."""
    return str(replica_set.metadata.creation_timestamp or ""), replica_set.name


def replica_set_history(deployment: Deployment, found: Iterable[ReplicaSet]) -> ReplicaSetHistory:
    """Separate the new ReplicaSet from the old ones."""
    ordered = sorted(found, key=creation_order_key)
    new = next(
        (
            replica_set
            for replica_set in ordered
            if is_same_template(replica_set.spec.template, deployment.spec.template)
        ),
        None,
    )
    return ReplicaSetHistory(
        new, tuple(replica_set for replica_set in ordered if replica_set is not new)
    )


def revision_of(found: Deployment | ReplicaSet) -> int:
    """Return the revision number, or 0 if there is none."""
    text = found.metadata.annotations.get(REVISION, "")
    return int(text) if text.isdecimal() else 0


def new_annotations(deployment: Deployment, replica_sets: ReplicaSetHistory) -> dict[str, str]:
    """Return the desired annotations of the new ReplicaSet: those of the Deployment, and the
    highest revision number.

    If an old ReplicaSet becomes new again, its previous number is added to its revision history
    annotation.
    """
    annotations = (
        dict(replica_sets.new.metadata.annotations) if replica_sets.new is not None else {}
    )
    annotations |= {
        name: value
        for name, value in deployment.metadata.annotations.items()
        if name not in NOT_COPIED
    }
    next_number = 1 + max(map(revision_of, replica_sets.old), default=0)
    old_revision = annotations.get(REVISION, "")
    if old_revision and not old_revision.isdecimal():
        return annotations
    if int(old_revision or 0) < next_number:
        annotations[REVISION] = str(next_number)
        if old_revision:
            annotations[HISTORY] = _append_to_history(annotations.get(HISTORY, ""), old_revision)
    return annotations


def _append_to_history(history: str, number: str) -> str:
    """Return the revision history with a number appended. If it becomes too long, drop the oldest
    numbers.
    """
    numbers = [*filter(None, history.split(",")), number]
    while len(",".join(numbers)) > LONGEST_HISTORY:
        numbers.pop(0)
    return ",".join(numbers)


# -- kubectl rollout -------------------------------------------------------------------------------


def build_rollback_patch(
    deployment: Deployment, replica_sets: Iterable[ReplicaSet], *, revision: int = 0
) -> Mapping[str, Any]:
    """Return the strategic merge patch that `kubectl rollout undo` sends to restore a revision, by
    default the previous one.

    Raises:
        RevisionError: the Deployment is paused, the revision does not exist, or it is the current
            one.
    """
    subject = f"deployment {deployment.name!r}"
    if deployment.spec.paused:
        raise RevisionError(f"{subject} is paused, expected a running rollout; resume it first")
    by_revision = {
        revision_of(replica_set): replica_set
        for replica_set in replica_sets
        if revision_of(replica_set)
    }
    numbers = sorted(by_revision)
    if not revision and len(numbers) < 2:
        raise RevisionError(
            f"{subject} has {plural(len(numbers), 'revision')}, expected at least 2 to roll back"
        )
    target_revision = revision or numbers[-2]
    if target_revision not in by_revision:
        raise RevisionError(
            f"{subject} has no revision {target_revision}{choices(numbers, nothing='it has no revisions yet')}"
        )
    target = by_revision[target_revision]
    if is_same_template(target.spec.template, deployment.spec.template):
        raise RevisionError(
            f"{subject} already has the template of revision {target_revision}, expected a different revision"
        )
    preserved = {
        name: value for name, value in deployment.metadata.annotations.items() if name in NOT_COPIED
    }
    removed = dict.fromkeys(deployment.metadata.annotations)
    annotations = {
        name: value for name, value in target.metadata.annotations.items() if name not in NOT_COPIED
    }
    template = {**strip_hash_label(target.spec.template).document(), "$patch": "replace"}
    return {
        "metadata": {"annotations": {**removed, **annotations, **preserved}},
        "spec": {"template": template},
    }
