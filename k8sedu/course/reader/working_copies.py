"""Which notebook in a student's folder is the one to work in, for each lesson.

An edited copy is never replaced. Once it no longer fits the package, it is *outdated*, and the
current lesson goes beside it: `10_lease_new.ipynb`, then `10_lease_new_2.ipynb`, and so on. The
last of these that fits is the *working copy*. All of this is read from the notebooks themselves.
"""

import re
from collections.abc import Iterator
from html import escape
from itertools import count
from pathlib import Path

from k8sedu.course.editions import newest_edition
from k8sedu.course.lesson_list import Lesson, lesson_at
from k8sedu.language import Words
from k8sedu.text.json_input import loads

NEW = re.compile(r"_new(?:_(\d+))?(?=\.ipynb$)")
"""Matches what a copy beside an outdated one adds to the file name."""
BEGIN = re.compile(r"""lessons\.begin\(\s*["'](\w+)["'](?:[^)]*\bedition\s*=\s*(\d+))?""")
OUTDATED = Words(
    "This copy of the lesson does not work with the installed version of k8sedu. Your edits stay"
    " here. ",
    "这份课程副本与已安装的 k8sedu 版本不兼容。你的改动仍保留在这里。",
)
CONTINUE = Words("Continue in {}, which has your progress.", "请在 {} 中继续，学习进度已保留。")
UPDATE = Words(
    "Run {} to get the current lesson with your progress.",
    "请运行 {} 获取最新的课程，学习进度会保留。",
)


def find_lesson(file: Path) -> Lesson | None:
    """Return the lesson whose copy has this name.

    >>> find_lesson(Path("zh/10_lease_new_2.ipynb")).name
    'lease'
    """
    return lesson_at(NEW.sub("", file.name))


def read_code(file: Path) -> str:
    """Return the code of all cells, or an empty string if the file is missing or not a notebook."""
    try:
        cells = loads(file.read_text(encoding="utf-8"))["cells"]
        return "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")
    except OSError, ValueError, KeyError, TypeError:
        return ""


def fits_package(file: Path, lesson: Lesson) -> bool:
    """Return whether a notebook begins the current edition of a lesson, and runs its steps."""
    code = read_code(file)
    begin = BEGIN.search(code)
    if begin is None or "lessons.step(" not in code:
        return False
    return (begin[1], int(begin[2] or 1)) == (lesson.name, newest_edition(lesson.name))


def list_new_copies(folder: Path, lesson: Lesson) -> list[Path]:
    """Return the copies beside a lesson's usual file, the latest first."""
    numbers = {
        file: int(suffix[1] or 1)
        for file in folder.glob(f"{Path(lesson.file).stem}_new*.ipynb")
        if (suffix := NEW.search(file.name)) and find_lesson(file) == lesson
    }
    return sorted(numbers, key=numbers.__getitem__, reverse=True)


def find_free_name(folder: Path, lesson: Lesson) -> Path:
    """Return the path for another copy of a lesson."""
    stem = Path(lesson.file).stem
    suffixes = ("_new" if number == 1 else f"_new_{number}" for number in count(1))
    paths = (folder / f"{stem}{suffix}.ipynb" for suffix in suffixes)
    return next(path for path in paths if not path.exists())


def find_working_copy(folder: Path, lesson: Lesson) -> Path | None:
    """Return the notebook in which to continue a lesson, or None if no copy fits."""
    files = (*list_new_copies(folder, lesson), folder / lesson.file)
    return next((file for file in files if fits_package(file, lesson)), None)


def list_outdated_copies(folder: Path) -> Iterator[tuple[Path, Lesson]]:
    """Yield the notebooks in a folder that have the name of a lesson, but do not fit."""
    for file in sorted(folder.glob("[0-9]*.ipynb")):
        if (lesson := find_lesson(file)) and not fits_package(file, lesson):
            yield file, lesson


def list_redirects(folder: Path) -> dict[str, str]:
    """Return a lesson's usual file name → that of its working copy, wherever they differ."""
    lessons = filter(None, map(find_lesson, sorted(folder.glob("[0-9]*_new*.ipynb"))))
    copies = {lesson.file: find_working_copy(folder, lesson) for lesson in lessons}
    return {name: copy.name for name, copy in copies.items() if copy and copy.name != name}


def redirect_links(html: str, folder: Path) -> str:
    """Return HTML whose links to lessons lead to the working copies."""
    for usual_name, name in list_redirects(folder).items():
        html = html.replace(f'href="{usual_name}"', f'href="{name}"')
    return html


def write_notice(working_copy: Path | None, language: str | None = None) -> str:
    """Return the HTML that tells the reader of an outdated copy where to continue."""
    if working_copy is None:
        advice = UPDATE.in_(language).format("<code>k8sedu lab</code>")
    else:
        name = escape(working_copy.name)
        advice = CONTINUE.in_(language).format(f'<a href="{name}">{name}</a>')
    return OUTDATED.in_(language) + advice
