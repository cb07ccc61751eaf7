"""The laws for the texts of lessons and reference pages. Each yields the problems that it finds."""

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from k8sedu.course import source
from k8sedu.course.notes import CHAPTERS
from k8sedu.course.source import Source
from k8sedu.course.steps.forms import html
from k8sedu.course.syllabus import CORE_SUBJECTS
from support import lesson_shape

TABLES = Path(__file__).parents[1] / "course"
CITATION = {
    "en": r"- .*\]\(https://\S+\), .+: \S+ \S+ .+",
    "zh": r"- .*\]\(same:\d\)，.+：.{4,}",
}
"""A link, the section to read, and a reason to read it."""
MARKS = r"(?m)^ *(\((?: |x)\) |\d+\. |= |\w+:|not yet \w+:|\d < \d:|---$|```)|(\{\w+\})"


def marks_of(text: str) -> tuple[list[str], set[str]]:
    """Return the marks of a text in order, and its values, whose order depends on the language."""
    found = re.findall(MARKS, lesson_shape.DIRECTION.sub("", text))
    return [mark for mark, _ in found if mark], {value for _, value in found if value}


def shown_asterisks(text: str) -> list[str]:
    """Lines whose bold text Markdown shows with its asterisks: `**节点（node）**是` is not bold,
    because a bracket stands before the end and a letter after it.
    """
    lines = re.sub(r"```.*?```|`[^`\n]*`", "x", text, flags=re.DOTALL).splitlines()
    return [line for line in lines if "**" in line and "**" in html(line.strip())]


def _rows(file: str) -> list[str]:
    lines = (TABLES / file).read_text(encoding="utf-8").splitlines()
    return [line for line in lines if not line.startswith("#")]


def unequal_languages(lesson: Source) -> Iterator[str]:
    """All text is translated, and questions and tasks have the same marks and values."""
    for section in (section for section in lesson.sections if section.texts):
        english, chinese = (section.texts.get(language, "") for language in source.LANGUAGES)
        if not re.search("[\u4e00-\u9fff]", chinese):
            yield f"{section.id}: is not translated"
        elif section.kind == "step" and marks_of(english) != marks_of(chinese):
            yield f"{section.id}: the languages differ in their marks or values"


def wrong_markup(lesson: Source) -> Iterator[str]:
    """Bold text is bold, and the numbers and files of lessons come from the generator."""
    for section in lesson.sections:
        text = "\n".join(section.texts.values())
        for line in shown_asterisks(text):
            yield f"{section.id}: shows its asterisks: {line}"
        for typed in re.findall(r"\.ipynb[#)]|\b[Ll]essons? \d|第 ?\d+ ?课", text + section.code):
            yield f"{section.id}: has {typed!r}; use a link such as [lesson #](lesson:NAME)"


def wrong_links(lesson: Source) -> Iterator[str]:
    """Each link has a target, and both languages share each web address and reference."""
    for section in lesson.sections:
        english, chinese = (section.texts.get(language, "") for language in source.LANGUAGES)
        try:
            for language in section.texts:
                lesson.text(section, language)
        except source.SourceError as error:
            yield str(error)
        prose = re.sub(r"(?s)```.*?```|`[^`\n]*`", "", english + chinese)
        for target in re.findall(r"\]\((?!https://|lesson:|reference:|same:)([^)]*)", prose):
            yield f"{section.id}: links to {target}; expected https:, lesson:, reference: or same:"
        numbers = set(source.SAME_ADDRESS.findall(chinese))
        if source.ADDRESS.search(chinese) or len(numbers) != len(section.addresses):
            yield f"{section.id}: the Chinese text needs (same:N) for each English web link"
        if _references(english) != _references(chinese):
            yield f"{section.id}: the languages link to different reference sections"
        if section.kind == "step" and _references(english):
            yield f"{section.id}: JupyterLab does not follow a link to a reference page on a card"


def _references(text: str) -> set[tuple[str, str]]:
    return {(page, section) for _, page, section in source.REFERENCE_LINK.findall(text)}


def too_long(lesson: Source) -> Iterator[str]:
    """A lesson keeps the limits of its lengths."""
    groups = lesson_shape.stretches(lesson)
    places = {
        "stretch": [section.id for section in max(groups, key=lesson_shape.count_words)],
        "tail": [section.id for section in groups[-1] if section.id != "sources"],
        "terms": sorted(lesson_shape.new_terms(lesson)),
    }
    for name, value in lesson_shape.measure(lesson)._asdict().items():
        if value > (most := getattr(lesson_shape.LIMITS, name)):
            yield f"{name}: {value}, expected at most {most} {places.get(name, '')}"


def few_sources(lesson: Source) -> Iterator[str]:
    """The last cell, which is not a slide, cites two to four sources."""
    last = lesson.sections[-1]
    if last.id != "sources" or "skip" not in last.options:
        yield "sources: expected <!-- text sources skip --> as the last section"
    elif not 2 <= len(set(last.addresses)) <= 4:
        yield f"sources: {len(set(last.addresses))} addresses, expected 2 to 4"
    else:
        for language, text in last.texts.items():
            if len(re.findall(CITATION[language], text)) != len(last.addresses):
                yield f"sources ({language}): expected '- [title](address), section: reason'"


def telling_reasons(lesson: Source) -> Iterator[str]:
    """Every choice of a question gives a reason, or none does."""
    for language in lesson.languages:
        for name, choices in lesson_shape.questions(lesson, language):
            if len({choice.has_reason for choice in choices}) > 1:
                yield f"{name} ({language}): only some choices give a reason"


def lost_cards(lesson: Source) -> Iterator[str]:
    """Every released question and task still has its id, and no retired id is used again."""
    released = {row.split()[0]: row.split()[1:] for row in _rows("released_cards.txt")}
    for name in released.get(lesson.name, ()):
        is_retired = name.startswith("-")
        is_present = name.removeprefix("-") in (*lesson.questions, *lesson.tasks)
        if is_retired and is_present:
            yield f"{name}: readers have stored other answers under this id"
        elif not is_retired and not is_present:
            yield f"{name}: this released question or task is missing; see released_cards.txt"


def lost_notes(lesson: Source) -> Iterator[str]:
    """A lesson has the key words of each sentence for which the course notes refer to it."""
    patterns = dict(row.split(" => ") for row in _rows("notes_in_lessons.txt"))
    texts = (one.texts.get("en", "") for one in lesson.sections if one.id != "sources")
    text = re.sub(r"[*`]", "", lesson_shape.without_markup("\n".join(texts)))
    claims = (one for chapter in CHAPTERS for one in chapter.claims if one.lesson == lesson.name)
    for claim in claims:
        for pattern in patterns[claim.says.en].split(" & "):
            if not re.search(pattern, text, re.IGNORECASE):
                yield f"the note {claim.says.en!r} needs /{pattern}/"


def elective_prerequisites(lesson: Source) -> Iterator[str]:
    """The introduction of a core lesson sends the reader to no elective."""
    if lesson.name in CORE_SUBJECTS:
        for _, name in source.LINK.findall(lesson.sections[0].texts["en"]):
            if name not in CORE_SUBJECTS:
                yield f"title: a core lesson must not need the elective {name}"


def unsourced_sections(page: Source) -> Iterator[str]:
    """A reference page has only texts, and each that is more than a signpost cites a source."""
    for section in page.sections[1:]:
        if section.kind != "text":
            yield f"{section.id}: a reference page has no cells or steps"
        elif lesson_shape.count_words([section]) > 20 and not section.addresses:
            yield f"{section.id}: links to no source"


@cache
def _references_of_lessons() -> set[tuple[str, str]]:
    ends = (
        source.read_lesson_source(name).sections[-1].texts.get("en", "") for name in source.names()
    )
    return _references("\n".join(ends))


def unreachable_headings(page: Source) -> Iterator[str]:
    """The end of a lesson links to each main heading."""
    for section in page.sections:
        is_main = section.texts.get("en", "").startswith("## ")
        if is_main and (page.name, section.id) not in _references_of_lessons():
            yield f"{section.id}: no lesson ends with (reference:{page.name}#{section.id})"


SHARED_LAWS = (unequal_languages, wrong_markup, wrong_links)
LESSON_LAWS = (
    *SHARED_LAWS,
    too_long,
    few_sources,
    telling_reasons,
    lost_cards,
    lost_notes,
    elective_prerequisites,
)
PAGE_LAWS = (*SHARED_LAWS, unsourced_sections, unreachable_headings)
