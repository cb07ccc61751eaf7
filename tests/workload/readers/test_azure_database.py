"""Tests for the reader of Azure's trace: shares of a machine become amounts, days become
milliseconds, and invalid rows are reported.
"""

import sqlite3
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from k8sedu.workload.readers import azure
from k8sedu.workload.readers.rows import ReadingError
from k8sedu.workload.resources import Resources

MACHINE = Resources(cpu_millicores=1_000, memory_bytes=1_000, disk_bytes=1_000)
TYPES = [
    (1, 0, 16, 0.5, 0.25, 0.1, 0.2, 0.0),
    (2, 1, 16, 0.1, 0.1, None, 0.1, 0.0),
    (3, 2, 17, 1.0, 1.0, 0.0, 0.0, 0.0),
]
GOOD = (1, 4, 0, 0, 0.5, 1.5)


def database(
    folder: Path, vms: Sequence[tuple[Any, ...]], types: Sequence[tuple[Any, ...]] = TYPES
) -> Path:
    """Return a database with these rows."""
    path = folder / "azure.sqlite"
    with sqlite3.connect(path) as made:
        made.execute("CREATE TABLE vmType (id, vmTypeId, machineId, core, memory, hdd, ssd, nic)")
        made.execute("CREATE TABLE vm (vmId, tenantId, vmTypeId, priority, starttime, endtime)")
        made.executemany("INSERT INTO vmType VALUES (?, ?, ?, ?, ?, ?, ?, ?)", types)
        made.executemany("INSERT INTO vm VALUES (?, ?, ?, ?, ?, ?)", vms)
    made.close()
    return path


def test_rows_become_jobs(tmp_path: Path) -> None:
    """Shares of a machine become amounts, with the larger one of two disks; days become
    milliseconds; VMs from before the start arrive at 0.
    """
    path = database(tmp_path, [GOOD, (2, 5, 1, 1, -2.0, None)])
    early, late = azure(path, machine=MACHINE, machines=3).workload.jobs
    assert (late.name, late.user, late.priority, late.arrival_ms, late.duration_ms) == (
        "vm-1",
        "tenant-4",
        200,
        43_200_000,
        86_400_000,
    )
    assert late.request == Resources(cpu_millicores=500, memory_bytes=250, disk_bytes=200)
    assert (early.priority, early.arrival_ms, early.duration_ms, early.request.disk_bytes) == (
        100,
        0,
        None,
        100,
    )


def test_vms_of_other_machines_are_counted_and_are_no_fault(tmp_path: Path) -> None:
    """VM types that only run on a different kind of machine are left out; the kind can be
    chosen.
    """
    path = database(tmp_path, [GOOD, (2, 5, 2, 1, 0.0, None)])
    reading = azure(path)
    assert (len(reading.workload.jobs), reading.bad) == (1, ())
    assert any(note.startswith("1 VM is skipped") for note in reading.notes)
    assert [job.name for job in azure(path, machine_id=17).workload.jobs] == ["vm-2"]


@pytest.mark.parametrize(
    ("row", "told"),
    [
        (
            (2, 4, 9, 0, 0.5, None),
            "column vmTypeId: got 9, expected a type listed in the table vmType",
        ),
        ((2, 4, 0, 3, 0.5, None), "column priority: got 3, expected 0 (high) or 1 (low)"),
        ((2, 4, 0, 0, "noon", None), "column starttime: got 'noon', expected a number of days"),
        (
            (2, 4, 0, 0, 0.5, 0.25),
            "column endtime: got 0.25, expected NULL, or at least 0.5 days",
        ),
        ((1, 4, 0, 0, 0.5, None), "column vmId: got '1' again, expected a unique name"),
        (
            (None, 4, 0, 0, 0.5, None),
            "column vmId: got nothing, expected a whole number of 0 or more",
        ),
    ],
)
def test_a_bad_row_is_left_out_and_told(tmp_path: Path, row: tuple[Any, ...], told: str) -> None:
    """The message contains file, table, row and column, and all other rows are read."""
    reading = azure(database(tmp_path, [GOOD, row, (3, 4, 1, 0, 0.5, None)]))
    assert [str(bad) for bad in reading.bad] == [f"azure.sqlite: vm, line 2, {told}"]
    assert len(reading.workload.jobs) == 2


def test_a_bad_type_is_told(tmp_path: Path) -> None:
    """A VM that is larger than its machine is reported."""
    reading = azure(database(tmp_path, [GOOD], [*TYPES, (4, 3, 16, 1.5, 0.1, 0.0, 0.0, 0.0)]))
    assert (
        str(reading.bad[0])
        == "azure.sqlite: vmType, line 4, column core: got 1.5, expected a number from 0 to 1"
    )


def test_what_is_no_such_database_is_a_sentence(tmp_path: Path) -> None:
    """A file that is not SQLite, missing tables, a damaged file and an unknown kind of machine
    raise an error; a missing file raises that of the system, and is not created.
    """
    (tmp_path / "text").write_text("machine m1")
    with pytest.raises(ReadingError, match="text is not an SQLite database"):
        azure(tmp_path / "text")
    with sqlite3.connect(tmp_path / "other") as made:
        made.execute("CREATE TABLE vm (vmId)")
    made.close()
    with pytest.raises(ReadingError, match="the table vm has no column 'tenantId', only vmId"):
        azure(tmp_path / "other")
    path = database(tmp_path, [GOOD] * 200)
    with pytest.raises(ReadingError, match="no VM type can run on machines of kind 99"):
        azure(path, machine_id=99)
    path.write_bytes(path.read_bytes()[:3000])
    with pytest.raises(ReadingError, match=r"azure\.sqlite: not a complete SQLite database"):
        azure(path)
    with pytest.raises(FileNotFoundError):
        azure(tmp_path / "none")
    assert not (tmp_path / "none").exists()
