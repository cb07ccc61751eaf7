"""A database on a node that is gone for good."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.language import Words

DATABASE = """\
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: disks
provisioner: ebs.csi.aws.com
---
apiVersion: v1
kind: Service
metadata:
  name: {app}
spec:
  clusterIP: None
  selector:
    app: {app}
  ports:
  - port: 5432
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {app}
spec:
  serviceName: {app}
  replicas: {databases}
  selector:
    matchLabels:
      app: {app}
  template:
    metadata:
      labels:
        app: {app}
    spec:
      containers:
      - name: {app}
        image: {app}:3
        volumeMounts:
        - name: data
          mountPath: /data
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      storageClassName: disks
      resources:
        requests:
          storage: 10Gi
"""
MESSAGES = (
    Words(
        "The motherboard has burnt out. The machine is powered off and unplugged; the replacement"
        " arrives tomorrow.",
        "主板烧了。机器已经关机并拔掉电源，明天换新的。",
    ),
    Words(
        "Water in rack 7. We have cut the power to this machine, and it will stay off today.",
        "7 号机柜进水。这台机器已经断电，今天不会再开机。",
    ),
)


def task(random: Random) -> Task:
    """Return the task: bring a database back with its disk."""
    app = random.choice(("ledger", "bookings", "accounts"))
    number = random.randint(1000, 9999)
    databases = random.choice((2, 3))
    lost_pod = f"{app}-1"
    node = "node-2"
    message = random.choice(MESSAGES)

    def check_ready_in_time(attempt: Attempt) -> Words | None:
        if lost_pod in attempt.end.nodes(lost_pod):
            return None
        if (
            attempt.end.frame.pods.get(f"default/{lost_pod}", {}).get("phase")
            == "ContainerCreating"
        ):
            return Words(
                f"Two minutes after you have finished, {lost_pod} is still waiting for its disk.",
                f"你做完两分钟之后，{lost_pod} 还在等它的磁盘。",
            )
        return Words(
            f"{lost_pod} is still not ready two minutes after you have finished.",
            f"你做完两分钟之后，{lost_pod} 仍然没有就绪。",
        )

    def check_bookings_intact(attempt: Attempt) -> Words | None:
        output = [line for answer in attempt.printed for line in answer.lines]
        if f"booking {number}" in output:
            return None
        return Words(
            f"{lost_pod} does not return booking {number}.", f"{lost_pod} 没有返回账目 {number}。"
        )

    mark_out_of_service = (
        f"taint nodes {node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
    )
    story = Words(
        f"Seven minutes ago, `{node}` stopped responding, and so did `{lost_pod}`, one of the"
        " databases that hold today's bookings. Its Pod is stuck in `Terminating`, and"
        f' no replacement has appeared. The data center writes: "{message.en}"',
        f"七分钟前 `{node}` 没了响应，上面的 `{lost_pod}` 也失联了。它保存着今天的账目。"
        f"它的 Pod 卡在 `Terminating`，新的也没有出现。机房回复说：“{message.zh}”",
    )
    goal = Words(
        f"Get `{lost_pod}` ready with all its bookings, at most two minutes after you have"
        f" finished. Do not restart or remove any other Pod of `{app}`.",
        f"让 `{lost_pod}` 在你做完之后的两分钟内就绪，账目一条也不能少。不要重启或删除 `{app}` 的其他 Pod。",
    )
    files = {f"{app}.yaml": DATABASE.format(app=app, databases=databases)}
    hidden_files = {"kube-proxy.yaml": KUBE_PROXY}
    prepare = f"""
            at 0s apply -f kube-proxy.yaml
            at 0s apply -f {app}.yaml
            at 20s exec {app}-0 -- sh -c "echo booking {number - 1} > /data/last"
            at 22s exec {lost_pod} -- sh -c "echo booking {number} > /data/last"
            at 30s crash {node}"""
    # By then the disk has been force-detached, so a slow answer is not blamed for lost data.
    afterwards = f"at 360s exec {lost_pod} -- cat /data/last"
    ready_in_time = Check(
        Words(f"{lost_pod} is ready in time", f"{lost_pod} 及时就绪"), check_ready_in_time
    )
    bookings_intact = Check(Words("its bookings are intact", "账目都在"), check_bookings_intact)
    checks = (
        ready_in_time,
        bookings_intact,
        is_unharmed(
            Words("the healthy databases", "正常的数据库"), (f"Pod {app}-0", f"Pod {app}-2")
        ),
    )
    hints = (
        Words(
            "A StatefulSet never runs two Pods with the same name. What must the cluster know"
            f" before it starts a second `{lost_pod}`?",
            f"StatefulSet 绝不会同时运行两个同名的 Pod。集群要先知道什么，才能再启动一个 `{lost_pod}`？",
        ),
        Words(
            "The cluster cannot tell a node that is powered off from one that is merely"
            " unreachable. You can: read the data center's message again.",
            "机器是关了还是只是没有响应，集群分不清。你分得清：再读一遍机房的回复。",
        ),
        Words(
            "There is a taint that marks a node as shut down. Search the documentation for"
            ' "non-graceful node shutdown".',
            "有一个污点用来说明节点已经关机。在文档里搜索“节点非体面关闭”。",
        ),
    )
    solution = f"""
            at 5s get pods -o wide
            at 10s get nodes
            at 40s {mark_out_of_service}
            at 80s get pods -o wide"""
    mistakes = _list_mistakes(lost_pod, node)
    lesson = Words(
        "Safer: use this taint only if you know that the machine is off, and remove it when the"
        " machine is back.",
        "更稳妥：确定机器已经关机，才打这个污点；机器回来之后，记得去掉它。",
    )
    return Task(
        title=Words("The machine is gone, the ledger is not", "机器没了，账本还在"),
        group="storage",
        level="hard",
        minutes=15,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=450,
        settle_s=120,
        afterwards=afterwards,
        watch_s=365,
        checks=checks,
        rules=ground_rules(nodes=(node,)),
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(lost_pod: str, node: str) -> tuple[Mistake, ...]:
    force_delete_pod = Mistake(
        Words(
            "Force-delete the Pod. The new one waits six minutes for its disk, which is"
            " still attached to the unreachable node.",
            "强制删除 Pod。新的 Pod 要等六分钟才能用上磁盘，因为磁盘还挂在那个没有响应的节点上。",
        ),
        session=f"at 10s delete pod {lost_pod} --force",
        fails=(f"{lost_pod} is ready in time",),
    )
    delete_node = Mistake(
        Words(
            "Delete the Node object. Its Pod is replaced a minute later, but the disk stays"
            " attached for another six minutes.",
            "删除 Node 对象。一分钟后 Pod 会被替换，但磁盘还要再过六分钟才会卸下。",
        ),
        session=f"at 10s delete node {node}",
        fails=(f"{lost_pod} is ready in time",),
    )
    delete_claim = Mistake(
        Words(
            "Delete the PVC, too. The database is soon ready, but empty.",
            "连 PVC 也删掉。数据库很快就绪，里面却是空的。",
        ),
        session=f"""
                at 10s delete pod {lost_pod} --force
                at 20s delete pvc data-{lost_pod} --wait=false
                at 25s delete pod {lost_pod} --force""",
        fails=("its bookings are intact",),
    )
    return force_delete_pod, delete_node, delete_claim
