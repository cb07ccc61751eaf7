"""Find the call that shows a fact which a user has asked for in the wrong place, such as
`run.leader` or `run.explain("term 2")`.

The run itself is searched, so a suggested call works for it, and a new table needs nothing here.
"""

import re
import warnings
from contextlib import suppress
from operator import attrgetter
from pkgutil import resolve_name
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.trace.verbs import call_of_view, verbs_of

MAX_SEARCHED_STEPS = 20_000
"""An error message does not wait for the tables and explanations of a longer run."""
_NUMBERED = re.compile(r"([a-z_]+) ?([0-9]{1,18})")
"""Such as `term 2`."""


class _Column(NamedTuple):
    table: str
    name: str
    position: int
    values: Any


def find_call_for_attribute(run: Any, name: str) -> str:
    """Return an expression, to follow `trace.`, with the fact of this name, or an empty string.

    >>> from k8sedu import raft
    >>> find_call_for_attribute(raft.simulate("at 900ms x=1", duration="1s"), "latency")
    "to_dataframe('requests')['latency_ms']"
    """
    if _can_explain(run, name):
        return f"explain({name!r})"
    frame = run[-1].frame if len(run) else None
    if isinstance(frame, dict) and name in frame:
        return f"step(-1).frame[{name!r}]"
    column = _find_column(run, name.removesuffix("s"))
    return f"to_dataframe({column.table!r})[{column.name!r}]" if column else ""


def find_call_for_subject(run: Any, subject: str) -> str:
    """Return a call that shows a subject such as "term 2" or "terms", or an empty string.

    >>> from k8sedu import raft
    >>> find_call_for_subject(raft.simulate(duration="1s"), "term 1")
    "to_dataframe('terms').query('term == 1')"
    """
    match = _NUMBERED.fullmatch(subject.lower())
    if match is None:
        return _find_view(run, subject)
    word = match[1]
    number = int(match[2])
    column = _find_column(run, word)
    # A column of names does not count: "server 2" is a misspelling of n2.
    if column and column.values.dtype.kind in "iuf":
        has_rows = (column.values == number).any()
        rows = f".query('{column.name} == {number}')" if has_rows else ""
        return f"to_dataframe({column.table!r}){rows}"
    values = [step.detail[word] for step in run if isinstance(step.detail.get(word), int)]
    if number in values:
        return f"where({word}={number})"
    return _find_view(run, word) or (f"to_dataframe()[{word!r}]" if values else "")


def list_tables(system: str) -> list[str]:
    """Return the system's own tables, which come in addition to the steps and the script."""
    return [name for name, view in verbs_of(system).views.items() if view.table]


def _find_view(run: Any, word: str) -> str:
    return call_of_view(run.system, word) or call_of_view(run.system, f"{word}s")


def _can_explain(run: Any, name: str) -> bool:
    if 0 < len(run) <= MAX_SEARCHED_STEPS:
        with suppress(K8sEduError), warnings.catch_warnings(action="ignore"):
            return bool(resolve_name("k8sedu.stage.explanation:can_explain")(run, name))
    return False


def _find_column(run: Any, word: str) -> _Column | None:
    """Return a column of this name, which may also have a unit. The leftmost one wins, because a
    table begins with what its rows are about.
    """
    if not 0 < len(run) <= MAX_SEARCHED_STEPS:
        return None
    names = {word, f"{word}s", f"{word}_ms", f"{word}_s"}
    columns = []
    for view in list_tables(run.system):
        # Some tables need frames, which the run may lack.
        with suppress(K8sEduError), warnings.catch_warnings(action="ignore"):
            table = run.to_dataframe(view)
            columns += [
                _Column(view, name, position, table[name])
                for position, name in enumerate(table.columns)
                if name in names
            ]
    return min(columns, key=attrgetter("position"), default=None)
