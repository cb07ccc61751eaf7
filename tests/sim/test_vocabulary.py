from collections.abc import Iterator

import pytest

from k8sedu.sim import vocabulary
from k8sedu.sim.faults import Fault, crash
from k8sedu.sim.grammar import FaultError, format_time
from k8sedu.sim.scenario import ScenarioError, parse
from k8sedu.trace import Frozen


class Orders:
    """A vocabulary in which every line is free text and must begin with `please`."""

    def read(self, words: str, at_us: int) -> Fault:
        """Return the order."""
        if not words.startswith("please "):
            raise FaultError(f"got {words!r}, expected 'please …'")
        return Fault("order", at_us, Frozen(text=words.removeprefix("please ")))

    def write(self, fault: Fault) -> str:
        """Return the line."""
        return f"at {format_time(fault.at_us)} please {fault.arguments.text}"


@pytest.fixture(autouse=True)
def _cafe(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    with monkeypatch.context() as patched:
        patched.setattr(vocabulary, "_REGISTERED", dict(vocabulary._REGISTERED))
        vocabulary.register("cafe", Orders())
        yield


def test_a_system_may_read_whole_lines() -> None:
    """The text after the time is passed to the system's vocabulary unchanged, and written back by
    it.
    """
    text = 'system cafe\n\nat 20s please set table/3 "for two" until 80s\nat 1.5s please wait\n'
    scenario = parse(text, where="noon.scenario")
    assert scenario.faults[0] == Fault(
        "order", 20_000_000, Frozen(text='set table/3 "for two" until 80s')
    )
    assert scenario.format() == text


def test_the_system_may_be_named_after_its_lines() -> None:
    """The line with the system may come after the lines that depend on it."""
    assert parse("at 20s please sit\nsystem cafe").faults[0].kind == "order"


def test_a_refusal_names_the_line() -> None:
    """The vocabulary's error is reported with the file and the line."""
    with pytest.raises(
        ScenarioError, match=r"^noon.scenario, line 2: got 'sit down', expected 'please …'$"
    ):
        parse("system cafe\nat 20s sit down", where="noon.scenario")


@pytest.mark.parametrize("system", ["raft", "nobody", "lazy", "no.such", "../etc"])
def test_others_share_words(system: str) -> None:
    """A system without its own vocabulary has the common faults, such as crashes."""
    assert parse(f"system {system}\nat 20s crash n1").faults == (crash("n1", at_ms=20_000),)
