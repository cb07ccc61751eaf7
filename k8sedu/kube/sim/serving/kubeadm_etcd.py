"""A served etcd, with the files in which an administrator finds its address and certificates.

The files have the layout of `/etc/kubernetes` on a control plane node that kubeadm has set up, and
etcd accepts the same certificates as there.

Source: Kubernetes documentation, "PKI certificates and requirements".
Left out: the peer certificates, and most of the static Pod's manifest.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from k8sedu.etcd.serving.gateway import Gateway
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.kube.rest.certificates import Authority
from k8sedu.kube.sim.serving.etcd_port import new_identity
from k8sedu.kube.sim.serving.served import new_key

MANIFEST = """\
# An excerpt. On a real node, the paths begin with a slash, and the port is 2379.
apiVersion: v1
kind: Pod
metadata:
  name: etcd
  namespace: kube-system
spec:
  containers:
  - name: etcd
    command:
    - etcd
    - --advertise-client-urls={url}
    - --cert-file=etc/kubernetes/pki/etcd/server.crt
    - --client-cert-auth=true
    - --key-file=etc/kubernetes/pki/etcd/server.key
    - --listen-client-urls={url}
    - --trusted-ca-file=etc/kubernetes/pki/etcd/ca.crt
"""


@contextmanager
def kubeadm_etcd(group: LiveGroup) -> Iterator[tuple[str, dict[str, str]]]:
    """Serve etcd on a free local port. Yield its URL, and its files in `etc/kubernetes`."""
    authority = Authority(new_key(), "etcd-ca")
    # kubeadm's server certificate is valid for clients, too, so most guides pass it to etcdctl.
    uses = ("server auth", "client auth")
    server = new_identity(authority, "etcd", uses, hosts=("localhost", "127.0.0.1"))
    client = new_identity(authority, "kube-etcd-healthcheck-client", ("client auth",))
    with Gateway(group, identity=server) as gateway:
        files = {
            "manifests/etcd.yaml": MANIFEST.format(url=gateway.url),
            "pki/etcd/ca.crt": server.authority,
            "pki/etcd/server.crt": server.certificate,
            "pki/etcd/server.key": server.key,
            "pki/etcd/healthcheck-client.crt": client.certificate,
            "pki/etcd/healthcheck-client.key": client.key,
        }
        yield gateway.url, files
