"""Generate shops and databases for each student: different names and numbers, but questions of the
same difficulty.

>>> {name: shop(seed=3)[name] for name in ("requests", "limit", "starts", "cost")}
{'requests': '300m', 'limit': '300m', 'starts': 10, 'cost': 714}
>>> shop(seed=3)["load"]
'80/s for 450s, rising to 1410/s in 180s, for 60s, 80/s for 240s, 1410/s for 60s, then 80/s, each
takes 8ms'
>>> sorted(database(seed=3))
['app', 'files', 'lines', 'manifest', 'nodes', 'replicas']
"""

from collections.abc import Mapping
from math import ceil
from random import Random
from typing import Any

from k8sedu.homework.judges.workloads.scenes import APPS

# -- an autoscaler's syncs -------------------------------------------------------------------------


def looks(*, seed: int) -> dict[str, Any]:
    """Return an autoscaler's rule, and the metrics that the autoscaler reads in five syncs: [Pods,
    CPU per Pod in millicores].

    The load is slightly too high, barely too high, far too high, much too low, and higher than the
    rule's maximum number of Pods can handle.
    """
    random = Random(seed)
    requests = random.choice((200, 250, 400, 500))
    target = random.choice((50, 60, 70))
    max_replicas = random.randrange(26, 46)
    target_usage = requests * target / 100

    def build_sync(pods: int, needed_pods: float) -> list[int]:
        return [pods, round(target_usage * needed_pods / pods)]

    few = random.randrange(4, 13)
    many = random.randrange(9, 21)
    idle = random.randrange(12, 21)
    slightly_high = build_sync(few, few + random.choice((2.5, 3.5)))
    barely_high = build_sync(many, many + 0.5)
    far_too_high = build_sync(few - 1, 3 * few)
    too_low = build_sync(idle, random.randrange(2, idle - 3) + 0.5)
    above_maximum = build_sync(max_replicas - 3, max_replicas + 4)
    syncs = [slightly_high, barely_high, far_too_high, too_low, above_maximum]
    return {"requests": requests, "target": target, "least": 2, "most": max_replicas, "seen": syncs}


# -- a shop and its rush ---------------------------------------------------------------------------

DAY_S = 1_800
LOST_PERCENT = 3
COST = 5.4
COST_MORE = 28
"""Maximum cost of a day: Pod minutes for each Pod that the rush keeps busy, plus a fixed amount.
The maximum is higher if Pods start slowly or the rush pauses for long.
"""
RISES_S = 180
RISES_FAST_S = 100
HIGH_S = 60
HPA = """\
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {app}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: {app}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target:
        type: Utilization
        averageUtilization: 80
"""


def shop(*, seed: int) -> dict[str, Any]:
    """Return a shop with a rush that pauses once for `pause` seconds, and the maximum cost of a
    day.

    A request takes `takes` milliseconds of CPU time, and a new Pod responds after `starts` seconds.
    """
    random = Random(seed)
    app = random.choice(APPS)
    limit = random.choice((200, 300, 400, 500))
    takes = random.choice((4, 5, 8, 10))
    pod_rate = limit / takes  # requests per second
    calm_pods = random.uniform(1.2, 2.2)
    rush_pods = 14 * 8 ** random.random()  # 14 to 112, uniform on a logarithmic scale
    calm = round(pod_rate * calm_pods / 10) * 10
    rush = round(pod_rate * rush_pods / 10) * 10
    starts = random.randrange(10, 26, 5)
    pause = random.randrange(50, 301, 10)
    minutes = COST + (starts + 35) / 6 + pause / 45
    request = limit // random.choice((1, 2, 4, 8))
    max_cost = ceil(minutes * rush / pod_rate) + COST_MORE
    scene = {
        "app": app,
        "manifest": HPA.format(app=app),
        "requests": f"{request}m",
        "limit": f"{limit}m",
        "takes": takes,
        "starts": starts,
        "calm": calm,
        "rush": rush,
        "pause": pause,
        "lost": LOST_PERCENT,
        "cost": max_cost,
    }
    return {**scene, "load": day(scene, seed=seed, is_faster=False)}


def day(scene: Mapping[str, Any], *, seed: int, is_faster: bool) -> str:
    """Return the load over a day. The rush begins at a random hour, and optionally builds up
    faster.
    """
    begins_s = Random(seed).randrange(300, 901, 5)
    rises_s = RISES_FAST_S if is_faster else RISES_S
    calm = scene["calm"]
    rush = scene["rush"]
    first_rush = f"{calm}/s for {begins_s}s, rising to {rush}/s in {rises_s}s, for {HIGH_S}s"
    second_rush = f"{calm}/s for {scene['pause']}s, {rush}/s for {HIGH_S}s"
    return f"{first_rush}, {second_rush}, then {calm}/s, each takes {scene['takes']}ms"


# -- a database ------------------------------------------------------------------------------------

CLASSES = """\
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {local}
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {network}
provisioner: pd.csi.storage.gke.io
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Service
metadata:
  name: {app}
spec:
  clusterIP: None
  selector:
    app: {app}
  ports:
  - port: 5432
"""
DATABASE = """\
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {app}
spec:
  replicas: {replicas}
  serviceName: {app}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Delete
  selector:
    matchLabels:
      app: {app}
  template:
    metadata:
      labels:
        app: {app}
    spec:
      tolerations:
      - operator: Exists
      containers:
      - name: {app}
        image: postgres:18
        volumeMounts:
        - name: {volume}
          mountPath: /data
      volumes:
      - name: {volume}
        emptyDir: {{}}
"""


def database(*, seed: int) -> dict[str, Any]:
    """Return a database that loses its data in four ways, and the StorageClasses of its cluster."""
    random = Random(seed)
    app = random.choice(APPS)
    volume = random.choice(("data", "files", "pages", "store", "tables"))
    local, network = random.sample(("bronze", "gold", "iron", "silver", "steel"), 2)
    replicas = random.randrange(2, 4)
    # The cluster already has a default StorageClass.
    lines = ["at 0s delete storageclass standard", "at 0s apply -f classes.yaml"]
    return {
        "app": app,
        "replicas": replicas,
        "manifest": DATABASE.format(app=app, volume=volume, replicas=replicas),
        "nodes": 2,
        "files": {"classes.yaml": CLASSES.format(app=app, local=local, network=network)},
        "lines": lines,
    }
