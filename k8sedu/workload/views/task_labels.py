"""Labels for numbered tasks and Pods, in which the replicas of one job look related."""

import re
from collections.abc import Iterable

from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.text_metrics import text_width

_NUMBERS = re.compile(r"(?<=.)(?:[-/]\d{1,3}){1,2}$")


def label_replicas(names: Iterable[str], width: float, size: float = 13) -> Labels:
    """Label the jobs with `label_names`, and keep the number of each replica.

    >>> list(label_replicas(["prod-eu-ingester-0", "prod-eu-querier-0"], 80).values())
    ['ingester-0', 'querier-0']
    """
    jobs = {name: _NUMBERS.sub("", name) for name in names}
    if all(text_width(name, size) <= width for name in jobs):
        return Labels({name: name for name in jobs})
    numbers = {name: name.removeprefix(job) for name, job in jobs.items()}
    room = width - max(text_width(number, size) for number in numbers.values())
    stems = label_names(jobs.values(), room, size)
    if len(stems) == 1:  # a single job keeps its first words, as in the picture of its cluster
        return label_names(("", *jobs), width, size)
    texts = {name: stems[job] + numbers[name] for name, job in jobs.items()}
    labels = Labels({name: text.replace("…-", "…") for name, text in texts.items()})
    # The label of a job can itself end in a number, and then equal that of another job's replica.
    is_distinct = len(set(labels.values())) == len(labels)
    return labels if is_distinct else label_names(jobs, width, size)
