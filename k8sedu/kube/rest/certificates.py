"""Certificates: the cluster's certificate authority, the server's own certificate, and certificates
that users request with a CertificateSigningRequest.

A certificate binds a public key to a name, and the authority signs it. The keys use the curve
P-256. The package `cryptography` does the mathematics and the encoding. It is loaded on first use,
because only a served cluster has keys, and a browser's Python does not have this package.

The same key, names and dates give the same certificate. PyJWT signs tokens with the same keys.

Source: RFC 5280 (certificates), RFC 2986 (requests), RFC 6979 (deterministic ECDSA).
Left out: other curves and RSA for the cluster's own keys; a certificate request may contain any
kind of key.
"""

import base64
import hashlib
import json
from collections.abc import Iterable
from datetime import datetime
from ipaddress import ip_address
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.errors import K8sEduError

if TYPE_CHECKING:
    from cryptography import x509
    from cryptography.hazmat.primitives.asymmetric import ec

ALGORITHM = "ES256"
"""How tokens are signed: with ECDSA on the curve P-256."""
CURVE_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551
"""The secret of a key is a positive number below this one."""
USES = {"server auth": "1.3.6.1.5.5.7.3.1", "client auth": "1.3.6.1.5.5.7.3.2"}
"""A usage in a CertificateSigningRequest → the identifier of its extended key usage."""


class CertificateError(K8sEduError, ValueError):
    """A key or a certificate request cannot be used."""


class Key(NamedTuple):
    """A private key, from which the public one is derived."""

    secret: int

    @property
    def public(self) -> bytes:
        """The public key in DER, as a certificate contains it."""
        return _public_der(self._derive_private_key().public_key())

    @property
    def pem(self) -> str:
        """The key as a file."""
        private = self._derive_private_key()
        from cryptography.hazmat.primitives import serialization

        return private.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.TraditionalOpenSSL,
            serialization.NoEncryption(),
        ).decode()

    @property
    def jwk(self) -> dict[str, str]:
        """The public key as a JSON Web Key (RFC 7517)."""
        point = self._derive_private_key().public_key().public_numbers()
        x, y = map(_encode_number, (point.x, point.y))
        return {"kty": "EC", "crv": "P-256", "kid": x[:16], "x": x, "y": y}

    def sign_token(self, claims: dict[str, Any]) -> str:
        """Return a JSON Web Token (RFC 7519) with these claims."""
        public = self.jwk
        import jwt

        private = jwt.PyJWK({**public, "d": _encode_number(self.secret)})
        headers = {"kid": public["kid"], "typ": None}  # Kubernetes names no type
        return jwt.encode(claims, private, ALGORITHM, headers)

    def read_token(self, token: str) -> dict[str, Any] | None:
        """Return the claims of a token, or None unless it was signed with this key. The caller
        checks the claims, because their times are simulated.

        >>> token = Key(7).sign_token({"sub": "ada"})
        >>> Key(7).read_token(token), Key(8).read_token(token)
        ({'sub': 'ada'}, None)
        """
        public = self.jwk
        import jwt

        try:
            payload = jwt.PyJWS().decode(token, jwt.PyJWK(public), [ALGORITHM])
        except jwt.InvalidTokenError, UnicodeError:
            return None
        return dict(json.loads(payload))

    def _derive_private_key(self) -> ec.EllipticCurvePrivateKey:
        """Return the key as a `cryptography` object. Callers do this before their own imports, so
        that a missing package is reported in one sentence.
        """
        try:
            from cryptography.hazmat.primitives.asymmetric import ec
        except ImportError:
            from k8sedu.host.installing import install_hint_for_packages

            raise CertificateError(
                f'certificates need the package "cryptography": {install_hint_for_packages("cryptography")}'
            ) from None
        if not 0 < self.secret < CURVE_ORDER:
            raise CertificateError(
                "got a damaged private key, expected a key on the curve P-256; restore the file"
                " authority.key, or delete it to get a new certificate authority"
            )
        return ec.derive_private_key(self.secret, ec.SECP256R1())


def _encode_number(number: int) -> str:
    """Return a part of a key as a JSON Web Key contains it."""
    return base64.urlsafe_b64encode(number.to_bytes(32, "big")).decode().rstrip("=")


class Subject(NamedTuple):
    """The owner of a certificate: Kubernetes reads the user from its common name, and the groups
    from its organizations.
    """

    name: str
    groups: tuple[str, ...] = ()

    @property
    def distinguished_name(self) -> x509.Name:
        """The name as a certificate contains it."""
        from cryptography import x509

        groups = [x509.NameAttribute(x509.OID_ORGANIZATION_NAME, group) for group in self.groups]
        return x509.Name([*groups, x509.NameAttribute(x509.OID_COMMON_NAME, self.name)])


class Authority(NamedTuple):
    """The authority of a cluster, which signs certificates.

    >>> authority = Authority(Key(7))
    >>> authority.certificate("2026-01-01T00:00:00Z", "2036-01-01T00:00:00Z").splitlines()[0]
    '-----BEGIN CERTIFICATE-----'
    """

    key: Key
    name: str = "kubernetes"

    def certificate(self, since: str, until: str) -> str:
        """Return the certificate of the authority itself, which clients trust."""
        public = self.key.public
        subject = Subject(self.name).distinguished_name
        return self._sign_certificate(
            _start_certificate(subject, public, since=since, until=until, is_authority=True)
        )

    def issue(
        self,
        subject: x509.Name,
        public: bytes,
        *,
        since: str,
        until: str,
        uses: Iterable[str],
        names: Iterable[str] = (),
    ) -> str:
        """Return a certificate for a server or a client.

        Args:
            subject: the name of the certificate's owner.
            public: the owner's public key, in DER.
            since: the start of the validity period.
            until: the end of the validity period.
            uses: `server auth`, `client auth` or both.
            names: the DNS names and IP addresses of a server.

        Raises:
            CertificateError: a certificate cannot have this validity period.
        """
        from cryptography import x509

        builder = _start_certificate(subject, public, since=since, until=until, is_authority=False)
        if usage_ids := [x509.ObjectIdentifier(USES[use]) for use in uses if use in USES]:
            builder = builder.add_extension(x509.ExtendedKeyUsage(usage_ids), critical=False)
        if alternative_names := [_alternative_name(name) for name in names if name]:
            builder = builder.add_extension(
                x509.SubjectAlternativeName(alternative_names), critical=False
            )
        return self._sign_certificate(builder)

    def _sign_certificate(self, builder: x509.CertificateBuilder) -> str:
        from cryptography import x509
        from cryptography.hazmat.primitives import hashes, serialization

        signer = x509.AuthorityKeyIdentifier(_key_identifier(self.key.public), None, None)
        builder = builder.issuer_name(Subject(self.name).distinguished_name)
        builder = builder.add_extension(signer, critical=False)
        certificate = builder.sign(
            self.key._derive_private_key(), hashes.SHA256(), ecdsa_deterministic=True
        )
        return certificate.public_bytes(serialization.Encoding.PEM).decode()


class SigningRequest(NamedTuple):
    """The content of a certificate request: a name, and a public key in DER."""

    subject: x509.Name
    public: bytes

    @classmethod
    def read(cls, text: str) -> SigningRequest:
        """Parse a certificate request in PEM format, and check its signature.

        Raises:
            CertificateError: the text does not contain a certificate request, or the request was
                not signed with the key that it contains.
        """
        from cryptography import x509
        from cryptography.exceptions import UnsupportedAlgorithm

        try:
            request = x509.load_pem_x509_csr(text.encode())
            content = cls(request.subject, _public_der(request.public_key()))
            is_signed = request.is_signature_valid
        except ValueError, TypeError, UnsupportedAlgorithm, x509.InvalidVersion:
            raise CertificateError(
                "got a text that is not a certificate request, expected a PEM file such as"
                " `openssl req -new` writes"
            ) from None
        if not is_signed:
            raise CertificateError(
                "got a certificate request with an invalid signature, expected one that its own key"
                " has signed; create it again with `openssl req -new -sha256`"
            )
        return content


def _start_certificate(
    subject: x509.Name, public: bytes, *, since: str, until: str, is_authority: bool
) -> x509.CertificateBuilder:
    """Return the parts that every certificate has, except for the issuer."""
    from cryptography import x509
    from cryptography.hazmat.primitives.serialization import load_der_public_key

    digest = hashlib.sha256(subject.public_bytes() + public + since.encode()).digest()
    key: Any = load_der_public_key(public)
    builder = x509.CertificateBuilder().subject_name(subject).public_key(key)
    builder = builder.serial_number(int.from_bytes(digest[:8], "big"))
    try:
        builder = builder.not_valid_before(datetime.fromisoformat(since))
        builder = builder.not_valid_after(datetime.fromisoformat(until))
    except ValueError:
        raise CertificateError(
            f"got a validity period from {since} to {until}, expected one that ends after it begins"
            " and before the year 10000"
        ) from None
    usage = x509.KeyUsage(
        digital_signature=not is_authority,
        key_cert_sign=is_authority,
        crl_sign=is_authority,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        encipher_only=False,
        decipher_only=False,
    )
    builder = builder.add_extension(x509.BasicConstraints(is_authority, None), critical=True)
    builder = builder.add_extension(usage, critical=True)
    return builder.add_extension(x509.SubjectKeyIdentifier(_key_identifier(public)), critical=False)


def _key_identifier(public: bytes) -> bytes:
    # `from_public_key` would hash only a part of these bytes. Stored kubeconfigs contain this
    # identifier, and OpenSSL rejects a server whose certificate names a different one.
    return hashlib.sha1(public, usedforsecurity=False).digest()


def _public_der(key: Any) -> bytes:
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

    return bytes(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo))


def _alternative_name(name: str) -> x509.GeneralName:
    """Return an IP address or a DNS name of a server as its certificate contains it."""
    from cryptography import x509

    try:
        return x509.IPAddress(ip_address(name))
    except ValueError:
        return x509.DNSName(name if name.isascii() else name.encode("idna").decode())
