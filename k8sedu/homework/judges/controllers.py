"""Judges for controllers that a student has written: short stories and a search look for a run in
which the cluster ends with the wrong objects.

The student's code never runs here. The sandbox calls the student's function in every situation that
can occur, and returns a table of the resulting actions
(`k8sedu.kube.controllers.custom.every_call`). The judges run a controller that follows this table.

>>> idle = {"calls": {}, "asks": [], "steps": []}
>>> pods(shops("tea", "book", size=2), "new").fault(idle)
'ends with no Pods after `kubectl apply -f tea.yaml`, expected the Pods tea-0, tea-1'

Source: `k8sedu.kube.sim.custom`.
"""

import json
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.judging import Judge, choose_translation, shown
from k8sedu.homework.judges.pictures import open_at_end
from k8sedu.homework.judges.simulation_cache import cache_simulation
from k8sedu.kube import views
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.controllers.custom.controller import Controller, Reconcile
from k8sedu.kube.controllers.custom.known_calls import KnownCalls
from k8sedu.kube.sim import LiveCluster, find_violation
from k8sedu.kube.sim.custom.search.runs import Outcome, parse_plan_line, run
from k8sedu.kube.sim.custom.search.users import OPTIONAL_STORIES
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.film import film as kube_film
from k8sedu.language import Words
from k8sedu.trace import Trace

type Document = dict[str, Any]
type _Scripts = list[tuple[str, ...]]
SIZES = (2, 3)
"""The possible sizes of a shop."""
GAP_S = 4
"""Seconds between two commands."""
FILM_S = 6
"""Seconds for which a film continues after the last command."""
WRITES = 4
"""In the story `deleted early`, a person deletes a new shop immediately before one of the
controller's writes: before the first one, the second one, and so on up to this number.
"""
DEFINITION = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: shops.example.com
spec:
  group: example.com
  names:
    kind: Shop
    plural: shops
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size:
                type: integer
                minimum: 2
                maximum: 3
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: buckets.example.com
spec:
  group: example.com
  names:
    kind: Bucket
    plural: buckets
  scope: Cluster
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
"""
"""The CustomResourceDefinitions for Shop, and for Bucket, which stores a shop's data."""
NAME = "shop-controller"
NAMES = {"Pod": "{shop}-{number}", "Bucket": "{shop}"}
"""Kind → the names of the objects that a shop needs. If the name contains `{number}`, the number of
objects is the shop's size.
"""


def names_of(names: str, shop: Document) -> list[str]:
    """Return the names of the objects that a shop needs.

    >>> names_of("{shop}-{number}", {"metadata": {"name": "tea"}, "spec": {"size": 2}})
    ['tea-0', 'tea-1']
    """
    numbers = range(shop["spec"]["size"] if "{number}" in names else 1)
    return [names.format(shop=shop["metadata"]["name"], number=number) for number in numbers]


def _build_ownership_check(kind: str, names: str) -> Callable[[Document, Any], bool]:
    """Return a function that checks whether a shop has exactly its own objects. The function's
    docstring states this promise in words.
    """

    def has_its_objects(shop: Document, api: Any) -> bool:
        expected = names_of(names, shop)
        owned = [child["metadata"]["name"] for child in api.list(kind, owner=shop)]
        return set(owned) <= set(expected) and all(api.get(kind, name) for name in expected)

    has_its_objects.__doc__ = choose_translation(
        f"Each shop owns the expected {kind}s and no others.", f"每个商店恰好拥有应有的 {kind}。"
    )
    return has_its_objects


def shops(first: str, second: str, *, size: int) -> list[Document]:
    """Return both shops in every possible size, beginning with `size`."""
    sizes = sorted(SIZES, key=lambda shop_size: shop_size != size)
    return [_build_shop(name, shop_size) for shop_size in sizes for name in (first, second)]


def _build_shop(name: str, size: int) -> Document:
    header = {"apiVersion": "example.com/v1", "kind": "Shop", "metadata": {"name": name}}
    return {**header, "spec": {"size": size}}


def pods(given: Sequence[Document], story: str, *, names: str = "") -> Judge:
    """Return a judge that checks whether all shops have their Pods at the end of a story, and no
    other Pods exist.
    """
    return Story(_build_case("Pod", given, names), given, story)


def data(given: Sequence[Document], story: str, *, finalizer: str = "", names: str = "") -> Judge:
    """Return a judge that checks whether all shops have their buckets at the end of a story, and no
    other buckets exist. If `finalizer` is given, the judge also checks that each shop has this
    finalizer.
    """
    return Story(_build_case("Bucket", given, names, finalizer), given, story)


def never_breaks(kind: str, given: Sequence[Document], *, names: str = "") -> Judge:
    """Return a judge that searches for a run in which a controller for this kind of object fails,
    as `kube.find_violation` does.
    """
    return Search(_build_case(kind, given, names))


def search(reconcile: Reconcile, kind: str, *, names: str = "") -> Any:
    """Search for runs in which a student's own function fails, as `never_breaks` does, and return
    the shortest one as a film. Call this in a student's notebook; in the sandbox, it does nothing.
    """
    case = _build_case(kind, shops("web", "blog", size=SIZES[0]), names)
    return views.play(case.mistake_of(reconcile))


class Case(NamedTuple):
    """A task for a controller: two shops, and the objects that each shop needs."""

    kind: str
    """The kind of object that the controller creates for a shop."""
    names: str
    files: tuple[tuple[str, str], ...]
    """The manifests of two shops."""
    finalizer: str = ""
    """The finalizer that each shop should have; "" if finalizers do not matter."""
    foreign: tuple[str, ...] = ()
    """The finalizers that the first shop already has. They belong to other controllers."""

    def controller(self, reconcile: Reconcile) -> Controller:
        """Return a controller that calls this function to reconcile each shop."""
        return Controller(reconcile, DEFINITION, watches=(self.kind,), name=NAME)

    def mistake_of(self, reconcile: Reconcile) -> Trace | None:
        """Return the shortest run in which this function fails, or None if no such run is found."""
        return find_violation(
            controller=self.controller(reconcile),
            promises=[_build_ownership_check(self.kind, self.names)],
            without=OPTIONAL_STORIES,  # a table of calls knows only the given shops and their own objects
            manifest="---\n".join(text for _, text in self.files),
        )


def _build_case(kind: str, manifests: Sequence[Document], names: str, finalizer: str = "") -> Case:
    files = tuple((f"{shop['metadata']['name']}.yaml", to_text(shop)) for shop in manifests[:2])
    foreign = tuple(manifests[0]["metadata"].get("finalizers", ()))
    return Case(kind, names=names or NAMES[kind], files=files, finalizer=finalizer, foreign=foreign)


# -- stories ---------------------------------------------------------------------------------------


def _build_script(*commands: str, fault: str = "") -> tuple[str, ...]:
    """Return a script with evenly spaced commands, and optionally a fault at its start."""
    planned = tuple(f"at {1 + GAP_S * index}s {command}" for index, command in enumerate(commands))
    return (f"at 0s {fault}", *planned) if fault else planned


def _resize_and_restore(name: str, manifests: Sequence[Document]) -> list[str]:
    """Return the commands that change the size of a shop, and then restore the original size."""
    sizes = [shop["spec"]["size"] for shop in manifests if shop["metadata"]["name"] == name]
    return [_resize_command(name, size) for size in reversed(sizes)]


def _resize_command(name: str, size: int) -> str:
    return f"patch shop {name} --type=merge -p '{json.dumps({'spec': {'size': size}})}'"


FIRST_POD = "<first>"
"""Stands for the name of a shop's first Pod, which variants of the assignment change."""


def _plan_creation(name: str, _other: str, _shops: Sequence[Document]) -> _Scripts:
    return [_build_script(f"apply {name}.yaml")]


def _plan_resizing(name: str, _other: str, manifests: Sequence[Document]) -> _Scripts:
    resizes = _resize_and_restore(name, manifests)
    return [_build_script(f"apply {name}.yaml", *resizes[:count]) for count in (1, 2)]


def _plan_unseen_resizing(name: str, other: str, manifests: Sequence[Document]) -> _Scripts:
    # The controller comes back to the right number of Pods, but to the wrong ones.
    unseen = _build_script(
        f"apply {name}.yaml",
        _resize_command(name, max(SIZES)),
        f"stop {NAME} until {2 + 4 * GAP_S}s",
        f"delete pod {FIRST_POD}",
        _resize_command(name, min(SIZES)),
    )
    return [*_plan_resizing(name, other, manifests), unseen]


def _plan_two_shops(name: str, other: str, _shops: Sequence[Document]) -> _Scripts:
    create_both = (f"apply {name}.yaml", f"apply {other}.yaml")
    return [_build_script(*create_both), _build_script(*create_both, f"delete shop {name}")]


def _plan_deletion(name: str, _other: str, _shops: Sequence[Document]) -> _Scripts:
    create = f"apply {name}.yaml"
    return [_build_script(create), _build_script(create, f"delete shop {name}")]


def _plan_early_deletion(name: str, _other: str, _shops: Sequence[Document]) -> _Scripts:
    create = f"apply {name}.yaml"
    counts = range(1, WRITES + 1)
    faults = (f"before write {count} of {NAME}: delete shop {name}" for count in counts)
    return [_build_script(create), *(_build_script(create, fault=fault) for fault in faults)]


STORIES: Mapping[str, Any] = {
    "new": _plan_creation,
    "resized": _plan_resizing,
    "resized unseen": _plan_unseen_resizing,
    "two shops": _plan_two_shops,
    "deleted": _plan_deletion,
    "deleted early": _plan_early_deletion,
}
"""Name of a story → function that returns its runs, given the names of two shops and their
manifests.
"""


class Story(Judge):
    """Runs a controller while people create, change and delete shops, and checks which objects
    exist at the end.
    """

    draws_right_answers = False

    def __init__(self, case: Case, given: Sequence[Document], story: str) -> None:
        name, other_name = (shop["metadata"]["name"] for shop in given[:2])
        first_pod = names_of(case.names, given[0])[0]
        self.case = case
        self.runs = tuple(
            tuple(line.replace(FIRST_POD, first_pod) for line in lines)
            for lines in STORIES[story](name, other_name, given)
        )

    def fault(self, value: Any) -> str:
        """Name the first run that ends with the wrong objects."""
        table = table_in(value)
        if table is None:
            return _describe_invalid_table(value)
        fault, _ = _find_first_mistake(table, self.case, self.runs)
        return fault

    def picture(self, value: Any) -> str:
        """Return the run that `fault` describes as a film."""
        table = table_in(value)
        if table is None:
            return ""
        fault, number = _find_first_mistake(table, self.case, self.runs)
        return _render_film(table, self.case, self.runs[number], fault) if fault else ""


def table_in(value: Any) -> str | None:
    """Return a controller's table of actions as a string, or None if the value is not such a
    table.
    """
    is_table = type(value) is dict and set(value) == {"calls", "asks", "steps"}
    return json.dumps(value, sort_keys=True) if is_table else None


def _describe_invalid_table(value: Any) -> str:
    english = f"is {shown(value)}, expected what every_call returns"
    return choose_translation(english, f"是 {shown(value)}，应为 every_call 返回的内容")


@cache_simulation(tuple)
def _find_first_mistake(
    table: str, case: Case, runs: tuple[tuple[str, ...], ...]
) -> tuple[str, int]:
    """Return the first mistake, and the number of the run that shows it; an empty string and -1 if
    there is none.
    """
    for number, lines in enumerate(runs):
        outcome = run(case.controller(KnownCalls(json.loads(table))), lines, dict(case.files))
        if text := _describe_mistake(outcome, case):
            return text, number
    return "", -1


def _describe_mistake(outcome: Outcome, case: Case) -> str:
    """Return a message about objects that are missing or left over at the end of a run."""
    circumstance = _describe_last_event(outcome)
    remaining_shops = [
        api_object.document() for api_object in outcome.objects if api_object.KIND == "Shop"
    ]
    for finalizer in case.foreign:
        if not any(finalizer in shop["metadata"].get("finalizers", ()) for shop in remaining_shops):
            english = f"removes another controller's finalizer {finalizer} {circumstance.en}"
            return choose_translation(
                english, f"{circumstance.zh}，移除了另一个控制器的终结器 {finalizer}"
            )
    remaining_shops = [
        shop for shop in remaining_shops if not _waits_for_others(shop["metadata"], case)
    ]
    for shop in remaining_shops:
        metadata = shop["metadata"]
        name = metadata["name"]
        if metadata.get("deletionTimestamp"):
            english = f"never lets the shop {name} go away {circumstance.en}: its finalizer remains"
            return choose_translation(
                english, f"{circumstance.zh}，商店 {name} 一直不消失：它的终结器还在"
            )
        if case.finalizer and case.finalizer not in (metadata.get("finalizers") or ()):
            english = f"leaves the shop {name} without the finalizer {case.finalizer}"
            return choose_translation(english, f"没有给商店 {name} 加上终结器 {case.finalizer}")
    expected = sorted(name for shop in remaining_shops for name in names_of(case.names, shop))
    names = sorted(
        api_object.name for api_object in outcome.objects if case.kind == api_object.KIND
    )
    if names == expected:
        return ""
    actual_text = _describe_objects(case.kind, names)
    expected_text = _describe_objects(case.kind, expected)
    return choose_translation(
        f"ends with {actual_text.en} {circumstance.en}, expected {expected_text.en}",
        f"{circumstance.zh}，最后{actual_text.zh}，应为{expected_text.zh}",
    )


def _waits_for_others(metadata: Document, case: Case) -> bool:
    """Return whether a deleted shop remains only because of other controllers' finalizers."""
    is_deleted = bool(metadata.get("deletionTimestamp"))
    return is_deleted and metadata.get("finalizers") == list(case.foreign)


def _describe_objects(kind: str, names: Sequence[str]) -> Words:
    """Return the names of some objects as part of a sentence.

    >>> _describe_objects("Pod", ["tea-0", "tea-1"]).en, _describe_objects("Pod", []).en
    ('the Pods tea-0, tea-1', 'no Pods')
    """
    if not names:
        return Words(f"no {kind}s", f"没有 {kind}")
    plural = "s" if len(names) > 1 else ""
    return Words(f"the {kind}{plural} {', '.join(names)}", f"有 {kind} {'、'.join(names)}")


def _describe_last_event(outcome: Outcome) -> Words:
    """Return the last action that a person took in a run."""
    write_match = re.search(r"before write (\d+)", " ".join(outcome.lines))
    if write_match:
        return Words(
            f"if a user deletes the shop just before the controller's write {write_match[1]}",
            f"如果有人恰好在控制器第 {write_match[1]} 次写入之前删除商店",
        )
    if any(f"stop {NAME}" in line for line in outcome.lines):
        return Words(
            "if a user deletes a Pod and shrinks the shop while the controller is down",
            "如果有人在控制器停止期间删除一个 Pod 并缩小商店",
        )
    commands = [step.detail.text for step in outcome.steps if step.kind == "command"]
    last = f"kubectl {commands[-1]}".replace("apply ", "apply -f ")
    return Words(f"after `{last}`", f"执行 `{last}` 之后")


@cache_simulation(str)
def _render_film(table: str, case: Case, lines: tuple[str, ...], fault: str) -> str:
    """Repeat a run in a complete simulated cluster, and return it as a film."""
    trace = simulate_story(KnownCalls(json.loads(table)), case, lines)
    caption = choose_translation(f"Your controller {fault}.", f"你的控制器：{fault}。")
    return open_at_end(kube_film(trace), caption.replace("`", ""))


def simulate_story(reconcile: Reconcile, case: Case, lines: Sequence[str]) -> Trace:
    """Run a controller in a cluster with nodes, which an animation needs."""
    controllers = [case.controller(reconcile)]
    settings = Settings(requests_per_s=0)
    live = LiveCluster(settings, seed=0, files=dict(case.files), controllers=controllers)
    planned = [parse_plan_line(line) for line in lines]
    live.go_on(planned, until_us=planned[-1].at_us + FILM_S * 1_000_000)
    return live.trace()


def film(trace: Trace) -> str:
    """Return a run as an HTML player that opens at its wrong result."""
    return open_at_end(kube_film(trace))


# -- the search ------------------------------------------------------------------------------------


class Search(Judge):
    """Searches for a run in which a controller fails."""

    draws_right_answers = False

    def __init__(self, case: Case) -> None:
        self.case = case

    def fault(self, value: Any) -> str:
        """Name the mistake in the shortest run that shows it."""
        table = table_in(value)
        if table is None:
            return _describe_invalid_table(value)
        fault, _ = _find_shortest_failure(table, self.case)
        return fault

    def picture(self, value: Any) -> str:
        """Return the run that `fault` describes as a film."""
        table = table_in(value)
        if table is None:
            return ""
        _, html = _find_shortest_failure(table, self.case)
        return html


@cache_simulation(tuple)
def _find_shortest_failure(table: str, case: Case) -> tuple[str, str]:
    """Return the mistake that the search finds, and a film of the run that shows the mistake."""
    try:
        counterexample = case.mistake_of(KnownCalls(json.loads(table)))
    except K8sEduError as error:
        return choose_translation(f"cannot be tested: {error}", f"无法测试：{error}"), ""
    if counterexample is None:
        return "", ""
    detail = counterexample[-1].detail
    reason = choose_translation(detail.message, detail.zh).replace("**", "").rstrip(".。")
    return choose_translation(f"breaks in this run: {reason}", f"在这次运行中出错：{reason}"), film(
        counterexample
    )
