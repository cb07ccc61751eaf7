"""The film of a laboratory, which shows the whole cluster, or the names and disks of its
StatefulSet.

A *beat* is a group of steps that the film shows as one frame; `Storyboard.told` lists a film's
beats. The cluster's picture is arranged by a `Layout`, and the StatefulSet's by a `Plan`, which is
unrelated to the plan of a laboratory.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from k8sedu.host.files import read_text
from k8sedu.kube.lab.menu_commands import Menus, filled_disks
from k8sedu.kube.sim import ClusterError
from k8sedu.kube.views.cluster.beats import Beat
from k8sedu.kube.views.cluster.closed import select_pod_beats
from k8sedu.kube.views.cluster.film import Shows, beat_at, film_from
from k8sedu.kube.views.cluster.layout import Layout, layout_of
from k8sedu.kube.views.cluster.names import find_in_frame
from k8sedu.kube.views.cluster.storyboard import Storyboard, storyboard
from k8sedu.kube.views.ordinals import Plan, disk_beats, film_of_beats, plan_of
from k8sedu.kube.views.ordinals_lecture import ordinals_lecture
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace import Frozen, Trace

SCENARIOS = Path(__file__).parents[1] / "scenarios"
DEPLOYMENT_COMMANDS = (
    "describe deployment web",
    "scale deployment/web --replicas=10",
    "set image deployment/web web=web:2",
    "rollout undo deployment/web",
    "get pods",
    "crash node-2",
    "start node-2",
    "image web:3 crashes",
    "drain node-1 --ignore-daemonsets --force",
    "join node-4",
)
STATEFUL_SET_COMMANDS = (
    "exec {0}-0 -- sh -c 'echo hello > /data/page'",
    "exec {0}-0 -- cat /data/page",
    "delete pod {0}-0",
    "get pods,pvc,pv",
    "crash node-1",
    "delete pod {0}-0 --force",
    "taint nodes node-1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
    "set image statefulset/{0} {0}={0}:2",
    "scale statefulset/{0} --replicas=2",
)
DAEMON_SET_COMMANDS = (
    "join node-4",
    "label node node-1 disk=ssd",
    "taint node node-1 gpu=yes:NoExecute",
    "drain node-1 --ignore-daemonsets",
    "get ds",
    "crash node-2",
    "delete node node-2",
)
JOB_COMMANDS = ("get jobs", "get pods", "crash node-2", "start node-2", "delete pod --all")
SELECTIONS: dict[str, Callable[[tuple[Beat, ...]], Sequence[Beat]]] = {
    "all": tuple,
    "pods": select_pod_beats,
    "disks": disk_beats,
}
"""What a film shows → the function that selects its beats."""


def manifest_of(text: str) -> str:
    """Return a manifest, given its text or the name of one that is included in k8sedu.

    >>> manifest_of("database").splitlines()[1]
    'kind: StorageClass'

    Raises:
        ClusterError: there is no manifest with this name.
    """
    if not text.isidentifier():
        return text
    bundled_names = sorted(path.stem for path in SCENARIOS.glob("*.yaml"))
    if text not in bundled_names:
        raise ClusterError(
            f"got {text!r}, expected the text of a manifest, or one of {', '.join(bundled_names)}"
        )
    return read_text(SCENARIOS / f"{text}.yaml")


class Drawing(NamedTuple):
    """The film of a run, with the state that is needed to continue it after a fork."""

    film: Document
    subject: str
    """What the film shows: "all", "pods" or "disks"."""
    board: Storyboard
    layout: Layout | Plan
    first: int
    """The number of the beat in the first frame."""

    @property
    def times(self) -> tuple[int, ...]:
        """The times of the frames. Reading them draws no frame."""
        return self.board.times[self.first :]


def drawing_of(
    trace: Trace, *, shows: Shows = "all", since_us: int = 0, before: Drawing | None = None
) -> Drawing:
    """Return the film of a run with its menus. Frames that `before` has are not drawn again."""
    subject = "disks" if _is_about_disks(trace) else shows
    if before is not None and before.subject != subject:
        before = None
    if before is not None and before.board.run is trace:
        return before
    board = storyboard(trace, SELECTIONS[subject], before.board if before else None)
    first = beat_at(board, since_us / 1e6)
    layout = _compute_layout(board, subject)
    if before is None or before.first != first or not _looks_alike(before.layout, layout):
        return Drawing(
            film=_draw_whole_film(board, layout, first),
            subject=subject,
            board=board,
            layout=layout,
            first=first,
        )
    # The first `board.kept` beats are unchanged. The last of them is still drawn again, because its
    # frame shows the messages of the next one.
    start = max(board.kept - 1, first)
    film = splice_films(before.film, _draw_film_from(board, layout, start), kept=start - first)
    return Drawing(film, subject, board, layout, first)


def _compute_layout(board: Storyboard, subject: str) -> Layout | Plan:
    if subject == "disks":
        return plan_of(board.highlights)
    return layout_of(board.highlights)._replace(is_open=subject == "all")


def _looks_alike(old: Layout | Plan, new: Layout | Plan) -> bool:
    """Return whether two layouts give the same frames for the past that their runs share. Colors
    are assigned in chronological order, so the past keeps its colors.
    """
    if isinstance(old, Plan):
        return isinstance(new, Plan) and old._replace(versions=new.versions) == new
    return (
        isinstance(new, Layout) and old._replace(colours=new.colours, versions=new.versions) == new
    )


def _draw_whole_film(board: Storyboard, layout: Layout | Plan, first: int) -> Document:
    """Return the film from its first beat on. A StatefulSet's film gets a version for slides."""
    film = _draw_film_from(board, layout, first)
    if isinstance(layout, Layout):
        return film
    start_s = board.trace[board.told[first].last].time_us / 1e6 if first else 0
    lecture = ordinals_lecture(board.trace, list(board.told), layout, film.title, start_s=start_s)
    return replace(film, lecture=lecture)


def _draw_film_from(board: Storyboard, layout: Layout | Plan, start: int) -> Document:
    """Return the film from a beat on, with menus, and with a question in its last frame."""
    trace = board.trace
    beats = board.told[start:]
    if isinstance(layout, Layout):
        film = film_from(board, layout, start)
    else:
        film = film_of_beats(trace, layout, beats, board.times[start:])
    menus = Menus()

    def make_interactive(number: int, scene: Scene) -> Scene:
        step = beats[number].last
        scene = menus.add_to(scene, trace[step].expect_frame(), filled=filled_disks(trace, step))
        return (
            replace(scene, caption=write_closing_caption(trace))
            if number == len(beats) - 1
            else scene
        )

    return film.with_scenes(make_interactive)


def document_of(
    trace: Trace, *, language: str | None, shows: Shows = "all", since_us: int = 0
) -> tuple[Document, list[Frozen]]:
    """Return the film of a run, and the frame of the cluster for each picture in the film."""
    drawing = drawing_of(trace, shows=shows, since_us=since_us)
    frames = [trace[beat.last].expect_frame() for beat in drawing.board.told[drawing.first :]]
    return replace(drawing.film, language=language), frames


def write_closing_caption(trace: Trace) -> Words:
    """Return the caption of the last picture: ready and desired Pods, and what the reader can
    do.
    """
    frame = trace[-1].frame or Frozen()
    ready, desired = pods_ready(frame)
    if ready <= desired:
        en = f"{ready} of {plural(desired, 'Pod is', 'Pods are')} ready. "
        zh = f"{desired} 个 Pod 中有 {ready} 个就绪。"
    else:
        en = f"{plural(ready, 'Pod is', 'Pods are')} ready; desired: {desired}. "
        zh = f"{ready} 个 Pod 就绪，期望 {desired} 个。"
    if not desired and not ready:  # for example, if there is only a finished Job
        en = ""
        zh = ""
    return Words(
        f"**{en}What next?** Type a command, or click a Pod, Service, node or component.",
        f"**{zh}接下来做什么？** 输入命令，或点击 Pod、Service、节点或组件。",
    )


def pods_ready(frame: Frozen) -> tuple[int, int]:
    """Return the number of ready Pods and the desired number.

    Deployments, StatefulSets and standalone ReplicaSets specify how many Pods they want, even if
    some do not exist yet. Every other Pod adds one to the desired number.
    """
    pods = [pod for pod in frame.get("pods", {}).values() if pod.phase != "Completed"]
    standalone_sets = [
        replica_set
        for replica_set in frame.get("sets", {}).values()
        if not replica_set.get("owner")
    ]
    workloads = (
        *frame.get("deployments", {}).values(),
        *frame.get("stateful", {}).values(),
        *standalone_sets,
    )
    other_pods = [pod for pod in pods if not pod.owner.startswith(("ReplicaSet/", "StatefulSet/"))]
    ready = sum(pod.ready and pod.phase == "Running" for pod in pods)
    return ready, sum(workload.replicas for workload in workloads) + len(other_pods)


def _is_about_disks(trace: Trace) -> bool:
    frame = trace[-1].frame or Frozen()
    return bool(frame.get("stateful")) and not frame.get("deployments")


def find_scalable_workload(frame: Frozen) -> str:
    """Return the object that the slider scales, which is the first Deployment or StatefulSet."""
    for kind, group in (("deployment", "deployments"), ("statefulset", "stateful")):
        for key in frame.get(group, ()):
            if key.startswith("default/"):
                return f"{kind}/{key.partition('/')[2]}"
    return ""


def replicas_of(frame: Frozen, which: str) -> int:
    """Return the desired number of Pods of the object that the slider scales."""
    kind, _, name = which.partition("/")
    api_kind = {"deployment": "Deployment", "statefulset": "StatefulSet"}[kind]
    replicas: int = find_in_frame(frame, api_kind, f"default/{name}").replicas
    return replicas


def known_commands(frame: Frozen) -> tuple[str, ...]:
    """Return commands that the input field suggests."""
    kind, _, name = find_scalable_workload(frame).partition("/")
    if kind == "statefulset":
        return tuple(line.replace("{0}", name) for line in STATEFUL_SET_COMMANDS)
    if kind:
        return tuple(line.replace("web", name) for line in DEPLOYMENT_COMMANDS)
    if frame.get("daemons"):
        return DAEMON_SET_COMMANDS
    return JOB_COMMANDS if frame.get("jobs") else DEPLOYMENT_COMMANDS
