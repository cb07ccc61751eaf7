"""The laws of Raft's picture: what it shows agrees with the run, in every form."""

import math
import random
import re
from functools import cache
from itertools import combinations, pairwise

import pytest
from support.legibility import Eye, letters
from support.picture_laws import broken, said, shown

from k8sedu import raft
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.faults import FAULTS
from k8sedu.raft.views import election_scene
from k8sedu.raft.views.election.arrangement import interpolate_point
from k8sedu.raft.views.election.events import events
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.election.scene import FramesError
from k8sedu.sim.network import Network
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.scenes.shapes import Label

SEEDS = range(6)


@cache
def random_run(seed: int):
    """Return a run with random faults, its film, and each frame with the state that it shows."""
    rng = random.Random(seed)
    size = (5, 4, 3, 7, 2, 6)[seed % 6]
    names = [f"n{number}" for number in range(1, size + 1)]
    faults = [f"at {rng.randrange(200, 1_200)} request key=value{seed}"][: seed % 2]
    for name in rng.sample(names, 2):
        start = rng.randrange(200, 1_000)
        faults += [
            f"at {start} crash {name}",
            f"at {start + rng.randrange(100, 600)} restart {name}",
        ]
    start = rng.randrange(200, 900)
    faults.append(
        f"at {start} partition {' '.join(rng.sample(names, size // 2))} until {start + 500}"
    )
    faults.append(f"at {rng.randrange(1, 1_400)} align_timers")
    config = raft.Config(pre_vote=seed % 3 == 2)
    run = raft.simulate(size=size, seed=seed, duration_ms=1_600, faults=faults, config=config)
    document = film(run)
    states = {(e.last.time_us, e.step.kind, e.step.actor): e.last for e in events(run)}
    return run, document, [(frame, states[frame[:3]]) for frame in document.frames]


@cache
def split_vote():
    """Return the film of a crash, a split vote, and a won election."""
    faults = ["at 0 timeout n1", "at 350 crash n1"]
    network = Network(delay_ms=(12, 24))
    run = raft.simulate(size=5, seed=336, duration_ms=820, network=network, faults=faults)
    return film(run, start_ms=290)


def voters_in(texts: dict[str, str], row: str) -> list[str]:
    """Return the names in the slots of one row of the tally."""
    return [text for own, text in texts.items() if re.fullmatch(rf"votes/{row}/\d+/voter", own)]


@pytest.mark.parametrize("seed", SEEDS)
def test_every_form_is_legible(seed: int) -> None:
    """No text overlaps, is cut or is empty."""
    assert broken(random_run(seed)[1], most=5) == []


def corners(outline: str) -> list[tuple[float, float]]:
    """Return the points of a path."""
    return [(float(x), float(y)) for x, y in re.findall(r"([\d.]+),([\d.]+)", outline)]


def overlaps(frame: Frame, language: str) -> list[tuple[str, str]]:
    """Return each label with a halo that lies on another label, or on the arrow of a vote."""
    every = letters(frame.scene.shapes, Eye(frame.time_us, "light", language))
    lines = [line for line in every if isinstance(line.shape, Label)]
    arrows = [
        (own, *interpolate_point(*leg, part / 40))
        for own, shape in shown(frame).items()
        if re.fullmatch(r"vote/.*/line", own)
        for leg in pairwise(corners(shape.d))
        for part in range(41)
    ]
    found = set()
    for one in (line for line in lines if line.shape.halo):
        met = [other.shape.id for other in lines if other is not one and one.box.meets(other.box)]
        met += [own for own, x, y in arrows if one.box.holds(x, y)]
        found |= {(one.shape.id, own) for own in met}
    return sorted(found)


@pytest.mark.parametrize("seed", SEEDS)
def test_labels_with_a_halo_are_clear_of_labels_and_arrows(seed: int) -> None:
    """A halo exempts a label from the general law, but is no excuse for an overlap."""
    document = random_run(seed)[1]
    for frame in (*document.frames, *document.phone, *document.lecture.frames):
        if frame.kind in ("become_leader", "receive_request_vote_reply", "receive_pre_vote_reply"):
            assert overlaps(frame, "en") + overlaps(frame, "zh") == []


def test_the_arrow_of_a_vote_stops_short_of_the_term_below_a_server() -> None:
    """Among six servers, n4's vote for n1 comes from where n1's term stands."""
    script = "at 0 crash n2; at 0 crash n6; at 1 timeout n1"
    frames = film(raft.simulate(script, size=6, seed=3, duration_ms=50)).frames
    won = [frame for frame in frames if frame.kind == "become_leader"][-1]
    assert {"vote/n1/n4/line", "role/n1"} <= shown(won).keys()
    assert overlaps(won, "en") == []


@pytest.mark.parametrize("seed", SEEDS)
def test_a_crash_and_its_election_fill_the_lanes(seed: int) -> None:
    """At the win, the lanes begin before the last heartbeat, and end with a close-up."""
    first = raft.simulate(seed=seed, duration_ms=900).where("become_leader")[-1].actor
    run = raft.simulate(seed=seed, duration_ms=1_400, faults=[f"at 900 crash {first}"])
    won = run.where("become_leader")[-1]
    beat = run.where("heartbeat_timeout", actor=first)[-1]
    for document in (film(run), raft.lab(trace=run).film):
        frame = document.frame_at(won.time_us)
        axis = frame.scene.axis
        assert axis.start_us < beat.time_us < won.time_us < axis.end_us
        assert "close-up/box" in shown(frame)
        assert axis.x(won.time_us) - axis.x(beat.time_us) + shown(frame)["close-up/box"].w > 450
        assert {"crash", "last heartbeat"} <= set(said(frame).values())
        assert overlaps(frame, "en") == []
    assert film(run).frames[-1].scene.axis.start_us == 0


@pytest.mark.parametrize("seed", SEEDS)
def test_roles_timers_and_headlines_agree_with_the_run(seed: int) -> None:
    """Exactly the running leaders have a crown, a ring shows the time left of 300 ms, and the
    headline reports two leaders or a missing quorum exactly when that is so.
    """
    for frame, step in random_run(seed)[2][::3]:
        shapes, nodes = shown(frame), step.frame.nodes
        up = [node for node in nodes.values() if node.status == "up"]
        leaders = {node.id for node in up if node.role == "leader"}
        assert {name for name in nodes if f"node/{name}/crown" in shapes} == leaders
        assert {name for name in nodes if f"node/{name}/cross" in shapes} == nodes.keys() - {
            node.id for node in up
        }
        for node in (node for node in up if node.timer_due_us is not None):
            left = number_at(shapes[f"timer/{node.id}"].sweep, frame.time_us)
            assert left == pytest.approx((node.timer_due_us - frame.time_us) / 300_000)
        title = frame.scene.title.en
        assert title.startswith("Two leaders") == (len(leaders) == 2)
        is_stuck = title.startswith(("No quorum", "No server"))
        assert is_stuck == (2 * len(up) <= len(nodes) and len(leaders) < 2), title
        assert ("wall" in shapes) == bool(step.frame.blocked)


@pytest.mark.parametrize("seed", SEEDS)
def test_the_tally_has_the_votes_that_a_candidate_has_counted(seed: int) -> None:
    """A candidate's row names its voters. The quorum line follows the last slot of a majority, and
    a winner's row ends there.
    """
    run, _, frames = random_run(seed)
    size = run.parameters.size
    for frame, step in frames:
        node = step.frame.nodes.get(frame.actor)
        if node is None or not (node.role == "candidate" or frame.kind == "become_leader"):
            continue
        texts, shapes, row = said(frame), shown(frame), f"{node.term}/{node.id}"
        assert texts["votes/quorum"] == f"quorum: {size // 2 + 1} of {size}"
        if f"votes/{row}/0" not in shapes:
            continue  # an older term, a folded row, or a bar
        line = shapes[f"votes/{row}/quorum"].x1
        assert sum(shapes[f"votes/{row}/{slot}"].x < line for slot in range(size)) == size // 2 + 1
        if node.role == "candidate":
            assert voters_in(texts, row) == [name for name, yes in node.votes.items() if yes]
        else:
            grants = run.where("grant_vote", to=node.id)
            real = {each.actor for each in grants if each.frame.nodes[each.actor].term == node.term}
            assert len(voters_in(texts, row)) == size // 2 + 1
            assert set(voters_in(texts, row)) <= {node.id, *real}


@pytest.mark.parametrize("seed", SEEDS)
def test_the_lanes_mark_every_fault_and_leader_up_to_now(seed: int) -> None:
    """Each fault and new leader on the axis has a mark at its time, and none is shown early. Only
    a crown may make way, for the dot of its timeout.
    """
    run, _, frames = random_run(seed)
    kinds = {"become_leader": "leader"} | dict.fromkeys(FAULTS.index_by_step(), "fault")
    marked = [step for step in run if step.kind in kinds]
    for frame, _ in frames[::5]:
        axis, shapes = frame.scene.axis, shown(frame)
        assert axis.holds(frame.time_us)
        due = {
            f"{kinds[step.kind]}/{step.time_us}/{step.index}": step.time_us
            for step in marked
            if axis.start_us <= step.time_us <= frame.time_us
        }
        assert {own for own in shapes if re.fullmatch(r"(fault|leader)/\d+/\d+", own)} == set(due)
        dots = [(dot.x, dot.y) for own, dot in shapes.items() if own.startswith("timeout/")]
        for own, time_us in due.items():
            mark, x = shapes[own], axis.x(time_us)
            is_close = own.startswith("leader") and any(
                y == mark.y and left - 0.1 < x < mark.x < left + 13.1 for left, y in dots
            )
            assert is_close or abs(mark.x - x) < 0.1


@pytest.mark.parametrize("seed", SEEDS)
def test_logs_appear_with_the_first_value_and_show_what_is_committed(seed: int) -> None:
    """An entry is dashed exactly until its server knows that it is committed."""
    run, _, frames = random_run(seed)
    written = [step.index for step in run.where("client_request") if step.detail.get("index")]
    for frame, step in frames[::3]:
        nodes, shapes = step.frame.nodes, shown(frame)
        has_value = any(index <= step.index for index in written)
        assert ("logs" in shapes) == has_value
        for node in (node for node in nodes.values() if has_value and node.status == "up"):
            boxes = {
                row: shapes.get(f"entry/{node.id}/{row.index}/{row.term}/box") for row in node.log
            }
            assert any(boxes.values()) or not node.log or f"earlier/{node.id}" in shapes
            for row, box in boxes.items():
                assert box is None or box.dashed == (row.index > node.commit_index)


def test_a_lost_term_stays_beside_the_won_one() -> None:
    """The picture of a win explains it: the crash, the silence, the split vote and the quorum."""
    frame = next(frame for frame in split_vote().frames if frame.kind == "become_leader")
    texts = said(frame)
    assert frame.scene.title.en == "Term 2 splits the vote, term 3 elects n3"
    assert (texts["votes/2"], texts["votes/3"]) == ("term 2: split vote", "term 3: n3 wins")
    rows = [voters_in(texts, row) for row in ("2/n2", "2/n4", "3/n3")]
    assert rows == [["n2", "n3"], ["n4", "n5"], ["n3", "n4", "n2"]]
    assert {"crash", "185 ms of silence", "last heartbeat", "led term 1"} <= set(texts.values())
    assert texts["late/0"] == "one more vote"


@pytest.mark.parametrize("seed", SEEDS)
def test_the_silence_is_the_timeout_of_the_first_candidate(seed: int) -> None:
    """It counts from the last heartbeat, so it is never shorter than the shortest timeout."""
    first = raft.simulate(seed=seed, duration_ms=600).where("become_leader")[-1].actor
    run = raft.simulate(seed=seed, duration_ms=950, faults=[f"at 600 crash {first}"])
    asked = next(step for step in run.where("become_candidate") if step.time_ms > 600)
    before = run.where("receive_heartbeat", actor=asked.actor)
    heard = [step for step in before if step.index < asked.index][-1]
    texts = said(film(run).frame_at(asked.time_us))
    (length,) = (
        int(text.split()[0])
        for own, text in texts.items()
        if own.startswith("silence/") and "ms" in text
    )
    assert 150 <= length == pytest.approx(asked.time_ms - heard.time_ms, abs=0.5)


def test_a_candidate_that_loses_has_its_refusals_crossed() -> None:
    """In a split vote, every other server refuses because it has voted for itself."""
    run = raft.simulate(
        size=4,
        seed=3,
        duration_ms=200,
        network=Network(delay_ms=(3, 6)),
        faults=["at 20 align_timers"],
    )
    lost = [frame for frame in film(run).frames if "loses the election" in frame.scene.caption.en]
    assert lost
    for frame in lost:
        assert (
            sum(bool(re.fullmatch(rf"votes/1/{frame.actor}/\d/no", own)) for own in shown(frame))
            >= 2
        )


def test_nothing_is_told_before_it_happens() -> None:
    """At the crash, the length of the silence is unknown; a vote is split only when all are in."""
    frames = split_vote().frames
    crash = next(frame for frame in frames if frame.kind == "crash")
    assert not any("silence" in text or "term 2" in text for text in said(crash).values())
    first_split = next(frame for frame in frames if "splits" in frame.scene.title.en)
    assert voters_in(said(first_split), "2/n4") == ["n4", "n5"]


def test_a_message_flies_from_its_sender_to_its_receiver() -> None:
    """A request starts near its sender, and is near its receiver when it is due."""
    frame = next(frame for frame in split_vote().frames if frame.kind == "become_candidate")
    token = next(shape for shape in frame.scene.shapes if "n2 to n4" in str(shape.label))
    for time_us, name in ((token.x.start_us, "n2"), (token.x.end_us, "n4")):
        node = frame.scene.find(f"node/{name}")
        assert math.dist((token.x.at(time_us), token.y.at(time_us)), (node.x, node.y)) < 50


def test_what_did_not_change_is_drawn_once() -> None:
    """A heartbeat changes one timer; the lanes, the votes and the servers stay the same objects."""
    one, other = [f.scene for f in split_vote().frames if f.kind == "receive_heartbeat"][:2]
    assert all(one.find(own) is other.find(own) for own in ("lanes", "notes", "votes", "node/n4"))


@pytest.mark.parametrize("size", [1, 9, 12, 30])
def test_any_number_of_servers_fits(size: int) -> None:
    """Servers do not overlap, and a large group says how many lanes it leaves out."""
    run = raft.simulate(size=size, seed=1, duration_ms=330, faults=["at 300 request x=1"])
    document = film(run)
    assert broken(document, most=3) == []
    last = document.frames[-1]
    discs = [last.scene.find(f"node/{name}") for name in run[-1].frame.nodes]
    assert all(math.dist((a.x, a.y), (b.x, b.y)) > 12 for a, b in combinations(discs, 2))
    assert said(last).get("lanes/more") == (f"+{size - 8} more" if size > 9 else None)
    assert said(last)[f"switch/{run.where('become_leader')[-1].actor}/role"] == "leader"


def test_learners_outsiders_and_a_joint_configuration_are_named() -> None:
    """A server without a vote says so, and a joint configuration has two quorums."""
    faults = ["at 400 change n1 n2 n3 learners n4", "at 600 change n1 n2 n5"]
    document = film(raft.simulate(size=3, spares=2, seed=4, duration_ms=800, faults=faults))
    texts = said(document.frame_at(590_000))
    assert (texts["switch/n4/role"], texts["switch/n5/role"]) == ("learner", "no member")
    rows = document.frame_at(590_000).scene.description
    on_timeline = {row.text.en for row in rows if row.parts == "timeline"}
    assert {"Learners: n4", "Servers that are not members: n5"} <= on_timeline
    later = [frame for frame in document.frames if frame.time_us > 600_000]
    assert "quorum: 2 of 3, 2 of 3" in {said(frame)["votes/quorum"] for frame in later}


def test_a_single_step_can_be_drawn() -> None:
    """Only a lab has menus, and a step without a frame says how to get one."""
    run = raft.simulate(size=5, seed=7, duration_ms=200)
    won = run.where("become_leader")[0]
    before = run[won.index - 2]
    scene = election_scene(won, before)
    assert said(Frame(won.time_us, "", "", scene))["votes/1"] == "term 1: n5 wins"
    assert scene.find("node/n5").menu is None
    assert election_scene(won, before, is_live=True).find("node/n5").menu == "node-leader"
    with pytest.raises(FramesError, match="frames=True"):
        election_scene(raft.simulate(size=3, seed=1, duration_ms=10, frames=False)[0])


@pytest.mark.parametrize("seed", SEEDS)
def test_the_labels_of_an_election_are_whole_and_cover_no_arrow(seed: int) -> None:
    """In a crowded schedule, "and here" follows the label of an earlier timeout."""
    one, two, three = random.Random(seed).sample(["n1", "n2", "n3"], 3)
    votes = f"deliver request_vote {one}->{three}\ndeliver request_vote_reply {three}->{one}"
    rest = (
        f"timeout {two}\ndeliver request_vote {two}->{three}\ndeliver append_entries {one}->{three}"
    )
    document = film(
        record_schedule(f"timeout {one}\n{votes}\ncrash {three}\nrestart {three}\n{rest}")
    )
    for frame in (document.frames[-1], document.phone[-1]):
        texts = letters(frame.scene.shapes, Eye(frame.time_us, "light", "en"))
        words = {text.shape.id: said(frame).get(text.shape.id, "") for text in texts}
        notes = [t for t in texts if re.match("voted|candidate|time|election", words[t.shape.id])]
        lines = [corners(s.d)[:2] for own, s in shown(frame).items() if own.startswith("arrow/")]
        points = [interpolate_point(*line, part / 60) for line in lines for part in range(61)]
        assert points
        assert not [t.shape.id for t in notes if any(t.box.holds(*point) for point in points)]
        if any(text.startswith(("and here", "+")) for text in words.values()):
            assert "timeout" in words.values() or "election timer runs out" in words.values()
