"""Azure's packing trace of 2020: two weeks of virtual machines, as an SQLite database.

    vm       vmId, tenantId, vmTypeId, priority (0 high, 1 low), starttime, endtime (fractional
             days; NULL means still running)
    vmType   id, vmTypeId, machineId, core, memory, hdd, ssd, nic (shares of a machine of that kind)

The size of a VM type is given as a share of a machine, and differs between kinds of machines. So
the reader uses one kind of machine: by default, the one on which most types can run. The trace does
not contain the number of machines, so you choose it.

A VM becomes a job with one task: its user is the tenant, its priority is 200 (high) or 100 (low),
and a VM that started before the trace arrives at 0. `MACHINE` turns shares into amounts.

Source: Azure/AzurePublicDataset, AzureTracesForPacking2020; Hadary et al., "Protean", OSDI 2020.
Left out: the network, and the smaller share of the two disks.
"""

import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

from k8sedu.language import inflect, plural
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.readers.rows import (
    BadValueError,
    Reading,
    ReadingError,
    RowCollector,
    UniqueNames,
    format_bad_value,
    read_integer,
    read_number,
)
from k8sedu.workload.resources import GIB, Resources

TABLES = {
    "vm": ("vmId", "tenantId", "vmTypeId", "priority", "starttime", "endtime"),
    "vmType": ("id", "vmTypeId", "machineId", "core", "memory", "hdd", "ssd", "nic"),
}
MACHINE = Resources(cpu_millicores=64_000, memory_bytes=256 * GIB, disk_bytes=1024 * GIB)
"""The assumed capacity of one machine: the trace contains only shares of it."""
DAY_MS = 86_400_000


def azure(
    path: Path | str,
    *,
    machines: int = 100,
    machine_id: int | None = None,
    machine: Resources = MACHINE,
    limit: int | None = None,
) -> Reading:
    """Read the workload from the database.

    Args:
        path: the database.
        machines: number of machines.
        machine_id: the kind of machine; by default, the one on which most VM types can run.
        machine: capacity of one machine.
        limit: read at most this many VMs.

    Raises:
        ReadingError: the file is not a database with these tables.
        OSError: the file cannot be read.
    """
    path = Path(path)
    with path.open("rb") as file:  # SQLite would create a missing file
        if file.read(16) != b"SQLite format 3\0":
            raise ReadingError(
                f"{path.name} is not an SQLite database with the tables vm and vmType"
            )
    with closing(sqlite3.connect(f"{path.resolve().as_uri()}?mode=ro", uri=True)) as database:
        try:
            return _read_database(
                database, path.name, machine, machines=machines, machine_id=machine_id, limit=limit
            )
        except sqlite3.Error as error:
            raise ReadingError(
                f"{path.name}: not a complete SQLite database with the tables vm and vmType"
                f" ({error})"
            ) from None


def _read_database(
    database: sqlite3.Connection,
    file: str,
    machine: Resources,
    *,
    machines: int,
    machine_id: int | None,
    limit: int | None,
) -> Reading:
    for table, columns in TABLES.items():
        _check_columns(database, file, table, columns)
    collector = RowCollector()
    kind = machine_id if machine_id is not None else _choose_machine_kind(database)
    types: dict[int, Resources | None] = {}
    type_rows = _read_rows(database, "vmType", None)
    parsed_types = collector.convert_rows(
        f"{file}: vmType", type_rows, lambda row: _parse_vm_type(row, kind, machine)
    )
    for type_id, is_for_kind, size in parsed_types:
        # A type that runs only on other kinds of machines gets None.
        types[type_id] = size if is_for_kind else types.get(type_id)
    if not any(types.values()):
        raise ReadingError(
            f"{file}: no VM type can run on machines of kind {kind}; choose a different machineId"
        )
    skipped_types: list[int] = []
    jobs = collector.convert_rows(
        f"{file}: vm",
        _read_rows(database, "vm", limit),
        _make_vm_parser(types, UniqueNames("vmId"), skipped_types),
    )
    assumed_machines = [
        Machine(f"m{number}", machine, Frozen(kind=str(kind))) for number in range(1, machines + 1)
    ]
    notes = [
        f"{plural(machines, 'machine')} of kind {kind} {inflect(machines, 'is', 'are')} assumed,"
        " because the trace does not say how many there are"
    ]
    if skipped_types:
        notes.append(
            f"{plural(len(skipped_types), 'VM is', 'VMs are')} skipped because"
            f" {inflect(len(skipped_types), 'its type runs', 'their types run')} only on other kinds"
            " of machines"
        )
    return collector.reading(assumed_machines, jobs, notes=tuple(notes))


def _check_columns(
    database: sqlite3.Connection, file: str, table: str, columns: tuple[str, ...]
) -> None:
    existing = [name for _, name, *_ in database.execute(f"PRAGMA table_info({table})")]
    listing = ", ".join(existing)
    for column in columns:
        if column not in existing:
            hint = f", only {listing}" if listing else ""
            raise ReadingError(f"{file}: the table {table} has no column {column!r}{hint}")


def _choose_machine_kind(database: sqlite3.Connection) -> Any:
    """Return the kind of machine on which the most VM types can run."""
    row = database.execute(
        "SELECT machineId FROM vmType GROUP BY machineId ORDER BY COUNT(*) DESC, machineId LIMIT 1"
    ).fetchone()
    return row[0] if row else None


def _read_rows(
    database: sqlite3.Connection, table: str, limit: int | None
) -> Iterator[tuple[int, dict[str, Any]]]:
    """Yield the rows with their numbers, starting at 1, in the order in which they were written."""
    columns = TABLES[table]
    max_rows = -1 if limit is None else limit  # in SQLite, -1 means no limit
    query = f"SELECT rowid, {', '.join(columns)} FROM {table} ORDER BY rowid LIMIT ?"
    for row in database.execute(query, (max_rows,)):
        yield row[0], dict(zip(columns, row[1:], strict=True))


def _parse_vm_type(
    row: dict[str, Any], kind: Any, machine: Resources
) -> tuple[int, bool, Resources]:
    """Return the number of a VM type, whether this row is about the chosen kind of machine, and the
    resources that a VM of this type requests.
    """
    shares = {
        column: read_number({column: row[column] or 0}, column, maximum=1)
        for column in ("core", "memory", "hdd", "ssd")
    }
    disk_share = max(shares["hdd"], shares["ssd"])
    size = Resources(
        cpu_millicores=round(shares["core"] * machine.cpu_millicores),
        memory_bytes=round(shares["memory"] * machine.memory_bytes),
        disk_bytes=round(disk_share * machine.disk_bytes),
    )
    return read_integer(row, "vmTypeId"), row["machineId"] == kind, size


def _make_vm_parser(
    types: dict[int, Resources | None], claim_name: UniqueNames, skipped_types: list[int]
) -> Callable[[dict[str, Any]], Job | None]:
    def parse_vm(row: dict[str, Any]) -> Job | None:
        type_id = read_integer(row, "vmTypeId")
        priority = read_integer(row, "priority")
        if type_id not in types:
            raise BadValueError("vmTypeId", str(type_id), "a type listed in the table vmType")
        if priority > 1:
            raise BadValueError("priority", str(priority), "0 (high) or 1 (low)")
        arrival_ms, duration_ms = _parse_arrival_and_duration(row)
        name = f"vm-{claim_name(str(read_integer(row, 'vmId')))}"
        user = f"tenant-{read_integer(row, 'tenantId')}"
        size = types[type_id]
        if size is None:
            skipped_types.append(type_id)
            return None
        return Job(
            name,
            user,
            size,
            priority=100 if priority else 200,
            arrival_ms=arrival_ms,
            duration_ms=duration_ms,
        )

    return parse_vm


def _parse_arrival_and_duration(row: dict[str, Any]) -> tuple[int, int | None]:
    start = row["starttime"]
    end = row["endtime"]
    if not isinstance(start, int | float):
        raise BadValueError("starttime", format_bad_value(start), "a number of days")
    if end is not None and (not isinstance(end, int | float) or end < start or end < 0):
        raise BadValueError(
            "endtime", format_bad_value(end), f"NULL, or at least {max(start, 0):g} days"
        )
    arrival_ms = round(max(start, 0) * DAY_MS)
    return arrival_ms, None if end is None else max(1, round(end * DAY_MS) - arrival_ms)
