"""Shared fixtures for the views: runs of a whole cluster."""

from pathlib import Path

import pytest

import k8sedu
from k8sedu import kube
from k8sedu.trace import Trace

WEB = """
{kind: Deployment, apiVersion: apps/v1, metadata: {name: web}, spec: {replicas: 4, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}}}
---
{kind: Service, apiVersion: v1, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
"""
LOG = """
{kind: DaemonSet, apiVersion: apps/v1, metadata: {name: log}, spec: {selector: {matchLabels: {app: log}},
  template: {metadata: {labels: {app: log}}, spec: {containers: [{name: log, image: "log:1"}]}}}}
"""


WORK = """
{kind: Job, apiVersion: batch/v1, metadata: {name: render}, spec: {completions: 3, parallelism: 2, backoffLimit: 1, completionMode: Indexed,
  template: {spec: {restartPolicy: Never, containers: [{name: work, image: "render:1"}]}}}}
---
{kind: Job, apiVersion: batch/v1, metadata: {name: hopeless}, spec: {backoffLimit: 1,
  template: {spec: {restartPolicy: Never, containers: [{name: work, image: "hopeless:1"}]}}}}
"""


@pytest.fixture(scope="session")
def work() -> Trace:
    """Return a run with a Job of three indexes, of which the last fails once, and a second Job that
    always fails.
    """
    images = [
        "at 0s image hopeless:1 exits 1 at 2s",
        "at 7s image render:1 exits 1 at 2s",
        "at 15s image render:1 completes after 2s",
    ]
    return kube.simulate(WORK, commands=images, duration_s=45)


@pytest.fixture(scope="session")
def daemons() -> Trace:
    """Return a run in which a node is added, the DaemonSets are updated, and a different node is
    removed.
    """
    commands = [
        "at 4s join node-4",
        "at 8s set image ds/log log=log:2",
        "at 18s delete node node-2",
    ]
    return kube.simulate(LOG, commands=commands, duration_s=70)


@pytest.fixture(scope="session")
def rollout() -> Trace:
    """Return a run with a rollout, a rollback while a node fails, and a drain while the controllers
    are stopped.
    """
    commands = [
        "at 20s set image deployment/web web=web:2",
        "at 40s rollout undo deployment/web",
        "at 70s drain node-1",
    ]
    return kube.simulate(
        WEB,
        commands=commands,
        faults=["at 30s crash node-2", "at 60s stop kube-controller-manager until 80s"],
    )


@pytest.fixture(scope="session")
def trouble() -> Trace:
    """Return a run with every kind of fault, and a rollout of an image that crashes."""
    faults = [
        "at 0s image web:3 crashes",
        "at 30s crash node-2",
        "at 120s start node-2",
        "at 130s stop kubelet/node-1 until 135s",
        "at 140s cut off node-3 until 190s",
        "at 150s stop etcd-1 until 155s",
        "at 160s stop kube-scheduler until 170s",
        "at 172s stop kube-proxy/node-1 until 175s",
        "at 176s stop kube-apiserver until 178s",
    ]
    commands = [
        "at 20s set image deployment/web web=web:3",
        "at 25s delete pod x",
        "at 161s scale deployment web --replicas=9",
    ]
    return kube.simulate(WEB, commands=[*commands, "at 200s delete deployment web"], faults=faults)


@pytest.fixture(scope="session")
def shop() -> Trace:
    """Return a run with a web server, a queue, a database and a log collector, which has several
    failures.
    """
    return kube.run_scenario(Path(k8sedu.__file__).parent / "kube" / "scenarios" / "shop.scenario")
