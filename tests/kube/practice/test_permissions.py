"""Tests for the permissions of a user, which come from all rules that apply to the user."""

import pytest

from k8sedu import kube
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.manifests import manifest
from k8sedu.kube.practice.permissions import Permission, permissions

SEED = 1
PATCH = """
create role patcher -n shop --verb=patch --resource=deployments
create rolebinding patcher -n shop --role=patcher --serviceaccount=shop:robot
"""
ROBOT = "system:serviceaccount:shop:robot"


def test_the_names_of_the_seed() -> None:
    """The commands below are written for these names."""
    assert "`robot` in the namespace `shop`" in draw(find("just-enough-rights"), SEED).story.en


@pytest.mark.parametrize(
    ("rule", "binding"),
    [
        (
            "--verb=delete --resource=services",
            "rolebinding more -n shop --serviceaccount=shop:robot",
        ),
        ("--verb=update --resource=deployments", f"rolebinding more -n shop --user={ROBOT}"),
        ("--verb=patch --resource=deployments", f"rolebinding more -n kube-system --user={ROBOT}"),
        ("--verb=list --resource=secrets", "rolebinding more --group=system:serviceaccounts:shop"),
        ("--verb=get --non-resource-url=/metrics", f"clusterrolebinding more --user={ROBOT}"),
    ],
)
def test_nothing_else_means_nothing_else(rule: str, binding: str) -> None:
    """Any other verb, resource, namespace or path counts, however it is granted."""
    more = f"create clusterrole more {rule}\ncreate {binding} --clusterrole=more"
    verdict = kube.solves("just-enough-rights", PATCH + more, seed=SEED)
    assert "robot can do nothing else" in verdict.failed


def test_a_rule_for_groups_without_the_resource_grants_nothing() -> None:
    """Many manifests list `extensions` or the core group, which have no Deployments."""
    rules = 'rules: [{apiGroups: ["", apps, extensions], resources: [deployments], verbs: [patch]}]'
    files = {"role.yaml": manifest("Role", "patcher", rules, namespace="shop")}
    commands = f"apply -f role.yaml\n{PATCH.splitlines()[2]}"
    verdict = kube.solves("just-enough-rights", commands, seed=SEED, files=files)
    assert verdict.holds, verdict


def test_permissions_agree_with_the_server() -> None:
    """They include a request if and only if `kubectl auth can-i` says yes."""
    after = kube.solves("just-enough-rights", PATCH, seed=SEED).attempt.after
    found = permissions(after, ROBOT)
    for verb in ("get", "patch", "delete"):
        for space in ("shop", "default"):
            wanted = Permission(verb, "deployments", "apps", space)
            is_included = any(each.includes(wanted) for each in found)
            assert is_included == after.may(ROBOT, f"{verb} deployments -n {space}")


def test_a_subject_without_a_namespace_is_in_that_of_its_binding() -> None:
    """The server grants the permission, so the checks must see it."""
    body = (
        "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}\n"
        "subjects: [{kind: ServiceAccount, name: robot}]"
    )
    files = {"more.yaml": manifest("RoleBinding", "more", body, namespace="shop")}
    verdict = kube.solves("just-enough-rights", "apply -f more.yaml", seed=SEED, files=files)
    assert verdict.failed == ("robot can do nothing else",)
