"""Tables, anchors and docstrings as Markdown."""

import re
import textwrap
from collections.abc import Iterable, Sequence

SECTION = re.compile(r"(Args|Attributes|Returns|Yields|Raises):")
ITEM = re.compile(r"^([*\w., ]+?): ", re.MULTILINE)
CODE_SPAN = re.compile(r"(`[^`]*`)")


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table whose cells may contain line breaks and vertical bars."""
    lines = [
        " | ".join(" ".join(cell.split()).replace("|", r"\|") for cell in row)
        for row in (head, ["---"] * len(head), *rows)
    ]
    return "".join(f"| {line} |\n" for line in lines)


def code(text: str, language: str = "text") -> str:
    """Return a block of code, which may itself contain a shorter fence."""
    return f"````{language}\n{text}\n````\n"


def spans(names: Iterable[str]) -> str:
    """Return the names as code, separated by commas."""
    return ", ".join(f"`{name}`" for name in names)


def anchor(heading: str) -> str:
    """Return the anchor of a heading, as GitHub and MyST derive it."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def prose(text: str) -> str:
    """Escape what Markdown would take for HTML, such as `<name>` outside of code."""
    parts = CODE_SPAN.split(text)
    parts[::2] = [part.replace("<", r"\<") for part in parts[::2]]
    return "".join(parts)


def docstring(text: str) -> str:
    """Convert a docstring with Google's sections, doctests and indented examples."""
    return "\n\n".join(map(_block, re.split(r"\n\n+(?=\S)", text.strip())))


def _block(text: str) -> str:
    """Convert a paragraph, together with the indented paragraphs that follow it."""
    first, _, rest = text.partition("\n")
    if first.startswith(">>>"):
        return code(text, "pycon")
    if section := SECTION.fullmatch(first):
        name = section[1].replace("Args", "Arguments")
        return f"**{name}**\n\n{_items(textwrap.dedent(rest))}"
    paragraph, _, example = text.partition("\n\n")
    paragraph = re.sub(r"\n(?=Source: |Left out: )", "\n\n", prose(paragraph))
    if not example:
        return paragraph
    return f"{paragraph}\n\n{code(textwrap.dedent(example))}"


def _items(text: str) -> str:
    """Convert lines of the form `name: meaning` to a list."""
    return ITEM.sub(r"- `\1`: ", re.sub(r"\n +", " ", prose(text)))
