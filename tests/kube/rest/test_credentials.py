"""Tests for tokens of service accounts and certificates of users."""

import base64
import json
from random import Random
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding

from k8sedu.kube.api.times import UNIX_MS
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.certificates import Authority, Key, Subject
from k8sedu.kube.rest.credentials import Credentials
from k8sedu.kube.rest.messages import Answer, Request

ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"
REQUESTS = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"


class Client:
    """An administrator of a server with credentials."""

    def __init__(self) -> None:
        self.api, self.now_ms = RestApi(ApiServer(Random(7))), 0
        self.api.credentials = Credentials(Authority(Key(5)))

    def __call__(self, method: str, path: str, body: Any = None) -> Any:
        """Send a request, and return the document."""
        raw = b"" if body is None else json.dumps(body).encode()
        answer = self.api.answer(Request.of(method, path, {}, raw), now_ms=self.now_ms)
        assert isinstance(answer, Answer)
        return json.loads(answer.body)

    def review(self, token: str) -> Any:
        """Return what the server says about a token."""
        return self("POST", REVIEWS, {"spec": {"token": token}})["status"]


@pytest.fixture
def ask() -> Client:
    """Return a client of a new server with a service account."""
    client = Client()
    client("POST", ACCOUNTS, {"metadata": {"name": "robot"}})
    return client


def test_a_token_is_valid_until_it_expires_or_its_account_is_deleted(ask: Client) -> None:
    """A changed token is not valid either."""
    token = ask("POST", f"{ACCOUNTS}/robot/token", {"spec": {"expirationSeconds": 600}})["status"][
        "token"
    ]
    user = ask.review(token)["user"]
    assert user["username"] == "system:serviceaccount:default:robot"
    assert "system:serviceaccounts:default" in user["groups"]
    assert ask.review(f"{token[:-2]}xx") == {"authenticated": False}
    ask.now_ms = 700_000
    assert ask.review(token) == {"authenticated": False}
    ask.now_ms = 0
    ask("DELETE", f"{ACCOUNTS}/robot")
    assert ask.review(token) == {"authenticated": False}


def test_a_token_is_valid_for_its_audience(ask: Client) -> None:
    """A token for another program does not open the API server."""
    spec = {"audiences": ["vault"]}
    token = ask("POST", f"{ACCOUNTS}/robot/token", {"spec": spec})["status"]["token"]
    assert ask.review(token) == {"authenticated": False}
    asked = {"spec": {"token": token, **spec}}
    assert ask("POST", REVIEWS, asked)["status"]["authenticated"]


def test_a_secret_gets_the_token_of_its_account(ask: Client) -> None:
    """The annotation names the service account."""
    metadata = {"name": "t", "annotations": {"kubernetes.io/service-account.name": "robot"}}
    secret = {"metadata": metadata, "type": "kubernetes.io/service-account-token"}
    data = ask("POST", "/api/v1/namespaces/default/secrets", secret)["data"]
    assert sorted(data) == ["ca.crt", "namespace", "token"]
    assert ask.review(base64.b64decode(data["token"]).decode())["authenticated"]


def signing_request(key: Any) -> x509.CertificateSigningRequest:
    """Return jane's request for a certificate."""
    name = Subject("jane", ("dev",)).distinguished_name
    digest = None if isinstance(key, ed25519.Ed25519PrivateKey) else hashes.SHA256()
    return x509.CertificateSigningRequestBuilder().subject_name(name).sign(key, digest)


def approved(ask: Client, request: bytes, **changes: Any) -> Any:
    """Send a request and approve it. Return its status."""
    spec = {
        "request": base64.b64encode(request).decode(),
        "signerName": "kubernetes.io/kube-apiserver-client",
        "usages": ["client auth"],
        **changes,
    }
    made = ask("POST", REQUESTS, {"metadata": {"name": "jane"}, "spec": spec})
    condition = {"type": "Approved", "status": "True", "reason": "KubectlApprove"}
    made["status"] = {"conditions": [condition]}
    return ask("PUT", f"{REQUESTS}/jane/approval", made)["status"]


@pytest.mark.parametrize(
    "new_key",
    [
        lambda: ec.generate_private_key(ec.SECP384R1()),
        lambda: rsa.generate_private_key(65537, 2048),
        ed25519.Ed25519PrivateKey.generate,
    ],
)
def test_an_approved_request_gets_its_certificate(ask: Client, new_key: Any) -> None:
    """The certificate belongs to the user and the key in the request, whatever kind of key."""
    request = signing_request(new_key())
    status = approved(ask, request.public_bytes(Encoding.PEM))
    signed = x509.load_pem_x509_certificate(base64.b64decode(status["certificate"]))
    assert ask.api.credentials is not None
    authority = x509.load_pem_x509_certificate(ask.api.credentials.certificate.encode())
    signed.verify_directly_issued_by(authority)
    assert signed.subject.rfc4514_string() == "CN=jane,O=dev"
    assert signed.public_key() == request.public_key()


def test_a_certificate_follows_the_real_clock(ask: Client) -> None:
    """A cluster that has run a day ahead of the clock signs with the earlier, real date."""
    assert ask.api.credentials is not None
    shift_ms = ask.api.credentials.clock_ms - 86_400_000
    ask.api.credentials.shift_ms = lambda: shift_ms
    request = signing_request(ed25519.Ed25519PrivateKey.generate())
    status = approved(ask, request.public_bytes(Encoding.PEM))
    signed = x509.load_pem_x509_certificate(base64.b64decode(status["certificate"]))
    assert signed.not_valid_before_utc.timestamp() * 1000 < UNIX_MS + shift_ms


@pytest.mark.parametrize("why", ["not a certificate request", "invalid signature"])
def test_a_damaged_request_fails(ask: Client, why: str) -> None:
    """A request whose name was changed after it was signed gets no certificate."""
    data = signing_request(ec.generate_private_key(ec.SECP256R1())).public_bytes(Encoding.DER)
    changed = x509.load_der_x509_csr(data.replace(b"jane", b"root")).public_bytes(Encoding.PEM)
    status = approved(ask, changed if why == "invalid signature" else changed[:100])
    assert "certificate" not in status
    assert why in status["conditions"][-1]["message"]


@pytest.mark.parametrize("kind", ["Pod", "Secret"])
def test_a_bound_token_ends_with_its_object(ask: Client, kind: str) -> None:
    """A later object with the same name does not make it valid again."""
    path = f"/api/v1/namespaces/default/{kind.lower()}s"
    spec = {"serviceAccountName": "robot", "containers": [{"name": "a", "image": "a"}]}
    body = {"metadata": {"name": "a"}} | ({"spec": spec} if kind == "Pod" else {})
    ask("POST", path, body)

    def request(account: str, **more: str) -> Any:
        bound = {"kind": kind, "name": "a", **more}
        return ask("POST", f"{ACCOUNTS}/{account}/token", {"spec": {"boundObjectRef": bound}})

    token = request("robot")["status"]["token"]
    assert ask.review(token)["authenticated"]
    assert request("robot", uid="1")["code"] == 409
    ask("POST", ACCOUNTS, {"metadata": {"name": "other"}})
    assert request("other").get("code") == (400 if kind == "Pod" else None)
    ask("DELETE", f"{path}/a")
    assert not ask.review(token)["authenticated"]
    assert "code" not in ask("POST", path, body)
    assert not ask.review(token)["authenticated"]


@pytest.mark.parametrize(
    ("signer", "usage", "why"),
    [
        ("kube-apiserver-client", "server auth", "invalid usage for client certificate"),
        ("kube-apiserver-client", "digital signature", "missing required usage for client"),
        ("kube-apiserver-client-kubelet", "client auth", "organization is not system:nodes"),
        ("kubelet-serving", "server auth", "organization is not system:nodes"),
    ],
)
def test_a_request_must_suit_its_signer(ask: Client, signer: str, usage: str, why: str) -> None:
    """The request is approved, but fails with the message of a real signer."""
    request = signing_request(ed25519.Ed25519PrivateKey.generate()).public_bytes(Encoding.PEM)
    status = approved(ask, request, signerName=f"kubernetes.io/{signer}", usages=[usage])
    assert "certificate" not in status
    assert why in status["conditions"][-1]["message"]
