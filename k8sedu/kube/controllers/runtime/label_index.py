"""An index of Pods by single labels, which avoids searching all Pods of a namespace.

A selector `app=web,tier=front` can only match Pods with `app=web`. One lookup in the index finds
these candidates, and only they are compared with the whole selector.

Source: none; the controllers of Kubernetes search the whole namespace.
"""

from k8sedu.kube.api.objects.meta import LabelSelector
from k8sedu.kube.api.objects.pod import Pod


def index_key(namespace: str, selector: LabelSelector | None) -> str:
    """Return the index key for a selector's Pods: its first label, or the namespace if it has no
    labels.

    >>> (
    ...     index_key("default", LabelSelector(match_labels={"tier": "front", "app": "web"})),
    ...     index_key("default", LabelSelector()),
    ... )
    ('default/app/web', 'default')
    """
    labels = selector.match_labels if selector is not None else {}
    if not labels:
        return namespace
    name, value = min(labels.items())
    return f"{namespace}/{name}/{value}"


def index_keys(pod: Pod) -> list[str]:
    """Return the index keys of a Pod: each of its labels, and its namespace."""
    return [
        pod.namespace,
        *(f"{pod.namespace}/{name}/{value}" for name, value in pod.labels.items()),
    ]
