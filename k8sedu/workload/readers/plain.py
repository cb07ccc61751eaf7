"""A small text format for workloads, which you can write by hand and send by email.

    # two machines in zone a, two that are smaller
    machine m1 cpu=8 memory=32Gi zone=a
    machine m2 cpu=8 memory=32Gi zone=a
    machines 2 small cpu=4 memory=16Gi zone=b        # small-1, small-2

    job web user=ann tasks=3 cpu=500m memory=1Gi priority=200
    job batch user=bob tasks=10 cpu=1 memory=2Gi priority=100 at=1500 for=8000 needs.zone=a

    at 9s crash m2
    at 15s restart m2

`at` is the arrival and `for` the duration of a job, in milliseconds; a job without `for` is a
service that never ends. Any other word of a machine is an attribute, which jobs require with
`needs.`. Lines that begin with `at` are failures, as in every scenario of this course.

`usage.cpu=200m usage.memory=512Mi` says what each task of a job really uses under Borg.

A typo could also look like an attribute: with `mem=8Gi`, the machine would have no memory. So an
amount whose name is similar to a resource is rejected, and the error names the resource.

The lines `system`, `seed`, `duration_ms` and `title` set how `k8sedu play` shows the workload;
comparisons ignore them.

Left out: everything that `k8sedu.workload.jobs` leaves out.
"""

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from k8sedu.language import plural
from k8sedu.limits import MACHINES, check_digits
from k8sedu.text.spelling import nearest
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job, Machine, Workload
from k8sedu.workload.readers.rows import (
    BadValueError,
    Reading,
    ReadingError,
    RowCollector,
    UniqueNames,
    read_integer,
)
from k8sedu.workload.resources import GIB, MIB, NAMES, Resources, ResourcesError, parse_amount

FORMS = {
    "machine": "machine NAME cpu=8 memory=32Gi zone=a",
    "machines": "machines COUNT NAME cpu=8 memory=32Gi",
    "job": "job NAME user=ann tasks=3 cpu=500m memory=1Gi priority=200 at=0 for=8000",
    "at": "at 9000 crash m2",
}
"""The keyword of each kind of line → an example for error messages."""
_USAGE_WORDS = tuple(f"usage.{name}" for name in NAMES)
JOB_WORDS = ("user", "tasks", "priority", "at", "for", *NAMES, *_USAGE_WORDS)
PLAYED = ("system", "seed", "duration", "duration_ms", "title", "title.en", "title.zh")
"""The first words of lines that only `k8sedu play` uses."""
SAID_OTHERWISE = {
    "ram": "memory",
    "core": "cpu",
    "cores": "cpu",
    "vcpu": "cpu",
    "vcpus": "cpu",
    "storage": "disk",
    "hdd": "disk",
    "gpucount": "gpu",
    "count": "tasks",
    "replicas": "tasks",
    "instances": "tasks",
    "duration": "for",
    "length": "for",
    "arrival": "at",
    "start": "at",
    "owner": "user",
    "tenant": "user",
}
"""Maps common synonyms to the words that this format uses."""
_NAME = re.compile(r"[^\s=#|/]+")


class Line(NamedTuple):
    """One parsed line: its keyword, the words after it, and the pairs `name=value`."""

    form: str
    words: tuple[str, ...]
    pairs: dict[str, str]
    text: str


def parse(lines: Iterable[str], *, where: str = "workload") -> Reading:
    r"""Parse the workload in these lines; `where` is the file name for error messages.

    >>> reading = parse(
    ...     "machine m1 cpu=4\njob web user=ann cpu=500m tasks=2\nat 9000 crash m1\n".splitlines()
    ... )
    >>> reading.workload.jobs[0].request.cpu_millicores, reading.faults
    (500, ('at 9000 crash m1',))

    Raises:
        WorkloadError: no machine is valid.
    """
    collector = RowCollector()
    job_names = UniqueNames("NAME")
    machine_names = UniqueNames("NAME")
    machines: list[Machine] = []
    jobs: list[Job] = []
    faults: list[str] = []

    def add_line(line: Line) -> Line:
        if line.form == "at":
            faults.append(line.text)
        elif line.form == "job":
            jobs.append(_parse_job(line, job_names))
        else:
            machines.extend(_parse_machines(line, machine_names))
        return line

    collector.convert_rows(where, _parse_lines(lines), add_line)
    return collector.reading(
        machines, jobs, faults=tuple(faults), notes=tuple(_warn_of_missing_units(machines, jobs))
    )


def _warn_of_missing_units(machines: list[Machine], jobs: list[Job]) -> Iterator[str]:
    """Warn about jobs whose memory has no unit while machines have one: `memory=512` is 512 bytes,
    but usually means 512Mi.
    """
    if max((machine.capacity.memory_bytes for machine in machines), default=0) < GIB:
        return  # the whole file may use its own unit
    for job in jobs:
        if 0 < job.request.memory_bytes < MIB:
            size = job.request.memory_bytes
            yield (
                f"the job {job.name!r} requests only {plural(size, 'byte')} of memory; did you"
                f" mean {size}Mi?"
            )


def format(workload: Workload, faults: Iterable[str] = ()) -> str:  # noqa: A001 (as Fault.format and Scenario.format)
    """Format a workload as text; `parse` returns an equal one.

    Raises:
        ReadingError: a name or a word contains a reserved character.
    """
    for word in (
        *(machine.name for machine in workload.machines),
        *(word for job in workload.jobs for word in (job.name, job.user)),
    ):
        if not _NAME.fullmatch(word):
            raise ReadingError(
                f"the name {word!r} is not valid: it must not be empty or contain spaces or = # | /"
            )
    machines = (
        f"machine {machine.name} {_format_resources(machine.capacity)}{_format_attributes(machine.attributes)}"
        for machine in workload.machines
    )
    return "\n".join([*machines, "", *map(_format_job, workload.jobs), "", *faults, ""])


def _format_job(job: Job) -> str:
    duration = "" if job.duration_ms is None else f" for={job.duration_ms}"
    sizes = f" {_format_resources(job.request)}" if any(job.request) else ""
    needs = _format_attributes(job.constraints, prefix="needs.")
    return (
        f"job {job.name} user={job.user} tasks={job.tasks}{sizes} priority={job.priority}"
        f" at={job.arrival_ms}{duration}{needs}{_format_usage(job.usage)}"
    )


def _format_usage(usage: Resources | None) -> str:
    if usage is None:
        return ""
    # An idle job differs from one without a usage, so it needs a word, too.
    amounts = _format_resources(usage) or "cpu=0"
    return "".join(f" usage.{amount}" for amount in amounts.split())


def _format_resources(amounts: Resources) -> str:
    return " ".join(
        f"{name}={_format_amount(name, value)}" for name, value in amounts.named.items()
    )


def _format_amount(name: str, value: int) -> str:
    """Format an amount exactly and with a common unit: `500m`, `16`, `64Gi`."""
    if name in {"cpu", "gpu"}:
        return f"{value}m" if value % 1000 else str(value // 1000)
    for power, unit in ((4, "Ti"), (3, "Gi"), (2, "Mi"), (1, "Ki")):
        if value % 1024**power == 0:
            return f"{value // 1024**power}{unit}"
    return str(value)


def _format_attributes(attributes: Frozen, *, prefix: str = "") -> str:
    return "".join(f" {prefix}{key}={value}" for key, value in attributes.items())


def _parse_lines(lines: Iterable[str]) -> Iterator[tuple[int, Line | BadValueError]]:
    for number, line in enumerate(lines, 1):
        # A # starts a comment only at the beginning of a word.
        text = re.sub(r"(^|\s)#.*", "", line).strip()
        check_digits(text)
        # Text that is copied from a chat may have code fences.
        if text and text.split()[0].lower() not in PLAYED and not text.startswith("```"):
            try:
                yield number, _parse_line(text)
            except BadValueError as error:
                yield number, error


def _parse_line(text: str) -> Line:
    first, *arguments = text.split()
    form = first.lower()
    if form not in FORMS:
        raise BadValueError("1", repr(first), nearest(first, FORMS) or f"one of {', '.join(FORMS)}")
    if form == "at":
        return Line(form, (), {}, text)
    positional_count = 2 if form == "machines" else 1
    words = arguments[:positional_count]
    pairs = dict[str, str]()
    if len(words) < positional_count or any("=" in word for word in words):
        raise BadValueError("NAME", "nothing", FORMS[form])
    for pair in arguments[positional_count:]:
        key, equals, value = pair.partition("=")
        # Our own keys ignore case, but attributes keep theirs.
        key = key.lower() if key.lower() in JOB_WORDS else key
        if not (key and equals and value) or key in pairs:
            raise BadValueError(key or "1", repr(pair), "each word once, as WORD=VALUE")
        pairs[key] = value
    return Line(form, tuple(words), pairs, text)


def _parse_machines(line: Line, unique_names: UniqueNames) -> Iterator[Machine]:
    attributes = Frozen({key: value for key, value in line.pairs.items() if key not in NAMES})
    for key, value in attributes.items():
        if value[0].isdigit() and (suggestion := nearest(key, NAMES, SAID_OTHERWISE)) in NAMES:
            raise BadValueError(
                key, f"{key}={value}", f"{suggestion}={value}, since {key} is not a resource"
            )
    capacity = _parse_resources(line)
    if not any(capacity):
        raise BadValueError("cpu", "nothing", FORMS[line.form])
    if line.form == "machine":
        yield Machine(unique_names(_check_name(line.words[0])), capacity, attributes)
        return
    count = read_integer({"COUNT": line.words[0]}, "COUNT", minimum=1)
    # Too many machines are an error, not a skipped row: the rest would be a different workload.
    MACHINES.check(
        f"with {line.text[:60]!r}, the number of machines", len(unique_names.seen) + count
    )
    for number in range(1, count + 1):
        yield Machine(unique_names(f"{_check_name(line.words[1])}-{number}"), capacity, attributes)


def _parse_job(line: Line, unique_names: UniqueNames) -> Job:
    pairs = line.pairs
    for key in pairs:
        if key not in JOB_WORDS and not key.startswith("needs."):
            suggestion = nearest(key, JOB_WORDS, SAID_OTHERWISE)
            raise BadValueError(
                key, repr(key), suggestion or f"one of {', '.join(JOB_WORDS)}, or needs.WORD"
            )
    constraints = {
        key.removeprefix("needs."): value
        for key, value in pairs.items()
        if key.startswith("needs.")
    }
    request = _parse_resources(line)
    usage = _parse_resources(line, prefix="usage.") if pairs.keys() & _USAGE_WORDS else None
    tasks = read_integer(pairs, "tasks", minimum=1, empty=1)
    priority = read_integer(pairs, "priority", empty=0)
    arrival_ms = read_integer(pairs, "at", empty=0)
    duration_ms = read_integer(pairs, "for", minimum=1) if "for" in pairs else None
    return Job(
        request=request,
        usage=usage,
        user=pairs.get("user", "somebody"),
        tasks=tasks,
        priority=priority,
        arrival_ms=arrival_ms,
        duration_ms=duration_ms,
        constraints=Frozen(constraints),
        # The name comes last, so that an invalid line does not use it up.
        name=unique_names(_check_name(line.words[0])),
    )


def _check_name(word: str) -> str:
    if not _NAME.fullmatch(word):
        raise BadValueError("NAME", repr(word), "a name without = # | /")
    return word


def _parse_resources(line: Line, *, prefix: str = "") -> Resources:
    sizes = {}
    for name in NAMES:
        word = prefix + name
        try:
            sizes[name] = parse_amount(
                line.pairs.get(word, "0"), name if name in {"cpu", "gpu"} else "bytes"
            )
        except ResourcesError as error:
            raise BadValueError(word, repr(line.pairs[word]), error.expected) from None
    return Resources(sizes["cpu"], sizes["memory"], sizes["disk"], sizes["gpu"])
