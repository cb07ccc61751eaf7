"""Credentials: tokens for service accounts, and certificates for users.

A client authenticates in one of three ways: with the token in its kubeconfig, with the token of a
service account, or with a client certificate. `apiserver.rbac` decides what the user may do.

Source: kubernetes, pkg/serviceaccount/{claims,jwt}.go, pkg/controller/serviceaccount/
tokens_controller.go, pkg/controller/certificates/signer/signer.go; RFC 7519.
Left out: RSA signatures; tokens are signed on the curve P-256. A token does not name the node of
its Pod, and the token in a Secret has the same form as any other.
"""

import base64
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Node, Pod, Secret, ServiceAccount
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import UNIX_MS, to_ms, to_text
from k8sedu.kube.apiserver.default_roles import AUTHENTICATED, MASTERS
from k8sedu.kube.apiserver.rbac import User, service_account_groups
from k8sedu.kube.controllers.service_accounts import (
    ACCOUNT_NAME,
    ACCOUNT_UID,
    account_of,
)
from k8sedu.kube.rest.certificates import (
    ALGORITHM,
    Authority,
    CertificateError,
    Key,
    SigningRequest,
    Subject,
)
from k8sedu.kube.rest.signers import SIGNERS, check_request

ISSUER = "https://kubernetes.default.svc.cluster.local"
HOUR_S = 3_600
YEAR_S = 365 * 24 * HOUR_S
_DAY_MS = 24 * HOUR_S * 1000
_DECADE_MS = 10 * YEAR_S * 1000
_BACKDATE_MS = 300_000
"""A requested certificate is valid this long before its issue, in case a clock is slow."""
ACCOUNT = ACCOUNT_NAME
BOUND_KINDS: Mapping[str, type[ApiObject]] = {"pod": Pod, "secret": Secret, "node": Node}
"""Claim → the kind of object to which a token can be bound."""
EXTENDED_S = 3_607
"""The lifetime that the default token of a Pod asks for. The API server makes such a token valid
for a year, because old programs never read the file again.
"""
LEEWAY_MS = 60_000
"""How long a token stays valid after the deletion timestamp of its object."""


class Credentials:
    """Issues and verifies the credentials of a cluster.

    Args:
        authority: the authority that signs certificates; its key also signs tokens.
        clock_ms: how far the dates in credentials are ahead of the simulated time.
    """

    def __init__(self, authority: Authority, *, clock_ms: int = 0) -> None:
        self.authority = authority
        self.clock_ms = clock_ms
        self.shift_ms: Callable[[], int] = lambda: clock_ms
        """Returns how far real time is ahead of simulated time now. TLS checks a certificate
        against the real clock, which a fast cluster leaves behind.
        """
        key = {**authority.key.jwk, "alg": ALGORITHM, "use": "sig"}
        openid_configuration = {
            "issuer": ISSUER,
            "jwks_uri": f"{ISSUER}/openid/v1/jwks",
            "response_types_supported": ["id_token"],
            "subject_types_supported": ["public"],
            "id_token_signing_alg_values_supported": [ALGORITHM],
        }
        self.pages: dict[str, dict[str, Any]] = {
            ".well-known/openid-configuration": openid_configuration,
            "openid/v1/jwks": {"keys": [key]},
        }
        """Path → the document at this path. Other programs use these documents to verify tokens."""
        since = to_text(clock_ms - _DAY_MS)
        self.certificate = authority.certificate(since, to_text(clock_ms + _DECADE_MS))
        """The certificate of the authority."""

    # -- tokens ------------------------------------------------------------------------------------

    def token(
        self,
        account: ApiObject,
        *,
        now_ms: int,
        seconds: int | None = HOUR_S,
        audiences: Iterable[str] = (),
        bound: Mapping[str, str] | None = None,
    ) -> str:
        """Return a token for a service account; without `seconds` it does not expire. The token is
        valid only for the programs in `audiences`, by default for the API server, and only while
        the object exists whose `kind`, `name` and `uid` are in `bound`.
        """
        now_s = (UNIX_MS + self.clock_ms + now_ms) // 1000
        private_claims: dict[str, Any] = {"namespace": account.namespace}
        if bound:
            private_claims[bound["kind"].lower()] = {"name": bound["name"], "uid": bound["uid"]}
        private_claims["serviceaccount"] = {"name": account.name, "uid": account.metadata.uid}
        if seconds == EXTENDED_S and "pod" in private_claims and {*audiences} <= {ISSUER}:
            private_claims["warnafter"] = now_s + EXTENDED_S
            seconds = YEAR_S
        claims: dict[str, Any] = {"aud": [*audiences] or [ISSUER]}
        if seconds is not None:
            claims["exp"] = now_s + seconds
        claims |= {
            "iat": now_s,
            "iss": ISSUER,
            "kubernetes.io": private_claims,
            "sub": f"system:serviceaccount:{account.namespace}:{account.name}",
        }
        return self.authority.key.sign_token(claims)

    def requested_token(
        self, account: ApiObject, spec: Mapping[str, Any], *, now_ms: int
    ) -> dict[str, str]:
        """Return the status of a TokenRequest."""
        seconds = spec.get("expirationSeconds") or HOUR_S
        audiences = spec.get("audiences") or ()
        token = self.token(
            account,
            now_ms=now_ms,
            seconds=seconds,
            audiences=audiences,
            bound=spec.get("boundObjectRef"),
        )
        return {"token": token, "expirationTimestamp": to_text(now_ms + 1000 * seconds)}

    def user(
        self, server: Any, token: str, *, now_ms: int, audiences: Iterable[str] = ()
    ) -> User | None:
        """Return the service account to which a token belongs if it is valid for one of the
        audiences, by default for the API server.
        """
        claims = self.authority.key.read_token(token)
        if claims is None:
            return None
        accepted_audiences = set(audiences) or {ISSUER}
        if accepted_audiences.isdisjoint(claims["aud"]):
            return None
        private_claims = claims["kubernetes.io"]
        now_s = (UNIX_MS + self.clock_ms + now_ms) // 1000
        if claims.get("exp", now_s) < now_s or not _do_bound_objects_exist(
            server, private_claims, now_ms
        ):
            return None
        groups = (*service_account_groups(claims["sub"]), AUTHENTICATED)
        return User(claims["sub"], groups, private_claims["serviceaccount"]["uid"])

    def complete(self, server: Any, item: Any, user: User, *, now_ms: int) -> Any:
        """Add what the server knows to a new object: the token to a Secret for a service account,
        and the user to a CertificateSigningRequest.
        """
        kind = type(item).BUILT_IN
        if kind == "Secret":
            return self.fill_token_secret(server, item, now_ms=now_ms)
        if kind == "ServiceAccount":  # its Secret may have come first, in the same manifest
            for secret in server.storage.all(Secret, item.namespace):
                if account_of(secret) == item.name and "token" not in secret.data:
                    self.fill_token_secret(server, secret, now_ms=now_ms)
        if kind == "CertificateSigningRequest":
            return server.update(requested_by(item, user))
        return item

    def fill_token_secret(self, server: Any, secret: Any, *, now_ms: int) -> Any:
        """Return a Secret with the token of the service account that its annotation names. If the
        account does not exist, the Secret stays as it is, and the tokens controller deletes it.
        """
        name = account_of(secret)
        account = server.storage.get(ServiceAccount, secret.namespace, name) if name else None
        if account is None:
            return secret
        annotations = {ACCOUNT_UID: account.metadata.uid, **secret.metadata.annotations}
        bound = {"kind": "Secret", "name": secret.name, "uid": secret.metadata.uid}
        token = self.token(account, now_ms=now_ms, seconds=None, bound=bound)
        data = {"ca.crt": self.certificate, "namespace": secret.namespace, "token": token}
        encoded = {key: base64.b64encode(text.encode()).decode() for key, text in data.items()}
        metadata = secret.metadata.evolve(annotations=annotations)
        return server.update(secret.evolve(metadata=metadata, data={**secret.data, **encoded}))

    # -- certificates ------------------------------------------------------------------------------

    def server_certificate(self, names: Iterable[str], key: Key) -> str:
        """Return the certificate of the API server at these names and addresses."""
        all_names = (*dict.fromkeys(names), "kubernetes", "kubernetes.default.svc", "10.96.0.1")
        return self.authority.issue(
            Subject("kube-apiserver").distinguished_name,
            key.public,
            since=to_text(self.clock_ms - _DAY_MS),
            until=to_text(self.clock_ms + _DECADE_MS),
            uses=("server auth",),
            names=all_names,
        )

    def sign(self, request: dict[str, Any], *, now_ms: int) -> dict[str, Any]:
        """Return the status of a CertificateSigningRequest after the signer has processed it: an
        approved request gets its certificate.
        """
        spec = request["spec"]
        status = request.get("status") or {}
        conditions = status.get("conditions") or []
        is_approved = any(condition["type"] == "Approved" for condition in conditions)
        if not is_approved or status.get("certificate") or spec.get("signerName") not in SIGNERS:
            return status
        since_ms = now_ms + self.shift_ms()
        try:
            signing_request = SigningRequest.read(base64.b64decode(spec["request"]).decode())
            _refuse_masters(signing_request)
            usages = spec.get("usages", ())
            check_request(spec["signerName"], signing_request, usages)
            lifetime_s = spec.get("expirationSeconds") or YEAR_S
            allowed_uses = [use for use in usages if use in SIGNERS[spec["signerName"]]]
            certificate = self.authority.issue(
                signing_request.subject,
                signing_request.public,
                since=to_text(since_ms - _BACKDATE_MS),
                until=to_text(since_ms + 1000 * lifetime_s),
                uses=allowed_uses,
            )
        except (CertificateError, ValueError) as error:
            failure = {"type": "Failed", "status": "True", "reason": "SignerValidationFailure"}
            return {**status, "conditions": [*conditions, {**failure, "message": str(error)}]}
        return {**status, "certificate": base64.b64encode(certificate.encode()).decode()}


def _do_bound_objects_exist(server: Any, private_claims: Mapping[str, Any], now_ms: int) -> bool:
    """Return whether a token's account, and the object to which it is bound, still exist."""
    kinds: dict[str, type[ApiObject]] = {"serviceaccount": ServiceAccount, **BOUND_KINDS}
    for claim, kind in kinds.items():
        if claim not in private_claims:
            continue
        namespace = private_claims["namespace"] if kind.NAMESPACED else ""
        try:
            meta = server.get(kind, private_claims[claim]["name"], namespace=namespace).metadata
        except ApiError:
            return False
        deleted_at = meta.deletion_timestamp
        if meta.uid != private_claims[claim]["uid"] or (
            deleted_at and to_ms(deleted_at) + LEEWAY_MS < now_ms
        ):
            return False
    return True


def _refuse_masters(signing_request: SigningRequest) -> None:
    """Check the groups in a request. `kubectl get csr` does not show them to the approver.

    Raises:
        CertificateError: the request names the group that no role limits.
    """
    if any(part.value == MASTERS for part in signing_request.subject):
        raise CertificateError(f"a certificate with the group {MASTERS} is not allowed")


def requested_by(request: ApiObject, user: User) -> ApiObject:
    """Return a CertificateSigningRequest with the user who sent it."""
    document = request.document()
    return type(request).of({**document, "spec": {**document["spec"], **user.document()}})
