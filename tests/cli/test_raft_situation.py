"""`k8sedu raft situation` prints the answers, and writes each file in the format of its name."""

import json
from pathlib import Path

import nbformat
import pytest
from click.testing import CliRunner
from support import raft_states

from k8sedu import raft
from k8sedu.cli import main


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("exam.txt").write_text(f"{raft_states.FIGURE_8C}at 20 crash S1\n", encoding="utf-8")


def invoke(*words, **more):
    """Run the command."""
    return CliRunner().invoke(main, ["raft", "situation", *words], **more)


def test_a_file_a_text_and_standard_input_give_the_same_answers():
    """Standard output has the answers and nothing else."""
    text = raft_states.FIGURE_8C
    results = invoke("exam.txt"), invoke("--logs", text), invoke("-", input=text.encode())
    assert {result.stdout for result in results} == {raft.Situation(text).answers() + "\n"}
    assert "谁能赢得下一次选举" in invoke("exam.txt", "--language", "zh").stdout


def test_all_files_start_from_the_situation_and_can_be_written_again():
    """Figure, key, animation, scenario and notebook are what their names say."""
    words = "exam.txt -o a.svg --key b.png --animation c.html --scenario d.scenario --lab e.ipynb"
    assert [invoke(*words.split()).exit_code for _ in range(2)] == [0, 0]
    assert ">x←9<" in Path("a.svg").read_text(encoding="utf-8")
    assert Path("b.png").read_bytes().startswith(b"\x89PNG")
    assert ">x←9<" in Path("c.html").read_text(encoding="utf-8")
    assert raft.run_scenario("d.scenario").where("crash")[0].actor == "S1"
    notebook = json.loads(Path("e.ipynb").read_text(encoding="utf-8"))
    nbformat.validate(notebook)
    first, second = ("".join(cell["source"]) for cell in notebook["cells"])
    names = {}
    exec(f"{first}\nlab = {second}", names)
    assert names["lab"].trace[0].frame.nodes.S5.status == "stopped"


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--logs", "a: 1 3; b: 2 3", "-o", "a.svg"], "violates Log Matching"),
        (["--logs", "a: 1; at 5 crash b", "-o", "a.svg"], "names node 'b'"),
        (["exam.txt", "-o", "a.svg", "--key", "b.gif"], "expected a name that ends with .svg"),
        (["exam.txt", "-o", "a.svg", "--key", "a.svg"], "the same file"),
        (["exam.txt", "-o", "exam.txt"], "exam.txt"),
        ([], "either FILE or --logs"),
    ],
)
def test_a_mistake_writes_nothing(words, message):
    """The command fails with the reason before it writes any file."""
    result = invoke(*words)
    assert result.exit_code != 0
    assert message in result.output
    assert [path.name for path in Path().glob("[!.]*")] == ["exam.txt"]
