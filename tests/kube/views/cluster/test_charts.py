"""Tests for the charts and the table of a cluster's run."""

from itertools import pairwise

import pytest
from support.workload_stories import build_workload, simulate_story

from k8sedu import kube, raft
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.views.cluster.charts import pod_timeline, rollout_timeline
from k8sedu.kube.views.pod_spans import RunError, counts, spans
from k8sedu.stage.scenes.theme import Theme
from k8sedu.trace import Trace


def test_the_states_of_a_pod_follow_each_other(rollout: Trace) -> None:
    """The states have no gaps from the Pod's creation to its deletion, and consecutive ones
    differ.
    """
    found = spans(rollout)
    created = {
        step.detail.object: step.time_us
        for step in rollout.where("create")
        if step.detail.object.startswith("Pod/")
    }
    lanes = {
        key: [span for span in found if span.key == key]
        for key in dict.fromkeys(span.key for span in found)
    }
    assert {f"Pod/{key}": lane[0].start_us for key, lane in lanes.items()} == created
    for lane in lanes.values():
        for before, after in pairwise(lane):
            assert before.end_us == after.start_us
            assert (before.state, before.node) != (after.state, after.node)


def test_a_rollout_keeps_to_its_limits(rollout: Trace) -> None:
    """Without faults, the number of Pods never exceeds replicas + surge, and that of ready ones is
    at least replicas - unavailable.
    """
    first_fault_us = rollout.where("fault")[0].time_us
    rolling = [
        count for count in counts(rollout, "web") if 20_000_000 <= count.time_us < first_fault_us
    ]
    assert {(count.least, count.most) for count in rolling} == {(3, 5)}
    assert {(count.ready + count.others).total() for count in rolling} <= {4, 5}
    assert min(count.ready.total() for count in rolling) == 3


def test_a_pod_that_ends_does_not_count(rollout: Trace) -> None:
    """A terminating Pod does not count, on a healthy or a failed node, because its deletion was
    already requested.
    """
    kept: dict[int, int] = {}
    for step in rollout:
        live = (
            sum(pod.phase != "Terminating" for pod in step.frame.pods.values())
            if step.frame is not None
            else 0
        )
        kept[step.time_us] = max(live, kept.get(step.time_us, 0))
    assert all(
        (count.ready + count.others).total() <= kept[count.time_us]
        for count in counts(rollout, "web")
    )


def test_charts_say_what_is_there(rollout: Trace) -> None:
    """The chart has a lane for each Pod, a legend with the images, and text for the losses, in both
    languages and themes.
    """
    lanes = pod_timeline(rollout, language="en")
    assert len(lanes.get_yticks()) == len({span.key for span in spans(rollout)})
    looks: tuple[tuple[str, Theme, str], ...] = (
        ("en", "light", "at least"),
        ("zh", "dark", "最少"),
    )
    for language, theme, words in looks:
        ax = rollout_timeline(rollout, language=language, theme=theme)
        told = {text.get_text() for text in ax.texts}
        assert {"web:1", "web:2", words} <= told
        lost = rollout[-1].frame.services["default/web"].lost  # type: ignore[union-attr]  # the run has frames
        assert any(str(lost) in text for text in told)


def test_every_colour_has_a_name_and_no_label_is_cut(rollout: Trace) -> None:
    """A Pod without an owner has a line in the legend. The last fault is near the right edge."""
    manifest = f"{WEB}---\napiVersion: v1\nkind: Pod\nmetadata: {{name: mine}}\n"
    manifest += 'spec: {containers: [{name: mine, image: "web:1"}]}\n'
    lanes = pod_timeline(kube.simulate(manifest, duration_s=5), language="en")
    assert {"web:1", "no owner"} <= {text.get_text() for text in lanes.texts}
    stopped = "at 12s stop kube-controller-manager until 30s"
    change = "at 10s set image deployment/web web=web:2"
    run = kube.simulate(WEB, commands=[change], faults=[stopped], duration_s=40)
    ax = rollout_timeline(run, language="en")
    back = next(text for text in ax.texts if text.get_text() == "kube-controller-manager is back")
    figure = ax.get_figure(root=True)
    assert figure is not None
    figure.canvas.draw()
    assert back.get_window_extent().x1 <= ax.get_window_extent().x1


def test_an_evicted_pod_has_no_bar() -> None:
    """A word says where its lane ends."""
    hungry = ["at 0s image web:1 uses 2700Mi"]
    run = kube.simulate(WEB, nodes=1, faults=hungry, duration_s=30)
    lanes = pod_timeline(run, language="en")
    evicted = {pod for pod, state in run[-1].frame.pods.items() if state.phase == "Evicted"}  # type: ignore[union-attr]  # the run has frames
    assert evicted
    assert [text.get_text() for text in lanes.texts].count(" evicted") == len(evicted)


def test_the_table_has_a_row_for_each_step(rollout: Trace) -> None:
    """Each row has the actor, the action and the cause, which is an earlier row."""
    rows = kube.views.table(rollout)
    assert len(rows) == len(rollout)
    known = rows["because"].dropna()
    assert (known < known.index).all()
    bound = rows[(rows["kind"] == "bind") & (rows["actor"] == "kube-scheduler")]
    assert (rows.loc[bound["because"], "kind"] == "create").all()


def test_what_cannot_be_drawn_is_refused_with_the_reason(rollout: Trace) -> None:
    """A run of a different system, one without frames, a missing Deployment, and a time before it
    exists are rejected with the reason.
    """
    with pytest.raises(RunError, match="got a run of 'raft'"):
        pod_timeline(raft.simulate(size=3, duration_ms=10))
    with pytest.raises(RunError, match="with frames"):
        rollout_timeline(kube.simulate(duration_s=1, frames=False))
    with pytest.raises(RunError, match="'shop', expected default/web"):
        rollout_timeline(rollout, deployment="shop")
    with pytest.raises(RunError, match="without a Deployment"):
        rollout_timeline(kube.simulate(duration_s=1))


def test_a_disk_without_an_attachment_has_a_bar() -> None:
    """It stays while its Pod is replaced."""
    workload = build_workload("StatefulSet", "db", replicas=1)
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    workload["spec"]["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": claim}]
    run = simulate_story(workload, script=["at 10s delete pod db-0"], duration="20s")
    disks = [bar for bar in run.plot("ordinals").patches if round(bar.get_height(), 2) == 0.16]
    assert sum(bar.get_width() for bar in disks) > 0.8 * max(
        bar.get_x() + bar.get_width() for bar in disks
    )


def test_a_rollout_without_clients_claims_no_success() -> None:
    """An outage loses no request if nobody sends one."""
    run = simulate_story(build_workload("Deployment", "web"), script=[], duration="5s")
    assert "no requests sent" in [text.get_text() for text in run.plot("rollout").texts]
