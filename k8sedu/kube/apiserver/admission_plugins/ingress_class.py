"""The admission plugin that gives a new Ingress the default IngressClass.

Source: kubernetes, plugin/pkg/admission/network/defaultingressclass.
"""

from k8sedu.kube.api.objects.service import Ingress
from k8sedu.kube.apiserver.lookup import Lookup
from k8sedu.kube.apiserver.resources import built_in
from k8sedu.kube.validation.network_rules import CLASS_ANNOTATION

IS_DEFAULT = "ingressclass.kubernetes.io/is-default-class"


def set_default_ingress_class(lookup: Lookup, ingress: Ingress) -> Ingress:
    """Return an Ingress with the newest default class, unless the Ingress names a class."""
    if (
        ingress.spec.ingress_class_name is not None
        or CLASS_ANNOTATION in ingress.metadata.annotations
    ):
        return ingress
    kind = next(resource.cls for resource in built_in() if resource.kind == "IngressClass")
    defaults = [
        ingress_class
        for ingress_class in lookup.all(kind)
        if ingress_class.metadata.annotations.get(IS_DEFAULT) == "true"
    ]
    if not defaults:
        return ingress
    newest = max(
        defaults, key=lambda ingress_class: ingress_class.metadata.creation_timestamp or ""
    )
    return ingress.evolve(spec=ingress.spec.evolve(ingress_class_name=newest.name))
