"""Ranks and short names as release 0.4.0 offered them.

Only older programs use them, through the table in `k8sedu/loading/older_paths.py`.
"""

from k8sedu.kube.views.cluster.names import label_objects
from k8sedu.stage.scenes.theme import VERSION_COLORS

COLOR_COUNT = len(VERSION_COLORS)
REPLICA_RANKS = {"ask": 0, "delete": 0, "create": 0, "remove": 0, "run": 1, "bind": 2}
WHY = "why"
STORY_RANKS = {"conflict": 0, "expired": 0, "compact": 0, "told": 1, "away": 1, "watch": 1}


def short_label(key: str, template: str, room: float) -> str:
    """Return a Pod's label, which is only its suffix if it has a template hash."""
    return key.rpartition("-")[2] if template else label_objects((key,), room)[key]


def short_title(name: str) -> str:
    """Return the name of a controller for a narrow box."""
    return name.replace("-controller", "")
