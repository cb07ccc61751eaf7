"""Validation of workloads that create Pods: their selector and their template.

A controller finds its Pods by their labels. If the template had different labels, the controller
would never find its Pods, and would keep creating new ones.

Source: kubernetes 1.35, pkg/apis/apps/validation/validation.go (ValidateDeploymentSpec and its
neighbors).
"""

from collections.abc import Iterator

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import Problem, forbidden, invalid, required
from k8sedu.kube.api.objects import LabelSelector, PodTemplateSpec
from k8sedu.kube.validation.affinity_rules import selector_problems
from k8sedu.kube.validation.pod_rules import pod_template_problems

type Problems = Iterator[Problem]


def template_problems(
    selector: LabelSelector | None, template: PodTemplateSpec, *, kind: str = "deployment"
) -> Problems:
    """Yield the errors in a selector and in a template, and an error if the selector does not match
    the template.

    >>> [problem.sentence for problem in template_problems(None, PodTemplateSpec())][:2]
    ['spec.selector: Required value', 'spec.template.metadata.labels: Invalid value: null:
    `selector` does not match template `labels`']
    """
    yield from selected_problems(selector, template, kind=kind)
    yield from pod_template_problems(template, restart=("Always",))
    if template.spec.active_deadline_seconds is not None:
        owner = {"statefulset": "StatefulSet", "daemonset": "DaemonSet"}.get(kind, "ReplicaSet")
        detail = f"activeDeadlineSeconds in {owner} is not Supported"
        yield forbidden("spec.template.spec.activeDeadlineSeconds", detail)


def selected_problems(
    selector: LabelSelector | None, template: PodTemplateSpec, *, kind: str
) -> Problems:
    """Check that the selector matches the labels of the template."""
    labels = dict(template.metadata.labels) if template.metadata.gives("labels") else None
    selector_errors = list(selector_problems(selector, "spec.selector"))
    # The real ValidateDaemonSetSpec has no check for a missing selector. Such a selector matches
    # nothing, so the DaemonSet still fails the last check below.
    if selector is None and kind != "daemonset":
        yield required("spec.selector")
    elif selector is not None and not selector.match_labels and not selector.match_expressions:
        yield invalid("spec.selector", {}, f"empty selector is invalid for {kind}")
        return
    yield from selector_errors
    # The real server also reports a malformed selector as a whole, except for a DaemonSet.
    if selector_errors and selector is not None and kind != "daemonset":
        yield invalid(
            "spec.selector",
            selector.document(),
            "invalid label selector" if kind == "deployment" else "",
        )
    if not selector_errors and not selectors.of(selector).matches(labels or {}):
        yield invalid(
            "spec.template.metadata.labels", labels, "`selector` does not match template `labels`"
        )
