"""The tasks of the lesson on access control send requests and start containers."""

import pytest

MONITOR = "--as=system:serviceaccount:default:monitor"
ACCOUNT = "--serviceaccount=default:monitor"
LISTER = "create role r --verb=list --resource=pods"
LAST = "seccompProfile: {type: RuntimeDefault}"


@pytest.mark.parametrize(
    ("line", "case"),
    [
        ("get secrets -A", ""),
        ("get secrets -A --as=monitor", "user"),
        (f"get pods {MONITOR}", "resource"),
    ],
    ids=["as the administrator", "as a user named monitor", "Pods"],
)
def test_the_request_must_be_the_pods_request_for_secrets(attempt, line, case):
    """Not every refusal answers the question."""
    outcome = attempt("impersonate", typed=[line])
    assert (outcome.is_done, outcome.case) == (False, case)


def test_a_single_secret_may_be_requested(attempt):
    """The options may come in any order."""
    line = "kubectl --as system:serviceaccount:default:monitor get secret db"
    assert attempt("impersonate", typed=[line]).is_done


@pytest.mark.parametrize(
    ("lines", "case"),
    [
        ([LISTER.replace("list", "get"), f"create rolebinding b --role=r {ACCOUNT}"], "denied"),
        ([f"create rolebinding b --clusterrole=view {ACCOUNT}"], "broad"),
        ([LISTER, "create rolebinding b --role=r --group=system:authenticated"], "others"),
    ],
    ids=["the verb get", "view", "everyone"],
)
def test_the_grant_must_be_neither_too_small_nor_too_large(attempt, lines, case):
    """The account has to list Pods, and to be refused elsewhere."""
    outcome = attempt("grant", typed=lines)
    assert (outcome.is_done, outcome.case) == (False, case)


def test_a_cluster_role_may_be_bound_in_the_namespace(attempt):
    """A RoleBinding limits a ClusterRole to its own namespace."""
    role = "create clusterrole r --verb=get,list,watch --resource=pods"
    assert attempt("grant", typed=[role, f"create rolebinding b --clusterrole=r {ACCOUNT}"]).is_done


@pytest.mark.parametrize(
    ("field", "case", "words"),
    [
        ("runAsUser: 1000", "rejected", "runAsNonRoot != true"),
        ("runAsNonRoot: true", "stuck", "image will run as root"),
    ],
    ids=["only a user", "only the rule"],
)
def test_the_pod_must_pass_admission_and_start(attempt, field, case, words):
    """The reply quotes the component that refused."""
    new = f"{LAST}\n      allowPrivilegeEscalation: false\n      {field}"
    outcome = attempt("harden", attempt.edited("worker", LAST, new))
    assert (outcome.is_done, outcome.case) == (False, case)
    assert words in outcome.reply


def test_the_user_may_be_set_for_the_whole_pod(attempt):
    """The Pod's securityContext applies to its containers."""
    new = f"{LAST}\n      allowPrivilegeEscalation: false\n"
    new += "  securityContext: {runAsNonRoot: true, runAsUser: 65534}"
    outcome = attempt("harden", attempt.edited("worker", LAST, new))
    assert outcome.is_done
    assert "user 65534" in outcome.reply
