"""Commands that create an object from one line: `create deployment`, `run`, `expose`, `autoscale`.

Each builds a short manifest and sends it. With `--dry-run=client -o yaml` you see the manifest
instead, which is a quick way to start a file of your own.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/create, cmd/run, cmd/expose, cmd/autoscale.
"""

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
from k8sedu.kube.kubectl.changing import for_each_target
from k8sedu.kube.kubectl.flags import pairs
from k8sedu.kube.kubectl.generators import (
    GENERATORS,
    SERVICES,
    Document,
    after_dashes,
    container,
    require_flag,
)
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.problems import FailedError
from k8sedu.kube.kubectl.roles import warn_about_verbs
from k8sedu.text.json_input import loads

IMAGE = re.compile(r"[\w.-]+(:\d+)?(/[\w.-]+)*(:[\w][\w.-]*)?(@\w+:\w+)?")
"""An image reference, such as `registry:5000/shop/web:2@sha256:1234`."""
SUBTYPES_BY_KIND = {"service": tuple(SERVICES), "secret": ("docker-registry", "generic", "tls")}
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
        types = SUBTYPES_BY_KIND.get(kind, ())
        if types and (not words or words[0] not in types):
            raise CommandError(f"create {kind} needs a type, expected one of {', '.join(types)}")
        if kind == "deployment":
            require_flag(call, "image")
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
        yield from map(Note, warn_about_verbs(call))
        try:
            yield from report_change(call, _create_named(call, document, words[-1]), "created")
        except ApiError as error:
            if not generator.failure:
                raise
            # The message about a Service names its type, which is the first word.
            raise FailedError(generator.failure.format(SERVICES.get(words[0], "")), error) from None

    return create


def _create_named(call: Call, document: Document, name: str) -> ApiObject:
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
    require_flag(call, "image")
    if not words:
        raise CommandError("NAME is required for run\nSee 'kubectl run -h' for help and examples")
    name = words[0]
    image = require_flag(call, "image")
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
    annotations = dict(
        pairs(call.flags.get("annotations", ()), "{} is an invalid annotation, expected key=value")
    )
    main = _build_container(call, name, image, [*words[1:], *after_dashes(call)])
    spec = {"containers": [main], "dnsPolicy": "ClusterFirst", "restartPolicy": restart}
    metadata = {"labels": labels} | ({"annotations": annotations} if annotations else {})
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
        yield from report_change(call, _create_named(call, service, name), "created")
        yield from ("---", "---") if call.text("output") == "yaml" else ()
    yield from report_change(
        call, _create_named(call, _apply_overrides(call, document), name), "created"
    )


def _build_container(call: Call, name: str, image: str, words: list[str]) -> Document:
    """Return the only container of a Pod that `run` creates."""
    ports = [{"containerPort": call.number("port")}] if "port" in call.flags else []
    env = [
        {"name": variable, "value": value}
        for variable, value in pairs(call.flags.get("env", ()), "invalid env: {}")
    ]
    extra_fields = {
        "imagePullPolicy": call.text("image-pull-policy"),
        "securityContext": {"privileged": True} if call.has("privileged") else {},
    }
    return container(
        name,
        image,
        **{"command" if call.has("command") else "args": words},
        env=env,
        ports=ports,
        **extra_fields,
    )


def _apply_overrides(call: Call, document: Document) -> Document:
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

    def expose_object(api_object: Any) -> Iterator[OutputItem]:
        if invalid := [port for port in call.texts("port") if not port.isdecimal()]:
            raise CommandError(f'strconv.Atoi: parsing "{invalid[0]}": invalid syntax')
        ports = [int(port) for port in call.texts("port")] or _ports_of(api_object)
        # Only a headless Service needs no ports.
        if not ports and call.text("cluster-ip") != "None":
            raise CommandError("couldn't find port via --port flag or introspection")
        target_flag = call.text("target-port")
        target = int(target_flag) if target_flag.isdecimal() else target_flag
        port_list: list[Document] = [
            {"port": port, "protocol": call.text("protocol", "TCP"), "targetPort": target or port}
            for port in ports
        ]
        if len(port_list) > 1:
            # A Service with several ports must name each one.
            port_list = [
                {"name": f"port-{number}", **port} for number, port in enumerate(port_list, 1)
            ]
        spec = {"selector": _selector_of(call, api_object), "ports": port_list}
        optional_fields: Document = {
            "type": call.text("type"),
            "clusterIP": call.text("cluster-ip"),
            "externalIPs": list(call.texts("external-ip")),
            "sessionAffinity": call.text("session-affinity"),
            "loadBalancerIP": call.text("load-balancer-ip"),
        }
        spec |= {name: value for name, value in optional_fields.items() if value}
        labels = dict(pairs(call.texts("labels"), NO_LABEL)) or dict(api_object.labels)
        metadata = {"labels": labels} if labels else {}
        document = {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": metadata,
            "spec": spec,
            "status": {"loadBalancer": {}},
        }
        yield from report_change(
            call, _create_named(call, document, call.text("name") or api_object.name), "exposed"
        )

    # here --selector sets the Service's selector, and does not select objects
    other_flags = {name: values for name, values in call.flags.items() if name != "selector"}
    return for_each_target(call._replace(flags=other_flags), call.words, expose_object)


def _ports_of(api_object: Any) -> list[int]:
    """Return the ports that an object itself defines."""
    if api_object.KIND == "Service":
        return [port.port for port in api_object.spec.ports]
    return [
        port.container_port
        for container in spec_of(api_object).containers
        for port in container.ports
    ]


def _selector_of(call: Call, api_object: Any) -> dict[str, str]:
    """Return the labels that select the Pods of an object."""
    if call.text("selector"):
        return dict(pairs(call.texts("selector"), NO_LABEL))
    if api_object.KIND not in {
        "Pod",
        "Service",
        "ReplicationController",
        "ReplicaSet",
        "Deployment",
    }:
        raise CommandError(f"cannot expose a {_qualify_kind(api_object)}")
    selector = api_object.labels if api_object.KIND == "Pod" else api_object.spec.selector
    if isinstance(selector, LabelSelector) and selector.match_expressions:
        raise CommandError(
            f"{NO_SELECTOR}: couldn't convert expressions to map-based selector format"
        )
    labels = dict(selector.match_labels if isinstance(selector, LabelSelector) else selector or {})
    if not labels:
        raise CommandError(f"{NO_SELECTOR}: the object has no labels and cannot be exposed")
    return labels


def autoscale(call: Call) -> Iterator[OutputItem]:
    """Create an autoscaler that sets the number of Pods."""
    min_replicas = call.number("min", -1)
    max_replicas = call.number("max")
    if "max" not in call.flags:
        raise CommandError('required flag(s) "max" not set')
    if max_replicas < 1:
        raise CommandError(f"--max=MAXPODS is required and must be at least 1, max: {max_replicas}")
    if min_replicas > max_replicas:
        raise CommandError(
            f"--max=MAXPODS must be larger or equal to --min=MINPODS, max: {max_replicas}, min: {min_replicas}"
        )
    if "cpu-percent" in call.flags:
        yield Note(CPU_PERCENT)
        if "cpu" in call.flags:
            raise CommandError("--cpu-percent and --cpu are mutually exclusive")
    cpu = call.text("cpu") or (
        f"{call.text('cpu-percent')}%" if "cpu-percent" in call.flags else ""
    )
    metrics = [
        _build_metric(name, target, unit)
        for name, target, unit in (("cpu", cpu, "m"), ("memory", call.text("memory"), "Mi"))
        if target
    ]

    def create_autoscaler(workload: ApiObject) -> Iterator[OutputItem]:
        if type(workload) not in SCALABLE:
            version = workload.API_VERSION if group(type(workload)) else f"/{workload.API_VERSION}"
            reason = (
                f"could not find scale subresource for {version}, Resource={workload.RESOURCE} in"
                " discovery information"
            )
            raise CommandError(f"cannot autoscale a {_qualify_kind(workload)}: {reason}")
        reference = {
            "apiVersion": workload.API_VERSION,
            "kind": workload.KIND,
            "name": workload.name,
        }
        spec = {"scaleTargetRef": reference, "maxReplicas": max_replicas} | (
            {"minReplicas": min_replicas} if min_replicas > 0 else {}
        )
        spec |= {"metrics": metrics} if metrics else {}
        document = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "spec": spec}
        try:
            autoscaler = _create_named(call, document, call.text("name") or workload.name)
        except AlreadyExistsError as error:
            raise (error if cpu else CommandError(NO_FALLBACK)) from None
        yield from report_change(call, autoscaler, "autoscaled")

    yield from for_each_target(call, call.words, create_autoscaler)


def _build_metric(name: str, value: str, unit: str) -> Document:
    """Return the target for a resource: a percentage of the request, or an amount; a number without
    a unit counts in `unit`.
    """
    try:
        amount = Quantity(f"{value}{unit}" if value.isdecimal() else value.removesuffix("%"))
    except QuantityError:
        raise CommandError(f"invalid resource {name} value: {value}") from None
    target: Document = {"type": "AverageValue", "averageValue": str(amount)}
    if value.endswith("%"):
        target = {"type": "Utilization", "averageUtilization": int(value[:-1])}
    return {"type": "Resource", "resource": {"name": name, "target": target}}
