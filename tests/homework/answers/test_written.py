"""Tests for written answers: whatever students do to the cell, the grader sees their text and
drawings.
"""

import json
from base64 import b64decode, b64encode
from collections.abc import Callable
from typing import Any

import pytest

from k8sedu.homework.answers.written import written
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.reports import manual

WORDS = "It stays safe: only match_index counts."
DOT = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
DRAWING = "<svg width='9'><script>alert(1)</script></svg>"
Cells = list[dict[str, Any]]


def place(cells: Cells) -> int:
    """Return the position of q4-why."""
    return next(
        number
        for number, cell in enumerate(cells)
        if cell["metadata"].get("nbgrader", {}).get("grade_id") == "q4-why"
    )


def own(source: str, kind: str = "markdown", **more: Any) -> dict[str, Any]:
    """Return a cell that the student created."""
    return {"cell_type": kind, "metadata": {}, "source": source, **more}


def below(cells: Cells) -> None:
    """Write the answer into the next cell."""
    cells.insert(place(cells) + 1, own(WORDS))


def without_metadata(cells: Cells) -> None:
    """Cut the cell, and paste it as text."""
    cells[place(cells)] = own(WORDS)


def raw_cell(cells: Cells) -> None:
    """Change the cell to the raw format."""
    cells[place(cells)] |= {"cell_type": "raw", "source": WORDS}


def into_the_question(cells: Cells) -> None:
    """Write the answer below the question, in the question's cell."""
    prompt = cells[place(cells) - 1]
    prompt["source"] = "".join(prompt["source"]) + f"\n\n{WORDS}"


def as_comment(cells: Cells) -> None:
    """Write the answer into a code cell as a comment."""
    cells.insert(place(cells) + 1, own(f"# {WORDS}", "code", outputs=[]))


def in_a_new_cell(cells: Cells) -> None:
    """Write the answer into a new cell, which is a code cell in JupyterLab."""
    cells.insert(
        place(cells) + 1, own("It stays safe (a log is checked), as I said.", "code", outputs=[])
    )


def as_text_of_python(cells: Cells) -> None:
    """Write the answer in quotes, so that the code cell runs."""
    cells.insert(place(cells) + 1, own(f'"""{WORDS} (I think so)"""', "code", outputs=[]))


def in_two_cells(cells: Cells) -> None:
    """Split the cell, so that both halves have its metadata."""
    at = place(cells)
    cells[at]["source"] = WORDS[:14]
    cells.insert(at + 1, {**cells[at], "source": WORDS[15:]})


def beside(source: str, kind: str = "code", **more: Any) -> Callable[[Cells], None]:
    """Write the answer into a new cell below the answer's cell."""
    return lambda cells: cells.insert(place(cells) + 1, own(source, kind, **more))


def added_to(name: str, text: str) -> Callable[[Cells], None]:
    """Add the answer to another cell of the question."""

    def change(cells: Cells) -> None:
        cell = next(
            cell for cell in cells if cell["metadata"].get("nbgrader", {}).get("grade_id") == name
        )
        cell["source"] = "".join(cell["source"]) + text

    return change


def all_at_the_end(cells: Cells) -> None:
    """Write all answers into one cell, with their numbers."""
    cells.append(own(f"4. {WORDS}\n7. It is harmless."))


def by_its_name(text: str, kind: str = "markdown") -> Callable[[Cells], None]:
    """Write the answer at the end, with the name of its question."""
    return lambda cells: cells.append(own(text, kind))


def merged(cells: Cells) -> None:
    """Merge question and answer into the answer's cell."""
    at = place(cells)
    cells[at]["source"] = "".join(cells[at - 1]["source"]) + f"\n\n{WORDS}\n\nYOUR ANSWER HERE"
    del cells[at - 1]


@pytest.mark.parametrize(
    "change",
    [below, without_metadata, raw_cell, into_the_question, as_comment, in_two_cells, merged],
)
@pytest.mark.parametrize(
    "keeps", [("metadata", "id"), ("id",), ()], ids=["whole", "without metadata", "without ids"]
)
def test_the_marker_reads_it(
    raft_class: Any, change: Callable[[Cells], None], keeps: tuple[str, ...]
) -> None:
    """The text is assigned to its question and to no other, even if Colab has removed the
    metadata.
    """
    data = json.loads(raft_class.hand_in({}).content)
    change(data["cells"])
    for cell in data["cells"]:
        cell["metadata"] = cell["metadata"] if "metadata" in keeps else {}
        cell["id"] = cell.get("id", "") if "id" in keeps else ""
    found = written(raft_class.assignment, nb.parse(json.dumps(data).encode()))
    assert {
        name: one.text.removeprefix("# ").replace("\n\n", " ") for name, one in found.items()
    } == {"q4-why": WORDS}


@pytest.mark.parametrize(
    "change",
    [
        in_a_new_cell,
        as_text_of_python,
        all_at_the_end,
        beside(f"print('{WORDS}')"),
        beside(f"%%markdown\n{WORDS}"),
        beside("It stays safe, as f(x) = 1 holds."),
        beside("safe"),
        beside("1. It is safe\n2. No log is lost"),
        beside("explain()", outputs=[{"output_type": "stream", "name": "stdout", "text": [WORDS]}]),
        by_its_name("**Answer to question 4**\n\nsafe"),
        by_its_name("第4题：safe"),
        by_its_name('answers = {\n "4": "It is safe here."}', "code"),
        beside("print('It stays')\nprint('safe, because')\nprint('nobody')"),
        added_to("q4", f"\nwhy = '{WORDS}'"),
        added_to("q4", f"\n# {WORDS}"),
        added_to("q4-tests", f"\n'{WORDS}'"),
    ],
)
def test_words_in_code_are_words(raft_class: Any, change: Callable[[Cells], None]) -> None:
    """A sentence is not code, even with brackets in it; if a question has no other answer, the
    grader sees every possible one.
    """
    data = json.loads(raft_class.hand_in({}).content)
    change(data["cells"])
    answer = written(raft_class.assignment, nb.parse(json.dumps(data).encode()))["q4-why"]
    assert "safe" in answer.text


@pytest.mark.parametrize("text", ["", " \n\u200b\xa0", "**Your answer here.**", "<br>"])
def test_what_cannot_be_seen_is_no_answer(raft_class: Any, text: str) -> None:
    """White space of any kind and the original text do not count as an answer."""
    assert written(raft_class.assignment, raft_class.hand_in({"q4-why": text})) == {}


@pytest.mark.parametrize("name", ["raft", "workloads"])
def test_a_sentence_is_read_wherever_it_stands(name: str, request: pytest.FixtureRequest) -> None:
    """The sentence is found between any two cells of a notebook without other text, and at its
    beginning and end.
    """
    room = request.getfixturevalue(f"{name}_class")
    data = json.loads(room.hand_in({}).content)
    for at in range(len(data["cells"]) + 1):
        cells = [*data["cells"][:at], own(WORDS), *data["cells"][at:]]
        found = written(room.assignment, nb.parse(json.dumps(data | {"cells": cells}).encode()))
        assert [one.text for one in found.values()] == [WORDS], at


def test_a_question_that_is_gone_says_nothing(raft_class: Any) -> None:
    """If the instructor has removed a question, its text does not count as an answer to the next
    one.
    """
    data = json.loads(raft_class.hand_in({}).content)
    data["metadata"]["k8sedu"]["homework"]["edition"] = "another"
    gone = {
        "cell_type": "markdown",
        "id": "q9-text",
        "metadata": {},
        "source": "## What is a quorum?",
    }
    data["cells"][place(data["cells"]) - 1 : 0] = [gone]
    assert written(raft_class.assignment, nb.parse(json.dumps(data).encode())) == {}


def test_an_untouched_notebook_says_nothing(raft_class: Any) -> None:
    """The released text does not count as an answer, and neither do code cells for experiments."""
    data = json.loads(raft_class.hand_in({}).content)
    data["cells"].insert(place(data["cells"]) + 1, own("x = 1\nprint(x)", "code", outputs=[]))
    data["cells"].insert(place(data["cells"]) + 1, own("42", "code", outputs=[]))
    assert written(raft_class.assignment, nb.parse(json.dumps(data).encode())) == {}


@pytest.mark.parametrize("inline", [True, False], ids=["in the text", "attached"])
def test_the_marker_sees_a_drawing(raft_class: Any, inline: bool) -> None:
    """The picture is saved as a file next to the table, which contains its name."""
    data = json.loads(raft_class.hand_in({}).content)
    cell = data["cells"][place(data["cells"])]
    cell["source"] = (
        f"see ![](data:image/png;base64,{DOT})" if inline else "see ![](attachment:a.png)"
    )
    cell["attachments"] = {} if inline else {"a.png": {"image/png": DOT}}
    result = raft_class.mark({}, student="ada")
    answers = written(raft_class.assignment, nb.parse(json.dumps(data).encode()))["q4-why"]
    question = result.questions[4]
    drawn = result._replace(
        questions=(
            question._replace(manual=(question.manual[0]._replace(pictures=answers.pictures),)),
        )
    )
    ((name, content),) = manual.pictures([drawn])
    assert content.startswith(b"\x89PNG")
    assert f",m.pictures/{name}," in manual.to_table([drawn], folder="m.pictures")


@pytest.mark.parametrize("offset", [0, 1], ids=["above the answer's cell", "below it"])
@pytest.mark.parametrize("words", ["YOUR ANSWER HERE", "See the plot."])
@pytest.mark.parametrize(
    ("code", "is_saved"),
    [("plt.plot(terms)", True), ("draw(terms)", True), ("table.plot.bar()", False)],
)
def test_a_plot_belongs_to_the_written_question(
    raft_class: Any, offset: int, words: str, code: str, is_saved: bool
) -> None:
    """The grader gets the code and the saved picture, with or without words in the answer."""
    data = json.loads(raft_class.hand_in({"q4-why": words}).content)
    outputs = [{"output_type": "display_data", "data": {"image/png": DOT}}] * is_saved
    data["cells"].insert(place(data["cells"]) + offset, own(code, "code", outputs=outputs))
    found = written(raft_class.assignment, nb.parse(json.dumps(data).encode()))
    assert list(found) == ["q4-why"]
    assert code in found["q4-why"].text
    assert ("See the plot." in found["q4-why"].text) == (words == "See the plot.")
    assert [content for _, content in found["q4-why"].pictures] == [DOT] * is_saved


def test_a_drawing_cannot_run_a_program(raft_class: Any) -> None:
    """SVG is shown as an image, in which browsers run no scripts."""
    data = json.loads(raft_class.hand_in({"q4-why": "![](attachment:a.svg)"}).content)
    data["cells"][place(data["cells"])]["attachments"] = {"a.svg": {"image/svg+xml": DRAWING}}
    ((name, content),) = written(raft_class.assignment, nb.parse(json.dumps(data).encode()))[
        "q4-why"
    ].pictures
    assert name == "a.html"
    assert b"<img" in b64decode(content)
    assert b"script" not in b64decode(content)
    assert b64encode(DRAWING.encode()) in b64decode(content)
