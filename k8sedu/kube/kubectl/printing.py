"""Objects in the format of `-o`: in full as YAML or JSON, or the parts that a template selects.

`jsonpath` follows paths; `go-template` also has conditions and functions. Both work on the object
as the server sends it, so `-o json` shows the available names.

Source: kubernetes, staging/src/k8s.io/cli-runtime/pkg/genericclioptions (print_flags.go),
pkg/printers.
Left out: `-o kyaml`, which is rejected.
"""

import json
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.go_form import as_written
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.apiserver.printing.jsonpath import render, values
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.go_template import fill

COMMON_OUTPUT_FORMATS = frozenset(
    (
        "go-template",
        "go-template-file",
        "json",
        "jsonpath",
        "jsonpath-as-json",
        "jsonpath-file",
        "kyaml",
        "name",
        "template",
        "templatefile",
        "yaml",
    )
)
"""The formats that every command supports."""
TEMPLATES = {
    "go-template": "go-template",
    "template": "go-template",
    "go-template-file": "go-template",
    "templatefile": "go-template",
    "jsonpath": "jsonpath",
    "jsonpath-file": "jsonpath",
    "jsonpath-as-json": "jsonpath-as-json",
}


def parse_output_format(call: Call, supported: frozenset[str]) -> tuple[str, str]:
    """Return the requested format, and its template if it needs one.

    Raises:
        CommandError: the format is unknown, or its template is missing.
    """
    output_format, _, template = call.text("output").partition("=")
    template = template or call.text("template")
    if template and not output_format:
        output_format = "go-template"
    if output_format and output_format not in supported:
        choices = ",".join(sorted(supported))
        raise CommandError(
            f'unable to match a printer suitable for the output format "{output_format}", allowed formats'
            f" are: {choices}"
        )
    if output_format == "kyaml":
        raise CommandError(
            "the built-in kubectl does not support -o kyaml, although the real kubectl does;"
            " use -o yaml"
        )
    if output_format in TEMPLATES and not template:
        raise CommandError("template format specified but no template given")
    if output_format.endswith("file") and output_format in TEMPLATES:
        template = call.file(
            template, f"error reading --template {{}}, open {template}: no such file or directory"
        )
    return TEMPLATES.get(output_format, output_format), template


def format_api_document(value: Mapping[str, Any], output_format: str, template: str = "") -> str:
    r"""Return a document in a format.

    >>> pod = {"kind": "Pod", "metadata": {"name": "web"}}
    >>> (
    ...     format_api_document(pod, "yaml"),
    ...     format_api_document(pod, "jsonpath", "{.metadata.name}"),
    ...     format_api_document(pod, "go-template", "{{.kind}}"),
    ... )
    ('kind: Pod\nmetadata:\n  name: web\n', 'web', 'Pod')
    """
    if output_format == "go-template":
        return fill(template, value)
    if output_format == "jsonpath":
        return render(template, value)
    if output_format == "jsonpath-as-json":
        return _to_json(values(template, value)) + "\n"
    return to_text(value) if output_format == "yaml" else _to_json(value) + "\n"


def _to_json(value: Any) -> str:
    return json.dumps(value, indent=4, sort_keys=True, ensure_ascii=False)


def document_of(found: ApiObject, version: str = "") -> dict[str, Any]:
    """Return an object as the server writes it; a custom resource may have another version."""
    document = as_written(plain(found), found.API_VERSION, found.KIND)
    return document | {"apiVersion": version or found.API_VERSION}


def strip_managed_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    """Return a document without its managed fields, which are rarely useful."""
    if "items" in document and document.get("kind") == "List":
        return {**document, "items": [strip_managed_fields(item) for item in document["items"]]}
    metadata = {
        name: value
        for name, value in document.get("metadata", {}).items()
        if name != "managedFields"
    }
    return {**document, "metadata": metadata}
