"""Helm in tasks: a small chart, the release records that Helm stores, and checks on them.

Helm stores each revision of a release in a Secret in the release's namespace, as JSON that is
compressed with gzip and encoded in base64. The record contains the chart, the values that the user
supplied, and the rendered manifests.
"""

import base64
import gzip
import json
import zlib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.manifests import deployment, readiness, service
from k8sedu.kube.practice.rendered import describe_wrong_setting, drift, objects_in
from k8sedu.kube.practice.task import Check
from k8sedu.language import Words

FOLDER = "chart"
CHART_IS_KEPT = Words("the files of the chart are unchanged", "chart 的文件没有改动")
RELEASE = "{{ .Release.Name }}"
VALUES = """\
# The number of Pods.
replicaCount: 1

image:
  repository: {app}
  tag: "1.0"

# The currency of all prices.
currency: USD
"""
CONTAINER = f"""\
env:
- name: CURRENCY
  value: {{{{ .Values.currency | quote }}}}
{readiness()}
"""


class Revision(NamedTuple):
    """One revision of a release, as `helm history` and `helm get` show it."""

    number: int
    status: str
    description: str
    first_deployed: str
    templates: Mapping[str, bytes]
    values: Mapping[str, Any]
    """The values that the user supplied."""
    objects: dict[str, dict[str, Any]]
    """The rendered objects, by kind and name."""


def chart(app: str) -> dict[str, str]:
    """Return the files of a chart with a Deployment and a Service, both named after the release."""
    image = '"{{ .Values.image.repository }}:{{ .Values.image.tag }}"'
    workload = deployment(RELEASE, image, replicas=1, container=CONTAINER)
    template = workload.replace("replicas: 1", "replicas: {{ .Values.replicaCount }}")
    return {
        f"{FOLDER}/Chart.yaml": f"apiVersion: v2\nname: {app}\nversion: 0.1.0\n",
        f"{FOLDER}/values.yaml": VALUES.format(app=app),
        f"{FOLDER}/templates/deployment.yaml": template,
        f"{FOLDER}/templates/service.yaml": service(RELEASE),
    }


def history(state: State, release: str, namespace: str) -> list[Revision]:
    """Return the revisions of a release, oldest first. Like Helm, skip damaged records."""
    revisions = []
    for name in state.named("Secret "):
        labels = state.get(name, "metadata", "labels", default={})
        secret_namespace = state.get(name, "metadata", "namespace")
        if (labels.get("owner"), labels.get("name"), secret_namespace) == (
            "helm",
            release,
            namespace,
        ):
            with suppress(ValueError, KeyError, TypeError, OSError, EOFError, zlib.error):
                revisions.append(_decode_revision(state.get(name, "data", "release")))
    return sorted(revisions, key=lambda revision: revision.number)


def _decode_revision(data: str) -> Revision:
    # Helm encodes the record in base64, and the API encodes each value of a Secret again.
    record = json.loads(gzip.decompress(base64.b64decode(base64.b64decode(data))))
    info = record["info"]
    files = record["chart"].get("templates") or ()
    templates = {file["name"]: base64.b64decode(file["data"] or "") for file in files}
    return Revision(
        number=record["version"],
        status=info["status"],
        description=info.get("description", ""),
        first_deployed=info.get("first_deployed", ""),
        templates=templates,
        values=record.get("config") or {},
        objects=objects_in(record.get("manifest", "")),
    )


def current(state: State, release: str, namespace: str) -> Revision | Words:
    """Return the newest revision of a release, or why it is not deployed."""
    revisions = history(state, release, namespace)
    if not revisions:
        return Words(
            f"Helm has no release {release} in the namespace {namespace}.",
            f"命名空间 {namespace} 里没有名为 {release} 的 Helm release。",
        )
    last = revisions[-1]
    if last.status != "deployed":
        return Words(
            f"Revision {last.number} of {release} has the status {last.status}, expected deployed.",
            f"{release} 的修订版本 {last.number} 状态是 {last.status}，应为 deployed。",
        )
    return last


def release_has(
    release: str, namespace: str, app: str, values: Mapping[str, str], *, name: Words
) -> Check:
    """Check that the deployed revision has the templates of `chart(app)`, and that the user has
    supplied these values, such as {"image.tag": "1.2"}.
    """

    def problem(attempt: Attempt) -> Words | None:
        revision = current(attempt.after, release, namespace)
        if isinstance(revision, Words):
            return revision
        if changed := _find_changed_template(revision, chart(app)):
            return Words(
                f"The release {release} uses a different chart: {changed} differs.",
                f"release {release} 用的不是给定的 chart：{changed} 不一样。",
            )
        mismatch = describe_wrong_setting(dict(_flatten_values(revision.values)), values)
        if mismatch is None:
            return None
        return Words(
            f"Revision {revision.number} of {release} has {mismatch.en}",
            f"{release} 的修订版本 {revision.number} 中，{mismatch.zh}",
        )

    return Check(name, problem)


def _flatten_values(values: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, str]]:
    """Yield each value with its path, as `--set` writes them."""
    for key, value in values.items():
        if isinstance(value, dict):
            yield from _flatten_values(value, f"{prefix}{key}.")
        else:
            yield f"{prefix}{key}", str(value)


def _find_changed_template(revision: Revision, files: Mapping[str, str]) -> str:
    """Return a template in which a revision differs from a chart, or an empty string. The chart's
    default values cannot be compared, because `--reuse-values` overwrites them in the record.
    """
    deployed = {path: data.splitlines() for path, data in revision.templates.items()}
    expected = {
        path.removeprefix(f"{FOLDER}/"): text.encode().splitlines()
        for path, text in files.items()
        if path.startswith(f"{FOLDER}/templates/")
    }
    return next((path for path in expected if deployed.get(path) != expected[path]), "")


def matches_release(release: str, namespace: str) -> Check:
    """Check that the cluster has the objects of the deployed revision, with the same values."""

    def problem(attempt: Attempt) -> Words | None:
        revision = current(attempt.after, release, namespace)
        if isinstance(revision, Words):
            return revision
        difference = drift(attempt.after, revision.objects, namespace)
        if difference is None:
            return None
        return Words(
            f"The cluster does not match revision {revision.number} of {release}: {difference.en}",
            f"集群与 {release} 的修订版本 {revision.number} 不一致：{difference.zh}",
        )

    name = Words(f"the cluster matches the release {release}", f"集群与 release {release} 一致")
    return Check(name, problem)
