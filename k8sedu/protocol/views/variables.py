"""What the card of a node shows, and which of its variables a step has changed.

A protocol does not declare which variables matter, so the cards show those that change in the run,
those that are durable, and those that the violated rule reads. Settings such as a list of peers
appear only in the details.

In a frame, a node has each variable twice: its value in `variables`, and as a string in `texts`.
Only clients have `calls`, which are their requests.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.language import Words
from k8sedu.protocol.views.story import Row
from k8sedu.trace import Frozen, Step, Trace

TIMERS = "(timers)"
CALLS = "(calls)"
"""Two lines of a card that are not variables: the running timers, and the requests of a client."""
NAMES: dict[str, str | Words] = {TIMERS: Words("timers", "计时器"), CALLS: ""}
LOGS = frozenset(("log", "entries"))
"""A list with one of these words in its name may be a log."""


def text_in(node: Frozen, variable: str) -> str:
    """Return the text of a variable, of the timers or of the calls of a node."""
    if variable == TIMERS:
        return ", ".join(node.timers) or "–"
    if variable == CALLS:
        return "\n".join(map(call_text, node.calls))
    return str(node.texts.get(variable, ""))


def call_text(call: Frozen) -> str:
    """Return a client's request with its answer, if it has one."""
    return f"{call.request} → {call.answer}" if "answer" in call else f"{call.request} …"


def list_changed_variables(row: Row, name: str) -> list[str]:
    """Return the variables of a node that a step has changed."""
    old = row.before.expect_frame().nodes[name]
    new = row.step.expect_frame().nodes[name]
    if old is new:
        return []
    variables = {**new.texts, **old.texts}
    return [
        variable
        for variable in variables
        if old.texts.get(variable) != new.texts.get(variable)
        or old.variables.get(variable) != new.variables.get(variable)
    ]


def is_hidden(node: Frozen, variable: str) -> bool:
    """Return whether a variable is a client's private bookkeeping, such as a count of retries."""
    return bool(node.calls) and variable.startswith("_")


def new_state(row: Row) -> str:
    """Return the state that the acting node has just entered, such as "leader", or nothing."""
    nodes = row.step.expect_frame().nodes
    name = row.step.actor
    if name not in nodes or nodes[name].status == "down":
        return ""
    states = (
        variable
        for variable in list_changed_variables(row, name)
        if _is_state(nodes[name], variable, nodes)
    )
    return text_in(nodes[name], next(states, ""))


def find_state(nodes: Frozen, name: str) -> str:
    """Return "down" or "paused", or else the state of a node, such as "leader", if it has one."""
    node = nodes[name]
    states = (text for variable, text in node.texts.items() if _is_state(node, variable, nodes))
    return str(next(states, "") if node.status == "up" else node.status)


def answer_in(row: Row) -> str:
    """Return the answer that a client gets in a row, after an arrow, or nothing."""
    answers = (
        text for _, call_kind, text in row.step.detail.get("calls", ()) if call_kind == "returned"
    )
    return next((f"→ {text}" for text in answers), "")


def terms_of(variable: str, value: Any) -> tuple[int, ...] | None:
    """Return the term of each entry if a variable is a log, and otherwise None.

    >>> terms_of("log", ((1, "x=1"), Frozen(term=2, command="x=2"))), terms_of("ballot", (1, "n1"))
    ((1, 2), None)
    """
    if LOGS.isdisjoint(variable.lower().split("_")) or not isinstance(value, tuple):
        return None
    terms = tuple(map(_read_term, value))
    return terms if all(type(term) is int and term >= 0 for term in terms) else None


def _read_term(entry: Any) -> Any:
    if isinstance(entry, Frozen):
        return entry.get("term")
    if entry is None:
        return 0  # a placeholder at index 0, like an entry of term 0
    return entry[0] if isinstance(entry, tuple) and entry else None


def violation_of(trace: Trace) -> Step | None:
    """Return the step that reports a violation. It is always the last one."""
    return trace[-1] if trace[-1].kind == "violation" else None


def culprit(rows: Sequence[Row], now: int) -> int:
    """Return the number of the row that caused the violation in the row `now`, or -1.

    An invariant is checked after every step, so the step before has violated it. No single step is
    to blame for a lack of progress.
    """
    step = rows[now].step
    is_sudden = step.kind == "violation" and step.detail.kind not in ("progress", "storm")
    return now - 1 if is_sudden else -1


def rank_variables(trace: Trace, rows: Sequence[Row], names: Sequence[str]) -> list[str]:
    """Return the variables to show for nodes of one class, the most important first."""
    nodes = rows[0].step.expect_frame().nodes
    violation = violation_of(trace)
    read_by_rule = violation.detail.reads if violation else ()
    if violation and violation.detail.kind == "progress":
        read_by_rule = (*read_by_rule, TIMERS)
    durable = trace.parameters.nodes[names[0]].durable
    last_changes = dict(_iter_changes(rows, names))
    relevant = {*read_by_rule, *durable, *last_changes, *_iter_always_shown(trace, nodes, names)}

    def rank(variable: str) -> tuple[bool, bool, bool, int]:
        """Sort by: essential, then read by the rule, then durable, then changed most recently."""
        node = rows[-1].step.expect_frame().nodes[names[0]]
        is_log = terms_of(variable, node.variables.get(variable)) is not None
        is_essential = is_log or variable == CALLS or _is_state(nodes[names[0]], variable, nodes)
        # Of the other variables, those that changed last are the closest to the violation.
        is_other = violation and not (
            is_essential or variable in read_by_rule or variable in durable
        )
        last_change = last_changes.get(variable, 0) if is_other else 0
        return not is_essential, variable not in read_by_rule, variable not in durable, -last_change

    return sorted(
        (variable for variable in list_card_variables(rows, names) if variable in relevant),
        key=rank,
    )


def list_card_variables(rows: Sequence[Row], names: Sequence[str]) -> list[str]:
    """Return everything that the cards of these nodes can show, in the order of their code."""
    nodes = [row.step.expect_frame().nodes[name] for row in rows for name in names]
    variables = dict.fromkeys(variable for node in nodes for variable in node.texts)
    if any(node.calls for node in nodes):
        return [*variables, CALLS]
    return [*variables, TIMERS] if any(node.timers for node in nodes) else list(variables)


def _iter_changes(rows: Sequence[Row], names: Sequence[str]) -> Iterator[tuple[str, int]]:
    """Yield each change as the variable and the index of its step."""
    yield CALLS, 0  # a client's requests always count as changed
    for row in rows:
        if row.step.actor in names:
            node = row.step.expect_frame().nodes[row.step.actor]
            for variable in list_changed_variables(row, row.step.actor):
                if not is_hidden(node, variable):
                    yield variable, row.step.index


def _iter_always_shown(trace: Trace, nodes: Frozen, names: Sequence[str]) -> Iterator[str]:
    """Yield the variables that are worth showing even if they have not changed."""
    for name in names:
        for variable, value in nodes[name].variables.items():
            # The future of a lab is open, and a variable that is still empty will probably change.
            if _is_state(nodes[name], variable, nodes) or (trace.parameters.is_lab and not value):
                yield variable


def _is_state(node: Frozen, variable: str, nodes: Frozen) -> bool:
    """Guess whether a variable holds a state such as "leader": a string that names no node."""
    value = node.variables.get(variable)
    # The requests of a client say more than its state.
    return isinstance(value, str) and value != "" and value not in nodes and not node.calls
