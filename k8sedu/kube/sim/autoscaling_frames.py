"""The frames of `kube.autoscale`, in the form of a cluster's frames. They have no nodes."""

from functools import lru_cache

from k8sedu.trace import Frozen

KEY = "default/web"
AUTOSCALER = f"HorizontalPodAutoscaler/{KEY}"
DEPLOYMENT = f"Deployment/{KEY}"
IMAGES = ("web:1",)
STARTING_POD = Frozen(
    owner=f"ReplicaSet/{KEY}",
    node="",
    phase="ContainerCreating",
    ready=False,
    restarts=0,
    images=IMAGES,
    hash="",
    ip="",
    created_us=0,
    mounts=(),
    counts=True,
)
READY_POD = STARTING_POD.evolve(phase="Running", ready=True)
EMPTY_CLUSTER = Frozen(
    components=Frozen(),
    etcd=Frozen(members=Frozen(), leader="", term=0),
    nodes=Frozen(),
    services=Frozen({KEY: Frozen(selector=Frozen(), ip="", endpoints=(), answered=0, lost=0)}),
    others=(("HorizontalPodAutoscaler", KEY),),
    scaled=((AUTOSCALER, DEPLOYMENT),),
    events=(),
)


def name_pod(position: int) -> str:
    """Return the name under which a frame shows a Pod. The oldest Pod has the position 0."""
    return f"web-{position + 1}"


def build_frame(hpa_spec: Frozen, *, replicas: int, ready: int, decision: Frozen | None) -> Frozen:
    """Return the frame of a Deployment whose oldest Pods are ready."""
    frame = _build_workload(replicas, ready, hpa_spec["minReplicas"], hpa_spec["maxReplicas"])
    return frame if decision is None else frame.evolve(decisions=Frozen({AUTOSCALER: decision}))


@lru_cache(maxsize=4)  # consecutive frames share their Pods
def _build_workload(replicas: int, ready: int, min_replicas: int, max_replicas: int) -> Frozen:
    pods = {
        f"default/{name_pod(position)}": READY_POD if position < ready else STARTING_POD
        for position in range(replicas)
    }
    status = Frozen(replicas=replicas, ready=ready, available=ready, revision="1", images=IMAGES)
    deployment = status.evolve(
        updated=replicas, most=replicas, least=replicas, paused=False, condition=""
    )
    replica_set = status.evolve(owner=DEPLOYMENT, there=replicas, hash="", is_observed=True)
    service = EMPTY_CLUSTER.services[KEY].evolve(endpoints=tuple(pods)[:ready])
    return EMPTY_CLUSTER.evolve(
        deployments=Frozen({KEY: deployment}),
        sets=Frozen({KEY: replica_set}),
        pods=Frozen(pods),
        services=Frozen({KEY: service}),
        more_owners=Frozen(
            {AUTOSCALER: Frozen(min_replicas=min_replicas, max_replicas=max_replicas)}
        ),
    )
