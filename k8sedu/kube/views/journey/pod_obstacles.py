"""What stops a Pod at the scheduler or at the kubelet.

`facts.lineage` has the histories of the user's workload and its descendants, down to the Pod.
`facts.witness` queries the running cluster, `facts.quote` finds the lines of the user's manifest,
and `facts.doubt` marks an obstacle as uncertain.

An obstacle's `rests_on` has keys from `assumptions.py`:
- "complete": the cluster has only the user's objects; "nodes": it has the nodes that we invented.
- "imitation": an image behaves like our imitation of it; "simple": images are simplified.
- "registry": an image is the well-known one of its name; "empty": no node has pulled it yet.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.kube.api.culprits import list_containers
from k8sedu.kube.api.errors import Culprit
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.object_history import is_ready
from k8sedu.kube.apiserver.printing.pod_cells import pod_cells
from k8sedu.kube.controllers.deployments.replicaset import is_active
from k8sedu.kube.controllers.storage.persistent_volumes import claims_of
from k8sedu.kube.kubelet.records import Trouble
from k8sedu.kube.kubelet.registry import knows_image
from k8sedu.kube.kubelet.views.probe_causes import list_probe_causes
from k8sedu.kube.proxy.views.in_cluster.causes import NODE_FAILURES
from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.explain.culprits import UnboundClaim, find_unbound_claim, list_culprits
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.scheduler.state.terms import terms_of
from k8sedu.kube.views.journey.facts import Facts, Obstacle
from k8sedu.kube.views.journey.manifests import Excerpt, list_fields
from k8sedu.kube.views.journey.outages import describe_outage, have_nodes_changed
from k8sedu.kube.views.looks import POD_LOOKS
from k8sedu.kube.views.one_pod.pending import explain_no_attempt, find_cause
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say, sentences
from k8sedu.stage.scenes.axis import duration

PENDING = as_bilingual("Pending")
UNMET = Words("no node meets this", "没有节点满足")
REPELS = Words("keeps the Pod away", "排斥该 Pod")
FAILS = Words("fails", "失败")
CAUSES = {
    "refusal": ("The kubelet reports: {x}.", "kubelet 报告：{x}。"),
    "probe": (
        "The kubelet reports for container {name}: {x}.",
        "kubelet 对容器 {name} 报告：{x}。",
    ),
    "exit": (
        "In this run, container {name} exits with code {x}.",
        "在这次运行中，容器 {name} 退出，退出码为 {x}。",
    ),
    "completion": (
        "In this run, container {name} exits with code 0, and restartPolicy: Always restarts it.",
        "在这次运行中，容器 {name} 正常退出，而 restartPolicy: Always 会不断重启它。",
    ),
    "wait": (
        "Its init container {name} still runs at {time}.",
        "到 {time} 时，Init 容器 {name} 仍未结束。",
    ),
    "forecast": ("The image {image} is likely wrong.", "镜像 {image} 可能有误。"),
}
"""Kind of `Trouble` → the templates of its sentence, in English and Chinese."""
MULTI_NODE_MODES = frozenset({"ReadWriteMany", "ReadOnlyMany"})
FIRST_ATTEMPT_TIMEOUT_US = 500_000
"""A working scheduler has tried a new Pod within this time."""


def describe_unfinished(facts: Facts, station: str, headline: Words) -> Obstacle:
    """Return the obstacle of a journey that the run is too short for."""
    end = say("The run ends at {x}.", "运行在 {x} 结束。", x=duration(facts.run.duration_us))
    obstacle = Obstacle(station, Words("not yet", "尚未"), headline, end, outcome="unfinished")
    if outage := describe_outage(facts, station):
        return obstacle._replace(cause=sentences(outage, end))  # a longer run would not help
    return obstacle._replace(is_final=False)


def diagnose_scheduling(facts: Facts) -> Obstacle | None:
    """Return why the Pod has no node."""
    pod = facts.pod
    if pod is None or pod.spec.node_name or is_deleted(facts):
        return None
    headline = facts.say("{pod} stays Pending", "{pod} 保持 Pending")
    attempt = facts.witness.find_attempt(pod)
    pod_history = facts.lineage[-1]
    age_us = facts.run.duration_us - pod_history[0].time_us
    was_tried = attempt.repeats > 0
    if not was_tried and age_us > FIRST_ATTEMPT_TIMEOUT_US:
        reason, consequence = explain_no_attempt(pod)
        if pod.spec.scheduler_name == "default-scheduler" and not pod.spec.scheduling_gates:
            consequence = describe_outage(facts, "scheduler") or consequence
        cause = sentences(say("Cause: {x}.", "原因：{x}。", x=reason), consequence)
        evidence = facts.quote(
            PENDING, Culprit(pod, "spec.schedulingGates[0]", "spec.schedulerName")
        )
        rests_on = () if pod.spec.scheduler_name == "default-scheduler" else ("complete",)
        return Obstacle(
            station="scheduler",
            mark=PENDING,
            headline=headline,
            cause=cause,
            evidence=evidence,
            rests_on=rests_on,
        )
    verdicts = attempt.explanation.verdicts
    cause_by_node = {
        name: find_cause(attempt, name) for name in verdicts if not verdicts[name].is_success
    }
    is_on_its_way = attempt.explanation.node or attempt.explanation.nominated_node
    if is_on_its_way or not (was_tried and cause_by_node):
        return describe_unfinished(facts, "scheduler", headline)
    node_counts = Counter(cause_by_node.values()).most_common()
    phrases = (
        say("{why} ({nodes})", "{why}（{n} 个节点）", why=reason, nodes=plural(n, "node"), n=n)
        for reason, n in node_counts
    )
    cause = _date_rejections(facts, attempt, join_with_commas(phrases))
    # Take the evidence from one node for each cause, the most common cause first.
    sample_nodes = [
        next(name for name in cause_by_node if cause_by_node[name] == reason)
        for reason, _ in node_counts
    ]
    # Most control planes have a taint, and it is seldom the line to change.
    sample_nodes.sort(key=lambda name: verdicts[name].plugin == "TaintToleration")
    main_verdict = verdicts[sample_nodes[0]]
    awaits_others = reasons.AFFINITY_UNMET in main_verdict.reasons
    obstacle = Obstacle(
        "scheduler", PENDING, headline, cause, rests_on=("nodes",), awaits_others=awaits_others
    )
    if main_verdict.plugin.startswith("Volume") and (claim := find_unbound_claim(attempt)):
        return _describe_claim(facts, obstacle, claim)
    if main_verdict.plugin == "NodeAffinity" and len(node_counts) == 1:
        obstacle = facts.ask_for(obstacle, "Node")
    if awaits_others and (doubt := _describe_undefined_class(facts)):
        # The user's cluster may schedule the other Pod, and then this one.
        obstacle = obstacle._replace(outcome="unfinished", cause=sentences(cause, doubt))
        obstacle = facts.ask_for(obstacle, "StorageClass")
    return obstacle._replace(evidence=_quote_rejections(facts, attempt, sample_nodes))


def _date_rejections(facts: Facts, attempt: ObservedAttempt, rejections: Words) -> Words:
    """Return why no node fits, in the past tense if that may have changed since the attempt."""
    since = describe_outage(facts, "scheduler")
    if since is None and have_nodes_changed(facts, attempt):
        since = Words("The nodes have changed since.", "此后节点有了变化。")
    if since is None:
        return say("No node fits: {x}.", "没有合适的节点：{x}。", x=rejections)
    forms = "At {time}, no node fitted: {x}.", "{time} 时没有合适的节点：{x}。"
    return sentences(say(*forms, time=duration(attempt.time_us), x=rejections), since)


def _list_awaited_pods(facts: Facts) -> list[Pod]:
    """Return the Pods that the Pod's affinity asks for, and that have no node themselves."""
    pod = facts.pod
    terms = terms_of(pod.spec.affinity, pod.namespace, pod.labels).required_affinity
    return [
        other
        for other in facts.state.pods
        if not other.spec.node_name
        and any(
            term.matches(other.namespace, other.labels, _read_namespace_labels(facts, other))
            for term in terms
        )
    ]


def _describe_undefined_class(facts: Facts) -> Words | None:
    """Return which of the awaited Pods needs a StorageClass that the files do not define."""
    for other in _list_awaited_pods(facts):
        claim = find_unbound_claim(facts.witness.find_attempt(other))
        if claim and claim.missing and claim.missing.kind == "StorageClass":
            forms = (
                "{pod} is waiting for the StorageClass {x}.",
                "{pod} 正在等待 StorageClass {x}。",
            )
            return say(*forms, pod=other.name, x=claim.missing.name)
    return None


def _read_namespace_labels(facts: Facts, pod: Pod) -> Mapping[str, str]:
    namespaces: dict[str, Mapping[str, str]] = {
        namespace.name: namespace.labels for namespace in facts.histories.list_objects("Namespace")
    }
    # The built-in namespaces have no history, and only the label that the API server adds.
    return namespaces.get(pod.namespace, {"kubernetes.io/metadata.name": pod.namespace})


def _quote_rejections(
    facts: Facts, attempt: ObservedAttempt, nodes: Sequence[str]
) -> tuple[Excerpt, ...]:
    """Return the lines because of which the scheduler has rejected these nodes."""
    pod = facts.pod
    node_objects = filter(None, map(attempt.objects["Node"].get, nodes))
    namespace_labels = _read_namespace_labels(facts, pod)
    culprits = [
        culprit
        for node in node_objects
        for culprit in list_culprits(attempt, node, facts.state.pods, namespace_labels)
    ]
    pod_culprits = [culprit for culprit in culprits if culprit.object.KIND == "Pod"]
    node_culprits = [culprit for culprit in culprits if culprit.object.KIND == "Node"]
    own_culprits = [culprit for culprit in pod_culprits if culprit.object.key == pod.key]
    other_culprits = [culprit for culprit in pod_culprits if culprit.object.key != pod.key]
    evidence = facts.quote(UNMET, *own_culprits) + facts.quote(REPELS, *other_culprits)
    evidence += facts.quote(Words("on this node", "该节点的设置"), *node_culprits)
    # The picture has room for two excerpts.
    return (evidence + quote_replicas(facts))[:2]


def _describe_claim(facts: Facts, obstacle: Obstacle, claim: UnboundClaim) -> Obstacle:
    note = Words("no volume", "没有卷")
    evidence = facts.quote(note, *claim.culprits, missing=claim.missing)
    obstacle = obstacle._replace(evidence=evidence, rests_on=("complete",), missing=claim.missing)
    if claim.missing and claim.missing.kind == "StorageClass":
        # A cloud provides classes that no manifest defines.
        return facts.ask_for(obstacle._replace(outcome="unfinished"), "StorageClass")
    claim_field = claim.culprits[0]
    if claim.volume and claim_field.field == "spec.storageClassName" and not evidence:
        # Neither side names a class, so they differ only because this cluster has a default.
        evidence = facts.quote(
            note, Culprit(claim_field.object, "spec.volumeName", "spec.selector")
        )
        unknown = Words("whether you have a default StorageClass", "StorageClass 是否有默认值")
        return facts.doubt(obstacle._replace(evidence=evidence), unknown)
    return facts.doubt(obstacle, claim.provisioner) if claim.provisioner else obstacle


def quote_replicas(facts: Facts) -> tuple[Excerpt, ...]:
    """Return the line with the number of replicas, if there was room for some of them."""
    owner = facts.pod.controller if facts.pod else None
    if not owner or not any(
        pod.spec.node_name and pod.controller == owner for pod in facts.state.pods
    ):
        return ()
    return facts.quote(
        Words("only some fit", "只放得下一部分"), Culprit(facts.root, "spec.replicas")
    )


def diagnose_kubelet(facts: Facts) -> Obstacle | None:
    """Return why a Pod with a node is not ready."""
    pod = facts.pod
    if pod is None or pod.status.phase == "Succeeded":
        return None
    # A Job's result counts more than the state of one of its Pods.
    owner = facts.lineage[-2].latest if len(facts.lineage) > 1 else pod
    conditions = owner.status.conditions if owner.kind == "Job" else ()
    job_conditions = {
        condition.type: condition for condition in conditions if condition.status == "True"
    }
    # A Job gets the condition Failed only after its Pods have terminated.
    failure = job_conditions.get("Failed") or job_conditions.get("FailureTarget")
    if failure and failure.reason == "DeadlineExceeded":
        return _describe_deadline(facts, failure.message)
    if "Complete" in job_conditions or (is_deleted(facts) and failure is None):
        return None
    node = facts.state.nodes.get(pod.spec.node_name)
    if node is None or node.failure:
        state = NODE_FAILURES[node.failure] if node else Words("not in the cluster", "不在集群中")
        cause = say(
            "Its node {x} is {state}.", "它的节点 {x} {state}。", x=pod.spec.node_name, state=state
        )
        headline = facts.say("No kubelet answers for {pod}", "没有 kubelet 负责 {pod}")
        mark = Words("no node", "无节点")
        evidence = facts.quote(mark, Culprit(pod, "spec.nodeName"))
        return Obstacle(
            station="kubelet",
            mark=mark,
            headline=headline,
            cause=cause,
            evidence=evidence,
            rests_on=() if node else ("nodes",),
        )
    return _diagnose_containers(facts)


def _describe_deadline(facts: Facts, message: str) -> Obstacle:
    headline = facts.say("{pod} does not finish in time", "{pod} 没有按时完成")
    field = "spec.activeDeadlineSeconds"
    evidence = facts.quote(FAILS, Culprit(facts.root, field, f"spec.jobTemplate.{field}"))
    obstacle = Obstacle(
        station="kubelet",
        mark=FAILS,
        headline=headline,
        cause=as_bilingual(f"{message}."),
        evidence=evidence,
        rests_on=("imitation",),
        outcome="likely fails",
    )
    trouble = facts.witness.find_trouble(facts.pod)
    if trouble:
        return _describe_trouble(facts, trouble, headline)
    image = facts.pod.spec.containers[0].image
    return obstacle if knows_image(image) else facts.doubt(obstacle, image)


def _diagnose_containers(facts: Facts) -> Obstacle | None:
    pod = facts.pod
    trouble = facts.witness.find_trouble(pod)
    if trouble is None and is_ready(pod):
        return None
    status = pod_cells(pod, 0).status
    state = "" if status == "Running" else f" ({status})"
    headline = facts.say("{pod} is not ready{x}", "{pod} 未就绪{x}", x=state)
    if pod.status.message:  # the kubelet has rejected or evicted the whole Pod
        field = "activeDeadlineSeconds" if pod.status.reason == "DeadlineExceeded" else "nodeName"
        evidence = facts.quote(FAILS, Culprit(pod, f"spec.{field}"))
        return Obstacle(
            station="kubelet",
            mark=FAILS,
            headline=headline,
            cause=as_bilingual(pod.status.message),
            evidence=evidence,
        )
    if trouble is None:
        return diagnose_disks(facts, headline) or describe_unfinished(facts, "kubelet", headline)
    if trouble.kind == "forecast":
        headline = facts.say("{pod} would likely not start", "{pod} 很可能无法启动")
    elif trouble.basis == "imitation":
        headline = facts.say("{pod} likely fails{x}", "{pod} 很可能失败{x}", x=state)
    elif is_ready(pod):
        headline = facts.say("A probe of {pod} fails", "{pod} 的探针失败")
    return _describe_trouble(facts, trouble, headline)


def diagnose_disks(facts: Facts, headline: Words) -> Obstacle | None:
    """Return the disk that the Pod waits for because it is not attached to the Pod's node."""
    pod = facts.pod
    claims = {claim.key: claim for claim in facts.histories.list_objects("PersistentVolumeClaim")}
    for claim in filter(None, map(claims.get, claims_of(pod))):
        attachments = {
            attachment.spec.node_name: attachment
            for attachment in facts.histories.list_objects("VolumeAttachment")
            if attachment.spec.source.persistent_volume_name == claim.spec.volume_name
        }
        own = attachments.get(pod.spec.node_name)
        if not attachments or (own and own.status.attached):
            continue
        unfinished = describe_unfinished(facts, "kubelet", headline)
        forms = (
            "The disk of PVC {x} is not attached to {node} yet.",
            "PVC {x} 的磁盘还没有挂接到 {node}。",
        )
        wait = say(*forms, x=claim.name, node=pod.spec.node_name)
        holders = [
            other
            for other in facts.state.pods
            if other.spec.node_name in attachments
            and claim.key in claims_of(other)
            and is_active(other)
        ]
        if own or not holders or MULTI_NODE_MODES.intersection(claim.spec.access_modes):
            return unfinished._replace(cause=sentences(wait, unfinished.cause))
        cause = say(
            "The disk of PVC {x} can be attached to only one node, and {other} holds it on {node}.",
            "PVC {x} 的磁盘只能挂接到一个节点，而 {other} 正在 {node} 上占用它。",
            x=claim.name,
            other=holders[0].name,
            node=holders[0].spec.node_name,
        )
        evidence = facts.quote(
            Words("one node only", "仅限一个节点"), Culprit(claim, "spec.accessModes")
        )
        if holders[0].spec.restart_policy != "Always":  # it may finish, and release the disk
            return unfinished._replace(cause=sentences(cause, unfinished.cause), evidence=evidence)
        return Obstacle("kubelet", FAILS, headline, cause, evidence, rests_on=("nodes", "storage"))
    return None


def _describe_trouble(facts: Facts, trouble: Trouble, headline: Words) -> Obstacle:
    """Turn the kubelet's record into an obstacle, whose certainty depends on `trouble.basis`: a
    guess leaves the outcome open, an imitated image likely fails, and anything else fails.
    """
    images = {container.name: container.image for _, container in list_containers(facts.pod)}
    image = images.get(trouble.container, "")
    missing = trouble.missing
    note = Words("not found", "找不到") if missing else FAILS
    evidence = facts.quote(note, trouble.culprit, missing=missing)
    cause = _write_cause(facts, trouble, image)
    obstacle = Obstacle(
        station="kubelet",
        mark=FAILS,
        headline=headline,
        cause=cause,
        evidence=evidence,
        missing=missing,
        trouble=trouble,
    )
    if trouble.basis == "guess":
        obstacle = obstacle._replace(rests_on=("simple",), is_final=trouble.kind != "wait")
        unknown = say("how {x} behaves in your cluster", "{x} 在你的集群中的行为", x=image)
        return facts.doubt(obstacle, unknown)
    if trouble.basis == "imitation":
        is_before_start = trouble.kind in {"refusal", "forecast"}
        is_pull = is_before_start and trouble.culprit.field.endswith(".image")
        rests_on = ("registry", "simple") if is_pull else ("imitation", "simple")
        obstacle = obstacle._replace(rests_on=rests_on, outcome="likely fails")
    elif trouble.culprit.field.endswith(".imagePullPolicy"):
        obstacle = obstacle._replace(rests_on=("empty",))
    if missing is None:
        return obstacle
    # A missing object may exist elsewhere, but a missing key is a fault of the user's own object.
    obstacle = obstacle._replace(rests_on=() if missing.key else ("complete",))
    return facts.doubt_absence(obstacle, missing.kind, [missing.name])


def _write_cause(facts: Facts, trouble: Trouble, image: str) -> Words:
    forms = CAUSES[trouble.kind]
    if trouble.kind == "forecast" and trouble.log:
        forms = "{image} would exit at once.", "{image} 会立即退出。"
    message = trouble.message.removeprefix("Error: ").strip().rstrip(".:")
    if trouble.kind == "probe":  # it can be the output of a command
        message = facts.hide_secrets(message)
    time = duration(facts.run.duration_us)
    cause = say(*forms, x=message, name=trouble.container, image=image, time=time)
    if trouble.overload is not None:
        return sentences(cause, *list_probe_causes(trouble.overload.to_frame(0)))
    if trouble.missing and trouble.missing.kind == "Service":
        forms = (
            "It looks up {x}, but no Service has that name.",
            "它查询 {x}，但没有这个名字的 Service。",
        )
        return sentences(cause, say(*forms, x=trouble.missing.name))
    return cause


def is_deleted(facts: Facts) -> bool:
    """Return whether the Pod is terminating or gone."""
    pod_history = facts.lineage[-1]
    return bool(facts.pod.metadata.deletion_timestamp) or pod_history[-1].is_gone


def has_ended_early(facts: Facts) -> bool:
    """Return whether the Pod has left its route: it was deleted, or has failed and been retried."""
    return is_deleted(facts) or facts.pod.status.phase == "Failed"


def recall_dump(facts: Facts) -> Obstacle | None:
    """Return the failure that a dump of the user's real cluster records, if there is one."""
    root = facts.root
    pod_document = facts.manifests.failing.get((root.namespace, root.name))
    if pod_document is None or facts.pod is None:
        return None
    pod: Any = pod_document.object
    status = pod_cells(pod, 0).status
    fields = [path for path, _ in list_fields(pod_document.document) if path.startswith("status.")]
    path = next((path for path in fields if path.endswith(".reason")), "status.phase")
    mark = POD_LOOKS["Running"].words  # the words for a Pod that is not ready
    return Obstacle(
        station="kubelet" if pod.spec.node_name else "scheduler",
        mark=mark,
        headline=say(
            "In your dump, a Pod of {x} is not ready", "导出文件中 {x} 有 Pod 未就绪", x=root.name
        ),
        cause=say(
            "Its status is {x}. The simulated Pod does not fail, so check the assumptions below.",
            "它的状态是 {x}。模拟的 Pod 没有失败，请检查下面的假设。",
            x=status,
        ),
        evidence=(facts.manifests.quote(pod_document, path, mark),),
    )
