"""Tests for service accounts in a served cluster."""

import base64
import json
from collections.abc import Iterator
from typing import Any

import pytest

from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

DEFAULT = "/api/v1/namespaces/default"
TOKEN = "/var/run/secrets/kubernetes.io/serviceaccount/token"
APP = {"name": "app", "image": "nginx"}


@pytest.fixture
def served() -> Iterator[ServedCluster]:
    """Return a cluster with the service account `bot`."""
    with ServedCluster(Settings(nodes=1, requests_per_s=0, system_objects=True)) as cluster:
        cluster.skip(1)
        create(cluster, "serviceaccounts", "bot", imagePullSecrets=[{"name": "registry"}])
        yield cluster


def ask(served: ServedCluster, method: str, path: str, body: Any = None) -> Any:
    """Send a request about the namespace `default`, and return the document."""
    raw = b"" if body is None else json.dumps(body).encode()
    answer = served.answer(Request.of(method, f"{DEFAULT}/{path}", {}, raw))
    assert isinstance(answer, Answer)
    return json.loads(answer.body)


def create(served: ServedCluster, resource: str, name: str, **fields: Any) -> Any:
    """Create an object."""
    return ask(served, "POST", resource, {"metadata": {"name": name}, **fields})


def token_secret(served: ServedCluster, name: str, account: str) -> Any:
    """Create a Secret for the token of an account."""
    metadata = {"name": name, "annotations": {"kubernetes.io/service-account.name": account}}
    kind = "kubernetes.io/service-account-token"
    return create(served, "secrets", name, metadata=metadata, type=kind)


def claims_of(token: str) -> Any:
    """Return the claims in a token."""
    return json.loads(base64.urlsafe_b64decode(f"{token.split('.')[1]}=="))


def test_only_a_pod_without_pull_secrets_gets_those_of_its_account(served: ServedCluster) -> None:
    """The two lists are not merged."""
    spec = {"serviceAccountName": "bot", "containers": [APP]}
    plain = create(served, "pods", "a", spec=spec)
    own = create(served, "pods", "b", spec={**spec, "imagePullSecrets": [{"name": "own"}]})
    assert plain["spec"]["imagePullSecrets"] == [{"name": "registry"}]
    assert own["spec"]["imagePullSecrets"] == [{"name": "own"}]


def test_a_token_secret_exists_only_with_its_account(served: ServedCluster) -> None:
    """Deleting the Secret revokes its token."""
    assert token_secret(served, "orphan", "missing")["kind"] == "Secret"
    token_secret(served, "kept", "bot")
    secret = token_secret(served, "revoked", "bot")
    uid = ask(served, "GET", "serviceaccounts/bot")["metadata"]["uid"]
    assert secret["metadata"]["annotations"]["kubernetes.io/service-account.uid"] == uid
    token = base64.b64decode(secret["data"]["token"]).decode()
    assert served.user_of_token(token) is not None
    ask(served, "DELETE", "secrets/revoked")
    assert served.user_of_token(token) is None
    served.skip(2)
    assert [item["metadata"]["name"] for item in ask(served, "GET", "secrets")["items"]] == ["kept"]
    ask(served, "DELETE", "serviceaccounts/bot")
    served.skip(2)
    assert not ask(served, "GET", "secrets")["items"]


def test_a_projected_token_expires_is_renewed_and_ends_with_its_pod(served: ServedCluster) -> None:
    """The default token is valid for a year."""
    source = {"serviceAccountToken": {"path": "token", "expirationSeconds": 600}}
    spec = {
        "containers": [{**APP, "volumeMounts": [{"name": "short", "mountPath": "/short"}]}],
        "volumes": [{"name": "short", "projected": {"sources": [source]}}],
    }
    create(served, "pods", "a", spec=spec)
    served.skip(20)

    def read(path: str) -> str:
        return "".join(served.live.type(f"exec a -- cat {path}").lines)

    with served.changed:
        usual, short = read(TOKEN), read("/short/token")
    lifetimes = [claims["exp"] - claims["iat"] for claims in map(claims_of, (usual, short))]
    assert lifetimes == [365 * 24 * 3_600, 600]
    assert served.user_of_token(short) is not None
    served.skip(700)
    with served.changed:
        renewed = read("/short/token")
    is_valid = [served.user_of_token(token) is not None for token in (usual, short, renewed)]
    assert is_valid == [True, False, True]
    ask(served, "DELETE", "pods/a")
    served.skip(40)
    assert served.user_of_token(usual) is None
