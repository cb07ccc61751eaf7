"""The controls with which a reader changes the real objects of a cluster, and their lines."""

import re
from collections.abc import Iterator, Sequence
from itertools import count
from typing import NamedTuple

from k8sedu.kube.api import manifest
from k8sedu.kube.api.manifest_words import write_in_chinese
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.customers.lab import ControlError, RateControl, list_customer_lines
from k8sedu.kube.kubectl import Result
from k8sedu.kube.lab.controls import MAX_SLIDER_PODS
from k8sedu.kube.lab.field_controls import POD_SPEC, FieldControl, read_field
from k8sedu.kube.lab.manifest_editor import needs_baseline, write_manifest
from k8sedu.kube.lab.own_state import DesignRuns, OwnState, read_own_objects, read_own_state
from k8sedu.kube.lab.plan import Plan, Runs
from k8sedu.language import Words
from k8sedu.stage.animation.document import Control, Editor
from k8sedu.stage.widgets.explore import Event
from k8sedu.trace import Trace
from k8sedu.trace.script import REFUSED

type Offer = FieldControl | RateControl
EDIT = "edit"
"""The id of "Edit the manifest". Its value is the edited text."""
REPLICAS = FieldControl(Words("replicas", "副本数（replicas）"), "replicas", 0, MAX_SLIDER_PODS)
LIVENESS = FieldControl(
    Words("liveness timeoutSeconds", "存活探针 timeoutSeconds"),
    "livenessProbe.timeoutSeconds",
    1,
    10,
)
PRE_STOP = FieldControl(
    Words("preStop seconds", "preStop 秒数"), "lifecycle.preStop.sleep.seconds", 0, 10
)
READY_MADE: dict[str, Offer] = {
    offer.id: offer for offer in (REPLICAS, RateControl(), LIVENESS, PRE_STOP)
}
EMPTY_MANIFEST = Words(
    "The manifest is empty, so nothing was applied.", "清单是空的，没有应用任何内容。"
)
_PREAMBLE = re.compile(r'^error: |^.*error when \w+ "[^"]*": |strict decoding error: ')


class RefusedChangeError(ControlError):
    """A control has changed nothing. A browser may show the reason in either language."""

    def __init__(self, words: Words) -> None:
        super().__init__(words.in_())
        self.words = words


class Change(NamedTuple):
    """What a control adds to a plan."""

    lines: tuple[str, ...]
    files: tuple[tuple[str, str], ...] = ()


class Workbench:
    """The controls of a lab. Their values are those at the end of a plan.

    Args:
        runs: the lab's runs.
        offers: controls, or the ids of `READY_MADE` ones. With None, each plan gets up to three.
        opening: the plan in which the field of each control must exist.

    Raises:
        ControlError: a control is not valid.
    """

    def __init__(self, runs: Runs, offers: Sequence[Offer | str] | None, opening: Plan) -> None:
        self._runs = runs
        self._offers = None if offers is None else _read_offers(offers)
        self.design: DesignRuns | None = None
        """In a puzzle, what the lines of the design copy their values from."""
        for offer in self._offers or ():
            if isinstance(offer, FieldControl):
                offer.require_field(self._list_objects(opening))

    def list_controls(self, plan: Plan) -> Iterator[Control]:
        """Yield the sliders and choices, and then the editor."""
        objects = self._list_objects(plan)
        run = self._runs.run(plan)
        for offer in _choose_offers(objects) if self._offers is None else self._offers:
            control = offer.build(run) if isinstance(offer, RateControl) else offer.build(objects)
            if control is not None:
                yield control
        yield Editor(EDIT, Words("Edit the manifest", "编辑清单"), self.write_manifest(plan))

    def write_manifest(self, plan: Plan) -> str:
        """Return the text with which the editor opens."""
        return write_manifest(*self._read_edited_state(plan))

    def read_event(self, event: Event, plan: Plan) -> Change | None:
        """Return what an event stands for, or None if it is not from one of these controls.

        Raises:
            K8sEduError: its value is not valid.
        """
        if event.control == EDIT:
            return self._read_edit(str(event.value or ""), plan)
        offers = {**READY_MADE, **{offer.id: offer for offer in self._offers or ()}}
        offer = offers.get(event.control or "")
        if offer is None:
            return None
        if isinstance(offer, RateControl):
            return Change((offer.write_line(self._runs.run(plan), event.value, event.time_us),))
        objects = self._list_objects(plan)
        line = offer.write_line(objects, event.value)
        if self.design and self.design.counts(line):
            # A patch repeats the whole of a list that has no merge key.
            owner = offer.require_field(objects).owner
            designed = self.design.read_state(plan).objects
            twins = [own for own in designed if (own.kind, own.key) == (owner.kind, owner.key)]
            line = offer.write_line(twins, event.value) if offer.find_field(twins) else line
        return Change((line,))

    def _read_edit(self, text: str, plan: Plan) -> Change:
        number = next(number for number in count(1) if f"edit-{number}.yaml" not in plan.files)
        name = f"edit-{number}.yaml"
        try:
            objects = manifest.load(text, name, strict=True)
        except manifest.ManifestError as error:
            english = describe_refusal(str(error).replace(f"{name}, ", "")).en
            chinese = f"没有做任何更改。{write_in_chinese(error)}"
            raise RefusedChangeError(Words(english, chinese)) from None
        if not objects:
            raise RefusedChangeError(EMPTY_MANIFEST)
        files = [(name, text)]
        shown_text = self.write_manifest(plan)
        if needs_baseline(self._read_edited_state(plan).objects, shown_text, text):
            files.insert(0, (f"before-{number}.yaml", shown_text))
        return Change(tuple(f"apply -f {name}" for name, _ in files), tuple(files))

    def _read_edited_state(self, plan: Plan) -> OwnState:
        if self.design and self.design.counts("apply -f edit.yaml"):
            return self.design.read_state(plan)
        return read_own_state(self._runs, plan)

    def _list_objects(self, plan: Plan) -> list[ApiObject]:
        """Return the user's objects, beginning with the shop's workload and its Service."""
        objects = read_own_objects(self._runs, plan)
        lines = list_customer_lines(self._runs.run(plan).script)
        names = [line.arguments.service for line in lines[:1]]
        services = [
            service
            for service in objects
            if service.kind == "Service" and {service.name, service.key} & {*names}
        ]
        workloads = [
            workload for service in services for workload in objects if _selects(service, workload)
        ]
        return [*workloads, *services, *(own for own in objects if own not in workloads + services)]


def check_applied(run: Trace, time_us: int, output: Result) -> None:
    """Raise a ControlError if the last command at a time has failed. A warning is no failure."""
    *_, line = (line for line in run.script if line.time_us == time_us)
    if line.outcome == REFUSED or line.reason == "partly":
        raise RefusedChangeError(describe_refusal(output.problem))


def describe_refusal(problem: str) -> Words:
    """Say that kubectl or the API server has refused a change, and quote its reason."""
    # `apply` quotes its whole patch before the reason, and the API server lists every mistake.
    reason = _PREAMBLE.sub("", " ".join(problem.split()))
    reason = " ".join(reason.split(" * ")[:2]).removesuffix(".")
    period = "" if reason.endswith("?") else "."
    return Words(
        f"Nothing was changed: {reason}{period}",
        f"集群拒绝了这次修改，没有做任何更改。原始报错：{reason}",
    )


def _selects(service: ApiObject, workload: ApiObject) -> bool:
    selector = read_field(service.document(), ("spec", "selector"))
    labels = read_field(workload.document(), ("spec", "template", "metadata", "labels"))
    is_near = service.namespace == workload.namespace
    return bool(is_near and selector and labels and selector.items() <= labels.items())


def _choose_offers(objects: Sequence[ApiObject]) -> list[Offer]:
    """Return the default controls. The third is a probe's timeout, or else a preStop sleep."""
    documents = (api_object.document() for api_object in objects)
    containers = (read_field(document, (*POD_SPEC, "containers", 0)) for document in documents)
    container = next(filter(None, containers), None)
    offers: list[Offer] = [REPLICAS, RateControl()]
    if container is None:
        return offers
    if "livenessProbe" in container:
        return [*offers, LIVENESS]
    hook = read_field(container, ("lifecycle", "preStop"))
    return offers if hook and "sleep" not in hook else [*offers, PRE_STOP]


def _read_offers(offers: object) -> tuple[Offer, ...]:
    entries = offers if isinstance(offers, list | tuple) else [offers]
    by_id: dict[str, Offer] = {}
    for entry in entries:
        offer = READY_MADE.get(entry) if isinstance(entry, str) else entry
        if not isinstance(offer, FieldControl | RateControl):
            raise ControlError(
                f"got the control {entry!r:.60}, expected a kube.FieldControl, a kube.RateControl"
                f" or one of {', '.join(READY_MADE)}"
            )
        if offer.id in by_id:
            raise ControlError(f"got two controls for {offer.id!r}, expected one")
        by_id[offer.id] = offer
    return tuple(by_id.values())
