"""The differences between the shells of images. `sh` is ash in BusyBox and Alpine, and dash in
Debian and Ubuntu. Neither has all the syntax of bash, and each words its errors in its own way.

In a cluster that is not served, and in an unknown image, `sh` accepts the syntax of all three.

Source: sessions with BusyBox 1.37 and with dash and bash of Debian 13.
Left out: line numbers in the errors of scripts with several lines.
"""

import re
from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.systems import system_of
from k8sedu.kube.images.shell.script_tokens import ScriptError

SH = {"alpine": "ash", "busybox": "ash", "debian": "dash"}
NOT_IN_DASH = {"[[", "let", "source", "time"}
NO_FILE = "No such file or directory"
FAILURES: Mapping[str, tuple[tuple[str, int], ...]] = {
    "program": (("{}: not found", 127), ("{}: not found", 127), ("{}: command not found", 127)),
    "path": (("{}: not found", 127), ("{}: not found", 127), ("{}: " + NO_FILE, 127)),
    "mode": (("{}: Permission denied", 126),) * 3,
    "folder": (*[("{}: Permission denied", 126)] * 2, ("{}: Is a directory", 126)),
    "script": (("can't open '{}': {}", 2), ("cannot open {}: {}", 2), ("{}: {}", 127)),
    "source": ((".: line 0: can't open '{}': {}", 2), (".: cannot open {}: {}", 2), ("{}: {}", 1)),
    "input": (("can't open {}: {}", 1), ("cannot open {}: {}", 2), ("{}: {}", 1)),
    "output": (("can't create {}: {}", 1), ("cannot create {}: {}", 2), ("{}: {}", 1)),
    "cd": (("cd: line 0: can't cd to {}: {}", 2), ("cd: can't cd to {}", 2), ("cd: {}: {}", 1)),
    "exit": (
        ("exit: line 0: Illegal number: {}", 2),
        ("exit: Illegal number: {}", 2),
        ("exit: {}: numeric argument required", 2),
    ),
    "name": (
        ("export: line 0: {}: bad variable name", 2),
        ("export: {}: bad variable name", 2),
        ("export: `{}': not a valid identifier", 1),
    ),
    "unset": (*[("{}: parameter not set", 2)] * 2, ("{}: unbound variable", 127)),
    "required": (("{}: {}", 2), ("{}: {}", 2), ("{}: {}", 127)),
    "substitution": (
        ("syntax error: bad substitution", 2),
        ("Bad substitution", 2),
        ("{}: bad substitution", 1),
    ),
    "zero": (
        ("divide by zero", 2),
        ('arithmetic expression: division by zero: "{}"', 2),
        ('{}: division by 0 (error token is "0")', 1),
    ),
    "bracket": (("missing ]", 2), ("[: missing ]", 2), ("[: missing `]'", 2)),
    "number": (
        ("{}: bad number", 2),
        ("[: Illegal number: {}", 2),
        ("[: {}: integer expression expected", 2),
    ),
    "operand": (("{1}: unknown operand", 2), ("[: {}: unexpected operator", 2), ("[: {2}", 2)),
}
"""The kind of a failure → its message and exit code in ash, dash and bash."""
NO_FILE_IN: Mapping[str, tuple[str, str, str]] = {
    "input": ("no such file", "No such file", NO_FILE),
    "output": ("nonexistent directory", "Directory nonexistent", NO_FILE),
    **dict.fromkeys(("script", "source"), (NO_FILE, "No such file", NO_FILE)),
}


class FailureError(ScriptError):
    """Raised for one of the `FAILURES`. The arguments are its kind and the words of its message."""


class Dialect(NamedTuple):
    r"""One kind of shell.

    >>> Dialect("dash", "/bin/sh", 1).failure("program", "source").error
    '/bin/sh: 1: source: not found\n'
    """

    name: str = ""
    program: str = "sh"
    """The word with which the errors begin."""
    line: int | None = None
    """The line number in errors, if it is known."""

    def error(self, message: str, code: int = 2) -> Output:
        """Return an error of the shell itself."""
        line_prefixes = {
            "dash": f"{self.line}: ",
            "bash": f"line {self.line}: " if self.line else "",
        }
        line = "" if self.line is None else line_prefixes.get(self.name, "")
        return Output(error=f"{self.program}: {line}{message}\n", code=code)

    def failure(self, kind: str, *words: str) -> Output:
        """Return one of the `FAILURES`."""
        column = {"dash": 1, "bash": 2}.get(self.name, 0)
        template, code = FAILURES[kind][column]
        message = (template if self.name else template.replace("line 0: ", "")).format(*words)
        if kind in NO_FILE_IN:
            message = message.replace(NO_FILE, NO_FILE_IN[kind][column])
        return self.error(message.removeprefix(": "), code)

    def fatal(self, error: Exception) -> Output:
        """Return the message and exit code of an error that ends the shell."""
        if isinstance(error, FailureError):
            return self.failure(*error.args)
        message = str(error)
        if self.name == "dash":
            message = re.sub(r'unexpected (".*?"|end of file|\w+)', r"\1 unexpected", message)
            for word in ("syntax error", "bad for", "unterminated"):
                message = message.replace(word, word.capitalize())
        elif self.name == "bash":
            message = message.partition(" (expecting")[0]
            message = re.sub(r': unexpected "(.*)"', r" near unexpected token `\1'", message)
        return self.error(message)


def dialect_of(program: str, inside: Inside) -> Dialect:
    """Return the shell that a program such as `/bin/sh` is in a container."""
    if not inside.is_served:
        return Dialect()
    name = program.rpartition("/")[2]
    name = SH.get(system_of(inside.site.container.image), "") if name == "sh" else name
    return Dialect("" if name == "zsh" else name, program, 0)
