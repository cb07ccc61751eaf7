import pytest

from k8sedu.kube.api import kinds
from k8sedu.kube.api.fields import FieldError
from k8sedu.kube.api.objects import ApiObject, Node, Pod, Service


@pytest.mark.parametrize("name", ["pods", "pod", "po", "Pod", "POD", Pod, Pod()])
def test_whatever_people_say(name: str) -> None:
    """Plural, singular, short and full name, class and object refer to the same kind."""
    assert kinds.resource(name) is Pod


def test_nobody_is_called_so() -> None:
    """The error for an unknown name lists the known names."""
    with pytest.raises(kinds.UnknownKindError, match=r"'pds', expected one of .*pods"):
        kinds.resource("pds")


def test_each_kind_is_found() -> None:
    """Every kind is found by the words of its class name, and no two kinds share a name."""
    assert len(kinds.RESOURCES) == len(kinds.KINDS) > 25
    for found in kinds.KINDS.values():
        assert kinds.resource(kinds.qualified(found)) is found
        assert kinds.read({"apiVersion": found.API_VERSION, "kind": found.KIND}) == found()


def test_where_etcd_has_it() -> None:
    """The keys are those that `etcdctl get /registry/ --prefix --keys-only` shows."""
    assert kinds.registry_key(Node, "", "n1") == "/registry/minions/n1"
    assert kinds.registry_key(Service, "default", "web") == "/registry/services/specs/default/web"
    assert kinds.registry_key(Pod, "default", "") == "/registry/pods/default/"


def test_an_unknown_kind_is_kept() -> None:
    """An object of a custom resource or of an old version keeps all its fields."""
    document = {
        "apiVersion": "extensions/v1beta1",
        "kind": "Deployment",
        "metadata": {"name": "old"},
        "spec": {"replicas": "x"},
    }
    found = kinds.read(document)
    assert type(found) is ApiObject
    assert found.document() == document


@pytest.mark.parametrize(
    "document",
    [{}, {"apiVersion": "v1"}, {"kind": "Pod"}, {"apiVersion": 1, "kind": "Pod"}, [], "Pod", None],
)
def test_it_must_say_what_it_is(document: object) -> None:
    """An object without apiVersion or kind is rejected, because its fields are unknown."""
    with pytest.raises(FieldError, match="expected"):
        kinds.read(document)  # type: ignore[arg-type]  # the point
