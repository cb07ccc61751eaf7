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

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Literal, NamedTuple, TypeAlias

from k8sedu.errors import K8sEduError

SIGN = re.compile(r"\n|;;|;|&&|\|\||&>>?|[012]?>&[012]|[012]?>>?|<<[<-]?|<|\||&|\(|\)")
UNKNOWN_SIGN = re.compile(r"[3-9]>|\d<|[<>]\(|<[&>]|[12]?>&(?![12])|0>|>\||\|&|;;?&")
SMALL_SHELLS = {"ash", "dash"}
"""The shells without arrays, `((…))`, `<<<`, `+=` and `{1..5}`."""
ARRAY = re.compile(r"\w+\+?=(?=\()")
SENDS = re.compile(r"&>>?|[012]?>>?|<{1,3}")
"""Operators that are followed by a file name, or by the text of an input."""
HERE = "<<"
"""The operator of a here-document. The word after it is the document, preceded by `'` if it is
taken literally, and otherwise by `"`.
"""
DOCUMENT = re.compile(r"<<(-?)[ \t]*([^\s;&|<>()]+)")
COMPOUND = frozenset(("while", "until", "for", "if", "case", "{", "("))
"""The words that begin a command with other commands in it."""
BREAKS = " \t\n;&|<>()"
"""The characters that end a word."""
BLANKS = " \t\n"
"""The characters that end a word within `[[ … ]]`."""
ENDS = {"", "do", "done", "then", "elif", "else", "fi", "}", ")", ";;", "esac"}
When: TypeAlias = Literal["always", "success", "failure"]


class ScriptError(K8sEduError, ValueError):
    """Raised when a script has a syntax error."""


class IncompleteError(ScriptError):
    """Raised when a script ends too early, so that a shell waits for more lines."""


class UnknownFormError(ScriptError):
    """Raised when a script is valid in a real shell but not supported here."""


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


Instruction: TypeAlias = Do | Jump | Each | Take | Choose | Match | Define | EndLoop | Fail
TRUE = Do((Command((":",)),))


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
        parser.script()
    except ScriptError as error:
        if not dialect or isinstance(error, UnknownFormError):
            raise
        return (*parser.code[: parser.complete], Fail(str(error)))
    return tuple(parser.code)


class _Parser:
    """Parses words and generates instructions."""

    def __init__(self, remaining: Iterator[str], dialect: str) -> None:
        self.remaining = remaining
        self.dialect = dialect
        self.token = ""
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

    def script(self) -> None:
        """Parse all lines."""
        self.take()
        while self.token:
            if self.token == "\n":
                self.complete = len(self.code)
                self.take()
            else:
                self._parse_chain()

    def jump(self, when: When = "always") -> int:
        """Add a jump whose target is set later."""
        self.code.append(Jump(-1, when))
        return len(self.code) - 1

    def land(self, *jumps: int) -> None:
        """Set the target of these jumps to the current position."""
        for index in jumps:
            self.code[index] = self.code[index]._replace(to=len(self.code))  # type: ignore[call-arg]  # a jump, or the start of a loop

    def block(self, *, may_be_empty: bool = False) -> None:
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
            jump = self.jump("failure" if self.take() == "&&" else "success")
            self._skip_lines()
            self._parse_pipeline()
            self.land(jump)
        if self.token == "&":
            self.take()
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
            begin = self._parse_compound()
            if not (is_negated or self.token == "|" or _is_redirection(self.token)):
                return
            commands = [self._fold_into_command(begin)._replace(files=self._parse_redirections())]
        else:
            commands = [self._parse_command()]
        words = commands[0].words
        if self.token == "(" and len(words) == 1 and "=" not in words[0]:
            self._parse_function(words[0])
        elif words[:1] in {("break",), ("continue",)} and self.loops:
            self._add_loop_jump(words)
        else:
            while self.token == "|":
                self.take()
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
        files = []
        while _is_redirection(self.token):
            sign = self.take()
            if sign == "<<<" and self.dialect in SMALL_SHELLS:
                raise ScriptError("syntax error: unexpected redirection")
            if SENDS.fullmatch(sign) and (not self.token or SIGN.fullmatch(self.token)):
                raise self._syntax_error()
            files.append((sign, self.take() if SENDS.fullmatch(sign) else ""))
        return tuple(files)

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
        """Turn the instructions from `begin` on into one command."""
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
        self.loops = loops if end == "}" else []
        self.block()
        self.take(end)
        self.loops = loops

    def _parse_condition(self) -> None:
        begin = len(self.code)
        self.block()
        self._mark_tested(begin)

    def _parse_loop_body(self, begin: int, exit_jump: int) -> None:
        """Parse the body of a loop."""
        self.take("do")
        self.loops.append((begin, [exit_jump]))
        self.block()
        self.take("done")
        self.code.append(Jump(begin))
        _, exit_jumps = self.loops.pop()
        self.land(*exit_jumps)

    def _parse_while(self) -> None:
        is_until = self.take() == "until"
        begin = len(self.code)
        self._parse_condition()
        self._parse_loop_body(begin, self.jump("success" if is_until else "failure"))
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
        if self.token == "in":
            self.take()
            while self.token not in {";", "\n", ""}:
                words.append(self.take())
        else:
            words.append('"$@"')
        while self.token in {";", "\n"}:
            self.take()
        self.code += [Each(tuple(words)), Take(name, -1)]
        take_index = len(self.code) - 1  # `Take` both begins a round and leaves the loop
        self._parse_loop_body(take_index, take_index)

    def _parse_arithmetic_for(self, start: str, condition: str, step: str) -> None:
        """Parse the body of `for ((start; condition; step))`."""
        initialize, advance, test = (
            Do((Command((f"(({text}))",)),), is_tested=True)
            for text in (start, step, condition.strip() or "1")
        )
        # Each round begins with the step, which the first round jumps over.
        begin = len(self.code) + 2
        self.code += [initialize, Jump(begin + 1), advance, test]
        while self.token in {";", "\n"}:
            self.take()
        self._parse_loop_body(begin, self.jump("failure"))
        self.code.append(TRUE)

    def _parse_if(self) -> None:
        """Parse `if`, or `elif`, which is an `if` within the `else` of another one."""
        self.take()
        self._parse_condition()
        self.take("then")
        else_jump = self.jump("failure")
        self.block()
        end_jump = self.jump()
        self.land(else_jump)
        if self.token == "elif":
            self._parse_if()
            self.land(end_jump)
            return
        if self.token == "else":
            self.take()
            self.block()
        else:
            self.code.append(TRUE)
        self.land(end_jump)
        self.take("fi")

    def _parse_case(self) -> None:
        self.take()
        self.code.append(Choose(self.take()))
        self._skip_lines()
        self.take("in")
        self._skip_lines()
        end_jumps = []
        while self.token not in {"esac", ""}:
            self.code.append(Match(self._parse_patterns(), -1))
            match_index = len(self.code) - 1
            self.block(may_be_empty=True)
            end_jumps.append(self.jump())
            self.land(match_index)
            if self.token != "esac":
                self.take(";;")
                self._skip_lines()
        self.code.append(TRUE)
        self.land(*end_jumps)
        self.take("esac")

    def _parse_patterns(self) -> tuple[str, ...]:
        """Parse the patterns of one branch of `case`: `start|run)`."""
        if self.token == "(":
            self.take()
        patterns = [self.take()]
        while self.token == "|":
            self.take()
            patterns.append(self.take())
        self.take(")")
        return tuple(patterns)

    def _parse_function(self, name: str) -> None:
        """Parse the definition of a function, from the end of its name."""
        if self.token == "(":
            self.take()
            self.take(")")
        self._skip_lines()
        if self.token not in COMPOUND:
            self.take("{")
        loops = self.loops
        self.loops = []
        body = Do((self._parse_command(),))
        self.loops = loops
        self.code.append(Define(name, (body,)))


def _is_redirection(token: str) -> bool:
    return SENDS.fullmatch(token) is not None or (">&" in token and bool(SIGN.fullmatch(token)))


# -- characters ------------------------------------------------------------------------------------


def tokens(text: str, dialect: str = "") -> Iterator[str]:
    r"""Return the words and operators of a script.

    >>> list(tokens('echo "a; $(date)">>/log 2>&1  # at last'))
    ['echo', '"a; $(date)"', '>>', '/log', '2>&1']
    """
    position = 0
    in_condition = False  # within `[[ … ]]`, operators are words
    while position < len(text):
        if text[position] in (" \t\r\n" if in_condition else " \t\r"):
            position += 1
        elif text.startswith("\\\n", position):
            position += 2
        elif text[position] == "#":
            position = (text + "\n").index("\n", position)
        elif not in_condition and (match := DOCUMENT.match(text, position)):
            document, text = _extract_here_document(text, match, may_be_open=bool(dialect))
            yield from (HERE, document)
            position = match.end()
        elif in_condition:
            end = _find_word_end(text, position, BLANKS)
            if text.startswith("]]", position):
                end = position + 2
            token = text[position:end]
            yield f"'{token}'" if SIGN.fullmatch(token) else token
            in_condition = token != "]]"
            position = max(end, position + 1)
        else:
            end = _find_token_end(text, position, dialect)
            token = text[position:end]
            yield token
            in_condition = token == "[[" and dialect != "dash"
            position = max(end, position + 1)


def _find_token_end(text: str, position: int, dialect: str) -> int:
    if unknown := UNKNOWN_SIGN.match(text, position):
        raise UnknownFormError(f'"{unknown[0]}"')
    is_small = dialect in SMALL_SHELLS
    if dialect == "dash" and text.startswith("&>", position):
        return position + 1  # so the command runs in the background, and keeps its output
    if (sign := SIGN.match(text, position)) and (is_small or not text.startswith("((", position)):
        return sign.end()
    array = ARRAY.match(text, position) if is_small else None
    return array.end() if array else _find_word_end(text, position, BREAKS)


def _extract_here_document(
    text: str, match: re.Match[str], *, may_be_open: bool
) -> tuple[str, str]:
    """Return the document that begins on the next line, and the script without it."""
    begin = _find_word_end(text, match.end(), "\n") + 1
    strips_tabs, delimiter = match.groups()
    end_word = re.sub(r"['\"\\]", "", delimiter)
    lines = text[begin:].split("\n")
    stripped_lines = [line.lstrip("\t") for line in lines] if strips_tabs else lines
    if end_word in stripped_lines:
        count = stripped_lines.index(end_word)
    elif may_be_open:
        count = len(stripped_lines) if stripped_lines[-1] else len(stripped_lines) - 1
    else:
        raise IncompleteError(f'syntax error: unexpected end (expecting "{end_word}")')
    quote = '"' if end_word == delimiter else "'"
    document = quote + "".join(f"{line}\n" for line in stripped_lines[:count])
    return document, text[:begin] + "\n".join(lines[count + 1 :])


def _find_word_end(text: str, position: int, breaks: str) -> int:
    while position < len(text) and (text[position] not in breaks or _is_in_word(text, position)):
        position = skip(text, position)
    return position


def _is_in_word(text: str, position: int) -> bool:
    """Return whether a parenthesis belongs to a word, as in `((i++))` or `names=(a b)`."""
    return text.startswith("((", position) or (
        text[position] == "(" and text[position - 1 : position] == "="
    )


def skip(text: str, place: int) -> int:
    """Return the end of the character, the quoted string or the part in parentheses that begins
    here.

    >>> [skip(text, 0) for text in ("ab", "'a b'c", "$(echo ')' )d", "${A:-b}c")]
    [1, 5, 12, 7]
    """
    if text[place] == "\\":
        return min(place + 2, len(text))
    if text[place] == "'":
        closing_quote = text.find("'", place + 1)
        if closing_quote < 0:
            raise IncompleteError("syntax error: unterminated quoted string")
        return closing_quote + 1
    if text[place : place + 2] in {"$(", "${"}:
        return _skip_past_closer(text, place + 2, ")" if text[place + 1] == "(" else "}")
    if text[place] in '"`(':
        return _skip_past_closer(text, place + 1, ")" if text[place] == "(" else text[place])
    return place + 1


def _skip_past_closer(text: str, position: int, closer: str) -> int:
    while position < len(text) and text[position] != closer:
        is_literal = closer == '"' and text[position] in "'("
        position = position + 1 if is_literal else skip(text, position)
    if position >= len(text):
        construct = "quoted string" if closer in '"`' else f"text before {closer}"
        raise IncompleteError(f"syntax error: unterminated {construct}")
    return position + 1
