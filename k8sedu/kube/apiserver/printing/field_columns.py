"""Columns of `kubectl get` whose cells are computed from the fields of an object's document. Most
kinds here, such as webhooks and storage drivers, have no class of their own.

Source: the titles of a real kube-apiserver 1.34.3; kubernetes 1.34,
pkg/printers/internalversion/printers.go, for certificate signing requests. The cells of the other
kinds were not compared with a real server.
"""

from collections.abc import Callable, Mapping
from typing import Any

from k8sedu.kube.api.times import age
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET, abbreviate_list

type Fields = Mapping[str, Any]
HEALTHY = "Healthy"


def _format_duration(request: Fields) -> str:
    seconds = request["spec"].get("expirationSeconds")
    return age(1000 * seconds) if seconds else NONE


def condition(found: Fields) -> str:
    """Return the state of a certificate signing request.

    >>> condition({"spec": {}}), condition({"status": {"conditions": [{"type": "Denied"}]}})
    ('Pending', 'Denied')
    """
    status = found.get("status") or {}
    types = {entry["type"] for entry in status.get("conditions") or ()}
    state = next((name for name in ("Denied", "Approved") if name in types), "Pending")
    if "Failed" in types:
        state += ",Failed"
    if status.get("certificate"):
        state += ",Issued"
    return state


def _format_availability(api_service: Fields) -> str:
    conditions = (api_service.get("status") or {}).get("conditions") or ()
    entry = next((entry for entry in conditions if entry["type"] == "Available"), None)
    if entry is None:
        return "Unknown"
    return str(entry["status"]) + (f" ({entry['reason']})" if entry["status"] != "True" else "")


def _format_service(api_service: Fields) -> str:
    service = api_service["spec"].get("service")
    return f"{service['namespace']}/{service['name']}" if service else "Local"


def _format_param_kind(entry: Fields | None) -> str:
    return f"{entry['apiVersion']}/{entry['kind']}" if entry else UNSET


def _format_param_ref(entry: Fields | None) -> str:
    if not entry:
        return UNSET
    name = entry.get("name") or "*"
    return f"{entry['namespace']}/{name}" if entry.get("namespace") else str(name)


def _format_flag(value: object) -> str:
    return str(bool(value)).lower()


def _build_health_cell(field: str) -> Callable[[Fields], str]:
    def cell(component: Fields) -> str:
        conditions = component.get("conditions") or ()
        return next((entry.get(field, "") for entry in conditions if entry["type"] == HEALTHY), "")

    return cell


def _format_health(component: Fields) -> str:
    read_status = _build_health_cell("status")
    # The status is empty if the component has no condition Healthy.
    return {"True": HEALTHY, "": "Unknown"}.get(read_status(component), "Unhealthy")


type Cells = Mapping[str, Any]
"""Title → a function that returns the cell from the fields of an object."""
WEBHOOKS: Cells = {"WEBHOOKS": lambda document: len(document.get("webhooks") or ())}
FIELD_COLUMNS: Mapping[str, Cells] = {
    "APIService": {"SERVICE": _format_service, "AVAILABLE": _format_availability},
    "CSIDriver": {
        "ATTACHREQUIRED": lambda document: _format_flag(
            document["spec"].get("attachRequired", True)
        ),
        "PODINFOONMOUNT": lambda document: _format_flag(document["spec"].get("podInfoOnMount")),
        "STORAGECAPACITY": lambda document: _format_flag(document["spec"].get("storageCapacity")),
        "TOKENREQUESTS": lambda document: abbreviate_list(
            (entry["audience"] for entry in document["spec"].get("tokenRequests") or ()), UNSET
        ),
        "REQUIRESREPUBLISH": lambda document: _format_flag(
            document["spec"].get("requiresRepublish")
        ),
        "MODES": lambda document: ",".join(
            document["spec"].get("volumeLifecycleModes") or ("Persistent",)
        ),
    },
    "CSINode": {"DRIVERS": lambda document: len(document["spec"].get("drivers") or ())},
    "MutatingWebhookConfiguration": WEBHOOKS,
    "RuntimeClass": {"HANDLER": lambda document: document["handler"]},
    "ServiceCIDR": {"CIDRS": lambda document: ",".join(document["spec"].get("cidrs") or ())},
    "ValidatingAdmissionPolicy": {
        "VALIDATIONS": lambda document: len(document["spec"].get("validations") or ()),
        "PARAMKIND": lambda document: _format_param_kind(document["spec"].get("paramKind")),
    },
    "ValidatingAdmissionPolicyBinding": {
        "POLICYNAME": lambda document: document["spec"]["policyName"],
        "PARAMREF": lambda document: _format_param_ref(document["spec"].get("paramRef")),
    },
    "ValidatingWebhookConfiguration": WEBHOOKS,
    "VolumeAttributesClass": {"DRIVERNAME": lambda document: document["driverName"]},
}
"""Kind → its columns between NAME and AGE."""
COMPONENT_STATUS: Cells = {
    "STATUS": _format_health,
    "MESSAGE": _build_health_cell("message"),
    "ERROR": _build_health_cell("error"),
}
"""The columns of a component status, which has no age."""
SIGNING_REQUEST: Cells = {
    "SIGNERNAME": lambda document: document["spec"]["signerName"],
    "REQUESTOR": lambda document: document["spec"].get("username", ""),
    "REQUESTEDDURATION": _format_duration,
    "CONDITION": condition,
}
"""The columns of a certificate signing request, which follow AGE."""
