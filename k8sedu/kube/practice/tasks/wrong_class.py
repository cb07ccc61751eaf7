"""A PersistentVolumeClaim with a StorageClass that does not exist in this cluster."""

from collections.abc import Iterator
from random import Random
from typing import Any

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import is_unharmed, pods_are_ready
from k8sedu.kube.practice.manifests import DISKS, claim, together, with_disk
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def volumes(state: State, app: str) -> Iterator[dict[str, Any]]:
    """Yield the spec of each PersistentVolume that an app mounts."""
    workload = f"Deployment {app}"
    mount_names = {mount["name"] for mount in state.container(workload).get("volumeMounts", ())}
    for volume in state.get(workload, "spec", "template", "spec", "volumes", default=()):
        claim_name = volume.get("persistentVolumeClaim", {}).get("claimName")
        name = state.get(f"PersistentVolumeClaim {claim_name}", "spec", "volumeName")
        spec = state.get(f"PersistentVolume {name}", "spec", default={})
        if spec and volume["name"] in mount_names:
            yield spec


def disks(state: State, app: str) -> Iterator[tuple[str, int]]:
    """Yield the disks that an app mounts, each with its name at the provider and its size in bytes.

    A folder on a node is not a disk: nothing enforces its size, and it does not follow the Pod.
    """
    for spec in volumes(state, app):
        if "csi" in spec:
            yield spec["csi"]["volumeHandle"], Quantity(spec["capacity"]["storage"]).value


def task(random: Random) -> Task:
    """Return the task: replace the claim that cannot be bound, and only this one."""
    new_app, old_app = random.choice((("wiki", "notes"), ("films", "photos"), ("blog", "archive")))
    missing_class = random.choice(("gp2", "managed-premium", "premium-rwo"))

    def check_has_own_disk(attempt: Attempt) -> Words | None:
        old_disks = dict(disks(attempt.begin, old_app))
        if any(
            size >= 5 * 2**30
            for name, size in disks(attempt.after, new_app)
            if name not in old_disks
        ):
            return None
        if any("hostPath" in spec for spec in volumes(attempt.after, new_app)):
            return Words(
                f"The volume of {new_app} is a folder on a node (`hostPath`), not a disk.",
                f"{new_app} 的卷是节点上的目录（`hostPath`），不是磁盘。",
            )
        return Words(
            f"{new_app} has no 5 GiB disk of its own.", f"{new_app} 没有自己的 5 GiB 磁盘。"
        )

    def write_deployment(name: str, disk: str = "") -> str:
        return with_disk(name, f"{name}:1", disk=disk, spec="strategy: {type: Recreate}")

    story = Words(
        f"The manifests of `{new_app}` and `{old_app}` come from another provider. `{old_app}` was"
        f" migrated last year and has been running ever since. `{new_app}` was installed this"
        " morning: its Pod is `Pending`, and so is its claim. There are more than enough"
        " disks.",
        f"`{new_app}` 和 `{old_app}` 的清单都来自另一家云厂商。`{old_app}` 去年搬过来，一直运行正常。`{new_app}` 今天早上刚"
        "装：Pod 是 `Pending`，它的 PVC 也是。磁盘多得是。",
    )
    goal = Words(
        f"Get `{new_app}` ready, with its own 5 GiB disk, not a folder on a node."
        f" Leave `{old_app}` and its data alone.",
        f"让 `{new_app}` 就绪，有一块自己的 5 GiB 磁盘，不能用节点上的目录代替。"
        f"`{old_app}` 和它的数据不要动。",
    )
    files = {
        "old.yaml": together(DISKS, claim(old_app), write_deployment(old_app)),
        f"{new_app}.yaml": together(claim(new_app, missing_class), write_deployment(new_app)),
    }
    hidden_files = {
        "disk.yaml": claim(new_app),
        "default.yaml": claim(new_app).replace("  storageClassName: disks\n", ""),
        "borrowed.yaml": write_deployment(new_app, disk=old_app),
    }
    prepare = f"""
            at 0s apply -f old.yaml
            at 10s apply -f {new_app}.yaml"""
    has_own_disk = Check(
        Words(f"{new_app} has its own 5 GiB disk", f"{new_app} 有自己的 5 GiB 磁盘"),
        check_has_own_disk,
    )
    checks = (
        pods_are_ready(new_app, 1),
        has_own_disk,
        is_unharmed(
            Words(old_app, old_app), (f"PersistentVolumeClaim {old_app}", f"Pod {old_app}-")
        ),
    )
    hints = (
        Words(
            f"`kubectl describe pvc {new_app}` shows what it is waiting for.",
            f"`kubectl describe pvc {new_app}` 会说明它在等什么。",
        ),
        Words(
            "`kubectl get storageclass` lists the kinds of disks that exist here.",
            "`kubectl get storageclass` 会列出这里有哪些种类的磁盘。",
        ),
        Words(
            "A claim's StorageClass cannot be changed. Delete the claim, which holds no data"
            " yet, correct the file, and apply it again.",
            "PVC 的存储类不能修改。它还是空的，可以删掉，改好文件再 apply 一次。",
        ),
    )
    solution = f"""
            at 5s describe pvc {new_app}
            at 10s get storageclass
            at 40s delete pvc {new_app}
            at 45s create -f disk.yaml"""
    borrow_claim = Mistake(
        Words(
            f"Let {new_app} use the claim of {old_app}. But that disk is attached to the node"
            f" where {old_app} runs, and holds its data.",
            f"让 {new_app} 用 {old_app} 的 PVC。那块磁盘挂在 {old_app} 所在的节点上，存的是 {old_app} 的数据。",
        ),
        session="at 10s apply -f borrowed.yaml",
        fails=(has_own_disk.name.en,),
    )
    use_default_class = Mistake(
        Words(
            "Omit `storageClassName`. The claim is bound, but this cluster's default class"
            " provides folders on a node.",
            "不写 `storageClassName`。PVC 能绑定，但这个集群的默认存储类提供的是节点上的目录。",
        ),
        session=f"at 10s delete pvc {new_app}\nat 15s create -f default.yaml",
        fails=(has_own_disk.name.en,),
    )
    apply_again = Mistake(
        Words(
            "Apply the file again. The StorageClass still does not exist.",
            "再 apply 一次。这里还是没有那个存储类。",
        ),
        session=f"at 10s delete pvc {new_app} --wait=false\nat 11s apply -f {new_app}.yaml",
        fails=(f"1 Pod of {new_app} is ready",),
    )
    lesson = Words(
        "Remember: a claim without `storageClassName` gets the default class, which differs"
        " from cluster to cluster. Check its `PROVISIONER` in `kubectl get storageclass`.",
        "记住：不写 `storageClassName` 的 PVC 会使用默认存储类，而各个集群的默认存储类并不相同。"
        "先用 `kubectl get storageclass` 看看它的 `PROVISIONER`。",
    )
    return Task(
        title=Words("A disk from another cloud", "别家云上的磁盘"),
        group="storage",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=40,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(borrow_claim, use_default_class, apply_again),
        lesson=lesson,
    )
