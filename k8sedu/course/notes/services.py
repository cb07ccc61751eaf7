"""The notes about kube-proxy, Services and endpoints."""

from k8sedu.course.notes.claims import ANSWERED, CORRECTED, RIGHT, Chapter, Claim
from k8sedu.language import Words

SERVICES = (
    Chapter(
        Words("kube-proxy", "Kube-proxy 的作用"),
        """
        >>> from random import Random
        >>> from k8sedu.kube import manifest, proxy
        >>> objects = manifest.load('''
        ... apiVersion: v1
        ... kind: Service
        ... metadata: {name: mysql-service}
        ... spec:
        ...   type: NodePort
        ...   clusterIP: 10.96.0.30
        ...   selector: {mysql-service: "true"}
        ...   ports: [{port: 80, targetPort: 3306, nodePort: 30964}]
        ... ---
        ... {apiVersion: apps/v1, kind: Deployment, metadata: {name: mysql}, spec: {replicas: 3,
        ...  selector: {matchLabels: {mysql-service: "true"}},
        ...  template: {metadata: {labels: {mysql-service: "true"}}, spec: {containers: [{name: mysql, image: mysql}]}}}}
        ... ''')
        >>> node = proxy.ProxyCluster(objects).node("node-1", proxy.MODES)
        >>> def ask(address, port, mode="iptables", number=1):
        ...     return proxy.route(proxy.Packet("10.244.1.9", 40_000 + number, address, port), node, mode, rng=Random(number))
        """,
        (
            Claim(
                Words(
                    "It runs on each node and forwards requests for a Service to Pods",
                    "部署在每个 Node 节点上，实现请求路由和转发",
                ),
                RIGHT,
                "kube_proxy_modes",
                Words(
                    "Each node uses its own rules to choose a Pod.",
                    "每个节点按自己的规则，自己决定。",
                ),
                """
                >>> ask("10.96.0.30", 80).endpoint
                '10.244.1.2:3306'
                """,
            ),
            Claim(
                Words(
                    "Inside, clients reach a Service at its cluster IP",
                    "通过访问 Cluster IP:Port 访问对应的 Pod",
                ),
                RIGHT,
                "service_and_endpoints",
                Words(
                    "No machine has this address; the kernel replaces it with the address of a"
                    " Pod.",
                    "这个地址不属于任何机器；内核把它换成 Pod 的地址。",
                ),
                """
                >>> walk = ask("10.96.0.30", 80)
                >>> str(walk.arrived).split()[-1]
                '10.244.1.2:3306'
                """,
            ),
            Claim(
                Words(
                    "Open: does it balance load, and is it a reverse proxy?",
                    "待解：提供了 LB 和反向代理的能力？",
                ),
                ANSWERED,
                "service_and_endpoints",
                Words(
                    "kube-proxy balances connections. It is not a reverse proxy: it does not read"
                    " requests, and the connection terminates at the Pod. This run shows how 300"
                    " connections are distributed across the Pods:",
                    "它均衡的是连接。它不是反向代理：不读请求内容，连接的另一端就是 Pod。300 个连接：",
                ),
                """
                >>> from collections import Counter
                >>> Counter(ask("10.96.0.30", 80, number=number).endpoint for number in range(300))
                Counter({'10.244.1.3:3306': 107, '10.244.1.2:3306': 98, '10.244.2.2:3306': 95})
                """,
            ),
            Claim(
                Words(
                    "Pods come and go, but the Service's address stays",
                    "Pods 的 IP 会改变，service 提供固定的 IP",
                ),
                RIGHT,
                "service_and_endpoints",
                Words(
                    "When a Pod is deleted, its replacement gets a different address. This run"
                    " shows both Pod addresses and counts the addresses that the Service had"
                    " during that time:",
                    "一个 Pod 死了，新来的有别的地址。这两个地址，以及 Service 有过几个地址：",
                ),
                """
                >>> from k8sedu import kube
                >>> text = '''
                ... {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
                ...  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}}}
                ... ---
                ... {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
                ... '''
                >>> run = kube.simulate(text, "at 8s delete pod -l app=web", duration="14s", etcd_members=0, seed=1)
                >>> moments = [run.at_ms(ms).frame for ms in (7_900, 14_000)]
                >>> [next(iter(frame.pods.values())).ip for frame in moments], len({frame.services["default/web"].ip for frame in moments})
                (['10.244.1.2', '10.244.2.2'], 1)
                """,
            ),
            Claim(
                Words(
                    "A NodePort makes a Service reachable from outside",
                    "在 node 上暴露端口，从外部访问 service",
                ),
                RIGHT,
                "kube_proxy_modes",
                Words(
                    "This run connects to a node's address on port 30964, the port used in the"
                    " notes. The lesson follows such a packet to its Pod and back, with its"
                    " addresses at each step.",
                    "笔记里的 30964 端口，在节点的地址上访问。"
                    "课程会跟随这样一个数据包到达 Pod 再返回，并给出每一步的地址。",
                ),
                """
                >>> ask("192.168.10.11", 30964).endpoint
                '10.244.1.2:3306'
                """,
            ),
            Claim(
                Words(
                    "A Service is reached at its cluster IP and *target* port",
                    "Cluster IP+TargetPort 的方式",
                ),
                CORRECTED,
                "service_and_endpoints",
                Words(
                    "Clients use the Service's cluster IP and its own `port`. The `targetPort` is"
                    " the port on the Pods, and the Service does not respond on it:",
                    "应该是 Cluster IP 加 Service 自己的 `port`。`targetPort` 是 Pod 的端口，"
                    "Service 在那里不回答：",
                ),
                """
                >>> [ask("10.96.0.30", port).outcome for port in (80, 3306)]
                ['delivered', 'unserved']
                """,
            ),
            Claim(
                Words(
                    "iptables sends requests to kube-proxy, which passes them on",
                    "被 Iptables 规则重定向到 Kube-proxy，再转发到 Pod",
                ),
                CORRECTED,
                "kube_proxy_modes",
                Words(
                    "That was true of userspace, the original mode. In all other modes, the"
                    " kernel forwards the packets, and kube-proxy only writes the rules. This run"
                    " lists the modes in which a packet passes through kube-proxy:",
                    "最早的 userspace 模式是这样。其他模式里都由内核自己完成，kube-proxy 只写规则。"
                    "数据包会经过 kube-proxy 的模式：",
                ),
                """
                >>> [mode for mode in proxy.MODES if any(step.table == "kube-proxy" for step in ask("10.96.0.30", 80, mode).steps)]
                ['userspace']
                """,
            ),
            Claim(
                Words(
                    "Open: iptables by default, and IPVS in newer versions",
                    "待解：默认操作 firewall，新版本支持 IPVS",
                ),
                ANSWERED,
                "kube_proxy_modes",
                Words(
                    "Right: iptables is the default on Linux. IPVS came later, followed by"
                    " nftables, which is meant to replace both.",
                    "没错：在 Linux 上默认用 iptables。后来有了 IPVS，再后来有了要取代两者的 nftables。",
                ),
                """
                >>> [ask("10.96.0.30", 80, mode).outcome for mode in ("iptables", "ipvs", "nftables")]
                ['delivered', 'delivered', 'delivered']
                """,
            ),
        ),
    ),
    Chapter(
        Words("Service, endpoints and Pods", "service、endpoints 与 pod 的关系"),
        """
        >>> from k8sedu import kube
        >>> text = '''
        ... {apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2, selector: {matchLabels: {app: web}},
        ...  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1"}]}}}}
        ... ---
        ... {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
        ... ---
        ... {apiVersion: v1, kind: Service, metadata: {name: oracle}, spec: {ports: [{port: 1521}]}}
        ... '''
        >>> third, gone = "at 7s run late --image=late:1 --labels=app=web", "at 13s delete service web"
        >>> commands = ["at 6s get endpoints", third, gone, "at 14s get endpoints"]
        >>> run = kube.simulate(text, commands, duration="15s", etcd_members=0)
        >>> before, *_, after = [step.detail for step in run.where("answer")][1:]
        """,
        (
            Claim(
                Words(
                    "A Service groups identical Pods with a selector",
                    "service 通过 selector 和 pod 建立关联",
                ),
                RIGHT,
                "service_and_endpoints",
                Words(
                    "Every Pod with a matching label belongs to the Service.",
                    "带着这个标签的 Pod 就属于它。",
                ),
                """
                >>> len(run.at_ms(6_000).frame.services["default/web"].endpoints)
                2
                """,
            ),
            Claim(
                Words(
                    "The addresses are kept in an Endpoints object of the same name",
                    "生成一个同名的 endpoint 对象，记录 pod 的访问地址",
                ),
                RIGHT,
                "service_and_endpoints",
                Words(
                    "Since Kubernetes 1.21, the addresses have also been stored in"
                    " EndpointSlices, which kube-proxy reads.",
                    "从 1.21 起还有 EndpointSlice，kube-proxy 读的就是它。",
                ),
                """
                >>> [line for line in before.lines if line.startswith("web")]
                ['web    10.244.1.2:80,10.244.2.2:80   6s']
                """,
            ),
            Claim(
                Words(
                    "Without a selector there is no Endpoints object",
                    "没有 selector 字段，不会自动创建 endpoint 对象",
                ),
                RIGHT,
                "service_and_endpoints",
                Words(
                    "The `oracle` Service has no Endpoints object, but you can create one"
                    " manually.",
                    "`oracle` 就没有；可以自己写一个。",
                ),
                """
                >>> [line for line in before.lines if line.startswith("oracle")]
                []
                """,
            ),
            Claim(
                Words(
                    "A Pod is added as soon as it exists",
                    "监听到 pod 事件，将 podIp 记录到 endpoint",
                ),
                CORRECTED,
                "service_and_endpoints",
                Words(
                    "A Pod receives requests only once it is ready. This run counts the Pods that"
                    " receive requests one second and five seconds after a third Pod is created:",
                    "就绪之后才会收到请求。第三个 Pod 创建一秒后和五秒后，能收到请求的个数：",
                ),
                """
                >>> [len(run.at_ms(ms).frame.services["default/web"].endpoints) for ms in (8_000, 12_000)]
                [2, 3]
                """,
            ),
            Claim(
                Words(
                    "Deleting a Service also deletes its Endpoints",
                    "service 被删除，则删除同名的 endpoint 对象",
                ),
                RIGHT,
                "service_and_endpoints",
                Words("One second later, the Endpoints object is gone.", "一秒后就没有了。"),
                """
                >>> [line for line in after.lines if line.startswith("web")]
                []
                """,
            ),
        ),
    ),
    Chapter(
        Words("iptables and IPVS", "kube-proxy iptables 与 IPVS"),
        """
        >>> from k8sedu.kube import proxy
        """,
        (
            Claim(
                Words("A heading with no text", "只有标题，没有内容"),
                ANSWERED,
                "kube_proxy_modes",
                Words(
                    "The modes differ in how many rules they check. This run counts the rules"
                    " checked for the first packet sent to the last of 300 Services.",
                    "它们的区别在于：访问 300 个 Service 里最后一个时，第一个包要比对多少条规则。",
                ),
                """
                >>> {cost.mode: cost.asked_last for cost in proxy.scaling([300], samples=1)}
                {'iptables': 316, 'ipvs': 16, 'nftables': 15, 'userspace': 302}
                """,
            ),
        ),
    ),
)
