"""A decision in words, and the phrases that all controllers share."""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.views.cluster.picture.owners import NOTHING, read_owner
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.language import Words, plural, say, sentences
from k8sedu.trace import Frozen

NO_WORDS = Words("", "")


class Reason(NamedTuple):
    """A decision in three lengths."""

    headline: Words
    """What the controller does, without a period."""
    sentence: Words = NO_WORDS
    """Why it does that."""
    note: Words = NO_WORDS
    """A few words for the head of a row, if its counts do not say it all."""

    @property
    def text(self) -> Words:
        """The headline and the sentence."""
        lead = say("{x}.", "{x}。", x=self.headline)
        return sentences(lead, self.sentence) if self.sentence.en else lead


class Subject(NamedTuple):
    """The object of a decision, in the frame that the words must be true of."""

    name: str
    """Such as `ReplicaSet/default/web`."""
    label: str | Words
    frame: Frozen

    @property
    def state(self) -> Frozen:
        """What the frame knows about the object."""
        return read_owner(self.frame, self.name) or NOTHING

    def list_active_pods(self, *owners: str) -> list[Frozen]:
        """Return the Pods that count for these owners, or else for the object itself."""
        pods = self.frame.get("pods", NOTHING).values()
        return [pod for pod in pods if pod["counts"] and pod["owner"] in (owners or (self.name,))]


def count_pods(count: int) -> Words:
    """Return a number of Pods, such as "1 Pod"."""
    return Words(plural(count, "Pod"), f"{count} 个 Pod")


def fill_reason(forms: tuple[str, ...], values: Mapping[str, object]) -> Reason:
    """Return a reason from its texts, each in English and then in Chinese."""
    pairs = zip(forms[::2], forms[1::2], strict=True)
    return Reason(*(say(en, zh, **values) for en, zh in pairs))


def describe_goal(decision: Frozen, *, is_warming_up: bool) -> dict[str, Words]:
    """Return the state for which a controller waits, and why being ready is not enough."""
    if not is_warming_up:
        return {"goal": POD_LOOKS["Ready"].words, "delay": NO_WORDS}
    delay = say(
        " A Pod is available only after it has been ready for {min_ready_s} s (minReadySeconds).",
        "Pod 持续就绪 {min_ready_s} 秒（minReadySeconds）之后才算可用。",
        **decision,
    )
    return {"goal": Words("available", "变为可用"), "delay": delay}
