"""Validation of Pod specs, in a Pod or in a template, and of updates to a Pod.

An update can change almost nothing: images, additional tolerations, and the removal of scheduling
gates. Everything else in a stored Pod is immutable, because the kubelet already acts on it. To
change more, create a new Pod.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (ValidatePodSpec,
ValidatePodUpdate).
Left out: rules for fields that no model here uses.
"""

import json
import re
from collections.abc import Iterator, Mapping
from ipaddress import ip_address
from typing import Any, cast

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, duplicate, forbidden, invalid, required, unsupported
from k8sedu.kube.api.fields import shallow
from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.objects import ApiObject, Container, Pod, PodSpec, PodTemplateSpec
from k8sedu.kube.api.schema.go_json import diff_specs
from k8sedu.kube.validation.affinity_rules import affinity_problems, selector_problems
from k8sedu.kube.validation.probe_rules import health_problems
from k8sedu.kube.validation.resource_rules import container_problems
from k8sedu.kube.validation.security_rules import context_problems
from k8sedu.kube.validation.volume_rules import mount_problems, variable_problems, volume_problems

type Problems = Iterator[Problem]
DELETION_COST = "controller.kubernetes.io/pod-deletion-cost"
WHOLE_NUMBER = re.compile("0|[1-9][0-9]{0,9}|-[0-9]{1,20}")
"""An integer such as `0`, `42` or `-7`. A positive one has no plus sign and no leading zero."""

SYSCTL = re.compile(r"([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?")
"""The names of kernel parameters, such as `net.core.somaxconn` or `kernel/shm_rmid_forced`."""
LONGEST_SYSCTL = 253
RESIZE_POLICIES = ("NotRequired", "RestartContainer")
SYSTEMS = ("linux", "windows")
MESSAGE_POLICIES = ("File", "FallbackToLogsOnError")


def labels_problems(labels: Mapping[str, str], field: str) -> Problems:
    """Yield the errors in labels."""
    for key, value in labels.items():
        if problem := names.qualified_name_problem(key):
            yield invalid(field, key, problem)
        if problem := names.label_value_problem(value):
            yield invalid(field, value, problem)


def annotations_problems(annotations: Mapping[str, str], field: str) -> Problems:
    """Yield the errors in the keys of annotations."""
    for key in annotations:
        if problem := names.qualified_name_problem(key.lower()):
            yield invalid(field, key, problem)


def pod_problems(found: ApiObject) -> Problems:
    """Yield the errors in a Pod."""
    cost = found.metadata.annotations.get(DELETION_COST, "0")
    if not WHOLE_NUMBER.fullmatch(cost) or not -(2**31) <= int(cost) < 2**31:
        yield invalid(f"metadata.annotations[{DELETION_COST}]", cost, "must be a 32bit integer")
    yield from pod_spec_problems(cast(Pod, found).spec, "spec")


def pod_template_problems(
    template: PodTemplateSpec, *, restart: tuple[str, ...], field: str = "spec.template"
) -> Problems:
    """Yield the errors in a Pod template, including a restart policy that is not allowed."""
    yield from labels_problems(template.metadata.labels, f"{field}.labels")
    yield from annotations_problems(template.metadata.annotations, f"{field}.annotations")
    yield from pod_spec_problems(template.spec, f"{field}.spec")
    if shallow(template.spec).get("ephemeralContainers"):
        detail = "ephemeral containers not allowed in pod template"
        yield forbidden(f"{field}.spec.ephemeralContainers", detail)
    # Always is the default, so the user has probably left the field out.
    if template.spec.restart_policy == "Always" and "Always" not in restart:
        yield required(
            f"{field}.spec.restartPolicy", f"valid values: {', '.join(map(json.dumps, restart))}"
        )
    elif template.spec.restart_policy not in restart:
        yield unsupported(f"{field}.spec.restartPolicy", template.spec.restart_policy, restart)


def not_negative(field: str, value: int | None) -> Problems:
    """Check that an optional number is not negative."""
    if value is not None and value < 0:
        yield invalid(field, value, "must be greater than or equal to 0")


@memoized
def pod_spec_problems(spec: PodSpec, field: str) -> tuple[Problem, ...]:
    """Return the errors in the spec of a Pod or of a template."""
    return tuple(_validate_pod_spec(spec, field))


def _validate_pod_spec(spec: PodSpec, field: str) -> Problems:
    if not spec.containers:
        yield required(f"{field}.containers")
    volume_errors, volumes = volume_problems(spec, f"{field}.volumes")
    yield from volume_errors
    used_names: dict[str, str] = {}
    for part, containers in (
        ("containers", spec.containers),
        ("initContainers", spec.init_containers),
    ):
        for index, container in enumerate(containers):
            path = f"{field}.{part}[{index}]"
            yield from _validate_container(container, path)
            yield from variable_problems(container, path)
            yield from mount_problems(container, volumes, f"{path}.volumeMounts")
            yield from health_problems(container, path, is_init=part == "initContainers")
            yield from _validate_sleep_hooks(container, spec.termination_grace_period_seconds, path)
            if container.name in used_names:
                yield duplicate(f"{path}.name", container.name)
            used_names[container.name] = path
    yield from labels_problems(spec.node_selector, f"{field}.nodeSelector")
    yield from _validate_tolerations(spec, field)
    yield from _validate_names(spec, field)
    yield from _validate_dns(shallow(spec), field)
    yield from context_problems(spec.security_context or {}, f"{field}.securityContext")
    for index, entry in enumerate((spec.security_context or {}).get("sysctls") or ()):
        name = str(entry.get("name", ""))
        if SYSCTL.fullmatch(name) is None or len(name) > LONGEST_SYSCTL:
            path = f"{field}.securityContext.sysctls[{index}].name"
            detail = (
                f"must have at most {LONGEST_SYSCTL} characters and match regex ^{SYSCTL.pattern}$"
            )
            yield invalid(path, name, detail)
    yield from _validate_spread_constraints(spec, field)
    if spec.affinity is not None:
        yield from affinity_problems(spec.affinity, f"{field}.affinity")
    if spec.active_deadline_seconds is not None and not 0 < spec.active_deadline_seconds < 2**31:
        yield invalid(
            f"{field}.activeDeadlineSeconds",
            spec.active_deadline_seconds,
            "must be between 1 and 2147483647, inclusive",
        )
    if (spec.termination_grace_period_seconds or 0) < 0:
        yield invalid(
            f"{field}.terminationGracePeriodSeconds",
            spec.termination_grace_period_seconds,
            "must be greater than or equal to 0",
        )


def _validate_names(spec: PodSpec, field: str) -> Problems:
    """Check the names of the Pod's host, and of the objects that the Pod refers to."""
    system = (shallow(spec).get("os") or {}).get("name")
    if system and system not in SYSTEMS:
        yield unsupported(f"{field}.os", system, SYSTEMS)
    for part, name, problem_of in (
        ("serviceAccountName", spec.service_account_name, names.subdomain_problem),
        ("nodeName", spec.node_name, names.subdomain_problem),
        ("hostname", spec.hostname, names.label_problem),
        ("subdomain", spec.subdomain, names.label_problem),
        ("priorityClassName", spec.priority_class_name, names.subdomain_problem),
        ("runtimeClassName", spec.runtime_class_name, names.subdomain_problem),
    ):
        if name and (problem := problem_of(name)):
            yield invalid(f"{field}.{part}", name, problem)


def _validate_dns(spec: Mapping[str, Any], field: str) -> Problems:
    """Check the name servers and the host aliases."""
    servers = (spec.get("dnsConfig") or {}).get("nameservers") or ()
    if spec.get("dnsPolicy") == "None" and spec.get("dnsConfig") is None:
        yield required(f"{field}.dnsConfig", "must provide `dnsConfig` when `dnsPolicy` is None")
    elif spec.get("dnsPolicy") == "None" and not servers:
        detail = "must provide at least one DNS nameserver when `dnsPolicy` is None"
        yield required(f"{field}.dnsConfig.nameservers", detail)
    for index, server in enumerate(servers):
        yield from _validate_ip(server, f"{field}.dnsConfig.nameservers[{index}]")
    for index, alias in enumerate(spec.get("hostAliases") or ()):
        yield from _validate_ip(alias.get("ip", ""), f"{field}.hostAliases[{index}].ip")


def _validate_ip(text: str, field: str) -> Problems:
    try:
        ip_address(text)
    except ValueError:
        yield invalid(field, text, "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)")


def _validate_container(container: Container, field: str) -> Problems:
    if not container.name:
        yield required(f"{field}.name")
    elif problem := names.label_problem(container.name):
        yield invalid(f"{field}.name", container.name, problem)
    if not container.image:
        yield required(f"{field}.image")
    elif container.image != container.image.strip():
        yield invalid(
            f"{field}.image", container.image, "must not have leading or trailing whitespace"
        )
    if (policy := container.termination_message_policy) and policy not in MESSAGE_POLICIES:
        yield unsupported(f"{field}.terminationMessagePolicy", policy, MESSAGE_POLICIES)
    for rule in shallow(container).get("resizePolicy") or ():
        if rule.get("restartPolicy") not in (None, *RESIZE_POLICIES):
            yield unsupported(f"{field}.resizePolicy", rule["restartPolicy"], RESIZE_POLICIES)
    yield from _validate_ports(container, f"{field}.ports")
    yield from context_problems(container.security_context or {}, f"{field}.securityContext")
    yield from container_problems(container.resources, f"{field}.resources")


def _validate_sleep_hooks(container: Container, grace_s: int, field: str) -> Problems:
    """Check that no hook sleeps for longer than the grace period."""
    for hook in ("postStart", "preStop"):
        handler = (container.lifecycle or {}).get(hook) or {}
        seconds = (handler.get("sleep") or {}).get("seconds")
        if isinstance(seconds, int) and not 0 <= seconds <= grace_s:
            detail = f"must be non-negative and less than terminationGracePeriodSeconds ({grace_s})"
            yield invalid(f"{field}.lifecycle.{hook}.sleep", seconds, detail)


def _validate_ports(container: Container, field: str) -> Problems:
    used_names: set[str] = set()
    for index, port in enumerate(container.ports):
        path = f"{field}[{index}]"
        if port.name:
            for problem in names.port_problems(port.name):
                yield invalid(f"{path}.name", port.name, problem)
            if port.name in used_names:
                yield duplicate(f"{path}.name", port.name)
            used_names.add(port.name)
        if not port.container_port:
            yield required(f"{path}.containerPort")
        elif not 0 < port.container_port < 65_536:
            yield invalid(
                f"{path}.containerPort",
                port.container_port,
                "must be between 1 and 65535, inclusive",
            )
        if port.host_port and not 0 < port.host_port < 65_536:
            yield invalid(
                f"{path}.hostPort", port.host_port, "must be between 1 and 65535, inclusive"
            )


def _validate_tolerations(spec: PodSpec, field: str) -> Problems:
    for index, toleration in enumerate(spec.tolerations):
        path = f"{field}.tolerations[{index}]"
        if toleration.key and (problem := names.qualified_name_problem(toleration.key)):
            yield invalid(f"{path}.key", toleration.key, problem)
        if not toleration.key and toleration.operator != "Exists":
            detail = (
                'operator must be Exists when `key` is empty, which means "match all values and all'
                ' keys"'
            )
            yield invalid(f"{path}.operator", toleration.operator, detail)
        if toleration.operator == "Exists" and toleration.value:
            yield invalid(
                f"{path}.operator",
                toleration.value,
                "value must be empty when `operator` is 'Exists'",
            )
        elif problem := names.label_value_problem(toleration.value):
            yield invalid(f"{path}.operator", toleration.value, problem)
        if toleration.toleration_seconds is not None and toleration.effect != "NoExecute":
            yield invalid(
                f"{path}.effect",
                toleration.effect,
                "effect must be 'NoExecute' when `tolerationSeconds` is set",
            )


def _validate_spread_constraints(spec: PodSpec, field: str) -> Problems:
    seen: set[tuple[str, str]] = set()
    for index, constraint in enumerate(spec.topology_spread_constraints):
        path = f"{field}.topologySpreadConstraints[{index}]"
        if constraint.max_skew <= 0:
            yield invalid(f"{path}.maxSkew", constraint.max_skew, "must be greater than zero")
        if not constraint.topology_key:
            yield required(f"{path}.topologyKey", "can not be empty")
        if not constraint.gives("when_unsatisfiable"):
            yield unsupported(f"{path}.whenUnsatisfiable", "", ("DoNotSchedule", "ScheduleAnyway"))
        if constraint.min_domains is not None and constraint.min_domains <= 0:
            yield invalid(f"{path}.minDomains", constraint.min_domains, "must be greater than zero")
        pair = (constraint.topology_key, constraint.when_unsatisfiable)
        if pair in seen:
            yield duplicate(
                f"{path}.{{topologyKey, whenUnsatisfiable}}", f"{{{pair[0]}, {pair[1]}}}"
            )
        seen.add(pair)
        yield from selector_problems(constraint.label_selector, f"{path}.labelSelector")


POD_UPDATE = (
    "pod updates may not change fields other than"
    " `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations`"
    " (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be"
    " set to 1 if it was previously negative)"
)


def pod_update_problems(found: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes to a Pod."""
    new = cast(Pod, found).spec
    before = cast(Pod, old).spec
    if new is before:
        return
    for name, new_containers, old_containers in (
        ("containers", new.containers, before.containers),
        ("initContainers", new.init_containers, before.init_containers),
    ):
        if len(new_containers) != len(old_containers):
            yield forbidden(f"spec.{name}", "pod updates may not add or remove containers")
            return
    if (comparable := _reset_mutable_fields(new, before)) != before:
        yield forbidden(
            "spec", f"{POD_UPDATE}\n{diff_specs(before.document(), comparable.document())}\n"
        )
    new_tolerations = {toleration.without("toleration_seconds") for toleration in new.tolerations}
    if any(old.without("toleration_seconds") not in new_tolerations for old in before.tolerations):
        yield forbidden(
            "spec.tolerations",
            "existing toleration can not be modified except its tolerationSeconds",
        )
    old_deadline_s = before.active_deadline_seconds
    new_deadline_s = new.active_deadline_seconds
    if old_deadline_s is not None and (new_deadline_s is None or new_deadline_s > old_deadline_s):
        detail = (
            "must not update from a positive integer to nil value"
            if new_deadline_s is None
            else "must be less than or equal to previous value"
        )
        yield invalid("spec.activeDeadlineSeconds", new_deadline_s, detail)
    if any(gate not in before.scheduling_gates for gate in new.scheduling_gates):
        yield forbidden(
            "spec.schedulingGates", "only deletion is allowed, but found new scheduling gate"
        )


def _reset_mutable_fields(spec: PodSpec, before: PodSpec) -> PodSpec:
    """Return the new spec with all mutable fields reset to their old values."""

    def reset_images(
        containers: tuple[Container, ...], old: tuple[Container, ...]
    ) -> tuple[Container, ...]:
        return tuple(
            container.evolve(image=previous.image)
            for container, previous in zip(containers, old, strict=True)
        )

    return spec.evolve(
        containers=reset_images(spec.containers, before.containers),
        init_containers=reset_images(spec.init_containers, before.init_containers),
        tolerations=before.tolerations,
        active_deadline_seconds=before.active_deadline_seconds,
        scheduling_gates=before.scheduling_gates,
    )
