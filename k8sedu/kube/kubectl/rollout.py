"""`kubectl rollout`: shows the progress of an update, and pauses, restarts or reverts it.

`rollout status` waits until the last Pod of the new template is available, so a script can stop if
an update fails. `rollout undo` does not restore an old revision. It writes the old template
into the Deployment, and the controller rolls that out as a new revision.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/rollout, pkg/polymorphichelpers
(rollout_status.go, rollback.go, history.go).
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.kinds import name_of, qualified, resource
from k8sedu.kube.api.objects.pod import PodTemplateSpec
from k8sedu.kube.api.objects.workloads import (
    ControllerRevision,
    DaemonSet,
    Deployment,
    ReplicaSet,
    StatefulSet,
)
from k8sedu.kube.api.patches import strategic
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.deployments.revisions import (
    CHANGE_CAUSE,
    build_rollback_patch,
    revision_of,
)
from k8sedu.kube.controllers.runtime.template_hash import is_same_template
from k8sedu.kube.kubectl.call import Call, OutputItem, PendingCommand
from k8sedu.kube.kubectl.changing import for_each_target
from k8sedu.kube.kubectl.describe.templates import describe_pod_template
from k8sedu.kube.kubectl.discovering import served
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.tables import align_tabs
from k8sedu.kube.kubectl.targets import find_objects, list_controlled_objects, targets

RESTARTED = "kubectl.kubernetes.io/restartedAt"
PAUSED = (
    "you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try"
    " again"
)


class Revision(NamedTuple):
    """An earlier template of an object, with the recorded cause of the change."""

    cause: str
    template: PodTemplateSpec


def _default_to_all(call: Call) -> Call:
    """Add `--all` if only a kind is given, as in `rollout restart deployment`: this selects all
    objects of that kind.
    """
    named_targets = targets(call.words, served(call))
    if named_targets and not named_targets[0].name:
        return call._replace(flags={**call.flags, "all": ("true",)})
    return call


def status(call: Call) -> Iterator[OutputItem]:
    """Show the progress of rollouts one by one, until each is complete."""
    names = []
    for item in find_objects(_default_to_all(call), call.words):
        if isinstance(item, Exception):
            yield item
        elif item.KIND not in PROGRESS:
            yield CommandError(f"no status viewer has been implemented for {item.KIND}")
        else:
            names.append((item.RESOURCE, item.namespace, item.name))
    yield from _watch_rollouts(call, names, "")


def continue_rollout_status(call: Call, pending: PendingCommand) -> Iterator[OutputItem]:
    """Show what has changed since the last call."""
    return _watch_rollouts(call, *pending.waits_for)


def _watch_rollouts(
    call: Call, names: Sequence[tuple[str, str, str]], last_message: str
) -> Iterator[OutputItem]:
    """Show the progress of the first rollout, and continue with the next one when the first is
    complete. `last_message` is the previous message about the first one, which is not repeated.
    """
    for index, (kind, namespace, name) in enumerate(names):
        workload = call.server.get(resource(kind), name, namespace=namespace)
        revision = call.number("revision")
        if (
            revision > 0
            and isinstance(workload, Deployment)
            and revision != (running := revision_of(workload))
        ):
            raise CommandError(
                f"desired revision ({revision}) is different from the running revision ({running})"
            )
        try:
            is_done, message = PROGRESS[workload.KIND](workload)
        except CommandError as error:
            yield error
            continue
        if index or message != last_message:
            yield message
        if not is_done and call.text("watch", "true") == "true":
            # `continue_rollout_status` passes this pair back to this function.
            yield PendingCommand((tuple(names[index:]), message))
            return


def check_deployment_rollout(deployment: Deployment) -> tuple[bool, str]:
    """Return whether the rollout of a Deployment is complete, and a message about it.

    >>> check_deployment_rollout(
    ...     Deployment.of(
    ...         {
    ...             "metadata": {"name": "web"},
    ...             "spec": {"replicas": 3},
    ...             "status": {"replicas": 3, "updatedReplicas": 1},
    ...         }
    ...     )
    ... )
    (False, 'Waiting for deployment "web" rollout to finish: 1 out of 3 new replicas have been
    updated...')

    Raises:
        CommandError: it has exceeded its progress deadline.
    """
    current = deployment.status
    name = deployment.name
    if deployment.metadata.generation > current.observed_generation:
        return False, "Waiting for deployment spec update to be observed..."
    if any(
        condition.type == "Progressing" and condition.reason == "ProgressDeadlineExceeded"
        for condition in current.conditions
    ):
        raise CommandError(f'deployment "{name}" exceeded its progress deadline')
    prefix = f'Waiting for deployment "{name}" rollout to finish:'
    desired = deployment.spec.replicas
    updated = current.updated_replicas
    available = current.available_replicas
    if updated < desired:
        return False, f"{prefix} {updated} out of {desired} new replicas have been updated..."
    if current.replicas > updated:
        return (
            False,
            f"{prefix} {current.replicas - updated} old replicas are pending termination...",
        )
    if available < updated:
        return False, f"{prefix} {available} of {updated} updated replicas are available..."
    return True, f'deployment "{name}" successfully rolled out'


def _check_daemon_set_rollout(daemon_set: DaemonSet) -> tuple[bool, str]:
    current = daemon_set.status
    prefix = f'Waiting for daemon set "{daemon_set.name}" rollout to finish:'
    if daemon_set.spec.update_strategy.type == "OnDelete":
        raise CommandError("rollout status is only available for RollingUpdate strategy type")
    if daemon_set.metadata.generation > current.observed_generation:
        return False, "Waiting for daemon set spec update to be observed..."
    desired = current.desired_number_scheduled
    updated = current.updated_number_scheduled
    if updated < desired:
        return False, f"{prefix} {updated} out of {desired} new pods have been updated..."
    if current.number_available < desired:
        return (
            False,
            f"{prefix} {current.number_available} of {desired} updated pods are available...",
        )
    return True, f'daemon set "{daemon_set.name}" successfully rolled out'


def _check_stateful_set_rollout(stateful_set: StatefulSet) -> tuple[bool, str]:
    current = stateful_set.status
    desired = stateful_set.spec.replicas
    if stateful_set.spec.update_strategy.type == "OnDelete":
        raise CommandError("rollout status is only available for RollingUpdate strategy type")
    if (
        stateful_set.metadata.generation > current.observed_generation
        or not current.observed_generation
    ):
        return False, "Waiting for statefulset spec update to be observed..."
    if current.ready_replicas < desired:
        return False, f"Waiting for {desired - current.ready_replicas} pods to be ready..."
    rolling = stateful_set.spec.update_strategy.rolling_update
    # Pods whose ordinal is below the partition keep the old template.
    partition = (rolling.partition or 0) if rolling is not None else 0
    if current.updated_replicas < desired - partition:
        counts = f"{current.updated_replicas} out of {desired - partition}"
        return (
            False,
            f"Waiting for partitioned roll out to finish: {counts} new pods have been updated...",
        )
    return (
        True,
        f"partitioned roll out complete: {current.updated_replicas} new pods have been updated...",
    )


PROGRESS: dict[str, Callable[[Any], tuple[bool, str]]] = {
    "Deployment": check_deployment_rollout,
    "DaemonSet": _check_daemon_set_rollout,
    "StatefulSet": _check_stateful_set_rollout,
}


def revisions(call: Call, found: Any) -> dict[int, Revision]:
    """Return the revisions by number. A Deployment keeps them in ReplicaSets, the other kinds in
    ControllerRevisions.

    Raises:
        CommandError: the kind has no history.
    """
    if isinstance(found, Deployment):
        replica_sets = list_controlled_objects(call, ReplicaSet, found)
        return {
            revision_of(replica_set): Revision(
                replica_set.metadata.annotations.get(CHANGE_CAUSE, "<none>"),
                replica_set.spec.template,
            )
            for replica_set in replica_sets
        }
    if not isinstance(found, StatefulSet | DaemonSet):
        raise CommandError(f'no history viewer has been implemented for "{found.KIND}"')
    history = {}
    for revision in list_controlled_objects(call, ControllerRevision, found):
        # A ControllerRevision holds the patch that restores the old template.
        old_object: Any = type(found).of(strategic(found.document(), plain(revision.data)))
        history[revision.revision] = Revision(
            revision.metadata.annotations.get(CHANGE_CAUSE, "<none>"), old_object.spec.template
        )
    return history


def show_history(call: Call) -> Iterator[OutputItem]:
    """List the revisions of an object, or show one of them."""
    requested = call.number("revision")  # 0 if the flag is missing

    def show(workload: Any) -> Iterator[OutputItem]:
        history = {
            number: revision
            for number, revision in sorted(revisions(call, workload).items())
            if number
        }
        if requested and requested not in history:
            raise CommandError("unable to find the specified revision")
        if requested:
            yield f"{name_of(workload)} with revision #{requested}"
            cause, old_template = history[requested]
            if isinstance(workload, Deployment) and cause != "<none>":
                annotations = {**old_template.metadata.annotations, CHANGE_CAUSE: cause}
                old_template = old_template.evolve(
                    metadata=old_template.metadata.evolve(annotations=annotations)
                )
            yield from describe_pod_template(old_template)
            return
        yield name_of(workload)
        rows = [
            ("REVISION", "CHANGE-CAUSE"),
            *((str(number), revision.cause) for number, revision in history.items()),
        ]
        yield from (
            align_tabs((f"{number}\t{cause}" for number, cause in rows), gap=2)
            if history
            else ("No rollout history found.",)
        )

    return for_each_target(_default_to_all(call), call.words, show)


def undo_rollout(call: Call) -> Iterator[OutputItem]:
    """Roll out an earlier template again."""
    requested = call.number("to-revision")  # 0 if the flag is missing

    def change(workload: Any) -> Iterator[OutputItem]:
        history = {
            number: revision for number, revision in revisions(call, workload).items() if number
        }
        if isinstance(workload, Deployment) and workload.spec.paused:
            raise CommandError(PAUSED)
        if requested and requested not in history:
            raise CommandError(f"unable to find specified revision {requested} in history")
        if not requested and len(history) < 2:
            no_history = f'no rollout history found for deployment "{workload.name}"'
            raise CommandError(
                no_history
                if isinstance(workload, Deployment)
                else "no last revision to roll back to"
            )
        # The highest revision is the current one. The default is the one before it.
        target_revision = requested or sorted(history)[-2]
        old_template = history[target_revision].template
        if is_same_template(old_template, workload.spec.template):
            yield from report_change(
                call,
                workload,
                f"skipped rollback (current template already matches revision {requested})",
            )
        elif isinstance(workload, Deployment):
            replica_sets = list_controlled_objects(call, ReplicaSet, workload)
            rollback = build_rollback_patch(workload, replica_sets, revision=requested)
            yield from report_change(call, call.patch(workload, rollback), "rolled back")
        else:
            replacement = {"spec": {"template": {**old_template.document(), "$patch": "replace"}}}
            yield from report_change(call, call.patch(workload, replacement), "rolled back")

    return for_each_target(_default_to_all(call), call.words, change)


def pause(call: Call) -> Iterator[OutputItem]:
    """Pause the rollouts of a Deployment."""
    return _set_paused(call, paused=True)


def resume(call: Call) -> Iterator[OutputItem]:
    """Resume the rollouts of a Deployment."""
    return _set_paused(call, paused=False)


def _set_paused(call: Call, *, paused: bool) -> Iterator[OutputItem]:
    def change(workload: Any) -> Iterator[OutputItem]:
        name = f'{qualified(type(workload))} "{workload.name}"'
        if not isinstance(workload, Deployment):
            raise CommandError(f"{name} {'pausing' if paused else 'resuming'} is not supported")
        if bool(workload.spec.paused) == paused:
            raise CommandError(f"{name} is {'already paused' if paused else 'not paused'}")
        yield from report_change(
            call,
            call.patch(workload, {"spec": {"paused": paused or None}}),
            "paused" if paused else "resumed",
        )

    return for_each_target(_default_to_all(call), call.words, change)


def restart(call: Call) -> Iterator[OutputItem]:
    """Replace all Pods with new ones from the same template. A new annotation in the template
    triggers the replacement.
    """

    def change(workload: Any) -> Iterator[OutputItem]:
        if workload.KIND not in PROGRESS:
            raise CommandError(
                f'{qualified(type(workload))} "{workload.name}" restarting is not supported'
            )
        if isinstance(workload, Deployment) and workload.spec.paused:
            raise CommandError(
                f'{qualified(type(workload))} "{workload.name}" can\'t restart paused deployment (run'
                " rollout resume first)"
            )
        template = {"metadata": {"annotations": {RESTARTED: to_text(call.now_ms)}}}
        yield from report_change(
            call, call.patch(workload, {"spec": {"template": template}}), "restarted"
        )

    return for_each_target(_default_to_all(call), call.words, change)
