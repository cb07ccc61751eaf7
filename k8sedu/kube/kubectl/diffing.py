"""`kubectl diff`: shows what `apply` would change.

It runs `apply` as a dry run on the server, so the result includes defaults and admission. The real
kubectl writes both versions to temporary files and calls the program `diff`.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/diff/diff.go.
Left out: `--prune`; the exit code is 1 for an error, too.
"""

from collections.abc import Iterator
from contextlib import suppress
from difflib import unified_diff

from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import to_text
from k8sedu.kube.kubectl.applying import apply_manifest, each_document
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.files import Document, Manifest
from k8sedu.kube.kubectl.printing import document_of, format_api_document, strip_managed_fields

FILE = "/tmp/{}-1/{}"
"""The name that the real kubectl gives each version. Here it is only printed."""


def diff(call: Call) -> Iterator[OutputItem]:
    """Show how `apply` would change the objects; the exit code is 1 if it would change any."""
    return each_document(call, _diff_manifest, "diff")


def _diff_manifest(call: Call, manifest: Manifest) -> Iterator[OutputItem]:
    old: Document = {}
    with suppress(NotFoundError):
        old = _to_diff_document(
            call, call.server.get(manifest.cls, manifest.name, namespace=manifest.namespace)
        )
    result, _ = yield from apply_manifest(call, manifest, keeps_last=True)
    new = _to_diff_document(call, result)
    if manifest.cls.BUILT_IN == "Secret":
        _mask_secret_data(old, new)
    parts = (manifest.document["apiVersion"], manifest.cls.KIND, manifest.namespace, manifest.name)
    name = ".".join(parts).replace("/", ".")
    live = FILE.format("LIVE", name)
    merged = FILE.format("MERGED", name)
    time = to_text(call.now_ms).replace("T", " ").replace("Z", " +0000")
    before = format_api_document(old, "yaml").splitlines() if old else []
    after = format_api_document(new, "yaml").splitlines()
    if before != after:
        yield f"diff -u -N {live} {merged}"
        yield from unified_diff(before, after, live, merged, time, time, lineterm="")
        yield Note("", is_failure=True)


def _to_diff_document(call: Call, api_object: ApiObject) -> Document:
    return strip_managed_fields(document_of(api_object, call.server.version_of(api_object)))


def _mask_secret_data(old: Document, new: Document) -> None:
    """Hide the values of a Secret, but show which of them change."""
    before = dict(old.get("data", {}))
    after = dict(new.get("data", {}))
    changed = {key for key in before.keys() & after.keys() if before[key] != after[key]}
    for document, when in ((old, "before"), (new, "after")):
        for key in document.get("data", ()):
            document["data"][key] = f"*** ({when})" if key in changed else "***"
