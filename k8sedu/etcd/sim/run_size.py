"""Refuse commands at once if their frames cannot fit into the memory.

Each put has frames of the whole store, so the memory grows with the square of the number of puts.
"""

from collections.abc import Iterable
from typing import Any

from k8sedu.etcd.api import CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest
from k8sedu.etcd.commands import FORMS, parse
from k8sedu.host.memory_guard import check_estimate
from k8sedu.limits import MEMORY, MIB, WITHOUT_FRAMES
from k8sedu.sim.faults import Fault

ADVICE = "use fewer commands"
RECORD_BYTES = 30
"""The least that each record of the store adds to the frames of a put. Small pages need 70."""


def check_script_size(faults: Iterable[Fault], duration_us: int) -> None:
    """Estimate what the requests of a script need, supposing that the cluster serves them.

    Raises:
        LimitError: they need more than `limits.MEMORY`.
    """
    lines = [
        fault.arguments["data"]
        for fault in faults
        if fault.kind == "request" and fault.at_us < duration_us
    ]
    # A lab checks its script before each fork, so a short one is not even parsed.
    if RECORD_BYTES * len(lines) ** 2 > MEMORY.most * MIB:
        commands = (line for line in lines if line.partition(" ")[0] in FORMS)
        check_requests(map(parse, commands), f"{ADVICE}{WITHOUT_FRAMES}")


def check_requests(requests: Iterable[Any], advice: str = ADVICE) -> None:
    """Estimate from below what the requests need.

    Raises:
        LimitError: they need more than `limits.MEMORY`.
    """
    put_count = 0
    record_count = 0
    shown_records = 0
    live_keys = set()
    for request in requests:
        # A put with a lease or another option may be refused, and then adds nothing.
        if isinstance(request, PutRequest) and request == PutRequest(request.key, request.value):
            put_count += 1
            record_count += 1
            shown_records += record_count
            live_keys.add(request.key)
        elif isinstance(request, DeleteRangeRequest | TxnRequest):
            live_keys.clear()
        elif isinstance(request, CompactionRequest):
            record_count = len(live_keys)
    check_estimate(f"the steps of {put_count:,} puts", shown_records * RECORD_BYTES, advice)
