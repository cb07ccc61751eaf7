"""A table of a cluster's run, with the time, actor, action and cause of each step."""

import pandas as pd

from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.trace import Step, Trace


def table(trace: Trace) -> pd.DataFrame:
    """Return a table with one row per step.

    Columns: `time_s` float64; `actor`, `kind` and `object` str, such as `replicaset-controller`,
    `create`, `Pod/default/web-x`; `says` str, the step as a sentence in the chosen language;
    `because` Int64, the row of the step that caused it, or `<NA>`.
    """
    rows = [
        (
            step.time_us / 1e6,
            step.actor,
            step.kind,
            _find_subject(step),
            _describe_step(trace, step),
            _find_cause(step),
        )
        for step in trace
    ]
    return pd.DataFrame(
        rows, columns=["time_s", "actor", "kind", "object", "says", "because"]
    ).astype({"because": "Int64"})


def _find_subject(step: Step) -> str:
    """Return the object, Service or Pod that a step is about, or an empty string if there is
    none.
    """
    detail = step.detail
    return str(detail.get("object") or detail.get("service") or detail.get("pod") or "")


def _describe_step(trace: Trace, step: Step) -> str:
    return sentence(trace, step).in_().replace("**", "")


def _find_cause(step: Step) -> int | None:
    because = step.detail.get("because", -1)
    return because if because >= 0 else None
