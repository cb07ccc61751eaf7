"""The data from which a beat's caption is written."""

from __future__ import annotations

from typing import NamedTuple

from k8sedu.kube.kubelet.messages import unhealthy_probe
from k8sedu.kube.kubelet.views.beats import Beat, container_of
from k8sedu.language import Words, join_with_and
from k8sedu.trace import Frozen

MEBIBYTE = 2**20


class BeatContext(NamedTuple):
    """A beat with the data for its caption."""

    beat: Beat
    before: Frozen
    after: Frozen
    """The pictures of the container before and after the beat, or of the Pod if there is no
    container.
    """
    why: str = ""
    """The message of the previous event."""

    @property
    def name(self) -> str:
        """The name of the container."""
        return container_of(self.beat.step)

    @property
    def pod(self) -> str:
        """The name of the Pod."""
        return self.beat.pod

    @property
    def detail(self) -> Frozen:
        """The details of the beat's step."""
        return self.beat.step.detail

    @property
    def probe(self) -> str:
        """The kind of probe, if the step is a probe or the event of its failure."""
        return str(self.detail.get("probe") or unhealthy_probe(self.detail.message))

    @property
    def frame(self) -> Frozen:
        """The frame of the whole node."""
        return self.beat.step.frame or Frozen(pods=Frozen())

    @property
    def names(self) -> Words:
        """The names of all containers in the beat."""
        names = [container_of(step) for step in self.beat.steps]
        return join_with_and(names)


def mebibytes(amount: int) -> str:
    """Format an amount of memory as in a manifest.

    >>> mebibytes(209_715_200)
    '200Mi'
    """
    return f"{amount / MEBIBYTE:.0f}Mi"
