"""The Services of a run that have customers, and their names."""

from k8sedu.kube.customers.records import Report, list_reports
from k8sedu.trace import Trace
from k8sedu.trace.verbs import VerbError


def name_service(key: str) -> str:
    """Return a Service's name as a script writes it.

    >>> name_service("default/web"), name_service("shop/web")
    ('web', 'shop/web')
    """
    return key.removeprefix("default/")


def require_reports(run: Trace) -> dict[str, list[Report]]:
    """Return the reports for each Service's name, in the order of time.

    Raises:
        VerbError: the run has no customers.
    """
    reports: dict[str, list[Report]] = {}
    for report in list_reports(run):
        reports.setdefault(name_service(report.service), []).append(report)
    if not reports:
        raise VerbError(
            "this run has no customers; add a line such as"
            ' "at 0s customers to web: 18/s, each takes 100ms, timeout 2s" to its script'
        )
    return reports
