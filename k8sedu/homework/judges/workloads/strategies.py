"""Measure the cost of a rollout that runs with the strategy in a student's manifest.

`maxSurge` costs extra Pods, `maxUnavailable` costs capacity, a slow rollout costs time, and a fast
one costs requests. No strategy avoids all four costs.

Source: `k8sedu.kube.sim`.
Left out: the cost of terminating Pods, which cannot be avoided.
"""

import re
from collections.abc import Callable, Mapping
from itertools import pairwise
from typing import Any, Literal, NamedTuple

from k8sedu.homework.assignment.judging import Judge, choose_translation
from k8sedu.homework.judges.manifests import Manifest, Simulated, remove_default_fields
from k8sedu.homework.judges.simulation_cache import cache_simulation
from k8sedu.homework.judges.usual_names import USUAL, normalize_names, restore_student_names
from k8sedu.homework.judges.workloads.clusters import (
    AFTER_S,
    SECOND_US,
    GivenCluster,
    TooMuchError,
    command,
    film,
    film_of_student,
    parse_scenario_lines,
    run_within_limits,
)
from k8sedu.homework.judges.workloads.rollouts import limits
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Deployment
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.workloads import RollingUpdateDeployment
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.language import plural
from k8sedu.trace import Frozen, Step, Trace

MAY_CHANGE = (
    "spec.strategy",
    "spec.minReadySeconds",
    "spec.template.spec.containers[].readinessProbe",
)
BEGIN_S = 15
"""Time at which the rollout of the next version starts."""
BAD_S = 35
"""Time for which a bad version is observed."""
LONGEST_S = 120
"""Maximum length of a rollout that `trial` measures."""

SHARED_S = 60
"""Minimum time limit of a simulated rollout, so that students with different limits can share one
simulation.
"""
USUAL_PORT = "8000"

type Bound = tuple[Literal["seconds", "lost", "fewest", "surplus", "old"], int]
"""A field of `Cost`, and its worst allowed value."""
NO_LOSS: Bound = ("lost", 0)


class Cost(NamedTuple):
    """The cost of a rollout."""

    seconds: float | None
    """Time until all Pods ran the next version and counted as available; None if that did not
    happen.
    """
    lost: int
    """Number of lost requests."""
    fewest: int
    """The smallest number of ready Pods."""
    surplus: float
    """Number of Pods above the desired number, multiplied by the seconds for which they exist."""
    old: int
    """Number of ready Pods that still run the previous version at the end."""


class Plan(NamedTuple):
    """A rollout to test."""

    given: GivenCluster
    app: str
    image: str
    seconds: int
    """Maximum duration of the rollout."""
    seed: int
    requests_per_s: int = 5
    """Requests that each node sends per second. A run without requests takes less time."""

    @property
    def names(self) -> dict[str, str]:
        """Return the application's name, versions and port → the usual ones."""
        lines = " ".join(self.given.lines)
        versions = sorted(set(re.findall(rf"\b{self.app}:(\d+)\b", lines)), key=int)
        ports = dict.fromkeys(re.findall(r"\blistens on (\d+)\b", lines), USUAL_PORT)
        images = {
            f"{self.app}:{version}": f"{USUAL}:{number}"
            for number, version in enumerate(versions, 1)
        }
        return {**images, **ports, self.app: USUAL}

    def normalize_names(self, text: str) -> Plan | None:
        """Return the same rollout with the usual names, and without the lines about images that do
        not run. Return None if the usual names would change its meaning.
        """
        images = normalize_names([self.image], self.names)
        cluster = self.given.renamed(self.names)
        if images is None or cluster is None:
            return None
        (image,) = images
        text_with_images = f"{text} {image}"
        lines = []
        for line in cluster.lines:
            # For example, "at 0s image xapp:2 listens on 8000".
            image_match = re.search(r" image (\S+)", line)
            if not image_match or re.search(rf"{image_match[1]}\b", text_with_images):
                lines.append(line)
        cluster = cluster._replace(lines=tuple(lines))
        return self._replace(given=cluster, app=USUAL, image=image, seed=0)


def measure_rollout_cost(deployment: ApiObject, plan: Plan) -> Cost | str:
    """Return the cost of a rollout with this Deployment, or a message if the rollout needs too many
    Pods or steps.

    Seeds only change delays by a few milliseconds. So with the usual names, the cost is the same
    for all students, and each strategy runs only once for each kind of program.
    """
    text, normalized_plan, names = _normalize_names(deployment, plan)
    cost = _simulate_cost(text, normalized_plan)
    return restore_student_names(cost, names) if isinstance(cost, str) else cost


def draw_rollout_film(
    deployment: ApiObject, plan: Plan, begin_s: int, bound: Bound | None = None
) -> str:
    """Return the film of a rollout with this Deployment. It opens where the rollout breaks a bound,
    or without one at this second.
    """
    text, normalized_plan, names = _normalize_names(deployment, plan)
    return film_of_student(_render_film(text, normalized_plan, begin_s, bound), names)


@cache_simulation(str)
def _render_film(text: str, plan: Plan, begin_s: int, bound: Bound | None) -> str:
    if bound and bound[0] == "seconds":
        plan = plan._replace(seconds=bound[1])  # the film ends at the deadline
    trace = simulate_rollout(text, plan, is_drawn=True, bound=bound)
    if isinstance(trace, str):
        return ""
    return film(trace, begin_s, _find_violation(trace, plan, bound) if bound else None)


def _find_violation(trace: Trace, plan: Plan, bound: Bound) -> Step:
    """Return the first step that breaks a bound, or else the last one."""
    name, _ = bound
    steps = [step for step in trace if step.time_us >= BEGIN_S * SECOND_US]
    if name == "surplus":  # this cost builds up unseen, so show the Pods that cause it
        return max(steps, key=lambda step: len(list_active_pods(step.expect_frame())))
    for step in steps:
        if step.kind == name == "lost" or _lacks_pods(step.expect_frame(), plan, bound):
            return step
    return trace[-1]


def _lacks_pods(frame: Frozen, plan: Plan, bound: Bound) -> bool:
    """Return True if the bound is a minimum number of ready Pods, and the frame has fewer."""
    name, minimum = bound
    ready = [pod.images for pod in list_active_pods(frame) if pod.ready]
    counts = {"fewest": len(ready), "old": len(ready) - ready.count((plan.image,))}
    return counts.get(name, minimum) < minimum


def _normalize_names(deployment: ApiObject, plan: Plan) -> tuple[str, Plan, dict[str, str]]:
    """Return the Deployment and the rollout with the usual names, and the names that were replaced.
    If the usual names would change the meaning, no names are replaced.
    """
    names = plan.names
    text = normalize_names([normalize_deployment(deployment)], names)
    normalized_plan = plan.normalize_names(text[0]) if text else None
    if text is None or normalized_plan is None:
        return to_text(plain(deployment)), plan, {}
    return text[0], normalized_plan, names


@cache_simulation(lambda result: result if isinstance(result, str) else Cost(*result))
def _simulate_cost(text: str, plan: Plan) -> Cost | str:
    trace = simulate_rollout(text, plan)
    return trace if isinstance(trace, str) else measure_rollout_trace(trace, plan)


def normalize_deployment(deployment: ApiObject) -> str:
    """Convert a Deployment to a text that is the same for all Deployments with the same behavior:
    without defaults, and with numbers instead of percentages.
    """
    document = plain(remove_default_fields(deployment))
    if isinstance(deployment, Deployment) and deployment.spec.strategy.type != "Recreate":
        bounds = deployment.spec.strategy.rolling_update or RollingUpdateDeployment()
        surge = bounds.max_surge
        unavailable = bounds.max_unavailable
        if _is_valid_strategy(surge, unavailable):
            max_pods, min_ready = limits(deployment.spec.replicas, surge or 0, unavailable or 0)
            numbers = {
                "maxSurge": max_pods - deployment.spec.replicas,
                "maxUnavailable": deployment.spec.replicas - min_ready,
            }
            document["spec"]["strategy"] = {"rollingUpdate": numbers}
    return to_text(document)


def _is_valid_strategy(surge: int | str | None, unavailable: int | str | None) -> bool:
    """Return True if the API server certainly accepts these settings: whole numbers, or percentages
    up to 100 %, of which at least one is not 0.
    """
    texts = [str(value or 0) for value in (surge, unavailable)]
    is_plain = all(
        re.fullmatch(r"\d+" if isinstance(value, int) else r"(\d\d?|100)%", text)
        for value, text in zip((surge, unavailable), texts, strict=True)
    )
    return is_plain and any(text.strip("0%") for text in texts)


def simulate_rollout(
    text: str, plan: Plan, *, is_drawn: bool = False, bound: Bound | None = None
) -> Trace | str:
    """Roll out a version as a manifest specifies, or return a message if the manifest is rejected
    or the rollout needs too many Pods or steps. It stops early if it breaks `bound`.
    """
    live = plan.given.begin(
        seed=plan.seed,
        requests_per_s=plan.requests_per_s,
        is_drawn=is_drawn,
        only_rolls_out=True,
        is_complete=False,
    )
    live.files["deployment.yaml"] = text
    try:
        run_within_limits(
            live,
            BEGIN_S,
            [*parse_scenario_lines(plan.given.lines), command("apply -f deployment.yaml", 0)],
        )
        if f"default/{plan.app}" not in live.cluster.recording.frame().deployments:
            problem = " ".join(step.detail.problem for step in live.trace().where("answer")).strip()
            return choose_translation(
                f"does not create the Deployment {plan.app}: {problem}",
                f"没有创建 Deployment {plan.app}：{problem}",
            )
        run_within_limits(
            live,
            BEGIN_S,
            [command(f"set image deployment/{plan.app} {plan.app}={plan.image}", BEGIN_S)],
        )
        for second in range(1, plan.seconds + 1):
            run_within_limits(live, BEGIN_S + second)
            frame = live.cluster.recording.frame()
            if _is_done(frame, plan) or (bound and _lacks_pods(frame, plan, bound)):
                break
            if bound == NO_LOSS and _is_past_loss(live.trace(is_ended=False)):
                break
    except TooMuchError as error:
        return str(error)
    return live.trace()


def _is_past_loss(trace: Trace) -> bool:
    """Return True if a run is longer than the film of the rollout's first lost request."""
    latest_us = trace.duration_us - AFTER_S * SECOND_US
    return any(BEGIN_S * SECOND_US <= step.time_us < latest_us for step in trace.where("lost"))


def _is_done(frame: Frozen, plan: Plan) -> bool:
    """Return True if all Pods run the next version and are available."""
    deployment = frame.deployments[f"default/{plan.app}"]
    pods = list_active_pods(frame)
    return deployment.available == deployment.replicas == len(pods) and all(
        pod.images == (plan.image,) for pod in pods
    )


def list_active_pods(frame: Frozen) -> list[Frozen]:
    """Return the Pods that are not terminating."""
    return [pod for pod in frame.pods.values() if pod.phase != "Terminating"]


def measure_rollout_trace(trace: Trace, plan: Plan) -> Cost:
    """Measure the rollout from the time at which the version was changed."""
    frames = [
        (step.time_us, step.frame)
        for step in trace
        if step.time_us >= BEGIN_S * SECOND_US and step.frame is not None
    ]
    _, first = frames[0]
    _, last = frames[-1]
    key = f"default/{plan.app}"
    replicas = first.deployments[key].replicas
    done_us = next((time_us for time_us, frame in frames if _is_done(frame, plan)), None)
    seconds = None if done_us is None else done_us / SECOND_US - BEGIN_S
    lost = last.services[key].lost - first.services[key].lost
    min_ready = min(sum(pod.ready for pod in list_active_pods(frame)) for _, frame in frames)
    surplus_pod_us = sum(
        max(0, len(list_active_pods(frame)) - replicas) * (end_us - start_us)
        for (start_us, frame), (end_us, _) in pairwise(frames)
    )
    old_count = sum(pod.ready and pod.images != (plan.image,) for pod in list_active_pods(last))
    return Cost(
        seconds=seconds,
        lost=lost,
        fewest=min_ready,
        surplus=surplus_pod_us / SECOND_US,
        old=old_count,
    )


def _make_rollout_judge(
    scene: Mapping[str, Any],
    find_fault: Callable[[Cost], str],
    bound: Bound,
    *,
    seed: int,
    image_key: str = "image",
    seconds: int = 0,
    counts_requests: bool = True,
) -> Judge:
    """Return a judge that rolls out a version and then checks one property."""
    plan = Plan(
        given=GivenCluster.of(scene),
        app=scene["app"],
        image=scene[image_key],
        seconds=seconds or scene["seconds"],
        seed=seed,
    )
    shared_plan = plan._replace(seconds=seconds or max(plan.seconds, SHARED_S))

    def judge_deployment(deployment: ApiObject) -> str:
        cost = measure_rollout_cost(
            deployment, shared_plan if counts_requests else shared_plan._replace(requests_per_s=0)
        )
        if isinstance(cost, str):
            return cost
        # The shared simulation may run past this student's deadline.
        is_late = cost.seconds is not None and cost.seconds >= plan.seconds
        return find_fault(cost._replace(seconds=None) if is_late else cost)

    return Simulated(
        scene["manifest"],
        MAY_CHANGE,
        judge_deployment,
        lambda deployment: draw_rollout_film(deployment, shared_plan, BEGIN_S, bound),
    )


def trial(scene: Mapping[str, Any], text: str, *, seed: int = 1) -> dict[str, Any]:
    """Return the cost of a rollout with this manifest, so that students can test the manifest
    before they hand it in.
    """
    plan = Plan(
        given=GivenCluster.of(scene),
        app=scene["app"],
        image=scene["image"],
        seconds=LONGEST_S,
        seed=seed,
    )
    cost = _simulate_cost(text, plan)
    if isinstance(cost, str):
        return {"fault": cost}
    return {
        "seconds": cost.seconds,
        "lost": cost.lost,
        "ready": cost.fewest,
        "cost": round(cost.surplus, 1),
    }


def sets_only(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the manifest differs from the given one only in strategy,
    `minReadySeconds` and readiness probe.
    """
    return Manifest(scene["manifest"], MAY_CHANGE)


def is_done_in_time(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether all Pods run the next version in time."""
    english = f"is not done after {scene['seconds']} s"
    chinese = f"{scene['seconds']} 秒后还没有完成"
    return _make_rollout_judge(
        scene,
        lambda cost: choose_translation(english, chinese) if cost.seconds is None else "",
        ("seconds", scene["seconds"]),
        seed=seed,
    )


def _require_completion(cost: Cost, fault: str) -> str:
    """Return the fault only if the rollout finished. An unfinished rollout loses no requests, but
    earns no points.
    """
    return (
        choose_translation("is not done in time", "没有按时完成") if cost.seconds is None else fault
    )


def answers_everybody(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether all requests are answered during the rollout."""

    def find_fault(cost: Cost) -> str:
        fault = choose_translation(
            f"loses {plural(cost.lost, 'request')}", f"丢了 {cost.lost} 个请求"
        )
        return _require_completion(cost, fault if cost.lost else "")

    return _make_rollout_judge(scene, find_fault, NO_LOSS, seed=seed)


def has_enough(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether enough Pods are ready at all times."""
    min_ready = scene["ready"]

    def find_fault(cost: Cost) -> str:
        english = (
            f"has only {plural(cost.fewest, 'ready Pod')} for a while, expected {min_ready} or more"
        )
        fault = choose_translation(
            english, f"有一段时间只有 {cost.fewest} 个就绪的 Pod，应至少 {min_ready} 个"
        )
        return _require_completion(cost, fault if cost.fewest < min_ready else "")

    return _make_rollout_judge(scene, find_fault, ("fewest", min_ready), seed=seed)


def costs_little(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether the rollout creates few extra Pods, or deletes the extra
    Pods soon.
    """
    max_cost = scene["cost"]

    def find_fault(cost: Cost) -> str:
        english = f"costs {cost.surplus:.0f} Pod seconds, expected at most {max_cost}"
        fault = choose_translation(english, f"多用了 {cost.surplus:.0f} Pod·秒，最多 {max_cost}")
        return _require_completion(cost, fault if cost.surplus > max_cost else "")

    return _make_rollout_judge(scene, find_fault, ("surplus", max_cost), seed=seed)


def stops_a_bad_version(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether the rollout keeps Pods of the working version if the new
    one crashes a little later.
    """
    min_ready = scene["ready"]

    def find_fault(cost: Cost) -> str:
        english = (
            f"leaves {plural(cost.old, 'Pod')} of the working version, expected {min_ready} or more"
        )
        fault = choose_translation(
            english, f"能用的版本只剩 {cost.old} 个 Pod，应至少 {min_ready} 个"
        )
        return fault if cost.old < min_ready else ""

    return _make_rollout_judge(
        scene,
        find_fault,
        ("old", min_ready),
        seed=seed,
        image_key="bad",
        seconds=BAD_S,
        counts_requests=False,
    )
