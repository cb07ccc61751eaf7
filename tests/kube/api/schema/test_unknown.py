"""Tests for unknown fields: a field of the API is never reported, and any other is reported by
name.
"""

import pytest

from k8sedu.kube.api.fields import fields_of
from k8sedu.kube.api.kinds import KINDS
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.api.schema import table
from k8sedu.kube.api.schema.unknown import find_schema_errors, unknown_fields
from k8sedu.kube.api.yaml.form import documents

RICH = """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, labels: {app: db}, annotations: {a/b: c}, finalizers: [x/y]}
spec:
  serviceName: db
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  selector: {matchExpressions: [{key: app, operator: In, values: [db]}]}
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: db}}
    spec:
      serviceAccountName: db
      securityContext: {runAsUser: 999, fsGroup: 999, seccompProfile: {type: RuntimeDefault}, sysctls: [{name: a, value: b}]}
      dnsConfig: {options: [{name: ndots, value: "2"}]}
      hostAliases: [{ip: 10.0.0.1, hostnames: [a]}]
      imagePullSecrets: [{name: registry}]
      initContainers:
      - {name: init, image: busybox, command: [sh, -c, "true"], restartPolicy: Always}
      containers:
      - name: db
        image: postgres
        env:
        - {name: A, valueFrom: {secretKeyRef: {name: s, key: k, optional: true}}}
        - {name: B, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: C, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
        envFrom: [{configMapRef: {name: c}, prefix: X_}]
        lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
        livenessProbe: {tcpSocket: {port: 5432}, periodSeconds: 5}
        readinessProbe: {httpGet: {path: /, port: web, httpHeaders: [{name: a, value: b}]}}
        startupProbe: {grpc: {port: 1}}
        securityContext: {capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
        volumeMounts: [{name: data, mountPath: /data, subPath: pg, mountPropagation: None}]
      volumes:
      - {name: a, emptyDir: {medium: Memory, sizeLimit: 1Gi}}
      - {name: b, hostPath: {path: /b, type: Directory}}
      - {name: c, projected: {sources: [{serviceAccountToken: {path: token}}, {downwardAPI: {items: [{path: l}]}}]}}
      - {name: d, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce]}}}}
      - {name: e, csi: {driver: x, volumeAttributes: {any: thing}}}
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: z, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: c}
data: {any.key: "1", nodeselector: x}
binaryData: {b: YQ==}
immutable: true
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: n}
spec:
  podSelector: {}
  policyTypes: [Ingress]
  ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}, {namespaceSelector: {}}], ports: [{port: 80, endPort: 90}]}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: x.a.io}
spec:
  versions:
  - name: v1
    schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, x-kubernetes-preserve-unknown-fields: true}}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: b}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: User, name: me, apiGroup: rbac.authorization.k8s.io}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: h}
spec:
  behavior: {scaleDown: {policies: [{type: Pods, value: 1, periodSeconds: 60}]}}
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 50}}}]
"""


def test_what_the_api_has_is_no_mistake() -> None:
    """Manifests are accepted if they have fields that no model reads, or keys that users choose."""
    found = [document.value for document in documents(RICH)]
    assert len(found) == 6
    assert [unknown_fields(each) for each in found] == [[]] * 6


@pytest.mark.parametrize("cls", KINDS.values(), ids=[version + kind for version, kind in KINDS])
def test_the_models_classes_have_no_field_that_the_api_lacks(cls: type[ApiObject]) -> None:
    """The list contains every modelled kind with each field of its class."""
    listed = table.kinds()[cls.API_VERSION, cls.KIND]
    assert {wire for wire in fields_of(cls).values() if wire} <= table.fields(listed.holds).keys()


MEANT = {
    "{spec: {image: nginx}}": (
        'unknown field "spec.image"; did you mean "spec.containers[].image" or'
        ' "spec.volumes[].image"?'
    ),
    "{spec: {containers: [{memory: 1Gi}]}}": (
        'unknown field "spec.containers[0].memory"; did you mean "resources.requests.memory"?'
    ),
    "{spec: {volumeMounts: []}}": (
        'unknown field "spec.volumeMounts"; did you mean "spec.containers[].volumeMounts"?'
    ),
    "{spec: {securityContext: {privileged: true}}}": (
        'unknown field "spec.securityContext.privileged"; did you mean'
        ' "spec.containers[].securityContext.privileged"?'
    ),
    "{spec: {containers: [{env: [{name: a, valeu: b}]}]}}": (
        'unknown field "spec.containers[0].env[0].valeu"; did you mean "value"?'
    ),
    "{spec: {containers: [{livenessProbe: {path: /}}]}}": (
        'unknown field "spec.containers[0].livenessProbe.path"; did you mean'
        ' "spec.containers[0].livenessProbe.httpGet.path"?'
    ),
    "{metadata: {clusterName: x}}": (
        'unknown field "metadata.clusterName": it was removed in Kubernetes 1.25'
    ),
    "{spec: {bananas: 3}}": 'unknown field "spec.bananas"',
}


@pytest.mark.parametrize("text", MEANT)
def test_what_was_meant(text: str) -> None:
    """The suggestion is a similar name, a place higher or lower in the object, or a field of a
    different release; otherwise there is none.
    """
    document = {"apiVersion": "v1", "kind": "Pod", **next(documents(text)).value}
    assert [found.sentence for found in unknown_fields(document)] == [MEANT[text]]


@pytest.mark.parametrize(
    ("spec", "told"),
    [
        (
            "{volumes: [{hostPath: /data}]}",
            'spec.volumes[0].hostPath is "/data", expected a mapping with path, type',
        ),
        (
            "{topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone}]}",
            (
                "spec.topologySpreadConstraints[0].whenUnsatisfiable is null, expected"
                " DoNotSchedule or ScheduleAnyway"
            ),
        ),
        (
            '{securityContext: {runAsUser: "0"}}',
            'spec.securityContext.runAsUser is "0", expected a number',
        ),
        (
            "{containers: [{securityContext: {privileged: yes please}}]}",
            'spec.containers[0].securityContext.privileged is "yes please", expected true or false',
        ),
        ("{dnsConfig: {searches: a}}", 'spec.dnsConfig.searches is "a", expected a list'),
        ("{volumes: [{emptyDir: {sizeLimit: 5}}], securityContext: null}", ""),
    ],
)
def test_a_value_of_another_kind(spec: str, told: str) -> None:
    """A value of the wrong type is reported, even in a field that no model reads; a quantity may be
    a number, and null counts as absent.
    """
    document = {"apiVersion": "v1", "kind": "Pod", "spec": next(documents(spec)).value}
    assert [str(found) for found in find_schema_errors(document)] == ([told] if told else [])
