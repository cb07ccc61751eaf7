"""Find the frame to which each sentence of a walkthrough belongs.

A sentence's `at` is a time, "end", a `Step`, a kind of step with names ("deliver c1"), or a line of
the script. Here, a *step* is an event of the run and a *frame* a picture of the animation; not
every step has a frame. *Repeats* are the steps in which several replicas handle the same event.
"""

import re
from collections.abc import Mapping
from difflib import get_close_matches
from typing import NamedTuple

from k8sedu.loading.suggestions import did_you_mean
from k8sedu.sim.line_search import find_lines
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.walkthroughs.script import (
    Cue,
    find_actor,
    find_cue,
    find_step,
    list_names,
    make_line_cue,
    name_line,
)
from k8sedu.stage.walkthroughs.sentences import WalkthroughError, write_value
from k8sedu.trace import Step, Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import end_of, format_exact_time, read_time_us
from k8sedu.trace.verbs import verbs_of

KIND = re.compile(r"\s*[^\W\d]")
"""A kind of step begins with a letter, and a time does not."""
MAX_SUGGESTED_STEPS = 6
SPREAD_US = 200_000
"""A replica that repeats an event later than this is catching up."""


class Place(NamedTuple):
    """A moment of an animation."""

    frame: int
    time_us: int
    facts: Mapping[str, object] = {}
    """The actor and the details of the step that happens here."""
    cue: Cue | None = None

    @property
    def values(self) -> dict[str, object]:
        """What a sentence can use as `{name}`."""
        return {"time": duration(self.time_us), **self.facts}


class Playhead:
    """Moves forward through an animation and the steps of its run."""

    def __init__(
        self, film: Document, run: Trace | None, *, start_us: int = 0, end_us: int | None = None
    ) -> None:
        """Start at the first frame. The run can end later than its last frame."""
        self._film = film
        self._steps = run.steps if run else ()
        self._start_us = start_us
        self._end_us = end_us or max(end_of(run) if run else 0, film.last_us)
        self._event_of = verbs_of(run.system).event_of if run else None
        self._is_effect = verbs_of(run.system).is_effect if run else None
        self._facts_of = verbs_of(run.system).facts_of if run else None
        self._causes_us: dict[int, int] = {}
        """The time of an effect that stands for its cause → the time of that cause."""
        self.place = Place(0, film.time_of(0))
        self._run = run
        # What sentences have matched so far, so that the same `at` finds the next occurrence: the
        # numbers of the lines, and the index of the last step and frame (-1 for none).
        self._used_lines: set[int] = set()
        self._used_step = -1
        self._used_frame = -1

    def move_to(self, at: object) -> Place:
        """Go to the `at` of a sentence.

        Raises:
            K8sEduError: the run has no such moment after the current one.
        """
        if isinstance(at, Step):
            self._check_time(at.time_us)
            self.place = self._enter_step(at)
        elif isinstance(at, str) and at.strip() == "end":
            time_us = max(self._film.time_of(-1), self.place.time_us)
            self.place = Place(len(self._film.frames) - 1, time_us)
        elif isinstance(at, str) and KIND.match(at):
            place = (
                self._find_next(*at.split())
                or self._find_line(at)
                or self._find_related(*at.split())
            )
            if place is None:
                raise WalkthroughError(self._describe_missing(at))
            self.place = place
        elif at is not None:
            # An animation can begin later than its run.
            time_us = max(read_time_us("at", at), self._film.time_of(0))
            self._check_time(time_us)
            self.place = Place(self._film.step_at(time_us), time_us)
        return self.place

    def _check_time(self, time_us: int) -> None:
        if not self.place.time_us <= time_us <= self._end_us:
            lower_bound = "the sentence before" if self.place.frame else "the start"
            raise WalkthroughError(
                f"at is {format_exact_time(time_us)}, expected a moment between {lower_bound}, at"
                f" {format_exact_time(self.place.time_us)}, and the end, at {format_exact_time(self._end_us)}"
            )

    @property
    def _now_us(self) -> int:
        """The time at which a search begins. After a skip to an effect, it is that of the cause."""
        now_us = self.place.time_us if self.place.frame else self._start_us
        return self._causes_us.get(now_us, now_us)

    def _steps_ahead(self) -> list[Step]:
        now_us = self._now_us
        remaining_steps = self._steps[self._used_step + 1 :]
        return [step for step in remaining_steps if now_us <= step.time_us <= self._end_us]

    def _frames_ahead(self) -> range:
        return range(max(self.place.frame, self._used_frame + 1), len(self._film.frames))

    def _find_next(self, kind: str, *names: str) -> Place | None:
        """Go to the next step, or else frame, that has this kind and all these names."""
        steps = [step for step in self._steps_ahead() if step.kind == kind]
        # "deliver c1" means a message to c1, and only without one a message from c1.
        for step in sorted(steps, key=lambda step: step.actor not in names):
            if not list_names(step).issuperset(names):
                continue
            # Unless a replica is named, an event counts only once, at its first replica.
            if step.actor in names or self._find_repeats(step)[0] is step:
                return self._enter_step(step)
        if steps:
            return None
        # A picture can have steps of its own, such as the stages of one scheduling cycle.
        for number in self._frames_ahead():
            frame = self._film.frames[number]
            is_match = frame.kind == kind and set(names) <= {frame.actor, write_value(frame.actor)}
            if is_match and frame.time_us >= self.place.time_us:
                self._used_frame = number
                facts = self._read_actor_details(frame) | {"actor": frame.actor}
                return Place(number, frame.time_us, facts)
        return None

    def _find_related(self, verb: str, *names: str) -> Place | None:
        """`pause c1 until 2s` implies the line `resume c1`, whose step is a `client_resume`."""
        for step in self._steps_ahead():
            if step.kind.endswith(f"_{verb}") and names == (step.actor,):
                return self._enter_step(step)
        return None

    def _find_line(self, text: str) -> Place | None:
        """Go to the next line of the script that reads like a text."""
        run = self._run
        if run is None:
            return None
        numbers = find_lines(run, text)
        for number in (number for number in numbers if number not in self._used_lines):
            line = run.script[number]
            step = find_step(run, line)
            time_us = step.time_us if step else line.time_us
            if time_us < self._now_us or not line.has_run:
                continue
            self._used_lines.add(number)
            if step:
                place = self._enter_step(step)
            else:
                time_us = max(time_us, self.place.time_us)
                place = Place(self._film.step_at(time_us), time_us, cue=make_line_cue(run, line))
            if not place.facts.get("actor") and (actor := find_actor(line)):
                place = place._replace(facts={**place.facts, "actor": actor})
            return place
        if numbers:
            raise WalkthroughError(
                f"no further line {short(text)} runs after {format_exact_time(self._now_us)}; sentences"
                " follow the order of time, and one without at= stays at the same moment"
            )
        return None

    def _read_actor_details(self, frame: Frame) -> dict[str, object]:
        """Return the details of the last step about the same actor, such as the Pod of a cycle."""
        name = write_value(frame.actor)
        earlier = (step for step in reversed(self._steps) if step.time_us <= frame.time_us)
        step = next((step for step in earlier if name in list_names(step)), None)
        details = step.detail.items() if step else ()
        return {key: value for key, value in details if write_value(value) == name}

    def _describe_missing(self, text: str) -> str:
        """Return the error message for an `at` without a match. It suggests upcoming steps of the
        same kind or, if there are none, similar kinds and lines.
        """
        kind = text.split(maxsplit=1)[0]
        steps = [step for step in self._steps_ahead() if step.kind == kind]
        frames = (self._film.frames[number] for number in self._frames_ahead())
        upcoming = [
            (frame.kind, frame.actor) for frame in frames if frame.time_us >= self.place.time_us
        ]
        upcoming += [(step.kind, step.actor) for step in self._steps_ahead()]
        actors = [write_value(actor) for next_kind, actor in upcoming if next_kind == kind]
        step_names = {name for step in steps for name in list_names(step)}
        actors += sorted(name for name in step_names if KIND.match(name) and "=" not in name)
        choices = [f"{kind} {actor}".strip() for actor in dict.fromkeys(actors)]
        choices = choices[:MAX_SUGGESTED_STEPS]
        kinds = sorted({"end", *(next_kind for next_kind, _ in upcoming if " " not in next_kind)})
        lines = self._run.script if self._run else ()
        texts = [name_line(line) for line in lines if line.time_us >= self._now_us]
        candidates = list(dict.fromkeys([*texts, *kinds]))
        guess = ""
        if not choices:
            choices = get_close_matches(text, candidates, MAX_SUGGESTED_STEPS, cutoff=0)
            guess = did_you_mean("_".join(text.split()), kinds) or did_you_mean(text, texts)
        past_steps = self._steps[: self._used_step + 1]
        further = " further" if any(step.kind == kind for step in past_steps) else ""
        return (
            f"no{further} step {short(text)} happens after"
            f" {format_exact_time(self.place.time_us)}, expected a time or one of"
            f" {', '.join(choices)}{guess}"
        )

    def _enter_step(self, step: Step) -> Place:
        """Mark a step and its frame as used, and return their place. Time never goes back."""
        self._used_step = step.index
        # A picture may show a write only when the other members have it, too.
        window_us = range(step.time_us, step.time_us + SPREAD_US)
        repeats = (repeat for repeat in self._find_repeats(step) if repeat.time_us in window_us)
        drawn_repeat = next(filter(self._has_frame, repeats), None)
        drawn_step = drawn_repeat or self._skip_to_effect(step, window_us)
        self._used_frame = max(self._find_frame(drawn_step), self.place.frame)
        time_us = max(step.time_us, self.place.time_us, self._film.time_of(self._used_frame))
        facts = self._facts_of(step) if self._facts_of else step.detail
        cue = find_cue(self._run, step) if self._run else None
        return Place(self._used_frame, time_us, {"actor": step.actor, **facts}, cue)

    def _skip_to_effect(self, step: Step, window_us: range) -> Step:
        """Return the step that carries out a decision, if the picture shows only that one."""
        if self._is_effect is None:
            return step
        for later_step in self._steps[step.index + 1 :]:
            if (
                later_step.time_us in window_us
                and self._is_effect(step, later_step)
                and self._has_frame(later_step)
            ):
                self._causes_us[later_step.time_us] = step.time_us
                return later_step
        return step

    def _find_repeats(self, step: Step) -> list[Step]:
        """Return the steps of all replicas for the same event."""
        event_of = self._event_of
        if event_of is None or (event := event_of(step)) is None:
            return [step]
        return [
            other_step
            for other_step in self._steps
            if other_step.kind == step.kind and event_of(other_step) == event
        ]

    def _has_frame(self, step: Step) -> bool:
        return self._film.time_of(self._film.step_at(step.time_us)) == step.time_us

    def _find_frame(self, step: Step) -> int:
        """Of several frames with the time of a step, prefer the one that is about this step."""
        film = self._film
        last = film.step_at(step.time_us)
        first = min(film.steps_before(step.time_us), last)
        if first == last:
            return last
        frame_numbers = [n for n in range(first, last + 1) if film.frames[n].kind == step.kind]
        step_indexes = [
            s.index for s in self._steps if (s.time_us, s.kind) == (step.time_us, step.kind)
        ]
        # If each of these steps has a frame, they correspond in order.
        if len(frame_numbers) == len(step_indexes) and step.index in step_indexes:
            return frame_numbers[step_indexes.index(step.index)]
        return next((n for n in frame_numbers if film.frames[n].actor in list_names(step)), last)
