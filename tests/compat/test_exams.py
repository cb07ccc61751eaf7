"""An exam's seed gives the sheets and the key that an earlier release printed from it."""

from pathlib import Path

import pytest

from compat.exam_sheets import EXAMS, VARIANTS_BY_SEED, describe_exam
from compat.stored import name_of, stored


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
