"""Tests for a whole class: the choice of its sandbox, its order, and the time of one notebook."""

import io
import json
import random
import zipfile
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.homework import sandbox
from k8sedu.homework.assignment.seeds import seed as seed_of
from k8sedu.homework.reports import autograder
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Value, talks, time_left

PATIENT = Limits(cpu_s=100, wall_s=200, cell_s=60, memory_bytes=500 * 1024**2)
STATE = "import sys\nfound = [found, sorted(sys.modules)]"
CLASS = {
    "a table": "import pandas\nfound = pandas.Series([1]).size",
    "a module that was never imported": "import concurrent\nfound = hasattr(concurrent, 'futures')",
    "that module": "import concurrent.futures\nfound = 1",
    "most of the memory": "found = len(bytes(400 * 1024**2))",
    "processes that share memory": (
        "import os, time\nkept = b'x' * 40_000_000\nfor _ in range(16):\n    if not os.fork():\n"
        "        time.sleep(60)\ntime.sleep(0.2)\nfound = 16"
    ),
}


def test_a_class_has_the_same_results_in_any_order(linux_sandbox: str) -> None:
    """Even the modules that a notebook finds do not depend on the notebooks before it."""
    tables = []
    for seed in range(3):
        table = {}
        for name in random.Random(seed).sample(list(CLASS), len(CLASS)):
            cells = (Cell("q", CLASS[name]), Cell("state", STATE))
            job = Job(cells, (Call("found"),), starts_programs=True)
            (answer,) = sandbox.run(job, limits=PATIENT).answers
            assert isinstance(answer, Value), (name, answer)
            table[name] = answer.value
        tables.append(table)
    assert tables[0] == tables[1] == tables[2]
    assert [tables[0][name][0] for name in CLASS] == [1, False, 1, 400 * 1024**2, 16]


def test_all_runs_of_a_notebook_share_its_time(monkeypatch: pytest.MonkeyPatch) -> None:
    """Here each run takes 15 s. The fifth one does not start, and the next notebook starts anew."""
    clock = iter(range(0, 10_000, 15))
    monkeypatch.setattr(talks, "time", SimpleNamespace(monotonic=lambda: next(clock)))
    charge = time_left.Account.charge
    monkeypatch.setattr(time_left.Account, "charge", lambda *given: charge(*given[:3], 0))
    job = Job((Cell("q", "found = 1"),), (Call("found"),))
    limits = Limits(wall_s=48)
    with sandbox.share_time_limit():
        outcomes = [sandbox.run(job, limits=limits, unsandboxed=True) for _ in range(5)]
    assert [outcome.ended for outcome in outcomes] == [*["finished"] * 4, "time"]
    assert outcomes[-1].notes == (time_left.USED_UP,)
    assert sandbox.run(job, limits=limits, unsandboxed=True).answers == (Value(1),)


def test_a_cell_that_has_timed_out_gets_less_time_in_the_next_run() -> None:
    """So the time that is left is enough for the other cells."""
    job = Job((Cell("q", "while True: pass"),))
    with sandbox.share_time_limit():
        runs = [sandbox.run(job, limits=Limits(cell_s=0.2), unsandboxed=True) for _ in range(2)]
    assert [run.cells[0].says for run in runs] == ["longer than 0.2 s", "longer than 0.04 s"]


@pytest.fixture
def without_bubblewrap(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Work in an empty folder, on a machine that has only Landlock."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("K8SEDU_SANDBOX", raising=False)


@pytest.mark.needs("landlock")
def test_grade_and_doctor_name_the_sandbox(without_bubblewrap: None) -> None:
    """The next kind is used if one is missing, but never in place of one that the user named."""
    call = CliRunner().invoke
    call(main, ["homework", "release", "etcd", "--student", "ada", "-o", "in"])
    grade = ["homework", "grade", "in", "--workers", "1"]
    assert "sandbox: landlock\n" in call(main, grade).output
    assert "landlock works" in call(main, ["doctor"]).output
    for kind, says in (("bubblewrap", "is not installed"), ("docker", "expected one of")):
        said = call(main, [*grade, "--sandbox", kind])
        assert (said.exit_code, says in said.output) == (1, True), said.output


@pytest.mark.needs("landlock")
def test_gradescope_never_drops_the_protection_silently(
    without_bubblewrap: None, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, etcd_class: Any
) -> None:
    """In a container, a notebook cannot write its results. Without any sandbox, it does not run
    unless the course asks for that, and then its results say so.
    """
    with zipfile.ZipFile(
        io.BytesIO(autograder.package(etcd_class.assignment, b"secret"))
    ) as packed:
        packed.extractall("source", [name for name in packed.namelist() if name[:9] == "homework/"])
    results, forged = tmp_path / "results" / "results.json", tmp_path / "forged"
    Path("submission").mkdir()
    # An error from the sandbox, or another course's seed, would be a doubt.
    answer = f"try:\n    open({bytes(forged)!r}, 'w')\nexcept OSError:\n    pass"
    notebook = etcd_class.hand_in({"q1": answer}, seed=seed_of(b"secret", "etcd", "ada"))
    Path("submission", "etcd.ipynb").write_bytes(notebook.content)
    autograder.run(str(tmp_path))
    assert json.loads(results.read_bytes())["extra_data"]["sandbox"] == "landlock"
    results.unlink()
    monkeypatch.setenv("K8SEDU_SANDBOX", "bubblewrap")
    with pytest.raises(SystemExit, match=r"gets no grade, because bubblewrap"):
        autograder.run(str(tmp_path))
    assert (results.exists(), forged.exists()) == (False, False)
    autograder.run(str(tmp_path), unsandboxed=True)
    assert json.loads(results.read_bytes())["output"].startswith("Graded without a sandbox.")
