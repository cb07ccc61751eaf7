"""Tests for the output, the files and the exit codes of `k8sedu kube schedule`."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main
from k8sedu.cli.kube import schedule
from k8sedu.kube.api import manifest
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.explain.annotations import read

CLUSTER = manifest.to_yaml(
    node("n1", cpu="2"),
    node("n2", cpu="4", taints=["gpu:NoSchedule"]),
    pod("low", cpu="1", node="n1"),
    pod("stuck", cpu="9"),
)
WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: c, image: nginx, resources: {requests: {cpu: 500m}}}]}
"""
BIG = (
    "apiVersion: v1\nkind: Pod\nmetadata: {name: big}\nspec: {containers: [{name: c, image: x,"
    " resources: {requests: {cpu: '3'}}}]}\n"
)
PENDING = (
    "default/big  Pending  0/2 nodes are available: 1 Insufficient cpu, 1 node(s) had untolerated"
    " taint(s). no new claims to deallocate, preemption: 0/2 nodes are available: 2 Preemption is"
    " not helpful for scheduling.\n"
)


@pytest.fixture(autouse=True)
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Return a folder with a cluster and two manifests."""
    monkeypatch.chdir(tmp_path)
    for name, text in (("cluster.yaml", CLUSTER), ("web.yaml", WEB), ("big.yaml", BIG)):
        Path(name).write_text(text)


def call(*arguments: str, **more: str) -> Result:
    """Run the command line in this process."""
    return CliRunner().invoke(main, ["kube", "schedule", *arguments], **more)  # type: ignore[arg-type]  # only `input` is given


def test_a_workload_counts_as_its_pods() -> None:
    """There is a line for each Pod with its node and the reason; if all are placed, the exit code
    is 0.
    """
    result = call("web.yaml", "--nodes", "cluster.yaml")
    assert (result.exit_code, result.stdout) == (
        0,
        (
            "default/web-0  n1  the only node where it fits\ndefault/web-1  n1  the only node where"
            " it fits\n"
        ),
    )
    assert (
        result.stderr
        == "2 of 2 pods placed.\nPending Pods of the cluster: 1; use --pending to place them,"
        " too.\n"
    )


def test_a_pending_pod_is_told_as_its_event_and_is_1() -> None:
    """The message equals that of the event FailedScheduling in the given release, and the exit code
    is 1.
    """
    result = call("big.yaml", "--nodes", "cluster.yaml")
    assert (result.exit_code, result.stdout) == (1, PENDING)
    old = call("big.yaml", "--nodes", "cluster.yaml", "--release", "1.26")
    assert "1 node(s) had untolerated taint {gpu: }. preemption: 0/2" in old.stdout
    assert old.stdout.endswith("scheduling..\n")


def test_without_manifests_the_clusters_own_pods_are_explained() -> None:
    """Without manifests, pending Pods in the cluster's dump are explained, which may come from a
    pipe.
    """
    result = call("--nodes", "-", input=CLUSTER)
    assert result.exit_code == 1
    assert result.stdout.startswith("default/stuck  Pending  0/2 nodes are available: ")
    assert call("web.yaml", "--pending", "--nodes", "cluster.yaml").stdout.count("\n") == 4


def test_explain_shows_every_verdict_and_score() -> None:
    """Rejected nodes are shown with their reason, the others with their scores by plugin, in the
    chosen language.
    """
    Path("more.yaml").write_text(manifest.to_yaml(node("n3", cpu="8")))
    told = call("web.yaml", "--nodes", "cluster.yaml", "--nodes", "more.yaml", "--explain").stdout
    assert "default/web-0 → n3" in told
    assert "n2  TaintToleration: node(s) had untolerated taint(s)" in told
    assert "NodeResourcesFit" in told
    assert (
        told
        != call(
            "web.yaml",
            "--nodes",
            "cluster.yaml",
            "--nodes",
            "more.yaml",
            "--explain",
            "--language",
            "zh",
        ).stdout
    )


def test_json_and_annotations_are_for_programs() -> None:
    """The JSON contains every Pod with its explanation; the Pods have the simulator's annotations
    and can be read again.
    """
    result = call(
        "web.yaml",
        "big.yaml",
        "--nodes",
        "cluster.yaml",
        "--json",
        "-",
        "--annotations",
        "out.yaml",
    )
    told = json.loads(result.stdout)
    assert (told["placed"], told["pending"], [found["node"] for found in told["pods"]]) == (
        2,
        1,
        ["n1", "n1", ""],
    )
    events = [
        (found["event"]["type"], found["event"]["reason"], found["event"]["note"][:40])
        for found in told["pods"][1:]
    ]
    assert events == [
        ("Normal", "Scheduled", "Successfully assigned default/web-1 to n1"[:40]),
        ("Warning", "FailedScheduling", "0/2 nodes are available: 1 Insufficient "),
    ]
    assert told["pods"][2]["explanation"]["verdicts"]["n1"]["reasons"] == ["Insufficient cpu"]
    first, *_ = manifest.load(Path("out.yaml").read_text())
    assert read(first.metadata.annotations)["selected-node"] == "n1" == first.spec.node_name  # type: ignore[attr-defined]  # a Pod
    assert call("web.yaml", "--nodes", "cluster.yaml", "--annotations", "-").stdout.startswith(
        "apiVersion: v1\nkind: Pod\n"
    )


def test_a_configuration_decides() -> None:
    """Profiles in a configuration file are used as by the real scheduler."""
    Path("two.yaml").write_text(
        manifest.to_yaml(node("a1", cpu="8"), pod("runs", cpu="4", node="a1"), node("b1", cpu="8"))
    )
    strategy = "{scoringStrategy: {type: MostAllocated, resources: [{name: cpu, weight: 1}]}}"
    Path("packing.yaml").write_text(
        "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\nprofiles:\n"
        f"- pluginConfig: [{{name: NodeResourcesFit, args: {strategy}}}]\n"
        "  plugins: {score: {disabled: [{name: NodeResourcesBalancedAllocation}]}}\n"
    )
    one = ("web.yaml", "--nodes", "two.yaml")
    assert "default/web-0  b1" in call(*one).stdout
    assert "default/web-0  a1" in call(*one, "--profile", "packing.yaml").stdout


def test_who_would_have_to_go_is_told() -> None:
    """For a Pod that can preempt others, the output names its victims."""
    Path("high.yaml").write_text(manifest.to_yaml(pod("high", cpu="2", priority=5)))
    result = call("high.yaml", "--nodes", "cluster.yaml")
    assert "default/high  would be nominated to n1, and default/low evicted" in result.stdout
    assert result.exit_code == 1


@pytest.mark.parametrize(
    ("arguments", "code", "sentence"),
    [
        (
            ["web.yaml", "--nodes", "web.yaml"],
            2,
            (
                "the cluster has no nodes; pass --nodes FILE with the output of 'kubectl get"
                " nodes -o yaml'."
            ),
        ),
        (
            ["-", "--nodes", "-"],
            2,
            "- was given more than once, but standard input can be read only once.",
        ),
        (["nowhere.yaml"], 2, "'nowhere.yaml' does not exist"),
        (
            ["web.yaml", "--nodes", "cluster.yaml", "--json", "no/such/out.json"],
            2,
            "cannot write 'out.json': the folder",
        ),
        (
            ["bad.yaml", "--nodes", "cluster.yaml"],
            1,
            'bad.yaml, line 4: Pod "p" is invalid: spec.containers: Required value',
        ),
        (["worse.yaml", "--nodes", "cluster.yaml"], 1, "worse.yaml, line 4: spec.priority is "),
        (
            ["web.yaml", "--nodes", "cluster.yaml", "--release", "1.99"],
            1,
            "got the release '1.99', expected 1.22 to 1.37",
        ),
        (["web.yaml", "--nodes", "cluster.yaml", "--profile", "bad.yaml"], 1, "bad.yaml, line "),
        (
            ["binary.yaml", "--nodes", "cluster.yaml"],
            1,
            "binary.yaml starts as UTF-16 but contains invalid bytes",
        ),
    ],
)
def test_a_wrong_call_is_2_and_a_wrong_file_1(
    arguments: list[str], code: int, sentence: str
) -> None:
    """Each has a message without a traceback."""
    Path("bad.yaml").write_text("apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec: {}\n")
    Path("worse.yaml").write_text(
        "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec: {priority: high}\n"
    )
    Path("binary.yaml").write_bytes(b"\xff\xfe\x00")
    result = call(*arguments)
    assert (result.exit_code, sentence in result.stderr, "Traceback" in result.output) == (
        code,
        True,
        False,
    ), result.output


def test_ctrl_c_ends_with_a_sentence(monkeypatch: pytest.MonkeyPatch) -> None:
    """An interrupted run writes nothing."""

    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(schedule, "_print_not_scheduled", interrupt)
    result = call("web.yaml", "--nodes", "cluster.yaml", "--json", "out.json")
    assert (result.exit_code, result.stderr) == (130, "Interrupted: nothing was written.\n")
    assert not Path("out.json").exists()
