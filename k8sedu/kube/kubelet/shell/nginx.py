"""The web server nginx: it serves files, and follows the parts of its configuration that tutorials
change: `listen`, `root`, `return` and `proxy_pass`.

Source: nginx.org, "ngx_http_core_module", "ngx_http_rewrite_module" and "ngx_http_proxy_module".
Left out: all other directives, TLS, variables, and locations with regular expressions. A client
gets a notice if its site uses them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple, TypeAlias

from k8sedu.kube.api.times import as_date_form
from k8sedu.kube.kubelet.known_images.http import (
    FIRST_ERROR,
    HTML,
    STATUS,
    TEXT,
    HttpRequest,
    HttpResponse,
    is_loopback,
)
from k8sedu.kube.kubelet.known_images.systems import nginx_version
from k8sedu.kube.kubelet.shell.shell import Inside, Output

Directive: TypeAlias = "tuple[tuple[str, ...], tuple[Directive, ...]]"
"""The words of a directive, and the directives in its block."""
TOKEN = re.compile(r"""#[^\n]*|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([{};])|([^\s{};]+)""")
ESCAPES = {"n": "\n", "r": "\r", "t": "\t", '"': '"', "'": "'", "\\": "\\"}
FOLLOWED = {"listen", "location", "proxy_pass", "return", "root"}
WITHOUT_EFFECT = {"access_log", "error_log", "error_page", "server_name"}
"""The directives that do not change which page a single site serves."""
SITES, MAIN = "/etc/nginx/conf.d", "/etc/nginx/nginx.conf"
ROOT, PORT = "/usr/share/nginx/html", 80
KINDS = {
    "css": "text/css",
    "html": HTML,
    "js": "application/javascript",
    "json": "application/json",
}


class Site(NamedTuple):
    """A `server` block."""

    ports: tuple[int, ...] = (PORT,)
    directives: tuple[Directive, ...] = ()


def read_configuration(text: str) -> tuple[Directive, ...]:
    """Parse a configuration file.

    >>> read_configuration("server { listen 8080; } # mine")
    ((('server',), ((('listen', '8080'), ()),)),)
    """
    tokens = (
        (found[3] or "", _unescape(found[1] or found[2] or found[4] or ""))
        for found in TOKEN.finditer(text)
        if not found[0].startswith("#")
    )
    return tuple(_block(tokens))


def _unescape(word: str) -> str:
    return re.sub(r"\\(.)", lambda found: ESCAPES.get(found[1], found[0]), word)


def _block(tokens: Iterator[tuple[str, str]]) -> Iterator[Directive]:
    words: tuple[str, ...] = ()
    for sign, word in tokens:
        if sign == "}":
            return
        if sign:
            yield words, tuple(_block(tokens)) if sign == "{" else ()
            words = ()
        else:
            words = (*words, word)


def sites(inside: Inside) -> tuple[Site, ...]:
    """Return the sites in the configuration of a container."""
    main = read_configuration(inside.read(MAIN) or "")
    whole = next((block for words, block in main if words == ("http",)), ())
    texts = [
        inside.read(f"{SITES}/{name}") or ""
        for name in inside.names(SITES)
        if name.endswith(".conf")
    ]
    blocks = (*whole, *(directive for text in texts for directive in read_configuration(text)))
    return tuple(
        Site(tuple(_ports(block)) or (PORT,), block)
        for words, block in blocks
        if words == ("server",)
    )


def _ports(block: tuple[Directive, ...]) -> Iterator[int]:
    for words, _ in block:
        if words[:1] == ("listen",) and len(words) > 1:
            port = words[1].rpartition(":")[2]
            yield int(port) if port.isdecimal() and len(port) < 6 else PORT


def ports(inside: Inside) -> tuple[int, ...]:
    """Return the ports on which nginx listens."""
    return tuple(port for site in sites(inside) for port in site.ports)


def is_private(inside: Inside, port: int) -> bool:
    """Return whether nginx listens on a port only at a loopback address."""
    hosts = [
        words[1].rpartition(":")[0] or words[1]
        for site in sites(inside)
        for words, _ in site.directives
        if port in _ports(((words, ()),))
    ]
    is_default = port == PORT and any(not any(_ports(site.directives)) for site in sites(inside))
    return bool(hosts) and not is_default and all(map(is_loopback, hosts))


def simplifications(inside: Inside, port: int) -> Iterator[str]:
    """Yield what the response on a port leaves out, as sentences without their subject."""
    listening = [site for site in sites(inside) if port in site.ports]
    if len(listening) > 1:
        yield f"ignores server_name, and lets the first server block of nginx answer on port {port}"
    for site in listening[:1]:
        if ignored := ", ".join(dict.fromkeys(_ignored(site.directives))):
            yield f"ignores {ignored} in the configuration of nginx"
        if any("ssl" in words and port in _ports(((words, ()),)) for words, _ in site.directives):
            yield f"ignores ssl on port {port}; a real nginx answers plain HTTP with status 400"


def _ignored(block: tuple[Directive, ...]) -> Iterator[str]:
    for words, inner in block:
        name = words[0] if words else "location"
        if name == "location" and {"~", "~*"}.intersection(words):
            yield "regular expressions"
        elif name in FOLLOWED and any("$" in word for word in words):
            yield "variables"
        elif name not in FOLLOWED | WITHOUT_EFFECT and words[:2] != ("index", "index.html"):
            yield name
        yield from _ignored(inner)


def answer(inside: Inside, request: HttpRequest, port: int) -> HttpResponse:
    """Return the response to a request, and the line of the access log."""
    site = next((site for site in sites(inside) if port in site.ports), Site())
    response = _answer(inside, request, site)
    program = request.headers.get("user-agent", "-")
    log = (
        f"{request.client.partition(':')[0]} - - [{as_date_form('%d/%b/%Y:%H:%M:%S %z', inside.now_ms)}]"
        f' "{request.method} {request.target} HTTP/1.1" {response.status}'
        f' {len(response.body.encode(errors="surrogateescape"))} "-" "{program}" "-"'
    )
    head = (("Server", f"nginx/{_version(inside)}"), ("Connection", "keep-alive"))
    return response._replace(log=(log,), headers=head)


def _version(inside: Inside) -> str:
    return nginx_version(inside.site.container.image)


def _answer(inside: Inside, request: HttpRequest, site: Site) -> HttpResponse:
    block, place = _location(site, request.path)
    known = {words[0]: words[1:] for words, _ in (*site.directives, *block) if words}
    if known.get("return"):
        code, *text = known["return"]
        if not code.isdecimal():
            return HttpResponse("", 302)
        return _error(inside, int(code)) if not text else HttpResponse(text[0], int(code), TEXT)
    if known.get("proxy_pass") and inside.fetch is not None:
        target = known["proxy_pass"][0]
        has_path = target.count("/") > 2
        path = request.target[len(place) :] if has_path else request.target
        output = inside.fetch(["curl", "-s", "--fail", f"{target}{path}"], "")
        return _error(inside, 502) if output.code else HttpResponse(output.text, 200, HTML)
    root = known.get("root", (ROOT,))[0]
    return _file(inside, f"{root.rstrip('/')}{request.path}")


def command(inside: Inside, words: list[str]) -> Output | None:
    """Run `nginx -v`, `nginx -t` or `nginx -s reload`. Return None for the server itself."""
    if "-v" in words or "-V" in words:
        return Output(error=f"nginx version: nginx/{_version(inside)}\n")
    if "-t" in words:
        return Output(
            error=(
                f"nginx: the configuration file {MAIN} syntax is ok\n"
                f"nginx: configuration file {MAIN} test is successful\n"
            )
        )
    return Output() if words == ["-s", "reload"] else None


def _location(site: Site, path: str) -> tuple[tuple[Directive, ...], str]:
    """Return the directives of the longest matching location, and its path."""
    matching = [
        (words[-1], block)
        for words, block in site.directives
        if words[:1] == ("location",)
        and (path == words[-1] if "=" in words else path.startswith(words[-1]))
    ]
    place, block = max(matching, key=lambda each: len(each[0]), default=("", ()))
    return block, place


def _file(inside: Inside, path: str) -> HttpResponse:
    is_folder = inside.has_folder(path)
    text = inside.read(f"{path.rstrip('/')}/index.html" if is_folder else path)
    if text is None:
        return _error(inside, 403 if is_folder else 404)
    ending = "html" if is_folder else path.rpartition("/")[2].rpartition(".")[2]
    return HttpResponse(text, 200, KINDS.get(ending, "application/octet-stream"))


def _error(inside: Inside, status: int) -> HttpResponse:
    what = f"{status} {STATUS.get(status, '')}".strip()
    page = (
        f"<html>\n<head><title>{what}</title></head>\n<body>\n<center><h1>{what}</h1></center>\n"
        f"<hr><center>nginx/{_version(inside)}</center>\n</body>\n</html>\n"
    )
    return HttpResponse(page if status >= FIRST_ERROR else "", status, HTML)
