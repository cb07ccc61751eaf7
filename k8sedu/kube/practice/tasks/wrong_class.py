"""A PersistentVolumeClaim with a StorageClass that does not exist in this cluster."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import is_unharmed, pods_are_ready
from k8sedu.kube.practice.manifests import DISKS, claim, together, with_disk
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def disks(state: State, app: str) -> Iterator[tuple[str, int]]:
    """Yield the disks that an app mounts, each with its name at the provider and its size in bytes.
    A folder on a node is not a disk: nothing enforces its size, and it does not follow the Pod.
    """
    workload = f"Deployment {app}"
    mounted = {mount["name"] for mount in state.container(workload).get("volumeMounts", ())}
    for volume in state.get(workload, "spec", "template", "spec", "volumes", default=()):
        claim_name = volume.get("persistentVolumeClaim", {}).get("claimName")
        name = state.get(f"PersistentVolumeClaim {claim_name}", "spec", "volumeName")
        spec = state.get(f"PersistentVolume {name}", "spec", default={})
        if "csi" in spec and volume["name"] in mounted:
            yield spec["csi"]["volumeHandle"], Quantity(spec["capacity"]["storage"]).value


def task(random: Random) -> Task:
    """Return the task: replace the claim that cannot be bound, and only this one."""
    new, old = random.choice((("wiki", "notes"), ("films", "photos"), ("blog", "archive")))
    wrong = random.choice(("gp2", "managed-premium", "premium-rwo"))

    def durable(attempt: Attempt) -> Words | None:
        taken = dict(disks(attempt.begin, old))
        if any(size >= 5 * 2**30 for name, size in disks(attempt.after, new) if name not in taken):
            return None
        return Words(f"{new} has no 5 GiB disk of its own.", f"{new} 没有自己的 5 GiB 磁盘。")

    def program(name: str, disk: str = "") -> str:
        return with_disk(name, f"{name}:1", disk=disk, spec="strategy: {type: Recreate}")

    return Task(
        title=Words("A disk from another cloud", "别家云上的磁盘"),
        group="storage",
        level="easy",
        minutes=5,
        story=Words(
            f"The manifests of `{new}` and `{old}` come from another provider. `{old}` was"
            f" migrated last year and has been running ever since. `{new}` was installed this"
            " morning: its Pod is `Pending`, and so is its claim. There are more than enough"
            " disks.",
            f"`{new}` 和 `{old}` 的清单都来自另一家云厂商。`{old}` 去年搬过来，一直运行正常。`{new}` 今天早上刚"
            "装：Pod 是 `Pending`，它的 PVC 也是。磁盘多得是。",
        ),
        goal=Words(
            f"Get `{new}` ready, with its own 5 GiB disk, not a folder on a node."
            f" Leave `{old}` and its data alone.",
            f"让 `{new}` 就绪，有一块自己的 5 GiB 磁盘，不能用节点上的目录代替。"
            f"`{old}` 和它的数据不要动。",
        ),
        files={
            "old.yaml": together(DISKS, claim(old), program(old)),
            f"{new}.yaml": together(claim(new, wrong), program(new)),
        },
        hidden_files={
            "disk.yaml": claim(new),
            "borrowed.yaml": program(new, disk=old),
        },
        prepare=f"""
            at 0s apply -f old.yaml
            at 10s apply -f {new}.yaml""",
        begin_s=40,
        checks=(
            pods_are_ready(new, 1),
            Check(Words(f"{new} has a disk", f"{new} 有自己的磁盘"), durable),
            is_unharmed(Words(old, old), (f"PersistentVolumeClaim {old}", f"Pod {old}-")),
        ),
        hints=(
            Words(
                f"`kubectl describe pvc {new}` shows what it is waiting for.",
                f"`kubectl describe pvc {new}` 会说明它在等什么。",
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
        ),
        solution=f"""
            at 5s describe pvc {new}
            at 10s get storageclass
            at 40s delete pvc {new} --wait=false
            at 41s delete pods -l app={new}
            at 45s create -f disk.yaml""",
        mistakes=(
            Mistake(
                Words(
                    f"Let {new} use the claim of {old}. But that disk is attached to the node"
                    f" where {old} runs, and holds its data.",
                    f"让 {new} 用 {old} 的 PVC。那块磁盘挂在 {old} 所在的节点上，存的是 {old} 的数据。",
                ),
                "at 10s apply -f borrowed.yaml",
                (f"{new} has a disk",),
            ),
            Mistake(
                Words(
                    "Apply the file again. The StorageClass still does not exist.",
                    "再 apply 一次。这里还是没有那个存储类。",
                ),
                f"at 10s delete pvc {new} --wait=false\nat 11s apply -f {new}.yaml",
                (f"1 Pod of {new} is ready",),
            ),
        ),
        lesson=Words(
            "Safer: if `kubectl get storageclass` marks a class as `(default)`, omit"
            " `storageClassName`. The manifest then works on any cluster that has a default.",
            "更稳妥：如果 `kubectl get storageclass` 里有标着 `(default)` 的存储类，就不写 "
            "`storageClassName`。这样的清单在任何有默认存储类的集群上都能用。",
        ),
    )
