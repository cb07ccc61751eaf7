"""The animation of one packet shows the addresses that the node's rules really produce."""

from dataclasses import replace

import pytest
from support.description_laws import check_descriptions
from support.part_laws import check_parts
from support.picture_laws import broken, said

from k8sedu.kube import proxy
from k8sedu.kube.proxy.packet import Packet, Walk, socket_text
from k8sedu.kube.proxy.sim.recording import Recording
from k8sedu.kube.proxy.views import WalkError
from k8sedu.kube.proxy.views.runs.packet_film import packet_film
from k8sedu.stage.animation.document import Document
from k8sedu.trace import Frozen, Trace


def simulate(mode: str = "iptables", policy: str = "Cluster", **settings: object) -> Trace:
    """Return a run with clients inside and outside, a crash, and a node without a Pod."""
    return proxy.simulate(
        "at 1s crash web-1",
        mode=mode,
        nodes=4,
        outside_per_s=6,
        requests_per_s=2,
        external_policy=policy,
        endpoints_delay_ms=800,
        duration="2s",
        **settings,
    )


def read_table(film: Document) -> dict[str, tuple[str, str]]:
    """Return the kind of each hop → the source and destination in the last picture."""
    texts = said(film.frames[-1])
    kinds = (frame.kind for frame in film.frames if f"table/{frame.kind}/source" in texts)
    return {
        kind: (texts[f"table/{kind}/source"], texts[f"table/{kind}/destination"]) for kind in kinds
    }


def ends_of(packet: Packet) -> tuple[str, str]:
    """Return a packet's source and destination."""
    source = socket_text(packet.source, packet.source_port)
    return source, socket_text(packet.destination, packet.destination_port)


@pytest.mark.parametrize("policy", ["Cluster", "Local"])
@pytest.mark.parametrize("mode", proxy.MODES)
def test_each_row_is_a_packet_of_the_walk(
    mode: str, policy: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The rows come in the order of the kernel's steps. Only an answered request has a reply."""
    walks: list[Walk] = []
    record = Recording.request

    def keep_walk(recording, client, walk, outcome):
        walks.append(walk)
        record(recording, client, walk, outcome)

    monkeypatch.setattr(Recording, "request", keep_walk)
    run = simulate(mode, policy)
    for step, walk in zip(run.where("request"), walks, strict=True):
        table = read_table(packet_film(run, request=step))
        real_packets = [walk.packet, *(rule.packet for rule in walk.steps)]
        if step.detail.outcome == "answered":
            real_packets += [walk.arrived.answer(), walk.answer]
            assert table["answer"] == table["send"][::-1]
        else:
            assert "reply" not in table
        remaining = map(ends_of, real_packets)
        assert all(row in remaining for row in table.values()), (step, table)
        assert ("snat" in table) == (walk.is_masqueraded and mode != "userspace")


def test_a_local_policy_keeps_the_source_or_drops_the_packet() -> None:
    """node-2 has a Pod, and node-4 has none."""
    run = simulate(policy="Local")
    kinds = {}
    for node in ("node-2", "node-4"):
        request = run.where("request", actor="outside", node=node)[0]
        kinds[node] = [frame.kind for frame in packet_film(run, request=request).frames]
    assert kinds["node-2"] == ["begin", "send", "dnat", "reply", "answer"]
    assert kinds["node-4"] == ["begin", "send", "fail"]


@pytest.mark.parametrize(("mode", "pods"), [("iptables", 3), ("ipvs", 9), ("userspace", 2)])
def test_the_pictures_keep_the_laws(mode: str, pods: int) -> None:
    """This takes one request of each origin and outcome at each node."""
    run = simulate(mode, pods=pods)
    requests = {
        (step.actor, step.detail.node, step.detail.outcome): step for step in run.where("request")
    }
    for request in requests.values():
        film = packet_film(run, request=request)
        assert broken(film, most=3, lines=2) == [], request
        check_parts(film)
        check_descriptions(film)


def test_a_request_is_chosen_by_its_node_and_time() -> None:
    """The animation follows the first one that fits."""
    run = simulate()
    expected = next(step for step in run.where("request", node="node-3") if step.time_ms >= 900)
    film = run.play("packet", node="node-3", start="900ms").film
    assert film.frames[0].time_us == expected.time_us


def test_a_missing_request_is_explained() -> None:
    """Runs that were saved up to 0.7.0 have no addresses in their frames."""
    run = simulate()
    with pytest.raises(WalkError, match="expected a step of"):
        packet_film(run, request=run[0])
    with pytest.raises(WalkError, match="not in the run"):
        packet_film(run, node="node-9")
    with pytest.raises(WalkError, match="no request enters"):
        packet_film(proxy.simulate("", requests_per_s=0))
    steps = (
        step._replace(frame=Frozen(item for item in step.frame.items() if item[0] != "packets"))
        for step in run
    )
    with pytest.raises(WalkError, match="simulate the run again"):
        packet_film(replace(run, steps=tuple(steps)))


@pytest.mark.parametrize(
    ("policy", "node", "shares"),
    [("Cluster", "node-4", ["1/3"] * 3), ("Local", "node-2", ["all"]), ("Local", "node-4", [])],
)
def test_a_packet_from_outside_meets_the_rules_of_the_node_port(
    policy: str, node: str, shares: list[str]
) -> None:
    """With the policy Local, the rules for the ClusterIP would contradict a dropped packet."""
    run = simulate(policy=policy)
    request = run.where("request", client="outside", node=node)[0]
    texts = said(packet_film(run, request=request).frames[-1])
    assert [text for shape_id, text in texts.items() if shape_id.endswith("/share")] == shares
    assert ("no endpoint" in texts.values()) == (request.detail.outcome == "dropped")
