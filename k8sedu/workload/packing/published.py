"""The published curves of this experiment, to compare with your own.

A JSON document `{"data": {trace: {"05-BestFit": {"runs": 10, "gpu_allocation_ratio_pct": {"10":
{"mean": …, "sd": …}, …}}}}}`: for each trace and each policy, the means and standard deviations
over the runs.

Source: hkust-adsl/kubernetes-scheduler-simulator, experiments/analysis/expected_results (1,020
runs: six policies, 17 traces, ten seeds).
"""

from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.text.json_input import loads
from k8sedu.workload.packing.curve import Mean
from k8sedu.workload.packing.policies import POLICIES

TRACE = "openb_pod_list_default"


class PublishedError(K8sEduError, ValueError):
    """Raised for input that does not contain the published curves."""


def parse(text: str, *, trace: str = TRACE, where: str = "the published curves") -> dict[str, Mean]:
    """Parse the published means of one trace, by our policy names; `where` is the file name for
    error messages.

    >>> share = '"gpu_allocation_ratio_pct": {"100": {"mean": 92.862, "sd": 0.137}}'
    >>> text = '{"data": {"t": {"05-BestFit": {"runs": 10, ' + share + "}}}}"
    >>> parse(text, trace="t")
    {'bestfit': Mean(policy='bestfit', runs=10, allocation={100: 92.862}, deviation={100: 0.137})}

    Raises:
        PublishedError: the text is not JSON, does not have this form, or does not contain this
            trace.
    """
    try:
        data: Any = loads(text)
        traces: Any = data["data"]
        runs = traces[trace]
        curves = {}
        for key, run in runs.items():
            name = key.partition("-")[2].lower()  # "05-BestFit" becomes "bestfit"
            curves[name] = _parse_mean(name, run)
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        form = '{"data": {"' + trace + '": {"05-BestFit": {"gpu_allocation_ratio_pct": …}}}}'
        raise PublishedError(
            f"{where}: got {type(error).__name__} ({error}), expected JSON of the form {form}"
        ) from None
    return {policy: curves[policy] for policy in POLICIES if policy in curves}


def _parse_mean(policy: str, run: Any) -> Mean:
    points = {int(percent): point for percent, point in run["gpu_allocation_ratio_pct"].items()}
    means = {percent: float(point["mean"]) for percent, point in points.items()}
    return Mean(
        policy,
        int(run["runs"]),
        means,
        {percent: float(point["sd"]) for percent, point in points.items()},
    )
