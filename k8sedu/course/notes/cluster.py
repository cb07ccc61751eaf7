"""The notes about Kubernetes as a whole, its scheduler, and the controllers of Pods."""

from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim
from k8sedu.language import Words

CLUSTER = (
    Chapter(
        Words("From Borg to Kubernetes", "引入 K8s"),
        """
        >>> from k8sedu import borg, kube
        """,
        (
            Claim(
                Words(
                    "Kubernetes is Borg, rewritten in Go and open-sourced",
                    "用 go 语言翻写，是 Borg 的开源版本",
                ),
                CORRECTED,
                "borg",
                Words(
                    "No code was copied. The same engineers kept the ideas that had worked and"
                    " changed those that they regretted:",
                    "没有沿用代码。同一批人保留了经得起考验的，改掉了后悔的：",
                ),
                """
                >>> {row.borg: row.kubernetes for row in borg.kubernetes.ROWS[:4]}
                {'alloc': 'pod', 'job': 'labels and selectors', 'BNS': 'Service', 'one IP per machine': 'one IP per pod'}
                """,
            ),
            Claim(
                Words("Kubernetes runs Docker containers", "Kubernetes 用的是 Docker 容器"),
                CORRECTED,
                "one_cluster",
                Words(
                    "Kubernetes runs images built with Docker but does not need Docker itself:"
                    " the kubelet works with any runtime that supports CRI.",
                    "它能运行 Docker 构建的镜像，但不需要 Docker：只要支持 CRI 的运行时，kubelet 都能用。",
                ),
                """
                >>> run = kube.simulate("at 1s get nodes -o wide", duration="2s", etcd_members=0)
                >>> run.where("answer")[0].detail.lines[1].split()[-1].partition(":")[0]
                'containerd'
                """,
            ),
            Claim(
                Words("It manages a few hundred machines", "目前只能支持几百台"),
                CORRECTED,
                "kube_scheduler",
                Words(
                    "Today, Kubernetes can manage 5,000 nodes. The scheduler does not check all"
                    " of them: it stops once it has found enough feasible nodes.",
                    "如今是 5000 个节点。调度器不会每个都看：找到够多的就停。",
                ),
                """
                >>> from k8sedu.kube.scheduler import sampling
                >>> sampling.num_feasible_nodes_to_find(5_000)
                500
                """,
            ),
            Claim(
                Words(
                    "Lightweight, open source, elastic, with IPVS load balancing",
                    "轻量级、开源、弹性伸缩、负载均衡（IPVS）",
                ),
                CORRECTED,
                "kube_proxy_modes",
                Words(
                    "IPVS is one of several ways to balance load, but it is not the default.",
                    "负载均衡有好几种方式，IPVS 只是其中之一，也不是默认的。",
                ),
                """
                >>> list(kube.proxy.MODES)
                ['iptables', 'ipvs', 'nftables', 'userspace']
                """,
            ),
        ),
    ),
    Chapter(
        Words("The scheduler", "scheduler"),
        """
        >>> from k8sedu.kube import scheduler
        >>> from k8sedu.kube.scheduler.builders import node, pod
        """,
        (
            Claim(
                Words(
                    "It takes tasks and chooses a suitable node for each",
                    "接受任务，选择合适的节点",
                ),
                RIGHT,
                "kube_scheduler",
                Words(
                    "The scheduler filters and scores the nodes and binds the Pod, but it does"
                    " not start anything. This run shows the node chosen for one Pod and the"
                    " reason that another Pod cannot be scheduled:",
                    "它过滤、打分、绑定，自己不启动任何东西。一个 Pod 去了哪里，或者为什么哪里都去不了：",
                ),
                """
                >>> nodes = scheduler.Cluster([node("small", cpu="1"), node("large", cpu="8")])
                >>> scheduler.explain(pod("web", cpu="2"), nodes).node
                'large'
                >>> scheduler.explain(pod("huge", cpu="16"), nodes).message.partition(". ")[0]
                '0/2 nodes are available: 2 Insufficient cpu'
                """,
            ),
        ),
    ),
    Chapter(
        Words(
            "Replication controller, ReplicaSet, Deployment",
            "replication controller、ReplicaSet、Deployment",
        ),
        """
        >>> from k8sedu import kube
        >>> web = '''
        ... apiVersion: apps/v1
        ... kind: ReplicaSet
        ... metadata: {name: web}
        ... spec:
        ...   replicas: 3
        ...   selector: {matchLabels: {app: web}}
        ...   template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}
        ... '''
        >>> crash, stranger = "at 0s image web:1 crashes at 8s once", "at 14s run mine --image=mine:1 --labels=app=web"
        >>> run = kube.simulate(web, [crash, stranger], duration="18s", etcd_members=0)
        """,
        (
            Claim(
                Words(
                    "Open: what are replicas, who counts them, what are they for?",
                    "待解：副本数是什么？如何确认？用来做什么？",
                ),
                ANSWERED,
                "replicaset",
                Words(
                    "`spec.replicas` is the desired number of Pods. The controller counts the"
                    " Pods that match its selector and records the count in the status. The"
                    " replicas share the load, so users do not notice if one fails.",
                    "`spec.replicas` 是你的愿望。控制器数一数 selector 选中的 Pod，写进 status。"
                    "副本分担负载，死掉一个也没人察觉。",
                ),
                """
                >>> found = run[-1].frame.sets["default/web"]
                >>> found.replicas, found.there, found.ready
                (3, 3, 3)
                """,
            ),
            Claim(
                Words(
                    "When a container fails, a new Pod is created",
                    "容器异常退出，会自动创建新的 Pod 来替代",
                ),
                CORRECTED,
                "replicaset",
                Words(
                    "The kubelet restarts the container in the same Pod. The controller creates a"
                    " new Pod only when a Pod is deleted. Here all three containers have crashed"
                    " once:",
                    "kubelet 在同一个 Pod 里重新启动容器。Pod 没了才会有新的 Pod。这里三个容器都崩溃过一次：",
                ),
                """
                >>> [pod.restarts for pod in run[-1].frame.pods.values()]
                [1, 1, 1]
                """,
            ),
            Claim(
                Words("Surplus Pods are deleted", "异常多出来的也会自动回收"),
                RIGHT,
                "replicaset",
                Words(
                    "In this run, a manually created Pod has the same labels, so the controller"
                    " counts it and deletes it as surplus.",
                    "别人的 Pod 带着同样的标签，被算进来，就多了一个。",
                ),
                """
                >>> [step.detail.object for step in run.where("delete")]
                ['Pod/default/mine']
                """,
            ),
            Claim(
                Words(
                    "Open: is ReplicaSet only a new name, with set-based selectors?",
                    "待解：ReplicaSet 只是名字不同，并且支持集合式的 selector",
                ),
                ANSWERED,
                "replicaset",
                Words(
                    "Yes. The API rejects a set-based selector in the older ReplicationController:",
                    "没错。旧的控制器不接受这样的 selector：",
                ),
                """
                >>> either = "{matchExpressions: [{key: app, operator: In, values: [web, shop]}]}"
                >>> text = web.replace("{matchLabels: {app: web}}", either)
                >>> kube.manifest.load(text)[0].kind
                'ReplicaSet'
                >>> try:
                ...     old = kube.manifest.load(text.replace("ReplicaSet", "ReplicationController").replace("apps/v1", "v1"))
                ... except kube.manifest.ManifestError as error:
                ...     print(error)
                the manifest, line 7: spec.selector.matchExpressions is a list, expected a string, since spec.selector is a map of labels
                """,
            ),
            Claim(
                Words(
                    "A ReplicaSet has no rolling update; a Deployment does",
                    "ReplicaSet 不支持 rolling-update，但 Deployment 支持",
                ),
                RIGHT,
                "deployment",
                Words(
                    "This run changes the image in both and shows which images their Pods are"
                    " running 20 s later.",
                    "对两者做同样的镜像修改，20 秒后运行的是什么。",
                ),
                """
                >>> def images(kind):
                ...     change = f"at 5s set image {kind}/web web=web:2"
                ...     run = kube.simulate(web.replace("ReplicaSet", kind), change, duration="25s", etcd_members=0)
                ...     return {pod.images[0] for pod in run[-1].frame.pods.values()}
                >>> images("ReplicaSet"), images("Deployment")
                ({'web:1'}, {'web:2'})
                """,
            ),
        ),
    ),
)
