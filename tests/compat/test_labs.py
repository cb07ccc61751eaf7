"""Every saved lab and page address opens with the effects of its actions, and loses none of them.

`lab_effects.json` has the effects. The files of the newest release are opened by its programs.
"""

import base64
import gzip
import json
import shutil
import tomllib
from pathlib import Path

import pytest
from support.running_labs import Reader

import k8sedu
from compat.stored import HERE, name_of, stored
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.stage.widgets import explore
from k8sedu.stage.widgets.sessions import FILE
from k8sedu.web.live.laboratories import PageLabs
from k8sedu.workload import Job, Machine, Resources, Workload

pytestmark = pytest.mark.filterwarnings("ignore::k8sedu.ViolationWarning")

WITH_PROGRAMS = "0.9.0"
EFFECTS = HERE / "lab_effects.json"
OPENINGS = tomllib.loads((HERE / "lab_openings.toml").read_text(encoding="utf-8"))
SUBJECTS = [
    "borg",
    "docker",
    "etcd",
    "kube",
    "mesos",
    "protocol",
    "raft",
    "scheduler",
    "service",
    "swarm",
]
POD = """\
apiVersion: v1
kind: Pod
metadata: {name: cart}
spec:
  containers:
  - {name: main, image: "app:1"}
"""
WORKLOAD = Workload.of(
    [Machine("m1", Resources.of(cpu="8", memory="32Gi"))],
    [Job("web", "ann", Resources.of(cpu="1"))],
)
MAX_VALUE_LENGTH = 40


def read_json(path):
    """Return the content of a file."""
    return json.loads(path.read_bytes())


def list_files(pattern):
    """Return the stored files that no stored program opens."""
    return [path for path in stored(pattern) if not name_of(path).startswith(WITH_PROGRAMS)]


def list_sessions():
    """Yield the name of each saved lab, with its file and its key there."""
    for path in list_files(f"**/{FILE}"):
        for key in read_json(path)["sessions"]:
            notebook, cell, *_ = key.split()
            is_only_notebook = notebook == "labs.ipynb"
            name = cell if is_only_notebook else f"{Path(notebook).stem}-{cell}"
            yield f"{name_of(path.parent)}/{name}", (path, key)


def list_addresses():
    """Yield the name of each address, with its recipe."""
    for path in list_files("labs/recipes.json"):
        for name, recipe in read_json(path).items():
            yield f"{name_of(path.parent.parent)}/recipes/{name}", recipe
    for path in list_files("labs/address.txt"):
        packed = path.read_text(encoding="utf-8").strip().removeprefix("#k8sedu=")
        content = json.loads(gzip.decompress(base64.urlsafe_b64decode(packed + "==")))
        yield f"{name_of(path.parent.parent)}/address", content["recipe"]


SESSIONS = dict(list_sessions())
ADDRESSES = dict(list_addresses())


def find_opening(path, cell):
    """Return the code that opened the lab in a notebook's cell."""
    uses = path.with_name("uses.txt")
    if not uses.exists():
        return OPENINGS.get(f"{path.parent.parent.name} {cell}") or OPENINGS[cell]
    paragraphs = (text.splitlines() for text in uses.read_text(encoding="utf-8").split("\n\n"))
    return next(lines[1] for lines in paragraphs if lines[0] == cell.split()[1])


@pytest.fixture
def open_saved(monkeypatch):
    """Return a function that runs the cell of a saved lab, beside a copy of its file."""

    def open_lab(name):
        path, key = SESSIONS[name]
        if not Path(FILE).exists():
            shutil.copy(path, FILE)
        cell = " ".join(key.split()[:2])
        monkeypatch.setattr(explore, "cell_id", lambda: cell)
        names = {subject: getattr(k8sedu, subject) for subject in SUBJECTS}
        names |= {each.__name__: each for each in (node, pod, Job, Machine, Resources, Workload)}
        names |= {"POD": POD, "WORKLOAD": WORKLOAD}
        exec(find_opening(path, cell), names)
        names["lab"]._ipython_display_()
        return names["lab"]

    return open_lab


def open_address(recipe):
    """Ask a page for a lab as the browser does. Return the page, and the state that it sends."""
    messages = []
    page = PageLabs(lambda text: messages.append(json.loads(text)))
    page.hear(json.dumps(["0", recipe, 0, {"show": True}]))
    _, kind, state = messages[-1]
    assert kind == "state"
    return page, state


def describe_effects(lab, digest):
    """Return what a reader finds in a restored lab. With the stored digest, it is the same run."""
    effects = {
        "run": "unknown" if not digest else "same" if digest == lab.run_digest else "other",
        "unrestored": [words.en for words in lab.unrestored],
        "script": [f"{line.text} ({line.outcome})" for line in lab.trace.script],
    }
    if effects["run"] != "same":
        values = ((control.id, str(getattr(control, "value", ""))) for control in lab.film.controls)
        shown = (f"{name}={value}" for name, value in values if 0 < len(value) < MAX_VALUE_LENGTH)
        effects["controls"] = ", ".join(shown)
    return {name: value for name, value in effects.items() if value}


def compare_effects(name, effects, answers):
    """Compare with `EFFECTS`, which `--accept` writes."""
    expected = read_json(EFFECTS)
    if answers.accept:
        expected = dict(sorted({**expected, name: effects}.items()))
        text = json.dumps(expected, indent=1, ensure_ascii=False)
        EFFECTS.write_text(f"{text}\n", encoding="utf-8")
    assert effects == expected[name]


@pytest.mark.parametrize("name", SESSIONS)
def test_a_saved_lab_has_its_effects(name, open_saved, answers, capsys):
    """It finds all its actions, says if its run is another one, and leaves the file as it is."""
    path, key = SESSIONS[name]
    record = read_json(path)
    lab = open_saved(name)
    assert lab.kept == len(record["sessions"][key])
    assert Path(FILE).read_bytes() == path.read_bytes()
    effects = describe_effects(lab, record.get("runs", {}).get(key))
    assert ("not the run that you left" in capsys.readouterr().err) == (effects["run"] == "other")
    compare_effects(name, effects, answers)


@pytest.mark.parametrize("name", ADDRESSES)
def test_an_address_has_its_effects(name, answers):
    """The page says if the run is another one, and a new link has all the stored actions."""
    *_, events, digest = json.loads(ADDRESSES[name])
    page, state = open_address(ADDRESSES[name])
    lab = page.opened["0"]
    assert json.loads(lab.recipe)[4][: len(events)] == events
    assert state["unrestored"] == [list(words) for words in lab.unrestored]
    effects = describe_effects(lab, digest)
    assert ("another release" in str(lab.film.notice)) == (effects["run"] == "other")
    compare_effects(name, effects, answers)


def test_no_effect_is_left_without_its_lab():
    """A stored lab that the search no longer finds would otherwise go unnoticed."""
    assert read_json(EFFECTS).keys() == {*SESSIONS, *ADDRESSES}


@pytest.mark.parametrize(
    ("name", "line"),
    [("0.7.0/labs/service", "crash web-1"), ("0.7.0/labs/scheduler-menus", "cordon n5")],
)
def test_further_actions_follow_the_stored_ones(name, line, open_saved, capsys):
    """The file keeps what was not restored, and the next session has the run that was left."""
    path, key = SESSIONS[name]
    sessions = read_json(path)["sessions"]
    lab = open_saved(name)
    reader = Reader(lab)
    assert not reader.send(control="undo")
    assert not reader.type(line)
    saved = read_json(Path(FILE))["sessions"]
    assert saved | {key: saved[key][: len(sessions[key])]} == sessions
    capsys.readouterr()
    later = open_saved(name)
    assert later.trace.digest() == lab.trace.digest()
    assert later.unrestored == lab.unrestored != []
    assert later.kept == lab.kept + 2
    assert not capsys.readouterr().err
