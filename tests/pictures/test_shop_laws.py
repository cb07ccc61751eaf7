"""The picture of a shop agrees with its run, on generated runs of a Service and of a cluster."""

import re
from collections import Counter
from functools import cache
from itertools import pairwise

import pytest
from support import shops
from support.description_laws import check_descriptions
from support.part_laws import check_parts
from support.picture_laws import broken, said, shown
from support.seeds import seeds

from k8sedu import Say, Trace, kube, service
from k8sedu.kube.customers.records import list_customers, list_reports
from k8sedu.kube.customers.snapshots import read_ticket
from k8sedu.kube.proxy.views.shop.film import shop_film
from k8sedu.kube.proxy.views.shop.headlines import choose_headline
from k8sedu.kube.proxy.views.shop.live import LiveShop
from k8sedu.kube.proxy.views.shop.moment import Footage
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.scenes.motion import Ramp
from k8sedu.trace.verbs import VerbError

SEEDS = seeds(24, daily=4)
WEB = "default/web"
BAR = re.compile(r"M([\d.]+),([\d.]+)V([\d.]+)H")
RUSH = "customers to web: 45/s, each takes 100ms, timeout 1s, 2 retries"
each_run = pytest.mark.parametrize("seed", SEEDS)


@cache
def draw_film(seed):
    """Return the animation of a generated run."""
    return shop_film(shops.generate_run(seed))


def count_queue(frame, pod):
    """Return how many requests a frame shows for a Pod, and how many of them have timed out."""
    shapes = shown(frame)
    box = shapes[f"pod/{pod}"]
    level = box.y + shapes[f"pod#{pod}"].h / 2
    dots = [
        shape
        for name, shape in shapes.items()
        if name.startswith("dot/") and not isinstance(shape.x, Ramp) and shape.y == level
    ]
    dots += [shape for name, shape in shapes.items() if name.startswith(f"work/{pod}/")]
    crosses = sum(
        bool(re.fullmatch(r"lost/\d+", name)) and shape.y == level and shape.x < box.x
        for name, shape in shapes.items()
    )
    in_bar = int(said(frame).get(f"queue/{pod}/count", 0))
    gray = sum("grey" in (dot.fill, dot.stroke) for dot in dots)
    return len(dots) + crosses + in_bar, gray + crosses


@each_run
def test_dots_and_counts_equal_the_queue(seed):
    """At each report, the dots, the bar and the work in hand add up to the Pod's queue."""
    run = shops.generate_run(seed)
    film = draw_film(seed)
    reports = list_reports(run)
    # What happens at the very instant of a report can come before or after it.
    busy_us = {step.time_us for step in run if step.kind not in ("customer_report", "end")}
    busy_us |= {stop.time_us for report in reports for stop in report.stops}
    for report in reports:
        step = film.step_at(report.step.time_us)
        for frame in (film.frames[step], film.phone[step]):
            for queue in report.queues:
                if f"pod/{queue.pod}" not in shown(frame) or frame.time_us in busy_us:
                    continue
                length, gray = count_queue(frame, queue.pod)
                assert length == queue.length
                has_bar = f"queue/{queue.pod}" in shown(frame)
                assert gray <= queue.abandoned if has_bar else gray == queue.abandoned


@each_run
def test_a_customer_follows_a_line(seed):
    """Whenever a new connection goes to a Pod, the picture has a line to that Pod."""
    run = shops.generate_run(seed)
    film = draw_film(seed)
    if any(report.connections for report in list_reports(run)):
        return  # an open connection outlasts its rule
    is_userspace = run.parameters.get("mode") == "userspace"
    for customer in list_customers(run, WEB):
        # In userspace mode, the Pod can be one that the proxy has tried later.
        if customer.pod and customer.attempts == 1 and not is_userspace:
            shapes = {shape.id for shape in film.frame_at(customer.arrival_us).scene.shapes}
            row = customer.pod if f"pod/{customer.pod}" in shapes else "more"
            assert f"line#{row}" in shapes, customer


@each_run
def test_lines_are_exactly_the_rules(seed):
    """In every frame of a Service, the Pods with a line are those in the first node's rules."""
    seed -= seed % 2
    run = shops.generate_run(seed)
    if list_reports(run)[0].rules.choice_rule == "balancer":
        return  # it has no rules
    names = {pod.ip: name for step in run for name, pod in step.frame.pods.items()}
    for frame in draw_film(seed).frames:
        endpoints = run[frame.reached - 1].frame.nodes["node-1"].routes.inside
        ruled = {names[endpoint.partition(":")[0]] for endpoint in endpoints}
        ids = {shape.id for shape in frame.scene.shapes}
        expected = {f"line#{pod if f'pod/{pod}' in ids else 'more'}" for pod in ruled}
        assert {name for name in ids if name.startswith("line#")} == expected


@each_run
def test_the_strip_equals_the_table(seed):
    """The totals are those of the table, and each bar is as high as its second's customers."""
    run = shops.generate_run(seed)
    frame = draw_film(seed).frames[-1]
    outcomes = Counter(run.to_dataframe("customers").outcome)
    lost = outcomes.total() - outcomes["answered"] - outcomes["waiting"]
    assert said(frame)["strip/served/text"] == f"{outcomes['answered']:,} served"
    assert said(frame)["strip/lost/text"] == f"{lost:,} lost"
    answered = (row for row in list_customers(run, WEB) if row.outcome == "answered")
    counts = Counter((row.end_us - 1) // 1_000_000 for row in answered)
    path = shown(frame).get("strip/served/bars")
    bars = BAR.findall(path.d) if path else []
    axis = frame.scene.axis
    heights = {
        axis.time_at(float(x) + 0.5) // 1_000_000: float(y) - float(top) for x, y, top in bars
    }
    assert heights.keys() == counts.keys()
    for second, count in counts.items():
        unit = max(heights.values()) / max(counts.values())
        assert heights[second] == pytest.approx(unit * count, abs=1.01)


def test_the_strip_shows_a_storm_above_the_capacity():
    """The line counts every attempt, and stays up after the mark at which the rush has ended."""
    load = "10/s for 2s, then 60/s for 3s, then 10/s, each takes 100ms, timeout 1s, 3 retries"
    run = service.simulate(f"customers to web: {load}", duration="10s")
    film = shop_film(run)
    frame = film.frames[-1]

    def read_heights(name):
        levels = re.findall(r"[,V](\d+)H", shown(frame)[f"strip/{name}/line"].d)
        return [frame.scene.axis.bottom - int(level) for level in levels]

    counts = [report.arrived + report.retries for report in list_reports(run)][-10:]
    unit = max(read_heights("requests")) / max(counts)
    assert read_heights("requests") == pytest.approx([unit * count for count in counts], abs=1)
    assert read_heights("capacity") == pytest.approx([unit * 30] * 10, abs=1)
    assert counts[-1] > 30
    assert said(frame)["strip/change/2000000/text"] == "more customers"
    assert said(frame)["strip/change/5000000/text"] == "fewer customers"
    assert "strip/change/5000000/text" not in said(film.frame_at(4_800_000))


@each_run
def test_the_camera_does_not_affect_the_run(seed):
    """A run without frames takes no snapshots, and has the same digest."""
    assert shops.generate_run(seed).digest() == shops.generate_run(seed, frames=False).digest()


@each_run
def test_every_form_is_legible_when_it_is_unfolded(seed):
    """The EndpointSlice and the rules appear only if they are named, and then have room."""
    film = draw_film(seed)
    assert not {"slice", "arrow/rules"} & shown(film.frames[-1]).keys()
    parts = frozenset(film.parts.names)
    unfolded = film.frames.arrange(parts, parts)
    assert "slice" in shown(unfolded.frames[-1])
    assert broken(unfolded, most=8, lines=2) == []
    check_parts(unfolded)


@each_run
def test_the_description_follows_the_picture(seed):
    """Two frames with different labels have different descriptions."""
    check_descriptions(
        draw_film(seed), ignored="axis|strip/change|failed|lost|probe/.*/(sign|cross)"
    )


@each_run
def test_a_lab_continues_its_film_without_a_seam(seed):
    """After an action and extensions, the film equals a new one, and keeps its past."""
    run = shops.generate_run(seed)
    live = LiveShop.of(run)
    line = "scale deployment web --replicas=2" if seed % 2 else "scale 2"
    for script, fork_us, duration in ((line, 10_500_000, "14s"), ((), 14_000_000, "17s")):
        run = run.fork(script, at=f"{fork_us}us", duration=duration)
        before, live = live, live.after(run, fork_us)
        kept = count_shared_frames(before.document.frames, live.document.frames)
        assert live.document.time_of(kept) >= fork_us - 1_500_000
    assert list(live.document.frames) == list(LiveShop.of(run).document.frames)


def test_a_walkthrough_unfolds_only_what_it_names():
    """The EndpointSlice appears with the sentence that shows it, and the rules stay folded."""
    run = service.simulate(RUSH, duration="3s")
    sentences = [Say("Queues.", at="1s", show="requests"), Say("The slice.", show="endpoints")]
    frames = [
        frame for frame in run.walkthrough(sentences, view="shop").film.frames if frame.is_key
    ]
    assert ["slice" in shown(frame) for frame in frames] == [False, True]
    whole = run.walkthrough([Say("Everything.", at="1s")], view="shop").film.frames[-1]
    assert not {"slice", "rule/web-1"} & shown(whole).keys()


def test_a_saved_run_has_the_same_picture(tmp_path):
    """Snapshots are stored with the frames."""
    run = kube.simulate(shops.write_manifest(1, "liveness"), f"at 2s {RUSH}", duration="8s")
    run.save(tmp_path / "run.jsonl")
    assert list(shop_film(Trace.load(tmp_path / "run.jsonl")).frames) == list(shop_film(run).frames)


def test_a_probe_waits_behind_the_requests_that_were_there_first():
    """The probe turns red at its timeout, and the restart empties the queue."""
    run = kube.simulate(shops.write_manifest(1, "liveness"), f"at 2s {RUSH}", duration="9s")
    film = shop_film(run)
    colors = [
        shape.fill
        for frame in film.frames
        for name, shape in shown(frame).items()
        if re.fullmatch("probe/.*/sign", name)
    ]
    assert list(dict.fromkeys(colors)) == ["blue", "vermillion"]
    stop = next(stop for report in list_reports(run) for stop in report.stops)
    after = film.frame_at(stop.time_us + 200_000)
    assert "restarted" in after.scene.title.en
    assert said(after)[f"pod/{stop.pod}/state"] == "restarted"
    assert said(after)[f"pod/{stop.pod}/restarts"] == "1"
    before = film.frame_at(stop.time_us - 200_000)
    assert said(before)[f"note/probes/{stop.pod}"] == "2 probes timed out"
    assert shown(before)[f"pod#{stop.pod}"].stroke == "vermillion"
    assert any(name.startswith(f"failed/{stop.pod}/") for name in shown(after))


@each_run
def test_a_headline_blames_only_what_fails_now(seed):
    """No Pod that serves is blamed for a failure, and no rule for an emptiness that is over."""
    run = shops.generate_run(seed)
    footage = Footage(run, WEB, 200_000)
    for time_us in footage.list_times(0):
        moment = footage.read_moment(time_us)
        headline = choose_headline(moment)
        lanes = {lane.pod.name: lane for lane in moment.lanes}
        if headline.topic in ("stale rule", "not listening", "hang"):
            assert not lanes[headline.subject].can_serve
        if headline.topic == "closed" and "no ready endpoint" in headline.caption.en:
            assert not moment.way.endpoints


@each_run
def test_a_cross_in_a_queue_is_a_lost_customer(seed):
    """Each cross belongs to the last attempt of a customer who has timed out by then."""
    run = shops.generate_run(seed)
    rows = {row.number: row for row in list_customers(run, WEB)}
    for frame in list(draw_film(seed).frames)[::5]:
        for ticket in re.findall(r"^lost/(\d+)$", "\n".join(shown(frame)), re.MULTILINE):
            customer, attempt = read_ticket(int(ticket))
            assert (rows[customer].outcome, rows[customer].attempts) == ("timed out", attempt)
            assert rows[customer].end_us <= frame.time_us


def test_a_long_queue_keeps_growing_and_turns_red():
    """The bar gets longer with hundreds of requests, and without retries no request is gray."""
    load = "customers to web: 60/s, each takes 100ms, timeout 1s"
    film = shop_film(service.simulate(load, pods=1, duration="12s"))
    for frames in (film.frames, film.phone):
        stills = [shown(frames[film.step_at(second * 1_000_000)]) for second in (1, 3, 6, 12)]
        widths = [shapes["queue/web-1/all"].w for shapes in stills]
        assert all(before + 2 < after for before, after in pairwise(widths))
        assert stills[-1]["queue/web-1/lost"].d == stills[-1]["queue/web-1/abandoned"].d
        assert sum(bool(re.fullmatch(r"lost/\d+", name)) for name in stills[-1]) > 3


def test_a_pod_that_does_not_listen_has_no_capacity():
    """It is labeled until its program listens, and the player's headline lasts no longer."""
    script = "at 0s image web:1 serves after 5s; at 3s customers to web: 5/s, each takes 100ms"
    film = shop_film(kube.simulate(shops.write_manifest(2), script, duration="10s"))
    key_frame = None
    counts = set()
    for frame in film.frames:
        key_frame = frame if frame.is_key or key_frame is None else key_frame
        count = list(said(frame).values()).count("not listening")
        counts.add(count)
        assert said(frame)["strip/capacity/text"] == f"capacity {20 - 10 * count}/s"
        assert ("not listening" in key_frame.scene.title.en) == bool(count)
    assert counts >= {0, 2}


def test_an_old_queue_is_no_imbalance():
    """After a rush, one Pod is the last to work off its queue, but gets only its share."""
    load = "customers to web: 42/s for 15s, then 6/s, each takes 100ms, timeout 3s"
    film = shop_film(service.simulate(load, duration="30s"))
    titles = {frame.scene.title.en for frame in film.frames if frame.time_us > 15_000_000}
    assert any(title.endswith("has a long queue") for title in titles)
    assert not any("idle" in title for title in titles)


def test_the_playhead_crosses_no_label():
    """It begins below the names of the changes, and a tick's label makes way for it."""
    film = shop_film(service.simulate("customers to web: 2/s for 10s, then 4/s", duration="70s"))
    for frames in (film.frames, film.phone):
        frame = frames[film.step_at(20_000_000)]
        shapes = shown(frame)
        assert shapes["axis/playhead"].y1 > shapes["strip/change/10000000/text"].y + 6
        assert "20 s" not in said(frame).values()
        assert {"40 s", "60 s"} <= set(said(frame).values())


def test_the_end_of_the_customers_leaves_the_capacity_alone():
    """A line without customers has the default work, but the queues hold the earlier requests."""
    run = service.simulate(f"{RUSH}; at 2s customers to web: 0/s", duration="4s")
    assert said(shop_film(run).frames[-1])["strip/capacity/text"] == "capacity 30/s"


def test_a_new_pod_never_appears_as_a_dead_address():
    """During a rollout, every row has a Pod's name, even at the instant at which a rule appears."""
    script = "customers to web: 9/s; at 7751ms set image deployment/web web=web:2"
    manifest = shops.write_manifest(3, "liveness", "readiness")
    film = shop_film(kube.simulate(manifest, script, duration="11s", requests_per_s=0))
    names = {
        text
        for frame in film.frames
        for name, text in said(frame).items()
        if re.fullmatch("pod/[^/]+/name", name)
    }
    assert len(names) > 3
    assert all(re.fullmatch(r"(Pod )?\w{5}", name) for name in names), names


def test_a_high_rate_has_as_few_dots_as_it_says():
    """A moving dot stands for the number of requests that the picture names."""
    run = service.simulate("customers to web: 2000/s, each takes 1ms", duration="3s")
    frames = shop_film(run).frames
    assert said(frames[5])["stride/count"] == "50 requests"
    moving = {
        shape.id
        for frame in frames
        for shape in frame.scene.shapes
        if shape.id.startswith("dot/") and isinstance(shape.x, Ramp)
    }
    assert 50 * len(moving) == pytest.approx(len(run.to_dataframe("customers")), rel=0.05)


def test_a_storm_takes_about_fifty_words():
    """The picture stays calm when the shop does not."""
    run = service.simulate(RUSH, duration="10s")
    frame = shop_film(run).frame_at(8_000_000)
    texts = [frame.scene.title.en, frame.scene.caption.en, *said(frame).values()]
    assert len(re.findall(r"[A-Za-z][\w-]+", " ".join(texts))) <= 55


@pytest.mark.parametrize(
    ("script", "settings", "options", "message"),
    [
        ("at 1s crash web-1", {}, {}, "has no customers; add a line"),
        (RUSH, {"frames": False}, {}, "frames"),
        (RUSH, {}, {"service": "shop"}, "'shop' has no customers.*web"),
    ],
)
def test_a_run_without_a_shop_gets_advice(script, settings, options, message):
    """The error says what is missing."""
    run = service.simulate(script, duration="2s", **settings)
    with pytest.raises(VerbError, match=message):
        shop_film(run, **options)
