"""Admission policies: an administrator's rules, which every write must satisfy.

A ValidatingAdmissionPolicy has conditions in CEL, and a ValidatingAdmissionPolicyBinding defines
where they apply and what happens if one is not met. With a webhook, a program decides instead of a
condition; see `webhooks`.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/admission/plugin/{policy/validating,webhook}.
Left out: the authorizer in expressions, MutatingAdmissionPolicies, and audit annotations; the
subresources in `UNCHECKED`; mutating webhooks for status updates and evictions.
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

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
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.patches import json_patch
from k8sedu.kube.apiserver.cel.checking import checked_type
from k8sedu.kube.apiserver.cel.evaluation import evaluate
from k8sedu.kube.apiserver.cel.values import DYN, CelError, UnsupportedError
from k8sedu.kube.apiserver.crd_rules import message_of
from k8sedu.kube.apiserver.lookup import Lookup
from k8sedu.kube.apiserver.policy_matching import (
    Write,
    list_resource_patterns,
    matches_constraints,
    selects_object,
)
from k8sedu.kube.apiserver.rbac import User
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.scale import build_scale
from k8sedu.kube.apiserver.webhooks import (
    REVIEW,
    NoAnswerError,
    Response,
    build_webhook_error,
    check_webhook_endpoints,
    send_review,
    service_of,
    url_of,
    webhook_problems,
)

type Document = Mapping[str, Any]
ADMISSION = "admissionregistration.k8s.io"
CODES = {"Invalid": 422, "Forbidden": 403, "Unauthorized": 401, "RequestEntityTooLarge": 413}
VARIABLES = dict.fromkeys(
    ("object", "oldObject", "params", "namespaceObject", "request", "variables"), DYN
)
"""What an expression can use. A policy may match many kinds, so fields have no types."""

# Warnings about a webhook. All take its name, the first three also the effect of a failed call.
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


class PolicyError(ForbiddenError):
    """A policy rejects a write; its code depends on the reason in the policy."""

    def __init__(self, message: str, reason: str) -> None:
        super().__init__(message)
        self.reason = reason
        self.code = CODES.get(reason, 422)


def _build_denial(denied: ApiObject, message: str, reason: str) -> PolicyError:
    """Return the error for a denied write; kubectl prints its details."""
    error = PolicyError(
        f'{qualified(type(denied))} "{denied.name}" is forbidden: {message}', reason
    )
    error.details = details_of(type(denied), denied.name) | {"causes": [{"message": message}]}
    return error


class Policies:
    """The admission policies of a cluster.

    Args:
        catalog: the resources of the API.
        is_served: whether the cluster runs in real time. A simulation calls no webhooks, because a
            run must be the same on every machine.
        node_warnings: returns the nodes' warnings about an object that a client has written. Its
            second argument is the previous version of the object.
        admit: a further check, which sees each write first.
    """

    def __init__(
        self,
        catalog: Catalog,
        *,
        is_served: bool = True,
        node_warnings: Callable[[ApiObject, ApiObject | None], list[str]] = lambda *_: [],
        admit: Callable[[Lookup, Write], None] = lambda *_: None,
    ) -> None:
        self.admit = admit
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
        """True inside `eviction`, where the deletion of the Pod is not checked again."""
        self._review_count = 0
        """The number of reviews that were sent to webhooks."""
        self.outward: Callable[[bytes], bytes] = bytes
        """Changes the simulated dates in a document to real ones, which programs on this machine
        expect. The default changes nothing.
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
        self.admit(server.storage, write)
        if group(type(write.object)) == ADMISSION:
            # Policies and webhooks themselves are exempt, so that a wrong one can be corrected.
            self._is_in_use = True
        elif self._is_in_use and not self._is_evicting:
            self._check_write(server, self._add_scale_documents(write))

    @contextmanager
    def eviction(self, server: Any, pod: ApiObject, options: Document) -> Iterator[None]:
        """Check the eviction of a Pod. Admission sees only the Eviction, and not the deletion that
        follows inside this context.

        Raises:
            ApiError: a policy or a webhook rejects the eviction.
        """
        metadata = {"name": pod.name, "namespace": pod.namespace}
        eviction: dict[str, Any] = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": metadata,
        }
        if options:
            eviction["deleteOptions"] = options
        if self._is_in_use:
            self._check_write(
                server,
                Write(
                    operation="CREATE",
                    new=pod,
                    old=None,
                    subresource="eviction",
                    sent=(eviction, None),
                ),
            )
        self._is_evicting = True
        try:
            yield
        finally:
            self._is_evicting = False

    def _add_scale_documents(self, write: Write) -> Write:
        """If a write is for the subresource `scale`, add the new and the old Scale to it."""
        if write.subresource != "scale" or write.new is None or write.old is None:
            return write
        resource = self.catalog.of_kind(write.new.API_VERSION, write.new.KIND)
        assert resource is not None, "a stored object has a resource"
        replica_paths = resource.replicas
        return write._replace(
            sent=(build_scale(write.new, replica_paths), build_scale(write.old, replica_paths))
        )

    def _check_write(self, server: Any, write: Write) -> None:
        for configuration in self._list_documents(server, "validatingwebhookconfigurations"):
            for webhook in configuration.get("webhooks") or ():
                self._consult_webhook(server, webhook, write)
        bindings = self._list_documents(server, "validatingadmissionpolicybindings")
        policies = {
            policy["metadata"]["name"]: policy
            for policy in (
                self._list_documents(server, "validatingadmissionpolicies") if bindings else ()
            )
        }
        for binding in bindings:
            policy = policies.get(binding["spec"]["policyName"])
            if policy is not None:
                self._enforce_policy(server, policy, binding, write)

    def _list_documents(self, server: Any, name: str) -> list[Document]:
        resource = self.catalog.find(ADMISSION, "v1", name)
        assert resource is not None, f"the API has {name}"
        return [api_object.document() for api_object in server.storage.all(resource.cls)]

    # -- policies ----------------------------------------------------------------------------------

    def _enforce_policy(
        self, server: Any, policy: Document, binding: Document, write: Write
    ) -> None:
        """Check a write against one policy, if the binding applies to this write."""
        spec = policy["spec"]
        binding_spec = binding["spec"]
        constraints = spec.get("matchConstraints") or {}
        if not matches_constraints(server, constraints, write, must_match=True):
            return
        # A binding can only narrow its policy's scope, so it needs no rules of its own.
        if not matches_constraints(
            server, binding_spec.get("matchResources") or {}, write, must_match=False
        ):
            return
        for params in self._list_params(server, spec, binding_spec, write):
            for message, reason in self._list_failures(server, spec, params, write):
                source = (
                    f"ValidatingAdmissionPolicy '{policy['metadata']['name']}' with binding"
                    f" '{binding['metadata']['name']}'"
                )
                if "Deny" in binding_spec.get("validationActions", ()):
                    raise _build_denial(write.object, f"{source} denied request: {message}", reason)
                if "Warn" in binding_spec.get("validationActions", ()):
                    self.warnings.append(f"Validation failed for {source}: {message}")

    def _list_failures(
        self, server: Any, spec: Document, params: Document | None, write: Write
    ) -> Iterator[tuple[str, str]]:
        """Yield the message and the reason of every condition that is not met."""
        fails_closed = spec.get("failurePolicy", "Fail") == "Fail"
        try:
            variables = self._prepare_variables(spec, self._build_variables(server, write, params))
        except UnsupportedError as error:
            self.warnings.append(f"a ValidatingAdmissionPolicy has no effect: {error}")
            return
        except CelError as error:
            if fails_closed:
                yield str(error), "Invalid"
            return
        if variables is None:
            # A match condition is false, so the policy does not apply.
            return
        for validation in spec.get("validations") or ():
            expression = validation["expression"]
            reason = validation.get("reason", "Invalid")
            try:
                if evaluate(expression, variables) is not True:
                    message = message_of(validation, variables)
                    yield message or f"failed expression: {expression.strip()}", reason
            except UnsupportedError as error:
                self.warnings.append(f"a validation of a policy has no effect: {error}")
            except CelError as error:
                if fails_closed:
                    yield f"expression '{expression}' resulted in error: {error}", reason

    @staticmethod
    def _prepare_variables(spec: Document, values: dict[str, Any]) -> dict[str, Any] | None:
        """Return the variables of a policy, or None if one of its match conditions is false."""
        for condition in spec.get("matchConditions") or ():
            if evaluate(condition["expression"], values) is not True:
                return None
        composed: dict[str, Any] = {}
        scope = {**values, "variables": composed}
        for variable in spec.get("variables") or ():
            try:
                composed[variable["name"]] = evaluate(variable["expression"], scope)
            except CelError as error:  # it counts only if an expression reads the variable
                composed[variable["name"]] = error
        return scope

    def _build_variables(
        self, server: Any, write: Write, params: Document | None
    ) -> dict[str, Any]:
        """Return the variables that expressions can use."""
        api_object = write.object
        namespace = (
            server.storage.get(Namespace, "", api_object.namespace)
            if api_object.NAMESPACED
            else None
        )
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
            # The client has sent a Scale or an Eviction, and not the object itself.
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

    def _list_params(
        self, server: Any, spec: Document, binding_spec: Document, write: Write
    ) -> Iterator[Document | None]:
        """Yield the parameter objects of a policy, or None if the policy has no parameters."""
        param_kind = spec.get("paramKind")
        reference = binding_spec.get("paramRef")
        if not param_kind or not reference:
            yield None
            return
        resource = self.catalog.of_kind(param_kind["apiVersion"], param_kind["kind"])
        namespace = reference.get("namespace") or write.object.namespace
        candidates = server.storage.all(resource.cls, namespace) if resource is not None else ()
        selector = reference.get("selector")
        params = [
            candidate.document()
            for candidate in candidates
            if (
                selects_object(selector, candidate)
                if selector
                else candidate.name == reference.get("name")
            )
        ]
        if not params and reference.get("parameterNotFoundAction") == "Deny":
            raise ForbiddenError(
                f"no params found for policy binding `{binding_spec['policyName']}`"
            )
        yield from params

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
        for configuration in self._list_documents(server, "mutatingwebhookconfigurations"):
            for webhook in configuration.get("webhooks") or ():
                write = self._add_scale_documents(Write(operation, new, old, subresource))
                patch = self._consult_webhook(server, webhook, write)
                if patch and write.sent is not None:
                    self.warnings.append(NOT_PATCHED.format(webhook["name"]))
                elif patch:
                    new = _apply_webhook_patch(new, patch)
        return new

    def _consult_webhook(self, server: Any, webhook: Document, write: Write) -> Any:
        """Let a webhook review a write, if it matches. Return its patch, if any."""
        # A webhook has the same selectors as a policy, but another name for its rules.
        constraints = {**webhook, "resourceRules": webhook.get("rules") or []}
        if not matches_constraints(server, constraints, write, must_match=True):
            return None
        try:
            variables = self._build_variables(server, write, None)
            if (
                webhook.get("matchConditions")
                and self._prepare_variables(webhook, variables) is None
            ):
                return None
            response = self._call_webhook(server, webhook, write, variables["request"])
        except UnsupportedError as error:
            self.warnings.append(f"the webhook {webhook['name']} is skipped: {error}")
            return None
        except (NoAnswerError, CelError) as error:
            if webhook.get("failurePolicy", "Fail") == "Fail":
                raise build_webhook_error(webhook, str(error)) from None
            return None
        self.warnings += response.warnings
        return response.patch

    def _call_webhook(
        self, server: Any, webhook: Document, write: Write, attributes: Document
    ) -> Response:
        """Return the response of a webhook on this machine, or the assumed one of a Pod."""
        if service := service_of(webhook, server):
            check_webhook_endpoints(webhook, service, server)
            return Response(warnings=(ASSUMED.format(webhook["name"]),))
        url = url_of(webhook, server) if self.is_served else ""
        if not url:
            raise NoAnswerError("failed to call webhook: connect: connection refused")
        request = self._build_review_request(write, attributes)
        body = self.outward(json.dumps({**REVIEW, "request": request}).encode())
        return send_review(webhook, url, request, body)

    def _build_review_request(self, write: Write, request: Document) -> dict[str, Any]:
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


def _apply_webhook_patch(api_object: ApiObject, patch: Any) -> ApiObject:
    """Return an object after the JSON patch of a webhook."""
    try:
        return type(api_object).of(json_patch(api_object.document(), patch))
    except (ApiError, FieldError) as error:
        raise InternalError.of(str(error)) from None


def problems(document: Document) -> Iterator[Problem]:
    """Yield the expressions in a policy or a webhook configuration that cannot be compiled.

    >>> spec = {"validations": [{"expression": "a..b"}]}
    >>> [(each.field, each.message[:25]) for each in problems({"spec": spec})]
    [('spec.validations[0].expression', 'Invalid value: "a..b": co')]
    """
    yield from webhook_problems(document)
    for path, expression in _find_expressions(document, ""):
        try:
            actual_type = checked_type(expression, VARIABLES)
        except UnsupportedError:
            continue  # `warnings` reports it
        except CelError as error:
            yield invalid(path, expression, str(error))
            continue
        expected_type = "string" if path.endswith("messageExpression") else "bool"
        # Other expressions, such as variables, may have any type. `dyn` is known only at run time.
        has_fixed_type = re.search("validations|matchConditions", path)
        if has_fixed_type and actual_type.name not in {expected_type, "dyn"}:
            yield invalid(
                path, expression, f"must evaluate to {expected_type} but got {actual_type}"
            )


def _find_expressions(part: Any, path: str) -> Iterator[tuple[str, str]]:
    """Yield the path and the text of each CEL expression in a part of a document."""
    if isinstance(part, Mapping):
        for name, value in part.items():
            field_path = f"{path}.{name}" if path else name
            if re.fullmatch("expression|messageExpression", name) and isinstance(value, str):
                yield field_path, value
            elif name != "metadata":
                yield from _find_expressions(value, field_path)
    elif isinstance(part, list):
        for index, value in enumerate(part):
            yield from _find_expressions(value, f"{path}[{index}]")


def _warn_about_uncalled_webhooks(
    document: Document, server: Any, *, is_served: bool
) -> Iterator[str]:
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
        suffix = f" (and {len(others)} more like it)" if others else ""
        yield template.format(first + suffix, effect)


def _list_unchecked_subresources(document: Document) -> list[str]:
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
        "resources": list_resource_patterns(resource, subresource),
    }
    return all(values & set(rule.get(field) or ()) for field, values in matching.items())


def warnings(document: Document, server: Any, *, is_served: bool = True) -> Iterator[str]:
    """Yield a warning for each part of a new policy or webhook configuration that does not work in
    this cluster.
    """
    yield from _warn_about_uncalled_webhooks(document, server, is_served=is_served)
    if unchecked := _list_unchecked_subresources(document):
        yield NOT_CHECKED.format(", ".join(unchecked))
    spec = document.get("spec") or {}
    if "Audit" in spec.get("validationActions", ()):
        yield "spec.validationActions: Audit has no effect: this cluster has no audit log"
    for path, text in _find_expressions(document, ""):
        try:
            checked_type(text, VARIABLES)
        except UnsupportedError as error:
            yield f"{path} has no effect: {error}"
        except CelError:
            continue  # `problems` reports it
