"""The steps that have led to the state of a container or a Pod, as the node's run records them.

A *life* is one run of a container's process, from its start to its exit. `break` and `fill` last
until the end of a life.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from k8sedu.kube.kubelet.messages import NODE_IS_LOW, errored_probe, failed_probe, unhealthy_probe
from k8sedu.kube.kubelet.views.beat_context import read_finding, read_stop
from k8sedu.kube.kubelet.views.beats import before_and_after, kind_of
from k8sedu.stage.explanation import Question
from k8sedu.text.templates import values_of
from k8sedu.trace import Frozen, Step

_SIGKILL_EXIT_CODE = 137
_ROUTINE_WARNINGS = ("BackOff", "Unhealthy", "Evicted", "FailedPreStopHook")
"""Events that repeat what another step says."""


class Causes:
    """Finds steps up to one moment. Each method yields the most important ones first."""

    def __init__(self, question: Question) -> None:
        self.run = question.run
        self.script = question.script
        self.steps: dict[str, list[Step]] = defaultdict(list)
        """A Pod, "pod/container" or "" for the node → its steps, including those of lines."""
        for step in question.run[: question.step.index + 1]:
            line = None if step.actor else self.script.find_line(step.index)
            if line is not None and line.is_futile:
                continue
            subject = step.actor or step.detail.get("pod", "")
            if "container" in step.detail:
                subject = line.targets[0] if line and line.targets else step.detail.container
            if step.kind == "create":  # an earlier Pod of this name explains nothing
                self._forget_pod(subject)
            self.steps[subject].append(step)

    def _forget_pod(self, pod: str) -> None:
        for subject, steps in self.steps.items():
            if subject.partition("/")[0] == pod:
                steps[:] = [step for step in steps if step.kind == "send"]

    def trace_node(self) -> list[Step]:
        """Return the latest interruption of the network."""
        cut = select_last(self.steps[""], "disconnect")
        steps = (step for step in self.steps[""] if cut and step.index >= cut[0].index)
        return [step for step in steps if step.kind != "end"]

    def trace_pod_end(self, pod: str) -> Iterator[Step]:
        """Yield why a Pod is ending or has ended."""
        steps = self.steps[pod]
        yield from select_last(steps, "delete")
        yield from select_first(steps, "event", reason="DeadlineExceeded")
        for eviction in select_last(steps, "event", reason="Evicted"):
            yield eviction
            shortage = values_of(NODE_IS_LOW, eviction.detail.message)
            if shortage is not None and shortage["resource"] == "memory":
                yield from self._find_fills(eviction, eviction.expect_frame().pods)
        for eviction in select_last(steps, "event", reason="TaintManagerEviction"):
            yield eviction
            yield from select_last(_list_before(self.steps[""], eviction), "disconnect")
            yield from select_last(_list_before(self.steps[""], eviction), "not ready")
        yield from select_last(steps, "gone")

    def trace_losses(self, pod: str) -> Iterator[Step]:
        """Yield the beginning of the latest period in which requests were lost, and its end."""
        changes: list[Step] = []
        for step in self.steps[pod]:
            was_losing = bool(changes and changes[-1].detail.lost)
            if step.kind == "requests" and bool(step.detail.lost) != was_losing:
                changes = [step] if step.detail.lost else [*changes, step]
        if changes:
            yield changes[0]
            yield from select_last(_list_before(self.steps[pod], changes[0]), "send")
            yield from changes[1:]
            for loss in self._list_loss_causes(pod, changes[0]):
                yield loss
                if loss.expect_frame().node.is_cut:
                    yield from select_last(_list_before(self.steps[""], loss), "disconnect")

    def _list_loss_causes(self, pod: str, first: Step) -> list[Step]:
        """Return the first step of each reason for which requests have been lost since a step."""
        causes: dict[str, Step] = {}
        for step in self.steps[pod]:
            if step.kind == "requests" and step.detail.lost and step.index >= first.index:
                requests = before_and_after(self.run, step)[1].get("requests", Frozen())
                causes.setdefault(requests.get("loss", Frozen()).get("reason", ""), step)
        return list(causes.values())

    def trace_container(self, subject: str, state: Frozen | None) -> Iterator[Step]:
        """Yield what keeps a container from working, and why it has last ended."""
        steps = self.steps[subject]
        if state is not None and state.state == "stopping":
            for stop in select_last(steps, "call", call="StopContainer"):
                yield from self._trace_stop(subject, stop)
            return
        if state is not None and state.state == "running":
            yield from self._trace_running(subject, state)
        elif state is not None:
            yield from self._trace_waiting(subject, state)
        for ending in select_last(steps, "exit"):
            kind = kind_of(self.run, ending)
            if kind == "completed" and before_and_after(self.run, ending)[1].kind == "init":
                return  # it has simply done its work
            # An exit within the grace period says least, so it is the first to give way.
            if kind != "stopped":
                yield ending
            yield from self._trace_exit(subject, ending)
            later = [step for step in steps if step.index > ending.index]
            yield from select_last(later, "call", call="StartContainer")
            yield from select_first(later, "event", reason="BackOff")
            yield ending

    def _trace_running(self, subject: str, state: Frozen) -> Iterator[Step]:
        life = _list_life(self.steps[subject])
        for killing in select_last(life, "event", reason="Killing"):
            yield from select_last(life, "call", call="hook", value="prestop") or [killing]
            yield from self._trace_stop_cause(subject, killing)
            return
        for probe, result in state.probes.items():
            # A run from before 0.9.0 has only the results.
            is_old_failure = "findings" not in state and result.answer not in ("", "yes")
            if read_finding(state, probe) or is_old_failure:
                yield from self._trace_probe(subject, probe, life)

    def _trace_waiting(self, subject: str, state: Frozen) -> Iterator[Step]:
        pod = subject.partition("/")[0]
        life = _list_life(self.steps[subject])
        if state.state == "pulling":
            yield from select_last(life, "event", reason="Pulling")
        yield from _select_warnings(life)[:1]
        if state.state == "waiting":
            yield from _select_warnings(self.steps[pod])[-1:]

    def _trace_exit(self, subject: str, ending: Step) -> Iterator[Step]:
        life = _list_life(_list_before(self.steps[subject], ending))
        cause = read_finding(before_and_after(self.run, ending)[1], "exit").get("reason")
        if cause == "node_memory":
            yield from self._find_fills(ending, ending.expect_frame().pods)
        elif cause == "pod_limit":
            yield from self._find_fills(ending, [subject.partition("/")[0]])
        elif ending.detail.reason == "OOMKilled":
            yield from self._find_fault(subject, ending, "fill")
        elif ending.detail.exit_code == _SIGKILL_EXIT_CODE:
            yield from select_last(life, "kill")
        for stop in select_first(life, "call", call="StopContainer"):
            yield from self._trace_stop(subject, stop)

    def _trace_stop(self, subject: str, stop: Step) -> Iterator[Step]:
        yield stop
        life = _list_life(_list_before(self.steps[subject], stop))
        for killing in select_last(life, "event", reason="Killing"):
            yield from self._trace_stop_cause(subject, killing)
            if killing.time_us < stop.time_us:
                yield from select_last(life, "call", call="hook", value="prestop") or [killing]

    def _trace_stop_cause(self, subject: str, killing: Step) -> Iterator[Step]:
        life = _list_life(_list_before(self.steps[subject], killing))
        stop = read_stop(
            before_and_after(self.run, killing)[1], failed_probe(killing.detail.message)
        )
        if "probe" in stop:
            yield from self._trace_probe(subject, stop.reason, life)
        pod = subject.partition("/")[0]
        starts = select_last(life, "call", call="StartContainer")
        for change in select_last(
            _list_before(self.steps[pod], killing), "event", reason="SandboxChanged"
        ):
            if starts and starts[0].index < change.index:
                yield change
                yield from self._find_new_sandbox(pod, change)
        if stop.get("reason", "sandbox") == "sandbox":
            kills = select_last(_list_before(self.steps[f"{pod}/pause"], killing), "kill")
            yield from (kill for kill in kills if starts and starts[0].index < kill.index)

    def _find_new_sandbox(self, pod: str, loss: Step) -> list[Step]:
        """Return the start of the pause container that has replaced a lost one."""
        later = [step for step in reversed(self.steps[pod]) if step.index > loss.index]
        return select_last(later, "call", call="RunPodSandbox")

    def _trace_probe(self, subject: str, probe: str, steps: Sequence[Step]) -> Iterator[Step]:
        """Yield the failure that reached the threshold, or else the latest one, with its cause. If
        a later failure has another reason, yield that one first.
        """
        failures = [step for step in steps if read_failed_probe(step) == probe]
        reasons = set()
        for failure in reversed(failures):
            container = before_and_after(self.run, failure)[1]
            finding = read_finding(container, probe)
            result = container.probes[probe]
            is_counted = 0 < result.times <= result.needed
            is_new = finding.get("time_ms") == failure.time_us // 1_000
            if is_counted or (is_new and finding.reason not in reasons):
                reasons.add(finding.get("reason"))
                yield failure
                yield from self._find_fault(subject, failure, "break", probe=probe)
                if finding.get("reason") == "queued":
                    pod = subject.partition("/")[0]
                    loads = (step for step in self.steps[pod] if step.detail.get("rate"))
                    yield from select_last(_list_before(list(loads), failure), "send")
            if is_counted:
                return

    def _find_fills(self, effect: Step, pods: Iterable[str]) -> Iterator[Step]:
        """Yield the `fill` lines that were in force in some Pods at a step."""
        for pod in pods:
            for name in effect.expect_frame().pods[pod].containers:
                yield from self._find_fault(f"{pod}/{name}", effect, "fill")

    def _find_fault(self, subject: str, effect: Step, kind: str, **detail: str) -> list[Step]:
        """Return the line of this kind that was in force at a step."""
        life = _list_life(_list_before(self.steps[subject], effect))
        mended_index = max((step.index for step in life if step.kind == "mend"), default=-1)
        return select_last([step for step in life if step.index > mended_index], kind, **detail)

    def list_beats(self, subjects: Iterable[str], count: int) -> list[Step]:
        """Return the latest steps of these things that the animation shows, except probes."""
        steps = sorted(step for subject in subjects for step in self.steps[subject])
        shown_steps: list[Step] = []
        while steps and len(shown_steps) < count:
            step = steps.pop()
            if step.kind not in ("probe", "start") and kind_of(self.run, step):
                shown_steps.insert(0, step)
        return shown_steps


def read_failed_probe(step: Step) -> str:
    """Return the kind of probe whose failure or error a step reports, or an empty string."""
    if step.kind != "event" or step.detail.reason != "Unhealthy":
        return ""
    return unhealthy_probe(step.detail.message) or errored_probe(step.detail.message)


def select_last(steps: Sequence[Step], kind: str, **detail: str) -> list[Step]:
    """Return a list with the last step of this kind and detail, which is empty if there is none."""
    for step in reversed(steps):
        if step.kind == kind and detail.items() <= step.detail.items():
            return [step]
    return []


def select_first(steps: Sequence[Step], kind: str, **detail: str) -> list[Step]:
    """Return a list with the first such step; see `select_last`."""
    return select_last(steps[::-1], kind, **detail)


def _list_before(steps: Sequence[Step], end: Step) -> list[Step]:
    return [step for step in steps if step.index < end.index]


def _list_life(steps: Sequence[Step]) -> list[Step]:
    """Return a container's steps since its last exit."""
    exits = select_last(steps, "exit")
    return [step for step in steps if not exits or step.index > exits[0].index]


def _select_warnings(steps: Sequence[Step]) -> list[Step]:
    """Return the first occurrence of each warning."""
    warnings: dict[str, Step] = {}
    for step in steps:
        if step.detail.get("type") == "Warning" and step.detail.reason not in _ROUTINE_WARNINGS:
            warnings.setdefault(step.detail.message, step)
    return list(warnings.values())
