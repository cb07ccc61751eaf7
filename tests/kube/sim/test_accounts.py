"""A missing ServiceAccount refuses Pods if the run has deleted it, and is a stated assumption
otherwise. Kubernetes 1.34.3 refuses the Pods in both cases.
"""

import json

import pytest
from support.workloads import document, template, workload

from k8sedu import Trace, kube

PODS = template("web", serviceAccountName="homepage")
KINDS = ("Deployment", "StatefulSet", "DaemonSet")
CREATE = "at 0s create serviceaccount homepage"
ASSUMPTION = "assumes that the ServiceAccount homepage exists"
REFUSAL = 'serviceaccount "homepage" not found'


def simulate(script, kind="Deployment", **settings):
    """Run a script that can apply `web.json`."""
    manifest = document("Pod", "web", spec=PODS["spec"]) if kind == "Pod" else workload(kind, PODS)
    files = {"web.json": json.dumps(manifest)}
    return kube.simulate(files, script, duration="12s", requests_per_s=0, **settings)


def read_picture(run):
    """Return the text below the rows of the last picture, and its description."""
    scene = kube.views.cluster_scene(run)
    labels = [shape.label.en for shape in scene.shapes if shape.id.startswith("problem/")]
    return " ".join(labels), " ".join(row.text.en for row in scene.description)


@pytest.mark.parametrize("kind", [*KINDS, "Pod"])
def test_an_account_outside_the_manifests_is_a_stated_assumption(kind):
    """The Pods run, and the picture and `explain` say why they may."""
    run = simulate("at 0s apply -f web.json", kind)
    pods = run[-1].frame.pods
    assert pods
    assert all(pod.ready for pod in pods.values())
    assert all(ASSUMPTION in text for text in read_picture(run))
    for name in (f"{kind.lower()}/web", f"pod/{next(iter(pods)).partition('/')[2]}"):
        assert ASSUMPTION in str(run.explain(name))
        assert "假定 ServiceAccount homepage 存在" in str(run.explain(name, language="zh"))


@pytest.mark.parametrize(
    "script",
    [
        f"{CREATE}; at 1s apply -f web.json",
        "at 0s apply -f web.json; at 5s create serviceaccount homepage",
        f"{CREATE}; at 1s apply -f web.json; at 5s delete serviceaccount homepage",
    ],
)
def test_an_account_of_the_script_is_no_assumption(script):
    """Pods that were admitted keep running without their account."""
    run = simulate(script)
    assert run[-1].frame.pods
    assert "assumes" not in " ".join([*read_picture(run), str(run.explain("deployment/web"))])


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("settings", [{}, {"system_objects": True}])
def test_a_deleted_account_refuses_pods_until_it_is_back(kind, settings):
    """`explain` names the deletion."""
    script = f"{CREATE}; at 1s delete serviceaccount homepage; at 2s apply -f web.json"
    run = simulate(script, kind, **settings)
    assert not run[-1].frame.pods
    explanation = str(run.explain(f"{kind.lower()}/web"))
    assert REFUSAL in explanation
    assert "at 1s delete serviceaccount homepage" in explanation
    assert REFUSAL in read_picture(run)[0]
    assert run.fork("at 3s create serviceaccount homepage")[-1].frame.pods


def test_the_refusal_outlasts_the_api_server_and_a_saved_run(tmp_path):
    """The deletion is a fact of the cluster. Another namespace has its own accounts."""
    run = simulate(f"{CREATE}; at 1s delete sa homepage; at 2s stop kube-apiserver until 3s", "Pod")
    run.save(tmp_path / "run.json")
    lines = "at 6s apply -f web.json; at 7s create namespace shop; at 8s apply -n shop -f web.json"
    fork = Trace.load(tmp_path / "run.json").fork(lines)
    assert list(fork[-1].frame.pods) == ["shop/web"]


def test_a_dry_run_deletes_nothing():
    """The account stays, so the Pods are admitted."""
    script = f"{CREATE}; at 1s delete sa homepage --dry-run=server; at 2s apply -f web.json"
    assert simulate(script)[-1].frame.pods
