"""Commands that the shell itself executes because they change its state, such as `cd`, `export`,
`exit`, `trap` and `wait`, and nested shells.

A *frame* is one level of a script's call stack. It is either a shell of its own, or (`is_part`) a
function, group or `eval` within the enclosing shell. Its `variables` include the special ones, such
as `?` for the last exit code. A *dialect* is ash, dash or bash, or has no name if the shell is not
known. An output with `takes_ms=None` means that the command does not end by itself.

Source: POSIX, "Shell Command Language", 2.14.
Left out: `getopts`; `read` does not wait for a keyboard.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from itertools import zip_longest
from typing import Protocol

from k8sedu.kube.api.times import TimeError
from k8sedu.kube.images.file_modes import RUN
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.call_stack import CallStack, Frame, Input
from k8sedu.kube.images.shell.expansion import Scope, arguments_of, calculate
from k8sedu.kube.images.shell.script import read_script
from k8sedu.kube.images.shell.script_clock import ScriptClock
from k8sedu.kube.images.shell.script_dialects import NO_FILE, NOT_IN_DASH, FailureError, dialect_of
from k8sedu.kube.images.shell.script_tokens import SMALL_SHELLS
from k8sedu.kube.images.shell.signals import Signals
from k8sedu.kube.images.shell.text_times import sleeps_ms
from k8sedu.kube.images.shell.text_tools import expand_escapes, pattern
from k8sedu.kube.images.shell.tools import TOOLS, condition, list_variables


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


type Builtin = Callable[[Interpreter, Inside, list[str]], Output]
SHELLS = ("sh", "bash", "ash", "dash", "zsh")
TIMED_OUT = 143
"""The exit code of BusyBox's `timeout` if it had to stop the command: 128 + SIGTERM."""
GNU_TIMED_OUT = 124
_COMMAND_NOT_FOUND = 127
OPTIONS = {"a": "allexport", "e": "errexit", "u": "nounset"}
"""The letter of a shell option → its name in `set -o`."""
SIGNALS = {"0": "EXIT", "1": "HUP", "2": "INT", "3": "QUIT", "15": "TERM"}


def run_builtin(script: Interpreter, inside: Inside, words: list[str]) -> Output | None:
    """Run a command if the shell handles it itself. Return None for any other."""
    name = words[0].rpartition("/")[2]
    frame = script.frame
    if name in NOT_IN_DASH and frame.dialect.name == "dash":
        return frame.dialect.failure("program", name)
    # `kill %1` and `kill $!` name a background job.
    if name == "kill" and words[-1] in {"%1", frame.variables.get("!")}:
        return Output(notices=("this simulation does not stop commands in the background (&)",))
    # `echo` is the shell's own version, but `/bin/echo` is the program.
    builtin = OWN_VERSIONS.get(words[0]) or BUILTINS.get(name)
    if builtin is None:
        return None
    # A shell gets its own name, too, because the name selects its dialect.
    return builtin(script, inside, words if name in SHELLS else words[1:])


def _run_nested_shell(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run a nested shell with a script from its arguments (`-c`), from a file, or from its
    input.
    """
    dialect = dialect_of(words[0], inside)
    options, operands = _parse_shell_options(words[1:])
    is_inline = options.pop("c", False)
    if " " in options:  # the option and the script are one argument
        return dialect.error("illegal option - ")
    if is_inline and not operands:
        return dialect.error("-c requires an argument")
    text: str | None = inside.given
    if operands:
        text = operands[0] if is_inline else inside.read(operands[0])
    if text is None:
        return dialect.failure("script", operands[0], inside.why(operands[0]))
    # `$0` is the word after an inline script, the name of a script file, or else the shell's name.
    positional = operands[1:] if is_inline else operands
    name, *arguments = positional or words[:1]
    # The first frame only launches the command, so a shell that it starts is that same process.
    pid = inside.pid if len(script.stack.frames) == 1 else inside.unused_pid
    variables = {**inside.environment, "0": name, "$": str(pid), "?": "0", "PWD": inside.folder}
    frame = Frame(
        read_script(text, dialect.name), variables, _list_exported_names(inside, dialect.name)
    )
    if dialect.name:
        # Lines are not tracked, so errors have a line number only in a script of one line.
        frame.dialect = dialect._replace(program=name, line=None if "\n" in text.strip() else 1)
    # Without operands, the standard input was the script, and is used up.
    frame.input = script.input if operands else Input()
    frame.set_arguments(arguments)
    script.stack.enter(frame)
    return _apply_options(frame, options, words[0])


def _list_exported_names(inside: Inside, shell: str) -> set[str]:
    """Return the variables that a shell passes on. dash drops names such as `db.url`."""
    return {name for name in inside.environment if shell != "dash" or name.isidentifier()}


def run_file(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run a file with the interpreter that its first line names."""
    first_line = (inside.read(words[0]) or "").partition("\n")[0]
    interpreter = first_line[2:].split() if first_line.startswith("#!") and inside.is_served else []
    output = script.run([*(interpreter or [script.frame.dialect.name or "sh"]), *words], inside)
    # If the interpreter is missing, the error names the script.
    if output.code == _COMMAND_NOT_FOUND:
        return script.frame.dialect.failure("path", words[0])
    return output


def _parse_shell_options(words: list[str]) -> tuple[dict[str, bool], list[str]]:
    """Return the options of `sh` or `set` with their new states, and the words after them.

    >>> _parse_shell_options(["-eo", "pipefail", "+x", "a"])
    ({'errexit': True, 'pipefail': True, 'x': False}, ['a'])
    """
    options = {}
    remaining = list(words)
    while remaining and remaining[0][:1] in {"-", "+"} and (word := remaining.pop(0)) != "--":
        # A long option stays in one piece: `--login` becomes "-login".
        letters = [word[1:]] if word.startswith("--") else list(word[1:])
        for letter in letters:
            name = remaining.pop(0) if letter == "o" and remaining else OPTIONS.get(letter, letter)
            options[name] = word[0] == "-"
    return options, remaining


def _apply_options(frame: Frame, options: dict[str, bool], program: str) -> Output:
    """Turn the options of a shell on or off, with a notice about those that have no effect."""
    frame.stops_at_failure = options.get("errexit", frame.stops_at_failure)
    turned_on = [name for name, is_on in options.items() if is_on]
    frame.options -= set(options)
    frame.options |= set(turned_on)
    supported = {*OPTIONS.values(), "pipefail", "i", "l", "-login"}
    return _report_ignored([f"-{name}" for name in turned_on if name not in supported], program)


def _report_ignored(words: list[str], program: str) -> Output:
    if not words:
        return Output()
    return Output(notices=(f'this simulation ignores {", ".join(words)} in "{program}"',))


def _fail_special_builtin(script: Interpreter, kind: str, *words: str) -> Output:
    """Fail in a special built-in command, which ends ash and dash."""
    if script.frame.dialect.name in SMALL_SHELLS:
        raise FailureError(kind, *words)
    return script.frame.dialect.failure(kind, *words)


def _run_eval(script: Interpreter, _: Inside, words: list[str]) -> Output:
    script.stack.insert(" ".join(words))
    return Output()


def _run_source(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    text = inside.read(words[0]) if words else None
    if text is None:
        return _fail_special_builtin(script, "source", "".join(words[:1]), NO_FILE)
    return _run_eval(script, inside, [text])


def _run_cd(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    variables = script.frame.variables
    path = words[0] if words else inside.environment.get("HOME", "/")
    path = variables.get("OLDPWD", inside.folder) if path == "-" else path
    if not inside.has_folder(path):
        reason = NO_FILE if inside.read(path) is None else "Not a directory"
        return script.frame.dialect.failure("cd", path, reason)
    if not inside.may(path, RUN):
        return script.frame.dialect.failure("cd", path, "Permission denied")
    variables |= {"OLDPWD": inside.folder, "PWD": inside.path(path).rstrip("/") or "/"}
    return Output(f"{path}\n" if words == ["-"] else "")


def _run_export(script: Interpreter, _: Inside, words: list[str]) -> Output:
    if not words or words[0].startswith("-"):
        return Output(notices=('this simulation supports "export" only with names; try "env"',))
    for word in words:
        name, equals, value = word.partition("=")
        if not name.isidentifier():
            return _fail_special_builtin(script, "name", name)
        script.frame.exported.add(name)
        if equals:
            script.frame.variables[name] = value
    return Output()


def _run_declare(script: Interpreter, _: Inside, words: list[str]) -> Output:
    for name, equals, value in (word.partition("=") for word in words):
        if equals and name.isidentifier():
            script.frame.variables[name] = value
    return Output(notices=('this simulation treats "readonly" and "declare" as plain assignments',))


def _run_local(script: Interpreter, _: Inside, words: list[str]) -> Output:
    function = script.stack.function
    if function is None:
        return Output(error="sh: local: not in a function\n", code=2)
    for name, equals, value in (word.partition("=") for word in words):
        if name.isidentifier():
            function.hide([name])
            if equals:
                function.variables[name] = value
    return Output()


def _run_shift(script: Interpreter, _: Inside, words: list[str]) -> Output:
    arguments = arguments_of(script.frame.variables)
    count = _parse_count(words, "1")
    if count is None or count > len(arguments):
        return Output(code=1)
    script.frame.set_arguments(arguments[count:])
    return Output()


def _run_read(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Split a line of the input into variables; the last one gets the rest of the line. Fail at the
    end of the input.
    """
    # The word after -d, -n, -p, -t or -u is the value of that option, not a variable.
    names = [
        word
        for previous, word in zip(["", *words], words, strict=False)
        if word.isidentifier() and not re.fullmatch(r"-\w*[dnptu]", previous)
    ]
    line = script.input.line()
    variables = script.frame.variables
    text = line.removesuffix("\n")
    # Without -r, a backslash only escapes the next character.
    if not any(re.match(r"-\w*r", word) for word in words):
        text = re.sub(r"\\(.?)", r"\1", text)
    separators = inside.environment.get("IFS", variables.get("IFS", " \t\n"))
    fields = _split_fields(text, separators, len(names)) if names else [text]
    variables |= dict(zip_longest(names or ["REPLY"], fields, fillvalue=""))
    ignored = [word for word in words if re.fullmatch(r"-\w*[adnNu].*", word)]
    return _report_ignored(ignored, "read")._replace(code=int(not line.endswith("\n")))


def _split_fields(text: str, separators: str, count: int) -> list[str]:
    """Split a line into at most `count` fields.

    >>> _split_fields(" a  b c ", " ", 2), _split_fields("a,,b", ",", 3), _split_fields(" a", "", 2)
    (['a', 'b c'], ['a', '', 'b'], [' a'])
    """
    blanks = "".join(filter(str.isspace, separators))
    text = text.strip(blanks)
    if count == 1 or not separators:
        return [text]
    padding = f"[{blanks}]*" if blanks else ""
    return re.split(f"{padding}[{re.escape(separators)}]{padding}", text, maxsplit=count - 1)


def _run_unset(script: Interpreter, _: Inside, words: list[str]) -> Output:
    definitions = script.frame.functions if "-f" in words else script.frame.variables
    for word in filter(str.isidentifier, words):
        definitions.pop(word, None)
    return Output()


def _run_set(script: Interpreter, _: Inside, words: list[str]) -> Output:
    if not words:
        return Output(notices=('this simulation lists no variables in "set"; try "env"',))
    options, arguments = _parse_shell_options(words)
    if arguments or "--" in words:
        script.frame.set_arguments(arguments)
    return _apply_options(script.frame, options, "set")


def _run_exit(script: Interpreter, _: Inside, words: list[str]) -> Output:
    script.exit(_parse_exit_code(script, words))
    return Output()


def _run_return(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    function = script.stack.function
    code = _parse_exit_code(script, words)
    if function is None:
        return _run_exit(script, inside, words)
    while script.frame is not function:
        script.stack.pop()
    script.leave(code)
    return Output()


def _parse_exit_code(script: Interpreter, words: list[str]) -> int:
    text = words[0] if words else script.frame.variables.get("?", "0")
    if not re.fullmatch(r"-?\d{1,9}" if script.frame.dialect.name == "bash" else r"\d{1,9}", text):
        raise FailureError("exit", text)
    return int(text) % 256


def _parse_count(words: list[str], default: str) -> int | None:
    """Return the first argument as a number, or None if it is not a number."""
    text = words[0] if words else default
    return int(text) if text.isdecimal() and len(text) < 10 else None


def _run_exec(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Replace the shell with the command, so that the rest of the script does not run."""
    if not words:
        return Output()
    script.stack.shell.at_exit = ""
    script.signals.traps.clear()
    # Move each frame of this shell to the end of its code.
    for frame in reversed(script.stack.frames):
        frame.place = len(frame.code)
        if not frame.is_part:
            break
    return script.run(words, inside)


def _run_wait(script: Interpreter, _: Inside, words: list[str]) -> Output:
    """Wait for the background commands. The clock knows when simple commands end. Jobs, such as
    loops, have no known end, so they resume the script when the last one is done.
    """
    clock = script.clock
    script.signals.is_waiting = True
    if words and script.jobs:
        notice = 'this simulation waits for all background commands in "wait", and then succeeds'
        return Output(takes_ms=None, notices=(notice,))
    if clock.background_ms is None or script.jobs:
        return Output(takes_ms=None)
    return Output(takes_ms=max(0, clock.background_ms - clock.now_ms))


def _run_let(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    if not words:
        return Output(code=1)
    results = [calculate(word, script.scope(inside)) for word in words]
    return Output(code=0 if results[-1] else 1)


def _run_double_brackets(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Evaluate `[[ … ]]`, and store the matches of a pattern in `BASH_REMATCH`."""
    if "=~" in words[1:-1]:
        index = words.index("=~", 1)
        match = pattern(words[index + 1]).search(words[index - 1])
        script.frame.variables["BASH_REMATCH"] = (
            " ".join([match[0], *match.groups("")]) if match is not None else ""
        )
    return condition("[[", script.frame.dialect, inside, words)


def _run_echo(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Print words. dash always replaces escape sequences, and prints `-e` like any other word."""
    if script.frame.dialect.name != "dash":
        return TOOLS["echo"](inside, words)
    if words[:1] == ["-n"]:
        return Output(expand_escapes(" ".join(words[1:])))
    return Output(expand_escapes(" ".join(words)) + "\n")


def _run_printf(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Print words in a format. dash has no hexadecimal escape sequences."""
    if words and script.frame.dialect.name == "dash":
        # Double the backslash of `\x41`, so that it is printed as it is.
        words = [re.sub(r"(?<!\\)\\x", r"\\\\x", words[0]), *words[1:]]
    return TOOLS["printf"](inside, words)


def _run_trap(script: Interpreter, _: Inside, words: list[str]) -> Output:
    """Run `trap ACTION SIGNAL…`. The action `-` removes the trap."""
    for word in words[1:]:
        if script.frame.dialect.name == "dash" and word.startswith(("SIG", "ERR")):
            return Output(error=f"trap: {word}: bad trap\n", code=1)
        name = SIGNALS.get(word, word.upper().removeprefix("SIG"))
        if name == "EXIT":
            script.stack.shell.at_exit = "" if words[0] == "-" else words[0]
        elif words[0] == "-":
            script.signals.traps.pop(name, None)
        else:
            script.signals.traps[name] = words[0]
    return _report_ignored(
        [word for word in words[1:] if word in {"DEBUG", "ERR", "RETURN"}], "trap"
    )


def timeout_exit_code(inside: Inside) -> int:
    """Return the exit code of `timeout` in a container if it had to stop the command."""
    return GNU_TIMED_OUT if inside.is_gnu else TIMED_OUT


def _run_timeout(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run `timeout [OPTION…] DURATION COMMAND…`."""
    remaining = list(words)
    # Skip the options: none changes how long the command may run.
    while remaining and remaining[0].startswith("-"):
        has_value = remaining.pop(0) in {"-k", "-s", "--kill-after", "--signal"}
        if has_value:
            remaining = remaining[1:]
    try:
        limit_ms = sleeps_ms(remaining[0]) if remaining else None
    except TimeError:
        limit_ms = None
    if limit_ms is None or len(remaining) < 2:
        return Output(error="timeout: expected a time and a command\n", code=1)
    depth = len(script.stack.frames)
    result = script.run(remaining[1:], inside)
    if len(script.stack.frames) > depth:
        # The command is a nested shell, which has not run yet. `Script.go_on` enforces its limit.
        script.frame.ends_ms = inside.now_ms + limit_ms
    if result.takes_ms is None or result.takes_ms > limit_ms:
        return result._replace(takes_ms=limit_ms, code=timeout_exit_code(inside), follows="")
    return result


def _run_env(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run a command with additional environment variables. Without a command, list all
    variables.
    """
    environment = dict(inside.environment)
    remaining = list(words)
    while remaining[:1] in (["-i"], ["-u"]):
        if remaining.pop(0) == "-i":
            environment.clear()
        elif remaining:
            environment.pop(remaining.pop(0), None)
    while remaining and "=" in remaining[0]:
        name, _, value = remaining.pop(0).partition("=")
        environment[name] = value
    modified = inside._replace(environment=environment)
    return script.run(remaining, modified) if remaining else list_variables(modified)


def _run_wrapped_command(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run the command that follows `time`, `nohup` or `command`, and ignore that word."""
    return script.run(words, inside) if words else Output()


def _run_command_builtin(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Run a command, or with `-v` print where it is."""
    if words[:1] != ["-v"]:
        return _run_wrapped_command(script, inside, words)
    output = script.run(["which", *words[1:]], inside)
    if output.code and script.frame.dialect.name != "bash":
        return output._replace(code=_COMMAND_NOT_FOUND)
    return output


def _report_unsupported(*_: object) -> Output:
    return Output(notices=("this simulation ignores disown, hash, jobs, popd, pushd and shopt",))


def _run_time(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    output = _run_wrapped_command(script, inside, words)
    return output._replace(notices=(*output.notices, 'this simulation prints no times in "time"'))


BUILTINS: Mapping[str, Builtin] = {
    **dict.fromkeys(SHELLS, _run_nested_shell),
    **dict.fromkeys(("break", "continue"), lambda *_: Output()),  # outside of a loop
    **dict.fromkeys(("disown", "hash", "jobs", "popd", "pushd", "shopt"), _report_unsupported),
    ".": _run_source,
    "[[": _run_double_brackets,
    "cd": _run_cd,
    "command": _run_command_builtin,
    "declare": _run_declare,
    "env": _run_env,
    "eval": _run_eval,
    "exec": _run_exec,
    "exit": _run_exit,
    "export": _run_export,
    "let": _run_let,
    "local": _run_local,
    "nohup": _run_wrapped_command,
    "read": _run_read,
    "readonly": _run_declare,
    "return": _run_return,
    "set": _run_set,
    "shift": _run_shift,
    "source": _run_source,
    "time": _run_time,
    "timeout": _run_timeout,
    "trap": _run_trap,
    "unset": _run_unset,
    "wait": _run_wait,
}
"""Name → the function that runs it."""
OWN_VERSIONS: Mapping[str, Builtin] = {
    "[": lambda script, inside, words: condition("[", script.frame.dialect, inside, words),
    "echo": _run_echo,
    "printf": _run_printf,
    "test": lambda script, inside, words: condition("test", script.frame.dialect, inside, words),
}
"""The programs of which each shell has a version of its own."""
