"""Tests for pictures of nodes with the long names that clouds give them."""

from __future__ import annotations

from typing import Any

import matplotlib.pyplot as plt
import pytest
from matplotlib.text import Text

from k8sedu import scheduler, service
from k8sedu.kube.scheduler.builders import node

HOSTS = ["ip-10-1", "ip-10-2", "ip-10-3"]
SERVICE = """\
kind: Service
apiVersion: v1
metadata: {name: cart}
spec: {selector: {app: cart}, ports: [{port: 80}]}
"""


@pytest.mark.parametrize("model", [scheduler, service])
@pytest.mark.parametrize("at", [None, "1s"])
def test_nodes_of_one_domain_can_be_told_apart(model: Any, at: str | None) -> None:
    """Charts and pictures show each host, and not the domain that all names end with."""
    nodes = [node(f"{host}.eu-west-1.compute.internal") for host in HOSTS]
    ax = model.simulate("", objects=[*nodes, SERVICE], duration="2s").plot(at=at)
    texts = {text.get_text() for text in ax.findobj(Text)}
    plt.close(ax.figure)
    assert texts >= set(HOSTS)
    assert not any("internal" in text for text in texts)
