"""Generate a cluster for each student: different names and numbers, but questions of the same
difficulty.

>>> stuck_at_quota(seed=3)["lines"][0]
'at 0s apply -f blog.yaml'
>>> sorted(hurry(seed=3))
['app', 'bad', 'cost', 'files', 'image', 'lines', 'manifest', 'nodes', 'ready', 'seconds']
"""

from functools import partial
from math import ceil
from random import Random
from typing import Any

APPS = ("cart", "feed", "mail", "news", "shop", "wiki")
MORE_APPS = (*APPS, "bank", "blog", "chat", "food", "game", "gift", "quiz", "taxi", "tour", "vote")
"""A patch names only the application, so these keep a neighbor's repair from working."""

WORKLOAD = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {app}
spec:
  replicas: {replicas}
  selector:
    matchLabels:
      app: {app}
  strategy:
    rollingUpdate:
      maxSurge: {surge}
      maxUnavailable: {unavailable}
  template:
    metadata:
      labels:
        app: {app}
    spec:
      containers:
      - name: {app}
        image: {image}
"""
SERVICE = """\
---
apiVersion: v1
kind: Service
metadata:
  name: {app}
spec:
  selector:
    app: {app}
  ports:
  - port: 80
"""
QUOTA = """\
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: department
spec:
  hard:
    pods: "{replicas}"
"""


def rollout(random: Random) -> dict[str, Any]:
    """Return a Deployment's numbers, with percentages for `maxSurge` and `maxUnavailable` that do
    not give whole numbers of Pods.
    """
    replicas = random.choice((6, 7, 9, 10, 11))
    return {
        "replicas": replicas,
        "maxSurge": f"{random.choice((15, 25, 35))}%",
        "maxUnavailable": f"{random.choice((20, 25, 35))}%",
    }


# -- stuck rollouts --------------------------------------------------------------------------------


def stuck_at_quota(*, seed: int) -> dict[str, Any]:
    """Return a cluster whose rollout is stuck. It always has four Pods and a full quota, so that a
    repair earns the same for every student.

    `files` and `lines` lead to that state: pass them to `kube.simulate(files, commands=lines,
    nodes=nodes)`. `image` is the image that should run, and `manifest` the Deployment as it is now.
    """
    random = Random(seed)
    app = random.choice(MORE_APPS)
    replicas = random.choice([4])  # without this draw, a student's seed would give another version
    version = f"{random.randrange(1, 5)}.{random.randrange(1, 9)}"
    new_image = f"{app}:{version}.1"
    format_workload = partial(WORKLOAD.format, app=app, replicas=replicas, surge=1, unavailable=0)
    other_objects = SERVICE.format(app=app) + QUOTA.format(replicas=replicas)
    return {
        "app": app,
        "image": new_image,
        "nodes": 3,
        "files": {f"{app}.yaml": format_workload(image=f"{app}:{version}.0") + other_objects},
        "lines": [
            f"at 0s apply -f {app}.yaml",
            f"at 20s set image deployment/{app} {app}={new_image}",
        ],
        "manifest": format_workload(image=new_image),
    }


# -- a fast rollout --------------------------------------------------------------------------------

_FEASIBLE_ROLLOUTS = ((6, 1, 1), (6, 2, 1), (8, 1, 1), (8, 2, 2), (9, 1, 2), (9, 2, 1))
"""The replicas, `maxSurge` and `maxUnavailable` from which a student's limits are derived."""


def hurry(*, seed: int) -> dict[str, Any]:
    """Return a Deployment whose programs take a while to respond, and the limits for its next
    rollout.

    At least `ready` Pods must be ready at all times; the rollout must finish within `seconds`; each
    extra Pod costs 1 per second, and the total cost is at most `cost`. `bad` is a version that
    crashes some seconds after it starts to respond.
    """
    random = Random(seed)
    app = random.choice(APPS)
    version = random.randrange(2, 9)
    replicas, surge, unavailable = random.choice(_FEASIBLE_ROLLOUTS)
    serves_s = random.randrange(2, 5)
    lives_s = random.randrange(3, 6)
    old_image, new_image, bad_image = (f"{app}:{version + number}" for number in range(3))
    text = WORKLOAD.format(
        app=app, replicas=replicas, image=old_image, surge="25%", unavailable="25%"
    )
    waves = ceil(replicas / (surge + unavailable))
    seconds = waves * (WAVE_S + serves_s + lives_s)
    serves = f"serves after {serves_s}s"
    lines = [
        "at 0s apply -f service.yaml",
        f"at 0s image {old_image} {serves}",
        f"at 0s image {new_image} {serves}",
        f"at 0s image {bad_image} {serves}, crashes after {serves_s + lives_s}s",
    ]
    service = SERVICE.format(app=app).removeprefix("---\n")
    return {
        "app": app,
        "image": new_image,
        "bad": bad_image,
        "manifest": text,
        "files": {"service.yaml": service},
        "lines": lines,
        "nodes": 3,
        "ready": replicas - unavailable,
        "seconds": seconds,
        "cost": surge * seconds,
    }


WAVE_S = 4
"""Time from the creation of a Pod until it counts as available, in addition to its program's start
and `minReadySeconds`.
"""
