"""A Pod that waits for a Service which has a different name."""

from random import Random

from k8sedu.kube.practice.attempt import SECOND_US, Attempt
from k8sedu.kube.practice.conditions import is_unharmed, no_new_pod, pods_are_ready, runs_image
from k8sedu.kube.practice.manifests import (
    deployment,
    manifest,
    patch,
    patch_pods,
    service,
    together,
)
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

OUTAGE_S = 90
"""How long the judge keeps the dependency from responding, while it restarts the application."""


def waits_for(app: str, dependency: str) -> Check:
    """Check that new Pods of an application do not start during an outage of `dependency`, and that
    they start afterwards. A fixed `sleep` fails one of the two.
    """

    def problem(attempt: Attempt) -> Words | None:
        old_pods = attempt.end.frame.pods
        outage_end_us = (attempt.end.now_s + OUTAGE_S) * SECOND_US
        frames = (
            step.frame
            for step in attempt.trace
            if step.frame and attempt.end.now_s * SECOND_US < step.time_us < outage_end_us
        )
        if any(
            key.startswith(f"default/{app}-") and key not in old_pods and pod.phase == "Running"
            for frame in frames
            for key, pod in frame.pods.items()
        ):
            return Words(
                f"A new Pod of {app} started while {dependency} was not responding.",
                f"{dependency} 没有响应的时候，{app} 的新 Pod 也启动了。",
            )
        if any(f"default/{name}" in old_pods for name in attempt.after.nodes(f"{app}-")):
            return Words(
                f"After a restart, the Pods of {app} kept waiting although {dependency} was responding again.",
                f"重启之后，{dependency} 已经恢复响应，{app} 的 Pod 却还在等。",
            )
        return no_new_pod(attempt, app)

    return Check(
        Words(
            f"new Pods wait until {dependency} responds", f"新 Pod 会等到 {dependency} 响应才启动"
        ),
        problem,
    )


def task(random: Random) -> Task:
    """Return the task: create the Service that the Pods are waiting for."""
    app = random.choice(("shop", "desk", "forum"))
    host, backend = random.choice((("db", "database"), ("stock", "shelves"), ("queue", "events")))
    wait_loop = f"until wget -q -O- http://{host}; do sleep 2; done"
    init_containers = f"""
        initContainers:
        - name: wait
          image: busybox:1.36
          command: [sh, -c, "{wait_loop}"]
    """

    pods_wait = waits_for(app, backend)
    outage_policy = (
        f"spec: {{podSelector: {{matchLabels: {{app: {backend}}}}}, policyTypes: [Ingress]}}"
    )
    story = Words(
        f"`{app}` moved to this cluster last night. Its Pods have been stuck at `Init:0/1`"
        f" ever since. Nothing is crashing, and `{backend}` is fine: the warehouse team uses it"
        f" all the time. The app must not start before `{backend}` responds; last year, that cost"
        " you a weekend.",
        f"`{app}` 昨晚搬到了这个集群，从那以后它的 Pod 一直停在 `Init:0/1`。没有崩溃，旁边的 `{backend}` 也正"
        f"常：仓库组的同事一直在用。`{backend}` 没有响应之前，程序绝不能启动；去年为此搭进去一个周末。",
    )
    goal = Words(
        f"Get the 2 Pods of `{app}` ready. They must still wait for `{backend}` at startup, and"
        f" nothing may change for the team that uses `{backend}`.",
        f"让 `{app}` 的 2 个 Pod 就绪。以后启动时仍然要先等 `{backend}`；对正在使用 `{backend}` 的同事没有任何影响。",
    )
    files = {
        "all.yaml": together(
            deployment(backend, f"{backend}:5", replicas=1),
            service(backend),
            deployment(app, f"{app}:1", replicas=2, pod=init_containers),
        )
    }
    hidden_files = {"outage.yaml": manifest("NetworkPolicy", "outage", outage_policy)}
    afterwards = f"""
            at 1s apply -f outage.yaml
            at 3s rollout restart deployment/{app}
            at {OUTAGE_S}s delete -f outage.yaml"""
    no_harm = is_unharmed(
        Words("the warehouse team", "仓库组"), (f"Service {backend}", f"Pod {backend}-")
    )
    checks = (pods_are_ready(app, 2), runs_image(backend, f"{backend}:5", 1), no_harm, pods_wait)
    opening_hint = Words(
        "`Init:0/1` means that the first init container has not finished. `kubectl logs POD -c"
        " wait`",
        "`Init:0/1` 表示第一个 Init 容器还没有完成。`kubectl logs Pod名 -c wait`",
    )
    second_hint = Words(
        "`kubectl describe pod` shows what it runs. Which host name is it trying to reach?",
        "`kubectl describe pod` 会显示它在运行什么。它想访问哪个主机名？",
    )
    final_hint = Words(
        f"There is no Service named `{host}`. A second Service for the same Pods gives"
        f" them both names: `kubectl expose deployment {backend} --name={host} --port=80`.",
        f"没有叫 `{host}` 的 Service。给同样的 Pod 再建一个 Service，两个名字就都有了：`kubectl "
        f"expose deployment {backend} --name={host} --port=80`。",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s get pods
            at 10s describe pod -l app={app}
            at 15s get services
            at 40s expose deployment {backend} --name={host} --port=80
            at 60s get pods"""
    mistakes = _list_mistakes(app, host, backend, pods_wait)
    lesson = Words(
        "Faster: if the status begins with `Init:`, look at the init container first, not the app.",
        "更快：状态里有 `Init:`，就先看 Init 容器，而不是程序本身。",
    )
    return Task(
        title=Words("Waiting for a name", "等一个名字"),
        group="troubleshooting",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare="at 0s apply -f all.yaml",
        begin_s=60,
        hidden_files=hidden_files,
        afterwards=afterwards,
        watch_s=OUTAGE_S + 60,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, host: str, backend: str, pods_wait: Check) -> tuple[Mistake, ...]:
    single_try = {
        "name": "wait",
        "command": ["sh", "-c", f"wget -T 2 -q -O- http://{backend} || true"],
    }
    try_once = patch_pods(f"deployment {app}", {"initContainers": [single_try]})
    removal = [{"op": "remove", "path": "/spec/template/spec/initContainers"}]
    remove_init = patch(f"deployment {app}", removal, "--type=json")
    no_init_container = Mistake(
        Words(
            f"Remove the init container. Now the app starts even if {backend} is down.",
            f"去掉 Init 容器。{backend} 没有响应，程序也会启动。",
        ),
        session=f"at 10s {remove_init}",
        fails=(pods_wait.name.en,),
    )
    ignore_error = Mistake(
        Words(
            f"Try {backend} once, and ignore the error. The init container no longer waits.",
            f"只访问 {backend} 一次，并忽略错误。这样 Init 容器就不再等待了。",
        ),
        session=f"at 10s {try_once}",
        fails=(pods_wait.name.en,),
    )
    rename_service = Mistake(
        Words(
            f"Rename the Service. {app} starts, but the warehouse grinds to a halt.",
            f"给 Service 改名。{app} 启动了，仓库却停摆了。",
        ),
        session=f"""
                at 10s delete service {backend}
                at 11s expose deployment {backend} --name={host} --port=80""",
        fails=("no harm to the warehouse team",),
    )
    return no_init_container, ignore_error, rename_service
