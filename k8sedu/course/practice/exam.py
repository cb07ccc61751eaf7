"""An exam: randomly selected tasks that fill the available time, with the weights of the official
curriculum.

Source: github.com/cncf/curriculum, CKA_Curriculum_v1.35.pdf and CKAD_Curriculum_v1.35.pdf. If the
tasks in this module do not distinguish two domains, the weights of both domains are added: CKAD's
"design and build" and "deployment" are both workloads, and its "observability and maintenance" is
troubleshooting.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from random import Random

from k8sedu.kube.practice.catalog import summary_of
from k8sedu.kube.practice.task import Group, TaskError
from k8sedu.language import inflected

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


def drawn(names: Sequence[str], minutes: float, *, exam: str, seed: int) -> tuple[str, ...]:
    """Return tasks that together take about this many minutes, in the order of the exam.

    The next task always comes from the group that is furthest below its share of the time.

    Raises:
        TaskError: every task takes longer than the available time.
    """
    random = Random(seed)
    weights = WEIGHTS[exam]
    left = {
        group: [name for name in names if weighted_group(name, exam) == group] for group in weights
    }
    length = {name: summary_of(name).minutes for name in names}
    for found in left.values():
        random.shuffle(found)
    spent = dict.fromkeys(weights, 0)
    chosen = list[str]()
    while True:
        rest = minutes - sum(spent.values())
        fitting = {
            group: fits
            for group, found in left.items()
            if (fits := [name for name in found if length[name] <= rest])
        }
        if not fitting:
            break
        least = min(fitting, key=lambda each: spent[each] / weights[each])
        room = minutes * weights[least] / 100 - spent[least] + SLACK_MINUTES
        within = [name for name in fitting[least] if length[name] <= room]
        name = within[0] if within else min(fitting[least], key=length.__getitem__)
        left[least].remove(name)
        spent[least] += length[name]
        chosen.append(name)
    if not chosen:
        shortest = min(length.values())
        raise TaskError(
            f"{minutes:g} {inflected(minutes, 'minute')} is too short for an exam; the shortest"
            f" task takes {shortest} minutes"
        )
    random.shuffle(chosen)
    return tuple(chosen)
