"""What a cluster's lab opens with and suggests: its manifest, and commands that suit it."""

from pathlib import Path

from k8sedu.host.files import read_text
from k8sedu.kube.sim import ClusterError
from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.kube.views.cluster.names import find_in_frame
from k8sedu.trace import Frozen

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
SCALABLE = {"deployment": "Deployment", "statefulset": "StatefulSet", "replicaset": "ReplicaSet"}
REPLICA_SET_COMMANDS = (
    "get pods --show-labels",
    "scale replicaset/{0} --replicas=5",
    "get rs",
    "crash node-2",
    "delete replicaset {0} --cascade=orphan",
)
JOB_COMMANDS = ("get jobs", "get pods", "crash node-2", "start node-2", "delete pod --all")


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


def find_scalable_workload(frame: Frozen) -> str:
    """Return the object that the slider scales, which is the first one that has no owner."""
    for name, kind in SCALABLE.items():
        for key, state in frame.get(GROUPS[kind], {}).items():
            if key.startswith("default/") and not state.get("owner"):
                return f"{name}/{key.partition('/')[2]}"
    return ""


def replicas_of(frame: Frozen, which: str) -> int:
    """Return the desired number of Pods of the object that the slider scales."""
    kind, _, name = which.partition("/")
    replicas: int = find_in_frame(frame, SCALABLE[kind], f"default/{name}").replicas
    return replicas


def known_commands(frame: Frozen) -> tuple[str, ...]:
    """Return commands that the input field suggests."""
    kind, _, name = find_scalable_workload(frame).partition("/")
    if kind == "statefulset":
        return tuple(line.replace("{0}", name) for line in STATEFUL_SET_COMMANDS)
    if kind == "replicaset":
        return tuple(line.replace("{0}", name) for line in REPLICA_SET_COMMANDS)
    if kind:
        return tuple(line.replace("web", name) for line in DEPLOYMENT_COMMANDS)
    if frame.get("daemons"):
        return DAEMON_SET_COMMANDS
    return JOB_COMMANDS if frame.get("jobs") else DEPLOYMENT_COMMANDS
