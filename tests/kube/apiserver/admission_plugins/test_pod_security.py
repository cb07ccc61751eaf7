"""Tests for Pod Security: the label of a namespace decides which Pods it accepts."""

from random import Random
from typing import Any

import pytest

from k8sedu.kube.api import objects
from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.objects import Namespace
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.admission_plugins.pod_security import LABEL, list_security_warnings

RESTRICTED = {
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "runAsNonRoot": True,
    "seccompProfile": {"type": "RuntimeDefault"},
}


def pod(context: Any = None, **spec: Any) -> dict[str, Any]:
    """Return a Pod with one container."""
    container = {"name": "p", "image": "nginx", "securityContext": context or {}}
    return {"kind": "Pod", "apiVersion": "v1", "metadata": {"name": "p"}} | {
        "spec": {"containers": [container], **spec}
    }


@pytest.mark.parametrize(
    ("level", "made", "message"),
    [
        ("baseline", pod(), ""),
        ("restricted", pod(RESTRICTED), ""),
        (
            "baseline",
            pod({"privileged": True}),
            'pods "p" is forbidden: violates PodSecurity "baseline:latest": privileged (container'
            ' "p" must not set securityContext.privileged=true)',
        ),
        ("baseline", pod(hostNetwork=True), "host namespaces (hostNetwork=true)"),
        (
            "baseline",
            pod(volumes=[{"name": "v", "hostPath": {"path": "/"}}]),
            'hostPath volumes (volume "v")',
        ),
        (
            "baseline",
            pod({"capabilities": {"add": ["CHOWN", "SYS_TIME"]}}),
            'non-default capabilities (container "p" must not include "SYS_TIME" in'
            " securityContext.capabilities.add)",
        ),
        (
            "restricted",
            pod(),
            'allowPrivilegeEscalation != false (container "p" must set'
            " securityContext.allowPrivilegeEscalation=false), unrestricted capabilities"
            ' (container "p" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot !='
            ' true (pod or container "p" must set securityContext.runAsNonRoot=true),'
            ' seccompProfile (pod or container "p" must set securityContext.seccompProfile.type to'
            ' "RuntimeDefault" or "Localhost")',
        ),
    ],
)
def test_a_namespace_accepts_only_pods_of_its_level(
    level: str, made: dict[str, Any], message: str
) -> None:
    """The message names every violation and what to set instead."""
    server = ApiServer(Random(1))
    labels = {f"{LABEL}{mode}": level for mode in ("enforce", "warn")}
    space = {"kind": "Namespace", "apiVersion": "v1", "metadata": {"name": "s", "labels": labels}}
    server.create(space, now_ms=0)
    if not message:
        server.create(made, namespace="s", now_ms=0)
        return
    with pytest.raises(ForbiddenError) as refused:
        server.create(made, namespace="s", now_ms=0)
    assert str(refused.value).endswith(message)


def test_a_new_level_warns_about_pods_that_are_already_there() -> None:
    """They keep running."""
    server = ApiServer(Random(1))
    server.create(pod({"privileged": True}), now_ms=0)
    old = server.get(Namespace, "default", namespace="")
    new = old.evolve(metadata=old.metadata.evolve(labels={f"{LABEL}enforce": "baseline"}))
    assert list(list_security_warnings(server.storage, new))[1:] == ["p: privileged"]


@pytest.mark.parametrize("kind", ["Job", "CronJob", "Pod"])
@pytest.mark.parametrize(
    ("labels", "title"),
    [
        ({"enforce": "restricted"}, "restricted:latest"),
        ({"enforce": "restricted", "enforce-version": "v1.30"}, "restricted:v1.30"),
        ({"enforce": "restricted", "warn-version": "v1.31"}, "restricted:v1.31"),
        ({"enforce": "restricted", "warn": "privileged"}, ""),
    ],
)
def test_the_enforced_level_warns_about_workloads(
    kind: str, labels: dict[str, str], title: str
) -> None:
    """Without a `warn` label, a workload is checked at the enforced level. A Pod is rejected, and
    gets no warning.
    """
    server = ApiServer(Random(1))
    metadata = {"name": "shop", "labels": {LABEL + key: value for key, value in labels.items()}}
    server.create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}, now_ms=0)
    job = {"template": {"spec": pod()["spec"]}}
    specs = {"Pod": pod()["spec"], "Job": job, "CronJob": {"jobTemplate": {"spec": job}}}
    found = getattr(objects, kind).of({"metadata": {"namespace": "shop"}, "spec": specs[kind]})
    titles = [warning.split('"')[1] for warning in list_security_warnings(server.storage, found)]
    assert titles == ([title] if title and kind != "Pod" else [])
