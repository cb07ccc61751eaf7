"""Tests for the files of a task: which ones the student gets, and which ones the judge uses."""

import pytest

from k8sedu import kube
from k8sedu.kube.practice.catalog import find, names
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.sheet import solution_files, solution_text
from k8sedu.stage.animation.document import TextBox

DOOR = draw(find("one-door"), 0)


@pytest.mark.parametrize("name", names())
def test_the_folder_has_only_what_made_the_cluster(name: str) -> None:
    """A file that only the solution, a mistake or a later event uses is hidden."""
    task = draw(find(name), 0)
    if task.programs:  # these programs read whole folders
        assert set(task.files).isdisjoint(solution_files(task, seed=0))
    else:
        assert set(task.files) <= set(task.prepare.split())
    assert not any(file in hint.en for file in task.hidden_files for hint in task.hints)


def test_the_lost_value_is_not_in_the_folder() -> None:
    """The story says that there is no backup."""
    assert not draw(find("last-witness"), 0).files


def test_the_solution_shows_its_files() -> None:
    """It prints the manifest that it applies, but not those of the mistakes."""
    text = solution_text(DOOR, seed=0)
    assert "  # door.yaml\n  apiVersion: networking.k8s.io/v1\n" in text
    assert "name: open" not in text


def test_a_student_hands_in_a_manifest() -> None:
    """The student's file counts, even if its name is that of a file that prepared the cluster."""
    files = {"wall.yaml": DOOR.hidden_files["door.yaml"]}
    assert kube.solves("one-door", "kubectl apply -f wall.yaml", files=files).holds


def test_a_notebook_has_a_box_for_the_manifest() -> None:
    """The box is empty at first, and what the student writes there is judged and stays there."""
    laboratory = kube.practice("one-door")
    (box,) = (each for each in laboratory.film.controls if isinstance(each, TextBox))
    assert not box.value
    laboratory.act(
        laboratory._make_event_at_end(control="manifest", value=DOOR.hidden_files["door.yaml"])
    )
    assert laboratory.check().holds
    (box,) = (each for each in laboratory.film.controls if isinstance(each, TextBox))
    assert box.value == DOOR.hidden_files["door.yaml"]
