"""`kubectl set`: changes one part of a template, such as the image, resources or variables of its
containers.

Only a change to the template starts a rollout. So `set image` replaces the Pods, while `scale` only
changes their number.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/set.
"""

import re
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Any

from k8sedu.kube.api.errors import ApiError, CommandError
from k8sedu.kube.api.kinds import resource
from k8sedu.kube.api.objects.cluster import ConfigMap, Secret
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Container, PodSpec
from k8sedu.kube.api.patches import patch_at
from k8sedu.kube.api.quantity import QuantityError, parse
from k8sedu.kube.apiserver.handling.go_errors import explain_invalid_quantity
from k8sedu.kube.apiserver.printing.pod_specs import path_of_spec, spec_of
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.changing import NO_TARGET, for_each_target
from k8sedu.kube.kubectl.flags import pairs
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.problems import FailedError
from k8sedu.kube.kubectl.roles import subjects_of
from k8sedu.kube.kubectl.targets import targets_of

type Patch = dict[str, Any]
NO_QUANTITY = "Invalid argument syntax {}, expected <resource>=<value>"


def set_image(call: Call) -> Iterator[OutputItem]:
    """Set the images of containers: `web=nginx:1.29`, or `*=nginx:1.29` for all."""
    names, images = _split_names_and_pairs(call, call.words, "image")

    def change(container: Container) -> Patch:
        image = images.get(container.name, images.get("*", container.image))
        return {} if image == container.image else {"image": image}

    def check(_: ApiObject, spec: PodSpec) -> Iterator[OutputItem]:
        container_names = {
            container.name for container in (*spec.init_containers, *spec.containers)
        }
        for name in images:
            if name not in {"*", *container_names}:
                yield CommandError(f'unable to find container named "{name}"')

    return _patch_containers(
        call,
        names,
        change,
        check,
        ("failed to patch image update to pod template", "image updated"),
    )


def set_env(call: Call) -> Iterator[OutputItem]:
    """Set and remove environment variables of containers: `COLOR=red`, `COLOR-`, or those of
    `--from=secret/login`.
    """
    names = tuple(word for word in call.words if "=" not in word and not word.endswith("-"))
    # The name of a variable → the word that sets it (`COLOR=red`) or removes it (`COLOR-`).
    changes = {
        word.partition("=")[0].removesuffix("-"): word for word in call.words if word not in names
    }
    if call.has("list"):
        yield from _list_env(call, names)
        return
    # Called only for its errors: a word without `=` must be part of an object's name.
    targets_of(call, names)
    references = _build_key_references(call)
    if not changes and not references:
        raise CommandError("at least one environment variable must be provided")

    def change(container: Container) -> Patch:
        if not _is_selected(call, container):
            return {}
        items = _patch_variables(container, changes, references)
        # Without an order, a strategic merge puts new variables first, where `$(NAME)` fails.
        order = dict.fromkeys(
            [*(old.name for old in container.env), *(new["name"] for new in items)]
        )
        removed = {item["name"] for item in items if "$patch" in item}
        element_order = [{"name": name} for name in order if name not in removed]
        return {"$setElementOrder/env": element_order, "env": items} if items else {}

    def check(workload: ApiObject, spec: PodSpec) -> Iterator[OutputItem]:
        if not any(
            _is_selected(call, container) for container in (*spec.init_containers, *spec.containers)
        ):
            yield Note(
                f"Warning: {workload.KIND}/{workload.name} does not have any containers matching"
                f' "{call.text("containers")}"'
            )

    for variable in references:
        [reference] = variable["valueFrom"].values()
        name = variable["name"].removeprefix(call.text("prefix"))
        if name != reference["key"]:
            yield Note(f"Warning: key {reference['key']} transferred to {name}")
    yield from _patch_containers(
        call, names, change, check, ("failed to patch env update to pod template", "env updated")
    )


def _patch_variables(
    container: Container, changes: Mapping[str, str], references: list[Patch]
) -> list[Patch]:
    """Return the part of the patch that changes the variables of a container."""
    current = {variable.name: variable.document() for variable in container.env}
    removed = [name for name, word in changes.items() if "=" not in word and name in current]
    literal = [
        {"name": name, "value": word.partition("=")[2]}
        for name, word in changes.items()
        if "=" in word
    ]
    items: list[Patch] = [{"name": name, "$patch": "delete"} for name in removed]
    for variable in (*literal, *references):
        old = current.get(variable["name"], {})
        # A missing value is the same as an empty one.
        if {"value": "", **old} != {"value": "", **variable}:
            items.append(_replace_variable(old, variable))
    return items


def _replace_variable(old: Patch, new: Patch) -> Patch:
    """Return the patch that replaces a variable. A merge would keep its old value or source."""
    removed_fields = {field: None for field in old if field not in new}
    if "valueFrom" not in new:
        return {**removed_fields, **new}
    # Here, too, None removes a field.
    sources = dict.fromkeys(old.get("valueFrom", ()))
    return {**removed_fields, **new, "valueFrom": {**sources, **new["valueFrom"]}}


def _build_key_references(call: Call) -> list[Patch]:
    """Return a variable for each key of the Secret or ConfigMap that `--from` names."""
    if not call.text("from"):
        return []
    kind, _, name = call.text("from").partition("/")
    cls = resource(kind)
    if cls not in {Secret, ConfigMap}:
        raise CommandError(f"unsupported resource specified in --from: {kind}")
    source: Any = call.server.get(cls, name, namespace=call.namespace)
    selected_keys = call.texts("keys")
    reference = "secretKeyRef" if cls is Secret else "configMapKeyRef"
    prefix = call.text("prefix")
    keys = [key for key in sorted(source.data) if not selected_keys or key in selected_keys]
    return [
        {
            "name": prefix + re.sub("[^a-zA-Z0-9_]", "_", key).upper(),
            "valueFrom": {reference: {"name": name, "key": key}},
        }
        for key in keys
    ]


def _list_env(call: Call, names: tuple[str, ...]) -> Iterator[OutputItem]:
    def show(workload: Any) -> Iterator[OutputItem]:
        for container in spec_of(workload).containers:
            yield f"# {workload.KIND} {workload.name}, container {container.name}"
            yield from (
                _format_variable(call, workload, variable.document()) for variable in container.env
            )

    return for_each_target(call, names, show)


def _format_variable(call: Call, workload: ApiObject, variable: Patch) -> str:
    """Return a variable with its value or its source; `--resolve` reads the value of a key."""
    name = variable["name"]
    match variable.get("valueFrom"):
        case {"configMapKeyRef": source}:
            kind = "configmap"
        case {"secretKeyRef": source}:
            kind = "secret"
        case {"fieldRef": source}:
            return f"# {name} from field path {source['fieldPath']}"
        case {"resourceFieldRef": source}:
            return f"# {name} from resource field {source['resource']}"
        case _:
            return f"{name}={variable.get('value', '')}"
    if not call.has("resolve"):
        return f"# {name} from {kind} {source['name']}, key {source['key']}"
    data = call.server.get(resource(kind), source["name"], namespace=workload.namespace).data
    if (value := data.get(source["key"])) is None:
        raise CommandError(f"key {source['key']} not found in {kind} {source['name']}")
    return f"{name}={b64decode(value).decode(errors='replace') if kind == 'secret' else value}"


def set_resources(call: Call) -> Iterator[OutputItem]:
    """Set the requests and limits of containers."""
    desired = {
        part: dict(pairs(call.texts(part), NO_QUANTITY))
        for part in ("requests", "limits")
        if part in call.flags
    }
    if not desired:
        raise CommandError(
            "you must specify an update to requests or limits (in the form of --requests/--limits)"
        )

    for amount in (amount for values in desired.values() for amount in values.values()):
        try:
            parse(amount)
        except QuantityError:
            raise CommandError(explain_invalid_quantity(amount)) from None

    def change(container: Container) -> Patch:
        current = container.resources.document()
        # Patch the requests or the limits only if one of the desired amounts is not set yet.
        new = {
            part: values
            for part, values in desired.items()
            if not values.items() <= current.get(part, {}).items()
        }
        return {"resources": new} if new and _is_selected(call, container) else {}

    def check(_: ApiObject, spec: PodSpec) -> Iterator[OutputItem]:
        if not any(_is_selected(call, container) for container in spec.containers):
            yield CommandError(f"unable to find container named {call.text('containers')}")

    return _patch_containers(
        call,
        call.words,
        change,
        check,
        ("failed to patch resources update to pod template", "resource requirements updated"),
    )


def set_selector(call: Call) -> Iterator[OutputItem]:
    """Set the selector of a Service: `service web app=web,tier=front`."""
    # A Service cannot select with an expression such as `tier in (front,back)`.
    if expression := re.search(r"([\w./-]+) +(in|notin) *\((.*?)\)", " ".join(call.words)):
        key, keyword, value_list = expression.groups()
        operator = "In" if keyword == "in" else "NotIn"
        values = " ".join(sorted(value.strip() for value in value_list.split(",")))
        raise CommandError(
            f"match expression [{{{key} {operator} [{values}]}}] not supported on this object"
        )
    names, labels = _split_names_and_pairs(
        call, tuple(part for word in call.words for part in word.split(",")), "selector"
    )

    def patch(service: Any) -> Iterator[OutputItem]:
        if service.KIND != "Service":
            raise CommandError(
                f"setting a selector is only supported for Services, got {service.KIND}"
            )
        # In a merge patch, None removes the keys of the old selector.
        selector = {**dict.fromkeys(service.spec.selector), **labels}
        yield from report_change(
            call, call.patch(service, {"spec": {"selector": selector}}, "merge"), "selector updated"
        )

    return for_each_target(call, names, patch)


def set_service_account(call: Call) -> Iterator[OutputItem]:
    """Set the service account of a Pod template: `deployment web robot`."""
    if len(call.words) < 2:
        raise CommandError("serviceaccount is required")
    *names, account = call.words

    def patch(workload: Any) -> Iterator[OutputItem]:
        spec_of(workload)  # raises an error if the object has no Pod template
        body = patch_at((*path_of_spec(workload.KIND), "serviceAccountName"), account)
        yield from report_change(call, call.patch(workload, body), "serviceaccount updated")

    return for_each_target(call, tuple(names), patch)


def set_subject(call: Call) -> Iterator[OutputItem]:
    """Add users, groups or service accounts to a binding: `rolebinding viewers --user=bob`."""
    subjects = subjects_of(call)
    if not subjects:
        raise CommandError("you must specify at least one value of user, group or serviceaccount")

    def patch(binding: ApiObject) -> Iterator[OutputItem]:
        if binding.KIND not in {"RoleBinding", "ClusterRoleBinding"}:
            raise CommandError(
                "setting subjects is only supported for RoleBinding/ClusterRoleBinding"
            )
        current = binding.document().get("subjects", [])
        if new := [subject for subject in subjects if subject not in current]:
            changed = call.patch(binding, {"subjects": [*current, *new]}, "merge")
            yield from report_change(call, changed, "subjects updated")

    return for_each_target(call, call.words, patch)


def _is_selected(call: Call, container: Container) -> bool:
    return fnmatchcase(container.name, call.text("containers", "*"))


def _split_names_and_pairs(
    call: Call, words: tuple[str, ...], noun: str
) -> tuple[tuple[str, ...], dict[str, str]]:
    """Return the names of the objects, and the pairs after them."""
    names = tuple(word for word in words if "=" not in word)
    pairs = {
        name: value for name, _, value in (word.partition("=") for word in words if "=" in word)
    }
    if not names and "filename" not in call.flags:
        raise CommandError(NO_TARGET)
    # Called only for its errors: a word without `=` must be part of an object's name.
    targets_of(call, names)
    if not pairs:
        raise CommandError(f"at least one {noun} update is required")
    return names, pairs


def _patch_containers(
    call: Call,
    names: tuple[str, ...],
    change: Callable[[Container], Patch],
    check: Callable[[ApiObject, PodSpec], Iterator[OutputItem]],
    messages: tuple[str, str],
) -> Iterator[OutputItem]:
    """Patch the containers of every object; an object that does not change is not reported.
    `change` returns the patch for one container, if any. `check` yields errors and warnings.
    """
    failure, success = messages

    def patch(workload: ApiObject) -> Iterator[OutputItem]:
        spec = spec_of(workload)
        yield from check(workload, spec)
        body: Patch = {}
        for field, containers in (
            ("initContainers", spec.init_containers),
            ("containers", spec.containers),
        ):
            if items := [
                {"name": container.name, **new}
                for container in containers
                if (new := change(container))
            ]:
                body[field] = items
        if not body:
            return
        try:
            changed = call.patch(workload, patch_at(path_of_spec(workload.KIND), body))
        except ApiError as error:
            raise FailedError(failure, error) from None
        yield from report_change(call, changed, success)

    yield from for_each_target(call, names, patch)
