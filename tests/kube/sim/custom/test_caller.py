"""Tests for a person's own function that runs as a controller."""

import random
import sys
import time
from typing import Any

import pytest
from kube.sim.custom.conftest import SHOP

from k8sedu import kube
from k8sedu.kube.api.errors import NotFoundError
from k8sedu.kube.api.kinds import UnknownKindError

WEB = """
apiVersion: example.com/v1
kind: Shop
metadata: {name: web, namespace: town}
spec: {size: 1}
"""


def pod_of(name: str) -> dict[str, Any]:
    """Return a Pod with one container."""
    containers = [{"name": "shop", "image": "shop:1"}]
    return {"kind": "Pod", "metadata": {"name": name}, "spec": {"containers": containers}}


def keep_pods(shop: Any, api: Any) -> None:
    """Keep as many Pods as the Shop asks for."""
    name = shop["metadata"]["name"]
    wanted = {f"{name}-{number}" for number in range(shop["spec"]["size"])}
    known = {pod["metadata"]["name"] for pod in api.list("Pod", owner=shop)}
    for missing in sorted(wanted - known):
        api.create(pod_of(missing), owner=shop)
    for surplus in sorted(known - wanted):
        api.delete("Pod", surplus)


def test_a_function_is_called_for_its_objects_and_for_those_that_they_own(shops: Any) -> None:
    """It creates the Pods, and again after somebody deletes one. The garbage collector deletes
    them with their Shop.
    """
    cluster = shops(keep_pods)
    cluster.open()
    cluster.wait(1)
    assert cluster.names("Pod") == ["web-0", "web-1"]
    cluster.wait(3, "at 1500ms delete pod web-0")
    assert cluster.names("Pod") == ["web-0", "web-1"]
    cluster.server.delete(cluster.run.cluster.kind("Shop"), "web", now_ms=4_000)
    cluster.wait(2)
    assert cluster.names("Pod") == []


def test_time_passes_between_the_requests_of_one_call(shops: Any) -> None:
    """Each request takes 4 ms. What the function has read is in the step of the call, with the
    objects that were newer than the cache.
    """
    cluster = shops(keep_pods)
    cluster.wait(0.1, "at 0s delay notifications to shop-controller about Pod by 1s")
    cluster.open()
    cluster.wait(0.1)
    cluster.server.update(resized(cluster, 1))
    cluster.wait(0.1)
    first, second = cluster.steps("create")[1:]
    assert second.time_us - first.time_us == 4_000
    calls = cluster.steps("call")
    assert [call.detail.saw for call in calls[:2]] == [(("Pod", "", 0),), (("Pod", "", 0),)]
    assert first.detail.because == calls[0].index == second.detail.because
    made = (("Pod/default/web-0", first.index), ("Pod/default/web-1", second.index))
    assert calls[1].detail.newer == made
    cluster.wait(2)
    late = cluster.steps("notified")
    assert [(step.detail.object, step.detail.because) for step in late[:2]] == list(made)


def test_a_call_remembers_which_deletion_it_did_not_know(shops: Any) -> None:
    """The cache still has a Pod that somebody has deleted."""
    cluster = shops(keep_pods)
    cluster.open()
    cluster.wait(2)
    cluster.wait(0.1, "at 2s delay notifications to shop-controller about Pod by 1s")
    cluster.server.delete("pods", "web-0", grace_period_s=0, now_ms=2_100)
    cluster.server.update(resized(cluster, 2).evolve(spec={"size": 2, "version": "2"}))
    cluster.wait(0.1)
    gone, call = cluster.steps("delete")[0], cluster.steps("call")[-1]
    assert call.detail.newer == (("Pod/default/web-0", gone.index),)
    assert (call.detail.saw, cluster.names("Pod")) == ((("Pod", "", 2),), ["web-1"])


def test_an_error_is_recorded_with_its_line_and_leads_to_another_call(shops: Any) -> None:
    """The function reads a field that does not exist; the cluster calls it again, later and
    later.
    """

    def reconcile(shop: Any, api: Any) -> None:
        shop["status"]["pods"] += 1

    cluster = shops(reconcile)
    cluster.open()
    cluster.wait(1)
    failed = cluster.steps("failed")
    assert (failed[0].detail.error, failed[0].detail.code) == (
        "KeyError: 'status'",
        'shop["status"]["pods"] += 1',
    )
    assert failed[0].detail.line == reconcile.__code__.co_firstlineno + 1
    times = [step.time_us for step in failed]
    assert times[2] - times[1] < times[3] - times[2] < times[4] - times[3]


def endless(_shop: Any, _api: Any) -> None:
    """Wait for something that happens only in another call."""
    while True:
        pass


def test_a_wrong_return_value_and_an_exit_are_errors(shops: Any) -> None:
    """Neither ends the simulation."""
    for function, message in (
        (lambda shop, api: "30s", "expected the seconds until the next call"),
        (lambda shop, api: sys.exit(1), "SystemExit: 1"),
        (endless, "EndlessLoopError: still running after 200,000 lines"),
        (lambda shop, api: api.list("Ship"), "has no kind 'Ship'"),
        (lambda shop, api: api.create("web"), "expected a dict with a kind"),
        (lambda shop, api: api.read("Pod", "db"), 'NotFoundError: pods "db" not found'),
    ):
        cluster = shops(function)
        cluster.open()
        cluster.wait(0.01)
        assert message in cluster.steps("failed")[0].detail.error


def test_a_misspelt_kind_is_an_error_at_once(shops: Any) -> None:
    """Otherwise the controller would wait until somebody defines this kind."""
    with pytest.raises(UnknownKindError, match="the cluster has no kind 'Pot'"):
        shops(keep_pods, watches=["Pot"])


def test_a_function_returns_the_seconds_until_its_next_call(shops: Any) -> None:
    """Periodic work needs no change in the cluster."""

    def reconcile(_shop: Any, api: Any) -> float:
        api.event(_shop, "Looked", f"at {api.now_s:.0f} s")
        return 10

    cluster = shops(reconcile)
    cluster.open()
    cluster.wait(35)
    assert len(cluster.steps("call")) == 4
    events = cluster.server.list("events").items
    assert sorted(event.message for event in events) == ["at 0 s", "at 10 s", "at 20 s", "at 30 s"]


def test_a_function_that_sleeps_waits_in_simulated_time(shops: Any) -> None:
    """The other Shop waits, too. Random numbers are the same in each run."""

    def reconcile(shop: Any, api: Any) -> None:
        time.sleep(10)
        name = f"{shop['metadata']['name']}-{random.randrange(10**6)}-{time.monotonic():.0f}"
        api.create({"kind": "ConfigMap", "metadata": {"name": name}})

    names = []
    for _ in range(2):
        cluster = shops(reconcile)
        cluster.open("web")
        cluster.open("zoo")
        cluster.wait(30)
        names.append(cluster.names("ConfigMap"))
    assert names[0] == names[1]
    assert [name.split("-")[::2] for name in names[0]] == [["web", "10"], ["zoo", "20"]]


def test_a_cache_can_be_read_while_no_api_server_works(shops: Any) -> None:
    """A notification is on its way, and nobody can say which version is the current one."""

    def reconcile(shop: Any, api: Any) -> float:
        assert len(api.list("Pod", owner=shop)) <= 2
        return 1

    cluster = shops(keep_pods, reconcile)
    late = "at 0s delay notifications to shop-controller-2 about Pod by 5s"
    cluster.wait(0.1, late)
    cluster.open()
    cluster.wait(4, "at 200ms stop kube-apiserver until 3s")
    calls = [step for step in cluster.steps("call") if step.actor == "shop-controller-2"]
    outage = [step for step in calls if 200_000 < step.time_us < 3_000_000]
    assert [step.detail.newer for step in outage] == [(), ()]
    assert cluster.steps("failed") == []


def test_a_restart_in_the_middle_of_a_call_empties_the_variables(shops: Any) -> None:
    """The rest of the call never happens, and `except Exception` does not catch the end."""
    seen: list[str] = []

    def reconcile(shop: Any, api: Any) -> None:
        seen.append("call")
        try:
            if api.get("ConfigMap", "first") is None:
                api.create({"kind": "ConfigMap", "metadata": {"name": "first"}})
                api.create({"kind": "ConfigMap", "metadata": {"name": "never"}})
        except Exception:
            api.create({"kind": "ConfigMap", "metadata": {"name": "caught"}})
        if "status" not in shop:
            api.status(shop, calls=len(seen))

    cluster = shops(reconcile)
    cluster.wait(0.1, "at 0s restart after write 1 of shop-controller")
    cluster.open()
    cluster.wait(5)
    assert cluster.names("ConfigMap") == ["first"]
    shop = cluster.server.get(cluster.run.cluster.kind("Shop"), "web")
    assert shop.document()["status"] == {"calls": 1}
    assert seen == []


def test_a_process_stops_while_its_function_waits(shops: Any) -> None:
    """A line stops it between two requests, and starts it later."""
    cluster = shops(keep_pods)
    cluster.open(size=3)
    cluster.wait(9, "at 6ms stop shop-controller until 5s")
    times = [step.time_us // 1_000_000 for step in cluster.steps("create")[1:]]
    assert times == [0, 0, 5]
    assert cluster.names("Pod") == ["web-0", "web-1", "web-2"]


def test_a_conflict_is_an_error_of_the_write(shops: Any) -> None:
    """Somebody changes the Shop immediately before the function writes it back."""

    def reconcile(shop: Any, api: Any) -> None:
        if "labels" not in shop["metadata"]:
            api.update({**shop, "metadata": {**shop["metadata"], "labels": {"seen": "yes"}}})

    cluster = shops(reconcile)
    before = cluster.run.cluster.places["shop-controller"]
    before.plan("before write", 1, lambda _: cluster.server.update(resized(cluster, 5)) and None)
    cluster.open()
    cluster.wait(1)
    shop = cluster.server.get(cluster.run.cluster.kind("Shop"), "web")
    assert (shop.document()["spec"]["size"], dict(shop.labels)) == (5, {"seen": "yes"})
    assert "the object has been modified" in cluster.steps("conflict")[0].detail.message


def resized(cluster: Any, size: int) -> Any:
    """Return the Shop with another size."""
    shop = cluster.server.get(cluster.run.cluster.kind("Shop"), "web")
    return shop.evolve(spec={"size": size})


def test_two_copies_work_at_the_same_time(shops: Any) -> None:
    """Both ask the API server before the first of them has created the Pod."""

    def reconcile(shop: Any, api: Any) -> None:
        try:
            api.read("Pod", "web")
        except NotFoundError:
            api.create(pod_of("web"), owner=shop)

    cluster = shops(reconcile, reconcile)
    cluster.open()
    cluster.wait(1)
    makers = [step.actor for step in cluster.steps("create", "refused") if step.actor != "kubectl"]
    assert makers == ["shop-controller", "shop-controller-2"]


def test_a_whole_cluster_defines_runs_and_deletes_a_kind_of_ones_own(shops: Any) -> None:
    """The kind comes from a manifest. The scheduler and the kubelets run the Pods, and a deleted
    namespace takes its Shops with it.
    """
    files = {"crd.yaml": shops.DEFINITION, "web.yaml": WEB}
    trace = kube.simulate(
        files,
        commands=[
            "at 1s apply -f crd.yaml",
            "at 2s create namespace town",
            "at 2s apply -f web.yaml",
            "at 8s get shops -n town",
            "at 8s delete namespace town",
            "at 19s get shops -A",
        ],
        controllers=[kube.Controller(keep_pods, kind="Shop")],
        duration_s=20,
    )
    answers = [step.detail for step in trace.where("answer")]
    assert answers[3].lines == ("NAME   SIZE", "web    1")
    assert answers[-1].problem == "No resources found"
    frames: list[Any] = [step.frame for step in trace.steps]
    assert (max(len(frame.pods) for frame in frames), len(frames[-1].pods)) == (1, 0)


def test_an_object_without_a_namespace_has_its_pods_in_default() -> None:
    """The function finds, reads and deletes there what it has created."""
    definition = SHOP.replace("scope: Namespaced", "scope: Cluster")

    def replace_pod(_: Any, api: Any) -> int:
        if api.get("Pod", "old") is None and api.get("Pod", "new") is None:
            api.create(pod_of("old"))
        elif api.get("Pod", "new") is None:
            api.delete("Pod", api.read("Pod", "old")["metadata"]["name"])
            api.create(pod_of("new"))
        return 1

    manifest = "{apiVersion: example.com/v1, kind: Shop, metadata: {name: web}, spec: {size: 1}}"
    run = kube.simulate(
        manifest, controllers=[kube.Controller(replace_pod, definition)], duration_s=20
    )
    frame = run[-1].frame
    assert frame is not None
    assert set(frame.pods) == {"default/new"}
