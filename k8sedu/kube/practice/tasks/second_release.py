"""Install a chart a second time, with other values."""

from random import Random

from k8sedu.kube.practice.conditions import is_unharmed, keeps_files, runs_image
from k8sedu.kube.practice.manifests import deployment, namespaces, service, together
from k8sedu.kube.practice.releases import CHART_IS_KEPT, chart, matches_release, release_has
from k8sedu.kube.practice.task import Mistake, Script, Task
from k8sedu.language import Words

MARKETS = (("europe", "EUR"), ("japan", "JPY"), ("canada", "CAD"))
HAS_VALUES = Words(
    "the release uses the given chart with the right values", "release 使用给定的 chart，值也正确"
)


def _list_object_prefixes(app: str) -> tuple[str, ...]:
    """Return the name prefixes of the first release's objects."""
    records = f"Secret sh.helm.release.v1.{app}."
    return f"Deployment {app}", f"Pod {app}-", f"Service {app}", records


def task(random: Random) -> Task:
    """Return the task: install a release with values, next to an existing one."""
    app = random.choice(("shop", "tickets", "books"))
    market, currency = random.choice(MARKETS)
    count = random.randint(2, 4)
    tag = random.choice(("1.10", "1.20", "2.10"))
    release = f"{app}-{market}"
    image = f"{app}:{tag}"
    files = chart(app)
    expected_values = {"replicaCount": str(count), "image.tag": tag, "currency": currency}
    install = f"helm install {release} ./chart -n {market} --create-namespace"
    settings = f"--set image.tag={tag} --set currency={currency}"
    plain_manifests = together(
        namespaces(market),
        deployment(release, image, replicas=count, namespace=market),
        service(release, namespace=market),
    )
    story = Words(
        f"The Helm release `{app}` serves the home market. The company is expanding, and"
        " needs a second installation with its own settings. The chart is in the folder"
        " `chart`. Another team maintains it, so do not edit it.",
        f"Helm release `{app}` 服务于本土市场。公司要开拓新市场，需要再装一份，使用另一套设置。chart 在"
        " `chart` 文件夹里，由别的团队维护，不要修改。",
    )
    goal = Words(
        f"Install the chart as the release `{release}` in the new namespace `{market}`. Use"
        f" values to run {count} Pods of `{image}` with the currency `{currency}`. What runs"
        f" must match the release, and `{app}` must not change.",
        f"把这个 chart 安装到新的命名空间 `{market}`，release 名为 `{release}`。通过值（values）让它运行"
        f" {count} 个 `{image}` 的 Pod，货币为 `{currency}`。实际运行的内容要与 release 一致，`{app}` 不能有变化。",
    )
    hidden_files = {"by-hand.yaml": plain_manifests}
    setup = Script(f"helm install {app} ./chart --set replicaCount=2")
    no_harm = is_unharmed(
        Words(f"the release {app}", f"原有的 release {app}"), _list_object_prefixes(app)
    )
    checks = (
        release_has(release, market, app, expected_values, name=HAS_VALUES),
        matches_release(release, market),
        runs_image(release, image, count, market),
        keeps_files(files, name=CHART_IS_KEPT),
        no_harm,
    )
    opening_hint = Words(
        "Which values does the chart have? `helm show values ./chart`",
        "这个 chart 有哪些值？`helm show values ./chart`",
    )
    second_hint = Words(
        "Helm ignores a value that no template uses. `helm template ./chart --set KEY=VALUE`"
        " shows the result without installing it.",
        "没有模板用到的值，Helm 会直接忽略。`helm template ./chart --set 键=值` 只显示结果，不安装。",
    )
    final_hint = Words(
        f"`{install} --set replicaCount={count} {settings}`",
        f"`{install} --set replicaCount={count} {settings}`",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = Script(f"""
            helm show values ./chart
            {install} --set replicaCount={count} {settings}
            helm get values {release} -n {market}
            kubectl get pods -n {market}""")
    mistakes = _list_mistakes(
        market=market,
        currency=currency,
        count=count,
        tag=tag,
        release=release,
        image=image,
        files=files,
        install=install,
        settings=settings,
    )
    lesson = Words(
        "Safer: preview your values with `helm template`. Unless the chart has a schema, a"
        " misspelled value is not an error.",
        "更稳妥：先用 `helm template` 预览。除非 chart 带有 schema，否则值的名字写错了也不会报错。",
    )
    return Task(
        title=Words("A second release", "再装一份"),
        group="workloads",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        programs=("helm",),
        files=files,
        hidden_files=hidden_files,
        prepare="",
        setup=setup,
        begin_s=30,
        settle_s=30,
        watch_s=5,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(
    *,
    market: str,
    currency: str,
    count: int,
    tag: str,
    release: str,
    image: str,
    files: dict[str, str],
    install: str,
    settings: str,
) -> tuple[Mistake, ...]:
    edited_defaults = (
        files["chart/values.yaml"].replace("USD", currency).replace('"1.0"', f'"{tag}"')
    )
    unquoted_values = f"replicaCount: {count}\ncurrency: {currency}\nimage:\n  tag: {tag}\n"
    wrong_value_name_session = Script(f"""
                    {install} --set replicas={count} {settings}
                    kubectl scale deployment/{release} -n {market} --replicas={count}""")
    wrong_value_name = Mistake(
        Words(
            "Guess the name `replicas`. Helm ignores it without a warning, and `kubectl"
            " scale` afterwards does not change the release.",
            "想当然地写 `replicas`。Helm 不声不响地忽略它，事后再 `kubectl scale` 也改不了 release。",
        ),
        session=wrong_value_name_session,
        fails=(HAS_VALUES.en, f"the cluster matches the release {release}"),
    )
    unquoted_tag_session = Script(f"{install} -f mine.yaml", {"mine.yaml": unquoted_values})
    number = float(tag)
    unquoted_tag = Mistake(
        Words(
            f"Write `tag: {tag}` in a values file without quotes. YAML reads the number {number}.",
            f"在 values 文件里写 `tag: {tag}`，不加引号。YAML 会把它读成数字 {number}。",
        ),
        session=unquoted_tag_session,
        fails=(HAS_VALUES.en, f"{count} Pods run {image}"),
    )
    edit_chart = Mistake(
        Words(
            "Edit the chart's `values.yaml`. That changes the defaults for every release.",
            "直接修改 chart 的 `values.yaml`。这会改变所有 release 的默认值。",
        ),
        session=Script(
            f"{install} --set replicaCount={count}", {"chart/values.yaml": edited_defaults}
        ),
        fails=(HAS_VALUES.en, CHART_IS_KEPT.en),
    )
    bypass_helm = Mistake(
        Words(
            "Apply the manifests with kubectl. The Pods run, but there is no release to"
            " upgrade or roll back.",
            "用 kubectl 直接应用清单。Pod 能运行，但没有 release，以后无法升级或回滚。",
        ),
        session=Script("kubectl apply -f by-hand.yaml"),
        fails=(HAS_VALUES.en, f"the cluster matches the release {release}"),
    )
    return wrong_value_name, unquoted_tag, edit_chart, bypass_helm
