"""Generate Pods for each student: different names and numbers, but questions of the same
difficulty.

>>> {name: slow(seed=3)[name] for name in ("app", "starts", "busy")}
{'app': 'feed', 'starts': [24, 36], 'busy': 29}
>>> print(generate_failing_pods(seed=3)[1])
feed: exits 1 at 16s
image mail:1: fails 1 times
news: is unready from 10s to 24s
shop: leaks 20Mi/s
wiki: hangs at 21s
"""

from random import Random
from typing import Any

from k8sedu.homework.judges.workloads.scenes import APPS, SERVICE, WORKLOAD

REPLICAS = 3
SERVICE_FILE = "service.yaml"
PROBE_S = 2
"""The period of the given probes, which have the default failure threshold."""


# -- probes ----------------------------------------------------------------------------------------


def slow(*, seed: int) -> dict[str, Any]:
    """Return a Deployment without probes, whose programs start slowly and are busy from time to
    time.

    `starts` is the shortest and the longest time in seconds until a program responds. A busy
    program stops responding for up to `busy` seconds, and then continues. A program that does not
    respond must be restarted: after `patience` seconds if it has never responded, after `notices`
    seconds if it has.
    """
    random = Random(seed)
    app = random.choice(APPS)
    version = random.randrange(2, 90)
    port = random.randrange(8000, 9000)
    starts = random.randrange(20, 111)
    busy = random.randrange(6, 61)
    old_image = f"{app}:{version}"
    new_image = f"{app}:{version + 1}"
    text = WORKLOAD.format(app=app, replicas=REPLICAS, image=old_image, surge="100%", unavailable=0)
    manifest = text.replace("  strategy:", "  minReadySeconds: 3\n  strategy:")
    service = SERVICE.format(app=app).removeprefix("---\n") + f"    targetPort: {port}\n"
    return {
        "app": app,
        "before": old_image,
        "image": new_image,
        "files": {SERVICE_FILE: service},
        "port": port,
        "manifest": manifest,
        "starts": [starts - 12, starts],
        "busy": busy,
        "patience": starts + 8,
        "notices": busy + 7,
    }


# -- kubectl outputs -------------------------------------------------------------------------------

POD = """\
apiVersion: v1
kind: Pod
metadata:
  name: {app}
spec:
  containers:
  - name: {app}
    image: {app}:1
"""
PROBE = """\
    {name}Probe:
      httpGet:
        port: 80
      periodSeconds: {period}
"""
LIMIT = """\
    resources:
      limits:
        memory: {limit}Mi
"""


def generate_failing_pods(*, seed: int) -> tuple[str, str]:
    """Return five Pods as a manifest, and what their containers do: `kubectl get pods` shows a
    different problem for each.
    """
    random = Random(seed)
    apps = random.sample(APPS, 5)
    ends_s = random.randrange(6, 17)
    full_s = random.randrange(8, 17)
    hangs_s = random.randrange(12, 25)
    unready_s = random.randrange(10, 21)
    growth = random.randrange(5, 31)
    ready_again_s = unready_s + random.randrange(10, 21)
    ending = random.choice(("exits 1 at", "completes after"))
    failed_pulls = random.randrange(1, 3)
    exiting, leaking, hanging, unready, unpullable = apps
    behaviors = {
        exiting: f"{exiting}: {ending} {ends_s}s",
        leaking: f"{leaking}: leaks {growth}Mi/s",
        hanging: f"{hanging}: hangs at {hangs_s}s",
        unready: f"{unready}: is unready from {unready_s}s to {ready_again_s}s",
        unpullable: f"image {unpullable}:1: fails {failed_pulls} times",
    }
    settings = {
        leaking: LIMIT.format(limit=growth * full_s),
        hanging: PROBE.format(name="liveness", period=PROBE_S),
        unready: PROBE.format(name="readiness", period=PROBE_S),
    }
    manifest = "---\n".join(POD.format(app=app) + settings.get(app, "") for app in sorted(apps))
    return manifest, "\n".join(behaviors[app] for app in sorted(apps))


# -- a measured run --------------------------------------------------------------------------------


def program(*, seed: int) -> dict[str, Any]:
    """Return a program: its initial memory, the growth of its memory, the CPU that it needs, and
    the age at which its Pods are replaced.
    """
    random = Random(seed)
    return {
        "memory_mi": random.randrange(40, 400),
        "grows_ki_per_s": random.randrange(100, 900),
        "cpu_milli": 10 * random.randrange(10, 90),
        "lasts_s": 60 * random.randrange(4, 11),
        "copies": random.randrange(3, 6),
    }


def measure(*, seed: int) -> dict[str, Any]:
    """Return the measurements of a program, taken every ten seconds: [second, CPU in millicores,
    memory in MiB]. The program runs for `lasts` seconds.
    """
    task = program(seed=seed)
    growth = task["grows_ki_per_s"]
    measured = [
        [second, task["cpu_milli"], round(task["memory_mi"] + growth * second / 1024, 1)]
        for second in range(10, 61, 10)
    ]
    return {"measured": measured, "lasts": task["lasts_s"], "seed": seed}
