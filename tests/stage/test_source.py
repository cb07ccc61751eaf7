from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from support.needs import path_of

from k8sedu.stage.source import MODULES, live_script, module, page_script, style


def test_every_variable_of_the_style_is_defined() -> None:
    """Every role in the style sheet has a colour."""
    import re

    used = set(re.findall(r"var\((--[\w-]+)", style())) - {
        "--jp-layout-color1",
        "--vscode-editor-background",
        "--lines",
        "--u",
        "--columns",
        "--done",
    }
    assert used <= set(re.findall(r"(--[\w-]+):", style()))


@pytest.mark.needs("node")
def test_the_joined_module_is_javascript(tmp_path: Path) -> None:
    """The joined module and the page's script are valid JavaScript, and the page uses no module
    syntax.
    """
    node = path_of("node")
    for name, text in (
        ("live.mjs", module()),
        ("page.mjs", page_script()),
        ("laboratories.mjs", live_script()),
    ):
        (tmp_path / name).write_text(text, encoding="utf-8")
        subprocess.run([node, "--check", str(tmp_path / name)], check=True, capture_output=True)
    assert "import " not in page_script().replace("important", "")
    assert module().count("export default") == 1
    assert len(MODULES) == len(set(MODULES))


def test_a_page_can_hold_the_script() -> None:
    """The script contains nothing that would end its HTML element."""
    assert "</script" not in (page_script() + live_script()).lower()
