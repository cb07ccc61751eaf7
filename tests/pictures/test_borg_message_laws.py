"""Each arrow in Borg's sequence diagram is a message of the run, and no message is missing.

The truth comes from the steps and frames of the run itself, and not from the observer.
"""

import re
from collections import Counter
from functools import cache
from random import Random

import pytest
from support import run_laws
from support.description_laws import check_descriptions
from support.part_laws import check_parts
from support.picture_laws import broken, said, shown

from k8sedu import borg
from k8sedu.borg.sim.machines import COMMAND_DELAY_US
from k8sedu.borg.sim.message_log import list_messages
from k8sedu.stage.verbs import draw_film
from k8sedu.trace.verbs import find_view
from k8sedu.workload import Job, Machine, Resources, Workload

SEEDS = range(8)
FAULTS = (
    "crash master",
    "crash m1 until {end}",
    "isolate m2 until {end}",
    "crash scheduler until {end}",
    "partition b1 b2 | b3 b4 b5 until {end}",
    "cancel logs",
    "submit late cpu=3 priority=400",
    "submit more tasks=2 cpu=1 priority=200",
)
EVERYTHING = {"only": "user scheduler master shards m1 m2 m3", "parts": "all, routine"}


@cache
def generate_run(seed):
    random = Random(seed)
    machines = [Machine(f"m{number}", Resources.of(cpu="4")) for number in (1, 2, 3)]
    jobs = [
        Job("web", "shop", Resources.of(cpu="2"), tasks=2, priority=200),
        Job("logs", "ann", Resources.of(cpu="1"), tasks=6, priority=110, duration_ms=9_000),
    ]
    lines = []
    for fault in random.sample(FAULTS, 4):
        start = random.randrange(400, 7_000)
        lines.append(f"at {start} {fault.format(end=start + 10_000)}")
    settings = {"seed": seed, "duration": "22s", "fetch_every_ms": (0, 3_000)[seed % 2]}
    return borg.simulate(Workload.of(machines, jobs), lines, **settings)


def draw(run, **options):
    return draw_film(run, find_view(run, "messages", "animation"), options)


def list_arrows(frame):
    matches = (
        (re.fullmatch(r"\w+/(\d+)/arrow", name), line) for name, line in shown(frame).items()
    )
    return {int(match[1]): line for match, line in matches if match}


def find_lane(frame, x):
    """A lost arrow stops short, so this takes the nearest lifeline."""
    lanes = {name: line for name, line in shown(frame).items() if re.fullmatch(r"lane/\w+/0", name)}
    return min(lanes, key=lambda name: abs(lanes[name].x1 - x)).split("/")[1]


@cache
def read_ended_arrows(seed):
    """Return each arrow as it is drawn when it ends: time, sender, receiver, text, and if lost."""
    arrows = {}
    for frame in draw(generate_run(seed), **EVERYTHING).frames:
        for number, line in list_arrows(frame).items():
            if not (line.dashed and line.arrow) and number not in arrows:
                ends = find_lane(frame, line.x1), find_lane(frame, line.x2)
                text = line.label.en.partition(": ")[2]
                arrows[number] = frame.time_us, *ends, text, line.dashed
    return list(arrows.values())


def select_arrows(seed, pattern):
    return Counter(arrow for arrow in read_ended_arrows(seed) if re.match(pattern, arrow[3]))


@pytest.mark.parametrize("seed", SEEDS)
def test_an_order_follows_each_commit_after_the_models_delay(seed):
    """It is lost exactly if its machine does not answer. A duplicate is stopped at once."""
    run = generate_run(seed)
    orders = Counter()
    for step in run:
        verb = {"place": "start", "preempt": "stop", "delete": "stop"}.get(step.kind)
        if verb and (machine := step.detail.machine):
            end_us = step.time_us + COMMAND_DELAY_US
            is_lost = not run.at_ms(end_us / 1000).frame.more.borglets[machine].answers
            orders[end_us, "master", machine, f"{verb} {step.detail.task}", is_lost] += 1
        elif step.kind == "kill_duplicate":
            orders[step.time_us, "master", step.actor, f"stop {step.detail.task}", False] += 1
    assert select_arrows(seed, "start|stop") == orders != Counter()


@pytest.mark.parametrize("seed", SEEDS)
def test_a_round_polls_each_borglet_and_adds_up_to_its_step(seed):
    """All of it happens in the instant of the step."""
    run = generate_run(seed)
    polls = Counter()
    lines = Counter()
    for step in run.where("poll"):
        for machine, borglet in step.frame.more.borglets.items():
            polls[step.time_us, "shards", machine, "poll", not borglet.answers] += 1
        lines[step.time_us, "shards"] += sum(
            shard["lines"] for shard in step.detail.shards.values()
        )
        lines[step.time_us, "master"] += step.detail["lines"]
    assert select_arrows(seed, "poll") == polls
    drawn_lines = Counter()
    for time_us, sender, receiver, text, _ in select_arrows(seed, "full state|changes").elements():
        drawn_lines[time_us, receiver] += int(re.search(r"\d+", text)[0])
        assert receiver == "master" or polls[time_us, "shards", sender, "poll", False]
    assert drawn_lines == lines


@pytest.mark.parametrize("seed", SEEDS)
def test_each_commit_has_its_request_and_each_fetch_its_update(seed):
    """Nothing reaches a master while the frames have none."""
    run = generate_run(seed)
    requests = list(select_arrows(seed, "submit|cancel|put"))
    for time_us, sender, receiver, text, is_lost in requests:
        assert (sender, receiver) == ("scheduler" if text.startswith("put") else "user", "master")
        assert is_lost or run.at_ms(time_us / 1000).frame.more.ready
    texts = {"submit": "submit {job}$", "place": "put {task} on {machine}"}
    texts |= {"reject_stale": texts["place"], "delete": "cancel"}
    for step in (step for step in run if step.kind in texts):
        pattern = texts[step.kind].format(**step.detail)
        assert any(
            time_us < step.time_us and re.match(pattern, text) and not is_lost
            for time_us, _, _, text, is_lost in requests
        )
    for step in run.where("no_master"):
        assert (step.time_us, "user", "master", f"submit {step.detail.job}", True) in requests
    updates = [
        (time_us, sender, receiver, int(text.split()[1]))
        for time_us, sender, receiver, text, _ in select_arrows(seed, "state").elements()
    ]
    fetches = run.where("fetch")
    assert updates == [
        (step.time_us, "master", "scheduler", step.detail.pending) for step in fetches
    ]


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    "options",
    [{}, {"start_ms": 512, "end_ms": 15_000, "only": "master shards m2", "hide": "updates"}],
)
def test_every_message_is_drawn_or_counted(seed, options):
    """Without their own lifeline, the link shards forward by a sign and not by an arrow."""
    run = generate_run(seed)
    start_us = options.get("start_ms", 0) * 1000
    messages = [
        message
        for message in list_messages(run)
        if message.ended.time_us >= start_us and (options or message.kind != "forward")
    ]
    film = draw(run, **options)
    for frames in (film.frames, film.phone):
        for frame in {frame.time_us: frame for frame in frames[1:]}.values():
            hidden_count = sum(map(int, re.findall(r"\d+", said(frame).get("hidden", ""))))
            sent_count = sum(message.sent.time_us <= frame.time_us for message in messages)
            assert len(list_arrows(frame)) + hidden_count == sent_count


@pytest.mark.parametrize("seed", SEEDS)
def test_the_masters_lifeline_names_the_working_master(seed):
    """Its head is filled exactly while the cell has one."""
    run = generate_run(seed)
    for frame in {frame.time_us: frame for frame in draw(run).frames[1:]}.values():
        ready = run.at_ms(frame.time_us / 1000).frame.more.ready
        assert (shown(frame)["lane/master/box"].fill == "blue") == bool(ready)
        assert said(frame)["lane/master/name"].endswith(ready)


def test_six_borglets_fit_a_phone():
    """That is the default cell."""
    assert broken(draw(borg.simulate(duration="3s"), start_ms=1_900), most=8) == []


@pytest.mark.parametrize("seed", SEEDS[:4])
def test_the_diagram_keeps_the_laws_of_all_pictures(seed):
    """Its labels are legible in each form and language, and all of them are described."""
    film = draw(generate_run(seed))
    assert broken(film, most=20) == []
    check_parts(film)
    run_laws.check_pauses(film)
    check_descriptions(film, ignored=r"time/.*|.*/text/\d")
