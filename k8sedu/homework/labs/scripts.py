"""Read the answer to a lab question, in any of its forms.

An answer is a script, as a string or a list of lines, with manifests as in a `Design`. It can also
be what a lab copies: a scenario or a program. These repeat the lines of the question's start, and
have settings, such as a seed. Neither counts, so a student cannot change the question.
"""

import re
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import RefusalError
from k8sedu.homework.assignment.judging import shown
from k8sedu.homework.assignment.pasted_answers import SCRIPT_NAMES, read_program
from k8sedu.language import say
from k8sedu.puzzles.designs import postpone, split_answer, subtract_lines, write_script
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.sim import scenario
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.trace import Trace

COMMENTED_FILE = re.compile(
    r"^# (\S+), in the folder of this file:\n((?:#(?:   .*)?\n)*)", re.MULTILINE
)
"""Captures the name and the lines of a manifest in the scenario of a cluster's lab."""


class ScriptError(RefusalError, ValueError):
    """An answer that is not a script, or that breaks a limit of its question."""


class Script(NamedTuple):
    """A student's lines, and the manifests that came with them."""

    lines: tuple[Fault, ...]
    files: Mapping[str, str]


def read_script(answer: Any, start: Trace) -> Script:
    """Return the lines that an answer adds to the question's start.

    Raises:
        K8sEduError: the answer is not a valid script for this system.
    """
    text = _join_lines(answer)
    files: Any = {}
    if program := read_program(text):
        files = program.get("files", {})
        text = _join_lines(next(program[name] for name in SCRIPT_NAMES if name in program))
    text, own_files = split_answer(text)
    files = {**files, **own_files} if isinstance(files, dict) else own_files
    system = scenario.find_system(text)
    if system:
        lines = _read_scenario(text, start.system)
        files |= _read_commented_files(text)
    else:
        lines = read_faults(text, start.system)
    if program or system or repeats_start(lines, start):
        added = subtract_lines(_format_lines(lines, start.system), format_start(start))
        lines = read_faults(added, start.system)
    return Script(lines, files)


def drop_trial(script: Script, puzzle: Puzzle) -> Script:
    """Remove the lines of a trial, which a lab also copies while it shows that trial."""
    system = puzzle.start.system
    written = _format_lines(script.lines, system)
    for trial in puzzle.trials:
        # The lines of a trial that is a function are not known before it runs.
        own_lines = () if callable(trial.script) else read_faults(trial.script, system)
        if not own_lines or all(map(puzzle.is_design_line, own_lines)):
            continue
        for line in reversed(script.lines):
            begin_us = line.at_us - own_lines[0].at_us
            shifted = _format_lines((postpone(own, begin_us) for own in own_lines), system)
            if begin_us >= 0 and not subtract_lines(shifted, written):
                return script._replace(lines=read_faults(subtract_lines(written, shifted), system))
    return script


def repeats_start(lines: Iterable[Fault], start: Trace) -> bool:
    """Return whether these lines include all lines of the start, as a lab's whole script does."""
    return not subtract_lines(format_start(start), _format_lines(lines, start.system))


def format_start(start: Trace) -> list[str]:
    """Return the lines of a question's start, spelled as those of an answer are."""
    return _format_lines(read_faults(write_script(start), start.system), start.system)


def _format_lines(lines: Iterable[Fault], system: str) -> list[str]:
    return [line.format(system) for line in lines]


def _join_lines(answer: Any) -> str:
    if isinstance(answer, str):
        return answer
    if isinstance(answer, list | tuple) and all(isinstance(line, str) for line in answer):
        return "\n".join(answer)
    forms = (
        "{x} is not a script; write a string, or a list of lines",
        "{x} 不是脚本；请写一个字符串，或由各行组成的列表",
    )
    raise ScriptError(say(*forms, x=shown(answer)).in_())


def _read_scenario(text: str, system: str) -> tuple[Fault, ...]:
    parsed = scenario.parse(text)
    if parsed.system != system:
        forms = (
            "this is a scenario of {x}, but the question is about {system}",
            "这是 {x} 的场景，而这道题考的是 {system}",
        )
        raise ScriptError(say(*forms, x=parsed.system, system=system).in_())
    return parsed.faults


def _read_commented_files(text: str) -> dict[str, str]:
    return {
        name: re.sub(r"^#(?:   )?", "", lines, flags=re.MULTILINE)
        for name, lines in COMMENTED_FILE.findall(f"{text}\n")
    }
