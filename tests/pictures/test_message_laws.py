"""Every message of a run is drawn or counted, with its true arrival.

The truth comes from the simulated network itself, not from the steps and frames that views read.
"""

import re
import warnings
from functools import cache
from random import Random
from unittest.mock import patch

import pytest
from support import run_laws, user_scripts
from support.description_laws import check_descriptions
from support.part_laws import check_parts
from support.picture_laws import broken, said, shown

from k8sedu import etcd, raft
from k8sedu.raft.sim.world import World
from k8sedu.raft.views.messages.flights import list_flights, select_message_steps
from k8sedu.stage.scenes.descriptions import join_rows
from k8sedu.stage.scenes.motion import number_at
from k8sedu.stage.verbs import draw_film
from k8sedu.trace.verbs import find_view

SEEDS = range(8)
FAULTS = (
    "crash leader until {end}",
    "isolate n3 until {end}",
    "pause n2 until {end}",
    "loss 0.2 until {end}",
    "duplication 0.3 until {end}",
    "slow_disk n1 takes 20 until {end}",
    "drop_next heartbeat from n1 to n2",
)
COMMANDS = (
    "put {key} v{n}",
    "put {key} v{n}",
    "get {key}",
    "get {key} serializable",
    "txn if version {key} = 1 then put {key} w else get {key}",
    "delete {key}",
    "watch {key}",
    "grant {n} 2",
    "keep_alive 1",
)


def generate_run(seed):
    """Even seeds give a run of Raft, and odd ones a run of etcd."""
    random = Random(seed)
    lines = ["at 0 timeout n1"]
    for fault in random.sample(FAULTS, 3):
        start = random.randrange(200, 700)
        lines.append(f"at {start} {fault.format(end=start + 250)}")
    delay_ms = (0, (1, 30), 20, (0.5, 6))[seed // 2 % 4]
    settings = {"seed": seed, "delay_ms": delay_ms, "duration": "1.2s", "size": 3 + seed % 3}
    if seed % 2 == 0:
        clients = raft.Clients(2, think_ms_min=100, think_ms_max=300, follower_reads=seed % 4 == 0)
        return raft.simulate([*lines, "at 150 x=1"], clients=clients, **settings)
    keys = random.choice([("a", "b"), *user_scripts.KEYS])
    for number in range(1, 10):
        command = random.choice(COMMANDS).format(key=random.choice(keys), n=number)
        lines.append(f"at {100 * number} {random.choice(['c1', 'kube-scheduler'])}: {command}")
    lines += [
        "at 50 c1: put a 0",
        "at 305 pause c1 until 400",
        "at 500 c1: get a",
        "at 510 crash c1",
    ]
    return etcd.simulate(lines, clients=etcd.Clients(timeout_ms=200, retries=True), **settings)


@cache
def observe_network(seed):
    """Return a run, and each message's sender, receiver, time of sending and time of ending."""
    truth = {}
    start_flight = World._start_flight
    forget = World.forget

    def note_start(world, message, *arguments):
        start_flight(world, message, *arguments)
        truth[world.sent] = [message.sender, message.receiver, world.now_us, None]

    def note_end(world, number):
        forget(world, number)
        truth[number][-1] = world.now_us

    with (
        patch.object(World, "_start_flight", note_start),
        patch.object(World, "forget", note_end),
        warnings.catch_warnings(action="ignore"),  # of a role that no member has
    ):
        return generate_run(seed), truth


def draw(run, **options):
    return draw_film(run, find_view(run, "messages", "animation"), options)


def list_arrows(frame):
    matches = (
        (re.fullmatch(r"\w+/(\d+)/arrow", name), line) for name, line in shown(frame).items()
    )
    return {int(match[1]): line for match, line in matches if match}


def count_hidden(frame):
    return sum(map(int, re.findall(r"\d+", said(frame).get("hidden", ""))))


@pytest.mark.parametrize("seed", SEEDS)
def test_the_list_has_every_message_with_its_true_times(seed):
    """Even one that no step handles, or that comes and goes between two steps."""
    run, truth = observe_network(seed)
    listed = {
        flight.number: [
            flight.sender,
            flight.receiver,
            flight.sent_us,
            flight.end_us if flight.end_us <= run.duration_us else None,
        ]
        for flight in list_flights(run)
    }
    assert listed == truth


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kinds", [("client_request", "client_reply"), ("heartbeat",)])
def test_the_selected_steps_give_the_same_messages(seed, kinds):
    """The other steps say nothing about messages of these kinds."""
    run, _ = observe_network(seed)
    steps = list(select_message_steps(run, kinds))
    assert 0 < len(steps) < len(run)
    assert list_flights(run, kinds=kinds, steps=steps) == list_flights(run, kinds=kinds)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    "options", [{}, {"start_ms": 333, "end_ms": 777, "only": "n2 n1 c1", "hide": "acks"}]
)
def test_every_message_is_drawn_or_counted(seed, options):
    """An arrow joins its own lifelines, and is in flight until exactly the time of its end."""
    run, truth = observe_network(seed)
    start_us = options.get("start_ms", 0) * 1000
    film = draw(run, **options)
    for frames in (film.frames, film.phone):
        last_turns = {frame.time_us: turn for turn, frame in enumerate(frames)}
        for frame in (frames[turn] for turn in last_turns.values()):
            frame.scene.check()
            sent = [
                number
                for number, (_, _, sent_us, end_us) in truth.items()
                if sent_us <= frame.time_us and (end_us is None or end_us >= start_us)
            ]
            arrows = list_arrows(frame)
            assert set(arrows) <= set(sent)
            assert len(arrows) + count_hidden(frame) == len(sent)
            for number, line in arrows.items():
                sender, receiver, _, end_us = truth[number]
                assert line.x1 == frame.scene.find(f"lane/{sender}/0").x1
                is_in_flight = line.dashed and line.arrow
                assert is_in_flight == (end_us is None or end_us > frame.time_us)
                has_arrived = line.x2 == frame.scene.find(f"lane/{receiver}/0").x1
                assert has_arrived == (not line.dashed)


@pytest.mark.parametrize("seed", SEEDS)
def test_each_message_but_a_heartbeat_is_seen_arriving_in_order(seed):
    """In the step of its end, its arrow is in view, and not above that of an earlier end."""
    run, truth = observe_network(seed)
    film = draw(run)
    seen_ending = set()
    for frame in film.frames:
        arrows = {n: line for n, line in list_arrows(frame).items() if not line.dashed}
        tips = sorted((truth[number][-1], line.y2) for number, line in arrows.items())
        assert [y for _, y in tips] == sorted(y for _, y in tips)
        seen_ending |= {n for n in list_arrows(frame) if truth[n][-1] == frame.time_us}
    for flight in list_flights(run):
        is_periodic = re.search('Heartbeat|MsgApp(?!.*Entries)|progress|"watch":-1', flight.line)
        assert is_periodic or flight.number in seen_ending or flight.end_us > run.duration_us


@pytest.mark.parametrize("seed", SEEDS)
def test_the_diagram_keeps_the_laws_of_all_pictures(seed):
    """Its labels are legible in each form and language, and all of them are described."""
    run, _ = observe_network(seed)
    film = draw(run, start_ms=250, end_ms=650)
    assert broken(film, most=25) == []
    check_parts(film)
    run_laws.check_pauses(film)
    # A long arrow's label comes and goes with the room for it, but is always described.
    check_descriptions(film, ignored=r"time/.*|.*/text/\d")
    for frame in film.frames:
        description = join_rows(frame.scene.description).en
        labels = (text for name, text in said(frame).items() if re.search(r"/text/\d$", name))
        assert all(text.removesuffix("…") in description for text in labels)


@pytest.mark.parametrize("seed", SEEDS[:4])
def test_the_chart_counts_every_message(seed):
    """Its title has the number of all messages that were in flight in its period."""
    run, truth = observe_network(seed)
    count = sum(sent <= 600_000 and (end or sent) >= 400_000 for _, _, sent, end in truth.values())
    title = run.plot("messages", start=400, end=600).get_title(loc="left")
    assert title.startswith(f"{count} messages")


def test_the_requests_show_when_a_delayed_write_arrives():
    """Its arrow reaches the store after 6 s, although its client has crashed meanwhile."""
    script = "at 0 timeout n1; at 1s c1: put file old; at 2s crash c1"
    number = list_flights(etcd.simulate(script), kinds=["client_request"])[0].number
    run = etcd.simulate(f"{script}; at 1s delay_message {number} by 6s", duration="8s")
    arrival_us = run.where("receive_client_request")[0].time_us
    frame = run.play("requests").film.frames[-1]
    (arrow,) = (line for name, line in shown(frame).items() if re.match("request/.*/arrow$", name))
    assert arrival_us > 7_000_000
    assert number_at(arrow.x2, frame.time_us) == pytest.approx(
        frame.scene.axis.x(arrival_us), abs=5
    )
    assert number_at(arrow.y2, 4_000_000) != number_at(arrow.y2, arrival_us)


@pytest.mark.parametrize("seed", SEEDS[1::2])
def test_the_requests_have_an_arrow_for_each_attempt_and_reply(seed):
    """Retries, lost messages and replies that come too late are among them."""
    run, _ = observe_network(seed)
    frame = run.play("requests", start=0, end="1.2s").film.frames[-1]
    requests = [
        line for name, line in shown(frame).items() if re.match(r"request/.*/arrow(/\d+)?$", name)
    ]
    commands = [line.label for line in requests if not line.label.startswith("watch")]
    attempts = [step.detail.command for step in run.where("client_request")]
    assert set(commands) == set(attempts)
    assert len(commands) >= len(attempts)  # the network duplicates some
