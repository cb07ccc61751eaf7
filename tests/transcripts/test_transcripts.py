"""Every stored transcript is what its script produces today."""

import difflib

import pytest

from transcripts.files import list_transcripts, replay


@pytest.mark.parametrize(
    "path", list_transcripts(), ids=lambda path: f"{path.parent.name}/{path.stem}"
)
def test_transcript(path, request):
    """A reader is told what the transcript says. `--accept` stores a change, for you to review."""
    stored = path.read_text(encoding="utf-8")
    current = replay(path)
    if request.config.getoption("--accept"):
        path.write_text(current, encoding="utf-8", newline="\n")
        return
    is_unchanged = current == stored
    changes = difflib.unified_diff(stored.splitlines(), current.splitlines(), lineterm="")
    assert is_unchanged, "\n".join(["see tests/transcripts/README.md", *changes])
