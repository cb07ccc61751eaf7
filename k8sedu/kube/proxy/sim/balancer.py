"""A user's function that chooses the Pod for each request of a customer, as a client library does.

A fork, a lab and the run after a rehearsal all simulate the past again. A function with variables
of its own, such as a counter, would choose differently the second time. So each choice is kept, and
the function is called only for requests that are new.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence
from random import Random
from typing import NamedTuple

from k8sedu.sim.faults import Fault
from k8sedu.sim.policies import Policy
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen


class ReadyPod(NamedTuple):
    """One of the `pods` from which a balancer chooses. They are sorted by their number."""

    name: str
    in_flight: int
    """The requests in its queue, including the one being served and those of clients that have
    given up.
    """


type BalancerFunction = Callable[[list[ReadyPod], Random], ReadyPod]


class Choices:
    """The Pods that a balancer has chosen after one line of a script. The lines so far determine
    a run, so the runs that have them in common also have these requests in common.
    """

    def __init__(self) -> None:
        self.names: list[str] = []
        self.after_line: defaultdict[Fault, Choices] = defaultdict(Choices)


class Balancer:
    """A user's function, and its choices in all runs that descend from one call of `simulate`.

    Raises:
        PolicyError: the function does not take the arguments (pods, rng).
    """

    def __init__(self, function: BalancerFunction) -> None:
        self.policy = Policy(function, "balancer", ("pods", "rng"))
        self._choices: defaultdict[tuple[str, Frozen], Choices] = defaultdict(Choices)

    def start_run(self, seed: int, settings: Frozen) -> Chooser:
        """Return the balancer for a run. The settings are all but its script and its duration."""
        # The seeds 1 and 1.0 are equal, but give different runs.
        return Chooser(self.policy, self._choices[repr(seed), settings], seed)


class Chooser:
    """A balancer during one run.

    >>> chooser = Balancer(lambda pods, rng: pods[-1]).start_run(0, Frozen())
    >>> chooser.choose_pod([ReadyPod("web-1", 0), ReadyPod("web-2", 4)])
    'web-2'
    """

    def __init__(self, policy: Policy, choices: Choices, seed: int) -> None:
        self._policy = policy
        self._choices = choices
        self._count = 0
        """The number of requests since the last line."""
        self._seeds = stream(seed, "balancer")
        self._rng = stream(seed, "balancer", "first call")

    def follow_line(self, line: Fault) -> None:
        """Note that the run has executed a line."""
        self._choices = self._choices.after_line[line]
        self._count = 0

    def choose_pod(self, pods: Sequence[ReadyPod]) -> str:
        """Return the name of the Pod that gets the next request.

        Raises:
            PolicyError: the function fails, or returns something else.
        """
        # Each call has its own seed, so its numbers do not depend on which calls were skipped.
        seed = self._seeds.getrandbits(64)
        names = self._choices.names
        if self._count == len(names):
            self._rng.seed(seed)
            names.append(self._call_function(pods))
        self._count += 1
        return names[self._count - 1]

    def _call_function(self, pods: Sequence[ReadyPod]) -> str:
        result = self._policy.call(list(pods), self._rng)
        if not isinstance(result, ReadyPod):
            raise self._policy.refuse_result(result, "one of the Pods in `pods`")
        # A function may return a Pod from an earlier call, whose `in_flight` was different.
        if result not in pods and all(pod.name != result.name for pod in pods):
            raise self._policy.refuse_result(result, "one of the Pods that are in `pods` now")
        return result.name
