"""Tests for notebooks without answers: they run from top to bottom, and list the missing ones."""

import ast
from types import SimpleNamespace

import pytest

from k8sedu.homework.assignment.unanswered import PlaceholderReplacer, continue_after_placeholders


def test_only_the_line_that_was_given_out_is_replaced(capsys: pytest.CaptureFixture[str]) -> None:
    """Only the error of the released placeholder is replaced, not the student's own errors, and not
    that of a function without an answer.
    """
    names: dict[str, object] = {}
    cell = (
        "before = 1\nraise NotImplementedError()\ndef legal(logs):\n    raise"
        " NotImplementedError()\nafter = 2"
    )
    exec(compile(PlaceholderReplacer().visit(ast.parse(cell)), "q1", "exec"), names)
    assert (names["before"], names["after"], "Not answered yet" in capsys.readouterr().out) == (
        1,
        2,
        True,
    )
    with pytest.raises(NotImplementedError):
        names["legal"]([])  # type: ignore[operator]  # the cell has defined it
    with pytest.raises(NotImplementedError, match="mine"):
        exec(
            compile(
                PlaceholderReplacer().visit(ast.parse("raise NotImplementedError('mine')")),
                "q2",
                "exec",
            ),
            {},
        )


def test_a_notebook_learns_it_once() -> None:
    """Importing the package again changes nothing, and neither does importing it outside a
    notebook.
    """
    shell = SimpleNamespace(ast_transformers=[])
    continue_after_placeholders(shell)
    continue_after_placeholders(shell)
    continue_after_placeholders(None)
    assert len(shell.ast_transformers) == 1
