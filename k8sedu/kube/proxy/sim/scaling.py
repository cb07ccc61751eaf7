"""Measures two costs that are often confused, by the number of Services: the rules that are checked
for a first packet, and the lines that a sync writes.

Both are counted, not timed: each rule or lookup counts as one, and so does each line or command for
the kernel. So the numbers are the same on every machine. If you pass a clock, you also get the
seconds that this model takes on your machine; `published` has measurements of real clusters.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from random import Random
from typing import NamedTuple

from k8sedu.host.progress import collect_with_progress
from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.changes import ChangeTracker, Update
from k8sedu.kube.proxy.iptables.proxier import Iptables
from k8sedu.kube.proxy.ipvs.proxier import IpvsSync
from k8sedu.kube.proxy.nftables.proxier import NftSync
from k8sedu.kube.proxy.node import MODES, Mode, ModeName, ProxyNode
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.ports import ServicePort, ServicePortName
from k8sedu.kube.proxy.sim.settings import ProxyRunError
from k8sedu.kube.proxy.userspace.proxier import Userspace, UserspaceSync
from k8sedu.kube.sim.nodes import proxy_settings
from k8sedu.language import Words
from k8sedu.limits import ENDPOINTS, check_numbers
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.sim.seeds import stream

type Clock = Callable[[], float]
MEASURING = Words("Measuring", "正在测量")
CASES = Words("cases", "种情况")
SIZES = (10, 1_000, 10_000, 30_000)


class Cost(NamedTuple):
    """The costs of one mode for one number of Services."""

    mode: str
    services: int
    rules: int
    """Total number of rules; in userspace mode, only the rules in the nat table."""
    asked_first: int
    """Number of comparisons for the first packet of a connection to the oldest Service."""
    asked_last: int
    asked_mean: float
    """The mean number of comparisons for a first packet, over a sample of the Services."""
    written_full: int
    """Number of lines or commands that the first sync writes."""
    written_change: int
    """Number of lines or commands that a sync writes after one endpoint has changed."""
    full_s: float | None = None
    """Duration of the first sync on this machine in seconds, if a clock was given."""
    change_s: float | None = None
    walk_s: float | None = None


@suggests_keywords
def scaling(
    services: Iterable[int] = SIZES,
    *,
    modes: Iterable[ModeName] = ("iptables", "ipvs", "nftables", "userspace"),
    endpoints: int = 2,
    seed: int = 0,
    samples: int = 20,
    clock: Clock | None = None,
    progress: bool | None = None,
) -> tuple[Cost, ...]:
    """Measure the costs of each mode for each number of Services. Return one row per mode and
    size.

    >>> [
    ...     (row.mode, row.asked_last - row.asked_first)
    ...     for row in scaling([10], modes=["iptables", "nftables"], endpoints=1)
    ... ]
    [('iptables', 9), ('nftables', 0)]

    Args:
        services: the numbers of Services to try.
        modes: the modes of kube-proxy.
        endpoints: the number of endpoints of each Service, 1 to 250.
        seed: the seed for the choice of the sampled Services.
        samples: the maximum number of sampled Services.
        clock: a function that returns seconds, such as `time.perf_counter`; by default, nothing is
            timed.
        progress: whether to show the progress; by default, only if the measurement takes long.

    Raises:
        ProxyRunError: sizes, endpoints or samples are not valid.
        LimitError: the Services have too many endpoints together.
    """
    sizes = tuple(services)
    mode_names = tuple(modes)
    check_numbers(services=sizes, endpoints=endpoints, seed=seed, samples=samples)
    _check_arguments(sizes, mode_names, endpoints, samples)
    tasks = [(mode, size) for size in sizes for mode in mode_names]
    trial = _Trial(endpoints, samples, clock)
    costs = (trial.cost(mode, size, stream(seed, mode, size)) for mode, size in tasks)
    return tuple(collect_with_progress(MEASURING, costs, len(tasks), CASES, wanted=progress))


def _check_arguments(
    sizes: tuple[int, ...], modes: tuple[str, ...], endpoints: int, samples: int
) -> None:
    invalid_size = next((size for size in sizes if not 1 <= size <= 62_000), None)
    if invalid_size is not None:
        raise ProxyRunError(f"services contains {invalid_size}, expected numbers from 1 to 62,000")
    if not 1 <= endpoints <= 250 or samples < 1:
        raise ProxyRunError(
            f"endpoints must be from 1 to 250 and samples at least 1, got {endpoints} and {samples}"
        )
    ENDPOINTS.check("services times endpoints", max(sizes, default=0) * endpoints)
    unknown = next((mode for mode in modes if mode not in MODES), None)
    if unknown is not None:
        raise ProxyRunError(f"modes contains {unknown!r}, expected any of {', '.join(MODES)}")


def add_synthetic_services(tracker: ChangeTracker, count: int, endpoints: int) -> list[ServicePort]:
    """Fill a tracker with `count` Services directly, without API objects."""
    ports = []
    for number in range(count):
        name = ServicePortName("default", f"web-{number}", "http")
        last_octets = f"{number // 250}.{number % 250 + 1}"
        ports.append(ServicePort(name, f"10.96.{last_octets}", 80))
        tracker.ports[name] = ports[-1]
        tracker.backends[name] = tuple(
            Backend(f"172.{16 + host}.{last_octets}", 8080) for host in range(endpoints)
        )
    return ports


def count_rules_and_writes(node: ProxyNode, mode: str, record: object) -> tuple[int, int]:
    """Return the number of rules on a node after a sync, and the number of lines or commands of
    that sync.
    """
    proxier = node.mode(mode)
    if isinstance(proxier, Iptables):
        return sum(proxier.rule_counts().values()), record.rules_written  # type: ignore[attr-defined]  # its own record
    if isinstance(record, (IpvsSync, NftSync)):
        return record.rules, sum(record.operations.values())
    if isinstance(proxier, Userspace) and isinstance(record, UserspaceSync):
        return proxier.tables.rule_count, record.rules_written
    raise AssertionError(f"a sync in {mode} mode returned the unknown record {record!r}")


class _Trial(NamedTuple):
    """The parameters of the measurement, and the functions that carry it out."""

    endpoints: int
    samples: int
    clock: Clock | None

    def cost(self, mode: ModeName, size: int, rng: Random) -> Cost:
        """Return one row of the result."""
        node = ProxyNode(proxy_settings("node-1", 1), (mode,))
        proxier = node.mode(mode)
        ports = add_synthetic_services(node.tracker, size, self.endpoints)
        record, full_s = self._time_call(lambda: proxier.sync(node.tracker, Update(is_full=True)))
        rules, written_full = count_rules_and_writes(node, mode, record)
        checks_first = _count_checked_rules(proxier, ports[0], rng, 0)
        checks_last = _count_checked_rules(proxier, ports[-1], rng, 1)
        sample = rng.sample(ports, min(self.samples, size))
        sample_checks, walk_s = self._time_call(
            lambda: [
                _count_checked_rules(proxier, port, rng, connection_number)
                for connection_number, port in enumerate(sample, 2)
            ]
        )
        update = _change_one_endpoint(node.tracker, ports[size // 2].name)
        record, change_s = self._time_call(
            lambda: proxier.sync(node.tracker, update, now_ms=60_000)
        )
        _, written_change = count_rules_and_writes(node, mode, record)
        mean_walk_s = None if walk_s is None else walk_s / len(sample)
        return Cost(
            mode,
            services=size,
            rules=rules,
            asked_first=checks_first,
            asked_last=checks_last,
            asked_mean=sum(sample_checks) / len(sample_checks),
            written_full=written_full,
            written_change=written_change,
            full_s=full_s,
            change_s=change_s,
            walk_s=mean_walk_s,
        )

    def _time_call[T](self, action: Callable[[], T]) -> tuple[T, float | None]:
        if self.clock is None:
            return action(), None
        start = self.clock()
        result = action()
        return result, self.clock() - start


def _change_one_endpoint(tracker: ChangeTracker, name: ServicePortName) -> Update:
    """Give one endpoint of a Service a new address."""
    first, *others = tracker.backends[name]
    tracker.backends[name] = (replace(first, ip="172.31.255.254"), *others)
    return Update(services=frozenset({name.service}), ports={name: None})


def _count_checked_rules(
    proxier: Mode, port: ServicePort, rng: Random, connection_number: int
) -> int:
    packet = Packet("10.244.1.200", 20_000 + connection_number, port.cluster_ip, port.port)
    return proxier.route(packet, rng=rng).rules_asked
