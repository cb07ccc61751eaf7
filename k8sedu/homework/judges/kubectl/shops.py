"""Generate a broken shop for each student: three applications, each with its own problem, and a
cluster that has no room for any of them.

The students' handbook describes what should be running. Students use kubectl to find out what is
wrong.

>>> handbook(seed=3)["apps"]["mail"]
{'image': 'mail:79', 'port': 8706, 'replicas': 2, 'cpu': '250m', 'claim': 'mail-data'}
>>> shop_of(handbook(seed=3)).troubles
('target port', 'replicas', 'request', 'cordon')
"""

from collections.abc import Callable, Mapping
from random import Random
from typing import Any, NamedTuple

from k8sedu.homework.judges.workloads.scenes import APPS

NEIGHBOR_APP = "reports"
NODES = 3
CPU = "250m"
APP = """\
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{name: {name}-data}}
spec:
  accessModes: [ReadWriteMany]
  resources: {{requests: {{storage: 1Gi}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec:
      containers:
      - name: {name}
        image: {image}
        resources: {{requests: {{cpu: 250m}}}}
        readinessProbe: {{httpGet: {{port: {port}}}, periodSeconds: 2}}
        volumeMounts: [{{name: data, mountPath: /data}}]
      volumes: [{{name: data, persistentVolumeClaim: {{claimName: {name}-data}}}}]
---
apiVersion: v1
kind: Service
metadata: {{name: {name}}}
spec:
  selector: {{app: {name}}}
  ports: [{{port: 80, targetPort: {port}}}]
---
"""
QUOTA = """\
apiVersion: v1
kind: ResourceQuota
metadata: {name: budget}
spec: {hard: {pods: "2"}}
"""


class App(NamedTuple):
    """The desired state of one of the shop's applications."""

    name: str
    image: str
    port: int
    replicas: int


class Shop(NamedTuple):
    """A broken shop: the applications that should run, the problems, and the commands that caused
    the problems.
    """

    apps: tuple[App, ...]
    troubles: tuple[str, ...]
    files: dict[str, str]
    lines: tuple[str, ...]


TROUBLES: dict[str, Callable[[App], tuple[str, str]]] = {
    "image": lambda app: (f"image: {app.image}", f"image: {_misspell_image(app)}"),
    "selector": lambda app: (
        f"  selector: {{app: {app.name}}}",
        f"  selector: {{app: {app.name}-web}}",
    ),
    "target port": lambda app: (f"targetPort: {app.port}", f"targetPort: {app.port + 10}"),
    "probe": lambda app: (f"httpGet: {{port: {app.port}}}", f"httpGet: {{port: {app.port - 10}}}"),
    "request": lambda _: ("cpu: 250m", "cpu: 250"),
    "replicas": lambda app: (f"replicas: {app.replicas}", "replicas: 0"),
    "claim": lambda app: (f"claimName: {app.name}-data", f"claimName: {app.name}-date"),
}
"""Problem in an application → function that returns the correct text for the manifest, and the
incorrect one.
"""
_NODE_NAMES = " ".join(f"node-{number + 1}" for number in range(NODES))
NO_ROOM = {
    "cordon": f"at 3s cordon {_NODE_NAMES}",
    "taint": "at 3s taint nodes --all repair=disk:NoSchedule",
    "quota": "at 3s apply -f budget.yaml",
}
"""The reason why a cluster does not accept more Pods → the command that caused the problem."""


def _misspell_image(app: App) -> str:
    return app.image.replace(":", ":v")


def handbook(*, seed: int) -> dict[str, Any]:
    """Return what should run in a student's shop, and the seed that selects its problems."""
    random = Random(seed)
    ports = random.sample(range(8100, 8900), 3)
    names = sorted(random.sample(APPS, 3))
    apps = {}
    for name, port in zip(names, ports, strict=True):
        apps[name] = {
            "image": f"{name}:{random.randrange(2, 90)}",
            "port": port,
            "replicas": random.randrange(2, 4),
            "cpu": CPU,
            "claim": f"{name}-data",
        }
    return {"seed": seed, "apps": apps}


def shop_of(given: Mapping[str, Any]) -> Shop:
    """Return the broken shop that belongs to a handbook."""
    random = Random(f"troubles of {given['seed']}")
    apps = tuple(
        App(name, app["image"], app["port"], app["replicas"]) for name, app in given["apps"].items()
    )
    troubles = random.sample(list(TROUBLES), len(apps))
    blocker = random.choice(list(NO_ROOM))
    files = {
        f"{NEIGHBOR_APP}.yaml": APP.format(
            name=NEIGHBOR_APP, image=f"{NEIGHBOR_APP}:1", port=8080, replicas=1
        ),
        "budget.yaml": QUOTA,
    }
    for app, trouble in zip(apps, troubles, strict=True):
        correct_text, broken_text = TROUBLES[trouble](app)
        files[f"{app.name}.yaml"] = APP.format(**app._asdict()).replace(correct_text, broken_text)
    images = [f"at 0s image {app.image} listens on {app.port}" for app in apps]
    pulls = [f"at 0s image {_misspell_image(app)} cannot be pulled" for app in apps]
    applied = [f"at 3s apply -f {app.name}.yaml" for app in apps]
    neighbor_lines = [
        f"at 0s image {NEIGHBOR_APP}:1 listens on 8080",
        f"at 0s apply -f {NEIGHBOR_APP}.yaml",
    ]
    return Shop(
        apps,
        (*troubles, blocker),
        files,
        (*images, *pulls, *neighbor_lines, NO_ROOM[blocker], *applied),
    )
