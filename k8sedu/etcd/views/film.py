"""One function that shows any trace of etcd as a film, with a choice of views.

A run on one store (`etcd.run_commands`) has views of the two trees and of transactions. A cluster's
run (`etcd.simulate`) has views of members, terms, leases and transactions. A log (`etcd.write_log`,
or the segments of any log) shows its records and bytes.
"""

from collections.abc import Callable, Sequence
from pkgutil import resolve_name
from typing import Any, Literal

from k8sedu.errors import K8sEduError, choices
from k8sedu.etcd.views.txn.film import txn_film
from k8sedu.etcd.views.wal.film import wal_film
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.run_recipes import Origin
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.verbs import verbs_of

type View = Literal["trees", "txn", "members", "member", "terms", "leases", "requests", "log"]


def _films_of(system: str) -> dict[str, Callable[..., Document]]:
    """Return those animations of a system's table that need no simulation."""
    films = {
        name: resolve_name(view.animation)
        for name, view in verbs_of(system).views.items()
        if view.animation.startswith("k8sedu.etcd.views.")
    }
    # In `play`, the election is called "members", and is the default.
    return {"members": films.pop("election"), **films} if "election" in films else films


FILMS = {system: _films_of(system) for system in ("etcd-store", "etcd", "etcd-wal")}
"""System of the trace → its views; the first one is the default."""


TIMES = frozenset({"start_ms", "end_ms"})
RANGE_ARGUMENTS = {
    "trees": frozenset({"after"}),
    "members": TIMES,
    "member": TIMES | {"member"},
    "terms": TIMES,
    "leases": TIMES,
    "requests": TIMES,
    "messages": TIMES,
}
"""View → the arguments that select a part of the run."""


class ViewError(K8sEduError, ValueError):
    """The trace is not from etcd, or does not have this view."""


def play(
    trace: Trace | Frozen | Sequence[tuple[str, bytes]],
    view: View | None = None,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **stretch: Any,
) -> Player:
    """Show a run as an animation; `.save("run.html")` writes a single self-contained file.

    Args:
        trace: a trace of `etcd.run_commands`, `etcd.simulate` or `etcd.write_log`; the trace of one
            transaction from `etcd.txn_account`; or the segments of a log as names with bytes, which
            are read record by record.
        view: "trees" or "txn" for a run on one store; "members", "member" (the inside of one
            member), "terms" (term, revision and log index), "leases", "requests" or "txn" for a
            cluster; "log" for a log.
        title: the title of the film.
        language: the initial language, "en" or "zh".
        theme: the initial theme.
        stretch: `start_ms` and `end_ms`, for a part of a cluster's run; for "members", "member",
            "terms" and "leases". `member="n2"`, for "member". `after=3`, for "trees", to begin
            after three requests. For segments, `first` and `last`, the numbers of the records to
            read.

    >>> from k8sedu import etcd
    >>> print(play(etcd.run_commands("put a 1")))
    Player('Two trees: where a value is stored', 6 steps)

    Raises:
        ViewError: the trace is not from etcd, or does not have this view.
    """
    if isinstance(trace, Frozen):
        return Player(txn_film(trace, title=title, language=language, theme=theme))
    if not isinstance(trace, Trace):
        return Player(wal_film(trace, title=title, language=language, theme=theme, **stretch))
    films = FILMS.get(trace.system, {})
    if not films or trace[0].frame is None:
        raise ViewError(
            f"got a trace of {trace.system!r}, expected a trace with frames from"
            " etcd.run_commands, etcd.simulate or etcd.write_log."
        )
    name: str = view or next(iter(films))
    if name not in films:
        raise ViewError(
            f"unknown view {name!r} for a trace of {trace.system!r}, expected one of"
            f" {', '.join(films)}."
        )
    unsupported = stretch.keys() - RANGE_ARGUMENTS.get(name, frozenset())
    if unsupported:
        hint = choices(
            (view for view, names in RANGE_ARGUMENTS.items() if names >= unsupported),
            nothing="no view accepts them together",
        )
        raise ViewError(
            f"the view {name!r} does not accept {', '.join(sorted(unsupported))}{hint}."
        )
    player = Player(films[name](trace, title=title, language=language, theme=theme, **stretch))
    player.origin = Origin(trace, name)
    return player
