"""Tests for kubectl as a whole: it reads a line and returns only its output."""

from random import Random
from typing import NoReturn, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl
from k8sedu.kube.kubectl.verbs import VERBS
from k8sedu.kube.sim.connection import UnavailableError


@pytest.fixture
def kubectl() -> Kubectl:
    """Return a kubectl for a cluster with a Deployment and a node."""
    server = ApiServer(Random(1))
    server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}, now_ms=0)
    kubectl = Kubectl(server, files={"web.yaml": DEPLOYMENT})
    assert kubectl.run("apply -f web.yaml", now_ms=0).lines == ("deployment.apps/web created",)
    return kubectl


def test_the_word_kubectl_may_be_left_out(kubectl: Kubectl) -> None:
    """`scale …` in a scenario and `kubectl scale …` in a terminal do the same."""
    told = {
        kubectl.run(f"{before}scale deployment/web --replicas=5", now_ms=0)
        for before in ("", "kubectl ", "  ")
    }
    assert [result.lines for result in told] == [("deployment.apps/web scaled",)]
    assert kubectl.server.get("deployments", "web").spec.replicas == 5


def test_a_slip_is_answered_with_the_verb_that_was_meant(kubectl: Kubectl) -> None:
    """An unknown verb changes nothing, and the message suggests the most similar one."""
    before = kubectl.server.resource_version
    result = kubectl.run("scael deployment/web --replicas=5", now_ms=0)
    assert result.exit == 1
    assert (
        result.problem
        == 'error: unknown command "scael" for "kubectl"\n\nDid you mean this?\n\tscale'
    )
    assert kubectl.server.resource_version == before


def test_every_verb_has_help(kubectl: Kubectl) -> None:
    """Every verb has a help text with its purpose and flags, because errors refer to `--help`."""
    assert "  rollout undo" in kubectl.run("kubectl --help", now_ms=0).lines
    for name in VERBS:
        first, second, *flags = kubectl.run(f"{name} --help", now_ms=0).lines
        assert first.endswith(".")
        assert second == f"Flags of kubectl {name}:"
        assert "  -n, --namespace=…" in flags


def test_a_context_has_a_namespace(kubectl: Kubectl) -> None:
    """After `config set-context --current`, all commands use that namespace."""
    kubectl.run("create namespace shop", now_ms=0)
    assert kubectl.run("config set-context --current --namespace=shop", now_ms=0).lines == (
        'Context "k8sedu" modified.',
    )
    assert (
        kubectl.run("get deployments", now_ms=0).problem == "No resources found in shop namespace."
    )


def test_there_is_one_context(kubectl: Kubectl) -> None:
    """`config use-context` changes to it, and reports any other name as kubectl does."""
    assert kubectl.run("config use-context k8sedu", now_ms=0).lines == (
        'Switched to context "k8sedu".',
    )
    assert (
        kubectl.run("config use-context shop", now_ms=0).problem
        == 'error: no context exists with the name: "shop"'
    )


def test_a_command_that_waits_goes_on_as_a_value(kubectl: Kubectl) -> None:
    """The state of an unfinished command is plain data, so a different kubectl can continue it."""
    result = kubectl.run("rollout status deployment/web", now_ms=0)
    assert result.waits
    again = Kubectl(kubectl.server).go_on(result, now_ms=1_000)
    assert (again.lines, again.waits) == ((), True)


class _Down:
    """An API server that does not respond."""

    def __getattr__(self, name: str) -> NoReturn:
        raise UnavailableError


@pytest.mark.parametrize(
    "line",
    [
        "delete deployment/web --cascade=foreground",
        "delete deployment/web --cascade=foreground --as=admin --as-group=system:masters",
        "rollout status deployment/web",
        "wait --for=condition=Available deployment/web",
        "wait --for=create pod/later",
    ],
)
def test_a_command_that_waits_ends_with_an_error_if_the_server_stops(
    kubectl: Kubectl, line: str
) -> None:
    """The error is that of kubectl, not a traceback of the simulation."""
    result = kubectl.run(line, now_ms=0)
    assert result.waits, result
    kubectl.server = cast(ApiServer, _Down())
    after = kubectl.go_on(result, now_ms=1_000)
    assert (after.exit, after.waits) == (1, False)
    assert after.problem.startswith("Error from server (ServiceUnavailable): ")


WORDS = [
    "deploy", "deployment/web", "web", "node", "n1", "pods", "all", "nothere", "a/b/c", "-f",
    "web.yaml", "missing.yaml", "-l", "app=web", "'app in'", "a=b", "a-", "a=b:NoSchedule",
    "a:Never", "--all", "-A", "-n", "kube-system", "-o", "yaml", "wide", "jsonpath={.a[}",
    "jsonpath={.kind}", "custom-columns=A:.b", "--replicas=0", "--replicas=-1", "--image=nginx",
    "--image=a,b", "--port=80", "--dry-run", "--dry-run=server", "--type=json", "-p", "{}", "[1]",
    "'{spec: null}'", "--for=delete", "--for=condition=A", "--timeout=1", "--timeout=1s",
    "--overwrite", "--list", "--", "-", "''", "'", "--to-revision=1", "--from=cronjob/x",
    "--cascade=foreground", "--tcp=x:y", "--min=3", "--max=1", "--sort-by=.a", "--revision=1",
    "--force", "-L", ",", "web=", "*=x:2", "--current", "--show-labels", "--hard=pods=x",
    "--from-literal=a", "--from-file=web.yaml", "clusterip", "generic",
]  # fmt: skip
"""Words of commands, combined at random."""


@given(verb=st.sampled_from([*VERBS]), words=st.lists(st.sampled_from(WORDS), max_size=6))
def test_every_line_gets_an_answer(verb: str, words: list[str]) -> None:
    """Every input has a result without a traceback, an error gives its reason, and the server's
    invariants hold.
    """
    server = ApiServer(Random(1))
    server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}, now_ms=0)
    kubectl = Kubectl(server, files={"web.yaml": DEPLOYMENT})
    kubectl.run("apply -f web.yaml", now_ms=0)
    result = kubectl.run(" ".join([verb, *words]), now_ms=1_000)
    assert result.exit in {0, 1}
    assert result.exit == 0 or result.problem
    assert not kubectl.go_on(result, now_ms=2_000).exit or result.waits
    server.check()


SLIPS = {
    "label pod a app=x": (("pod/a not labeled",), "", 0),
    "annotate pod a note=there": (("pod/a annotated",), "", 0),
    "label pod a app=y": ((), "error: 'app' already has a value (x), and --overwrite is false", 1),
    "delete pods -l app=none": (("No resources found",), "", 0),
    "delete pod none --ignore-not-found": ((), "", 0),
    "delete pod a --grace-period=0": (('pod "a" deleted from default namespace',), "", 0),
    "wait pod/a --for=condition=Ready --timeout=0": ((), "error: condition not met for pods/a", 1),
    "wait pod/none --for=create --timeout=0": ((), "error: timed out waiting for the condition", 1),
    "set env deployment/web A=1 -c none": (
        (),
        'Warning: Deployment/web does not have any containers matching "none"',
        0,
    ),
    "set resources deployment/web --limits=cpu=1 -c none": (
        (),
        "error: unable to find container named none",
        1,
    ),
    "run b --image=b --labels=app": ((), "error: unexpected label spec: app", 1),
    "run b --image=b --env=COLOR": ((), "error: invalid env: COLOR", 1),
    "create quota q --hard=pods": (
        (),
        "error: Invalid argument syntax pods, expected <resource>=<value>",
        1,
    ),
    "create job j --from=cronjob/none": (
        (),
        'Error from server (NotFound): cronjobs.batch "none" not found',
        1,
    ),
    "create secret generic s --from-literal=a=1 --from-literal=a=2": (
        (),
        "error: cannot add key a, another key by that name already exists",
        1,
    ),
    "expose pod a --port=80 --selector=app=y": (("service/a exposed",), "", 0),
    "get pods -l app=none -o jsonpath={.items[0]}": (
        (),
        (
            'error: error executing jsonpath "{.items[0]}": Error executing template: array index'
            " out of bounds: index 0, length 0"
        ),
        1,
    ),
}
"""Common mistakes and repeated commands → the output and exit status of kubectl 1.34.3."""


@pytest.mark.parametrize("line", SLIPS)
def test_slips_are_answered_as_by_the_real_one(kubectl: Kubectl, line: str) -> None:
    """A command that changes nothing succeeds, and one that is not possible returns the real
    message.
    """
    pod = {
        "metadata": {"name": "a", "labels": {"app": "x"}, "annotations": {"note": "there"}},
        "spec": {"containers": [{"name": "a", "image": "a"}]},
    }
    kubectl.server.create({"apiVersion": "v1", "kind": "Pod", **pod}, now_ms=0)
    result = kubectl.run(line, now_ms=0)
    assert (result.lines, result.problem, result.exit) == SLIPS[line]


def test_a_budget_is_for_the_pods_that_its_selector_means(kubectl: Kubectl) -> None:
    """A PodDisruptionBudget uses its whole selector, not only `name=value`."""
    kubectl.run("create pdb careful --min-available=1 --selector='app=web,tier in (a,b)'", now_ms=0)
    selector = kubectl.server.get("poddisruptionbudgets", "careful").spec.selector
    assert selector.document() == {
        "matchLabels": {"app": "web"},
        "matchExpressions": [{"key": "tier", "operator": "In", "values": ["a", "b"]}],
    }


def test_a_kind_alone_is_rolled_out_as_a_whole(kubectl: Kubectl) -> None:
    """`rollout restart deployment` restarts all Deployments, and `rollout status` reports one after
    the other.
    """
    kubectl.run("create deployment api --image=api:1", now_ms=0)
    assert kubectl.run("rollout restart deployment", now_ms=0).lines == (
        "deployment.apps/api restarted",
        "deployment.apps/web restarted",
    )
    told = kubectl.run("rollout status deployment", now_ms=0)
    assert (told.lines, told.waits) == (
        ("Waiting for deployment spec update to be observed...",),
        True,
    )
    done = {"observedGeneration": 9, "replicas": 3, "updatedReplicas": 3, "availableReplicas": 3}
    for name in ("api", "web"):
        kubectl.server.patch(
            "deployments", name, {"status": done}, type="merge", subresource="status"
        )
        told = kubectl.go_on(told, now_ms=1_000)
        assert told.lines[0] == f'deployment "{name}" successfully rolled out'
    assert not told.waits


def test_the_default_class_is_marked_in_every_table(kubectl: Kubectl) -> None:
    """The default class is marked in every table, even if several kinds are listed and names have a
    prefix.
    """
    annotations = {"storageclass.kubernetes.io/is-default-class": "true"}
    fast = {"metadata": {"name": "fast", "annotations": annotations}, "provisioner": "a.b/c"}
    kubectl.server.create(
        {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", **fast}, now_ms=0
    )
    assert kubectl.run("get sc", now_ms=0).lines[1].startswith("fast (default) ")
    assert (
        kubectl.run("get sc,nodes", now_ms=0)
        .lines[1]
        .startswith("storageclass.storage.k8s.io/fast (default) ")
    )


def test_a_folder_stands_for_its_files(kubectl: Kubectl) -> None:
    """`-f` reads the manifests in a folder, and with `-R` also those below it."""
    text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"
    kubectl.files |= {"app/a.yaml": text % "a", "app/more/b.yml": text % "b", "app/notes.txt": "?"}
    assert kubectl.run("apply -f app/", now_ms=0).lines == ("configmap/a created",)
    assert kubectl.run("apply -R -f ./app", now_ms=0).lines[1:] == ("configmap/b created",)
    kubectl.run("create configmap all --from-file=app", now_ms=0)
    assert set(kubectl.server.get("configmaps", "all").data) == {"a.yaml", "notes.txt"}


@pytest.mark.parametrize(
    "line",
    [
        "scale deployment web --replicas=7",
        "apply --filename=web.yaml",
        "patch deployment web --type=json --patch=[]",
    ],
)
def test_record_stores_the_command(kubectl: Kubectl, line: str) -> None:
    """The command becomes the cause of the change, whichever kind of request it sends."""
    assert kubectl.run(f"{line} --record", now_ms=0).exit == 0
    notes = kubectl.server.get("deployments", "web").metadata.annotations
    assert notes["kubernetes.io/change-cause"] == f"kubectl {line} --record=true"


def test_local_changes_only_the_output(kubectl: Kubectl) -> None:
    """With `--local`, the object comes from the file, and the server's copy stays as it is."""
    version = kubectl.server.resource_version
    result = kubectl.run("set image -f web.yaml *=web:9 --local -o yaml", now_ms=0)
    assert any(line.endswith("image: web:9") for line in result.lines)
    assert not any("namespace" in line or "uid" in line for line in result.lines)
    assert kubectl.server.resource_version == version


def test_a_variable_from_a_secret_is_listed_with_its_source(kubectl: Kubectl) -> None:
    """`set env --list` names the source of a value, and only `--resolve` reads it."""
    kubectl.run("create secret generic login --from-literal=PIN=1234", now_ms=0)
    kubectl.run("set env deployment/web --from=secret/login", now_ms=0)
    line = "set env deployment/web --list"
    assert "# PIN from secret login, key PIN" in kubectl.run(line, now_ms=0).lines
    assert "PIN=1234" in kubectl.run(f"{line} --resolve", now_ms=0).lines


def test_kyaml_is_refused(kubectl: Kubectl) -> None:
    """Printing another format in its place would mislead."""
    answer = kubectl.run("get deployment web -o kyaml", now_ms=0)
    assert "does not support -o kyaml" in str(answer)
