"""Which versions of a kind a release serves, and what to write instead of a removed version.

`kubectl` only prints "no matches for kind". Usually the version is outdated and comes from an old
tutorial. Sometimes the group belongs to a different kind, or the capitalization of the kind is
wrong. A kind in a group that Kubernetes does not have is a custom resource.

Here a `version` is an apiVersion, such as `apps/v1`. A `release` is a minor version of Kubernetes,
such as 35 for 1.35, or None for the default release and later ones.

Source: Kubernetes' "Deprecated API Migration Guide"; `table` for 1.22 and later. Custom resources
have a group with a dot: apiextensions-apiserver, pkg/apis/apiextensions/validation/validation.go.
"""

from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from functools import lru_cache

from k8sedu.kube.api.schema.table import Listed, kinds
from k8sedu.text.spelling import nearest

REMOVED_VERSIONS: Mapping[tuple[str, str], int] = {
    (version, kind): release
    for release, version, names in (
        (
            16,
            "extensions/v1beta1",
            "DaemonSet Deployment NetworkPolicy PodSecurityPolicy ReplicaSet",
        ),
        (16, "apps/v1beta1", "ControllerRevision Deployment StatefulSet"),
        (16, "apps/v1beta2", "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet"),
        (21, "batch/v2alpha1", "CronJob"),
        (22, "extensions/v1beta1", "Ingress"),
        (22, "networking.k8s.io/v1beta1", "Ingress IngressClass"),
        (
            22,
            "admissionregistration.k8s.io/v1beta1",
            "MutatingWebhookConfiguration ValidatingWebhookConfiguration",
        ),
        (22, "apiextensions.k8s.io/v1beta1", "CustomResourceDefinition"),
        (22, "apiregistration.k8s.io/v1beta1", "APIService"),
        (22, "authentication.k8s.io/v1beta1", "TokenReview"),
        (
            22,
            "authorization.k8s.io/v1beta1",
            (
                "LocalSubjectAccessReview SelfSubjectAccessReview SelfSubjectRulesReview"
                " SubjectAccessReview"
            ),
        ),
        (22, "certificates.k8s.io/v1beta1", "CertificateSigningRequest"),
        (22, "coordination.k8s.io/v1beta1", "Lease"),
        (
            22,
            "rbac.authorization.k8s.io/v1beta1",
            "ClusterRole ClusterRoleBinding Role RoleBinding",
        ),
        (22, "scheduling.k8s.io/v1beta1", "PriorityClass"),
        (22, "storage.k8s.io/v1beta1", "CSIDriver CSINode StorageClass VolumeAttachment"),
    )
    for kind in names.split()
}
"""Versions that are too old for `table`: (apiVersion, kind) → the release that removed them.
"""


def is_served(version: str, kind: str, release: int | None = None) -> bool:
    """Return whether the release serves this kind in this version."""
    entry = kinds().get((version, kind))
    return entry is not None and entry.is_in(release)


@lru_cache(maxsize=1024)  # cached, because a file has many objects, but few kinds
def is_kind(name: str) -> bool:
    """Return whether any version has a kind with this name.

    >>> is_kind("Deployment"), is_kind("DEPLOYMENT")
    (True, False)
    """
    return any(name == kind for _, kind in (*kinds(), *REMOVED_VERSIONS))


@lru_cache(maxsize=1024)
def is_custom(version: str, kind: str) -> bool:
    """Return whether this can be a custom resource: its group has a dot, does not belong to
    Kubernetes, and does not look misspelled.

    Groups that end in k8s.io belong to Kubernetes or its add-ons, which do not reuse the names of
    built-in kinds.

    >>> (
    ...     is_custom("cert-manager.io/v1", "Certificate"),
    ...     is_custom("app/v1", "Deployment"),
    ...     is_custom("networking.k8.io/v1", "Ingress"),
    ... )
    (True, False, False)
    """
    group = _parse_group(version)
    if "." not in group or group in _list_built_in_groups():
        return False
    built_in_groups = [_parse_group(version) for version in _list_served_versions(kind)]
    if not built_in_groups:
        return True
    return not (
        group.endswith(".k8s.io") or get_close_matches(group, built_in_groups, n=1, cutoff=0.85)
    )


@lru_cache(maxsize=1024)
def why_not_served(version: str, kind: str, release: int | None = None) -> str:
    """Return why a release does not serve a kind in this version, in kubectl's words, and what to
    write instead. Return "" if the release serves it, or if this is a custom resource.

    >>> why_not_served("extensions/v1beta1", "Deployment")
    'no matches for kind "Deployment" in version "extensions/v1beta1": it was removed in Kubernetes
    1.16; write apiVersion: apps/v1'
    >>> why_not_served("apps/v1", "deployment"), why_not_served("batch/v1beta1", "CronJob", 24)
    ('no matches for kind "deployment" in version "apps/v1"; did you mean kind: Deployment?', '')
    """
    if is_served(version, kind, release) or is_custom(version, kind):
        return ""
    availability = _describe_availability(version, kind, release)
    suggestion = _suggest_replacement(version, kind, release)
    return f'no matches for kind "{kind}" in version "{version}"{availability}{suggestion}'


def _describe_availability(version: str, kind: str, release: int | None) -> str:
    entry = kinds().get((version, kind))
    if (version, kind) in REMOVED_VERSIONS:
        return f": it was removed in Kubernetes 1.{REMOVED_VERSIONS[version, kind]}"
    if entry is None:
        return ""
    if release is not None and release < entry.since:
        return f": it is not in Kubernetes 1.{release}; it was added in 1.{entry.since}"
    return f": it was removed in Kubernetes 1.{entry.until + 1}"


def _suggest_replacement(version: str, kind: str, release: int | None) -> str:
    """Return what was probably meant: a different spelling or version of the kind."""
    names = dict.fromkeys(name for _, name in kinds())
    intended_kind = kind if kind in names else nearest(kind, names, cutoff=0.75)
    if not intended_kind:
        return ""
    # Prefer a version in the group that the user has written.
    versions = sorted(
        _list_served_versions(intended_kind, release),
        key=lambda candidate: (
            _parse_group(candidate) != _parse_group(version),
            *_rank_version(candidate),
        ),
    )
    if not versions:
        return " and has no successor" if intended_kind == kind else ""
    best_version = version if version in versions else versions[0]
    if intended_kind == kind:
        return f"; write apiVersion: {best_version}"
    return (
        f"; did you mean kind: {intended_kind}?"
        if best_version == version
        else f"; did you mean apiVersion: {best_version}, kind: {intended_kind}?"
    )


def _list_served_versions(kind: str, release: int | None = None) -> list[str]:
    """Return the versions in which a release serves a kind."""
    return [version for version, entry in _list_versions(kind) if entry.is_in(release)]


def _rank_version(version: str) -> tuple[bool, bool, str]:
    """Return the sort key that puts the best version first: stable before beta, v2 before v1."""
    name = version.rpartition("/")[2]
    # Mirroring each character in the ASCII table reverses the alphabetical order.
    descending_name = "".join(chr(0x7F - ord(letter)) for letter in name)
    return "alpha" in name, "beta" in name, descending_name


def _list_versions(kind: str) -> Iterator[tuple[str, Listed]]:
    return ((version, entry) for (version, name), entry in kinds().items() if name == kind)


def _parse_group(version: str) -> str:
    return version.rpartition("/")[0]


def _list_built_in_groups() -> set[str]:
    return {_parse_group(version) for version, _ in (*kinds(), *REMOVED_VERSIONS)}
