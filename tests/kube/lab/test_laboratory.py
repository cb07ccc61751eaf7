"""Tests for the laboratory of a cluster: an action only changes what follows it, and can be undone
and redone.
"""

from typing import Any

import pytest

from k8sedu import kube
from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.kube.lab import Laboratory
from k8sedu.kube.lab.menu_commands import MENUS, OUTAGES
from k8sedu.kube.lab.session_export import program, scenario_text
from k8sedu.kube.sim import ClusterError
from k8sedu.language import Words
from k8sedu.sim.scenario import parse
from k8sedu.stage.animation.document import Prompt
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.history import describe_replaced_actions
from k8sedu.trace import Frozen


@pytest.fixture
def laboratory() -> Laboratory:
    """Return the laboratory in its initial state."""
    return kube.lab()


@pytest.fixture(scope="module")
def opened() -> Laboratory:
    """Return one laboratory for all tests that do not change its run."""
    return kube.lab()


def do(laboratory: Laboratory, *, at_ms: int | None = None, **what: Any) -> None:
    """Perform a user's action at a given time, or at the end."""
    time_us = laboratory.film.last_us if at_ms is None else at_ms * 1_000
    laboratory.act(Event(time_us, laboratory.film.step_at(time_us), **what))


def prompt(laboratory: Laboratory) -> Prompt:
    """Return the command line."""
    return next(control for control in laboratory.film.controls if isinstance(control, Prompt))


def ready(laboratory: Laboratory) -> int:
    """Return the number of ready Pods at the end."""
    frame = laboratory.trace[-1].frame
    assert frame is not None
    return sum(pod.ready for pod in frame.pods.values())


def test_it_opens_with_pods_that_work(opened: Laboratory) -> None:
    """The film starts at the end, where the user can act, and can be played from the beginning."""
    assert ready(opened) == 3
    assert opened.now_us == opened.film.last_us
    assert opened.film.frames[1].kind == "command"


def test_a_command_goes_on_where_the_reader_stands(laboratory: Laboratory) -> None:
    """The film continues from the command, and kubectl's output is below it."""
    before = laboratory.trace
    do(laboratory, control="command", value="kubectl scale deployment/web --replicas=5")
    assert ready(laboratory) == 5
    assert laboratory.trace.fork_point(before) == len(before) - 1  # where the run ended before
    assert laboratory.film.plays
    assert laboratory.film.until == len(laboratory.film.frames) - 1
    assert not laboratory.film.notice
    assert laboratory.film.frames[laboratory.step].kind == "command"
    assert prompt(laboratory).printed == "deployment.apps/web scaled"
    assert not prompt(laboratory).value


def test_who_steps_back_gets_another_future(laboratory: Laboratory) -> None:
    """An action in the past removes everything after it, and undo restores it."""
    laboratory.type("scale deployment/web --replicas=5")
    kept = laboratory.trace
    do(laboratory, at_ms=2_500, control="command", value="scale deployment/web --replicas=1")
    assert ready(laboratory) == 1
    assert [step.detail.text for step in laboratory.trace.where("command")] == [
        "apply web.yaml",
        "scale deployment/web --replicas=1",
    ]
    assert laboratory.film.notice == describe_replaced_actions(2)
    do(laboratory, control="undo")
    assert laboratory.trace == kept
    assert not laboratory.film.notice


@pytest.mark.parametrize(
    ("typed", "told"),
    [
        (
            "scale deployment/wbe --replicas=5",
            'Error from server (NotFound): deployments.apps "wbe" not found',
        ),
        ("scael deployment/web", "try 'scale deployment/web --replicas=10'"),
        ("crash node-9", "is not a name"),
        ("crash", "is incomplete"),
        ("image web:2 dances", "image web:2 crashes"),
        ("at 1s crash node-2", "has already passed"),
    ],
)
def test_a_wrong_line_is_told_where_it_was_typed(opened: Laboratory, typed: str, told: str) -> None:
    """The error, from kubectl or k8sedu, is next to the input; the user can correct the line, and
    the run does not change.
    """
    before = opened.trace
    do(opened, control="command", value=typed)
    assert told in prompt(opened).printed.en
    assert prompt(opened).failed
    assert prompt(opened).value == typed
    assert opened.trace == before


def test_a_question_changes_nothing(laboratory: Laboratory) -> None:
    """`get pods` shows the state at the current time of the film."""
    laboratory.type("scale deployment/web --replicas=5")
    before = laboratory.trace
    do(laboratory, at_ms=2_900, control="command", value="get pods")
    printed = prompt(laboratory).printed
    assert isinstance(printed, Words)
    assert printed.en.startswith("# at 2.9s")
    assert printed.en.count("Running") == 3
    assert not laboratory.film.plays
    assert laboratory.trace == before


def test_a_question_while_time_passes_describes_the_picture(laboratory: Laboratory) -> None:
    """Right after `scale`, the new Pods do not run yet."""
    laboratory.type("scale deployment/web --replicas=5")
    do(laboratory, at_ms=10_003, control="command", value="get pods", is_playing=True)
    assert prompt(laboratory).printed.en.count("Running") == 3


def test_it_can_begin_with_pods_only() -> None:
    """The control plane is hidden until you ask for it, or until the chosen command."""
    laboratory = kube.lab(shows="pods", opens_with="scale", requests_per_s=0)
    assert not parts(laboratory)
    laboratory.type("get pods")
    assert not parts(laboratory)
    laboratory.type("kubectl scale deployment/web --replicas=2")
    assert parts(laboratory)
    laboratory.show("pods")
    assert not parts(laboratory)
    do(laboratory, action="open", shape="plane")
    assert parts(laboratory)


def parts(laboratory: Laboratory) -> list[str]:
    """The components that the last picture shows."""
    shapes = walk(laboratory.film.frames[-1].scene.shapes)
    return [shape.id for shape in shapes if shape.id.startswith("part/")]


def test_it_opens_in_prepared_trouble() -> None:
    """The film begins after the prepared lines, undo does not go behind them, and the picture has
    the number that the Deployment asks for.
    """
    trouble = ("stop kube-controller-manager", "scale deployment/web --replicas=5")
    laboratory = kube.lab(prepared=trouble, requests_per_s=0)
    assert "wants 5 Pods" in str(laboratory.film.frames[-1].scene.description)
    assert len(laboratory.film.frames) == 1
    do(laboratory, control="undo")
    assert ready(laboratory) == 3
    laboratory.type("start kube-controller-manager")
    assert ready(laboratory) == 5
    do(laboratory, control="undo")
    assert ready(laboratory) == 3


def test_it_prints_the_answer_to_the_last_command() -> None:
    """Even if an earlier one is still waiting, and prints something at the same moment."""
    trouble = ("image web:3 crashes", "set image deployment/web web=web:3")
    laboratory = kube.lab(prepared=trouble, requests_per_s=0)
    assert "Waiting for deployment" in laboratory.type("rollout status deployment/web").lines[0]
    printed = laboratory.type("rollout undo deployment/web").lines
    assert printed == ("deployment.apps/web rolled back",)


def test_everything_that_is_shown_can_be_clicked() -> None:
    """Each menu belongs to a shape, and each of its actions can be performed and undone, except
    undoing a rollout that does not exist.
    """
    laboratory = kube.lab(requests_per_s=0, etcd_members=0)
    before, scene = laboratory.trace, laboratory.film.frames[-1].scene
    shapes = {shape.menu: shape.id for shape in walk((*scene.shapes, *scene.card)) if shape.menu}
    assert {"pod", "node", "part", "owner"} <= set(shapes)
    for menu, shape in shapes.items():
        for action in MENUS[menu]:
            do(laboratory, action=action.name, shape=shape)
            assert prompt(laboratory).failed == (action.name == "undo"), (
                shape,
                prompt(laboratory).printed,
            )
            if laboratory.trace != before:
                do(laboratory, control="undo")
            assert laboratory.trace == before


def test_a_node_is_crashed_and_started_again(laboratory: Laboratory) -> None:
    """The node's menu depends on its state, and its Pods are replaced on other nodes."""

    def menu() -> str | None:
        return next(
            shape.menu
            for shape in laboratory.film.frames[-1].scene.shapes
            if shape.id == "node/node-2"
        )

    assert menu() == "node"
    do(laboratory, action="crash", shape="node/node-2")
    assert menu() == "node-off"
    do(laboratory, control="quiet", value=True)
    frame = laboratory.trace[-1].frame
    assert frame is not None
    assert sum(pod.ready and pod.node != "node-2" for pod in frame.pods.values()) == 3
    do(laboratory, action="start", shape="node/node-2")
    assert menu() == "node"


@pytest.mark.parametrize("action", OUTAGES)
def test_a_failed_node_plays_on_until_it_is_noticed(action: str) -> None:
    """After a click, the film reaches NotReady or DiskPressure. The action of earlier releases
    still runs for ten seconds.
    """
    laboratory = kube.lab(requests_per_s=0)
    start_us = laboratory.film.last_us
    do(laboratory, action=action, shape="node/node-2")
    frame = laboratory.on_screen(laboratory.film.until).trace[-1].frame
    node = frame.nodes["node-2"]
    assert node.pressure if action == "lose-space" else node.ready == "Unknown"
    lines = laboratory.trace.parameters.lines
    do(laboratory, control="undo")
    do(laboratory, action=OUTAGES[action], shape="node/node-2")
    assert laboratory.trace.parameters.lines == lines
    assert laboratory.film.last_us == start_us + 10_000_000


def test_the_menu_of_a_node_has_the_reverse_of_every_action() -> None:
    """Also while several of them are in effect."""
    laboratory = kube.lab(requests_per_s=0)
    reverses = {"cordon": "uncordon", "fill disk": "free disk", "lose-network": "reconnect"}
    for number, action in enumerate(reverses, start=1):
        do(laboratory, action=action, shape="node/node-2")
        shapes = laboratory.film.frames[-1].scene.shapes
        menu = next(shape.menu for shape in shapes if shape.id == "node/node-2")
        offered = {each.name for each in MENUS[menu or ""]}
        assert offered >= set(list(reverses.values())[:number])
        assert action not in offered
        assert ("lose-space" in offered) == (number == 1)


def test_a_line_of_a_scenario_can_be_pasted(laboratory: Laboratory) -> None:
    """The action happens at the time in the line."""
    laboratory.type("at 12s crash node-2 until 14s")
    assert [(step.time_ms, step.detail.text) for step in laboratory.trace.where("fault")] == [
        (12_000, "stop node-2"),
        (14_000, "start node-2"),
    ]


def test_a_manifest_is_applied(laboratory: Laboratory) -> None:
    """The manifest is applied, and an error in it is reported with its line."""
    manifest = (
        "apiVersion: v1\nkind: Pod\nmetadata: {name: alone}\nspec: {containers: [{name: a, image:"
        " a}]}\n"
    )
    do(laboratory, control="manifest", value=manifest)
    assert prompt(laboratory).printed == "pod/alone created"
    do(laboratory, control="manifest", value=manifest.replace("spec", "sepc"))
    assert "sepc" in str(prompt(laboratory).printed)


def test_what_was_done_can_be_repeated(laboratory: Laboratory) -> None:
    """The copied Python code gives the same run, and so does the scenario with its manifests."""
    laboratory.type("crash node-2")
    do(laboratory, control="quiet", value=True)
    do(
        laboratory,
        control="manifest",
        value='apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {b: \'c"""\\\'}\n',
    )
    laboratory.type("scale deployment/web --replicas=5")
    here: dict[str, Any] = {}
    exec(program(laboratory.trace).replace("kube.views.play(trace)", ""), here)
    assert here["trace"] == laboratory.trace
    scenario = parse(scenario_text(laboratory.trace))
    assert scenario == laboratory.scenario
    assert kube.run_scenario(scenario, files=laboratory.trace.parameters.files) == laboratory.trace


def test_the_laboratory_of_one_controller_is_in_it(laboratory: Laboratory) -> None:
    """The user can change the number of replicas or delete a Pod, as in the laboratory of one
    controller.
    """
    laboratory.ask(4)
    assert ready(laboratory) == 4
    frame = laboratory.trace[-1].frame
    assert frame is not None
    gone = next(iter(frame.pods)).partition("/")[2]
    laboratory.delete(gone)
    assert ready(laboratory) == 4
    assert f"default/{gone}" not in laboratory.trace[-1].frame.pods  # type: ignore[union-attr]  # the run has frames


def test_why_is_this_pod_here(opened: Laboratory) -> None:
    """The explanation leads from the user's command to the creation of the Pod, in both
    languages.
    """
    frame = opened.trace[-1].frame
    assert frame is not None
    do(opened, action="why", shape=f"pod/{next(iter(frame.pods))}")
    printed = prompt(opened).printed
    assert "(script: at 0s apply web.yaml)" in printed.en
    assert "调度器" in printed.zh


def test_an_unknown_setting_is_refused() -> None:
    """The error lists the valid settings."""
    with pytest.raises(ClusterError, match="got the setting 'node'; did you mean 'nodes'"):
        kube.lab(node=3)


@pytest.mark.parametrize(
    "typed", ["$ kubectl get pods", "k get pods", "-n default get pods", "help"]
)
def test_commands_are_read_as_people_paste_them(opened: Laboratory, typed: str) -> None:
    """Commands are accepted with a prompt, with the common alias `k`, or with flags first; `--help`
    prints the help.
    """
    answer = opened.type(typed)
    assert not answer.problem
    assert len(answer.lines) > 3


def test_a_database_is_shown_by_its_names_and_disks() -> None:
    """For a StatefulSet, the picture has a row per Pod name; a deleted Pod returns with its
    disk.
    """
    laboratory = kube.lab("database", nodes=2, requests_per_s=0)
    laboratory.type("exec db-0 -- sh -c 'echo hello > /data/page'")
    (pod,) = [
        shape
        for shape in laboratory.film.frames[-1].scene.shapes
        if shape.id.startswith("pod/default/db-0") and shape.menu
    ]
    do(laboratory, action="delete", shape=pod.id)
    assert laboratory.type("exec db-0 -- cat /data/page").lines == ("hello",)
    laboratory.ask(1)
    assert list((laboratory.trace[-1].frame or Frozen()).pods) == ["default/db-0"]
    with pytest.raises(ClusterError, match="one of daemons, database, shop, web"):
        kube.lab("databse")


def test_three_daemons_follow_the_nodes() -> None:
    """One DaemonSet runs only on nodes with a suitable disk, one on all nodes, and the laboratory
    has actions that change nodes.
    """
    laboratory = kube.lab("daemons", nodes=2, requests_per_s=0)
    for typed in (
        "label node node-1 disk=ssd",
        "join node-3",
        "taint node node-2 gpu=yes:NoExecute",
    ):
        assert not laboratory.type(typed).problem
    daemons = (laboratory.trace[-1].frame or Frozen()).daemons
    assert {name: found.ready for name, found in daemons.items()} == {
        "default/storage": 1,
        "default/log": 2,
        "default/metrics": 3,
    }


def test_an_empty_cluster_says_so() -> None:
    """Otherwise the caption would say that none of 0 Pods is ready."""
    assert kube.lab("").film.frames[-1].scene.title.en == "A cluster of 3 nodes without Pods"


def test_the_suggestions_name_the_deployment_that_is_there() -> None:
    """The first one is shown in the empty field, so it has to work."""
    shop = DEPLOYMENT.replace("web", "shop")
    laboratory = kube.lab(shop)
    assert prompt(laboratory).known[0] == "describe deployment shop"
    assert not laboratory.type(prompt(laboratory).known[0]).exit
