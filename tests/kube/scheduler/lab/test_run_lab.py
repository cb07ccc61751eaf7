"""The scheduler's running lab."""

from random import Random

import pytest
from support.puzzle_beds import make_online
from support.running_labs import Reader, check_menus, check_program, check_session

from k8sedu import scheduler
from k8sedu.errors import K8sEduError
from k8sedu.kube.scheduler.builders import budget, node, pod
from k8sedu.kube.scheduler.sim import live
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.widgets.explore import Event
from k8sedu.workload import Job, Machine, Resources, Workload

CLUSTER = [node("b1"), node("b2"), pod("cart", cpu="2", node="b1")]
WORKLOAD = Workload.of(
    [Machine("m1", Resources.of(cpu="4"))],
    [Job("web", "ann", Resources.of(cpu="3"), tasks=2, priority=5)],
)
RUNS = {
    "workload": {"workload": WORKLOAD, "strategy": "MostAllocated"},
    "empty": {
        "objects": [node("only")],
        "profile": scheduler.most_allocated().without("NodePorts").with_weight("NodeAffinity", 7),
    },
    "objects": {
        "script": "at 1s crash b2; at 1s pause b2; at 1s cordon b2; at 1s taint b2 a:NoSchedule",
        "objects": [*CLUSTER, budget("keep", {"app": "x"}, allowed=0)],
        "arrivals": [("1s", [pod("held", namespace="shop", schedulingGates=[{"name": "a"}])])],
    },
}


def open_small(**options):
    """Return a lab in which web would go to b2."""
    return scheduler.lab(CLUSTER, pod=pod("web", cpu="1"), **options)


def find_shapes(lab, step):
    """Return the shapes of a step by their ids."""
    return {shape.id: shape for shape in walk(lab.film.frames[step].scene.shapes)}


@pytest.mark.parametrize("name", RUNS)
def test_the_lab_opens_on_any_run(name):
    """It has the same run, working menus, and a program."""
    run = scheduler.simulate(duration="2s", **RUNS[name])
    lab = run.lab("scheduling")
    assert lab.trace.digest() == run.digest()
    check_menus(lab)
    lab.press("release", value="1.34")
    lab.press("place")
    assert lab.trace.script[-1].outcome == "done"
    check_program(lab)


def test_a_session_can_be_repeated():
    """Resuming gives the same run as simulating, and the same film as drawing it all."""
    check_session(scheduler.lab, ["drain n1", "crash n4", "jobs 30 per minute", "crash scheduler"])


def test_an_action_does_not_repeat_the_past(monkeypatch):
    """It builds no new cluster, and keeps the frames."""
    reader = Reader(scheduler.lab().show_parts())
    reader.watch(14)
    film = reader.lab.film
    monkeypatch.delattr(live, "ScheduleCluster")
    assert not reader.type("crash n1")
    assert count_shared_frames(film.frames, reader.lab.film.frames) > 5


def test_a_cordon_moves_a_preview_but_no_bound_pod():
    """The preview is dashed and follows the cordon. After its creation, the Pod stays."""
    lab = open_small()
    assert lab.title_at(lab.step) == "Preview: web would go to b2"
    lab.type("cordon b2")
    assert find_shapes(lab, lab.step)["node/b1/pod/web/box"].dashed
    lab.press("place")
    lab.step = lab.pause_step
    lab.type("cordon b1; uncordon b2")
    assert not find_shapes(lab, -1)["node/b1/pod/web/box"].dashed


def test_an_edit_changes_only_the_preview():
    """A drag adds no line and no frame, and a wrong value changes nothing."""
    reader = Reader(open_small())
    lab = reader.lab
    run = lab.trace
    frame_count = len(lab.film.frames)
    assert not reader.send(control="cpu", value=3_000)
    assert not reader.send(control="cpu", value=5_000, is_same_drag=True)
    for control in (
        "cpu",
        "priority",
        "manifest",
        "template",
        "spread",
        "profile",
        "release",
        "jobs",
    ):
        assert reader.send(control=control, value="nonsense"), control
    assert lab.title_at(lab.step) == "Preview: web would stay Pending"
    assert lab.trace is run
    assert len(lab.film.frames) == frame_count


@pytest.mark.parametrize("seed", range(4))
def test_the_preview_comes_true(seed):
    """The created Pod gets the verdicts and scores of its preview."""
    rng = Random(seed)
    lab = scheduler.lab()
    lab.press("jobs", value=0)
    for line in ("cordon n4", "uncordon n4", "crash n6"):
        lab.type(line)
        for name in (
            "template",
            rng.choice(["node_affinity", "pod_affinity", "spread"]),
            "tolerations",
        ):
            (control,) = (control for control in lab.film.controls if control.id == name)
            lab.press(name, value=rng.choice(control.options)[0])
        preview = lab.preview
        lab.press("place")
        lab.step = len(lab.film.frames) - 1
        steps = [
            step for step in lab.trace if step.detail.get("pod") == preview.explanation.pod.key
        ]
        verdicts = next(step.frame.verdicts for step in steps if step.frame.verdicts)
        scores = {
            name: score for name, (_, score) in verdicts.machines.items() if score is not None
        }
        assert verdicts.chosen == preview.node
        assert scores == (preview.explanation.totals if preview.explanation.was_scored else {})
        assert any(step.kind == "nominate" for step in steps) == bool(preview.victims)


def test_your_own_profile_decides():
    """It is active at first, and the program names its plugin."""

    @scheduler.filter_plugin("First", reason="not the first")
    def only_first(_pod, nodes):
        return nodes.each(lambda candidate: candidate.name == "b1")

    lab = open_small(profiles=[scheduler.default_profile().with_plugin(only_first).named("mine")])
    lab.press("place")
    assert lab.trace.where("place")[-1].detail.machine == "b1"
    names = {"only_first": only_first}
    exec(lab.program, names)
    assert names["run"].digest() == lab.trace.digest()
    lab.press("profile", value="least")
    assert lab.trace.where("place")[-1].detail.machine == "b2"
    assert lab.film.notice


def test_fast_failover_replaces_pods_in_seconds():
    """The label of the setting says about 10 s."""
    lab = scheduler.lab()
    lab.press("fast_failover", value=True)
    lab.type("at 1s crash n1")
    lab.press("extend", value=20_000_000)
    assert 8_000 < lab.trace.where("create")[0].time_ms < 14_000


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        ({"objects": [node("Not valid")]}, 'Node "Not valid" is invalid'),
        ({"objects": [pod("web")]}, "got no node"),
        ({"pod": ""}, "got nothing, expected one Pod"),
        ({"profiles": [scheduler.default_profile().named("most")]}, "two profiles are named"),
    ],
)
def test_an_argument_that_cannot_run_is_an_error(arguments, problem):
    """That includes an object which the API server rejects."""
    with pytest.raises(K8sEduError, match=problem):
        scheduler.lab(**arguments)


@pytest.mark.parametrize(("started", "victim"), [("1s", "first"), ("9s", "second")])
def test_the_youngest_of_equal_victims_is_preempted(started, victim):
    """The start times in the manifests decide, in the preview and in the run."""
    first = pod("first", cpu="3", node="b1", started_ms="5s")
    second = pod("second", cpu="3", node="b2", started_ms=started)
    urgent = pod("urgent", cpu="3", priority=100)
    lab = scheduler.lab([node("b1"), node("b2"), first, second], pod=urgent)
    assert lab.preview.victims == (victim,)
    lab.press("place")
    assert [step.detail.pod for step in lab.trace.where("terminate")] == [f"default/{victim}"]


@pytest.mark.parametrize(
    ("fault", "repair"), [("crash", "b1 restarts"), ("pause", "b1 is reachable again")]
)
def test_a_node_returns_before_it_sends_heartbeats(fault, repair):
    """The run records these two steps in the opposite order."""
    lab = scheduler.simulate(f"at 1s {fault} b1 until 60s", objects=CLUSTER, duration="62s").lab()
    titles = [lab.title_at(step) for step in range(len(lab.film.frames))]
    assert titles[titles.index(repair) + 1] == "b1 is Ready again"


def test_a_template_keeps_what_the_reader_has_chosen():
    """It decides everything else, until a manifest replaces the choices."""
    lab = make_online().start.lab()
    lab.press("pod_affinity", value="apart")
    lab.press("priority", value="100")
    for app in ("cart", "web"):
        lab.press("template", value=app)
        lab.press("place")
    lab.press("cpu", value=500)
    lab.press("pod_affinity", value="none")
    lab.press("template", value="cart")
    lab.press("place")
    pods = [PodLine.parse(line.text.removeprefix("create ")) for line in lab.trace.script]
    assert [(line.name, line.fields.cpu, line.fields.get("apart")) for line in pods] == [
        ("cart-2", "2", "node"),
        ("web-2", "1", "node"),
        ("cart-3", "500m", None),
    ]
    assert {line.fields.priority for line in pods} == {"100"}
    (editor,) = (control for control in lab.film.controls if control.id == "manifest")
    lab.press("manifest", value=editor.value)
    lab.press("template", value="web")
    lab.press("place")
    assert "priority" not in lab.trace.script[-1].text


def test_a_quick_click_keeps_the_pod_of_the_previous_one():
    """That Pod waits for the next millisecond, which the slow playhead has not reached yet."""
    lab = open_small()
    for time_us in (1_000_100, 1_000_100, 1_000_999):
        lab.act(Event(time_us, lab.film.step_at(time_us), control="place", is_playing=True))
    assert [line.kind for line in lab.trace.script] == ["create"] * 3


def test_a_stored_action_finds_the_renamed_pod_of_the_example():
    """Release 0.8.0 called it web-00."""
    lab = scheduler.lab()
    lab.resume([[0, 0, "delete", "node/n4/pod/web-00"]])
    assert (lab.trace.script[-1].text, lab.trace.script[-1].outcome) == ("delete web-9", "done")


def test_a_stored_taint_replaces_the_previous_one():
    """The lab without time had one taint for each node, and undo took back an edit of the Pod."""
    lab = open_small()
    clicks = [[90_000_000, 0, effect, "node/b1"] for effect in ("NoSchedule", "PreferNoSchedule")]
    edits = [[90_000_000, 0, None, None, control, 100] for control in ("cpu", "undo")]
    lab.resume([*clicks, *edits])
    assert lab.trace[-1].frame.more.nodes.b1.taints == ("mine=yes:PreferNoSchedule",)
    assert lab.film.controls[0].value == open_small().film.controls[0].value
