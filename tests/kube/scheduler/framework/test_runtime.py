import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest

from k8sedu.kube.api.objects import Node, Pod
from k8sedu.kube.scheduler.config.profiles import default_profile
from k8sedu.kube.scheduler.explain.explanation import Explanation, explain_with
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.framework.runtime import Framework, schedule
from k8sedu.kube.scheduler.plugins.own_plugins import filter_plugin
from k8sedu.kube.scheduler.plugins.plugin import Plugin, PreFiltered
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.statuses import SKIP, SUCCESS, Code, Status
from k8sedu.kube.validation.defaults import with_defaults

Case = Mapping[str, Any]
PROFILE = default_profile().without("DefaultPreemption")
"""The default profile without preemption, which the recordings do not contain and which is slow."""


# -- recordings of the real scheduler --------------------------------------------------------------


def plain(status: Status) -> tuple[str, str, frozenset[str]]:
    return str(status.code), status.plugin, frozenset(status.reasons)


def wanted(verdict: Case, plugin: str = "") -> tuple[str, str, frozenset[str]]:
    return verdict["code"], verdict.get("plugin", plugin), frozenset(verdict.get("reasons", ()))


def check_before(found: Explanation, expect: Case) -> None:
    """Check PreFilter: its status, the remaining nodes, the skipped plugins, and the result of each
    filter.
    """
    assert plain(found.pre_filter) == wanted(expect["prefilter"])
    assert list(found.node_names or ()) == sorted(expect.get("prefilter_node_names", ()))
    if found.pre_filter.is_success:
        assert set(found.skipped_filters) == set(expect["skipped_filters"])
        for plugin, statuses in found.filters.items():
            alone = expect["filters_alone"].get(plugin, {}).get("nodes", {})
            said = {
                node: plain(status) for node, status in statuses.items() if not status.is_success
            }
            assert said == {node: wanted(verdict, plugin) for node, verdict in alone.items()}, (
                plugin
            )


def check_scores(found: Explanation, expect: Case) -> None:
    """Check the weighted scores of every plugin, the totals and the best nodes."""
    assert {plugin: dict(scores) for plugin, scores in found.weighted.items()} == expect.get(
        "scores", {}
    )
    assert dict(found.totals) == expect.get("total", {})
    assert list(found.winners) == expect["winners"]
    assert found.node in expect["winners"] or not expect["winners"]
    assert bool(found.node) == bool(expect["winners"])


def check_verdicts(found: Explanation, expect: Case) -> None:
    """Check the first rejection of every node."""
    assert {node: plain(status) for node, status in found.verdicts.items()} == {
        node: wanted(verdict) for node, verdict in expect["verdicts"].items()
    }


@pytest.mark.conformance("k8s/placements/*.json")
def test_every_recording_of_the_real_scheduler(
    conformance_path: Path | None, recorded: Callable[[Case], Cluster]
) -> None:
    """For every node, the results of each filter, the first rejection, the raw and weighted scores,
    the totals and the best nodes equal those of the real scheduler.
    """
    assert conformance_path is not None
    for case in json.loads(conformance_path.read_text(encoding="utf-8")):
        framework = Framework(PROFILE, recorded(case))
        if "pods" in case:
            check_sequence(framework, case)
        else:
            found, expect = (
                explain_with(framework, with_defaults(Pod.of(case["pod"]))),
                case["expect"],
            )
            check_before(found, expect)
            check_verdicts(found, expect)
            check_scores(found, expect)
            assert sorted(found.feasible) == expect["feasible"]
            assert found.was_scored == expect["scheduler_scored"]
            if found.feasible:
                assert {plugin: dict(scores) for plugin, scores in found.raw.items()} == expect[
                    "raw_scores"
                ], case["id"]
                assert set(found.skipped_scores) == set(expect["skipped_scores"]), case["id"]


def check_sequence(framework: Framework, case: Case) -> None:
    """Check the placements of several Pods; each is added to the cluster before the next one."""
    for document, step in zip(case["pods"], case["expect"]["steps"], strict=True):
        pod = with_defaults(Pod.of(document))
        found = explain_with(framework, pod)
        check_verdicts(found, step)
        check_scores(found, step)
        if step["chosen"]:
            framework.table.add_pod(pod, step["chosen"])


# -- the search ------------------------------------------------------------------------------------


def node(name: str, cpu: str = "4", **spec: Any) -> Node:
    return Node.of(
        {
            "metadata": {"name": name},
            "spec": spec,
            "status": {"allocatable": {"cpu": cpu, "memory": "8Gi", "pods": "110"}},
        }
    )


def pod(name: str = "web", cpu: str = "1", **spec: Any) -> Pod:
    containers = [{"name": "c", "resources": {"requests": {"cpu": cpu, "memory": "1Gi"}}}]
    return Pod.of({"metadata": {"name": name}, "spec": {"containers": containers, **spec}})


def test_a_search_ends_when_enough_are_found_and_the_next_one_goes_on_behind() -> None:
    """Each search starts at the node where the last one ended, and continues at the beginning of
    the list; nodes that are not feasible count as visited, too.
    """
    cluster = Cluster([node("a"), node("b", unschedulable=True), node("c"), node("d"), node("e")])
    framework = Framework(None, cluster)
    one = framework.schedule(pod(), want=2)
    assert (one.feasible, one.evaluated) == (("a", "c"), 3)
    other = framework.schedule(pod(), want=3, start=one.advance)
    assert (other.feasible, other.evaluated) == (("d", "e", "a"), 3)
    last = framework.schedule(pod(), want=9, start=4)
    assert (last.feasible, last.evaluated) == (("e", "a", "c", "d"), 5)


def test_one_feasible_node_is_taken_and_nobody_scores() -> None:
    """With a single feasible node, no scores are computed."""
    decision = schedule(pod(cpu="3"), Cluster([node("small", "2"), node("large")]))
    assert (decision.node, decision.scored, decision.totals) == ("large", False, {})


def test_the_node_that_was_cleared_is_tried_first() -> None:
    """A nominated Pod first tries its node, and the others only if that does not work."""
    cluster = Cluster([node("a", "64"), node("b", "2")])
    waiting = pod().evolve(status=pod().status.evolve(nominated_node_name="b"))
    decision = schedule(waiting, cluster)
    assert (decision.node, decision.evaluated, decision.advance) == ("b", 1, 0)
    cluster.table.add_pod(pod("other", "2"), "b")
    assert schedule(waiting, cluster).node == "a"


def test_nominated_pods_count_as_if_they_were_there() -> None:
    """The resources reserved for a nominated Pod are not available to less important ones."""
    cluster = Cluster([node("a", "2")])
    decision = Framework(None, cluster).schedule(
        pod(cpu="2"), nominated={"a": [pod("important", "1")]}
    )
    assert decision.node == ""
    assert decision.diagnosis.statuses()["a"] == Status(
        Code.UNSCHEDULABLE, ("Insufficient cpu",), "NodeResourcesFit"
    )
    assert len(cluster.table.pods_on("a")) == 0


def test_without_nodes_the_message_says_so() -> None:
    """The message says that the cluster has no nodes."""
    assert schedule(pod(), Cluster()).message == "no nodes available to schedule pods"


def test_a_pod_that_fits_nowhere_is_told_with_what_preemption_said() -> None:
    """The event message counts the reasons, and ends with the result of the PostFilter plugins."""
    message = schedule(pod(cpu="9"), Cluster([node("a"), node("b", unschedulable=True)])).message
    assert message.startswith(
        "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were unschedulable. "
    )
    assert "no new claims to deallocate, preemption:" in message


@pytest.mark.parametrize("release", [f"1.{minor}" for minor in range(22, 36)])
def test_every_release_places_a_pod(release: str) -> None:
    """The default profile of each release, with its own plugins and weights, selects the emptier
    node.
    """
    cluster = Cluster([node("a"), node("b", "8"), node("c", "1")], release=release)
    found = explain_with(Framework(None, cluster), pod())
    assert (found.node, found.feasible, found.release) == ("b", ("a", "b", "c"), release)
    assert found.weighted["TaintToleration"]["b"] == (100 if release == "1.22" else 300)


def test_the_profiles_release_speaks() -> None:
    """The messages are those of the release, even if two profiles of different releases use the
    same cluster.
    """
    cluster = Cluster([node("a", taints=[{"key": "gpu", "value": "yes", "effect": "NoSchedule"}])])
    said = [
        schedule(pod(), cluster, default_profile(release)).diagnosis.statuses()["a"].message
        for release in ("1.23", "1.30", "1.35")
    ]
    assert said == [
        "node(s) had taint {gpu: yes}, that the pod didn't tolerate",
        "node(s) had untolerated taint {gpu: yes}",
        "node(s) had untolerated taint(s)",
    ]


class Narrowing(Plugin):
    """A plugin whose PreFilter leaves one node."""

    NAME = "Narrowing"

    def pre_filter(self, cycle: Any) -> PreFiltered:
        """Leave only node b."""
        return PreFiltered(SUCCESS, ("b",))


def test_two_plugins_that_leave_no_node_in_common() -> None:
    """If two plugins leave different nodes, no node remains; with one such plugin, all other nodes
    are excluded.
    """
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}]
    affinity = {
        "nodeAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}
        }
    }
    cluster, profile = Cluster([node("a"), node("b")]), default_profile().with_plugin(Narrowing)
    reasons = schedule(pod(affinity=affinity), cluster, profile).diagnosis.pre_filter.reasons
    assert reasons == ("node(s) didn't satisfy plugin(s) [NodeAffinity Narrowing] simultaneously",)
    outside = schedule(pod(), cluster, profile).diagnosis.statuses()["a"]
    assert outside == Status(Code.UNRESOLVABLE, ("node(s) didn't satisfy plugin(s) [Narrowing]",))


# -- the other extension points --------------------------------------------------------------------


class Noting(Plugin):
    """A plugin that records its calls and returns preset results."""

    NAME = "Noting"
    answers: dict[str, Status]
    calls: list[str]

    def reserve(self, cycle: Any, node_name: str) -> Status:
        """Record the call."""
        self.calls.append(f"reserve {node_name}")
        return self.answers.get("reserve", SUCCESS)

    def unreserve(self, cycle: Any, node_name: str) -> None:
        """Record the call."""
        self.calls.append(f"unreserve {node_name}")

    def permit(self, cycle: Any, node_name: str) -> Status:
        """Return the preset result."""
        return self.answers.get("permit", SUCCESS)

    def bind(self, cycle: Any, node_name: str) -> Status:
        """Return the preset result, which is to skip."""
        return self.answers.get("bind", SKIP)


def test_points_after_the_choice() -> None:
    """Permit may delay a binding, a rejection ends the extension point and names its plugin, and
    the first binder that does not skip binds the Pod.
    """
    framework = Framework(default_profile().with_plugin(Noting), Cluster([node("a")]))
    plugin = framework.plugins["Noting"]
    assert isinstance(plugin, Noting)
    plugin.answers, plugin.calls = {"permit": Status(Code.WAIT, timeout_s=15)}, []
    cycle = framework.cycle(pod())
    assert framework.run("reserve", cycle, "a").is_success
    assert framework.run("permit", cycle, "a") == Status(Code.WAIT, (), "Noting", 15)
    assert framework.run("bind", cycle, "a").is_success
    assert cycle.state["DefaultBinder"] == "a"
    plugin.answers = {"reserve": Status(Code.UNSCHEDULABLE, ("no",))}
    assert framework.run("reserve", cycle, "a") == Status(Code.UNSCHEDULABLE, ("no",), "Noting")
    framework.unreserve(cycle, "a")
    assert plugin.calls == ["reserve a", "reserve a", "unreserve a"]


def test_gates_keep_a_pod_out_of_the_queue() -> None:
    """A Pod stays pending until all its scheduling gates are removed."""
    framework = Framework(None, Cluster())
    assert framework.pre_enqueue(pod()).is_success
    gated = framework.pre_enqueue(pod(schedulingGates=[{"name": "a"}, {"name": "b"}]))
    assert gated == Status(
        Code.UNRESOLVABLE, ("waiting for scheduling gates: [a b]",), "SchedulingGates"
    )


def test_an_own_filter_stands_behind_the_others() -> None:
    """A node's reason is that of the first rejecting plugin in the profile, and custom plugins come
    last.
    """

    @filter_plugin("Never", reason="never")
    def never(pod: Any, nodes: Any) -> Any:
        return nodes.allocatable("cpu") < 0

    cluster = Cluster([node("a"), node("b", unschedulable=True)])
    decision: Decision = schedule(pod(), cluster, default_profile().with_plugin(never))
    assert {name: status.reasons for name, status in decision.diagnosis.statuses().items()} == {
        "a": ("never",),
        "b": ("node(s) were unschedulable",),
    }
    assert decision.diagnosis.candidates() == ("a",)


def test_a_decision_without_scores_keeps_its_node_and_totals() -> None:
    """A Pod that waits for its binding needs no more. The original keeps everything."""
    decision = schedule(pod(), Cluster([node("a"), node("b")]), PROFILE)
    small = decision.without_scores()
    assert (small.scores, small.node, small.totals) == (None, decision.node, decision.totals)
    assert (len(small.totals), small.scored) == (2, True)
    assert decision.scores is not None
