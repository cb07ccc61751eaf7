"""A ConfigMap that is mounted with subPath, and so never updated."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.manifests import config_map, deployment, patch, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: make changes to the ConfigMap reach the program automatically."""
    app = random.choice(("bakery", "theatre", "museum"))
    old_value, corrected_value, next_value = random.sample(range(8, 20), 3)
    file = random.choice(("hours", "prices"))

    def write_config_map(value: int) -> str:
        return config_map(app, {file: f"until {value}"})

    def check_file_updated(attempt: Attempt) -> Words | None:
        if attempt.end.get(f"ConfigMap {app}", "data", file) != f"until {corrected_value}":
            return Words(
                f"The ConfigMap {app} no longer has the corrected text.",
                f"ConfigMap {app} 里不再是改正后的内容。",
            )
        output = attempt.answer
        if attempt.printed[-1].exit:
            return Words(
                f"The app cannot read /texts/{file}: {output}",
                f"程序读不到 /texts/{file}：{output}",
            )
        if f"until {next_value}" in output:
            return None
        return Words(
            f"The next change did not take effect: the app still reads {output!r}.",
            f"下一次修改没有生效：程序读到的还是 {output!r}。",
        )

    volumes = f"volumes: [{{name: texts, configMap: {{name: {app}}}}}]"
    mount = f"volumeMounts: [{{name: texts, mountPath: /texts/{file}, subPath: {file}}}]"
    path = "/spec/template/spec/containers/0/volumeMounts"
    operations = [
        {"op": "replace", "path": path, "value": [{"name": "texts", "mountPath": "/texts"}]}
    ]
    mount_directory = patch(f"deployment {app}", operations, "--type=json")
    story = Words(
        f"The {app}'s website still shows last month's {file}. They were corrected in the"
        f' ConfigMap `{app}` an hour ago, and `kubectl get configmap` shows the right text. "A'
        ' file from a ConfigMap is updated within a minute," says the documentation.',
        f"`{app}` 的网页显示的还是上个月的 `{file}`。ConfigMap `{app}` 一小时前就改对了，`kubectl get "
        "configmap` 显示的也是对的。文档里说：“来自 ConfigMap 的文件一分钟内会更新”。",
    )
    goal = Words(
        "Keep the file in sync with the ConfigMap, now and after the next change, which will"
        f" be made as soon as you have finished. The path must stay `/texts/{file}`. Keep"
        " 2 Pods, and lose no requests.",
        f"让文件跟着 ConfigMap 更新，现在如此，下一次修改之后也如此：等你做完，修改就来。路径仍然是 "
        f"`/texts/{file}`，Pod 仍然是 2 个，一个请求也不丢。",
    )
    files = {
        f"{app}.yaml": together(
            write_config_map(old_value),
            deployment(app, f"{app}:1", replicas=2, container=mount, pod=volumes),
            service(app),
        ),
        "corrected.yaml": write_config_map(corrected_value),
    }
    hidden_files = {"next.yaml": write_config_map(next_value)}
    prepare = f"""
            at 0s apply -f {app}.yaml
            at 20s apply -f corrected.yaml"""
    afterwards = f"""
            at 1s apply -f next.yaml
            at 150s exec deploy/{app} -- cat /texts/{file}"""
    checks = (
        Check(
            Words("the next change takes effect automatically", "下一次修改会自己生效"),
            check_file_updated,
        ),
        nothing_is_lost(app),
        pods_are_ready(app, 2),
    )
    hints = (
        Words(
            f"`kubectl exec deploy/{app} -- cat /texts/{file}` shows what the app reads.",
            f"`kubectl exec deploy/{app} -- cat /texts/{file}` 会显示程序读到的内容。",
        ),
        Words(
            "Look at the container's `volumeMounts`. Which field is unusual?",
            "看看容器的 `volumeMounts`。哪个字段不太常见？",
        ),
        Words(
            "The kubelet never updates a file that is mounted with `subPath`. Mount the whole"
            " directory `/texts`.",
            "用 `subPath` 挂载的文件，kubelet 不会再更新。改为挂载整个 `/texts` 目录。",
        ),
    )
    solution = f"""
            at 5s exec deploy/{app} -- cat /texts/{file}
            at 10s get deployment {app} -o yaml
            at 40s {mount_directory}
            at 42s rollout status deployment/{app}"""
    mistakes = _list_mistakes(app, corrected_value, file)
    lesson = Words(
        "Remember: files from a ConfigMap are updated within a minute or two; `subPath` mounts"
        " and environment variables never are.",
        "记住：来自 ConfigMap 的文件一两分钟内会更新；用 `subPath` 挂载的文件和环境变量则永远不会。",
    )
    return Task(
        title=Words("The file that never changes", "怎么改都不变的文件"),
        group="configuration",
        level="medium",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=100,
        afterwards=afterwards,
        watch_s=160,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, corrected_value: int, file: str) -> tuple[Mistake, ...]:
    restart_only = Mistake(
        Words(
            "Restart the Pods. The text is right, until the next change.",
            "重启 Pod。现在对了，下一次修改又不行。",
        ),
        session=f"at 10s rollout restart deployment/{app}",
        fails=("the next change takes effect automatically",),
    )
    edit_in_container = Mistake(
        Words(
            "Edit the file inside the container. That fails: ConfigMap volumes are read-only.",
            "直接改容器里的文件。改不了：ConfigMap 卷是只读的。",
        ),
        session=f'at 10s exec deploy/{app} -- sh -c "echo until {corrected_value} > /texts/{file}"',
        fails=("the next change takes effect automatically",),
    )
    return restart_only, edit_in_container
