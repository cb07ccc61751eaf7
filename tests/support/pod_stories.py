"""Generated runs of one node: Pods with probes, init containers, sidecars and volumes."""

import json
from random import Random
from typing import NamedTuple

from k8sedu.kube import kubelet

DURATION_S = 70
POD_NAMES = ("shop", "checkout-7d69448768-5lptw", "db-0", "cache")
VOLUMES = {
    "logs": {"emptyDir": {}},
    "orders": {"persistentVolumeClaim": {"claimName": "orders"}},
    "node-data": {"hostPath": {"path": "/srv/data"}},
    "settings": {"configMap": {"name": "settings"}},
    "labels": {"downwardAPI": {}},
}
SETTINGS = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}}
PHRASES = (
    *("", "serves after 4s", "serves after 30s", "hangs at 12s", "hangs from 8s to 20s"),
    *("crashes at 6s", "completes after 9s", "is unready from 10s to 25s", "ignores SIGTERM"),
    *("stops after 3s, hangs at 5s", "uses 50Mi, leaks 10Mi/s", "uses 600Mi, leaks 15Mi/s"),
)


class Story(NamedTuple):
    """The inputs of a run."""

    pods: dict[str, dict]
    """Name → spec."""
    behaviors: dict[str, str]
    script: list[str]


def build_container(rng, name, volumes):
    """Return a main container with some probes, mounts and a limit."""
    container = {"name": name, "image": f"{name}:1"}
    for kind in ("startup", "readiness", "liveness"):
        if rng.random() < (0.2 if kind == "startup" else 0.5):
            container[f"{kind}Probe"] = {
                "httpGet": {"port": 8080},
                "periodSeconds": rng.choice((2, 5, 10)),
                "failureThreshold": rng.choice((1, 2, 3)),
            }
    mounted = [volume for volume in volumes if rng.random() < 0.7]
    container["volumeMounts"] = [{"name": name, "mountPath": f"/{name}"} for name in mounted]
    if rng.random() < 0.4:
        container["resources"] = {"requests": {"memory": "50Mi"}, "limits": {"memory": "200Mi"}}
    if rng.random() < 0.2:
        container["lifecycle"] = {"preStop": {"sleep": {"seconds": 3}}}
    return container


def build_spec(rng):
    """Return the spec of a Pod."""
    volumes = rng.sample(sorted(VOLUMES), rng.choice((0, 1, 1, 2, 3, 5)))
    names = ("web", "log-shipper", "metrics-exporter")[: rng.choice((1, 1, 2, 3))]
    helpers = [
        {"name": "migrate", "image": "migrate:1"},
        {"name": "proxy", "image": "proxy:1", "restartPolicy": "Always"},
    ]
    return {
        "restartPolicy": rng.choice(("Always", "Always", "Always", "OnFailure", "Never")),
        "terminationGracePeriodSeconds": rng.choice((5, 30)),
        "volumes": [{"name": name, **VOLUMES[name]} for name in volumes],
        "initContainers": [helper for helper in helpers if rng.random() < 0.25],
        "containers": [build_container(rng, name, volumes) for name in names],
    }


def draw_story(seed):
    """Return the inputs for a seed."""
    rng = Random(seed)
    pods = {name: build_spec(rng) for name in POD_NAMES[: rng.choice((1, 1, 1, 2, 3, 4))]}
    behaviors = {}
    lines = ["disconnect", "reconnect"]
    for pod, spec in pods.items():
        lines += [f"delete {pod}", f"create {pod}", f"kill {pod}/pause", f"send {pod} 20"]
        if any(helper["name"] == "migrate" for helper in spec["initContainers"]):
            behaviors[f"{pod}/migrate"] = "completes after 3s"
        for container in spec["containers"]:
            target = f"{pod}/{container['name']}"
            behaviors[target] = rng.choice(PHRASES)
            lines += [f"kill {target}", f"fill {target}", f"exec {target} touch /tmp/a /logs/b"]
    times_s = sorted(rng.sample(range(6, 60), rng.randrange(5)))
    script = [f"at {time_s}s {rng.choice(lines)}" for time_s in times_s]
    return Story(pods, {name: text for name, text in behaviors.items() if text}, script)


def simulate_story(story):
    """Run a story on a node with 1Gi of memory."""
    pods = (
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
        for name, spec in story.pods.items()
    )
    manifest = "\n---\n".join(map(json.dumps, (SETTINGS, *pods)))
    behavior = "\n".join(f"{name}: {text}" for name, text in story.behaviors.items())
    return kubelet.simulate(manifest, behavior, story.script, duration_s=DURATION_S, memory="1Gi")
