"""Find what a user meant with a name that a step or a search does not have.

A search that finds nothing is not an error: a run may have no crash, and a program may record its
own kinds of steps. So `Trace.where` only warns: if a known name is similar, or if the model never
records that kind.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import Any

from k8sedu.loading.suggestions import did_you_mean
from k8sedu.text.spelling import guess_intended_name
from k8sedu.trace.step_kinds import KINDS
from k8sedu.trace.verbs import call_of_view
from k8sedu.trace.whereabouts import find_call_for_attribute, list_tables


class MisspelledNameWarning(UserWarning):
    """A search found no steps, and one of its names looks like a typo or cannot occur."""


def advise_on_step(step: Any, name: str) -> str:
    """Return the end of the message about an attribute that a step does not have."""
    # If a name is in several places, the step's own field wins, then its detail, then its node.
    paths = {key: f"step.detail.{key}" for key in step.detail}
    frame = step.frame or {}
    nodes = frame.get("nodes")
    if isinstance(nodes, dict) and isinstance(nodes.get(step.actor), dict):
        paths = {key: f"step.frame.nodes[step.actor].{key}" for key in nodes[step.actor]} | paths
    paths = {key: f"step.frame.{key}" for key in frame} | paths
    paths |= {key: f"step.{key}" for key in ("time_ms", *step._fields)}
    if suggestion := guess_intended_name(name, map(str, paths)):
        return f"; did you mean {paths.get(suggestion)}?"
    keys = ", ".join(map(str, step.detail)) or "no keys"
    return f"; a step has {', '.join(step._fields)}, and this step.detail has {keys}"


def advise_on_trace(trace: Any, name: str) -> str:
    """Return the end of the message about an attribute that a trace does not have."""
    if name in {"df", "to_df", "to_frame", "to_pandas", "table", "to_csv", "head"}:
        return "; did you mean trace.to_dataframe()?"
    if name in {"film", "animate", "show"}:
        return "; did you mean trace.play()?"
    if name.startswith(("why", "cause", "reason", "describe", "history", "state", "status")):
        return "; did you mean trace.explain(name)?"
    if name in {"compare", "diff"}:
        return "; did you mean k8sedu.compare({'old': a, 'new': b})?"
    if name in trace.parameters:
        return f"; did you mean trace.parameters.{name}?"
    if call := call_of_view(trace.system, name):
        return f"; did you mean trace.{call}?"
    attributes = [attribute for attribute in dir(trace) if not attribute.startswith("_")]
    if spelling := did_you_mean(name, attributes):
        return spelling
    if call := find_call_for_attribute(trace, name):
        return f"; did you mean trace.{call}?"
    tables = ", ".join(map(repr, ["steps", "script", *list_tables(trace.system)]))
    return f"; trace.to_dataframe(name) returns the tables {tables}"


def advise_on_search(
    system: str, steps: Sequence[Any], kind: str | None, actor: str | None, keys: Collection[str]
) -> str:
    """Return a sentence about the misspelled name of a search that found nothing, or an empty
    string if there is no such name.
    """
    candidates = steps
    if kind is not None:
        candidates = [step for step in steps if step.kind == kind]
        if not candidates:
            return _describe_absent_kind(system, steps, kind)
    if actor is not None:
        # Only names with the same digits are compared: node-4 is not a typo for node-1.
        actors = [
            name for name in _list_actors(steps) if _extract_digits(name) == _extract_digits(actor)
        ]
        if sentence := _describe_typo("actor", actor, actors):
            return sentence
    detail_keys = (
        dict.fromkeys(str(key) for step in candidates for key in step.detail) if keys else {}
    )
    return next(filter(None, (_describe_typo("detail", key, detail_keys) for key in keys)), "")


def _describe_absent_kind(system: str, steps: Sequence[Any], kind: str) -> str:
    """Return a sentence about a kind that no step has, unless another run might have it."""
    model_kinds = KINDS.get(system)
    if model_kinds is None or kind in model_kinds:
        return ""
    run_kinds = dict.fromkeys(step.kind for step in steps)
    typo = _describe_typo("kind", kind, [*run_kinds, *sorted(model_kinds)])
    # Another system's kind is not a typo: the cluster's `bind` does not mean `bind_failed`.
    if typo and not any(kind in kinds for kinds in KINDS.values()):
        return typo
    if not model_kinds.issuperset(run_kinds):
        return ""  # the program records its own kinds, and this may be one of them
    names = ", ".join(sorted(run_kinds)) or "no steps"
    return f"{system} never records a step of the kind {kind!r}; this run has {names}"


def _describe_typo(field: str, name: str, valid_names: Collection[str]) -> str:
    suggestion = "" if name in valid_names else did_you_mean(name, valid_names)
    return f"no step has the {field} {name!r}{suggestion}" if suggestion else ""


def _list_actors(steps: Iterable[Any]) -> Iterable[str]:
    return dict.fromkeys(step.actor for step in steps)


def _extract_digits(name: object) -> list[str]:
    return [letter for letter in str(name) if letter.isdigit()]
