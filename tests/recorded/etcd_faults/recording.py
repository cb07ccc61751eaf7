"""A recording, and its comparison with the model.

Every answer, every watch event and the last revision are compared; times are not. Election timeouts
and races are random on both sides, so a recording agrees if one of `SEEDS` reproduces all of it.
"""

import json
from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu import etcd
from k8sedu.sim.scenario import parse
from k8sedu.trace import Trace

SEEDS = range(10)
NO_ANSWER = "no answer"


class History(NamedTuple):
    """What the clients of one run have seen."""

    answers: list[dict[str, Any]]
    """The `client` and the `command` of each request, with its `error` or its response."""
    events: dict[str, list[list[Any]]]
    """Client → the type, key and revision of each event of its watch."""
    revision: int
    """The highest revision of any member."""


class Recording(NamedTuple):
    """One run of a scenario on a real cluster."""

    name: str
    release: str
    scenario: str
    late_ms: int
    """The longest delay of a line, which shows whether the machine was idle."""
    history: History

    def format(self) -> str:
        """Return the recording as a line of JSON."""
        return json.dumps(self._asdict() | {"history": self.history._asdict()})


def read_recordings(path: Path) -> list[Recording]:
    """Return the recordings in a file, which has one on each line."""
    rows = map(json.loads, path.read_text(encoding="utf-8").splitlines())
    return [Recording(**row | {"history": History(**row["history"])}) for row in rows]


def find_closest_seed(recording: Recording, *, release: str = "") -> tuple[int, list[str]]:
    """Return the first seed with the fewest differences, and a sentence for each of them."""
    real = list_observations(recording.history)
    differences = {}
    for seed in SEEDS:
        model = list_observations(read_history(simulate(recording, seed, release=release)))
        differences[seed] = [
            f"{topic}: etcd has {real.get(topic)!r}, the model {model.get(topic)!r}"
            for topic in real | model
            if real.get(topic) != model.get(topic)
        ]
        if not differences[seed]:
            break
    return min(differences.items(), key=lambda item: len(item[1]))


def simulate(recording: Recording, seed: int, *, release: str = "") -> Trace:
    """Run the scenario of a recording in the model, with the default release or another one."""
    release_line = f"release {release}" if release else ""
    # The recording client's watches require a leader.
    settings = f"seed {seed}\n{release_line}\nclients.requires_leader true"
    scenario = parse(f"{settings}\n{recording.scenario}")
    return etcd.run_scenario(scenario, frames=False)


def read_history(run: Trace) -> History:
    """Return what the clients of a simulated run have seen."""
    answers = []
    events: dict[str, list[list[Any]]] = {}
    revision = 1
    for step in run:
        detail = step.detail
        if step.kind == "client_reply":
            answers.append({"client": step.actor, **detail})
        elif step.kind == "client_gives_up":
            answers.append({"client": step.actor, "error": NO_ANSWER, **detail})
        elif step.kind == "watch_event":
            for kind, key, _, event_revision in detail.events:
                events.setdefault(step.actor, []).append([kind, key, event_revision])
        elif step.kind == "watch_canceled":
            events.setdefault(step.actor, []).append(["compacted", "", detail.compact_revision])
        elif detail.get("changed"):
            revision = max(revision, detail.revision)
    return History(answers, events, revision)


def list_observations(history: History) -> dict[str, Any]:
    """Return everything that is compared, by topic."""
    observations: dict[str, Any] = {"last revision": history.revision}
    counts: Counter[str] = Counter()
    for answer in history.answers:
        client = answer["client"]
        counts[client] += 1
        topic = f"request {counts[client]} of {client} ({answer['command']})"
        observations[topic] = summarize_answer(answer)
    for client, events in history.events.items():
        observations[f"watch of {client}"] = events
    return observations


def summarize_answer(answer: Mapping[str, Any]) -> str:
    """Return the parts of an answer that do not depend on its exact time."""
    if "error" in answer:
        return str(answer["error"])
    verb = answer["command"].split()[0]
    if verb == "time_to_live":
        return "alive" if answer["ttl_s"] >= 0 else "gone"
    if verb == "keep_alive":
        return f"TTL {answer['ttl_s']}"
    parts = [f"revision {answer['revision']}", *format_keys(answer.get("kvs", ()))]
    if verb == "txn":
        parts.append("succeeded" if answer["succeeded"] else "failed")
    return ", ".join(parts)


def format_keys(rows: Iterable[Any]) -> list[str]:
    """Return each key with its value and its mod_revision."""
    return [f"{key}={value}@{revision}" for key, value, revision, *_ in rows]
