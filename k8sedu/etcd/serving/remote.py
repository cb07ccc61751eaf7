"""Follow an etcd in another process through its JSON gateway: watch all keys, and store the changes
in a local copy.

    remote = Remote("http://127.0.0.1:2379")     # `k8sedu etcd serve` in a terminal, or a real etcd
    remote.store.get("a")

A watch returns every change since the last compaction, in order. So the copy has the same records,
revisions and history. If the connection breaks, the watch resumes at the last revision, which is
all that a client of etcd has to remember.

With authentication, an unauthorized watch opens and ends immediately without an error, which looks
like an empty store. So this module checks the permission to read all keys before the watch starts,
and reports etcd's own error.

Source: etcd 3.5, api/etcdserverpb/rpc.proto (Watch over the gateway: one JSON object {"result": …}
per line); what an etcd 3.4.23 answered with authentication, with TLS, and at its port for members.
Left out: reads and later compactions, which a watch does not report.
"""

import json
import os
import ssl
import threading
import urllib.error
import urllib.request
from base64 import b64decode
from collections.abc import Callable, Mapping
from http.client import HTTPException
from itertools import groupby
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.store.mvcc import Store
from k8sedu.host.http_proxy import open_url
from k8sedu.host.tls_client import client_context
from k8sedu.text.control_characters import one_line

EVERYTHING = {"key": "AA==", "range_end": "AA=="}
TIMEOUT_S = 5.0
QUIET_S = 30.0
"""Time without events after which a watch is restarted, since the connection may be dead."""
RECONNECT_DELAY_S = 0.5
"""Delay before reconnecting."""
NEEDS_CERTIFICATE = "it requires a client certificate, so pass cacert, cert and key, as for etcdctl"
UNKNOWN_ISSUER = "pass the certificate of the issuer as cacert, or set SSL_CERT_FILE to it"
type File = str | os.PathLike[str]

HINTS = (
    ("refused", "it may not be running, or may listen on a different port"),
    ("timed out", "this may not be its address"),
    ("without response", "if it uses TLS, its address must begin with https://"),
    ("bad status line", "if it uses TLS, its address must begin with https://"),
    ("reset by peer", "if it uses TLS, its address must begin with https://"),
    ("http request to an https", "it uses TLS, so its address must begin with https://"),
    ("self-signed certificate", UNKNOWN_ISSUER),
    ("certificate verify failed", UNKNOWN_ISSUER),
    ("alert", NEEDS_CERTIFICATE),
    ("violation of protocol", "if it does not use TLS, its address must begin with http://"),
    ("wrong version number", "it does not use TLS, so its address must begin with http://"),
    ("404", "etcd serves clients on port 2379, and other members on port 2380"),
    ("user name is empty", "it uses authentication, so pass user='NAME:PASSWORD'"),
    ("authentication failed", "pass user='NAME:PASSWORD', like --user in etcdctl"),
    ("permission denied", "pass a user who can read all keys"),
)
"""Part of an error's text → a hint for the user."""

type Changed = Callable[[int, tuple[KeyValue, ...]], None]
"""Called with each new revision and its changes; a deletion has version 0."""


class RemoteError(K8sEduError, OSError):
    """No etcd responds at the address, or the etcd there denies access."""


class Remote:
    """A copy of a store in another process.

    Args:
        url: the address of the store, such as "http://127.0.0.1:2379".
        order: maximum number of children of a node in the copy's index.
        page_records: number of records in a page of the copy.
        user: "NAME:PASSWORD", as for `etcdctl --user`, for an etcd with authentication.
        cacert: the file with the certificate of the authority, as for `etcdctl --cacert`.
        cert: the file with the client's certificate.
        key: the file with the client's private key.

    Raises:
        RemoteError: there is no answer, it is not an etcd, or the user cannot read all keys.
    """

    def __init__(
        self,
        url: str,
        *,
        order: int = 64,
        page_records: int = 64,
        user: str = "",
        cacert: File = "",
        cert: File = "",
        key: File = "",
    ) -> None:
        self._tls = _load_tls_context(cacert, cert, key)
        self.url = url.rstrip("/")
        if "://" not in url and ":" in url:
            self.url = f"{'https' if self._tls else 'http'}://{self.url}"
        self._order = order
        self._page_records = page_records
        self._user = user
        self._token = ""
        self.store = self._create_store()
        self.lock = threading.Condition()
        """Held while the copy changes, and notified afterwards."""
        self.changed: Changed | None = None
        self._stopped = threading.Event()
        remote_revision = self._probe_server()
        threading.Thread(
            target=self._watch_until_stopped, name="k8sedu-etcd-remote", daemon=True
        ).start()
        with self.lock:
            self.lock.wait_for(lambda: self.store.revision >= remote_revision, timeout=TIMEOUT_S)

    def _probe_server(self) -> int:
        """Check that the server is an etcd and allows reads, and return its revision."""
        status = self._post_json("maintenance/status", {})
        if "raftTerm" not in status:
            raise self._make_error("the response is not from etcd", "maintenance/status")
        self._log_in()
        self._post_json("kv/range", {**EVERYTHING, "limit": "1", "keys_only": True})
        return int(status["header"].get("revision", 0))

    def _log_in(self) -> None:
        """Log in for each connection, since a token expires after some minutes without use."""
        if self._user:
            name, _, password = self._user.partition(":")
            self._token = ""
            response = self._post_json("auth/authenticate", {"name": name, "password": password})
            self._token = str(response.get("token", ""))

    def stop(self) -> None:
        """Stop following."""
        self._stopped.set()

    # -- changes --------------------------------------------------------------------------------

    def _watch_until_stopped(self) -> None:
        while not self._stopped.is_set():
            try:
                self._watch_once()
            except OSError, ValueError, KeyError, HTTPException:
                self._stopped.wait(RECONNECT_DELAY_S)  # etcd has stopped, but may start again

    def _watch_once(self) -> None:
        """Watch on one connection, from the copy's revision onward."""
        self._log_in()
        create = {"create_request": {**EVERYTHING, "start_revision": str(self.store.revision + 1)}}
        with self._open_request("watch", create, QUIET_S) as lines:
            for line in lines:
                response = json.loads(line)["result"]
                if self._stopped.is_set():
                    return
                if "compact_revision" in response:
                    self._reload_at(int(response["compact_revision"]))
                    return
                if response.get("canceled"):
                    raise self._make_error(
                        str(response.get("cancel_reason", "the server cancelled the watch")),
                        "watch",
                    )
                self._apply_events(response)

    def _apply_events(self, response: Mapping[str, Any]) -> None:
        kvs = [read_kv(event["kv"]) for event in response.get("events", ())]
        for main, group in groupby(kvs, key=lambda kv: kv.mod_revision):
            changes = tuple(group)
            with self.lock:
                self._store_records(main, changes)
                self.store.revision = main
                self.lock.notify_all()
            if self.changed is not None:
                self.changed(main, changes)

    def _reload_at(self, revision: int) -> None:
        """Load all keys at this revision, because the history before it is compacted."""
        response = self._post_json("kv/range", {**EVERYTHING, "revision": str(revision)})
        kvs = sorted(
            (read_kv(kv) for kv in response.get("kvs", ())),
            key=lambda kv: (kv.mod_revision, kv.key),
        )
        with self.lock:
            self.store = self._create_store()
            self.store.revision = self.store.compact_revision = revision
            for main, group in groupby(kvs, key=lambda kv: kv.mod_revision):
                self._store_records(main, tuple(group))
            self.lock.notify_all()

    def _create_store(self) -> Store:
        return Store(order=self._order, page_records=self._page_records)

    def _store_records(self, main: int, kvs: tuple[KeyValue, ...]) -> None:
        for sub, kv in enumerate(kvs):
            self.store.put_back(Revision(main, sub), kv)

    # -- HTTP ----------------------------------------------------------------------------------

    def _open_request(self, path: str, data: Any, timeout_s: float) -> Any:
        headers = {"Content-Type": "application/json"}
        if self._token:
            headers["Authorization"] = self._token
        try:
            request = urllib.request.Request(
                f"{self.url}/v3/{path}", json.dumps(data).encode(), headers
            )
            return open_url(request, timeout_s=timeout_s, context=self._tls)
        except urllib.error.HTTPError as error:
            with error:
                raise self._make_error(_read_error_message(error), path) from error
        except (OSError, ValueError, HTTPException) as error:
            reason = str(getattr(error, "reason", error)) or type(error).__name__
            raise self._make_error(reason, path) from error

    def _post_json(self, path: str, data: Any) -> dict[str, Any]:
        with self._open_request(path, data, TIMEOUT_S) as response:
            try:
                answer = json.load(response)
            except OSError, ValueError, HTTPException:
                answer = None
        if not isinstance(answer, dict):
            raise self._make_error("the response is not from etcd", path)
        return answer

    def _make_error(self, reason: str, path: str) -> RemoteError:
        hint = next((f"; {hint}" for text, hint in HINTS if text in reason.lower()), "")
        problem = (
            f"the etcd at {self.url} denies access"
            if "etcdserver" in reason
            else f"no etcd at {self.url}"
        )
        return RemoteError(f"{problem} (/v3/{path}: {one_line(reason)[:200]}){hint}.")


def _load_tls_context(cacert: File, cert: File, key: File) -> ssl.SSLContext | None:
    """Return the TLS settings for these files, or None if there are none.

    Raises:
        RemoteError: a file is missing, or does not contain what it should.
    """
    files = [str(file) for file in (cacert, cert, key) if file]
    if not files:
        return None
    try:
        context = client_context(cafile=cacert)
        if cert or key:
            context.load_cert_chain(cert or key, key or None)
    except OSError as error:
        raise RemoteError(
            f"cannot use {', '.join(files)} ({error.strerror or error}), expected the PEM files"
            " that etcdctl gets as --cacert, --cert and --key."
        ) from None
    return context


def _read_error_message(error: urllib.error.HTTPError) -> str:
    """Return etcd's error message, or otherwise the HTTP error."""
    try:
        body = error.read(4_000).decode(errors="replace")
    except OSError, HTTPException:
        return str(error)
    try:
        return str(json.loads(body.partition("Grpc-Trailer")[0])["error"])
    except ValueError, KeyError, TypeError:
        return body if "HTTPS server" in body else str(error)


def read_kv(data: Mapping[str, Any]) -> KeyValue:
    """Parse a key with its value from the gateway's JSON, where zero values are absent.

    >>> read_kv(
    ...     {
    ...         "key": "YQ==",
    ...         "create_revision": "2",
    ...         "mod_revision": "3",
    ...         "version": "2",
    ...         "value": "MQ==",
    ...     }
    ... )
    KeyValue(key=b'a', create_revision=2, mod_revision=3, version=2, value=b'1', lease=0)
    """
    created, modified, version, lease = (
        int(data.get(name, 0)) for name in ("create_revision", "mod_revision", "version", "lease")
    )
    return KeyValue(
        key=b64decode(data["key"]),
        create_revision=created,
        mod_revision=modified,
        version=version,
        value=b64decode(data.get("value", "")),
        lease=lease,
    )
