"""The faults that began before a window of time, and still matter in it."""

from collections.abc import Iterable, Mapping
from typing import Any

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.leadership import Incident, Leadership
from k8sedu.sim.network import Link, links_between
from k8sedu.trace import Trace


def list_lasting_faults(trace: Trace, leaders: Leadership, time_us: int) -> list[Incident]:
    """Return the crashes, pauses and network faults from before a time that still hold."""
    if time_us <= 0:
        return []
    frame = cluster_frame_of(trace.at(time_us - 1))
    # The last fault of each member, network setting and set of links; None if it is repaired.
    latest: dict[object, Incident | None] = {}
    for fault in leaders.between(0, time_us - 1):
        detail = trace[fault.step].detail
        if fault.kind in ("crash", "pause"):
            is_down = frame["nodes"][fault.actor]["status"] != "up"
            latest[fault.actor] = fault if is_down else None
        elif fault.kind == "network":
            latest[fault.verb] = fault if any(detail.values()) else None
        elif fault.kind == "partition":
            links = _list_cut_links(detail, frame["nodes"])
            latest[links] = fault if links.issubset(frame["blocked"]) else None
    return sorted(filter(None, latest.values()))


def _list_cut_links(partition: Mapping[str, Any], members: Iterable[str]) -> frozenset[Link]:
    if "groups" not in partition:
        # The fault cuts a single link, in one direction.
        return frozenset({(partition["sender"], partition["receiver"])})
    group_members = (name for group in partition["groups"] for name in group)
    return frozenset(links_between(partition["groups"], nodes=(*members, *group_members)))
