"""Tests for the search: it catches eight wrong controllers, and does not blame the right ones."""

import os
import re
from pathlib import Path
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.host.endless_loops import LineLimit
from k8sedu.kube.api.kinds import UnknownKindError
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.custom.search.controller_search import ControllerSearch, SearchError
from k8sedu.kube.sim.custom.search.entry import prepare_users, select_built_in_promises
from k8sedu.kube.views.cluster.failures import violation
from k8sedu.sim.seeds import stream
from k8sedu.trace import Trace

FOLDER = Path(__file__).parents[3] / "custom_controllers"
SHOP = (FOLDER / "shop.yaml").read_text(encoding="utf-8")
MISTAKES = {
    "endless": ("Each of its writes notifies it", 1),
    "forgets": ("Its variables were empty again", 2),
    "half": ("Deployment web is missing in the end", 2),
    "neighbour": ("it deleted Pod web-0, which belongs to Shop web", 2),
    "overwrites": ("`spec.size: 3`, which a person has set in Shop web, is lost", 2),
    "panics": ("It took an error for an answer: request 1 failed", 2),
    "stuck": ("Shop web never goes away, because every call for it fails in line 12", 3),
    "twice": ("It acted on a cache that was 3 s old: Pod web-", 3),
}
"""Wrong controller → a part of the sentence, and the number of lines of the run."""


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_is_found_and_named(name: str) -> None:
    """The shortest run comes back, with a sentence in both languages as its last caption."""
    found = kube.find_violation(controller=FOLDER / f"wrong/{name}.py", definition=SHOP)
    assert found is not None
    part, number = MISTAKES[name]
    said = violation(found, found[-1])
    assert part in said.en.replace("**", "")
    assert said.zh.endswith("。")
    assert len(found.parameters.lines) == number
    assert found[-1].frame is not None


def hunt(name: str) -> ControllerSearch:
    """Return the search for a right controller."""
    controller = Controller.load(FOLDER / f"right/{name}.py", definition=SHOP)
    return ControllerSearch(
        controller, select_built_in_promises(()), *prepare_users(controller, "")
    )


@pytest.mark.parametrize("name", MISTAKES)
def test_a_right_controller_passes(name: str) -> None:
    """None of some plans breaks it. `make nightly` tries all, and hundreds of random ones."""
    search = hunt(name)
    plans = list(search.plans(seed=0, tries=40))
    for lines in (*plans[:3], *stream(0, name).sample(plans, 12)):
        assert search.judge(search.run(lines)) is None, lines


@pytest.mark.nightly
@pytest.mark.parametrize("name", MISTAKES)
def test_a_right_controller_passes_hundreds_of_tries(name: str) -> None:
    """No mixture of commands and faults raises a false alarm."""
    assert hunt(name).find(seed=1, tries=300) is None


def test_a_status_that_kubernetes_writes_is_not_compared() -> None:
    """Only without the faults does the new Deployment meet the ReplicaSet of the old one."""
    search = hunt("half")
    lines = (
        "at 0s restart after write 1 of shop-controller",
        "at 0s lose response 4 of shop-controller",
        f"at 0s before write 4 of shop-controller: {search.person.interruption}",
        "at 1s apply web.yaml",
        "at 1005ms delete secret web",
        "at 2005ms delete shop web",
        "at 2010ms apply web.yaml",
    )
    assert search.judge(search.run(lines)) is None


# -- functions of a notebook -----------------------------------------------------------------------


def find(function: Any, **more: Any) -> Trace | None:
    """Search for a mistake of a function, without random tries."""
    return kube.find_violation(controller=function, definition=SHOP, tries=0, **more)


def pod(name: str) -> dict[str, Any]:
    """Return the manifest of a Pod."""
    containers = [{"name": "shop", "image": "shop:1"}]
    return {"kind": "Pod", "metadata": {"name": name}, "spec": {"containers": containers}}


def one_pod(shop: dict[str, Any], api: Any) -> None:
    """Create one Pod, whatever the size of the Shop."""
    name = f"{shop['metadata']['name']}-0"
    if api.get("Pod", name) is None:
        api.create(pod(name), owner=shop)


def has_its_pods(shop: dict[str, Any], api: Any) -> bool:
    """A Shop has `size` Pods."""
    return bool(len(api.list("Pod", owner=shop)) == shop["spec"]["size"])


def test_a_student_adds_a_promise() -> None:
    """It is a function with the same arguments; the sentence quotes the first line of its
    docstring.
    """
    assert find(one_pod) is None
    found = find(one_pod, promises=has_its_pods)  # or a list of several
    assert found is not None
    assert found[-1].detail.message == "Shop web breaks the promise “A Shop has `size` Pods”."


def test_a_promise_can_be_left_out() -> None:
    """A controller that keeps its objects on purpose does not promise to clean up."""

    def keeps(shop: dict[str, Any], api: Any) -> None:
        if api.get("ConfigMap", "log") is None:
            api.create({"kind": "ConfigMap", "metadata": {"name": "log"}})

    found = find(keeps)
    assert found is not None
    assert "ConfigMap log is left, although Shop web has been deleted" in found[-1].detail.message
    found = find(keeps, without=["cleans up"])
    assert found is not None
    assert found[-1].detail.message == (
        "A person deleted ConfigMap log, and it was never created again. The controller does not"
        " watch ConfigMaps."
    )
    assert find(keeps, without=["cleans up", "repairs"]) is None
    with pytest.raises(SearchError, match="no promise 'tidy', expected one of spares others"):
        find(keeps, without=["tidy"])


def test_a_search_can_begin_with_a_manifest() -> None:
    """It replaces the example, and the second object is a copy with another name."""
    shop = "{apiVersion: example.com/v1, kind: Shop, metadata: {name: blog}, spec: {size: 0}}"
    controller = Controller(one_pod, definition=SHOP)
    files, person, other = prepare_users(controller, shop)
    assert (list(files), person.name, other.name) == (["blog.yaml", "web.yaml"], "blog", "web")
    assert other.value["spec"] == {"size": 0}
    with pytest.raises(SearchError, match="the manifest has no Shop"):
        prepare_users(controller, "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}")


@pytest.mark.parametrize(
    ("manifest", "message"),
    [
        ("hello", 'line 1: the object is "hello", expected an object'),
        ("{apiVersion: example.com/v1, kind: Shop}", "a Shop in the manifest has no name"),
        (
            "{apiVersion: example.com/v1, kind: Shop, metadata: {name: a}, spec: {size: x}}",
            "rejects the Shop to begin with.*spec.size: Invalid value",
        ),
    ],
)
def test_a_wrong_manifest_is_an_error(manifest: str, message: str) -> None:
    """Without an object, the controller is never called, and no mistake is found."""
    with pytest.raises(K8sEduError, match=message):
        find(one_pod, manifest=manifest)


def test_a_controller_also_scales_down() -> None:
    """The result depends on the object as it is, not on what it was before."""

    def only_grows(shop: dict[str, Any], api: Any) -> None:
        for number in range(shop["spec"]["size"]):
            name = f"{shop['metadata']['name']}-{number}"
            if api.get("Pod", name) is None:
                api.create(pod(name), owner=shop)

    found = find(only_grows)
    assert found is not None
    assert "Pod web-1 is still there, but a new Shop with the same" in found[-1].detail.message
    assert len(found.parameters.lines) == 2
    found = find(only_grows, without=["follows"])
    assert found is not None
    assert found[-1].detail.message == "A change was undone, but Pod web-1 is still there."
    assert len(found.parameters.lines) == 3


def test_a_change_replaces_all_pods() -> None:
    """Only the run without the change has some of the missing Pods."""

    def replaces(shop: dict[str, Any], api: Any) -> None:
        pods, size = api.list("Pod", owner=shop), str(shop["spec"]["size"])
        pods = [found for found in pods if "deletionTimestamp" not in found["metadata"]]
        if pods and all(found["metadata"]["labels"]["size"] == size for found in pods):
            return
        for found in pods:
            api.delete("Pod", found["metadata"]["name"])
        for _ in range(1 if pods else 2):
            metadata = {"generateName": "web-", "labels": {"size": size}}
            api.create({**pod(""), "metadata": metadata}, owner=shop)

    found = find(replaces)
    assert found is not None
    assert re.fullmatch(r"A change was undone, but Pod web-\w+ is gone\.", found[-1].detail.message)


def test_a_visitor_with_the_same_labels_stays() -> None:
    """A person may use the labels of a controller for something else."""

    def tidies(shop: dict[str, Any], api: Any) -> None:
        pods = [found["metadata"]["name"] for found in api.list("Pod", app="shop")]
        if "web-0" not in pods:
            labelled = pod("web-0")
            labelled["metadata"]["labels"] = {"app": "shop"}
            api.create(labelled, owner=shop)
        for name in pods:
            if name != "web-0":
                api.delete("Pod", name)

    found = find(tidies)
    assert found is not None
    assert found[-1].detail.message == (
        "While it handled Shop web, it deleted Pod visitor, which belongs to a person."
    )


def test_an_error_is_named_with_its_line() -> None:
    """A function that fails at each call needs no fault to break."""

    def fails(shop: dict[str, Any], _: Any) -> None:
        shop["spec"]["colour"] += 1

    found = find(fails)
    assert found is not None
    assert "Every call for Shop web fails in line" in found[-1].detail.message
    assert "KeyError: 'colour'" in found[-1].detail.message


def test_a_wrong_kind_is_named() -> None:
    """The search does not begin with a kind that the cluster does not serve."""
    with pytest.raises(UnknownKindError, match="'Pot'"):
        find(one_pod, watches=["Pot"])


def test_a_function_that_never_ends_is_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    """The sentence names the line, because nothing happens in the cluster meanwhile."""
    monkeypatch.setattr("k8sedu.host.endless_loops.MAX_RUN_S", 0.3)
    monkeypatch.setattr("k8sedu.kube.sim.custom.caller.LineLimit", lambda: LineLimit(10**12))

    def waits(shop: dict[str, Any], api: Any) -> None:
        while not api.list("Pod", owner=shop):
            pass

    with pytest.raises(SearchError, match=r"did not return .* it is still at line \d+"):
        find(waits)


def test_a_loop_of_requests_is_stopped() -> None:
    """Time passes in such a loop, so it is a run like others."""

    def asks(shop: dict[str, Any], api: Any) -> None:
        while api.read("Shop", shop["metadata"]["name"]):
            pass

    found = find(asks)
    assert found is not None
    assert found[-1].detail.message == "It does not stop: it has sent 1,000 requests."


def test_a_finding_can_be_run_again() -> None:
    """Its lines and files are in its parameters, so a student can look at the run in other ways."""
    controller = Controller.load(FOLDER / "wrong" / "half.py", definition=SHOP)
    found = kube.find_violation(controller=controller)
    assert found is not None
    files, lines = dict(found.parameters.files), found.parameters.lines
    again = kube.simulate(files, faults=lines, controllers=[controller], requests_per_s=0)
    assert again.steps[: len(found) - 1] == found.steps[:-1]


def test_a_run_that_cannot_be_repeated_is_refused() -> None:
    """Nobody could understand a run that ends differently each time."""

    def names(shop: dict[str, Any], api: Any) -> None:
        if not api.list("Pod", owner=shop):
            api.create(pod(f"web-{os.urandom(8).hex()}"), owner=shop)

    with pytest.raises(SearchError, match="something else in a second run"):
        find(names)
