"""Tests for `k8sedu kube run` against a scripted API server: roles, failures and proxies."""

import base64
import gc
import json
import os
import socket
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import pairwise
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import parse_qs, urlsplit

import pytest

from k8sedu.cli.kube.run import connection, kinds, watching
from k8sedu.cli.kube.run.connection import Connection, read
from k8sedu.cli.kube.run.definition import ensure_definition
from k8sedu.cli.kube.run.kinds import Kinds
from k8sedu.cli.kube.run.kubeconfig import KubeconfigError
from k8sedu.cli.kube.run.runner import Runner
from k8sedu.host.http_hosts import foreign_host
from k8sedu.kube.api.errors import ApiError, ForbiddenError, TooManyRequestsError
from k8sedu.kube.controllers.custom.controller import Controller

pytest.importorskip("kubernetes")
pytestmark = pytest.mark.filterwarnings("ignore::ResourceWarning")
"""The client relies on the garbage collector to close its sockets."""

DEFINITION = Path(__file__).parents[1] / "kube" / "custom_controllers" / "shop.yaml"
FIRST_S = 0.02
PAGE = b"<html>\n<h1>Sign in\xff\x1b[31m</h1>\n</html>\n"


class Reply(NamedTuple):
    """A scripted response."""

    code: int
    body: bytes
    retry_after: str = ""


class Asked(NamedTuple):
    """A request that the server has received."""

    what: str
    """The verb and the resource, such as `list shops`."""
    namespace: str
    version: str
    at_s: float


def line(value: Any) -> bytes:
    """Return a line of JSON."""
    return json.dumps(value).encode() + b"\n"


def status(code: int, reason: str, message: str = "refused") -> dict[str, Any]:
    """Return the body of a refusal."""
    return {"kind": "Status", "code": code, "reason": reason, "message": message}


def shop(name: str, version: int) -> dict[str, Any]:
    """Return a Shop."""
    about = {"name": name, "namespace": "ann", "uid": name, "resourceVersion": str(version)}
    return {"apiVersion": "example.com/v1", "kind": "Shop", "metadata": about, "spec": {}}


class Api(ThreadingHTTPServer):
    """An API server with one Shop. It also responds as a proxy for any address would."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Responder)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.asked: list[Asked] = []
        self.logins: set[str] = set()
        self.script: dict[str, list[Reply]] = defaultdict(list)
        """Verb and resource → the next responses, before the regular ones."""
        self.forbids: Callable[[Asked], bool] = lambda _: False
        self.is_over = threading.Event()

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore clients that disconnect."""

    def requests(self, what: str) -> list[Asked]:
        """Return the requests with this verb and resource."""
        return [asked for asked in self.asked if asked.what == what]


class Responder(BaseHTTPRequestHandler):
    """Responds to one request."""

    server: Api

    def respond(self) -> None:
        """Send the next scripted response, a refusal, or the regular response."""
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        asked = self.described()
        self.server.asked.append(asked)
        self.server.logins.add(self.headers.get("Proxy-Authorization", ""))
        reply = None
        if self.server.script[asked.what]:
            reply = self.server.script[asked.what].pop(0)
        elif "customresourcedefinitions" in asked.what or self.server.forbids(asked):
            reply = Reply(403, line(status(403, "Forbidden", f"cannot {asked.what}")))
        elif not asked.what.startswith("watch"):
            reply = Reply(200, body or line(self.regular(asked.what)))
        self.send_response(reply.code if reply else 200)
        if reply and reply.retry_after:
            self.send_header("Retry-After", reply.retry_after)
        self.end_headers()
        if reply:
            self.wfile.write(reply.body)
        else:
            self.server.is_over.wait()

    do_GET = do_POST = do_PUT = do_DELETE = do_CONNECT = respond  # noqa: N815 (http.server's names)

    def described(self) -> Asked:
        """Return what the request asks for."""
        url = urlsplit(self.path)
        query = {name: values[0] for name, values in parse_qs(url.query).items()}
        parts = url.path.split("/")[3 if url.path.startswith("/api/") else 4 :]
        namespace = parts[1] if parts[:1] == ["namespaces"] else ""
        parts = parts[2:] if namespace else parts
        verb = "watch" if "watch" in query else self.command.replace("GET", "list").lower()
        what = f"{verb} {parts[0]}" if parts else url.path
        return Asked(what, namespace, query.get("resourceVersion", ""), time.monotonic())

    def regular(self, what: str) -> Any:
        """Return the response of a working server. Another group has a kind Shop, too."""
        if what == "/apis":
            versions = ("metrics.k8s.io/v1beta1", "other.example/v1", "example.com/v1")
            return {"groups": [{"versions": [{"groupVersion": each}]} for each in versions]}
        if what.startswith("/apis/"):
            shops = {"name": "shops", "kind": "Shop", "namespaced": True, "shortNames": ["sh"]}
            return {"resources": [shops, {**shops, "name": "shops/status"}]}
        items = [shop("web", 5)] if what == "list shops" else []
        return {"metadata": {"resourceVersion": "7"}, "items": items}

    def log_message(self, *_: Any) -> None:
        """Do not log to the terminal."""


@contextmanager
def serving() -> Iterator[Api]:
    """Run a scripted server."""
    with Api() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server
        finally:
            server.is_over.set()
            server.shutdown()


@pytest.fixture
def api(monkeypatch: pytest.MonkeyPatch) -> Iterator[Api]:
    """Return a scripted server; the client's pauses are short, and no proxy is set."""
    monkeypatch.setattr(watching, "INITIAL_BACKOFF_MS", round(FIRST_S * 1000))
    monkeypatch.setattr(watching, "PAUSE_S", 0)
    monkeypatch.setattr(watching, "MIN_HEALTHY_WATCH_S", 60)
    monkeypatch.setattr(kinds, "PAUSES_S", (0, 0))
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    with serving() as server:
        yield server


@pytest.fixture(autouse=True, scope="module")
def _collected() -> Iterator[None]:
    yield
    gc.collect()


Connect = Callable[..., Connection]


@pytest.fixture
def connect(api: Api, tmp_path: Path) -> Connect:
    """Return a function that connects as a user whose context has the namespace `ann`."""

    def connected(name: str = "mine", **cluster: str) -> Connection:
        context = {"cluster": "class", "user": "ann", "namespace": "ann"}
        config = {
            "current-context": "mine",
            "contexts": [{"name": "mine", "context": context}],
            "clusters": [{"name": "class", "cluster": {"server": api.url, **cluster}}],
            "users": [{"name": "ann", "user": {"token": "abc"}}],
        }
        (tmp_path / "config").write_bytes(line(config))
        return Connection(tmp_path / "config", name)

    return connected


def idle(_shop: Any, _api: Any) -> None:
    """Do nothing with a Shop."""


def run_until(
    server: Connection, is_done: Callable[[list[str]], Any], reconcile: Any = idle
) -> list[str]:
    """Run a controller until its printed lines satisfy a condition, and return them."""
    lines: list[str] = []
    runner = Runner(Controller(reconcile, DEFINITION), server, namespace="", say=lines.append)
    until_s = time.monotonic() + 60
    ended = threading.Event()

    def supervise() -> None:
        while not is_done(lines) and time.monotonic() < until_s and not ended.wait(0.005):
            pass
        runner.stop()

    threading.Thread(target=supervise).start()
    try:
        runner.run()
    finally:
        ended.set()
    assert is_done(lines), lines
    return lines


def says(text: str) -> Callable[[list[str]], bool]:
    """Return the condition that a line contains this text."""
    return lambda lines: any(text in each for each in lines)


# -- roles -----------------------------------------------------------------------------------------


def test_a_role_in_one_namespace_is_enough(api: Api, connect: Connect) -> None:
    """The controller uses the context's namespace, and never asks for the definitions."""
    assert run_until(connect(""), says("nothing to do")) == ["Shop ann/web: nothing to do"]
    assert {asked.namespace for asked in api.asked if " " in asked.what} == {"ann"}
    assert not api.requests("list customresourcedefinitions")


BOBS_MAP = {"kind": "ConfigMap", "metadata": {"name": "a", "namespace": "bob"}}
OUTSIDE = {
    "create": lambda cluster: cluster.create(BOBS_MAP),
    "update": lambda cluster: cluster.update(BOBS_MAP),
    "status": lambda cluster: cluster.status({**BOBS_MAP, "kind": "Pod"}, phase="Failed"),
    "read": lambda cluster: cluster.read("Secret", "a", "bob"),
    "delete": lambda cluster: cluster.delete("Pod", "a", "bob"),
    "delete a namespace": lambda cluster: cluster.delete("Namespace", "bob"),
}


@pytest.mark.parametrize("request_name", OUTSIDE)
def test_no_request_leaves_the_namespace(api: Api, connect: Connect, request_name: str) -> None:
    """The user's role would allow it."""
    run_until(
        connect(),
        says("Shop ann/web: ForbiddenError: got a "),
        reconcile=lambda _, cluster: OUTSIDE[request_name](cluster),
    )
    reached = {(asked.what.split()[0], asked.namespace) for asked in api.asked if " " in asked.what}
    assert reached <= {("list", "ann"), ("watch", "ann")}


@pytest.mark.parametrize(
    "cluster",
    [
        {"server": "https://cluster.invalid:6443"},
        {"server": "https://127.0.0.1.invalid"},
        {"proxy-url": "http://proxy.invalid:3128"},
    ],
)
def test_another_computer_needs_an_explicit_context(
    connect: Connect, monkeypatch: pytest.MonkeyPatch, cluster: dict[str, str]
) -> None:
    """The kubeconfig alone decides, before its credentials are loaded."""
    monkeypatch.delattr("kubernetes.config.kube_config.load_kube_config")
    with pytest.raises(KubeconfigError, match=r"^the current context leads .* add --context mine$"):
        connect("", **cluster)


@pytest.mark.parametrize("what", ["list shops", "watch shops", "list pods", "watch pods"])
def test_a_missing_permission_ends_the_command(api: Api, connect: Connect, what: str) -> None:
    """One sentence names the refused request and the Role that would allow it."""
    api.forbids = lambda asked: asked.what == what
    advice = f"cannot {what}; ask for a Role with the verbs list and watch on {what.split()[1]}"
    with pytest.raises(ForbiddenError, match=advice):
        run_until(connect(), lambda _: False)


def test_a_forbidden_read_fails_only_its_call(api: Api, connect: Connect) -> None:
    """The error names the student's line, and the controller continues with other Shops."""

    def curious(found: Any, cluster: Any) -> None:
        if found["metadata"]["name"] == "web":
            cluster.list("Secret")

    api.forbids = lambda asked: asked.what == "list secrets"
    api.script["watch shops"] = [Reply(200, line({"type": "ADDED", "object": shop("new", 8)}))]
    lines = run_until(
        connect(), lambda said: says("new: nothing")(said) and len(said) > 3, reconcile=curious
    )
    assert says("Shop ann/web: ForbiddenError: cannot list secrets (")(lines)
    assert not says("trying again")(lines)


def test_a_definition_needs_an_administrator(api: Api, connect: Connect) -> None:
    """If `--apply` is forbidden, the sentence says who can help."""
    api.script["/apis"] = [Reply(200, line({"groups": []}))]
    with pytest.raises(ForbiddenError, match="ask the cluster's administrator"):
        ensure_definition(connect(), Controller(idle, DEFINITION), None, may_apply=True)


def test_discovery_finds_the_group_of_the_definition(api: Api, connect: Connect) -> None:
    """Neither another group's Shop nor a group that is down is in the way."""
    api.script["/apis/metrics.k8s.io/v1beta1"] = [Reply(503, b"service unavailable")]
    assert Kinds(connect()).find("Shop").API_VERSION == "other.example/v1"
    found = Kinds(connect(), Controller(idle, DEFINITION).defined)
    cls = found.find("Shop")
    assert (cls.API_VERSION, cls.RESOURCE, cls.SUBRESOURCES) == (
        "example.com/v1",
        "shops",
        ("status",),
    )
    assert cls is found.find("sh") is found.find("Shop", "example.com/v1")


def test_an_expired_token_is_explained(api: Api, connect: Connect) -> None:
    """The server says only "Unauthorized"."""
    api.script["/apis"] = [Reply(401, line(status(401, "Unauthorized", "Unauthorized")))]
    with pytest.raises(ApiError, match="does not accept the credentials of the context mine"):
        Kinds(connect()).find("Shop")


def test_a_refused_host_is_explained_in_full(api: Api, connect: Connect) -> None:
    """The server's own advice is the only one, because neither a Role nor a token would help."""
    explanation = foreign_host("cluster.example:6443")
    api.script["/apis"] = [Reply(403, f"{explanation}\n".encode())] * 3
    with pytest.raises(ApiError) as raised:
        Kinds(connect()).find("Shop")
    assert str(raised.value) == f"{api.url} responded with 403 ({explanation.removesuffix('.')})"


# -- failures --------------------------------------------------------------------------------------

TOO_LARGE = status(504, "Timeout", "Too large resource version: 7, current: 3")
BROKEN_WATCHES = {
    "error event": Reply(200, line({"type": "ERROR", "object": status(500, "InternalError")})),
    "too old": Reply(200, line({"type": "ERROR", "object": status(410, "Expired")})),
    "too large": Reply(504, line(TOO_LARGE), "0"),
    "too large as an event": Reply(200, line({"type": "ERROR", "object": TOO_LARGE})),
    "page": Reply(200, PAGE),
    "page without a line end": Reply(200, b"Sign in"),
    "array": Reply(200, b"[1]\n"),
    "no type": Reply(200, b"{}\n"),
    "no metadata": Reply(200, line({"type": "ADDED", "object": {}})),
    "bad gateway": Reply(502, PAGE),
}


def assert_backs_off(asked: list[Asked]) -> None:
    """Assert that the pauses between four requests are at least as long as doubling ones."""
    pauses = [later.at_s - earlier.at_s for earlier, later in pairwise(asked[:4])]
    assert [pause >= FIRST_S * 2**number for number, pause in enumerate(pauses)] == [True] * 3


@pytest.mark.parametrize("fault", BROKEN_WATCHES)
def test_a_broken_watch_leads_to_a_new_list(api: Api, connect: Connect, fault: str) -> None:
    """Each failure is followed by a longer pause and a list, and later events arrive."""
    added = Reply(200, line({"type": "ADDED", "object": shop("new", 8)}))
    api.script["watch shops"] = [*[BROKEN_WATCHES[fault]] * 3, added]
    lines = run_until(connect(), says("ann/new: nothing to do"))
    assert len(api.requests("list shops")) == 4
    assert_backs_off(api.requests("list shops"))
    assert all(each.isprintable() for each in lines)


@pytest.mark.parametrize(
    "reply", [Reply(200, b""), Reply(200, b'{"type": "ADD'), Reply(503, b""), Reply(429, b"")]
)
def test_an_interrupted_watch_resumes(api: Api, connect: Connect, reply: Reply) -> None:
    """No list is needed: after growing pauses, the watch continues at the last version."""
    mark = Reply(200, b"\r\n" + line({"type": "BOOKMARK", "object": shop("", 9)}))
    api.script["watch shops"] = [mark, *[reply] * 3]
    run_until(connect(), lambda _: len(api.requests("watch shops")) == 5)
    assert [asked.version for asked in api.requests("watch shops")] == ["7", "9", "9", "9", "9"]
    assert_backs_off(api.requests("watch shops")[1:])
    assert len(api.requests("list shops")) == 1


def test_a_failing_list_is_reported_once(
    api: Api, connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Whatever comes instead of a list, the controller waits longer each time, and recovers."""
    monkeypatch.setattr(watching, "MIN_HEALTHY_WATCH_S", 0)
    api.script["/apis"] = [Reply(200, PAGE), Reply(200, b"{}")]
    api.script["list shops"] = [Reply(200, PAGE), Reply(200, b'{"ok": 1}'), Reply(500, b"")]
    lines = run_until(connect(), lambda said: len(said) == 3)
    assert lines[0].startswith("got '<html> <h1>Sign in")
    assert lines[0].endswith("instead of the API server; trying again")
    assert set(lines[1:]) == {"the API server is responding again", "Shop ann/web: nothing to do"}
    assert_backs_off(api.requests("list shops"))


def test_the_pause_has_a_limit_and_starts_over(
    connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It doubles up to 30 s, yields to a longer `Retry-After`, and is short after a calm time."""
    now_s = 0.0
    monkeypatch.setattr(watching, "INITIAL_BACKOFF_MS", 800)
    source = watching.Source(connect(), "", lambda: None)
    monkeypatch.setattr(watching, "time", type("Clock", (), {"monotonic": lambda: now_s}))
    for expected in (0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 30, 30):
        source.record_failure(ApiError("down"))
        assert expected <= source.pause_s <= expected * 1.25
    source.record_failure(ApiError("busy", details={"retryAfterSeconds": 50}))
    assert source.pause_s == 50
    now_s = 200.0
    source.record_failure(ApiError("down"))
    assert source.pause_s <= 1


@pytest.mark.parametrize("code", [429, 503])
@pytest.mark.parametrize("verb", ["list", "post", "put", "delete"])
def test_retry_after_is_honored(
    api: Api, connect: Connect, monkeypatch: pytest.MonkeyPatch, verb: str, code: int
) -> None:
    """Reads and writes are sent again after the time that the server names."""
    server = connect()
    pauses: list[float] = []
    monkeypatch.setattr(server.stopping, "wait", pauses.append)
    cls = Kinds(server).find("Shop", "example.com/v1")
    api.script[f"{verb} shops"] = [Reply(code, b"busy", "3"), Reply(code, b"busy", "5")]
    {
        "list": lambda: server.list(cls),
        "post": lambda: server.create(read(cls, shop("web", 5))),
        "put": lambda: server.update(read(cls, shop("web", 5))),
        "delete": lambda: server.delete(cls, "web"),
    }[verb]()
    assert pauses == [3, 5]
    assert len(api.requests(f"{verb} shops")) == 3


def test_a_server_that_stays_busy_raises_an_error(api: Api, connect: Connect) -> None:
    """The number of attempts has a limit."""
    api.script["post pods"] = [Reply(429, b"busy", "0")] * 20
    with pytest.raises(TooManyRequestsError):
        connect().ask("POST", "/api/v1/pods", {})
    assert len(api.asked) == 1 + connection.RETRIES


def test_stopping_ends_the_wait_for_a_busy_server(api: Api, connect: Connect) -> None:
    """The user sees why nothing happens, and Ctrl-C does not wait for ten minutes."""
    api.script["list shops"] = [Reply(429, b"busy", "600")]
    run_until(connect(), says("the API server is busy; waiting 600 s"))
    assert len(api.requests("list shops")) == 1


# -- proxies ---------------------------------------------------------------------------------------


@pytest.fixture
def proxy() -> Iterator[Api]:
    """Return a second server, which takes the role of a proxy."""
    with serving() as server:
        yield server


@pytest.mark.parametrize("variable", ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"])
def test_a_proxy_is_only_for_other_computers(
    api: Api, proxy: Api, connect: Connect, monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    """Loopback is reached directly; another host through the proxy, with its login."""
    monkeypatch.setenv(variable, proxy.url.replace("http://", "ann:p%40ss@"))
    connect().ask("GET", "/apis")
    connect(server=api.url.replace("127.0.0.1", "localhost")).ask("GET", "/apis")
    assert (len(api.asked), len(proxy.asked)) == (2, 0)
    connect(server="http://cluster.invalid").ask("GET", "/apis")
    assert proxy.logins == {f"Basic {base64.b64encode(b'ann:p@ss').decode()}"}


def test_the_proxy_of_a_kubeconfig_always_applies(
    api: Api, proxy: Api, connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As with kubectl, neither loopback nor NO_PROXY is an exception."""
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    connect(**{"proxy-url": proxy.url}).ask("GET", "/apis")
    assert (len(api.asked), len(proxy.asked)) == (0, 1)


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_proxy_that_is_down_is_named(connect: Connect, scheme: str) -> None:
    """The sentence blames the proxy, not the cluster, and leaves out the password."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        place = f"127.0.0.1:{closed.getsockname()[1]}"
        server = f"{scheme}://{place}"
        cause = r"does not answer \([\w ]+\)"
        with pytest.raises(ApiError, match=f"^the proxy http://{place} for {server} {cause}; "):
            connect(server=server, **{"proxy-url": f"http://ann:secret@{place}"}).ask("GET", "/")
        with pytest.raises(ApiError, match=f"^{server} {cause}$"):
            connect(server=server).ask("GET", "/")


@pytest.mark.parametrize(
    ("scheme", "code", "expected"),
    [
        ("https", 407, "requires a valid login"),
        ("http", 407, "requires a valid login"),
        ("https", 502, r"did not connect to https://\S+ \(502 Bad Gateway\)"),
        ("http", 403, r"responded with 403 \(blocked\)$"),
    ],
)
def test_a_proxy_that_refuses_is_named(
    proxy: Api, connect: Connect, scheme: str, code: int, expected: str
) -> None:
    """The proxy has answered, so the sentence says what it said."""
    proxy.script = defaultdict(lambda: [Reply(code, b"blocked")] * 9)
    server = connect(server=proxy.url.replace("http", scheme), **{"proxy-url": proxy.url})
    with pytest.raises(ApiError, match=f"the proxy {proxy.url} .*{expected}"):
        Kinds(server).find("Shop")


def test_an_unknown_kind_of_proxy_is_refused(proxy: Api, connect: Connect) -> None:
    """One sentence says which kinds work."""
    with pytest.raises(KubeconfigError, match=r"starts with ftp:, expected http: or https:"):
        connect(**{"proxy-url": proxy.url.replace("http", "ftp")})
