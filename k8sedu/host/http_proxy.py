"""Decide whether a request goes through the proxy that the environment names.

Campus networks often set `HTTPS_PROXY`. A proxy runs on another computer, where `127.0.0.1` means
the proxy itself, so requests to this computer never use it. kubectl and etcdctl have the same rule;
Python's clients do not.

Source: Go, net/http.ProxyFromEnvironment.
"""

import ipaddress
import ssl
import urllib.request
from typing import Any
from urllib.parse import urlsplit


def is_local(url: str) -> bool:
    """Return whether a URL names this computer by `localhost` or a loopback address.

    >>> [is_local(f"https://{host}:6443") for host in ("127.0.0.2", "[::1]", "127.example.com")]
    [True, True, False]
    """
    host = (urlsplit(url).hostname or "").removesuffix(".")
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return host == "localhost" or host.endswith(".localhost")
    address = getattr(address, "ipv4_mapped", None) or address
    # A server that listens on all interfaces prints 0.0.0.0 as its address.
    return address.is_loopback or address.is_unspecified


def proxy_for(url: str) -> str:
    """Return the proxy that the environment names for a URL, or "" for a direct connection."""
    parts = urlsplit(url)
    if is_local(url) or urllib.request.proxy_bypass(parts.netloc):
        return ""
    proxies = urllib.request.getproxies()
    proxy = proxies.get(parts.scheme) or proxies.get("all", "")
    return f"http://{proxy}" if proxy and "://" not in proxy else proxy


def open_url(
    request: urllib.request.Request, *, timeout_s: float, context: ssl.SSLContext | None = None
) -> Any:
    """Send a request as `urllib.request.urlopen` does, but reach this computer without a proxy."""
    handlers: list[urllib.request.BaseHandler] = []
    if is_local(request.full_url):
        handlers.append(urllib.request.ProxyHandler({}))
    if context is not None:
        handlers.append(urllib.request.HTTPSHandler(context=context))
    return urllib.request.build_opener(*handlers).open(request, timeout=timeout_s)
