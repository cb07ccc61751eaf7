"""The cycle, which computes in columns, gives the same results as plain loops over nodes and
Pods.
"""

from typing import Any

from hypothesis import given, settings
from hypothesis import strategies as st
from twins.scheduler import HOST, MIB, Twin

from k8sedu.kube.api.objects import Namespace, Node, Pod
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.plugins.cycle import Cycle
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.state.nodes import Nodes

ZONE = "topology.kubernetes.io/zone"


# -- random clusters -------------------------------------------------------------------------------

APPS, KEYS = st.sampled_from(["web", "db", "job"]), st.sampled_from([HOST, ZONE, "rack"])
SELECTORS = st.one_of(
    st.builds(lambda app: {"matchLabels": {"app": app}}, APPS),
    st.just({}),
    st.builds(
        lambda app: {"matchExpressions": [{"key": "app", "operator": "NotIn", "values": [app]}]},
        APPS,
    ),
)
TAINTS = st.builds(
    lambda key, effect: {"key": key, "value": "x", "effect": effect},
    st.sampled_from("ab"),
    st.sampled_from(["NoSchedule", "PreferNoSchedule", "NoExecute"]),
)
TERMS = st.builds(
    lambda selector, key, scope: {"labelSelector": selector, "topologyKey": key, **scope},
    SELECTORS,
    KEYS,
    st.sampled_from(
        [
            {},
            {},
            {"namespaces": ["b"]},
            {"namespaceSelector": {}},
            {"namespaceSelector": {"matchLabels": {"team": "b"}}},
        ]
    ),
)
SPREAD = st.builds(
    lambda skew, key, action, selector, domains: {
        "maxSkew": skew,
        "topologyKey": key,
        "whenUnsatisfiable": action,
        "labelSelector": selector,
        **({"minDomains": domains} if domains and action == "DoNotSchedule" else {}),
    },
    st.integers(1, 2),
    KEYS,
    st.sampled_from(["DoNotSchedule", "ScheduleAnyway"]),
    SELECTORS,
    st.integers(0, 3),
)


@st.composite
def nodes_of(draw: st.DrawFn) -> list[Node]:
    made = []
    for number in range(draw(st.integers(2, 5))):
        labels = {HOST: f"n{number}", "disk": draw(st.sampled_from(["ssd", "hdd"]))}
        for key, values in ((ZONE, "yz"), ("rack", "12")):
            if draw(st.integers(0, 4)):
                labels[key] = draw(st.sampled_from(values))
        images = [{"names": ["big:1"], "sizeBytes": 700 * MIB}] if draw(st.booleans()) else []
        made.append(
            Node.of(
                {
                    "metadata": {"name": f"n{number}", "labels": labels},
                    "spec": {
                        "taints": draw(st.lists(TAINTS, max_size=2, unique_by=str)),
                        "unschedulable": draw(st.integers(0, 9)) == 0,
                    },
                    "status": {
                        "allocatable": {
                            "cpu": f"{draw(st.integers(1, 4))}",
                            "memory": f"{draw(st.integers(1, 4))}Gi",
                            "pods": f"{draw(st.integers(3, 9))}",
                        },
                        "images": images,
                    },
                }
            )
        )
    return made


@st.composite
def one_pod(draw: st.DrawFn, number: int) -> Pod:
    container: dict[str, Any] = {
        "name": "c",
        "image": draw(st.sampled_from(["big:1", "small:1"])),
        "resources": {
            "requests": {
                name: amount
                for name, amount in (
                    ("cpu", f"{draw(st.integers(0, 9))}00m"),
                    ("memory", f"{draw(st.integers(0, 9))}00Mi"),
                )
                if draw(st.integers(0, 3))
            }
        },
    }
    if draw(st.integers(0, 2)) == 0:
        container["ports"] = [
            {"containerPort": 80, "hostPort": draw(st.sampled_from([80, 81])), "protocol": "TCP"}
        ]
    spec: dict[str, Any] = {
        "containers": [container],
        "affinity": draw(affinities()) if draw(st.booleans()) else {},
    }
    spec["tolerations"] = draw(
        st.lists(
            st.sampled_from([{"key": "a", "operator": "Exists"}, {"key": "b", "value": "x"}]),
            max_size=1,
        )
    )
    spec["topologySpreadConstraints"] = (
        draw(st.lists(SPREAD, max_size=2)) if draw(st.booleans()) else []
    )
    if draw(st.integers(0, 4)) == 0:
        spec["nodeSelector"] = {"disk": "ssd"}
    metadata = {
        "name": f"p{number}",
        "namespace": draw(st.sampled_from(["a", "b"])),
        "labels": {"app": draw(APPS)},
    }
    return Pod.of({"metadata": metadata, "spec": spec})


@st.composite
def affinities(draw: st.DrawFn) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for sort in ("podAffinity", "podAntiAffinity"):
        if draw(st.booleans()):
            found[sort] = {
                "requiredDuringSchedulingIgnoredDuringExecution": draw(st.lists(TERMS, max_size=1)),
                "preferredDuringSchedulingIgnoredDuringExecution": [
                    {"weight": draw(st.integers(1, 9)), "podAffinityTerm": term}
                    for term in draw(st.lists(TERMS, max_size=2))
                ],
            }
    if draw(st.integers(0, 3)) == 0:
        preference = {"matchExpressions": [{"key": "disk", "operator": "In", "values": ["ssd"]}]}
        found["nodeAffinity"] = {
            "preferredDuringSchedulingIgnoredDuringExecution": [
                {"weight": 3, "preference": preference}
            ]
        }
    return found


@settings(max_examples=settings.default.max_examples // 2)
@given(nodes_of(), st.data())
def test_columns_agree_with_plain_loops(nodes: list[Node], data: st.DataObject) -> None:
    """For each Pod, the first rejecting plugin of each node and the totals of the others equal
    those of the reference.
    """
    namespaces = {"a": {"team": "a"}, "b": {"team": "b"}}
    cluster = Cluster(
        [
            *nodes,
            *(
                Namespace.of({"metadata": {"name": name, "labels": labels}})
                for name, labels in namespaces.items()
            ),
        ]
    )
    framework, placed = Framework(None, cluster), []
    for number in range(data.draw(st.integers(0, 8))):
        pod, node = data.draw(one_pod(number)), data.draw(st.sampled_from(nodes))
        cluster.table.add_pod(pod, node.name)
        placed.append((pod, node.name))
    for number in range(data.draw(st.integers(1, 4))):
        pod = data.draw(one_pod(100 + number))
        twin, decision = Twin(nodes, placed, namespaces), framework.schedule(pod)
        rejected = {node.name: why for node in nodes if (why := twin.rejects(pod, node))}
        assert {
            name: status.plugin for name, status in decision.diagnosis.rejected.items()
        } == rejected
        feasible = [node for node in nodes if node.name not in rejected]
        if feasible:
            scored = framework.score(decision.cycle, Nodes(cluster.table, decision.rows))
            assert dict(zip(scored.nodes.names, scored.total.tolist(), strict=True)) == twin.total(
                pod, feasible
            )
            cluster.table.add_pod(pod, decision.node)
            placed.append((pod, decision.node))
    cluster.table.check()


def test_a_cycle_sees_changes_on_trial() -> None:
    """Plugins see temporary changes of the table, but the cycle's own list of all nodes stays the
    same.
    """
    cluster = Cluster([Node.of({"metadata": {"name": "n"}})])
    cycle = Cycle(Pod.of({"metadata": {"name": "p"}}), cluster)
    with cluster.table.trial() as trial:
        trial.add_pod(Pod.of({"metadata": {"name": "q"}}), "n")
        assert cycle.all_nodes().pod_count.tolist() == [1]
    assert (cycle.all_nodes().pod_count.tolist(), len(cycle.everyone), cycle.pod.key) == (
        [0],
        1,
        "default/p",
    )
