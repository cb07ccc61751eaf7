"""One small application, and the faults that people put into such manifests."""

from typing import NamedTuple

SHOP = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels:
      app: shop
  template:
    metadata:
      labels:
        app: shop
    spec:
      #pod
      containers:
      - name: app
        image: example/shop:1
        #container
        ports:
        - containerPort: 8080
---
apiVersion: v1
kind: Service
metadata:
  name: front
spec:
  #service
  selector:
    app: shop  # selector
  ports:
  - port: 80
    targetPort: 8080
"""
NODE = """---
apiVersion: v1
kind: Node
metadata:
  name: solo
spec:
  taints:
  - key: team
    effect: NoSchedule
status:
  allocatable: {cpu: "2", memory: 4Gi, pods: "110"}
"""
POLICY = """---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lockdown
spec:
  podSelector: {}
"""
CLIENT = """---
apiVersion: v1
kind: Pod
metadata: {name: client, labels: {app: client}}
spec: {containers: [{name: c, image: "example/client:1"}]}
"""
SETTINGS = """---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {color: blue}
"""
QUOTA = """---
apiVersion: v1
kind: ResourceQuota
metadata: {name: small}
spec:
  hard: {pods: "1"}
"""
CLAIM = """---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  storageClassName: fast
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
"""
VOLUME = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]"
SCHEDULER = "scheduler"
KUBELET = "kubelet"
SLICES = "EndpointSlice controller"


class Fault(NamedTuple):
    """A change of the manifest, and what the verdict must say about it."""

    old: str
    new: str
    station: str
    cause: str
    line: str
    """A part of a quoted line."""
    more: str = ""

    def apply(self, text: str = SHOP) -> str:
        """Return the manifest with this fault."""
        assert self.old in text
        return text.replace(self.old, self.new) + self.more


def in_pod(new: str, *expected: str) -> Fault:
    """Return a fault in the Pod's spec."""
    return Fault("#pod", new, *expected)


def in_container(new: str, *expected: str) -> Fault:
    """Return a fault in its container."""
    return Fault("#container", new, *expected)


FAULTS = {
    "misspelled field": Fault("replicas: 2", "replicsa: 2", "kubectl", "replicas", "replicsa"),
    "removed version": Fault("apps/v1", "apps/v1beta1", "kubectl", "apps/v1", "v1beta1"),
    "invalid Service": Fault("port: 80\n", "port: 80000\n", "kubectl", "65535", "80000"),
    "no replicas": Fault("replicas: 2", "replicas: 0", "ReplicaSet controller", "0", "replicas: 0"),
    "quota": in_pod("", "ReplicaSet controller", "exceeded quota", "hard", QUOTA),
    "priority class": in_pod("priorityClassName: vip", "ReplicaSet controller", "vip", "vip"),
    "request": in_container("resources: {requests: {cpu: 9}}", SCHEDULER, "cpu=9", "cpu: 9"),
    "limit": in_container("resources: {limits: {memory: 99Gi}}", SCHEDULER, "limits", "99Gi"),
    "node label": in_pod("nodeSelector: {disk: nvme}", SCHEDULER, "disk=nvme", "nvme"),
    "taint": in_pod("", SCHEDULER, "taint team", "key: team", NODE),
    "storage class": in_pod(VOLUME, SCHEDULER, "StorageClass fast", "fast", CLAIM),
    "no claim": in_pod(VOLUME, SCHEDULER, "data does not exist", "claimName"),
    "scheduler": in_pod("schedulerName: volcano", SCHEDULER, "volcano", "volcano"),
    "node name": in_pod("nodeName: gone", KUBELET, "gone", "nodeName"),
    "Secret": in_container("envFrom: [{secretRef: {name: db}}]", KUBELET, '"db"', "secretRef"),
    "key": in_container(
        "env: [{name: A, valueFrom: {configMapKeyRef: {name: settings, key: size}}}]",
        *(KUBELET, "key size", "key: size", SETTINGS),
    ),
    "volume": in_container(
        "volumeMounts: [{name: v, mountPath: /v}]\n      volumes: [{name: v, configMap: {name: c}}]",
        *(KUBELET, '"c"', "configMap"),
    )._replace(old="#container\n        ports:\n        - containerPort: 8080"),
    "exit": Fault(
        "example/shop:1",
        'busybox\n        command: [sh, -c, "exit 3"]',
        KUBELET,
        "code 3",
        "exit 3",
    ),
    "tag": Fault("example/shop:1", "nginx:lastest", KUBELET, "nginx:lastest", "lastest"),
    "selector": Fault("shop  # selector", "shpo", SLICES, "app=shpo", "shpo"),
    "port name": Fault("targetPort: 8080", "targetPort: http", SLICES, "http", "targetPort"),
    "port": Fault("targetPort: 8080", "targetPort: 8111", "client", "8111", "8111"),
    "policy": in_pod("", "client", "lockdown", "podSelector", POLICY),
    "local": Fault(
        "#service", "internalTrafficPolicy: Local", "kube-proxy", "Local", "TrafficPolicy"
    ),
}
