"""Type exercises into a terminal, and compare what the real kubectl and helm print.

## A Pod that says something
$ kubectl run greeter --image=busybox -it -- sh      a command; lines with | continue it
> echo hello                                         typed into the running command
hello                                                a line of the output; … stands for any text
! error                                              a text that must not appear
"""

import os
import re
import select
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from recorded.clients import TOO_LONG_S, Shell

READS = re.compile(
    r"(for .*; do )?kubectl (get|describe|logs|exec|top|rollout history)\b(?!.* -i?t)"
)
"""Commands that only read, and are repeated until the cluster has reached the expected state."""
PATIENCE_S, PAUSE_S, LOOK_S = 30, 0.3, 0.1
PROMPT = re.compile(rb"[#$>] $")


class Command(NamedTuple):
    """A command with what is typed into it, and what its output contains."""

    text: str
    typed: tuple[str, ...] = ()
    expected: tuple[str, ...] = ()
    unwanted: tuple[str, ...] = ()


class Exercise(NamedTuple):
    """A task, and the commands that solve it."""

    title: str
    commands: tuple[Command, ...] = ()


def read_exercises(path: Path) -> Iterator[Exercise]:
    """Yield the exercises in a file."""
    for part in re.split(r"^## ", path.read_text(encoding="utf-8"), flags=re.MULTILINE)[1:]:
        title, _, rest = part.partition("\n")
        commands = re.split(r"^\$ ", rest, flags=re.MULTILINE)[1:]
        yield Exercise(title, tuple(_read_command(text) for text in commands))


def _read_command(text: str) -> Command:
    first, *lines = text.splitlines()
    known: dict[str, list[str]] = {"| ": [], "> ": [], "! ": [], "": []}
    for line in filter(None, lines):
        mark = line[:2] if line[:2] in known else ""
        known[mark].append(line[len(mark) :])
    typed, expected, unwanted = (tuple(known[mark]) for mark in ("> ", "", "! "))
    return Command("\n".join([first, *known["| "]]), typed, expected, unwanted)


def problems(command: Command, output: str) -> list[str]:
    """Return what the output lacks, and what it should not contain."""
    lines = [" ".join(line.split()) for line in output.splitlines()]
    missing = [
        f"missing: {line}"
        for line in command.expected
        if not any(re.fullmatch(re.escape(line).replace("…", ".*"), shown) for shown in lines)
    ]
    return missing + [f"unwanted: {text}" for text in command.unwanted if text in output]


def solve(exercise: Exercise, shell: Shell) -> list[str]:
    """Run the commands of an exercise. Return the differences, with the output."""
    found = []
    for command in exercise.commands:
        until_s = time.monotonic() + PATIENCE_S
        output = run(command, shell)
        while (different := problems(command, output)) and READS.match(command.text):
            if time.monotonic() > until_s:
                break
            time.sleep(PAUSE_S)
            output = run(command, shell)
        if different:
            found += [f"$ {command.text}", *different, output]
    return found


def run(command: Command, shell: Shell) -> str:
    """Run a command in a terminal, and return everything that appears there."""
    ours, theirs = os.openpty()
    with subprocess.Popen(
        ["bash", "-c", command.text],
        cwd=shell.work,
        env={**shell.environment, "TERM": "dumb"},
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
        start_new_session=True,
    ) as process:
        os.close(theirs)
        output, left, is_over = b"", list(command.typed), False
        until_s = time.monotonic() + TOO_LONG_S
        while time.monotonic() < until_s:
            if select.select([ours], [], [], LOOK_S)[0]:
                try:
                    output += os.read(ours, 65_536)
                except OSError:  # the terminal is closed
                    break
            elif left and PROMPT.search(output):
                os.write(ours, left.pop(0).encode() + b"\n")
            elif is_over:  # and nothing has arrived since then
                break
            else:
                is_over = process.poll() is not None
        process.kill()
    os.close(ours)
    text = output.decode(errors="replace").replace("\r\n", "\n")
    return re.sub(r"\x1b\[[\d;]*m", "", text)
