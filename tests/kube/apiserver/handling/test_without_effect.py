"""A field that does nothing here causes a warning, and an ordinary manifest causes none."""

import json
import re

import pytest
from recorded.real_node import ModelTerminal

VOLUME = "v1 PersistentVolume"
RECLAIM = "persistentVolumeReclaimPolicy"
RULE = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
REQUIRED = {
    "PersistentVolume": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"]},
    "ValidatingAdmissionPolicy": {"matchConstraints": {"resourceRules": [RULE]}},
}


@pytest.mark.parametrize(
    ("kind", "spec", "fields"),
    [
        (VOLUME, {"hostPath": {"path": "/data"}, RECLAIM: "Retain"}, []),
        (VOLUME, {"hostPath": {"path": "/data"}, RECLAIM: "Recycle"}, [f"spec.{RECLAIM}"]),
        (VOLUME, {"nfs": {"server": "files", "path": "/"}}, ["spec.nfs.server"]),
        (VOLUME, {"gcePersistentDisk": {"pdName": "disk"}}, ["spec.gcePersistentDisk"]),
        ("storage.k8s.io/v1 CSIDriver", {"attachRequired": True}, ["spec"]),
        ("networking.k8s.io/v1 ServiceCIDR", {"cidrs": ["10.0.0.0/24"]}, ["spec.cidrs"]),
        ("flowcontrol.apiserver.k8s.io/v1 FlowSchema", {"matchingPrecedence": 9}, ["spec"]),
        (
            "admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy",
            {"auditAnnotations": [{"key": "a", "valueExpression": "'b'"}]},
            ["spec.auditAnnotations"],
        ),
    ],
)
def test_the_warning_names_the_field(kind, spec, fields):
    """Exactly the fields without an effect are named."""
    version, name = kind.split()
    spec = REQUIRED.get(name, {}) | spec
    manifest = {"apiVersion": version, "kind": name, "metadata": {"name": "a"}, "spec": spec}
    _, stderr, code = ModelTerminal().kubectl(["create", "-f", "-"], json.dumps(manifest))
    assert code == 0, stderr
    assert re.findall(r"Warning: (\S+): has no effect here", stderr) == fields
