"""Tests for the tasks that need real programs: mistakes fail, and unusual right answers pass."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from recorded.practice_programs import marks_of

from k8sedu.kube.practice.catalog import names
from k8sedu.kube.practice.rehearsal import set_up, work_of
from k8sedu.kube.practice.task import Script, Task, TaskError
from k8sedu.kube.practice.tasks import backup_first, lost_values, one_base
from k8sedu.kube.views.cluster.film import film

Playable = Callable[[str, int], Task]
SEED = 1
CHECKOUT = "checkout ./chart -n retail"
ROLLBACK = "helm rollback checkout 3 -n retail"
OVERLAY = """\
resources: [../../base]
namespace: production
labels: [{pairs: {stage: production}}]
configMapGenerator: [{name: extra, literals: [a=b]}]
patches:
- target: {kind: Deployment}
  patch: |
    - {op: replace, path: /spec/replicas, value: 5}
    - {op: replace, path: /spec/template/spec/containers/0/image, value: "wiki:2.2"}
    - {op: replace, path: /spec/template/spec/containers/0/env/0/value, value: error}
    - {op: add, path: /spec/template/spec/containers/0/resources, value: {requests: {cpu: 0.1}}}
"""
SAVE = (
    "etcdctl --endpoints=ENDPOINT --cacert=etc/kubernetes/pki/etcd/ca.crt"
    " --cert=etc/kubernetes/pki/etcd/healthcheck-client.crt"
    " --key=etc/kubernetes/pki/etcd/healthcheck-client.key snapshot save before-cleanup.db"
)


def failed(task: Task, commands: str, files: dict[str, str] | None = None) -> tuple[str, ...]:
    """Return the checks that fail after a script."""
    return work_of(task, Script(commands, files or {}), seed=SEED).judged().failed


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=marks_of(name)) for name in names() if marks_of(name)]
)
def test_mistakes_fail(name: str, playable: Playable) -> None:
    """Doing nothing does not pass, and each mistake fails for the announced reason."""
    task = playable(name, SEED)
    assert not work_of(task, "", seed=SEED).judged().holds
    for mistake in task.mistakes:
        verdict = work_of(task, mistake.session, seed=SEED).judged()
        assert set(mistake.fails) <= set(verdict.failed), mistake.name.en


@pytest.mark.needs("helm")
def test_a_packaged_chart_and_a_second_try(playable: Playable) -> None:
    """Only the last revision counts, and its values may come from a file."""
    commands = """
        kubectl create namespace canada
        helm package chart
        helm upgrade --install shop-canada shop-0.1.0.tgz -n canada
        helm upgrade shop-canada shop-0.1.0.tgz -n canada -f mine.yaml"""
    values = '{replicaCount: 2, currency: CAD, image: {tag: "1.20"}}'
    assert failed(playable("second-release", SEED), commands, {"mine.yaml": values}) == ()


@pytest.mark.needs("helm")
def test_a_wrong_rollback_can_be_corrected(playable: Playable) -> None:
    """The values may also be typed again. Without any rollback, only that check fails."""
    task = playable("lost-values", SEED)
    upgrade = f"helm upgrade {CHECKOUT} --set image.tag=1.7,replicaCount=3,currency=JPY"
    assert failed(task, f"helm rollback checkout -n retail\n{ROLLBACK}\n{upgrade}") == ()
    assert failed(task, upgrade) == (lost_values.ROLLED_BACK.en,)


@pytest.mark.needs("helm")
def test_an_uninstall_counts_even_with_its_history(playable: Playable) -> None:
    """A rollback revives the release, but its Pods were gone in between."""
    commands = f"""
        helm uninstall checkout -n retail --keep-history
        {ROLLBACK}
        helm upgrade {CHECKOUT} --reuse-values --set image.tag=1.7"""
    assert failed(playable("lost-values", SEED), commands) == (lost_values.NOT_REPLACED.en,)


@pytest.mark.needs("helm")
def test_the_first_release_must_keep_its_pods(playable: Playable) -> None:
    """Its Deployment is the same afterward, but its customers had an outage."""
    task = playable("second-release", SEED)
    app = task.story.en.split("`")[1]
    script = Script(f"kubectl delete pods -l app={app} --wait=false")
    assert f"no harm to the release {app}" in work_of(task, script, seed=SEED).judged().failed


@pytest.mark.needs("kubectl")
def test_an_overlay_is_judged_by_its_output(playable: Playable) -> None:
    """Any kind of patch will do, but the cluster must have the overlay's newest version."""
    task = playable("one-base", SEED)
    files = {f"{one_base.OVERLAY}/kustomization.yml": OVERLAY}
    work = work_of(task, Script(one_base.APPLY, files), seed=SEED)
    assert work.judged().failed == ()
    assert work.folder is not None
    edited = {name: data.replace(b"a=b", b"a=c") for name, data in work.folder.items()}
    assert work._replace(folder=edited).judged().failed == (one_base.RUNS.en,)


@pytest.mark.needs("kubectl")
@pytest.mark.parametrize(
    ("path", "value", "failed"),
    [
        ("/env/0", "{name: LOG_LEVEL, valueFrom: {configMapKeyRef: {name: extra, key: a}}}", ()),
        ("/env", "[{name: LOG_LEVEL, value: error}]", (one_base.INHERITS.en,)),
        (
            "",
            "{name: wiki, image: 'wiki:2.2', env: [{name: LOG_LEVEL, value: error}]}",
            (one_base.INHERITS.en,),
        ),
    ],
)
def test_an_overlay_replaces_only_its_settings(
    path: str, value: str, failed: tuple[str, ...], playable: Playable
) -> None:
    """A generated ConfigMap may hold the value. Replacing a whole list hides fixes to the base."""
    more = f"    - {{op: replace, path: /spec/template/spec/containers/0{path}, value: {value}}}\n"
    files = {one_base.KUSTOMIZATION: OVERLAY.replace("a=b", "a=error") + more}
    work = work_of(playable("one-base", SEED), Script(one_base.APPLY, files), seed=SEED)
    assert work.judged().failed == failed


@pytest.mark.needs("etcdctl")
def test_a_snapshot_must_be_intact_and_of_this_cluster(playable: Playable) -> None:
    """Another client certificate and a second snapshot are fine. A changed byte, a missing checksum
    and the snapshot of an earlier cluster with the same seed are not.
    """
    task = playable("backup-first", SEED)
    stop = "kubectl scale deployment/importer --replicas=0"
    script = Script(f"{SAVE}\n{stop}\n{SAVE}\nkubectl delete configmap old-quotas")
    work, other = (work_of(task, script, seed=SEED) for _ in range(2))
    assert work.judged().failed == ()
    assert work.folder is not None
    assert "different cluster" in str(other._replace(folder=work.folder).judged())
    data = work.folder["before-cleanup.db"]
    for damaged in (data.replace(b"importer", b"imported", 1), data[:-32], data[:5000], b""):
        verdict = work._replace(folder={"before-cleanup.db": damaged}).judged()
        assert "not an etcd snapshot with a valid checksum" in str(verdict)


@pytest.mark.needs("etcdctl")
def test_etcd_needs_a_client_certificate(playable: Playable) -> None:
    """As on a real cluster, the endpoint and the authority are not enough."""
    flags = f"--endpoints=ENDPOINT --cacert={backup_first.PKI}/ca.crt --command-timeout=1s"
    with pytest.raises(TaskError, match="deadline exceeded"):
        failed(playable("backup-first", SEED), f"etcdctl {flags} get /registry")


@pytest.mark.needs("etcdctl")
def test_a_setup_must_end_in_time(playable: Playable) -> None:
    """A task fails with an error if the student would take over too early."""
    task = replace(playable("backup-first", SEED), setup=Script("skip 60s"))
    with pytest.raises(TaskError, match="expected an end before begin_s=20"):
        set_up(task, seed=SEED)


@pytest.mark.needs("helm")
def test_a_replay_names_helm(playable: Playable) -> None:
    """Its writes are not attributed to kubectl, in the caption or in the picture."""
    task = playable("second-release", SEED)
    trace = work_of(task, task.solution, seed=SEED).judged().attempt.trace
    scenes = [frame.scene for frame in film(trace, since_s=task.begin_s).frames]
    assert not [scene for scene in scenes if "**kubectl**" in str(scene.caption)]
    scene = next(scene for scene in scenes if "**helm** creates" in str(scene.caption))
    (client,) = (shape for shape in scene.shapes if shape.id == "part/kubectl")
    assert client.label.en == "helm"
