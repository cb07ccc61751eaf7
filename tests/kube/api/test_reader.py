"""All commands and simulations read the same manifests, and never contradict each other."""

import json
import warnings

import pytest
from click.testing import CliRunner
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st
from support.applications import CLIENT, FAULTS, NODE, SHOP

from k8sedu import K8sEduError, kube, scheduler, service
from k8sedu.cli import main

SIMULATIONS = {
    "kube": lambda source: kube.simulate(source, duration_s=1),
    "scheduler": lambda source: scheduler.simulate(objects=source, duration="1s"),
    "service": lambda source: service.simulate(objects=source, duration="1s"),
}
ROOMY = NODE.replace(
    "  taints:\n  - key: team\n    effect: NoSchedule\n", "  podCIDR: 10.9.0.0/24\n"
)
NAMESPACE = "---\napiVersion: v1\nkind: Namespace\nmetadata: {name: mall}\n"


def in_mall(text):
    text = text.replace("{name: client", "{namespace: mall, name: client")
    text = text.replace("{name: data", "{namespace: mall, name: data")
    for name in ("shop", "front", "lockdown"):
        text = text.replace(f"\n  name: {name}", f"\n  namespace: mall\n  name: {name}")
    return text


def write_folder(folder, text):
    for number, document in enumerate(text.split("---\n")):
        (folder / f"part {number}.yaml").write_text(document, encoding="utf-16", newline="\r\n")
    return folder


def invoke(*words, text=None):
    return CliRunner().invoke(main, list(map(str, words)), input=text)


def follow(source, tmp_path, *more, text=None):
    target = tmp_path / "journey.svg"
    result = invoke("play", source, *more, "-o", target, "--force", "--json", "--follow", text=text)
    assert result.exit_code == 0, result.output
    return json.loads(result.stdout)["verdict"]


@pytest.mark.parametrize("name", SIMULATIONS)
def test_every_form_of_input_gives_the_same_steps(name, tmp_path):
    """Text, a folder, its files and a List, with a Namespace that comes last."""
    text = in_mall(SHOP) + ROOMY + NAMESPACE
    write_folder(tmp_path, text)
    listed = kube.manifest.to_json(*kube.manifest.load(text))
    outcomes = []
    for source in (text, tmp_path, sorted(tmp_path.iterdir()), listed):
        run = SIMULATIONS[name](source)
        outcomes.append([(s.time_us, s.kind) for s in run if s.kind not in {"command", "answer"}])
    assert outcomes[0]
    assert all(each == outcomes[0] for each in outcomes)


def test_the_files_nodes_are_the_cluster():
    """One that is not ready stays so, and one without a size gets the usual size."""
    down = ROOMY.replace("solo", "down") + "  conditions: [{type: Ready, status: Unknown}]\n"
    bare = "---\napiVersion: v1\nkind: Node\nmetadata: {name: bare}\n"
    with pytest.warns(kube.ManifestWarning, match="line .*bare has no capacity"):
        run = kube.simulate(SHOP + down + bare, duration_s=15)
    frame = run[-1].frame
    assert list(frame.nodes) == ["down", "bare"]
    assert {(pod.node, pod.phase) for pod in frame.pods.values()} == {("bare", "Running")}


def test_nodes_are_invented_only_without_any():
    """The schedulers say so."""
    with pytest.warns(kube.ManifestWarning, match="assumes 3 plain nodes"):
        run = SIMULATIONS["scheduler"](SHOP)
    assert len(run.parameters.machines) == 3
    assert "assumes 3 plain nodes" in invoke("kube", "schedule", "-", text=SHOP).stderr
    assert not invoke("kube", "schedule", "-", text=SHOP + ROOMY).stderr.startswith("Warning")


def test_kubectl_still_refuses_a_missing_namespace():
    """A mapping only provides files for commands."""
    run = kube.simulate({"a.yaml": in_mall(SHOP)}, commands="at 0s apply a.yaml", duration_s=1)
    assert 'namespaces "mall" not found' in run.where("answer")[0].detail.problem


def test_a_dump_is_reduced_to_what_was_applied(tmp_path):
    """Each Pod exists once, and the verdict quotes the dump."""
    commands = "at 5s get all,nodes -A -o yaml"
    first = kube.simulate(in_mall(FAULTS["selector"].apply()), commands=commands, duration_s=6)
    dump = "\n".join(first.where("answer")[-1].detail.lines)
    run = kube.simulate(dump, duration_s=5)
    assert [pod.phase for pod in run[-1].frame.pods.values()] == ["Running"] * 2
    verdict = follow("-", tmp_path, text=dump)
    assert "reduced" in verdict["notes"][0]
    lines = [dump.splitlines()[each["line"] - 1].strip() for each in verdict["evidence"]]
    assert lines == ["app: shop", "app: shpo"]
    with pytest.warns(kube.ManifestWarning, match="reduced"):
        assert len(scheduler.simulate(objects=dump, duration="1s").where("place")) == 2


@pytest.mark.parametrize("name", SIMULATIONS)
def test_what_is_not_a_manifest_gets_its_command(name, tmp_path):
    """An error names the user's file and line."""
    (tmp_path / "bad.yaml").write_text(SHOP.replace("replicas: 2", "replicas: two"))
    with pytest.raises(K8sEduError, match=r"bad\.yaml, line 6"):
        SIMULATIONS[name](tmp_path / "bad.yaml")
    (tmp_path / "Chart.yaml").write_text("apiVersion: v2\nname: shop\nversion: 1.0.0\n")
    with pytest.raises(K8sEduError, match="helm template"):
        SIMULATIONS[name](tmp_path)


def test_an_ignored_field_or_file_is_reported(tmp_path):
    """The schedulers have no API server that could reject it."""
    write_folder(tmp_path, SHOP.replace("#pod", "nodeSelecter: {a: b}") + ROOMY)
    (tmp_path / "kustomization.yaml").write_text("resources: [a.yaml]\n")
    with pytest.warns(kube.ManifestWarning) as caught:
        SIMULATIONS["scheduler"](tmp_path)
    assert "kubectl kustomize" in str(caught[0].message)
    assert "line 15" in str(caught[1].message)


@settings(max_examples=12, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(
    names=st.lists(
        st.sampled_from(
            ["request", "node label", "taint", "storage class", "selector", "port", "policy"]
        ),
        max_size=2,
        unique=True,
    ),
    has_namespace=st.booleans(),
)
@example(names=["storage class", "selector"], has_namespace=False)
def test_no_two_entry_points_contradict_each_other(tmp_path_factory, names, has_namespace):
    """Those that schedule agree on Pending, and those that route on whether a client succeeds."""
    text = SHOP
    for name in names:
        text = FAULTS[name].apply(text) if FAULTS[name].old in text else text
    text = (in_mall if has_namespace else str)(text + CLIENT)
    namespace = "mall" if has_namespace else "default"
    folder = write_folder(tmp_path_factory.mktemp("app"), text)
    with warnings.catch_warnings(record=True, action="always") as caught:
        verdict = kube.simulate(folder, duration_s=6, frames=False).verdict("shop")
        placed = scheduler.simulate(objects=folder, duration="1s").where("place")
        routed = service.simulate(objects=folder, duration="1s").to_dataframe("connections")
    # A certain fault of the Service is reported before a StorageClass that a cloud may provide.
    is_pending = "scheduler" not in verdict.passed
    assert (invoke("kube", "schedule", folder).exit_code == 1) == is_pending
    assert is_pending != any("shop" in step.detail.task for step in placed)
    if not is_pending:
        client = f"pod/{namespace}/client"
        route = invoke("kube", "route", folder, "--from", client, "--to", "http://front:80")
        assert (route.exit_code == 0) == (verdict.outcome == "works"), route.output
        is_warned = any("listens" in str(e.message) or "ignores" in str(e.message) for e in caught)
        is_answered = (routed.outcome == "answered").any()
        assert (is_answered and not is_warned) == (verdict.outcome == "works")
