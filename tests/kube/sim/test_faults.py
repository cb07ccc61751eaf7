"""Tests for faults: each is one value that provides both its line and its caption."""

import pytest

from k8sedu import kube
from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.kube.sim.faults import DEFERRED_FAULTS, FAULTS, fault_of
from k8sedu.kube.views.cluster.failures import fault
from k8sedu.kube.views.script_steps import (
    read_script_step,
)
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError
from k8sedu.sim.kinds import Kind
from k8sedu.stage.scenes.icons import ICONS
from k8sedu.trace import Frozen, Step, Trace

LINES = {
    "stop": "stop kubelet/node-1 until 5s",
    "start": "start kubelet/node-1",
    "cut off": "cut off node-2 until 5s",
    "reconnect": "reconnect node-2",
    "slow disk": "slow disk etcd-2 takes 1.5s until 5s",
    "fast disk": "fast disk etcd-2",
    "fill disk": "fill disk of node-2 until 5s",
    "free disk": "free disk of node-2",
    "join": "join node-4",
    "crash container": "crash container of web",
    "hang": "hang web",
    "restart after write": "restart after write 2 of replicaset-controller",
    "fail request": "fail request 2 of replicaset-controller",
    "lose response": "lose response 2 of replicaset-controller",
    "delay notifications": "delay notifications to replicaset-controller about Pod by 1.5s",
    "delay lists": "delay lists to replicaset-controller by 1.5s",
    "repeat notifications": "repeat notifications to shop-controller every 5s",
    "run two copies": "run two copies of shop-controller",
}
"""A line with all arguments for each kind of fault."""
TIMED = [kind for kind in FAULTS if kind not in DEFERRED_FAULTS]


@pytest.mark.parametrize("kind", TIMED, ids=lambda kind: kind.name)
def test_a_step_gives_its_fault_back(kind: Kind) -> None:
    """The step of a fault contains its kind, target and numbers, and so does the step at the end
    given by `until`.
    """
    planned = Fault.parse(f"at 2s {LINES[kind.name]}", "kube")
    lines = ["at 0s run web --image=web:1", planned]
    steps = kube.simulate(faults=lines, duration_s=10).where("fault")
    expected = [one for one in (planned, FAULTS.end(planned)) if one is not None]
    found = [fault_of(step) for step in steps]
    assert [(one.kind, one.at_us) for one in found] == [(one.kind, one.at_us) for one in expected]
    assert [one.arguments.without("until_us") for one in found] == [
        one.arguments.without("until_us") for one in expected
    ]


PLACES = {
    "restart after write 2 of replicaset-controller": ["create", "create", "fault", "create"],
    "fail request 2 of replicaset-controller": ["create", "fault", "refused", "create"],
    "lose response 2 of replicaset-controller": ["create", "create", "fault", "create"],
    "before write 2 of replicaset-controller: get pods": ["create", "command", "answer", "create"],
}
"""Line → the first steps of the controller, and what happens between them."""


@pytest.mark.parametrize("line", PLACES)
def test_a_fault_happens_at_its_place(line: str) -> None:
    """A fault can name a write or a request of a component. The cluster recovers from each: in the
    end there are as many Pods as desired.
    """
    trace = kube.simulate(DEPLOYMENT, faults=[f"at 0s {line}"], duration_s=5)
    about = [
        step.kind
        for step in trace.steps
        if step.actor in {"replicaset-controller", "kubectl"} and step.time_us
    ]
    assert about[: len(PLACES[line])] == PLACES[line]
    assert len(trace[-1].expect_frame().pods) == 3
    assert trace.parameters.lines[-1] == f"at 0s {line}"


def test_a_late_notification_leaves_the_cache_old() -> None:
    """The ReplicaSet's status counts a Pod only when the controller has been notified of it."""
    line = "at 0s delay notifications to replicaset-controller about Pod by 2s"
    trace = kube.simulate(DEPLOYMENT, faults=[line], duration_s=5)
    wrote = [step for step in trace.where("status") if step.actor == "replicaset-controller"]
    counted = [next(iter(step.expect_frame().sets.values())).there for step in wrote]
    assert (counted[0], wrote[0].time_us < 100_000) == (0, True)
    assert (counted[1], wrote[1].time_us > 2_000_000) == (3, True)


@pytest.mark.parametrize("kind", list(FAULTS), ids=lambda kind: kind.name)
def test_every_fault_has_words_and_an_icon(kind: Kind) -> None:
    """Films, charts and the laboratory show each fault in both languages."""
    line = Fault.parse(f"at 2s {LINES[kind.name]}", "kube")
    step = Step(0, 0, "fault", line.arguments.target, Frozen(text=kind.words(line)), None)
    run = Trace("kube", 0, Frozen(), (step,))
    script_step = read_script_step(run.script, step)
    name = script_step.label
    sentence = fault(run, step)
    assert script_step.icon in ICONS
    assert all(name)
    assert name.en != name.zh
    assert all(text.startswith("**") for text in sentence)
    assert kind.meaning.endswith(".")


@pytest.mark.parametrize(
    ("typed", "written"),
    [
        ("crash node-2", "stop node-2"),
        ("kill kube-scheduler UNTIL 80s", "stop kube-scheduler until 80s"),
        ("Restart node-2", "start node-2"),
        ("partition etcd-1 until 90000", "cut off etcd-1 until 90s"),
        ("Pause node-1", "cut off node-1"),
        ("resume node-1", "reconnect node-1"),
        ("fill disk node-2 until 90s", "fill disk of node-2 until 90s"),
        ("slow disk etcd-1  takes 200ms until 2m", "slow disk etcd-1 takes 0.2s until 120s"),
    ],
)
def test_lines_of_earlier_releases_are_read(typed: str, written: str) -> None:
    """Synonyms and capitals are accepted, and each line is written in one standard form."""
    line = Fault.parse(f"at 60s {typed}", "kube")
    assert line.format("kube") == f"at 60s {written}"
    assert Fault.parse(line.format("kube"), "kube") == line


@pytest.mark.parametrize(
    "typed",
    [
        "crash",
        "crash node-1 node-2",
        "start node-1 until 90s",
        "slow disk etcd-1",
    ],
)
def test_a_line_that_is_not_whole_is_refused(typed: str) -> None:
    """An incomplete line is rejected with the expected form."""
    with pytest.raises(FaultError, match="expected"):
        Fault.parse(f"at 60s {typed}", "kube")


def test_a_fault_cannot_end_before_it_begins() -> None:
    """The error says what to change."""
    with pytest.raises(FaultError, match="choose a later time for 'until'"):
        Fault.parse("at 60s stop node-1 until 50s", "kube")


def test_a_slow_disk_of_an_earlier_release_is_mended_in_its_words() -> None:
    """A run has the same messages as in earlier releases, and therefore the same digest."""
    trace = kube.simulate(faults=["at 2s slow disk etcd-1 takes 200ms until 4s"], duration_s=5)
    assert [step.detail.text for step in trace.where("fault")] == [
        "slow disk etcd-1 takes 200ms",
        "the disk of etcd-1 is fast again",
    ]


WEB = "at 0s create deployment web --image=web:1 --replicas=4"


@pytest.fixture(scope="module")
def full() -> Trace:
    """Return a run with two nodes and two Pods on each; the disk of one node is full from 20 s to
    60 s.
    """
    asked = ["describe node node-2", "get events", "get pods"]
    return kube.simulate(
        commands=[WEB, *(f"at 59s {line}" for line in asked)],
        faults=["at 20s fill disk of node-2 until 60s"],
        nodes=2,
        duration_s=400,
    )


def test_a_full_disk_drives_pods_away(full: Trace) -> None:
    """The kubelet reports DiskPressure at its next check, and evicts one Pod in each; the taint
    remains until five minutes after the last check with a full disk.
    """
    pressed = [step for step in full if step.frame and step.frame.nodes["node-2"].pressure]
    relieved = full[pressed[-1].index + 1]
    assert [pressed[0].time_ms, relieved.time_ms] == [30_000, 350_000]
    frame = pressed[-1].frame or Frozen()
    assert frame.nodes["node-2"].taints == ("node.kubernetes.io/disk-pressure:NoSchedule",)
    evicted = {
        key: step.time_ms
        for step in reversed(full)
        for key, pod in (step.frame or Frozen()).pods.items()
        if pod.phase == "Evicted"
    }
    assert sorted(evicted.values()) == [31_000, 41_000]
    assert {pod.node for pod in frame.pods.values() if pod.ready} == {"node-1"}
    assert not full[-1].frame.nodes["node-2"].taints  # type: ignore[union-attr]  # the run has frames


def test_kubectl_shows_why_a_pod_was_evicted(full: Trace) -> None:
    """The node has the condition and the taint, and the events name the resource."""
    node, events, _ = ("\n".join(step.detail.lines) for step in full.where("answer")[-3:])
    assert "node.kubernetes.io/disk-pressure:NoSchedule" in node
    assert "KubeletHasDiskPressure" in node
    assert "Node node-2 status is now: NodeHasDiskPressure" in node
    assert "The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi" in events


def test_images_go_before_pods() -> None:
    """If deleting unused images frees enough space, no Pod is evicted."""
    large = ["at 0s image old:1 has 30Gi", "at 1s create deployment old --image=old:1"]
    trace = kube.simulate(
        commands=[
            *large,
            "at 100s delete deployment old",
            "at 130s create deployment web --image=web:1",
        ],
        faults=["at 200s fill disk of node-1"],
        nodes=1,
        duration_s=260,
    )
    frames = [step.frame for step in trace if step.frame is not None]
    assert any(frame.nodes["node-1"].pressure for frame in frames)
    assert not any(pod.phase == "Evicted" for frame in frames for pod in frame.pods.values())


def test_only_a_node_has_a_disk_that_fills() -> None:
    """The error lists the nodes."""
    with pytest.raises(kube.sim.ClusterError, match="expected a node: node-1"):
        kube.simulate(faults=["at 2s fill disk of etcd-1"], nodes=1)


@pytest.mark.parametrize("outage", ["cut off", "stop"])
def test_a_node_that_is_back_learns_the_services_that_it_missed(outage):
    """No Pod runs on the node, so no later change of the endpoints could repair its rules."""
    lines = [
        "at 0s cordon node-2",
        f"at 1s {outage} node-2 until 15s",
        "at 2s create deployment web --image=web:1",
        "at 2s expose deployment web --port=80",
    ]
    syncs = kube.simulate(commands=lines, duration_s=25).where("synced")
    assert [step.time_ms // 1_000 for step in syncs if step.actor == "kube-proxy/node-2"] == [15]


def test_a_restarted_kube_proxy_catches_up():
    """The node loses requests while its rules are stale, and none after kube-proxy is back."""
    lines = [
        "at 0s create deployment web --image=web:1",
        "at 0s expose deployment web --port=80",
        "at 5s stop kube-proxy/node-1 until 15s",
        "at 6s rollout restart deployment/web",
    ]
    trace = kube.simulate(commands=lines, duration_s=25)
    back = trace.where("synced")[-1]
    assert (back.actor, back.time_ms // 1_000) == ("kube-proxy/node-1", 15)
    assert trace[-1].frame.services["default/web"].lost == back.frame.services["default/web"].lost
    assert back.frame.services["default/web"].lost > 0
