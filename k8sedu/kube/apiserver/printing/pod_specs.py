"""Finds the Pod spec of an object, and its path.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/polymorphichelpers/updatepodspec.go.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.kinds import name_of
from k8sedu.kube.api.objects.pod import PodSpec

PATHS: Mapping[str, tuple[str, ...]] = {
    "Pod": ("spec",),
    "CronJob": ("spec", "jobTemplate", "spec", "template", "spec"),
}
IN_TEMPLATE = ("spec", "template", "spec")


def spec_of(found: Any) -> PodSpec:
    """Return the Pod spec of an object.

    Raises:
        CommandError: the object has no Pod spec.
    """
    holder = None
    if found.BUILT_IN == "Pod":
        holder = found
    elif found.BUILT_IN == "CronJob":
        holder = found.spec.job_template.spec.template
    template = holder or getattr(getattr(found, "spec", None), "template", None)
    if template is None:
        raise CommandError(
            f"{name_of(found)} the object is not a pod or does not have a pod template"
        )
    spec: PodSpec = template.spec
    return spec


def path_of_spec(kind: str) -> tuple[str, ...]:
    """Return the path of the Pod spec in objects of a kind.

    >>> path_of_spec("Pod"), path_of_spec("Deployment")
    (('spec',), ('spec', 'template', 'spec'))
    """
    return PATHS.get(kind, IN_TEMPLATE)
