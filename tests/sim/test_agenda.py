import random

from k8sedu.sim.agenda import AFTER_ALL, USUAL, Agenda


def test_calls_come_in_order() -> None:
    """Calls are ordered by time, then by priority, then by the order of scheduling."""
    rng = random.Random(1)
    wishes = [(rng.randrange(20), rng.choice((USUAL, AFTER_ALL)), name) for name in range(100)]
    mine: list[int] = []
    agenda = Agenda()
    for delay, priority, name in wishes:
        agenda.after(delay, mine.append, name, priority=priority)
    agenda.run(until_us=15)
    assert mine == [name for delay, _, name in sorted(wishes) if delay <= 15]
    assert agenda.now_us == agenda.env.now == 15


def test_a_call_may_ask_for_further_calls_and_stop_the_run() -> None:
    """A call can schedule further calls, and can stop the run; then the time stays the same, and
    the remaining calls can still run.
    """
    agenda, told = Agenda(), []

    def tell(word: str) -> None:
        told.append((agenda.now_us, word))
        if word == "stop":
            agenda.stop()
        agenda.after(10, tell, "stop" if len(told) == 3 else "again")

    agenda.after(0, tell, "first")
    agenda.run(until_us=100)
    assert told == [(0, "first"), (10, "again"), (20, "again"), (30, "stop")]
    assert agenda.now_us == 30
    agenda.after(100, tell, "later")
    agenda.run(until_us=200)
    assert told[4:6] == [(130, "later"), (140, "again")]


def test_the_private_attributes_of_simpy_still_serve() -> None:
    """A new release of SimPy must pass this before the bound in pyproject.toml is raised."""
    agenda = Agenda()
    first = next(agenda.numbers)
    agenda.after(1, id)
    assert next(agenda.numbers) == first + 2
    agenda.env.step()  # fails for an event without `_ok`
    assert agenda.now_us == 1
