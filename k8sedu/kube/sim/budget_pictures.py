"""The disruption budgets in the frames of a run."""

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects import PodDisruptionBudget
from k8sedu.trace import Frozen


def summarize_budget(budget: PodDisruptionBudget) -> Frozen:
    """Return the Pods that a budget protects, and how many of them it can spare."""
    selector = selectors.of(budget.spec.selector)
    requirements = tuple(map(tuple, selector.requirements))
    return Frozen(
        selector=None if selector.selects_nothing else requirements,
        allowed=budget.status.disruptions_allowed,
        healthy=budget.status.current_healthy,
        required=budget.status.desired_healthy,
        is_observed=budget.status.observed_generation == budget.metadata.generation,
    )
