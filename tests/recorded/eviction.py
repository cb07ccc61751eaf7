"""Recordings of the kubelet's eviction manager."""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.eviction import EvictionManager, PodUsage, Verdict
from k8sedu.kube.kubelet.thresholds import EvictionSettings

USED = {"memoryWorkingSet": "memory", "rootfsUsed": "ephemeral-storage", "processes": "pids"}


class Recording:
    """The node of one case."""

    def __init__(self, case: Mapping[str, Any]) -> None:
        self.manager = EvictionManager(EvictionSettings.of(case["config"]))
        longest_s = self.manager.settings.max_grace_s
        self.pods = {pod["name"]: _usage(pod, longest_s) for pod in case["pods"]}

    def play(self, step: Mapping[str, Any]) -> dict[str, Any]:
        """Run one check, and return the decision in the recording's form."""
        left = {signal: Quantity(str(amount)) for signal, amount in step.items() if "." in signal}
        verdict = self.manager.look(left, list(self.pods.values()), now_ms=1000 * step["t"])
        seen = self._shown(verdict)
        if verdict.eviction is not None:
            del self.pods[verdict.eviction.pod.name]
        return seen

    def _shown(self, verdict: Verdict) -> dict[str, Any]:
        asks = {"resources": {"requests": {"cpu": "1"}}}
        pods = {"bestEffort": {"name": "c"}, "burstable": {"name": "c", **asks}}
        seen: dict[str, Any] = {
            "admits": {
                name: self.manager.admits(Pod.of({"spec": {"containers": [c]}}))
                for name, c in pods.items()
            }
        }
        seen |= {"nodeConditions": list(verdict.conditions)} if verdict.conditions else {}
        seen |= {"imageGC": True, "containerGC": True} if verdict.cleans_up else {}
        if verdict.eviction is not None:
            evicted, grace_s, message = verdict.eviction
            seen |= {
                "evicted": evicted.name,
                "gracePeriodSeconds": grace_s,
                "message": message,
                "phase": "Failed",
                "reason": "Evicted",
            }
            seen["ranking"] = [pod.name for pod in verdict.ranking]
        return seen


def _usage(given: Mapping[str, Any], longest_s: int) -> PodUsage:
    """Return a recorded Pod. Without a grace period of its own, it gets the longest one: the
    recorded Pods did not pass the API server, which sets 30 s.
    """
    asked = {
        "memory": given.get("memoryRequest"),
        "ephemeral-storage": given.get("ephemeralStorageRequest"),
    }
    limits = {"memory": given["memoryLimit"]} if given.get("memoryLimit") else {}
    resources = {
        "requests": {name: amount for name, amount in asked.items() if amount},
        "limits": limits,
    }
    spec = {
        "priority": given["priority"],
        "containers": [{"name": given["name"], "resources": resources}],
        "terminationGracePeriodSeconds": given.get("terminationGracePeriodSeconds", longest_s),
    }
    used = {
        resource: Quantity(str(given[name])) for name, resource in USED.items() if given.get(name)
    }
    of_container = {
        name: amount for name, amount in used.items() if name == "ephemeral-storage"
    }  # the recordings contain no other measurements
    return PodUsage(
        Pod.of({"metadata": {"name": given["name"]}, "spec": spec}),
        used,
        {given["name"]: of_container},
    )
