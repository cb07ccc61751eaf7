"""From the text of an expression to a tree, with the parser of cel-python.

The parser sees a simplified text of the same length. It has no `?` of optionals and no trailing
commas, which the grammar lacks, and the contents of strings are masked. The tree gets all of these
from the original text, by position.
"""

import re
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.kube.apiserver.cel.extensions import overloads
from k8sedu.kube.apiserver.cel.values import CelError, NoCelError, UnsupportedError

NOT_CODE = re.compile(
    r"""[rR]('{3}|"{3}|['"]).*?\1"""  # a raw string, up to the quotes that opened it
    r"""|('{3}|"{3}|['"])(?:\\.|[^\\])*?\2"""  # a string with escapes
    r"|//[^\n]*",  # a comment
    re.DOTALL,
)
NOT_IN_GRAMMAR = re.compile(r"(?<=[.\[{,])\s*\?|,(?=\s*[\]}])")
"""Matches up to the `?` in `a.?b` or `[?a]`, or the trailing comma in `[a,]`."""
WORDS = {"true": True, "false": False, "null": None}
LOOPS = {
    **dict.fromkeys(("all", "exists", "exists_one"), (2, 3)),
    **dict.fromkeys(("filter", "sortBy", "optMap", "optFlatMap"), (2,)),
    **dict.fromkeys(("transformList", "transformMap", "transformMapEntry"), (3, 4)),
    "existsOne": (3,),
    "map": (2, 3),
}
"""A macro that binds variables → the numbers of arguments that it takes."""
TYPE_NAMES = {
    **{name: name for name in ("bool", "int", "double", "string", "bytes", "list", "map", "type")},
    "null_type": "null",
    "optional_type": "optional",
    "google.protobuf.Duration": "duration",
    "google.protobuf.Timestamp": "timestamp",
}


class Node(NamedTuple):
    """A part of an expression.

    form      example          value       parts
    literal   3                3
    name      self             "self"
    field     a.b              "b"         a
    has       has(a.b)         "b"         a
    index     a[i]                         a, i
    list      [a, b]                       a, b
    map       {k: v}                       keys and values in turn
    optional  ?a in a literal              a
    loop      a.map(x, f, b)   "map"       the collection a, the filter f if any, the body b
    call      a + b            "_+_"       a, b
    call      a.find(b)        ".find"     a, b
    """

    form: str
    """One of the forms above."""
    place: int
    """The offset in the text that an error points at."""
    value: Any = None
    """The value of a literal, or the name of a variable, a field, a macro or a function."""
    parts: tuple[Node, ...] = ()
    variables: tuple[str, ...] = ()
    """The variables of a loop."""
    is_optional: bool = False
    """Whether a field or an index has a `?`."""

    def reads(self, name: str) -> bool:
        """Return whether the expression uses a variable."""
        is_variable = self.form == "name" and self.value == name
        return is_variable or any(part.reads(name) for part in self.parts)


def library() -> Any:
    """Return the package `celpy`, which is imported only when the first expression is compiled.

    Raises:
        NoCelError: it is not installed.
    """
    try:
        import celpy
    except ImportError:
        raise NoCelError from None
    return celpy


def compile_error(text: str, place: int, why: str) -> CelError:
    """Return an error that shows the line of an expression and points at a place in it."""
    lines_before = text[:place].split("\n")
    line_number = len(lines_before)
    column = len(lines_before[-1])
    line = text.split("\n")[line_number - 1]
    location = f"<input>:{line_number}:{column + 1}"
    marker = "." * column
    return CelError(f"compilation failed: ERROR: {location}: {why}\n | {line}\n | {marker}^")


@lru_cache(maxsize=1024)
def compiled(text: str) -> Node:
    """Return the tree of an expression.

    >>> tree = compiled("self.?size.orValue(1) < 3")
    >>> tree.value, tree.parts[0].value, tree.parts[0].parts[0].is_optional
    ('_<_', '.orValue', True)

    Raises:
        CelError: the expression has a syntax error.
        UnsupportedError: it uses a part of the language that is left out.
    """
    celpy = library()
    code = NOT_CODE.sub(_mask_non_code, text)
    simplified = NOT_IN_GRAMMAR.sub(lambda match: match[0][:-1] + " ", code)
    # Turn these literals into names, because the parser does not record their positions.
    simplified = re.sub(r"\b(true|false|null)", lambda match: match[0].upper(), simplified)
    try:
        return _TreeConverter(text, code).convert(celpy.CELParser().parse(simplified))
    except celpy.CELParseError as error:
        line_index = max(error.line or 1, 1) - 1
        column_index = max(error.column or 1, 1) - 1
        lines_before = code.split("\n")[:line_index]
        offset = sum(len(line) + 1 for line in lines_before) + column_index
        raise compile_error(text, offset, "Syntax error") from None
    except RecursionError:
        raise UnsupportedError("the expression is nested too deeply") from None


def _mask_non_code(match: re.Match[str]) -> str:
    """Return spaces for a comment, and a blank string for a string."""
    blank = " " * len(match[0])
    return blank if match[0].startswith("//") else f"'{blank[2:]}'"


class _TreeConverter:
    """Converts the parser's tree, which has a level for each rule of the grammar.

    A subtree has the name of its rule in `data`, its offsets in `meta`, and `children`, which are
    subtrees or tokens. Tokens have no `data`.
    """

    def __init__(self, text: str, code: str) -> None:
        self.text = text
        self.code = code
        """The text with its strings and comments masked."""

    def convert(self, tree: Any) -> Node:
        # Skip the levels that only wrap a single subtree.
        while len(tree.children) == 1 and hasattr(tree.children[0], "data"):
            if tree.data in {"list_lit", "map_lit"}:
                break
            tree = tree.children[0]
        start = tree.meta.start_pos
        if tree.data == "literal":
            return Node("literal", start, self._parse_literal(tree.children[0], start))
        if tree.data in {"ident", "dot_ident"}:
            name = self._read_token(tree.children[0])
            return (
                Node("literal", start, WORDS[name]) if name in WORDS else Node("name", start, name)
            )
        if tree.data in {"list_lit", "map_lit"}:
            return Node(
                tree.data.removesuffix("_lit"), start, parts=self._convert_items(tree.children)
            )
        if tree.data in {"ident_arg", "dot_ident_arg"}:
            return self._convert_call(tree.children[0], (), self._convert_items(tree.children[1:]))
        if tree.data == "unary":
            return Node("call", start, f"{self.code[start]}_", (self.convert(tree.children[1]),))
        return (
            self._convert_member(tree)
            if tree.data.startswith("member")
            else self._convert_operator(tree)
        )

    def _read_token(self, token: Any) -> str:
        return self.text[token.start_pos : token.end_pos]

    def _skip_whitespace(self, offset: int) -> int:
        """Return the offset of the next token."""
        return len(self.code) - len(self.code[offset:].lstrip())

    def _follows_question_mark(self, offset: int) -> bool:
        return self.code[:offset].rstrip().endswith("?")

    def _convert_items(self, lists: list[Any]) -> tuple[Node, ...]:
        """Convert the items of a literal or the arguments of a call. `lists` has one subtree that
        holds them all, or is empty if there are none.
        """
        return tuple(
            Node("optional", item.meta.start_pos, parts=(self.convert(item),))
            if self._follows_question_mark(item.meta.start_pos)
            else self.convert(item)
            for items in lists
            for item in items.children
        )

    def _convert_operator(self, tree: Any) -> Node:
        left, *other_operands = tree.children
        if tree.data in {"relation", "addition", "multiplication"}:
            # These rules wrap the left operand and the operator in a subtree of their own.
            left = left.children[0]
        # The tree has no token for the operator, so read it from the text.
        offset = self._skip_whitespace(left.meta.end_pos)
        symbol = self.code[offset : offset + 2]
        symbol = symbol if symbol in {"==", "!=", "<=", ">=", "&&", "||", "in"} else symbol[0]
        name = {"in": "@in", "?": "_?_:_"}.get(symbol, f"_{symbol}_")
        return Node("call", offset, name, tuple(map(self.convert, (left, *other_operands))))

    def _convert_member(self, tree: Any) -> Node:
        """Convert `left[right]`, `left.right(arguments)` or `left.right`."""
        if tree.data == "member_object":
            raise UnsupportedError("objects cannot be constructed in expressions")
        left, right, *arguments = tree.children
        target = self.convert(left)
        offset = self._skip_whitespace(left.meta.end_pos)
        if tree.data == "member_index":
            is_optional = self._follows_question_mark(right.meta.start_pos)
            return Node(
                "index", offset, None, (target, self.convert(right)), is_optional=is_optional
            )
        if tree.data == "member_dot_arg":
            return self._convert_call(right, (target,), self._convert_items(arguments))
        if (name := self.code[tree.meta.start_pos : right.end_pos]) in TYPE_NAMES:
            # `google.protobuf.Duration` looks like a field, but is the name of a type.
            return Node("name", offset, name)
        is_optional = self._follows_question_mark(right.start_pos)
        return Node("field", offset, self._read_token(right), (target,), is_optional=is_optional)

    def _convert_call(
        self, token: Any, receiver: tuple[Node, ...], arguments: tuple[Node, ...]
    ) -> Node:
        """Convert a call or a macro. `receiver` has one node for a method, and none otherwise."""
        name = self._read_token(token)
        offset = self._skip_whitespace(token.end_pos)
        if not receiver and name == "has":
            if [argument.form for argument in arguments] != ["field"]:
                raise compile_error(self.text, offset, "invalid argument to has() macro")
            return arguments[0]._replace(form="has", place=offset)
        if receiver and len(arguments) in LOOPS.get(name, ()):
            # Up to two variables come first, as in `all(key, value, body)`. But in
            # `map(x, filter, body)`, the second argument is a filter.
            variable_count = 1 if name == "map" else min(len(arguments) - 1, 2)
            if any(argument.form != "name" for argument in arguments[:variable_count]):
                raise compile_error(self.text, offset, "argument must be a simple name")
            variables = tuple(argument.value for argument in arguments[:variable_count])
            return Node(
                form="loop",
                place=offset,
                value=name,
                parts=(*receiver, *arguments[variable_count:]),
                variables=variables,
            )
        if receiver and receiver[0].form == "name":
            qualified_name = f"{receiver[0].value}.{name}"  # such as `sets.contains`
            if qualified_name in overloads():
                return Node("call", offset, qualified_name, arguments)
        return Node("call", offset, f".{name}" if receiver else name, (*receiver, *arguments))

    def _parse_literal(self, token: Any, offset: int) -> Any:
        if token.type == "UINT_LIT":
            raise UnsupportedError("unsigned integers are not available")
        try:
            if token.type == "INT_LIT":
                return int(token, 16 if "x" in token else 10)
            if token.type == "FLOAT_LIT":
                return float(token)
            return _parse_string(self._read_token(token))
        except ValueError:
            raise compile_error(self.text, offset, "Syntax error") from None


def _parse_string(token: str) -> str | bytes:
    """Return the value of a string or bytes literal."""
    quoted = token.lstrip("bBrR")
    prefix = token.removesuffix(quoted).lower()
    body = quoted[3:-3] if quoted[:3] in {"'''", '"""'} else quoted[1:-1]
    if "b" in prefix:
        # In Latin-1, each character stands for one byte, so escapes work as they do in a string.
        body = body.encode().decode("latin-1")
    if "r" not in prefix:
        # For example: \101, \x41, \u0041, \U00000041, \n.
        body = re.sub(r"\\([0-3][0-7]{2}|[xX]..|u.{4}|U.{8}|.)", _decode_escape, body)
    return body.encode("latin-1") if "b" in prefix else body


def _decode_escape(match: re.Match[str]) -> str:
    escape = match[1]
    if len(escape) > 1:  # octal digits, or x, u or U with hexadecimal digits
        return chr(int(escape, 8) if escape.isdigit() else int(escape[1:], 16))
    letters = "abfnrtv\\'\"`?"
    characters = "\a\b\f\n\r\t\v\\'\"`?"
    return characters[letters.index(escape)]
