"""The list of all controllers in the controller manager.

Each controller is a class in this folder, and has an entry here. The entry contains its name in
Kubernetes, the class, the kinds without which it has no work, and its name in captions if that
cannot be derived from the Kubernetes name. The class is imported when the controller starts.

Source: kubernetes 1.35, cmd/kube-controller-manager/names/controller_names.go and
app/controller_descriptor.go. In a real cluster, `external-attacher` and `external-resizer` are
separate programs that are installed with a storage driver.
"""

import importlib
from collections.abc import Callable
from inspect import signature
from typing import Any, NamedTuple, Protocol

from k8sedu.kube.api.kinds import KINDS
from k8sedu.kube.api.objects import (
    CronJob,
    DaemonSet,
    HorizontalPodAutoscaler,
    Job,
    PersistentVolume,
    PersistentVolumeClaim,
    PodDisruptionBudget,
    ReplicationController,
    ResourceQuota,
    Service,
    StatefulSet,
    VolumeAttachment,
)
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.language import Words


class Controller(Protocol):
    """A controller: any object with a loop."""

    @property
    def loop(self) -> Loop:
        """The reconciliation loop, which has the queue."""
        ...


class Descriptor(NamedTuple):
    """The information with which the controller manager starts a controller."""

    place: str
    """The module below `kube.controllers`, and the class or function in it that creates the
    controller.
    """
    waits_for: tuple[type[ApiObject], ...] = ()
    """The controller starts when the first object of one of these kinds exists, or at once if none
    are listed. Without such objects it has no work, and receiving every change of a Pod would only
    cost time.
    """
    words: Words | None = None
    """The controller's name in captions; by default, derived from its Kubernetes name."""
    reports_as: str = ""
    """The controller's name in events, if that is different."""

    def make(self, server: ApiServer, events: EventRecorder, **options: Any) -> Controller:
        """Create the controller. Pass the event recorder if the controller records events."""
        module, _, name = self.place.rpartition(".")
        make: Callable[..., Controller] = getattr(
            importlib.import_module(f"k8sedu.kube.controllers.{module}"), name
        )
        if "events" in signature(make).parameters:
            recorder = EventRecorder(server, self.reports_as) if self.reports_as else events
            return make(server, events=recorder, **options)
        return make(server, **options)


CONTROLLERS = {
    "deployment-controller": Descriptor("deployments.controller.DeploymentController"),
    "replicaset-controller": Descriptor("deployments.replicaset.ReplicaSetController"),
    "replicationcontroller-controller": Descriptor(
        "deployments.replicaset.replication_controllers",
        (ReplicationController,),
        reports_as="replication-controller",
    ),
    "statefulset-controller": Descriptor(
        "statefulsets.controller.StatefulSetController", (StatefulSet,)
    ),
    "daemonset-controller": Descriptor("daemonsets.controller.DaemonSetController", (DaemonSet,)),
    "resourcequota-controller": Descriptor(
        "resourcequota.ResourceQuotaController", (ResourceQuota,)
    ),
    "job-controller": Descriptor("jobs.controller.JobController", (Job,)),
    "cronjob-controller": Descriptor("jobs.cronjob.CronJobController", (CronJob,)),
    "ttl-after-finished-controller": Descriptor(
        "jobs.ttl_after_finished.TtlAfterFinishedController",
        (Job,),
        Words("TTL-after-finished controller", "TTL-after-finished 控制器"),
    ),
    "persistentvolume-binder-controller": Descriptor(
        "storage.persistent_volumes.PersistentVolumeController",
        (PersistentVolumeClaim, PersistentVolume),
        Words("volume controller", "卷控制器"),
        reports_as="persistentvolume-controller",
    ),
    "persistentvolume-attach-detach-controller": Descriptor(
        "storage.attach_detach.AttachDetachController",
        (PersistentVolumeClaim,),
        Words("attach/detach controller", "挂接/卸下控制器"),
        reports_as="attachdetach-controller",
    ),
    "external-attacher": Descriptor(
        "storage.attacher.Attacher", (VolumeAttachment,), Words("storage driver", "存储驱动")
    ),
    "external-resizer": Descriptor(
        "storage.volume_expansion.VolumeExpansionController",
        (PersistentVolumeClaim,),
        Words("storage driver", "存储驱动"),
    ),
    "persistentvolumeclaim-protection-controller": Descriptor(
        "storage.storage_protection.ClaimProtectionController", (PersistentVolumeClaim,)
    ),
    "persistentvolume-protection-controller": Descriptor(
        "storage.storage_protection.VolumeProtectionController", (PersistentVolume,)
    ),
    "disruption-controller": Descriptor(
        "disruption.DisruptionController", (PodDisruptionBudget,), reports_as="controllermanager"
    ),
    "node-lifecycle-controller": Descriptor(
        "nodes.node_lifecycle.NodeLifecycleController",
        words=Words("node lifecycle controller", "节点生命周期控制器"),
        reports_as="node-controller",
    ),
    "taint-eviction-controller": Descriptor(
        "nodes.taint_eviction.TaintEvictionController",
        words=Words("taint eviction controller", "污点驱逐控制器"),
    ),
    "pod-garbage-collector-controller": Descriptor(
        "pod_gc.PodGarbageCollector", words=Words("Pod garbage collector", "Pod 垃圾回收器")
    ),
    "garbage-collector-controller": Descriptor(
        "garbage.GarbageCollector", words=Words("garbage collector", "垃圾回收器")
    ),
    "namespace-controller": Descriptor("namespace.NamespaceController"),
    "endpointslice-controller": Descriptor(
        "services.endpointslice.EndpointSliceController", (Service,)
    ),
    "endpoints-controller": Descriptor("services.endpoints.EndpointsController", (Service,)),
    "horizontal-pod-autoscaler": Descriptor(
        "autoscaling.controller.HorizontalPodAutoscalerController",
        (HorizontalPodAutoscaler,),
        Words("horizontal Pod autoscaler", "Pod 水平自动扩缩器"),
    ),
    "serviceaccount-controller": Descriptor("service_accounts.default_accounts"),
    "root-ca-certificate-publisher-controller": Descriptor("service_accounts.certificates"),
}
"""Name → controller, in the order in which they start."""

DEFAULT_OBJECT_CONTROLLERS = (
    "serviceaccount-controller",
    "root-ca-certificate-publisher-controller",
)
"""Controllers that create the default objects of every namespace; see `Settings.system_objects`.
"""

_KINDS = {kind.lower(): kind for _, kind in KINDS}


def controller_display_name(name: str) -> Words:
    """Return the name of a controller for captions.

    >>> (
    ...     controller_display_name("replicaset-controller").en,
    ...     controller_display_name("garbage-collector-controller").en,
    ... )
    ('ReplicaSet controller', 'garbage collector')
    >>> controller_display_name("my-own-controller").en
    'my own controller'
    """
    descriptor = CONTROLLERS.get(name)
    if descriptor is not None and descriptor.words is not None:
        return descriptor.words
    stem = name.removesuffix("-controller")
    kind = _KINDS.get(stem)
    return Words(f"{kind or stem.replace('-', ' ')} controller", f"{kind or stem} 控制器")
