"""Kubernetes compared with Borg: what each concept became, and what was deliberately changed, with
a line of code for each side.

Engineers who had run Borg for ten years started Kubernetes. They kept some ideas and happily
dropped others: the job as the only way to group tasks, one IP address for a whole machine, a
configuration language with thousands of options for experts. Each row of the table has one line
that runs on the Borg model and one that runs on the Kubernetes model or one of its parts.

The lines are strings, because this package cannot import Kubernetes. Run `SETUP` before them.

Source: Verma et al., EuroSys 2015, section 8 (lessons); Burns et al., "Borg, Omega, and
Kubernetes", ACM Queue 2016.
Left out: Omega.
"""

from typing import NamedTuple

from k8sedu.language import Words


class Row(NamedTuple):
    """A concept of Borg, its counterpart in Kubernetes, the reason for the change, and a line of
    code for each.
    """

    borg: str
    kubernetes: str
    why: Words
    borg_line: str
    kubernetes_line: str

    @property
    def texts(self) -> tuple[Words, ...]:
        """The two concepts and the reason, in both languages."""
        names = (Words(name, CHINESE.get(name, name)) for name in (self.borg, self.kubernetes))
        return (*names, self.why)


CHINESE = {
    "pod": "Pod",
    "job": "作业（job）",
    "labels and selectors": "标签与选择算符",
    "one IP per machine": "每台机器一个 IP",
    "one IP per pod": "每个 Pod 一个 IP",
    "priority band": "优先级段",
    "hard constraint": "硬约束",
    "node selector, affinity": "节点选择算符、亲和性",
    "limit and reservation": "限制与预留",
    "limits and requests": "限制与请求",
    "API server and etcd": "API 服务器与 etcd",
    "link shard": "链接分片",
    "watch": "监视（watch）",
}
"""The concepts that have a Chinese name."""

SETUP = '''
from random import Random
from k8sedu import borg, docker, kube
from k8sedu.borg.machine import borglet
from k8sedu.borg.scheduling import feasibility
from k8sedu.borg.cluster_state import jobs
from k8sedu.borg.master import link_shards
from k8sedu.borg import names
from k8sedu.workload import Machine, Resources

web = borg.BorgJob("web", "ann", Resources.of(cpu="1", memory="1Gi"), tasks=3, priority=200)
four = Resources.of(cpu="4", memory="8Gi")
cell = borg.Cell([Machine("m1", four, {"ssd": "yes"}), Machine("m2", four)], ports=2)
pod, service = kube.manifest.load("""
apiVersion: v1
kind: Pod
metadata: {name: web-0, labels: {app: web, tier: front}}
spec:
  containers:
  - {name: server, image: nginx, resources: {requests: {cpu: "1", memory: 1Gi}, limits: {cpu: "2", memory: 1Gi}}}
  - {name: logsaver, image: saver, resources: {requests: {cpu: 100m, memory: 128Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
""")
server = kube.ApiServer(Random(7))
'''
"""Code to run before the lines: it creates a job, a cell and a Pod."""

ROWS = (
    Row(
        "alloc",
        "pod",
        Words(
            "reserves resources for related tasks; a Pod also has one address",
            "给相互配合的进程一起预留资源；Pod 还共用一个地址",
        ),
        'borg.Task(borg.BorgJob("web", "ann", Resources.of(cpu="1100m", memory="1152Mi"),'
        " is_alloc_set=True), 0).limit[:2]",
        "kube.requests.pod_requests(pod)",
    ),
    Row(
        "job",
        "labels and selectors",
        Words(
            "a task belongs to one job; selectors match Pods by any label",
            "任务只属于一个作业；选择算符可按任意标签选择 Pod",
        ),
        "[task.name for task in jobs.tasks_of(web)]",
        'kube.selectors.parse("app=web, tier in (front, back)").matches(pod.labels)',
    ),
    Row(
        "BNS",
        "Service",
        Words(
            "one DNS name per task; one name and address for all Pods",
            "Borg 为每个任务提供一个 DNS 名称；Service 为所有 Pod 提供同一个名称和地址",
        ),
        'names.dns_name("cc", "ubar", "jfoo", 50)',
        "(service.metadata.name, dict(service.spec.selector))",
    ),
    Row(
        "one IP per machine",
        "one IP per pod",
        Words(
            "ports are a scheduled resource; every Pod can use port 80",
            "端口是要调度的资源；每个 Pod 都可以用 80 端口",
        ),
        "feasibility.reasons(cell, borg.Task(web._replace(ports=3), 0))",
        '[docker.Host(subnet=f"10.244.{node}.0/24").run(image="nginx", name="web").address for node'
        " in (1, 2)]",
    ),
    Row(
        "priority band",
        "PriorityClass",
        Words(
            "Borg has fixed priority bands; Kubernetes names priorities",
            "Borg 的优先级数字有固定含义；Kubernetes 给数字起名",
        ),
        "borg.band_of(200).name",
        'server.get("priorityclasses", "system-cluster-critical").value',
    ),
    Row(
        "hard constraint",
        "node selector, affinity",
        Words("limits where a task can run", "限制任务可以运行在哪些机器上"),
        'feasibility.reasons(cell, borg.Task(web._replace(hard=(borg.Constraint("ssd",'
        ' "yes"),)), 0))',
        'kube.selectors.parse("ssd=yes").matches({"ssd": "no"})',
    ),
    Row(
        "limit and reservation",
        "limits and requests",
        Words(
            "Borg estimates usage; Kubernetes users set both values",
            "Borg 估算实际用量；Kubernetes 由用户给出两者",
        ),
        "borg.Task(web, 0).limit[:2]",
        "(kube.requests.qos_class(pod.spec), pod.spec.containers[0].resources.limits)",
    ),
    Row(
        "Borgmaster",
        "API server and etcd",
        Words(
            "one stateful program; a stateless server and a store",
            "状态保存在程序内部；无状态的服务器加上独立的存储",
        ),
        "borg.CellState([Machine('m1', Resources.of(cpu='1'))]).changes",
        "server.resource_version",
    ),
    Row(
        "link shard",
        "watch",
        Words(
            "shards forward the differences; watchers receive changes",
            "链接分片轮询并只转发差异；API 服务器把变更推送给监视者",
        ),
        'link_shards.difference(borglet.Report("m1", {}), borglet.Report("m1", {"web/0":'
        " borglet.Running()})).items",
        '(server.watch("pods"), server.create(pod, now_ms=0))[0].receive()[0].type',
    ),
    Row(
        "borglet",
        "kubelet",
        Words(
            "the master polls the borglet; the kubelet calls the API server",
            "机器上的组件：主控轮询 Borglet，而 kubelet 主动调用 API 服务器",
        ),
        '(lambda one: (one.start("web/0"), one.report().items)[1])(borglet.Borglet("m1"))',
        "pod.evolve(status=pod.status.evolve(phase='Running')).status.phase",
    ),
)
"""The table. Every line of code runs."""


def lines() -> list[tuple[str, str]]:
    """Return every line of code with its topic."""
    return [
        (f"{row.borg} → {row.kubernetes}", line)
        for row in ROWS
        for line in (row.borg_line, row.kubernetes_line)
    ]
