"""The search for errors in a served cluster: random commands and faults must not raise any.

The supervisor would keep the cluster running, but each error that it reports is one to correct.
`make nightly` tries more and longer sessions.
"""

from random import Random

import pytest

from k8sedu.errors import K8sEduError
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.supervisor import Supervisor
from k8sedu.kube.sim.settings import Settings

READER = "while true; do cat /etc/c/a; echo $X; sleep 1; done"
FILES = {
    "sts.yaml": """\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: c, image: "redis:7", volumeMounts: [{name: d, mountPath: /data}]}]}
  volumeClaimTemplates:
  - metadata: {name: d}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
""",
    "reader.yaml": f"""\
apiVersion: v1
kind: Pod
metadata: {{name: reader, labels: {{app: web}}}}
spec:
  containers:
  - name: c
    image: busybox
    command: [sh, -c, "{READER}"]
    env: [{{name: X, valueFrom: {{configMapKeyRef: {{name: c, key: a, optional: true}}}}}}]
    volumeMounts: [{{name: c, mountPath: /etc/c}}]
  volumes: [{{name: c, configMap: {{name: c}}}}]
""",
    "daemon.yaml": """\
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logs}
spec:
  selector: {matchLabels: {app: logs}}
  template: {metadata: {labels: {app: logs}}, spec: {containers: [{name: c, image: "fluentd:1"}]}}
""",
    "probed.yaml": """\
apiVersion: v1
kind: Pod
metadata: {name: probed, labels: {app: web}}
spec:
  initContainers:
  - {name: first, image: busybox, command: [sh, -c, "sleep 2; echo hello > /w/index.html"],
     volumeMounts: [{name: w, mountPath: /w}]}
  - {name: side, image: busybox, restartPolicy: Always, command: [sh, -c, "sleep 30"]}
  containers:
  - name: c
    image: nginx
    resources: {requests: {cpu: 100m, memory: 50Mi}, limits: {cpu: 200m, memory: 100Mi}}
    livenessProbe: {httpGet: {path: /, port: 80}, periodSeconds: 2}
    readinessProbe: {exec: {command: [cat, /usr/share/nginx/html/ready]}, periodSeconds: 1}
    lifecycle: {preStop: {exec: {command: [sh, -c, "sleep 2"]}}}
    volumeMounts: [{name: w, mountPath: /usr/share/nginx/html}]
  volumes: [{name: w, emptyDir: {}}]
""",
    "rules.yaml": """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-friends}
spec: {podSelector: {matchLabels: {app: web}}, ingress: [{from: [{podSelector: {}}]}]}
---
apiVersion: v1
kind: LimitRange
metadata: {name: sizes}
spec: {limits: [{type: Container, default: {cpu: 500m}, defaultRequest: {cpu: 50m}}]}
""",
    "shirts.yaml": """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shirts.stable.example.com}
spec:
  group: stable.example.com
  scope: Namespaced
  names: {plural: shirts, singular: shirt, kind: Shirt}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
""",
    "shirt.yaml": """\
apiVersion: stable.example.com/v1
kind: Shirt
metadata: {name: blue, finalizers: [example.com/iron]}
spec: {color: blue}
""",
}
COMMANDS = (
    "apply -f sts.yaml",
    "apply -f reader.yaml",
    "apply -f daemon.yaml",
    "apply -f probed.yaml",
    "apply -f rules.yaml",
    "apply -f shirts.yaml",
    "apply -f shirt.yaml",
    "create configmap c --from-literal=a={n}",
    "create deployment web --image=nginx:1.2{n} --replicas={n}",
    "create job once --image=busybox -- sh -c 'sleep {n}; exit {n}'",
    "create cronjob often --image=busybox --schedule='* * * * *' -- date",
    "create quota q --hard=pods={n},configmaps={n}",
    "create namespace other",
    "create poddisruptionbudget p --selector=app=web --min-available={n}",
    "create secret generic s --from-literal=k={n}",
    "create ingress front --rule='example.com/*=web:80'",
    "create job again --from=cronjob/often",
    "create serviceaccount robot",
    "create rolebinding robots --clusterrole=view --serviceaccount=default:robot",
    "expose deployment web --port=80",
    "expose deployment web --port=80 --type=NodePort --name=open",
    "autoscale deployment web --min=1 --max={n}",
    "set image deployment/web nginx=nginx:1.3{n}",
    "set env deployment/web A={n}",
    "set resources deployment/web --requests=cpu={n},memory={n}Gi",
    "set resources statefulset/db --limits=memory={n}0Mi",
    "set serviceaccount deployment/web robot",
    "scale deployment/web --replicas={n}",
    "scale statefulset/db --replicas={n}",
    "rollout restart deployment/web",
    "rollout undo deployment/web",
    "rollout pause deployment/web",
    "rollout resume deployment/web",
    'patch deployment web --type=json -p \'[{{"op": "remove", "path": "/spec/template"}}]\'',
    'patch deployment web -p \'{{"spec": {{"strategy": {{"type": "Recreate"}}}}}}\'',
    'patch pvc d-db-0 -p \'{{"spec": {{"resources": {{"requests": {{"storage": "{n}Gi"}}}}}}}}\'',
    'patch cronjob often -p \'{{"spec": {{"suspend": true}}}}\'',
    'patch shirt blue --type=merge -p \'{{"metadata": {{"finalizers": null}}}}\'',
    "label pods --all app=other{n} --overwrite",
    "label nodes node-1 disk=ssd{n} --overwrite",
    "taint nodes node-1 a=b:NoExecute --overwrite",
    "taint nodes node-1 a-",
    "cordon node-2",
    "uncordon node-2",
    "drain node-2 --force --ignore-daemonsets --delete-emptydir-data",
    "exec reader -- sh -c 'echo {n} > /tmp/a; cat /tmp/a /etc/c/a'",
    "exec probed -- sh -c 'touch /usr/share/nginx/html/ready'",
    "exec probed -- rm /usr/share/nginx/html/index.html",
    "exec probed -- kill 1",
    "debug probed --image=busybox -- sleep {n}",
    "run script{n} --image=busybox -- sh -c 'f() {{ sleep {n}; }}; while f; do date; done >/l & wait'",
    "run db --image=mysql:8",
    "delete leases --all -n kube-node-lease",
    "create clusterrole sum --aggregation-rule=app=other{n}",
    "label clusterroles --all app=other{n} --overwrite",
    "logs reader",
    "logs deployment/web --all-containers",
    "top pods",
    "delete pod db-{n} --force",
    "delete pod reader --force",
    "delete pods --all --force",
    "delete pods -l app=web",
    "delete configmap c",
    "delete pvc --all",
    "delete quota q",
    "delete crd shirts.stable.example.com",
    "delete service web",
    "delete serviceaccount --all",
    "delete networkpolicy,limitrange --all",
    "delete namespace other",
    "delete job once",
    "delete deployment web --cascade=orphan",
    "delete deployment web",
    "delete statefulset db",
    "delete daemonset logs",
    "delete node node-2",
)
FAULTS = (
    "stop {t} until {s}s",
    "cut off node-1 until {s}s",
    "fill disk of node-1 until {s}s",
    "image nginx:1.2{n} crashes",
)
TARGETS = (
    "kube-scheduler",
    "kube-controller-manager",
    "kube-apiserver",
    "node-1",
    "kubelet/node-2",
)


def search(seed: int, *, commands: int) -> list[str]:
    """Run random commands, and return what was typed if the supervisor has reported an error, with
    the error in the last line.
    """
    rng, said, typed = Random(seed), list[str](), list[str]()
    settings = Settings(nodes=2, requests_per_s=1, start_ms=500, system_objects=True)
    live = LiveCluster(settings, seed=seed, files=FILES, clock_ms=rng.randrange(10**10) * 1_000)
    Supervisor(live.cluster, said.append)
    for _ in range(commands):
        until_us = live.now_us + rng.randrange(12_000_000)
        values = {"n": rng.randrange(4), "t": rng.choice(TARGETS), "s": until_us // 10**6 + 9}
        if rng.random() < 0.1:
            line = rng.choice(FAULTS).format(**values)
            try:
                live.go_on([f"at {live.now_us // 1_000 + 1}ms {line}"], until_us=until_us + 10_000)
            except K8sEduError:  # the fault does not apply now, as in the server's window
                continue
        else:
            line = rng.choice(COMMANDS).format(**values)
            live.type(line)
            live.go_on(until_us=until_us)
        typed.append(f"{live.now_us / 1e6:.3f} {line}")
        if said:
            return [*typed, said[0]]
    live.type("create deployment last --image=nginx -n kube-public")
    live.go_on(until_us=live.now_us + 60_000_000)
    return [] if live.now_us > 0 and not said else [*typed, *said]


@pytest.mark.parametrize("seed", [3])
def test_random_commands_raise_no_error(seed: int) -> None:
    """Whatever is typed, every part of the cluster continues."""
    assert search(seed, commands=20) == []


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(1_000, 1_020))
def test_many_random_commands_raise_no_error(seed: int) -> None:
    """The same holds for longer sessions."""
    assert search(seed, commands=150) == []
