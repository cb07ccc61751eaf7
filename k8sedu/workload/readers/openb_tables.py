"""Alibaba's GPU cluster of 2023 ("openb"): machines and Pods as two CSV files.

    nodes   sn, cpu_milli, memory_mib, gpu, model
    pods    name, cpu_milli, memory_mib, num_gpu, gpu_milli, gpu_spec, qos, pod_phase,
            creation_time, deletion_time, scheduled_time

`gpu_milli` is thousandths of one GPU; only Pods with a single GPU can request a part of it.
`gpu_spec` lists the accepted models, such as `V100M16|V100M32`. Times are seconds since the first
Pod.

Some variants of the trace contain only what packing needs: those with more multi-GPU Pods end after
`gpu_milli`. Missing columns and empty fields have defaults: whole GPUs, any model, and Pods that
all arrive at once and never end. CPU and memory are required.

The trace lacks two fields, so they are derived: the *user* of a Pod is its quality of service (`ls`
latency sensitive, `be` best effort, …), and its *priority* follows from it, see `PRIORITY`.

Source: alibaba/clusterdata, cluster-trace-gpu-v2023; Weng et al., "Beware of Fragmentation", USENIX
ATC 2023.
Left out: the phase. Failed Pods requested resources too.
"""

from collections.abc import Callable, Iterable, Mapping

from k8sedu.text.csv_tables import Column, Table, TableError, is_missing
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
)
from k8sedu.workload.resources import MIB, Resources

NODES = (
    Column("sn"),
    Column("cpu_milli", "whole"),
    Column("memory_mib", "whole"),
    Column("gpu", "whole", is_needed=False),
    Column("model", is_needed=False),
)
PODS = (
    Column("name"),
    Column("cpu_milli", "whole"),
    Column("memory_mib", "whole"),
    Column("num_gpu", "whole"),
    Column("gpu_milli", "whole", is_needed=False),
    Column("gpu_spec", is_needed=False),
    Column("qos", is_needed=False),
    *(
        Column(name, "whole", is_needed=False)
        for name in ("creation_time", "deletion_time", "scheduled_time")
    ),
)
PRIORITY = {"guaranteed": 200, "ls": 200, "burstable": 150, "be": 100}
"""Quality of service → priority, an assumption of this course: latency-sensitive Pods come first.
"""

type Row = Mapping[str, str]


def parse(
    nodes: Iterable[str], pods: Iterable[str], *, where: tuple[str, str] = ("nodes", "pods")
) -> Reading:
    """Parse the workload in the lines of these two files; `where` contains the file names for error
    messages.

    Raises:
        ReadingError: a column is missing, a table has only a header, or no machine is valid.
    """
    node_file, pod_file = where
    try:
        node_table = Table(nodes, NODES, where=node_file)
        pod_table = Table(pods, PODS, where=pod_file)
    except TableError as error:
        raise ReadingError(str(error)) from None
    collector = RowCollector()
    machines = collector.convert_rows(
        node_file, node_table, _make_machine_parser(UniqueNames("sn"))
    )
    machine_rows = collector.rows
    jobs = collector.convert_rows(pod_file, pod_table, _make_pod_parser(UniqueNames("name")))
    for file, kind, rows in (
        (node_file, "machine", machine_rows),
        (pod_file, "pod", collector.rows - machine_rows),
    ):
        if not rows:
            raise ReadingError(
                f"{file}: the table has only a header; at least one {kind} is required"
            )
    assumption = "a Pod's QoS class is used as its user, and also determines its priority"
    return collector.reading(
        machines, jobs, notes=(assumption, *node_table.notes, *pod_table.notes)
    )


def _make_machine_parser(claim_name: UniqueNames) -> Callable[[Row], Machine]:
    def parse_machine(row: Row) -> Machine:
        capacity = Resources(
            cpu_millicores=read_integer(row, "cpu_milli", minimum=1),
            memory_bytes=read_integer(row, "memory_mib") * MIB,
            gpu_milli=_read_optional_integer(row, "gpu", 0) * 1000,
        )
        return Machine(claim_name(row["sn"]), capacity, _make_model_attribute(row["model"]))

    return parse_machine


def _make_pod_parser(claim_name: UniqueNames) -> Callable[[Row], Job]:
    def parse_pod(row: Row) -> Job:
        qos_class = "pods" if is_missing(row["qos"]) else row["qos"].lower()
        arrival_s = _read_optional_integer(row, "creation_time", 0)
        request = Resources(
            cpu_millicores=read_integer(row, "cpu_milli"),
            memory_bytes=read_integer(row, "memory_mib") * MIB,
            gpu_milli=_read_gpu_milli(row),
        )
        duration_ms = _read_duration_ms(row, arrival_s)
        return Job(
            request=request,
            user=qos_class,
            priority=PRIORITY.get(qos_class, 0),
            arrival_ms=arrival_s * 1000,
            duration_ms=duration_ms,
            constraints=_make_model_attribute(row["gpu_spec"].strip("|")),
            name=claim_name(row["name"]),  # last, so that a bad row does not use up its name
        )

    return parse_pod


def _read_optional_integer(row: Row, column: str, default: int) -> int:
    """Return a whole number, or the default if the field is missing or empty."""
    value = row[column]
    return default if not value[:1].isdigit() and is_missing(value) else read_integer(row, column)


def _make_model_attribute(name: str) -> Frozen:
    return Frozen() if is_missing(name) else Frozen(model=name)


def _read_gpu_milli(row: Row) -> int:
    gpu_milli = _read_optional_integer(row, "gpu_milli", -1)
    count = (
        read_integer(row, "num_gpu") if gpu_milli > 0 else _read_optional_integer(row, "num_gpu", 0)
    )
    if gpu_milli < 0:  # without this field, a Pod requests whole GPUs
        return count * 1000
    if gpu_milli > 1000:
        raise BadValueError(
            "gpu_milli", format_bad_value(row["gpu_milli"]), "at most 1000, which is one GPU"
        )
    if count > 1 and gpu_milli != 1000:
        raise BadValueError(
            "gpu_milli",
            format_bad_value(row["gpu_milli"]),
            f"1000, since the Pod requests {count} GPUs",
        )
    if count == 1 and not gpu_milli:
        raise BadValueError(
            "gpu_milli",
            format_bad_value(row["gpu_milli"]),
            "1 to 1000, since the Pod requests a GPU",
        )
    return count * gpu_milli


def _read_duration_ms(row: Row, arrival_s: int) -> int | None:
    """Return the time from start to end; None if the trace ends first."""
    end_s = _read_optional_integer(row, "deletion_time", 0)
    start_s = _read_optional_integer(row, "scheduled_time", arrival_s)
    if end_s and end_s < start_s:
        raise BadValueError(
            "deletion_time", format_bad_value(row["deletion_time"]), f"a time of {start_s} or later"
        )
    return max(1, end_s - start_s) * 1000 if end_s else None
