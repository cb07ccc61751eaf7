"""The notes about the kubelet and Pods."""

from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim
from k8sedu.language import Words

NODES = (
    Chapter(
        Words("The kubelet", "Kubelet"),
        """
        >>> from k8sedu import kube
        >>> from k8sedu.kube import kubelet
        >>> web = '''
        ... apiVersion: v1
        ... kind: Pod
        ... metadata: {name: web}
        ... spec:
        ...   containers: [{name: app, image: "app:1", PROBE: {httpGet: {port: 80}, periodSeconds: 5}}]
        ... '''
        >>> alive = kubelet.simulate(web.replace("PROBE", "livenessProbe"), "app: hangs at 12s", duration="40s")
        """,
        (
            Claim(
                Words(
                    "On each node, it manages the container lifecycle through CRI",
                    "对容器进行生命周期的管理，CRI",
                ),
                RIGHT,
                "kubelet",
                Words(
                    "The kubelet starts a Pod by making these calls to the container runtime.",
                    "Pod 运行起来之前，它向容器运行时提出的请求。",
                ),
                """
                >>> [step.detail.call for step in alive.where("call")[:4]]
                ['RunPodSandbox', 'PullImage', 'CreateContainer', 'StartContainer']
                """,
            ),
            Claim(
                Words("It periodically fetches what should run", "定时获取节点上的期望状态"),
                CORRECTED,
                "kubelet",
                Words(
                    "The kubelet watches the API server, so it learns of changes immediately."
                    " This run checks that it reports a status within a tenth of a second after"
                    " the Pod is bound.",
                    "它用的是 watch：有变化立刻知道。从 Pod 被绑定，到 kubelet 第一次报告，相隔不到十分之一秒吗？",
                ),
                """
                >>> run = kube.simulate(web.replace("PROBE", "livenessProbe"), duration="5s", etcd_members=0)
                >>> first = next(step for step in run.where("status") if step.actor.startswith("kubelet"))
                >>> first.time_ms - run.where("bind")[0].time_ms < 100
                True
                """,
            ),
            Claim(
                Words(
                    "Three ways to check health: a command, HTTP, TCP",
                    "执行命令、http Get、tcp 连接",
                ),
                CORRECTED,
                "kubelet",
                Words("There is a fourth way: gRPC.", "还有第四种：gRPC。"),
                """
                >>> ways = ("exec: {command: [ok]}", "httpGet: {port: 80}", "tcpSocket: {port: 80}", "grpc: {port: 80}")
                >>> pods = [web.replace("PROBE: {httpGet: {port: 80}", f"livenessProbe: {{{way}") for way in ways]
                >>> [kubelet.simulate(pod, duration="12s").where("probe")[0].detail.answer for pod in pods]
                [True, True, True, True]
                """,
            ),
            Claim(
                Words(
                    "In each case, an unhealthy container is deleted and the restart policy"
                    " applies",
                    "不健康，kubelet 会删除该容器，并根据重启策略处理",
                ),
                CORRECTED,
                "kubelet",
                Words(
                    "That depends on the probe. If a liveness probe fails, the kubelet restarts"
                    " the container; if a readiness probe fails, the Pod is merely removed from"
                    " its Services. This run shows the restart count and the final readiness in"
                    " each case:",
                    "取决于探针。存活探针失败，容器重启；就绪探针失败，Pod 只是离开它的 Service。"
                    "重启次数，以及最后是否就绪：",
                ),
                """
                >>> ready = kubelet.simulate(web.replace("PROBE", "readinessProbe"), "app: hangs at 12s", duration="40s")
                >>> [(run[-1].frame.pods.web.restarts, run[-1].frame.pods.web.ready) for run in (alive, ready)]
                [(1, '1/1'), (0, '0/1')]
                """,
            ),
            Claim(
                Words(
                    "It regularly reports resource usage to the master, which uses it for"
                    " scheduling",
                    "监控节点的资源使用情况，定时向 master 报告",
                ),
                CORRECTED,
                "full_node",
                Words(
                    "The kubelet reports the node's capacity and condition. The scheduler counts"
                    " Pods' resource requests, not their usage. In this run, one node is busy with"
                    " Pods that request nothing, and the other has an idle Pod with a large"
                    " request. The scheduler chooses the busy node:",
                    "它报告的是节点有多少、状态如何。调度器数的是 Pod 的 requests，不管实际用量。"
                    "一个节点很忙，但 requests 为零；"
                    "另一个很闲，但 requests 很大。它选的是：",
                ),
                """
                >>> from k8sedu.kube import scheduler
                >>> from k8sedu.kube.scheduler.builders import node, pod
                >>> busy = [pod(f"busy-{n}", node="busy") for n in range(20)]  # they request nothing, and use everything
                >>> idle = pod("idle", cpu="3500m", node="idle")  # it requests much, and sleeps
                >>> scheduler.explain(pod("new", cpu="1"), scheduler.Cluster([node("busy"), node("idle"), *busy, idle])).node
                'busy'
                """,
            ),
            Claim(
                Words(
                    "cAdvisor serves its page on port 4194",
                    "在 localhost:4194 看到 cAdvisor 的管理界面",
                ),
                CORRECTED,
                "full_node",
                Words(
                    "Kubernetes 1.12 removed that page. The kubelet serves cAdvisor's metrics"
                    " itself, on port 10250:",
                    "从 Kubernetes 1.12 起就没有这个页面了。cAdvisor 的数字由 kubelet 自己在 10250"
                    " 端口提供：",
                ),
                """
                >>> ask = "at 4s get --raw /api/v1/nodes/node-1/proxy/metrics/cadvisor"
                >>> told = kube.simulate(web.replace("PROBE", "livenessProbe"), ask, duration="5s", etcd_members=0, nodes=1)
                >>> told.where("answer")[-1].detail.lines[0]
                '# TYPE container_cpu_usage_seconds_total counter'
                """,
            ),
        ),
    ),
    Chapter(
        Words("Pod", "Pod"),
        """
        >>> from k8sedu import kube
        >>> from k8sedu.kube import kubelet
        >>> web = '''
        ... apiVersion: v1
        ... kind: Pod
        ... metadata: {name: web}
        ... spec:
        ...   volumes: [{name: files}]
        ...   containers:
        ...   - {name: app, image: "app:1", volumeMounts: [{name: files, mountPath: /out}], resources: {limits: {memory: 100Mi}}}
        ...   - {name: logs, image: "logs:1", volumeMounts: [{name: files, mountPath: /in}]}
        ... '''
        >>> def answers(*asks):
        ...     commands = [f"at {5 * number}s {ask}" for number, ask in enumerate(asks, start=1)]
        ...     run = kube.simulate(web, commands, duration=f"{5 * len(asks) + 1}s", nodes=1, etcd_members=0)
        ...     return [step.detail.lines[0] if step.detail.lines else step.detail.problem for step in run.where("answer")[1:]]
        """,
        (
            Claim(
                Words(
                    "The smallest unit is the Pod, not the container",
                    "最基本的管理单位是 pod，而不是 container",
                ),
                RIGHT,
                "pod",
                Words(
                    "The API has a resource type for Pods but not for containers.",
                    "API 里有 Pod，没有容器。",
                ),
                """
                >>> for answer in answers("get containers", "get pods -o name"):
                ...     print(answer)
                error: the server doesn't have a resource type "containers"
                pod/web
                """,
            ),
            Claim(
                Words(
                    "Its containers reach each other at `localhost`",
                    "容器之间可以通过 localhost 访问",
                ),
                RIGHT,
                "pod",
                Words(
                    "The containers share one IP address and therefore the same ports, so no two"
                    " of them can listen on the same port.",
                    "它们共用一个地址，也就共用端口：两个监听同一端口的容器不能同时运行。",
                ),
                """
                >>> both = kubelet.simulate(web.replace("logs:1", "app:1"), "image app:1: listens on 80", duration="8s")
                >>> {name: each.state for name, each in both[-1].frame.pods.web.containers.items()}
                {'app': 'running', 'logs': 'backing off'}
                """,
            ),
            Claim(
                Words(
                    "A pause container starts first and holds the Pod's shared namespaces",
                    "立即启动一个叫做 PAUSE 的容器",
                ),
                RIGHT,
                "pod",
                Words(
                    "Without the pause container, the Pod has no network. If that container dies,"
                    " the kubelet restarts all the others.",
                    "没有它，Pod 就没有网络；它一死，其他容器都要重新启动。",
                ),
                """
                >>> killed = kubelet.simulate(web, script="at 5s kill web/pause", duration="20s")
                >>> killed.where("call")[0].detail.call, [each.restarts for each in killed[-1].frame.pods.web.containers.values()]
                ('RunPodSandbox', [1, 1])
                """,
            ),
            Claim(
                Words("Open: shared volumes?", "待解：共享存储卷：？"),
                ANSWERED,
                "pod",
                Words(
                    "Containers in a Pod can read each other's files through a shared volume. An"
                    " `emptyDir` survives container restarts but is deleted with the Pod.",
                    "一个容器写进卷里的，其他容器都能读到。`emptyDir` 在写它的容器重启之后还在，随"
                    " Pod 一起消失。",
                ),
                """
                >>> write, read = "exec web -c app -- sh -c 'echo hello > /out/log'", "exec web -c logs -- cat /in/log"
                >>> answers(write, "exec web -c app -- kill 1", read)
                ['hello']
                """,
            ),
            Claim(
                Words(
                    "All containers of a Pod share its limits",
                    "定义在 pod 的资源限制也是所有容器共享的",
                ),
                CORRECTED,
                "full_node",
                Words(
                    "Each container has its own limits; only newer releases also support limits"
                    " for the whole Pod. A container that exceeds its memory limit is killed,"
                    " while its neighbor keeps running:",
                    "上限是每个容器自己的；较新的版本才另有整个 Pod 的上限。谁占满内存谁被杀死，旁边的容器照常运行：",
                ),
                """
                >>> full = kubelet.simulate(web, "app: leaks 20Mi/s", duration="9s")
                >>> {name: each.restarts for name, each in full[-1].frame.pods.web.containers.items()}
                {'app': 1, 'logs': 0}
                """,
            ),
        ),
    ),
)
