"""At the end of a scheduling cycle, the reason that the picture gives is the one that decides."""

import re
from random import Random
from types import SimpleNamespace

import pytest
from support.picture_laws import broken, said, shown

from k8sedu.kube import scheduler
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.attempts import find_victims
from k8sedu.kube.scheduler.lab.example import build_example
from k8sedu.kube.scheduler.lab.settings import PROFILES
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.kube.scheduler.views.node_rows import SHORT_PLUGIN_NAMES
from k8sedu.releases import KUBERNETES
from k8sedu.stage.animation.document import Frame

BEATS = re.compile(r"(\w+) beats (\w+) by (\d+), (mainly )?because (.*) \(\2: (\w+) −(\d+)")


def schedule(objects, pod, profile_name="least"):
    """Return one Pod's explanation, its preemption if no node fits, and their film."""
    cluster = Cluster(objects)
    profile = PROFILES[profile_name](KUBERNETES)
    explanation = scheduler.explain(pod, cluster, profile)
    preemption = None if explanation.feasible else find_victims(pod, cluster, profile)
    film = scheduler.views.cycle_film(explanation, preemption=preemption)
    running = [item for item in objects if isinstance(item, Pod)]
    return SimpleNamespace(
        explanation=explanation, preemption=preemption, film=film, running=running
    )


def schedule_example(cpu="500m"):
    """Schedule a Pod in the cluster of the lab."""
    pod = builders.pod("web-1", cpu=cpu, memory="1Gi", labels={"app": "web"})
    return schedule(build_example(), pod)


def stop(cycle) -> Frame:
    """Return the last frame."""
    return cycle.film.frames[-1]


def schedule_random(seed: int):
    """Schedule a random Pod in a random cluster, with a random profile."""
    rng = Random(seed)
    objects = [builders.budget("keep", {"app": "db"}, allowed=0)]
    for node in (f"n{number}" for number in range(rng.randint(2, 5))):
        taints = rng.choice([[], [], [], ["a=b:PreferNoSchedule"], ["a=b:NoSchedule"]])
        objects.append(builders.node(node, taints=taints))
        objects += [
            builders.pod(
                f"{node}-{number}",
                node=node,
                cpu=rng.choice(["500m", "1"]),
                memory=rng.choice(["1Gi", "2Gi"]),
                labels={"app": rng.choice(["db", *["web"] * 5])},
                priority=rng.choice([0, 0, 100, 500]),
                started_ms=1_000 * rng.randint(0, 2),
            )
            for number in range(rng.randint(1, 3))
        ]
    priority = rng.choice([0, 100, 1000, 1000])
    cpu = "3800m" if seed % 2 else "500m"
    pod = builders.pod("new", cpu=cpu, priority=priority)
    return schedule(objects, pod, rng.choice(["least", "most", "ratio"]))


def test_the_caption_names_the_plugin_that_beats_the_runner_up() -> None:
    """Both nodes have 300 for their taints; only plugins that make a difference are listed."""
    frame = stop(schedule_example())
    assert frame.scene.caption.en == (
        "n4 beats n6 by 12, because it stays emptier (n6: NodeResourcesFit −18, others +6)."
    )
    texts = said(frame)
    assert texts["node/n5/comparison"] == "has a PreferNoSchedule taint"
    assert not {"NodeName", "ImageLocality"} & set(texts.values())


def test_each_loser_shows_the_plugin_that_costs_it_most() -> None:
    """n5 loses by its taint, although NodeResourcesFit decides between the best two."""
    texts = said(stop(schedule_example()))
    assert texts["score/n5/term"] == "Taints 0 < 300"
    best, second = (
        int(texts[f"score/{n}/term"].removeprefix("ResourcesFit")) for n in ("n4", "n6")
    )
    assert best - second == 18


def test_a_small_victim_is_named_and_the_deciding_starts_are_shown() -> None:
    """The victims are small, and differ only in their start."""
    objects = [builders.node("n1"), builders.node("n2")]
    objects.append(builders.pod("older-batch", node="n1", cpu="500m", started_ms=2_000))
    objects.append(builders.pod("newer-batch", node="n2", cpu="500m", started_ms=7_000))
    cycle = schedule(objects, builders.pod("new", cpu="3800m", priority=1000))
    texts = said(stop(cycle))
    assert texts["node/n2/pod/newer-batch/name"] == "newer-batch · 0"
    whole = " ".join(texts.values())
    assert "fits without newer-batch (priority 0, started at 7 s)" in whole
    assert "started earlier, at 2 s" in whole
    assert broken(cycle.film, most=3) == []


def test_a_priority_on_a_pod_is_explained() -> None:
    """Priorities appear only where preemption needs them, and then the heading names them."""
    cycle = schedule_example()
    assert not any(" · " in text for text in said(stop(cycle)).values())
    cycle = schedule_example(cpu="3700m")
    assert {"db-1 · 500", "Pod · priority"} <= set(said(stop(cycle)).values())
    assert broken(cycle.film, most=3) == []


def signed(text: str) -> list[int]:
    """Return the numbers with a sign in a text."""
    return [int(each.replace("−", "-")) for each in re.findall(r"[−+]\d+", text)]


def test_the_scores_on_screen_are_those_of_the_plugins() -> None:
    """In every form and language, a node has its total and its points in one plugin."""
    plugins = {short: plugin for plugin, short in SHORT_PLUGIN_NAMES.items()}
    checked = 0
    for cycle in (schedule_example(), *map(schedule_random, range(0, 24, 2))):
        explanation = cycle.explanation
        slide = scheduler.views.cycle_film(explanation).lecture.frames[-1]
        for frame in (stop(cycle), cycle.film.phone[-1], slide):
            for texts in (said(frame), said(frame, "zh")) if explanation.was_scored else ():
                for node, total in explanation.totals.items():
                    assert texts[f"score/{node}/total"].split()[-1] == str(total)
                    if term := texts.get(f"score/{node}/term"):
                        name, points, *_ = term.split()
                        assert int(points) == explanation.weighted[plugins[name]][node]
                        checked += 1
    assert checked > 100


@pytest.mark.parametrize("seed", range(1, 24, 2))
def test_every_candidate_marks_its_victims_with_their_priorities(seed: int) -> None:
    """On a page and on a phone, exactly the victims of PostFilter have dashed chips."""
    cycle = schedule_random(seed)
    victims = [pod for candidate in cycle.preemption.candidates for pod in candidate.victims]
    for frames in (cycle.film.frames, cycle.film.phone):
        shapes = shown(next(frame for frame in frames if frame.kind == "post_filter"))
        dashed = (own for own in shapes if "/pod/" in own and shapes[own].dashed)
        chips = [shapes[own.replace("/box", "/name")] for own in dashed]
        marked = {
            name: int(chip.text.split()[-1])
            for chip in chips
            for name in re.findall(r"n\d-\d", chip.label)
        }
        assert marked == {pod.name: pod.spec.priority for pod in victims}
    assert broken(cycle.film, most=1) == []


@pytest.mark.parametrize("seed", range(0, 40, 2))
def test_the_reason_for_a_winner_decides_against_the_runner_up(seed: int) -> None:
    """The caption names the second-best node and the plugin with the largest gain over it, and the
    rival's row shows that gain.
    """
    cycle = schedule_random(seed)
    found, frame = cycle.explanation, stop(cycle)
    caption = frame.scene.caption.en
    if not found.was_scored:
        assert len(found.feasible) < 2
        assert (f"Only {found.node} passes" in caption) == bool(found.node)
        return
    assert frame.scene.title.en == f"new is bound to {found.node}"
    best, second = sorted(found.totals.values(), reverse=True)[:2]
    assert ("tie-break" in caption) == (best == second)
    if best == second:
        return
    node, rival, lead, mainly, merit, plugin, lost = BEATS.match(caption).groups()
    assert (node, found.totals[rival], int(lead)) == (found.node, second, best - second)
    gain = max(scores[node] - scores[rival] for scores in found.weighted.values())
    (scores,) = (each for name, each in found.weighted.items() if name.endswith(plugin))
    assert scores[node] - scores[rival] == int(lost) == gain
    assert bool(mainly) == (gain < best - second)
    assert sum(signed(caption)) == second - best
    mine, theirs = (int(said(frame)[f"score/{name}/term"].split()[1]) for name in (node, rival))
    assert mine - theirs == gain
    load = {
        name: sum(used / size for used, size in map(found.usage[name].get, ("cpu", "memory")))
        for name in (node, rival)
    }
    assert merit != "it stays emptier" or load[node] < load[rival]
    assert merit != "it gets fuller" or load[node] > load[rival]


@pytest.mark.parametrize("seed", range(1, 80, 2))
def test_the_reason_of_a_preemption_is_its_first_difference(seed: int) -> None:
    """Each losing candidate names the first criterion in which it is worse. If nobody is evicted,
    the caption tells a lack of victims from victims that would not suffice.
    """
    cycle = schedule_random(seed)
    found, frame = cycle.preemption, stop(cycle)
    caption, mine = frame.scene.caption.en, found.pod.spec.priority
    if not found.candidates:
        lower = {pod.spec.node_name for pod in cycle.running if pod.spec.priority < mine}
        searched = {search.node for search in found.searches}
        assert ("there are none" in caption) == bool(searched and not lower)
        assert ("Even without" in caption) == bool(searched & lower)
        return
    costs = {
        each.node: {
            "violat": each.pdb_violations,
            "has priority": max(pod.spec.priority for pod in each.victims),
            "needs": len(each.victims),
            "priorities sum": sum(pod.spec.priority for pod in each.victims),
        }
        for each in found.candidates
    }
    best = costs.pop(found.nominated_node)
    assert ("the only node" in caption) == (not costs)
    for name, cost in costs.items():
        word = next((word for word in cost if cost[word] != best[word]), "")
        verdict = frame.scene.find(f"node/{name}/verdict").label.en
        assert re.search(word or "started earlier|tie-break", verdict)
        if f"beats {name}" in caption:
            assert list(cost.values()) == min(list(each.values()) for each in costs.values())
            assert re.search(word or "started later|are equal", caption)
    assert not costs or any(f"{found.nominated_node} beats {name}" in caption for name in costs)
