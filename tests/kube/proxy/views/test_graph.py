"""Tests for the stills of a Service: any Service of a manifest, and its connections."""

from collections import Counter

import pytest
from support.picture_laws import broken, said, shown

from k8sedu.kube.api import manifest
from k8sedu.kube.proxy import ProxyCluster, Walk
from k8sedu.kube.proxy.views import WalkError, balancing_scene, service_scene
from k8sedu.publishing.figures import services
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE
from k8sedu.stage.scenes.motion import text_at

NAME = "storefront-of-the-summer-campaign"
PODS = f"""
kind: Deployment
apiVersion: apps/v1
metadata: {{name: {NAME}}}
spec:
  replicas: 12
  selector: {{matchLabels: {{app: web}}}}
  template: {{metadata: {{labels: {{app: web}}}}, spec: {{containers: [{{name: c, image: nginx}}]}}}}
---
kind: Service
apiVersion: v1
metadata: {{name: {NAME}}}
spec: """
BY_HAND = f"""
---
kind: EndpointSlice
apiVersion: discovery.k8s.io/v1
metadata: {{name: own, labels: {{kubernetes.io/service-name: {NAME}}}}}
addressType: IPv4
ports: [{{port: 1521}}]
endpoints: [{{addresses: [192.168.10.99]}}]
"""
SPECS = {
    "One stable address leads to 12 ready Pods": (
        "{selector: {app: web}, ports: [{name: a, port: 80}, {name: b, port: 443}]}"
    ),
    "A headless Service: its name resolves to 12 ready Pods": (
        "{clusterIP: None, selector: {app: web}, ports: [{port: 80}]}"
    ),
    "The Service has no ready endpoint": "{selector: {app: wep}, ports: [{port: 80}]}",
    "The ClusterIP leads to 6 ready Pods on the client’s node": (
        "{type: NodePort, internalTrafficPolicy: Local, externalTrafficPolicy: Local,"
        " sessionAffinity: ClientIP, selector: {app: web}, ports: [{port: 80}]}"
    ),
    "One stable address leads to 1 ready endpoint": "{ports: [{port: 1521}]}" + BY_HAND,
    "The Service is only a DNS alias": "{type: ExternalName, externalName: db.example.com}",
}


@pytest.mark.parametrize(
    ("title", "spec"),
    [
        *SPECS.items(),
        (
            "A headless Service: its name resolves to 12 ready Pods",
            "{clusterIP: None, selector: {app: web}}",
        ),
    ],
)
def test_every_kind_of_service_is_drawn(title: str, spec: str) -> None:
    """With long names and many Pods, each form is legible, and the title is true."""
    cluster = ProxyCluster(manifest.load(PODS + spec))
    for form in (PAGE, SLIDE, PHONE):
        frame = Frame(0, "", "", service_scene(cluster, NAME, form=form))
        assert text_at(frame.scene.title, 0, "en") == title
        assert broken(Document(title="", frames=(frame,))) == []
        assert ("rules" in shown(frame)) == ("None" not in spec and "External" not in spec)
    if "12" in title:
        assert said(frame)["slice/more"] == "+9 more, 9 ready"


def test_a_pod_that_is_not_ready_is_listed_and_has_no_rule() -> None:
    """The Pod is in the EndpointSlice, but no rule and no line leads to it."""
    frame = Frame(0, "", "", service_scene(services.cluster(), "web"))
    texts, ids = said(frame), shown(frame)
    assert texts["slice/10.244.1.9:8080/state"] == "not ready"
    assert texts["slice/10.244.1.3:8080/state"] == "ready"
    assert {"rule#10.244.1.3:8080", "line#10.244.1.3:8080"} <= ids.keys()
    assert not {"rule#10.244.1.9:8080", "line#10.244.1.9:8080"} & ids.keys()
    assert "3 of 4 endpoints" in text_at(frame.scene.caption, 0, "en")


def test_an_unknown_service_is_refused() -> None:
    """The error lists the existing Services."""
    with pytest.raises(
        WalkError, match="default/shop is not in the cluster, expected one of db, web"
    ):
        service_scene(services.cluster(), "shop")


def test_connections_to_both_addresses_are_counted(walks: dict[str, Walk]) -> None:
    """Each Pod shows how many connections reached it from inside, and how many from outside."""
    node = services.cluster().node("node-1")
    inside = services._route_connections(node, "10.244.1.2", ("10.96.12.7", 80), 20, seed=1)
    outside = services._route_connections(
        node, "203.0.113.9", (node.settings.node_ip, 30080), 10, seed=2
    )
    texts = said(Frame(0, "", "", balancing_scene(inside, outside, node)))
    for origin, own in (("client", inside), ("outside", outside)):
        assert texts[f"{origin}/sent"] == f"{len(own)} sent"
        for endpoint, count in Counter(walk.endpoint for walk in own).items():
            assert texts[f"pod/{endpoint}/{origin}"] == str(count)
    with pytest.raises(WalkError, match="0 from outside"):
        balancing_scene([walks["iptables"]], [], node)
