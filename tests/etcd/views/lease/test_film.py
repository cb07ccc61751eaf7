import math
import re
from functools import cache
from itertools import pairwise
from random import Random

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import etcd
from k8sedu.etcd.lab.lease_plans import SCENES
from k8sedu.etcd.lab.leases import simulate_lease_plan
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.etcd.views.lease.film import LeaseFilmError, lease_film
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.shapes import Circle, Group, Line, Path, Rect, Shape
from k8sedu.trace import Frozen, Trace

SEEDS = range(6)
KEYS = ("/a", "/nodes/b", "/registry/leases/kube-node-lease/节点-1", "**x", "/svc/web", "/c")


@cache
def reset() -> tuple[Trace, Document]:
    """Return a run in which a client crashes and then the leader, with its film."""
    run = simulate_lease_plan(SCENES["reset"][1])
    return run, lease_film(run)


@cache
def random_run(seed: int) -> tuple[Trace, Document]:
    """Return a run with random leases, keys and faults, with its film."""
    random = Random(seed)
    size, count = random.choice((1, 3, 3, 5)), 1 + seed % 5
    leases = [random.choice((1, 1001, 7587869753254563)) + number for number in range(count)]
    plan = ["at 0 timeout n1"]
    for lease in leases:
        client, at = random.choice(("c1", "c2")), random.randrange(200, 1500)
        plan.append(f'at {at} request "grant {lease} {random.choice((1, 3, 4, 30))}" to {client}')
        plan.append(f'at {at + 900} request "keep {lease}" to {client}')
        plan += [
            f'at {at + random.randrange(50, 2500)} request "put {key} v lease {lease}"'
            for key in random.sample(KEYS, random.randrange(len(KEYS)))
        ]
    members = " ".join(f"n{number + 1}" for number in range(size))
    for _ in range(4):
        at, lease, key = random.randrange(2500, 7000), random.choice(leases), random.choice(KEYS)
        faults = (
            "crash c1",
            "crash n1",
            f"pause n1 until {at + random.choice((300, 3000))}",
            f"pause c2 until {at + 4000}",
            f"partition c2 | {members} c1 until {at + 4000}",
            f"partition n1 | c1 c2 {members[3:]} until {at + 3000}",
            f'request "revoke {lease}" to c2',
            f'request "leave {lease}" to c1',
            f'request "put {key} v"',
            f'request "delete {key}"',
            "restart n1",
            "clock_drift n1 100000",
        )
        plan.append(f"at {at} {random.choice(faults)}")
    clients = etcd.Clients(guests=2, think_ms_min=20, think_ms_max=60)
    run = etcd.simulate(
        size=size, seed=seed, duration_ms=12_000, clients=clients, faults=plan, check=False
    )
    return run, lease_film(run)


def leader_of(run: Trace, time_us: int) -> Frozen | None:
    """Return the running member that believes it leads the latest term that had a leader."""
    nodes = run.at(time_us).expect_frame()["nodes"].values()
    won = [step.detail["term"] for step in run.where("become_leader") if step.time_us <= time_us]
    leaders = (node for node in nodes if node["role"] == "leader" and node["status"] == "up")
    return next((node for node in leaders if node["term"] == max(won)), None)


def settled(film: Document) -> list[Frame]:
    """Return the frames that last long enough to be measured, apart from those at the very end."""
    frames = [frame for frame in film.frames if frame.time_us < film.last_us - 100_000]
    return [frame for frame, later in pairwise(frames) if later.time_us > frame.time_us + 2_000]


def first(film: Document, kind: str, number: int = 0) -> Frame:
    """Return the n-th frame of a kind."""
    return [frame for frame in film.frames if frame.kind == kind][number]


def parts(frame: Frame, pattern: str) -> list[Shape]:
    """Return the visible shapes whose id matches a pattern."""
    return [shape for name, shape in shown(frame).items() if re.fullmatch(pattern, name)]


def words(frame: Frame) -> tuple[str, str]:
    """Return the title and the caption in English."""
    return text_at(frame.scene.title, 0, "en"), text_at(frame.scene.caption, 0, "en")


def height_at(frame: Frame, lease: str, x: float) -> float:
    """Return the y coordinate of a lease's sawtooth just after a place."""
    for path in parts(frame, rf"lane/{lease}/ttl/\d+"):
        assert isinstance(path, Path)
        points = [tuple(map(float, point.split(","))) for point in path.d[1:].split("L")]
        for (x1, y1), (x2, y2) in pairwise(points):
            if x1 <= x < x2:
                return y1 + (y2 - y1) * (x - x1) / (x2 - x1)
    return float("nan")


@pytest.mark.parametrize("seed", SEEDS)
def test_any_run_is_legible(seed: int) -> None:
    """No text overlaps or is cut, in any form, theme or language."""
    film = random_run(seed)[1]
    assert broken(film, most=5, lines=2) == []
    assert all(len(title) <= 66 and len(text) <= 110 for title, text in map(words, film.frames))


@pytest.mark.parametrize("seed", SEEDS)
def test_numbers_and_lines_are_those_of_the_leader(seed: int) -> None:
    """The seconds and the height of the sawtooth are the remaining TTL on the leader. Without a
    leader there is neither. The leases with a lane and the counted ones are all leases.
    """
    run, film = random_run(seed)
    for frame in settled(film):
        leader, texts = leader_of(run, frame.time_us), said(frame)
        rests = {name.split("/")[1]: text for name, text in texts.items() if name.endswith("/rest")}
        living = {
            lease: text for lease, text in rests.items() if text not in ("expired", "revoked")
        }
        if leader is None:
            nodes = run.at(frame.time_us).expect_frame()["nodes"].values()
            is_paused = any((node.role, node.status) == ("leader", "paused") for node in nodes)
            assert set(living.values()) <= {"on hold", *["unknown"] * is_paused}
            continue
        hidden = int(texts.get("leases/more", "0").split()[0])
        assert len(living) + hidden == len(leader["leases"])
        for lease, text in living.items():
            held = leader["leases"][lease]
            left_us = max(held["expiry_us"] - frame.time_us, 0)
            assert int(text.split()[0]) == -(-left_us // 1_000_000)
            zero, tick = (
                frame.scene.find(f"lane/{lease}/scale/{name}") for name in ("zero", "tick")
            )
            y = height_at(frame, lease, frame.scene.axis.x(frame.time_us) + 0.02)
            share = (zero.y1 - y) / (zero.y1 - tick.y1)
            assert share == pytest.approx(left_us / held["ttl_s"] / 1e6, abs=0.02)


@pytest.mark.parametrize("seed", SEEDS)
def test_bars_are_the_keys_of_their_lease(seed: int) -> None:
    """A bar is under the playhead only while its key is attached, and no key is left out."""
    run, film = random_run(seed)
    for frame in settled(film):
        leader, x = leader_of(run, frame.time_us), frame.scene.axis.x(frame.time_us)
        for lease, held in leader["leases"].items() if leader else ():
            if f"lease/{lease}" not in shown(frame):
                continue
            bars = parts(frame, rf"lane/{lease}/key/\d+/\d+")
            named = {bar.label for bar in bars} - {None}
            present = {bar.label for bar in bars if bar.x <= x and bar.x + bar.w > x + 1e-6}
            assert present >= {key if key in named else None for key in held["keys"]}
            thick = {bar.label for bar in bars if bar.w > 1} & present - {None}
            assert thick <= set(held["keys"])
            more = re.search(r"\d+", said(frame).get(f"lease/{lease}/more", "0"))
            assert int(more[0]) >= len(set(held["keys"]) - named)


@pytest.mark.parametrize("seed", SEEDS)
def test_every_fault_and_leader_is_marked(seed: int) -> None:
    """At the end of a run, each fault and each election has a mark at its time, in every form."""
    run, film = random_run(seed)
    wanted = {f"fault/{step.time_us}" for step in run if step.kind in KINDS}
    wanted |= {f"leader/{step.time_us}" for step in run.where("become_leader")}
    for frames in (film.frames, film.phone, film.lecture.frames):
        assert {"/".join(name.split("/")[:2]) for name in shown(frames[-1])} >= wanted


@pytest.mark.parametrize("seed", SEEDS)
def test_titles_and_captions_are_true(seed: int) -> None:
    """What the words claim about leaders, clients, expiries and revisions has happened by then."""
    run, film = random_run(seed)
    for frame in settled(film):
        (title, text), now_us = words(frame), frame.time_us
        leader, clients = leader_of(run, now_us), run.at(now_us).expect_frame()["clients"]
        if title.startswith("With no leader") or "here is no leader" in text:
            assert leader is None
        if found := re.match(r"The new leader (\w+)", title):
            assert leader["id"] == found[1]
        if found := re.match(r"(c\d) (has crashed|is paused)", title):
            assert clients[found[1]]["status"] == {"has crashed": "stopped"}.get(found[2], "paused")
        if title.startswith("KeepAlives renew"):
            running = [each for each in clients.values() if each["status"] in ("idle", "waiting")]
            assert leader["leases"].keys() <= {str(row[0]) for c in running for row in c["leases"]}
    for frame in (frame for frame in film.frames if frame.kind == "lease_revoke"):
        step = next(step for step in run.where("lease_revoke") if step.time_us == frame.time_us)
        lease, before = (
            step.detail["lease"],
            run[step.index - 1].expect_frame()["nodes"][step.actor],
        )
        is_asked = not run.where("propose_lease_end", request=step.detail["request"])
        assert ("was revoked" in words(frame)[0]) == is_asked
        if count := len(before["leases"][str(lease)]["keys"]):
            keys = "the key" if count == 1 else f"all {count} keys"
            assert f"Revision {step.detail['revision']} deletes {keys} " in words(frame)[1]


@pytest.mark.parametrize("seed", [None, *SEEDS])
def test_an_expiry_has_its_time(seed: int | None) -> None:
    """The dot of each expiry is labeled with its time, on a page, a phone and a slide."""
    film = reset()[1] if seed is None else random_run(seed)[1]
    for frame in (*film.frames, *film.phone, *film.lecture.frames):
        if frame.kind == "lease_expired":
            own = f"/lease_expired/{frame.time_us}/"
            texts = [text for name, text in said(frame).items() if own in name]
            assert duration(frame.time_us) in " ".join(texts)


def test_a_reset_never_looks_like_a_keep_alive() -> None:
    """Each KeepAlive is a green dot at the TTL. The reset is a thick purple arrow above it."""
    run, film = reset()
    last = film.frames[-1]
    dots = parts(last, r"lane/1/keep_alive/\d+/\d+")
    assert len(dots) == len(run.where("keep_alive", lease=1))
    assert {(type(dot), dot.fill) for dot in dots} == {(Circle, "green")}
    elected_us = run.where("become_leader")[1].time_us
    arrow = last.scene.find(f"lane/1/reset/{elected_us}")
    assert isinstance(arrow, Group)
    assert (arrow.shapes[0].stroke, arrow.shapes[0].width) == ("text:purple", 4)
    assert height_at(last, "1", last.scene.axis.x(elected_us) + 0.02) < dots[0].y
    assert "to TTL + 1 s (election timeout)" in said(last).values()


def test_nobody_counts_in_the_gap_and_the_old_deadline_passes() -> None:
    """Only a dashed line crosses the gap. It ends at the old deadline, which the lease outlives."""
    run, film = reset()
    crash, last = first(film, "crash"), film.frames[-1]
    assert math.isnan(height_at(last, "1", last.scene.axis.x(crash.time_us + 500_000)))
    old_us = run.at(crash.time_us - 1).frame.nodes.n1.leases["1"].expiry_us
    (line,) = parts(last, r"lane/1/old/\d+")
    assert isinstance(line, Line)
    assert line.dashed
    assert line.x2 == last.scene.axis.x(old_us)
    assert first(film, "old_deadline").time_us == old_us
    assert "old deadline" in said(last).values()
    assert words(last)[0] == "Lease 1 expired late: a new leader had reset its TTL"


def test_all_keys_go_in_one_frame_and_not_before() -> None:
    """The three bars end at one place, and nothing tells of it while the TTL has only run out."""
    _, film = reset()
    expired, deleted = first(film, "lease_expired"), first(film, "lease_revoke")
    bars = parts(deleted, r"lane/1/key/\d/0")
    assert [(type(bar), bar.label) for bar in bars] == [
        (Rect, f"/a/{key}") for key in ("addr", "load", "lock")
    ]
    assert [bar.x + bar.w for bar in bars] == pytest.approx(
        [deleted.scene.axis.x(deleted.time_us)] * 3
    )
    assert [len(parts(frame, r"lane/1/key/.*/deleted")) for frame in (expired, deleted)] == [0, 3]
    assert "deleted in one revision: 5 → 6" in said(deleted).values()
    assert not any("deleted" in text for text in (*said(expired).values(), *words(expired)))


def test_a_slide_ends_on_its_answer() -> None:
    """The slide shows cause, reset and deletion, and ends with the result."""
    slides = reset()[1].lecture.frames
    kinds = [frame.kind for frame in slides]
    assert "lessor_promoted" in kinds[kinds.index("client_crash") : kinds.index("lease_revoke")]
    assert "expired late" in words(slides[-1])[1]
    assert {"expired", "3 keys", "deleted in one revision: 5 → 6"} <= set(said(slides[-1]).values())
    assert broken(reset()[1], most=3, lines=2) == []


def test_a_part_of_a_run_knows_nothing_later() -> None:
    """A range begins and ends at its limits, with the keys from before and no later expiry."""
    film = lease_film(reset()[0], start_ms=9_000, end_ms=16_000)
    assert (film.frames[0].time_us, film.frames[-1].time_us) == (9_000_000, 16_000_000)
    assert "/a/lock" in said(film.frames[0]).values()
    assert words(film.frames[-1])[0].endswith("gave every lease its full TTL again")


def test_many_leases_and_keys_are_folded() -> None:
    """Leases and keys without room are counted, and the lease that acts always has a lane."""
    grants = [f'at {1000 + 20 * lease} request "grant {lease} 60"' for lease in range(1, 13)]
    puts = [f'at {2000 + 20 * key} request "put /节点/{key} up lease 1"' for key in range(12)]
    film = lease_film(
        etcd.simulate(duration_ms=3_000, faults=["at 200 timeout n1", *grants, *puts])
    )
    texts = said(film.frames[-1])
    named = sum(name.startswith("lane/1/key/") for name in texts)
    assert (texts["leases/more"], texts["lease/1/more"]) == (
        "+9 more leases",
        f"+{12 - named} more",
    )
    for lease in range(1, 13):
        assert f"Lease {lease}" in said(first(film, "lease_grant", lease - 1)).values()
    assert broken(film, most=4) == []


def test_a_checkpoint_shortens_the_reset() -> None:
    """With checkpoints, the new leader does not give the full TTL, and the words say so."""
    plan = ["at 0 timeout n1", 'at 1000 request "grant 7 400"', "at 310000 crash n1"]
    run = etcd.simulate(
        duration_ms=440_000, tick_us=2_000_000, faults=plan, lease_checkpoints=True, check=False
    )
    frame = first(lease_film(run), "lessor_promoted", 1)
    assert words(frame)[0].endswith("counts from the last checkpoint")
    assert {"checkpoint", "120 s"} <= set(said(frame).values())
    assert any("to checkpoint + 20 s" in text for text in said(frame).values())


def test_a_long_run_keeps_the_cause_in_view() -> None:
    """When a lease expires in a later window, the crash of its client is still in the picture."""
    clients = etcd.Clients(keepers=1, ttl_s=10)
    run = etcd.simulate(size=1, duration_ms=60_000, clients=clients, faults=["at 33000 crash c1"])
    frame = first(lease_film(run), "lease_revoke")
    assert frame.scene.axis.start_us > 0
    assert "c1 crashes" in said(frame).values()


def test_a_run_without_leases_says_so() -> None:
    """The picture of a run without leases has its leaders, and a sentence."""
    film = lease_film(etcd.simulate(duration_ms=3_000))
    assert words(film.frames[-1])[0] == "etcd holds no lease"
    assert broken(film) == []


def test_what_is_no_cluster_is_refused() -> None:
    """A story without a cluster and an interval outside the run are rejected with one sentence."""
    with pytest.raises(LeaseFilmError, match=r"expected a trace from etcd\.simulate"):
        lease_film(etcd.run_commands("put a 1"))
    with pytest.raises(LeaseFilmError, match="nothing happens"):
        lease_film(reset()[0], start_ms=90_000)


def test_the_description_gives_the_last_interval_between_keep_alives() -> None:
    """The interval is that between the last two KeepAlives, however many came before."""
    script = """
    at 0 timeout n1; at 100 grant 1 5; at 1s keep_alive 1; at 3s keep_alive 1; at 4s keep_alive 1
    """
    last_frame = lease_film(etcd.simulate(script, delay_ms=1, duration="5s")).frames[-1]
    (renewals,) = [row.text.en for row in last_frame.scene.description if "before" in row.text.en]
    assert renewals.endswith("3 in this period, the latest at 4 s, 1 s after the one before")
