r"""Detect written answers in code cells. New cells in JupyterLab are code cells, and few students
change the type before they write.

>>> is_only_prose("It stays safe (a log is checked)."), is_only_prose("x = 1\nprint(x)")
(True, False)
>>> contains_prose('print("No, since the follower refuses it.")')
True

Left out: judging the answer, which a person reads.
"""

import ast
import io
import re
import tokenize
from collections.abc import Iterator
from functools import lru_cache

from k8sedu.homework.assignment.split import tree_of

MIN_SENTENCE_WORDS = 4
"""Minimum number of words or Chinese characters in a sentence. A shorter text may be just a
name.
"""
MIN_PROSE_RATIO = 0.85
"""Minimum share of letters, spaces and punctuation in a sentence. A program has more symbols of
other kinds.
"""
_CODE_SYMBOLS = re.compile(r"^\s*[%!]|[=()]", re.MULTILINE)
"""Matches signs of broken code: a magic or a shell command, an assignment, or a call."""


def is_only_prose(source: str) -> bool:
    """Return True if the source is only prose: text that is not Python, comments, or an unused
    string.
    """
    tree = tree_of(source)
    if tree and tree.body:
        values = [
            statement.value if isinstance(statement, ast.Expr) else None for statement in tree.body
        ]
        return all(
            isinstance(value, ast.Constant) and isinstance(value.value, str) for value in values
        )
    # A cell that parses but has no statements consists of comments.
    has_only_comments = tree is not None
    return has_only_comments or not _CODE_SYMBOLS.search(source) or is_sentence(source)


def is_sentence(text: str) -> bool:
    """Return True if the text is a sentence. Words in parentheses are ignored.

    >>> (
    ...     is_sentence("The history is gone (compacted), so list again."),
    ...     is_sentence("deliver append_entries n1->n2"),
    ... )
    (True, False)
    """
    text = " ".join(text.split())
    words = re.findall(r"[^\W\d_]{2,}", text)  # two or more letters
    chinese_characters = re.findall("[\u3400-\u9fff]", text)
    if len(words) + len(chinese_characters) < MIN_SENTENCE_WORDS:
        return False
    prose_length = sum(char.isalpha() or char in " ,.;'，。；：、" for char in text)
    return prose_length >= MIN_PROSE_RATIO * len(text)


def contains_prose(source: str) -> bool:
    """Return True if a code cell contains a sentence, a single word, or text that is not code."""
    tree = tree_of(source)
    if tree is None:
        return True
    is_word = (
        len(tree.body) == 1
        and isinstance(tree.body[0], ast.Expr)
        and isinstance(tree.body[0].value, ast.Name)
    )
    texts = list(_find_comments_and_strings(source))
    # A sentence may be spread over several comments, so also try them joined.
    return is_word or any(map(is_sentence, [*texts, " ".join(texts)]))


def _find_comments_and_strings(source: str) -> Iterator[str]:
    """Return the comments and strings in a piece of code."""
    try:
        for token in tokenize.generate_tokens(io.StringIO(source).readline):
            if token.type in (tokenize.COMMENT, tokenize.STRING, tokenize.FSTRING_MIDDLE):
                yield token.string.strip("#'\" \n")
    except tokenize.TokenError, SyntaxError, ValueError:
        return


@lru_cache(maxsize=512)  # most cells in a notebook are the same for the whole class
def extract_added_sentences(source: str, released: str) -> str:
    r"""Return the sentences next to the code of a cell: comments and strings that are not in the
    released cell.

    >>> extract_added_sentences(
    ...     "# Sum up\nx = 1  # It stays safe, since a majority knows.", "# Sum up\nx = 0"
    ... )
    'It stays safe, since a majority knows.'
    """
    if is_only_prose(source):
        return "\n".join(line for line in source.splitlines() if line not in released)
    return "\n".join(
        text
        for text in _find_comments_and_strings(source)
        if text not in released and is_sentence(text)
    )
