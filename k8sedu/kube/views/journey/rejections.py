"""The writes of kubectl that never reach etcd's log.

Either the object is invalid, or the control plane is down. A `Found` is a document in the user's
files, and a `FailedChange` is a request that kubectl has sent in vain.
"""

import re
from collections.abc import Iterator
from http import HTTPStatus
from itertools import takewhile
from typing import Any

from k8sedu.kube.api.culprits import find_unmet
from k8sedu.kube.api.errors import ApiError, Problem
from k8sedu.kube.api.manifest import Found
from k8sedu.kube.api.objects.meta import LabelSelector
from k8sedu.kube.apiserver.object_history import FailedChange
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of
from k8sedu.kube.views.journey.facts import Facts, Obstacle, Rejection, read_template
from k8sedu.kube.views.journey.manifests import key_of, read_below
from k8sedu.language import Words, as_bilingual, say, sentences
from k8sedu.stage.scenes.axis import duration

INVALID = Words("invalid", "无效")


def list_rejections(facts: Facts) -> Iterator[Rejection]:
    """Yield the objects that the cluster has not stored or changed, each with the reason."""
    failed = facts.histories.failed_changes
    documents = {key_of(document.object): document for document in facts.manifests.applied}
    for key, change in failed.items():
        document = documents.get(key)
        problem = _find_misspelling(document) if document else None
        yield Rejection(key, document, problem or find_problem(change.error), change)
    # kubectl may also have given up before sending an object, but then it has printed an error.
    if not any(step.detail.problem for step in facts.run.where("answer")):
        return
    histories_by_kind = facts.histories.by_kind.values()
    stored = {
        key_of(history.latest) for histories in histories_by_kind for history in histories.values()
    }
    for key, document in documents.items():
        if key not in stored and key not in failed:
            yield from _explain_unsent(document)


def find_problem(error: ApiError) -> Problem:
    """Return the first field that the API server objects to, if any, with its sentence."""
    if error.problems:
        return error.problems[0]._replace(message=error.problems[0].sentence)
    return Problem("", error.why)


def _find_misspelling(document: Found) -> Problem | None:
    """Return a kind that is not served, or else the first wrong or unknown field."""
    wrong_fields, unknown_fields = (
        ([], []) if document.is_exported else document.faults(is_strict=False)
    )
    error = document.not_served() or next(iter([*wrong_fields, *unknown_fields]), None)
    return Problem(error.path, error.problem) if error else None


def _explain_unsent(document: Found) -> Iterator[Rejection]:
    """Nothing is sent if kubectl cannot read the metadata, or does not find the kind."""
    api_object = document.object
    if problem := _find_misspelling(document):
        yield Rejection(key_of(api_object), document, problem)
    elif not api_object.KIND:
        # The model does not know this kind, but a real cluster may.
        problem = Problem("", f"{api_object.kind} {document.document['apiVersion']}")
        yield Rejection(key_of(api_object), document, problem, is_real=False)
    elif problems := problems_of(with_defaults(api_object)):
        yield Rejection(
            key_of(api_object), document, Problem(problems[0].field, problems[0].sentence)
        )


def is_outage(rejection: Rejection) -> bool:
    """Return whether the write failed because of the control plane rather than the object."""
    change = rejection.change
    return change is not None and change.error.code >= HTTPStatus.SERVICE_UNAVAILABLE


def describe_rejection(facts: Facts, rejection: Rejection) -> Obstacle:
    """Return the obstacle of a journey that ends at its first write."""
    if rejection.change and is_outage(rejection):
        return _describe_outage(facts, rejection.title, rejection.change)
    headline = say("The API server rejects {x}", "API 服务器拒绝了 {x}", x=rejection.title)
    evidence = facts.quote(INVALID, *rejection.change.error.culprits) if rejection.change else ()
    if not evidence and (document := rejection.document):
        paths = _find_invalid_paths(document, rejection.problem)
        evidence = tuple(facts.manifests.quote(document, path, INVALID) for path in paths)
    cause = as_bilingual(rejection.problem.message)
    return Obstacle(
        station="kubectl",
        mark=INVALID,
        headline=headline,
        cause=cause,
        evidence=evidence,
        refuser="API server",
    )


def _find_invalid_paths(document: Found, problem: Problem) -> list[str]:
    """Return the entries that are meant if validation names a whole mapping."""
    api_object: Any = document.object
    entries = read_below(api_object.document(), problem.field)
    paths = [path for path, value in entries.items() if value == problem.value]
    is_labels = problem.field == "spec.template.metadata.labels"
    if is_labels and not paths and isinstance(api_object.spec.selector, LabelSelector):
        # Show both sides of the first requirement that the template's labels do not meet.
        for field, key in find_unmet(
            api_object.spec.selector, read_template(api_object).labels
        ).items():
            return [f"spec.selector.{field}", f"{problem.field}.{key}"]
    # Validation writes the key of a mapping like an index: "limits[cpu]" becomes "limits.cpu".
    return paths[:1] or [re.sub(r"\[(\D[^]]*)]", r".\1", problem.field)]


def _name_command(command: str) -> str:
    """Return a command's first words. Its options may hold the values of a Secret."""
    words = command.removeprefix("kubectl ").split()[:2]
    return " ".join(["kubectl", *takewhile(lambda word: not word.startswith("-"), words)])


def _describe_outage(facts: Facts, title: str, change: FailedChange) -> Obstacle:
    if change.error.code == HTTPStatus.SERVICE_UNAVAILABLE:
        refuser = "API server"
        headline = say(
            "No API server takes the write of {x}", "没有 API 服务器接收 {x} 的写入", x=title
        )
        forms = "kubectl cannot reach any API server.", "kubectl 连不上任何 API 服务器。"
    else:
        refuser = "etcd"
        headline = say("etcd cannot store the write of {x}", "etcd 无法保存 {x} 的写入", x=title)
        forms = "etcd had no leader at that moment.", "当时 etcd 没有领导者。"
    working = sum(change.members.values())
    quorum = len(change.members) // 2 + 1
    if refuser == "etcd" and working < quorum:
        forms = (
            "A write needs a quorum of {quorum} members, but {working} of {size} answered.",
            "写入需要 {quorum} 个成员（法定人数），但 {size} 个成员中只有 {working} 个响应。",
        )
    failure = say(
        "“{command}” failed at {time}, and is not retried automatically.",
        "“{command}”在 {time} 时失败，不会自动重试。",
        command=_name_command(change.command),
        time=duration(change.time_us),
    )
    reason = say(*forms, quorum=quorum, working=working, size=len(change.members))
    cause = sentences(reason, failure)
    requests = facts.list_requests(since_us=change.time_us)
    if requests and not requests[-1].failure:
        forms = "Service {x} still answers.", "Service {x} 仍在响应。"
        cause = sentences(cause, say(*forms, x=facts.service.name))
    return Obstacle("kubectl", Words("fails", "失败"), headline, cause, refuser=refuser)
