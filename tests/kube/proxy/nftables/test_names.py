import json
from pathlib import Path

import pytest

from k8sedu.kube.proxy.backends import Backend
from k8sedu.kube.proxy.nftables.names import MAX_BASE, base_of, endpoint_base_of
from k8sedu.kube.proxy.ports import ServicePortName


def test_verified_hashes() -> None:
    """The hashes are those of real nodes; the renamed example from a well-known article has a
    different one than printed there.
    """
    assert base_of(ServicePortName("ns1", "svc1", "p80")).startswith("ULMVA6XW-")
    assert base_of(ServicePortName("namespace1", "service1", "p80")).startswith("H5VEECYA-")


def test_long_names() -> None:
    """The longest names that the API allows are not cut; a name beyond the limit of nft is, and
    still has a unique hash.
    """
    names = [ServicePortName("n" * 63, "s" * 63, port) for port in ("a" * 15, "b" * 15)]
    assert [base_of(name).split("/")[-1] for name in names] == ["a" * 15, "b" * 15]
    longer = [ServicePortName("n" * 120, "s" * 120, port) for port in ("a", "b")]
    bases = [base_of(name) for name in longer]
    assert [len(base) for base in bases] == [MAX_BASE, MAX_BASE]
    assert (bases[0][9:], bases[0][-3:]) == (bases[1][9:], "...")
    assert bases[0] != bases[1]


def test_a_recorded_long_name() -> None:
    """A name of 122 characters is not cut, as in kube-proxy 1.30.5."""
    port = ServicePortName(
        "kube-system", "very-long-service-name-used-to-check-comments-and-hashes", "metrics"
    )
    base = endpoint_base_of(port, Backend("fd00:10:244:2::5b", 8080))
    assert base.endswith("/tcp/metrics__fd00.10.244.2..5b/8080")
    assert len(f"endpoint-{base}") == 122


def test_ipv6() -> None:
    """The colons of an IPv6 address are replaced by dots, because nft does not allow them in
    names.
    """
    assert endpoint_base_of(
        ServicePortName("default", "web", "http"), Backend("fd00::5", 8080)
    ).endswith("__fd00..5/8080")


@pytest.mark.conformance("k8s/proxy/*.jsonl")
def test_names_fit(conformance_path: Path) -> None:
    """Every chain name of the real kube-proxy fits into the 256 characters that nft allows."""
    for line in conformance_path.read_text(encoding="utf-8").splitlines():
        dump = json.loads(line)["expect"].get("nftables", {}).get("dump", "")
        rows = dump.splitlines() if isinstance(dump, str) else dump
        assert all(len(row.split()[4]) <= 256 for row in rows if row.startswith("add chain"))
