"""The colors of tasks: by user, or by priority.

Users matter for fairness, and priorities for preemption, so a film shows one of the two. Color is
never the only sign: each task has its name, and the queue shows its priority.
"""

from collections.abc import Mapping
from typing import Literal

from k8sedu.trace import Frozen

ROLES = ("blue", "orange", "green", "purple", "sky", "vermillion", "yellow", "grey")

type Meaning = Literal["user", "priority"]


def choose_job_colors(jobs: Mapping[str, Frozen], meaning: Meaning) -> dict[str, str]:
    """Return the color role of each job. Users are in order of first appearance; the highest
    priority is blue.

    >>> choose_job_colors(
    ...     {"web": Frozen(user="ann", priority=200), "batch": Frozen(user="bob", priority=100)},
    ...     "user",
    ... )
    {'web': 'blue', 'batch': 'orange'}
    """
    if meaning == "user":
        ranks = list(dict.fromkeys(job.user for job in jobs.values()))
    else:
        ranks = sorted({job.priority for job in jobs.values()}, reverse=True)
    return {name: ROLES[ranks.index(job[meaning]) % len(ROLES)] for name, job in jobs.items()}


def explain_job_colors(jobs: Mapping[str, Frozen], meaning: Meaning) -> dict[str, str]:
    """Return the meaning of each color for the legend: role → "ann" or "priority 200"."""
    job_colors = choose_job_colors(jobs, meaning)
    return {
        job_colors[name]: job.user if meaning == "user" else f"priority {job.priority}"
        for name, job in jobs.items()
    }
