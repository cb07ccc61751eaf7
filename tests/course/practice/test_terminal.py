"""Tests for practising: in a terminal, in a notebook, and in an exam."""

import json
import ssl
from collections.abc import Iterator
from pathlib import Path

import pytest
from recorded.practice_programs import with_programs

from k8sedu import kube
from k8sedu.course.practice import progress
from k8sedu.course.practice.exam import WEIGHTS, select_exam_tasks, weighted_group
from k8sedu.course.practice.terminal import TaskTerminal
from k8sedu.kube.practice.catalog import find, names, summary_of
from k8sedu.kube.practice.comparison import GOOD, YOURS, comparison_page
from k8sedu.kube.practice.judge import draw, judge, session_of
from k8sedu.kube.practice.task import TaskError
from k8sedu.stage.browser.embedding import read_page_part


def typed(lines: Iterator[str]) -> str:
    """Return the next typed line, or end the input."""
    try:
        return next(lines)
    except StopIteration:
        raise EOFError from None


def test_a_task_in_a_terminal(home: Path) -> None:
    """The judge repeats the session exactly, so a Pod has the same name in both clusters. Pods find
    a valid certificate of the API server.
    """
    said: list[str] = []
    lines = iter(
        [
            "check",
            "hint",
            "skip 5s",
            "kubectl rollout undo deployment/shop --to-revision=2",
            "skip 10s",
            "kubectl get pods -o name",
            r"kubectl get configmap kube-root-ca.crt -o 'jsonpath={.data.ca\.crt}'",
            "check",
        ]
    )
    desk = TaskTerminal("undo", draw(find("undo"), 1), seed=1, say=said.append)
    verdict = desk.run(lambda _: typed(lines))
    assert verdict is not None
    assert verdict.holds
    pods = next(text for text in said if text.startswith("pod/")).splitlines()
    repeated = {f"pod/{pod['metadata']['name']}" for pod in verdict.attempt.end.ready("shop-")}
    assert set(pods) == repeated
    certificate = next(text for text in said if text.startswith("-----BEGIN"))
    assert ssl.create_default_context(cadata=certificate).get_ca_certs()
    assert any("✗" in text for text in said)
    assert list(json.loads((home / progress.FILE).read_text(encoding="utf-8"))) == ["undo"]


@pytest.mark.needs("etcdctl")
def test_again_says_that_etcd_has_moved(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """At the old port, etcdctl would wait forever."""
    said: list[str] = []
    lines = iter(["again"])
    task = with_programs("backup-first", 1, tmp_path, monkeypatch)
    TaskTerminal("backup-first", task, seed=1, say=said.append).run(lambda _: typed(lines))
    assert any("etcd has a new port" in text for text in said)


def test_again_keeps_the_kubeconfig_and_the_students_files() -> None:
    """The same path names the new cluster, and a bad argument does not end the session."""
    said: list[str] = []
    show = 'echo "at $KUBECONFIG"; grep token "$KUBECONFIG"'
    before = ["kubectl create namespace mine", "echo notes > notes.txt", show, "skip soon", "again"]
    lines = iter([*before, show, "cat notes.txt", "k get namespace mine", "quit", "echo late"])
    terminal = TaskTerminal("undo", draw(find("undo"), 1), seed=1, say=said.append)
    terminal.run(lambda _: typed(lines))
    first, second = (text.splitlines() for text in said if text.startswith("at "))
    assert first[0] == second[0]
    assert first[1] != second[1]
    assert not Path(first[0].removeprefix("at ")).exists()
    assert any("soon" in text for text in said)
    assert said[-2] == "notes"
    assert "NotFound" in said[-1]
    assert terminal.has_quit


def test_next_submits_a_single_exam_task() -> None:
    """An exam task refuses hints, and is judged when the student leaves it."""
    said: list[str] = []
    lines = iter(["hint", "next", "echo late"])
    terminal = TaskTerminal("undo", draw(find("undo"), 1), seed=1, say=said.append, is_exam=True)
    verdict = terminal.run(lambda _: typed(lines))
    assert said[-1] == "hint is not available during an exam."
    assert verdict is not None
    assert not verdict.holds
    assert not terminal.has_quit


def test_a_task_in_a_notebook() -> None:
    """Buttons check and help; the answer is below the command line."""
    laboratory = kube.practice("undo", seed=1)
    laboratory.press("hint")
    assert "undo" in laboratory.film.controls[0].printed.en
    laboratory.press("check")
    assert "✗" in laboratory.film.controls[0].printed.en
    laboratory.type("rollout undo deployment/shop --to-revision=2")
    laboratory.press("check")
    assert "✗" not in laboratory.film.controls[0].printed.en


@pytest.mark.parametrize("line", ["image shop:1.9 listens on 80", "start node-1", "rm -rf /"])
def test_a_student_has_only_kubectl(line: str) -> None:
    """Nobody solves a task by changing the program or the machine."""
    with pytest.raises(TaskError, match="expected a kubectl command"):
        kube.solves("undo", line, seed=1)


def test_both_films_are_on_one_page() -> None:
    """The page has the student's session, a good one, and the sentence to remember. Every step says
    whose session it is.
    """
    task = draw(find("undo"), 1)
    verdict = judge(task, session_of(task, task.mistakes[0].session, seed=1), seed=1)
    page = comparison_page(task, verdict, seed=1)
    assert page.count('class="k8sedu-film"') == 2
    assert "minReadySeconds" in page
    for part, title in zip(page.split("<section>")[1:], (YOURS, GOOD), strict=True):
        film = read_page_part(part)
        headlines = {film["words"][frame["h"]][0] for frame in film["frames"] if "h" in frame}
        assert headlines == {title.en}


@pytest.mark.parametrize("exam", WEIGHTS)
def test_an_exam_fits_into_its_time(exam: str) -> None:
    """No task comes twice, and the same seed draws the same tasks."""
    chosen = select_exam_tasks(names(), 30, exam=exam, seed=3)
    assert sum(summary_of(name).minutes for name in chosen) <= 30
    assert len(set(chosen)) == len(chosen)
    assert chosen == select_exam_tasks(names(), 30, exam=exam, seed=3)


def test_storage_means_volumes() -> None:
    """CKA's share for storage goes to tasks about volumes, not to ConfigMaps and Secrets."""
    storage = {name for name in names() if weighted_group(name, "cka") == "storage"}
    assert storage == {"wrong-class", "two-pods-one-disk", "released-not-lost", "ledger"}
    assert weighted_group("yesterdays-password", "cka") == "workloads"
    assert weighted_group("yesterdays-password", "ckad") == "configuration"
    assert weighted_group("ledger", "ckad") == "workloads"


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("exam", WEIGHTS)
def test_an_exam_follows_its_weights(exam: str, seed: int) -> None:
    """In an exam of two hours, each group is within 8 minutes of its share."""
    spent = dict.fromkeys(WEIGHTS[exam], 0)
    for name in select_exam_tasks(names(), 120, exam=exam, seed=seed):
        spent[weighted_group(name, exam)] += summary_of(name).minutes
    shares = {group: 1.2 * percent for group, percent in WEIGHTS[exam].items()}
    assert spent == pytest.approx(shares, abs=8)


def test_an_animation_does_not_replace_a_file(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """`film` picks another name if the student has a file with its name, and keeps that name."""
    monkeypatch.chdir(home)
    monkeypatch.setattr("webbrowser.open", lambda _: True)
    monkeypatch.setattr(TaskTerminal, "_judge_work", lambda *_: None)  # judging takes seconds
    monkeypatch.setattr("k8sedu.course.practice.terminal.comparison_page", lambda *_, **__: "page")
    Path("practice-undo.html").write_text("my notes", encoding="utf-8")
    said: list[str] = []
    lines = iter(["film", "replay"])
    TaskTerminal("undo", draw(find("undo"), 1), seed=1, say=said.append).run(lambda _: typed(lines))
    assert Path("practice-undo.html").read_text(encoding="utf-8") == "my notes"
    assert said.count(str(Path("practice-undo-2.html").resolve())) == 2


def test_a_task_of_ones_own(tmp_path: Path) -> None:
    """A file with a function `task` is a task; everything else gets a sentence."""
    own = tmp_path / "mine.py"
    own.write_text("from k8sedu.kube.practice.tasks.undo import task\n", encoding="utf-8")
    assert draw(find(str(own)), 0).title.en == "Undo, undo"
    own.write_text("task = 3\n", encoding="utf-8")
    for name, part in (
        (str(own), "does not define a function task"),
        ("undoo", "undo"),
        ("none.py", "no file"),
    ):
        with pytest.raises(TaskError, match=part):
            find(name)


def test_the_task_on_the_page(tmp_path: Path) -> None:
    """The example in the documentation can be solved."""
    page = (Path(__file__).parents[3] / "docs" / "reference" / "practice-tasks.md").read_text(
        encoding="utf-8"
    )
    own = tmp_path / "breakfast.py"
    own.write_text(page.rpartition("```python\n")[2].partition("```")[0], encoding="utf-8")
    task = draw(find(str(own)), 0)
    assert judge(task, session_of(task, task.solution, seed=0), seed=0).holds
    mistake = judge(task, session_of(task, task.mistakes[0].session, seed=0), seed=0)
    assert mistake.failed == task.mistakes[0].fails
