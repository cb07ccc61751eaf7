"""Validation of Jobs and CronJobs.

Source: kubernetes 1.35, pkg/apis/batch/validation/validation.go.
Left out: the syntax of `succeededIndexes`.
"""

from collections.abc import Iterator
from typing import cast

from k8sedu.kube.api.errors import IMMUTABLE, Problem, duplicate, invalid, required, unsupported
from k8sedu.kube.api.fields import shallow
from k8sedu.kube.api.objects import ApiObject, CronJob, Job, JobSpec, PodTemplateSpec
from k8sedu.kube.api.objects.job_policies import OnExitCodes
from k8sedu.kube.api.schema.go_json import template_as_quoted
from k8sedu.kube.api.time_zones import time_zones
from k8sedu.kube.validation.cron_schedule import ScheduleError, parse
from k8sedu.kube.validation.pod_rules import not_negative, pod_template_problems
from k8sedu.kube.validation.template_rules import selected_problems

type Problems = Iterator[Problem]
JOB_RESTART_POLICIES = ("OnFailure", "Never")
"""The allowed restart policies of a Job's Pods."""
IMMUTABLE_JOB_FIELDS = (
    "completionMode",
    "podFailurePolicy",
    "backoffLimitPerIndex",
    "managedBy",
    "successPolicy",
)


MAX_CRON_JOB_NAME_LENGTH = 52
"""Maximum length of a CronJob's name. It is short, because the name of each Job consists of this
name and a timestamp.
"""


def job_problems(found: ApiObject) -> Problems:
    """Yield the errors in a Job."""
    spec = cast(Job, found).spec
    yield from _validate_not_negative(spec, "spec")
    yield from _validate_selector(cast(Job, found))
    yield from _validate_indexed_fields(spec, "spec")
    yield from pod_template_problems(spec.template, restart=JOB_RESTART_POLICIES)
    yield from _validate_failure_policy(spec, "spec")


def _validate_selector(job: Job) -> Problems:
    """Check the selector and the labels. A copy of another Job still has those of the original."""
    spec = job.spec
    if spec.manual_selector:
        yield from selected_problems(spec.selector, spec.template, kind="job")
        return
    if not job.metadata.uid:  # the server has not generated them yet
        return
    labels = dict(sorted(spec.template.metadata.labels.items()))
    generated = generated_labels(job)
    for key, value in generated.items():
        if labels.get(key, value) != value:
            yield invalid(f"spec.template.metadata.labels[{key}]", labels, f"must be '{value}'")
    if spec.selector is not None and spec.selector.match_labels.items() - generated.items():
        yield invalid("spec.selector", spec.selector.document(), "`selector` not auto-generated")


def generated_labels(job: Job) -> dict[str, str]:
    """Return the labels that the server adds to the template of a Job."""
    names = {"controller-uid": job.metadata.uid, "job-name": job.name}
    return {
        f"{prefix}{name}": value
        for prefix in ("batch.kubernetes.io/", "")
        for name, value in names.items()
    }


def _copy_scheduling_fields(template: PodTemplateSpec, other: PodTemplateSpec) -> PodTemplateSpec:
    """Return a template with the metadata and the scheduling constraints of another one."""
    names = ("affinity", "node_selector", "scheduling_gates", "tolerations")
    return other.evolve(
        spec=template.spec.evolve(**{name: getattr(other.spec, name) for name in names})
    )


def job_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes to a Job. `completions` of an Indexed Job can only change
    together with `parallelism`.
    """
    new = cast(Job, found).spec
    before = cast(Job, old).spec
    is_queued = before.suspend and cast(Job, old).status.start_time is None
    # Until a suspended Job has started, its scheduling constraints may change.
    template = _copy_scheduling_fields(new.template, before.template) if is_queued else new.template
    if before.template != template:
        yield invalid("spec.template", template_as_quoted(new.template.document()), IMMUTABLE)
    if new.completions != before.completions and new.completion_mode != "Indexed":
        yield invalid("spec.completions", new.completions, IMMUTABLE)
    elif new.completions not in {before.completions, new.parallelism, None}:
        yield invalid(
            "spec.completions",
            new.completions,
            "can only be modified in tandem with spec.parallelism",
        )
    new_fields = shallow(new)
    old_fields = shallow(before)
    for name in IMMUTABLE_JOB_FIELDS:
        if new_fields.get(name) != old_fields.get(name):
            yield invalid(f"spec.{name}", new.document().get(name), IMMUTABLE)


def job_status_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the errors in a Job's status: every ready Pod must also be active."""
    new = cast(Job, found).status
    before = cast(Job, old).status
    if (new.ready or 0) > new.active and (new.ready, new.active) != (before.ready, before.active):
        yield invalid("status.ready", new.ready, "cannot set more ready pods than active")


def cron_job_problems(found: ApiObject) -> Problems:
    """Yield the errors in a CronJob, and in the Jobs that it would create."""
    spec = cast(CronJob, found).spec
    if not spec.schedule:
        yield required("spec.schedule")
    else:
        try:
            parse(spec.schedule)
        except ScheduleError as error:
            yield invalid("spec.schedule", spec.schedule, str(error))
        if "TZ" in spec.schedule:
            yield invalid(
                "spec.schedule",
                spec.schedule,
                "cannot use TZ or CRON_TZ in schedule, use timeZone field instead",
            )
    yield from not_negative("spec.startingDeadlineSeconds", spec.starting_deadline_seconds)
    if spec.time_zone is not None:
        yield from _validate_time_zone(spec.time_zone)
    yield from not_negative("spec.successfulJobsHistoryLimit", spec.successful_jobs_history_limit)
    yield from not_negative("spec.failedJobsHistoryLimit", spec.failed_jobs_history_limit)
    yield from _validate_not_negative(spec.job_template.spec, "spec.jobTemplate.spec")
    yield from _validate_indexed_fields(spec.job_template.spec, "spec.jobTemplate.spec")
    yield from pod_template_problems(
        spec.job_template.spec.template,
        restart=JOB_RESTART_POLICIES,
        field="spec.jobTemplate.spec.template",
    )
    yield from _validate_failure_policy(spec.job_template.spec, "spec.jobTemplate.spec")
    if (selector := spec.job_template.spec.selector) is not None:
        detail = "`selector` will be auto-generated"
        yield invalid("spec.jobTemplate.spec.selector", selector.document(), detail)
    if spec.job_template.spec.manual_selector:
        yield unsupported(
            "spec.jobTemplate.spec.manualSelector", met=True, allowed=("nil", "false")
        )
    if len(found.name) > MAX_CRON_JOB_NAME_LENGTH:
        yield invalid(
            "metadata.name",
            found.name,
            f"must be no more than {MAX_CRON_JOB_NAME_LENGTH} characters",
        )


def _validate_time_zone(name: str) -> Problems:
    """Check that a time zone exists and is not `Local`, which would mean a different zone on each
    control plane.
    """
    if not name:
        yield invalid("spec.timeZone", name, "timeZone must be nil or non-empty string")
        return
    if name.lower() == "local":
        yield invalid(
            "spec.timeZone",
            name,
            "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones",
        )
    # Go can load the zone `Local`, so that spelling gets only the error above.
    if name not in {*time_zones(), "Local"}:
        yield invalid("spec.timeZone", name, f"unknown time zone {name}")


def _validate_not_negative(spec: JobSpec, field: str) -> Problems:
    yield from not_negative(f"{field}.parallelism", spec.parallelism)
    yield from not_negative(f"{field}.completions", spec.completions)
    yield from not_negative(f"{field}.activeDeadlineSeconds", spec.active_deadline_seconds)
    yield from not_negative(f"{field}.backoffLimit", spec.backoff_limit)
    yield from not_negative(f"{field}.ttlSecondsAfterFinished", spec.ttl_seconds_after_finished)


def _validate_indexed_fields(spec: JobSpec, field: str) -> Problems:
    """Check the limits for failures of single indexes, which only an Indexed Job can have."""
    per_index = spec.backoff_limit_per_index
    max_failed = spec.max_failed_indexes
    yield from not_negative(f"{field}.backoffLimitPerIndex", per_index)
    yield from not_negative(f"{field}.maxFailedIndexes", max_failed)
    if per_index is None and max_failed is not None:
        yield required(f"{field}.backoffLimitPerIndex", "when maxFailedIndexes is specified")
    if spec.completion_mode != "Indexed":
        for name, value in (("backoffLimitPerIndex", per_index), ("maxFailedIndexes", max_failed)):
            if value is not None:
                yield invalid(f"{field}.{name}", value, "requires indexed completion mode")
    elif spec.completions is None:
        yield required(f"{field}.completions", "when completion mode is Indexed")
    elif max_failed is not None and max_failed > spec.completions:
        yield invalid(
            f"{field}.maxFailedIndexes", max_failed, "must be less than or equal to completions"
        )
    yield from _validate_success_policy(spec, f"{field}.successPolicy")


def _validate_success_policy(spec: JobSpec, field: str) -> Problems:
    if spec.success_policy is None:
        return
    if spec.completion_mode != "Indexed":
        yield invalid(field, spec.success_policy.document(), "requires indexed completion mode")
        return
    for index, rule in enumerate(spec.success_policy.rules):
        if rule.succeeded_count is None and rule.succeeded_indexes is None:
            detail = "at least one of succeededCount or succeededIndexes must be specified"
            yield required(f"{field}.rules[{index}]", detail)
        elif spec.completions is not None and (rule.succeeded_count or 0) > spec.completions:
            limit = f"{spec.completions} (the number of specified completions)"
            detail = f"must be less than or equal to {limit}"
            yield invalid(f"{field}.rules[{index}].succeededCount", rule.succeeded_count, detail)


def _validate_failure_policy(spec: JobSpec, field: str) -> Problems:
    """Check a Pod failure policy. Such a policy requires `restartPolicy: Never`, because a kubelet
    that restarts containers hides their failures.
    """
    if spec.pod_failure_policy is None:
        return
    if spec.template.spec.restart_policy == "OnFailure":
        yield invalid(
            f"{field}.template.spec.restartPolicy",
            "OnFailure",
            'only "Never" is supported when podFailurePolicy is specified',
        )
    if spec.pod_replacement_policy == "TerminatingOrFailed":
        yield unsupported(f"{field}.podReplacementPolicy", spec.pod_replacement_policy, ("Failed",))
    for index, rule in enumerate(spec.pod_failure_policy.rules):
        path = f"{field}.podFailurePolicy.rules[{index}]"
        if rule.action == "FailIndex" and spec.backoff_limit_per_index is None:
            yield invalid(
                f"{path}.action", rule.action, "requires the backoffLimitPerIndex to be set"
            )
        if rule.on_exit_codes is not None:
            yield from _validate_exit_codes(
                rule.on_exit_codes, spec.template, f"{path}.onExitCodes"
            )
            if rule.on_pod_conditions:
                detail = "specifying both OnExitCodes and OnPodConditions is not supported"
                yield invalid(path, rule.document(), detail)
        elif not rule.on_pod_conditions:
            detail = "specifying one of OnExitCodes and OnPodConditions is required"
            yield invalid(path, rule.document(), detail)


def _validate_exit_codes(codes: OnExitCodes, template: PodTemplateSpec, field: str) -> Problems:
    names = {
        container.name for container in (*template.spec.containers, *template.spec.init_containers)
    }
    if codes.container_name not in {None, *names}:
        detail = "must be one of the container or initContainer names in the pod template"
        yield invalid(f"{field}.containerName", codes.container_name, detail)
    if not codes.values:
        yield invalid(f"{field}.values", None, "at least one value is required")
    seen: set[int] = set()
    for index, code in enumerate(codes.values):
        if code == 0 and codes.operator == "In":
            yield invalid(f"{field}.values[{index}]", code, "must not be 0 for the In operator")
        if code in seen:
            yield duplicate(f"{field}.values[{index}]", code)
        seen.add(code)
    if list(codes.values) != sorted(codes.values):
        yield invalid(f"{field}.values", codes.values, "must be ordered")
