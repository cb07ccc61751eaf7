"""The fields of Pods and workloads in groups, from which small simulators list what they use.

A field that is in no group causes a warning; see `used_fields`.
"""

from collections.abc import Iterable

from k8sedu.kube.api.used_fields import prefix_paths


def in_containers(*paths: str) -> list[str]:
    """Return these paths in both lists of containers."""
    return [*prefix_paths("containers", paths), *prefix_paths("initContainers", paths)]


PROCESSES = (
    *in_containers("name", "image", "imagePullPolicy", "command", "args", "workingDir"),
    *in_containers("env", "envFrom", "volumeMounts", "volumeDevices", "securityContext"),
    *in_containers("livenessProbe", "readinessProbe", "startupProbe", "lifecycle"),
    *in_containers("restartPolicy", "restartPolicyRules", "resizePolicy"),
    *in_containers("stdin", "stdinOnce", "tty"),
    *in_containers("terminationMessagePath", "terminationMessagePolicy"),
    *in_containers("ports.name", "ports.containerPort", "ports.protocol", "ports.hostIP"),
    *prefix_paths("volumes", ("name", "emptyDir", "hostPath", "configMap", "secret")),
    *prefix_paths("volumes", ("projected", "downwardAPI", "image", "nfs", "csi")),
    *("ephemeralContainers", "restartPolicy", "terminationGracePeriodSeconds", "readinessGates"),
    *("serviceAccountName", "serviceAccount", "automountServiceAccountToken", "imagePullSecrets"),
    *("securityContext", "shareProcessNamespace", "hostPID", "hostIPC", "hostUsers", "os"),
    *("hostname", "hostnameOverride", "subdomain", "setHostnameAsFQDN", "hostAliases"),
    *("dnsPolicy", "dnsConfig", "enableServiceLinks"),
)
"""The fields of a Pod's spec that say how its containers run, but not where."""
AMOUNTS = (*in_containers("resources"), "resources", "overhead", "runtimeClassName")
PRIORITY = ("priority", "priorityClassName")
DEFAULT_SCHEDULER = "schedulerName=default-scheduler"
PLACEMENT = (
    *("nodeName", "nodeSelector", "affinity", "tolerations", "topologySpreadConstraints"),
    *("schedulerName", "schedulingGates", "preemptionPolicy", "hostNetwork"),
    *in_containers("ports.hostPort"),
    *prefix_paths("volumes", ("persistentVolumeClaim", "iscsi", "rbd")),
    *prefix_paths("volumes", ("gcePersistentDisk", "awsElasticBlockStore")),
)
"""The other fields that kube-scheduler reads."""


def in_template(paths: Iterable[str]) -> list[str]:
    """Return the paths in a workload's spec for these paths in a Pod's spec."""
    return ["selector", "template.metadata", *prefix_paths("template.spec", paths)]
