"""Google's cells of May 2019: events of collections, instances and machines, as JSON lines.

A *collection* is a job (or an alloc set), an *instance* one of its tasks. Each line is one event,
and its fields show its type:

    collection   time, type, collection_id, collection_type, priority, user, collection_name, …
    instance     time, type, collection_id, instance_index, priority, machine_id, resource_request
                 {cpus, memory}, …
    machine      time, type, machine_id, capacity {cpus, memory}, platform_id, …

Times are in microseconds; 0 means before the trace and 2⁶³ − 1 after it. BigQuery writes 64-bit
numbers as strings; both forms are accepted. Event types are numbers or names (`SUBMIT`). Sizes are
shares of the largest machine; `LARGEST` turns them into amounts.

Jobs in this course have identical tasks. So a collection whose instances have different requests
becomes several jobs: `383.a`, `383.b`. The duration of a job's tasks is the median of those that
started and ended within the trace.

Source: google/cluster-data, clusterdata_trace_format_v3.proto; Tirmazi et al., "Borg: the Next
Generation", EuroSys 2020.
Left out: alloc sets (the reader reports their number), usage, constraints, and updates of a running
task's request.
"""

from collections.abc import Iterable, Iterator
from statistics import median_low
from typing import Any, NamedTuple

from k8sedu.text.json_input import loads
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.readers.rows import (
    BadValueError,
    Reading,
    RowCollector,
    format_bad_value,
    read_integer,
    read_number,
)
from k8sedu.workload.resources import GIB, Resources

EVENTS = (
    "SUBMIT",
    "QUEUE",
    "ENABLE",
    "SCHEDULE",
    "EVICT",
    "FAIL",
    "FINISH",
    "KILL",
    "LOST",
    "UPDATE_PENDING",
    "UPDATE_RUNNING",
)
MACHINE_EVENTS = ("UNKNOWN", "ADD", "REMOVE", "UPDATE")
ENDS = ("FAIL", "FINISH", "KILL", "LOST")
AFTER_TRACE_US = 2**63 - 1
IGNORED_PREFIXES = ("```", "#", "//")
"""Prefixes of lines that are not events: code fences from a chat, and comments."""
LARGEST = Resources(cpu_millicores=100_000, memory_bytes=400 * GIB)
"""The assumed capacity of the largest machine: the trace contains only shares of it."""


class Event(NamedTuple):
    """One valid event; `of` is "collection", "instance" or "machine"."""

    of: str
    time_us: int
    kind: str
    number: int
    """The ID of the collection or the machine."""
    task: int
    """The index of an instance in its collection."""
    fields: dict[str, Any]
    request: Resources | None
    """An instance's request, or a machine's capacity."""


def parse(files: Iterable[tuple[str, Iterable[str]]], *, largest: Resources = LARGEST) -> Reading:
    """Parse the workload in these event files. Each file is a pair of its name and its lines.

    Without machine events, every machine that ran a task is assumed to have the largest size, and
    `notes` mentions this assumption.

    Raises:
        WorkloadError: there are no machines.
    """
    collector = RowCollector()
    events: list[Event] = []
    for name, lines in files:
        events += collector.convert_rows(
            name, _read_objects(lines), lambda row: _parse_event(row, largest)
        )
    machines, notes = _collect_machines(events, largest)
    jobs, job_notes = _collect_jobs(events)
    return collector.reading(machines, jobs, notes=(*notes, *job_notes))


def is_json(head: Iterable[str]) -> bool:
    r"""Return whether the first lines of a file look like a list of events.

    >>> is_json(["# exported\n", "[\n", '{"time": 0}'])
    True
    """
    for line in head:
        text = line.strip()
        if text and not text.startswith(IGNORED_PREFIXES):
            return text.startswith(("{", "["))
    return False


def _read_objects(lines: Iterable[str]) -> Iterator[tuple[int, Any]]:
    """Yield the JSON objects with their line numbers. JSON arrays are accepted too: on one line,
    with one object per line, or indented.
    """
    for number, line in _join_indented_objects(lines):
        text = line.strip()
        if text.startswith(IGNORED_PREFIXES) or not text.strip("[],"):
            continue
        parsed = _parse_line(text)
        if isinstance(parsed, list):
            yield from ((number, row) for row in parsed)
        else:
            yield number, parsed


def _join_indented_objects(lines: Iterable[str]) -> Iterator[tuple[int, str]]:
    """Yield each line with its number, and join the lines of an indented object. The object ends at
    the closing brace that is indented like its opening brace.
    """
    object_lines: list[str] = []
    closing_line = ""
    first_number = 0
    for number, line in enumerate(lines, 1):
        is_end = line.rstrip().removesuffix(",") == closing_line
        # A line that is not indented further than the braces means that the object is incomplete.
        if object_lines and not is_end and len(line) - len(line.lstrip()) < len(closing_line):
            yield first_number, "".join(object_lines)
            object_lines = []
        if object_lines:
            object_lines.append(line)
            if is_end:
                yield first_number, "".join(object_lines)
                object_lines = []
        elif line.strip() == "{":
            object_lines = [line]
            closing_line = line.rstrip().replace("{", "}")
            first_number = number
        else:
            yield number, line
    if object_lines:
        yield first_number, "".join(object_lines)


def _parse_line(text: str) -> Any:
    """Parse a line: an object, a list of objects, or an error."""
    if not (text.endswith("]") and text.startswith("[")):
        # The line may be one element of an array that spans several lines.
        text = text.removeprefix("[").removesuffix("]").rstrip(",")
    try:
        row = loads(text)
    except ValueError as error:
        return BadValueError(str(getattr(error, "colno", 1)), "no JSON", "one object per line")
    is_list = isinstance(row, list) and all(isinstance(item, dict) for item in row)
    return (
        row
        if isinstance(row, dict) or is_list
        else BadValueError("1", format_bad_value(row), "an object")
    )


def _parse_event(row: dict[str, Any], largest: Resources) -> Event:
    if "instance_index" in row:
        subject = "instance"
        subject_id = read_integer(row, "collection_id")
    elif "collection_id" in row:
        subject = "collection"
        subject_id = read_integer(row, "collection_id")
    elif "machine_id" in row:
        subject = "machine"
        subject_id = read_integer(row, "machine_id")
    else:
        raise BadValueError("collection_id", "nothing", "a number, or a machine_id")
    kind = _parse_event_type(row, MACHINE_EVENTS if subject == "machine" else EVENTS)
    resource_column = "capacity" if subject == "machine" else "resource_request"
    return Event(
        subject,
        time_us=read_integer(row, "time"),
        kind=kind,
        number=subject_id,
        task=read_integer(row, "instance_index", empty=0),
        fields=row,
        request=_parse_resources(row, resource_column, largest),
    )


def _parse_event_type(row: dict[str, Any], names: tuple[str, ...]) -> str:
    value = row.get("type")
    if isinstance(value, str) and value in names:
        return value
    code = read_integer(row, "type")
    if code >= len(names):
        raise BadValueError(
            "type", format_bad_value(value), f"0 to {len(names) - 1}, or a name such as {names[1]}"
        )
    return names[code]


def _parse_resources(row: dict[str, Any], column: str, largest: Resources) -> Resources | None:
    sizes = row.get(column)
    if sizes is None:
        return None
    if not isinstance(sizes, dict):
        raise BadValueError(column, format_bad_value(sizes), "an object with cpus and memory")
    # The keys are full names, such as "capacity.cpus", because an error quotes them.
    shares = {f"{column}.{key}": sizes.get(key) or 0 for key in ("cpus", "memory")}
    cpus, memory = (read_number(shares, key, maximum=1) for key in shares)
    return Resources(round(cpus * largest.cpu_millicores), round(memory * largest.memory_bytes))


def _collect_machines(events: list[Event], largest: Resources) -> tuple[list[Machine], list[str]]:
    machines: dict[int, Machine] = {}
    for event in events:
        if event.of == "machine" and event.request is not None and any(event.request):
            platform = event.fields.get("platform_id")
            machines[event.number] = Machine(
                f"m{event.number}",
                event.request,
                Frozen(platform=str(platform)) if platform else Frozen(),
            )
    if machines:
        return list(machines.values()), []
    instance_events = (event for event in events if event.of == "instance")
    mentioned = {
        read_integer(event.fields, "machine_id", empty=0, minimum=-1) for event in instance_events
    }
    machine_ids = sorted(mentioned - {0, -1})  # these two do not identify a machine
    note = (
        "there are no machine events: every machine that ran a task is included, with the largest"
        " size"
    )
    return [Machine(f"m{number}", largest) for number in machine_ids], [note]


def _collect_jobs(events: list[Event]) -> tuple[list[Job], list[str]]:
    collections: dict[int, Event] = {}
    # (Collection ID, instance index) → the history of that task: all its events.
    tasks: dict[tuple[int, int], list[Event]] = {}
    for event in events:
        if event.of == "collection" and (event.number not in collections or event.kind == "SUBMIT"):
            collections[event.number] = event
        elif event.of == "instance":
            tasks.setdefault((event.number, event.task), []).append(event)
    alloc_sets = [
        number
        for number, event in collections.items()
        if event.fields.get("collection_type") in (1, "1", "ALLOC_SET")
    ]
    # Collection ID → request → the history of each task with that request.
    instances_by_request: dict[int, dict[Resources, list[list[Event]]]] = {}
    for (number, _), history in tasks.items():
        request = next((event.request for event in history if event.request is not None), None)
        if request is not None and number not in alloc_sets:
            instances_by_request.setdefault(number, {}).setdefault(request, []).append(history)
    jobs = [
        job
        for number, groups in instances_by_request.items()
        for job in _split_into_jobs(number, collections.get(number), groups)
    ]
    return jobs, [f"alloc sets skipped: {len(alloc_sets)}"] if alloc_sets else []


def _split_into_jobs(
    number: int, collection: Event | None, groups: dict[Resources, list[list[Event]]]
) -> Iterator[Job]:
    """Convert a collection to one job, or to one job for each different request of its
    instances.
    """
    letters = "abcdefghijklmnopqrstuvwxyz"
    for index, (request, instances) in enumerate(groups.items()):
        first_event = collection or instances[0][0]
        arrival_us = min(
            event.time_us
            for history in instances
            for event in history
            if event.time_us < AFTER_TRACE_US
        )
        suffix = letters[index] if index < len(letters) else str(index)
        name = f"{number}.{suffix}" if len(groups) > 1 else str(number)
        user = str(first_event.fields.get("user") or "unknown")
        yield Job(
            name=name,
            user=user,
            request=request,
            tasks=len(instances),
            priority=read_integer(first_event.fields, "priority", empty=0),
            arrival_ms=arrival_us // 1000,
            duration_ms=_median_duration_ms(instances),
        )


def _median_duration_ms(instances: list[list[Event]]) -> int | None:
    """Return the median duration of the instances that started and ended within the trace; None if
    there are none.
    """
    durations_ms = []
    for history in instances:
        starts = [event.time_us for event in history if event.kind == "SCHEDULE"]
        ends = [
            event.time_us
            for event in history
            if event.kind in ENDS and event.time_us < AFTER_TRACE_US
        ]
        # A task can be scheduled several times. Only its last run counts.
        if starts and ends and max(ends) > max(starts):
            durations_ms.append((max(ends) - max(starts)) // 1000)
    return max(1, median_low(durations_ms)) if durations_ms else None
