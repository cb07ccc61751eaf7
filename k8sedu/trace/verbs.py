"""How a run finds the functions behind its verbs: `play`, `plot`, `to_dataframe` and the others.

Each system has one table, in its file `verbs.py`. The table names its functions as
"module:function", and each is imported on first use, as pandas finds `DataFrame.plot`. So a trace
depends on no view, and asking for a table does not load matplotlib.
"""

from collections.abc import Callable, Collection, Hashable, Mapping
from pkgutil import resolve_name
from typing import Any, Literal, NamedTuple, Protocol

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.loading.suggestions import did_you_mean, expected
from k8sedu.trace.view_options import options_of

type Form = Literal["animation", "chart", "table", "graph", "lab"]

VERB_OF: Mapping[Form, str] = {
    "animation": "play",
    "chart": "plot",
    "table": "to_dataframe",
    "graph": "to_networkx",
    "lab": "lab",
}
PERIOD = ("start_ms", "end_ms")
"""The names under which a view gets `start` and `end`."""
COMMON: Mapping[Form, tuple[str, ...]] = {
    "animation": ("start", "end", "title", "language", "theme", "parts", "hide"),
    "chart": ("start", "end", "title", "language", "theme", "ax", "figsize"),
}
"""The options that every view of a form has."""


class VerbError(K8sEduError, ValueError):
    """A verb, a view or an argument does not fit this run."""


class View(NamedTuple):
    """The functions that show one aspect of a run. An empty name means that there is none."""

    animation: str = ""
    """An `AnimationView` of `k8sedu.stage.signatures`."""
    chart: str = ""
    """A `ChartView` of the same module."""
    table: str = ""
    """`(run) -> DataFrame`"""
    graph: str = ""
    """`(run, step) -> networkx.Graph`, for the state after that step."""
    lab: str = ""
    """`(run) -> Explorer`, which continues the run."""
    stills: str = ""
    """An `AnimationView` with the same pictures, if that is quicker than `animation` for one."""
    moment: str = ""
    """`(run, at, **options) -> Document`, which `plot` uses if `animation` follows a single object,
    and so has no picture for most moments. `at` is a step, or a time in microseconds.
    """


class Verbs(NamedTuple):
    """What the runs of one system can do."""

    views: Mapping[str, View]
    """The views by name. A verb's default is the first view that has the verb's form."""
    fork: str = ""
    """`(run, script, *, at_ms, duration_ms) -> Trace`; either time may be None."""
    default: Callable[[Any], str] | None = None
    """Returns the view that comes first for a run, if that depends on the run."""
    left_out: Mapping[str, str] = {}
    """A view that users may expect → why there is none, and where to look instead."""
    event_of: Callable[[Any], Hashable] | None = None
    """Returns one value for all steps in which replicas repeat an event, and None for any other."""
    is_effect: Callable[[Any, Any], bool] | None = None
    """Returns whether the second step carries out what the first one has decided."""
    facts_of: Callable[[Any], Mapping[str, object]] | None = None
    """Returns what a walkthrough can say about a step, if that is more than its detail."""
    outcome_of: Callable[[Any, Any], Any] | None = None
    """Gets the steps of a script's line, and its record. Returns the step with its result."""
    cause_of: Callable[[Any, Any], Any] | None = None
    """Gets all steps and one of them. Returns the step that has its `command`, or else itself."""
    repeat: str = ""
    """`(run) -> Trace`, which simulates a run again to get the record of its script."""
    explainer: str = ""
    """An `Explainer` of `k8sedu.stage.explanation`."""
    frameless_explainer: str = ""
    """An `Explainer` for the few names that a run without frames can explain."""
    restore: str = ""
    """`(steps) -> steps`, which adds to the steps of a file what the file does not store."""
    bulky_keys: Collection[str] = ()
    """The keys of details that hold whole tables. The table of steps leaves them out."""
    vary: str = ""
    """`(run, faults, *, seed, duration_us, frames, files) -> Trace`, which simulates a run from its
    beginning with more lines, for the trial of a puzzle. It drops the lines after `duration_us`.
    """
    spell_line: str = ""
    """`(fault) -> str`, which gives all spellings of a line the same first words."""


class Run(Protocol):
    """What this module uses of a trace."""

    @property
    def system(self) -> str:
        """The name of the simulated system."""


TABLES = {
    "raft": "k8sedu.raft.verbs:VERBS",
    "etcd": "k8sedu.etcd.verbs:CLUSTER",
    "etcd-store": "k8sedu.etcd.verbs:STORE",
    "etcd-wal": "k8sedu.etcd.verbs:WAL",
    "docker": "k8sedu.docker.verbs:VERBS",
    "borg": "k8sedu.borg.verbs:VERBS",
    "kube.scheduler": "k8sedu.kube.scheduler.verbs:VERBS",
    "kube.proxy": "k8sedu.kube.proxy.verbs:VERBS",
    "kube": "k8sedu.kube.verbs:VERBS",
    "kube.apiserver": "k8sedu.kube.apiserver.verbs:VERBS",
    "kube.kubelet": "k8sedu.kube.kubelet.verbs:VERBS",
    "protocol": "k8sedu.protocol.verbs:VERBS",
    "swarm": "k8sedu.swarm.verbs:VERBS",
    "mesos": "k8sedu.mesos.verbs:VERBS",
    "mesos.drf": "k8sedu.mesos.verbs:DRF",
}
"""The system that a trace names → its `Verbs`."""


def package_of(system: str) -> str:
    """Return the package of a system in `TABLES`.

    >>> package_of("etcd-store")
    'k8sedu.etcd'
    """
    return TABLES[system].partition(".verbs:")[0]


def verbs_of(system: str) -> Verbs:
    """Return the table of a system, which is empty for a system of the user's own, and for the
    record of a lab that has too little in it to draw.
    """
    verbs: Verbs = resolve_name(TABLES[system]) if system in TABLES else Verbs({})
    return verbs


class ResolvedView(NamedTuple):
    """One form of one view, with its function."""

    name: str
    form: Form
    function: Callable[..., Any]

    def call(self, /, *arguments: Any, **options: Any) -> Any:
        """Check the options, and call the function."""
        self.check_options(options)
        return self.function(*arguments, **options)

    def check_options(self, given: Collection[str]) -> None:
        """Compare the names of options with those that the view has declared.

        Raises:
            VerbError: it needs another option, or does not take one of these.
        """
        subject = f"the {self.form} {self.name!r}"
        declared = options_of(self.function)
        listed = [*COMMON.get(self.form, ()), *declared.listed]
        accepted = {*listed, *declared.unlisted, *(PERIOD if self.form in COMMON else ())}
        for name in given:
            if name not in accepted:
                advice = expected(name, listed) if listed else "; it has no options"
                raise VerbError(f"{subject} has no option {name!r}{advice}")
        for name in declared.required:
            if name not in given:
                raise VerbError(f"{subject} needs the option {name}=")


def find_view(run: Run, name: str | None, *forms: Form) -> ResolvedView:
    """Return a view in the first of these forms that it has. Without a name, return the default.

    Raises:
        VerbError: the system has no such view.
    """
    verbs = verbs_of(run.system)
    forms_by_view: dict[str, Form] = {}
    for form in forms:
        for view_name, view in verbs.views.items():
            if getattr(view, form):
                forms_by_view.setdefault(view_name, form)
    if name is None:
        preferred = verbs.default(run) if verbs.default else ""
        name = preferred if preferred in forms_by_view else next(iter(forms_by_view), None)
    if not isinstance(name, str) or name not in forms_by_view:
        raise VerbError(_describe_missing(run.system, name, forms[0], list(forms_by_view)))
    path = getattr(verbs.views[name], forms_by_view[name])
    return ResolvedView(name, forms_by_view[name], resolve_name(path))


def _describe_missing(system: str, name: object, form: Form, valid_names: list[str]) -> str:
    for view, reason in verbs_of(system).left_out.items():
        if view.rstrip("s") == str(name).rstrip("s"):
            return f"a run of {system} has no view {name!r}, because {reason}"
    if form == "table":
        valid_names = ["steps", "script", *valid_names]
    if not valid_names:
        return f"a run of {system} has no {form}; to_dataframe() lists its steps"
    sentence = f"a run of {system} has no {form} {name!r}, expected one of {', '.join(valid_names)}"
    call = call_of_view(system, str(name))
    return sentence + (f"; did you mean {call}?" if call else did_you_mean(name, valid_names))


def call_of_view(system: str, name: str) -> str:
    """Return a call that shows a view, or an empty string if the system has no such view.

    >>> call_of_view("docker", "ports")
    "to_dataframe('ports')"
    """
    view = verbs_of(system).views.get(name, View())
    return next((f"{verb}({name!r})" for form, verb in VERB_OF.items() if getattr(view, form)), "")


def find_fork(run: Run) -> Callable[..., Any]:
    """Return the function that forks a run.

    Raises:
        VerbError: the system has none.
    """
    path = verbs_of(run.system).fork
    if not path:
        raise VerbError(
            f"a run of {run.system} cannot be forked; simulate it again with the change"
        )
    function: Callable[..., Any] = resolve_name(path)
    return function


def collect_options(own: Mapping[str, Any], **common: Any) -> dict[str, Any]:
    """Return the view's `own` options, and those `common` to all views that the user has set.

    Raises:
        VerbError: an option is not valid.
    """
    for name in (*PERIOD, "at_ms"):
        if name in own:
            raise VerbError(
                f"there is no option {name!r}; did you mean {name.removesuffix('_ms')!r}?"
            )
    user_options = {name: value for name, value in common.items() if value is not None}
    for name, valid in (("language", ("en", "zh")), ("theme", ("auto", "light", "dark"))):
        if name in user_options and user_options[name] not in valid:
            raise VerbError(
                f"{name} is {user_options[name]!r}{expected(user_options[name], valid)}"
            )
    if not isinstance(user_options.get("title", ""), str | Words):
        raise VerbError(f"title is {user_options['title']!r}, expected a text")
    return {**own, **user_options}
