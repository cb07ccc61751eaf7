"""Go back from a write to the steps that led to it.

A step's `because` names what has woken its component up. That is often a mere status update, and
after a timer it can be unrelated. So a step counts as a cause only if it has changed something that
the component acts on: the spec of an owner, the number of its Pods, or the health of a node.
"""

from collections.abc import Callable, Iterable

from k8sedu.kube.apiserver.admission_plugins.pods import DEFAULT_TOLERATION_S
from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.views.cluster.names import object_of
from k8sedu.kube.views.explaining.past import DELETIONS, MANAGER, SCHEDULER, Past, read_state
from k8sedu.trace import Step

type Causes = Iterable[Step | None]
TAINT_SOURCES = {
    "unreachable": "ready",
    "not-ready": "ready",
    "-pressure": "pressure",
    "unschedulable": "unschedulable",
}
"""Part of a taint's name → the field of the node from which the lifecycle controller sets it."""


def trace_back(past: Past, *steps: Step | None) -> list[Step]:
    """Return these steps and all their causes, in the order of the run."""
    chain: dict[int, Step] = {}
    unread = list(filter(None, steps))
    while unread:
        step = unread.pop()
        if step.index not in chain and "revision" in step.detail:
            find_causes = CAUSE_FINDERS.get(step.actor.partition("/")[0], _find_owner_change)
            causes = list(filter(None, find_causes(past, step)))
            unread += [*causes, *_find_delay(past, step, causes)]
        chain[step.index] = step
    return [chain[index] for index in sorted(chain)]


def list_spec_changes(past: Past, name: str, until: Step | None = None) -> list[Step]:
    """Return the creation and the updates of an object, except for a controller's annotations."""
    return [
        step
        for step in past.list_life(name, until)
        if step.kind in {"create", "update"}
        if step.actor not in CONTROLLERS
        or step.kind == "create"
        or past.has_changed(step, "replicas")
    ]


def _list_triggers(past: Past, step: Step) -> list[Step]:
    """Return the steps along the `because` links, the nearest first."""
    triggers = []
    while (index := step.detail.get("because", -1)) >= 0:
        step = past.steps[index]
        triggers.append(step)
    return triggers


def _find_delay(past: Past, write: Step, causes: list[Step]) -> list[Step]:
    """Return the stop and the restart of a component that was down when it should have acted."""
    process = MANAGER if write.actor in CONTROLLERS else write.actor
    if not causes or process not in {MANAGER, SCHEDULER}:
        return []
    cause = max(causes)
    stops = past.list_outages(process, at=cause)
    later_faults = [step for step in past.list_faults(process, until=write) if step > cause]
    return [*stops, *later_faults[:1]] if stops else []


def _find_command(past: Past, write: Step) -> Causes:
    """Return the command of a write, unless the write's own entry cites its line."""
    return [] if past.script.find_line(write.index) else _list_triggers(past, write)[:1]


def _find_owner_change(past: Past, write: Step) -> Causes:
    """Return why a controller creates, scales or deletes an object that it owns."""
    if write.actor not in CONTROLLERS:
        # A custom controller writes during a call, which records what it has seen.
        return [step for step in _list_triggers(past, write) if step.kind == "call"][:1]
    name = write.detail.object
    state = read_state(write, name) or past.read_before(write, name)
    if write.kind == "update" and past.has_changed(write, "owner"):
        return _find_reason_to_claim(past, write)
    owner = state.get("owner", "")
    if not owner or write.kind == "status":
        return []
    if write.kind == "update" and not past.has_changed(write, "replicas"):
        return []
    triggers = {step.index for step in _list_triggers(past, write)}
    changes = [
        step
        for step in list_spec_changes(past, owner, write)
        if _calls_for(past, step, write, is_trigger=step.index in triggers)
    ]
    if write.kind == "create" and name.startswith("Pod/"):
        changes += _list_vacancies(past, write, owner)
    if owner.startswith("DaemonSet/"):
        node_writes = past.list_life(f"Node/{state.only_for}", write)
        changes += [step for step in node_writes if step.index in triggers]
    if write.kind == "delete":
        # An object is not deleted for a change that is older than the object.
        first, *_ = past.list_life(name, write)
        changes = [
            step for step in (*changes, *_list_adoptions(past, write, owner)) if step > first
        ]
    return [max(changes, default=None)]


def _find_reason_to_claim(past: Past, write: Step) -> Causes:
    """Return the change after which a controller adopts or releases an object."""
    name = write.detail.object
    edits = [step for step in list_spec_changes(past, name, write) if step < write]
    if owner := read_state(write, name).get("owner"):
        # Either the object has come to match, or its new owner has appeared.
        return [max(edits[-1:] + past.list_life(owner, write)[:1], default=None)]
    return [step for step in edits[-1:] if step.kind == "update"]


def _list_adoptions(past: Past, write: Step, owner: str) -> list[Step]:
    """Return the steps in which a ReplicaSet has got a Pod that it has not created."""
    return [
        step
        for step in past.list_steps("update")
        if step < write
        and step.actor == "replicaset-controller"
        and past.has_changed(step, "owner")
        if read_state(step, step.detail.object).get("owner") == owner
    ]


def _calls_for(past: Past, change: Step, write: Step, *, is_trigger: bool) -> bool:
    """Return whether a change of an owner can be why its controller makes a write."""
    if change.kind == "create":
        return write.kind == "create"
    owner = change.detail.object
    if past.has_changed(change, "images", "paused"):
        # A ReplicaSet does not replace its Pods for a new template.
        return not owner.startswith("ReplicaSet/")
    after = read_state(change, owner)
    growth = after.get("replicas", 0) - past.read_before(change, owner).get("replicas", 0)
    if growth and object_of(write)[0] == "Pod":
        return bool(growth > 0) == (write.kind == "create")
    if growth:
        return write.kind == "update"
    line = past.script.find_line(change.index)
    if owner.startswith("ReplicaSet/") or (
        line and line.arguments.get("verb") in {"label", "annotate"}
    ):
        return False
    # Frames do not show the rest of a template, but a new template gets a new revision.
    current = read_state(write, owner)
    return is_trigger or any(
        after.get(field) != current.get(field) for field in ("revision", "update")
    )


def _list_vacancies(past: Past, creation: Step, owner: str) -> list[Step]:
    """Return the latest step in which an owner has lost a Pod that this one can replace."""
    new_name = creation.detail.object
    only_for = read_state(creation, new_name).get("only_for")
    for step in reversed(past.steps[: creation.index]):
        name = step.detail.get("object", "")
        if not name.startswith("Pod/") or (owner.startswith("StatefulSet/") and name != new_name):
            continue
        before = past.read_before(step, name)
        was_counted = before.get("owner") == owner and before.counts
        if (
            was_counted
            and before.get("only_for") == only_for
            and past.has_changed(step, "counts", "owner")
        ):
            return [step]
    return []


def _find_health_change(past: Past, write: Step) -> Causes:
    """Return why the node lifecycle controller marks or taints a node, or marks a Pod."""
    name = write.detail.object
    state = read_state(write, name)
    kind, key = object_of(write)
    if kind == "Pod":
        return [past.find_change(f"Node/{state.node}", "ready", until=write)]
    if past.has_changed(write, "ready"):
        return past.list_node_outages(key, write)
    old_taints = past.read_before(write, name).get("taints", ())
    changed_taints = " ".join(sorted({*state.get("taints", ())} ^ {*old_taints}))
    fields = [field for part, field in TAINT_SOURCES.items() if part in changed_taints]
    return [past.find_change(name, field, until=write) for field in fields]


def _find_taint(past: Past, write: Step) -> Causes:
    """Return the write of the NoExecute taint for which a Pod is evicted."""
    node = past.read_before(write, write.detail.object).node
    taints = read_state(write, f"Node/{node}").get("taints", ())
    steps = [
        past.find_tainting(node, taint, write) for taint in taints if taint.endswith(":NoExecute")
    ]
    if len(steps) == 1:
        return steps
    # The Pod may tolerate some of them. Only the time shows which one it does not.
    delays_s = 0, DEFAULT_TOLERATION_S
    return [
        step for step in steps if step and (write.time_us - step.time_us) // 1_000_000 in delays_s
    ]


def _find_deleted_node(past: Past, write: Step) -> Causes:
    node = past.read_before(write, write.detail.object).node
    return [past.find_deletion(f"Node/{node}", write)]


def _find_deleted_owner(past: Past, write: Step) -> Causes:
    if owner := past.read_before(write, write.detail.object).get("owner"):
        return [past.find_deletion(owner, write)]
    return [step for step in _list_triggers(past, write)[:1] if step.kind in DELETIONS]


def _find_deleted_namespace(past: Past, write: Step) -> Causes:
    namespace, _, _ = object_of(write)[1].partition("/")
    return [past.find_deletion(f"Namespace/{namespace}", write)]


def _find_scheduled_pod(past: Past, write: Step) -> Causes:
    life = past.list_life(write.detail.object, write)
    return life[:1] if write.kind == "bind" and life[0].kind == "create" else []


def _find_machine_change(past: Past, write: Step) -> Causes:
    """Return what a kubelet reports on, if that has happened to its machine."""
    name = write.detail.object
    node = write.actor.partition("/")[2]
    pressure = read_state(write, f"Node/{node}").get("pressure", ())
    if name.startswith("Pod/"):
        is_evicted = read_state(write, name).get("phase") == "Evicted"
        return (
            [past.find_change(f"Node/{node}", "pressure", until=write)]
            if is_evicted and pressure
            else []
        )
    if "DiskPressure" in pressure and past.has_changed(write, "pressure"):
        return past.list_outages(node, at=write, kinds=("fill disk",))
    if past.has_changed(write, "ready"):
        faults = past.list_faults(node, write.actor, until=write)
        return [step for step in faults[-1:] if step.time_us == write.time_us]
    return []


CAUSE_FINDERS: dict[str, Callable[[Past, Step], Causes]] = {
    "kubectl": _find_command,
    "kubelet": _find_machine_change,
    SCHEDULER: _find_scheduled_pod,
    "node-lifecycle-controller": _find_health_change,
    "taint-eviction-controller": _find_taint,
    "pod-garbage-collector-controller": _find_deleted_node,
    "garbage-collector-controller": _find_deleted_owner,
    "namespace-controller": _find_deleted_namespace,
}
"""Component → the function that returns the direct causes of its write."""
