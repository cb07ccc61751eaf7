"""Tests for `kubectl describe`, compared with version 1.34.3 for the same objects."""

from random import Random

import pytest

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl

FILES = {
    "pod": """
apiVersion: v1
kind: Pod
metadata: {name: v}
spec:
  automountServiceAccountToken: false
  containers:
  - name: a
    image: a
    env: [{name: S, valueFrom: {secretKeyRef: {name: c, key: k}}}, {name: M, value: "a\\nb"}]
    envFrom: [{configMapRef: {name: c}, prefix: X_}, {secretRef: {name: s, optional: true}}]
    livenessProbe: {grpc: {port: 9}}
  volumes:
  - {name: s, secret: {secretName: s}}
  - {name: e, emptyDir: {medium: Memory}}
  - {name: h, hostPath: {path: /x, type: Directory}}
  - {name: d, downwardAPI: {items: [{path: l, fieldRef: {fieldPath: metadata.labels}}]}}
  - {name: j, projected: {sources: [{configMap: {name: c, optional: true}}, {serviceAccountToken: {path: t}}]}}
""",
    "limits": """
apiVersion: v1
kind: LimitRange
metadata: {name: l}
spec:
  limits:
  - {type: Container, default: {cpu: 500m}, defaultRequest: {cpu: 100m, memory: 1Gi}, max: {cpu: "2"}, maxLimitRequestRatio: {cpu: "3"}}
  - {type: Pod, min: {memory: 1Mi}}
""",
}
PRINTED = {
    "pod": """
    Liveness:   grpc <pod>:9  delay=0s timeout=1s period=10s #success=1 #failure=3
    Environment Variables from:
      c  ConfigMap with prefix 'X_'  Optional: false
      s  Secret                      Optional: true
    Environment:
      S:  <set to the key 'k' in secret 'c'>  Optional: false
      M:  a
          b
    Mounts:  <none>
Volumes:
  s:
    Type:        Secret (a volume populated by a Secret)
    SecretName:  s
    Optional:    false
  e:
    Type:       EmptyDir (a temporary directory that shares a pod's lifetime)
    Medium:     Memory
    SizeLimit:  <unset>
  h:
    Type:          HostPath (bare host directory volume)
    Path:          /x
    HostPathType:  Directory
  d:
    Type:  DownwardAPI (a volume populated by information about the pod)
    Items:
      metadata.labels -> l
  j:
    Type:                    Projected (a volume that contains injected data from multiple sources)
    ConfigMapName:           c
    Optional:                true
    TokenExpirationSeconds:  3600
""",
    "limits": """
Type        Resource  Min  Max  Default Request  Default Limit  Max Limit/Request Ratio
----        --------  ---  ---  ---------------  -------------  -----------------------
Container   cpu       -    2    100m             500m           3
Container   memory    -    -    1Gi              -              -
Pod         memory    1Mi  -    -                -              -
""",
}


@pytest.mark.parametrize("name", FILES)
def test_it_prints_what_the_real_one_prints(name: str) -> None:
    """The output is equal line by line, except for the width of columns."""
    server = ApiServer(Random(1))
    server.create(
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}}, now_ms=0
    )
    kubectl = Kubectl(server, files=FILES)
    assert not kubectl.run(f"apply -f {name}", now_ms=0).problem
    printed = [line.split() for line in kubectl.run(f"describe -f {name}", now_ms=0).lines]
    expected = [line.split() for line in PRINTED[name].strip("\n").split("\n")]
    assert expected in [printed[start : start + len(expected)] for start in range(len(printed))]
