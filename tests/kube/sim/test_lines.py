"""The record of a cluster's script is true, and the pictures follow it."""

from dataclasses import replace

import pytest
from hypothesis import example, given, settings
from support.cluster_scripts import cluster_scripts, run_cluster
from support.script_laws import check_record, check_record_lasts

from k8sedu import Say, kube
from k8sedu.kube.sim.faults import TARGET, fault_of
from k8sedu.kube.sim.lines import LINES
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving import upkeep
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.kube.views.cluster.film import film
from k8sedu.kube.views.incidents import incidents_of
from k8sedu.kube.views.script_steps import read_script_step
from k8sedu.language import Words
from k8sedu.sim.kinds import Kind
from k8sedu.sim.line_search import find_lines
from k8sedu.sim.outcomes import no_effect
from k8sedu.trace.script import Script

WEB = "Deployment/default/web"
SCALE = "request PATCH /apis/apps/v1/namespaces/default/deployments/web as merge"
OUTCOMES = {
    "scale deploy web --replicas=2": ("no effect", "unchanged", (WEB,)),
    "scale deploy web --replicas=9 --dry-run=server": ("no effect", "unchanged", (WEB,)),
    "label deployments -l app=web a=b": ("done", "", (WEB,)),
    "get deployment web": ("done", "", (WEB,)),
    "create deployment web --image=web:1": ("refused", "error", (WEB,)),
    "delete pod db": ("refused", "error", ("Pod/default/db",)),
    "uncordon node-1": ("no effect", "unchanged", ("node-1",)),
    "label node node-1 node-9 a=b": ("refused", "partly", ("node-1", "node-9")),
    "auth can-i delete pods --as=ann": ("done", "", ()),
    SCALE + ' {"spec":{"replicas":2}}': ("no effect", "unchanged", (WEB,)),
    SCALE + ' {"spec":{"replicas":-1}}': ("refused", "error", (WEB,)),
    SCALE + ' {"spec":{"replicas":3}}': ("done", "", (WEB,)),
    "request POST /api": ("refused", "error", ()),
    "request POST /apis/no/v1/things": ("refused", "error", ()),
    "requests to web: 5/s": ("done", "", ("Service/default/web",)),
    "start node-1": ("no effect", "already_running", ("node-1",)),
    "start kubelet/node-1": ("done", "", ("kubelet/node-1",)),
    "lose response 9 of job-controller": ("waiting", "before_write", ("job-controller",)),
    "before write 1 of replicaset-controller: cordon node-2": ("done", "", ("node-2",)),
}


def test_each_line_has_its_outcome_and_its_targets():
    """The outcome follows from what was stored, whatever kubectl prints."""
    run = run_cluster([f"at 3s {text}" for text in OUTCOMES], "4s")
    check_record(run)
    recorded = [(line.outcome, line.reason, line.targets) for line in run.script]
    assert dict(zip(OUTCOMES, recorded[-len(OUTCOMES) :], strict=True)) == OUTCOMES


def test_a_blocked_drain_waits_and_keeps_its_later_steps():
    """The eviction that succeeds after the budget is gone belongs to the drain."""
    budget = "at 1s create pdb web --selector=app=web --min-available=2"
    run = run_cluster([budget, "at 4s drain node-1", "at 6s delete pdb web"], "15s")
    drain = run.script[3]
    assert [outcome[:2] for _, outcome in drain.outcomes] == [
        ("waiting", "blocked"),
        ("waiting", "not_finished"),
        ("done", ""),
    ]
    (eviction,) = run.where("evict")
    assert eviction.index in drain.steps
    assert drain.targets == ("node-1", eviction.detail.object)
    check_record_lasts(run)
    assert run.fork("at 14s get pods").script[3] == drain


def test_a_deferred_fault_waits_for_its_place():
    """It is done at the time of its step, not at the time of its line."""
    script = [
        "at 3s fail request 1 of replicaset-controller",
        "at 5s scale deploy web --replicas=3",
    ]
    run = run_cluster(script, "6s")
    (step,) = run.where("fault")
    line = run.script[2]
    assert (line.steps, line.outcome, line.outcome_us) == ((step.index,), "done", step.time_us)
    assert line.rewind_to(4_000_000).outcome == "waiting"


def test_a_request_in_an_outage_is_refused():
    """The run goes on, as it does after a command."""
    run = kube.simulate("stop kube-apiserver; request DELETE /api/v1/nodes/node-1", duration="1s")
    assert (run.script[1].outcome, run.script[1].targets) == ("refused", ("node-1",))


def summarize_state(frame):
    """Return a frame without the generated names, which depend on earlier requests."""
    nodes = [node.without("slots", "runs") for node in frame.nodes.values()]
    pods = sorted((pod.images, pod.phase, pod.ready, pod.restarts) for pod in frame.pods.values())
    works = [component.works for component in frame.components.values()]
    return nodes, pods, works, frame.etcd.members, frame.deployments, list(frame.services)


@settings(max_examples=10, deadline=None)
@example(["at 3s stop node-1", "at 5s stop node-1 until 9s", "at 7s stop node-1 until 10s"])
@given(cluster_scripts())
def test_generated_scripts_have_true_records_and_marks(script):
    """A line without effect can be left out, and no mark shows it as a fault or a repair."""
    run = run_cluster(script)
    check_record(run)
    pairs = zip(script, run.script[2:], strict=True)
    shorter = run_cluster([text for text, line in pairs if line.outcome != "no effect"])
    assert summarize_state(shorter[-1].frame) == summarize_state(run[-1].frame)
    marks = [mark.label for mark in film(run, is_live=True).marks]
    incidents = [incident.text for incident in incidents_of(run)]
    for step in run.where("fault"):
        fault = read_script_step(run.script, step)
        assert fault.kind.name == fault_of(step).kind
        assert fault.label in marks
        assert fault.label in incidents
        is_futile = run.script.is_futile(step.index)
        assert ("no effect" in fault.label.en) == is_futile
        assert ("no effect" in sentence(run, step).en) == is_futile
        if step.actor in step.frame.nodes and "disk" not in fault.kind.name:
            # A kubelet drops its findings about a deleted Pod without a step of its own.
            before, after = (
                [node.without("findings") for node in frame.nodes.values()]
                for frame in (run[step.index - 1].frame, step.frame)
            )
            assert (before == after) == is_futile


def test_no_picture_repairs_a_dead_node():
    """Neither a pointless line, nor one that matters only once the machine is on again."""
    script = ["at 3s stop kubelet/node-1", "at 3s crash node-1", "at 4s resume node-1"]
    run = run_cluster([*script, "at 5s start kubelet/node-1"], "6s")
    for document in (film(run), film(run).lecture, run.play("routing").film):
        text = str([document.marks, *(frame.scene.caption for frame in document.frames)])
        assert "“reconnect node-1” has no effect" in text
        assert not any(claim in text for claim in ("is back", "reconnected", "reachable again"))


def test_a_chain_of_causes_skips_a_fault_without_effect():
    """The card of a Pod and the graph of causes lead to the crash."""
    run = kube.simulate("at 1s crash node-1; at 2s resume node-1", duration="70s")
    crash, _ = run.where("fault")
    verdict = run.where("status", object="Node/node-1")[0]
    assert kube.why(run, verdict) == (crash, verdict)
    assert run.to_networkx("causes").has_edge(crash.index, verdict.index)


def test_a_step_without_a_line_says_what_it_is():
    """The faults of a supervisor belong to no line."""
    run = replace(run_cluster(["at 1s crash node-1"], "2s"), script=Script(()))
    assert [incident.text.en for incident in incidents_of(run)] == ["node-1 stops"]


def test_a_new_line_needs_only_its_declaration(monkeypatch):
    """It parses, runs, is recorded, and has a true caption and mark."""

    @Kind(
        "unplug", (TARGET,), Words("{n} is unplugged", "{n} 被拔掉"), "key", acts_on=("node",)
    ).does
    def unplug(cluster, *, target):
        had_power = cluster.kubelets.on[target].has_power
        cluster.kubelets.on[target].lose_power()
        cluster.recording.fault(target, "unplug")
        return None if had_power else no_effect("already_down")

    monkeypatch.setitem(LINES.kinds, "unplug", unplug)
    run = kube.simulate("at 1s unplug node-1 node-2; at 2s unplug node-1", duration="3s")
    check_record(run)
    labels = ["node-1 is unplugged", "node-2 is unplugged", "“unplug node-1” has no effect"]
    assert [mark.label.en for mark in film(run).marks] == labels
    assert [incident.text.en for incident in incidents_of(run)] == labels
    assert sentence(run, run.where("fault")[0]).en == "**node-1 is unplugged.**"
    walkthrough = run.walkthrough(Say("{actor} is dark.", at="unplug node-2"))
    assert "node-2 is dark." in str([frame.scene.caption for frame in walkthrough.film.frames])


def test_a_long_session_keeps_its_record(monkeypatch):
    """Old records move to the disk, and the indexes follow the renumbered steps."""
    monkeypatch.setattr(upkeep, "KEPT_LINES", 3)
    monkeypatch.setattr(upkeep, "KEPT_STEPS", 12)
    live = LiveCluster(Settings(nodes=1), seed=0)
    keeper = upkeep.Upkeep(live, None)
    with pytest.raises(kube.sim.ClusterError):
        live.go_on(["at 0s stop node-9"], until_us=1)
    live.go_on(["at 0s stop node-1 until 1s"], until_us=1)
    for number in range(20):
        live.type(f"create configmap c{number}")
        keeper.run()
    live.go_on(until_us=2_000_000)
    session = keeper.collect_session(is_ended=True)
    check_record(session)
    assert [line.outcome for line in session.script] == ["refused"] + 21 * ["done"]
    assert sum(bool(record.text) for record in live.cluster.script.records) < 9
    recent = keeper.collect_recent()
    stop, *commands = recent.script
    assert recent[stop.end_steps[0]].detail.text == "start node-1"
    assert [recent[line.steps[0]].detail.text for line in commands] == [
        line.text for line in session.script[-len(commands) :]
    ]


def test_the_chart_shows_a_refused_command() -> None:
    """A command that only reads gets no mark."""
    run = kube.simulate("run web --image=nginx; at 1s delete pod zz; at 2s get pods", duration="3s")
    marks = {line.get_gid() for line in run.plot().lines}
    assert marks & {"command/1000000", "command/2000000"} == {"command/1000000"}


def test_the_body_of_a_request_is_not_quoted() -> None:
    """It may be a Secret."""
    request = "request POST /api/v1/namespaces/default/secrets"
    body = '{"metadata":{"name":"db"},"stringData":{"key":"sesame"}}'
    run = kube.simulate([f"at 1s {request} {body}"], duration="2s")
    assert (run.script[0].text, run.script[0].outcome) == (request, "done")
    assert "sesame" not in repr(run.explain("secret/db"))
    assert find_lines(run, request) == find_lines(run, f"{request} {body}") == [0]
    assert not find_lines(run, f"{request} {{}}")
