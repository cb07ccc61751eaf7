"""Validation of CertificateSigningRequests.

Source: kubernetes 1.35, pkg/apis/certificates/validation/validation.go.
Left out: the content of the PEM block, which the signer checks.
"""

import base64
from collections.abc import Iterator

from k8sedu.kube.api.errors import Problem, invalid, required, unsupported
from k8sedu.kube.api.objects.meta import ApiObject

type Problems = Iterator[Problem]
USAGES = (
    "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign",
    "data encipherment", "decipher only", "digital signature", "email protection", "encipher only",
    "ipsec end system", "ipsec tunnel", "ipsec user", "key agreement", "key encipherment",
    "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime", "server auth", "signing",
    "timestamping",
)  # fmt: skip
SHORTEST_S = 600


def request_problems(found: ApiObject) -> Problems:
    """Yield the errors in a CertificateSigningRequest."""
    document = found.document()
    spec = document.get("spec") or {}
    if not _is_request(spec.get("request") or ""):
        detail = "PEM block type must be CERTIFICATE REQUEST"
        yield invalid("spec.request", spec.get("request"), detail)
    if not spec.get("usages"):
        yield required("spec.usages")
    for index, usage in enumerate(spec.get("usages") or ()):
        if usage not in USAGES:
            yield unsupported(f"spec.usages[{index}]", usage, USAGES)
    yield from _validate_signer_name(spec.get("signerName") or "", "spec.signerName")
    if isinstance(seconds := spec.get("expirationSeconds"), int) and seconds < SHORTEST_S:
        detail = "may not specify a duration less than 600 seconds (10 minutes)"
        yield invalid("spec.expirationSeconds", seconds, detail)
    conditions = (document.get("status") or {}).get("conditions") or ()
    types = [condition.get("type") for condition in conditions]
    if "Approved" in types and "Denied" in types:
        detail = "Approved and Denied conditions are mutually exclusive"
        yield invalid("status.conditions", types[-1], detail)


def _is_request(text: str) -> bool:
    try:
        return b"-----BEGIN CERTIFICATE REQUEST-----" in base64.b64decode(text)
    except ValueError:
        return False


def _validate_signer_name(name: str, field: str) -> Problems:
    if not name:
        yield required(field)
    elif name == "kubernetes.io/legacy-unknown":
        yield invalid(field, name, "the legacy signerName is not allowed via this API version")
    elif name.count("/") != 1:
        detail = "must be a fully qualified domain and path of the form 'example.com/signer-name'"
        yield invalid(field, name, detail)
