"""Read the answer to a lab question, in any of its forms.

An answer is a script, as a string or a list of lines, with manifests as in a `Design`. It can also
be what a lab copies: a scenario or a program. These repeat the lines of the question's start, and
have settings, such as a seed. Neither counts, so a student cannot change the question.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import RefusalError
from k8sedu.homework.assignment.judging import shown
from k8sedu.homework.assignment.pasted_answers import SCRIPT_NAMES, read_program
from k8sedu.language import say
from k8sedu.puzzles.designs import postpone, split_answer, subtract_lines, write_script
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.sim import scenario
from k8sedu.sim.faults import Fault, FaultError, read_faults
from k8sedu.sim.wrong_lines.mistakes import Mistake, Problem
from k8sedu.trace import Trace

COMMENTED_FILE = re.compile(
    r"^# (\S+), in the folder of this file:\n((?:#(?:   .*)?\n)*)", re.MULTILINE
)
"""Captures the name and the lines of a manifest in the scenario of a cluster's lab."""
WIDE_SEMICOLON = re.compile(
    r"""("(?:[^"\\\n]|\\.)*"|(?<!\w)'[^'\n]*'|(?<!\S)#.*)|；(?![^\sA-Za-z])"""
)
"""Matches a full-width semicolon between two lines. The group has quoted text or a comment."""
WIDE_CHARACTER = re.compile("[！-～、。“”‘’]")
FAILURE = "the answer cell has failed"
"""The only key of the answer from a cell that did not run. The value is Python's error."""


class ScriptError(RefusalError, ValueError):
    """An answer that is not a script, or that breaks a limit of its question."""


class Script(NamedTuple):
    """A student's lines, and the manifests that came with them."""

    lines: tuple[Fault, ...]
    files: Mapping[str, str]


def read_script(answer: Any, start: Trace, check_text: Callable[[str], None]) -> Script:
    """Return the lines that an answer adds to the question's start. `check_text` may refuse the
    script before it is parsed.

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
    text = WIDE_SEMICOLON.sub(lambda match: match[1] or "; ", text)
    check_text(text)
    system = scenario.find_system(text)
    try:
        lines = _read_scenario(text, start.system) if system else read_faults(text, start.system)
    except (FaultError, scenario.ScenarioError) as error:
        _refuse_wide_character(str(error))
        raise
    if system:
        files |= _read_commented_files(text)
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


def describe_failure(error: str) -> str:
    """Return the sentence about an answer cell that has stopped with one of Python's errors."""
    forms = (
        "The answer cell stops with an error ({x}); correct it, or click “Use as my answer” in the"
        " lab.",
        "答案单元格运行出错（{x}）；请改正，或点击实验中的“用作我的答案”。",
    )
    return say(*forms, x=error).in_()


def _refuse_wide_character(error: str) -> None:
    """Raise a ScriptError if an error quotes a character from a Chinese keyboard."""
    if match := WIDE_CHARACTER.search(error):
        raise ScriptError(Mistake(Problem.WIDE_CHARACTER, match[0]).describe().in_())


def _join_lines(answer: Any) -> str:
    if isinstance(answer, dict) and FAILURE in answer:
        _refuse_wide_character(str(answer[FAILURE]))
        raise ScriptError(describe_failure(str(answer[FAILURE])))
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
