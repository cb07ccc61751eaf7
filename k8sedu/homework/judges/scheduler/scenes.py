"""Generate a cluster for each student: different names, teams and sizes, but the same mistakes to
find.

>>> scene = pending(seed=1)
>>> sorted(scene), len(scene["nodes"])
(['manifest', 'nodes', 'owner'], 8)
"""

from collections.abc import Mapping, Sequence
from random import Random
from typing import Any

from k8sedu.kube.scheduler.builders import ZONE

TEAMS = ("atlas", "basil", "cedar", "delta", "ember", "fjord")
DISKS = (
    ("disk", "disktype"),
    ("storage", "storage-class"),
    ("drive", "drive-type"),
    ("volume", "volumes"),
)
"""Pairs of label keys: the key on the nodes, and the wrong key in the manifest."""
REGIONS = ("oslo", "porto", "quito", "riga", "sofia", "turin")
APPS = ("api", "cart", "feed", "mail", "shop", "wiki")


def pending(*, seed: int) -> dict[str, Any]:
    """Return a Pod that does not fit on any node, its manifest, and eight nodes, including the one
    on which it should run.

    The manifest has the wrong label key and the wrong taint value. `owner` is the team whose nodes
    the Pod may use.
    """
    random = Random(seed)
    owner, other = random.sample(TEAMS, 2)
    key, wrong_key = random.choice(DISKS)
    gib = random.choice([2, 4, 6])
    owner_taint = _build_taint("dedicated", owner)
    other_taint = _build_taint("dedicated", other)
    fast = {key: "ssd"}
    slow = {key: "hdd"}
    maintenance = _build_taint("maintenance", "planned", "NoExecute")
    # Labels, taints, eighths of the memory in use, and whether the node is cordoned. Only the
    # first node is right.
    kinds: list[tuple[Mapping[str, str], list[dict[str, str]], int, bool]] = [
        (fast, [owner_taint], 2, False),
        (fast, [other_taint], 0, False),
        (fast, [maintenance], 0, False),
        (fast, [owner_taint], 8, False),
        (slow, [owner_taint], 0, False),
        (fast, [owner_taint], 0, True),
        (slow, [], 0, False),
        ({}, [owner_taint], 0, False),
    ]
    random.shuffle(kinds)
    names = random.sample(range(10, 100), len(kinds))
    pod_mib = gib * 1024
    nodes = []
    for name, (labels, taints, eighths, cordoned) in zip(names, kinds, strict=True):
        node = _build_node(
            f"node-{name}",
            labels,
            taints=taints,
            memory=8 * pod_mib,
            used_memory=eighths * pod_mib,
            cordoned=cordoned,
        )
        nodes.append(node)
    text = PENDING.format(
        app=_generate_app_name(random), key=wrong_key, value=f"team-{owner}", gib=gib
    )
    return {"owner": owner, "nodes": nodes, "manifest": text}


PENDING = """\
apiVersion: v1
kind: Pod
metadata:
  name: {app}
  namespace: default
  labels:
    app: {app}
spec:
  nodeSelector:
    {key}: ssd
  tolerations:
  - key: dedicated
    operator: Equal
    value: {value}
    effect: NoSchedule
  containers:
  - name: main
    image: registry.example/{app}:1
    resources:
      requests:
        cpu: 500m
        memory: {gib}Gi
"""


def spreading(*, seed: int) -> dict[str, Any]:
    """Return a Deployment without scheduling rules, and nine nodes in three zones, one of which is
    far emptier than the others.
    """
    random = Random(seed)
    region = random.choice(REGIONS)
    app = _generate_app_name(random)
    zones = [f"{region}-{letter}" for letter in random.sample("abc", 3)]
    nodes = _generate_zoned_nodes(random, zones, used_cpu=(0, 12_000, 12_000), per_zone=3)
    return {"app": app, "nodes": nodes, "manifest": SPREADING.format(app=app, replicas=6)}


SPREADING = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {app}
  namespace: default
spec:
  replicas: {replicas}
  selector:
    matchLabels:
      app: {app}
  template:
    metadata:
      labels:
        app: {app}
        tier: web
    spec:
      containers:
      - name: main
        image: registry.example/{app}:1
        resources:
          requests:
            cpu: 500m
"""


def following(*, seed: int) -> dict[str, Any]:
    """Return a Deployment that should run in the zones of its cache and not on spot machines, with
    a manifest that does not match this description.
    """
    random = Random(seed)
    region = random.choice(REGIONS)
    app = _generate_app_name(random)
    zones = [f"{region}-{letter}" for letter in random.sample("abc", 3)]
    cache = f"{app}-cache"
    nodes = _generate_zoned_nodes(random, zones, used_cpu=(0, 0, 0), per_zone=3)
    for index, node in enumerate(nodes):
        # A zone has an empty spot machine, one with room, and a full one.
        is_spot = index % 3 == 0
        used_cpu = (0, 8_000, 16_000)[index % 3]
        node["labels"]["lifecycle"] = "spot" if is_spot else "reserved"
        node["requested"] = {"cpu": used_cpu, "memory": 0, "pods": 1 if used_cpu else 0}
    for node in (nodes[2], nodes[5]):
        node["running"] = [{"app": cache}]
    text = FOLLOWING.format(app=app, cache=f"{app}-cach")
    return {"app": app, "cache": cache, "nodes": nodes, "manifest": text}


FOLLOWING = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {app}
  namespace: default
spec:
  replicas: 4
  selector:
    matchLabels:
      app: {app}
  template:
    metadata:
      labels:
        app: {app}
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: lifecycle
                operator: In
                values: [spot]
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                app: {cache}
      containers:
      - name: main
        image: registry.example/{app}:1
        resources:
          requests:
            cpu: 500m
"""


def nodes_in(
    zones: Sequence[str], *, each: int = 1, full: Sequence[str] = ()
) -> list[dict[str, Any]]:
    """Return a cluster that a student has not seen, with this many nodes in each zone. Some zones
    are full.

    >>> [node["name"] for node in nodes_in(["a", "b"], full=["b"])]
    ['a-1', 'b-1']
    """
    places = [(zone, number) for zone in zones for number in range(1, each + 1)]
    return [
        _build_node(f"{zone}-{number}", {ZONE: zone}, used_cpu=16_000 if zone in full else 0)
        for zone, number in places
    ]


def _generate_app_name(random: Random) -> str:
    """Return a name that is almost unique, so that a manifest copied from another student is
    noticed.
    """
    return f"{random.choice(APPS)}-{random.randrange(10, 100)}"


def _generate_zoned_nodes(
    random: Random, zones: Sequence[str], *, used_cpu: Sequence[int], per_zone: int
) -> list[dict[str, Any]]:
    """Return this many nodes in each zone, with the given number of cores in use, zone by zone."""
    names = random.sample(range(10, 100), len(zones) * per_zone)
    places = [
        (zone, cpu) for zone, cpu in zip(zones, used_cpu, strict=True) for _ in range(per_zone)
    ]
    return [
        _build_node(f"node-{name}", {ZONE: zone}, used_cpu=cpu)
        for name, (zone, cpu) in zip(names, places, strict=True)
    ]


def _build_node(
    name: str,
    labels: Mapping[str, str],
    *,
    taints: Sequence[Mapping[str, str]] = (),
    memory: int = 65_536,
    used_memory: int = 0,
    used_cpu: int = 0,
    cordoned: bool = False,
) -> dict[str, Any]:
    requested = {
        "cpu": used_cpu,
        "memory": used_memory,
        "pods": 1 if used_memory or used_cpu else 0,
    }
    return {
        "name": name,
        "labels": dict(labels),
        "taints": [dict(taint) for taint in taints],
        "unschedulable": cordoned,
        "allocatable": {"cpu": 16_000, "memory": memory, "pods": 110},
        "requested": requested,
    }


def _build_taint(key: str, value: str, effect: str = "NoSchedule") -> dict[str, str]:
    return {"key": key, "value": value, "effect": effect}
