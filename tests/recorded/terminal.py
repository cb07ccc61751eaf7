"""A terminal for a small cluster, to repeat commands that were recorded with a real one: nodes, a
scheduler that assigns them in turn, and kubelets.
"""

import re
from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.api.times import to_ms, to_text
from k8sedu.kube.controllers.autoscaling.controller import HorizontalPodAutoscalerController
from k8sedu.kube.controllers.daemonsets.controller import DaemonSetController
from k8sedu.kube.controllers.daemonsets.pods import node_of
from k8sedu.kube.controllers.deployments.controller import DeploymentController
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController
from k8sedu.kube.controllers.disruption import DisruptionController
from k8sedu.kube.controllers.garbage import GarbageCollector
from k8sedu.kube.controllers.jobs.controller import JobController
from k8sedu.kube.controllers.jobs.cronjob import CronJobController
from k8sedu.kube.controllers.namespace import NamespaceController
from k8sedu.kube.controllers.nodes.taint_eviction import TaintEvictionController
from k8sedu.kube.controllers.resourcequota import ResourceQuotaController
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.controllers.runtime.metrics import NoMetrics
from k8sedu.kube.controllers.runtime.ownership import FINISHED
from k8sedu.kube.controllers.service_accounts import certificates, default_accounts
from k8sedu.kube.controllers.services.endpoints import EndpointsController
from k8sedu.kube.controllers.services.endpointslice import EndpointSliceController
from k8sedu.kube.controllers.statefulsets.controller import StatefulSetController
from k8sedu.kube.controllers.storage.persistent_volumes import PersistentVolumeController
from k8sedu.kube.controllers.storage.storage_protection import (
    ClaimProtectionController,
    VolumeProtectionController,
)
from k8sedu.kube.kubectl import Kubectl, Result
from recorded.cluster import Cluster

NODES = ("node-1", "node-2", "node-3")
BROKEN = re.compile(r"nosuch|doesnotexist|:broken|161")
"""Images that do not exist in any registry."""
TICK_MS = 100
STARTS_MS, WORKS_MS, ENDS_MS = 900, 800, 700
LONGEST_MS = 70_000
INFO = {
    "kubeletVersion": "v1.35.6",
    "osImage": "Debian GNU/Linux 12 (bookworm)",
    "kernelVersion": "6.12.0",
    "containerRuntimeVersion": "containerd://2.2.0",
}


class Terminal:
    """A user who types commands, and a cluster that runs in between."""

    def __init__(self) -> None:
        self.cluster = Cluster()
        server = self.cluster.server
        self.cluster.controllers = [
            DeploymentController(server, events=EventRecorder(server, "deployment-controller")),
            ReplicaSetController(server, events=EventRecorder(server, "replicaset-controller")),
            JobController(server, events=EventRecorder(server, "job-controller")),
            CronJobController(server, events=EventRecorder(server, "cronjob-controller")),
            TaintEvictionController(
                server, events=EventRecorder(server, "taint-eviction-controller")
            ),
            DaemonSetController(server, events=EventRecorder(server, "daemonset-controller")),
            default_accounts(server),
            certificates(server),
            DisruptionController(server),
            StatefulSetController(server, events=EventRecorder(server, "statefulset-controller")),
            PersistentVolumeController(
                server, events=EventRecorder(server, "persistentvolume-controller")
            ),
            ClaimProtectionController(server),
            VolumeProtectionController(server),
            EndpointsController(server),
            EndpointSliceController(server),
            ResourceQuotaController(server),
            GarbageCollector(server),
            NamespaceController(server),
            HorizontalPodAutoscalerController(
                server, NoMetrics(), events=EventRecorder(server, "horizontal-pod-autoscaler")
            ),
        ]
        self.kubectl = Kubectl(server)
        self.files = self.kubectl.files
        self.bound = 0
        for place, name in enumerate(NODES):
            server.create(_node(name, place), now_ms=0)
            lease = {
                "apiVersion": "coordination.k8s.io/v1",
                "kind": "Lease",
                "metadata": {"name": name},
                "spec": {"holderIdentity": name},
            }
            server.create(lease, namespace="kube-node-lease", now_ms=0)
        self.wait(1_000)

    def type(self, line: str, *, most_ms: int = LONGEST_MS) -> Result:
        """Run a command to its end, and return all its output."""
        result = self.kubectl.run(line, now_ms=self.cluster.now_ms)
        lines, problems, until_ms = [*result.lines], [result.problem], self.cluster.now_ms + most_ms
        while result.waits and self.cluster.now_ms < until_ms:
            self.wait(TICK_MS)
            result = self.kubectl.go_on(result, now_ms=self.cluster.now_ms)
            lines += result.lines
            problems.append(result.problem)
        self.wait(TICK_MS)
        return result._replace(lines=tuple(lines), problem="\n".join(filter(None, problems)))

    def wait(self, wait_ms: int) -> None:
        """Run the cluster for some time."""
        until_ms = self.cluster.now_ms + wait_ms
        while self.cluster.now_ms < until_ms:
            self.cluster.settle(0)
            for pod in self.cluster.server.list(Pod).items:
                self._kubelet(pod)
            self.cluster.settle(0)
            self.cluster.now_ms += TICK_MS

    def _kubelet(self, pod: Pod) -> None:
        """Assign a Pod to a node, start it, and stop it."""
        now_ms, server = self.cluster.now_ms, self.cluster.server
        if pod.metadata.deletion_timestamp:
            asked_ms = to_ms(pod.metadata.deletion_timestamp) - 1000 * (
                pod.metadata.deletion_grace_period_seconds or 0
            )
            if now_ms >= asked_ms + ENDS_MS:
                server.delete(
                    Pod, pod.name, namespace=pod.namespace, grace_period_s=0, now_ms=now_ms
                )
        elif pod.status.phase in FINISHED:
            return
        elif not pod.spec.node_name:
            free = [
                node.name
                for node in server.list(Node).items
                if not node.spec.unschedulable and not node.spec.taints
            ]
            if free:
                self.bound += 1
                node = node_of(pod) or free[self.bound % len(free)]
                server.bind(pod.name, node, namespace=pod.namespace, now_ms=now_ms)
        elif status := _end(pod, now_ms) or _status(pod, now_ms, self.bound):
            server.patch(
                Pod,
                pod.name,
                {"status": status},
                namespace=pod.namespace,
                type="merge",
                subresource="status",
            )


def _node(name: str, place: int) -> dict[str, Any]:
    amounts = {"cpu": "4", "memory": "8Gi", "pods": "110"}
    labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
    status = {
        "capacity": amounts,
        "allocatable": amounts,
        "conditions": [{"type": "Ready", "status": "True"}],
        "nodeInfo": INFO,
        "addresses": [
            {"type": "InternalIP", "address": f"10.0.0.{place + 1}"},
            {"type": "Hostname", "address": name},
        ],
    }
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "status": status,
    }


def _status(pod: Pod, now_ms: int, number: int) -> dict[str, Any]:
    """Return the status that the kubelet reports for a Pod now, or nothing if it has not
    changed.
    """
    since_ms = to_ms(pod.status.start_time) if pod.status.start_time else now_ms
    is_up = now_ms - since_ms >= STARTS_MS
    word = "ErrImagePull" if now_ms - since_ms < 1_000 else "ImagePullBackOff"
    waits = {each.image: word for each in pod.spec.containers if BROKEN.search(each.image)}
    told = [
        _container(each.name, waits.get(each.image, "" if is_up else "ContainerCreating"), since_ms)
        for each in pod.spec.containers
    ]
    if [each.document() for each in pod.status.container_statuses] == told:
        return {}
    ready = "True" if is_up and not waits else "False"
    ip = pod.status.pod_ip or f"10.244.0.{number % 250 + 1}"
    return {
        "phase": "Running" if is_up and not waits else "Pending",
        "startTime": to_text(since_ms),
        "podIP": ip,
        "podIPs": [{"ip": ip}],
        "conditions": [
            {"type": each, "status": ready, "lastTransitionTime": to_text(now_ms)}
            for each in ("Ready", "ContainersReady")
        ],
        "containerStatuses": told,
    }


def _end(pod: Pod, now_ms: int) -> dict[str, Any]:
    """Return the kubelet's report when the command of a finite Pod has ended, once; otherwise
    nothing.
    """
    command = " ".join(pod.spec.containers[0].command + pod.spec.containers[0].args)
    started = (
        pod.status.container_statuses[0].state.running if pod.status.container_statuses else None
    )
    if (
        pod.spec.restart_policy == "Always"
        or started is None
        or now_ms - to_ms(started.started_at or "") < STARTS_MS + WORKS_MS
    ):
        return {}
    code = int((re.findall(r"exit (\d+)", command) or ["0"])[-1])
    ended = {
        "terminated": {
            "exitCode": code,
            "reason": "Error" if code else "Completed",
            "finishedAt": to_text(now_ms),
        }
    }
    told = [
        {"name": each.name, "ready": False, "restartCount": 0, "state": ended}
        for each in pod.spec.containers
    ]
    conditions = [
        {"type": each, "status": "False", "lastTransitionTime": to_text(now_ms)}
        for each in ("Ready", "ContainersReady")
    ]
    return {
        "phase": "Failed" if code else "Succeeded",
        "conditions": conditions,
        "containerStatuses": told,
    }


def _container(name: str, waits: str, since_ms: int) -> dict[str, Any]:
    state = (
        {"waiting": {"reason": waits}} if waits else {"running": {"startedAt": to_text(since_ms)}}
    )
    return {"name": name, "ready": not waits, "restartCount": 0, "state": state}


def is_plain(line: str) -> bool:
    """Return whether a line is one kubectl command, which needs no shell."""
    return line.startswith("kubectl ") and not re.search(r"[|>]|&&|; echo|KUBE_EDITOR", line)


def steps(
    terminal: Terminal, recorded: Iterator[dict[str, Any]]
) -> Iterator[tuple[dict[str, Any], Result | None]]:
    """Run the recorded steps one after the other; yield None for those that need a shell or a
    different program.
    """
    variables: dict[str, str] = {}
    for step in recorded:
        terminal.files |= step.get("files", {})
        line = re.sub(r"\$(\w+)", lambda found: variables.get(found[1], found[0]), step["run"])
        if line.startswith("sleep "):
            terminal.wait(int(float(line.split()[1]) * 1000))
            yield step, None
        elif inner := re.fullmatch(r"(\w+)=\$\((kubectl .*)\)", line):
            variables[inner[1]] = " ".join(terminal.type(inner[2]).lines)
            yield step, None
        elif limited := re.fullmatch(r"timeout (\d+) (kubectl .*)", line):
            terminal.type(limited[2], most_ms=1000 * int(limited[1]))
            yield step, None
        elif saved := re.fullmatch(r"(kubectl .*) > (\S+)", line):
            terminal.files[saved[2]] = "\n".join(terminal.type(saved[1]).lines)
            yield step, None
        elif piped := re.fullmatch(r"(kubectl [^|]*) \| (kubectl apply -f -)", line):
            terminal.files["-"] = "\n".join(terminal.type(piped[1]).lines)
            terminal.type(piped[2])
            del terminal.files["-"]
            yield step, None
        elif is_plain(line):
            yield step, terminal.type(line)
        else:
            yield step, None
