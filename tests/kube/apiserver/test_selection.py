import pytest

from k8sedu.kube.api import kinds
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.selection import SELECTABLE, field_text, select

WEB = Pod.of(
    {
        "metadata": {"name": "web", "namespace": "shop", "labels": {"app": "web"}},
        "spec": {"nodeName": "n1", "hostNetwork": True},
        "status": {"phase": "Running", "podIP": "10.0.0.7"},
    }
)


@pytest.mark.parametrize(
    ("labels", "fields", "meant"),
    [
        ("", "", True),
        ("app=web", "spec.nodeName=n1", True),
        ("app!=web", "", False),
        ("", "spec.nodeName!=n1", False),
        ("", "status.phase!=Failed,status.podIP=10.0.0.7", True),
        ("", "spec.hostNetwork=true", True),
        ("", "metadata.namespace=default", False),
        ("", "status.nominatedNodeName=", True),
    ],
)
def test_selection(labels: str, fields: str, meant: bool) -> None:
    """All conditions on labels and fields must hold; a missing field counts as empty."""
    assert select(Pod, label_selector=labels, field_selector=fields).matches(WEB) == meant


def test_every_selectable_field_can_be_read() -> None:
    """Every selectable field in the table exists in its kind, even in an empty object."""
    for kind, paths in SELECTABLE.items():
        if kind.lower() not in kinds.KINDS_BY_ALIAS:  # it has no model
            continue
        assert all(isinstance(field_text(kinds.resource(kind)(), path), str) for path in paths)
