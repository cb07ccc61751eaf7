"""Tests for the stored session of a laboratory: the next day it continues, even if its file is
damaged.
"""

import json
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import IPython
import pytest

from k8sedu import borg, docker, etcd, kube, mesos, raft
from k8sedu.host.running_notebook import cell_id
from k8sedu.stage import Explorer
from k8sedu.stage.widgets import explore
from k8sedu.stage.widgets.sessions import FILE, Session

Shown = Callable[[Explorer], Explorer]


@pytest.fixture
def shown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Shown:
    """Show a laboratory in the cell "one" of a notebook in its own folder."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(explore, "cell_id", lambda: "one")

    def show(laboratory: Explorer) -> Explorer:
        laboratory._ipython_display_()
        return laboratory

    return show


def click(laboratory: Explorer, **action: Any) -> None:
    """Return the message that the browser sends after a click at the end of the film."""
    end = len(laboratory.film.frames) - 1
    place = {"time_us": laboratory.film.frames[end].time_us, "step": end}
    laboratory._handle_browser_message(laboratory, {**place, **action}, [])


RUN = {"control": "run", "value": True}
LABORATORIES: dict[str, tuple[Callable[[], Any], tuple[dict[str, Any], ...]]] = {
    "docker": (docker.lab, ({"control": "image", "value": "redis"}, RUN, RUN)),
    "mesos": (mesos.lab, ({"control": "A/cpu", "value": 3}, {"control": "B/cpu", "value": 2})),
    "etcd": (etcd.lab, ({"control": "script", "value": "put a 1"}, {"control": "put"})),
    "raft": (
        lambda: raft.lab(size=3, seed=7, duration_ms=500),
        ({"control": "request", "value": True},),
    ),
}


@pytest.mark.parametrize("name", LABORATORIES)
def test_the_next_day_the_actions_are_there_again(
    shown: Shown, name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """The same cell runs in a new kernel: the run is the same, and the film is at its end. "Start
    afresh" returns to the beginning, also for the following day.
    """
    opened, actions = LABORATORIES[name]
    first = shown(opened())
    before = first.trace
    for action in actions:
        click(first, **action)
    assert first.trace != before
    second = shown(opened())
    assert second.trace == first.trace
    assert second.kept == len(actions)
    assert not capsys.readouterr().err
    click(second, control="afresh", value=True)
    assert second.trace == before
    assert second.kept == 0
    assert shown(opened()).trace == before


def test_a_cluster_continues_after_a_question(shown: Shown) -> None:
    """The film is drawn only once for all actions, and is at its end."""

    def opened() -> kube.lab.Laboratory:
        return kube.lab(requests_per_s=0)

    first = shown(opened())
    click(first, control="command", value="scale deployment/web --replicas=5", is_playing=True)
    click(first, control="command", value="get pods")
    second = shown(opened())
    assert second.trace == first.trace
    assert second.film.frames == first.film.frames
    assert second.step == len(second.film.frames) - 1


def test_an_action_while_the_opening_film_plays_follows_it(shown: Shown) -> None:
    """After a quick click, the run still contains the whole opening story; a later action forks the
    run.
    """
    laboratory = kube.replicas_lab()
    shown(laboratory)
    early = {"time_us": 0, "step": 1, "control": "replicas"}
    laboratory._handle_browser_message(laboratory, {**early, "value": 5, "is_playing": True}, [])
    assert laboratory.orders == [3, "oldest", 5]
    laboratory._handle_browser_message(laboratory, {**early, "value": 2, "is_playing": True}, [])
    assert laboratory.orders == [3, 2]


def test_the_notebook_s_own_code_happens_once(shown: Shown) -> None:
    """The notebook runs its own code again each time, so only the reader's actions are stored and
    undone.
    """

    def opened():
        laboratory = docker.lab()
        laboratory.do("docker run -d --name web nginx")
        return laboratory

    first = opened()
    shown(first)
    click(first, **RUN)
    second = opened()
    shown(second)
    assert [line.format() for line in second.plan] == [line.format() for line in first.plan]
    second.start_afresh()
    assert len(second.plan) == 1


def test_other_arguments_are_another_laboratory(shown: Shown) -> None:
    """After the arguments in the cell change, the laboratory starts without the old actions. With
    the old arguments, it has them again.
    """
    first = docker.lab()
    shown(first)
    click(first, **RUN)
    assert shown(docker.lab(peers=True)).kept == 0
    assert shown(docker.lab()).kept == 1


@pytest.mark.parametrize(
    "content",
    [
        "",
        '{"format": 1, "sess',
        "[]",
        '{"sessions": []}',
        '{"sessions": {"KEY": 7}}',
        '{"sessions": {"KEY": [7]}}',
        '{"sessions": {"KEY": [["a", "b"]]}}',
        '{"sessions": {"KEY": [[0, 99, "rm", 7]]}}',
    ],
)
def test_a_damaged_file_does_not_matter(shown: Shown, tmp_path: Path, content: str) -> None:
    """The laboratory opens as usual, and stores new actions."""
    first = docker.lab()
    shown(first)
    click(first, **RUN)
    (key,) = json.loads((tmp_path / FILE).read_text())["sessions"]
    (tmp_path / FILE).write_text(content.replace("KEY", key))
    second = docker.lab()
    shown(second)
    assert not second.plan
    click(second, **RUN)
    third = docker.lab()
    shown(third)
    assert len(third.plan) == 1


def test_notebooks_of_a_folder_share_the_file(tmp_path: Path) -> None:
    """Each notebook changes only its own entry, and deletes it when it is empty."""
    one, two = Session("one", tmp_path), Session("two", tmp_path)
    one.keep([[1, 0, "stop", "node/n1"]])
    two.keep([[2, 0, "stop", "node/n2"]])
    one.keep([])
    assert (one.recall(), two.recall()) == ([], [[2, 0, "stop", "node/n2"]])
    assert [path.name for path in tmp_path.iterdir()] == [FILE]


def test_a_folder_that_cannot_be_written(tmp_path: Path) -> None:
    """The laboratory works in such a folder, but does not remember the actions."""
    session = Session("one", tmp_path / "gone")
    session.keep([[1, 0, "stop", "node/n1"]])
    assert session.recall() == []


def test_a_cell_has_the_name_of_its_notebook(monkeypatch: pytest.MonkeyPatch) -> None:
    """Two notebooks in a folder may use the same cell id. A script has no cell."""
    assert cell_id() == ""
    names = {"__session__": "/home/ann/first.ipynb"}
    shell = SimpleNamespace(get_parent=lambda: {"metadata": {"cellId": "one"}}, user_ns=names)
    monkeypatch.setattr(IPython, "get_ipython", lambda: shell)
    assert cell_id() == "first.ipynb one"


def test_a_session_says_if_a_newer_release_changes_its_run(
    shown: Shown, capsys: pytest.CaptureFixture[str]
) -> None:
    """The note appears only if the stored actions now give a different run."""
    opened, actions = LABORATORIES["docker"]
    first = shown(opened())
    for action in actions:
        click(first, **action)
    shown(opened())
    assert not capsys.readouterr().err
    record = json.loads(Path(FILE).read_text(encoding="utf-8"))
    record["runs"] = dict.fromkeys(record["runs"], "the digest of another run")
    Path(FILE).write_text(json.dumps(record), encoding="utf-8")
    assert shown(opened()).kept == len(actions)
    assert "not the run that you left" in capsys.readouterr().err


def test_an_action_that_cannot_be_repeated_is_listed_and_kept(shown: Shown) -> None:
    """Its undo does not take back the action before it, whereas the reader's next undo does."""
    key = shown(raft.lab(size=3))._session.key
    actions = [
        [1_000, 0, "crash", "node/n1", None, None, False],
        [2_000, 0, "crash", "node/n9", None, None, False],
        [2_000, 0, None, None, "undo", True, False],
        [3_000, 0, None, None, "script", "dance n2", False],
    ]
    Session(key, Path.cwd()).keep(actions)
    laboratory = shown(raft.lab(size=3))
    assert [line.text for line in laboratory.trace.script] == ["crash n1"]
    assert [words.en for words in laboratory.unrestored] == ["crash: n9", "undo", "dance n2"]
    assert laboratory.unrestored[1].zh == "撤销"
    click(laboratory, control="undo")
    assert Session(key, Path.cwd()).recall()[:4] == actions
    later = shown(raft.lab(size=3))
    assert (len(later.trace.script), later.kept, len(later.unrestored)) == (0, 5, 3)
    later.start_afresh()
    assert (later.unrestored, later.recorded_events) == ([], [])


def test_a_file_without_digests_has_another_example_of_borg(
    shown: Shown, capsys: pytest.CaptureFixture[str]
) -> None:
    """Release 0.3.0 wrote such files, and its lab opened on a generated cell."""
    key = shown(borg.lab())._session.key
    record = {"format": 1, "sessions": {key: [[3_000_000, 5, None, None, "cores", 1]]}}
    Path(FILE).write_text(json.dumps(record), encoding="utf-8")
    assert shown(borg.lab()).draft.cores == 1
    assert "not the run that you left" in capsys.readouterr().err


def test_the_picture_shows_the_last_action_that_was_restored(shown: Shown) -> None:
    """A cluster draws only at the end of a replay, which here is an action that fails."""
    laboratory = kube.lab(requests_per_s=0, nodes=1)
    cordon = [1_000_000, 0, "cordon", "node/node-1"]
    laboratory.resume([cordon, [1_000_000, 0, None, None, "retired", True]])
    assert "cordon node-1" in laboratory.film.script.lines[-1].text
    assert laboratory.unrestored == [("retired", "retired")]


def test_a_new_edition_of_a_lesson_changes_its_lab(shown: Shown) -> None:
    """The cell keeps its id. Actions reach neither another scenario nor another system, and a
    control that is gone leaves a lab that works.
    """
    first = shown(docker.lab())
    click(first, **RUN)
    prepared = docker.lab()
    prepared.do("docker run -d --name web nginx")
    assert (shown(prepared).kept, shown(mesos.lab()).kept) == (0, 0)
    Session(first._session.key, Path.cwd()).keep([[0, 0, None, None, "retired", True]])
    reopened = shown(docker.lab())
    click(reopened, **RUN)
    assert reopened.trace == first.trace
