"""An observer sees more of a running cluster than its trace stores.

It must not change the run. Beware of reads that do: `Decision.message` runs preemption, and
`Kubelet.serves` can write Events.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.kubelet.records import ContainerEvent


class Observer:
    """Ignores everything; a subclass overrides what it needs. Some arguments are `Any` here,
    because the modules of their types import this one.
    """

    def attach(self, cluster: Any) -> None:
        """Receive the `Cluster`, before any of its components exists."""

    def on_write(self, version: Version) -> None:
        """Receive each write of an object, including those that are not steps."""

    def on_change(self, request: ApiRequest, error: ApiError | None) -> None:
        """Receive each request of a kubectl command that changes objects, with its error."""

    def on_refusal(self, sent: Any, error: ApiError) -> None:
        """Receive an object or a document that validation or admission has refused to create."""

    def on_pod_event(self, uid: str, event: ContainerEvent) -> None:
        """Receive a kubelet's event, even if it is too frequent to be stored."""

    def on_lookup(self, pod: Pod, name: str, *, is_resolved: bool) -> None:
        """Receive a name that a container has looked up."""

    def on_step(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        """Receive each step of the trace, except for its end."""

    def on_request(self, service: str, decision: Any) -> None:
        """Receive the `routing.Decision` for a built-in client's request, before it is counted."""

    def on_connection(self, pod: Pod, target: str, *, is_open: bool) -> None:
        """A program in a Pod has tried to connect to HOST:PORT."""

    def on_call(self, service: str, decision: Any) -> None:
        """Receive the `routing.Decision` for a Pod's `curl` or `wget` to a Service's first port."""

    def on_decision(self, loop: Any, decision: Any) -> None:
        """Receive the `SchedulerLoop` and its `Decision`; if no node fits, after PostFilter."""

    def on_etcd(self, member: str, kind: str, detail: Mapping[str, Any]) -> None:
        """Receive an event of an etcd member, such as `become_leader` or `stop`."""
