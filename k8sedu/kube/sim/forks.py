"""Fork a run of a cluster. The fork repeats the run from its files, lines and settings."""

from __future__ import annotations

from functools import partial

from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.run import create_call
from k8sedu.kube.sim.scripts import read_named_files
from k8sedu.kube.sim.settings import Settings
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults, script_lines
from k8sedu.trace import Trace
from k8sedu.workload.sim.reruns import Call, find_call


def fork(
    run: Trace, script: OneOrMoreFaults, *, at_ms: float | None, duration_ms: float | None
) -> Trace:
    """Repeat a run with more lines in its script; this is `Trace.fork`."""
    call = find_call(run, _rebuild_call)
    lines = script_lines(script)
    files = read_named_files(lines, call.keywords["files"])
    if at_ms == 0:
        # The manifests are not part of the script that the fork replaces.
        lines = [*filter(_applies_manifest, call.faults), *lines]
    call = call._replace(simulate=partial(call.simulate, files=files))
    return call.fork(run, lines, at_ms=at_ms, duration_ms=duration_ms)


def _applies_manifest(line: Fault) -> bool:
    return not line.at_us and line.arguments.get("text", "").startswith("apply ")


def _rebuild_call(run: Trace) -> Call:
    parameters = run.parameters
    return create_call(
        Settings.thaw(parameters),
        read_faults(parameters["lines"], SYSTEM),
        files=parameters["files"],
        without=parameters["without"],
    )
