"""Manifests and commands that many tasks need, as a student would write them."""

import json
from collections.abc import Mapping
from textwrap import dedent, indent

from k8sedu.kube.api.kinds import RESOURCES

SEPARATOR = "---\n"
VERSIONS = {kind.KIND: kind.API_VERSION for kind in RESOURCES.values()}
ONE_CPU = 'resources: {requests: {cpu: "1"}}'
"""A field of a container that requests a whole CPU."""


def _indent_yaml(text: str, spaces: int) -> str:
    """Return YAML indented by this number of spaces, or an empty string if there is no YAML."""
    return indent(dedent(text).strip("\n") + "\n", " " * spaces) if text.strip() else ""


def manifest(kind: str, name: str, body: str = "", *, namespace: str = "", meta: str = "") -> str:
    """Return the manifest of an object of any kind.

    >>> print(manifest("ServiceAccount", "robot", namespace="shop"))
    apiVersion: v1
    kind: ServiceAccount
    metadata:
      name: robot
      namespace: shop
    <BLANKLINE>

    Args:
        kind: its kind, such as "Job".
        name: its name.
        body: its fields after the metadata, as YAML.
        namespace: its namespace; by default, the namespace of the command that applies the
            manifest.
        meta: more fields of the metadata, as YAML.
    """
    namespace_line = f"  namespace: {namespace}\n" if namespace else ""
    return (
        f"apiVersion: {VERSIONS[kind]}\nkind: {kind}\nmetadata:\n  name: {name}\n{namespace_line}"
        f"{_indent_yaml(meta, 2)}{_indent_yaml(body, 0)}"
    )


DISKS = manifest("StorageClass", "disks", "provisioner: ebs.csi.aws.com\nreclaimPolicy: Retain")
"""A StorageClass whose volumes outlive their claims."""


def deployment(
    name: str,
    image: str,
    *,
    replicas: int = 3,
    labels: Mapping[str, str] | None = None,
    container: str = "",
    pod: str = "",
    spec: str = "",
    namespace: str = "",
) -> str:
    """Return the manifest of a Deployment.

    >>> print(deployment("web", "web:1", container="ports: [{containerPort: 8080}]"))
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: web
    spec:
      replicas: 3
      selector:
        matchLabels:
          app: web
      template:
        metadata:
          labels:
            app: web
        spec:
          containers:
          - name: web
            image: web:1
            ports: [{containerPort: 8080}]
    <BLANKLINE>

    Args:
        name: the name of the Deployment and of its container.
        image: the image.
        replicas: the number of Pods.
        labels: the labels of its Pods; by default, `app` with the name.
        container: more fields of the container, as YAML.
        pod: more fields of the Pod's spec.
        spec: more fields of the Deployment's spec.
        namespace: its namespace.
    """
    label_lines = _format_fields(labels or {"app": name})
    selector = f"  selector:\n    matchLabels:\n{indent(label_lines, ' ' * 6)}"
    pod_metadata = f"    metadata:\n      labels:\n{indent(label_lines, ' ' * 8)}"
    containers = indent(_format_containers(name, image, container), " " * 6)
    template = f"  template:\n{pod_metadata}    spec:\n{_indent_yaml(pod, 6)}{containers}"
    body = f"spec:\n  replicas: {replicas}\n{_indent_yaml(spec, 2)}{selector}{template}"
    return manifest("Deployment", name, body, namespace=namespace)


def with_disk(name: str, image: str, *, disk: str = "", spec: str = "") -> str:
    """Return the manifest of a Deployment with one Pod, which has a volume at `/data`.

    Args:
        name: the name of the Deployment.
        image: the image.
        disk: the name of the PersistentVolumeClaim; by default, the name of the Deployment.
        spec: more fields of the Deployment's spec.
    """
    return deployment(
        name,
        image,
        replicas=1,
        container="volumeMounts: [{name: data, mountPath: /data}]",
        pod=f"volumes: [{{name: data, persistentVolumeClaim: {{claimName: {disk or name}}}}}]",
        spec=spec,
    )


def readiness(port: int | str = 80) -> str:
    """Return the field `readinessProbe` of a container, with an HTTP probe every two seconds."""
    return f"readinessProbe: {{httpGet: {{path: /, port: {port}}}, periodSeconds: 2}}"


def pod(
    name: str, image: str, *, labels: Mapping[str, str], container: str = "", spec: str = ""
) -> str:
    """Return the manifest of a Pod that no controller owns.

    Args:
        name: the name of the Pod.
        image: the image.
        labels: the labels of the Pod.
        container: the name of the container; by default, the name of the Pod.
        spec: more fields of the Pod's spec, as YAML.
    """
    labels_field = f"labels:\n{indent(_format_fields(labels), '  ')}"
    body = f"spec:\n{_indent_yaml(spec, 2)}{indent(_format_containers(container or name, image), '  ')}"
    return manifest("Pod", name, body, meta=labels_field)


def job(name: str, image: str, *, container: str = "") -> str:
    """Return the manifest of a Job. `container` contains more fields of the Job's container, as
    YAML.
    """
    return manifest("Job", name, _format_job_spec(name, image, container))


def cron_job(name: str, image: str, *, schedule: str, container: str = "") -> str:
    """Return the manifest of a CronJob. `container` contains more fields of the CronJob's
    container, as YAML.
    """
    template = indent(_format_job_spec(name, image, container), " " * 4)
    return manifest("CronJob", name, f'spec:\n  schedule: "{schedule}"\n  jobTemplate:\n{template}')


def service(
    name: str,
    *,
    port: int = 80,
    target: int | str = 0,
    selector: Mapping[str, str] | None = None,
    namespace: str = "",
) -> str:
    """Return the manifest of a Service. By default, it selects the Pods whose label `app` is the
    name of the Service, and forwards requests to the same port of these Pods.
    """
    selector_lines = indent(_format_fields(selector or {"app": name}), " " * 4)
    target_port_line = f"    targetPort: {target}\n" if target else ""
    body = f"spec:\n  selector:\n{selector_lines}  ports:\n  - port: {port}\n{target_port_line}"
    return manifest("Service", name, body, namespace=namespace)


def claim(name: str, storage_class: str = "disks") -> str:
    """Return the manifest of a PersistentVolumeClaim that one node at a time can use
    (ReadWriteOnce).
    """
    body = (
        f"spec:\n  accessModes:\n  - ReadWriteOnce\n  storageClassName: {storage_class}\n"
        "  resources:\n    requests:\n      storage: 5Gi\n"
    )
    return manifest("PersistentVolumeClaim", name, body)


def config_map(name: str, data: Mapping[str, str], *, namespace: str = "", meta: str = "") -> str:
    """Return the manifest of a ConfigMap. `meta` contains more fields of the metadata, as YAML."""
    lines = "".join(f"  {key}: {json.dumps(value)}\n" for key, value in data.items())
    return manifest("ConfigMap", name, f"data:\n{lines}", namespace=namespace, meta=meta)


def priority_class(name: str, value: int) -> str:
    """Return the manifest of a PriorityClass."""
    return manifest("PriorityClass", name, f"value: {value}")


def role_binding(name: str, role: str, *accounts: str, namespace: str = "default") -> str:
    """Return the manifest of a RoleBinding, which grants a Role to ServiceAccounts."""
    subjects = "".join(
        f"- kind: ServiceAccount\n  name: {account}\n  namespace: {namespace}\n"
        for account in accounts
    )
    body = (
        f"roleRef:\n  apiGroup: rbac.authorization.k8s.io\n  kind: Role\n  name: {role}\n"
        f"subjects:\n{subjects}"
    )
    return manifest("RoleBinding", name, body, namespace=namespace)


def namespaces(*names: str) -> str:
    """Return the manifests of namespaces."""
    return together(*(manifest("Namespace", name) for name in names))


def patch(target: str, body: object, *options: str) -> str:
    r"""Return a kubectl command that patches an object.

    >>> patch("service web", {"spec": {"type": "NodePort"}})
    'patch service web -p \'{"spec":{"type":"NodePort"}}\''
    """
    text = json.dumps(body, separators=(",", ":"), ensure_ascii=False)
    return " ".join(["patch", target, *options, "-p", f"'{text}'"])


def patch_pods(target: str, spec: Mapping[str, object]) -> str:
    """Return a kubectl command that patches the Pods of a controller such as "deployment web"."""
    return patch(target, {"spec": {"template": {"spec": spec}}})


def patch_container(name: str, **fields: object) -> str:
    """Return a kubectl command that patches the container of a Deployment with the same name."""
    return patch_pods(f"deployment {name}", {"containers": [{"name": name, **fields}]})


def together(*manifests: str) -> str:
    """Return several manifests as one file."""
    return SEPARATOR.join(manifests)


def _format_containers(name: str, image: str, extra_fields: str = "") -> str:
    """Return the field `containers` of a Pod, with a single container."""
    return f"containers:\n- name: {name}\n  image: {image}\n{_indent_yaml(extra_fields, 2)}"


def _format_job_spec(name: str, image: str, container: str) -> str:
    """Return the spec of a Job that starts a new Pod after a failure."""
    containers = indent(_format_containers(name, image, container), " " * 6)
    return f"spec:\n  template:\n    spec:\n      restartPolicy: Never\n{containers}"


def _format_fields(values: Mapping[str, str]) -> str:
    return "".join(f"{name}: {value}\n" for name, value in values.items())
