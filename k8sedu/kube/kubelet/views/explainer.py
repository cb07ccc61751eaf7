"""Answers `run.explain` for a node, its Pods and their containers; `causes` chooses the steps."""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import chain, zip_longest

from k8sedu.kube.kubelet.faults import NODE_NAME
from k8sedu.kube.kubelet.messages import errored_probe
from k8sedu.kube.kubelet.views.beat_context import (
    label_container,
    mebibytes,
    read_finding,
    read_obstacle,
)
from k8sedu.kube.kubelet.views.beats import Beat, kind_of
from k8sedu.kube.kubelet.views.captions import write_beat
from k8sedu.kube.kubelet.views.causes import Causes, read_failed_probe, select_last
from k8sedu.kube.kubelet.views.endings import describe_reaction
from k8sedu.kube.kubelet.views.film import node_scene
from k8sedu.kube.kubelet.views.obstacles import describe_start_obstacle, list_pod_obstacles
from k8sedu.kube.kubelet.views.picture.layout import label_pods
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES, describe_throttling
from k8sedu.kube.kubelet.views.reasons import describe_lasting_hang
from k8sedu.kube.views.looks import CONTAINER_LOOKS, POD_LOOKS
from k8sedu.language import Words, plural, say
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import MAX_HISTORY, Answer, Entry, Question
from k8sedu.stage.layout.statements import Statement
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.trace import Frozen, Step
from k8sedu.trace.verbs import VerbError

MAX_CAUSES = 8
PAUSE = "pause"
RUNNING = Words("running", "运行中")
STATES = {
    **{state: look.words for state, look in CONTAINER_LOOKS.items()},
    "running": RUNNING,
    "ended": Words("terminated", "已终止"),
    "backing off": Words("waiting for a restart (back-off)", "等待重启（退避）"),
}


class NodeExplainer:
    """Explains one moment of a node's run."""

    def __init__(self, question: Question) -> None:
        self.question = question
        self.causes = Causes(question)
        self.frame = question.step.expect_frame()
        run = question.run
        frames = (
            step.expect_frame() for step in (run[0], *run.where("start"), *run.where("create"))
        )
        self.containers = {
            name: tuple(pod.containers) for frame in frames for name, pod in frame.pods.items()
        }
        """Each Pod of the run → the names of its containers."""

    def list_names(self) -> Iterable[str]:
        """Return the node, the Pods and their containers."""
        containers = (f"{pod}/{name}" for pod, names in self.containers.items() for name in names)
        return NODE_NAME, *self.containers, *containers

    def explain(self, name: str) -> Answer | None:
        """Return the answer for a Pod, a container such as `app` or `web/app`, or the node."""
        spelling = "/".join(name.lower().split())
        labels = label_pods(self.containers)
        for pod in self.containers:
            if spelling in (pod, f"pod/{pod}", f"pods/{pod}", labels[pod]):
                return self._explain_pod(pod)
        matches = [
            (pod, container)
            for pod, names in self.containers.items()
            for container in (*names, PAUSE)
            if spelling.removeprefix("container/") in (container, f"{pod}/{container}")
        ]
        if len(matches) > 1:
            choices = ", ".join(map("/".join, matches))
            raise VerbError(f"several Pods have a container {name!r}, expected one of {choices}")
        if matches:
            return self._explain_container(*matches[0])
        if spelling.removeprefix("node/") in (NODE_NAME, "node", "kubelet"):
            return self._explain_node()
        return None

    def _explain_node(self) -> Answer:
        node = self.frame.node
        facts: list[str | Words] = ["NotReady" if node.is_lost else "Ready", *node.pressure]
        if node.is_cut:
            facts.append(Words("disconnected", "网络已断开"))
        pods = self.frame.pods.values()
        used = sum(self._measure_memory(state) for pod in pods for state in pod.containers.values())
        templates = "uses {used} of {total} of memory", "内存已用 {used}，共 {total}"
        facts.append(say(*templates, used=mebibytes(used), total=mebibytes(node.memory)))
        templates = "evicts Pods if less than {least} is free", "可用内存少于 {least} 时驱逐 Pod"
        if node.least:
            facts.append(say(*templates, least=mebibytes(node.least)))
        causes = self.causes.trace_node() if node.is_cut else []
        for pod in self.containers:
            if select_last(self.causes.steps[pod], "event", reason="Evicted"):
                causes += self.causes.trace_pod_end(pod)
        history = self.causes.list_beats([""], MAX_HISTORY)
        history += [
            step for step in self.question.list_steps("exit") if step.detail.reason == "OOMKilled"
        ]
        return self._answer([NODE_NAME], facts, causes, history[-MAX_HISTORY:])

    def _explain_pod(self, name: str) -> Answer:
        pod = self.frame.pods.get(name)
        subjects = [name, *(f"{name}/{container}" for container in (*self.containers[name], PAUSE))]
        causes = list(self.causes.trace_pod_end(name))
        if pod is not None and self.frame.node.is_cut:
            causes += self.causes.trace_node()
        stories = [self._trace_container(name, container) for container in self.containers[name]]
        # The stories take turns, so that each keeps its beginning if the list is cut.
        causes += filter(None, chain(*zip_longest(*stories, self.causes.trace_losses(name))))
        if pod is not None and pod.phase in ("Succeeded", "Failed") and not pod.is_ending:
            statuses = (step for step in self.causes.steps[name] if step.kind == "status")
            causes += [step for step in statuses if kind_of(self.question.run, step) == pod.phase]
        facts = [self._describe_absence(name)] if pod is None else self._describe_pod(name, pod)
        history = self.causes.list_beats(subjects, MAX_HISTORY)
        states = self._list_states(name, self.containers[name]) if pod else ()
        return self._answer(subjects, facts, causes, history, states=states)

    def _explain_container(self, pod_name: str, name: str) -> Answer:
        subject = f"{pod_name}/{name}"
        pod = self.frame.pods.get(pod_name)
        causes = [*self.causes.trace_pod_end(pod_name), *self._trace_container(pod_name, name)]
        facts: Iterable[str | Words]
        states: Iterable[Entry] = ()
        if pod is None:
            facts = [self._describe_absence(pod_name)]
        elif name in pod.containers:
            facts = self._describe_container(pod.containers[name])
            blockers = _find_blocker(pod, name)
            for blocker in blockers:
                causes += self._trace_container(pod_name, blocker)
            states = self._list_states(pod_name, [name, *blockers])
        else:
            facts = [RUNNING if pod.pause else Words("not running", "没有运行")]
            causes += select_last(self.causes.steps[subject], "kill")
            causes += select_last(self.causes.steps[pod_name], "call", call="RunPodSandbox")
        history = self.causes.list_beats([subject], MAX_HISTORY)
        return self._answer([subject], facts, causes, history, states=states)

    def _trace_container(self, pod_name: str, name: str) -> Iterator[Step]:
        pod = self.frame.pods.get(pod_name)
        state = pod.containers.get(name) if pod else None
        return self.causes.trace_container(f"{pod_name}/{name}", state)

    def _list_states(self, pod_name: str, names: Sequence[str]) -> Iterator[Entry]:
        """Yield the causes that last without a step of their own, each with its beginning."""
        pod = self.frame.pods[pod_name]
        findings = {name: state.get("findings", Frozen()) for name, state in pod.containers.items()}
        ready = read_obstacle(pod)
        for name, time_ms, text in list_pod_obstacles(pod_name, ready, findings):
            if not pod.is_ending and name in ("", *names):
                yield Entry(1_000 * time_ms, text)
        for name in names:
            label = label_container(self.question.run, self.question.step, f"{pod_name}/{name}")
            for time_ms, text in self._list_container_states(label, pod.containers[name]):
                yield Entry(1_000 * time_ms, text)

    def _list_container_states(self, name: str, container: Frozen) -> Iterator[tuple[int, Words]]:
        now_ms = self.question.time_us // 1_000
        changes = [change for change in container.get("process", ()) if change[0] <= now_ms]
        if changes and changes[-1][1] == "hung" and not container.get("cause"):
            yield changes[-1][0], describe_lasting_hang(name, container).text
        start = read_finding(container, "start")
        if start.get("reason") == "post_start" and now_ms < start.time_ms + start.takes_ms:
            yield start.time_ms, describe_start_obstacle(name, start).full_text
        stop = read_finding(container, "stop")
        if "sigterm_ms" in stop and (reaction := describe_reaction(name, stop)).en:
            yield stop.sigterm_ms, reaction
        fatal = read_finding(container, "exit").get("stop", Frozen()).get("probe", Frozen())
        findings = (fatal, *container.get("findings", Frozen()).values())
        is_named = any(finding.get("cpu") for finding in findings)  # as the cause of a failed probe
        if (cpu := read_finding(container, "cpu")) and not is_named:
            yield cpu.time_ms, describe_throttling(name, cpu)

    def _answer(
        self,
        subjects: Sequence[str],
        facts: Iterable[str | Words],
        causes: Sequence[Step],
        history: Sequence[Step],
        *,
        states: Iterable[Entry] = (),
    ) -> Answer:
        present = list(states)[: MAX_CAUSES // 2]
        chosen = list({step.index: step for step in causes}.values())[: MAX_CAUSES - len(present)]
        return Answer(
            StateRow(subjects[0], tuple(map(Fact, facts))).text,
            [*present, *self._describe_causes(sorted(chosen))],
            [Entry.of(step, self._write_step(step).text) for step in history],
            partial(self._draw, chosen[0] if chosen else self.question.step),
            subjects,
        )

    def _draw(self, step: Step) -> Frame:
        scene = node_scene(self.question.run, step)
        return Frame(step.time_us, step.kind, step.actor, scene)

    # -- words -------------------------------------------------------------------------------------

    def _describe_causes(self, steps: Iterable[Step]) -> Iterator[Entry]:
        """Yield an entry for each step, without the sentences that an earlier one already has."""
        known = set[tuple[str, Words]]()
        for step in steps:
            headline = self._write_step(step)
            reasons = (*headline.reasons, *headline.details)
            # A restart is the usual question, so its entry is complete by itself.
            if step.detail.get("call") != "StartContainer" and step.actor:
                reasons = tuple(text for text in reasons if (step.actor, text) not in known)
            known.update((step.actor, text) for text in reasons)
            yield Entry.of(step, headline.join(*reasons))

    def _write_step(self, step: Step) -> Statement:
        run = self.question.run
        if kind := kind_of(run, step) or _classify_hidden_step(step):
            return write_beat(run, Beat(kind, (step,)))
        message = step.detail.message.rstrip(". ")
        return Statement(say("Event {a}: {b}", "事件 {a}：{b}", a=step.detail.reason, b=message))

    def _describe_absence(self, pod: str) -> Words:
        if select_last(self.causes.steps[pod], "gone"):
            return POD_LOOKS["Gone"].words
        return Words("not created yet", "尚未创建")

    def _describe_pod(self, pod_name: str, pod: Frozen) -> Iterator[str | Words]:
        yield pod.status
        if pod.reason and pod.reason != pod.status:
            yield pod.reason
        yield f"READY {pod.ready}"
        yield Words(plural(pod.restarts, "restart"), f"重启 {pod.restarts} 次")
        if self.frame.node.is_cut:
            yield Words("all as last reported", "以上是最后一次上报的状态")
        yield f"QoS {pod.qos}"
        for name, container in pod.containers.items():
            if container.state == "stopping":
                yield say(
                    "{name} has not exited since SIGTERM",
                    "{name} 收到 SIGTERM 后还没有退出",
                    name=name,
                )
            for probe in _find_pending_probe(container):
                templates = (
                    "{name} still has to pass its {probe} probe",
                    "{name} 还需要通过{probe}探针",
                )
                yield say(*templates, name=name, probe=PROBE_NAMES[probe])
        reports = (step for step in self.question.list_steps("requests") if step.actor == pod_name)
        if lost := sum(step.detail.lost for step in reports):
            yield Words(
                f"{plural(lost, 'request')} lost in this run", f"本次运行共丢失 {lost} 个请求"
            )

    def _describe_container(self, container: Frozen) -> Iterator[str | Words]:
        yield STATES[container.state]
        if container.state == "running" and container.kind != "init":
            yield POD_LOOKS["Ready"].words if container.is_ready else POD_LOOKS["Running"].words
        for probe in _find_pending_probe(container):
            yield say(
                "still has to pass its {probe} probe",
                "还需要通过{probe}探针",
                probe=PROBE_NAMES[probe],
            )
        if container.reason:
            yield say(
                "{reason} with exit code {exit_code}", "{reason}，退出码 {exit_code}", **container
            )
        yield Words(plural(container.restarts, "restart"), f"重启 {container.restarts} 次")
        if used := self._measure_memory(container):
            yield say("uses {amount}", "使用内存 {amount}", amount=mebibytes(used))
        if container.limit:
            yield say(
                "memory limit {amount}", "内存限制 {amount}", amount=mebibytes(container.limit)
            )

    def _measure_memory(self, container: Frozen) -> int:
        """Return a container's memory, which has kept growing since the last step."""
        elapsed_us = self.question.time_us - self.question.step.time_us
        return int(container.memory + container.growth * elapsed_us // 1_000_000)


def _classify_hidden_step(step: Step) -> str:
    """Return the kind of beat for a cause that `kind_of` hides, or "" for any other event."""
    if step.kind == "requests":
        return "lost"
    if probe := read_failed_probe(step):
        return "probe error" if errored_probe(step.detail.message) else f"{probe} no"
    if step.kind == "call" or step.detail.reason == "Killing":
        return "stop container" if step.detail.get("call") == "StopContainer" else "prestop"
    return "pull" if step.detail.reason == "Pulling" else ""


def _find_pending_probe(container: Frozen) -> list[str]:
    """Return the probe for which a running container waits, if there is one."""
    if container.state != "running" or container.is_ready or container.get("cause"):
        return []
    probes = (probe for probe in ("startup", "readiness") if probe in container.probes)
    return [probe for probe in probes if container.probes[probe].answer != "yes"][:1]


def _find_blocker(pod: Frozen, name: str) -> list[str]:
    """Return the init container for which a container waits, if there is one."""
    if pod.containers[name].state != "waiting":
        return []
    for other_name, other in pod.containers.items():
        if other_name == name:
            break
        is_unfinished = other.kind == "init" and other.reason != "Completed"
        if is_unfinished or (other.kind == "sidecar" and not other.is_ready):
            return [other_name]
    return []
