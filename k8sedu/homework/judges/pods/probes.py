"""Test a student's probes in a rollout, and on single Pods that start slowly, are busy, or hang.

A probe can be too lenient or too strict. If it is too lenient, a program that hangs keeps running;
if it is too strict, a program that only needs more time is killed repeatedly. So each check tests
both.

`scene` has the student's parameters (`scenes.slow`), in seconds. `starts` is the shortest and the
longest startup time, and `busy` the longest harmless pause. A program that hangs must be restarted
within `patience` if it has never responded, and within `notices` if it has.

Source: `k8sedu.kube.kubelet`, and `k8sedu.kube.sim` for the rollout.
"""

import json
import math
from collections.abc import Callable, Mapping
from random import Random
from typing import Any, NamedTuple

from k8sedu.homework.assignment.judging import Judge, choose_translation
from k8sedu.homework.judges.manifests import Simulated, as_json
from k8sedu.homework.judges.pictures import YOURS, Picture, side_by_side
from k8sedu.homework.judges.pods.scenes import SERVICE_FILE
from k8sedu.homework.judges.simulation_cache import cache_simulation
from k8sedu.homework.judges.timelines import RESPONDING, RESTARTED, STARTING, States, draw_states
from k8sedu.homework.judges.workloads.clusters import GivenCluster
from k8sedu.homework.judges.workloads.strategies import (
    BEGIN_S,
    Plan,
    draw_rollout_film,
    measure_rollout_cost,
)
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.kubelet.sim import simulate
from k8sedu.kube.views.looks import POD_LOOKS, Look
from k8sedu.language import Words, as_bilingual, plural, say

PROBES = ("startupProbe", "livenessProbe", "readinessProbe")
MAY_CHANGE = tuple(f"spec.template.spec.containers[].{name}" for name in PROBES)
# The values that Kubernetes uses if a probe omits them.
_DEFAULT_PERIOD_S = 10
_DEFAULT_TIMEOUT_S = 1
_DEFAULT_FAILURE_THRESHOLD = 3
UNREADY_S = 3
"""Time within which a busy Pod must stop receiving requests."""
SPARE_S = 12
"""Time that a rollout may take in addition to the program's startup time, in seconds."""
DAY_SEED = 1
"""Chooses the day that the question shows and checks."""
BUSY = Look(Words("busy", "忙碌"), "pause", "orange", "pale")
HANGING = Look(Words("hanging", "卡死"), "cross", "vermillion", "pale")
TOO_EARLY = Words("the kubelet restarts a healthy container", "kubelet 重启了一个健康的容器")
TOO_LATE = Words("the container has still not been restarted", "容器仍然没有被重启")
STILL_READY = Words("the busy Pod still gets requests", "忙碌的 Pod 仍在接收请求")
STILL_UNREADY = Words("the Pod responds but gets no requests", "Pod 能响应，却收不到请求")

SETTLED_S = 5
SOON_S = 4
"""A Pod is certainly replaced in time if the old one has been ready for `SETTLED_S` seconds when
the rollout begins, and the new one becomes ready within `SOON_S` seconds of its first response.
"""


class Life(NamedTuple):
    """The restarts of a Pod, and the times at which it was ready."""

    restarts: tuple[float, ...]
    """The times at which the Pod's container was restarted, in seconds."""
    ready: tuple[tuple[float, bool], ...]
    """The times at which the Pod became ready (True) or unready (False), in seconds."""

    @property
    def ready_at(self) -> float:
        """Return the time at which the Pod first became ready."""
        return next((since for since, is_ready in self.ready if is_ready), math.inf)

    def is_ready(self, second: float) -> bool:
        """Return True if the Pod was ready, and so received requests, at this time."""
        return next((ready for since, ready in reversed(self.ready) if since <= second), False)


def pod_of(deployment: ApiObject) -> str:
    """Create a Pod from the Deployment's template, and return its manifest."""
    template = plain(deployment)["spec"]["template"]
    return as_json(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}, "spec": template["spec"]}
    )


@cache_simulation(lambda life: Life(tuple(life[0]), tuple(map(tuple, life[1]))))
def simulate_pod_life(pod: str, behavior: str, duration_s: int, seed: int) -> Life:
    """Run a Pod on its own node."""
    trace = simulate(
        pod, behavior, duration_s=duration_s, seed=seed, frames=False, all_probes=False
    )
    starts = [step.time_us / 1_000_000 for step in trace.where("call", call="StartContainer")]
    readiness = (
        (step.time_us / 1_000_000, condition["status"] == "True")
        for step in trace.where("status")
        for condition in step.detail.status.get("conditions", ())
        if condition["type"] == "Ready"
    )
    return Life(tuple(starts[1:]), tuple(readiness))


def describe_container_behavior(scene: Mapping[str, Any], *phrases: str) -> str:
    """Return what the container does, in the syntax of a scenario."""
    return ", ".join([f"{scene['app']}: listens on {scene['port']}", *phrases])


# -- checks ----------------------------------------------------------------------------------------


def _build_manifest_judge(
    scene: Mapping[str, Any],
    question: Callable[[ApiObject], str] = lambda _: "",
    draw: Callable[[ApiObject], str] = lambda _: "",
) -> Judge:
    """Return a judge for the manifest. In a variant of the homework, a probe may check only every
    `period` seconds.
    """
    period = scene.get("period", 1)

    def find_fault(deployment: ApiObject) -> str:
        (container,) = plain(deployment)["spec"]["template"]["spec"]["containers"]
        too_frequent = [
            name
            for name in PROBES
            if container.get(name, {}).get("periodSeconds", _DEFAULT_PERIOD_S) < period
        ]
        if too_frequent:
            return choose_translation(
                f"has a {too_frequent[0]} that checks more often than every {period} s",
                f"{too_frequent[0]} 的检查间隔不到 {period} 秒",
            )
        return question(deployment)

    return Simulated(scene["manifest"], MAY_CHANGE, find_fault, draw)


def sets_probes(scene: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the manifest differs from the given one only in the three
    probes.
    """
    return _build_manifest_judge(scene)


def _plan_rollout(scene: Mapping[str, Any], seed: int) -> Plan:
    """Return a rollout in which the new version starts as slowly as the task allows."""
    slowest = scene["starts"][1]
    port = scene["port"]
    lines = (
        f"at 0s apply -f {SERVICE_FILE}",
        f"at 0s image {scene['image']} listens on {port}, serves after {slowest}s",
        f"at 0s image {scene['before']} listens on {port}, serves after 1s",
    )
    given = GivenCluster(tuple(scene["files"].items()), lines, nodes=1)
    return Plan(given, app=scene["app"], image=scene["image"], seconds=slowest + SPARE_S, seed=seed)


def _waits_for_responses(pod: str, scene: Mapping[str, Any], seed: int) -> bool:
    """Return True if each Pod becomes ready as soon as it responds, and not earlier. Old Pods,
    which respond until they terminate, are then replaced in time, so there is no need to simulate a
    whole cluster, which takes much longer.
    """
    slowest = scene["starts"][1]
    quick = "serves after 1s"
    before = simulate_pod_life(pod, describe_container_behavior(scene, quick), BEGIN_S, seed)
    if before.restarts or not before.is_ready(BEGIN_S - SETTLED_S):
        return False
    after = simulate_pod_life(
        pod, describe_container_behavior(scene, f"serves after {slowest}s"), slowest + SPARE_S, seed
    )
    return not after.restarts and slowest <= after.ready_at < slowest + SOON_S


def loses_no_request(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether the new version replaces the old one, and every request is
    answered.
    """
    plan = _plan_rollout(scene, seed)

    def find_fault(deployment: ApiObject) -> str:
        if _waits_for_responses(pod_of(deployment), scene, seed):
            return ""
        cost = measure_rollout_cost(deployment, plan)
        if isinstance(cost, str):
            return cost
        if cost.seconds is None:
            return choose_translation(
                f"has not replaced the Pods after {plan.seconds} s",
                f"{plan.seconds} 秒后还没有换完 Pod",
            )
        if cost.lost:
            return choose_translation(
                f"loses {plural(cost.lost, 'request')}", f"丢了 {cost.lost} 个请求"
            )
        return ""

    return _build_manifest_judge(
        scene,
        find_fault,
        lambda deployment: draw_rollout_film(deployment, plan, BEGIN_S - 1, ("lost", 0)),
    )


def _build_pod_judge(
    scene: Mapping[str, Any], find_fault: Callable[[str], str], draw: Callable[[str], str]
) -> Judge:
    return _build_manifest_judge(
        scene,
        lambda deployment: find_fault(pod_of(deployment)),
        lambda deployment: draw(pod_of(deployment)),
    )


def _draw_life(app: str, states: States, life: Life, mistake: tuple[float, Words]) -> str:
    """Draw an application above its Pod, until shortly after a mistake."""
    at_s, description = mistake
    looks = [(since, POD_LOOKS["Ready" if ready else "Running"]) for since, ready in life.ready]
    rows: dict[Words, States] = {as_bilingual(app): states, as_bilingual("Pod"): looks}
    if life.restarts:
        restart_s = life.restarts[0]
        for name, row in rows.items():
            earlier = [(since, look) for since, look in row if since < restart_s]
            rows[name] = [*earlier, (restart_s, RESTARTED)]
    caption = say("After {t:.0f} s, {what}.", "第 {t:.0f} 秒，{what}。", t=at_s, what=description)
    return side_by_side(Picture(draw_states(rows, at_s + 5, at_s), YOURS, caption))


def waits_for_a_start(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether a program that starts slowly survives, and one that never
    starts is restarted.
    """
    slowest = scene["starts"][1]
    deadline_s = scene["patience"]
    day = Day.of(scene, seed)

    def find_fault(pod: str) -> str:
        restarts = day.live(pod, scene, seed).restarts
        # a program that starts faster fails fewer probes, so it also survives
        if restarts and restarts[0] < day.busy:
            return choose_translation(
                f"kills an application that needs {slowest} s to start",
                f"杀死了一个需要 {slowest} 秒才能启动的程序",
            )
        hung_restarts = simulate_pod_life(
            pod, describe_container_behavior(scene, "hangs at 0s"), deadline_s + 5, seed
        ).restarts
        late = choose_translation(
            f"still waits after {deadline_s} s for an application that never starts",
            f"{deadline_s} 秒后还在等一个永远起不来的程序",
        )
        if not hung_restarts or hung_restarts[0] > deadline_s:
            return late
        # if `busy` is very short, a delayed liveness probe is in time, but only for this student
        missing = choose_translation("has no startupProbe", "没有 startupProbe")
        return "" if json.loads(pod)["spec"]["containers"][0].get("startupProbe") else missing

    def draw(pod: str) -> str:
        if min(day.live(pod, scene, seed).restarts, default=math.inf) < day.busy:
            return day.draw(pod, scene, seed)
        life = simulate_pod_life(
            pod, describe_container_behavior(scene, "hangs at 0s"), deadline_s + 5, seed
        )
        if min(life.restarts, default=math.inf) <= deadline_s:
            return ""
        return _draw_life(scene["app"], [(0, HANGING)], life, (deadline_s, TOO_LATE))

    return _build_pod_judge(scene, find_fault, draw)


class Day(NamedTuple):
    """A program's day, in seconds since its start: it is busy for a while, and later it hangs
    forever.
    """

    starts: int
    """The time of its first response."""
    busy: int
    free: int
    """It does not respond from `busy` until `free`."""
    hangs: int
    end: int
    """The deadline for its restart."""

    @classmethod
    def of(cls, scene: Mapping[str, Any], seed: int) -> Day:
        """Generate a day; each seed gives a different one."""
        random = Random(seed)
        starts = scene["starts"][1]
        busy = starts + random.randrange(15, 25)
        free = busy + scene["busy"]
        hangs = free + random.randrange(15, 25)
        return cls(starts, busy, free, hangs, hangs + scene["notices"])

    def live(self, pod: str, scene: Mapping[str, Any], seed: int) -> Life:
        """Run a Pod through this day."""
        phrases = (
            f"serves after {self.starts}s",
            f"hangs from {self.busy}s to {self.free}s",
            f"hangs at {self.hangs}s",
        )
        return simulate_pod_life(
            pod, describe_container_behavior(scene, *phrases), self.end + 5, seed
        )

    @property
    def states(self) -> States:
        """Return what the application does if it is never restarted."""
        times = (0, self.starts, self.busy, self.free, self.hangs)
        return list(zip(times, (STARTING, RESPONDING, BUSY, RESPONDING, HANGING), strict=True))

    def draw(self, pod: str, scene: Mapping[str, Any], seed: int) -> str:
        """Draw this day up to a mistake of the probes; nothing if their timing was lucky."""
        life = self.live(pod, scene, seed)
        mistake = self._find_mistake(life)
        return _draw_life(scene["app"], self.states, life, mistake) if mistake else ""

    def _find_mistake(self, life: Life) -> tuple[float, Words] | None:
        """Return the time and the description of the probes' worst mistake, if any."""
        restart_s = min(life.restarts, default=math.inf)
        if restart_s < self.hangs:
            return restart_s, TOO_EARLY
        if restart_s > self.end:
            return self.end, TOO_LATE
        if life.is_ready(self.busy + UNREADY_S):
            return self.busy + UNREADY_S, STILL_READY
        for responding_s in (self.busy - 1, self.hangs - 1):
            if not life.is_ready(responding_s):
                return responding_s, STILL_UNREADY
        return None

    def fault(self, life: Life) -> str:
        """Check that the container was restarted in time, and only when necessary."""
        restart_s = life.restarts[0] if life.restarts else self.end + 1
        if restart_s < self.busy:
            return choose_translation(
                "kills an application that starts", "杀死了一个正在启动的程序"
            )
        if restart_s < self.hangs:
            return choose_translation(
                f"kills an application that is busy for {self.free - self.busy} s",
                f"杀死了一个忙了 {self.free - self.busy} 秒的程序",
            )
        if restart_s > self.end:
            hung_s = self.end - self.hangs
            english = f"does not restart an application that has hung for {hung_s} s"
            return choose_translation(english, f"程序已经卡死 {hung_s} 秒，还没有重启")
        return ""


def restarts_the_hung(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether a busy program survives, and a program that hangs is
    restarted soon, at whichever moments the probe checks.
    """
    day = Day.of(scene, seed)

    def find_fault(pod: str) -> str:
        fault = day.fault(day.live(pod, scene, seed))
        return fault or _check_worst_case_timing(pod, scene)

    return _build_pod_judge(scene, find_fault, lambda pod: day.draw(pod, scene, seed))


def _check_worst_case_timing(pod: str, scene: Mapping[str, Any]) -> str:
    """Check the liveness probe if responses stop just before a check, or just after one."""
    probe = json.loads(pod)["spec"]["containers"][0].get("livenessProbe", {})
    period_s = probe.get("periodSeconds") or _DEFAULT_PERIOD_S
    timeout_s = probe.get("timeoutSeconds") or _DEFAULT_TIMEOUT_S
    failure_threshold = probe.get("failureThreshold") or _DEFAULT_FAILURE_THRESHOLD
    # The first failing check begins at once or up to a period later. The last one must time out.
    soonest_s = (failure_threshold - 1) * max(period_s, timeout_s) + timeout_s
    if scene["busy"] <= soonest_s <= scene["notices"] - period_s:
        return ""
    return say(
        "restarts the container after {a} to {b} s without a response, depending on the timing;"
        " expected {busy} to {notices} s",
        "视检查时机不同，会在无响应 {a} 到 {b} 秒后重启容器，应在 {busy} 到 {notices} 秒之间",
        a=soonest_s,
        b=soonest_s + period_s,
        **scene,
    ).in_()


def _longest_wait_s(pod: str) -> int:
    """Return how long the readiness probe needs if the program becomes busy just after a check."""
    probe = json.loads(pod)["spec"]["containers"][0].get("readinessProbe", {})
    period_s = int(probe.get("periodSeconds") or _DEFAULT_PERIOD_S)
    return period_s * int(probe.get("failureThreshold") or _DEFAULT_FAILURE_THRESHOLD)


def spares_the_busy(scene: Mapping[str, Any], *, seed: int) -> Judge:
    """Return a judge that checks whether a program receives no requests while it is busy, and
    receives them again afterwards.
    """
    day = Day.of(scene, seed)

    def find_fault(pod: str) -> str:
        life = day.live(pod, scene, seed)
        if fault := day.fault(life):
            return fault
        # in a single run, a slow probe may check at the right moment by luck
        if life.is_ready(day.busy + UNREADY_S) or _longest_wait_s(pod) > UNREADY_S:
            return choose_translation(
                f"can send requests to an application that has been busy for {UNREADY_S} s",
                f"程序已经忙了 {UNREADY_S} 秒，请求还可能发给它",
            )
        if life.is_ready(day.busy - 1) and life.is_ready(day.hangs - 1):
            return ""
        return choose_translation(
            "sends no requests to an application that responds", "程序能回答，却没有收到请求"
        )

    return _build_pod_judge(scene, find_fault, lambda pod: day.draw(pod, scene, seed))
