"""The language that describes the behavior of containers:
`app: serves after 3s, leaks 20Mi/s, exits 1 at 40s`.

One line describes one container, or one image. Times are counted from the start of each run. With
`once`, the container ends in this way only in its first run. Capitals, spaces and full-width
characters do not matter.

    app: serves after 3s, hangs from 60s to 90s, ignores SIGTERM
    job: exits 1 at 10s once, exits 0 at 20s
    image nginx:1.28: takes 20s, crashes
    image nginx:1.99: cannot be pulled

With `answers 100 requests/s` and `answers in 2s`, probes have to wait; see `request_queues`.
"""

import re
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple
from unicodedata import normalize

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.quantity import Quantity, QuantityError
from k8sedu.kube.api.times import TimeError, duration_ms
from k8sedu.kube.kubelet.behavior import Answer, Behavior, Hook, Run, Written
from k8sedu.kube.kubelet.registry import ImageSource
from k8sedu.text.spelling import nearest

TIME = r"([0-9][0-9.]*(?:ms|s|m|h)[0-9smh]*)"
"""A duration, such as `1.5s` or `1m30s`."""
AMOUNT = r"([0-9][0-9.]*[A-Za-z]*)"
"""A quantity, such as `200Mi`."""


class BehaviorError(K8sEduError, ValueError):
    """Raised when a line is not valid."""


class Scenario(NamedTuple):
    """The behavior of containers, and whether their images can be pulled."""

    behaviors: Mapping[str, Behavior]
    """Container or image → its behavior."""
    images: Mapping[str, ImageSource]


class Notes(NamedTuple):
    """The facts collected from the phrases about one container."""

    fields: dict[str, Any]
    """The arguments for the container's `Behavior`."""
    runs: list[Run]
    """How each run ends. The last entry also applies to all later runs."""
    spans: list[tuple[int, int | None, str, Answer]]
    """The periods in which probes do not succeed: the start in milliseconds, the end (None for
    never), the kind of probe ("" for all), and its result (False, or None for no response).
    """
    source: dict[str, Any]
    """The arguments for the image's `ImageSource`."""


def _add_exit(notes: Notes, code: str, time: str, once: str | None) -> None:
    """Add the end of a run. Without `once` it also applies to all later runs."""
    if int(code) > 255:
        raise BehaviorError(f"the exit code is {code}, expected 0 to 255")
    notes.runs[-1] = Run(duration_ms(time), int(code))
    if once:
        notes.runs.append(Run())


def _field_setter(name: str, parse: Callable[[str], Any]) -> Callable[..., None]:
    def record(notes: Notes, value: str = "") -> None:
        notes.fields[name] = parse(value)

    return record


def _add_write(notes: Notes, amount: str, is_rate: str | None, path: str | None) -> None:
    """Add writes to a folder, or to the container's own file system if no path is given."""
    size_bytes = _parse_bytes(amount)
    written = Written(path or "/", 0 if is_rate else size_bytes, size_bytes if is_rate else 0)
    notes.fields["writes"] = (*notes.fields.get("writes", ()), written)


def _add_log_line(notes: Notes, text: str, time: str | None) -> None:
    """Add a line that the container prints, and that `kubectl logs` then shows."""
    notes.fields["prints"] = (
        *notes.fields.get("prints", ()),
        (duration_ms(time or "0s"), text.strip("\"'")),
    )


def _span_adder(kind: str, *, answer: Answer) -> Callable[..., None]:
    def record(notes: Notes, since: str, until: str | None = None) -> None:
        notes.spans.append(
            (duration_ms(since), None if until is None else duration_ms(until), kind, answer)
        )

    return record


def _parse_bytes(text: str) -> int:
    return Quantity(text).value


PHRASES: dict[str, tuple[str, Callable[..., None]]] = {
    "serves after 3s": (
        rf"serves after {TIME}",
        lambda notes, time: notes.spans.append((0, duration_ms(time), "", False)),
    ),
    "is ready after 5s": (
        rf"is ready after {TIME}",
        lambda notes, time: notes.spans.append((0, duration_ms(time), "readiness", False)),
    ),
    "is never ready": (
        r"is never ready",
        lambda notes: notes.spans.append((0, None, "readiness", False)),
    ),
    "hangs at 60s": (rf"hangs (?:at|from) {TIME}(?: to {TIME})?", _span_adder("", answer=None)),
    "is unready from 20s to 30s": (
        rf"is unready (?:at|from) {TIME}(?: to {TIME})?",
        _span_adder("readiness", answer=False),
    ),
    "exits 1 at 40s": (rf"exits ([0-9]+) (?:at|after) {TIME}( once)?", _add_exit),
    "completes after 10s": (
        rf"completes (?:at|after) {TIME}( once)?",
        lambda notes, *when: _add_exit(notes, "0", *when),
    ),
    "crashes": (
        rf"crashes(?: (?:at|after) {TIME})?( once)?",
        lambda notes, at, once: _add_exit(notes, "1", at or "0s", once),
    ),
    "listens on 8080": (r"listens (?:on|at) (?:port )?([0-9]+)", _field_setter("port", int)),
    "answers 100 requests/s": (
        r"answers ([0-9]+) requests?(?:/s| (?:a|per) second)",
        _field_setter("answers_per_s", int),
    ),
    "writes 10Mi/s to /data": (rf"writes {AMOUNT}(/s)?(?: (?:to|into) (/\S*))?", _add_write),
    "says hello at 2s": (rf"(?:says|prints) (.+?)(?: at {TIME})?", _add_log_line),
    "answers in 2s": (rf"answers (?:in|after) {TIME}", _field_setter("answer_ms", duration_ms)),
    "leaks 20Mi/s": (rf"leaks {AMOUNT}/s", _field_setter("leaks_bytes_per_s", _parse_bytes)),
    "uses 200Mi": (rf"uses {AMOUNT}", _field_setter("memory_bytes", _parse_bytes)),
    "uses 500m cpu": (
        rf"uses {AMOUNT} cpu",
        _field_setter("cpu_milli", lambda text: Quantity(text).milli_value),
    ),
    "ignores SIGTERM": (r"ignores sigterm", _field_setter("stops_after_ms", lambda _: None)),
    "stops after 5s": (rf"stops after {TIME}", _field_setter("stops_after_ms", duration_ms)),
    "postStart takes 2s": (
        rf"poststart takes {TIME}",
        _field_setter("post_start", lambda text: Hook(duration_ms(text))),
    ),
    "postStart fails": (
        r"poststart fails",
        _field_setter("post_start", lambda _: Hook(fails=True)),
    ),
    "preStop takes 5s": (
        rf"prestop takes {TIME}",
        _field_setter("pre_stop", lambda text: Hook(duration_ms(text))),
    ),
    "preStop fails": (r"prestop fails", _field_setter("pre_stop", lambda _: Hook(fails=True))),
}
"""An example of each phrase → its pattern, and the function that records it. The function receives
the `Notes` and the groups of the pattern.
"""

IMAGES: dict[str, tuple[str, Callable[..., None]]] = {
    "cannot be pulled": (r"cannot be pulled", lambda notes: notes.source.update(failures=-1)),
    "has 500Mi": (
        rf"has {AMOUNT}",
        lambda notes, text: notes.source.update(size_bytes=_parse_bytes(text)),
    ),
    "takes 20s": (
        rf"takes {TIME}",
        lambda notes, time: notes.source.update(takes_ms=duration_ms(time)),
    ),
    "fails 2 times": (
        r"fails ([0-9]+) times?",
        lambda notes, count: notes.source.update(failures=int(count)),
    ),
}
"""The phrases that only apply to images."""


def read_scenario(text: str) -> Scenario:
    r"""Parse the behavior of containers and images, with one line for each.

    >>> scenario = read_scenario(
    ...     "app: serves after 3s, exits 1 at 40s\nimage nginx:1.99: cannot be pulled"
    ... )
    >>> scenario.behaviors["app"].run(0), scenario.behaviors["app"].answer("readiness", 2_000)
    (Run(ends_after_ms=40000, exit_code=1, is_oom=False), False)
    >>> read_scenario("app: leeks 20Mi/s")
    Traceback (most recent call last):
    k8sedu.kube.kubelet.behavior_language.BehaviorError: "leeks 20Mi/s" of app is not a known
    phrase; did you mean "leaks 20Mi/s"?

    Raises:
        BehaviorError: a line has no name, or a phrase is unknown.
    """
    behaviors = {}
    images = {}
    for line in filter(str.strip, normalize("NFKC", text).replace("、", ",").splitlines()):
        is_image = line.strip().lower().startswith("image ")
        # The name of an image may itself contain a colon.
        name, colon, phrases = line.rpartition(":") if is_image else line.partition(":")
        if not colon or not name.strip():
            raise BehaviorError(
                f'the line is "{line.strip()}", expected a container and what it does, such as'
                ' "app: exits 1 at 40s"'
            )
        name = name.strip()
        if is_image:
            name = name[len("image ") :].strip()
        notes = Notes({}, [Run()], [], {})
        for phrase in filter(None, (" ".join(phrase.split()) for phrase in phrases.split(","))):
            _read_phrase(phrase, {**PHRASES, **IMAGES} if is_image else PHRASES, name, notes)
        if notes.source:
            images[name] = ImageSource(**notes.source)
        has_behavior = notes.fields or notes.spans or notes.runs != [Run()]
        if has_behavior or not is_image:
            behaviors[name] = _build_behavior(notes)
    return Scenario(behaviors, images)


def _build_behavior(notes: Notes) -> Behavior:
    answers = (
        {kind: _build_probe_timeline(notes, kind) for kind in ("startup", "liveness", "readiness")}
        if notes.spans
        else {}
    )
    return Behavior(runs=tuple(notes.runs), answers=answers, **notes.fields)


def _read_phrase(
    phrase: str, grammar: Mapping[str, tuple[str, Callable[..., None]]], name: str, notes: Notes
) -> None:
    for pattern, record in grammar.values():
        match = re.fullmatch(pattern, phrase, re.IGNORECASE)
        if match is not None:
            try:
                return record(notes, *match.groups())
            except (QuantityError, TimeError, BehaviorError) as error:
                raise BehaviorError(f'{name} does "{phrase}": {error}') from None
    suggestion = nearest(phrase, grammar, cutoff=0.6)
    hint = (
        f'did you mean "{suggestion}"?' if suggestion else f"expected one of: {', '.join(grammar)}"
    )
    raise BehaviorError(f'"{phrase}" of {name} is not a known phrase; {hint}')


def _build_probe_timeline(notes: Notes, kind: str) -> tuple[tuple[int, Answer], ...]:
    """Return the results of one kind of probe, each with the time from which it applies. Later
    phrases take precedence.
    """
    spans = [
        (since, until, answer) for since, until, probe, answer in notes.spans if probe in ("", kind)
    ]
    starts = {since for since, _, _ in spans}
    ends = {until for _, until, _ in spans if until is not None}
    moments = sorted({0, *starts, *ends})
    timeline = []
    for moment in moments:
        answers = [
            answer
            for since, until, answer in spans
            if since <= moment and (until is None or moment < until)
        ]
        timeline.append((moment, answers[-1] if answers else True))
    return tuple(timeline)
