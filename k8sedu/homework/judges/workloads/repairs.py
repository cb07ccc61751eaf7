"""Test repairs, which are kubectl commands or a manifest, in a cluster with a stuck rollout.

Source: `k8sedu.kube.sim`.
"""

import json
import re
from collections.abc import Callable, Mapping
from functools import partial
from itertools import compress
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import UNANSWERED
from k8sedu.homework.assignment.judging import Judge, choose_translation, shown
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.judges.manifests import difference
from k8sedu.homework.judges.simulation_cache import cache_simulation
from k8sedu.homework.judges.usual_names import USUAL, normalize_names, restore_student_names
from k8sedu.homework.judges.workloads.clusters import (
    REPAIR_START_S,
    GivenCluster,
    TooMuchError,
    command,
    film,
    film_of_student,
    parse_scenario_lines,
    run_within_limits,
)
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.kube.api import manifest
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.yaml.form import documents, to_text
from k8sedu.kube.kubectl import Kubectl
from k8sedu.kube.sim import LiveCluster
from k8sedu.language import Words, plural
from k8sedu.trace import Frozen, Step, Trace

LINES_MAX = 10
CHARACTERS_MAX = 10_000
END_S = 150
"""Time at which the cluster is checked. A repair that runs into the quota again waits out a
back-off.
"""
FILE = "mended.yaml"
EVENTS = re.compile(r"\bev(ents?)?\b")
"""Matches commands that read events. Only complete runs record events."""
PROGRAM = re.compile(r"^(\$\s*)?((kubectl|k)(\s+|$))?", re.IGNORECASE)
"""Matches the prompt and the program name at the beginning of a command, both of which are
optional.
"""
MOVE_FIRST = Words("must first pass the second check", "先要通过第二项检查")
PROTECTED_KINDS = ("deployments", "services", "resourcequotas", "nodes")


class Case(NamedTuple):
    """A cluster, and the application and version that should run there at the end."""

    given: GivenCluster
    app: str
    image: str

    @classmethod
    def of(cls, scene: Mapping[str, Any]) -> Case:
        """Create the case from the student's parameters in `given`."""
        return cls(GivenCluster.of(scene), scene["app"], scene["image"])

    @property
    def names(self) -> dict[str, str]:
        """Return the application's name and version → the usual ones.

        For the image `wiki:3.2.1`, the keys are `wiki:3.2.`, `wiki-3` and `wiki`.
        """
        version = self.image.rpartition(".")[0]
        major_version = version.partition(":")[2][0]  # `scenes` makes a label from it
        return {
            f"{version}.": f"{USUAL}:1.1.",
            f"{self.app}-{major_version}": f"{USUAL}-1",
            self.app: USUAL,
        }


class Repair(NamedTuple):
    """The state of the cluster after a repair."""

    refused: str
    """kubectl's output if it could not run a command."""
    changed: str
    """Message about the first unintended change."""
    lost: int
    """The number of requests that were lost after the repair began."""
    wanted: int | None
    """The number of Pods that the Deployment requests; None if the Deployment no longer exists."""
    new: int
    """The number of ready Pods with the desired version."""
    others: int
    """The number of ready Pods with a different version."""
    updated: int
    """The number of Pods with the Deployment's current template."""
    has_gap: bool = False
    """True if, for a while, all Pods of the application were terminating or not ready."""
    is_requested: bool = False
    """True if the Deployment's template has the desired version."""


class _RepairRun(NamedTuple):
    """A repair's run, with what its frames do not record; see `Repair`."""

    trace: Trace
    changed: str
    lost_before: int
    """The number of requests that were lost before the repair began."""
    is_requested: bool


def lines_of(text: str) -> tuple[str, ...]:
    r"""Return the kubectl commands in a text, with or without a prompt. The result is empty for a
    manifest.

    >>> (
    ...     lines_of("# again\n$ kubectl rollout undo \\\n  deployment/web"),
    ...     lines_of("kind: Deployment"),
    ... )
    (('$ kubectl rollout undo    deployment/web',), ())
    """
    lines = [line.strip() for line in text.replace("\\\n", " ").splitlines()]
    commands = tuple(line for line in lines if line and not line.startswith("#"))
    first_words = commands[0].removeprefix("$").split() if commands else []
    is_command = first_words and first_words[0].lower() in {"kubectl", "k", *Kubectl.verbs}
    return commands if is_command else ()


def read_protected_fields(live: LiveCluster, app: str) -> dict[str, Any]:
    """Return the fields and objects that a repair must not change: the size and the selector of the
    application's Deployment, and all other objects.
    """
    server = live.cluster.connect("judge")
    objects = {
        f"{item.KIND} {item.name}": plain(item).get("spec", {})
        for kind in PROTECTED_KINDS
        for item in server.list(kind).items
    }
    deployment_spec = objects.get(f"Deployment {app}", {})
    return {
        **objects,
        f"Deployment {app}": {name: deployment_spec.get(name) for name in ("replicas", "selector")},
    }


def _count_lost_requests(frame: Frozen, app: str) -> int:
    service = frame.services.get(f"default/{app}")
    return service.lost if service is not None else 0


def _find_gap(trace: Trace, app: str) -> Step | None:
    """Return the first step at which the repair leaves the application without a ready Pod."""
    for step in trace:
        if step.time_us < REPAIR_START_S * 1_000_000 or step.frame is None:
            continue
        if not any(
            pod.ready and pod.phase != "Terminating" and pod.images[0].partition(":")[0] == app
            for pod in step.frame.pods.values()
        ):
            return step
    return None


def evaluate_repair(text: str, case: Case) -> Repair | str:
    """Run a student's repair and return the result, or a message if the repair cannot run.

    With the usual names, equal answers have the same result for all students, so each answer runs
    only once.
    """
    answer, normalized_case, names = _normalize_names(text, case)
    result = _measure_repair(answer, normalized_case)
    if isinstance(result, str):
        return result
    refusal, side_effect = (
        restore_student_names(text, names) for text in (result.refused, result.changed)
    )
    return result._replace(refused=refusal, changed=side_effect)


def _normalize_names(text: str, case: Case) -> tuple[str, Case, dict[str, str]]:
    """Return the answer and the cluster with the usual names, and the names that were replaced. If
    new names would change the answer's meaning, no names are replaced.
    """
    names = case.names
    texts = normalize_names([normal_form(text), case.image], names)
    cluster = case.given.renamed(names)
    if texts is None or cluster is None:
        return text, case, {}
    answer, image = texts
    return answer, Case(cluster, USUAL, image), names


def _draw_repair(text: str, case: Case) -> str:
    """Return a film of the student's repair."""
    answer, normalized_case, names = _normalize_names(text, case)
    return film_of_student(_render_film(answer, normalized_case), names)


@cache_simulation(str)
def _render_film(text: str, case: Case) -> str:
    repair = _measure_repair(text, case)
    if isinstance(repair, str):
        return ""
    changes: list[str] = []
    # A film shows kubectl's errors, which can quote any part of the cluster.
    is_complete = bool(repair.refused or EVENTS.search(text))
    run = _simulate_repair(text, case, is_drawn=True, is_complete=is_complete, changes=changes)
    if isinstance(run, str):
        return ""
    return film(run.trace, REPAIR_START_S, _find_mistake(run.trace, case, repair, changes))


def _find_mistake(trace: Trace, case: Case, repair: Repair, changes: list[str]) -> Step | None:
    """Return the step that shows why the first of the failing checks fails."""
    steps = [step for step in trace if step.time_us >= REPAIR_START_S * 1_000_000]
    if repair.refused:
        return next((step for step in steps if step.detail.get("problem") == repair.refused), None)
    if _describe_failed_rollout(repair, case):
        return trace[-1]
    if repair.changed:
        # `changes` has one item for each command, so this finds the one that caused the change.
        commands = (step for step in steps if step.kind == "command")
        return next(compress(commands, (change == repair.changed for change in changes)), None)
    return next((step for step in steps if step.kind == "lost"), _find_gap(trace, case.app))


def normal_form(text: str) -> str:
    r"""Normalize commands or a manifest, so that equivalent answers have the same text.

    >>> normal_form("# again\n$ kubectl  rollout undo deployment/web")
    'kubectl rollout undo deployment/web'
    >>> normal_form("{kind: Pod,  apiVersion: v1, metadata: {name: web}}  # mine")
    'apiVersion: v1\nkind: Pod\nmetadata:\n  name: web\n'
    """
    if lines := lines_of(text):
        return "\n".join(PROGRAM.sub("kubectl ", line) for line in lines)
    try:
        manifest.load(text, strict=True)
        parts = [json.loads(json.dumps(part.value, sort_keys=True)) for part in documents(text)]
    except K8sEduError, ValueError, TypeError, RecursionError:
        return text  # kubectl's message names the line
    return "---\n".join(map(to_text, parts))


@cache_simulation(lambda result: result if isinstance(result, str) else Repair(*result))
def _measure_repair(text: str, case: Case) -> Repair | str:
    run = _simulate_repair(text, case, is_drawn=EVENTS.search(text) is not None)
    if isinstance(run, str):
        return run
    trace = run.trace
    answers = [
        step.detail for step in trace.where("answer") if step.time_us >= REPAIR_START_S * 1_000_000
    ]
    refusal = next(
        (answer.problem for answer in answers if answer.problem and not answer.lines), ""
    )
    frame = trace[-1].expect_frame()
    deployment = frame.deployments.get(f"default/{case.app}")
    ready_images = [
        pod.images
        for pod in frame.pods.values()
        if pod.ready and pod.images[0].partition(":")[0] == case.app
    ]
    new_count = ready_images.count((case.image,))
    desired_count = None if deployment is None else deployment.replicas
    updated_count = 0 if deployment is None else deployment.updated
    return Repair(
        refusal,
        run.changed,
        lost=_count_lost_requests(frame, case.app) - run.lost_before,
        wanted=desired_count,
        new=new_count,
        others=len(ready_images) - new_count,
        updated=updated_count,
        has_gap=_find_gap(trace, case.app) is not None,
        is_requested=run.is_requested,
    )


def _simulate_repair(
    text: str,
    case: Case,
    *,
    is_drawn: bool,
    is_complete: bool = True,
    changes: list[str] | None = None,
) -> _RepairRun | str:
    """Return the run, or a message if the answer cannot run. `changes` receives the first
    unintended change after each command.
    """
    live = case.given.begin(seed=0, is_drawn=is_drawn, is_complete=is_complete)
    live.go_on(parse_scenario_lines(case.given.lines), until_us=REPAIR_START_S * 1_000_000)
    before = read_protected_fields(live, case.app)
    lost_before = _count_lost_requests(live.cluster.recording.frame(), case.app)
    lines = lines_of(text)
    if not lines:
        live.files[FILE] = text
        lines = (f"apply -f {FILE}",)
    try:
        for index, line in enumerate(lines):
            run_within_limits(
                live, REPAIR_START_S + index + 1, [command(line, REPAIR_START_S + index)]
            )
            if changes is not None:
                changes.append(difference(before, read_protected_fields(live, case.app)))
        run_within_limits(live, END_S)
    except TooMuchError as error:
        return str(error)
    changed = difference(before, read_protected_fields(live, case.app))
    return _RepairRun(live.trace(), changed, lost_before, _requests_image(live, case))


def _requests_image(live: LiveCluster, case: Case) -> bool:
    deployments = live.cluster.connect("judge").list("deployments").items
    return any(
        plain(deployment)["spec"]["template"]["spec"]["containers"][0]["image"] == case.image
        for deployment in deployments
        if deployment.name == case.app
    )


class RepairJudge(Judge):
    """Runs an answer, then checks one property."""

    draws_right_answers = False
    draws_in_notebook = True
    hint_needs_value = True

    def __init__(self, case: Case, question: Callable[[Repair], str], template: str) -> None:
        self.case = case
        self.question = question
        self._blank_texts = ("", template.strip())

    def fault(self, value: Any) -> str:
        """Read the answer, run it, check the property."""
        value = text_of(value)
        if type(value) is not str:
            english = f"is {shown(value)}, expected kubectl commands or a manifest as a string"
            return choose_translation(
                english, f"是 {shown(value)}，应为文本形式的 kubectl 命令或清单"
            )
        if value.strip() in self._blank_texts:
            return Remark(UNANSWERED.in_(), Kind.UNANSWERED)
        if len(value) > CHARACTERS_MAX or len(lines_of(value)) > LINES_MAX:
            english = (
                f"has more than {LINES_MAX} lines or {CHARACTERS_MAX} characters; keep it short"
                " enough to type"
            )
            return choose_translation(
                english,
                f"超过 {LINES_MAX} 行命令或 {CHARACTERS_MAX} 个字符，应为人能手工输入的修复",
            )
        repair = evaluate_repair(value, self.case)
        return repair if isinstance(repair, str) else self.question(repair)

    def picture(self, value: Any) -> str:
        """Return the repair as a film."""
        value = text_of(value)
        is_answered = type(value) is str and value.strip() not in self._blank_texts
        is_short = is_answered and len(lines_of(value)) <= LINES_MAX
        return _draw_repair(value, self.case) if is_short else ""


def _describe_refusal(repair: Repair) -> str:
    if repair.refused:
        return choose_translation(f"is rejected: {repair.refused}", f"被拒绝：{repair.refused}")
    return ""


def _describe_failed_rollout(repair: Repair, case: Case) -> str:
    """Return why the desired version does not run, or an empty string if it does."""
    if repair.wanted is None:
        return choose_translation(
            f"ends without the Deployment {case.app}", f"结束时没有 Deployment {case.app}"
        )
    if repair.new == repair.wanted == repair.updated and repair.new and not repair.others:
        return ""
    english = (
        f"ends with {repair.new} of {repair.wanted} Pods running {case.image}, and"
        f" {repair.others} running a different version"
    )
    return choose_translation(
        english,
        f"结束时 {repair.wanted} 个 Pod 里有 {repair.new} 个运行 {case.image}，另有"
        f" {repair.others}"
        " 个是别的版本",
    )


def _describe_outage(repair: Repair) -> str:
    if repair.lost:
        return choose_translation(
            f"loses {plural(repair.lost, 'request')}", f"丢了 {repair.lost} 个请求"
        )
    gap = choose_translation(
        "has only Pods that are terminating or not ready for a while",
        "有一段时间只剩下正在终止或没有就绪的 Pod",
    )
    return gap if repair.has_gap else ""


class RankedJudges(NamedTuple):
    """The judges of a repair. A forbidden change earns nothing, and a slow repair most points."""

    is_accepted: Judge
    moves_again: Judge
    finishes: Judge
    is_unnoticed: Judge

    @classmethod
    def of(cls, scene: Mapping[str, Any]) -> RankedJudges:
        """Create the judges from the student's parameters in `given`."""
        case = Case.of(scene)
        build_judge = partial(RepairJudge, case, template=scene["manifest"])

        def find_standstill(repair: Repair) -> str:
            if repair.changed and repair.wanted is not None:
                return choose_translation(
                    f"changes {repair.changed}, which the task forbids",
                    f"改动了 {repair.changed}，这是题目不允许的",
                )
            # The back-off can keep the first new Pod from filling the room that an old one left.
            has_made_room = repair.is_requested and repair.others < (repair.wanted or 0)
            if repair.wanted and (repair.new or has_made_room):
                return ""
            return _describe_failed_rollout(repair, case)

        def judge_next(find_fault: Callable[[Repair], str]) -> Judge:
            def find_later_fault(repair: Repair) -> str:
                if find_standstill(repair):
                    return Remark(MOVE_FIRST.in_(), Kind.UNFORESEEN)  # its hint would not fit
                return find_fault(repair)

            return build_judge(find_later_fault)

        return cls(
            build_judge(_describe_refusal),
            build_judge(find_standstill),
            judge_next(lambda repair: _describe_failed_rollout(repair, case)),
            judge_next(_describe_outage),
        )
