"""Tests for the film of a run: every count, rule, highlight and headline agrees with the trace."""

import re
from bisect import bisect_right
from collections import Counter
from random import Random
from typing import Any

import pytest
from support.connection_counts import undrawn_counts
from support.picture_laws import broken, said, shown

from k8sedu.kube.proxy import MODES, compare_modes, simulate
from k8sedu.kube.proxy.views import WalkError, table
from k8sedu.kube.proxy.views.runs.film import film
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.scenes.motion import number_at, text_at
from k8sedu.stage.scenes.shapes import Group, Shape
from k8sedu.trace import Step, Trace


def random_run(seed: int) -> Trace:
    """Return a short run with random settings, in which each kind of fault may happen."""
    rng = Random(seed)
    pods = rng.choice((0, 1, 2, 3, 4, 5, 9))
    plan = []
    for number in rng.sample(range(1, pods + 1), min(pods, 2)):
        kind, at_ms = rng.choice(("kill", "delete", "unready")), rng.randrange(100, 500)
        plan.append(f"at {at_ms} {kind} web-{number}")
        plan.append(f"at {at_ms + 400} {'ready' if kind == 'unready' else 'start'} web-{number}")
    return simulate(
        plan,
        mode=tuple(MODES)[seed % 4],  # type: ignore[arg-type]  # the name of a mode
        nodes=rng.choice((1, 2, 3, 6)),
        pods=pods,
        seed=seed,
        duration_ms=1_100,
        requests_per_s=rng.choice((4, 8)),
        outside_per_s=rng.choice((0, 6)),
        protocol=rng.choice(("TCP", "TCP", "UDP")),
        affinity_seconds=rng.choice((0, 0, 10_800)),
        internal_policy=rng.choice(("Cluster", "Cluster", "Local")),
        scheduler=rng.choice(("rr", "lc")),
        grace_ms=200,
        start_ms=100,
        min_sync_ms=0,
    )


def english(words: Any) -> str:
    """Return a title or a caption in English."""
    return text_at(words, 0, "en")


def is_serving(pod: Any) -> bool:
    """Return whether a Pod should get new connections."""
    return bool(pod.is_ready and pod.state == "running")


def check_counts(frame: Frame, past: list[Any], node: str) -> None:
    """Assert that each Pod shows the connections that it has answered so far."""
    texts, ids = said(frame), shown(frame)
    own = [each for each in past if each.node == node and each.client != "outside"]
    counted = past if any(key.endswith("/all") for key in texts) else own
    answered = Counter(each.endpoint for each in counted if each.outcome == "answered")
    counts = {
        match[1]: int(text)
        for key, text in texts.items()
        if (match := re.fullmatch("pod/(.*)/(client|all)", key))
    }
    assert sum(counts.values()) == answered.total()
    assert all(answered[key] == count for key, count in counts.items() if key != "more")
    dots = sum(bool(re.fullmatch(r"dot/\d+", key)) for key in ids)
    assert len(own) <= int(texts["client/sent"].split()[0]) <= len(own) + dots
    for key, text in texts.items():
        if found := re.fullmatch(r"others/(node-\d+)/lost", key):
            lost = sum(each.node == found[1] and each.outcome != "answered" for each in past)
            is_only_lost = all(each.outcome in ("answered", "lost") for each in past)
            assert text == f"{lost} lost" or (text == f"{lost} failed" and not is_only_lost)


def check_state(frame: Frame, step: Step, trace: Trace) -> None:
    """Assert that Pods, EndpointSlice, rules and headline are those of the step."""
    state, texts, ids = step.expect_frame(), said(frame), shown(frame)
    for ip, is_ready, *_ in state.slice:
        if text := texts.get(f"slice/{ip}:8080/state"):
            assert (text == "ready") == is_ready
    alive = {f"{pod.ip}:8080" for pod in state.pods.values() if pod.state != "dead"}
    known = set(state.nodes[texts["node/name"]].known)
    drawn = {key[5:] for key in ids if key.startswith("rule#")}
    if trace.parameters.mode != "userspace":
        assert drawn - {"more"} <= known
        assert "more" in drawn or drawn == known
        assert all(f"rule/{endpoint}/stale" in ids for endpoint in drawn & known - alive)
    title = english(frame.scene.title)
    if found := re.match(r"One stable address leads to (\d+) ready", title):
        assert int(found[1]) == sum(map(is_serving, state.pods.values()))
        assert not any(key.endswith("/stale") for key in ids)
    if found := re.match(r"(web-\d+) is ([a-z ]+), but the EndpointSlice", title):
        pod = state.pods[found[1]]
        assert found[2] == "gone" or (found[2] == "ready") == is_serving(pod)
    if step.kind in {"kill", "delete", "unready", "ready", "start"} and frame.kind == step.kind:
        box, halo = ids[f"pod/{step.detail.ip}:8080"], ids["acting"]
        assert (halo.x, halo.y) == (box.x, box.y)  # type: ignore[attr-defined]  # both have a place


@pytest.mark.parametrize("seed", range(8))
@pytest.mark.filterwarnings("ignore:.*has no effect")  # the settings are random
def test_the_picture_agrees_with_the_run(seed: int) -> None:
    """In a random run, every frame is legible in every form, and says what the trace says."""
    trace = random_run(seed)
    document = film(trace)
    assert broken(document, most=2, lines=2) == []
    requests = trace.where("request")
    for frame, (step, routing) in zip(document.frames, moments(trace), strict=True):
        count = bisect_right(requests, step.index, key=lambda each: each.index)
        check_counts(frame, [each.detail for each in requests[:count]], routing.node)
        check_state(frame, trace[step.index], trace)
        if step.kind == "request" and step.detail.node == routing.node:
            assert routing.ended is not None
            assert routing.ended.endpoint in {"", *routing.rules.endpoints}


@pytest.mark.parametrize("seed", range(8))
@pytest.mark.filterwarnings("ignore:.*has no effect")  # the settings are random
def test_every_form_draws_its_counts(seed: int) -> None:
    """A sentence counts no connections that the picture does not, and at the end the clients show
    all that were sent and lost.
    """
    trace = random_run(seed)
    document = film(trace)
    assert document.phone
    assert document.lecture
    requests = [step.detail for step in trace.where("request")]
    for frames in (document.frames, document.phone, document.lecture.frames):
        for frame in frames:
            assert undrawn_counts(frame) == set()
        texts = said(frames[-1])
        for ending, expected in (
            ("/sent", len(requests)),
            ("/lost", sum(each.outcome != "answered" for each in requests)),
        ):
            counts = (text.split()[0] for key, text in texts.items() if key.endswith(ending))
            assert sum(map(int, counts)) == expected


def test_a_phone_counts_all_three_kinds_of_clients() -> None:
    """Dots, diamonds and squares at the Pods add up to all connections."""
    trace = simulate(
        ["at 300 unready web-4"], pods=4, outside_per_s=3, affinity_seconds=5, duration_ms=1_000
    )
    phone = film(trace).phone
    assert phone
    texts = said(phone[-1]).items()
    counts = [text for key, text in texts if re.match("pod/.*/(client|outside|others)$", key)]
    assert (len(counts), sum(map(int, counts))) == (12, len(trace.where("request")))


def place(shape: Shape, time_us: int) -> tuple[float, float]:
    """Return the place of a dot inside its nested groups."""
    x, y = (number_at(getattr(shape, name), time_us) for name in "xy")
    inner = place(shape.shapes[0], time_us) if isinstance(shape, Group) else (0, 0)
    return x + inner[0], y + inner[1]


def test_a_dot_arrives_at_its_pod_when_the_count_rises() -> None:
    """At the time of a request, the dot of the frame before has reached the Pod that answers."""
    trace = simulate((), nodes=1, duration_ms=1_000)
    frames = film(trace).frames
    for number, step in enumerate(trace.where("request"), 1):
        scene = frames[number - 1].scene
        (dot,) = (shape for shape in scene.shapes if shape.id.startswith(f"dot/{number}/"))
        pod = scene.find(f"pod/{step.detail.endpoint}")
        x, y = place(dot, step.time_us)
        assert 0 < x - pod.x < 20  # type: ignore[attr-defined]  # a group
        assert 0 < y - pod.y < 56  # type: ignore[attr-defined]
        assert scene.find(f"dot/{number}").details[1][1].endswith(f"→ {step.detail.endpoint}")  # type: ignore[union-attr]  # a text


def test_a_failed_probe_reaches_the_pod_then_the_slice_then_the_rules() -> None:
    """The three places change in three different frames, in this order."""
    frames = film(simulate(["at 200 unready web-2"], duration_ms=700), node="node-1").frames
    texts = [said(frame) for frame in frames]
    pod, listed = (
        [each[f"{part}/10.244.2.10:8080/state"] for each in texts].index("not ready")
        for part in ("pod", "slice")
    )
    rule = ["rule/10.244.2.10:8080/to" in each for each in texts].index(False)
    assert pod < listed < rule
    assert texts[listed]["rules/note"] == "stale"
    assert "rules/note" not in texts[rule]
    assert texts[rule]["rule/10.244.1.10:8080/share"] == "1/2"


def test_a_lost_connection_has_a_cross_at_the_dead_pod() -> None:
    """The picture is that of a node that loses connections, and its end counts them."""
    trace = simulate(["at 100 kill web-1"], nodes=2, requests_per_s=40, duration_ms=500)
    document = film(trace)
    crossed = [frame for frame in document.frames if any("failed/" in key for key in shown(frame))]
    assert "still sends to web-1, which is gone" in english(crossed[0].scene.caption)
    lost = trace[-1].expect_frame().counts.lost
    assert said(document.frames[-1])["pod/10.244.1.10:8080/state"] == f"gone, {lost} lost"
    assert document.bands


def test_the_slide_of_the_lecture_ends_with_its_answer() -> None:
    """In the lecture, each node gets new rules on a clock, and the end has the losses."""
    plan = ["at 1000 kill web-1"]
    run = compare_modes(plan, modes=["iptables"], seed=20, requests_per_s=20, duration_ms=1_800)
    slides = film(run["iptables"]).lecture
    assert slides is not None
    captions = [english(frame.scene.caption) for frame in slides.frames]
    assert sum("has synced" in caption for caption in captions) == 3
    assert captions[-1] == "Stale rules sent connections to web-1 after it was gone."
    texts = said(slides.frames[-1])
    assert texts["pod/10.244.1.10:8080/state"].endswith("7 lost")
    losses = [text for key, text in texts.items() if key.endswith("/lost")]
    assert sorted(losses) == ["2 lost", "2 lost", "3 lost"]
    assert all(said(frame)["clock"] == f"{frame.time_us // 1_000} ms" for frame in slides.frames)


def test_the_end_of_a_run_with_an_outside_client_hides_no_count() -> None:
    """The page accounts for every connection, and the caption names no number of its own."""
    trace = simulate(["at 300 unready web-4"], pods=4, outside_per_s=3, duration_ms=1_000)
    last = film(trace).frames[-1]
    sent = [int(text.split()[0]) for key, text in said(last).items() if key.endswith("/sent")]
    assert sum(sent) == len(trace.where("request"))
    assert english(last.scene.caption) == "Every connection reached a Pod."


def test_an_unknown_node_is_refused(traces: dict[str, Trace]) -> None:
    """The error lists the nodes of the run."""
    with pytest.raises(WalkError, match="'node-9' is not in the run, expected one of node-1"):
        film(traces["iptables"], node="node-9")


def test_a_table_has_a_row_per_step(traces: dict[str, Trace]) -> None:
    """The table contains the Pod's name, not its address."""
    found = table(traces["iptables"])
    assert len(found) == len(traces["iptables"])
    assert set(found.endpoint[found.outcome == "answered"]) <= {"web-1", "web-2", "web-3"}


def test_a_run_without_frames_is_refused() -> None:
    """Without frames, there is nothing to draw."""
    with pytest.raises(WalkError, match="with frames"):
        simulate((), duration_ms=10, frames=False).play()


def test_a_series_of_losses_has_one_mark() -> None:
    """After the last Pod has become unready, every connection is rejected."""
    run = simulate([f"at 1000 unready web-{n}" for n in (1, 2, 3)], pods=3, duration_ms=4_000)
    marks = [mark for mark in film(run).marks if mark.label.en == "connections fail"]
    assert [1_000_000 < mark.time_us < 2_000_000 for mark in marks] == [True]


def test_a_direct_connection_fails_when_its_pod_dies() -> None:
    """Without a Service, the client keeps the address that it knows."""
    run = simulate("at 1s kill web-2; at 1.2s start web-4", duration="2s")
    document = film(run, direct="web-2")
    address = f"{run[0].frame.pods['web-2'].ip}:8080"
    for frame in (*document.frames, *document.phone):
        assert said(frame)["direct/text"] == address
        if frame.time_us != 1_000_000:
            assert ("direct/cross" in shown(frame)) is (frame.time_us > 1_000_000)
    assert "direct" not in film(run).parts.names
    with pytest.raises(WalkError, match="expected one of web-1, web-2"):
        film(run, direct="db")
