"""Measure how much a lesson asks a student to read, and how well its answers can be guessed.

Lengths are those of the English text. The limits are editorial choices.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from statistics import mean
from typing import NamedTuple

from k8sedu.course import source
from k8sedu.course.lesson_list import LESSONS
from k8sedu.course.source import Section, Source


class Shape(NamedTuple):
    """The lengths of a lesson."""

    stretch: int
    """The most words of prose between two questions, tasks, experiments or pictures."""
    tail: int
    """The words after the last of these, without the summary and the sources."""
    terms: int
    """The short bold or italic phrases that no earlier lesson has."""


LIMITS = Shape(stretch=250, tail=100, terms=18)
"""These keep up the pace. The total of words has no limit, because reasons need room."""
LUCKY = 0.4
"""The share of the questions that a rule of thumb may get right; a blind guess gets a third."""

PICTURE = re.compile(
    r"sketch\.\w+\(|(lab|walkthrough|\b[Pp]lay\w*|\.plot|opened_at|DataFrame|to_dataframe|Series"
    r"|_table)\(|\btables\.|views\."
)
DIRECTION = re.compile(r"(?m)^  (?:at|show|hide|focus|keep|answer|note [^\n]+?):.*\n?")
"""A line of a walkthrough that chooses the picture of a sentence."""
REASON = re.compile(r"\b(because|since|so that)\b|因为|由于|以便", re.IGNORECASE)


def without_markup(text: str) -> str:
    """Return a text without blocks of code and the targets of links."""
    return re.sub(r"\[([^\]]*)\]\([^\s)]*\)", r"\1", re.sub(r"(?s)```.*?```", "", text))


def required_text(section: Section) -> str:
    """Return a section without hints, solutions and the replies to wrong answers."""
    lines = []
    is_right = False
    for line in DIRECTION.sub("", without_markup(section.texts.get("en", ""))).splitlines():
        if line.startswith("    "):
            if is_right or line.startswith("    right:"):
                lines.append(line)
        elif line:
            is_right = line.startswith(("(x)", "done:"))
            if not re.match(r"hint:|solution:|not yet|less:|more:|\d+ < \d+:", line):
                lines.append(re.sub(r"^(\([x ]\)|done:)", "", line))
    return "\n".join(lines)


def count_words(sections: Iterable[Section]) -> int:
    """Return how many words every student reads in these sections."""
    words = " ".join(map(required_text, sections)).split()
    return sum(bool(re.search(r"\w", word)) for word in words)


def stretches(lesson: Source) -> list[list[Section]]:
    """Return the texts between one thing to do or see and the next."""
    groups: list[list[Section]] = [[]]
    for section in lesson.sections:
        if section.kind == "text":
            if section.id not in ("title", "keep"):
                groups[-1].append(section)
        elif section.kind == "cell" or section.texts or PICTURE.search(section.code):
            groups.append([])
    return groups


def marked_terms(lesson: Source) -> set[str]:
    """Return the short bold and italic phrases, without the names of buttons."""
    text = "\n".join(map(required_text, lesson.sections))
    text = re.sub(r"`[^`]*`|(?i:press|click|choose)( the)? \*[^*]+\*", "", text)
    phrases = (match[2] for match in re.finditer(r"(\*\*?)([^*\n]+)\1", text))
    short = (one for one in phrases if re.fullmatch(r"\w[\w/+–-]{2,}( [\w()/–-]+){0,3}", one))
    return {one.lower().removesuffix("s") for one in short} - {"play", "undo"}


@cache
def _terms_of(name: str) -> set[str]:
    return marked_terms(source.read_lesson_source(name))


def new_terms(lesson: Source) -> set[str]:
    """Return the marked terms that no lesson with a lower number has."""
    number = next((one.number for one in LESSONS if one.name == lesson.name), 0)
    earlier = (_terms_of(one.name) for one in LESSONS[:number] if one.ready)
    return marked_terms(lesson).difference(*earlier)


def measure(lesson: Source) -> Shape:
    """Return the lengths of a lesson."""
    groups = stretches(lesson)
    return Shape(
        stretch=max(map(count_words, groups)),
        tail=count_words(section for section in groups[-1] if section.id != "sources"),
        terms=len(new_terms(lesson)),
    )


class Choice(NamedTuple):
    """What a student notices about a choice without reading the question."""

    place: int
    length: int
    is_extreme: bool
    """Whether it is the longest or the shortest choice."""
    has_reason: bool
    is_right: bool


RULES_OF_THUMB: dict[str, Callable[[Choice], tuple[int, ...]]] = {
    "first": lambda choice: (choice.place,),
    "second": lambda choice: (choice.place != 1,),
    "last": lambda choice: (-choice.place,),
    "longest": lambda choice: (-choice.length,),
    "shortest": lambda choice: (choice.length,),
    "middle length": lambda choice: (choice.is_extreme,),
    "no reason": lambda choice: (choice.has_reason,),
    "shortest without reason": lambda choice: (choice.has_reason, choice.length),
}
"""A student who follows a rule picks at random among the choices with the smallest key."""


def questions(lesson: Source, language: str) -> Iterator[tuple[str, list[Choice]]]:
    """Yield the id and the choices of each multiple-choice question."""
    for section in lesson.sections:
        lines = re.findall(r"(?m)^\(([x ])\) (.*)", without_markup(section.texts.get(language, "")))
        if lengths := [len(text) for _, text in lines]:
            ends = (min(lengths), max(lengths))
            choices = [
                Choice(place, len(text), len(text) in ends, bool(REASON.search(text)), mark == "x")
                for place, (mark, text) in enumerate(lines)
            ]
            yield section.id, choices


def luck(rule: str, choices: Sequence[Choice]) -> float:
    """Return the probability that a rule of thumb finds the right choice."""
    key = RULES_OF_THUMB[rule]
    return mean(float(one.is_right) for one in choices if key(one) == min(map(key, choices)))


def blind_scores(lessons: Sequence[Source], language: str) -> dict[str, float]:
    """Return each rule of thumb → the share of the questions that it gets right."""
    asked = [choices for lesson in lessons for _, choices in questions(lesson, language)]
    return {
        rule: sum(luck(rule, choices) for choices in asked) / max(1, len(asked))
        for rule in RULES_OF_THUMB
    }
