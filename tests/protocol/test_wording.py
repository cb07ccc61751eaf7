"""A protocol's own words are true of each step, and are only data in its trace."""

import pytest
from support.picture_laws import said, shown

from k8sedu import protocol
from k8sedu.errors import K8sEduError
from k8sedu.protocol.examples import paxos
from k8sedu.protocol.examples.catalog import EXAMPLES
from k8sedu.protocol.views.film import film as protocol_film
from k8sedu.trace import Trace

RACE = """
    deliver write from c1
    deliver prepare from n1 to n3
    deliver promise from n3
    deliver write from c2
"""
OUTBID = "deliver prepare from n2 to n3\n"
ACCEPT = "deliver accept from n1 to n3\n"


@pytest.mark.parametrize("name", EXAMPLES)
def test_every_example_has_its_own_words(name):
    """They are in both languages, and an ordinary run has no mistake."""
    run = protocol.simulate(name, duration_ms=320)
    captions = [step.frame.caption for step in run if "caption" in step.frame]
    assert captions
    assert all(each.mark != "mistake" and len(set(each.words)) == 2 for each in captions)


@pytest.mark.parametrize(
    ("bug", "moves", "words"),
    [
        ("keeps-own-value", f"{ACCEPT}{OUTBID}deliver promise", "n2 proposes B despite the report"),
        ("breaks-promise", f"{OUTBID}{ACCEPT}", "n3 accepts A despite its promise"),
        ("forgets-promise", f"{OUTBID}crash n3", "n3 crashes and forgets its promise"),
    ],
)
def test_only_the_faulty_server_gets_the_mistake(bug, moves, words, tmp_path):
    """The mark survives saving, and the correct server has none after the same moves."""
    protocol.lab("paxos", bug=bug, moves=RACE + moves).trace.save(tmp_path / "run.jsonl")
    last = protocol_film(Trace.load(tmp_path / "run.jsonl")).frames[-1]
    assert words in said(last).values()
    assert (
        shown(last)["node/n1/proposal/0/color"].fill != shown(last)["node/n2/proposal/0/color"].fill
    )
    right = protocol.lab("paxos", moves=RACE + moves).trace
    assert all(step.frame.get("caption", {}).get("mark") != "mistake" for step in right)


def test_words_change_no_digest(monkeypatch):
    """A run is the same without them."""
    worded = protocol.simulate("paxos", duration_ms=50)
    monkeypatch.delattr(paxos.Server, "CAPTIONS")
    monkeypatch.delattr(paxos.Server, "FORMATS")
    assert protocol.simulate("paxos", duration_ms=50).digest() == worded.digest()


def test_a_misspelled_field_is_one_sentence():
    """A subclass is not blamed for a caption that it inherits."""

    class Typo(paxos.Server):
        CAPTIONS = (protocol.Caption("{balot}"),)

    with pytest.raises(K8sEduError, match=r"'\{balot\}' in Typo.CAPTIONS"):
        protocol.simulate(paxos.system(server=Typo))
    assert protocol.simulate(paxos.system(server=type("Heir", (Typo,), {})))[-1].kind == "end"
