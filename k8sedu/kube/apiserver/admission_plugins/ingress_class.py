"""The admission plugin that gives a new Ingress the default IngressClass.

Source: kubernetes, plugin/pkg/admission/network/defaultingressclass.
"""

from __future__ import annotations

from k8sedu.kube.api.objects.service import Ingress
from k8sedu.kube.apiserver.lookup import Lookup
from k8sedu.kube.apiserver.resources import built_in
from k8sedu.kube.validation.network_rules import CLASS_ANNOTATION

IS_DEFAULT = "ingressclass.kubernetes.io/is-default-class"


def with_ingress_class(known: Lookup, found: Ingress) -> Ingress:
    """Return an Ingress with the newest default class, unless the Ingress names a class."""
    if found.spec.ingress_class_name is not None or CLASS_ANNOTATION in found.metadata.annotations:
        return found
    kind = next(resource.cls for resource in built_in() if resource.kind == "IngressClass")
    defaults = [
        ingress_class
        for ingress_class in known.all(kind)
        if ingress_class.metadata.annotations.get(IS_DEFAULT) == "true"
    ]
    if not defaults:
        return found
    newest = max(
        defaults, key=lambda ingress_class: ingress_class.metadata.creation_timestamp or ""
    )
    return found.evolve(spec=found.spec.evolve(ingress_class_name=newest.name))
