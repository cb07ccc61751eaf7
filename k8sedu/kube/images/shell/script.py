r"""A shell script as a list of instructions: commands, and jumps between them.

    until nslookup db; do sleep 2; done; echo ready

        0  nslookup db
        1  go to 4 after a success
        2  sleep 2
        3  go to 0
        4  echo ready

The state of a running script is a single number, the current instruction. So a script can pause
while time passes, even in the middle of a loop, and you can inspect its state.

Source: POSIX, "Shell Command Language", 2.9 and 2.10.
Left out: `select`.
"""

import re
from collections.abc import Iterator
from typing import Literal, NamedTuple

from k8sedu.kube.images.shell.script_tokens import (
    SIGN,
    SMALL_SHELLS,
    IncompleteError,
    ScriptError,
    UnknownFormError,
    tokens,
)

REDIRECTS_WITH_OPERAND = re.compile(r"&>>?|[012]?>>?|<{1,3}")
"""Operators that are followed by a file name, or by the text of an input."""
COMPOUND = frozenset(("while", "until", "for", "if", "case", "{", "("))
"""The words that begin a command with other commands in it."""

ENDS = {"", "do", "done", "then", "elif", "else", "fi", "}", ")", ";;", "esac"}
"""The tokens that end a block. The empty token is the end of the script."""
_UNPATCHED = -1
"""The target of a forward jump until `patch_jumps` sets it."""
type When = Literal["always", "success", "failure"]


class Command(NamedTuple):
    """One command as written, including quotation marks and variables."""

    words: tuple[str, ...]
    files: tuple[tuple[str, str], ...] = ()
    """Operators and files that redirect the command's output and input."""
    code: tuple[Instruction, ...] = ()
    """Instead of words: a loop or a group that is redirected, or is part of a pipe."""
    is_apart: bool = False
    """Whether `code` runs in a separate shell, whose variables are lost at its end: `( … )`."""


class Do(NamedTuple):
    """Commands in a pipe, each of which reads the output of the previous one."""

    commands: tuple[Command, ...]
    is_negated: bool = False
    is_tested: bool = False
    """Whether the script tests the exit code, so that `set -e` does not end the script."""
    is_behind: bool = False
    """Whether the pipe runs in the background (`&`)."""


class Jump(NamedTuple):
    """Continue at another instruction: always, or after a success or failure."""

    to: int
    when: When = "always"


class Each(NamedTuple):
    """Begin a loop over words."""

    words: tuple[str, ...]


class Take(NamedTuple):
    """Assign the next word of a loop to its variable, or leave the loop if no word is left."""

    name: str
    to: int


class Choose(NamedTuple):
    """Begin `case` with the word that its patterns are compared with."""

    word: str


class Match(NamedTuple):
    """Enter a branch of `case` if one of its patterns matches; otherwise go to the next branch."""

    patterns: tuple[str, ...]
    to: int


class Define(NamedTuple):
    """Define a function."""

    name: str
    code: tuple[Instruction, ...]


class EndLoop(NamedTuple):
    """Give a `while` loop the exit code of its last round."""


class Fail(NamedTuple):
    """End the shell, which has reached a line with a syntax error."""

    message: str


type Instruction = Do | Jump | Each | Take | Choose | Match | Define | EndLoop | Fail
TRUE = Do((Command((":",)),))
"""Does nothing but set the exit code to 0, as after an `if` in which no branch has run."""


def read_script(text: str, dialect: str = "") -> tuple[Instruction, ...]:
    """Parse a script. With a dialect such as "dash", only its syntax is valid, and the lines before
    a syntax error still run.

    >>> for instruction in read_script("until test -f /ready; do sleep 2; done"):
    ...     print(instruction.commands[0].words if isinstance(instruction, Do) else instruction)
    ('test', '-f', '/ready')
    Jump(to=4, when='success')
    ('sleep', '2')
    Jump(to=0, when='always')

    Raises:
        ScriptError: the script has a syntax error.
        UnknownFormError: the script uses a syntax that is not supported.
    """
    parser = _Parser(tokens(text, dialect), dialect)
    try:
        parser.parse_script()
    except ScriptError as error:
        if not dialect or isinstance(error, UnknownFormError):
            raise
        return (*parser.code[: parser.complete], Fail(str(error)))
    return tuple(parser.code)


class _Parser:
    """A recursive-descent parser that generates instructions in one pass. A forward jump is added
    without a target, and patched once the parser has reached that target.
    """

    def __init__(self, remaining: Iterator[str], dialect: str) -> None:
        self.remaining = remaining
        self.dialect = dialect
        self.token = ""
        """The next token, which has not been consumed yet; empty at the end of the script."""
        self.complete = 0
        """The number of instructions that belong to complete lines."""
        self.code: list[Instruction] = []
        self.loops: list[tuple[int, list[int]]] = []
        """For each enclosing loop, its first instruction and the jumps that leave it."""

    def take(self, wanted: str = "") -> str:
        """Return the next word. If `wanted` is given, the word must be this one."""
        if wanted and self.token != wanted:
            raise self._syntax_error(wanted)
        token = self.token
        self.token = next(self.remaining, "")
        return token

    def _accept_token(self, token: str) -> bool:
        """Consume the next word if it is `token`, and return whether it was."""
        if self.token != token:
            return False
        self.take()
        return True

    def _syntax_error(self, expected: str = "") -> ScriptError:
        actual = {"": "end of file", "\n": "newline"}.get(self.token, f'"{self.token}"')
        if self.dialect in SMALL_SHELLS and _is_redirection(self.token):
            actual = "redirection"
        expecting = f' (expecting "{expected}")' if expected else ""
        error_type = ScriptError if self.token else IncompleteError
        return error_type(f"syntax error: unexpected {actual}{expecting}")

    def parse_script(self) -> None:
        """Parse all lines."""
        self.take()
        while self.token:
            if self.token == "\n":
                self.complete = len(self.code)
                self.take()
            else:
                self._parse_chain()

    def add_jump(self, when: When = "always") -> int:
        """Add a jump whose target is set later."""
        self.code.append(Jump(_UNPATCHED, when))
        return len(self.code) - 1

    def patch_jumps(self, *jumps: int) -> None:
        """Set the target of these jumps to the current position."""
        for index in jumps:
            self.code[index] = self.code[index]._replace(to=len(self.code))  # type: ignore[call-arg]  # a jump, or the start of a loop

    def parse_block(self, *, may_be_empty: bool = False) -> None:
        """Parse commands up to a word that ends the block."""
        begin = len(self.code)
        self._skip_lines()
        while self.token not in ENDS:
            self._parse_chain()
            self._skip_lines()
        if len(self.code) == begin and not may_be_empty:
            raise self._syntax_error()

    def _parse_chain(self) -> None:
        """Parse commands that are joined by `&&` and `||`."""
        begin = len(self.code)
        self._parse_pipeline()
        while self.token in {"&&", "||"}:
            self._mark_tested(begin)
            jump = self.add_jump("failure" if self.take() == "&&" else "success")
            self._skip_lines()
            self._parse_pipeline()
            self.patch_jumps(jump)
        if self._accept_token("&"):
            # Only a single command can run in the background, so wrap anything longer in one.
            first = self.code[begin]
            if len(self.code) > begin + 1 or not isinstance(first, Do) or len(first.commands) > 1:
                command = self._fold_into_command(begin)
                first = Do((command,))
                self.code.append(first)
            self.code[-1] = first._replace(is_behind=True)
        elif self.token == ";":
            self.take()
        elif self.token != "\n" and self.token not in ENDS:
            raise self._syntax_error()

    def _mark_tested(self, begin: int) -> None:
        """Exempt the commands from `begin` on from `set -e`, because they form a condition."""
        self.code[begin:] = [
            instruction._replace(is_tested=True) if isinstance(instruction, Do) else instruction
            for instruction in self.code[begin:]
        ]

    def _skip_lines(self) -> None:
        while self.token == "\n":
            self.take()

    def _parse_pipeline(self) -> None:
        if self.token == "select":
            raise UnknownFormError('"select"')
        if self.token == "function" and self.dialect != "dash":
            self.take()
            self._parse_function(self.take())
            return
        is_negated = self._accept_token("!")
        if self.token in COMPOUND - {"("}:
            # Its instructions stay inline, unless `!`, `|` or a redirection applies to all of them.
            # A subshell is never inline, so `_parse_command` handles it.
            begin = self._parse_compound()
            if not (is_negated or self.token == "|" or _is_redirection(self.token)):
                return
            commands = [self._fold_into_command(begin)._replace(files=self._parse_redirections())]
        else:
            commands = [self._parse_command()]
        words = commands[0].words
        if self.token == "(" and len(words) == 1 and "=" not in words[0]:
            # `name()` defines a function; `name=(` would begin an array.
            self._parse_function(words[0])
        elif words[:1] in {("break",), ("continue",)} and self.loops:
            self._add_loop_jump(words)
        else:
            while self._accept_token("|"):
                self._skip_lines()
                commands.append(self._parse_command())
            self.code.append(Do(tuple(commands), is_negated, is_tested=is_negated))

    def _add_loop_jump(self, words: tuple[str, ...]) -> None:
        """Add the jump for `break` or `continue`, which may name an outer loop by its number."""
        number = int(words[1]) if re.fullmatch(r"[1-9]", "".join(words[1:])) else 1
        begin, exit_jumps = self.loops[-min(number, len(self.loops))]
        self.code += [TRUE, Jump(begin)]
        if words[0] == "break":  # the jump is redirected once the end of the loop is known
            exit_jumps.append(len(self.code) - 1)

    def _parse_command(self) -> Command:
        if self.token in ENDS:
            raise self._syntax_error()
        if self.token in COMPOUND:
            is_apart = self.token == "("
            return self._fold_into_command(self._parse_compound())._replace(
                files=self._parse_redirections(), is_apart=is_apart
            )
        words = list[str]()
        files = self._parse_redirections()
        while self.token and not SIGN.fullmatch(self.token):
            words.append(self.take())
            files += self._parse_redirections()
        if not words and not files:
            raise self._syntax_error()
        return Command(tuple(words), files)

    def _parse_redirections(self) -> tuple[tuple[str, str], ...]:
        """Parse the redirections at this point."""
        redirections = []
        while _is_redirection(self.token):
            operator = self.take()
            if operator == "<<<" and self.dialect in SMALL_SHELLS:
                raise ScriptError("syntax error: unexpected redirection")
            if REDIRECTS_WITH_OPERAND.fullmatch(operator) and (
                not self.token or SIGN.fullmatch(self.token)
            ):
                raise self._syntax_error()
            redirections.append(
                (operator, self.take() if REDIRECTS_WITH_OPERAND.fullmatch(operator) else "")
            )
        return tuple(redirections)

    # -- forms with several parts ------------------------------------------------------------------

    def _parse_compound(self) -> int:
        """Parse a command with other commands in it. Return the place of its first instruction."""
        begin = len(self.code)
        parsers = {"for": self._parse_for, "if": self._parse_if, "case": self._parse_case}
        parsers |= {
            "while": self._parse_while,
            "until": self._parse_while,
            "{": self._parse_group,
            "(": self._parse_group,
        }
        parsers[self.token]()
        return begin

    def _fold_into_command(self, begin: int) -> Command:
        """Move the instructions from `begin` on out of `self.code`, into one command. Their jump
        targets then count from the start of that command.
        """
        code: list[Instruction] = []
        for instruction in self.code[begin:]:
            if not isinstance(instruction, Jump | Take | Match):
                code.append(instruction)
            elif instruction.to < begin:
                raise UnknownFormError("break or continue in a pipe or a redirected group")
            else:
                code.append(instruction._replace(to=instruction.to - begin))
        del self.code[begin:]
        return Command((), code=tuple(code))

    def _parse_group(self) -> None:
        end = "}" if self.take() == "{" else ")"
        loops = self.loops
        # `break` cannot leave a subshell.
        self.loops = loops if end == "}" else []
        self.parse_block()
        self.take(end)
        self.loops = loops

    def _parse_condition(self) -> None:
        begin = len(self.code)
        self.parse_block()
        self._mark_tested(begin)

    def _parse_loop_body(self, begin: int, exit_jump: int) -> None:
        """Parse the body of a loop."""
        self.take("do")
        self.loops.append((begin, [exit_jump]))
        self.parse_block()
        self.take("done")
        self.code.append(Jump(begin))
        _, exit_jumps = self.loops.pop()
        self.patch_jumps(*exit_jumps)

    def _parse_while(self) -> None:
        is_until = self.take() == "until"
        begin = len(self.code)
        self._parse_condition()
        self._parse_loop_body(begin, self.add_jump("success" if is_until else "failure"))
        # A failed condition must not become the loop's exit code. `until` ends with a success.
        if not is_until:
            self.code.append(EndLoop())

    def _parse_for(self) -> None:
        self.take()
        name = self.take()
        words = list[str]()
        if name.startswith("((") and name.count(";") == 2:
            self._parse_arithmetic_for(*name[2:-2].split(";"))
            return
        if not name.isidentifier():
            raise ScriptError("syntax error: bad for loop variable")
        if self._accept_token("in"):
            while self.token not in {";", "\n", ""}:
                words.append(self.take())
        else:
            # Without `in`, the loop runs over the arguments.
            words.append('"$@"')
        while self.token in {";", "\n"}:
            self.take()
        self.code += [Each(tuple(words)), Take(name, _UNPATCHED)]
        take_index = len(self.code) - 1  # `Take` both begins a round and leaves the loop
        self._parse_loop_body(take_index, take_index)

    def _parse_arithmetic_for(self, start: str, condition: str, step: str) -> None:
        """Parse the body of `for ((start; condition; step))`."""
        initialize, advance, test = (
            Do((Command((f"(({text}))",)),), is_tested=True)
            for text in (start, step, condition.strip() or "1")
        )
        # Each round begins with the step, which the first round jumps over.
        advance_index = len(self.code) + 2
        test_index = advance_index + 1
        self.code += [initialize, Jump(test_index), advance, test]
        while self.token in {";", "\n"}:
            self.take()
        self._parse_loop_body(advance_index, self.add_jump("failure"))
        self.code.append(TRUE)

    def _parse_if(self) -> None:
        """Parse `if`, or `elif`, which is an `if` within the `else` of another one."""
        self.take()
        self._parse_condition()
        self.take("then")
        else_jump = self.add_jump("failure")
        self.parse_block()
        end_jump = self.add_jump()
        self.patch_jumps(else_jump)
        if self.token == "elif":
            self._parse_if()
            self.patch_jumps(end_jump)
            return
        if self._accept_token("else"):
            self.parse_block()
        else:
            self.code.append(TRUE)
        self.patch_jumps(end_jump)
        self.take("fi")

    def _parse_case(self) -> None:
        self.take()
        self.code.append(Choose(self.take()))
        self._skip_lines()
        self.take("in")
        self._skip_lines()
        end_jumps = []
        while self.token not in {"esac", ""}:
            self.code.append(Match(self._parse_patterns(), _UNPATCHED))
            match_index = len(self.code) - 1
            self.parse_block(may_be_empty=True)
            end_jumps.append(self.add_jump())
            self.patch_jumps(match_index)
            if self.token != "esac":
                self.take(";;")
                self._skip_lines()
        self.code.append(TRUE)
        self.patch_jumps(*end_jumps)
        self.take("esac")

    def _parse_patterns(self) -> tuple[str, ...]:
        """Parse the patterns of one branch of `case`: `start|run)`."""
        self._accept_token("(")
        patterns = [self.take()]
        while self._accept_token("|"):
            patterns.append(self.take())
        self.take(")")
        return tuple(patterns)

    def _parse_function(self, name: str) -> None:
        """Parse the definition of a function, from the end of its name."""
        if self._accept_token("("):
            self.take(")")
        self._skip_lines()
        if self.token not in COMPOUND:
            raise self._syntax_error("{")
        # `break` cannot leave a function.
        loops = self.loops
        self.loops = []
        body = Do((self._parse_command(),))
        self.loops = loops
        self.code.append(Define(name, (body,)))


def _is_redirection(token: str) -> bool:
    return REDIRECTS_WITH_OPERAND.fullmatch(token) is not None or (
        ">&" in token and bool(SIGN.fullmatch(token))
    )
