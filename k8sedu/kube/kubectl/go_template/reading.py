"""Parses a Go template into a tree: literal text, values to print, and blocks that end with
`{{end}}`.

An *action* is what stands between `{{` and `}}`. The reader takes the actions one at a time, and
its parsing methods consume the tokens of the current one from the front of `words`. A `place` is an
offset in the template.

Source: text/template/parse (lex.go, parse.go) of Go.
Left out: complex numbers.
"""

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.go_template.functions import FUNCTIONS

ACTION = re.compile(
    r"""(?P<cut>\s*\{\{-(?=\s)|\{\{)(?P<inside>(/\*.*?\*/|"(\\.|[^"\\\n])*"|`[^`]*`|(?!\}\}).)*)\}\}""",
    re.DOTALL,
)
"""An action. A `}}` in a comment or a string does not end it. `{{- ` includes the spaces before it,
which removes them from the output.
"""
TOKEN = re.compile(
    r"""(?P<text>"(?:\\.|[^"\\])*"|`[^`]*`)
    | (?P<number>[+-]?(?:0x[0-9a-fA-F]+|\d[\d_]*(?:\.\d+)?(?:e[+-]?\d+)?)|'[^'\\]')
    | (?P<variable>\$\w*) | (?P<field>\.\w+) | (?P<dot>\.) | (?P<word>\w+) | (?P<sign>:=|=|\||\(|\)|,)""",
    re.VERBOSE,
)
"""A token. The name of the group is its kind: "text" is a string, "word" a keyword or a function,
and "sign" an operator or punctuation.
"""
_LITERAL_TEXT = -1
"""Stands in for the position of a part of the template that is not an action."""
BLOCK_KEYWORDS = frozenset(("if", "range", "with", "define", "block"))
WORDS = {"true": True, "false": False, "nil": None}


class TemplateError(CommandError):
    """A template that cannot be read or evaluated, with Go's error message."""


class Token(NamedTuple):
    """A token of an action: its kind, its text and its position."""

    kind: str
    text: str
    place: int
    is_apart: bool = True
    """Whether there is a space before the token."""


class Operand(NamedTuple):
    """A value to evaluate: a constant, a variable, the dot, a pipeline in parentheses or a
    function; optionally with fields.
    """

    kind: str
    """The kind of its first token: "sign" for parentheses, and "text" also for true, false, nil."""
    value: Any
    place: int
    """The offset in the template that an error message reports."""
    said: str
    """The operand as it is written in the template."""
    fields: tuple[str, ...] = ()


class Pipeline(NamedTuple):
    """A sequence of commands, each of which receives the value of the previous one, and the
    variables that store the result.
    """

    commands: tuple[tuple[Operand, ...], ...]
    variables: tuple[str, ...] = ()
    declares: bool = False


class Block(NamedTuple):
    """A part of a template."""

    kind: str
    """`text`, `show` for an action that prints a value, or a keyword such as `if` or `range`."""
    text: str = ""
    """The literal text, or the name after `define`, `template` or `block`."""
    pipeline: Pipeline = Pipeline(())
    inside: tuple[Block, ...] = ()
    """The body."""
    otherwise: tuple[Block, ...] = ()
    """The body after `{{else}}`."""


class Reader:
    """Reads one template.

    >>> [block.kind for block in Reader("a {{if .x}}b{{end}}").blocks()]
    ['text', 'if']
    """

    def __init__(self, template: str) -> None:
        self.template = template
        self.parts = _split_template(template)
        """The parts that have not been read yet. Nested calls of `blocks` share this iterator."""
        self.words: list[Token] = []
        """The remaining tokens of the current action."""
        self.end = ""
        """The keyword that has ended the latest block: `end` or `else`."""
        self.ranges = 0
        """The number of enclosing `range` blocks."""

    def problem(self, why: str, place: int) -> TemplateError:
        """Return an error with its line number."""
        line = self.template.count("\n", 0, place) + 1
        return TemplateError(f"template: output:{line}: {why}")

    def blocks(self, *, within: str = "", is_last: bool = False) -> tuple[Block, ...]:
        """Read the blocks up to the end of the enclosing block or of the template. `within` is the
        keyword of the enclosing block. `is_last` is set after its `else`, and forbids a second one.

        Raises:
            TemplateError: something is missing or in the wrong place.
        """
        block_list: list[Block] = []
        for text, start in self.parts:
            if start == _LITERAL_TEXT:
                if "{{" in text:
                    raise self.problem("unclosed action", len(self.template))
                block_list += [Block("text", text)] if text else []
                continue
            self.words = self._tokenize_action(text, start)
            first = self.words[0].text if self.words else ""
            if first in {"end", "else"}:
                if not within:
                    raise self.problem(f"unexpected {{{{{first}}}}}", start)
                if is_last and first == "else":
                    raise self.problem("expected end; found {{else}}", start)
                self.end = first
                return tuple(block_list)
            is_comment = not self.words and text.strip().startswith("/*")
            if not is_comment:
                block_list.append(self._parse_block(first, start))
        if within:
            raise self.problem("unexpected EOF", len(self.template))
        return tuple(block_list)

    def _parse_block(self, keyword: str, start: int) -> Block:
        if keyword in {"break", "continue"}:
            if not self.ranges:
                raise self.problem(f"{{{{{keyword}}}}} outside {{{{range}}}}", start)
            return Block(keyword)
        if keyword not in BLOCK_KEYWORDS | {"template"}:
            return Block("show", pipeline=self._parse_pipeline(start))
        del self.words[0]
        name = (
            json.loads(self.words.pop(0).text) if keyword in {"template", "define", "block"} else ""
        )
        pipeline = self._parse_pipeline(start) if self.words else Pipeline(())
        if keyword == "template":
            return Block(keyword, name, pipeline)
        if keyword in {"if", "range", "with"} and not pipeline.commands:
            raise self.problem(f"missing value for {keyword}", start)
        added_ranges = 1 if keyword == "range" else 0
        self.ranges += added_ranges
        body = self.blocks(within=keyword)
        self.ranges -= added_ranges
        otherwise: tuple[Block, ...] = ()
        if self.end == "else":
            del self.words[0]
            if self.words:  # else if
                otherwise = (self._parse_block(self.words[0].text, start),)
            else:
                otherwise = self.blocks(within=keyword, is_last=True)
        return Block(kind=keyword, text=name, pipeline=pipeline, inside=body, otherwise=otherwise)

    def _tokenize_action(self, text: str, start: int) -> list[Token]:
        tokens = []
        position = 0
        while position < len(text):
            token = TOKEN.match(text, position)
            if token is not None:
                is_apart = position == 0 or text[position - 1].isspace()
                tokens.append(Token(token.lastgroup or "", token[0], start + position, is_apart))
                position = token.end()
            elif text[position].isspace():
                position += 1
            elif text.startswith("/*", position):  # a comment fills the rest of its action
                position = len(text)
            else:
                raise self.problem(_describe_bad_character(text, position), start + position)
        return tokens

    def _parse_assignment(self) -> tuple[tuple[str, ...], bool]:
        """Consume a leading `$x :=` or `$i, $x =`. Return the variables, and whether it is `:=`."""
        match [word.text for word in self.words[:4]]:
            case [name, ":=" | "=" as operator, *_]:
                del self.words[:2]
                return (name,), operator == ":="
            case [key, _, item, ":=" | "=" as operator]:
                del self.words[:4]
                return (key, item), operator == ":="
        return (), False

    def _parse_pipeline(self, start: int) -> Pipeline:
        """Read a pipeline up to the end of the action or the closing parenthesis."""
        variables, declares = self._parse_assignment()
        commands: list[tuple[Operand, ...]] = [()]
        while self.words and self.words[0].text != ")":
            if self.words[0].text == "|":
                del self.words[0]
                commands.append(())
            else:
                commands[-1] += (self._parse_operand(),)
        if not all(commands):
            raise self.problem("missing value for command", start)
        return Pipeline(tuple(commands), variables, declares)

    def _parse_operand(self) -> Operand:
        token = self.words.pop(0)
        value: Any = token.text
        if token.text == "(":
            value = self._parse_pipeline(token.place)
            if not self.words:
                raise self.problem("unclosed left paren", token.place)
            del self.words[0]
        elif token.kind == "sign":
            raise self.problem(f"unexpected {json.dumps(token.text)} in operand", token.place)
        elif token.kind in {"text", "number"}:
            value = _parse_constant(token.text)
        elif token.text in WORDS:
            value = WORDS[token.text]
            token = token._replace(kind="text")
        elif token.kind == "word" and token.text not in FUNCTIONS:
            raise self.problem(f'function "{token.text}" not defined', token.place)
        # `.a.b` is one operand, but `.a .b` are two.
        fields = [token] if token.kind == "field" else []
        while self.words and self.words[0].kind == "field" and not self.words[0].is_apart:
            fields.append(self.words.pop(0))
        # Go reports an error in a chain of fields at the second one.
        position = fields[1].place if token.kind == "field" and len(fields) > 1 else token.place
        last_token = fields[-1] if fields else token
        source = self.template[token.place : last_token.place + len(last_token.text)]
        return Operand(
            token.kind,
            value,
            position,
            said=source,
            fields=tuple(field.text[1:] for field in fields),
        )


def _describe_bad_character(text: str, position: int) -> str:
    """Return the error for a character that does not begin a token."""
    if text[position] in "\"'`":
        return (
            "unterminated quoted string"
            if text[position] == '"'
            else "unterminated character constant"
        )
    problem = (
        "unrecognized character in action:"
        if text[position - 1 : position].isspace()
        else "bad character"
    )
    return f"{problem} U+{ord(text[position]):04X} '{text[position]}'"


def _parse_constant(text: str) -> Any:
    """Return the value of a constant: a string, a character as its number, or a number."""
    if text[0] in "`'":
        return text[1:-1] if text[0] == "`" else ord(text[1])
    if text[0] == '"':
        return json.loads(text)
    return int(text, 0) if re.fullmatch(r"[+-]?(0x\w+|[1-9][\d_]*|0)", text) else float(text)


def _split_template(template: str) -> Iterator[tuple[str, int]]:
    """Split a template into literal text and actions, each with its position or `_LITERAL_TEXT`.
    A dash in the braces removes the adjacent spaces.
    """
    position = 0
    trims = False
    for action in ACTION.finditer(template):
        text = template[position : action.start()]
        yield (text.lstrip() if trims else text), _LITERAL_TEXT
        content = action["inside"]
        trims = re.search(r"\s-$", content) is not None
        yield (content[:-2] if trims else content), action.start("inside")
        position = action.end()
    yield (template[position:].lstrip() if trims else template[position:]), _LITERAL_TEXT
