from pathlib import Path
from typing import Any

import pytest

from k8sedu.language import using_language
from k8sedu.web.live import cells


def shown(source: str, *lesson: str) -> list[tuple[str, Any]]:
    """Return what a page shows for a cell; a file is given by name and text, because it is deleted
    after the run.
    """
    found: list[tuple[str, Any]] = []
    cells.run(source, lambda kind, content: found.append((kind, _kept(content))), lesson=lesson)
    return found


def _kept(content: Any) -> Any:
    return (
        (content.name, content.read_text(encoding="utf-8"))
        if isinstance(content, Path)
        else content
    )


def test_a_cell_answers_as_in_a_notebook() -> None:
    """Printed text comes first, then the value of the last line; a semicolon, an assignment and
    None show nothing.
    """
    assert shown("print('a')\n1 + 1") == [("text", "a"), ("text", "\n"), ("text", "2")]
    assert shown("1 + 1;") == shown("x = 1") == shown("None") == shown("") == []


def test_a_file_that_a_cell_writes_reaches_the_reader() -> None:
    """A page has no folder, so it offers the file as a download."""
    assert shown("from pathlib import Path\nPath('a.txt').write_text('x');") == [
        ("file", ("a.txt", "x"))
    ]


@pytest.mark.parametrize(
    ("source", "sentence"),
    [
        ("\nif", "line 2: SyntaxError: invalid syntax"),
        ("def f():\n    return {}['a']\nf()", "line 2: KeyError: 'a'"),
        ("raft.lab(scenario='x')", "line 1: unknown scene 'x', expected one of"),
        ("broken", "in the lesson, line 3: ZeroDivisionError: division by zero"),
        ("exit()", "line 1: "),
        ("\n%pip install pandas", "line 2: a page cannot run Jupyter's own commands"),
        ("open('data.csv')", "line 1: a page cannot open files that the cell has not written"),
        (
            "while True: print('x' * 1_000)",
            "line 1: the cell printed more than 100,000 characters and was stopped",
        ),
    ],
)
def test_a_mistake_is_one_sentence_with_its_place(source: str, sentence: str) -> None:
    """The message names the last line of the user's code, not of the library's."""
    kind, said = shown(source, "\n\nbroken = 1 / 0")[-1]
    assert kind == "error"
    assert said.startswith(sentence)
    assert "\n" not in said


def test_a_mistake_is_told_in_the_language_of_the_page() -> None:
    """The position and the explanation are in Chinese, and Python's own message is unchanged."""
    with using_language("zh"):
        assert shown("x") == [
            ("error", "第 1 行：名称未定义（NameError: name 'x' is not defined）")
        ]
