"""What earlier releases offered, for older programs; see `k8sedu/loading/older_paths.py`."""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.stage.layout.labels import NO_LABELS, Labels

RANKS = {
    **dict.fromkeys(("run", "asks", "rewritten", "answered", "conflict", "refused", "dropped"), 0),
    **dict.fromkeys(("crash", "host_down", "host_up"), 0),
    **dict.fromkeys(("start", "stop", "remove", "inside", "leaves"), 1),
}
ONCE = {"asks", "answered"}
FROM_CONTAINERS = {"inside", "leaves"}


class Places(NamedTuple):
    """The row of each host port and of each container on a slide."""

    ports: Mapping[int, int]
    containers: Mapping[str, int]
    labels: Labels = NO_LABELS
