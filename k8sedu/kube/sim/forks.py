"""Fork a run of a cluster. The fork repeats the run from its files, lines and settings."""

from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.kubectl.command import words_of
from k8sedu.kube.kubectl.verbs import verb_of
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.run import create_call
from k8sedu.kube.sim.scripts import read_named_files
from k8sedu.kube.sim.settings import Settings
from k8sedu.limits import LAB_REPLICAS
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults, script_lines
from k8sedu.sim.grammar import split_time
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


def vary(run: Trace, faults: Iterable[Fault], *, duration_us: int, **options: Any) -> Trace:
    """Simulate a run from its beginning with more lines; see `Verbs.vary`."""
    call = find_call(run, _rebuild_call).with_lines(faults, duration_us)
    files = {**call.keywords["files"], **options["files"]}
    simulate = partial(call.simulate, files=files, replica_quota=LAB_REPLICAS.most)
    return call._replace(simulate=simulate).run(**options)


def spell_line(line: Fault) -> str:
    """Return a line without its time. A command begins with its verb, wherever its flags are."""
    text = split_time(line.format(SYSTEM))[1]
    if line.kind == "command":
        with suppress(K8sEduError):
            verb, arguments = verb_of(words_of(text))
            return " ".join([verb, *arguments])
    return text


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
