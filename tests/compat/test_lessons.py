"""A student's lessons and progress from every release open, and no edit is overwritten."""

import json
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import nbformat
import pytest
from click.testing import CliRunner
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from nbclient import NotebookClient
from traitlets.config import Config

from compat.released_lessons import ARCHIVE, read_lessons
from compat.stored import HERE, name_of, stored
from k8sedu.cli import main
from k8sedu.course import lessons, source
from k8sedu.course.editions import newest_edition
from k8sedu.course.reader import copies, launch
from k8sedu.course.reader.digests import digest
from k8sedu.course.reader.working_copies import BEGIN
from k8sedu.course.steps import progress
from k8sedu.course.steps.questions import Question

STUDENT_FOLDERS = [record.parent for record in stored(f"*/{copies.RECORD}")]
ARCHIVED = [archive.parent.name for archive in stored(ARCHIVE)]
FOLDER = Path(copies.FOLDER)
OWN_CELL = {
    "cell_type": "code",
    "id": "own",
    "metadata": {},
    "source": "print('my own', 'line')",
    "outputs": [],
    "execution_count": None,
}


def read_edition(notebook: dict[str, Any]) -> tuple[str, int]:
    """Return the lesson and the edition that a released notebook begins."""
    begin = BEGIN.search(launch.known_cells(notebook["cells"])[0].code)
    return begin[1], int(begin[2] or 1)


def read_folder() -> dict[str, bytes]:
    """Return all files of the student."""
    files = (path for path in FOLDER.rglob("*") if path.is_file())
    return {path.relative_to(FOLDER).as_posix(): path.read_bytes() for path in files}


def run_lab() -> str:
    """Prepare the student's folder, and return what the command says."""
    answer = CliRunner().invoke(main, ["lab", "--dry-run"])
    assert answer.exit_code == 0, answer.output
    return answer.output


def write_edited_copies(notebooks: dict[str, Any]) -> None:
    """Write notebooks as `k8sedu lab` copied them, each with a last cell of the student's."""
    record = {}
    for name, notebook in notebooks.items():
        record[name] = digest(json.dumps(notebook).encode())
        edited = notebook | {"cells": [*notebook["cells"], OWN_CELL]}
        (FOLDER / name).parent.mkdir(parents=True, exist_ok=True)
        (FOLDER / name).write_text(json.dumps(edited), encoding="utf-8")
    (FOLDER / copies.RECORD).write_text(json.dumps(record), encoding="utf-8")


def run_all(path: Path) -> list[Any]:
    """Run a notebook, which must not fail, and return the outputs of its code cells."""
    client = NotebookClient(nbformat.read(path, as_version=4))
    cells = client.execute(cwd=str(path.parent)).cells
    return [cell.outputs for cell in cells if cell.cell_type == "code"]


@pytest.mark.parametrize("release", ARCHIVED)
def test_other_code_cells_need_a_new_edition(release: str) -> None:
    """Texts and steps may change, because an edited copy runs the package's steps."""
    current = launch.known_lessons(copies.home())
    for file, notebook in read_lessons(release).items():
        name, edition = read_edition(notebook)
        assert edition <= newest_edition(name)
        if edition == newest_edition(name):
            released, today = (
                [(cell.id, cell.code) for cell in cells]
                for cells in (launch.known_cells(notebook["cells"]), current[file])
            )
            assert today == released, f"raise the edition of {name} in k8sedu/course/editions.py"


@pytest.mark.parametrize("release", ARCHIVED)
def test_an_edited_lesson_stays_and_an_outdated_one_gets_a_new_copy(release: str) -> None:
    """The command names each outdated copy, and changes nothing when it runs again."""
    notebooks = read_lessons(release)
    write_edited_copies(notebooks)
    edited = {name: (FOLDER / name).read_bytes() for name in notebooks}
    said = run_lab()
    files = read_folder()
    assert files.items() >= edited.items()
    for name, notebook in notebooks.items():
        lesson, edition = read_edition(notebook)
        new_name = name.replace(".ipynb", "_new.ipynb")
        is_outdated = edition < newest_edition(lesson)
        assert (f"{name}; continue in {new_name}" in said) == is_outdated
        assert files.get(new_name) == ((copies.home() / name).read_bytes() if is_outdated else None)
    assert run_lab() == said
    assert read_folder() == files


@pytest.mark.parametrize(
    ("stored_folder", "edited", "new_copies"),
    [
        ("0.1.0/lessons", "01_raft_election.ipynb", {"01_raft_election_new.ipynb"}),
        ("0.8.0/student-folder", "44_observability.ipynb", set()),
    ],
)
def test_a_students_folder_is_brought_up_to_date(
    stored_folder: str, edited: str, new_copies: set[str]
) -> None:
    """Every unedited lesson is replaced or renumbered, even if it was run and saved."""
    shutil.copytree(HERE / stored_folder, FOLDER)
    for saved in FOLDER.rglob("0[057]_*.ipynb"):
        content = json.loads(saved.read_bytes())
        content["cells"][-1]["execution_count"] = 1
        saved.write_text(json.dumps(content), encoding="utf-8")
    before = (FOLDER / edited).read_bytes()
    run_lab()
    files = read_folder()
    assert files.pop(edited) == before
    shipped = copies.edition_in(copies.home())
    assert {name for name in files if "/" not in name} - shipped.keys() == {
        copies.RECORD,
        *new_copies,
    }
    assert all(files[name] == path.read_bytes() for name, path in shipped.items() if name != edited)
    assert not {name for name in files if name.startswith("zh/")} - shipped.keys()


def test_every_stored_folder_is_opened() -> None:
    """A new one needs a row in the test above."""
    assert len(STUDENT_FOLDERS) == 2


@pytest.mark.usefixtures("quick_kernels")
@pytest.mark.parametrize(("prefix", "words"), [("", "Continue in"), ("zh/", "中继续")])
def test_an_earlier_edition_says_where_to_continue(prefix: str, words: str) -> None:
    """Run All shows the link and no traceback, and reaches the student's own cell."""
    write_edited_copies({f"{prefix}02_raft_log.ipynb": read_lessons("0.6.0")["02_raft_log.ipynb"]})
    run_lab()
    (notice,), *others, own = run_all(FOLDER / prefix / "02_raft_log.ipynb")
    assert '<a href="02_raft_log_new.ipynb">' in notice.data["text/html"]
    assert words in notice.data["text/plain"]
    assert all(output.output_type != "error" for outputs in others for output in outputs)
    assert own[0].text == "my own line\n"


@pytest.mark.usefixtures("quick_kernels")
def test_a_lesson_without_steps_says_where_to_continue() -> None:
    """Its first cell names no lesson. An import that fails takes one line, above the link."""
    shutil.copytree(HERE / "0.1.0" / "lessons", FOLDER)
    path = FOLDER / "01_raft_election.ipynb"
    notebook = nbformat.read(path, as_version=4)
    first = next(cell for cell in notebook.cells if cell.cell_type == "code")
    notebook.cells = [first, nbformat.v4.new_code_cell("import k8sedu.gone")]
    nbformat.write(notebook, path)
    run_lab()
    (notice,), (error,) = run_all(path)
    assert '<a href="01_raft_election_new.ipynb">' in notice.data["text/html"]
    assert error.data["text/html"].endswith(notice.data["text/html"])
    assert error.data["text/plain"].startswith("ModuleNotFoundError: No module named 'k8sedu.gone'")


@pytest.mark.parametrize("file", stored(f"*/{progress.FILE}"), ids=name_of)
def test_progress_survives_the_next_answer(file: Path, tmp_path: Path) -> None:
    """No lesson, answer or solved task is lost when today's release writes the file."""
    shutil.copy(file, tmp_path)
    progress.Progress(tmp_path, "another").finish()
    today = progress.read(tmp_path)
    for name, entry in json.loads(file.read_bytes())["lessons"].items():
        assert list(today[name].get("answers", {}).values()) == [*entry.get("answers", {}).values()]
        assert len(today[name].get("tasks", ())) == len(entry.get("tasks", ()))
        assert today[name].get("finished") == entry.get("finished")


@pytest.mark.parametrize(
    ("release", "name", "answers", "tasks"),
    [("0.3.0", "raft_election", [2], 1), ("0.7.0", "lease", [1, 1], 0), ("0.8.0", "lease", [], 1)],
)
def test_the_current_lesson_has_the_answers_and_tasks(
    release: str, name: str, answers: list[int], tasks: int
) -> None:
    """They were given in an earlier edition."""
    folder = HERE / release / "progress"
    lesson = source.read_lesson_source(name)
    questions = [
        Question(lesson.text(lesson.step(step), "en"), progress.Progress(folder, name, step=step))
        for step in lesson.questions
    ]
    assert [question.answer for question in questions if question.is_answered] == answers
    assert sum(map(progress.Progress(folder, name).is_solved, lesson.tasks)) == tasks


@pytest.fixture
def shell(monkeypatch: pytest.MonkeyPatch) -> Iterator[InteractiveShell]:
    """Return a shell in this process, and end its lesson afterward."""
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])  # a shell replaces it
    yield InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}}))
    lessons.begin("")
    InteractiveShell.clear_instance()


@pytest.mark.parametrize(
    ("notebook", "expression", "expected"),
    [
        ("0.4.0/lesson-source/quorum", "size.answer, spare.is_answered, nine.is_done", (0, 1, 1)),
        ("0.5.0/lesson-source/quorum", "size.answer, spare.is_answered, nine.is_done", (0, 1, 1)),
        ("0.6.0/lesson-source/crash", "len(story.captions())", 2),
        ("0.7.0/progress/fence", "first.answer, first.is_right, twice.is_done", (0, False, True)),
        (
            "0.8.0/progress/majority",
            "needed.answer, stop.is_done, servers.kept, guess.answer, order.answer",
            (1, True, 1, 1, ("append", "commit")),
        ),
    ],
)
def test_a_teachers_lesson_runs_with_its_progress(
    notebook: str, expression: str, expected: object, shell: InteractiveShell
) -> None:
    """The stored notebook reads its stored source. Program 04 of 0.9.0 does this for `rush`."""
    path = HERE / f"{notebook}.ipynb"
    for folder in filter(Path.is_dir, {path.parent, path.parent.with_name("progress")}):
        shutil.copytree(folder, ".", dirs_exist_ok=True)
    shell.user_ns["__session__"] = path.name
    for cell in launch.known_cells(json.loads(path.read_bytes())["cells"]):
        shell.k8sedu_cell_id = cell.id
        with capture_output():
            shell.run_cell(cell.code).raise_error()
    assert shell.ev(expression) == expected
