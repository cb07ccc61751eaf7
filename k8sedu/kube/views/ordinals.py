"""The picture of a cluster for one StatefulSet, and the names of that set's Pods and claims."""

from dataclasses import replace
from typing import NamedTuple

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.views.cluster.film import draw_state
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.filming import Filming, cut_moments, prepare_run
from k8sedu.kube.views.cluster.picture.parts import ALL_PARTS
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.theme import color_versions
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.view_options import takes

TITLE = Words("Stable names and disks", "稳定的名字和磁盘")
MAX_ROWS = 5
MAX_NODES = 4
"""The most ordinals and nodes in a chart."""


class OrdinalsError(K8sEduError, ValueError):
    """Raised if a run has no StatefulSet to show."""


class Plan(NamedTuple):
    """A StatefulSet over a whole run."""

    key: str
    """`namespace/name` of the StatefulSet."""
    ordinals: tuple[int, ...]
    nodes: tuple[str, ...]
    versions: tuple[str, ...]
    """The images in the order of their use."""
    claims: str
    """The prefix of its PVCs' names, if its Pods have disks."""

    def claim(self, ordinal: int) -> str:
        """Return the key of an ordinal's PVC."""
        return f"{self.claims}-{ordinal}"

    def colour(self, pod: Frozen) -> str:
        """Return the color of a Pod's version."""
        return color_versions(self.versions).get(pod.images[0], "grey") if pod.images else "grey"


@animation
@takes("name", "start_s")
def ordinals_film(
    trace: Trace,
    name: str = "",
    *,
    start_s: float = 0,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the film of a StatefulSet in a run.

    Args:
        trace: a run of `kube.simulate` with frames.
        name: the name of the StatefulSet; by default, the first one in the run.
        start_s: the time at which the film begins.
        start_ms: the same in milliseconds.
        end_ms: the time at which it ends.
        language: "en" or "zh"; by default, the language of the page.
        theme: "light" or "dark"; by default, the theme of the page.

    Raises:
        OrdinalsError: the run has no frames, or no such StatefulSet.
    """
    only = (f"StatefulSet/{plan_of(trace, name).key}",)
    trace = prepare_run(trace)
    start_us = round(1e6 * start_s if start_ms is None else 1e3 * start_ms)
    moments = cut_moments(trace, start_us, None if end_ms is None else round(1e3 * end_ms))
    filming = Filming(trace, moments, choose=lambda _: only, counted_from_us=round(1e6 * start_s))
    return filming.make_film(Wishes(ALL_PARTS), title=TITLE, language=language, theme=theme)


def plan_of(trace: Trace, name: str = "") -> Plan:
    """Find a StatefulSet in a run and return its ordinals, nodes and versions.

    Raises:
        OrdinalsError: the run has no StatefulSet with this name, or no frames.
    """
    frames = [step.frame for step in trace if step.frame is not None]
    keys = list(dict.fromkeys(key for frame in frames for key in frame.get("stateful", ())))
    key = next((key for key in keys if name in {"", key, key.rpartition("/")[2]}), "")
    if not key:
        subject = f"StatefulSet {name!r}" if name else "StatefulSet"
        suggestion = choices(map(label_object, keys), nothing="expected frames with at least one")
        raise OrdinalsError(f"the run has no {subject}{suggestion}")
    sets = dict.fromkeys(
        frame.stateful[key] for frame in frames if key in frame.get("stateful", ())
    )
    ordinals = sorted(
        {
            ordinal
            for stateful_set in sets
            for ordinal in range(stateful_set.start, stateful_set.start + stateful_set.replicas)
        }
    )
    used_nodes = dict.fromkeys(
        pod.node
        for frame in frames
        for pod in frame.pods.values()
        if pod.owner == f"StatefulSet/{key}" and pod.node
    )
    # Sorting names by their length first puts node-2 before node-10.
    used_first = sorted(
        frames[-1].nodes, key=lambda node: (node not in used_nodes, len(node), node)
    )
    nodes = used_first[:MAX_NODES]
    versions = tuple(
        dict.fromkeys(stateful_set.images[0] for stateful_set in sets if stateful_set.images)
    )
    namespace, _, set_name = key.partition("/")
    templates = [stateful_set.claims[0] for stateful_set in sets if stateful_set.claims]
    claims = f"{namespace}/{templates[0]}-{set_name}" if templates else ""
    return Plan(
        key,
        ordinals=tuple(ordinals[:MAX_ROWS]),
        nodes=tuple(sorted(nodes, key=lambda node: (len(node), node))),
        versions=versions,
        claims=claims,
    )


def ordinals_scene(frame: Frozen, plan: Plan, caption: str | Words = "") -> Scene:
    """Return the picture of one frame, with only the StatefulSet of a plan."""
    scene = draw_state(frame, only=(f"StatefulSet/{plan.key}",))
    return replace(scene, caption=caption)


def disk_of(frame: Frozen, plan: Plan, ordinal: int) -> Frozen | None:
    """Return the disk of an ordinal in a frame, if there is one."""
    disk: Frozen | None = frame.get("disks", Frozen()).get(plan.claim(ordinal))
    return disk
