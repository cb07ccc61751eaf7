"""Find the steps of a run by the lines of its script.

A run stores each line in one spelling. The system's own vocabulary turns what the author has
written into that spelling, so `stop n1` finds `crash n1`.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from itertools import takewhile
from operator import attrgetter
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.sim.faults import read_faults
from k8sedu.sim.grammar import has_time, split_time, unquote, words
from k8sedu.stage.walkthroughs.sentences import write_value
from k8sedu.trace import Step, Trace
from k8sedu.trace.verbs import verbs_of

SCRIPTS = ("faults", "changes", "plan", "lines", "commands")
"""The parameters in which runs store their lines."""
COMMANDS = ("command", "order", "text")
"""The details in which a step repeats the command that has caused it."""


class ScriptLine(NamedTuple):
    """A line of a script. Of `request "get a" to c1`, the text is `get a`."""

    text: str
    time_us: int | None = None
    client: str = ""

    @property
    def beginning(self) -> str:
        """The text without the time at which a fault ends."""
        return self.text.partition(" until ")[0]


class Cue(NamedTuple):
    """What has caused a step, and when. A step that no line or request causes has no text."""

    time_us: int
    text: str = ""
    subject: str = ""
    """The word by which a label about it is recognized, such as a key or a server."""


class Script:
    """The lines of one run."""

    def __init__(self, run: Trace) -> None:
        """Nothing is read before it is needed."""
        self._run = run

    @cached_property
    def lines(self) -> list[ScriptLine]:
        """All lines, in the order of time."""
        scripts = (self._run.parameters.get(name) for name in SCRIPTS)
        raw_lines = [line for script in scripts if isinstance(script, tuple) for line in script]
        lines = [_read_line(line) for line in raw_lines if isinstance(line, str) and line.strip()]
        return sorted(lines, key=lambda line: line.time_us or 0)

    def find_lines(self, given: str) -> list[int]:
        """Return the numbers of the lines that begin with a text, exact matches first."""
        spellings = self._list_spellings(given)
        numbers = [
            number
            for number, line in enumerate(self.lines)
            if any(_begins_with(line, spelling) for spelling in spellings)
        ]
        texts = [_split_words(spelling.text) for spelling in spellings]
        return sorted(
            numbers, key=lambda number: _split_words(self.lines[number].text) not in texts
        )

    def _list_spellings(self, text: str) -> list[ScriptLine]:
        """Return the readings of a text: as written, as "client: command", and as it is stored."""
        parsed_line = _read_line(text)
        spellings = [parsed_line]
        client, colon, command = parsed_line.text.partition(": ")
        if colon:
            spellings.append(parsed_line._replace(text=command, client=client))
        # A store without a cluster, "etcd-store", has the commands of "etcd".
        system = self._run.system.partition("-")[0]
        with suppress(K8sEduError):  # the beginning of a line need not be valid
            faults = read_faults([text], system)
            # One line can give several faults. Take the last of those that happen first: `n2` in
            # `crash n1 n2 until 2s`, and not the restarts.
            last = [fault for fault in faults if fault.at_us == faults[0].at_us][-1]
            spellings.append(_read_line(last.format(system))._replace(time_us=parsed_line.time_us))
        return spellings

    def find_step(self, number: int) -> Step | None:
        """Return the step in which a line takes effect. Some, such as `drop_next`, have none."""
        step = self._find_first_step(number)
        outcome_of = verbs_of(self._run.system).outcome_of
        if step is None or outcome_of is None:
            return step
        outcome: Step = outcome_of(self._run.steps[step.index :], self.lines[number].client)
        return outcome

    def _find_first_step(self, number: int) -> Step | None:
        """Return the step with which a line begins: one that quotes it, or else the most similar
        step at its time.
        """
        line = self.lines[number]
        steps = self._run.steps
        later_steps = steps[bisect_left(steps, line.time_us or 0, key=attrgetter("time_us")) :]
        if quoting_steps := list(_find_quoting_steps(later_steps, line)):
            first_steps = [step for step in quoting_steps if step.kind == quoting_steps[0].kind]
            # The nth of several equal lines belongs to the nth such step.
            repetition = self.lines[:number].count(line)
            return first_steps[min(repetition, len(first_steps) - 1)]
        if line.time_us is None:
            return self._untimed_steps[number]
        return max(
            takewhile(lambda step: step.time_us == line.time_us, later_steps),
            key=lambda step: _count_shared_words(step, line),
            default=None,
        )

    @cached_property
    def _untimed_steps(self) -> list[Step | None]:
        """The step of each line without a time. Such a line begins with an actor or a kind."""
        first_words = [line.text.split()[0] for line in self.lines]

        def first_word_of(step: Step) -> str:
            return step.kind if step.kind in first_words else step.actor

        line_steps = []
        start = 0
        for word in first_words:
            # Skip watch events: they have a client as their actor, but are not one of its lines.
            steps = (step for step in self._run.steps[start:] if "event" not in step.detail)
            matches = (step for step in steps if word == first_word_of(step))
            line_step = next(matches, None)
            line_steps.append(line_step)
            if line_step:
                start = line_step.index + 1
        return line_steps

    def find_cue(self, step: Step) -> Cue:
        """Return the request or the line of which a step is a part."""
        cause_of = verbs_of(self._run.system).cause_of
        if command := _read_command(cause_of(self._run.steps, step) if cause_of else step):
            lines = (line for line in self.lines if line.text == command)
            times_us = [
                line.time_us for line in lines if line.time_us and line.time_us <= step.time_us
            ]
            return make_cue(command, max(times_us, default=step.time_us))
        for number, line in enumerate(self.lines):
            is_related = line.time_us == step.time_us and _count_shared_words(step, line)
            if is_related and self._find_first_step(number) is step:
                cue = make_cue(line.beginning, step.time_us)
                return cue._replace(subject=step.actor or cue.subject)
        return Cue(step.time_us)


def make_cue(text: str, time_us: int) -> Cue:
    """Return the cue of a line or a request.

    >>> make_cue("pause c1", 5)
    Cue(time_us=5, text='pause c1', subject='c1')
    """
    tokens = text.split()
    subject = tokens[1] if len(tokens) > 1 else tokens[0]
    return Cue(time_us, text, subject)


def list_names(step: Step) -> set[str]:
    """Return the words that pick a step among those of its kind. A number needs its key."""
    values = [value for value in (step.actor, *step.detail.values()) if isinstance(value, str)]
    names = {word for value in values for word in f"{value} {write_value(value)}".split()}
    return names | {f"{key}={write_value(value)}" for key, value in step.detail.items()}


def _read_line(line: str) -> ScriptLine:
    time_us, text = split_time(line) if has_time(line) else (None, line.strip())
    with suppress(K8sEduError):  # a shell command has its own rules for quotes
        match words(text):
            case ["request", command]:
                return ScriptLine(unquote(command), time_us)
            case ["request", command, "to", client]:
                return ScriptLine(unquote(command), time_us, client)
    return ScriptLine(text, time_us)


def _split_words(text: str) -> list[str]:
    return text.removeprefix("kubectl ").partition(" until ")[0].split()


def _begins_with(line: ScriptLine, prefix: ScriptLine) -> bool:
    if prefix.time_us not in {None, line.time_us} or prefix.client not in {"", line.client}:
        return False
    beginning = _split_words(prefix.text)
    return _split_words(line.text)[: len(beginning)] == beginning


def _read_command(step: Step) -> str:
    values = (step.detail.get(name) for name in COMMANDS)
    return next((value.strip() for value in values if isinstance(value, str)), "")


def _find_quoting_steps(steps: Sequence[Step], line: ScriptLine) -> Iterator[Step]:
    line_words = _split_words(line.text)
    for step in steps:
        if line.client in {"", step.actor} and _split_words(_read_command(step)) == line_words:
            yield step


def _count_shared_words(step: Step, line: ScriptLine) -> int:
    step_words = {step.kind, *step.kind.split("_"), *list_names(step)}
    return len(step_words.intersection(line.text.split()))
