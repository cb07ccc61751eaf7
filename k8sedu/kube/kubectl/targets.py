"""The objects that a command names: `deployment/web`, `deployment web api`, `pods -l app=web`,
`-f web.yaml`.

All commands read their arguments in the same way. An argument with a slash is one object. Without
slashes, the first argument is the kind, and the others are names, or the objects are selected by a
selector or `--all`. A missing object is reported, and the command continues with the next one.

Source: kubernetes, staging/src/k8s.io/cli-runtime/pkg/resource/builder.go.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.kube.api.errors import (
    ApiError,
    BadRequestError,
    CommandError,
    ForbiddenError,
    NotFoundError,
)
from k8sedu.kube.api.kinds import KINDS_BY_ALIAS, group
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.kubectl.call import Call, Note
from k8sedu.kube.kubectl.discovering import list_preferred_resources, served
from k8sedu.kube.kubectl.files import documents
from k8sedu.kube.kubectl.problems import prefix_api_error

if TYPE_CHECKING:
    from k8sedu.kube.apiserver.resources import Resource

EVERYTHING = "pods,replicationcontrollers,services,daemonsets,deployments,replicasets,statefulsets,horizontalpodautoscalers,cronjobs,jobs"
"""The kinds that `all` selects. Many kinds are missing, such as ConfigMaps and Secrets."""
VERSION = re.compile(r"v\d\w*\.?")
"""The `v1.` in `deployments.v1.apps`."""
MIXED = (
    "there is no need to specify a resource type as a separate argument when passing arguments in"
    " resource/name form (e.g. 'kubectl get resource/<resource_name>' instead of 'kubectl get"
    " resource resource/<resource_name>'"
)
NO_RESOURCE_GIVEN = (
    "You must provide one or more resources by argument or filename.\nExample resource"
    " specifications include:\n   '-f rsrc.yaml'\n   '--filename=rsrc.json'\n   '<resource>"
    " <name>'\n   '<resource>'"
)
NOT_LOCAL = (
    "you must specify resources by --filename when --local is set.\nExample resource specifications"
    " include:\n   '-f rsrc.yaml'\n   '--filename=rsrc.json'"
)
NO_NAME_GIVEN = "resource(s) were provided, but no name was specified"


class Target(NamedTuple):
    """One object, or without a name, all selected objects of a kind."""

    cls: type[ApiObject]
    name: str = ""


def kind_called(word: str, resources: Iterable[Resource] = ()) -> type[ApiObject]:
    """Return the kind with this name, with or without its group and version.

    >>> [
    ...     kind_called(word).KIND
    ...     for word in ("deploy", "Pods", "deployments.apps", "deployments.v1.apps")
    ... ]
    ['Deployment', 'Pod', 'Deployment', 'Deployment']

    Args:
        word: the name.
        resources: the resources of the server, by default the built-in ones.

    Raises:
        CommandError: no kind has this name.
    """
    name, _, qualifier = word.lower().partition(".")
    api_group = VERSION.sub("", qualifier)
    built_in = KINDS_BY_ALIAS.get(name)
    # A group may be abbreviated, as in `ingress.networking`, or left out.
    if built_in is not None and group(built_in).startswith(api_group):
        return built_in
    custom = [resource for resource in resources if resource.cls.IS_CUSTOM]
    kind = _find_kind(name, api_group, custom) or _find_kind(
        name, api_group, list_preferred_resources(resources)
    )
    if kind is not None:
        return kind
    raise CommandError(f'the server doesn\'t have a resource type "{name}"')


def _find_kind(name: str, group: str, resources: Iterable[Resource]) -> type[ApiObject] | None:
    for resource in resources:
        if name in resource.names and "list" in resource.verbs and resource.group.startswith(group):
            return resource.cls
    return None


def kinds_called(words: str, resources: Iterable[Resource] = ()) -> list[type[ApiObject]]:
    """Return the kinds in a list such as `deploy,rs`."""
    kinds: list[type[ApiObject]] = []
    for word in filter(None, words.split(",")):
        names = EVERYTHING if word == "all" else word
        kinds += [kind_called(name, resources) for name in names.split(",")]
        kinds += [
            resource.cls
            for resource in resources
            if word == "all" and resource.cls.IS_CUSTOM and "all" in resource.categories
        ]
    return list(dict.fromkeys(kinds))


def targets(words: Sequence[str], resources: Iterable[Resource] = ()) -> list[Target]:
    """Read the arguments.

    >>> [(target.cls.KIND, target.name) for target in targets(["pod", "a", "b"])]
    [('Pod', 'a'), ('Pod', 'b')]

    Args:
        words: the arguments.
        resources: the resources of the server, by default the built-in ones.

    Raises:
        CommandError: both forms are mixed, or a kind is unknown.
    """
    slashes = sum("/" in word for word in words)
    if not words:
        return []
    if slashes == 0:
        kinds = kinds_called(words[0], resources)
        names = words[1:] or [""]
        return [Target(cls, name) for cls in kinds for name in names]
    if slashes < len(words):
        raise CommandError(MIXED)
    return [_parse_kind_and_name(word, resources) for word in words]


def targets_of(call: Call, words: Sequence[str]) -> list[Target]:
    """Read the arguments of a command. A name such as `boats.v1.example.com` also chooses the
    version for the command's requests.
    """
    resources = served(call)
    type_names = {name for word in words for name in word.partition("/")[0].lower().split(",")}
    for resource in (resource for resource in resources if resource.cls.IS_CUSTOM):
        api_group, _, version = resource.version.rpartition("/")
        if any(f"{name}.{version}.{api_group}" in type_names for name in resource.names):
            call.server.versions[resource.cls] = resource.version
    return targets(words, resources)


def _parse_kind_and_name(word: str, resources: Iterable[Resource]) -> Target:
    kind, _, name = word.partition("/")
    if "/" in name:
        raise CommandError("arguments in resource/name form may not have more than one slash")
    if not kind or not name or "," in kind:
        raise CommandError("arguments in resource/name form must have a single resource and name")
    return Target(kind_called(kind, resources), name)


def find_objects(
    call: Call, words: Sequence[str], doing: str = ""
) -> Iterator[ApiObject | Exception]:
    """Return the objects that the arguments and flags of a command name, as they are on the server,
    and an error for each missing one.

    `doing` is the start of an error message about an object from a file.

    Raises:
        CommandError: no object is named, or the arguments contradict each other.
    """
    if "filename" in call.flags:
        yield from _find_objects_of_files(call, doing)
        return
    if call.has("local"):
        raise CommandError(NOT_LOCAL)
    named_targets = targets_of(call, words)
    selects = bool(call.text("selector") or call.text("field-selector") or call.has("all"))
    if not named_targets:
        raise CommandError(NO_RESOURCE_GIVEN)
    if selects and named_targets[0].name:
        raise CommandError("name cannot be provided when a selector is specified")
    if not selects and not named_targets[0].name:
        raise CommandError(NO_NAME_GIVEN)
    if selects:
        for target in named_targets:
            yield from list_selected_objects(call, target.cls)
    else:
        for cls, name in named_targets:
            try:
                yield get_named_object(call, cls, name)
            except ApiError as error:
                yield error


def _find_objects_of_files(call: Call, action: str) -> Iterator[ApiObject | Exception]:
    for document in documents(call):
        if isinstance(document, Exception):
            yield document
        elif call.has("local"):
            yield call.server.kinds.read(document.document)
        else:
            try:
                yield get_named_object(call, document.cls, document.name, document.namespace)
            except ApiError as error:
                yield prefix_api_error(f'{action} "{document.source}"', error) if action else error


def get_named_object(call: Call, cls: type[ApiObject], name: str, namespace: str = "") -> Any:
    """Return one object by its name.

    Raises:
        NotFoundError: the object or its namespace does not exist.
    """
    object_namespace = (namespace or call.namespace) if cls.NAMESPACED else ""
    if cls.NAMESPACED and not object_namespace:
        raise CommandError("a resource cannot be retrieved by name across all namespaces")
    try:
        return call.server.get(cls, name, namespace=object_namespace)
    except NotFoundError:
        if object_namespace:  # if the namespace is missing, too, this reports the namespace instead
            with suppress(ForbiddenError):
                call.server.get(Namespace, object_namespace, namespace="")
        raise


def list_controlled_objects[ObjectT: ApiObject](
    call: Call, cls: type[ObjectT], owner: ApiObject
) -> list[ObjectT]:
    """Return the objects of a kind that another object controls."""
    candidates = call.server.list(cls, namespace=owner.namespace).items
    return [
        item
        for item in candidates
        if item.controller is not None and item.controller.uid == owner.metadata.uid
    ]


def is_ignored(call: Call, error: Exception) -> bool:
    """Return whether to ignore an error: a missing object with `--ignore-not-found`."""
    return call.has("ignore-not-found") and isinstance(error, NotFoundError)


def nothing_found(call: Call, cls: type[ApiObject]) -> Note:
    """Return the message that replaces an empty table."""
    return Note(
        f"No resources found in {call.namespace} namespace."
        if call.namespace and cls.NAMESPACED
        else "No resources found"
    )


def list_selected_objects(call: Call, cls: type[ApiObject]) -> tuple[Any, ...]:
    """Return all objects of a kind that the flags select.

    Raises:
        BadRequestError: a selector is not valid, or does not support a field.
    """
    labels = call.text("selector")
    fields = call.text("field-selector")
    namespace = call.namespace if cls.NAMESPACED else ""
    try:
        return call.server.list(
            cls, namespace=namespace, label_selector=labels, field_selector=fields
        ).items
    except BadRequestError as error:
        resource = (
            f"{cls.API_VERSION if group(cls) else '/' + cls.API_VERSION}, Resource={cls.RESOURCE}"
        )
        message = (
            f'Unable to find "{resource}" that match label selector "{labels}", field selector'
            f' "{fields}": {error}'
        )
        raise BadRequestError(message) from None
