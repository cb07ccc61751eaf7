"""Tests for the verification of servers: webhooks and `kube run` accept what Go accepts."""

import base64
import json
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key
from support.needs import path_of

from k8sedu.kube.apiserver.webhooks import NoAnswerError, send_review
from k8sedu.kube.rest.certificates import Key, Subject

KEYS = {"root": Key(2), "middle": Key(3), "other": Key(4), "localhost": Key(5)}


def certificate(name: str, issuer: str, host: str = "", *, until: int = 2120) -> bytes:
    """Return a certificate as `openssl req` and `openssl x509` write it: without a key usage."""
    own, signer = (load_pem_private_key(KEYS[who].pem.encode(), None) for who in (name, issuer))
    made = x509.CertificateBuilder(
        Subject(issuer).distinguished_name,
        Subject(name).distinguished_name,
        own.public_key(),
        1,
        datetime(2020, 1, 1),
        datetime(until, 1, 1),
    )
    made = made.add_extension(x509.BasicConstraints(name != "localhost", None), critical=True)
    if host:
        made = made.add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
    return made.sign(signer, hashes.SHA256()).public_bytes(Encoding.PEM)


ROOT, SERVER = certificate("root", "root"), certificate("localhost", "root", "localhost")
CASES = {
    "no key usage": (ROOT, SERVER, ""),
    "intermediate": (
        certificate("middle", "root"),
        certificate("localhost", "middle", "localhost"),
        "",
    ),
    "own certificate": (SERVER, SERVER, ""),
    "comment": ("# Zürich\n".encode() + ROOT, SERVER, ""),
    "other authority": (certificate("other", "other"), SERVER, "signed by unknown authority"),
    "common name only": (ROOT, certificate("localhost", "root"), "check its subjectAltName"),
    "other host": (ROOT, certificate("localhost", "root", "web.test"), "not valid for"),
    "expired": (ROOT, certificate("localhost", "root", "localhost", until=2021), "has expired"),
}
"""The trusted bundle, the certificate of the server, and why it is rejected, if it is."""


class Allowing(BaseHTTPRequestHandler):
    """Allows every write."""

    def do_POST(self) -> None:
        """Answer a review."""
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = json.dumps({"response": {"uid": "1", "allowed": True, "warnings": ["seen"]}})
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self) -> None:
        """Answer a client."""
        self.do_POST()

    def log_message(self, *_: Any) -> None:
        """Print nothing."""


@contextmanager
def serving(own: bytes, folder: Path) -> Iterator[str]:
    """Serve with a certificate, and yield the address."""
    (folder / "server.pem").write_bytes(own + KEYS["localhost"].pem.encode())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem")
    with HTTPServer(("127.0.0.1", 0), Allowing) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"https://localhost:{server.server_port}"
        finally:
            server.shutdown()


def reviewed(url: str, bundle: bytes, **config: Any) -> tuple[str, ...]:
    """Call a webhook, and return its warnings."""
    webhook = {"name": "a.b.c", "clientConfig": {"caBundle": base64.b64encode(bundle), **config}}
    return send_review(webhook, url, {"uid": "1"}, b"{}").warnings


def kubeconfig(url: str, bundle: bytes, folder: Path) -> Path:
    """Write a kubeconfig for a server."""
    cluster = {"server": url, "certificate-authority-data": base64.b64encode(bundle).decode()}
    config = {
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "u", "user": {"token": "t"}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "current-context": "c",
    }
    (folder / "kubeconfig").write_text(json.dumps(config))
    return folder / "kubeconfig"


@pytest.mark.parametrize("case", CASES)
def test_a_webhook_is_verified(case: str, tmp_path: Path) -> None:
    """The result is the same on every version of Python."""
    bundle, own, why = CASES[case]
    with serving(own, tmp_path) as url:
        if why:
            with pytest.raises(NoAnswerError, match=f"failed to verify certificate: x509: .*{why}"):
                reviewed(url, bundle)
        else:
            assert reviewed(url, bundle) == ("seen",)


@pytest.mark.parametrize("case", CASES)
def test_kube_run_verifies_its_server(case: str, tmp_path: Path) -> None:
    """The client of `kube run` follows the same rules."""
    pytest.importorskip("kubernetes")
    from k8sedu.cli.kube.run.kubeconfig import load_context

    bundle, own, why = CASES[case]
    with serving(own, tmp_path) as url:
        context = load_context(kubeconfig(url, bundle, tmp_path), "")
        if why:
            with pytest.raises(Exception, match="CERTIFICATE_VERIFY_FAILED"):
                context.client.request("GET", "/version", serialize=False)
        else:
            assert b"seen" in context.client.request("GET", "/version", serialize=False).data


@pytest.mark.needs("kubectl")
@pytest.mark.parametrize("case", CASES)
def test_go_decides_the_same(case: str, tmp_path: Path) -> None:
    """The real kubectl confirms the table."""
    bundle, own, why = CASES[case]
    with serving(own, tmp_path) as url:
        call = [
            path_of("kubectl"),
            f"--kubeconfig={kubeconfig(url, bundle, tmp_path)}",
            "get",
            "--raw=/",
        ]
        done = subprocess.run(call, capture_output=True, check=False)
    assert (b"x509: " in done.stderr, b"seen" in done.stdout) == (bool(why), not why)


@pytest.mark.parametrize("host", ["hook.default.svc", "localhost"])
def test_a_service_is_verified_by_its_name(host: str, tmp_path: Path) -> None:
    """A webhook behind an ExternalName may have the certificate that a real cluster expects."""
    with serving(certificate("localhost", "root", host), tmp_path) as url:
        assert reviewed(url, ROOT, service={"name": "hook", "namespace": "default"}) == ("seen",)
