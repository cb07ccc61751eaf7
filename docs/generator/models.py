"""The settings, views, tables and graphs of the six subjects' models, read from the code."""

import inspect
import json
import re
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import cache
from pkgutil import resolve_name

import k8sedu
from generator.markdown import prose, spans, table
from k8sedu.trace.verbs import VERB_OF, View, verbs_of

MODELS = ("raft", "etcd", "store", "borg", "scheduler", "service")
"""`store` stands for `etcd.run_commands`; each other name has a `simulate`."""
ENTRY = re.compile(r"^ {4}(\w+): (.*(?:\n {8}.*)*)", re.MULTILINE)
"""An argument in a docstring, with its continuation lines."""
SPELLED_OTHERWISE = {"script", "faults", "duration_ms"}
"""The script, and the arguments that only repeat it or `duration`."""


@cache
def sample_run(model: str) -> k8sedu.Trace:
    """Return a short run with the default settings."""
    if model == "store":
        return k8sedu.etcd.run_commands("put a 1")
    if model == "service":  # some of its tables need customers
        return k8sedu.service.simulate("customers to web: 5/s; at 1s kill web-1", duration="3s")
    run: k8sedu.Trace = getattr(k8sedu, model).simulate(duration="3s")
    return run


def setting_table(model: str) -> str:
    """Return each argument that `help(simulate)` describes, with a plain default."""
    simulate = inspect.unwrap(getattr(k8sedu, model).simulate)
    meanings = dict(ENTRY.findall(inspect.getdoc(simulate) or ""))
    rows = [
        (f"`{name}`", _plain(parameter.default), prose(_sentence(meanings[name])))
        for name, parameter in inspect.signature(simulate).parameters.items()
        if name in meanings.keys() - SPELLED_OTHERWISE
    ]
    return table(("setting", "default", "meaning"), rows)


def _sentence(text: str) -> str:
    return text[0].upper() + text[1:]


def _plain(default: object) -> str:
    if isinstance(default, str):
        return f"`{json.dumps(default)}`"
    is_range = type(default) is tuple and len(default) == 2
    return f"`{default}`" if is_range or isinstance(default, int | float) else ""


def _views() -> Iterator[tuple[str, str, View]]:
    for model in MODELS:
        for name, view in verbs_of(sample_run(model).system).views.items():
            yield model, name, view


def _by_model(head: tuple[str, ...], cells: Callable[[str, str, View], tuple[str, ...]]) -> str:
    """Return a row for each view that has cells. Models with equal cells share their row."""
    models = defaultdict(list)
    for model, name, view in _views():
        if row := cells(model, name, view):
            models[f"`{name}`", *row].append(model)
    return table(("models", "view", *head), ((", ".join(models[row]), *row) for row in models))


def _description(function: str) -> str:
    """Return a docstring without its examples and its errors."""
    text = inspect.getdoc(resolve_name(function)) or ""
    text = re.split(r"\n\n(?:>>>|Raises:)", text)[0]
    return prose(_sentence(text.removeprefix("Return ")))


def view_table() -> str:
    """Return the verbs of each view, with the views of a model in the order of its defaults."""
    rows = []
    for model, name, view in _views():
        # `plot` can draw one moment of any animation.
        forms = view._replace(chart=view.chart or view.animation)
        verbs = (verb for form, verb in VERB_OF.items() if getattr(forms, form))
        rows.append((model, f"`{name}`", ", ".join(verbs)))
    return table(("model", "view", "verbs"), rows)


def column_table() -> str:
    """Return each table's columns, except those that are named after a scheduler's plugins."""

    def cells(model: str, name: str, view: View) -> tuple[str, ...]:
        if not view.table:
            return ()
        columns = filter(str.islower, sample_run(model).to_dataframe(name))
        return spans(columns), _description(view.table)

    return _by_model(("columns", "rows"), cells)


def graph_table() -> str:
    """Return what each graph contains."""
    return _by_model(
        ("graph",), lambda _, __, view: (_description(view.graph),) if view.graph else ()
    )
