"""Choose the attributes of machines that explain the decisions of a run."""

from collections.abc import Iterator, Mapping

from k8sedu.borg.cluster_state.bands import is_prod
from k8sedu.borg.cluster_state.failure_domains import KEYS
from k8sedu.borg.cluster_state.jobs import Constraint
from k8sedu.trace import Frozen
from k8sedu.workload.views.decision.board import Attribute

ABSENT = "–"


def read_constraints(parameters: Frozen, job: str, kind: str = "hard") -> list[Constraint]:
    """Return the "hard" or "soft" constraints of a job. Its extras replace the workload's."""
    workload_constraints = (
        parameters.jobs[job].get("constraints", {}).items() if kind == "hard" else ()
    )
    extras = parameters.extras.get(job, {})
    return [Constraint(*fields) for fields in extras.get(kind, workload_constraints)]


def is_met(rule: Constraint, attributes: Mapping[str, object]) -> bool:
    """Return whether a machine with these attributes meets a constraint."""
    has_value = str(attributes.get(rule.key, "")) in str(rule.value).split("|")
    return has_value == rule.wanted


def choose_attributes(parameters: Frozen) -> tuple[Attribute, ...]:
    """Return the attributes that a constraint tests, then the domains that a job is spread over."""
    return tuple(
        Attribute(key, _list_values(parameters, key))
        for key in dict.fromkeys(_find_keys(parameters))
    )


def _find_keys(parameters: Frozen) -> Iterator[str]:
    for kind in ("hard", "soft"):
        for job in parameters.jobs:
            yield from (constraint.key for constraint in read_constraints(parameters, job, kind))
    if any(_is_spread(parameters, job) for job in parameters.jobs):
        yield from (key for key in reversed(KEYS) if len(_list_values(parameters, key)) > 1)


def _is_spread(parameters: Frozen, name: str) -> bool:
    job = parameters.jobs[name]
    tasks: int = parameters.extras.get(name, {}).get("replicas", job.tasks)
    return is_prod(job.priority) and tasks > 1


def _list_values(parameters: Frozen, key: str) -> frozenset[str]:
    machines = parameters.machines.values()
    return frozenset(str(machine.attributes.get(key, ABSENT)) for machine in machines)
