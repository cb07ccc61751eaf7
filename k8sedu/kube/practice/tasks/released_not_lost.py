"""A deleted claim, and a volume that still has the data."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import pods_are_ready
from k8sedu.kube.practice.manifests import DISKS, claim, patch, together, with_disk
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: bind a released volume again."""
    app = random.choice(("archive", "photos", "letters"))
    content = random.choice(("harvest", "lantern", "orchard"))

    def volume_name(state: State) -> str:
        return state.named("PersistentVolume ")[0].removeprefix("PersistentVolume ")

    def solution(state: State) -> str:
        clear_claim_ref = patch(f"pv {volume_name(state)}", {"spec": {"claimRef": None}})
        return f"""
            at 5s get pvc,pv
            at 10s describe pod -l app={app}
            at 60s {clear_claim_ref}
            at 65s apply -f claim.yaml
            at 80s get pvc,pv
            at 90s get pods"""

    def check_data_intact(attempt: Attempt) -> Words | None:
        if content in attempt.answer:
            return None
        return Words(f"{app} does not return its old data.", f"{app} 读不到原来的数据。")

    story = Words(
        f'A script that "frees unused disks" deleted the PersistentVolumeClaim of `{app}`'
        " while the app was scaled down for the night. This morning its Pod will not start. A"
        " colleague was about to create a new claim, but you remembered the word *Retain* and"
        " asked them to wait.",
        f"有个“清理闲置磁盘”的脚本趁 `{app}` 夜里停机，删掉了它的持久卷申领（PVC）。今天早上 Pod 起不来。"
        "同事正准备新建一个 PVC，你想起以前见过 *Retain* 这个词，让他先等一等。",
    )
    goal = Words(
        f"Get `{app}` running again, with all its data.",
        f"让 `{app}` 重新运行，原来的数据一样也不能少。",
    )
    files = {
        f"{app}.yaml": together(DISKS, with_disk(app, f"{app}:2")),
        "claim.yaml": claim(app),
    }
    prepare = f"""
            at 0s apply -f claim.yaml
            at 1s apply -f {app}.yaml
            at 30s exec deploy/{app} -- sh -c "echo {content} > /data/index"
            at 40s scale deployment/{app} --replicas=0
            at 60s delete pvc {app}
            at 70s scale deployment/{app} --replicas=1"""
    afterwards = f"at 1s exec deploy/{app} -- cat /data/index"
    checks = (
        pods_are_ready(app, 1),
        Check(Words("the data is intact", "数据都在"), check_data_intact),
    )
    hints = (
        Words(
            "`kubectl get pv` shows all volumes. What is the status of the one that you need?",
            "`kubectl get pv` 会列出所有卷。你需要的那个是什么状态？",
        ),
        Words(
            "`Released` means that the claim is gone, but the data is not. The volume still"
            " names its old claim in `spec.claimRef`, so no other claim can bind to it.",
            "`Released` 的意思是：申领没有了，数据还在。卷在 `spec.claimRef` 里记着原来的申领，不会接受别的。",
        ),
        Words(
            "Set `claimRef` to null, and the volume becomes `Available`. Then `claim.yaml` can"
            " bind to it.",
            "把 `claimRef` 设为 null，卷就变成 `Available`，再用 `claim.yaml` 就能绑定它。",
        ),
    )
    claim_too_early = Mistake(
        Words(
            "Create the claim right away. It gets a new, empty volume.",
            "马上新建 PVC。它得到的是一个全新的空卷。",
        ),
        session="at 10s apply -f claim.yaml",
        fails=("the data is intact",),
    )
    delete_volume = Mistake(
        Words(
            "Delete the released volume first, to make room.",
            "先删掉已释放的卷，腾出地方。",
        ),
        session=lambda state: f"at 10s delete pv {volume_name(state)}\nat 20s apply -f claim.yaml",
        fails=("the data is intact",),
    )
    lesson = Words(
        "Remember: with `Retain`, a volume outlives its claim; with `Delete`, it does not. A"
        " StorageClass defaults to `Delete`, and a PersistentVolume that you write yourself to"
        " `Retain`.",
        "记住：回收策略是 `Retain` 时，删除申领后卷还在；是 `Delete` 时，卷也会被删除。StorageClass 默认"
        "用 `Delete`，手写的 PersistentVolume 默认用 `Retain`。",
    )
    return Task(
        title=Words("Released, not lost", "已释放，但没有丢"),
        group="storage",
        level="hard",
        minutes=10,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=90,
        afterwards=afterwards,
        watch_s=10,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(claim_too_early, delete_volume),
        lesson=lesson,
    )
