r"""Finds typos in input that is not valid YAML: a tab, a full-width colon, a quotation
mark from a word processor.

The parser reports "mapping values are not allowed in this context", and shows a line that looks
correct. Usually that line, or the one above it, contains a character that looks like another one.
The errors here name the character with its code, since it is hard to see.

Source: YAML 1.1, section 5 (characters) and 4.1 (indentation, which may have no tabs).
"""

import re

TYPO_PATTERNS = (
    (re.compile(r"^ *\t"), "a tab in the indentation, expected spaces"),
    (re.compile("\u00a0"), "a no-break space (U+00A0), expected a plain space"),
    (re.compile("\u3000"), "a full-width space (U+3000), expected a plain space"),
    (re.compile("\uff1a"), "a full-width colon (U+FF1A), expected a colon and a space"),
    (
        re.compile("^\\s*[\uff0d\u2013\u2014\u2212] "),
        "a long dash, expected a hyphen",
    ),
    (
        re.compile("[\u200b\u200c\u200d\ufeff]"),
        "an invisible character (such as U+200B); delete it",
    ),
    (
        re.compile("[\u201c\u201d\u201e\u2018\u2019]"),
        'a curly quotation mark, expected a straight one (")',
    ),
    (
        re.compile(r"^\s*(- )?[A-Za-z][\w-]*:[^\s/]"),
        "a colon without a space after it; add the space",
    ),
    (
        re.compile(r"^\s*(//|/\*)"),
        "a comment in another language's syntax; YAML comments begin with #",
    ),
    (
        re.compile(r"^(<<<<<<<|=======|>>>>>>>)"),
        "a git merge conflict marker; resolve the conflict",
    ),
)
"""Pattern of a hard-to-see error in a line → its description."""


SIMPLER_MESSAGES = (
    (
        "mapping values are not allowed",
        (
            "a key in the wrong place: its indentation differs from that of its neighbors, or a"
            " string needs quotes"
        ),
    ),
    ("did not find expected key", "a line whose indentation differs from that of its neighbors"),
    (
        "did not find expected '-' indicator",
        ("a line that does not belong to any item of the list above it; check its indentation"),
    ),
    (
        "could not find expected ':'",
        "a line that is not a key with a value; a key ends with a colon and a space",
    ),
    (
        "cannot start any token",
        "a value that begins with a reserved character; put it in quotes",
    ),
)
"""Message of the parser → a message that is easier to understand."""


_HAS_KEY = re.compile(r"\s*(- +)*[^\s:#]+:(\s|$)|\s*(#|$)")
"""Matches a line with a valid key, such as `- name: web`, or a comment or blank line."""


def simplify_parser_message(problem: str) -> str:
    """Return the parser's message in plain words.

    >>> simplify_parser_message("not valid YAML: while parsing, did not find expected key")
    'not valid YAML: a line whose indentation differs from that of its neighbors'
    """
    return next(
        (f"not valid YAML: {plain}" for message, plain in SIMPLER_MESSAGES if message in problem),
        problem,
    )


def find_typo(text: str, line: int) -> tuple[int, str] | None:
    r"""Return the line and description of the character that makes the input invalid. The parser
    reports the error at `line`, usually one line too late.

    >>> find_typo("kind: Pod\nmetadata:\n\tname: web\n", 3)
    (3, 'a tab in the indentation, expected spaces')
    >>> find_typo("kind：Pod\nmetadata: {}\n", 2)
    (1, 'a full-width colon (U+FF1A), expected a colon and a space')
    >>> find_typo("replicas:4\nselector: {}\ntemplate:\n  metadata: {}\n", 4)
    (1, 'a colon without a space after it; add the space')
    """
    lines = text.split("\n")
    for number in (line, line - 1, line + 1):
        if 0 < number <= len(lines):
            for pattern, description in TYPO_PATTERNS:
                if pattern.search(lines[number - 1]):
                    return number, description
    # a line without a valid key begins a string that continues on the next lines, so the cause may
    # be further up
    for number in range(min(line - 2, len(lines)), 0, -1):
        for pattern, description in TYPO_PATTERNS:
            if pattern.search(lines[number - 1]) and not _HAS_KEY.match(lines[number - 1]):
                return number, description
    return None
