"""The record of a node's script is true, and the views follow it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.pod_scripts import NODE_SCRIPTS, simulate_node
from support.script_laws import check_record, check_record_lasts
from support.user_scripts import examples

from k8sedu.kube.kubelet.faults import CONTAINER, FAULTS
from k8sedu.kube.kubelet.views import sentence
from k8sedu.kube.kubelet.views.film import film
from k8sedu.kube.lab.pod_questions import ask
from k8sedu.language import Words
from k8sedu.sim.kinds import Kind
from k8sedu.sim.outcomes import name_outcome
from k8sedu.stage import Say
from k8sedu.stage.plots.alternative_text import read_description


def list_exits(run):
    """Return how the containers have ended."""
    return sorted((step.actor, step.detail.reason) for step in run.where("exit"))


@examples(8)
@given(NODE_SCRIPTS, st.booleans())
def test_generated_scripts(script, all_probes):
    """Each line has one record and a true caption, and the futile lines can be left out."""
    run = simulate_node(script, all_probes=all_probes)
    check_record(run)
    check_record_lasts(run)
    for line in run.script:
        assert run[line.steps[0]].kind == line.kind
        assert (name_outcome(line).en in sentence(run, line.steps[0]).en) == line.is_futile
    useful = [f"at {line.time_us // 1000} {line.text}" for line in run.script if not line.is_futile]
    assert list_exits(simulate_node(useful)) == list_exits(run)


@pytest.mark.parametrize(
    ("first", "second", "reason"),
    [
        ("kill job", "mend app", "not_broken"),
        ("kill job", "break app startup", "has_started"),
        ("break app liveness", "break app liveness", "probe_fails"),
        ("fill app", "fill app", "leaking"),
        ("delete web", "delete web", "terminating"),
        ("send web 5", "send web 5", "same_rate"),
        ("kill job", "reconnect", "already_connected"),
        ("disconnect", "disconnect", "already_disconnected"),
        ("create job", "create job", "exists"),
        ("kill job", "kill job", "not_running"),
        ("kill job", "fill job", "not_running"),
        ("kill job", "exec job ls", "not_running"),
    ],
)
def test_a_futile_line_has_a_reason(first, second, reason):
    """The second line changes nothing."""
    run = simulate_node([f"at 5s {first}", f"at 6s {second}"])
    assert [line.reason for line in run.script] == ["", reason]
    assert not ask(run, "get pods", run.duration_us).exit


def test_a_deletion_waits_for_the_network():
    """The line is done once the kubelet hears of it, and the Pod's end belongs to it."""
    run = simulate_node(["at 5s disconnect until 20s", "at 6s delete web"])
    line = run.script[1]
    assert line.rewind_to(19_000_000).outcome == "waiting"
    assert (line.outcome, line.outcome_us) == ("done", 20_000_000)
    assert [run[index].kind for index in line.steps] == ["delete", "gone"]


def test_mending_a_leak_prevents_the_oom_kill():
    """The container then ends as it would have without the leak."""
    behavior = "app: exits 1 at 30s"
    assert list_exits(simulate_node(["at 5s fill app"], behavior)) == [("web/app", "OOMKilled")]
    mended = simulate_node(["at 5s fill app", "at 8s mend app"], behavior)
    assert list_exits(mended) == [("web/app", "Error")]


def test_a_leak_ends_with_its_process():
    """A container that is restarted at once does not inherit the OOM kill."""
    run = simulate_node(["at 5s fill app", "at 5s kill web/pause"])
    assert list_exits(run) == [("web/app", "Completed")]


def test_a_new_line_needs_only_its_declaration(monkeypatch):
    """It is parsed, recorded and drawn, with and without an effect."""
    kind = Kind("jam", (CONTAINER,), Words("{n} jams", "{n} 卡住"), icon="key").on("container")
    kind = kind.does(lambda run, container: run.fail(container, "readiness"))
    monkeypatch.setitem(FAULTS.kinds, "jam", kind)
    run = simulate_node(["at 5s jam app", "at 6s jam app"])
    check_record(run)
    assert run.script[0].targets == ("web/app",)
    assert [mark.time_us for mark in film(run).marks if mark.icon == "key"] == [5_000_000]
    ax = run.plot()
    assert "jam at 5 s" in read_description(ax)
    assert "“jam app” has no effect" in read_description(ax)
    walkthrough = run.walkthrough([Say("It jams.", at="jam app")])
    assert walkthrough.film.frames[-1].kind == "jam"


def test_a_pod_that_is_gone():
    """Lines about it have no effect, and the chart does not say that anything keeps running."""
    run = simulate_node("at 5s delete web; at 11s fill web/app; kill app; mend web; delete web")
    check_record(run)
    assert [line.reason for line in run.script[1:]] == 4 * ["not_on_node"]
    assert "web" not in str(ask(run, "get pods", run.duration_us).lines)
    assert "The Pod web is gone" in run.plot().get_title("left")


def test_a_pod_is_deleted_before_the_kubelet_hears_of_it():
    """It is removed once the node is back."""
    run = simulate_node("at 5s disconnect until 9s; at 6s create job; at 7s delete job")
    assert [step.actor for step in run.where("gone")] == ["job"]


def test_a_new_pod_with_an_old_name_gets_a_new_address():
    """The two Pods have only their name in common."""
    script = ["at 5s delete web", "at 12s create web"]
    assert simulate_node(script)[-1].frame.pods.web.ip == "10.244.1.4"


def test_a_pod_can_be_created_as_soon_as_its_predecessor_is_gone():
    """The old worker is still waiting for the kubelet's next list then."""
    (gone,) = simulate_node(["at 5s delete web"]).where("gone")
    run = simulate_node(["at 5s delete web", f"at {gone.time_ms + 1:.0f}ms create web"])
    assert run[-1].frame.pods.web.status == "Running"
