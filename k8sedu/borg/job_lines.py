"""The arguments of the script lines `submit`, `usage` and `margin`.

A line keeps its settings as the user wrote them, and the functions here turn them into values.

>>> job = read_job("report", "tasks=3 cpu=2 usage=50% duration=10s", at_us=0)
>>> job.tasks, job.usage.cpu_millicores, job.duration_ms
(3, 1000, 10000)
"""

import re
from collections.abc import Iterable, Sequence

from k8sedu.borg.cluster_state.bands import band_of
from k8sedu.errors import K8sEduError
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import (
    FORMS,
    UNTIL,
    FaultError,
    check_name,
    format_time,
    parse_time,
    quote,
    unquote,
    words,
)
from k8sedu.sim.kinds import Syntax
from k8sedu.trace import Frozen
from k8sedu.workload.jobs import Job
from k8sedu.workload.resources import GIB, MIB, NAMES, Resources

USER = "you"
NORMAL = "normal"
"""The amount in the line that returns a job to its own usage."""
DEFAULT_PRIORITY = 110
MAX_TASKS = 1_000
MAX_AMOUNT = 2**50
"""The scheduler adds up amounts in 64 bits."""
USED_NAMES = tuple(f"usage.{name}" for name in NAMES)
SETTINGS = ("tasks", *NAMES, "priority", "duration", "usage", "user", "needs", *USED_NAMES)


def read_job(name: str, settings: str, *, at_us: int) -> Job:
    """Return the job of a `submit` line."""
    values = _read_pairs(settings, SETTINGS)
    request = _change_amounts(Resources.of(cpu="1"), values)
    tasks = FORMS["number"].read(values.get("tasks", "1"))
    if not 1 <= tasks <= MAX_TASKS:
        raise FaultError(f"got tasks={tasks}, expected 1 to {MAX_TASKS}")
    priority = FORMS["number"].read(values.get("priority", str(DEFAULT_PRIORITY)))
    band_of(priority)
    return Job(
        check_name(name),
        values.get("user", USER),
        request,
        tasks,
        priority,
        arrival_ms=at_us // 1_000,
        duration_ms=_read_duration_ms(values["duration"]) if "duration" in values else None,
        constraints=_read_constraints(values.get("needs", "")),
        usage=_read_own_usage(values, request),
    )


def write_job(job: Job) -> str:
    """Return the line that submits a job."""
    amounts = {"cpu": "0", **format_amounts(job.request)}
    values: dict[str, object] = {"tasks": job.tasks, **amounts, "priority": job.priority}
    if job.duration_ms is not None:
        values["duration"] = format_time(1_000 * job.duration_ms)
    if job.usage is None:
        values["usage"] = "random"
    elif job.usage != job.request:
        used = dict.fromkeys(amounts, "0") | format_amounts(job.usage)
        values |= {f"usage.{name}": amount for name, amount in used.items()}
    if job.user != USER:
        values["user"] = job.user
    if job.constraints:
        values["needs"] = ",".join(f"{key}:{value}" for key, value in job.constraints.items())
    return " ".join(["submit", job.name, *(f"{key}={value}" for key, value in values.items())])


def list_submitted_jobs(faults: Iterable[Fault]) -> tuple[Job, ...]:
    """Return the jobs that a script submits."""
    return tuple(
        read_job(fault.arguments.job, fault.arguments.settings, at_us=fault.at_us)
        for fault in faults
        if fault.kind == "submit"
    )


def read_usage(amount: str, *, limit: Resources, current: Resources) -> Resources:
    """Return a task's usage: a share of its limit ("80%"), or the current one changed ("cpu=3")."""
    if "=" in amount:
        return _change_amounts(current, _read_pairs(amount, NAMES))
    return take_percent(limit, read_percent(amount))


def take_percent(amounts: Resources, percent: int) -> Resources:
    """Return a share of each amount, rounded down."""
    return Resources(*(amount * percent // 100 for amount in amounts))


def read_percent(text: str) -> int:
    """Return the number in a text such as "80%"."""
    match = re.fullmatch(r"([0-9]{1,3})(\.0+)? ?%", text)
    if match is None:
        raise FaultError(f"got {text!r}, expected a whole percentage from 0% to 999%")
    return int(match[1])


def format_amounts(amounts: Resources) -> dict[str, str]:
    """Return the arguments for which `Resources.of` gives these amounts.

    >>> format_amounts(Resources.of(cpu="2500m", memory="1.5Gi"))
    {'cpu': '2.5', 'memory': '1536Mi'}
    """
    return {name: _format_amount(name, amount) for name, amount in amounts.named.items()}


def _format_amount(resource: str, amount: int) -> str:
    if resource in {"cpu", "gpu"}:
        return f"{amount / 1_000:.15g}"
    for unit, size in (("Gi", GIB), ("Mi", MIB)):
        if not amount % size:
            return f"{amount // size}{unit}"
    return str(amount)


def _read_pairs(text: str, names: Sequence[str]) -> dict[str, str]:
    values: dict[str, str] = {}
    for word in text.split():
        name, _, value = word.partition("=")
        if name not in names or not value:
            choices = ", ".join(choice for choice in names if choice not in USED_NAMES)
            raise FaultError(f"got {word!r}, expected NAME=VALUE with one of {choices}")
        if name in values:
            raise FaultError(f"{name}= appears twice")
        values[name] = value
    return values


def _change_amounts(amounts: Resources, values: dict[str, str], prefix: str = "") -> Resources:
    changes = {name: values[prefix + name] for name in NAMES if prefix + name in values}
    changed = Resources.of(**format_amounts(amounts) | changes)
    if max(changed) > MAX_AMOUNT:
        raise FaultError(f"got the amounts {' and '.join(changes.values())}, expected smaller ones")
    return changed


def _read_own_usage(values: dict[str, str], request: Resources) -> Resources | None:
    share = values.get("usage", "100%")
    if share == "random":
        return None
    return _change_amounts(take_percent(request, read_percent(share)), values, "usage.")


def _read_duration_ms(text: str) -> int:
    duration_ms = parse_time(text) // 1_000
    if not duration_ms:
        raise FaultError(f"got duration={text}, expected at least 1ms")
    return duration_ms


def _read_constraints(text: str) -> Frozen:
    pairs = [constraint.partition(":") for constraint in text.split(",") if constraint]
    if not all(key and value for key, _, value in pairs):
        raise FaultError(f"got needs={text}, expected attributes as in needs=ssd:yes,zone:a")
    return Frozen({key: value for key, _, value in pairs})


def _read_submit_line(text: str) -> Frozen | None:
    verb, *arguments = words(text)
    if verb.lower() != "submit":
        return None
    if not arguments or "=" in arguments[0]:
        raise FaultError(f"{text!r} names no job, expected {SUBMIT.usage!r}")
    settings = " ".join(arguments[1:])
    try:
        read_job(arguments[0], settings, at_us=0)
    except K8sEduError as error:
        raise FaultError(str(error)) from None
    return Frozen(job=arguments[0], settings=settings)


def _read_usage_line(text: str) -> Frozen | None:
    verb, *arguments = words(text)
    if verb.lower() != "usage":
        return None
    if len(arguments) < 2:
        raise FaultError(f"got {text!r}, expected {USAGE.usage!r}")
    amount, _, until = " ".join(arguments[1:]).partition(" until ")
    try:
        if amount != NORMAL:
            read_usage(amount, limit=Resources(), current=Resources())
    except K8sEduError as error:
        raise FaultError(str(error)) from None
    values = Frozen(job=unquote(arguments[0]), amount=amount)
    return values.evolve(until_us=parse_time(until)) if until else values


def _write_usage_line(values: Frozen) -> str:
    until = UNTIL.write(values.get("until_us"))
    return f"usage {quote(values.job)} {values.amount} {until}".strip()


def _read_margin_line(text: str) -> Frozen | None:
    verb, *arguments = words(text)
    return Frozen(percent=read_percent(" ".join(arguments))) if verb.lower() == "margin" else None


SUBMIT = Syntax(
    "submit JOB [NAME=VALUE …]",
    _read_submit_line,
    lambda values: f"submit {values.job} {values.settings or ''}".strip(),
)
USAGE = Syntax(
    "usage JOB PERCENT%|RESOURCE=AMOUNT …|normal [until MS]", _read_usage_line, _write_usage_line
)
MARGIN = Syntax("margin PERCENT%", _read_margin_line, lambda values: f"margin {values.percent}%")
