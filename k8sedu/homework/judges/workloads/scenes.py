"""Generate a cluster for each student: different names and numbers, but questions of the same
difficulty.

>>> stuck(seed=3)["lines"][0]
'at 0s apply -f feed.yaml'
>>> sorted(hurry(seed=3))
['app', 'bad', 'cost', 'files', 'image', 'lines', 'manifest', 'nodes', 'ready', 'seconds']
"""

import re
from collections.abc import Callable, Sequence
from math import ceil
from random import Random
from typing import Any

type Reason = Callable[[str, int, str, str], dict[str, Any]]
"""Takes an application, its replicas, and its old and new image, and returns a stuck cluster."""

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
REQUEST = """\
        resources:
          requests:
            cpu: "1"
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
    """Return a cluster like that of `stuck`, but always with four Pods and a full quota, so that a
    repair earns the same for every student. `manifest` is the Deployment as it is now.
    """
    scene = _draw_stuck_cluster(Random(seed), MORE_APPS, [4], [_block_by_quota])
    app = scene["app"]
    old_manifest, _, _ = scene["files"][f"{app}.yaml"].partition("---")
    return {**scene, "manifest": re.sub("(?<=image: ).*", scene["image"], old_manifest)}


def stuck(*, seed: int) -> dict[str, Any]:
    """Return a cluster with a rollout that is stuck for one of five reasons, as up to 0.8.0.

    `files` and `lines` lead to that state: pass them to `kube.simulate(files, commands=lines,
    nodes=nodes)`. `image` is the image that should run.
    """
    return _draw_stuck_cluster(Random(seed), APPS, range(4, 7), REASONS)


def _draw_stuck_cluster(
    random: Random, apps: Sequence[str], sizes: Sequence[int], reasons: Sequence[Reason]
) -> dict[str, Any]:
    app = random.choice(apps)
    replicas = random.choice(sizes)
    version = f"{random.randrange(1, 5)}.{random.randrange(1, 9)}"
    build_scenario = random.choice(reasons)
    old_image = f"{app}:{version}.0"
    new_image = f"{app}:{version}.1"
    return {
        "app": app,
        "image": new_image,
        "nodes": 3,
        **build_scenario(app, replicas, old_image, new_image),
    }


def _format_workload(
    app: str, replicas: int, image: str, *, surge: int = 1, container_lines: str = ""
) -> str:
    text = WORKLOAD.format(
        app=app, replicas=replicas, image=image, surge=surge, unavailable=1 - surge
    )
    return text + container_lines + SERVICE.format(app=app)


def _format_update_line(app: str, image: str) -> str:
    return f"at 20s set image deployment/{app} {app}={image}"


def _block_by_readiness(app: str, replicas: int, old_image: str, new_image: str) -> dict[str, Any]:
    """The next version never becomes ready, but the version after that one does."""
    lines = [
        f"at 0s apply -f {app}.yaml",
        f"at 0s image {new_image} is never ready",
        _format_update_line(app, new_image),
    ]
    return {
        "files": {f"{app}.yaml": _format_workload(app, replicas, old_image)},
        "lines": lines,
        "image": f"{new_image[:-1]}2",
    }


def _block_by_quota(app: str, replicas: int, old_image: str, new_image: str) -> dict[str, Any]:
    """The namespace's quota equals the current number of Pods."""
    text = _format_workload(app, replicas, old_image) + QUOTA.format(replicas=replicas)
    return {
        "files": {f"{app}.yaml": text},
        "lines": [f"at 0s apply -f {app}.yaml", _format_update_line(app, new_image)],
    }


def _block_by_full_nodes(app: str, replicas: int, old_image: str, new_image: str) -> dict[str, Any]:
    """This application and another one fill two nodes with four cores each."""
    batch_manifest = (
        WORKLOAD.format(app="batch", replicas=8 - replicas, image="batch:1", surge=1, unavailable=0)
        + REQUEST
    )
    files = {
        "batch.yaml": batch_manifest,
        f"{app}.yaml": _format_workload(app, replicas, old_image, container_lines=REQUEST),
    }
    return {
        "files": files,
        "lines": [
            "at 0s apply -f batch.yaml",
            f"at 0s apply -f {app}.yaml",
            _format_update_line(app, new_image),
        ],
        "nodes": 2,
    }


def _block_by_pause(app: str, replicas: int, old_image: str, new_image: str) -> dict[str, Any]:
    """The Deployment was paused."""
    lines = [
        f"at 0s apply -f {app}.yaml",
        f"at 10s rollout pause deployment/{app}",
        _format_update_line(app, new_image),
    ]
    return {"files": {f"{app}.yaml": _format_workload(app, replicas, old_image)}, "lines": lines}


def _block_by_selector(app: str, replicas: int, old_image: str, new_image: str) -> dict[str, Any]:
    """The manifest of the next version has different labels, which the selector does not match."""
    text = _format_workload(app, replicas, new_image)
    head, template, tail = text.partition("  template:\n")
    major_version = new_image.partition(":")[2][0]
    relabeled = head + template + tail.replace(f"app: {app}\n", f"app: {app}-{major_version}\n", 1)
    files = {
        f"{app}.yaml": _format_workload(app, replicas, old_image),
        f"{app}-next.yaml": relabeled,
    }
    return {
        "files": files,
        "lines": [f"at 0s apply -f {app}.yaml", f"at 20s apply -f {app}-next.yaml"],
    }


REASONS: tuple[Reason, ...] = (
    _block_by_readiness,
    _block_by_quota,
    _block_by_full_nodes,
    _block_by_pause,
    _block_by_selector,
)
"""Reasons for a stuck rollout."""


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
