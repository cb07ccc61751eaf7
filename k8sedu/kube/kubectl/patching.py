"""`kubectl patch`: applies a patch that you write yourself, in one of three formats.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/patch/patch.go.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import BadRequestError, CommandError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.patches import PATCHES
from k8sedu.kube.api.yaml.form import YamlError, documents
from k8sedu.kube.kubectl.call import Call, OutputItem
from k8sedu.kube.kubectl.changing import each_found
from k8sedu.kube.kubectl.names import report_change
from k8sedu.text.json_input import loads

NO_LISTS = (
    "application/strategic-merge-patch+json is not supported by {}, Kind={}: the body of the"
    " request was in an unknown format - accepted media types include:"
    " application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml"
)
"""The error for a custom resource: the server does not know how to merge its lists."""


def patch(call: Call) -> Iterator[OutputItem]:
    """Apply a patch to objects."""
    kind = call.text("type", "strategic").lower()
    if kind not in PATCHES:
        raise CommandError(f'--type must be one of [json merge strategic], not "{kind}"')
    if ("patch" in call.flags) == ("patch-file" in call.flags):
        raise CommandError(
            "must specify --patch or --patch-file containing the contents of the patch"
        )
    missing_file = "unable to read patch file: open {}: no such file or directory"
    change = _read(call.text("patch") or call.file(call.text("patch-file"), missing_file))

    def apply(each: ApiObject) -> Iterator[OutputItem]:
        if kind == "strategic" and each.IS_CUSTOM:
            raise CommandError(NO_LISTS.format(each.API_VERSION, each.KIND))
        new = call.patch(each, change, kind, call.text("subresource"))
        what = "patched" if new != each else "patched (no change)"
        if call.text("subresource") == "scale" and not call.text("output"):
            yield f"scale.autoscaling/{each.name} {what}{call.mark}"
        else:
            yield from report_change(call, new, what)

    yield from each_found(call, call.words, apply)


def _read(text: str) -> Any:
    """Read a patch in JSON or YAML."""
    try:
        return loads(text)
    except json.JSONDecodeError as invalid_json:
        try:
            patches = [document.value for document in documents(text)]
        except YamlError:
            patches = []
        if len(patches) != 1 or not isinstance(patches[0], Mapping | list):
            at_end = invalid_json.pos >= len(text.rstrip())
            raise BadRequestError(
                "unexpected end of JSON input"
                if at_end
                else f"the patch is not valid JSON: {invalid_json}"
            ) from None
        return patches[0]
