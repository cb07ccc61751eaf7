"""Tests for the reader of Google's trace: events become jobs, and 64-bit numbers may have any
notation.
"""

import json
from collections.abc import Callable
from typing import Any

import pytest

from k8sedu.workload.jobs import WorkloadError
from k8sedu.workload.readers import Reading, google_events
from k8sedu.workload.resources import Resources

SECOND = 1_000_000
LARGEST = Resources(cpu_millicores=10_000, memory_bytes=1_000_000)
MACHINE = {
    "time": "0",
    "machine_id": "5",
    "type": "1",
    "capacity": {"cpus": 0.5, "memory": 1},
    "platform_id": "A",
}


def read(*events: Any) -> Reading:
    """Return the workload of these events, given as objects or as lines."""
    lines = [event if isinstance(event, str) else json.dumps(event) for event in (MACHINE, *events)]
    return google_events.parse([("events.jsonl", lines)], largest=LARGEST)


def instance(
    at_s: float, kind: int | str, *, task: int = 0, cpus: float = 0.1, **more: Any
) -> dict[str, Any]:
    """Return an event for a task of collection 7."""
    base = {
        "time": str(round(at_s * SECOND)),
        "type": kind,
        "collection_id": "7",
        "instance_index": task,
        "priority": 103,
    }
    return {**base, "resource_request": {"cpus": cpus, "memory": 0.5}, **more}


def test_events_become_a_job() -> None:
    """The job has the number of tasks, the scaled request, the time of the first event, and the
    median duration.
    """
    collection = {
        "time": 0,
        "type": "SUBMIT",
        "collection_id": 7,
        "collection_type": 0,
        "priority": "103",
        "user": "u",
    }
    lives = [
        event
        for task, length in enumerate((10, 20, 90))
        for event in (
            instance(3, 0, task=task),
            instance(4, "SCHEDULE", task=task),
            instance(4 + length, 6, task=task),
        )
    ]
    (job,) = read(collection, *lives).workload.jobs
    assert (job.name, job.user, job.tasks, job.priority, job.arrival_ms, job.duration_ms) == (
        "7",
        "u",
        3,
        103,
        3_000,
        20_000,
    )
    assert job.request == Resources(cpu_millicores=1_000, memory_bytes=500_000)


def test_tasks_that_ask_for_different_amounts_are_different_jobs() -> None:
    """All tasks of a job in this course have the same requests."""
    jobs = read(
        instance(0, 0, task=0), instance(0, 0, task=1, cpus=0.2), instance(0, 0, task=2)
    ).workload.jobs
    assert [(job.name, job.tasks, job.request.cpu_millicores) for job in jobs] == [
        ("7.a", 2, 1_000),
        ("7.b", 1, 2_000),
    ]


def test_alloc_sets_are_set_aside_and_said() -> None:
    """They are reservations without work, so they are left out, and the output says so."""
    reading = read(
        {"time": 0, "type": 0, "collection_id": 7, "collection_type": "1"}, instance(0, 0)
    )
    assert (reading.workload.jobs, reading.notes, reading.bad) == (
        (),
        ("alloc sets skipped: 1",),
        (),
    )


def test_a_task_that_never_ends_makes_a_service() -> None:
    """The end of the trace does not count as the end of a task."""
    (job,) = read(
        instance(0, 0), instance(1, 3), instance(0, 6) | {"time": str(2**63 - 1)}
    ).workload.jobs
    assert job.duration_ms is None


def test_machines_without_events_are_those_that_tasks_were_on() -> None:
    """The output says that this is an assumption."""
    line = json.dumps(instance(0, 3, machine_id="12"))
    reading = google_events.parse(
        [("events.jsonl", [line, json.dumps(instance(0, 0, task=1, machine_id="0"))])],
        largest=LARGEST,
    )
    assert [(machine.name, machine.capacity) for machine in reading.workload.machines] == [
        ("m12", LARGEST)
    ]
    assert "no machine events" in reading.notes[0]
    with pytest.raises(WorkloadError, match="no machine"):
        google_events.parse([("events.jsonl", [])])


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("{", "column 2: got no JSON, expected one object per line"),
        ("[1]", "column 1: got [1], expected an object"),
        ({"time": 0}, "column collection_id: got nothing, expected a number, or a machine_id"),
        (instance(0, 11), "column type: got 11, expected 0 to 10, or a name such as QUEUE"),
        (
            instance(0, 0, time="soon"),
            "column time: got 'soon', expected a whole number of 0 or more",
        ),
        (instance(0, 0, time=True), "column time: got True, expected a whole number of 0 or more"),
        (
            instance(0, 0, cpus=1.5),
            "column resource_request.cpus: got 1.5, expected a number from 0 to 1",
        ),
        (
            instance(0, 0, resource_request=3),
            "column resource_request: got 3, expected an object with cpus and memory",
        ),
        (
            instance(0, 0, collection_id="x"),
            "column collection_id: got 'x', expected a whole number of 0 or more",
        ),
    ],
)
def test_a_bad_line_is_left_out_and_told(line: Any, told: str) -> None:
    """The message contains file, line and field, and all other lines are read."""
    reading = read(instance(0, 0), line, instance(0, 0, task=1))
    assert [str(bad) for bad in reading.bad] == [f"events.jsonl, line 3, {told}"]
    assert (reading.rows, reading.workload.jobs[0].tasks) == (4, 2)


@pytest.mark.parametrize(
    "save",
    [
        lambda rows: [f"{json.dumps(row)}\n" for row in rows],
        lambda rows: [json.dumps(rows)],
        lambda rows: ["[\n", *(f"{json.dumps(row)},\n" for row in rows), "]\n"],
        lambda rows: json.dumps(rows, indent=2).splitlines(keepends=True),
        lambda rows: [
            "```json\n",
            "# exported\n",
            *(f"{json.dumps(row)}\n" for row in rows),
            "```\n",
        ],
        lambda rows: [
            json.dumps({**row, "time": float(row["time"]), "type": float(row["type"])})
            for row in rows
        ],
    ],
    ids=["lines", "an array", "an array over lines", "indented", "out of a chat", "floats"],
)
def test_events_say_the_same_however_they_were_saved(
    save: Callable[[list[Any]], list[str]],
) -> None:
    """BigQuery, jq and pandas each write lists of objects in a different format."""
    rows = [MACHINE, instance(3, 0), instance(4, 3), instance(9, 6)]
    reading = google_events.parse([("events.json", save(rows))], largest=LARGEST)
    assert (reading.bad, reading.rows) == ((), 4)
    assert reading.workload == read(*rows[1:]).workload


def test_an_object_that_is_cut_off_is_told() -> None:
    """The message contains the line on which the object begins."""
    lines = json.dumps([MACHINE, instance(3, 0)], indent=1).splitlines()[:-4]
    reading = google_events.parse([("events.json", lines)], largest=LARGEST)
    assert [bad.line for bad in reading.bad] == [12]
