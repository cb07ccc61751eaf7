"""The selection of a list or watch: a namespace, labels and fields.

Only a few fields can be selected, because the server has to read every object to compare them: the
name, the namespace, and some fields that important clients need. A kubelet watches
`spec.nodeName=n1`, the scheduler watches `spec.nodeName=` (Pods without a node). Large clusters
depend on these two.

Source: kubernetes, pkg/apis/core/v1/conversion.go, pkg/registry/*/strategy.go (ToSelectableFields).
"""

from collections.abc import Callable, Mapping
from functools import cache
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.api.fields import fields_of
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.selectors import EVERYTHING, FieldCondition, Selector, SelectorError

SELECTABLE: dict[str, tuple[str, ...]] = {
    "Pod": (
        "spec.nodeName",
        "spec.restartPolicy",
        "spec.schedulerName",
        "spec.serviceAccountName",
        "spec.hostNetwork",
        "status.phase",
        "status.podIP",
        "status.nominatedNodeName",
    ),
    "Node": ("spec.unschedulable",),
    "Namespace": ("status.phase",),
    "CertificateSigningRequest": ("spec.signerName",),
    "Event": (
        "involvedObject.kind",
        "involvedObject.namespace",
        "involvedObject.name",
        "involvedObject.uid",
        "involvedObject.apiVersion",
        "involvedObject.resourceVersion",
        "involvedObject.fieldPath",
        "reason",
        "reportingComponent",
        "source",
        "type",
    ),
    "Secret": ("type",),
    "ReplicationController": ("status.replicas",),
    "ReplicaSet": ("status.replicas",),
    "Service": ("spec.clusterIP", "spec.type"),
    "Job": ("status.successful",),
}
"""Kind → selectable fields besides metadata.name and metadata.namespace."""
OTHER_NAMES = {"status.successful": "status.succeeded", "source": "source.component"}
"""Name in a selector → the field that it means, if that is different."""


class Selection(NamedTuple):
    """The objects that a request selects."""

    namespace: str = ""
    labels: Selector = EVERYTHING
    fields: tuple[FieldCondition, ...] = ()

    @property
    def is_everything(self) -> bool:
        """Whether the request selects all objects of its namespace."""
        return not self.labels.requirements and not self.fields

    def matches(self, found: ApiObject) -> bool:
        """Return whether the object is selected."""
        return self.labels.matches(found.metadata.labels) and all(
            (field_text(found, condition.path) == condition.value) == condition.equal
            for condition in self.fields
        )


def select(
    cls: type[ApiObject], *, namespace: str = "", label_selector: str = "", field_selector: str = ""
) -> Selection:
    """Parse the selectors of a request.

    Raises:
        BadRequestError: a selector is not valid, or its field cannot be selected.
    """
    try:
        labels = selectors.parse(label_selector)
        fields = selectors.parse_fields(field_selector)
    except SelectorError as error:
        raise BadRequestError(error.answer) from None
    extra_fields = SELECTABLE.get(cls.BUILT_IN, cls.SELECTABLE)
    has_own_fields = bool(extra_fields) or cls.IS_CUSTOM
    for condition in fields:
        if condition.path not in {"metadata.name", "metadata.namespace", *extra_fields}:
            raise BadRequestError(
                _describe_unsupported_field(condition.path, has_own_fields=has_own_fields)
            )
    return Selection(namespace if cls.NAMESPACED else "", labels, fields)


def _describe_unsupported_field(path: str, *, has_own_fields: bool) -> str:
    if has_own_fields:
        return f"field label not supported: {path}"
    return f'"{path}" is not a known field selector: only "metadata.name", "metadata.namespace"'


def field_text(found: ApiObject, path: str) -> str:
    """Return the value of a field as a string, for comparison with a selector.

    >>> from k8sedu.kube.api.objects import Pod
    >>> (
    ...     field_text(Pod.of({"spec": {"nodeName": "n1"}}), "spec.nodeName"),
    ...     field_text(Pod(), "spec.hostNetwork"),
    ... )
    ('n1', 'false')
    """
    value = _build_getter(OTHER_NAMES.get(path, path))(found)
    if value is None:
        return ""
    return str(value).lower() if isinstance(value, bool) else str(value)


@cache
def _build_getter(path: str) -> Callable[[ApiObject], Any]:
    keys = path.split(".")

    def get(value: Any) -> Any:
        for key in keys:
            fields = {} if isinstance(value, Mapping) else fields_of(type(value))
            attribute = next(
                (attribute for attribute, manifest_name in fields.items() if manifest_name == key),
                None,
            )
            if attribute is None and isinstance(value, ApiObject):  # a kind without its own class
                value = value.document()
            if isinstance(value, Mapping):
                value = value.get(key)
            else:
                value = getattr(value, attribute) if attribute else None
            if value is None:
                return None
        return value

    return get
