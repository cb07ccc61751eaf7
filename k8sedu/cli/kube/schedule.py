"""`k8sedu kube schedule MANIFEST…`: show where kube-scheduler places the Pods of real manifests and
why, or why they stay pending.

The cluster comes from `kubectl get nodes -o yaml` or any list of objects, the scheduler's settings
from a real KubeSchedulerConfiguration. The command sends nothing to a cluster.
"""

import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli import check_output_folder, interruptible, output
from k8sedu.cli.kube.inputs import (
    InputError,
    Reader,
    print_warning,
    read_input_texts,
    release_option,
    validate_option,
)
from k8sedu.cli.options import json_file_option, language_option
from k8sedu.host.files import read_text
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.host.progress import counting, doing
from k8sedu.kube.api.reader import STANDARD, describe_invented, invent_nodes
from k8sedu.kube.api.sources import STDIN, name_of
from k8sedu.language import plural
from k8sedu.releases import KUBERNETES

if TYPE_CHECKING:
    from k8sedu.kube.api.objects import ApiObject
    from k8sedu.kube.scheduler.dry_run.creation import Refusal
    from k8sedu.kube.scheduler.dry_run.plan import Placement, Plan

FILE = click.Path(path_type=Path, exists=True, allow_dash=True)
ONE_FILE = click.Path(path_type=Path, exists=True, dir_okay=False, allow_dash=True)


@click.command("schedule")
@click.argument("manifests", nargs=-1, metavar="[MANIFEST]…", type=FILE)
@click.option(
    "--nodes",
    "dumps",
    multiple=True,
    type=FILE,
    help="The cluster, as printed by kubectl get nodes,pods,… -o yaml; can be repeated.",
)
@click.option(
    "--profile",
    "profile",
    type=ONE_FILE,
    help="A KubeSchedulerConfiguration; by default, the default profile.",
)
@click.option(
    "--release",
    default=KUBERNETES,
    show_default=True,
    help="The Kubernetes release, 1.22 to 1.37; some rules and messages differ.",
)
@click.option(
    "--pending",
    is_flag=True,
    help="Also place the pending Pods of the cluster; always on without MANIFEST.",
)
@click.option(
    "--explain", "explains", is_flag=True, help="Show every filter result and score for each Pod."
)
@validate_option
@json_file_option
@output.file_option(
    "--annotations",
    "annotated",
    "ANNOTATIONS",
    metavar="FILE",
    callback=check_output_folder,
    help=(
        "Write the Pods with the annotations of kube-scheduler-simulator to this YAML file; -"
        " prints them."
    ),
)
@language_option("Language of the explanations.")
def command(
    manifests: tuple[Path, ...],
    dumps: tuple[Path, ...],
    profile: Path | None,
    release: str,
    pending: bool,
    explains: bool,
    validate: str,
    target: str | None,
    annotated: str | None,
    language: str | None,
) -> None:
    """Show where the Pods of MANIFEST are placed and why, or the event message if they stay
    pending.

    MANIFEST is a file, a folder, or a dash for standard input. Deployments, StatefulSets, Jobs and
    DaemonSets are replaced by their Pods. The exit code is 1 if a Pod stays pending or a file is
    invalid, and 2 if an option is not valid. To save your own cluster for --nodes, run:

        kubectl get nodes,pods,pvc,pv,storageclass -A -o yaml > cluster.yaml
    """
    with interruptible(), pause_gc():
        with doing("Reading the manifests"):
            plan = _build_plan(
                manifests,
                dumps,
                profile,
                release,
                pending=pending or not manifests,
                validate=validate,
            )
        needs_explanations = explains or target is not None or annotated is not None
        is_printed = "-" not in {target, annotated}
        placements = []
        if is_printed:
            _print_not_scheduled(plan, language)
        # On a terminal, the printed Pods show the progress.
        shows_progress = False if is_printed and sys.stdout.isatty() else None
        total = len(plan.given) + len(plan.pods)
        with counting("Scheduling", total, "Pods", wanted=shows_progress) as advance:
            for placement in plan.run(explain=needs_explanations):
                advance()
                placements.append(placement)
                if is_printed:
                    _print_placement(placement, explains=explains, language=language)
    if is_printed:
        _print_summary(placements, missing=sum(refusal.pods for refusal in plan.refused))
    if plan.ignored:
        click.echo(
            f"Pending Pods of the cluster: {plan.ignored}; use --pending to place them, too.",
            err=True,
        )
    if target is not None:
        output.write(output.format_as_json(_as_json(placements, plan.refused, release)), target)
    if annotated is not None:
        output.write(_as_yaml(placements), annotated)
    sys.exit(0 if all(placement.node for placement in placements) and not plan.refused else 1)


def _build_plan(
    manifests: tuple[Path, ...],
    dumps: tuple[Path, ...],
    profile: Path | None,
    release: str,
    *,
    pending: bool,
    validate: str,
) -> Plan:
    """Read all input files, and return the Pods to schedule together with their cluster."""
    from k8sedu.kube.api.kinds import WITH_TEMPLATE
    from k8sedu.kube.api.objects import CronJob, Pod, StorageClass
    from k8sedu.kube.scheduler.config import configuration
    from k8sedu.kube.scheduler.dry_run.plan import Plan

    if [*manifests, *dumps, profile].count(STDIN) > 1:
        raise click.UsageError(
            "- was given more than once, but standard input can be read only once."
        )
    config_text = "kind: KubeSchedulerConfiguration" if profile is None else read_text(profile)
    config = configuration.load(config_text, name_of(profile or STDIN), release=release)
    existing, to_create = _read_objects(
        manifests, dumps, Reader(validate=validate, release=release_option())
    )
    if not any(item.kind == "Node" for item in (*existing, *to_create)):
        if dumps or not manifests:
            raise click.UsageError(
                "the cluster has no nodes; pass --nodes FILE with the output of 'kubectl get nodes"
                " -o yaml'."
            )
        existing = invent_nodes()
        assumed = describe_invented().en
        if not any(item.kind == "StorageClass" for item in to_create):
            existing.append(StorageClass.of(STANDARD))
            assumed += ", and a default StorageClass"
        print_warning(f"without a Node or --nodes FILE, this assumes {assumed}")
    pod_sources = (Pod, CronJob, *WITH_TEMPLATE)
    if not pending and not any(isinstance(item, pod_sources) for item in to_create):
        kinds = dict.fromkeys(f"{item.kind} ({item.api_version})" for item in to_create)
        contents = ", ".join(kinds) or "an empty folder"
        raise InputError(
            f"{', '.join(map(name_of, manifests))}: got {contents}, expected a Pod or a workload such as"
            " a Deployment"
        )
    return Plan(existing, to_create, config, release=release, pending=pending, are_stored=True)


def _read_objects(
    manifests: tuple[Path, ...], dumps: tuple[Path, ...], reader: Reader
) -> tuple[list[ApiObject], list[ApiObject]]:
    """Return the objects of the cluster and the objects to create. The latter are checked against
    the API server's rules.
    """
    from k8sedu.kube.api.errors import InvalidError
    from k8sedu.kube.api.input_formats import recognize_format
    from k8sedu.kube.api.manifest import ManifestError
    from k8sedu.kube.scheduler.dry_run.creation import is_stored
    from k8sedu.kube.scheduler.dry_run.plan import default_and_validate
    from k8sedu.kube.validation.pod_warnings import warnings_of

    existing = [
        item
        for name, text in read_input_texts(dumps)
        for item in reader.objects(name, text, is_wanted=False)
    ]
    entries = [
        entry for name, text in read_input_texts(manifests) for entry in reader.read(name, text)
    ]
    reader.finish()
    to_create = []
    for entry in entries:
        item = entry.object
        try:
            to_create.append(default_and_validate(item))
            if not is_stored(item):
                reader.warnings += [f"{entry.source}: {warning}" for warning in warnings_of(item)]
        except InvalidError as error:
            template = recognize_format(str(error))  # a name such as "{{ .Release.Name }}"
            line = entry.part.line(error.details["causes"][0]["field"])
            problem = template.sentence if template else str(error)
            reader.faults.append(ManifestError(entry.source, line, problem))
    reader.finish()
    return existing, to_create


# -- output ----------------------------------------------------------------------------------------


def _print_placement(placement: Placement, *, explains: bool, language: str | None) -> None:
    """Print a Pod on one line, or with its full explanation."""
    if explains and placement.explanation is not None:
        click.echo(placement.explanation.text(language))
    elif placement.node:
        click.echo(
            f"{placement.pod.key}  {placement.node}  {_explain_node_choice(placement, language)}".rstrip()
        )
    else:
        click.echo(f"{placement.pod.key}  Pending  {placement.message}".rstrip())
    if placement.remark is not None and not placement.node:
        click.echo(f"    {placement.remark.in_(language)}")
    if placement.nominated_node:
        click.echo(
            f"{placement.pod.key}  would be nominated to {placement.nominated_node}, and"
            f" {', '.join(placement.victims)} evicted"
        )


def _print_not_scheduled(plan: Plan, language: str | None) -> None:
    """Print the objects for which the scheduler places no Pod: rejected ones, and workloads that
    already have their Pods.
    """
    for refusal in plan.refused:
        _print_refusal(refusal, language)
    for idle in plan.idle:
        click.echo(f"{idle.found.key}  No new Pods  {idle.why.in_(language)}")


def _print_refusal(refusal: Refusal, language: str | None) -> None:
    """Print an object that was not created, with the message of the API server or the controller's
    event.
    """
    status = refusal.reason if refusal.reason == "FailedCreate" else "Refused"
    missing_pods = f" (missing Pods: {refusal.pods})" if refusal.pods > 1 else ""
    click.echo(f"{refusal.found.key}  {status}  {refusal.message}{missing_pods}")
    if refusal.remark is not None:
        click.echo(f"    {refusal.remark.in_(language)}")


def _explain_node_choice(placement: Placement, language: str | None) -> str:
    if placement.remark is not None:
        return placement.remark.in_(language)
    if placement.score is None:
        return "the only node where it fits"
    contributors = ", ".join(
        f"{plugin.plugin} +{plugin.difference:.4g}" for plugin in placement.contributors
    )
    return f"score {placement.score}" + (
        f" (above average: {contributors})" if contributors else ""
    )


def _print_summary(placements: list[Placement], missing: int) -> None:
    placed = sum(bool(placement.node) for placement in placements)
    click.echo(f"{placed} of {plural(len(placements) + missing, 'pod')} placed.", err=True)


def _as_json(
    placements: list[Placement], refused: tuple[Refusal, ...], release: str
) -> dict[str, Any]:
    from k8sedu.kube.scheduler import messages

    pods = []
    for placement in placements:
        row: dict[str, Any] = {
            "pod": placement.pod.key,
            "node": placement.node,
            "message": placement.message,
            "score": placement.score,
        }
        if placement.remark is not None:
            row["remark"] = placement.remark.en
        if not placement.pod.spec.node_name:  # already bound: the scheduler has not seen it
            event = (
                messages.scheduled_event(placement.pod, placement.node)
                if placement.node
                else messages.failed_scheduling(placement.message)
            )
            row["event"] = event._asdict()
        row["contributors"] = [
            {**plugin._asdict(), "difference": round(plugin.difference, 3)}
            for plugin in placement.contributors
        ]
        if placement.nominated_node:
            row |= {"nominatedNode": placement.nominated_node, "victims": list(placement.victims)}
        if placement.explanation is not None:
            row |= {"explanation": placement.explanation.document()}
        pods.append(row)
    placed = sum(bool(placement.node) for placement in placements)
    report = {
        "release": release,
        "placed": placed,
        "pending": len(placements) - placed,
        "pods": pods,
    }
    refusals = [
        {
            "kind": refusal.found.kind,
            "object": refusal.found.key,
            "reason": refusal.reason,
            "message": refusal.message,
            "pods": refusal.pods,
        }
        for refusal in refused
    ]
    return report | ({"refused": refusals} if refusals else {})


def _as_yaml(placements: list[Placement]) -> str:
    from k8sedu.kube.api import manifest

    return (
        manifest.to_yaml(*(_annotate_pod(placement) for placement in placements))
        if placements
        else ""
    )


def _annotate_pod(placement: Placement) -> ApiObject:
    """Return the Pod bound to its node, with the explanation in its annotations."""
    annotations = placement.explanation.annotations() if placement.explanation is not None else {}
    metadata = placement.pod.metadata.evolve(
        annotations={**placement.pod.metadata.annotations, **annotations}
    )
    return placement.pod.evolve(
        metadata=metadata,
        spec=placement.pod.spec.evolve(node_name=placement.node)
        if placement.node
        else placement.pod.spec,
    )
