"""What the signers of a cluster require of an approved CertificateSigningRequest.

Anyone who may approve can approve a request that its signer rejects. `kubectl get csr` then shows
`Approved,Failed`, and there is no certificate.

Source: kubernetes, pkg/controller/certificates/signer/signer.go, pkg/apis/certificates/helpers.go.
Left out: the rules about alternative names.
"""

from collections.abc import Sequence

from k8sedu.kube.rest.certificates import CertificateError, SigningRequest

CLIENT = "kubernetes.io/kube-apiserver-client"
SIGNERS = {
    CLIENT: ("client auth",),
    "kubernetes.io/kube-apiserver-client-kubelet": ("client auth",),
    "kubernetes.io/kubelet-serving": ("server auth",),
}
"""The signers of the cluster, and the uses that they allow; other signers are external programs."""
KEY_USAGES = ("digital signature", "key encipherment")


def check_request(signer: str, request: SigningRequest, usages: Sequence[str]) -> None:
    """Check the subject and the usages of a request.

    Raises:
        CertificateError: the signer does not issue such certificates.
    """
    allowed = {*SIGNERS[signer], *KEY_USAGES}
    if signer != CLIENT:
        _check_node_subject(request)
        if {*usages, "key encipherment"} != allowed:
            raise CertificateError(f"usages did not match [{' '.join(sorted(allowed))}]")
        return
    for usage in usages:
        if usage not in allowed:
            raise CertificateError(f"invalid usage for client certificate: {usage}")
    if "client auth" not in usages:
        raise CertificateError("missing required usage for client certificate: client auth")


def _check_node_subject(request: SigningRequest) -> None:
    parts = [part.rfc4514_string() for part in request.subject]
    if [part for part in parts if part.startswith("O=")] != ["O=system:nodes"]:
        raise CertificateError("subject organization is not system:nodes")
    if not any(part.startswith("CN=system:node:") for part in parts):
        raise CertificateError("subject common name does not begin with system:node:")
