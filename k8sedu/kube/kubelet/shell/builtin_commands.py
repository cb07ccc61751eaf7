"""Commands that the shell itself executes because they change its state, such as `cd`, `export`,
`exit`, `trap` and `wait`, and nested shells.

Source: POSIX, "Shell Command Language", 2.14.
Left out: `getopts`; `read` does not wait for a keyboard.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from itertools import zip_longest
from typing import Protocol, TypeAlias

from k8sedu.kube.api.times import TimeError
from k8sedu.kube.kubelet.shell.call_stack import CallStack, Frame, Input
from k8sedu.kube.kubelet.shell.expansion import Scope, arguments_of, calculate
from k8sedu.kube.kubelet.shell.script import read_script
from k8sedu.kube.kubelet.shell.script_clock import ScriptClock
from k8sedu.kube.kubelet.shell.shell import Inside, Output
from k8sedu.kube.kubelet.shell.signals import Signals
from k8sedu.kube.kubelet.shell.text_tools import pattern
from k8sedu.kube.kubelet.shell.tools import TOOLS, list_variables, sleeps_ms


class Interpreter(Protocol):
    """The parts of a script that its built-in commands can change."""

    stack: CallStack
    clock: ScriptClock
    signals: Signals
    input: Input
    """The standard input of the current command."""

    @property
    def jobs(self) -> Sequence[object]:
        """The scripts that run in the background."""
        ...

    @property
    def frame(self) -> Frame:
        """The innermost shell."""
        ...

    def exit(self, code: int) -> None:
        """End the innermost shell."""

    def leave(self, code: int) -> None:
        """End the innermost frame."""

    def run(self, words: list[str], inside: Inside) -> Output:
        """Run a command."""
        ...

    def scope(self, inside: Inside) -> Scope:
        """Return the variables and files that words can refer to at this point."""
        ...


Builtin: TypeAlias = Callable[[Interpreter, Inside, list[str]], Output]
SHELLS = ("sh", "bash", "ash", "dash", "zsh")
TIMED_OUT = 143
"""The exit code of `timeout` if it had to stop the command."""


def _shell(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run a nested shell with a script from its arguments (`-c`), from a file, or from its
    input.
    """
    letters, name, left = "", words[0], words[1:]
    while left and left[0][:1] in {"-", "+"}:
        letters += left.pop(0)[1:]
        left = left[1:] if letters.endswith("o") else left
    text: str | None = inside.given
    if left:
        text = left[0] if "c" in letters else inside.read(left[0])
    if text is None:
        return Output(error=f"sh: can't open '{left[0]}': No such file or directory\n", code=2)
    rest = left[1:] if "c" in letters else left
    pid = inside.pid if len(script.stack.frames) == 1 else inside.unused_pid
    variables = {**inside.environment, "0": rest[0] if rest else name, "$": str(pid)}
    frame = Frame(read_script(text), variables, set(inside.environment), "e" in letters)
    frame.input = script.input if left else Input()
    frame.set_arguments(rest[1:])
    script.stack.enter(frame)
    return Output()


def _eval(script: Interpreter, _: Inside, words: list[str]) -> Output:
    script.stack.insert(" ".join(words))
    return Output()


def _source(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    text = inside.read(words[0]) if words else None
    if text is None:
        return Output(
            error=f"sh: .: can't open '{' '.join(words[:1])}': No such file or directory\n", code=2
        )
    return _eval(script, inside, [text])


def _cd(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    path = words[0] if words else inside.environment.get("HOME", "/")
    if not inside.has_folder(path):
        return Output(error=f"sh: cd: can't cd to {path}: No such file or directory\n", code=2)
    script.frame.variables["PWD"] = inside.path(path).rstrip("/") or "/"
    return Output()


def _export(script: Interpreter, _: Inside, words: list[str]) -> Output:
    for word in words:
        name, sign, value = word.partition("=")
        script.frame.exported.add(name)
        if sign and name.isidentifier():
            script.frame.variables[name] = value
    return Output()


def _local(script: Interpreter, _: Inside, words: list[str]) -> Output:
    function = script.stack.function
    if function is None:
        return Output(error="sh: local: not in a function\n", code=2)
    for name, sign, value in (word.partition("=") for word in words):
        if name.isidentifier():
            function.hide([name])
            function.variables |= {name: value} if sign else {}
    return Output()


def _shift(script: Interpreter, _: Inside, words: list[str]) -> Output:
    arguments, count = arguments_of(script.frame.variables), _number(words, "1")
    if count is None or count > len(arguments):
        return Output(code=1)
    script.frame.set_arguments(arguments[count:])
    return Output()


def _read(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Split a line of the input into variables; the last one gets the rest of the line. Fail at the
    end of the input.
    """
    names = [
        word
        for before, word in zip(["", *words], words, strict=False)
        if word.isidentifier() and not re.fullmatch(r"-\w*[dnptu]", before)
    ]
    line, variables = script.input.line(), script.frame.variables
    text = line.removesuffix("\n")
    if not any(re.match(r"-\w*r", word) for word in words):
        text = re.sub(r"\\(.?)", r"\1", text)
    separators = inside.environment.get("IFS", variables.get("IFS", " \t\n"))
    fields = _fields(text, separators, len(names)) if names else [text]
    variables |= dict(zip_longest(names or ["REPLY"], fields, fillvalue=""))
    return Output(code=int(not line.endswith("\n")))


def _fields(text: str, separators: str, count: int) -> list[str]:
    """Split a line into at most `count` fields.

    >>> _fields(" a  b c ", " ", 2), _fields("a,,b", ",", 3), _fields(" a", "", 2)
    (['a', 'b c'], ['a', '', 'b'], [' a'])
    """
    blanks = "".join(filter(str.isspace, separators))
    text = text.strip(blanks)
    if count == 1 or not separators:
        return [text]
    around = f"[{blanks}]*" if blanks else ""
    return re.split(f"{around}[{re.escape(separators)}]{around}", text, maxsplit=count - 1)


def _unset(script: Interpreter, _: Inside, words: list[str]) -> Output:
    known = script.frame.functions if "-f" in words else script.frame.variables
    for word in filter(str.isidentifier, words):
        known.pop(word, None)
    return Output()


def _set(script: Interpreter, _: Inside, words: list[str]) -> Output:
    for place, word in enumerate(words):
        if word == "--":
            script.frame.set_arguments(words[place + 1 :])
            break
        if "e" in word and word[:1] in {"-", "+"}:
            script.frame.stops_at_failure = word[0] == "-"
    return Output()


def _exit(script: Interpreter, _: Inside, words: list[str]) -> Output:
    script.exit(_exit_code(script, words))
    return Output()


def _return(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    function, code = script.stack.function, _exit_code(script, words)
    if function is None:
        return _exit(script, inside, words)
    while script.frame is not function:
        script.stack.pop()
    script.leave(code)
    return Output()


def _exit_code(script: Interpreter, words: list[str]) -> int:
    code = _number(words, script.frame.variables.get("?", "0"))
    return 2 if code is None else code % 256


def _number(words: list[str], default: str) -> int | None:
    """Return the first argument as a number, or None if it is not a number."""
    text = words[0] if words else default
    return int(text) if text.isdecimal() and len(text) < 10 else None


def _exec(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Replace the shell with the command, so that the rest of the script does not run."""
    if not words:
        return Output()
    for frame in reversed(script.stack.frames):
        frame.place = len(frame.code)
        if not frame.is_part:
            break
    return script.run(words, inside)


def _wait(script: Interpreter, _: Inside, __: list[str]) -> Output:
    clock, script.signals.is_waiting = script.clock, True
    if clock.background_ms is None or script.jobs:
        return Output(takes_ms=None)
    return Output(takes_ms=max(0, clock.background_ms - clock.now_ms))


def _let(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    return (
        Output(code=int(not [calculate(word, script.scope(inside)) for word in words][-1]))
        if words
        else Output(code=1)
    )


def _condition(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Evaluate `[[ … ]]`, and store the matches of a pattern in `BASH_REMATCH`."""
    if "=~" in words[1:-1]:
        place = words.index("=~", 1)
        match = pattern(words[place + 1]).search(words[place - 1])
        script.frame.variables["BASH_REMATCH"] = (
            " ".join([match[0], *match.groups("")]) if match is not None else ""
        )
    return TOOLS["test"](inside, words)


def _trap(script: Interpreter, _: Inside, words: list[str]) -> Output:
    script.signals.traps |= {word.removeprefix("SIG"): words[0] for word in words[1:]}
    return Output()


def _timeout(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    left = list(words)
    while left and left[0].startswith("-"):  # no option changes how long the command may run
        has_value = left.pop(0) in {"-k", "-s", "--kill-after", "--signal"}
        left = left[has_value:]
    try:
        most_ms = sleeps_ms(left[0]) if left else None
    except TimeError:
        most_ms = None
    if most_ms is None or len(left) < 2:
        return Output(error="timeout: expected a time and a command\n", code=1)
    result = script.run(left[1:], inside)
    is_late = result.takes_ms is None or result.takes_ms > most_ms
    return result._replace(takes_ms=most_ms, code=TIMED_OUT, follows="") if is_late else result


def _env(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run a command with additional environment variables. Without a command, list all
    variables.
    """
    given, left = dict(inside.environment), [word for word in words if word != "-i"]
    while left and "=" in left[0]:
        name, _, value = left.pop(0).partition("=")
        given[name] = value
    there = inside._replace(environment=given)
    return script.run(left, there) if left else list_variables(there)


def _plainly(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run the command that follows `time`, `nohup` or `command`, and ignore that word."""
    return script.run(words, inside) if words else Output()


BUILTINS: Mapping[str, Builtin] = {
    **dict.fromkeys(SHELLS, _shell),
    **dict.fromkeys(("command", "nohup", "time"), _plainly),
    ".": _source,
    "[[": _condition,
    "cd": _cd,
    "env": _env,
    "eval": _eval,
    "exec": _exec,
    "exit": _exit,
    "export": _export,
    "let": _let,
    "local": _local,
    "read": _read,
    "return": _return,
    "set": _set,
    "shift": _shift,
    "source": _source,
    "timeout": _timeout,
    "trap": _trap,
    "unset": _unset,
    "wait": _wait,
}
"""Name → the function that runs it."""
