"""The lines `create` and `jobs`."""

import pytest

from k8sedu import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim.pod_fields import FIELDS
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.sim.grammar import FaultError
from k8sedu.trace import Trace

CLUSTER = [node("n1"), node("n2"), pod("db", cpu="3", node="n1")]


def simulate(script, duration="8s"):
    """Run a script on two nodes."""
    return scheduler.simulate(script, objects=CLUSTER, duration=duration)


@pytest.mark.parametrize("field", FIELDS)
def test_a_field_survives_its_manifest(field):
    """The manifest of a line gives the same line again, even with the API server's defaults."""
    line = PodLine.parse(f"web app=web {field}={FIELDS[field].example}")
    assert PodLine.of(with_defaults(line.build_pod())) == line


def test_a_line_holds_any_pod():
    """What no field can say becomes JSON."""
    containers = [{"name": "main", "image": "web:1"}, {"name": "log", "image": "log:1"}]
    original = pod("web", tolerations=["a=b:NoSchedule"], namespace="shop", containers=containers)
    copy = with_defaults(PodLine.parse(PodLine.of(original).format()).build_pod())
    assert (copy.key, copy.spec) == (original.key, original.spec)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("create", "lowercase name"),
        ("create web cpu=much", "cpu=500m"),
        ("create web cpus=1", "unknown field"),
        ("create web replicas=999", "1 to 50"),
        ("create web {", "as JSON"),
        ('create web {"spec":7}', "as JSON"),
        ('create web {"spec":{"color":1}}', "color"),
        ("create deployment web", "kube.simulate"),
        ("jobs 99 per minute", "0 to 60"),
    ],
)
def test_a_wrong_line_is_explained(line, message):
    """The error says what was expected."""
    with pytest.raises(FaultError, match=message):
        simulate(line)


@pytest.mark.parametrize(
    "script",
    [
        "create db",
        "crash apiserver until 1s; at 0s create web",
        'create web {"spec":{"priorityClassName":"x"}}',
    ],
)
def test_a_refused_pod_leaves_nothing_behind(script):
    """Its name is still free."""
    run = simulate(f"{script}; at 3s create web")
    assert [line.outcome for line in run.script if line.kind == "create"] == ["refused", "done"]
    assert [*run.parameters.jobs] == ["db", "web"]


def test_created_pods_are_like_any_others(tmp_path):
    """They preempt and are replaced, and the run can be drawn, saved and forked."""
    run = simulate("at 1s create web replicas=2 cpu=2 apart=node priority=5; at 4s delete web-0")
    pods = {key: entry.node for key, entry in run[-1].frame.more.pods.items()}
    assert pods == {"default/web-1": "n1", "default/web-0-2": "n2"}
    assert "web is created" in [frame.scene.title.en for frame in run.play().film.frames]
    run.save(tmp_path / "run.jsonl")
    assert (
        Trace.load(tmp_path / "run.jsonl").fork("cordon n1").digest()
        == run.fork("cordon n1").digest()
    )


def test_jobs_arrive_until_the_rate_is_zero():
    """Each of them finishes."""
    run = simulate("at 0s jobs 30 per minute; at 5s jobs 0", duration="50s")
    assert [step.time_ms for step in run.where("submit")] == [0, 2_000, 4_000]
    assert len(run.where("finish")) == 2


def test_a_gated_pod_has_a_pending_reason():
    """It is the status that kubectl shows."""
    run = simulate('create web {"spec":{"schedulingGates":[{"name":"hold"}]}}')
    assert run.to_dataframe("placements").pending_reason.iloc[-1] == "SchedulingGated"
