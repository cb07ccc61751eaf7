"""A task: one container that runs once, on one node. Its state only goes forward; a failed task is
replaced, never restarted.

A task has two states. Only the managers set the *desired* state: ready (prepare everything, but do
not start), running, or shutdown. The *observed* state comes from the node's reports. Orchestration
mostly compares the two.

Source: moby/swarmkit, design/task_model.md and api/types.proto (TaskState, whose numbers leave gaps
for new states).
Left out: the desired state "remove" for scaling down; here, such a task is shut down.
"""

from typing import NamedTuple

from k8sedu.swarm.mode.service import Spec

STATES = {
    "new": 0,
    "pending": 64,
    "assigned": 192,
    "accepted": 256,
    "preparing": 320,
    "ready": 384,
    "starting": 448,
    "running": 512,
    "complete": 576,
    "shutdown": 640,
    "failed": 704,
    "rejected": 768,
    "orphaned": 832,
}
"""The number of each state. A task whose state has a higher number than "running" never runs
again.
"""


class Task(NamedTuple):
    """A task as the managers store it: a copy of one version of the service's spec, a slot or node,
    and the two states.

    `slot` is the task's number in a replicated service, from 1. A global service has no slots; its
    tasks are identified by their nodes.

    >>> Task("t1", "web", 1, Spec("web:1"), slot=2).name
    'web.2'
    """

    task_id: str
    service: str
    version: int
    spec: Spec
    slot: int = 0
    node: str = ""
    state: str = "new"
    desired: str = "running"
    message: str = ""
    since_ms: int = 0
    """The time at which the task entered its current state."""

    @property
    def name(self) -> str:
        """The name in `docker service ps`: service and slot, or service and node."""
        return f"{self.service}.{self.slot or self.node}"

    @property
    def place(self) -> tuple[int, str]:
        """The slot or, for global services, the node. A replacement for the task gets the same slot
        or node.
        """
        return (self.slot, "") if self.slot else (0, self.node)

    @property
    def is_over(self) -> bool:
        """Whether the task has ended, for any reason."""
        return STATES[self.state] > STATES["running"]

    @property
    def is_wanted(self) -> bool:
        """Whether the task should run or get ready to run."""
        return STATES[self.desired] <= STATES["running"]

    @property
    def is_active(self) -> bool:
        """Whether the task counts as using resources on its node."""
        return STATES["assigned"] <= STATES[self.state] <= STATES["running"]
