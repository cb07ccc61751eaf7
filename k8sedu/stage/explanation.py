"""`run.explain(name)`: the state of one thing, and the few steps that led there.

A system's `Explainer` chooses the steps, and words them with the captions and descriptions of its
views. This module adds the lines of the script, and shows the result. It makes no diagnosis.
"""

import math
import re
from bisect import bisect_right
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from difflib import get_close_matches
from functools import partial
from html import escape
from pkgutil import resolve_name
from typing import Any, NamedTuple, Protocol

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.host.progress import doing
from k8sedu.language import Words, language_tag, say
from k8sedu.sim.grammar import format_ms, write_line
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.animation.excerpts import frame_for
from k8sedu.stage.animation.frame_progress import DRAWING
from k8sedu.stage.rendering.dark_theme import combine_themes_in_html
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.verbs import draw_film, prefer_stills
from k8sedu.trace import Frozen, LineRecord, NoFramesError, Step, Trace
from k8sedu.trace.frozen import short
from k8sedu.trace.moments import end_of, time_in
from k8sedu.trace.script import WAITING, Script
from k8sedu.trace.verbs import VerbError, find_view, verbs_of
from k8sedu.trace.whereabouts import find_call_for_subject

MAX_CAUSES = 8
MAX_HISTORY = 6
MAX_INEFFECTIVE_LINES = 3
MAX_SUGGESTIONS = 5
WHY = Words("Why:", "原因：")
HISTORY = Words("What happened:", "经过：")
FURTHER_HISTORY = Words("What else happened:", "其他经过：")
GRID_STYLE = "display:grid;grid-template-columns:5.5em 1fr;gap:.3em 1em;margin:.4em 0 1em"
TIME_STYLE = "text-align:right;font-variant-numeric:tabular-nums"
MIN_PICTURE_PX = 760


class Question(NamedTuple):
    """The moment about which a run is asked. An answer mentions nothing that happens later."""

    run: Trace
    time_us: int
    step: Step
    """The last step up to that moment."""
    script: Script
    """The record of the script at that moment."""

    def list_steps(self, *kinds: str) -> list[Step]:
        """Return the steps of these kinds so far, except those of lines that had no effect."""
        steps = (step for kind in kinds for step in self.run.where(kind))
        past = (step for step in steps if step.index <= self.step.index)
        return sorted(step for step in past if not self.script.is_futile(step.index))

    def cut_run(self) -> Trace:
        """Return the run as if it had ended at this moment."""
        steps = self.run.steps[: self.step.index + 1]
        if self.step.kind not in ("end", "violation"):
            steps += (Step(len(steps), self.time_us, "end", "", Frozen(), self.step.frame),)
        return replace(self.run, steps=steps, script=self.script)

    def draw(self, view: str, moment: Step | int | None = None, **options: Any) -> Frame:
        """Return a view's picture of a step or a time in microseconds; by default, this moment."""
        animation = prefer_stills(self.run, find_view(self.run, view, "animation"), options)
        film = draw_film(self.run, animation, options)
        return frame_for(film, self.time_us if moment is None else moment)


class Entry(NamedTuple):
    """One sentence of an explanation, about a step or about a line of the script."""

    time_us: int
    text: Words
    step: int | None = None
    """The index of the step."""
    line: LineRecord | None = None
    """By default, the line to which the step belongs."""

    @classmethod
    def of(cls, step: Step, text: Words) -> Entry:
        """Return the entry for a step."""
        return cls(step.time_us, text, step.index)


class Answer(NamedTuple):
    """What an explainer knows about one thing."""

    state: Words
    """The thing's name and state, as a row of a description has them."""
    causes: Iterable[Entry] = ()
    """The few steps that led to this state, according to the run; the most important first."""
    history: Iterable[Entry] = ()
    """Other steps that concern the thing. Only the latest are shown."""
    draw: Callable[[], Frame] | None = None
    """Draws the deciding picture. Only a notebook asks for it."""
    targets: Collection[str] = ()
    """The names of the thing among the targets of lines, besides the name that was asked for."""
    answers_us: tuple[int, ...] | None = None
    """For a run without a clock, when each command so far has ended. Entries then have the number
    of their command in place of a time."""


class Explainer(Protocol):
    """Answers questions about one moment of a run. A system names its class in its `Verbs`."""

    def __init__(self, question: Question) -> None: ...

    def list_names(self) -> Iterable[str]:
        """Return the names to suggest in place of an unknown one."""

    def explain(self, name: str) -> Answer | None:
        """Return the answer for any spelling of a name, or None if the run never has that name."""


@dataclass(frozen=True, repr=False)
class Explanation:
    """The result of `run.explain`. It prints as text, and a notebook adds the deciding picture."""

    time_us: int
    state: Words
    causes: tuple[Entry, ...]
    """The steps that led to the state. There are none if the run has recorded no cause."""
    history: tuple[Entry, ...]
    """Other steps that concern the same thing."""
    language: str | None = None
    draw: Callable[[], Frame] | None = field(default=None, compare=False)
    answers_us: tuple[int, ...] | None = None
    """See `Answer`."""
    main_cause: Entry | None = field(default=None, compare=False)
    """The most important of the causes."""

    def __repr__(self) -> str:
        rows = self.list_rows()
        width = max(9, *(len(time) for time, _ in rows))
        return "\n".join(f"  {time:>{width}}  {text}" if time else text for time, text in rows)

    def list_rows(self) -> list[tuple[str, str]]:
        """Return the text as rows of a time and a sentence. Headings have no time."""
        rows = [("", self._write_headline())]
        for heading, entries in self._list_sections():
            rows += [("", heading), *map(self._write_entry, entries)]
        return rows

    def summarize(self) -> Words:
        """Return the main cause, or nothing if the run has recorded none."""
        if self.main_cause is None:
            return Words("", "")
        text = Words(*map(_remove_emphasis, self.main_cause.text))
        return say("Why: {text}", "原因：{text}", text=text)

    def _repr_html_(self) -> str:
        parts = [f"<p><b>{escape(self._write_headline())}</b></p>"]
        for heading, entries in self._list_sections():
            cells = "".join(map(self._render_entry, entries))
            parts.append(f'<div>{heading}</div><div style="{GRID_STYLE}">{cells}</div>')
        parts.append(self._render_picture())
        # The classes keep MathJax from reading a `$` in a user's key as the start of a formula.
        attributes = f'class="tex2jax_ignore mathjax_ignore" lang="{language_tag(self.language)}"'
        return f'<div {attributes} style="overflow-wrap:anywhere">{"".join(parts)}</div>'

    def _render_entry(self, entry: Entry) -> str:
        text = escape(_remove_emphasis(entry.text.in_(self.language)))
        if entry.line is not None:
            text += f" <code>{escape(self._write_line(entry.line))}</code>"
        return f'<div style="{TIME_STYLE}">{self._date_entry(entry)}</div><div>{text}</div>'

    def _render_picture(self) -> str:
        if self.draw is None:
            return ""
        with doing(DRAWING), pause_gc():
            frame = self.draw()
        draw_still = partial(still, frame.scene, frame.time_us, language=self.language)
        pictures = combine_themes_in_html(draw_still(theme="light"), draw_still(theme="dark"))
        # On a phone, the picture scrolls sideways, because its letters would become too small.
        sized = f'<div style="min-width:{MIN_PICTURE_PX}px">{pictures}</div>'
        scrolling = f'<div tabindex="0" style="overflow-x:auto;contain:inline-size">{sized}</div>'
        heading = say("The picture at {t}:", "{t} 时的画面：", t=_write_time(frame.time_us))
        if self.answers_us is not None:
            heading = say("The picture {w}:", "{w}的画面：", w=self._name_command(frame.time_us))
        return f"<div>{heading.in_(self.language)}</div>{scrolling}"

    def _write_headline(self) -> str:
        time = _write_time(self.time_us)
        state = Words(*map(_remove_emphasis, self.state))
        headline = say("At {time}, {state}", "{time} 时，{state}", time=time, state=state)
        if self.answers_us is not None:
            when = self._name_command(self.time_us)
            headline = Words(f"{when.en.capitalize()}, {state.en}", f"{when.zh}，{state.zh}")
        return headline.in_(self.language)

    def _name_command(self, time_us: int) -> Words:
        if count := bisect_right(self.answers_us or (), time_us):
            return say("after command {n}", "第 {n} 条命令之后", n=count)
        return Words("at the start", "开始时")

    def _date_entry(self, entry: Entry) -> str:
        if self.answers_us is None:
            return _write_time(entry.time_us)
        if count := bisect_right(self.answers_us, entry.time_us):
            return say("command {n}", "命令 {n}", n=count).in_(self.language)
        return Words("start", "开始").in_(self.language)

    def _write_line(self, line: LineRecord) -> str:
        return write_line(line.time_us, line.text) if self.answers_us is None else line.text

    def _list_sections(self) -> list[tuple[str, tuple[Entry, ...]]]:
        sections = [(WHY, self.causes), (FURTHER_HISTORY if self.causes else HISTORY, self.history)]
        return [(heading.in_(self.language), entries) for heading, entries in sections if entries]

    def _write_entry(self, entry: Entry) -> tuple[str, str]:
        text = Words(*map(_remove_emphasis, entry.text))
        if entry.line is not None:
            line = self._write_line(entry.line)
            text = say("{text} (script: {line})", "{text}（脚本：{line}）", text=text, line=line)
        return self._date_entry(entry), text.in_(self.language)


def explain(run: Trace, name: object, at: object, language: str | None = None) -> Explanation:
    """Return the explanation of a name at a moment; this is `Trace.explain`.

    Raises:
        VerbError: the run has no such name, or its system explains nothing.
    """
    if not verbs_of(run.system).explainer:
        raise VerbError(
            f"a run of {run.system} cannot explain a name; play().captions() says what happened"
        )
    question = _ask_about(run, at)
    name = str(name).strip()
    explainer, answer = _consult_explainer(question, name)
    if answer is None:
        raise VerbError(_describe_unknown(run, name, list(explainer.list_names())))
    all_causes = _cite_lines(answer.causes, question.script)
    causes = _choose_causes(all_causes)
    cause_steps = {entry.step for entry in causes} - {None}
    history = [
        entry
        for entry in sorted(_cite_lines(answer.history, question.script), key=_order_entry)
        if entry.step not in cause_steps and entry not in causes
    ][-MAX_HISTORY:]
    history += _list_ineffective_lines(question, [name, *answer.targets], [*causes, *history])
    latest = tuple(sorted(history, key=_order_entry))
    explanation = Explanation(
        question.time_us, answer.state, causes, latest, language, answer.draw, answer.answers_us
    )
    return replace(explanation, main_cause=next(iter(all_causes), None))


def can_explain(run: Trace, name: str) -> bool:
    """Return whether `explain` knows a name at the end of a run."""
    path = verbs_of(run.system).explainer
    return bool(path) and _consult_explainer(_ask_about(run, None), name)[1] is not None


def _consult_explainer(question: Question, name: str) -> tuple[Explainer, Answer | None]:
    """Return the run's explainer, and its answer if it knows the name."""
    verbs = verbs_of(question.run.system)
    has_frames = question.step.frame is not None
    if path := verbs.explainer if has_frames else verbs.frameless_explainer:
        explainer: Explainer = resolve_name(path)(question)
        answer = explainer.explain(name)
        if has_frames or answer is not None:
            return explainer, answer
    raise NoFramesError("this run has no frames; explain needs a run of simulate with frames=True")


def _ask_about(run: Trace, at: object) -> Question:
    time_us = end_of(run) if at is None else time_in(run, "at", at)
    if run.step(-1).kind == "violation":
        time_us = min(time_us, run.duration_us)
    step = at if isinstance(at, Step) else run.at_ms(max(time_us, run[0].time_us) / 1000)
    return Question(run, time_us, step, run.script.rewind_to(time_us, step_count=step.index + 1))


def _cite_lines(entries: Iterable[Entry], script: Script) -> tuple[Entry, ...]:
    """Return each entry once, with the line to which its step belongs."""
    cited = (
        entry
        if entry.line or entry.step is None
        else entry._replace(line=script.find_line(entry.step))
        for entry in entries
    )
    return tuple(dict.fromkeys(cited))


def _choose_causes(entries: Sequence[Entry]) -> tuple[Entry, ...]:
    """Return the first few causes in the order of time. Half the room is kept for script lines."""
    leading = entries[: MAX_CAUSES // 2]
    others = sorted(entries[len(leading) :], key=lambda entry: entry.line is None)
    return tuple(sorted([*leading, *others][:MAX_CAUSES], key=_order_entry))


def _order_entry(entry: Entry) -> tuple[int, float]:
    if entry.line is not None and entry.line.steps[:1] == (entry.step,):
        # The scheduler records a command after its effects, but it is listed before them.
        return entry.time_us, min(entry.line.steps) - 0.5
    return entry.time_us, math.inf if entry.step is None else entry.step


def _list_ineffective_lines(
    question: Question, names: list[str], entries: list[Entry]
) -> list[Entry]:
    """Return the last lines that aimed at one of these names and have not changed it, unless one of
    the entries already says how they ended.
    """
    ineffective_lines = [
        line
        for line in question.script
        if (line.is_futile or line.outcome == WAITING)
        and any(name in line.targets for name in names)
        and not any(entry.line == line and entry.time_us >= line.outcome_us for entry in entries)
    ]
    return [
        Entry(line.outcome_us, describe_outcome(question.run.system, line))
        for line in ineffective_lines[-MAX_INEFFECTIVE_LINES:]
    ]


def _describe_unknown(run: Trace, name: str, names: Sequence[str]) -> str:
    # For "lease 9", the leases that do exist are the better answer.
    kind = name.partition(" ")[0].lower()
    is_explained = any(known.startswith(f"{kind} ") for known in names)
    if not is_explained and (call := find_call_for_subject(run, name)):
        return f"this run has nothing called {short(name)} to explain; did you mean {call}?"
    nearest = get_close_matches(name[:200], dict.fromkeys(names), MAX_SUGGESTIONS, cutoff=0)
    advice = f"; the nearest names are {', '.join(map(repr, nearest))}" if nearest else ""
    return f"this run has nothing called {short(name)}{advice}"


def _remove_emphasis(caption: str) -> str:
    text = re.sub(r"\*\*(.+?)\*\*", r"\1", caption)
    # Markdown needs a space after bold Chinese punctuation, but plain text does not.
    return re.sub(r"(?<=[，。：；]) ", "", text)


def _write_time(time_us: int) -> str:
    if time_us < 1_000_000:
        return f"{format_ms(round(time_us, -2))} ms"
    return f"{format_ms(round(time_us / 1000))} s"
