"""Commands that show what the server supports: `api-resources`, `api-versions`, `version`.

If a kind is missing from the list of `api-resources`, the server does not serve it.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/apiresources, cmd/version.
"""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.call import Call, OutputItem
from k8sedu.kube.kubectl.tables import table

if TYPE_CHECKING:
    from k8sedu.kube.apiserver.resources import Resource

KUSTOMIZE = "v5.7.1"
FORMS = {"", "name", "wide"}


def served(call: Call) -> tuple[Resource, ...]:
    """Return each resource of the server in each of its versions."""
    from k8sedu.kube.apiserver.resources import Catalog, built_in

    kinds = call.server.kinds
    return tuple(kinds) if isinstance(kinds, Catalog) else built_in()


def list_preferred_resources(resources: Iterable[Resource] = ()) -> list[Resource]:
    """Return each resource in the version that the server prefers, by default the built-in
    ones.
    """
    from k8sedu.kube.apiserver.resources import built_in

    by_name: dict[tuple[str, str], Resource] = {}
    for resource in resources or built_in():
        # The first version in the list is the preferred one.
        by_name.setdefault((resource.group, resource.name), resource)
    return sorted(by_name.values(), key=lambda resource: (resource.group, resource.name))


def api_resources(call: Call) -> Iterator[OutputItem]:
    """List the resources that the server supports."""
    output_format = call.text("output")
    if output_format not in FORMS:
        raise CommandError(f"--output {output_format} is not available")
    resources = [
        resource
        for resource in list_preferred_resources(served(call))
        if _matches_flags(call, resource)
    ]
    if order := call.text("sort-by"):
        if order not in {"name", "kind"}:
            raise CommandError("--sort-by accepts only name or kind")
        resources.sort(key=lambda resource: resource.name if order == "name" else resource.kind)
    if output_format == "name":
        yield from (
            f"{resource.name}.{resource.group}" if resource.group else resource.name
            for resource in resources
        )
        return
    is_wide = output_format == "wide"
    titles = (
        "NAME",
        "SHORTNAMES",
        "APIVERSION",
        "NAMESPACED",
        "KIND",
        *(("VERBS", "CATEGORIES") if is_wide else ()),
    )
    rows = [_build_row(resource, is_wide=is_wide) for resource in resources]
    yield from table(rows if call.has("no-headers") else [titles, *rows])


def _matches_flags(call: Call, resource: Resource) -> bool:
    if "api-group" in call.flags and resource.group != call.text("api-group"):
        return False
    if "namespaced" in call.flags and resource.namespaced != call.has("namespaced"):
        return False
    has_verbs = set(call.texts("verbs")) <= set(resource.verbs)
    return has_verbs and set(call.texts("categories")) <= set(resource.categories)


def _build_row(resource: Resource, *, is_wide: bool) -> tuple[str, ...]:
    row = (
        resource.name,
        ",".join(resource.short),
        resource.version,
        str(resource.namespaced).lower(),
        resource.kind,
    )
    return (*row, ",".join(resource.verbs), ",".join(resource.categories)) if is_wide else row


def api_versions(call: Call) -> Iterator[OutputItem]:
    """List the API groups with their versions."""
    yield from sorted({resource.version for resource in served(call)})


def version(call: Call) -> Iterator[OutputItem]:
    """Show the versions of kubectl and of the server."""
    from k8sedu.kube.rest.discovery import VERSION

    yield from (f"Client Version: {VERSION['gitVersion']}", f"Kustomize Version: {KUSTOMIZE}")
    if not call.has("client"):
        yield f"Server Version: {VERSION['gitVersion']}"
