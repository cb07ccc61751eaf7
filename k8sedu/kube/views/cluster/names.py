"""The short names of components and objects in captions. A Pod's name has about 20 characters, but
five are enough to tell Pods apart.
"""

import re
from collections import Counter
from functools import lru_cache

from k8sedu.kube.controllers.registry import CONTROLLERS, controller_display_name
from k8sedu.kube.sim.frame_groups import GROUPS
from k8sedu.language import Words, inflect
from k8sedu.stage.layout.labels import Labels, label_name, label_names
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.trace import Frozen, Step, Trace

POD_ROOM = 77.0
"""The width of a Pod's label, unless its node is crowded."""


def actor_name(actor: str) -> Words:
    """Return the name of an actor for the beginning of a sentence.

    >>> (
    ...     actor_name("deployment-controller").en,
    ...     actor_name("kubelet/node-2").en,
    ...     actor_name("kubelet/node-2").zh,
    ... )
    ('The Deployment controller', 'The kubelet on node-2', 'node-2 上的 kubelet')
    """
    component, _, node = actor.partition("/")
    if node:
        return Words(
            f"The {component} on {node}" if component != "kube-proxy" else f"kube-proxy on {node}",
            f"{node} 上的 {component}",
        )
    if component == "kube-scheduler":
        return Words("The scheduler", "调度器")
    if component in CONTROLLERS or component.endswith("-controller"):
        controller_name = controller_display_name(component)
        return Words(f"The {controller_name.en}", controller_name.zh)
    return Words(actor, actor)


def sender_of(trace: Trace, step: Step) -> str:
    """Return the actor of a step. All external programs share the actor `kubectl`, so for their
    requests and writes, return the program, such as "helm".
    """
    if step.actor != "kubectl":
        return step.actor
    # Only a command records its program, so a write looks at the command that caused it.
    cause = step.detail.get("because", -1)
    command = trace[cause] if step.kind != "command" and 0 <= cause < len(trace) else step
    return label_name(command.detail.get("program", step.actor))


def caption_with_actor(actor: str, en: str, zh: str) -> Words:
    """Return a sentence that begins with its actor."""
    subject = actor_name(actor)
    # Chinese text needs a space only after a Latin name.
    zh_space = " " if subject.zh[-1].isascii() else ""
    return Words(f"**{subject.en}** {en}", f"**{subject.zh}**{zh_space}{zh}")


def is_request(text: str) -> bool:
    """Return whether a command is an HTTP request from a real client, such as kubectl or helm.

    >>> is_request("POST secrets"), is_request("delete pod web")
    (True, False)
    """
    return text.startswith(("GET ", "POST ", "PUT ", "PATCH ", "DELETE "))


def format_as_typed(text: str) -> str:
    """Return a command in the form that you would type in a terminal. A scenario may leave out
    `kubectl` and `-f`. An HTTP request is not a kubectl command, and stays as it is.

    >>> format_as_typed("apply web.yaml"), format_as_typed("rollout undo deployment/web")
    ('kubectl apply -f web.yaml', 'kubectl rollout undo deployment/web')
    >>> format_as_typed("POST secrets")
    'POST secrets'
    """
    if is_request(text):
        return text
    words = text.removeprefix("kubectl ").split()
    if (
        words[:1] == ["apply"]
        and len(words) > 1
        and not any(word.startswith(("-", "--filename")) for word in words)
    ):
        words.insert(1, "-f")
    return " ".join(("kubectl", *words))


def label_object(name: str) -> str:
    """Return the label of an object in a sentence, without the namespace `default`."""
    return label_name(name.removeprefix("default/"))


@lru_cache(maxsize=64)
def label_objects(keys: tuple[str, ...], width: float) -> Labels:
    """Return key → label for objects of one kind. A namespace is shown only where it is needed.

    >>> list(label_objects(("default/web-7d69448768-5lptw", "a/db-0", "b/db-0"), 77).values())
    ['web…5lptw', 'a/db-0', 'b/db-0']
    """
    names = {key: key.rpartition("/")[2] for key in keys}
    uses = Counter(names.values())
    names |= {key: key.removeprefix("default/") for key in keys if uses[names[key]] > 1}
    # Labels drop a prefix that all names share. Adding an empty name prevents that, so that the
    # replicas of a workload keep its name.
    labels = label_names(("", *names.values()), width)
    return Labels({key: labels[name] for key, name in names.items()})


def label_pods(trace: Trace, width: float = POD_ROOM) -> Labels:
    """Return the labels of all Pods of a run, for its film and its charts."""
    keys = [key for kind, key in map(object_of, trace.where("create")) if kind == "Pod"]
    first_and_last_keys = (
        key for step in (trace[0], trace[-1]) for key in step.expect_frame().pods
    )
    return label_objects((*keys, *first_and_last_keys), width)


def label_image(image: str) -> str:
    """Return an image without its registry and its digest.

    >>> label_image("registry.example/shop/web:2@sha256:0f1e")
    'web:2'
    """
    return label_name(image.partition("@")[0].rpartition("/")[2], 150)


@lru_cache(maxsize=64)
def label_nodes(names: tuple[str, ...], width: float) -> Labels:
    """Return the labels of nodes. If there is little room, only their last numbers remain.

    >>> [list(label_nodes(("node-9", "node-10"), width).values()) for width in (60, 20)]
    [['node-10', 'node-9'], ['9', '10']]
    """
    labels = label_names(names, width)
    if all("…" not in label and text_width(label) <= width for label in labels.values()):
        return labels
    numbers = {name: re.findall(r"\d+", name)[-1] for name in names if re.search(r"\d", name)}
    are_distinct = len(set(numbers.values())) == len(names)
    has_room = all(text_width(number) <= width for number in numbers.values())
    return Labels(numbers) if are_distinct and has_room and width < POD_ROOM / 2 else labels


def label_long_names(text: str) -> str:
    """Return a text with a label for each name that is too long for a line of the card."""
    # Names of 37 or more characters are shortened to 205 px.
    return re.sub(r"[a-z0-9-]{37,}", lambda name: label_name(name[0], 205), text)


def object_of(step: Step) -> tuple[str, str]:
    """Return the kind and key of the object that a step writes, such as `Pod` and `default/web-x`.
    Both are empty if the step does not write an object.
    """
    kind, _, key = step.detail.get("object", "").partition("/")
    return kind, key


HARMLESS = ("Warning:", "No resources found")
"""Prefixes of lines in kubectl's output that are neither results nor errors."""


def problem_of(step: Step) -> str:
    """Return the error of a command, or an empty string if kubectl only warns or has found no
    resources.

    >>> problem_of(
    ...     Step(
    ...         0,
    ...         0,
    ...         "answer",
    ...         "kubectl",
    ...         Frozen(problem="No resources found in default namespace."),
    ...         None,
    ...     )
    ... )
    ''
    """
    return "\n".join(
        line
        for line in step.detail.get("problem", "").splitlines()
        if not line.startswith(HARMLESS)
    )


def frame_before(trace: Trace, step: Step) -> Frozen:
    """Return the frame before a step, or an empty one if there is none."""
    if not step.index:
        return Frozen()
    return trace[step.index - 1].frame or Frozen()


def find_in_frame(frame: Frozen | None, kind: str, key: str) -> Frozen:
    """Return an object of a frame. If it does not exist, return an empty value, so that callers do
    not need a special case.
    """
    groups = frame or Frozen()
    state = (
        groups.get(GROUPS[kind], Frozen()).get(key)
        if kind in GROUPS
        else groups.get("custom", Frozen()).get(f"{kind}/{key}")
    )
    return state if state is not None else Frozen()


def before_and_after(trace: Trace, step: Step) -> tuple[Frozen, Frozen]:
    """Return the state, before and after a step, of the object that the step writes."""
    kind, key = object_of(step)
    return find_in_frame(frame_before(trace, step), kind, key), find_in_frame(step.frame, kind, key)


def pods(count: int) -> str:
    """Return a number of Pods in words.

    >>> pods(1), pods(2), pods(0)
    ('1 Pod', '2 Pods', 'no Pods')
    """
    return f"{count or 'no'} {inflect(count, 'Pod')}"


VERBS = {
    "create": Words("creates", "创建"),
    "update": Words("updates", "更新"),
    "delete": Words("deletes", "删除"),
    "status": Words("updates the status of", "更新状态："),
    "evict": Words("evicts", "驱逐"),
    "bind": Words("assigns", "分配"),
    "remove": Words("removes", "移除"),
}


def describe_any_write(_: Trace, step: Step) -> Words:
    """Return a general caption for any write, with its actor, verb and object."""
    kind, key = object_of(step)
    # An update can remove an object, too, by dropping its last finalizer.
    is_gone = step.detail.get("gone") and step.kind != "delete"
    verb = VERBS.get("remove" if is_gone else step.kind, Words(f"{step.kind}s", step.kind))
    name = label_object(key)
    return caption_with_actor(
        step.actor, f"{verb.en} the {kind} {name}.", f"{verb.zh} {kind} {name}。"
    )
