"""A Helm upgrade that brought a bad version and dropped the release's values."""

from collections.abc import Mapping
from random import Random

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import keeps_files, runs_image
from k8sedu.kube.practice.releases import (
    CHART_IS_KEPT,
    chart,
    history,
    matches_release,
    release_has,
)
from k8sedu.kube.practice.task import Check, Mistake, Script, Task
from k8sedu.language import Words

ROLLED_BACK = Words(
    "rolled back to the newest revision that worked", "回滚到了最近一个正常的修订版本"
)
UPGRADED = Words(
    "the release has the fix and that revision's other values",
    "release 用上了修复版，并保留了那个修订版本的其他值",
)
NOT_REPLACED = Words(
    "the release and its Deployment were not replaced", "release 及其 Deployment 没有被重建"
)


def rolled_back(app: str, namespace: str, good: int) -> Check:
    """Check that Helm has recorded a rollback to a revision."""

    def problem(attempt: Attempt) -> Words | None:
        good_objects = history(attempt.begin, app, namespace)[good - 1].objects
        for revision in history(attempt.after, app, namespace):
            has_succeeded = revision.status in {"deployed", "superseded"}
            is_rollback = revision.description.startswith("Rollback to ")
            if has_succeeded and is_rollback and revision.objects == good_objects:
                return None
        return Words(
            f"The history of {app} has no rollback to the newest revision that worked.",
            f"{app} 的历史里，没有回滚到最近一个正常修订版本的记录。",
        )

    return Check(ROLLED_BACK, problem)


def is_not_replaced(app: str, namespace: str) -> Check:
    """Check that a release was not installed again, and that its Deployment was never deleted."""

    def identify(state: State) -> tuple[object, object]:
        """Return the Deployment's UID, and when the release was installed, if it exists."""
        uid = state.get(f"Deployment {namespace}/{app}", "metadata", "uid")
        revisions = history(state, app, namespace)
        return uid, revisions[-1].first_deployed if revisions else None

    def problem(attempt: Attempt) -> Words | None:
        if identify(attempt.begin) == identify(attempt.after):
            return None
        return Words(
            f"The release {app} was uninstalled, or its Deployment was deleted.",
            f"release {app} 被卸载过，或者它的 Deployment 被删除过。",
        )

    return Check(NOT_REPLACED, problem)


def list_upgrade_mistakes(
    app: str, namespace: str, good_revision: int, expected_values: Mapping[str, str]
) -> tuple[Mistake, ...]:
    """Return the tempting answers. `good_revision` is the right revision, and `expected_values` the
    right values.
    """
    fixed_tag = expected_values["image.tag"]
    upgrade = f"helm upgrade {app} ./chart -n {namespace}"
    rollback = f"helm rollback {app} {good_revision} -n {namespace}"
    fix = f"{upgrade} --reuse-values --set image.tag={fixed_tag}"
    set_flags = " ".join(f"--set {key}={value}" for key, value in expected_values.items())
    drop_values = Mistake(
        Words(
            "Upgrade with only `--set image.tag`. Helm drops the other values again.",
            "升级时只写 `--set image.tag`。Helm 又一次丢掉了其他的值。",
        ),
        session=Script(f"{rollback}\n{upgrade} --set image.tag={fixed_tag}"),
        fails=(UPGRADED.en,),
    )
    roll_back_one_step = Mistake(
        Words(
            "Roll back without a revision number. The previous revision is broken, too.",
            "回滚时不写修订版本号。上一个修订版本同样是坏的。",
        ),
        session=Script(f"helm rollback {app} -n {namespace}\n{fix}"),
        fails=(ROLLED_BACK.en, UPGRADED.en),
    )
    bypass_helm_session = Script(
        f"{rollback}\nkubectl set image deployment/{app} {app}={app}:{fixed_tag} -n {namespace}"
    )
    bypass_helm = Mistake(
        Words(
            "Use `kubectl set image`. The release still has the old image.",
            "用 `kubectl set image` 换镜像。release 里记录的还是旧镜像。",
        ),
        session=bypass_helm_session,
        fails=(UPGRADED.en, f"the cluster matches the release {app}"),
    )
    reinstall = Mistake(
        Words(
            "Uninstall and reinstall. That deletes all Pods and the release's history.",
            "卸载后重装。所有 Pod 和 release 的历史都会被删除。",
        ),
        session=Script(
            f"helm uninstall {app} -n {namespace}\nhelm install {app} ./chart -n {namespace} {set_flags}"
        ),
        fails=(ROLLED_BACK.en, NOT_REPLACED.en),
    )
    return (drop_values, roll_back_one_step, bypass_helm, reinstall)


def task(random: Random) -> Task:
    """Return the task: roll a release back, and upgrade it without losing its values."""
    app = random.choice(("checkout", "billing", "catalog"))
    namespace = random.choice(("retail", "sales"))
    currency = random.choice(("EUR", "JPY", "CAD"))
    count = random.randint(3, 4)
    minor = random.randint(2, 6)
    old_tag, bad_tag, fixed_tag = (f"1.{minor + step}" for step in range(3))
    changes = random.choice(
        (
            [f"replicaCount={count},currency={currency}"],
            [f"currency={currency}", f"replicaCount={count}"],
        )
    )
    good_revision = len(changes) + 1  # revision 1 is the installation
    files = chart(app)
    upgrade = f"helm upgrade {app} ./chart -n {namespace}"
    good_upgrades = "\n".join(f"{upgrade} --reuse-values --set {change}" for change in changes)
    rollback = f"helm rollback {app} {good_revision} -n {namespace}"
    fix = f"{upgrade} --reuse-values --set image.tag={fixed_tag}"
    expected_values = {"image.tag": fixed_tag, "replicaCount": str(count), "currency": currency}
    story = Words(
        f"A colleague upgraded the Helm release `{app}` in the namespace `{namespace}` to"
        f" `{app}:{bad_tag}`, which keeps crashing. Since then, the prices are in the wrong"
        " currency, too. A second upgrade did not help. The developers have just published"
        f" the fix, `{app}:{fixed_tag}`. The chart is in the folder `chart`; do not edit it.",
        f"同事把命名空间 `{namespace}` 里的 Helm release `{app}` 升级到了 `{app}:{bad_tag}`，这个版本不断崩溃，"
        f"价格的货币也从那时起不对了。又升级了一次，还是没用。开发人员刚刚发布了修复版 `{app}:{fixed_tag}`。"
        "chart 在 `chart` 文件夹里，不要修改。",
    )
    goal = Words(
        "First roll the release back to the newest revision that worked. Then upgrade it to"
        f" `{app}:{fixed_tag}`, and keep all other values of that revision. Do not reinstall the"
        " release or replace its Deployment. What runs must match the release.",
        f"先把 release 回滚到最近一个正常的修订版本，再升级到 `{app}:{fixed_tag}`，并保留那个修订版本的其他所有值。"
        "不要重装 release，也不要重建它的 Deployment。实际运行的内容要与 release 一致。",
    )
    prepare = f"at 0s image {app}:{bad_tag} crashes after 15s"
    setup = Script(f"""
            helm install {app} ./chart -n {namespace} --create-namespace --set image.tag={old_tag}
            {good_upgrades}
            skip 20s
            {upgrade} --set image.tag={bad_tag}
            skip 20s
            {upgrade} --reuse-values --set replicaCount=2""")
    runs_fix = runs_image(app, f"{app}:{fixed_tag}", count, namespace)
    checks = (
        rolled_back(app, namespace, good_revision),
        release_has(app, namespace, app, expected_values, name=UPGRADED),
        runs_fix,
        matches_release(app, namespace),
        is_not_replaced(app, namespace),
        keeps_files(files, name=CHART_IS_KEPT),
    )
    opening_hint = Words(
        f"`helm history {app} -n {namespace}` lists the revisions. Which values did each one have?",
        f"`helm history {app} -n {namespace}` 列出修订版本。每个版本用了哪些值？",
    )
    second_hint = Words(
        f"`helm get values {app} -n {namespace} --revision 1` shows the values of a revision. An"
        " upgrade with `--set` or `-f` drops all earlier values, unless you ask Helm to reuse them.",
        f"`helm get values {app} -n {namespace} --revision 1` 显示某个修订版本的值。带 `--set` 或 `-f`"
        " 的升级会丢掉之前所有的值，除非你让 Helm 沿用它们。",
    )
    final_hint = Words(f"`{rollback}`, and then `{fix}`", f"先 `{rollback}`，再 `{fix}`")
    hints = (opening_hint, second_hint, final_hint)
    solution = Script(f"""
            helm history {app} -n {namespace}
            helm get values {app} -n {namespace} --revision {good_revision + 1}
            helm get values {app} -n {namespace} --revision {good_revision}
            {rollback}
            {fix}
            kubectl get pods -n {namespace}""")
    lesson = Words(
        "Safer: keep a release's values in a file under version control, and pass it with `-f`"
        " on every upgrade.",
        "更稳妥：把 release 的值写进文件，纳入版本控制，每次升级都用 `-f` 传入。",
    )
    return Task(
        title=Words("The upgrade that forgot", "健忘的升级"),
        group="workloads",
        level="medium",
        minutes=7,
        story=story,
        goal=goal,
        programs=("helm",),
        files=files,
        prepare=prepare,
        setup=setup,
        begin_s=110,
        watch_s=20,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=list_upgrade_mistakes(app, namespace, good_revision, expected_values),
        lesson=lesson,
    )
