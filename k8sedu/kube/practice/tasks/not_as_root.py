"""A securityContext for a container that needs one writable directory."""

from functools import partial
from random import Random
from typing import Any

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.proc import capabilities
from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import pods_are_ready
from k8sedu.kube.practice.connections import BUSYBOX
from k8sedu.kube.practice.manifests import deployment, patch_container, patch_pods
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

SCRIPT = 'command: [sh, -c, "while true; do date > /tmp/heartbeat || exit 1; sleep 5; done"]'
TEST_COMMANDS = ("id -u", "touch /etc/test", "grep CapBnd /proc/1/status", "cat /tmp/heartbeat")
"""The commands that the checks run in the container."""
_ID, _TOUCH, _CAPABILITIES, _HEARTBEAT = range(4)
"""The positions of these commands, and of their output in `Attempt.printed`."""
READ_ONLY = Words("the root filesystem is read-only", "根文件系统是只读的")
UNPRIVILEGED = Words("no capabilities and no privilege escalation", "没有任何权能，也不能提升权限")
WORKS = Words("the same script still writes its heartbeat", "原来的脚本仍然在写心跳文件")


def task(random: Random) -> Task:
    """Return the task: take all privileges from a container, and keep it working."""
    app = random.choice(("sensor", "meter", "clock"))
    user = random.choice((1000, 2000, 10001))
    security_context = {
        "runAsUser": user,
        "readOnlyRootFilesystem": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
    }
    mount = {"name": "tmp", "mountPath": "/tmp"}
    volume = {
        "volumes": [{"name": "tmp", "emptyDir": {}}],
        "containers": [{"name": app, "volumeMounts": [mount]}],
    }
    target = f"deployment {app}"
    set_only_user = patch_pods(target, {"securityContext": {"runAsUser": user}})
    story = Words(
        f"A security review found that `{app}` runs as root and can overwrite any file in its"
        " container. All that its script does is write a heartbeat file every five seconds.",
        f"安全审查发现，`{app}` 以 root 身份运行，能覆盖容器里的任何文件。其实它的脚本只是每五秒写一次"
        "心跳文件。",
    )
    goal = Words(
        f"Run every container of the Deployment `{app}` as user {user}, with a read-only root"
        " filesystem, no capabilities and no privilege escalation. The script must keep"
        " working. Do not change it.",
        f"让 Deployment `{app}` 的每个容器都以用户 {user} 运行，根文件系统只读，没有任何权能"
        "（capability），也不能提升权限。脚本要照常工作，不要改动它。",
    )
    files = {f"{app}.yaml": deployment(app, BUSYBOX, replicas=1, container=SCRIPT)}
    prepare = f"at 0s apply -f {app}.yaml"
    afterwards = "\n".join(
        f"at 1s exec deploy/{app} -c {app} -- {command}" for command in TEST_COMMANDS
    )
    checks = (pods_are_ready(app, 1), *_build_checks(app, user))
    hints = (
        Words(
            "Which fields belong to the Pod, and which to the container? Compare `kubectl"
            " explain pod.spec.securityContext` with `pod.spec.containers.securityContext`.",
            "哪些字段属于 Pod，哪些属于容器？对比 `kubectl explain pod.spec.securityContext` 和 "
            "`pod.spec.containers.securityContext`。",
        ),
        Words(
            "Set `runAsUser`, `readOnlyRootFilesystem`, `allowPrivilegeEscalation` and"
            " `capabilities.drop` on the container. If it crashes, read its log.",
            "给容器设置 `runAsUser`、`readOnlyRootFilesystem`、`allowPrivilegeEscalation` 和 "
            "`capabilities.drop`。如果容器崩溃了，就看它的日志。",
        ),
        Words(
            "Volumes stay writable. Mount an `emptyDir` volume at `/tmp`.",
            "卷仍然是可写的。在 `/tmp` 挂载一个 `emptyDir` 卷。",
        ),
    )
    solution = f"""
            at 5s exec deploy/{app} -- id
            at 30s {patch_pods(target, volume)}
            at 60s {patch_container(app, securityContext=security_context)}
            at 110s exec deploy/{app} -- id"""
    no_writable_volume = Mistake(
        Words(
            "Set only the securityContext. Now `/tmp` is read-only, too, and the script crashes.",
            "只设置 securityContext。`/tmp` 也变成了只读的，脚本随即崩溃。",
        ),
        session=f"at 5s {patch_container(app, securityContext=security_context)}",
        fails=(WORKS.en,),
    )
    user_only = Mistake(
        Words(
            "Set only `runAsUser`. A setuid program could still gain root and its capabilities.",
            "只设置 `runAsUser`。setuid 程序仍然可以获得 root 身份和它的权能。",
        ),
        session=f"at 5s {set_only_user}",
        fails=(READ_ONLY.en, UNPRIVILEGED.en),
    )
    lesson = Words(
        "Remember: `readOnlyRootFilesystem` also covers `/tmp`. Give the application an"
        " `emptyDir` volume for each directory that it writes to.",
        "记住：`readOnlyRootFilesystem` 对 `/tmp` 同样生效。应用要写哪个目录，就给它挂一个 "
        "`emptyDir` 卷。",
    )
    return Task(
        title=Words("Not as root", "不要用 root"),
        group="configuration",
        level="medium",
        minutes=7,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=15,
        afterwards=afterwards,
        watch_s=5,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(no_writable_volume, user_only),
        lesson=lesson,
    )


def _build_checks(app: str, user: int) -> tuple[Check, ...]:
    """Return the checks, which read the output of the commands in `TEST_COMMANDS`."""

    def check_user(attempt: Attempt) -> Words | None:
        if attempt.printed[_ID].lines != (str(user),):
            return Words(
                f"`id -u` in {app} does not print {user}.", f"{app} 里 `id -u` 的输出不是 {user}。"
            )
        if all(
            context.get("runAsUser") == user for context in _list_security_contexts(attempt, app)
        ):
            return None
        return Words(
            f"A container of {app} does not run as user {user}.",
            f"{app} 有一个容器没有以用户 {user} 运行。",
        )

    def check_read_only(attempt: Attempt) -> Words | None:
        is_set = all(
            context.get("readOnlyRootFilesystem")
            for context in _list_security_contexts(attempt, app)
        )
        # The real `touch` prints this phrase for EROFS.
        if is_set and "Read-only file system" in attempt.printed[_TOUCH].problem:
            return None
        return Words(
            f"{app} is not running with a read-only root filesystem.",
            f"{app} 没有以只读的根文件系统运行。",
        )

    def check_unprivileged(attempt: Attempt) -> Words | None:
        # The bounding set of capabilities is a bit mask of 16 hexadecimal digits.
        is_mask_empty = "".join(attempt.printed[_CAPABILITIES].lines).endswith("0" * 16)
        if not is_mask_empty or any(map(_has_capabilities, _list_security_contexts(attempt, app))):
            return Words(
                f"{app} is not running with all capabilities dropped.",
                f"{app} 没有在去掉全部权能的情况下运行。",
            )
        if all(
            context.get("allowPrivilegeEscalation") is False
            for context in _list_security_contexts(attempt, app)
        ):
            return None
        return Words(f"{app} still allows privilege escalation.", f"{app} 仍然允许提升权限。")

    runs_as_user = Words(f"{app} runs as user {user}", f"{app} 以用户 {user} 运行")
    return (
        Check(runs_as_user, check_user),
        Check(READ_ONLY, check_read_only),
        Check(UNPRIVILEGED, check_unprivileged),
        Check(WORKS, partial(_check_heartbeat, app)),
    )


def _check_heartbeat(app: str, attempt: Attempt) -> Words | None:
    old = attempt.begin.container(f"Deployment {app}")
    new = attempt.after.container(f"Deployment {app}")
    if any(old.get(field) != new.get(field) for field in ("image", "command")):
        return Words(f"The image or script of {app} has changed.", f"{app} 的镜像或脚本变了。")
    status = attempt.after.get(f"Deployment {app}", "status", default={})
    # A crashing new Pod may leave the old one running, and `exec` would choose the old one.
    is_rolled_out = status.get("replicas") == status.get("updatedReplicas")
    if attempt.printed[_HEARTBEAT].lines and is_rolled_out:
        return None
    return Words(
        f"The newest Pod of {app} does not write /tmp/heartbeat.",
        f"{app} 最新的 Pod 没有写 /tmp/heartbeat。",
    )


def _has_capabilities(context: dict[str, Any]) -> bool:
    return capabilities(Container(security_context=context)) != 0


def _list_security_contexts(attempt: Attempt, app: str) -> list[dict[str, Any]]:
    """Return the securityContext of every container and init container in the ready Pods, with
    the fields that it inherits from its Pod.
    """
    specs = (pod["spec"] for pod in attempt.after.ready(f"{app}-"))
    return [
        {**spec.get("securityContext", {}), **container.get("securityContext", {})}
        for spec in specs
        for container in (*spec.get("initContainers", ()), *spec["containers"])
    ]
