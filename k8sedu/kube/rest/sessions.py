"""A request as a line of a scenario, so that you can replay the requests of a real kubectl.

>>> request = Request.of(
...     "POST",
...     "/api/v1/namespaces/default/configmaps",
...     {"User-Agent": "kubectl/v1.35.2"},
...     b'{"metadata": {"name": "a"}}',
... )
>>> line = line_of(request, at_us=1_500_000)
>>> line.arguments.body, request_of(line).header("user-agent")
('{"metadata":{"name":"a"}}', 'kubectl')

Left out: all headers except the content type, the program and the impersonated user.
"""

import json
import re
from urllib.parse import quote

from k8sedu.kube.apiserver.handling.writes import APPLY, PATCH_TYPES
from k8sedu.kube.rest.messages import JSON, Request
from k8sedu.kube.rest.parsing import document_of, duplicates_in
from k8sedu.sim.faults import Fault
from k8sedu.trace import Frozen

KEYWORD_BY_CONTENT_TYPE = {**PATCH_TYPES, APPLY: "apply"}
"""Content type → its keyword in a line."""
CONTENT_TYPE_BY_KEYWORD = {word: kind for kind, word in KEYWORD_BY_CONTENT_TYPE.items()}


def line_of(request: Request, *, at_us: int) -> Fault:
    """Return a request as a line; its body is written as JSON.

    Raises:
        BadRequestError: the body cannot be decoded.
    """
    document = document_of(request)
    query = "&".join(
        f"{quote(name)}={quote(value, safe=',=')}" for name, value in request.query.items()
    )
    body = json.dumps(document, separators=(",", ":"), ensure_ascii=False) if request.body else ""
    if "yaml" not in request.header("content-type") and duplicates_in(request):
        # Duplicate fields may decide the response, so a replay needs them, too.
        body = re.sub(r"[\r\n]", " ", request.body.decode(errors="replace")).strip()
    kind = KEYWORD_BY_CONTENT_TYPE.get(request.header("content-type").partition(";")[0].strip(), "")
    program = program_of(request)
    if impersonated_user := request.header("impersonate-user"):
        # A line has no field for this user, so it is stored as in "kubectl@ann".
        program += f"@{impersonated_user}"
    target = f"{quote(request.path)}?{query}" if query else quote(request.path)
    return Fault(
        "request",
        at_us,
        Frozen(method=request.method, target=target, type=kind, program=program, body=body),
    )


def program_of(request: Request) -> str:
    """Return the name of the program that sent a request, or an empty string.

    >>> program_of(Request.of("DELETE", "/api/v1/nodes/a", {"User-Agent": "Helm/4.0.1"}))
    'Helm'
    """
    return request.header("user-agent").partition("/")[0].replace(" ", "-")


def request_of(line: Fault) -> Request:
    """Return the request in a line."""
    arguments = line.arguments
    program, _, impersonated_user = arguments.program.partition("@")
    headers = {
        "user-agent": program,
        "content-type": CONTENT_TYPE_BY_KEYWORD.get(arguments.type, arguments.type or JSON),
    }
    if impersonated_user:
        headers["impersonate-user"] = impersonated_user
    return Request.of(arguments.method, arguments.target, headers, arguments.body.encode())


def summary(request: Request) -> str:
    """Return the caption of a request in a film: the kubectl command, if the client sends it, and
    the object.

    >>> summary(Request.of("DELETE", "/api/v1/namespaces/default/pods/web-1"))
    'DELETE pods/web-1'
    """
    segments = request.path.strip("/").split("/")
    # Drop api/VERSION or apis/GROUP/VERSION, and then namespaces/NAME.
    resource_path = segments[2:] if segments[0] == "api" else segments[3:]
    if resource_path[:1] == ["namespaces"] and len(resource_path) > 2:
        resource_path = resource_path[2:]
    command = request.header("kubectl-command").removeprefix("kubectl ") or request.method
    resource_and_name = "/".join(resource_path[:2])
    return f"{command} {resource_and_name}"
