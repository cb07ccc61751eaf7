"""Tests for `--as`: a user can do exactly what their roles allow."""

from random import Random

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl


def test_a_role_allows_what_it_names_and_nothing_else() -> None:
    """A user with a role has its permissions in the namespace of the binding; the role `view`
    exists by default.
    """
    kubectl = Kubectl(ApiServer(Random(1)))

    def said(line: str) -> str:
        result = kubectl.run(line, now_ms=0)
        return "\n".join(result.lines) or result.problem

    said("create role keeper --verb=get,create --resource=configmaps")
    said("create rolebinding keepers --role=keeper --user=ann")
    said("create rolebinding viewers --clusterrole=view --group=class")
    assert said("create configmap a --as=ann") == "configmap/a created"
    forbidden = (
        'User "ann" cannot delete resource "configmaps" in API group "" in the namespace "default"'
    )
    assert (
        said("delete configmap a --as=ann")
        == f'Error from server (Forbidden): configmaps "a" is forbidden: {forbidden}'
    )
    assert said("auth can-i list services --as=bob --as-group=class") == "yes"
    assert said("auth can-i list services -n kube-system --as=bob --as-group=class") == "no"
    assert said("delete configmap a") == 'configmap "a" deleted from default namespace'
