"""Stored runs keep their customers and the lines of their processes, and fork without the user's code."""

import warnings
from pathlib import Path

from k8sedu import K8sEduError, Trace


def load(name):
    return Trace.load(Path(__file__).parent.parent / f"traces/{name}.jsonl.gz")


def count(run, view, *columns):
    sizes = run.to_dataframe(view).groupby(list(columns)).size()
    return {" ".join(map(str, key)) if len(columns) > 1 else str(key): int(size) for key, size in sizes.items()}


def customers(run):
    return count(run, "customers", "outcome", "attempts")


def placements(run):
    return run.to_dataframe("placements")[["task", "machine", "outcome"]].fillna("-").values.tolist()


def replicas(run):
    return run[-1].frame.deployments["default/web"].replicas


def events(run):
    return len(run.where("watch_event"))


def list_past(run, end_us):
    return [(step.time_us, step.kind, step.actor) for step in run if step.time_us < end_us]


print("customers")
for name in ("customers-service", "customers-cluster", "own-balancer"):
    run = load(name)
    latency, queues = run.to_dataframe("latency").iloc[0], run.to_dataframe("queues")
    print(" ", name, count(run, "customers", "pod"), count(run, "customers", "cause"))
    print("   ", int(latency.answered), int(latency.lost), int(latency.waiting), round(latency.p50_ms), int(queues.length.max()), int(queues.wasted.max()))

CUT_OFF = "at 600ms isolate n3; at 700ms n1: put a 2"
# file: the lines to add, the new duration, and a fact of the run
CASES = {
    "customers-service": ("at 4s customers to web: 5/s", "5s", customers),
    "customers-cluster": ("at 7s customers to web: 0/s", "8s", customers),
    "own-balancer": ("at 2s scale 4", "3s", customers),
    "own-scorer": ("at 3s cancel web", "4s", placements),
    "process-borg": ("at 2s restart m1", "3s", placements),
    "process-scheduler": ("at 2s create cache cpu=1", "3s", placements),
    "process-service": ("at 3s scale 3", "4s", customers),
    "process-cluster": ("at 4s scale deployment/web --replicas=3", "5s", replicas),
    "defaults-etcd": (CUT_OFF, "6s", events),
    "watch-options": (CUT_OFF, "6s", events),
    "older-defaults-etcd": (CUT_OFF, "6s", events),
}
for name, (lines, duration, fact) in CASES.items():
    run = load(name)
    print(name, fact(run))
    for line in run.script:
        print(" ", line.time_us, line.kind, *line.targets, str(line.outcome))
    try:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", UserWarning)
            fork = run.fork(lines, duration=duration)
    except K8sEduError:
        print("  fork: refused")
        continue
    is_warned = any(issubclass(warning.category, UserWarning) for warning in caught)
    end_us = run[-1].time_us
    print("  fork: same past:", list_past(run, end_us) == list_past(fork, end_us), "warns:", is_warned, fact(fork))
