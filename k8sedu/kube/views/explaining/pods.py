"""Why a Pod is Pending, not ready, restarted, evicted or deleted, and why it is on its node.

What happens inside a Pod comes from its kubelet's findings, in the words of the Pod's own picture.
"""

from collections.abc import Collection, Iterator
from math import inf

from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import list_reports
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.findings import POD
from k8sedu.kube.kubelet.views.endings import (
    describe_drain,
    describe_exit,
    describe_reaction,
    describe_stop,
)
from k8sedu.kube.kubelet.views.obstacles import (
    describe_deadline,
    describe_missed_restart,
    describe_start_obstacle,
    list_pod_obstacles,
)
from k8sedu.kube.kubelet.views.probe_causes import describe_failure, describe_throttling
from k8sedu.kube.kubelet.views.troubles import read_eviction
from k8sedu.kube.views.cluster.findings import read_findings
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.explaining.entries import (
    UNREACHABLE,
    describe_assumptions,
    describe_chain,
    describe_events,
    describe_history,
    describe_line,
    describe_obstacle,
    describe_unbound_claim,
    title_object,
    write_state,
)
from k8sedu.kube.views.explaining.past import SCHEDULER, Past, read_state
from k8sedu.kube.views.looks import POD_LOOKS, pod_state
from k8sedu.language import Words, plural, say
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Frozen, LineRecord, Step
from k8sedu.trace.script import DONE

SCRIPTED_FAILURES = ("slow", "queued", "hung", "loading", "status", "unhealthy")
"""The reasons for a failed probe that an `image` line can set."""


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
    others += _list_harms(past, name, "hang", "crash container")
    history = describe_history(past, [*others, *reports[-2:], *_list_refusals(past, name)[-1:]])
    images = read_state(past.now, name).images
    history += map(describe_line, _list_image_lines(past, images, past.time_us))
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
    elif pod.node and past.list_api_outages():
        facts.append(Words("all as last reported", "以上是最后一次上报的状态"))
    return write_state(title_object(name), *facts)


def is_troubled(past: Past, name: str) -> bool:
    """Return whether a Pod has done anything but start, and then stay ready or complete."""
    pod = read_state(past.now, name)
    is_well = pod_state(pod) == "Ready" or (pod.phase == "Completed" and not pod.counts)
    # A Pod that is stopped at its deadline shows as Completed if its containers exit with code 0.
    was_stopped = "end" in _find_findings(past, name).get(POD, ())
    if not is_well or was_stopped:
        return True
    return bool(pod.restarts or past.list_node_outages(pod.node) or _explain_hang(past, name))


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
    hang = _explain_hang(past, name)
    return hang if hang and not pod.restarts else _explain_report(past, name) + hang


def _explain_report(past: Past, name: str) -> list[Entry]:
    """Return the latest report of a Pod's kubelet, and what has led to it."""
    pod = read_state(past.now, name)
    report = past.find_change(name, "phase", "ready", "node")
    if report is None:
        return []
    findings = _find_findings(past, name)
    causes = _list_findings(past, name, findings)
    has_exit = any("exit" in topics for topics in findings.values())
    if pod.restarts and not has_exit:  # a machine that loses power forgets how its containers ended
        causes += _explain_reboot(past, name)
    restart = past.find_change(name, "restarts") if pod.restarts else None
    reports = (restart, max(restart, report)) if pod.ready and restart else (report,)
    chain = describe_chain(past, *reports)
    if pod.phase == "Evicted" and not any(entry.line for entry in chain):
        # A full disk, not the image, is to blame if the chain has led to it.
        causes += blame_images(past, pod.images, "usage", report.time_us)
    if pod_state(pod) == "ContainerCreating":
        causes += describe_events(past.list_events(name, "FailedAttachVolume", since=report))
    if not causes and not pod.ready:
        causes = describe_chain(past, *past.list_api_outages())
    has_line = any(entry.line for entry in causes)
    needs_obstacle = not causes or (_is_up_to_a_program(findings) and not has_line)
    return causes + chain + (describe_obstacle(past, name) if needs_obstacle else [])


def _explain_hang(past: Past, name: str) -> list[Entry]:
    """Return the line that makes a ready Pod hang now. No finding says so unless a probe fails."""
    pod = read_state(past.now, name)
    image_lines = _list_image_lines(past, pod.images, past.time_us)
    hangs = _list_harms(past, name, "hang")
    if not (image_lines or hangs) or pod_state(pod) != "Ready" or past.list_api_outages():
        return []
    findings = _find_findings(past, name).values()
    report = past.find_change(name, "ready", "restarts")
    # A CPU limit slows a program down, and an exit may be later than the latest report.
    if report is None or any(topics.keys() & {"cpu", "stop"} for topics in findings):
        return []
    if any(1_000 * topics.exit.time_ms > report.time_us for topics in findings if "exit" in topics):
        return []
    text = say(
        "{pod} hangs, but still counts as ready. A kubelet notices a hang only through"
        " probes that fail.",
        "{pod} 卡死了，却仍算就绪。kubelet 只能通过失败的探针发现卡死。",
        pod=_label(name, POD),
    )
    if hangs and hangs[-1].time_us > report.time_us:
        return [*describe_chain(past, hangs[-1]), Entry(past.time_us, text)]
    # The containers have started between the Pod's creation and that report.
    least_ms = (past.time_us - report.time_us) // 1_000
    most_ms = (past.time_us - pod.created_us) // 1_000
    for line in image_lines:
        if _hangs_throughout(line, least_ms, most_ms):
            return [describe_line(line), Entry(past.time_us, text)]
    return []


def _list_harms(past: Past, name: str, *kinds: str) -> list[Step]:
    """Return the steps in which lines of these kinds have hit a Pod's containers."""
    lines = (line for line in past.script if line.kind in kinds and name in line.targets)
    return [past.steps[line.steps[0]] for line in lines if line.steps and not line.is_futile]


def _hangs_throughout(line: LineRecord, since_ms: int, until_ms: int) -> bool:
    """Return whether an `image` line makes a container hang between two times after its start."""
    scenario = read_scenario(f"image {line.arguments.image}: {line.arguments.behavior}")
    return any(
        behavior.answer("readiness", since_ms) is None
        and (behavior.changes_after_ms("readiness", since_ms) or inf) > until_ms
        for behavior in scenario.behaviors.values()
    )


def _explain_slow_stop(past: Past, name: str) -> list[Entry]:
    """Return why a deleted Pod still exists."""
    pod = read_state(past.now, name)
    if outages := past.list_node_outages(pod.node):
        rule = Words(
            "A deleted Pod stays until its kubelet confirms that its containers have stopped.",
            "在 kubelet 确认容器已经停止之前，被删除的 Pod 一直存在。",
        )
        return [*describe_chain(past, *outages), Entry(past.time_us, rule)]
    stops = [
        entry
        for container, topics in _find_findings(past, name).items()
        if "stop" in topics
        for entry in _explain_stop(past, name, container, topics.stop, is_over=False)
    ]
    return stops or describe_chain(past, *past.list_api_outages()) or describe_obstacle(past, name)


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


def _explain_reboot(past: Past, name: str) -> list[Entry]:
    """Return the latest crash and start of a Pod's machine during the Pod's life."""
    node = read_state(past.now, name).node
    first, *_ = past.list_life(name) or past.steps
    switches = [
        step
        for step in past.list_faults(node)
        if step > first
        if past.read_before(step, f"Node/{node}").get("has_power")
        != read_state(step, f"Node/{node}").get("has_power")
    ]
    return describe_chain(past, *switches[-2:])


# -- what the kubelet has found --------------------------------------------------------------------


def _find_findings(past: Past, name: str) -> Frozen:
    """Return container → topic → finding. The latest ones may be only in the next frame."""
    node = read_state(past.now, name).node
    later = past.run.steps[past.now.index + 1 : past.now.index + 2]
    for step in (*(step for step in later if step.time_us > past.time_us), past.now):
        findings = read_findings(step.frame, node, name.removeprefix("Pod/"), past.time_us)
        if findings is not None:
            return findings
    return Frozen()


def _is_up_to_a_program(findings: Frozen) -> bool:
    """Return whether a container crashes, or initializes, for a reason that no kubelet knows."""
    is_initializing = findings.get(POD, Frozen()).get("ready", Frozen()).get("reason") == "init"
    if is_initializing and not any(findings[container] for container in findings.keys() - {POD}):
        return True
    endings = (topics.exit for topics in findings.values() if "exit" in topics)
    return any(
        ending.code and not (ending.reason or ending.is_oom or "stop" in ending)
        for ending in endings
    )


def _list_findings(past: Past, name: str, findings: Frozen) -> list[Entry]:
    """Return what keeps a Pod from working, and why its containers have last ended."""
    label = _label(name, POD)
    own = findings.get(POD, Frozen())
    if end := own.get("end"):
        if end.reason == "deadline":
            return [_make_entry(end, describe_deadline(label, end).text)]
        return [_make_entry(end, read_eviction(label, end.message).text)]
    ready = own.get("ready", Frozen())
    obstacles = list_pod_obstacles(label, ready, findings)
    entries = [Entry(1_000 * obstacle.time_ms, obstacle.text) for obstacle in obstacles]
    for container, topics in findings.items():
        # The kubelet skips successes that change nothing, so other failures may be outdated.
        is_awaited = container in (*ready.get("probes", ()), ready.get("container"))
        entries += _explain_container(past, name, container, topics, is_awaited=is_awaited)
    return entries


def _explain_container(
    past: Past, name: str, container: str, topics: Frozen, *, is_awaited: bool
) -> Iterator[Entry]:
    label = _label(name, container)
    if "exit" in topics:
        yield from _explain_exit(past, name, container, topics.exit)
    if "stop" in topics:
        yield from _explain_stop(past, name, container, topics.stop, is_over=False)
    for kind in ("startup", "readiness") if is_awaited and "stop" not in topics else ():
        if kind in topics:
            yield from _explain_probe(past, name, container, kind, topics[kind])
    start = topics.get("start")
    if start and (start.reason != "post_start" or _is_hook_running(past, start)):
        yield _make_entry(start, describe_start_obstacle(label, start).full_text)
        if start.reason in ("pulling", "pull_failed"):
            yield from blame_images(past, [start.image], "pull", 1_000 * start.time_ms)
    if start and (missed := describe_missed_restart(label, topics.get("exit", Frozen()), start)).en:
        yield _make_entry(start, missed)
    if is_awaited and "cpu" in topics and not topics.keys() & {"startup", "readiness"}:
        yield _make_entry(topics.cpu, describe_throttling(label, topics.cpu))


def _is_hook_running(past: Past, start: Frozen) -> bool:
    return bool(past.time_us < 1_000 * (start.time_ms + start.takes_ms))


def _explain_exit(past: Past, name: str, container: str, ending: Frozen) -> Iterator[Entry]:
    if stop := ending.get("stop"):
        yield from _explain_stop(past, name, container, stop, is_over=True)
    elif not (ending.code or ending.is_restartable):
        return  # it has simply done its work, as an init container does
    yield _make_entry(ending, describe_exit(_label(name, container), ending).text)
    if ending.reason in ("limit", "pod_limit", "node_memory"):
        yield from blame_images(past, [ending.image], "memory", 1_000 * ending.time_ms)
    elif ending.reason == "sigkill":
        yield from blame_images(past, [ending.image], "stop", 1_000 * ending.time_ms)
    elif not ending.reason and not stop:  # a run's own end is set when it starts
        start_us = 1_000 * (ending.time_ms - ending.ran_ms)
        yield from blame_images(past, [ending.image], "exit", start_us)


def _explain_stop(
    past: Past, name: str, container: str, stop: Frozen, *, is_over: bool
) -> Iterator[Entry]:
    label = _label(name, container)
    if "probe" in stop:
        yield from _explain_probe(past, name, container, stop.reason, stop.probe)
    if stop.reason == "changed":
        updates = [step for step in past.list_life(name) if step.kind == "update"]
        earlier = [step for step in updates if step.time_us <= 1_000 * (stop.time_ms + 1)]
        yield from describe_chain(past, *earlier[-1:])
    # The entry of the probe already says what came back.
    brief = stop.evolve(probe=stop.probe.without("reason")) if "probe" in stop else stop
    time_us = 1_000 * stop.get("sigterm_ms", stop.time_ms)
    yield Entry(time_us, describe_stop(label, brief).full_text)
    if is_over or "sigterm_ms" not in stop:
        return
    if (reaction := describe_reaction(label, stop)).en:
        yield Entry(time_us, reaction)
    yield from blame_images(past, [stop.image], "stop", time_us)
    if "drain_ms" in stop:
        yield Entry(1_000 * stop.drain_ms, describe_drain(label, stop))


def _explain_probe(
    past: Past, name: str, container: str, kind: str, failure: Frozen
) -> Iterator[Entry]:
    yield _make_entry(failure, describe_failure(kind, _label(name, container), failure).full_text)
    if failure.reason in SCRIPTED_FAILURES:
        yield from blame_images(past, [failure.image], "probes", 1_000 * failure.time_ms)
    if failure.reason == "queued":
        yield from _blame_loads(past, name, 1_000 * failure.time_ms)


def _blame_loads(past: Past, name: str, time_us: int) -> list[Entry]:
    """Return the lines whose load was filling a Pod's queue at a time."""
    namespace, _, pod = name.removeprefix("Pod/").rpartition("/")
    loads = [
        (CUSTOMERS.name, report.service)
        for report in list_reports(past.run)
        if any(queue.pod == pod for queue in report.queues)
    ]
    loads += [
        ("requests", step.detail.service)
        for step in past.run.where("traffic")
        if step.detail.get("probe", Frozen()).get("pod") == pod
    ]
    lines = {
        (line.kind, target.removeprefix("Service/")): line
        for line in past.script
        for target in line.targets
        if not line.is_futile and line.time_us <= time_us
    }
    return [
        describe_line(lines[kind, service])
        for kind, service in dict.fromkeys(loads)
        if service.startswith(f"{namespace}/") and (kind, service) in lines
    ]


def _make_entry(finding: Frozen, text: Words) -> Entry:
    return Entry(1_000 * finding.time_ms, text)


def _label(name: str, container: str) -> str:
    """Return the name of a Pod, or of one of its containers, in a sentence."""
    pod = label_object(name.removeprefix("Pod/"))
    return f"{pod}/{container}" if container else pod


def _list_image_lines(past: Past, images: Collection[str], time_us: int) -> list[LineRecord]:
    """Return the `image` line that was in force at a time for each of some images."""
    lines = {
        line.arguments.image: line
        for line in past.script
        if line.kind == "image" and line.outcome == DONE and line.time_us <= time_us
    }
    return [line for image, line in lines.items() if image in images]


def blame_images(past: Past, images: Collection[str], aspect: str, time_us: int) -> list[Entry]:
    """Return the `image` lines that set one aspect of some images, such as their exit."""
    lines = _list_image_lines(past, images, time_us)
    return [describe_line(line) for line in lines if aspect in line.arguments.get("aspects", ())]
