"""Tests for roles: you grant only what you have, and aggregated roles follow their parts. The
messages are those of kube-apiserver 1.34.
"""

import json
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects.access import ClusterRole
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.default_roles import system_roles, user_facing_roles
from k8sedu.kube.controllers.role_aggregation import RoleAggregationController
from k8sedu.kube.kubectl import Kubectl
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request

RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"


@pytest.fixture
def kubectl() -> Kubectl:
    """Return the kubectl of a cluster in which bob may create roles and bindings."""
    made = Kubectl(ApiServer(Random(1)))
    made.run("create role r --verb=create,get --resource=roles,rolebindings", now_ms=0)
    made.run("create rolebinding r --role=r --user=bob", now_ms=0)
    return made


def as_bob(kubectl: Kubectl, resource: str, **parts: Any) -> str:
    """Create an object over HTTP, and return the error, or ""."""
    body = json.dumps({"metadata": {"name": "big"}, **parts}).encode()
    request = Request.of("POST", f"{RBAC}/{resource}", {"Impersonate-User": "bob"}, body)
    answer = RestApi(kubectl.server).answer(request, now_ms=0)
    assert isinstance(answer, Answer)
    return str(json.loads(answer.body).get("message", ""))


def test_a_user_grants_only_the_permissions_that_they_have(kubectl: Kubectl) -> None:
    """The error lists what is missing. The verb `bind` lifts the rule."""
    rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["delete", "get"]}
    assert as_bob(kubectl, "roles", rules=[rule]) == (
        'roles.rbac.authorization.k8s.io "big" is forbidden: user "bob"'
        ' (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently'
        ' held:\n{APIGroups:[""], Resources:["secrets"], Verbs:["delete" "get"]}'
    )
    own = {"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles"], "verbs": ["get"]}
    assert not as_bob(kubectl, "roles", rules=[own])
    admin = {"kind": "ClusterRole", "name": "admin"}
    assert "not currently held" in as_bob(kubectl, "rolebindings", roleRef=admin)
    typed = kubectl.run("create rolebinding b --clusterrole=admin --user=bob --as=bob", now_ms=0)
    assert "not currently held" in str(typed)
    kubectl.run("create role binder --verb=bind --resource=clusterroles", now_ms=0)
    kubectl.run("create rolebinding binder --role=binder --user=bob", now_ms=0)
    assert not as_bob(kubectl, "rolebindings", roleRef=admin)


def test_a_refusal_names_a_role_that_does_not_exist(kubectl: Kubectl) -> None:
    """A misspelt role in a binding is a common mistake, which no other message shows."""
    kubectl.run("create rolebinding gone --role=gone --user=eve", now_ms=0)
    said = str(kubectl.run("get pods --as=eve", now_ms=0))
    assert 'RBAC: role.rbac.authorization.k8s.io "gone" not found' in said


def test_a_role_with_the_label_is_part_of_view_edit_and_admin(kubectl: Kubectl) -> None:
    """The default roles stay as they are until such a role exists, and after it is deleted."""
    server = kubectl.server
    for role in user_facing_roles():
        server.create(ClusterRole.of(role), now_ms=0)
    controller = RoleAggregationController(server, built_in=system_roles())
    assert controller.run(now_ms=0) == []
    kubectl.run("create rolebinding a --clusterrole=admin --user=ann", now_ms=0)
    kubectl.run("create clusterrole more --verb=get --resource=nodes", now_ms=0)
    answers = []
    for line in (
        "label clusterrole more rbac.authorization.k8s.io/aggregate-to-view=true",
        "delete clusterrole more",
    ):
        kubectl.run(line, now_ms=0)
        assert controller.run(now_ms=0) == ["update view", "update edit", "update admin"]
        answers.append(kubectl.run("auth can-i get nodes --as=ann", now_ms=0).lines[-1])
    assert [answer == "yes" for answer in answers] == [True, False]
