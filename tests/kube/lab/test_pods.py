"""Tests for the laboratory of Pods: an action only changes what follows it, and can be undone and
redone.
"""

from typing import Any

import pytest

from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.kube.lab import PodLaboratory
from k8sedu.kube.lab.pods import program
from k8sedu.sim.scenario import parse
from k8sedu.stage.animation.document import Prompt
from k8sedu.stage.widgets.explore import Event


@pytest.fixture
def laboratory() -> PodLaboratory:
    """Return the laboratory in its initial state."""
    return kube.pod_lab()


def do(laboratory: PodLaboratory, *, at_ms: int | None = None, **what: Any) -> None:
    """Perform a user's action at a given time, or at the end."""
    time_us = laboratory.film.last_us if at_ms is None else at_ms * 1_000
    laboratory.act(Event(time_us, laboratory.film.step_at(time_us), **what))


def prompt(laboratory: PodLaboratory) -> Prompt:
    """Return the command line."""
    return next(control for control in laboratory.film.controls if isinstance(control, Prompt))


def ends(laboratory: PodLaboratory) -> list[str]:
    """Return the reasons why processes ended."""
    return [step.detail.reason for step in laboratory.trace.where("exit")]


def list_lines(laboratory: PodLaboratory) -> list[str]:
    """Return the script as the panel shows it."""
    assert laboratory.film.script is not None
    return [line.text for line in laboratory.film.script.lines]


def test_it_opens_with_a_pod_that_works(laboratory: PodLaboratory) -> None:
    """A program starts at the end of the film, and a reader watches the lab run."""
    assert laboratory.now_us == laboratory.film.frames[-1].time_us
    assert laboratory.trace[-1].expect_frame().pods.web.ready == "2/2"
    assert laboratory.film.script is not None
    assert laboratory.film.script.opens_running


def test_time_passes_without_changing_the_past(laboratory: PodLaboratory) -> None:
    """An extension belongs to the last action, so one undo takes back both."""
    opening = laboratory.trace
    laboratory.type("kill app")
    before = laboratory.trace
    do(laboratory, control="extend", value=90_000_000)
    assert laboratory.trace.duration_us == 90_000_000
    assert laboratory.trace.steps[: len(before) - 1] == before.steps[:-1]
    laboratory.press("undo")
    assert laboratory.trace == opening


def test_the_film_does_not_depend_on_how_the_run_grew(laboratory: PodLaboratory) -> None:
    """After actions, an undo and a new behavior, the lab shows what a new one shows."""
    for line in ("kill app", "break app liveness", "delete web"):
        laboratory.type(line)
    laboratory.press("undo")
    laboratory.press("behavior", value="app: hangs at 70s")
    laboratory.type("at 30s kill logs")
    fresh = PodLaboratory(laboratory.history.done)
    assert [frame.scene for frame in laboratory.film.frames] == [
        frame.scene for frame in fresh.film.frames
    ]


def test_a_paused_lab_plays_until_the_effect(laboratory: PodLaboratory) -> None:
    """It stops once the container is back, and not at the end of the run."""
    do(laboratory, control="command", value="kill app")
    shown = laboratory.on_screen(laboratory.pause_step)
    assert shown.trace[-1].frame.pods.web.containers.app.restarts == 1
    assert shown.now_us < 20_000_000


def test_a_line_with_a_time_outlasts_earlier_actions() -> None:
    """This holds for the opening script, for a typed line, and for the end of an `until`."""
    laboratory = kube.pod_lab(script="at 30s kill logs")
    laboratory.type("at 20s kill app")
    do(laboratory, at_ms=8_000, control="command", value="disconnect until 12s")
    do(laboratory, at_ms=9_000, control="command", value="send web 5")
    assert list_lines(laboratory) == [
        "at 8s disconnect",
        "at 9s send web 5",
        "at 12s reconnect",
        "at 20s kill app",
        "at 30s kill logs",
    ]
    assert not laboratory.film.notice


def test_a_line_can_be_removed(laboratory: PodLaboratory) -> None:
    """The rest of the script runs without it, and a wrong number changes nothing."""
    laboratory.type("kill app")
    laboratory.type("kill logs")
    laboratory.press("remove_line", value=1)
    laboratory.press("remove_line", value=2)
    assert list_lines(laboratory) == ["at 55s kill logs"]
    assert [step.actor for step in laboratory.trace.where("exit")] == ["web/logs"]


def test_a_probe_setting_runs_the_script_again(laboratory: PodLaboratory) -> None:
    """A lower threshold restarts the container sooner. Without the probe, its line goes too."""
    laboratory.type("break app liveness")
    (late,) = laboratory.trace.where("exit")
    laboratory.press("liveness_threshold", value=1)
    assert laboratory.trace.where("exit")[0].time_us == late.time_us - 10_000_000
    laboratory.press("liveness", value=False)
    assert (list_lines(laboratory), ends(laboratory)) == ([], [])
    assert "1 later action" in str(laboratory.film.notice)


def test_a_command_prints_its_output(laboratory: PodLaboratory) -> None:
    """The prompt shows both the output and the errors of that command alone."""
    laboratory.type("exec app touch /var/log/today")
    laboratory.type("exec logs ls /in/today /in/tomorrow")
    first, second = str(laboratory.printed).splitlines()
    assert first == "/in/today"
    assert "No such file" in second


def test_parts_stay_hidden_after_an_action() -> None:
    """`show_parts` brings them back."""
    laboratory = kube.pod_lab(hide="volumes")  # type: ignore[call-arg]  # `opens` adds it
    laboratory.type("kill app")
    assert "emptyDir" not in laboratory.still(laboratory.pause_step)
    assert "emptyDir" in laboratory.show_parts().still(laboratory.pause_step)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("at 2h kill app", "too far ahead"),
        ("kill nobody", "expected one of"),
        ("create web", "already exists"),
    ],
)
def test_a_program_gets_an_error(laboratory: PodLaboratory, line: str, message: str) -> None:
    """The run stays as it was."""
    with pytest.raises(K8sEduError, match=message):
        laboratory.type(line)
    assert list_lines(laboratory) == []


def test_who_steps_back_forks(laboratory: PodLaboratory) -> None:
    """An action in the past replaces what followed it, keeps what came before, and undo restores
    the old run.
    """
    do(laboratory, control="command", value="kill app")
    before = laboratory.trace
    do(laboratory, at_ms=5_000, control="command", value="fill app")
    assert ends(laboratory) == ["OOMKilled"]
    assert [step for step in laboratory.trace if step.time_us < 5_000_000] == [
        step for step in before if step.time_us < 5_000_000
    ]
    do(laboratory, control="undo")
    assert laboratory.trace == before


def test_without_a_limit_the_node_fills_up(laboratory: PodLaboratory) -> None:
    """The run is long enough to show which Pod is evicted."""
    do(laboratory, action="fill", shape="container/web/logs")
    assert [step.actor for step in laboratory.trace.where("event", reason="Evicted")] == ["web"]


def test_what_cannot_be_done_is_told_and_changes_nothing(laboratory: PodLaboratory) -> None:
    """An invalid line stays in the input, so that the user can correct it."""
    before = laboratory.trace
    do(laboratory, control="command", value="kill ap")
    assert prompt(laboratory).failed
    assert prompt(laboratory).value == "kill ap"
    assert "try 'kill app'" in prompt(laboratory).printed.en
    assert laboratory.trace is before


def test_another_manifest_begins_anew(laboratory: PodLaboratory) -> None:
    """Settings and actions for containers that no longer exist are removed."""
    do(laboratory, control="command", value="kill app")
    pod = (
        "{apiVersion: v1, kind: Pod, metadata: {name: db}, spec: {containers: [{name: db, image:"
        " db}]}}"
    )
    do(laboratory, control="manifest", value=pod)
    assert [*laboratory.trace[-1].frame.pods] == ["db"]  # type: ignore[union-attr]  # the run has frames
    assert laboratory.history.done.behavior == ""
    do(laboratory, control="behavior", value="db: exits 1 at 5s")
    assert ends(laboratory)[0] == "Error"


def test_the_copies_give_the_same_run(laboratory: PodLaboratory) -> None:
    """The copied scenario and the copied Python code give the same run."""
    do(laboratory, control="command", value="break app liveness")
    assert (
        kube.kubelet.run_scenario(parse(laboratory.film.source)).digest()
        == laboratory.trace.digest()
    )
    names: dict[str, Any] = {}
    exec(program(laboratory.history.done), names)
    assert names["trace"].digest() == laboratory.trace.digest()


CRASHES = """
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [
  {name: app, image: busybox, command: [sh, -c, "echo starting; sleep 5; echo no database; exit 1"]}]}}
"""


@pytest.mark.parametrize(
    ("at_ms", "command", "printed"),
    [
        (
            9_000,
            "get pods",
            "NAME   READY   STATUS    RESTARTS     AGE\nweb    1/1     Running   1 (4s ago)   9s",
        ),
        (
            12_000,
            "$ kubectl get pods",
            "NAME   READY   STATUS   RESTARTS     AGE\nweb    0/1     Error    1 (7s ago)   12s",
        ),
        (9_000, "k logs web", "starting"),
        (9_000, "kubectl logs web --previous", "starting\nno database"),
        (
            9_000,
            "get node",
            "NAME     STATUS   ROLES    AGE   VERSION\nnode-1   Ready    <none>   9s    v1.35.6",
        ),
    ],
)
def test_kubectl_tells_what_the_cluster_knows_at_that_instant(
    at_ms: int, command: str, printed: str
) -> None:
    """The tables and lines are the same as for a whole cluster, and commands that only read change
    nothing.
    """
    laboratory = kube.pod_lab(CRASHES)
    do(laboratory, control="on")
    before = laboratory.trace
    do(laboratory, at_ms=at_ms, control="command", value=command)
    assert prompt(laboratory).printed == printed
    assert laboratory.trace is before


def test_a_cluster_without_a_cable_tells_what_it_knew() -> None:
    """The API server shows the last known state: the Pod has since restarted, and the node is not
    ready.
    """
    laboratory = kube.pod_lab()
    for line in ("disconnect", "kill app"):
        laboratory.type(line)
    do(laboratory, control="command", value="get pods,nodes")
    printed = str(prompt(laboratory).printed).split()
    assert laboratory.trace[-1].frame.pods.web.containers.app.restarts == 1  # type: ignore[union-attr]  # the run has frames
    assert {"pod/web", "2/2", "Running", "0", "node/node-1", "NotReady"} <= set(printed)


def test_a_program_asks_as_the_reader_does(laboratory: PodLaboratory) -> None:
    """Commands that only read work from Python, too, and change nothing."""
    before = laboratory.trace
    laboratory.type("kubectl get pods")
    assert "2/2" in str(laboratory.printed)
    assert laboratory.trace is before


def test_a_question_is_about_the_moment_on_screen() -> None:
    """The lab keeps running, so it has no end that a question could be about."""
    laboratory = kube.pod_lab()
    laboratory.act(Event(0, 0, control="command", value="get pods", is_playing=True))
    assert "0/2" in str(prompt(laboratory).printed)


def test_a_pointless_line_is_answered(laboratory: PodLaboratory) -> None:
    """The prompt says why nothing happens."""
    do(laboratory, control=prompt(laboratory).id, value="reconnect")
    assert laboratory.printed == "“reconnect” has no effect: the node is already connected."
