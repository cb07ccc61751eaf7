"""The lines of a description, with a tab between name and value. The tabs are later replaced by
spaces, so that the values form a column.

Source: text/tabwriter of Go; kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from k8sedu.kube.api.objects.cluster import Event
from k8sedu.kube.api.objects.meta import LAST_APPLIED
from k8sedu.kube.api.times import to_email_date
from k8sedu.kube.apiserver.printing.cells import NONE, since

type Lines = Iterator[str]
"""Lines with tabs."""
MAX_ANNOTATION_WIDTH = 140
"""Maximum length of an annotation that is shown on one line."""


def format_timestamp(moment: str | None) -> str:
    """Format a time like the date of an email."""
    return to_email_date(moment) if moment else "<unset>"


def describe_values(name: str, values: Iterable[str], *, indent: str = "") -> Lines:
    r"""Return a name and its values, one value per line.

    >>> list(describe_values("Labels", ["app=web", "tier=front"]))
    ['Labels:\tapp=web', '\ttier=front']
    """
    for index, value in enumerate(list(values) or [NONE]):
        yield f"{indent}{name}:\t{value}" if not index else f"{indent}\t{value}"


def describe_labels(name: str, labels: Mapping[str, str], *, indent: str = "") -> Lines:
    """Return labels, one per line."""
    return describe_values(name, (f"{key}={labels[key]}" for key in sorted(labels)), indent=indent)


def describe_annotations(values: Mapping[str, str], *, indent: str = "") -> Lines:
    """Return annotations, except for the copy of the manifest; a long one starts on a separate
    line.
    """
    return describe_values(
        "Annotations",
        (
            line
            for key in sorted(values)
            if key != LAST_APPLIED
            for line in _format_annotation(key, values[key])
        ),
        indent=indent,
    )


def _format_annotation(key: str, value: str) -> Lines:
    value = value.removesuffix("\n")
    if len(key) + len(value) + 2 <= MAX_ANNOTATION_WIDTH and "\n" not in value:
        yield f"{key}: {value}"
        return
    yield f"{key}:"
    width = MAX_ANNOTATION_WIDTH - 2  # without the indentation
    for line in value.split("\n"):
        yield f"  {line[:width]}..." if len(line) > width else f"  {line}"


def describe_table(
    titles: Sequence[str], rows: Iterable[Sequence[object]], *, indent: str = "  "
) -> Lines:
    """Return a table inside a description."""
    yield indent + "\t".join(titles)
    yield indent + "\t".join("-" * len(title) for title in titles)
    yield from (indent + "\t".join(map(str, row)) for row in rows)


def describe_events(events: Sequence[Event], now_ms: int) -> Lines:
    """List the events of the object, the oldest first."""
    if not events:
        yield f"Events:\t{NONE}"
        return
    yield from (
        "Events:",
        "  Type\tReason\tAge\tFrom\tMessage",
        "  ----\t------\t----\t----\t-------",
    )
    for event in sorted(events, key=lambda event: event.last_timestamp or ""):
        source = (event.source or {}).get("component") or event.reporting_component
        yield f"  {event.type}\t{event.reason}\t{format_event_age(event, now_ms)}\t{source}\t{_format_message(event)}"


def format_event_age(event: Event, now_ms: int) -> str:
    """Return when an event last happened; if it happened more than once, also return the number of
    times and the time since the first one.
    """
    first = since(event.first_timestamp or event.event_time, now_ms)
    series = event.extra.get("series") or {}
    count = series.get("count", event.count)
    last = series.get("lastObservedTime") or event.last_timestamp or event.event_time
    return f"{since(last, now_ms)} (x{count} over {first})" if count > 1 else first


def _format_message(event: Event) -> str:
    field_path = event.involved_object.field_path
    return f"{field_path}: {event.message.strip()}" if field_path else event.message.strip()
