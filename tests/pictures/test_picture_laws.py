"""The laws that hold for every animation and every chart over time, on seeded random runs.

`make nightly` tries more seeds. What is particular to one picture is tested beside its view.
"""

import json
import re

import matplotlib.pyplot as plt
import pytest
from support import runs, shops
from support.picture_laws import broken, illegible_in_chart, said
from support.seeds import seeds

from k8sedu import etcd, kube, mesos, workload
from k8sedu.docker.views.charts import address_timeline
from k8sedu.etcd.views.lease.charts import lease_timeline
from k8sedu.etcd.views.term_revision.timelines import watch_lanes
from k8sedu.kube.views.cluster.charts import pod_timeline, rollout_timeline
from k8sedu.kube.views.ordinal_charts import ordinal_timeline
from k8sedu.kube.views.work_charts import job_timeline, node_timeline
from k8sedu.raft.views.plots.charts import commit_timeline, message_lanes, term_timeline
from k8sedu.stage.scenes.motion import text_at
from k8sedu.swarm.views.charts import manager_timeline, slot_timeline, version_timeline
from k8sedu.trace import Trace

SEEDS = seeds(10, daily=2)


def manager(name):
    """Return the function from a seed to a run of this cluster manager."""
    return lambda seed: runs.of_manager(name, seed)


ANIMATIONS = {
    "raft": (runs.of_raft, Trace.play),
    "etcd members": (runs.of_etcd, lambda run: etcd.views.play(run, "members")),
    "etcd member": (runs.of_etcd, lambda run: etcd.views.play(run, "member", member="n2")),
    "etcd leases": (runs.of_etcd, lambda run: etcd.views.play(run, "leases")),
    "etcd terms": (runs.of_etcd, lambda run: etcd.views.play(run, "terms")),
    "etcd trees": (runs.of_store, etcd.views.play),
    "etcd txn": (runs.of_store, lambda run: etcd.views.play(run, "txn")),
    "etcd log": (runs.of_log, etcd.views.play),
    "docker": (runs.of_docker, Trace.play),
    "mesos": (manager("mesos"), Trace.play),
    "swarm": (manager("swarm"), Trace.play),
    "swarm services": (runs.of_services, Trace.play),
    "swarm update": (runs.of_services, lambda run: run.play("update")),
    "borg": (manager("borg"), Trace.play),
    "borg cell": (manager("borg"), lambda run: run.play("architecture")),
    "cluster": (runs.of_cluster, kube.views.play),
    "workloads": (runs.of_workloads, kube.views.play),
    "ordinals": (runs.of_workloads, lambda run: run.play("ordinals")),
    "autoscaler": (runs.of_autoscaler, lambda run: run.play("scaling")),
    "node": (runs.of_node, Trace.play),
    "api server": (runs.of_api_server, Trace.play),
    "service": (runs.of_proxy, Trace.play),
    "shop": (shops.generate_run, lambda run: run.play("shop")),
}
CHARTS = {
    "raft terms": (runs.of_raft, term_timeline),
    "raft messages": (runs.of_raft, message_lanes),
    "raft commits": (runs.of_raft, commit_timeline),
    "etcd terms": (runs.of_etcd, etcd.views.term_revision_timeline),
    "etcd watches": (runs.of_etcd, watch_lanes),
    "etcd leases": (runs.of_etcd, lease_timeline),
    "docker": (runs.of_docker, address_timeline),
    "mesos": (manager("mesos"), mesos.views.share_timeline),
    "utilization": (manager("borg"), workload.views.utilisation_timeline),
    "side by side": (
        manager("swarm"),
        lambda run, **more: workload.views.utilisation_lines({"Swarm": run}, **more),
    ),
    "swarm versions": (
        runs.of_services,
        lambda run, **more: version_timeline(run, "web", **more),
    ),
    "swarm slots": (
        runs.of_services,
        lambda run, **more: slot_timeline(run, "web", **more),
    ),
    "swarm managers": (runs.of_services, manager_timeline),
    "rollout": (runs.of_cluster, rollout_timeline),
    "pods": (runs.of_cluster, pod_timeline),
    "ordinals": (runs.of_workloads, ordinal_timeline),
    "daemons": (runs.of_workloads, node_timeline),
    "jobs": (runs.of_workloads, job_timeline),
    "autoscaler": (runs.of_autoscaler, kube.views.scaling_timeline),
    "failover": (runs.of_proxy, lambda run, **more: run.plot("failover", **more)),
}
SHARE = re.compile(r"(?<![\d.,])(\d+) of (\d+)(?![\d.]|,\d|\s?[A-Z%])")
NAME = re.compile(r"\b(?:[nmb]\d+|node-\d+|etcd-\d+|manager-\d+|web-[a-z\d-]+\b(?![-…]))\b")
LEADERS = {"become_leader", "elected", "master_elected"}


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", ANIMATIONS)
def test_an_animation_is_legible_and_speaks_of_its_run(name, seed):
    """No text overlaps, is cut or is empty, and no stage is mostly empty. No share is larger than
    its whole, and no caption names a machine or a Pod that the run does not have.
    """
    run_of, play = ANIMATIONS[name]
    run = run_of(seed)
    film = play(run).film
    assert broken(film, most=12, lines=2) == []
    known = set(
        NAME.findall(json.dumps([run.parameters, run[-1].frame, [step[2:5] for step in run]]))
    )
    for frame in (*film.frames, *(film.lecture.frames if film.lecture else ())):
        scene = frame.scene
        told = [text_at(words, frame.time_us, "en") for words in (scene.title, scene.caption)]
        assert told[1].strip(), f"the step at {frame.time_us} µs has no caption"
        for text in told:
            assert all(any(each in whole for whole in known) for each in NAME.findall(text)), text
        for text in (*told, *said(frame).values()):
            assert all(int(part) <= int(whole) for part, whole in SHARE.findall(text)), text


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", CHARTS)
def test_a_chart_marks_every_fault_and_leader_legibly(name, seed):
    """Each fault of the plan and each new leader in the chart's range has a mark at its time, and
    no text lies on another or outside the figure.
    """
    run_of, draw = CHARTS[name]
    run = run_of(seed)
    ax = draw(run, language=("en", "zh")[seed % 2])
    try:
        ax.figure.draw_without_rendering()
        marks = {tuple(str(artist.get_gid()).split("/")[:2]) for artist in ax.figure.findobj()}
        unit_us = 1e6 if name == "failover" else 1
        start_us, end_us = (x * unit_us for x in ax.get_xlim())
        wanted = [("fault", time_us) for time_us in _faults_us(run)]
        wanted += [("leader", step.time_us) for step in run if step.kind in LEADERS]
        missing = [
            (what, time_us)
            for what, time_us in wanted
            if max(start_us, 1) <= time_us <= end_us and (what, str(time_us)) not in marks
        ]
        assert missing == []
        assert list(illegible_in_chart(ax)) == []
    finally:
        plt.close("all")


def _faults_us(run):
    """Return the times of the faults, from the plan of the run and not from its steps."""
    lines = run.parameters.get("faults") or run.parameters.get("lines") or ()
    if run.system == "docker":
        return [step.time_us for step in run if step.kind in {"crash", "host_down"}]
    # Mesos elects its next master by itself, so a restart of the master does nothing.
    verbs = "crash|restart(?! master)|stop|start|kill|fill|break"
    found = (re.match(rf"at ([\d.]+)(ms|s|) (?:{verbs}) ", str(line)) for line in lines)
    times = [round(float(each[1]) * (1e6 if each[2] == "s" else 1e3)) for each in found if each]
    assert times or "load" in repr(run.parameters) or "requests" in repr(run.parameters), lines
    return times
