"""`kubectl patch`: applies a patch that you write yourself, in one of three formats.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/patch/patch.go.
"""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import BadRequestError, CommandError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.patches import PATCHES
from k8sedu.kube.api.yaml.form import YamlError, documents
from k8sedu.kube.kubectl.call import Call, OutputItem
from k8sedu.kube.kubectl.changing import for_each_target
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
    patch_type = call.text("type", "strategic").lower()
    if patch_type not in PATCHES:
        raise CommandError(f'--type must be one of [json merge strategic], not "{patch_type}"')
    if ("patch" in call.flags) == ("patch-file" in call.flags):
        raise CommandError(
            "must specify --patch or --patch-file containing the contents of the patch"
        )
    missing_file = "unable to read patch file: open {}: no such file or directory"
    change = _parse_patch(call.text("patch") or call.file(call.text("patch-file"), missing_file))

    def apply(api_object: ApiObject) -> Iterator[OutputItem]:
        if patch_type == "strategic" and api_object.IS_CUSTOM:
            raise CommandError(NO_LISTS.format(api_object.API_VERSION, api_object.KIND))
        patched = call.patch(api_object, change, patch_type, call.text("subresource"))
        outcome = "patched" if patched != api_object else "patched (no change)"
        if call.text("subresource") == "scale" and not call.text("output"):
            yield f"scale.autoscaling/{api_object.name} {outcome}{call.mark}"
        else:
            yield from report_change(call, patched, outcome)

    yield from for_each_target(call, call.words, apply)


def _parse_patch(text: str) -> Any:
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
