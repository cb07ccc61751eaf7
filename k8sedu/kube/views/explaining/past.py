"""A cluster's run up to the moment of a question, indexed by object.

An object has the name that steps use, such as `Pod/default/web-0` or `Node/node-1`. A *life* is the
list of its writes since its creation, because a StatefulSet gives a new Pod the name of an old one.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from k8sedu.kube.views.cluster.decisions.recorded import find_decisions
from k8sedu.kube.views.cluster.decisions.validity import select_current
from k8sedu.kube.views.cluster.names import find_in_frame
from k8sedu.kube.views.cluster.picture.owners import read_owner
from k8sedu.kube.views.script_steps import read_script_step
from k8sedu.language import Words
from k8sedu.stage.explanation import Question
from k8sedu.trace import Frozen, Step

MANAGER = "kube-controller-manager"
SCHEDULER = "kube-scheduler"
DELETIONS = ("delete", "evict")


class Event(NamedTuple):
    """An event of Kubernetes, with the first step whose frame has it."""

    step: Step
    subject: str
    reason: str
    message: str


def strip_name(name: str) -> str:
    """Return an object's name without its kind and namespace."""
    return name.rpartition("/")[2]


def read_state(step: Step, name: str) -> Frozen:
    """Return an object after a step. The result is empty if the frame does not describe it."""
    kind, _, key = name.partition("/")
    if kind in {"ReplicationController", "CronJob"}:
        return read_owner(step.expect_frame(), name) or Frozen()
    return find_in_frame(step.frame, kind, key)


class Past:
    """What has happened until the moment of a question.

    Args:
        question: the run and the moment.
        find_obstacle: returns what stops an object at that moment. It is slow, so it is called only
            for a failure that no step and no event explains.
    """

    def __init__(self, question: Question, find_obstacle: Callable[[str], Words | None]) -> None:
        self.run = question.run
        self.script = question.script
        self.time_us = question.time_us
        self.now = question.step
        self.frame = self.now.expect_frame()
        self.decisions = find_decisions(self.run, self.time_us, self.now.index)
        self.current_decisions = select_current(self.decisions, self.frame)
        self.find_obstacle = find_obstacle
        self.steps = self.run.steps[: self.now.index + 1]
        self.writes: defaultdict[str, list[Step]] = defaultdict(list)
        for step in self.steps:
            # A custom controller's call names an object, too, but has no revision.
            if "revision" in step.detail:
                self.writes[step.detail.object].append(step)
        faults = (read_script_step(self.script, step) for step in self.list_steps("fault"))
        self.faults = [fault for fault in faults if not fault.futile_line]

    def list_steps(self, kind: str) -> list[Step]:
        """Return the steps of a kind so far."""
        return [step for step in self.steps if step.kind == kind]

    def read_before(self, step: Step, name: str) -> Frozen:
        """Return an object before a step."""
        return read_state(self.steps[max(step.index - 1, 0)], name)

    def list_life(self, name: str, until: Step | None = None) -> list[Step]:
        """Return the writes of the latest object with this name."""
        writes = [step for step in self.writes[name] if step.index <= (until or self.now).index]
        creations = (place for place, step in enumerate(writes) if step.kind == "create")
        return writes[max(creations, default=0) :]

    def find_deletion(self, name: str, until: Step | None = None) -> Step | None:
        """Return the step that has begun to delete an object."""
        return next((step for step in self.list_life(name, until) if step.kind in DELETIONS), None)

    def has_changed(self, write: Step, *fields: str) -> bool:
        """Return whether a write has changed one of these fields of its object."""
        before = self.read_before(write, write.detail.object)
        after = read_state(write, write.detail.object)
        return any(before.get(field) != after.get(field) for field in fields)

    def find_change(self, name: str, *fields: str, until: Step | None = None) -> Step | None:
        """Return the latest write that has changed one of these fields of an object."""
        life = reversed(self.list_life(name, until))
        return next((step for step in life if self.has_changed(step, *fields)), None)

    def find_tainting(self, node: str, taint: str, until: Step | None = None) -> Step | None:
        """Return the write that has added a taint which a node still has."""
        name = f"Node/{node}"
        life = reversed(self.list_life(name, until))
        return next(
            (step for step in life if taint not in self.read_before(step, name).get("taints", ())),
            None,
        )

    def list_faults(self, *targets: str, until: Step | None = None) -> list[Step]:
        """Return the faults and recoveries of some machines or processes."""
        steps = (fault.step for fault in self.faults if fault.step.actor in targets)
        return [step for step in steps if step.index <= (until or self.now).index]

    def list_outages(
        self, *targets: str, at: Step | None = None, kinds: Collection[str] = ("stop", "cut off")
    ) -> list[Step]:
        """Return the faults of these kinds and targets that no recovery has ended."""
        # Target and the kind that would end the fault → the fault's step.
        lasting: dict[tuple[str, str], Step] = {}
        for step, kind, *_ in self.faults:
            if step.actor in targets and step.index <= (at or self.now).index:
                lasting.pop((step.actor, kind.name), None)
                if kind.name in kinds and kind.undo is not None:
                    lasting[step.actor, kind.undo.name] = step
        return list(lasting.values())

    def list_node_outages(self, node: str, at: Step | None = None) -> list[Step]:
        """Return the faults that keep the kubelet of a node from reporting."""
        return self.list_outages(node, f"kubelet/{node}", at=at)

    def list_api_outages(self, at: Step | None = None) -> list[Step]:
        """Return the faults that keep all components from writing."""
        frame = (at or self.now).expect_frame()
        servers = [name for name in frame.components if name.startswith("kube-apiserver")]
        targets = [] if frame.etcd.leader else list(frame.etcd.members)
        if not any(frame.components[name].works for name in servers):
            targets += servers
        return self.list_outages(*targets, at=at)

    def list_events(
        self, name: str, *reasons: str, since: Step, until: Step | None = None
    ) -> list[Event]:
        """Return an object's events with these reasons."""
        subject = _name_subject(name)
        # Frames omit the namespace, so the event might be that of a namesake.
        if self._subject_counts[subject] > 1:
            return []
        indexes = range(since.index, (until or self.now).index + 1)
        return [
            event
            for event in self._events[subject]
            if event.reason in reasons and event.step.index in indexes
        ]

    @cached_property
    def _subject_counts(self) -> Counter[str]:
        return Counter(_name_subject(name) for name, writes in self.writes.items() if writes)

    @cached_property
    def _events(self) -> defaultdict[str, list[Event]]:
        events = defaultdict(list)
        for previous, step in pairwise(self.steps):
            old_rows = previous.expect_frame().events
            for row in step.expect_frame().events:
                if row not in old_rows:
                    subject, _, reason, message, _ = row
                    events[subject].append(Event(step, subject, reason, message))
        return events


def _name_subject(name: str) -> str:
    kind, _, _ = name.partition("/")
    return f"{kind}/{strip_name(name)}"
