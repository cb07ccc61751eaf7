"""A Deployment `web` behind a Service, and what becomes of its customers."""

from collections import Counter

from k8sedu import kube
from k8sedu.kube.customers.records import list_customers, list_reports

WEB = "default/web"
SECOND_US = 1_000_000
MANIFEST = """
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  replicas: {pods}
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      containers: [{first}{{name: web, image: "{image}", {container}}}]
      {pod}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec: {{selector: {{app: web}}, ports: [{{port: 80}}], {service}}}
"""


def write_shop(*, pods=3, image="web:1", container="", first="", pod="", service=""):
    """Return the manifests with more fields. `first` is a container that precedes the server."""
    first = f"{first}, " if first else ""
    return MANIFEST.format(
        pods=pods, image=image, container=container, first=first, pod=pod, service=service
    )


def run_shop(script, seconds, *, settings=None, **fields):
    """Run the shop without frames, and without the clients inside the cluster."""
    settings = {"frames": False, "requests_per_s": 0, **(settings or {})}
    return kube.simulate(write_shop(**fields), script, duration=f"{seconds}s", **settings)


def select_customers(run, since_s=0, until_s=10**6):
    """Return the customers who arrive in a period, except those who still wait at the end."""
    return [
        row
        for row in list_customers(run, WEB)
        if since_s <= row.arrival_us / SECOND_US < until_s and row.outcome != "waiting"
    ]


def count_losses(run, *period_s):
    """Return outcome and cause → the number of lost customers."""
    rows = select_customers(run, *period_s)
    return Counter((row.outcome, row.cause) for row in rows if row.outcome != "answered")


def count_answers(run, *period_s):
    """Return Pod → the number of customers that it has answered."""
    return Counter(row.pod for row in select_customers(run, *period_s) if row.outcome == "answered")


def list_stops(run):
    """Return the ends of the containers that customers have reached."""
    return [stop for report in list_reports(run) for stop in report.stops]
