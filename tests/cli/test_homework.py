"""Tests for `k8sedu homework …`: a semester from release to export, and every invalid call."""

import csv
import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.reports import trial
from k8sedu.homework.submissions.sources import list_variants
from k8sedu.language import language

WALLS = () if has_sandbox() else ("--unsandboxed",)


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Change to an empty folder."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "class.csv").write_text("student,name\nada,Ada Lovelace\nbob,Bob\nchen,Chen\n")
    return tmp_path


def call(*words: str) -> Result:
    """Call the command as typed."""
    return CliRunner().invoke(main, ["homework", *words])


def rows(path: Path) -> list[dict[str, str]]:
    """Return the rows of a table."""
    return list(csv.DictReader(path.read_text().splitlines()))


def answer(path: Path) -> None:
    """Write the reference answers into a student's notebook."""
    source = [
        cell
        for cell in list_variants("etcd", "en")[0].data["cells"]
        if cell["metadata"].get("nbgrader", {}).get("solution")
    ]
    answers = {cell["metadata"]["nbgrader"]["grade_id"]: cell["source"] for cell in source}
    data = json.loads(path.read_text())
    for cell in data["cells"]:
        cell["source"] = answers.get(
            cell["metadata"].get("nbgrader", {}).get("grade_id"), cell["source"]
        )
    path.write_text(json.dumps(data))


def test_a_term_from_release_to_export(here: Path) -> None:
    """Release, check, grade, manual, feedback, export and similarity work one after the other, and
    each prints one line about its result.
    """
    assert (
        "3 notebooks of etcd, 40 points"
        in call("release", "etcd", "--students", "class.csv", "-o", "in").output
    )
    assert (here / "course.secret").stat().st_mode & 0o077 == 0
    answer(here / "in" / "ada" / "etcd.ipynb")
    (here / "in" / "chen" / "etcd.ipynb").write_text("{broken")
    assert (
        call("check", "in/ada/etcd.ipynb").exit_code,
        call("check", "in/bob/etcd.ipynb").exit_code,
    ) == (0, 1)
    said = call(
        "grade", "in", "-o", "grades.csv", "--students", "class.csv", "--workers", "1", *WALLS
    )
    assert said.exit_code == 0, said.output
    assert "3 submissions (2 graded, 1 refused), 0 graded earlier" in said.output
    assert "unsettled: chen: etcd.ipynb is broken JSON" in said.output
    assert {row["student"]: row["points"] for row in rows(here / "grades.csv")} == {
        "ada": "36.0",
        "bob": "0.0",
        "chen": "0.0",
    }
    assert (
        "3 graded earlier"
        in call("grade", "in", "-o", "grades.csv", "--students", "class.csv", *WALLS).output
    )
    assert call("manual", "out", "grades.csv").exit_code == 0
    (here / "manual.csv").write_text(
        (here / "manual.csv").read_text().replace("ada,q5-why,,4,,", "ada,q5-why,3.5,4,good,", 1)
    )
    assert (
        "points changed for 1 student, 0 answers are not graded yet"
        in call("manual", "in", "grades.csv", "manual.csv").output
    )
    assert "3 pages" in call("feedback", "grades.csv").output
    assert "39.5 of 40 points" in (here / "feedback" / "ada.html").read_text()
    said = call("export", "canvas", "grades.csv", "--students", "class.csv")
    assert "it leaves the grades of ada, chen as they are" in said.stderr
    assert call("manual", "settle", "grades.csv", "--as-is").exit_code == 0
    said = call("export", "canvas", "grades.csv", "--students", "class.csv")
    assert (said.stdout, "0 points for chen: their submissions could" in said.stderr) == (
        "canvas.csv: 3 students\n",
        True,
    )
    assert "Ada Lovelace,,ada,ada,,39.5" in (here / "canvas.csv").read_text()
    assert call("export", "gradescope", "grades.csv", "-o", "gs").exit_code == 0
    assert json.loads((here / "gs" / "ada" / "results.json").read_text())["score"] == 39.5
    assert "3 submissions, 0 pairs" in call("similarity", "grades.csv", "-o", "alike.html").output


@pytest.mark.needs("sandbox")
def test_a_chinese_notebook_is_checked_in_chinese(here: Path) -> None:
    """Labels, hints and other text are in the notebook's language; afterwards, the language is
    English again.
    """
    assert call("release", "etcd", "--language", "zh", "-o", "in").exit_code == 0
    path = here / "in" / "everyone" / "etcd.ipynb"
    data = json.loads(path.read_text())
    for cell in data["cells"]:
        if cell["metadata"].get("nbgrader", {}).get("grade_id") == "q1":
            cell["source"] = (
                "def numbers(lines):\n"
                "    keys = [line.split()[1] for line in lines]\n"
                "    return {key: [2, 1 + keys.count(key), keys.count(key)] for key in keys}"
            )
    path.write_text(json.dumps(data))
    said = call("check", str(path), "q1").output
    assert "写入新的值: numbers(…) 对于 lines = ['put " in said
    assert "[2, 2, 1]}，应为 {" in said
    assert "提示：修订版本属于整个存储" in said
    assert "批改时可能还会运行更多检查。" in said
    assert call("check", str(path), "q2a").output.endswith(
        "尚未作答\n批改时可能还会运行更多检查。\n"
    )
    assert language() == "en"


def test_one_version_for_all(here: Path) -> None:
    """Without a class list, there is one notebook for all students, who submit it under their own
    names.
    """
    assert call("release", "etcd").exit_code == 0
    answer(here / "release" / "everyone" / "etcd.ipynb")
    (here / "in").mkdir()
    for student in ("ada", "bob"):
        (here / "in" / f"{student}.ipynb").write_bytes(
            (here / "release" / "everyone" / "etcd.ipynb").read_bytes()
        )
    said = call("grade", "in", "--one-for-all", "--workers", "1", *WALLS)
    assert "2 submissions (2 graded), 0 graded earlier, mean 36.0 points" in said.output
    assert "look at" not in said.output


def test_extensions_stand_in_the_class_list(here: Path) -> None:
    """A student with a date in the column `due` is late only after it; nbgrader's folders and
    timestamps are supported.
    """
    (here / "class.csv").write_text("student,due\nada,2026-12-10\nbob,\n")
    call("release", "etcd", "--students", "class.csv", "-o", "out")
    for student in ("ada", "bob"):
        answer(here / "out" / student / "etcd.ipynb")
        (here / "in" / student).mkdir(parents=True)
        (here / "out" / student).rename(here / "in" / student / "etcd")
        (here / "in" / student / "etcd" / "timestamp.txt").write_text("2026-12-05 12:00:00 UTC\n")
    late = ("--due", "2026-12-01", "--late-per-day", "10", "--late-at-least", "50")
    assert (
        call("grade", "in", "--students", "class.csv", "--workers", "1", *late, *WALLS).exit_code
        == 0
    )
    assert {row["student"]: (row["points"], row["late"]) for row in rows(here / "grades.csv")} == {
        "ada": ("36.0", ""),
        "bob": ("21.6", "84.0 h, 60%"),
    }


def test_a_cluster_that_does_not_answer_is_told(here: Path) -> None:
    """If no scheduler responds at an address, the command ends with an error before grading
    starts.
    """
    pytest.importorskip("distributed", reason="Dask is not installed: pip install '.[cluster]'")
    call("release", "etcd", "--student", "ada", "-o", "in")
    done = call("grade", "in", "--dask", "nonsense")
    assert done.exit_code == 1
    assert "no Dask scheduler responds at 'nonsense'" in done.output


def test_check_tells_what_is_left(here: Path) -> None:
    """`check` prints one line per question with the failed checks, and the input for a wrong
    answer.
    """
    call("release", "etcd", "--student", "ada", "-o", "mine")
    path = here / "mine" / "ada" / "etcd.ipynb"
    assert (
        "1. Revision and version (8 points): is not answered yet" in call("check", str(path)).output
    )
    path.write_text(
        path.read_text().replace("def numbers(lines):\\n", "def numbers(lines):\\n    return {}\\n")
    )
    said = call("check", str(path), "q1").output
    assert "0 of 4 checks pass" in said
    assert "gave {}, expected {" in said
    assert "Hint" not in said
    assert call("check", str(path), "q77").exit_code == 2


@pytest.mark.parametrize(
    ("words", "code", "reason"),
    [
        (("release", "nothing"), 1, "'nothing' is neither a file nor an assignment"),
        (("release", "class.csv"), 1, "broken JSON"),
        (("grade", "nowhere"), 2, "does not exist"),
        (("grade", "empty"), 1, "there is no notebook to grade"),
        (("grade", "empty", "--assignment", "etcd"), 1, "course.secret cannot be read"),
        (
            ("grade", "empty", "--assignment", "etcd", "--due", "soon"),
            1,
            "cannot be read|expected a form such as",
        ),
        (("feedback", "grades.csv"), 1, "is not a folder"),
        (("export", "canvas", "grades.csv"), 1, "is not a folder"),
        (("report", "grades.csv"), 1, "is not a folder"),
        (("export", "excel", "grades.csv"), 2, "is not one of"),
        (("manual", "out", "grades.csv"), 1, "is not a folder"),
        (("check", "class.csv"), 1, "broken JSON"),
    ],
)
def test_a_call_at_fault_is_told_in_a_sentence(
    here: Path, words: tuple[str, ...], code: int, reason: str
) -> None:
    """An invalid file gives the exit code 1, an invalid option 2, with a message and no
    traceback.
    """
    (here / "empty").mkdir()
    said = call(*words)
    assert said.exit_code == code
    assert any(part in said.output for part in reason.split("|"))
    assert "Traceback" not in said.output


def test_an_assignment_can_be_checked_alone(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """`release --check` prints the points of an assignment and writes nothing."""
    monkeypatch.setattr(trial, "SEEDS", range(1))
    said = call("release", "raft", "--check")
    assert said.output.startswith("raft: 10 questions, 60 points, edition ")
    assert not (here / "release").exists()


@pytest.mark.needs("sandbox")
def test_without_a_sandbox_every_result_is_marked(here: Path) -> None:
    """With `--unsandboxed`, every row and every page is marked."""
    call("release", "etcd", "--student", "ada", "-o", "in")
    assert call("grade", "in", "--unsandboxed", "--workers", "1").exit_code == 0
    (row,) = rows(here / "grades.csv")
    assert row["sandboxed"] == "NO"
    call("feedback", "grades.csv")
    assert "Graded without a sandbox." in (here / "feedback" / "ada.html").read_text()


def test_a_table_keeps_to_its_assignment_and_to_its_results(here: Path) -> None:
    """A different assignment needs its own table; if a mark was changed in the table, the export
    stops, and a new table renames the changed one.
    """
    for name in ("etcd", "raft"):
        call("release", name, "--student", "ada", "-o", name)
    assert call("grade", "etcd", "--workers", "1", *WALLS).exit_code == 0
    said = call("grade", "raft", "--workers", "1", *WALLS)
    assert (said.exit_code, "such as -o raft.csv" in said.output) == (1, True)
    (here / "grades.csv").write_text(
        (here / "grades.csv").read_text().replace("ada,,0.0", "ada,,12")
    )
    assert (
        "line 2 gives ada 12 points, but the results say 0"
        in call("export", "canvas", "grades.csv").output
    )
    assert "is now grades.1.csv" in call("grade", "etcd", *WALLS).output
    assert call("export", "canvas", "grades.csv").exit_code == 0


def test_another_secret_ends_grading(here: Path) -> None:
    """With the secret of a different release, no submission is graded."""
    call("release", "etcd", "--student", "ada", "-o", "in")
    call("release", "etcd", "--student", "ada", "-o", "other", "--secret", "other.secret")
    said = call("grade", "in", "--secret", "other.secret", *WALLS)
    assert (said.exit_code, "pass the secret file from their release" in said.output) == (1, True)
    assert not (here / "grades.csv").exists()


def test_marks_that_were_filled_in_are_kept(here: Path) -> None:
    """A table that a grader has edited is never overwritten."""
    call("release", "etcd", "--student", "ada", "-o", "in")
    answer(here / "in" / "ada" / "etcd.ipynb")
    call("grade", "in", "--workers", "1", *WALLS)
    call("manual", "out", "grades.csv")
    assert "kept" not in call("manual", "out", "grades.csv").output
    (here / "manual.csv").write_text("my work")
    assert "was renamed to manual.1.csv" in call("manual", "out", "grades.csv").output
    assert (here / "manual.1.csv").read_text() == "my work"


def test_a_folder_with_two_assignments_needs_a_choice(here: Path) -> None:
    """A hub collects all assignments in one folder. A graded table keeps its assignment."""
    for name, students in (("etcd", ["ada", "bob"]), ("raft", ["ada", "bob", "chen"])):
        call("release", name, "--students", "class.csv", "-o", name)
        for student in students:
            (here / "submitted" / student).mkdir(parents=True, exist_ok=True)
            (here / name / student).rename(here / "submitted" / student / name)
    answer(here / "submitted" / "ada" / "etcd" / "etcd.ipynb")
    grade = ("grade", "submitted", "-o", "etcd.csv", *WALLS)
    refused = call(*grade)
    assert refused.exit_code != 0
    assert "several assignments ('etcd', 'raft'); choose one with --assignment" in refused.output
    assert not (here / "etcd.csv").exists()
    for choice in (("--assignment", "etcd"), ()):
        assert call(*grade, *choice).exit_code == 0
        assert float(rows(here / "etcd.csv")[0]["q1"]) == 8
