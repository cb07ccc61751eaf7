"""What the container runtime reports about a Pod: sandboxes and containers, the newest first.

The kubelet does not store the state of containers itself. It queries the runtime, which keeps
terminated containers for a while, and derives from them how often each container was restarted and
how it terminated. That is why restarting a kubelet does no harm, and why removing containers by
hand confuses it.

Source: kubernetes, pkg/kubelet/container/runtime.go (PodStatus, Status) and
pkg/kubelet/kuberuntime/util/util.go (PodSandboxChanged).
Left out: image digests, users, mounts; containers in the state "unknown".
"""

from typing import Literal, NamedTuple

from k8sedu.kube.api.objects.pod import ResourceRequirements

type ExitCause = Literal["", "sigkill", "killed", "limit", "pod_limit", "node_memory"]
"""What has ended a process that did not exit by itself: the end of its grace period, a user, or the
kernel, because the container, its Pod or the node had no memory left.
"""


class Sandbox(NamedTuple):
    """A pause container, which holds the Pod's network, so that the Pod keeps its address while
    other containers start and terminate.
    """

    attempt: int = 0
    is_ready: bool = True


class ContainerRecord(NamedTuple):
    """One run of a container."""

    id: str
    name: str
    image: str = ""
    restart_count: int = 0
    sandbox: int = 0
    """The attempt number of the sandbox in which the container runs."""
    image_id: str = ""
    state: Literal["created", "running", "exited"] = "created"
    started_ms: int = 0
    finished_ms: int = 0
    exit_code: int = 0
    reason: str = ""
    """Why the run ended: Completed, Error or OOMKilled."""
    message: str = ""
    """The termination message of the container."""
    resources: ResourceRequirements = ResourceRequirements()
    """The requests and limits with which the container runs."""
    refused_port: int = 0
    """The port on which the container could not listen, because another one already did."""
    cause: ExitCause = ""


class Observed(NamedTuple):
    """Everything that the runtime reports about one Pod.

    >>> old, new = (
    ...     ContainerRecord("1", "app", state="exited"),
    ...     ContainerRecord("2", "app", state="running"),
    ... )
    >>> seen = Observed((Sandbox(),), (new, old))
    >>> seen.find("app").id, seen.find("db"), seen.needs_sandbox
    ('2', None, False)
    """

    sandboxes: tuple[Sandbox, ...] = ()
    containers: tuple[ContainerRecord, ...] = ()

    def find(self, name: str) -> ContainerRecord | None:
        """Return the latest run of a container."""
        return next((container for container in self.containers if container.name == name), None)

    def find_active(self, name: str) -> ContainerRecord | None:
        """Return the latest run of a container in the latest sandbox."""
        for container in self.containers:
            if container.name == name and container.sandbox == self.sandboxes[0].attempt:
                return container
        return None

    @property
    def running(self) -> tuple[ContainerRecord, ...]:
        """The running containers."""
        return tuple([container for container in self.containers if container.state == "running"])

    @property
    def needs_sandbox(self) -> bool:
        """Return whether the Pod needs a new sandbox before its containers can start."""
        return not self.sandboxes or not self.sandboxes[0].is_ready
