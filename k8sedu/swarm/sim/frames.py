"""The parts of a schedule's frames that are specific to swarm mode, frozen after each step.

    mode       "swarm"
    managers   name -> up, role, term
    leader     the manager that leads and works, or ""
    quorum     whether a majority of the managers is up
    nodes      name -> status, availability (as the managers believe)
    services   name -> version, image, replicas, mode, status, message, ports
    tasks      id -> name, service, version, slot, node, state, desired (as the managers believe;
               ended ones for a while)

Left out: the log of Raft; `k8sedu.raft` draws that.
"""

from typing import Any, Protocol

from k8sedu.raft.sim.replicas import Replicas
from k8sedu.swarm.mode.service import Service
from k8sedu.swarm.mode.store import Store
from k8sedu.swarm.mode.task import Task
from k8sedu.trace import Frozen, freeze
from k8sedu.workload.sim import Scribe


class FrameSource(Protocol):
    """The objects that a frame shows."""

    replicas: Replicas
    leader: str
    view: Store
    scribe: Scribe


class Frames:
    """A builder for frames. It shares unchanged objects with the previous frame."""

    def __init__(self, around: FrameSource) -> None:
        self.kept: dict[str, tuple[object, Frozen]] = {}
        """Key → an object and its frozen form."""
        self.mark(around)

    def mark(self, around: FrameSource) -> None:
        """Update the next frame to the current state."""
        if not around.scribe.recorder.frames:
            return
        members = around.replicas.members
        managers = {name: _describe_manager(member) for name, member in members.items()}
        view = around.view
        nodes = {
            name: Frozen(status=node.status, availability=node.availability)
            for name, node in view.nodes.items()
        }
        services = {
            name: self._freeze_cached("service " + name, service, _freeze_service)
            for name, service in view.services.items()
        }
        tasks = {
            task_id: self._freeze_cached(task_id, task, _freeze_task)
            for task_id, task in view.tasks.items()
        }
        around.scribe.more = Frozen(
            mode="swarm",
            managers=freeze(managers),
            leader=around.leader,
            quorum=around.replicas.has_quorum,
            nodes=Frozen(nodes),
            services=Frozen(services),
            tasks=Frozen(tasks),
        )

    def _freeze_cached(self, key: str, value: Any, freeze_value: Any) -> Frozen:
        entry = self.kept.get(key)
        if entry is None or entry[0] is not value:
            entry = self.kept[key] = (value, freeze_value(value))
        return entry[1]


def _describe_manager(member: Any) -> dict[str, Any]:
    if not hasattr(member, "node") or not member.is_up:
        return {"up": False, "role": "", "term": 0}
    return {"up": True, "role": member.node.role, "term": member.node.term}


def _freeze_service(service: Service) -> Frozen:
    ports = tuple((port.published, port.target, port.mode) for port in service.spec.ports)
    return Frozen(
        version=service.version,
        image=service.spec.image,
        replicas=service.replicas,
        mode=service.mode,
        status=service.status,
        message=service.message,
        ports=ports,
    )


def _freeze_task(task: Task) -> Frozen:
    return Frozen(
        name=task.name,
        service=task.service,
        version=task.version,
        slot=task.slot,
        node=task.node,
        state=task.state,
        desired=task.desired,
        message=task.message,
    )
