"""Gradescope's autograder: an archive that marks every notebook when it is submitted, or returns
the marks that a person has reviewed.

    setup.sh           Gradescope runs it once, when it builds the machine: Python, the sandboxes,
                       and the packages that k8sedu and the assignment need
    run_autograder     ... and this for each submission: /autograder/submission →
                       /autograder/results/results.json
    k8sedu/            this version of k8sedu
    homework/          the assignment's editions, the course's secret, and the existing marks

A notebook that `grade` has marked gets the same marks, including those set by hand. It is
identified by its digest, and also by the student if several submitted the same file. So you can
grade on your own machine, read the written answers, upload the archive again, and let Gradescope
regrade. Its gradebook then has the final marks.

Gradescope promises no kernel feature, and may build the machine on another kernel than it runs it
on. So `setup.sh` always builds the WebAssembly sandbox, too, and a run uses the first that works.

Source: Gradescope, "Autograder specifications" and "Submission metadata".
Left out: marks without a sandbox, unless you ask for them in `run_autograder`. The answers are then
removed from the folder, but not from the memory of this process.
"""

import importlib.metadata
import io
import json
import sys
import zipfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import k8sedu
from k8sedu.homework import sandbox
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.marking.doubts import list_doubtful_flags
from k8sedu.homework.marking.downloads import task_of
from k8sedu.homework.marking.marking import Settings, Task, assembled, mark_task
from k8sedu.homework.marking.own_edition import Editions, scale_to
from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.export import as_text, gradescope
from k8sedu.homework.reports.feedback import WORDS
from k8sedu.homework.reports.requirements import requirements_of
from k8sedu.homework.submissions.roster import find_submission_in
from k8sedu.homework.submissions.students import Directory, Student
from k8sedu.host.files import write_whole
from k8sedu.text.spelling import fold_word

ROOT = "/autograder"
PRIVATE = "homework"
"""The folder that a student's code must not be able to read."""
LEFT_OUT = ("notebooks", "__pycache__")
"""Folders in the package that the autograder does not need, such as lessons, which contain
solutions.
"""
NO_SANDBOX = (
    "this notebook gets no grade, because {}. Grade on your own machine and upload the autograder"
    " again with the grades, or set unsandboxed=True in run_autograder, which lets students forge"
    " their grades"
)
PYTHON = "3.15"
DENO = "deno>=2.9.10"
STORED_ONLY = "stored-grades-only"
"""The file that says that another release of k8sedu has graded the class."""
OTHER_RELEASE = (
    "this notebook gets no grade, because its class uses another release of k8sedu than this"
    " autograder. Grade it on your own machine, and upload the autograder again with the grades"
)
EDITION = ".edition"
"""The suffix of the assignment's published editions in the private folder."""
ENVIRONMENT = f"PYTHONPATH={ROOT}/source PYTHONDONTWRITEBYTECODE=1 XDG_CACHE_HOME={ROOT}/cache"
EXECUTABLE = 0o100755 << 16

SETUP = f"""#!/usr/bin/env bash
# Gradescope runs this once, as root, when it builds the machine.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive  # otherwise tzdata asks for a location and waits
apt-get update
apt-get install -y --no-install-recommends bubblewrap ca-certificates python3-pip
# The distribution's Python is too old for k8sedu, so it only installs uv, which downloads another.
python3 -m pip install --target {ROOT}/uv uv
export UV_PYTHON_INSTALL_DIR={ROOT}/interpreters  # not in root's home, which a sandbox hides
{ROOT}/uv/bin/uv venv --no-project --managed-python --python {PYTHON} --seed {ROOT}/python
{ROOT}/python/bin/python -m pip install -r {ROOT}/source/requirements.txt
# The sandbox for a kernel that allows neither bubblewrap nor Landlock. npm downloads its Python.
export {ENVIRONMENT}
{{ command -v npm || apt-get install -y --no-install-recommends npm; }} &&
    {ROOT}/python/bin/python -m pip install --no-cache-dir "{DENO}" &&
    K8SEDU_SANDBOX=webassembly {ROOT}/python/bin/python -c "from k8sedu.homework.sandbox import choice; choice.require_sandbox()" ||
    echo "warning: there is no WebAssembly sandbox, so grading needs bubblewrap or Landlock" >&2
"""
RUN = f"""#!/usr/bin/env bash
# Gradescope runs this for each submission.
export {ENVIRONMENT}
exec {ROOT}/python/bin/python -c "from k8sedu.homework.reports import autograder; autograder.run('{ROOT}', unsandboxed=False)"
"""


def package(
    assignment: Assignment,
    secret: bytes,
    results: Iterable[Result] = (),
    students: Sequence[Student] = (),
    published: Editions | None = None,
    *,
    refused_files: Mapping[str, Sequence[str]] = {},
) -> bytes:
    """Create the archive to upload, with both scripts at its root, as Gradescope requires.
    `published` has the editions that students may have received. `refused_files` has, for each
    student, the digests of the files that did not displace the graded notebook.
    """
    results = list(results)
    directory = Directory(students)
    marks = [
        _build_marks_entry(result, directory, refused_files.get(result.student, ()))
        for result in one_result_per_submission(results)
        if result.status != "missing"
    ]
    packages = [*list_required_packages(), *requirements_of(assignment.notebook).packages]
    files: dict[str, str | bytes] = {"requirements.txt": "\n".join(packages) + "\n"}
    files[f"{PRIVATE}/{assignment.name}.ipynb"] = assignment.notebook.content
    files[f"{PRIVATE}/course.secret"] = secret
    files[f"{PRIVATE}/marks.json"] = as_text(marks)
    files.update(_read_package_files())
    if not all(result.is_reproducible for result in results):
        files[f"{PRIVATE}/{STORED_ONLY}"] = ""
    for number, notebook in enumerate(published.notebooks.values() if published else ()):
        files[f"{PRIVATE}/{number:03}{EDITION}"] = notebook.content
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in (("setup.sh", SETUP), ("run_autograder", RUN)):
            script = zipfile.ZipInfo(name, (2020, 1, 1, 0, 0, 0))
            script.external_attr = EXECUTABLE
            archive.writestr(script, text)
        for name, content in files.items():
            archive.writestr(name, content)
    return buffer.getvalue()


def one_result_per_submission(results: Iterable[Result]) -> list[Result]:
    """Return one result for each submission, because Gradescope gives all members of a group the
    same marks. It is the result of a member whose marks were not changed by hand.
    """
    by_group: dict[tuple[str, ...], Result] = {}
    for result in sorted(results, key=lambda result: len(result.own_changes)):
        by_group.setdefault(result.group or (result.student,), result)
    return list(by_group.values())


def _build_marks_entry(
    result: Result, directory: Directory, refused_files: Sequence[str]
) -> dict[str, Any]:
    """Return a submission's entry in marks.json."""
    members = result.group or (result.student,)
    names = [name for student in members for name in _list_student_names(student, directory)]
    return {
        "notebook": result.submission,
        "refused": list(refused_files),
        "names": names,
        "result": gradescope(result),
    }


def _list_student_names(student_id: str, directory: Directory) -> list[str]:
    """Return the names that Gradescope may use for a student."""
    student = directory.find(student_id) or Student(student_id)
    return [
        fold_word(name)
        for name in (student.id, student.email, student.others.get("number", ""), student.name)
        if name
    ]


def list_required_packages() -> list[str]:
    """Return the packages that k8sedu declares, without its extras."""
    return [name for name in importlib.metadata.requires("k8sedu") or () if "extra ==" not in name]


def _read_package_files() -> Iterator[tuple[str, bytes]]:
    package_folder = Path(k8sedu.__file__).parent
    for path in sorted(package_folder.rglob("*")):
        relative_path = path.relative_to(package_folder)
        if path.is_file() and not set(relative_path.parts) & set(LEFT_OUT):
            yield f"k8sedu/{relative_path.as_posix()}", path.read_bytes()


# -- on Gradescope's machine -----------------------------------------------------------------------


def run(root: str, *, unsandboxed: bool = False) -> None:
    """Mark the submission in this folder, and write the results file for Gradescope. Without a
    sandbox, no code runs unless `unsandboxed` is set.
    """
    folder = Path(root)
    with _hide_private_files(folder / "source" / PRIVATE) as private:
        response = _look_up_or_grade(folder, private, unsandboxed=unsandboxed)
    (folder / "results").mkdir(exist_ok=True)
    write_whole(folder / "results" / "results.json", as_text(response))


@contextmanager
def _hide_private_files(folder: Path) -> Iterator[Mapping[str, bytes]]:
    """Keep the private files in memory, not on the disk, while a student's code runs."""
    files = {path.name: path.read_bytes() for path in folder.iterdir()}
    for name in files:
        (folder / name).unlink()
    try:
        yield files
    finally:
        for name, content in files.items():
            write_whole(folder / name, content, private=True)


def _look_up_or_grade(folder: Path, private: Mapping[str, bytes], *, unsandboxed: bool) -> Any:
    name = next(name for name in private if name.endswith(".ipynb"))
    assignment = assembled(private[name], name)
    senders = _read_senders(folder / "submission_metadata.json")
    submission = find_submission_in(
        folder / "submission", assignment=assignment.name, student=next(iter(senders), "student")
    )
    settings = Settings(private["course.secret"].strip(), unsandboxed=unsandboxed)
    published = Editions(
        nb.parse(private[file], name=name) for file in sorted(private) if file.endswith(EDITION)
    )
    task = published.assign(task_of(assignment, submission, settings), assignment)
    stored = find_stored_marks(
        json.loads(private["marks.json"]), nb.digest_of(task.content or b""), senders
    )
    if not stored and STORED_ONLY in private:
        sys.exit(OTHER_RELEASE)
    return stored or _grade_now(task, assignment.points)


def _grade_now(task: Task, total: float) -> Any:
    """Grade a notebook that has no stored result, and return the marks. If grading fails, there are
    no marks; Gradescope reports the error and can run the autograder again.
    """
    with ExitStack() as stack:
        try:
            sandbox_name = (
                "none" if task.settings.unsandboxed else stack.enter_context(sandbox.use_only(None))
            )
        except sandbox.SandboxError as error:
            sys.exit(NO_SANDBOX.format(str(error).removesuffix(sandbox.choice.UNSANDBOXED_HINT)))
        result = mark_task(task)
    # Gradescope shows the printed output to the staff only.
    sys.stdout.write("".join(f"{line}\n" for line in (f"sandbox: {sandbox_name}", *result.flags)))
    if result.status == "failed":
        sys.exit(
            f"this notebook could not be graded, so it gets no grade: {'; '.join(result.flags)}."
            " Let Gradescope run it again"
        )
    _expect_all_checked(result)
    _expect_no_doubt(result)
    marks = gradescope(scale_to(result, total))
    marks["extra_data"]["sandbox"] = sandbox_name
    if task.settings.unsandboxed:
        marks["output"] = f"{WORDS['unsandboxed'].in_(result.language)}\n{marks['output']}".strip()
    return marks


def _expect_all_checked(result: Result) -> None:
    """Give no marks if a question was not checked, because Gradescope would count it as zero."""
    unchecked = [question.id for question in result.questions if not question.is_checked]
    if unchecked:
        sys.exit(
            f"{', '.join(unchecked)} could not be checked, so this notebook gets no grade."
            " Let Gradescope run it again"
        )


def _expect_no_doubt(result: Result) -> None:
    """Give no marks if a remark could change them, because only a person can settle that."""
    if doubt := next(list_doubtful_flags(result), ""):
        sys.exit(
            f"this notebook gets no grade ({doubt}). Grade it on your own machine, and then upload"
            " the autograder again with the grades"
        )


def find_stored_marks(
    marks: Sequence[Mapping[str, Any]], notebook: str, senders: Iterable[str]
) -> Any:
    """Return the existing marks for this notebook. If several students have the same notebook,
    return the marks of the student who submitted it. A refused file gets the marks of its sender's
    graded notebook.

    >>> marks = [
    ...     {"notebook": "a1", "names": ["ada"], "result": 38},
    ...     {"notebook": "a1", "names": ["bob"], "result": 36},
    ... ]
    >>> (
    ...     find_stored_marks(marks, "a1", ["Bob"]),
    ...     find_stored_marks(marks, "a1", ["Eve"]),
    ...     find_stored_marks(marks[:1], "a1", ["Eve"]),
    ... )
    (36, None, 38)
    """
    same_notebook = [mark for mark in marks if mark["notebook"] == notebook]
    same_file = same_notebook + [
        mark for mark in marks if notebook in mark.get("refused", ()) and mark not in same_notebook
    ]
    candidate_lists = [
        [mark for mark in same_file if fold_word(name) in mark["names"]] for name in senders
    ]
    # A submission without a notebook must not get the marks of another student.
    if notebook != nb.digest_of(b""):
        candidate_lists.append(same_notebook)
    return next((matches[0]["result"] for matches in candidate_lists if len(matches) == 1), None)


def _read_senders(metadata: Path) -> list[str]:
    """Return Gradescope's names for the submitters, the most reliable first."""
    try:
        users = json.loads(metadata.read_text(encoding="utf-8"))["users"]
        return [
            str(user[key]) for key in ("email", "sid", "name") for user in users if user.get(key)
        ]
    except OSError, ValueError, LookupError, AttributeError, TypeError:
        return []
