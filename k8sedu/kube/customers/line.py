"""The line `customers to`, which a Service and a cluster both have."""

import re
from collections.abc import Iterable
from operator import attrgetter

from k8sedu.kube.customers.curves import LoadError
from k8sedu.kube.customers.demand import EXAMPLE, read_demand
from k8sedu.language import Words
from k8sedu.limits import CUSTOMER_REQUESTS, check_digits
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError, Part
from k8sedu.sim.kinds import Kind, Syntax
from k8sedu.trace import Frozen

_LINE = re.compile(r"customers to (?:service/|svc/)?([a-z0-9./-]+)\s*[:：]\s*(.+)", re.IGNORECASE)


def _read_line(text: str) -> Frozen | None:
    if text.lower().split()[:1] != ["customers"]:
        return None
    match = _LINE.fullmatch(" ".join(text.split()))
    if match is None:
        raise FaultError(
            f"got {text.strip()!r}, expected a line such as 'customers to web: {EXAMPLE}'"
        )
    service, demand = match.groups()
    check_digits(max(re.findall(r"\d+", demand), key=len, default=""))
    try:
        read_demand(demand)
    except LoadError as error:
        raise FaultError(str(error)) from None
    return Frozen(service=service, demand=demand)


CUSTOMERS = Kind(
    "customers",
    (Part("service", "component"), Part("demand", "text")),
    Words("customers come to {service}: {demand}", "顾客访问 {service}：{demand}"),
    icon="arrow",
    acts_on=("Service",),
    syntax=Syntax(
        "customers to SERVICE: RATE",
        _read_line,
        "customers to {service}: {demand}".format_map,
        "customers to SERVICE: RATE, each takes 100ms, timeout 2s, 3 retries",
    ),
)
"""The declaration, to which each system adds its effect."""


def check_customers(lines: Iterable[Fault], *, until_us: int) -> None:
    """Refuse a run in advance if its customers could send too many requests.

    Raises:
        LimitError: they could.
    """
    end_by_service: dict[str, int] = {}
    count = 0
    customer_lines = [line for line in lines if line.kind == CUSTOMERS.name]
    customer_lines.sort(key=attrgetter("at_us"))
    # A line holds until the next one for its Service, so the last line is counted first.
    for line in reversed(customer_lines):
        service = line.arguments.service
        length_us = min(end_by_service.get(service, until_us), until_us) - line.at_us
        end_by_service[service] = line.at_us
        demand = read_demand(line.arguments.demand)
        count += demand.load.count_requests(max(0, length_us) // 1_000) * (1 + demand.retries)
    if count > CUSTOMER_REQUESTS.most:
        raise CUSTOMER_REQUESTS.error(f"the customers could send about {count:,} requests")
