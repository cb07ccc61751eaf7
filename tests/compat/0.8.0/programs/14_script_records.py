"""Stored runs keep the record of their script, explain a name, and fork with their own settings."""

from pathlib import Path

from k8sedu import Trace


def roles(run):
    return {name: (str(node.role), node.term) for name, node in run[-1].frame.nodes.items() if node.status == "up"}


def records(run):
    return run.to_dataframe("trees").revision.tolist()


def count(view, column):
    return lambda run: {str(key): int(number) for key, number in run.to_dataframe(view).groupby(column).size().items()}


# file: the name to explain, the line to add, the new duration, and a fact of the run
CASES = {
    "raft": ("n1", "at 710ms heal", "900ms", roles),
    "raft-process": ("n3", "at 610ms restart n3", "800ms", roles),
    "etcd": ("lease 7", "at 1300ms c1: revoke 7", "1.5s", records),
    "etcd-older-defaults": ("lease 7", "at 1300ms c1: revoke 7", "1.5s", records),
    "borg": ("report/0", "at 20.5s cancel web", "22s", count("placements", "outcome")),
    "scheduler-lab": ("batch", "at 12.5s untaint n2 gpu", "14s", count("placements", "outcome")),
    "service": ("web-1", "at 3.1s start web-4", "4s", count("requests", "outcome")),
    "service-older-defaults": ("web-1", "at 3.1s start web-4", "4s", count("requests", "outcome")),
    "cluster": ("web", "at 9s rollout undo deployment/web", "15s", lambda run: run[-1].frame.deployments["default/web"].images),
    "kubelet-lab": ("web", None, None, lambda run: run[-1].frame.pods.web.containers.app.restarts),
}
for file, (name, line, duration, fact) in CASES.items():
    run = Trace.load(Path(__file__).parent.parent / f"traces/script-{file}.jsonl.gz")
    print(file, fact(run))
    for row in run.to_dataframe("script").itertuples():
        print(" ", row.time_ms, row.kind, *row.targets, [str(row.outcome), row.reason], row.outcome_ms, list(row.steps))
    print("  has causes:", name, bool(run.explain(name).causes))
    if not line:  # 0.8.0 cannot fork a run of the kubelet
        continue
    fork = run.fork(line, duration=duration)
    added = fork.script[-1]
    past = [[(step.time_us, step.kind, step.actor) for step in each if step.time_us < min(added.time_us, run[-1].time_us)] for each in (run, fork)]
    print("  fork:", added.kind, str(added.outcome), "same past:", past[0] == past[1], fact(fork))
