"""The central lessons and assignments, which meet each of their laws before a change lands.

docs/guides/teaching.md says which parts are central.
"""

from collections.abc import Callable, Iterable
from typing import Any

import pytest
from timing.rotation import is_in_sample

from k8sedu.course.syllabus import CORE_SUBJECTS, WORKLOAD_SUBJECTS
from k8sedu.language import LANGUAGES

CENTRAL_LESSONS = ("map", *CORE_SUBJECTS, *WORKLOAD_SUBJECTS)
CENTRAL_ASSIGNMENTS = ("core", "shop")


def list_central_cases(names: Iterable[str], central: Iterable[str]) -> list[Any]:
    """Return lessons or assignments as parameters. Those that are not central run at night."""
    return [
        pytest.param(name, marks=() if name in central else pytest.mark.nightly) for name in names
    ]


def list_editions(names: Iterable[str], is_daily: Callable[[str, int, str], bool]) -> list[Any]:
    """Return each name in each language as parameters. `is_daily` gets the name, its place and the
    language. Without a font, Chinese charts would warn.
    """
    cases = []
    for place, name in enumerate(names):
        for language in LANGUAGES:
            marks = [pytest.mark.needs("chinese-font")] if language == "zh" else []
            if not is_daily(name, place, language):
                marks.append(pytest.mark.nightly)
            cases.append(pytest.param(name, language, marks=marks))
    return cases


def is_language_in_turn(place: int, language: str) -> bool:
    """Return whether a test that runs the same code in both languages uses this one now."""
    return is_in_sample(place + LANGUAGES.index(language), len(LANGUAGES))
