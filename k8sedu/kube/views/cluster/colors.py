"""The colors of a run's versions, which its picture and its charts share."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.stage.scenes.theme import VERSION_COLORS, color_versions
from k8sedu.trace import Frozen, Trace


class Version(NamedTuple):
    """The Pods that one owner runs with one image."""

    workload: str
    owner: str
    image: str


class Colors:
    """The color role of each version.

    >>> colors = Colors([Version("web", "a", "web:1"), Version("web", "b", "web:2")])
    >>> colors.find("a"), colors.find("b", ("web:2",))
    ('blue', 'purple')
    """

    def __init__(self, versions: Iterable[Version]) -> None:
        """Assign the colors in the order of first use."""
        self.by_owner: dict[str, str] = {}
        """Owner → the color of its first version."""
        self._by_version: dict[tuple[str, str], str] = {}
        histories: dict[str, list[str]] = {}
        for workload, owner, image in dict.fromkeys(versions):
            history = histories.setdefault(workload, [])
            # A new ReplicaSet is a new version even with the same image, as after a restart.
            # Apostrophes make the name unique without changing the number that chooses its color.
            history.append(image + "'" * len(history))
            color = color_versions(history)[history[-1]]
            self._by_version.setdefault((owner, image), color)
            self.by_owner.setdefault(owner, color)
        # A Pod keeps its color when it is released or adopted.
        for (owner, image), color in reversed(list(self._by_version.items())):
            if owner:
                self._by_version["", image] = color

    def find(self, owner: str, images: tuple[str, ...] = ()) -> str:
        """Return the color of an owner's Pods with these images, or else of its first Pods."""
        color = self._by_version.get((owner, images[0])) if images else None
        return color or self.by_owner.get(owner, VERSION_COLORS[0])


def color_pods(trace: Trace) -> Colors:
    """Return the colors of all versions of which a run has Pods."""
    return Colors(_list_versions(trace))


def _list_versions(trace: Trace) -> Iterator[Version]:
    previous = None
    for step in trace:
        pods = (step.frame or Frozen()).get("pods", {})
        if pods is not previous:
            for pod in pods.values():
                if pod.images:
                    yield Version(_name_workload(pod), pod.owner, pod.images[0])
        previous = pods


def _name_workload(pod: Frozen) -> str:
    """Return the name of a Pod's workload or, if it has none, the name of its program."""
    owner = str(pod.owner).rpartition("/")[2].removesuffix(f"-{pod.get('hash', '')}")
    return owner or str(pod.images[0]).rpartition("/")[2].partition(":")[0]
