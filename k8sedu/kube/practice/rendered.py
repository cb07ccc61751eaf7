"""The manifests that Helm or Kustomize has rendered, and whether the cluster matches them."""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.quantity import QuantityError, parse
from k8sedu.kube.api.yaml.form import documents
from k8sedu.kube.practice.attempt import State, object_name
from k8sedu.language import Words

NOT_STORED = ("status", "stringData")
"""The fields of a manifest that the API server does not store as they are."""


def objects_in(text: str) -> dict[str, dict[str, Any]]:
    r"""Return the objects in rendered manifests, by kind and name.

    >>> list(objects_in("kind: Service\nmetadata: {name: web, namespace: shop}\n---\n"))
    ['Service web']
    """
    items = (document.value for document in documents(text))
    return {f"{item['kind']} {item['metadata']['name']}": item for item in items if item}


def drift(state: State, objects: Mapping[str, dict[str, Any]], namespace: str) -> Words | None:
    """Return the first way in which the cluster differs from rendered objects, or None. Fields
    that the manifests do not mention may have any value. `namespace` is the namespace of the
    objects that do not name one.
    """
    for short_name, item in objects.items():
        metadata = item["metadata"]
        name = object_name(item["kind"], metadata.get("namespace") or namespace, metadata["name"])
        stored = state.get(name)
        if stored is None:  # an object of a cluster-wide kind is stored without a namespace
            stored = state.get(short_name)
            if stored is None or stored["metadata"].get("namespace"):
                return Words(f"{name} is not in the cluster.", f"集群里没有 {name}。")
        expected = {field: value for field, value in item.items() if field not in NOT_STORED}
        path = next(_find_differences(expected, stored, ""), None)
        if path is not None:
            return Words(
                f"{name} has a different `{path}` in the cluster.",
                f"集群里 {name} 的 `{path}` 与之不同。",
            )
    return None


def _find_differences(expected: Any, stored: Any, path: str) -> Iterator[str]:
    """Yield the paths at which a stored value does not contain a wanted one."""
    if isinstance(expected, dict) and isinstance(stored, dict):
        for field, value in expected.items():
            yield from _find_differences(value, stored.get(field), f"{path}.{field}".lstrip("."))
    elif isinstance(expected, list) and isinstance(stored, list) and len(expected) == len(stored):
        for index, value in enumerate(expected):
            yield from _find_differences(value, stored[index], f"{path}[{index}]")
    elif not _is_equivalent(expected, stored, path):
        yield path


def _is_equivalent(expected: Any, stored: Any, path: str) -> bool:
    # The API server drops empty fields, and rewrites a quantity such as 0.5 as 500m.
    if expected is None or expected == stored or not (expected or stored):
        return True
    if ".resources." not in path:
        return False
    try:
        return parse(str(expected)) == parse(str(stored))
    except QuantityError:
        return False


def settings_of(objects: Mapping[str, Any], app: str, *variables: str) -> dict[str, str]:
    """Return the number of replicas of a rendered Deployment, and the image and some environment
    variables of its first container. A variable may come from a rendered ConfigMap.
    """
    spec = objects[f"Deployment {app}"].get("spec") or {}
    pod = (spec.get("template") or {}).get("spec") or {}
    container = (pod.get("containers") or [{}])[0]
    environment = _resolve_environment(container, objects)
    settings = {"replicas": spec.get("replicas", 1), "image": container.get("image")}
    settings |= {name: environment.get(name) for name in variables}
    return {name: str(value) for name, value in settings.items() if value is not None}


def _resolve_environment(
    container: Mapping[str, Any], objects: Mapping[str, Any]
) -> dict[str, Any]:
    """Return the variables of a container. Those in `env` override those in `envFrom`."""

    def read_config_map(reference: Mapping[str, Any] | None) -> Mapping[str, Any]:
        name = (reference or {}).get("name")
        return objects.get(f"ConfigMap {name}", {}).get("data") or {}

    environment: dict[str, Any] = {}
    for source in container.get("envFrom") or ():
        prefix = source.get("prefix") or ""
        for key, value in read_config_map(source.get("configMapRef")).items():
            environment[f"{prefix}{key}"] = value
    for variable in container.get("env") or ():
        reference = (variable.get("valueFrom") or {}).get("configMapKeyRef")
        value = (
            read_config_map(reference).get(reference.get("key"))
            if reference
            else variable.get("value")
        )
        environment[variable.get("name")] = value
    return environment


def describe_wrong_setting(actual: Mapping[str, str], expected: Mapping[str, str]) -> Words | None:
    """Return the first setting that does not have its wanted value, as the end of a sentence."""
    for name, value in expected.items():
        if name not in actual:
            return Words(
                f"no value for {name}, expected {value}.", f"没有设置 {name}，应为 {value}。"
            )
        if actual[name] != value:
            return Words(
                f"{name} {actual[name]}, expected {value}.",
                f"{name} 是 {actual[name]}，应为 {value}。",
            )
    return None
