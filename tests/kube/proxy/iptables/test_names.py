import json
from base64 import b32encode
from hashlib import sha256
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.proxy.iptables.names import chain_hash, chains_of, endpoint_chain, is_service_chain
from k8sedu.kube.proxy.ports import ServicePortName


@pytest.mark.conformance("k8s/kubeproxy.json")
def test_hashes(conformance_path: Path) -> None:
    """Every string has the same hash as in the dumps of real clusters."""
    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"][
        "iptables_chain_hash"
    ]:
        assert chain_hash(case["input"]) == case["hash"]


@given(st.text(st.characters(exclude_categories=["Cs"])))
def test_base32(text: str) -> None:
    """The hash equals the standard library's Base32 encoding of its SHA-256."""
    assert chain_hash(text) == b32encode(sha256(text.encode()).digest()).decode()[:16]


def test_names_fit_into_the_kernel() -> None:
    """The name of a chain has at most 28 characters, however long the Service's name is."""
    long = ServicePortName("n" * 63, "s" * 63, "p" * 15)
    assert all(
        len(name) <= 28
        for name in (*chains_of(long), endpoint_chain(str(long), "tcp", "10.0.0.1:80"))
    )


def test_whose_chain_it_is() -> None:
    """The chains of single Services are distinguished from the shared ones."""
    assert all(map(is_service_chain, chains_of(ServicePortName("a", "b"))))
    assert not any(
        map(is_service_chain, ("KUBE-SERVICES", "KUBE-MARK-MASQ", "KUBE-NODEPORTS", "DOCKER"))
    )


def test_protocols_are_told_apart() -> None:
    """DNS over UDP and DNS over TCP of one Service have separate chains."""
    assert chains_of(ServicePortName("a", "b", "dns", "UDP")) != chains_of(
        ServicePortName("a", "b", "dns", "TCP")
    )
