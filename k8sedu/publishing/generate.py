"""Generate the notebooks of lessons from their sources: `make notebooks` and `k8sedu lesson`.

Each lesson runs once in each language, for its stills and to try the solutions of its tasks. The
same source and the same package give the same bytes.
"""

import argparse
import json
import os
import re
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.course import glossary, reference_pages, source
from k8sedu.course.lesson_cells import cells
from k8sedu.course.lesson_list import LESSONS, named
from k8sedu.course.lessons import home
from k8sedu.course.own_material import find_pictures
from k8sedu.course.source import BEGIN, Source, SourceError
from k8sedu.course.steps.forms import StepError
from k8sedu.course.steps.instructions import instruction_id, instruction_places
from k8sedu.errors import K8sEduError
from k8sedu.host.files import write_whole
from k8sedu.markup import formulas
from k8sedu.markup.notebook import Notebook, NotebookError, join_text_field
from k8sedu.publishing import previews, tables, tour
from k8sedu.text.mathml import mathml
from k8sedu.web.pages.execution import execute
from k8sedu.web.pages.notebook import read

METADATA = {
    "kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"},
    "language_info": {"name": "python"},
}
REHEARSAL = {
    "cell_type": "code",
    "id": "k8sedu-rehearsal",
    "metadata": {"tags": ["remove-cell"]},
    "source": "import sys\nfor _ in lessons.rehearse():\n    print(_, file=sys.stderr)",
}
"""An additional last cell, which solves each task with its solution and reports what fails."""
MAX_KERNELS = 4


class Built(NamedTuple):
    """The content of a notebook, and the warnings of its run."""

    text: str
    remarks: tuple[str, ...] = ()


def notebook_path(lesson: Source, language: str) -> Path:
    """Return where a lesson's notebook belongs: with the course's, or beside its own source."""
    if lesson.is_ours:
        folder = home()
        file = named(lesson.name).file
    else:
        folder = lesson.path.parent
        file = f"{lesson.name}.ipynb"
    return folder / file if language == "en" else folder / language / file


def own_notebooks(path: Path) -> dict[str, Path]:
    """Return language → notebook for a lecturer's own source."""
    lesson = source.read(path)
    return {language: notebook_path(lesson, language) for language in lesson.languages}


def build(lesson: Source, language: str) -> Built:
    """Run a lesson, and return its notebook with new stills.

    Raises:
        SourceError: a question is not written correctly, or a cell failed.
    """
    _render_prompts(lesson, language)  # a mistake in a text is found without a kernel
    executed = run(lesson, language)
    text = notebook(lesson, language, previews.stills(lesson, executed))
    return Built(text, (*material_remarks(lesson, language), *remarks(lesson, executed)))


def material_remarks(lesson: Source, language: str) -> list[str]:
    """Return a remark for each missing picture, and each formula that a card cannot typeset."""
    problems: list[str] = []

    def check_formula(formula: str, tex: str, **_: bool) -> str:
        if section.kind == "step" and mathml(tex) is None:
            problems.append(
                f"{location}: a card cannot typeset {formula}; move it to a text section"
            )
        return formula

    for section in (part for part in lesson.sections if part.texts):
        location = _locate_section(lesson, section.id)
        text = formulas.replace_formulas(lesson.text(section, language), check_formula)
        missing = find_pictures(text, lesson.path, language)  # the others are embedded by now
        problems += [f"{location}: the picture {name} is missing" for name in missing]
    return problems


def rebuild_without_running(lesson: Source, language: str) -> str:
    """Return a lesson's notebook with the stills that it already has, without running it."""
    path = notebook_path(lesson, language)
    return notebook(lesson, language, previews.stored_stills(read(path)) if path.is_file() else {})


def notebook(lesson: Source, language: str, stills: Mapping[str, list[previews.Output]]) -> str:
    """Return the content of a lesson's notebook, given the pictures of each cell."""
    prompts = _render_prompts(lesson, language)
    outputs = {name: [*stills.get(name, ()), *texts] for name, texts in prompts.items()}
    outputs[BEGIN] = [previews.start_advice(language)]
    return _serialize_notebook(cells(lesson, language), outputs)


def _render_prompts(lesson: Source, language: str) -> dict[str, list[previews.Output]]:
    prompts = {}
    for section in lesson.sections:
        try:
            prompts[section.id] = previews.render_prompt(lesson, section, language)
        except StepError as error:
            raise SourceError(f"{lesson.path}:{section.line}: {error}") from error
    for task in instruction_places(lesson):
        # This task's text is shown in a separate instruction cell.
        prompts[instruction_id(task)] = prompts[task]
        prompts[task] = []
    return prompts


def _serialize_notebook(
    source_cells: Sequence[dict[str, Any]], outputs: Mapping[str, list[previews.Output]]
) -> str:
    """Return cells as a notebook, written as Jupyter writes it."""
    full_cells = []
    for cell in source_cells:
        results = {"execution_count": None, "outputs": outputs.get(cell["id"], [])}
        lines = {"source": cell["source"].splitlines(keepends=True)}
        full_cells.append(cell | lines | (results if cell["cell_type"] == "code" else {}))
    content = {"cells": full_cells, "metadata": METADATA, "nbformat": 4, "nbformat_minor": 5}
    return json.dumps(content, indent=1, ensure_ascii=False, sort_keys=True) + "\n"


def run(lesson: Source, language: str) -> Notebook:
    """Run a lesson in a new kernel, as for a page, and then solve its tasks.

    Raises:
        SourceError: a cell failed; the message names its line in the source.
    """
    with _make_temporary_path(lesson, language) as path:
        write_whole(path, _serialize_notebook([*cells(lesson, language), REHEARSAL], {}))
        try:
            return execute(path, language=language)
        except NotebookError as error:
            problem = str(error).removeprefix(f"{path}: ")
            match = re.match(r"cell '([\w-]+)' failed", problem)
            problem = problem.replace(
                f"cell {REHEARSAL['id']!r}", "the solution or check of a task"
            )
            cell_id = match[1] if match else ""
            raise SourceError(f"{_locate_section(lesson, cell_id)}: {problem}") from error


@contextmanager
def _make_temporary_path(lesson: Source, language: str) -> Iterator[Path]:
    """Yield a path for the run. A lecturer's lesson runs in its own folder, which has its files."""
    target = notebook_path(lesson, language)
    if lesson.is_ours:
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
            path = Path(folder, language, target.name)
            path.parent.mkdir()
            yield path
        return
    target.parent.mkdir(exist_ok=True)
    path = target.with_name(f".{target.stem}.{os.getpid()}.ipynb")
    try:
        yield path
    finally:
        path.unlink(missing_ok=True)


def _locate_section(lesson: Source, name: str) -> str:
    lines = [section.line for section in lesson.sections if section.id == name]
    return f"{lesson.path}:{lines[0]}" if lines else str(lesson.path)


def remarks(lesson: Source, ran: Notebook) -> tuple[str, ...]:
    """Return the warnings of a run, and the problems of its tasks."""
    warnings = []
    for cell in ran.cells:
        for output in cell.outputs:
            if output.get("name") == "stderr":
                message = join_text_field(output["text"]).strip()
                warnings.append(f"{_locate_section(lesson, cell.id)}: {message}")
    return tuple(warnings)


def update(names: Sequence[str], *, runs: bool = True) -> list[str]:
    """Write the notebooks of these lessons of the course. Return the errors and warnings; a lesson
    with an error keeps its notebook, and does not stop the others.
    """

    def write(name: str, language: str) -> Sequence[str]:
        try:
            lesson = source.read_lesson_source(name)
            built = (
                build(lesson, language)
                if runs
                else Built(rebuild_without_running(lesson, language))
            )
            _write_if_changed(notebook_path(lesson, language), built.text)
        except K8sEduError as error:
            return [str(error)]
        return built.remarks

    jobs = [(name, language) for name in names for language in source.LANGUAGES]
    with ThreadPoolExecutor(min(os.cpu_count() or 1, MAX_KERNELS)) as pool:
        problems_by_job = list(pool.map(lambda job: write(*job), jobs))
    return list(dict.fromkeys(line for lines in problems_by_job for line in lines))


def update_supporting_pages() -> None:
    """Write the glossary, reference pages and tables, and delete lessons with outdated numbers."""
    current = {lesson.file for lesson in LESSONS if lesson.ready}
    for language, folder in (("en", home()), ("zh", home() / "zh")):
        _write_if_changed(folder / glossary.FILE, glossary.notebook(language))
        for file in reference_pages.FILES:
            _write_if_changed(
                folder / file, glossary.text_notebook(reference_pages.cells(file, language))
            )
        for path in folder.glob("[0-9][0-9]_*.ipynb"):
            if path.name not in current and path.stem[3:] in source.names():
                path.unlink()
    tables.update(home().parent)


def update_tours() -> None:
    """Run the tour in both languages, and store its stills."""
    for language in source.LANGUAGES:
        _write_if_changed(tour.find_tour(language), tour.build_tour(language))


def _write_if_changed(path: Path, text: str) -> None:
    if not path.is_file() or path.read_bytes() != text.encode():
        write_whole(path, text)


def main() -> int:
    """Generate the notebooks that the command line names, or all of them."""
    parser = argparse.ArgumentParser(description="Generate notebooks/ from the lessons' sources.")
    parser.add_argument("names", nargs="*", metavar="NAME", help="a lesson; by default, all")
    parser.add_argument("--no-run", action="store_true", help="keep the stills; takes seconds")
    options = parser.parse_args()
    problems = update(options.names or source.names(), runs=not options.no_run)
    if not options.names and not problems:
        update_supporting_pages()
        if not options.no_run:
            update_tours()
    sys.stderr.writelines(f"{line}\n" for line in problems)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
