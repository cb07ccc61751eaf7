"""How a run finds the functions behind its verbs: `play`, `plot`, `to_dataframe` and the others.

Each system has one table, in its file `verbs.py`. The table names its functions as
"module:function", and each is imported on first use, as pandas finds `DataFrame.plot`. So a trace
depends on no view, and asking for a table does not load matplotlib.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from inspect import signature
from pkgutil import resolve_name
from typing import Any, Literal, NamedTuple, TypeAlias

from k8sedu.errors import K8sEduError, choices

Form: TypeAlias = Literal["animation", "chart", "table", "graph", "lab"]


class VerbError(K8sEduError, ValueError):
    """A verb, a view or an argument does not fit this run."""


class View(NamedTuple):
    """The functions that show one aspect of a run. An empty name means that there is none."""

    animation: str = ""
    """`(run, *, start_ms, end_ms, only, title, language, theme) -> Document`"""
    chart: str = ""
    """`(run, *, ax, start_ms, end_ms, only, title, language) -> Axes`"""
    table: str = ""
    """`(run) -> DataFrame`"""
    graph: str = ""
    """`(run, step) -> networkx.Graph`, for the state after that step."""
    lab: str = ""
    """`(run) -> Explorer`, which continues the run."""


class Verbs(NamedTuple):
    """What the runs of one system can do."""

    views: Mapping[str, View]
    """The views by name. A verb's default is the first view that has the verb's form."""
    fork: str = ""
    """`(run, script, *, at_ms, duration_ms) -> Trace`; either time may be None."""


TABLES = {
    "raft": "k8sedu.raft.verbs:VERBS",
    "etcd": "k8sedu.etcd.verbs:CLUSTER",
    "etcd-store": "k8sedu.etcd.verbs:STORE",
    "borg": "k8sedu.borg.verbs:VERBS",
    "kube.scheduler": "k8sedu.kube.scheduler.verbs:VERBS",
    "kube.proxy": "k8sedu.kube.proxy.verbs:VERBS",
}
"""The system that a trace names → its `Verbs`."""


def verbs_of(system: str) -> Verbs:
    """Return the table of a system, which is empty for a system of the user's own."""
    verbs: Verbs = resolve_name(TABLES[system]) if system in TABLES else Verbs({})
    return verbs


def find_view(system: str, form: Form, name: str | None) -> Callable[..., Any]:
    """Return the function for this form of a view, or of the default view.

    Raises:
        VerbError: the system has no such view.
    """
    paths = {each: getattr(view, form) for each, view in verbs_of(system).views.items()}
    fitting = [each for each, path in paths.items() if path]
    if name is None and fitting:
        name = fitting[0]
    if name is None or name not in fitting:
        wanted = form if name is None else f"{form} {name!r}"
        others = choices(fitting, nothing="use to_dataframe() for its steps")
        raise VerbError(f"a run of {system} has no {wanted}{others}")
    function: Callable[..., Any] = resolve_name(paths[name])
    return function


def call_view(function: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
    """Call a view with those options that the user has set.

    Raises:
        VerbError: the view does not take one of them.
    """
    given = {name: value for name, value in options.items() if value is not None}
    try:
        signature(function).bind(*arguments, **given)
    except TypeError as error:
        raise VerbError(f"this view {error}") from None
    return function(*arguments, **given)
