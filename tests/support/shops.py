"""Generated runs with customers, of a Service and of a cluster."""

from functools import cache
from random import Random

from k8sedu import kube, service
from k8sedu.trace import Trace

PROBE = "{httpGet: {path: /, port: 80}, periodSeconds: 1, failureThreshold: 2}"
SERVICE_LINES = ("crash web-1", "delete web-2", "unready web-1", "rollout", "scale 1", "scale 14")
CLUSTER_LINES = (
    "set image deployment/web web=web:2",
    "scale deployment web --replicas=0",
    "scale deployment web --replicas=12",
    "crash node-2",
    "isolate node-3",
    "cordon node-2",
    "stop kube-proxy/node-1",
    "rollout restart deployment/web",
)
BEHAVIORS = ("serves after 1s", "hangs at 6s", "crashes after 7s", "ignores SIGTERM")


def write_manifest(replicas: int = 3, *probes: str, cpu: str = "100m") -> str:
    """Return a Deployment `web` with these kinds of probes, and its Service."""
    fields = "".join(f"\n        {kind}Probe: {PROBE}" for kind in probes)
    return f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers:
      - name: web
        image: web:1
        resources: {{requests: {{cpu: {cpu}}}}}{fields}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec: {{selector: {{app: web}}, ports: [{{port: 80}}]}}
"""


def choose_shortest(pods, _rng):
    """Return the Pod with the shortest queue."""
    return min(pods, key=lambda pod: pod.in_flight)


def _draw_demand(rng: Random) -> str:
    rate, work_ms = rng.choice([(8, 100), (28, 100), (45, 100), (150, 20)])
    curve = rng.choice([f"{rate}/s", f"{rate}/s for 6s, then 0/s", f"2/s rising to {rate}/s in 4s"])
    habits = rng.choice(["", ", 2 retries", ", 1 retry", ", over 2 connections"])
    return f"{curve}, each takes {work_ms}ms, timeout {rng.choice([1, 3])}s{habits}"


@cache
def generate_run(seed: int, *, frames: bool = True) -> Trace:
    """Return a short run of a Service for an even seed, and of a cluster for an odd one."""
    rng = Random(seed)
    demand = _draw_demand(rng)
    lines = rng.sample(CLUSTER_LINES if seed % 2 else SERVICE_LINES, rng.randint(0, 2))
    script = [f"at {rng.randrange(4_000, 9_000)}ms {line}" for line in lines]
    script.append(f"at {rng.choice([0, 2_000, 2_350])}ms customers to web: {demand}")
    settings = {"seed": seed, "duration": "12s", "requests_per_s": 0, "frames": frames}
    if seed % 2:
        probes = rng.sample(["liveness", "readiness"], rng.randint(0, 2))
        behavior = f"at 0s image web:1 {rng.choice(BEHAVIORS)}"
        return kube.simulate(
            write_manifest(rng.randint(1, 5), *probes), [behavior, *script], **settings
        )
    variants = [{"mode": mode} for mode in service.MODES] + [{"affinity_seconds": 60}]
    if "connections" not in demand:
        variants.append({"balancer": choose_shortest})
    return service.simulate(script, pods=rng.randint(2, 5), **rng.choice(variants), **settings)
