"""The defaults of Pods and Pod templates.

The requests of a container follow from its limits only in a Pod, not in a template.

Source: kubernetes 1.35, pkg/apis/core/v1/defaults.go.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.fields import Value, defaults_of
from k8sedu.kube.api.objects.pod import Container, ContainerPort, Grpc, HttpGet, PodSpec, Probe
from k8sedu.kube.api.pod_resources import container_requests, is_pod_level

type Document = dict[str, Any]


def ensure_mapping(document: Document, name: str) -> Document:
    """Return the mapping with this name in a document. If it is missing, create it."""
    if not isinstance(document.get(name), Mapping):
        document[name] = {}
    part: Document = document[name]
    return part


def set_missing(document: Document, **values: Any) -> None:
    """Set the fields that a document does not have."""
    for name, value in values.items():
        if document.get(name, "") in ("", None):
            document[name] = value


def fill_constants(document: Document, cls: type[Value]) -> None:
    """Fill the constant defaults of a class into its document."""
    set_missing(document, **dict(defaults_of(cls)))


def pod_defaults(document: Document) -> None:
    """Fill in the defaults of a Pod."""
    spec = ensure_mapping(document, "spec")
    _set_pod_spec_defaults(spec)
    for container in [*spec.get("containers", []), *spec.get("initContainers", [])]:
        _derive_requests_from_limits(container)
    _derive_pod_level_requests(spec)
    set_missing(spec, enableServiceLinks=True)


def template_defaults(spec: Document) -> None:
    """Fill in the defaults of the Pod template in the spec of a workload."""
    template = ensure_mapping(spec, "template")
    ensure_mapping(template, "metadata")
    _set_pod_spec_defaults(ensure_mapping(template, "spec"))


def _set_pod_spec_defaults(spec: Document) -> None:
    fill_constants(spec, PodSpec)
    spec.setdefault("securityContext", {})
    if account := spec.get("serviceAccountName") or spec.get("serviceAccount"):
        spec.update(serviceAccountName=account, serviceAccount=account)  # the deprecated name
    for volume in spec.get("volumes", []):
        _set_volume_defaults(volume)
    for container in [*spec.get("initContainers", []), *spec.get("containers", [])]:
        _set_container_defaults(container, host_network=bool(spec.get("hostNetwork")))


def _set_volume_defaults(volume: Document) -> None:
    """Set the defaults of a volume: a volume without a source is an empty directory, and files from
    a ConfigMap, a Secret or a similar source are readable for every user.
    """
    if not set(volume) - {"name"}:
        volume["emptyDir"] = {}
    for name in ("configMap", "secret", "downwardAPI", "projected"):
        if isinstance(volume.get(name), Mapping):
            set_missing(volume[name], defaultMode=0o644)
    if isinstance(volume.get("hostPath"), Mapping):
        set_missing(volume["hostPath"], type="")
    sources = (volume.get("projected") or {}).get("sources") or []
    for source in sources:
        if isinstance(source.get("serviceAccountToken"), Mapping):
            set_missing(source["serviceAccountToken"], expirationSeconds=3600)
    for part in [volume, *sources]:
        for item in (part.get("downwardAPI") or {}).get("items") or []:
            _set_field_ref_defaults(item)


def _set_field_ref_defaults(source: Document) -> None:
    """Set the defaults of references from a Pod to its own fields."""
    if isinstance(source.get("fieldRef"), Mapping):
        set_missing(source["fieldRef"], apiVersion="v1")
    if isinstance(source.get("resourceFieldRef"), Mapping):
        set_missing(source["resourceFieldRef"], divisor="0")


def _set_container_defaults(container: Document, *, host_network: bool) -> None:
    fill_constants(container, Container)
    is_latest = _parse_image_tag(container.get("image", "")) == "latest"
    set_missing(container, imagePullPolicy="Always" if is_latest else "IfNotPresent")
    container.setdefault("resources", {})
    for variable in container.get("env", []):
        _set_field_ref_defaults(variable.get("valueFrom") or {})
    for port in container.get("ports", []):
        fill_constants(port, ContainerPort)
        if host_network and not port.get("hostPort"):
            port["hostPort"] = port.get("containerPort", 0)
    for name in ("livenessProbe", "readinessProbe", "startupProbe"):
        if name in container:
            _set_probe_defaults(container[name])
    for hook in (container.get("lifecycle") or {}).values():
        if isinstance(hook, Mapping) and hook.get("httpGet"):
            fill_constants(hook["httpGet"], HttpGet)


def _parse_image_tag(image: str) -> str:
    """Return the tag of an image: `latest` if it has none, and "" if it has a digest."""
    if "@" in image:
        return ""
    return image.rpartition("/")[2].partition(":")[2] or "latest"


def _set_probe_defaults(probe: Document) -> None:
    # Unlike in `fill_constants`, an explicit 0 gets the default, too.
    for name, value in defaults_of(Probe):
        probe[name] = probe.get(name) or value
    if "httpGet" in probe:
        fill_constants(probe["httpGet"], HttpGet)
    if "grpc" in probe:
        fill_constants(probe["grpc"], Grpc)


def _derive_requests_from_limits(container: Document) -> None:
    resources = container["resources"]
    if resources.get("limits"):
        resources["requests"] = {**resources["limits"], **(resources.get("requests") or {})}


def _derive_pod_level_requests(spec: Document) -> None:
    """Set the requests of a Pod with limits at Pod level: the sum of its containers' requests, or
    its own limits.
    """
    resources = spec.get("resources") or {}
    if not resources.get("limits"):
        return
    container_totals = {
        name: str(amount)
        for name, amount in container_requests(PodSpec.of(spec)).items()
        if is_pod_level(name)
    }
    limits = {name: amount for name, amount in resources["limits"].items() if is_pod_level(name)}
    resources["requests"] = {**limits, **container_totals, **(resources.get("requests") or {})}
