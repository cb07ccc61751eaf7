"""Manifests: the input and output of kubectl, with the line number of every error.

A file may contain several documents separated by `---`, lists of kind `List`, YAML or JSON; a dump
of a real cluster has all of that. Loading returns objects. Fields that a class does not declare are
kept and written back. `strict=True` raises an error if the API itself does not have a field,
version or kind, like `kubectl --validate=strict`: most unknown fields are misspelled.

    web.yaml, line 12: spec.containers[0].ports[0].containerPort is "80", expected a whole number

The output is the same as kubectl's: keys in alphabetical order, quantities in canonical form.

Source: `kubectl get -o yaml`, `kubectl apply`; kubernetes,
staging/src/k8s.io/apimachinery/pkg/util/yaml/decoder.go.
Left out: opening files; the caller passes the text, and a name for the errors.
"""

import json
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.gc_pauses import pause_gc
from k8sedu.kube.api import kinds
from k8sedu.kube.api.fields import FieldError, UnknownFieldError, Value, fields_of, nearest, plain
from k8sedu.kube.api.input_formats import TEMPLATE, recognize_document, recognize_format
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.schema.served import is_custom, is_kind, why_not_served
from k8sedu.kube.api.schema.unknown import Unknown, find_schema_errors
from k8sedu.kube.api.terminal import strip_terminal_output
from k8sedu.kube.api.yaml.form import Document, YamlError, documents, line_of, to_text
from k8sedu.kube.api.yaml.typos import find_typo, simplify_parser_message
from k8sedu.limits import OBJECTS
from k8sedu.text.json_input import describe_nesting_limit, is_too_deep

MAX_HANDWRITTEN_LENGTH = 1 << 20
"""Maximum length of input in braces that may be hand-written YAML. A longer text comes from a
program, so it is parsed as JSON.
"""
MAX_OBJECTS = OBJECTS.most
"""The maximum number of objects. The largest cluster that Kubernetes supports has 150,000 Pods on
5,000 nodes.
"""
TOO_DEEP = describe_nesting_limit()
_BLANK = re.compile(r"[ \t\r\n]*")


class ManifestError(K8sEduError, ValueError):
    """An error in a manifest: the file, the line, the path, and what was expected."""

    def __init__(self, source: str, line: int, problem: str, *, path: str = "") -> None:
        self.source = source
        self.line = line
        self.problem = problem
        self.path = path
        super().__init__(f"{source}, line {line}: {problem}")

    def __reduce__(self) -> tuple[Any, ...]:
        return _again, (self.source, self.line, self.problem, self.path)


def _again(source: str, line: int, problem: str, path: str) -> ManifestError:
    """Rebuild a pickled error. Pickles refer to this function by its name."""
    return ManifestError(source, line, problem, path=path)


class Part(NamedTuple):
    """An object in a manifest: its value, its path in the document, and the document itself,
    which is needed to find line numbers.
    """

    value: Any
    path: str
    whole: Document
    is_exported: bool = False

    def line(self, path: str = "") -> int:
        """Return the line of a field of the object."""
        full_path = (
            f"{self.path}.{path}".strip(".") if not path.startswith("[") else self.path + path
        )
        try:
            return line_of(self.whole.node, full_path)
        except YamlError:
            return 1


class Found(NamedTuple):
    """An object in a manifest, with the document that it was parsed from."""

    object: ApiObject
    part: Part
    source: str

    @property
    def document(self) -> Mapping[str, Any]:
        """The document of the object as plain data."""
        document: Mapping[str, Any] = self.part.value
        return document

    @property
    def is_exported(self) -> bool:
        """Whether the object comes from a server, not from a hand-written manifest."""
        return self.part.is_exported or _is_exported(self.document)

    @property
    def is_custom(self) -> bool:
        """Whether the object is a custom resource."""
        return is_custom(self.object.api_version, self.object.kind)

    def fault(self, path: str, problem: str) -> ManifestError:
        """Return an error about a field of the object, with its line."""
        return ManifestError(self.source, self.part.line(path), problem, path=path)

    def not_served(self, release: int | None = None) -> ManifestError | None:
        """Return an error that explains why a release does not serve this kind in this version.
        Return None if the release serves it, or if the object is a custom resource.
        """
        version = self.document["apiVersion"]
        kind = self.document["kind"]
        problem = recognize_document(self.document) or why_not_served(version, kind, release)
        if not problem:
            return None
        return self.fault("apiVersion" if is_kind(kind) else "kind", problem)

    def faults(
        self, release: int | None = None, *, is_strict: bool = True
    ) -> tuple[list[ManifestError], list[ManifestError]]:
        """Return two lists: the errors for invalid values, and the errors for unknown fields. If
        `is_strict` is set, the errors for unknown fields begin like those of strict decoding.
        """
        prefix = "strict decoding error: " if is_strict else ""
        invalid: list[ManifestError] = []
        unknown: list[ManifestError] = []
        for problem in find_schema_errors(self.document, release):
            if isinstance(problem, Unknown):
                unknown.append(self.fault(problem.path, prefix + problem.sentence))
            else:
                invalid.append(self.fault(problem.path, str(problem)))
        return invalid, unknown


def load(text: str, source: str = "the manifest", *, strict: bool = False) -> tuple[ApiObject, ...]:
    r"""Parse all objects in a YAML or JSON text, in order; lists are unpacked.

    Args:
        text: the text.
        source: the name of the text in errors, such as its file name.
        strict: whether to reject unknown fields.

    >>> load("apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n")[0].name
    'shop'
    >>> load("apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - name: 1\n", "web.yaml")
    Traceback (most recent call last):
        ...
    k8sedu.kube.api.manifest.ManifestError: web.yaml, line 5: spec.containers[0].name is 1, expected
    a string (put it in quotes)

    Raises:
        ManifestError: the text is not valid YAML or JSON, or a value is not valid in the API.
    """
    with pause_gc():
        return tuple(
            _check_strictly(entry) if strict else entry.object for entry in read(text, source)
        )


def read(
    text: str,
    source: str = "the manifest",
    *,
    twice: list[YamlError] | None = None,
    faulty: list[ManifestError] | None = None,
) -> Iterator[Found]:
    """Yield the objects in a manifest one by one, each with its document.

    Args:
        text: the text.
        source: the name of the text in errors, such as its file name.
        twice: a list to which duplicate keys are added. The last value of a duplicate key then
            applies, as in kubectl. Without this list, a duplicate key is an error.
        faulty: a list to which the errors of single objects are added, so that the other objects
            are still parsed. Without this list, the first error is raised.

    Raises:
        ManifestError: as `load`.
    """
    text = strip_terminal_output(text.lstrip("\ufeff"))
    for part in parts(text, source, twice=twice):
        try:
            entry = _parse_part(part, text, source)
        except ManifestError as error:
            if faulty is None:
                raise
            faulty.append(error)
        else:
            yield entry


def parts(
    text: str, source: str = "the manifest", *, twice: list[YamlError] | None = None
) -> Iterator[Part]:
    """Yield the objects in a manifest as plain data, for programs that send them to a server. The
    arguments are the same as for `read`.

    Raises:
        ManifestError: the text is not valid YAML or JSON.
    """
    text = strip_terminal_output(text.lstrip("\ufeff"))
    try:
        yield from _split_into_parts(text, source, twice)
    except YamlError as error:
        raise ManifestError(source, *explained(text, error)) from None


def explained(text: str, error: YamlError) -> tuple[int, str]:
    """Return the line and the cause of a YAML error: the text has a different format, or contains a
    character that looks like another one.
    """
    if other_format := recognize_format(text):
        return other_format
    typo = find_typo(text, error.line) if error.syntax_problem else None
    line, description = typo or (error.line, "")
    if description:
        return line, f"not valid YAML: {description}"
    return line, simplify_parser_message(error.problem)


def _split_into_parts(
    text: str, source: str, duplicate_keys: list[YamlError] | None
) -> Iterator[Part]:
    if text.count("\n---") > MAX_OBJECTS:
        raise _make_limit_error(source)
    is_json = text.lstrip().startswith("{") and TEMPLATE.match(text.lstrip()) is None
    for document in (
        _parse_json_or_yaml(text, source, duplicate_keys)
        if is_json
        else documents(text, duplicate_keys)
    ):
        items = (
            document.value.get("items") if isinstance(document.value, Mapping) else document.value
        )
        if isinstance(items, list) and len(items) > MAX_OBJECTS:
            raise _make_limit_error(source)
        yield from _flatten_lists(Part(document.value, "", document))


def _make_limit_error(source: str) -> ManifestError:
    return ManifestError(source, 1, f"more than {MAX_OBJECTS:,} objects, which is the limit")


def _parse_json_or_yaml(
    text: str, source: str, duplicate_keys: list[YamlError] | None
) -> list[Document]:
    """Return the documents in input that begins with a brace: {kind: Pod} is not JSON, but valid
    YAML.
    """
    try:
        return list(_parse_json_documents(text, source))
    except ManifestError as json_error:
        if len(text) > MAX_HANDWRITTEN_LENGTH:
            raise
        try:
            return list(documents(text, duplicate_keys))
        except YamlError:
            raise json_error from None


def _flatten_lists(part: Part) -> Iterator[Part]:
    """Yield the objects in a list of kind `List`; yield any other object itself."""
    value = part.value
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _flatten_lists(Part(item, f"[{index}]", part.whole))
    elif (
        isinstance(value, Mapping)
        and str(value.get("kind", "")).endswith("List")
        and isinstance(value.get("items"), list)
    ):
        is_exported = _is_exported(value)
        for index, item in enumerate(value["items"]):
            path = f"{part.path}.items[{index}]".lstrip(".")
            yield from _flatten_lists(
                Part(_add_item_kind(item, value), path, part.whole, is_exported)
            )
    else:
        yield part


def _is_exported(value: Any) -> bool:
    """Return whether the metadata has fields that only a server sets. A list from `kubectl get` has
    a resourceVersion, even if it is empty.
    """
    metadata = value.get("metadata") if isinstance(value, Mapping) else None
    return isinstance(metadata, Mapping) and any(
        name in metadata for name in ("resourceVersion", "uid", "managedFields")
    )


def _add_item_kind(item: Any, list_document: Mapping[str, Any]) -> Any:
    """Return an item of a list with its kind: the items of a PodList omit theirs."""
    if not isinstance(item, Mapping) or "kind" in item or list_document["kind"] == "List":
        return item
    return {
        "apiVersion": list_document.get("apiVersion"),
        "kind": list_document["kind"].removesuffix("List"),
        **item,
    }


def _parse_json_documents(text: str, source: str) -> Iterator[Document]:
    """Yield one or several JSON values. Their lines are found as in YAML, of which JSON is nearly a
    subset.
    """
    decoder = json.JSONDecoder()
    end = 0
    line = 0
    counted_until = 0
    as_yaml = text.replace("\t", " ")
    try:
        while (start := _BLANK.match(text, end).end()) < len(text):  # type: ignore[union-attr]  # it always matches
            line = line + text.count("\n", counted_until, start)
            counted_until = start
            value, end = decoder.raw_decode(text, start)
            # this check is too slow for long text from a program, for which only Python's own limit
            # applies
            if len(text) <= MAX_HANDWRITTEN_LENGTH and is_too_deep(value):
                raise RecursionError
            yield Document(value, as_yaml, start, end, line)
    except json.JSONDecodeError as error:
        raise ManifestError(source, error.lineno, f"not valid JSON: {error.msg}") from None
    except RecursionError:
        raise ManifestError(source, line + 1, TOO_DEEP) from None


def _parse_part(part: Part, text: str, source: str) -> Found:
    try:
        return Found(kinds.read(part.value), part, source)
    except RecursionError:
        raise ManifestError(source, 1, TOO_DEEP) from None
    except FieldError as error:
        if error.path in {"", "apiVersion", "kind"}:
            # This is no API object at all, so say what it is instead.
            if problem := recognize_document(part.value):
                raise ManifestError(source, part.line(), problem) from None
            if other_format := recognize_format(text):
                raise ManifestError(source, *other_format) from None
            if isinstance(part.value, str) and (typo := find_typo(text, part.line())):
                raise ManifestError(source, *typo) from None
        raise ManifestError(source, part.line(error.path), str(error), path=error.path) from None


def _check_strictly(entry: Found) -> ApiObject:
    """Return the object if the API knows its kind and all of its fields."""
    if error := entry.not_served():
        raise error
    invalid, unknown = entry.faults()
    if invalid or unknown:
        raise together(invalid or unknown)
    return entry.object


def together[ErrorT: ManifestError](faults: Sequence[ErrorT]) -> ErrorT:
    """Combine several errors into one, with a line for each."""
    first, *further = faults
    if not further:
        return first
    problems = "\n".join([first.problem, *map(str, further)])
    return type(first)(first.source, first.line, problems, path=first.path)


def refuse_unknown(found: Value, path: str = "") -> None:
    """Raise an error for the first unknown field of the object, at any depth."""
    for error in unknown_in(found, path=path):
        raise error


def unknown_in(found: Value, lacks: Collection[str] = (), path: str = "") -> Iterator[FieldError]:
    """Yield the unknown fields of the object, at any depth. Fields in `lacks` also count as
    unknown.
    """
    if isinstance(found, ApiObject) and not found.KIND:
        yield FieldError("kind", found.kind, f"a known kind of {found.api_version}")
    fields = fields_of(type(found))
    unmodeled = [name for name in found.ALSO if name not in lacks]
    names = [wire for wire in (*fields.values(), *unmodeled) if wire]
    for extra_name in found.extra:
        if extra_name not in unmodeled:
            yield UnknownFieldError(
                f"{path}.{extra_name}" if path else extra_name,
                type(found).__name__,
                nearest(extra_name, names),
            )
    for name, wire in fields.items():
        for child_path, child in _list_child_values(
            getattr(found, name), f"{path}.{wire}" if path else wire
        ):
            yield from unknown_in(child, path=child_path)


def _list_child_values(value: Any, path: str) -> Iterator[tuple[str, Value]]:
    if isinstance(value, Value):
        yield path, value
    elif isinstance(value, tuple):
        yield from (
            (f"{path}[{index}]", item)
            for index, item in enumerate(value)
            if isinstance(item, Value)
        )


# -- writing ---------------------------------------------------------------------------------------


def to_yaml(*found: ApiObject) -> str:
    """Return the objects as `kubectl get -o yaml` prints them; several are separated by `---`.

    >>> print(
    ...     to_yaml(
    ...         *load('{"kind": "Namespace", "apiVersion": "v1", "metadata": {"name": "shop"}}')
    ...     )
    ... )
    apiVersion: v1
    kind: Namespace
    metadata:
      name: shop
    <BLANKLINE>
    """
    return "---\n".join(to_text(plain(item)) for item in found)


def to_json(*found: ApiObject) -> str:
    """Return the objects as `kubectl get -o json` prints them; several are wrapped in a `List`."""
    document = (
        plain(found[0])
        if len(found) == 1
        else {"apiVersion": "v1", "items": plain(found), "kind": "List"}
    )
    return json.dumps(document, indent=4, sort_keys=True, ensure_ascii=False) + "\n"
