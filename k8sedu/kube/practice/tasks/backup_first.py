"""Save a snapshot of etcd at the right moment of a maintenance."""

from random import Random
from typing import Any

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.manifests import config_map, deployment
from k8sedu.kube.practice.task import ENDPOINT, Check, Mistake, Script, Task
from k8sedu.kube.sim.etcd_backup import objects_in_backup
from k8sedu.language import Words

PKI = "etc/kubernetes/pki/etcd"
MANIFEST = "etc/kubernetes/manifests/etcd.yaml"
ETCDCTL = (
    f"etcdctl --endpoints={ENDPOINT} --cacert={PKI}/ca.crt --cert={PKI}/server.crt"
    f" --key={PKI}/server.key"
)
AUTHORITY = "kube-root-ca.crt"
"""The ConfigMap with the certificate of the cluster's authority, which no other cluster has."""


def find_in_snapshot(objects: dict[str, Any], resource: str, name: str) -> dict[str, Any]:
    """Return an object of the namespace `default` in a snapshot, or an empty dictionary."""
    item = objects.get(f"{resource}/default/{name}")
    return item if isinstance(item, dict) else {}


def read_student_snapshot(attempt: Attempt, file: str) -> dict[str, Any] | Words:
    """Return the contents of the student's snapshot, or why it is not one of this cluster."""
    data = attempt.folder.files.get(file)
    if data is None:
        return Words(f"The task's folder has no file {file}.", f"题目的文件夹里没有 {file}。")
    objects = objects_in_backup(data)
    if objects is None:
        return Words(
            f"{file} is not an etcd snapshot with a valid checksum.",
            f"{file} 不是校验和正确的 etcd 快照。",
        )
    cluster_certificate = attempt.begin.get(f"ConfigMap {AUTHORITY}", "data")
    if find_in_snapshot(objects, "configmaps", AUTHORITY).get("data") != cluster_certificate:
        return Words(
            f"{file} is a snapshot of a different cluster. `again` also creates a new cluster.",
            f"{file} 是另一个集群的快照。`again` 也会新建一个集群。",
        )
    return objects


def is_valid(file: str) -> Check:
    """Check that a file is an undamaged snapshot of the task's cluster."""

    def problem(attempt: Attempt) -> Words | None:
        objects = read_student_snapshot(attempt, file)
        return objects if isinstance(objects, Words) else None

    name = Words(f"{file} is a valid snapshot of this cluster", f"{file} 是这个集群的有效快照")
    return Check(name, problem)


def is_stopped(app: str, file: str) -> Check:
    """Check that a Deployment has no replicas, both in the cluster and in the snapshot."""

    def problem(attempt: Attempt) -> Words | None:
        if attempt.after.get(f"Deployment {app}", "spec", "replicas") != 0:
            return Words(f"{app} is not scaled to 0.", f"{app} 没有缩容到 0。")
        objects = read_student_snapshot(attempt, file)
        if isinstance(objects, Words):
            return Words(
                f"No valid snapshot has {app} at 0 replicas.",
                f"没有有效的快照记录 {app} 已缩容到 0。",
            )
        if find_in_snapshot(objects, "deployments", app).get("spec", {}).get("replicas") != 0:
            return Words(
                f"In the snapshot, {app} is not scaled to 0, so a restore would start it again.",
                f"快照里的 {app} 没有缩容到 0，恢复之后它又会启动。",
            )
        return None

    name = Words(
        f"{app} is scaled to 0 in the cluster and in the snapshot",
        f"集群和快照里的 {app} 都已缩容到 0",
    )
    return Check(name, problem)


def is_only_in_snapshot(table: str, file: str) -> Check:
    """Check that a ConfigMap is deleted, and that the snapshot has its original data."""

    def problem(attempt: Attempt) -> Words | None:
        if f"ConfigMap {table}" in attempt.after.objects:
            return Words(f"The ConfigMap {table} still exists.", f"ConfigMap {table} 还在。")
        objects = read_student_snapshot(attempt, file)
        saved_table = (
            {} if isinstance(objects, Words) else find_in_snapshot(objects, "configmaps", table)
        )
        if saved_table.get("data") != attempt.begin.get(f"ConfigMap {table}", "data"):
            return Words(
                f"{table} is deleted, and no valid snapshot has its data. `again` starts over.",
                f"{table} 已经删除，却没有有效的快照保存它的数据。用 `again` 可以重新开始。",
            )
        return None

    name = Words(f"{table} is deleted, but the snapshot has it", f"{table} 已删除，但快照里还有")
    return Check(name, problem)


def task(random: Random) -> Task:
    """Return the task: stop an application, back up etcd, and delete a ConfigMap."""
    app = random.choice(("importer", "mailer", "crawler"))
    table = random.choice(("old-prices", "old-routes", "old-quotas"))
    file = random.choice(("before-cleanup.db", "etcd-backup.db"))
    checksum = f"{random.getrandbits(48):012x}"
    stop = f"kubectl scale deployment/{app} --replicas=0"
    save = f"{ETCDCTL} snapshot save {file}"
    delete = f"kubectl delete configmap {table}"
    snapshot_valid = is_valid(file)
    app_stopped = is_stopped(app, file)
    table_deleted = is_only_in_snapshot(table, file)
    story = Words(
        f"`{app}` is being retired, together with the ConfigMap `{table}`. Nothing may be"
        f" deleted without an etcd backup, and restoring that backup must not start `{app}`"
        " again. On a real cluster, you would log in to a control plane node, find etcd's"
        " manifest and certificates in `/etc/kubernetes`, and use port 2379. Here, they are in"
        " `etc/kubernetes` in the task's folder, and the port differs. This etcd is a live"
        " copy of the cluster's data: writing to it or restoring it does not change the cluster.",
        f"`{app}` 要下线了，ConfigMap `{table}` 也一并清理。删除任何东西之前都必须备份 etcd，而且用这份备份恢复时，"
        f"`{app}` 不能再次启动。在真实集群上，你要登录控制平面节点，在 `/etc/kubernetes` 里找到 etcd 的清单和证书，"
        "端口是 2379。在这里，它们位于题目文件夹的 `etc/kubernetes` 下，端口也不同。"
        "这个 etcd 是集群数据的实时副本：向它写入或用快照恢复，都不会改变集群。",
    )
    goal = Words(
        f"Scale `{app}` to 0, delete `{table}`, and save an etcd snapshot as `{file}` in the"
        f" task's folder. Choose the order so that the snapshot has `{app}` at 0 replicas and"
        f" still contains `{table}`.",
        f"把 `{app}` 缩容到 0，删除 `{table}`，并把 etcd 快照保存为题目文件夹里的 `{file}`。"
        f"安排好先后顺序：快照里 `{app}` 的副本数是 0，而 `{table}` 还在。",
    )
    hidden_files = {
        "app.yaml": deployment(app, f"{app}:1", replicas=2),
        "table.yaml": config_map(table, {"checksum": checksum}),
    }
    checks = (snapshot_valid, app_stopped, table_deleted)
    hints = (
        Words(
            f"Where does etcd listen, and which certificates does it trust? Read `{MANIFEST}`.",
            f"etcd 在哪里监听，信任哪些证书？看看 `{MANIFEST}`。",
        ),
        Words(
            "Pass `--listen-client-urls` as `--endpoints`, `--trusted-ca-file` as `--cacert`,"
            " `--cert-file` as `--cert`, and `--key-file` as `--key`. Without them, etcdctl may"
            " wait until you press Ctrl-C. Before version 3.4, also set `ETCDCTL_API=3`.",
            "`--listen-client-urls` 对应 `--endpoints`，`--trusted-ca-file` 对应 `--cacert`，"
            "`--cert-file` 对应 `--cert`，`--key-file` 对应 `--key`。缺了它们，etcdctl 可能一直等到你按"
            " Ctrl-C。3.4 之前的版本还要设置 `ETCDCTL_API=3`。",
        ),
        Words(
            f"Scale first, then run `{save}`, and delete last.",
            f"先缩容，再运行 `{save}`，最后删除。",
        ),
    )
    solution = Script(f"{stop}\n{save}\n{delete}")
    save_too_early = Mistake(
        Words(
            f"Save the snapshot before you scale. A restore would start {app} again.",
            f"还没缩容就保存快照。恢复之后 {app} 又会启动。",
        ),
        session=Script(f"{save}\n{stop}\n{delete}"),
        fails=(app_stopped.name.en,),
    )
    save_too_late = Mistake(
        Words(
            f"Save the snapshot last. A restore would not bring {table} back.",
            f"最后才保存快照。恢复之后 {table} 也回不来。",
        ),
        session=Script(f"{stop}\n{delete}\n{save}"),
        fails=(table_deleted.name.en,),
    )
    export_yaml = Mistake(
        Words(
            "Export the objects as YAML. etcd cannot be restored from that file.",
            "把对象导出成 YAML。这样的文件不能用来恢复 etcd。",
        ),
        session=Script(f"{stop}\n{delete}", {file: config_map(table, {"checksum": "0"})}),
        fails=(snapshot_valid.name.en,),
    )
    lesson = Words(
        "Safer: check a backup with `etcdutl snapshot status FILE` before you delete anything,"
        " and protect the file, because it contains every Secret.",
        "更稳妥：删除之前先用 `etcdutl snapshot status 文件` 检查备份，并妥善保管这个文件，因为里面有所有的 Secret。",
    )
    return Task(
        title=Words("Back up first", "先备份"),
        group="cluster",
        level="medium",
        minutes=7,
        story=story,
        goal=goal,
        programs=("etcdctl",),
        hidden_files=hidden_files,
        prepare="at 0s apply -f app.yaml\nat 0s apply -f table.yaml",
        begin_s=20,
        settle_s=10,
        watch_s=5,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(save_too_early, save_too_late, export_yaml),
        lesson=lesson,
    )
