"""Which objects show a value such as a password, and which value the Pods have received."""

import json
from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.controllers.services.pod_endpoints import is_ready
from k8sedu.kube.kubelet.configuration import MissingError, texts, variables
from k8sedu.kube.practice.attempt import State, object_name


def exposes_value(item: Mapping[str, Any], value: str) -> bool:
    """Return whether an object contains a value, in plain text or in Base64.

    >>> exposes_value({"kind": "Secret", "data": {"a": "MTIz"}}, "123")
    True
    """
    encoded = item.get("data" if item.get("kind") == "Secret" else "binaryData") or {}
    decoded = map(b64decode, encoded.values())
    return value in json.dumps(item) or any(value.encode() in content for content in decoded)


def values_served(state: State, app: str, variable: str) -> dict[str, str | None]:
    """Return each Pod of an application that has ever been ready, with the value that it had for an
    environment variable. Use this only for the last state of an attempt.
    """
    sources: dict[str, dict[str, Any] | None] = {}

    def look_up(kind: str, namespace: str, name: str) -> Mapping[str, str] | None:
        source = sources.get(object_name(kind, namespace, name))
        return None if source is None else texts(kind, source)

    value_by_pod: dict[str, str | None] = {}
    for name, item in state.history("Pod", "Secret", "ConfigMap"):
        if not name.startswith("Pod "):
            sources[name] = item
        elif item and name.startswith(f"Pod {app}-") and name not in value_by_pod:
            pod = Pod.of(item)
            if is_ready(pod):
                with suppress(MissingError):  # its source was deleted after the container started
                    value_by_pod[name] = variables(pod, pod.spec.containers[0], look_up).get(
                        variable
                    )
    return value_by_pod
