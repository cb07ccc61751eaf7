"""One team has taken the whole cluster."""

from random import Random

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.pod_resources import pod_requests
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import is_unharmed, keeps_cpu_requests, pods_are_ready
from k8sedu.kube.practice.manifests import ONE_CPU, deployment, namespaces, together
from k8sedu.kube.practice.rules import FINISHED
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words, inflect

SHARE_CPUS = 7
WEB_CPUS = 3
CPU = ("cpu", "requests.cpu", "limits.cpu")
COUNTS = ("pods", "count/pods")
UNSET = ("limits.cpu", "memory", "requests.memory", "limits.memory")
"""Resources that the task's Pods do not specify. A quota for one of them rejects these Pods."""
WHOLE_SHARE = Words("the quota allows the whole share", "配额允许用满份额")


def quotas(state: State, namespace: str) -> list[tuple[str, float]]:
    """Return the quotas for all Pods in a namespace, as resource names and amounts."""
    specs = (state.get(name, "spec") for name in state.named(f"ResourceQuota {namespace}/"))
    general_specs = (
        spec for spec in specs if spec and not spec.keys() & {"scopes", "scopeSelector"}
    )
    return [
        (name, Quantity(amount).milli_value / 1000)
        for spec in general_specs
        for name, amount in spec.get("hard", {}).items()
    ]


def requested_cpus(state: State, namespace: str) -> float:
    """Return the CPUs that the Pods of a namespace request. A Pending Pod counts, because it has
    passed the quota, and takes the next free CPU.
    """
    pods = [Pod.of(state.objects[name]) for name in state.named(f"Pod {namespace}/")]
    requests = [pod_requests(pod) for pod in pods if pod.status.phase not in FINISHED]
    return sum(request.get("cpu", Quantity(0)).milli_value for request in requests) / 1000


def allows_share(namespace: str) -> Check:
    """Check that the quotas of a namespace admit its present kinds of Pods, up to its share."""

    def problem(attempt: Attempt) -> Words | None:
        has_defaults = attempt.after.named(f"LimitRange {namespace}/")
        for name, amount in quotas(attempt.after, namespace):
            if name in UNSET and not has_defaults:
                return Words(
                    f"A quota for `{name}` rejects every Pod that sets none, such as those of web.",
                    f"`{name}` 的配额会拒绝所有没有设置它的 Pod，包括 web 的 Pod。",
                )
            if name in {*CPU, *COUNTS} and amount < SHARE_CPUS:
                limit = f"{amount:g}"
                return Words(
                    f"The quota for `{name}` is {limit}, but the share of {namespace} is {SHARE_CPUS}"
                    " Pods with one CPU each.",
                    f"`{name}` 的配额是 {limit}，而 {namespace} 的份额是 {SHARE_CPUS} 个各用一个 CPU 的 Pod。",
                )
        return None

    return Check(WHOLE_SHARE, problem)


def task(random: Random) -> Task:
    """Return the task: limit one namespace, so that the other one has enough resources."""
    big_team, small_team = random.choice((("red", "blue"), ("north", "south"), ("lab", "press")))
    batch = random.choice(("render", "train", "crawl"))

    def check_cpus_limited(attempt: Attempt) -> Words | None:
        used_cpus = max(requested_cpus(state, big_team) for state in (attempt.end, attempt.after))
        if used_cpus > SHARE_CPUS:
            amount = f"{used_cpus:g} {inflect(used_cpus, 'CPU')}"
            return Words(
                f"The Pods in {big_team} request {amount}, now or this evening; its share is {SHARE_CPUS}.",
                f"{big_team} 的 Pod 现在或今晚请求了 {used_cpus:g} 个 CPU，它的份额是 {SHARE_CPUS} 个。",
            )
        if any(
            name in CPU and cpus <= SHARE_CPUS for name, cpus in quotas(attempt.after, big_team)
        ):
            return None
        return Words(
            f"Nothing stops {big_team} from requesting more than {SHARE_CPUS} CPUs.",
            f"没有什么能阻止 {big_team} 请求超过 {SHARE_CPUS} 个 CPU。",
        )

    create_quota = f"create quota share -n {big_team} --hard=requests.cpu={SHARE_CPUS}"
    story = Words(
        f"Two teams share twelve CPUs. `{big_team}` scaled up its `{batch}` until no CPU was left,"
        f" and the four Pods in `{small_team}` have been `Pending` since noon. `{big_team}` has agreed"
        f" to {SHARE_CPUS} CPUs: its `web` needs 3, and `{batch}` works with any number of Pods. But"
        " every evening a script scales it up again, and no one knows where that script runs.",
        f"两个组共用十二个 CPU。`{big_team}` 的 `{batch}` 越扩越大，什么也没剩下；`{small_team}` 的四个 Pod 从"
        f"中午起一直是 `Pending`。`{big_team}` 同意只用 {SHARE_CPUS} 个 CPU：它的 `web` 要 3 个，`{batch}` 多几个"
        "少几个 Pod 都能干活。可是每天晚上都有个脚本把它再扩上去，谁也不知道脚本在哪里运行。",
    )
    goal = Words(
        f"Get the four Pods in `{small_team}` ready with their CPU requests, both now and after the"
        f" script has run. `{big_team}`"
        f" must be able to request its {SHARE_CPUS} CPUs, but never more. Leave its `web` alone.",
        f"让 `{small_team}` 的四个 Pod 就绪，请求的 CPU 不变；"
        f"现在如此，脚本运行之后也如此。`{big_team}` 要能请求到它的 {SHARE_CPUS} 个 "
        "CPU，但绝不能更多。它的 `web` 不要动。",
    )
    teams_yaml = together(
        namespaces(big_team, small_team),
        deployment("web", "web:1", container=ONE_CPU, namespace=big_team),
        deployment(batch, f"{batch}:1", replicas=9, container=ONE_CPU, namespace=big_team),
    )
    files = {
        "teams.yaml": teams_yaml,
        "late.yaml": deployment(
            "shop", "shop:1", replicas=4, container=ONE_CPU, namespace=small_team
        ),
    }
    prepare = """
            at 0s apply -f teams.yaml
            at 20s apply -f late.yaml"""
    afterwards = f"at 1s scale deployment/{batch} -n {big_team} --replicas=12"
    cpus_limited = Check(
        Words(f"{big_team} has at most {SHARE_CPUS} CPUs", f"{big_team} 最多 {SHARE_CPUS} 个 CPU"),
        check_cpus_limited,
    )
    no_harm = is_unharmed(
        Words(f"web in {big_team}", f"{big_team} 的 web"),
        (f"Deployment {big_team}/web", f"Pod {big_team}/web-"),
    )
    checks = (
        pods_are_ready("shop", 4, small_team),
        cpus_limited,
        allows_share(big_team),
        keeps_cpu_requests("shop", namespace=small_team),
        no_harm,
    )
    opening_hint = Words(
        "A quota limits what a namespace may request. It does not delete Pods that are"
        " already running.",
        "配额限制一个命名空间能请求多少，但不会终止正在运行的 Pod。",
    )
    second_hint = Words(
        "So you need two steps: set a quota for tomorrow, and make room today. How many"
        f" Pods of `{batch}` fit into {SHARE_CPUS} CPUs alongside `web`?",
        f"所以要两步：给以后设配额，给现在腾地方。{SHARE_CPUS} 个 CPU 里，除了 `web`，还放得下几"
        f"个 `{batch}` 的 Pod？",
    )
    final_hint = Words(f"`kubectl {create_quota}`", f"`kubectl {create_quota}`")
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s get pods -A
            at 10s describe nodes
            at 40s {create_quota}
            at 45s scale deployment/{batch} -n {big_team} --replicas={SHARE_CPUS - WEB_CPUS}
            at 60s get pods -A"""
    scale_down_only = Mistake(
        Words(
            "Scale down and go home. The script scales up again.",
            "缩容就下班。晚上脚本又把它扩上去了。",
        ),
        session=f"at 10s scale deployment/{batch} -n {big_team} --replicas={SHARE_CPUS - WEB_CPUS}",
        fails=(f"{big_team} has at most {SHARE_CPUS} CPUs",),
    )
    quota_only = Mistake(
        Words(
            "Only set the quota. The running Pods keep their CPUs.",
            "只设配额。正在运行的 Pod 不会让位。",
        ),
        session=f"at 10s {create_quota}",
        fails=("4 Pods of shop are ready",),
    )
    lesson = Words(
        "Remember: a quota is enforced only when Pods are created or resized. Set it before a"
        " namespace fills the cluster. It reserves nothing: while the quota is full, any workload in the"
        " namespace can take the place of a deleted Pod.",
        "记住：配额只在创建 Pod 或调整其资源时检查。趁命名空间还没占满集群就设好它。配额不会预留资源：配额用满时，删掉一个 Pod 空出的"
        "份额可能被这个命名空间里的任何工作负载占用。",
    )
    return Task(
        title=Words("A fair share", "公平的份额"),
        group="cluster",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=40,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(scale_down_only, quota_only),
        lesson=lesson,
    )
