"""Tests for `kubectl diff`, beyond the recorded sessions."""

from random import Random

from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl, Result

SECRET = "{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {user: ann, pin: %s}}"


def changes(result: Result) -> list[str]:
    """Return the added and the removed lines of one object."""
    return [line for line in result.lines[3:] if line[0] in "+-"]


def test_it_shows_what_apply_would_do_and_stores_nothing() -> None:
    """A new object is added as a whole, an applied one is equal, and a changed one differs."""
    kubectl = Kubectl(ApiServer(Random(1)), files={"web.yaml": DEPLOYMENT})
    new = kubectl.run("diff -f web.yaml", now_ms=0)
    assert (new.exit, new.problem, changes(new)[0]) == (1, "", "+apiVersion: apps/v1")
    assert kubectl.run("apply -f web.yaml", now_ms=0).lines == ("deployment.apps/web created",)
    assert kubectl.run("diff -f web.yaml", now_ms=0) == Result()
    kubectl.run("scale deployment/web --replicas=7", now_ms=0)
    version = kubectl.server.resource_version
    assert "-  replicas: 7" in changes(kubectl.run("diff -f web.yaml", now_ms=0))
    assert kubectl.server.resource_version == version


def test_the_values_of_a_secret_are_hidden() -> None:
    """The output says which value changes, but shows neither the old nor the new one."""
    kubectl = Kubectl(ApiServer(Random(1)), files={"a.yaml": SECRET % "a", "b.yaml": SECRET % "b"})
    kubectl.run("create -f a.yaml", now_ms=0)
    result = kubectl.run("diff -f b.yaml", now_ms=0)
    assert changes(result) == ["-  pin: '*** (before)'", "+  pin: '*** (after)'"]
    assert "   user: '***'" in result.lines
