"""Tests for the requests that `exec` sends inside a Pod."""

import pytest

from k8sedu.kube import kubelet
from k8sedu.kube.kubelet.story import WEB

LISTENS = "app: listens on 8080"


def read_output(command, behavior=LISTENS, script=()):
    run = kubelet.simulate(WEB, behavior, [*script, f"at 4s exec logs {command}"], duration="5s")
    (step,) = run.where("output")
    return step.detail.text + step.detail.error


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1", "10.244.1.2"])
@pytest.mark.parametrize("client", ["curl", "wget -qO-"])
def test_a_container_reaches_its_neighbor(client, host):
    """The answer names the image of the container that listens."""
    assert "app:1" in read_output(f"{client} {host}:8080")


@pytest.mark.parametrize(
    ("address", "behavior", "script", "error"),
    [
        ("localhost:9090", LISTENS, [], "Connection refused"),
        ("localhost:8080", LISTENS, ["at 3.95s kill app"], "Connection refused"),
        ("localhost:8080", f"{LISTENS}, hangs at 2s", [], "timed out"),
        ("localhost:8080", f"{LISTENS}, serves after 9s", [], "503"),
        ("shop:8080", LISTENS, [], "bad address"),
    ],
)
def test_a_request_fails_for_its_own_reason(address, behavior, script, error):
    """A closed port, a process that is gone, hung or loading, and an unknown name all differ."""
    assert error in read_output(f"wget -qO- {address}", behavior, script)


def test_the_separator_of_kubectl_is_no_command():
    """`exec logs -- curl` is what a user of `kubectl exec` types."""
    assert read_output("-- curl localhost:8080") == read_output("curl localhost:8080")
