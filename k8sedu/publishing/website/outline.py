"""The outline of a site: which notebooks it has, and the paths of their pages."""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path, PurePath
from typing import NamedTuple

from k8sedu.course import reference_pages, source
from k8sedu.course.lesson_list import LESSONS, UnknownLessonError
from k8sedu.course.syllabus import CORE_LESSONS, PARTS, WORKLOAD_LESSONS
from k8sedu.language import LANGUAGES, Words
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.publishing.website import redirects
from k8sedu.slides.catalogue import LECTURES


class Entry(NamedTuple):
    """One notebook of the site."""

    number: str
    name: str
    title: Words
    file: str | None
    """The path below the folder of the lessons; None for a planned lesson."""

    is_lecture: bool = False
    about: Words = Words("", "")
    """A description for search engines; by default the title."""
    own_source: Path | None = None
    """The source of a lecturer's own lesson."""


def entries() -> list[Entry]:
    """Return the lectures and the lessons in the order of the course."""
    lessons = [
        Entry(
            str(lesson.number),
            lesson.file.removesuffix(".ipynb"),
            lesson.title,
            lesson.file,
            about=lesson.asks,
        )
        for lesson in LESSONS
        if lesson.ready
    ]
    return [
        *lessons,
        *(
            Entry("", f"lecture_{lecture.name}", lecture.title, lecture.file, is_lecture=True)
            for lecture in LECTURES
        ),
    ]


def select_entries(words: Iterable[str]) -> list[Entry]:
    """Return a selection of the course, in the order of the course.

    Args:
        words: paths (`core`, `workloads_path`), parts (`etcd`), lessons by number (`7`), range
            (`1-3`) or name (`lease`), lectures (`lecture_raft`), `all`, and your own lessons
            (`votes.md`), which come last.

    >>> [entry.name for entry in select_entries(["lecture_raft", "lease", "1-2"])]
    ['01_raft_election', '02_raft_log', '10_lease', 'lecture_raft']

    Raises:
        UnknownLessonError: a word selects nothing.
    """
    course = entries()
    names: set[str] = set()
    for word in dict.fromkeys(map(str.strip, words)):
        if word.endswith(".md"):
            course.append(_read_own_lesson(Path(word), course))
            names.add(course[-1].name)
        else:
            names.update(_resolve_selector(word, course))
    return [entry for entry in course if entry.name in names]


def _read_own_lesson(path: Path, course: Sequence[Entry]) -> Entry:
    lesson = source.read(path)
    name = re.sub(r"[^\w.-]", "-", lesson.name)  # safe in an address
    if name.lower() in {Path(page).stem.lower() for page in pages_of(course)}:
        raise source.SourceError(f"the site already has a page called {name}; rename {path}")
    titles = [lesson.sections[0].heading(language) or name for language in lesson.languages]
    # A lesson in only one language has the same title in both.
    return Entry(
        path.name, name, Words(titles[0], titles[-1]), f"{lesson.name}.ipynb", own_source=path
    )


def _resolve_selector(word: str, course: Sequence[Entry]) -> list[str]:
    """Return the names of the entries that one word selects."""
    lessons = {Path(lesson.file).stem: lesson for lesson in LESSONS if lesson.ready}
    names_by_selector = {entry.name: [entry.name] for entry in course}
    names_by_selector["all"] = list(names_by_selector)
    names_by_selector["core"] = [Path(lesson.file).stem for lesson in (LESSONS[0], *CORE_LESSONS)]
    # `k8sedu slides` also takes these words, and there `workloads` is a lecture.
    names_by_selector["workloads_path"] = [Path(lesson.file).stem for lesson in WORKLOAD_LESSONS]
    for name, lesson in lessons.items():
        for key in filter(None, (lesson.name, lesson.part)):
            names_by_selector.setdefault(key, []).append(name)
    if names := names_by_selector.get(PurePath(word).stem):
        return names
    highest = LESSONS[-1].number
    # A number or a range, such as "7" or "1-3".
    if numbers := re.fullmatch(r"([0-9]{1,3})(?:[-–]([0-9]{1,3}))?", word):
        first = int(numbers[1])
        last = int(numbers[2] or numbers[1])
        names = [name for name, lesson in lessons.items() if first <= lesson.number <= last]
        if names and last <= highest:
            return names
    hint = "" if numbers else did_you_mean(word, names_by_selector)
    expected = (
        f", expected a number from 0 to {highest}, a range such as 1-3, a name such as lease or"
        f" lecture_raft, core, workloads_path, all, a file such as votes.md, or a part:"
        f" {', '.join(part.name for part in PARTS)}"
    )
    raise UnknownLessonError(f"the course has no lesson {word!r}{hint or expected}")


def pages_of(course: Sequence[Entry]) -> list[str]:
    """Return the paths of the pages that `build` writes."""
    ready = [entry for entry in course if entry.file]
    stems = ["index", "notes", "glossary"]
    stems += [Path(file).stem for file in reference_pages.FILES]
    stems += [entry.name for entry in ready if not entry.is_lecture]
    stems += [f"slides/{entry.name}" for entry in ready]
    pages = [f"{folder_of(language)}{stem}.html" for language in LANGUAGES for stem in stems]
    return [*pages, *build_redirects(course)]


def build_redirects(course: Sequence[Entry]) -> dict[str, str]:
    """Return each former path of a lesson on the site → the page that leads to the lesson."""
    names = {entry.name for entry in course if entry.file}
    return {
        folder_of(language) + path: page
        for language in LANGUAGES
        for path, page in redirects.pages(names, language).items()
    }


def folder_of(language: str) -> str:
    """Return the prefix of all paths in a language.

    >>> folder_of("zh"), folder_of("en")
    ('zh/', '')
    """
    return "" if language_folder(language) == "." else f"{language_folder(language)}/"


def language_folder(language: str) -> str:
    """Return the folder of a language: English in the top folder, Chinese in `zh`."""
    return "zh" if language == "zh" else "."
