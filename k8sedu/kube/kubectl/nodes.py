"""Commands on nodes: `taint`, `cordon` and `uncordon`.

A taint repels Pods that do not tolerate it. With the effect NoExecute, it also evicts those that
are already running. `cordon` marks a node as unschedulable, and a controller then adds a taint to
it; running Pods stay.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/taint, cmd/drain/drain.go.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.names import label_value_problem, qualified_name_problem
from k8sedu.kube.api.objects.affinity import Taint
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.kubectl.call import Call, OutputItem
from k8sedu.kube.kubectl.changing import for_each_target
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.targets import kind_called

EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")


class TaintArgument(NamedTuple):
    """A taint as you type it; without an effect, it matches every effect."""

    key: str
    value: str = ""
    effect: str = ""

    def meets(self, taint: Taint) -> bool:
        """Return whether a taint has this key and effect. The taint's value does not matter."""
        return taint.key == self.key and self.effect in {"", taint.effect}

    def __str__(self) -> str:
        value = f"={self.value}" if self.value else ""
        effect = f":{self.effect}" if self.effect else ""
        return f"{self.key}{value}{effect}"


def taint(call: Call) -> Iterator[OutputItem]:
    """Add and remove taints: `key=value:Effect` adds one, `key=value:Effect-` removes it."""
    names = [word for word in call.words if not _is_taint(word)]
    changes = [word for word in call.words if _is_taint(word)]
    if len(names) < 1:
        raise CommandError("one or more resources must be specified as <resource> <name>")
    if not changes:
        raise CommandError("at least one taint update is required")
    try:
        removed = [read(word[:-1]) for word in changes if word.endswith("-")]
        added = [read(word, is_new=True) for word in changes if not word.endswith("-")]
    except CommandError as error:
        raise CommandError(f"{error}\nSee 'kubectl taint -h' for help and examples") from None
    if kind_called(names[0].partition("/")[0]) is not Node:
        raise CommandError(
            f"invalid resource type {names[0].lower()}, only node types are supported"
        )
    require_node_kind(names)
    if len(names) < 2 and "/" not in names[0] and not call.has("all") and not call.text("selector"):
        raise CommandError(
            "at least one resource name must be specified since 'all' parameter is not set"
        )

    def change(node: Node) -> Iterator[OutputItem]:
        taints, message = update_node_taints(
            node, added, removed, is_overwriting=call.has("overwrite")
        )
        patch = {"spec": {"taints": [taint.document() for taint in taints] or None}}
        yield from report_change(call, call.patch(node, patch), message)

    yield from for_each_target(call, tuple(names), change)


def _is_taint(word: str) -> bool:
    return "=" in word or ":" in word or word.endswith("-")


def read(text: str, *, is_new: bool = False) -> TaintArgument:
    """Read a taint; a new one must have an effect.

    >>> read("gpu=yes:NoSchedule"), read("gpu")
    (TaintArgument(key='gpu', value='yes', effect='NoSchedule'), TaintArgument(key='gpu', value='',
    effect=''))

    Raises:
        CommandError: it is not a valid taint.
    """
    key_and_value, colon, effect = text.partition(":")
    key, _, value = key_and_value.partition("=")
    if colon and effect not in EFFECTS:
        raise CommandError(f"invalid taint effect: {effect}, unsupported taint effect")
    problem = label_value_problem(value) or qualified_name_problem(key)
    if problem or "=" in value or (is_new and not effect):
        detail = f", {problem}" if problem else ""
        raise CommandError(f"invalid taint spec: {text}{detail}")
    return TaintArgument(key, value, effect)


def update_node_taints(
    node: Node,
    added: Sequence[TaintArgument],
    removed: Sequence[TaintArgument],
    *,
    is_overwriting: bool,
) -> tuple[list[Taint], str]:
    """Return the taints of a node after the command, and the message about it.

    Raises:
        CommandError: a new taint exists already, or a taint to remove does not.
    """
    duplicates = [taint.key for taint in added if any(map(taint.meets, node.spec.taints))]
    if duplicates and not is_overwriting:
        raise CommandError(
            f"node {node.name} already has {','.join(duplicates)} taint(s) with same effect(s) and"
            " --overwrite is false"
        )
    new_taints = [
        Taint.of({name: value for name, value in taint._asdict().items() if value})
        for taint in added
    ]
    taints = [
        *new_taints,
        *(old for old in node.spec.taints if not any(taint.meets(old) for taint in added)),
    ]
    for removal in removed:
        remaining = [taint for taint in taints if not removal.meets(taint)]
        if len(remaining) == len(taints):
            raise CommandError(f'taint "{removal}" not found')
        taints = remaining
    if is_overwriting or (added and removed):
        return taints, "modified"
    return taints, "tainted" if added else "untainted"


def cordon(call: Call) -> Iterator[OutputItem]:
    """Mark a node as unschedulable, so that it gets no new Pods."""
    return _set_unschedulable(call, "cordon", unschedulable=True)


def uncordon(call: Call) -> Iterator[OutputItem]:
    """Mark a node as schedulable again."""
    return _set_unschedulable(call, "uncordon", unschedulable=None)


def _set_unschedulable(
    call: Call, verb: str, *, unschedulable: bool | None
) -> Iterator[OutputItem]:
    """Patch `spec.unschedulable` of the named nodes. None removes the field."""
    outcome = f"{verb}ed"
    if not call.words and not call.text("selector"):
        raise CommandError(
            f"USAGE: {verb} NODE [flags]\nSee 'kubectl {verb} -h' for help and examples"
        )

    def change(node: Node) -> Iterator[OutputItem]:
        if bool(node.spec.unschedulable) == bool(unschedulable):
            yield from report_change(call, node, f"already {outcome}")
        else:
            yield from report_change(
                call, call.patch(node, {"spec": {"unschedulable": unschedulable}}), outcome
            )

    yield from for_each_target(call, nodes_named(call), change)


def nodes_named(call: Call) -> tuple[str, ...]:
    """Return the arguments of a command that only accepts nodes, with the kind before each name."""
    require_node_kind(call.words)
    return tuple(word if "/" in word else f"nodes/{word}" for word in call.words) or ("nodes",)


def require_node_kind(words: Sequence[str]) -> None:
    """Raise an error for `deployment/web` if a node is expected.

    Raises:
        CommandError: another kind is named.
    """
    for kind in (kind_called(word.partition("/")[0]) for word in words if "/" in word):
        if kind is not Node:
            raise CommandError(f'expected resource of type node, got "{kind.RESOURCE}"')
