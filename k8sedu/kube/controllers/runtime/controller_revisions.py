"""ControllerRevisions: the earlier templates of a StatefulSet or a DaemonSet.

A Deployment keeps an old template in an old ReplicaSet. A StatefulSet and a DaemonSet create their
Pods themselves, so each of their templates is stored in a ControllerRevision, which holds a
revision number and a patch that restores the template. A label on each Pod gives its revision.

To roll back, you write an old template again. The existing revision of that template gets the next
number; no second revision is created.

Source: kubernetes 1.35, pkg/controller/history/controller_history.go (HashControllerRevision),
pkg/controller/daemon/update.go (snapshot).
"""

import json
from collections.abc import Collection, Iterable, Sequence
from typing import Any

from k8sedu.kube.api.errors import AlreadyExistsError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.meta import ObjectMeta, OwnerReference
from k8sedu.kube.api.objects.pod import PodTemplateSpec
from k8sedu.kube.api.objects.workloads import ControllerRevision, DaemonSet, StatefulSet
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.claiming import controller_reference
from k8sedu.kube.controllers.runtime.template_hash import fnv_1, safe_encode, template_hash

HASH = "controller.kubernetes.io/hash"
POD_REVISION = "controller-revision-hash"
"""The Pod label that holds the hash of its revision."""

LABELS = {StatefulSet: HASH, DaemonSet: POD_REVISION}
"""Kind of owner → the label that holds the hash on its revisions."""
ESCAPED = {ord(letter): f"\\u{ord(letter):04x}" for letter in "<>&\u2028\u2029"}
"""Characters that Go escapes in JSON, because they have a meaning in HTML."""
type Owner = StatefulSet | DaemonSet


def snapshot(template: PodTemplateSpec) -> dict[str, Any]:
    """Return the patch that restores a template."""
    return {"spec": {"template": {**template.document(), "$patch": "replace"}}}


@memoized
def template_of(revision: ControllerRevision) -> PodTemplateSpec:
    """Return the template that a revision stores.

    >>> template = PodTemplateSpec.of({"metadata": {"labels": {"app": "db"}}})
    >>> template_of(ControllerRevision(data=snapshot(template))) == template
    True
    """
    document = plain(revision.data)["spec"]["template"]
    return PodTemplateSpec.of({name: value for name, value in document.items() if name != "$patch"})


def sort_revisions(revisions: Iterable[ControllerRevision]) -> list[ControllerRevision]:
    """Return the revisions sorted by number, the newest last."""
    return sorted(
        revisions,
        key=lambda revision: (
            revision.revision,
            str(revision.metadata.creation_timestamp or ""),
            revision.name,
        ),
    )


def next_revision_number(revisions: Sequence[ControllerRevision]) -> int:
    """Return the highest revision number plus one. The revisions must be sorted."""
    return revisions[-1].revision + 1 if revisions else 1


def new_revision(owner: Owner, number: int, collisions: int = 0) -> ControllerRevision:
    """Return a new revision for the owner's current template.

    >>> new_revision(StatefulSet.of({"metadata": {"name": "db"}}), 1).name
    'db-589f85db5b'
    """
    template = owner.spec.template
    digest = (
        template_hash(template, collisions or None)
        if isinstance(owner, DaemonSet)
        else patch_hash(template, collisions)
    )
    labels = {**template.metadata.labels, LABELS[type(owner)]: digest}
    metadata = ObjectMeta(
        name=f"{owner.name}-{digest}",
        namespace=owner.namespace,
        labels=labels,
        annotations=owner.metadata.annotations,
        owner_references=(OwnerReference.of(controller_reference(owner)),),
    )
    return ControllerRevision(metadata=metadata, data=snapshot(template), revision=number)


@memoized
def patch_hash(template: PodTemplateSpec, collisions: int) -> str:
    """Return the hash of a template's patch in Go's JSON encoding. A StatefulSet uses it to name
    its revisions.
    """
    text = json.dumps(snapshot(template), sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    hash_input = text.translate(ESCAPED) + str(collisions)
    return safe_encode(str(fnv_1(hash_input.encode())))


def write_revision(
    server: ApiServer, owner: Owner, number: int, *, now_ms: int
) -> tuple[ControllerRevision, int]:
    """Store a revision with the owner's template. Return the revision and the number of hash
    collisions so far.
    """
    collisions = owner.status.collision_count or 0
    while True:
        revision = new_revision(owner, number, collisions)
        try:
            return server.create(revision, now_ms=now_ms), collisions
        except AlreadyExistsError:
            existing = server.get(ControllerRevision, revision.name, namespace=revision.namespace)
            if template_of(existing) == owner.spec.template:
                return existing, collisions
            collisions += 1


def update_revision(
    server: ApiServer,
    owner: Owner,
    known: Sequence[ControllerRevision],
    *,
    now_ms: int,
) -> tuple[ControllerRevision, int]:
    """Return the revision of the owner's current template, and the number of collisions. Create or
    renumber it if necessary.

    Args:
        server: the API server.
        owner: the StatefulSet or DaemonSet.
        known: the owner's revisions, in order.
        now_ms: the time.
    """
    equal = [revision for revision in known if template_of(revision) == owner.spec.template]
    if not equal:
        return write_revision(server, owner, next_revision_number(known), now_ms=now_ms)
    revision = equal[-1]
    if revision is not known[-1]:
        revision = server.update(revision.evolve(revision=next_revision_number(known)))
    return revision, owner.status.collision_count or 0


def find_surplus_revisions(
    revisions: Sequence[ControllerRevision], live: Collection[str], limit: int | None
) -> list[ControllerRevision]:
    """Return the oldest revisions beyond the limit. Revisions that Pods still use do not count.

    >>> revisions = [ControllerRevision(revision=number) for number in (1, 2, 3)]
    >>> [old.revision for old in find_surplus_revisions(revisions, (), 1)]
    [1, 2]
    """
    unused = [revision for revision in revisions if revision.name not in live]
    return unused[: max(0, len(unused) - limit)] if limit is not None else []
