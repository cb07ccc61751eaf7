"""The promises that a comparison with a new object shows.

A run without faults can be wrong, too: a controller that never updates a child is wrong in every
run. So the result is compared with that of an object that was created in its final state.

Some differences are harmless, such as a counter of updates or a random password. A difference
therefore counts only in what depends on the spec, which means that it also differs between new
objects with the earlier spec and the final one.

The run with the new object is the *fresh* run. `specs` has each spec that the object has had, so
the last is the final one. `comparisons` explains promises, baselines and groups.

Source: Acto (SOSP 2023), section 3.3 (the differential oracle and the consistency oracle).
"""

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import filterfalse
from typing import Any

from k8sedu.kube.api.patches import merge
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title
from k8sedu.kube.sim.custom.search.comparisons import (
    controls_status,
    index_unique_objects,
    is_new,
    is_resource_version_copy,
)
from k8sedu.kube.sim.custom.search.equivalence import (
    Fields,
    differences,
    group_of,
    is_history,
    leaves,
)
from k8sedu.kube.sim.custom.search.examples import Change, Document
from k8sedu.kube.sim.custom.search.plans import has_faults
from k8sedu.kube.sim.custom.search.runs import Outcome
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.language import Words, plural, sentences

PROBES = (1, 3)
"""Trial values for a number in the spec. A count or field that equals each in turn mirrors it."""
EMPTY: tuple[Any, ...] = (None, {}, [])


def follows(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that a changed object ends like a new one with the same spec, and that 0 means 0."""
    specs = [] if has_faults(outcome.lines) else baselines.specs()
    if not specs:
        return None
    zero_paths = [path for path, value in leaves(specs[-1]) if type(value) is int and not value]
    for path in zero_paths:
        if (message := _describe_ignored_zero(outcome, baselines, specs[-1], path)) is not None:
            return Breach("follows", message, -1, has_cause=True)
    earlier_specs = [spec for spec in specs[:-1] if spec != specs[-1]]
    was_scaled_to_zero = any(
        dict(leaves(spec)).get(path) for spec in earlier_specs for path in zero_paths
    )
    # An object that was created once a Pod was ready may stay after scaling to 0, but a fresh run
    # would never create it.
    if not earlier_specs or was_scaled_to_zero:
        return None
    fresh_run = baselines.run_created_with(specs[-1])
    mismatches = (
        *_describe_object_mismatches(outcome, fresh_run, baselines, earlier_specs),
        *_describe_field_mismatches(outcome, fresh_run, baselines, specs),
    )
    if not mismatches:
        return None
    cause = _describe_spec_change(earlier_specs[-1], specs[-1])
    return Breach("follows", sentences(cause, mismatches[0]), -1, has_cause=True)


def _describe_spec_change(old: Document, new: Document) -> Words:
    """Say which change the controller has not followed."""
    before, after = (
        {path: value for path, value in leaves({"spec": spec}) if value != {}}
        for spec in (old, new)
    )
    paths = [path for path in {**before, **after} if before.get(path) != after.get(path)]
    path = paths[0] if paths else ("spec",)
    field = ".".join(path)
    value = json.dumps(after.get(path), ensure_ascii=False)
    action = Words(f"set `{field}` to {value}", f"把 `{field}` 改成了 {value}")
    if paths and path not in after:
        action = Words(f"removed `{field}`", f"删除了 `{field}`")
    return Words(
        f"**A person {action.en}, and the controller did not follow.**",
        f"**有人{action.zh}，控制器却没有跟上。**",
    )


def _count_groups(outcome: Outcome) -> Counter[str]:
    """Return how many objects each group has at the end, without those that record the past."""
    return Counter(map(group_of, filterfalse(is_history, outcome.list_created_objects())))


def _describe_object_mismatches(
    outcome: Outcome, fresh_run: Outcome, baselines: Baselines, earlier_specs: Sequence[Document]
) -> Iterator[Words]:
    """Describe each object that only one of the two runs has."""
    actual = _count_groups(outcome)
    expected = _count_groups(fresh_run)
    kind = outcome.controller.kind
    # Look for surplus objects first, and then, with the runs swapped, for missing ones.
    for run, counts, other_counts in ((outcome, actual, expected), (fresh_run, expected, actual)):
        for api_object in filterfalse(is_history, run.list_created_objects()):
            group = group_of(api_object)
            if counts[group] <= other_counts[group] or is_new(run, api_object):
                continue
            if all(
                _count_groups(baselines.run_created_with(spec))[group] == expected[group]
                for spec in earlier_specs
            ):
                continue  # the count does not depend on the spec
            name = title(api_object)
            if group.endswith("*"):
                name = f"{group.partition('/')[2][:-1]}…"
                english = (
                    f"The {kind} has {plural(actual[group], api_object.KIND)} {name}, but a new one"
                    f" with the same spec gets {expected[group]}."
                )
                chinese = (
                    f"现在有 {actual[group]} 个 {api_object.KIND} {name}，而 spec 相同的新 {kind} 会得到"
                    f" {expected[group]} 个。"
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


def _describe_field_mismatches(
    outcome: Outcome, fresh_run: Outcome, baselines: Baselines, specs: Sequence[Document]
) -> Iterator[Words]:
    """Describe each field that depends on the spec, and has another value for a new object."""
    expected = index_unique_objects(fresh_run)
    kind = outcome.controller.kind
    for group, api_object in index_unique_objects(outcome).items():
        if group not in expected or is_history(api_object):
            continue
        for path, (value, fresh_value) in differences(api_object, expected[group]).items():
            is_status = path[0] == "status"
            if (value in EMPTY and fresh_value in EMPTY) or is_resource_version_copy(
                outcome, value, fresh_run, fresh_value
            ):
                continue
            if is_status and not controls_status(fresh_run, expected[group]):
                continue
            old_values = _collect_differing_values(
                group, path, fresh_run, [baselines.run_created_with(spec) for spec in specs[:-1]]
            )
            if not old_values:
                continue  # the field does not depend on the spec
            # A status may record the past, so it is wrong only if it is stuck at an old value.
            if is_status and value not in old_values:
                continue
            if _collect_differing_values(
                group, path, fresh_run, [baselines.run_created_with(specs[-1], seed=1)]
            ):
                continue  # the value is random
            field = ".".join(path)
            is_stale = value in old_values and value is not None
            still = Words("still ", "仍然") if is_stale else Words("", "")
            actual_text = _describe_value(value)
            fresh_text = _describe_value(fresh_value)
            english = (
                f"`{field}` of {title(api_object)} is {still.en}{actual_text.en}, but for a new {kind}"
                f" with the same spec it is {fresh_text.en}."
            )
            chinese = (
                f"{title(api_object)} 的 `{field}` {still.zh}{actual_text.zh}，而对 spec 相同的新 {kind}"
                f" 来说，它{fresh_text.zh}。"
            )
            yield Words(english, chinese)


def _collect_differing_values(
    group: str, path: tuple[str, ...], fresh_run: Outcome, runs: Sequence[Outcome]
) -> list[Any]:
    """Return the values of a field in those runs in which it is not the same as in `fresh_run`."""
    api_object = index_unique_objects(fresh_run)[group]
    others = filter(None, (index_unique_objects(run).get(group) for run in runs))
    diffs = (differences(other, api_object) for other in others)
    return [fields[path][0] for fields in diffs if path in fields]


def _describe_value(value: Any) -> Words:
    """Return the value of a field as the end of a sentence."""
    return Words("not set", "没有设置") if value is None else Words(repr(value), f"是 {value!r}")


# -- zero ------------------------------------------------------------------------------------------


def _describe_ignored_zero(
    outcome: Outcome, baselines: Baselines, spec: Document, path: tuple[str, ...]
) -> Words | None:
    """Describe a count or a field that mirrors a number in the spec, except when that number is 0.
    Comparing with a new object would not show this, because `size or 1` is wrong for it, too.
    """
    if any(name.endswith("]") for name in path):
        return None  # a merge patch cannot change an item of a list
    runs = [
        baselines.run_created_with(merge(spec, Change(path, number).patch())) for number in PROBES
    ]
    trial_amounts = [_collect_amounts(run) for run in runs]
    field = ".".join(("spec", *path))
    # A wrong status usually reflects another mistake, so it is examined last.
    status_last = sorted(_collect_amounts(outcome).items(), key=lambda item: "status" in item[0])
    for key, value in status_last:
        mirrors_number = [str(probe.get(key)) for probe in trial_amounts] == [*map(str, PROBES)]
        if not mirrors_number or str(value) == "0":
            continue
        message = _describe_amount(outcome, key, value)
        return Words(
            f"**`{field}` is 0, and the controller did not follow.** {message.en}, expected 0.",
            f"**`{field}` 是 0，控制器却没有跟上。**{message.zh}，应该是 0。",
        )
    return None


def _describe_amount(outcome: Outcome, key: tuple[str, ...], value: Any) -> Words:
    """Describe an entry of `_collect_amounts`."""
    if len(key) == 1:
        kind = outcome.controller.kind
        number = plural(value, key[0])
        return Words(f"The {kind} has {number}", f"这个 {kind} 有 {value} 个 {key[0]}")
    name = title(index_unique_objects(outcome)[key[0]])
    field = ".".join(key[1:])
    return Words(f"`{field}` of {name} is {value!r}", f"{name} 的 `{field}` 是 {value!r}")


def _collect_amounts(outcome: Outcome) -> Fields:
    """Return the number of objects of each kind, and the fields of each group's only object.

    A number has the key `(kind,)`, and a field has the key `(group, *path)`.
    """
    kinds = Counter(
        api_object.KIND for api_object in filterfalse(is_history, outcome.list_created_objects())
    )
    amounts: Fields = {(kind,): number for kind, number in kinds.items()}
    for group, api_object in index_unique_objects(outcome).items():
        if is_history(api_object):
            continue
        for path, value in leaves(api_object.document()):
            if path[0] != "metadata" and (
                path[0] != "status" or controls_status(outcome, api_object)
            ):
                amounts[(group, *path)] = value
    return amounts


# -- edited children -------------------------------------------------------------------------------


def describe_unreverted_edit(outcome: Outcome, baselines: Baselines) -> Words | None:
    """Describe a field of a child that keeps the value that a person has given it."""
    user_writes = [
        write for write in outcome.writes if write.actor == PERSON and write.verb != "create"
    ]
    if has_faults(outcome.lines) or [write.verb for write in user_writes] != ["update"]:
        return None
    edited = user_writes[0].object
    group = group_of(user_writes[0].object)
    is_child = outcome.creation_of(edited).actor in outcome.actors
    if not is_child or (child := index_unique_objects(outcome).get(group)) is None:
        return None
    unedited = index_unique_objects(baselines.run_without_verb("patch")).get(group)
    diffs: Mapping[tuple[str, ...], Any] = differences(child, unedited) if unedited else {}
    for path, (value, original) in diffs.items():
        if path[0] not in {"status", "metadata"} and _is_edit(
            outcome, user_writes[0].step, path, value
        ):
            field = ".".join(path)
            name = title(child)
            return Words(
                f"A person changed `{field}` of {name} to {value!r}, and it was never set"
                f" back to {original!r}.",
                f"有人把 {name} 的 `{field}` 改成了 {value!r}，它却再也没有被改回 {original!r}。",
            )
    return None


def _is_edit(outcome: Outcome, step: int, path: tuple[str, ...], value: Any) -> bool:
    """Return whether the write of this step gave a field this value."""
    writes = [write for write in outcome.writes if write.step <= step]
    uid = writes[-1].object.metadata.uid
    *_, before, after = (write.object for write in writes if write.object.metadata.uid == uid)
    diffs = differences(after, before)
    return path in diffs and bool(diffs[path][0] == value)
