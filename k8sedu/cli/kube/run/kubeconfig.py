"""Read a kubeconfig with the `kubernetes` package, and choose a proxy as kubectl does.

Source: kubernetes.io, "Organizing Cluster Access Using kubeconfig Files", "Proxy".
"""

import logging
import shlex
import ssl
import urllib.request
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import unquote, urlsplit

from k8sedu.errors import K8sEduError
from k8sedu.host.http_proxy import is_local, proxy_for
from k8sedu.host.installing import install_hint_for_extra
from k8sedu.host.tls_client import client_context
from k8sedu.text.control_characters import one_line


class KubeconfigError(K8sEduError, ValueError):
    """Raised if the kubeconfig cannot be used to connect to a cluster."""


class Context(NamedTuple):
    """A context of a kubeconfig, with a client for its cluster."""

    name: str
    namespace: str
    """The namespace that kubectl uses without `--namespace`."""
    address: str
    client: Any
    """A `DynamicClient` of the `kubernetes` package."""
    broken: tuple[type[Exception], ...]
    """The errors that the client raises for a broken connection."""
    proxy: str
    """The address of the proxy without its login; "" if there is none."""
    proxy_error: type[Exception]
    """The error that a failing proxy causes."""


def load_context(kubeconfig: Path | None, name: str) -> Context:
    """Return a context of a kubeconfig. None means the file that kubectl uses, and "" the current
    context, if its server is on this computer.

    Raises:
        KubeconfigError: there is no such file or context, the current context leads to another
            computer, or a package is missing.
    """
    try:
        from kubernetes import client, config, dynamic
        from kubernetes.client import rest
    except ImportError:
        raise KubeconfigError(
            "this command needs the package `kubernetes`, which is not installed; run:"
            f" {install_hint_for_extra('controller')}"
        ) from None
    from yaml import YAMLError

    config_module: Any = config.kube_config  # the package has no type annotations
    client_module: Any = client
    dynamic_module: Any = dynamic
    rest_module: Any = rest
    logging.getLogger("urllib3").setLevel(logging.ERROR)  # the command reports failures itself
    rest_module.urllib3.disable_warnings()  # shown for insecure-skip-tls-verify
    path = str(kubeconfig) if kubeconfig is not None else config_module.KUBE_CONFIG_DEFAULT_LOCATION
    settings = client_module.Configuration()
    try:
        # This comes first, because loading the credentials can run a plugin or refresh a token.
        name, namespace, proxy_url = _choose_context(
            config_module.KubeConfigMerger(path).config, name
        )
        config_module.load_kube_config(path, name, settings, persist_config=False)
        _choose_proxy(settings, proxy_url, rest_module.urllib3)
    except KubeconfigError:
        raise
    except (config.ConfigException, OSError, TypeError, ValueError, YAMLError) as error:
        raise KubeconfigError(
            f"the kubeconfig does not lead to a cluster ({one_line(str(error)).rstrip('.')}); with"
            " --kubeconfig FILE you can choose another one"
        ) from None
    # urllib3 would wait for Retry-After on some methods only, and Ctrl-C could not end that wait.
    settings.retries = rest_module.urllib3.Retry(3, respect_retry_after_header=False)
    try:
        api_client = client_module.ApiClient(settings)
    except ImportError, rest_module.urllib3.exceptions.ProxySchemeUnknown:
        scheme = urlsplit(settings.proxy).scheme
        raise KubeconfigError(
            f"the proxy for {settings.host} starts with {scheme}:, expected http: or https:; choose"
            " another proxy, or for SOCKS install the package PySocks"
        ) from None
    api_client.user_agent = "k8sedu"
    if settings.verify_ssl and settings.host.startswith("https:"):
        # The package has no setting for this, and its own rules are stricter than Go's.
        api_client.rest_client.pool_manager.connection_pool_kw["ssl_context"] = _build_tls_context(
            settings
        )
    exceptions = rest_module.urllib3.exceptions
    # `Kinds` reads discovery itself.
    dynamic_client = dynamic_module.DynamicClient(api_client, discoverer=lambda *_: None)
    return Context(
        name,
        namespace=namespace,
        address=settings.host,
        client=dynamic_client,
        broken=(exceptions.HTTPError, OSError),
        proxy=_strip_login(settings.proxy or ""),
        proxy_error=exceptions.ProxyError,
    )


def _choose_context(merged: Any, name: str) -> tuple[str, str, str]:
    """Return the name, the namespace and the `proxy-url` of a context. The user may have forgotten
    where the current one leads, so it must be local.
    """
    if merged is None:
        raise FileNotFoundError("there is no such file")
    chosen_name = name or merged["current-context"]
    context = merged["contexts"].get_with_name(chosen_name)["context"]
    cluster = merged["clusters"].get_with_name(context["cluster"])["cluster"]
    proxy_url = cluster.safe_get("proxy-url") or ""
    # Behind a proxy, 127.0.0.1 is the proxy's computer.
    if not name and (proxy_url or not is_local(str(cluster["server"]))):
        route = " through a proxy" if proxy_url else ""
        raise KubeconfigError(
            f"the current context leads to {cluster['server']}{route}, expected a cluster on this"
            " computer; to let your controller change that cluster, add --context"
            f" {shlex.quote(str(chosen_name))}"
        )
    return chosen_name, context.safe_get("namespace") or "default", proxy_url


def _strip_login(url: str) -> str:
    """Return an address that can be printed.

    >>> _strip_login("http://ann:p@ss@proxy.example:3128/"), _strip_login("")
    ('http://proxy.example:3128', '')
    """
    if not url:
        return ""
    login_and_host = url.partition("://")[2]
    host = login_and_host.rpartition("@")[2].rstrip("/")
    return f"{urlsplit(url).scheme}://{host}"


def _build_tls_context(settings: Any) -> ssl.SSLContext:
    """Return a TLS context that verifies the API server as kubectl does."""
    try:
        return client_context(cafile=settings.ssl_ca_cert)
    except OSError as error:
        raise KubeconfigError(
            f"the kubeconfig's certificate authority cannot be used ({error.strerror or error}),"
            " expected a certificate in PEM format"
        ) from None


def _choose_proxy(settings: Any, proxy_url: str, urllib3: Any) -> None:
    """Set the proxy, which each version of the `kubernetes` package would choose differently. The
    `proxy-url` of a cluster always applies; a proxy from the environment has exceptions.
    """
    proxy = proxy_url or proxy_for(settings.host)
    settings.proxy = proxy or None
    # Unlike urllib, the package understands ranges such as 192.168.49.0/24 in NO_PROXY.
    settings.no_proxy = "" if proxy_url else urllib.request.getproxies().get("no", "")
    parts = urlsplit(proxy)
    if parts.username and parts.scheme in ("http", "https"):
        login = f"{unquote(parts.username)}:{unquote(parts.password or '')}"
        settings.proxy_headers = urllib3.make_headers(proxy_basic_auth=login)
