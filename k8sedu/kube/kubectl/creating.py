"""Commands that create an object from one line: `create deployment`, `run`, `expose`, `autoscale`.

Each builds a short manifest and sends it. With `--dry-run=client -o yaml` you see the manifest
instead, which is a quick way to start a file of your own.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/create, cmd/run, cmd/expose, cmd/autoscale.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.errors import AlreadyExistsError, ApiError, CommandError
from k8sedu.kube.api.kinds import SCALABLE, group
from k8sedu.kube.api.objects.meta import ApiObject, LabelSelector
from k8sedu.kube.api.patches import PATCHES
from k8sedu.kube.api.quantity import Quantity, QuantityError
from k8sedu.kube.apiserver.printing.pod_specs import spec_of
from k8sedu.kube.kubectl.applying import create_object
from k8sedu.kube.kubectl.authorizing import NoResourceError
from k8sedu.kube.kubectl.call import Call, Command, Note, OutputItem
from k8sedu.kube.kubectl.changing import each_found
from k8sedu.kube.kubectl.flags import pairs
from k8sedu.kube.kubectl.generators import (
    GENERATORS,
    SERVICES,
    Document,
    after_dashes,
    container,
    required,
)
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.problems import FailedError
from k8sedu.kube.kubectl.roles import odd_verbs
from k8sedu.text.json_input import loads

IMAGE = re.compile(r"[\w.-]+(:\d+)?(/[\w.-]+)*(:[\w][\w.-]*)?(@\w+:\w+)?")
KINDED = {"service": tuple(SERVICES), "secret": ("docker-registry", "generic", "tls")}
"""Kinds for which `create` also requires a type."""
SEE_RUN = "See 'kubectl run -h' for help and examples"
NO_SELECTOR = "couldn't retrieve selectors via --selector flag or introspection"
NO_LABEL = "unexpected label spec: {}"
NO_FALLBACK = (
    "failed to create autoscaling/v2 HPA and the configuration is incompatible with autoscaling/v1:"
    " empty input"
)
"""The error for an existing autoscaler: kubectl 1.35 retries with v1, which needs `--cpu`."""
CPU_PERCENT = (
    "Flag --cpu-percent has been deprecated, Use --cpu with percentage or resource quantity format "
    "(e.g., '70%' for utilization or '500m' for milliCPU)."
)


def _words_before_dashes(call: Call) -> tuple[str, ...]:
    """Return the arguments before `--`, whose position is stored like a flag."""
    return call.words[: call.number("--", len(call.words))]


def _qualify_kind(api_object: ApiObject) -> str:
    """Return an object's kind with its API group, such as `Deployment.apps`."""
    api_group = group(type(api_object))
    return f"{api_object.KIND}.{api_group}" if api_group else api_object.KIND


def creating(kind: str) -> Command:
    """Return the command `create KIND NAME`."""
    generator = GENERATORS[kind]

    def create(call: Call) -> Iterator[OutputItem]:
        """Create one object by its name."""
        words = _words_before_dashes(call)
        types = KINDED.get(kind, ())
        if types and (not words or words[0] not in types):
            raise CommandError(f"create {kind} needs a type, expected one of {', '.join(types)}")
        if kind == "deployment":
            required(call, "image")
        names = words[1:] if types else words
        if len(names) != 1:
            subcommand = f"{kind} {words[0]}" if types else kind
            raise CommandError(
                f"exactly one NAME is required, got {len(names)}\n"
                f"See 'kubectl create {subcommand} -h' for help and examples"
            )
        try:
            document = generator.document(call, words[-1])
        except NoResourceError as error:
            yield Note(str(error), is_failure=True)
            return
        yield from map(Note, odd_verbs(call))
        try:
            yield from report_change(call, _made(call, document, words[-1]), "created")
        except ApiError as error:
            if not generator.failure:
                raise
            raise FailedError(generator.failure.format(SERVICES.get(words[0], "")), error) from None

    return create


def _made(call: Call, document: Document, name: str) -> ApiObject:
    """Create an object with this name, in the namespace of the command."""
    metadata = {"name": name, **document.get("metadata", {})}
    if call.text("namespace") and document["kind"] != "Namespace":
        metadata["namespace"] = call.text("namespace")
    return create_object(call, document | {"metadata": metadata})


def run(call: Call) -> Iterator[OutputItem]:
    """Create a Pod that no controller manages; with `--expose`, also create a Service for it."""
    words = _words_before_dashes(call)
    if "image" in call.flags and not call.text("image"):
        raise CommandError("--image is required")
    required(call, "image")
    if not words:
        raise CommandError("NAME is required for run\nSee 'kubectl run -h' for help and examples")
    name = words[0]
    image = required(call, "image")
    restart = call.text("restart", "Always")
    if IMAGE.fullmatch(image) is None:
        raise CommandError(f'Invalid image name "{image}": invalid reference format')
    if restart not in {"Always", "OnFailure", "Never"}:
        raise CommandError(f"invalid restart policy: {restart}\n{SEE_RUN}")
    if call.has("tty") and not call.has("stdin"):
        raise CommandError(f"-i/--stdin is required for containers with -t/--tty=true\n{SEE_RUN}")
    if call.has("rm") and not call.has("attach") and not call.has("stdin"):
        raise CommandError(f"--rm should only be used for attached containers\n{SEE_RUN}")
    if call.has("expose") and "port" not in call.flags:
        raise CommandError(f"--port must be set when exposing a service\n{SEE_RUN}")
    labels = dict(pairs(call.texts("labels"), NO_LABEL)) or {"run": name}
    notes = dict(
        pairs(call.flags.get("annotations", ()), "{} is an invalid annotation, expected key=value")
    )
    main = _container(call, name, image, [*words[1:], *after_dashes(call)])
    spec = {"containers": [main], "dnsPolicy": "ClusterFirst", "restartPolicy": restart}
    metadata = {"labels": labels} | ({"annotations": notes} if notes else {})
    document: Document = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": metadata,
        "spec": spec,
        "status": {},
    }
    if call.has("expose"):
        port = {"port": call.number("port"), "protocol": "TCP", "targetPort": call.number("port")}
        service = {
            "apiVersion": "v1",
            "kind": "Service",
            "spec": {"ports": [port], "selector": labels},
            "status": {"loadBalancer": {}},
        }
        yield from report_change(call, _made(call, service, name), "created")
        yield from ("---", "---") if call.text("output") == "yaml" else ()
    yield from report_change(call, _made(call, _overridden(call, document), name), "created")


def _container(call: Call, name: str, image: str, words: list[str]) -> Document:
    """Return the only container of a Pod that `run` creates."""
    ports = [{"containerPort": call.number("port")}] if "port" in call.flags else []
    env = [
        {"name": variable, "value": value}
        for variable, value in pairs(call.flags.get("env", ()), "invalid env: {}")
    ]
    more = {
        "imagePullPolicy": call.text("image-pull-policy"),
        "securityContext": {"privileged": True} if call.has("privileged") else {},
    }
    return container(
        name,
        image,
        **{"command" if call.has("command") else "args": words},
        env=env,
        ports=ports,
        **more,
    )


def _overridden(call: Call, document: Document) -> Document:
    """Return a document merged with the JSON of `--overrides`."""
    if "overrides" not in call.flags:
        return document
    try:
        patch = loads(call.text("overrides"))
    except json.JSONDecodeError as error:
        raise CommandError(
            f'--overrides is not valid JSON: {error}, expected an object such as {{"spec":{{…}}}}'
        ) from None
    patch_type = "strategic" if call.text("override-type") == "strategic" else "merge"
    changed: Document = PATCHES[patch_type](document, patch)
    return changed


def expose(call: Call) -> Iterator[OutputItem]:
    """Create a Service for the Pods of an object."""

    def change(each: Any) -> Iterator[OutputItem]:
        if strange := [port for port in call.texts("port") if not port.isdecimal()]:
            raise CommandError(f'strconv.Atoi: parsing "{strange[0]}": invalid syntax')
        ports = [int(port) for port in call.texts("port")] or _ports_of(each)
        if not ports and call.text("cluster-ip") != "None":
            raise CommandError("couldn't find port via --port flag or introspection")
        to = call.text("target-port")
        target = int(to) if to.isdecimal() else to
        port_list: list[Document] = [
            {"port": port, "protocol": call.text("protocol", "TCP"), "targetPort": target or port}
            for port in ports
        ]
        if len(port_list) > 1:
            port_list = [
                {"name": f"port-{place}", **port} for place, port in enumerate(port_list, 1)
            ]
        spec = {"selector": _selector_of(call, each), "ports": port_list}
        given: Document = {
            "type": call.text("type"),
            "clusterIP": call.text("cluster-ip"),
            "externalIPs": list(call.texts("external-ip")),
            "sessionAffinity": call.text("session-affinity"),
            "loadBalancerIP": call.text("load-balancer-ip"),
        }
        spec |= {name: value for name, value in given.items() if value}
        labels = dict(pairs(call.texts("labels"), NO_LABEL)) or dict(each.labels)
        metadata = {"labels": labels} if labels else {}
        document = {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": metadata,
            "spec": spec,
            "status": {"loadBalancer": {}},
        }
        yield from report_change(
            call, _made(call, document, call.text("name") or each.name), "exposed"
        )

    # here --selector sets the Service's selector, and does not select objects
    chosen = {name: values for name, values in call.flags.items() if name != "selector"}
    return each_found(call._replace(flags=chosen), call.words, change)


def _ports_of(each: Any) -> list[int]:
    """Return the ports that an object itself defines."""
    if each.KIND == "Service":
        return [port.port for port in each.spec.ports]
    return [
        port.container_port for container in spec_of(each).containers for port in container.ports
    ]


def _selector_of(call: Call, each: Any) -> dict[str, str]:
    """Return the labels that select the Pods of an object."""
    if call.text("selector"):
        return dict(pairs(call.texts("selector"), NO_LABEL))
    if each.KIND not in {"Pod", "Service", "ReplicationController", "ReplicaSet", "Deployment"}:
        raise CommandError(f"cannot expose a {_qualify_kind(each)}")
    chosen = each.labels if each.KIND == "Pod" else each.spec.selector
    if isinstance(chosen, LabelSelector) and chosen.match_expressions:
        raise CommandError(
            f"{NO_SELECTOR}: couldn't convert expressions to map-based selector format"
        )
    labels = dict(chosen.match_labels if isinstance(chosen, LabelSelector) else chosen or {})
    if not labels:
        raise CommandError(f"{NO_SELECTOR}: the object has no labels and cannot be exposed")
    return labels


def autoscale(call: Call) -> Iterator[OutputItem]:
    """Create an autoscaler that sets the number of Pods."""
    least = call.number("min", -1)
    most = call.number("max")
    if "max" not in call.flags:
        raise CommandError('required flag(s) "max" not set')
    if most < 1:
        raise CommandError(f"--max=MAXPODS is required and must be at least 1, max: {most}")
    if least > most:
        raise CommandError(
            f"--max=MAXPODS must be larger or equal to --min=MINPODS, max: {most}, min: {least}"
        )
    if "cpu-percent" in call.flags:
        yield Note(CPU_PERCENT)
        if "cpu" in call.flags:
            raise CommandError("--cpu-percent and --cpu are mutually exclusive")
    cpu = call.text("cpu") or (
        f"{call.text('cpu-percent')}%" if "cpu-percent" in call.flags else ""
    )
    metrics = [
        _metric(name, asked, unit)
        for name, asked, unit in (("cpu", cpu, "m"), ("memory", call.text("memory"), "Mi"))
        if asked
    ]

    def change(each: ApiObject) -> Iterator[OutputItem]:
        if type(each) not in SCALABLE:
            version = each.API_VERSION if group(type(each)) else f"/{each.API_VERSION}"
            why = (
                f"could not find scale subresource for {version}, Resource={each.RESOURCE} in"
                " discovery information"
            )
            raise CommandError(f"cannot autoscale a {_qualify_kind(each)}: {why}")
        reference = {"apiVersion": each.API_VERSION, "kind": each.KIND, "name": each.name}
        spec = {"scaleTargetRef": reference, "maxReplicas": most} | (
            {"minReplicas": least} if least > 0 else {}
        )
        spec |= {"metrics": metrics} if metrics else {}
        document = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "spec": spec}
        try:
            made = _made(call, document, call.text("name") or each.name)
        except AlreadyExistsError as error:
            raise (error if cpu else CommandError(NO_FALLBACK)) from None
        yield from report_change(call, made, "autoscaled")

    yield from each_found(call, call.words, change)


def _metric(name: str, asked: str, unit: str) -> Document:
    """Return the target for a resource: a percentage of the request, or an amount; a number without
    a unit counts in the smallest unit.
    """
    try:
        amount = Quantity(f"{asked}{unit}" if asked.isdecimal() else asked.removesuffix("%"))
    except QuantityError:
        raise CommandError(f"invalid resource {name} value: {asked}") from None
    target: Document = {"type": "AverageValue", "averageValue": str(amount)}
    if asked.endswith("%"):
        target = {"type": "Utilization", "averageUtilization": int(asked[:-1])}
    return {"type": "Resource", "resource": {"name": name, "target": target}}
