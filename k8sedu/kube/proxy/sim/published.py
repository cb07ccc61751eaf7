"""Published measurements of real clusters, with their sources.

This list contains only figures that a reader can check. Two different curves are often confused:
the time to *rewrite the table* when one Service is added (the control plane; seconds to hours), and
the latency of the *first packet* of a connection (microseconds). The oldest figures were measured
before partial syncs existed, when every change rewrote all rules.

Left out: a latency table (575, 614, 1023, 1821 µs) that is often copied without its source; and the
figures of nftables, which were published as charts without numbers.
"""

from typing import NamedTuple


class Published(NamedTuple):
    """One measurement."""

    curve: str
    """`rewrite`: the time to add one Service; `network_programming`: the time from a Pod's change
    until the nodes have updated their rules; `throughput`: the loss of throughput.
    """
    mode: str
    services: int
    seconds: float | None
    rules: int | None
    source: str
    note: str = ""


HUAWEI = "Huawei, KubeCon Europe 2017 (slideshare 77112281)"
FLFTUU = "flftuu.com, November 2019; 500 nodes of 2 cores and 4 GB"
KEP_3453 = "KEP-3453; a test of 5,000 nodes, median"

PUBLISHED: tuple[Published, ...] = (
    Published(
        "rewrite",
        "iptables",
        5_000,
        660.0,
        40_000,
        HUAWEI,
        "8 rules for each Service; before partial writes",
    ),
    Published(
        "rewrite",
        "iptables",
        20_000,
        18_000.0,
        160_000,
        HUAWEI,
        "8 rules for each Service; before partial writes",
    ),
    Published("rewrite", "iptables", 1, 0.077, None, FLFTUU),
    Published("rewrite", "iptables", 1_000, 1.30, None, FLFTUU),
    Published(
        "rewrite",
        "iptables",
        5_000,
        6.5,
        None,
        FLFTUU,
        "its number of rules is inconsistent, so it is left out",
    ),
    Published("rewrite", "iptables", 10_000, 9.5, None, FLFTUU),
    Published("rewrite", "iptables", 20_000, 20.0, None, FLFTUU),
    Published("rewrite", "ipvs", 1, 0.0008, None, FLFTUU),
    Published("rewrite", "ipvs", 20_000, 0.00152, None, FLFTUU),
    Published(
        "rewrite",
        "iptables",
        2_000,
        None,
        20_000,
        "Kubernetes blog, 2018-07-09",
        "10 Pods each; minimum number of rules",
    ),
    Published(
        "network_programming",
        "iptables",
        10_000,
        27.0,
        None,
        KEP_3453,
        "everything is written, at most every 10 s",
    ),
    Published(
        "network_programming", "iptables", 10_000, 13.0, None, KEP_3453, "only changes are written"
    ),
    Published(
        "network_programming",
        "iptables",
        10_000,
        5.0,
        None,
        KEP_3453,
        "only changes are written, at most every second",
    ),
    Published(
        "first_packet",
        "iptables",
        1_000,
        None,
        None,
        "Calico documentation on IPVS",
        "below this, no difference is noticed",
    ),
    Published(
        "throughput",
        "iptables",
        20_000,
        None,
        None,
        "imroc, TKE benchmark",
        "short connections: eBPF is faster from about this number",
    ),
    Published(
        "throughput",
        "iptables",
        30_000,
        None,
        None,
        "imroc, TKE benchmark",
        "short connections: 70 to 88 % of those of eBPF",
    ),
)


PARTIAL_SYNCS = ((10, 0.116), (1_000, 0.459), (5_000, 1.205))
"""Services → the seconds until one changed endpoint got traffic, with kube-proxy 1.34.3 in iptables
mode. Each is the median of five measurements of our own, on a busy machine.
"""


def estimate_partial_sync_seconds(services: int) -> float:
    """Return the duration of an iptables sync that skips the chains of unchanged Services. It still
    writes one rule for each Service, so the time keeps growing beyond the last measurement.

    >>> round(estimate_partial_sync_seconds(10_000), 1)
    2.1
    """
    middle_count, _ = PARTIAL_SYNCS[1]
    (x0, y0), (x1, y1) = PARTIAL_SYNCS[:2] if services < middle_count else PARTIAL_SYNCS[1:]
    return y0 + (y1 - y0) * (services - x0) / (x1 - x0)


def published_seconds(mode: str, services: int) -> float | None:
    """Return the published time in seconds to add one Service. It is interpolated linearly from the
    only series of measurements that contains both modes.

    >>> (
    ...     published_seconds("iptables", 10_000),
    ...     round(published_seconds("iptables", 3_000), 2),
    ...     published_seconds("nftables", 10_000),
    ... )
    (9.5, 3.9, None)
    """
    points = [
        (measurement.services, measurement.seconds)
        for measurement in PUBLISHED
        if measurement.source == FLFTUU and measurement.mode == mode
    ]
    timed_points = [(count, seconds) for count, seconds in points if seconds is not None]
    if not timed_points:
        return None
    # Outside the measured range, both neighbors are the nearest measurement.
    below = [(count, seconds) for count, seconds in timed_points if count <= services]
    above = [(count, seconds) for count, seconds in timed_points if count >= services]
    x0, y0 = below[-1] if below else timed_points[0]
    x1, y1 = above[0] if above else timed_points[-1]
    return y0 if x0 == x1 else y0 + (y1 - y0) * (services - x0) / (x1 - x0)
