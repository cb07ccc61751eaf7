"""A case for each controller of Kubernetes: the objects and the commands that give it work."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.kube.sim.custom.search.examples import Change


class Case(NamedTuple):
    """The work of one controller. In all texts, `NAME` is replaced with `web` or `blog`."""

    manifest: str
    """The objects that a person creates. The stories change and delete the first one."""
    watches: tuple[str, ...] = ("Pod",)
    """The other kinds whose notifications may be late."""
    changes: tuple[Change, ...] = ()
    stories: tuple[tuple[str, ...], ...] = ()
    """Further commands after the objects have been created."""
    delete: str = ""
    """The command that deletes the first object, if others have to be deleted with it."""
    needs_nodes: bool = False
    """Whether the controller needs real kubelets, or the system objects of a cluster."""
    rest_s: int = 30
    """How long a run continues after its last command."""


def _object_yaml(
    kind: str, body: str = "", *, version: str = "v1", meta: str = "name: NAME"
) -> str:
    return f"---\napiVersion: {version}\nkind: {kind}\nmetadata: {{{meta}}}\n{body}\n"


def _workload_yaml(kind: str, fields: str) -> str:
    spec = f"spec: {{{fields} selector: {{matchLabels: {{app: NAME}}}}, template: {TEMPLATE}}}"
    return _object_yaml(kind, spec, version="apps/v1")


def _pod_yaml(fields: str = "", *, name: str = "NAME") -> str:
    meta = f"name: {name}, labels: {{app: NAME}}"
    return _object_yaml("Pod", f"spec: {{{fields} {CONTAINERS}}}", meta=meta)


def _claim_yaml(fields: str = "") -> str:
    size = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}"
    return _object_yaml("PersistentVolumeClaim", f"spec: {{{fields} {size}}}")


def _change_field(path: str, value: Any) -> Change:
    return Change(tuple(path.split(".")), value)


CONTAINERS = "containers: [{name: web, image: 'web:1', resources: {requests: {cpu: 100m}}}]"
TEMPLATE = f"{{metadata: {{labels: {{app: NAME}}}}, spec: {{{CONTAINERS}}}}}"
TASK = f"template: {{spec: {{restartPolicy: Never, {CONTAINERS}}}}}"
SCALE = _change_field("spec.replicas", 3)
IMAGE = _change_field("spec.template.spec.containers", [{"name": "web", "image": "web:2"}])
PODS = _pod_yaml(name="NAME-0") + _pod_yaml(name="NAME-1")
DEPLOYMENT = _workload_yaml("Deployment", "replicas: 1,")
MOUNTING = _pod_yaml("volumes: [{name: data, persistentVolumeClaim: {claimName: NAME}}],")
DISK = _claim_yaml("storageClassName: disk,") + _object_yaml(
    "StorageClass",
    "provisioner: ebs.csi.aws.com\nallowVolumeExpansion: true",
    version="storage.k8s.io/v1",
    meta="name: disk",
)
SERVICE = Case(
    _object_yaml("Service", "spec: {selector: {app: NAME}, ports: [{port: 80}]}") + PODS,
    changes=(_change_field("spec.ports", [{"port": 81}]),),
    stories=(("delete pod NAME-0",), ("label pod NAME-0 app=other --overwrite",)),
)
WITH_POD = "delete pod/NAME pvc/NAME"
STORAGE = Case(
    _claim_yaml() + MOUNTING,
    ("Pod", "PersistentVolume"),
    stories=(("delete pvc NAME", "delete pod NAME"), ("delete pv --all", WITH_POD)),
    delete=WITH_POD,
)
ATTACHED = Case(
    DISK + MOUNTING,
    ("Pod", "PersistentVolume", "VolumeAttachment", "Node"),
    stories=(("delete pod NAME",), ("delete pod NAME", "apply NAME.yaml")),
    delete=WITH_POD,
    needs_nodes=True,
    rest_s=60,
)
IN_NAMESPACE = "name: data, namespace: NAME"
ON_NODE = _pod_yaml(
    "nodeName: node-1, tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists,"
    " effect: NoExecute, tolerationSeconds: 5}],"
)

CASES: Mapping[str, Case] = {
    "deployment-controller": Case(DEPLOYMENT, ("ReplicaSet", "Pod"), (SCALE, IMAGE)),
    "replicaset-controller": Case(_workload_yaml("ReplicaSet", "replicas: 1,"), changes=(SCALE,)),
    "replicationcontroller-controller": Case(
        _object_yaml("ReplicationController", f"spec: {{replicas: 1, template: {TEMPLATE}}}"),
        changes=(SCALE,),
    ),
    "statefulset-controller": Case(
        _workload_yaml("StatefulSet", "replicas: 1, serviceName: NAME,"), changes=(SCALE, IMAGE)
    ),
    "daemonset-controller": Case(
        _workload_yaml("DaemonSet", ""),
        ("Pod", "Node", "ControllerRevision"),
        (IMAGE,),
        (("taint node node-1 gpu=yes:NoExecute",), ("delete node node-1",)),
        rest_s=100,
    ),
    "job-controller": Case(
        _object_yaml(
            "Job", f"spec: {{completions: 2, parallelism: 1, {TASK}}}", version="batch/v1"
        ),
        changes=(_change_field("spec.parallelism", 2),),
    ),
    "cronjob-controller": Case(
        _object_yaml(
            "CronJob",
            "spec: {schedule: '* * * * *', suspend: false, concurrencyPolicy: Forbid,"
            f" successfulJobsHistoryLimit: 1, jobTemplate: {{spec: {{{TASK}}}}}}}",
            version="batch/v1",
        ),
        ("Job",),
        (_change_field("spec.suspend", value=True),),
        rest_s=140,
    ),
    "ttl-after-finished-controller": Case(
        _object_yaml("Job", f"spec: {{ttlSecondsAfterFinished: 5, {TASK}}}", version="batch/v1"),
        (),
        (_change_field("spec.ttlSecondsAfterFinished", 600),),
    ),
    "endpointslice-controller": SERVICE._replace(watches=("Pod", "EndpointSlice")),
    "endpoints-controller": SERVICE._replace(watches=("Pod", "Endpoints")),
    "garbage-collector-controller": Case(
        DEPLOYMENT,
        ("ReplicaSet", "Pod"),
        stories=tuple(
            (f"delete deployment NAME --cascade={policy}",) for policy in ("foreground", "orphan")
        ),
    ),
    "namespace-controller": Case(
        _object_yaml("Namespace")
        + _object_yaml("ConfigMap", meta=IN_NAMESPACE)
        + _object_yaml("Pod", f"spec: {{{CONTAINERS}}}", meta=IN_NAMESPACE)
    ),
    "resourcequota-controller": Case(
        _object_yaml("ResourceQuota", "spec: {hard: {pods: '5', configmaps: '5'}}") + PODS,
        changes=(_change_field("spec.hard.pods", "6"),),
        stories=(("create deployment a --image=a:1", "create configmap a", "delete deployment a"),),
    ),
    "disruption-controller": Case(
        _object_yaml(
            "PodDisruptionBudget",
            "spec: {minAvailable: 1, selector: {matchLabels: {app: NAME}}}",
            version="policy/v1",
        )
        + _workload_yaml("ReplicaSet", "replicas: 2,"),
        changes=(_change_field("spec.minAvailable", "100%"),),
        stories=(("drain node-1",), ("scale replicaset NAME --replicas=1",)),
    ),
    "horizontal-pod-autoscaler": Case(
        _object_yaml(
            "HorizontalPodAutoscaler",
            "spec: {minReplicas: 1, maxReplicas: 4,"
            " scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME},"
            " behavior: {scaleDown: {stabilizationWindowSeconds: 0}}}",
            version="autoscaling/v2",
        )
        + DEPLOYMENT,
        changes=(_change_field("spec.minReplicas", 2),),
        stories=(("scale deployment NAME --replicas=6",),),
        needs_nodes=True,
        rest_s=120,
    ),
    "persistentvolume-binder-controller": STORAGE,
    "persistentvolumeclaim-protection-controller": STORAGE,
    "persistentvolume-protection-controller": STORAGE,
    "persistentvolume-attach-detach-controller": ATTACHED,
    "external-attacher": ATTACHED,
    "external-resizer": ATTACHED._replace(
        changes=(_change_field("spec.resources.requests.storage", "2Gi"),), stories=()
    ),
    "node-lifecycle-controller": Case(
        ON_NODE,
        ("Node", "Lease"),
        stories=(("stop node-1",), ("cordon node-1",)),
        needs_nodes=True,
        rest_s=120,
    ),
    "taint-eviction-controller": Case(
        ON_NODE, ("Node",), stories=(("taint node node-1 gpu=yes:NoExecute",),), needs_nodes=True
    ),
    "pod-garbage-collector-controller": Case(
        ON_NODE,
        ("Node",),
        stories=(("stop node-1", "delete node node-1"),),
        needs_nodes=True,
        rest_s=150,
    ),
    "serviceaccount-controller": Case(
        _object_yaml("Namespace"), ("ServiceAccount",), needs_nodes=True
    ),
    "root-ca-certificate-publisher-controller": Case(
        _object_yaml("Namespace"), ("ConfigMap",), needs_nodes=True
    ),
}
"""The name of a controller → its case."""
