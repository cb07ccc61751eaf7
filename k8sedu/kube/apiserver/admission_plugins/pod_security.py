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

from __future__ import annotations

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

Spec = Mapping[str, Any]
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
SELINUX_TYPES = ("", "container_t", "container_init_t", "container_kvm_t", "container_engine_t")
SECCOMP = ("RuntimeDefault", "Localhost")
Detail = Callable[[Spec], str]
"""Returns what is wrong with the spec of a Pod, or ""."""


class Check(NamedTuple):
    """One check of a level, with the function that finds violations."""

    level: str
    reason: str
    detail: Detail


def _containers(spec: Spec) -> Iterator[Spec]:
    for part in ("initContainers", "containers", "ephemeralContainers"):
        yield from spec.get(part) or ()


def _context(part: Spec) -> Spec:
    return part.get("securityContext") or {}


def _said(names: list[str], what: str, thing: str = "container") -> str:
    """Return a sentence about the named containers, or "" if there are none.

    >>> _said(["a", "b"], "must not"), _said([], "must not")
    ('containers "a", "b" must not', '')
    """
    if not names:
        return ""
    quoted = ", ".join(f'"{name}"' for name in names)
    return f"{_pluralize(thing, len(names))} {quoted} {what}".rstrip()


def _pluralize(noun: str, count: int) -> str:
    return f"{noun}s" if count > 1 else noun


def _where(holds: Callable[[Spec], Any], what: str) -> Detail:
    """Return a check that lists the containers for which `is_wrong` is true."""

    def detail(spec: Spec) -> str:
        return _said([found["name"] for found in _containers(spec) if holds(found)], what)

    return detail


def _required(name: str, is_right: Callable[[Any], bool], what: str) -> Detail:
    """Return a check that every container has the right value of a setting; the Pod's value applies
    to containers without their own.
    """

    def detail(spec: Spec) -> str:
        default = _context(spec).get(name)
        wrong = [
            found["name"]
            for found in _containers(spec)
            if not is_right(_context(found).get(name, default))
        ]
        return _said(wrong, what, "pod or container")

    return detail


def _added(spec: Spec, allowed: frozenset[str]) -> str:
    """Return an error message if containers add capabilities that are not allowed, otherwise ""."""
    names = []
    extra = dict[str, None]()
    for found in _containers(spec):
        added = (_context(found).get("capabilities") or {}).get("add") or ()
        forbidden = [name for name in added if name not in allowed]
        if forbidden:
            names.append(found["name"])
        extra |= dict.fromkeys(forbidden)
    listed = ", ".join(f'"{name}"' for name in sorted(extra))
    return _said(names, f"must not include {listed} in securityContext.capabilities.add")


def _capabilities(spec: Spec) -> str:
    def keeps_capabilities(found: Spec) -> bool:
        capabilities = _context(found).get("capabilities") or {}
        return "ALL" not in (capabilities.get("drop") or ())

    keeps = _where(keeps_capabilities, 'must set securityContext.capabilities.drop=["ALL"]')
    details = keeps(spec), _added(spec, frozenset(("NET_BIND_SERVICE",)))
    return "; ".join(filter(None, details))


def _shared(spec: Spec) -> str:
    return ", ".join(f"{n}=true" for n in ("hostNetwork", "hostPID", "hostIPC") if spec.get(n))


def _ports(spec: Spec) -> str:
    used = {
        found["name"]: [
            port["hostPort"] for port in found.get("ports") or () if port.get("hostPort")
        ]
        for found in _containers(spec)
    }
    ports = sorted({port for host_ports in used.values() for port in host_ports})
    names = [name for name, host_ports in used.items() if host_ports]
    verb = "use" if len(names) > 1 else "uses"
    noun = _pluralize("hostPort", len(ports))
    return _said(names, f"{verb} {noun} {', '.join(map(str, ports))}")


def _volumes(spec: Spec, is_allowed: Callable[[str], bool], what: str) -> str:
    """Name the volumes of forbidden types. With a `type_noun`, name their types as well."""
    kinds = {
        volume["name"]: next((key for key in volume if key != "name"), "emptyDir")
        for volume in spec.get("volumes") or ()
    }
    wrong = {name: kind for name, kind in kinds.items() if not is_allowed(kind)}
    types = _said(sorted(set(wrong.values())), "", what)
    verb = "use" if len(wrong) > 1 else "uses"
    return _said(list(wrong), f"{verb} {types}" if what else "", "volume")


def _sysctls(spec: Spec) -> str:
    names = (found["name"] for found in _context(spec).get("sysctls") or ())
    return ", ".join(name for name in names if name not in SYSCTLS)


def _setters(spec: Spec, is_wrong: Callable[[Spec], Any], what: str) -> str:
    """Return a sentence about the Pod and the containers whose security context is wrong, or ""."""
    pod = "pod" if is_wrong(_context(spec)) else ""
    containers = _where(lambda found: is_wrong(_context(found)), "")(spec)
    who = " and ".join(filter(None, (pod, containers)))
    return f"{who} {what}" if who else ""


def _root(spec: Spec) -> str:
    return _setters(spec, lambda context: context.get("runAsUser") == 0, "must not set runAsUser=0")


def _non_root(spec: Spec) -> str:
    what = "set securityContext.runAsNonRoot"
    wrong = _setters(
        spec, lambda context: context.get("runAsNonRoot") is False, f"must not {what}=false"
    )
    return wrong or _required("runAsNonRoot", bool, f"must {what}=true")(spec)


def _unconfined(spec: Spec, profile: str, title: str) -> str:
    return _setters(
        spec,
        lambda context: (context.get(profile) or {}).get("type") == "Unconfined",
        f'must not set {title} to "Unconfined"',
    )


def _apparmor_off(spec: Spec) -> str:
    return _unconfined(spec, "appArmorProfile", "AppArmor profile type")


def _seccomp_off(spec: Spec) -> str:
    return _unconfined(spec, "seccompProfile", "securityContext.seccompProfile.type")


def _seccomp(spec: Spec) -> str:
    missing = _required(
        "seccompProfile",
        lambda value: (value or {}).get("type") in SECCOMP,
        'must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"',
    )
    return _seccomp_off(spec) or missing(spec)


def _selinux(spec: Spec) -> str:
    def wrong(context: Spec) -> list[str]:
        options = context.get("seLinuxOptions") or {}
        kind = options.get("type") or ""
        names = [f"{name} may not be set" for name in ("user", "role") if options.get(name)]
        return names if kind in SELINUX_TYPES else [f'type "{kind}"', *names]

    reasons = dict.fromkeys(
        why for part in (spec, *_containers(spec)) for why in wrong(_context(part))
    )
    return _setters(
        spec, wrong, f"set forbidden securityContext.seLinuxOptions: {'; '.join(reasons)}"
    )


def _probe_hosts(spec: Spec) -> str:
    def hosts(found: Spec) -> list[str]:
        handlers = [found.get(f"{name}Probe") for name in ("liveness", "readiness", "startup")]
        handlers += [(found.get("lifecycle") or {}).get(name) for name in ("postStart", "preStop")]
        actions = [each.get("httpGet") or each.get("tcpSocket") or {} for each in handlers if each]
        return [action["host"] for action in actions if action.get("host")]

    used = sorted({host for found in _containers(spec) for host in hosts(found)})
    check = _where(hosts, _said(used, "", "uses probe or lifecycle host"))
    return check(spec)


CHECKS = (
    Check(
        "restricted",
        "allowPrivilegeEscalation != false",
        _where(
            lambda found: _context(found).get("allowPrivilegeEscalation") is not False,
            "must set securityContext.allowPrivilegeEscalation=false",
        ),
    ),
    Check("baseline", "forbidden AppArmor profile", _apparmor_off),
    Check("baseline", "non-default capabilities", lambda spec: _added(spec, CAPABILITIES)),
    Check("restricted", "unrestricted capabilities", _capabilities),
    Check("baseline", "host namespaces", _shared),
    Check(
        "baseline",
        "hostPath volumes",
        lambda spec: _volumes(spec, lambda kind: kind != "hostPath", ""),
    ),
    Check("baseline", "hostPort", _ports),
    Check("baseline", "probe or lifecycle host", _probe_hosts),
    Check(
        "baseline",
        "privileged",
        _where(
            lambda found: _context(found).get("privileged"),
            "must not set securityContext.privileged=true",
        ),
    ),
    Check(
        "baseline",
        "procMount",
        _where(
            lambda found: _context(found).get("procMount") == "Unmasked",
            'must not set securityContext.procMount to "Unmasked"',
        ),
    ),
    Check(
        "restricted",
        "restricted volume types",
        lambda spec: _volumes(spec, lambda kind: kind in VOLUMES, "restricted volume type"),
    ),
    Check("restricted", "runAsNonRoot != true", _non_root),
    Check("restricted", "runAsUser=0", _root),
    Check("baseline", "seLinuxOptions", _selinux),
    Check("baseline", "seccompProfile", _seccomp_off),
    Check("restricted", "seccompProfile", _seccomp),
    Check("baseline", "forbidden sysctls", _sysctls),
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
    found = {}
    for check in sorted(CHECKS, key=lambda check: LEVELS.index(check.level)):
        is_meant = LEVELS.index(check.level) <= LEVELS.index(level)
        is_replaced = level != check.level and check.reason in REPLACED
        if is_meant and not is_replaced and (detail := check.detail(spec)):
            found[check.reason] = detail
    return found


def _asked(namespace: Namespace | None, mode: str) -> tuple[str, str]:
    """Return the level that a namespace sets for a mode (`enforce` or `warn`), first alone, then
    with its version.
    """
    labels = namespace.labels if namespace is not None else {}
    # `warn` defaults to `enforce`, so a workload whose Pods will be rejected gets a warning.
    source = mode if LABEL + mode in labels else "enforce"
    level = labels.get(LABEL + source, "privileged")
    level = level if level in LEVELS else "restricted"
    version = labels.get(f"{LABEL}{mode}-version") or labels.get(f"{LABEL}{source}-version")
    return level, f"{level}:{version or 'latest'}"


def _text(found: Mapping[str, str]) -> str:
    return ", ".join(f"{reason} ({detail})" for reason, detail in found.items())


def secure(known: Lookup, found: Pod) -> None:
    """Check that a new Pod complies with the level that its namespace enforces.

    Raises:
        ForbiddenError: the Pod violates that level.
    """
    namespace = known.get(Namespace, "", found.namespace)
    level, title = _asked(namespace, "enforce")
    if namespace is None or level == "privileged":
        return
    broken = violations(found.document()["spec"], level)
    if broken:
        why = f'violates PodSecurity "{title}": {_text(broken)}'
        # Blame the first setting that adds a violation to those of a Pod without any settings.
        unset = violations({"containers": [{"name": ""}]}, level).items()
        own = [
            Culprit(found, path)
            for path, spec in _isolate_settings(found)
            if violations(spec, level).items() - unset
        ]
        label = Culprit(namespace, f"metadata.labels.{LABEL}enforce")
        raise ForbiddenError.of(Pod, found.name, why, *own[:1], label)


def _isolate_settings(pod: Pod) -> Iterator[tuple[str, Spec]]:
    """Yield the path of each setting, and a spec that has only this setting."""
    spec = pod.document()["spec"]
    for key in ("hostNetwork", "hostPID", "hostIPC"):
        yield f"spec.{key}", {key: spec.get(key)}
    for key, value in _context(spec).items():
        yield f"spec.securityContext.{key}", {"securityContext": {key: value}}
    for index, volume in enumerate(spec.get("volumes", ())):
        yield f"spec.volumes[{index}]", {"volumes": [volume]}
    for path, container in list_containers(pod):
        for key, value in (container.security_context or {}).items():
            alone = {"name": "", "securityContext": {key: value}}
            yield f"{path}.securityContext.{key}", {"containers": [alone]}


def secure_update(known: Lookup, new: Pod, old: Pod) -> None:
    """Check a Pod again if it gets another image or an ephemeral container.

    Raises:
        ForbiddenError: the Pod violates the level that its namespace enforces.
    """
    level, _ = _asked(known.get(Namespace, "", new.namespace), "enforce")
    if level == "privileged":
        return
    images, before = (
        [found.get("image") for found in _containers(pod.spec.document())] for pod in (new, old)
    )
    if images != before:
        secure(known, new)


def security_warnings(known: Lookup, found: ApiObject) -> Iterator[str]:
    """Yield the warnings about a new Pod or workload, or about the Pods in a namespace whose level
    changes.
    """
    if isinstance(found, Namespace):
        yield from _left(known, found)
        return
    if not isinstance(found, (Pod, CronJob, *WITH_TEMPLATE)):
        return
    namespace = known.get(Namespace, "", found.namespace)
    level, title = _asked(namespace, "warn")
    if level == "privileged":
        return
    enforced_level, _ = _asked(namespace, "enforce")
    spec = found.document()["spec"]
    if isinstance(found, CronJob):
        spec = spec["jobTemplate"]["spec"]
    if not isinstance(found, Pod):
        spec = spec["template"]["spec"]
    elif violations(spec, enforced_level):
        return  # a new Pod gets an error instead, and an old one may still be labeled
    if broken := violations(spec, level):
        yield f'would violate PodSecurity "{title}": {_text(broken)}'


def _left(known: Lookup, namespace: Namespace) -> Iterator[str]:
    """Yield warnings about the existing Pods that violate the new level of their namespace."""
    level, title = _asked(namespace, "enforce")
    if level == "privileged":
        return
    old_level, _ = _asked(known.get(Namespace, "", namespace.name), "enforce")
    if old_level == level:
        return
    broken = {
        pod.name: ", ".join(found)
        for pod in known.all(Pod, namespace.name)
        if (found := violations(pod.document()["spec"], level))
    }
    if broken:
        yield (
            f'existing pods in namespace "{namespace.name}" violate the new PodSecurity enforce'
            f' level "{title}"'
        )
        for reasons in dict.fromkeys(broken.values()):
            first, *others = (name for name, own in broken.items() if own == reasons)
            noun = _pluralize("pod", len(others))
            more = f" (and {len(others)} other {noun})" if others else ""
            yield f"{first}{more}: {reasons}"
