"""Columns of `kubectl get` whose cells are computed from the fields of an object's document. Most
kinds here, such as webhooks and storage drivers, have no class of their own.

Source: the titles of a real kube-apiserver 1.34.3; kubernetes 1.34,
pkg/printers/internalversion/printers.go, for certificate signing requests. The cells of the other
kinds were not compared with a real server.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from k8sedu.kube.api.times import age
from k8sedu.kube.apiserver.printing.cells import NONE, UNSET, listed

Fields = Mapping[str, Any]
HEALTHY = "Healthy"


def _duration(found: Fields) -> str:
    seconds = found["spec"].get("expirationSeconds")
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


def _available(found: Fields) -> str:
    conditions = (found.get("status") or {}).get("conditions") or ()
    entry = next((entry for entry in conditions if entry["type"] == "Available"), None)
    if entry is None:
        return "Unknown"
    return str(entry["status"]) + (f" ({entry['reason']})" if entry["status"] != "True" else "")


def _service(found: Fields) -> str:
    service = found["spec"].get("service")
    return f"{service['namespace']}/{service['name']}" if service else "Local"


def _kind(entry: Fields | None) -> str:
    return f"{entry['apiVersion']}/{entry['kind']}" if entry else UNSET


def _parameters(entry: Fields | None) -> str:
    if not entry:
        return UNSET
    name = entry.get("name") or "*"
    return f"{entry['namespace']}/{name}" if entry.get("namespace") else str(name)


def _flag(value: object) -> str:
    return str(bool(value)).lower()


def _health(field: str) -> Callable[[Fields], str]:
    def cell(found: Fields) -> str:
        conditions = found.get("conditions") or ()
        return next((entry.get(field, "") for entry in conditions if entry["type"] == HEALTHY), "")

    return cell


def _is_healthy(found: Fields) -> str:
    read_status = _health("status")
    return {"True": HEALTHY, "": "Unknown"}.get(read_status(found), "Unhealthy")


Cells = Mapping[str, Any]
"""Title → a function that returns the cell from the fields of an object."""
WEBHOOKS: Cells = {"WEBHOOKS": lambda document: len(document.get("webhooks") or ())}
FIELD_COLUMNS: Mapping[str, Cells] = {
    "APIService": {"SERVICE": _service, "AVAILABLE": _available},
    "CSIDriver": {
        "ATTACHREQUIRED": lambda document: _flag(document["spec"].get("attachRequired", True)),
        "PODINFOONMOUNT": lambda document: _flag(document["spec"].get("podInfoOnMount")),
        "STORAGECAPACITY": lambda document: _flag(document["spec"].get("storageCapacity")),
        "TOKENREQUESTS": lambda document: listed(
            (entry["audience"] for entry in document["spec"].get("tokenRequests") or ()), UNSET
        ),
        "REQUIRESREPUBLISH": lambda document: _flag(document["spec"].get("requiresRepublish")),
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
        "PARAMKIND": lambda document: _kind(document["spec"].get("paramKind")),
    },
    "ValidatingAdmissionPolicyBinding": {
        "POLICYNAME": lambda document: document["spec"]["policyName"],
        "PARAMREF": lambda document: _parameters(document["spec"].get("paramRef")),
    },
    "ValidatingWebhookConfiguration": WEBHOOKS,
    "VolumeAttributesClass": {"DRIVERNAME": lambda document: document["driverName"]},
}
"""Kind → its columns between NAME and AGE."""
COMPONENT_STATUS: Cells = {
    "STATUS": _is_healthy,
    "MESSAGE": _health("message"),
    "ERROR": _health("error"),
}
"""The columns of a component status, which has no age."""
SIGNING_REQUEST: Cells = {
    "SIGNERNAME": lambda document: document["spec"]["signerName"],
    "REQUESTOR": lambda document: document["spec"].get("username", ""),
    "REQUESTEDDURATION": _duration,
    "CONDITION": condition,
}
"""The columns of a certificate signing request, which follow AGE."""
