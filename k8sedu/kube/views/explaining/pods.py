"""Why a Pod is Pending, not ready, restarted, evicted or deleted, and why it is on its node."""

from __future__ import annotations

from k8sedu.kube.views.explaining.entries import (
    UNREACHABLE,
    describe_assumptions,
    describe_chain,
    describe_events,
    describe_history,
    describe_line,
    describe_obstacle,
    describe_step,
    describe_unbound_claim,
    title_object,
    write_state,
)
from k8sedu.kube.views.explaining.past import SCHEDULER, Past, read_state
from k8sedu.kube.views.looks import POD_LOOKS, pod_state
from k8sedu.language import Words, plural, say
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import LineRecord, Step
from k8sedu.trace.script import DONE

EXITS = ("Error", "OOMKilled", "Completed")
"""What kubectl shows between the end of a container and its back-off."""
START_EVENTS = ("Failed", "ErrImageNeverPull", "InspectFailed")
VOLUME_EVENTS = ("FailedMount", "FailedAttachVolume")


def explain_pod(past: Past, name: str) -> Answer:
    """Explain a Pod that exists."""
    life = past.list_life(name)
    placement = [step for step in life if step.kind in {"create", "bind"}]
    causes = list_troubles(past, name)
    if not causes and read_state(past.now, name).ready:
        causes = describe_chain(past, *placement, past.find_change(name, "ready"))
    # The reports of a crash loop would push everything else out of the history.
    reports = [step for step in life if step.kind == "status"]
    others = [step for step in life if step.kind != "status"]
    sessions = (line for line in past.script if "executes" in line.arguments and not line.is_futile)
    others += [
        past.steps[line.steps[0]] for line in sessions if name in line.targets and line.steps
    ]
    history = describe_history(past, [*others, *reports[-2:], *_list_refusals(past, name)[-1:]])
    history += map(describe_line, _list_image_lines(past, name, past.now))
    return Answer(describe_pod(past, name), causes + describe_assumptions(past, [name]), history)


def describe_pod(past: Past, name: str) -> Words:
    """Return the state of a Pod as kubectl shows it, and what the API server does not know."""
    pod = read_state(past.now, name)
    facts: list[str | Words] = [pod.phase]
    if pod.phase == "Running":
        facts.append(POD_LOOKS["Ready" if pod.ready else "Running"].words)
    facts.append(
        say("on {n}", "在 {n} 上", n=pod.node) if pod.node else Words("no node", "没有节点")
    )
    if pod.restarts:
        facts.append(Words(plural(pod.restarts, "restart"), f"重启 {pod.restarts} 次"))
    if pod_state(pod, past.frame.nodes.get(pod.node)) == "Gone":
        facts.append(
            Words("but that machine is off and runs nothing", "但那台机器已关机，没有容器在运行")
        )
    elif past.list_node_outages(pod.node):
        facts.append(Words("but its kubelet does not report", "但它的 kubelet 没有上报"))
    return write_state(title_object(name), *facts)


def is_troubled(past: Past, name: str) -> bool:
    """Return whether a Pod has done anything but start, and then stay ready or complete."""
    pod = read_state(past.now, name)
    is_well = pod_state(pod) == "Ready" or (pod.phase == "Completed" and not pod.counts)
    return not is_well or bool(pod.restarts or past.list_node_outages(pod.node))


def list_troubles(past: Past, name: str) -> list[Entry]:
    """Return why a Pod is not simply ready."""
    pod = read_state(past.now, name)
    if deletion := past.find_deletion(name):
        return describe_chain(past, deletion) + (_explain_slow_stop(past, name) if pod else [])
    if not pod or not is_troubled(past, name):
        return []
    if not pod.node:
        return _explain_pending(past, name)
    outages = past.list_node_outages(pod.node)
    if outages and pod.counts:
        taints = read_state(past.now, f"Node/{pod.node}").get("taints", ())
        taintings = [
            past.find_tainting(pod.node, taint) for taint in taints if taint == UNREACHABLE
        ]
        marks = [
            step for step in past.list_life(name) if step > outages[0] and step.kind == "status"
        ]
        return describe_chain(past, *outages, *taintings, *marks[:1])
    report = past.find_change(name, "phase", "ready", "node")
    if report is None:
        return []
    if pod.phase in {*EXITS, "CrashLoopBackOff"}:
        return _explain_exit(past, name, report)
    restart = past.find_change(name, "restarts") if pod.restarts else None
    entries = _explain_exit(past, name, restart) if restart else []
    return entries if pod.ready else entries + _explain_unready(past, name, report)


def _explain_slow_stop(past: Past, name: str) -> list[Entry]:
    """Return why a deleted Pod still exists."""
    pod = read_state(past.now, name)
    if outages := past.list_node_outages(pod.node):
        forms = (
            "The Pod stays until the kubelet on {n} confirms that its containers have stopped.",
            "在 {n} 上的 kubelet 确认容器已经停止之前，这个 Pod 会一直存在。",
        )
        return [*describe_chain(past, *outages), Entry(past.time_us, say(*forms, n=pod.node))]
    running = read_state(past.now, f"Node/{pod.node}").get("runs", ())
    if name.removeprefix("Pod/") in running:
        return _blame_image(past, name, "stop", past.now)
    return describe_obstacle(past, name)


def _list_refusals(past: Past, name: str) -> list[Step]:
    first, *_ = past.list_life(name) or past.steps
    refusals = past.list_steps("unschedulable")
    return [step for step in refusals if step > first and f"Pod/{step.detail.pod}" == name]


def _explain_pending(past: Past, name: str) -> list[Entry]:
    outages = [*past.list_outages(SCHEDULER), *past.list_api_outages()]
    refusals = _list_refusals(past, name)
    if not refusals:
        return describe_chain(past, *outages) or describe_obstacle(past, name)
    refusal = refusals[-1]
    entries = describe_chain(past, *_list_node_writes(past, refusal), refusal, *outages)
    if "unbound immediate" in refusal.detail.message:
        for claim in read_state(past.now, name).mounts:
            entries += describe_unbound_claim(past, claim)
    return entries


def _list_node_writes(past: Past, refusal: Step) -> list[Step | None]:
    """Return the cordons and taints for which the scheduler has refused a Pod."""
    message = refusal.detail.message
    writes = []
    taints_by_node = {}
    for name, node in refusal.expect_frame().nodes.items():
        if node.unschedulable and "were unschedulable" in message:
            writes.append(past.find_change(f"Node/{name}", "unschedulable", until=refusal))
        elif taints := [taint for taint in node.taints if not taint.endswith("PreferNoSchedule")]:
            taints_by_node[name] = taints
    # The message only counts the nodes. If it counts fewer, the Pod tolerates some of the taints.
    if f" {len(taints_by_node)} node(s) had untolerated" in message:
        for name, taints in taints_by_node.items():
            if len({taint.rpartition(":")[0] for taint in taints}) == 1:
                writes.append(past.find_tainting(name, taints[0], refusal))
    return writes


def _explain_exit(past: Past, name: str, report: Step) -> list[Entry]:
    """Return why a container has ended, given the report of its end or of its restart."""
    life = past.list_life(name, report)
    pod = read_state(report, name)
    # The container that has ended was started with the previous restart, or with the Pod.
    start = max(
        (step for step in life[:-1] if past.has_changed(step, "restarts", "node")), default=life[0]
    )
    entries = [describe_step(past, report)]
    faults = [step for step in past.list_faults(pod.node, until=report) if step > start]
    node = f"Node/{pod.node}"
    reboot = [
        step
        for step in faults
        if past.read_before(step, node).get("has_power") != read_state(step, node).get("has_power")
    ]
    if reboot:
        return describe_chain(past, *reboot[-2:]) + entries
    exits = [step for step in life if step >= start and read_state(step, name).phase in EXITS]
    last_exit = read_state(exits[-1], name).phase if exits else ""
    if last_exit == "Completed" and pod.phase == "CrashLoopBackOff":
        entries.clear()  # its caption would call this a crash
    entries += describe_chain(past, *exits[-1:])
    # The frame of the previous restart has the events that led to that restart.
    since = past.steps[min(start.index + 1, report.index)]
    events = past.list_events(name, "Killing", "FailedPostStartHook", since=since, until=report)
    if kills := [event for event in events if not event.message.startswith("Stopping")]:
        probes = past.list_events(name, "Unhealthy", since=since, until=report)
        fatal_probes = [event for event in probes if not event.message.startswith("Readiness")]
        lines = _blame_image(past, name, "probes", report) if fatal_probes else []
        return lines + describe_events([*fatal_probes, *kills]) + entries
    lines = _blame_image(past, name, "exit", report)
    if last_exit == "OOMKilled":
        lines = _blame_image(past, name, "memory", report) or lines
    return lines + entries if lines else entries + describe_obstacle(past, name)


def _explain_unready(past: Past, name: str, report: Step) -> list[Entry]:
    """Return why the containers of a Pod do not start, are not ready, or were evicted."""
    state = pod_state(read_state(past.now, name))
    since = past.find_change(name, "ready", "node") or report
    if state == "Running":
        aspect = "probes"
        probes = past.list_events(name, "Unhealthy", since=since)
        events = [event for event in probes if not event.message.startswith("Liveness")]
    elif state == "Evicted":
        aspect = "usage"
        events = past.list_events(name, "Evicted", since=past.list_life(name)[0])
    elif state == "ContainerCreating":
        aspect = "pull"
        events = past.list_events(name, *VOLUME_EVENTS, since=report)
    else:
        aspect = "pull" if state == "ImagePullBackOff" else ""
        events = past.list_events(name, *START_EVENTS, since=since)
    chain = describe_chain(past, report)
    # A full disk, not the image, is to blame if the chain has led to it.
    is_node_fault = state == "Evicted" and any(entry.line for entry in chain)
    lines = [] if is_node_fault else _blame_image(past, name, aspect, past.now)
    outages = describe_chain(past, *past.list_api_outages()) if state != "Evicted" else []
    reasons = lines + describe_events(events) + outages
    return reasons + chain if reasons else chain + describe_obstacle(past, name)


def _list_image_lines(past: Past, name: str, at: Step) -> list[LineRecord]:
    """Return the latest `image` line for each image of a Pod."""
    images = read_state(at, name).images
    lines = {
        line.arguments.image: line
        for line in past.script
        if line.kind == "image" and line.outcome == DONE and line.position <= at.index
    }
    return [line for image, line in lines.items() if image in images]


def _blame_image(past: Past, name: str, aspect: str, at: Step) -> list[Entry]:
    """Return the `image` lines that set one aspect of a Pod's containers, such as their exit."""
    lines = _list_image_lines(past, name, at)
    return [describe_line(line) for line in lines if aspect in line.arguments.get("aspects", ())]
