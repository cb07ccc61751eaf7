"""Tests for the pictures of Services on slides."""

from random import Random

import pytest
from support.legibility import unreadable

from k8sedu.kube.proxy import Packet, ProxyNode, Walk, route
from k8sedu.kube.proxy.views import four_modes_film, packet_walk_film
from k8sedu.language import Words
from k8sedu.stage import Document


def lecture(document: Document) -> Document:
    assert document.lecture is not None
    assert not unreadable(document.lecture)
    return document.lecture


def said(document: Document) -> list[str]:
    captions = [frame.scene.caption for frame in document.frames]
    return [words.en.replace("**", "") for words in captions if isinstance(words, Words)]


@pytest.mark.parametrize("mode", ["iptables", "ipvs", "nftables", "userspace"])
def test_the_rule_that_fits_leads_to_the_pod(
    walks: dict[str, Walk], node: ProxyNode, mode: str
) -> None:
    """In every mode, one rule is filled, and the Pod beside it is the one that answers."""
    walk = walks[mode]
    shown = lecture(packet_walk_film(walk, node))
    arrival = next(frame.scene for frame in shown.frames if frame.kind == "arrive")
    ip = walk.endpoint.partition(":")[0]
    assert arrival.find(f"rule/{walk.endpoint}").fill == "orange"
    assert arrival.find(f"program/{ip}").fill == "blue"
    closing = "The reply comes from" if mode == "ipvs" else "No machine has"
    assert said(shown)[-1].startswith(f"{closing} 10.96.12.7")


def test_a_passed_rule_has_its_share(walks: dict[str, Walk], node: ProxyNode) -> None:
    """The first of three rules takes one connection in three; after that, it is out."""
    shown = lecture(packet_walk_film(walks["iptables"], node, names={"10.244.1.2": "web-a"}))
    assert "1 in 3 goes to web-a. Not this one." in said(shown)


def test_a_refused_packet_has_no_pod(rejected: Walk, node: ProxyNode) -> None:
    """Without Pods, the film ends at the rule that refuses."""
    shown = lecture(packet_walk_film(rejected, node))
    assert said(shown) == [
        "A client calls 10.96.3.1:5432. Who answers?",
        "The node rejects it, and the client knows at once.",
    ]
    assert lecture(packet_walk_film(rejected)).frames


def test_only_what_stands_out_is_lit(walks: dict[str, Walk], node: ProxyNode) -> None:
    """Only in userspace mode does a program copy the bytes."""
    shown = lecture(four_modes_film(walks, node))
    final = shown.frames[-1].scene
    assert {mode: final.find(f"answer/1/{mode}").shapes[0].fill for mode in walks} == {
        **dict.fromkeys(walks, "card"),
        "userspace": "orange",
    }
    assert said(shown)[-1].startswith("In userspace, a program copies the bytes")


def test_an_unknown_address_is_left_alone(node: ProxyNode) -> None:
    """A packet that is for no Service has its own last sentence."""
    walk = route(Packet("10.244.1.9", 40_001, "10.96.12.7", 81), node, "iptables", rng=Random(1))
    assert "No rule matches this address" in said(lecture(packet_walk_film(walk, node)))[-1]


def test_a_known_connection_tries_no_rule(node: ProxyNode) -> None:
    """A later packet of a connection goes to the same Pod, and no rule lets it pass first."""
    packet = Packet("10.244.1.9", 40_777, "10.96.12.7", 80)
    first, second = (route(packet, node, "iptables", rng=Random(2)) for _ in range(2))
    shown = said(lecture(packet_walk_film(second, node)))
    assert shown[0] == "The next packet to 10.96.12.7:80, in an open connection."
    assert shown[-1] == f"Every packet of this connection goes to {first.endpoint.split(':')[0]}."
    assert shown[1] == f"The kernel remembers this connection: {first.endpoint.partition(':')[0]}."


def test_the_reply_shows_the_requests_of_each_pod(walks: dict[str, Walk], node: ProxyNode) -> None:
    """The count stands on the Pod that has answered, and an arrow has a filled head."""
    walk = walks["iptables"]
    end = lecture(packet_walk_film(walk, node, requests={walk.endpoint: 300})).frames[-1].scene
    counts = {shape.id: shape.text.en for shape in end.shapes if shape.id.endswith("/0")}
    assert counts.pop(f"program/{walk.endpoint.partition(':')[0]}/0") == "300 requests"
    assert set(counts.values()) == {"0 requests"}
    assert end.find("way/in/head").fill == "green"
