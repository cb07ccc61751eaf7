import json
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest

from k8sedu.web.live import bundle
from k8sedu.web.live.bundle import ONLY_KUBE, USES_KUBE, _is_bundled, sources
from k8sedu.web.live.laboratories import LABORATORIES

NUMPY = Path(np.__file__).parents[1]
"""NumPy for the page is built for a different platform, so the installed one replaces it."""
ASK = """
import json, sys
sys.path[:0], sys.path[len(sys.path):] = [sys.argv[1]], sys.argv[3:]
sys.modules |= dict.fromkeys(("matplotlib", "pandas", "networkx", "tqdm", "IPython", "ipywidgets", "ssl"))  # refuse to be imported
from k8sedu.web.live.laboratories import connect
import k8sedu.web.live.tasks, k8sedu.course.sketch
said = []
hear = connect(lambda text: said.append(json.loads(text)))
for name in json.loads(sys.argv[2]):
    hear(json.dumps([name, json.dumps([name, [], {}, "en", []]), 0, {"control": "undo", "time_us": 0, "step": 0}]))
from k8sedu.stage.scenes.scene import walk
for lab in (lab for lab in hear.__self__.opened.values() if lab.film.script):
    lab.tell = lambda kind, content: None
    shapes = {shape.menu: shape.id for shape in walk(lab.film.frames[lab.step].scene.shapes)}
    clicks = {item.name: shape for menu, shape in shapes.items() for item in lab.film.menus.get(menu, ())}
    for action in sorted(clicks.keys() & {"why", "crash", "walk"}):
        lab.click(clicks[action], action)
if "kube.lab" in json.loads(sys.argv[2]):
    from k8sedu import kube
    commands = ["at 0s run web --image=web:1", "at 1s expose pod web --port=80"]
    kube.simulate("", commands=commands, duration_s=3).follow("web")
    kube.lab(view="routing")
print(json.dumps([[key, kind, content] for key, kind, content in said if kind == "message"]))
"""


@pytest.mark.parametrize("about_kube", [False, True])
def test_a_page_has_all_that_its_laboratories_import(tmp_path: Path, about_kube: bool) -> None:
    """Every laboratory opens with only the standard library and `python.js`; those of Borg and
    Kubernetes also need the second file.
    """
    names = [name for name in LABORATORIES if bool(USES_KUBE.search(name)) == about_kube]
    for name, data in [*sources(), *bundle.task_sources().items()]:
        if about_kube or not ONLY_KUBE.match(name):
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(data)
    call = [
        sys.executable,
        "-I",
        "-S",
        "-c",
        ASK,
        str(tmp_path),
        json.dumps(names),
        *([str(NUMPY)] if about_kube else []),
    ]
    done = subprocess.run(call, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout) == [[name, "message", {"done": True}] for name in names]


FIRST_CLICK = """
import json, sys
sys.path.insert(0, sys.argv[1])
from k8sedu.web.live.laboratories import connect
from k8sedu.raft.views.election.scene import Stage
drawn, draw, said = [], Stage.scene, []
Stage.scene = lambda *args, **named: drawn.append(1) or draw(*args, **named)
hear = connect(lambda text: said.append(json.loads(text)))
stop = {"action": "stop", "shape": "node/n1", "time_us": 1000, "step": 0}
hear(json.dumps(["0", '["raft.lab", [], {"duration_ms": 300}, "en", []]', 0, stop]))
print(len(drawn), len(said[0][2]["document"]["frames"]))
"""


def test_a_first_click_draws_only_the_answer(tmp_path: Path) -> None:
    """The page already has the first film of the Raft laboratory, so Python does not draw it."""
    (tmp_path / "anywidget.py").write_bytes(next(sources())[1])
    call = [sys.executable, "-c", FIRST_CLICK, str(tmp_path)]
    drawn, sent = subprocess.run(call, capture_output=True, text=True, check=True).stdout.split()
    assert drawn == sent


def test_students_get_no_solutions() -> None:
    """An installed package contains homework, but a page includes neither that nor the judges."""
    assert not _is_bundled("k8sedu", "notebooks/homework.zip")
    assert not _is_bundled("k8sedu", "homework/judges/raft.py")
    assert not [name for name in bundle.task_sources() if "reference" in name or ".md" in name]


def test_a_page_gets_the_files_that_it_asks_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Raft needs no NumPy; a second file from an older release is replaced, because both must
    match.
    """
    monkeypatch.setattr(
        bundle, "scripts", lambda *_, **__: {bundle.NAME: "one", bundle.KUBE: "two"}
    )
    raft, kube = (
        '<script data-python="python.js">',
        '<script data-python="python.js python-kube.js">',
    )
    found = [
        sorted(path.name for path in bundle.write_python(tmp_path, page=page).parent.iterdir())
        for page in (raft, kube)
    ]
    assert found == [["python.js"], ["python-kube.js", "python.js"]]
    (tmp_path / bundle.KUBE).write_text("older", encoding="utf-8")
    bundle.write_python(tmp_path, page=raft)
    assert (tmp_path / bundle.KUBE).read_text(encoding="utf-8") == "two"
