"""Exercises like those for the CKAD exam, solved with the real kubectl in a served cluster.

The expected lines were written after the documentation of Kubernetes, not recorded; recordings are
in `tests/conformance/k8s/node`. The exercises of a file build on each other.
"""

from pathlib import Path

import pytest
from recorded.clients import Shell
from recorded.exercises import Exercise, problems, read_exercises, solve

from k8sedu.kube.lab.system_programs import install
from k8sedu.kube.sim.serving.served import ServedCluster

FOLDER = Path(__file__).parents[2] / "exercises"
FILES = sorted(FOLDER.glob("*.txt"))
SPEED = 10


def test_each_exercise_expects_something() -> None:
    """Each command prints a line: only a missing line makes the test wait for the cluster."""
    exercises = [exercise for path in FILES for exercise in read_exercises(path)]
    assert len(exercises) == 135
    for exercise in exercises:
        assert exercise.commands, exercise.title
        for command in exercise.commands:
            assert problems(command, ""), command.text


@pytest.mark.needs("kubectl", "helm")
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_learners_see_the_expected_lines(path: Path, tmp_path: Path) -> None:
    """Every exercise of the file has the expected output."""
    exercises: list[Exercise] = list(read_exercises(path))
    with ServedCluster(token="secret", speed=SPEED, metrics=True) as served:
        install(served, metrics=True)
        shell = Shell(served, tmp_path, "1.35", address=f"{served.url}/secret")
        shell.add_helm()
        wrong = {exercise.title: solve(exercise, shell) for exercise in exercises}
    wrong = {title: lines for title, lines in wrong.items() if lines}
    shown = "\n".join(line for title, lines in wrong.items() for line in (f"## {title}", *lines))
    assert not wrong, f"{len(exercises) - len(wrong)} of {len(exercises)} right\n{shown}"
