"""The identity of a StatefulSet's Pods: an ordinal, from which each Pod's name, address and disks
are derived.

The Pods of a ReplicaSet are interchangeable and have random names. Those of a StatefulSet are
numbered. `db-1` is always called `db-1`, can always be reached at `db-1.db.default.svc`, and always
uses the claim `data-db-1`. If the Pod is replaced, the new Pod has the same name, address and
claim. No object stores these names; all of them are derived from the ordinal.

Source: kubernetes 1.35, pkg/controller/statefulset/stateful_set_utils.go.
"""

import re
from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.pod import Pod, PodTemplateSpec
from k8sedu.kube.api.objects.storage import PersistentVolumeClaim
from k8sedu.kube.api.objects.workloads import StatefulSet
from k8sedu.kube.controllers.deployments.replicaset import build_pod_from_template
from k8sedu.kube.controllers.runtime.controller_revisions import POD_REVISION

POD_NAME = "statefulset.kubernetes.io/pod-name"
POD_INDEX = "apps.kubernetes.io/pod-index"
MAX_NEW_PODS_PER_SYNC = 200
"""Maximum number of missing Pods that one sync considers."""
NUMBERED = re.compile(r"(.*)-([0-9]+)")


def parent_and_ordinal(name: str) -> tuple[str, int]:
    """Split a Pod's name into the StatefulSet's name and the ordinal, which is -1 if there is none.

    >>> parent_and_ordinal("db-12"), parent_and_ordinal("web")
    (('db', 12), ('', -1))
    """
    match = NUMBERED.fullmatch(name)
    return (match[1], int(match[2])) if match else ("", -1)


def ordinal_of(pod: Pod) -> int:
    """Return a Pod's ordinal."""
    return parent_and_ordinal(pod.name)[1]


def size_of(stateful_set: StatefulSet) -> int:
    """Return the desired number of Pods."""
    return stateful_set.spec.replicas


def ordinals_of(stateful_set: StatefulSet) -> range:
    """Return the desired ordinals.

    >>> ordinals_of(StatefulSet.of({"spec": {"replicas": 2, "ordinals": {"start": 3}}}))
    range(3, 5)
    """
    start = stateful_set.spec.ordinals.start if stateful_set.spec.ordinals is not None else 0
    return range(start, start + size_of(stateful_set))


def next_ordinals(stateful_set: StatefulSet, there: int) -> range:
    """Return the desired ordinals that one sync considers: those of the existing Pods, and enough
    for many new ones. So a set with a million replicas takes no more time than a small one.

    >>> next_ordinals(StatefulSet.of({"spec": {"replicas": 1_000_000}}), there=3)
    range(0, 203)
    """
    desired = ordinals_of(stateful_set)
    return desired[: there + MAX_NEW_PODS_PER_SYNC]


def claim_name(template: str, stateful_set: StatefulSet, ordinal: int) -> str:
    """Return the name of a Pod's PersistentVolumeClaim.

    >>> claim_name("www", StatefulSet.of({"metadata": {"name": "web"}}), 0)
    'www-web-0'
    """
    return f"{template}-{stateful_set.name}-{ordinal}"


def dns_name(found: StatefulSet, ordinal: int, domain: str = "cluster.local") -> str:
    """Return the stable DNS name of a Pod, which the headless Service of the StatefulSet provides.

    >>> dns_name(
    ...     StatefulSet.of(
    ...         {"metadata": {"name": "web", "namespace": "foo"}, "spec": {"serviceName": "nginx"}}
    ...     ),
    ...     1,
    ... )
    'web-1.nginx.foo.svc.cluster.local'
    """
    namespace = found.namespace or "default"
    return f"{found.name}-{ordinal}.{found.spec.service_name}.{namespace}.svc.{domain}"


def claims_of(stateful_set: StatefulSet, ordinal: int) -> Iterator[PersistentVolumeClaim]:
    """Yield the PersistentVolumeClaims for the Pod with this ordinal, one for each claim
    template.
    """
    selector = (
        stateful_set.spec.selector.match_labels if stateful_set.spec.selector is not None else {}
    )
    for template in stateful_set.spec.volume_claim_templates:
        labels = {**template.labels, **selector}
        name = claim_name(template.name, stateful_set, ordinal)
        metadata = template.metadata.evolve(
            name=name, namespace=stateful_set.namespace, labels=labels
        )
        yield template.evolve(metadata=metadata)


def volumes_of(stateful_set: StatefulSet, ordinal: int, template: PodTemplateSpec) -> list[Any]:
    """Return a Pod's volumes: first one for each claim, then the other volumes of the Pod
    template.
    """
    names = [template.name for template in stateful_set.spec.volume_claim_templates]
    claimed = [
        {
            "name": name,
            "persistentVolumeClaim": {"claimName": claim_name(name, stateful_set, ordinal)},
        }
        for name in names
    ]
    return [
        *claimed,
        *(plain(volume) for volume in template.spec.volumes if volume.name not in names),
    ]


def build_stateful_pod(
    stateful_set: StatefulSet, ordinal: int, template: PodTemplateSpec, revision: str
) -> dict[str, Any]:
    """Return the Pod with this ordinal, created from one of the StatefulSet's templates."""
    pod = build_pod_from_template(
        stateful_set.evolve(spec=stateful_set.spec.evolve(template=template))
    )
    name = f"{stateful_set.name}-{ordinal}"
    pod["metadata"]["name"] = name
    pod["metadata"]["labels"] |= {POD_NAME: name, POD_INDEX: str(ordinal), POD_REVISION: revision}
    pod["spec"] |= {"hostname": name, "subdomain": stateful_set.spec.service_name}
    if volumes := volumes_of(stateful_set, ordinal, template):
        pod["spec"]["volumes"] = volumes
    return pod


def has_identity(stateful_set: StatefulSet, pod: Pod) -> bool:
    """Return whether a Pod has the labels and claims that belong to its ordinal. A Pod that you
    created by hand may not.
    """
    ordinal = ordinal_of(pod)
    claims = {volume.name: volume.persistent_volume_claim for volume in pod.spec.volumes}
    if pod.labels.get(POD_NAME) != pod.name:
        return False
    for template in stateful_set.spec.volume_claim_templates:
        claim = claims.get(template.name)
        if claim is None or claim.claim_name != claim_name(template.name, stateful_set, ordinal):
            return False
    return True


def restore_pod_identity(stateful_set: StatefulSet, pod: Pod) -> Pod:
    """Return the Pod with the labels and claims that belong to its ordinal."""
    ordinal = ordinal_of(pod)
    labels = {**pod.labels, POD_NAME: pod.name, POD_INDEX: str(ordinal)}
    volumes = volumes_of(stateful_set, ordinal, PodTemplateSpec(spec=pod.spec))
    document = {**pod.document(), "metadata": pod.metadata.evolve(labels=labels).document()}
    spec = pod.spec.document()
    if volumes:
        spec = {**spec, "volumes": volumes}
    return Pod.of({**document, "spec": spec})
