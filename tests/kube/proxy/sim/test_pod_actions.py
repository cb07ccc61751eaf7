"""The record of a Service's script is true, and the views follow it."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support.pod_scripts import SERVICE_SCRIPTS, generate_scripts, simulate_service
from support.script_laws import check_record, check_record_lasts
from support.user_scripts import examples

from k8sedu import service
from k8sedu.kube.proxy.faults import FAULTS, LINES, POD
from k8sedu.kube.proxy.views.runs.film import film
from k8sedu.kube.proxy.views.runs.lines import list_lines
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.language import Words
from k8sedu.sim.kinds import Kind
from k8sedu.stage import Say
from k8sedu.stage.plots.alternative_text import read_description

pytestmark = pytest.mark.filterwarnings("ignore::k8sedu.sim.settings.SettingWarning")


def list_pod_events(run):
    """Return what has happened to the Pods."""
    return sorted((step.time_us, step.kind, step.actor) for step in run if "ip" in step.detail)


@examples(8)
@given(SERVICE_SCRIPTS)
def test_generated_scripts(script):
    """Each line has one record and one moment, and the futile lines can be left out."""
    run = simulate_service(script, requests_per_s=0)
    check_record(run)
    check_record_lasts(run)
    useful = [
        f"at {line.time_us // 1000} {line.text}" for line in list_lines(run) if not line.is_futile
    ]
    assert list_pod_events(simulate_service(useful, requests_per_s=0)) == list_pod_events(run)
    for step in run:
        if step.kind in ("kill", "start", "ready", "delete", "gone"):
            line = run.script.find_line(step.index)
            assert not line.rewind_to(line.time_us).is_futile
    steps = [step for step, _ in moments(run)]
    assert [step.time_us for step in steps] == sorted(step.time_us for step in steps)
    details = [step.detail for step in steps if "script_line" in step.detail]
    assert len(details) == len(run.script)
    for detail in details:
        is_called_futile = "no effect" in str(detail.get("caption"))
        assert is_called_futile == (detail.script_line.outcome == "no effect")


def test_delayed_steps_belong_to_their_lines():
    """A rollout waits for each new Pod, while a simultaneous line keeps its own step."""
    run = simulate_service(["at 100 rollout", "at 100 unready web-2"], pods=2)
    rollout, unready = run.script
    assert [(run[index].kind, run[index].actor) for index in unready.steps] == [
        ("unready", "web-2")
    ]
    kinds = sorted(run[index].kind for index in rollout.steps)
    assert kinds == sorted(2 * ["start", "ready", "delete", "gone"])
    assert [outcome.values.get("pod") for _, outcome in rollout.outcomes] == [
        "web-3",
        "web-4",
        None,
    ]
    assert (rollout.outcome, rollout.outcome_us) == ("done", 700_000)


@pytest.mark.parametrize(
    ("first", "second", "reason"),
    [
        ("kill web-1", "ready web-2", "probe_passes"),
        ("unready web-1", "unready web-1", "probe_fails"),
        ("delete web-1", "delete web-1", "terminating"),
        ("delete web-1", "scale 2", "same_size"),
        ("scale 0", "rollout", "no_pods"),
        ("start web-1", "kill web-1", "starting"),
        ("start web-4", "unready web-4", "starting"),
        ("kill web-1", "unready web-1", "gone"),
        ("kill web-1", "kill web-1", "gone"),
        ("kill web-1", "delete web-1", "gone"),
    ],
)
def test_a_futile_line_has_a_reason_and_no_mark(first, second, reason):
    """The second line changes nothing, so the animation does not mark it."""
    run = simulate_service([f"at 100 {first}", f"at 150 {second}"], requests_per_s=0)
    assert [line.reason for line in run.script] == ["", reason]
    assert 150_000 not in [mark.time_us for mark in film(run).marks]


def test_a_pod_that_stops_fails_no_probe():
    """The end of a deleted Pod is not shown as the effect of a futile `unready`."""
    run = simulate_service(["at 100 delete web-1", "at 150 unready web-1"], requests_per_s=0)
    assert run.script[1].reason == "terminating"
    assert "probe" not in str((film(run).marks, list(run.to_dataframe("routing").says)))


def test_a_new_line_needs_only_its_declaration(monkeypatch):
    """It is parsed, recorded and drawn, with and without an effect."""
    kind = Kind(
        "evict", (POD,), Words("{n} is evicted", "{n} 被驱逐"), icon="key", acts_on=("Pod",)
    )
    for kinds in (FAULTS, LINES):
        monkeypatch.setitem(kinds.kinds, "evict", kind.does(lambda user, pod: user.terminate(pod)))
    run = service.simulate("at 100 evict web-2; at 200 evict web-2", duration="400ms")
    check_record(run)
    document = film(run)
    assert [mark.time_us for mark in document.marks if mark.icon == "key"] == [100_000]
    for frames in (document.frames, document.lecture.frames):
        assert "web-2 is evicted" in str([frame.scene for frame in frames if frame.kind == "line"])
    assert "“evict web-2” has no effect" in read_description(run.plot())
    assert "web-2 leaves" in str(
        run.walkthrough([Say("{actor} leaves.", at="evict web-2")]).captions()
    )


def test_a_rollout_does_not_wait_for_a_pod_that_is_gone():
    """It has still begun."""
    run = simulate_service("at 100 rollout; at 100 scale 0", requests_per_s=0)
    assert (run.script[0].outcome, run.script[0].reason) == ("refused", "new_pod_gone")
    assert "A rollout begins" in str(film(run).marks)


def count_last_pods(lines):
    """Return how many Pods live after a rollout of three Pods, and these lines during it."""
    run = service.simulate(
        ["at 100 rollout", *lines], duration="4s", grace_ms=200, start_ms=300, requests_per_s=0
    )
    return sum(pod.state != "dead" for pod in run[-1].frame.pods.values())


POD_LINES = [f"{verb} web-{n}" for verb in ("kill", "delete", "start") for n in (1, 2, 3, 4)]


@examples(20)
@given(
    generate_scripts([*POD_LINES, "rollout", "scale 0", "scale 2"], [110, 200, 405, 500]),
    st.sampled_from([0, 5, 300]),
    st.integers(0, 5),
)
@example(["at 500 kill web-2"], 0, 1)
@example(["at 200 kill web-1", "at 200 kill web-2", "at 200 kill web-3"], 0, 1)
def test_scale_ends_with_its_number(lines, pause_ms, count):
    """This holds whatever has happened to the old and the new Pods of a rollout."""
    scale_ms = int(lines[-1].split()[1]) + pause_ms
    assert count_last_pods([*lines, f"at {scale_ms} scale {count}"]) == count


def test_a_rollout_does_not_replace_a_crashed_pod_after_scale():
    """The run ends with the number of Pods that `scale` names."""
    lines = ["at 200 kill web-1", "at 300 scale 1"]
    assert count_last_pods(lines) == 1
