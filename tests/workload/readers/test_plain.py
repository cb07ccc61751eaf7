"""Tests for k8sedu's own format: a workload is read back unchanged, and an invalid line is reported
with its position.
"""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload, WorkloadError
from k8sedu.workload.readers import plain
from k8sedu.workload.readers.rows import ReadingError
from k8sedu.workload.resources import Resources

AMOUNTS = st.builds(
    Resources,
    st.integers(0, 9_999),
    st.integers(0, 2**40),
    st.integers(0, 2**40),
    st.integers(0, 9_999),
)
NAMES = st.text(
    st.characters(codec="utf-8", exclude_characters="=#|/", categories=["L", "N"]),
    min_size=1,
    max_size=8,
)
WORDS = st.dictionaries(
    st.sampled_from(["zone", "ssd", "model"]), st.sampled_from(["a", "b", "yes|no"]), max_size=2
).map(Frozen)
JOBS = st.builds(
    Job,
    NAMES,
    NAMES,
    AMOUNTS,
    st.integers(1, 9),
    st.integers(0, 400),
    st.integers(0, 10**7),
    st.none() | st.integers(1, 10**7),
    WORDS,
    st.none() | AMOUNTS,
)
MACHINES = st.builds(Machine, NAMES, AMOUNTS.filter(any), WORDS)


@given(
    machines=st.lists(MACHINES, min_size=1, max_size=5, unique_by=lambda machine: machine.name),
    jobs=st.lists(JOBS, max_size=8, unique_by=lambda job: job.name),
)
def test_what_is_written_is_read_again(machines: list[Machine], jobs: list[Job]) -> None:
    """This includes any workload with the lines of its faults."""
    workload = Workload.of(machines, jobs)
    reading = plain.parse(plain.format(workload, ["at 9000 crash m1"]).splitlines())
    assert (reading.workload, reading.faults, reading.bad) == (workload, ("at 9000 crash m1",), ())


def test_a_name_that_would_be_read_otherwise_is_not_written() -> None:
    """A name with a space is rejected, because the space would end it."""
    with pytest.raises(ReadingError, match="the name 'a b' is not valid"):
        plain.format(Workload.of([Machine("a b", Resources.of(cpu="1"))], []))


def test_many_machines_are_one_line() -> None:
    """They are numbered from 1 on."""
    reading = plain.parse(["machines 3 mid cpu=8 zone=b  # three of them"])
    assert [machine.name for machine in reading.workload.machines] == ["mid-1", "mid-2", "mid-3"]


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("vm web", "column 1: got 'vm', expected one of machine, machines, job, at"),
        ("jobs web", "column 1: got 'jobs', expected job"),
        ("machin m9 cpu=1", "column 1: got 'machin', expected machine"),
        (
            "machine m9 cpu=1 mem=8Gi",
            "column mem: got mem=8Gi, expected memory=8Gi, since mem is not a resource",
        ),
        (
            "machine m9 RAM=8Gi",
            "column RAM: got RAM=8Gi, expected memory=8Gi, since RAM is not a resource",
        ),
        (
            "machines 2 m9 memory=8Gi cores=4",
            "column cores: got cores=4, expected cpu=4, since cores is not a resource",
        ),
        ("job web mem=1Gi", "column mem: got 'mem', expected memory"),
        ("job web replicas=3", "column replicas: got 'replicas', expected tasks"),
        ("job web prio=3", "column prio: got 'prio', expected priority"),
        (
            "job",
            (
                "column NAME: got nothing, expected job NAME user=ann tasks=3 cpu=500m memory=1Gi"
                " priority=200 at=0 for=8000"
            ),
        ),
        ("job web cpu", "column cpu: got 'cpu', expected each word once, as WORD=VALUE"),
        ("job web cpu=1 cpu=2", "column cpu: got 'cpu=2', expected each word once, as WORD=VALUE"),
        (
            "job web colour=1",
            (
                f"column colour: got 'colour', expected one of {', '.join(plain.JOB_WORDS)}, or"
                " needs.WORD"
            ),
        ),
        ("job web cpu=lots", "column cpu: got 'lots', expected a value such as '250m' or '1Gi'"),
        ("job web tasks=0", "column tasks: got '0', expected a whole number of 1 or more"),
        ("job web for=0", "column for: got '0', expected a whole number of 1 or more"),
        ("job a/b cpu=1", "column NAME: got 'a/b', expected a name without = # | /"),
        ("job ok cpu=1", "column NAME: got 'ok' again, expected a unique name"),
        (
            "machine m9 zone=a",
            "column cpu: got nothing, expected machine NAME cpu=8 memory=32Gi zone=a",
        ),
        ("machines x mid cpu=1", "column COUNT: got 'x', expected a whole number of 1 or more"),
    ],
)
def test_a_wrong_line_is_told(line: str, told: str) -> None:
    """The message contains file, line and word, and all other lines are read."""
    reading = plain.parse(
        ["machine m1 cpu=4", "job ok cpu=1", line, "job after"], where="a.workload"
    )
    assert [str(bad) for bad in reading.bad] == [f"a.workload, line 3, {told}"]
    assert [job.name for job in reading.workload.jobs] == ["ok", "after"]


def test_known_words_may_have_any_letter_case() -> None:
    """Keywords may have capitals, as some editors add them; attributes of a machine are not
    changed.
    """
    reading = plain.parse(["Machine m1 CPU=4 Memory=8Gi Zone=A rack=7", "JOB web Tasks=2 cpu=1"])
    assert reading.workload.machines == (
        Machine("m1", Resources.of(cpu="4", memory="8Gi"), Frozen(Zone="A", rack="7")),
    )
    assert reading.workload.jobs[0].tasks == 2


def test_no_machine_is_a_sentence() -> None:
    """Without a machine, the workload cannot run."""
    with pytest.raises(WorkloadError, match="no machine"):
        plain.parse(["job web cpu=1"])


def test_a_file_of_something_else_is_told_by_its_first_line() -> None:
    """The message quotes the first line instead of reporting missing machines."""
    with pytest.raises(
        ReadingError,
        match=r"line 1, .*got 'vm', expected one of machine.*no row is a valid machine",
    ):
        plain.parse(["vm"])


def test_memory_without_a_unit_is_told() -> None:
    """A number without a unit counts as bytes; if the machines have GiB, this is probably a mistake
    and is reported, unless the text uses other units, too.
    """
    job = "job web memory=512"
    assert "did you mean 512Mi" in plain.parse(["machine m cpu=4 memory=8Gi", job]).notes[0]
    assert plain.parse(["machine m cpu=4 memory=1024", job]).notes == ()
