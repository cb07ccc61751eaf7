"""An exam: randomly selected tasks that fill the available time, with the weights of the official
curriculum.

Source: github.com/cncf/curriculum, CKA_Curriculum_v1.35.pdf and CKAD_Curriculum_v1.35.pdf. If the
tasks in this module do not distinguish two domains, the weights of both domains are added: CKAD's
"design and build" and "deployment" are both workloads.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from random import Random

from k8sedu.kube.lab.practice.catalog import summary_of
from k8sedu.kube.lab.practice.task import Group, TaskError

WEIGHTS: Mapping[str, Mapping[Group, int]] = {
    "cka": {
        "troubleshooting": 30,
        "cluster": 25,
        "services": 20,
        "workloads": 15,
        "configuration": 10,
    },
    "ckad": {"workloads": 40, "configuration": 25, "services": 20, "troubleshooting": 15},
}
"""Exam → group → percent."""


def drawn(names: Sequence[str], minutes: float, *, exam: str, seed: int) -> tuple[str, ...]:
    """Return tasks that together take about this many minutes, in the order of the exam.

    The next task always comes from the group that is furthest below its share of the time.

    Raises:
        TaskError: every task takes longer than the available time.
    """
    random, weights = Random(seed), WEIGHTS[exam]
    left = {group: [name for name in names if summary_of(name).group == group] for group in weights}
    for found in left.values():
        random.shuffle(found)
    spent, chosen = dict.fromkeys(weights, 0), list[str]()
    while True:
        rest = minutes - sum(spent.values())
        fitting = {
            group: fits
            for group, found in left.items()
            if (fits := [name for name in found if summary_of(name).minutes <= rest])
        }
        if not fitting:
            break
        least = min(fitting, key=lambda each: spent[each] / weights[each])
        name = fitting[least][0]
        left[least].remove(name)
        spent[least] += summary_of(name).minutes
        chosen.append(name)
    if not chosen:
        shortest = min(summary_of(name).minutes for name in names)
        raise TaskError(
            f"{minutes:g} minutes is too short for an exam; the shortest task takes {shortest}"
            " minutes"
        )
    random.shuffle(chosen)
    return tuple(chosen)
