"""The name of an object in a message, and the output after a change.

Source: kubernetes, staging/src/k8s.io/cli-runtime/pkg/printers/name.go.
"""

import json
from collections.abc import Iterator

from k8sedu.kube.api.kinds import name_of
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.printing import (
    COMMON_OUTPUT_FORMATS,
    document_of,
    format_api_document,
    parse_output_format,
    strip_managed_fields,
)


def report_change(call: Call, found: ApiObject, what: str) -> Iterator[str]:
    """Return the output for a changed object: a message, the name with `-o name`, or the whole
    object.

    Raises:
        CommandError: the output format is unknown.
    """
    output_format, template = parse_output_format(call, COMMON_OUTPUT_FORMATS)
    if not output_format:
        yield f"{name_of(found)} {what}{call.mark}"
    elif output_format == "name":
        yield name_of(found)
    else:
        document = strip_managed_fields(document_of(found, call.server.version_of(found)))
        if output_format == "json":
            # For known kinds, kubectl writes the fields in the order of their Go type.
            document = {
                "kind": document.pop("kind"),
                "apiVersion": document.pop("apiVersion"),
                **document,
            }
            yield from json.dumps(document, indent=4, ensure_ascii=False).splitlines()
        else:
            yield from format_api_document(document, output_format, template).splitlines()
