"""`k8sedu lesson` builds the example of the manual, and no output of it shows an answer."""

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.course.lesson_cells import prepare_for_publishing
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.web.pages.notebook import read

MANUAL = Path(__file__).parents[2] / "docs" / "guides" / "lesson-writing.md"


@pytest.fixture
def votes(tmp_path, monkeypatch, quick_kernels):
    """The source that the manual shows, in the working folder."""
    monkeypatch.chdir(tmp_path)
    (example,) = re.findall(r"(?s)````markdown\n(.*?)````", MANUAL.read_text("utf-8"))
    Path("votes.md").write_text(example, "utf-8")
    return Path("votes.md")


def test_the_example_becomes_a_notebook_and_a_page(votes):
    """The notebook has the question and the lab's still, but no reply and no animation."""
    result = CliRunner().invoke(main, ["lesson", str(votes)])
    assert (result.exit_code, result.output) == (0, "votes.ipynb: written.\n")
    assert sorted(path.name for path in Path().iterdir()) == ["votes.ipynb", "votes.md"]
    stored = {cell.id: json.dumps(cell.outputs) for cell in read(Path("votes.ipynb")).cells}
    assert "elect a new leader" in stored["crash"]
    assert stored["result"] == "[]"
    assert "<img" in stored["stop"]
    assert not re.search(r"\(x\)|could wait|crown|<script", Path("votes.ipynb").read_text("utf-8"))
    assert CliRunner().invoke(main, ["page", "votes.ipynb"]).exit_code == 0
    page = Path("votes.html").read_text("utf-8")
    assert "became the new leader" in page
    assert "(x) The" not in page


def test_a_lesson_in_chinese_finds_its_source(votes):
    """Its notebook is in another folder, and a task that its solution does not solve is noted."""
    task = '```python\nlessons.task(TEXT, lambda n: n == 3, on="n")\n```'
    text = "几票？\nhint: 过半。\nsolution: 三票。\ndone: 对。"
    parts = ["<!-- text title -->", "<!-- zh -->", "# 票", "<!-- step n -->", task, "<!-- zh -->"]
    votes.write_text("\n".join([*parts, text]), "utf-8")
    result = CliRunner().invoke(main, ["lesson", str(votes)])
    assert "'几票？' is not solved by its own solution" in result.output
    assert "几票？" in Path("zh/votes.ipynb").read_text("utf-8")
    assert not Path("votes.ipynb").exists()


@pytest.mark.parametrize(
    ("old", "new", "section", "said"),
    [
        ("(x)", "( )", "step crash", "has 2 choices and 0 right ones"),
        ("seed=7", "seed=1 / 0", "cell run", "ZeroDivisionError"),
    ],
)
def test_a_mistake_names_its_line_and_writes_nothing(votes, old, new, section, said):
    """The author has to edit the source, so the message leads there."""
    text = votes.read_text("utf-8")
    votes.write_text(text.replace(old, new), "utf-8")
    line = text.splitlines().index(f"<!-- {section} -->") + 1
    result = CliRunner().invoke(main, ["lesson", str(votes)])
    assert result.exit_code == 1
    assert re.fullmatch(rf"Error: votes.md:{line}: .*{said}.*\n", result.output)
    assert list(Path().iterdir()) == [votes]


def test_a_notebook_written_by_hand_is_kept(votes):
    """It has the name that the generated one would get."""
    Path("votes.ipynb").write_text('{"cells": []}', "utf-8")
    assert "--force" in CliRunner().invoke(main, ["lesson", str(votes)]).output
    assert Path("votes.ipynb").read_text("utf-8") == '{"cells": []}'


@pytest.mark.parametrize(
    ("code", "is_hidden"),
    [
        ('q = lessons.ask("How long?\\n= 3 ms")', True),
        ('task("""Stop it.\nsolution: so""", check, on=lab)', True),
        ('TEXT = """Who?\n( ) a\n(x) b"""', True),
        ("q.reveal(run.play())", False),
    ],
)
def test_pages_and_decks_hide_a_cell_that_spells_out_an_answer(code, is_hidden):
    """A notebook written by hand needs no tag for that."""
    (cell,) = prepare_for_publishing(Notebook(Path("talk.ipynb"), (Cell("a", "code", code),))).cells
    assert cell.is_marked_as("hide-input") == is_hidden
