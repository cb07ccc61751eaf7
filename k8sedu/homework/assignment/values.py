r"""Write a student's own values into the sentences and the answer cells of a notebook.

>>> write_into_prose('At revision `given["r"]`, wait `2 * given["r"]` s.', {"r": 5})
'At revision 5, wait 10 s.'
>>> print(write_into_answer('manifest = given["pod"]', {"pod": "kind: Pod\n"}))
manifest = r'''
kind: Pod
'''

A long value stays an expression, which the student can print.
"""

import ast
import re
from collections.abc import Iterable, Iterator
from typing import Any

MAX_VALUE_LENGTH = 40
MIN_PATTERN_LETTERS = 6
"""A sentence with fewer letters of its own could be taken for a line of a student's answer."""
CODE = re.compile(
    r"^```(?s:.*?)^```|^(?: {4}|\t)(?![-*] ).*|`(?P<span>[^`\n]*)`(?P<stated> *(?:= |[(（]`?\d))?",
    re.MULTILINE,
)
"""Matches a code block, or a code span and whether the author states its value after it."""
ANY_VALUE = r"(?:`[^`\n]*`|-?\d[\d.e+-]*)"
COPIES_PARAMETER = re.compile(r"^(\w+) = (given\[.*\])$", re.MULTILINE)
EDITED_MANIFESTS = {
    ("pods", "q1"): "q1",
    ("scaling", "q2a"): "q2",
    ("scaling", "q3"): "q3",
    ("scaling", "q4b"): "q4",
    ("scheduler", "q1c"): "q1c",
    ("scheduler", "q3b"): "q3b",
    ("scheduler", "q3c"): "q3c",
    ("services", "q2b"): "q2b",
}
"""An assignment and an answer → the key of its manifest in `given`. These notebooks cannot say so
themselves, because any change would make them a new edition.
"""
BLANK_ANSWER = re.compile(r'(\w+) = """\n"""')
ARITHMETIC = (ast.Expression, ast.Subscript, ast.Constant, ast.BinOp, ast.UnaryOp)
OPERATORS = (ast.operator, ast.unaryop, ast.Load)


def write_into_prose(text: str, given: Any) -> str:
    """Return Markdown with the value in place of each short expression about `given`."""

    def write_value(match: re.Match[str]) -> str:
        value = _evaluate(match["span"], given) if _is_placeholder(match) else None
        if type(value) in (int, float):
            return f"{value:.10g}" if isinstance(value, float) else str(value)
        code = str(value)
        is_short = 0 < len(code) <= MAX_VALUE_LENGTH and not re.search("[`\n|]", code)
        return f"`{code}`" if value is not None and is_short else match[0]

    return CODE.sub(write_value, text)


def find_edited_manifest(assignment: str, answer: str) -> str:
    """Return the expression of the manifest that belongs into a blank answer cell, if any.

    >>> find_edited_manifest("scaling-q2", "q2a"), find_edited_manifest("scaling", "q1")
    ('given["q2"]["manifest"]', '')
    """
    whole, _, _ = assignment.partition("-")  # a part or a variant is named after the whole
    key = EDITED_MANIFESTS.get((whole, answer))
    return f'given["{key}"]["manifest"]' if key else ""


def write_into_answer(source: str, given: Any, manifest: str = "") -> str:
    """Return an answer cell with the text itself where it copies a manifest from `given`.

    The answers in `EDITED_MANIFESTS` begin with an empty string, which gets `manifest`.
    """
    blank = BLANK_ANSWER.match(source)
    if blank and manifest and isinstance(text := _evaluate(manifest, given), str):
        return write_assignment(blank[1], text) + source[blank.end() :]

    def write_text(match: re.Match[str]) -> str:
        value = _evaluate(match[2], given)
        is_text = isinstance(value, str) and "\n" in value
        return write_assignment(match[1], value) if is_text else match[0]

    return COPIES_PARAMETER.sub(write_text, source)


def write_assignment(variable: str, text: str) -> str:
    """Return code that sets a variable to some lines, which stay readable. Raw single quotes also
    hold a pasted "Copy as Python".
    """
    if "'''" in text:
        return f"{variable} = {text!r}"
    lines = text.strip("\n")
    return "\n".join(filter(None, [f"{variable} = r'''", lines, "'''"]))


def list_patterns(texts: Iterable[str]) -> Iterator[tuple[re.Pattern[str], str]]:
    """Yield each line that gets values, after a pattern that matches it with any student's."""
    for line in (line for text in texts if "given[" in text for line in text.splitlines()):
        pieces = CODE.sub(lambda match: "\0" if _is_placeholder(match) else match[0], line.strip())
        if "\0" in pieces and sum(map(str.isalpha, pieces)) >= MIN_PATTERN_LETTERS:
            yield re.compile(ANY_VALUE.join(map(re.escape, pieces.split("\0")))), line


def _is_placeholder(match: re.Match[str]) -> bool:
    return "given[" in (match["span"] or "") and not match["stated"]


def _evaluate(expression: str, given: Any) -> Any:
    """Return the value of arithmetic on `given`, or None for any other code."""
    try:
        tree = ast.parse(expression, mode="eval")
        for node in ast.walk(tree):
            if not isinstance(node, ARITHMETIC + OPERATORS) and getattr(node, "id", "") != "given":
                return None
        return eval(compile(tree, "<question>", "eval"), {"given": given})  # the instructor's text
    except SyntaxError, LookupError, TypeError, ValueError, ArithmeticError:
        return None
