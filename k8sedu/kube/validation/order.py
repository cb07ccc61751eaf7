"""The order in which the API server reports several errors in one object.

The real server checks the fields in a fixed order, which is neither that of the manifest nor the
alphabet. The rules in this folder are grouped by topic instead, and their errors are sorted here.

>>> problems = [Problem("spec.strategy", ""), Problem("spec.replicas", "")]
>>> [problem.field for problem in sort_problems(problems, "Deployment")]
['spec.replicas', 'spec.strategy']

Source: responses of kube-apiserver 1.34 to manifests with many mistakes.
Left out: kinds that are not listed here keep the order of their rules.
"""

import re
from collections.abc import Iterable

from k8sedu.kube.api.errors import Problem

POD = (
    "volumes containers>Container initContainers>Container restartPolicy dnsPolicy nodeSelector"
    " securityContext imagePullSecrets affinity dnsConfig topologySpreadConstraints"
    " serviceAccountName nodeName activeDeadlineSeconds hostname subdomain tolerations hostAliases"
)
FIELDS = {
    "Pod": POD,
    "Template": "metadata labels annotations spec>TemplateSpec",
    "TemplateSpec": f"{POD.replace(' restartPolicy', '')} restartPolicy",
    "Container": (
        "name image terminationMessagePolicy ports env envFrom volumeMounts volumeDevices"
        " imagePullPolicy resources resizePolicy securityContext lifecycle livenessProbe"
        " readinessProbe startupProbe"
    ),
    "Deployment": (
        "replicas selector template>Template strategy minReadySeconds revisionHistoryLimit"
    ),
    "ReplicaSet": "replicas minReadySeconds selector template>Template",
    "StatefulSet": (
        "podManagementPolicy updateStrategy persistentVolumeClaimRetentionPolicy"
        " volumeClaimTemplates replicas minReadySeconds ordinals serviceName selector"
        " template>Template"
    ),
    "DaemonSet": "selector template>Template minReadySeconds updateStrategy",
    "Job": (
        "parallelism completions activeDeadlineSeconds backoffLimit ttlSecondsAfterFinished"
        " backoffLimitPerIndex maxFailedIndexes managedBy completionMode podFailurePolicy"
        " successPolicy podReplacementPolicy template>Template"
    ),
    "CronJob": (
        "schedule startingDeadlineSeconds timeZone concurrencyPolicy jobTemplate>JobTemplate"
    ),
    "JobTemplate": "spec>Job",
    "Service": (
        "clusterIPs externalName ports>ServicePort selector sessionAffinity externalIPs type"
    ),
    "ServicePort": "name port protocol targetPort",
    "PersistentVolumeClaim": "accessModes selector resources storageClassName volumeMode",
    "Ingress": "defaultBackend rules tls",
}
"""The spec of a kind, or a part of it → its fields in the order of their checks, each with the name
of its own entry after `>` if it has one. Other fields follow these.
"""
PART = re.compile(r"(\w+)(?:\[(\d+)\])?")


def sort_problems(problems: Iterable[Problem], kind: str) -> list[Problem]:
    """Sort the errors in an object of a built-in kind."""
    return sorted(problems, key=lambda problem: _rank_path(problem.field, f"metadata spec>{kind}"))


def _rank_path(path: str, fields: str) -> list[int]:
    """Return the sort key of a path: the place of each of its parts, as far as it is known."""
    rank: list[int] = []
    for name, number in PART.findall(path):
        entries = (field.partition(">") for field in fields.split())
        nested_entries = {field: nested_entry for field, _, nested_entry in entries}
        if name not in nested_entries:
            return [*rank, len(nested_entries)]
        rank += [list(nested_entries).index(name), int(number or 0) if nested_entries[name] else 0]
        fields = FIELDS.get(nested_entries[name], "")
    return [*rank, 0]
