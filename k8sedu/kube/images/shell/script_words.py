"""The steps of a script that run no program: assignments, the words of a command, and jumps.

Source: POSIX, "Shell Command Language", 2.9.1 and 2.9.4.
"""

import re
from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase
from hashlib import sha256
from shlex import join

from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.shell.builtin_commands import BUILTINS
from k8sedu.kube.images.shell.call_stack import Frame
from k8sedu.kube.images.shell.expansion import Scope, expand, pattern_of, text_of
from k8sedu.kube.images.shell.script import (
    Choose,
    Command,
    Define,
    Each,
    EndLoop,
    Fail,
    Instruction,
    Jump,
    Match,
    Take,
)
from k8sedu.kube.images.shell.script_clock import ScriptClock
from k8sedu.kube.images.shell.script_tokens import SMALL_SHELLS, ScriptError, tokens

ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)(\+?)=(.*)", re.DOTALL)
"""`name=value` or `name+=value`. Its groups are the name, the plus sign and the value."""
MAX_VARIABLE_LENGTH = 100_000
"""The maximum length of a variable's value."""
MAX_COMMAND_WORDS = 200_000
"""The maximum number of words in a command."""
UNKNOWN_VARIABLES = re.compile(r"LINENO|PPID|EPOCH\w+")
UNKNOWN_IN_BASH = re.compile(r"BASH\w*|E?UID|FUNCNAME|OSTYPE|PIPESTATUS|SECONDS|SHELL")
ARRAYS = "this simulation keeps an array as one string, so its items cannot contain spaces"


def execute_control_flow(
    frame: Frame, instruction: Instruction, scope: Callable[[], Scope]
) -> None:
    """Execute an instruction that is not a command.

    `frame.place` is already the index of the next instruction. The variable `?` is the exit code.
    """
    match instruction:
        case Jump() | EndLoop():
            _execute_jump(frame, instruction)
        case Each(words):
            # A `for` loop stores its words under the index of its `Take`, which comes next.
            frame.lists[frame.place] = [item for word in words for item in expand(word, scope())]
            frame.variables["?"] = "0"
        case Take(name, _) if frame.lists[frame.place - 1]:
            frame.variables[name] = frame.lists[frame.place - 1].pop(0)
        case Take(_, target):
            frame.place = target
        case Choose(word):
            frame.chosen = text_of(word, scope())
        case Match(patterns, target):
            if not any(
                fnmatchcase(frame.chosen, pattern_of(pattern, scope())) for pattern in patterns
            ):
                frame.place = target
        case Define(name, code):
            frame.functions[name] = code
            frame.variables["?"] = "0"
        case Fail(message):
            raise ScriptError(message)


def _execute_jump(frame: Frame, jump: Jump | EndLoop) -> None:
    """Jump, or end a `while` loop.

    Such a loop exits with the code of its last round, which the failing condition overwrites. So
    each round saves its code under the index after the loop, where `EndLoop` restores it.
    """
    exit_code = frame.variables.get("?", "0")
    if isinstance(jump, EndLoop):
        frame.variables["?"] = frame.round_codes.pop(frame.place - 1, "0")
    elif jump.when == "always":
        # The end of a round jumps back from the end of the loop, and `break` jumps forward to it.
        index_after_loop = max(frame.place, jump.to)
        frame.round_codes[index_after_loop] = exit_code
        frame.place = jump.to
    elif (jump.when == "success") is (exit_code == "0"):
        frame.place = jump.to


def assignments(
    words: Sequence[str], frame: Frame, scope: Scope
) -> tuple[dict[str, str], list[str]]:
    """Return the variables that precede a command, and its other words. Without a command, the
    variables are stored in the shell.
    """
    matches = []
    for word in words:
        match = ASSIGNMENT.fullmatch(word)
        if match is None or (match[2] == "+" and scope.dialect in SMALL_SHELLS):
            break
        matches.append(match)
    prefix_variables: dict[str, str] = {}
    command_words = list(words[len(matches) :])
    target = prefix_variables if command_words else frame.variables
    for assignment in matches:
        name = assignment[1]
        target[name] = _evaluate_assignment(assignment, scope)
        if not command_words and "allexport" in frame.options:
            frame.exported.add(name)
    return prefix_variables, command_words


def words_of(raw: list[str], scope: Scope) -> list[str]:
    """Expand the words of a command. The values after `export` and `local` are not split, and
    neither are the words in `[[ … ]]`.
    """
    if raw[:1] == ["[["]:
        # The right side of a comparison is a pattern, as in `[[ $a == web-* ]]`.
        return [
            (pattern_of if previous in {"=", "==", "!="} else text_of)(word, scope)
            for previous, word in zip(["", *raw], raw, strict=False)
        ]
    declares = raw[:1] in (["export"], ["local"])
    words: list[str] = []
    for word in raw:
        match = ASSIGNMENT.fullmatch(word) if declares else None
        words += (
            [f"{match[1]}={_evaluate_assignment(match, scope)}"] if match else expand(word, scope)
        )
    if len(words) > MAX_COMMAND_WORDS:
        raise ScriptError(f"{words[0]}: Argument list too long")
    return words


def _evaluate_assignment(assignment: re.Match[str], scope: Scope) -> str:
    """Return the value to store in a variable. A list `(a b)` becomes a string with spaces."""
    name, appends, word = assignment.groups()
    old = scope.variables.get(name, "") if appends else ""
    if not word.startswith("("):
        return (old + text_of(word, scope))[:MAX_VARIABLE_LENGTH]
    scope.tell(ARRAYS)
    items = [item for part in tokens(word[1:-1]) if part.strip() for item in expand(part, scope)]
    return " ".join([*old.split(), *items])[:MAX_VARIABLE_LENGTH]


def special_value(frame: Frame, clock: ScriptClock, inside: Inside, name: str) -> str | None:
    """Return a variable that the shell of a served cluster provides itself."""
    if inside.tell is None:
        return None
    if name == "RANDOM" and frame.dialect.name != "dash":
        clock.count_step()  # so that two numbers in one command differ
        seed = (
            inside.site.pod.name,
            inside.site.container_id,
            inside.now_ms,
            clock.outermost.steps,
        )
        return str(int(sha256(repr(seed).encode()).hexdigest(), 16) % 2**15)
    if UNKNOWN_VARIABLES.fullmatch(name) or (
        frame.dialect.name == "bash" and UNKNOWN_IN_BASH.fullmatch(name)
    ):
        inside.tell(f"this simulation does not set the shell variable {name}")
        return ""
    if "nounset" in frame.options and inside.guesses is not None:
        inside.tell('this simulation ignores "set -u", because the image may set more variables')
    return None


def literal(words: list[str]) -> Command:
    """Return a command whose words are not expanded again."""
    return Command(tuple(join([word]) for word in words))


def needs_subshell(program: str, inside: Inside) -> bool:
    """Return whether a command in a pipe could change this shell, or start another one."""
    return program.rpartition("/")[2] in BUILTINS or is_path(program, inside)


def is_path(program: str, inside: Inside) -> bool:
    """Return whether a command names a file or folder that exists."""
    return "/" in program and (inside.content(program) is not None or inside.has_folder(program))
