"""`kubectl explain`: the fields of a kind, their types, and what they are for.

You can look up the name of a field without a browser: `explain pod.spec.containers`.

The schema gives each field's type in `holds`, in a short notation: "" is a string, "#" an integer,
"?" a boolean, "*" any value, "[Container]" a list, and "{}" a map of strings. `strip("[]{}")`
leaves the type of the items.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/explain/v2/templates/plaintext.tmpl.
Left out: the text of the real documentation; see `rest.explained`.
"""

import textwrap
from collections.abc import Iterator, Mapping

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.schema.table import DEFAULT_RELEASE, Listed, fields, kinds
from k8sedu.kube.kubectl.authorizing import NoResourceError, resource_called
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.discovering import served
from k8sedu.kube.rest.explained import describe_api_field

WIDTH = 80
SIMPLE = {"": "string", "#": "integer", "?": "boolean"}
NO_TYPE = (
    'You must specify the type of resource to explain. Use "kubectl api-resources" for a complete'
    " list of supported resources."
)


def explain(call: Call) -> Iterator[OutputItem]:
    """Explain a kind or a field."""
    if len(call.words) != 1:
        raise CommandError(
            NO_TYPE if not call.words else "We accept only this format: explain RESOURCE"
        )
    word, *path = call.words[0].split(".")
    try:
        resource = resource_called(word)
    except NoResourceError as error:
        yield Note(str(error), is_failure=True)
        return
    if version := call.text("api-version"):
        matching = [
            candidate
            for candidate in served(call)
            if (candidate.version, candidate.name) == (version, resource.name)
        ]
        if not matching:
            raise CommandError(f'couldn\'t find resource for "{version}, Resource={resource.name}"')
        resource = matching[0]
    if resource.group:
        yield f"GROUP:      {resource.group}"
    yield from (
        f"KIND:       {resource.kind}",
        f"VERSION:    {resource.version.rpartition('/')[2]}",
        "",
    )
    # Follow the path from the type of the whole object to that of the field.
    type_name = kinds()[resource.version, resource.kind].holds
    explanation = ""
    for depth, name in enumerate(path):
        owner = type_name.strip("[]{}")
        subfields = _list_fields(type_name)
        if name not in subfields:
            yield Note(f'error: field "{name}" does not exist', is_failure=True)
            return
        type_name = subfields[name].holds
        explanation = describe_api_field(owner, name)
        if depth == len(path) - 1:
            yield from (f"FIELD: {name} <{type_of(name, type_name)}>", "", "")
    yield from _format_description([explanation, describe_api_field(type_name.strip("[]{}"))])
    if subfields := _list_fields(type_name):
        yield "FIELDS:"
        yield from (
            _format_field_tree(type_name, "  ", ())
            if call.has("recursive")
            else _describe_fields(type_name, subfields)
        )
        yield ""


def _list_fields(type_name: str) -> Mapping[str, Listed]:
    """Return the fields of a type, sorted by name."""
    subfields = fields(type_name.strip("[]{}"))
    return {
        name: subfields[name]
        for name in sorted(subfields)
        if subfields[name].is_in(DEFAULT_RELEASE)
    }


def type_of(name: str, holds: str) -> str:
    """Return the type of a field in one word.

    >>> (
    ...     type_of("replicas", "#"),
    ...     type_of("containers", "[Container]"),
    ...     type_of("maxSurge", "*"),
    ...     type_of("labels", "{}"),
    ... )
    ('integer', '[]Container', 'IntOrString', 'map[string]string')
    """
    from k8sedu.kube.rest.openapi import NUMBERS_OR_TEXTS

    if holds[:1] in {"[", "{"}:
        prefix = "[]" if holds[0] == "[" else "map[string]"
        return prefix + type_of("", holds[1:-1])
    if holds == "*":
        if name in NUMBERS_OR_TEXTS:
            return "IntOrString"
        return "FieldsV1" if name == "fieldsV1" else "Object"
    return SIMPLE.get(holds, holds.removeprefix("V2"))


def _format_description(texts: list[str]) -> Iterator[str]:
    lines = [line for text in texts if text for line in _wrap_indented(text)]
    yield "DESCRIPTION:"
    yield from (*lines, "    ") if lines else ("    <empty>",)


def _wrap_indented(text: str) -> list[str]:
    return textwrap.wrap(
        text,
        WIDTH,
        initial_indent="    ",
        subsequent_indent="    ",
        break_long_words=False,
        break_on_hyphens=False,
    )


def _format_field_title(owner: str, name: str, type_name: str) -> str:
    from k8sedu.kube.rest.openapi import REQUIRED

    required_fields = REQUIRED.get(owner.strip("[]{}"), "").split()
    suffix = " -required-" if name in required_fields else ""
    return f"{name}\t<{type_of(name, type_name)}>{suffix}"


def _describe_fields(type_name: str, subfields: Mapping[str, Listed]) -> Iterator[str]:
    """List the fields, each with its description."""
    for name, field in subfields.items():
        text = describe_api_field(type_name.strip("[]{}"), name) or describe_api_field(
            field.holds.strip("[]{}")
        )
        yield from (
            f"  {_format_field_title(type_name, name, field.holds)}",
            *(_wrap_indented(text) if text else ["    <no description>"]),
            "",
        )


def _format_field_tree(type_name: str, indent: str, ancestors: tuple[str, ...]) -> Iterator[str]:
    """List the names of the fields and their subfields; a type that contains itself is not expanded
    again.
    """
    for name, field in _list_fields(type_name).items():
        yield f"{indent}{_format_field_title(type_name, name, field.holds)}"
        item_type = field.holds.strip("[]{}")
        if item_type not in ancestors:
            yield from _format_field_tree(field.holds, indent + "  ", (*ancestors, item_type))
