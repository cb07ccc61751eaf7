"""What a run of kube-scheduler records of a Pod's manifest, in its parameter `pods`."""

from collections.abc import Mapping
from typing import Any

from k8sedu.trace import Frozen, freeze

RULES = ("nodeSelector", "affinity", "tolerations", "topologySpreadConstraints")


def describe_pod(key: str, owner: str, document: Mapping[str, Any]) -> Frozen:
    """Return the key of a task's first Pod, and what its replacements have in common with it."""
    spec = document.get("spec", {})
    labels = Frozen(document.get("metadata", {}).get("labels", {}))
    rules = freeze({name: spec[name] for name in RULES if spec.get(name)})
    return Frozen(key=key, owner=owner.removeprefix("default/"), labels=labels, rules=rules)


def key_of(document: Mapping[str, Any]) -> str:
    """Return `namespace/name` for a manifest."""
    metadata = document["metadata"]
    return f"{metadata.get('namespace') or 'default'}/{metadata.get('name', '')}"


def name_job(key: str) -> str:
    """Return the name of the job that stands for a Pod from a manifest.

    >>> name_job("default/web-0"), name_job("shop/web-0")
    ('web-0', 'shop.web-0')
    """
    return key.removeprefix("default/").replace("/", ".")


def find_owner(pod: Mapping[str, Any]) -> str:
    """Return the key of a Pod's workload; "" for a bare Pod.

    >>> owners = [{"kind": "ReplicaSet", "name": "web-5d4", "controller": True}]
    >>> labels = {"pod-template-hash": "5d4"}
    >>> find_owner({"metadata": {"ownerReferences": owners, "labels": labels}})
    'default/web'
    """
    metadata = pod["metadata"]
    for owner in metadata.get("ownerReferences", ()):
        if owner.get("controller"):
            # A Deployment names its ReplicaSet after itself and the hash of the template.
            suffix = "-" + metadata.get("labels", {}).get("pod-template-hash", "")
            return key_of({"metadata": {**metadata, "name": owner["name"].removesuffix(suffix)}})
    return ""
