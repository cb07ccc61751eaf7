import re
import subprocess
from pathlib import Path

import pytest
from support.needs import path_of

from k8sedu.stage.browser import source
from k8sedu.stage.browser.source import MODULES, live_script, module, page_script, style


def test_every_variable_of_the_style_is_defined() -> None:
    """Every role in the style sheet has a colour."""
    used = set(re.findall(r"var\((--[\w-]+)", style())) - {
        "--jp-layout-color1",
        "--vscode-editor-background",
        "--lines",
        "--u",
        "--columns",
        "--done",
        "--caption",
        "--overlap",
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


@pytest.mark.needs("node")
def test_the_script_restores_the_style() -> None:
    """The short form of its lengths loses nothing."""
    statement = re.match(r"const STYLE = `[^`]*`.*", module())[0]
    program = f"{statement} process.stdout.write(STYLE)"
    assert subprocess.check_output([path_of("node")], input=program.encode()).decode() == style()


def test_a_page_can_hold_the_script() -> None:
    """The script contains nothing that would end its HTML element."""
    assert "</script" not in (page_script() + live_script()).lower()


@pytest.mark.needs("node", "js-tools")
def test_removing_spaces_changes_no_token(monkeypatch: pytest.MonkeyPatch) -> None:
    """The patterns do not parse JavaScript, so they could also match inside a string."""
    program = """
        const text = require("fs").readFileSync(0, "utf8");
        const tokens = require("espree").tokenize(text, { ecmaVersion: "latest" });
        console.log(tokens.map((token) => token.value).join("\\n"));
    """

    def tokenize(script: str) -> list[bytes]:
        command = [path_of("node"), "-e", program]
        folder = path_of("js-tools")
        return subprocess.check_output(command, input=script.encode(), cwd=folder).splitlines()

    short = page_script()
    for name in ("NEEDLESS_BREAK", "SPACED_OPERATOR"):
        monkeypatch.setattr(source, name, re.compile("((?!))()"))
    long = page_script.__wrapped__()
    assert len(short) < len(long)
    assert tokenize(short) == tokenize(long)
