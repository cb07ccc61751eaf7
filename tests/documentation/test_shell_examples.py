"""Run the `k8sedu` commands of the manual as a reader types them: page by page, in an empty folder.

A block that follows "Save … as `NAME`:" becomes that file. A `text` block directly below a block
of commands or of Python is their output.
"""

import json
import re
import shlex
import shutil
import webbrowser
from pathlib import Path
from zipfile import ZipFile

import pandas as pd
import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main

DOCS = Path(__file__).parents[2] / "docs"
BLOCK = re.compile(
    r"([^\n]*)\n\n(`{3,})(\w*)\n(.*?)^\2(?=\n(?:\n```text\n(.*?)```)?)", re.DOTALL | re.MULTILINE
)
FILE_NAME = re.compile(r"`([\w-]+\.(?:csv|md|py|scenario|txt|workload))`:$")
NOT_RUN = {
    "runs until it is stopped": r"lab|vote|practice \S|kube (serve|run)|etcd serve",
    "reads files of a real system": r"kube (schedule|route)|etcd (inspect|replay)|schedule openb"
    r"|follow",
    "takes many seconds": r"slides|page|site|lesson|doctor|\w+ experiment"
    r"|quiz .*--variants \d\d|schedule compare --managers",
}
"""Reason → commands that have tests of their own. test_readme.py checks their options."""
SKIPPED = re.compile(rf"k8sedu ({'|'.join(NOT_RUN.values())})")


def commands(block: str) -> list[str]:
    """Return the commands of a block that this test runs."""
    lines = (line for line in block.splitlines() if line.startswith("k8sedu "))
    return [line for line in lines if not SKIPPED.match(line)]


PAGES = [
    page
    for page in sorted(DOCS.rglob("*.md"))
    if "<!-- make " not in page.read_text("utf-8")  # generated
    if page.name != "hub.md"  # it needs nbgrader; tests/machines/test_hub.py runs its commands
    if any(commands(block[3]) or block[4] for block in BLOCK.findall(page.read_text("utf-8")))
]


def run(line: str) -> str:
    """Run one command, and return its output."""
    words = shlex.split(line, comments=True)[1:]
    if words[:2] == ["homework", "grade"] and not has_sandbox():
        words.append("--unsandboxed")
    if words[:3] == ["homework", "manual", "in"]:
        give_points(Path(words[-1]))
    result = CliRunner().invoke(main, words, catch_exceptions=False)
    has_mistakes = words[:2] == ["homework", "check"]
    assert result.exit_code == int(has_mistakes), f"{line}\n{result.output}"
    return result.output


def give_points(path: Path) -> None:
    """Grade each written answer with one point, as the reader does in a spreadsheet."""
    table = pd.read_csv(path, dtype=str, keep_default_na=False)
    table.assign(points="1").to_csv(path, index=False)


def submit_homework() -> None:
    """Write what homework.md assumes: a class list, Canvas's gradebook and download with Ada's
    attempt from the tutorial, and a graded assignment with written answers.
    """
    Path("class.csv").write_text("student\nada\nbob\n", encoding="utf-8")
    Path("gradebook.csv").write_text(
        "Student,ID,SIS Login ID,Section,core (7)\n"
        "Points Possible,,,,60\nAda,1,ada,A,\nBob,2,bob,A,\n",
        encoding="utf-8",
    )
    run("k8sedu homework release core --students class.csv")
    tutorial = BLOCK.findall((DOCS / "tutorials" / "assistant.md").read_text(encoding="utf-8"))
    answer_as_ada(next(block[3] for block in tutorial if block[2] == "python"))
    with ZipFile("download.zip", "w") as download:
        download.write("release/ada/core.ipynb", "ada_1_1_core.ipynb")
    shutil.rmtree("release")

    run("k8sedu homework release raft --student ada -o written")
    written = Path("written/ada/raft.ipynb")
    written.write_text(written.read_text("utf-8").replace("YOUR ANSWER HERE", "A guess."), "utf-8")
    run("k8sedu homework grade written -o raft.csv")


def submit_first_week() -> None:
    """Write what teaching.md assumes: a class list, and a download with Ada's notebook."""
    Path("class.csv").write_text("student\nada\nbob\n", encoding="utf-8")
    run("k8sedu homework release core --question 1,2,3,4 --students class.csv")
    with ZipFile("download.zip", "w") as download:
        download.write("release/ada/core-q1-q2-q3-q4.ipynb", "ada_1_1_core.ipynb")
    shutil.rmtree("release")


def answer_as_ada(code: str) -> None:
    """Paste code into the first answer cell, as the tutorial for teaching assistants asks."""
    path = Path("release/ada/core.ipynb")
    notebook = json.loads(path.read_text(encoding="utf-8"))
    cell = next(cell for cell in notebook["cells"] if "def winning_side" in "".join(cell["source"]))
    cell["source"] = code
    path.write_text(json.dumps(notebook), encoding="utf-8")


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_the_commands_of_a_page_work(
    page: Path,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """Each command succeeds with the files that the page shows, and prints what the page says."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(webbrowser, "open", lambda address: True)
    if page.name == "homework.md":
        submit_homework()
    elif page.name == "teaching.md":
        submit_first_week()
    outputs = []
    for lead, _, language, text, shown in BLOCK.findall(page.read_text(encoding="utf-8")):
        if name := FILE_NAME.search(lead):
            Path(name[1]).write_text(text, encoding="utf-8")
        elif text.startswith("def winning_side"):
            answer_as_ada(text)
        elif language == "python" and shown:
            exec(text, {})
            outputs.append(capsys.readouterr().out)
            assert outputs[-1] == shown
        elif language in ("", "sh"):
            outputs += map(run, commands(text))
            assert shown in "".join(outputs)
    assert outputs
