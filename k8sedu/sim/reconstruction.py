"""Reconstruct the record of a script for a run that has none, such as a file of an earlier release.

If this release simulates the same steps, the repeated run has the true record. Otherwise every
outcome is "unknown", and a line gets a step only if that step can belong to no other line.
This also serves the systems that record no script, such as Docker and Swarm.
"""

import warnings
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import chain, takewhile
from operator import attrgetter
from pkgutil import resolve_name

from k8sedu.errors import K8sEduError
from k8sedu.sim.grammar import has_time, split_time
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.outcomes import waiting
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.script import NOT_REACHED, UNKNOWN, LineRecord, Outcome
from k8sedu.trace.verbs import verbs_of

SCRIPTS = ("faults", "changes", "plan", "lines", "commands")
"""The parameters in which runs store their lines."""
QUOTATIONS = ("command", "order", "text")
"""The details in which a step repeats the line that has caused it."""
ROLES = ("leader", "follower", "client")
"""Names that a simulation looks up when their line runs."""
NOT_RECORDED = Outcome(UNKNOWN, "not_recorded")


def reconstruct_script(run: Trace) -> Sequence[LineRecord]:
    """Return the records of the lines in a run's parameters."""
    scripts = (run.parameters.get(name) for name in SCRIPTS)
    texts = [text for script in scripts if isinstance(script, tuple) for text in script]
    texts = [text for text in texts if isinstance(text, str) and text.strip()]
    if not texts:
        return ()
    return _repeat_script(run) or _read_records(run, texts)


def _repeat_script(run: Trace) -> Sequence[LineRecord]:
    """Return the record of the repeated run, or nothing if that is not the same run."""
    path = verbs_of(run.system).repeat
    if not path:
        return ()
    try:
        with warnings.catch_warnings(action="ignore"):
            repeated: Trace = resolve_name(path)(run)
    except K8sEduError:
        return ()
    is_same = list(map(_identify_step, run)) == list(map(_identify_step, repeated))
    return repeated.script if is_same and repeated.script.is_recorded else ()


def _identify_step(step: Step) -> tuple[int, str, str]:
    return step.time_us, step.kind, step.actor


def _read_records(run: Trace, texts: Sequence[str]) -> list[LineRecord]:
    """Return the lines with the steps that are certain to be theirs."""
    lines = sorted((_read_line(run.system, text) for text in texts), key=attrgetter("time_us"))
    finder = _StepFinder(run, lines)
    if not any(map(has_time, texts)):
        return list(finder.place_untimed_lines())
    return [finder.place_line(line) for line in lines]


def _read_line(system: str, line: str) -> LineRecord:
    time_us = 0
    text = line.strip()
    with suppress(K8sEduError):  # the line has no time, or the system has no vocabulary for it
        time_us, text = split_time(line)
        kinds = vocabulary_of(system)
        if isinstance(kinds, Kinds):
            return kinds.start_record(kinds.read(text, time_us), NOT_RECORDED, position=0)
    return LineRecord(time_us, text, "", Frozen(), (), 0, ((time_us, NOT_RECORDED),))


class _StepFinder:
    """Gives steps to the lines of one run, in the order of the lines. No step is given twice."""

    def __init__(self, run: Trace, lines: Sequence[LineRecord]) -> None:
        self.run = run
        self.lines = lines
        self.taken: set[int] = set()
        self.quotations: dict[str, list[Step]] = {}
        """A command → the steps that repeat it."""
        for step in run:
            texts = (step.detail.get(name) for name in QUOTATIONS)
            if quotation := next((text for text in texts if isinstance(text, str)), ""):
                self.quotations.setdefault(_normalize(quotation), []).append(step)

    def place_line(self, line: LineRecord) -> LineRecord:
        """Return a line with its position and steps. A role is no known target."""
        run = self.run
        if line.time_us > run.duration_us and run.where("violation"):
            outcomes = ((line.time_us, waiting(NOT_REACHED)),)
            return line._replace(position=len(run), outcomes=outcomes)
        rivals = [
            other for other in self.lines if other.time_us == line.time_us and other is not line
        ]
        steps = self._find_request(line, rivals) or self._find_named_step(line, rivals)
        self.taken.update(step.index for step in steps)
        past_count = bisect_right(run.steps, line.time_us, key=attrgetter("time_us"))
        indexes = tuple(step.index for step in steps)
        return line._replace(
            targets=tuple(name for name in line.targets if name not in ROLES),
            position=min(past_count, len(run) - 1, *indexes),
            steps=indexes,
        )

    def place_untimed_lines(self) -> Iterator[LineRecord]:
        """Yield lines that run one after another. Each is quoted, or names an actor or a kind."""
        first_words = [line.text.split()[0] for line in self.lines]
        position = time_us = 0
        for line, word in zip(self.lines, first_words, strict=True):
            # A watch event has a client as its actor, but is not one of its lines.
            named_steps = (
                step
                for step in self.run[position:]
                if word == (step.kind if step.kind in first_words else step.actor)
                and "event" not in step.detail
            )
            step = next(chain(self._list_quoting_steps(line), named_steps), None)
            if step is not None:
                self.taken.add(step.index)
                position = step.index + 1
                time_us = step.time_us
            yield line._replace(
                time_us=time_us,
                position=position if step is None else step.index,
                outcomes=((time_us, NOT_RECORDED),),
                steps=() if step is None else (step.index,),
            )

    def _list_quoting_steps(self, line: LineRecord) -> list[Step]:
        """Return the free steps that begin a request with a line's command."""
        steps = self.quotations.get(_read_command(line), [])
        return [
            step for step in steps if step.kind == steps[0].kind and step.index not in self.taken
        ]

    def _find_request(self, line: LineRecord, rivals: Sequence[LineRecord]) -> list[Step]:
        """Return the steps of the request that quotes a line at its time."""
        command = _read_command(line)
        if any(_read_command(rival) == command and rival.text != line.text for rival in rivals):
            return []
        for step in self._list_quoting_steps(line):
            if step.time_us == line.time_us:
                return [step, *self._follow_request(step, self.quotations[command])]
        return []

    def _follow_request(self, first: Step, quoting_steps: Sequence[Step]) -> list[Step]:
        """Return a client's later steps for a request, or else the step that applies it."""
        if "serial" in first.detail:
            steps = (step for step in quoting_steps if step.index > first.index)
            number = first.actor, first.detail["serial"]
            return [step for step in steps if (step.actor, step.detail.get("serial")) == number]
        if "request" in first.detail:
            related = self.run.where(request=first.detail["request"])
            return [step for step in related if "changed" in step.detail][:1]
        return []

    def _find_named_step(self, line: LineRecord, rivals: Sequence[LineRecord]) -> list[Step]:
        """Return the first step at a line's time that fits this line, and no other."""
        if any(other.arguments.get("until_us") == line.time_us for other in self.lines):
            return []  # the step may be the end of an earlier line
        start = bisect_left(self.run.steps, line.time_us, key=attrgetter("time_us"))
        for step in takewhile(lambda step: step.time_us == line.time_us, self.run[start:]):
            # A line can have several steps on its target, as `force_new_cluster` does.
            names = {step.actor, "leader", "follower"} if step.actor else set()
            is_disputed = any(
                self._fits(step, rival) or names.intersection(rival.targets) for rival in rivals
            )
            if self._fits(step, line) and not is_disputed and step.index not in self.taken:
                return [step]
        return []

    def _fits(self, step: Step, line: LineRecord) -> bool:
        """Return whether a step has the kind that a line declares, and none but its target."""
        kinds = vocabulary_of(self.run.system)
        if not (line.kind and isinstance(kinds, Kinds)):
            return False
        step_kind = kinds[line.kind].step or line.kind
        has_kind = step.kind == step_kind or step.kind.endswith(f"_{step_kind}")
        node = line.arguments.get("node") or line.arguments.get("target")
        if not verbs_of(self.run.system).repeat and step.kind not in ("start", "end"):
            # Docker, Mesos and Swarm declare no steps, but carry out each line at its time.
            return node in (None, step.actor, *step.detail.values())
        # A request is recognized only by its command.
        return has_kind and line.kind != "request" and node in (None, step.actor, *ROLES)


def _read_command(line: LineRecord) -> str:
    return _normalize(line.arguments.get("data", line.text))


def _normalize(command: str) -> str:
    return " ".join(command.strip().removeprefix("kubectl ").partition(" until ")[0].split())
