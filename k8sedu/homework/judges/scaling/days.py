"""Test an autoscaler's rules under a day's load: lost requests, and the cost of the Pods.

With a low target and many Pods, no requests are lost, but the cost is high. With a high target, the
cost is low, but the autoscaler reacts late. So each check covers both requests and cost. On other
days, the rush comes at a different hour, or faster.

Source: `k8sedu.kube.sim.autoscaling`.
Left out: Pods that fail, and nodes that are full.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.judging import Judge, choose_translation
from k8sedu.homework.judges.manifests import Manifest, Simulated
from k8sedu.homework.judges.scaling.scenes import DAY_S, day
from k8sedu.host.gc_pauses import short_lived
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.sim.autoscaling import autoscale
from k8sedu.kube.views.scaling_film import scaling_film
from k8sedu.kube.views.scaling_run import scaling_run
from k8sedu.stage.browser.embedding import page_part
from k8sedu.trace import Trace

MAY_CHANGE = (
    "spec.minReplicas",
    "spec.maxReplicas",
    "spec.metrics[].resource.target.averageUtilization",
    "spec.behavior",
)
PODS_MAX = 200
"""Maximum number of Pods that a rule may allow. No reasonable rule needs more."""


class Bill(NamedTuple):
    """The cost of running an autoscaler for a day."""

    lost: float
    """Requests that were not answered, in percent."""
    pod_minutes: float


@lru_cache(maxsize=16)  # several judges check the same manifest
@short_lived()
def simulate_day(text: str, load: str, requests: str, limit: str, start_s: int) -> Trace | str:
    """Simulate a day with an autoscaler's rule, or return a message if the rule cannot be
    tested.
    """
    try:
        return autoscale(
            load, text, duration_s=DAY_S, requests=requests, limit=limit, start_s=start_s
        )
    except (K8sEduError, ValueError) as error:
        return str(error)


def compute_bill(trace: Trace) -> Bill:
    """Calculate the cost of a simulated day."""
    last = trace.where("traffic")[-1].detail
    return Bill(
        100 * last.lost / max(1, last.lost + last.answered + last.waiting),
        scaling_run(trace).pod_minutes,
    )


def _try_autoscaler(scene: Mapping[str, Any], autoscaler: ApiObject, load: str) -> Trace | str:
    """Run the day, unless the rule allows an unreasonable number of Pods."""
    document = plain(autoscaler)
    max_replicas = document["spec"].get("maxReplicas", 0)
    if max_replicas > PODS_MAX:
        return choose_translation(
            f"allows {max_replicas} Pods, expected at most {PODS_MAX}",
            f"允许 {max_replicas} 个 Pod，最多 {PODS_MAX} 个",
        )
    return simulate_day(to_text(document), load, scene["requests"], scene["limit"], scene["starts"])


def _check_bill(scene: Mapping[str, Any], trace: Trace | str) -> str:
    if isinstance(trace, str):
        return trace
    bill = compute_bill(trace)
    if bill.lost > scene["lost"]:
        english = f"loses {bill.lost:.1f} % of the requests, expected at most {scene['lost']} %"
        return choose_translation(english, f"丢了 {bill.lost:.1f}% 的请求，最多 {scene['lost']}%")
    if bill.pod_minutes > scene["cost"]:
        english = f"costs {bill.pod_minutes:.0f} Pod minutes, expected at most {scene['cost']}"
        return choose_translation(
            english, f"花了 {bill.pod_minutes:.0f} Pod·分钟，最多 {scene['cost']}"
        )
    return ""


def _draw_day(scene: Mapping[str, Any], trace: Trace | str) -> str:
    """Open the film where the worst losses begin, or else at the end, which shows the cost."""
    if isinstance(trace, str):
        return ""
    film = scaling_film(trace)
    start = len(film.frames) - 1
    if compute_bill(trace).lost > scene["lost"]:
        worst = max(scaling_run(trace).moments, key=lambda moment: moment.lost)
        beginnings = (
            number
            for number, frame in enumerate(film.frames)
            if frame.kind == "traffic lost" and frame.time_us <= worst.time_us
        )
        start = max(beginnings, default=film.step_at(worst.time_us))
    return page_part(replace(film, start=start))


def day_with(scene: Mapping[str, Any], text: str) -> Trace:
    """Simulate the given day with a rule, and return the run for a chart:
    `kube.views.scaling_timeline(judge.day_with(given["q2"], rule))`.

    Raises:
        ManifestError, ClusterError: the manifest cannot be tested.
    """
    return autoscale(
        scene["load"],
        text,
        duration_s=DAY_S,
        requests=scene["requests"],
        limit=scene["limit"],
        start_s=scene["starts"],
    )


def trial(scene: Mapping[str, Any], text: str) -> dict[str, float]:
    """Return the cost of the given day with a rule, so that students can test the rule before they
    hand it in.
    """
    bill = compute_bill(day_with(scene, text))
    return {"lost": round(bill.lost, 1), "cost": round(bill.pod_minutes)}


def sets_a_rule(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the manifest differs from the given one only in target,
    bounds and behavior.
    """
    return Manifest(scene["manifest"], MAY_CHANGE)


def bears(scene: Mapping[str, Any], *, seed: int = 0, is_faster: bool = False) -> Judge:
    """Return a judge that checks whether few requests are lost and the Pods cost little. The day is
    the given one or, with a seed, one that students have not seen.
    """
    load = day(scene, seed=seed, is_faster=is_faster) if seed else scene["load"]

    def run_day(autoscaler: ApiObject) -> Trace | str:
        return _try_autoscaler(scene, autoscaler, load)

    return Simulated(
        scene["manifest"],
        MAY_CHANGE,
        lambda autoscaler: _check_bill(scene, run_day(autoscaler)),
        lambda autoscaler: _draw_day(scene, run_day(autoscaler)),
    )
