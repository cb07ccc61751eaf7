"""The sentences of the central pictures, of their labs and of `explain`."""

import pytest

from sentences.collecting import collect
from sentences.report import FOLDER, audit, write_report
from sentences.subject import NAMES


@pytest.mark.nightly
@pytest.mark.parametrize("name", NAMES)
def test_every_sentence_is_produced(name):
    """Each sentence appears in an experiment or in a transcript, and no text has a flaw."""
    result = audit(name, collect(name))
    FOLDER.mkdir(parents=True, exist_ok=True)
    (FOLDER / f"{name}.txt").write_text(write_report(result), encoding="utf-8")
    assert result.collection.crashes == []
    assert result.flaws == []
    assert result.unproduced == []
