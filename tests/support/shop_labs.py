"""The shops on which tests and benchmarks open `run.lab("shop")`."""

from functools import cache

from k8sedu import kube, service
from k8sedu.trace import Trace

MANIFEST = """\
# the shop
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
      - name: web
        image: web:1
        ports: [{containerPort: 80}]
        livenessProbe:
          httpGet: {path: /, port: 80}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80}]
"""
CUSTOMERS = "customers to web: 18/s, each takes 100ms, timeout 2s, 1 retry"


@cache
def run_cluster_shop() -> Trace:
    """Return a Deployment of three Pods that is moderately busy."""
    return kube.simulate(MANIFEST, f"at 4s {CUSTOMERS}", duration="6s", seed=2)


@cache
def run_service_shop() -> Trace:
    """Return a Service with the same customers."""
    return service.simulate(f"at 0s {CUSTOMERS}", requests_per_s=0, keep_open=0, duration="2s")
