"""The fields of `create`, such as `cpu=2`, and the part of a manifest that each one sets."""

import re
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.builders import HOSTNAME, ZONE
from k8sedu.kube.sim.container_behavior import RUNS_MS
from k8sedu.sim.grammar import format_time, parse_time

type Labels = Mapping[str, str]
type Path = tuple[str | int, ...]

TOPOLOGY_KEYS = {"node": HOSTNAME, "zone": ZONE}
SHORT_KEYS = {key: name for name, key in TOPOLOGY_KEYS.items()}
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
WEIGHT = 100
ANY_TAINT = "*"
CONTAINER: Path = ("spec", "containers", 0)
AFFINITY: Path = ("spec", "affinity")
QUANTITY = r"[0-9]{1,12}(\.[0-9]{1,3})?(m|k|[MGT]|[KMGT]i)?"
WORD = r"[\w./-]+"


class PodField(NamedTuple):
    """How the text of a field becomes the value at a path of the manifest, and back."""

    path: Path
    pattern: str
    example: str
    build: Callable[[str, Labels], Any] = lambda text, _: text
    """Gets the text and the Pod's labels."""
    guess: Callable[[Any], str] = str
    """Returns the only text that could stand for a value."""

    def spell(self, value: Any, labels: Labels) -> str:
        """Return the text that gives exactly this value, or "" if there is none."""
        try:
            text = self.guess(value)
        except LookupError, ValueError:
            return ""
        return text if self.accepts(text) and self.build(text, labels) == value else ""

    def accepts(self, text: str) -> bool:
        """Return whether a text has the form of this field."""
        return re.fullmatch(self.pattern, text, re.ASCII) is not None


def _build_tolerations(text: str, _: Labels) -> Any:
    if text == ANY_TAINT:
        return [{"operator": "Exists"}]
    return [{"key": key, "operator": "Exists"} for key in text.split(",")]


def _build_node_terms(text: str, _: Labels) -> Any:
    key, value = text.split("=")
    expression = {
        "key": TOPOLOGY_KEYS.get(key, key.removeprefix("/")),
        "operator": "In",
        "values": [value],
    }
    return [{"matchExpressions": [expression]}]


def _guess_node_label(terms: Any) -> str:
    expression = terms[0]["matchExpressions"][0]
    key = expression["key"]
    return f"{SHORT_KEYS.get(key, key)}={expression['values'][0]}"


def _build_pod_terms(domain: str, labels: Labels) -> Any:
    return [{"labelSelector": {"matchLabels": dict(labels)}, "topologyKey": TOPOLOGY_KEYS[domain]}]


def _guess_domain(terms: Any) -> str:
    return SHORT_KEYS[terms[0]["topologyKey"]]


def _build_constraints(policy: str, domain: str, labels: Labels) -> Any:
    (term,) = _build_pod_terms(domain, labels)
    return [{"maxSkew": 1, "whenUnsatisfiable": policy, **term}]


def _make_preference(required: PodField, term_name: str) -> PodField:
    """Return the preferred form of a required affinity."""
    return required._replace(
        path=(*required.path[: required.path.index(REQUIRED)], PREFERRED),
        build=lambda text, labels: [{"weight": WEIGHT, term_name: required.build(text, labels)[0]}],
        guess=lambda terms: required.guess([terms[0][term_name]]),
    )


ON = PodField(
    (*AFFINITY, "nodeAffinity", REQUIRED, "nodeSelectorTerms"),
    rf"{WORD}=[\w.-]*",
    "disk=ssd",
    _build_node_terms,
    _guess_node_label,
)
APART = PodField(
    (*AFFINITY, "podAntiAffinity", REQUIRED), "node|zone", "node", _build_pod_terms, _guess_domain
)
NEAR = PodField(
    (*AFFINITY, "podAffinity", REQUIRED),
    WORD,
    "db",
    lambda app, _: _build_pod_terms("zone", {"app": app}),
    lambda terms: terms[0]["labelSelector"]["matchLabels"]["app"],
)
SPREAD = APART._replace(
    path=("spec", "topologySpreadConstraints"), build=partial(_build_constraints, "DoNotSchedule")
)
FIELDS = {
    "app": PodField(("metadata", "labels", "app"), WORD, "web"),
    "cpu": PodField((*CONTAINER, "resources", "requests", "cpu"), QUANTITY, "500m"),
    "memory": PodField((*CONTAINER, "resources", "requests", "memory"), QUANTITY, "1Gi"),
    "image": PodField((*CONTAINER, "image"), r"[\w./:@-]+", "web:2"),
    "priority": PodField(("spec", "priority"), "-?[0-9]{1,10}", "100", lambda text, _: int(text)),
    "policy": PodField(("spec", "preemptionPolicy"), "Never|PreemptLowerPriority", "Never"),
    "runs": PodField(
        ("metadata", "annotations", RUNS_MS),
        "[1-9][0-9]{0,6}(ms|s|m)",
        "20s",
        lambda text, _: str(parse_time(text) // 1_000),
        lambda milliseconds: format_time(1_000 * int(milliseconds)),
    ),
    "tolerates": PodField(
        ("spec", "tolerations"),
        rf"\*|{WORD}(,{WORD})*",
        "gpu",
        _build_tolerations,
        lambda tolerations: ",".join(entry.get("key", ANY_TAINT) for entry in tolerations),
    ),
    "on": ON,
    "prefer-on": _make_preference(ON, "preference"),
    "apart": APART,
    "prefer-apart": _make_preference(APART, "podAffinityTerm"),
    "near": NEAR,
    "prefer-near": _make_preference(NEAR, "podAffinityTerm"),
    "spread": SPREAD,
    "prefer-spread": SPREAD._replace(build=partial(_build_constraints, "ScheduleAnyway")),
}
"""`app` comes first, because the rules after it select the Pod's own labels."""
