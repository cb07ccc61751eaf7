"""The picture says who is where, and why: its chips and its numbers are those of the run."""

import re
from collections import Counter
from random import Random

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import Say, scheduler
from k8sedu.kube.scheduler import reasons
from k8sedu.kube.scheduler.builders import HOSTNAME, ZONE, budget, node, pod
from k8sedu.kube.scheduler.views.run import film as scheduler_film
from k8sedu.kube.scheduler.views.run import moments
from k8sedu.stage.layout.sentence_room import fits_headline
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.scenes.masks import Mask

WEB = {"app": "web"}


def spread(max_skew=1, **more):
    rule = {"maxSkew": max_skew, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"}
    return [{**rule, "labelSelector": {"matchLabels": WEB}, **more}]


def require(kind, app, key=HOSTNAME):
    term = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}
    return {kind: {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}


def make_cluster(rng, size):
    """Return nodes with cloud names, and Pods on them."""
    nodes = [
        node(
            f"ip-10-0-{number % 3}-{20 + number}.eu-west-1.compute.internal",
            zone=f"eu-west-1{'abc'[number % 3]}",
            labels={"disk": rng.choice(["ssd", "ssd", "hdd"])},
            taints=["example.com/spot=true:NoSchedule"] * (rng.random() < 0.2),
        )
        for number in range(size)
    ]
    apps = rng.choices(["web", "web", "db", "checkout-service"], k=10)
    pods = [
        pod(f"{app}-{number}", labels={"app": app}, node=rng.choice(nodes).name)
        for number, app in enumerate(apps)
    ]
    return nodes, pods


def read_ending(*script, **settings):
    return said(scheduler_film(scheduler.simulate(*script, **settings)).frames[-1])


def check_pods(frame, more) -> None:
    """Each node is drawn once, and the numbers on its chips add up to its Pods."""
    shapes = shown(frame)
    places = Counter(state.node or more.assumed.get(key) for key, state in more.pods.items())
    drawn = []
    for own in filter(re.compile("(node|rest)/[^/]+").fullmatch, shapes):
        title = shapes[f"{own}/name"]
        names = (title.label or title.text).split(", ")
        chips = filter(re.compile(f"{own}/pod/.+/name").fullmatch, shapes)
        counts = (re.search(r"[×+](\d+)", shapes[chip].text) for chip in chips)
        assert sum(int(count[1]) if count else 1 for count in counts) == sum(
            places[name] for name in names
        )
        drawn += names
    assert sorted(drawn) == sorted(more.nodes)


@pytest.mark.parametrize("size", [2, 6, 9, 13, 50])
def test_the_nodes_show_the_present(size) -> None:
    """This holds in every step, also with no other part, and for Pods that request nothing."""
    nodes, pods = make_cluster(Random(size), size)
    new = [pod(f"new-{n}", labels=WEB, topologySpreadConstraints=spread()) for n in range(2)]
    script = f"at 1s drain {pods[0].spec.node_name}"
    run = scheduler.simulate(script, objects=[*nodes, *pods, *new], duration="4s")
    film = scheduler_film(run)
    mask = Mask(film.parts, film.parts.choose(show="nodes"))
    for moment, frame in zip(moments(run), film.frames, strict=True):
        if moment.kind != "order":  # a command is shown before its effects, but recorded after them
            check_pods(frame._replace(scene=mask.apply(frame.scene)), run[moment.step].frame.more)
    for frames in (film.phone, film.lecture.frames):
        check_pods(frames[-1], run[-1].frame.more)
    assert broken(film, most=2, lines=2) == []


def test_a_skew_is_the_one_that_the_plugin_computes() -> None:
    """The number on a node is the smallest maxSkew with which the scheduler would accept it."""
    checked = 0
    for seed in range(20):
        rng = Random(seed)
        nodes, pods = make_cluster(rng, 6)
        stranger = pod("stranger", labels=WEB, namespace="shop", node=nodes[0].name)
        cluster = scheduler.Cluster([*nodes, *pods, stranger])
        policies = {
            name: rng.choice(["Honor", "Ignore"])
            for name in ("nodeTaintsPolicy", "nodeAffinityPolicy")
        }
        policies["minDomains"] = rng.choice([1, 1, 4])
        spec = {"labels": rng.choice([WEB, WEB, {}]), "nodeSelector": {"disk": "ssd"}}
        explanations = {
            skew: scheduler.explain(
                pod("new", topologySpreadConstraints=spread(skew, **policies), **spec), cluster
            )
            for skew in range(1, 10)
        }
        shapes = shown(scheduler.views.cycle_film(explanations[1]).frames[-1])
        for name, status in explanations[1].verdicts.items():
            if reasons.UNEVEN in status.reasons:
                least = min(skew for skew in explanations if name in explanations[skew].feasible)
                skew, _, why = shapes[f"node/{name}/verdict"].label.en.partition("; ")
                assert skew.endswith(f"= {least}")
                assert ("minDomains 4" in why) == (policies["minDomains"] == 4)
                checked += 1
    assert checked > 20


def test_zones_and_labels_appear_only_if_a_rule_tests_them() -> None:
    """A zone counts the Pods of the rule, before and after the binding."""
    objects = [node(name, zone=name, labels={"disk": "ssd"}) for name in "ab"]
    objects.append(pod("old", labels=WEB, node="a"))
    assert not re.search("zone|disk", str(read_ending(objects=[*objects, pod("new")])))
    new = pod("new", labels=WEB, nodeSelector={"disk": "ssd"}, topologySpreadConstraints=spread())
    assert set(read_ending(objects=[*objects, new]).values()) >= {
        "zone=a",
        "disk=ssd",
        "web: 1",
        "web: 0 → 1",
        "skew would be 2 − 0 = 2",
    }


def test_a_pending_pod_keeps_its_reasons_while_others_are_placed() -> None:
    """Each node names the rule that fails there."""
    objects = [*map(node, "abc"), node("d", taints=["gpu=yes:NoSchedule"])]
    objects += [pod(f"cache-{name}", labels={"app": "cache"}, node=name) for name in "bc"]
    objects.append(pod("old", labels=WEB, node="b"))
    objects.append(pod("loner", node="c", affinity=require("podAntiAffinity", "web")))
    affinity = require("podAffinity", "cache") | require("podAntiAffinity", "web")
    objects.append(pod("new", labels=WEB, affinity=affinity))
    texts = read_ending(objects=objects, arrivals=[("2s", pod("late"))], duration="5s")
    assert [texts[f"node/{name}/verdict"] for name in "abcd"] == [
        "this node has no app=cache",
        "this node already has app=web",
        "anti-affinity of loner keeps it out",
        "taint gpu is not tolerated",
    ]


def test_a_node_remembers_its_victims() -> None:
    """The last picture still says why the Pod of low priority is gone."""
    objects = [node("a"), pod("low", cpu="3", node="a")]
    texts = read_ending(objects=objects, arrivals=[("1s", pod("vip", cpu="3", priority=9))])
    assert texts["node/a/pod/vip/name"] == "vip · 9"
    assert texts["node/a/verdict"] == "low (priority 0) preempted by vip"


def test_a_drain_says_who_has_left_and_what_holds_the_others() -> None:
    """A cordon alone waits for nothing."""
    objects = [node("a"), pod("web", labels=WEB, node="a"), pod("job", node="a")]
    objects.append(budget("keep", WEB, allowed=0))
    texts = read_ending("at 1s drain a", objects=objects, duration="9s")
    assert texts["node/a/verdict"] == "PodDisruptionBudget keep blocks the drain; drained: job"
    assert "node/a/verdict" not in read_ending("at 1s cordon a", objects=objects, duration="2s")


def test_a_walkthrough_finds_a_pod_in_its_group() -> None:
    """Both the name of a Pod and that of its owner keep the chip bright."""
    pods = [pod(name, node="a") for name in ("web-0", "web-1", "db")]
    run = scheduler.simulate(objects=[node("a"), *pods], duration="1s")
    for name in ("web-1", "web"):
        shapes = shown(run.walkthrough([Say("Here.", at="end", focus=name)]).film.frames[-1])
        assert shapes["node/a/pod/db/name"].opacity < shapes["node/a/pod/web-0/name"].opacity


def test_the_chart_groups_and_colors_pods_by_owner() -> None:
    """The Pods of one owner are neighbors, in whatever order they came."""
    pods = [pod(name, node="a") for name in ("web-0", "db-0", "web-1")]
    ax = scheduler.simulate(objects=[node("a"), *pods], duration="1s").plot()
    assert [text.get_text() for text in ax.get_legend().texts] == ["db", "web"]
    (bars,) = (drawn for drawn in ax.collections if drawn.get_gid() == "tasks")
    db, first, second = map(tuple, bars.get_facecolors())
    assert db != first == second


def draw_ending(*script, **settings):
    return scheduler_film(scheduler.simulate(*script, duration="9s", **settings)).frames[-1]


def make_workload(kind, **spec):
    container = {"name": "web", "image": "web:1", "resources": {"requests": {"cpu": "1"}}}
    template = {"metadata": {"labels": WEB}, "spec": {"containers": [container]}}
    spec |= {"selector": {"matchLabels": WEB}, "template": template}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "web"}, "spec": spec}


@pytest.mark.parametrize(
    ("order", "verdict"),
    [
        ("cordon a", "cordoned"),
        ("taint a gpu=yes:NoSchedule", "taint gpu is not tolerated"),
        ("taint a gpu=yes:PreferNoSchedule", "needs 9 cores, 4 free"),
    ],
)
def test_a_node_that_changes_after_the_last_try_keeps_a_cross(order, verdict) -> None:
    """The card has the present reason, and the caption the time of the try."""
    frame = draw_ending(f"at 3s {order}", objects=[node("a"), pod("big", cpu="9")])
    assert shown(frame)["node/a/sign"].name == "cross"
    assert said(frame)["node/a/verdict"] == verdict
    assert frame.scene.caption.en == "The last try was at 0.0 s, before a changed."


@pytest.mark.parametrize(
    ("priorities", "why"),
    [
        ([5], "lowest victim priority"),
        ([9], "the only candidate"),
        ([1, 1], "fewest or lowest victims"),
    ],
)
def test_the_end_says_why_a_preemption_chose_its_node(priorities, why) -> None:
    """The reason depends on the Pods of the other node."""
    objects = [*map(node, "ab"), pod("low", cpu="2", node="a", priority=1)]
    objects += [pod(f"b-{n}", cpu="2", node="b", priority=p) for n, p in enumerate(priorities)]
    frame = draw_ending(objects=[*objects, pod("vip", cpu="4", priority=9)])
    assert frame.scene.caption.en == f"vip preempted 1 Pod on a ({why})."


@pytest.mark.parametrize("priority", [0, 9])
def test_a_pod_that_outranks_others_says_why_it_preempts_nobody(priority) -> None:
    """The dry run also removes the Pod that its affinity needs."""
    new = pod("new", cpu="2", priority=priority, affinity=require("podAffinity", "web"))
    frame = draw_ending(objects=[node("a"), pod("web", cpu="3", labels=WEB, node="a"), new])
    assert ("gone, no Pod matches its affinity" in str(said(frame))) == bool(priority)
    assert frame.scene.caption.en.startswith("Preemption does not" if priority else "Last try")


@pytest.mark.parametrize(("cpu", "is_cut"), [("4010m", False), ("6", True)])
def test_only_a_request_that_is_drawn_to_scale_is_closed(cpu, is_cut) -> None:
    """A longer one ends in an arrow."""
    shapes = shown(draw_ending(objects=[node("a"), pod("big", cpu=cpu)]))
    assert ("node/a/request/cpu/arrow" in shapes) == is_cut


@pytest.mark.parametrize("policy", ["OrderedReady", "Parallel"])
def test_the_end_names_a_replica_that_is_held_back(policy) -> None:
    """Only an ordered StatefulSet waits."""
    owner = make_workload("StatefulSet", replicas=2, podManagementPolicy=policy)
    caption = draw_ending("at 4s drain a", objects=[node("a"), owner]).scene.caption.en
    assert ("creates web-1 only after web-0 is ready" in caption) == (policy == "OrderedReady")


def test_the_end_says_that_an_uncordon_has_moved_no_pod() -> None:
    """The last binding is older news."""
    objects = [*map(node, "ab"), make_workload("Deployment", replicas=2)]
    frame = draw_ending("at 1s drain a; at 6s uncordon a", objects=objects)
    assert frame.scene.caption.en == "No Pod was placed after “uncordon a”."
    assert said(frame)["foot/script/0"] == "drain a at 1 s; uncordon a at 6 s"


def test_the_pods_of_a_daemon_set_share_their_rule() -> None:
    """It takes one line, however many nodes there are."""
    texts = str(said(draw_ending(objects=[*map(node, "abc"), make_workload("DaemonSet")])))
    assert texts.count("is pinned to its node") == 1
    assert "metadata.name" not in texts


def test_the_newest_pod_has_a_color_and_its_whole_name() -> None:
    """This holds although five owners came before it."""
    objects = [node("k8s-control-plane"), *map(pod, "abcde")]
    frame = draw_ending(objects=objects, arrivals=[("1s", pod("payment-gateway"))])
    assert {"k8s-control-plane", "payment-gateway"} <= set(said(frame).values())
    assert "blue" in shown(frame)["node/k8s-control-plane/pod/payment-gateway/box"].fill


def test_a_node_that_joins_is_not_called_unreachable() -> None:
    """The film, the table and the chart agree."""
    run = scheduler.simulate(
        objects=[node("a"), pod("web")], arrivals=[("1s", node("b"))], duration="3s"
    )
    assert not run.where("machine_down")
    titles = [frame.scene.title.en for frame in scheduler_film(run).frames]
    labels = [text.get_text() for text in run.plot().texts]
    for texts in (titles, labels, list(scheduler.views.table(run).says)):
        assert "b joins" in str(texts)
        assert not re.search("unreachable|heartbeat", str(texts))


@pytest.mark.parametrize("namespace", ["default", "shop"])
def test_rules_name_their_namespace_if_there_are_several(namespace) -> None:
    """A Pod with the same label in another namespace does not count."""
    new = pod("new", affinity=require("podAntiAffinity", "web"), topologySpreadConstraints=spread())
    objects = [node("a", zone="a"), pod("old", labels=WEB, node="a", namespace=namespace)]
    cycle = scheduler.views.cycle_film(scheduler.explain(new, scheduler.Cluster(objects)))
    for frame in (draw_ending(objects=[*objects, new]), cycle.frames[-1]):
        rules = shown(frame)["pill/rules/0"].label.en
        assert rules.count("app=web in namespace default") == (2 if namespace == "shop" else 0)


def test_a_rule_outlives_the_only_replica() -> None:
    """It stands beside the owner's name, and says why the replacement returns to a drained node."""
    owner = make_workload("Deployment", replicas=1)
    owner["spec"]["template"]["spec"]["tolerations"] = [{"operator": "Exists"}]
    texts = said(draw_ending("at 2s drain a", objects=[node("a"), owner]))
    assert texts["pill/pod/0/name"] == "web"
    assert texts["pill/rules/0"].endswith("tolerates every taint, even a cordon")


def test_every_reason_for_waiting_is_given() -> None:
    """Only a slide counts some of them, and the chart translates them."""
    objects = [node("a", pods=1), node("b", cpu="1"), node("c", memory="1Gi")]
    objects += [node("d", taints=["nvidia.com/gpu=yes:NoSchedule"]), pod("old", node="a")]
    run = scheduler.simulate(objects=[*objects, pod("new", cpu="2", memory="2Gi")], duration="2s")
    film = scheduler_film(run)
    assert said(film.frames[-1])["node/a/verdict"] == "too many Pods: 1 of 1"
    assert said(film.frames[-1])["node/d/verdict"] == "taint nvidia.com/gpu is not tolerated"
    assert film.frames[-1].scene.caption.en.count("(1×)") == 4
    assert film.lecture.frames[-1].scene.caption.en.endswith(" more.")
    assert "内存不足（1 台）" in read_description(run.plot(language="zh"))


def test_a_narrow_card_keeps_what_matters() -> None:
    """A taint keeps its effect, a lost prefix leaves a mark, and a count says what it counts."""
    taints = {
        "a": [],
        "b": ["CriticalAddonsOnly=always:NoSchedule"],
        "c": ["node-role.kubernetes.io/master:NoSchedule"],
    }
    nodes = [node(name, zone=f"us-east-1{name}", taints=taints[name]) for name in taints]
    labels = {"app": "egress-gateway"}
    rules = spread(labelSelector={"matchLabels": labels})
    texts = said(
        draw_ending(objects=[*nodes, pod("new", labels=labels, topologySpreadConstraints=rules)])
    )
    assert re.fullmatch("Critical.*…NoSchedule", texts["node/b/note/0"])
    assert texts["node/c/note/0"] == "…/master:NoSchedule"
    assert re.fullmatch("egress.*: 0 → 1", texts["zone/zone=us-east-1a/count"])
    assert texts["outcome"] == "scheduled to a"


def test_a_title_with_three_long_names_has_one_line() -> None:
    """An export reserves the lines of the longest title in every still."""
    name = "ip-10-0-12-34.ec2.internal"
    objects = [node(name), pod("order-service-3", cpu="3", node=name)]
    objects.append(pod(f"datadog-agent-{name}", cpu="3", priority=9))
    film = scheduler_film(scheduler.simulate(objects=objects, duration="1s"))
    (title,) = (frame.scene.title for frame in film.frames if frame.kind == "nominate")
    assert fits_headline(title)
