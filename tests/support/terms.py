"""Find the terms that the lessons do not teach yet: `python tests/support/terms.py [SUBJECT...]`.

A term is taught if it is in the glossary, and if in each language a lesson about its subject
introduces it and a later sentence uses it again. To introduce a term is to put exactly that term in
bold in running text. The title section, headings, tables and the closing summary do not count.

`tests/course/terms/all.txt` lists the terms. The result is advice: a lesson may leave a term to
the glossary if none of its questions needs it.
"""

import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from k8sedu.course import glossary, source
from k8sedu.course.lesson_list import LESSONS
from k8sedu.course.syllabus import KUBERNETES

FOLDER = Path(__file__).parent.parent / "course" / "terms"
ABOUT_KUBERNETES = tuple(part.name for part in KUBERNETES)
PARTS = {
    "raft": ("raft",),
    "etcd": ("etcd",),
    "managers": ("managers",),
    "kubernetes": ABOUT_KUBERNETES,
    "services": ABOUT_KUBERNETES,
}
"""Subject → the parts of the course that may introduce its terms."""
OTHER_PARTS = {"Paxos": ("raft", "protocols")}
"""The same for a term that has its own lesson in another part."""

BOLD = re.compile(r"\*\*(.+?)\*\*", re.DOTALL)
NOT_PROSE = re.compile(r"```.*?```|^ *[#|][^\n]*", re.DOTALL | re.MULTILINE)
CLOSING = re.compile(
    r"^#+ .*(sentences to keep|to remember|summary|glossary)", re.IGNORECASE | re.MULTILINE
)


class Passage(NamedTuple):
    """The running text of one section, in one language."""

    part: str
    text: str
    may_introduce: bool


def listed() -> dict[str, list[str]]:
    """Return subject → its terms."""
    text = re.sub(r"(?m)^#.*", "", (FOLDER / "all.txt").read_text(encoding="utf-8"))
    groups = re.findall(r"\[(\w+)\]([^[]*)", text)
    return {subject: [term.strip() for term in terms.split(",")] for subject, terms in groups}


def passages_of(lesson: source.Source, part: str, language: str) -> Iterator[Passage]:
    """Yield the texts of a lesson in order."""
    is_closing = False
    for place, section in enumerate(lesson.sections):
        if section.texts and section.id != "sources":
            is_closing |= section.id == "keep" or bool(CLOSING.search(section.texts["en"]))
            is_closing &= not section.heading("en").startswith("Going further")
            text = NOT_PROSE.sub("", section.texts[language])
            yield Passage(part, " ".join(text.split()), place > 0 and not is_closing)


def course(language: str) -> list[Passage]:
    """Return the texts of all lessons in the order of their numbers."""
    return [
        passage
        for lesson in LESSONS
        if lesson.ready
        for passage in passages_of(source.read_lesson_source(lesson.name), lesson.part, language)
    ]


def problem(name: str, parts: Sequence[str], passages: Sequence[Passage], language: str) -> str:
    """Return why the passages do not teach a term, or an empty string if they do."""
    entry = next((term for term in glossary.terms() if term.name.en == name), None)
    if entry is None:
        return "is not in the glossary"
    pattern, shown = entry.pattern(language), entry.name.in_(language)
    for place, passage in enumerate(passages):
        if passage.may_introduce and passage.part in parts:
            end = _introduction(pattern, passage.text)
            if end:
                later = [passage.text[end:], *(one.text for one in passages[place + 1 :])]
                is_used = any(re.search(pattern, text) for text in later)
                return "" if is_used else f"**{shown}** is not used again"
    return f"needs **{shown}**"


def _introduction(pattern: str, text: str) -> int:
    """Return where the first bold use of a term ends, or 0. `**time to live (TTL)**` is one."""
    for bold in BOLD.finditer(text):
        names = re.split(r"[(（）)]", bold[1].replace("`", ""))
        if any(re.fullmatch(pattern, name.strip()) for name in names):
            return bold.end()
    return 0


def untaught() -> dict[str, dict[str, str]]:
    """Return subject → term → what it lacks, for the terms that are not taught."""
    courses = {language: course(language) for language in source.LANGUAGES}
    found: dict[str, dict[str, str]] = {}
    for subject, names in listed().items():
        found[subject] = {}
        for name in names:
            lacks = {
                code: problem(name, OTHER_PARTS.get(name, PARTS[subject]), courses[code], code)
                for code in courses
            }
            if any(lacks.values()):
                said = (f"{code}: {lack}" for code, lack in lacks.items() if lack)
                found[subject][name] = "; ".join(said)
    return found


def main(arguments: Sequence[str]) -> None:
    """Print the terms that are not taught, for the given subjects or for all."""
    subjects = [name for name in arguments if name in PARTS] or list(PARTS)
    found = untaught()
    for subject in subjects:
        for name, lack in found[subject].items():
            sys.stdout.write(f"{subject:<11}{name:<28}{lack}\n")


if __name__ == "__main__":
    main(sys.argv[1:])
