"""Check the texts of lessons or reference pages in seconds, without running or writing anything.

python tests/lessons/texts.py lease 35-38
python tests/lessons/texts.py --reference etcd
"""

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1]))  # for `support`, as under pytest

from support import lesson_cells, lesson_shape, lesson_texts, terms

from k8sedu.course import source
from k8sedu.course.source import Source
from k8sedu.errors import K8sEduError
from k8sedu.publishing import previews
from k8sedu.publishing.website.outline import select_entries


def report(title: str, problems: Sequence[str] = ()) -> int:
    """Print problems below a title, and return their number."""
    sys.stdout.write("\n    ! ".join([title, *dict.fromkeys(problems)]) + "\n")
    return len(problems)


def check_lesson(lesson: Source, *, shows_choices: bool) -> int:
    """Print the lengths and the problems of a lesson."""
    problems = [problem for law in lesson_texts.LESSON_LAWS for problem in law(lesson)]
    lengths = lesson_shape.measure(lesson)._asdict()
    title = f"{lesson.name}: " + ", ".join(f"{name} {value}" for name, value in lengths.items())
    for language in lesson.languages:
        for section in lesson.sections:
            previews.render_prompt(lesson, section, language)  # raises for a malformed question
        cells = lesson_cells.written(lesson.name, language)
        problems += [problem for law in lesson_cells.LAWS for problem in law(cells)]
        for name, choices in lesson_shape.questions(lesson, language) if shows_choices else ():
            sizes = (f"[{one.length}]" if one.is_right else str(one.length) for one in choices)
            title += f"\n    {language} {name}: {' '.join(sizes)}"
    return report(title, problems)


def check_together(lessons: Sequence[Source]) -> int:
    """Print the totals of these lessons, and the terms that the course does not teach."""
    report(f"together: {sum(lesson_shape.count_words(one.sections) for one in lessons)} words")
    count = 0
    for language in source.LANGUAGES:
        scores = lesson_shape.blind_scores(lessons, language)
        line = ", ".join(f"{rule} {score:.0%}" for rule, score in scores.items())
        # With fewer questions, some rule is nearly always lucky.
        is_sample = sum(len(lesson.questions) for lesson in lessons) >= 15
        lucky = [rule for rule in scores if is_sample and scores[rule] > lesson_shape.LUCKY]
        count += report(f"guessing ({language}): {line}", [f"too lucky: {rule}" for rule in lucky])
    gaps = [
        f"{term}: {lack}" for group in terms.untaught().values() for term, lack in group.items()
    ]
    report("\n    ".join([f"terms that only the glossary explains: {len(gaps)}", *gaps]))
    return count


def check_page(name: str) -> int:
    """Print the length and the problems of a reference page."""
    page = source.read(source.FOLDER / "reference" / f"{name}.md")
    problems = [problem for law in lesson_texts.PAGE_LAWS for problem in law(page)]
    return report(f"{name}: words {lesson_shape.count_words(page.sections)}", problems)


def main() -> int:
    """Check what the command line names, and return the number of problems."""
    parser = argparse.ArgumentParser(description="Check texts without running them.")
    parser.add_argument("names", nargs="*", help="names, numbers, ranges or core; by default, all")
    parser.add_argument("--reference", action="store_true", help="check reference pages")
    parser.add_argument("--choices", action="store_true", help="print the length of each choice")
    options = parser.parse_args()
    if options.reference:
        return sum(map(check_page, options.names or source.REFERENCES))
    entries = select_entries(options.names or source.names())
    lessons = [source.read_lesson_source(entry.name.partition("_")[2]) for entry in entries]
    count = sum(check_lesson(lesson, shows_choices=options.choices) for lesson in lessons)
    return count + check_together(lessons)


if __name__ == "__main__":
    try:
        sys.exit(bool(main()))
    except K8sEduError as error:
        sys.exit(str(error))
