"""Objects for admission tests: Pods with resource requests, in memory or on an API server."""

from collections.abc import Callable
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.validation.defaults import with_defaults


@pytest.fixture
def a_pod() -> Callable[..., Pod]:
    """Return a Pod with one container and the API server's defaults."""

    def made(name: str = "p", *, requests: Any = None, limits: Any = None, **spec: Any) -> Pod:
        resources = {
            part: amounts
            for part, amounts in (("requests", requests), ("limits", limits))
            if amounts
        }
        container = {"name": "c", "image": "nginx", "resources": resources}
        document = {
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"containers": [container], **spec},
        }
        return with_defaults(Pod.of(document))

    return made


@pytest.fixture
def server() -> ApiServer:
    """Return an API server with the objects of every new cluster."""
    return ApiServer(Random(1))
