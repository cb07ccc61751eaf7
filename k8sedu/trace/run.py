"""A run and its steps, with methods to look up a time, search, compare and save.

A step may carry a *frame*, the frozen state of the whole model after the step. Frames share the
parts that did not change, so recording them is cheap. A file stores each frame as its difference
from the previous one.

Left out: an index for actors and details. `where` remembers the steps of each kind that it was
asked for, and searches these.
"""

import hashlib
import os
import stat
import sys
import warnings
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import partial
from operator import attrgetter
from pathlib import Path
from pkgutil import resolve_name
from typing import (
    TYPE_CHECKING,
    Any,
    Literal,
    NoReturn,
    SupportsIndex,
    overload,
)

from k8sedu.errors import K8sEduError
from k8sedu.host.progress import doing
from k8sedu.language import Words, plural
from k8sedu.loading.suggestions import no_attribute, suggests_keywords
from k8sedu.trace import lines
from k8sedu.trace.frozen import Frozen
from k8sedu.trace.moments import end_of, read_period, read_time_us, time_in, warn_of_unit
from k8sedu.trace.scalars import Duration
from k8sedu.trace.script import LineRecord, Script, decode_script, encode_script
from k8sedu.trace.step import Step
from k8sedu.trace.verbs import VerbError, collect_options, find_fork, find_view, verbs_of
from k8sedu.trace.violations import warn_of_violation

if TYPE_CHECKING:
    # Only for the signatures of the verbs, so that editors can complete their results.
    from matplotlib.axes import Axes
    from pandas import DataFrame

    from k8sedu.kube import Verdict
    from k8sedu.sim import Fault
    from k8sedu.stage import Explanation, Explorer, Player, Say

READING = Words("Reading the saved run", "正在读取保存的运行")
_TIME = attrgetter("time_us")
_UNRECORDED = Script(tuple)


class TraceStepError(K8sEduError, LookupError):
    """Raised if the trace does not have the requested step."""


type Moment = Duration | Step
"""Milliseconds, a time with a unit such as "1.5s", a timedelta, or a step of the run."""


@dataclass(frozen=True, slots=True, repr=False)
class Trace:
    """The recorded steps of one run, from first to last.

    The same system, seed and parameters give the same trace on every machine, and two traces with
    the same `digest` are equal. The digest leaves frames out, so it does not depend on whether they
    were recorded.

    >>> start = Step(0, 0, "start", "", Frozen(), None)
    >>> trace = Trace(
    ...     "demo", 7, Frozen(size=1), (start, Step(1, 900, "crash", "n1", Frozen(), None))
    ... )
    >>> trace
    Trace(demo, seed 7, 2 steps, 0.9 ms)
    >>> trace.where("crash")[0].actor
    'n1'
    >>> trace.at(899).kind
    'start'
    """

    system: str
    seed: int
    parameters: Frozen
    steps: tuple[Step, ...]
    is_private: bool = field(default=False, compare=False, kw_only=True)
    """Whether only the owner can read the saved file. The session of a served cluster is private,
    because it can contain real passwords; so is a trace from a private file.
    """
    processes_until_us: int = field(default=0, compare=False, kw_only=True)
    """How long the user's processes took part in the run. A fork does not run them."""
    script: Script = field(default=_UNRECORDED, compare=False, kw_only=True)
    """What each line of the script did. The digest leaves it out."""
    resumption: Any = field(default=None, compare=False, init=False)
    """What a fork of this run can resume from; see `k8sedu.sim.reruns`. Copies omit it."""
    _kinds: dict[str, tuple[int, tuple[Step, ...]]] = field(
        default_factory=dict, compare=False, init=False
    )
    """Kind → the number of steps that `where` has searched, and those of this kind among them."""

    def __post_init__(self) -> None:
        if self.script is _UNRECORDED:
            source = partial(_reconstruct, self.system, self.seed, self.parameters, self.steps)
            object.__setattr__(self, "script", Script(source))

    def __reduce__(self) -> tuple[Any, ...]:
        # Checkpoints belong to a live simulation, so pickles and copies leave them out.
        new = partial(Trace, is_private=self.is_private, processes_until_us=self.processes_until_us)
        new = partial(new, script=self.script)
        return new, (self.system, self.seed, self.parameters, self.steps)

    def forked_from(self, before: Trace, *, at_us: int, resumption: Any) -> Trace:
        """Return this trace as a fork of a run that has the same steps before `at_us`. `where` then
        searches only the later steps.
        """
        forked = replace(self)
        object.__setattr__(forked, "resumption", resumption)
        shared_count = bisect_left(before.steps, at_us, key=_TIME)
        # A copy, because another thread may be searching the earlier run.
        for kind, (searched, matches) in before._kinds.copy().items():
            shared_matches = matches[: bisect_left(matches, at_us, key=_TIME)]
            forked._kinds[kind] = min(searched, shared_count), shared_matches
        return forked

    def __len__(self) -> int:
        return len(self.steps)

    @overload
    def __getitem__(self, index: int) -> Step: ...

    @overload
    def __getitem__(self, index: slice) -> tuple[Step, ...]: ...

    def __getitem__(self, index: int | slice) -> Step | tuple[Step, ...]:
        return self.steps[index]

    def __iter__(self) -> Iterator[Step]:
        return iter(self.steps)

    def step(self, step: SupportsIndex | Step) -> Step:
        """Return a step, given by its index or as the step itself.

        Every function with a trace and a step as arguments uses this method to find the step.

        >>> trace = Trace("demo", 7, Frozen(), (Step(0, 0, "start", "", Frozen(), None),))
        >>> trace.step(-1) is trace.step(trace.at_ms(3))
        True

        Raises:
            TraceStepError: the trace has no step with this index.
        """
        if isinstance(step, Step):
            return step
        try:
            return self.steps[step]
        except IndexError, TypeError:
            raise TraceStepError(
                f"step {step} is not in the trace, expected 0 to {len(self) - 1}."
            ) from None

    @property
    def duration_us(self) -> int:
        """The time of the last step."""
        return self.steps[-1].time_us if self.steps else 0

    def at(self, time_us: Moment) -> Step:
        """Return the last step at or before a time such as "1.5s", the one that an animation shows
        then. Here and in `between`, a bare number means microseconds.

        Raises:
            LookupError: the time is before the first step.
        """
        return self._find_step(self._read_us("time_us", time_us))

    def _find_step(self, time_us: int) -> Step:
        position = bisect_right(self.steps, time_us, key=_TIME)
        if position == 0:
            begins = f"it begins at {self.steps[0].time_us} µs" if self.steps else "it has no steps"
            raise LookupError(f"this trace has nothing at {time_us} µs: {begins}")
        return self.steps[position - 1]

    def at_ms(self, time_ms: Moment) -> Step:
        """Return the last step at or before this time, given in milliseconds."""
        if isinstance(time_ms, int | float):
            return self._find_step(round(time_ms * 1000))
        return self._find_step(read_time_us("time_ms", time_ms))

    def _read_us(self, name: str, moment: Moment, *, near: tuple[int, ...] = (0, 1)) -> int:
        """Read a moment in microseconds, and warn if the user probably meant milliseconds.

        A time was probably taken from the run if a step lies in the range of offsets `near`, so
        there is no warning then. An empty `near` turns the warning off.
        """
        # Views also ask for negative and infinite times.
        is_bare = isinstance(moment, int | float)
        time_us: Any = moment if is_bare else read_time_us(name, moment, unit_us=1)
        if near and 0 < time_us * 1000 <= self.duration_us:
            first = bisect_left(self.steps, time_us + near[0], key=_TIME)
            if self.steps[first].time_us > time_us + near[-1]:
                warn_of_unit(name, moment, time_us, most_us=time_us)
        return time_us  # type: ignore[no-any-return]  # a float compares as well

    def where(
        self, kind: str | None = None, *, actor: str | None = None, **detail: Any
    ) -> tuple[Step, ...]:
        """Return the steps of this kind and actor whose detail has these values.

        If there are none, it warns about a misspelled name, or a kind that the model never records.
        A notebook lists the kinds, actors and keys of a run when it shows the trace.

        >>> from k8sedu import raft
        >>> len(raft.simulate(size=3, seed=7, duration_ms=500).where("become_leader", term=1))
        1
        """
        steps = tuple(self.steps) if kind is None else self._steps_of_kind(kind)
        if actor is not None or detail:
            required_items = detail.items()
            steps = tuple(
                step
                for step in steps
                if (actor is None or step.actor == actor)
                and (not required_items or required_items <= step.detail.items())
            )
        # Views often search for steps that did not occur, and must not wait for a spelling check.
        # So only callers outside k8sedu get one.
        if not steps and not str(sys._getframe(1).f_globals.get("__name__")).startswith("k8sedu."):
            from k8sedu.trace.misspellings import MisspelledNameWarning, advise_on_search

            if sentence := advise_on_search(self.system, self.steps, kind, actor, detail):
                warnings.warn(sentence, MisspelledNameWarning, stacklevel=2)
        return steps

    def to_dataframe(self, what: str = "steps", **options: Any) -> "DataFrame":
        """Return the steps, or another table of the run, as a pandas DataFrame.

        In "steps", the index is the number of the step. The columns are `time_ms`, `kind`, `actor`,
        and one for each key of the steps' `detail`, which is empty where a step does not have the
        key. A key with the name of an earlier column gets a prefix: `detail_kind`.

        Args:
            what: "steps"; "script", which says what each line did; or a table of the system, such
                as "terms", "requests", "leases", "placements", "customers" or "queues".
            options: the table's own options.

        >>> from k8sedu import raft
        >>> steps = raft.simulate(size=3, seed=7, duration_ms=500).to_dataframe()
        >>> steps[steps.kind == "become_leader"].term.tolist()
        [1]
        """
        if what not in ("steps", "script"):
            table: DataFrame = find_view(self, what, "table").call(self, **options)
            return table
        if options:
            raise VerbError(f"the table {what!r} has no option {min(options)!r}; it has no options")
        if what == "script":
            records: DataFrame = resolve_name("k8sedu.stage.script_table:script_table")(self)
            return records
        # Imported here, because loading pandas is slow.
        from k8sedu.trace.data_frame import data_frame

        return data_frame(self.steps, without=verbs_of(self.system).bulky_keys)

    def play(
        self,
        view: str | None = None,
        *,
        start: Moment | None = None,
        end: Moment | None = None,
        only: str | Iterable[str] | None = None,
        parts: str | Iterable[str] | None = None,
        hide: str | Iterable[str] | None = None,
        title: str | Words | None = None,
        language: str | None = None,
        theme: Literal["auto", "light", "dark"] | None = None,
        **options: Any,
    ) -> "Player":
        """Show the run as an animation. Its `.save("run.gif")` also writes .html, .pptx and more.

        Args:
            view: what to show, such as "election", "terms", "trees", "leases", "scheduling" or
                "routing". An unknown name lists the views of this run.
            start: where to begin: milliseconds, a time such as "1.5s", or a step of the run.
            end: where to stop, in the same forms.
            only: the names to show, if the view can choose.
            parts: the parts of the picture to show; `parts()` lists them.
            hide: the parts to leave out, such as "title".
            title: replaces the headline of every step.
            language: "en" or "zh"; by default, that of the page.
            theme: by default, that of the page.
            options: the view's own options.
        """
        options = collect_options(options, only=only, title=title, language=language, theme=theme)
        options |= collect_options({}, parts=parts, hide=hide) | read_period(self, start, end)
        player: Player = resolve_name("k8sedu.stage.verbs:play")(self, view, options)
        return player

    def parts(self, view: str | None = None, **options: Any) -> list[str]:
        """Return the names of the parts of a picture, for `parts=`, `hide=` and walkthroughs."""
        return list(resolve_name("k8sedu.stage.verbs:list_parts")(self, view, options))

    def walkthrough(
        self, sentences: "Iterable[Say | str | Words]", view: str | None = None, **options: Any
    ) -> "Player":
        """Build the picture up one sentence at a time. Save the result like any animation.

        Args:
            sentences: a `Say` for each click, in the order of time.
            view: which picture, named as in `play`.
            options: `title`, `language`, `theme`, `only` and the view's own options. `start` and
                `end` set the time axis of all sentences, and take the same forms as in `play`.
        """
        common = {name: options.pop(name, None) for name in ("only", "title", "language", "theme")}
        walk: Callable[..., Player] = resolve_name("k8sedu.stage.verbs:walkthrough")
        period = read_period(self, options.pop("start", None), options.pop("end", None))
        return walk(self, sentences, view, collect_options(options, **common) | period)

    @suggests_keywords
    def explain(
        self, name: str | int, *, at: Moment | None = None, language: str | None = None
    ) -> "Explanation":
        """Say what state something is in, and which steps led there.

        The result prints as text. A notebook also shows the deciding picture.

        Args:
            name: a Pod, task, node, server, key or lease, such as "web-3", "n1" or "lease 7".
            at: milliseconds, a time such as "1.5s", or a step of the run; by default, the end.
            language: "en" or "zh".
        """
        explain: Callable[..., Explanation] = resolve_name("k8sedu.stage.explanation:explain")
        return explain(self, name, at, **collect_options({}, language=language))

    def follow(self, pod: str | None = None, **options: Any) -> "Player":
        """Follow a Pod of `kube.simulate` from kubectl to a client, and end on its verdict.

        Args:
            pod: a Pod, or its workload or Service: "web", "service/web", "deployment/shop/web".
                By default, a Pod or Service in trouble, or else the newest Pod.
            options: those of `play`.
        """
        return self.play("follow", **{"only": pod, **options})

    def verdict(self, pod: str | None = None) -> "Verdict":
        """Return how far a Pod of `kube.simulate` got, why, and what was assumed.

        Args:
            pod: as in `follow`.
        """
        find_view(self, "follow", "animation")  # the error names the views of another system
        verdict: Verdict = resolve_name("k8sedu.kube.lab.following:find_verdict")(self, pod)
        return verdict

    def plot(
        self,
        view: str | None = None,
        *,
        at: Moment | None = None,
        ax: "Axes | None" = None,
        figsize: tuple[float, float] | None = None,
        start: Moment | None = None,
        end: Moment | None = None,
        only: str | Iterable[str] | None = None,
        parts: str | Iterable[str] | None = None,
        hide: str | Iterable[str] | None = None,
        title: str | Words | None = None,
        language: str | None = None,
        theme: Literal["light", "dark"] | None = None,
        **options: Any,
    ) -> "Axes":
        """Draw the run with matplotlib, and return the Axes. A time axis is in seconds.

        Args:
            view: what to show, as in `play`. A view without a chart shows its last moment.
            at: draw the animation's picture of this moment instead of the whole run: milliseconds,
                a time such as "1.5s", or a step of the run.
            ax: the Axes to draw in; by default, those of a new figure.
            figsize: the width and height of a new figure, in inches.
            start: the first moment to show, in the same forms as `at`.
            end: the last moment to show.
            only: the lanes to show.
            parts: the parts of the animation's picture to show, at `at` or else at the end.
            hide: the parts to leave out.
            title: replaces the headline.
            language: "en" or "zh".
            theme: by default, the one that suits matplotlib's style.
            options: the view's own options.
        """
        options = collect_options(
            options,
            at=at,
            ax=ax,
            figsize=figsize,
            only=only,
            title=title,
            language=language,
            theme=theme,
        )
        options |= collect_options({}, parts=parts, hide=hide) | read_period(self, start, end)
        axes: Axes = resolve_name("k8sedu.stage.verbs:plot")(self, view, options)
        return axes

    @suggests_keywords
    def to_networkx(self, view: str | None = None, *, at: Moment | None = None) -> Any:
        """Return one moment of the run as a networkx graph. The view decides if it is directed.

        Args:
            view: which graph. An unknown name lists the graphs of this run.
            at: milliseconds, a time such as "1.5s", or a step of the run; by default, the end.
        """
        grapher = find_view(self, view, "graph")
        time_us = self.duration_us if at is None else time_in(self, "at", at)
        step = at if isinstance(at, Step) else self._find_step(max(time_us, self.step(0).time_us))
        return grapher.call(self, step)

    def lab(self, view: str | None = None, **options: Any) -> "Explorer":
        """Open a lab in which you continue the run by hand.

        Args:
            view: which lab, named as in `play`.
            options: `parts` and `hide` as in `play`, and the lab's own options.
        """
        choice = {name: options.pop(name) for name in ("parts", "hide") if name in options}
        lab: Explorer = find_view(self, view, "lab").call(self, **options)
        lab.is_private |= self.is_private
        resolve_name("k8sedu.stage.widgets.run_recipes:note_call")(
            lab, self, view, options | choice
        )
        return lab.show_parts(**choice) if choice else lab

    @suggests_keywords
    def fork(
        self,
        script: "str | Fault | Iterable[str | Fault]" = "",
        *,
        at: Moment | None = None,
        duration: Duration | None = None,
    ) -> Trace:
        """Return a changed or longer run with the same seed and settings.

        Args:
            script: lines to add to the run's own script, such as "at 1.5s crash leader".
            at: drop the run's own lines from this moment on.
            duration: the length of the new run, in milliseconds or as "5s". By default, the run is
                prolonged only if a line lies beyond its end.
        """
        at_ms = None if at is None else time_in(self, "at", at) / 1000
        duration_ms = None
        if duration is not None:
            duration_us = read_time_us("duration", duration)
            warn_of_unit("duration", duration, duration_us, most_us=end_of(self) / 100)
            duration_ms = duration_us / 1000
        fork: Trace = find_fork(self)(self, script, at_ms=at_ms, duration_ms=duration_ms)
        warn_of_violation(fork[-1])
        return replace(fork, is_private=True) if self.is_private else fork

    def _steps_of_kind(self, kind: str) -> tuple[Step, ...]:
        searched, matches = self._kinds.get(kind, (0, ()))
        if searched < len(self.steps):
            matches += tuple([step for step in self.steps[searched:] if step.kind == kind])
            self._kinds[kind] = len(self.steps), matches
        return matches

    def between(self, start_us: Moment, end_us: Moment) -> tuple[Step, ...]:
        """Return the steps from the start up to, but not including, the end."""
        first = bisect_left(self.steps, self._read_us("start_us", start_us, near=()), key=_TIME)
        end = bisect_left(self.steps, self._read_us("end_us", end_us, near=(-1, 0)), key=_TIME)
        return self.steps[first:end]

    def fork_point(self, other: Trace) -> int:
        """Return the first index at which two runs differ, ignoring frames; if there is none,
        return the length of the shorter run.
        """
        for ours, theirs in zip(self.steps, other.steps, strict=False):
            # A fork shares the steps of its past, which need no comparison.
            if ours is not theirs and (
                ours.index != theirs.index or _event_of(ours) != _event_of(theirs)
            ):
                return ours.index
        return min(len(self), len(other))

    def digest(self) -> str:
        """Return the SHA-256 of the header and every step's time, kind, actor and detail, as 64
        hexadecimal digits.

        Raises:
            TraceValueError: a detail holds a value that cannot be saved as text.
        """
        header = [self.system, self.seed, self.parameters]
        digest = hashlib.sha256(lines.encode_canonical(header, "the header"))
        for step in self.steps:
            digest.update(lines.encode_canonical(_event_of(step), f"step {step.index}, detail"))
        return digest.hexdigest()

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write this trace to a text file, one step per line; `load` returns an equal trace.

        The usual suffix is .jsonl, or .jsonl.gz for a compressed file. Only you can read the
        file of a run with a Secret.

        Raises:
            TraceValueError: a step holds a value that cannot be saved as text.
        """
        from k8sedu.text.secret_values import list_secrets

        header = {"system": self.system, "seed": self.seed, "parameters": self.parameters}
        header |= {"steps": len(self), "digest": self.digest()}
        if self.processes_until_us:
            header["processes_until_us"] = self.processes_until_us
        if self.script.is_recorded and self.script:
            header["script"] = encode_script(self.script)
        is_private = self.is_private or bool(list_secrets(self.parameters))
        lines.write(path, header, self.steps, private=is_private)

    @classmethod
    @doing(READING)
    def load(cls, path: str | os.PathLike[str]) -> Trace:
        """Read a saved trace. Lists come back as tuples, and named tuples as plain tuples with
        equal values.

        Raises:
            TraceFormatError: the file has a different format or a newer version, is truncated, or
                was modified; the message names the file and the line.
        """
        header, rows = lines.read(path)
        steps = tuple(map(Step._make, rows))
        if restore := verbs_of(header.system).restore:
            steps = tuple(resolve_name(restore)(steps))
        is_private = not Path(path).stat().st_mode & (stat.S_IRGRP | stat.S_IROTH)
        trace = cls(header.system, header.seed, header.parameters, steps, is_private=is_private)
        if isinstance(until_us := header.get("processes_until_us"), int):
            trace = replace(trace, processes_until_us=until_us)
        if "script" in header:
            trace = replace(trace, script=decode_script(header["script"]))
        if trace.digest() != header.digest:
            raise lines.TraceFormatError(
                f"{Path(path).name}, line 1: the digest is {header.digest}, expected"
                f" {trace.digest()}, computed from its steps"
            )
        return trace

    def __repr__(self) -> str:
        return (
            f"Trace({self.system}, seed {self.seed}, {plural(len(self), 'step')},"
            f" {self.duration_us / 1000:g} ms)"
        )

    def _repr_html_(self) -> str:
        from k8sedu.trace.summary import summary

        return summary(self, self.digest()[:16])


def _reconstruct(*fields: Any) -> Iterable[LineRecord]:
    """Return the record of the script for the run with these fields."""
    reconstruct = resolve_name("k8sedu.sim.reconstruction:reconstruct_script")
    records: Iterable[LineRecord] = reconstruct(Trace(*fields, script=Script(())))
    return records


def _event_of(step: Step) -> tuple[int, str, str, Frozen]:
    """Return what happened in a step: the fields that a digest covers."""
    return step.time_us, step.kind, step.actor, step.detail


def _raise_no_attribute(value: Step | Trace, name: str) -> NoReturn:
    """Raise Python's error about a missing attribute, with a suggestion."""

    def suggest() -> str:
        from k8sedu.trace.misspellings import advise_on_step, advise_on_trace

        return (
            advise_on_step(value, name) if isinstance(value, Step) else advise_on_trace(value, name)
        )

    raise no_attribute(f"{type(value).__name__!r} object", name, suggest)


if not TYPE_CHECKING:  # a type checker would accept every attribute
    Step.__getattr__ = Trace.__getattr__ = _raise_no_attribute
