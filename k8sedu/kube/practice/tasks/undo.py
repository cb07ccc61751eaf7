"""Two bad versions in a row: one step back is not enough."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import familiar_image, nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: roll back to the newest version that worked."""
    app = random.choice(("web", "shop", "search", "cart"))
    good_revision = random.choice((2, 3))
    minor = random.randint(2, 6)
    # The last good revision is followed by two that crash.
    tags = []
    for _ in range(good_revision + 2):
        tags.append(f"1.{minor}")
        minor += random.randint(1, 2)
    bad_tag = tags[-2]
    hotfix_tag = tags[-1]
    good_tag = tags[good_revision - 1]
    times_s = range(15, 1000, 20)
    # The manifest has the first tag, and the last one is rolled out later.
    schedule = zip(times_s, tags[1:-1], strict=False)
    rollouts = "\n".join(
        f"at {at_s}s set image deployment/{app} {app}={app}:{tag}" for at_s, tag in schedule
    )
    hotfix_s = times_s[good_revision - 1] + 40

    def check_good_version(attempt: Attempt) -> Words | None:
        container = attempt.after.container(f"Deployment {app}")
        image = familiar_image(container) if container else ""
        if image == f"{app}:{good_tag}":
            return None
        return Words(
            f"{app} is running {image or 'nothing'}. That is not the newest version that worked.",
            f"{app} 现在运行的是 {image or '空'}，不是最近一个正常的版本。",
        )

    story = Words(
        f"`{app}:{bad_tag}` went live this morning, and all dashboards were green. Half a minute"
        f" later it started to crash. A colleague rushed out `{app}:{hotfix_tag}` as a fix; it"
        f" crashes even sooner, and customers see errors. `{app}:{tags[0]}` is too old: it"
        " cannot read today's orders.",
        f"今天早上 `{app}:{bad_tag}` 上线，一切正常；半分钟后，它开始崩溃。有人赶紧发布 "
        f"`{app}:{hotfix_tag}` 来补救，结果崩溃得更快，顾客看到的全是报错。`{app}:{tags[0]}` "
        "太旧了，读不了今天的订单。",
    )
    goal = Words(
        f"Restore the newest version of `{app}` that worked, with three Pods that answer every"
        " request.",
        f"让 `{app}` 最近一个正常的版本重新上线：三个 Pod，每个请求都有回应。",
    )
    files = {f"{app}.yaml": together(deployment(app, f"{app}:{tags[0]}"), service(app))}
    prepare = f"""
            at 0s image {app}:{bad_tag} crashes after 25s
            at 0s image {app}:{hotfix_tag} crashes after 2s
            at 0s apply -f {app}.yaml
            {rollouts}
            at {hotfix_s}s set image deployment/{app} {app}={app}:{hotfix_tag}"""
    checks = (
        Check(Words("the newest version that worked", "最近一个正常的版本"), check_good_version),
        pods_are_ready(app, 3),
        nothing_is_lost(app, since="end"),
    )
    opening_hint = Words(
        "`rollout undo` goes back one revision. Which version would that be?",
        "`rollout undo` 只回退一个修订版本。从现在这一版回退，会到哪里？",
    )
    second_hint = Words(
        f"`kubectl rollout history deployment/{app}` lists the revisions;"
        f" `--revision={good_revision}` shows what one of them ran.",
        f"`kubectl rollout history deployment/{app}` 列出修订版本；加上 "
        f"`--revision={good_revision}` 可以看到其中一个运行的是什么。",
    )
    final_hint = Words(
        f"`kubectl rollout undo deployment/{app} --to-revision={good_revision}`",
        f"`kubectl rollout undo deployment/{app} --to-revision={good_revision}`",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s rollout history deployment/{app}
            at 15s rollout history deployment/{app} --revision={good_revision}
            at 25s rollout undo deployment/{app} --to-revision={good_revision}
            at 27s rollout status deployment/{app}"""
    undo_once_session = f"""
                at 5s rollout undo deployment/{app}
                at 7s rollout status deployment/{app}"""
    undo_once = Mistake(
        Words(
            f"Roll back one revision. `{app}:{bad_tag}` looks healthy for 25 seconds.",
            f"回退一步。`{app}:{bad_tag}` 在头 25 秒里看上去完全正常。",
        ),
        session=undo_once_session,
        fails=("the newest version that worked", f"{app} answers every request"),
    )
    undo_twice = Mistake(
        Words(
            "Roll back twice. The second undo reverts the first one.",
            "连续回退两次。第二次只是撤销了第一次。",
        ),
        session=f"""
                at 5s rollout undo deployment/{app}
                at 50s rollout undo deployment/{app}""",
        fails=("the newest version that worked", f"{app} answers every request"),
    )
    lesson = Words(
        "Safer: with `minReadySeconds: 60`, the bad version stops at its first Pod, while the"
        " old Pods keep serving.",
        "更稳妥：设置 `minReadySeconds: 60`，有问题的版本在第一个 Pod 上就会停住，旧 Pod "
        "照常服务。",
    )
    return Task(
        title=Words("Undo, undo", "越退越错"),
        group="workloads",
        level="easy",
        minutes=3,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=hotfix_s + 35,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(undo_once, undo_twice),
        lesson=lesson,
    )
