"""Pod Security: a namespace's label decides which Pods it accepts.

There are three levels. `privileged` allows everything, `baseline` forbids settings with which a
container can escape its isolation, and `restricted` also requires that a container gives up
privileges that it does not need. The label `enforce` rejects a Pod, and `warn` only warns, also
about the template of a workload. Without a `warn` label, the enforced level also warns.

Source: kubernetes, staging/src/k8s.io/pod-security-admission/{policy,admission}; Kubernetes
documentation, "Pod Security Standards".
Left out: the label `audit`, because there is no audit log, older versions of the levels, and checks
for Windows.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.culprits import list_containers
from k8sedu.kube.api.errors import Culprit, ForbiddenError
from k8sedu.kube.api.kinds import WITH_TEMPLATE
from k8sedu.kube.api.objects import CronJob
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.lookup import Lookup

type Spec = Mapping[str, Any]
LABEL = "pod-security.kubernetes.io/"
LEVELS = ("privileged", "baseline", "restricted")
CAPABILITIES = frozenset(
    (
        "AUDIT_WRITE",
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "FSETID",
        "KILL",
        "MKNOD",
        "NET_BIND_SERVICE",
        "SETFCAP",
        "SETGID",
        "SETPCAP",
        "SETUID",
        "SYS_CHROOT",
    )
)
"""The capabilities that `baseline` allows: the default ones of a container, except for NET_RAW."""
SYSCTLS = frozenset(
    (
        "kernel.shm_rmid_forced",
        "net.ipv4.ip_local_port_range",
        "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ping_group_range",
        "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_syncookies",
        "net.ipv4.tcp_wmem",
    )
)
"""The sysctls that `baseline` allows."""
VOLUMES = frozenset(
    (
        "configMap",
        "csi",
        "downwardAPI",
        "emptyDir",
        "ephemeral",
        "image",
        "persistentVolumeClaim",
        "projected",
        "secret",
    )
)
"""The volume types that `restricted` allows."""
SELINUX_TYPES = ("", "container_t", "container_init_t", "container_kvm_t", "container_engine_t")
SECCOMP = ("RuntimeDefault", "Localhost")
type Detail = Callable[[Spec], str]
"""Returns what is wrong with the spec of a Pod, or ""."""


class Check(NamedTuple):
    """One check of a level, with the function that finds violations."""

    level: str
    reason: str
    detail: Detail


def _iter_containers(spec: Spec) -> Iterator[Spec]:
    for field in ("initContainers", "containers", "ephemeralContainers"):
        yield from spec.get(field) or ()


def _security_context(pod_or_container: Spec) -> Spec:
    return pod_or_container.get("securityContext") or {}


def _name_offenders(names: list[str], complaint: str, noun: str = "container") -> str:
    """Return a sentence about the named containers, or "" if there are none.

    >>> _name_offenders(["a", "b"], "must not"), _name_offenders([], "must not")
    ('containers "a", "b" must not', '')
    """
    if not names:
        return ""
    quoted = ", ".join(f'"{name}"' for name in names)
    return f"{_pluralize(noun, len(names))} {quoted} {complaint}".rstrip()


def _pluralize(noun: str, count: int) -> str:
    return f"{noun}s" if count > 1 else noun


def _build_container_check(is_wrong: Callable[[Spec], Any], complaint: str) -> Detail:
    """Return a check that lists the containers for which `is_wrong` is true."""

    def check(spec: Spec) -> str:
        return _name_offenders(
            [container["name"] for container in _iter_containers(spec) if is_wrong(container)],
            complaint,
        )

    return check


def _build_required_check(name: str, is_right: Callable[[Any], bool], complaint: str) -> Detail:
    """Return a check that every container has the right value of a setting; the Pod's value applies
    to containers without their own.
    """

    def check(spec: Spec) -> str:
        default = _security_context(spec).get(name)
        offenders = [
            container["name"]
            for container in _iter_containers(spec)
            if not is_right(_security_context(container).get(name, default))
        ]
        return _name_offenders(offenders, complaint, "pod or container")

    return check


def _check_added_capabilities(spec: Spec, allowed: frozenset[str]) -> str:
    """Return an error message if containers add capabilities that are not allowed, otherwise ""."""
    names = []
    all_forbidden = dict[str, None]()
    for container in _iter_containers(spec):
        added = (_security_context(container).get("capabilities") or {}).get("add") or ()
        forbidden = [name for name in added if name not in allowed]
        if forbidden:
            names.append(container["name"])
        all_forbidden |= dict.fromkeys(forbidden)
    quoted = ", ".join(f'"{name}"' for name in sorted(all_forbidden))
    return _name_offenders(names, f"must not include {quoted} in securityContext.capabilities.add")


def _check_restricted_capabilities(spec: Spec) -> str:
    def keeps_capabilities(container: Spec) -> bool:
        capabilities = _security_context(container).get("capabilities") or {}
        return "ALL" not in (capabilities.get("drop") or ())

    check_dropped = _build_container_check(
        keeps_capabilities, 'must set securityContext.capabilities.drop=["ALL"]'
    )
    details = check_dropped(spec), _check_added_capabilities(spec, frozenset(("NET_BIND_SERVICE",)))
    return "; ".join(filter(None, details))


def _check_host_namespaces(spec: Spec) -> str:
    return ", ".join(
        f"{field}=true" for field in ("hostNetwork", "hostPID", "hostIPC") if spec.get(field)
    )


def _check_host_ports(spec: Spec) -> str:
    by_container = {
        container["name"]: [
            port["hostPort"] for port in container.get("ports") or () if port.get("hostPort")
        ]
        for container in _iter_containers(spec)
    }
    ports = sorted({port for host_ports in by_container.values() for port in host_ports})
    names = [name for name, host_ports in by_container.items() if host_ports]
    verb = "use" if len(names) > 1 else "uses"
    noun = _pluralize("hostPort", len(ports))
    return _name_offenders(names, f"{verb} {noun} {', '.join(map(str, ports))}")


def _check_volume_types(spec: Spec, is_allowed: Callable[[str], bool], type_noun: str) -> str:
    """Name the volumes of forbidden types. With a `type_noun`, name their types as well."""
    # A volume's type is its one key besides `name`; a volume without one is an emptyDir.
    kinds = {
        volume["name"]: next((key for key in volume if key != "name"), "emptyDir")
        for volume in spec.get("volumes") or ()
    }
    forbidden = {name: kind for name, kind in kinds.items() if not is_allowed(kind)}
    types = _name_offenders(sorted(set(forbidden.values())), "", type_noun)
    verb = "use" if len(forbidden) > 1 else "uses"
    return _name_offenders(list(forbidden), f"{verb} {types}" if type_noun else "", "volume")


def _check_sysctls(spec: Spec) -> str:
    names = (sysctl["name"] for sysctl in _security_context(spec).get("sysctls") or ())
    return ", ".join(name for name in names if name not in SYSCTLS)


def _check_contexts(spec: Spec, is_wrong: Callable[[Spec], Any], complaint: str) -> str:
    """Return a sentence about the Pod and the containers whose security context is wrong, or ""."""
    pod = "pod" if is_wrong(_security_context(spec)) else ""
    name_containers = _build_container_check(
        lambda container: is_wrong(_security_context(container)), complaint=""
    )
    containers = name_containers(spec)
    offenders = " and ".join(filter(None, (pod, containers)))
    return f"{offenders} {complaint}" if offenders else ""


def _check_run_as_user(spec: Spec) -> str:
    return _check_contexts(
        spec, lambda context: context.get("runAsUser") == 0, "must not set runAsUser=0"
    )


def _check_run_as_non_root(spec: Spec) -> str:
    action = "set securityContext.runAsNonRoot"
    detail = _check_contexts(
        spec, lambda context: context.get("runAsNonRoot") is False, f"must not {action}=false"
    )
    return detail or _build_required_check("runAsNonRoot", bool, f"must {action}=true")(spec)


def _check_unconfined(spec: Spec, profile: str, title: str) -> str:
    return _check_contexts(
        spec,
        lambda context: (context.get(profile) or {}).get("type") == "Unconfined",
        f'must not set {title} to "Unconfined"',
    )


def _check_apparmor(spec: Spec) -> str:
    return _check_unconfined(spec, "appArmorProfile", "AppArmor profile type")


def _check_baseline_seccomp(spec: Spec) -> str:
    return _check_unconfined(spec, "seccompProfile", "securityContext.seccompProfile.type")


def _check_restricted_seccomp(spec: Spec) -> str:
    check_profile = _build_required_check(
        "seccompProfile",
        lambda value: (value or {}).get("type") in SECCOMP,
        'must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"',
    )
    return _check_baseline_seccomp(spec) or check_profile(spec)


def _check_selinux(spec: Spec) -> str:
    def list_forbidden(context: Spec) -> list[str]:
        options = context.get("seLinuxOptions") or {}
        kind = options.get("type") or ""
        complaints = [f"{name} may not be set" for name in ("user", "role") if options.get(name)]
        return complaints if kind in SELINUX_TYPES else [f'type "{kind}"', *complaints]

    reasons = dict.fromkeys(
        reason
        for part in (spec, *_iter_containers(spec))
        for reason in list_forbidden(_security_context(part))
    )
    return _check_contexts(
        spec, list_forbidden, f"set forbidden securityContext.seLinuxOptions: {'; '.join(reasons)}"
    )


def _check_probe_hosts(spec: Spec) -> str:
    def list_hosts(container: Spec) -> list[str]:
        handlers = [container.get(f"{name}Probe") for name in ("liveness", "readiness", "startup")]
        handlers += [
            (container.get("lifecycle") or {}).get(name) for name in ("postStart", "preStop")
        ]
        actions = [
            handler.get("httpGet") or handler.get("tcpSocket") or {}
            for handler in handlers
            if handler
        ]
        return [action["host"] for action in actions if action.get("host")]

    all_hosts = sorted(
        {host for container in _iter_containers(spec) for host in list_hosts(container)}
    )
    complaint = _name_offenders(all_hosts, "", noun="uses probe or lifecycle host")
    check = _build_container_check(list_hosts, complaint)
    return check(spec)


CHECKS = (
    Check(
        "restricted",
        "allowPrivilegeEscalation != false",
        _build_container_check(
            lambda container: (
                _security_context(container).get("allowPrivilegeEscalation") is not False
            ),
            "must set securityContext.allowPrivilegeEscalation=false",
        ),
    ),
    Check("baseline", "forbidden AppArmor profile", _check_apparmor),
    Check(
        "baseline",
        "non-default capabilities",
        lambda spec: _check_added_capabilities(spec, CAPABILITIES),
    ),
    Check("restricted", "unrestricted capabilities", _check_restricted_capabilities),
    Check("baseline", "host namespaces", _check_host_namespaces),
    Check(
        "baseline",
        "hostPath volumes",
        lambda spec: _check_volume_types(spec, lambda kind: kind != "hostPath", ""),
    ),
    Check("baseline", "hostPort", _check_host_ports),
    Check("baseline", "probe or lifecycle host", _check_probe_hosts),
    Check(
        "baseline",
        "privileged",
        _build_container_check(
            lambda container: _security_context(container).get("privileged"),
            "must not set securityContext.privileged=true",
        ),
    ),
    Check(
        "baseline",
        "procMount",
        _build_container_check(
            lambda container: _security_context(container).get("procMount") == "Unmasked",
            'must not set securityContext.procMount to "Unmasked"',
        ),
    ),
    Check(
        "restricted",
        "restricted volume types",
        lambda spec: _check_volume_types(
            spec, lambda kind: kind in VOLUMES, "restricted volume type"
        ),
    ),
    Check("restricted", "runAsNonRoot != true", _check_run_as_non_root),
    Check("restricted", "runAsUser=0", _check_run_as_user),
    Check("baseline", "seLinuxOptions", _check_selinux),
    Check("baseline", "seccompProfile", _check_baseline_seccomp),
    Check("restricted", "seccompProfile", _check_restricted_seccomp),
    Check("baseline", "forbidden sysctls", _check_sysctls),
)
"""All checks, in the order in which the real server reports those of one level."""
REPLACED = {
    "non-default capabilities": "unrestricted capabilities",
    "hostPath volumes": "restricted volume types",
    "seccompProfile": "seccompProfile",
}
"""Check of `baseline` → the stricter check that replaces it at the level `restricted`."""


def violations(spec: Spec, level: str) -> dict[str, str]:
    """Return the checks that a Pod violates at this level, as reason → detail.

    >>> violations({"hostPID": True, "containers": [{"name": "a"}]}, "baseline")
    {'host namespaces': 'hostPID=true'}
    """
    details = {}
    for check in sorted(CHECKS, key=lambda check: LEVELS.index(check.level)):
        applies = LEVELS.index(check.level) <= LEVELS.index(level)
        is_replaced = level != check.level and check.reason in REPLACED
        if applies and not is_replaced and (detail := check.detail(spec)):
            details[check.reason] = detail
    return details


def _read_level(namespace: Namespace | None, mode: str) -> tuple[str, str]:
    """Return the level that a namespace sets for a mode (`enforce` or `warn`), and its title for
    messages: for example, `baseline` and `baseline:latest`.
    """
    labels = namespace.labels if namespace is not None else {}
    # `warn` defaults to `enforce`, so a workload whose Pods will be rejected gets a warning.
    source = mode if LABEL + mode in labels else "enforce"
    level = labels.get(LABEL + source, "privileged")
    # A misspelled level counts as the strictest one.
    level = level if level in LEVELS else "restricted"
    version = labels.get(f"{LABEL}{mode}-version") or labels.get(f"{LABEL}{source}-version")
    return level, f"{level}:{version or 'latest'}"


def _format_violations(details: Mapping[str, str]) -> str:
    return ", ".join(f"{reason} ({detail})" for reason, detail in details.items())


def enforce_pod_security(lookup: Lookup, pod: Pod) -> None:
    """Check that a new Pod complies with the level that its namespace enforces.

    Raises:
        ForbiddenError: the Pod violates that level.
    """
    namespace = lookup.get(Namespace, "", pod.namespace)
    level, title = _read_level(namespace, "enforce")
    if namespace is None or level == "privileged":
        return
    details = violations(pod.document()["spec"], level)
    if details:
        reason = f'violates PodSecurity "{title}": {_format_violations(details)}'
        # Blame the first setting that adds a violation to those of a Pod without any settings.
        default_violations = violations({"containers": [{"name": ""}]}, level).items()
        culprits = [
            Culprit(pod, path)
            for path, spec in _isolate_settings(pod)
            if violations(spec, level).items() - default_violations
        ]
        label = Culprit(namespace, f"metadata.labels.{LABEL}enforce")
        raise ForbiddenError.of(Pod, pod.name, reason, *culprits[:1], label)


def _isolate_settings(pod: Pod) -> Iterator[tuple[str, Spec]]:
    """Yield the path of each setting, and a spec that has only this setting."""
    spec = pod.document()["spec"]
    for key in ("hostNetwork", "hostPID", "hostIPC"):
        yield f"spec.{key}", {key: spec.get(key)}
    for key, value in _security_context(spec).items():
        yield f"spec.securityContext.{key}", {"securityContext": {key: value}}
    for index, volume in enumerate(spec.get("volumes", ())):
        yield f"spec.volumes[{index}]", {"volumes": [volume]}
    for path, container in list_containers(pod):
        for key, value in (container.security_context or {}).items():
            isolated = {"name": "", "securityContext": {key: value}}
            yield f"{path}.securityContext.{key}", {"containers": [isolated]}


def enforce_pod_security_on_update(lookup: Lookup, new: Pod, old: Pod) -> None:
    """Check a Pod again if it gets another image or an ephemeral container.

    Raises:
        ForbiddenError: the Pod violates the level that its namespace enforces.
    """
    level, _ = _read_level(lookup.get(Namespace, "", new.namespace), "enforce")
    if level == "privileged":
        return
    images, old_images = (
        [container.get("image") for container in _iter_containers(pod.spec.document())]
        for pod in (new, old)
    )
    if images != old_images:
        enforce_pod_security(lookup, new)


def list_security_warnings(lookup: Lookup, api_object: ApiObject) -> Iterator[str]:
    """Yield the warnings about a new Pod or workload, or about the Pods in a namespace whose level
    changes.
    """
    if isinstance(api_object, Namespace):
        yield from _warn_about_existing_pods(lookup, api_object)
        return
    if not isinstance(api_object, (Pod, CronJob, *WITH_TEMPLATE)):
        return
    namespace = lookup.get(Namespace, "", api_object.namespace)
    level, title = _read_level(namespace, "warn")
    if level == "privileged":
        return
    enforced_level, _ = _read_level(namespace, "enforce")
    spec = api_object.document()["spec"]
    if isinstance(api_object, CronJob):
        spec = spec["jobTemplate"]["spec"]
    if not isinstance(api_object, Pod):
        spec = spec["template"]["spec"]
    elif violations(spec, enforced_level):
        # A new Pod is rejected instead, and an existing one can be relabeled without a warning.
        return
    if details := violations(spec, level):
        yield f'would violate PodSecurity "{title}": {_format_violations(details)}'


def _warn_about_existing_pods(lookup: Lookup, namespace: Namespace) -> Iterator[str]:
    """Yield warnings about the existing Pods that violate the new level of their namespace."""
    level, title = _read_level(namespace, "enforce")
    if level == "privileged":
        return
    old_level, _ = _read_level(lookup.get(Namespace, "", namespace.name), "enforce")
    if old_level == level:
        return
    reasons_by_pod = {
        pod.name: ", ".join(details)
        for pod in lookup.all(Pod, namespace.name)
        if (details := violations(pod.document()["spec"], level))
    }
    if reasons_by_pod:
        yield (
            f'existing pods in namespace "{namespace.name}" violate the new PodSecurity enforce'
            f' level "{title}"'
        )
        for reasons in dict.fromkeys(reasons_by_pod.values()):
            first, *others = (
                name for name, pod_reasons in reasons_by_pod.items() if pod_reasons == reasons
            )
            noun = _pluralize("pod", len(others))
            suffix = f" (and {len(others)} other {noun})" if others else ""
            yield f"{first}{suffix}: {reasons}"
