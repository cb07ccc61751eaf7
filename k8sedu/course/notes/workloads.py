"""The notes about autoscalers, StatefulSets and DaemonSets."""

from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim
from k8sedu.language import Words

WORKLOADS = (
    Chapter(
        Words("HPA", "HPA"),
        """
        >>> from k8sedu import kube
        >>> from itertools import groupby
        >>> from k8sedu.kube.sim import autoscale
        """,
        (
            Claim(
                Words("CPU above 80 %, from 2 to 10 replicas", "CPU > 80 MAX 10 MIN 2"),
                CORRECTED,
                "hpa",
                Words(
                    "The 80 % is a target, not a threshold: the autoscaler sets the number of"
                    " replicas so that each Pod uses about 80 % of its CPU request. Here is the"
                    " desired number of Pods over time:",
                    "80% 不是门槛，而是目标：自动扩缩器让 Pod 的数目使每个大约用到 requests 的"
                    " 80%。它先后想要的数目：",
                ),
                """
                >>> run = autoscale("50/s for 1 min, then 400/s for 3 min, then 20/s", cpu=80, min_replicas=2, max_replicas=10)
                >>> [wanted for wanted, _ in groupby(step.detail.wanted for step in run.where("status"))]
                [3, 6, 10, 2]
                """,
            ),
            Claim(
                Words(
                    "It only works for Deployments and ReplicaSets", "HPA 仅适用于 Deployment 和 RS"
                ),
                CORRECTED,
                "hpa",
                Words(
                    "The autoscaler works with any resource that can be scaled, including"
                    " StatefulSets:",
                    "凡是能伸缩的都可以，也包括 StatefulSet：",
                ),
                """
                >>> db = '''
                ... {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db}},
                ...  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: "db:1"}]}}}}
                ... '''
                >>> scale = "at 5s autoscale statefulset db --min=2 --max=4 --cpu=80%"
                >>> len(kube.simulate(db, scale, duration="40s", etcd_members=0)[-1].frame.pods)
                2
                """,
            ),
            Claim(
                Words(
                    "v1 supports only CPU, later versions also memory and custom metrics",
                    "V1 仅支持 CPU，之后支持内存和自定义的 metric",
                ),
                RIGHT,
                "hpa",
                Words(
                    "Since Kubernetes 1.23, the newer version has been `autoscaling/v2`. It"
                    " accepts a memory metric, which v1 rejects:",
                    "1.23 起就是 `autoscaling/v2`。它接受内存指标，v1 则拒绝：",
                ),
                """
                >>> memory = '''
                ... apiVersion: autoscaling/v2
                ... kind: HorizontalPodAutoscaler
                ... metadata: {name: web}
                ... spec:
                ...   scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
                ...   maxReplicas: 10
                ...   metrics: [{type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 200Mi}}}]
                ... '''
                >>> kube.manifest.load(memory, strict=True)[0].spec.metrics[0].resource.name
                'memory'
                >>> try:
                ...     old = kube.manifest.load(memory.replace("v2", "v1"), strict=True)
                ... except kube.manifest.ManifestError as error:
                ...     print(str(error).partition("; ")[0])
                the manifest, line 8: strict decoding error: unknown field "spec.metrics"
                """,
            ),
        ),
    ),
    Chapter(
        Words("StatefulSet", "StatefulSet"),
        """
        >>> from k8sedu import kube
        >>> db = '''
        ... apiVersion: apps/v1
        ... kind: StatefulSet
        ... metadata: {name: db}
        ... spec:
        ...   serviceName: db
        ...   replicas: 3
        ...   selector: {matchLabels: {app: db}}
        ...   template:
        ...     metadata: {labels: {app: db}}
        ...     spec: {containers: [{name: db, image: "db:1", volumeMounts: [{name: data, mountPath: /data}]}]}
        ...   volumeClaimTemplates:
        ...   - metadata: {name: data}
        ...     spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        ... '''
        >>> commands = ["at 20s exec db-1 -- sh -c 'echo old > /data/row'", "at 21s delete pod db-1", "at 35s exec db-1 -- cat /data/row"]
        >>> commands += ["at 36s exec db-1 -- hostname"]
        >>> run = kube.simulate(db, commands, duration="37s", etcd_members=0)
        >>> answers = [step.detail.lines for step in run.where("answer")]
        >>> made = [step.detail.object for step in run.where("create", actor="statefulset-controller")]
        """,
        (
            Claim(
                Words(
                    "Deployments are for stateless programs, StatefulSets for stateful ones",
                    "StatefulSet 是为了解决有状态服务的问题",
                ),
                RIGHT,
                "statefulset",
                Words(
                    "Each Pod has its own name and its own disk:",
                    "每个 Pod 有自己的名字和自己的磁盘：",
                ),
                """
                >>> {name[8:]: pod.mounts[0].rpartition("/")[2] for name, pod in sorted(run[-1].frame.pods.items())}
                {'db-0': 'data-db-0', 'db-1': 'data-db-1', 'db-2': 'data-db-2'}
                """,
            ),
            Claim(
                Words(
                    "A new Pod finds the data of the old one",
                    "重新调度后还是能访问到相同的持久化数据",
                ),
                RIGHT,
                "statefulset",
                Words(
                    "The replacement Pod can read a file that the deleted Pod wrote:",
                    "删除 Pod 之前写入的，在接替它的 Pod 里读到：",
                ),
                """
                >>> answers[-2]
                ('old',)
                """,
            ),
            Claim(
                Words("Its name and hostname stay the same", "PodName 和 HostName 不变"),
                RIGHT,
                "statefulset",
                Words(
                    "The IP address changes, so clients use the Pod's name through a headless"
                    " Service.",
                    "地址会变，所以别人通过 Headless Service 用名字访问。",
                ),
                """
                >>> answers[-1]
                ('db-1',)
                """,
            ),
            Claim(
                Words(
                    "Pods start in order, thanks to init containers",
                    "有序部署，基于 init containers 来实现",
                ),
                CORRECTED,
                "statefulset",
                Words(
                    "They start in order because the controller waits until the previous Pod is"
                    " ready. No init container is involved. This run lists the Pods in order of"
                    " creation, and `db-1` appears twice because it is deleted and recreated:",
                    "有序，是因为控制器会等前一个就绪。这里没有 init container。依次创建的 Pod，"
                    "`db-1` 被删除后又来了一次：",
                ),
                """
                >>> [name.rpartition("/")[2] for name in made if "Pod/" in name]
                ['db-0', 'db-1', 'db-2', 'db-1']
                """,
            ),
        ),
    ),
    Chapter(
        Words("DaemonSet", "DaemonSet"),
        """
        >>> from k8sedu import kube
        >>> logs = '''
        ... {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: logs}, spec: {selector: {matchLabels: {app: logs}},
        ...  template: {metadata: {labels: {app: logs}}, spec: {containers: [{name: fluentd, image: "fluentd:1"}]}}}}
        ... '''
        >>> changes = ["at 10s join node-4", "at 20s crash node-3", "at 21s delete node node-3", "at 120s delete daemonset logs"]
        >>> run = kube.simulate(logs, changes, duration="130s", etcd_members=0)
        >>> def nodes(second):
        ...     return sorted(pod.node for pod in run.at_ms(1_000 * second).frame.pods.values())
        """,
        (
            Claim(
                Words(
                    "A node that joins gets a Pod; a node that leaves loses it",
                    "Node 加入时新增一个 Pod，移除时回收",
                ),
                RIGHT,
                "daemonset",
                Words(
                    "Here are the nodes at the start, after `node-4` joins, and after `node-3`"
                    " leaves.",
                    "起初；`node-4` 加入之后；`node-3` 移除之后。",
                ),
                """
                >>> nodes(9), nodes(19), nodes(119)
                (['node-1', 'node-2', 'node-3'], ['node-1', 'node-2', 'node-3', 'node-4'], ['node-1', 'node-2', 'node-4'])
                """,
            ),
            Claim(
                Words(
                    "Deleting a DaemonSet also deletes all its Pods",
                    "删除 DaemonSet 将会删除它创建的所有 Pod",
                ),
                RIGHT,
                "daemonset",
                Words("Here is the state ten seconds later.", "十秒之后。"),
                """
                >>> nodes(130)
                []
                """,
            ),
            Claim(
                Words(
                    "Open: is there exactly one Pod on each node?",
                    "待解：Node 运行有且只有一个 Pod？",
                ),
                ANSWERED,
                "daemonset",
                Words(
                    "The DaemonSet runs one Pod on each eligible node, alongside any other Pods."
                    " It skips nodes with a taint that the Pod does not tolerate:",
                    "在它适合的每个节点上，这个 DaemonSet 有一个 Pod；别的 Pod 照样可以有。"
                    "节点有它不容忍的污点，就没有：",
                ),
                """
                >>> taint = "at 0s taint nodes node-2 gpu=yes:NoSchedule"
                >>> tainted = kube.simulate({"logs.yaml": logs}, [taint, "at 1s apply -f logs.yaml"], duration="8s", etcd_members=0)
                >>> sorted(pod.node for pod in tainted[-1].frame.pods.values())
                ['node-1', 'node-3']
                """,
            ),
            Claim(
                Words(
                    "Three processes: three DaemonSets, or three containers in one Pod",
                    "整 3 个 DaemonSet，或作为容器放在同一个 Pod 里",
                ),
                RIGHT,
                "daemonset",
                Words(
                    "This run counts the Pods and containers on two nodes for both variants:",
                    "两个节点上的 Pod 和容器，两种做法：",
                ),
                """
                >>> names = ("glusterd", "fluentd", "exporter")
                >>> apart = "---".join(logs.replace("logs", name) for name in names)
                >>> together = logs.replace("{name: fluentd", "{name: a, image: a}, {name: b, image: b}, {name: fluentd")
                >>> def count(text):
                ...     pods = kube.simulate(text, duration="8s", nodes=2, etcd_members=0)[-1].frame.pods.values()
                ...     return len(pods), sum(len(pod.images) for pod in pods)
                >>> count(apart), count(together)
                ((6, 6), (2, 6))
                """,
            ),
            Claim(
                Words(
                    "Open: typical uses are storage, logs and monitoring",
                    "待解：典型用法：存储、日志收集、监控",
                ),
                ANSWERED,
                "daemonset",
                Words(
                    "DaemonSets run software that manages the node itself. Their Pods can read"
                    " the node's file system, where all the other Pods write their logs:",
                    "凡是要照看节点本身的。这样的 Pod 读取节点自己的文件，别的 Pod 的日志就在那里：",
                ),
                """
                >>> log = "volumes: [{name: log, hostPath: {path: /var/log}}]"
                >>> text = f'''
                ... {{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {{{log},
                ...  containers: [{{name: web, image: "web:1", volumeMounts: [{{name: log, mountPath: /log}}]}}]}}}}
                ... ---
                ... {{apiVersion: apps/v1, kind: DaemonSet, metadata: {{name: logs}}, spec: {{selector: {{matchLabels: {{app: logs}}}},
                ...  template: {{metadata: {{labels: {{app: logs}}}}, spec: {{{log},
                ...  containers: [{{name: fluentd, image: "fluentd:1", volumeMounts: [{{name: log, mountPath: /in}}]}}]}}}}}}}}
                ... '''
                >>> commands = ["at 5s exec web -- sh -c 'echo GET / > /log/web'", "at 6s exec daemonset/logs -- cat /in/web"]
                >>> kube.simulate(text, commands, duration="8s", nodes=1, etcd_members=0).where("answer")[-1].detail.lines
                ('GET /',)
                """,
            ),
        ),
    ),
)
