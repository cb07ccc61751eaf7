"""What a served cluster assumes about programs that it does not know.

Each assumption becomes one `Simplified` event of the Pod, at the moment when it first has an
effect. `kubectl logs` and `attach` repeat the guesses about their container, and
`kube.sim.start_warnings` announces those that follow from the manifest.
A small cluster, as in a notebook, reports only the unsupported parts of scripts.
"""

from typing import Literal

type Topic = Literal["image", "manifest", "port", "probe", "program", "command", "file", "result"]
MAX_GUESSES_PER_TOPIC = 4
"""The maximum number of guesses on one topic that a container reports. A kubelet drops a Pod's
events after 25 in a row, so more guesses would hide real events.
"""


def as_sentence(guess: str) -> str:
    """Return a guess with its subject."""
    return f"this simulation {guess}"


def as_notice(sentence: str) -> str:
    """Return a guess as a line that cannot be mistaken for the output of a container."""
    return f"k8sedu: {sentence}"


class Guesses:
    """The guesses about one Pod.

    >>> guesses = Guesses()
    >>> guesses.is_on = True
    >>> for _ in range(2):
    ...     guesses.tell("app", "port", "assumes that port 80 is open")
    >>> guesses.take(), guesses.take()
    ([('app', 'this simulation assumes that port 80 is open')], [])
    """

    def __init__(self) -> None:
        self.is_on = False
        """Whether guesses are reported."""
        self.at_start: dict[str, str] = {}
        """Container → the guess to report when it starts."""
        self.pending: list[tuple[str, str]] = []
        """The containers and sentences that have no event yet."""
        self._reported: dict[tuple[str, Topic], list[str]] = {}

    def tell(self, container: str, topic: Topic, guess: str) -> None:
        """Report a guess, which is a sentence without its subject, "this simulation"."""
        self.repeat(container, topic, as_sentence(guess))

    def repeat(self, container: str, topic: Topic, sentence: str) -> None:
        """Report a whole sentence, unless it has been reported before."""
        if not self.is_on:
            return
        sentences = self._reported.setdefault((container, topic), [])
        if sentence not in sentences and len(sentences) < MAX_GUESSES_PER_TOPIC:
            sentences.append(sentence)
            self.pending.append((container, sentence))

    def list_reported(self, container: str) -> list[str]:
        """Return all sentences that have been reported about a container."""
        groups = (sentences for (name, _), sentences in self._reported.items() if name == container)
        return [sentence for sentences in groups for sentence in sentences]

    def lacks_files(self, container: str = "") -> bool:
        """Return whether a container, or any container, has used an unknown file of its image."""
        return any(topic == "file" and container in {"", name} for name, topic in self._reported)

    def take(self) -> list[tuple[str, str]]:
        """Return the containers and sentences that have no event yet, and forget them."""
        pending = self.pending
        self.pending = []
        return pending
