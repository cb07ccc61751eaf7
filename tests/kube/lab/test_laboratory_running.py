"""The lab of a cluster keeps running, and obeys the laws of the other running labs."""

from support.picture_laws import said
from support.running_labs import Reader, list_past

from k8sedu import kube

SECOND_US = 1_000_000


def test_time_goes_on_without_changing_the_past():
    """An extension adds no line, and the next command takes effect at the step on screen."""
    reader = Reader(kube.lab())
    lab = reader.lab
    opening = lab.trace
    lines = reader.lines
    assert not reader.send(control="extend")
    assert lab.end_us > opening.duration_us
    assert list_past(lab.trace, opening.duration_us) == list_past(opening, opening.duration_us)
    assert reader.lines == lines
    lab.step = lab.film.step_at(20 * SECOND_US)
    assert not reader.send(control="command", value="scale deployment/web --replicas=1")
    assert reader.lines == [*lines, "at 20s scale deployment/web --replicas=1"]
    names = {}
    exec(lab.program, names)
    assert names["trace"].digest() == lab.trace.digest()


def test_a_line_in_the_middle_can_be_removed():
    """The later lines stay, and the run is the one without that line."""
    reader = Reader(kube.lab("shop"))
    lab = reader.lab
    lab.type("cordon node-1")
    lab.type("cordon node-2")
    assert not reader.send(control="remove_line", value=len(reader.lines) - 1)
    nodes = lab.trace[-1].frame.nodes
    assert [name for name, node in nodes.items() if node.unschedulable] == ["node-2"]
    assert reader.send(control="remove_line", value=99) == "The script has no line 99."


def test_every_menu_can_answer_why():
    """Each kind of shape has an explanation in both languages."""
    reader = Reader(kube.lab())
    reader.lab.type("autoscale deployment web --min=2 --max=5 --cpu-percent=50")
    reader.lab.step = len(reader.lab.film.frames) - 1
    questions = [click for click in reader.list_clicks() if click["action"] == "why"]
    kinds = {click["shape"].partition("/")[0] for click in questions}
    assert kinds >= {"pod", "node", "owner", "scaler", "service", "part"}
    for click in questions:
        assert not reader.send(**click), click
        assert reader.replies[-1]["why"]["zh"] != reader.replies[-1]["why"]["en"]


def test_waiting_is_repeated_when_a_lab_resumes():
    """A command after `wait` comes at the same time as in the first session."""
    lab = kube.lab()
    lab.type("scale deployment/web --replicas=2")
    lab.wait(70)
    lab.type("scale deployment/web --replicas=4")
    resumed = kube.lab()
    resumed.resume([list(event) for event in lab.events])
    assert resumed.trace.digest() == lab.trace.digest()
    assert lab.trace.duration_us > 70 * SECOND_US


def test_hidden_parts_stay_hidden_after_an_action():
    """A named part appears although the run does not involve it."""
    lab = kube.lab(shows="pods", parts="pods, owners, labels")
    lab.type("scale deployment/web --replicas=2")
    texts = said(lab.film.frames[-1])
    assert texts["owner/Deployment/default/web/selector"] == "selects app=web"
    assert not [name for name in texts if name.startswith(("chart", "node", "service"))]


def test_a_task_can_ask_for_why_unless_the_reasons_are_hidden():
    """With a browser, the answer comes in a box and changes nothing, but a check sees the click."""
    reader = Reader(kube.lab())
    assert not reader.send(action="why", shape="node/node-1")
    assert reader.lab.events[-1].action == "why"
    puzzle = Reader(kube.lab(hide="reasons"))
    assert "why" not in {click["action"] for click in puzzle.list_clicks()}


def test_the_lab_of_a_run_opens_at_its_end_and_acts_at_the_moment_on_screen():
    """Only the story with which `kube.lab` opens is protected from a first action."""
    run = kube.simulate("create deployment web --image=web:1", duration="60s")
    reader = Reader(run.lab())
    assert reader.lab.now_us == 60 * SECOND_US
    reader.lab.stand_at("10s")
    assert not reader.send(control="command", value="cordon node-1", is_playing=True)
    assert reader.lines[-1] == "at 10s cordon node-1"
