"""The fields that the server sets: the identity and age of a new object, and the fields that no
client may change later.

An object has two halves with different writers. Users write the spec, controllers write the status.
A write to the object leaves the status unchanged, and a write to its `status` leaves everything
else unchanged, so neither can overwrite the other by accident. `generation` counts the changes to
the spec, and the status has the generation that the controller last processed
(`observedGeneration`).

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/registry/rest/create.go, update.go;
pkg/registry/*/strategy.go.
"""

from random import Random
from typing import Any, cast

from k8sedu.kube.api.errors import ConflictError
from k8sedu.kube.api.fields import Value, has_same_document, shallow
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects.meta import ApiObject, Condition, LabelSelector, ObjectMeta
from k8sedu.kube.api.objects.pod import Pod, PodSpec, PodStatus
from k8sedu.kube.api.objects.workloads import DaemonSet, Deployment, Job
from k8sedu.kube.api.pod_resources import qos_class
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.admission_plugins.pods import add_default_tolerations
from k8sedu.kube.validation.defaults import FIRST_STATUS, with_defaults
from k8sedu.kube.validation.job_rules import generated_labels

BORN_WITH_STATUS = {"Node"}
"""Kinds that are created with a status: a kubelet registers its node together with its capacity."""
TEMPLATE_GENERATION = "deprecated.daemonset.template.generation"
"""The annotation that counts how often the template of a DaemonSet has changed. Before apps/v1,
this was a field.
"""
SERVER_SET_FIELDS = (
    "uid",
    "creation_timestamp",
    "deletion_timestamp",
    "deletion_grace_period_seconds",
    "generation",
    "self_link",
)


def new_uid(rng: Random) -> str:
    """Return a random UUID of version 4.

    >>> new_uid(Random(1))
    'cd613e30-d8f1-4adf-91b7-584a2265b1f5'
    """
    bits = rng.getrandbits(128)
    bits = (bits & ~(0xF << 76)) | (0x4 << 76)  # the version
    bits = (bits & ~(0x3 << 62)) | (0x2 << 62)  # the variant of RFC 4122
    digits = f"{bits:032x}"
    groups = digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:]
    return "-".join(groups)


def prepare_for_create[ObjectT: ApiObject](new: ObjectT, *, rng: Random, now_ms: int) -> ObjectT:
    """Return a new object with its identity and its initial status."""
    identity: dict[str, Any] = {"uid": new_uid(rng), "creation_timestamp": to_text(now_ms)}
    if new.HAS_GENERATION:
        identity["generation"] = 1
    meta = _strip_metadata(new.metadata, *SERVER_SET_FIELDS, "resource_version").evolve(**identity)
    if new.BUILT_IN in FIRST_STATUS:
        initial: Any = type(new).of({"status": FIRST_STATUS[new.BUILT_IN]})
        return new.evolve(metadata=meta, status=initial.status)
    if (
        "status" in new.SUBRESOURCES
        and new.BUILT_IN not in BORN_WITH_STATUS
        and new.gives("status")
    ):
        new = new.without("status")
        if new.IS_CUSTOM:  # a default for the status applies again when the object is read
            new = with_defaults(new)
    prepared = _update_template_generation(new.replace("metadata", meta), None)
    if isinstance(prepared, Job) and not prepared.spec.manual_selector:
        return cast(ObjectT, _generate_job_selector(prepared))
    return prepared


def _strip_metadata(meta: ObjectMeta, *names: str) -> ObjectMeta:
    """Return the metadata without the named fields and without empty ones. The server stores
    neither an empty map of labels nor an empty list.
    """
    dropped = [name for name, value in vars(meta).items() if not value or name in names]
    return meta.without(*dropped) if dropped else meta


def _generate_job_selector(job: Job) -> Job:
    """Return a Job that selects its Pods by its own UID, unless it has a manual selector."""
    template = job.spec.template
    labels = dict(template.metadata.labels)
    for key, value in generated_labels(job).items():
        labels.setdefault(key, value)
    template = template.evolve(metadata=template.metadata.evolve(labels=labels))
    match_labels = job.spec.selector.match_labels if job.spec.selector else {}
    selector = LabelSelector(
        match_labels={"batch.kubernetes.io/controller-uid": job.metadata.uid, **match_labels}
    )
    meta = job.metadata.evolve(labels=job.metadata.labels or labels)
    return job.evolve(metadata=meta, spec=job.spec.evolve(template=template, selector=selector))


def _update_template_generation[ObjectT: ApiObject](new: ObjectT, old: ApiObject | None) -> ObjectT:
    """Return a DaemonSet with the annotation that counts the versions of its template; return any
    other object unchanged.
    """
    if not isinstance(new, DaemonSet):
        return new
    generation = 1
    if isinstance(old, DaemonSet):
        generation = int(old.metadata.annotations.get(TEMPLATE_GENERATION, 1))
        if not has_same_document(new.spec.template, old.spec.template):
            generation += 1
    annotations = {**new.metadata.annotations, TEMPLATE_GENERATION: str(generation)}
    return new.evolve(metadata=new.metadata.evolve(annotations=annotations))


def set_initial_status[ObjectT: ApiObject](api_object: ObjectT) -> ObjectT:
    """Return a Pod with the initial status that follows from its spec: its phase and its QoS
    class.
    """
    return (
        api_object.replace("status", _build_initial_status(api_object.spec))
        if isinstance(api_object, Pod)
        else api_object
    )


@memoized
def _build_initial_status(spec: PodSpec) -> PodStatus:
    return PodStatus(phase="Pending", qos_class=qos_class(spec))


def bind_to_node(pod: Pod, node: str, *, now_ms: int) -> Pod:
    """Return a Pod that has been assigned to a node.

    Raises:
        ConflictError: the Pod already has a node, is being deleted, or has scheduling gates.
    """
    name = pod.name
    spec = pod.spec
    if pod.metadata.deletion_timestamp:
        raise ConflictError.of(
            Pod, name, f"pod {name} is being deleted, cannot be assigned to a host"
        )
    if spec.node_name:
        raise ConflictError.of(
            Pod, name, f'pod {name} is already assigned to node "{spec.node_name}"'
        )
    if spec.scheduling_gates:
        raise ConflictError.of(Pod, name, f"pod {name} has non-empty .spec.schedulingGates")
    return pod.evolve(
        spec=spec.evolve(node_name=node), status=mark_scheduled(pod.status, now_ms=now_ms)
    )


def mark_scheduled(status: PodStatus, *, now_ms: int) -> PodStatus:
    """Return the status of a Pod that has been assigned to a node."""
    condition = Condition(type="PodScheduled", status="True", last_transition_time=to_text(now_ms))
    other_conditions = (other for other in status.conditions if other.type != "PodScheduled")
    return status.evolve(conditions=(*other_conditions, condition))


# -- updates ---------------------------------------------------------------------------------------


def prepare_for_status_update[ObjectT: ApiObject](new: ObjectT, old: ObjectT) -> ObjectT:
    """Return the old object with the new status. A Deployment also gets the new annotations,
    because its controller writes the revision together with the status. A custom resource also gets
    the new list of field managers.
    """
    status = cast(Any, new).status
    updated = old.evolve(status={} if status is None else status)
    metadata_fields = ["annotations"] if isinstance(old, Deployment) else []
    if old.IS_CUSTOM:
        metadata_fields.append("managed_fields")
    if not metadata_fields:
        return updated
    return updated.evolve(metadata=_copy_fields(old.metadata, new.metadata, *metadata_fields))


def prepare_for_update[ObjectT: ApiObject](new: ObjectT, old: ObjectT) -> ObjectT:
    """Return the new object with the old status and the old values of the fields that only the
    server sets. Increase `generation` if the desired state has changed.
    """
    if isinstance(new, Pod):
        new = new.evolve(spec=_restore_admitted_fields(new.spec, cast(Pod, old).spec))
    else:
        new = with_defaults(new)
    if "status" in new.SUBRESOURCES:
        new = _copy_fields(new, old, "status")
    meta = _copy_fields(
        _strip_metadata(new.metadata), old.metadata, *SERVER_SET_FIELDS, "resource_version"
    )
    if new.HAS_GENERATION and not _has_same_desired_state(new, old):
        meta = meta.evolve(generation=old.metadata.generation + 1)
    return _update_template_generation(new.evolve(metadata=meta), old)


def _restore_admitted_fields(new: PodSpec, old: PodSpec) -> PodSpec:
    """Return the new spec of a Pod. If the client omits values that admission set at creation, add
    them again.
    """
    if new is old:
        return old
    new = with_defaults(Pod(spec=new)).spec
    restored = {
        name: getattr(old, name)
        for name in ("priority", "preemption_policy")
        if old.gives(name) and not new.gives(name)
    }
    return new.evolve(**restored, tolerations=add_default_tolerations(new.tolerations))


def _copy_fields[ValueT: Value](target: ValueT, source: ValueT, *names: str) -> ValueT:
    """Return a copy of `target` in which these fields are the same as in `source`: with the same
    value, or missing.
    """
    return target.without(*names).evolve(
        **{name: getattr(source, name) for name in names if source.gives(name)}
    )


def _has_same_desired_state(new: ApiObject, old: ApiObject) -> bool:
    """Return whether two objects are equal except for metadata and status. For a Deployment, the
    annotations must be equal as well.
    """
    if isinstance(new, Deployment) and new.metadata.annotations != old.metadata.annotations:
        return False
    new_fields = shallow(new)
    old_fields = shallow(old)
    names = (new_fields.keys() | old_fields.keys()) - {"apiVersion", "kind", "metadata", "status"}
    return all(has_same_document(new_fields.get(name), old_fields.get(name)) for name in names)
