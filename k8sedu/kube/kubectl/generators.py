"""The manifests behind `kubectl create deployment web --image=nginx`, as plain documents.

A generator returns the few fields that such an object needs. Labels and selector are derived from
the name, the container's name from its image.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/create (create_deployment.go and similar
files), cmd/run/run.go.
"""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.selectors import parse
from k8sedu.kube.kubectl import roles
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.flags import pairs
from k8sedu.kube.kubectl.ingresses import ingress
from k8sedu.kube.kubectl.plain_data import config_map, secret
from k8sedu.kube.kubectl.setting import NO_QUANTITY
from k8sedu.kube.kubectl.targets import get_named_object, targets
from k8sedu.kube.kubelet.registry import short_name

type Document = dict[str, Any]
SERVICES = {
    "clusterip": "ClusterIP",
    "nodeport": "NodePort",
    "loadbalancer": "LoadBalancer",
    "externalname": "ExternalName",
}


class Generator(NamedTuple):
    """The function that creates an object from a command line, and its flags."""

    document: Callable[[Call, str], Document]
    flags: str = ""
    short: str = ""
    failure: str = ""
    """The text before the server's error message."""


def _drop_empty(fields: Document) -> Document:
    return {name: value for name, value in fields.items() if value}


def container(name: str, image: str, **more: Any) -> Document:
    """Return a container; empty fields are left out."""
    return {"name": name, "image": image, "resources": {}, **_drop_empty(more)}


def require_flag(call: Call, flag: str) -> str:
    """Return the value of a required flag.

    Raises:
        CommandError: the flag is missing.
    """
    if not call.text(flag):
        raise CommandError(f'required flag(s) "{flag}" not set')
    return call.text(flag)


def after_dashes(call: Call) -> list[str]:
    """Return the words after `--`: the command of a container."""
    return list(call.words[int(call.text("--")) :]) if "--" in call.flags else []


def named_after(image: str) -> str:
    """Return the default name of a container, which is derived from its image.

    >>> named_after("docker.io/jocatalin/kubernetes-bootcamp:v2"), named_after("redis@sha256:123")
    ('kubernetes-bootcamp', 'redis')
    """
    return short_name(image).replace("_", "-").lower()


def deployment(call: Call, name: str) -> Document:
    """Return a Deployment with one container per image."""
    require_flag(call, "image")
    containers = [container(named_after(image), image) for image in call.texts("image")]
    if "port" in call.flags:
        containers[0]["ports"] = [{"containerPort": call.number("port")}]
    if command := after_dashes(call):
        if len(containers) > 1:
            raise CommandError("cannot specify multiple --image options and command")
        containers[0]["command"] = command
    app = {"app": name}
    template = {"metadata": {"labels": app}, "spec": {"containers": containers}}
    spec = {
        "replicas": call.number("replicas", 1),
        "selector": {"matchLabels": app},
        "strategy": {},
        "template": template,
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"labels": app},
        "spec": spec,
        "status": {},
    }


def _build_job_spec(call: Call, name: str, restart: str) -> Document:
    """Return the Pod template of a Job."""
    containers = [container(name, require_flag(call, "image"), command=after_dashes(call))]
    return {
        "template": {"metadata": {}, "spec": {"containers": containers, "restartPolicy": restart}}
    }


def job(call: Call, name: str) -> Document:
    """Return a Job, from an image or from an existing CronJob."""
    if ("from" in call.flags) == ("image" in call.flags):
        raise CommandError("either --image or --from must be specified")
    if "image" in call.flags:
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "spec": _build_job_spec(call, name, "Never"),
            "status": {},
        }
    (target,) = targets([call.text("from")])
    if target.cls.KIND != "CronJob":
        raise CommandError(f"from must be an existing cronjob: {call.text('from')}")
    source = get_named_object(call, target.cls, target.name)
    owner = {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "name": source.name,
        "uid": source.metadata.uid,
        "controller": True,
    }
    template = plain(source.spec.job_template)
    metadata = template.get("metadata") or {}
    annotations = {
        **(metadata.get("annotations") or {}),
        "cronjob.kubernetes.io/instantiate": "manual",
    }
    labels = {"labels": metadata["labels"]} if metadata.get("labels") else {}
    metadata = {"annotations": annotations, **labels, "ownerReferences": [owner]}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": metadata,
        "spec": template["spec"],
        "status": {},
    }


def cron_job(call: Call, name: str) -> Document:
    """Return a CronJob."""
    template = {
        "metadata": {"name": name},
        "spec": _build_job_spec(call, name, call.text("restart", "OnFailure")),
    }
    spec = {"schedule": require_flag(call, "schedule"), "jobTemplate": template}
    return {"apiVersion": "batch/v1", "kind": "CronJob", "spec": spec, "status": {}}


def service(call: Call, name: str) -> Document:
    """Return a Service of one of the four types; the Service selects Pods whose `app` label equals
    the Service's name.
    """
    kind = SERVICES[call.words[0]]
    spec: Document = {"selector": {"app": name}, "type": kind}
    ports = [_parse_port(text) for text in call.texts("tcp")]
    if kind == "ExternalName":
        spec["externalName"] = require_flag(call, "external-name")
    elif call.text("clusterip"):
        spec["clusterIP"] = call.text("clusterip")
    elif not ports:
        raise CommandError("at least one tcp port specifier must be provided")
    if ports:
        spec["ports"] = ports
        if "node-port" in call.flags:
            ports[0]["nodePort"] = call.number("node-port")
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"labels": {"app": name}},
        "spec": spec,
        "status": {"loadBalancer": {}},
    }


def _parse_port(text: str) -> Document:
    """Return a port from `--tcp`: `80`, or `80:8080` if the target port differs."""
    port, _, target = text.partition(":")
    if not port.isdecimal():
        raise CommandError(f'strconv.ParseUint: parsing "{port}": invalid syntax')
    target_port = target or port
    return {
        "name": text.replace(":", "-"),
        "protocol": "TCP",
        "port": int(port),
        "targetPort": int(target_port) if target_port.isdecimal() else target_port,
    }


def quota(call: Call, _: str) -> Document:
    """Return a ResourceQuota."""
    hard = dict(pairs(call.texts("hard"), NO_QUANTITY))
    spec = _drop_empty({"hard": hard, "scopes": list(call.texts("scopes"))})
    return {"apiVersion": "v1", "kind": "ResourceQuota", "spec": spec, "status": {}}


def _parse_selector(text: str) -> Document:
    """Return a selector in the form that manifests use.

    >>> _parse_selector("app=web,tier in (a,b),!old")["matchExpressions"][1]
    {'key': 'old', 'operator': 'DoesNotExist'}
    """
    labels = {}
    expressions = []
    for key, operator, values in parse(text).requirements:
        if operator == "In" and len(values) == 1:
            labels[key] = values[0]
        else:
            expressions.append(
                {"key": key, "operator": operator} | ({"values": list(values)} if values else {})
            )
    return _drop_empty({"matchLabels": labels, "matchExpressions": expressions})


def disruption_budget(call: Call, _: str) -> Document:
    """Return a PodDisruptionBudget."""
    if not call.text("selector"):
        raise CommandError("a selector must be specified")
    selector = _parse_selector(call.text("selector"))
    flag_values = {
        "minAvailable": call.text("min-available"),
        "maxUnavailable": call.text("max-unavailable"),
    }
    amounts = {
        field: int(value) if value.isdecimal() else value
        for field, value in flag_values.items()
        if value
    }
    if len(amounts) == 2:
        raise CommandError("min-available and max-unavailable cannot be both specified")
    if not amounts:
        raise CommandError("one of min-available or max-unavailable must be specified")
    spec = amounts | {"selector": selector}
    status = dict.fromkeys(
        ("disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"), 0
    )
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "spec": spec,
        "status": status,
    }


def priority_class(call: Call, _: str) -> Document:
    """Return a PriorityClass."""
    fields = {
        "apiVersion": "scheduling.k8s.io/v1",
        "kind": "PriorityClass",
        "description": call.text("description"),
        "globalDefault": call.has("global-default"),
        "preemptionPolicy": call.text("preemption-policy", "PreemptLowerPriority"),
    }
    return {"value": call.number("value"), **_drop_empty(fields)}


DATA = "from-literal= from-file= from-env-file= append-hash "
RULES = "verb= resource= resource-name= "
BINDING_FLAGS = "user= group= serviceaccount= clusterrole= "
GENERATORS: Mapping[str, Generator] = {
    "clusterrole": Generator(
        roles.cluster_role,
        RULES + "non-resource-url= aggregation-rule=",
        "",
        "failed to create clusterrole",
    ),
    "clusterrolebinding": Generator(
        roles.cluster_role_binding, BINDING_FLAGS, "", "failed to create clusterrolebinding"
    ),
    "configmap": Generator(config_map, DATA, "cm", "failed to create configmap"),
    "cronjob": Generator(cron_job, "image= schedule= restart=", "cj", "failed to create cronjob"),
    "deployment": Generator(
        deployment, "image= replicas,r=# port=#", "deploy", "failed to create deployment"
    ),
    "ingress": Generator(
        ingress, "rule= class= default-backend= annotation=", "ing", "failed to create ingress"
    ),
    "job": Generator(job, "image= from=", "", "failed to create job"),
    "namespace": Generator(
        lambda *_: {"apiVersion": "v1", "kind": "Namespace", "spec": {}, "status": {}}, "", "ns"
    ),
    "poddisruptionbudget": Generator(
        disruption_budget,
        "selector= min-available= max-unavailable=",
        "pdb",
        "failed to create poddisruptionbudgets",
    ),
    "priorityclass": Generator(
        priority_class,
        "value=# description= global-default preemption-policy=",
        "pc",
        "failed to create priorityclass",
    ),
    "quota": Generator(quota, "hard= scopes=", "resourcequota", "failed to create quota"),
    "role": Generator(roles.role, RULES),
    "rolebinding": Generator(
        roles.role_binding, BINDING_FLAGS + "role=", "", "failed to create rolebinding"
    ),
    "secret": Generator(
        secret,
        DATA + "type= cert= key= docker-server= docker-username= docker-password= docker-email=",
        "",
        "failed to create secret",
    ),
    "service": Generator(
        service, "tcp= node-port=# clusterip= external-name=", "svc", "failed to create {} service"
    ),
    "serviceaccount": Generator(
        lambda *_: {"apiVersion": "v1", "kind": "ServiceAccount"},
        "",
        "sa",
        "failed to create serviceaccount",
    ),
}
"""Kind → how it is created."""
