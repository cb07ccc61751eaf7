"""What pictures need from the inputs of a run. Runs of early releases have not stored them."""

import json
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any

from k8sedu.kube.api.objects import Node, PodDisruptionBudget, StatefulSet
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.controllers.statefulsets.pods import ordinals_of
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.state.terms import selector_of
from k8sedu.trace import Step
from k8sedu.workload.pod_templates import key_of


class RunSource:
    """The profile and the objects of a run, which its last frame has."""

    def __init__(self, steps: Sequence[Step]) -> None:
        text = steps[-1].expect_frame().more.get("source") if steps else ""
        self._inputs = json.loads(text or "{}")

    @property
    def profile(self) -> Mapping[str, Any] | None:
        """The fields of the given profile: empty if none was given, and None if that is unknown."""
        return self._inputs.get("profile", {}) if self._inputs else None

    @cached_property
    def pod_limits(self) -> dict[str, int]:
        """How many Pods each node may have, as far as its manifest is known."""
        nodes = map(Node.of, self._list_documents(Node.KIND))
        amounts = {node.name: whole(node.status.allocatable) for node in nodes}
        return {name: limits["pods"] for name, limits in amounts.items() if "pods" in limits}

    def find_budget(self, pod: PodInfo) -> str:
        """Return the name of a PodDisruptionBudget that selects a Pod, or an empty string."""
        for budget in self._budgets:
            is_selected = selector_of(budget.spec.selector).matches(pod.labels)
            if is_selected and (budget.namespace or "default") == pod.namespace:
                return budget.name
        return ""

    def list_ordered_replicas(self) -> Iterator[list[str]]:
        """Yield the keys of the Pods of each StatefulSet that creates them one by one."""
        for owner in map(StatefulSet.of, self._list_documents(StatefulSet.KIND)):
            if owner.spec.pod_management_policy != "Parallel":
                key = f"{owner.namespace or 'default'}/{owner.name}"
                yield [f"{key}-{ordinal}" for ordinal in ordinals_of(owner)]

    def find_node(self, name: str) -> Node | None:
        """Return a node as its manifest describes it."""
        nodes = map(Node.of, self._list_documents(Node.KIND))
        return next((node for node in nodes if node.name == name), None)

    def find_owner_kind(self, owner: str) -> str:
        """Return the kind of the workload with this name; "" if the run has no manifest of it."""
        for document in self._list_documents("Deployment", "StatefulSet", "DaemonSet", "Job"):
            if key_of(document).removeprefix("default/") == owner:
                return str(document["kind"])
        return ""

    @cached_property
    def _budgets(self) -> list[PodDisruptionBudget]:
        return list(map(PodDisruptionBudget.of, self._list_documents(PodDisruptionBudget.KIND)))

    def _list_documents(self, *kinds: str) -> list[dict[str, Any]]:
        arrivals = (document for _, document in self._inputs.get("arrivals", ()))
        return [
            document
            for document in (*self._inputs.get("objects", ()), *arrivals)
            if document["kind"] in kinds
        ]
