"""Where Ingresses and HTTPRoutes send an HTTP request.

The cluster has no controller for either kind, so the checks apply the matching rules that every
controller must follow. Rules distinguish only the hosts, paths, headers and methods that they name.
These divide all requests into a few classes, and the checks try one example of each.

Source: Kubernetes documentation, "Ingress"; Gateway API, the reference of HTTPRoute and Gateway.
Left out: whatever the specifications leave to the controller: annotations, the path type
`ImplementationSpecific`, and regular expressions. A check that meets one fails and says so.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from fractions import Fraction
from functools import partial
from itertools import product
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.objects import LabelSelector
from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.gateway_crds import GROUP, METHODS
from k8sedu.kube.practice.task import Check
from k8sedu.kube.practice.traffic import unused_name
from k8sedu.language import Words

type Document = Mapping[str, Any]
type Pairs = tuple[tuple[str, str], ...]
type Shares = Mapping[str, Fraction]
"""A backend such as "web:80" or "shop/web:80" → its share of the requests."""
NO_CONTROLLER = Words(
    " (No controller runs here, so you cannot test with curl. The check matches requests against"
    " your rules, as the specification requires of every controller.)",
    "（这里没有运行相应的控制器，所以不能用 curl 测试。检查会按照规范，拿请求去匹配你的规则。）",
)
"""The end of the story of a task about routes."""
NEUTRAL_PREFIXES = ("", "kubernetes.io", "kubectl.kubernetes.io")
"""The prefixes of the annotations that configure no controller."""
RESPONSE_FILTERS = ("ResponseHeaderModifier", "CORS")
"""The filters that leave a request as it is."""


class Request(NamedTuple):
    """An HTTP request. The names of its headers are in lowercase."""

    host: str
    path: str
    headers: Pairs = ()
    query: Pairs = ()
    method: str = "GET"
    port: int = 80

    def __str__(self) -> str:
        """Return the URL without its scheme, and whatever else is not the default.

        >>> print(Request("a.example", "/", (("x", "1"),), (("q", "2"),), "POST", 8080))
        POST a.example:8080/?q=2 (x: 1)
        """
        method = "" if self.method == "GET" else f"{self.method} "
        port = "" if self.port == 80 else f":{self.port}"
        query = "&".join(map("=".join, self.query))
        url = f"{self.host}{port}{self.path}?{query}".removesuffix("?")
        return method + url + "".join(f" ({key}: {value})" for key, value in self.headers)


class Router(NamedTuple):
    """The rules that a student has written.

    Args:
        send: returns the backends of a request.
        hosts: the hostnames that the rules name.
        paths: the paths that they name.
        matches: the matches of HTTPRoutes, which can also name headers, parameters and methods.
        ports: the ports of the listeners.
        unspecified: a feature in the rules whose meaning depends on the controller, if any.
        ignored: why some rules do not count, if any do not.
    """

    send: Callable[[Request], Shares]
    hosts: Sequence[str] = ()
    paths: Sequence[str] = ()
    matches: Sequence[Document] = ()
    ports: Sequence[int] = ()
    unspecified: str = ""
    ignored: Words | None = None


class Requests(NamedTuple):
    """The requests that a check is about.

    Args:
        example: a request with the host, path and headers that the check names.
        includes: returns whether the check is about a request.
    """

    example: Request
    includes: Callable[[Request], bool]


type RouterOf = Callable[[Attempt], Router]


def goes_to(
    name: Words, router_of: RouterOf, requests: Requests, wanted: Mapping[str, int]
) -> Check:
    """Check where all requests of some kind go.

    Args:
        name: the name of the check.
        router_of: returns the student's rules.
        requests: the kind of requests.
        wanted: the percentage for each backend; empty if no rule may match.
    """
    expected = {backend: Fraction(percent, 100) for backend, percent in wanted.items()}

    def problem(attempt: Attempt) -> Words | None:
        router = router_of(attempt)
        if router.unspecified:
            return Words(
                f"The result depends on the controller, because of {router.unspecified}.",
                f"结果取决于具体的控制器，因为用到了 {router.unspecified}。",
            )
        for request in filter(requests.includes, request_classes(router, requests.example)):
            actual = router.send(request)
            if actual != expected:
                message = _describe_misrouting(request, actual, expected)
                if router.ignored is None:
                    return message
                return Words(f"{message.en} {router.ignored.en}", message.zh + router.ignored.zh)
        return None

    return Check(name, problem)


def for_host(example: Request, test: Callable[[Request], bool] = lambda _: True) -> Requests:
    """Return the requests that have the host and the port of an example, and pass a test."""
    address = (example.host, example.port)
    return Requests(
        example, lambda request: (request.host, request.port) == address and test(request)
    )


def serves_only(router_of: RouterOf, host: str) -> Check:
    """Check that no request for another host is forwarded, on any port."""
    name = Words("other hosts are not forwarded", "不转发其他主机名的请求")
    other_hosts = Requests(Request(host, "/"), lambda request: request.host != host)
    return goes_to(name, router_of, other_hosts, {})


def site_is_routed(
    router_of: RouterOf, host: str, path: str, port: int
) -> tuple[Check, Check, Check]:
    """Check that a path of a host goes to a port of the Service `api`, that its other paths go to
    `web`, and that other hosts go nowhere.
    """
    example = Request(host, path)
    api = goes_to(
        Words(f"{path} and the paths below it go to api", f"{path} 及其下的路径转发到 api"),
        router_of,
        for_host(example, lambda request: _has_prefix(request.path, path)),
        {f"api:{port}": 100},
    )
    web = goes_to(
        Words("other paths go to web", "其他路径转发到 web"),
        router_of,
        for_host(example, lambda request: not _has_prefix(request.path, path)),
        {"web:80": 100},
    )
    return api, web, serves_only(router_of, host)


def request_classes(router: Router, example: Request) -> Iterator[Request]:
    """Yield one request for each class that the rules or the example distinguish.

    Headers and parameters need not be combined: if a match wins for some request, it also wins for
    the request that has only what this match asks for.
    """
    hosts = _list_host_classes([example.host, *router.hosts])
    paths = _list_path_classes([example.path, "/", *router.paths])
    # Try the headers and query of each match, with and without the example's headers.
    variants: list[tuple[Pairs, Pairs]] = []
    no_conditions: Document = {}
    for match in (no_conditions, *router.matches):
        query = tuple(_read_query(match).items())
        for extra_headers in ((), example.headers):
            merged_headers = _read_headers(match) | dict(extra_headers)
            variants.append((tuple(merged_headers.items()), query))
    extras = dict.fromkeys(variants)
    methods = METHODS if any("method" in match for match in router.matches) else ("GET",)
    ports = dict.fromkeys((example.port, *router.ports))
    for port, method, (headers, query), host, path in product(ports, methods, extras, hosts, paths):
        yield Request(host, path, headers, query, method, port)


def _list_host_classes(named_hosts: Sequence[str]) -> list[str]:
    """Return the named hosts, and unnamed ones. A wildcard stands for one label or for several.

    >>> _list_host_classes(["a.example", "*.b"])
    ['a.example', 'other.b', 'other.other.b', 'other.example']
    """
    label = unused_name({part for host in named_hosts for part in host.split(".")})
    hosts = [
        host.replace("*", labels)
        for host in filter(None, named_hosts)
        for labels in (label, f"{label}.{label}")
    ]
    return list(dict.fromkeys([*hosts, f"{label}.example"]))


def _list_path_classes(named_paths: Sequence[str]) -> list[str]:
    """Return each named path with and without a final slash, and an unnamed path below it.

    >>> _list_path_classes(["/", "/api"])
    ['/', '/other', '/api', '/api/', '/api/other']
    """
    segment = unused_name({part for path in named_paths for part in path.split("/")})
    paths = (path.rstrip("/") + end for path in named_paths for end in ("", "/", f"/{segment}"))
    return list(dict.fromkeys(filter(None, paths)))


def _describe_misrouting(request: Request, actual: Shares, expected_shares: Shares) -> Words:
    if not actual:
        return Words(f"No rule forwards {request}.", f"没有规则转发 {request}。")
    expected = _format_shares(expected_shares) or "no backend"
    actual_zh = _format_shares(actual).replace(" or ", " 或 ")
    return Words(
        f"{request} goes to {_format_shares(actual)}, expected {expected}.",
        f"{request} 被转发到 {actual_zh}，"
        + (f"应为 {expected}。" if expected_shares else "本不该转发。"),
    )


def _format_shares(shares: Shares) -> str:
    if len(shares) == 1:
        return next(iter(shares))
    return " + ".join(f"{name} ({float(100 * share):.3g}%)" for name, share in shares.items())


def _format_backend(namespace: str, name: str, port: object) -> str:
    return f"{name}:{port}" if namespace == "default" else f"{namespace}/{name}:{port}"


def _has_prefix(path: str, prefix: str) -> bool:
    """Return whether a path begins with the same segments as a prefix.

    >>> [_has_prefix(path, "/api/") for path in ("/api", "/api/items", "/apiary")]
    [True, True, False]
    """
    return f"{path}/".startswith(f"{prefix.rstrip('/')}/")


# -- Ingress ---------------------------------------------------------------------------------------


def ingress_router(class_name: str, attempt: Attempt) -> Router:
    """Return the rules of the Ingresses of a class."""
    ingresses = _list_ingresses(attempt.after, class_name)
    rules = [rule for ingress in ingresses for rule in ingress["spec"].get("rules", ())]
    paths = [path for rule in rules for path in rule.get("http", {}).get("paths", ())]
    features = [
        f"`{key}`"
        for ingress in ingresses
        for key in ingress["metadata"].get("annotations", ())
        if key.rpartition("/")[0] not in NEUTRAL_PREFIXES
    ]
    if any(path["pathType"] == "ImplementationSpecific" for path in paths):
        features.append("`pathType: ImplementationSpecific`")
    hosts = [rule.get("host", "") for rule in rules]
    url_paths = [path.get("path", "/") for path in paths]
    return Router(
        partial(through_ingresses, attempt.after, class_name),
        hosts=hosts,
        paths=url_paths,
        unspecified=next(iter(features), ""),
        ignored=_explain_ignored_ingress(attempt.after, class_name),
    )


def _explain_ignored_ingress(state: State, class_name: str) -> Words | None:
    for name in state.named("Ingress "):
        if state.get(name, "spec", "ingressClassName") != class_name:
            return Words(
                f"{name} is ignored, because its `ingressClassName` is not {class_name}.",
                f"{name} 的 `ingressClassName` 不是 {class_name}，所以它不起作用。",
            )
    return None


def _list_ingresses(state: State, class_name: str) -> list[Document]:
    return [
        state.objects[name]
        for name in state.named("Ingress ")
        if state.get(name, "spec", "ingressClassName") == class_name
    ]


def through_ingresses(state: State, class_name: str, request: Request) -> Shares:
    """Return where the Ingresses of a class send a request. If several rules match equally well,
    the controller may choose any of them, so the result names them all.
    """
    ingresses = _list_ingresses(state, class_name)
    targets = _find_best_backends(ingresses, request)
    if not targets:
        targets = [
            (ingress, ingress["spec"]["defaultBackend"])
            for ingress in ingresses
            if "defaultBackend" in ingress["spec"]
        ]
    backends = {_resolve_ingress_backend(state, ingress, backend) for ingress, backend in targets}
    return {" or ".join(sorted(backends)): Fraction(1)} if backends else {}


def _find_best_backends(
    ingresses: Sequence[Document], request: Request
) -> list[tuple[Document, Document]]:
    """Return the Ingress and the backend of each rule that matches a request most closely."""
    rules = [(ingress, rule) for ingress in ingresses for rule in ingress["spec"].get("rules", ())]
    # An exact host beats a wildcard, which beats a rule without a host.
    patterns = (request.host, f"*.{request.host.partition('.')[2]}", "")
    rule_hosts = {rule.get("host", "") for _, rule in rules}
    host = next((pattern for pattern in patterns if pattern in rule_hosts), None)
    by_rank: dict[tuple[int, bool], list[tuple[Document, Document]]] = {}
    for ingress, rule in rules:
        if rule.get("host", "") != host:
            continue
        for path in rule.get("http", {}).get("paths", ()):
            if _matches_ingress_path(path, request.path):
                # The longest path wins; at equal length, an exact path beats a prefix.
                rank = len(path["path"].rstrip("/")), path["pathType"] == "Exact"
                by_rank.setdefault(rank, []).append((ingress, path["backend"]))
    return by_rank[max(by_rank)] if by_rank else []


def _matches_ingress_path(rule: Document, path: str) -> bool:
    if rule["pathType"] == "Exact":
        return bool(rule["path"] == path)
    return bool(rule["pathType"] == "Prefix" and _has_prefix(path, rule["path"]))


def _resolve_ingress_backend(state: State, ingress: Document, backend: Document) -> str:
    """Return the name of a backend, with the number of its port if the Service has that port."""
    namespace = ingress["metadata"]["namespace"]
    name = backend.get("service", {}).get("name", "?")
    port = backend.get("service", {}).get("port", {})
    service = name if namespace == "default" else f"{namespace}/{name}"
    service_ports = state.get(f"Service {service}", "spec", "ports", default=())
    numbers = {service_port.get("name"): service_port["port"] for service_port in service_ports}
    number = port.get("number") or numbers.get(port.get("name"), port.get("name"))
    return _format_backend(namespace, name, number)


# -- Gateway API -----------------------------------------------------------------------------------


def gateway_router(state: State, gateway: Document, routes: Sequence[Document]) -> Router:
    """Return the rules of a Gateway and of the HTTPRoutes that are attached to it."""
    listeners = gateway["spec"]["listeners"]
    attached = [
        route
        for route in routes
        if any(_is_attached(state, route, gateway, listener) for listener in listeners)
    ]
    rules = [rule for route in attached for rule in route["spec"].get("rules", ())]
    matches = [match for rule in rules for match in rule.get("matches", ())]
    hosts = [host for route in attached for host in route["spec"].get("hostnames", ())]
    hosts += [listener.get("hostname", "") for listener in listeners]
    ports = [listener["port"] for listener in listeners]
    has_pattern = any(_uses_regular_expression(match) for match in matches)
    return Router(
        partial(through_gateway, state, gateway, attached),
        hosts=hosts,
        paths=[_read_path(match) for match in matches],
        matches=matches,
        ports=ports,
        unspecified="`type: RegularExpression`" if has_pattern else "",
    )


def _uses_regular_expression(match: Document) -> bool:
    conditions = (match.get("path", {}), *match.get("headers", ()), *match.get("queryParams", ()))
    return any(condition.get("type") == "RegularExpression" for condition in conditions)


def through_gateway(
    state: State, gateway: Document, routes: Sequence[Document], request: Request
) -> Shares:
    """Return where a Gateway and the HTTPRoutes that are attached to it send a request."""
    protocols = ("HTTP",) if request.port == 80 else ("HTTP", "HTTPS")
    listeners = [
        candidate
        for candidate in gateway["spec"]["listeners"]
        if candidate["protocol"] in protocols
        and candidate["port"] == request.port
        and _rank_host(candidate.get("hostname", ""), request.host)
    ]
    if not listeners:
        return {}
    listener = max(
        listeners, key=lambda candidate: _rank_host(candidate.get("hostname", ""), request.host)
    )
    matches = [
        (rank, route, rule)
        for route in sorted(routes, key=_rank_by_age)
        if _is_attached(state, route, gateway, listener)
        for rank, rule in _find_matching_rules(route, request)
    ]
    if not matches:
        return {}
    # Of equal matches, `max` returns the first: the first rule of the oldest route.
    _, route, rule = max(matches, key=lambda match: match[0])
    return _compute_shares(rule, route["metadata"]["namespace"])


def _rank_by_age(route: Document) -> tuple[str, str]:
    metadata = route["metadata"]
    return metadata["creationTimestamp"], f"{metadata['namespace']}/{metadata['name']}"


def _rank_host(pattern: str, host: str) -> tuple[int, ...]:
    """Return how specific a hostname is, or an empty tuple if it does not match. The rank is the
    length of an exact name (0 for a wildcard), and then the length of the pattern.

    >>> [_rank_host(name, "a.b.example") for name in ("a.b.example", "*.example", "", "b.example")]
    [(11, 11), (0, 9), (0, 0), ()]
    """
    if pattern == host:
        return len(pattern), len(pattern)
    if not pattern or (pattern.startswith("*.") and host.endswith(pattern[1:])):
        return 0, len(pattern)
    return ()


def _is_attached(state: State, route: Document, gateway: Document, listener: Document) -> bool:
    """Return whether a route asks for a listener, and the listener accepts its namespace."""
    namespace = route["metadata"]["namespace"]
    gateway_namespace = gateway["metadata"]["namespace"]
    parents = route["spec"].get("parentRefs", ())
    if not any(_refers_to_listener(parent, namespace, gateway, listener) for parent in parents):
        return False
    allowed = listener.get("allowedRoutes", {})
    # A listener without a list of kinds accepts the route's own kind. The route can stand in for an
    # entry of that list, because both have a field `kind`.
    allowed_kinds = allowed.get("kinds") or [route]
    if all(entry["kind"] != "HTTPRoute" for entry in allowed_kinds):
        return False
    sources = allowed.get("namespaces", {})
    if sources.get("from") == "Selector":
        labels = state.get(f"Namespace {namespace}", "metadata", "labels", default={})
        selector = selectors.of(LabelSelector.of(sources.get("selector", {})))
        return "selector" in sources and selector.matches(labels)
    return bool(sources.get("from") == "All" or namespace == gateway_namespace)


def _refers_to_listener(
    parent: Document, namespace: str, gateway: Document, listener: Document
) -> bool:
    """Return whether an entry in the `parentRefs` of a route in `namespace` selects a listener."""
    target = parent.get("kind", "Gateway"), parent.get("namespace", namespace), parent["name"]
    if target != ("Gateway", gateway["metadata"]["namespace"], gateway["metadata"]["name"]):
        return False
    if parent.get("group", GROUP) != GROUP:
        return False
    return bool(
        parent.get("sectionName", listener["name"]) == listener["name"]
        and parent.get("port", listener["port"]) == listener["port"]
    )


def _find_matching_rules(
    route: Document, request: Request
) -> Iterator[tuple[tuple[int, ...], Document]]:
    """Yield the rules of a route that match a request, each with its precedence. A route without
    hostnames matches every host, and a rule without matches every request.
    """
    host_rank = max(
        _rank_host(hostname, request.host) for hostname in route["spec"].get("hostnames") or [""]
    )
    if not host_rank:
        return
    for rule in route["spec"].get("rules", ()):
        for match in rule.get("matches") or [{}]:
            rank = _rank_match(match, request)
            if rank:
                yield (*host_rank, *rank), rule


def _rank_match(match: Document, request: Request) -> tuple[int, ...]:
    """Return the precedence of a match, or an empty tuple if the request does not meet it."""
    path_type = match.get("path", {}).get("type", "PathPrefix")
    path = _read_path(match)
    headers = _read_headers(match)
    query = _read_query(match)
    is_exact = path_type == "Exact" and path == request.path
    is_prefix = path_type == "PathPrefix" and _has_prefix(request.path, path)
    has_method = match.get("method", request.method) == request.method
    if not (is_exact or is_prefix) or not has_method:
        return ()
    if set(headers.items()) <= set(request.headers) and set(query.items()) <= set(request.query):
        # The Gateway API's criteria, with the most important one first.
        return is_exact, len(path), "method" in match, len(headers), len(query)
    return ()


def _read_path(match: Document) -> str:
    return str(match.get("path", {}).get("value", "/"))


def _read_headers(match: Document) -> dict[str, str]:
    """Return the headers of a match. Of names that differ only in case, the first one counts."""
    return {
        header["name"].lower(): header["value"] for header in reversed(match.get("headers", ()))
    }


def _read_query(match: Document) -> dict[str, str]:
    return {parameter["name"]: parameter["value"] for parameter in match.get("queryParams", ())}


def _compute_shares(rule: Document, namespace: str) -> Shares:
    """Return the share of each backend of a rule. A backend's name includes whatever keeps it from
    getting the request as it was sent.
    """
    weights = Counter[str]()
    for backend in rule.get("backendRefs", ()):
        backend_namespace = backend.get("namespace", namespace)
        name = _format_backend(backend_namespace, backend["name"], backend.get("port", "?"))
        if (backend.get("group", ""), backend.get("kind", "Service")) != ("", "Service"):
            name += " (not a Service)"
        elif backend_namespace != namespace:
            name += " (no ReferenceGrant)"
        filters = (*rule.get("filters", ()), *backend.get("filters", ()))
        for kind in _list_request_filters(rule, filters):
            name += f" (with a {kind} filter)"
        weights[name] += backend.get("weight", 1)
    return {name: Fraction(weight, weights.total()) for name, weight in weights.items() if weight}


def _list_request_filters(rule: Document, filters: Iterable[Document]) -> Iterator[str]:
    """Yield the types of the filters that change or copy a request."""
    prefix = _read_path((rule.get("matches") or [{}])[0])
    no_op_rewrite = {"path": {"type": "ReplacePrefixMatch", "replacePrefixMatch": prefix}}
    for http_filter in filters:
        is_no_op = http_filter.get("urlRewrite") in ({}, no_op_rewrite)
        if http_filter["type"] not in RESPONSE_FILTERS and not is_no_op:
            yield http_filter["type"]
