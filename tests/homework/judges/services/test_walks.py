"""The rules that a student gets must agree with the walk that is expected."""

import pytest

from k8sedu.homework.judges.services.walks import TINY_CLUSTER, rules, walk


@pytest.mark.parametrize(("draws", "chosen"), [([0.33], 0), ([0.34, 0.49], 1), ([0.34, 0.51], 2)])
def test_a_draw_below_the_probability_chooses_the_endpoint(draws, chosen):
    """A sender outside the Pods' network is marked first, and the walk continues."""
    chains = rules(TINY_CLUSTER, "node-1")
    (entry,) = chains["KUBE-SERVICES"]
    masquerade, *choices = chains[entry["jump"]]
    assert entry["match"] == {"destination": "10.96.0.7", "port": 80}
    assert masquerade["match"]["not_source"] == "10.244.0.0/16"
    assert chains["KUBE-MARK-MASQ"] == [{"match": {}, "mark": True}]
    assert [rule["match"].get("probability", 1) for rule in choices] == pytest.approx(
        [1 / 3, 0.5, 1]
    )
    endpoint = choices[chosen]["jump"]
    path = walk(TINY_CLUSTER, "node-1", ["192.0.2.1", "10.96.0.7", 80], draws)
    assert path == [entry["jump"], "KUBE-MARK-MASQ", endpoint, chains[endpoint][-1]["dnat"]]


def test_a_packet_for_another_port_reaches_no_endpoint():
    """No rule matches it."""
    assert walk(TINY_CLUSTER, "node-1", ["10.244.1.9", "10.96.0.7", 81], []) == []
