"""The outages of a Service: how many requests each reason has cost, and what was behind it.

The facts are the `Losses` of `kube.sim.clients`. A run that was saved without them only has the
first loss of each outage.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.customers.records import has_arrivals
from k8sedu.kube.customers.views.words import write_time
from k8sedu.kube.proxy.views.in_cluster.causes import FAILURES
from k8sedu.kube.proxy.views.runs.syncs import format_period
from k8sedu.kube.views.cluster.requests import (
    count_requests,
    describe_loss,
    find_outage,
)
from k8sedu.kube.views.explaining.causes import trace_back
from k8sedu.kube.views.explaining.entries import describe_line, describe_step
from k8sedu.kube.views.explaining.past import MANAGER, Past, read_state
from k8sedu.language import Words, join_with_commas, say, sentences
from k8sedu.stage.explanation import Entry
from k8sedu.trace import Frozen, Step
from k8sedu.trace.script import DONE

MAX_GROUPS = 12
"""How many of an outage's groups of losses are traced back."""
MIN_SHARE = 0.1
"""The minimum sync period is a cause if it accounts for this share of the losses."""
MIN_DETECTION_US = 40_000_000
"""No release marks a silent node as not ready any sooner."""
IMAGE_ASPECTS = frozenset(("exit", "probes", "memory"))
"""What an `image` line can set to keep a Pod from serving."""


class Story(NamedTuple):
    """The entries about one outage, the most important first."""

    essentials: list[Entry]
    """Its count, and one entry for each fault or line that has caused losses."""
    details: list[Entry]
    has_cause: bool


def explain_outage(past: Past, name: str, loss: Step, updates: list[Step]) -> Story:
    """Return the causes of all losses in the series that begins with this step. `updates` are the
    changes of the Service's endpoints.
    """
    groups = sorted(_list_groups(past, loss), key=lambda group: -group.lost)
    firsts = {group.failure: group for group in sorted(groups, key=lambda group: -group.first_us)}
    causes = [
        entry
        for group in dict.fromkeys([*groups[:MAX_GROUPS], *firsts.values()])
        for entry in _explain_group(past, name, group, updates)
    ]
    # A line that deletes ten Pods needs only one entry.
    by_line = {(entry.line, entry.time_us): entry for entry in reversed(causes) if entry.line}
    roots = [entry for entry in causes if entry in by_line.values()]
    beginnings = [
        Entry(group.first_us, describe_loss(loss.detail.service, group.failure, group.node))
        for group in firsts.values()
        if group.first_us > loss.time_us
    ]
    if has_arrivals(past.run, loss.detail.service, past.time_us):
        beginnings = []  # they would seem to be about customers, and the summary counts them
    summary = sum_up_outage(past, loss)
    first = describe_step(past, loss)
    others = [entry for entry in causes if not entry.line]
    essentials = [*(summary or [first]), *(roots or others[:1])]
    return Story(essentials, [first, *reversed(beginnings), *others], has_cause=bool(causes))


def find_recovery(past: Past, loss: Step) -> Step | None:
    """Return the step with which the series of losses that begins with this step counts as over."""
    answers = (step for step in past.list_steps("answered") if step > loss)
    return next((step for step in answers if step.detail.service == loss.detail.service), None)


def _list_groups(past: Past, loss: Step) -> list[Frozen]:
    service = loss.detail.service
    end = find_recovery(past, loss)
    if end is None and past.now.time_us < past.time_us and past.now.index + 1 < len(past.run):
        # A loss is not a step, so only the next frame has those since the last step.
        end = past.run[past.now.index + 1]
    outage = find_outage(end or past.now, service)
    first = Frozen(
        failure=outage.get("first_failure", ""),
        holdup="",
        node=loss.actor.partition("/")[2],
        endpoint=loss.detail.endpoint,
        after_step=loss.index,
        first_us=loss.time_us,
        last_us=loss.time_us,
        lost=1,
    )
    return [group for group in outage.get("losses", [first]) if group.first_us <= past.time_us]


# -- counts ----------------------------------------------------------------------------------------


def sum_up_outage(past: Past, loss: Step) -> list[Entry]:
    """Return how many requests the series that begins with this step has lost, at the time of its
    latest loss.
    """
    service = loss.detail.service
    end = find_recovery(past, loss)
    outage = find_outage(end or past.now, service)
    if not outage:
        return [describe_step(past, end)] if end else []
    if end is None and outage.lost == 1:
        return []
    templates = (
        "So far, this outage has lost {requests}{reasons}.",
        "到这时为止，这次中断丢了 {requests}{reasons}。",
    )
    if has_arrivals(past.run, service, past.time_us):
        # The customers lead the explanation, so this entry may be the only one about the outage.
        templates = (
            "Apart from the customers, the built-in clients have lost {requests} since"
            " {start}{reasons}.",
            "除顾客之外，内置客户端从 {start}起丢了 {requests}{reasons}。",
        )
    elif end is not None:
        templates = (
            "This outage ends here. It has lost {requests}{reasons}.",
            "这次中断到此结束，共丢了 {requests}{reasons}。",
        )
    groups = outage.get("losses", ())
    requests = count_requests(past.run, service, outage.lost)
    start = write_time(loss.time_us)
    text = say(*templates, requests=requests, start=start, reasons=_count_by_reason(groups))
    return [Entry(outage.last_us, sentences(text, *_count_waiting(past, groups)))]


def _count_by_reason(groups: Sequence[Frozen]) -> Words:
    counts: Counter[str] = Counter()
    for group in groups:
        counts[group.failure] += group.lost
    if not counts:
        return Words("", "")
    if len(counts) == 1:
        return say(", because {why}", "，因为{why}", why=FAILURES[groups[0].failure])
    shares = (
        say("{n} because {why}", "{n} 个是因为{why}", n=count, why=FAILURES[failure])
        for failure, count in counts.most_common()
    )
    return say(": {x}", "：{x}", x=join_with_commas(shares, Words("; ", "；")))


def _count_waiting(past: Past, groups: Sequence[Frozen]) -> Iterator[Words]:
    count = sum(group.lost for group in groups if group.holdup == "min_sync_period")
    if count and count >= MIN_SHARE * sum(group.lost for group in groups):
        yield say(
            "For {n} of the losses, the rules were stale because kube-proxy was waiting for its"
            " minimum sync period of {period} to pass.",
            "其中 {n} 个丢失时，kube-proxy 正在等 {period}的最小同步周期过去，所以规则已经过时。",
            n=count,
            period=format_period(past.run.parameters.proxy_sync_ms),
        )


# -- causes ----------------------------------------------------------------------------------------


def describe_cause(past: Past, step: Step) -> Entry:
    """Return the entry of a step. For a Service's new selector, it says what that is."""
    entry = describe_step(past, step)
    name = step.detail.get("object", "")
    is_edit = step.kind == "update" and name.startswith("Service/")
    if not is_edit or not past.has_changed(step, "selector"):
        return entry
    selector = read_state(step, name).selector
    labels = ",".join(f"{key}={value}" for key, value in selector.items())
    remark = say("Its selector is now {x}.", "它的选择算符现在是 {x}。", x=labels)
    return entry._replace(text=sentences(entry.text, remark)) if labels else entry


def _explain_group(past: Past, name: str, group: Frozen, updates: list[Step]) -> list[Entry]:
    """Return what has led to some losses."""
    start = past.steps[group.after_step]
    steps: list[Step | None] = []
    entries: list[Entry] = []
    if group.failure in {"", "client cut off"} or group.holdup == "cut off":
        steps += past.list_outages(group.node, at=start)
    if not group.failure or group.holdup == "stopped":
        steps += past.list_outages(f"kube-proxy/{group.node}", "kube-proxy", at=start)
    if group.failure == "client cut off":
        pods = []
    elif group.endpoint:
        pods = _find_listed_pod(name, group.endpoint, updates, start)
    else:
        pods = _list_removed_pods(past, name, group, updates)
    for pod, moment in pods:
        reasons = _list_withdrawal_causes(past, name, pod, moment, group.failure)
        steps += reasons
        # Without a fault or a line to blame, the Pod has failed by itself.
        is_own_fault = all(step is None or step.kind == "status" for step in reasons)
        if is_own_fault and group.failure != "port closed":
            entries += _blame_images(past, read_state(moment, pod).get("images", ()), group)
        # The controller would have removed a Pod that is still listed, or added another one.
        is_noticeable = (
            group.failure not in {"node down", "node cut off"}
            or group.last_us - group.first_us >= MIN_DETECTION_US
        )
        if any(reasons) and is_noticeable and (not group.endpoint or _is_listed(name, pod, moment)):
            steps += _list_manager_stops(past, group)
    if group.failure in {"port closed", "no local endpoints"} and not any(steps):
        edits = [step for step in past.list_life(name, start) if step.kind == "update"]
        steps += [step for step in edits if step.index == _find_last_sync_cause(past, start)]
    return [describe_cause(past, step) for step in trace_back(past, *steps)] + entries


def _find_last_sync_cause(past: Past, moment: Step) -> int:
    """Return the index of the command that has led to the latest sync of a kube-proxy."""
    step = max((step for step in past.list_steps("synced") if step <= moment), default=moment)
    while not past.script.find_line(step.index) and step.detail.get("because", -1) >= 0:
        step = past.steps[step.detail.because]
    return step.index


def _is_listed(name: str, pod: str, step: Step) -> bool:
    return pod.removeprefix("Pod/") in read_state(step, name).get("endpoints", ())


def _blame_images(past: Past, images: Sequence[str], group: Frozen) -> list[Entry]:
    """Return the lines that make these images fail in a way that fits some losses."""
    return [
        describe_line(line)
        for line in past.script
        if line.kind == "image" and line.outcome == DONE and line.time_us <= group.last_us
        if set(line.targets) & set(images)
        if set(line.arguments.get("aspects", ())) & IMAGE_ASPECTS
    ]


def _find_reboot(past: Past, pod: str, node: str, moment: Step) -> list[Step]:
    """Return the crash of a node that is back, if it has not run a Pod again before a step."""
    faults = past.list_faults(node, until=moment)
    stops = past.list_outages(node, at=faults[-2], kinds=("stop",)) if faults[1:] else []
    reports = (step for step in past.list_life(pod, moment) if stops and faults[-1] < step)
    has_recovered = any(read_state(step, pod).get("ready") for step in reports)
    is_older = bool(stops) and all(step < stops[0] for step in past.list_life(pod, moment)[:1])
    return stops if is_older and not has_recovered else []


def _list_manager_stops(past: Past, group: Frozen) -> list[Step]:
    """Return the faults that have kept the controllers from acting during these losses."""
    start = past.steps[group.after_step]
    later_faults = [
        step for step in past.list_faults(MANAGER) if start < step and step.time_us < group.last_us
    ]
    return [
        fault
        for moment in (start, *later_faults)
        for fault in (*past.list_outages(MANAGER, at=moment), *past.list_api_outages(moment))
    ]


def _find_listed_pod(
    name: str, endpoint: str, updates: list[Step], moment: Step
) -> list[tuple[str, Step]]:
    """Return the Pod that was last listed with the address of an endpoint, if there is one."""
    address = endpoint.rpartition(":")[0] or endpoint
    pods = [
        (f"Pod/{key}", moment)
        for step in updates
        if step <= moment
        for key in read_state(step, name).get("endpoints", ())
        if read_state(step, f"Pod/{key}").get("ip") == address
    ]
    return pods[-1:]


def _list_removed_pods(
    past: Past, name: str, group: Frozen, updates: list[Step]
) -> list[tuple[str, Step]]:
    """Return the Pods whose removal has left some clients without an endpoint, with its step."""
    is_local = group.failure == "no local endpoints"
    removed: list[tuple[str, Step]] = []
    stories: list[tuple[Step, list[tuple[str, Step]]]] = []
    for step in (step for step in updates if step.time_us <= group.last_us):
        before, after = (
            [
                f"Pod/{key}"
                for key in state.get("endpoints", ())
                if not is_local or _find_node(past, f"Pod/{key}", step) == group.node
            ]
            for state in (past.read_before(step, name), read_state(step, name))
        )
        if set(after) - set(before):
            removed = []
        removed += [(pod, step) for pod in before if pod not in after]
        if before and not after:
            stories.append((step, removed))
    earlier = [pods for step, pods in stories if step.index <= group.after_step]
    later = [pods for step, pods in stories if step.index > group.after_step]
    return [pod for pods in (*earlier[-1:], *later) for pod in reversed(pods)][:MAX_GROUPS]


def _find_node(past: Past, pod: str, moment: Step) -> str:
    """Return the node of a Pod, which may be gone by then."""
    states = (read_state(step, pod) for step in reversed(past.list_life(pod, moment)))
    return next((str(state.node) for state in states if state), "")


def _list_withdrawal_causes(
    past: Past, name: str, pod: str, moment: Step, failure: str
) -> list[Step | None]:
    """Return why a Pod did not serve a Service at a step."""
    node = _find_node(past, pod, moment)
    if failure in {"node down", "node cut off"}:
        kind = "stop" if failure == "node down" else "cut off"
        return [*past.list_outages(node, at=moment, kinds=(kind,))]
    if failure == "port closed":
        return []
    if deletion := past.find_deletion(pod, moment):
        return [deletion]
    state = read_state(moment, pod)
    if state and not state.ready:
        report = past.find_change(pod, "ready", until=moment)
        outages = past.list_node_outages(node, moment)
        return [*outages, *_find_reboot(past, pod, node, report or moment), report]
    if failure in {"no pod", "no response"}:
        return [*_find_reboot(past, pod, node, moment)]
    if not failure and (outages := past.list_outages(node, at=moment)):
        return [*outages]
    edits = (
        past.find_change(name, "selector", until=moment),
        past.find_change(pod, "labels", until=moment),
    )
    return [max((step for step in edits if step and step.kind == "update"), default=None)]
