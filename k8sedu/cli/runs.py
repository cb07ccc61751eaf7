"""Return the run that a file describes: a saved trace, a scenario, or a workload under one of the
managers.

The content of a file, not its name, determines its kind. A scenario begins with the name of its
system. A scenario for Mesos, Swarm or Borg has `seed`, `duration` and failures, and the workload
is generated from the seed. A workload has machines and jobs, and may also have the lines of a
scenario:

    system borg
    seed 3
    machines 3 big cpu=16 memory=64Gi
    job web tasks=6 cpu=1500m memory=2Gi
    at 18000 crash big-2

Left out: traces of real clusters. A film of thousands of machines would be unreadable. To measure
such traces, use `k8sedu schedule`.
"""

import importlib
import re
import warnings
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import click

from k8sedu.course import managers
from k8sedu.errors import K8sEduError
from k8sedu.host.files import TooLargeError, read_text, text_lines
from k8sedu.language import Words
from k8sedu.limits import LINES, MIB, PLAYED_STEPS, SCENARIO_SIZE, WITHOUT_FRAMES, LimitError
from k8sedu.sim import scenario
from k8sedu.sim.scenario import Scenario
from k8sedu.text.decoding import TextInputError
from k8sedu.text.spelling import nearest
from k8sedu.trace import Trace
from k8sedu.trace.verbs import TABLES, package_of
from k8sedu.workload import Workload
from k8sedu.workload.readers import plain

if TYPE_CHECKING:
    pass

DEFAULT_MANAGER = "borg"
"""The default manager of a workload: it has priorities, and reschedules the tasks of a failed
machine.
"""
DURATION_MS = 45_000


class System(NamedTuple):
    """A system and its package, which has `run_scenario` if the system has its own scenarios."""

    package: str
    has_scenarios: bool = False
    manager: str = ""
    """The manager that runs a workload of this system, by its name in the table of managers."""


_WITH_SCENARIOS = {
    "raft",
    "etcd",
    "docker",
    "protocol",
    "kube",
    "kube.scheduler",
    "kube.proxy",
    "kube.kubelet",
}
_MANAGER_OF = {"kube": "kube", "kube.scheduler": "kube", "swarm": "swarm-spread"}

SYSTEMS: Mapping[str, System] = {
    **{
        name: System(package_of(name), name in _WITH_SCENARIOS, _MANAGER_OF.get(name, ""))
        for name in TABLES
    },
    **{
        name: System(manager.package, manager=name)
        for name, manager in managers.MANAGERS.items()
        if name != "kube"
    },
}
"""The systems that a scenario or a saved run can name after `system`."""
_SYSTEM_LINE = re.compile(r"\s*system\s+\S+\s*(#.*)?", re.IGNORECASE)
_WORKLOAD_LINE = re.compile(r"\s*(?:machines?|job)\s", re.IGNORECASE)
_MACHINE_COUNT = re.compile(r"\s*machines\s+\S+\s*(#.*)?")
_MANIFEST = r"(?:.*\n)*?(?:apiVersion|kind):"
"""Matches a text with a line that begins with `apiVersion:` or `kind:`."""
_MANIFEST_KEY = re.compile(r'^(?:[ -]*|[ ]*[\[{].*?)"?(?:apiVersion|kind)"? *:', re.MULTILINE)
"""Like `_MANIFEST`, but also matches `  - kind:` and `{"kind":`. It matches no line of a scenario
that quotes an object.
"""
_OTHER_FILE_TYPES = (
    # `[^\0]*` skips any text, and `(?:.*\n){0,5}?` up to five lines.
    (r"\s*<(?:!doctype|html)", "a page; open it in a browser"),
    (r'\s*\{[^\0]*"nbformat"', "a notebook; open it with “k8sedu lab”"),
    (
        r'\s*\{[^\0]*"(?:collection_id|machine_id)"',
        "a list of events from Google's cluster trace; “k8sedu schedule compare” reads it",
    ),
    (r"\s*<(?:svg|\?xml)", "a picture; open it in a browser"),
    # The row of a step, such as `[0,1500,"…`.
    (r'\s*\[\d+,\d+,"', "a saved run without its first line, which names the system"),
    (
        r"(?:.*\n){0,5}?\s*\*(?:raw|mangle|nat|filter)\s*$",
        "a dump of a node's rules; “k8sedu kube route” reads it",
    ),
    (r"(?:.*\n){0,9}?(?:import|from) \w+", "a program; run it with Python"),
    (
        _MANIFEST,
        "a manifest; “k8sedu kube schedule” and “k8sedu kube route” read it, and “k8sedu follow”"
        " runs it",
    ),
    (r"(?:.*\n){0,5}?.*\bcpu_milli\b", "a table from a cluster trace; “k8sedu schedule” reads it"),
)
"""Files that users pass by mistake, recognized by their text."""
_ETCD_FILE = "a file of an etcd member; “k8sedu etcd inspect” reads its directory, or a snapshot"
BINARY = {
    **dict.fromkeys((".html", ".htm"), "a page; open it in a browser"),
    **dict.fromkeys((".db", ".wal", ".snap"), _ETCD_FILE),
}
"""Binary files that users pass by mistake, recognized by their suffix."""


class PlayError(K8sEduError):
    """Raised for a file that cannot be played."""


def run_of(file: Path, *, manager: str = "") -> Trace:
    """Return the run that a file describes. `manager` selects the manager of a workload.

    Raises:
        PlayError: the file contains something else.
        K8sEduError: the file is damaged or not valid; the message names the position.
    """
    try:
        with _print_warnings():
            trace = _load_or_simulate(file, manager)
    except LimitError as error:
        # An animation needs the frames, so no option turns them off.
        error.args = (str(error).replace(WITHOUT_FRAMES, ""),)
        raise
    # an animation needs several times the memory of its run
    PLAYED_STEPS.check(f"the number of steps of {file.name}", len(trace))
    return trace


def cluster_run_of(file: Path, *more: Path, duration: str | None = None) -> Trace:
    """Run manifests until the cluster settles, or return the cluster's run that a file describes.

    Raises:
        PlayError: the run is of another system.
    """
    if more or _is_manifest(file):
        from k8sedu.kube import simulate

        with _print_warnings():
            return simulate(
                [file, *more],
                frames=False,
                check=False,
                detailed_nodes=True,
                settle=True,
                duration=duration,
            )
    if duration is not None:
        raise PlayError(f"{file.name} is not a manifest, but --duration applies only to manifests")
    trace = run_of(file)
    if trace.system != "kube":
        raise PlayError(
            f"{file.name} is a run of {trace.system}, expected a manifest or a cluster's run"
        )
    return trace


@contextmanager
def _print_warnings() -> Iterator[None]:
    """Print warnings as plain sentences, because Python would name a line of k8sedu's code."""
    with warnings.catch_warnings(action="always", category=UserWarning):
        warnings.showwarning = lambda message, *_: click.echo(f"Warning: {message}", err=True)
        yield


def _is_manifest(file: Path) -> bool:
    if not file.is_file():  # a folder, or a stream that can be read only once
        return True
    if not file.stat().st_size:
        raise PlayError(f"{file.name} is empty, expected manifests or a cluster's run")
    if _begins_as_trace(file):
        return False
    has_suffix = file.suffix.lower() in {".yaml", ".yml", ".json"}
    return has_suffix or _MANIFEST_KEY.search(_read_source(file)) is not None


def title_of(file: Path) -> Words | None:
    """Return the title of a scenario, or None if it has none or the file is something else."""
    if not file.is_file() or _begins_as_trace(file):
        return None
    try:
        title = scenario.parse(_read_source(file)).title
    except K8sEduError:  # a workload
        return None
    return title if any(title) else None


def _load_or_simulate(file: Path, manager: str) -> Trace:
    if _begins_as_trace(file):
        return Trace.load(file)
    text = _read_source(file)
    if text.count("\n") > LINES.most:
        # Such a long file is more likely of another kind than an oversized scenario.
        _reject_other_file_types(text[:MIB], file.name)
    scenario.check_size(text, file.name)
    if _is_workload(text):
        return _run_workload(text, file.name, manager)
    if manager:
        raise PlayError(f"{file.name} has no workload, but --manager needs one")
    _reject_other_file_types(text, file.name)
    if text.lstrip().startswith("{"):
        return Trace.load(file)  # raises an error that names the mistake
    return run_scenario(scenario.parse(text, where=file.name), file)


def run_scenario(plan: Scenario, file: Path | None = None) -> Trace:
    """Run a scenario of any system. Files that it names, such as manifests, are in its folder.

    Raises:
        PlayError: the system does not exist or has no scenarios.
    """
    system = system_of(plan.system)
    if system.has_scenarios:
        trace: Trace = importlib.import_module(system.package).run_scenario(file or plan)
        return trace
    if not system.manager:
        supported = ", ".join(
            name for name, system in SYSTEMS.items() if system.has_scenarios or system.manager
        )
        raise PlayError(
            f"{plan.name}: {plan.system!r} does not support scenarios; use one of {supported}"
        )
    return _run_under_manager(plan, None)


def system_of(name: str) -> System:
    """Return the system that a file names.

    Raises:
        PlayError: this version does not have the system.
    """
    if name not in SYSTEMS:
        suggestion = nearest(name, SYSTEMS)
        hint = f"; did you mean {suggestion!r}?" if suggestion else ""
        raise PlayError(
            f"the file is for the system {name!r}, which this version of k8sedu cannot play{hint}"
        )
    return SYSTEMS[name]


# -- file type detection ---------------------------------------------------------------------------


def _begins_as_trace(file: Path) -> bool:
    """Return whether the file is a saved run. It can be large, so only the first line is read."""
    try:
        with text_lines(file) as lines:
            return '"k8sedu trace"' in next(lines, "")
    except TextInputError:
        return False  # reported when the text is read


def _read_source(file: Path) -> str:
    try:
        text = read_text(file, most_bytes=SCENARIO_SIZE.most * MIB)
    except TextInputError as error:
        file_type = BINARY.get(file.suffix.lower(), "")
        if isinstance(error, TooLargeError) and not file_type:
            raise PlayError(
                f"{file.name} does not begin like a saved run, so it was read as a scenario or a"
                f" workload, but it exceeds their limit of {SCENARIO_SIZE}; check that it is the"
                " right file"
            ) from None
        raise PlayError(f"{file.name} is {file_type}." if file_type else str(error)) from None
    if not text.strip():
        raise PlayError(f"{file.name} is empty, expected a saved run, a scenario or a workload")
    return text


def _reject_other_file_types(text: str, name: str) -> None:
    for pattern, description in _OTHER_FILE_TYPES:
        if re.match(pattern, text, re.IGNORECASE | re.MULTILINE):
            raise PlayError(f"{name} is {description}.")


# -- workloads -------------------------------------------------------------------------------------


def _is_workload(text: str) -> bool:
    lines = text.splitlines()
    # The scheduler's scenarios have the setting `machines 5`, which generates a workload.
    if scenario.find_system(text) == "kube.scheduler":
        lines = [line for line in lines if not _MACHINE_COUNT.fullmatch(line)]
    return any(map(_WORKLOAD_LINE.match, lines))


def _run_workload(text: str, name: str, manager: str) -> Trace:
    """Run a workload. Its text is parsed twice: for the machines and jobs, and as a scenario for
    the settings (`plain.PLAYED`) and the faults (`at …`).
    """
    reading = plain.parse(text.split("\n"), where=name)
    if reading.bad:
        raise PlayError(str(reading.bad[0]))
    # Other lines are blanked, not removed, so that error messages have the right line numbers.
    scenario_lines = [
        line if line.strip().lower().startswith((*plain.PLAYED, "at ")) else ""
        for line in text.split("\n")
    ]
    manager_name = scenario.find_system(text) or DEFAULT_MANAGER
    scenario_lines = ["" if _SYSTEM_LINE.fullmatch(line) else line for line in scenario_lines]
    system = manager or manager_name
    # All managers share the vocabulary of the system "workload", and Borg has more lines.
    vocabulary = "borg" if system == "borg" else "workload"
    plan = scenario.parse("\n".join([*scenario_lines, f"system {vocabulary}"]), where=name)
    return _run_under_manager(plan._replace(system=system), reading.workload)


def _run_under_manager(plan: Scenario, workload: Workload | None) -> Trace:
    """Run a workload under a manager from the table, and return the run."""
    system = SYSTEMS.get(plan.system)
    manager = managers.find_manager(
        system.manager if system is not None and system.manager else plan.system
    )
    settings = {"seed": 0, "duration_ms": DURATION_MS, **plan.parameters}
    for name, value in settings.items():
        if name not in {"seed", "duration_ms"}:
            hint = f"; other settings are arguments of {manager.package}.simulate"
            raise PlayError(
                f"{plan.name} sets {name!r}, but only seed and duration can be set here{hint}"
            )
        if type(value) is not int or (name == "duration_ms" and value < 1):
            minimum = " of at least 1" if name == "duration_ms" else ""
            raise PlayError(f"{plan.name}: {name} is {value!r}, expected a whole number{minimum}")
    return manager.simulate(
        workload,
        faults=list(managers.resolve_master_in_faults(plan.faults, manager)),
        **manager.settings,
        **settings,
    )
