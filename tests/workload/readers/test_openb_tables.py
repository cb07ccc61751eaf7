"""Tests for the reader of Alibaba's trace: every column is interpreted correctly, and an invalid
row is reported with its position.
"""

import pytest

from k8sedu.workload.jobs import Job, Machine
from k8sedu.workload.readers import openb_tables
from k8sedu.workload.readers.rows import ReadingError
from k8sedu.workload.resources import GIB, Resources

NODES = ["sn,cpu_milli,memory_mib,gpu,model", "n1,64000,262144,2,P100", "n2,32000,1024,0,"]
HEADER = "name,cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec,qos,pod_phase,creation_time,deletion_time,scheduled_time"


def read(*pods: str) -> openb_tables.Reading:
    """Return the workload of two machines and these Pods."""
    return openb_tables.parse(NODES, [HEADER, *pods], where=("nodes.csv", "pods.csv"))


def test_machines_have_what_their_columns_say() -> None:
    """The columns are millicores, MiB and GPUs; the model is an attribute if there is one."""
    first, second = read("p,0,0,0,,,LS,Running,0,,").workload.machines
    assert (
        first.capacity.cpu_millicores,
        first.capacity.memory_bytes,
        first.capacity.gpu_milli,
    ) == (64_000, 256 * GIB, 2_000)
    assert (first.attributes.model, second.attributes) == ("P100", {})


def test_pods_have_what_their_columns_say() -> None:
    """The columns are a share of a GPU, whole GPUs, allowed models, and times in seconds since
    arrival and start.
    """
    pods = (
        "a,4000,1024,1,460,,BE,Running,7,107,10",
        "b,8000,2048,4,1000,V100M16|V100M32,LS,Running,5,,",
    )
    whole, part = read(*pods).workload.jobs
    assert (
        part.request.gpu_milli,
        part.user,
        part.priority,
        part.arrival_ms,
        part.duration_ms,
    ) == (460, "be", 100, 7_000, 97_000)
    assert (whole.request.gpu_milli, whole.priority, whole.duration_ms) == (4_000, 200, None)
    assert whole.constraints == {"model": "V100M16|V100M32"}


@pytest.mark.parametrize(
    ("row", "told"),
    [
        (
            "p,x,1,0,,,LS,Running,0,,",
            "pods.csv, line 3, column cpu_milli: got 'x', expected a whole number of 0 or more",
        ),
        (
            "p,-5,1,0,,,LS,Running,0,,",
            "pods.csv, line 3, column cpu_milli: got '-5', expected a whole number of 0 or more",
        ),
        (
            "p,1.5,1,0,,,LS,Running,0,,",
            "pods.csv, line 3, column cpu_milli: got '1.5', expected a whole number of 0 or more",
        ),
        (
            "p,1,,0,,,LS,Running,0,,",
            "pods.csv, line 3, column memory_mib: got '', expected a whole number of 0 or more",
        ),
        (
            "p,1,1,2,500,,LS,Running,0,,",
            (
                "pods.csv, line 3, column gpu_milli: got '500', expected 1000, since the Pod"
                " requests 2 GPUs"
            ),
        ),
        (
            "p,1,1,1,1500,,LS,Running,0,,",
            (
                "pods.csv, line 3, column gpu_milli: got '1500', expected at most 1000, which is"
                " one GPU"
            ),
        ),
        (
            "p,1,1,1,0,,LS,Running,0,,",
            (
                "pods.csv, line 3, column gpu_milli: got '0', expected 1 to 1000, since the Pod"
                " requests a GPU"
            ),
        ),
        (
            "p,1,1,,500,,LS,Running,0,,",
            "pods.csv, line 3, column num_gpu: got '', expected a whole number of 0 or more",
        ),
        (
            "p,1,1,0,,,LS,Running,9,5,9",
            "pods.csv, line 3, column deletion_time: got '5', expected a time of 9 or later",
        ),
        ("p,1,1", "pods.csv, line 3, column num_gpu: got only 3 fields, expected 11"),
        (
            "p,1,1,0,,,LS,Running,0,,,,x",
            (
                "pods.csv, line 3, column 12: got 13 fields, expected 11; quote values that contain"
                " a separator"
            ),
        ),
        (
            "ok,1,1,0,,,LS,Running,0,,",
            "pods.csv, line 3, column name: got 'ok' again, expected a unique name",
        ),
        (",1,1,0,,,LS,Running,0,,", "pods.csv, line 3, column name: got nothing, expected a name"),
        (
            "p,١,1,0,,,LS,Running,0,,",
            "pods.csv, line 3, column cpu_milli: got '١', expected a whole number of 0 or more",
        ),
    ],
)
def test_a_bad_row_is_left_out_and_told(row: str, told: str) -> None:
    """The message contains file, line and column, and all other rows are read."""
    reading = read("ok,1,1,0,,,LS,Running,0,,", row, "after,1,1,0,,,LS,Running,0,,")
    assert [str(bad) for bad in reading.bad] == [told]
    assert (reading.rows, [job.name for job in reading.workload.jobs]) == (5, ["ok", "after"])
    assert reading.told() == ["1 of 5 rows was skipped:", told]


def test_the_line_is_that_of_the_file() -> None:
    """Empty lines and quoted line breaks count."""
    reading = read(
        "\n", '"a\n', 'b",1,1,0,,,LS,Running,0,,\n', "\n", "bad,x,1,0,,,LS,Running,0,,\n"
    )
    assert [bad.line for bad in reading.bad] == [6]


def test_many_bad_rows_are_counted() -> None:
    """The first ten are reported in full, and all are stored."""
    reading = read(*(f"p{number},x,1,0,,,LS,Running,0,," for number in range(25)))
    assert len(reading.bad) == 25
    assert len(reading.told()) == 11
    assert reading.told()[0] == "25 of 27 rows were skipped; the first 10:"


def test_a_missing_column_ends_the_reading() -> None:
    """Without it, the result would be wrong."""
    with pytest.raises(
        ReadingError,
        match=r"pods\.csv, line 1: the column 'memory_mib' is missing; the header has only name, cpu_milli",
    ):
        openb_tables.parse(NODES, ["name,cpu_milli"], where=("nodes.csv", "pods.csv"))
    with pytest.raises(
        ReadingError,
        match=r"nodes\.csv is empty, expected a table with the columns sn, cpu_milli, memory_mib",
    ):
        openb_tables.parse([], [HEADER], where=("nodes.csv", "pods.csv"))
    with pytest.raises(
        ReadingError, match=r"nodes\.csv: the table has only a header; at least one machine"
    ):
        openb_tables.parse(
            NODES[:1], [HEADER, "p,1,1,0,,,LS,Running,0,,"], where=("nodes.csv", "pods.csv")
        )
    with pytest.raises(
        ReadingError, match=r"pods\.csv: the table has only a header; at least one pod"
    ):
        openb_tables.parse(NODES, [HEADER], where=("nodes.csv", "pods.csv"))


@pytest.mark.parametrize(
    ("columns", "fields"),
    [
        ("name,cpu_milli,memory_mib,num_gpu,gpu_milli", "p,12000,16384,2,1000"),
        ("name,cpu_milli,memory_mib,num_gpu", "p,12000,16384,2"),
        ("name,cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec", "p,12000,16384,2,,"),
        (HEADER, "p,12000,16384,2,,,,,,,"),
        (HEADER, "p,12000.0,16384.0,2.0,NaN,nan,NaN,nan,NaN,NaN,NaN"),
    ],
)
def test_what_the_trace_does_not_say_is_the_least(columns: str, fields: str) -> None:
    """Some variants of the trace only have the first columns, and pandas leaves empty cells: the
    defaults are whole GPUs of any model, an arrival at 0, and no end.
    """
    reading = openb_tables.parse(NODES, [columns, fields])
    assert reading.bad == ()
    assert reading.workload.jobs == (Job("p", "pods", Resources(12_000, 16 * GIB, 0, 2_000)),)


def test_a_list_of_machines_without_gpus_is_one() -> None:
    """Such a list does not need a column for GPUs."""
    reading = openb_tables.parse(
        ["sn,cpu_milli,memory_mib", "n1,64000,1024"], [HEADER, "p,1,1,0,,,LS,Running,0,,"]
    )
    assert reading.workload.machines == (Machine("n1", Resources(64_000, GIB)),)
