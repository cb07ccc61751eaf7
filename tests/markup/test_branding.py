import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.markup.branding import branding_of
from k8sedu.markup.notebook import Notebook, NotebookError


@pytest.mark.parametrize("command", [["page"], ["slides", "--unmeasured"]])
def test_saved_outputs_with_logo_and_footer(command: list[str], tmp_path: Path) -> None:
    """With `--saved`, no code runs. An option replaces only its own part of the metadata."""
    (tmp_path / "our logo.png").write_bytes(b"ABC")
    output = {"output_type": "stream", "name": "stdout", "text": "from last week"}
    cell = {"cell_type": "code", "metadata": {}, "source": "1 / 0", "outputs": [output]}
    metadata = {"k8sedu": {"logo": "our logo.png", "footer": "last term"}}
    talk, target = tmp_path / "talk.ipynb", tmp_path / "talk.html"
    talk.write_text(json.dumps({"nbformat": 4, "metadata": metadata, "cells": [cell]}), "utf-8")
    words = [*command, str(talk), "-o", str(target), "--saved", "--footer", "Fall <b>"]
    answer = CliRunner().invoke(main, words)
    assert answer.exit_code == 0, answer.output
    html = target.read_text(encoding="utf-8")
    assert "from last week" in html
    assert '<div class="footer">Fall &lt;b&gt;</div><img src="data:image/png;base64,QUJD"' in html


@pytest.mark.parametrize(("name", "why"), [("a.png", "does not exist"), ("a.pdf", "not a picture")])
def test_a_bad_logo_is_named(name: str, why: str, tmp_path: Path) -> None:
    """The message contains the file and the cause."""
    with pytest.raises(NotebookError, match=f"{name} .*{why}"):
        branding_of(Notebook(tmp_path / "a.ipynb", (), {"k8sedu": {"logo": name}}))
