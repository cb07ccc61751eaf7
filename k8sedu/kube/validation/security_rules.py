"""Validation of the security contexts of Pods and containers.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (ValidateSecurityContext,
validateSeccompProfileField, ValidateAppArmorProfileField).
Left out: options for Windows and SELinux.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import Problem, invalid, required, unsupported
from k8sedu.kube.validation.volume_rules import relative_path_problems

type Problems = Iterator[Problem]
PROFILES = {"seccompProfile": "seccomp", "appArmorProfile": "AppArmor"}
PROFILE_TYPES = ("Localhost", "RuntimeDefault", "Unconfined")
CHOICES = {
    "fsGroupChangePolicy": ("Always", "OnRootMismatch"),
    "supplementalGroupsPolicy": ("Merge", "Strict"),
}


def context_problems(context: Mapping[str, Any], field: str) -> Problems:
    """Yield the errors in a security context."""
    for part in ("fsGroup", "runAsUser", "runAsGroup"):
        if isinstance(number := context.get(part), int) and not 0 <= number < 2**31:
            yield invalid(f"{field}.{part}", number, "must be between 0 and 2147483647, inclusive")
    for part, allowed in CHOICES.items():
        if context.get(part) not in (None, *allowed):
            yield unsupported(f"{field}.{part}", context[part], allowed)
    for part in PROFILES:
        if isinstance(context.get(part), Mapping):
            yield from _validate_profile(context[part], part, f"{field}.{part}")
    if context.get("privileged") and context.get("allowPrivilegeEscalation") is False:
        detail = "cannot set `allowPrivilegeEscalation` to false and `privileged` to true"
        yield invalid(field, {"Privileged": True, "AllowPrivilegeEscalation": False}, detail)


def _validate_profile(profile: Mapping[str, Any], part: str, field: str) -> Problems:
    kind = profile.get("type")
    name = profile.get("localhostProfile")
    path = f"{field}.localhostProfile"
    condition = f"when {PROFILES[part]} type is Localhost"
    if not kind:
        yield required(f"{field}.type", f"type is required when {part} is set")
    elif kind not in PROFILE_TYPES:
        yield unsupported(f"{field}.type", kind, PROFILE_TYPES)
    elif kind != "Localhost":
        if name is not None:
            yield invalid(path, name, f"can only be set {condition}")
    elif name is None:
        yield required(path, f"must be set {condition}")
    elif part == "seccompProfile":
        yield from relative_path_problems(str(name), path)
