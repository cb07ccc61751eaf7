"""Why a Service has no endpoints, or has lost requests."""

from itertools import pairwise

from k8sedu.kube.customers.records import REPORT, has_arrivals
from k8sedu.kube.kubelet.views.probe_causes import describe_failure
from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.cluster.traffic import describe_capacity, is_overloaded
from k8sedu.kube.views.explaining.entries import (
    describe_chain,
    describe_history,
    describe_line,
    describe_obstacle,
    describe_step,
    title_object,
    write_state,
)
from k8sedu.kube.views.explaining.losses import (
    describe_cause,
    explain_outage,
    find_recovery,
    sum_up_outage,
)
from k8sedu.kube.views.explaining.past import MANAGER, Past, read_state
from k8sedu.kube.views.explaining.pods import blame_images, list_troubles
from k8sedu.language import Words, plural, say
from k8sedu.stage.explanation import MAX_CAUSES, Answer, Entry
from k8sedu.trace import Step
from k8sedu.trace.script import DONE


def explain_service(past: Past, name: str) -> Answer:
    """Explain a Service that exists. It has causes only if something is or was wrong."""
    service = read_state(past.now, name)
    life = past.list_life(name)
    steps = past.steps[life[0].index :] if life else past.steps
    results = [step for step in steps if f"Service/{step.detail.get('service')}" == name]
    updates = [
        step
        for step in steps
        if past.read_before(step, name).get("endpoints", ())
        != read_state(step, name).get("endpoints", ())
    ]
    loads = [
        describe_line(line)
        for line in past.script
        if line.kind == "requests" and line.outcome == DONE and name in line.targets
    ]
    losses = [step for step in results if step.kind == "lost"]
    reports = [step for step in results if step.kind == "traffic"]
    causes = []
    if not service.endpoints:
        causes = _explain_no_endpoints(past, name, updates)
    elif not losses and (
        not service.answered or any(kind == "NetworkPolicy" for kind, _ in past.frame.others)
    ):
        causes = describe_obstacle(past, name)
    if losing := _list_losing_reports(reports):
        causes += _explain_outside_losses(
            past, losing, loads, has_endpoints=bool(service.endpoints)
        )
    causes = _add_outages(past, name, causes, losses, updates)
    count = len(service.endpoints)
    facts = [Words(plural(count, "ready endpoint"), f"{count} 个就绪端点")]
    # Beside the count of lost customers, the losses of the built-in clients would be misread.
    has_customers = has_arrivals(past.run, name.partition("/")[2], past.time_us)
    # The counters are those of the last step, so they may have grown since.
    if (service.lost and not has_customers) or (reports and reports[-1].detail.lost):
        facts.append(Words("has lost requests", "丢失过请求"))
    # The step that ends an outage comes long after its last loss, so `sum_up_outage` replaces it.
    other_results = [
        step
        for step in results
        if step.kind != REPORT
        if step.kind != "answered" or not any(loss < step for loss in losses)
    ]
    history = describe_history(past, [*life, *updates[-3:], *other_results]) + loads[-1:]
    history += (entry for loss in losses for entry in sum_up_outage(past, loss))
    return Answer(write_state(title_object(name), *facts), causes, history)


def _list_losing_reports(reports: list[Step]) -> list[Step]:
    """Return the latest series of reports in which requests from outside were lost."""
    totals = [0, *(report.detail.lost for report in reports)]
    series: list[Step] = []
    was_losing = False
    for report, (before, after) in zip(reports, pairwise(totals), strict=True):
        if after > before:
            series = series if was_losing else []
            series.append(report)
        was_losing = after > before
    return series


def _explain_outside_losses(
    past: Past, losing: list[Step], loads: list[Entry], *, has_endpoints: bool
) -> list[Entry]:
    """Return why a series of reports has lost requests. The last entry is the most important."""
    entries = [describe_step(past, losing[0])] if has_endpoints else []
    limited = [report for report in losing if "bottleneck" in report.detail]
    if not limited and not (has_endpoints and is_overloaded(past.run, losing[0])):
        return entries
    report = (limited or losing)[0]
    lines = [entry for entry in loads if entry.time_us < report.time_us][-1:]
    if not limited:
        return lines + entries
    bottleneck = report.detail.bottleneck
    if bottleneck.answers_per_s:
        namespace, _, _ = report.detail.service.partition("/")
        pod = f"Pod/{namespace}/{bottleneck.pod}"
        images = {
            image
            for step in past.list_life(pod)
            for image in read_state(step, pod).get("images", ())
        }
        lines += blame_images(past, images, "probes", report.time_us)
    entries.append(Entry(report.time_us, describe_capacity(bottleneck)))
    probed = [report for report in losing if "probe" in report.detail]
    for report in probed[:1]:
        probe = report.detail.probe
        failure = describe_failure(probe.kind, label_object(probe.pod), probe.finding)
        entries.append(describe_step(past, report))
        entries.append(Entry(1_000 * probe.finding.time_ms, failure.full_text))
    return lines + entries


def _add_outages(
    past: Past, name: str, causes: list[Entry], losses: list[Step], updates: list[Step]
) -> list[Entry]:
    """Return these causes and those of the outages, as far as there is room.

    Every outage gets its count and its lines of the script before any gets further details.
    """
    stories = [explain_outage(past, name, loss, updates) for loss in reversed(losses[-MAX_CAUSES:])]
    essentials = [entry for entry in causes if entry.line] + causes[-1:]
    details = list(causes)
    for number, story in enumerate(stories):
        if number and len({*essentials, *story.essentials}) > MAX_CAUSES:
            break
        essentials += story.essentials
        details += story.details
    is_unexplained = stories and not causes and not stories[0].has_cause
    if is_unexplained and find_recovery(past, losses[-1]) is None:
        essentials += describe_obstacle(past, name)
    return list(dict.fromkeys([*essentials, *details]))[:MAX_CAUSES] if stories else causes


def _explain_no_endpoints(past: Past, name: str, updates: list[Step]) -> list[Entry]:
    entries = describe_chain(past, *past.list_outages(MANAGER))
    if not updates:
        return entries + describe_obstacle(past, name)
    removal = updates[-1]
    selection = past.find_change(name, "selector")
    pod = f"Pod/{past.read_before(removal, name).endpoints[-1]}"
    if selection and len(updates) > 1 and selection > updates[-2]:
        changes = [describe_cause(past, step) for step in sorted({selection, removal})]
        if _selects_a_pod(past, name):
            return entries + changes + describe_obstacle(past, name)
        return [*changes, _describe_mismatch(past, name, pod)]
    deletion = past.find_deletion(pod)
    if deletion or not read_state(past.now, pod):
        # A deleted Pod does not say why no other one has taken its place.
        return entries + describe_chain(past, deletion, removal) + describe_obstacle(past, name)
    # What is done about a failed node afterwards does not concern the Service.
    troubles = [
        entry
        for entry in list_troubles(past, pod)
        if entry.step is None
        or entry.step < removal.index
        or not past.steps[entry.step].detail.get("object", "").startswith("Node/")
    ]
    entries += [*troubles, describe_step(past, removal)]
    return entries if troubles else entries + describe_obstacle(past, name)


def _describe_mismatch(past: Past, name: str, pod: str) -> Entry:
    """Say that a selector matches no Pod, and how it differs from a Pod that it used to match."""
    selector = read_state(past.now, name).selector
    labels = read_state(past.now, pod).get("labels", {})
    key = next((key for key in selector if labels.get(key, selector[key]) != selector[key]), None)
    if key is None:
        text = Words("No Pod matches the selector.", "没有 Pod 匹配这个选择算符。")
        return Entry(past.time_us, text)
    templates = (
        "No Pod matches the selector: it needs {key}={wanted}, but {pod} has {key}={value}.",
        "没有 Pod 匹配这个选择算符：它要求 {key}={wanted}，而 {pod} 的标签是 {key}={value}。",
    )
    label = label_object(pod.removeprefix("Pod/"))
    text = say(*templates, key=key, wanted=selector[key], pod=label, value=labels[key])
    return Entry(past.time_us, text)


def _selects_a_pod(past: Past, name: str) -> bool:
    _, namespace, _ = name.split("/")
    selector = read_state(past.now, name).selector
    return any(
        key.startswith(f"{namespace}/") and selector.items() <= pod.get("labels", {}).items()
        for key, pod in past.frame.pods.items()
    )
