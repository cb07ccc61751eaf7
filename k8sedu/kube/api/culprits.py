"""The paths of the fields that several components can object to.

Source: none; a real component names only the object.
"""

from collections.abc import Iterator, Mapping

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import Culprit
from k8sedu.kube.api.objects.meta import LabelSelector
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.quantity import Quantity


def list_containers(pod: Pod) -> Iterator[tuple[str, Container]]:
    """Yield the path of each container with the container, in the order in which they start."""
    for index, container in enumerate(pod.spec.init_containers):
        yield f"spec.initContainers[{index}]", container
    for index, container in enumerate(pod.spec.containers):
        yield f"spec.containers[{index}]", container


def blame_largest(pod: Pod, part: str, resource: str) -> Culprit:
    """Return the largest of the containers' "requests" or "limits" for a resource."""
    sizes = {
        f"{path}.resources": getattr(container.resources, part).get(resource, Quantity("0"))
        for path, container in list_containers(pod)
    }
    path = max(sizes, key=sizes.__getitem__, default="spec.resources")
    return Culprit(pod, f"{path}.{part}.{resource}", f"{path}.limits.{resource}")


def find_unmet(selector: LabelSelector | None, labels: Mapping[str, str]) -> dict[str, str]:
    """Return each field of a selector that labels do not meet → the key that it is about.

    >>> find_unmet(LabelSelector(match_labels={"app": "web", "tier": "a"}), {"app": "web"})
    {'matchLabels.tier': 'tier'}
    """
    if selector is None:
        return {}
    required = selector.match_labels
    unmet = {f"matchLabels.{key}": key for key in required if labels.get(key) != required[key]}
    for index, expression in enumerate(selector.match_expressions):
        if not selectors.of(LabelSelector(match_expressions=(expression,))).matches(labels):
            part = "values[0]" if expression.values and expression.key in labels else "key"
            unmet[f"matchExpressions[{index}].{part}"] = expression.key
    return unmet
