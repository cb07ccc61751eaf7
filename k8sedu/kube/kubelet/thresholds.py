"""Eviction thresholds: the minimum amount of memory, disk space or process IDs that must be
available on a node.

When a *hard* threshold is met, the kubelet evicts Pods at once. A *soft* threshold must be met for
a grace period first, and then gives the Pod more time to terminate. With a minimum reclaim, a
threshold counts as met until this additional amount is available, so that the node does not reach
it again at once.

Source: kubernetes 1.35, pkg/kubelet/eviction/api/types.go, defaults_linux.go and helpers.go
(ParseThresholdConfig).
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.quantity import NANO, Quantity
from k8sedu.kube.api.times import duration_ms
from k8sedu.text.spelling import nearest

RESOURCES = {
    "memory.available": "memory",
    "allocatableMemory.available": "memory",
    "nodefs.available": "ephemeral-storage",
    "imagefs.available": "ephemeral-storage",
    "containerfs.available": "ephemeral-storage",
    "nodefs.inodesFree": "inodes",
    "imagefs.inodesFree": "inodes",
    "containerfs.inodesFree": "inodes",
    "pid.available": "pids",
}
"""Signal → the resource that Pods consume."""
CONDITIONS = {
    "memory": "MemoryPressure",
    "ephemeral-storage": "DiskPressure",
    "inodes": "DiskPressure",
    "pids": "PIDPressure",
}
HARD = {
    "memory.available": "100Mi",
    "nodefs.available": "10%",
    "nodefs.inodesFree": "5%",
    "imagefs.available": "15%",
    "imagefs.inodesFree": "5%",
}


class ThresholdError(K8sEduError, ValueError):
    """Raised for settings with which a kubelet would not start."""


class Threshold(NamedTuple):
    """An eviction threshold for one signal."""

    signal: str
    value: str
    """An amount, or a percentage of the node's capacity."""
    grace_ms: int = 0
    reclaim: str = "0"
    """The additional amount that has to be available before the threshold no longer counts as
    met.
    """

    @property
    def is_hard(self) -> bool:
        """Return whether this is a hard threshold."""
        return self.grace_ms == 0

    @property
    def resource(self) -> str:
        """The resource that Pods consume."""
        return RESOURCES[self.signal]

    def quantity(self, capacity: Quantity | None = None) -> Quantity:
        """Return the amount that has to be available.

        >>> Threshold("memory.available", "10%").quantity(Quantity("8Gi"))
        Quantity('858993459')
        """
        return _parse_amount(self.value, capacity)

    def is_met(
        self, available: Quantity, capacity: Quantity | None = None, *, with_reclaim: bool = False
    ) -> bool:
        """Return whether less than the required amount is available."""
        minimum = self.quantity(capacity)
        return available < (
            minimum + _parse_amount(self.reclaim, capacity) if with_reclaim else minimum
        )


DEFAULTS = tuple(Threshold(signal, value) for signal, value in HARD.items())


def _parse_amount(text: str, capacity: Quantity | None) -> Quantity:
    if not text.endswith("%"):
        return Quantity(text)
    if capacity is None:
        raise ThresholdError(
            f'the threshold is "{text}", and the capacity of the node is not known'
        )
    share = float(text[:-1]) / 100
    return Quantity.of_nano(int(capacity.value * share) * NANO, "BinarySI")


FIELDS = (
    "evictionHard",
    "evictionSoft",
    "evictionSoftGracePeriod",
    "evictionMinimumReclaim",
    "evictionMaxPodGracePeriod",
    "evictionPressureTransitionPeriod",
)
"""The fields of a KubeletConfiguration that concern evictions."""


class EvictionSettings(NamedTuple):
    """The eviction settings of a kubelet.

    >>> soft = {
    ...     "evictionSoft": {"memory.available": "1Gi"},
    ...     "evictionSoftGracePeriod": {"memory.available": "30s"},
    ... }
    >>> settings = EvictionSettings.of(soft)
    >>> [
    ...     (threshold.signal, threshold.value, threshold.grace_ms)
    ...     for threshold in settings.thresholds
    ... ][::5]
    [('memory.available', '100Mi', 0), ('memory.available', '1Gi', 30000)]
    """

    thresholds: tuple[Threshold, ...] = DEFAULTS
    max_grace_s: int = 0
    """The longest grace period of a Pod after a soft threshold was met."""
    transition_ms: int = 300_000
    """How long a node keeps reporting a pressure after the pressure has ended."""

    @classmethod
    def of(cls, document: Mapping[str, Any]) -> EvictionSettings:
        """Parse the eviction settings of a KubeletConfiguration.

        Raises:
            ThresholdError: a field or a signal is unknown, or a soft threshold has no grace period.
        """
        unknown = next(
            (name for name in document if name not in {*FIELDS, "apiVersion", "kind"}), None
        )
        if unknown is not None:
            suggestion = nearest(unknown, FIELDS)
            raise ThresholdError(
                f'the kubelet has no setting "{unknown}" here, expected'
                f" {suggestion or ', '.join(FIELDS)}"
            )
        hard = document.get("evictionHard", HARD)
        soft = document.get("evictionSoft", {})
        grace = document.get("evictionSoftGracePeriod", {})
        reclaim = document.get("evictionMinimumReclaim", {})
        for signal in (*hard, *soft, *grace, *reclaim):
            if signal not in RESOURCES:
                raise ThresholdError(
                    f'the eviction signal is "{signal}", expected one of {", ".join(RESOURCES)}'
                )
        for signal in soft:
            if signal not in grace:
                raise ThresholdError(
                    f'evictionSoft has "{signal}" without a grace period, expected one in'
                    " evictionSoftGracePeriod"
                )
        thresholds = [
            Threshold(signal, str(value), 0, str(reclaim.get(signal, 0)))
            for signal, value in hard.items()
        ]
        thresholds += [
            Threshold(signal, str(value), duration_ms(grace[signal]), str(reclaim.get(signal, 0)))
            for signal, value in soft.items()
        ]
        transition_ms = duration_ms(document.get("evictionPressureTransitionPeriod", "5m"))
        return cls(tuple(thresholds), document.get("evictionMaxPodGracePeriod", 0), transition_ms)
