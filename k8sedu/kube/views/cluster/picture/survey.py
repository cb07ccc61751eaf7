"""What a whole film needs room for, so that its picture keeps its size and its columns.

A *need* is a tuple such as `("crowd", workload, node)`, with the highest value that it reaches. The
survey logs the step at which each need grows. A lab keeps the log up to its fork, and reads only
the new steps. Each step costs only as much as it changes.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import cached_property
from operator import itemgetter
from typing import Any

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.views.cluster.accounts import describe_assumed_accounts
from k8sedu.kube.views.cluster.colors import Colors, Version
from k8sedu.kube.views.cluster.decisions.recorded import describe_decision, read_decisions
from k8sedu.kube.views.cluster.names import object_of
from k8sedu.kube.views.cluster.picture.owners import (
    AUTOSCALER,
    NOTHING,
    OWNER_GROUPS,
    find_pod_owner,
    find_workload,
    is_left_out,
    is_silent,
    kind_of_owner,
    list_claims,
    list_owners,
    read_owner,
)
from k8sedu.kube.views.cluster.picture.problems import (
    Problem,
    describe_refusal,
    find_budget_problem,
    find_pod_problem,
)
from k8sedu.kube.views.looks import node_state
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen, Step, Trace

type Need = tuple[Any, ...]
type LogEntry = tuple[int, Need, int]
"""The index of a step, a need, and its new value."""
SYSTEM_TAINTS = "node.kubernetes.io/"
LOST_NODE_WIDTH = 560
"""The room for the problem of a Pod on a node that has stopped reporting."""


class Survey:
    """The needs of a film."""

    def __init__(self, log: tuple[LogEntry, ...]) -> None:
        """Index a log."""
        self.log = log
        self.needs = {need: value for _, need, value in log}
        self.first_steps = {need: index for index, need, _ in reversed(log)}
        self._by_topic: dict[str, list[Need]] = {}
        for need in self.needs:
            self._by_topic.setdefault(need[0], []).append(need[1:])

    @classmethod
    def of(cls, trace: Trace, first: int, last: int, before: Survey | None = None) -> Survey:
        """Survey the steps from `first` to `last`. `before` has the earlier ones, if they count."""
        log = before.log[: bisect_left(before.log, first, key=itemgetter(0))] if before else ()
        surveyor = _Surveyor(log)
        previous = NOTHING
        if before is not None and first:
            previous = trace[first - 1].expect_frame()
            surveyor.read_step(trace[first - 1], NOTHING)
        for step in trace.steps[first : last + 1]:
            surveyor.read_step(step, previous)
            previous = step.expect_frame()
        return cls(tuple(surveyor.log))

    def measure(self, *need: object) -> int:
        """Return the highest value of a need, or 0 if it never arises."""
        return self.needs.get(need, 0)

    def list_needs(self, topic: str) -> list[Need]:
        """Return the needs of one topic without that topic, in the order in which they arise."""
        return self._by_topic.get(topic, [])

    def list_names(self, topic: str) -> list[str]:
        """Return the first field of each need of a topic, such as the names of the nodes."""
        return [need[0] for need in self.list_needs(topic)]

    @cached_property
    def colors(self) -> Colors:
        """The colors of the versions."""
        return Colors(Version(*need) for need in self.list_needs("version"))

    @cached_property
    def workload_by_owner(self) -> dict[str, str]:
        """The last workload of each owner, for Pods that outlive their owner."""
        return dict(self.list_needs("member"))

    @cached_property
    def owner_by_pod(self) -> dict[str, str]:
        """The last owner of each Pod, for containers that outlive their Pod."""
        return {key: owner for key, _, owner in self.list_needs("pod")}

    @cached_property
    def creations(self) -> dict[tuple[str, int], int]:
        """A Pod's key and time of creation → the first step that has this Pod."""
        needs = reversed(self.list_needs("pod"))
        return {(need[0], need[1]): self.first_steps["pod", *need] for need in needs}


class _Surveyor:
    def __init__(self, log: tuple[LogEntry, ...]) -> None:
        self.log = list(log)
        self._needs = {need: value for _, need, value in log}
        self._index = 0
        self._workloads: dict[str, str] = {
            need[1]: need[2] for need in self._needs if need[0] == "member"
        }
        self._crowds: Counter[tuple[str, str, str]] = Counter()
        self._pod_counts: Counter[str] = Counter()

    def read_step(self, step: Step, previous: Frozen) -> None:
        frame = step.expect_frame()
        self._index = step.index
        kind, key = object_of(step)
        # Frames share their unchanged parts, so identity is a cheap test for a change.
        owners_changed = any(frame.get(name) is not previous.get(name) for name in OWNER_GROUPS)
        if owners_changed or frame.get("scaled") != previous.get("scaled"):
            self._read_owners(frame)
        old_pods = previous.get("pods", NOTHING)
        written = key if kind == "Pod" and previous else ""
        for pod_key in list_changed_keys(old_pods, frame.pods, written):
            self._read_pod(pod_key, old_pods.get(pod_key), frame.pods.get(pod_key), frame)
        # A Pod's step changes only the slots of its node.
        if frame.nodes is not previous.get("nodes") and not written:
            self._read_nodes(frame)
        if read_decisions(frame) is not read_decisions(previous):
            self._read_decisions(frame, read_decisions(previous))
        if "budgets" in frame and any(
            frame[group] is not previous.get(group) for group in ("budgets", "nodes")
        ):
            self._read_budgets(frame)
        if frame.services and not written:
            self._read_services(frame, previous)
        if not written:
            self._read_control_plane(frame)
        if step.kind in ("traffic", REPORT):
            self._raise("load", step.detail.service)
        if step.actor == "kubectl" and step.time_us and kind:
            self._note_user_change(kind, key, frame)

    def _raise(self, *need: object, to: int = 1) -> None:
        if to > self._needs.get(need, 0):
            self._needs[need] = to
            self.log.append((self._index, need, to))

    def _read_owners(self, frame: Frozen) -> None:
        rows: Counter[str] = Counter()
        busy_rows: Counter[str] = Counter()
        for name, state in list_owners(frame):
            workload = self._add_owner(name, state)
            if workload != name:
                rows[workload] += 1
                busy_rows[workload] += bool(self._pod_counts[name] or not is_idle(state))
            if state.get("node_rule"):
                self._raise("node rule", workload)
            for label in state.get("node_labels", ()):
                self._raise("node label", label, workload)
            self._raise("selector", to=len(state.get("selector", ())))
            if state.get("claims"):
                self._raise("claims", workload)
            if workload == name and kind_of_owner(name) in {"ReplicaSet", "ReplicationController"}:
                self._raise("labels")
        for workload, count in rows.items():
            self._raise("rows", workload, to=count)
            self._raise("busy rows", workload, to=busy_rows[workload])
        for _, target in frame.get("scaled", ()):
            self._raise("workload", target)
            self._raise("scaled", target)

    def _add_owner(self, name: str, state: Frozen) -> str:
        workload = find_workload(name, state)
        self._workloads[name] = workload
        self._raise("workload", workload)
        self._raise("member", name, workload)
        if state.get("images") and kind_of_owner(name) != "Deployment":
            self._raise("version", workload, name, state.images[0])
        return workload

    def _read_pod(self, key: str, old: Frozen | None, new: Frozen | None, frame: Frozen) -> None:
        if old is not None:
            self._count_pod(old, -1)
        if new is None:
            return
        workload = self._count_pod(new, 1)
        owner = find_pod_owner(new)
        self._raise("workload", workload)
        self._raise("pod", key, new["created_us"], owner)
        if new["images"]:
            self._raise("version", workload, owner, new["images"][0])
        for claim in list_claims(new):
            self._raise("claims", workload)
            self._raise("claim", claim, workload)
        if new.get("restarts"):
            self._raise("mishaps", workload)
        is_relabeled = old is not None and old.get("labels") != new.get("labels")
        if is_relabeled or (old is not None and old["owner"] != new["owner"]):
            self._raise("labels")
        self._note_problem(workload, find_pod_problem(key, new, frame.nodes.get(new["node"])))
        self._note_problem(workload, find_budget_problem(frame, key))
        self._note_unselected_pod(key, frame)
        if assumption := describe_assumed_accounts(frame, [new]):
            self._raise("problem", workload, to=round(widest(assumption)))

    def _count_pod(self, pod: Frozen, change: int) -> str:
        owner = find_pod_owner(pod)
        workload = self._workloads.get(owner, owner)
        self._pod_counts[owner] += change
        for topic, name in (("crowd", workload), ("row crowd", owner)):
            self._crowds[topic, name, pod["node"]] += change
            self._raise(topic, workload, pod["node"], to=self._crowds[topic, name, pod["node"]])
        return workload

    def _note_problem(self, workload: str, problem: Problem | None) -> None:
        if problem is not None:
            self._raise("problem", workload, to=round(widest(problem.text)))
            self._raise("attention", workload, to=2)

    def _read_nodes(self, frame: Frozen) -> None:
        for name, node in frame.nodes.items():
            self._raise("node", name)
            has_own_taint = any(not taint.startswith(SYSTEM_TAINTS) for taint in node.taints)
            if has_own_taint:
                self._raise("taints")
            if has_own_taint or is_silent(node) or node.unschedulable or node.get("pressure"):
                self._raise("notable node", name)
            if node.ready != "True" and node_state(node) in {"off, NotReady", "cut off"}:
                self._raise("NotReady")
            if node.has_power and not (node.kubelet and node.proxy):
                self._raise("control plane")
            if is_silent(node):
                for key in filter(frame.pods.__contains__, node.slots):
                    owner = find_pod_owner(frame.pods[key])
                    workload = self._workloads.get(owner, owner)
                    self._raise("problem", workload, to=LOST_NODE_WIDTH)
                    self._raise("mishaps", workload)

    def _read_budgets(self, frame: Frozen) -> None:
        for node in frame.nodes.values():
            for key in filter(frame.pods.__contains__, node.slots if node.unschedulable else ()):
                owner = find_pod_owner(frame.pods[key])
                workload = self._workloads.get(owner, owner)
                self._note_problem(workload, find_budget_problem(frame, key))

    def _note_unselected_pod(self, key: str, frame: Frozen) -> None:
        """Note the Services of a namespace in which a workload's ready Pod is behind none."""
        pod = frame.pods[key]
        namespace = key.partition("/")[0]
        services = [
            name
            for name, service in frame.services.items()
            if service.selector and name.startswith(f"{namespace}/")
        ]
        if pod["owner"] and all(is_left_out(pod, frame.services[name]) for name in services):
            for name in services:
                self._raise("selective", name)

    def _read_decisions(self, frame: Frozen, previous: Frozen) -> None:
        for name, decision in read_decisions(frame).items():
            if decision is previous.get(name):
                continue
            if kind_of_owner(name) == AUTOSCALER:
                if decision.get("percent_by_pod"):
                    self._raise("usage", dict(frame.scaled).get(name, ""))
                continue
            workload = self._workloads.get(name, name)
            self._note_problem(workload, describe_refusal(decision))
            is_known = ("note", workload, decision.reason) in self._needs
            if not is_known and describe_decision(name, decision, frame).note.en:
                self._raise("note", workload, decision.reason)

    def _read_services(self, frame: Frozen, previous: Frozen) -> None:
        for key, service in frame.services.items():
            old_service = previous.get("services", NOTHING).get(key, service)
            if service.selector or service.endpoints:
                self._raise("service", key)
            if service.lost > old_service.lost:
                self._raise("losses", key)
            if service.selector != old_service.selector:
                self._raise("labels")
            if service.selector != previous.get("services", NOTHING).get(key, NOTHING).get(
                "selector"
            ):
                for pod_key in frame.pods:
                    self._note_unselected_pod(pod_key, frame)

    def _read_control_plane(self, frame: Frozen) -> None:
        is_whole = all(frame.etcd.members.values()) and all(
            component.works and not component.get("is_custom")
            for component in frame.components.values()
        )
        if not is_whole or (frame.etcd.members and not frame.etcd.leader):
            self._raise("control plane")

    def _note_user_change(self, kind: str, key: str, frame: Frozen) -> None:
        name = f"{kind}/{key}"
        if kind == "Node":
            self._raise("notable node", key)
        elif kind == "Pod" and key in frame.pods:
            owner = find_pod_owner(frame.pods[key])
            self._raise("attention", self._workloads.get(owner, owner))
        elif read_owner(frame, name) is not None:
            self._raise("attention", self._workloads.get(name, name))


def is_idle(state: Frozen) -> bool:
    """Return whether a ReplicaSet wants no Pods, or a Job has ended."""
    return bool(state.get("end")) or state.get("replicas") == 0


def list_changed_keys(
    old: Mapping[str, Frozen], new: Mapping[str, Frozen], written: str
) -> Iterator[str]:
    """Yield the keys that differ. If a step has `written` one, no other key can have changed."""
    if old is new:
        return
    for key in (written,) if written else {**old, **new}:
        if old.get(key) != new.get(key):
            yield key
