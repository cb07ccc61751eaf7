"""`kubectl events`: lists what has happened, the latest event last.

`--for deployment/web` selects the events of one object. This does not include the events of its
Pods.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/events.
Left out: `--watch`.
"""

from collections.abc import Iterator, Sequence

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.kinds import name_of
from k8sedu.kube.api.objects.cluster import Event
from k8sedu.kube.kubectl.authorizing import NoResourceError, resource_called
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.describe.text import format_event_age
from k8sedu.kube.kubectl.printing import (
    COMMON_OUTPUT_FORMATS,
    document_of,
    format_api_document,
    parse_output_format,
    strip_managed_fields,
)
from k8sedu.kube.kubectl.tables import table

TYPES = {"normal", "warning"}


def events(call: Call) -> Iterator[OutputItem]:
    """List events."""
    types = {event_type.lower() for event_type in call.texts("types")}
    if types - TYPES:
        raise CommandError("valid --types are Normal or Warning")
    try:
        selector = _build_field_selector(call.text("for"))
    except NoResourceError as error:
        yield Note(str(error), is_failure=True)
        return
    listing = call.server.list(Event, namespace=call.namespace, field_selector=selector)
    matching = [event for event in listing.items if not types or event.type.lower() in types]
    matching.sort(key=lambda event: event.last_timestamp or event.event_time or "")
    output_format, template = parse_output_format(call, COMMON_OUTPUT_FORMATS)
    if output_format == "name":
        yield from map(name_of, matching)
    elif output_format:
        document = {
            "apiVersion": "v1",
            "items": list(map(document_of, matching)),
            "kind": "List",
            "metadata": {"resourceVersion": ""},
        }
        yield from format_api_document(
            strip_managed_fields(document), output_format, template
        ).splitlines()
    elif matching:
        yield from table(_build_rows(call, matching))
    else:
        in_namespace = f" in {call.namespace} namespace" if call.namespace else ""
        yield Note(f"No events found{in_namespace}.")


def _build_field_selector(word: str) -> str:
    """Return the selector for the events of an object, such as `pod/web`."""
    if not word:
        return ""
    kind, slash, name = word.partition("/")
    if not slash:
        raise CommandError("--for must be in resource/name form")
    return f"involvedObject.kind={resource_called(kind).kind},involvedObject.name={name}"


def _build_rows(call: Call, matching: Sequence[Event]) -> Iterator[Sequence[object]]:
    shows_namespace = call.has("all-namespaces")
    if not call.has("no-headers"):
        titles = ["LAST SEEN", "TYPE", "REASON", "OBJECT", "MESSAGE"]
        yield ["NAMESPACE", *titles] if shows_namespace else titles
    for event in matching:
        subject = f"{event.involved_object.kind}/{event.involved_object.name}"
        cells = [
            format_event_age(event, call.now_ms),
            event.type,
            event.reason,
            subject,
            event.message.strip(),
        ]
        yield [event.namespace, *cells] if shows_namespace else cells
