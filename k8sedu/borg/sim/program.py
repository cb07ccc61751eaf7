"""A run of Borg as Python code. A scenario file has no room for machines and jobs."""

import json
from collections.abc import Mapping
from keyword import iskeyword
from typing import Any

from k8sedu.borg.job_lines import format_amounts
from k8sedu.borg.sim import Settings, call_of
from k8sedu.borg.sim.own_scorer import OwnScorer
from k8sedu.sim.grammar import format_time, split_time, write_line
from k8sedu.trace import Trace
from k8sedu.workload.resources import Resources

WORKLOAD_IMPORT = "from k8sedu.workload import Job, Machine, Resources, Workload"


def write_program(run: Trace) -> str:
    """Return code that simulates a run again, and shows it."""
    settings = dict(call_of(run).keywords)
    workload = settings.pop("workload")
    script = [write_line(*split_time(line)) for line in run.parameters.faults]
    imports = {"from k8sedu import borg", WORKLOAD_IMPORT}
    lines = []
    for name, values in (*workload._asdict().items(), ("script", script)):
        lines += [f"{name} = [", *(f"    {_write_value(value, imports)}," for value in values), "]"]
    keywords = {"seed": run.seed, "duration": format_time(run.duration_us)}
    keywords |= _drop_defaults(settings, Settings._field_defaults)
    # `Workload.of` would sort the jobs, and their order is a part of the run.
    arguments = ["Workload(machines, jobs)", "script", *_write_keywords(keywords, imports)]
    call = ["run = borg.simulate(", *(f"    {argument}," for argument in arguments), ")"]
    if Settings(**settings).list_own_scorers():
        call.insert(0, "# Define your scorer first.")
    return "\n".join([*sorted(imports), "", *lines, *call, 'run.play("scheduling")', ""])


def _write_value(value: Any, imports: set[str]) -> str:
    """Return an expression for a value, and add the imports that it needs."""
    if isinstance(value, str):
        return json.dumps(value, ensure_ascii=False)
    if isinstance(value, OwnScorer):
        name = value.policy.name
        return name if name.isidentifier() and not iskeyword(name) else "your_scorer"
    if isinstance(value, Resources):
        return f"Resources.of({', '.join(_write_keywords(format_amounts(value), imports))})"
    if isinstance(value, Mapping):
        pairs = (": ".join(_write_value(part, imports) for part in pair) for pair in value.items())
        return f"{{{', '.join(pairs)}}}"
    if hasattr(value, "_asdict"):
        kind = type(value)
        if not kind.__module__.startswith("k8sedu.workload"):
            imports.add(f"from {kind.__module__} import {kind.__name__}")
        fields = _drop_defaults(value._asdict(), kind._field_defaults)
        return f"{kind.__name__}({', '.join(_write_keywords(fields, imports))})"
    if isinstance(value, tuple | list):
        items = ", ".join(_write_value(item, imports) for item in value)
        return f"({items},)" if len(value) == 1 else f"({items})"
    return repr(value)


def _write_keywords(values: Mapping[str, Any], imports: set[str]) -> list[str]:
    return [f"{name}={_write_value(value, imports)}" for name, value in values.items()]


def _drop_defaults(values: Mapping[str, Any], defaults: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if (name, value) not in defaults.items()}
