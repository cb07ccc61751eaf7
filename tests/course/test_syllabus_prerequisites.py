"""The lessons of the path Workloads need only the core path and each other.

Only the required part of a lesson counts, which ends at `lessons.finish()`.
"""

import re
from collections.abc import Sequence
from functools import cache
from itertools import takewhile

import pytest
from support.terms import BOLD

from k8sedu.course import glossary, source
from k8sedu.course.lesson_list import LESSONS, Lesson, named
from k8sedu.course.syllabus import CORE_LESSONS, OTHER_ELECTIVES, WORKLOAD_LESSONS

LESSON_NUMBER = re.compile(r"[Ll]esson (\d+)|第 ?(\d+) ?课")
UNLINKED_NEEDS = re.compile(r"kubectl|Docker")
"""Subjects of other electives, which a line of prerequisites might name without a link."""

every_lesson = pytest.mark.parametrize("lesson", WORKLOAD_LESSONS, ids=lambda lesson: lesson.name)
both_languages = pytest.mark.parametrize("language", source.LANGUAGES)


@cache
def read_required_text(lesson: Lesson, language: str) -> str:
    """Return the prose, walkthroughs, questions and tasks that every reader of a lesson sees."""
    sections = source.read_lesson_source(lesson.name).sections
    required = takewhile(lambda section: "finish" not in section.calls, sections)
    return "\n\n".join(section.texts[language] for section in required if section.texts)


def list_earlier_lessons(lesson: Lesson) -> list[Lesson]:
    """Return what a reader has taken before a lesson of the path."""
    return [LESSONS[0], *CORE_LESSONS, *WORKLOAD_LESSONS[: WORKLOAD_LESSONS.index(lesson)]]


def find_mentioned_lessons(text: str) -> set[Lesson]:
    """Return the lessons to which a text links, or which it names by their numbers."""
    linked = {named(name) for _, name in source.LINK.findall(text)}
    return linked | {LESSONS[int(en or zh)] for en, zh in LESSON_NUMBER.findall(text)}


@cache
def find_introduced_terms(lesson: Lesson, language: str) -> frozenset[str]:
    """Return the terms of the glossary that a lesson puts in bold."""
    bold_texts = BOLD.findall(read_required_text(lesson, language).replace("`", ""))
    names = [name.strip() for text in bold_texts for name in re.split(r"[(（）)]", text)]
    lines = "\n".join(names)
    return frozenset(
        term.name.en
        for term in glossary.terms()
        if re.search(f"(?m)^{term.pattern(language)}$", lines)
    )


def find_borrowed_terms(text: str, known: Sequence[Lesson], language: str) -> set[str]:
    """Return the terms in a text that another elective introduces, but no known lesson."""
    (linked_text,) = glossary.add_glossary_links([text], language)
    anchors = re.findall(rf"\({glossary.FILE}#(\S+) ", linked_text)
    used = {term.name.en for term in glossary.terms() if term.anchor(language) in anchors}
    elsewhere = (find_introduced_terms(other, language) for other in OTHER_ELECTIVES.lessons)
    taught = (find_introduced_terms(lesson, language) for lesson in known)
    return used.intersection(set().union(*elsewhere)).difference(*taught)


@every_lesson
@both_languages
def test_the_prerequisites_come_earlier_on_the_path(lesson: Lesson, language: str) -> None:
    """A lesson states them after its length."""
    title = source.read_lesson_source(lesson.name).sections[0].texts[language]
    _, prerequisites = title.split("{minutes}")
    assert find_mentioned_lessons(prerequisites) <= set(list_earlier_lessons(lesson))
    assert not UNLINKED_NEEDS.search(prerequisites)


@every_lesson
@both_languages
def test_no_text_or_question_refers_to_another_elective(lesson: Lesson, language: str) -> None:
    """A question that reviews a lesson links to it, or names its number."""
    mentioned = find_mentioned_lessons(read_required_text(lesson, language))
    assert [other.name for other in OTHER_ELECTIVES.lessons if other in mentioned] == []


@every_lesson
@both_languages
def test_no_term_is_borrowed_from_another_elective(lesson: Lesson, language: str) -> None:
    """The lesson itself may introduce such a term, in bold."""
    known = [*list_earlier_lessons(lesson), lesson]
    assert find_borrowed_terms(read_required_text(lesson, language), known, language) == set()


@pytest.mark.parametrize(
    ("language", "text"),
    [
        ("en", "As in lesson 24, a ConfigMap sets [it](lesson:jobs) for each Pod."),
        ("zh", "和第 24 课一样，ConfigMap 为每个 Pod 设置[它](lesson:jobs)。"),
    ],
)
def test_a_planted_dependency_is_caught(language: str, text: str) -> None:
    """The core path teaches Pods, but no ConfigMaps."""
    assert find_mentioned_lessons(text) == {named("full_node"), named("jobs")}
    assert find_borrowed_terms(text, CORE_LESSONS, language) == {"ConfigMap"}
