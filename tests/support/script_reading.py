"""Views read the record of a script, and never its text."""

import re
from collections.abc import Mapping

from k8sedu.sim.reconstruction import SCRIPTS
from support.layers import layer
from support.source import Module

PARSERS = (
    "k8sedu.sim.faults.",
    "k8sedu.sim.phrases.",
    "k8sedu.sim.reconstruction.",
    *(f"k8sedu.sim.grammar.{name}" for name in ("parse_time", "split_", "has_time", "words")),
)
STORED_LINES = re.compile(rf"""parameters(\.get\("|\["|\.)({"|".join(SCRIPTS)})\b""")
COPIERS = {"k8sedu.etcd.views.source", "k8sedu.etcd.views.wal.film", "k8sedu.etcd.views.trees.film"}
"""These pass the text on unchanged, for "copy scenario"."""
PROMPTS = {
    "k8sedu.stage.widgets.script_lab",
    "k8sedu.stage.widgets.lab_runs",
    "k8sedu.stage.widgets.puzzle_lab",
}
"""These parse what a reader types, to pass it to the simulation. They list only the record."""


def script_parsing(modules: Mapping[str, Module]) -> list[str]:
    """Return the views that import a parser of lines, or read the lines in a run's parameters."""
    violations = []
    for module in modules.values():
        if layer(module) != "views":
            continue
        violations += (
            f"{module.name}, line {name.line}: a view imports {name.target}; read run.script"
            for name in module.imports
            if f"{name.target}.".startswith(PARSERS)
            and not name.typing_only
            and module.name not in PROMPTS
        )
        if module.name not in COPIERS and (match := STORED_LINES.search(module.text)):
            violations.append(f"{module.name}: a view reads {match[0]}; read run.script")
    return violations
