"""The entry point of the search, which takes a controller and returns a run in which it fails.

A *promise* is a property of every correct controller, and a *breach* is its violation. A `Person`
has the commands of a simulated user, and the *subjects* are the objects of the controller's kind.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from k8sedu.errors import choices
from k8sedu.host.progress import doing
from k8sedu.kube.api import manifest as manifests
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.controllers.custom.controller import Controller, Reconcile
from k8sedu.kube.sim.custom.search.controller_search import ControllerSearch, Finding, SearchError
from k8sedu.kube.sim.custom.search.examples import changes, example
from k8sedu.kube.sim.custom.search.own_promises import Predicate, make_custom_promise
from k8sedu.kube.sim.custom.search.plans import Person, Story
from k8sedu.kube.sim.custom.search.promises import PROMISES, Promise
from k8sedu.kube.sim.custom.search.runs import SmallRun
from k8sedu.kube.sim.custom.search.sentences import explain_breach
from k8sedu.kube.sim.custom.search.users import OPTIONAL_STORIES
from k8sedu.kube.sim.custom.small_cluster import SMALL
from k8sedu.language import Words
from k8sedu.limits import REPETITIONS, check_numbers
from k8sedu.trace import Frozen, Step, Trace

type ControllerSource = Controller | Reconcile | str | Path
NAMES = ("web", "blog")
"""The names of the two objects that people create."""
SEARCHING = Words("Searching for a mistake", "正在查找错误")
SHOWN_WRITES = 12
"""How many writes of an endless loop a film shows."""
LONGEST_WHOLE_US = 120_000_000
"""The longest run that is repeated in a whole cluster, where waiting is not free."""


def find_mistake(
    given: ControllerSource,
    *,
    definition: str | Path = "",
    watches: Sequence[str] | None = None,
    promises: Predicate | Iterable[Predicate] = (),
    without: Iterable[str] = (),
    seed: int = 0,
    tries: int = 20,
    manifest: str = "",
) -> Trace | None:
    """Return the shortest run in which a controller breaks a promise, or None.

    Raises:
        ControllerError, ManifestError, SearchError, UnknownKindError: the controller or an argument
            is not valid.
    """
    check_numbers(seed=seed)
    REPETITIONS.check("tries", tries)
    controller = controller_of(given, definition, watches)
    predicates = (promises,) if callable(promises) else promises
    left_out = (without,) if isinstance(without, str) else tuple(without)
    all_promises = (*select_built_in_promises(left_out), *map(make_custom_promise, predicates))
    search = ControllerSearch(
        controller, all_promises, *prepare_users(controller, manifest), without=left_out
    )
    with doing(SEARCHING), search.watchdog.on_duty():
        _check_created(search)
        finding = search.find(seed=seed, tries=tries)
        if finding is None:
            return None
        _check_repeatable(search, finding)
        return film(search, finding)


def _check_created(search: ControllerSearch) -> None:
    """Make sure that people can create the first object. Otherwise, the controller is never called,
    and the search finds no mistake.

    Raises:
        SearchError: the API server rejects the object.
    """
    outcome = search.run_baseline(Story((search.person.create,)).lines())
    if not any(outcome.is_subject(write.object) for write in outcome.writes):
        answer = next(step for step in outcome.steps if step.kind == "answer")
        raise SearchError(
            f"the API server rejects the {search.controller.kind} to begin with, expected a valid one"
            f" in `manifest`: {answer.detail.problem}"
        )


def _check_repeatable(search: ControllerSearch, finding: Finding) -> None:
    """Run a finding a second time, to make sure that the result is the same.

    Raises:
        SearchError: the second run is different.
    """
    rerun = search.run(finding.outcome.lines)
    if (rerun.steps, rerun.objects) != (finding.outcome.steps, finding.outcome.objects):
        raise SearchError(
            "the function did something else in a second run of the same events, expected the same"
            " again. Import modules such as random and time at the top of its file, and read"
            " nothing from outside the cluster"
        )


def controller_of(
    given: ControllerSource, definition: str | Path, watches: Sequence[str] | None
) -> Controller:
    """Return a controller, from a function or the path of a file."""
    settings: dict[str, Any] = {} if watches is None else {"watches": watches}
    if definition:
        settings["definition"] = definition
    if isinstance(given, Controller):
        return given.replaced(**settings) if settings else given
    if isinstance(given, str | Path):
        return Controller.load(given, **settings)
    return Controller(given, **settings)


def select_built_in_promises(without: Iterable[str]) -> tuple[Promise, ...]:
    """Return all built-in promises except those named in `without`.

    Raises:
        SearchError: there is no such promise.
    """
    names = (without,) if isinstance(without, str) else tuple(without)
    for name in names:
        if name not in (valid_names := (*PROMISES, *OPTIONAL_STORIES)):
            raise SearchError(f"there is no promise {name!r}{choices(valid_names, nothing='')}")
    return tuple(promise for name, promise in PROMISES.items() if name not in names)


def prepare_users(controller: Controller, manifest: str) -> tuple[dict[str, str], Person, Person]:
    """Return the manifests of two objects, and the commands that people can run on each.

    Args:
        controller: the controller, with the definition of its kind.
        manifest: the objects to begin with; "" for an example that the schema allows.
    """
    cluster = SmallRun(SMALL, seed=0, controllers=[controller], frames=False).cluster
    cls = cluster.kind(controller.kind)
    for kind in controller.watches:
        cluster.kind(kind)  # raises if the kind is unknown
    resource = cluster.catalog.of_kind(cls.API_VERSION, cls.KIND)
    assert resource is not None, "the cluster has the controller's kind"
    schema = (resource.schema.get("properties") or {}).get("spec") or {}
    manifests.load(manifest, strict=True)  # report an error with its line
    documents = [part.value for part in manifests.parts(manifest)]
    subjects = [document for document in documents if document.get("kind") == cls.KIND]
    if manifest and not subjects:
        raise SearchError(f"the manifest has no {cls.KIND}, expected the object to begin with")
    if not all((document.get("metadata") or {}).get("name") for document in subjects):
        raise SearchError(f"a {cls.KIND} in the manifest has no name, expected metadata.name")
    if not subjects:
        spec = {"spec": example(schema)} if schema else {}
        metadata = {"metadata": {"name": NAMES[0]}}
        subjects = [{"apiVersion": cls.API_VERSION, "kind": cls.KIND, **metadata, **spec}]
    first = subjects[0]
    # The search needs two objects, so a single one is copied under another name.
    if len(subjects) == 1:
        name = NAMES[0] if first["metadata"]["name"] == NAMES[1] else NAMES[1]
        subjects.append({**first, "metadata": {**first["metadata"], "name": name}})
    prerequisites = [document for document in documents if document.get("kind") != cls.KIND]

    def make_person(document: Any) -> Person:
        object_name = document["metadata"]["name"]
        spec_changes = tuple(changes(document.get("spec") or {}, schema))
        return Person(
            resource.singular,
            object_name,
            document,
            spec_changes,
            schema=resource.schema,
            needs=prerequisites,
        )

    person = make_person(subjects[0])
    other = make_person(subjects[1])
    files = {
        f"{person.name}.yaml": "---\n".join(map(to_text, (*prerequisites, person.value))),
        f"{other.name}.yaml": to_text(other.value),
    }
    return files, person, other


def _rerun_with_frames(search: ControllerSearch, finding: Finding) -> Finding:
    """Repeat a finding with frames. A whole cluster makes the better film. If the run is too long
    for it, or the controller keeps its promise there, the film shows the small cluster.
    """
    lines = finding.outcome.lines
    if finding.outcome.end_us <= LONGEST_WHOLE_US:
        full_search = search.copy_for_whole_cluster()
        outcome = full_search.run(lines, frames=True)
        breach = full_search.judge(outcome)
        if breach is not None and breach.promise == finding.breach.promise:
            return Finding(outcome, breach)
    return Finding(search.run(lines, frames=True), finding.breach)


def film(hunt: ControllerSearch, finding: Finding) -> Trace:
    """Return a finding as a run with frames, whose last step says what was wrong."""
    outcome, breach = _rerun_with_frames(hunt, finding)
    last_step = breach.step
    controller_writes = outcome.own_writes()
    if outcome.is_endless and not breach.has_cause and len(controller_writes) > SHOWN_WRITES:
        last_step = controller_writes[SHOWN_WRITES].step
    # -1 means that no step is to blame. Then the violation takes the place of the run's last step.
    steps = outcome.steps[: last_step + 1] if last_step >= 0 else outcome.steps[:-1]
    explanation = explain_breach(outcome, breach, hunt.variants.cause_in(outcome.lines))
    detail = Frozen(
        invariant=breach.promise, message=explanation.en, zh=explanation.zh, because=last_step
    )
    time_us = outcome.steps[last_step].time_us
    violation = Step(
        index=len(steps),
        time_us=time_us,
        kind="violation",
        actor="",
        detail=detail,
        frame=steps[-1].frame,
    )
    script = outcome.trace.script.rewind_to(time_us, step_count=len(steps))
    return replace(outcome.trace, steps=(*steps, violation), script=script)
