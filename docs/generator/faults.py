"""The reference of faults and scenario lines, from the values that parse them."""

import inspect
import json
import pkgutil
import re
import textwrap
from typing import Any

from generator.markdown import code, docstring, prose, spans, table
from k8sedu.raft.scenario_settings import settings as settings_of
from k8sedu.sim.kinds import Kind, Kinds

SAMPLES = {
    "number": "1",
    "time": "20",
    "time with unit": "2s",
    "ratio": "0.5",
    "ppm": "1000",
    "switch": "on",
}
"""Form of an argument → a valid word. All other forms accept a name."""


def sample_line(kind: Kind, time: str, **words: str) -> str:
    """Return a line with the required arguments of a fault; `words` sets some of them by name."""
    line = ["at", time, kind.name]
    for number, part in enumerate(kind.parts, start=1):
        if not part.optional:
            line += [part.keyword, words.get(part.field) or SAMPLES.get(part.form, f"n{number}")]
    return " ".join(filter(None, line))


def _resolved(name: str) -> Any:
    return pkgutil.resolve_name(f"k8sedu.{name}")


def kinds(name: str) -> str:
    """Return each fault's line and effect, for a module or for a list like `raft.faults:FAULTS`."""
    source = _resolved(name)
    faults = Kinds.of(source) if inspect.ismodule(source) else source
    return table(("line", "what happens"), map(_row, faults))


def _row(kind: Kind) -> tuple[str, str]:
    notes = [prose(kind.meaning)]
    if kind.also:
        notes.append(f"Also written {spans(kind.also)}.")
    return f"`{kind.usage().replace('at MS', 'at TIME', 1)}`", " ".join(notes)


def described(name: str) -> str:
    """Return the docstring of a module that defines a kind of line, or of a class of settings."""
    text = inspect.getdoc(_resolved(name)) or ""
    return docstring(text) + "\n"


def lines(name: str) -> str:
    """Return only the example lines in the docstring of such a module."""
    text = _resolved(name).__doc__ or ""
    return code(textwrap.dedent("\n".join(re.findall(r"^(?: {4}|at \d).*", text, re.MULTILINE))))


def phrases(name: str) -> str:
    """Return the keys of a table of phrases, each of which is an example, as a list."""
    return "".join(f"- `{phrase}`\n" for phrase in _resolved(name))


def buttons(name: str) -> str:
    """Return a table of the phrases on a lab's buttons, with the line that each stands for."""
    rows = ((f"`{phrase}`", f"`{line}`") for phrase, line in _resolved(name).items())
    return table(("as the lab says it", "the same line"), rows)


def forms(name: str) -> str:
    """Return the syntax of each command in a table from verb to syntax."""
    return code(
        "\n".join(
            form if form.startswith(verb) else f"{verb} {form}"
            for verb, form in _resolved(name).items()
        )
    )


def settings(name: str) -> str:
    """Return the settings of a scenario of Raft or etcd, given the class of its parameters."""
    return spans(settings_of(_resolved(name))) + "\n"


def defaults(name: str) -> str:
    """Return the fields of a class of settings that a line can set, each with its default."""
    usual = _resolved(name)._field_defaults.items()
    plain = ((field, value) for field, value in usual if isinstance(value, int | float | str))
    return spans(f"{field} {json.dumps(value)}" for field, value in plain) + "\n"
