"""Static Pods, which the kubelet runs from manifests in a folder on its node, without the API
server.

That is how a control plane starts: the API server is itself a Pod, so it cannot be created through
the API server. To make such a Pod visible, the kubelet creates a *mirror Pod* in the API server,
with the node's name appended to its own. The mirror Pod only reflects the static Pod: if you delete
it, the containers keep running, and the kubelet creates it again.

    scp web.yaml node-1:/etc/kubernetes/manifests/            the kubelet starts the Pod web-node-1
    ssh node-1 rm /etc/kubernetes/manifests/web.yaml          the kubelet stops it

Source: kubernetes 1.35, pkg/kubelet/config/{file,common}.go, pkg/kubelet/pod/mirror_client.go;
Kubernetes documentation, "Static Pods".
"""

import re
from hashlib import md5
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.affinity import Toleration
from k8sedu.kube.api.objects.meta import OwnerReference
from k8sedu.kube.api.objects.pod import Pod

FOLDER = "/etc/kubernetes/manifests"
HASH, MIRROR, SOURCE = (f"kubernetes.io/config.{name}" for name in ("hash", "mirror", "source"))
_COPY = re.compile(rf"scp\s+(\S+)\s+([\w.-]+):{FOLDER}/?(\S*)", re.IGNORECASE)
_REMOVE = re.compile(rf"ssh\s+([\w.-]+)\s+(?:sudo\s+)?rm\s+(?:-f\s+)?{FOLDER}/(\S+)", re.IGNORECASE)


class CopyError(K8sEduError, ValueError):
    """Raised when a file cannot be copied to the kubelet's folder."""


class Copy(NamedTuple):
    """A command that copies a manifest to a node or removes it from there."""

    node: str
    name: str
    """The file's name on the node."""
    source: str = ""
    """The file to copy, or an empty string to remove the file on the node."""


def read_copy(text: str) -> Copy | None:
    """Parse a command that copies or removes a manifest. Return None for any other command.

    >>> read_copy("scp web.yaml node-1:/etc/kubernetes/manifests/")
    Copy(node='node-1', name='web.yaml', source='web.yaml')
    >>> read_copy("ssh node-1 rm /etc/kubernetes/manifests/web.yaml"), read_copy("get pods")
    (Copy(node='node-1', name='web.yaml', source=''), None)

    Raises:
        CopyError: the arguments of `scp` or `ssh` are not supported.
    """
    words = text.strip().removeprefix("$").strip()
    if not words.lower().startswith(("scp ", "ssh ")):
        return None
    if copied := _COPY.fullmatch(words):
        source, node, name = copied.groups()
        return Copy(node, name or source.rpartition("/")[2], source)
    if removed := _REMOVE.fullmatch(words):
        return Copy(removed[1], removed[2])
    raise CopyError(f"got {words!r}, expected scp FILE NODE:{FOLDER}/ or ssh NODE rm {FOLDER}/FILE")


def static_pod(pod: Pod, node: str) -> Pod:
    """Return the Pod as the kubelet runs it. Its UID is the hash of its manifest, so a changed
    manifest creates a new Pod.

    >>> made = static_pod(Pod.of({"metadata": {"name": "web"}}), "node-1")
    >>> made.name, made.spec.node_name, len(made.metadata.uid)
    ('web-node-1', 'node-1', 32)
    """
    uid = md5(
        repr(plain((pod.metadata, pod.spec, node))).encode(), usedforsecurity=False
    ).hexdigest()
    all_annotations = {**pod.metadata.annotations, HASH: uid, SOURCE: "file"}
    metadata = pod.metadata.evolve(
        name=f"{pod.name}-{node}",
        namespace=pod.namespace or "default",
        uid=uid,
        annotations=all_annotations,
    )
    spec = pod.spec.evolve(
        node_name=node,
        tolerations=(*pod.spec.tolerations, Toleration(operator="Exists", effect="NoExecute")),
    )
    return pod.evolve(metadata=metadata, spec=spec)


def mirror_of(pod: Pod, node_uid: str) -> Pod:
    """Return the mirror Pod that the kubelet creates in the API server."""
    owner = OwnerReference(
        api_version="v1", kind="Node", name=pod.spec.node_name, uid=node_uid, controller=True
    )
    all_annotations = {**pod.metadata.annotations, MIRROR: pod.metadata.annotations[HASH]}
    return pod.evolve(
        metadata=pod.metadata.evolve(uid="", annotations=all_annotations, owner_references=(owner,))
    )


def is_mirror(pod: Pod) -> bool:
    """Return whether this is a mirror Pod."""
    return MIRROR in pod.metadata.annotations
