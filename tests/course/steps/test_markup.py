"""Tests for the marks in questions and tasks."""

from k8sedu.course.steps.markup import parts


def test_marks_inside_code_are_text() -> None:
    """A block of code can contain lines that look like marks."""
    marked = parts(
        "Type it.\n\nsolution: Like this:\n    ```\n    hint: no mark\n    ```\ndone: Yes."
    )
    assert [item.mark for item in marked.items] == ["solution", "done"]
    assert marked.text("solution") == "Like this:\n```\nhint: no mark\n```"


def test_a_reply_may_have_several_paragraphs() -> None:
    """All indented lines below a mark belong to it."""
    marked = parts("Who?\n\n(x) you\n    Right.\n\n    Really.\n( ) me")
    assert marked.items[0].more == "Right.\n\nReally."


def test_the_answer_follows_the_line() -> None:
    """The text below `---` is the answer, including its marks."""
    assert parts("Why?\n---\n1. Because.").answer == "1. Because."
