"""The captions of reports. An animation shows only those in which losses begin or end."""

from collections import Counter
from typing import Final

from k8sedu.kube.customers.records import ANSWERED, REPORT, CustomerRow, Report, read_reports
from k8sedu.kube.customers.views.causes import QUIET_US, describe_cause
from k8sedu.kube.customers.views.services import name_service
from k8sedu.kube.customers.views.words import count_customers, name_pods, write_time
from k8sedu.language import Words, say, sentences
from k8sedu.trace import Step, Trace

LOSSES_BEGIN: Final = "customers lost"
LOSSES_END: Final = "customers answered"
SHARED_CAUSE = Words("One cause accounts for {n:,} of them. {x}", "其中 {n:,} 位的原因相同。{x}")


def classify_report(run: Trace, step: Step) -> str:
    """Return the news in a report, or "" if it has none. Only earlier steps decide."""
    (report,) = read_reports(step)
    recent = _list_recent_reports(run, report)
    if _has_losses(report):
        return "" if any(map(_has_losses, recent)) else LOSSES_BEGIN
    is_quiet = bool(recent) and recent[0].total_lost == report.total_lost
    if is_quiet and step.time_us - recent[0].step.time_us == QUIET_US and _has_losses(recent[0]):
        return LOSSES_END if report.total_answered > recent[0].total_answered else ""
    return ""


def _list_recent_reports(run: Trace, report: Report) -> list[Report]:
    """Return the Service's reports of the last few seconds, the oldest first."""
    reports: list[Report] = []
    for index in reversed(range(report.step.index)):
        step = run[index]
        if step.time_us < report.step.time_us - QUIET_US:
            break
        if step.kind == REPORT and step.detail.service == report.service:
            reports[:0] = read_reports(step)
    return reports


def _has_losses(report: Report) -> bool:
    rows = map(CustomerRow._make, report.rows)
    return bool(report.failures) and any(row.outcome != ANSWERED for row in rows)


def summarize_report(run: Trace, step: Step) -> Words:
    """Return the first sentence of a report's caption."""
    (report,) = read_reports(step)
    values = {"name": name_service(report.service), "time": write_time(QUIET_US)}
    if classify_report(run, step) == LOSSES_END:
        templates = (
            "**{name} has lost no customer for {time}.**",
            "**{name} 已有 {time}没有流失顾客。**",
        )
        return say(*templates, **values)
    if lost := len(_list_lost(report)):
        templates = (
            "**{name} has lost {customers} in the last second.**",
            "**最近一秒，{name} 流失了 {customers}。**",
        )
        return say(*templates, customers=count_customers(lost), **values)
    templates = (
        "**{customers} came to {name} in the last second.**",
        "**最近一秒，有 {customers}访问 {name}。**",
    )
    return say(*templates, customers=count_customers(report.arrived), **values)


def describe_report(run: Trace, step: Step) -> Words:
    """Return the caption of a report, with the cause of most of its losses."""
    (report,) = read_reports(step)
    lead = summarize_report(run, step)
    if lost := _list_lost(report):
        ((cause, count),) = Counter(row.cause for row in lost).most_common(1)
        pods = name_pods(row.pod for row in lost if row.pod and row.cause == cause)
        reason = describe_cause(cause, pods, report)
        if count < len(lost):
            reason = say(*SHARED_CAUSE, n=count, x=reason)
    elif report.total_lost:
        templates = "It has lost {n:,} so far.", "到目前为止共流失 {n:,} 位。"
        reason = say(*templates, n=report.total_lost)
    else:
        return lead
    return Words(sentences(lead, reason).en, f"{lead.zh} {reason.zh}")


def _list_lost(report: Report) -> list[CustomerRow]:
    return [row for row in map(CustomerRow._make, report.rows) if row.outcome != ANSWERED]
