"""What an outdated copy of a lesson does when it runs: it says where to continue.

Its steps are skipped, because the package has only those of the current edition. The student's own
cells still run. One that fails, usually for lack of a step's variables, shows its error in one line
with the same notice.
"""

import re
from html import escape
from pathlib import Path
from typing import Any

from k8sedu.course.editions import newest_edition
from k8sedu.course.lesson_list import Lesson, named
from k8sedu.course.reader import working_copies
from k8sedu.course.steps.predictions import display
from k8sedu.host.running_notebook import find_notebook_name, find_shell, follow_cells


def find_outdated_lessons(name: str = "", edition: int = 1) -> list[Lesson]:
    """Return the lesson of which the running notebook is an outdated copy, if it is one.

    Args:
        name: the lesson that the notebook has begun, if any. If neither this nor the notebook's
            file is known, the result has the folder's copies that begin no lesson.
        edition: the edition that it has named.
    """
    if name and 1 <= edition < newest_edition(name):
        return [named(name)]
    if notebook := find_notebook_name():
        file = Path.cwd() / notebook
        lesson = working_copies.find_lesson(file)
        is_outdated = lesson and file.is_file() and not working_copies.fits_package(file, lesson)
        return [lesson] if lesson and is_outdated else []
    copies = () if name else working_copies.list_outdated_copies(Path.cwd())
    return [lesson for file, lesson in copies if "lessons.speak(" in working_copies.read_code(file)]


class Signpost:
    """The notice of the outdated copy that runs in this kernel."""

    def __init__(self) -> None:
        self.notice = ""
        """As HTML; empty while the running notebook fits the package."""

    def point_to(self, lessons: list[Lesson]) -> None:
        """Show where to continue these lessons. Without any, errors are reported as usual again."""
        shell = find_shell()
        if self.notice and not lessons:
            shell.set_custom_exc((), None)
        copies = (working_copies.find_working_copy(Path.cwd(), lesson) for lesson in lessons)
        self.notice = "".join(f"<p>{working_copies.write_notice(copy)}</p>" for copy in copies)
        if self.notice:
            shell.set_custom_exc((Exception,), _show_error)
            follow_cells("post_run_cell", self._continue_after_error)
            self.show()

    def show(self, error: str = "") -> None:
        """Display the notice, below an error if there is one."""
        text = re.sub(r"<[^>]*>", "", self.notice.replace("</p><p>", "\n"))
        heading = f"<pre>{escape(error)}</pre>" if error else ""
        bundle = {"text/html": heading + self.notice, "text/plain": f"{error}\n{text}".strip()}
        display(bundle, raw=True)

    def _continue_after_error(self, result: Any) -> None:
        """Let Run All reach the student's own cells further down."""
        if self.notice and isinstance(getattr(result, "error_in_exec", None), Exception):
            result.error_in_exec = None


SIGNPOST = Signpost()


def _show_error(_shell: Any, kind: type, error: Exception, *_traceback: Any, **_: Any) -> None:
    SIGNPOST.show(f"{kind.__name__}: {error}")
