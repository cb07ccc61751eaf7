"""The servers that this simulation knows: on which ports they listen, and what they answer.

`port_server` has the rule for all other programs.

Source: the documentation of each image.
"""

import json
import re
from collections.abc import Callable, Mapping
from itertools import pairwise, takewhile
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.image_servers import guestbook, netexec
from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.installed import SERVER_PROGRAMS
from k8sedu.kube.images.known_images.entrypoints import ENTRYPOINTS, command_line
from k8sedu.kube.images.known_images.http import (
    HTML,
    JSON,
    TEXT,
    HttpRequest,
    HttpResponse,
    is_loopback,
)
from k8sedu.kube.images.shell import nginx
from k8sedu.kube.images.shell.agnhost import PORTS
from k8sedu.kube.images.shell.builtin_commands import SHELLS
from k8sedu.kube.kubelet.registry import is_rebuilt, software

type Words = tuple[str, ...]
type Ports = Callable[[Inside, Words], tuple[int, ...]]
"""Returns a server's ports, given its container and its command line."""
type Respond = Callable[[Inside, Words, HttpRequest, int], HttpResponse]
"""Returns a server's response, given its container, its command line, a request and its port."""


def _binds_loopback(_: Inside, argv: Words, port: int) -> bool:
    """Return whether a server's options name only loopback addresses, as `--bind 127.0.0.1` and
    `-listen=127.0.0.1:80` do.
    """
    parts = [part for word in argv for part in word.split("=")]
    hosts = [part.rpartition(":")[0] for part in parts if part.endswith(f":{port}")]
    for index, part in enumerate(parts):
        if part in {"--bind", "--bind-address", "--bind_ip"}:
            hosts += takewhile(lambda word: not word.startswith("-"), parts[index + 1 :])
    return bool(hosts) and all(map(is_loopback, hosts))


class Server(NamedTuple):
    """A program that listens on ports."""

    ports: Ports
    respond: Respond | None = None
    """The function that answers an HTTP request, or None if the server does not use HTTP."""
    is_private: Callable[[Inside, Words, int], bool] = _binds_loopback
    """Returns whether the server listens on a port only at a loopback address."""


def _read_port_option(argv: Words, name: str, default: int) -> int:
    """Return the number after an option, as in `--port 80` or `--port=:80`."""
    inline_values = {word.partition("=")[0]: word.partition("=")[2] for word in argv if "=" in word}
    # `pairwise` maps each word to the next one, and so each option to its value.
    values = inline_values | dict(pairwise(argv))
    text = next((values[form] for form in (f"--{name}", f"-{name}") if form in values), "")
    port = text.rpartition(":")[2]
    return int(port) if port.isdecimal() and len(port) < 6 else default


def _listen_on(default_port: int, *options: str) -> Ports:
    """Return a function that finds the port in the server's options or in the variable PORT."""

    def ports(inside: Inside, argv: Words) -> tuple[int, ...]:
        variable = inside.environment.get("PORT", "")
        # Only the small servers of tutorials read this variable.
        effective_port = (
            int(variable)
            if variable.isdecimal() and default_port == TUTORIAL_PORT
            else default_port
        )
        for name in options:
            effective_port = _read_port_option(argv, name, effective_port)
        return (effective_port,)

    return ports


def _declared_ports(inside: Inside, _: Words) -> tuple[int, ...]:
    """Return the container ports in the manifest."""
    ports = tuple(port.container_port for port in inside.site.container.ports)
    return ports or (TUTORIAL_PORT,)


RECEIVED = "/proc/1/received"
"""The file in which the simulation keeps the messages of `agnhost nettest`."""
GUESTBOOK = (
    "<html>\n<head><title>Guestbook</title></head>\n<body><h1>Guestbook</h1></body>\n</html>\n"
)
"""The page of the guestbook in PHP, without its scripts."""
TUTORIAL_PORT = 8080
"""The port of the small servers in tutorials."""


# -- agnhost ---------------------------------------------------------------------------------------


def _agnhost_ports(inside: Inside, argv: Words) -> tuple[int, ...]:
    subcommand = argv[1] if len(argv) > 1 else ""
    if subcommand == "porter":
        # `porter` listens on a port for each variable such as SERVE_PORT_80, and returns its value.
        names = (name.rpartition("_")[2] for name in inside.environment if "SERVE_" in name)
        return tuple(int(name) for name in names if name.isdecimal())
    if subcommand not in PORTS and subcommand != "liveness":
        return ()
    name = "port" if subcommand in {"serve-hostname", "test-webserver"} else "http-port"
    return (_read_port_option(argv, name, PORTS.get(subcommand, TUTORIAL_PORT)),)


def _serve_agnhost(inside: Inside, argv: Words, request: HttpRequest, port: int) -> HttpResponse:
    subcommand = argv[1] if len(argv) > 1 else ""
    if subcommand == "serve-hostname":
        return HttpResponse(netexec.hostname(inside))
    if subcommand == "porter":
        variables = inside.environment
        text = variables.get(f"SERVE_PORT_{port}", variables.get(f"SERVE_TLS_PORT_{port}", ""))
        if "--json-response" in argv:
            answer = {"Method": request.method, "Body": text}
            return HttpResponse(json.dumps(answer, separators=(",", ":")), kind=JSON)
        return HttpResponse(text, kind=HTML if text.startswith("<") else TEXT)
    if subcommand == "guestbook":
        # Collect the options without their dashes: first `--name=value`, then `--name value`.
        options = {word[2:].partition("=")[0]: word.partition("=")[2] for word in argv[2:]}
        options |= {name[2:]: value for name, value in pairwise(argv) if "=" not in name}
        return guestbook.answer(inside, options, request)
    if subcommand == "nettest":
        return _serve_nettest(inside, request)
    if subcommand == "test-webserver":
        return _serve_files(inside, "", request)
    return netexec.answer(inside, request)


def _serve_nettest(inside: Inside, request: HttpRequest) -> HttpResponse:
    """Count the messages from each sender (`/write`), and return the numbers (`/read`)."""
    received: dict[str, int] = json.loads(inside.read(RECEIVED) or "{}")
    if request.path == "/write":
        match = re.search(r'"Source"\s*:\s*"([^"]*)"', request.body)
        source = match[1] if match is not None else "unknown"
        received[source] = received.get(source, 0) + 1
        inside.files.write(inside.site, RECEIVED, json.dumps(received))
        return HttpResponse()
    state = {"Hostname": netexec.hostname(inside), "Received": received, "Errors": None}
    return HttpResponse(json.dumps(state), kind=JSON)


# -- files, and servers that say hello -------------------------------------------------------------


def _serve_files(inside: Inside, root: str, request: HttpRequest) -> HttpResponse:
    """Return a file, or a list of the files in a folder."""
    path = f"{root.rstrip('/')}{request.path}"
    if not inside.has_folder(path):
        text = inside.read(path)
        return HttpResponse("404 page not found\n", 404) if text is None else HttpResponse(text)
    page = inside.read(f"{path.rstrip('/')}/index.html")
    links = "".join(f'<a href="{name}">{name}</a>\n' for name in inside.names(path))
    return HttpResponse(page if page is not None else f"<pre>\n{links}</pre>\n", 200, HTML)


def _serve_httpd(inside: Inside, argv: Words, request: HttpRequest, _: int) -> HttpResponse:
    """Answer as the `httpd` of BusyBox does, which lists no folders."""
    root = dict(pairwise(argv)).get("-h", inside.site.container.working_dir or "/")
    path = root.rstrip("/") + request.path
    text = inside.read(f"{path.rstrip('/')}/index.html" if inside.has_folder(path) else path)
    if text is None:
        return HttpResponse("<HTML><BODY><H1>404 Not Found</H1></BODY></HTML>\n", 404, HTML)
    return HttpResponse(text, kind=HTML)


def _serve_hello_app(inside: Inside, _: Words, __: HttpRequest, ___: int) -> HttpResponse:
    # The major version in the tag: `hello-app:2.0` gives 2.
    version = inside.site.container.image.rpartition(":")[2].partition(".")[0]
    return HttpResponse(
        f"Hello, world!\nVersion: {version}.0.0\nHostname: {netexec.hostname(inside)}\n"
    )


def _serve_bootcamp(inside: Inside, _: Words, __: HttpRequest, ___: int) -> HttpResponse:
    version = inside.site.container.image.rpartition(":v")[2]
    return HttpResponse(
        f"Hello Kubernetes bootcamp! | Running on: {netexec.hostname(inside)} | v={version}\n"
    )


def _serve_simpleapp(inside: Inside, _: Words, __: HttpRequest, ___: int) -> HttpResponse:
    return HttpResponse(f"Hello world from {netexec.hostname(inside)} and version 2.0")


def _serve_whoami(inside: Inside, _: Words, request: HttpRequest, __: int) -> HttpResponse:
    headers = "".join(f"{name.title()}: {value}\n" for name, value in request.headers.items())
    identity = f"Hostname: {netexec.hostname(inside)}\nIP: 127.0.0.1\nIP: {inside.address}\n"
    request_head = f"{request.method} {request.target} HTTP/1.1\nHost: {request.host}\n{headers}"
    return HttpResponse(f"{identity}RemoteAddr: {request.client}\n{request_head}\n")


def _serve_echoserver(inside: Inside, _: Words, request: HttpRequest, port: int) -> HttpResponse:
    """Return the request as text, with the address from which it came."""
    headers = "".join(f"\t{name}={value}\n" for name, value in sorted(request.headers.items()))
    client_address = request.client.partition(":")[0]
    uri = f"http://{request.host}:{port}{request.target}"
    body = request.body or "-no body in request-"
    pod_section = (
        f"\n\nHostname: {netexec.hostname(inside)}\n\nPod Information:\n"
        "\t-no pod information available-\n\n"
    )
    request_section = (
        f"Request Information:\n\tclient_address={client_address}\n\tmethod={request.method}\n"
        f"\treal path={request.target}\n\trequest_uri={uri}\n"
        f"\nRequest Headers:\n{headers}\thost={request.host}\n\n"
        f"Request Body:\n\t{body}\n\n"
    )
    return HttpResponse(pod_section + request_section)


def _serve_http_echo(_: Inside, argv: Words, __: HttpRequest, ___: int) -> HttpResponse:
    text = next((match[1] for word in argv if (match := re.match("--?text=(.*)", word))), "")
    return HttpResponse(f"{text or dict(pairwise(argv)).get('-text', '')}\n")


SERVERS: Mapping[str, Server] = {
    **{name: Server(_listen_on(port, "p", "port")) for name, port in SERVER_PROGRAMS.items()},
    "agnhost": Server(_agnhost_ports, _serve_agnhost),
    "echoserver": Server(_listen_on(TUTORIAL_PORT), _serve_echoserver),
    "gb-frontend": Server(_listen_on(80), lambda *_: HttpResponse(GUESTBOOK, kind=HTML)),
    "hello-app": Server(_listen_on(TUTORIAL_PORT), _serve_hello_app),
    "hello-go-gke": Server(
        _listen_on(80), lambda *_: HttpResponse('{"message":"Hello"}\n', kind=JSON)
    ),
    "hpa-example": Server(_listen_on(80), lambda *_: HttpResponse("OK!", kind=HTML)),
    "http-echo": Server(_listen_on(5678, "listen"), _serve_http_echo),
    "httpd": Server(_listen_on(80, "p"), _serve_httpd),
    "httpd-foreground": Server(
        _listen_on(SERVER_PROGRAMS["httpd-foreground"]),
        lambda inside, _, request, __: _serve_files(inside, "/usr/local/apache2/htdocs", request),
    ),
    "kube-proxy": Server(lambda *_: (10249, 10256)),
    "kubernetes-bootcamp": Server(_listen_on(TUTORIAL_PORT), _serve_bootcamp),
    "nginx": Server(
        lambda inside, _: nginx.ports(inside),
        lambda inside, _, request, port: nginx.answer(inside, request, port),
        lambda inside, _, port: nginx.is_private(inside, port),
    ),
    "serve_hostname": Server(
        _listen_on(9376), lambda inside, *_: HttpResponse(netexec.hostname(inside))
    ),
    "simpleapp": Server(_declared_ports, _serve_simpleapp),
    "whoami": Server(_listen_on(80, "port"), _serve_whoami),
}
"""Program → its server."""
IMAGES = {"mariadb": "mysqld", "mongo": "mongod", "mysql": "mysqld"}
"""Image → its program, if that has a different name."""


def server_of(inside: Inside) -> tuple[Server, Words] | None:
    """Return the server that a container runs, with its command, or None if it is not known.

    >>> from k8sedu.kube.api.objects.pod import Container, Pod
    >>> from k8sedu.kube.kubelet.volumes import Files, Site
    >>> web = Container(image="agnhost:2.53", args=("netexec", "--http-port=80"))
    >>> inside = Inside(Site(Pod(), web, "1"), Files(), {"HOSTNAME": "web-1"})
    >>> server, words = server_of(inside)
    >>> server.ports(inside, words), words
    ((80,), ('/agnhost', 'netexec', '--http-port=80'))
    """
    return server_in(inside.site.container)


def server_in(container: Container) -> tuple[Server, Words] | None:
    """Return the server that a manifest starts, with its command, or None if it is not known."""
    argv = command_line(container)
    image = software(container.image)
    program = argv[0].rpartition("/")[2] if argv else IMAGES.get(image, image)
    if program in SHELLS and image in SERVERS and not container.command:
        # The manifest keeps the image's entrypoint, so assume that its server runs.
        program = image
    elif program in SHELLS and image in ENTRYPOINTS:
        # A script that mentions the image's own program is assumed to start it in the usual way.
        default_argv = ENTRYPOINTS[image].arguments or ENTRYPOINTS[image].program
        is_started = any(default_argv[0].lstrip("/") in word for word in argv[1:])
        argv = default_argv if is_started else argv
        program = argv[0].rpartition("/")[2]
    if program == "nginx" and is_rebuilt(container.image):
        # Such an image, like Bitnami's, has a configuration of its own that is not known here.
        return None
    server = SERVERS.get(program)
    return None if server is None else (server, argv)
