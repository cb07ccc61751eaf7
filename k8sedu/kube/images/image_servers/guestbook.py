"""`agnhost guestbook`, the application of the guestbook tutorial: a web page that stores messages
in a primary and reads them from replicas.

    curl 'frontend/guestbook?cmd=set&key=messages&value=hello'

Source: kubernetes, test/images/agnhost/README.md.
Left out: replication. The replicas have no copy of the data, and request each value from the
primary.
"""

import json
from urllib.parse import urlencode

from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.known_images.http import HttpRequest, HttpResponse

STORE = "/proc/1/guestbook"
"""The file in which the simulation keeps the messages."""
BACKENDS = {"get": "agnhost-replica", "set": "agnhost-primary"}
PORT = "6379"


def answer(inside: Inside, options: dict[str, str], request: HttpRequest) -> HttpResponse:
    """Return the response to a request. `options` are the options of the server's command."""
    parameters = request.query
    port = options.get("backend-port") or PORT
    key = parameters.get("key", "")
    value = parameters.get("value", "")
    command = (
        parameters.get("cmd", "").lower() if request.path == "/guestbook" else request.path[1:]
    )
    if command not in BACKENDS:
        return HttpResponse(f"unsupported cmd: '{command}'\n", 400)
    if command == "set" and not key:
        return HttpResponse("cannot set with empty key.\n", 400)
    if request.path == "/guestbook":
        return _forward_request(inside, f"{BACKENDS[command]}:{port}", command, parameters)
    if command == "get" and options.get("replicaof"):
        return _forward_request(inside, f"{options['replicaof']}:{port}", command, parameters)
    store: dict[str, str] = json.loads(inside.read(STORE) or "{}")
    if command == "get":
        return _json_response({"data": store.get(key, "") if key else store})
    inside.files.write(inside.site, STORE, json.dumps(store | {key: value}))
    return _json_response({"message": "Updated"})


def _forward_request(
    inside: Inside, host: str, command: str, parameters: dict[str, str]
) -> HttpResponse:
    """Send a request to another server of the application."""
    query = urlencode({name: text for name, text in parameters.items() if name != "cmd"})
    if inside.fetch is None:
        return HttpResponse("encountered error: no network\n", 417)
    output = inside.fetch(["curl", "-sSf", f"http://{host}/{command}?{query}"], "")
    if output.code:
        return HttpResponse(f"encountered error: {output.error}", 417)
    return HttpResponse(output.text)


def _json_response(document: object) -> HttpResponse:
    return HttpResponse(json.dumps(document, separators=(",", ":")))
