"""The web server nginx: it serves files, and follows the parts of its configuration that tutorials
change: `listen`, `root`, `index`, `return` and `proxy_pass`.

Source: nginx.org, "ngx_http_core_module", "ngx_http_rewrite_module" and "ngx_http_proxy_module".
Left out: all other directives, TLS, variables, and locations with regular expressions. A client
gets a notice if its site uses them.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from posixpath import normpath
from typing import NamedTuple

from k8sedu.kube.api.times import as_date_form
from k8sedu.kube.images.file_modes import READ, is_known, mode_of, owner_of
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.entrypoints import ENTRYPOINTS, command_line
from k8sedu.kube.images.known_images.files import NGINX_LOGS, image_files, log_files
from k8sedu.kube.images.known_images.http import (
    HTML,
    NO_REPLY,
    STATUS,
    HttpRequest,
    HttpResponse,
    is_loopback,
)
from k8sedu.kube.images.known_images.systems import nginx_version, user_of
from k8sedu.kube.images.shell.nginx_check import (
    MAIN,
    MAX_INCLUDE_DEPTH,
    MIME_TYPES,
    TOKEN,
    Check,
    absolute,
    list_included_files,
)
from k8sedu.kube.images.shell.redirection import write
from k8sedu.kube.kubelet.registry import is_rebuilt
from k8sedu.kube.kubelet.volumes import ReadOnlyError

type Directive = "tuple[tuple[str, ...], tuple[Directive, ...]]"
"""The words of a directive, and the directives in its block."""
ESCAPES = {"n": "\n", "r": "\r", "t": "\t", '"': '"', "'": "'", "\\": "\\"}
UNDERSTOOD = re.compile(
    r"(default_type|index|location|proxy_pass|return|root|upstream) .*|server \S+"
    r"|(keepalive_timeout|log_format|sendfile|server_name|tcp_nodelay|tcp_nopush) .*"
    r"|listen \S+( default_server| ssl)*|error_page( 50\d)+ /50x.html"
    rf"|access_log (off|/dev/stdout|{NGINX_LOGS}/access.log)( main)?|include {MIME_TYPES}"
    rf"|error_log (/dev/stderr|stderr|{NGINX_LOGS}/error.log)( error| warn| notice)?",
    re.DOTALL,
)
"""Matches the directives that the simulation applies, or that do not change what a single site
serves. Their words are joined by spaces, as in `listen 80 default_server`.
"""
SITES = "/etc/nginx/conf.d"
TEMPLATES = "/etc/nginx/templates"
REDIRECTS = {301, 302, 303, 307, 308}
WORKER = 101
"""The user and group `nginx`."""
CLOSE = 444
"""The code with which `return` closes the connection."""
REASONS = {302: "Moved Temporarily", 405: "Not Allowed", 503: "Service Temporarily Unavailable"}
"""The reason phrases in which nginx differs from the standard ones in `STATUS`."""
ROOT = "/usr/share/nginx/html"
PORT = 80
CONTENT_TYPE_BY_EXTENSION = {
    "css": "text/css",
    "htm": HTML,
    "html": HTML,
    "js": "application/javascript",
    "json": "application/json",
    "txt": "text/plain",
    "xml": "text/xml",
}


class Site(NamedTuple):
    """A `server` block, preceded by the directives that it inherits. It is unrelated to
    `inside.site`, which is the running container.
    """

    ports: tuple[int, ...] = (PORT,)
    directives: tuple[Directive, ...] = ()


@lru_cache(maxsize=100)
def read_configuration(text: str) -> tuple[Directive, ...]:
    """Parse a configuration file.

    >>> read_configuration("server { listen 8080; } # mine")
    ((('server',), ((('listen', '8080'), ()),)),)
    """
    return tuple(_parse_block(_tokenize(text)))


def _tokenize(text: str) -> Iterator[tuple[str, str]]:
    """Yield each token as `(delimiter, word)`, of which one is empty. The delimiters are `{`, `}`
    and `;`.
    """
    for match in TOKEN.finditer(text):
        if not match[0].startswith("#"):
            double_quoted, single_quoted, delimiter, bare = match.groups()
            yield delimiter or "", _unescape_word(double_quoted or single_quoted or bare or "")


def _unescape_word(word: str) -> str:
    return re.sub(r"\\(.)", lambda match: ESCAPES.get(match[1], match[0]), word)


def _parse_block(tokens: Iterator[tuple[str, str]]) -> Iterator[Directive]:
    words: tuple[str, ...] = ()
    for delimiter, word in tokens:
        if delimiter == "}":
            return
        if delimiter:
            yield words, tuple(_parse_block(tokens)) if delimiter == "{" else ()
            words = ()
        else:
            words = (*words, word)


def sites(inside: Inside) -> tuple[Site, ...]:
    """Return the sites in the configuration of a container."""
    main = tuple(_expand_includes(inside, read_configuration(inside.read(MAIN) or ""), (MAIN,)))
    http_block = next((block for words, block in main if words == ("http",)), ())
    shared = tuple((words, block) for words, block in http_block if words != ("server",))
    return tuple(
        Site(tuple(_find_listen_ports(block)) or (PORT,), (*shared, *block))
        for words, block in http_block
        if words == ("server",)
    )


def _expand_includes(
    inside: Inside, block: tuple[Directive, ...], files: tuple[str, ...]
) -> Iterator[Directive]:
    """Replace each `include` with its directives. `files` are the files that are being read."""
    for words, inner in block:
        if words[:1] != ("include",):
            yield words, tuple(_expand_includes(inside, inner, files)) if inner else ()
            continue
        for path in list_included_files(inside, words[-1]):
            is_skipped = path == MIME_TYPES or path in files or len(files) > MAX_INCLUDE_DEPTH
            text = None if is_skipped else inside.read(path)
            if text is None:
                # Keep the directive, so that it can be reported as ignored.
                yield ("include", path), ()
            else:
                yield from _expand_includes(inside, read_configuration(text), (*files, path))


def _find_listen_ports(block: tuple[Directive, ...]) -> Iterator[int]:
    for words, _ in block:
        if words[:1] == ("listen",) and len(words) > 1:
            port = words[1].rpartition(":")[2]
            yield int(port) if port.isdecimal() and len(port) < 6 else PORT


def ports(inside: Inside) -> tuple[int, ...]:
    """Return the ports on which nginx listens."""
    return tuple(port for site in sites(inside) for port in site.ports)


def _listens_on(words: tuple[str, ...], port: int) -> bool:
    """Return whether these words are a `listen` directive for the port."""
    directive: Directive = (words, ())
    return port in _find_listen_ports((directive,))


def _parse_listen_host(words: tuple[str, ...]) -> str:
    if "ipv6only=off" in words:
        # This IPv6 socket accepts IPv4 connections, too.
        return "*"
    address = words[1]
    return address.rpartition(":")[0] or address


def is_private(inside: Inside, port: int) -> bool:
    """Return whether nginx listens on a port only at a loopback address, or only with IPv6."""
    hosts = [
        _parse_listen_host(words)
        for site in sites(inside)
        for words, _ in site.directives
        if _listens_on(words, port)
    ]
    # A site without `listen` uses the default port at all addresses.
    is_default = port == PORT and any(
        not any(_find_listen_ports(site.directives)) for site in sites(inside)
    )
    return (
        bool(hosts)
        and not is_default
        and all(is_loopback(host) or host == "[::]" for host in hosts)
    )


def simplifications(inside: Inside, port: int) -> Iterator[str]:
    """Yield what the response on a port leaves out. Each text continues "this simulation …"."""
    listening = [site for site in sites(inside) if port in site.ports]
    if inside.names(TEMPLATES):
        yield f"ignores the files in {TEMPLATES}"
    if len(listening) > 1:
        yield f"ignores server_name, and lets the first server block of nginx answer on port {port}"
    for site in listening[:1]:
        if ignored := ", ".join(dict.fromkeys(_find_ignored_directives(site.directives))):
            yield f"ignores {ignored} in the configuration of nginx"
        if is_private(inside, port) and (("listen", f"[::]:{port}"), ()) in site.directives:
            yield "treats 127.0.0.1 and ::1 alike, although nginx listens with IPv6"
        if has_tls(inside, port):
            yield f"ignores ssl on port {port}; a real nginx answers plain HTTP with status 400"


def has_tls(inside: Inside, port: int) -> bool:
    """Return whether nginx expects TLS on a port."""
    return any(
        "ssl" in words and _listens_on(words, port)
        for site in sites(inside)
        for words, _ in site.directives
    )


def _find_ignored_directives(block: tuple[Directive, ...]) -> Iterator[str]:
    for words, inner in block:
        name = words[0] if words else "location"
        if name == "location" and {"~", "~*"}.intersection(words):
            yield "regular expressions"
        elif not UNDERSTOOD.fullmatch(" ".join(words)):
            yield name
            continue
        elif name != "log_format" and any("$" in word for word in words):
            yield "variables"
        elif name == "upstream" and len(inner) > 1:
            yield "all but the first server of an upstream"
        yield from _find_ignored_directives(inner)


def answer(inside: Inside, request: HttpRequest, port: int) -> HttpResponse:
    """Return the response to a request, with the lines for the log."""
    site = next((site for site in sites(inside) if port in site.ports), Site())
    exchange = _Exchange(inside, request, site, port)
    response = exchange.respond()
    common_headers = (
        ("Server", f"nginx/{_server_version(inside)}"),
        ("Date", as_date_form("%a, %d %b %Y %H:%M:%S GMT", inside.now_ms)),
        ("Connection", "keep-alive"),
    )
    return response._replace(
        log=(*exchange.log_errors(response.log), *exchange.access_log(response)),
        headers=(*common_headers, *response.headers),
        reason=REASONS.get(response.status, ""),
    )


def _server_version(inside: Inside) -> str:
    return nginx_version(inside.site.container.image)


def _worker_may_read(inside: Inside, path: str) -> bool:
    """Return whether nginx can serve a file. If it starts as root, its workers switch to their own
    user, and lose the group that `fsGroup` has added.
    """
    site = inside.site
    keeps_root = any(
        words[:2] == ("user", "root") for words, _ in read_configuration(inside.read(MAIN) or "")
    )
    if keeps_root or user_of(site.pod, site.container) or not is_known(inside.files, site, path):
        return inside.may(path, READ)
    user, group = owner_of(site, path, inside.files)
    # A mode has three bits each for the owner, the group and all others.
    shift = 3 if group == WORKER else 0
    if user == WORKER:
        shift = 6
    return bool(mode_of(inside.files, site, path, is_folder=False) >> shift & READ)


def _match_location(outer: tuple[Directive, ...], path: str) -> tuple[tuple[Directive, ...], str]:
    """Return the directives of the location that matches best, and its path."""
    matching = [(words, block) for words, block in outer if _is_location_for(words, path)]
    if not matching:
        return (), ""
    words, block = max(matching, key=_rank_location)
    nested, nested_path = _match_location(block, path)
    if not nested_path:
        return block, words[-1]
    # A nested location inherits the settings of the outer one, but not its way of responding.
    inherited = (
        directive
        for directive in block
        if _directive_name(directive) not in {"return", "proxy_pass"}
    )
    return (*inherited, *nested), nested_path


def _is_location_for(words: tuple[str, ...], path: str) -> bool:
    if words[:1] != ("location",):
        return False
    return path == words[-1] if "=" in words else path.startswith(words[-1])


def _rank_location(location: Directive) -> tuple[bool, int]:
    """Rank an exact match highest, and otherwise the longest prefix."""
    words, _ = location
    return "=" in words, len(words[-1])


def _directive_name(directive: Directive) -> str:
    words, _ = directive
    return words[0] if words else ""


class _Exchange:
    """A request, with the directives that apply to it."""

    def __init__(self, inside: Inside, request: HttpRequest, site: Site, port: int) -> None:
        self.inside = inside
        self.request = request
        self.site = site
        self.port = port
        trailing_slash = "/" if request.path.endswith("/") else ""
        self.path = (normpath(request.path).rstrip("/") + trailing_slash) or "/"
        block, self.location_path = _match_location(site.directives, self.path)
        # A `return` in the server block runs before any location is chosen.
        server_returns = [
            directive for directive in site.directives if _directive_name(directive) == "return"
        ]
        directives = (*site.directives, *block, *server_returns[:1])
        self.settings = {words[0]: words[1:] for words, _ in directives if len(words) > 1}
        """Directive → its arguments. Of several directives with one name, the last one counts."""
        self.client = request.client.rpartition(":")[0]
        self.request_line = f"{request.method} {request.target} HTTP/1.1"

    def _first_argument(self, directive: str, default: str) -> str:
        return self.settings.get(directive, (default,))[0]

    def respond(self) -> HttpResponse:
        """Return the response. Its log holds only the cause of an error."""
        if "return" in self.settings:
            return self._apply_return(*self.settings["return"][:2])
        if "proxy_pass" in self.settings:
            return self._proxy_request(self.settings["proxy_pass"][0])
        if self.request.method not in {"GET", "HEAD", "POST"}:
            return self._build_status_page(405)
        path = absolute(self._first_argument("root", "html")).rstrip("/") + self.path
        return self._serve_index(path) if path.endswith("/") else self._serve_file(path)

    def _apply_return(self, code: str, text: str | None = None) -> HttpResponse:
        """Apply `return URL`, `return CODE`, `return CODE URL` or `return CODE TEXT`."""
        if not re.fullmatch(r"\d{1,3}", code):
            return self._build_redirect(302, code)
        if text is None:
            return self._build_status_page(NO_REPLY if int(code) == CLOSE else int(code))
        if int(code) in REDIRECTS:
            return self._build_redirect(int(code), text)
        return HttpResponse(text, int(code), self._guess_content_type(self.path))

    def _build_redirect(self, status: int, target: str) -> HttpResponse:
        if target.startswith("/"):  # nginx names its own port, not that of the Service
            port = "" if self.port == PORT else f":{self.port}"
            host = self.request.host.partition(":")[0] or self.inside.address
            target = f"http://{host}{port}{target}"
        return self._build_status_page(status)._replace(headers=(("Location", target),))

    def _build_upstream_url(self, url: str) -> str:
        """Return the URL to which `proxy_pass` sends the request."""
        scheme, _, host_and_path = url.partition("://")
        host, slash, path = host_and_path.partition("/")
        # The host may name an `upstream` block, whose first server then gets the request.
        upstream = dict(self.site.directives).get(("upstream", host), ())
        host = next((words[1] for words, _ in upstream if words[1:] and words[0] == "server"), host)
        # A path in the URL, even just "/", replaces the prefix that the location has matched.
        target = self.request.target[len(self.location_path) :] if slash else self.request.target
        return f"{scheme}://{host}{slash}{path}{target}"

    def _proxy_request(self, url: str) -> HttpResponse:
        if self.inside.fetch is None:  # probes are evaluated without a network
            if self.inside.tell is not None:
                self.inside.tell(f'this simulation assumes that "{url}" answers a forwarded probe')
            return HttpResponse()
        request = self.request
        words = ["curl", "-sik", "-X", request.method, self._build_upstream_url(url)]
        words += [f"-H{name}: {value}" for name, value in request.headers.items() if name != "host"]
        output = self.inside.fetch([*words, "--data-raw", request.body], "")
        # A refused connection fails at once, so a failure that took time is a timeout.
        if output.code and output.takes_ms:
            cause = "upstream timed out (110: Connection timed out)"
            return self._build_status_page(504, f"{cause} while connecting to upstream")
        if output.code:
            cause = "connect() failed (111: Connection refused)"
            return self._build_status_page(502, f"{cause} while connecting to upstream")
        head, _, body = output.text.partition("\n\n")
        headers = dict(re.findall(r"\n([\w-]+): (.*)", head))
        location_header = (("Location", headers["Location"]),) if "Location" in headers else ()
        status = int(head.split()[1])  # HTTP/1.1 200 OK
        return HttpResponse(body, status, headers.get("Content-Type", HTML), location_header)

    def _serve_index(self, folder: str) -> HttpResponse:
        paths = [folder + name for name in self.settings.get("index", ("index.html",))]
        for path in paths:
            if self.inside.content(path) is not None:
                return self._serve_file(path)
        if self.inside.has_folder(folder) and self.inside.content(folder.rstrip("/")) is None:
            return self._build_status_page(403, f'directory index of "{folder}" is forbidden')
        return self._build_status_page(
            404, f'"{paths[0]}" is not found (2: No such file or directory)'
        )

    def _serve_file(self, path: str) -> HttpResponse:
        text = self.inside.content(path)
        if text is None and self.inside.has_folder(path):
            return self._build_redirect(301, f"{self.path}/")
        if text is None:
            return self._build_status_page(
                404, f'open() "{path}" failed (2: No such file or directory)'
            )
        if not _worker_may_read(self.inside, path):
            return self._build_status_page(403, f'open() "{path}" failed (13: Permission denied)')
        if self.request.method == "POST":
            return self._build_status_page(405)
        return HttpResponse(text, 200, self._guess_content_type(path))

    def _guess_content_type(self, path: str) -> str:
        extension = path.rpartition(".")[2]
        return CONTENT_TYPE_BY_EXTENSION.get(
            extension, self._first_argument("default_type", "text/plain")
        )

    def _build_status_page(self, status: int, *causes: str) -> HttpResponse:
        """Return the built-in page for a status."""
        reasons = STATUS if status in REDIRECTS else STATUS | REASONS
        title = f"{status} {reasons.get(status, '')}".strip()
        page = (
            f"<html>\n<head><title>{title}</title></head>\n<body>\n<center><h1>{title}</h1></center>\n"
            f"<hr><center>nginx/{_server_version(self.inside)}</center>\n</body>\n</html>\n"
        )
        return HttpResponse(page if status >= min(REDIRECTS) else "", status, HTML, log=causes)

    def log_errors(self, causes: tuple[str, ...]) -> Iterator[str]:
        """Yield the lines of the error log, or write them to its file if a volume holds it."""
        if not self.client:
            return
        for cause in causes:
            time = as_date_form("%Y/%m/%d %T", self.inside.now_ms)
            server_name = self._first_argument("server_name", "")
            line = (
                f"{time} [error] 29#29: *1 {cause}, client: {self.client}, server: {server_name},"
                f' request: "{self.request_line}", host: "{self.request.host}"'
            )
            if files := log_files(self.inside.site.container):
                _, error_log = files
                with suppress(ReadOnlyError):
                    write(self.inside, error_log, f"{line}\n", appends=True)
            else:
                yield line

    def access_log(self, response: HttpResponse) -> Iterator[str]:
        """Yield the line of the access log, unless that log is turned off."""
        if self.settings.get("access_log") == ("off",):
            return
        time = as_date_form("%d/%b/%Y:%H:%M:%S %z", self.inside.now_ms)
        body = "" if self.request.method == "HEAD" else response.body
        size = len(body.encode(errors="surrogateescape"))
        names = ("referer", "user-agent", "x-forwarded-for")
        headers = " ".join(f'"{self.request.headers.get(name, "-")}"' for name in names)
        status = response.status or CLOSE
        yield f'{self.client} - - [{time}] "{self.request_line}" {status} {size} {headers}'


def rejected_configuration(inside: Inside) -> tuple[str, ...]:
    """Return the log of an nginx that exits because of its mounted configuration, or else no lines.
    A line can contain a time, in the format of `date`.
    """
    container = inside.site.container
    if not any(mount.mount_path.startswith("/etc/nginx") for mount in container.volume_mounts):
        return ()
    has_default_command = command_line(container) == ENTRYPOINTS["nginx"].arguments
    is_modeled = MAIN in image_files(container) and not is_rebuilt(container.image)
    if not has_default_command or not is_modeled or inside.names(TEMPLATES):
        return ()
    problem = Check(inside).problem
    return (f"%Y/%m/%d %T [emerg] 1#1: {problem}", f"nginx: [emerg] {problem}") if problem else ()


def command(inside: Inside, words: list[str]) -> Output | None:
    """Run `nginx -v`, `nginx -t` or `nginx -s reload`. Return None for the server itself."""
    if "-v" in words or "-V" in words:
        return Output(error=f"nginx version: nginx/{_server_version(inside)}\n")
    is_test = "-t" in words
    if not is_test and words != ["-s", "reload"]:
        return None
    check = Check(inside)
    is_modeled = inside.read(MAIN) is not None and "-c" not in words
    verdict = f"nginx: configuration file {MAIN} test"
    if check.problem and is_modeled:
        error = f"nginx: [emerg] {check.problem}\n"
        if is_test:
            error += f"{verdict} failed\n"
        return Output(error=error, code=1)
    unchecked = ", ".join(dict.fromkeys(check.unchecked)) if is_modeled else "anything"
    notice = f"this simulation does not check {unchecked} in the configuration of nginx"
    error = f"nginx: the configuration file {MAIN} syntax is ok\n{verdict} is successful\n"
    return Output(error=error if is_test else "", notices=(notice,) if unchecked else ())
