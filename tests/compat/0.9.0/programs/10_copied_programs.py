"""What "Copy as Python" gave in two shops still runs, and its lines keep their outcomes."""

from pathlib import Path

from k8sedu import Trace

for name in ("service-shop", "fields"):
    names = {}
    exec((Path(__file__).parent.parent / f"copied/{name}.txt").read_text(encoding="utf-8"), names)
    (run,) = (value for value in names.values() if isinstance(value, Trace))
    print(name, [f"{line.kind} ({line.outcome})" for line in run.script])
