"""`kubectl wait`: waits until objects meet a condition, exist, or are gone.

A script that uses an object immediately after creating it sometimes fails. To fix this, wait for a
condition, not for a fixed time.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/wait.
"""

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import CommandError, NotFoundError
from k8sedu.kube.api.kinds import name_of, singular
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.printing.jsonpath import find, format_result
from k8sedu.kube.kubectl.call import Call, Note, OutputItem, PendingCommand
from k8sedu.kube.kubectl.deleting import WaitForDeletion, is_still_on_server
from k8sedu.kube.kubectl.discovering import served
from k8sedu.kube.kubectl.flags import span_ms
from k8sedu.kube.kubectl.targets import find_objects, targets

JSONPATH = re.compile(r"(\{(?P<braced>[^{}]*)\}|(?P<bare>[^{}=]*))(=(?P<value>.*))?")
"""A path with or without braces, and an optional value: `{.status.phase}=Running`."""
NO_PATH = (
    "unexpected path string, expected a 'name1.name2' or '.name1.name2' or '{name1.name2}' or"
    " '{.name1.name2}'"
)
NO_VALUE = (
    "jsonpath wait has to have a value after equal sign, like"
    " --for=jsonpath='{.status.readyReplicas}'=3"
)
NESTED = "jsonpath leads to a nested object or list which is not supported"


class WaitCondition(NamedTuple):
    """What to wait for: a condition with its status, or a path with its value."""

    kind: str
    name: str
    value: str = ""


def read(text: str) -> WaitCondition:
    """Read the value of `--for`.

    >>> read("condition=Ready"), read("jsonpath={.status.phase}=Running"), read("delete").kind
    (WaitCondition(kind='condition', name='Ready', value='true'), WaitCondition(kind='jsonpath',
    name='.status.phase', value='Running'), 'delete')

    Raises:
        CommandError: kubectl cannot wait for this condition.
    """
    word = text.lower()
    if word in {"delete", "create"}:
        return WaitCondition(word, "")
    if word.startswith("condition="):
        name, _, value = text.partition("=")[2].partition("=")
        return WaitCondition("condition", name, value or "true")
    if text.startswith("jsonpath="):
        return _parse_jsonpath_condition(text.removeprefix("jsonpath="))
    raise CommandError(f'unrecognized condition: "{text}"')


def _parse_jsonpath_condition(text: str) -> WaitCondition:
    """Read a path and its expected value."""
    if not text:
        raise CommandError("jsonpath expression cannot be empty")
    match = JSONPATH.fullmatch(text)
    if match is None:
        raise CommandError(NO_PATH)
    value = (match["value"] or "").strip("'\"")
    if match["value"] is not None and not value:
        raise CommandError(NO_VALUE)
    return WaitCondition("jsonpath", match["braced"] or match["bare"], value)


def wait(call: Call) -> Iterator[OutputItem]:
    """Wait until objects meet a condition."""
    condition = read(call.text("for"))
    if condition.kind == "create":
        # `WaitForDeletion` only names the objects here, which have no UID yet.
        references = [
            WaitForDeletion(
                target.cls.RESOURCE,
                call.namespace if target.cls.NAMESPACED else "",
                target.name,
                "",
            )
            for target in targets(call.words, served(call))
        ]
        yield from _check_objects(call, condition, references)
        return
    items = list(find_objects(call, call.words))
    if not items:
        raise CommandError("no matching resources found")
    # Report the errors. An object that is already gone is no error when waiting for its deletion.
    yield from (
        item
        for item in items
        if isinstance(item, Exception)
        and not (condition.kind == "delete" and isinstance(item, NotFoundError))
    )
    yield from _check_objects(
        call, condition, [WaitForDeletion.of(item) for item in items if isinstance(item, ApiObject)]
    )


def continue_kubectl_wait(call: Call, pending: PendingCommand) -> Iterator[OutputItem]:
    """Check the condition again."""
    return _check_objects(call, read(call.text("for")), pending.waits_for)


def _check_objects(call: Call, condition: WaitCondition, references: Any) -> Iterator[OutputItem]:
    """Report the objects that meet the condition, and wait for the others. Each reference is a
    `WaitForDeletion`, which only identifies an object here.
    """
    pending = []
    for item in references:
        if (name := _name_if_met(call, condition, item)) is None:
            pending.append(item)
        else:
            yield f"{name} condition met"
    names = (
        ()
        if condition.kind == "create"
        else tuple(f"{item.resource}/{item.name}" for item in pending)
    )
    if pending and "timeout" in call.flags and not span_ms(call.text("timeout")):
        # With a timeout of 0, kubectl checks once and does not wait.
        messages = [f"condition not met for {name}" for name in names]
        messages = messages or ["timed out waiting for the condition"]
        yield Note(
            f"error: {messages[0]}" if len(messages) == 1 else "\n".join(messages), is_failure=True
        )
    elif pending:
        yield PendingCommand(tuple(pending), names)


def _name_if_met(call: Call, condition: WaitCondition, reference: WaitForDeletion) -> str | None:
    """Return the object's name if it meets the condition."""
    cls = call.server.kinds.resource(reference.resource)
    if condition.kind == "delete":
        return None if is_still_on_server(call, reference) else f"{singular(cls)}/{reference.name}"
    try:
        api_object: Any = call.server.get(cls, reference.name, namespace=reference.namespace)
    except NotFoundError:
        return None
    return (
        name_of(api_object)
        if condition.kind == "create" or _is_met(condition, api_object)
        else None
    )


def _is_met(condition: WaitCondition, api_object: Any) -> bool:
    if condition.kind == "jsonpath":
        values = find(condition.name, api_object.document())
        if condition.value and values and isinstance(values[0], dict | list):
            raise CommandError(NESTED)
        # Without an expected value, it is enough that the path exists.
        return bool(values) and (not condition.value or format_result(values[0]) == condition.value)
    conditions = (api_object.document().get("status") or {}).get("conditions") or ()
    name = condition.name.lower()
    value = condition.value.lower()
    matching: Any = next(
        (entry for entry in conditions if entry.get("type", "").lower() == name), {}
    )
    return bool(matching.get("status", "").lower() == value)
