"""Tests for one node in simulated time: the run contains the kubelet's actions, and its frames show
the state of the runtime.
"""

from random import Random

import pytest

from k8sedu.errors import K8sEduError
from k8sedu.kube import kubelet
from k8sedu.kube.api.manifest import load
from k8sedu.kube.kubelet import story
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.faults import SYSTEM
from k8sedu.kube.kubelet.records import Call
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.sim.node_run import NodeRun
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.sim.faults import read_faults
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.scenario import Scenario, parse
from k8sedu.trace import Frozen, Trace

WEB = """
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [
  {name: app, image: "app:1", livenessProbe: {exec: {command: [ok]}, periodSeconds: 5}, resources: {limits: {memory: 200Mi}}},
  {name: logs, image: "logs:1"}]}}
"""


def _run(*faults: str, behavior: str = "", duration_s: float = 60) -> Trace:
    return kubelet.simulate(WEB, behavior, faults=faults, duration_s=duration_s)


def _starts(trace: Trace, container: str) -> list[float]:
    return [
        step.time_ms / 1_000
        for step in trace.where("call", call="StartContainer")
        if step.actor == f"web/{container}"
    ]


def test_the_run_is_what_the_kubelet_does() -> None:
    """A Pod's calls have the same order and times as with its worker alone."""
    trace = _run(behavior="app: exits 1 at 5s")
    pod = load(WEB)[0]
    list_ms = round(trace.where("status")[1].time_ms) % 1_000
    worker = PodWorker(
        pod,
        ContainerRuntime(read_scenario("app: exits 1 at 5s").behaviors),
        Random(1),
        now_ms=0,
        list_ms=list_ms,
    )  # type: ignore[arg-type]  # the manifest has a Pod
    alone = []
    while worker.next_ms is not None and worker.next_ms < 15_000:
        alone += [
            (worker.now_ms, done.name)
            for done in worker.step(worker.next_ms)
            if isinstance(done, Call)
        ]
    kept = [
        (round(step.time_ms), step.detail.get("call", "exit"))
        for step in trace
        if step.kind in {"call", "exit"} and step.time_ms < 15_000
    ]
    assert kept == alone


def test_a_picture_shows_what_the_runtime_has() -> None:
    """Although frames are built step by step, the last one at each time has the running containers,
    their restarts, and the used memory.
    """
    there = [pod.evolve(spec=pod.spec.evolve(node_name="node-1")) for pod in load(story.PODS)]  # type: ignore[attr-defined]  # Pods only
    pods = {pod.name: pod.evolve(metadata=pod.metadata.evolve(uid=pod.name)) for pod in there}
    recorder = Recorder(SYSTEM, seed=0, parameters={})
    run = NodeRun(pods, read_scenario(story.BEHAVIOR), memory=story.MEMORY, recorder=recorder)  # type: ignore[arg-type]  # Pods only
    run.actions.create("web")
    run.actions.create("cache")
    lines = read_faults(story.LINES, SYSTEM)
    for until_ms in range(1_000, 1_000 * story.DURATION_S, 1_000):
        run.go_on(
            tuple(line for line in lines if until_ms - 1_000 <= line.at_us // 1_000 < until_ms),
            until_ms=until_ms,
        )
        run.recording.note("look", "")
        frame = recorder.trace()[-1].frame or Frozen()
        for uid, worker in [
            each for each in run.state.workers.workers.items() if each[0] in frame.pods
        ]:
            shown = frame.pods[uid].containers.items()
            running = {(each.name, each.restart_count) for each in worker.runtime.seen.running}
            assert {
                (name, each.restarts)
                for name, each in shown
                if each.state in {"running", "stopping"}
            } == running
            used = worker.runtime.memory_bytes(until_ms)
            assert {name: each.memory for name, each in shown if each.memory} == {
                name: amount for name, amount in used.items() if amount
            }


def test_the_same_inputs_give_the_same_run() -> None:
    """This holds with and without frames, and for a scenario that was saved and read again."""
    trace = _run("at 20s kill app", behavior="app: leaks 5Mi/s")
    bare = kubelet.simulate(WEB, "app: leaks 5Mi/s", faults=["at 20s kill app"], frames=False)
    assert trace.digest() == bare.digest()
    plan = Scenario(
        SYSTEM,
        Frozen(manifest=WEB, behavior="app: leaks 5Mi/s"),
        read_faults(["at 20s kill app"], SYSTEM),
    )
    assert kubelet.run_scenario(parse(plan.format())).digest() == trace.digest()


def test_a_killed_process_starts_again_alone() -> None:
    """The other container and the pause container keep running."""
    trace = _run("at 20s kill app")
    assert [(step.actor, step.detail.exit_code) for step in trace.where("exit")] == [
        ("web/app", 137)
    ]
    assert len(_starts(trace, "app")) == 2
    assert len(_starts(trace, "logs")) == len(trace.where("call", call="RunPodSandbox")) == 1


def test_without_its_pause_container_a_pod_begins_anew() -> None:
    """Without it, the Pod has no network, so all containers restart in a new sandbox, and the Pod
    gets a new address.
    """
    trace = _run("at 20s kill web/pause")
    told = [
        step.detail.status["podIP"]
        for step in trace.where("status")
        if "podIP" in step.detail.status
    ]
    assert list(dict.fromkeys(told)) == ["10.244.1.2", "10.244.1.3"]
    assert [step.detail.about for step in trace.where("call", call="RunPodSandbox")] == [0, 1]
    assert len(_starts(trace, "app")) == len(_starts(trace, "logs")) == 2


def test_who_fills_the_memory_is_killed_at_the_limit_and_starts_as_before() -> None:
    """The kernel kills the process at the limit; after the restart, it does the same again."""
    trace = _run("at 20s fill app")
    ends = trace.where("exit")
    assert [(step.time_ms, step.detail.reason, step.detail.memory) for step in ends] == [
        (30_000, "OOMKilled", 200 * 2**20)
    ]
    assert trace[-1].frame.pods.web.containers.app.growth == 0  # type: ignore[union-attr]  # the run has frames


def test_containers_fill_the_limit_of_their_pod_together() -> None:
    """With a limit for the Pod, one container can use what the others leave; beyond it, the kernel
    kills the one that uses most.
    """
    limit = "resources: {limits: {memory: 400Mi}}"
    pod = WEB.replace(", resources: {limits: {memory: 200Mi}}", "").replace(
        "{containers:", f"{{{limit}, containers:"
    )
    behavior = "app: uses 100Mi, leaks 20Mi/s\nlogs: uses 100Mi"
    first = kubelet.simulate(pod, behavior, duration_s=15).where("exit")[0]
    assert (first.actor, first.detail.reason, round(first.time_ms / 1_000)) == (
        "web/app",
        "OOMKilled",
        10,
    )


def test_what_does_not_fit_is_killed_at_once() -> None:
    """If containers need more memory than the node has, some of them are killed."""
    trace = kubelet.simulate(WEB, "app: uses 100Mi\nlogs: uses 600Mi", memory="640Mi", duration_s=5)
    assert trace.where("exit")[0].detail.reason == "OOMKilled"


def test_a_broken_liveness_probe_makes_a_container_start_again() -> None:
    """After three failed probes, the kubelet stops the container; if it recovers earlier, it keeps
    running.
    """
    assert len(_starts(_run("at 21s break app liveness"), "app")) == 2
    assert len(_starts(_run("at 21s break app liveness", "at 31s mend app"), "app")) == 1


def test_a_deleted_pod_gets_its_grace_period() -> None:
    """A container that ignores SIGTERM is killed after thirty seconds, and then the Pod is
    deleted.
    """
    trace = _run("at 10s delete web", behavior="app: ignores SIGTERM")
    assert trace.where("exit")[-1].time_ms == 40_000
    assert trace.where("gone")[0].time_ms > 40_000
    assert trace[-1].frame.pods == {}  # type: ignore[union-attr]  # the run has frames


def test_without_its_cable_a_node_works_and_the_cluster_knows_nothing() -> None:
    """Nothing changes on the disconnected node. The cluster marks it NotReady and later deletes the
    Pod; the kubelet learns this when it is connected again.
    """
    trace = _run("at 10s disconnect", "at 20s kill app", "at 400s reconnect", duration_s=450)
    assert len(_starts(trace, "app")) == 2
    assert [step.time_ms for step in trace.where("not ready")] == [60_000]
    assert [step.time_ms for step in trace.where("event", reason="TaintManagerEviction")] == [
        360_000
    ]
    assert not [step for step in trace.where("status") if 10_000 < step.time_ms < 400_000]
    shown = {
        step.time_ms // 1_000: step.frame.pods.web
        for step in trace
        if step.frame and "web" in step.frame.pods
    }
    assert [
        (shown[second].status, shown[second].restarts, shown[second].is_ready)
        for second in (20, 60, 360)
    ] == [
        ("Running", 0, True),
        ("Running", 0, False),
        ("Terminating", 0, False),
    ]
    assert trace.where("exit")[-1].time_ms >= 400_000
    assert len(trace.where("gone")) == 1


def test_what_was_done_without_the_cable_comes_to_the_node_later() -> None:
    """After reconnecting, the kubelet starts a Pod that was created in the meantime, and stops one
    that was deleted.
    """
    manifest = f"{WEB}---\n{WEB.replace('name: web', 'name: late')}"
    lines = ["at 10s disconnect", "at 20s create late", "at 25s delete web", "at 30s reconnect"]
    trace = kubelet.simulate(manifest, faults=lines, duration_s=50)
    moved = [
        (step.actor, step.detail.call) for step in trace.where("call") if step.time_ms > 10_000
    ]
    assert moved[0] == ("web/app", "StopContainer")
    assert ("late/app", "StartContainer") in moved
    assert min(step.time_ms for step in trace.where("call") if step.time_ms > 10_000) >= 30_000


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        (
            {"behavior": "ap: exits 1 at 5s"},
            "nothing in the manifest is called ap; did you mean app?",
        ),
        ({"behavior": "app: sleeps"}, '"sleeps" of app is not a known phrase'),
        (
            {"manifest": "{apiVersion: v1, kind: Namespace, metadata: {name: a}}"},
            "has a Namespace, expected only Pods",
        ),
        (
            {"manifest": "{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: shop}}"},
            "Secret a is in the namespace shop, expected default",
        ),
        ({"manifest": ""}, "has no Pod"),
        ({"manifest": WEB.replace("name: logs", "name: app")}, 'Duplicate value: "app"'),
        ({"faults": ["at 90s kill app"]}, "is after the end"),
        (
            {"faults": ["at 9s kill db"]},
            "got the container 'db', expected one of web/app, web/logs, web/pause",
        ),
        (
            {"faults": ["at 9s break logs liveness"]},
            "logs has no liveness probe, expected a container with probes",
        ),
        ({"faults": ["at 9s fill pause"]}, "got the pause container, which can only be killed"),
        ({"faults": ["at 9s delete db"]}, "the Pod 'db' does not exist"),
        ({"faults": ["at 9s delete web", "at 20s kill db"]}, "expected one of web/app"),
        ({"faults": ["at 9s send db 50"]}, "the Pod 'db' does not exist"),
        ({"settings": "evictionhard: {}"}, "expected evictionHard"),
        ({"settings": "evictionSoft: {memory.available: 1Gi}"}, "without a grace period"),
        ({"settings": "soon"}, "are not a mapping"),
        ({"duration_s": 0}, "duration_s is 0"),
        ({"memory": "a lot"}, "a lot"),
    ],
)
def test_what_cannot_be_is_told_in_one_sentence(changes: dict[str, object], sentence: str) -> None:
    """The error contains the invalid value and what was expected."""
    with pytest.raises(K8sEduError, match=r"^[^\n]*$") as error:
        kubelet.simulate(**{"manifest": WEB, **changes})  # type: ignore[arg-type]  # the table has all kinds of arguments
    assert sentence in str(error.value)


@pytest.mark.parametrize(
    ("spec", "gone_s"), [("terminationGracePeriodSeconds: 0", 12), ("restartPolicy: Never", 10)]
)
def test_who_needs_no_time_to_end_goes_soon(spec: str, gone_s: float) -> None:
    """A Pod with a grace period of 0 gets two seconds, the minimum for containers, and one that has
    ended is deleted at once.
    """
    pod = (
        f"{{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {{{spec}, containers:"
        " [{name: app, image: a}]}}"
    )
    does = "app: completes after 5s" if "Never" in spec else "app: ignores SIGTERM"
    (gone,) = kubelet.simulate(pod, does, faults=["at 10s delete web"], duration_s=20).where("gone")
    assert gone_s <= gone.time_ms / 1_000 < gone_s + 1


def test_a_soft_threshold_waits_and_leaves_time_to_end() -> None:
    """A hard threshold kills a Pod at once. A soft one grants a grace period, which is fully used
    here, because the container ignores SIGTERM.
    """
    soft = (
        "evictionSoft: {memory.available: 1Gi}\nevictionSoftGracePeriod: {memory.available:"
        " 30s}\nevictionMaxPodGracePeriod: 10"
    )
    ends = []
    for settings in ("evictionHard: {memory.available: 1Gi}", soft):
        trace = kubelet.simulate(
            WEB,
            "logs: uses 200Mi, leaks 20Mi/s, ignores SIGTERM",
            settings=settings,
            duration_s=120,
            frames=False,
        )
        ends.append(
            (
                trace.where("event", reason="Evicted")[0].time_ms // 1_000,
                trace.where("exit")[-1].time_ms // 1_000,
            )
        )
    assert ends == [(50, 52), (80, 90)]


@pytest.mark.parametrize("behavior", ["", "app: hangs from 12s to 19s, hangs at 30s"])
def test_probes_that_change_nothing_can_be_left_out(behavior: str) -> None:
    """All other steps are the same, at the same times."""
    whole, brief = (
        kubelet.simulate(WEB, behavior, frames=False, all_probes=every) for every in (True, False)
    )
    assert len(brief.where("probe")) < len(whole.where("probe"))
    others = [
        [(step.time_us, step.actor, step.detail) for step in trace if step.kind != "probe"]
        for trace in (whole, brief)
    ]
    assert others[0] == others[1]


def test_a_queue_fails_probes_although_some_are_left_out() -> None:
    """A probe that has succeeded is not skipped once requests can delay it."""
    manifest = WEB.replace("exec: {command: [ok]}", "httpGet: {port: 8080}")
    arguments = manifest, "app: answers 10 requests/s", "at 20s send web 30"
    whole, brief = (
        kubelet.simulate(*arguments, frames=False, all_probes=every) for every in (True, False)
    )
    assert whole.where("exit")
    assert brief.where("exit") == whole.where("exit")


def test_a_scenario_names_its_manifest_as_a_file(tmp_path) -> None:
    """The file is in the scenario's folder. Without it, the error shows the missing line."""
    (tmp_path / "web.yaml").write_text(WEB, encoding="utf-8")
    path = tmp_path / "a.scenario"
    path.write_text("system kubelet\nmanifest web.yaml\nduration 9s\nat 5s kill app")
    expected = kubelet.simulate(WEB, "", "at 5s kill app", duration="9s")
    assert kubelet.run_scenario(path).digest() == expected.digest()
    with pytest.raises(
        ValueError, match=r"has no Pods, expected a line such as 'manifest web\.yaml'"
    ):
        kubelet.run_scenario(parse("system kubelet\nduration 9s"))
