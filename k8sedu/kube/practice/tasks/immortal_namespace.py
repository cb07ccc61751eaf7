"""A namespace that cannot be deleted completely, because of finalizers."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.manifests import config_map, namespaces, patch, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: remove one finalizer, and let a controller remove the other."""
    namespace = random.choice(("trial", "summer", "old-shop"))
    old_controller, controller = random.choice((("cleaner", "archive"), ("billing", "backup")))
    stuck_map, data_map = random.choice((("settings", "orders"), ("theme", "customers")))

    def write_config_map(name: str, finalizer: str) -> str:
        meta = f"finalizers: [{finalizer}.example.com/done]"
        return config_map(name, {"rows": "12"}, namespace=namespace, meta=meta)

    def remove_finalizers(name: str) -> str:
        return patch(f"configmap {name} -n {namespace}", {"metadata": {"finalizers": None}})

    def check_data_copied(attempt: Attempt) -> Words | None:
        if attempt.end.get(f"ConfigMap {namespace}/{data_map}", "data") == {"rows": "12"}:
            return None
        return Words(
            f"The ConfigMap {data_map} was gone or changed before {controller} could copy it.",
            f"{controller} 还没来得及复制，ConfigMap {data_map} 就没了或被改了。",
        )

    def check_namespace_gone(attempt: Attempt) -> Words | None:
        remaining = [
            name
            for name in (stuck_map, data_map)
            if attempt.after.get(f"ConfigMap {namespace}/{name}")
        ]
        if attempt.after.get(f"Namespace {namespace}") is not None:
            contents_en = " and ".join(remaining) or "nothing in it"
            contents_zh = "有 " + "、".join(remaining) if remaining else "是空的"
            return Words(
                f"The namespace {namespace} still exists, with {contents_en}.",
                f"命名空间 {namespace} 还在，里面{contents_zh}。",
            )
        if not remaining:
            return None
        return Words(
            f"The namespace was removed by force: the ConfigMap {remaining[0]} is still stored in etcd.",
            f"命名空间是被强行删掉的：ConfigMap {remaining[0]} 还留在 etcd 里。",
        )

    story = Words(
        f"The namespace `{namespace}` was deleted on Monday and is still `Terminating`. Two"
        f" objects are left in it. The `{old_controller}` controller was uninstalled last month. Every"
        f" hour, the `{controller}` controller copies the objects that it is responsible for, and"
        " then releases them; its next run starts as soon as you have finished.",
        f"命名空间 `{namespace}` 周一就删了，现在还是 `Terminating`，里面还剩两个对象。`{old_controller}` 控"
        f"制器上个月已经卸载。`{controller}` 控制器每小时把它负责的对象复制一份，然后放行；等你做"
        "完，就轮到下一次。",
    )
    goal = Words(
        f"Get rid of the namespace `{namespace}` and everything in it. `{controller}` must still be able"
        " to copy its object.",
        f"让命名空间 `{namespace}` 连同里面的对象一起消失，同时 `{controller}` 仍然能复制它负责的对象。",
    )
    files = {
        "old.yaml": together(
            namespaces(namespace),
            write_config_map(stuck_map, old_controller),
            write_config_map(data_map, controller),
        )
    }
    prepare = f"""
            at 0s apply -f old.yaml
            at 5s delete namespace {namespace} --wait=false"""
    afterwards = f"at 5s {remove_finalizers(data_map)}"
    checks = (
        Check(
            Words(f"{controller} copies {data_map}", f"{controller} 复制了 {data_map}"),
            check_data_copied,
        ),
        Check(
            Words("the namespace and its contents are gone", "命名空间和里面的对象都消失了"),
            check_namespace_gone,
        ),
    )
    hints = (
        Words(
            f"`kubectl get namespace {namespace} -o yaml` shows what it is waiting for.",
            f"`kubectl get namespace {namespace} -o yaml` 会说明它在等什么。",
        ),
        Words(
            f"`kubectl get configmaps -n {namespace} -o yaml` shows the finalizers. Which one's"
            " controller still exists?",
            f"`kubectl get configmaps -n {namespace} -o yaml` 会显示 finalizer。哪个对应的控制器还"
            "在？",
        ),
        Words(
            "A controller removes its own finalizer. Remove one by hand only if its controller"
            ' is gone: `kubectl patch … -p \'{"metadata":{"finalizers":null}}\'`.',
            "finalizer 由对应的控制器去掉；只有控制器已经不在了，才由你来：`kubectl patch … -p"
            ' \'{"metadata":{"finalizers":null}}\'`。',
        ),
    )
    solution = f"""
            at 5s get namespace {namespace} -o yaml
            at 10s get configmaps -n {namespace} -o yaml
            at 40s {remove_finalizers(stuck_map)}"""
    remove_all_finalizers = Mistake(
        Words(
            "Remove all finalizers. The namespace is gone at once, and so is the data.",
            "把 finalizer 全部去掉。命名空间马上没了，数据也没了。",
        ),
        session=f"at 10s {remove_finalizers(stuck_map)}\nat 11s {remove_finalizers(data_map)}",
        fails=(f"{controller} copies {data_map}",),
    )
    delete_again = Mistake(
        Words(
            "Delete the namespace again. It is already being deleted.",
            "再删一次命名空间。它本来就在删除中。",
        ),
        session=f"at 10s delete namespace {namespace} --wait=false",
        fails=("the namespace and its contents are gone",),
    )
    lesson = Words(
        'Remember: a finalizer means "I still have something to do". First find out which'
        " controller is saying it.",
        "记住：finalizer 的意思是“我还有事没做完”。先弄清楚是哪个控制器说的。",
    )
    return Task(
        title=Words("The immortal namespace", "删不掉的命名空间"),
        group="troubleshooting",
        level="hard",
        minutes=7,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=60,
        settle_s=10,
        afterwards=afterwards,
        watch_s=90,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(remove_all_finalizers, delete_again),
        lesson=lesson,
    )
