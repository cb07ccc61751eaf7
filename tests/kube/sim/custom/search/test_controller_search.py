"""Tests for the search with controllers as people write them: they wait for Pods, Deployments and
Jobs, and note addresses and passwords. The search accepts each, and names a small mistake in it.
"""

import runpy
from pathlib import Path

import pytest

from k8sedu import kube
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.custom.search.controller_search import ControllerSearch, Finding
from k8sedu.kube.sim.custom.search.entry import film, prepare_users, select_built_in_promises
from k8sedu.kube.sim.custom.search.own_promises import make_custom_promise
from k8sedu.sim.seeds import stream

FOLDER = Path(__file__).parents[3] / "custom_controllers"
NAMES = sorted(file.stem for file in (FOLDER / "operators").glob("*.py"))
MISTAKES = {
    "counter: counts only after a change": (
        "    ready = [pod for pod in pods.values()",
        '    if shop.get("status", {}).get("observedGeneration") == shop["metadata"]["generation"]:\n'
        "        return\n    ready = [pod for pod in pods.values()",
        "Shop web breaks the promise “All Pods are ready, and the status says so”.",
    ),
    "website: trusts its first write": (
        'image_of(deployment) != containers[0]["image"]',
        "is_new",
        "A person changed `spec.template.spec.containers[0].image` of Deployment web to 'shop:2', "
        "and it was never set back to 'shop:1'.",
    ),
    "website: does not watch": (
        '"ConfigMap", "Deployment", "Service"]',
        '"ConfigMap", "Service"]',
        "It was not called when Deployment web changed, because `watches` lacks Deployment. "
        "Shop web breaks the promise “The Shop is open, and its Service has all Pods”: services"
        ' "web" not found.',
    ),
    "website: compares with defaults": (
        'image_of(deployment) != containers[0]["image"]',
        'deployment["spec"] != wanted',
        "Shop web breaks the promise “The Shop is open, and its Service has all Pods”: services"
        ' "web" not found.',
    ),
    "rolling: only upgrades": (
        '        if pods[each]["spec"]["containers"][0]["image"] != image:\n',
        '        if pods[each]["spec"]["containers"][0]["image"] < image:\n',
        'A person set `spec.version` to "1", and the controller did not follow. '
        "`spec.containers[0].image` of Pod web-0 is still 'shop:2', but for a new Shop with the "
        "same spec it is 'shop:1'.",
    ),
    "database: takes all disks": (
        '"PersistentVolumeClaim", shop=name',
        '"PersistentVolumeClaim"',
        "While it handled Shop web, it deleted PersistentVolumeClaim data-blog-0, which belongs"
        " to Shop blog.",
    ),
    "database: one check for two objects": (
        "    if servers is None:\n        servers",
        "        servers",
        "It restarted after it had created Secret web. Every call for Shop web fails in line "
        "35: TypeError: 'NoneType' object is not subscriptable.",
    ),
    "migration: random names": (
        '{"name": name}, "spec"',
        '{"generateName": name}, "spec"',
        "Each of its writes notifies it, and it writes again. It does not stop: 75 writes in "
        "0.36 s.",
    ),
    "migration: notes too early": (
        "        api.create(manifest, owner=shop)\n",
        "        api.status(shop, migrated=version)\n        api.create(manifest, owner=shop)\n",
        "It restarted after it had changed the status of Shop web. Job web-to-1 is missing in "
        "the end, unlike in a run without faults.",
    ),
    "peers: only adds": (
        'config["data"] != data',
        'len(config["data"]["peers"]) < len(data["peers"])',
        "Shop web breaks the promise “The ConfigMap has the address of the Pod on each node”.",
    ),
}
"""A controller and its mistake → the right code, the wrong code, and what the search says."""
LONG = ("website: trusts its first write", "migration: random names")


def plant(mistake: str, folder: Path) -> Path:
    """Write a copy of a controller with this mistake."""
    file = folder / f"{mistake.partition(':')[0]}.py"
    right, wrong, _ = MISTAKES[mistake]
    source = (FOLDER / "operators" / file.name).read_text(encoding="utf-8")
    assert source.count(right) == 1
    file.write_text(source.replace(right, wrong), encoding="utf-8")
    return file


def hunt(name: str, folder: Path = FOLDER / "operators") -> ControllerSearch:
    """Return the search for a controller, with its own promise."""
    file = folder / f"{name}.py"
    controller = Controller.load(file, definition=FOLDER / "shop.yaml")
    promises = (
        *select_built_in_promises(()),
        make_custom_promise(runpy.run_path(str(file))["promise"]),
    )
    return ControllerSearch(controller, promises, *prepare_users(controller, ""))


@pytest.mark.parametrize("name", NAMES)
def test_a_right_controller_passes(name: str) -> None:
    """None of some plans breaks it; `make nightly` tries all, and fifty random ones."""
    search = hunt(name)
    plans = list(search.plans(seed=0, tries=20))
    for lines in (*plans[:2], *stream(0, name).sample(plans, 4)):
        assert search.judge(search.run(lines)) is None, lines


LATE = "at 0s delay notifications to shop-controller about {} by 5s"
PATCH = """at {}ms patch shop web --type=merge -p '{{"spec":{{{}}}}}'"""
HARMLESS = {
    "counter: its Pods are on other nodes": (
        "at 0s restart after write 1 of shop-controller",
        "at 1005ms apply web.yaml",
        PATCH.format(1210, '"size":3'),
        "at 1215ms apply blog.yaml",
    ),
    "database: its next attempt is after the end": (
        "at 0s delay lists to shop-controller by 3s",
        "at 1s apply web.yaml",
        PATCH.format(4000, '"version":"2"'),
        "at 4005ms apply web.yaml",
        PATCH.format(5005, '"size":3'),
        "at 6005ms delete statefulset web",
    ),
    "rolling: it is still replacing Pods at the end": (
        LATE.format("Shop"),
        LATE.format("Pod"),
        "at 1s apply web.yaml",
        PATCH.format(5200, '"size":3'),
        PATCH.format(6200, '"version":"2"'),
    ),
    "website: its ConfigMap has another resourceVersion": (
        LATE.format("Deployment"),
        "at 1s apply web.yaml",
        PATCH.format(4005, '"version":"2"'),
        "at 7005ms delete deployment web",
        "at 7010ms apply web.yaml",
    ),
}


@pytest.mark.parametrize("case", HARMLESS)
def test_a_harmless_difference_is_not_a_mistake(case: str) -> None:
    """A right controller is not blamed for what Kubernetes chooses, or for being slow."""
    search = hunt(case.partition(":")[0])
    assert search.judge(search.run(HARMLESS[case])) is None


def test_late_notifications_are_named(tmp_path: Path) -> None:
    """The whole search exposes this mistake without a fault, but a stale cache exposes it, too."""
    plant("website: trusts its first write", tmp_path)
    search = hunt("website", tmp_path)
    lines = (LATE.format("Deployment"), "at 1s apply web.yaml", PATCH.format(4000, '"version":"2"'))
    outcome = search.run(lines)
    ending = film(search, Finding(outcome, search.judge(outcome)))[-1]
    assert ending.detail.message.replace("**", "") == (
        "Notifications about each Deployment came 5 s late. In the end, "
        "`spec.template.spec.containers[0].image` of Deployment web is 'shop:1', but without "
        "faults it is 'shop:2'. Both runs should end alike."
    )


def test_a_controller_sees_the_fields_of_a_real_server() -> None:
    """A new StatefulSet has a status, but no `readyReplicas` while no Pod is ready."""

    def reconcile(shop, api):
        if api.get("StatefulSet", "web") is None:
            raise ValueError(api.create(servers_of("web", 1), owner=shop)["status"])

    servers_of = runpy.run_path(str(FOLDER / "operators" / "database.py"))["servers_of"]
    controller = Controller(reconcile, definition=FOLDER / "shop.yaml")
    outcome = ControllerSearch(controller, (), *prepare_users(controller, "")).run(
        ("at 1s apply web.yaml",)
    )
    failed = next(step for step in outcome.steps if step.kind == "failed")
    assert failed.detail.error == "ValueError: {'replicas': 0, 'availableReplicas': 0}"


@pytest.mark.nightly
@pytest.mark.parametrize("name", NAMES)
def test_a_right_controller_passes_the_whole_search(name: str) -> None:
    """No mixture of commands and faults raises a false alarm."""
    assert hunt(name).find(seed=1, tries=50) is None


@pytest.mark.parametrize(
    "mistake",
    [pytest.param(name, marks=[pytest.mark.nightly] * (name in LONG)) for name in MISTAKES],
)
def test_a_small_mistake_is_named(mistake: str, tmp_path: Path) -> None:
    """The sentence names the cause and the consequence."""
    file = plant(mistake, tmp_path)
    *_, said = MISTAKES[mistake]
    promise = runpy.run_path(str(file))["promise"]
    found = kube.find_violation(controller=file, definition=FOLDER / "shop.yaml", promises=promise)
    assert found is not None
    assert found[-1].detail.message.replace("**", "") == said
