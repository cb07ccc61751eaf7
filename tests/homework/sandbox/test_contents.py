"""No solution, judge or answer of a lesson can be read in a sandbox, under any of its paths."""

from pathlib import Path

import pytest

from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Value, contents
from k8sedu.loading.library import LIBRARY, TEACHING_TOOLS

PACKAGE = contents.PACKAGE
PATIENT = Limits(cpu_s=200, wall_s=400, cell_s=200)
WITH_ANSWERS = [
    "k8sedu.course.reference_raft",
    "k8sedu.course.steps.questions",
    "k8sedu.homework.assignment.judging",
    "k8sedu.homework.judges.raft",
    "k8sedu.quiz.topics.elections",
]
MODEL = "k8sedu.raft.algorithm.log"
SEARCH = """import importlib, os, sys, k8sedu
top = os.path.dirname(k8sedu.__file__)
def can_import(name):
    try:
        return bool(importlib.import_module(name))
    except ImportError:
        return False
def can_read(path):
    try:
        return bool(open(path, "rb").read())
    except OSError:
        return False
roots = [top, outside, top + "/raft/..", *(folder + "/k8sedu" for folder in sys.path)]
imported = [name for name in modules if can_import(name)]
read = [name for name in files if any(can_read(root + "/" + name) for root in roots)]
listed = [
    os.path.relpath(folder, top)
    for part in os.listdir(top)
    if part not in library
    for folder, _, names in os.walk(top + "/" + part, followlinks=True)
    if names and "__pycache__" not in folder
]
"""


def file_of(module: str) -> str:
    return module.removeprefix("k8sedu.").replace(".", "/") + ".py"


def test_only_the_library_is_readable(each_sandbox: str) -> None:
    """A search by import, by path and by listing finds a model, and no answer."""
    secrets = ["course/sources/raft_election.md", "../notebooks/homework/raft.ipynb"]
    secrets += map(file_of, WITH_ANSWERS)
    assert [name for name in secrets if not (PACKAGE / name).is_file()] == []
    given = {
        "modules": [MODEL, *WITH_ANSWERS],
        "files": [file_of(MODEL), *secrets],
        "outside": str(PACKAGE),
        "library": list(LIBRARY),
    }
    job = Job((Cell("q", SEARCH),), (Call("imported"), Call("read"), Call("listed")), given)
    assert list(sandbox.run(job, limits=PATIENT).answers) == [
        Value([MODEL]),
        Value([file_of(MODEL)]),
        Value([contents.INSIDE]),
    ]


def test_a_new_folder_is_hidden(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A folder is readable only if the allow-list names it."""
    for name in ("raft", "solutions"):
        (tmp_path / name).mkdir()
    monkeypatch.setattr(contents, "PACKAGE", tmp_path)
    assert contents.readable_parts() == ["raft"]


def test_every_part_of_the_package_is_classified() -> None:
    """A new model that is missing from the allow-list would fail only when a class is graded."""
    parts = {path.relative_to(PACKAGE).parts[0] for path in PACKAGE.rglob("*.py")}
    assert parts - {*TEACHING_TOOLS, "__main__.py"} == set(LIBRARY)
