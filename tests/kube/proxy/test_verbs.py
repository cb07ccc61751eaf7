"""Tests for a Service's scripts, manifests and verbs."""

from typing import Any

import matplotlib.pyplot as plt
import pytest

from k8sedu import service
from k8sedu.errors import K8sEduError
from k8sedu.kube.proxy.sim import scenario_of, summary
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.sim.scenario import parse
from k8sedu.trace import Trace

SHOP = """\
kind: Service
apiVersion: v1
metadata: {name: shop, namespace: prod}
spec:
  type: NodePort
  externalTrafficPolicy: Local
  selector: {app: shop}
  ports: [{port: 443, targetPort: https}]
---
kind: Deployment
apiVersion: apps/v1
metadata: {name: shop, namespace: prod}
spec:
  replicas: 3
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec: {containers: [{name: c, image: shop, ports: [{name: https, containerPort: 8443}]}]}
---
{kind: Node, apiVersion: v1, metadata: {name: east}}
---
{kind: Node, apiVersion: v1, metadata: {name: west}}
"""
OUTSIDE: dict[str, Any] = {
    "outside_per_s": 60,
    "requests_per_s": 0,
    "keep_open": 0,
    "duration": "1s",
}


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Trace:
    """A loaded run from a manifest file, in which a Pod dies."""
    folder = tmp_path_factory.mktemp("run")
    (folder / "shop.yaml").write_text(SHOP, encoding="utf-16")
    with pytest.warns(UserWarning, match="does not replace"):
        trace = service.simulate(
            "at 0.3s kill shop-2",
            objects=folder / "shop.yaml",
            duration="1s",
            outside_per_s=20,
            keep_open=3,
        )
    trace.save(folder / "run.jsonl")
    return Trace.load(folder / "run.jsonl")


def test_shorthands_give_the_run_of_the_long_form() -> None:
    """Units, several names and `until` only abbreviate lines."""
    lines = [f"at {when} web-{n}" for when in ("100 unready", "200 ready") for n in (1, 2)]
    short = service.simulate("at 0.1s unready web-1 web-2 until 200ms", duration="0.3s")
    assert short.digest() == service.simulate(faults=lines, duration_ms=300).digest()


def test_the_local_policy_balances_nodes_and_not_pods() -> None:
    """A Pod that is alone on one of two nodes gets half, and the picture has the same rules."""
    local = service.simulate(objects=SHOP, **OUTSIDE)
    shares = local.to_dataframe("connections").pod.value_counts(normalize=True)
    assert shares["shop-2"] == pytest.approx(0.5, abs=0.02)
    rules = moments(local, "west")[-1].routing.rules
    assert (len(rules.inside), rules.outside, rules.is_stale) == (3, ("10.244.2.10:8443",), False)
    even = service.simulate(objects=SHOP, external_policy="Cluster", **OUTSIDE)
    assert even.to_dataframe("requests").query("node == 'west'").pod.nunique() == 3


@pytest.mark.parametrize("kind", ["NodePort", "LoadBalancer"])
def test_only_a_load_balancer_avoids_a_node_without_pods(kind: str) -> None:
    """With the Local policy, such a node drops what it gets."""
    trace = service.simulate(objects=SHOP.replace("NodePort", kind), pods=1, **OUTSIDE)
    assert bool(summary(trace).dropped) == (kind == "NodePort")


def test_new_pods_get_no_long_lived_connections() -> None:
    """The table has each of them once, open for the whole run at an old Pod."""
    trace = service.simulate("at 1s scale 6", keep_open=4, requests_per_s=0)
    table = trace.to_dataframe("connections")
    assert list(table.duration_ms) == [6_000] * 12
    assert set(table.pod) <= {"web-1", "web-2", "web-3"}
    assert trace.to_dataframe("requests").empty


def test_tables_chart_and_graph_agree_with_the_run(run: Trace) -> None:
    """All count the same connections, and rules lead to a dead Pod only until the next sync."""
    counts = summary(run)
    table = run.to_dataframe("connections")
    assert sum(table.outcome == "broken") == counts.broken > 0
    lost = run.to_dataframe("requests").query("outcome == 'lost'")
    assert list(lost.pod) == ["shop-2"] * counts.lost != []
    ax = run.plot(only="shop-2")
    crosses = next(line for line in ax.lines if line.get_gid() == "failed")
    assert crosses.get_xdata() == pytest.approx(list(lost.time_ms / 1_000))
    assert (ax.get_xlim(), ax.get_xlabel()) == ((0, 1), "time (s)")
    plt.close()
    assert run.to_networkx(at=310).edges["east", "shop-2"]["is_stale"]
    graph = run.to_networkx()
    assert set(graph["service/shop"]) == set(graph["east"]) == {"shop-1", "shop-3"}
    assert graph.nodes["shop-1"]["connections"] == sum(table.pod == "shop-1")


def test_a_scenario_and_a_fork_keep_the_objects(run: Trace) -> None:
    """Neither needs the manifest again."""
    assert service.run_scenario(parse(scenario_of(run).format())).digest() == run.digest()
    assert run.fork().digest() == run.digest()
    assert [step.actor for step in run.fork("at 0.5s scale 3").where("start")] == ["shop-4"]


def test_the_lab_continues_a_loaded_run(run: Trace) -> None:
    """A click on a Pod adds a line after the run's own, and undo removes it."""
    lab = run.lab()
    pod = next(
        shape for shape in lab.film.frames[-1].scene.shapes if shape.id == "pod/10.244.1.10:8443"
    )
    assert "unready" in [item[0] for item in lab.film.menus[pod.menu]]
    lab.click(pod.id, "unready")
    assert lab.trace.parameters.plan == ("at 300 kill shop-2", "at 1001 unready shop-1")
    lab.press("undo")
    assert lab.trace is run


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ({"objects": "missing.yaml"}, "cannot read 'missing.yaml'"),
        ({"objects": SHOP.partition("---")[2]}, "objects has no Service"),
        ({"objects": SHOP, "service_name": "web"}, "one of the Services prod/shop"),
        ({"objects": SHOP, "nodes": 1}, "at least the 2 in objects"),
        ({"objects": SHOP.replace("name: https", "name: tls")}, "targetPort is 'https'"),
        ({"duration": "1s", "duration_ms": 6_000}, "got both"),
        ({"grace_ms": "2m"}, "grace_ms is 120000, expected 0 to"),
    ],
)
def test_a_mistake_gives_one_sentence(settings: dict[str, Any], sentence: str) -> None:
    """The sentence names the cause."""
    with pytest.raises(K8sEduError, match=sentence):
        service.simulate(**settings)


@pytest.mark.filterwarnings("ignore:this run puts Pods")
def test_an_unready_pod_of_a_manifest_waits_until_it_is_ready() -> None:
    """It is in the run and in the EndpointSlice from the start, unlike a Pod that has ended."""
    pod = """---
    {kind: Pod, apiVersion: v1, metadata: {name: %s, namespace: prod, labels: {app: shop}},
     spec: {containers: [{name: c, image: shop}]}, status: %s}\n"""
    objects = SHOP + pod % ("slow", "{conditions: [{type: Ready, status: 'False'}]}")
    objects += pod % ("done", "{phase: Succeeded, podIP: 10.244.1.99}")
    trace = service.simulate("at 1s ready slow", objects=objects, duration="2s")
    first = trace[0].expect_frame()
    assert set(first.pods) == {"slow", "shop-1", "shop-2", "shop-3"}
    assert (first.pods["slow"].ip, False, False, False) in first.slice
    assert trace.to_dataframe("requests").query("pod == 'slow'").time_ms.min() > 1_000
    assert service.run_scenario(parse(scenario_of(trace).format())).digest() == trace.digest()
    objects = objects.replace("  type:", "  publishNotReadyAddresses: true\n  type:")
    requests = service.simulate(objects=objects, duration="1s").to_dataframe("requests")
    assert "slow" in set(requests.pod)
