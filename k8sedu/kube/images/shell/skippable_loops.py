"""Loops that the simulation can skip, because they never end and have no effect until you read
their output.

    while true; do echo "$(date) still here"; sleep 1; done

Most examples run such a loop in each container, with thousands of rounds in a simulated hour. So
the simulation skips these rounds. When you read the log or a file of the Pod, or run a command
there, the loops catch up first, and the result is the same as without skipping.

Left out: more complex loops of this kind. They are executed round by round, which only takes
longer.
"""

import re
from collections.abc import Sequence

from k8sedu.kube.images.shell.script import Do, Instruction, Jump

HARMLESS = {"echo", "printf", "date", "sleep", "true", ":"}
"""Commands that send no requests and cannot end a script."""
ENDLESS = {("true",), (":",)}
"""The conditions of an endless loop, each as the words of a command."""
RISKY_EXPANSION = re.compile(r"`|\$\((?!\(|date\b)|\$\{")
"""Parts of a word that run another command or could fail: backticks, `${…}`, and `$(…)` other than
`$(date)` and `$((…))`.
"""
ASSIGNS = re.compile(r"[A-Za-z_]\w*=(?!\()")
"""An assignment such as `i=1`, but not that of an array."""


def skippable_loops(code: Sequence[Instruction]) -> tuple[range, ...]:
    """Return the positions of the loops that can be skipped.

    >>> from k8sedu.kube.images.shell.script import read_script
    >>> [
    ...     skippable_loops(read_script(text))
    ...     for text in (
    ...         "while true; do date; sleep 1; done",
    ...         "while true; do cat /a; sleep 1; done",
    ...     )
    ... ]
    [(range(0, 5),), ()]
    """
    backward_jumps = (
        (index, instruction.to)
        for index, instruction in enumerate(code)
        if isinstance(instruction, Jump) and instruction.when == "always" and instruction.to < index
    )
    return tuple(
        range(begin, end + 1)
        for end, begin in backward_jumps
        if _is_skippable(code[begin:end], begin, end)
    )


def _is_skippable(body: Sequence[Instruction], begin: int, end: int) -> bool:
    """Return whether a loop is a `while true` that sleeps, is harmless, and is never left.

    `body` holds the condition, the jump out of the loop, and then the loop's commands.
    """
    if len(body) <= 2:
        return False
    condition, exit_jump = body[:2]
    if not (
        isinstance(condition, Do)
        and isinstance(exit_jump, Jump)
        and exit_jump.when == "failure"
        and condition.commands[0].words in ENDLESS
    ):
        return False
    pauses = any(
        isinstance(instruction, Do) and instruction.commands[0].words[:1] == ("sleep",)
        for instruction in body
    )
    return pauses and all(
        _is_harmless(instruction)
        if isinstance(instruction, Do)
        else _jumps_within(instruction, begin, end)
        for instruction in body[2:]
    )


def _jumps_within(instruction: Instruction, begin: int, end: int) -> bool:
    return isinstance(instruction, Jump) and begin <= instruction.to <= end


def _is_harmless(pipeline: Do) -> bool:
    words = [
        word
        for command in pipeline.commands
        for word in (*command.words, *(path for _, path in command.files))
    ]
    has_harmless_programs = all(
        command.words and (command.words[0] in HARMLESS or ASSIGNS.match(command.words[0]))
        for command in pipeline.commands
    )
    reads = any(operator == "<" for command in pipeline.commands for operator, _ in command.files)
    return (
        has_harmless_programs
        and not reads
        and not pipeline.is_behind
        and not any(RISKY_EXPANSION.search(word) for word in words)
    )
