"""Rules for the sentences in the package's strings: the manual's words, and English plurals."""

import ast
import re
from collections.abc import Iterator, Mapping
from itertools import pairwise

from support.source import Module, dotted

MANUAL_WORDS = {
    "animation": r"films?",
    "lab": r"laborator(?:y|ies)",
    "grades": r"(?:the|their|these|no|full|existing) marks",
    "submit": r"hand(?:s|ed)? in",
    "phone": r"telephones?",
    "American spelling": r"(?:colour|behaviour|neighbour|licence)(?:s|ed)?",
}
"""What the manual uses → the words that it replaces."""
REPLACED = re.compile(
    rf"""(?<![^\s*])({"|".join(MANUAL_WORDS.values())})(?=[.,:;*]*(\s|$))""", re.IGNORECASE
)
NOT_PROSE = ("k8sedu.loading.",)
"""Modules whose strings are lists of names."""
KEYS = {"handed in", "/* colours */"}
"""Strings that are looked up, in a class list and in a style sheet."""

CHINESE_WORDS = {
    "修订版本": r"(?<!修订)版本号",
    "故障转移": r"故障切换",
    "核心路线": r"核心路径",
    "API 服务器": r"API server",
    "the Chinese term": r"[的在是个] (?:term|revision|leader|link shard)\b|（term ",
}
"""What the Chinese lessons use → what it replaces."""
OLDER_CHINESE = ("k8sedu.course.notes.", "k8sedu.quiz.sheet_codes")
"""Modules that quote a learner's notes, or the sheets of an earlier release."""

ANY_PLURAL = re.compile(r" (more )?(?!Axes|takes)([A-Za-z]{2,}s|children|are|have|were)\b(?!\.\w)")
COUNTED_BY_COMMANDS = re.compile(
    r" (more )?(animation|answer|cell|file|job|node|notebook|page|point|question|slide|step"
    r"|student|submission|variant)s\b"
)
CONSTANT = re.compile(r"(len\()?[A-Z_]+\)?")
ALWAYS_PLURAL = (
    "k8sedu.homework.judges.scheduler.exams",
    "k8sedu.kube.controllers.",
    "k8sedu.kube.kubectl.",
    "k8sedu.limits",
)
"""Modules that imitate Kubernetes, which does say "1 bytes", whose text is part of a run, or whose
counts are over a limit."""


def replaced_words(modules: Mapping[str, Module]) -> list[str]:
    """Find messages and help that use another word than the manual. Names in code may."""
    return [
        f"{module.at(node)}: {word[1]!r}, expected {_manual_word(word[1])}"
        for module in modules.values()
        if not module.name.startswith(NOT_PROSE)
        for node, text in _sentences(module)
        if (word := REPLACED.search(text))
    ]


def replaced_chinese_words(modules: Mapping[str, Module]) -> list[str]:
    """Find Chinese strings that use another word than the lessons."""
    return [
        f"{module.at(node)}: {word[0]!r}, expected {ours}"
        for module in modules.values()
        if not module.name.startswith(OLDER_CHINESE)
        for node in module.nodes_of(ast.Constant)
        if isinstance(node.value, str) and re.search(r"[\u4e00-\u9fff]", node.value)
        for ours, other in CHINESE_WORDS.items()
        if (word := re.search(other, node.value))
    ]


def _manual_word(word: str) -> str:
    return next(ours for ours, other in MANUAL_WORDS.items() if re.fullmatch(other, word.lower()))


def _sentences(module: Module) -> Iterator[tuple[ast.AST, str]]:
    """Yield the strings of several words. A docstring counts only as the help of a command."""
    docstrings = {statement.value for statement in module.nodes_of(ast.Expr)}
    for node in module.nodes_of(ast.Constant):
        text = node.value
        if isinstance(text, str) and " " in text and text not in KEYS and node not in docstrings:
            yield node, text
    if module.name.startswith("k8sedu.cli"):
        for function in module.functions:
            if function.decorator_list:
                yield function, ast.get_docstring(function) or ""


def fixed_plurals(modules: Mapping[str, Module]) -> list[str]:
    """Find f-strings that can say "1 notebooks".

    Only `len` and `sum` are known to be counts, because `{name} votes` may have a verb. In the
    output of commands, any value before one of their usual nouns is a count, too.
    """
    return [
        f"{module.at(text)}: {{{ast.unparse(count)}}}{noun}, expected `plural` or `inflected`"
        for module in modules.values()
        if not module.name.startswith(ALWAYS_PLURAL)
        for text in module.nodes_of(ast.JoinedStr)
        for count, noun in _counts(text, is_command=module.name.startswith("k8sedu.cli"))
        if not CONSTANT.fullmatch(ast.unparse(count))
        if not _is_compared(module, count, text.lineno)
    ]


def _counts(text: ast.JoinedStr, *, is_command: bool) -> Iterator[tuple[ast.expr, str]]:
    for pair in pairwise(text.values):
        match pair:
            case ast.FormattedValue(count, _, spec), ast.Constant(str(rest)):
                if spec and "." in ast.unparse(spec):  # "1.0 points" is right
                    continue
                if isinstance(count, ast.Call) and dotted(count.func) in {"len", "sum"}:
                    noun = ANY_PLURAL.match(rest)
                else:
                    noun = COUNTED_BY_COMMANDS.match(rest) if is_command else None
                if noun:
                    yield count, noun[0]


def _is_compared(module: Module, count: ast.expr, line: int) -> bool:
    """Return whether the function around a line treats small counts separately, by testing the
    count against 1 or against an upper limit.
    """
    test = re.compile(rf"{re.escape(ast.unparse(count))} ([=!]= 1\b|(>|<=) [^0])")
    return any(
        test.search(ast.unparse(function))
        for function in module.functions
        if function.lineno <= line <= (function.end_lineno or line)
    )
