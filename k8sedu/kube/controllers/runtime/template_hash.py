"""The hash of a Pod template, by which a Deployment finds its current ReplicaSet.

Each version of the template has its own ReplicaSet, named after the template's hash. Its Pods have
the hash in the label `pod-template-hash`. So after an interruption, the controller finds its
ReplicaSet by name and does not create a second one. If you restore an old template, the controller
finds the old ReplicaSet. If two templates have the same hash, the Deployment counts the collision,
and the count becomes part of the next hash.

The names are the same as in a real cluster: `kubectl create deployment web --image=nginx:1.27`
creates `web-5974c5bb9c` in both.

Source: kubernetes 1.35, pkg/controller/controller_utils.go (ComputeHash),
apimachinery/pkg/util/rand (SafeEncodeString), pkg/controller/deployment/util/deployment_util.go
(EqualIgnoreHash).
"""

from k8sedu.kube.api.memoize import memoized
from k8sedu.kube.api.names import LETTERS
from k8sedu.kube.api.objects.pod import PodTemplateSpec
from k8sedu.kube.api.schema.go_types import format_go_value
from k8sedu.kube.controllers.runtime.ownership import HASH_LABEL

OFFSET = 2_166_136_261
PRIME = 16_777_619


def template_hash(template: PodTemplateSpec, collisions: int | None = None) -> str:
    """Return the hash at the end of a ReplicaSet's name.

    >>> template_hash(PodTemplateSpec()), template_hash(PodTemplateSpec(), collisions=1)
    ('7dbfdbdbc9', '579566997d')
    """
    suffix = b"" if collisions is None else collisions.to_bytes(8, "little")
    digest = fnv_1a(suffix, _hash_template_alone(template))
    return safe_encode(str(digest))


@memoized
def _hash_template_alone(template: PodTemplateSpec) -> int:
    """Return the hash state of the template alone. It is cached because computing it takes a
    thousand times as long as the rest.
    """
    return fnv_1a(format_go_value(template.document()).encode())


def fnv_1a(data: bytes, found: int = OFFSET) -> int:
    """Return the 32-bit FNV-1a hash; `found` is the hash of the preceding data.

    >>> hex(fnv_1a(b"a"))
    '0xe40c292c'
    """
    digest = found
    for byte in data:
        digest = (digest ^ byte) * PRIME % 2**32
    return digest


def fnv_1(data: bytes) -> int:
    """Return the 32-bit FNV-1 hash, which performs the two steps of FNV-1a in reverse order.

    >>> hex(fnv_1(b"a"))
    '0x50c5d7e'
    """
    digest = OFFSET
    for byte in data:
        digest = (digest * PRIME % 2**32) ^ byte
    return digest


def safe_encode(text: str) -> str:
    """Encode a string with characters that cannot form words.

    >>> safe_encode("0123456789")
    '456789bcdf'
    """
    return "".join(LETTERS[ord(letter) % len(LETTERS)] for letter in text)


def is_same_template(one: PodTemplateSpec, other: PodTemplateSpec) -> bool:
    """Return whether two templates are the same. The hash label of a ReplicaSet's template is
    ignored.
    """
    return strip_hash_label(one) == strip_hash_label(other)


@memoized
def strip_hash_label(template: PodTemplateSpec) -> PodTemplateSpec:
    """Return the template without the hash label."""
    labels = {name: value for name, value in template.metadata.labels.items() if name != HASH_LABEL}
    return template.evolve(metadata=template.metadata.evolve(labels=labels))
