"""The promises that a comparison with other runs shows.

A restart or a late notification may cost time, but it must not change which objects exist at the
end. The run without faults may be the wrong one of the two, however (see `final_state`). So a run
is never blamed for a result that an object created in its final state has, too.

Source: Sieve (OSDI 2022), section 4.3 (differential oracles).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from itertools import filterfalse

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.sim.connection import named
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title
from k8sedu.kube.sim.custom.search.likeness import (
    Fields,
    differences,
    group_of,
    is_history,
    wishes_in,
)
from k8sedu.kube.sim.custom.search.plans import has_faults, may_repeat
from k8sedu.kube.sim.custom.search.runs import Outcome, Write
from k8sedu.kube.sim.people import NAME as PERSON
from k8sedu.language import Words, inflected, plural

NEW_US = 10_000_000
"""How long before the end of a run an object or a failure is too new to be judged."""
SOON_US = 2_000_000
"""How much earlier than without faults a controller may create or delete an object."""


def _commands(outcome: Outcome) -> list[tuple[str, ...]]:
    """Return the commands of people, each with its effect. `apply` may create an object in one run,
    but update an existing one in the other.
    """
    effects: dict[int, tuple[str, ...]] = {}
    for step in outcome.steps:
        if step.kind == "command":
            effects[step.index] = (step.detail.text,)
        elif step.actor == PERSON and step.detail.because in effects and step.kind != "answer":
            effects[step.detail.because] += (step.kind,)
    return list(effects.values())


def _is_comparable(outcome: Outcome, baselines: Baselines) -> bool:
    """Return whether a run has faults, and its commands have the same effects without them."""
    return has_faults(outcome.lines) and _commands(baselines.usual()) == _commands(outcome)


# -- the same result -------------------------------------------------------------------------------


def ends_alike(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that the same objects exist at the end as in the runs without faults."""
    if not _is_comparable(outcome, baselines):
        return None
    for group, breach in _other_numbers(outcome, baselines.usual()):
        others = (baselines.later(), *_created(baselines))
        if all(group in dict(_other_numbers(outcome, other)) for other in others):
            return breach
    return _other_content(outcome, baselines)


def _created(baselines: Baselines) -> list[Outcome]:
    """Return the run of an object that is created in its final state, if people have changed it."""
    specs = baselines.specs()
    return [baselines.created(specs[-1])] if len(specs) > 1 else []


def _lasting(outcome: Outcome) -> list[ApiObject]:
    """Return the objects that show the result of a run. After a second command, its history does
    not count, because a controller may skip a state that is already outdated.
    """
    has_past = sum(step.kind == "command" for step in outcome.steps) > 1
    return [found for found in outcome.made() if not (has_past and is_history(found))]


def _other_numbers(outcome: Outcome, usual: Outcome) -> Iterator[tuple[str, Breach]]:
    """Yield each group that has too few or too many objects at the end."""
    objects = _lasting(outcome)
    usually = _lasting(usual)
    number = Counter(map(group_of, objects))
    expected = Counter(map(group_of, usually))
    for found in usually:
        group = group_of(found)
        is_less = number[group] < expected[group]
        if is_less and not is_new(usual, found) and _is_wanted(usual, found):
            yield group, Breach("ends alike", _number(found, number[group], expected[group]), -1)
    deleted = _deleted(usual)
    for found in objects:
        group = group_of(found)
        if number[group] <= expected[group] or group in deleted:  # the object may be created again
            continue
        if not is_new(outcome, found):
            wrong = _surplus(outcome, usual, "create").get(group)
            step = wrong.step if wrong is not None else -1
            yield group, Breach("ends alike", _number(found, number[group], expected[group]), step)


def _other_content(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check the fields of objects that exist once in all runs. A field is arbitrary if it
    differs between the runs without faults.
    """
    usual = by_name(baselines.usual())
    for group, found in by_name(outcome).items():
        if group not in usual:
            continue
        for path, (value, baseline_value) in differences(found, usual[group]).items():
            if path[0] == "status":
                baseline = baselines.usual()
                if not reports(outcome, found) and not reports(baseline, usual[group]):
                    continue
            if is_version(outcome, value, baselines.usual(), baseline_value):
                continue
            new = filter(None, (by_name(other).get(group) for other in _created(baselines)))
            if any(path not in differences(found, other) for other in new):
                continue
            later = by_name(baselines.later(seed=1)).get(group)
            if later is not None and path not in differences(later, usual[group]):
                message = _field(found, ".".join(path), value, baseline_value)
                return Breach("ends alike", message, -1)
    return None


def is_version(outcome: Outcome, value: object, other: Outcome, other_value: object) -> bool:
    """Return whether a field is a copy of the same object's resourceVersion in both runs."""
    return bool(_with_version(outcome, value) & _with_version(other, other_value))


def _with_version(outcome: Outcome, value: object) -> set[str]:
    """Return the groups of the objects whose resourceVersion at the end is this value."""
    return {
        group_of(found) for found in outcome.objects if found.metadata.resource_version == value
    }


def reports(outcome: Outcome, found: ApiObject) -> bool:
    """Return whether the controller is responsible for the status of an object."""
    return outcome.is_subject(found) or any(
        write.verb == "status" and write.object.metadata.uid == found.metadata.uid
        for write in outcome.own_writes()
    )


def by_name(outcome: Outcome) -> dict[str, ApiObject]:
    """Return the objects that are alone in their group, by this group."""
    made = outcome.made(or_changed=True)
    number = Counter(map(group_of, made))
    return {group_of(found): found for found in made if number[group_of(found)] == 1}


def _field(found: ApiObject, field: str, value: object, usual: object) -> Words:
    """Say that a field has two values. The search cannot know which of them is right."""
    name = title(found)
    return Words(
        f"In the end, `{field}` of {name} is {value!r}, but without faults it is"
        f" {usual!r}. Both runs should end alike.",
        f"最后 {name} 的 `{field}` 是 {value!r}，而没有故障时是 {usual!r}。"
        "两次运行的结果应当相同。",
    )


def _number(found: ApiObject, number: int, usual: int) -> Words:
    """Say that a group has fewer or more objects than without faults."""
    name = group_of(found).partition("/")[2]
    if not name.endswith("*"):
        return Words(
            f"{title(found)} {'is missing' if not number else 'is there'} in the end, unlike in a"
            " run without faults.",
            f"与没有故障时相比，最后{'缺少' if not number else '多了'} {title(found)}。",
        )
    kind = found.KIND
    begin = f"{name[:-1]}…"
    verb = inflected(number, "is", "are")
    amount = plural(number, kind)
    return Words(
        f"In the end there {verb} {amount} {begin}, compared with {usual} without faults.",
        f"最后有 {number} 个 {kind} {begin}，而没有故障时有 {usual} 个。",
    )


def _deleted(outcome: Outcome) -> Counter[str]:
    """Return how often people have deleted an object of each group. The controller may create it
    again.
    """
    return Counter(
        group_of(write.object)
        for write in outcome.writes
        if write.actor == PERSON and write.verb == "delete"
    )


def is_new(outcome: Outcome, found: ApiObject) -> bool:
    """Return whether an object was created shortly before the end. In the other run, the same
    object may be missing only because that run ended a little too early.
    """
    return outcome.end_us - outcome.creation_of(found).time_us < NEW_US


def _is_wanted(outcome: Outcome, found: ApiObject) -> bool:
    """Return whether an object is still needed at the end, because the object for which it was
    created still exists.
    """
    call = outcome.call_of(outcome.creation_of(found).step)
    names = set(map(named, outcome.objects))
    return call is None or call.detail.object in names


# -- changes that are undone -----------------------------------------------------------------------


def undoes(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that a change no longer has any effect after a person has undone it."""
    wishes: dict[str, list[Fields]] = {}
    for write in outcome.writes:
        if write.actor == PERSON and outcome.is_subject(write.object) and write.verb != "delete":
            wishes.setdefault(write.object.metadata.uid, []).append(wishes_in(write.object))
    is_undone = all(versions[0] == versions[-1] for versions in wishes.values())
    was_changed = any(len(versions) > 1 for versions in wishes.values())
    if has_faults(outcome.lines) or not is_undone or not was_changed:
        return None
    usual = baselines.without("patch")
    left = _more_in(outcome, usual)
    missing = _more_in(usual, outcome)
    if left is not None:
        says = Words(
            f"A change was undone, but {title(left)} is still there.",
            f"改动已经撤销，{title(left)} 却还在。",
        )
        return Breach("undoes", says, -1)
    if missing is not None:
        says = Words(
            f"A change was undone, but {title(missing)} is gone.",
            f"改动已经撤销，{title(missing)} 却不见了。",
        )
        return Breach("undoes", says, -1)
    return None


def _more_in(outcome: Outcome, other: Outcome) -> ApiObject | None:
    """Return an object whose group is larger at the end of the first run than at the end of the
    other one, or None. History does not count, nor do objects that were created shortly
    before the end.
    """
    ours = list(filterfalse(is_history, outcome.made()))
    theirs = list(filterfalse(is_history, other.made()))
    number = Counter(map(group_of, ours))
    others = Counter(map(group_of, theirs))
    for found in ours:
        if number[group_of(found)] > others[group_of(found)] and not is_new(outcome, found):
            return found
    return None


# -- no needless work ------------------------------------------------------------------------------


def works_once(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that the controller creates and deletes nothing more often than without faults."""
    if may_repeat(outcome.lines) or not _is_comparable(outcome, baselines):
        return None
    for verb, word in (("create", Words("created", "创建")), ("delete", Words("deleted", "删除"))):
        for group, wrong in _surplus(outcome, baselines.usual(), verb).items():
            others = (baselines.later, baselines.patient)
            if all(group in _surplus(outcome, other(), verb) for other in others):
                says = Words(
                    f"It {word.en} {title(wrong.object)}, which was not necessary.",
                    f"它{word.zh}了 {title(wrong.object)}，这是多余的。",
                )
                return Breach("works once", says, wrong.step)
    return None


def _surplus(outcome: Outcome, usual: Outcome, verb: str) -> dict[str, Write]:
    """Return the groups that have more writes with this verb than in a run without faults, each
    with the first write that this run does not contain, or contains only much later.
    """
    writes = _by_group(outcome, verb)
    expected = _by_group(usual, verb)
    deleted = _deleted(outcome)
    surplus = {}
    for group, own in writes.items():
        times = [write.time_us for write in expected.get(group, ())]
        allowed_recreations = deleted[group] if verb == "create" else 0
        if len(own) > len(times) + allowed_recreations:
            early = (
                write
                for write, time_us in zip(own, times, strict=False)
                if time_us - write.time_us > SOON_US
            )
            surplus[group] = next(early, own[len(times)])
    return dict(sorted(surplus.items(), key=lambda item: item[1].step))


def _by_group(outcome: Outcome, verb: str) -> dict[str, list[Write]]:
    """Return the controller's writes with this verb, by group. Writes for an object that has been
    deleted in the meantime do not count, because the controller may not have been notified yet.
    """
    groups: dict[str, list[Write]] = {}
    gone: set[str] = set()
    for write in outcome.writes:
        if outcome.is_subject(write.object):
            name = named(write.object)
            gone = gone | {name} if write.is_gone else gone - {name}
        if write.verb != verb or write.actor not in outcome.actors:
            continue
        call = outcome.call_of(write.step)
        if call is None or call.detail.object not in gone:
            groups.setdefault(group_of(write.object), []).append(write)
    return groups
