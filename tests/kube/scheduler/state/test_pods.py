from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.state.pods import HostPort, PodInfo


def info(release: str = "1.35", **spec: Any) -> PodInfo:
    return PodInfo(Pod.of({"metadata": {"name": "p"}, "spec": spec}), release)


def asks(cpu: str = "", memory: str = "", **more: Any) -> dict[str, Any]:
    requests = {name: amount for name, amount in (("cpu", cpu), ("memory", memory)) if amount}
    return {"name": "c", "resources": {"requests": requests}, **more}


def test_the_example_of_the_source() -> None:
    """The example in the source gives 3 CPUs and 3G: the maximum of the init containers, or the sum
    of the others if that is larger.
    """
    found = info(
        initContainers=[asks("2", "1G"), asks("2", "3G")],
        containers=[asks("2", "1G"), asks("1", "1G")],
    )
    assert dict(found.requests) == {"cpu": 3000, "memory": 3 * 10**9}


def test_what_is_not_said_is_guessed_for_scores_only() -> None:
    """For scores only, a container without requests counts as 100m and 200 MB; an explicit 0 stays
    0, and a Pod without containers counts as 0.
    """
    found = info(containers=[asks(), asks("0", "1Mi")])
    assert dict(found.requests) == {"cpu": 0, "memory": 2**20}
    assert dict(found.nonzero) == {"cpu": 100, "memory": 2**20 * 201}
    assert dict(info().nonzero) == {"cpu": 0, "memory": 0}


def test_a_limit_is_a_request_where_there_is_none() -> None:
    """A limit counts as a request if there is none, as the API server would set it."""
    found = info(containers=[{"name": "c", "resources": {"limits": {"cpu": "2"}}}])
    assert dict(found.requests) == {"cpu": 2000}


def test_a_request_of_the_whole_pod_and_its_overhead() -> None:
    """A request at Pod level replaces the sum of its containers for the filter, but not for the
    score of NodeResourcesFit.
    """
    found = info(
        containers=[asks("1")], resources={"requests": {"cpu": "4"}}, overhead={"cpu": "100m"}
    )
    assert (found.requests["cpu"], found.nonzero["cpu"], found.amounts.scored["cpu"]) == (
        4100,
        4100,
        1100,
    )


@pytest.mark.parametrize(
    ("spec", "ports"),
    [
        ({"containers": [asks(ports=[{"containerPort": 80}])]}, ()),
        (
            {"containers": [asks(ports=[{"containerPort": 80, "hostPort": 8080}])]},
            (HostPort("0.0.0.0", "TCP", 8080),),
        ),
        (
            {"containers": [asks(ports=[{"containerPort": 80}])], "hostNetwork": True},
            (HostPort("0.0.0.0", "TCP", 80),),
        ),
        ({"initContainers": [asks(ports=[{"hostPort": 81}])]}, ()),
        (
            {"initContainers": [asks(ports=[{"hostPort": 81}], restartPolicy="Always")]},
            (HostPort("0.0.0.0", "TCP", 81),),
        ),
    ],
)
def test_host_ports(spec: Any, ports: Any) -> None:
    """Only host ports count; with the host network, every port is one; of the init containers, only
    sidecars count.
    """
    assert info(**spec).amounts.ports == ports


def test_images_have_tags_and_init_containers_count_since_1_30() -> None:
    """Each container counts with one image; init containers count since 1.30."""
    spec = {"initContainers": [asks(image="setup:1")], "containers": [asks(image="web")]}
    assert info(**spec).amounts.images == ("setup:1", "web:latest")
    assert info("1.29", **spec).amounts.images == ("web:latest",)
