"""The film of a laboratory, which shows the whole cluster, or the names and disks of its
StatefulSet.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from k8sedu.files import read_text
from k8sedu.kube.sim import ClusterError
from k8sedu.kube.views.cluster_beats import Beat
from k8sedu.kube.views.cluster_film import Shows, film, shown_beats
from k8sedu.kube.views.cluster_names import pictured
from k8sedu.kube.views.ordinals import ordinals_beats, ordinals_film
from k8sedu.language import Words
from k8sedu.stage.document import Document
from k8sedu.trace import Frozen, Trace

SCENARIOS = Path(__file__).parents[1] / "scenarios"
WEB = (
    "scale deployment/web --replicas=5",
    "set image deployment/web web=web:2",
    "rollout undo deployment/web",
    "get pods",
    "describe deployment web",
    "crash node-2",
    "start node-2",
    "image web:3 crashes",
    "drain node-1 --ignore-daemonsets --force",
    "join node-4",
)
DISKS = (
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
DAEMONS = (
    "join node-4",
    "label node node-1 disk=ssd",
    "taint node node-1 gpu=yes:NoExecute",
    "drain node-1 --ignore-daemonsets",
    "get ds",
    "crash node-2",
    "delete node node-2",
)
WORK = ("get jobs", "get pods", "crash node-2", "start node-2", "delete pod --all")


def manifest_of(text: str) -> str:
    """Return a manifest, given its text or the name of one that is included in k8sedu.

    >>> manifest_of("database").splitlines()[1]
    'kind: StorageClass'

    Raises:
        ClusterError: there is no manifest with this name.
    """
    if not text.isidentifier():
        return text
    known = sorted(path.stem for path in SCENARIOS.glob("*.yaml"))
    if text not in known:
        raise ClusterError(
            f"got {text!r}, expected the text of a manifest, or one of {', '.join(known)}"
        )
    return read_text(SCENARIOS / f"{text}.yaml")


def document_of(
    trace: Trace, *, language: str | None, shows: Shows = "all", since_us: int = 0
) -> tuple[Document, list[Frozen]]:
    """Return the film of a run, and the frame of the cluster for each picture in the film."""
    since_s = since_us / 1e6
    told: Sequence[Beat]
    if _is_about_disks(trace):
        told, document = (
            ordinals_beats(trace),
            ordinals_film(trace, start_s=since_s, language=language),
        )
    else:
        told, document = (
            shown_beats(trace, shows),
            film(trace, since_s=since_s, shows=shows, language=language, is_live=True),
        )
    shown = told[-len(document.frames) :]
    return document, [trace[beat.last].frame or Frozen() for beat in shown]


def what_now(trace: Trace) -> Words:
    """Return the caption of the last picture: ready and desired Pods, and what the reader can
    do.
    """
    frame = trace[-1].frame or Frozen()
    ready, wanted = pods_ready(frame)
    if ready <= wanted:
        en, zh = f"{ready} of {wanted} Pods are ready. ", f"{wanted} 个 Pod 中有 {ready} 个就绪。"
    else:
        en, zh = (
            f"{ready} Pods are ready; desired: {wanted}. ",
            f"{ready} 个 Pod 就绪，期望 {wanted} 个。",
        )
    if not wanted and not ready:  # for example, if there is only a finished Job
        en, zh = "", ""
    return Words(
        f"**{en}What next?** Type a command, or click a Pod, a node or a component.",
        f"**{zh}接下来做什么？** 输入命令，或点击 Pod、节点或组件。",
    )


def pods_ready(frame: Frozen) -> tuple[int, int]:
    """Return the number of ready Pods and the desired number.

    Deployments, StatefulSets and standalone ReplicaSets specify how many Pods they want, even if
    some do not exist yet. Every other Pod adds one to the desired number.
    """
    pods = [pod for pod in frame.get("pods", {}).values() if pod.phase != "Completed"]
    sets = [each for each in frame.get("sets", {}).values() if not each.get("owner")]
    scaled = (*frame.get("deployments", {}).values(), *frame.get("stateful", {}).values(), *sets)
    others = [pod for pod in pods if not pod.owner.startswith(("ReplicaSet/", "StatefulSet/"))]
    ready = sum(pod.ready and pod.phase == "Running" for pod in pods)
    return ready, sum(each.replicas for each in scaled) + len(others)


def _is_about_disks(trace: Trace) -> bool:
    frame = trace[-1].frame or Frozen()
    return bool(frame.get("stateful")) and not frame.get("deployments")


def scalable(frame: Frozen) -> str:
    """Return the object that the slider scales, which is the first Deployment or StatefulSet."""
    for kind, group in (("deployment", "deployments"), ("statefulset", "stateful")):
        for key in frame.get(group, ()):
            if key.startswith("default/"):
                return f"{kind}/{key.partition('/')[2]}"
    return ""


def replicas_of(frame: Frozen, which: str) -> int:
    """Return the desired number of Pods of the object that the slider scales."""
    kind, _, name = which.partition("/")
    wanted: int = pictured(
        frame, {"deployment": "Deployment", "statefulset": "StatefulSet"}[kind], f"default/{name}"
    ).replicas
    return wanted


def known_commands(frame: Frozen) -> tuple[str, ...]:
    """Return commands that the input field suggests."""
    kind, _, name = scalable(frame).partition("/")
    if kind == "statefulset":
        return tuple(line.replace("{0}", name) for line in DISKS)
    if kind:
        return tuple(line.replace("web", name) for line in WEB)
    return DAEMONS if frame.get("daemons") else WORK if frame.get("jobs") else WEB
