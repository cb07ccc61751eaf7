"""Borg's picture of promises and usage is to scale, names every task, and says who pays and why."""

import re
from collections import Counter
from functools import cache
from itertools import combinations

import pytest
from support.borg_cells import simulate_spike
from support.description_laws import check_scenes_differ
from support.picture_laws import broken, said, shown
from support.seeds import seeds

from k8sedu import Say, borg
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.views.live.film import LiveFilm
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect
from k8sedu.workload import Job, Machine, Resources, Workload

every_seed = pytest.mark.parametrize("seed", seeds(20, daily=3))


@cache
def film_spike(seed: int):
    return borg_film(simulate_spike(seed))


def list_settled_frames(seed: int):
    """Yield some frames of each form with their state. No machine has yet to react in them."""
    run = simulate_spike(seed)
    film = film_spike(seed)
    step_counts = Counter(step.time_us for step in run)
    for frames in (film.frames, film.phone):
        lone = [n for n in range(len(frames)) if step_counts[film.time_of(n)] == 1]
        for number in lone[:: len(lone) // 8 + 1]:
            if "chart" in shown(frames[number]):
                yield frames[number], run.at(frames[number].time_us).frame
    for frames in (film.frames, film.phone, film.lecture.frames):
        if "key/usage/text" in shown(frames[-1]):
            yield frames[-1], run[-1].frame


def read_rows(frame, state):
    """Yield each drawn machine with its resource, the pixels per unit, and its promises."""
    shapes = shown(frame)
    (resource,) = (own.removeprefix("column/") for own in shapes if own.startswith("column/"))
    for name, machine in state.machines.items():
        if bar := shapes.get(f"machine/{name}/capacity"):
            pattern = rf"machine/{re.escape(name)}/{resource}/([\w-]+/\d+)"
            matches = (re.fullmatch(pattern, own) for own in shapes)
            promises = {match[1]: shapes[match[0]] for match in matches if match}
            yield name, resource, bar.w / machine.capacity[resource], promises


def count_tasks(name: str) -> int:
    """Return how many tasks a name such as "web/0" or "web ×3" stands for."""
    match = re.fullmatch(r".+ ×(\d+)", name)
    return int(match[1]) if match else 1


@every_seed
def test_each_width_is_the_value_of_the_run(seed: int) -> None:
    """All bars share one scale, and the lower one never leaves its machine."""
    for frame, state in list_settled_frames(seed):
        shapes = shown(frame)
        rows = list(read_rows(frame, state))
        for name, resource, scale, promises in rows:
            assert scale == pytest.approx(rows[0][2])
            machine = state.machines[name]
            loads = state.more.borglets[name].loads
            lower = [
                shape
                for own, shape in shapes.items()
                if isinstance(shape, Rect)
                and own.startswith((f"machine/{name}/usage/", f"machine/{name}/reservation/"))
            ]
            used = sum(shape.w for shape in lower if "/usage/" in shape.id)
            assert used / scale == pytest.approx(sum(one.usage[resource] for one in loads.values()))
            promised = sum(block.w for block in promises.values())
            assert promised / scale == pytest.approx(machine.used.get(resource, 0))
            bar = shapes[f"machine/{name}/capacity"]
            assert all(shape.x + shape.w <= bar.x + bar.w + 1e-6 for shape in lower)
            for task, block in promises.items():
                if f"{block.id}/name" not in shapes or task not in loads:
                    continue
                limit = state.tasks[task].request[resource]
                usage = loads[task].usage[resource]
                assert block.w / scale == pytest.approx(limit)
                if usage:
                    assert shapes[f"machine/{name}/usage/{task}"].w / scale == pytest.approx(usage)
                if sum(shape.w for shape in lower) < bar.w - 1e-6:  # no margin is cut short
                    estimate = state.more.estimates.get(task)
                    reserved = estimate.reservation.get(resource, 0) if estimate else limit
                    margin = shapes.get(f"machine/{name}/reservation/{task}")
                    width = margin.w if margin else 0
                    assert width / scale == pytest.approx(max(reserved - usage, 0))


@every_seed
def test_every_task_has_a_name_or_a_named_group(seed: int) -> None:
    """The names on a row and below it count its tasks, and the other machines are counted, too."""
    for frame, state in list_settled_frames(seed):
        texts = said(frame)
        rows = list(read_rows(frame, state))
        for name, resource, _, _ in rows:
            pattern = rf"machine/{re.escape(name)}/({resource}|roster)/.+/(name|job|mixed)"
            names = [text for own, text in texts.items() if re.fullmatch(pattern, own)]
            tasks = {*state.machines[name].tasks, *state.more.borglets[name].tasks}
            assert sum(map(count_tasks, names)) == len(tasks)
            assert all(len(re.findall("[a-z]", text)) >= 2 for text in names)
        if folded := len(state.machines) - len(rows):
            assert texts["rest"].startswith(f"+{folded} more machine")


@every_seed
def test_the_last_picture_says_who_pays_and_why(seed: int) -> None:
    """Its notes count each throttled or killed task under the right cause, folded or not."""
    run = simulate_spike(seed)
    state = run[-1].frame
    film = film_spike(seed)
    for frame in (film.frames[-1], film.phone[-1], film.lecture.frames[-1]):
        places = dict.fromkeys(state.machines, "rest")
        if "key/usage/text" in shown(frame):
            places |= {name: f"machine/{name}" for name, *_ in read_rows(frame, state)}
        victims = set()
        for kill in run.where("kill"):
            cause = "over the memory limit" if kill.detail.is_over_limit else "out of memory"
            victims.add((places[kill.actor], "killed", cause, kill.detail.task))
        for name, borglet in state.more.borglets.items():
            for task, load in borglet.loads.items():
                limit = state.tasks[task].request.cpu
                if load.needs.cpu > limit:
                    victims.add((places[name], "throttled", "over the CPU limit", task))
                if load.usage.get("cpu", 0) < min(load.needs.cpu, limit):
                    victims.add((places[name], "throttled", "out of CPU", task))
        assert count_noted_tasks(frame) == Counter(victim[:3] for victim in victims)


def count_noted_tasks(frame) -> Counter:
    notes: dict[tuple[str, str], list[str]] = {}
    for own, text in said(frame).items():
        if match := re.match(r"(.+)/shortage/(\d+)", own):
            notes.setdefault((match[1], match[2]), []).append(text)
    counts = Counter()
    for (place, _), lines in notes.items():
        pattern = r"(?:there, )?(.+) (killed|throttled).*?: (out of \w+|over the \w+ limit)"
        names, fate, cause = re.match(pattern, " ".join(lines)).groups()
        for name in names.split(", "):
            rest = re.fullmatch(r"(\d+) more", name)
            counts[place, fate, cause] += int(rest[1]) if rest else count_tasks(name)
    return counts


@every_seed
def test_the_picture_is_legible_and_described(seed: int) -> None:
    """This includes the instants in which the machines react one after the other."""
    film = borg_film(simulate_spike(seed), start_ms=5_900, end_ms=6_001)
    assert broken(film, most=4, lines=2) == []
    frames = [frame for frame, _ in list_settled_frames(seed) if frame.scene.width > 700]
    check_scenes_differ([frame.scene for frame in frames], ignored="")


@every_seed
def test_a_job_has_one_color_in_both_pictures(seed: int) -> None:
    """This includes the task that the scheduler is placing. Only a loss has a color of its own."""
    frames = film_spike(seed).frames
    fills: dict[str, set[str]] = {}
    for number in range(0, len(frames), len(frames) // 24 + 1):
        for own, shape in shown(frames[number]).items():
            match = re.fullmatch(r"(?:machine/[^/]+/(?:cpu|memory)|task)/(.+)/\d+(?:/box)?", own)
            is_block = match and isinstance(shape, Rect) and not shape.dashed
            if is_block and shape.fill != "tint:grey":  # a group of several jobs
                fills.setdefault(match[1], set()).add(shape.fill)
    assert fills
    assert all(len(colors) == 1 for colors in fills.values()), fills


def overlaps(box: Rect, shape) -> bool:
    """Return whether a box overlaps another box, or contains the anchor of a label or an icon."""
    width, height = (shape.w, shape.h) if isinstance(shape, Rect) else (0, 0)
    is_across = box.x + 0.01 < shape.x + width and shape.x + 0.01 < box.x + box.w
    return is_across and box.y < shape.y + height and shape.y < box.y + box.h


@every_seed
def test_what_lies_on_a_box_has_a_higher_layer(seed: int) -> None:
    """Within a layer, a browser orders the shapes in one way for both pictures."""
    frames = film_spike(seed).frames
    pair_count = 0
    for frame in (frames[number] for number in range(0, len(frames), len(frames) // 12 + 1)):
        for row in frame.scene.shapes:
            if not (isinstance(row, Group) and row.id.startswith("machine/")):
                continue
            shapes = [shape for shape in row.shapes if isinstance(shape, Rect | Label | Icon)]
            for lower, upper in combinations(shapes, 2):
                if isinstance(lower, Rect) and overlaps(lower, upper):
                    pair_count += 1
                    assert lower.layer < upper.layer, (lower.id, upper.id)
    assert pair_count


def simulate_shop(script: str):
    """Return one machine whose memory decides, with web and two equal batch tasks."""
    size = Resources.of
    piece = size(cpu="2", memory="4Gi")
    quiet = size(cpu="1", memory="2Gi")
    web = Job("web", "ann", size(cpu="6", memory="12Gi"), 1, 200, usage=quiet)
    report = Job("report", "bob", piece, 2, 110, usage=piece)
    cell = Workload.of([Machine("m1", size(cpu="8", memory="16Gi"))], [web, report])
    quick = Estimation(startup_s=1, decay_percent=100)
    return borg.simulate(cell, script, reclamation=True, estimation=quick, duration="9s")


def test_the_lab_sums_up_the_resource_of_its_bars() -> None:
    """Its names and lines of progress also stay above the rows."""
    scene = LiveFilm.of(simulate_shop("")).document.frames[-1].scene
    shapes = {shape.id: shape for shape in scene.shapes}
    assert "column/memory" in shapes
    assert re.fullmatch(r"RAM: 20 GiB promised, [\d.]+ reserved, 10 in use", scene.title.en)
    assert shapes["running/web/0"].layer > shapes["machine/m1"].layer


def test_a_kill_shows_at_once_and_on_the_memory_bars() -> None:
    """The kill ends the throttling, leaves nothing reserved, and spares an equal priority."""
    run = simulate_shop("at 5s usage web cpu=5; at 7s usage web cpu=5 memory=10Gi")
    frame = [frame for frame in borg_film(run).frames if frame.kind == "throttle"][-1]
    (kill,) = run.where("kill")
    shapes = shown(frame)
    assert frame.time_us == kill.time_us
    assert "column/memory" in shapes
    assert f"machine/m1/reservation/{kill.detail.task}" not in shapes
    assert "newest of equal priority first" in " ".join(said(frame).values())
    heights = [float(y) for y in re.findall(r"V([\d.]+)", shapes["chart/job/web"].d)]
    full_height = max(heights) - shapes["chart/capacity"].y1
    assert (max(heights) - min(heights)) / full_height == pytest.approx(10 / 16, abs=0.01)


def test_a_machine_shows_no_wish_before_it_has_reacted() -> None:
    """At the line, web's new need would overflow the bar; then one machine follows the other."""
    size = Resources.of
    web = Job("web", "ann", size(cpu="5"), 2, 200, usage=size(cpu="2"))
    report = Job("report", "bob", size(cpu="5"), 2, 110, usage=size(cpu="5"))
    cell = Workload.of([Machine(name, size(cpu="8")) for name in ("m1", "m2")], [web, report])
    quick = Estimation(startup_s=1, decay_percent=100)
    run = borg.simulate(
        cell, "at 6s usage web 100%", reclamation=True, estimation=quick, duration="7s"
    )
    frames = [
        frame
        for frame in borg_film(run).frames
        if frame.time_us == 6_000_000 and frame.kind != "reclaim"
    ]
    amounts = [[text for own, text in said(f).items() if own.endswith("/amount")] for f in frames]
    assert amounts == [["2", "5", "2", "5"], ["5", "3 of 5", "2", "5"], ["5", "3 of 5"] * 2]


def test_a_decision_has_its_picture_only_while_a_step_is_about_it() -> None:
    """A walkthrough that shows only the machines gets their usage, even during a decision."""
    run = simulate_spike(0)
    for frame in film_spike(0).frames:
        is_decision = frame.kind in {"scan", "check", "feasibility", "scoring", "place", "refuse"}
        assert ("chart" in shown(frame)) != is_decision
    talk = run.walkthrough([Say("So.", at="feasibility", show="nodes"), Say("So.", show="filter")])
    sentences = [frame for frame in talk.film.frames if frame.is_key]
    ids = [{shape.id for shape in walk(frame.scene.shapes)} for frame in sentences]
    assert ["key/usage/text" in some for some in ids] == [True, False]
