"""The controls that edit the new Pod. The options of their lists depend on the cluster."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from k8sedu.kube.api import manifest
from k8sedu.kube.api.manifest_words import write_in_chinese
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.pod_resources import whole
from k8sedu.kube.apiserver.admission_plugins.pods import NODE_FAILURE_TAINTS
from k8sedu.kube.scheduler.builders import HOSTNAME
from k8sedu.kube.scheduler.frames import JOB, frame_of
from k8sedu.kube.scheduler.sim.inputs import name_priority_class
from k8sedu.kube.scheduler.sim.live import LiveRecord
from k8sedu.kube.scheduler.sim.pod_fields import ANY_TAINT, SHORT_KEYS
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.kube.scheduler.views.live.boards import list_own_taints
from k8sedu.language import Words, say
from k8sedu.limits import MIB
from k8sedu.stage.animation.document import Button, Choice, Control, Slider, TextBox
from k8sedu.stage.widgets.running_lab import LabActionError
from k8sedu.trace import Frozen, Trace

CREATE = Button("place", Words("create the Pod", "创建 Pod"))
EDITS = frozenset(
    {"cpu", "memory", "priority", "template", "manifest"}
    | {"tolerations", "node_affinity", "pod_affinity", "spread"}
)
UNITS = {"cpu": "m", "memory": "Mi", "priority": ""}
PRIORITIES = ("0", "100", "500", "1000")
MAX_OPTIONS = 8
"""How many labels, applications or templates a list offers."""
WRITTEN = "written"
AS_WRITTEN = WRITTEN, Words("as in the manifest", "见清单")


class Rule(NamedTuple):
    """An option of a list, with the field of `create` that it sets."""

    name: str
    label: Words
    field: str
    value: str


class RuleList(NamedTuple):
    """A list of rules, of which the Pod has at most one."""

    label: Words
    fields: tuple[str, ...]
    rules: list[Rule]

    def build_choice(self, control: str, draft: PodLine) -> Choice:
        """Return the list with the draft's rule selected."""
        options = [("none", Words("none", "无")), *((rule.name, rule.label) for rule in self.rules)]
        current = [(field, draft.fields[field]) for field in self.fields if field in draft.fields]
        matches = (rule.name for rule in self.rules if [(rule.field, rule.value)] == current)
        selected = next(matches, WRITTEN) if current else "none"
        if selected == WRITTEN or any(map(draft.has_in_rest, self.fields)):
            return Choice(control, self.label, (*options, AS_WRITTEN), WRITTEN)
        return Choice(control, self.label, tuple(options), selected)

    def apply_option(self, draft: PodLine, option: str) -> PodLine:
        """Return the draft with this rule instead of its own."""
        check_option(option, ["none", *(rule.name for rule in self.rules)])
        chosen = {rule.field: rule.value for rule in self.rules if rule.name == option}
        return draft.change_fields(dict.fromkeys(self.fields, "") | chosen)


def check_option(option: str, options: list[str]) -> None:
    """Raise a LabActionError unless a list has this option."""
    if option not in options:
        raise LabActionError(f"got {option!r:.60}, expected one of {', '.join(options)}.")


def list_pod_controls(draft: PodLine, run: Trace) -> Iterator[Control]:
    """Yield the controls for a draft, the most useful first."""
    pod = draft.build_pod()
    requests = whole(pod.spec.containers[0].resources.requests)
    capacities = [machine.capacity for machine in run.parameters.machines.values()]
    most = {
        name: max(amounts.get(name, 0) for amounts in (requests, *capacities)) for name in UNITS
    }
    label = Words("new Pod: CPU request", "新 Pod：CPU 请求")
    yield Slider("cpu", label, 0, most["cpu"], 100, requests.get("cpu", 0), "{}m")
    yield CREATE
    label = Words("memory request", "内存请求")
    yield Slider(
        "memory", label, 0, most["memory"] // MIB, 256, requests.get("memory", 0) // MIB, "{}Mi"
    )
    priority = draft.fields.get("priority", "0")
    priorities = tuple((value, value) for value in sorted({*PRIORITIES, priority}, key=int))
    yield Choice("priority", Words("priority", "优先级"), priorities, priority)
    for control, rules in _build_rule_lists(run).items():
        yield rules.build_choice(control, draft)
    templates = tuple((name, name) for name in dict.fromkeys([*_list_templates(run), draft.stem]))
    yield Choice("template", Words("new Pod like", "新 Pod 仿照"), templates, draft.stem)
    label = Words("Pod manifest (Ctrl+Enter applies it)", "Pod 清单（Ctrl+Enter 应用）")
    yield TextBox("manifest", label, manifest.to_yaml(pod))


def edit_draft(draft: PodLine, run: Trace, control: str, value: object) -> PodLine:
    """Return the draft after a control has got this value.

    Raises:
        K8sEduError: the value is not valid.
    """
    text = str(value)
    if control in UNITS:
        number = str(value or 0).removesuffix(".0")
        if control == "priority":
            pod = draft.build_pod()
            draft = PodLine.of(pod.evolve(spec=pod.spec.without("priority_class_name")))
        draft = draft.change_fields({control: "" if number == "0" else number + UNITS[control]})
    elif control == "manifest":
        draft = _read_manifest(text)
    elif control == "template":
        templates = _list_templates(run)
        check_option(text, list(dict.fromkeys([*templates, draft.stem])))
        draft = copy_pod(run, templates[text]) if text in templates else draft
    elif text != WRITTEN:
        draft = _build_rule_lists(run)[control].apply_option(draft, text)
    return PodLine.parse(draft.format())


def record_choice(choices: Frozen, control: str, value: object) -> Frozen:
    """Return what the reader has set by hand after an edit. A manifest replaces all of it."""
    if control == "manifest":
        return Frozen()
    return choices if control == "template" else Frozen({**choices, control: str(value or 0)})


def apply_choices(draft: PodLine, run: Trace, choices: Mapping[str, str]) -> PodLine:
    """Return the draft with what the reader has set by hand."""
    for control, value in choices.items():
        # An option can be gone, such as the toleration of a taint that has been removed.
        with suppress(LabActionError):
            draft = edit_draft(draft, run, control, value)
    return draft


def copy_pod(run: Trace, task: str) -> PodLine:
    """Return the line for a Pod like those of a task, without what the run has added to them."""
    record = LiveRecord.of(run)
    part = record.parts[task]
    pod = Pod.of(part.document)
    defaults = [(key, record.simulation.settings.toleration_s) for key in NODE_FAILURE_TAINTS]
    tolerations = (
        entry
        for entry in pod.spec.tolerations
        if (entry.key, entry.toleration_seconds) not in defaults
    )
    spec = pod.spec.evolve(tolerations=tuple(tolerations))
    if spec.priority_class_name.startswith(name_priority_class(part.job.priority)):
        spec = spec.without("priority_class_name").evolve(priority=part.job.priority)
    return PodLine.of(pod.evolve(spec=spec if spec.priority else spec.without("priority")))


def _read_manifest(text: str) -> PodLine:
    try:
        objects = manifest.load(text, "pod.yaml", strict=True)
    except manifest.ManifestError as error:
        raise LabActionError(Words(str(error), write_in_chinese(error)).in_()) from None
    if len(objects) != 1 or not isinstance(objects[0], Pod):
        kinds = ", ".join(item.kind for item in objects)
        english = f"got {kinds or 'nothing'}, expected a single Pod."
        raise LabActionError(Words(english, "清单中应当只有一个 Pod。").in_())
    if objects[0].spec.node_name:
        sentence = say(
            "nodeName bypasses the scheduler, so there would be nothing to preview.",
            "nodeName 会绕过调度器，因此无法预览。",
        )
        raise LabActionError(sentence.in_())
    return PodLine.of(objects[0])


def _list_templates(run: Trace) -> dict[str, str]:
    """Return the name that some Pods share → the task of the first of them."""
    templates: dict[str, str] = {}
    for task, part in LiveRecord.of(run).parts.items():
        stem = PodLine(part.document["metadata"]["name"]).stem
        if stem != JOB and len(templates) < MAX_OPTIONS:
            templates.setdefault(stem, task)
    return templates


def _build_rule_lists(run: Trace) -> dict[str, RuleList]:
    pod_fields = "apart", "prefer-apart", "near", "prefer-near"
    return {
        "tolerations": RuleList(
            Words("tolerates", "容忍"), ("tolerates",), [*_list_tolerations(run)]
        ),
        "node_affinity": RuleList(
            Words("node affinity", "节点亲和性"), ("on", "prefer-on"), [*_list_node_rules(run)]
        ),
        "pod_affinity": RuleList(
            Words("rule about other Pods", "关于其他 Pod 的规则"),
            pod_fields,
            [*_list_pod_rules(run)],
        ),
        "spread": RuleList(
            Words("spread", "分布"), ("spread", "prefer-spread"), [*_list_spread_rules()]
        ),
    }


def _list_tolerations(run: Trace) -> Iterator[Rule]:
    nodes = frame_of(run[-1]).more.nodes.values()
    for key in sorted({key for node in nodes for key in list_own_taints(node)}):
        yield Rule(key, say("taint {x}", "污点 {x}", x=key), "tolerates", key)
    yield Rule("everything", Words("every taint", "所有污点"), "tolerates", ANY_TAINT)


def _list_node_rules(run: Trace) -> Iterator[Rule]:
    nodes = frame_of(run[-1]).more.nodes.values()
    labels = {
        (key, value) for node in nodes for key, value in node.labels.items() if key != HOSTNAME
    }
    for key, value in sorted(labels)[:MAX_OPTIONS]:
        name = f"{key.rpartition('/')[2]}={value}"
        # In a line, a bare `zone` stands for the well-known label, so a slash marks one's own.
        spelling = f"/{key}" if key in SHORT_KEYS.values() else SHORT_KEYS.get(key, key)
        yield from _pair_rules(
            (f"must {name}", f"rather {name}"), name, "on", f"{spelling}={value}"
        )


def _list_pod_rules(run: Trace) -> Iterator[Rule]:
    per_node = Words("one replica per node", "每节点一个副本")
    yield from _pair_rules(("apart", "rather apart"), per_node, "apart", "node")
    if not any("zone" in machine.attributes for machine in run.parameters.machines.values()):
        return
    per_zone = Words("one replica per zone", "每区一个副本")
    yield from _pair_rules(("zone apart", "rather zone apart"), per_zone, "apart", "zone")
    apps = {pod.labels["app"] for pod in run.parameters.pods.values() if "app" in pod.labels}
    for app in sorted(apps)[:MAX_OPTIONS]:
        label = say("a zone with {x}", "区内有 {x}", x=app)
        yield from _pair_rules((f"near {app}", f"preferred: near {app}"), label, "near", app)


def _list_spread_rules() -> Iterator[Rule]:
    for domain, domains in (("zone", Words("zones", "可用区")), ("node", Words("nodes", "节点"))):
        label = say("across {x}, maxSkew 1", "跨{x}，maxSkew 1", x=domains)
        names = f"{domain} DoNotSchedule", f"{domain} ScheduleAnyway"
        yield from _pair_rules(names, label, "spread", domain)


def _pair_rules(
    names: tuple[str, str], label: str | Words, field: str, value: str
) -> Iterator[Rule]:
    """Yield the required and the preferred form of a rule."""
    required, preferred = names
    yield Rule(required, say("required: {x}", "必须：{x}", x=label), field, value)
    yield Rule(preferred, say("preferred: {x}", "偏好：{x}", x=label), f"prefer-{field}", value)
