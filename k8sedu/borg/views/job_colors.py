"""The color of each job, in a film that tells jobs apart. Both pictures of a cell use it.

The first prod job and the first other job have the colors of the production and the batch band. So
a run with one job of each looks the same whether its colors stand for jobs or for bands.
"""

import re
from collections.abc import Mapping
from itertools import cycle

from k8sedu.borg.cluster_state.bands import is_prod

PROD_COLORS = ("blue", "sky")
OTHER_COLORS = ("purple", "green", "olive", "grey", "yellow")


def choose_job_colors(priorities: Mapping[str, int]) -> dict[str, str]:
    """Return the colors of jobs in the order of their arrival, so a later job changes none. A job
    that is submitted again under a numbered name keeps its color.

    >>> choose_job_colors({"web": 200, "report": 110, "report-2": 110, "logs": 110})
    {'web': 'blue', 'report': 'purple', 'report-2': 'purple', 'logs': 'green'}
    """
    palettes = {True: cycle(PROD_COLORS), False: cycle(OTHER_COLORS)}
    colors: dict[str, str] = {}
    for job, priority in priorities.items():
        original = re.sub(r"-\d+$", "", job)
        is_repeated = original in colors and is_prod(priorities[original]) == is_prod(priority)
        colors[job] = colors[original] if is_repeated else next(palettes[is_prod(priority)])
    return colors
