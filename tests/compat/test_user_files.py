"""Tests for the smaller files that users of earlier releases wrote or kept: situations, verdicts,
controllers, practice files, lesson sources, and what "Copy as Python" gave them.
"""

import json
import runpy
import shutil
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from compat.stored import RELEASES, Answers, name_of, stored
from k8sedu import Trace, kube, raft
from k8sedu.cli import main
from k8sedu.course.practice import progress

SHELF = "{apiVersion: example.com/v1, kind: Shelf, metadata: {name: poems}, spec: {books: 2}}"
USE_SHELF = """
at 1s apply -f poems.yaml
at 5s delete configmap poems-0
at 12s get configmaps -o name
at 13s get shelf poems -o jsonpath={.status.cards}
"""
COPIED = [file for file in stored("copied/*") if not file.is_relative_to(RELEASES[-1])]
"""The programs of the last release open its own copied texts."""


def each(pattern: str) -> pytest.MarkDecorator:
    """Run a test once for each stored file, whose name is in the test's ID."""
    return pytest.mark.parametrize("file", stored(pattern), ids=name_of)


@each("situations/*")
def test_a_situation_keeps_its_answers(file: Path, answers: Answers) -> None:
    """The same servers can be elected, an entry has the same fate, and the situation runs."""
    situation = raft.Situation(file.read_text(encoding="utf-8"))
    answers.compare(file, [list(situation.electable), situation.fate(index=2, term=1).status])
    assert raft.simulate(situation=situation, duration="100ms")[-1].kind == "end"


def has_fields_of(current: Any, released: Any) -> bool:
    """Return whether JSON has the fields and types of a stored value. It may have more fields."""
    if isinstance(released, dict):
        return isinstance(current, dict) and all(
            key in current and has_fields_of(current[key], value) for key, value in released.items()
        )
    if isinstance(released, list):
        return isinstance(current, list) and all(
            any(has_fields_of(item, old_item) for item in current) for old_item in released
        )
    return type(current) is type(released)


@each("verdicts/*.yaml")
def test_a_verdict_keeps_its_fields_and_outcome(file: Path) -> None:
    """A script that reads the JSON of `k8sedu follow` keeps working. The wording may change."""
    released = json.loads(file.with_suffix(".json").read_text(encoding="utf-8"))
    # The files of 0.6.0 hold only the verdict, from `play --follow`.
    command = ["follow", str(file)] if "verdict" in released else ["play", str(file), "--follow"]
    released = released if "verdict" in released else {"verdict": released}
    done = CliRunner().invoke(main, [*command, "--json", "--no-open", "-o", "a.html"])
    assert done.stdout, done.stderr or done.exception
    current = json.loads(done.stdout)
    assert has_fields_of(current, released)
    for key in ("outcome", "stopped_at", "passed"):
        assert current["verdict"][key] == released["verdict"][key]


@each("controllers/shelf.py")
def test_a_students_controller_runs(file: Path) -> None:
    """It replaces a deleted ConfigMap, and reports the number in its object's status."""
    controller = kube.Controller(
        runpy.run_path(str(file))["reconcile"],
        definition=file.with_suffix(".yaml").read_text(encoding="utf-8"),
        watches=["ConfigMap"],
    )
    run = kube.simulate(
        {"poems.yaml": SHELF}, USE_SHELF, controllers=[controller], duration="15s", frames=False
    )
    *_, names, cards = (step.detail.lines for step in run.where("answer"))
    assert {"configmap/poems-0", "configmap/poems-1"} <= set(names)
    assert cards == ("2",)


@each("practice-tasks/breakfast.py")
def test_a_teachers_practice_task_is_checked(file: Path) -> None:
    """It accepts its solution, and rejects too few replicas."""
    scale = "kubectl scale deployment/tea --replicas="
    assert kube.solves(str(file), f"{scale}3", seed=1).holds
    assert not kube.solves(str(file), f"{scale}2", seed=1).holds


@each("practice-data/practice.json")
def test_the_best_practice_times_are_read(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each task has its stored time."""
    monkeypatch.setenv("K8SEDU_HOME", str(file.parent))
    assert progress.times() == json.loads(file.read_text(encoding="utf-8"))


def list_cell_ids(notebook: Path) -> list[str]:
    """Return the ID of each cell of a notebook."""
    return [cell["id"] for cell in json.loads(notebook.read_text(encoding="utf-8"))["cells"]]


@each("lesson-source/*.md")
def test_a_lessons_source_builds_again(file: Path) -> None:
    """`k8sedu lesson` replaces the stored notebooks, and keeps each of their cells."""
    shutil.copytree(file.parent, ".", dirs_exist_ok=True)
    done = CliRunner().invoke(main, ["lesson", file.name])
    assert done.exit_code == 0, done.output
    for name in (f"{file.stem}.ipynb", f"zh/{file.stem}.ipynb"):
        assert set(list_cell_ids(file.parent / name)) <= set(list_cell_ids(Path(name)))


@pytest.mark.filterwarnings("ignore:The scenario .* sets 'is_corrected'")
@pytest.mark.parametrize("file", COPIED, ids=name_of)
def test_a_copied_program_keeps_its_outcomes(file: Path, answers: Answers) -> None:
    """The program runs, and the last lines of its script have the same targets and outcomes."""
    (run,) = (value for value in runpy.run_path(str(file)).values() if isinstance(value, Trace))
    answers.compare(file, [[line.kind, *line.targets, line.outcome] for line in run.script[-2:]])
