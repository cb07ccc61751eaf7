"""Write one feedback page per student, which shows each question, what the answer did, and the
points that it earned.

If a model can draw an answer, the page contains the picture, such as the run of a student's
schedule in a player that the student can step through. The page never contains the text of a test
or of a reference answer. It is a single file, needs no network, and follows the reader's light or
dark theme.

`disclosed` decides which results the student may read now.

Left out: a page for the whole class. Open `grades.csv` in a spreadsheet instead.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from html import escape
from pathlib import Path
from typing import Any

from k8sedu.homework.assignment.assignment import (
    Assignment,
    Question,
)
from k8sedu.homework.assignment.notebook import to_text
from k8sedu.homework.marking.late import describe_penalty
from k8sedu.homework.marking.manual_points import reason
from k8sedu.homework.marking.marking import assembled, import_models
from k8sedu.homework.marking.results import (
    CheckResult,
    ManualResult,
    QuestionResult,
    Result,
)
from k8sedu.homework.remarks import Kind, kind_of
from k8sedu.homework.reports.answer_pictures import draw_answers
from k8sedu.homework.reports.disclosed import conceal_hidden_checks, reveal_hidden_checks
from k8sedu.homework.reports.page_labels import label_tag
from k8sedu.homework.reports.question_html import find_prompt, read_given, render_prose
from k8sedu.homework.reports.report import strip_points_from_title
from k8sedu.homework.submissions.students import place_name
from k8sedu.host.gc_pauses import short_lived
from k8sedu.host.processes import pool, processors
from k8sedu.language import Words, inflect, using_language
from k8sedu.outputs.private import create_private_folder, write_private
from k8sedu.stage.widgets.sentence import format_inline_code

PICTURE_MAX = 1_500_000
REPEATED_MAX = 160
"""A longer fault is not repeated in the next row."""
MIN_PAGES_FOR_POOL = 8
"""Minimum number of pages for which starting more processes saves time."""

WORDS = {
    "points": Words("{} of {} {noun}", "{} / {} 分"),
    "open": Words(
        "Answers still to be graded: {}. The points are not final.",
        "还有 {} 个回答等待人工批阅，分数尚未最终确定。",
    ),
    "other": Words(
        "They test different cases from the checks in your notebook.",
        "它们检查的情况与笔记本里的检查不同。",
    ),
    "only": Words(
        "Only these checks grade this answer. Your instructor can reveal what they found.",
        "这个回答只由这些检查评分。教师可以公布检查的详情。",
    ),
    "not checked": Words(
        "They could not be completed.",
        "这些检查未能完成。",
    ),
    "some unchecked": Words(
        "Some answers could not be checked.",
        "有些答案未能检查。",
    ),
    "time": Words("Time ran out before they finished.", "这些检查还没完成，时间就用完了。"),
    "all": Words(
        "No points, because another check of this test cell fails: the cell is all or nothing.",
        "此测试单元的检查须全部通过才得分；另有检查未通过，因此不得分。",
    ),
    "later": Words(
        "They test different cases from the checks in your notebook, and a function that is right"
        " only for these earns nothing. Their points follow after the last deadline ({}).",
        "它们检查的情况与笔记本里的检查不同；只对笔记本里的情况正确的函数不得分。"
        "得分在最后的截止时间（{}）之后公布。",
    ),
    "not final": Words(
        "Hidden checks for up to {} more points follow after the last deadline ({}).",
        "隐藏检查最多还有 {} 分，在最后的截止时间（{}）之后公布。",
    ),
    "times": Words(" Submitted: {}, due: {}.", "提交于 {}，截止时间为 {}。"),
    "unsandboxed": Words("Graded without a sandbox.", "批改时未使用沙箱。"),
    "hidden": Words("hidden checks: {}", "隐藏检查：{} 项"),
    "holds": Words("passes", "通过"),
    "fails": Words("fails", "未通过"),
    "yours": Words("Your answer", "你的回答"),
    "asked": Words("What was asked", "题目"),
    "did": Words("What happens in the model", "模型中的情况"),
    "waits": Words("not graded yet", "等待批阅"),
    "empty": Words("No answer.", "未作答。"),
    "missing": Words("Nothing was submitted.", "没有提交作业。"),
    "refused": Words("Nothing was graded.", "没有可批改的内容。"),
    "failed": Words(
        "The automatic grading failed; a person will grade it.", "自动批改未能完成，将由人工处理。"
    ),
    "waiting": Words("Your submission has not been graded yet.", "你提交的作业尚未批改。"),
    "unsettled": Words(
        "A grader still has to review this result. The points are not final.",
        "这份成绩还需要批改人复核，分数尚未最终确定。",
    ),
    "same": Words("for the same reason", "原因同上"),
    "hint": Words("Hint: ", "提示："),
    "check": Words("check", "检查项"),
    "result": Words("result", "结果"),
    "rubric": Words("A complete answer", "完整回答应包含"),
}

STYLE = Path(__file__).with_suffix(".css").read_text(encoding="utf-8")


def page(
    assignment: Assignment,
    result: Result,
    *,
    language: str | None = None,
    reveal: bool = False,
    refused_files: Sequence[str] = (),
) -> str:
    """Return the feedback for one student as an HTML page. If `reveal` is set, hidden checks are
    shown like visible ones, and written answers with their rubrics.
    """
    result = reveal_hidden_checks(result) if reveal else conceal_hidden_checks(result)
    lang = language or assignment.language
    title = f"{title_of(assignment)} · {result.student}"
    questions = {question.id: question for question in assignment.questions}
    with using_language(lang):
        pictures, player = _share_one_player(draw_answers(assignment, result))
    question_results = [question for question in result.questions if question.id in questions]
    given = read_given(assignment, result)
    sections = "".join(
        _render_section(
            assignment, result, question, pictures.get(question.id, ()), lang, given=given
        )
        for question in question_results
    )
    if result.status == "graded":
        body = _render_overview(questions, question_results, lang) + sections
    else:
        is_withdrawn = Kind.WITHDRAWN in map(kind_of, result.flags)
        status = "refused" if is_withdrawn else result.status
        body = f"<p>{escape(WORDS[status].in_(lang))}</p>"
    label = label_tag(assignment.notebook, result, refused_files)
    header = _render_header(title, assignment, result, lang)
    return (
        f'<!doctype html>\n<html lang="{lang}"><head><meta charset="utf-8"><meta name="viewport"'
        f' content="width=device-width">{label}'
        f"<title>{escape(title)}</title><style>{STYLE}</style></head>\n"
        f"<body><header>{header}</header>\n{body}{player}</body></html>\n"
    )


def _share_one_player(
    pictures: dict[str, tuple[str, ...]],
) -> tuple[dict[str, tuple[str, ...]], str]:
    """Return the pictures without their copies of the player, and one copy for the whole page."""
    if not any(
        'class="k8sedu-film"' in picture for group in pictures.values() for picture in group
    ):
        return pictures, ""
    # These are slow to load, and only a page with animations needs them.
    from k8sedu.web.pages.outputs import PLAYER
    from k8sedu.web.pages.page import render_player_scripts

    stripped = {
        question: tuple(picture.replace(PLAYER, "") for picture in group)
        for question, group in pictures.items()
    }
    return stripped, render_player_scripts()


def notebook(
    assignment: Assignment, result: Result, *, language: str | None = None, reveal: bool = False
) -> str:
    """Return the feedback as a notebook with text but without films, for a platform that returns
    feedback under the notebook's own name.
    """
    result = reveal_hidden_checks(result) if reveal else conceal_hidden_checks(result)
    lang = language or assignment.language
    results_by_id = (
        {question.id: question for question in result.questions}
        if result.status == "graded"
        else {}
    )
    parts = [_render_header(f"{title_of(assignment)} · {result.student}", assignment, result, lang)]
    question_results = [
        results_by_id[question.id]
        for question in assignment.questions
        if question.id in results_by_id
    ]
    given = read_given(assignment, result)
    # Jupyter may remove MathML's tags, which would turn a fraction into two digits.
    parts += [
        _render_section(assignment, result, question, (), lang, given=given, has_mathml=False)
        for question in question_results
    ]
    # Without this, Jupyter asks for a kernel.
    metadata = {"kernelspec": {"name": "python3", "display_name": "Python 3", "language": "python"}}
    return to_text(
        {
            "cells": [_text_cell(part) for part in parts],
            "metadata": metadata,
            "nbformat": 4,
            "nbformat_minor": 4,
        }
    )


def _text_cell(html: str) -> dict[str, Any]:
    """Return a Markdown cell with the HTML in one line, without dollar signs. An empty line would
    end the HTML, and a dollar sign would start a formula.
    """
    return {
        "cell_type": "markdown",
        "metadata": {},
        "source": html.strip().replace("\n", "&#10;").replace("$", "&#36;"),
    }


def title_of(assignment: Assignment) -> str:
    """Return the title of an assignment, from the first heading in its notebook."""
    first = next((cell.source for cell in assignment.notebook.cells if cell.kind == "markdown"), "")
    heading = re.search(r"^#\s+(.+)$", first, re.MULTILINE)
    return heading[1].strip() if heading else assignment.name


def _render_header(title: str, assignment: Assignment, result: Result, lang: str) -> str:
    points = _format_score(result.points, result.max, lang)
    head = f'<div class="head"><h1>{escape(title)}</h1><span class="points">{points}</span></div>'
    section_ids = (
        {question.id for question in result.questions} if result.status == "graded" else set()
    )
    by_hand = [
        reason(name, mark, lang) for name, mark in result.changes.items() if name not in section_ids
    ]
    section_questions = [
        question for question in assignment.questions if question.id in section_ids
    ]
    general_notes = [
        note
        for note in result.notes
        if (result.status != "missing" or kind_of(note) is Kind.NOTE)
        and not any(_is_about_question(note, question) for question in section_questions)
    ]
    notes = [*_describe_status(result, lang), *by_hand, *general_notes]
    return head + "".join(f'<p class="note">{escape(note)}</p>' for note in notes)


def _format_score(points: float, max_points: float, lang: str) -> str:
    return (
        WORDS["points"]
        .in_(lang)
        .format(f"{points:g}", f"{max_points:g}", noun=inflect(max_points, "point"))
    )


def _is_about_question(note: str, question: Question) -> bool:
    """Return True if a note is about a cell that belongs to this question."""
    return any(
        re.search(rf"(?<![\w-]){re.escape(cell.grade_id)}(?![\w-])", note)
        for cell in question.cells
    )


def _describe_status(result: Result, lang: str) -> Iterator[str]:
    if result.open:
        yield WORDS["open"].in_(lang).format(len(result.open))
    if not all(question.is_checked or question.hand for question in result.questions):
        yield WORDS["some unchecked"].in_(lang)
    if result.unsettled and not result.open:
        yield WORDS["unsettled"].in_(lang)
    hidden_points = sum(
        check.max
        for question in result.questions
        for check in question.checks
        if check.hidden and result.until and not question.hand
    )
    if hidden_points:
        yield (
            WORDS["not final"]
            .in_(lang)
            .format(f"{round(hidden_points, 2):g}", format_to_minute(result.until))
        )
    if delay := describe_penalty(result, lang):
        times = map(format_to_minute, (result.submitted, result.due))
        yield delay + (WORDS["times"].in_(lang).format(*times) if result.deadline else "")
    if not result.sandboxed:
        yield WORDS["unsandboxed"].in_(lang)


def _render_overview(
    questions: Mapping[str, Question], results: Iterable[QuestionResult], lang: str
) -> str:
    """Return an overview of the points for each question, with links to the questions."""
    ungraded_note = f" <small>{WORDS['waits'].in_(lang)}</small>"
    rows = []
    for result in results:
        title = format_inline_code(strip_points_from_title(questions[result.id].title))
        link = f'<a href="#{escape(result.id)}">{title}</a>'
        note = ungraded_note if _is_open(result) else ""
        percent = 100 * result.points / (result.max or 1)
        bar = f'<i style="background-size:{percent:.0f}% 100%"></i>'
        rows.append(f"<span>{link}{note}</span>{bar}<b>{result.points:g} / {result.max:g}</b>")
    return f'<nav class="over">{"".join(rows)}</nav>\n'


def _is_open(result: QuestionResult) -> bool:
    return result.hand is None and any(manual.points is None for manual in result.manual)


def _render_section(
    assignment: Assignment,
    submission: Result,
    result: QuestionResult,
    pictures: Iterable[str],
    lang: str,
    *,
    given: Any,
    has_mathml: bool = True,
) -> str:
    """Return the section of one question: its text, the answer, what the answer did, and the points
    that it earned.
    """
    question = next(question for question in assignment.questions if question.id == result.id)
    code = dict((*submission.code, *submission.as_typed))
    notes = [reason(result.id, result.hand, lang)] if result.hand else []
    notes += [note for note in submission.notes if _is_about_question(note, question)]
    points = _format_score(result.points, result.max, lang)
    answers = [
        code[cell.grade_id] for cell in question.cells if cell.is_answer and cell.grade_id in code
    ]
    title = format_inline_code(strip_points_from_title(question.title))
    parts = [f'<div class="head"><h2>{title}</h2><span class="points">{points}</span></div>']
    parts += [f'<p class="note">{escape(note)}</p>' for note in notes]
    prose = render_prose(question.prose, given)
    parts.append(f"<details><summary>{WORDS['asked'].in_(lang)}</summary>{prose}</details>")
    summary = f"<summary>{WORDS['yours'].in_(lang)}</summary>"
    parts += [f"<details open>{summary}<pre>{escape(source)}</pre></details>" for source in answers]
    if result.checks:
        parts.append(_render_checks(submission, result, lang))
    for picture in pictures:
        parts.append(f'<p><b>{WORDS["did"].in_(lang)}</b></p><div class="film">{picture}</div>')
    for answer in result.manual:
        parts.append(render_prose(find_prompt(assignment, answer.id), given))
        parts.append(_render_manual_answer(answer, lang, has_mathml=has_mathml))
    return f'<section id="{escape(result.id)}">{"".join(parts)}</section>\n'


def _render_checks(submission: Result, result: QuestionResult, lang: str) -> str:
    hidden = [check for check in result.checks if check.hidden]
    rows = [_render_check_row(check, result, lang) for check in result.checks if not check.hidden]
    if hidden:
        rows.append(_render_hidden_row(hidden, submission, result, lang))
    head = f"<th>{WORDS['check'].in_(lang)}</th><th>{WORDS['result'].in_(lang)}</th><th></th>"
    return f'<table class="checks"><tr>{head}</tr>{"".join(rows)}</table>'


def _render_check_row(check: CheckResult, result: QuestionResult, lang: str) -> str:
    """Return the table row for one check."""
    fault = f"{check.answer} {check.fault}" if check.fault else ""
    # If a check of the answer's form has found this fault, the hint is about something else.
    earlier = result.checks[: result.checks.index(check)]
    is_repeated = any(
        other.fault == check.fault and not (other.max or other.hidden) for other in earlier
    )
    hint = f"{WORDS['hint'].in_(lang)}{check.hint}" if check.hint and not is_repeated else ""
    visible_rows = [
        (other.answer, other.fault, other.data) for other in earlier if not other.hidden
    ]
    repeats_row_above = visible_rows[-1:] == [(check.answer, check.fault, check.data)]
    if len(fault) > REPEATED_MAX and repeats_row_above:
        fault = WORDS["same"].in_(lang)
    parts = (fault.removesuffix("."), hint) if hint else (fault,)
    text = Words(". ", "。").in_(lang).join(filter(None, parts))
    text = text or _explain_forfeit([check], result, lang)
    data = "".join(item.html() for item in check.data)
    points = _format_fraction(check.points, check.max) if check.max else ""
    sign = _render_unchecked_sign([check], lang) or _render_sign(lang, holds=check.holds)
    return _render_row(check.label, f"{sign}{_render_message(text, data)}", points)


def _render_hidden_row(
    hidden: Sequence[CheckResult], submission: Result, result: QuestionResult, lang: str
) -> str:
    """Return one row for all hidden checks of a question. It shows neither a name nor a value,
    because they would reveal the test. A fault that does not depend on the test is shown.
    """
    label = WORDS["hidden"].in_(lang).format(len(hidden))
    if submission.until:  # the last deadline of the class has not passed yet
        return _render_row(
            label,
            _render_message(WORDS["later"].in_(lang).format(format_to_minute(submission.until))),
            "",
        )
    faults = [check.fault for check in hidden if check.fault]
    text = (
        _explain_hidden_faults(faults, result, lang)
        if faults
        else _explain_forfeit(hidden, result, lang)
    )
    max_points = sum(check.max for check in hidden)
    points = (
        _format_fraction(sum(check.points for check in hidden), max_points) if max_points else ""
    )
    has_partial_credit = faults and any(check.points for check in hidden)
    sign = "" if has_partial_credit else _render_sign(lang, holds=not faults)
    sign = _render_unchecked_sign(hidden, lang) or sign
    return _render_row(label, f"{sign}{_render_message(text)}", points)


def _explain_hidden_faults(faults: Sequence[str], result: QuestionResult, lang: str) -> str:
    """Return as much about the faults of hidden checks as reveals nothing about their tests."""
    kinds = set(map(kind_of, faults))
    if Kind.NOT_CHECKED in kinds:
        return WORDS["not checked"].in_(lang)
    visible_checks = [check for check in result.checks if not check.hidden]
    # An error that a visible check already shows reveals nothing new.
    general_faults = {
        check.fault
        for check in visible_checks
        if check.value is None and kind_of(check.fault) not in (Kind.TIMEOUT, Kind.BLOCKED)
    }
    disclosable = [
        fault for fault in faults if fault in general_faults or kind_of(fault) is Kind.UNANSWERED
    ]
    if disclosable:
        return " ".join(dict.fromkeys(disclosable))
    if Kind.TIMEOUT in kinds:
        return WORDS["time"].in_(lang)
    return WORDS["other" if any(check.max for check in visible_checks) else "only"].in_(lang)


def _explain_forfeit(
    passed_checks: Sequence[CheckResult], result: QuestionResult, lang: str
) -> str:
    """Return the explanation if one of these checks passes, but another has taken its points."""
    is_lost = any(check.max and not check.points for check in passed_checks)
    if is_lost and not result.is_checked:
        return WORDS["some unchecked"].in_(lang)
    return (
        WORDS["all"].in_(lang)
        if is_lost and not all(check.holds for check in result.checks)
        else ""
    )


def _render_row(label: str, state: str, points: str) -> str:
    return f'<tr><td>{escape(label)}</td><td>{state}</td><td class="n">{points}</td></tr>'


def _format_fraction(points: float, max_points: float) -> str:
    return f"{round(points, 2):g} / {round(max_points, 2):g}"


def _render_unchecked_sign(row_checks: Sequence[CheckResult], lang: str) -> str:
    """Return the sign for a row that neither passes nor fails, or "" for any other row."""
    if all(kind_of(check.fault) is not Kind.NOT_CHECKED for check in row_checks):
        return ""
    return f'<span class="sign">? {Words("not checked", "未检查").in_(lang)}</span>'


def _render_sign(lang: str, *, holds: bool) -> str:
    sign, word, kind = ("✓", "holds", "good") if holds else ("✗", "fails", "bad")
    return f'<span class="sign {kind}">{sign} {WORDS[word].in_(lang)}</span>'


def _render_message(text: str, data: str = "") -> str:
    return f'<div class="said">{escape(text)}{data}</div>'


def format_to_minute(date: str) -> str:
    """Shorten `2026-12-01T18:00:00+01:00` to `2026-12-01 18:00`."""
    return f"{date[:10]} {date[11:16]}"


def _render_manual_answer(manual: ManualResult, lang: str, *, has_mathml: bool) -> str:
    points = (
        WORDS["waits"].in_(lang) if manual.points is None else f"{manual.points:g} / {manual.max:g}"
    )
    text = (
        _render_answer_text(manual, has_mathml=has_mathml) or f"<p>{WORDS['empty'].in_(lang)}</p>"
    )
    comment = manual.comment and _render_text(manual.comment, has_mathml=has_mathml)
    comment = comment and f'<div class="note">{comment}</div>'
    head = (
        f'<div class="head"><b>{WORDS["yours"].in_(lang)}</b><span'
        f' class="points">{escape(points)}</span></div>'
    )
    items = "".join(
        f"<li>{worth:g}: {escape(criterion)}</li>" for worth, criterion in manual.rubric
    )
    shows_rubric = manual.points is not None and bool(items)
    open_attribute = " open" if shows_rubric and manual.points != manual.max else ""
    rubric = (
        f"<details{open_attribute}><summary>{WORDS['rubric'].in_(lang)}</summary><ul>{items}</ul></details>"
        if shows_rubric
        else ""
    )
    return f"{head}{text}{''.join(_render_drawings(manual))}{comment}{rubric}"


def _render_answer_text(manual: ManualResult, *, has_mathml: bool) -> str:
    if not manual.answer:
        return ""
    if manual.is_code:
        return f"<pre>{escape(manual.answer)}</pre>"
    return _render_text(manual.answer, has_mathml=has_mathml)


def _render_text(markdown: str, *, has_mathml: bool) -> str:
    from k8sedu.homework.reports.written_html import as_html  # mistune is slow to load

    return as_html(markdown, has_mathml=has_mathml)


def _render_drawings(manual: ManualResult) -> Iterator[str]:
    """Return the pictures in an answer, without photos of several megabytes, which stay in the
    notebook.
    """
    for name, content in manual.pictures:
        kind = name.rpartition(".")[2].replace("jpg", "jpeg")
        if (
            kind.isalnum()
            and kind != "html"
            and len(content) < PICTURE_MAX
            and re.fullmatch(r"[A-Za-z0-9+/=]+", content)
        ):
            yield f'<img alt="{escape(name)}" src="data:image/{kind};base64,{content}">'


def write(
    assignment: Assignment,
    results: Iterable[Result],
    folder: Path,
    *,
    language: str | None = None,
    reveal: bool = False,
    editions: Mapping[str, Assignment] = {},
    refused_files: Mapping[str, Sequence[str]] = {},
) -> Iterator[Path]:
    """Write the pages to `FOLDER/STUDENT.html`, and yield each one. The pages of a class are
    written on all processors. `editions` has the other editions by which students were graded.
    """
    create_private_folder(folder)
    all_results = list(results)
    contents = [editions.get(result.edition, assignment).notebook.content for result in all_results]
    digests = [refused_files.get(result.student, ()) for result in all_results]
    task = partial(
        _write_page, f"{assignment.name}.ipynb", folder, language=language, reveal=reveal
    )
    if len(all_results) < MIN_PAGES_FOR_POOL:
        yield from map(task, contents, all_results, digests, strict=False)
        return
    if all(result.is_reproducible for result in all_results):
        import_models(assignment.notebook.content, f"{assignment.name}.ipynb")
    with pool(min(processors(), len(all_results)), fork=True) as processes:
        yield from processes.map(task, contents, all_results, digests)


def _write_page(
    name: str,
    folder: Path,
    content: bytes,
    result: Result,
    refused_files: Sequence[str],
    **options: Any,
) -> Path:
    """Write one page. This can run in any process."""
    path = folder / f"{place_name(result.student)}.html"
    with short_lived():
        text = page(assembled(content, name), result, refused_files=refused_files, **options)
    write_private(path, text)
    return path
