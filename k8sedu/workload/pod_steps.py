"""The steps of a run of kube-scheduler, as they happen to its Pods.

The run uses the steps that all cluster managers share, and these are about tasks. For a Pod, three
of them come at the wrong moment:

- `lost` is recorded when a node is marked as unreachable. Its Pods stay bound until they are
  evicted, or keep running if the node returns first (`postpone_losses`).
- `submit` is recorded just before the job's Pods are stored (`add_new_pods`).
- `order` is recorded with its answer, after the deletions that it causes (`put_commands_first`).
  Likewise, the repair of a node is recorded after its first heartbeat.

Recording them differently would make stored runs impossible to fork, so views correct them here.
Tables and charts need only the first correction. The animation reads the Pods from the frames,
which have them on the right node, and needs the other two.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.older_pods import name_pods

DELETIONS = frozenset({"terminate", "lost", "delete"})
REPAIRS = frozenset({"node_restart", "node_back"})


def is_stranding(step: Step) -> bool:
    """Return whether a step only says that a Pod's node is unreachable."""
    return step.kind == "lost" and "why" not in step.detail


def postpone_losses(run: Trace) -> Iterator[Step]:
    """Yield the steps with each loss at its eviction. Those of other managers stay as they are."""
    if run.system != "kube.scheduler":
        yield from run
        return
    # Pod → its `lost` step, which is held back until the Pod is evicted or its node returns.
    stranded: dict[str, Step] = {}
    # Pod → why it is being terminated.
    reasons: dict[str, str] = {}
    for step in name_pods(run):
        pod = step.detail.get("pod", "")
        if step.kind == "terminate":
            reasons[pod] = step.detail.why
        elif step.kind == "create":
            reasons.pop(pod, None)  # a StatefulSet reuses the name
        if is_stranding(step):
            stranded[pod] = step
        elif step.kind == "place" and pod in stranded:
            del stranded[pod]  # the node is back, and the Pod has never left it
        else:
            yield step
        # An unreachable node cannot confirm a termination, so the eviction counts as the end.
        if pod in stranded and pod in reasons:
            loss = stranded.pop(pod)
            yield loss._replace(time_us=step.time_us, detail=loss.detail.evolve(why=reasons[pod]))


def add_new_pods(steps: Sequence[Step]) -> list[Step]:
    """Give the frame of each submission its Pods, from the frame of the next step."""
    corrected = list(steps)
    for index, (step, next_step) in enumerate(pairwise(steps)):
        if step.kind == "submit":
            frame = step.expect_frame()
            next_pods = next_step.expect_frame().more.pods.items()
            new_pods = {
                key: pod for key, pod in next_pods if pod.task.startswith(f"{step.detail.job}/")
            }
            scheduler_state = frame.more.evolve(pods=Frozen({**new_pods, **frame.more.pods}))
            corrected[index] = step._replace(frame=frame.evolve(more=scheduler_state))
    return corrected


def merge_joins(steps: Sequence[Step]) -> list[Step]:
    """Return the steps with a `node_join` for each new node. Such a node is not ready before its
    first heartbeat, so runs up to 0.6.0 record it as down and, in the same instant, as up.
    """
    merged: list[Step] = []
    for step in steps:
        last = merged[-1] if merged else step
        is_same_event = last.actor == step.actor and last.detail.get("since_us") == step.time_us
        if is_same_event and (last.kind, step.kind) == ("machine_down", "machine_up"):
            merged[-1] = step._replace(kind="node_join")
        else:
            merged.append(step)
    return merged


def put_commands_first(steps: Sequence[Step]) -> list[Step]:
    """Move each command before its deletions, and give it the frame from before them.
    Move the repair of a node before the heartbeat that it causes.
    """
    corrected = list(steps)
    for index, step in enumerate(steps):
        if step.kind in REPAIRS:
            heartbeat = _find_heartbeat(steps, index)
            effects = [effect._replace(frame=step.frame) for effect in corrected[heartbeat:index]]
            corrected[heartbeat : index + 1] = [step, *effects]
        first_deletion = index
        # One step must remain before the deletions, to supply the frame.
        while first_deletion > 1 and _is_caused_by(steps[first_deletion - 1], step):
            first_deletion -= 1
        if first_deletion < index:
            command = step._replace(frame=steps[first_deletion - 1].frame)
            corrected[first_deletion : index + 1] = [command, *steps[first_deletion:index]]
    return corrected


def _find_heartbeat(steps: Sequence[Step], repair_index: int) -> int:
    """Return the index of the step "machine_up" that a repair has caused, or else its own."""
    repair = steps[repair_index]
    for index in reversed(range(repair_index)):
        step = steps[index]
        if step.time_us < repair.time_us or step.kind in REPAIRS:
            break
        if step.kind == "machine_up" and step.actor == repair.actor:
            return index
    return repair_index


def _is_caused_by(step: Step, command: Step) -> bool:
    return command.kind == "order" and step.kind in DELETIONS and step.time_us == command.time_us
