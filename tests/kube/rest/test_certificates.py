"""Tests for keys and certificates, including those that release 0.3.0 issued."""

import ssl
import subprocess
import sys
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from random import Random

import pytest
from cryptography import x509

from k8sedu.host.tls import server_context
from k8sedu.kube.api.objects import ServiceAccount
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.rest.certificates import CURVE_ORDER, Authority, CertificateError, Key, Subject
from k8sedu.kube.rest.credentials import Credentials

PERIOD = {"since": "2021-01-01T00:00:00Z", "until": "2120-01-01T00:00:00Z"}
OLD_AUTHORITY = """\
-----BEGIN CERTIFICATE-----
MIIBhzCCAS2gAwIBAgIIMlASYFnXLRQwCgYIKoZIzj0EAwIwFTETMBEGA1UEAwwK
a3ViZXJuZXRlczAiGA8yMDIwMDEwMTAwMDAwMFoYDzIxMjAwMTAxMDAwMDAwWjAV
MRMwEQYDVQQDDAprdWJlcm5ldGVzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
UVkLelFRQNLXhMhWCGaP3++Mgv0fW+UkIVVKDcPQM+3gwX2okEpyfYrhvza/inkm
DQEvANTYCIjR0LtE/aFtpKNjMGEwDwYDVR0TAQH/BAUwAwEB/zAOBgNVHQ8BAf8E
BAMCAQYwHQYDVR0OBBYEFE+9IjkS1XpvWVQVA/8ohGjUfdegMB8GA1UdIwQYMBaA
FE+9IjkS1XpvWVQVA/8ohGjUfdegMAoGCCqGSM49BAMCA0gAMEUCIQD3pSyArG4P
pUE7YdY4b8g9wUW+Jj5yj6TnIMw8Cwc6XQIgJh1oFSFU0WAvKPaM1V6DvGCYtSn0
5CfZP5NiSJkdodo=
-----END CERTIFICATE-----
"""
"""What release 0.3.0 wrote into a kubeconfig for `Key(5)`."""
OLD_CLIENT = """\
-----BEGIN CERTIFICATE-----
MIIBoTCCAUigAwIBAgIJAKxZy1j2ev8lMAoGCCqGSM49BAMCMBUxEzARBgNVBAMM
Cmt1YmVybmV0ZXMwIhgPMjAyMDAxMDEwMDAwMDBaGA8yMTIwMDEwMTAwMDAwMFow
HTEMMAoGA1UECgwDZGV2MQ0wCwYDVQQDDARqYW5lMFkwEwYHKoZIzj0CAQYIKoZI
zj0DAQcDQgAE6mjXtv7fC3GHiTjVHXH4cp4Ky4wsbfiz156KS5CUnuAqJ0TJcsn8
54cBSpZKjqDITXFP6qTegj/oWiJKTdBI+qN1MHMwDAYDVR0TAQH/BAIwADAOBgNV
HQ8BAf8EBAMCB4AwEwYDVR0lBAwwCgYIKwYBBQUHAwIwHQYDVR0OBBYEFAEbE5OY
67Z7jczGjxI0IgJ4RNFaMB8GA1UdIwQYMBaAFE+9IjkS1XpvWVQVA/8ohGjUfdeg
MAoGCCqGSM49BAMCA0cAMEQCIAYdlThjXZfiM4KVkMJtPMRICsyjwzjdCN83anjZ
yQJRAiBTTY8chIzAzrXNJgKACsVW/Q2JW+t8bocKBss9Ft0P/Q==
-----END CERTIFICATE-----
"""
"""The certificate that this authority issued to jane, of the group dev, for `Key(9)`."""
OLD_TOKEN = (
    "eyJhbGciOiJFUzI1NiIsImtpZCI6IlVWa0xlbEZSUU5MWGhNaFcifQ.eyJhdWQiOlsiaHR0cHM6Ly9rdWJlcm5ldGV"
    "zLmRlZmF1bHQuc3ZjLmNsdXN0ZXIubG9jYWwiXSwiaWF0IjoxNzY3MjI1NjAwLCJpc3MiOiJodHRwczovL2t1YmVyb"
    "mV0ZXMuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbCIsImt1YmVybmV0ZXMuaW8iOnsibmFtZXNwYWNlIjoiZGVmYXV"
    "sdCIsInNlcnZpY2VhY2NvdW50Ijp7Im5hbWUiOiJyb2JvdCIsInVpZCI6IjkwYzE5MmNmLWQzYWMtNDRhZi04ZjIxL"
    "WRkYjY2Y2FkNGEyNiJ9fSwic3ViIjoic3lzdGVtOnNlcnZpY2VhY2NvdW50OmRlZmF1bHQ6cm9ib3QifQ.prN1AF9S"
    "BeqFQBOBdaP2hYRUDi2l16WaVfjMUiuhneL4mjBJCWovYkPMTxtrR59fhj6tThRDZT6ZOsFo75nKPw"
)
"""Its token for the service account default/robot."""


def issued(names: list[str]) -> str:
    """Return a new certificate for a server."""
    name = Subject("kube-apiserver").distinguished_name
    return Authority(Key(5)).issue(name, Key(6).public, **PERIOD, uses=["server auth"], names=names)


@pytest.mark.parametrize("is_old", [True, False])
def test_a_stored_kubeconfig_still_connects(tmp_path: Path, is_old: bool) -> None:
    """A client with the certificates of 0.3.0 and a new server accept each other. A new authority
    also passes Python's strict checks.
    """
    authority = Authority(Key(5)).certificate(**PERIOD)
    server = server_context(issued(["localhost"]), Key(6).pem, authority)
    client = ssl.create_default_context(cadata=OLD_AUTHORITY if is_old else authority)
    client.verify_flags |= ssl.VERIFY_X509_STRICT
    (tmp_path / "jane.pem").write_text(OLD_CLIENT + Key(9).pem)
    client.load_cert_chain(tmp_path / "jane.pem")
    up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
    ends = (
        client.wrap_bio(down, up, server_hostname="localhost"),
        server.wrap_bio(up, down, server_side=True),
    )
    for end in ends * 3:
        with suppress(ssl.SSLWantReadError):
            end.do_handshake()
    peer = ends[1].getpeercert()
    assert peer is not None
    assert peer["subject"] == ((("organizationName", "dev"),), (("commonName", "jane"),))


def test_a_stored_token_is_still_valid() -> None:
    """Release 0.3.0 signed differently, so a token must be verified and not signed again."""
    server = ApiServer(Random(7))
    metadata = {"name": "robot", "namespace": "default"}
    document = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}
    server.create(ServiceAccount.of(document), now_ms=0)
    credentials = Credentials(Authority(Key(5)))
    user = credentials.user(server, OLD_TOKEN, now_ms=0)
    assert user is not None
    assert user.name == "system:serviceaccount:default:robot"
    assert Credentials(Authority(Key(6))).user(server, OLD_TOKEN, now_ms=0) is None
    text = OLD_TOKEN.rpartition(".")[0]
    for wrong in ("", ".", f"{text}.", f"{text}.{'A' * 86}", f"{OLD_TOKEN}!", f"{OLD_TOKEN}é"):
        assert credentials.user(server, wrong, now_ms=0) is None


def test_the_same_input_gives_the_same_bytes() -> None:
    """Certificates and tokens end up in stored objects, so they must not be random."""
    assert issued(["localhost"]) == issued(["localhost"])


def test_a_server_has_names_and_addresses() -> None:
    """An IPv6 address is an address, and an international name is written in ASCII."""
    made = x509.load_pem_x509_certificate(issued(["::1", "10.0.0.1", "bücher.test"]).encode())
    names = made.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert [name.value for name in names] == [
        ip_address("::1"),
        ip_address("10.0.0.1"),
        "xn--bcher-kva.test",
    ]


@pytest.mark.parametrize("secret", [0, -1, CURVE_ORDER])
def test_a_damaged_key_is_refused(secret: int) -> None:
    """The message names the file."""
    with pytest.raises(CertificateError, match=r"damaged private key.*authority\.key"):
        Credentials(Authority(Key(secret)))


def test_only_a_key_needs_cryptography() -> None:
    """The API server loads without the package, as in a browser; a key says what to install."""
    program = (
        "import sys; sys.modules['cryptography'] = None\n"
        "import k8sedu.kube.rest.api, k8sedu.kube.rest.certificates as certificates\n"
        "try: certificates.Key(5).pem\n"
        "except certificates.CertificateError as error: print(error)"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, check=True)
    assert done.stdout.startswith(b'certificates need the package "cryptography": ')


def test_a_stored_token_stays_valid() -> None:
    """The Secrets in a data folder have tokens, such as this one from release 0.9.0."""
    token = (
        "eyJhbGciOiJFUzI1NiIsImtpZCI6ImpsTTdiNkNfZTBZbHV6Qm0ifQ.eyJzdWIiOiJhZGEifQ."
        "jRJ_Wxu4HhNProMt4uOqXWwW2EwCSnwC61-ozocWLKGdJXGXBkVJizPZ1utK_5Tv_J8B236hwTpW-LMOL5Gt5A"
    )
    assert Key(7).read_token(token) == {"sub": "ada"}
    assert Key(7).sign_token({"sub": "ada"}).split(".")[:2] == token.split(".")[:2]
    assert [Key(7).read_token(wrong) for wrong in ("", "é.é.é", token[:-2], f"{token}!")] == [
        None
    ] * 4
