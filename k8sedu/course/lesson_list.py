"""The lessons of the course: number, file, title, laboratory, length, and the question that the
previous lesson ends with.
"""

from __future__ import annotations

from typing import NamedTuple

from k8sedu.language import Words


class Lesson(NamedTuple):
    """One lesson: a notebook and its laboratory."""

    number: int
    name: str
    title: Words
    system: str
    laboratory: str
    ready: bool = True
    minutes: int = 0
    """How many minutes a newcomer needs for the lesson."""
    asks: Words = Words("", "")
    """The question that the lesson answers."""

    @property
    def file(self) -> str:
        """Return the notebook's file name.

        >>> LESSONS[1].file
        '01_raft_election.ipynb'
        """
        return f"{self.number:02d}_{self.name}.ipynb"


LESSONS = (
    Lesson(
        0,
        "map",
        Words("The map", "总览"),
        "",
        "kube.lab",
        minutes=15,
        asks=Words(
            "A cluster of five programs and three machines: what happens when you delete one of its Pods?",
            "五个程序、三台机器组成一个集群：删掉其中一个 Pod，会发生什么？",
        ),
    ),
    Lesson(
        1,
        "raft_election",
        Words("Raft: electing a leader", "Raft：选出领导者"),
        "raft",
        "raft.lab",
        minutes=40,
        asks=Words(
            "Four servers or five: which group survives more crashes?",
            "四台服务器和五台服务器，哪一组能经受更多次崩溃？",
        ),
    ),
    Lesson(
        2,
        "raft_log",
        Words("Raft: one log for all", "Raft：所有成员共有一份日志"),
        "raft",
        "raft.lab",
        minutes=40,
        asks=Words(
            "The leader has stored your command and then crashes. Is the command lost?",
            "领导者存下了你的命令，随后崩溃。这条命令丢了吗？",
        ),
    ),
    Lesson(
        3,
        "break_raft",
        Words("Break Raft", "亲手弄坏 Raft"),
        "raft",
        "raft.find_violation",
        minutes=45,
        asks=Words(
            "Which of Raft's rules could you leave out without anyone noticing?",
            "Raft 的规则里，有没有哪一条去掉了也没人发现？",
        ),
    ),
    Lesson(
        4,
        "term_and_revision",
        Words("etcd: term and revision", "etcd：任期与版本号"),
        "etcd",
        "etcd.term_lab",
        minutes=25,
        asks=Words(
            "etcd counts two things. Which number grows when a server crashes?",
            "etcd 记两个数。服务器崩溃时，哪一个会变大？",
        ),
    ),
    Lesson(
        5,
        "two_trees",
        Words("etcd: two trees, and a past", "etcd：两棵树与历史版本"),
        "etcd",
        "etcd.lab",
        minutes=30,
        asks=Words(
            "You overwrote a value an hour ago. Can you still read the old one?",
            "一小时前你覆盖了一个值。旧的还能读到吗？",
        ),
    ),
    Lesson(
        6,
        "watch_and_txn",
        Words("etcd: watches and transactions", "etcd：监视与事务"),
        "etcd",
        "etcd.lab",
        minutes=35,
        asks=Words(
            "Two programs change the same key in the same second. Which change is kept?",
            "两个程序在同一秒修改同一个键。哪一次修改会留下？",
        ),
    ),
    Lesson(
        7,
        "lease",
        Words("etcd: leases", "etcd：租约"),
        "etcd",
        "etcd.lease_lab",
        minutes=35,
        asks=Words(
            "A machine stops answering. Is it dead, or only slow?",
            "一台机器不再应答。它是坏了，还是只是慢？",
        ),
    ),
    Lesson(
        8,
        "wal_and_snapshot",
        Words("etcd: a log that survives", "etcd：预写日志与快照"),
        "etcd",
        "",
        minutes=35,
        asks=Words(
            "The power fails in the middle of a write. What is left on the disk?",
            "写到一半停电了。磁盘上还剩什么？",
        ),
    ),
    Lesson(
        9,
        "a_real_etcd",
        Words("A real etcd, opened", "打开一个真实的 etcd"),
        "etcd",
        "",
        minutes=30,
        asks=Words(
            "Three folders of a stopped etcd: can you tell which server was the last leader?",
            "三个已停止的 etcd 留下的文件夹：能看出最后的领导者是谁吗？",
        ),
    ),
    Lesson(
        10,
        "one_host_many_ports",
        Words("Docker: one host, many ports", "Docker：一机多端口"),
        "docker",
        "docker.lab",
        minutes=35,
        asks=Words(
            "Two containers want port 80. Which one gets it?",
            "两个容器都想要 80 端口。哪一个能得到？",
        ),
    ),
    Lesson(
        11,
        "mesos_offers",
        Words("Mesos: offers", "Mesos：资源邀约"),
        "mesos",
        "mesos.lab",
        minutes=35,
        asks=Words(
            "Who should decide where a program runs: the cluster, or the program?",
            "程序在哪里运行，该由集群决定，还是由程序决定？",
        ),
    ),
    Lesson(
        12,
        "swarm",
        Words("Swarm: spread and binpack", "Swarm：分散与装箱"),
        "swarm",
        "swarm.lab",
        minutes=40,
        asks=Words(
            "Ten containers and three hosts: spread them evenly, or fill one host after the other?",
            "十个容器、三台主机：平均分散，还是装满一台再装下一台？",
        ),
    ),
    Lesson(
        13,
        "borg",
        Words("Borg: one cell, many priorities", "Borg：一个单元，多种优先级"),
        "borg",
        "borg.lab",
        minutes=45,
        asks=Words(
            "The cluster is full, and a more important job arrives. What has to stop?",
            "集群已满，又来了一个更重要的作业。哪些任务要停下？",
        ),
    ),
    Lesson(
        14,
        "one_workload_many_managers",
        Words("One workload, many managers", "同一份负载，多种调度系统"),
        "workload",
        "",
        minutes=35,
        asks=Words(
            "The same jobs on the same machines: which manager finishes first?",
            "同样的作业，同样的机器：哪种调度系统最先做完？",
        ),
    ),
    Lesson(
        15,
        "objects_and_api",
        Words("Kubernetes: objects and the API", "Kubernetes：对象与 API"),
        "kube",
        "",
        minutes=40,
        asks=Words(
            "Two people change the same Deployment at once. Whose change is lost?",
            "两个人同时修改同一个 Deployment。谁的修改会丢？",
        ),
    ),
    Lesson(
        16,
        "kube_scheduler",
        Words("Kubernetes: filter, score, bind", "Kubernetes：过滤、打分、绑定"),
        "kube",
        "kube.scheduler.lab",
        minutes=40,
        asks=Words(
            "Three nodes have room for your Pod. Which one does it get, and why?",
            "三个节点都放得下你的 Pod。它会去哪一个，为什么？",
        ),
    ),
    Lesson(
        17,
        "write_a_plugin",
        Words("Write a scheduler plugin", "自己写一个调度插件"),
        "kube",
        "kube.scheduler.lab",
        minutes=40,
        asks=Words(
            "You want your Pods on the quietest node. Which ten lines do you add to the scheduler?",
            "你想让 Pod 去最空闲的节点。该给调度器加上哪十行代码？",
        ),
    ),
    Lesson(
        18,
        "preemption",
        Words("Kubernetes: preemption", "Kubernetes：抢占"),
        "kube",
        "kube.scheduler.lab",
        minutes=35,
        asks=Words(
            "The cluster is full, and an important Pod arrives. Which Pods are evicted?",
            "集群已满，又来了一个重要的 Pod。哪些 Pod 会被驱逐？",
        ),
    ),
    Lesson(
        19,
        "service_and_endpoints",
        Words("Service and endpoints", "Service 与端点"),
        "kube",
        "",
        minutes=40,
        asks=Words(
            "Pods come and go, but the address stays the same. What keeps track of the Pods behind"
            " it?",
            "Pod 来来去去，地址不变。地址后面的名单由谁维护？",
        ),
    ),
    Lesson(
        20,
        "kube_proxy_modes",
        Words("kube-proxy in four modes", "kube-proxy 的四种模式"),
        "kube",
        "kube.proxy.lab",
        minutes=45,
        asks=Words(
            "A request arrives at a node that has no Pod. How does it find one?",
            "请求到了一个没有 Pod 的节点。它怎么找到 Pod？",
        ),
    ),
    Lesson(
        21,
        "from_port_mapping_to_services",
        Words("From port mapping to Services", "从端口映射到 Service"),
        "kube",
        "",
        minutes=35,
        asks=Words(
            "Two Pods on one machine both listen on port 80. Why does it work now?",
            "同一台机器上两个 Pod 都监听 80 端口。为什么现在可以了？",
        ),
    ),
    Lesson(
        22,
        "one_cluster",
        Words("A cluster that repairs itself", "一个会自己修复的集群"),
        "kube",
        "kube.lab",
        minutes=35,
        asks=Words(
            "You delete a running copy of your program. What happens next?",
            "你删掉程序正在运行的一份。接下来会发生什么？",
        ),
    ),
    Lesson(
        23,
        "replicaset",
        Words("ReplicaSet: desired and actual", "ReplicaSet：期望与实际"),
        "kube",
        "kube.lab",
        minutes=35,
        asks=Words(
            "You take the label off a running Pod. How many Pods are there then?",
            "把一个正在运行的 Pod 的标签揭下来，这时会有几个 Pod？",
        ),
    ),
    Lesson(
        24,
        "deployment",
        Words("Deployment: rolling update and rollback", "Deployment：滚动更新与回滚"),
        "kube",
        "kube.lab",
        minutes=35,
        asks=Words(
            "You replace four Pods with a new version, and it crashes. How many still serve"
            " requests?",
            "你把四个 Pod 换成新版本，而新版本会崩溃。还有几个能应答？",
        ),
    ),
    Lesson(
        25,
        "pod",
        Words("A Pod is a small host", "Pod 是一台小主机"),
        "kube",
        "kube.pod_lab",
        minutes=40,
        asks=Words(
            "Two containers share a Pod. What else do they share?",
            "两个容器同在一个 Pod 里。它们还共用什么？",
        ),
    ),
    Lesson(
        26,
        "kubelet",
        Words("The kubelet: start, check, restart", "kubelet：启动、探测、重启"),
        "kube",
        "kube.pod_lab",
        minutes=45,
        asks=Words(
            "A healthy program is restarted again and again. What is killing it?",
            "一个健康的程序被反复重启。是谁在杀它？",
        ),
    ),
    Lesson(
        27,
        "full_node",
        Words("When a node is full", "节点满了会怎样"),
        "kube",
        "kube.pod_lab",
        minutes=40,
        asks=Words(
            "A node runs out of memory. Which Pod is evicted first?",
            "节点的内存用完了。哪个 Pod 先被驱逐？",
        ),
    ),
    Lesson(
        28,
        "statefulset",
        Words("StatefulSet: names and disks that stay", "StatefulSet：名字和磁盘都不变"),
        "kube",
        "kube.lab",
        minutes=45,
        asks=Words(
            "A database's Pod is deleted. Does the new one find the old data?",
            "数据库的 Pod 被删了。新的 Pod 能找到原来的数据吗？",
        ),
    ),
    Lesson(
        29,
        "daemonset",
        Words("DaemonSet: one on every node", "DaemonSet：每个节点一个"),
        "kube",
        "kube.lab",
        minutes=35,
        asks=Words(
            "A log collector has to run on every node, and nodes come and go. How many replicas do you ask for?",
            "每个节点上都要有一个日志收集器，而节点有增有减。副本数该写多少？",
        ),
    ),
    Lesson(
        30,
        "jobs",
        Words("Job and CronJob: work that ends", "Job 与 CronJob：会结束的工作"),
        "kube",
        "kube.lab",
        minutes=40,
        asks=Words(
            "A machine dies when a job is half done. Which half runs again?",
            "作业做到一半，机器坏了。哪一半要重做？",
        ),
    ),
    Lesson(
        31,
        "hpa",
        Words("HPA: how many are enough?", "HPA：多少个才够？"),
        "kube",
        "kube.lab",
        minutes=40,
        asks=Words(
            "At noon your shop gets eight times as many requests. When do the new Pods arrive?",
            "中午，商店的请求变成八倍。新的 Pod 什么时候到？",
        ),
    ),
    Lesson(
        32,
        "whole_map",
        Words("The whole map", "全图"),
        "kube",
        "kube.lab",
        minutes=35,
        asks=Words(
            "A node crashes at the busiest minute of the day. What do customers notice?",
            "一天中最忙的时候，一个节点坏了。顾客会察觉到什么？",
        ),
    ),
    Lesson(
        33,
        "kubectl",
        Words("kubectl, and what it sets off", "kubectl 与它引发的一切"),
        "kube",
        "kube.lab",
        minutes=40,
        asks=Words(
            "A Pod does not start. Which three commands tell you why?",
            "一个 Pod 起不来。哪三条命令能告诉你原因？",
        ),
    ),
    Lesson(
        34,
        "write_raft",
        Words("Write Raft yourself", "自己写 Raft"),
        "raft",
        "raft.examine",
        minutes=50,
        asks=Words(
            "A message with old entries arrives late. Which line of your code loses data?",
            "一条带着旧条目的消息迟到了。你的代码里，哪一行会丢数据？",
        ),
    ),
    Lesson(
        35,
        "write_controller",
        Words("Write your own controller", "写一个自己的控制器"),
        "kube",
        "kube.simulate",
        minutes=40,
        asks=Words(
            "Your controller created three Pods. Why are there four?",
            "你的控制器创建了三个 Pod，为什么出现了四个？",
        ),
    ),
    Lesson(
        36,
        "break_controller",
        Words("Break your controller", "让你的控制器出错"),
        "kube",
        "kube.find_violation",
        minutes=45,
        asks=Words(
            "Your controller has worked for a year. What breaks it within a second?",
            "你的控制器一年来一直正常。什么能在一秒之内让它出错？",
        ),
    ),
)
"""All lessons in the order of their numbers."""
