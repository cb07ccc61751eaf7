"""Tests for kinds of faults: one value defines the form, the action, the text and the icon."""

import inspect
from collections.abc import Iterator

import pytest

from k8sedu.language import Words
from k8sedu.raft.faults import FAULTS
from k8sedu.sim import vocabulary
from k8sedu.sim.grammar import FORMS, NODE, UNTIL, FaultError, Part
from k8sedu.sim.kinds import Kind, Kinds, Syntax
from k8sedu.sim.scenario import parse
from k8sedu.sim.shared_faults import crash
from k8sedu.trace import Frozen


@Kind(
    "flood",
    (NODE, Part("level", "number", "to"), UNTIL),
    Words("{n} is flooded", "{n} 被淹"),
    icon="alert",
).does
def flood(world: dict[str, int], *, node: str, level: int, until_us: int | None) -> None:
    """A flood in the machine."""
    world[node] = level


@pytest.fixture
def _pond(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    with monkeypatch.context() as patched:
        patched.setattr(vocabulary, "_REGISTERED", dict(vocabulary._REGISTERED))
        vocabulary.register("pond", Kinds(crash, flood))
        yield


@pytest.mark.usefixtures("_pond")
def test_a_new_fault_of_a_new_system_is_one_value() -> None:
    """A scenario can contain the new fault, a program can create it, a run applies it, and views
    have its text and icon.
    """
    text = "system pond\n\nat 900 crash n2\nat 20000 flood n1 to 3\n"
    scenario, world = parse(text), dict[str, int]()
    assert scenario.format() == text
    assert scenario.faults[1] == flood("n1", level=3, at_ms=20_000)
    Kinds(flood).do(world, scenario.faults[1])
    assert world == {"n1": 3}
    assert Kinds(crash, flood).index_by_step()["flood"].icon == "alert"


def test_a_kind_looks_like_a_function() -> None:
    """Help and editors show its arguments in milliseconds, and its description."""
    assert str(inspect.signature(flood)).startswith("(node, *, level, until_ms=None, at_ms)")
    assert inspect.getdoc(flood) == "A flood in the machine."


def test_a_word_of_another_system_is_unknown() -> None:
    """The error lists the system's faults."""
    with pytest.raises(FaultError, match="unknown fault 'partition', expected a line such as"):
        Kinds(crash, flood).read("partition n1 | n2", 0)


def test_what_a_system_does_not_do_is_refused() -> None:
    """A fault without an action can be written, but a run rejects it."""
    with pytest.raises(FaultError, match="this system does not support the fault 'crash'"):
        Kinds(crash, flood).do({}, crash("n1", at_ms=5))


@pytest.mark.parametrize("kind", list(FAULTS), ids=lambda kind: kind.name)
def test_every_kind_of_raft_is_whole(kind: Kind) -> None:
    """Each kind has a description and valid arguments, and the first words of its usage are
    recognised.
    """
    assert kind.meaning.endswith((".", "?"))
    assert {part.form for part in kind.parts} <= FORMS.keys()
    assert kind.usage().startswith(f"at MS {kind.name}")


def test_no_node_is_called_like_a_keyword() -> None:
    """Otherwise, the line would have a different meaning."""
    for name in ("until", "to"):
        with pytest.raises(FaultError, match="expected"):
            flood(name, level=1, at_ms=0)
    with pytest.raises(FaultError, match="whose name is a keyword"):
        Kind("visit", (NODE, Part("guests", "nodes", "with")))("with", guests=["n1"], at_ms=0)


def test_a_kind_can_have_its_own_syntax() -> None:
    """Its line need not begin with its name, and a call from Python is checked like a line."""

    def read_bid(text: str) -> Frozen | None:
        return Frozen(price=text[1:]) if text[:1] == "$" and text[1:].isdigit() else None

    syntax = Syntax("$PRICE", read_bid, "${price}".format_map)
    bid = Kind("bid", (Part("price", "text"),), syntax=syntax)
    kinds = Kinds(bid, Kind("close"))
    assert kinds.read_each("$12", 1_000) == [bid("12", at_ms=1)]
    assert kinds.write(bid("12", at_ms=1)) == "at 1 $12"
    assert kinds.read("close", 0).kind == "close"
    with pytest.raises(FaultError, match=r"expected '\$PRICE'"):
        bid("much", at_ms=1)
    with pytest.raises(FaultError, match=r"expected '\$PRICE'"):
        kinds.read("bid much", 0)
