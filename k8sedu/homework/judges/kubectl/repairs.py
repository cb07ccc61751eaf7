"""Replay a session in the same broken shop, and judge the resulting state.

Deleting and recreating everything also gives a working shop. But its objects are new, which
clients, controllers and auditors notice, and all data that was deleted with the old objects is
lost.

Source: `k8sedu.kube.sim`.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from math import inf
from typing import Any, NamedTuple

from k8sedu.homework.assignment.checking import UNANSWERED
from k8sedu.homework.assignment.judging import Judge, choose_translation, shown
from k8sedu.homework.judges.kubectl.sessions import read
from k8sedu.homework.judges.kubectl.shops import CPU, NEIGHBOR_APP, NODES, App, Shop, shop_of
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.judges.workloads.clusters import (
    ANY_SIZE,
    SECOND_US,
    TooMuchError,
    drop_ungraded_fields,
    parse_scenario_lines,
    run_within_limits,
)
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.kube.api import quantity
from k8sedu.kube.api.fields import plain
from k8sedu.kube.rest.sessions import request_of
from k8sedu.kube.sim import LiveCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.film import film as kube_film
from k8sedu.language import language, plural
from k8sedu.sim.faults import Fault
from k8sedu.stage.browser.embedding import page_part
from k8sedu.trace import Frozen, Trace

BEGIN_S = 10
"""The time at which the repair begins."""
PAUSE_S = 3
"""The longest pause between two commands in a replay."""
WATCHED_S = 5
"""The time for which customers are observed."""
SETTLING_WAITS_S = (30, 60, 120)
"""Seconds to wait before each check of the shop, until the shop works. A controller whose request
was rejected retries at growing intervals.
"""
CHANGES_MAX = 12
TRACKED_RESOURCES = ("deployments", "services", "resourcequotas", "persistentvolumeclaims")


class Repair(NamedTuple):
    """The result of a session. Each string describes a problem; an empty string means that there is
    no problem.
    """

    silent: tuple[str, ...]
    """For each application, the reason why its customers are not served."""
    full: str
    """The reason why there is no room for another Pod."""
    replaced: str
    """An object from the shop that was deleted or recreated."""
    harmed: str
    """Data, or an object that belongs to the neighbors, that has changed."""
    changes: int
    trace: Trace
    changed_us: tuple[int, ...] = ()
    """The time of each change."""
    damaged_us: Mapping[str, int] = {}
    """An object → when it was first deleted or, if it must stay as it is, changed."""
    deviations: Mapping[int, str] = {}
    """The index of an application that works → how it differs from the handbook."""


def _list_objects(live: LiveCluster) -> dict[str, Any]:
    """Return the shop's present objects, under keys such as "Deployment cart"."""
    server = live.cluster.connect("judge")
    return {
        f"{item.KIND} {item.name}": item
        for kind in TRACKED_RESOURCES
        for item in server.list(kind).items
    }


def _send_line(live: LiveCluster, line: Fault) -> bool:
    """Run a line from the session in the cluster. Return True if it changed anything."""
    before = live.cluster.recording.written
    if line.kind == "command":
        live.type(line.arguments.text)
    else:
        live.send(request_of(line))
    return live.cluster.recording.written > before


@lru_cache(maxsize=16)  # several judges check the same session
def replay_repair(
    text: str,
    seed: int,
    apps: tuple[App, ...],
    language_code: str,  # noqa: ARG001  # the sentences are in that language
    extra_replicas: int = 0,
) -> Repair | str:
    """Replay a session and return the result, or a message if the session cannot be replayed. In a
    variant of the homework, each application needs more Pods than the handbook says.
    """
    lines = read(text)
    if isinstance(lines, str):
        return lines
    shop = _rebuild_shop(seed, apps)
    live = open_shop(shop, seed)
    before = _list_objects(live)
    last_us = lines[0].at_us if lines else 0
    changed_us: list[int] = []
    damaged_us: dict[str, int] = {}
    try:
        for line in lines:
            pause_s = min(PAUSE_S, max(0, line.at_us - last_us) / SECOND_US)
            run_within_limits(live, live.now_us / SECOND_US + pause_s)
            last_us = line.at_us
            if _send_line(live, line):
                changed_us.append(live.now_us)
                for name in _find_damaged_objects(before, _list_objects(live)):
                    damaged_us.setdefault(name, live.now_us)
        desired = [app._replace(replicas=app.replicas + extra_replicas) for app in shop.apps]
        outages = _find_outages(live, desired)
    except TooMuchError as error:
        return str(error)
    after = _list_objects(live)
    working = [index for index, outage in enumerate(outages) if not outage]
    deviations = {index: _describe_deviation(desired[index], after) for index in working}
    damaged = _find_damaged_objects(before, after)
    replaced = next((name for name in damaged if not _is_protected(name)), "")
    harmed = next(filter(_is_protected, damaged), "")
    return Repair(
        outages,
        full=_explain_lack_of_room(live, after),
        replaced=replaced,
        harmed=harmed,
        changes=len(changed_us),
        trace=live.trace(),
        changed_us=tuple(changed_us),
        damaged_us=damaged_us,
        deviations=deviations,
    )


def open_shop(shop: Shop, seed: int) -> LiveCluster:
    """Run a shop's cluster up to the time at which the repair begins."""
    live = LiveCluster(
        Settings(nodes=NODES, etcd_members=0, system_objects=True, requests_per_s=1),
        seed=seed,
        files=shop.files,
        capacity=ANY_SIZE,
    )
    live.cluster.proxies.rewrite = drop_ungraded_fields
    live.go_on(parse_scenario_lines(shop.lines), until_us=BEGIN_S * SECOND_US)
    return live


def _rebuild_shop(seed: int, apps: tuple[App, ...]) -> Shop:
    return shop_of({"seed": seed, "apps": {app.name: app._asdict() for app in apps}})


def _find_outages(live: LiveCluster, apps: Sequence[App]) -> tuple[str, ...]:
    """Return, for each application, why its customers are not served, after the cluster has had
    time to settle.
    """
    outages: tuple[str, ...] = ()
    for wait_s in SETTLING_WAITS_S:
        run_within_limits(live, live.now_us / SECOND_US + wait_s)
        earlier = live.cluster.recording.frame()
        run_within_limits(live, live.now_us / SECOND_US + WATCHED_S)
        after = _list_objects(live)
        now = live.cluster.recording.frame()
        outages = tuple(
            _describe_outage(app, after.get(f"Deployment {app.name}"), earlier, now) for app in apps
        )
        if not any(outages):
            break
    return outages


def _is_protected(name: str) -> bool:
    """Return whether an object must stay as it is, because it has data or is the neighbors'."""
    return name.endswith(f" {NEIGHBOR_APP}") or name.startswith("PersistentVolumeClaim ")


def _find_damaged_objects(before: dict[str, Any], after: dict[str, Any]) -> list[str]:
    """Return the objects that were deleted, and the protected ones that have changed."""

    def is_damaged(name: str, old: Any, new: Any) -> bool:
        if new is None or new.metadata.uid != old.metadata.uid:
            return True
        # A finalizer keeps a deleted claim, but only until its last Pod is gone.
        if new.metadata.deletion_timestamp is not None:
            return True
        return _is_protected(name) and new is not old and plain(new)["spec"] != plain(old)["spec"]

    return [name for name, old in before.items() if is_damaged(name, old, after.get(name))]


def _describe_deviation(app: App, objects: dict[str, Any]) -> str:
    """Return how an application that serves its customers differs from the handbook."""
    spec = plain(objects[f"Deployment {app.name}"])["spec"]
    pod = spec["template"]["spec"]
    container = pod["containers"][0]
    cpu = str(container.get("resources", {}).get("requests", {}).get("cpu", 0))
    ports = [port.port for port in objects[f"Service {app.name}"].spec.ports]
    mounts = [mount["name"] for mount in container.get("volumeMounts", ())]
    sources = [
        volume.get("persistentVolumeClaim", {})
        for volume in pod["volumes"]
        if volume["name"] in mounts
    ]
    if not any(source.get("claimName") == f"{app.name}-data" for source in sources):
        english = f"ends with the data of {app.name} not mounted in its container"
        return choose_translation(english, f"结束时 {app.name} 的容器没有挂载它的数据")
    replicas = spec["replicas"]
    has_right_cpu = quantity.parse(cpu) == quantity.parse(CPU)
    for field, actual, expected, is_right in (
        ("replicas", replicas, app.replicas, replicas == app.replicas),
        ("requests.cpu", cpu, CPU, has_right_cpu),
        ("port", ports[0], 80, 80 in ports),
    ):
        if not is_right:
            english = f"ends with {field}={actual} for {app.name}, expected {expected}"
            return choose_translation(
                english, f"结束时 {app.name} 的 {field} 是 {actual}，应为 {expected}"
            )
    return ""


def _describe_outage(app: App, deployment: Any, earlier: Frozen, now: Frozen) -> str:
    """Return why the customers of an application are not served as the handbook says."""
    key = f"default/{app.name}"
    if deployment is None or key not in earlier.services or key not in now.services:
        return choose_translation(
            f"ends without a Deployment and a Service {app.name}",
            f"结束时缺少 Deployment 或 Service {app.name}",
        )
    images = [
        now.pods[endpoint].images
        for endpoint in now.services[key].endpoints
        if endpoint in now.pods
    ]
    ready = images.count((app.image,))
    if ready < app.replicas or len(set(images)) > 1:
        english = (
            f"ends with {plural(ready, 'ready Pod')} of {app.image} behind the Service {app.name},"
            f" expected {app.replicas}"
        )
        return choose_translation(
            english,
            f"结束时 Service {app.name} 后面有 {ready} 个就绪的 {app.image} Pod，应为"
            f" {app.replicas} 个",
        )
    if (
        now.services[key].lost > earlier.services[key].lost
        or now.services[key].answered == earlier.services[key].answered
    ):
        return choose_translation(
            f"ends with customers of {app.name} who get no response",
            f"结束时 {app.name} 的客户得不到回答",
        )
    spec = deployment.spec.template.spec
    claims = [
        volume.persistent_volume_claim.claim_name
        for volume in spec.volumes
        if volume.persistent_volume_claim is not None
    ]
    if f"{app.name}-data" not in claims or spec.containers[0].readiness_probe is None:
        return choose_translation(
            f"ends with {app.name} missing its data or its readiness probe",
            f"结束时 {app.name} 没有了数据或就绪探针",
        )
    return ""


def _explain_lack_of_room(live: LiveCluster, after: dict[str, Any]) -> str:
    """Return what prevents the cluster from running another Pod."""
    nodes = {node.name: node.spec for node in live.cluster.connect("judge").list("nodes").items}
    blocked_nodes = [
        name
        for name, spec in nodes.items()
        if spec.unschedulable or any(taint.effect != "PreferNoSchedule" for taint in spec.taints)
    ]
    if blocked_nodes:
        return choose_translation(
            f"ends with a node that does not accept Pods: {blocked_nodes[0]}",
            f"结束时还有节点不接收 Pod：{blocked_nodes[0]}",
        )
    pod_count = sum(
        item.spec.replicas for name, item in after.items() if name.startswith("Deployment ")
    )
    quotas = [
        plain(item)["spec"].get("hard", {}).get("pods")
        for name, item in after.items()
        if name.startswith("ResourceQuota ")
    ]
    if any(
        hard is not None and quantity.parse(str(hard)) < quantity.parse(str(pod_count))
        for hard in quotas
    ):
        return choose_translation(
            f"ends with a quota that does not allow {pod_count} Pods",
            f"结束时配额不允许 {pod_count} 个 Pod",
        )
    return ""


class Session(Judge):
    """Replays a session, then checks one property.

    `question` returns the fault or an empty string, and `moment_us` the time of the mistake.
    """

    draws_right_answers = False

    def __init__(
        self,
        given: Mapping[str, Any],
        question: Callable[[Repair], str],
        moment_us: Callable[[Repair], int | None] = lambda _: None,
    ) -> None:
        self.seed = given["seed"]
        self.apps = shop_of(given).apps
        self.question = question
        self.more = given.get("more", 0)
        """The number of Pods that a variant adds to the handbook's, for each application."""
        self.moment_us = moment_us

    def fault(self, value: Any) -> str:
        """Read the session, replay it, check the property."""
        value = text_of(value)
        if type(value) is not str:
            return choose_translation(
                f"is {shown(value)}, expected the lines of a session as a string",
                f"是 {shown(value)}，应为文本形式的操作记录",
            )
        if not value.strip():
            return Remark(UNANSWERED.in_(), Kind.UNANSWERED)
        repair = self._replay_session(value)
        return repair if isinstance(repair, str) else self.question(repair)

    def picture(self, value: Any) -> str:
        """Animate the repair, opened at the command that was a mistake, or else at the result."""
        value = text_of(value)
        repair = self._replay_session(value) if type(value) is str and value.strip() else ""
        if isinstance(repair, str):
            return ""
        film = kube_film(repair.trace, since_s=BEGIN_S - 1)
        moment_us = self.moment_us(repair) or inf
        commands = (
            index
            for index, frame in enumerate(film.frames)
            if frame.kind == "command" and frame.time_us >= moment_us
        )
        return page_part(replace(film, start=next(commands, len(film.frames) - 1)))

    def _replay_session(self, text: str) -> Repair | str:
        return replay_repair(text, self.seed, self.apps, language(), self.more)


def serves(given: Mapping[str, Any], place: int) -> Judge:
    """Return a judge that checks whether the customers of one application are served as the
    handbook says.
    """
    return Session(given, lambda repair: repair.silent[place] or repair.deviations.get(place, ""))


def has_room(given: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether nodes and quota have room for more Pods."""
    return Session(given, lambda repair: repair.full)


def _require_some_repair(repair: Repair, fault: str) -> str:
    """Return the fault only if at least one application works. A session that repairs nothing also
    changes nothing, and earns no points.
    """
    return (
        choose_translation("has not repaired anything yet", "还什么都没有修好")
        if all(repair.silent)
        else fault
    )


def keeps_objects(given: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the shop's objects were repaired, not deleted."""

    def find_fault(repair: Repair) -> str:
        name = repair.replaced
        fault = (
            choose_translation(f"has deleted the original {name}", f"删除了原来的 {name}")
            if name
            else ""
        )
        return _require_some_repair(repair, fault)

    return Session(given, find_fault, lambda repair: repair.damaged_us.get(repair.replaced))


def harms_nobody(given: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether all data still exists, and the neighbors' Deployment is
    unchanged.
    """

    def find_fault(repair: Repair) -> str:
        name = repair.harmed
        fault = (
            choose_translation(f"has changed or deleted the {name}", f"改动或删除了 {name}")
            if name
            else ""
        )
        return _require_some_repair(repair, fault)

    return Session(given, find_fault, lambda repair: repair.damaged_us.get(repair.harmed))


def changes_little(given: Mapping[str, Any]) -> Judge:
    """Return a judge that checks whether the whole shop works after only a few changes."""

    def find_fault(repair: Repair) -> str:
        if outage := next(filter(None, repair.silent), ""):
            return outage
        if repair.changes <= CHANGES_MAX:
            return ""
        english = f"needs {repair.changes} changes, expected at most {CHANGES_MAX}"
        return choose_translation(english, f"做了 {repair.changes} 次改动，最多 {CHANGES_MAX} 次")

    # The film opens at the first change beyond the limit.
    return Session(
        given, find_fault, lambda repair: min(repair.changed_us[CHANGES_MAX:], default=None)
    )
