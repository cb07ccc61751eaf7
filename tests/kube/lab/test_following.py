"""The pictures of one Pod have the numbers of the run, and name the cause of its trouble."""

from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from support.picture_laws import broken, said

from k8sedu import K8sEduError, Trace, kube
from k8sedu.cli.play import command
from k8sedu.kube.lab.following import (
    PARTS,
    TERMS,
    TREES,
    find_subject,
    gather_facts,
    scheduling_animation,
)
from k8sedu.kube.sim.live import ACCESSES, LiveCluster
from k8sedu.kube.sim.observing.etcd import EtcdObserver
from k8sedu.kube.sim.observing.repetition import ObjectObserver, repeat
from k8sedu.kube.sim.observing.scheduling import SchedulingObserver
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.journey.choice import choose_subject
from k8sedu.language import localize
from k8sedu.sim.saved_state import SavedState
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.scene import walk

WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: "web:1", %s}]
      %s
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
"""
HEALTHY = WEB % ("", "")
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
TERM = "[{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: %s}}}]"
VOLUME = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]"
CLAIM = """
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
CAUSES = {
    "no room for memory=100Gi": ("resources: {requests: {memory: 100Gi}}", "", ""),
    "cpu=500 cores (request = limits.cpu)": ("resources: {limits: {cpu: 500}}", "", ""),
    "hostPort 80 is taken": ("ports: [{containerPort: 80, hostPort: 80}]", "", ""),
    "nodeSelector needs disktype=ssd": ("", "nodeSelector: {disktype: ssd}", ""),
    "node affinity needs rack In a": (
        "",
        f"affinity: {{nodeAffinity: {{{REQUIRED}: {{nodeSelectorTerms: "
        "[{matchExpressions: [{key: rack, operator: In, values: [a]}]}]}}}",
        "",
    ),
    "anti-affinity to app=web": (
        "",
        f"affinity: {{podAntiAffinity: {{{REQUIRED}: {TERM % 'web'}}}}}",
        "",
    ),
    "no Pod with app=db": ("", f"affinity: {{podAffinity: {{{REQUIRED}: {TERM % 'db'}}}}}", ""),
    "spread needs the label rack": (
        "",
        "topologySpreadConstraints:"
        " [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]",
        "",
    ),
    "PVC data does not exist": ("", VOLUME, ""),
    "no StorageClass fast": ("", VOLUME + CLAIM, ""),
    "scheduling gate review": ("", "schedulingGates: [{name: review}]", ""),
    "no scheduler named volcano": ("", "schedulerName: volcano", ""),
    "nodeName: node-9": ("", "nodeName: node-9", ""),
    "untolerated taint team=ml": ("", "", "at 0s taint node node-1 team=ml:NoSchedule"),
    "the scheduler has not tried it": ("", "", "at 0s stop kube-scheduler"),
    "node-1 does not respond": ("", "", "at 0s crash node-1"),
}
"""What the last step says → more fields of the container and of the Pod, and a line."""


@cache
def healthy_run() -> Trace:
    return kube.simulate(HEALTHY, duration_s=4)


def titles(film: Document) -> list[str]:
    return [localize(frame.scene.title, "en") for frame in film.frames]


@pytest.mark.parametrize(
    ("lines", "settings"),
    [
        (["at 2s stop etcd-1 until 7s", "at 6s scale deployment/web --replicas=3"], {}),
        (["at 2s cut off etcd-1 until 7s", "at 6s delete pods --all"], {"etcd_members": 5}),
        (["at 3s set image deployment/web web=web:2"], {"etcd_members": 1, "apiservers": 2}),
    ],
)
def test_observers_agree_with_the_run(lines: list[str], settings: dict[str, Any]) -> None:
    """Every write has its revision, key and time in the log, and every binding has its decision."""
    run = kube.simulate(HEALTHY, commands=lines, duration_s=12, **settings)
    objects = ObjectObserver()
    etcd = EtcdObserver()
    scheduling = SchedulingObserver()
    repeat(run, [objects, etcd, scheduling])
    applied = [step for own in etcd.log.applied.values() for step in own if step.detail.changed]
    log = {(step.detail.revision, step.detail.key, step.time_us) for step in applied}
    by_kind = objects.histories.by_kind
    for history in (each for known in by_kind.values() for each in known.values()):
        assert {(each.revision, history.etcd_key, each.time_us) for each in history} <= log
    for step in run:
        if "revision" in step.detail and "gone" not in step.detail:
            kind, _, key = step.detail.object.partition("/")
            assert (int(step.detail.revision), by_kind[kind][key].etcd_key, step.time_us) in log
            if step.kind == "bind":
                attempt = scheduling.attempts_for(by_kind[kind][key].latest)[-1]
                assert attempt.explanation.node == step.frame.pods[key].node
    oldest = choose_subject(gather_facts(run, objects), next(iter(by_kind["Pod"]))).subject
    terms = TERMS.draw(etcd, oldest)
    count = len({revision for revision, key, _ in log if key == oldest.in_etcd.etcd_key})
    assert f"has {count} revisions" in titles(terms)[-1]
    for step in run.where("elected"):
        assert f"{step.actor} is elected in term {step.detail.term}" in titles(terms)
    assert broken(terms, most=2, lines=2) == []
    assert broken(TREES.draw(etcd, oldest), most=2, lines=2) == []


def test_the_pictures_of_etcd_have_the_numbers_of_the_run() -> None:
    """The revision of the binding, the node and the address are in the titles and the pictures."""
    run = healthy_run()
    binding = run.where("bind")[0].detail
    pod = run[-1].frame.pods[binding.object.removeprefix("Pod/")]
    scheduling, trees, terms = (
        run.play(view, only=binding.object).film for view in ("scheduling", "trees", "terms")
    )
    assert titles(scheduling)[-1].endswith(f"is bound to {pod.node} at revision {binding.revision}")
    steps = {frame.kind: frame for frame in trees.frames}
    assert steps["bind"].scene.title.en.startswith(f"Revision {binding.revision}:")
    assert pod.node in said(steps["bind"]).values()
    assert steps["address"].scene.title.en.endswith(pod.ip)
    last = terms.frames[-1]
    assert f"{binding.revision} bound" in said(last).values()
    revisions = [each.revision for each in find_subject(run, binding.object).in_etcd]
    assert all(f" {each} " in last.scene.caption.en for each in revisions)
    shapes = {each.id: each for each in walk(last.scene.shapes)}
    levels = [shapes[f"own/{each}/text"].y for each in revisions[:3]]
    assert levels == sorted(levels, reverse=True)
    assert f"Since revision {revisions[2]}:" in steps["address"].scene.caption.en


@pytest.mark.parametrize("cause", CAUSES)
def test_the_last_step_says_why_a_pod_is_pending(cause: str) -> None:
    """The default is the Pod in trouble, and page and slide both name the field to repair."""
    container, pod, line = CAUSES[cause]
    run = kube.simulate(
        WEB % (container, pod), faults=line or (), nodes=1, duration_s=1, etcd_members=0
    )
    film = scheduling_animation(run)
    assert cause in titles(film)[-1]
    caption = localize(film.frames[-1].scene.caption, "en")
    assert ("passed the filter" in caption) == ("ms, the last attempt" in caption)
    assert cause in localize(film.lecture.frames[-1].scene.caption, "en")


def test_preemption_comes_before_the_binding() -> None:
    """Observing a preemption does not change it, and the attempts are joined."""
    urgent = WEB % ("resources: {requests: {cpu: 2}}", "priorityClassName: system-node-critical")
    files = {
        "a.yaml": WEB % ("resources: {requests: {cpu: 2}}", ""),
        "b.yaml": urgent.replace("web", "db"),
    }
    lines = ["at 0s apply a.yaml", "at 3s apply b.yaml"]
    run = kube.simulate(files, commands=lines, nodes=1, duration_s=40, frames=False)
    kinds = [frame.kind for frame in scheduling_animation(run, only="db").frames]
    assert "nominate" in kinds
    assert kinds[-1] == "bind"


def test_names() -> None:
    """A name may have a kind and a namespace. A Service with a wrong selector keeps its Pod."""
    lines = [f"at 0s create namespace {name}" for name in "ab"]
    lines += [f"at 1s create job backup --image=web:1 -n {name}" for name in "ab"]
    wrong = HEALTHY.replace("selector: {app: web}", "selector: {app: wbe}")
    objects = ObjectObserver()
    run = kube.simulate(wrong, commands=lines, duration_s=5)
    repeat(run, [objects])

    def find(only):
        return choose_subject(gather_facts(run, objects), only).subject

    assert find(None).service.title == find("web").service.title == "service/web"
    assert find("svc/web").pod is find(["deploy/web"]).pod is not None
    assert find("a/backup").pod.latest.namespace == "a"
    assert find("job/b/backup").service is None
    assert find("lease/node-2").in_etcd.etcd_key == "/registry/leases/kube-node-lease/node-2"
    with pytest.raises(K8sEduError, match="one of job/a/backup, job/b/backup"):
        find("backup")
    with pytest.raises(K8sEduError, match="did you mean 'backup'"):
        find("bakcup")
    with pytest.raises(K8sEduError, match="expected one name"):
        find(["web", "backup"])


def test_what_cannot_be_shown_gets_a_sentence() -> None:
    """Each says why, or where to look instead."""
    elsewhere = HEALTHY.replace("{name: web}", "{name: web, namespace: shop}")
    for run, view, words in [
        (healthy_run(), "election", "raft.simulate"),
        (healthy_run(), "leases", "lease/node-1"),
        (replace(healthy_run(), seed=1), "trees", "the repetition differs"),
        (kube.simulate(HEALTHY, replica_quota=1, duration_s=1), "follow", "replica_quota="),
        (kube.simulate(HEALTHY, etcd_members=0, duration_s=1), "terms", "etcd_members=0"),
        (
            kube.simulate({"a.yaml": elsewhere}, commands="at 0s apply a.yaml"),
            "trees",
            '"shop" not found',
        ),
    ]:
        with pytest.raises(K8sEduError, match=words):
            run.play(view)


def test_observers_of_a_live_cluster() -> None:
    """They return to a checkpoint with the cluster, and give the same pictures as a repetition."""
    etcd = EtcdObserver()
    scheduling = SchedulingObserver()
    live = LiveCluster(Settings(), seed=0, observers=(etcd, scheduling))
    live.go_on(["at 1s create deployment web --image=web:1"], until_us=4_000_000)
    saved = SavedState(live, ACCESSES, without=live.counters)
    live.go_on(["at 4s label pods --all a=b"], until_us=4_001_000)
    saved.restore()
    live.go_on(["at 4s label node node-1 a=b", "at 5s label pods --all c=d"], until_us=6_000_000)
    run = live.trace()
    subject = find_subject(run, "web")
    for view, observer in (("trees", etcd), ("terms", etcd), ("scheduling", scheduling)):
        assert PARTS[view].draw(observer, subject).frames == run.play(view, only="web").film.frames


def test_the_command_follows_a_manifest(tmp_path: Path) -> None:
    """Without a name, it finds the Pod in trouble."""
    file = tmp_path / "web.yaml"
    file.write_text(WEB % ("", "nodeSelector: {disktype: ssd}"), encoding="utf-8-sig")
    target = tmp_path / "web.svg"
    result = CliRunner().invoke(command, [str(file), "--follow", "--step", "-1", "-o", str(target)])
    assert result.exit_code == 0, result.output
    assert "nodeSelector needs disktype=ssd" in target.read_text(encoding="utf-8")
    assert "disktype: ssd}   <- no node meets this" in result.stdout
