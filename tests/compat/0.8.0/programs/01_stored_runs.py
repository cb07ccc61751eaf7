"""Stored runs keep the outcomes of their lines, explain a name, and can be forked."""

from pathlib import Path

from k8sedu import Trace

CASES = {
    "raft": ("n1", "at 800ms crash n2"),
    "etcd": ("a", "at 1500ms c2: get a"),
    "borg": ("m1", "at 8500ms crash m1"),
    "scheduler": ("db", "at 7500ms cordon n1"),
    "service": ("web-1", "at 3500ms kill web-3"),
    "kube": ("node-2", "at 7s uncordon node-2"),
    "kubelet": ("web", None),
}
for file, (name, line) in CASES.items():
    run = Trace.load(Path(__file__).parent.parent / f"traces/{file}.jsonl.gz")
    print(file)
    for record in run.script:
        print(" ", record.time_us, record.kind, *record.targets, [str(record.outcome), record.reason])
    print("  explains:", bool(run.explain(name).state))
    if line:
        print("  forks:", run.fork(line).script[-1].kind)
