"""Read the four-week plan in docs/guides/teaching.md, and find the terms that it uses too early.

A week teaches a term of the glossary if it sets that term in bold, in either language: in a lecture
or its notes, or in the required part of a lesson. Assignments and exams teach nothing.

Left out: the order within a week, code cells apart from their `Words`, the labels that views draw,
and terms that the glossary marks as everyday words, such as "watch".
"""

import ast
import json
import re
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import takewhile
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu import quiz
from k8sedu.course import glossary, source, syllabus
from k8sedu.language import LANGUAGES, localize
from k8sedu.quiz.model import Variant

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "guides" / "teaching.md").read_text(encoding="utf-8")
BOLD = re.compile(r"\*\*(.+?)\*\*")
QUESTION_HEADING = re.compile(r"^#+ (\d+)[a-z]?\. ", re.MULTILINE)


class Week(NamedTuple):
    """A row of the plan."""

    number: int
    lectures: list[str]
    lessons: list[int]
    minutes: int
    questions: list[tuple[str, str]]
    points: int
    exam_topics: list[str]


class Text(NamedTuple):
    """What students read or hear in one place of the plan."""

    week: int
    place: str
    language: str
    content: str


def list_numbers(text: str) -> list[int]:
    """Return the numbers in a text."""
    return [int(number) for number in re.findall(r"\d+", text)]


def list_names(text: str) -> list[str]:
    """Return the words that a text sets as code."""
    return re.findall(r"`(\w+)`", text)


def list_questions(text: str) -> list[tuple[str, str]]:
    """Return the assignment and the number of each question that a text names."""
    mentions = re.findall(r"`(\w+)` (\d[a-z]?(?:, \d[a-z]?)*)\b", text)
    return [(name, number) for name, numbers in mentions for number in numbers.split(", ")]


def read_weeks() -> list[Week]:
    """Return the rows of the plan's table."""
    weeks = []
    for row in re.findall(r"^\| \d+ \|.*", PAGE, re.MULTILINE):
        number, _, lectures, lessons, minutes, homework, points, topics = row.split("|")[1:-1]
        week = Week(
            int(number),
            list_names(lectures),
            list_numbers(lessons),
            int(minutes),
            list_questions(homework),
            int(points),
            list_names(topics),
        )
        weeks.append(week)
    return weeks


def read_cells(folder: str, name: str, language: str = "en") -> list[dict[str, Any]]:
    """Return the cells of a built-in lecture or assignment."""
    subfolder = "" if language == "en" else language
    path = ROOT / "notebooks" / folder / subfolder / f"{name}.ipynb"
    cells: list[dict[str, Any]] = json.loads(path.read_text(encoding="utf-8"))["cells"]
    return cells


def read_prose(cell: dict[str, Any], language: str) -> str:
    """Return a Markdown cell's text, or the captions and other `Words` in a code cell."""
    content = "".join(cell["source"])
    if cell["cell_type"] == "markdown":
        return content
    if "Words(" not in content:
        return ""
    translations = [
        node.args[LANGUAGES.index(language)]
        for node in ast.walk(ast.parse(content))
        if isinstance(node, ast.Call)
        and ast.unparse(node.func) == "Words"
        and len(node.args) == len(LANGUAGES)
    ]
    literals = (node for argument in translations for node in ast.walk(argument))
    return "\n".join(str(node.value) for node in literals if isinstance(node, ast.Constant))


def read_lectures(week: Week, language: str) -> Iterator[Text]:
    """Yield the slides, captions and notes of a week's lectures."""
    for name in week.lectures:
        for cell in read_cells("lectures", name, language):
            place = f"lecture {name}, cell {cell['id']}"
            yield Text(week.number, place, language, read_prose(cell, language))


def read_lessons(week: Week, language: str) -> Iterator[Text]:
    """Yield the required parts of a week's lessons."""
    for lesson in syllabus.LESSONS:
        if lesson.number in week.lessons:
            sections = source.read_lesson_source(lesson.name).sections
            for section in takewhile(lambda section: "finish" not in section.calls, sections):
                content = section.texts.get(language, "")
                yield Text(week.number, f"lesson {lesson.number}", language, content)


def read_homework(week: Week, language: str) -> Iterator[Text]:
    """Yield a week's questions, and the introduction that is released with each of them."""
    for assignment in dict(week.questions):
        question = None
        for cell in read_cells("homework", assignment, language):
            content = read_prose(cell, language)
            if heading := QUESTION_HEADING.search(content):
                question = heading[1]
            # The code before the first question has the checks of all weeks.
            is_introduction = question is None and cell["cell_type"] == "markdown"
            if is_introduction or (assignment, question) in week.questions:
                place = f"assignment {assignment}, question {question or 'none'}"
                yield Text(week.number, place, language, content)


def read_exam(week: Week, language: str) -> Iterator[Text]:
    """Yield the sheets and the key of a week's exam topics."""
    for topic in week.exam_topics:
        for variant in _draw_variants(topic):
            texts = [variant.situation, variant.description, variant.listing]
            for question in variant.questions:
                texts.append(question.text)
                for choice in question.choices:
                    texts += [choice.text, choice.reason]
            content = "\n".join(localize(text, language) for text in texts)
            yield Text(week.number, f"exam {topic}", language, content)


@cache
def _draw_variants(topic: str) -> Sequence[Variant]:
    return quiz.make(topic, variants=4, seed=1).variants


def find_teaching_weeks(weeks: Sequence[Week]) -> dict[glossary.Term, int]:
    """Return the first week that teaches each term."""
    teaching_weeks: dict[glossary.Term, int] = {}
    for week in weeks:
        for language in LANGUAGES:
            texts = (*read_lectures(week, language), *read_lessons(week, language))
            phrases = (phrase for text in texts for phrase in BOLD.findall(text.content))
            # "**time to live (TTL)**" has two names.
            names = {name.strip("` ") for bold in phrases for name in re.split("[(（）)]", bold)}
            lines = "\n\n".join(names)
            for term in glossary.terms():
                if re.search(f"^{term.pattern(language)}$", lines, re.MULTILINE):
                    teaching_weeks.setdefault(term, week.number)
    return teaching_weeks


def list_early_terms(text: Text, teaching_weeks: dict[glossary.Term, int]) -> list[str]:
    """Return the terms in a text that only a later week teaches, or none."""
    early_terms = []
    for term in glossary.terms():
        is_taught = term in teaching_weeks and teaching_weeks[term] <= text.week
        if not is_taught and _is_used(term, text):
            early_terms.append(term.name.in_(text.language))
    return early_terms


def _is_used(term: glossary.Term, text: Text) -> bool:
    """Return whether the glossary would link the term, if the text had no markup."""
    name = term.name.in_(text.language)
    stem = name.split()[0].removesuffix("y")[1:]
    if stem not in text.content:  # much faster than the search below
        return False
    plain = re.sub(r"[`#*$<>\[\]]|^ +", "", text.content, flags=re.MULTILINE)
    return glossary._find_first_use(plain, term, text.language) is not None


def find_early_uses(weeks: Sequence[Week]) -> list[str]:
    """Return each place in a lecture, an assignment or an exam that uses a term too early."""
    teaching_weeks = find_teaching_weeks(weeks)
    texts = (
        text
        for week in weeks
        for language in LANGUAGES
        for read in (read_lectures, read_homework, read_exam)
        for text in read(week, language)
    )
    early_uses = (
        f"week {text.week}, {text.place} ({text.language}): {name}"
        for text in texts
        for name in list_early_terms(text, teaching_weeks)
    )
    return list(dict.fromkeys(early_uses))
