"""The picture of a member agrees with its run at any time, whatever the script does."""

import re
import warnings
from dataclasses import replace

import pytest
from hypothesis import given, note
from hypothesis import strategies as st
from support import run_laws, user_scripts
from support.description_laws import check_descriptions
from support.part_laws import check_parts
from support.picture_laws import broken, said, shown
from support.script_laws import check_explanation

from k8sedu import etcd
from k8sedu.etcd.views.member.beats import History
from k8sedu.trace import Frozen

DURATION_MS = 5_000
MEMBERS = ("n1", "n2", "n3")
COMMANDS = [
    "put a 1",
    "put sold 42",
    "put /registry/pods/default/web-1 running",
    "delete a",
    "txn if create b = 0 then put b 1",
    "grant 7 2",
    "get a",
]
FAULTS = [
    *(f"{verb} {name}" for verb in ("crash", "restart", "snapshot") for name in MEMBERS),
    *("crash n1 n2 n3", "restart_all", "restart_all", "isolate n1", "heal", "loss 0.2"),
    *("pause n2", "resume n2", "slow_disk n1 takes 60", "slow_disk n3 takes 150", "crash c1"),
]


@st.composite
def runs(draw):
    """Faults come just after writes, when the layers of a member differ most."""
    lines = ["at 0 timeout n1", "at 100 c1: put a 0"]
    for time_ms in range(300, 4_500, 350):
        for offset_ms in range(draw(st.integers(0, 2))):
            client = draw(st.sampled_from(["c1", "c2"]))
            lines.append(f"at {time_ms + offset_ms} {client}: {draw(st.sampled_from(COMMANDS))}")
        if draw(st.booleans()):
            delay_ms = draw(st.sampled_from([4, 12, 19, 30, 50, 110]))
            lines.append(f"at {time_ms + delay_ms} {draw(st.sampled_from(FAULTS))}")
    settings = {
        "seed": draw(st.integers(0, 99)),
        "size": draw(st.sampled_from([3, 5])),
        "disk_ms": draw(st.sampled_from([0, 10, (2, 30)])),
        "snapshot_count": draw(st.sampled_from([0, 3, 5])),
        "catch_up_entries": draw(st.sampled_from([0, 2])),
    }
    note(f"{'; '.join(lines)} {settings}")
    with warnings.catch_warnings(action="ignore"):  # of lines and settings without an effect
        return etcd.simulate(faults=lines, duration_ms=DURATION_MS, **settings)


def read_rows(frame) -> dict[str, str]:
    rows = (row.text.en.partition(": ") for row in frame.scene.description)
    return {subject: facts for subject, _, facts in rows}


def read_reach(frame, row: str) -> int:
    """Return how far a bar reaches. Its label and its description must agree."""
    match = re.search(r"up to entry (\d+)", read_rows(frame)[row])
    index = int(match[1]) if match else 0
    label = said(frame).get(f"{row}/text", "")
    assert not (index and label) or re.search(rf"up to (entry )?{index}\b", label)
    return index


def check_entries(frame, name: str, rows, *, after: int = 0) -> None:
    """A row of the picture has exactly these entries beyond an index, or folds them."""
    shapes = shown(frame)
    columns = {int(key[6:]) for key in shapes if re.fullmatch(r"index/\d+", key)}
    drawn = {
        shapes[f"{name}/{index}"].label.en.partition(":")[0]
        for index in columns
        if index > after and f"{name}/{index}" in shapes and shapes[f"{name}/{index}"].label
    }
    assert drawn == {
        f"entry {index} of term {term}" for term, index, *_ in rows if index in columns
    }
    assert all(index <= max(columns) for _, index, *_ in rows)
    folded = sum(index not in columns for _, index, *_ in rows)
    if folded and not after:
        assert said(frame)[f"{name}/fold/0"].split()[0] == str(folded)


def check_moment(run, frame, member: str, time_us: int) -> None:
    """The memory, all WALs and the line of commitment are those of the run's frame."""
    nodes = run.at(time_us).frame.nodes
    node = nodes[member]
    is_down = node.status == "stopped"
    assert ("memory/wiped" in shown(frame)) == is_down
    check_entries(frame, "log", () if is_down else node.log)
    if not is_down:
        assert read_reach(frame, "store") == node.consistent_index
        assert all(f"{key} = {value}" in read_rows(frame)["store"] for key, value, *_ in node.kvs)
    assert read_reach(frame, "snapshot") == node.wal.snapshot_index
    for name, other in nodes.items():
        row = "wal" if name == member else f"peers/{name}"
        check_entries(frame, row, other.wal.log, after=other.wal.snapshot_index)
    commits = [step.detail["index"] for step in run.where("commit") if step.time_us <= time_us]
    assert (f"committed up to entry {max(commits, default=0)}" in read_rows(frame)) == any(commits)


def check_restart(run, frame, member: str, time_us: int) -> None:
    """The disk in the picture is what the member really starts from after a crash at that time."""
    past = [f"at {line.time_us}us {line.text}" for line in run.script if line.time_us == time_us]
    script = [*past, f"at {time_us}us crash {member}", f"at {time_us}us restart {member}"]
    with warnings.catch_warnings(action="ignore"):
        fork = run.fork(script, at=f"{time_us}us", duration=f"{time_us + 1}us")
    node = fork.where("restart")[-1].frame.nodes[member]
    assert read_reach(frame, "database") == node.consistent_index
    assert all(f"{key} = {value}" in read_rows(frame)["database"] for key, value, *_ in node.kvs)
    check_entries(frame, "wal", node.log, after=node.snapshot_index)


@user_scripts.examples(4)
@given(run=runs(), member=st.sampled_from(MEMBERS), data=st.data())
def test_the_picture_agrees_with_the_run_at_any_time(run, member, data) -> None:
    """This holds at each change, just before it, between changes and at the end, in all forms."""
    film = run.play("member", member=member).film
    changes_us = {step.time_us for step in run if "heartbeat" not in step.kind}
    sample = data.draw(
        st.lists(st.sampled_from(sorted(changes_us - {0})), min_size=30, max_size=30)
    )
    for time_us in {*sample, *(time_us - 1 for time_us in sample), run.duration_us}:
        for frames in (film.frames, film.phone):
            check_moment(run, frames[film.step_at(time_us)], member, time_us)
    for frame in data.draw(st.lists(st.sampled_from(film.frames[1:-1]), min_size=3, max_size=3)):
        check_restart(run, film.frame_at(frame.time_us), member, frame.time_us)
    last_us = run.duration_us - 1  # the database may be committed at the very end
    check_restart(run, film.frame_at(last_us), member, last_us)


@user_scripts.examples(4)
@given(run=runs(), member=st.sampled_from(MEMBERS))
def test_a_write_is_acknowledged_only_from_the_wal(run, member) -> None:
    """An entry is committed and on the member's disk whenever the picture says so."""
    history = History(run, member)
    for beat in history.beats:
        moment = beat.moment
        if beat.event == "client_reply" and moment.request.entry:
            assert moment.request.entry <= min(moment.disk.last_index, moment.commit_index)
        if beat.event == "commit":
            disks = [moment.disk, *(peer.disk for peer in moment.peers)]
            assert 2 * sum(disk.last_index >= moment.commit_index for disk in disks) > len(disks)
        if beat.event == "snapshot" and beat.actor == member:
            assert moment.disk.count_up_to(10_000) == beat.before.disk.count_up_to(10_000)


@user_scripts.examples(2)
@given(run=runs(), member=st.sampled_from(MEMBERS))
def test_every_form_is_legible_and_described(run, member) -> None:
    """Nothing overlaps, every shape has a part, and the description states every visible fact."""
    film = run.play("member", member=member).film
    assert broken(film, most=12, lines=2) == []
    check_descriptions(film)
    check_parts(film)
    run_laws.check_pauses(film)


@user_scripts.examples(4)
@given(run=runs())
def test_the_records_agree_with_the_run(run) -> None:
    """A restart finds what the crash has left, and a replay reads only the WAL."""
    starts = {}
    for step in run:
        node = step.frame.nodes.get(step.actor)
        if step.kind == "restart":
            crash = node.decisions.crash
            assert crash.database_index == node.consistent_index
            assert crash.wal_index == node.snapshot_index + len(node.log)
            starts[step.actor] = node
        elif "changed" in step.detail:
            rows = [row[:2] for row in starts[step.actor].log] if step.actor in starts else []
            is_replay = node.decisions.get("replay", {}).get("last") == step.detail["index"]
            assert is_replay == ((step.detail.term, step.detail["index"]) in rows)
        elif step.kind == "snapshot_installed":
            assert node.decisions.install["index"] == step.detail["index"]
        elif node is not None and node.disk_busy_until_us:
            assert node.decisions.write.end_us == node.disk_busy_until_us


@user_scripts.examples(3)
@given(run=runs(), time_ms=st.integers(0, DURATION_MS))
def test_an_explanation_agrees_with_the_picture(run, time_ms) -> None:
    """Both say how far the database reaches, although no step records that it is saved."""
    for member in MEMBERS:
        state = check_explanation(run, member, at=f"{time_ms}ms").state.en
        match = re.search(r"database up to entry (\d+)", state)
        frame = run.play("member", member=member).film.frame_at(time_ms * 1000)
        assert read_reach(frame, "database") == (int(match[1]) if match else 0)


def forget_disk(step):
    """Return a step as releases up to 0.7.0 recorded it."""
    nodes = {}
    for name, node in step.frame.nodes.items():
        wal = {
            key: value for key, value in node.wal.items() if key not in ("log", "snapshot_index")
        }
        nodes[name] = node.evolve(wal=Frozen(wal))
    return step._replace(frame=step.frame.evolve(nodes=Frozen(nodes)))


@user_scripts.examples(3)
@given(run=runs(), member=st.sampled_from(MEMBERS))
def test_an_older_run_gives_the_same_picture(run, member) -> None:
    """Its frames only count the records of a WAL, but they show when it equals the Raft log."""
    older = replace(run, steps=tuple(map(forget_disk, run)))
    expected = [(beat.time_us, beat.event, beat.moment) for beat in History(run, member).beats]
    beats = History(older, member).beats
    assert [(beat.time_us, beat.event, beat.moment) for beat in beats] == expected


@pytest.mark.parametrize(
    "fault",
    [
        "at 0.2s unsafe_disk n1 loses 2; at 1s crash n1; at 1.2s restart n1",
        "at 1s crash n2 n3; at 1.2s force_new_cluster n1",
        "at 1s change n1 n2",
    ],
)
def test_rare_faults_are_drawn_truly(fault) -> None:
    """A disk that lies, a forced new cluster and a membership change all alter a WAL."""
    script = f"at 0 timeout n1; at 0.3s put a 1; at 0.5s put a 2; at 0.7s put a 3; {fault}"
    with warnings.catch_warnings(action="ignore"):  # of the lost writes
        run = etcd.simulate(script, duration="4s")
    film = run.play("member").film
    assert broken(film, most=12, lines=2) == []
    for step in run.between(1_000_000, run.duration_us):
        node = run.at(step.time_us).frame.nodes.n1
        check_entries(film.frame_at(step.time_us), "wal", node.wal.log)
