"""What students see of the assignments whose answers are searched or replayed."""

import re

import pytest

from k8sedu.language import using_language
from tests.homework.conftest import Classroom


@pytest.mark.parametrize(
    ("name", "texts"),
    [
        ("whole_raft", ["leader", "commit_index", "n1", "answer"]),
        ("write_raft", ["last_log_term=3", "leader_commit=4"]),
        ("controllers", ["{given[shops][0]}-1", "Bucket"]),
        ("kubectl", ["reports"]),
    ],
)
def test_a_question_opens_with_its_picture(name: str, texts: list[str]) -> None:
    """The picture has the notebook's language."""
    assignment = Classroom(f"zh/{name}").assignment
    cells = [one for one in assignment.notebook.cells if one.source.startswith("judge.picture")]
    with using_language("zh"):
        names = assignment.namespace(student="ada", seed=1)
        for cell, text in zip(cells, texts, strict=True):
            picture = eval(cell.source, names)
            assert not picture.title.isascii()
            assert text.format_map(names) in picture.svg()


@pytest.mark.parametrize(
    ("name", "question", "old", "new"),
    [
        ("whole_raft", "q1", " and is_free", ""),
        ("write_raft", "q1", "return True", "return False"),
        ("write_raft", "q2", "return True", "return False"),
        ("controllers", "q1", "is None", "is not None"),
        ("controllers", "q2", "is None", "is not None"),
    ],
)
def test_the_suggested_call_animates_a_mistake(
    name: str, question: str, old: str, new: str
) -> None:
    """The call runs as it is written in the question."""
    homework = Classroom(name)
    names = homework.assignment.namespace(student="ada", seed=1)
    exec(homework.reference[question].replace(old, new), names)
    [prose] = (one.prose for one in homework.assignment.questions if one.id == question)
    [call] = re.findall(r"judge\.search\([^`\n]*", prose)
    result = eval(call, names)
    assert (result.play() if name == "whole_raft" else result).film.frames
