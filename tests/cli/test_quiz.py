"""`k8sedu quiz`: its files, and the seed that keeps a key secret and valid."""

import os
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main
from k8sedu.quiz.coverage import count_variants


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in an empty folder."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / "home"))


def call(options: str = "") -> Result:
    """Make one variant, and expect success."""
    answer = CliRunner().invoke(main, f"quiz rollouts --variants 1 {options}".split())
    assert answer.exit_code == 0, answer.output
    return answer


def test_one_call_writes_all_formats() -> None:
    """The command names each file that it writes."""
    said = call("--paper Letter").stderr
    endings = ("-key.pdf", "-moodle.xml", "-qti.zip", ".pdf", ".seed")
    names = sorted(path.name for path in Path("quiz").iterdir())
    assert names == [f"rollouts{ending}" for ending in endings]
    assert all(name in said for name in names)
    assert b"/MediaBox [ 0 0 612 792 ]" in Path("quiz/rollouts.pdf").read_bytes()


def test_the_same_call_elsewhere_gives_another_quiz() -> None:
    """A student cannot repeat the lecturer's quiz, but the lecturer can."""
    files = []
    for name in ("lecturer", "student", "lecturer"):
        call(f"--format moodle -o {name}/exam")
        files.append(Path(name, "exam", "rollouts-moodle.xml").read_bytes())
    assert files[0] == files[2] != files[1]
    seed = Path("lecturer/exam/rollouts.seed").read_text(encoding="utf-8")
    assert "note" not in call(f"--format moodle --seed {seed}").stderr
    assert Path("quiz/rollouts-moodle.xml").read_bytes() == files[0]


def test_a_replaced_or_weak_seed_is_noted() -> None:
    """The seed of sheets that may be printed is not lost silently."""
    call("--format qti")
    earlier = int(Path("quiz/rollouts.seed").read_text(encoding="utf-8"))
    said = call("--format qti --seed 1").stderr
    assert f"--seed {earlier} makes that one again" in said
    assert "students can guess --seed 1" in said


@pytest.mark.parametrize(
    ("line", "code", "sentence"),
    [
        ("quiz raft", 2, "'raft' is not one of 'elections', "),
        ("quiz rollouts rollouts", 1, "expected one or more different topics"),
        ("quiz rollouts --variants 0", 2, "--variants"),
        ("quiz rollouts --variants 2000", 1, "variants is 2,000, but the limit is 500 variants"),
    ],
)
def test_a_wrong_call_writes_nothing(line: str, code: int, sentence: str) -> None:
    """The error names the cause."""
    answer = CliRunner().invoke(main, line.split())
    assert answer.exit_code == code
    assert sentence in answer.stderr
    assert not Path("quiz").exists()


def test_a_file_name_does_not_become_a_folder() -> None:
    """Other commands take a file after -o, so this mistake is likely."""
    answer = CliRunner().invoke(main, ["quiz", "rollouts", "-o", "exam.xml"])
    assert "expected a folder" in answer.stderr
    assert not Path("exam.xml").exists()


@pytest.mark.parametrize("form", ["pdf", "moodle", "qti"])
def test_a_larger_key_is_replaced_only_by_force(form: str) -> None:
    """This also holds after the sheets were moved away for printing."""
    call(f"--format {form} --variants 2")
    Path("quiz/rollouts.pdf").unlink(missing_ok=True)
    before = {path: path.read_bytes() for path in Path("quiz").iterdir()}
    answer = CliRunner().invoke(main, ["quiz", "rollouts", "--variants", "1"])
    assert answer.exit_code == 1
    assert "has 2 variants, but the new quiz has only 1" in answer.stderr
    assert {path: path.read_bytes() for path in Path("quiz").iterdir()} == before
    call(f"--format {form} --force")


def test_the_files_of_0_4_0_are_protected_too() -> None:
    """Their key states no number of variants, so the sheets beside it are counted."""
    shutil.copytree(Path(__file__).parents[1] / "compat" / "0.4.0" / "quiz", "quiz")
    line = ["quiz", "elections", "--variants", "1", "--format"]
    files = [path for path in Path("quiz").iterdir() if path.suffix != ".seed"]
    assert [count_variants(path) for path in files] == [1] * 4
    Path("quiz/elections.pdf").unlink()
    assert "may have more variants" in CliRunner().invoke(main, [*line, "pdf"]).stderr


@pytest.mark.skipif(os.name == "nt", reason="Windows has no such permissions")
def test_only_the_owner_can_read_answers() -> None:
    """Of all files, other users of the machine can read at most the sheets."""
    call()
    situation = ["raft", "situation", "--logs", "S1: 1; S2: 1; S3: 1", "--key", "quiz/key.svg"]
    assert CliRunner().invoke(main, situation).exit_code == 0
    readable = {path.name for path in Path("quiz").iterdir() if path.stat().st_mode & 0o077}
    assert readable <= {"rollouts.pdf"}


def test_a_folder_remembers_the_generator_of_its_seed() -> None:
    """A seed that was typed into 0.4.0 keeps its quiz, and so does the same seed typed today."""

    def bank(name: str, options: str = "") -> bytes:
        call(f"--format moodle -o {name} {options}")
        return Path(name, "rollouts-moodle.xml").read_bytes()

    Path("old").mkdir()
    Path("old/rollouts.seed").write_bytes(b"11\r\n")
    old = bank("old")
    assert old == bank("old", "--seed 11") == bank("again", "--seed 11 --generator 1")
    assert old != bank("new", "--seed 11") == bank("new")
    assert "--generator 1 --seed 11 makes" in call("--format qti -o old --generator 2").stderr


def test_several_topics_make_one_exam() -> None:
    """The files are named after all topics."""
    call("leases --format moodle")
    assert Path("quiz/rollouts+leases-moodle.xml").read_bytes().count(b'"multichoice"') == 8
