"""The default objects of every namespace: a ServiceAccount for its Pods, and the CA certificate
with which they verify the API server.

In Kubernetes two controllers create them, one for each object. If you delete one of these objects,
its controller creates it again. If you change the certificate, its controller restores it.

A third controller deletes the token Secrets of accounts that do not exist.

Source: kubernetes 1.35, pkg/controller/serviceaccount/{serviceaccounts,tokens}_controller.go,
pkg/controller/certificates/rootcacertpublisher.
Left out: the token Secret that releases before 1.24 created for each account.
"""

from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.objects.cluster import ConfigMap, Namespace, Secret, ServiceAccount
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.informers import Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop

ACCOUNT = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}}
DESCRIPTION = "kubernetes.io/description"
CA_BUNDLE_DESCRIPTION = (
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal"
    " endpoints such as the internal service IP or kubernetes.default.svc. No other usage is"
    " guaranteed across distributions of Kubernetes clusters."
)
CERTIFICATE = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "kube-root-ca.crt", "annotations": {DESCRIPTION: CA_BUNDLE_DESCRIPTION}},
    "data": {
        "ca.crt": (
            "-----BEGIN CERTIFICATE-----\nbm8gY2VydGlmaWNhdGU6IGEgbW9kZWw=\n-----END"
            " CERTIFICATE-----\n"
        )
    },
}

OWNED = {
    "f:data": {".": {}, "f:ca.crt": {}},
    "f:metadata": {"f:annotations": {".": {}, f"f:{DESCRIPTION}": {}}},
}
"""The fields of the certificate's ConfigMap that the controller manages."""
TOKEN_TYPE = "kubernetes.io/service-account-token"
ACCOUNT_NAME = "kubernetes.io/service-account.name"
ACCOUNT_UID = "kubernetes.io/service-account.uid"
"""The type of a token Secret, and the annotations that identify its account."""


class NamespaceDefaults:
    """Maintains one object in every namespace.

    >>> from random import Random
    >>> server = ApiServer(Random(1))
    >>> NamespaceDefaults(server, ACCOUNT).run(now_ms=0)[0]
    'create default/default'
    """

    def __init__(self, server: ApiServer, document: dict[str, Any]) -> None:
        self.server = server
        self.document = document
        self.kind: type[ApiObject] = (
            ServiceAccount if document["kind"] == "ServiceAccount" else ConfigMap
        )
        self.name: str = document["metadata"]["name"]
        self.namespaces = Informer(server, Namespace)
        self.objects: Informer[Any] = Informer(server, self.kind)
        self.loop = Loop(self.sync, self.namespaces, self.objects)
        self.namespaces.handlers.append(lambda change: self.loop.queue.add(change.object.name))
        self.objects.handlers.append(self._on_object_change)

    def _on_object_change(self, change: Change[Any]) -> None:
        if change.type != "added":
            self.loop.queue.add(change.object.namespace)

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        return self.loop.run(now_ms=now_ms)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Create or restore the object in one namespace."""
        namespace = self.namespaces.cache.get(key)
        if namespace is None or namespace.metadata.deletion_timestamp:
            return
        existing = self.objects.cache.get(f"{key}/{self.name}")
        if existing is None:
            self.server.create(self._build_document(now_ms), namespace=key, now_ms=now_ms)
            yield f"create {key}/{self.name}"
        elif isinstance(existing, ConfigMap) and (
            existing.data != self.document["data"]
            or DESCRIPTION not in existing.metadata.annotations
        ):
            annotations = {**existing.metadata.annotations, DESCRIPTION: CA_BUNDLE_DESCRIPTION}
            self.server.update(
                existing.evolve(
                    data=self.document["data"],
                    metadata=existing.metadata.evolve(annotations=annotations),
                )
            )
            yield f"update {key}/{self.name}"

    def _build_document(self, now_ms: int) -> dict[str, Any]:
        if self.kind is ServiceAccount:
            return self.document
        manager = {
            "manager": "kube-controller-manager",
            "operation": "Update",
            "apiVersion": "v1",
            "time": to_text(now_ms),
        }
        entry = {**manager, "fieldsType": "FieldsV1", "fieldsV1": OWNED}
        return {
            **self.document,
            "metadata": {**self.document["metadata"], "managedFields": [entry]},
        }


class TokensController:
    """Deletes the token Secrets whose service account does not exist."""

    def __init__(self, server: ApiServer) -> None:
        self.server = server
        self.secrets = Informer(server, Secret)
        self.accounts = Informer(server, ServiceAccount)
        self.loop = Loop(self.sync, self.secrets, self.accounts)
        self.secrets.handlers.append(self._secret_changed)
        self.accounts.handlers.append(self._account_changed)

    def _secret_changed(self, change: Change[Secret]) -> None:
        if change.new is not None and account_of(change.new):
            self.loop.queue.add(change.new.key)

    def _account_changed(self, change: Change[ServiceAccount]) -> None:
        account = change.object
        for secret in self.secrets.cache:
            if (secret.namespace, account_of(secret)) == (account.namespace, account.name):
                self.loop.queue.add(secret.key)

    def sync(self, key: str, now_ms: int) -> Iterator[str]:
        """Delete a token Secret if its account is missing, or is a later one with the same name."""
        secret = self.secrets.cache.get(key)
        if secret is None or secret.metadata.deletion_timestamp or not account_of(secret):
            return
        # The cache may not have an account yet that was created together with the Secret.
        account = self.server.storage.get(ServiceAccount, secret.namespace, account_of(secret))
        uid = secret.metadata.annotations.get(ACCOUNT_UID, "")
        if account is None or uid not in {"", account.metadata.uid}:
            self.server.delete(
                Secret,
                secret.name,
                namespace=secret.namespace,
                uid=secret.metadata.uid,
                now_ms=now_ms,
            )
            yield f"delete {key}"


def account_of(secret: Secret) -> str:
    """Return the name of a token Secret's service account, or an empty string for other Secrets."""
    return secret.metadata.annotations.get(ACCOUNT_NAME, "") if secret.type == TOKEN_TYPE else ""


def default_accounts(server: ApiServer) -> NamespaceDefaults:
    """Return the controller that maintains the ServiceAccount `default` in every namespace."""
    return NamespaceDefaults(server, ACCOUNT)


def certificates(server: ApiServer, *, certificate: str = "") -> NamespaceDefaults:
    """Return the controller that maintains the cluster's CA certificate in every namespace. A
    cluster that is not served has no certificate, only a placeholder.
    """
    data = {"ca.crt": certificate} if certificate else CERTIFICATE["data"]
    return NamespaceDefaults(server, {**CERTIFICATE, "data": data})
