"""How a Job handles failed Pods, and which finished Pods it has not counted yet.

Source: kubernetes, staging/src/k8s.io/api/batch/v1/types.go.
"""

from typing import Literal

from k8sedu.kube.api.fields import Value


class OnExitCodes(Value):
    """Matches containers whose exit codes are in a list, or are not in the list."""

    container_name: str | None = None
    operator: Literal["In", "NotIn"] = "In"
    values: tuple[int, ...] = ()


class OnPodCondition(Value):
    """Matches a Pod with this condition."""

    type: str = ""
    status: Literal["True", "False", "Unknown"] = "True"


class PodFailurePolicyRule(Value):
    """The action for failed Pods that match the exit codes or the condition."""

    action: Literal["FailJob", "FailIndex", "Ignore", "Count"] = "Count"
    on_exit_codes: OnExitCodes | None = None
    on_pod_conditions: tuple[OnPodCondition, ...] = ()


class PodFailurePolicy(Value):
    """A list of rules. The first rule that matches a failed Pod determines what happens."""

    rules: tuple[PodFailurePolicyRule, ...] = ()


class SuccessPolicyRule(Value):
    """Which indexes of an Indexed Job must succeed, or how many."""

    succeeded_indexes: str | None = None
    succeeded_count: int | None = None


class SuccessPolicy(Value):
    """A list of rules. The Job succeeds as soon as one of them is met."""

    rules: tuple[SuccessPolicyRule, ...] = ()


class UncountedTerminatedPods(Value):
    """UIDs of finished Pods that the counters in the Job's status do not include yet."""

    succeeded: tuple[str, ...] = ()
    failed: tuple[str, ...] = ()
