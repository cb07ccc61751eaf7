import pytest

from k8sedu import protocol
from k8sedu.protocol.examples import two_phase


@pytest.mark.parametrize(
    ("participants", "published"),
    [(3, 288), (5, 8_832), (6, 50_816)],
)
def test_the_number_of_states_is_the_published_one(participants: int, published: int) -> None:
    """The counts are those of Stateright's `2pc.rs` and of `TwoPhase.tla`."""
    result = protocol.explore(two_phase.system(participants), duplicates=True)
    assert (result.states, result.is_complete, result.ok) == (published, True, True)


def test_it_survives_crashes_and_restarts() -> None:
    """With every node back, the protocol is consistent and all participants decide."""
    assert protocol.explore(two_phase.system(), crashes=2).is_complete
    assert protocol.search(two_phase.system(), steps=5_000).ok


def test_it_blocks_without_the_coordinator() -> None:
    """The only node whose absence stops the others is the coordinator."""
    found = protocol.search(two_phase.system(may_stay_down=1), steps=5_000).counterexample
    assert found.violation.name == "all_decide"
    assert found.events[-1].down == ("coordinator",)
    assert two_phase.participants_in_state(found.replay(), "prepared")


def test_a_prepared_participant_must_not_give_up() -> None:
    """A timeout avoids the blocking, but breaks the invariant."""

    class Impatient(two_phase.Participant):
        def on_done(self) -> None:
            super().on_done()
            self.set_timer("failed", 1_000)

    result = protocol.explore(two_phase.system(2, Impatient))
    assert result.counterexample.violation.name == "consistent"
    assert result.sentence.zh.startswith("不变式“只要有参与者中止，就没有参与者提交”被违反")
