"""The verdict on a Pod: one value for the picture, the terminal, JSON and Python."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from k8sedu.kube.apiserver.service_targets import selects
from k8sedu.kube.customers.records import list_reports
from k8sedu.kube.customers.views.words import count_customers
from k8sedu.kube.kubelet.records import Trouble
from k8sedu.kube.views.journey.assumptions import list_assumptions, list_notes, list_unchecked
from k8sedu.kube.views.journey.facts import Facts, Obstacle, Outcome
from k8sedu.kube.views.journey.manifests import LONGEST_LINE, Excerpt, name_object
from k8sedu.kube.views.journey.pod_obstacles import is_deleted
from k8sedu.kube.views.journey.stations import list_versions
from k8sedu.language import Words, join_with_commas, localize, say, sentences
from k8sedu.text.control_characters import one_line

LONGER = Words(
    "For a longer run, use --duration or duration=", "要运行更久，请使用 --duration 或 duration="
)
LOG_LINES = 3
SEMICOLON = Words("; ", "；")


@dataclass(frozen=True, repr=False)
class Verdict:
    """How far a Pod got, why, and what that rests on. `print` shows all of it.

    Each text is a pair: `verdict.cause.en` and `verdict.cause.zh`.

    Attributes:
        pod: The Pod as NAMESPACE/NAME, or empty if none was created.
        outcome: "works", "fails", "likely fails", or "unfinished" if the run cannot tell.
        passed: The stations that the Pod has passed, from "kubectl" to "client".
        stopped_at: The station that stops it, "etcd" if that cannot store a write, or empty.
        headline: What has happened.
        cause: Why.
        evidence: The lines of your manifests that prove it.
        rests_on: The assumptions without which this cause might not apply.
        assumptions: All that the run has assumed, including those.
        unchecked: What a manifest cannot show, or the run does not test.
        notes: How the other workloads fare, and the objects that were rejected or left out.
        container: The container that is stuck, or empty.
        log: The last lines of its log.
        is_final: False if the run ends too early.
    """

    pod: str
    outcome: Outcome
    passed: tuple[str, ...]
    stopped_at: str
    headline: Words
    cause: Words
    evidence: tuple[Excerpt, ...]
    rests_on: tuple[Words, ...]
    assumptions: tuple[Words, ...]
    unchecked: tuple[Words, ...]
    notes: tuple[Words, ...]
    container: str = ""
    log: tuple[str, ...] = ()
    is_final: bool = True

    @property
    def small_print(self) -> tuple[Words, ...]:
        """The assumptions and the notes as sentences, the most important one first."""
        others = [assumption for assumption in self.assumptions if assumption not in self.rests_on]
        sections = (
            ("This cause assumes: {x}.", "这个原因的前提：{x}。", self.rests_on),
            *(("{x}.", "{x}。", [note]) for note in self.notes),
            ("Assumed: {x}.", "假设：{x}。", others),
            ("Not checked: {x}.", "未检查：{x}。", self.unchecked),
        )
        return tuple(
            say(en, zh, x=join_with_commas(items, SEMICOLON)) for en, zh, items in sections if items
        )

    def text(self, language: str | None = None) -> str:
        """Return the verdict for a terminal."""
        return "\n".join(self._write_lines(language))

    def _write_lines(self, language: str | None) -> Iterator[str]:
        def write(words: Words) -> str:
            return one_line(localize(words, language))

        yield write(self.headline)
        yield write(self.cause)
        for excerpt in self.evidence:
            yield f"\n  {one_line(excerpt.file)}, {one_line(excerpt.object)}"
            for number, text in excerpt.lines:
                note = f"   <- {write(excerpt.note)}" if number == excerpt.lines[-1][0] else ""
                indent = " " * (len(text) - len(text.lstrip()))
                yield f"  {number:4} | {indent}{one_line(text.strip())}{note}"
        if self.log:
            yield "\n  " + write(
                say("The log of {x} ends with:", "{x} 的日志结尾：", x=self.container)
            )
            yield from (f"    {one_line(line)}" for line in self.log)
        yield ""
        yield from map(write, self.small_print)

    def to_dict(self, language: str | None = None) -> dict[str, Any]:
        """Return the verdict as plain data in one language, as `--json` prints it."""

        def convert(value: Any) -> Any:
            if isinstance(value, Words):
                return localize(value, language)
            if isinstance(value, Excerpt):
                number, text = value.lines[-1]
                location = {"file": value.file, "object": value.object, "line": number}
                return location | {"text": text.strip(), "note": convert(value.note)}
            return list(map(convert, value)) if isinstance(value, tuple) else value

        return {name: convert(value) for name, value in vars(self).items()}

    def __repr__(self) -> str:
        return self.text()


def write_verdict(facts: Facts, obstacle: Obstacle | None, passed: Sequence[str]) -> Verdict:
    """Return the verdict on a journey that has passed these stations (components). `obstacle` is
    what stops the Pod, or None if it works.
    """
    assumed = list_assumptions(facts, obstacle, passed)
    headline, cause = (
        (obstacle.headline, obstacle.cause) if obstacle else _describe_end(facts, passed)
    )
    if obstacle is None and (call := _describe_failed_call(facts)):
        headline = Words(
            "The journey succeeds, but a container’s call fails", "旅程顺利，但有容器的调用失败"
        )
        cause = sentences(call, cause)
    elif obstacle is None and (losses := _describe_lost_customers(facts)):
        headline = Words("The journey succeeds, but customers are lost", "旅程顺利，但有顾客流失")
        cause = sentences(cause, losses)
    elif obstacle is None and "commands" in assumed:  # the picture folds the assumptions away
        cause = sentences(
            cause, Words("Its command is only assumed to work.", "它的命令只是被假定为正常。")
        )
    trouble = obstacle.trouble if obstacle else None
    is_final = obstacle is None or obstacle.is_final
    pod_key = facts.pod.key if facts.pod and not facts.rejection else ""
    premise_keys = obstacle.rests_on if obstacle else ()
    premises = tuple(assumed[key] for key in premise_keys if key in assumed)
    duration_hint = () if is_final else (LONGER,)
    notes = (*facts.others, *duration_hint, *list_notes(facts))
    container = trouble.container if trouble else ""
    log = _quote_log(facts, trouble) if trouble else ()
    return Verdict(
        pod=pod_key,
        outcome=obstacle.outcome if obstacle else "works",
        passed=tuple(passed),
        stopped_at=_name_stop(obstacle),
        headline=headline,
        cause=cause,
        evidence=obstacle.evidence if obstacle else (),
        rests_on=premises,
        assumptions=tuple(assumed.values()),
        unchecked=list_unchecked(facts),
        notes=notes,
        container=container,
        log=log,
        is_final=is_final,
    )


def _describe_failed_call(facts: Facts) -> Words | None:
    """Describe a failed call of any Pod. It is not an obstacle: a policy may intend it."""
    for pod in filter(None, (facts.pod, *facts.state.pods)):
        hosts, targets = facts.witness.list_failed_calls(pod)
        if hosts:
            forms = (
                "{pod} cannot resolve {x} from the namespace {namespace}.",
                "{pod} 在命名空间 {namespace} 中无法解析 {x}。",
            )
            return say(
                *forms, pod=pod.name, x=facts.hide_secrets(hosts[0]), namespace=pod.namespace
            )
        if targets:
            forms = (
                "The last connection from {pod} to {x} has failed.",
                "{pod} 最近一次连接 {x} 失败。",
            )
            return say(*forms, pod=pod.name, x=facts.hide_secrets(targets[0]))
    return None


def _describe_lost_customers(facts: Facts) -> Words | None:
    """Count the customers that the Service has lost. A journey does not wait in their queues."""
    reports = list_reports(facts.run, facts.service.key) if facts.service else []
    if not reports or not reports[-1].total_lost:
        return None
    return say(
        'The Service has lost {customers}, and explain("{name}") says why.',
        '这个 Service 流失了 {customers}，explain("{name}") 会说明原因。',
        customers=count_customers(reports[-1].total_lost),
        name=reports[-1].service.removeprefix("default/"),
    )


def _quote_log(facts: Facts, trouble: Trouble) -> tuple[str, ...]:
    """Return the last distinct lines. Secrets are hidden, because a verdict is often shared."""
    text = "\n".join(trouble.log or facts.witness.read_log(facts.pod, trouble.container))
    lines = [line.strip() for line in facts.hide_secrets(text).splitlines() if line.strip()]
    latest = list(dict.fromkeys(reversed(lines)))[:LOG_LINES]
    return tuple(line[:LONGEST_LINE] for line in reversed(latest))


def _name_stop(obstacle: Obstacle | None) -> str:
    if obstacle is None:
        return ""
    return "etcd" if obstacle.refuser == "etcd" else obstacle.station


def _has_completed(facts: Facts) -> bool:
    """Return whether the Pod has succeeded by itself. A deleted server also exits with code 0."""
    pods = (version.object for version in list_versions(facts.lineage[-1]))
    return any(
        pod.status.phase == "Succeeded" and not pod.metadata.deletion_timestamp for pod in pods
    )


def _describe_end(facts: Facts, passed: Sequence[str]) -> tuple[Words, Words]:
    """Return the headline and the explanation for a journey without an obstacle."""
    headline = Words("Nothing fails under these assumptions", "在这些假设下没有故障")
    pod = facts.pod
    service = facts.service
    if pod is None:
        name = name_object(facts.root)
        forms = "{x} is stored in etcd, and has no Pod.", "{x} 已存入 etcd，它没有 Pod。"
        if facts.lineage[0][-1].is_gone:
            forms = "{x} was deleted before the end of the run.", "{x} 在运行结束前被删除。"
        return headline, say(*forms, x=name)
    if _has_completed(facts):
        forms = "{pod} has completed on {node}.", "{pod} 已在 {node} 上运行完成。"
    elif is_deleted(facts):
        forms = "{pod} was deleted before the end of the run.", "{pod} 在运行结束前被删除。"
    elif pod.status.phase == "Failed":
        forms = "{pod} has failed, but its Job is complete.", "{pod} 失败了，但它的 Job 已经完成。"
    elif service is None or not selects(service, pod):
        forms = (
            "{pod} is ready on {node}. No Service selects it.",
            "{pod} 在 {node} 上就绪。没有 Service 选中它。",
        )
    elif "client" in passed:
        forms = "{pod} is ready, and Service {x} leads to it.", "{pod} 已就绪，Service {x} 通向它。"
    else:
        forms = (
            "{pod} is ready, and Service {x} lists its address.",
            "{pod} 已就绪，Service {x} 列出了它的地址。",
        )
    return headline, facts.say(*forms, node=pod.spec.node_name, x=service.name if service else "")
