"""Tests for the animation of one member: the order of a write, a crash, a snapshot, long logs."""

from pathlib import Path

import pytest
from support.description_laws import check_hidden_words
from support.picture_laws import broken, said, shown

from k8sedu import Say, etcd
from k8sedu.etcd.views import member_scene
from k8sedu.etcd.views.member.film import MemberFilmError, member_film
from k8sedu.trace import Trace

SALES = "at 0 timeout n1; at 0.2s c1: put sold 40; at 0.5s c1: put sold 41; at 1s c1: put sold 42"
OUTAGE = f"{SALES}; at 1.06s crash n1 n2 n3; at 2s restart n1 n2 n3"


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run whose power fails between a response and the next save of the database."""
    return etcd.simulate(OUTAGE, duration="4s", disk_ms=10)


def find_frame(film, kind: str):
    """Return the last frame of a kind."""
    return [frame for frame in film.frames if frame.kind == kind][-1]


@pytest.mark.parametrize("disk_ms", [0, 10])
def test_the_response_follows_the_fsync(disk_ms: int) -> None:
    """The steps keep their order even if the disk takes no time."""
    film = member_film(etcd.simulate(SALES, duration="1.2s", disk_ms=disk_ms), start_ms=1_000)
    own = [frame for frame in film.frames if frame.actor in ("n1", "c1")]
    kinds = ["client_request", "append", "fsync", "commit", "put", "client_reply", "save"]
    assert [frame.kind for frame in own] == kinds
    assert ["wal/4/0" in said(frame) for frame in own] == [False] * 2 + [True] * 5
    answers = [said(frame)["client/pill/text"].split()[-1] for frame in own]
    assert answers == ["waits"] * 5 + ["OK"] * 2


def test_a_lost_write_points_at_no_other_entry() -> None:
    """The client still waits when the new leader's empty entry takes the index of its write."""
    script = f"{SALES}; at 1.01s crash n1 n2 n3; at 1.1s restart n1 n2 n3; at 1.2s timeout n2"
    last = member_film(etcd.simulate(script, duration="1.5s", disk_ms=10)).frames[-1]
    assert said(last)["client/pill/text"].endswith("waits")
    assert said(last)["log/4/0"] == "(empty)"
    assert "client/arrow" not in shown(last)


def test_a_crash_wipes_the_memory_and_keeps_the_disk(run: Trace) -> None:
    """The entry that the database lacks then rises from the WAL, and is replayed."""
    film = member_film(run)
    crash, restart, replay = (find_frame(film, kind) for kind in ("crash", "restart", "replay"))
    assert crash.scene.title.en == "n1, n2 and n3 crash"
    assert not {"log/4", "store/bar"} & shown(crash).keys()
    assert said(crash)["wal/4/0"] == "put sold 42"
    assert said(crash)["database/text"] == "saved up to entry 3: sold = 41"
    assert said(crash)["replay/note"] == "a restart replays 4"
    assert shown(restart)["replay/frame"].y < shown(crash)["replay/frame"].y
    assert said(restart)["store/text"] == "applied up to entry 3: sold = 41"
    assert replay.scene.title.en == "n1 replays entry 4 from its WAL"
    assert said(replay)["store/text"] == "applied up to entry 4: sold = 42"


def test_an_entry_without_an_fsync_is_lost(run: Trace) -> None:
    """The new leader's entry at its index is applied, and that is no replay."""
    film = member_film(run.fork("at 1.01s crash n1 n2 n3; at 2s restart n1 n2 n3"))
    crash = find_frame(film, "crash")
    assert crash.scene.caption.en == "n1 loses entry 4, because the fsync had not finished."
    assert "wal/4" not in shown(crash)
    assert all(frame.kind != "replay" for frame in film.frames)


def test_a_second_crash_saves_nothing(run: Trace) -> None:
    """A member that is down cannot write its database."""
    again = run.fork("at 1.5s crash n1; at 2s restart n1")
    assert again.where("restart")[0].detail["consistent_index"] == 3


def test_a_deposed_leaders_entry_never_looks_committed() -> None:
    """The cluster commits another entry at its index."""
    script = "at 0 timeout n1; at 0.5s isolate n1; at 0.6s c1: put a 1; at 4s heal"
    film = member_film(etcd.simulate(script, duration="5s"))
    cut_off = film.frame_at(3_900_000)
    assert shown(cut_off)["wal/2/box"].dashed
    assert not shown(cut_off)["peers/n2/2/box"].dashed
    assert "replay/note" not in shown(cut_off)
    assert "n1 replaces entry 2" in [frame.scene.title.en for frame in film.frames]


def test_a_snapshot_shortens_only_the_raft_log() -> None:
    """A member that receives one has no entries for it."""
    script = f"{SALES}; at 0.3s crash n2; at 1.2s snapshot n1; at 1.5s restart n2"
    run = etcd.simulate(script, duration="2s", catch_up_entries=1)
    leader, follower = (member_film(run, name).frames[-1] for name in ("n1", "n2"))
    assert [f"log/{index}" in shown(leader) for index in (3, 4)] == [False, True]
    assert all(f"wal/{index}" in shown(leader) for index in range(1, 5))
    assert said(leader)["snapshot/text"] == said(follower)["snapshot/text"] == "up to entry 4"
    assert [f"wal/{index}" in shown(follower) for index in (2, 3)] == [True, False]


def test_a_long_log_is_folded() -> None:
    """The first column counts the older entries, in every form and with nine members."""
    writes = [f"at {100 + 10 * number} put key{number % 7} {number}" for number in range(120)]
    film = member_film(etcd.simulate(["at 0 timeout n1", *writes], size=9, duration="3s"))
    for frame in (film.frames[-1], film.phone[-1]):
        folded = said(frame)["index/fold"].removeprefix("1–")
        assert said(frame)["wal/fold/0"].split()[0] == folded
        assert said(frame)["index/121"] == "121"
    assert broken(film, most=4, lines=2) == []


def test_a_walkthrough_finds_each_moment(run: Trace) -> None:
    """The picture's own moments mix with the steps of the run."""
    moments = ["append n1", "fsync n1", "commit n1", "put n1", "client_reply", "crash n1"]
    moments += ["restart n1", "replay", "save"]
    film = run.walkthrough([Say(at, at=at) for at in moments], "member", start="0.9s").film
    kinds = [frame.kind for frame in film.frames if frame.is_key]
    assert kinds == [at.split()[0] for at in moments]


def test_hidden_parts_give_nothing_away(run: Trace) -> None:
    """Their rows close up, and the description does not mention them."""
    film = run.play("member", parts="store, database").film
    crash = find_frame(film, "crash")
    assert not any("42" in text or "replay" in text for text in said(crash).values())
    whole = member_film(run)
    assert shown(crash)["disk/box"].h < shown(find_frame(whole, "crash"))["disk/box"].h
    check_hidden_words(whole, {"replay": "a restart replays", "peers": "n2’s WAL"})


def test_a_still_shows_its_moment(run: Trace) -> None:
    """The database catches up without a step of the run."""
    for at, index in (("590ms", 2), ("610ms", 3)):
        texts = [text.get_text() for text in run.plot("member", at=at).texts]
        assert any(f"entry {index}: sold" in text and "applied" not in text for text in texts)


def test_a_saved_run_gives_the_same_picture(run: Trace, tmp_path: Path) -> None:
    """The entries of a loaded log are plain tuples, and are drawn all the same."""
    run.save(tmp_path / "run.jsonl")
    loaded = Trace.load(tmp_path / "run.jsonl")
    assert tuple(member_film(loaded).frames) == tuple(member_film(run).frames)
    assert member_scene(loaded[-1].frame, "n1") == member_scene(run[-1].frame, "n1")


def test_a_scene_takes_the_arguments_of_earlier_releases(run: Trace) -> None:
    """A hop that the picture no longer has is ignored."""
    frame = run.at(1_015_000).frame
    scene = member_scene(frame, "n1", {"client>api": 1, "raft>wal": 3}, client="c1", caption="x")
    assert scene.find("arrow/fsync/name").text.en == "fsync"
    assert scene.find("client/pill/text").text.en == "c1: put sold 42 · waits"


def test_what_cannot_be_shown_is_refused(run: Trace) -> None:
    """An unknown member, a run without frames and an empty period each get one sentence."""
    with pytest.raises(MemberFilmError, match="unknown member 'n9', expected one of n1, n2, n3"):
        member_film(run, "n9")
    with pytest.raises(MemberFilmError, match="nothing happens inside n1"):
        member_film(run, start_ms=99_000)
    with pytest.raises(MemberFilmError, match="with frames"):
        member_film(etcd.run_commands("put a 1"))
