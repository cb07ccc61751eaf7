"""Lessons and homework need nothing of a shell that IPython does not promise."""

import os
import re
import subprocess
import sys
from itertools import cycle
from pathlib import Path
from types import SimpleNamespace

import IPython
import pytest
from support.partial_shells import SHELLS

from k8sedu.course.syllabus import CORE_LESSONS
from k8sedu.host import running_notebook

ROOT = Path(__file__).parents[2]
NOTEBOOKS = [
    *(lesson.file for lesson in CORE_LESSONS),
    *(f"homework/{name}.ipynb" for name in ("core", "raft", "etcd", "pods")),
]
DAILY = [("jupyterlite", NOTEBOOKS[0]), ("jupyterlite", "homework/core.ipynb")]
NIGHTLY = {
    *zip(cycle(SHELLS), NOTEBOOKS),
    *((kind, notebook) for kind in SHELLS for _, notebook in DAILY),
}.difference(DAILY)


@pytest.mark.parametrize(
    ("kind", "notebook"),
    [*DAILY, *(pytest.param(*case, marks=pytest.mark.nightly) for case in sorted(NIGHTLY))],
)
def test_a_notebook_runs_in_a_partial_shell(kind, notebook, tmp_path):
    """No cell, formatter or callback raises an error."""
    result = subprocess.run(
        [sys.executable, "-m", "support.partial_shells", kind, ROOT / "notebooks" / notebook],
        cwd=tmp_path,
        env=os.environ | {"PYTHONPATH": str(ROOT / "tests"), "MPLBACKEND": "agg"},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    assert result.returncode == 0, result.stderr


@pytest.mark.parametrize("kind", SHELLS)
def test_a_partial_shell_names_no_cell(kind, monkeypatch):
    """What a shell does not offer counts as unknown."""
    monkeypatch.setattr(IPython, "get_ipython", lambda: SimpleNamespace(**SHELLS[kind]))
    assert running_notebook.cell_id() == running_notebook.find_output_cell() == ""
    assert not running_notebook.follow_cells("post_run_cell", print)


def test_only_one_module_looks_beyond_ipython():
    """Other modules get the shell from it, and use only what every `InteractiveShell` has."""
    access = re.compile(
        r"\.get_ipython\(|import get_ipython|\"get_ipython\", lambda|get_parent|parent_header"
        r"|shell(\(\))?(\.kernel|, \"kernel\")"
    )
    sources = (ROOT / "k8sedu").rglob("*.py")
    users = [path.name for path in sources if access.search(path.read_text(encoding="utf-8"))]
    assert users == ["running_notebook.py"]
