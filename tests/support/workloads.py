"""Small manifests of workloads, as dicts."""


def template(name, cpu=None, *, container=(), **spec):
    """Return the template of Pods with the label `app`, and one container."""
    resources = {"resources": {"requests": {"cpu": cpu}}} if cpu else {}
    main = {"name": "main", "image": f"{name}:1", **resources, **dict(container)}
    return {"metadata": {"labels": {"app": name}}, "spec": {"containers": [main], **spec}}


def document(kind, name, version="v1", **fields):
    """Return any object."""
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def workload(kind, pods, **spec):
    """Return a workload of any kind for a template, or a bare Pod."""
    labels = pods["metadata"]["labels"]
    name = labels["app"]
    if kind == "Pod":
        return document(kind, name, spec=pods["spec"], metadata={"name": name, "labels": labels})
    if kind == "Job":
        pods = {**pods, "spec": {**pods["spec"], "restartPolicy": "Never"}}
        return document(kind, name, "batch/v1", spec={"template": pods, **spec})
    spec |= {"selector": {"matchLabels": labels}, "template": pods}
    return document(kind, name, "apps/v1", spec=spec)


def deployment(name, replicas, cpu=None, **pod_spec):
    """Return a Deployment."""
    return workload("Deployment", template(name, cpu, **pod_spec), replicas=replicas)


def priority_class(name, value, **fields):
    """Return a PriorityClass."""
    return document("PriorityClass", name, "scheduling.k8s.io/v1", value=value, **fields)


def limit_range(**limits):
    """Return a LimitRange for containers."""
    return document("LimitRange", "limits", spec={"limits": [{"type": "Container", **limits}]})


def runtime_class(name, **fields):
    """Return a RuntimeClass."""
    return document("RuntimeClass", name, "node.k8s.io/v1", handler=name, **fields)
