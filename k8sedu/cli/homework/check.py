"""`k8sedu homework check FILE`: run the checks in a student's notebook and print hints. The
student's code runs on the student's machine: in the sandbox if there is one, otherwise in a
separate process. The file does not contain the hidden checks, so passing these checks does not
guarantee full points.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import click

from k8sedu.cli.options import INPUT_FILE
from k8sedu.language import Words, using_language
from k8sedu.text.control_characters import escape_controls

if TYPE_CHECKING:
    from k8sedu.homework.marking.results import QuestionResult, Result


@click.command("check")
@click.argument("file", type=INPUT_FILE)
@click.argument("questions", nargs=-1, metavar="[QUESTION]...")
def command(file: Path, questions: tuple[str, ...]) -> None:
    """Check all questions, or only the named ones, in a student's notebook FILE. The exit code is 1
    if a check fails.
    """
    from k8sedu.homework.reports import visible

    _print_other_release(file)  # first, because the notebook may not even run with this one
    result = visible.check_file(file)
    question_ids = [question.id for question in result.questions]
    for name in questions:
        if name not in question_ids:
            raise click.UsageError(
                f"unknown question {name!r}, expected one of {', '.join(question_ids)}"
            )
    selected_questions = [
        question for question in result.questions if question.id in questions or not questions
    ]
    with using_language(result.language):
        for text in _format_result(result, selected_questions):
            click.echo(escape_controls(text))
    sys.exit(any(not check.holds for question in selected_questions for check in question.checks))


def _print_other_release(file: Path) -> None:
    from k8sedu.homework.assignment import notebook, released_by

    submitted = notebook.read(file)
    prose = "".join(cell.source for cell in submitted.cells[:1] if cell.kind == "markdown")
    with using_language("zh" if re.search("[\u4e00-\u9fff]", prose) else "en"):
        if notice := released_by.describe_other_release(released_by.read_release(submitted)):
            click.echo(notice)


def _format_result(result: Result, selected_questions: list[QuestionResult]) -> Iterator[str]:
    """Yield the lines to print, in the chosen language."""
    from k8sedu.homework.reports import visible

    for note in result.notes:
        yield Words(f"note: {note}", f"注意：{note}").in_()
    for question in selected_questions:
        yield from visible.lines(question)
    if not result.sandboxed:
        english = "This machine has no sandbox, so your code ran in a separate process."
        yield Words(english, "这台机器上没有沙箱：你的代码在单独的进程里运行。").in_()
    yield Words("More checks may run during grading.", "批改时可能还会运行更多检查。").in_()
