"""`kubectl get`: shows objects as a table, as names, or in full.

A table is easy to read, but hides most of an object. `-o yaml` shows everything, the desired state
and the actual state; use it when a table is not enough.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/get/get.go.
Left out: `--watch`.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from k8sedu.kube.api.errors import CommandError, NotFoundError, go_text
from k8sedu.kube.api.kinds import name_of, singular
from k8sedu.kube.api.objects import Node
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.printing.columns import columns_of
from k8sedu.kube.apiserver.printing.jsonpath import UnfitError, find
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.printing import (
    COMMON_OUTPUT_FORMATS,
    document_of,
    format_api_document,
    parse_output_format,
    strip_managed_fields,
)
from k8sedu.kube.kubectl.sorting import NoFieldError, sort_by_field
from k8sedu.kube.kubectl.tables import table
from k8sedu.kube.kubectl.targets import (
    Target,
    find_objects,
    is_ignored,
    list_selected_objects,
    nothing_found,
    targets_of,
)

FORMS = COMMON_OUTPUT_FORMATS | {"custom-columns", "custom-columns-file", "wide"}
NO_TYPE = (
    'You must specify the type of resource to get. Use "kubectl api-resources" for a complete list'
    ' of supported resources.\n\nerror: Required resource not specified.\nUse "kubectl explain'
    ' <resource>" for a detailed description of that resource (e.g. kubectl explain pods).\nSee'
    " 'kubectl get -h' for help and examples"
)
"""The message if no resource type is given."""


def get(call: Call) -> Iterator[OutputItem]:
    """Show objects, or with `--raw` the response at a path of a node:
    `/api/v1/nodes/node-1/proxy/stats/summary`.
    """
    if call.text("raw"):
        yield from _get_raw_path(call)
        return
    output_format, template = parse_output_format(call, FORMS)
    if output_format.startswith("custom-columns") and not template:
        raise CommandError("custom-columns format specified but no custom columns given")
    if call.has("show-labels") and output_format not in {"", "wide"}:
        raise CommandError(f"--show-labels option cannot be used with {output_format} printer")
    if not call.words and "filename" not in call.flags:
        yield Note(NO_TYPE, is_failure=True)
        return
    targets = targets_of(call, call.words) if "filename" not in call.flags else []
    # A target without a name, as in `get pods`, stands for all selected objects of its kind.
    is_list = bool(targets) and not targets[0].name
    items = (
        [item for target in targets for item in list_selected_objects(call, target.cls)]
        if is_list
        else list(find_objects(call, call.words))
    )
    objects = [item for item in items if isinstance(item, ApiObject)]
    if call.text("sort-by"):
        try:
            objects = sort_by_field(objects, call.text("sort-by"))
        except NoFieldError:
            if output_format not in {"", "wide"}:
                raise
            objects = []
    yield from _print_objects(call, objects, targets, is_list=is_list)
    yield from (
        item for item in items if isinstance(item, Exception) and not is_ignored(call, item)
    )


def _get_raw_path(call: Call) -> Iterator[OutputItem]:
    """Return a kubelet's response, requested through the API server.

    Raises:
        NotFoundError: no kubelet serves that path.
    """
    node, proxy, path = call.text("raw").removeprefix("/api/v1/nodes/").partition("/proxy/")
    if call.nodes is None or not proxy or "/" in node:
        raise NotFoundError("the server could not find the requested resource")
    call.server.get(Node, node, subresource="proxy")
    yield from call.nodes.read(node, path).splitlines()


def _print_objects(
    call: Call, objects: Sequence[ApiObject], targets: Sequence[Target], *, is_list: bool
) -> Iterator[OutputItem]:
    output_format, template = parse_output_format(call, FORMS)
    if output_format == "name":
        yield from map(name_of, objects)
    elif output_format.startswith("custom-columns"):
        yield from _print_custom_columns(call, objects, template)
    elif output_format in COMMON_OUTPUT_FORMATS:
        document = _build_document(call, objects, is_list=is_list or len(targets) > 1)
        if document:
            hides_managers = output_format in {"yaml", "json"} and not call.has(
                "show-managed-fields"
            )
            yield from format_api_document(
                strip_managed_fields(document) if hides_managers else document,
                output_format,
                template,
            ).splitlines()
    elif objects:
        yield from _print_tables(
            call, objects, is_mixed=len({target.cls for target in targets}) > 1
        )
    elif is_list and not call.has("ignore-not-found"):
        yield nothing_found(call, targets[0].cls)


def _build_document(call: Call, objects: Sequence[ApiObject], *, is_list: bool) -> dict[str, Any]:
    """Return the complete objects; several objects are returned as the items of a List."""
    documents = [document_of(item, call.server.version_of(item)) for item in objects]
    if is_list:
        return {
            "apiVersion": "v1",
            "items": documents,
            "kind": "List",
            "metadata": {"resourceVersion": ""},
        }
    return documents[0] if objects else {}


def _print_custom_columns(
    call: Call, objects: Sequence[ApiObject], template: str
) -> Iterator[OutputItem]:
    """Return a table with custom columns: `NAME:.metadata.name,IMAGE:.spec.containers[*].image`."""
    if call.text("output").startswith("custom-columns-file"):
        text = call.file(template, "open {}: no such file or directory")
        # The file has the titles in its first line, and the paths in its second.
        titles, paths = (line.split() for line in text.splitlines()[:2])
        template = ",".join(map(":".join, zip(titles, paths, strict=True)))
    columns = [column.partition(":") for column in template.split(",")]
    if invalid := [title for title, colon, path in columns if not colon or not path]:
        raise CommandError(
            f"unexpected custom-columns spec: {invalid[0]}, expected <header>:<json-path-expr>"
        )
    rows: list[Sequence[object]] = [[title for title, _, _ in columns]]
    problem = None
    for item in objects:
        document = item.document() | {"apiVersion": call.server.version_of(item)}
        try:
            rows.append([_format_custom_cell(path, document) for _, _, path in columns])
        except UnfitError as error:
            problem = error
            break
    yield from table(rows[1:] if call.has("no-headers") else rows)
    if problem is not None:
        yield problem


def _format_custom_cell(path: str, document: dict[str, Any]) -> str:
    values = find(path.strip("{}"), document)
    return ",".join(map(go_text, values)) or "<none>"


def _print_tables(call: Call, objects: Sequence[ApiObject], *, is_mixed: bool) -> Iterator[str]:
    """Return a table for each kind, with an empty line between them."""
    for index, cls in enumerate(dict.fromkeys(map(type, objects))):
        if index:
            yield ""
        yield from _print_table(
            call,
            [item for item in objects if type(item) is cls],
            shows_kind=is_mixed or call.has("show-kind"),
        )


def _print_table(call: Call, objects: Sequence[ApiObject], *, shows_kind: bool) -> Iterator[str]:
    is_wide = call.text("output") == "wide"
    cls = type(objects[0])
    declared = call.server.resource(cls).columns if cls.IS_CUSTOM else cls.COLUMNS
    visible = [column for column in declared if is_wide or not column.is_wide]
    columns = visible or columns_of(objects[0].BUILT_IN, is_wide=is_wide)
    label_keys = call.texts("label-columns")
    shows_namespace = call.has("all-namespaces") and objects[0].NAMESPACED
    titles = [column.title for column in columns]
    titles += [name.rpartition("/")[2].upper() for name in label_keys]
    if call.has("show-labels"):
        titles.append("LABELS")
    rows: list[Sequence[object]] = [["NAMESPACE", *titles] if shows_namespace else titles]
    for item in objects:
        cells = [column.cell(item, call.now_ms) for column in columns]
        if shows_kind:
            cells = [
                f"{singular(type(item))}/{cell}" if title == "NAME" else cell
                for title, cell in zip(titles, cells, strict=False)
            ]
        cells += [item.labels.get(name, "") for name in label_keys]
        if call.has("show-labels"):
            labels = ",".join(f"{name}={item.labels[name]}" for name in sorted(item.labels))
            cells.append(labels or "<none>")
        rows.append([item.namespace, *cells] if shows_namespace else cells)
    yield from table(rows[1:] if call.has("no-headers") else rows)
