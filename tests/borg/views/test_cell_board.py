"""Borg's rows say who is where and why: names, bands, attributes, spreading and reclamation."""

import re
from random import Random

import pytest
from support.picture_laws import broken, said, shown

from k8sedu import borg
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.views.schedule import film as borg_film
from k8sedu.trace import Frozen, Trace
from k8sedu.workload import Job, Machine, Resources, Workload

SIZE = Resources.of(cpu="8", memory="16Gi")


def simulate_mix(seed: int) -> Trace:
    """Return a run with small and large tasks of all bands, of which one job needs an SSD."""
    rng = Random(seed)
    machines = [
        Machine(
            f"m{n}", SIZE, Frozen(rack=f"r{n // 2}", os="x", **({"ssd": "yes"} if n % 2 else {}))
        )
        for n in range(rng.randint(3, 6))
    ]
    jobs = [
        Job(name, "ann", Resources(rng.choice((400, 1_000, 4_000))), 2, priority, 600 * place)
        for place, (name, priority) in enumerate({"a": 0, "b": 110, "c": 200, "d": 400}.items())
    ]
    jobs[2] = jobs[2]._replace(constraints=Frozen(ssd="yes"))
    return borg.simulate(Workload.of(machines, jobs), seed=seed, duration="3s")


@pytest.mark.parametrize("seed", range(3))
def test_the_part_nodes_shows_the_present(seed: int) -> None:
    """From the moment of a placement, each row has exactly the tasks of its machine."""
    run = simulate_mix(seed)
    frames = [frame for frame in run.play(parts="nodes").film.frames if frame.kind == "place"]
    for step, frame in zip(run.where("place"), frames, strict=True):
        blocks = {own for own in shown(frame) if re.fullmatch(r"machine/m\d/cpu/\w/\d", own)}
        machines = step.frame.machines.items()
        assert blocks == {
            f"machine/{name}/cpu/{task}" for name, one in machines for task in one.tasks
        }


@pytest.mark.parametrize("seed", range(3))
def test_the_last_picture_names_jobs_bands_and_attributes(seed: int) -> None:
    """Each band has its own pattern, and an attribute that decides nothing is left out."""
    run = simulate_mix(seed)
    film = borg_film(run)
    texts = said(film.frames[-1])
    shapes = shown(film.frames[-1])
    keys = {"a": "best effort", "b": "batch", "c": "prod", "d": "monitor"}

    def read_pattern(own: str) -> str:
        return getattr(shapes.get(f"{own}/pattern"), "d", "")[:6]

    assert len({read_pattern(f"key/{band}") for band in keys.values()}) == 4
    for name, machine in run[-1].frame.machines.items():
        row = f"machine/{name}"
        words = " ".join(text for own, text in texts.items() if own.startswith(row))
        assert set(re.findall(r"\b[a-d]\b", words)) == {task[0] for task in machine.tasks}
        assert texts[f"{row}/attribute/ssd"] == machine.attributes.get("ssd", "–")
        assert texts[f"{row}/attribute/rack"] == machine.attributes.rack
        for task in machine.tasks:
            assert read_pattern(f"{row}/cpu/{task}") == read_pattern(f"key/{keys[task[0]]}")
    assert "column/attribute/os" not in texts
    assert broken(film, most=2, lines=2) == []


@pytest.mark.parametrize(("priority", "protects"), [(200, True), (110, True), (200, False)])
def test_spreading_is_named_only_where_it_decides(priority: int, protects: bool) -> None:
    """A batch job is packed onto one machine, and so is a prod job without its protection."""
    job = Job("web", "ann", Resources.of(cpu="2", memory="4Gi"), 2, priority)
    run = borg.simulate(
        Workload.of([Machine("m1", SIZE), Machine("m2", SIZE)], [job]),
        duration="1s",
        protect_prod=protects,
    )
    frames = [frame for frame in borg_film(run).frames if frame.kind in {"place", "end"}]
    spreads = protects and priority == 200
    assert ["spread" in frame.scene.caption.en for frame in frames] == [False, spreads, spreads]


@pytest.mark.parametrize("machines", [1, 7, 13])
def test_a_batch_task_is_examined_against_reservations(machines: int) -> None:
    """The batch task waits until prod's reservation has fallen, and then fits beside that."""
    zone = "topology.kubernetes.io/zone"
    fleet = [Machine(f"m{n}", SIZE, Frozen({zone: "europe-west1-b"})) for n in range(machines)]
    jobs = [
        Job("web", "ann", Resources(7_000), machines, 200, constraints=fleet[0].attributes),
        Job("scan", "bob", Resources(2_000), 1, 110),
    ]
    estimation = Estimation(startup_s=2, decay_percent=50)
    run = borg.simulate(
        Workload.of(fleet, jobs), seed=1, duration="9s", reclamation=True, estimation=estimation
    )
    film = borg_film(run)
    last = run[-1].frame
    bar = f"machine/{last.tasks['scan/0'].machine}/cpu"
    landed = shown([frame for frame in film.frames if frame.kind == "place"][-1])
    borrower = landed[f"{bar}/scan/0"]
    assert borrower.x + borrower.w <= landed[bar].x + landed[bar].w
    assert said(next(frame for frame in film.frames if frame.kind == "scoring"))[
        "key/box: limit/text"
    ]
    assert "key/box: reservation/text" in landed
    captions = {frame.kind: frame.scene.caption.en for frame in film.frames}
    assert all("reclaim" in captions[kind] for kind in ("reclaim", "place", "end"))
    assert broken(film, most=2, lines=2) == []


def read_ending(*jobs: Job) -> tuple[str, dict[str, str]]:
    """Return the last caption and the last labels of a run on one machine."""
    workload = Workload((Machine("m1", SIZE, {"arch": "arm"}),), jobs)
    frame = borg_film(borg.simulate(workload, duration="3s")).frames[-1]
    return frame.scene.caption.en, said(frame)


@pytest.mark.parametrize(
    ("priority", "expected"),
    [
        (0, "proxy/0 waits: constraint not met (1 machine)."),
        (200, "video/0 waits: too little cpu (1 machine)."),
    ],
)
@pytest.mark.filterwarnings("ignore")  # neither job fits on the empty machine
def test_the_last_caption_is_about_the_task_in_the_picture(priority: int, expected: str) -> None:
    """It does not matter which task was refused last."""
    caption, texts = read_ending(
        Job("proxy", "ann", Resources(1_000), 1, 110, constraints={"arch": "x86"}),
        Job("video", "bob", Resources(9_000), 1, priority, 1_000),
    )
    assert caption == expected
    assert any(text.startswith(f"{caption.split()[0]} needs") for text in texts.values())


@pytest.mark.parametrize(
    ("tasks", "note"),
    [(1, "web/0 preempts test/"), (2, "web ×2 preempt test ×2 on m1: priority 200 > 0")],
)
def test_the_ending_counts_all_victims_that_wait(tasks: int, note: str) -> None:
    """The number beside their band is labeled as a priority."""
    _, texts = read_ending(
        Job("test", "ann", Resources(4_000), 2, 0),
        Job("web", "bob", Resources(4_000), tasks, 200, 1_500),
    )
    assert texts["history/1/text/0"].startswith(note)
    assert texts["queue/best effort/aside"] == "priority 0"


@pytest.mark.parametrize(("running", "rule"), [(200, "250 can't preempt 200"), (400, "")])
def test_the_rule_of_the_production_band_gives_both_priorities(running: int, rule: str) -> None:
    """A monitoring task is prod, too, but it is safe because of its higher priority."""
    _, texts = read_ending(
        Job("table", "ann", Resources(5_000), 1, running),
        Job("ads", "bob", Resources(6_000), 1, 250, 1_500),
    )
    assert texts["machine/m1/verdict"].partition("production band: ")[2] == rule


@pytest.mark.parametrize("seed", range(3))
def test_narrow_blocks_are_named_by_their_jobs(seed: int) -> None:
    """A job has its name on its blocks or in the roster, and no label is a bare letter."""
    rng = Random(seed)
    names = ("frontend", "indexer", "crawler")
    jobs = [Job(name, "ann", Resources(rng.randint(500, 900)), rng.randint(1, 3)) for name in names]
    _, texts = read_ending(*jobs)
    labels = [text for own, text in texts.items() if re.match("machine/m1/(cpu|roster)/", own)]
    assert all(len(re.findall("[a-z]", text)) >= 3 for text in labels)
    assert all(name in " ".join(labels) for name in names)


def test_narrow_neighbors_share_one_label() -> None:
    """It counts them, so the roster has nothing to add."""
    _, texts = read_ending(Job("indexer", "ann", Resources(1_000), 4))
    assert texts["machine/m1/cpu/indexer/0/job"] == "indexer ×4"
    assert not any("/roster/" in own for own in texts)
