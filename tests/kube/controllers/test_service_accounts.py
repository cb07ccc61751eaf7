from random import Random

from k8sedu.kube.api.objects import ConfigMap, ServiceAccount
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.service_accounts import ACCOUNT, CERTIFICATE, NamespaceDefaults

NAME = "kube-root-ca.crt"


def test_certificate_is_put_back() -> None:
    """If the certificate is deleted or changed, the controller restores it, but keeps additional
    labels.
    """
    server = ApiServer(Random(1))
    publisher = NamespaceDefaults(server, CERTIFICATE)
    assert publisher.run(now_ms=0)[0] == f"create default/{NAME}"
    published = server.get(ConfigMap, NAME)
    server.update(
        published.evolve(
            data={"ca.crt": "mine"},
            metadata=published.metadata.evolve(annotations={}, labels={"a": "b"}),
        )
    )
    assert publisher.run(now_ms=1) == [f"update default/{NAME}"]
    mended = server.get(ConfigMap, NAME)
    assert (mended.data, mended.metadata.annotations) == (
        published.data,
        published.metadata.annotations,
    )
    assert mended.metadata.labels == {"a": "b"}
    server.delete(ConfigMap, NAME, now_ms=2)
    assert publisher.run(now_ms=2) == [f"create default/{NAME}"]


def test_account_is_made_again_and_may_be_changed() -> None:
    """The controller creates a deleted service account again, but does not revert changes."""
    server = ApiServer(Random(1))
    controller = NamespaceDefaults(server, ACCOUNT)
    controller.run(now_ms=0)
    account = server.get(ServiceAccount, "default")
    server.update(account.evolve(metadata=account.metadata.evolve(labels={"a": "b"})))
    assert controller.run(now_ms=1) == []
    server.delete(ServiceAccount, "default", now_ms=2)
    assert controller.run(now_ms=2) == ["create default/default"]
