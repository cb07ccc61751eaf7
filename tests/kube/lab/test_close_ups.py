"""The pictures that a lab shows instead of the cluster follow its commands, and change no run."""

import re

import pytest
from support.picture_laws import broken, said

from k8sedu import kube
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.lab.drawing import TITLE
from k8sedu.kube.lab.laboratory import SWITCH, Laboratory
from k8sedu.kube.sim import ClusterError

LOAD = "requests to web: 900/s, each takes 5ms"
BREAK = """patch service web -p '{"spec": {"selector": {"app": "wbe"}}}'"""


def read_labels(lab: Laboratory) -> dict[str, str]:
    """Return the labels of the last frame by their ids."""
    return said(lab.film.frames[-1])


@pytest.mark.parametrize("view", ["routing", "scheduling", "scaling", "memory"])
def test_a_picture_changes_neither_the_run_nor_the_session(view: str) -> None:
    """Undo restores the picture, and the stored actions of an ordinary lab lead to the same one."""
    plain = kube.lab(prepared=[LOAD])
    lab = kube.lab(prepared=[LOAD], view=view)
    assert lab._session_signature() == plain._session_signature()
    opening = tuple(lab.film.frames)
    plain.ask(5)
    lab.resume([list(event) for event in plain.events])
    assert lab.trace.steps == plain.trace.steps
    assert lab.film.title != TITLE
    assert lab.film.frames[-1].scene != opening[-1].scene
    assert lab.now_us == lab.trace.duration_us
    plain.show(view)
    assert tuple(plain.film.frames) == tuple(lab.film.frames)
    lab.press("undo")
    assert tuple(lab.film.frames) == opening


def test_a_click_opens_a_service_and_a_button_leads_back() -> None:
    """The picture names a wrong selector as soon as a command sets it."""
    lab = kube.lab()
    (service,) = (shape for shape in lab.film.frames[-1].scene.shapes if shape.menu == "service")
    lab.click(service.id, "routing")
    lab.type(BREAK)
    assert "wbe" in str(lab.film.frames[-1].scene.caption)
    lab.press(SWITCH)
    assert lab.film.title == TITLE
    assert SWITCH not in [control.id for control in lab.film.controls]


def test_routing_counts_every_loss_since_the_command() -> None:
    """This includes losses before the first answer after the command."""
    lab = kube.lab(WEB.replace("replicas: 3", "replicas: 2"), view="routing")
    lab.type("crash node-2")
    lost = re.findall(r"(\d+) lost", " | ".join(read_labels(lab).values()))
    assert sum(map(int, lost)) == kube.views.lost_requests(lab.trace, "web") > 0


def test_a_pod_that_is_undone_gives_way_to_the_cluster() -> None:
    """A command in a Pod's picture keeps all earlier lines, whichever step is shown."""
    lab = kube.lab("")
    lab.type("run solo --image=web:1")
    lab.type("cordon node-1")
    lab.click("pod/default/solo#1", "scheduling")
    assert "solo" in str(lab.film.title)
    lab.step = 0
    lab.press("command", value="cordon node-2")
    assert len(lab.history.done.lines) == 3
    for _ in range(3):
        lab.press("undo")
    assert lab.film.title == TITLE
    assert "solo" in str(lab.film.notice)


def test_the_curves_end_with_the_numbers_of_the_run() -> None:
    """The queue is that of the last report, and memory grows as fast as the image leaks."""
    lab = kube.lab(view="scaling", only="service/web")
    assert "no external load" in str(lab.film.notice)
    lab.type(LOAD)
    waiting = lab.trace.where("traffic")[-1].detail.waiting
    assert read_labels(lab)["lane/3/now"] == f"{waiting:,}" != "0"
    assert broken(lab.film, most=2) == []
    lab.type("image web:2 leaks 5Mi/s")
    lab.type("set image deployment/web web=web:2")
    lab.show("memory", only="deployment/web")
    before = int(read_labels(lab)["lane/0/now"].split()[0])
    lab.press("on")
    assert read_labels(lab)["lane/0/now"] == f"{before + 50} MiB"
    # The law of empty stages cannot measure paths, and a single lane has little else.
    assert [each for each in broken(lab.film, most=2) if "mostly empty" not in each] == []


def test_an_unknown_view_is_refused() -> None:
    """The error suggests the right name."""
    with pytest.raises(ClusterError, match="routing"):
        kube.lab(view="ruoting")
