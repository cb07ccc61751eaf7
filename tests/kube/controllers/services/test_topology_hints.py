import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.service_manifests import build_node, build_pod, build_service

from k8sedu.kube.api.objects import Endpoint, Node, Pod, Service
from k8sedu.kube.api.objects.service import EndpointConditions
from k8sedu.kube.controllers.services.endpointslice import draft_slices
from k8sedu.kube.controllers.services.topology_hints import (
    OVERLOAD,
    add_zone_hints,
    allocations,
    zone_shares,
)


@pytest.mark.conformance("k8s/endpointslice.json")
def test_shares(conformance_path: Path) -> None:
    """Zones get endpoints in proportion to their CPUs, and there are no hints if a zone would be
    overloaded.
    """
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "topology_hints"
    ]:
        if "zone_cores" in case:
            nodes = [
                Node.of(
                    {
                        "metadata": {"labels": {"topology.kubernetes.io/zone": zone}},
                        "status": {"allocatable": {"cpu": str(cores)}},
                    }
                )
                for zone, cores in case["zone_cores"].items()
            ]
            assert zone_shares(nodes) == pytest.approx(case["expected_share"])
        else:
            shares = {f"z{place}": 1 / case["zones"] for place in range(case["zones"])}
            assert (allocations(case["endpoints"], shares) is not None) == case["hints"]
            assert case["threshold_add"] == OVERLOAD


READY = EndpointConditions(ready=True)


def endpoints(*zones: str) -> list[Endpoint]:
    return [
        Endpoint(addresses=(f"10.0.0.{place}",), zone=zone, conditions=READY)
        for place, zone in enumerate(zones)
    ]


@given(st.lists(st.sampled_from("abc"), max_size=24), st.tuples(*[st.integers(1, 9)] * 3))
def test_no_zone_is_overloaded(zones: list[str], cores: tuple[int, int, int]) -> None:
    """Either all endpoints have hints or none, and no zone gets less than its share requires, with
    a tolerance of 20 %.
    """
    shares = {zone: count / sum(cores) for zone, count in zip("abc", cores, strict=True)}
    hinted = add_zone_hints(endpoints(*zones), shares)
    told = [each.hints["forZones"][0]["name"] for each in hinted if each.hints]
    if told:
        assert len(told) == len(zones)
        for zone, share in shares.items():
            assert share * len(zones) <= told.count(zone) * (1 + OVERLOAD) + 1e-9
    else:
        assert allocations(len(zones), shares) is None


def test_at_home_where_possible() -> None:
    """An endpoint gets a hint for its own zone unless a different zone has too few; a single
    endpoint without a zone disables all hints.
    """
    shares = {"a": 0.5, "b": 0.5}
    assert [
        each.hints["forZones"][0]["name"]
        for each in add_zone_hints(endpoints("b", "a", "b", "a"), shares)
    ] == ["b", "a", "b", "a"]
    assert [
        each.hints["forZones"][0]["name"]
        for each in add_zone_hints(endpoints("a", "a", "a", "a"), shares)
    ] == ["a", "a", "b", "b"]
    assert all(
        each.hints is None
        for each in add_zone_hints([*endpoints("a", "b"), Endpoint(conditions=READY)], shares)
    )


@pytest.mark.parametrize(
    ("labels", "is_ready", "has_hints"),
    [
        ({"node-role.kubernetes.io/control-plane": ""}, True, True),
        ({}, False, True),
        ({}, True, False),
    ],
)
def test_auto_covers_the_service(
    *, labels: dict[str, str], is_ready: bool, has_hints: bool
) -> None:
    """Two Pods with different ports serve two zones, unless a ready worker has no zone."""
    service = Service.of(build_service("Auto", ports=[{"port": 80, "targetPort": "http"}]))
    nodes = {zone: Node.of(build_node(zone, zone)) for zone in "ab"}
    conditions = [{"type": "Ready", "status": str(is_ready)}]
    nodes["c"] = Node.of({"metadata": {"labels": labels}, "status": {"conditions": conditions}})
    pods = []
    for number, zone in enumerate("ab", 1):
        pod = build_pod(zone, {"ports": [{"name": "http", "containerPort": number}]}, nodeName=zone)
        pod["status"] = {
            "podIP": f"10.0.0.{number}",
            "conditions": [{"type": "Ready", "status": "True"}],
        }
        pods.append(Pod.of(pod))
    drafts = draft_slices(service, pods, "IPv4", nodes).values()
    assert [bool(draft.endpoints[0].hints) for draft in drafts] == [has_hints, has_hints]
