"""Recordings of single Pods on the real kubelet.

The kubelet adds a random time of up to 50 % to each of its waits, and a container may end in the
same millisecond in which the kubelet lists the containers. So a recording contains the events of
three runs, and the test does not compare one seed, but finds out whether the model can behave in
the same way: `agrees` searches for the waits that lead to the same events. It tries different
values for all decisions before the first difference.
"""

import re
from collections.abc import Iterator
from itertools import product
from random import Random
from typing import Any

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.pod import ContainerState, ContainerStatus
from k8sedu.kube.api.patches import strategic
from k8sedu.kube.api.times import to_text
from k8sedu.kube.kubelet.alarm import Alarm
from k8sedu.kube.kubelet.behavior import Behavior, Hook, Run
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.probing import Asked
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Released, Reported
from k8sedu.kube.kubelet.registry import ImageSource
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.worker import PodWorker

START_MS = 550
"""The recorded Pods start 0.55 s after a full second, which affects the times in a status, because
these are rounded down to seconds.
"""
LIST_MS = 850
"""The recorded kubelet lists the containers 0.3 s later."""
SLACK_S = 0.06
PROBES = {"liveness": "live", "readiness": "ready", "startup": "startup"}
MOST_RUNS = (20, 200)
"""Number of runs for each setting, in the first search and in a longer one."""
SHARES = (0.5, 0.0, 0.25, 0.75, 1.0)
"""The initial positions within the recorded times at which the kubelet syncs again."""
LOOSE = ("StopContainer", "exit", "hook", "live", "ready", "startup", "RemoveContainer")
"""If several of these happen at the same time, their order does not matter."""


class Choices(Random):
    """A random generator with given values, which records when it was used."""

    def __init__(self, given: list[int]) -> None:
        super().__init__(0)
        self.given = given
        self.asked: list[int] = []
        self.now_ms = 0

    def choose(self, *, likely: bool = False) -> bool:
        """Return true or false; at first, the more likely value."""
        place = len(self.asked)
        self.asked.append(self.now_ms)
        return likely != (place < len(self.given) and self.given[place] == 1)

    def random(self) -> float:
        """Return which of two simultaneous events comes first."""
        return float(self.choose()) * 0.99


class ChosenAlarm(Alarm):
    """An alarm that goes off at any time at which the real one may."""

    def __init__(self, choices: Choices, case: dict[str, Any], share: float) -> None:
        super().__init__(choices)
        self.choices, self.last_ms, self.share = choices, 0, share
        self.spans = [
            _span(row)
            for kind in ("runtime", "status", "events")
            for row in case["expect"].get(kind, ())
        ]

    def set(self, wait_ms: int, *, now_ms: int) -> None:
        """Set the alarm: it may go off from this time on, and must do so after an additional 50
        %.
        """
        self.next_ms, self.last_ms = now_ms + wait_ms, now_ms + wait_ms + wait_ms // 2

    def rings(self, now_ms: int) -> bool:
        """Return whether the alarm goes off now."""
        if self.next_ms is None or self.next_ms >= now_ms:
            return False
        now_s = (now_ms - START_MS) / 1000
        is_quiet = not any(
            low + self.share * (high - low) - SLACK_S <= now_s <= high + SLACK_S
            for low, high in self.spans
        )
        if now_ms <= self.last_ms and self.choices.choose(likely=is_quiet):
            self.next_ms = now_ms
            return False
        self.next_ms = None
        return True


class Runtime(ContainerRuntime):
    """A runtime in which a container that ends while the kubelet lists the containers may also end
    a moment later.
    """

    def __init__(self, choices: Choices, **given: Any) -> None:
        super().__init__(**given)
        self.choices = choices

    def advance(self, now_ms: int) -> list[ContainerRecord]:
        """Containers that end at the time of a list do so before or after it."""
        if self.next_ms == now_ms and now_ms % 1000 == LIST_MS and self.choices.choose():
            return []
        return super().advance(now_ms)


def behavior(script: dict[str, Any]) -> Behavior:
    """Return the behaviour of a container in a recording."""
    runs = tuple(
        Run(None if run["run"] < 0 else _ms(run["run"]), run["exit"], run.get("oom", False))
        for run in script.get("runs", ({"run": -1, "exit": 0},))
    )
    answers = {
        kind: tuple(
            (_ms(since), None if answer == "slow" else answer)
            for since, answer in script["probes"][short]
        )
        for kind, short in PROBES.items()
        if short in script.get("probes", {})
    }
    return Behavior(
        runs,
        None if script["termAfter"] < 0 else _ms(script["termAfter"]),
        script["termExit"],
        answers,
        post_start=Hook(_ms(script.get("postStart", 0)), script.get("postStartFails", False)),
        pre_stop=Hook(_ms(script.get("preStop", 0)), script.get("preStopFails", False)),
    )


class Recording:
    """One run of one case."""

    def __init__(
        self, case: dict[str, Any], choices: Choices, *, compare_s: int = 0, share: float = 0.5
    ) -> None:
        self.case, self.choices = case, choices
        script = case["script"]
        images = {
            image: ImageSource(failures=count)
            for image, count in script.get("pullFails", {}).items()
        }
        behaviors = {name: behavior(each) for name, each in script["containers"].items()}
        runtime = Runtime(
            choices,
            behaviors=behaviors,
            images=images,
            sandbox_failures=script.get("sandboxFails", 0),
        )
        pod = Pod.of(
            {"metadata": {"name": "<pod>", "uid": "<uid>", "namespace": "default"}, **case["pod"]}
        )
        self.worker = PodWorker(
            pod,
            runtime,
            choices,
            now_ms=START_MS,
            list_ms=LIST_MS,
            compare_ms=LIST_MS + 1000 * compare_s,
        )
        self.worker.updates.alarm = ChosenAlarm(choices, case, share)
        self.now_ms = -1
        self.seen: dict[str, list[Any]] = {
            name: [] for name in ("runtime", "cleanup", "events", "status", "probes")
        }
        self.said: dict[tuple[str, str], str] = {}
        self.is_doubted = False

    def play(self) -> None:
        """Let time pass until the recording ends."""
        acts = [(START_MS + _ms(act["at"]), act) for act in self.case.get("acts") or ()]
        until_ms = START_MS + _ms(self.case["expect"].get("completeUntil", self.case["until"]))
        while True:
            due = [
                when
                for when in (self.worker.next_ms, acts[0][0] if acts else None)
                if when is not None
            ]
            if not due or min(due) >= until_ms:
                return
            self.now_ms = self.choices.now_ms = max(self.now_ms + 1, min(due))
            if (
                acts
                and acts[0][0] <= self.now_ms
                and (self.worker.next_ms or 0) == self.now_ms
                and self.choices.choose()
            ):
                self._step()  # events at this time may come before the user's action
            while acts and acts[0][0] <= self.now_ms:
                self._act(acts.pop(0)[1])
            self._step()

    def _step(self) -> None:
        for done in self.worker.step(self.now_ms):
            self._note(done)

    def _act(self, act: dict[str, Any]) -> None:
        """Perform the user's action, and return the API server's result."""
        self._row("runtime", "user", act["op"])
        pod = self.worker.pod
        if self.worker.sync.is_gone:
            self._row("runtime", "error", 'pods "<pod>" not found')
        elif act["op"] == "patch":
            self.worker.update(Pod.of(strategic(pod.document(), act["patch"])))
        else:
            wanted = pod.spec.termination_grace_period_seconds
            grace_s = act.get("gracePeriodSeconds", 30 if wanted is None else wanted)
            if pod.metadata.deletion_grace_period_seconds is not None:
                grace_s = min(grace_s, pod.metadata.deletion_grace_period_seconds)
            if pod.status.phase in {"Succeeded", "Failed"} or grace_s == 0:
                self.worker.forget()
                return
            metadata = pod.metadata.evolve(
                deletion_timestamp=to_text(self.now_ms), deletion_grace_period_seconds=grace_s
            )
            self.worker.update(pod.evolve(metadata=metadata))

    def _row(self, kind: str, *what: Any) -> None:
        self.seen[kind].append([(self.now_ms - START_MS) / 1000, *what])

    def _note(self, done: Any) -> None:
        if isinstance(done, Asked):
            self._row(
                "probes",
                PROBES[done.kind],
                done.container,
                "slow" if done.answer is None else done.answer,
            )
        elif isinstance(done, Reported):
            self.is_doubted = self.is_doubted or done.status.phase != self.worker.status.phase
            self._row("status", shown(self.worker.pod))
        elif isinstance(done, Released):
            self._row("status", "deleted")
        elif isinstance(done, ContainerEvent):
            self._event(done)
        elif isinstance(done, Call):
            self._call(done)

    def _call(self, call: Call) -> None:
        if call.name == "hook":
            self._row("runtime", "hook", call.detail, call.about)
        else:
            self._row(
                "cleanup" if call.name == "RemoveContainer" else "runtime",
                *(part for part in call if part is not None),
            )

    def _event(self, told: ContainerEvent) -> None:
        """Record an event; repeated failures are left out until a container was started."""
        if told.reason in {"Created", "Killing"}:
            self.said = {
                key: message for key, message in self.said.items() if key[1] != told.container
            }
        is_repeat = self.said.get((told.reason, told.container)) == told.message
        self.said[told.reason, told.container] = told.message
        if not is_repeat or told.reason not in {
            "BackOff",
            "Failed",
            "Unhealthy",
            "FailedCreatePodSandBox",
            "ErrImageNeverPull",
        }:
            self._row(
                "events",
                told.type,
                told.reason,
                told.container,
                re.sub(r"in \S+ \(.*?\)\.", "in <time>.", told.message),
            )


def shown(pod: Pod) -> dict[str, Any]:
    """Return a status in the form of the recordings."""
    status = pod.status
    made: dict[str, Any] = {
        "phase": status.phase,
        "containers": [_container(each) for each in status.container_statuses],
    }
    made["conditions"] = {
        each.type: f"{each.status} {each.reason}".strip() for each in status.conditions
    }
    if status.init_container_statuses:
        made["initContainers"] = [_container(each) for each in status.init_container_statuses]
    if status.reason:
        made["reason"] = status.reason
    return made | ({"terminating": True} if pod.metadata.deletion_timestamp is not None else {})


def _container(status: ContainerStatus) -> dict[str, Any]:
    made: dict[str, Any] = {
        "name": status.name,
        "restarts": status.restart_count,
        "state": _state(status.state),
    }
    made |= {"ready": True} if status.ready else {}
    made |= {"started": True} if status.started else {}
    return made | ({"last": _state(status.last_state)} if status.last_state.terminated else {})


def _state(state: ContainerState) -> Any:
    if state.running is not None:
        return "running"
    if state.waiting is not None:
        return ["waiting", state.waiting.reason]
    assert state.terminated is not None
    return ["terminated", state.terminated.reason, state.terminated.exit_code]


def _ms(seconds: float) -> int:
    return round(1000 * seconds)


# -- comparison ------------------------------------------------------------------------------------


def differences(case: dict[str, Any], seen: dict[str, list[Any]]) -> Iterator[tuple[float, str]]:
    """Return the first difference of each list, with its time."""
    expect = case["expect"]
    end_s = expect.get("completeUntil", case["until"])
    for kind, rows in seen.items():
        if kind in expect.get("dropped", ()):
            continue
        wanted = _ordered([row for row in expect.get(kind, ()) if _span(row)[0] < end_s])
        for place, row in enumerate(_ordered(rows)):
            if place >= len(wanted):
                yield row[0], f"{kind}: {row}, recorded is nothing"
                break
            low, high = _span(wanted[place])
            if row[1:] != wanted[place][1:] or not low - SLACK_S <= row[0] <= high + SLACK_S:
                yield min(row[0], high), f"{kind}: {row}, recorded is {wanted[place]}"
                break
        else:
            if len(rows) < len(wanted) and _span(wanted[len(rows)])[1] <= end_s - SLACK_S:
                yield (
                    _span(wanted[len(rows)])[1],
                    f"{kind}: nothing, recorded is {wanted[len(rows)]}",
                )


def _span(row: list[Any]) -> tuple[float, float]:
    low, high = row[0] if isinstance(row[0], list) else (row[0], row[0])
    return low, high


def _ordered(rows: list[Any]) -> list[Any]:
    """Simultaneous events in different places have no order."""
    made: list[Any] = []
    loose: list[Any] = []
    for row in [*rows, None]:
        if loose and (row is None or not _is_loose(row) or _span(row) != _span(loose[0])):
            made += sorted(loose, key=_place)
            loose = []
        if row is not None:
            (loose if _is_loose(row) else made).append(row)
    return made


def _place(row: list[Any]) -> tuple[str, str]:
    """Return the sort key: the container, then the event."""
    return (str(row[3] if row[1] in ("hook", "Normal", "Warning") else row[2]), str(row))


def _is_loose(row: list[Any]) -> bool:
    return row[1] in LOOSE or row[2:3] in (["Killing"], ["Unhealthy"], ["FailedPreStopHook"])


def agrees(case: dict[str, Any]) -> str:
    """Search for a run that equals the recording; return the differences of the best one, or
    nothing.
    """
    best = (-1.0, "")
    for most_runs, share in product(MOST_RUNS, SHARES):
        for compare_s in range(10):
            found, is_doubted = _search(case, most_runs, compare_s=compare_s, share=share)
            if found is None:
                return ""
            best = max(best, found)
            if not is_doubted:
                break
    return f"{case['id']} at {best[0]} s: {best[1]}"


def _search(
    case: dict[str, Any], most_runs: int, **setting: Any
) -> tuple[tuple[float, str] | None, bool]:
    """Try one choice after the other; return the latest first difference, and whether it depends on
    when the kubelet compares statuses.
    """
    given: list[int] = []
    best, is_doubted = (-1.0, ""), False
    for _ in range(most_runs):
        choices = Choices(given)
        recording = Recording(case, choices, **setting)
        recording.play()
        first = min(differences(case, recording.seen), default=None)
        if first is None:
            return None, False
        best, is_doubted = max(best, first), is_doubted or recording.is_doubted
        made = [given[place] if place < len(given) else 0 for place in range(len(choices.asked))]
        while made and (
            choices.asked[len(made) - 1] > 1000 * first[0] + START_MS + 10 or made[-1] == 1
        ):
            made.pop()
        if not made:
            break
        given = [*made[:-1], 1]
    return best, is_doubted
