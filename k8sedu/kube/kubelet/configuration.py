"""The configuration of a container: ConfigMaps, Secrets and the Pod's own fields, as environment
variables and as files.

An *environment variable* is set when the container starts, so a change to the ConfigMap appears
only after a restart. A *file* in a volume is updated some time after the change. If an object is
missing, a container that takes variables from it cannot be created (`CreateContainerConfigError`),
and a Pod that mounts it as a volume does not start at all (`ContainerCreating`, with the event
`FailedMount`). Both continue as soon as the object exists.

Source: kubernetes 1.35, pkg/kubelet/kubelet_pods.go (makeEnvironmentVariables),
pkg/volume/{configmap,secret,downwardapi,projected}.
Left out: file modes, and service account tokens.
"""

import json
import re
from base64 import b64decode
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import Missing
from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.pod import Container, Pod, Volume
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.messages import KEY_MISSING, MOUNT_FAILED, OBJECT_MISSING
from k8sedu.kube.kubelet.records import ContainerEvent

REFERENCE = re.compile(r"\$(\$|\(([^)]*)\))")
"""`$$`, which is an escaped dollar sign, or `$(NAME)`, with the name in the second group."""
type ObjectDataLookup = Callable[[str, str, str], Mapping[str, str] | None]
"""Returns the data of a ConfigMap or Secret, the allocatable resources of a Node, the token of a
service account, or the `hostPath` behind a claim, or None if the object does not exist. The
arguments are the object's kind, namespace and name.
"""


class MissingError(K8sEduError, LookupError):
    """Raised when something that a container needs is missing, with the kubelet's message."""

    def __init__(self, message: str, field: str = "", missing: Missing | None = None) -> None:
        super().__init__(message)
        self.field = field
        self.missing = missing


@contextmanager
def _prefix_error_field(path: str) -> Iterator[None]:
    """Return a context that puts a path before the field of a `MissingError`."""
    try:
        yield
    except MissingError as error:
        error.field = f"{path}.{error.field}".strip(".")
        raise


def lookup_empty_object(kind: str, namespace: str, name: str) -> Mapping[str, str]:  # noqa: ARG001 (as every `ObjectDataLookup`)
    """Return an empty object for every name. A kubelet without an API server uses this."""
    return EMPTY


def texts(kind: str, document: Mapping[str, Any]) -> Mapping[str, str]:
    """Return the data of a ConfigMap or Secret as strings.

    >>> texts("Secret", {"data": {"password": "MTIz"}})
    {'password': '123'}
    """
    data = document.get("data") or {}
    if kind == "Secret":
        return {key: b64decode(value).decode(errors="replace") for key, value in data.items()}
    binary = {
        key: b64decode(value).decode(errors="surrogateescape")
        for key, value in (document.get("binaryData") or {}).items()
    }
    return {**data, **binary}


# -- variables -------------------------------------------------------------------------------------


def variables(
    pod: Pod, container: Container, known: ObjectDataLookup, services: Mapping[str, str] = EMPTY
) -> dict[str, str]:
    """Return the environment variables that a manifest gives to a container. They can refer to each
    other, and to those of Services.

    >>> color = {
    ...     "name": "COLOR",
    ...     "valueFrom": {"configMapKeyRef": {"name": "shop", "key": "color"}},
    ... }
    >>> container = {"name": "app", "env": [color, {"name": "TEXT", "value": "is $(COLOR)"}]}
    >>> pod = Pod.of({"metadata": {"name": "web"}, "spec": {"containers": [container]}})
    >>> variables(pod, pod.spec.containers[0], lambda *_: {"color": "blue"})
    {'HOSTNAME': 'web', 'COLOR': 'blue', 'TEXT': 'is blue'}
    >>> variables(pod, pod.spec.containers[0], lambda *_: None)
    Traceback (most recent call last):
    k8sedu.kube.kubelet.configuration.MissingError: configmap "shop" not found

    Raises:
        MissingError: a required object or key is missing.
    """
    values: dict[str, str] = {}
    for index, source in enumerate(container.env_from):
        for field, kind in (("configMapRef", "ConfigMap"), ("secretRef", "Secret")):
            if source.get(field):
                with _prefix_error_field(f"envFrom[{index}].{field}"):
                    data = _read_object_data(pod, kind, source[field], known)
                values |= {source.get("prefix", "") + key: text for key, text in data.items()}
    for index, variable in enumerate(container.env):
        if variable.value_from is None:
            values[variable.name] = expand_env_references(variable.value, {**services, **values})
            continue
        with _prefix_error_field(f"env[{index}].valueFrom"):
            text = _resolve_value_from(pod, container, variable.value_from, known)
        if text is not None:
            values[variable.name] = text
    # The container runtime adds this variable, so the others cannot refer to it.
    return {"HOSTNAME": host_name(pod), **values}


def host_name(pod: Pod) -> str:
    """Return the host name in a Pod's containers.

    >>> spec = {"hostname": "a", "subdomain": "db", "setHostnameAsFQDN": True}
    >>> host_name(Pod.of({"metadata": {"name": "web"}, "spec": spec}))
    'a.db.default.svc.cluster.local'
    """
    spec = pod.spec
    namespace = pod.namespace or "default"
    name = str(spec.extra.get("hostnameOverride") or spec.hostname or pod.name)
    is_fqdn = bool(spec.subdomain and spec.extra.get("setHostnameAsFQDN"))
    return f"{name}.{spec.subdomain}.{namespace}.svc.cluster.local" if is_fqdn else name


def service_variables(services: Iterable[Service]) -> dict[str, str]:
    """Return the environment variables that contain the addresses of Services, as of the start of
    the container. Programs used these variables to find Services before Kubernetes had DNS.

    >>> web = Service.of(
    ...     {
    ...         "metadata": {"name": "my-web"},
    ...         "spec": {"clusterIP": "10.96.0.7", "ports": [{"name": "http", "port": 80}]},
    ...     }
    ... )
    >>> found = service_variables([web])
    >>> (
    ...     found["MY_WEB_SERVICE_HOST"],
    ...     found["MY_WEB_SERVICE_PORT_HTTP"],
    ...     found["MY_WEB_PORT"],
    ...     len(found),
    ... )
    ('10.96.0.7', '80', 'tcp://10.96.0.7:80', 8)
    """
    values: dict[str, str] = {}
    for service in services:
        ip = service.spec.cluster_ip
        ports = service.spec.ports
        name = service.name.upper().replace("-", "_")
        if ip in {"", "None"} or not ports:
            continue
        links = {port: f"{(port.protocol or 'TCP').lower()}://{ip}:{port.port}" for port in ports}
        values |= {
            f"{name}_SERVICE_HOST": ip,
            f"{name}_SERVICE_PORT": str(ports[0].port),
            f"{name}_PORT": links[ports[0]],
        }
        values |= {
            f"{name}_SERVICE_PORT_{port.name.upper().replace('-', '_')}": str(port.port)
            for port in ports
            if port.name
        }
        for port, link in links.items():
            protocol = port.protocol
            prefix = f"{name}_PORT_{port.port}_{protocol}"
            values |= {
                prefix: link,
                f"{prefix}_PROTO": protocol.lower(),
                f"{prefix}_PORT": str(port.port),
                f"{prefix}_ADDR": ip,
            }
    return values


def expand_env_references(text: str, values: Mapping[str, str]) -> str:
    """Replace `$(NAME)` with the value of an earlier variable. `$$(NAME)` becomes a literal
    `$(NAME)`, and references to unknown variables are not replaced.

    >>> (
    ...     expand_env_references("$(A) $$(A) $(B)", {"A": "is $(B)", "B": "blue"}),
    ...     expand_env_references("$(C)", {}),
    ... )
    ('is $(B) $(A) blue', '$(C)')
    """
    return REFERENCE.sub(
        lambda match: "$" if match[1] == "$" else values.get(match[2], match[0]), text
    )


def _resolve_value_from(
    pod: Pod, container: Container, source: Mapping[str, Any], lookup: ObjectDataLookup
) -> str | None:
    for field, kind in (("configMapKeyRef", "ConfigMap"), ("secretKeyRef", "Secret")):
        if source.get(field):
            with _prefix_error_field(field):
                return _read_key(pod, kind, source[field], lookup)
    if source.get("fieldRef"):
        return field_of(pod, source["fieldRef"]["fieldPath"])
    if source.get("resourceFieldRef"):
        return _read_resource_field(pod, container, source["resourceFieldRef"], lookup)
    return None


def _read_object_data(
    pod: Pod, kind: str, reference: Mapping[str, Any], lookup: ObjectDataLookup
) -> Mapping[str, str]:
    name = str(reference.get("name", reference.get("secretName", "")))
    data = lookup(kind, pod.namespace or "default", name)
    if data is None and not reference.get("optional"):
        message = OBJECT_MISSING.format(kind=kind.lower(), name=name)
        field = "name" if "name" in reference else "secretName"
        raise MissingError(message, field, Missing(kind, name))
    return data or {}


def _read_key(
    pod: Pod, kind: str, reference: Mapping[str, Any], lookup: ObjectDataLookup
) -> str | None:
    data = _read_object_data(pod, kind, reference, lookup)
    key = reference["key"]
    # Without an API server, every object is empty, so a missing key is no error.
    if key not in data and not reference.get("optional") and lookup is not lookup_empty_object:
        object_key = f"{pod.namespace or 'default'}/{reference['name']}"
        message = KEY_MISSING.format(key=key, kind=kind, object=object_key)
        raise MissingError(message, "key", Missing(kind, reference["name"], key))
    return data.get(key)


def field_of(pod: Pod, path: str) -> str:
    r"""Return the value of a Pod's field, as the downward API exposes it to containers.

    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web", "labels": {"app": "shop", "tier": "front"}},
    ...         "spec": {"nodeName": "node-1"},
    ...     }
    ... )
    >>> (
    ...     field_of(pod, "spec.nodeName"),
    ...     field_of(pod, "metadata.labels['app']"),
    ...     field_of(pod, "metadata.labels"),
    ... )
    ('node-1', 'shop', 'app="shop"\ntier="front"')
    """
    base_path, _, key = path.partition("['")
    mappings = {
        "metadata.labels": pod.metadata.labels,
        "metadata.annotations": pod.metadata.annotations,
    }
    if base_path in mappings:
        if key:
            return mappings[base_path].get(key[: -len("']")], "")
        entries = sorted(mappings[base_path].items())
        return "\n".join(f"{name}={json.dumps(text, ensure_ascii=False)}" for name, text in entries)
    fields = {
        "metadata.name": pod.name,
        "metadata.namespace": pod.namespace or "default",
        "metadata.uid": pod.metadata.uid,
        "spec.nodeName": pod.spec.node_name,
        "spec.serviceAccountName": pod.spec.service_account_name or "default",
        "status.podIP": pod.status.pod_ip,
        "status.podIPs": pod.status.pod_ip,
        "status.hostIP": pod.status.host_ip,
        "status.hostIPs": pod.status.host_ip,
    }
    return fields.get(path, "")


def _read_resource_field(
    pod: Pod, container: Container, source: Mapping[str, Any], lookup: ObjectDataLookup
) -> str:
    """Return a request or a limit of a container in units of the divisor, rounded up. A container
    without a limit can use everything that its node has.
    """
    name = source.get("containerName") or container.name
    section, _, resource = str(source["resource"]).partition(".")
    containers = {entry.name: entry for entry in (*pod.spec.containers, *pod.spec.init_containers)}
    if name not in containers:
        raise MissingError(f"container {name} not found", "resourceFieldRef.containerName")
    resources = containers[name].resources
    amount = (resources.limits if section == "limits" else resources.requests).get(resource)
    if amount is None:
        node = (lookup("Node", "", pod.spec.node_name) or {}) if section == "limits" else {}
        amount = Quantity(node.get(resource, "0"))
    # An empty divisor is stored as "0".
    divisor = Quantity(str(source.get("divisor") or "1")).milli_value or 1_000
    return str(-(-amount.milli_value // divisor))  # rounds up


# -- files -----------------------------------------------------------------------------------------


def files(pod: Pod, volume: Volume, known: ObjectDataLookup) -> Mapping[str, str] | None:
    """Map the path of each file in a volume from API objects to its content. Return None for a
    volume whose files are written by containers.

    >>> pod = Pod.of({"metadata": {"name": "web", "labels": {"app": "shop"}}})
    >>> settings = {"name": "c", "items": [{"key": "a", "path": "b/c"}]}
    >>> files(pod, Volume.of({"name": "v", "configMap": settings}), lambda *_: {"a": "1", "z": "2"})
    {'/b/c': '1'}
    >>> about = [{"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}}]
    >>> files(pod, Volume.of({"name": "v", "downwardAPI": {"items": about}}), lookup_empty_object)
    {'/labels': 'app="shop"'}

    Raises:
        MissingError: a required object or key is missing.
    """
    source = {key: value for key, value in volume.document().items() if key != "name"}
    # A projected volume combines several sources. Any other volume is its own only source.
    parts = (source.get("projected") or {}).get("sources") or [source]
    file_sets = []
    for index, part in enumerate(parts):
        with _prefix_error_field("" if part is source else f"projected.sources[{index}]"):
            if (file_set := _project_source(pod, part, known)) is not None:
                file_sets.append(file_set)
    if not file_sets:
        return None
    return {path: text for file_set in file_sets for path, text in file_set.items()}


def _project_source(
    pod: Pod, source: Mapping[str, Any], lookup: ObjectDataLookup
) -> dict[str, str] | None:
    for field, kind in (("configMap", "ConfigMap"), ("secret", "Secret")):
        if field in source:
            with _prefix_error_field(field):
                return _select_items(
                    _read_object_data(pod, kind, source[field], lookup), source[field], kind, lookup
                )
    if "downwardAPI" in source:
        items = source["downwardAPI"].get("items") or []
        first_container = next(iter(pod.spec.containers), Container())
        return {
            f"/{item['path']}": _resolve_value_from(pod, first_container, item, lookup) or ""
            for item in items
        }
    if "serviceAccountToken" not in source:
        return None
    account = pod.spec.service_account_name or "default"
    projection = source["serviceAccountToken"]
    expiration = projection.get("expirationSeconds") or ""
    audience = projection.get("audience") or ""
    # `PodRequests.token_of` reads this name.
    name = f"{account}:{pod.name}:{expiration}/{audience}"
    issued = lookup("Token", pod.namespace or "default", name) or {}
    path = projection.get("path") or "token"
    return {f"/{path}": issued.get("token", "eyJhbGciOiJSUzI1NiJ9")}


def _select_items(
    data: Mapping[str, str], source: Mapping[str, Any], kind: str, lookup: ObjectDataLookup
) -> dict[str, str]:
    items: Iterable[Mapping[str, str]] = source.get("items") or [
        {"key": key, "path": key} for key in data
    ]
    for index, key in enumerate(item["key"] for item in items):
        if key not in data and not source.get("optional") and lookup is not lookup_empty_object:
            message = f"references non-existent secret key: {key}"
            if kind == "ConfigMap":
                message = f"configmap references non-existent config key: {key}"
            missing = Missing(kind, source.get("name") or source.get("secretName", ""), key)
            raise MissingError(message, f"items[{index}].key", missing)
    return {f"/{item['path']}": data[item["key"]] for item in items if item["key"] in data}


def mount_problem(pod: Pod, known: ObjectDataLookup) -> str:
    """Return why the volumes of a Pod cannot be mounted, or an empty string if they can.

    >>> pod = Pod.of({"spec": {"volumes": [{"name": "settings", "configMap": {"name": "shop"}}]}})
    >>> mount_problem(pod, lambda *_: None)
    'MountVolume.SetUp failed for volume "settings" : configmap "shop" not found'
    """
    event = find_failed_mount(pod, known)
    return event.message if event else ""


def find_failed_mount(
    pod: Pod, known: ObjectDataLookup, skipped: Collection[str] = ()
) -> ContainerEvent | None:
    """Return the event about the first volume that cannot be mounted."""
    for index, volume in enumerate(pod.spec.volumes):
        try:
            files(pod, volume, known)
        except MissingError as error:
            if volume.name not in skipped:
                message = MOUNT_FAILED.format(volume=volume.name, cause=error)
                field = f"spec.volumes[{index}].{error.field}"
                return ContainerEvent(
                    type="Warning",
                    reason="FailedMount",
                    container="",
                    message=message,
                    field=field,
                    missing=error.missing,
                )
    return None
