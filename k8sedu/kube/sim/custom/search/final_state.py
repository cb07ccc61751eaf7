"""The promises that a comparison with a new object shows.

A run without faults can be wrong, too: a controller that never updates a child is wrong in every
run. So the result is compared with that of an object that was created in its final state.

Some differences are harmless, such as a counter of updates or a random password. A difference
therefore counts only in what depends on the spec, which means that it also differs between new
objects with the earlier spec and the final one.

Source: Acto (SOSP 2023), section 3.3 (the differential oracle and the consistency oracle).
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import filterfalse
from typing import Any

from k8sedu.kube.api.patches import merge
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title
from k8sedu.kube.sim.custom.search.comparisons import by_name, is_new, is_version, reports
from k8sedu.kube.sim.custom.search.examples import Change, Document
from k8sedu.kube.sim.custom.search.likeness import (
    Fields,
    differences,
    group_of,
    is_history,
    leaves,
)
from k8sedu.kube.sim.custom.search.plans import has_faults
from k8sedu.kube.sim.custom.search.runs import Outcome
from k8sedu.kube.sim.people import NAME as PERSON
from k8sedu.language import Words, plural, sentences

PROBES = (1, 3)
"""The values with which the search finds out what a number in the spec stands for."""
EMPTY: tuple[Any, ...] = (None, {}, [])


def follows(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that a changed object ends like a new one with the same spec, and that 0 means 0."""
    specs = [] if has_faults(outcome.lines) else baselines.specs()
    if not specs:
        return None
    zeros = [path for path, value in leaves(specs[-1]) if type(value) is int and not value]
    for path in zeros:
        if (says := _ignored_zero(outcome, baselines, specs[-1], path)) is not None:
            return Breach("follows", says, -1, has_cause=True)
    earlier = [spec for spec in specs[:-1] if spec != specs[-1]]
    if not earlier or any(dict(leaves(spec)).get(path) for spec in earlier for path in zeros):
        return None  # after scaling to 0, what once waited for a Pod may stay
    new = baselines.created(specs[-1])
    mismatches = (
        *_other_objects(outcome, new, baselines, earlier),
        *_other_fields(outcome, new, baselines, specs),
    )
    if not mismatches:
        return None
    cause = _change(earlier[-1], specs[-1])
    return Breach("follows", sentences(cause, mismatches[0]), -1, has_cause=True)


def _change(old: Document, new: Document) -> Words:
    """Say which change the controller has not followed."""
    before, after = (
        {path: value for path, value in leaves({"spec": spec}) if value != {}}
        for spec in (old, new)
    )
    paths = [path for path in {**before, **after} if before.get(path) != after.get(path)]
    path = paths[0] if paths else ("spec",)
    field = ".".join(path)
    value = json.dumps(after.get(path), ensure_ascii=False)
    what = Words(f"set `{field}` to {value}", f"把 `{field}` 改成了 {value}")
    if paths and path not in after:
        what = Words(f"removed `{field}`", f"删除了 `{field}`")
    return Words(
        f"**A person {what.en}, and the controller did not follow.**",
        f"**有人{what.zh}，控制器却没有跟上。**",
    )


def _numbers(outcome: Outcome) -> Counter[str]:
    """Return how many objects each group has at the end, without those that record the past."""
    return Counter(map(group_of, filterfalse(is_history, outcome.made())))


def _other_objects(
    outcome: Outcome, new: Outcome, baselines: Baselines, earlier: Sequence[Document]
) -> Iterator[Words]:
    """Describe each object that only one of the two runs has."""
    ours = _numbers(outcome)
    theirs = _numbers(new)
    kind = outcome.controller.kind
    for run, more, fewer in ((outcome, ours, theirs), (new, theirs, ours)):
        for found in filterfalse(is_history, run.made()):
            group = group_of(found)
            if more[group] <= fewer[group] or is_new(run, found):
                continue
            if all(_numbers(baselines.created(spec))[group] == theirs[group] for spec in earlier):
                continue
            name = title(found)
            if group.endswith("*"):
                name = f"{group.partition('/')[2][:-1]}…"
                english = (
                    f"The {kind} has {plural(ours[group], found.KIND)} {name}, but a new one"
                    f" with the same spec gets {theirs[group]}."
                )
                chinese = (
                    f"现在有 {ours[group]} 个 {found.KIND} {name}，而 spec 相同的新 {kind} 会得到"
                    f" {theirs[group]} 个。"
                )
                yield Words(english, chinese)
            elif run is outcome:
                yield Words(
                    f"{name} is still there, but a new {kind} with the same spec does not get it.",
                    f"{name} 还在，而 spec 相同的新 {kind} 不会有它。",
                )
            else:
                yield Words(
                    f"{name} is missing, but a new {kind} with the same spec gets it.",
                    f"缺少 {name}，而 spec 相同的新 {kind} 会有它。",
                )


def _other_fields(
    outcome: Outcome, new: Outcome, baselines: Baselines, specs: Sequence[Document]
) -> Iterator[Words]:
    """Describe each field that depends on the spec, and has another value for a new object."""
    expected = by_name(new)
    kind = outcome.controller.kind
    for group, found in by_name(outcome).items():
        if group not in expected or is_history(found):
            continue
        for path, (value, wanted) in differences(found, expected[group]).items():
            is_status = path[0] == "status"
            if (value in EMPTY and wanted in EMPTY) or is_version(outcome, value, new, wanted):
                continue
            if is_status and not reports(new, expected[group]):
                continue
            old = _values(group, path, new, [baselines.created(spec) for spec in specs[:-1]])
            if not old or (is_status and value not in old):  # a status may record the past
                continue
            if _values(group, path, new, [baselines.created(specs[-1], seed=1)]):
                continue  # the value is random
            field = ".".join(path)
            is_stale = value in old and value is not None
            still = Words("still ", "仍然") if is_stale else Words("", "")
            has = _shown(value)
            gets = _shown(wanted)
            english = (
                f"`{field}` of {title(found)} is {still.en}{has.en}, but for a new {kind}"
                f" with the same spec it is {gets.en}."
            )
            chinese = (
                f"{title(found)} 的 `{field}` {still.zh}{has.zh}，而对 spec 相同的新 {kind}"
                f" 来说，它{gets.zh}。"
            )
            yield Words(english, chinese)


def _values(group: str, path: tuple[str, ...], new: Outcome, runs: Sequence[Outcome]) -> list[Any]:
    """Return the values of a field in those runs in which it is not the same as in `new`."""
    found = by_name(new)[group]
    others = filter(None, (by_name(run).get(group) for run in runs))
    changed = (differences(other, found) for other in others)
    return [fields[path][0] for fields in changed if path in fields]


def _shown(value: Any) -> Words:
    """Return the value of a field as the end of a sentence."""
    return Words("not set", "没有设置") if value is None else Words(repr(value), f"是 {value!r}")


# -- zero ------------------------------------------------------------------------------------------


def _ignored_zero(
    outcome: Outcome, baselines: Baselines, spec: Document, path: tuple[str, ...]
) -> Words | None:
    """Describe a count or a field that mirrors a number in the spec, except when that number is 0.
    Comparing with a new object would not show this, because `size or 1` is wrong for it, too.
    """
    if any(name.endswith("]") for name in path):
        return None  # a merge patch cannot change an item of a list
    runs = [baselines.created(merge(spec, Change(path, number).patch())) for number in PROBES]
    probes = [_amounts(run) for run in runs]
    field = ".".join(("spec", *path))
    status_last = sorted(_amounts(outcome).items(), key=lambda item: "status" in item[0])
    for key, value in status_last:
        is_copy = [str(probe.get(key)) for probe in probes] == [*map(str, PROBES)]
        if not is_copy or str(value) == "0":
            continue
        says = _amount(outcome, key, value)
        return Words(
            f"**`{field}` is 0, and the controller did not follow.** {says.en}, expected 0.",
            f"**`{field}` 是 0，控制器却没有跟上。**{says.zh}，应该是 0。",
        )
    return None


def _amount(outcome: Outcome, key: tuple[str, ...], value: Any) -> Words:
    """Describe an entry of `_amounts`."""
    if len(key) == 1:
        kind = outcome.controller.kind
        number = plural(value, key[0])
        return Words(f"The {kind} has {number}", f"这个 {kind} 有 {value} 个 {key[0]}")
    name = title(by_name(outcome)[key[0]])
    field = ".".join(key[1:])
    return Words(f"`{field}` of {name} is {value!r}", f"{name} 的 `{field}` 是 {value!r}")


def _amounts(outcome: Outcome) -> Fields:
    """Return the number of objects of each kind, and the fields of each group's only object."""
    kinds = Counter(found.KIND for found in filterfalse(is_history, outcome.made()))
    amounts: Fields = {(kind,): number for kind, number in kinds.items()}
    for group, found in by_name(outcome).items():
        if is_history(found):
            continue
        for path, value in leaves(found.document()):
            if path[0] != "metadata" and (path[0] != "status" or reports(outcome, found)):
                amounts[(group, *path)] = value
    return amounts


# -- edited children -------------------------------------------------------------------------------


def kept_edit(outcome: Outcome, baselines: Baselines) -> Words | None:
    """Describe a field of a child that keeps the value that a person has given it."""
    typed = [write for write in outcome.writes if write.actor == PERSON and write.verb != "create"]
    if has_faults(outcome.lines) or [write.verb for write in typed] != ["update"]:
        return None
    edited = typed[0].object
    group = group_of(typed[0].object)
    is_child = outcome.creation_of(edited).actor in outcome.actors
    if not is_child or (found := by_name(outcome).get(group)) is None:
        return None
    usual = by_name(baselines.without("patch")).get(group)
    changed: Mapping[tuple[str, ...], Any] = differences(found, usual) if usual else {}
    for path, (value, wanted) in changed.items():
        if path[0] not in {"status", "metadata"} and _is_edit(outcome, typed[0].step, path, value):
            field = ".".join(path)
            name = title(found)
            return Words(
                f"A person changed `{field}` of {name} to {value!r}, and it was never set"
                f" back to {wanted!r}.",
                f"有人把 {name} 的 `{field}` 改成了 {value!r}，它却再也没有被改回 {wanted!r}。",
            )
    return None


def _is_edit(outcome: Outcome, step: int, path: tuple[str, ...], value: Any) -> bool:
    """Return whether the write of this step gave a field this value."""
    writes = [write for write in outcome.writes if write.step <= step]
    uid = writes[-1].object.metadata.uid
    *_, before, after = (write.object for write in writes if write.object.metadata.uid == uid)
    changed = differences(after, before)
    return path in changed and bool(changed[path][0] == value)
