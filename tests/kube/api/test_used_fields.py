"""A field that a simulator has not listed is reported."""

import warnings

import pytest

from k8sedu.kube.api.objects import ApiObject, Pod
from k8sedu.kube.api.reader import ManifestWarning
from k8sedu.kube.api.used_fields import UsedFields, prefix_paths, warn_about_ignored

FIELDS = UsedFields(
    used={"Pod": prefix_paths("spec", ["containers.ports", "hostUsers=true"])},
    harmless={"*": ["metadata"], "Pod": ["spec.containers.name"], "Secret": ["*"]},
)


def make_pod(name="web", **spec):
    return Pod.of({"kind": "Pod", "metadata": {"name": name}, "spec": spec})


@pytest.mark.parametrize(
    ("spec", "paths"),
    [
        ({"containers": [{"name": "a", "ports": [{"containerPort": 80}]}]}, []),
        ({"containers": [{"image": "a"}, {"image": "b"}]}, ["spec.containers.image"]),
        ({"nodeSelector": {"disk": "ssd"}}, ["spec.nodeSelector"]),
        ({"tomorrow": {"count": 0}}, ["spec.tomorrow"]),
        ({"restartPolicy": "Always", "securityContext": {}, "tolerations": []}, []),
        ({"restartPolicy": "Never"}, ["spec.restartPolicy"]),
        ({"hostUsers": True}, []),
        ({"hostUsers": False}, ["spec.hostUsers"]),
    ],
)
def test_unlisted_fields(spec, paths):
    """An unlisted field is reported once, unless it is empty or has its default."""
    assert [ignored.path for ignored in FIELDS.find_ignored([make_pod(**spec)])] == paths


def test_one_warning():
    """One warning names each field and each unlisted kind once, and names kube.simulate."""
    objects = [make_pod(f"web-{number}", nodeName="a", tomorrow=1) for number in range(3)]
    for kind in ("Secret", "LimitRange"):
        document = {"kind": kind, "metadata": {"name": "x"}, "data": {"a": "b"}}
        objects.append(ApiObject.of(document))
    with pytest.warns(ManifestWarning) as caught:
        warn_about_ignored(FIELDS.find_ignored(objects))
    assert [str(warning.message) for warning in caught] == [
        (
            "this run ignores spec.nodeName, spec.tomorrow of the Pod web-0 (and 2 more), and the"
            " LimitRange x; use kube.simulate to run a whole cluster"
        )
    ]


def test_no_warning():
    """Listed fields cause no warning."""
    with warnings.catch_warnings(record=True, action="always") as caught:
        warn_about_ignored(FIELDS.find_ignored([make_pod()]))
    assert not caught
