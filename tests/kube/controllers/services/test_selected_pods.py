from typing import Any

from k8sedu.kube.api.objects import Pod, Service
from k8sedu.kube.controllers.services.selected_pods import (
    SelectedPods,
    makes_endpoints,
    services_of,
)


def service(name: str, **selector: str) -> Service:
    return Service.of(
        {"metadata": {"name": name, "namespace": "default"}, "spec": {"selector": selector}}
    )


def pod(**labels: str) -> Pod:
    return Pod.of({"metadata": {"name": "a", "namespace": "default", "labels": labels}})


def test_whoever_is_touched() -> None:
    """A change of a Pod affects the Services that select its old or new labels, and never a Service
    without a selector.
    """
    services = [
        service("web", app="web"),
        service("db", app="db"),
        service("both"),
        service("blue", app="web", color="blue"),
    ]
    assert list(services_of([pod(app="web"), pod(app="db")], services)) == [
        "default/web",
        "default/db",
    ]
    assert list(services_of([None, pod(app="web", color="blue")], services)) == [
        "default/web",
        "default/blue",
    ]


def test_who_makes_endpoints() -> None:
    """The controller manages the endpoints of a Service that has a selector and is not of type
    ExternalName.
    """
    named = Service.of({"spec": {"type": "ExternalName", "selector": {"app": "web"}}})
    assert [
        makes_endpoints(found) for found in (service("web", app="web"), service("own"), named)
    ] == [True, False, False]


def test_names_and_pods(cluster: Any) -> None:
    """Each event returns the names of the affected Services, and the Pods of a Service are sorted
    by name.
    """
    heard: list[str] = []
    selected = SelectedPods(cluster.server)
    selected.call_on_change(heard.append)
    found = cluster.service()
    selected.services.run(now_ms=0)
    for name in ("b", "a"):
        cluster.pod(name)
    cluster.pod("c", app="other")
    selected.pods.run(now_ms=0)
    assert heard == ["default/web", "default/web", "default/web"]
    assert [each.name for each in selected.pods_of(found)] == ["a", "b"]
