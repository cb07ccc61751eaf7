"""Tests for reading the files of `k8sedu kube schedule` and `k8sedu kube route`."""

from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main

NODES = """\
apiVersion: v1
kind: List
metadata: {resourceVersion: ""}
items:
- apiVersion: v1
  kind: Node
  metadata: {name: n1, uid: 1-2}
  status: {allocatable: {cpu: "4", memory: 8Gi, pods: "110"}}
"""
POD = """\
apiVersion: v1
kind: Pod
metadata:
  name: db
spec:
  containers:
  - name: c
    image: postgres
"""
WEB = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: c, image: nginx}]}
"""
CRON = """\
apiVersion: batch/v1beta1
kind: CronJob
metadata: {name: nightly}
spec:
  schedule: "0 3 * * *"
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}}
"""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a folder with a cluster of one node."""
    monkeypatch.chdir(tmp_path)
    Path("nodes.yaml").write_text(NODES)
    return tmp_path


def schedule(text: str | bytes, *arguments: str) -> Result:
    """Place the Pods of a manifest on this node."""
    Path("my.yaml").write_bytes(text if isinstance(text, bytes) else text.encode())
    return CliRunner().invoke(
        main, ["kube", "schedule", "my.yaml", "--nodes", "nodes.yaml", *arguments]
    )


UNKNOWN = {
    "another letter case": (
        POD.replace("spec:", "spec:\n  nodeselector: {disktype: ssd}"),
        6,
        "spec.nodeselector",
        '"nodeSelector"',
    ),
    "on a line of its own": (
        POD.replace("spec:", "spec:\n  nodeselector:\n    disktype: ssd"),
        6,
        "spec.nodeselector",
        '"nodeSelector"',
    ),
    "a level too high": (
        POD + "    resources:\n      cpu: 4\n",
        10,
        "spec.containers[0].resources.cpu",
        '"resources.requests.cpu"',
    ),
    "a level too low": (
        POD + "    tolerations: []\n",
        9,
        "spec.containers[0].tolerations",
        '"spec.tolerations"',
    ),
    "below the wrong parent": (
        POD.replace("  name: db", "  name: db\nlabels: {a: b}"),
        5,
        "labels",
        '"metadata.labels"',
    ),
    "in a template": (
        WEB.replace("image: nginx", "img: nginx"),
        8,
        "spec.template.spec.containers[0].img",
        '"image"',
    ),
    "a selector without matchLabels": (
        WEB.replace("matchLabels: {app: web}", "app: web"),
        5,
        "spec.selector.app",
        '"selector.matchLabels.app"',
    ),
}


@pytest.mark.parametrize("case", UNKNOWN.values(), ids=UNKNOWN)
def test_a_field_that_the_api_does_not_have(case: tuple[str, int, str, str]) -> None:
    """An unknown field is rejected as in strict decoding, with its line and a suggestion."""
    text, line, path, meant = case
    result = schedule(text)
    assert (result.exit_code, result.stdout) == (1, "")
    assert (
        f'my.yaml, line {line}: strict decoding error: unknown field "{path}"; did you mean {meant}'
        in result.stderr
    )


def test_all_mistakes_are_told_at_once() -> None:
    """The errors of all objects and files are reported together, because kubectl also continues
    after the first one.
    """
    Path("more.yaml").write_text(POD.replace("metadata", "metdata"))
    result = schedule(
        POD.replace("name: c", "name: c\n    img: x\n    port: 80")
        + "---\n"
        + POD.replace("v1", "v2"),
        "more.yaml",
    )
    told = [line.partition(": ")[0].removeprefix("Error: ") for line in result.stderr.splitlines()]
    assert told[1:4] == ["my.yaml, line 9", "my.yaml, line 12", "more.yaml, line 3"], result.stderr
    assert result.stderr.splitlines()[-1].endswith("--validate=false ignores them here, too.")


@pytest.mark.parametrize(
    ("arguments", "code", "told"),
    [
        ((), 1, "Error: my.yaml, line 6: strict decoding error: unknown"),
        (("--validate",), 1, "Error: my.yaml, line 6: strict decoding error: unknown"),
        (("--validate=true",), 1, "Error: my.yaml, line 6: strict decoding error: unknown"),
        (("--validate=warn",), 0, 'Warning: my.yaml, line 6: unknown field "spec.nodeselector"'),
        (("--validate=false",), 0, "1 of 1 pod placed."),
        (("--validate=ignore",), 0, "1 of 1 pod placed."),
        (("--validate=perhaps",), 2, "'perhaps' is not one of"),
    ],
)
def test_validation_is_switched_as_for_kubectl(
    arguments: tuple[str, ...], code: int, told: str
) -> None:
    """The option accepts `strict`, `warn` and `ignore`, and the two older values."""
    result = schedule(POD.replace("spec:", "spec:\n  nodeselector: {}"), *arguments)
    assert (result.exit_code, told in result.stderr) == (code, True), result.stderr


NO_MATCH = {
    "long gone": (
        WEB.replace("apps/v1", "extensions/v1beta1"),
        (
            '"Deployment" in version "extensions/v1beta1": it was removed in Kubernetes 1.16; write'
            " apiVersion: apps/v1"
        ),
    ),
    "another group": (
        WEB.replace("apps/v1", "v1"),
        '"Deployment" in version "v1"; write apiVersion: apps/v1',
    ),
    "a group that nobody has": (
        WEB.replace("apps/v1", "app/v1"),
        '"Deployment" in version "app/v1"; write apiVersion: apps/v1',
    ),
    "capitals": (
        WEB.replace("Deployment", "DEPLOYMENT"),
        '"DEPLOYMENT" in version "apps/v1"; did you mean kind: Deployment?',
    ),
    "small letters": (
        WEB.replace("Deployment", "deployment"),
        '"deployment" in version "apps/v1"; did you mean kind: Deployment?',
    ),
    "gone since": (
        CRON,
        (
            '"CronJob" in version "batch/v1beta1": it was removed in Kubernetes 1.25; write'
            " apiVersion: batch/v1"
        ),
    ),
}


@pytest.mark.parametrize("case", NO_MATCH.values(), ids=NO_MATCH)
def test_a_kind_that_the_api_does_not_have(case: tuple[str, str]) -> None:
    """An unknown kind is rejected with kubectl's message and a suggestion, and is never ignored."""
    text, told = case
    for arguments in ((), ("--validate=false",)):
        result = schedule(text, *arguments)
        assert (result.exit_code, result.stdout) == (1, "")
        assert f"no matches for kind {told}" in result.stderr


def test_the_release_decides_which_versions_there_are() -> None:
    """A CronJob of batch/v1beta1 is valid up to 1.24, and a field from its release on."""
    assert schedule(CRON, "--release", "1.24").stdout.startswith("default/nightly-0  n1")
    assert "removed in Kubernetes 1.25" in schedule(CRON, "--release", "1.25").stderr
    gated = POD.replace("spec:", "spec:\n  schedulingGates: []")
    assert schedule(gated).exit_code == 0
    assert (
        "not in Kubernetes 1.24; it was added in 1.26"
        in schedule(gated, "--release", "1.24").stderr
    )


def test_custom_resources_pass() -> None:
    """Custom resources are skipped with a message, because only their own controller understands
    them.
    """
    custom = (
        "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: c}\nspec: {anything:"
        " 1}\n---\n"
    )
    result = schedule(custom + POD)
    assert (result.exit_code, "1 Certificate (cert-manager.io/v1)" in result.stderr) == (0, True)
    assert "got Certificate" in schedule(custom).stderr


def test_a_dump_is_always_read() -> None:
    """Fields in a dump may be newer than the known ones, so they are not errors; those that a user
    may have written cause a warning.
    """
    newer = NODES.replace("status:", "tomorrow: {a: 1}\n  status:").replace(
        "uid: 1-2", "uid: 1-2, newField: 1"
    )
    Path("nodes.yaml").write_text(newer)
    result = schedule(POD)
    assert (result.exit_code, result.stderr) == (0, "1 of 1 pod placed.\n")
    Path("nodes.yaml").write_text(
        "apiVersion: v1\nkind: Node\nmetadata: {name: n1}\nspec: {taint: []}\nstatus: {allocatable:"
        " {pods: 9}}\n"
    )
    result = schedule(POD)
    assert result.exit_code == 0
    assert (
        'Warning: nodes.yaml, line 4: unknown field "spec.taint"; did you mean "taints"?'
        in result.stderr
    )


def test_an_export_of_an_old_cluster() -> None:
    """It is read with a warning about removed API versions, but does not count as a manifest
    without Pods.
    """
    old = WEB.replace("apps/v1", "extensions/v1beta1").replace(
        "{name: web}", "{name: web, uid: 1-2}", 1
    )
    result = schedule(f"{old}---\n{POD}")
    assert (result.exit_code, result.stdout[:10]) == (0, "default/db")
    assert (
        'Warning: my.yaml, line 1: no matches for kind "Deployment" in version "extensions/v1beta1"'
        in result.stderr
    )
    result = schedule(old)
    assert (
        result.exit_code,
        "got Deployment (extensions/v1beta1)" in result.stderr,
    ) == (1, True)


def test_a_folder(folder: Path) -> None:
    """As with `kubectl apply -f FOLDER`, all manifests in it are read, and other or empty files are
    skipped.
    """
    inside = folder / "app"
    inside.mkdir()
    for name, text in (
        ("a.yaml", POD),
        ("b.yml", WEB),
        ("notes.txt", "x"),
        ("empty.yaml", "\n"),
        ("later.yaml", "# not yet\n---\n"),
        ("kustomization.yaml", "resources: [a.yaml]\n"),
    ):
        (inside / name).write_text(text)
    result = CliRunner().invoke(main, ["kube", "schedule", "app", "--nodes", "nodes.yaml"])
    assert (result.exit_code, [line.split()[0] for line in result.stdout.splitlines()]) == (
        0,
        ["default/db", "default/web-0"],
    )
    assert f"kubectl kustomize {Path('app')}" in result.stderr


def test_a_node_without_a_name(folder: Path) -> None:
    """A node without a name is rejected, because no Pod could be placed on it."""
    (folder / "nodes.yaml").write_text(
        "apiVersion: v1\nkind: Node\nstatus: {allocatable: {cpu: 4, pods: 110}}\n"
    )
    result = schedule(POD)
    assert (
        result.exit_code,
        "a Node in the cluster has no metadata.name" in result.stderr,
    ) == (1, True)


def test_a_key_that_stands_twice() -> None:
    """As in kubectl, the last one counts, and there is a warning."""
    result = schedule(POD.replace("  name: db", "  name: db\n  name: web"))
    assert (result.exit_code, result.stdout[:11]) == (0, "default/web")
    assert (
        result.stderr.count(
            'Warning: my.yaml, line 5: the key "name" appears twice in one mapping; the last one'
        )
        == 1
    )


def test_a_generated_name() -> None:
    """`generateName` gives a new name, which is the same in every run."""
    result = schedule(POD.replace("name: db", "generateName: db-"))
    assert (result.exit_code, len(result.stdout.split()[0])) == (0, len("default/db-") + 5)
    assert schedule(POD.replace("name: db", "generateName: db-")).stdout == result.stdout


def test_a_route_reads_in_the_same_way() -> None:
    """A misspelt field of a Service is rejected, too."""
    service = (
        "apiVersion: v1\nkind: Service\nmetadata: {name: db}\nspec:\n  ports:\n  - port: 80\n   "
        " target_port: 8080\n"
    )
    Path("all.yaml").write_text(f"{POD}---\n{service}")
    result = CliRunner().invoke(
        main, ["kube", "route", "all.yaml", "--from", "pod/db", "--to", "http://db:80"]
    )
    assert (result.exit_code, result.stdout) == (1, "")
    assert (
        'all.yaml, line 16: strict decoding error: unknown field "spec.ports[0].target_port"; did'
        " you mean" in result.stderr
    )


def test_it_is_no_command() -> None:
    """The list contains only commands, not the module that two of them share."""
    result = CliRunner().invoke(main, ["kube", "--help"])
    listed = result.stdout.partition("Commands:\n")[2].partition("\n\n")[0].splitlines()
    assert (result.exit_code, [line.split()[0] for line in listed]) == (
        0,
        ["route", "run", "schedule", "serve"],
    )
