"""The objects of the Gateway API in practice tasks, and those that a student has written."""

import json

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.gateway_crds import GROUP
from k8sedu.kube.practice.routes import Document, Router, gateway_router

LIST = f"at 1s get gatewayclasses.{GROUP},gateways.{GROUP},httproutes.{GROUP} -A -o json"
"""The last line of `afterwards` in a task about the Gateway API."""


def resource(kind: str, name: str, spec: str) -> str:
    """Return the manifest of an object in the namespace `default`. `spec` is indented YAML."""
    return f"apiVersion: {GROUP}/v1\nkind: {kind}\nmetadata:\n  name: {name}\nspec:\n{spec}"


def gateway_class(name: str) -> str:
    """Return the manifest of a GatewayClass."""
    return resource("GatewayClass", name, "  controllerName: example.com/gateway-controller\n")


def gateway(name: str, class_name: str) -> str:
    """Return the manifest of a Gateway that listens for HTTP on port 80."""
    listeners = "  listeners:\n  - name: http\n    protocol: HTTP\n    port: 80\n"
    return resource("Gateway", name, f"  gatewayClassName: {class_name}\n{listeners}")


def find_gateway(attempt: Attempt, name: str) -> Document | None:
    """Return a Gateway of the namespace `default`, as `LIST` has printed it."""
    for candidate in _read_listed_objects(attempt, "Gateway"):
        if (candidate["metadata"]["namespace"], candidate["metadata"]["name"]) == ("default", name):
            return candidate
    return None


def router(name: str, attempt: Attempt) -> Router:
    """Return the rules of the Gateway with this name. It needs a GatewayClass."""
    gateway_object = find_gateway(attempt, name)
    class_names = [
        class_object["metadata"]["name"]
        for class_object in _read_listed_objects(attempt, "GatewayClass")
    ]
    if gateway_object is None or gateway_object["spec"]["gatewayClassName"] not in class_names:
        return Router(lambda _: {})
    return gateway_router(attempt.after, gateway_object, _read_listed_objects(attempt, "HTTPRoute"))


def _read_listed_objects(attempt: Attempt, kind: str) -> list[Document]:
    """Return the objects of a kind. `LIST` prints nothing if a definition was deleted."""
    listing = json.loads("\n".join(attempt.printed[-1].lines) or "{}")
    return [api_object for api_object in listing.get("items", ()) if api_object["kind"] == kind]
