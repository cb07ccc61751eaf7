"""The promises that a comparison with other runs shows.

A restart or a late notification may cost time, but it must not change which objects exist at the
end. The run without faults may be the wrong one of the two, however (see `final_state`). So a run
is never blamed for a result that an object created in its final state has, too.

A *promise* is a property of every correct controller, and a `Breach` is its violation; its step is
-1 if no single step is to blame. An `Outcome` is a finished run, and its *baselines* are similar
runs without faults. Objects are matched by *group*: the name without its random suffix, `web-*`.

Source: Sieve (OSDI 2022), section 4.3 (differential oracles).
"""

from collections import Counter
from collections.abc import Iterator
from itertools import filterfalse

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.sim.connection import format_object_name
from k8sedu.kube.sim.custom.search.baselines import Baselines
from k8sedu.kube.sim.custom.search.breaches import Breach, title
from k8sedu.kube.sim.custom.search.equivalence import (
    Fields,
    differences,
    extract_desired_state,
    group_of,
    is_history,
)
from k8sedu.kube.sim.custom.search.plans import has_faults, may_repeat
from k8sedu.kube.sim.custom.search.runs import Outcome, Write
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.language import Words, inflect, plural

NEW_US = 10_000_000
"""How long before the end of a run an object or a failure is too new to be judged."""
SOON_US = 2_000_000
"""How much earlier than without faults a controller may create or delete an object."""


def _list_command_effects(outcome: Outcome) -> list[tuple[str, ...]]:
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
    return has_faults(outcome.lines) and _list_command_effects(
        baselines.run_without_faults()
    ) == _list_command_effects(outcome)


# -- the same result -------------------------------------------------------------------------------


def ends_alike(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that the same objects exist at the end as in the runs without faults."""
    if not _is_comparable(outcome, baselines):
        return None
    for group, breach in _find_count_mismatches(outcome, baselines.run_without_faults()):
        # A mismatch counts only if it shows against every baseline.
        others = (baselines.run_delayed(), *_run_with_final_spec(baselines))
        if all(group in dict(_find_count_mismatches(outcome, other)) for other in others):
            return breach
    return _find_field_mismatch(outcome, baselines)


def _run_with_final_spec(baselines: Baselines) -> list[Outcome]:
    """Return the run of an object that is created in its final state, if people have changed it."""
    specs = baselines.specs()
    return [baselines.run_created_with(specs[-1])] if len(specs) > 1 else []


def _list_result_objects(outcome: Outcome) -> list[ApiObject]:
    """Return the objects that show the result of a run. After a second command, its history does
    not count, because a controller may skip a state that is already outdated.
    """
    has_several_commands = sum(step.kind == "command" for step in outcome.steps) > 1
    return [
        api_object
        for api_object in outcome.list_created_objects()
        if not (has_several_commands and is_history(api_object))
    ]


def _find_count_mismatches(outcome: Outcome, baseline: Outcome) -> Iterator[tuple[str, Breach]]:
    """Yield each group that has too few or too many objects at the end."""
    objects = _list_result_objects(outcome)
    baseline_objects = _list_result_objects(baseline)
    counts = Counter(map(group_of, objects))
    expected = Counter(map(group_of, baseline_objects))
    for api_object in baseline_objects:
        group = group_of(api_object)
        has_too_few = counts[group] < expected[group]
        if has_too_few and not is_new(baseline, api_object) and _is_wanted(baseline, api_object):
            yield (
                group,
                Breach(
                    "ends alike",
                    _describe_count_mismatch(api_object, counts[group], expected[group]),
                    -1,
                ),
            )
    user_deletions = _count_user_deletions(baseline)
    for api_object in objects:
        group = group_of(api_object)
        # The controller may rightly recreate what a person has deleted.
        if counts[group] <= expected[group] or group in user_deletions:
            continue
        if not is_new(outcome, api_object):
            extra_write = _find_extra_writes(outcome, baseline, "create").get(group)
            step = extra_write.step if extra_write is not None else -1
            yield (
                group,
                Breach(
                    "ends alike",
                    _describe_count_mismatch(api_object, counts[group], expected[group]),
                    step,
                ),
            )


def _find_field_mismatch(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check the fields of objects that exist once in all runs. A field is arbitrary if it
    differs between the runs without faults.
    """
    baseline_objects = index_unique_objects(baselines.run_without_faults())
    for group, api_object in index_unique_objects(outcome).items():
        if group not in baseline_objects:
            continue
        baseline_object = baseline_objects[group]
        for path, (value, baseline_value) in differences(api_object, baseline_object).items():
            baseline = baselines.run_without_faults()
            if path[0] == "status" and not (
                controls_status(outcome, api_object) or controls_status(baseline, baseline_object)
            ):
                continue  # another controller writes this status
            if is_resource_version_copy(outcome, value, baseline, baseline_value):
                continue
            fresh_runs = _run_with_final_spec(baselines)
            fresh_objects = (index_unique_objects(run).get(group) for run in fresh_runs)
            if any(path not in differences(api_object, fresh) for fresh in fresh_objects if fresh):
                continue  # a new object gets this value, too, so the baseline may be the wrong run
            # The field counts only if it is the same with other times and another seed.
            delayed = index_unique_objects(baselines.run_delayed(seed=1)).get(group)
            if delayed is not None and path not in differences(delayed, baseline_object):
                message = _describe_field_mismatch(
                    api_object, ".".join(path), value, baseline_value
                )
                return Breach("ends alike", message, -1)
    return None


def is_resource_version_copy(
    outcome: Outcome, value: object, other: Outcome, other_value: object
) -> bool:
    """Return whether a field is a copy of the same object's resourceVersion in both runs."""
    return bool(
        _find_groups_with_version(outcome, value) & _find_groups_with_version(other, other_value)
    )


def _find_groups_with_version(outcome: Outcome, value: object) -> set[str]:
    """Return the groups of the objects whose resourceVersion at the end is this value."""
    return {
        group_of(api_object)
        for api_object in outcome.objects
        if api_object.metadata.resource_version == value
    }


def controls_status(outcome: Outcome, api_object: ApiObject) -> bool:
    """Return whether the controller is responsible for the status of an object."""
    return outcome.is_subject(api_object) or any(
        write.verb == "status" and write.object.metadata.uid == api_object.metadata.uid
        for write in outcome.own_writes()
    )


def index_unique_objects(outcome: Outcome) -> dict[str, ApiObject]:
    """Return the objects that are alone in their group, by this group."""
    objects = outcome.list_created_objects(or_changed=True)
    counts = Counter(map(group_of, objects))
    return {
        group_of(api_object): api_object
        for api_object in objects
        if counts[group_of(api_object)] == 1
    }


def _describe_field_mismatch(
    api_object: ApiObject, field: str, value: object, baseline_value: object
) -> Words:
    """Say that a field has two values. The search cannot know which of them is right."""
    name = title(api_object)
    return Words(
        f"In the end, `{field}` of {name} is {value!r}, but without faults it is"
        f" {baseline_value!r}. Both runs should end alike.",
        f"最后 {name} 的 `{field}` 是 {value!r}，而没有故障时是 {baseline_value!r}。"
        "两次运行的结果应当相同。",
    )


def _describe_count_mismatch(api_object: ApiObject, count: int, baseline_count: int) -> Words:
    """Say that a group has fewer or more objects than without faults."""
    name = group_of(api_object).partition("/")[2]
    if not name.endswith("*"):
        return Words(
            f"{title(api_object)} {'is missing' if not count else 'is there'} in the end, unlike in a"
            " run without faults.",
            f"与没有故障时相比，最后{'缺少' if not count else '多了'} {title(api_object)}。",
        )
    kind = api_object.KIND
    prefix = f"{name[:-1]}…"
    verb = inflect(count, "is", "are")
    amount = plural(count, kind)
    return Words(
        f"In the end there {verb} {amount} {prefix}, compared with {baseline_count} without faults.",
        f"最后有 {count} 个 {kind} {prefix}，而没有故障时有 {baseline_count} 个。",
    )


def _count_user_deletions(outcome: Outcome) -> Counter[str]:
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


def _is_wanted(outcome: Outcome, api_object: ApiObject) -> bool:
    """Return whether an object is still needed at the end, because the object for which it was
    created still exists.
    """
    call = outcome.call_of(outcome.creation_of(api_object).step)
    names = set(map(format_object_name, outcome.objects))
    return call is None or call.detail.object in names


# -- changes that are undone -----------------------------------------------------------------------


def undoes(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that a change no longer has any effect after a person has undone it."""
    desired_states: dict[str, list[Fields]] = {}
    for write in outcome.writes:
        if write.actor == PERSON and outcome.is_subject(write.object) and write.verb != "delete":
            desired_states.setdefault(write.object.metadata.uid, []).append(
                extract_desired_state(write.object)
            )
    is_undone = all(versions[0] == versions[-1] for versions in desired_states.values())
    was_changed = any(len(versions) > 1 for versions in desired_states.values())
    if has_faults(outcome.lines) or not is_undone or not was_changed:
        return None
    baseline = baselines.run_without_verb("patch")
    leftover = _find_extra_object(outcome, baseline)
    missing = _find_extra_object(baseline, outcome)
    if leftover is not None:
        message = Words(
            f"A change was undone, but {title(leftover)} is still there.",
            f"改动已经撤销，{title(leftover)} 却还在。",
        )
        return Breach("undoes", message, -1)
    if missing is not None:
        message = Words(
            f"A change was undone, but {title(missing)} is gone.",
            f"改动已经撤销，{title(missing)} 却不见了。",
        )
        return Breach("undoes", message, -1)
    return None


def _find_extra_object(outcome: Outcome, other: Outcome) -> ApiObject | None:
    """Return an object whose group is larger at the end of the first run than at the end of the
    other one, or None. History does not count, nor do objects that were created shortly
    before the end.
    """
    objects = list(filterfalse(is_history, outcome.list_created_objects()))
    other_objects = list(filterfalse(is_history, other.list_created_objects()))
    our_counts = Counter(map(group_of, objects))
    their_counts = Counter(map(group_of, other_objects))
    for api_object in objects:
        group = group_of(api_object)
        if our_counts[group] > their_counts[group] and not is_new(outcome, api_object):
            return api_object
    return None


# -- no needless work ------------------------------------------------------------------------------


def works_once(outcome: Outcome, baselines: Baselines) -> Breach | None:
    """Check that the controller creates and deletes nothing more often than without faults."""
    if may_repeat(outcome.lines) or not _is_comparable(outcome, baselines):
        return None
    for verb, past_tense in (
        ("create", Words("created", "创建")),
        ("delete", Words("deleted", "删除")),
    ):
        for group, extra_write in _find_extra_writes(
            outcome, baselines.run_without_faults(), verb
        ).items():
            baseline_runners = (baselines.run_delayed, baselines.run_with_long_gaps)
            if all(
                group in _find_extra_writes(outcome, run_baseline(), verb)
                for run_baseline in baseline_runners
            ):
                message = Words(
                    f"It {past_tense.en} {title(extra_write.object)}, which was not necessary.",
                    f"它{past_tense.zh}了 {title(extra_write.object)}，这是多余的。",
                )
                return Breach("works once", message, extra_write.step)
    return None


def _find_extra_writes(outcome: Outcome, baseline: Outcome, verb: str) -> dict[str, Write]:
    """Return the groups that have more writes with this verb than in a run without faults, each
    with the first write that this run does not contain, or contains only much later.
    """
    writes = _group_writes(outcome, verb)
    expected = _group_writes(baseline, verb)
    user_deletions = _count_user_deletions(outcome)
    surplus = {}
    for group, group_writes in writes.items():
        baseline_times = [write.time_us for write in expected.get(group, ())]
        allowed_recreations = user_deletions[group] if verb == "create" else 0
        if len(group_writes) > len(baseline_times) + allowed_recreations:
            # Blame the first write that comes far too early, or else the first without a match.
            early = (
                write
                for write, time_us in zip(group_writes, baseline_times, strict=False)
                if time_us - write.time_us > SOON_US
            )
            surplus[group] = next(early, group_writes[len(baseline_times)])
    return dict(sorted(surplus.items(), key=lambda item: item[1].step))


def _group_writes(outcome: Outcome, verb: str) -> dict[str, list[Write]]:
    """Return the controller's writes with this verb, by group. Writes for an object that has been
    deleted in the meantime do not count, because the controller may not have been notified yet.
    """
    groups: dict[str, list[Write]] = {}
    deleted_subjects: set[str] = set()
    for write in outcome.writes:
        if outcome.is_subject(write.object):
            name = format_object_name(write.object)
            deleted_subjects = (
                deleted_subjects | {name} if write.is_gone else deleted_subjects - {name}
            )
        if write.verb != verb or write.actor not in outcome.actors:
            continue
        call = outcome.call_of(write.step)
        if call is None or call.detail.object not in deleted_subjects:
            groups.setdefault(group_of(write.object), []).append(write)
    return groups
