"""The etcd port of a served cluster, which only the owner of the server can use.

etcd holds every Secret and knows nothing about roles. So, as in a cluster that kubeadm sets up, it
requires a client certificate from an authority of its own: neither a token nor a certificate of the
API server opens it. The key is in a file, because `ps` would show a password to every user.

Source: Kubernetes documentation, "PKI certificates and requirements"; etcd, "Transport security
model".
"""

import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import NamedTuple

from k8sedu.etcd.serving.gateway import Gateway
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.host.files import write_whole
from k8sedu.host.tls import Identity
from k8sedu.kube.rest.certificates import Authority, Subject
from k8sedu.kube.sim.serving.served import new_key
from k8sedu.text.shell_words import command_lines

FILES = {"--cacert": "ca.crt", "--cert": "client.crt", "--key": "client.key"}
"""Option of etcdctl → the name of its file."""


class EtcdPort(NamedTuple):
    """The address of a cluster's etcd, and the folder with the client's certificate."""

    url: str
    folder: Path

    def etcdctl_lines(self, system: str = sys.platform) -> list[str]:
        """Return the command that lists the cluster's keys, for the shells of a system."""
        argv = ["etcdctl", "--endpoints", self.url]
        for option, name in FILES.items():
            argv += [option, str(self.folder / name)]
        return command_lines([*argv, "get", "--prefix", "--keys-only", "/registry"], system)


@contextmanager
def etcd_port(group: LiveGroup) -> Iterator[EtcdPort]:
    """Serve a cluster's etcd on a free local port. The certificates are removed afterwards."""
    authority = Authority(new_key(), "etcd-ca")
    server = new_identity(authority, "etcd", ("server auth",), hosts=("localhost", "127.0.0.1"))
    client = new_identity(authority, "etcd-client", ("client auth",))
    with (
        tempfile.TemporaryDirectory(prefix="k8sedu-etcd-", ignore_cleanup_errors=True) as name,
        Gateway(group, identity=server) as gateway,
    ):
        folder = Path(name).absolute()
        texts = (client.authority, client.certificate, client.key)
        for file, text in zip(FILES.values(), texts, strict=True):
            write_whole(folder / file, text, private=True)
        yield EtcdPort(gateway.url, folder)


def new_identity(
    authority: Authority, name: str, uses: tuple[str, ...], *, hosts: tuple[str, ...] = ()
) -> Identity:
    """Return a new key with its certificate."""
    now = datetime.now(UTC)
    since, until = (f"{now + timedelta(days):%Y-%m-%dT%H:%M:%SZ}" for days in (-1, 3650))
    key = new_key()
    certificate = authority.issue(
        Subject(name).distinguished_name,
        key.public,
        since=since,
        until=until,
        uses=uses,
        names=hosts,
    )
    return Identity(certificate, key.pem, authority.certificate(since, until))
