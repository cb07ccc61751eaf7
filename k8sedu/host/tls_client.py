"""Verify the certificate of a TLS server by the rules of Go.

Kubernetes, kubectl and etcd are written in Go, so users expect a certificate that works there to
work here. Python's defaults differ in two ways:

- Python rejects an authority without the key usage extension, which `openssl req -x509` leaves out.
- Python accepts the host in the common name. Go requires a subject alternative name.

Source: Go, crypto/x509/verify.go; Python documentation, "ssl", `create_default_context`.
"""

import ssl
from os import PathLike


def client_context(
    *, cafile: str | PathLike[str] | None = None, cadata: bytes = b""
) -> ssl.SSLContext:
    """Return the settings of a client that trusts the certificates in a PEM file or in PEM data.
    Without either, it trusts the authorities of the operating system.

    Raises:
        OSError: the file is missing, or there is no certificate.
    """
    # A bundle may have comments in any language, but `ssl` takes only ASCII.
    text = cadata.decode("ascii", "replace").replace("\ufffd", "?")
    context = ssl.create_default_context(cafile=cafile or None, cadata=text or None)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.hostname_checks_common_name = False
    return context
