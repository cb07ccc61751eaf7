"""An exam's seed gives the sheets and the key that an earlier release printed from it."""

import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from compat.exam_sheets import EXAMS, VARIANTS_BY_SEED, describe_exam
from compat.stored import name_of, stored
from k8sedu.cli import main
from k8sedu.quiz.replacing import read_variants


@pytest.mark.parametrize("name", EXAMS)
@pytest.mark.parametrize("record", stored("exam-sheets.txt"), ids=name_of)
def test_a_seed_gives_the_same_sheets_and_key(record: Path, name: str) -> None:
    """Texts, figures, letters, reasons and codes are those of the release, in both languages."""
    lines = record.read_text(encoding="utf-8").splitlines()
    assert [
        line
        for seed, count in VARIANTS_BY_SEED.items()
        for line in describe_exam(name, seed, count)
    ] == [line for line in lines if line.split()[0] == name]


@pytest.mark.parametrize("seed_file", stored("quiz/*.seed"), ids=name_of)
def test_a_stored_exam_is_repeated_or_names_its_release(seed_file: Path) -> None:
    """The command replaces a file only with the same questions and answers."""
    folder = Path(shutil.copytree(seed_file.parent, "quiz"))
    before = {path: path.read_bytes() for path in folder.iterdir()}
    answer = CliRunner().invoke(main, ["quiz", *seed_file.stem.split("+"), "--variants", "1"])
    if name_of(seed_file).startswith("0.4.0"):
        assert "make its sheets and key with k8sedu 0.9.0" in answer.stderr
        assert {path: path.read_bytes() for path in folder.iterdir()} == before
        return
    assert answer.exit_code == 0, answer.output
    assert (folder / seed_file.name).read_bytes() == before.pop(folder / seed_file.name)
    assert len(read_variants((folder / f"{seed_file.stem}-key.pdf").read_bytes())) == 1
    for path, content in before.items():
        assert read_variants(path.read_bytes()) == read_variants(content), path
