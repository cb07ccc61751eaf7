"""Convert a laboratory session to a scenario or to a Python program. Both produce the same run."""

from functools import lru_cache
from typing import Any

from k8sedu.kube.apiserver.capacity import RUNS_AT_MOST
from k8sedu.kube.kubectl.preparation import NODES
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.proxy_release import read_stored_settings
from k8sedu.kube.sim.settings import Settings
from k8sedu.limits import LAB_REPLICAS
from k8sedu.sim.faults import Fault
from k8sedu.sim.scenario import Scenario
from k8sedu.trace import Frozen, Trace

BASIC_PARAMETERS = ("nodes", "seed", "duration_ms")


def scenario_of(trace: Trace) -> Scenario:
    """Return a laboratory's run as a scenario. The scenario reads its manifests from files in its
    own folder.
    """
    parameters = trace.parameters
    lines = tuple(map(_parse_line, parameters.lines))
    return Scenario(
        SYSTEM,
        Frozen(
            nodes=parameters.nodes,
            seed=trace.seed,
            duration_ms=parameters.duration_ms,
            **_find_custom_settings(trace),
        ),
        lines,
    )


@lru_cache(maxsize=4_096)
def _parse_line(line: str) -> Fault:
    """Parse a line, with a cache: a lab reads all lines of its run again for each action."""
    return Fault.parse(line, SYSTEM)


def scenario_text(trace: Trace) -> str:
    """Return the scenario as text, with the manifests as comments."""
    parts = [scenario_of(trace).format()]
    for name, text in list_used_manifests(trace):
        parts.append(f"\n# {name}, in the folder of this file:\n")
        parts.extend(f"#   {line}\n" for line in text.splitlines())
    return "".join(parts)


def program(trace: Trace, view: str = "") -> str:
    """Return the run as a Python program, which plays this view or the default one."""
    showing = f'trace.play("{view}")' if view else "kube.views.play(trace)"
    parameters = trace.parameters
    files = "".join(
        f"    {name!r}: {_quote_string(text)},\n" for name, text in list_used_manifests(trace)
    )
    lines = "".join(f"    {line!r},\n" for line in parameters.lines)
    extra_arguments = "".join(
        f", {name}={value!r}" for name, value in _find_custom_settings(trace).items()
    )
    return (
        f"from k8sedu import kube\n\nfiles = {{\n{files}}}\nlines = [\n{lines}]\ntrace ="
        f" kube.simulate(files, commands=lines, nodes={parameters.nodes}, seed={trace.seed},"
        f" duration_s={parameters.duration_ms / 1_000:.12g}{extra_arguments})\n{showing}\n"
    )


def _find_custom_settings(trace: Trace) -> dict[str, Any]:
    """Return the settings that differ from their defaults, and the quota with which a copy refuses
    the same lines as the laboratory.
    """
    parameters = read_stored_settings(trace.parameters)
    defaults = {**Settings()._asdict(), "without": ()}
    stored = {name: parameters.get(name) for name in defaults if name not in BASIC_PARAMETERS}
    settings = {
        name: value for name, value in stored.items() if value not in (defaults[name], None)
    }
    was_refused = any(RUNS_AT_MOST in step.detail.problem for step in trace.where("answer"))
    return settings | ({"replica_quota": LAB_REPLICAS.most} if was_refused else {})


def _quote_string(text: str) -> str:
    """Return a string as Python source, with triple quotes if possible."""
    needs_escapes = '"""' in text or "\\" in text or text.endswith('"')
    return repr(text) if needs_escapes else f'"""\\\n{text}"""'


def list_used_manifests(trace: Trace) -> list[tuple[str, str]]:
    """Return the names and texts of the manifests that the run uses."""
    return [
        (name, text)
        for name, text in trace.parameters.files.items()
        if name == NODES or any(name in line for line in trace.parameters.lines)
    ]
