"""What users do that the author of a controller rarely tries.

They omit an optional field, remove a key, ask for 0 or choose a long name. They edit a child, have
an object of their own with a child's name, or leave everything alone for a long time. None of this
needs a fault, so each story costs only a few runs.

A `Story` is a sequence of a user's commands. A *child* is an object that the controller creates,
and a *namesake* is a user's own object with a child's name.

Source: Acto (SOSP 2023), section 3.2, which also removes fields and tries boundary values.
"""

import json
import re
import shlex
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import islice
from typing import Any

from k8sedu.kube.api.objects import Job, Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.patches import merge
from k8sedu.kube.sim.custom.search.comparisons import index_unique_objects
from k8sedu.kube.sim.custom.search.equivalence import differences, is_history
from k8sedu.kube.sim.custom.search.examples import Change, find_edge_cases
from k8sedu.kube.sim.custom.search.plans import Lines, Person, Story
from k8sedu.kube.sim.custom.search.runs import Outcome
from k8sedu.kube.sim.custom.search.variants import Variants
from k8sedu.language import Words

LONG_NAMES = "long names"
NAMESAKES = "namesakes"
OPTIONAL_STORIES = (LONG_NAMES, NAMESAKES)
"""The stories that `without` can leave out."""
LONG_NAME = 63
"""The longest name that still fits into a label, or into the name of a Service."""
MAX_CHILDREN = 8
"""How many children get a namesake, and how many of their fields a person edits."""
LABELS = ("labels", "matchLabels")
"""The fields that hold or select labels."""
WAIT_S = 600
"""How long a person waits."""
WAITED_CALLS = 60
"""After how many requeued calls a person stops waiting sooner."""
MAX_WAITED_CALLS = 1_000
"""For how many requeued calls a person waits to see what happens after a Job has expired."""


class Users:
    """The stories without faults that depend on the schema, and on what the controller creates.

    Args:
        person: what people can do with the first object.
        variants: writes the manifests of the stories.
        usual: returns the run with these lines, this end (0 for the usual one) and this seed.
        without: the `OPTIONAL_STORIES` to leave out.
    """

    def __init__(
        self,
        person: Person,
        variants: Variants,
        usual: Callable[[Lines, int, int], Outcome],
        without: Collection[str],
    ) -> None:
        self._person = person
        self._variants = variants
        self._run_baseline = usual
        self._excluded_stories = without
        self._spec = person.value.get("spec") or {}
        self._field_schemas = person.schema.get("properties") or {}

    # -- with their own object ---------------------------------------------------------------------

    def plan_unusual_specs(self) -> Iterator[Story]:
        """Yield the stories in which the object has an unusual spec or name."""
        person = self._person
        causes = self._variants.causes
        for change in person.changes:
            yield Story((self._create_with_change(change),))
            yield Story((self._create_with_change(change), person.undo(change)))
        for edge in find_edge_cases(self._spec, self._field_schemas.get("spec") or {}):
            create = self._create_with_change(edge)
            patch = person.patch(edge)
            if (cause := _describe_edge_case(edge)) is not None:
                causes[create] = causes[patch] = cause
            yield Story((create,))
            yield Story((person.create, patch))
            yield Story((create, person.undo(edge)))
        if LONG_NAMES not in self._excluded_stories:
            yield from self._plan_long_names()

    def _create_with_change(self, change: Change) -> str:
        """Return the command that creates the object with this change already made."""
        field = change.path[-1]
        label = f"without-{field}" if change.value is None else f"{field}-{change.value}"
        return self._variants.create(self._patch_spec(change), label)

    def _patch_spec(self, change: Change) -> Any:
        return merge({"spec": self._spec}, change.patch())["spec"]

    def _plan_long_names(self) -> Iterator[Story]:
        """Yield stories with a long name, and one with two that differ only at the end."""
        metadata_fields = (self._field_schemas.get("metadata") or {}).get("properties") or {}
        name_schema = metadata_fields.get("name") or {}
        length = min(int(name_schema.get("maxLength", LONG_NAME)), 253)
        # The names are `web-with-a-looo…ong-a` and `…-b`, each with exactly `length` characters.
        stem = f"{self._person.name}-with-a-l".ljust(length - 4, "o") + "ng-"
        names = [f"{stem[: length - 1]}{letter}" for letter in "ab"]
        commands = [self._variants.create(self._spec, "long-name", name=name) for name in names]
        cause = Words(
            f"**The name has {length} characters, which the schema allows.**",
            f"**名称有 {length} 个字符，这是模式（schema）允许的。**",
        )
        with_changes = [
            self._variants.create(self._patch_spec(change), "long-name", name=names[0])
            for change in self._person.changes
            if not isinstance(change.value, str)  # a flag or a number may add children
        ]
        self._variants.causes.update(dict.fromkeys((*commands, *with_changes), cause))
        yield from (Story((command,)) for command in (commands[0], *with_changes))
        yield Story(tuple(commands))

    # -- with the children -------------------------------------------------------------------------

    def plan_child_disturbances(self) -> Iterator[Lines]:
        """Yield the runs that depend on the objects that the controller creates."""
        person = self._person
        creates = (person.create, *map(self._create_with_change, person.changes))
        outcomes = [self._run_baseline(Story((create,)).lines(), 0, 0) for create in creates]
        distinct_edits = dict.fromkeys(self._list_child_edits(outcomes[0], outcomes[1:]))
        for edit in islice(distinct_edits, MAX_CHILDREN):
            yield Story((person.create, edit)).lines()
        # One run for each distinct wait. The harmless `get` only makes the run last that long.
        waits = {_choose_wait_s(outcome): outcome for outcome in reversed(outcomes)}
        for wait_s, outcome in sorted(waits.items()):
            yield (*outcome.lines, f"at {wait_s}s get {person.kind} {person.name}")
        if NAMESAKES not in self._excluded_stories:
            yield from map(Story.lines, self._plan_name_conflicts(outcomes))

    def _list_child_edits(self, first: Outcome, others: Sequence[Outcome]) -> Iterator[str]:
        """Yield commands that give a child's field the value that it has with another spec. Such a
        value is valid, and the field clearly belongs to the controller.
        """
        with_other_seed = index_unique_objects(self._run_baseline(first.lines, 0, 1))
        for group, child in index_unique_objects(first).items():
            if first.is_subject(child) or is_history(child) or group not in with_other_seed:
                continue
            arbitrary = differences(child, with_other_seed[group])
            for other in filter(
                None, (index_unique_objects(outcome).get(group) for outcome in others)
            ):
                for path, (value, other_value) in differences(child, other).items():
                    follows_spec = None not in (value, other_value) and path not in arbitrary
                    if follows_spec and path[0] != "status" and "metadata" not in path:
                        yield _build_patch_command(child, path, other_value)

    def _plan_name_conflicts(self, outcomes: Sequence[Outcome]) -> Iterator[Story]:
        """Yield stories in which a child's name is taken. Only children with an owner count,
        because the controller can tell those from a person's objects.
        """
        person = self._person
        writes = (write for outcome in outcomes for write in outcome.own_writes())
        created = (write.object for write in writes if write.verb == "create")
        children = {
            (child.KIND, child.key): child
            for child in created
            if child.controller is not None and not child.metadata.generate_name
        }
        # One child of each kind comes first, so that the limit does not cut off a whole kind.
        by_kind = {kind: child for (kind, _), child in children.items()}
        ordered = {
            (child.KIND, child.key): child for child in (*by_kind.values(), *children.values())
        }
        for child in islice(ordered.values(), MAX_CHILDREN):
            create_namesake = self._variants.namesake(_to_user_manifest(child))
            yield Story((create_namesake, person.create, *person.back_and_forth, person.delete))


def abbreviate_long_names(message: Words) -> Words:
    """Return a sentence without the middle of each long name.

    >>> abbreviate_long_names(Words("Pod web-with-a-looooooooooooong-a", "")).en
    'Pod web-with-a-loo…ong-a'
    """
    return Words(*(re.sub("o{8,}", "oo…o", text) for text in (message.en, message.zh)))


def _describe_edge_case(edge: Change) -> Words | None:
    """Say what is unusual about an object after this change."""
    field = ".".join(edge.path)
    if edge.value is None:
        return Words(
            f"**`{field}` is not set, which the schema allows.**",
            f"**没有设置 `{field}`，这是模式（schema）允许的。**",
        )
    if edge.value == 0:
        return Words(
            f"**`{field}` is 0, which the schema allows.**",
            f"**`{field}` 是 0，这是模式（schema）允许的。**",
        )
    return None


def named_for_kubectl(found: ApiObject) -> str:
    """Return an object as a command names it, such as `pod web-0`."""
    namespace = "" if found.namespace in {"", "default"} else f" -n {found.namespace}"
    return f"{found.KIND.lower()} {found.name}{namespace}"


def _build_patch_command(child: ApiObject, path: tuple[str, ...], value: Any) -> str:
    """Return the command that replaces one field of an object."""
    # Build a JSON pointer: ("spec", "ports[0]", "port") becomes /spec/ports/0/port.
    names = (name.replace("~", "~0").replace("/", "~1") for name in path)
    pointer = "".join("/" + re.sub(r"\[(\d+)\]$", r"/\1", name) for name in names)
    patch = json.dumps([{"op": "replace", "path": pointer, "value": value}], separators=(",", ":"))
    return f"patch {named_for_kubectl(child)} --type=json -p {shlex.quote(patch)}"


def _to_user_manifest(child: ApiObject) -> dict[str, Any]:
    """Return the manifest of a child without anything that marks it as the controller's."""
    document = _replace_labels(child.document())
    document.pop("status", None)
    identity_keys = ("name", "namespace") if child.NAMESPACED else ("name",)
    metadata = {key: document["metadata"][key] for key in identity_keys}
    if isinstance(child, Job):  # the API server has derived both from the UID
        document["spec"].pop("selector", None)
        document["spec"]["template"].pop("metadata", None)
    return {**document, "apiVersion": child.API_VERSION, "kind": child.KIND, "metadata": metadata}


def _replace_labels(value: Any) -> Any:
    """Return a document with other labels, so that the Pods of a namesake are clearly foreign."""
    if isinstance(value, list):
        return list(map(_replace_labels, value))
    if not isinstance(value, dict):
        return value
    return {
        name: {"example.com/owner": "me"} if name in LABELS else _replace_labels(inner)
        for name, inner in value.items()
    }


def _choose_wait_s(outcome: Outcome) -> int:
    """Return how long to wait: for several requeued calls, and for a Job to expire repeatedly."""
    jobs = [write.object for write in outcome.own_writes() if isinstance(write.object, Job)]
    ttls_s = [job.spec.ttl_seconds_after_finished or 0 for job in jobs]
    # Three lifetimes of a Job, each with a margin of 10 s.
    expired_s = 3 * (max(ttls_s, default=0) + 10)
    pause_s = outcome.pause_us / 1e6
    if not pause_s:
        return max(WAIT_S, expired_s)
    # With a short pause between requeued calls, a long wait is costly, so the calls are capped.
    requeued_s = min(max(WAIT_S, 3 * pause_s), WAITED_CALLS * pause_s)
    return round(max(requeued_s, min(expired_s, MAX_WAITED_CALLS * pause_s))) + 1


def plan_foreign_pod(person: Person, outcome: Outcome) -> Iterator[Story]:
    """Yield a story in which a person creates a Pod with the same labels as a Pod of the
    controller.
    """
    for api_object in outcome.objects:
        if isinstance(api_object, Pod) and api_object.labels:
            labels = ",".join(f"{name}={value}" for name, value in api_object.labels.items())
            yield Story((f"run visitor --image=visitor:1 --labels={labels}", person.create))
            return


def plan_child_deletions(person: Person, outcome: Outcome) -> list[Story]:
    """Return a story for each kind of child, in which a person deletes the first one."""
    first_by_kind = {
        write.object.KIND: named_for_kubectl(write.object)
        for write in reversed(outcome.own_writes())
        if write.verb == "create"
    }
    return [Story((person.create, f"delete {child}")) for child in first_by_kind.values()]
