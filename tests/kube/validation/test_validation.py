from typing import Any

import pytest

from k8sedu.kube.api import kinds
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.validation import problems_of, problems_of_update

TEMPLATE: dict[str, Any] = {
    "metadata": {"labels": {"app": "web"}},
    "spec": {"containers": [{"name": "c", "image": "nginx"}]},
}
ENDING = {**TEMPLATE, "spec": {**TEMPLATE["spec"], "restartPolicy": "Never"}}
SPEC = {"selector": {"matchLabels": {"app": "web"}}, "template": TEMPLATE}


def made(kind: str, spec: Any = None, **more: Any) -> ApiObject:
    document = {"metadata": {"name": "x"}, **({"spec": spec} if spec is not None else {}), **more}
    return with_defaults(kinds.resource(kind).of(document))


def parts(completions: int, parallelism: int) -> dict[str, object]:
    """Return the spec of an Indexed Job."""
    return {
        "completionMode": "Indexed",
        "completions": completions,
        "parallelism": parallelism,
        "template": ENDING,
    }


PROBLEMS: dict[str, tuple[ApiObject, list[str]]] = {
    "good": (made("Deployment", SPEC), []),
    "no name": (
        made("ConfigMap", metadata={}),
        ["metadata.name: Required value: name or generateName is required"],
    ),
    "no selector": (
        made("Deployment", {"template": TEMPLATE}),
        [
            "spec.selector: Required value",
            (
                'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not'
                " match template `labels`"
            ),
        ],
    ),
    "selector beside the template": (
        made("ReplicaSet", {**SPEC, "selector": {"matchLabels": {"app": "db"}}}),
        [
            'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match'
            " template `labels`"
        ],
    ),
    "negative": (
        made("Deployment", {**SPEC, "replicas": -1}),
        ["spec.replicas: Invalid value: -1: must be greater than or equal to 0"],
    ),
    "neither more nor less": (
        made(
            "Deployment",
            {**SPEC, "strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": "0%"}}},
        ),
        [
            'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "0%": may not be 0 when'
            " `maxSurge` is 0"
        ],
    ),
    "two daemons and none": (
        made("DaemonSet", {**SPEC, "updateStrategy": {"rollingUpdate": {"maxSurge": 1}}}),
        [
            "spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when"
            " maxUnavailable is non-zero"
        ],
    ),
    "always one daemon": (
        made("DaemonSet", {**SPEC, "updateStrategy": {"rollingUpdate": {"maxUnavailable": 0}}}),
        [
            "spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when"
            " maxSurge is 0"
        ],
    ),
    "no percentage": (
        made(
            "Deployment",
            {**SPEC, "strategy": {"rollingUpdate": {"maxSurge": "abc", "maxUnavailable": "101%"}}},
        ),
        [
            (
                'spec.strategy.rollingUpdate.maxSurge: Invalid value: "abc": a valid percent'
                " string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%',"
                " regex used for validation is '[0-9]+%')"
            ),
            (
                'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "101%": must not be'
                " greater than 100%"
            ),
        ],
    ),
    "no time to get ready": (
        made("Deployment", {**SPEC, "minReadySeconds": 600}),
        ["spec.progressDeadlineSeconds: Invalid value: 600: must be greater than minReadySeconds"],
    ),
    "an old controller without a template": (
        made("ReplicationController", {"selector": {"app": "web"}}),
        [
            (
                "spec.template.metadata.labels: Invalid value: null: `selector` does not match"
                " template `labels`"
            ),
            "spec.template.spec.containers: Required value",
        ],
    ),
    "recreate by steps": (
        made("Deployment", {**SPEC, "strategy": {"type": "Recreate", "rollingUpdate": {}}}),
        [
            "spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is"
            " 'Recreate'"
        ],
    ),
    "a job that never ends": (
        made("Job", {"template": TEMPLATE}),
        ['spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"'],
    ),
    "a policy that never sees a failure": (
        made(
            "Job",
            {
                "template": {"spec": {**TEMPLATE["spec"], "restartPolicy": "OnFailure"}},
                "podFailurePolicy": {"rules": []},
            },
        ),
        [
            'spec.template.spec.restartPolicy: Invalid value: "OnFailure": only "Never" is'
            " supported when podFailurePolicy is specified"
        ],
    ),
    "limits of parts that there are not": (
        made("Job", {"template": ENDING, "maxFailedIndexes": 1}),
        [
            "spec.backoffLimitPerIndex: Required value: when maxFailedIndexes is specified",
            "spec.maxFailedIndexes: Invalid value: 1: requires indexed completion mode",
        ],
    ),
    "more failed parts than parts": (
        made("Job", {**parts(3, 3), "backoffLimitPerIndex": 1, "maxFailedIndexes": 9}),
        ["spec.maxFailedIndexes: Invalid value: 9: must be less than or equal to completions"],
    ),
    "a rule about nothing": (
        made("Job", {"template": ENDING, "podFailurePolicy": {"rules": [{"action": "Ignore"}]}}),
        [
            (
                'spec.podFailurePolicy.rules[0]: Invalid value: {"action":"Ignore"}: '
                "specifying one of OnExitCodes and OnPodConditions is required"
            ),
        ],
    ),
    "a schedule of four": (
        made("CronJob", {"schedule": "* * * *", "jobTemplate": {"spec": {"template": ENDING}}}),
        ['spec.schedule: Invalid value: "* * * *": expected exactly 5 fields, found 4: [* * * *]'],
    ),
    "a Service without ports": (made("Service", {}), ["spec.ports: Required value"]),
    "two ports want names": (
        made("Service", {"ports": [{"port": 80}, {"port": 70_000, "targetPort": 80, "name": "a"}]}),
        [
            "spec.ports[0].name: Required value",
            "spec.ports[1].port: Invalid value: 70000: must be between 1 and 65535, inclusive",
        ],
    ),
    "both budgets": (
        made("PodDisruptionBudget", {"minAvailable": 1, "maxUnavailable": 1}),
        [
            (
                "spec: Invalid value:"
                ' {"MinAvailable":1,"Selector":null,"MaxUnavailable":1,"UnhealthyPodEvictionPolicy":null}:'
                " minAvailable and maxUnavailable cannot be both set"
            ),
        ],
    ),
    "both budgets, and a policy": (
        made(
            "PodDisruptionBudget",
            {
                "minAvailable": 1,
                "maxUnavailable": "25%",
                "unhealthyPodEvictionPolicy": "AlwaysAllow",
                "selector": {"matchLabels": {"app": "web"}},
            },
        ),
        [
            (
                'spec: Invalid value: {"MinAvailable":1,"Selector":{"matchLabels":{"app":"web"}},'
                '"MaxUnavailable":"25%","UnhealthyPodEvictionPolicy":"AlwaysAllow"}:'
                " minAvailable and maxUnavailable cannot be both set"
            ),
        ],
    ),
    "more than all": (
        made("PodDisruptionBudget", {"minAvailable": "101%"}),
        ['spec.minAvailable: Invalid value: "101%": must not be greater than 100%'],
    ),
    "too important": (
        made("PriorityClass", value=1_000_000_001),
        ["value: Forbidden: maximum allowed value of a user defined priority is 1000000000"],
    ),
    "a taint twice": (
        made("Node", {"taints": [{"key": "a", "effect": "NoSchedule"}] * 2}),
        ['spec.taints[1]: Duplicate value: "a:NoSchedule"'],
    ),
    "owners": (
        made(
            "ConfigMap",
            metadata={
                "name": "x",
                "ownerReferences": [
                    {"apiVersion": "v1", "kind": "A", "name": "a", "uid": "1", "controller": True},
                    {"apiVersion": "v1", "kind": "B", "name": "b", "uid": "", "controller": True},
                ],
            },
        ),
        [
            'metadata.ownerReferences[1].uid: Invalid value: "": must not be empty',
            (
                'metadata.ownerReferences: Invalid value: "a and b": Only one reference can have'
                " Controller set to true"
            ),
        ],
    ),
}


@pytest.mark.parametrize(("found", "expected"), PROBLEMS.values(), ids=PROBLEMS)
def test_problems(found: ApiObject, expected: list[str]) -> None:
    """All problems are reported together, each with its field and the server's message."""
    assert [problem.sentence for problem in problems_of(found)] == expected


@pytest.mark.parametrize("name", ["Upper", "under_score", "-a", "x" * 254, "a..b"])
def test_names(name: str) -> None:
    """A name that is not valid in DNS is rejected."""
    assert [
        problem.field for problem in problems_of(made("ConfigMap", metadata={"name": name}))
    ] == ["metadata.name"]


UPDATES: dict[str, tuple[ApiObject, ApiObject, list[str]]] = {
    "a selector": (
        made("Deployment", SPEC),
        made(
            "Deployment",
            {
                "selector": {"matchLabels": {"a": "b"}},
                "template": {**TEMPLATE, "metadata": {"labels": {"a": "b"}}},
            },
        ),
        ["spec.selector"],
    ),
    "replicas": (made("StatefulSet", SPEC), made("StatefulSet", {**SPEC, "replicas": 5}), []),
    "a stateful set's Service": (
        made("StatefulSet", SPEC),
        made("StatefulSet", {**SPEC, "serviceName": "y"}),
        ["spec"],
    ),
    "an Indexed Job's parts": (
        made("Job", parts(3, 3)),
        made("Job", parts(6, 3)),
        ["spec.completions"],
    ),
    "its parts and pods": (made("Job", parts(3, 3)), made("Job", parts(6, 6)), []),
    "a priority": (made("PriorityClass", value=1), made("PriorityClass", value=2), ["value"]),
    "what is immutable": (
        made("ConfigMap", immutable=True, data={"a": "1"}),
        made("ConfigMap", immutable=True, data={"a": "2"}),
        ["data"],
    ),
    "what is not": (made("ConfigMap", data={"a": "1"}), made("ConfigMap", data={"a": "2"}), []),
    "a new finalizer on the way out": (
        made(
            "ConfigMap",
            metadata={
                "name": "x",
                "deletionTimestamp": "2026-01-01T00:00:00Z",
                "finalizers": ["a/b"],
            },
        ),
        made(
            "ConfigMap",
            metadata={
                "name": "x",
                "deletionTimestamp": "2026-01-01T00:00:00Z",
                "finalizers": ["a/b", "a/c"],
            },
        ),
        ["metadata.finalizers"],
    ),
}


@pytest.mark.parametrize(("old", "new", "fields"), UPDATES.values(), ids=UPDATES)
def test_what_may_change(old: ApiObject, new: ApiObject, fields: list[str]) -> None:
    """The error names the immutable field."""
    assert [problem.field for problem in problems_of_update(new, old)] == fields
