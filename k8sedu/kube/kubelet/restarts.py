"""Container restarts: the Pod's restart policy decides whether a container is restarted, unless the
container has a restart policy of its own.

A container with a `restartPolicy` of its own may also have rules: the first one that matches its
exit code decides. An init container with `restartPolicy: Always` is a sidecar.

Source: kubernetes 1.35, pkg/api/v1/pod/util.go (ContainerShouldRestart) and
pkg/kubelet/container/helpers.go (ShouldContainerBeRestarted).
Left out: the action RestartAllContainers, which is disabled by default in 1.35.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.objects.pod import Container, Pod, PodSpec
from k8sedu.kube.kubelet.observed import Observed


def restarts_after(container: Container, spec: PodSpec, exit_code: int) -> bool:
    """Return whether a container is restarted after it has exited with this code.

    >>> retried = Container.of(
    ...     {
    ...         "restartPolicy": "Never",
    ...         "restartPolicyRules": [
    ...             {"action": "Restart", "exitCodes": {"operator": "In", "values": [42]}}
    ...         ],
    ...     }
    ... )
    >>> [restarts_after(retried, PodSpec(restart_policy="Always"), code) for code in (0, 1, 42)]
    [False, False, True]
    """
    if container.restart_policy is not None:
        for rule in container.extra.get("restartPolicyRules", ()):
            if _matches_exit_code(rule, exit_code):
                return bool(rule["action"] == "Restart")
    policy = container.restart_policy or spec.restart_policy
    return policy == "Always" or (policy == "OnFailure" and exit_code != 0)


def _matches_exit_code(rule: Mapping[str, Any], exit_code: int) -> bool:
    codes = rule.get("exitCodes", {})
    is_listed = exit_code in codes.get("values", ())
    return is_listed if codes.get("operator") == "In" else not is_listed


def is_restartable(container: Container, pod: Pod) -> bool:
    """Return whether a container is restarted after the kubelet has killed it."""
    return (container.restart_policy or pod.spec.restart_policy) != "Never"


def should_start(container: Container, pod: Pod, seen: Observed) -> bool:
    """Return whether a container that is not running should be started. In a Pod that is being
    deleted, no container is started.
    """
    if pod.metadata.deletion_timestamp is not None:
        return False
    latest = seen.find(container.name)
    if latest is None or latest.state == "created":
        return True
    return latest.state == "exited" and restarts_after(container, pod.spec, latest.exit_code)
