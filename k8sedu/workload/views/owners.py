"""The groups and colors of Pods and tasks, which are the same in the animation and in the chart."""

import re
from collections.abc import Iterable, Mapping
from itertools import chain, cycle

from k8sedu.trace import Frozen

COLORS = ("blue", "purple", "green", "sky", "yellow", "grey")
"""Orange is for the Pod that acts, and vermillion for failures."""
SHOP_COLORS = {"web": "blue", "report": "purple", "db": "green", "cart": "yellow"}
"""The applications of the course's shop, which keep their colors from picture to picture."""


def name_group(name: str, owner: str, labels: Mapping[str, str]) -> str:
    """Return a Pod's owner. A bare Pod goes by its `app` label, or by its name without a number.

    >>> name_group("shop/a", "", {"app": "db"}), name_group("web-12", "", {})
    ('shop/db', 'web')
    """
    if owner:
        return owner
    namespace, slash, _ = name.rpartition("/")
    app = labels.get("app") or labels.get("app.kubernetes.io/name")
    return f"{namespace}{slash}{app}" if app else re.sub(r"(?<=.)-\d+$", "", name)


def group_tasks(parameters: Frozen) -> dict[str, str]:
    """Return the group of each task in a run of kube-scheduler."""
    return {
        task: name_group(pod.key.removeprefix("default/"), pod.owner, pod.labels)
        for task, pod in parameters.pods.items()
    }


def color_owners(owners: Iterable[str]) -> dict[str, str]:
    """Return the color of each owner. Outside the shop, they take the free colors in order.

    >>> color_owners(["cache", "web"])
    {'cache': 'purple', 'web': 'blue'}
    """
    colors = {owner: SHOP_COLORS.get(owner, "") for owner in owners}
    free = [color for color in COLORS if color not in colors.values()]
    names = [owner for owner, color in colors.items() if not color]
    if names and len(colors) % len(COLORS) == 0:
        # A picture is usually about its last owner, so the first one takes the gray.
        names[0], names[-1] = names[-1], names[0]
    return colors | dict(zip(names, chain(free, cycle(COLORS)), strict=False))
