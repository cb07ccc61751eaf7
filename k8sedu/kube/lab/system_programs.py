"""The programs in `kube-system` that a managed cluster shows: CoreDNS, kube-proxy and
metrics-server.

The simulation itself answers DNS queries and forwards connections. These programs have Pods so that
commands from tutorials find them. If there are no CoreDNS Pods left, names are no longer resolved.

Source: kubernetes, cluster/addons/dns/coredns/coredns.yaml.base; kubeadm's manifest of kube-proxy;
metrics-server 0.8, components.yaml.
Left out: the Pods of the control plane, which is outside the nodes, as in a managed cluster.
"""

import json
from textwrap import indent

from k8sedu.kube.apiserver.default_roles import system_bindings, system_roles
from k8sedu.kube.apiserver.services.corefile import COREFILE
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.kube.sim.serving.served import ServedCluster

FILE = "kube-system.yaml"
DNS = """\
apiVersion: v1
kind: ServiceAccount
metadata: {name: coredns, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "system:coredns"}
rules:
- {apiGroups: [""], resources: [endpoints, services, pods, namespaces], verbs: [list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "system:coredns"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:coredns"}
subjects: [{kind: ServiceAccount, name: coredns, namespace: kube-system}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: coredns, namespace: kube-system}
data:
  Corefile: |
COREFILE
---
apiVersion: v1
kind: Service
metadata:
  name: kube-dns
  namespace: kube-system
  labels: {k8s-app: kube-dns, kubernetes.io/cluster-service: "true", kubernetes.io/name: CoreDNS}
spec:
  clusterIP: 10.96.0.10
  selector: {k8s-app: kube-dns}
  ports:
  - {name: dns, port: 53, protocol: UDP, targetPort: 53}
  - {name: dns-tcp, port: 53, protocol: TCP, targetPort: 53}
  - {name: metrics, port: 9153, protocol: TCP, targetPort: 9153}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: coredns, namespace: kube-system, labels: {k8s-app: kube-dns}}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxUnavailable: 1}}
  selector: {matchLabels: {k8s-app: kube-dns}}
  template:
    metadata: {labels: {k8s-app: kube-dns}}
    spec:
      serviceAccountName: coredns
      priorityClassName: system-cluster-critical
      tolerations:
      - {key: CriticalAddonsOnly, operator: Exists}
      - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
      containers:
      - name: coredns
        image: registry.k8s.io/coredns/coredns:v1.13.1
        args: [-conf, /etc/coredns/Corefile]
        ports:
        - {containerPort: 53, name: dns, protocol: UDP}
        - {containerPort: 53, name: dns-tcp, protocol: TCP}
        - {containerPort: 9153, name: metrics, protocol: TCP}
        resources: {limits: {memory: 170Mi}, requests: {cpu: 100m, memory: 70Mi}}
        volumeMounts:
        - {name: config-volume, mountPath: /etc/coredns, readOnly: true}
      volumes:
      - {name: config-volume, configMap: {name: coredns}}
""".replace("COREFILE\n", indent(COREFILE, "    "))
METRICS = """\
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: metrics-server, namespace: kube-system}
---
apiVersion: v1
kind: Service
metadata: {name: metrics-server, namespace: kube-system, labels: {k8s-app: metrics-server}}
spec:
  selector: {k8s-app: metrics-server}
  ports: [{name: https, port: 443, protocol: TCP, targetPort: https}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: metrics-server, namespace: kube-system, labels: {k8s-app: metrics-server}}
spec:
  selector: {matchLabels: {k8s-app: metrics-server}}
  template:
    metadata: {labels: {k8s-app: metrics-server}}
    spec:
      serviceAccountName: metrics-server
      priorityClassName: system-cluster-critical
      containers:
      - name: metrics-server
        image: registry.k8s.io/metrics-server/metrics-server:v0.8.0
        args: [--secure-port=10250, --metric-resolution=15s]
        ports: [{containerPort: 10250, name: https, protocol: TCP}]
        resources: {requests: {cpu: 100m, memory: 200Mi}}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io}
spec:
  group: metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: {name: metrics-server, namespace: kube-system}
"""


API_ENDPOINTS = """\
---
apiVersion: v1
kind: Endpoints
metadata:
  name: kubernetes
  namespace: default
  labels: {endpointslice.kubernetes.io/skip-mirror: "true"}
subsets: [{addresses: [{ip: 192.168.10.10}], ports: [{name: https, port: 6443}]}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: kubernetes
  namespace: default
  labels: {kubernetes.io/service-name: kubernetes}
addressType: IPv4
endpoints: [{addresses: [192.168.10.10], conditions: {ready: true}}]
ports: [{name: https, port: 6443, protocol: TCP}]
"""
"""The address behind the Service `kubernetes`, which is the machine of the API server."""


def manifests(*, metrics: bool) -> str:
    """Return the manifests of the programs and of the system's roles."""
    roles = "".join(
        f"---\n{json.dumps(rbac_object)}\n" for rbac_object in (*system_roles(), *system_bindings())
    )
    metrics_server = METRICS if metrics else ""
    return f"{DNS}---\n{KUBE_PROXY}{API_ENDPOINTS}{metrics_server}{roles}"


def install(served: ServedCluster, *, metrics: bool) -> None:
    """Create the programs and the system's roles in a served cluster, as a line of its run."""
    served.live.files[FILE] = manifests(metrics=metrics)
    served.do(f"apply -f {FILE}")
