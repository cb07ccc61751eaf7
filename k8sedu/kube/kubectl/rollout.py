"""`kubectl rollout`: shows the progress of an update, and pauses, restarts or reverts it.

`rollout status` waits until the last Pod of the new template is available, so a script can stop if
an update fails. `undo` does not restore an old revision. It writes the old template into the
Deployment, and the controller rolls that out as a new revision.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/rollout, pkg/polymorphichelpers
(rollout_status.go, rollback.go, history.go).
"""

from __future__ import annotations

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
from k8sedu.kube.controllers.deployments.revisions import CHANGE_CAUSE, revision_of, undo
from k8sedu.kube.controllers.runtime.template_hash import is_same_template
from k8sedu.kube.kubectl.call import Call, OutputItem, PendingCommand
from k8sedu.kube.kubectl.changing import each_found
from k8sedu.kube.kubectl.describe.templates import template
from k8sedu.kube.kubectl.discovering import served
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.tables import aligned
from k8sedu.kube.kubectl.targets import find_objects, owned, targets

RESTARTED = "kubectl.kubernetes.io/restartedAt"
PAUSED = (
    "you cannot rollback a paused deployment; resume it first with 'kubectl rollout resume' and try"
    " again"
)


class Revision(NamedTuple):
    """An earlier template of an object, with the recorded cause of the change."""

    cause: str
    template: PodTemplateSpec


def _with_all(call: Call) -> Call:
    """Add `--all` if only a kind is given, as in `rollout restart deployment`: this selects all
    objects of that kind.
    """
    meant = targets(call.words, served(call))
    if meant and not meant[0].name:
        return call._replace(flags={**call.flags, "all": ("true",)})
    return call


def status(call: Call) -> Iterator[OutputItem]:
    """Show the progress of rollouts one by one, until each is complete."""
    names = []
    for item in find_objects(_with_all(call), call.words):
        if isinstance(item, Exception):
            yield item
        elif item.KIND not in PROGRESS:
            yield CommandError(f"no status viewer has been implemented for {item.KIND}")
        else:
            names.append((item.RESOURCE, item.namespace, item.name))
    yield from _watch(call, names, "")


def go_on_watching(call: Call, pending: PendingCommand) -> Iterator[OutputItem]:
    """Show what has changed since the last call."""
    return _watch(call, *pending.waits_for)


def _watch(call: Call, names: Sequence[tuple[str, str, str]], last: str) -> Iterator[OutputItem]:
    """Show the progress of the first rollout, and continue with the next one when the first is
    complete. `last` is the previous message about the first one.
    """
    for place, (kind, namespace, name) in enumerate(names):
        item = call.server.get(resource(kind), name, namespace=namespace)
        wanted = call.number("revision")
        if wanted > 0 and isinstance(item, Deployment) and wanted != (running := revision_of(item)):
            raise CommandError(
                f"desired revision ({wanted}) is different from the running revision ({running})"
            )
        try:
            is_done, sentence = PROGRESS[item.KIND](item)
        except CommandError as error:
            yield error
            continue
        if place or sentence != last:
            yield sentence
        if not is_done and call.text("watch", "true") == "true":
            yield PendingCommand((tuple(names[place:]), sentence))
            return


def progress(found: Deployment) -> tuple[bool, str]:
    """Return whether the rollout of a Deployment is complete, and a message about it.

    >>> progress(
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
    now = found.status
    name = found.name
    if found.metadata.generation > now.observed_generation:
        return False, "Waiting for deployment spec update to be observed..."
    if any(
        condition.type == "Progressing" and condition.reason == "ProgressDeadlineExceeded"
        for condition in now.conditions
    ):
        raise CommandError(f'deployment "{name}" exceeded its progress deadline')
    waits = f'Waiting for deployment "{name}" rollout to finish:'
    wanted = found.spec.replicas
    updated = now.updated_replicas
    available = now.available_replicas
    if updated < wanted:
        return False, f"{waits} {updated} out of {wanted} new replicas have been updated..."
    if now.replicas > updated:
        return False, f"{waits} {now.replicas - updated} old replicas are pending termination..."
    if available < updated:
        return False, f"{waits} {available} of {updated} updated replicas are available..."
    return True, f'deployment "{name}" successfully rolled out'


def _daemon_progress(found: DaemonSet) -> tuple[bool, str]:
    now = found.status
    waits = f'Waiting for daemon set "{found.name}" rollout to finish:'
    if found.spec.update_strategy.type == "OnDelete":
        raise CommandError("rollout status is only available for RollingUpdate strategy type")
    if found.metadata.generation > now.observed_generation:
        return False, "Waiting for daemon set spec update to be observed..."
    desired = now.desired_number_scheduled
    updated = now.updated_number_scheduled
    if updated < desired:
        return False, f"{waits} {updated} out of {desired} new pods have been updated..."
    if now.number_available < desired:
        return False, f"{waits} {now.number_available} of {desired} updated pods are available..."
    return True, f'daemon set "{found.name}" successfully rolled out'


def _stateful_progress(found: StatefulSet) -> tuple[bool, str]:
    now = found.status
    wanted = found.spec.replicas
    if found.spec.update_strategy.type == "OnDelete":
        raise CommandError("rollout status is only available for RollingUpdate strategy type")
    if found.metadata.generation > now.observed_generation or not now.observed_generation:
        return False, "Waiting for statefulset spec update to be observed..."
    if now.ready_replicas < wanted:
        return False, f"Waiting for {wanted - now.ready_replicas} pods to be ready..."
    rolling = found.spec.update_strategy.rolling_update
    kept = (rolling.partition or 0) if rolling is not None else 0
    if now.updated_replicas < wanted - kept:
        counts = f"{now.updated_replicas} out of {wanted - kept}"
        return (
            False,
            f"Waiting for partitioned roll out to finish: {counts} new pods have been updated...",
        )
    return (
        True,
        f"partitioned roll out complete: {now.updated_replicas} new pods have been updated...",
    )


PROGRESS: dict[str, Callable[[Any], tuple[bool, str]]] = {
    "Deployment": progress,
    "DaemonSet": _daemon_progress,
    "StatefulSet": _stateful_progress,
}


def revisions(call: Call, found: Any) -> dict[int, Revision]:
    """Return the revisions by number. A Deployment keeps them in ReplicaSets, the other kinds in
    ControllerRevisions.

    Raises:
        CommandError: the kind has no history.
    """
    if isinstance(found, Deployment):
        sets = owned(call, ReplicaSet, found)
        return {
            revision_of(replica_set): Revision(
                replica_set.metadata.annotations.get(CHANGE_CAUSE, "<none>"),
                replica_set.spec.template,
            )
            for replica_set in sets
        }
    if not isinstance(found, StatefulSet | DaemonSet):
        raise CommandError(f'no history viewer has been implemented for "{found.KIND}"')
    known = {}
    for revision in owned(call, ControllerRevision, found):
        then: Any = type(found).of(strategic(found.document(), plain(revision.data)))
        known[revision.revision] = Revision(
            revision.metadata.annotations.get(CHANGE_CAUSE, "<none>"), then.spec.template
        )
    return known


def show_history(call: Call) -> Iterator[OutputItem]:
    """List the revisions of an object, or show one of them."""
    wanted = call.number("revision")

    def show(each: Any) -> Iterator[OutputItem]:
        known = {
            number: revision for number, revision in sorted(revisions(call, each).items()) if number
        }
        if wanted and wanted not in known:
            raise CommandError("unable to find the specified revision")
        if wanted:
            yield f"{name_of(each)} with revision #{wanted}"
            cause, then = known[wanted]
            if isinstance(each, Deployment) and cause != "<none>":
                notes = {**then.metadata.annotations, CHANGE_CAUSE: cause}
                then = then.evolve(metadata=then.metadata.evolve(annotations=notes))
            yield from template(then)
            return
        yield name_of(each)
        rows = [
            ("REVISION", "CHANGE-CAUSE"),
            *((str(number), revision.cause) for number, revision in known.items()),
        ]
        yield from (
            aligned((f"{number}\t{cause}" for number, cause in rows), gap=2)
            if known
            else ("No rollout history found.",)
        )

    return each_found(_with_all(call), call.words, show)


def go_back(call: Call) -> Iterator[OutputItem]:
    """Roll out an earlier template again."""
    wanted = call.number("to-revision")

    def change(each: Any) -> Iterator[OutputItem]:
        known = {number: revision for number, revision in revisions(call, each).items() if number}
        if isinstance(each, Deployment) and each.spec.paused:
            raise CommandError(PAUSED)
        if wanted and wanted not in known:
            raise CommandError(f"unable to find specified revision {wanted} in history")
        if not wanted and len(known) < 2:
            nothing = f'no rollout history found for deployment "{each.name}"'
            raise CommandError(
                nothing if isinstance(each, Deployment) else "no last revision to roll back to"
            )
        target_revision = wanted or sorted(known)[-2]  # by default, the one before the current one
        then = known[target_revision].template
        if is_same_template(then, each.spec.template):
            yield from report_change(
                call, each, f"skipped rollback (current template already matches revision {wanted})"
            )
        elif isinstance(each, Deployment):
            yield from report_change(
                call,
                call.patch(each, undo(each, owned(call, ReplicaSet, each), revision=wanted)),
                "rolled back",
            )
        else:
            yield from report_change(
                call,
                call.patch(each, {"spec": {"template": {**then.document(), "$patch": "replace"}}}),
                "rolled back",
            )

    return each_found(_with_all(call), call.words, change)


def pause(call: Call) -> Iterator[OutputItem]:
    """Pause the rollouts of a Deployment."""
    return _hold(call, paused=True)


def resume(call: Call) -> Iterator[OutputItem]:
    """Resume the rollouts of a Deployment."""
    return _hold(call, paused=False)


def _hold(call: Call, *, paused: bool) -> Iterator[OutputItem]:
    def change(each: Any) -> Iterator[OutputItem]:
        name = f'{qualified(type(each))} "{each.name}"'
        if not isinstance(each, Deployment):
            raise CommandError(f"{name} {'pausing' if paused else 'resuming'} is not supported")
        if bool(each.spec.paused) == paused:
            raise CommandError(f"{name} is {'already paused' if paused else 'not paused'}")
        yield from report_change(
            call,
            call.patch(each, {"spec": {"paused": paused or None}}),
            "paused" if paused else "resumed",
        )

    return each_found(_with_all(call), call.words, change)


def restart(call: Call) -> Iterator[OutputItem]:
    """Replace all Pods with new ones from the same template. A new annotation in the template
    triggers the replacement.
    """

    def change(each: Any) -> Iterator[OutputItem]:
        if each.KIND not in PROGRESS:
            raise CommandError(f'{qualified(type(each))} "{each.name}" restarting is not supported')
        if isinstance(each, Deployment) and each.spec.paused:
            raise CommandError(
                f'{qualified(type(each))} "{each.name}" can\'t restart paused deployment (run'
                " rollout resume first)"
            )
        template = {"metadata": {"annotations": {RESTARTED: to_text(call.now_ms)}}}
        yield from report_change(
            call, call.patch(each, {"spec": {"template": template}}), "restarted"
        )

    return each_found(_with_all(call), call.words, change)
