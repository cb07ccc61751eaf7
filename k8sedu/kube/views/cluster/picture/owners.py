"""The owners in a frame, and the workload to which each of them belongs.

An owner is named as in a step, such as `ReplicaSet/default/web-df9bb9bf4`.
"""

from collections.abc import Iterator

from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.trace import Frozen

NO_OWNER = ""
STATIC = "Node"
"""The owner of all static Pods, whichever node they belong to."""
AUTOSCALER = "HorizontalPodAutoscaler"
PARENTS = ("Deployment", "CronJob")
"""The kinds that own rows, and not Pods."""
OWNER_KINDS = ("Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job")
OWNER_GROUPS = (*(GROUPS[kind] for kind in OWNER_KINDS), "more_owners", "custom")
NOTHING = Frozen()


def kind_of_owner(name: str) -> str:
    """Return the kind in an owner's name."""
    return name.partition("/")[0]


def read_owner(frame: Frozen, name: str) -> Frozen | None:
    """Return what a frame knows about an owner, or None if it does not have that owner."""
    kind, _, key = name.partition("/")
    if kind in GROUPS:
        state: Frozen | None = frame.get(GROUPS[kind], NOTHING).get(key)
        return state
    state = frame.get("more_owners", NOTHING).get(name, frame.get("custom", NOTHING).get(name))
    # A run from before 0.8.0 has only the names of some kinds.
    return NOTHING if state is None and (kind, key) in frame.get("others", ()) else state


def read_revision(frame: Frozen, name: str) -> int:
    """Return the revision of a Deployment's ReplicaSet, or 0 if it has none."""
    revision = (read_owner(frame, name) or NOTHING).get("revision", "")
    return int(revision) if revision.isdecimal() else 0


def list_owners(frame: Frozen) -> Iterator[tuple[str, Frozen]]:
    """Yield every object that has a row or a band, except the autoscalers."""
    for kind in OWNER_KINDS:
        for key, state in frame.get(GROUPS[kind], NOTHING).items():
            yield f"{kind}/{key}", state
    for name, state in frame.get("more_owners", NOTHING).items():
        if kind_of_owner(name) != AUTOSCALER:
            yield name, state
    # Without a controller of the user's, a custom resource is only data, as a Gateway is.
    if "custom" in frame and any(state.get("is_custom") for state in frame.components.values()):
        yield from frame.custom.items()


def find_pod_owner(pod: Frozen) -> str:
    """Return the owner of the row in which a Pod stands."""
    owner: str = pod["owner"]
    return STATIC if owner.startswith("Node/") else owner


def find_workload(name: str, state: Frozen | None) -> str:
    """Return the Deployment or CronJob that owns an owner, or else that owner itself."""
    parent: str = (state or NOTHING).get("owner", "")
    return parent if kind_of_owner(parent) in PARENTS else name


def list_claims(pod: Frozen) -> list[str]:
    """Return the keys of the PersistentVolumeClaims that a Pod mounts."""
    prefix = "PersistentVolumeClaim/"
    return [name.removeprefix(prefix) for name in pod.get("mounts", ()) if name.startswith(prefix)]


def is_left_out(pod: Frozen, service: Frozen) -> bool:
    """Return whether a Pod is ready, but lacks a label that a Service in its namespace selects."""
    if not (pod["ready"] and pod["counts"] and "labels" in pod):
        return False
    return any(pod.labels.get(key) != value for key, value in service.selector.items())


def is_silent(node: Frozen) -> bool:
    """Return whether a node's kubelet cannot report."""
    return not (node["has_power"] and node["is_reachable"] and node["kubelet"])
