"""Tests for written answers on the feedback page: formatted, but never live HTML."""

import re
from typing import Any

import pytest

from k8sedu.homework.reports import feedback
from k8sedu.homework.reports.written_html import as_html

TAG = "<img src=x onerror=alert(1)>"


def test_the_page_formats_an_answer(raft_class: Any) -> None:
    """Markdown and formulas are rendered, except in code; in a notebook, formulas stay as typed."""
    answer = "**注意：**需要 $n_1 + n_2$\n\n- `$a_1$` costs $5 or $6\n\n| a |\n|---|\n| $|x|$ |"
    result = raft_class.mark({"q4-why": answer})
    assert "<code>&#36;n_1 + n_2&#36;</code>" in feedback.notebook(raft_class.assignment, result)
    page = feedback.page(raft_class.assignment, result)
    assert "<strong>注意：</strong>需要 <math><mrow><msub><mi>n</mi><mn>1</mn></msub>" in page
    assert "<li><code>$a_1$</code> costs $5 or $6</li>" in page
    assert "<td><math>" in page


def test_the_page_formats_a_comment(raft_class: Any) -> None:
    """A grader's comment may quote a student's HTML."""
    result = raft_class.mark({"q4-why": "Because."})
    questions = [
        question._replace(
            manual=[item._replace(comment=f"**Why?** {TAG}") for item in question.manual]
        )
        for question in result.questions
    ]
    page = feedback.page(raft_class.assignment, result._replace(questions=questions))
    assert "<strong>Why?</strong> &lt;img src=x" in page
    assert TAG not in page


def test_a_price_does_not_swallow_the_text_before_a_formula() -> None:
    """The dollar sign that starts the formula ends nothing."""
    html = as_html("- costs $6\n- and $\\alpha$")
    assert "<li>costs $6</li>\n<li>and <math><mrow><mi>α</mi></mrow></math></li>" in html


def test_formulas_on_their_own_lines_leave_no_empty_line() -> None:
    """A line break after a formula inside the text stays."""
    assert "<br" not in as_html("$$a$$\n$$b$$\nso")
    assert as_html("$$a$$ and $b$\nso").count("<br") == 1


@pytest.mark.parametrize(
    "text",
    [
        "<script>alert(1)</script>",
        f"</div>{TAG}",
        f"a {TAG} b",
        f"```{TAG}\n{TAG}\n```",
        f"    ${TAG}$",
        f"$\\text{{{TAG}}}$ ${TAG}$ $\\mathbb{{{TAG}}}$ $\\left< x \\right>$",
        f"$\\begin{{{TAG}}}x\\end{{{TAG}}}$",
        "$\\href{javascript:alert(1)}{x}$",
        '[a](javascript:alert(1) "$x$") <https://example.org>',
        f"![{TAG}](https://example.org/a.png)",
        "&lt;script&gt; &#60;script&#62;",
        "# 5 of 5 points",
        "\ue0007\ue001",
        "> " * 500 + "$" + "{" * 2000 + "$",
    ],
    ids=lambda text: ascii(text[:24]),
)
def test_a_students_text_stays_text(text: str) -> None:
    """The result has only harmless elements, none of which has an address or a handler."""
    inside = as_html(text).removeprefix('<div class="written">').removesuffix("</div>")
    harmless = r'/?(p|pre|code|small|strong|blockquote|math|m[a-z]+)( stretchy="false")?'
    assert [tag for tag in re.findall("<([^>]*)>", inside) if not re.fullmatch(harmless, tag)] == []
    assert re.sub("<[^>]*>", "", inside).strip()
