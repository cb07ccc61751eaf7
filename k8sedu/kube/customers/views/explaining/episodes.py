"""The lost customers of a Service, divided by cause and by time, each part with its reasons."""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import NamedTuple

import numpy as np

from k8sedu.kube.customers.records import ENTRY_LOST, NO_SERVICE, NOT_LISTENING, QUEUE, STOPPED
from k8sedu.kube.customers.views.causes import QUIET_US, describe_cause, say_lost
from k8sedu.kube.customers.views.explaining.departures import (
    Departure,
    blame_image,
    describe_departures,
    find_line,
    list_departures,
)
from k8sedu.kube.customers.views.explaining.load import (
    Congestion,
    Diagnosis,
    Diagnostician,
    merge_congestions,
)
from k8sedu.kube.customers.views.explaining.past import SECOND_US, CustomerPast
from k8sedu.kube.customers.views.visits import Visits
from k8sedu.kube.customers.views.words import name_pods, write_time
from k8sedu.language import Words, inflect, say, sentences
from k8sedu.stage.explanation import Entry

POD_CAUSES = ("no pod", "port closed", NOT_LISTENING, "no response", "node down", "node cut off")
"""The causes for which rules lead to a Pod that cannot answer. No other Pod is to blame."""
PARTITION_CAUSES = ("node cut off", "client cut off", ENTRY_LOST)
HOLDUPS = {
    "stopped": Words(
        "kube-proxy on {node} is stopped, so its rules do not follow the Pods.",
        "{node} 上的 kube-proxy 已停止，所以规则不再随 Pod 更新。",
    ),
    "min_sync_period": Words(
        "kube-proxy on {node} is waiting for its next sync, so its rules are stale.",
        "{node} 上的 kube-proxy 在等待下一次同步，所以规则已经过时。",
    ),
}
STARTING = Words("is starting and does not listen yet", "还在启动，尚未开始监听")
PROBE_PATIENCE_US = 10 * SECOND_US
"""How far before a failed probe the reason for its long queue is sought."""


class Episode(NamedTuple):
    """Customers who are lost for one cause, without a long pause between them."""

    cause: str
    visits: Visits

    @property
    def start_us(self) -> int:
        """The arrival of the first of them."""
        return int(self.visits.arrival_us.min())

    @property
    def first_loss_us(self) -> int:
        """When the first of them leaves."""
        return int(self.visits.end_us.min())

    @property
    def end_us(self) -> int:
        """When the last of them leaves."""
        return int(self.visits.end_us.max())


class Story(NamedTuple):
    """An episode in words."""

    episode: Episode
    kind: str
    """Episodes of the same kind have the same reasons."""
    losses: Entry
    """How many customers it has cost."""
    reasons: list[Entry]
    departures: list[Entry]
    details: list[Entry]


def list_episodes(past: CustomerPast) -> list[Episode]:
    """Return the episodes, the largest first. Each lost customer is in exactly one."""
    lost = past.visits.select(past.visits.is_lost)
    lost = lost.select(lost.end_us.argsort(kind="stable"))
    episodes = []
    for cause in dict.fromkeys(lost.cause):
        visits = lost.select(lost.cause == cause)
        # Where customers are rare, so are their losses.
        mean_gap_us = np.ptp(past.visits.arrival_us) / past.visits.size
        pauses = np.flatnonzero(np.diff(visits.end_us) > max(QUIET_US, 20 * mean_gap_us))
        parts = np.split(np.arange(visits.size), pauses + 1)
        episodes += [Episode(cause, visits.select(part)) for part in parts]
    return sorted(episodes, key=lambda episode: -episode.visits.size)


def list_stranded(past: CustomerPast) -> list[Episode]:
    """Return the customers who wait at the end of the run, although no Pod is serving them."""
    waiting = past.visits.select(past.visits.is_waiting)
    causes = (cause for cause in dict.fromkeys(waiting.cause) if cause not in ("", QUEUE))
    return [Episode(cause, waiting.select(waiting.cause == cause)) for cause in causes]


class Narrator:
    """Finds the reasons for the episodes of one Service."""

    def __init__(self, past: CustomerPast, episodes: Sequence[Episode]) -> None:
        self.past = past
        self._departures = list_departures(past)
        self.diagnostician = Diagnostician(past, self._departures)
        # Episodes can share a reason, which is worded once for all of them.
        costly: set[Departure] = set()
        congestions = []
        for episode in episodes:
            departures = self._select_departures(episode)
            costly.update(departures)
            congestions.append(_find_congestion(episode, departures))
        self._departure_entries = describe_departures(self._departures, costly)
        self._congestions = merge_congestions(list(filter(None, congestions)))

    def narrate(self, episode: Episode) -> Story:
        """Return how many customers one of the episodes has cost, and why."""
        departures = self._select_departures(episode)
        diagnosis = self._diagnose_queues(episode, departures)
        reasons = [
            *chain(*diagnosis.reasons.values()),
            *self._explain_partitions(episode),
            # Without a probe, even fresh rules would lead to these Pods.
            *(list(self._explain_missing_probe(episode)) or self._explain_holdup(episode)),
        ]
        kinds = episode.cause, *diagnosis.reasons, *sorted({entry.reason for entry in departures})
        entries = list(dict.fromkeys(self._departure_entries[one.kind] for one in departures))
        count = self._count_losses(episode)
        return Story(episode, " ".join(kinds), count, reasons, entries, diagnosis.details)

    def _diagnose_queues(self, episode: Episode, departures: Sequence[Departure]) -> Diagnosis:
        """Return the reasons for long queues that have begun before an episode's end."""
        if not (own := _find_congestion(episode, departures)):
            return Diagnosis({}, [])
        congestion = next(one for one in self._congestions if own.start_us <= one.end_us)
        diagnosis = self.diagnostician.diagnose(congestion)
        reasons = {
            kind: earlier
            for kind, entries in diagnosis.reasons.items()
            if own.timeouts_us or kind != "chance"
            if (earlier := [entry for entry in entries if entry.time_us <= episode.end_us])
        }
        return Diagnosis(reasons, diagnosis.details if own.timeouts_us else [])

    def _count_losses(self, episode: Episode) -> Entry:
        visits = episode.visits
        report = self.past.find_report(episode.first_loss_us)
        text = say_lost(visits.outcome, self._describe_end(episode))
        cause = describe_cause(episode.cause, name_pods(filter(None, visits.pod)), report)
        return Entry(episode.first_loss_us, sentences(text, cause))

    def _describe_end(self, episode: Episode) -> Words:
        end = write_time(episode.end_us)
        if end == write_time(episode.first_loss_us):
            return Words("", "")
        return say(", the last at {end}", "，最后一位在 {end}", end=end)

    def _select_departures(self, episode: Episode) -> list[Departure]:
        """Return the departures of the Pods that an episode's customers have missed."""
        earlier = [entry for entry in self._departures if entry.time_us <= episode.end_us]
        pods = set(episode.visits.pod) - {""}
        if episode.cause == STOPPED:
            losses = set(zip(episode.visits.pod, episode.visits.end_us, strict=True))
            return [entry for entry in earlier if (entry.pod, entry.end_us) in losses]
        if episode.cause in POD_CAUSES and pods:
            own = [entry for entry in earlier if entry.pod in pods]
            return _drop_outdated(own, self._find_full_strength_us(episode))
        return _drop_outdated(earlier, self._find_full_strength_us(episode))

    def _find_full_strength_us(self, episode: Episode) -> int:
        """Return the last time before an episode at which the rules had their most Pods."""
        reports = self.past.reports
        before = [report for report in reports if report.step.time_us <= episode.start_us]
        fullest = max(reversed(before), key=lambda report: len(report.rules.pods), default=None)
        return 0 if fullest is None else fullest.step.time_us

    def _explain_partitions(self, episode: Episode) -> Iterator[Entry]:
        """Yield the nodes that were cut off during an episode for which that is the cause."""
        if episode.cause not in PARTITION_CAUSES:
            return
        question = self.past.question
        for line in question.script:
            if line.kind != "cut off" or line.is_futile or line.time_us > episode.end_us:
                continue
            repair = find_line(question, "reconnect", episode.start_us, target=line.targets[0])
            ends_us = [question.run[index].time_us for index in line.end_steps]
            ends_us += [repair.time_us] if repair and repair.time_us >= line.time_us else []
            if min(ends_us, default=episode.start_us + 1) > episode.start_us:
                templates = "{node} loses its network connection.", "{node} 的网络连接中断。"
                yield Entry(line.time_us, say(*templates, node=line.targets[0]), line=line)

    def _explain_missing_probe(self, episode: Episode) -> Iterator[Entry]:
        """Yield that the Pods that have refused an episode's customers have no probe to say so."""
        if episode.cause != NOT_LISTENING:
            return
        pods = set(episode.visits.pod)
        seconds = self.past.select_seconds(episode.first_loss_us, episode.end_us)
        refusals = [row for second in seconds for row in second.report.refusals if row.pod in pods]
        refusals = [row for row in refusals if not row.is_probed]
        if not refusals:
            return
        unprobed_pods = {row.pod for row in refusals}
        is_starting = all(row.is_starting for row in refusals)
        text = say(
            "The program in {pods} {state}, but {subject} as Ready, because {owner} no readiness"
            " probe.",
            "{pods} 里的程序{state}，但 Pod 没有就绪探针，所以仍被视为就绪（Ready）。",
            pods=name_pods(unprobed_pods),
            state=STARTING if is_starting else Words("does not listen", "没有在监听"),
            subject=inflect(len(unprobed_pods), "the Pod counts", "the Pods count"),
            owner=inflect(len(unprobed_pods), "it has", "they have"),
        )
        time_us = episode.first_loss_us
        line = blame_image(self.past.question, refusals[0].image, time_us, "probes")
        yield Entry(time_us, text, line=line)

    def _explain_holdup(self, episode: Episode) -> Iterator[Entry]:
        """Yield why the rules have not followed the Pods, if that is recorded."""
        seconds = self.past.select_seconds(episode.start_us, episode.end_us)
        holdups = [second for second in seconds if second.report.rules.holdup in HOLDUPS]
        # Waiting for a sync is normal, and a reason only if it fills much of the episode.
        if not holdups or len(holdups) < len(seconds) / 3 or episode.cause in (STOPPED, NO_SERVICE):
            return
        rules = holdups[0].report.rules
        entry = Entry(holdups[0].end_us, say(*HOLDUPS[rules.holdup], node=rules.node))
        target = f"kube-proxy/{rules.node}"
        if rules.holdup == "stopped":
            line = find_line(self.past.question, "stop", entry.time_us, target=target)
            yield entry._replace(time_us=line.time_us, line=line) if line else entry
        elif episode.cause != QUEUE:
            yield entry


def _find_congestion(episode: Episode, departures: Sequence[Departure]) -> Congestion | None:
    """Return when long queues have led to an episode, if they have."""
    if episode.cause == QUEUE:
        return Congestion(episode.start_us, episode.end_us, (episode.start_us, episode.end_us))
    if failures_us := [entry.time_us for entry in departures if entry.is_overloaded]:
        return Congestion(failures_us[0] - PROBE_PATIENCE_US, failures_us[-1])
    return None


def _drop_outdated(departures: Sequence[Departure], since_us: int) -> list[Departure]:
    """Keep those that were not yet over when all Pods were last present."""
    return [entry for entry in departures if entry.end_us >= since_us - SECOND_US]
