"""Test a student's explanations for the output of `kubectl get pods`: the model runs Pods with
these causes and prints the output again.

kubectl can print the same line for different causes. So each cause is tested twice: in the given
Pods, and in the same Pods with different settings, which give different lines for different causes.

Source: `k8sedu.kube.kubelet`.
Left out: Pods that have been running for days.
"""

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import Any, NamedTuple
from unicodedata import normalize

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import UNANSWERED
from k8sedu.homework.assignment.judging import Judge, choose_translation, shown
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.judges.manifests import as_json
from k8sedu.homework.judges.pictures import YOURS, Picture, side_by_side
from k8sedu.homework.judges.pods.scenes import generate_failing_pods
from k8sedu.homework.judges.simulation_cache import cache_simulation
from k8sedu.homework.judges.timelines import RESTARTED, States, draw_states
from k8sedu.homework.judges.usual_names import USUAL, normalize_names
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.kube.api import manifest, times
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import Pod, PodStatus
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.printing.columns import COLUMNS
from k8sedu.kube.kubectl.tables import table
from k8sedu.kube.kubelet.behavior_language import Scenario, read_scenario
from k8sedu.kube.kubelet.sim import simulate
from k8sedu.kube.kubelet.sim.manifest import check_names
from k8sedu.kube.views.looks import POD_LOOKS, STATUS_ALIASES
from k8sedu.language import Words, say

OBSERVED_S = 60
LONGER_S = 90
TIME_TOLERANCE_S = 3
"""Maximum difference in seconds between the times of two matching lines."""
MAX_MISSING_LINES = 2
"""Maximum number of lines that may be missing at the end of a run, because a Pod that starts
slightly later does not get as far.
"""
CHARACTERS_MAX = 2_000
LINES_MAX = 20
COMMENT = re.compile(r"^[ \t]*#.*\n?|#.*", re.MULTILINE)
"""Matches a line that is only a comment, with its line break, or a comment at the end of a line."""
COLUMNS_SHOWN = [column for column in COLUMNS["Pod"] if not column.is_wide]


class Line(NamedTuple):
    """One line that kubectl prints, and the time at which it appears."""

    at_s: float
    cells: tuple[str, ...]
    """NAME, READY, STATUS, RESTARTS and AGE."""

    @property
    def words(self) -> tuple[str, ...]:
        """Return the cells that do not depend on the time: ready containers, status, and number of
        restarts.
        """
        _name, ready, status, restarts, *_ = self.cells
        return ready, status, restarts.partition(" ")[0]  # as in "2 (10s ago)"

    @property
    def has_restarted(self) -> bool:
        """Return whether the line reports a restart."""
        _, _, restarts = self.words
        return restarts != "0"


def _restore_lines(printed: Mapping[str, Any]) -> Mapping[str, tuple[Line, ...]]:
    return {
        name: tuple(Line(at_s, tuple(cells)) for at_s, cells in lines)
        for name, lines in printed.items()
    }


@cache_simulation(_restore_lines)
def simulate_watch_output(
    pods: str, behavior: str, duration_s: int
) -> Mapping[str, tuple[Line, ...]]:
    """Return the lines that `kubectl get pods --watch` prints for each Pod: a new line whenever the
    Pod changes.
    """
    creation = {"creationTimestamp": times.to_text(0)}
    pod_by_name = {
        name: Pod.of({**plain(pod), "metadata": {"name": name, **creation}})
        for name, pod in _parse_pods(pods).items()
    }
    lines_by_pod: dict[str, list[Line]] = {name: [] for name in pod_by_name}
    trace = simulate(pods, behavior, duration_s=duration_s, frames=False, all_probes=False)
    for step in trace.where("status"):
        pod = pod_by_name[step.actor].evolve(status=PodStatus.of(step.detail.status))
        cells = (str(column.cell(pod, step.time_us // 1_000)) for column in COLUMNS_SHOWN)
        line = Line(step.time_us / 1_000_000, tuple(cells))
        if not lines_by_pod[step.actor] or lines_by_pod[step.actor][-1].words != line.words:
            lines_by_pod[step.actor].append(line)
    return {name: tuple(lines) for name, lines in lines_by_pod.items()}


def tell(scene: Mapping[str, Any], causes: str = "") -> str:
    """Return the given output, or what kubectl would print if the containers behaved as
    described.
    """
    pods = scene["manifest"]
    causes = COMMENT.sub("", text_of(causes))
    return "\n\n".join(
        _format_tables(simulate_watch_output(pods, causes, OBSERVED_S)).values()
        if causes
        else scene["seen"].values()
    )


def _format_tables(lines: Mapping[str, tuple[Line, ...]]) -> dict[str, str]:
    titles = [column.title for column in COLUMNS_SHOWN]
    return {
        name: "\n".join(table([titles, *(line.cells for line in pod_lines)]))
        for name, pod_lines in lines.items()
    }


def watched(*, seed: int) -> dict[str, Any]:
    """Return five Pods, and what kubectl printed for each in its first minute."""
    pods, behavior = generate_failing_pods(seed=seed)
    return {
        "manifest": pods,
        "seen": _format_tables(simulate_watch_output(pods, behavior, OBSERVED_S)),
        "seed": seed,
    }


@lru_cache(maxsize=16)
def vary_pod_settings(pods: str) -> str:
    """Return the same Pods with 50 % more memory, without probes, and restarted only after a
    failure.
    """
    return "\n---\n".join(map(_vary_pod, manifest.load(pods)))


def _vary_pod(pod: Any) -> str:
    document = plain(pod)
    document["spec"]["restartPolicy"] = "OnFailure"
    for container in document["spec"]["containers"]:
        for name in ("livenessProbe", "readinessProbe"):
            container.pop(name, None)
        limits = container.get("resources", {}).get("limits", {})
        limits |= {
            name: str(Quantity(str(amount)).value * 3 // 2) for name, amount in limits.items()
        }
    return as_json(document)


def describe_output_difference(
    actual: tuple[Line, ...], expected: tuple[Line, ...], max_missing: int = MAX_MISSING_LINES
) -> str:
    """Return the first line with different words or a different time, or an empty string if the
    output is the same. Up to `max_missing` lines may be missing at the end.
    """
    lines = _find_differing_lines(actual, expected, max_missing)
    return _describe_wrong_line(*lines) if lines else ""


def _find_differing_lines(
    actual: tuple[Line, ...], expected: tuple[Line, ...], max_missing: int
) -> tuple[Line, Line] | None:
    compares_times = True  # only until the first restart, because the backoff is random
    for line, expected_line in zip(actual, expected, strict=False):
        if line.words != expected_line.words or (
            compares_times and abs(line.at_s - expected_line.at_s) > TIME_TOLERANCE_S
        ):
            return line, expected_line
        compares_times = not expected_line.has_restarted
    if abs(len(actual) - len(expected)) <= max_missing:
        return None
    # Pair the last line of the shorter output with the first extra line of the longer one.
    shorter = min(len(actual), len(expected))
    return actual[min(shorter, len(actual) - 1)], expected[min(shorter, len(expected) - 1)]


def states_in(lines: tuple[Line, ...]) -> States:
    """Return the states that these lines report."""
    states = []
    for line in lines:
        ready, status, restarts = line.words
        look = POD_LOOKS.get(STATUS_ALIASES.get(status, status), POD_LOOKS["Error"])
        if ready == "1/1":
            restarted = RESTARTED._replace(words=say("restart {n}", "重启 {n} 次", n=restarts))
            look = POD_LOOKS["Ready"] if restarts == "0" else restarted
        states.append((line.at_s, look))
    return states


def _describe_wrong_line(actual_line: Line, expected_line: Line) -> str:
    actual, expected = (
        f"{' '.join(line.words)} ({line.at_s:.0f} s)" for line in (actual_line, expected_line)
    )
    return choose_translation(
        f"makes kubectl print {actual}, expected {expected}",
        f"会让 kubectl 打印 {actual}，应为 {expected}",
    )


def explain_invalid_causes(value: Any) -> str:
    """Return why an answer cannot be tested, or an empty string if it can."""
    if type(value) is not str:
        return choose_translation(
            f"is {shown(value)}, expected a string", f"是 {shown(value)}，应为文本"
        )
    if not value.strip():
        return Remark(UNANSWERED.in_(), Kind.UNANSWERED)
    if len(value) > CHARACTERS_MAX or len(value.splitlines()) > LINES_MAX:
        return choose_translation(
            f"has more than {LINES_MAX} lines, expected one for each Pod",
            f"超过 {LINES_MAX} 行，应为每个 Pod 一行",
        )
    return ""


class Explains(Judge):
    """Runs the Pods with the causes in an answer, and compares what kubectl prints for each Pod."""

    draws_right_answers = False

    def __init__(self, scene: Mapping[str, Any], place: int, *, is_changed: bool) -> None:
        self.scene = scene
        self.place = place
        """The index of the Pod that this judge checks."""
        self.is_changed = is_changed
        """True if the cause is also tested with the settings of `vary_pod_settings`."""

    def fault(self, value: Any) -> str:
        """Read the causes, run the Pods, and compare the output for one Pod."""
        value = self._read_causes(value)
        try:
            # Both generators are lazy, so nothing runs for an answer that is not valid.
            outputs = self._simulate_outputs(value)
            faults = (
                describe_output_difference(
                    actual, expected, self._allow_missing_lines(actual, expected)
                )
                for actual, expected in outputs
            )
            return explain_invalid_causes(value) or next(filter(None, faults), "")
        except K8sEduError as error:
            return choose_translation(f"cannot be used: {error}", f"无法使用：{error}")

    def picture(self, value: Any) -> str:
        """Draw the Pod's states above the given ones, and mark the first difference."""
        value = self._read_causes(value)
        if explain_invalid_causes(value):
            return ""
        no_outputs: list[tuple[Line, ...]] = [(), ()]
        try:
            actual, expected = next(self._simulate_outputs(value), no_outputs)
        except K8sEduError:
            return ""
        lines = (
            _find_differing_lines(actual, expected, self._allow_missing_lines(actual, expected))
            if actual
            else None
        )
        if lines is None:
            return ""
        rows = {YOURS: states_in(actual), Words("given", "给出的输出"): states_in(expected)}
        # If one output just ends, the mistake is the next line of the other.
        times = [line.at_s for line in lines]
        has_ended = actual.index(lines[0]) != expected.index(lines[1])
        mark_s = max(times) if has_ended else min(times)
        name = list(self.scene["seen"])[self.place]
        title = say("{x} differs after {t:.0f} s", "{x} 从第 {t:.0f} 秒起不同", x=name, t=mark_s)
        return side_by_side(Picture(draw_states(rows, OBSERVED_S, mark_s), title))

    def _read_causes(self, value: Any) -> Any:
        text = text_of(value)
        return COMMENT.sub("", text) if type(text) is str else text

    def _allow_missing_lines(self, actual: tuple[Line, ...], expected: tuple[Line, ...]) -> int:
        # Only the backoff is random, so no line may be missing before the first restart.
        has_restart = actual[-1].has_restarted and expected[-1].has_restarted
        return MAX_MISSING_LINES if has_restart else 0

    def _simulate_outputs(self, value: str) -> Iterator[list[tuple[Line, ...]]]:
        """Yield the output with the answer's cause and with the true one, for each setting."""
        pods, true_causes = generate_failing_pods(seed=self.scene["seed"])
        check_names(_parse_causes(value), _parse_pods(pods))
        name = list(self.scene["seen"])[self.place]
        claimed = _select_lines_about(name, value)
        expected = _select_lines_about(name, true_causes)
        if _parse_causes(claimed) == _parse_causes(expected):
            return  # the true cause needs no simulation
        yield _run_both(name, _parse_pods(pods)[name], claimed, expected, OBSERVED_S)
        if self.is_changed:
            pod = _parse_pods(vary_pod_settings(pods))[name]
            yield _run_both(name, pod, claimed, expected, LONGER_S)


@lru_cache(maxsize=64)  # several judges check the same answer
def _parse_causes(causes: str) -> Scenario:
    return read_scenario(causes)


@lru_cache(maxsize=16)
def _parse_pods(text: str) -> dict[str, Pod]:
    return {pod.name: pod for pod in manifest.load(text) if isinstance(pod, Pod)}


def _select_lines_about(name: str, causes: str) -> str:
    r"""Return the lines about a Pod and its image.

    >>> _select_lines_about("web", "db: hangs at 3s\nimage web:1: fails 2 times")
    'image web:1: fails 2 times'
    """
    lines = normalize("NFKC", causes).splitlines()
    return "\n".join(
        line for line in lines if re.match(rf"\s*(?:image\s+)?{name}\b", line, re.IGNORECASE)
    )


def _run_both(
    name: str, pod: Pod, claimed: str, expected: str, duration_s: int
) -> list[tuple[Line, ...]]:
    """Run a Pod with both causes, and return both outputs. The Pod runs alone and has the
    usual name, so that Pods of several students share a run.
    """
    names = {name: USUAL}
    texts = (as_json(plain(pod)), claimed, expected)
    manifest_text, *causes = normalize_names(texts, names) or texts
    runs = (simulate_watch_output(manifest_text, cause, duration_s) for cause in causes)
    return [next(iter(run.values())) for run in runs]
