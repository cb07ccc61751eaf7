"""Reads and writes YAML like Kubernetes, and records the line of each part.

PyYAML only parses the structure. `yaml.words` decides what an unquoted word means, by the rules of
kubectl's parser.

Source: sigs.k8s.io/yaml (goyaml.v2); YAML 1.1.
Left out: binary values and custom tags; they are errors.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache, cached_property
from typing import TYPE_CHECKING, Any

from k8sedu.kube.api.yaml.words import YamlError, plain_word, scalar

if TYPE_CHECKING:
    from k8sedu.kube.api.yaml.lines import Part

__all__ = ["Document", "YamlError", "documents", "line_of", "plain_word", "scalar", "to_text"]


class Document:
    """One document in a YAML stream: its value, and the lines of its parts.

    Args:
        value: plain data.
        text: the text that contains it.
        start: the position of its start in the text.
        end: the position of its end.
        line: the number of lines before it.
    """

    def __init__(self, value: Any, text: str, start: int, end: int, line: int) -> None:
        self.value = value
        self._text = text
        self._start = start
        self._end = end
        self._line = line

    @cached_property
    def node(self) -> Part:
        """The line structure of the document. It is created on first use, because that takes
        longer than parsing the value.
        """
        from k8sedu.kube.api.yaml.lines import Lines

        column = self._start - self._text.rfind("\n", 0, self._start) - 1
        with _convert_parser_errors(self._text):
            return Lines(" " * column + self._text[self._start : self._end], self._line).document()


def documents(text: str, twice: list[YamlError] | None = None) -> Iterator[Document]:
    r"""Yield the documents in a YAML stream, except for empty ones.

    Args:
        text: YAML.
        twice: a list to which duplicate keys of a mapping are added. The last value of a duplicate
            key then applies, as in kubectl. Without this list, a duplicate key is an error.

    >>> [
    ...     found.value
    ...     for found in documents(
    ...         "a: 1e3\n---\n---\n- 0644\n- 22:22\n- 2026-01-01\n- 'yes'\n- no\n"
    ...     )
    ... ]
    [{'a': 1000.0}, [420, '22:22', '2026-01-01', 'yes', False]]

    Raises:
        YamlError: the text is not valid YAML, or exceeds the limits in `yaml.values`.
    """
    from k8sedu.kube.api.yaml.values import Builder

    with _convert_parser_errors(text):
        for value, start, end in Builder(text, twice).documents():
            if value is not None:
                yield Document(value, text, start.index, end.index, start.line)


@contextmanager
def _convert_parser_errors(text: str) -> Iterator[None]:
    """Convert errors of the parser to `YamlError`."""
    import yaml

    try:
        yield
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise YamlError.for_syntax(
            mark.line + 1 if mark else 1, str(error.problem or error.context)
        ) from None
    except yaml.reader.ReaderError as error:
        code = error.character if isinstance(error.character, int) else ord(error.character)
        line = text.count("\n", 0, max(text.find(chr(code)), 0)) + 1
        raise YamlError.for_syntax(line, f"the character U+{code:04X} is not allowed") from None


def line_of(node: Part, path: str) -> int:
    r"""Return the line of the part at a path, or of the nearest existing part above it.

    >>> document = next(documents("spec:\n  containers:\n  - name: c\n    image: 3\n"))
    >>> (
    ...     line_of(document.node, "spec.containers[0].image"),
    ...     line_of(document.node, "spec.containers[0].command"),
    ... )
    (4, 3)
    """
    while path and (step := node.step(path)) is not None:
        node, path = step
    return node.line


TEXTS = {f"tag:yaml.org,2002:{name}" for name in ("str", "yaml", "value", "merge")}
"""The parser's tags for words that are strings in Kubernetes. They include the tags of `*`, `=` and
`<<`.
"""

# -- writing ---------------------------------------------------------------------------------------


def to_text(value: Any, *, sorts_keys: bool = True) -> str:
    r"""Return plain data as kubectl prints it: sorted keys, lists without indentation, and quotes
    around strings that would otherwise be parsed as something else.

    >>> print(
    ...     to_text({"b": ["1e3", "on", "v1"], "a": "2026-01-01T00:00:00Z", "c": "two\nlines\n"}),
    ...     end="",
    ... )
    a: "2026-01-01T00:00:00Z"
    b:
    - "1e3"
    - "on"
    - v1
    c: |
      two
      lines
    """
    import yaml

    text: str = yaml.dump(
        value, Dumper=_build_dumper(), sort_keys=sorts_keys, allow_unicode=True, width=80
    )
    return text


@cache
def _build_dumper() -> Any:
    import yaml

    base: Any = getattr(yaml, "CSafeDumper", yaml.SafeDumper)

    class Dumper(base):  # type: ignore[misc]  # the base class is chosen at run time
        """Quotes the same strings as kubectl."""

        def ignore_aliases(self, data: Any) -> bool:  # noqa: ARG002 (the parser's name and form)
            """Write repeated values in full, because kubectl does not use anchors."""
            return True

    def represent_string(dumper: Any, string: str) -> Any:
        tag = dumper.resolve(yaml.ScalarNode, string, (True, False)) if string else None
        needs_quotes = tag not in TEXTS or not isinstance(plain_word(string), str)
        style = None
        if "\n" in string.strip("\n") or (string.endswith("\n") and string.strip()):
            style = "|"
        elif needs_quotes:
            style = '"'
        return dumper.represent_scalar("tag:yaml.org,2002:str", string, style=style)

    Dumper.add_representer(str, represent_string)
    return Dumper
