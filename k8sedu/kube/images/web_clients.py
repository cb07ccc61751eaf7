"""The arguments of `curl` and `wget`, and what they print about a response.

    curl -s -H 'Authorization: Bearer …' https://kubernetes.default.svc/api
    wget -qO- --timeout=2 web:8080

Source: curl(1); BusyBox, networking/wget.c.
Left out: the progress meter of curl; several URLs in one command; uploads.
"""

import json
import re
from typing import NamedTuple

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.http import FIRST_ERROR, HttpRequest, HttpResponse

URL = re.compile(r"(?:(https?)://)?(?:[^/@]*@)?([\w.-]+)(?::(\d{1,5}))?([/?]\S*)?", re.IGNORECASE)
"""Matches `https://user@web:8080/page?x=1`. The groups are the scheme, host, port and target; only
the host is required.
"""
VALUES = {"curl": "AbcCdDeEFHKmoQrTuUwxXyYz", "wget": "OPTUYot"}
"""Program → its short options that take a value."""
LONG_VALUES = {
    "cacert", "capath", "cert", "connect-timeout", "cookie", "data", "data-binary", "data-raw",
    "data-urlencode", "form", "header", "interface", "key", "limit-rate", "max-redirs", "max-time", "noproxy", "output", "output-document",
    "post-data", "post-file", "proxy", "request", "resolve", "retry", "retry-delay", "retry-max-time",
    "timeout", "tries", "url", "user", "user-agent", "write-out",
}  # fmt: skip
"""The long options that take a value, which may be the next word."""
NAMES = {
    "A": "user-agent",
    "E": "cert",
    "F": "form",
    "H": "header",
    "I": "head",
    "L": "location",
    "O": "output-document",
    "S": "show-error",
    "T": "timeout",
    "U": "user-agent",
    "X": "request",
    "d": "data",
    "f": "fail",
    "i": "include",
    "k": "insecure",
    "m": "max-time",
    "o": "output",
    "q": "quiet",
    "s": "silent",
    "u": "user",
    "v": "verbose",
    "w": "write-out",
}
"""Short option → its long name."""
DATA = ("data", "data-raw", "data-binary", "data-urlencode", "post-data", "form")
"""The options whose values make up the body of a request."""
PORTS = {"http": 80, "https": 443}
PROGRAMS = {"curl": "curl/8.14.1", "wget": "Wget"}
"""Program → its User-Agent header."""
LAST_PORT = 65_535
TRY_HELP = "curl: try 'curl --help' or 'curl --manual' for more information\n"
WRITE_OUT_VARIABLES = {
    "content_type",
    "http_code",
    "response_code",
    "size_download",
    "time_total",
    "url_effective",
}
"""The variables of `--write-out` that have a value."""
MAX_REDIRECTS = 10
END_OF_PAGE = "\ud800"
"""Separates the page, which goes to the file after `-o`, from what `--write-out` prints. No page
contains this character.
"""


class Call(NamedTuple):
    """A request, as the arguments describe it."""

    program: str
    scheme: str
    host: str
    port: int
    request: HttpRequest
    options: dict[str, list[str]]
    """Long name of an option → its values."""

    @property
    def patience_ms(self) -> int | None:
        """How long the client waits for a connection, or None for the default."""
        return self._read_time_ms("connect-timeout", "max-time", "timeout")

    @property
    def max_time_ms(self) -> int | None:
        """How long the client waits for the response, or None if no option limits that."""
        return self._read_time_ms("max-time", "timeout")

    def _read_time_ms(self, *names: str) -> int | None:
        for name in names:
            for value in self.options.get(name, ()):
                if re.fullmatch(r"\d{1,6}(\.\d+)?", value):
                    return int(float(value) * 1000)
        return None


def read_call(words: list[str], *, redirected_to: str = "") -> Call | None:
    """Parse the arguments of `curl` or `wget`. Return None if they have no URL.

    >>> call = read_call("curl -sX POST -H a:b http://web:8080/page?x=1".split())
    >>> call.host, call.port, call.request.method, call.request.target, call.request.headers["a"]
    ('web', 8080, 'POST', '/page?x=1', 'b')
    >>> read_call(["curl", "-k"])
    """
    program = words[0]
    options, urls = _parse_arguments(program, words[1:])
    match = URL.fullmatch(redirected_to or _first_url(options, urls))
    if match is None:
        return None
    scheme, host, port_text, target = match.groups("")
    if int(port_text or 0) > LAST_PORT:
        return None
    scheme = scheme.lower() or "http"
    port = int(port_text or PORTS[scheme])
    headers = {"user-agent": PROGRAMS[program], "accept": "*/*"}
    for line in options.get("header", ()):
        name, _, value = line.partition(":")
        headers[name.strip().lower()] = value.strip()
    body = "&".join(text for name in DATA for text in options.get(name, ()))
    body = "" if redirected_to else body
    request = HttpRequest(
        f"/{target.lstrip('/')}",
        _choose_method(options, body),
        host=f"{host}:{port_text}" if port_text else host,
        headers=headers,
        body=body,
    )
    return Call(program, scheme, host, port, request, options)


def _first_url(options: dict[str, list[str]], operands: list[str]) -> str:
    urls = [*operands, *options.get("url", [])]
    return urls[0] if urls else ""


def _choose_method(options: dict[str, list[str]], body: str) -> str:
    if methods := options.get("request"):
        return methods[0]
    if "head" in options or "spider" in options:
        return "HEAD"
    return "POST" if body else "GET"


def usage_error(words: list[str]) -> Output | None:
    """Return the output of `curl` or `wget` if it rejects its arguments.

    >>> [usage_error(text.split()).code for text in ("curl -m 2s web", "curl web:http", "wget")]
    [2, 3, 1]
    """
    options, urls = _parse_arguments(words[0], words[1:])
    url = _first_url(options, urls)
    if error := _find_option_error(words[0], options):
        return error
    if not url:
        return Output(error=f"{words[0]}: no URL specified\n", code=2 if words[0] == "curl" else 1)
    if read_call(words) is not None:
        return None
    output = _describe_url_error(words[0], url)
    return output._replace(error="") if _is_silent(options) else output


def _is_silent(options: dict[str, list[str]]) -> bool:
    return "silent" in options and "show-error" not in options


def _find_option_error(program: str, options: dict[str, list[str]]) -> Output | None:
    if program == "wget":
        if "0" in options:  # a zero instead of the letter in `-O-`
            return Output(error="wget: invalid option -- '0'\n", code=1)
        invalid = [value for value in options.get("timeout", ()) if not value.isdecimal()]
        return Output(error=f"wget: invalid number '{invalid[0]}'\n", code=1) if invalid else None
    for name, option in (("max-time", "-m"), ("connect-timeout", "--connect-timeout")):
        if not all(re.fullmatch(r"\d*\.?\d+", value) for value in options.get(name, ())):
            error = f"curl: option {option}: expected a proper numerical parameter\n{TRY_HELP}"
            return Output(error=error, code=2)
    return None


def _describe_url_error(program: str, url: str) -> Output:
    # Is the port the only problem, as in `web:http` or `web:99999`?
    port = re.fullmatch(r"(?:https?://)?[\w.-]+:(\w+)(/\S*)?", url)
    if port is None:
        notice = "this simulation knows only HTTP and HTTPS URLs with a name or an IPv4 address"
        return Output(error=f"{program}: unsupported URL '{url}'\n", code=1, notices=(notice,))
    if program == "wget":
        return Output(error=f"wget: bad port '{port[1]}'\n", code=1)
    cause = f"Port number was not a decimal number between 0 and {LAST_PORT}"
    return Output(error=f"curl: (3) URL rejected: {cause}\n", code=3)


def call_notices(call: Call) -> tuple[str, ...]:
    """Return a notice about the values of supported options that have no effect."""
    variables = re.findall(r"%\{(\w+)\}", "".join(call.options.get("write-out", ())))
    ignored = [f"%{{{name}}}" for name in variables if name not in WRITE_OUT_VARIABLES]
    values = (
        value for name in ("data", "data-binary", "header") for value in call.options.get(name, ())
    )
    ignored += [f"the file {value}" for value in values if value.startswith("@")]
    if not ignored:
        return ()
    return (f'this simulation ignores {", ".join(ignored)} in "{call.program}"',)


def find_cacert_error(argv: list[str], inside: Inside) -> Output | None:
    """Return the output of `curl` if the file after `--cacert` does not exist."""
    call = read_call(argv) if argv[0] == "curl" else None
    if call is None or call.scheme != "https" or "insecure" in call.options or not inside.is_served:
        return None
    for path in call.options.get("cacert", ()):
        # The image's own certificates are not among the modeled files.
        if inside.read(path) is None and not path.startswith("/etc/ssl/"):
            error = f"curl: (77) error setting certificate file: {path}\n"
            return Output(error="" if _is_silent(call.options) else error, code=77)
    return None


def further_urls(words: list[str]) -> list[str]:
    """Return the URLs after the first one. A command requests only the first.

    >>> further_urls("curl -o a web http://db".split())
    ['http://db']
    """
    if words[0] not in PROGRAMS:
        return []
    _, urls = _parse_arguments(words[0], words[1:])
    return urls[1:]


def _parse_arguments(program: str, arguments: list[str]) -> tuple[dict[str, list[str]], list[str]]:
    """Return the options with their values, and the other words. A word after an unknown long
    option may be its value, as in `--tls-max 1.2`, so such words come last.
    """
    options = dict[str, list[str]]()
    operands = list[str]()
    remaining = list(arguments)
    ambiguous: list[str] = []
    while remaining:
        word = remaining.pop(0)
        if word.startswith("--"):
            name, equals, value = word[2:].partition("=")
            if not equals and name in LONG_VALUES and remaining:
                value = remaining.pop(0)
            elif (
                not equals
                and name not in NAMES.values()
                and remaining
                and not remaining[0].startswith("-")
            ):
                ambiguous.append(remaining.pop(0))
            options.setdefault(name, []).append(value)
        elif word.startswith("-") and len(word) > 1:
            # In `-qO-`, each letter is an option, until one takes the remainder as its value.
            letters = word[1:]
            while letters:
                letter = letters[0]
                letters = letters[1:]
                value = ""
                if letter in VALUES[program]:
                    value = letters or (remaining.pop(0) if remaining else "")
                    letters = ""
                options.setdefault(NAMES.get(letter, letter), []).append(value)
        else:
            operands.append(word)
    # Among the ambiguous words, one with a scheme is the most likely URL.
    return options, [*operands, *sorted(ambiguous, key=lambda word: "://" not in word)]


def format_client_output(
    call: Call, response: HttpResponse, *, takes_ms: int = 0
) -> tuple[str, str, int]:
    r"""Return what the program prints about a response, its errors, and its exit code.

    >>> call = read_call(["curl", "-sw", "%{http_code}\\n", "web"])
    >>> format_client_output(call, HttpResponse("hello\n", 404))
    ('hello\n404\n', '', 0)
    >>> format_client_output(read_call(["wget", "-qO-", "web"]), HttpResponse("", 404))
    ('', 'wget: server returned error: HTTP/1.1 404 Not Found\n', 1)
    """
    options = call.options
    head = response.head.replace("\r\n", "\n")
    if call.program == "wget":
        return _format_wget_response(call, response, head)
    if "fail" in options and response.status >= FIRST_ERROR:
        error = f"curl: (22) The requested URL returned error: {response.status}\n"
        return (
            written_out(call, response, takes_ms=takes_ms),
            "" if _is_silent(options) else error,
            22,
        )
    text = "" if call.request.method == "HEAD" else response.body
    if "include" in options or "head" in options:
        text = head + text
    write_out = written_out(call, response, takes_ms=takes_ms)
    saves_to_file = options.get("output", ["-"])[0] != "-"
    if saves_to_file and write_out:
        write_out = f"{END_OF_PAGE}{write_out}"
    verbose_log = _format_verbose_log(call, response) if "verbose" in options else ""
    return text + write_out, verbose_log, 0


def _format_wget_response(call: Call, response: HttpResponse, head: str) -> tuple[str, str, int]:
    # `-S` is short for `--server-response` here, and for `--show-error` in curl.
    shows_head = "server-response" in call.options or "show-error" in call.options
    if response.status >= FIRST_ERROR:
        status_line = head.partition("\n")[0]
        error = f"wget: server returned error: {status_line}\n"
        if shows_head:
            error = f"  {status_line}\n{error}"
        return "", error, 1
    page = "" if "spider" in call.options else response.body
    indented_head = "".join(f"  {line}\n" for line in head.splitlines() if line)
    return page, indented_head if shows_head else "", 0


def add_wget_progress(call: Call, output: Output, address: str) -> Output:
    r"""Add what BusyBox's `wget` reports about a connection, unless it is called with `-q`.

    The report goes to the error output: `preface` appears before the page, and `error` after it.

    >>> output = add_wget_progress(
    ...     read_call(["wget", "-O-", "web"]), Output("hello\n"), "10.96.0.7"
    ... )
    >>> output.preface, output.error.splitlines()[-1]
    ('Connecting to web (10.96.0.7:80)\nwriting to stdout\n', 'written to stdout')
    """
    if call.program != "wget" or not address:
        return output
    head = ""
    if not output.code:  # the headers of `-S` come before the page
        head = output.error
        output = output._replace(preface=head, error="")
    if "quiet" in call.options:
        return output
    preface = f"Connecting to {call.request.host} ({address}:{call.port})\n{head}"
    if output.code:
        return output._replace(preface=preface)
    if "spider" in call.options:
        return output._replace(preface=preface, error=f"{output.error}remote file exists\n")
    file = next(iter(call.options.get("output-document", ())), "")
    file = file or call.request.path.rpartition("/")[2] or "index.html"
    size = len(output.text.encode(errors="surrogateescape"))
    start_message = "writing to stdout"
    end_message = "written to stdout"
    if file != "-":
        start_message = f"saving to '{file}'"
        end_message = f"'{file}' saved"
    bar = f"{file.rpartition('/')[2]:<20.20} 100% |{'*' * 32}| {size:>5}  0:00:00 ETA"
    return output._replace(
        preface=f"{preface}{start_message}\n", error=f"{output.error}{bar}\n{end_message}\n"
    )


def not_saved(program: str, output: Output, path: str, why: str) -> Output:
    r"""Return the output of a program that has received a page, but cannot write it to its file.
    The headers of the response have been printed by then.

    >>> output = Output("page", "'a' saved\n")
    >>> print(not_saved("wget", output, "a", "Read-only file system").error, end="")
    wget: can't open 'a': Read-only file system
    """
    if program == "curl":
        error = "curl: (23) Failure writing output to destination\n"
        write_out = output.text.partition(END_OF_PAGE)[2]
        return output._replace(text=write_out, error=output.error + error, code=23)
    preface = "".join(
        line for line in output.preface.splitlines(keepends=True) if not line.startswith("saving")
    )
    error = f"wget: can't open '{path}': {why}\n"
    return output._replace(text="", error=error, preface=preface, code=1)


def written_out(call: Call, response: HttpResponse | None, *, takes_ms: int = 0) -> str:
    """Return the text that curl's `--write-out` prints, even if there is no response.

    >>> written_out(read_call(["curl", "-w", "%{http_code}", "web"]), None)
    '000'
    """
    template = "".join(call.options.get("write-out", ())) if call.program == "curl" else ""
    response = response or HttpResponse("", 0, "")
    status_code = f"{response.status:03}"
    size = len(response.body.encode(errors="surrogateescape"))
    url = f"{call.scheme}://{call.request.host}{call.request.target}"
    # Even an instant response is shown as taking 2 ms.
    total_s = (takes_ms + 2) / 1000
    variables = {
        "http_code": status_code,
        "response_code": status_code,
        "content_type": response.kind,
        "size_download": str(size),
        "url_effective": url,
        "time_total": f"{total_s:.3f}",
    }
    text = re.sub(r"%\{(\w+)\}", lambda match: variables.get(match[1], ""), template)
    return text.replace("\\n", "\n").replace("\\t", "\t")


def _format_verbose_log(call: Call, response: HttpResponse) -> str:
    """Return the lines of `curl -v`."""
    request = call.request
    request_lines = [f"{request.method} {request.target} HTTP/1.1"]
    headers = {"host": request.host, **request.headers}
    request_lines += [f"{name.title()}: {value}" for name, value in headers.items()]
    response_lines = response.head.replace("\r", "").split("\n")[:-1]
    lines = [f"* Connected to {call.host} port {call.port}"]
    lines += [f"> {line}" for line in (*request_lines, "")]
    lines += [f"< {line}" for line in response_lines]
    lines.append(f"* Connection #0 to host {call.host} left intact")
    return "".join(f"{line}\n" for line in lines)


def refusal(message: str, reason: str, code: int) -> HttpResponse:
    """Return an error of the API server."""
    status = {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": message,
        "reason": reason,
        "code": code,
    }
    return HttpResponse(json.dumps(status, indent=2), code, "application/json")
