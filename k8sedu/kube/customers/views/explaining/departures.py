"""Why Pods have stopped serving customers, and which line of the script is behind that."""

from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise
from operator import attrgetter
from typing import NamedTuple

from k8sedu.kube.customers.records import StopRow
from k8sedu.kube.customers.views.explaining.past import SECOND_US, CustomerPast, Second
from k8sedu.kube.customers.views.words import name_pods, write_time
from k8sedu.kube.kubelet.views.endings import describe_exit, list_stop_causes
from k8sedu.kube.kubelet.views.probe_causes import list_probe_causes
from k8sedu.language import Words, plural, say, sentences
from k8sedu.stage.explanation import Entry, Question
from k8sedu.stage.layout.labels import label_name
from k8sedu.trace import Frozen, LineRecord, Step
from k8sedu.trace.script import DONE

DELETIONS = ("delete", "evict")
DRAINED = "drained"
"""The reason of a deleted Pod that finishes its queue behind a closed port."""
MILLISECOND_US = 1_000
AT_ONCE_US = 100_000
LAG_US = 2 * SECOND_US
"""A Pod that is still in the rules this long after a failure has not left them because of it."""


class Departure(NamedTuple):
    """A container that stops serving, or stops being ready."""

    time_us: int
    pod: str
    reason: str
    text: Words
    end_us: int
    """When the container has ended; if it has not, the same as `time_us`."""
    is_overloaded: bool = False
    """Whether a probe has failed only because it had to wait in the queue."""
    line: LineRecord | None = None
    step: int | None = None
    """The index of the step that says the same."""

    @property
    def kind(self) -> object:
        """What the departures have in common that one entry describes."""
        return self.reason, self.is_overloaded, self.line


class Absence(NamedTuple):
    """The time for which a Pod that should serve customers does not."""

    pod: str
    reason: str
    start_us: int
    end_us: int

    def covers(self, second: Second) -> bool:
        """Return whether the Pod is missing in this second."""
        return self.start_us <= second.start_us < self.end_us


def list_departures(past: CustomerPast) -> list[Departure]:
    """Return those of the containers that customers have reached, in the order of time."""
    departures = [
        *_iter_withdrawals(past),
        *(_read_stop(past.question, stop) for stop in past.stops),
    ]
    # The end of a container says more than the beginning of the same stop.
    distinct = {(entry.time_us, entry.pod): entry for entry in departures}
    drains_us = _find_drains_us(past)
    departures = [_add_drain(entry, drains_us.get(entry.pod)) for entry in distinct.values()]
    return sorted(departures, key=attrgetter("time_us"))


def _find_drains_us(past: CustomerPast) -> dict[str, int]:
    """Return when deleted Pods have closed their ports, if they went on to finish their queues."""
    sightings = [
        (report.step.time_us, row.pod, row.findings.get("stop", Frozen()))
        for report in past.reports
        for row in report.queues
    ]
    sightings += [(one.time_us, one.pod, one.finding.get("stop", Frozen())) for one in past.stops]
    killed_pods = {stop.pod for stop in past.stops if stop.finding.get("reason") == "sigkill"}
    drains_us = {}
    for time_us, pod, stop in sightings:
        if stop.get("reason") != "deleted" or stop.get("stops_after_ms") is None:
            continue
        # A program that would have exited by now lives on for its queue; a script may have a trap.
        closing_us = (stop.sigterm_ms + stop.stops_after_ms) * MILLISECOND_US
        if time_us > closing_us + MILLISECOND_US and not stop.is_script and pod not in killed_pods:
            drains_us[pod] = closing_us
    return drains_us


def _add_drain(departure: Departure, drain_us: int | None) -> Departure:
    if departure.reason != "deleted" or drain_us is None:
        return departure
    templates = (
        "After {delay}, it refuses new requests, and only finishes those in its queue.",
        "{delay}后，它开始拒绝新的请求，只处理队列里剩下的请求。",
    )
    if drain_us - departure.time_us < AT_ONCE_US:
        templates = (
            "It now refuses new requests, and only finishes those in its queue.",
            "它随即拒绝新的请求，只处理队列里剩下的请求。",
        )
    delay = write_time(max(0, drain_us - departure.time_us))
    text = sentences(departure.text, say(*templates, delay=delay))
    return departure._replace(reason=DRAINED, text=text)


def list_absences(past: CustomerPast, departures: Sequence[Departure]) -> list[Absence]:
    """Return for how long each failure keeps its Pod away. A deleted Pod is not missed."""
    absences = []
    for departure in departures:
        if departure.reason in ("deleted", DRAINED):
            continue
        seconds = past.select_seconds(departure.time_us - 1, past.question.time_us)
        if missed := list(_iter_missed_seconds(past, departure, seconds)):
            period_us = missed[0].start_us, missed[-1].end_us
            absences.append(Absence(departure.pod, departure.reason, *period_us))
    return absences + list(_iter_unreachable(past, departures, absences))


def _iter_unreachable(
    past: CustomerPast, departures: Sequence[Departure], absences: Sequence[Absence]
) -> Iterator[Absence]:
    """Yield the absences of Pods that run and have not failed, as when their node is cut off."""
    deleted_pods = {one.pod for one in departures if one.reason in ("deleted", DRAINED)}
    for previous, second in pairwise(past.seconds):
        for pod in previous.capacities_per_s:
            if pod in second.capacities_per_s or pod not in second.work or pod in deleted_pods:
                continue
            if not any(one.pod == pod and one.covers(second) for one in absences):
                later = past.select_seconds(second.start_us, past.question.time_us)
                back = (one for one in later if pod in one.capacities_per_s or pod not in one.work)
                end_us = next((one.start_us for one in back), later[-1].end_us)
                yield Absence(pod, "unreachable", second.start_us, end_us)


def _iter_missed_seconds(
    past: CustomerPast, departure: Departure, seconds: Sequence[Second]
) -> Iterator[Second]:
    """Yield the seconds until a Pod is back, is deleted, or has been made up for by another."""
    pod = departure.pod
    deletion = _find_step(past.question, pod, past.question.time_us, *DELETIONS)
    full_count = len(past.find_report(departure.time_us - SECOND_US).rules.pods)
    has_left = False
    for second in seconds:
        if deletion and departure.time_us <= deletion.time_us <= second.start_us:
            return
        if pod in second.capacities_per_s:
            # It takes a while until a failure reaches the rules.
            if has_left or second.start_us > departure.end_us + LAG_US:
                return
        elif has_left and pod not in second.work and len(second.capacities_per_s) >= full_count:
            return
        else:
            has_left = True
            yield second


def describe_departures(
    departures: Sequence[Departure], costly: Collection[Departure]
) -> dict[object, Entry]:
    """Return one entry for each kind of departure, from the first costly one to the last."""
    groups: dict[object, list[Departure]] = {}
    for departure in departures:
        if departure in costly or departure.kind in groups:
            groups.setdefault(departure.kind, []).append(departure)
    for group in groups.values():
        while group[-1] not in costly:
            group.pop()
    return {kind: _describe_group(*group) for kind, group in groups.items()}


def _describe_group(first: Departure, *others: Departure) -> Entry:
    entry = Entry(first.time_us, first.text, first.step, first.line)
    if not others or first.reason == "node down":
        return entry
    end = write_time(others[-1].time_us)
    templates = "The same happens to {pods} by {end}.", "到 {end}为止，{pods} 也是如此。"
    if len({departure.pod for departure in (first, *others)}) <= len(others):
        templates = (
            "This happens {times} by {end}, to {pods}.",
            "到 {end}为止，这种情况又发生了 {count} 次，涉及 {pods}。",
        )
    elif end == write_time(first.time_us):
        templates = "The same happens to {pods}.", "{pods} 也是如此。"
    pods = name_pods(departure.pod for departure in others)
    times = plural(len(others), "more time")
    repeats = say(*templates, pods=pods, end=end, times=times, count=len(others))
    return entry._replace(text=sentences(first.text, repeats))


def _read_stop(question: Question, stop: StopRow) -> Departure:
    finding = stop.finding
    if not finding:
        templates = (
            "{node} goes down. Its Pods stay endpoints until the control plane notices that.",
            "{node} 宕机。在控制平面发现之前，它上面的 Pod 仍然是端点。",
        )
        line = find_line(question, "stop", stop.time_us, target=stop.node)
        text = say(*templates, node=stop.node)
        return Departure(stop.time_us, stop.pod, "node down", text, stop.time_us, line=line)
    departure = None
    if finding.reason != "killed" and "stop" in finding:
        departure = _read_kubelet_stop(question, stop.pod, finding.stop)
    elif finding.reason != "killed" and not finding.is_restartable:
        # A queue has no findings from before its first request.
        departure = _find_deletion(question, stop.pod, stop.time_us)
    if departure is None:
        return _read_exit(question, stop)
    if finding.reason == "sigkill":
        templates = (
            "{text} Its grace period ends {delay} later, and it gets SIGKILL.",
            "{text}{delay}后宽限期结束，它收到 SIGKILL。",
        )
        delay = write_time(stop.time_us - departure.time_us)
        departure = departure._replace(text=say(*templates, text=departure.text, delay=delay))
    return departure._replace(end_us=stop.time_us)


def _read_exit(question: Question, stop: StopRow) -> Departure:
    finding = stop.finding
    text = describe_exit(label_name(stop.pod), finding).text
    reason = f"exit {finding.reason} {finding.code}"
    departure = Departure(stop.time_us, stop.pod, reason, text, stop.time_us)
    if finding.reason != "killed":
        line = blame_image(question, finding.image, stop.time_us, "exit", "memory")
        return departure._replace(line=line)
    return _cite_step(question, departure, _find_step(question, stop.pod, stop.time_us, "kill"))


def _find_deletion(question: Question, pod: str, time_us: int) -> Departure | None:
    step = _find_step(question, pod, time_us, *DELETIONS)
    if step is None:
        return None
    text = say("{pod} is deleted.", "{pod} 被删除。", pod=label_name(pod))
    return _cite_step(question, Departure(step.time_us, pod, "deleted", text, step.time_us), step)


def _read_kubelet_stop(question: Question, pod: str, stop: Frozen) -> Departure:
    time_us = stop.time_ms * MILLISECOND_US
    is_deleted = stop.reason == "deleted"
    if is_deleted and (deletion := _find_deletion(question, pod, time_us + MILLISECOND_US)):
        return deletion
    templates = "The kubelet stops the container of {pod}.", "kubelet 停止 {pod} 的容器。"
    text = sentences(say(*templates, pod=label_name(pod)), *list_stop_causes(stop))
    is_overloaded = stop.get("probe", Frozen()).get("reason") == "queued"
    return Departure(time_us, pod, stop.reason, text, time_us, is_overloaded)


def _iter_withdrawals(past: CustomerPast) -> Iterator[Departure]:
    """Yield the running containers that have left the rules."""
    previous_pods: tuple[str, ...] = ()
    for report in past.reports:
        for queue in report.queues:
            if queue.pod not in previous_pods or queue.pod in report.rules.pods:
                continue
            if "stop" in queue.findings:
                yield _read_kubelet_stop(past.question, queue.pod, queue.findings.stop)
            elif step := _find_step(past.question, queue.pod, report.step.time_us, "unready"):
                departure = _read_unreadiness(queue.pod, Frozen(), step.time_us)
                yield _cite_step(past.question, departure, step)
            elif probe := queue.findings.get("readiness"):
                yield _read_unreadiness(queue.pod, probe, probe.time_ms * MILLISECOND_US)
        previous_pods = report.rules.pods


def _read_unreadiness(pod: str, probe: Frozen, time_us: int) -> Departure:
    templates = "The readiness probe of {pod} fails.", "{pod} 的就绪探针失败。"
    text = sentences(say(*templates, pod=label_name(pod)), *list_probe_causes(probe))
    return Departure(time_us, pod, "readiness", text, time_us, probe.get("reason") == "queued")


# -- lines -----------------------------------------------------------------------------------------


def find_line(
    question: Question, kind: str, time_us: int, *, target: str = ""
) -> LineRecord | None:
    """Return the latest line of a kind that has had an effect by some time."""
    lines = (
        line
        for line in reversed(question.script)
        if line.kind == kind and line.outcome == DONE and line.time_us <= time_us
        if not target or target in line.targets
    )
    return next(lines, None)


def blame_image(question: Question, image: str, time_us: int, *aspects: str) -> LineRecord | None:
    """Return the line that describes an image at some time, if it sets one of these aspects."""
    line = find_line(question, "image", time_us, target=image)
    return line if line and set(aspects) & set(line.arguments.get("aspects", ())) else None


def _find_step(question: Question, pod: str, time_us: int, *kinds: str) -> Step | None:
    """Return the latest step of these kinds that has concerned a Pod by some time."""
    steps = [
        step
        for step in question.list_steps(*kinds)
        if step.time_us <= time_us and _is_about(step, pod) and not _is_confirmation(step)
    ]
    return steps[-1] if steps else None


def _is_confirmation(step: Step) -> bool:
    """Return whether a kubelet only removes a Pod that has been deleted before."""
    return step.actor.startswith("kubelet/")


def _cite_step(question: Question, departure: Departure, step: Step | None) -> Departure:
    """Add a step, and the line to which the recorded causes of that step lead."""
    cause = step
    while cause is not None and question.script.find_line(cause.index) is None:
        index = cause.detail.get("because", -1)
        cause = question.run[index] if index >= 0 else None
    line = None if cause is None else question.script.find_line(cause.index)
    return departure._replace(line=line, step=None if step is None else step.index)


def _is_about(step: Step, pod: str) -> bool:
    name = step.detail.get("object", "")
    return step.actor == pod or (name.startswith("Pod/") and name.endswith(f"/{pod}"))
