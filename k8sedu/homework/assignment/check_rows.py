"""Show the results of a question's checks in a student's notebook, as text or as HTML."""

from collections.abc import Sequence
from html import escape
from textwrap import indent
from typing import NamedTuple, Protocol

from k8sedu.homework.assignment.check_data import Data
from k8sedu.language import Words

MORE_CHECKS = Words(". More checks run when it is graded.", "。批改时还会运行更多检查。")
SAME_CHECKS = Words(". Grading runs the same checks.", "。批改时运行的就是这些检查。")


class Checked(Protocol):
    """What a check adds to the head of its report."""

    @property
    def reminder(self) -> str:
        """The result of `Judge.remind`."""

    @property
    def is_final(self) -> bool:
        """The same as `Judge.is_final`."""


class Row(NamedTuple):
    """The result of one check. Its message is empty if it passes."""

    label: str
    message: str
    data: tuple[Data, ...]

    def format_failure(self) -> str:
        """Return a failed check as text."""
        line = f"  ✗ {self.label}: {self.message}"
        return "\n".join([line, *(indent(item.text(), "    ") for item in self.data)])

    def render(self) -> str:
        """Return the check as a row of an HTML table."""
        texts = ("✗" if self.message else "✓", self.label, self.message)
        data = "".join(item.html() for item in self.data)
        cells = "".join(f"<td style='text-align:left'>{escape(text)}</td>" for text in texts)
        # The data goes inside the last cell, unescaped.
        cells = cells.removesuffix("</td>") + f"{data}</td>"
        return f"<tr>{cells}</tr>"


def list_reminders(findings: Sequence[Checked]) -> list[str]:
    """Return what the student should know apart from the results."""
    return [*filter(None, dict.fromkeys(finding.reminder for finding in findings))]


def render_head(question: str, summary: str, findings: Sequence[Checked]) -> str:
    """Return the paragraphs above the table."""
    ending = SAME_CHECKS if all(finding.is_final for finding in findings) else MORE_CHECKS
    reminders = "".join(f"<p><b>{escape(text)}</b></p>" for text in list_reminders(findings))
    return f"<p><b>{escape(question)}</b>: {summary}{ending.in_()}</p>{reminders}"


def render_points(earned: float, points: float, findings: Sequence[Checked]) -> str:
    """Return a paragraph with the points, unless further checks of the grader could change them."""
    if not all(finding.is_final for finding in findings):
        return ""
    rounded = round(earned, 2)
    words = Words(f"Points: {rounded:g} of {points:g}.", f"得分：{rounded:g}（满分 {points:g}）。")
    return f"<p>{words.in_()}</p>"
