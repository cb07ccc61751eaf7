"""`agnhost netexec`, the server with which the tests of Kubernetes check networks. It returns its
name, repeats text, sends requests to other Pods, and runs commands.

    curl web:8080/hostname      curl 'web:8080/dial?host=10.244.1.5&port=8080&request=hostname'

Source: kubernetes, test/images/agnhost/README.md.
Left out: SCTP.
"""

import json
from collections.abc import Callable, Mapping

from k8sedu.kube.api.times import as_date_form
from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.known_images.http import HttpRequest, HttpResponse
from k8sedu.kube.images.shell.running import run

MOST_TRIES = 100
DIAL_TIMEOUT_S = 5


def _handle_dial(inside: Inside, request: HttpRequest) -> HttpResponse:
    """Send requests to another Pod, and return the responses and errors as JSON."""
    parameters = request.query
    host = parameters.get("host", "")
    port = parameters.get("port", "")
    command = parameters.get("request", "")
    tries = parameters.get("tries") or "1"
    if not tries.isdecimal() or not command:
        problem = "tries parameter is invalid." if command else "request parameter not specified."
        return HttpResponse(f"{problem} <nil>\n", 400)
    responses = list[str]()
    errors = list[str]()
    for _ in range(min(int(tries), MOST_TRIES)):
        if inside.fetch is None:
            break
        # `fetch` runs a client in this container; its second argument is the standard input.
        if parameters.get("protocol", "http") == "udp":
            output = inside.fetch(["nc", "-u", "-w", str(DIAL_TIMEOUT_S), host, port], command)
        else:
            url = f"http://{host}:{port}/{command}"
            output = inside.fetch(["curl", "-s", "-m", str(DIAL_TIMEOUT_S), url], "")
        if output.code or (not output.text and output.error):
            errors.append(output.error)
        else:
            responses.append(output.text)
    body = {"responses": responses} if responses else {}
    if errors:
        body["errors"] = errors
    return HttpResponse(json.dumps(body, separators=(",", ":"), sort_keys=True))


def _handle_echo(_: Inside, request: HttpRequest) -> HttpResponse:
    code = request.query.get("code", "")
    return HttpResponse(request.query.get("msg", ""), int(code) if code.isdecimal() else 200)


def _handle_exit(_: Inside, request: HttpRequest) -> HttpResponse:
    code = request.query.get("code", "")
    return HttpResponse(exit_code=int(code) if code.isdecimal() else 0)


def _handle_redirect(_: Inside, request: HttpRequest) -> HttpResponse:
    code = request.query.get("code", "")
    location = request.query.get("location", "")
    return HttpResponse(
        "", int(code) if code.isdecimal() else 302, headers=(("Location", location),)
    )


def _handle_shell(inside: Inside, request: HttpRequest) -> HttpResponse:
    """Run a command in the server's container."""
    command = request.query.get("shellCommand") or request.query.get("cmd", "")
    output = run(inside, ["/bin/sh", "-c", command])
    text = "".join(f"{part}\n" for part in (output.text, output.error) if part)
    body = {"output": text} if text else {}
    if output.code:
        body["error"] = f"exit status {output.code}"
    return HttpResponse(json.dumps(body, separators=(",", ":"), sort_keys=True))


def hostname(inside: Inside) -> str:
    """Return the host name of a container."""
    return inside.environment.get("HOSTNAME", inside.site.pod.name)


PATHS: Mapping[str, Callable[[Inside, HttpRequest], HttpResponse]] = {
    "/clientip": lambda _, request: HttpResponse(request.client),
    "/dial": _handle_dial,
    "/echo": _handle_echo,
    "/exit": _handle_exit,
    "/healthz": lambda *_: HttpResponse(),
    "/hostName": lambda inside, _: HttpResponse(hostname(inside)),
    "/hostname": lambda inside, _: HttpResponse(hostname(inside)),
    "/redirect": _handle_redirect,
    "/shell": _handle_shell,
    "/shutdown": lambda *_: HttpResponse(exit_code=0),
}


def answer(inside: Inside, request: HttpRequest) -> HttpResponse:
    r"""Return the response to a request.

    >>> from k8sedu.kube.api.objects.pod import Container, Pod
    >>> from k8sedu.kube.kubelet.volumes import Files, Site
    >>> inside = Inside(Site(Pod(), Container(), "1"), Files(), {"HOSTNAME": "web-1"})
    >>> answer(inside, HttpRequest("/hostname")).body
    'web-1'
    >>> answer(inside, HttpRequest("/shell?cmd=echo+hello")).body
    '{"output":"hello\\n"}'
    """
    handle = PATHS.get(request.path)
    response = (
        handle(inside, request)
        if handle is not None
        else HttpResponse(f"NOW: {as_date_form('%Y-%m-%d %H:%M:%S', inside.now_ms)} +0000 UTC")
    )
    return response._replace(
        log=(f"{as_date_form('%Y/%m/%d %H:%M:%S', inside.now_ms)} GET {request.target}",)
    )


def datagram(inside: Inside, text: str, client: str) -> str | None:
    """Return the response to a UDP packet, or None if there is none."""
    command, _, argument = text.strip().partition(" ")
    replies = {"hostname": hostname(inside), "echo": argument, "clientip": client}
    return replies.get(command.lower())
