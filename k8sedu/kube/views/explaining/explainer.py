"""Find the thing that a name stands for, and complete its explanation with a picture."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from k8sedu.kube.api.kinds import KINDS_BY_ALIAS
from k8sedu.kube.customers.line import CUSTOMERS
from k8sedu.kube.customers.records import has_customers
from k8sedu.kube.customers.views.explaining.explainer import add_customers, add_pod_customers
from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.kube.views.cluster.budgets import describe_budget
from k8sedu.kube.views.cluster.film import cluster_scene
from k8sedu.kube.views.explaining.entries import (
    describe_chain,
    describe_history,
    describe_obstacle,
    describe_unbound_claim,
    title_object,
    write_state,
)
from k8sedu.kube.views.explaining.machines import (
    NODE_PROCESSES,
    explain_component,
    explain_node,
    list_components,
)
from k8sedu.kube.views.explaining.past import MANAGER, SCHEDULER, Past, read_state, strip_name
from k8sedu.kube.views.explaining.pods import explain_pod
from k8sedu.kube.views.explaining.services import explain_service
from k8sedu.kube.views.explaining.workloads import WORKLOADS, explain_autoscaler, explain_workload
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Answer, Question
from k8sedu.trace.verbs import VerbError

EXPLAINERS: dict[str, Callable[[Past, str], Answer]] = {
    "Node": explain_node,
    "Pod": explain_pod,
    **dict.fromkeys(WORKLOADS, explain_workload),
    "Service": explain_service,
    "HorizontalPodAutoscaler": explain_autoscaler,
}
"""Kind → the function for an object that exists. A name without a kind is tried in this order."""
ALIASES = {
    "scheduler": SCHEDULER,
    **dict.fromkeys(("controller-manager", "controllers"), MANAGER),
    **dict.fromkeys(("api-server", "apiserver"), "kube-apiserver"),
}
ABSENT = Words("does not exist", "不存在")
DELETED = NODE_LOOKS["deleted"].words
NO_OWNER = Words("had no owner that would replace it", "没有属主来替换它")


class RecordExplainer:
    """Explains a cluster from the steps, frames and script of its run."""

    def __init__(self, question: Question) -> None:
        run = question.run
        self.question = question
        self.past = Past(question, self.find_obstacle)
        first_frame = run[0].expect_frame()
        names = [
            f"{kind}/{key}" for kind, group in GROUPS.items() for key in first_frame.get(group, ())
        ]
        names += [f"{kind}/{key}" for kind, key in first_frame.others]
        names += [step.detail.object for step in run if "revision" in step.detail]
        self._objects = list(dict.fromkeys(names))

    def find_obstacle(self, name: str) -> Words | None:  # noqa: ARG002 (a subclass uses the name)
        """Return what stops an object, if the run has not recorded it. A view cannot know."""
        return None

    def list_names(self) -> Iterator[str]:
        """Yield the names of the main objects and of the components."""
        yield from (
            strip_name(name) for name in self._objects if name.partition("/")[0] in EXPLAINERS
        )
        yield from list_components(self.past.frame)

    def explain(self, name: str) -> Answer | None:
        """Return the answer for a component, or for NAME, KIND/NAME or KIND/NAMESPACE/NAME."""
        answer = self._find_answer(name)
        if answer is None:
            return None
        # If there is no room for all, the nearest causes and the lines of the script remain.
        causes = sorted(answer.causes, key=lambda entry: -entry.time_us)
        indexes = [entry.step for entry in causes if entry.step is not None]
        draw = partial(self._draw_step, max(indexes, default=self.past.now.index))
        return self._add_customers(answer._replace(causes=causes, draw=draw), name)

    def _add_customers(self, answer: Answer, text: str) -> Answer:
        """Complete the answer about a Pod, a Service, or a workload that shares its name."""
        if not has_customers(self.past.run):
            return answer
        # Customers can come to a Service that never exists.
        lines = (line for line in self.past.run.script if line.kind == CUSTOMERS.name)
        objects = dict.fromkeys([*self._objects, *(name for x in lines for name in x.targets)])
        for name in _match_objects(text, list(objects)):
            kind, _, key = name.partition("/")
            if kind == "Pod":
                return add_pod_customers(answer, self.question, key)
            if kind == "Service" or kind in WORKLOADS:
                return add_customers(answer, self.question, key)
        return answer

    def _find_answer(self, text: str) -> Answer | None:
        past = self.past
        component = text.lower().replace(" on ", "/").replace(" ", "-").removeprefix("component/")
        component = ALIASES.get(component, component)
        if names := _match_objects(text, self._objects):
            return self._explain_namesakes(names)
        if component in list_components(past.frame):
            return explain_component(past, component)
        process, _, node = component.partition("/")
        is_on_node = process in NODE_PROCESSES and f"Node/{node}" in self._objects
        if is_on_node or component in past.run[-1].expect_frame().components:
            return Answer(write_state(component, Words("not in the cluster", "不在集群中")))
        # A command may have failed to create it.
        targets = [
            target for line in past.run.script if line.kind != "image" for target in line.targets
        ]
        names = _match_objects(text, list(dict.fromkeys(targets)))
        return Answer(write_state(title_object(names[0]), ABSENT), targets=names) if names else None

    def _explain_namesakes(self, names: list[str]) -> Answer:
        """Explain the first of some objects. `web` often names a workload and its Service."""
        existing = (name for name in names if read_state(self.past.now, name))
        name = next((name for name in existing if not name.startswith("Service/")), names[0])
        answer = self._explain_object(name)
        service = "Service/" + name.partition("/")[2]
        targets = (*answer.targets, *names)
        if service == name or service not in names or not read_state(self.past.now, service):
            return answer._replace(targets=targets)
        # The workload's answer already says what is wrong with its Pods.
        is_ready = read_state(self.past.now, name).get("ready")
        service_answer = explain_service(self.past, service) if is_ready else None
        if service_answer is None or not service_answer.causes:
            return answer._replace(targets=targets)
        state = say("{a}; {b}", "{a}；{b}", a=answer.state, b=service_answer.state)
        return Answer(
            state, [*answer.causes, *service_answer.causes], answer.history, targets=targets
        )

    def _explain_object(self, name: str) -> Answer:
        past = self.past
        kind, _, key = name.partition("/")
        life = past.list_life(name)
        state = read_state(past.now, name)
        deletion = past.find_deletion(name)
        if life and life[-1].detail.get("gone"):
            is_bare = kind == "Pod" and not past.read_before(life[-1], name).owner
            gone = write_state(title_object(name), DELETED, NO_OWNER if is_bare else None)
            return Answer(
                gone, describe_chain(past, deletion, life[-1]), describe_history(past, life)
            )
        if not (life or state or (kind, key) in past.frame.others):
            return Answer(write_state(title_object(name), ABSENT))
        if deletion and kind != "Pod":
            causes = describe_chain(past, deletion) + describe_obstacle(past, name)
            return Answer(
                write_state(title_object(name), "Terminating"), causes, describe_history(past, life)
            )
        # Frames leave out a Node without a machine, and the Service of the API server.
        if kind in EXPLAINERS and (state or kind not in GROUPS):
            return EXPLAINERS[kind](past, name)
        return _explain_other_object(past, name)

    def _draw_step(self, index: int) -> Frame:
        step = self.past.steps[index]
        # The picture of the whole run would have room for later nodes and versions.
        earlier = replace(self.past.run, steps=self.past.steps[: index + 1])
        return Frame(step.time_us, step.kind, step.actor, cluster_scene(earlier))


def _explain_other_object(past: Past, name: str) -> Answer:
    """Explain an object of which frames know little."""
    kind, _, key = name.partition("/")
    life = past.list_life(name)
    if kind == "PodDisruptionBudget" and key in past.frame.get("budgets", ()):
        return Answer(describe_budget(past.frame, key), history=describe_history(past, life))
    facts: list[str | Words] = [
        f"{field} {value}" for field, value in read_state(past.now, name).get("fields", ())
    ]
    if kind == "PersistentVolumeClaim" and (disk := past.frame.disks.get(key)):
        facts.append(disk.phase)
    state = write_state(title_object(name), *(facts or [Words("exists", "存在")]))
    return Answer(state, describe_unbound_claim(past, name), describe_history(past, life))


def _match_objects(text: str, objects: list[str]) -> list[str]:
    """Return the objects that a text names, at most one of each kind.

    >>> _match_objects("svc/web", ["Service/default/web", "Deployment/default/web"])
    ['Service/default/web']
    >>> _match_objects("web…5lptw", ["Pod/default/web-7d69448768-5lptw"])
    ['Pod/default/web-7d69448768-5lptw']

    Raises:
        VerbError: it names several objects of the first kind.
    """
    prefix, _, rest = text.replace(" ", "/", 1).partition("/")
    prefix = prefix.lower().partition(".")[0]
    named_kind = KINDS_BY_ALIAS[prefix].KIND.lower() if prefix in KINDS_BY_ALIAS else prefix
    by_kind: dict[str, list[str]] = {kind: [] for kind in EXPLAINERS}
    for name in objects:
        kind, _, key = name.partition("/")
        if _is_spelling(text, key) or (kind.lower() == named_kind and _is_spelling(rest, key)):
            by_kind.setdefault(kind, []).append(name)
    groups = [
        [name for name in names if "/default/" in name] or names
        for names in by_kind.values()
        if names
    ]
    if groups and len(groups[0]) > 1:
        raise VerbError(
            f"{text!r} names several objects, expected one of {', '.join(groups[0][:5])}"
        )
    return [names[0] for names in groups]


def _is_spelling(text: str, key: str) -> bool:
    """Return whether a text is an object's key, its name, or a label with `…` for one of them."""
    start, ellipsis, end = text.replace("...", "…").partition("…")
    if ellipsis:
        return key.endswith(end) and (key.startswith(start) or strip_name(key).startswith(start))
    return bool(text) and text in {key, strip_name(key)}
