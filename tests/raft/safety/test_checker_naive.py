"""The checker only checks invariants that a change may violate. The test compares it with a simple
version that checks all of them.
"""

from typing import Any

import pytest

from k8sedu.raft import Rules, sim
from k8sedu.raft.algorithm.rules import RULES
from k8sedu.raft.safety.checker import Checker
from k8sedu.raft.safety.history import ObservedState, Server
from k8sedu.raft.safety.invariants import INVARIANTS, Violation
from k8sedu.sim.network import Network

STORM = (
    "at 600 crash n1",
    "at 800 restart n1",
    "at 850 partition n2 n3 | n1 n4",
    "at 1000 crash n2",
    "at 1100 heal",
    "at 1150 restart n2",
    "at 1200 timeout n3",
    "at 1300 snapshot n4",
    "at 1400 duplication 0.3",
)


class Naive(Checker):
    """Checks every invariant after every event, without remembering earlier results."""

    def __init__(self, *arguments: Any, **named: Any) -> None:
        super().__init__(*arguments, **named)
        all_invariants = tuple(INVARIANTS.values())
        self._invariants_by_flags = (all_invariants,) * len(self._invariants_by_flags)

    def observe(self, server: Server) -> Violation | None:
        """Check a server, whether it has changed or not."""
        self.history.proven.clear()
        before = self.history.seen.get(server.id)
        if before is None:
            self.adopt(server)
            return None
        return self._check_change(server, before, ObservedState.of(server))


def first_violations(
    kind: type[Checker], off: str, monkeypatch: pytest.MonkeyPatch
) -> list[Violation | None]:
    """Return the first violations that a checker finds in a few random runs with one rule
    disabled.
    """
    checkers: list[Checker] = []

    def make(*arguments: Any, **named: Any) -> Checker:
        checkers.append(kind(*arguments, **named))
        return checkers[-1]

    monkeypatch.setattr(sim, "Checker", make)
    rules, network = Rules.without(*filter(None, [off])), Network(delay_ms=(1, 30), loss=0.1)
    for seed in range(6):
        sim.simulate(
            size=4,
            seed=seed,
            duration_ms=1_600,
            clients=3,
            rules=rules,
            network=network,
            faults=STORM,
            frames=False,
            check=True,
        )
    return [checker.violation for checker in checkers]


@pytest.mark.parametrize("off", ["", *RULES])
def test_asking_less_finds_the_same(off: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """With any rule disabled, both checkers find the same first violation in each run, or none."""
    assert first_violations(Checker, off, monkeypatch) == first_violations(Naive, off, monkeypatch)


def test_the_storm_breaks_something(monkeypatch: pytest.MonkeyPatch) -> None:
    """The compared runs do violate invariants if a rule is disabled."""
    names = ("majority_size", "log_consistency_check", "vote_persistence")
    assert all(any(first_violations(Checker, name, monkeypatch)) for name in names)
