"""`k8sedu quiz`: its files, and the seed that keeps a key secret and valid."""

import os
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu import __version__
from k8sedu.cli import main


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
    seed, release = Path("lecturer/exam/rollouts.seed").read_text(encoding="utf-8").splitlines()
    assert release == f"k8sedu {__version__}"
    assert "note" not in call(f"--format moodle --seed {seed}").stderr
    assert Path("quiz/rollouts-moodle.xml").read_bytes() == files[0]


def refuse(options: str = "") -> str:
    """Expect a call to fail without changing a file, and return its message."""
    before = {path: path.read_bytes() for path in Path("quiz").iterdir()}
    answer = CliRunner().invoke(main, f"quiz rollouts --variants 1 {options}".split())
    assert answer.exit_code == 1
    assert {path: path.read_bytes() for path in Path("quiz").iterdir()} == before
    return answer.stderr


def test_a_stored_seed_is_never_replaced() -> None:
    """Its sheets may be printed, even if no file of the new call exists yet."""
    assert "students can guess --seed 1" in call("--format qti --seed 1").stderr
    assert "has the seed of another exam" in refuse("--format moodle --seed 2 --force")


@pytest.mark.parametrize(
    ("line", "code", "sentence"),
    [
        ("quiz raft", 2, "'raft' is not one of 'elections', "),
        ("quiz rollouts rollouts", 1, "expected one or more different topics"),
        ("quiz rollouts --seed 11 --generator 1", 2, "make the exam with k8sedu 0.9.0"),
        ("quiz rollouts --seed 400400400400400400", 1, "key with k8sedu 0.9.0"),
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
def test_a_file_is_replaced_only_by_the_same_variants(form: str) -> None:
    """It may gain variants, and lose some by force. Without the seed, the next exam is another."""
    call(f"--format {form}")
    call(f"--format {form} --variants 2 --paper letter")
    Path("quiz/rollouts.pdf").unlink(missing_ok=True)  # moved away for printing
    assert "has 2 variants, but the new quiz has only 1" in refuse(f"--format {form}")
    call(f"--format {form} --force")
    Path("quiz/rollouts.pdf").unlink(missing_ok=True)
    Path("quiz/rollouts.seed").unlink()
    assert "has other questions or answers" in refuse(f"--format {form} --force")


@pytest.mark.parametrize("damage", [(b'fraction="100"', b'fraction="0"'), (b"</quiz>", b"")])
def test_a_corrected_or_damaged_file_is_not_replaced(damage: tuple[bytes, bytes]) -> None:
    """The seed is the same, but the answers in the file are not."""
    call("--format moodle")
    bank = Path("quiz/rollouts-moodle.xml")
    bank.write_bytes(bank.read_bytes().replace(*damage, 1))
    assert "has other questions or answers" in refuse("--format moodle --format qti --force")


@pytest.mark.skipif(os.name == "nt", reason="Windows has no such permissions")
def test_only_the_owner_can_read_answers() -> None:
    """Of all files, other users of the machine can read at most the sheets."""
    call()
    situation = ["raft", "situation", "--logs", "S1: 1; S2: 1; S3: 1", "--key", "quiz/key.svg"]
    assert CliRunner().invoke(main, situation).exit_code == 0
    readable = {path.name for path in Path("quiz").iterdir() if path.stat().st_mode & 0o077}
    assert readable <= {"rollouts.pdf"}


@pytest.mark.parametrize(
    ("text", "release"),
    [
        ("11\r\n", "0.9.0"),
        (f"{10**22} --generator 1\n", "0.9.0"),
        (f"{10**22}\nk8sedu 0.99.1\n", "0.99.1"),
    ],
)
def test_the_seed_of_other_variants_names_its_release(text: str, release: str) -> None:
    """It also does so if the seed is typed again."""
    Path("quiz").mkdir()
    Path("quiz/rollouts.seed").write_bytes(text.encode())
    assert f"key with k8sedu {release}," in refuse()
    assert f"key with k8sedu {release}," in refuse(f"--seed {text.split(maxsplit=1)[0]}")


def test_a_chosen_seed_is_read_from_its_file() -> None:
    """Instead of a release, the file may have the number of the generator."""
    Path("quiz").mkdir()
    Path("quiz/rollouts.seed").write_bytes(b"11 --generator 2\n")
    call("--format moodle")
    call("--format moodle --seed 11 -o typed")
    call("--format moodle -o typed")
    stored, typed = (Path(name, "rollouts-moodle.xml").read_bytes() for name in ("quiz", "typed"))
    assert stored == typed


def test_several_topics_make_one_exam() -> None:
    """The files are named after all topics."""
    call("leases --format moodle")
    assert Path("quiz/rollouts+leases-moodle.xml").read_bytes().count(b'"multichoice"') == 8
