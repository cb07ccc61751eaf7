"""Tests for the sides of a partition, and the walls between them."""

import re

import pytest
from support.legibility import Eye, letters
from support.picture_laws import said, shown

from k8sedu import raft
from k8sedu.raft.views.election.arrangement import interpolate_point
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.election.partitions import cut_off, majority_of, sides_of


def cut(fault: str):
    """Return the state after a fault of the network, and the shapes of its picture."""
    run = raft.simulate(size=5, seed=1, duration_ms=20, faults=[f"at 10 {fault}"])
    return run[-1].frame, shown(film(run).frames[-1])


@pytest.mark.parametrize(
    ("groups", "sides", "walls"),
    [
        ("n1 n2", (("n1", "n2"), ("n3", "n4", "n5")), 2),
        ("n1 n3", (("n1", "n3"), ("n2", "n4", "n5")), 4),
        ("n1 | n2", (("n1",), ("n2",), ("n3", "n4", "n5")), 3),
    ],
)
def test_a_wall_stands_between_neighbors_on_different_sides(groups, sides, walls) -> None:
    """Links remain only within a side, and all but the largest side can be reconnected."""
    frame, shapes = cut(f"partition {groups}")
    assert sides_of(frame) == sides
    assert shapes["wall"].d.count("M") == walls
    links = {tuple(own.split("/")[1:]) for own in shapes if own.startswith("link/")}
    assert links == {(a, b) for side in sides for a in side for b in side if a < b}
    assert cut_off(frame) == {name for side in sides[:-1] for name in side}


def test_the_lanes_and_logs_of_a_side_stand_together_under_its_name() -> None:
    """One line divides them, no heartbeat crosses it, and the repair is named where it happens."""
    faults = ["at 400 partition n5 n1 | n2 n3 n4 until 1200", "at 450 request x=4"]
    document = film(raft.simulate(size=5, seed=7, duration_ms=1_400, faults=faults))
    frame = document.frame_at(900_000)
    shapes = shown(frame)
    assert {"minority: n1 n5", "majority: n2 n3 n4"} <= set(said(frame).values())
    assert shapes["switch/n1"].y < shapes["switch/n5"].y < shapes["cut/400000/1"].y1
    assert shapes["cut/400000/1"].y1 < shapes["switch/n2"].y
    assert shapes["logs/n5"].y < shapes["logs/wall/1"].y1 < shapes["logs/n2"].y
    assert (shapes["side/0"].fill, shapes["side/1"].fill) == ("wash:vermillion", "wash:green")
    assert shapes["arrows/lost"].d.count("l6,6") == 2  # the RequestVote to n1 and to n5
    sent = next(f for f in document.frames if f.time_us > 450_000 and f.kind == "heartbeat_timeout")
    tokens = {s.label.en[-2:]: s for own, s in shown(sent).items() if own.startswith("message/")}
    assert {name for name, token in tokens.items() if token.opacity != 1} == {"n2", "n3", "n4"}
    last = document.phone[-1]
    assert last.scene.title.en == "n1 drops x=4: it conflicts with the leader"
    captions = [frame.scene.caption.en for frame in document.frames]
    assert next(text for text in captions if "drops 1 entry" in text).endswith(
        "It was never committed."
    )
    own = next(own for own, text in said(last).items() if text == "healed")
    assert shown(last)[own].x == pytest.approx(last.scene.axis.x(1_200_000), abs=0.1)


def test_the_picture_says_which_of_two_leaders_counts_and_why() -> None:
    """The old leader is pale, its value has no majority, and the repair moves no lane."""
    faults = [
        "at 400 partition n1 n5 until 1500",
        "at 450 request x=pizza",
        "at 1100 request x=soup",
    ]
    document = film(raft.simulate(size=5, seed=7, duration_ms=1_900, faults=faults))
    for frames in (document.frames, document.phone):
        frame = next(frame for frame in frames if frame.time_us > 1_200_000)
        texts, shapes = said(frame), shown(frame)
        new = next(name for name in ("n2", "n3", "n4") if f"logs/{name}/crown" in shapes)
        assert frame.scene.title.en == f"Two leaders: only {new} has a majority"
        assert texts["logs/rival"] == "x=pizza: on 2 of 5, no majority"
        assert texts["logs/count"] == "x=soup: on 3 of 5, committed"
        assert (shapes["node/n5/disc"].fill, shapes[f"node/{new}/disc"].fill) == (
            "tint:blue",
            "blue",
        )
        assert any(text.startswith("old leader") for text in texts.values())
        assert shown(frames[-1])["switch/n5"].y == shapes["switch/n5"].y
        assert "logs/rival" not in shown(frames[-1])


@pytest.mark.parametrize("groups", ["n1", "n2", "n3", "n4", "n5", "n1 n2", "n2 n3", "n1 n3"])
def test_a_wall_crosses_no_text(groups: str) -> None:
    """That holds on a page, on a phone and on a slide."""
    run = raft.simulate(size=5, seed=7, duration_ms=220, faults=[f"at 210 partition {groups}"])
    document = film(run)
    for frame in (document.frames[-1], document.phone[-1], document.lecture.frames[-1]):
        texts = letters(frame.scene.shapes, Eye(frame.time_us, "light", "en"))
        boxes = [text.box for text in texts if text.shape.id.startswith(("role/", "left/"))]
        for piece in shown(frame)["wall"].d.split("M")[1:]:
            ends = [tuple(map(float, end.split(","))) for end in piece.split("L")]
            points = (interpolate_point(*ends, part / 30) for part in range(31))
            assert not any(box.holds(*point) for point in points for box in boxes)


def test_one_direction_is_a_cross_and_no_wall() -> None:
    """A link that is blocked in one direction does not affect the other."""
    _, shapes = cut("block n1 to n2")
    assert "cut/n1/n2" in shapes
    assert not {"wall", "cut/n2/n1"} & shapes.keys()


def crosses(outline: str) -> list[float]:
    """Return the height of the middle of each cross in a path."""
    return [float(y) + 3 for y in re.findall(r",([\d.]+)l6,6", outline)]


@pytest.mark.parametrize("apart", ["n5", "n5 n1", "n5 n3"])
def test_a_message_across_a_partition_ends_on_its_line(apart: str) -> None:
    """Its cross is in no bystander's lane, and the close-up has the line, too."""
    run = raft.simulate(size=5, seed=7, duration_ms=900, faults=[f"at 400 partition {apart}"])
    shapes = shown(film(run).frame_at(run.where("become_leader")[-1].time_us))
    line = shapes["cut/400000/1"].y1
    near = [s.y1 for own, s in shapes.items() if re.fullmatch(r"close-up/cut/\d+/1", own)]
    assert near == [line]
    for own in ("arrows/lost", "close-up/arrows/lost"):
        assert crosses(shapes[own].d) == pytest.approx([line] * len(apart.split()), abs=0.2)


def test_a_message_that_the_network_loses_ends_in_the_lane_of_its_receiver() -> None:
    """Without a partition, each other server has one cross."""
    faults = ["at 1 loss 1", "at 10 timeout n1"]
    shapes = shown(film(raft.simulate(size=5, seed=7, duration_ms=60, faults=faults)).frames[-1])
    lanes = [shapes[f"switch/n{number}"].y for number in range(2, 6)]
    assert sorted(crosses(shapes["arrows/lost"].d)) == pytest.approx(lanes, abs=8)


def test_an_old_leader_is_said_to_step_down_and_why() -> None:
    """The headline and the lane say so from that step on, and not before."""
    run = raft.simulate(size=5, seed=7, duration_ms=1_400, faults=["at 400 partition n5 until 800"])
    frames = film(run).frames
    down_us = run.where("become_follower", actor="n5")[-1].time_us
    for frame in frames:
        assert ("steps down" in frame.scene.title.en) == (frame.time_us >= down_us)
    assert frames[-1].scene.title.en == "n5 steps down: term 2 is higher"
    assert "steps down: learns of term 2" in said(frames[-1]).values()


def test_a_phone_with_logs_has_the_votes_only_during_an_election() -> None:
    """Afterwards the ring says which term each leader leads. A page keeps the votes."""
    faults = ["at 400 request x=tea", "at 600 partition n1 n5"]
    document = film(raft.simulate(size=5, seed=7, duration_ms=1_000, faults=faults))
    won = [frame for frame in document.phone if frame.kind == "become_leader"][-1]
    assert {"votes", "logs"} <= shown(won).keys() & shown(document.frames[-1]).keys()
    assert {"votes", "logs"} & shown(document.phone[-1]).keys() == {"logs"}
    assert {"of term 1", "of term 2"} <= set(said(document.phone[-1]).values())


@pytest.mark.parametrize(
    ("start_ms", "ending"),
    [(250, "; the others follow."), (310, " in term 1."), (1_100, "but n5 does not know it yet.")],
)
def test_an_animation_that_opens_late_says_whether_all_follow(start_ms: int, ending: str) -> None:
    """The leader n5 is cut off at 300 ms, and the others elect a second one."""
    run = raft.simulate(size=5, seed=7, duration_ms=1_200, faults=["at 300 partition n5 n4"])
    assert film(run, start_ms=start_ms).frames[0].scene.caption.en.endswith(ending)


def test_a_phone_tells_a_partition_from_the_cut_to_the_step_down() -> None:
    """The vote has a close-up, the step-down has a mark, and the last frame shows all of it."""
    faults = ["at 600 partition n5 n1 | n2 n3 n4 until 1200"]
    run = raft.simulate(size=5, seed=7, duration_ms=1_600, faults=faults)
    document, asked, won = (
        film(run),
        run.where("become_candidate")[-1],
        run.where("become_leader")[-1],
    )
    win = [frame for frame in document.phone if frame.kind == "become_leader"][-1]
    assert "close-up" in shown(win)
    for frame in (win, document.phone[-1]):
        shapes = shown(frame)
        crown, dot = shapes[f"leader/{won.time_us}/{won.index}"], shapes[f"timeout/{asked.index}"]
        assert crown.x - dot.x > 12
        assert {"minority", "majority"} <= set(said(frame).values())
    assert document.phone[-1].scene.axis.holds(600_000)
    assert document.phone[-1].scene.caption.en == (
        "**The run ends:** n4 leads term 2, and every other server follows it."
    )
    down = [mark.time_us for mark in document.marks if mark.label.en == "n5 steps down"]
    assert down == [run.where("become_follower", actor="n5")[-1].time_us]


def test_a_server_that_is_down_is_no_side_of_a_partition() -> None:
    """It takes no part in a vote, whichever servers it could reach."""
    faults = ["at 900 crash n5", "at 900 partition n1 n2 | n3 n4"]
    run = raft.simulate(size=5, seed=7, duration_ms=1_060, faults=faults)
    texts = said(film(run, start_ms=860).frames[-1]).values()
    sides = sorted(text for text in texts if text.startswith("no majority"))
    assert sides == ["no majority: n1 n2", "no majority: n3 n4"]


def test_a_term_with_entries_is_not_called_leaderless() -> None:
    """n3 asks in vain for term 3, which had its leader before the run began."""
    logs = {"n1": [1, 1, 3], "n2": [1, 1, 3], "n3": [1, 1, 2, 2, 2]}
    run = raft.simulate(size=3, seed=1, logs=logs, duration_ms=300, faults=["at 50 timeout n3"])
    frame = film(run).frame_at(run.where("become_leader")[0].time_us)
    assert {"term/3", "term/3/lost"} & said(frame).keys() == {"term/3"}


def test_dashes_are_explained_only_while_there_are_any() -> None:
    """The logs hold only empty entries here, which are dashed until they are committed."""
    run = raft.simulate(size=3, seed=1, logs={"n1": [1], "n2": [1], "n3": [1]}, duration_ms=600)
    frames = film(run).frames
    assert said(frames[0])["logs/count"] == "dashed: not known to be committed"
    assert "logs/count" not in said(frames[-1])


@pytest.mark.parametrize("fault", ["pause", "isolate"])
def test_a_replaced_leader_does_not_lead_when_its_successor_crashes(fault: str):
    """Its term is over, even though no other server leads."""
    script = f"at 0 timeout n1; at 50ms {fault} n1; at 60ms timeout n2; at 120ms crash n2"
    run = raft.simulate(script, size=3, seed=1, duration="200ms")
    *_, last_caption = run.lab().captions().values()
    assert "n1 does not know that its term 1 is over" in last_caption


@pytest.mark.parametrize(
    ("sides", "majority"), [("n1 n2 | n3 n4 n5", ()), ("n1 n5 | n2 n3 n4", ("n2", "n3", "n4"))]
)
def test_a_joint_configuration_needs_both_majorities(sides: str, majority: tuple[str, ...]) -> None:
    """Three of the new five are not enough without two of the old three."""
    script = f"at 0 timeout n3; at 50ms partition {sides}; at 60ms change n1 n2 n3 n4 n5"
    config = raft.Config(changes_when_written=True)
    run = raft.simulate(script, size=3, spares=2, config=config, duration="61ms")
    assert run[-1].frame.nodes.n3.outgoing == ("n1", "n2", "n3")
    assert majority_of(run[-1].frame) == majority
