"""The script of the architecture film, which shows how a Deployment becomes running Pods. Each step
has its messages, objects and caption.

A hop is named `from>to`. A hop from the API server to any component except etcd is a watch event,
which the API server sends on a watch that the component has opened. The API server never calls a
component on its own initiative. This is the main idea of the architecture.

Source: Kubernetes documentation, "Kubernetes Components" and "Communication between Nodes and the
Control Plane".
Left out: the cloud controller manager, add-ons such as DNS, and the requests of the API server to a
kubelet (logs, exec).
"""

from typing import NamedTuple

from k8sedu.language import Words


class Chapter(NamedTuple):
    """One step of the film, with the stage of each hop, the existing objects, the state of the
    Pods, and the caption.
    """

    kind: str
    actor: str
    hops: dict[str, int]
    objects: tuple[str, ...]
    pods: str
    """The state of the Pods: "pending", "bound" or "running", or "" if there are no Pods."""
    said: Words
    """The caption."""


STAGES = (
    Words("kubectl creates a Deployment", "kubectl 提交 Deployment"),
    Words("the API server stores it", "API 服务器存入 etcd"),
    Words("controllers create its Pods", "控制器创建 Pod"),
    Words("the scheduler binds each Pod", "调度器为 Pod 选定节点"),
    Words("the kubelet starts it", "kubelet 让容器跑起来"),
    Words("the kubelet reports its status", "kubelet 上报状态"),
    Words("kube-proxy learns its address", "kube-proxy 得知地址"),
)
"""The stages of a Deployment, counted from 1."""

DEPLOYMENT = "Deployment"
SET = "ReplicaSet"
SLICE = "EndpointSlice"
ALL = (DEPLOYMENT, SET, "pods", SLICE)

ALL_HOPS = {
    "kubectl>api": 1,
    "api>etcd": 2,
    "etcd>api": 0,
    "api>manager": 0,
    "manager>api": 3,
    "api>scheduler": 0,
    "scheduler>api": 4,
    "api>kubelet/n1": 0,
    "api>kubelet/n2": 0,
    "kubelet/n1>runtime/n1": 5,
    "kubelet/n2>runtime/n2": 5,
    "kubelet/n1>api": 6,
    "kubelet/n2>api": 6,
    "api>proxy/n1": 7,
    "api>proxy/n2": 7,
}
"""All hops, for a picture of the whole path."""

OVERVIEW = Chapter(
    "overview",
    "",
    {},
    (),
    "",
    Words(
        "**Every part talks to the API server, and only the API server talks to etcd.** "
        "No two other parts of the control plane talk to each other.",
        "**所有组件都只和 API 服务器打交道，只有它访问 etcd。** 控制平面的其他组件之间不直接通信。",
    ),
)
EVERYTHING = Chapter(
    "whole",
    "",
    ALL_HOPS,
    ALL,
    "running",
    Words(
        "**No component gives orders:** each one watches the API server, does its own part, and"
        " writes the result back.",
        "**没有人发号施令：** 每个组件都监视（watch）API 服务器，做完自己的一步，再把结果写回去。",
    ),
)

CHAPTERS = (
    OVERVIEW,
    Chapter(
        "apply",
        "kubectl",
        {"kubectl>api": 1},
        (),
        "",
        Words(
            "**kubectl sends a manifest.** The API server checks who sent it, whether that is"
            " allowed, and whether the object is valid.",
            "**kubectl 提交一份清单（manifest）。** API 服务器先查是谁、有没有权限，再检查对象是否合法。",
        ),
    ),
    Chapter(
        "store",
        "API server",
        {"api>etcd": 2},
        (DEPLOYMENT,),
        "",
        Words(
            "**The API server stores the object in etcd** and answers. The desired state is stored;"
            " nothing runs yet.",
            "**API 服务器把对象存入 etcd，** 然后答复。此刻只保存了期望状态，什么都还没有运行。",
        ),
    ),
    Chapter(
        "deployment",
        "controller manager",
        {"api>manager": 0, "manager>api": 3},
        (DEPLOYMENT, SET),
        "",
        Words(
            "**The Deployment controller sees it** through its watch and creates a ReplicaSet: a"
            " Pod template and a replica count.",
            "**Deployment 控制器通过 watch 得知，** 于是创建 ReplicaSet：Pod 模板和副本数。",
        ),
    ),
    Chapter(
        "replicas",
        "controller manager",
        {"api>manager": 0, "manager>api": 3},
        (DEPLOYMENT, SET, "pods"),
        "pending",
        Words(
            "**The ReplicaSet controller counts:** two are desired, none exist. It creates two"
            " Pods, which have no node yet.",
            "**ReplicaSet 控制器清点：** 期望两个，现在一个也没有。它创建两个 Pod，都还没有节点。",
        ),
    ),
    Chapter(
        "bind",
        "scheduler",
        {"api>scheduler": 0, "scheduler>api": 4},
        (DEPLOYMENT, SET, "pods"),
        "bound",
        Words(
            "**The scheduler sees Pods without a node,** filters and scores the nodes, and binds:"
            " it writes a node's name into each Pod.",
            "**调度器看到没有节点的 Pod，** 对节点过滤、打分，然后绑定（bind）：在每个 Pod"
            " 里写下一个节点名。",
        ),
    ),
    Chapter(
        "start",
        "kubelet",
        {
            "api>kubelet/n1": 0,
            "api>kubelet/n2": 0,
            "kubelet/n1>runtime/n1": 5,
            "kubelet/n2>runtime/n2": 5,
        },
        (DEPLOYMENT, SET, "pods"),
        "bound",
        Words(
            "**Each kubelet watches the Pods of its own node** and has the container runtime start"
            " them, through the CRI.",
            "**每个 kubelet 只监视本节点的 Pod，** 并通过 CRI 让容器运行时启动它们。",
        ),
    ),
    Chapter(
        "status",
        "kubelet",
        {"kubelet/n1>api": 6, "kubelet/n2>api": 6},
        (DEPLOYMENT, SET, "pods"),
        "running",
        Words(
            "**The containers run, and the kubelets report it in the status.** These reports also"
            " show that the node is alive.",
            "**容器跑起来了，kubelet 把它写进 status。** 之后还会不断上报，这也是节点还活着的信号。",
        ),
    ),
    Chapter(
        "endpoints",
        "controller manager",
        {"api>manager": 0, "manager>api": 0},
        ALL,
        "running",
        Words(
            "**Another controller lists the ready Pods of a Service** in an EndpointSlice.",
            "**另一个控制器把 Service 背后已就绪的 Pod** 列进 EndpointSlice。",
        ),
    ),
    Chapter(
        "routes",
        "kube-proxy",
        {"api>proxy/n1": 7, "api>proxy/n2": 7},
        ALL,
        "running",
        Words(
            "**Each kube-proxy sees it** and writes rules into its node's kernel: packets to the"
            " Service reach a Pod.",
            "**每个 kube-proxy 得知后，** 在本节点内核里写好规则：发往 Service 的数据包会到达某个 Pod。",
        ),
    ),
    EVERYTHING,
)
"""The steps of the film."""
