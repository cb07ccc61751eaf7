"""`run.lab("shop")` on a cluster and on a Service."""

import pytest
from support.running_labs import Reader, check_menus, check_session, list_past
from support.shop_labs import CUSTOMERS, MANIFEST, run_cluster_shop, run_service_shop

from k8sedu import kube, puzzles, service
from k8sedu.errors import K8sEduError
from k8sedu.kube.lab.shop_picture import PAPER
from k8sedu.kube.proxy.views.shop.live import LiveShop
from k8sedu.stage.scenes.scene import walk

RUNS = pytest.mark.parametrize("make_run", [run_cluster_shop, run_service_shop])


def open_reader(run, **options) -> Reader:
    """Return a reader at the step at which the lab opens."""
    reader = Reader(run.lab("shop", **options))
    assert reader.lab.now_us == run.duration_us
    return reader


def list_pod_shapes(reader: Reader) -> list[str]:
    """Return the ids of the ready Pods on screen."""
    shapes = walk(reader.lab.film.frames[reader.lab.step].scene.shapes)
    return [shape.id for shape in shapes if shape.menu == "ready"]


@RUNS
def test_the_lab_continues_the_run_and_shows_its_script(make_run) -> None:
    """It opens running, at the end of the user's run."""
    run = make_run()
    reader = open_reader(run)
    assert reader.lab.film.script.opens_running
    assert reader.lines[-1].endswith(CUSTOMERS)
    reader.extend(2)
    assert reader.lab.trace.duration_us > run.duration_us
    assert list_past(reader.lab.trace, run.duration_us) == list_past(run, run.duration_us)


@RUNS
def test_each_menu_item_adds_a_line_or_explains(make_run) -> None:
    """Pods, nodes, the rules and the customers all have a menu."""
    reader = open_reader(make_run())
    kinds = {click["shape"].partition("/")[0] for click in reader.list_clicks()}
    assert kinds == {"pod", "node", "rules", "customers"}
    check_menus(reader.lab)
    assert not any(line.is_futile for line in reader.lab.trace.script)


@RUNS
def test_a_named_part_stays_unfolded(make_run) -> None:
    """Without its name, the EndpointSlice is not drawn."""
    for options in ({}, {"parts": "all endpoints"}):
        reader = Reader(make_run().lab("shop", **options))
        for _ in range(2):
            shapes = walk(reader.lab.film.frames[-1].scene.shapes)
            assert any(shape.id.startswith("slice") for shape in shapes) == bool(options)
            reader.extend()


@pytest.mark.parametrize("action", ["delete", "crash container"])
def test_a_cluster_heals_its_pods(action: str) -> None:
    """A Deployment replaces a deleted Pod, and a kubelet restarts a crashed container."""
    reader = open_reader(run_cluster_shop())
    victim = list_pod_shapes(reader)[0]
    assert not reader.send(action=action, shape=victim)
    reader.extend(2)
    shapes = list_pod_shapes(reader)
    assert len(shapes) == 3
    assert (victim in shapes) == (action == "crash container")


def test_the_film_of_a_cluster_is_that_of_its_run() -> None:
    """This holds after a rewind, an undo and a removed line, which all redraw only a part."""
    reader = open_reader(run_cluster_shop())
    lab = reader.lab
    reader.extend(2)
    messages = [
        {"control": "replicas", "value": 1},
        {"control": "customers", "value": 30},
        {"control": "undo"},
        {"action": "stop", "shape": "node/node-1"},
        {"control": "remove_line", "value": 3},
    ]
    for steps_back, message in enumerate(messages):
        lab.step = len(lab.film.frames) - 1 - 7 * steps_back
        assert not reader.send(**message)
    whole = LiveShop.of(lab.trace, page=PAPER).document
    assert [frame.scene for frame in lab.film.frames] == [frame.scene for frame in whole.frames]


def test_without_customers_the_cluster_is_shown() -> None:
    """The shop returns with undo."""
    reader = open_reader(run_cluster_shop())
    parts = reader.lab.film.parts
    assert not reader.send(control="remove_line", value=2)
    assert reader.lab.film.notice.en.startswith("Showing the cluster")
    assert not reader.send(control="undo")
    assert reader.lab.film.parts is parts


def test_an_autoscaler_gets_a_faster_pace() -> None:
    """`window` chooses another one."""
    run = run_cluster_shop().fork("at 5s autoscale deployment/web --max=5 --cpu-percent=80")
    assert run.lab("shop").film.script.min_slowdown == 0.2
    assert run.lab("shop", window="60s").film.script.min_slowdown == 1


@pytest.mark.parametrize("simulate", [kube.simulate, service.simulate])
def test_a_run_without_customers_has_no_shop(simulate) -> None:
    """The error names the line that is missing."""
    with pytest.raises(K8sEduError, match="customers to"):
        simulate(duration="2s").lab("shop")


def test_a_session_of_a_service_agrees_with_its_program() -> None:
    """Its film and its stored actions agree, too."""
    lines = ["affinity ClientIP", "mode ipvs lc", "connections 4", "crash web-1", "mode userspace"]
    check_session(lambda: run_service_shop().lab("shop"), lines)


@pytest.mark.parametrize(
    ("control", "value"),
    [
        ("scale", 5),
        ("customers", 9),
        ("affinity", "ClientIP"),
        ("connections", 2),
        ("mode", "ipvs sh"),
    ],
)
def test_a_control_of_a_service_is_a_line(control: str, value) -> None:
    """No control starts the run over, and each shows its new value."""
    reader = open_reader(run_service_shop())
    assert not reader.send(control=control, value=value)
    assert len(reader.lines) == 2
    assert {offer.id: offer for offer in reader.lab.film.controls}[control].value == value


def test_a_puzzle_judges_controls_and_edits() -> None:
    """The trial gets the edited file."""
    puzzle = puzzles.Puzzle(
        "Get through the rush",
        start=run_cluster_shop(),
        goal=puzzles.lost_customers(percent=True).at_most(1),
        trials=[puzzles.Trial("the rush", CUSTOMERS.replace("18/s", "45/s"), "8s")],
        design=["scale", "apply", "patch"],
        settle="5s",
        view="shop",
    )
    lab = puzzle.lab()
    lab.press("replicas", value=2)
    assert not lab.verdict.is_solved
    lab.press("edit", value=MANIFEST.replace("replicas: 3", "replicas: 12"))
    assert lab.verdict.is_solved
