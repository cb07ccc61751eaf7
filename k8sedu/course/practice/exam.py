"""An exam: randomly selected tasks that fill the available time, with the weights of the official
curriculum.

Source: github.com/cncf/curriculum, CKA_Curriculum_v1.35.pdf and CKAD_Curriculum_v1.35.pdf. If the
tasks in this module do not distinguish two domains, the weights of both domains are added: CKAD's
"design and build" and "deployment" are both workloads, and its "observability and maintenance" is
troubleshooting.
"""

from collections.abc import Mapping, Sequence
from random import Random

from k8sedu.kube.practice.catalog import summary_of
from k8sedu.kube.practice.task import Group, TaskError
from k8sedu.language import inflect

WEIGHTS: Mapping[str, Mapping[Group, int]] = {
    "cka": {
        "troubleshooting": 30,
        "cluster": 25,
        "services": 20,
        "workloads": 15,
        "storage": 10,
    },
    "ckad": {"workloads": 40, "configuration": 25, "services": 20, "troubleshooting": 15},
}
"""Exam → group → percent."""
COUNTED_AS: Mapping[str, Mapping[Group, Group]] = {
    "cka": {"configuration": "workloads"},
    "ckad": {"storage": "workloads"},
}
"""Exam → a group without a weight → the group whose weight it shares. CKA has ConfigMaps and
Secrets under "workloads and scheduling", and CKAD has volumes under "design and build".
"""
SLACK_MINUTES = 3
"""A task may exceed the share of its group by this much, or long tasks would never be picked."""


def weighted_group(name: str, exam: str) -> Group:
    """Return the group whose weight in an exam a task counts toward."""
    group = summary_of(name).group
    return COUNTED_AS[exam].get(group, group)


def select_exam_tasks(
    names: Sequence[str], minutes: float, *, exam: str, seed: int
) -> tuple[str, ...]:
    """Return tasks that together take about this many minutes, in the order of the exam.

    The next task always comes from the group that is furthest below its share of the time.

    Raises:
        TaskError: every task takes longer than the available time.
    """
    random = Random(seed)
    weights = WEIGHTS[exam]
    unused = {
        group: [name for name in names if weighted_group(name, exam) == group] for group in weights
    }
    task_minutes = {name: summary_of(name).minutes for name in names}
    for candidates in unused.values():
        random.shuffle(candidates)
    spent = dict.fromkeys(weights, 0)
    chosen = list[str]()
    while True:
        remaining_minutes = minutes - sum(spent.values())
        fitting = {
            group: fits
            for group, candidates in unused.items()
            if (fits := [name for name in candidates if task_minutes[name] <= remaining_minutes])
        }
        if not fitting:
            break
        next_group = min(fitting, key=lambda group: spent[group] / weights[group])
        budget_minutes = minutes * weights[next_group] / 100 - spent[next_group] + SLACK_MINUTES
        affordable = [name for name in fitting[next_group] if task_minutes[name] <= budget_minutes]
        name = (
            affordable[0] if affordable else min(fitting[next_group], key=task_minutes.__getitem__)
        )
        unused[next_group].remove(name)
        spent[next_group] += task_minutes[name]
        chosen.append(name)
    if not chosen:
        shortest = min(task_minutes.values())
        raise TaskError(
            f"{minutes:g} {inflect(minutes, 'minute')} is too short for an exam; the shortest"
            f" task takes {shortest} minutes"
        )
    random.shuffle(chosen)
    return tuple(chosen)
