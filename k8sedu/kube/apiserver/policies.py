"""Admission policies: an administrator's rules, which every write must satisfy.

A ValidatingAdmissionPolicy has conditions in CEL, and a ValidatingAdmissionPolicyBinding defines
where they apply and what happens if one is not met. With a webhook, a program decides instead of a
condition; see `webhooks`.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/admission/plugin/{policy/validating,webhook}.
Left out: the authorizer in expressions, MutatingAdmissionPolicies, and audit annotations; the
subresources in `UNCHECKED`; mutating webhooks for status updates and evictions.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import (
    ApiError,
    ForbiddenError,
    InternalError,
    Problem,
    details_of,
    invalid,
)
from k8sedu.kube.api.field_errors import FieldError
from k8sedu.kube.api.kinds import group, qualified
from k8sedu.kube.api.objects import Namespace
from k8sedu.kube.api.objects.meta import ApiObject, LabelSelector
from k8sedu.kube.api.patches import json_patch
from k8sedu.kube.apiserver.cel.checking import checked_type
from k8sedu.kube.apiserver.cel.evaluation import evaluate
from k8sedu.kube.apiserver.cel.values import DYN, CelError, UnsupportedError
from k8sedu.kube.apiserver.crd_rules import message_of
from k8sedu.kube.apiserver.rbac import User
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.scale import scale_of
from k8sedu.kube.apiserver.webhooks import (
    REVIEW,
    NoAnswerError,
    Response,
    ask,
    check_endpoints,
    failed,
    service_of,
    url_of,
    webhook_problems,
)

Document = Mapping[str, Any]
ADMISSION = "admissionregistration.k8s.io"
CODES = {"Invalid": 422, "Forbidden": 403, "Unauthorized": 401, "RequestEntityTooLarge": 413}
VARIABLES = dict.fromkeys(
    ("object", "oldObject", "params", "namespaceObject", "request", "variables"), DYN
)
"""What an expression can use. A policy may match many kinds, so fields have no types."""
NOT_SERVED = "a simulated run does not call {}: only a served cluster calls webhooks; {}"
UNREACHABLE = (
    "this cluster does not call {}: it calls only webhooks on this machine, such as"
    " https://localhost:8443; {}"
)
IN_CLUSTER = (
    "this cluster does not call {}: it assumes that such a webhook allows every request while its"
    " Service has a ready endpoint; until then, {}"
)
ASSUMED = "this cluster does not call {}, and assumes that the webhook allows the request as it is"

UNCHECKED = {
    "pods/attach": "CONNECT",
    "pods/binding": "CREATE",
    "pods/exec": "CONNECT",
    "pods/portforward": "CONNECT",
    "pods/proxy": "CONNECT",
    "serviceaccounts/token": "CREATE",
    "services/proxy": "CONNECT",
}
"""The subresources whose requests no policy or webhook sees here, each with its operation."""
NOT_CHECKED = "this simulation applies no policies or webhooks to {}; a real cluster does"
NOT_PATCHED = "this simulation ignores the patch of the webhook {} for a Scale"


class Write(NamedTuple):
    """A write that admission has to check."""

    operation: str
    """CREATE, UPDATE or DELETE."""
    new: ApiObject | None
    old: ApiObject | None
    subresource: str = ""
    sent: tuple[Document, Document | None] | None = None
    """The new and the old document, if the subresource has a kind of its own, such as Scale."""

    @property
    def documents(self) -> tuple[Document | None, Document | None]:
        """The new and the old document, as a policy or a webhook sees them."""
        new = self.new.document() if self.new is not None else None
        old = self.old.document() if self.old is not None else None
        return self.sent or (new, old)

    @property
    def object(self) -> ApiObject:
        """The new object, or the deleted one."""
        found = self.new if self.new is not None else self.old
        assert found is not None
        return found


class PolicyError(ForbiddenError):
    """A policy rejects a write; its code depends on the reason in the policy."""

    def __init__(self, message: str, reason: str) -> None:
        super().__init__(message)
        self.reason = reason
        self.code = CODES.get(reason, 422)


def _denial(denied: ApiObject, why: str, reason: str) -> PolicyError:
    """Return the error for a denied write; kubectl prints its details."""
    error = PolicyError(f'{qualified(type(denied))} "{denied.name}" is forbidden: {why}', reason)
    error.details = details_of(type(denied), denied.name) | {"causes": [{"message": why}]}
    return error


class Policies:
    """The admission policies of a cluster.

    Args:
        catalog: the resources of the API.
        is_served: whether the cluster runs in real time. A simulation calls no webhooks, because a
            run must be the same on every machine.
        node_warnings: returns the nodes' warnings about an object that a client has written. Its
            second argument is the previous version of the object.
    """

    def __init__(
        self,
        catalog: Catalog,
        *,
        is_served: bool = True,
        node_warnings: Callable[[ApiObject, ApiObject | None], list[str]] = lambda *_: [],
    ) -> None:
        self.catalog = catalog
        self.node_warnings = node_warnings
        self.is_served = is_served
        self._is_in_use = is_served
        """Whether a policy or a webhook may exist. Until then, a write costs nothing."""
        self.user = User()
        """The sender of the current request."""
        self.warnings: list[str] = []
        """The warnings for the client."""
        self.is_trial = False
        """Whether the current request is a dry run."""
        self._is_evicting = False
        self._review_count = 0
        """The number of reviews that were sent to webhooks."""
        self.outward: Callable[[bytes], bytes] = bytes
        """Changes the simulated dates in a document to real ones, which programs on this machine
        expect.
        """

    def begin(self, user: User, *, is_trial: bool) -> None:
        """Store the user of the next request, and clear the warnings of the previous one."""
        self.user = user
        self.is_trial = is_trial
        self.warnings = []

    def __call__(
        self,
        server: Any,
        operation: str,
        new: ApiObject | None,
        old: ApiObject | None,
        subresource: str = "",
    ) -> None:
        """Check a write.

        Raises:
            ApiError: a policy or a webhook rejects it.
        """
        write = Write(operation, new, old, subresource)
        if group(type(write.object)) == ADMISSION:  # so that a wrong policy can be corrected
            self._is_in_use = True
        elif self._is_in_use and not self._is_evicting:
            self._check(server, self._as_sent(write))

    @contextmanager
    def eviction(self, server: Any, pod: ApiObject, options: Document) -> Iterator[None]:
        """Check the eviction of a Pod. Admission sees only the Eviction, and not the deletion that
        follows inside this context.

        Raises:
            ApiError: a policy or a webhook rejects the eviction.
        """
        metadata = {"name": pod.name, "namespace": pod.namespace}
        sent: dict[str, Any] = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": metadata}
        if options:
            sent["deleteOptions"] = options
        if self._is_in_use:
            self._check(
                server,
                Write(
                    operation="CREATE", new=pod, old=None, subresource="eviction", sent=(sent, None)
                ),
            )
        self._is_evicting = True
        try:
            yield
        finally:
            self._is_evicting = False

    def _as_sent(self, write: Write) -> Write:
        """Return a write with the documents that its subresource has."""
        if write.subresource != "scale" or write.new is None or write.old is None:
            return write
        resource = self.catalog.of_kind(write.new.API_VERSION, write.new.KIND)
        assert resource is not None, "a stored object has a resource"
        places = resource.replicas
        return write._replace(sent=(scale_of(write.new, places), scale_of(write.old, places)))

    def _check(self, server: Any, write: Write) -> None:
        for configuration in self._all(server, "validatingwebhookconfigurations"):
            for webhook in configuration.get("webhooks") or ():
                self._ask(server, webhook, write)
        bindings = self._all(server, "validatingadmissionpolicybindings")
        policies = {
            policy["metadata"]["name"]: policy
            for policy in (self._all(server, "validatingadmissionpolicies") if bindings else ())
        }
        for binding in bindings:
            policy = policies.get(binding["spec"]["policyName"])
            if policy is not None:
                self._judge(server, policy, binding, write)

    def _all(self, server: Any, name: str) -> list[Document]:
        resource = self.catalog.find(ADMISSION, "v1", name)
        assert resource is not None, f"the API has {name}"
        return [item.document() for item in server.storage.all(resource.cls)]

    # -- policies ----------------------------------------------------------------------------------

    def _judge(self, server: Any, policy: Document, binding: Document, write: Write) -> None:
        """Check a write against one policy, if the binding applies to this write."""
        spec = policy["spec"]
        bound = binding["spec"]
        constraints = spec.get("matchConstraints") or {}
        if not _matches(server, constraints, write, must_match=True):
            return
        if not _matches(server, bound.get("matchResources") or {}, write, must_match=False):
            return
        for params in self._params(server, spec, bound, write):
            for message, reason in self._failures(server, spec, params, write):
                why = (
                    f"ValidatingAdmissionPolicy '{policy['metadata']['name']}' with binding"
                    f" '{binding['metadata']['name']}'"
                )
                if "Deny" in bound.get("validationActions", ()):
                    raise _denial(write.object, f"{why} denied request: {message}", reason)
                if "Warn" in bound.get("validationActions", ()):
                    self.warnings.append(f"Validation failed for {why}: {message}")

    def _failures(
        self, server: Any, spec: Document, params: Document | None, write: Write
    ) -> Iterator[tuple[str, str]]:
        """Yield the message and the reason of every condition that is not met."""
        must_work = spec.get("failurePolicy", "Fail") == "Fail"
        try:
            values = self._prepared(spec, self._values(server, write, params))
        except UnsupportedError as error:
            self.warnings.append(f"a ValidatingAdmissionPolicy has no effect: {error}")
            return
        except CelError as error:
            if must_work:
                yield str(error), "Invalid"
            return
        if values is None:
            return
        for validation in spec.get("validations") or ():
            expression = validation["expression"]
            reason = validation.get("reason", "Invalid")
            try:
                if evaluate(expression, values) is not True:
                    message = message_of(validation, values)
                    yield message or f"failed expression: {expression.strip()}", reason
            except UnsupportedError as error:
                self.warnings.append(f"a validation of a policy has no effect: {error}")
            except CelError as error:
                if must_work:
                    yield f"expression '{expression}' resulted in error: {error}", reason

    @staticmethod
    def _prepared(spec: Document, values: dict[str, Any]) -> dict[str, Any] | None:
        """Return the variables of a policy, or None if one of its match conditions is false."""
        for condition in spec.get("matchConditions") or ():
            if evaluate(condition["expression"], values) is not True:
                return None
        composed: dict[str, Any] = {}
        known = {**values, "variables": composed}
        for variable in spec.get("variables") or ():
            try:
                composed[variable["name"]] = evaluate(variable["expression"], known)
            except CelError as error:  # it counts only if an expression reads the variable
                composed[variable["name"]] = error
        return known

    def _values(self, server: Any, write: Write, params: Document | None) -> dict[str, Any]:
        """Return the variables that expressions can use."""
        found = write.object
        namespace = server.storage.get(Namespace, "", found.namespace) if found.NAMESPACED else None
        new, old = write.documents
        return {
            "object": new,
            "oldObject": old,
            "params": params,
            "namespaceObject": namespace.document() if namespace is not None else None,
            "request": self._describe_request(write),
        }

    def _describe_request(self, write: Write) -> dict[str, Any]:
        """Return the attributes of a request, as expressions and webhooks see them."""
        cls = type(write.object)
        group_version = {"group": group(cls), "version": cls.API_VERSION.rpartition("/")[2]}
        resource = {**group_version, "resource": cls.RESOURCE}
        kind = {**group_version, "kind": cls.KIND}
        if write.sent is not None:
            body, _ = write.sent
            body_group, _, body_version = body["apiVersion"].partition("/")
            kind = {"group": body_group, "version": body_version, "kind": body["kind"]}
        request: dict[str, Any] = {
            "operation": write.operation,
            "kind": kind,
            "resource": resource,
            "requestKind": kind,
            "requestResource": resource,
        }
        if write.subresource:
            request["subResource"] = request["requestSubResource"] = write.subresource
        return request | {
            "name": write.object.name,
            "namespace": write.object.namespace,
            "userInfo": self.user.document(),
            "dryRun": self.is_trial,
        }

    def _params(
        self, server: Any, spec: Document, bound: Document, write: Write
    ) -> Iterator[Document | None]:
        """Yield the parameter objects of a policy, or None if the policy has no parameters."""
        wanted = spec.get("paramKind")
        reference = bound.get("paramRef")
        if not wanted or not reference:
            yield None
            return
        resource = self.catalog.of_kind(wanted["apiVersion"], wanted["kind"])
        namespace = reference.get("namespace") or write.object.namespace
        items = server.storage.all(resource.cls, namespace) if resource is not None else ()
        selector = reference.get("selector")
        chosen = [
            item.document()
            for item in items
            if (_selects(selector, item) if selector else item.name == reference.get("name"))
        ]
        if not chosen and reference.get("parameterNotFoundAction") == "Deny":
            raise ForbiddenError(f"no params found for policy binding `{bound['policyName']}`")
        yield from chosen

    # -- webhooks ----------------------------------------------------------------------------------

    def mutated(
        self,
        server: Any,
        operation: str,
        new: ApiObject,
        old: ApiObject | None,
        subresource: str = "",
    ) -> ApiObject:
        """Return a new object with the changes of all mutating webhooks.

        Raises:
            ApiError: a webhook rejects the write.
        """
        if not self._is_in_use or group(type(new)) == ADMISSION:
            return new
        for configuration in self._all(server, "mutatingwebhookconfigurations"):
            for webhook in configuration.get("webhooks") or ():
                write = self._as_sent(Write(operation, new, old, subresource))
                patch = self._ask(server, webhook, write)
                if patch and write.sent is not None:
                    self.warnings.append(NOT_PATCHED.format(webhook["name"]))
                elif patch:
                    new = _patched(new, patch)
        return new

    def _ask(self, server: Any, webhook: Document, write: Write) -> Any:
        """Let a webhook review a write, if it matches. Return its patch, if any."""
        constraints = {**webhook, "resourceRules": webhook.get("rules") or []}
        if not _matches(server, constraints, write, must_match=True):
            return None
        try:
            values = self._values(server, write, None)
            if webhook.get("matchConditions") and self._prepared(webhook, values) is None:
                return None
            response = self._response(server, webhook, write, values["request"])
        except UnsupportedError as error:
            self.warnings.append(f"the webhook {webhook['name']} is skipped: {error}")
            return None
        except (NoAnswerError, CelError) as error:
            if webhook.get("failurePolicy", "Fail") == "Fail":
                raise failed(webhook, str(error)) from None
            return None
        self.warnings += response.warnings
        return response.patch

    def _response(
        self, server: Any, webhook: Document, write: Write, attributes: Document
    ) -> Response:
        """Return the response of a webhook on this machine, or the assumed one of a Pod."""
        if place := service_of(webhook, server):
            check_endpoints(webhook, place, server)
            return Response(warnings=(ASSUMED.format(webhook["name"]),))
        url = url_of(webhook, server) if self.is_served else ""
        if not url:
            raise NoAnswerError("failed to call webhook: connect: connection refused")
        request = self._review(write, attributes)
        body = self.outward(json.dumps({**REVIEW, "request": request}).encode())
        return ask(webhook, url, request, body)

    def _review(self, write: Write, request: Document) -> dict[str, Any]:
        """Return the field `request` of an admission review."""
        self._review_count += 1
        new, old = write.documents
        return {
            "uid": f"00000000-0000-0000-0000-{self._review_count:012x}",
            **request,
            "object": new,
            "oldObject": old,
            "options": None,
        }


def _patched(found: ApiObject, patch: Any) -> ApiObject:
    """Return an object after the JSON patch of a webhook."""
    try:
        return type(found).of(json_patch(found.document(), patch))
    except (ApiError, FieldError) as error:
        raise InternalError.of(str(error)) from None


def _matches(server: Any, constraints: Document, write: Write, *, must_match: bool) -> bool:
    """Return whether constraints select a write. Constraints without rules select every resource,
    or none if `must_match` is set.
    """
    found = write.object
    rules = constraints.get("resourceRules")
    is_included = any(_rules_match(rule, write) for rule in rules) if rules else not must_match
    if not is_included:
        return False
    if any(_rules_match(rule, write) for rule in constraints.get("excludeResourceRules") or ()):
        return False
    chosen = constraints.get("objectSelector")
    if chosen and not _selects_write(chosen, write):
        return False
    chosen = constraints.get("namespaceSelector")
    if not chosen or not (found.NAMESPACED or isinstance(found, Namespace)):
        return True
    namespace = server.storage.get(Namespace, "", found.namespace) if found.NAMESPACED else found
    return namespace is not None and _selects(chosen, namespace)


def _selects(selector: Document, found: ApiObject) -> bool:
    return selectors.of(LabelSelector.of(selector)).matches(found.labels)


def _selects_write(selector: Document, write: Write) -> bool:
    """Return whether an `objectSelector` matches the new or the old object. A Scale and an Eviction
    have no labels.
    """
    if write.sent is not None:
        return selectors.of(LabelSelector.of(selector)).matches({})
    return any(_selects(selector, found) for found in (write.new, write.old) if found is not None)


def _patterns(resource: str, subresource: str) -> set[str]:
    """Return the entries in the `resources` of a rule that match a request. `*` matches no
    subresource, but `pods/*` also matches Pods themselves.

    >>> sorted(_patterns("pods", "")), sorted(_patterns("pods", "status"))
    (['*', '*/*', 'pods', 'pods/*'], ['*/*', '*/status', 'pods/*', 'pods/status'])
    """
    ends = ("/*", f"/{subresource}" if subresource else "")
    return {start + end for start in ("*", resource) for end in ends}


def _rules_match(rule: Document, write: Write) -> bool:
    cls = type(write.object)
    matching = {
        "operations": {"*", write.operation},
        "apiGroups": {"*", group(cls)},
        "resources": _patterns(cls.RESOURCE, write.subresource),
    }
    if (rule.get("scope") or "*") not in {"*", "Namespaced" if cls.NAMESPACED else "Cluster"}:
        return False
    names = rule.get("resourceNames")
    matches_request = all(values & set(rule.get(name) or ()) for name, values in matching.items())
    return matches_request and (not names or write.object.name in names)


def problems(document: Document) -> Iterator[Problem]:
    """Yield the expressions in a policy or a webhook configuration that cannot be compiled.

    >>> spec = {"validations": [{"expression": "a..b"}]}
    >>> [(each.field, each.message[:25]) for each in problems({"spec": spec})]
    [('spec.validations[0].expression', 'Invalid value: "a..b": co')]
    """
    yield from webhook_problems(document)
    for path, text in _expressions(document, ""):
        try:
            found = checked_type(text, VARIABLES)
        except UnsupportedError:
            continue  # `warnings` reports it
        except CelError as error:
            yield invalid(path, text, str(error))
            continue
        wanted = "string" if path.endswith("messageExpression") else "bool"
        if re.search("validations|matchConditions", path) and found.name not in {wanted, "dyn"}:
            yield invalid(path, text, f"must evaluate to {wanted} but got {found}")


def _expressions(part: Any, path: str) -> Iterator[tuple[str, str]]:
    if isinstance(part, Mapping):
        for name, value in part.items():
            place = f"{path}.{name}" if path else name
            if re.fullmatch("expression|messageExpression", name) and isinstance(value, str):
                yield place, value
            elif name != "metadata":
                yield from _expressions(value, place)
    elif isinstance(part, list):
        for number, value in enumerate(part):
            yield from _expressions(value, f"{path}[{number}]")


def _uncalled_webhooks(document: Document, server: Any, *, is_served: bool) -> Iterator[str]:
    """Yield one warning for all webhooks of a configuration that are treated in the same way."""
    groups: dict[tuple[str, str], list[str]] = {}
    for webhook in document.get("webhooks") or ():
        is_strict = webhook.get("failurePolicy", "Fail") == "Fail"
        effect = "requests that match it are rejected" if is_strict else "it has no effect"
        if service_of(webhook, server):
            groups.setdefault((IN_CLUSTER, effect), []).append(webhook["name"])
        elif not is_served or not url_of(webhook, server):
            template = UNREACHABLE if is_served else NOT_SERVED
            groups.setdefault((template, effect), []).append(webhook["name"])
    for (template, effect), (first, *others) in groups.items():
        more = f" (and {len(others)} more like it)" if others else ""
        yield template.format(first + more, effect)


def _unchecked(document: Document) -> list[str]:
    """Return the subresources in `UNCHECKED` that a policy or a webhook configuration names."""
    constraints = (document.get("spec") or {}).get("matchConstraints") or {}
    rules = list(constraints.get("resourceRules") or ())
    rules += [rule for hook in document.get("webhooks") or () for rule in hook.get("rules") or ()]
    return [name for name in UNCHECKED if any(_covers_unchecked(rule, name) for rule in rules)]


def _covers_unchecked(rule: Document, name: str) -> bool:
    """Return whether a rule matches a subresource in `UNCHECKED`, such as `pods/exec`."""
    resource, subresource = name.split("/")
    matching = {
        "apiGroups": {"*", ""},
        "operations": {"*", UNCHECKED[name]},
        "resources": _patterns(resource, subresource),
    }
    return all(values & set(rule.get(field) or ()) for field, values in matching.items())


def warnings(document: Document, server: Any, *, is_served: bool = True) -> Iterator[str]:
    """Yield a warning for each part of a new policy or webhook configuration that does not work in
    this cluster.
    """
    yield from _uncalled_webhooks(document, server, is_served=is_served)
    if unchecked := _unchecked(document):
        yield NOT_CHECKED.format(", ".join(unchecked))
    spec = document.get("spec") or {}
    if "Audit" in spec.get("validationActions", ()):
        yield "spec.validationActions: Audit has no effect: this cluster has no audit log"
    for path, text in _expressions(document, ""):
        try:
            checked_type(text, VARIABLES)
        except UnsupportedError as error:
            yield f"{path} has no effect: {error}"
        except CelError:
            continue  # `problems` reports it
