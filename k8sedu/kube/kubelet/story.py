"""An example with three Pods on one node, which shows most of what a kubelet does. The film and the
laboratory start with it.

`web` serves requests and writes files for its second container, and hangs after a while. `cache`
exceeds its memory limit. `batch` has no limit, so the node runs short of memory. `NOTES` is another
Pod, which has three kinds of volumes.
"""

WEB = """\
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  volumes: [{name: files, emptyDir: {}}]
  containers:
  - name: app
    image: app:1
    volumeMounts: [{name: files, mountPath: /var/log}]
    readinessProbe: {httpGet: {path: /ready, port: 8080}, periodSeconds: 2}
    livenessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 5}
    resources: {requests: {memory: 100Mi}, limits: {memory: 200Mi}}
  - name: logs
    image: logs:1
    volumeMounts: [{name: files, mountPath: /in}]
"""
"""The first Pod of a laboratory. Its two containers share a volume."""
CALM = "app: serves after 1s, answers 100 requests/s, uses 60Mi, stops after 2s"
"""The behavior of the Pod's containers until you change it."""
PODS = f"""\
{WEB}---
apiVersion: v1
kind: Pod
metadata: {{name: cache}}
spec:
  containers:
  - name: redis
    image: redis:8
    resources: {{requests: {{memory: 100Mi}}, limits: {{memory: 200Mi}}}}
---
apiVersion: v1
kind: Pod
metadata: {{name: batch}}
spec:
  containers: [{{name: report, image: "report:1"}}]
"""
BEHAVIOR = """\
app: serves after 1s, hangs at 30s, uses 60Mi, stops after 2s
redis: uses 60Mi, leaks 20Mi/s
report: uses 800Mi, leaks 10Mi/s
"""
LINES = ("at 48s create batch", "at 62s delete web")
MEMORY = "1Gi"
DURATION_S = 66

HUNG_POD = """\
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  volumes: [{name: logs, emptyDir: {}}]
  containers:
  - name: app
    image: app:1
    ports: [{containerPort: 8080}]
    volumeMounts: [{name: logs, mountPath: /var/log}]
    readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 2, failureThreshold: 2}
    livenessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 5, initialDelaySeconds: 5}
  - name: shipper
    image: shipper:1
    volumeMounts: [{name: logs, mountPath: /in}]
"""
HUNG_BEHAVIOR = "app: serves after 3s, hangs at 12s"
"""A Pod whose server hangs, until its liveness probe has it restarted."""

NOTES = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      volumes:
      - {name: pod, emptyDir: {}}
      - {name: node, hostPath: {path: /srv}}
      - {name: disk, persistentVolumeClaim: {claimName: disk}}
      containers:
      - name: app
        image: app:1
        volumeMounts:
        - {name: pod, mountPath: /pod}
        - {name: node, mountPath: /node}
        - {name: disk, mountPath: /disk}
      - name: logs
        image: logs:1
        volumeMounts: [{name: pod, mountPath: /in}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: disk}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: ebs.csi.aws.com
"""
"""A Pod with four places to store a file, each of which is kept for a different time. The container
`logs` sees one of them. The Pod needs a whole cluster, because it has a disk.
"""
